# SPDX-License-Identifier: BSD-2-Clause
"""A bad coded response costs only time. The fetch asks the same provider for plain bytes, and
blames nobody. Each case has only one provider, so it would fail if it gave that up."""
import os
import re
import select
import struct
import time

import coding
import lab
import provider
import seeded
from bulk_provider import BulkTest, framed
from coding import COPY, frame, instruction, response
from file_lists import sha
from piece_table import PIECE, damaged, table_of

SAMPLE_S = 0.06  # a fetch measures the link for a little less


class Offering(provider.Handler):
    """Has the files of its server, and its plain responses are right. It notes the kind of each
    request for them. A subclass has send_coded(data)."""
    disable_nagle_algorithm = True
    offers = {"Dht_Files": "yes", "Dht_Coding": 1}

    def file(self):
        return self.server.files[self.path.partition("?")[0][-64:]]

    def do_HEAD(self):
        self.head(200, len(self.file()), ETag=f'"sha256:{sha(self.file())}"', **self.offers)

    def do_GET(self):
        if self.path.startswith("/v1/pieces/"):
            self.reply(200, table_of(self.file()))
        elif self.path.startswith("/v1/"):
            self.reply(404)
        elif wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            data = self.file()
            first, last = int(wanted[1]), min(int(wanted[2] or len(data)), len(data) - 1)
            self.send_plain("range", 206, data[first:last + 1],
                            Content_Range=f"bytes {first}-{last}/{len(data)}")
        else:
            self.send_plain("whole", 200, self.file())

    def many(self, lines):
        more = (self.server.files[line[:64]] for line in lines.decode().splitlines())
        return b"".join(map(framed, (self.file(), *more)))

    def do_POST(self):
        route = self.path.split("/")[2]
        body = self.body = self.rfile.read(int(self.headers["Content-Length"]))
        if route == "files":
            self.send_plain(route, 200, self.many(body))
        elif route in ("coded", "coded-files"):
            self.server.requests.append("coded")
            first, end = struct.unpack_from(">QQ", body)
            self.send_coded(self.file()[first:end] if end else self.many(body[coding.HEAD_LEN:]))
        else:
            self.reply(404)

    def send_plain(self, kind, status, body, **headers):
        """It is slow until the fetch has asked for a coded response."""
        self.server.requests.append(kind)
        self.head(status, len(body), **headers, **self.offers)
        self.wfile.write(body[:1])
        if "coded" not in self.server.requests:
            time.sleep(SAMPLE_S)
        self.wfile.write(body[1:])

    def accept(self, length):
        self.head(200, length, Dht_Coded=0, **self.offers)


def refusing(status):
    return lambda handler, data: handler.reply(status, b"No.\n")


def sending(make_body):
    def send(handler, data):
        body = make_body(data)
        handler.accept(len(body))
        handler.wfile.write(body)
    return send


