# SPDX-License-Identifier: BSD-2-Clause
"""dht fetch over several connections: from origins that give each only a little, and from afar."""
import os
import re
import subprocess
import threading
import time

import lab
import machines
import network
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
            origin.probes += 1
            if not origin.probe_fault(self):
                self.part(data[self.first:self.end])
            return
        if not last and "If-Range" in self.headers:
            origin.spares.append(self.first)
            if not origin.spare_fault(self):
                self.part(data[self.first:])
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

    def part(self, body, first=None):
        """Sends this as the range, or as one that begins at `first`."""
        said = f"bytes {self.first if first is None else first}-{self.end - 1}/{self.server.size}"
        self.head(206 if "Range" in self.headers else 200, self.end - self.first, ETag=ETAG,
                  Content_Range=said)
        self.close_connection = len(body) < self.end - self.first
        self.send(body)
        return True

    def send(self, body, stays_slow=False):
        for at in range(0, len(body), CHUNK):
            if stays_slow:
                time.sleep(GAP)  # this is the connection's speed; it waits for no event
            else:
                self.server.is_fast.wait(GAP)
            if self.headers is self.server.leads[0][2]:
                with self.server.gate:
                    self.server.lead_end = at + CHUNK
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
        web.probes, web.spares = 0, []
        web.probe_fault = web.spare_fault = lambda request: False
        web.gate, web.lead_end = threading.Lock(), 0  # the first request waits, and is so far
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
            # The server may not have noticed yet that the first request was ended.
            self.assertIn(web.peak, (most, most + 1))
            self.assertLess(sum(end - first for first, end, _ in web.ranges), self.SIZE)
            self.assertEqual({(one["If-Range"], one["X-Key"]) for _, _, one in web.ranges},
                             {(ETAG, key)})

    def loads_by_one(self, query, *options):
        web = self.origin(fast_at=99)
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url + query,
                             *options)
        part = self.folder / f"{self.hash}.part"
        lab.wait_for(lambda: part.exists() and part.stat().st_size > 1 << 20, "1 MiB is there")
        web.is_fast.set()
        self.ends(process)
        self.assertEqual((len(web.leads), web.probes, web.ranges), (1, 0, []))
        (self.folder / "got").unlink()

    def test_one_connection_if_a_later_request_may_be_refused(self):
        self.loads_by_one("", "--header", "X-Key: 1")
        self.loads_by_one("?Policy=p&Signature=s")

    def test_a_slow_download_over_one_connection_names_the_option(self):
        rest = self.event()
        web = self.web(lambda r: r.file(self.data, 100_000, hold=rest))
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", f"{web.url}?token=1")
        self.assertIn("--connections 8 may be faster", process.stderr.readline())
        rest.set()
        self.assertNotIn("--connections", self.ends(process))

    def test_one_connection_if_the_user_says_so(self):
        self.loads_by_one("", "--connections", "1")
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


