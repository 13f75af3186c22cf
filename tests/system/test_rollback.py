# SPDX-License-Identifier: BSD-2-Clause
"""dht publish --rollback in batches never ends on the release that it leaves (promise 19).

Release 1 is good. Release 2 has passed its checks, and is harmful."""
import lab
from batches import BatchTest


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
        self.fails(3).touch()
        result = self.roll_back("--batch", 2, status=7)
        self.assertEqual((result["outcome"], result.get("undoneBy")), ("split", None))
        canary, *others = self.in_order(self.nodes)
        lab.wait_for(lambda: len(self.runs(canary)) > 1, "a second try")
        self.have([canary], self.first)
        self.have(others, self.second)
        self.assertEqual(self.history(), [(3, "trial"), (2, "current"), (1, "earlier")])
        return canary

    def has_left_for_good(self):
        self.have(self.nodes, self.first)
        self.assertEqual(self.events(2), [])

    def test_it_takes_one_number(self):
        result = self.roll_back("--batch", 2)
        self.assertEqual((result["sequence"], result["outcome"]), (3, "released"))
        self.assertEqual([self.runs(node) for node in self.nodes], [["3 start", "3 end"]] * 3)
        self.assertEqual(self.history(), [(3, "current"), (2, "earlier"), (1, "earlier")])

    def test_a_failure_stops_it_and_a_repeat_waits_for_that_machine(self):
        canary = self.fail_canary()
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.reads(publisher, f"no machine gets a turn while {canary.ip} is failing")
        self.fails(3).unlink()
        self.ends(publisher)
        self.has_left_for_good()
        self.assertEqual((self.most_down(), dict(self.history())[2]), (1, "earlier"))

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
