# SPDX-License-Identifier: BSD-2-Clause
"""A follower deletes old releases only if that frees space, and keeps the paths that are in use."""
import os
import shutil

import lab
import mounts
import seeded
from channels import ChannelsTest, Node, fill, write

MB = 1 << 20


class SpaceTest(ChannelsTest):
    def publish(self, *sizes, waits=True):
        """A release for each size, in megabytes."""
        for size in sizes:
            files = {"weights": seeded.data(size * MB), "words": seeded.data(9)}
            self.origin.publish(*(self.WAIT if waits else ()), files=files)

    def restart(self, node, *options):
        """Lets a new follower do its cleaning."""
        node.follower.end()
        self.ends(node.follow("--once", *options).follower)


class OpenFiles(SpaceTest):
    def open(self, node, name):
        file = open(node.current / name, "rb")
        self.addCleanup(file.close)
        return file

    def test_nothing_is_deleted_until_the_program_lets_go(self):
        node = self.small_disk("7m")
        self.row(node.follow())
        self.publish(3)
        weights = self.open(node, "weights")
        self.publish(3)
        self.publish(3, waits=False)
        self.row(node, "3.0 MiB of old releases are open", state="failed")
        self.assertLessEqual({1, 2}, set(node.releases()))
        weights.close()
        self.row(node, state="complete", sequence=3)

    def test_another_release_goes_first(self):
        node = self.small_disk("7m")
        self.row(node.follow("--keep", 4))
        self.publish(2)
        self.open(node, "weights")
        self.publish(2, 2, 2)
        self.assertEqual(node.releases(), [1, 3, 4])

    def test_a_small_open_file_does_not_block_a_release(self):
        node = self.small_disk("7m")
        self.row(node.follow())
        self.publish(3)
        self.open(node, "words")
        self.publish(3, 3)
        self.assertEqual(node.releases(), [2, 3])

    def test_the_reserve_costs_no_release_that_is_open(self):
        node = self.small_disk("7m")
        self.row(node.follow("--keep", 4))
        self.publish(2)
        self.open(node, "weights")
        self.publish(1, 1, 1)
        self.restart(node, "--keep", 4, "--min-free", "6M")
        self.assertEqual(node.releases(), [1, 3, 4])


class Reserve(SpaceTest):
    """Three releases of 1 MB, and 3 MB free beside the reserve."""

    def setUp(self):
        super().setUp()
        self.node = self.small_disk("10m")
        self.row(self.node.follow("--managed", "--keep", 4, "--min-free", "4M"))
        self.publish(1, 1, 1)

    def use_it_up(self, size=6):
        (self.node.folder / "log").write_bytes(bytes(size * MB))
        lab.wait_for(lambda: 1 not in self.node.releases(), "release 1 is deleted")

    def test_an_idle_follower_frees_what_is_older_than_the_previous_release(self):
        self.use_it_up()
        self.restart(self.node, "--keep", 4, "--min-free", "4M")
        self.assertEqual(self.node.releases(), [2, 3])

    def test_what_a_rollback_has_left_stays_also_after_a_restart(self):
        self.publish(1)
        self.origin.publish("--rollback", *self.WAIT)
        self.restart(self.node, "--keep", 4, "--min-free", "9M")
        self.assertEqual(self.node.releases(), [2, 3, 4, 5])  # 5 is a link to 3

    def test_it_keeps_a_staged_release_and_does_not_wait_for_its_turn(self):
        self.followers(1)[0].switch_off()  # no batch begins
        write(self.origin.source, {"weights": seeded.data(MB)})
        self.origin.sign(self.origin.source, *self.WAIT, "--batch", 1)
        self.row(self.node, "waits for its turn")
        self.use_it_up(5)
        self.restart(self.node, "--keep", 4, "--min-free", "4M")
        self.assertEqual(self.node.releases(), [2, 3, 4])

    def test_so_does_one_that_refuses_a_release_and_it_names_the_kubelets_setting(self):
        self.publish(6, waits=False)
        self.row(self.node, "imageGCHighThresholdPercent, or give the channels a separate disk")
        self.assertLessEqual({1, 2, 3}, set(self.node.releases()))
        self.use_it_up()
        self.row(self.node, "--min-free", state="failed")
        self.assertLessEqual({2, 3}, set(self.node.releases()))

    def test_a_full_disk_costs_no_release_if_the_reserve_is_out_of_reach(self):
        self.use_it_up()
        fill(self.node.folder)
        self.publish(1, waits=False)
        self.row(self.node, "No space left", state="failed")
        self.assertLessEqual({2, 3}, set(self.node.releases()))


