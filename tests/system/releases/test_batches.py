# SPDX-License-Identifier: BSD-2-Clause
"""dht publish --batch (promise 19), and dht releases.

test_publish_follow.py has a bad release that stops at the canary, test_revert.py has what follows a
failure, and test_batches_mixed.py has earlier versions."""
import json
import os
import shutil
import signal

import lab
from batches import BatchTest
from channels import FOLLOWER, NOW, Node, Signer, write
from testbed import PORT


class Batches(BatchTest):
    def test_one_goes_first_and_then_a_batch_at_a_time(self):
        nodes, files = self.fleet(6), self.release(2)
        result = self.origin.publish("--batch", "40%", *self.WAIT, files=files)
        self.have(nodes, files)
        running, most = 0, []
        for _, what in self.events(2):
            running += 1 if what == "start" else -1
            most.append(running)
        self.assertEqual((result["sequence"], most[:2], len(most)), (2, [1, 0], 12))
        self.assertLessEqual(max(most), 2)
        again = self.origin.publish(self.origin.source, "--batch", 1, *self.WAIT)
        self.assertFalse(again["changed"])
        self.origin.publish("--rollback", "--batch", 3, *self.WAIT)
        self.have(nodes, self.first)

    def test_a_later_failure_leads_all_back_that_had_switched(self):
        nodes = self.fleet(3)
        publisher, canary = self.held(nodes)
        others = [node for node in nodes if node is not canary]
        publisher.kill()
        self.hold(2).unlink()
        self.row(canary, state="complete")
        # Another staged release replaces this one. The canary stays where it is until its turn.
        result = self.origin.publish("--batch", 1, *self.WAIT, status=7,
                                     files={node.ip: b"" for node in others})
        # The revert is staged if the failed machine is still restarting when it begins.
        self.assertIn((result["sequence"], result["undoneBy"]), ((3, 4), (3, 5)))
        self.settled(nodes, self.first)
        self.assertEqual((self.started(4), self.started(5)), ({canary.ip}, set()))
        self.assertEqual(self.most_down(), 1)

    def test_a_machine_that_dies_in_its_turn_and_a_timeout_revert_too(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        canary.switch_off()
        self.assertIn(f"{canary.ip} has failed in its turn", self.ends(publisher, 7))
        write(self.origin.source, {"a": b"4"})
        self.assertIn("release 4 aborted: timed out after 1ms (--wait)", self.ends(
            self.origin.sign(self.origin.source, "--batch", 1, "--wait", "1ms"), 7))
        self.reboot(canary)
        self.settled(nodes, self.first)
        self.assertEqual(self.rows(), [[canary.ip, *run.split()]
                                       for run in ("2 start", "1 start", "1 end")])

    def test_without_the_publisher_the_fleet_stays_and_another_goes_on(self):
        nodes = self.fleet(3)
        publisher, canary = self.held(nodes)
        publisher.kill()
        self.origin.switch_off()
        self.hold(2).unlink()
        self.row(canary, state="complete")
        self.row(self.reboot(canary), state="complete", sequence=2)
        new = self.follow(Node(self))
        self.row(new, "waits for its turn", sequence=1)
        self.assertEqual(json.loads(self.progress().stdout)["trial"]["sequence"], 2)
        self.assertIn("the fleet stays so", self.progress(form="table").stderr)
        self.assertEqual(new.metrics()[f'dht_share_channel_trial{{channel="{self.channel}"}}'], 2)
        self.assertEqual(self.started(2), {canary.ip})
        result = Node(self).publish("--batch", 1, *self.WAIT, files={"a": b"2"})
        self.assertEqual((result["sequence"], result["changed"]), (2, False))
        self.have([*nodes, new], {"a": b"2"})

    def test_a_rollback_reverts_a_staged_release_that_was_left(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        publisher.kill()
        self.hold(2).unlink()
        self.assertEqual(self.origin.publish("--rollback", *self.WAIT)["sequence"], 3)
        self.assertEqual(self.started(3), {canary.ip})
        self.have(nodes, self.first)

    def test_an_ordinary_release_overtakes_a_staged_one(self):
        nodes = self.fleet(2)
        publisher, _ = self.held(nodes)
        other = Node(self)
        other.publish(files={"a": b"3"})
        self.assertIn("overtaken", self.ends(publisher, 1))
        self.hold(2).unlink()
        other.publish(other.source, *self.WAIT)
        self.have(nodes, {"a": b"3"})

    def test_no_forged_replayed_or_foreign_record_lets_a_machine_switch(self):
        nodes = self.fleet(2)
        publisher, canary = self.held(nodes)
        publisher.kill()
        node, = (node for node in nodes if node is not canary)
        path, signer = f"/v1/channel/{self.signer.id.hex()}", self.signer
        turn = bytes.fromhex(json.loads(canary.ask(path)[1])["trial"])
        listed, place = turn[76:108].hex(), (node.ip, PORT)
        own = signer.staged(2, listed, place, time=int.from_bytes(turn[68:76], "big"))
        for staged, status in ((turn, 200), (signer.staged(1, listed, place), 200),
                               (turn[:140] + own[140:], 400), (signer.record(2, listed), 400),
                               (Signer().staged(2, listed, place, channel_id=signer.id), 400),
                               (Signer("other", signer.seed).staged(2, listed, place), 400)):
            self.assertEqual(node.ask(path, signer.message(staged, "trial"))[0], status)
        for record in (turn, turn[:140]):
            self.assertEqual(node.ask(path, signer.message(record))[0], 400)
        self.assertNotEqual(json.loads(node.ask(path)[1])["trial"][280:], own[140:].hex())
        self.row(node, "waits for its turn", sequence=1)
        node.ask(path, signer.message(own, "trial"))
        node.reaches(2)

    def test_the_first_release_and_bad_options(self):
        nodes = [self.follow(Node(self)) for _ in range(2)]
        write(self.origin.source, {"bad": b""})
        for words in (("--batch", 1), ("--to", 1), *(("--batch", wrong, *self.WAIT)
                      for wrong in ("0", "0%", "101%", "%", "1.5", "2x", "9" * 20))):
            self.origin.publish(self.origin.source, *words, status=2)
        self.assertIn("no release to go back to", self.ends(self.origin.sign(
            self.origin.source, "--batch", 1, *self.WAIT, "--expect", 2), 7))
        self.assertEqual(sorted(node.sequence() for node in nodes), [0, 1])
        self.origin.publish("--batch", 1, *self.WAIT, files={"a": b"2"})
        self.have(nodes, {"a": b"2"})


class Order(BatchTest):
    def test_the_canary_has_a_command(self):
        plain = self.followers(3)
        *_, checked = self.begin([*plain, self.follow(Node(self))])
        self.hold(2).touch()
        lab.suspend(checked.follower)
        publisher = self.stage(self.second, batch=2)
        for node in plain:
            self.row(node, "waits for its turn")
        checked.follower.send_signal(signal.SIGCONT)
        self.in_turn([*plain, checked], 2)
        self.hold(2).unlink()
        self.ends(publisher)

    def test_a_machine_that_fails_already_goes_first(self):
        *healthy, broken = self.fleet(3)
        self.origin.publish(files={broken.ip: b""})
        self.settled(healthy, {broken.ip: b""})
        self.row(broken, state="failed", sequence=2)
        notes = self.ends(self.stage({"a": b"3"}))
        self.assertIn(f"the hook of {broken.ip} is failing already", notes)
        self.assertEqual(self.events(3)[:2], [(broken.ip, "start"), (broken.ip, "end")])

    def test_a_machine_that_is_being_set_up_does_not_undo_the_release(self):
        nodes = self.fleet(2)
        publisher, _ = self.held(nodes)
        ready = self.folder / "ready"
        new = Node(self).follow("--run", f"test -e {ready}")
        self.reads(new.follower, "status 1")
        self.row(new, "waits for its turn")
        self.hold(2).unlink()
        self.reads(publisher, f"{new.ip} is new")
        self.row(new, state="failed", sequence=2)
        ready.touch()
        self.ends(publisher)
        self.have([*nodes, new], self.second)

    def test_a_follower_without_dht_share_goes_last(self):
        node = Node(self, serves=False)
        node.ip = "127.0.0.1"  # the address that it sends from
        self.goes_last(node)


class Check(BatchTest):
    """Nobody switches while the rollout could not finish, and the publisher says why."""

    def waits(self, ready, message, *options):
        """Returns the publisher, when it has said this and these machines have the files."""
        publisher = self.stage(self.second, *options)
        self.reads(publisher, f"no machine gets a turn {message}")
        for node in ready:
            self.row(node, "waits for its turn")
        self.goes_on(ready[0])
        self.assertEqual(self.rows(), [])
        return publisher

    def test_an_unreachable_machine(self):
        *ready, node = self.fleet(3)
        node.switch_off()
        publisher = self.waits(ready, f"while {node.ip} is unreachable")
        self.origin.publish(self.origin.source, "--batch", 1, *self.WAIT, "--ignore", "unreachable")
        self.have(ready, self.second)
        self.assertIn("overtaken", self.ends(publisher, 1))

    def test_a_stopped_follower(self):
        ready, node = self.fleet(2)
        self.stop(node)
        self.row(node, state="interrupted")
        publisher = self.waits([ready], f"while {node.ip} has no running follower")
        self.follow(node)
        self.ends(publisher)

    def test_a_machine_that_cannot_get_the_files(self):
        ready, node = self.fleet(2)
        self.stop(node)
        self.row(self.follow(node, "--min-free", "100%"), state="complete")
        # A machine that is still fetching holds nobody up, so the other one must not be faster.
        lab.suspend(ready.follower)
        publisher = self.stage(self.second)
        self.row(node, "--min-free")
        ready.follower.send_signal(signal.SIGCONT)
        self.reads(publisher, f"no machine gets a turn while {node.ip} cannot get the files")
        self.row(ready, "waits for its turn")
        self.goes_on(ready)
        self.assertEqual(self.rows(), [])
        self.stop(node)
        self.follow(node)
        self.ends(publisher)

    def test_fewer_machines_than_expected(self):
        publisher = self.waits(self.fleet(2), "while too few machines follow the channel: 2 of 3",
                               "--expect", 3)
        node = self.follow(Node(self))
        self.ends(publisher)
        self.have([node], self.second)

    def test_a_directory_that_has_just_restarted(self):
        self.use_server()
        self.origin = Node(self)
        (node,) = self.fleet(1)
        # This record is from 1970, so the server has started after the channel began.
        node.ask(f"/v1/channel/{self.signer.id.hex()}",
                 self.signer.message(self.signer.record(2, self.releases()[0]["list"], time=1)))
        self.row(node, state="complete", sequence=2)
        self.log.write_text("")
        self.waits([node], "while a dht server that has restarted").kill()
        self.stage(self.second, "--expect", 1)
        node.reaches(3)


class Publishers(BatchTest):
    def staged_at(self, node):
        """The time in the machine's staged record."""
        text = node.ask(f"/v1/channel/{self.signer.id.hex()}")[1]
        return int.from_bytes(bytes.fromhex(json.loads(text)["trial"])[68:76], "big")

    def test_the_newest_takes_over_and_counts_the_turn_that_is_running(self):
        nodes = self.fleet(4)
        older, canary = self.held(nodes)
        other = Node(self)
        write(other.source, self.second)
        newer = other.sign(other.source, "--batch", 1, *self.WAIT)
        self.assertIn("has overtaken this one, and continues the rollout", self.ends(older, 1))
        self.goes_on(canary)
        self.assertIs(self.in_turn(nodes, 2), canary)
        self.hold(2).unlink()
        self.ends(newer)
        self.assertEqual([self.runs(node) for node in nodes], [["2 start", "2 end"]] * 4)
        self.assertEqual(self.most_down(), 1)

    def test_of_two_that_begin_in_the_same_second_one_gives_way(self):
        """Each finds a staged record from the future, and takes the second after it. Meanwhile the
        machine that the other publisher talks to is off."""
        nodes, publishers = self.fleet(2), []
        write(self.origin.source, self.second)
        listed = lab.dht("index", self.origin.source).stdout.strip()
        staged = self.signer.staged(2, listed, ("192.0.2.1", 0),
                                    previous=bytes.fromhex(self.releases()[0]["list"]))
        for node in nodes:
            node.ask(f"/v1/channel/{self.signer.id.hex()}", self.signer.message(staged, "trial"))
            self.row(node, "waits for its turn")
        self.origin.switch_off()
        self.hold(2).touch()
        for node, other in (nodes, reversed(nodes)):
            other.switch_off()
            self.reboot(node)
            publisher = Node(self, serves=False).sign("--list", listed, "--batch", 1, *self.WAIT)
            self.reads(publisher, f"{other.ip}: unreachable")
            lab.suspend(publisher)
            publishers.append(publisher)
            self.assertEqual(self.staged_at(node), NOW + 1)
        self.reboot(nodes[0])
        for publisher in publishers:
            publisher.send_signal(signal.SIGCONT)
        loser, = lab.wait_for(lambda: [one for one in publishers if one.poll() is not None],
                              "one publisher ends")
        self.assertIn("has overtaken this one", self.ends(loser, 1))
        self.in_turn(nodes, 2)
        self.hold(2).unlink()
        self.ends(next(one for one in publishers if one is not loser))
        self.assertEqual((len(self.events(2)), self.most_down()), (4, 1))

    def test_one_that_is_interrupted_says_how_it_leaves_the_fleet(self):
        nodes = self.fleet(2)
        for number in (signal.SIGTERM, signal.SIGINT):
            publisher, canary = self.held(nodes)
            other, = (node for node in nodes if node is not canary)
            self.reads(publisher, f"{canary.ip}: waiting: the command is running")
            publisher.send_signal(number)
            self.assertRegex(self.ends(publisher, -number),
                             "interrupted: no further machine gets a turn for release 2.*\n"
                             f".*1 machine has release 2: {canary.ip}.*\n"
                             f".*1 machine has release 1: {other.ip}.*\n"
                             ".* --continue 2 --batch.*\n.*to roll back.* --abort 2 --batch")

    def test_one_that_is_overtaken_has_an_outcome(self):
        publisher, _ = self.held(self.fleet(2), form="json")
        Node(self).publish(files={"a": b"3"})
        result = json.loads(publisher.communicate(timeout=lab.PATIENCE)[0])
        self.assertEqual((publisher.returncode, result["error"]["code"], result["outcome"]),
                         (1, "overtaken", "split"))

    def test_a_repeated_job_does_not_vouch_for_a_canary_that_it_has_not_heard(self):
        publisher, canary = self.held(self.fleet(3))
        publisher.kill()
        canary.switch_off()
        for _ in range(2):
            result = self.origin.publish(self.origin.source, "--batch", 1, "--wait", "1s", status=7)
            self.assertEqual((result["outcome"], result["failing"], canary.sequence()),
                             ("split", 0, 2))

    def test_a_channel_whose_machines_are_gone_begins_anew(self):
        anew = ("--first", "--ignore", "unreachable")
        self.origin.publish(files=self.first)
        node = self.follow(Node(self))
        self.row(node, state="complete")
        lab.wait_for(lambda: node.ip in lab.dht(
            "-S", self.server.address, "get", self.signer.key(0)).stdout, "it is a holder")
        for machine in (self.origin, node):
            machine.switch_off()
        job = Node(self)
        self.assertIn("does not cover followers",
                      job.publish(*anew, files=self.second, status=6)["error"]["hint"])
        lab.dht("-S", self.server.address, "drop", self.signer.key(0, FOLLOWER),
                "--ip", node.ip, "--port", PORT)
        for options in (anew[:1], anew[1:]):
            error = job.publish(job.source, *options, status=6)["error"]
            self.assertIn(" ".join(anew), error["hint"])
        self.assertEqual(job.publish(job.source, *anew)["sequence"], 1)

    def test_an_ignored_sigint_stays_ignored(self):
        nodes = self.fleet(2)
        publisher, _ = self.held(nodes, before=("sh", "-c", 'trap "" INT; exec "$0" "$@"'))
        publisher.send_signal(signal.SIGINT)
        self.hold(2).unlink()
        self.assertNotIn("interrupted:", self.ends(publisher))
        self.have(nodes, self.second)


class Releases(BatchTest):
    def test_the_history_outlives_the_machines_that_saw_it(self):
        self.assertIsNone(self.releases())
        (old,) = self.fleet(1)
        listed = self.releases()[0]["list"]
        for sequence in range(2, 106):
            old.ask(f"/v1/channel/{self.signer.id.hex()}",
                    self.signer.message(self.signer.record(sequence, listed)))
        self.origin.switch_off()
        new = Node(self).follow()
        path = f"/v1/releases/{self.signer.id.hex()}"
        lab.wait_for(lambda: len(new.ask(path, b"7\n")[1]) == 281, "it has the oldest record")
        old.switch_off()
        new.switch_off()
        new.serve()
        self.assertEqual([(row["sequence"], row["list"]) for row in self.releases()],
                         [(sequence, listed) for sequence in range(105, 5, -1)])
        self.assertEqual(new.ask(path, b"x" * 5000)[0], 400)

    def test_a_rollback_to_any_release_that_somebody_has(self):
        (node,) = self.followers(1, "--keep", 3)
        lists = [self.origin.publish(*self.WAIT, files={"a": b"%d" % n})["list"] for n in range(4)]
        shutil.rmtree(self.origin.source)
        self.assertEqual(self.origin.publish("--rollback", "--to", 2, *self.WAIT)["list"], lists[1])
        self.assertEqual((node.current / "a").read_bytes(), b"1")
        self.assertEqual(os.readlink(node.current)[9], "5")
        lab.wait_for(lambda: lab.dht("-S", self.server.address, "get", lists[0]).returncode == 5,
                     "nobody has release 1")
        for number in (1, 9):
            self.origin.publish("--rollback", "--to", number, status=5)


lab.main()
