# SPDX-License-Identifier: BSD-2-Clause
"""A line that loses, repeats, delays and reorders datagrams. The client must still get everything
done, and a request that comes twice or late must have the effect of one."""
import heapq
import json
import select
import socket
import threading
import time

import lab
import raw

COUNT = lab.size(1000, 3000)
LOSS, REPEAT = 0.15, 0.15
DELAY_MS = (0, 0, 0, 1, 5, 30)
LATE_MS = 300  # the longest delay of a repetition


class Relay:
    """Passes datagrams on between a server and its clients, badly, in both directions."""

    def __init__(self, server, rng):
        self.rng = rng
        self.server = (server, lab.PORT)
        self.front = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.front.bind((lab.address(), lab.PORT))
        self.address = self.front.getsockname()[0]
        self.backs = {}  # client → the socket that sends for it
        self.waiting, self.count = [], 0
        self.passed = self.lost = 0
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def back_of(self, client):
        if client not in self.backs:
            back = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            back.connect(self.server)
            self.backs[client] = back
        return self.backs[client]

    def mangle(self, send):
        """Sends a datagram now, later, twice, or never."""
        if self.rng.random() < LOSS:
            self.lost += 1
            return
        self.passed += 1
        times = [self.rng.choice(DELAY_MS)]
        if self.rng.random() < REPEAT:
            times.append(self.rng.randrange(LATE_MS))
        for delay_ms in times:
            self.count += 1
            heapq.heappush(self.waiting, (time.monotonic() + delay_ms / 1000, self.count, send))

    def turn(self):
        """Reads what has come, and sends what is due."""
        sockets = {self.front: None, **{back: client for client, back in self.backs.items()}}
        pause = self.waiting[0][0] - time.monotonic() if self.waiting else 0.05
        for one in select.select(list(sockets), [], [], max(0, pause))[0]:
            data, source = one.recvfrom(65536)
            if one is self.front:
                back = self.back_of(source)
                self.mangle(lambda d=data, b=back: b.send(d))
            else:
                self.mangle(lambda d=data, c=sockets[one]: self.front.sendto(d, c))
        while self.waiting and self.waiting[0][0] <= time.monotonic():
            try:
                heapq.heappop(self.waiting)[2]()
            except ConnectionRefusedError:
                pass

    def run(self):
        while not self.done.is_set():
            try:
                self.turn()
            except ConnectionRefusedError:
                pass

    def close(self):
        self.done.set()
        self.thread.join()
        for one in [self.front, *self.backs.values()]:
            one.close()


class Loss(lab.LabTest):
    def setUp(self):
        self.rng = lab.rng()
        self.relay = Relay(self.server.address, self.rng)
        self.addCleanup(self.relay.close)

    def run_dht(self, *arguments, stdin=None):
        return lab.dht("-S", self.relay.address, "--timeout", "60ms", "--tries", "30", *arguments,
                       stdin=stdin)

    def test_put_get_drop(self):
        keys = sorted({self.rng.randbytes(20).hex() for _ in range(COUNT)})
        text = "\n".join(keys)
        before = self.server.stats()["records"]
        where = ("--stdin", "--ip", "192.0.2.1", "--port", "80")
        run = self.run_dht("put", *where, stdin=text)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertEqual(self.server.stats()["records"] - before, COUNT)
        run = self.run_dht("-o", "json", "get", "--stdin", stdin=text)
        self.assertEqual(run.returncode, 0, run.stderr)
        results = json.loads(run.stdout)["results"]
        self.assertEqual([one["hash"] for one in results], keys)
        self.assertTrue(all(len(one["providers"]) == 1 for one in results))
        run = self.run_dht("drop", *where, stdin=text)
        self.assertEqual(run.returncode, 0, run.stderr)
        lab.wait_for(lambda: not self.relay.waiting, "the last repetition is on its way")
        self.client().answers()
        stats = self.server.stats()
        self.assertEqual(stats["records"], before, "a late repetition brought some back")
        print(f"\n{self.relay.lost} datagrams lost, {self.relay.passed} passed, "
              f"{stats['events']['repeats']} repeated requests recognised")

    def test_pages_of_a_crowd(self):
        key = lab.fresh_hash().hex()
        many = {f"10.9.{i // 250}.{i % 250 + 1}" for i in range(500)}
        client = self.client()
        list(client.ask_all(raw.announce(raw.txid(), [bytes.fromhex(key)], one)
                            for one in sorted(many)))
        run = self.run_dht("-o", "json", "get", key)
        self.assertEqual(run.returncode, 0, run.stderr)
        providers = json.loads(run.stdout)["results"][0]["providers"]
        self.assertEqual(len(providers), len(many), "each once")
        self.assertEqual({one["ip"] for one in providers}, many)

    def test_want(self):
        for _ in range(lab.size(2, 5)):
            key = lab.fresh_hash().hex()
            before = self.server.stats()["requests"]
            waiting = lab.start_dht("-S", self.relay.address, "--tries", "30", "want", key)
            try:
                lab.wait_for(lambda before=before: self.server.stats()["requests"]["watch"] >
                             before["watch"], "it waits")
                self.assertEqual(self.run_dht("put", key, "--ip", "192.0.2.1").returncode, 0)
                out, _ = waiting.communicate(timeout=lab.PATIENCE)
                self.assertEqual(waiting.returncode, 0)
                self.assertIn("192.0.2.1", out)
            finally:
                waiting.kill()
                waiting.communicate()


if __name__ == "__main__":
    lab.main()
