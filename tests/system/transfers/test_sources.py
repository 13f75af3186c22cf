# SPDX-License-Identifier: BSD-2-Clause
"""Providers that send too much, refuse, answer late, crawl or have a damaged copy. They may cost a
download time, and nothing else. And a fetch that can start no thread."""
import contextlib
import hashlib
import http.client
import mmap
import os
import pathlib
import select
import tempfile
import time
import unittest

import lab
import machines
import provider
import raw
import seeded
import share_keys
import testbed
import webserver
from file_lists import LARGE, SMALL, SourcesTest, fill, sha


class Oversized(provider.Provider):
    """Says in each response that the file is much larger, and sends that much."""

    def prove(self, handler):
        handler.head(200, 4 * LARGE, ETag=f'"sha256:{self.hash}"')

    def answer(self, handler, start):
        self.begin(handler, start, 4 * LARGE)
        handler.wfile.write(bytes(4 * LARGE - start))


class Growing(Oversized):
    """Has the right size for HEAD."""
    prove = provider.Provider.prove


class GrowingLater(Growing):
    """Has the right size for its first GET too, which it breaks off."""

    def answer(self, handler, start):
        (Growing if start else provider.Stuck).answer(self, handler, start)


class Modest(provider.Provider):
    """Reports one byte less, so that it is asked first, and crawls under a rate limit."""

    def prove(self, handler):
        handler.head(200, self.length - 1, ETag=f'"sha256:{self.hash}"')

    def answer(self, handler, start):
        handler.head(200, self.length - 1, Dht_Rate_Limit="2000")
        for at in range(0, self.length - 1, 500):
            handler.send(at, at + 500)
            if select.select([handler.connection], [], [], 0.25)[0]:
                return  # the fetch has closed the connection


class ListedSize(SourcesTest):
    def test_a_smaller_size_is_a_wrong_reply(self):
        data = seeded.data(LARGE)
        self.offer(Modest, data)
        run = self.fetch(self.listed(data), status=7)
        self.assertIn("reports a different file size than expected", run.stderr)
        self.offer(provider.Provider, data)
        self.gets(data, True)

    def test_without_a_list_a_disputed_size_has_no_excuse_for_crawling(self):
        data = seeded.data(LARGE)
        self.offer(Modest, data)
        self.offer(provider.Provider, data)
        self.gets(data, False)

    @lab.stress
    def test_a_list_of_unknown_length_is_given_up_at_its_limit(self):
        """The kernel refuses the fetch a much larger file."""
        def endless(r):
            r.head(200, Connection="close")
            while True:
                r.wfile.write(lines)

        lines = f"{'0' * 64}  file\n".encode() * 10000
        web = webserver.Server((lab.address(), 0), machines.Request).start(self)
        web.answer, web.requests = endless, []
        run = self.run_with(["prlimit", f"--fsize={1100 << 20}"], "--list", sha(b"a list"),
                            "--from", f"http://{web.at}/list")
        self.assertEqual(run.returncode, 2, run.stderr)
        self.assertIn("has more than 1 GiB", run.stderr)
        self.assertEqual(list(self.target.rglob("*.part")), [])

    def test_no_provider_gets_more_room_than_the_list_says(self):
        """The kernel refuses the fetch a larger file."""
        for size in (SMALL, LARGE):
            for kind in (Oversized, Growing, GrowingLater, provider.Endless):
                with self.subTest(size=size, kind=kind.__name__):
                    data, starter = seeded.data(size), ["prlimit", f"--fsize={size}"]
                    self.target = self.folder / f"{kind.__name__}-{size}"
                    liar = self.offer(kind, data)
                    run = self.run_with(starter, "--list", self.listed(data))
                    self.assertEqual(run.returncode, 7, run.stderr)
                    self.assertIn(f"{liar.address}:{liar.port}", run.stderr)
                    self.offer(provider.Provider, data)
                    run = self.run_with(starter, "--list", self.listed(data))
                    self.assertEqual(run.returncode, 0, run.stderr)


class Refusals(machines.MachinesTest):
    def offer(self, one):
        self.addCleanup(one.end)
        self.client().ask(raw.announce(raw.txid(), [bytes.fromhex(self.hash)], one.address,
                                       one.port))

    def test_the_url_is_used_after_wrong_bytes(self):
        """The machine has left all lines by then, so it loads without an election."""
        self.offer(provider.Wrong(self.data))
        asker = machines.Peer(self)
        asker.fetch("--from", self.web(lambda r: r.file(bytes(self.SIZE))).url)
        self.assertIn("another hash", self.ends(asker.process, 1))
        asker.fetch("--from", self.web(lambda r: r.file(self.data)).url)
        self.assertIn("sent wrong bytes", asker.finish())

    def test_a_far_holder_is_asked_when_all_near_ones_refuse(self):
        """There are more of them than one lookup returns."""
        class Refusing(provider.Provider):
            def prove(self, handler):
                handler.head(200, self.length, ETag=f'"sha256:{self.hash}"', Dht_Zone="near")

            def answer(self, handler, start):
                handler.head(status, 0, Retry_After=1)

        for status in (403, 404, 503):
            self.setUp()
            for one in [*(Refusing(self.data) for _ in range(8)), provider.Provider(self.data)]:
                self.offer(one)
            asker = machines.Peer(self, "--zone", "near")
            asker.fetch()
            asker.finish()


class Absent(provider.Provider):
    """Does not answer its first HEAD request."""
    missed = 1

    def prove(self, handler):
        if len(self.requests) - len(self.gets()) == self.missed:
            handler.rfile.read(1)
            handler.close_connection = True
        else:
            super().prove(handler)


