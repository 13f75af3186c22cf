# SPDX-License-Identifier: BSD-2-Clause
"""One of five servers is killed at random moments, and comes back. No request may fail that is
tried three times: neither from a client that sends bytes, nor from dht, which finds another server
by itself. A server that has just come back must not give wrong answers.

DHT_KILLS sets how often (1, under stress 3). The benchmark gives clients only three tries of a
second each, and the servers quick timeouts. Otherwise all are patient.
"""
import collections
import itertools
import math
import random
import sys
import threading
import time
import unittest

import fleet
import lab
import raw
import seeded

KILLS = lab.size(3 if lab.TIMING else 1, 3, "DHT_KILLS")
TIMES = fleet.QUICK if lab.TIMING else fleet.BRISK
SERVERS, TIMEOUT = 3, 1.0  # for each request: how many servers are asked, and for how long
TRIES = SERVERS if lab.TIMING else lab.PATIENCE
RUNS, AGAIN = 3, 0.2  # how often dht is run, and the seconds between that
PAUSE = lab.size(0.01, 0.002)  # seconds between requests
KNOWN = 200
FIND_S = 0.7  # MEMBER_FIND_MS: after this a starting server works without the seeds that are silent


def told(tries):
    """How many requests took how many tries, as "1: 20, 2: 3"."""
    return ", ".join(f"{n}: {tries[n]}" for n in sorted(tries))


class Bytes(threading.Thread):
    """Looks up known records, and announces new ones and looks them up. Each try is at another
    server."""

    def __init__(self, test, seed):
        super().__init__(daemon=True)
        self.test, self.rng = test, random.Random(seed)
        self.tries, self.silent = collections.Counter(), 0
        self.faults, self.wrong, self.slowest = [], [], 0
        self.clients = {a: lab.Client(a) for a in test.addresses}

    def ask(self, what, make, good):
        """Makes one request. good: whether an answer is right. Returns the server that gave it."""
        transaction, start, said = raw.txid(), time.monotonic(), []
        order = self.rng.sample(self.test.addresses, SERVERS)
        for n, address in zip(range(1, TRIES + 1), itertools.cycle(order)):
            answer = self.once(self.clients[address], make(transaction), transaction)
            if answer and good(answer, transaction):
                self.tries[n] += 1
                self.slowest = max(self.slowest, time.monotonic() - start)
                return address
            said.append((address, answer and answer[11:].hex()))
            self.silent += answer is None
            # A server gives up on owners that stall, and then answers with what it has.
            hasty = lab.TIMING or time.monotonic() - start < 0.9 * fleet.READ_S
            if answer and hasty and not self.test.may_have_given_up([address], start):
                self.wrong.append(f"{what}: {said}, {time.monotonic() - start:.2f} s, "
                                  f"{self.test.dead} is dead")
        self.faults.append(f"{what}: {said}, {self.test.dead} is dead")
        return None

    @staticmethod
    def once(client, request, transaction):
        """The answer, or None when there is none in time."""
        end = time.monotonic() + TIMEOUT
        try:
            client.send(request)
            while (left := end - time.monotonic()) > 0:
                answer = client.receive(left)
                if answer and answer[3:11] == transaction:
                    return answer
        except OSError:  # its port is closed
            pass
        return None

    def look_up(self, key):
        self.ask(f"lookup {key.hex()}", lambda t: raw.lookup(t, [key]),
                 lambda a, t: a[0] == raw.PROVIDERS and raw.sections_of(a, t)[0].total == 1)

    def run(self):
        while not self.test.stopping.wait(PAUSE):
            self.look_up(self.rng.choice(self.test.known))
            if self.rng.random() < 0.3:
                key, start = self.rng.randbytes(32), time.monotonic()
                by = self.ask(f"announce {key.hex()}",
                              lambda t, key=key: raw.announce(t, [key], "192.0.2.7", 80),
                              lambda a, t: a[0] == raw.DONE and raw.done_of(a, t)[1] == [0])
                if not self.test.may_have_given_up([by], start):
                    self.look_up(key)
        for client in self.clients.values():
            client.close()


