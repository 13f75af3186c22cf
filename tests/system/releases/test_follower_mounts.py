# SPDX-License-Identifier: BSD-2-Clause
"""A follower changes nothing at or below a mount point in a release (promise 13)."""
import hashlib
import os
import pathlib
import shutil

import lab
import mounts
import seeded
import unit_filter
from channels import ChannelsTest, Node, contents, write

PARTIAL = "0" * 64 + ".new.part"  # a fetch deletes such a file wherever it finds one


def state_of(folder):
    """All that would show a change to the folder, or a second name for one of its files."""
    return {str(path): (status.st_mode, status.st_ino, status.st_nlink, status.st_ctime_ns)
            for path in (folder, *folder.rglob("*")) for status in (path.lstat(),)}


class Mounts(ChannelsTest):
    """The volume is on the follower's own file system, so its device number does not show it."""

    def setUp(self):
        super().setUp()
        mounts.need_mount_roots()
        mounts.own_mounts()
        self.node, self.volume = Node(self), self.folder / "volume"
        write(self.volume, {"site.ini": b"mine", "same": b"same", "sub/photo": b"photo",
                            "alias": "site.ini", PARTIAL: b"?", ".dht-stage": None})
        self.volume.chmod(0o2770)
        (self.volume / "same").chmod(0o600)
        self.before = state_of(self.volume)

    def tearDown(self):
        self.assertEqual(state_of(self.volume), self.before)

    def publish(self, **more):
        files = {"conf/site.ini": b"sample", "conf/same": b"same", "conf/more": b"more",
                 "uploads": None, "env": b"sample", "version": seeded.data(9), **more}
        self.origin.publish(*self.WAIT, files=files)
        return files

    def mount(self, name, what=None):
        place = self.node.current.resolve() / name
        mounts.mount(str(what or self.volume), place, "none", mounts.BIND)
        self.addCleanup(mounts.unmount, place)
        return place

    def repairs(self, files):
        """Waits until the follower has checked and repaired the release."""
        version = self.node.current / "version"
        version.unlink()
        lab.wait_for(lambda: version.exists() and version.read_bytes() == files["version"],
                     "the release is repaired")
        self.row(self.node, state="complete")

    def test_a_repair_spares_mounted_folders_and_files(self):
        self.row(self.node.follow())
        files = self.publish()
        (self.node.current / "added").mkdir()
        for name in ("conf", "uploads", "added"):
            self.mount(name)
        self.mount("env", self.volume / "site.ini")
        self.repairs(files)

    def test_hidden_names_are_no_damage_and_the_next_release_has_the_published_files(self):
        self.row(self.node.follow("--keep", 3))
        self.publish()
        self.mount("conf")
        self.mount("env", self.volume / "site.ini")
        self.node.follower.end()
        self.assertNotIn("restoring", self.ends(self.node.follow("--once").follower))
        self.row(self.node.follow("--keep", 3))
        self.have([self.node], self.publish())

    def test_a_mount_on_the_release_itself(self):
        self.row(self.node.follow("--keep", 1))
        self.publish()
        self.mount("")
        self.node.follower.end()
        self.assertNotIn("restoring", self.ends(self.node.follow("--once").follower))
        self.row(self.node.follow("--keep", 1))
        self.have([self.node], self.publish())
        self.reads(self.node.follower, "cannot delete")

    def test_a_mount_whose_server_has_gone_is_no_damage(self):
        if not os.access("/dev/fuse", os.W_OK):
            self.skipTest("there is no /dev/fuse")
        self.row(self.node.follow())
        files = self.publish()
        place = self.node.current.resolve() / "conf"
        with open("/dev/fuse", "r+b", 0) as fuse:
            mounts.mount("none", place, "fuse",
                         options=f"fd={fuse.fileno()},rootmode=40000,user_id=0,group_id=0")
        self.addCleanup(mounts.unmount, place)
        self.repairs(files)

    def test_the_command_may_mount_over_published_names(self):
        if not shutil.which("mount"):
            self.skipTest("there is no mount(8)")
        self.row(self.node.follow("--run", f"mount --bind {self.volume} $DHT_RELEASE/conf"))
        files = {"conf/site.ini": b"sample", "version": b"1"}
        write(self.origin.source, files)
        said = self.ends(self.origin.sign(self.origin.source, *self.WAIT))
        self.addCleanup(mounts.unmount, self.node.current.resolve() / "conf")
        self.assertRegex(said, f"warning: {self.node.ip}: .* --exclude .*: conf/site.ini\n")
        self.repairs(files)

    def test_a_hidden_file_has_a_warning_until_it_is_unmounted(self):
        self.row(self.node.follow())
        files = self.publish(**{"cache/.keep": b""})
        self.mount("cache")
        self.mount("uploads")
        self.repairs(files)
        self.assertNotIn("reason", self.row(self.node))
        place = self.node.current.resolve() / "env"
        mounts.mount(str(self.volume / "site.ini"), place, "none", mounts.BIND)
        self.row(self.node, "--exclude for it: env", state="complete")
        mounts.unmount(place)
        lab.wait_for(lambda: "reason" not in self.row(self.node), "the warning has gone")

    def test_the_warning_belongs_to_its_release_and_refuses_no_rollback(self):
        self.row(self.node.follow())
        self.publish()
        self.mount("conf")
        self.row(self.node, "a mount hides")
        self.publish()
        self.assertNotIn("reason", self.row(self.node, state="complete"))
        self.assertIn("for it: conf/more", self.ends(self.origin.sign("--rollback", *self.WAIT)))

    def test_no_link_is_made_in_a_volume(self):
        self.row(self.node.follow())
        self.publish()
        self.mount("conf")
        self.node.follower.end()
        self.node.follow("--link", f"conf/alias={self.folder}")
        self.row(self.node, "cannot link conf/alias: its folder is in a mounted volume")

    def test_a_link_that_the_user_has_made_in_a_local_volume_is_accepted(self):
        self.row(self.node.follow())
        self.publish()
        self.node.follower.end()
        (self.folder / "other").mkdir()
        (self.folder / "other/own").symlink_to(self.folder)
        self.mount("uploads", self.folder / "other")
        self.node.follow("--once", "--link", f"uploads/own={self.folder}")
        self.assertNotIn("cannot link", self.ends(self.node.follower))

    def test_no_release_arrives_in_a_folder_that_has_a_mount(self):
        self.row(self.node.follow())
        self.publish()
        self.node.follower.end()
        arrival = self.node.folder / "releases/2-000000000000"
        (arrival / "conf").mkdir(parents=True)
        (arrival.parent / ".2-000000000000.next").touch()
        mounts.mount(str(self.volume), arrival / "conf", "none", mounts.BIND)
        files = {"conf/site.ini": b"sample"}
        self.origin.publish(files=files)
        self.row(self.node.follow(), "/conf is a mount point: unmount it")
        mounts.unmount(next(self.node.folder.glob("releases/2-*/conf")))
        self.node.reaches(2)
        self.have([self.node], files)

    def test_an_old_release_is_deleted_after_its_volume_is_unmounted(self):
        self.row(self.node.follow("--keep", 1))
        self.publish()
        place = self.node.current.resolve() / "conf"
        mounts.mount(str(self.volume), place, "none", mounts.BIND)
        self.publish()
        self.row(self.node, f"cannot delete the old release {place.parent}: conf: it is a mount",
                 state="complete")
        self.assertEqual(os.listdir(place.parent), ["conf"])
        self.assertEqual(contents(place), contents(self.volume))
        mounts.unmount(place)
        self.publish()
        self.assertEqual(self.node.releases(), [3])
        lab.wait_for(lambda: "reason" not in self.row(self.node), "the warning has gone")

    def test_delete_spares_mounts_in_old_releases_and_in_left_over_folders(self):
        self.row(self.node.follow("--keep", 1))
        self.publish()
        first = self.node.current.resolve()
        write(first / "var", {"cache": b"cache", "volume": None, "file": b""})
        self.mount("var/volume")
        self.mount("var/file", self.volume / "site.ini")
        self.publish()
        self.row(self.node, "left over")
        self.node.follower.end()
        self.row(self.node.follow("--keep", 1, "--delete"), "is a mount point")
        self.assertEqual(sorted(os.listdir(first / "var")), ["file", "volume"])
        second = self.mount("conf").parent
        self.publish()
        lab.wait_for(lambda: os.listdir(second) == ["conf"], "all else is deleted")


