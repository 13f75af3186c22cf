# SPDX-License-Identifier: BSD-2-Clause
"""What the tests of a troubled storage folder share.

Whatever is wrong with the folder, a server must start, answer requests and say what is wrong. When
the trouble is over, everything must be written again.
"""
import hashlib
import json
import unittest

import kept
import lab
import seeded


def digest(path):
    return hashlib.sha256(path.read_bytes()).digest()


def export_warns(server):
    """Whether an export warns that records were set aside. It must succeed anyway, to a file and
    to standard output, and the latter must stay fit for an import."""
    export = ("-s", server.folder / "control", "-o", "json", "export")
    runs = lab.dhtctl(*export, server.folder / "backup"), lab.dhtctl(*export)
    assert [run.returncode for run in runs] == [0, 0], runs
    assert "records" in [json.loads(line) for line in runs[1].stdout.splitlines()][-1]
    warns, = {"has set its state file aside" in run.stderr for run in runs}
    return warns


class Trouble(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.known = []

    def place(self, mode="sync", **more):
        place = kept.Kept(mode, **more)
        self.addCleanup(place.end)
        return place

    def announce(self, place, count=20, want=(0,)):
        keys = [seeded.data(20) for _ in range(count)]
        with lab.Client(place.address) as client:
            status = (kept.store if want == (0,) else kept.announce)(client, keys, 3600)
        self.assertIn(status, want)
        if status == 0:
            self.known += keys

    def missing(self, place):
        with lab.Client(place.address) as client:
            return len(self.known) - len(kept.found_of(client, self.known))

    def serves(self, place):
        """Checks that the server answers lookups and announcements, even when it cannot store
        these."""
        self.announce(place, want=(0, 4))
        self.assertEqual(self.missing(place), 0)

    def is_well(self, place):
        """Checks that the storage works, and that acknowledged records outlive a kill."""
        place.wait_mended()
        if place.status()["storage"]["setAside"]:
            # A file is set aside a moment before the first write to the new one, and until that
            # write announcements are refused.
            with lab.Client(place.address) as client:
                lab.wait_for(lambda: kept.announce(client, [bytes(20)]) == 0, "the first write")
        self.announce(place)
        place.kill()
        place.start()
        self.assertEqual(self.missing(place), 0)

    def with_records(self, **more):
        """A place that is stopped, and has some records."""
        place = self.place(**more)
        place.start()
        self.announce(place)
        place.server.stop()
        return place