class AbsentLater(Absent):
    """Breaks its first response off, and does not answer the next HEAD request."""
    missed = 2

    def answer(self, handler, start):
        (provider.Provider if start else provider.Stuck).answer(self, handler, start)


class LateProof(SourcesTest):
    def test_the_only_provider_misses_one_head_request(self):
        for kind in (Absent, AbsentLater):
            for is_listed in (False, True):
                with self.subTest(kind=kind.__name__, is_listed=is_listed):
                    self.gets(self.offer(kind, seeded.data(LARGE)).data, is_listed)

    def test_the_provider_of_a_list_does(self):
        data = self.offer(provider.Provider, seeded.data(9)).data
        self.fetch(self.offer(Absent, self.listed(data).read_bytes()).hash)


class SlowProvider(SourcesTest):
    def test_it_does_not_hold_a_small_file(self):
        """Of two providers, the one that is asked first sends 2 kB a second."""
        class Crawling(provider.Provider):
            def answer(self, handler, start):
                if first.setdefault(self.hash, self) is not self:
                    super().answer(handler, start)
                    return
                self.begin(handler, start, SMALL)
                for at in range(start, SMALL, 500):
                    handler.send(at, at + 500)
                    time.sleep(0.25)

        first = {}
        for is_listed in (False, True):
            data = seeded.data(SMALL)
            for _ in range(2):
                self.offer(Crawling, data)
            self.gets(data, is_listed)
            self.assertLess(first[sha(data)].sent, SMALL // 4)

    def test_a_fast_one_that_comes_later_takes_over(self):
        """The first says that it has a rate limit, so it is not given up as too slow."""
        test = self

        class Limited(provider.Provider):
            def answer(self, handler, start):
                handler.head(200, self.length, Dht_Rate_Limit="2000")
                test.offer(provider.Provider, self.data)
                for at in range(0, self.length, 500):
                    handler.send(at, at + 500)
                    time.sleep(0.25)

        self.gets(self.offer(Limited, seeded.data(LARGE)).data, False)


@unittest.skipUnless(os.geteuid() == 0, "it needs root")
class NoThreads(SourcesTest):
    def test_a_fetch_works_or_names_the_reason(self):
        """With each further thread that the user may have, another part of it fails."""
        fill(self.source, {"small": seeded.data(9), "large": seeded.data(LARGE)})
        name, user = self.index(), 100_000 + os.getpid()
        self.share()
        self.folder.chmod(0o777)
        for file, words in (("", [sha((self.source / "large").read_bytes())]),
                            ("large", ["--list", name])):
            for limit in range(1, 100):
                self.target = self.folder / f"{file}{limit}"
                run = self.run_with(["prlimit", f"--nproc={limit}", "setpriv", f"--reuid={user}",
                                     f"--regid={user}", "--clear-groups"], *words)
                if run.returncode in (126, 127):
                    self.skipTest("other users cannot run what was built")
                if run.returncode == 0:
                    break
                self.assertGreater(run.returncode, 0, run.stderr)
                self.assertRegex(run.stderr, "thread|Resource temporarily unavailable")
            self.assertTrue((self.target / file).read_bytes() ==
                            (self.source / "large").read_bytes())


class Resumed(machines.NetworkTest):
    """With a share key, a local program gets a file through its own dht share."""

    def begin(self, size, damaged):
        """Returns the program's machine. The only provider's byte at this offset has decayed."""
        memory = tempfile.TemporaryDirectory(prefix="dht-lab-", dir="/dev/shm")
        self.addCleanup(memory.cleanup)
        self.bed.folder, self.key = pathlib.Path(memory.name), share_keys.new_key()
        self.data = seeded.data(size)
        self.hash = hashlib.sha256(self.data).hexdigest()
        # On tmpfs a write to a mapped page that was read before changes none of the file's times.
        with open(self.provide(), "r+b") as file, mmap.mmap(file.fileno(), 0) as pages:
            pages[damaged] ^= 1
        return share_keys.Host(self).share(self.key)

    def provide(self):
        """Returns a link to the provider's file, outside its shared folder."""
        host = share_keys.Host(self)
        (host.home / "link").write_bytes(self.data)
        (host.shared / "file").hardlink_to(host.home / "link")
        host.share(self.key)
        return host.home / "link"

    def resume(self, host, had):
        """Asks for the rest as wget does, and returns all that the program has then."""
        connection = http.client.HTTPConnection("127.0.0.1", testbed.PORT)
        connection.sock = host.connect("127.0.0.1")
        connection.request("GET", f"/sha256/{self.hash}",
                           headers={"Range": f"bytes={len(had)}-"} if had else {})
        with contextlib.suppress(ConnectionError), connection.getresponse() as answer:
            had = b"" if answer.status == 200 else had
            while answer.status in (200, 206) and (data := answer.read1()):
                had += data
        self.assertTrue(len(had) < len(self.data) or had == self.data, "it ends with wrong bytes")
        return had

    def test_the_rest_comes_from_a_sound_provider(self):
        for size, damaged in ((SMALL, 5), (3 * LARGE, 5), (3 * LARGE, LARGE), (3 * LARGE, -1)):
            with self.subTest(size=size, damaged=damaged):
                host = self.begin(size, damaged)
                got = [self.resume(host, b"")]
                self.provide()
                lab.wait_for(lambda: got.append(self.resume(host, got.pop())) or
                             len(got[0]) == size, "the download ends")

    def test_the_rest_comes_from_the_damaged_provider(self):
        for size in (SMALL, 3 * LARGE):
            with self.subTest(size=size):
                host = self.begin(size, size - 100)
                self.assertLess(len(self.resume(host, self.data[:size // 2])), size)


if __name__ == "__main__":
    lab.main()
