# SPDX-License-Identifier: BSD-2-Clause
"""A change that has waited in a paused server does not undo what was acknowledged meanwhile."""
import struct
import time

import fleet
import kept
import lab
import raw
import standin
import tracker

GIVES_UP_S = 0.6  # a client waits at least so long before it turns to another server
NEW_PORT_S = 5.1  # after so long a silence libdht sends from another port
COUNT = 10


def announce(keys, ttl=600):
    return raw.announce(raw.txid(), keys, kept.PROVIDER, kept.PORT, ttl)


def withdraw(keys):
    return raw.withdraw(raw.txid(), keys, kept.PROVIDER, kept.PORT)


def statuses(answer):
    return set(raw.done_of(answer, answer[3:11])[1])


def fresh():
    return [lab.fresh_hash() for _ in range(COUNT)]


class Pause(fleet.FleetTest):
    def client(self, server):
        made = lab.Client(server.address)
        self.addCleanup(made.close)
        return made

    def acknowledged(self, server, make):
        client = self.client(server)
        lab.wait_for(lambda: statuses(client.ask(make())) == {0}, "a change is acknowledged")

    def all_find(self, servers, there, gone):
        for server in servers:
            lab.wait_for(lambda s=server: not fleet.status(s)["reasons"], "all are in sync")
        for server in servers:
            client = self.client(server)
            lab.wait_for(lambda c=client: kept.found_of(c, there + gone) == set(there),
                         f"{server.address} finds what was acknowledged last")

    def first_tries(self, stamped):
        """stamped: the kernel of the paused server runs, and notes when they arrive."""
        a, b, _ = servers = self.fleet(3).servers
        there, gone, client = fresh(), fresh(), self.client(a)
        tries = [withdraw(there), announce(gone)]
        self.acknowledged(a, lambda: announce(there))
        with a.paused():
            for datagram in tries if stamped else ():
                client.send(datagram)
            time.sleep(GIVES_UP_S)
            self.acknowledged(b, lambda: announce(there))
            self.acknowledged(b, lambda: withdraw(gone))
            for datagram in () if stamped else tries:
                client.send(datagram)
        self.assertEqual([statuses(client.receive()) for _ in tries], [{kept.TIMED_OUT}] * 2)
        self.all_find(servers, there, gone)

    def test_first_tries_lose_against_later_changes(self):
        self.first_tries(stamped=True)

    @lab.timing
    def test_also_when_the_whole_machine_has_stood_still(self):
        self.first_tries(stamped=False)

    def test_what_nothing_has_overtaken_is_carried_out_in_order(self):
        for n in 1, 3:
            servers = self.fleet(n).servers
            there, gone, client = fresh(), fresh(), self.client(servers[0])
            with servers[0].paused():
                for datagram in announce(there), announce(gone), withdraw(gone):
                    client.send(datagram)
                time.sleep(GIVES_UP_S)
            for _ in range(3):
                self.assertLessEqual(statuses(client.receive()), {0, kept.TIMED_OUT})
            self.all_find(servers, there, gone)

    def test_a_write_that_has_failed_does_not_undo_the_next_one_from_another_port(self):
        """The ports decide which workers get the two writes, so many clients try it."""
        for n in 1, 3:
            servers = self.fleet(n, {"listen": {"workers": 4}}).servers
            there, gone = fresh() + fresh(), fresh() + fresh()
            pairs = [(withdraw([key]), announce([key])) for key in there]
            pairs += [(announce([key]), withdraw([key])) for key in gone]
            clients = [self.client(servers[0]) for _ in pairs]
            with servers[0].paused():
                time.sleep(GIVES_UP_S)
                for failed, _ in pairs:
                    self.client(servers[0]).send(failed)
                time.sleep(NEW_PORT_S)
                for client, (_, second) in zip(clients, pairs):
                    client.send(second)
            for client, (_, second) in zip(clients, pairs):
                def is_stored(client=client, second=second):
                    answer = client.receive()
                    if statuses(answer) == {0}:
                        return True
                    client.send(second)
                    return False
                lab.wait_for(is_stored, "the second write is acknowledged")
            self.all_find(servers, there, gone)

    def test_what_waits_in_the_sockets_during_a_restart(self):
        b, c = self.fleet(2, key=False).servers
        settings = lab.merged(fleet.BRISK, {"listen": {"address": lab.address()},
                                            "cluster": {"seeds": [b.address]}})
        with standin.Systemd() as systemd:
            a = systemd.start(settings)
            self.addCleanup(a.end)
            lab.wait_for(lambda: all(fleet.is_whole(s, 3) for s in (a, b, c)), "all have met")
            there, gone, client = fresh(), fresh(), self.client(a)
            self.assertEqual(systemd.stop(a, "restart"), 0)
            tries = [announce(there), announce(gone)]
            for datagram in tries:
                client.send(datagram)
            time.sleep(GIVES_UP_S)
            self.acknowledged(b, lambda: withdraw(gone))
            a = systemd.start(settings)
            self.addCleanup(a.end)
            answers = {answer[3:11]: answer for answer in (client.receive(), client.receive())}
            self.assertNotIn(0, statuses(answers[tries[1][3:11]]))
            self.assertIn(tries[0][3:11], answers)
            self.all_find([a, b, c], there, gone)

    def test_a_lifetime_begins_with_the_arrival(self):
        server, = self.fleet(1).servers
        over, lasting, client = fresh(), fresh(), self.client(server)
        with server.paused():
            client.send(announce(over, ttl=1))
            client.send(announce(lasting, ttl=600))
            time.sleep(2)
        self.assertEqual([statuses(client.receive()) for _ in range(2)], [{kept.TIMED_OUT}, {0}])
        self.assertEqual(kept.found_of(client, over), set())
        provider, = fleet.call(server, "Lookup", hash=lasting[0].hex())["providers"]
        self.assertLess(provider["ttlSeconds"], 600)

    def test_a_stop_of_a_bittorrent_client(self):
        a, b, _ = servers = self.fleet(3, {"tracker": {"enabled": True}}).servers
        key = lab.fresh_hash()
        with tracker.Tracker(a.address) as first, tracker.Tracker(b.address) as second:
            head = first.connect() + struct.pack(">II", tracker.ANNOUNCE, 1)
            with a.paused():
                first.send(head + tracker.announce_body(key, 6881, tracker.STOPPED))
                time.sleep(GIVES_UP_S)
                second.announce(key, port=6881)
            self.assertTrue(first.receive())
        self.all_find(servers, [key], [])


if __name__ == "__main__":
    lab.main()
