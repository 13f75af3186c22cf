# SPDX-License-Identifier: BSD-2-Clause
"""A client that watches at one server is told of what is announced at any, whichever of the others
restart."""
import collections
import time
import unittest

import fleet
import lab
import raw

V4 = "192.0.2.1"
SERVERS = 5  # three of them own a hash
MANY = lab.size(40, 120)  # hashes
QUIET = lab.size(0.1, 0.5)  # seconds in which an event could come a second time
EACH = 20   # hashes in one request


class Watcher:
    """A client that watches hashes, or wants them, and remembers what it is told."""

    def __init__(self, server, keys, want=False):
        self.client, self.keys = lab.Client(server.address), keys
        self.told = collections.defaultdict(dict)  # by hash, then by transaction and number
        if want:
            for key in keys:
                self.client.send(raw.want(key))
            return
        for at in range(0, len(keys), EACH):
            some, transaction = keys[at:at + EACH], raw.txid()
            ttl, statuses = raw.done_of(
                self.client.ask(raw.watch(transaction, some, 600)), transaction)
            # Status 1: a busy machine was late. Events may then be late too, but they must come.
            assert (ttl, len(statuses)) == (600, len(some)) and max(statuses) <= 1, statuses

    def hear(self, seconds):
        """Reads one datagram. Returns whether there was any."""
        datagram = self.client.receive(seconds)
        if datagram and datagram[0] == raw.EVENT:
            event = raw.event_of(datagram)
            self.client.send(raw.seen(event.txid, event.seq))
            self.told[event.hash][event.txid, event.seq] = event.kind
        return datagram is not None

    def kinds(self, key):
        """The kinds of the events that came for a hash, in order."""
        return [kind for _, kind in sorted(self.told[key].items())]

    def wait(self, kinds, keys=None, quiet=QUIET):
        """Waits until every hash has had these events. None may come twice."""
        keys = keys or self.keys
        with lab.within("the events have come", 30):
            while any(len(self.kinds(key)) < len(kinds) for key in keys):
                if not self.hear(lab.PATIENCE):
                    break
        while self.hear(quiet):
            pass
        wrong = {key.hex(): self.kinds(key) for key in keys if self.kinds(key) != kinds}
        assert not wrong, f"{len(wrong)} of {len(keys)}: {list(wrong.items())[:3]}"

    def wait_haves(self):
        """Waits until each want was answered."""
        for left in range(len(self.keys), 0, -1):
            answer = self.client.receive()
            assert answer == raw.have(V4), f"{left} of {len(self.keys)} wants: {answer}"


def change(server, build, keys, *more):
    """Announces or withdraws many hashes. Repeats that for those without a quorum, as other servers
    come and go."""
    end = time.monotonic() + lab.PATIENCE
    with lab.Client(server.address) as client:
        while keys and time.monotonic() < end:
            some, transaction = keys[:EACH], raw.txid()
            answer = client.ask(build(transaction, some, V4, 80, *more))
            statuses = raw.done_of(answer, transaction)[1]
            keys = keys[EACH:] + [key for key, status in zip(some, statuses) if status != 0]
    assert not keys, f"{len(keys)} without a quorum"


class Watched(unittest.TestCase):
    def setUp(self):
        self.fleet = fleet.Fleet(SERVERS, fleet.BRISK)
        self.addCleanup(self.fleet.end)

    def again(self, server):
        """Starts a server that has ended, with its old disk."""
        at = self.fleet.servers.index(server)
        self.addCleanup(server.end)
        self.fleet.servers[at] = lab.Server(server.settings)
        return self.fleet.servers[at]

    def watch(self):
        """Adds a client that watches at the first server, and one that wants."""
        first = self.fleet.servers[0]
        watcher = Watcher(first, [lab.fresh_hash() for _ in range(MANY)])
        wanter = Watcher(first, [lab.fresh_hash() for _ in range(MANY)], want=True)
        self.addCleanup(watcher.client.close)
        self.addCleanup(wanter.client.close)
        return watcher, wanter

    def check(self, watcher, wanter, at):
        """Checks that both clients are told of all changes that are made at a server from now
        on."""
        with lab.Client(at.address) as client:
            for key in wanter.keys:
                client.send(raw.put(V4, key))
        change(at, raw.announce, watcher.keys, 600)
        watcher.wait([raw.APPEARED])
        wanter.wait_haves()
        change(self.fleet.servers[1], raw.withdraw, watcher.keys)
        watcher.wait([raw.APPEARED, raw.WITHDRAWN])

    def test_at_once(self):
        """Hashes are announced as soon as the watch was acknowledged."""
        rng, watchers = lab.rng(), []
        for _ in range(lab.size(10, 40)):
            here, there = rng.sample(self.fleet.servers, 2)
            watchers.append(Watcher(here, [lab.fresh_hash() for _ in range(10)]))
            self.addCleanup(watchers[-1].client.close)
            change(there, raw.announce, watchers[-1].keys, 600)
            watchers[-1].wait([raw.APPEARED], quiet=0)
        for watcher in reversed(watchers):
            watcher.wait([raw.APPEARED], quiet=QUIET if watcher is watchers[-1] else 0)

    def test_others_restart_in_turn(self):
        watcher, wanter = self.watch()
        for server in self.fleet.servers[1:]:
            server.stop()
            last = self.again(server)
        self.check(watcher, wanter, last)

    def test_changes_while_others_restart_in_turn(self):
        """Records are announced while each server is away, and at each as soon as it is back. They
        are withdrawn after that."""
        watcher, before = self.watch()[0], []
        for n, server in enumerate(self.fleet.servers[1:]):
            first, second = (watcher.keys[at::2 * (SERVERS - 1)] for at in (2 * n, 2 * n + 1))
            server.stop()
            change(self.fleet.servers[0], raw.announce, first, 600)
            change(self.fleet.servers[0], raw.withdraw, before)
            change(self.again(server), raw.announce, second, 600)
            before = first + second
            # The watcher's server may have owned some of them until now, and be told late.
            watcher.wait([raw.APPEARED], keys=before)
        change(self.fleet.servers[0], raw.withdraw, before)
        watcher.wait([raw.APPEARED, raw.WITHDRAWN])

    def test_others_die_at_once(self):
        watcher, wanter = self.watch()
        others = self.fleet.servers[1:]
        for server in others:
            server.kill()
        for server in others:
            last = self.again(server)
        self.check(watcher, wanter, last)


if __name__ == "__main__":
    lab.main(timed_cases=["Watched.test_others_die_at_once"])
