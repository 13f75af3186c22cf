# SPDX-License-Identifier: BSD-2-Clause
"""BitTorrent clients find each other through a cluster of three servers, though the one that they
ask dies.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import unittest

import days
import lab
import swarm

FIRST, SECOND, THIRD = swarm.SERVERS


class Swarm(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = swarm.Site()
        cls.addClassCleanup(cls.site.end)
        cls.site.give_shared(FIRST)
        cls.film = swarm.Torrent(cls.site, "film", swarm.SHARED)
        cls.scraper = swarm.Scraper(cls.site)

    def is_true(self, torrent, completed, servers=(SECOND, THIRD)):
        """Each server knows the clients that are there, which all have the whole file."""
        wanted = swarm.Scrape(len(torrent.clients), completed, 0)
        for server in servers:
            lab.wait_for(lambda server=server: self.scraper.scrape(server, torrent) == wanted,
                         f"{wanted} at {server}")
            self.assertEqual(self.site.providers(torrent, server),
                             {client.name for client in torrent.clients})

    def test_01_from_transmission_to_libtorrent(self):
        Swarm.transmission = swarm.Transmission(self.film, "192.0.2.11", whole=True)
        self.transmission.wait_until_announced()
        Swarm.libtorrent = swarm.Libtorrent(self.film, "192.0.2.12")
        self.libtorrent.wait_for_file()
        self.assertEqual(self.libtorrent.events("answer")[0]["peers"], 1)
        self.is_true(self.film, 1, swarm.SERVERS)

    def test_02_the_server_dies(self):
        """Its address moves to another one. The client goes on with the connection id that it got
        from the first one."""
        self.site.cut_off(FIRST)
        self.site.give_shared(SECOND)
        self.libtorrent.order("announce", "answer")
        self.assertEqual(self.libtorrent.events("error"), [])
        self.is_true(self.film, 1)

    def test_03_to_aria2(self):
        swarm.Aria2(self.film, "192.0.2.13").wait_for_file()
        self.is_true(self.film, 2)

    def test_04_a_client_scrapes(self):
        self.assertEqual(self.libtorrent.order("scrape", "scrape"),
                         {"what": "scrape", "seeders": 3, "leechers": 0})

    def test_05_a_client_ends(self):
        self.transmission.end()
        self.is_true(self.film, 2)

    def test_06_a_second_tracker_in_the_torrent(self):
        """The first one is dead."""
        song = swarm.Torrent(self.site, "song", FIRST, THIRD)
        seeder = swarm.Libtorrent(song, "192.0.2.14", whole=True)
        seeder.wait_until_announced()
        leecher = swarm.Transmission(song, "192.0.2.15")
        # Once Transmission has the file, it asks again and is told of nobody.
        lab.wait_for(lambda: "Got a list of 1 peers" in leecher.trackers()
                     or song.is_in(leecher.folder), song.report)
        seeder.tell("announce")  # so that it connects, too
        leecher.wait_for_file()
        self.is_true(song, 1)

    def test_07_over_ipv6(self):
        book = swarm.Torrent(self.site, "book", f"[{swarm.SHARED_V6}]")
        swarm.Libtorrent(book, "2001:db8::16", whole=True).wait_until_announced()
        swarm.Libtorrent(book, "2001:db8::17").wait_for_file()
        self.is_true(book, 1)

    def test_08_with_a_magnet_link(self):
        """The client does not know yet how long the file is, and says that it lacks nothing."""
        poem = swarm.Torrent(self.site, "poem", swarm.SHARED, private=False)
        swarm.Libtorrent(poem, "192.0.2.18", whole=True).wait_until_announced()
        swarm.Aria2(poem, "192.0.2.19", magnet=True).wait_for_file()


if __name__ == "__main__":
    days.main("torrents")
