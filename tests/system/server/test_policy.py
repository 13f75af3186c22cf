# SPDX-License-Identifier: BSD-2-Clause
"""What the configuration allows clients: for which address, with which key, how much, how often."""
import os
import time

import faulty
import fleet
import lab
import raw
import seeded

V4 = "192.0.2.1"
NO_QUORUM = 4


class Policy(lab.LabTest):
    """Each case has a server of its own."""

    @classmethod
    def setUpClass(cls):
        pass

    def serve(self, settings, **more):
        self.server = self.other_server(settings, **more)
        return self.client()

    def refused(self, client, datagram, transaction):
        """The server refuses a request by policy, with an ERROR or with a status."""
        answer = client.ask(datagram)
        if answer[0] == raw.ERROR:
            self.assertEqual(raw.error_of(answer, transaction)[0], raw.REFUSED)
        else:
            self.assertEqual(raw.done_of(answer, transaction)[1], [2])

    def test_third_party_put(self):
        source = lab.address()
        client = self.serve({"clients": {"third_party_put": False}})
        own, key = self.client(source), lab.fresh_hash()
        client.answers(raw.put(V4, key), raw.put(source, key))
        self.refused(client, raw.announce(t := raw.txid(), [key], V4), t)
        self.assertEqual(client.ask(raw.get(key)), raw.NOBODY)
        own.answers(raw.put(source, key))
        self.assertEqual(own.ask(raw.get(key)), raw.have(source))
        self.refused(client, raw.withdraw(t := raw.txid(), [key], source), t)
        self.assertEqual(own.ask(raw.get(key)), raw.have(source), "withdrawn by a stranger")
        for address in ("::", source):
            done = own.ask(raw.announce(t := raw.txid(), [key], address))
            self.assertEqual(raw.done_of(done, t)[1], [0], "its own")
        self.assertGreaterEqual(self.server.stats()["drops"]["policy"], 2)

    def test_base_put(self):
        client, key = self.serve({"clients": {"base_put": False}}), lab.fresh_hash()
        self.assertEqual(client.answers(raw.put(V4, key)), [])
        self.assertEqual(client.ask(raw.get(key)), raw.NOBODY)
        client.ask(raw.announce(raw.txid(), [key], V4))
        self.assertEqual(client.ask(raw.get(key)), raw.have(V4))
        self.assertEqual(self.server.stats()["drops"]["policy"], 1)

    def test_allow(self):
        inside, outside = lab.address(), lab.address()
        self.serve({"clients": {"allow": [inside]}})
        mine, other, key = self.client(inside), self.client(outside), lab.fresh_hash()
        other.send(raw.put(V4, key))
        other.send(raw.ping(raw.txid()))
        other.send(raw.get(key))
        lab.wait_for(lambda: self.server.stats()["drops"]["denied"] == 3, "three are denied")
        self.assertEqual(mine.ask(raw.get(key)), raw.NOBODY)
        self.assertEqual(self.server.stop()[0], 0)
        self.assertIsNone(other.receive(0), "not allowed, and answered")

    def test_max_records(self):
        client = self.serve({"records": {"max_records": 10}})
        keys = [lab.fresh_hash() for _ in range(12)]
        transaction = raw.txid()
        _, statuses = raw.done_of(client.ask(raw.announce(transaction, keys, V4)), transaction)
        self.assertEqual(statuses, [0] * 10 + [3] * 2)
        client.answers(raw.put(V4, keys[11]))
        self.assertEqual(client.ask(raw.get(keys[11])), raw.NOBODY)
        _, statuses = raw.done_of(client.ask(raw.announce(transaction := raw.txid(), keys[:2], V4)),
                                  transaction)
        self.assertEqual(statuses, [0, 0], "what is there can be refreshed")
        self.assertEqual(self.server.stats()["drops"]["full"], 1)

    def test_max_memory(self):
        client = self.serve({"records": {"max_memory": "1M"}})
        answers = client.ask_all(raw.announce(raw.txid(), [lab.fresh_hash() for _ in range(50)], V4)
                                 for _ in range(lab.size(600, 2000)))
        statuses = b"".join(answer[16:] for answer in answers)
        self.assertEqual(set(statuses), {0, 3})
        used = self.server.stats()["memoryBytes"] / (1 << 20)
        self.assertTrue(0.9 < used <= 1, f"the alert DhtNearLimit compares {used} with 0.9")
        self.assertGreater(statuses.count(0), 10000, "records for 1 MiB")

    def test_max_providers(self):
        client, key = self.serve({"records": {"max_providers_per_hash": 5}}), lab.fresh_hash()
        statuses = [client.ask(raw.announce(raw.txid(), [key], V4, port))[-1] for port in range(8)]
        self.assertEqual(statuses, [0] * 5 + [3] * 3)

    # ---- Withdrawn records ----

    def change(self, client, make, keys, **more):
        """Asks again if another owner has not answered in time."""
        def statuses():
            transaction = raw.txid()
            found = raw.done_of(client.ask(make(transaction, keys, V4, **more)), transaction)[1]
            return NO_QUORUM not in found and found

        return lab.wait_for(statuses, "the owners answer")

    def test_withdrawn_records_make_room(self):
        """Records come and go at the limit, in all fifty times as many as it allows."""
        client = self.serve({"records": {"max_records": 100}})
        keys = [lab.fresh_hash() for _ in range(5000)]
        for first in range(0, len(keys), 50):
            if first >= 100:
                self.assertEqual(self.change(client, raw.announce, keys[first:first + 1]), [3])
                self.assertEqual(self.change(client, raw.withdraw, keys[first - 100:first - 50]),
                                 [0] * 50)
            self.assertEqual(self.change(client, raw.announce, keys[first:first + 50]), [0] * 50)
        stats = self.server.stats()
        self.assertEqual((stats["records"], stats["tombstones"]), (100, 4900))
        found = [client.ask(raw.get(key)) != raw.NOBODY for key in keys]
        self.assertEqual(found, [False] * 4900 + [True] * 100)

    def test_withdrawn_records_make_room_in_a_cluster(self):
        """The servers remember more withdrawn records than max_memory allows clients to withdraw
        where nothing was announced. Providers still come and go, at the limits of records and of
        providers for each hash. A server that joins late gets all."""
        made = fleet.Fleet(2, {"records": {"max_records": 100, "max_memory": "2M",
                                           "max_providers_per_hash": 2}})
        self.addCleanup(made.end)
        client = lab.Client(made.servers[0].address)
        self.addCleanup(client.close)
        keys = [lab.fresh_hash() for _ in range(50)]
        for port in range(1, 121):
            if port > 2:
                self.assertEqual(self.change(client, raw.withdraw, keys, port=port - 2), [0] * 50)
            self.assertEqual(self.change(client, raw.announce, keys, port=port), [0] * 50, port)
        made.add()
        for s in made.servers:
            lab.wait_for(lambda s=s: (s.stats()["records"], s.stats()["tombstones"]) == (100, 5900),
                         "all servers have all")

    def test_a_withdrawn_record_is_forgotten_at_its_end(self):
        """A withdrawn record's memory is free no later than if it had not been withdrawn. A
        WITHDRAW that has waited in the socket leaves a long tombstone, so this server must not
        learn how long it has waited."""
        client = self.serve({"records": {"max_memory": "1M"}},
                            env=faulty.preloaded(FAULTY_UNTIMED="yes"))
        keys = [lab.fresh_hash() for _ in range(50)]
        for _ in range(2):
            sent = [raw.announce(raw.txid(), keys, V4, ttl=2), raw.withdraw(raw.txid(), keys, V4),
                    raw.withdraw(raw.txid(), keys, V4)]
            with self.server.paused():  # so that the records cannot end before they are withdrawn
                for datagram in sent:
                    client.send(datagram)
            for datagram in sent:
                self.assertEqual(raw.done_of(client.receive(), datagram[3:11])[1], [0] * 50)
            lab.wait_for(lambda: self.server.stats()["tombstones"] == 0, "no tombstones")

    # ---- Keys ----

    def serve_keys(self, **more):
        folder = self.enter(lab.tempfile.TemporaryDirectory(prefix="dht-lab-"))
        self.key = seeded.data(32)
        path = os.path.join(folder, "keys")
        with open(os.open(path, os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write(f"other {seeded.data(32).hex()}\nalice {self.key.hex()}\n")
        return self.serve({"clients": {"keys_file": path, **more}})

    def enter(self, manager):
        value = manager.__enter__()
        self.addCleanup(manager.__exit__, None, None, None)
        return value

    def announce(self, name=b"alice", key=None, when=None, hashes=None):
        transaction, hashes = raw.txid(), hashes or [lab.fresh_hash()]
        datagram = raw.signed(lambda option: raw.announce(transaction, hashes, V4, options=option),
                              name, key or self.key, when)
        return datagram, transaction

    def test_require_auth(self):
        client, key = self.serve_keys(require_auth=True), lab.fresh_hash()
        for datagram in (raw.announce(t := raw.txid(), [key], V4), raw.withdraw(t, [key], V4)):
            code, _ = raw.error_of(client.ask(datagram), t)
            self.assertEqual(code, raw.AUTH_NEEDED)
        self.assertEqual(client.answers(raw.put(V4, key)), [])
        self.assertEqual(client.ask(raw.get(key)), raw.NOBODY)
        datagram, transaction = self.announce(hashes=[key])
        self.assertEqual(raw.done_of(client.ask(datagram), transaction)[1], [0])
        self.assertEqual(client.ask(raw.get(key)), raw.have(V4), "reading needs no key")
        transaction = raw.txid()
        self.assertEqual(raw.done_of(client.ask(raw.signed(
            lambda option: raw.withdraw(transaction, [key], V4, options=option), b"alice",
            self.key)), transaction)[1], [0])
        self.assertEqual(client.ask(raw.get(key)), raw.NOBODY)
        drops = self.server.stats()["drops"]
        self.assertEqual(drops["authNeeded"] + drops["policy"], 3)

    def test_bad_auth(self):
        client = self.serve_keys()
        now = time.time()
        # Times that the server's clock comes nearer to while the requests are under way.
        too_new, old = (now + 66, now - 55) if lab.TIMING else (now + 61 + lab.PATIENCE, now)
        cases = [self.announce(name=b"bob"), self.announce(name=b""), self.announce(name=b"Alice"),
                 self.announce(key=seeded.data(32)), self.announce(when=now - 63),
                 self.announce(when=too_new), self.announce(when=0), self.announce(when=2**64 - 1)]
        datagram, transaction = self.announce()
        for at in (12, 20, 40, len(datagram) - 1, len(datagram) - 17):
            flipped = bytearray(datagram)
            flipped[at] ^= 1
            cases.append((bytes(flipped), bytes(flipped[3:11])))
        for datagram, transaction in cases:
            code, _ = raw.error_of(client.ask(datagram), transaction)
            self.assertEqual(code, raw.AUTH_FAILED, datagram.hex())
        for when in (old, now + 55):
            datagram, transaction = self.announce(when=when)
            self.assertEqual(client.ask(datagram)[0], raw.DONE)
        lab.timed("signed requests at the edges of their time", time.time() - now, 4)
        stats = self.server.stats()
        self.assertEqual(stats["drops"]["authFailed"], len(cases))
        self.assertEqual(stats["events"]["recordsNew"], 2)

    def test_a_recorded_request(self):
        client = self.serve_keys()
        other = self.client(lab.address())
        datagram, transaction = self.announce()
        self.assertEqual(client.ask(datagram)[0], raw.DONE)
        code, _ = raw.error_of(other.ask(datagram), transaction)
        self.assertEqual(code, raw.AUTH_FAILED, "sent again by somebody else")


if __name__ == "__main__":
    lab.main()
