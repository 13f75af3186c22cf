# SPDX-License-Identifier: BSD-2-Clause
"""A firewall closes ports between one of three servers and one or both of the others.

Each server must name the port, and all must be well when it is open again. The benchmark has the
default timeouts, and checks that each server comes to one opinion soon, and keeps it. The cases run
at the same time, each with three servers of its own.
"""
import re
import time
import unittest

import fleet
import lab
import nemesis

DROP_AFTER = 10  # seconds, as by default
USUAL = {"listen": {"workers": 1}, "cluster": {"suspect_after": "5s", "drop_after": "10s"}}
SETTINGS = lab.merged(USUAL if lab.TIMING else fleet.QUICK, {"storage": {"mode": "off"}})
PEER, KEEP_ALIVE = fleet.PEER, fleet.KEEP_ALIVE
NO_NETWORK = None

MISSED = "{c} does not answer this server at port 8471/udp"
MISSES = "gets no answer from port 8471/udp of this server"
NEITHER = "do not hear each other at port 8469/udp"
HALF = ("is heard, but does not hear this server (does a firewall there close ports 8471 and "
        "8469/udp?)")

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
if not (lab.STRESS or lab.TIMING):  # each text, and each set of ports
    CASES = [CASES[n] for n in (0, 3, 5, 8, 9, 10)]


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

        def is_said():
            if not any(text in reason for reason in fleet.status(by)["reasons"]):
                return False
            return ("port" not in text or
                    text in lab.dhtctl("-s", by.folder / "control", "peers").stderr)

        with lab.within(f"{by.address} names the fault", DROP_AFTER):
            lab.wait_for(is_said, f"{case}: {text}")

    def logged(self, case, server, others):
        """Yields (server, text, how often its log must have that)."""
        for s in (server, *others):
            yield s, "degraded: ", 1
            yield s, "healthy again", 1
        for other in others:
            for text in ("is dead: no server can reach it", "is reachable again"):
                yield other, f"{server.address}:{PEER} {text}", int(not case[0])

    def count(self, server, text):
        return sum(text in line for line in server.lines[self.marks[server]:])

    def test_each(self):
        self.marks = {s: len(s.lines) for made in self.fleets for s in made.servers}
        nemesis.rules([rule for (ports, way, *_), server, others in self.concerned()
                       for rule in closed(server, others, ports, way)])
        since = time.monotonic()
        if lab.TIMING:
            time.sleep(DROP_AFTER + 2)
        logged = [one for concerned in self.concerned() for one in self.logged(*concerned)]
        for case, server, others in self.concerned():
            for other in others:
                self.said(case, server, other, case[3])
            self.said(case, server, server, case[4])
        self.wait_logged(one for one in logged if "again" not in one[1])
        if lab.TIMING:
            time.sleep(max(0, since + 2.5 * DROP_AFTER - time.monotonic()))
        nemesis.heal()
        for s in self.marks:
            with lab.within(f"{s.address} is healthy again", 15):
                lab.wait_for(lambda s=s: is_healthy(s), f"{s.address} is healthy again")
        self.wait_logged(logged)
        if lab.TIMING:
            self.nobody_has_wavered(logged)

    def wait_logged(self, logged):
        for server, text, times in logged:
            if times:
                server.wait_line(re.escape(text), self.marks[server])

    def nobody_has_wavered(self, logged):
        time.sleep(5)  # so that they could change their minds
        for server, text, times in logged:
            self.assertEqual(self.count(server, text), times, (text, server.log()))
        for case, server, others in self.concerned():
            for other in others:
                self.assertEqual(self.count(other, f"{server.address}:{PEER} does not answer, and"),
                                 not case[0], (case, other.log()))


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main()
