# SPDX-License-Identifier: BSD-2-Clause
"""Lists of blocked and of allowed hashes, and clients.deny."""
import pathlib
import tempfile
import threading

import fleet
import lab
import raw
import seeded
from tracker import COMPLETED, STOPPED, Refused, Tracker, announce_body

SETTINGS = {"tracker": {"enabled": True}, "cluster": {"write_quorum": 3}}
CLIENT = "127.200.0.1"
STORED, REFUSED, FULL = 0, 2, 3


class ListTest(fleet.FleetTest):
    count = 1

    @classmethod
    def setUpClass(cls):
        made = fleet.Fleet(cls.count, lab.merged(fleet.BRISK, SETTINGS))
        cls.addClassCleanup(made.end)
        cls.servers = made.servers

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="dht-lists-")
        self.addCleanup(folder.cleanup)
        self.file = pathlib.Path(folder.name) / "list"

    def configure(self, settings, servers=None):
        for server in servers or self.servers:
            self.addCleanup(fleet.configure, server, server.settings)
            fleet.configure(server, lab.merged(server.settings, settings))

    def use(self, setting, *hashes, servers=None):
        self.file.write_text("".join(f"{one.hex()}\n" for one in hashes))
        self.configure({"records": {setting: str(self.file)}}, servers)

    def client(self, server, kind=lab.Client):
        client = kind(server.address, source=CLIENT)
        self.addCleanup(client.close)
        return client

    def announce(self, server, *hashes):
        transaction = raw.txid()
        answer = self.client(server).ask(raw.announce(transaction, hashes, "192.0.2.7", 80))
        return list(raw.done_of(answer, transaction)[1])

    def assert_not_told(self, server, torrent):
        client, peer = self.client(server), self.client(server, Tracker)
        self.assertEqual(raw.have_ips(client.ask(raw.get(torrent))), [])
        self.assertEqual(client.pages(torrent)[0], [])
        self.assertEqual(client.answers(raw.want(torrent)), [])
        self.assertEqual(peer.scrape(torrent), [(0, 0, 0)])
        self.assertEqual(fleet.call(server, "Lookup", hash=torrent.hex())["providers"], [])
        with self.assertRaisesRegex(Refused, "does not serve this torrent"):
            peer.announce(torrent, left=1)


class One(ListTest):
    def test_a_takedown(self):
        torrent, other, first = lab.fresh_hash(), lab.fresh_hash(), self.servers[0]
        peer = self.client(first, Tracker)
        peer.announce(torrent, COMPLETED)
        with Tracker(first.address, "127.200.0.2") as leaving:
            leaving.announce(torrent)
            leaving.announce(torrent, STOPPED)
        self.use("blocked_file", torrent)
        for server in self.servers:
            self.client(server).answers(raw.put("192.0.2.8", torrent))
            self.assertEqual(self.announce(server, other, torrent), [STORED, REFUSED])
            self.assert_not_told(server, torrent)
            self.assertNotIn(torrent.hex(), self.works(server, "export", "-").stdout)
        # What came meanwhile was not stored, and a mistake in the list has lost nothing.
        self.use("blocked_file")
        for server in self.servers:
            self.assertEqual(self.client(server, Tracker).scrape(torrent), [(1, 1, 0)])

    def test_the_client_blames_the_list_and_not_the_address(self):
        blocked, server = lab.fresh_hash(), self.servers[0]
        self.use("blocked_file", blocked)
        for more, say in (((), "the hash is not stored: the server blocks it"),
                          (("00",), "1 of 2 hashes are not stored (1 blocked)")):
            self.assertIn(f"dht: {say}: see records.blocked_file",
                          fleet.dht(server, "put", blocked.hex(), *more).stderr)
        self.assertIn("no host has the address",
                      fleet.dht(server, "put", blocked.hex(), "--ip", "224.0.0.1").stderr)

    def test_a_closed_tracker(self):
        ours, foreign = lab.fresh_hash(), lab.fresh_hash()
        self.use("allowed_file", ours)
        peer = self.client(self.servers[-1], Tracker)
        peer.announce(ours, COMPLETED)
        lab.wait_for(lambda: peer.scrape(ours) == [(1, 1, 0)], "the counts")
        for server in self.servers:
            self.assertEqual(self.announce(server, foreign), [REFUSED])
            self.assert_not_told(server, foreign)


