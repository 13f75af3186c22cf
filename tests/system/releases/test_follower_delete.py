# SPDX-License-Identifier: BSD-2-Clause
"""dht follow --delete deletes old releases with all that is in them, and nothing else."""
import contextlib
import itertools
import os
import shutil
import unittest

import faulty
import lab
import mounts
import renames
import seeded
from channels import ChannelsTest, Node, contents, write

MB = 1 << 20


class Delete(ChannelsTest):
    def setUp(self):
        super().setUp()
        mounts.need_mount_roots()
        self.own = self.folder / "own"
        self.outside = {"settings": b"mine", "uploads/photo": b"photo"}
        write(self.own, self.outside)

    def tearDown(self):
        self.assertEqual(contents(self.own), self.outside)

    def publish(self, *options, **more):
        files = {"sub/same": b"same", "version": seeded.data(9), **more}
        self.origin.publish(*options, files=files)
        return files

    def litter(self, release):
        """What a program may leave in its release."""
        write(release / "var", {"cache/page": b"page", "out": str(self.own), "empty": None,
                                "settings": str(self.own / "settings")})
        os.link(self.own / "settings", release / "sub/hard")
        os.mkfifo(release / "pipe")

    def test_twenty_releases_with_caches_fit_on_a_small_disk(self):
        node = self.small_disk("24m")
        self.row(node.follow("--delete", "--link", f"uploads={self.own}/uploads", "--run",
                             f"cd $DHT_RELEASE && mkdir var && head -c {3 * MB} /dev/zero >var/c"))
        for _ in range(20):
            self.publish(*self.WAIT, code=seeded.data(MB))
        self.assertEqual(node.releases(), [19, 20])
        self.assertNotIn("reason", self.row(node, state="complete"))

    def test_a_cache_counts_as_space_that_can_be_freed(self):
        node = self.small_disk("8m")
        self.row(node.follow("--delete", "--keep", 5))
        self.publish(*self.WAIT)
        (node.current / "cache").write_bytes(bytes(6 * MB))
        self.publish(*self.WAIT)
        self.have([node], self.publish(*self.WAIT, code=seeded.data(4 * MB)))
        self.assertEqual(node.releases(), [2, 3])

    def test_the_warning_names_the_option_whose_first_start_deletes_what_is_left_over(self):
        node, = self.followers(1, "--keep", 1)
        self.publish(*self.WAIT)
        self.litter(node.current)
        files = self.publish(*self.WAIT)
        self.reads(node.follower, "or give dht follow the option --delete")
        node.follower.end()
        beside = {"notes": b"a", "releases/notes": b"b", "releases/old/file": b"c",
                  "releases/7-000000000000": b"d", "releases/8-000000000000": str(self.own),
                  "releases/9-000000000000.saved/file": b"e"}
        write(self.folder / "beside", beside)
        shutil.copytree(self.folder / "beside", node.folder, symlinks=True, dirs_exist_ok=True)
        self.ends(node.follow("--once", "--delete").follower)
        self.assertEqual(list(node.folder.glob("releases/1-*")), [])
        self.assertLessEqual(beside.items(), contents(node.folder).items())
        self.have([node], files)

    def test_the_current_release_stays_even_without_its_list(self):
        node = Node(self)
        files = self.publish()
        self.ends(node.follow("--once").follower)
        next(node.folder.glob("releases/.1-*.list")).unlink()
        self.ends(node.follow("--once", "--delete").follower)
        self.have([node], files)

    def test_an_aborted_release_goes_whole(self):
        node, = self.followers(1, "--delete", "--keep", 1, "--run",
                               "cd $DHT_RELEASE; touch cache; test ! -e bad")
        self.publish(*self.WAIT)
        self.origin.publish(*self.WAIT, "--batch", 1, files={"bad": b""}, status=7)
        lab.wait_for(lambda: 2 not in node.releases(), "the aborted release has gone")

    def test_a_death_before_any_unlink_harms_nothing_and_the_next_start_goes_on(self):
        can_mount = False
        with contextlib.suppress(unittest.SkipTest):
            mounts.own_mounts()
            can_mount = True
        node, options = Node(self), ("--once", "--link", f"uploads={self.own}/uploads")
        self.publish()
        self.ends(node.follow(*options).follower)
        (node.folder / "releases/notes").write_text("mine")
        volume = node.folder / "releases/998-000000000000/volume"
        volume.mkdir(parents=True)
        if can_mount:
            mounts.mount(str(self.own), volume, "none", mounts.BIND)
            self.addCleanup(mounts.unmount, volume)
        for number in itertools.count(1):
            self.litter(node.current)
            write(node.folder / "releases/999-000000000000", {"left/over": b"over"})
            files = {**self.publish(), "uploads": f"{self.own}/uploads"}
            self.ends(node.follow(*options).follower)
            with renames.hitting(node.folder, number, kind=faulty.UNLINK) as (variables, rule):
                process = node.follow(*options, "--keep", 1, "--delete", env=variables).follower
                lab.wait_for(lambda r=rule, p=process: r.hits or p.poll() is not None, "its end")
                if not rule.hits:
                    break
                renames.crash(process)
                process.communicate()
            self.assertEqual(contents(self.own), self.outside)
            self.ends(node.follow(*options, "--keep", 1, "--delete").follower)
            self.assertEqual(node.releases(), [node.sequence()] + [998] * can_mount, number)
            self.have([node], files)
        self.assertGreater(number, 15)
        self.assertEqual((node.folder / "releases/notes").read_text(), "mine")

    def test_a_link_into_the_own_releases_is_refused(self):
        node = Node(self, serves=False)
        node.shared.mkdir(exist_ok=True)
        (self.folder / "alias").symlink_to(node.shared)

        def refuses_all():
            for target in (node.folder / "releases/uploads", node.folder / "current/a/b",
                           node.folder / "releases", self.folder / "alias/model/releases/x"):
                process = node.follow("--once", "--delete", "--link", f"a={target}").follower
                self.assertIn("where --delete could delete it", self.ends(process, 2))

        self.publish()
        refuses_all()
        self.ends(node.follow("--once", "--delete", "--link", f"a={node.folder}/own").follower)
        refuses_all()


lab.main()