class Silent(ChannelsTest):
    """The volume's server never answers, as with a hard NFS mount: nobody reads its /dev/fuse."""

    def setUp(self):
        super().setUp()
        mounts.need_mount_roots()
        mounts.own_mounts()
        if not os.access("/dev/fuse", os.W_OK):
            self.skipTest("there is no /dev/fuse")
        self.node = self.new_node()

    def new_node(self):
        return Node(self)

    def publish(self, **more):
        """The files in the volume's folder are wanted as a link, and as the base of a delta."""
        files = {"conf/sub/same": b"same", "conf/large": self.data + seeded.data(9),
                 "version": seeded.data(9), **more}
        self.origin.publish(*self.WAIT, files=files)
        return files

    def mount(self, name, release=None):
        place = (release or self.node.current.resolve()) / name
        fuse = os.open("/dev/fuse", os.O_RDWR)
        mounts.mount("none", place, "fuse",
                     options=f"fd={fuse},rootmode={place.stat().st_mode:o},user_id=0,group_id=0")
        self.addCleanup(mounts.unmount, place)
        self.addCleanup(os.close, fuse)

    def test_checks_releases_rollbacks_and_deletions_go_on(self):
        self.row(self.node.follow("--delete", "--run", "true", "--link", f"conf/own={self.folder}"))
        files = self.publish()
        self.mount("conf")
        version = self.node.current / "version"
        version.write_text("damaged")
        lab.wait_for(lambda: version.read_bytes() == files["version"], "the release is repaired")
        self.publish()
        self.origin.publish("--rollback", *self.WAIT)
        self.assertEqual(version.read_bytes(), files["version"])
        self.publish()
        self.have([self.node], {**self.publish(), "conf/own": str(self.folder)})
        self.row(self.node, "it is a mount point")

    def test_on_a_single_file(self):
        self.row(self.node.follow())
        self.publish()
        self.mount("conf/sub/same")
        self.have([self.node], self.publish())

    def test_another_copy_of_a_file_is_passed_on(self):
        """dht share may have seen either copy first, so each release has a silent folder."""
        self.row(self.node.follow())
        files, releases = {"a/file": self.data, "b/file": seeded.data(self.SIZE)}, []
        for _ in range(2):
            self.publish(**files)
            releases.append(self.node.current.resolve())

        def has_all():
            found = self.node.metrics()
            return (found["dht_share_files_bytes"] > 6 * self.SIZE and
                    found["dht_share_files"] == found["dht_share_hashed_files"])

        lab.wait_for(has_all, "the three large files of both releases are hashed")
        self.mount("a", releases[0])
        self.mount("b", releases[1])
        for data in files.values():
            with self.node.request(f"/sha256/{hashlib.sha256(data).hexdigest()}") as answer:
                self.assertTrue(answer.read() == data)

    def test_on_the_release_itself(self):
        self.row(self.node.follow("--delete", "--keep", 1))
        self.publish()
        self.mount("")
        self.have([self.node], self.publish())
        self.row(self.node, "it is a mount point")


class SilentInUnits(Silent):
    """The units of dht share and of a follower block openat2()."""

    def new_node(self):
        node = Node(self, serves=False)
        node.variables.update(unit_filter.added_to(lab.clean_environment(), lab.BUILD),
                              **node.variables)
        return node.serve()

    def test_on_a_folder(self):
        self.row(self.node.follow())
        for process in self.node.service, self.node.follower:
            self.assertIn("NoNewPrivs:\t1", pathlib.Path(f"/proc/{process.pid}/status").read_text())
        self.publish()
        self.mount("conf")
        self.have([self.node], self.publish())


lab.main()
