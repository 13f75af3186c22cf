# SPDX-License-Identifier: BSD-2-Clause
"""dht fetch over several connections: how many, and from afar. test_origin_table.py has the kinds
of origins."""
import hashlib
import json
import os
import re
import threading
import time

import coding
import far
import lab
import machines
import seeded
import webserver
from machines import MachinesTest, Peer

CHUNK, GAP = 16384, 0.02
ETAG = '"first"'


class Request(webserver.Handler):
    is_enough = False  # for the error reply to a POST, by which a fetch asks to join a line

    def do_GET(self):
        self.is_open = self.is_enough = False
        if self.path.startswith("/v1/"):
            self.reply(404)
            return
        origin, data = self.server, self.server.data
        first, last = re.fullmatch(r"bytes=(\d+)-(\d*)",
                                   self.headers.get("Range", "bytes=0-")).groups()
        self.first, self.end = int(first), int(last or len(data) - 1) + 1
        if (self.first, self.end) == (origin.size - 64, origin.size - 32):
            origin.tails += 1
            self.part(data[self.first:self.end])
            return
        with origin.lock:
            asked = origin.ranges if last else origin.leads
            self.number = len(asked)
            asked.append((self.first, self.end, self.headers))
            origin.open += 1
            origin.peak = max(origin.peak, origin.open)
            self.is_enough = origin.open >= origin.fast_at
        self.is_open = True
        try:
            if not origin.fault(self, bool(last)):
                self.part(data[self.first:self.end])
        finally:
            self.leave()

    def do_HEAD(self):
        """As a provider proves that it has the file."""
        self.is_enough = False
        self.head(200, self.server.size, ETag=f'"sha256:{self.path[8:72]}"')

    def end_headers(self):
        super().end_headers()
        if self.is_enough:
            self.server.is_fast.set()

    def leave(self):
        with self.server.lock:
            self.server.open -= self.is_open
            self.is_open = False

    def part(self, body):
        said = f"bytes {self.first}-{self.end - 1}/{self.server.size}"
        self.head(206 if "Range" in self.headers else 200, self.end - self.first, ETag=ETAG,
                  Content_Range=said)
        self.send(body)

    def send(self, body, stays_slow=False):
        for at in range(0, len(body), CHUNK):
            if stays_slow:
                time.sleep(GAP)  # this is the connection's speed; it waits for no event
            else:
                self.server.is_fast.wait(GAP)
            if at + CHUNK >= len(body):
                self.leave()  # before the client can send its next request
            self.wfile.write(body[at:at + CHUNK])


class RangesTest(MachinesTest):
    SIZE = 16 << 20

    def origin(self, fault=lambda request, is_range: False, fast_at=2, at=None, listener=None):
        """Each connection is slow until it answers fast_at requests at once. fault() may reply."""
        web = webserver.Server((at or lab.address(), 0), Request, listener)
        web.data, web.size, web.fault, web.fast_at = self.data, self.SIZE, fault, fast_at
        web.lock, web.is_fast, web.url = threading.Lock(), self.event(), f"http://{web.at}/file"
        web.leads, web.ranges, web.open, web.peak = [], [], 0, 0
        web.tails = 0
        return web.start(self)

    def slow_lead(self, r):
        """Stays slow when the other requests become fast, so that a range takes its place."""
        r.head(200, self.SIZE, ETag=ETAG)
        r.send(self.data, stays_slow=True)
        return True

    def load(self, web, *options):
        got = self.folder / "got"
        notes = self.ends(self.fetch(self.hash, "-o", got, "--from", web.url, *options))
        self.assertTrue(got.read_bytes() == self.data)
        got.unlink()
        self.assertNotIn("trying again", notes)


