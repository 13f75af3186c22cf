# SPDX-License-Identifier: BSD-2-Clause
"""The server's state over HTTP, to clients that are odd, slow, greedy, or many at a time."""
import concurrent.futures
import contextlib
import ctypes
import http.client
import json
import os
import re
import signal
import socket
import time
import unittest

import fleet
import lab
import network
import raw
import seeded
from web_client import PORT, ask, metrics, samples

QUEUE, CONNECTIONS = 32, 128  # src/server/daemon/web/web.h
HASH = b"\xaa\xbb\xcc"


def opened(server, sent=b""):
    link = socket.create_connection((server.address, PORT), lab.PATIENCE)
    link.sendall(sent)
    return link


@contextlib.contextmanager
def frozen(process):
    """Stops the main thread of a child process, and no other."""
    seize, interrupt, detach, wall = 0x4206, 0x4207, 17, 0x40000000
    libc = ctypes.CDLL(None, use_errno=True)
    libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p]
    if libc.ptrace(seize, process.pid, None, None) != 0:
        raise unittest.SkipTest(f"no ptrace: {os.strerror(ctypes.get_errno())}")
    try:
        assert libc.ptrace(interrupt, process.pid, None, None) == 0
        os.waitpid(process.pid, wall)
        yield
    finally:
        libc.ptrace(detach, process.pid, None, None)


class WebTest(lab.CtlTest):
    @classmethod
    def setUpClass(cls):
        address = lab.address()
        cls.settings = lab.merged({"listen": {"address": address, "workers": 1},
                                   "metrics": {"listen": f"{address}:{PORT}"}}, cls.settings)
        super().setUpClass()