def cutting(handler, data):
    handler.accept(len(response(data)))
    handler.wfile.write(response(data)[:len(data) // 2 + 11])
    handler.close_connection = True


def closing(handler, _):
    handler.close_connection = True


def endless(handler, _):
    handler.accept(None)
    while True:
        handler.wfile.write(frame(b"") * 10_000)


def stalling(handler, _):
    handler.accept(None)
    handler.rfile.read(1)


WRONG = {"wrong bytes": sending(lambda data: response(damaged(data, len(data) // 3))),
         "only wrong bytes": sending(lambda data: response(data[::-1]))}
SOME = {"404": refusing(404),
        "cut": cutting,
        "too long": sending(lambda data: response(data + b"x" * 100)),
        "endless empty frames": endless,
        **WRONG}
ALL = {**SOME,
       "405": refusing(405),
       "413": refusing(413),
       "416": refusing(416),
       "not coded": refusing(200),
       "no response": closing,
       "garbage": sending(lambda data: data),
       "too short": sending(lambda data: response(data[:-1])),
       "one byte": sending(lambda data: response(data[:1])),
       "empty": sending(lambda data: b""),
       "a huge window": sending(lambda data: response(data, window_log=31)),
       "a bad chunk index": sending(lambda data: frame(instruction(COPY, 1, 2**32 - 1)))}


class Flaws(BulkTest):
    def large_file(self, handler):
        """Fetches one from such a provider. Returns the requests and the messages."""
        data = seeded.data(3 * PIECE)
        web = self.web(handler, [data])
        run = lab.dht(*self.words(sha(data)))
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertTrue(self.target.read_bytes() == data)
        self.target.unlink()
        return web.requests, run.stderr

    def large_file_with_table(self, handler):
        """The fetch may say which pieces it has loaded again."""
        handler.offers = {**handler.offers, "Dht_Pieces": "yes"}
        requests, notes = self.large_file(handler)
        return requests, re.sub(r".* were damaged: loaded them again .*\n", "", notes)

    def small_files(self, handler):
        self.target = self.folder / seeded.data(8).hex()
        self.release(20, 20_000)
        return self.web(handler, self.files).requests, self.arrives().stderr

    def update_from(self, provider_class):
        """Replaces a file, so that the request has names. Returns the provider's requests."""
        self.addCleanup(os.umask, os.umask(0o022))
        for handler in type("Earlier", (Offering,), {"offers": {}}), provider_class:
            self.release(1, 2_000_000)
            web = self.web(handler, self.files)
            self.arrives()
        return web.requests

    def survives(self, fetch, flaws):
        for name, flaw in flaws.items():
            with self.subTest(name):
                requests, notes = fetch(type("Flawed", (Offering,), {"send_coded": flaw}))
                self.assertIn(requests.count("coded"), range(1, 10), requests)
                if name not in ("too long", *WRONG):
                    self.assertNotEqual(set(requests[requests.index("coded"):][:3]), {"coded"})
                self.assertNotRegex(notes, r"127\.|wrong")

    def test_a_large_file(self):
        self.survives(self.large_file, lab.size(SOME, ALL))

    def test_a_large_file_with_a_table(self):
        self.survives(self.large_file_with_table, lab.size(WRONG, ALL))

    def test_small_files(self):
        self.survives(self.small_files, lab.size(SOME, ALL))

    @lab.stress
    def test_a_coder_that_gets_no_cpu_time(self):
        for fetch in (self.large_file, self.small_files):
            self.survives(fetch, {fetch.__name__: stalling})

    @lab.stress
    def test_names_get_more_time_than_a_slow_response(self):
        class SlowUplink(Offering):
            def send_coded(self, data):
                time.sleep(6)  # a provider is slow after 5 s
                sending(response)(self, data)

        self.assertEqual(self.update_from(SlowUplink), ["coded"])

    @lab.stress
    def test_header_lines_without_end_are_slow(self):
        class Chatty(Offering):
            def send_coded(self, _):
                self.wfile.write(b"HTTP/1.1 200 OK\r\n")
                while not select.select([self.connection], [], [], 1)[0]:  # until it is closed
                    self.wfile.write(b"More: 1\r\n")
                self.close_connection = True

        requests = self.update_from(Chatty)
        self.assertEqual(requests[0], "coded")
        self.assertNotEqual(requests[-1], "coded")

    def test_a_response_without_a_flaw_is_used(self):
        class Right(Offering):
            send_coded = sending(response)

        for fetch in (self.large_file, self.small_files):
            requests, _ = fetch(Right)
            self.assertEqual(set(requests[requests.index("coded"):][:2]), {"coded"}, requests)

    def test_the_request_says_which_files_are_private(self):
        class Noting(Offering):
            def send_coded(self, data):
                names = [self.path[-64:], *self.body[coding.HEAD_LEN:].decode().split()[::2]]
                bits = int.from_bytes(self.body[28:coding.HEAD_LEN], "little")
                asked.update({name: bits >> at & 1 for at, name in enumerate(names)})
                sending(response)(self, data)

        asked = {}
        self.addCleanup(os.umask, os.umask(0o022))
        self.release(20, 20_000)
        for at in range(1, 20, 2):
            (self.source / f"{at:04}").chmod(0o600)
        self.index()
        self.web(Noting, self.files)
        self.arrives()
        self.assertEqual(set(asked.values()), {0, 1})
        self.assertEqual(asked, {sha(data): at % 2 for at, data in enumerate(self.files)
                                 if sha(data) in asked})

    def test_without_an_offer_there_are_no_samples_and_no_coded_requests(self):
        class Earlier(Offering):
            offers = {"Dht_Files": "yes"}

        self.assertEqual(self.large_file(Earlier)[0], ["whole"])
        self.assertEqual(self.small_files(Earlier)[0], ["whole", "files", "files"])


if __name__ == "__main__":
    lab.main()
