# SPDX-License-Identifier: BSD-2-Clause
"""Machines that come and go, or lose the servers, get a true verdict without --expect."""
import contextlib
import json
import socket
import time

import lab
from batches import BatchTest
from channels import FOLLOWER, HOLDER, Node, write

IN_TURN = 5
AWAY = "is not back from a shutdown in its turn"


class Comings(BatchTest):
    def announce(self, verb, node, role, *more):
        lab.dht("-S", self.server.address, verb, self.signer.key(0, role), "--ip", node.ip,
                "--port", 8480, *more)

    def reply(self, node):
        return json.loads(node.ask(f"/v1/channel/{self.signer.id.hex()}")[1])

    def peers(self, node):
        return {peer.rpartition(":")[0] for peer in self.reply(node)["peers"]}

    def shut_down(self, node):
        self.stop(node)
        node.service.terminate()
        self.ends(node.service)

    def expire(self, node):
        """Saves the wait for the end of the short announcement."""
        self.announce("drop", node, FOLLOWER)


class Shutdowns(Comings):
    def leaves_in_turn(self, nodes, sequence, publisher):
        """Shuts down the machine whose command is held. Returns it, and the other machines."""
        node = self.in_turn(nodes, sequence)
        self.shut_down(node)
        self.hold(sequence).unlink()
        self.reads(publisher, f"{node.ip}: unreachable")
        return node, [other for other in nodes if other is not node]

    def canary_leaves(self, *options, **place):
        """Returns the publisher, the canary that has shut down, and the other machines."""
        nodes = self.begin([self.follow(Node(self, **place)) for _ in range(3)])
        self.hold(2).touch()
        publisher = self.stage(self.second, *options)
        return publisher, *self.leaves_in_turn(nodes, 2, publisher)

    def comes_back(self, publisher, node, others, files):
        """The short announcement ends first, as in a reboot of more than 20 seconds."""
        before = self.rows()
        self.expire(node)
        self.goes_on(others[0])
        self.assertEqual((self.rows(), publisher.poll()), (before, None))
        self.follow(node.serve())
        self.ends(publisher)
        self.have([node, *others], files)
        self.assertEqual(self.most_down(), 1)

    def test_the_batches_wait_for_a_machine_that_reboots_in_its_turn(self):
        self.comes_back(*self.canary_leaves("--ignore", "unreachable"), self.second)

    def reboots_on_the_way_back(self, *command, **place):
        nodes = self.begin([self.follow(Node(self, **place)) for _ in range(3)])
        self.stop_after(3, self.second)
        if "--rollback" in command:
            self.origin.publish("--continue", 2, "--batch", 1, *self.WAIT)
        self.log.write_text("")
        self.hold(3).touch()
        publisher = self.origin.sign(*command, "--batch", 1, *self.WAIT)
        self.comes_back(publisher, *self.leaves_in_turn(nodes, 3, publisher), self.first)

    def test_so_does_a_rollback(self):
        self.reboots_on_the_way_back("--rollback")

    def test_so_does_an_abort_also_if_the_machine_has_the_last_release(self):
        self.reboots_on_the_way_back("--abort", 2, program=lab.released() / "dht")

    def test_so_does_a_later_job_with_other_files_and_it_says_for_whom(self):
        first, canary, others = self.canary_leaves()
        first.kill()
        publisher = self.stage({"a": b"3"})
        self.reads(publisher, f"interrupt this command and resume with --ignore {canary.ip}")
        self.comes_back(publisher, canary, others, {"a": b"3"})

    def canary_is_gone(self):
        publisher, canary, others = self.canary_leaves()
        publisher.kill()
        self.expire(canary)
        return canary, others

    def test_its_address_ends_the_wait(self):
        canary, others = self.canary_is_gone()
        self.origin.publish("--batch", 1, "--wait", "1h", "--ignore", canary.ip, files=self.second)
        self.have(others, self.second)

    def test_a_machine_that_powers_off_is_not_awaited(self):
        self.off.touch()
        _, others = self.canary_is_gone()
        self.origin.publish("--batch", 1, "--wait", "1h", files={"a": b"3"})
        self.have(others, {"a": b"3"})

    def test_its_rollout_fails_without_waiting_for_it(self):
        self.off.touch()
        publisher, canary, _ = self.canary_leaves("--wait", "1h")
        self.expire(canary)
        said = self.ends(publisher, 7)
        self.assertIn(f"aborted: {canary.ip} {AWAY}", said)
        self.assertEqual(self.rows(), [[canary.ip, "2", "start"]])

    def test_a_rollback_fails_as_soon_as_the_others_are_done(self):
        self.off.touch()
        nodes = self.fleet(2)
        self.origin.publish(*self.WAIT, files=self.second)
        self.hold(3).touch()
        publisher = self.origin.sign("--rollback", "--batch", 1, "--wait", "1h")
        node, others = self.leaves_in_turn(nodes, 3, publisher)
        self.expire(node)
        self.assertIn(f"waiting would not help: {node.ip} {AWAY}", self.ends(publisher, 7))
        self.have(others, self.first)

    def test_after_half_of_the_wait_it_counts_only_against_its_files(self):
        canary, others = self.canary_is_gone()
        for _ in range(2):
            write(self.origin.source, self.second)
            said = self.ends(self.origin.sign(self.origin.source, "--batch", 1, "--wait", "1s"), 7)
            self.assertIn(f"{canary.ip} {AWAY}", said)
            self.assertIn(f"--ignore {canary.ip}", said)
            self.assertEqual(self.rows(), [[canary.ip, "2", "start"]])
        self.announce("put", canary, IN_TURN, "--ttl", "10m")  # as 20 minutes after the shutdown
        self.origin.publish("--batch", 1, "--wait", "39m", files={"a": b"3"})
        self.have(others, {"a": b"3"})

    def test_an_abort_does_not_vouch_for_it(self):
        canary, _ = self.canary_is_gone()
        for _ in range(2):
            job = Node(self).publish("--abort", 2, "--wait", "1s", status=7)
            self.assertEqual(job["outcome"], "split")
        self.origin.publish("--abort", 2, *self.WAIT, "--ignore", canary.ip)
        self.follow(canary.serve())
        self.origin.publish("--abort", 2, *self.WAIT)
        self.have([canary], self.first)

    def test_a_machine_that_shuts_down_after_its_success_holds_nothing_up(self):
        nodes = self.fleet(2)
        self.stop_after(1, self.second)
        canary, other = self.in_order(nodes)
        self.shut_down(canary)
        self.expire(canary)
        self.origin.publish("--continue", 2, "--batch", 1, *self.WAIT)
        self.have([other], self.second)


