# SPDX-License-Identifier: BSD-2-Clause
"""Clients write and read at five real servers, while their network is cut and servers are killed.

No acknowledged record may be lost, none invented, and none served after its end. In the benchmark
no request may fail that is tried at all servers while one of the five is gone. DHT_CYCLES sets how
often the network is cut and healed (2, under stress 3), DHT_KILLS how many servers are killed (1,
under stress 3).
"""
import collections
import contextlib
import socket
import sys
import time
import unittest

import fleet
import lab
import ledger
import nemesis

CYCLES = lab.size(2, 3, "DHT_CYCLES")
KILLS = lab.size(1, 3, "DHT_KILLS")
LONG = lab.STRESS or KILLS > 1 or CYCLES > 2  # faults last for random times, and records end
TTL, AGREED = (120, 30) if LONG else (3600, lab.PATIENCE)  # seconds; AGREED: for the last repairs
FAST = lab.merged(fleet.QUICK, {"cluster": {"repair_interval": "2s"}, "listen": {"workers": 2}})
SERVERS = [f"127.0.0.{n}" for n in range(2, 7)]
NO_NETWORK = None


class Faults(unittest.TestCase):
    """Tests the faults themselves, without a server."""

    def test_each_does_what_it_says(self):
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        self.addCleanup(nemesis.heal)
        for name, drops, egress, low, high in (
                ("none", [], (), 2000, 2000),
                ("one way", nemesis.one_way([SERVERS[:2]]), (), 0, 0),
                ("the other way", nemesis.one_way([SERVERS[1::-1]]), (), 2000, 2000),
                ("loss", nemesis.loss(20, SERVERS), (), 1500, 1700),
                # A duplicate may be duplicated too, which makes 1 / (1 - 0.3) of each.
                ("duplicates", [], nemesis.duplicates(30, SERVERS), 2700, 3010)):
            nemesis.rules(drops, egress)
            with contextlib.closing(socket.socket(type=socket.SOCK_DGRAM)) as to, \
                    contextlib.closing(socket.socket(type=socket.SOCK_DGRAM)) as out:
                to.bind((SERVERS[1], 9))
                to.settimeout(lab.PATIENCE)
                out.bind((SERVERS[0], 0))
                arrived = self.sent_and_arrived(out, to, 2000)
            self.assertTrue(low <= arrived <= high, (name, arrived))

    @staticmethod
    def sent_and_arrived(out, to, count):
        """After some datagrams comes an empty one, from an address that has no faults."""
        arrived = 0
        with socket.socket(type=socket.SOCK_DGRAM) as end:
            end.bind(("127.0.0.1", 0))
            for _ in range(count // 50):
                for _ in range(50):
                    out.sendto(bytes(16), to.getsockname())
                end.sendto(b"", to.getsockname())
                while to.recv(64):
                    arrived += 1
        return arrived


class Nemesis(unittest.TestCase):
    def setUp(self):
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        nemesis.heal()
        self.rng = lab.rng()
        self.fleet = fleet.Fleet(0, FAST)
        self.addCleanup(self.fleet.end)
        for address in SERVERS:
            self.fleet.add(address=address)
        self.fleet.wait_members(5)
        self.ledger = ledger.Ledger(lambda: SERVERS, self.rng, TTL)
        self.addCleanup(self.ledger.stop)

    def let_work(self, low, high):
        """Waits until the clients have made some changes, and in a long run for a random time."""
        def changes():
            return self.ledger.acks + self.ledger.weak + self.ledger.failed

        before = changes()
        if LONG:
            time.sleep(self.rng.uniform(low, high))
        lab.wait_for(lambda: changes() >= before + 30, "the clients are at work")

    def wait_dead(self, addresses):
        """Waits until the other servers take these for dead."""
        lab.wait_for(lambda: all(fleet.state(s, a) == "dead" for a in addresses
                                 for s in self.fleet.alive() if s.address not in addresses),
                     f"{addresses} are dead")

    def verdict(self, what):
        """Ends all faults. When the five servers have compared their records, each must be right.
        A record that is lost stays so, however long this waits."""
        self.ledger.stop()
        nemesis.heal()
        self.fleet.wait_members(5)
        whole = time.monotonic()
        wanted = self.ledger.wanted(whole + AGREED)
        while True:
            asked = time.monotonic()
            wrong = [one for address in SERVERS for one in self.ledger.check(address, wanted)]
            if not wrong or asked > whole + AGREED:
                break
            time.sleep(1)
        self.assertEqual((wrong[:5], self.ledger.violations[:5]), ([], []))
        self.assertTrue(wanted)
        lab.timed("all servers are right after they have met again", asked - whole, 5)
        print(f"{what}: {self.ledger.acks} acknowledged ({self.ledger.weak} by fewer than the "
              f"quorum, {self.ledger.failed} not), {self.ledger.reads} reads "
              f"({self.ledger.failed_reads} failed), {len(wanted)} records looked for at each "
              "server: 0 lost, 0 invented, 0 served after their end", file=sys.stderr)

    def draw_fault(self):
        rng = self.rng
        some = rng.sample(SERVERS, rng.choice((1, 2)))
        rest = [a for a in SERVERS if a not in some]
        a, b = rng.sample(SERVERS, 2)
        return rng.choice((
            ("split", nemesis.cut(nemesis.between(some, rest)), ()),
            ("one way", nemesis.one_way(nemesis.between(some, rest)), ()),
            ("deaf", nemesis.one_way(nemesis.between(rest, some)), ()),
            ("one link", nemesis.cut([(a, b)]), ()),
            ("half a link", nemesis.one_way([(a, b)]), ()),
            ("loss", nemesis.loss(20, SERVERS), ()),
            ("duplicates", [], nemesis.duplicates(30, SERVERS)),
            ("shattered", nemesis.cut([(x, y) for x in SERVERS for y in SERVERS if x < y]), ()),
        ))

    def test_partitions(self):
        """The first fault splits the cluster until each part goes on alone."""
        self.ledger.start()
        self.let_work(0, 0)
        hit, some = collections.Counter(), self.rng.sample(SERVERS, 2)
        split = nemesis.cut(nemesis.between(some, [a for a in SERVERS if a not in some]))
        for cycle in range(CYCLES):
            name, drops, egress = self.draw_fault() if cycle else ("split", split, ())
            nemesis.rules(drops, egress)
            if not cycle:
                self.wait_dead(some)
            self.let_work(1, 5)
            hit[name] += lab.wait_for(nemesis.counted, "the fault hits something")
            nemesis.heal()
            self.let_work(0.5, 4)
        self.verdict(f"{CYCLES} cuts, which hit so many datagrams: {dict(hit)}")

    def test_kills(self):
        """One server after the other is killed, and comes back with an empty disk. The next one is
        killed only when the others have made new copies."""
        self.ledger.start()
        for kill in range(KILLS):
            self.let_work(4, 4)
            victim = self.rng.choice(self.fleet.alive())
            victim.kill()
            if not kill:
                self.wait_dead([victim.address])
            self.let_work(0.3, 4)
            self.fleet.servers.remove(victim)
            victim.end()
            self.fleet.add(address=victim.address)
            self.fleet.wait_members(5)
        self.let_work(0, 4)
        self.verdict(f"{KILLS} kills")
        if lab.TIMING:
            self.assertEqual((self.ledger.failed, self.ledger.failed_reads), (0, 0))


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main(timed_cases=["Nemesis"])
