# SPDX-License-Identifier: BSD-2-Clause
"""What a public tracker keeps from strangers, and what it must still let them do."""
import fleet
import lab
from tracker import COMPLETED, Refused, announce_body
from tracking import ALL_OWNERS, ON, TrackerTest, source

STRANGERS = lab.merged(ON, {"clients": {"trusted": ["127.0.0.1", source(0)]}})


class One(TrackerTest):
    settings = STRANGERS

    def test_one_address_does_not_fill_a_torrent(self):
        torrent = lab.fresh_hash()
        for i in range(1, 6):
            self.at(i).announce(torrent)
        answers = self.at(9).announce_all(
            announce_body(torrent, port, COMPLETED, want=0) for port in range(1, 501))
        self.assertEqual(answers[-1].seeders, 5 + 256)
        for i in range(10, 15):
            one = self.at(i)
            found = one.announce(torrent, left=1)
            self.assertEqual((found.leechers, len(found.peers)), (i - 9, 50))
            self.assertEqual({ip for ip, _ in found.peers},
                             {source(k) for k in [*range(1, 6), *range(9, i)]})
            lab.wait_for(lambda one=one: one.scrape(torrent)[0].completed == 256, "the count")
        self.assertEqual(self.server.stats()["events"]["recordsRefused"], 0)

    def test_many_clients_behind_one_address(self):
        torrent, ports = lab.fresh_hash(), range(7000, 7200)
        self.at(1).announce_all(announce_body(torrent, port, left=1, want=0) for port in ports)
        self.assertEqual(self.at(2).announce(torrent, left=1, want=200).peers,
                         [(source(1), port) for port in ports])

    def test_a_trusted_client_has_no_limit(self):
        torrent, one = lab.fresh_hash(), self.at(0)
        one.announce_all(announce_body(torrent, port, want=0) for port in range(1, 301))
        self.assertEqual(one.scrape(torrent), [(300, 0, 0)])


class Five(One):
    @classmethod
    def setUpClass(cls):
        made = fleet.Fleet(5, lab.merged(fleet.BRISK, STRANGERS | ALL_OWNERS))
        cls.addClassCleanup(made.end)
        cls.servers, cls.server = made.servers, made.servers[0]

    def at(self, number, server=None, **more):
        return super().at(number, server or self.servers[number % 5], **more)


class Rate(TrackerTest):
    settings = lab.merged(ON, {"clients": {"rate": 100}})

    def refused(self, client, count):
        answers = client.announce_all(announce_body(lab.fresh_hash(), 6881) for _ in range(count))
        return sum(isinstance(answer, Refused) for answer in answers)

    def test_a_client_announces_all_its_torrents_at_once(self):
        self.assertEqual(self.refused(self.at(1), 2500), 0)

    def test_the_burst_ends(self):
        server = self.other_server(lab.merged(ON, {"clients": {"rate": 1, "burst": 50}}))
        one = self.at(1, server)
        self.assertEqual(self.refused(one, 50), 0)
        self.assertGreater(self.refused(one, 200), 100)


class Lifetime(TrackerTest):
    settings = lab.merged(ON, {"tracker": {"interval": "1m"}})

    def test_a_peer_outlasts_libtorrents_300_seconds(self):
        torrent = lab.fresh_hash()
        self.assertAlmostEqual(self.at(1).announce(torrent).interval, 60, delta=6)
        (_, _, left), = self.client().pages(torrent)[0]
        self.assertGreater(left, 330)

    def test_a_lifetime_that_is_too_short_for_it_is_named(self):
        server = self.other_server(lab.merged(ON, {"records": {"ttl": "5m", "max_ttl": "5m"}}))
        server.wait_line("records.max_ttl: some BitTorrent clients announce only every 300 s")


if __name__ == "__main__":
    lab.main()