class Program(threading.Thread):
    """Runs dht, with three of the servers in random order each time."""

    def __init__(self, test, seed):
        super().__init__(daemon=True)
        self.test, self.rng = test, random.Random(seed)
        self.tries, self.faults, self.wrong, self.slowest = collections.Counter(), [], [], 0

    def dht(self, *arguments):
        """Returns the servers that it was given, if it has succeeded."""
        start, said = time.monotonic(), []
        patience = () if lab.TIMING else ("--tries", "30")
        for n in range(1, RUNS + 1):
            servers = self.rng.sample(self.test.addresses, SERVERS)
            command = ("-S", ",".join(servers), *patience, *arguments)
            run = fleet.read(lambda command=command: lab.dht(*command),
                             lambda run: run.returncode == 0)
            if run.returncode == 0:
                self.tries[n] += 1
                self.slowest = max(self.slowest, time.monotonic() - start)
            if run.returncode == 0 or self.test.may_have_given_up(servers, start):
                return servers if run.returncode == 0 else None
            said.append((servers, run.returncode, run.stderr))
            self.wrong.append(f"dht {arguments}: {said}, {time.monotonic() - start:.2f} s, "
                              f"{self.test.dead} is dead")
            time.sleep(AGAIN)
        self.faults.append(f"dht {arguments}: {said}, {self.test.dead} is dead")
        return None

    def run(self):
        while not self.test.stopping.wait(20 * PAUSE):
            one = self.rng.randbytes(32).hex()
            self.dht("get", self.rng.choice(self.test.known).hex())
            start = time.monotonic()
            servers = self.dht("put", "--ip", "192.0.2.7", one)
            if servers and not self.test.may_have_given_up(servers, start):
                self.dht("get", one)


class Killed(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.fleet = fleet.Fleet(5, lab.merged(TIMES, {"cluster": {"repair_interval": "2s"}}))
        self.addCleanup(self.fleet.end)
        self.addresses = [s.address for s in self.fleet.servers]
        self.known = [seeded.data(32) for _ in range(KNOWN)]
        run = fleet.dht(self.fleet.servers[0], "put", "--ip", "192.0.2.7",
                        *[key.hex() for key in self.known])
        self.assertEqual(run.returncode, 0, run.stderr)
        self.dead = None
        self.starts = []  # of servers that came back: [address, started, has met all]
        self.stopping = threading.Event()

    def may_have_given_up(self, addresses, since):
        """Whether one of these servers may have been working without its seeds at some time after
        `since`. On a busy machine they may get no CPU for FIND_S."""
        return not lab.TIMING and any(
            address in addresses and met > max(since, started + 0.9 * FIND_S) and
            time.monotonic() > started + 0.9 * FIND_S for address, started, met in self.starts)

    def let_work(self, seconds):
        """Waits for so long, and until each client has made some requests."""
        def made(client):
            return sum(client.tries.copy().values()) + len(client.faults)

        before = {client: made(client) for client in self.clients}
        time.sleep(seconds)
        lab.wait_for(lambda: all(made(c) >= n + 3 for c, n in before.items()), "all are at work")

    def kill_one(self):
        """Kills a server at a random moment, and starts it again. Waits until the cluster is
        complete, so that the next one can be killed."""
        self.let_work(self.rng.uniform(0, 1))
        victim = self.rng.choice(self.fleet.servers)
        self.dead = victim.address
        victim.kill()
        self.let_work(self.rng.uniform(0, 4 if KILLS > 1 else 1))
        self.fleet.servers.remove(victim)
        victim.end()
        self.starts.append([victim.address, time.monotonic(), math.inf])
        self.fleet.add(address=victim.address)
        self.fleet.wait_members(5)
        self.starts[-1][2] = time.monotonic()
        self.let_work(0)
        self.dead = None

    def test_no_request_fails(self):
        clients = [kind(self, self.rng.randrange(2**32)) for kind in (Bytes, Bytes, Program)]
        self.clients = clients
        for client in clients:
            client.start()
        try:
            for _ in range(KILLS):
                self.kill_one()
        finally:
            self.stopping.set()
            for client in clients:
                client.join(2 * lab.PATIENCE)
        *bare, program = clients
        tries = sum((c.tries for c in bare), collections.Counter())
        silent, wrong = sum(c.silent for c in bare), sum((c.wrong for c in bare), [])
        print(f"{KILLS} kills: {tries.total()} requests took {told(tries)} tries (of those that "
              f"failed {silent} were not answered, {len(wrong)} not as they should "
              f"be), the slowest took {max(c.slowest for c in bare):.2f} s; "
              f"{program.tries.total()} of dht took {told(program.tries)} runs, the slowest took "
              f"{program.slowest:.2f} s", file=sys.stderr)
        self.assertEqual([fault for client in clients for fault in client.faults], [])
        lab.timed("the slowest request", max(c.slowest for c in bare), SERVERS * TIMEOUT)
        self.assertEqual((wrong + program.wrong, set(program.tries)), ([], {1}))


if __name__ == "__main__":
    lab.main()
