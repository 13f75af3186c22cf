# SPDX-License-Identifier: BSD-2-Clause
"""Sharing, fetching and following on real NFS. It runs only in the guest of guest.py.

What a case does directly in the exported folder stands for the file server, or another client."""
import fcntl
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time

import lab
import mounts
from channels import ChannelsTest, Node, contents, write
from file_lists import sha
from line_members import SmallTest

EXPORTS = pathlib.Path("/disk/exports")
USER = 1234


def export(folder, *options):
    mounts.run("exportfs", "-i", "-o", ",".join(("rw", "no_subtree_check", *options)),
               f"127.0.0.1:{folder}")


def setUpModule():
    EXPORTS.mkdir()
    export(EXPORTS, "fsid=0")


def mount(test, place, squash="no_root_squash"):
    """Mounts a new export until the end of the case, and returns its folder on the server. The
    client caches attributes for a second instead of a minute."""
    far = pathlib.Path(tempfile.mkdtemp(dir=EXPORTS))
    far.chmod(0o755)
    mounts.mount(str(far), far, "none", mounts.BIND)  # or the options of EXPORTS would apply
    export(far, squash)
    mounts.mount(f"127.0.0.1:/{far.name}", place, "nfs",
                 options="vers=4.2,addr=127.0.0.1,clientaddr=127.0.0.1,actimeo=1,nosharecache")
    test.addCleanup(mounts.unmount, place)
    return far


def stop(process):
    process.send_signal(signal.SIGSTOP)
    lab.wait_for(lambda: lab.is_stopped(process.pid), "the program stands still")


class NfsTest(ChannelsTest):
    """The shared folder of self.node is on NFS, and is self.far on the server."""
    SIZE = 1200 << 10
    SQUASH = "no_root_squash"

    def setUp(self):
        super().setUp()
        self.node = Node(self, serves=False)
        self.far = mount(self, self.node.shared, self.SQUASH)

    def hold(self, path):
        """Keeps the file open, as a running program does."""
        file = path.open("rb")
        self.addCleanup(file.close)
        return file

    def offers(self, data):
        return self.node.ask(f"/sha256/{sha(data)}?hop=1")[0] == 200

    def start_fetch(self, files):
        write(self.origin.source, files)
        name = lab.dht("-o", "plain", "index", self.origin.source).stdout.strip()[-64:]
        return self.node.start("fetch", "--list", name, "-o", self.node.folder, "--delete",
                               *self.WAIT)

    def fetches(self, files):
        self.ends(self.start_fetch(files))
        found = {name: data for name, data in contents(self.node.folder).items()
                 if not name.startswith((".dht-", "SHA256SUMS")) and ".nfs" not in name}
        self.assertTrue(found == files, sorted(found))


class Followers(NfsTest):
    def takes(self, sequence):
        files = self.release(sequence)
        self.origin.publish(files=files)
        self.node.reaches(sequence)
        self.have([self.node], files)

    def test_a_release_beside_dht_share_which_keeps_its_files_open(self):
        self.node.serve()
        for version in 1, 2:
            files = self.release(version)
            self.origin.publish(files=files)
            self.ends(self.node.follow("--once").follower)
            self.have([self.node], files)

    def test_an_old_release_goes_while_a_program_runs_in_it(self):
        self.node.follow("--keep", "2")
        self.takes(1)
        held = self.hold(self.node.current / "sub/own")
        self.takes(2)
        self.takes(3)
        lab.wait_for(lambda: 1 not in self.node.releases(), "release 1 is deleted")
        self.assertEqual(len(held.read()), self.SIZE)
        held.close()
        self.takes(4)
        lab.wait_for(lambda: not (self.far / "model/releases/.dht-trash").exists(), "it is tidy")
        self.node.follower.terminate()
        self.assertNotIn("left over", self.ends(self.node.follower))

    def test_the_folder_is_restored_on_the_server(self):
        self.node.follow()
        self.takes(1)
        stop(self.node.follower)
        old = os.open(self.node.folder / "releases", os.O_PATH)
        self.addCleanup(os.close, old)
        shutil.copytree(self.far / "model", self.far / "backup", symlinks=True)
        shutil.rmtree(self.far / "model")
        (self.far / "backup").rename(self.far / "model")
        lab.wait_for(lambda: not os.path.exists(old), "the handle is stale")
        self.node.follower.send_signal(signal.SIGCONT)
        self.takes(2)

    def test_the_export_is_away_for_a_while(self):
        self.node.follow()
        self.takes(1)
        mounts.run("exportfs", "-u", f"127.0.0.1:{self.far}")
        lab.wait_for(lambda: not os.path.exists(self.node.current), "the mount is stale")
        time.sleep(3)  # the follower checks its folder each second
        export(self.far, self.SQUASH)
        lab.wait_for(lambda: os.path.exists(self.node.current), "the mount works again")
        self.takes(2)


