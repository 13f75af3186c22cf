# SPDX-License-Identifier: BSD-2-Clause
"""The gate's cases of dht publish and dht follow. The scenarios have the others."""
import os
import shutil

import lab
from batches import BatchTest
from channels import ChannelsTest, contents


class Releases(ChannelsTest):
    def test_three_releases_and_a_rollback(self):
        nodes, releases = self.followers(3), [self.release(n) for n in (1, 2, 3)]
        releases[2]["moved/same"] = releases[2].pop("same")
        lists = []
        for sequence, files in enumerate(releases, 1):
            result = self.origin.publish(*self.WAIT, "--expect", 3, files=files)
            self.assertEqual((result["channel"], result["sequence"], len(result["machines"])),
                             (self.channel, sequence, 3))
            self.have(nodes, files)
            lists.append(result["list"])
        self.assertEqual(set(contents(self.origin.source)) - set(releases[2]), {".dht-published"})
        for node in nodes:
            self.assertEqual(node.releases(), [2, 3])
            self.assertFalse(os.path.isabs(os.readlink(node.current)))
            self.assertEqual((node.current / "moved/same").stat().st_nlink, 2)
        # No file can come from the network now: each follower has only itself.
        shutil.rmtree(self.origin.source)
        for node in nodes[1:]:
            node.switch_off()
        ignored = [word for node in nodes[1:] for word in ("--ignore", node.ip)]
        result = self.origin.publish("--rollback", *self.WAIT, *ignored)
        self.assertEqual((result["sequence"], result["list"]), (4, lists[1]))
        self.have(nodes[:1], releases[1])
        self.origin.publish("--rollback", *self.WAIT, *ignored, status=2)
        result = self.origin.publish("--rollback", "--to", 3, *self.WAIT, *ignored)
        self.assertEqual(result["list"], lists[2])


class Batches(BatchTest):
    def test_a_bad_release_stops_at_the_canary(self):
        nodes = self.fleet(4)
        notes = self.ends(self.stage({"bad": b""}, batch=2), 7)
        canary, *others = self.in_order(nodes)
        self.assertRegex(notes, rf"{canary.ip} is not done: failed: .*status 1: /.*/bad\n")
        self.assertRegex(notes, f"{canary.ip} has failed in its turn: .* release 3 leads back to")
        self.assertNotIn("no follower has a hook", notes)
        self.assertEqual(self.runs(canary), ["2 start", "1 start", "1 end"])
        self.settled(nodes, self.first)
        self.assertEqual([node.sequence() for node in nodes], [1] * 4)
        self.assertRegex(self.releases("table"),
                         r"3 .* current +revert +owner\n +2 .* given-up .*\n +1 .* earlier")
        self.origin.publish("--rollback", status=5)
        # Neither a restart nor the next staged release makes a machine catch up with release 3.
        for node in nodes:
            self.reboot(node)
        self.origin.publish("--batch", 4, *self.WAIT, files={"a": b"4"})
        self.assertEqual([self.runs(node) for node in others], [["4 start", "4 end"]] * 3)
        self.assertEqual(self.started(3), set())


lab.main()
