# SPDX-License-Identifier: BSD-2-Clause
"""Updates from a far machine. test_ranges.py has the bytes that do not shrink."""
import json
import os
import re

import far
import lab
import seeded
from file_lists import fill, sha
from machines import MachinesTest


class Far(far.Ends, MachinesTest):
    SIZE = 20 << 20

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


if __name__ == "__main__":
    lab.main()
