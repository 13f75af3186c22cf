# SPDX-License-Identifier: BSD-2-Clause
"""WATCH: the server sends an EVENT for each change, in the order of SEQ, and repeats it until
SEEN."""
import time

import lab
import raw

V4 = "192.0.2.1"


class Watch(lab.LabTest):
    def setUp(self):
        # (transaction, seq) of the events that got a SEEN. If that was late, the server has
        # repeated the event meanwhile.
        self.seen = set()

    def start(self, client, keys, duration=600):
        transaction = raw.txid()
        found = client.answers(raw.watch(transaction, keys, duration))
        ttl, statuses = raw.done_of(found[0], transaction)
        self.assertEqual(statuses, [0] * len(keys))
        return transaction, ttl, [raw.event_of(one) for one in found[1:]]

    def event(self, client, transaction):
        datagram = client.receive()
        self.assertIsNotNone(datagram, "no event")
        event = raw.event_of(datagram)
        self.assertEqual(event.txid, transaction)
        return event

    def seen_event(self, client, transaction):
        """Waits for the next new event, and answers it with SEEN."""
        event = self.event(client, transaction)
        while event[:2] in self.seen:
            event = self.event(client, transaction)
        client.send(raw.seen(transaction, event.seq))
        self.seen.add(event[:2])
        return event

    def news(self, client):
        """The new events that have come until the server has read all that the client sent."""
        return [one for one in map(raw.event_of, client.answers()) if one[:2] not in self.seen]

    def nothing_else_comes(self, client, copies):
        """Nothing comes before so many copies of a new event, which take 0, 1 and 3 seconds."""
        key = lab.fresh_hash()
        transaction, _, early = self.start(client, [key])
        self.assertEqual(early, [])
        client.send(raw.put(V4, key))
        for _ in range(copies):
            event = self.event(client, transaction)
        client.send(raw.seen(transaction, event.seq))

    def test_the_three_kinds_in_order(self):
        client, other, key = self.client(), self.client(), lab.fresh_hash()
        transaction, ttl, _ = self.start(client, [key])
        self.assertEqual(ttl, 600)
        start = time.monotonic()
        other.ask(raw.announce(raw.txid(), [key], V4, 80, 600))
        event = self.seen_event(client, transaction)
        self.assertEqual((event.seq, event.kind, event.hash), (1, raw.APPEARED, key))
        self.assertEqual((event.provider.ip, event.provider.port), (V4, 80))
        self.assert_left(event.provider.ttl, 600, start)
        other.ask(raw.announce(raw.txid(), [key], V4, 80, 1200))
        self.assertEqual(self.news(client), [], "a refresh is not a change")
        other.ask(raw.withdraw(raw.txid(), [key], V4, 80))
        event = self.seen_event(client, transaction)
        self.assertEqual((event.seq, event.kind, event.provider.port), (2, raw.WITHDRAWN, 80))
        other.ask(raw.announce(raw.txid(), [key], V4, 81, 1))
        self.assertEqual(self.seen_event(client, transaction)[1:3], (3, raw.APPEARED))
        start = time.monotonic()
        event = self.seen_event(client, transaction)
        self.assertEqual((event.seq, event.kind, event.provider.port), (4, raw.EXPIRED, 81))
        lab.timed("a record of one second is reported as expired", time.monotonic() - start, 8)
        self.assertEqual(self.news(client), [])
        self.nothing_else_comes(client, 2)

    def test_who_is_there_already(self):
        client, key = self.client(), lab.fresh_hash()
        client.ask(raw.announce(raw.txid(), [key], V4, 80))
        transaction, _, events = self.start(client, [key])
        client.send(raw.put("192.0.2.2", key))
        more = self.seen_event(client, transaction)
        # The protocol promises changes. The server may also report providers that are there
        # already.
        for event in events:
            self.assertEqual((event.kind, event.provider.ip), (raw.APPEARED, V4))
        self.assertEqual(more.seq, len(events) + 1)

    def test_sent_again_until_seen(self):
        """It is sent four times, and each pause is twice the last."""
        client, key = self.client(), lab.fresh_hash()
        transaction, _, _ = self.start(client, [key])
        start = time.monotonic()
        self.client().send(raw.put(V4, key))
        times = []
        for due in (0, 1, 1 + 2, 1 + 2 + 4):
            event = self.event(client, transaction)
            self.assertEqual((event.seq, event.kind), (1, raw.APPEARED))
            times.append(time.monotonic() - start)
            self.assertGreater(times[-1], due - 0.05)
        for earlier, later, planned in zip(times, times[1:], (1, 2, 4)):
            lab.timed(f"an event's pause of {planned} s", later - earlier, 1.7 * planned)
        if lab.STRESS:
            self.assertIsNone(client.receive(9), "a fifth copy")

    def test_seen_stops_it(self):
        client, key = self.client(), lab.fresh_hash()
        transaction, _, _ = self.start(client, [key])
        self.client().send(raw.put(V4, key))
        first = self.event(client, transaction)
        second = self.event(client, transaction)
        self.assertEqual(first.seq, second.seq)
        client.send(raw.seen(transaction, first.seq + 1))
        client.send(raw.seen(raw.txid(), first.seq))
        client.send(raw.seen(transaction, first.seq))
        self.seen.add(first[:2])
        self.assertEqual(self.news(client), [])
        self.nothing_else_comes(client, 3)

    def test_several_hashes(self):
        client, other = self.client(), self.client()
        keys = [lab.fresh_hash() for _ in range(5)]
        transaction, _, _ = self.start(client, keys)
        for key in reversed(keys):
            other.answers(raw.put(V4, key), raw.put(V4, lab.fresh_hash()))
        events = [self.seen_event(client, transaction) for _ in keys]
        self.assertEqual([event.seq for event in events], [1, 2, 3, 4, 5])
        self.assertEqual([event.hash for event in events], keys[::-1])

    def test_the_end_of_many(self):
        """Nothing else happens meanwhile, so the server has to look at its clock by itself."""
        client, other = self.client(), self.client()
        keys = {lab.fresh_hash() for _ in range(30)}
        transaction, _, _ = self.start(client, list(keys))
        other.ask(raw.announce(raw.txid(), list(keys), V4, 80, 1))
        start = time.monotonic()
        ended = set()
        while ended != keys:
            event = self.seen_event(client, transaction)
            if event.kind == raw.EXPIRED:
                ended.add(event.hash)
        lab.timed("30 records of one second are reported as expired", time.monotonic() - start, 10)

    def test_stop(self):
        client, other = self.client(), self.client()
        keys = [lab.fresh_hash(), lab.fresh_hash()]
        transaction, _, _ = self.start(client, keys)
        self.start(client, keys[:1], 0)
        other.answers(*[raw.put(V4, key) for key in keys])
        event = self.seen_event(client, transaction)
        self.assertEqual(event.hash, keys[1], "the first one's watch was stopped")
        self.assertEqual(self.news(client), [])

    def test_duration(self):
        client, key = self.client(), lab.fresh_hash()
        self.start(client, [key], 1)
        time.sleep(1.3)  # the watch's life
        self.client().answers(raw.put(V4, key))
        self.nothing_else_comes(client, 1)

    def test_a_stranger_stops_nothing(self):
        client, stranger, key = self.client(), self.client(), lab.fresh_hash()
        transaction, _, _ = self.start(client, [key])
        self.start(stranger, [key], 0)
        self.client().send(raw.put(V4, key))
        event = self.event(client, transaction)
        stranger.answers(raw.seen(transaction, event.seq))
        again = self.event(client, transaction)
        self.assertEqual(again[:4], event[:4], "another's SEEN counted")
        client.send(raw.seen(transaction, event.seq))

    def test_its_server_stops(self):
        """The server tells watching clients to ask elsewhere."""
        server = lab.Server()
        self.addCleanup(server.end)
        with lab.Client(server.address) as client:
            transaction, _, _ = self.start(client, [lab.fresh_hash(), lab.fresh_hash()])
            server.stop()
            self.assertEqual(raw.error_of(client.receive(), transaction)[0], raw.SHUTTING_DOWN)


if __name__ == "__main__":
    lab.main()
