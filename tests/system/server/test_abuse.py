# SPDX-License-Identifier: BSD-2-Clause
"""Honest clients beside one that floods the server, on a network of the test's own.

The flood sends requests from the honest client's address and from hundreds that nobody has, and
fills the table. With its own address, which it can prove, it takes all places for watchers that it
can get. The honest requests must succeed: on an idle machine, 99 % of them within three tries. The
server must not grow, and must still have all that it has acknowledged.
"""
import socket
import subprocess
import sys

import lab
import own_network
import raw
import seeded

SERVER, HONEST, FLOOD = "198.51.100.1", "198.51.100.2", "198.51.100.66"
NOBODYS = "203.0.113.0/24"  # nobody answers there
RECORDS = 500
TRIES_MAX = 100  # of dht --tries
PLACES = 4096  # for the watchers of one address
FULL = 3
GROWTH_KB = 24 * 1024
BUDGET = lab.size(2 << 20, 16 << 20)
# Datagrams a second: many times what one client may send. If the flood were more than the processor
# can take, the kernel would drop honest requests before the server sees them.
FLOOD_RATE = 8000

# On its machine HONEST and the addresses of NOBODYS are local, so that it can send from them.
FLOODER = f"""
import random, socket, sys, time
sys.path.insert(0, {str(lab.HARNESS)!r})
import raw
rng, sockets = random.Random({seeded.SEED}), []
for source in ["{HONEST}", "{FLOOD}"] + ["203.0.113.%d" % i for i in range(1, 255)]:
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    one.bind((source, 0))
    one.connect(("{SERVER}", 8470))
    sockets.append(one)
sent, start = 0, time.monotonic()
while True:
    time.sleep(max(0, start + sent / {FLOOD_RATE} - time.monotonic()))
    sent += 12
    keys = [rng.randbytes(20) for _ in range(50)]
    transaction = raw.txid()
    for request in (raw.get(keys[0]), raw.want(keys[1]), raw.lookup(transaction, keys),
                    raw.watch(transaction, keys, 3600), raw.put("192.0.2.9", keys[2]),
                    raw.announce(transaction, keys, "192.0.2.9", 9, 86400)):
        for one in (sockets[0], rng.choice(sockets)):
            try:
                one.send(request)
            except OSError:
                pass
"""


class Watcher:
    """A client that proves its address, and watches hashes."""

    def __init__(self, space):
        self.socket = space.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.connect((SERVER, lab.PORT))
        self.socket.settimeout(5)
        self.cookie = b""

    def receive(self, is_wanted):
        while not is_wanted(answer := self.socket.recv(2048)):
            pass
        return answer

    def watch(self, keys, tries=TRIES_MAX):
        """The status of each hash; none if so many tries get no DONE."""
        transaction = raw.txid()
        for _ in range(tries):
            self.socket.send(raw.watch(transaction, keys, 3600, self.cookie))
            try:
                answer = self.receive(lambda one: one[3:11] == transaction)
            except socket.timeout:
                continue
            if answer[0] == raw.DONE:
                return raw.done_of(answer, transaction)[1]
            if answer[0] == raw.CHALLENGE:
                self.cookie = raw.option(raw.COOKIE, raw.body(answer, raw.CHALLENGE, transaction))
        return []


class Abuse(own_network.NetworkTest):
    def watcher(self, space):
        watcher = Watcher(space)
        self.addCleanup(watcher.socket.close)
        return watcher

    def take_places(self, space):
        """Watches hashes until the server refuses more."""
        watcher, statuses = self.watcher(space), []
        for _ in range(PLACES // 50 + 2):
            statuses += watcher.watch([lab.fresh_hash() for _ in range(50)])
        self.assertEqual(statuses, [0] * PLACES + [FULL] * (len(statuses) - PLACES))
        self.assertEqual(statuses[-1], FULL)

    def flood(self, space, server):
        """Starts the flood, and returns its process."""
        # The machine answers ARP for its own address only, and asks from that.
        space.run("sh", "-c", "cd /proc/sys/net/ipv4/conf; echo 1 > all/arp_ignore; "
                  "echo 2 > all/arp_announce")
        space.add(HONEST + "/32", "lo")
        space.run("ip", "route", "add", "local", NOBODYS, "dev", "lo")
        server.run("ip", "route", "add", NOBODYS, "dev", "eth0")
        process = subprocess.Popen([*space.starter, sys.executable, "-B", "-c", FLOODER],
                                   stdin=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def dht(self, space, tries, *words):
        """Runs a client that has not asked before. Returns its exit status."""
        return subprocess.run([*space.starter, lab.DHT, "-S", SERVER, f"--tries={tries}", *words],
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, timeout=lab.PATIENCE,
                              check=False).returncode

    def assert_told(self, space, key):
        """An honest watcher hears that a hash is withdrawn."""
        watcher = self.watcher(space)
        self.assertEqual(watcher.watch([bytes.fromhex(key)]), [0])
        self.assertEqual(self.dht(space, TRIES_MAX, "drop", "--port", "80", key), 0)
        watcher.socket.settimeout(lab.PATIENCE)
        event = raw.event_of(watcher.receive(lambda one: one[0] == raw.EVENT))
        self.assertEqual((event.kind, event.hash.hex()), (raw.WITHDRAWN, key))

    def test_honest_clients_are_served(self):
        self.beside_the_flood(lab.size(24, 200), TRIES_MAX, 0)

    @lab.timing
    def test_three_tries_are_enough(self):
        self.beside_the_flood(200, 3, 2)

    def beside_the_flood(self, requests, tries, may_fail):
        own, client = self.wire.place(SERVER + "/24"), self.wire.place(HONEST + "/24")
        server = self.other_server(
            {"listen": {"address": SERVER}, "clients": {"rate": 200, "trusted": []},
             "records": {"max_memory": str(BUDGET)}}, starter=own.starter)
        keys = [lab.fresh_hash().hex() for _ in range(RECORDS)]
        self.run_dht(client, SERVER, "put", "--port", "80", "--ttl", "1h", *keys)

        flooder = self.wire.place(FLOOD + "/24")
        self.take_places(flooder)
        process = self.flood(flooder, own)
        lab.wait_for(lambda: server.stats()["memoryBytes"] > BUDGET * 0.9, "a full table")
        lab.wait_for(lambda: server.stats()["drops"]["rateLimited"] > 1000, "the rate is limited")
        before = server.memory_kb()
        failed = 0
        for i in range(requests):
            if i % 4 == 0:
                failed += self.watcher(client).watch([lab.fresh_hash()], tries) != [0]
            else:
                words = ("get", keys[i]) if i % 3 else ("put", keys[i], "--port", "80")
                failed += self.dht(client, tries, *words) != 0
        self.assert_told(client, keys.pop())
        grown = server.memory_kb() - before
        stats = server.stats()
        self.assertIsNone(process.poll())
        self.assertLessEqual(failed, may_fail, f"{stats['drops']} {stats['events']}")
        self.assertLess(grown, GROWTH_KB)
        process.kill()
        process.wait()
        self.run_dht(client, SERVER, "get", *keys)  # fails unless all are found


if __name__ == "__main__":
    lab.main()
