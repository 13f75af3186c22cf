# SPDX-License-Identifier: BSD-2-Clause
"""A follower deletes its old releases after the verdict, and anything may happen meanwhile."""
import errno
import hashlib
import itertools
import os
import pathlib
import re

import faulty
import lab
import renames
import seeded
from channels import ChannelsTest, Node, contents, fill, write

MB = 1 << 20


def proc(pid, name):
    return pathlib.Path(f"/proc/{pid}/{name}").read_text()


class DeletionTest(ChannelsTest):
    def publish(self, **files):
        """A release with these files, and a new one."""
        files = {"sub/same": b"same", "link": "version", "version": seeded.data(9), **files}
        self.origin.publish(*self.WAIT, files=files)
        return files

    def hinder(self, node, number, *options, folder=None, error=0):
        """Restarts the follower. When it comes to delete the release that is current now, this
        unlink in its folder hangs, or fails with `error`. Returns the rule of faulty.c."""
        node.follower.end()
        hitting = renames.hitting(folder or node.current.resolve(), number, error, faulty.UNLINK)
        variables, rule = hitting.__enter__()
        self.addCleanup(hitting.__exit__, None, None, None)
        node.follow(*options, env=variables)
        return rule

    def hangs(self, node, *options):
        """Publishes three releases, after which the deletion of the first one hangs halfway. Each
        later try hangs too. Returns the rule, and the files of the releases."""
        self.row(node.follow(*options))
        files = [self.publish()]
        rule = self.hinder(node, 3, *options)
        rule.count = faulty.ALWAYS
        files += [self.publish(), self.publish()]
        lab.wait_for(lambda: rule.hits, "the deletion hangs")
        self.assertEqual(node.marked(), [1])
        return rule, files


class GivesWay(DeletionTest):
    def test_for_the_verdict_and_what_is_left_over_is_named_later(self):
        node = Node(self)
        rule, _ = self.hangs(node)
        self.row(node, state="complete", sequence=3)
        rule.first = 0
        self.assertEqual(node.releases(), [2, 3])
        top, = node.folder.glob("releases/2-*")
        (top / "own").touch()
        self.publish()
        self.reads(node.follower, f"left over in 1 old release, {top}")
        self.row(node, f"left over in 1 old release, {top}", state="complete")

    def test_for_the_next_release(self):
        node = Node(self)
        rule, _ = self.hangs(node)
        self.have([node], self.publish())
        self.assertEqual(node.marked(), [1, 2])
        rule.first = 0
        self.assertEqual(node.releases(), [3, 4])

    def test_for_a_rollback_even_on_a_full_disk(self):
        node = self.small_disk("4m")
        rule, files = self.hangs(node)
        fill(node.folder)
        self.origin.publish("--rollback", *self.WAIT)
        self.have([node], files[1])
        self.assertEqual(node.marked(), [1])
        rule.first = 0
        self.assertEqual(node.releases(), [2, 3, 4])  # 4 is a link to 2

    def test_the_release_that_is_half_deleted_can_come_back(self):
        node = Node(self)
        rule, files = self.hangs(node)
        self.origin.publish(*self.WAIT, files=files[0])
        self.have([node], files[0])
        rule.first = 0
        self.assertEqual(node.releases(), [3, 4])
        self.have([node], files[0])

    def test_a_rollback_to_the_release_that_is_half_deleted_is_refused(self):
        node = Node(self)
        self.hangs(node)
        listed = hashlib.sha256(next(node.folder.glob("releases/.1-*.old")).read_bytes())
        lab.wait_for(lambda: lab.dht("-S", self.server.address, "get",
                                     listed.hexdigest()).returncode == 5, "the list is withdrawn")
        refusal = self.origin.publish("--rollback", "--to", 1, *self.WAIT, status=5)
        self.assertIn("nobody has release 1 any more", str(refusal))

    def test_a_rollback_that_was_signed_in_time_takes_a_marked_release_back(self):
        node, = self.followers(1)
        first = self.publish()
        self.publish()
        node.follower.end()
        self.origin.publish("--rollback", "--to", 1)
        mark, = node.folder.glob("releases/.1-*.list")
        listed = hashlib.sha256(mark.read_bytes()).hexdigest()
        mark.rename(mark.with_suffix(".old"))
        next(node.folder.glob("releases/1-*/sub/same")).unlink()
        lab.wait_for(lambda: lab.dht("-S", self.server.address, "get", listed).returncode == 5,
                     "the list is withdrawn")
        # As after a crash between the two renames that make the release whole.
        os.link(mark.with_suffix(".old"), mark.with_name(f".3-{listed[:12]}.next"))
        node.follow().reaches(3)
        self.have([node], first)
        late = Node(self).follow()
        late.reaches(3)
        self.have([late], first)

    def test_for_a_hold(self):
        node, = self.followers(1, "--keep", 1)
        self.publish()
        hold = (*self.WAIT, "--batch", 1, "--stop-after", 0)
        self.origin.publish(*hold, files={"a": b"2"})
        rule = self.hinder(node, 1, "--keep", 1, folder=next(node.folder.glob("releases/2-*")))
        self.origin.publish(*hold, files={"a": b"3"})
        lab.wait_for(lambda: rule.hits, "the deletion hangs")
        rule.first = 0
        self.assertEqual(node.releases(), [1, 3])


