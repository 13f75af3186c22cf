# SPDX-License-Identifier: BSD-2-Clause
"""A firewall closes ports between one of three servers and one or both of the others.

Within cluster.drop_after each server must come to one opinion of it, keep that, and name the port.
When the port is open again, all must be well within seconds. The cases run at the same time, each
with three servers of its own.
"""
import contextlib
import time
import unittest

import fleet
import lab
import nemesis

DROP_AFTER = 10  # seconds, as by default
SETTINGS = {"listen": {"workers": 1}, "storage": {"mode": "off"}}
PEER, KEEP_ALIVE = fleet.PEER, fleet.KEEP_ALIVE
NO_NETWORK = None

MISSED = "{c} does not answer this server at port 8471/udp"
MISSES = "gets no answer from port 8471/udp of this server"
NEITHER = "do not hear each other at port 8472/udp"
HALF = ("is heard, but does not hear this server (does a firewall there close ports 8471 and "
        "8472/udp?)")

# The closed ports (none: all), for datagrams to ("in") or from ("out") the third server, and the
# number of other servers that this affects. Then what those say, and what the third server says
# itself.
CASES = (
    ((PEER,), "in", 2, MISSED, MISSES),
    ((PEER,), "in", 1, MISSED, MISSES),
    ((PEER,), "out", 2, MISSES, "does not answer this server at port 8471/udp"),
    ((PEER,), "out", 1, MISSES, "does not answer this server at port 8471/udp"),
    ((KEEP_ALIVE,), "in", 2, NEITHER, NEITHER),
    ((KEEP_ALIVE,), "in", 1, NEITHER, NEITHER),
    ((KEEP_ALIVE,), "out", 2, NEITHER, NEITHER),
    ((KEEP_ALIVE,), "out", 1, NEITHER, NEITHER),
    ((PEER, KEEP_ALIVE), "in", 2, HALF, NEITHER),
    ((), "in", 2, HALF, "this server hears no other"),
    ((), "out", 2, "{c}:8471 has been dead since", HALF),
)


def closed(server, others, ports, way):
    """The rules of the firewall."""
    where = f"udp dport {{ {', '.join(map(str, ports))} }}" if ports else "meta l4proto udp"
    pairs = [(o.address, server.address) if way == "in" else (server.address, o.address)
             for o in others]
    return [f"ip saddr {a} ip daddr {b} {where} counter drop" for a, b in pairs]


def is_healthy(server):
    return fleet.status(server)["health"] == "healthy"


class Ports(unittest.TestCase):
    def setUp(self):
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        nemesis.heal()
        self.fleets = []
        for _ in CASES:
            made = fleet.Fleet(0, SETTINGS)
            self.addCleanup(made.end)
            self.fleets.append(made)
            for _ in range(3):
                made.add()
        for made in self.fleets:
            made.wait_members(3)
            for s in made.servers:
                lab.wait_for(lambda s=s: is_healthy(s), f"{s.address} is healthy")

    def concerned(self):
        """Yields each case with its third server, and the others that are cut off from it."""
        for case, made in zip(CASES, self.fleets):
            yield case, made.servers[2], made.servers[:case[2]]

    def said(self, case, server, by, text):
        """Checks that status and peers have this text."""
        text = text.format(c=server.address)
        # A server that had no processor for a while counts the silence of the others anew.
        with contextlib.suppress(AssertionError):
            lab.wait_for(lambda: any(text in reason for reason in fleet.status(by)["reasons"]),
                         text, DROP_AFTER)
        reasons = fleet.status(by)["reasons"]
        self.assertTrue(any(text in reason for reason in reasons), (case, text, reasons))
        if "firewall" in text or "port" in text:
            shown = lab.dhtctl("-s", by.folder / "control", "peers")
            self.assertIn(text, shown.stderr, case)

    def count(self, case, server, lines, text, expected):
        found = [line for line in lines if text in line]
        self.assertEqual(len(found), expected, (case, server.address, text, lines))

    def test_each(self):
        marks = {s.address: len(s.lines) for made in self.fleets for s in made.servers}
        nemesis.rules([rule for (ports, way, *_), server, others in self.concerned()
                       for rule in closed(server, others, ports, way)])
        since = time.monotonic()
        time.sleep(DROP_AFTER + 2)
        for case, server, others in self.concerned():
            for other in others:
                self.said(case, server, other, case[3])
            self.said(case, server, server, case[4])
        time.sleep(max(0, since + 2.5 * DROP_AFTER - time.monotonic()))
        nemesis.heal()
        for made in self.fleets:
            for s in made.servers:
                lab.wait_for(lambda s=s: is_healthy(s), f"{s.address} is healthy again", 15)
        time.sleep(5)  # until the log has it
        for case, server, others in self.concerned():
            dead = not case[0]
            for s in (server, *others):
                lines = s.lines[marks[s.address]:]
                self.count(case, s, lines, "degraded: ", 1)
                self.count(case, s, lines, "healthy again", 1)
            for other in others:
                lines = [line for line in other.lines[marks[other.address]:]
                         if f"{server.address}:{PEER} " in line]
                self.count(case, other, lines, "does not answer, and", dead)
                self.count(case, other, lines, "is dead: nobody hears it", dead)
                self.count(case, other, lines, "is heard again", dead)


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main()
