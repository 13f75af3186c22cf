# SPDX-License-Identifier: BSD-2-Clause
"""dht publish --stop-after: all machines download, and only some switch (promises 18 and 19)."""
import signal

import lab
from batches import BatchTest
from channels import Node, write


class Hold(BatchTest):
    def test_download_hold_a_canary_and_go_on_from_another_machine(self):
        nodes = self.fleet(4)
        result = self.stop_after(0, self.second)
        self.assertEqual((result["outcome"], result["failing"], self.rows()), ("held", 0, []))
        self.assertEqual([node.releases() for node in nodes], [[1, 2]] * 4)
        for _ in range(3):
            self.assertEqual(self.stop_after(1, self.second)["outcome"], "held")
            self.assertEqual([what for _, what in self.events(2)], ["start", "end"])
        self.origin.switch_off()
        self.row(self.reboot(self.in_order(nodes)[0]), state="complete", sequence=2)
        notes = self.progress(form="table").stderr
        self.assertRegex(notes, r"--continue 2 --batch 1 --wait 30m\n.* --abort 2 --batch 1 --wait")
        self.obey(notes, "to continue", Node(self))
        self.assertEqual([self.runs(node) for node in nodes], [["2 start", "2 end"]] * 4)
        self.assertEqual(self.history()[0], (2, "current"))

    def test_the_printed_rollback_gives_it_up(self):
        nodes = self.fleet(3)
        notes = self.ends(self.stage(self.second, "--stop-after", 2))
        self.assertRegex(notes, "release 2 is held: .* 2 have switched\n.* --continue 2 ")
        self.assertNotIn("--stop-after", notes)
        self.obey(notes, "to roll back", self.origin)
        self.have(nodes, self.first)
        self.assertEqual((self.started(3), self.most_down()), (self.started(2), 1))

    def test_it_never_ends_the_rollout(self):
        nodes = self.fleet(2)
        self.assertEqual(self.stop_after(99, self.second)["outcome"], "held")
        self.have(nodes, self.second)
        self.assertEqual(self.history(), [(2, "trial"), (1, "current")])

    def test_a_canary_that_fails_is_reverted_with_those_of_an_earlier_hold(self):
        nodes = self.fleet(4)
        self.stop_after(3, self.second)
        self.assertEqual(self.stop_after(1, {"bad": b""}, status=7)["outcome"], "reverted")
        self.have(nodes, self.first)

    def test_ten_holds_in_a_row_take_the_same_canaries_and_do_not_pile_up(self):
        nodes = self.begin([self.follow(Node(self), "--keep", keep) for keep in (1, 1, 2, 2)])
        for number in range(2, 12):
            self.stop_after(2, {"a": b"%d" % number})
            self.assertEqual(self.started(number), self.started(2))
            for node, keep in zip(nodes, (1, 1, 2, 2)):
                self.assertLessEqual({1, number}, set(node.releases()))
                self.assertLessEqual(len(node.releases()), keep + 2)
        self.assertEqual(sorted(node.sequence() for node in nodes), [1, 1, 11, 11])

    def test_a_canary_keeps_the_ordinary_release_for_the_undo_and_not_a_held_one(self):
        node, = self.fleet(1)
        for text in (b"2", b"3"):
            self.stop_after(1, {"a": text})
        self.assertIn("--rollback --to 1 ", self.ends(self.stage({"a": b"3"})))
        lab.wait_for(lambda: len(node.releases()) == 2, "a release is deleted")
        self.assertEqual(node.releases(), [1, 3])

    def test_a_rollback_during_a_hold_keeps_the_release_that_was_running(self):
        node, = self.fleet(1)
        self.origin.publish(*self.WAIT, files=self.second)
        self.stop_after(0, {"a": b"3"})
        self.origin.publish("--rollback", "--to", 1, *self.WAIT)
        lab.wait_for(lambda: not {2, 3} <= set(node.releases()), "a release is deleted")
        self.assertIn(2, node.releases())

    def test_a_time_out_before_any_turn_reverts_nothing(self):
        node, _ = self.fleet(2)
        lab.suspend(node.follower)
        result = self.stop_after(0, self.second, "--wait", "1s", status=7)
        self.assertEqual((result["outcome"], self.history()[0]), ("incomplete", (2, "trial")))
        node.follower.send_signal(signal.SIGCONT)
        self.row(node, "has the files of release 2")

    def test_a_time_out_in_a_turn_reverts_it(self):
        publisher, _ = self.held(self.fleet(2))
        publisher.kill()
        publisher = self.stage(self.second, "--stop-after", 1, "--wait", "1s")
        self.reads(publisher, "Rolling back")
        self.hold(2).unlink()
        self.ends(publisher, 7)

    def test_a_first_release(self):
        node = self.follow(Node(self))
        self.row(node)
        notes = self.ends(self.stage(self.first, "--stop-after", 0))
        self.assertIn("no earlier release",
                      self.origin.publish("--rollback", status=5)["error"]["message"])
        self.obey(notes, "to continue", self.origin)
        self.have([node], self.first)

    def test_bad_options(self):
        write(self.origin.source, self.first)
        batches = ("--batch", 1, *self.WAIT)
        for words in (("--stop-after", 1), ("--stop-after", 1, *self.WAIT),
                      *(("--stop-after", wrong, *batches) for wrong in ("", "-1", "1%", "9" * 20))):
            self.origin.publish(self.origin.source, *words, status=2)
        self.origin.publish("--rollback", "--stop-after", 1, *batches, status=2)


lab.main()
