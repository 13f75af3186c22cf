# SPDX-License-Identifier: BSD-2-Clause
"""Another job, or a night, comes between two steps of a release (promises 18 and 19)."""
import contextlib
import json
import signal
import socket
import subprocess
import time

import lab
from batches import BatchTest
from channels import Node, write
from testbed import PORT

FIX = {"a": b"fix"}
TRIES = 3  # requests to a machine that does not answer, in one round


def requests_to(listener):
    """Returns the start of each request that has come to a socket which nobody serves."""
    listener.setblocking(False)
    found = []
    with contextlib.suppress(BlockingIOError):
        while True:
            with listener.accept()[0] as connection:
                found.append(connection.recv(100))
    return found


class JobsTest(BatchTest):
    BATCHES = ("--batch", 1, *BatchTest.WAIT)

    def refused(self, status, *words):
        """Returns the error's message and hint. Nothing may be published."""
        before = self.history()
        error = self.origin.publish(*words, status=status)["error"]
        self.assertEqual(self.history(), before)
        return f"{error['message']}: {error.get('hint')}"

    def rolling_back(self):
        """Returns the machines, and a rollback to release 1 whose canary waits."""
        nodes = self.fleet(3)
        self.origin.publish(*self.WAIT, files=self.second)
        self.hold(3).touch()
        publisher = self.origin.sign("--rollback", *self.BATCHES)
        self.in_turn(nodes, 3)
        return nodes, publisher


class Named(JobsTest):
    def test_the_printed_commands_do_not_undo_a_fix(self):
        nodes = self.fleet(2)
        said = self.ends(self.stage(self.second, "--stop-after", 1))
        self.origin.publish("--label", "fix", *self.BATCHES, files=FIX)
        for purpose in ("to continue", "to roll back"):
            self.assertIn("release 2 has been replaced: the newest is release 3, fix",
                          self.obey(said, purpose, self.origin, status=5))
        self.have(nodes, FIX)

    def test_a_label_widens_a_hold_and_continues_it_from_another_machine(self):
        nodes, other = self.fleet(3), Node(self, serves=False)
        self.stop_after(0, self.second, "--label", "v2")
        self.origin.switch_off()
        result = other.publish("--continue", "v2", "--stop-after", 2, *self.BATCHES)
        self.assertEqual((result["outcome"], len(self.started(2))), ("held", 2))
        for _ in range(2):
            result = other.publish("--continue", "v2", *self.WAIT)
            self.assertEqual([result[key] for key in ("outcome", "sequence", "label", "changed")],
                             ["released", 2, "v2", False])
        self.have(nodes, self.second)
        self.assertRegex(self.refused(5, "--abort", 2), "is finished: .* --rollback --to 1 ")

    def test_an_abort_can_be_repeated(self):
        nodes = self.fleet(3)
        self.stop_after(2, self.second, "--label", "v2")
        self.hold(3).touch()
        publisher = self.origin.sign("--abort", 2, *self.BATCHES)
        lab.wait_for(lambda: self.started(3), "a machine goes back")
        publisher.kill()
        self.hold(3).unlink()
        for name in ("v2", 2):
            result = Node(self).publish("--abort", name, *self.BATCHES)
            self.assertEqual(result["outcome"], "released")
        self.have(nodes, self.first)
        self.assertEqual(self.history(), [(4, "current"), (3, "earlier"), (2, "given-up"),
                                          (1, "earlier")])
        self.assertIn("has been replaced", self.refused(5, "--continue", 2))

    def test_an_abort_does_not_vouch_for_an_unreachable_canary(self):
        nodes = self.fleet(3)
        self.stop_after(1, self.second)
        self.in_order(nodes)[0].switch_off()
        self.assertEqual(self.origin.publish("--abort", 2, "--wait", "1s", status=7)["outcome"],
                         "split")

    def test_a_rollback_is_continued_and_not_aborted(self):
        nodes, publisher = self.rolling_back()
        publisher.kill()
        self.assertRegex(self.refused(2, "--abort", 3), "cannot be aborted: .* --continue 3")
        self.hold(3).unlink()
        for _ in range(2):  # without batches it gets a new number
            self.origin.publish("--continue", 3, *self.WAIT)
        self.have(nodes, self.first)

    def test_waiting_again_for_a_rollback_does_not_advise_to_undo_it(self):
        self.fleet(1)
        self.origin.publish(*self.WAIT, files=self.second)
        self.hold(3).touch()
        said = self.ends(self.origin.sign("--rollback", "--wait", "1s"), 7)
        said = self.obey(said, "to wait again", self.origin, status=7)
        self.assertIn("to wait again for this rollback", said)
        self.assertNotIn("to roll back", said)

    def test_a_missed_night_leaves_the_hold_and_its_canary(self):
        nodes = self.fleet(3)
        self.stop_after(1, self.second)
        *live, dead = self.in_order(nodes)
        dead.switch_off()
        result = self.origin.publish("--continue", 2, "--batch", 1, "--wait", "1s", status=7)
        self.assertEqual((result["outcome"], self.history()[0]), ("incomplete", (2, "trial")))
        self.origin.switch_off()
        Node(self).publish("--continue", 2, *self.BATCHES, "--ignore", dead.ip)
        self.have(live, self.second)

    def test_an_unreachable_machine_may_have_a_fix(self):
        self.fleet(1)
        self.stop_after(0, self.second)
        gone = Node(self, serves=False).ip
        for number in (0, 2, 3):
            lab.dht("-S", self.server.address, "put", self.signer.key(number), "--ip", gone,
                    "--port", PORT)
        for option in ("--continue", "--abort"):
            self.assertIn("--ignore", self.refused(6, option, 2))
        for ignored in (gone, "unreachable"):
            self.origin.publish("--continue", 2, "--stop-after", 0, *self.BATCHES,
                                "--ignore", ignored)

    def test_bad_values(self):
        self.fleet(1)
        for option in ("--continue", "--abort"):
            for words in ([""], ["0"], ["a b"], [1, "--rollback"], [1, "--label", "v"],
                          [1, "--first"], [1, self.origin.shared],
                          [1, "--continue", 1, "--abort", 1]):
                self.refused(2, option, *words)
            for name in (9, "v9"):
                self.assertIn("no machine knows a release", self.refused(5, option, name))
        self.refused(2, "--abort", 1, "--stop-after", 1, *self.BATCHES)