class NewMachines(Comings):
    def with_new_machine(self, *options):
        """Returns the publisher, the fleet, and a machine that has joined and downloads slowly."""
        nodes = self.fleet(2)
        self.hold(2).touch()
        self.second["large"] = self.data
        publisher = self.stage(self.second, "--wait", "15s", *options)
        self.in_turn(nodes, 2)
        new = self.follow(Node(self), "--limit-rate", "10K")
        self.reads(publisher, f"{new.ip}: ")
        self.hold(2).unlink()
        return publisher, nodes, new

    def test_a_release_is_finished_while_one_still_downloads(self):
        publisher, nodes, new = self.with_new_machine()
        self.assertIn(f"{new.ip} is not done: fetching", self.ends(publisher, 7))
        self.assertEqual(self.history()[0], (2, "current"))
        self.have(nodes, self.second)

    def test_more_than_a_batch_of_them_is_not_left_to_switch_together(self):
        """They join in the last turn, and their commands for release 1 outlast it."""
        first, = self.fleet(1)
        for sequence in (1, 2):
            self.hold(sequence).touch()
        publisher = self.stage(self.second)
        self.in_turn([first], 2)
        for _ in range(2):
            self.follow(Node(self))
        lab.wait_for(lambda: len(self.started(1)) == 2, "both install release 1")
        self.hold(2).unlink()
        self.row(first, state="complete")
        self.goes_on(first)
        self.assertEqual(self.history()[0], (2, "trial"))
        self.hold(1).unlink()
        self.ends(publisher)
        self.assertEqual([what for _, what in self.events(2)], ["start", "end"] * 3)

    @lab.stress
    def test_nor_do_they_keep_the_publisher_beyond_overtime(self):
        publisher, nodes, new = self.with_new_machine()
        other = self.follow(Node(self), "--limit-rate", "1K")
        _, said = publisher.communicate(timeout=3 * lab.PATIENCE)
        self.assertRegex(said, f"stays unfinished: .*({new.ip}|{other.ip}) did not have all files")
        self.assertEqual((publisher.returncode, self.history()[0]), (7, (2, "trial")))
        self.have(nodes, self.second)

    def test_a_hold_is_not_reverted(self):
        publisher, _, new = self.with_new_machine("--stop-after", 1)
        self.assertIn(f"{new.ip} did not have all files yet", self.ends(publisher, 7))
        self.assertEqual(self.history()[0], (2, "trial"))

    def test_nor_is_a_release_that_a_later_job_continues(self):
        nodes = self.fleet(2)
        self.second["large"] = self.data
        self.stop_after(1, self.second)
        held = time.time()
        lab.wait_for(lambda: time.time() > held + 3, "the hold is clearly older")
        new = self.follow(Node(self), "--limit-rate", "10K")
        new.reaches(1)
        said = self.ends(Node(self).sign("--continue", 2, "--batch", 1, "--wait", "15s"), 7)
        self.assertEqual(self.history()[0], (2, "current"))
        self.assertIn(f"{new.ip} is not done: fetching", said)
        self.have(nodes, self.second)


