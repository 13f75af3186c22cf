# SPDX-License-Identifier: BSD-2-Clause
"""A server is a UDP tracker for BitTorrent clients (BEP 15)."""
import collections
import struct
import tempfile

import fleet
import lab
import raw
import tracker
from tracker import COMPLETED, STARTED, STOPPED, Counts, Refused, Tracker
from tracking import ALL_OWNERS, ON, TrackerTest, source


def announce(client, torrent, count):
    """Many providers, through dht's own protocol. They count as seeders."""
    for answer in client.ask_all(
            raw.announce(raw.txid(), [torrent], f"10.1.{i >> 8}.{i & 255}", 80)
            for i in range(count)):
        assert answer[0] == raw.DONE, answer.hex()


class One(TrackerTest):
    def test_clients_find_each_other(self):
        seeder, leecher, other = (self.at(i) for i in range(3))
        torrent = lab.fresh_hash()
        found = seeder.announce(torrent, STARTED)
        self.assertEqual(found[1:], (0, 1, []))
        self.assertEqual(leecher.announce(torrent, STARTED, left=100)[1:],
                         (1, 1, [(source(0), 6881)]))
        self.assertEqual(other.announce(torrent, STARTED, left=2 ** 64 - 1)[1:],
                         (2, 1, [(source(0), 6881), (source(1), 6881)]))
        # A seeder has no use for other seeders.
        self.assertEqual(leecher.announce(torrent, COMPLETED).peers, [(source(2), 6881)])
        # In a cluster nobody waits until a completed download is stored.
        lab.wait_for(lambda: seeder.scrape(torrent) == [Counts(2, 1, 1)], "the counts")
        self.assertEqual(other.announce(torrent, STOPPED, left=50)[1:], (0, 2, []))
        lab.wait_for(lambda: seeder.scrape(torrent, lab.fresh_hash()) == [(2, 1, 0), (0, 0, 0)],
                     "the counts")

    def test_the_directory_has_them_too(self):
        torrent = lab.fresh_hash()
        self.at(0, peer_port=5000).announce(torrent, STARTED, left=1)
        with lab.Client(self.server.address) as client:
            (ip, port, _), = client.pages(torrent)[0]
            self.assertEqual((ip, port), (source(0), 5000))
            transaction = raw.txid()
            client.ask(raw.announce(transaction, [torrent], "192.0.2.7", 80))
            client.send(raw.put("192.0.2.8", torrent))
        # One that was announced by PUT has no port, so no client could connect to it.
        asker = self.at(1)
        lab.wait_for(lambda: asker.scrape(torrent) == [(2, 0, 1)], "all three")
        self.assertEqual(asker.announce(torrent, left=1).peers,
                         [("127.200.0.1", 5000), ("192.0.2.7", 80)])

    def test_everybody_is_given_equally_often(self):
        torrent, seen = lab.fresh_hash(), collections.Counter()
        for i in range(60):
            self.at(i).announce(torrent, STARTED, left=i % 2)
        asker = self.at(99)
        for _ in range(200):
            found = asker.announce(torrent, left=1, want=10)
            self.assertEqual(len(found.peers), 10)
            seen.update(found.peers)
        self.assertEqual(len(seen), 60)
        self.assertLess(max(seen.values()), 75)
        self.assertGreater(min(seen.values()), 8)
        self.assertEqual(len(asker.announce(torrent, left=1).peers), 50)
        self.assertEqual(len(asker.announce(torrent, left=1, want=1000).peers), 60)
        self.assertEqual(asker.announce(torrent, left=1, want=0)[1:], (31, 30, []))

    def test_a_large_swarm(self):
        torrent = lab.fresh_hash()
        with lab.Client(self.server.address) as client:
            announce(client, torrent, 3000)
        one = self.at(0)
        found = one.announce(torrent, left=5, want=200)
        self.assertEqual(len(set(found.peers)), 200)
        self.assertEqual(one.scrape(torrent), [(3000, 0, 1)])

    def test_the_interval_has_jitter(self):
        body = tracker.announce_body(lab.fresh_hash(), 6881)
        intervals = [found.interval for found in self.at(0).announce_all([body] * 200)]
        self.assertTrue(1620 <= min(intervals) < 1700 and 1900 < max(intervals) <= 1980, intervals)

    def test_options_and_odd_bytes(self):
        torrent, one = lab.fresh_hash(), self.at(0)
        for options in (b"\x02\x09/announce", b"\x02\0", b"\x01\x01\x00garbage", b"\xee\x03abc\0",
                        b"\x02\x02/a\x02\x02?b", bytes(30)):
            self.assertEqual(one.announce(torrent, options=options).seeders, 1, options)
        for options in (b"\x02", b"\x02\x09/ann", b"\xee\xffabc"):
            with self.assertRaises(Refused, msg=options):
                one.announce(torrent, options=options)

    def test_port_0_is_refused(self):
        torrent, one = lab.fresh_hash(), self.at(0)
        with self.assertRaises(Refused):
            one.announce(torrent, STARTED, port=0)
        self.assertEqual(one.scrape(torrent), [(0, 0, 0)])

    def test_scrapes_of_100_hashes(self):
        torrents, one = [lab.fresh_hash() for _ in range(100)], self.at(0)
        for i in range(0, 100, 7):
            one.announce(torrents[i], STARTED)
        expected = [Counts(int(i % 7 == 0), 0, 0) for i in range(100)]
        self.assertEqual(one.scrape(*torrents), expected)
        with self.assertRaisesRegex(Refused, "Bad Request"):
            one.scrape()
        with self.assertRaisesRegex(Refused, "Bad Request"):
            one.scrape(*torrents, lab.fresh_hash())

    def test_who_does_not_receive_here_changes_nothing(self):
        torrent, one, other = lab.fresh_hash(), self.at(0), self.at(1)
        stolen = other.connect()
        for connection in (bytes(8), stolen, struct.pack(">Q", tracker.MAGIC)):
            with self.assertRaises(Refused):
                one.announce(torrent, STARTED, connection=connection)
        self.assertEqual(one.scrape(torrent), [(0, 0, 0)])

    def test_no_answer_is_longer_than_an_unproven_request(self):
        one, known = self.at(0), lab.fresh_hash()
        one.announce(known, STARTED)
        for action in range(6):
            whole = struct.pack(">QII", tracker.MAGIC, action, 7) + known + bytes(130)
            for request in (whole[:size] for size in range(0, 130)):
                answers = one.answers(request)
                self.assertLessEqual(sum(map(len, answers)), len(request), request)
        self.assertEqual(len(one.answers(struct.pack(">QII", tracker.MAGIC, 0, 7))), 1)

    def test_what_is_no_request_is_dropped(self):
        one = self.at(0)
        before = self.server.stats()["drops"]["unknownType"]
        error = struct.pack(">II", tracker.ERROR, 7) + b"some text that is no request"
        self.assertEqual(one.answers(error, b"", b"x", raw.get(b"x" * 20), bytes(16)), [])
        self.assertEqual(self.server.stats()["drops"]["unknownType"], before + 5)


