# SPDX-License-Identifier: BSD-2-Clause
"""A NAT between libdht and its server has a stale entry for the client's port."""
import resource
import select
import socket
import threading

import fleet
import lab
from python_module import PATIENT, WHERE, dht, hashes

WATCHES = 3000  # more than half of what a server allows one address


class Nat:
    """Forwards the datagrams of each client port through a port of its own, unless it is stale."""

    def __init__(self, server):
        self.server, self.address = server, lab.address()
        self.front = socket.socket(type=socket.SOCK_DGRAM)
        self.front.bind((self.address, lab.PORT))
        self.entries, self.stale, self.runs = {}, set(), True
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def forward(self):
        data, client = self.front.recvfrom(65536)
        if client not in self.entries:
            self.entries[client] = socket.socket(type=socket.SOCK_DGRAM)
            self.entries[client].connect((self.server, lab.PORT))
        if client not in self.stale:
            self.entries[client].send(data)

    def run(self):
        while self.runs:
            clients = {back: client for client, back in self.entries.items()}
            for ready in select.select([self.front, *clients], [], [], 0.1)[0]:
                if ready is self.front:
                    self.forward()
                elif (data := ready.recv(65536)) and clients[ready] not in self.stale:
                    self.front.sendto(data, clients[ready])

    def end(self):
        self.runs = False
        self.thread.join()
        for one in (self.front, *self.entries.values()):
            one.close()


class NewPort(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        self.nat = Nat(lab.address())
        self.addCleanup(self.nat.end)
        self.server = self.other_server(
            {"listen": {"address": self.nat.server, "announce": self.nat.address}})

    def watchers(self):
        return fleet.call(self.server, "GetStats")["watchers"]

    def sees(self, watch, kind, keys):
        events = [watch.next(lab.PATIENCE) for _ in keys]
        self.assertEqual({(event.kind, event.hash) for event in events},
                         {(kind, key) for key in keys})

    def test_all_watches_go_on(self):
        nat, keys = self.nat, hashes(WATCHES)
        with dht.Client(nat.address, **PATIENT) as client, \
                dht.Client(self.server.address, **PATIENT) as other:
            watch = client.watch(keys)
            lab.wait_for(lambda: self.watchers() >= WATCHES, "all hashes are watched")
            nat.stale = set(nat.entries)
            other.put(keys[0], **WHERE)
            self.assertEqual(client.get(b"nobody's"), [])
            self.sees(watch, "appeared", keys[:1])
            self.assertGreater(self.watchers(), WATCHES)
            if lab.STRESS:
                lab.wait_for(lambda: self.watchers() == WATCHES, "the old subscriptions expire")
            other.put(keys[1:], **WHERE)
            self.sees(watch, "appeared", keys[1:])

    def test_a_handle_without_descriptors_goes_on_with_its_port(self):
        server, (first, second) = self.other_server(), hashes(2)
        usual = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, usual)
        with dht.Client(server.address, tries=5) as client, \
                dht.Client(server.address, **PATIENT) as other:
            watch = client.watch([first, second])
            other.put(first, **WHERE)
            self.sees(watch, "appeared", [first])
            with server.paused():
                resource.setrlimit(resource.RLIMIT_NOFILE, (3, usual[1]))
                self.assertRaises(dht.Unavailable, client.get, first)
            other.put(second, **WHERE)
            self.sees(watch, "appeared", [second])
            self.assertEqual(len(client.get(second)), 1)


if __name__ == "__main__":
    lab.main()