class CutOff(Comings):
    def cut_off(self, node):
        """It restarts, and its requests go to an address where no server answers."""
        node.switch_off()
        for role in (FOLLOWER, HOLDER):
            self.announce("drop", node, role)
        deaf = socket.socket(type=socket.SOCK_DGRAM)
        self.addCleanup(deaf.close)
        deaf.bind((lab.address(), 0))
        node.variables["DHT_SERVER"] = "{}:{}".format(*deaf.getsockname())
        node.start_service()
        lab.wait_for(lambda: self.is_up(node), "its dht share answers")
        return self.follow(node)

    def is_up(self, node):
        with contextlib.suppress(ConnectionError):
            return node.ask("/")

    def verdict(self, publisher, *options, status=7):
        result = publisher.publish("--wait", "1s", *options, files=self.second, status=status)
        return {row["ip"] for row in result["machines"] if row["state"] != "complete"}

    def test_a_job_without_a_cache_hears_of_it_from_the_other_followers(self):
        lost, other = self.fleet(2)
        self.origin.switch_off()
        self.reboot(other)
        self.cut_off(lost)
        self.assertIn(lost.ip, self.verdict(Node(self)))
        self.assertIn(lost.ip, self.verdict(Node(self)))

    def test_it_stops_saying_that_it_is_announced(self):
        self.use_server()
        node = self.follow(Node(self))
        self.row(node)
        lab.wait_for(lambda: self.reply(node).get("announced"), "it is announced")
        self.server.end()
        # A new record saves the wait for the next announcement.
        node.ask(f"/v1/channel/{self.signer.id.hex()}",
                 self.signer.message(self.signer.record(1, self.hash)))
        lab.wait_for(lambda: "announced" not in self.reply(node), "its announcement fails")

    def test_the_publisher_remembers_it_also_while_it_is_ignored(self):
        lost, = self.fleet(1)
        self.cut_off(lost)
        self.assertEqual(self.verdict(self.origin, "--ignore", lost.ip), set())
        self.assertEqual(self.verdict(self.origin), {lost.ip})

    def test_a_machine_that_is_gone_fails_no_verdict_and_is_forgotten(self):
        gone, other = self.fleet(2)
        self.assertEqual(self.peers(other), {gone.ip, other.ip})
        self.shut_down(gone)
        self.expire(gone)
        self.origin.publish(*self.WAIT, files=self.second)
        self.assertEqual([self.peers(node) for node in (other, self.origin)], [{other.ip}] * 2)

    def test_progress_hardly_waits_for_a_machine_that_is_gone(self):
        gone, other = self.fleet(2)
        lab.suspend(gone.follower)
        lab.suspend(gone.service)  # so requests time out, and are not refused
        for role in (FOLLOWER, HOLDER):
            self.announce("drop", gone, role)
        with lab.within("dht progress beside a peer that is gone", 1):
            self.assertEqual(self.states(), {other.ip: "complete"})
        with lab.within("the list of channels", 1):
            self.ends(other.start("progress"))

    def test_progress_shows_it(self):
        lost, _ = self.fleet(2)
        self.row(self.cut_off(lost))
        self.assertIn(lost.ip, self.progress("--expect", "2").stdout)

    def test_bad_and_surplus_addresses_are_dropped(self):
        node, = self.fleet(1)
        good = [f"{node.ip}:{port}" for port in range(1, 100)]
        node.ask(f"/v1/channel/{self.signer.id.hex()}", json.dumps(
            {"channel": self.channel, "peers": [7, "name:1", node.ip, *good]}).encode())
        _, text = node.ask(f"/v1/channel/{self.signer.id.hex()}")
        self.assertEqual(json.loads(text)["peers"], good[:12])