class EarlyPods(SpaceTest):
    """The kubelet makes a pod's subPath as a folder if it is missing."""

    def test_a_managed_follower_replaces_a_current_without_files(self):
        nodes = Node(self), Node(self), Node(self)
        nodes[0].current.mkdir(parents=True)
        for node in nodes:
            self.row(node.follow("--managed"))
        nodes[1].current.mkdir()
        (nodes[2].current / "weights").mkdir(parents=True)
        self.publish(0)
        self.assertEqual([node.sequence() for node in nodes], [1, 1, 1])
        self.assertEqual(sorted(os.listdir(nodes[1].folder)), ["current", "releases"])

    def test_any_other_current_stays(self):
        node = Node(self)
        (node.current / "sub").mkdir(parents=True)
        self.ends(node.follow().follower, 1)
        (node.current / "sub/own").touch()
        self.ends(node.follow("--managed").follower, 1)
        self.assertTrue((node.current / "sub/own").exists())

    def test_once_does_not_take_that_folder_for_a_release(self):
        (node,) = self.followers(1, "--managed")
        node.current.mkdir()
        once = node.start("follow", self.channel, node.folder, "--once")
        self.reads(once, "waiting for its first release")
        self.publish(0)
        self.ends(once)


class Btrfs(SpaceTest):
    """Four releases of 8 MB, and 4 MB free beside the reserve."""

    def setUp(self):
        super().setUp()
        image = mounts.image(self, "btrfs", "256M")
        self.node = node = Node(self)
        mounts.attach(self, image, node.folder)
        self.row(node.follow("--keep", 5))
        self.publish(8, 8, 8, 8)
        node.follower.end()
        mounts.run("sync", "-f", node.folder)
        self.reserve = shutil.disk_usage(node.folder).free - 4 * MB

    def follow(self):
        self.row(self.node.follow("--keep", 5, "--min-free", self.reserve), state="complete")

    def test_one_release_makes_room_for_one(self):
        self.follow()
        self.publish(8)
        self.assertEqual(self.node.releases(), [2, 3, 4, 5])

    def test_space_that_has_just_been_freed_counts(self):
        self.restart(self.node, "--keep", 3, "--min-free", self.reserve + 8 * MB)
        self.assertEqual(self.node.releases(), [2, 3, 4])
        self.node.service.end()  # it holds a new file until a second after that is deleted
        self.restart(self.node, "--keep", 2)
        self.node.serve()
        self.follow()
        self.publish(16)
        self.assertEqual(self.node.releases(), [3, 4, 5])

    def test_nothing_is_deleted_that_a_snapshot_has(self):
        folder = self.node.folder
        mounts.run("btrfs", "subvolume", "snapshot", folder, folder / ".snapshot")
        self.follow()
        self.publish(8, waits=False)
        self.row(self.node, "in a snapshot", state="failed")
        self.assertLessEqual({1, 2, 3, 4}, set(self.node.releases()))


class Paths(SpaceTest):
    def test_the_path_of_a_rollback_lasts_as_long_as_its_files(self):
        (node,) = self.followers(1)
        self.publish(0, 0)
        self.origin.publish("--rollback", *self.WAIT)
        path = node.folder / os.readlink(node.current)
        words = (path / "words").read_bytes()
        self.publish(0)
        self.assertEqual((path / "words").read_bytes(), words)
        self.publish(0)
        lab.wait_for(lambda: not os.path.lexists(path), "the path has gone")

    def test_an_alias_that_is_right_is_not_made_anew(self):
        (node,) = self.followers(1)
        self.publish(0)
        folder = node.current.resolve()
        self.publish(0)
        alias = folder.with_name(f"3{folder.name[1:]}")
        alias.symlink_to(folder.name)
        os.utime(alias, (1, 1), follow_symlinks=False)
        self.origin.publish("--rollback", *self.WAIT)
        self.assertEqual((node.sequence(), alias.lstat().st_mtime), (3, 1))

    def test_the_last_hundred_stay(self):
        (node,) = self.followers(1)
        self.publish(0)
        folder = node.current.resolve()
        for number in range(2, 104):
            folder.with_name(f"{number}{folder.name[1:]}").symlink_to(folder.name)
        self.restart(node)
        self.assertEqual(node.releases(), [1, *range(4, 104)])


lab.main()