class Origins(RangesTest):
    def test_no_range_follows_a_probe_or_a_spare_that_fails(self):
        def still_loading(r):
            """As a cache does, which has to load the file up to there."""
            r.head(206, 32, Content_Range=f"bytes {r.first}-{r.end - 1}/{self.SIZE}")
            r.wfile.flush()
            return not r.rfile.read(1)

        def to_the_end(r):
            r.end = self.SIZE
            return r.part(self.data[r.first:])

        def fail(r, fault):
            r.server.failed_at = r.server.lead_end
            return fault(r)

        for kind, fault in (("probe_fault", still_loading), ("probe_fault", to_the_end),
                            ("probe_fault", lambda r: not r.reply(403)),
                            ("spare_fault", lambda r: not r.reply(200, self.data[::-1]))):
            web = self.origin()
            web.failed_at = self.SIZE
            setattr(web, kind, lambda r, fault=fault: fail(r, fault))
            process = self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url)
            lab.wait_for(lambda web=web: web.lead_end > web.failed_at + 400_000 or web.ranges,
                         "ranges could have begun")
            web.is_fast.set()
            self.ends(process)
            (self.folder / "got").unlink()
            self.assertEqual((len(web.leads), web.probes, web.ranges), (1, 1, []))

    def refusing(self, status, from_offset):
        """An origin that refuses each request, once one has asked for more than this offset."""
        def refuses(r):
            return web.is_over and not r.reply(status, Retry_After=3600)

        def answer(r, is_range):
            if not is_range and r.number == 0:
                return self.slow_lead(r)
            web.is_over |= r.first > from_offset
            return refuses(r)

        web = self.origin(answer)
        web.is_over, web.spare_fault = False, refuses
        return web

    def test_the_spare_goes_on_if_the_server_takes_no_more_requests(self):
        """It has a quota, or the URL has expired."""
        for status, options in ((429, ()), (403, ("--header", "X-Key: 1", "--connections", "4"))):
            web = self.refusing(status, self.SIZE // 2)
            self.load(web, *options)
            self.assertEqual((len(web.leads), web.is_over), (1, True))

    @lab.timing
    def test_a_range_stands_in_for_a_first_request_that_stops(self):
        """On a busy machine, the fetch may have gone back to one connection by then."""
        def stop(r, is_range):
            if is_range:
                return False
            r.head(200, self.SIZE, ETag=ETAG)
            for at in range(0, self.SIZE, CHUNK):
                if web.is_fast.wait(GAP):
                    break
                r.wfile.write(self.data[at:at + CHUNK])
            return not r.rfile.read(1)  # until the fetch closes the connection

        web = self.origin(stop)
        self.load(web)
        self.assertEqual(len(web.leads), 1)

    @lab.stress
    def test_the_spare_keeps_up_with_the_ranges(self):
        web = self.origin(fast_at=99)
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url,
                             "--limit-rate", "1M", "--connections", "2")
        lab.wait_for(lambda: len(web.spares) > 1, "a second spare")
        self.ends(process)
        self.assertGreater(web.spares[1], web.spares[0] + (1 << 20))

    def test_the_first_request_goes_on_if_the_first_range_is_no_good(self):
        def whole(r, data):
            r.head(200, len(data))
            r.send(data)
            return True

        def answer(r, fault):
            """The client drops a range that the first request has passed, and asks for the next."""
            with r.server.gate:
                r.server.in_time += r.server.lead_end < r.end
                return fault(r)

        other = self.data[::-1]
        faults = {"ignores ranges": lambda r: whole(r, self.data),
                  "429": lambda r: not r.reply(429, Retry_After=60),
                  "503": lambda r: not r.reply(503),
                  "a link for one use": lambda r: not r.reply(403),
                  "has changed": lambda r: whole(r, other),
                  "has changed, and does not know If-Range": lambda r: r.part(other[r.first:r.end]),
                  "another range": lambda r: r.part(self.data[:r.end - r.first], 0),
                  "another range by its name": lambda r: r.part(self.data[:r.end - r.first])}
        for name, fault in faults.items():
            with self.subTest(name):
                web = self.origin(lambda r, is_range, fault=fault: is_range and answer(r, fault))
                web.in_time = 0
                self.load(web)
                self.assertEqual(len(web.leads), 1)
                self.assertTrue(web.ranges)
                if "by its name" not in name and "If-Range" not in name:
                    self.assertLessEqual(web.in_time, 1)

    def test_a_later_range_that_fails_is_loaded_again(self):
        faults = {"breaks": lambda r: r.part(self.data[r.first:(r.first + r.end) // 2]),
                  "is empty": lambda r: r.part(b""),
                  "429": lambda r: not r.reply(429, Retry_After=60),
                  "another range": lambda r: r.part(self.data[:r.end - r.first], 0),
                  "another range by its name": lambda r: r.part(self.data[:r.end - r.first])}
        for name, fault in faults.items():
            for is_lasting in (False, True):
                with self.subTest(name, is_lasting=is_lasting):
                    web = self.origin(self.from_the_middle(fault, is_lasting))
                    self.load(web)
                    self.assertTrue(self.has_failed)

    def from_the_middle(self, fault, is_lasting):
        """A fault for the first range after the file's middle, or for all. The first request ends
        before that."""
        def reply(r, is_range):
            if not is_range and r.number == 0:
                return self.slow_lead(r)
            if not is_range or r.first < self.SIZE // 2 or (self.has_failed and not is_lasting):
                return False
            self.has_failed = True
            return fault(r)

        self.has_failed = False
        return reply

    def test_ranges_go_where_a_redirect_has_led(self):
        store = self.origin()
        web = self.web(lambda r: r.reply(302, Location=f"{store.url}?signature=1"))
        self.load(web, "--header", "X-Key: 1", "--connections", "2")
        self.assertEqual((len(web.requests), bool(store.ranges)), (1, True))
        self.assertFalse(any("X-Key" in one for _, _, one in store.leads + store.ranges))

    def test_a_redirect_is_followed_again_if_it_has_expired_and_the_spare_breaks(self):
        def expire(r, is_range):
            if not r.path.endswith("=0"):
                return False
            if r.first > self.SIZE // 2:
                return not r.reply(403)
            return not is_range and self.slow_lead(r)

        store = self.origin(expire)
        store.spare_fault = lambda r: r.part(self.data[r.first:r.first + CHUNK])
        web = self.web(lambda r: r.reply(302, Location=f"{store.url}?signature={r.number}"))
        self.load(web)
        self.assertEqual(len(web.requests), 2)

    def test_a_file_that_is_wrong_is_loaded_once(self):
        web = self.origin()
        web.data = self.data[:-1] + bytes([self.data[-1] ^ 1])
        notes = self.ends(self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url), 1)
        self.assertIn("sent a file with another hash", notes)
        self.assertEqual([first for first, _, _ in web.leads].count(0), 1)
        self.assertFalse(os.path.exists(self.folder / "got"))


class Far(RangesTest):
    """A connection carries 64 kB in each round trip of 40 ms."""
    THERE, HERE = "10.0.0.1", "10.0.0.2"

    def setUp(self):
        super().setUp()
        link = network.FarLink([f"{self.THERE}/24", f"{self.HERE}/24"], 0.02)
        self.addCleanup(link.end)
        self.there, self.here = link.spaces
        self.there.run("sh", "-c", "echo 4096 65536 65536 > /proc/sys/net/ipv4/tcp_wmem")
        self.other_server({"listen": {"address": self.THERE}}, starter=self.there.starter)

    def inside(self, space, *words):
        process = subprocess.Popen([*space.starter, lab.DHT, "-S", self.THERE, *words], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   env=lab.clean_environment(HOME=str(self.folder)))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def share(self, space, name, *options):
        folder = self.folder / name
        folder.mkdir()
        service = self.inside(space, "share", "--to", "10.0.0.0/24", *options, folder)
        self.assertIn("sharing", service.stdout.readline())
        return folder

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

    def test_a_provider_that_requires_the_share_key(self):
        file = self.folder / "key"
        file.touch(0o600)
        file.write_text(f"{seeded.data(32).hex()}\n")
        key = ("--key-file", file, "--encryption", "require")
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


lab.main(timed_cases=["Origins.test_a_range_stands_in_for_a_first_request_that_stops"])