class Web(WebTest):
    def test_both_forms(self):
        plain = ask(self.server)
        self.assertEqual(plain[1]["Content-Type"], "text/plain; version=0.0.4; charset=utf-8")
        self.assertEqual(plain[1]["Cache-Control"], "no-store")
        self.assertIn("\ndhtd_healthy 1\n", plain[2])
        other = ask(self.server, Accept="application/openmetrics-text; version=1.0.0, */*;q=0.1")
        self.assertEqual(other[1]["Content-Type"],
                         "application/openmetrics-text; version=1.0.0; charset=utf-8")
        self.assertTrue(other[2].endswith("\n# EOF\n"))
        self.assertEqual(samples(plain[2]).keys(), samples(other[2]).keys())
        printed = self.ctl("metrics")
        self.assertEqual(samples(printed.stdout).keys(), samples(plain[2]).keys())

    def test_what_is_counted(self):
        before = metrics(self.server)
        with self.client() as client:
            client.answers(*[raw.get(HASH)] * 10)
            client.send(b"\x00")
        lab.wait_for(lambda: metrics(self.server)['dhtd_dropped_requests_total{reason="short"}'],
                     "the short datagram is counted")
        now = metrics(self.server)
        more = {name: now[name] - before[name] for name in now}
        self.assertEqual(more['dhtd_requests_total{kind="get"}'], 10)
        self.assertEqual(more['dhtd_request_duration_seconds_bucket{le="+Inf"}'],
                         more["dhtd_request_duration_seconds_count"])
        self.assertGreaterEqual(more["dhtd_request_duration_seconds_count"], 11)  # the PING too
        self.assertGreater(more["dhtd_request_duration_seconds_sum"], 0)
        self.assertGreater(more["dhtd_http_requests_total"], 0)
        self.assertEqual(now["process_resident_memory_bytes"] > 1 << 20, True)
        self.assertLess(abs(now["process_start_time_seconds"] - time.time()), 3600)

    def test_the_overview(self):
        status, headers, text = ask(self.server, "/v1/overview")
        self.assertEqual((status, headers["Content-Type"]), (200, "application/json"))
        found = json.loads(text)
        for name, command in (("status", "status"), ("peers", "peers"), ("stats", "stats")):
            printed = json.loads(self.ctl("-o", "json", command).stdout)
            self.assertEqual(found[name].keys(), printed.keys())
        counts = [bucket["count"] for bucket in found["latency"]["buckets"]]
        self.assertEqual(counts, sorted(counts))
        self.assertLessEqual(counts[-1], found["latency"]["count"])

    def test_the_page(self):
        status, headers, text = ask(self.server, "/")
        self.assertEqual(status, 200)
        self.assertIn("default-src 'none'", headers["Content-Security-Policy"])
        self.assertNotIn("unsafe", headers["Content-Security-Policy"])
        self.assertEqual(headers["X-Content-Type-Options"], "nosniff")
        self.assertEqual(headers["Referrer-Policy"], "no-referrer")
        self.assertIn("</html>", text)

    def test_odd_requests(self):
        for path, status in (("/nothing", 404), ("/metrics/", 404), ("/metricsx", 404),
                             ("//metrics", 404), ("/../metrics", 404), ("/v1/overview/x", 404),
                             ("/%00", 404), ("/metrics%00x", 404),
                             ("/v1/hashes/aa%00bb", 400), ("/v1/hashes/aa?cursor=1%00", 400),
                             ("/%6detrics", 200), ("/metrics?a=%00&b", 200),
                             ("/v1/hashes/", 400), ("/v1/hashes/a", 400), ("/v1/hashes/xy", 400),
                             ("/v1/hashes/" + "aa" * 65, 400), ("/v1/hashes/aa/bb", 400),
                             ("/v1/hashes/aa?cursor=-1", 400), ("/v1/hashes/aa?cursor=", 400),
                             ("/v1/hashes/aa?cursor=4294967296", 400),
                             ("/v1/hashes/" + "Aa" * 64, 200)):
            self.assertEqual(ask(self.server, path)[0], status, path)
        for method in ("POST", "PUT", "DELETE", "OPTIONS", "BREW"):
            found = ask(self.server, method=method)
            self.assertEqual((found[0], found[1]["Allow"]), (405, "GET, HEAD"), method)
        status, headers, text = ask(self.server, method="HEAD")
        self.assertEqual((status, text), (200, ""))
        self.assertGreater(int(headers["Content-Length"]), 1000)
        for more in ({"Host": "evil.example"}, {"Origin": "http://evil.example"}):
            status, _, text = ask(self.server, **more)
            self.assertEqual(status, 403, more)
            self.assertIn("must use an IP address or localhost", text)

    def test_the_machines_own_name(self):
        """Debian gives it a loopback address, and a Prometheus on the machine asks by it."""
        own = socket.gethostname()
        self.assertEqual(ask(self.server, Host=f"{own}:{PORT}")[0], 200)
        self.assertEqual(ask(self.server, Host=f"{own}.other.example")[0], 403)
        self.assertEqual(ask(self.server, Host=own, Origin="http://other.example")[0], 403)

    def test_what_is_no_request(self):
        for sent in (b"GET /metrics HTTP/1.1\r\nHost: x\r\nA: " + b"a" * 100000 + b"\r\n\r\n",
                     b"GET /" + b"a" * 100000 + b" HTTP/1.1\r\n\r\n", seeded.data(5000),
                     b"\r\n" * 5000, b"GET /metrics HTTP/9.9\r\n\r\n", b"GET\r\n\r\n"):
            with contextlib.suppress(OSError), opened(self.server, sent) as link:
                link.shutdown(socket.SHUT_WR)
                self.assertNotIn(b" 200 ", link.recv(100), sent[:60])
        self.assertEqual(metrics(self.server)["dhtd_healthy"], 1)

    def test_many_that_say_nothing(self):
        """They take more than all connections. Those who ask get an answer all the same."""
        with contextlib.ExitStack() as links:
            for i in range(2 * CONNECTIONS):
                with contextlib.suppress(ConnectionError):
                    links.enter_context(opened(self.server, b"GET /metr" if i % 2 else b""))
            # Idle connections end by themselves only after 30 s.
            with lab.within("an answer beside idle connections", 20):
                lab.wait_for(self.tries, "an answer beside them")

    def tries(self):
        try:
            return ask(self.server)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def test_a_main_thread_that_stands_still(self):
        """As many wait as there is room for, and the others are refused at once. Clients notice
        nothing."""
        with concurrent.futures.ThreadPoolExecutor(QUEUE + 1) as pool, self.client() as client:
            with frozen(self.server.process):
                waiting = {pool.submit(ask, self.server) for _ in range(QUEUE + 1)}
                last = next(concurrent.futures.as_completed(waiting, lab.PATIENCE))
                self.assertEqual(last.result()[0], 503)
                waiting.remove(last)
                self.assertEqual(client.ask(raw.get(HASH))[0], raw.HAVE)
                self.assertFalse(any(one.done() for one in waiting))
            for one in waiting:
                self.assertEqual(one.result()[0], 200)
        self.assertGreater(metrics(self.server)["dhtd_http_refused_requests_total"], 0)

    def test_a_stop_with_open_connections(self):
        server = self.other_server(lab.merged(self.settings, {
            "listen": {"address": (own := lab.address())}, "metrics": {"listen": f"{own}:{PORT}"}}))
        with contextlib.ExitStack() as links:
            for i in range(50):
                links.enter_context(opened(server, b"GET /metr" if i % 2 else b""))
            self.assertEqual(ask(server)[0], 200)
            status, seconds = server.stop()
        self.assertEqual(status, 0)
        lab.timed("a stop with idle connections", seconds, 10)


