# SPDX-License-Identifier: BSD-2-Clause
"""A tracker tells how many torrents and peers its cluster has, at every server."""
import json

import fleet
import lab
import raw
from tracker import COMPLETED, Tracker, announce_body
from web_client import PORT, ask, metrics

NUMBERS = ("torrents", "seeders", "leechers", "largestSwarms")


def settings(enabled):
    at = lab.address()
    return {"listen": {"address": at}, "metrics": {"listen": f"{at}:{PORT}"},
            "tracker": {"enabled": enabled}}


class Numbers(fleet.FleetTest):
    def fill(self, server):
        """300 torrents, each with a completed download. Gives what the status must say."""
        torrents = [lab.fresh_hash() for _ in range(300)]
        with Tracker(server.address, "127.200.0.1") as peer:
            peer.announce_all(announce_body(torrent, 1, COMPLETED) for torrent in torrents)
            peer.announce_all(announce_body(torrent, 2 + port, left=1)
                              for i, torrent in enumerate(torrents[:12]) for port in range(20 - i))
        with lab.Client(server.address) as client:
            hashes = [torrents[0], lab.fresh_hash(32)]
            client.ask(raw.announce(raw.txid(), hashes, "2001:db8::7", 1))
        largest = [{"hash": torrent.hex(), "seeders": 1 + (i == 0), "leechers": 20 - i}
                   for i, torrent in enumerate(torrents[:10])]
        return [300, {"ipv4": 300, "ipv6": 1}, {"ipv4": 174, "ipv6": 0}, largest]

    def wait_numbers(self, server, right):
        def told():
            status = fleet.status(server)
            return [status[name] for name in NUMBERS] == right
        lab.wait_for(told, f"{server.address} has the numbers")

    def test_one_server(self):
        server = lab.Server(settings(True))
        self.addCleanup(server.end)
        right = self.fill(server)
        self.wait_numbers(server, right)
        largest, text = right[3][0]["hash"], self.works(server, "status", "-o", "table").stdout
        for line in ("torrents +300", r"seeders +301 \(300 IPv4, 1 IPv6\)", r"announces/s +\d",
                     f"largest swarm +{largest}: 2 seeders, 20 leechers"):
            self.assertRegex(text, line)
        told = metrics(server)
        self.assertEqual([told["dhtd_tracker_torrents"],
                          told['dhtd_tracker_seeders{family="ipv6"}'],
                          told['dhtd_tracker_leechers{family="ipv4"}'],
                          told[f'dhtd_tracker_top_leechers{{info_hash="{largest}"}}']],
                         [300, 1, 174, 20])
        self.assertEqual(json.loads(ask(server, f"/v1/hashes/{largest}")[2])["leechers"], 20)

    def test_five_servers_of_which_two_are_trackers(self):
        whole = self.fleet(1, settings(True))
        for i in range(4):
            whole.add(settings(i == 0))
        whole.wait_members(5)
        first, second, *others = whole.servers
        right = self.fill(first)
        for server in first, second:
            self.wait_numbers(server, right)
        self.assertNotIn("torrents", fleet.status(others[0]))
        for server in whole.servers:
            found = json.loads(ask(server, f"/v1/hashes/{right[3][0]['hash']}")[2])
            self.assertEqual((found["total"], found["leechers"]), (22, 20))

        def cluster():
            return json.loads(ask(others[0], "/v1/overview")[2])["cluster"]
        lab.wait_for(lambda: cluster()["records"] == 3 * 776, "the records of all servers")
        self.assertEqual(len(cluster()["others"]), 4)
        with Tracker(first.address, "127.200.0.1") as peer:
            lab.wait_for(lambda: peer.scrape(lab.fresh_hash()) and
                         cluster()["requestsPerSecond"] and
                         fleet.status(second)["scrapesPerSecond"], "the rates of another server")
        # The next owner takes over the share of a server that has gone.
        others.pop().stop()
        lab.wait_for(lambda: len(cluster()["others"]) == 3, "it is missed")
        self.wait_numbers(first, right)


if __name__ == "__main__":
    lab.main()