class TwoClusters(Comings):
    """Both clusters have the channel. A follower leaves the first, and a machine of the second gets
    its address."""

    def setUp(self):
        super().setUp()
        gone, self.stays = self.fleet(2)
        self.shut_down(gone)
        for role in (FOLLOWER, HOLDER):
            self.announce("drop", gone, role)
        self.use_server()
        self.heir = Node(self, ip=gone.ip, name="heir")
        self.origin.variables["DHT_SERVER"] = type(self).server.address

    def stay_apart(self, sequence):
        """The second cluster has this release. The first publishes its release 2."""
        before = self.reply(self.heir)["record"]
        result = self.origin.publish(*self.WAIT, files=self.second)
        self.assertEqual((result["sequence"], [row["ip"] for row in result["machines"]]),
                         (2, [self.stays.ip]))
        self.assertEqual(self.reply(self.heir)["record"], before)
        self.assertEqual(self.history()[0], (sequence, "current"))
        self.assertEqual(self.peers(self.stays), {self.stays.ip})

    def test_its_follower_gets_no_release_of_the_first(self):
        self.follow(self.heir)
        Node(self).publish(*self.WAIT, files=self.first)
        lab.wait_for(lambda: self.reply(self.heir).get("announced"), "the follower is announced")
        self.stay_apart(1)

    def test_the_first_takes_no_release_from_its_publisher(self):
        for number in range(3):
            self.heir.publish(files={"other": b"%d" % number})
        self.stay_apart(3)

    def is_still_listed(self, *keys):
        """The first cluster's servers have announcements of that address from ten minutes ago."""
        for key in keys:
            lab.dht("-S", type(self).server.address, "put", key, "--ip", self.heir.ip,
                    "--port", 8480, "--ttl", "20m")

    def test_nor_while_its_servers_still_list_the_address(self):
        self.follow(self.heir)
        Node(self).publish(*self.WAIT, files=self.first)
        self.is_still_listed(self.signer.key(0))
        self.stay_apart(1)

    def test_a_follower_that_has_crashed_there_stays_unreachable(self):
        self.follow(self.heir)
        Node(self).publish(*self.WAIT, files=self.first)
        self.is_still_listed(self.signer.key(0), self.signer.key(0, FOLLOWER))
        result = self.origin.publish("--wait", "1s", files=self.second, status=7)
        row, = (row for row in result["machines"] if row["ip"] == self.heir.ip)
        self.assertEqual((row["state"], row["reason"]),
                         ("unreachable", "another machine has got its address"))
        self.assertEqual(self.history()[0], (1, "current"))

    def test_a_new_follower_of_the_first_takes_no_release_from_that_address(self):
        """The other holders are frozen, so that the follower asks that address too."""
        for number in range(3):
            self.heir.publish(files={"other": b"%d" % number})
        self.is_still_listed(self.signer.key(0), self.signer.key(1))
        for node in (self.origin, self.stays):
            lab.suspend(node.service)
        new = Node(self, serves=False)
        new.variables["DHT_SERVER"] = type(self).server.address
        _, said = new.follow("--once").follower.communicate(timeout=lab.PATIENCE)
        self.assertIn("cannot reach any machine that has a release", said)


lab.main()
