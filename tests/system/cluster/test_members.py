# SPDX-License-Identifier: BSD-2-Clause
"""What an administrator sees of a cluster: its members, its partitions, and which servers have a
hash."""
import contextlib
import re
import signal
import time

import fleet
import lab
import raw
import varlink


class Seen(fleet.FleetTest):
    def wait_reason(self, server, text):
        """Waits until a server is degraded for this reason alone, with HH:MM for a time of day."""
        def reasons():
            return [re.sub(r"\d\d:\d\d UTC", "HH:MM", one)
                    for one in fleet.status(server)["reasons"]]
        try:
            lab.wait_for(lambda: reasons() == [text], text)
        except AssertionError as error:
            self.fail(f"{error}, but {reasons()}")
        self.fails(8, server, "status")

    def wait_status(self, server, code):
        """Waits until dhtctl status ends with this code: 0 for healthy, 8 for degraded."""
        lab.wait_for(lambda: bool(fleet.status(server)["reasons"]) == bool(code) and
                     self.ctl(server, "status").returncode == code, f"status {code}")

    def test_peers_and_status(self):
        f = self.fleet(3, {"cluster": {"zone": "e1"}})
        a, b, c = f.servers
        fleet.wait_until_all_have_talked(f.servers)
        lab.wait_for(lambda: fleet.peers(a)[b.address]["settled"], "it is told of")
        peer = fleet.peers(a)[b.address]
        self.assertEqual((peer["port"], peer["clientPort"], peer["state"], peer["link"]),
                         (8471, 8470, "alive", "good"))
        self.assertEqual((peer["zone"], peer["weight"]), ("e1", 1))
        self.assertEqual(peer["version"], fleet.status(b)["version"])
        self.assertGreater(peer["roundTripMicroseconds"], 0)
        # An answer that was held up says little about the other's clock. Later ones correct it.
        lab.wait_for(lambda: abs(fleet.peers(a)[b.address]["clockOffsetMilliseconds"]) < 1000,
                     "the clocks agree")
        self.assertEqual(len(peer["keyIds"]), 1)
        self.assertEqual(peer["keyIds"][0], fleet.ctl(a, "keys")["keys"][0]["id"])
        found = fleet.status(a)
        self.assertEqual((found["members"], found["known"], found["leaving"]), (3, 3, False))
        self.assertEqual(found["partitions"], {"owned": 16384, "partial": 0, "kept": 0})
        self.works(a, "wait", "--members", "3")
        self.fails(6, a, "wait", "--members", "4", "--timeout", "200ms", say=("3 of 4 members",))
        table = self.works(a, "peers").stdout.splitlines()
        self.assertEqual(len(table), 3)
        self.assertRegex(table[0], r"^ADDRESS +STATE +LINK +ROUND TRIP +LOSS +LAST HEARD +CLOCK")
        self.assertRegex("\n".join(table), rf"(?m)^{re.escape(c.address)}:8471 +alive +good ")

    def test_one_is_set_up_after_the_other(self):
        """An administrator who waits at the first server is told how many are missing, and when all
        are there."""
        f = self.fleet(1)
        waiting = lab.start_dhtctl("-s", f.servers[0].folder / "control", "wait", "-m", "3")
        self.addCleanup(waiting.kill)
        self.assertIn("1 of 3 members are up", waiting.stderr.readline())
        for _ in range(2):
            f.add()
        out, _ = waiting.communicate(timeout=lab.PATIENCE)
        self.assertEqual((waiting.returncode, out), (0, "members  3\n"))

    def test_a_seed_with_a_typo_is_named(self):
        at = [lab.address() for _ in range(3)]
        f = self.fleet(0, {"cluster": {"seeds": at}})
        a, _ = f.add(address=at[0]), f.add(address=at[1])
        f.wait_members(2)
        note, = lab.wait_for(lambda: fleet.status(a)["notes"], "it is named")
        self.assertIn(f"seed {at[2]}:8471 has not answered yet", note)
        self.assertRegex(note, r"peer port.*cluster.seeds\)$")
        f.add(address=at[2])
        lab.wait_for(lambda: not fleet.status(a)["notes"], "it has answered")

    def test_what_happens_is_logged(self):
        f = self.fleet(2)
        a, b = f.servers
        at = f"{b.address}:8471"
        a.wait_line(f"{at} has joined the cluster")
        b.kill()
        fleet.configure(a, lab.merged(a.settings, {"cluster": {"suspect_after": "1s"}}))
        a.wait_line(f"{at} does not answer")
        with fleet.quick(a):
            a.wait_line(f"{at} is dead")
        f.wait_members(1)
        found = fleet.peers(a)[b.address]
        self.assertEqual((found["state"], found["link"]), ("dead", "none"))
        self.wait_status(a, 8)
        run = self.ctl(a, "status")
        self.assertIn("1 of 2 members are alive, fewer than cluster.write_quorum (2)", run.stdout)
        self.works(a, "drop-peer", b.address)
        lab.wait_for(lambda: not fleet.peers(a), "it is forgotten")
        self.works(a, "status")

    def test_a_copy_short_is_not_healthy(self):
        """Two servers of three are a quorum, but each record still lacks a copy."""
        f = self.fleet(3)
        a, b, c = f.servers
        fleet.wait_until_all_have_talked(f.servers)
        c.kill()
        fleet.wait_dead([a, b], c.address)
        for s in (a, b):
            self.wait_reason(s,
                             f"{c.address}:8471 has been dead since HH:MM: each record has 2 of 3 "
                             "copies. Start it, or, if it never comes back: dhtctl drop-peer "
                             f"{c.address}")
        a.wait_line("degraded: .*each record has 2 of 3 copies")
        self.works(a, "drop-peer", c.address)
        for s in (a, b):
            self.wait_status(s, 0)

    def test_who_was_stopped_is_missed_and_expected(self):
        """As when servers are rebooted in turn: the administrator must see that one is missing."""
        f = self.fleet(3)
        a, b, c = f.servers
        fleet.wait_until_all_have_talked(f.servers)
        c.stop()
        for s in (a, b):
            self.wait_reason(s,
                             f"{c.address}:8471 was stopped at HH:MM: each record has 2 of 3 "
                             "copies until it is back. If it never comes back: dhtctl drop-peer "
                             f"{c.address}")
            self.assertRegex(self.ctl(s, "peers").stdout,
                             rf"(?m)^{re.escape(c.address)}:8471 +stopped ")
        for s in (a, b, f.add(address=c.address)):
            with lab.within("all is well again", 30):
                self.wait_status(s, 0)

    def test_a_dead_one_among_enough_is_a_note(self):
        f = self.fleet(4)
        a, dead = f.servers[0], f.servers[3]
        self.assertEqual(fleet.status(a)["notes"], [])
        dead.kill()
        fleet.wait_dead(f.alive(), dead.address)
        lab.wait_for(lambda: fleet.status(a)["notes"], "it is seen")
        self.wait_status(a, 0)
        self.assertRegex(self.ctl(a, "status").stdout,
                         rf"(?m)^note +{re.escape(dead.address)}:8471 has been dead since ")

    def test_who_stops_is_a_member(self):
        f = self.fleet(2)
        a, b = f.servers
        b.stop()
        lab.wait_for(lambda: f"{b.address}:8471 has stopped" in a.log(), "it has stopped")
        lab.wait_for(lambda: fleet.status(a)["members"] == 1, "it is not there")
        self.assertEqual(fleet.status(a)["known"], 2)

    def test_who_was_drained_has_left(self):
        f = self.fleet(2)
        a, b = f.servers
        self.works(b, "drain", "--timeout", "2m")
        b.stop()
        lab.wait_for(lambda: f"{b.address}:8471 has left the cluster" in a.log(), "it has left")
        lab.wait_for(lambda: fleet.status(a)["known"] == 1, "it is known no more")

    def test_the_last_one_is_alone_on_purpose(self):
        """Its seeds were drained, so it waits for nobody, not even after a restart."""
        a, b = self.fleet(2).servers
        self.works(a, "drain", "--timeout", "2m")
        a.stop()
        lab.wait_for(lambda: fleet.status(b)["known"] == 1, "the other one has left")
        now = b
        for _ in range(2):
            time.sleep(6)  # after five seconds the status would name a trouble
            self.works(b, "status")
            with lab.Client(b.address) as client:
                transaction = raw.txid()
                answer = client.ask(raw.announce(transaction, [b"abc"], "192.0.2.1", 80, 60))
                self.assertEqual(raw.done_of(answer, transaction)[1], [0])
            now.stop()
            now = lab.Server(b.settings)
            self.addCleanup(now.end)

    def test_alone_among_seeds(self):
        """The seed has its client port, as dhtctl status prints an address."""
        seeds = [f"{lab.address()}:8470"]
        server = lab.Server(lab.merged(fleet.BRISK, {"cluster": {"seeds": seeds}}))
        self.addCleanup(server.end)
        with lab.within("a server says that it is alone", 20):
            self.wait_status(server, 8)
        self.assertRegex(self.ctl(server, "status").stdout,
                         r"none of cluster.seeds answers.* peer port.*listen.announce\)")

    def test_a_seed_without_an_address(self):
        """Containers have names only while they run. The first one to start is not the whole
        cluster, but it answers."""
        own = lab.address()
        server = lab.Server(lab.merged(fleet.BRISK, {
            "listen": {"address": own}, "cluster": {"seeds": [own, "dht2.invalid"]}}),
            env={"RES_OPTIONS": "attempts:0"})  # no name server is asked
        self.addCleanup(server.end)
        with lab.within("a server says that it is alone", 20):
            self.wait_status(server, 8)
        self.assertIn("none of cluster.seeds answers", self.ctl(server, "status").stdout)
        with lab.Client(server.address) as client:
            transaction = raw.txid()
            answer = client.ask(raw.announce(transaction, [b"abc"], "192.0.2.1", 80, 60))
            self.assertEqual(raw.done_of(answer, transaction)[1], [1], "one copy is too few")

    def test_other_replicas(self):
        """Each server computes owners with its own number, so both report the difference until it
        is gone."""
        f = self.fleet(1)
        a, b = f.servers[0], f.add({"cluster": {"replicas": 2}})
        f.wait_members(2)
        for s, other, theirs, own in ((a, b, 2, 3), (b, a, 3, 2)):
            reason = (f"member {other.address}:8471 has cluster.replicas {theirs}, "
                      f"this server {own}")
            lab.wait_for(lambda s=s, want=reason: want in fleet.status(s)["reasons"], reason)
            run = self.ctl(s, "status")
            self.assertEqual(run.returncode, 8)
            self.assertIn(reason, run.stdout)
            peer = fleet.peers(s)[other.address]
            self.assertEqual((peer["replicas"], peer["writeQuorum"]), (theirs, 2))
        # Other replicas take a restart. Until then the other server must still see the old number.
        b.settings["cluster"]["replicas"] = 3
        b.conf.write_text(lab.config_text(b.settings))
        answer = fleet.ctl(b, "reload")
        self.assertEqual([c["path"] for c in answer["needsRestart"]], ["cluster.replicas"])
        self.assertEqual(fleet.peers(a)[b.address]["replicas"], 2)
        b.stop()
        lab.wait_for(lambda: fleet.peers(a)[b.address]["state"] == "dead", "it has stopped")
        self.works(a, "drop-peer", b.address)
        self.wait_status(a, 0)

    def test_partitions(self):
        f = self.fleet(4)
        a = f.servers[0]
        lab.wait_for(lambda: fleet.status(a)["partitions"]["kept"] == 0, "all is in its place")
        shares = fleet.ctl(a, "partitions")
        self.assertEqual(sum(s["partitions"] for s in shares["servers"]), 3 * 16384)
        self.assertEqual({s["address"] for s in shares["servers"]},
                         {s.address for s in f.servers})
        own = next(s["partitions"] for s in shares["servers"] if s["self"])
        self.assertEqual(own, fleet.status(a)["partitions"]["owned"])
        self.assertEqual(shares["own"]["complete"], own)
        rows = fleet.ctl(a, "partitions", "--list")["partitions"]
        self.assertEqual([row["partition"] for row in rows], list(range(16384)))
        self.assertEqual({len(set(row["owners"])) for row in rows}, {3})
        at = f"{a.address}:8471"
        self.assertEqual({row["state"] for row in rows if at in row["owners"]}, {"complete"})
        self.assertEqual({row["state"] for row in rows if at not in row["owners"]}, {"none"})
        others = fleet.ctl(f.servers[1], "partitions", "--list")["partitions"]
        self.assertEqual([row["owners"] for row in rows], [row["owners"] for row in others])

    def explain(self, server, one, providers):
        """Waits until all owners answer in time and have so many providers. The last copy may come
        after the client's answer."""
        def with_all_copies():
            found = fleet.call(server, "Explain", hash=one)
            return all(r.get("providers") == providers
                       for r in found["replicas"] if r["owner"]) and found
        return lab.wait_for(with_all_copies, f"each owner has {providers} providers")

    def test_explain(self):
        f = self.fleet(4)
        a = f.servers[0]
        one = lab.fresh_hash(32).hex()
        began = time.monotonic()
        for i in range(3):
            fleet.dht(a, "put", "--ip", f"192.0.2.{i}", one)
        answers = [self.explain(s, one, 3) for s in f.servers]
        for s, found in zip(f.servers, answers):
            owners = [r for r in found["replicas"] if r["owner"]]
            self.assertEqual(found["hash"], one)
            self.assertEqual(found["partition"], answers[0]["partition"])
            self.assertEqual(len(owners), 3)
            for r in owners:
                self.assertEqual((r["answered"], r["complete"], r["providers"]), (True, True, 3))
                self.assertEqual(r["version"], owners[0]["version"])
                self.assertIn(r["ttlSeconds"], range(1798 - int(time.monotonic() - began), 1801))
            self.assertEqual([r["address"] for r in found["replicas"] if r["self"]],
                             [s.address])
        lab.wait_for(lambda: self.ctl(a, "explain", lab.fresh_hash(32).hex()).returncode == 5,
                     "all answer in time that they have nothing")
        victim = next(s for s in f.servers if s is not a and s.address in
                      {r["address"] for r in answers[0]["replicas"] if r["owner"]})
        lab.suspend(victim.process)
        self.addCleanup(victim.process.send_signal, signal.SIGCONT)
        with lab.within("explain with a silent owner", 10):
            run = self.ctl(a, "explain", one)
        self.assertEqual(run.returncode, 7, run.stdout)
        self.assertRegex(run.stdout, rf"{re.escape(victim.address)}:8471 .* no answer ")

    def test_many_ask_at_once(self):
        """The server answers some, and tells the others to try again. None waits for long."""
        f = self.fleet(2)
        a, b = f.servers
        lab.suspend(b.process)
        answered, refused = 0, []
        with contextlib.ExitStack() as stack:
            stack.callback(b.process.send_signal, signal.SIGCONT)
            asking = [stack.enter_context(varlink.Connection(a.folder / "control"))
                      for _ in range(20)]
            stack.callback(a.process.send_signal, signal.SIGCONT)
            lab.suspend(a.process)  # so that it finds all questions at once
            for index, connection in enumerate(asking):
                connection.send("org.dht.Control.Explain", {"hash": f"{index:02x}"})
            a.process.send_signal(signal.SIGCONT)
            for connection in asking:
                try:
                    answered += len(connection.reply()[0]["replicas"]) == 2
                except varlink.Error as error:
                    refused.append(error)
        self.assertEqual(answered + len(refused), 20)
        self.assertGreaterEqual(answered, 8, refused)
        self.assertTrue(refused)
        self.assertTrue(all("try again" in str(error) for error in refused), refused)


if __name__ == "__main__":
    lab.main(timed_cases=["Seen.test_who_was_stopped_is_missed_and_expected",
                          "Seen.test_alone_among_seeds", "Seen.test_explain"])
