# SPDX-License-Identifier: BSD-2-Clause
"""One of five servers is stopped until the others take it for dead, or gets hardly any processor
time. It must then not accuse any other server.

That it accuses nobody is a promise about time, as the others may be slow too. So the servers are
patient, except in the benchmark and with DHT_FROZEN. That sets for how many seconds a server is
frozen (4); from 20 on the servers have the default times. DHT_STOPS sets how often a server is
stopped for so short a time that nobody should notice (2, under stress 5).
"""
import collections
import contextlib
import os
import pathlib
import signal
import sys
import threading
import time
import unittest

import fleet
import kept
import lab
import raw
import seeded

STRICT = lab.TIMING or "DHT_FROZEN" in os.environ
SECONDS = lab.size(4 if STRICT else 0, 4.0, "DHT_FROZEN")
STOPS = lab.size(5 if STRICT else 2, 5, "DHT_STOPS")
SHORT = 3 if SECONDS >= 20 else 0.6  # seconds: three fifths of suspect_after
BACK = 5  # seconds after which nobody may notice any longer
USUAL = {"listen": {"workers": 1}, "cluster": {"suspect_after": "5s", "drop_after": "10s"}}
TIMES = fleet.BRISK if not STRICT else USUAL if SECONDS >= 20 else fleet.QUICK
SHARE = 0.02  # of a processor
PERIOD_US = 100000
RECORDS = lab.size(100, 500)
REQUESTS = 200  # at least, beside a starved server


class Witness:
    """What each server has said of the others since this object was made, and how many it has
    accused."""

    def __init__(self, servers):
        self.since = {s: (len(s.lines), self.verdicts(s)) for s in servers}

    @staticmethod
    def verdicts(server):
        found = fleet.stats(server)["cluster"]
        return found["suspicions"], found["deaths"]

    def accused(self, server):
        """({address: lines of the log}, suspicions, deaths), the numbers from the server's
        counters."""
        lines, before = self.since[server]
        said = {}
        for line in [line for line in server.lines[lines:] if line]:
            if "does not answer" in line or "is dead" in line:
                said.setdefault(line.split(":8471")[0].split()[-1], []).append(line)
        now = self.verdicts(server)
        return said, now[0] - before[0], now[1] - before[1]


class Throttle:
    """A control group with little processor time, of cgroup v1 or v2. close() removes it."""

    def __init__(self, process, share):
        base, files = self.find()
        self.folder = base / f"dht-test-{os.getpid()}"
        self.folder.mkdir()
        try:
            for name, text in files(int(share * PERIOD_US)):
                (self.folder / name).write_text(text)
            (self.folder / "cgroup.procs").write_text(str(process.pid))
        except OSError:
            self.close()
            raise
        self.process, self.base = process, base

    @staticmethod
    def find():
        root = pathlib.Path("/sys/fs/cgroup")
        controllers = root / "cgroup.controllers"
        if controllers.exists() and "cpu" in controllers.read_text().split():
            return root, lambda quota: [("cpu.max", f"{quota} {PERIOD_US}")]
        for name in ("cpu", "cpu,cpuacct"):
            if (root / name / "cpu.cfs_quota_us").exists() or (root / name / "tasks").exists():
                return root / name, lambda quota: [("cpu.cfs_period_us", str(PERIOD_US)),
                                                   ("cpu.cfs_quota_us", str(quota))]
        raise FileNotFoundError("no cpu controller")

    def throttled(self):
        rows = (self.folder / "cpu.stat").read_text().split()
        return int(rows[rows.index("nr_throttled") + 1])

    def close(self):
        with contextlib.suppress(OSError, AttributeError):
            (self.base / "cgroup.procs").write_text(str(self.process.pid))
        with contextlib.suppress(OSError):
            self.folder.rmdir()