class Holds(JobsTest):
    def test_a_hold_does_not_end_a_rollback_and_a_release_does(self):
        nodes, publisher = self.rolling_back()
        for files in (FIX, self.second):
            error = self.stop_after(0, files, status=2)["error"]
            self.assertRegex(error["hint"], "to finish the rollback, run: .* --continue 3 ")
        self.assertIsNone(publisher.poll())
        self.hold(3).unlink()
        self.origin.publish(*self.BATCHES, files=FIX)
        self.have(nodes, FIX)

    def test_it_names_the_machines_that_stay_on_a_replaced_release(self):
        nodes = self.fleet(3)
        self.assertNotIn("onReplacedRelease", self.stop_after(1, self.second))
        canary = self.in_order(nodes)[0]
        left, = self.stop_after(0, FIX)["onReplacedRelease"]
        self.assertEqual((left["ip"], left["sequence"]), (canary.ip, 2))
        self.assertIn(f"{canary.ip} stays on release 2",
                      self.ends(self.stage(FIX, "--stop-after", 0)))

    def test_and_those_that_a_replaced_rollback_has_not_reached(self):
        _, rollback = self.rolling_back()
        rollback.kill()
        self.hold(3).unlink()
        fix = self.stage(FIX, "--expect", 4)
        self.reads(fix, "too few machines")
        fix.kill()
        left = self.stop_after(0, {"a": b"next"})["onReplacedRelease"]
        self.assertEqual(sorted(row["sequence"] for row in left), [2, 2, 3])

    def test_a_reverted_commit_takes_the_canary_back(self):
        nodes = self.fleet(3)
        self.stop_after(1, self.second)
        for _ in range(2):
            self.assertEqual(self.stop_after(1, self.first)["outcome"], "released")
        self.have(nodes, self.first)
        self.assertEqual(self.started(3), self.started(2))

    def test_a_retried_job_does_not_revert_more_than_that(self):
        self.fleet(3)
        self.stop_after(2, FIX)
        self.assertIn("--abort 2 ", self.stop_after(1, self.first, status=2)["error"]["hint"])
        self.assertEqual(self.history()[0], (2, "trial"))


