# SPDX-License-Identifier: BSD-2-Clause
"""What a small release costs for each file that has not changed, in system calls, and what it
leaves for the next machine of a line."""
import collections
import mmap
import os
import re
import shutil
import subprocess

import lab
import raw
import seeded
from channels import ChannelsTest, Node, write

FILES = 1000


class UnchangedFiles(ChannelsTest):
    def setUp(self):
        super().setUp()
        if not shutil.which("strace") or subprocess.run(["strace", "true"], check=False,
                                                        capture_output=True).returncode:
            self.skipTest("strace is missing, or may not trace")
        self.trace = self.folder / "trace"
        # These options keep each call on one line, whatever other threads do meanwhile.
        whole_lines = ("--status=!detached", "--quiet=exit", "--signal=none")
        # LeakSanitizer does not work under ptrace.
        self.traced = {"before": ("strace", "-f", "-y", *whole_lines, "-o", self.trace),
                       "env": {"ASAN_OPTIONS": "detect_leaks=0:verify_asan_link_order=0"}}
        write(self.origin.source, {f"sub/module-{n}": b"%d" % n for n in range(FILES)})
        self.origin.publish(self.origin.source)
        (self.origin.source / "version").write_text("2")

    def calls(self, pattern):
        """Counts the calls of the trace that have this pattern, by their names."""
        found = re.findall(rf"^\d+ +(\w+)\(.*{pattern}", self.trace.read_text(), re.M)
        return collections.Counter("stat" if re.fullmatch(r"\w*stat(at|x)?(64)?", name) else name
                                   for name in found)

    def test_the_publisher_never_opens_it(self):
        self.origin.publish(self.origin.source, **self.traced)
        calls = self.calls(r"module-500\b")
        self.assertEqual(calls, {"stat": 1})
        self.assertLess(self.calls("/hashes>")["pread64"], FILES // 2)

    def test_the_record_goes_out_before_its_announcement(self):
        node, = self.followers(1)
        node.reaches(1)
        self.origin.publish(self.origin.source, before=("strace", "-x", "-yy", "-o", self.trace),
                            env=self.traced["env"])
        trace = self.trace.read_text()
        record = re.search(r'<TCP.*"POST /v1/channel/', trace)
        announcement = re.search(rf'<UDP.*iov_base="\\x{raw.ANNOUNCE:02x}', trace)
        self.assertLess(record.start(), announcement.start())

    def test_the_follower_links_it_and_never_opens_it(self):
        node = Node(self)
        self.ends(node.follow("--once").follower)
        self.origin.publish(self.origin.source)
        self.ends(node.follow("--once", **self.traced).follower)
        self.assertEqual(node.sequence(), 2)
        # Only the time of the job that links counts, because a slow machine makes more checks.
        trace = self.trace.read_text()
        job = re.findall(r"^(\d+) +linkat\(.*module-500\b", trace, re.M)[0]
        self.trace.write_text(re.findall(rf"^{job} .*^{job} [^\n]*", trace, re.M | re.S)[0])
        self.assertEqual(self.calls(r"module-500\b"), {"stat": 3, "linkat": 1})
        passes = re.findall(r"getdents64\(\d+<[^>]*/sub>.* = 0$", self.trace.read_text(), re.M)
        self.assertEqual(len(passes), 1)
        for name in ("fstatfs", "geteuid"):
            self.assertLess(self.calls("")[name], FILES // 10, name)

    def test_the_follower_waits_for_its_command_without_a_timer(self):
        self.ends(Node(self).follow("--once", "--run", "sleep 0.2", **self.traced).follower)
        trace = self.trace.read_text()
        if re.search(r"pidfd_open.* = -1", trace):
            self.skipTest("the kernel has no pidfd_open")
        waits = re.findall(r"poll\(.*pidfd.*\], 2, (-1|NULL|[\d{])", trace)
        self.assertIn(set(waits), ({"-1"}, {"NULL"}))

    def test_a_linked_file_that_is_changed_during_the_download_is_noticed(self):
        node = Node(self)
        self.ends(node.follow("--once").follower)
        (self.origin.source / "version").write_bytes(seeded.data(9))
        self.origin.publish(self.origin.source)
        (self.origin.source / "version").rename(self.folder / "held")
        process = node.follow("--once").follower
        lab.wait_for(lambda: list(node.folder.glob("releases/2-*/sub/module-999")), "it is linked")
        self.row(node, "nobody")
        linked = node.current / "sub/module-500"
        before = linked.stat()
        linked.write_text("bad")
        os.utime(linked, ns=(before.st_atime_ns, before.st_mtime_ns))
        (self.folder / "held").rename(self.origin.source / "version")
        process.wait(lab.PATIENCE)
        self.assertEqual(node.sequence(), 1)
        self.ends(node.follow("--once").follower)
        self.assertEqual((node.sequence(), linked.read_text()), (2, "500"))


class MappedFiles(ChannelsTest):
    def test_a_large_file_that_is_open_for_writing_is_read_again(self):
        """On tmpfs, a write to a mapped page that was read before sets no timestamp."""
        node = self.small_disk("32m")
        files = {"large": self.data, "version": b"1"}
        self.origin.publish(files=files)
        self.ends(node.follow("--once").follower)
        with open(node.current / "large", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
            mapped[0] ^= 1
            files["version"] = b"2"
            self.origin.publish(files=files)
            self.ends(node.follow("--once").follower)
            self.have([node], files)


class Line(ChannelsTest):
    def test_a_follower_keeps_the_list_for_its_line_until_the_release_is_whole(self):
        node = Node(self)
        files = {"held": seeded.data(9), "version": b"1"}
        self.origin.publish(files=files)
        (self.origin.source / "held").unlink()
        node.follow()
        lab.wait_for(lambda: list(node.folder.glob("releases/1-*/version")), "a file has arrived")
        self.assertTrue(list(node.folder.glob("releases/1-*/.dht-stage/*.list.part")))
        (self.origin.source / "held").write_bytes(files["held"])
        node.reaches(1)
        self.have([node], files)

    def test_the_list_of_an_overtaken_release_is_not_kept(self):
        node = Node(self)
        for sequence in (1, 2):
            self.origin.publish(files={"held": seeded.data(9), f"version-{sequence}": self.data})
            (self.origin.source / "held").unlink()
            if sequence == 1:
                node.follow()
            lab.wait_for(lambda n=sequence: list(node.folder.glob(f"releases/{n}-*/version-{n}")),
                         "a file has arrived")
        self.assertEqual(len(list(node.folder.glob("releases/*/.dht-stage/*.list.part"))), 1)


lab.main()
