# SPDX-License-Identifier: BSD-2-Clause
"""clients.rate limits each source by itself."""
import time

import lab
import raw

RATE = 50  # five times as many datagrams fit any receive buffer


class Rates(lab.LabTest):
    settings = {"clients": {"rate": RATE}}

    def answered(self, client):
        """Counts the answers to the GETs that were sent. They all come before the answer to a PING,
        which gets one also when it is over the rate."""
        client.send(raw.ping(transaction := raw.txid()))
        count = 0
        while (answer := client.receive()) == raw.NOBODY:
            count += 1
        self.assertEqual(raw.split(answer)[1], transaction)
        return count

    def burst(self, client, count):
        """Sends count GETs at once, and returns how many are answered."""
        for _ in range(count):
            client.send(raw.get(b"abc"))
        return self.answered(client)

    def within_rate(self, answered, start):
        """Checks that no more were answered than a second's worth, and the rate since start."""
        self.assertLessEqual(answered, RATE * (1.1 + time.monotonic() - start) + 1)

    def test_one_source_and_another(self):
        greedy, modest = self.client(lab.address()), self.client(lab.address())
        start = time.monotonic()
        for _ in range(5 * RATE):
            greedy.send(raw.get(b"abc"))
        for _ in range(20):
            self.assertEqual(modest.ask(raw.get(b"abc")), raw.NOBODY)
        answered = self.answered(greedy)
        self.assertGreaterEqual(answered, RATE * 9 // 10, "a second's worth at once is free")
        self.within_rate(answered, start)
        self.assertGreaterEqual(self.server.stats()["drops"]["rateLimited"], 5 * RATE - answered)

    def test_it_comes_back(self):
        client = self.client(lab.address())
        self.burst(client, 3 * RATE)
        time.sleep(1)  # what the allowance needs to fill up
        start = time.monotonic()
        again = self.burst(client, 3 * RATE)
        self.assertGreater(again, RATE // 2)
        self.within_rate(again, start)

    def test_ports_of_one_source_share(self):
        source, start = lab.address(), time.monotonic()
        answered = sum(self.burst(self.client(source), RATE) for _ in range(3))
        self.within_rate(answered, start)

    def test_an_extended_request_is_told(self):
        client = self.client(lab.address())
        self.burst(client, 3 * RATE)
        # After a pause of the client or the server, a second's worth is allowed again.
        sent = [raw.txid() for _ in range(3 * RATE)]
        with self.server.paused():
            for transaction in sent:
                client.send(raw.ping(transaction))
        answer = client.receive()
        while answer[0] == raw.PONG:
            answer = client.receive()
        self.assertIn(answer[3:11], sent)
        self.assertEqual(raw.error_of(answer, answer[3:11])[0], raw.RATE_LIMITED)

    def test_steady_below_the_rate(self):
        client = self.client(lab.address())
        for _ in range(RATE // 2):
            self.assertEqual(client.ask(raw.get(b"abc")), raw.NOBODY)
            time.sleep(1.2 / RATE)


if __name__ == "__main__":
    lab.main()