class Five(One):
    count = 5

    def test_a_server_does_not_tell_what_others_have(self):
        torrent, strict = lab.fresh_hash(), self.servers[:3]
        self.assertEqual(self.announce(self.servers[0], torrent), [STORED])
        self.use("blocked_file", torrent, servers=strict)
        for server in strict:
            self.assert_not_told(server, torrent)
        self.assertEqual(self.announce(self.servers[-1], torrent), [FULL])

    def test_a_blocked_torrent_is_not_among_the_largest(self):
        torrent = lab.fresh_hash()

        def is_among(server):
            return torrent.hex() in [one["hash"] for one in fleet.status(server)["largestSwarms"]]
        peer = self.client(self.servers[0], Tracker)
        peer.announce_all(announce_body(torrent, port) for port in range(1, 10))
        # At least one of the two does not count this torrent itself.
        for server in self.servers[:2]:
            lab.wait_for(lambda: is_among(server), "it is counted")
            self.use("blocked_file", torrent, servers=[server])
            self.assertFalse(is_among(server))
            self.use("blocked_file", servers=[server])


class Operating(ListTest):
    def test_dhtctl_names_the_list(self):
        server, listed, other = self.servers[0], lab.fresh_hash(), lab.fresh_hash()
        self.use("blocked_file", listed)
        for command in "explain", "lookup":
            self.fails(5, server, command, listed.hex(), say=("it is in records.blocked_file",))
            self.assertNotIn("blocks", self.ctl(server, command, other.hex()).stderr)
        self.configure({"records": {"blocked_file": "", "allowed_file": str(self.file)}})
        self.fails(5, server, "explain", other.hex(), say=("it is not in records.allowed_file",))

    def test_a_changed_list_waits_for_a_reload(self):
        server, torrent = self.servers[0], lab.fresh_hash()
        self.use("blocked_file")
        self.file.write_text(f"{torrent.hex()} notice 17\n{torrent.hex()[1:]}\n")
        self.assertEqual(self.announce(server, torrent), [STORED])
        reloaded = self.ctl(server, "reload", "-o", "table")
        self.assertIn("(0 hashes)", reloaded.stdout)
        self.assertRegex(reloaded.stderr, r"warning: .*list:2 does not begin with a hash")
        server.wait_line(r"list:2 does not begin with a hash")
        self.assert_not_told(server, torrent)
        self.file.rename(self.file.with_name("gone"))
        self.assertNotEqual(self.ctl(server, "reload").returncode, 0)
        self.assert_not_told(server, torrent)

    def test_an_import_leaves_blocked_hashes_out(self):
        server, torrent, dump = self.servers[0], lab.fresh_hash(), self.file.with_name("dump")
        self.announce(server, torrent)
        self.works(server, "export", dump)
        self.use("blocked_file", torrent)
        counts = fleet.ctl(server, "import", dump, allowed=range(256))
        self.assertEqual(counts["refused"]["blocked"], 1)

    def test_a_long_list_is_read_while_the_server_answers(self):
        server, count = self.servers[0], lab.size(50000, 1000000)
        hashes = seeded.data(20 * count)
        self.use("blocked_file")
        self.file.write_text(hashes.hex("\n", 20))
        reload = threading.Thread(target=fleet.call, args=(server, "Reload"))
        peer, torrent = self.client(server, Tracker), lab.fresh_hash()
        reload.start()
        while reload.is_alive():
            self.assertEqual(peer.announce(torrent).seeders, 1)
        server.wait_line(rf"becomes \({count} hashes\)")
        for one in hashes[:20], hashes[-20:]:
            self.assert_not_told(server, one)

    def test_denied_clients_get_no_answer(self):
        server = self.servers[0]
        self.configure({"clients": {"deny": ["127.200.0.0/24"]}})
        before = server.stats()["drops"]["denied"]
        client, peer = self.client(server), self.client(server, Tracker)
        client.send(raw.ping(raw.txid()))
        peer.send(bytes.fromhex("0000041727101980 00000000 00000007"))
        lab.wait_for(lambda: server.stats()["drops"]["denied"] == before + 2, "both are dropped")
        self.assertEqual((client.receive(0), peer.receive(0)), (None, None))
        with Tracker(server.address, "127.200.1.1") as other:
            self.assertEqual(other.announce(lab.fresh_hash()).seeders, 1)


if __name__ == "__main__":
    lab.main()