class MakesRoom(DeletionTest):
    def interrupt(self, node, *options, **files):
        """Leaves release 1 marked, with all its files, and the follower idle."""
        options = ("--keep", 1, *options)
        self.row(node.follow(*options))
        self.publish(**files)
        rule = self.hinder(node, 1, *options, error=errno.EIO)
        rule.count = faulty.ALWAYS
        self.publish()
        self.reads(node.follower, "Input/output error")
        rule.first = 0
        self.assertEqual(node.marked(), [1])

    def test_a_deletion_that_has_failed_is_reported_until_it_succeeds(self):
        node = Node(self)
        self.interrupt(node)
        self.row(node, "Input/output error", state="complete")
        self.publish()
        self.assertEqual(node.releases(), [3])
        lab.wait_for(lambda: "reason" not in self.row(node), "the warning has gone")

    def test_for_a_release_that_does_not_fit(self):
        node = self.small_disk("5m")
        self.interrupt(node, weights=seeded.data(3 * MB))
        self.have([node], self.publish(weights=seeded.data(3 * MB)))

    def test_for_a_release_that_the_disk_refuses_although_it_seemed_to_fit(self):
        node = self.small_disk("5m,nr_inodes=130")
        self.interrupt(node, **{f"a{n}": b"a%d" % n for n in range(70)})
        self.have([node], self.publish(**{f"b{n}": b"b%d" % n for n in range(70)}))

    def test_for_a_repair(self):
        node = self.small_disk("5m")
        self.interrupt(node, weights=seeded.data(MB))
        files = contents(node.current)
        fill(node.folder)
        with open(node.current / "version", "r+b") as file:
            file.write(b"damaged")
        self.assertEqual(node.releases(), [2])
        lab.wait_for(lambda: (node.current / "version").read_bytes() == files["version"],
                     "the file is repaired")

    def test_for_the_reserve(self):
        node = self.small_disk("8m")
        self.interrupt(node, "--min-free", "3M", weights=seeded.data(3 * MB))
        (node.folder / "log").write_bytes(bytes(3 * MB))
        self.assertEqual(node.releases(), [2])

    def test_for_a_rollback_of_once(self):
        node, files = self.small_disk("4m,nr_inodes=50"), []
        for _ in range(3):
            files.append({"version": seeded.data(9)})
            self.origin.publish(files=files[-1])
            self.ends(node.follow("--once", "--keep", 3).follower)
        mark, = node.folder.glob("releases/.1-*.list")
        mark.rename(mark.with_suffix(".old"))
        with self.assertRaisesRegex(OSError, "No space"):
            for number in itertools.count():
                (node.folder / f"filler{number}").touch()
        self.origin.publish("--rollback")
        self.ends(node.follow("--once").follower)
        self.have([node], files[1])

    def test_the_private_copies_of_an_interrupted_download_go_too(self):
        node = self.small_disk("5m")
        self.row(node.follow())
        self.publish()
        write(node.folder / "releases/.private", {"0" * 64: bytes(3 * MB)})
        self.have([node], self.publish(weights=seeded.data(3 * MB)))

    def test_marked_releases_do_not_pile_up(self):
        node, = self.followers(1, "--keep", 4)
        for _ in range(4):
            self.publish()
        node.follower.end()
        for mark in node.folder.glob("releases/.[123]-*.list"):
            mark.rename(mark.with_suffix(".old"))
        self.origin.publish(files={"a": b"5"})
        log = self.folder / "log"
        self.ends(node.follow("--once", "--run", f"ls -A {node.folder}/releases >{log}").follower)
        self.assertNotIn(".old", log.read_text())