class Number(RangesTest):
    def test_it_grows_to_the_most_and_loads_each_range_once_in_order(self):
        for most, key in ((8, None), (3, "1")):
            web = self.origin(fast_at=most)
            self.load(web, *(("--header", "X-Key: 1", "--connections", "3") if key else ()))
            # The first request stays open beside the ranges.
            self.assertIn(web.peak, (most, most + 1))
            self.assertLess(sum(end - first for first, end, _ in web.ranges), self.SIZE)
            self.assertEqual({(one["If-Range"], one["X-Key"]) for _, _, one in web.ranges},
                             {(ETAG, key)})

    def test_one_connection_if_the_user_says_so(self):
        web = self.origin(fast_at=99)
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url,
                             "--connections", "1")
        part = self.folder / f"{self.hash}.part"
        lab.wait_for(lambda: part.exists() and part.stat().st_size > 1 << 20, "1 MiB is there")
        web.is_fast.set()
        self.ends(process)
        self.assertEqual((len(web.leads), web.tails, web.ranges), (1, 0, []))

    def test_a_slow_download_over_one_connection_names_the_option(self):
        rest = self.event()
        web = self.web(lambda r: r.file(self.data, 100_000, hold=rest))
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", f"{web.url}?token=1")
        self.assertIn("--connections 8 may be faster", process.stderr.readline())
        rest.set()
        self.assertNotIn("--connections", self.ends(process))

    def test_a_bad_number_is_refused(self):
        for bad in ("0", "33", "x"):
            self.assertIn("--connections",
                          self.ends(self.fetch(self.hash, "--connections", bad), 2))

    def test_the_rate_limit_counts_all_connections(self):
        web, begun = self.origin(), time.monotonic()
        self.load(web, "--limit-rate", "8M")
        self.assertGreater(time.monotonic() - begun, 1.9)
        self.assertTrue(web.ranges)

    def test_the_line_passes_the_file_on_while_ranges_arrive(self):
        rest = self.event()

        def hold(r, _):
            if r.first > self.SIZE // 2:
                rest.wait(lab.PATIENCE)

        web, line = self.origin(hold), [Peer(self), Peer(self)]
        for one in line:
            one.fetch("--from", web.url)
        lab.wait_for(lambda: all(one.status().get("bytes", 0) >= self.SIZE // 2
                                 for one in line), "both have half of it")
        rest.set()
        for one in line:
            one.finish()
        self.assertEqual([first for first, _, _ in web.leads].count(0), 1)

    def test_ranges_go_where_a_redirect_has_led_and_take_no_header_along(self):
        store = self.origin()
        web = self.web(lambda r: r.reply(302, Location=f"{store.url}?signature=1"))
        self.load(web, "--header", "X-Key: 1", "--connections", "2")
        self.assertEqual((len(web.requests), bool(store.ranges)), (1, True))
        self.assertFalse(any("X-Key" in one for _, _, one in store.leads + store.ranges))

    def test_a_file_that_is_wrong_is_loaded_once(self):
        web = self.origin()
        web.data = self.data[:-1] + bytes([self.data[-1] ^ 1])
        notes = self.ends(self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url), 1)
        self.assertIn("sent a file with another hash", notes)
        self.assertEqual([first for first, _, _ in web.leads].count(0), 1)
        self.assertFalse(os.path.exists(self.folder / "got"))


class Far(far.Ends, RangesTest):
    """A connection carries 64 kB in each round trip of 40 ms."""

    def setUp(self):
        super().setUp()
        self.connect(0.02)
        self.there.run("sh", "-c", "echo 4096 65536 65536 > /proc/sys/net/ipv4/tcp_wmem")

    def loads_over_several(self, *options, then=lambda: None, key=()):
        got = self.share(self.here, "here", *key) / "file"
        process = self.inside(self.here, "fetch", self.hash, "-o", got, *options)
        used = set()

        def look():
            lines = self.here.run("ss", "-HOtni", "dst", self.THERE)
            used.update(re.findall(rf"{self.HERE}:(\d+) .* bytes_received:\d{{5}}", lines))
            return len(used) > 1

        lab.wait_for(look, "two connections have brought a part of the file")
        then()
        self.ends(process)
        self.assertTrue(got.read_bytes() == self.data)

    def test_a_provider(self):
        (self.share(self.there, "there") / "file").write_bytes(self.data)
        self.loads_over_several("--wait", "1m")

    @lab.stress
    def test_under_a_rate_limit_it_is_coded_even_after_a_rest(self):
        data = seeded.data(5 << 20) + coding.compressible(40 << 20)
        (self.share(self.there, "there") / "file").write_bytes(data)
        process = self.inside(self.here, "fetch", hashlib.sha256(data).hexdigest(), "--wait", "1m",
                              "-o", self.folder / "got", "--limit-rate", "2M", "--output", "json")
        result, = json.loads(process.communicate(timeout=lab.PATIENCE)[0])["results"]
        self.assertLess(result["transferredBytes"], len(data) / 2)

    def test_a_provider_that_requires_the_share_key(self):
        key = self.key_options()
        (self.share(self.there, "there", *key) / "file").write_bytes(self.data)
        self.loads_over_several("--wait", "1m", key=key)

    def test_one_request_takes_over_if_a_provider_refuses_ranges(self):
        def refuse(r, is_range):
            if not is_range:
                return r.number == 0 and self.slow_lead(r)
            return r.first > self.SIZE // 2 and not r.reply(503, Retry_After=1)

        self.there.run("sh", "-c", "echo 4096 65536 1000000 > /proc/sys/net/ipv4/tcp_wmem")
        one = self.origin(refuse, at=self.THERE, listener=self.there.socket())
        got = self.folder / "got"
        self.ends(self.inside(self.there, "put", self.hash, "--port", str(one.server_address[1])))
        self.ends(self.inside(self.here, "fetch", self.hash, "-o", got))
        self.assertTrue(got.read_bytes() == self.data)
        self.assertGreater(one.leads[-1][0], self.SIZE // 4)
        self.assertLessEqual(sum(first > self.SIZE // 2 for first, _, _ in one.ranges), 16)

    def test_a_member_that_has_only_half_of_the_file(self):
        rest = self.event()
        web = webserver.Server((self.THERE, 0), machines.Request, self.there.socket()).start(self)
        web.answer, web.requests = lambda r: r.file(self.data, self.SIZE // 2, hold=rest), []
        url = f"http://{web.at}/file"
        head = self.inside(self.there, "fetch", self.hash, "--from", url, "--connections", "1",
                           "-o", self.share(self.there, "there") / "file")
        lab.wait_for(lambda: web.requests, "the head loads")
        self.loads_over_several("--from", url, then=rest.set)
        self.ends(head)
        self.assertEqual([one.start for one in web.requests].count(0), 1)


lab.main()
