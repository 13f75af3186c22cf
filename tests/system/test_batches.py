# SPDX-License-Identifier: BSD-2-Clause
"""dht publish --batch stops a bad release at the first machine (promise 19), and dht releases."""
import json
import os
import shutil
import signal

import lab
from channels import ChannelsTest, Node, Signer, write
from machines import NEAR
from testbed import PORT


class BatchTest(ChannelsTest):
    """The command notes its start and end. It waits while there is a file `hold`, and fails for a
    release that has a file named after its machine, or `bad`, and while there is a file `fails`."""

    def setUp(self):
        super().setUp()
        self.log, self.hold, self.fails = (self.folder / name for name in ("log", "hold", "fails"))
        self.log.touch()

    def follow(self, node):
        return node.follow("--run", f"""echo {node.ip} $DHT_SEQUENCE start >>{self.log}
            while test -e {self.hold}; do sleep 0.05; done
            ! ls $DHT_RELEASE/bad 2>/dev/null && test ! -e $DHT_RELEASE/{node.ip} &&
            test ! -e {self.fails} && echo {node.ip} $DHT_SEQUENCE end >>{self.log}""")

    def fleet(self, count, **more):
        """Returns machines at release 1, with an empty log."""
        nodes, self.first = [self.follow(Node(self, **more)) for _ in range(count)], {"a": b"1"}
        self.origin.publish(*self.WAIT, "--expect", count, files=self.first)
        self.log.write_text("")
        return nodes

    def events(self, sequence):
        rows = (line.split() for line in self.log.read_text().splitlines())
        return [(ip, what) for ip, number, what in rows if number == str(sequence)]

    def started(self, sequence):
        return {ip for ip, _ in self.events(sequence)}

    def held(self, nodes, *options):
        """Begins release 2. Returns the publisher and the first machine, whose command waits."""
        self.hold.touch()
        write(self.origin.source, {"a": b"2"})
        publisher = self.origin.sign(self.origin.source, "--batch", 2, *self.WAIT, *options)
        ip, = lab.wait_for(lambda: self.started(2), "the first machine switches")
        for node in nodes:
            self.row(node, "command is running" if node.ip == ip else "waits for its turn")
        return publisher, next(node for node in nodes if node.ip == ip)

    def releases(self, form="json"):
        run = lab.dht("-S", self.server.address, "-o", form, "releases", "--neighbours", NEAR,
                      self.channel)
        return json.loads(run.stdout).get("releases") if form == "json" else run.stdout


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

    def test_a_bad_release_stops_at_the_first_machine(self):
        nodes = self.fleet(4)
        write(self.origin.source, {"bad": b""})
        notes = self.ends(self.origin.sign(self.origin.source, "--batch", 2, *self.WAIT), 7)
        ip, = self.started(2)
        self.assertRegex(notes, rf"{ip} is not done: failed: .*status 1: /.*/bad\n")
        self.assertEqual((self.events(3), self.states()),
                         ([(ip, "start"), (ip, "end")], {node.ip: "complete" for node in nodes}))
        self.assertEqual([node.sequence() for node in nodes],
                         [3 if node.ip == ip else 1 for node in nodes])
        self.have(nodes, self.first)
        self.assertRegex(self.releases("table"), r"3 .* current\n +2 .* given-up\n +1 .* earlier")
        self.origin.publish("--rollback", status=5)
        # Neither a restart nor the next trial makes the others catch up with release 3.
        for node in nodes:
            node.switch_off()
            node.serve()
            self.follow(node)
        self.origin.publish("--batch", 4, *self.WAIT, files={"a": b"4"})
        self.assertEqual(self.started(3), {ip})

    def test_a_later_failure_leads_all_back_that_had_switched(self):
        nodes = self.fleet(3)
        publisher, first = self.held(nodes)
        others = [node for node in nodes if node is not first]
        publisher.kill()
        self.hold.unlink()
        # Another trial replaces this one. The first machine stays where it is until its turn.
        result = self.origin.publish("--batch", 1, *self.WAIT, status=7,
                                     files={node.ip: b"" for node in others})
        self.assertEqual((result["sequence"], result["undoneBy"]), (3, 4))
        for node in nodes:
            self.row(node, state="complete")
        self.have(nodes, self.first)
        self.assertEqual(self.started(4), {first.ip} | self.started(3))

    def test_a_timeout_and_a_machine_that_dies_in_its_turn_undo_too(self):
        nodes = self.fleet(2)
        publisher, first = self.held(nodes)
        first.switch_off()
        self.hold.unlink()
        self.assertIn(f"{first.ip} has failed in its turn", self.ends(publisher, 7))
        write(self.origin.source, {"a": b"4"})
        self.assertIn("the time is over", self.ends(self.origin.sign(
            self.origin.source, "--batch", 1, "--wait", "1ms"), 7))
        first.serve()
        self.row(self.follow(first), state="complete", sequence=5)
        self.have(nodes, self.first)

    def test_without_the_publisher_the_fleet_stays_and_another_goes_on(self):
        nodes = self.fleet(3)
        publisher, first = self.held(nodes)
        publisher.kill()
        self.origin.switch_off()
        self.hold.unlink()
        first.switch_off()
        first.serve()
        self.row(self.follow(first), state="complete", sequence=2)
        new = self.follow(Node(self))
        self.row(new, "waits for its turn", sequence=1)
        self.assertEqual(json.loads(self.progress().stdout)["trial"]["sequence"], 2)
        self.assertIn("the fleet stays so", self.progress(form="table").stderr)
        self.assertEqual(new.metrics()[f'dht_share_channel_trial{{channel="{self.channel}"}}'], 2)
        self.assertEqual(self.started(2), {first.ip})
        result = Node(self).publish("--batch", 1, *self.WAIT, files={"a": b"2"})
        self.assertEqual((result["sequence"], result["changed"]), (2, False))
        self.have([*nodes, new], {"a": b"2"})

    def test_a_command_that_would_succeed_at_its_second_try_has_failed(self):
        nodes = self.fleet(2)
        publisher, first = self.held(nodes)
        publisher.kill()
        self.fails.touch()
        self.hold.unlink()
        self.reads(first.follower, "status 1\n")
        self.fails.unlink()
        # The follower has gone on: it has repaired the release, which it checks every few seconds.
        (first.current / "a").unlink()
        lab.wait_for((first.current / "a").exists, "the repair")
        self.origin.publish(self.origin.source, "--batch", 1, *self.WAIT, status=7)
        self.assertEqual(self.events(2), [(first.ip, "start")])

    def test_the_way_back_is_what_the_fleet_has_when_the_trial_fails(self):
        nodes = self.fleet(2)
        for arrives, wanted in ((False, self.first), (True, {"a": b"5"})):
            for node in nodes:
                node.follower.send_signal(signal.SIGSTOP)
            source = self.origin.shared / f"{arrives}"
            write(source, wanted if arrives else {"a": b"2"})
            self.origin.publish(source)
            if not arrives:
                shutil.rmtree(source)
            write(self.origin.source, {"bad": b""})
            publisher = self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT)
            publisher.stdout.readline()
            for node in nodes:
                node.follower.send_signal(signal.SIGCONT)
            self.ends(publisher, 7)
            for node in nodes:
                self.row(node, state="complete")
            self.have(nodes, wanted)

    def test_a_rollback_undoes_a_trial_that_was_left(self):
        nodes = self.fleet(2)
        publisher, first = self.held(nodes)
        publisher.kill()
        self.hold.unlink()
        self.assertEqual(self.origin.publish("--rollback", *self.WAIT)["sequence"], 3)
        self.assertEqual(self.started(3), {first.ip})
        self.have(nodes, self.first)

    def test_an_ordinary_release_overtakes_a_trial(self):
        nodes = self.fleet(2)
        publisher, _ = self.held(nodes)
        other = Node(self)
        other.publish(files={"a": b"3"})
        self.assertIn("overtaken", self.ends(publisher, 1))
        self.hold.unlink()
        other.publish(other.source, *self.WAIT)
        self.have(nodes, {"a": b"3"})

    def test_no_forged_replayed_or_foreign_record_lets_a_machine_switch(self):
        nodes = self.fleet(2)
        publisher, first = self.held(nodes)
        publisher.kill()
        node, = (node for node in nodes if node is not first)
        path, signer = f"/v1/channel/{self.signer.id.hex()}", self.signer
        turn = bytes.fromhex(json.loads(first.ask(path)[1])["trial"])
        listed, place = turn[76:108].hex(), (node.ip, PORT)
        own = signer.trial(2, listed, place, time=int.from_bytes(turn[68:76], "big"))
        for trial, status in ((turn, 200), (signer.trial(1, listed, place), 200),
                              (turn[:140] + own[140:], 400), (signer.record(2, listed), 400),
                              (Signer().trial(2, listed, place, channel_id=signer.id), 400),
                              (Signer("other", signer.seed).trial(2, listed, place), 400)):
            self.assertEqual(node.ask(path, signer.message(trial, "trial"))[0], status)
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


