# SPDX-License-Identifier: BSD-2-Clause
"""One of five servers is cut off or stopped for a while. With five, a server may take a request for
a hash that it does not own."""
import time

import fleet
import kept
import lab
import nemesis
import raw

SERVERS = 5
COUNT = 60  # hashes; each server owns about three fifths
OLD, NEW = "192.0.2.7", "192.0.2.8"
NO_NETWORK = None


def cut_off(server):
    """Drops what other servers and this one send each other. Clients still reach it."""
    nemesis.rules([f"ip {side} {server.address} udp dport {port} drop"
                   for side in ("saddr", "daddr") for port in (fleet.PEER, fleet.KEEP_ALIVE)])


class Outage(fleet.FleetTest):
    def begin(self, settings=None):
        """Starts the cluster, and announces OLD for all hashes."""
        self.made = self.fleet(SERVERS, settings)
        self.first, self.last = self.made.servers[0], self.made.servers[-1]
        self.keys = [lab.fresh_hash() for _ in range(COUNT)]
        self.announce()

    def needs_network(self):
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        self.addCleanup(nemesis.heal)

    def change(self, command, provider):
        words = command, "--ip", provider, *(key.hex() for key in self.keys)
        lab.wait_for(lambda: fleet.dht(self.first, *words).returncode == 0, f"{command} succeeds")

    def records(self):
        return sum(fleet.status(server)["records"] for server in self.made.alive())

    def announce(self):
        self.change("put", OLD)
        lab.wait_for(lambda: self.records() == 3 * COUNT, "each record has its copies")

    def wait_healthy(self):
        lab.wait_for(lambda: not any(fleet.status(s)["reasons"] for s in self.made.alive()),
                     "all are healthy")

    def timeouts_of_a_miss(self):
        """Asks the last server for a hash that nobody has. Returns how many reads timed out."""
        before = fleet.stats(self.last)["cluster"]["readsCut"]
        with lab.Client(self.last.address) as client:
            self.assertEqual(client.ask(raw.get(lab.fresh_hash())), raw.have())
        return fleet.stats(self.last)["cluster"]["readsCut"] - before

    def test_a_client_gets_past_a_server_that_is_cut_off(self):
        self.needs_network()
        self.begin()
        cut_off(self.last)
        fleet.wait_dead([self.last], *(s.address for s in self.made.servers[:-1]))
        self.assertIn(fleet.status(self.last)["records"], range(1, COUNT))
        for key in self.keys:
            run = fleet.read(lambda key=key: lab.dht(
                "-S", f"{self.last.address},{self.first.address}", "--tries", "30", "get",
                key.hex()), lambda run: run.returncode == 0)
            self.assertEqual(run.returncode, 0, run.stderr)
        began = time.monotonic()
        self.assertGreater(self.timeouts_of_a_miss(), 0)
        self.assertGreater(time.monotonic() - began, 0.9 * fleet.READ_S)
        self.works(self.last, "drop-peer", "--dead")
        lab.wait_for(lambda: self.timeouts_of_a_miss() == 0, "it answers at once")

    def test_withdrawals_reach_an_owner_that_was_away(self):
        """The periodic comparison is too slow to help. The owner returns while the first server
        still repeats the withdrawals, and then after it has given that up."""
        self.needs_network()
        self.begin({"cluster": {"repair_interval": "1h"}})
        owned = fleet.status(self.first)["records"]
        for is_over in (lambda: True, lambda: fleet.stats(self.first)["tombstones"] > owned):
            self.announce()
            cut_off(self.last)
            self.change("drop", OLD)
            lab.wait_for(is_over, "the outage is over")
            self.assertGreater(self.records(), 0)
            nemesis.heal()
            with lab.within("the withdrawals have come", 5):
                lab.wait_for(lambda: self.records() == 0, "no server has a record")
            lab.wait_for(lambda: fleet.stats(self.first)["tombstones"] == owned,
                         "the first server has handed its tombstones over")
            self.wait_healthy()

    def watch(self, server):
        client = lab.Client(server.address)
        self.addCleanup(client.close)
        for at in range(0, COUNT, kept.AT_ONCE):
            transaction = raw.txid()
            raw.done_of(client.ask(raw.watch(transaction, self.keys[at:at + kept.AT_ONCE], 600)),
                        transaction)
        return client

    def expect_only_new(self, watcher):
        """Reads events until NEW has appeared for each hash. OLD would appear first. The server
        that returns may report its withdrawal when it learns of it, which is late but true."""
        left = set(self.keys)
        while left:
            event = raw.event_of(watcher.receive())
            watcher.send(raw.seen(event.txid, event.seq))
            if (event.kind, event.provider[0]) != (raw.WITHDRAWN, OLD):
                self.assertEqual((event.kind, event.provider[0]), (raw.APPEARED, NEW))
                left.discard(event.hash)

    def test_a_server_starts_with_withdrawn_records(self):
        self.begin({"storage": {"mode": "sync"}})
        self.last.stop()
        self.made.wait_members(SERVERS - 1)
        self.change("drop", OLD)
        lab.wait_for(lambda: self.records() == 0, "the others have no record")
        watcher = self.watch(self.first)
        back = self.made.add({"storage": self.last.settings["storage"]}, self.last.address)
        with lab.Client(back.address) as wanter:
            for key in self.keys:
                wanter.send(raw.want(key))
            self.made.wait_members(SERVERS)
            self.wait_healthy()
            self.change("put", NEW)
            self.expect_only_new(watcher)
            for _ in self.keys:
                self.assertEqual(wanter.receive(), raw.have(NEW))


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main(timed_cases=["Outage.test_withdrawals_reach_an_owner_that_was_away"])