class BesideADeadFollower(JobsTest):
    def setUp(self):
        super().setUp()
        self.live, dead = self.fleet(2)
        dead.switch_off()
        self.hole = socket.create_server((dead.ip, PORT))
        self.addCleanup(self.hole.close)
        self.hole.settimeout(lab.PATIENCE)
        self.other, self.spares = Node(self), ("--ignore", dead.ip)

    def overtake(self, *words):
        """Starts a job, and publishes a fix while that waits for the dead machine. Returns the job.
        """
        job = self.origin.sign(*words, "--ignore", "unreachable", form="json")
        for _ in range(TRIES - 1):
            self.addCleanup(self.hole.accept()[0].close)
        lab.suspend(job)
        self.other.publish(*self.spares, *self.WAIT, files=FIX)
        self.hole.close()
        job.send_signal(signal.SIGCONT)
        return job

    def test_the_job_that_has_waited_takes_the_next_number(self):
        write(self.origin.source, self.second)
        job = self.overtake(self.origin.source)
        self.assertEqual(json.loads(job.communicate()[0])["sequence"], 3)

    def test_so_does_a_rollback(self):
        job = self.overtake("--rollback", "--to", 1)
        self.assertEqual(json.loads(job.communicate()[0])["sequence"], 3)

    def test_a_rollback_waits_for_it_only_once(self):
        self.stop(self.live)
        self.origin.publish(*self.spares, files=self.second)
        requests_to(self.hole)
        self.origin.publish("--rollback", "--to", 1, "--ignore", "unreachable")
        self.assertLessEqual(len(requests_to(self.hole)), TRIES)

    def test_a_printed_command_that_has_waited_leaves_the_newer_release_alone(self):
        self.stop_after(0, self.second, *self.spares)
        self.ends(self.overtake("--continue", 2), 5)
        self.have([self.live], FIX)


class BesideAFormerRunner(JobsTest):
    def setUp(self):
        super().setUp()
        self.live, = self.fleet(1)
        self.runner = Node(self)

    def announces(self, sequence):
        lab.wait_for(lambda: self.runner.ip in lab.dht("-S", self.server.address, "get",
                                                       self.signer.key(sequence)).stdout,
                     "the runner is announced")

    def beside_slow_runner(self, *words):
        """Starts a job, to which the runner answers late. Returns the job."""
        lab.suspend(self.runner.service)
        job = self.origin.sign(*words, form="json")
        ss = [*self.runner.starter, "ss", "-Hltn", "src", f"{self.runner.ip}:{PORT}"]
        lab.wait_for(lambda: int(subprocess.check_output(ss).split()[1]) > 0,
                     "a connection waits for the runner")
        time.sleep(0.8)
        self.runner.service.send_signal(signal.SIGCONT)
        return job

    def test_no_round_waits_for_one_that_has_gone(self):
        self.runner.publish(*self.WAIT, files=self.second)
        self.runner.switch_off()
        self.hold(3).touch()
        write(self.origin.source, FIX)
        with socket.create_server((self.runner.ip, PORT)) as hole:
            hole.settimeout(lab.PATIENCE)
            job = self.origin.sign(self.origin.source, *self.WAIT)
            # After a round that has waited until the timeout, a holder is not asked again.
            for _ in range(3 * TRIES):
                self.addCleanup(hole.accept()[0].close)
        self.hold(3).unlink()
        self.ends(job)

    def test_a_slow_one_is_waited_for_if_no_follower_can_tell_of_its_hold(self):
        alone = ("--ignore", self.live.ip)
        self.runner.publish(files=self.first)  # it learns the last number
        self.runner.publish(*alone, "--ignore", self.origin.ip, "--batch", 1, "--stop-after", 0,
                            "--wait", "1ms", files=self.second, status=7)
        self.announces(0)
        write(self.origin.source, FIX)
        job = self.beside_slow_runner(self.origin.source, *alone)
        self.assertEqual(json.loads(job.communicate()[0])["sequence"], 3)

    def test_a_slow_one_with_a_newer_release_is_waited_for(self):
        self.stop(self.live)
        self.runner.publish(files=self.first)  # it learns the last number
        self.runner.publish("--ignore", self.live.ip, "--ignore", self.origin.ip, files=self.second)
        self.announces(2)
        write(self.origin.source, FIX)
        job = self.beside_slow_runner(self.origin.source)
        self.assertEqual(json.loads(job.communicate()[0])["sequence"], 3)

    def test_the_verdict_does_not_overlook_a_slow_machine_with_once(self):
        self.origin.publish(*self.WAIT, files=self.second)
        self.ends(self.runner.follow("--once", "--run", "false").follower, 1)
        self.announces(2)
        self.ends(self.beside_slow_runner(self.origin.source, "--wait", "1ms"), 7)


class Rollbacks(JobsTest):
    def test_one_begins_although_an_expected_machine_has_left(self):
        *live, gone = self.fleet(3)
        self.origin.publish(*self.WAIT, files=self.second)
        gone.switch_off()
        publisher = self.origin.sign("--rollback", "--expect", 3, "--ignore", gone.ip,
                                     *self.BATCHES)
        lab.wait_for(lambda: self.history()[0] == (3, "current"), "the rollback is finished")
        self.have(live, self.first)
        self.assertIsNone(publisher.poll(), "the verdict demands all")


lab.main()