class Volumes(ChannelsTest):
    SIZE = 1200 << 10

    def test_a_silent_volume_in_a_release_holds_up_nothing(self):
        node = Node(self)
        self.row(node.follow())
        self.origin.publish(*self.WAIT, files=self.release(1))
        mount(self, node.current.resolve() / "sub")
        self.row(node, "a mount hides")
        mounts.run("rpc.nfsd", "0")
        self.addCleanup(mounts.run, "rpc.nfsd", "--no-nfs-version", "3", "--grace-time", "10",
                        "--host", "127.0.0.1")
        node.logs("the mount does not answer")
        files = self.release(2)
        self.origin.publish(*self.WAIT, files=files)
        self.have([node], files)
        self.origin.publish("--rollback", *self.WAIT)
        self.assertEqual((node.current / "version").read_text(), "1")


class Lists(NfsTest):
    def test_a_first_fetch_and_an_update_under_a_running_program(self):
        self.node.serve()
        self.fetches(self.release(1, **{"gone/deep/a": b"a", "kind/b": b"b", "kind/c": b"c"}))
        held = [self.hold(self.node.folder / name)
                for name in ("version", "gone/deep/a", "kind/b", "kind/c")]
        (self.node.folder / "kind/c").unlink()
        self.fetches(self.release(2, kind=b"a file now"))
        self.assertEqual([file.read() for file in held], [b"1", b"a", b"b", b"c"])
        for file in held:
            file.close()
        self.node.service.end()
        self.fetches({"version": b"3"})
        self.assertEqual(set(contents(self.far / "model")), {"version", "SHA256SUMS"})

    def test_the_folder_is_removed_while_a_fetch_waits_for_its_lock(self):
        (self.far / "model").mkdir()
        with open(self.far / "model/.dht-lock", "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            process = self.start_fetch({"a": b"1"})
            self.reads(process, "waiting")
            stop(process)
        shutil.rmtree(self.far / "model")
        process.send_signal(signal.SIGCONT)
        self.ends(process)
        self.assertEqual((self.far / "model/a").read_bytes(), b"1")


class Lines(SmallTest):
    def test_a_small_file_is_passed_on_while_it_grows(self):
        self.index({"a": b"first", "b": self.data})
        (origin,), line = self.machines(1, self.source, holds=True), self.machines(2)
        for one in line:
            one.shared /= "below"
            mount(self, one.shared)
        (line[1].shared / "b").write_bytes(b"old")  # so this one has an update
        for one in line:
            self.fetch(one)
            self.growing(one)
        self.each_sends_one_copy(origin, line)


class Sharing(NfsTest):
    def test_a_deleted_file_that_is_open_is_neither_listed_nor_shared(self):
        write(self.node.source, {"kept": b"kept", "deleted": self.data})
        self.hold(self.node.source / "deleted")
        (self.node.source / "deleted").unlink()
        self.assertTrue(any(self.node.source.glob(".nfs*")))
        self.node.serve().publish(self.node.source)
        self.assertFalse(self.offers(self.data))
        self.ends(self.origin.follow("--once").follower)
        self.have([self.origin], {"kept": b"kept"})

    def test_the_shared_folder_is_made_anew_with_its_inode_number(self):
        def has_same_inode():
            if far.exists():
                far.rename(self.far / str(far.stat().st_ino))
            far.mkdir()
            return far.stat().st_ino == inode

        far = self.far / "inner"
        far.mkdir()
        inode = far.stat().st_ino
        self.node.shared /= "inner"
        self.node.serve()
        stop(self.node.service)
        far.rmdir()
        # ext4 takes other free numbers first, and avoids one that was freed seconds ago.
        lab.wait_for(has_same_inode, "a new folder gets the inode number")
        self.node.service.send_signal(signal.SIGCONT)
        (far / "new").write_bytes(self.data)
        lab.wait_for(lambda: self.offers(self.data), "the new file is shared")


class RootSquash(NfsTest):
    SQUASH = "root_squash"

    def test_the_follower_names_the_cause_and_the_cure_works(self):
        files = self.release(1)
        self.origin.publish(files=files)
        for option in "--once", "--make-folder", "--service":
            self.assertIn("no_root_squash", self.ends(self.node.follow(option).follower, 4))
        self.far.chmod(0o1777)
        lab.wait_for(lambda: os.access(self.node.shared, os.W_OK), "the client sees the mode")
        for options, status in ((), 4), (("--run", "true"), 78):
            self.assertIn("no_root_squash", self.ends(self.node.follow(*options).follower, status))
        self.folder.chmod(0o755)
        self.ends(self.node.follow("--once", "--run", "true", user=USER, group=USER).follower)
        self.have([self.node], files)

    def test_fetches_leave_no_partial_file(self):
        self.far.chmod(0o777)
        lab.wait_for(lambda: os.access(self.node.shared, os.W_OK), "the client sees the mode")
        (self.origin.shared / "file").write_bytes(self.data)
        for name in f"{self.hash}.part", f"{self.hash}.1.part":
            (self.node.shared / name).write_bytes(self.data[:1000])
        self.ends(self.node.start("fetch", self.hash, "-o", "file", *self.WAIT))
        self.assertTrue(contents(self.far) == {"file": self.data}, os.listdir(self.far))
        for version in 1, 2:
            self.fetches(self.release(version))


if __name__ == "__main__":
    if not os.path.ismount("/packages"):
        sys.exit("this test changes the machine's NFS exports: run it with guest.py")
    lab.main()