class Full(TrackerTest):
    settings = lab.merged(ON, {"records": {"max_providers_per_hash": 5}})

    def test_a_full_torrent(self):
        """A client that is not taken gets peers all the same. Those that are there can change, and
        leave."""
        torrent, peers = lab.fresh_hash(), [self.at(i) for i in range(7)]
        for one in peers:
            found = one.announce(torrent, STARTED, left=1)
        first = [(source(i), 6881) for i in range(5)]
        self.assertEqual(found[1:], (5, 0, first))
        self.assertEqual(peers[0].announce(torrent, COMPLETED)[1:], (4, 1, first[1:]))
        peers[1].announce(torrent, STOPPED, left=1)
        self.assertEqual(peers[6].announce(torrent, left=1)[1:], (4, 1, first[:1] + first[2:]))
        self.assertEqual(peers[5].scrape(torrent), [(1, 1, 4)])


class Restarted(TrackerTest):
    def test_a_seeder_is_still_one(self):
        """Its announcement came so soon after the last one that the end has hardly moved."""
        folder = tempfile.TemporaryDirectory(prefix="dht-tracker-")
        self.addCleanup(folder.cleanup)
        settings = lab.merged(ON, {"listen": {"address": lab.address()},
                                   "storage": {"path": folder.name}})
        server = lab.Server(settings)
        self.addCleanup(server.end)
        one, torrent = self.at(0, server), lab.fresh_hash()
        one.announce(torrent, STARTED, left=9)
        one.announce(torrent, COMPLETED)
        server.stop()
        again = lab.Server(settings)
        self.addCleanup(again.end)
        self.assertEqual(self.at(1, again).scrape(torrent), [(1, 1, 0)])

    def test_connection_ids_outlive_a_restart(self):
        server = lab.Server(ON)
        self.addCleanup(server.end)
        one, torrent = self.at(0, server), lab.fresh_hash()
        known = one.connect()
        server.stop()
        again = lab.Server(lab.merged(ON, {"listen": {"address": server.address}}))
        self.addCleanup(again.end)
        self.assertEqual(one.announce(torrent, STARTED, connection=known).seeders, 1)
        # libtorrent uses an id for all ports of an address.
        beside = lab.Server(lab.merged(ON, {"listen": {
            "address": server.address, "ports": {"client": 7000}}, "tracker": {"port": 7001}}),
            wait=False)
        self.addCleanup(beside.end)
        beside.wait_line("BitTorrent tracker on")
        other = self.at(0, server, port=7001)
        self.assertEqual(other.announce(torrent, STARTED, connection=known).seeders, 1)


