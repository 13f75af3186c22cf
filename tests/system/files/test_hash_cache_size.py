# SPDX-License-Identifier: BSD-2-Clause
"""The hash cache shrinks when files are deleted, whichever command has filled it."""
import os
import shutil

import lab
import mounts
import testbed
from channels import ChannelsTest, Node
from machines import NEAR, Peer

MANY = {f"{i}": b"%d" % i for i in range(4200)}
RECORD = 32  # a file takes at least its hash in the cache


def build(folder, files):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name, data in files.items():
        (folder / name).write_bytes(data)
    return folder


def size(machine):
    return (machine.home / ".cache/dht/hashes").stat().st_size


class Size(ChannelsTest):
    def setUp(self):
        super().setUp()
        self.machine = testbed.Machine(self.bed)

    def index(self, folder, *options, machine=None):
        """Returns the list's hash."""
        process = (machine or self.machine).start("index", folder, *options)
        text, notes = process.communicate(timeout=lab.PATIENCE)
        self.assertEqual(process.returncode, 0, notes)
        return text.strip()

    def shrinks(self, machine, use):
        """use(number, files) puts a new set of files in place of the previous one."""
        use(0, MANY)
        self.assertGreater(size(machine), RECORD * len(MANY))
        for number in 1, 2, 3:
            use(number, {"version": b"version %d" % number})
        self.assertLess(size(machine), RECORD * len(MANY) / 10)

    def test_checkouts_in_one_folder(self):
        self.shrinks(self.machine, lambda _, files: self.index(build(self.folder / "next", files)))

    def test_a_folder_for_each_checkout(self):
        def use(number, files):
            folder = build(self.folder / f"job{number}/next", files)
            self.index(folder)
            shutil.rmtree(folder.parent)

        self.shrinks(self.machine, use)

    def test_dht_share(self):
        def use(_, files):
            build(self.machine.shared / "next", files)
            self.machine.serve()
            self.machine.service.end()

        self.shrinks(self.machine, use)

    def test_fetched_lists(self):
        def use(number, files):
            listed = self.index(build(origin.shared / "next", files), machine=origin)
            target = self.folder / f"job{number}"
            self.ends(self.machine.start("fetch", "--list", listed, "-o", target, "--neighbours",
                                         NEAR, "--wait", f"{lab.PATIENCE}s"))
            shutil.rmtree(target)

        origin = Peer(self)
        self.shrinks(self.machine, use)

    def test_a_follower(self):
        def use(_, files):
            self.origin.publish(build(self.origin.source, files))
            self.ends(node.follow("--once", "--keep", 1).follower)

        node = Node(self, serves=False)
        self.shrinks(node, use)

    def keeps_its_size(self, *options):
        before = size(self.machine)
        self.assertGreater(before, RECORD * len(MANY))
        for number in range(3):
            (self.folder / "top/version").write_text(str(number))
            self.index(self.folder / "top", *options)
        self.assertGreaterEqual(size(self.machine), before)

    def test_excluded_files_stay(self):
        self.index(build(self.folder / "top/many", MANY).parent)
        self.keeps_its_size("--exclude", "many")

    def test_files_on_an_absent_disk_stay(self):
        disk = self.folder / "top/disk"
        mounts.attach(self, mounts.image(self, "ext4", "64M"), disk)
        build(disk / "many", MANY)
        os.rmdir(disk / "lost+found")
        for indexed in disk / "many", disk.parent:
            self.index(indexed)
            device = mounts.run("findmnt", "-no", "SOURCE", disk)
            with open(device, "rb"):  # keeps the loop device
                mounts.run("umount", disk)
                self.keeps_its_size()
                mounts.mount(device, disk, "ext4")


lab.main()
