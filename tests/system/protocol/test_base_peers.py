# SPDX-License-Identifier: BSD-2-Clause
"""Servers that know only the original's messages between servers, byte by byte.

They are written here, from the original's description and PROTOCOL.md. All messages are
unencrypted, as they are without a key. The unit test test_member_base.c tests the same
rules in the core, and what the server must refuse.
"""
import ipaddress
import time
import unittest

import fleet
import lab
from bare_peer import ALIVE, ANSWER, DECO, PEER, QUESTION, YES, Bare


def ip(address):
    return "00" * 10 + "ffff" + ipaddress.ip_address(address).packed.hex()


def new(address, port=""):
    return f"05{'0012' if port else '0010'}{ip(address)}{port}"


def new_serv(address, port=""):
    return f"09{'0012' if port else '0010'}{ip(address)}{port}"


class BarePeers(unittest.TestCase):
    def server(self, settings=None):
        one = lab.Server(lab.merged(fleet.BRISK, settings or {}))
        self.addCleanup(one.end)
        return one

    def state(self, server, bare, port=PEER):
        for p in fleet.call(server, "ListPeers")["peers"]:
            if (p["address"], p["port"]) == (bare.address, port):
                return p["state"]
        return None

    def wait_state(self, server, bare, state):
        lab.wait_for(lambda: self.state(server, bare) == state,
                     f"{bare.address} is {state} at {server.address}")

    def counted(self, server, name, group="cluster"):
        return fleet.stats(server)[group][name]

    def counts(self, server, name, by, group="cluster"):
        """Checks that this counter grows by so much during a with block."""
        before = self.counted(server, name, group)

        class Counting:
            def __enter__(_):
                return None

            def __exit__(_, kind, *rest):
                if kind is None:
                    lab.wait_for(lambda: self.counted(server, name, group) >= before + by, name)
                    self.assertEqual(self.counted(server, name, group), before + by, name)
        return Counting()

    def joined(self, server, **how):
        bare = Bare(self, **how)
        bare.send(server, new(bare.address))
        bare.wait(YES)
        self.wait_state(server, bare, "alive")
        return bare

    # ---- Joining ----

    def test_it_counts_as_a_member_but_not_for_the_records(self):
        server = self.server()
        other = self.server({"cluster": {"seeds": [server.address]}})
        self.wait_state(server, other, "alive")
        lab.wait_for(lambda: fleet.status(other)["health"] == "healthy", "it has joined")
        self.joined(server)
        other.end()
        lab.wait_for(lambda: "1 of 2 members are alive, fewer than cluster.write_quorum" in
                     str(fleet.status(server)["reasons"]), "the quorum is missed")
        self.assertEqual([fleet.status(server)[key] for key in ("members", "known")], [2, 3])
        self.assertIn("no other member can take over",
                      lab.dhtctl("-s", server.folder / "control", "drain").stderr)

    def test_its_death_costs_no_quorum_and_prevents_no_drain(self):
        server = self.server()
        other = self.server({"cluster": {"seeds": [server.address]}})
        self.wait_state(server, other, "alive")
        bare = self.joined(server)
        bare.wait_questions(12)  # by then the server has ruled out that it speaks more
        bare.answers = False
        with fleet.quick(server):
            self.wait_state(server, bare, "dead")
        self.assertNotIn("write_quorum", str(fleet.status(server)["reasons"]))
        run = lab.dhtctl("-s", server.folder / "control", "drain")
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_it_joins(self):
        server = self.server()
        bare = self.joined(server)
        self.assertEqual(bare.texts(), [YES])
        self.assertEqual(bare.wait(YES), (server.address, PEER))
        self.assertEqual(bare.wait(QUESTION, "alive"), (server.address, ALIVE))
        bare.wait_questions(lab.size(3, 12))
        self.assertEqual(self.state(server, bare), "alive")
        lab.wait_for(lambda: fleet.peers(server)[bare.address]["link"] == "good", "a good link")
        self.assertEqual(set(bare.texts("alive")), {QUESTION})
        self.assertEqual(bare.texts(), [YES])
        # It owns no partitions.
        shares = fleet.ctl(server, "partitions")["servers"]
        self.assertEqual([s["address"] for s in shares if s["partitions"]], [server.address])

    def test_the_list_and_the_others(self):
        """A server tells a new peer of the others, and the others of the new peer. Each then sends
        its own NEW."""
        a = self.server()
        b = self.server({"cluster": {"seeds": [a.address]}})
        lab.wait_for(lambda: fleet.peers(a).get(b.address), "they have met")
        first = self.joined(a, welcomes=True)
        first.wait(new_serv(b.address))
        self.assertEqual(first.texts()[0], YES)
        first.wait(new(b.address))  # b has heard of it, and accepts its YES
        self.wait_state(b, first, "alive")
        second = self.joined(a)
        for one in (first.address, b.address):
            second.wait(new_serv(one))
        first.wait(new_serv(second.address))
        # The second does not answer b's NEW with YES, so it does not become a member there.
        second.wait(new(b.address))
        self.assertIsNone(self.state(b, second))
        c = self.server({"cluster": {"seeds": [a.address]}})
        first.wait(new_serv(c.address))
        self.wait_state(c, first, "alive")

    def test_it_is_a_seed(self):
        bare = Bare(self)
        other = Bare(self, peer=9471)
        server = self.server({"cluster": {"seeds": [bare.address]}})
        asked = bare.wait(new(server.address))
        self.assertIsNone(self.state(server, bare))
        lab.wait_for(lambda: bare.texts().count(new(server.address)) > 1, "it asks again")
        bare.peer.sendto(bytes.fromhex(YES), asked)
        self.wait_state(server, bare, "alive")
        bare.peer.sendto(bytes.fromhex(new_serv(other.address, "24ff")), asked)
        asked = other.wait(new(server.address, "2117"))
        self.assertIsNone(self.state(server, other, 9471))
        other.peer.sendto(bytes.fromhex(YES), asked)
        lab.wait_for(lambda: self.state(server, other, 9471) == "alive", "it is a member")
        other.wait(QUESTION, "alive")

    def test_another_port(self):
        server = self.server()
        bare, usual = Bare(self, peer=9471), Bare(self)
        bare.peer.sendto(bytes.fromhex(new(bare.address, "24ff")), (server.address, PEER))
        bare.wait(YES)
        bare.wait(QUESTION, "alive")
        usual.send(server, new(usual.address))
        usual.wait(new_serv(bare.address, "24ff"))

    def test_new_of_anybody_else(self):
        server, other = self.server(), lab.address()
        bare = Bare(self)
        bad = (new(other), new(server.address), new(bare.address, "0000"), new("0.0.0.0"),
               new("224.0.0.1"), new("255.255.255.255"))
        with self.counts(server, "newRefused", len(bad)):
            for text in bad:
                bare.send(server, text)
        self.assertEqual(fleet.call(server, "ListPeers")["peers"], [])
        self.assertEqual((bare.texts(), bare.texts("alive")), ([], []))

    # ---- Keep-alive ----

    def test_anybody_may_ask(self):
        server, bare = self.server(), Bare(self)
        bare.send(server, QUESTION, ALIVE)
        self.assertEqual(bare.wait(ANSWER, "alive"), (server.address, ALIVE))
        bare.clear()
        # The server does not answer answers, nor what is neither question nor answer.
        for text in (ANSWER, "07000102", "0700020001", "070000", "07000100ff"):
            bare.send(server, text, ALIVE)
        bare.send(server, QUESTION)  # on the other plane
        bare.send(server, new(bare.address), ALIVE)
        with self.counts(server, "decoRefused", 1):
            bare.send(server, DECO)  # the server takes the datagrams of a socket in order
        bare.send(server, QUESTION, ALIVE)
        bare.wait(ANSWER, "alive")
        self.assertEqual(bare.texts("alive") + bare.texts(), [ANSWER])
        self.assertEqual(fleet.call(server, "ListPeers")["peers"], [])

    def test_it_falls_silent(self):
        server = self.server()
        bare = self.joined(server)
        bare.wait_questions(2)
        bare.answers = False
        with fleet.quick(server), lab.within("a silent peer is dead", 4):
            self.wait_state(server, bare, "dead")
        self.assertGreater(time.monotonic() - bare.answered, 1.5)
        self.assertEqual([self.counted(server, name) for name in ("suspicions", "deaths")], [1, 1])
        # Only its own answer counts: not one from another port or address, nor another type.
        stranger = Bare(self)
        bare.peer.sendto(bytes.fromhex(ANSWER), (server.address, ALIVE))
        stranger.send(server, ANSWER, ALIVE)
        bare.send(server, QUESTION, ALIVE)
        bare.wait(ANSWER, "alive")
        self.assertEqual(self.state(server, bare), "dead")
        # The server tries it again now and then, and its answer brings it back.
        bare.answers = True
        with lab.within("a dead peer is asked again", 12):
            self.wait_state(server, bare, "alive")

    # ---- Leaving ----

    def test_it_leaves(self):
        server = self.server()
        bare, other = self.joined(server), self.joined(server)
        stranger = Bare(self)
        with self.counts(server, "decoRefused", 2):
            bare.alive.sendto(bytes.fromhex(DECO), (server.address, PEER))  # not its peer port
            stranger.send(server, DECO)
        for one in (bare, other):
            self.assertEqual(self.state(server, one), "alive")
        bare.send(server, DECO)
        self.wait_state(server, bare, None)
        self.assertEqual(self.state(server, other), "alive")
        # Once more: it is no longer a member, and is no longer asked.
        with self.counts(server, "decoRefused", 1):
            bare.send(server, DECO)
        bare.clear()
        other.wait_questions(lab.size(3, 8))
        self.assertEqual(bare.texts("alive"), [])
        bare.send(server, new(bare.address))
        bare.wait(YES)
        self.wait_state(server, bare, "alive")

    def test_deco_of_a_server_that_speaks_more(self):
        """DECO from anybody but the server itself has no effect."""
        a = self.server()
        b = self.server({"cluster": {"seeds": [a.address]}})
        lab.wait_for(lambda: fleet.peers(a).get(b.address), "they have met")
        bare = Bare(self)
        with self.counts(a, "decoRefused", 2):
            bare.send(a, DECO)
            bare.send(a, "060010" + ip(b.address))  # DECO has no data
            bare.send(a, DECO)
        self.assertEqual(fleet.peers(a)[b.address]["state"], "alive")

    def test_a_server_that_stops_says_so(self):
        server = self.server()
        bare = self.joined(server)
        self.assertEqual(server.stop()[0], 0)
        self.assertEqual(bare.wait(DECO), (server.address, PEER))

    # ---- Messages that nobody waits for ----

    def test_yes_without_new(self):
        server, bare = self.server(), Bare(self)
        with self.counts(server, "yesUnexpected", 2):
            bare.send(server, YES)
            bare.send(server, YES)
        self.assertEqual(fleet.call(server, "ListPeers")["peers"], [])
        member = self.joined(server)
        member.send(server, DECO)
        self.wait_state(server, member, None)
        with self.counts(server, "yesUnexpected", 1):
            member.send(server, YES)
        self.assertIsNone(self.state(server, member))

    def name_another(self, server, member):
        """Names a peer, and waits until the server asks it: by then it has asked earlier ones."""
        last = Bare(self)
        member.send(server, new_serv(last.address))
        last.wait(new(server.address))

    def test_a_strangers_list(self):
        server, bare, named = self.server(), Bare(self), Bare(self)
        with self.counts(server, "hintsDropped", 1):
            bare.send(server, new_serv(named.address))
        self.name_another(server, self.joined(server))
        self.assertEqual(named.texts(), [])

    def test_a_list_of_what_cannot_be(self):
        """The server itself, the sender, no address, no port, many names: naming makes none of them
        a member."""
        server = self.server()
        bare, named = self.joined(server), Bare(self)
        for text in (new_serv(server.address), new_serv(bare.address), new_serv("0.0.0.0"),
                     new_serv("224.0.0.1"), new_serv("255.255.255.255"),
                     new_serv(named.address, "0000"), "090000", "09000f" + "00" * 15):
            bare.send(server, text)
        self.name_another(server, bare)
        self.assertEqual(set(fleet.peers(server)), {bare.address})
        self.assertEqual(named.texts(), [])

    def test_a_storm_of_names(self):
        """Of a thousand servers that do not exist, only a few are asked each second. One that
        exists, but does not answer, does not become a member."""
        server = self.server()
        bare, named = self.joined(server), Bare(self)
        before, start = self.counted(server, "sent"), time.monotonic()
        bare.send(server, new_serv(named.address))
        for i in range(1000):
            bare.send(server, new_serv(f"127.200.{i >> 8}.{i & 255}"))
        named.wait(new(server.address))

        def dropped():
            found = fleet.stats(server)
            return found["cluster"]["hintsDropped"] + found["peerDrops"]["lost"]

        lab.wait_for(lambda: dropped() > 900, "most are dropped")
        bare.wait_questions(lab.size(5, 15))
        sent, seconds = self.counted(server, "sent") - before, time.monotonic() - start
        asked = sent - 5.5 * seconds  # without KEEP_ALIVE
        self.assertLess(asked, 20 * (seconds + 1))
        self.assertEqual(set(fleet.peers(server)), {bare.address})
        self.assertEqual(self.state(server, bare), "alive")

    def test_lengths(self):
        """With a byte more or less a message is not valid."""
        server, bare = self.server(), Bare(self)
        own = ip(bare.address)
        bad = ("05", "0500", "050000", "05000f" + own[2:], "050011" + own + "00",
               "050013" + own + "211700", "050010" + own + "00", "050010" + own[2:], "08000100",
               "0800", "080000" + "00", "06000100")
        for text in bad:
            bare.send(server, text)
        with self.counts(server, "truncated", 2, "drops"):
            bare.send(server, "050010" + "ff" * 2000)
            bare.send(server, "070001" + "00" * 2000, ALIVE)
        lab.wait_for(lambda: sum(fleet.stats(server)["peerDrops"].values()) == len(bad),
                     "each is counted")
        self.assertEqual(fleet.call(server, "ListPeers")["peers"], [])
        self.assertEqual((bare.texts(), bare.texts("alive")), ([], []))


class WithAKey(unittest.TestCase):
    def test_nothing_in_clear_is_taken(self):
        made = fleet.Fleet(1, fleet.BRISK)
        self.addCleanup(made.end)
        server, bare = made.servers[0], Bare(self)
        for text in (new(bare.address), YES, DECO, new_serv(bare.address)):
            bare.send(server, text)
        bare.send(server, QUESTION, ALIVE)
        lab.wait_for(lambda: fleet.stats(server)["peerDrops"]["inClear"] == 5, "counted")
        self.assertEqual((bare.texts(), bare.texts("alive")), ([], []))
        found = fleet.call(server, "ListPeers")
        self.assertEqual(found["peers"], [])
        self.assertEqual([(k["address"], k["fault"], k["count"]) for k in found["wrongKeys"]],
                         [(bare.address, "inClear", 5)])


if __name__ == "__main__":
    lab.main(timed_cases=["BarePeers.test_it_falls_silent"])
