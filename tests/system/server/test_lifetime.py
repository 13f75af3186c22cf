# SPDX-License-Identifier: BSD-2-Clause
"""Records end when they should and leave nothing behind, and clients that wait for one are told at
once."""
import statistics
import time

import fleet
import lab
import raw

V4 = "192.0.2.1"
MANY = lab.size(100000, 300000)
PER_DATAGRAM = 55  # hashes of 20 bytes
SLACK_KB = 4 * 1024  # of resident memory
SPARE = 1 << 20  # bytes that the table may keep free for later, however many records there were


class Records(lab.LabTest):
    settings = {"records": {"ttl": "2s"}}

    def test_gone_within_a_second(self):
        client = self.client()
        there, late = {}, 0
        for i in range(20):
            key, start = lab.fresh_hash(), time.monotonic()
            if i % 2:
                client.answers(raw.put(V4, key))
            else:
                client.ask(raw.announce(raw.txid(), [key], V4, ttl=2))
            there[key] = (start, time.monotonic())
        while there:
            for key, (earliest, latest) in list(there.items()):
                asked = time.monotonic()
                if client.ask(raw.get(key)) == raw.NOBODY:
                    self.assertGreater(time.monotonic(), earliest + 2, "gone before its time")
                    del there[key]
                else:
                    late = max(late, asked - latest - 2)
            self.assertLess(late, lab.PATIENCE, "it does not end")
            time.sleep(0.05)
        lab.timed("a record is still there after its end", late, 1)

    def test_a_refresh_lengthens(self):
        self.server = self.other_server()  # it remembers a life that was cut short
        client, key, later = self.client(), lab.fresh_hash(), lab.fresh_hash()
        for one, ttl in ((key, 1), (key, 3600), (later, 2)):
            client.ask(raw.announce(raw.txid(), [one], V4, ttl=ttl))
        lab.wait_for(lambda: client.ask(raw.get(later)) == raw.NOBODY, "the first life is over")
        self.assertEqual(client.ask(raw.get(key)), raw.have(V4))
        client.ask(raw.announce(raw.txid(), [key], V4, ttl=1))
        with lab.within("a life of a second", 1.3):
            lab.wait_for(lambda: client.ask(raw.get(key)) == raw.NOBODY, "shortened")

    def settled(self):
        stats = fleet.stats(self.server)
        return stats["records"] == 0 and stats["tombstones"] == 0 and stats

    def test_memory_comes_back(self):
        client = self.client()
        # Tables of a fixed size take memory when they are first used, so use them before measuring.
        list(client.ask_all(raw.announce(raw.txid(), [b"abc"], V4, ttl=1) for _ in range(10000)))
        start = time.monotonic()
        list(client.ask_all(self.announcements(MANY // 2, 1)))
        # So that the records are there together, however slow this machine is now.
        life = 3 + int(4 * (time.monotonic() - start))
        baseline = lab.wait_for(self.settled, "no records")
        resident, start = self.server.memory_kb(), time.monotonic()
        list(client.ask_all(self.announcements(MANY, life)))
        full, full_resident = self.server.stats(), self.server.memory_kb()
        if time.monotonic() - start < life - 1:  # none has ended yet
            self.assertEqual(full["records"], MANY)
            self.assertGreater(full["memoryBytes"], baseline["memoryBytes"] + MANY * 20)
        with lab.within("all records are gone", life + 10):
            after = lab.wait_for(self.settled, "all records expired")
        self.assertLessEqual(after["memoryBytes"], baseline["memoryBytes"] + SPARE)
        self.assertEqual(after["hashes"], 0)
        self.assertEqual(after["events"]["recordsExpired"] - baseline["events"]["recordsExpired"],
                         MANY)
        print(f"\nresident: {resident} KiB, {full_resident} KiB with {MANY} records, "
              f"{self.server.memory_kb()} KiB after")
        if not self.server.instrumented():
            enough = max(resident + SLACK_KB, (resident + full_resident) // 2)
            lab.wait_for(lambda: self.server.memory_kb() < enough,
                         "resident memory back")

    @staticmethod
    def announcements(count, ttl):
        for at in range(0, count, PER_DATAGRAM):
            some = min(PER_DATAGRAM, count - at)
            yield raw.announce(raw.txid(), [lab.fresh_hash() for _ in range(some)], V4, ttl=ttl)


class Wants(lab.LabTest):
    AT_MOST = 0.1  # seconds, for the median: a timer would make each answer late

    def test_a_want_before_the_put(self):
        waiter, putter, waits = self.client(), self.client(), []
        for _ in range(50):
            key = lab.fresh_hash()
            self.assertEqual(waiter.answers(raw.want(key)), [])
            start = time.monotonic()
            putter.send(raw.put(V4, key))
            self.assertEqual(waiter.receive(), raw.have(V4))
            waits.append(time.monotonic() - start)
        print(f"\nHAVE after PUT: median {statistics.median(waits) * 1e6:.0f} µs, "
              f"max {max(waits) * 1e6:.0f} µs")
        lab.timed("HAVE after PUT", statistics.median(waits), self.AT_MOST)

    def test_a_want_after_the_put(self):
        client, waits = self.client(), []
        for _ in range(9):
            key = lab.fresh_hash()
            client.answers(raw.put(V4, key))
            start = time.monotonic()
            self.assertEqual(client.ask(raw.want(key)), raw.have(V4))
            waits.append(time.monotonic() - start)
            self.assertEqual(client.answers(raw.put("192.0.2.2", key)), [], "it had its HAVE")
        lab.timed("HAVE after WANT", statistics.median(waits), self.AT_MOST)

    def test_an_announce_ends_it_too(self):
        waiter, other, key = self.client(), self.client(), lab.fresh_hash()
        waiter.answers(raw.want(key))
        other.ask(raw.announce(raw.txid(), [key], V4, 80))
        self.assertEqual(waiter.receive(), raw.have(V4))

    def test_a_want_at_the_time_of_the_put(self):
        """The want gets its HAVE whichever request comes first, and whichever threads get them."""
        waiters = [self.client() for _ in range(8)]
        putters = [self.client() for _ in range(8)]
        rng = lab.rng()
        for _ in range(lab.size(500, 3000)):
            waiter, putter, key = rng.choice(waiters), rng.choice(putters), lab.fresh_hash()
            both = [(waiter, raw.want(key)), (putter, raw.put(V4, key))]
            rng.shuffle(both)
            for client, datagram in both:
                client.send(datagram)
            self.assertEqual(waiter.receive(), raw.have(V4))
        for waiter in waiters:
            self.assertEqual(waiter.answers(), [])

    def test_want_ttl(self):
        self.server = self.other_server({"records": {"want_ttl": "2s"}})
        client, key = self.client(), lab.fresh_hash()
        client.answers(raw.want(key))
        time.sleep(1.5)
        again = time.monotonic()
        client.answers(raw.want(key))
        time.sleep(0.9)
        self.client().answers(raw.put(V4, key))
        # On a busy machine the PUT may come after the end of the second want, too.
        if time.monotonic() < again + 1.9:
            self.assertEqual(client.receive(), raw.have(V4), "wanted again, so it waits on")
        client, other = self.client(), lab.fresh_hash()
        client.answers(raw.want(other))
        with lab.within("a want of two seconds", 2.3):
            lab.wait_for(lambda: fleet.stats(self.server)["watchers"] == 0, "the want has ended")
        last = lab.fresh_hash()
        client.answers(raw.put("192.0.2.2", last))
        self.assertEqual(client.answers(raw.put(V4, other)), [])
        self.assertEqual(client.ask(raw.want(last)), raw.have("192.0.2.2"), "a HAVE after want_ttl")

    def test_one_have_for_each_who_waits(self):
        waiters, key = [self.client() for _ in range(20)], lab.fresh_hash()
        for waiter in waiters:
            waiter.answers(raw.want(key), raw.want(key))
        self.client().send(raw.put(V4, key))
        for waiter in waiters:
            self.assertEqual(waiter.receive(), raw.have(V4))
            self.assertEqual(waiter.answers(), [])


if __name__ == "__main__":
    lab.main()