class Interruptions(DeletionTest):
    def test_a_death_before_any_unlink_loses_nothing_and_the_next_start_goes_on(self):
        node, = self.followers(1, "--keep", 1)
        self.publish()
        for number in itertools.count(1):
            node.follower.end()
            old = node.sequence()
            files = {"sub/same": b"same", "link": "version", "version": seeded.data(9)}
            self.origin.publish(files=files)
            self.ends(node.follow("--once").follower)
            with renames.hitting(node.folder, number, kind=faulty.UNLINK) as (variables, rule):
                process = node.follow("--once", "--keep", 1, env=variables).follower
                lab.wait_for(lambda r=rule, p=process: r.hits or p.poll() is not None, "its end")
                if not rule.hits:
                    break
                renames.crash(process)
                process.communicate()  # its job has the pipes, and the folder's lock
            self.ends(node.follow("--once", "--keep", 1).follower)
            self.assertEqual((node.marked(), node.releases()), ([], [old + 1]), number)
            self.have([node], files)
        self.assertGreater(number, 6)

    def test_a_release_that_nobody_has_does_not_hold_up_the_deletion(self):
        node, = self.followers(1)
        for _ in range(2):
            self.publish()
        node.follower.end()
        mark, = node.folder.glob("releases/.1-*.list")
        mark.rename(mark.with_suffix(".old"))
        self.origin.publish(files={"lost": seeded.data(9)})
        (self.origin.source / "lost").unlink()
        node.follow()
        self.assertNotIn(1, node.releases())
        self.assertEqual(node.sequence(), 2)

    def test_the_files_that_a_stopped_deletion_has_unlinked_are_not_read_again(self):
        node, large = Node(self), {f"large{n}": seeded.data(2 * MB) for n in range(8)}
        self.row(node.follow("--keep", 1))
        self.publish(**large)
        rule = self.hinder(node, 8, "--keep", 1)
        self.publish(**large)
        lab.wait_for(lambda: rule.hits, "the deletion hangs")
        pid = node.follower.pid
        job, = proc(pid, f"task/{pid}/children").split()

        def bytes_read():
            return int(re.findall(r"rchar: (\d+)", proc(pid, "io"))[0])

        before = bytes_read()
        rule.count = faulty.ALWAYS  # it must not go on to the next file
        # The follower hangs before the job's time of grace begins, until the job has ended.
        stop = rule.siblings[faulty.TERMINATE]
        stop.count, stop.delay_ms, stop.first = faulty.ALWAYS, faulty.HANGS, 1
        self.origin.publish(files={**large, "version": b"3"})
        lab.wait_for(lambda: stop.hits, "the deletion is to stop")
        rule.first += 1
        lab.wait_for(lambda: "(zombie)" in proc(job, "status"), "the deletion has stopped")
        stop.first = 0
        self.row(node, state="complete", sequence=3)
        self.assertLess(bytes_read() - before, 2 * MB)
        rule.first = 0
        self.assertEqual(node.releases(), [3])


lab.main()
