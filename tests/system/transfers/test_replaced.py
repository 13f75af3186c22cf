# SPDX-License-Identifier: BSD-2-Clause
"""A download that has begun goes on if its only provider replaces the file."""
import contextlib
import http.client
import os
import pathlib
import shutil
import signal
import subprocess

import coding
import lab
import mounts
import seeded
from line_members import MIB, SLOW, CodingTest


def open_files(process):
    """Their paths, without a request to their file systems."""
    paths = []
    for fd in pathlib.Path(f"/proc/{process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            paths.append(os.readlink(fd))
    return paths


class Replaced(CodingTest):
    SIZE = MIB

    def setUp(self):
        super().setUp()
        self.client = lab.address()

    def begin(self, is_coded=False):
        """Starts a provider, and asks it for the first bytes. Returns its file."""
        self.holder, = self.machines(1, data=self.data)
        self.assertEqual(self.part(0, is_coded), self.data[:1000])
        return self.holder.file

    def part(self, first, is_coded=False, **more):
        """Returns 1000 bytes, or the status of a refusal."""
        more = {"client": self.client, **({"Dht_Continues": "yes"} if first else {}), **more}
        if is_coded:
            answer = self.post(self.holder, coding.request(first, first + 1000), **more)
        else:
            answer = self.holder.request(f"/sha256/{self.hash}?hop=1",
                                         Range=f"bytes={first}-{first + 999}", **more)
        if answer.status >= 300:
            return answer.status
        return coding.decode(answer.read())[0] if is_coded else answer.read()

    def replace(self, file):
        (self.folder / "new").write_bytes(b"new")
        os.rename(self.folder / "new", file)

    def test_only_that_download_gets_the_rest(self):
        for begins_coded in False, True:
            self.replace(self.begin(begins_coded))
            for is_coded in False, True:
                self.assertEqual(self.part(1000, is_coded), self.data[1000:2000])
                self.assertEqual(self.part(1000, is_coded, client=lab.address()), 404)
                self.assertEqual(self.part(0, is_coded), 404)

    def test_not_after_a_write_or_once_it_is_private(self):
        def write(file):
            with open(file, "r+b") as opened:
                self.replace(file)
                opened.write(b"secret")
                opened.flush()
                os.utime(opened.fileno(), (1, 1))  # the clock may not have moved

        def write_unseen(file):
            before = file.stat()
            while file.stat().st_ctime_ns == before.st_ctime_ns:
                file.write_bytes(bytes(self.SIZE))
                os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))

        def close(file):
            file.chmod(0o600)
            self.replace(file)

        self.addCleanup(os.umask, os.umask(0o022))
        for harm in write, write_unseen, close, lambda file: file.rename(self.folder / "elsewhere"):
            harm(self.begin())
            self.assertEqual([self.part(1000), self.part(1000, True)], [404, 404])

    def test_the_file_is_closed_after_some_seconds(self):
        self.replace(file := self.begin())
        self.assertIn(f"{file} (deleted)", open_files(self.holder.service))
        lab.wait_for(lambda: f"{file} (deleted)" not in open_files(self.holder.service),
                     "its space has come free")

    def test_a_kept_file_on_a_mount_that_hangs_blocks_nothing(self):
        """bindfs stands for NFS. The thread that closes kept files also serves local programs."""
        mounts.own_mounts()
        if not shutil.which("bindfs") or not os.path.exists("/dev/fuse"):
            self.skipTest("no bindfs, or no /dev/fuse")
        self.holder, = self.machines(1)
        self.holder.stop_service()
        exported, file = self.folder / "exported", self.holder.shared / "nas/file"
        for folder in exported, file.parent:
            folder.mkdir()
        (exported / "file").write_bytes(self.data)
        server = subprocess.Popen(["bindfs", "-f", exported, file.parent])
        try:
            lab.wait_for(file.exists, "it is mounted")
            self.addCleanup(mounts.unmount, file.parent)
            self.holder.start_service()
            self.holder.wait_sharing()
            lab.wait_for(lambda: self.part(0) == self.data[:1000], "it is shared")
            # bindfs closes its own descriptor only when the provider's close() has returned.
            lab.wait_for(lambda: f"{exported}/file" not in open_files(server),
                         "the response has closed the file")
            file.unlink()
            lab.suspend(server)
            lab.wait_for(lambda: f"{file} (deleted)" not in open_files(self.holder.service),
                         "it is no longer kept")
        finally:
            server.kill()
            server.wait()

    def test_not_on_a_tight_disk(self):
        """An update in place needs the space, also while a slow client goes on asking."""
        mounts.own_mounts()
        self.holder, = self.machines(1)
        disk = self.holder.shared / "disk"
        disk.mkdir()
        self.holder.stop_service()
        mounts.mount("none", disk, "tmpfs", options="size=2M,mode=755")
        self.addCleanup(mounts.unmount, disk)
        (disk / "file").write_bytes(self.data)
        self.holder.start_service()
        self.holder.wait_sharing()
        lab.wait_for(lambda: self.part(0) == self.data[:1000], "it is shared")
        (disk / "file").unlink()
        self.assertEqual(self.part(1000), 404)
        lab.wait_for(lambda: shutil.disk_usage(disk).used == 0, "its space has come free")

    def test_a_coded_response_stops_at_a_write(self):
        """The coder waits for its client, because a window is more than the sockets hold."""
        self.use(seeded.data(coding.WINDOW))
        file = self.begin()
        answer = self.post(self.holder, coding.request(0, coding.WINDOW))
        with open(file, "ab") as opened:
            opened.write(b"more")
        self.assertRaises(http.client.IncompleteRead, answer.read)

    def test_a_fetch(self):
        """The file does not shrink, so the fetch makes several requests."""
        holder, one = self.pair(seeded.data(4 * MIB), upload_rate=SLOW)
        one.fetch(form="plain")
        lab.wait_for(lambda: one.part.exists() and one.part.stat().st_size > 10**5, "it has begun")
        lab.suspend(one.process)
        self.replace(holder.file)
        one.process.send_signal(signal.SIGCONT)
        holder.reload()
        self.assertEqual(one.finish(), "")


if __name__ == "__main__":
    lab.main()