class Listening(WebTest):
    """Where it listens, at the start and after a reload."""

    def rewrite(self, server, listen, status=0):
        server.conf.write_text(lab.config_text(
            lab.merged(server.settings, {"metrics": {"listen": listen}})))
        return self.ctl("reload", server=server)

    def is_open(self, server, port):
        try:
            return ask(server, port=port)[0] == 200
        except ConnectionRefusedError:
            return False

    def test_reload(self):
        server = self.other_server({"listen": {"workers": 1}})
        self.assertFalse(self.is_open(server, PORT))
        for port in (PORT, 9479):
            self.assertEqual(self.rewrite(server, f"{server.address}:{port}").returncode, 0)
            for one in (PORT, 9479):
                self.assertEqual(self.is_open(server, one), one == port)
        with socket.create_server((server.address, 9478)):
            run = self.rewrite(server, f"{server.address}:9478")
            self.assertEqual(run.returncode, 78, run.stderr)
            self.assertIn(f"metrics.listen: cannot listen at {server.address}:9478: Address "
                          "already in use (ss -tlpn shows by whom)", run.stderr)
            dry = self.ctl("reload", "--dry-run", server=server)
            self.assertEqual((dry.returncode, dry.stdout), (78, run.stdout), dry.stderr)
        self.assertTrue(self.is_open(server, 9479))
        self.assertEqual(metrics_at(server, 9479)["dhtd_config_last_reload_successful"], 0)
        self.assertEqual(self.rewrite(server, "").returncode, 0)
        self.assertFalse(self.is_open(server, 9479))

    def test_an_address_that_is_taken(self):
        """The server starts, says so, and listens there as soon as it can."""
        with socket.create_server((self.server.address, 9477)):
            server = self.other_server({"metrics": {"listen": f"{self.server.address}:9477"}})
            want = ("metrics.listen: metrics and the status page are unavailable: cannot listen at "
                    f"{self.server.address}:9477: Address already in use (ss -tlpn shows by whom)")
            server.wait_line(re.escape(f"degraded: {want}"))
            status = json.loads(self.ctl("-o", "json", "status", server=server).stdout)
            self.assertEqual(status["reasons"], [want])
            # A reload that leaves the address alone is none of its business.
            server.settings["records"] = {"ttl": "10m"}
            run = self.rewrite(server, f"{self.server.address}:9477")
            self.assertEqual(run.returncode, 0, run.stderr)
        lab.wait_for(lambda: self.is_open(self.server, 9477), "it listens there now")
        done = self.ctl("status", server=server)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_in_a_network_of_its_own(self):
        """An address may be missing at the start. The server's own listener at all addresses is not
        in the way of one at a single address, nor the other way round."""
        space = network.Space()
        self.addCleanup(space.end)
        server = self.other_server({"listen": {"address": "192.0.2.1"},
                                    "metrics": {"listen": f"192.0.2.1:{PORT}"}},
                                   starter=space.starter)
        space.add("192.0.2.1/32", "lo")
        for listen in (f"0.0.0.0:{PORT}", f"192.0.2.1:{PORT}", f"0.0.0.0:{PORT}"):
            self.assertIn("dhtd_healthy", self.ask_in(space, "/metrics"))
            run = self.rewrite(server, listen)
            self.assertEqual(run.returncode, 0, run.stderr)
        # Without a key it is in no cluster, and has only its own table.
        self.assertEqual(json.loads(self.ask_in(space, "/v1/hashes/AABB")),
                         {"hash": "aabb", "total": 0, "providers": [], "next": 0, "replicas": None})

    def test_a_hash_while_the_own_address_is_missing(self):
        space = network.Space()
        self.addCleanup(space.end)
        key = self.folder / "cluster.key"
        key.write_text("ab" * 32 + "\n")
        key.chmod(0o600)
        self.other_server({"listen": {"address": "192.0.2.1"}, "cluster": {"key_file": str(key)},
                           "metrics": {"listen": f"127.0.0.1:{PORT}"}}, starter=space.starter)
        self.assertIn("listen.address", self.ask_in(space, "/v1/hashes/aabb", "127.0.0.1"))
        space.add("192.0.2.1/32", "lo")
        self.assertIn('"total":0', self.ask_in(space, "/v1/hashes/aabb", "127.0.0.1"))

    @staticmethod
    def ask_in(space, path, address="192.0.2.1"):
        """The body of an answer in another namespace."""
        with space.socket(socket.AF_INET, socket.SOCK_STREAM) as link:
            link.settimeout(lab.PATIENCE)
            link.connect((address, PORT))
            link.sendall(f"GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n".encode())
            return link.makefile(encoding="utf-8", newline="").read().partition("\r\n\r\n")[2]


