# SPDX-License-Identifier: BSD-2-Clause
"""The hash cache, and files on two file systems that have the same inode number, size and times."""
import hashlib
import os
import pathlib
import platform
import shutil

import lab
import mounts
from machines import MachinesTest, Peer

SIZE = 4096


def metadata(path):
    st = path.stat()
    return st.st_ino, st.st_size, st.st_mtime_ns, st.st_ctime_ns


def make_twins(*folders):
    """Writes a file to each folder, until that has happened within one tick of the clock."""
    paths = [folder / "twin" for folder in folders]

    def are_twins():
        for path in paths:
            path.unlink(missing_ok=True)
        for number, path in enumerate(paths):
            descriptor = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
            os.write(descriptor, bytes([number]) * SIZE)
            os.close(descriptor)
        return len(set(map(metadata, paths))) == 1
    lab.wait_for(are_twins, "two files with the same metadata")
    return paths


def hash_of(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


class Twins(MachinesTest):
    def setUp(self):
        super().setUp()
        mounts.own_mounts()
        self.top = self.folder / "disks"
        self.folders = [self.top / "one", self.top / "two"]

    def index(self, folder):
        """Returns the list."""
        saved = self.folder / "list"
        self.ends(self.start("index", folder, "--save", saved))
        return saved.read_text()

    def are_told_apart(self, paths):
        for path in paths:
            self.assertIn(hash_of(path), self.index(path.parent))

    def mount_all(self, images):
        for image, folder in zip(images, self.folders):
            mounts.attach(self, image, folder)

    def unmount_all(self):
        for folder in self.folders:
            mounts.run("umount", folder)

    def test_dht_index(self):
        self.mount_all(mounts.image(self, "ext4", "8M") for _ in self.folders)
        self.are_told_apart(make_twins(*self.folders))

    def test_a_cloned_disk(self):
        image = mounts.image(self, "ext4", "8M")
        self.mount_all((image, shutil.copy(image, self.folder / "clone")))
        self.are_told_apart(make_twins(*self.folders))

    def test_dht_share_after_a_restart(self):
        peer = Peer(self)
        peer.service.end()
        self.folders = [peer.shared / "one", peer.shared / "two"]
        self.mount_all(mounts.image(self, "ext4", "8M") for _ in self.folders)
        paths = make_twins(*self.folders)
        for _ in range(2):
            peer.serve()
            for path in paths:
                with peer.request(f"/sha256/{hash_of(path)}") as response:
                    self.assertTrue(response.read() == path.read_bytes())
            peer.service.end()

    def take_turns(self, kind, size):
        """Each disk is put into the same slot, and so gets the same device number."""
        images = [mounts.image(self, kind, size) for _ in self.folders]
        self.mount_all(images)
        make_twins(*self.folders)
        self.unmount_all()
        slot = self.folder / "slot"
        slot.touch()
        os.truncate(slot, os.path.getsize(images[0]))
        device = mounts.run("losetup", "--find", "--show", slot)
        self.addCleanup(mounts.run, "losetup", "--detach", device)
        for image in images:
            mounts.run("cp", "--sparse=always", image, slot)
            mounts.run("blockdev", "--flushbufs", device)
            mounts.mount(device, self.folders[0], kind)
            try:
                self.are_told_apart([self.folders[0] / "twin"])
            finally:
                mounts.run("umount", self.folders[0])

    def test_two_disks_get_one_device_number(self):
        self.take_turns("ext4", "8M")

    def test_two_disks_with_xfs_get_one_device_number(self):
        if tuple(map(int, platform.release().split(".")[:2])) < (6, 9):
            self.skipTest("Linux does not tell the ID of XFS before 6.9")
        self.take_turns("xfs", "300M")

    def test_subvolumes_keep_their_hashes_under_other_device_numbers(self):
        image = mounts.image(self, "btrfs", "120M")
        mounts.attach(self, image, self.top)
        for folder in self.folders:
            mounts.run("btrfs", "subvolume", "create", folder)
        paths = make_twins(*self.folders)
        self.are_told_apart(paths)
        cache = pathlib.Path(lab.clean_environment()["HOME"], ".cache/dht/hashes")
        size = cache.stat().st_size
        mounts.run("umount", self.top)
        mounts.attach(self, image, self.top)
        self.are_told_apart(reversed(paths))
        self.assertEqual(cache.stat().st_size, size)


lab.main()
