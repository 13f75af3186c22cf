# SPDX-License-Identifier: BSD-2-Clause
"""The daemon must stop, however it is asked to, and lose no counter. On an idle machine that takes
at most 5 seconds."""
import contextlib
import pathlib
import signal
import tempfile
import threading
import time

import fleet
import lab
import raw

WITHIN = 5
GETS = 10000 if lab.STRESS or lab.TIMING else 100  # of the load, before the stop


class Stop(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        pass

    def check(self, server, start):
        self.assertEqual(server.wait_end(), 0, server.log())
        lab.timed("a stop", time.monotonic() - start, WITHIN)
        stats = server.last_stats()
        self.assertIn("requests", stats)
        return stats

    def test_signals(self):
        for sig in (signal.SIGTERM, signal.SIGINT):
            server = self.other_server(lab.DEBUG)
            with lab.Client(server.address) as client:
                client.answers(raw.put("192.0.2.1", b"abc"))
            start = time.monotonic()
            server.process.send_signal(sig)
            self.assertEqual(self.check(server, start)["requests"]["put"], 1)

    def test_the_address_stays_for_clients_that_start_during_a_restart(self):
        with tempfile.TemporaryDirectory() as folder:
            server = self.other_server(env={"RUNTIME_DIRECTORY": folder})
            server.stop()
            self.assertEqual(pathlib.Path(folder, "address").read_text(),
                             f"{server.address}:{lab.PORT}\n")

    def test_the_log_stays_short(self):
        """Only a log with debug lines has all counters."""
        server = self.other_server()
        self.assertEqual(server.stop()[0], 0)
        self.assertIn("stopping for SIGTERM", server.log())
        self.assertNotIn("{", server.log())
        self.assertLess(max(map(len, server.log().splitlines())), 200)

    def test_again_and_again(self):
        server = self.other_server(lab.DEBUG)
        start = time.monotonic()
        for sig in (signal.SIGTERM, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1):
            server.process.send_signal(sig)
        self.check(server, start)

    def test_exit(self):
        server = self.other_server({"password": "secret", **lab.DEBUG})
        start = time.monotonic()
        with lab.Client(server.address) as client:
            client.send(raw.msg(raw.EXIT, b"secret"))
        self.assertEqual(self.check(server, start)["requests"]["exit"], 1)

    def test_under_load(self):
        for stop in ("signal", "exit"):
            server = self.other_server({"password": "secret", **lab.DEBUG})
            done = threading.Event()
            loads = [threading.Thread(target=self.load, args=(server.address, done, lab.rng()))
                     for _ in range(2)]
            for thread in loads:
                thread.start()
            try:
                lab.wait_for(lambda s=server: fleet.call(s, "GetStats")["requests"]["get"] > GETS,
                             "the load has begun")
                start = time.monotonic()
                if stop == "signal":
                    server.process.send_signal(signal.SIGTERM)
                else:
                    self.send_exit(server)
                stats = self.check(server, start)
            finally:
                done.set()
                for thread in loads:
                    thread.join()
            self.assertGreater(stats["requests"]["get"], GETS)

    @staticmethod
    def send_exit(server):
        """Sends EXIT until the server stops, as a datagram may get lost under load."""
        since = len(server.lines)

        def stops():
            client.send(raw.msg(raw.EXIT, b"secret"))
            return any("stopping" in (line or "") for line in server.lines[since:])

        with lab.Client(server.address) as client, contextlib.suppress(ConnectionRefusedError):
            lab.wait_for(stops, "it stops")

    @staticmethod
    def load(address, done, rng):
        """Sends as fast as it can, and does not look at the answers."""
        with lab.Client(address) as client:
            while not done.is_set():
                key = rng.randbytes(20)
                try:
                    for datagram in (raw.get(key), raw.put("192.0.2.1", key), raw.want(key[:9]),
                                     raw.announce(raw.txid(), [key, key[:4]], "192.0.2.2")):
                        client.send(datagram)
                    while client.receive(0):
                        pass
                except ConnectionRefusedError:
                    done.wait(lab.PATIENCE)

    def test_hangups_and_pipes_do_not(self):
        server = self.other_server(lab.DEBUG)
        server.process.send_signal(signal.SIGPIPE)
        server.stats()  # a later signal
        with lab.Client(server.address) as client:
            self.assertEqual(client.ask(raw.get(b"abc")), raw.NOBODY)

    def test_many_short_lives(self):
        for _ in range(5):
            server = self.other_server(lab.DEBUG)
            start = time.monotonic()
            server.process.send_signal(signal.SIGTERM)
            self.check(server, start)


if __name__ == "__main__":
    lab.main()