def metrics_at(server, port):
    return samples(ask(server, port=port)[2])


class Cluster(fleet.FleetTest):
    def test_any_server_finds_a_hash(self):
        """Each of four servers says the same. At most three of them keep the record."""
        whole = self.fleet(1)
        for _ in range(4):
            whole.add({"listen": {"address": (own := lab.address())},
                       "metrics": {"listen": f"{own}:{PORT}"}})
        servers = whole.servers[1:]
        whole.wait_members(5)
        with lab.Client(whole.servers[0].address) as client:
            for i in range(1, 101):
                answer = client.ask(raw.announce(raw.txid(), [HASH], f"192.0.2.{i}", 80))
                self.assertEqual(answer[0], raw.DONE)
        for server in servers:
            lab.wait_for(lambda s=server: self.copies(s) == [100] * 3, "each owner has all")
            found, pages, cursor = set(), 0, 0
            while cursor or not pages:
                reply = self.look_up(server, f"{HASH.hex()}?cursor={cursor}", 100)
                found |= {one["ip"] for one in reply["providers"]}
                cursor, pages = reply["next"], pages + 1
            self.assertEqual((reply["total"], len(found)), (100, 100), server.address)
            self.assertEqual(self.look_up(server, "00", 0)["total"], 0)
        lab.wait_for(lambda: metrics(servers[0])['dhtd_members{state="alive"}'] == 5, "5 are alive")
        self.waits(servers)
        self.dies(whole.servers)

    def look_up(self, server, what, total):
        status, _, text = fleet.read(
            lambda: ask(server, f"/v1/hashes/{what}"),
            lambda found: found[0] == 200 and json.loads(found[2])["total"] == total, 1)
        self.assertEqual(status, 200, text)
        return json.loads(text)

    @staticmethod
    def copies(server):
        """How many providers each owner has. The third one may get its copies late."""
        status, _, text = ask(server, f"/v1/hashes/{HASH.hex()}")
        replicas = json.loads(text)["replicas"] if status == 200 else None
        return [one.get("providers") for one in replicas or () if one["owner"]]

    def waits(self, servers):
        """With a server that does not answer, a question takes a second. Of many at a time most are
        refused, and there is room for an administrator's."""
        lab.suspend(servers[3].process)
        self.addCleanup(servers[3].process.send_signal, signal.SIGCONT)
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            many = [pool.submit(ask, servers[0], f"/v1/hashes/{HASH.hex()}") for _ in range(16)]
            fleet.ctl(servers[0], "explain", HASH.hex(), allowed=(0, 7))
            statuses = {one.result()[0] for one in many}
        # 504: the lookup was begun, but the server had no processor to end it in time.
        begun = {200} if lab.TIMING else {200, 504}
        self.assertLessEqual(statuses, begun | {503})
        self.assertTrue(statuses & begun, statuses)
        servers[3].process.send_signal(signal.SIGCONT)

    def dies(self, servers):
        *living, last = servers
        last.kill()
        fleet.wait_dead(living, last.address)
        for server in living[1:]:
            self.assertEqual(metrics(server)['dhtd_members{state="dead"}'], 1)
            self.assertEqual(self.look_up(server, HASH.hex(), 100)["total"], 100)


class Denied(WebTest):
    settings = {"clients": {"allow": ["192.0.2.0/24"]}}

    def test_it_says_why(self):
        status, _, text = ask(self.server, "/v1/hashes/aa")
        self.assertEqual(status, 504)
        self.assertIn("clients.allow", text)
        self.assertEqual(ask(self.server)[0], 200)


if __name__ == "__main__":
    lab.main()
