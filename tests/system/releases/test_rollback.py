# SPDX-License-Identifier: BSD-2-Clause
"""dht publish --rollback in batches never ends on the release that it leaves (promise 19).

Release 1 is good. Release 2 has passed its checks, and is harmful."""
import lab
from batches import BatchTest
from channels import Node, write


class Rollback(BatchTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.fleet(3)
        self.origin.publish(*self.WAIT, files=self.second)
        self.log.write_text("")

    def roll_back(self, *options, status=0):
        return self.origin.publish("--rollback", *options, *self.WAIT, status=status)

    def cancel(self, sequence, *options):
        """Kills a publisher in its first turn. Returns the machine, whose command waits."""
        self.hold(sequence).touch()
        publisher = self.origin.sign(*options, "--batch", 2, *self.WAIT)
        canary = self.in_turn(self.nodes, sequence)
        publisher.kill()
        publisher.wait()
        return canary

    def fail_canary(self):
        """The time runs out for a second publisher, when the canary is failing already."""
        self.fails(3).touch()
        first = self.origin.sign("--rollback", "--batch", 2, *self.WAIT)
        self.reads(first, "whose hook fails")
        canary, *others = self.in_order(self.nodes)
        lab.wait_for(lambda: len(self.runs(canary)) > 1, "a second try")
        result = self.origin.publish("--rollback", "--batch", 2, "--wait", "1s", status=7)
        self.assertEqual((result["outcome"], result["failing"], result.get("undoneBy")),
                         ("split", 1, None))
        self.ends(first, 1)
        self.have([canary], self.first)
        self.have(others, self.second)
        self.assertEqual(self.history(),
                         [(4, "trial"), (3, "trial"), (2, "current"), (1, "earlier")])
        return canary

    def has_left_for_good(self):
        self.have(self.nodes, self.first)
        self.assertEqual(self.events(2), [])

    def test_it_takes_one_number(self):
        result = self.roll_back("--batch", 2)
        self.assertEqual((result["sequence"], result["outcome"]), (3, "released"))
        self.assertEqual([self.runs(node) for node in self.nodes], [["3 start", "3 end"]] * 3)
        self.assertEqual(self.history(), [(3, "current"), (2, "earlier"), (1, "earlier")])

    def refuses_again(self, node, previous):
        """Returns the messages of a repeated job, which must have changed nothing."""
        history = self.history()
        said = self.ends(node.sign("--rollback", *self.WAIT), 2)
        self.assertIn(f"--rollback --to {previous} ", said)
        self.assertIn(f"--continue {history[0][0]} ", said)
        self.assertEqual(self.history(), history)
        return said

    def test_a_second_one_changes_nothing_and_prints_both_commands(self):
        self.roll_back()
        said = self.refuses_again(self.origin, 2)
        hint = Node(self).publish("--rollback", status=2)["error"]["hint"]
        self.assertRegex(hint, "--continue 3 .*--rollback --to 2;")
        self.obey(said, "to keep", self.origin)
        self.has_left_for_good()
        self.obey(said, "to undo", self.origin)
        self.have(self.nodes, self.second)

    def test_nor_does_one_after_batches(self):
        self.roll_back("--batch", 2)
        self.refuses_again(self.origin, 2)

    def test_files_that_were_published_again_are_not_said_to_have_gone_back(self):
        self.roll_back()
        self.origin.publish("--batch", 2, *self.WAIT, files=self.second)
        said = self.refuses_again(self.origin, 3)
        self.assertIn("release 4 may be a rollback itself", said)
        self.assertNotIn("gone back", said)

    def test_nor_does_one_after_a_rollback_to_a_release_that_was_only_held(self):
        self.stop_after(1, {"a": b"3"})
        write(self.origin.shared / "fourth", {"a": b"4"})
        self.origin.publish(self.origin.shared / "fourth", *self.WAIT)
        self.roll_back("--to", 3)
        self.refuses_again(self.origin, 4)

    def test_nor_does_one_after_the_revert_of_a_held_release(self):
        for options in ((), ("--batch", 1)):
            self.stop_after(2, {"a": b"3"})
            self.roll_back(*options)
            said = self.refuses_again(self.origin, 1)
            self.assertIn("has already gone back", said)
            self.have(self.nodes, self.second)
        self.obey(said, "further back", self.origin)
        self.have(self.nodes, self.first)

    def test_further_back_is_not_the_release_that_a_rollback_has_left(self):
        write(self.origin.shared / "third", {"a": b"3"})
        self.origin.publish(self.origin.shared / "third", *self.WAIT)
        self.roll_back()
        self.stop_after(1, {"a": b"5"})
        self.roll_back()
        self.refuses_again(self.origin, 1)

    def test_it_waits_for_the_next_try_of_a_failed_command(self):
        canary = self.fail_canary()
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.reads(publisher, f"the rollback waits for {canary.ip}")
        self.fails(3).unlink()
        self.ends(publisher)
        self.has_left_for_good()
        self.assertEqual((self.most_down(), dict(self.history())[2]), (1, "earlier"))

    def goes_on_without(self, node, bring_back):
        """The other two go back one at a time, and the verdict waits for this machine."""
        publisher = self.origin.sign("--rollback", "--batch", 1, "--expect", 3, *self.WAIT)
        self.reads(publisher, "the batches go on without it")
        for other in self.nodes:
            if other is not node:
                self.row(other, state="complete", sequence=3)
        self.assertEqual((self.most_down(), publisher.poll()), (1, None))
        bring_back(node)
        self.ends(publisher)
        self.has_left_for_good()

    def test_it_passes_over_a_dead_machine(self):
        self.nodes[0].switch_off()
        self.goes_on_without(self.nodes[0], self.reboot)

    def test_it_passes_over_a_stopped_follower(self):
        self.stop(self.nodes[0])
        self.goes_on_without(self.nodes[0], self.follow)

    def test_a_death_in_a_turn_stops_it(self):
        self.hold(3).touch()
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        canary = self.in_turn(self.nodes, 3)
        canary.switch_off()
        self.assertIn(f"has stopped: {canary.ip} has failed in its turn", self.ends(publisher, 7))
        self.assertEqual(self.started(3), {canary.ip})

    def test_a_new_machine_takes_its_files_without_a_turn_and_may_fail(self):
        self.hold(3).touch()
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.in_turn(self.nodes, 3)
        ready = self.folder / "ready"
        new = Node(self).follow("--run", f"test -e {ready}")
        self.row(new, state="failed")
        self.assertEqual((new.sequence(), new.releases()), (3, [3]))
        self.hold(3).unlink()
        self.settled(self.nodes, self.first)
        ready.touch()
        self.ends(publisher)
        self.has_left_for_good()

    def test_a_machine_that_is_behind_does_not_install_the_release_that_is_left(self):
        late, *others = self.nodes
        self.stop(late)
        self.origin.publish(*self.WAIT, "--ignore", late.ip, files={"a": b"3"})
        self.hold(4).touch()
        publisher = self.origin.sign("--rollback", "--to", 1, "--batch", 1, *self.WAIT)
        self.in_turn(others, 4)
        self.row(self.follow(late), "waits for its turn", sequence=2)
        self.hold(4).unlink()
        self.ends(publisher)
        self.assertEqual(self.runs(late), ["4 start", "4 end"])

    def test_a_repeat_without_batches_heads_for_the_same_files(self):
        self.fail_canary()
        self.fails(3).unlink()
        self.roll_back()
        self.has_left_for_good()

    def test_a_repeat_need_not_name_the_release_again(self):
        self.origin.publish(*self.WAIT, files={"a": b"3"})
        self.cancel(4, "--rollback", "--to", 1)
        self.hold(4).unlink()
        self.roll_back("--batch", 1)
        self.have(self.nodes, self.first)

    def test_a_machine_that_crashes_in_its_turn_stays(self):
        canary = self.reboot(self.cancel(3, "--rollback"))
        self.hold(3).unlink()
        self.row(canary, state="complete", sequence=3)
        self.assertEqual(self.events(2), [])

    def test_a_hotfix_that_fails_is_reverted_to_the_good_files(self):
        self.cancel(3, "--rollback")
        self.hold(3).unlink()
        result = self.origin.publish("--batch", 1, *self.WAIT, files={"bad": b""}, status=7)
        self.assertEqual((result["outcome"], self.most_down()), ("reverted", 1))
        self.have(self.nodes, self.first)

    def test_it_does_not_finish_the_harmful_release_when_that_comes_again(self):
        self.roll_back()
        canary = self.cancel(4, self.origin.source)
        self.hold(4).unlink()
        self.roll_back("--batch", 1)
        self.have(self.nodes, self.first)
        self.assertEqual(self.started(4), {canary.ip})

    def test_it_asks_for_a_number_after_a_job_has_turned_it_around(self):
        self.cancel(3, "--rollback")
        self.hold(3).unlink()
        self.hold(4).touch()
        job = self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT)
        lab.wait_for(lambda: self.started(4), "a machine returns to the harmful files")
        job.kill()
        self.hold(4).unlink()
        self.assertIn("--to 3 to undo", self.roll_back(status=2)["error"]["hint"])
        self.roll_back("--to", 3, "--batch", 1)
        self.have(self.nodes, self.first)


lab.main()
