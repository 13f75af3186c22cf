# SPDX-License-Identifier: BSD-2-Clause
"""The relay under /v2/: a container client gets the right bytes, or sees that it has not got all.
It never meets a provider."""
import concurrent.futures
import hashlib
import http.client
import json
import pathlib
import re
import time

import lab
import provider
import raw
import seeded

PORT = 8480
WINDOW, HELD = 4 << 20, 32 << 10  # as in share/download/partial.h
SMALL, LARGE = 20000, WINDOW + (1 << 20)
HUGE = lab.size(96 << 20, 2 << 30)
MANIFEST = "application/vnd.oci.image.manifest.v1+json"


class Repeated:
    """A huge file that takes no memory: one block, again and again."""

    def __init__(self, size):
        self.block, self.size = seeded.data(provider.CHUNK), size
        whole = hashlib.sha256()
        for _ in range(size // len(self.block)):
            whole.update(self.block)
        self.hash = whole.hexdigest()

    def __len__(self):
        return self.size

    def __getitem__(self, part):
        at = part.start % len(self.block)
        return self.block[at:at + part.stop - part.start]


class Zeros(provider.Provider):
    """Sends zeros in place of the file."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.wfile.write(bytes(len(self.data) - start))


class Sly(Zeros):
    """Leaves the last bytes to another provider."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.wfile.write(bytes(max(0, len(self.data) - start - 10)))
        handler.close_connection = True


class Far(provider.Provider):
    """Says that it has every file, after a round trip that is longer than the patience."""
    boasts = True

    def prove(self, handler):
        time.sleep(0.1)
        super().prove(handler)


class RelayTest(lab.FolderTest):
    patience = "1m"  # so long that all providers are heard, and asked in a known order

    def setUp(self):
        super().setUp()
        self.address = lab.address()
        (self.folder / "shared").mkdir()
        conf = self.folder / "share.conf"
        conf.write_text(lab.config_text({"share": {
            "folders": ["shared"], "listen": [f"{self.address}:{PORT}"],
            "patience": self.patience, "neighbours": ["127.0.0.0/8"]}}))
        self.process = lab.start_dht("-S", self.server.address, "share", "--config", conf)
        self.addCleanup(self.process.communicate)
        self.addCleanup(self.process.kill)
        self.assertEqual(self.process.stdout.readline(), "sharing 0 files\n")

    def offer(self, data, *kinds, name=None):
        """Starts and announces providers of a file, which are asked in this order."""
        found = []
        for i, kind in enumerate(kinds):
            one = kind(data, name)
            self.addCleanup(one.end)
            one.length = i
            with self.client() as client:
                client.ask(raw.announce(raw.txid(), [bytes.fromhex(one.hash)], one.address,
                                        one.port))
            found.append(one)
        return found

    def ask(self, name, method="GET", kind="blobs", **headers):
        connection = http.client.HTTPConnection(self.address, PORT, timeout=lab.PATIENCE)
        self.addCleanup(connection.close)
        connection.request(method, f"/v2/image/{kind}/sha256:{name}?ns=registry", headers=headers)
        return connection.getresponse()

    def comes(self, data, **headers):
        answer = self.ask(hashlib.sha256(data).hexdigest(), **headers)
        self.assertEqual(answer.status, 200)
        self.assertTrue(answer.read() == data)

    def breaks_off(self, answer):
        """Returns what has come."""
        with self.assertRaises(http.client.IncompleteRead) as caught:
            answer.read()
        return caught.exception.partial

    def stop(self):
        """Returns the log."""
        self.process.terminate()
        log = self.process.communicate(timeout=lab.PATIENCE)[1]
        self.assertEqual(self.process.returncode, 0, log)
        return log


class Relay(RelayTest):
    def test_files_of_all_sizes(self):
        for size in (0, 1, HELD, HELD + 1, WINDOW, WINDOW + 1, LARGE):
            data = seeded.data(size)
            one, = self.offer(data, provider.Provider)
            self.comes(data)
            answer = self.ask(one.hash, "HEAD")
            self.assertEqual((answer.status, answer.headers["Content-Length"]), (200, str(size)))

    def test_parts(self):
        for size in (SMALL, LARGE):
            data = seeded.data(size)
            one, = self.offer(data, provider.Provider)
            self.comes(data, Range="bytes=0-")
            for asked, first, end in (("7-", 7, size), ("0-0", 0, 1), ("100-9999", 100, 10000),
                                      ("-5", size - 5, size)):
                answer = self.ask(one.hash, Range=f"bytes={asked}")
                self.assertEqual((answer.status, answer.headers["Content-Range"]),
                                 (206, f"bytes {first}-{end - 1}/{size}"))
                self.assertTrue(answer.read() == data[first:end])
            self.assertEqual(self.ask(one.hash, Range=f"bytes={size}-").status, 416)
            self.assertEqual(
                self.ask(one.hash, **{"If-None-Match": f'"sha256:{one.hash}"'}).status, 304)

    def test_a_manifest_names_its_own_type(self):
        data = json.dumps({"mediaType": MANIFEST, "note": "x" * 100000}).encode()
        _, good = self.offer(data, Zeros, provider.Provider)
        for method, body in (("HEAD", b""), ("GET", data)):
            answer = self.ask(good.hash, method, "manifests")
            self.assertEqual((answer.status, answer.headers["Content-Type"], answer.read()),
                             (200, MANIFEST, body))
        one, = self.offer(seeded.data(LARGE), provider.Provider)
        self.assertEqual(self.ask(one.hash, kind="manifests").status, 404)

    def test_client_and_provider_never_meet(self):
        one, = self.offer(seeded.data(SMALL), provider.Curious)
        answer = self.ask(one.hash, Authorization="Basic c2VjcmV0", Cookie="a=b", Accept="x/y")
        self.assertEqual((answer.status, answer.headers["WWW-Authenticate"]), (404, None))
        self.assertEqual(one.gets(), [0])
        for headers in one.headers:
            self.assertEqual((sorted(headers), headers["Accept"]),
                             (["Accept", "Host", "User-Agent"], "*/*"))
        self.assertIn(f"sha256:{one.hash}: {one.address}:{one.port} answered 401\n", self.stop())

    def test_flaws_cost_a_small_file_only_time(self):
        for kind in (provider.Wrong, provider.Short, provider.Long, provider.Spoiling,
                     provider.Dying, provider.Missing, provider.Curious, provider.Elsewhere,
                     provider.Packed, provider.Endless):
            with self.subTest(kind=kind.__name__):
                alone, = self.offer(seeded.data(SMALL), kind)
                self.assertEqual(self.ask(alone.hash).status, 404)
                data = seeded.data(SMALL)
                bad, _ = self.offer(data, kind, provider.Provider)
                self.comes(data)
                self.assertEqual(bad.gets()[0], 0)

    def test_the_next_provider_goes_on(self):
        """The first one dies, or stalls, when the client has the beginning."""
        for kind in (provider.Dying, provider.Steady):
            data = seeded.data(2 * LARGE)
            _, second = self.offer(data, kind, provider.Provider)
            self.comes(data)
            self.assertGreater(second.gets()[0], WINDOW)

    def test_bytes_pass_as_they_come(self):
        data = seeded.data(1 << 20)
        one, = self.offer(data, provider.Steady)
        answer = self.ask(one.hash)
        first = answer.read(len(data) // 2)
        one.hurry.set()
        self.assertTrue(first + answer.read() == data)

    def test_the_end_of_a_wrong_file_never_comes(self):
        """The next request goes to another provider, or gets 404 and so goes to the registry."""
        for headers in ({}, {"Range": "bytes=0-"}, {"Range": "bytes=1000-"}):
            data = seeded.data(LARGE)
            liar, = self.offer(data, Zeros)
            self.assertLessEqual(len(self.breaks_off(self.ask(liar.hash, **headers))), LARGE - HELD)
            self.assertEqual(self.ask(liar.hash, **headers).status, 404)
            self.offer(data, provider.Provider)
            self.comes(data)
            self.assertEqual(liar.gets(), [0])
        self.assertIn(f"{liar.address}:{liar.port} sent wrong bytes\n", self.stop())

    def test_a_right_end_does_not_complete_a_wrong_beginning(self):
        data = seeded.data(LARGE)
        sly, _ = self.offer(data, Sly, provider.Provider)
        self.breaks_off(self.ask(sly.hash))
        self.comes(data)

    def test_a_liar_spoils_only_one_layer(self):
        liar, = self.offer(seeded.data(LARGE), Zeros)
        self.breaks_off(self.ask(liar.hash))
        liar.boasts, other = True, lab.fresh_hash(32)
        with self.client() as client:
            client.ask(raw.announce(raw.txid(), [other], liar.address, liar.port))
        self.assertEqual(self.ask(other.hex()).status, 404)

    def test_a_part_that_cannot_be_checked_is_not_sent_twice(self):
        one, = self.offer(seeded.data(2 * LARGE), provider.Spoiling)
        self.breaks_off(self.ask(one.hash))
        self.assertEqual(self.ask(one.hash).status, 404)

    def test_a_client_that_gives_up_bars_nobody(self):
        """More clients give up than relays work at a time."""
        data = seeded.data(1 << 20)
        one, = self.offer(data, provider.Steady)
        with concurrent.futures.ThreadPoolExecutor(40) as clients:
            def give_up(_):
                connection = http.client.HTTPConnection(self.address, PORT, timeout=lab.PATIENCE)
                connection.request("GET", f"/v2/image/blobs/sha256:{one.hash}?ns=registry")
                answer = connection.getresponse()
                answer.close()
                connection.close()
                return answer.status
            self.assertEqual(set(clients.map(give_up, range(40))), {200})
        one.hurry.set()
        self.comes(data)

    def test_it_stops_while_it_relays(self):
        one, = self.offer(seeded.data(2 * LARGE), provider.Steady)
        answer = self.ask(one.hash)
        self.stop()
        self.breaks_off(answer)

    def test_memory_does_not_grow_with_the_layer(self):
        def peak():
            text = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
            return int(re.search(r"VmHWM:\s+(\d+)", text)[1]) << 10

        peaks = []
        for size in (LARGE, HUGE):
            data = Repeated(size)
            self.offer(data, provider.Provider, name=data.hash)
            self.assertEqual(hashlib.file_digest(self.ask(data.hash), "sha256").hexdigest(),
                             data.hash)
            peaks.append(peak())
        self.assertLess(peaks[1] - peaks[0], HUGE // 3 if HUGE < 1 << 30 else 64 << 20, peaks)


class Impatient(RelayTest):
    patience = "10ms"

    def test_a_far_provider_is_waited_for_the_next_time(self):
        """Though a pull asks for each file only once."""
        def status_of_a_new_file():
            far.data = seeded.data(10)
            name = hashlib.sha256(far.data)
            with self.client() as client:
                client.ask(raw.announce(raw.txid(), [name.digest()], far.address, far.port))
            return self.ask(name.hexdigest()).status

        far, = self.offer(b"", Far)
        lab.wait_for(lambda: status_of_a_new_file() == 200, "a file from there")


lab.main()
