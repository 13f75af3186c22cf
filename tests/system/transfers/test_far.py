# SPDX-License-Identifier: BSD-2-Clause
"""Updates from a far machine. test_ranges.py has the bytes that do not shrink."""
import json
import os
import re

import far
import lab
import seeded
from file_lists import contents, fill, sha
from machines import MachinesTest
from piece_table import PIECE


class FarTest(far.Ends, MachinesTest):
    def result_of(self, *words):
        fetch = self.inside(self.here, "fetch", *words, "--wait", "1m", "--output", "json",
                            program=lab.patient())
        text, notes = fetch.communicate(timeout=lab.PATIENCE)
        self.assertEqual(fetch.returncode, 0, notes)
        return json.loads(text)

    def connections(self):
        """How many this end has opened."""
        rows = re.findall("^Tcp: (.*)", self.here.run("cat", "/proc/net/snmp"), re.M)
        return int(dict(zip(*map(str.split, rows)))["ActiveOpens"])


class Far(FarTest):
    SIZE = 20 << 20

    def test_an_update_is_a_delta(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.connect(0.04)
        new, got = b"a header" + self.data, self.share(self.here, "here") / "file"
        got.write_bytes(self.data)
        (self.share(self.there, "there") / "file").write_bytes(new)
        result, = self.result_of(sha(new), "-o", got)["results"]
        self.assertTrue(got.read_bytes() == new)
        self.assertLess(result["transferredBytes"], self.SIZE / 20)

    def test_a_list_and_its_files_come_over_one_connection(self):
        """The lookups have another one."""
        self.connect(0.01)
        there = self.share(self.there, "there")
        fill(there, {"small": b"only"})
        lab.dht("index", there)
        name = sha((there / "SHA256SUMS").read_bytes())
        for one in name, sha(b"only"):
            lab.wait_for(lambda one=one: self.inside(self.there, "get", one).wait() == 0,
                         "it is announced")
        self.result_of("--list", name, "-o", self.folder / "got")
        self.assertEqual(self.connections(), 2)

    def test_with_a_key_it_gets_a_place_in_a_line_from_a_second_away(self):
        def has_place():
            with self.here.socket() as connection:
                connection.connect(("127.0.0.1", 8480))
                connection.sendall(f"GET /v1/line/{sha(data)} HTTP/1.0\r\n\r\n".encode())
                head, _, body = connection.makefile().read().partition("\n\n")
            return " 200 " in head and json.loads(body).get("line")

        self.connect(0.5)
        key, data = self.key_options(), seeded.data(2 << 20)
        (self.share(self.there, "there", *key) / "file").write_bytes(data)
        self.inside(self.here, "fetch", sha(data), "--wait", "1m", "--limit-rate", "10K", "-o",
                    self.share(self.here, "here", *key) / "file")
        lab.wait_for(has_place, "it is in the line")


class Releases(FarTest):
    """The files of a list, from a head that is 24 ms away."""
    SIZE = 3 * PIECE

    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.connect(0.012)
        self.source, self.got = self.share(self.there, "there"), self.folder / "got"
        self.requests, self.marks, self.link.tap = [], [], self.tap

    def tap(self, packet):
        """Notes the requests, and damages the first packet that has one of the marks. Swapping two
        words leaves TCP's checksum right."""
        self.requests += re.findall(rb"(?:GET|HEAD|POST) /[\w/-]+", packet)
        for mark in self.marks:
            if mark in packet:
                self.marks = []
                return packet.replace(mark, mark[2:4] + mark[:2] + mark[4:])
        return packet

    def damage(self, data, at):
        """Either of two places will do, because one may lie at the end of a packet."""
        self.marks = [data[start:start + 8] for start in (at, at + 100)]

    def await_announced(self, *hashes):
        for one in hashes:
            lab.wait_for(lambda one=one: self.inside(self.there, "get", one).wait() == 0,
                         "it is announced")

    def index(self, files):
        fill(self.source, files)
        lab.dht("index", self.source)
        self.list = sha((self.source / "SHA256SUMS").read_bytes())
        self.await_announced(self.list, *map(sha, files.values()))

    def fetch_list(self, status=0):
        """Returns its messages."""
        fetch = self.inside(self.here, "fetch", "--list", self.list, "-o", self.got,
                            program=lab.patient())
        notes = fetch.communicate(timeout=lab.PATIENCE)[1]
        self.assertEqual(fetch.returncode, status, notes)
        self.assertTrue(status != 0 or contents(self.got) == contents(self.source))
        return notes

    def asked(self, data):
        """The methods and routes of the requests for a file."""
        end = "/" + sha(data)
        return {one.removesuffix(end) for one in map(bytes.decode, self.requests) if end in one}

    def test_a_file_needs_neither_a_proof_nor_its_table(self):
        self.index({"large": self.data})
        self.fetch_list()
        self.assertIn("GET /sha256", self.asked(self.data))
        self.assertFalse(self.asked(self.data) & {"HEAD /sha256", "GET /v1/pieces"})

    def test_only_a_damaged_piece_comes_again(self):
        later = seeded.data(2 * PIECE)
        self.index({"a": self.data, "b": later})
        self.damage(self.data, PIECE + PIECE // 2)
        notes = self.fetch_list()
        self.assertIn(f"bytes {PIECE}-{2 * PIECE - 1} from {self.THERE}:8480 were damaged:", notes)
        self.assertNotIn("wrong bytes", notes)
        self.assertLessEqual({"HEAD /sha256", "GET /v1/pieces"}, self.asked(later))

    def test_a_damaged_file_without_pieces_comes_again(self):
        data = self.data[:PIECE + PIECE // 2]
        self.index({"large": data})
        self.damage(data, PIECE)
        self.fetch_list()
        self.assertEqual(self.marks, [])

    def test_a_file_that_the_head_lacks_is_reported_as_missing(self):
        self.index({"large": self.data})
        (self.source / "large").unlink()
        lab.wait_for(lambda: self.inside(self.there, "get", sha(self.data)).wait() != 0,
                     "it is withdrawn")
        self.assertIn("nobody has", self.fetch_list(status=7))

    def test_a_follower_keeps_its_connections_from_the_list_to_the_files(self):
        """One is for the record, one for the lookups, and one for the join and the downloads."""
        data = self.data[:100_000]
        fill(self.source, {"app/file": data})
        publish = self.inside(self.there, "publish", "app", self.source / "app")
        channel = publish.communicate(timeout=lab.PATIENCE)[0].strip()
        self.await_announced(sha(data), sha((self.source / "app/.dht-published").read_bytes()))
        self.ends(self.inside(self.here, "follow", channel, self.got, "--once",
                              program=lab.patient()))
        self.assertIn(b"POST /v1/line", b"".join(self.requests))
        self.assertEqual(self.connections(), 3)


class PrivateReleases(FarTest):
    SIZE = 3 * PIECE

    def test_a_private_file_that_comes_without_a_proof_reaches_no_guest(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.connect(0.012)
        key = self.key_options()
        there, here = self.share(self.there, "there", *key), self.share(self.here, "here", *key)
        fill(there, {"app/secret": self.data})
        (there / "app/secret").chmod(0o600)
        listed = lab.dht("index", there / "app").stdout.split()[0]
        self.result_of("--list", listed, "-o", here / "app", *key[:2])
        # dht share keeps a download for a while, for the next machine of the line.
        with self.here.socket() as one:
            one.connect(("127.0.0.1", 8480))
            one.sendall(f"GET /sha256/{sha(self.data)}?hop=1 HTTP/1.0\r\nDht-Guest: yes\r\n"
                        "Dht-Line: 7 99 probe group=0 seen=0 bytes=0\r\n\r\n".encode())
            self.assertRegex(one.makefile("rb").readline(), b" 40[34] ")


if __name__ == "__main__":
    lab.main()