class GoingLast(BatchTest):
    def goes_last(self, last):
        self.row(self.follow(last))
        self.fleet(2)
        write(self.origin.source, {"bad": b""})
        self.assertIn(f"{last.ip} will switch last", self.ends(self.origin.sign(
            self.origin.source, "--batch", 2, *self.WAIT), 7))
        self.assertNotIn(last.ip, self.started(2))
        self.origin.publish("--batch", 2, *self.WAIT, files={"a": b"4"})
        self.assertEqual(self.events(4)[4:], [(last.ip, "start"), (last.ip, "end")])

    def test_a_follower_without_dht_share(self):
        node = Node(self, serves=False)
        node.ip = "127.0.0.1"  # the address that it sends from
        self.goes_last(node)

    def test_a_follower_of_the_last_release(self):
        node = Node(self, program=lab.released((0, 5)) / "dht")
        self.goes_last(node)
        self.origin.publish("--batch", 2, *self.WAIT, files={node.ip: b""}, status=7)
        self.row(node, state="complete", sequence=6)
        self.have([node], {"a": b"4"})
        self.assertRegex(self.releases("table"), r"6 .* current\n +5 .* given-up\n +4 .* earlier")
        self.assertEqual(self.origin.publish("--rollback")["list"], self.releases()[-1]["list"])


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