class Frozen(unittest.TestCase):
    def setUp(self):
        self.fleet = fleet.Fleet(5, TIMES)
        self.addCleanup(self.fleet.end)
        *self.others, self.victim = self.fleet.servers
        self.witness = Witness(self.fleet.servers)

    def announce(self, servers, count=RECORDS):
        many = [seeded.data(32) for _ in range(count)]
        for i in range(0, count, 5):
            with lab.Client(servers[i % len(servers)].address) as client:
                self.assertEqual(kept.store(client, many[i:i + 5], 3600), 0)
        return many

    def missing(self, server, many):
        with lab.Client(server.address) as client:
            return len(many) - len(kept.found_of(client, many))

    def wait_back(self):
        with lab.within("it is back", BACK):
            lab.wait_for(self.is_back, "it is back")

    def healthy_accuse_only_the_victim(self):
        for s in self.others:
            said = self.witness.accused(s)[0]
            self.assertLessEqual(set(said), {self.victim.address}, said)

    def test_short_stops(self):
        rng = lab.rng()
        for _ in range(STOPS):
            server = rng.choice(self.fleet.servers)
            lab.suspend(server.process)
            time.sleep(SHORT)
            server.process.send_signal(signal.SIGCONT)
            time.sleep(rng.uniform(0, SHORT))
        self.wait_back()
        suspected, dead = map(sum, zip(*(self.witness.accused(s)[1:] for s in self.fleet.servers)))
        print(f"{STOPS} stops of {SHORT:g} s: {suspected} suspicions, {dead} held for dead",
              file=sys.stderr)
        self.assertEqual(dead, 0)

    def is_back(self):
        """Whether it is alive and settled for all others, and they for it."""
        for s in self.fleet.servers:
            seen = fleet.peers(s)
            if len(seen) != 4 or not all(p["state"] == "alive" and p["settled"]
                                         for p in seen.values()):
                return False
        return fleet.is_whole(self.victim, 5)

    def load(self, stop, result):
        """Sends lookups and some new records to the healthy servers, as fast as they answer. The
        victim gets as many lookups, but nobody waits for its answers."""
        known, n, rng = self.announce(self.others, 50), 0, lab.rng()
        clients = [lab.Client(s.address) for s in self.others]
        beside = lab.Client(self.victim.address)
        while not stop.is_set():
            n += 1
            beside.send(raw.lookup(raw.txid(), [known[n % 50]]))
            beside.receive(0)
            client, transaction = clients[n % 4], raw.txid()
            request = raw.lookup(transaction, [known[n % 50]])
            if n % 10 == 0:
                request = raw.announce(transaction, [rng.randbytes(32)], "192.0.2.7", 80)
            start = time.monotonic()
            client.send(request)
            answer = client.receive(2 if STRICT else lab.PATIENCE)
            result["slowest"] = max(result["slowest"], time.monotonic() - start)
            result["requests"] += 1
            if answer is None or answer[3:11] != transaction:
                result["failed"] += 1
                client.receive(2)
        for client in (*clients, beside):
            client.close()

    def seen_of_the_victim(self, is_enough):
        """How often the healthy servers saw it in each state, for SECONDS and until is_enough()."""
        end, seen = time.monotonic() + SECONDS, collections.Counter()

        def look():
            seen.update(fleet.state(s, self.victim.address) for s in self.others)
            return time.monotonic() > end and is_enough()

        lab.wait_for(look, "it has been starved", SECONDS + lab.PATIENCE)
        return dict(seen)

    def test_starved(self):
        try:
            throttle = Throttle(self.victim.process, SHARE)
        except OSError as error:
            self.skipTest(f"no control group for its processor time: {error}")
        self.addCleanup(throttle.close)
        stop, load = threading.Event(), {"requests": 0, "failed": 0, "slowest": 0}
        thread = threading.Thread(target=self.load, args=(stop, load))
        thread.start()
        try:
            seen = self.seen_of_the_victim(
                lambda: load["requests"] >= REQUESTS and throttle.throttled())
        finally:
            stop.set()
            thread.join()
        throttled = throttle.throttled()
        throttle.close()
        self.wait_back()
        self.healthy_accuse_only_the_victim()
        said, *counted = self.witness.accused(self.victim)
        print(f"{SHARE:.0%} of a processor for {SECONDS:g} s ({throttled} times without): seen as "
              f"{seen}; the healthy accused no healthy one; it suspected {counted[0]} and held "
              f"{counted[1]} for dead ({sorted(said)}); {load['requests']} requests at the "
              f"others, {load['failed']} failed, the slowest took {load['slowest']:.2f} s",
              file=sys.stderr)
        self.assertEqual(counted[1], 0)
        self.assertEqual(load["failed"], 0)

    def freeze(self):
        """Stops the victim until it is dead for all others. Returns what was announced
        meanwhile."""
        lab.suspend(self.victim.process)
        start = time.monotonic()
        try:
            if not STRICT:
                fleet.wait_dead(self.others, self.victim.address)
            time.sleep(SECONDS / 2)
            meanwhile = self.announce(self.others)
            time.sleep(max(0, start + SECONDS - time.monotonic()))
            with lab.within("it is dead for all", 15):
                lab.wait_for(lambda: all(fleet.state(s, self.victim.address) == "dead"
                                         for s in self.others), "it is dead for all")
        finally:
            self.victim.process.send_signal(signal.SIGCONT)
        return meanwhile

    def test_stopped(self):
        """The simulator's check `accusation` has the same in virtual time."""
        before = self.announce(self.others)
        with contextlib.nullcontext() if STRICT else fleet.quick(self.victim):
            meanwhile = self.freeze()
        woken = time.monotonic()
        missing = self.missing(self.victim, before), self.missing(self.victim, meanwhile)
        self.wait_back()
        back = time.monotonic() - woken
        if STRICT:
            time.sleep(SECONDS / 2)  # so that it could change its mind
            said, *counted = self.witness.accused(self.victim)
            self.assertEqual((said, counted), ({}, [0, 0]))
            self.healthy_accuse_only_the_victim()
            self.assertTrue(self.is_back())
        self.assertEqual(
            fleet.read(lambda: self.missing(self.victim, before + meanwhile), lambda n: n == 0), 0)
        print(f"stopped until it was dead for all others: back after {back:.2f} s; of {RECORDS} "
              f"records of before {missing[0]} and of as many of meanwhile {missing[1]} were not "
              "found at it at once, 0 later", file=sys.stderr)


if __name__ == "__main__":
    lab.main()