class Five(One):
    """The same on five servers, three of which have each record. Clients use all of them."""

    @classmethod
    def setUpClass(cls):
        made = fleet.Fleet(5, lab.merged(fleet.BRISK, ON | ALL_OWNERS))
        cls.addClassCleanup(made.end)
        cls.servers, cls.server = made.servers, made.servers[0]

    def at(self, number, server=None, **more):
        return super().at(number, server or self.servers[number % 5], **more)

    def test_any_server_answers(self):
        servers = self.servers
        torrents = [lab.fresh_hash() for _ in range(lab.size(6, 12))]
        clients = [Tracker(servers[i % 5].address, source(i)) for i in range(10)]
        for one in clients:
            self.addCleanup(one.close)
        for torrent in torrents:
            for i, one in enumerate(clients):
                one.announce(torrent, STARTED, left=i % 2)
            clients[1].announce(torrent, COMPLETED)
            clients[3].announce(torrent, STOPPED, left=1)
        everybody = {(source(i), 6881) for i in range(10) if i != 3}
        for server in servers:
            one = Tracker(server.address, source(0))
            self.addCleanup(one.close)
            # The id is another server's.
            one.id = clients[0].id
            lab.wait_for(lambda one=one: set(one.scrape(*torrents)) == {(6, 1, 3)}, "the counts")
            for torrent in torrents:
                found = one.announce(torrent, left=7)
                self.assertEqual((set(found.peers), found.leechers, found.seeders),
                                 (everybody - {(source(0), 6881)}, 4, 5))
                one.announce(torrent)

    def swarm(self, seeders, leechers):
        """A torrent whose peers are the ports of one trusted client, the leechers first."""
        torrent = lab.fresh_hash()
        self.at(0, self.servers[0]).announce_all(
            tracker.announce_body(torrent, 1 + i, left=int(i < leechers), want=0)
            for i in range(seeders + leechers))
        return torrent

    def assert_exact_and_fair(self, peers, mean):
        torrent = self.swarm(2, peers - 2)
        body = tracker.announce_body(torrent, 1, left=1, want=200)
        for server in self.servers:
            one, named = self.at(0, server), collections.Counter()
            self.assertEqual(one.scrape(torrent), [(2, 0, peers - 2)])
            head = one.id + struct.pack(">I", tracker.ANNOUNCE)
            # Only the ports, because millions of addresses as text would take minutes.
            for answer in one.ask_all(head + raw.txid()[4:] + body
                                      for _ in range(peers * mean // 200)):
                leechers, seeders, *ports = struct.unpack(">12xII" + "4xH" * 200, answer)
                self.assertEqual((leechers, seeders, len(set(ports))), (peers - 2, 2, 200))
                named.update(ports)
            least, most = min(named.values()), max(named.values())
            print(f"{peers} peers, {server.address}: each is named {least} to {most} times")
            self.assertEqual(len(named), peers - 1)
            self.assertLess(max(mean - least, most - mean), 6 * mean ** 0.5)

    def test_300_peers(self):
        self.assert_exact_and_fair(300, 60)

    @lab.stress
    def test_50000_peers(self):
        self.assert_exact_and_fair(50000, 60)

    def test_a_seeder_gets_the_few_leechers(self):
        torrent = self.swarm(1200, 5)
        body = tracker.announce_body(torrent, 1000, uploaded=1)
        for server in self.servers:
            for found in self.at(0, server).announce_all([body] * 20):
                self.assertEqual(found[1:], (5, 1200, [(source(0), 1 + i) for i in range(5)]))


@lab.with_older
class Mixed(TrackerTest):
    """Five servers during an upgrade: so few are old that each torrent has a new owner."""

    def test_old_and_new_servers_are_one_tracker(self):
        made = fleet.Fleet(3, lab.merged(fleet.BRISK, ON | ALL_OWNERS))
        self.addCleanup(made.end)
        with lab.older():
            made.add()
            made.add()
        made.wait_members(5)
        for i in range(10):
            torrent = lab.fresh_hash()
            self.at(0, made.servers[i % 5]).announce_all(
                tracker.announce_body(torrent, 1 + k, left=int(k < 5), want=0) for k in range(300))
            for server in made.servers:
                one, new = self.at(0, server), server in made.servers[:3]
                found, = one.announce_all([tracker.announce_body(torrent, 300, uploaded=1)])
                self.assertEqual(found.seeders + found.leechers, 300)
                if new:
                    self.assertEqual((len(found.peers), one.scrape(torrent)), (5, [(295, 0, 5)]))
        for server in made.servers[:3]:
            lab.wait_for(lambda s=server: fleet.status(s)["torrents"] == 10, "all are counted")
        for server in made.servers:
            self.assertEqual(server.stats()["peerDrops"]["malformed"], 0)


if __name__ == "__main__":
    lab.main()
