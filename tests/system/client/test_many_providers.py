# SPDX-License-Identifier: BSD-2-Clause
"""dht get and dht want for a hash with 20,000 providers, in a cluster in which one server does not
own it."""
import collections
import select
import socket
import threading

import fleet
import lab
import raw

MANY = 20000


class Relay:
    """Passes datagrams on between one client and a server. It loses the share `loss` in each
    direction, and calls `die` instead of passing on request number `last`."""

    def __init__(self, server, loss=0.0, last=None, die=None):
        self.rng, self.loss, self.last, self.die = lab.rng(), loss, last, die
        self.front, self.back = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
        self.address = lab.address()
        self.front.bind((self.address, lab.PORT))
        self.back.connect((server.address, lab.PORT))
        self.requests = self.lost = 0
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        client = None
        while not self.done.is_set():
            for one in select.select([self.front, self.back], [], [], 0.05)[0]:
                data, source = one.recvfrom(65536)
                self.requests += one is self.front
                if self.requests == self.last:
                    self.die()
                    return
                if self.rng.random() < self.loss:
                    self.lost += 1
                elif one is self.front:
                    client = source
                    self.back.send(data)
                else:
                    self.front.sendto(data, client)

    def close(self):
        self.done.set()
        self.thread.join()
        self.front.close()
        self.back.close()


class ManyProviders(fleet.FleetTest):
    def relay(self, server, **more):
        made = Relay(server, **more)
        self.addCleanup(made.close)
        return made

    def gets_all(self, servers, key, many):
        run = lab.dht("-S", servers, "--timeout", "100ms", "--tries", "30", "get", key)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertEqual(collections.Counter(run.stdout.split()), collections.Counter(many))

    def test_lookups(self):
        servers = self.fleet(3, {"cluster": {"replicas": 2, "write_quorum": 2}}).servers
        key = lab.fresh_hash()
        places = [("fd00::1" if port % 4 == 0 else "10.0.0.1", port) for port in range(1, MANY + 1)]
        many = [f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}" for ip, port in places]
        with lab.Client(servers[0].address) as client:
            for answer in client.ask_all(raw.announce(raw.txid(), [key], *one) for one in places):
                self.assertEqual(answer[-1], 0)
        for server in servers:
            with self.subTest("a want reads a few pages", server=server.address):
                relay = self.relay(server)
                run = lab.dht("-S", relay.address, "--timeout", "30s", "want", key.hex())
                self.assertIn(run.stdout.strip(), many, run.stderr)
                self.assertLess(relay.requests, 10)
            with self.subTest("5 % loss", server=server.address):
                relay = self.relay(server, loss=0.05)
                self.gets_all(relay.address, key.hex(), many)
                self.assertGreater(relay.lost, 0)
        with self.subTest("the server dies"):
            # The second server is silent until then, so that no hedge can win there.
            second = self.relay(servers[1], loss=1)

            def die():
                servers[0].kill()
                second.loss = 0

            first = self.relay(servers[0], last=150, die=die)
            self.gets_all(f"{first.address},{second.address}", key.hex(), many)
            self.assertEqual(first.requests, 150)


if __name__ == "__main__":
    lab.main()
