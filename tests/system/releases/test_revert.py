# SPDX-License-Identifier: BSD-2-Clause
"""After a failure a follower goes back by itself, and the publisher leads the others back in
batches (promises 16 and 19)."""
import json
import shutil
import signal
import socket

import lab
from batches import BatchTest
from channels import fill, write

WENT_BACK = ["2 start", "1 start", "1 end"]


class Follower(BatchTest):
    def alone_in_turn(self, nodes):
        """Returns the canary of release 2, whose command waits, and whose publisher is gone."""
        publisher, canary = self.held(nodes)
        publisher.kill()
        publisher.wait()
        return canary

    def fail_turn(self):
        self.fails(2).touch()
        self.hold(2).unlink()

    def is_back(self, node, why):
        self.row(node, why, state="failed", sequence=1)
        lab.wait_for(lambda: "1 end" in self.runs(node), "the former release runs")
        self.have([node], self.first)

    def test_it_goes_back_without_a_publisher_and_tells_a_later_one(self):
        nodes = self.fleet(2)
        canary = self.alone_in_turn(nodes)
        self.fail_turn()
        self.reads(canary.follower, "release 2 has failed in its turn: rolling back to release 1")
        self.is_back(canary, "status 1")
        # A second try would succeed, and there is none.
        self.fails(2).unlink()
        self.goes_on(canary)
        self.assertEqual(canary.releases(), [1, 2])
        self.assertEqual(
            canary.metrics()[f'dht_share_follower_failing{{channel="{self.channel}"}}'], 1)
        self.is_back(self.reboot(canary), "has failed here before the follower restarted")
        self.assertRegex(self.ends(self.stage(self.second), 7),
                         f"{canary.ip} has failed in its turn: .* release 3 leads back")
        self.settled(nodes, self.first)
        self.assertEqual((self.runs(canary), len(self.rows())), (WENT_BACK, 3))
        # The same files under a new number get a new try.
        self.ends(self.stage(self.second))
        self.have(nodes, self.second)

    def test_the_ordinary_record_ends_its_refusal(self):
        canary = self.alone_in_turn(self.fleet(1))
        self.fail_turn()
        self.is_back(canary, "status 1")
        self.fails(2).unlink()
        self.assertEqual(self.origin.publish(self.origin.source, *self.WAIT)["sequence"], 2)
        self.assertEqual(self.runs(canary), [*WENT_BACK, "2 start", "2 end"])

    def test_after_a_crash_in_its_turn_it_goes_back_before_it_is_ready(self):
        canary = self.alone_in_turn(self.fleet(1))
        canary.switch_off()
        canary.serve()
        # Its messages and its notifications go to one socket, which keeps their order.
        path, said = str(self.folder / "notify"), ""
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, \
                socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as stderr:
            systemd.bind(path)
            systemd.settimeout(lab.PATIENCE)
            stderr.connect(path)
            self.follow(canary, env={"NOTIFY_SOCKET": path}, stderr=stderr)
            while "READY=1" not in said:
                said += systemd.recv(4096).decode()
        self.assertIn("rolling back to release 1", said)
        self.assertEqual(canary.sequence(), 1)
        self.is_back(canary, "crashed while the command was running")
        self.goes_on(canary)
        self.assertEqual(self.runs(canary), WENT_BACK)

    def test_after_an_orderly_stop_the_turn_goes_on(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        self.stop(canary)
        self.reads(publisher, f"{canary.ip} has no running follower")
        self.hold(2).unlink()
        self.follow(canary)
        self.ends(publisher)
        self.assertEqual(self.runs(canary), ["2 start", "2 start", "2 end"])

    def test_a_crash_counts_again_when_the_turn_has_gone_on(self):
        canary = self.alone_in_turn(self.fleet(1))
        self.stop(canary)
        self.follow(canary)
        lab.wait_for(lambda: len(self.runs(canary)) == 2, "the command runs again")
        self.is_back(self.reboot(canary), "crashed")

    def test_a_command_that_fails_during_a_shutdown_has_not_failed(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        self.system.write_text("stopping\n")
        self.fail_turn()
        lab.wait_for(self.asked.exists, "the follower asks systemctl")
        self.goes_on(canary)
        self.stop(canary)
        self.fails(2).unlink()
        self.follow(canary)
        self.ends(publisher)
        self.assertEqual(self.runs(canary), ["2 start", "2 start", "2 end"])

    def test_a_deadly_ordinary_release_does_not_run_again_after_its_rollback(self):
        (node,) = self.fleet(1)
        self.hold(2).touch()
        self.origin.publish(files=self.second)
        lab.wait_for(lambda: self.runs(node), "the command runs")
        node.switch_off()
        self.origin.publish("--rollback")
        self.row(self.follow(node.serve()), state="complete", sequence=3)
        self.assertEqual(self.runs(node), ["2 start", "3 start", "3 end"])

    def test_it_says_so_if_it_cannot_go_back(self):
        canary = self.alone_in_turn(self.fleet(1))
        shutil.rmtree(next((canary.folder / "releases").glob("1-*")))
        self.fail_turn()
        self.row(canary, "cannot roll back to release 1", state="failed", sequence=2)

    def on_full_disk(self):
        node = self.alone_in_turn(self.begin([self.follow(self.small_disk("1m"))]))
        fill(node.folder)
        return node

    def test_a_failure_on_a_full_disk_is_remembered(self):
        node = self.on_full_disk()
        self.fail_turn()
        self.is_back(node, "status 1")
        self.stop(node)
        fill(node.folder)
        self.is_back(self.follow(node), "has failed here before")
        self.assertEqual(self.events(2), [(node.ip, "start")])

    def test_a_crash_on_a_full_disk_is_remembered(self):
        node = self.on_full_disk()
        self.is_back(self.reboot(node), "crashed")
        fill(node.folder)
        self.is_back(self.reboot(node), "has failed here before")
        self.assertEqual(self.events(2), [(node.ip, "start")])

    def test_an_orderly_stop_on_a_full_disk_is_no_crash(self):
        node = self.on_full_disk()
        self.stop(node)
        self.hold(2).unlink()
        self.row(self.follow(node), state="complete", sequence=2)


class Fleet(BatchTest):
    def third_fails(self, **more):
        """Stages a release that fails on the third of four machines. Returns the publisher, and the
        machines in the order of their turns."""
        nodes = self.fleet(4)
        publisher = self.stage({"bad-3": b""}, **more)
        lab.wait_for(lambda: len(self.started(2)) == 3, "three machines have had their turn")
        return publisher, self.in_order(nodes)

    def came_back(self, nodes, sequence):
        """The first two machines have gone back in their turns, and no other has had one."""
        self.settled(nodes, self.first)
        self.assertEqual([node.sequence() for node in nodes], [sequence, sequence, 1, 1])
        self.assertEqual([self.runs(node) for node in nodes[2:]], [WENT_BACK, []])
        self.assertEqual((self.started(sequence + 1), self.most_down()), (set(), 1))

    def test_the_revert_goes_in_batches(self):
        self.hold(3).touch()
        publisher, nodes = self.third_fails(form="json")
        self.in_turn(nodes[:2], 3)
        self.assertEqual(json.loads(self.progress().stdout)["trial"]["sequence"], 3)
        self.assertEqual(self.history(), [(3, "trial"), (2, "given-up"), (1, "current")])
        self.hold(3).unlink()
        self.ends(publisher, 7)
        result = json.load(publisher.stdout)
        self.assertEqual((result["sequence"], result["undoneBy"], result["outcome"]),
                         (2, 4, "reverted"))
        self.assertRegex(result["reason"], "^[0-9.]+ has failed in its turn$")
        states = {row["ip"]: row["state"] for row in result["machines"]}
        self.assertEqual([states[node.ip] for node in nodes[:3]],
                         ["complete", "complete", "failed"])
        self.came_back(nodes, 3)
        self.assertEqual(self.history(),
                         [(4, "current"), (3, "earlier"), (2, "given-up"), (1, "earlier")])
        self.assertEqual([row["list"] == result["list"] for row in self.releases()],
                         [False, False, True, False])
        # No rollback leads to the failed release, and no restart makes a machine catch up.
        self.origin.publish("--rollback", status=5)
        for node in nodes:
            self.stop(node)
            self.follow(node)
        self.came_back(nodes, 3)

    def waits_for(self, publisher, node):
        self.reads(publisher, f"the rollback waits for {node.ip}, whose hook fails")
        tries = len(self.runs(node))
        lab.wait_for(lambda: len(self.runs(node)) > tries, "another try")

    def test_the_revert_waits_for_a_command_that_fails_in_its_turn(self):
        self.fails(3).touch()
        publisher, nodes = self.third_fails()
        ip, = lab.wait_for(lambda: self.started(3), "a machine goes back")
        self.waits_for(publisher, next(node for node in nodes if node.ip == ip))
        self.fails(3).unlink()
        self.assertIn("all machines that had switched are back", self.ends(publisher, 7))
        self.came_back(nodes, 3)

    def test_no_publisher_restarts_a_healthy_machine_while_both_releases_fail(self):
        nodes = self.fleet(2)
        self.fails(1).touch()
        publisher = self.stage({"bad-2": b""})
        lab.wait_for(lambda: self.started(1), "a machine goes back")
        failed = self.in_order(nodes)[1]
        self.waits_for(publisher, failed)
        publisher.kill()
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.waits_for(publisher, failed)
        self.fails(1).unlink()
        self.ends(publisher)
        self.have(nodes, self.first)
        self.assertEqual(self.most_down(), 1)

    def test_a_machine_that_was_broken_before_goes_back_last(self):
        *healthy, broken = self.fleet(4)
        former = {broken.ip: b""}
        self.origin.publish(files=former)
        self.settled(healthy, former)
        self.row(broken, state="failed", sequence=2)
        notes = self.ends(self.stage({"bad-4": b""}), 7)
        self.assertRegex(notes, f"{broken.ip} is not done: failed.*\n.*1 machine is not back")
        self.settled(healthy, former)

    def test_the_revert_does_not_wait_for_a_command_that_is_not_tried_again(self):
        (node,) = self.fleet(1)
        self.stop(node)
        self.row(node.follow("--run", "echo >$DHT_RELEASE/a"), state="complete")
        result = self.origin.publish("--batch", 1, "--wait", "1h", files=self.second, status=7)
        self.assertEqual(result["outcome"], "split")

    def test_a_rollback_in_batches_resumes_the_revert(self):
        self.hold(3).touch()
        publisher, nodes = self.third_fails()
        held = self.in_turn(nodes[:2], 3)
        publisher.terminate()
        self.assertIn("to finish the rollback", self.ends(publisher, -signal.SIGTERM))
        advice = self.progress(form="table").stderr
        self.assertRegex(advice, "release 3, which leads back,.*\n.*to finish.* --continue 3")
        publisher = self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.reads(publisher, "release 3 leads back: only machines with other files switch")
        self.goes_on(held)
        self.assertIs(self.in_turn(nodes[:2], 3), held)
        self.hold(3).unlink()
        self.ends(publisher)
        self.came_back(nodes, 3)

    def test_the_former_list_in_batches_leads_back_from_a_release_that_was_left(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        publisher.kill()
        self.assertIn("release 3 leads back", self.ends(self.stage(self.first)))
        self.have(nodes, self.first)
        self.assertEqual((self.runs(canary), len(self.rows())),
                         (["2 start", "3 start", "3 end"], 3))

    def test_the_revert_leads_to_the_last_ordinary_release_even_before_it_has_arrived(self):
        nodes = self.fleet(2)
        for node in nodes:
            lab.suspend(node.follower)
        write(self.origin.shared / "second", self.second)
        self.origin.publish(self.origin.shared / "second")
        publisher = self.stage({"bad": b""})
        publisher.stdout.readline()
        for node in nodes:
            node.follower.send_signal(signal.SIGCONT)
        self.ends(publisher, 7)
        self.settled(nodes, self.second)

    def test_the_fleet_keeps_what_it_has_if_that_release_never_arrives(self):
        nodes = self.fleet(2)
        for node in nodes:
            lab.suspend(node.follower)
        write(self.origin.shared / "second", self.second)
        self.origin.publish(self.origin.shared / "second")
        shutil.rmtree(self.origin.shared / "second")
        publisher = self.stage({"bad": b""})
        publisher.stdout.readline()
        for node in nodes:
            node.follower.send_signal(signal.SIGCONT)
        self.assertIn("It is not reverted", self.ends(publisher, 7))
        self.assertEqual(self.history()[0], (3, "trial"))
        lab.wait_for(lambda: self.events(1)[1:], "the canary runs release 1")
        self.have(nodes, self.first)
        self.origin.publish("--rollback", *self.WAIT)
        self.have(nodes, self.first)


lab.main()
