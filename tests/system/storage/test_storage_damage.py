# SPDX-License-Identifier: BSD-2-Clause
"""A server finds a stored file that it cannot read, or only in part. The file must stay as it was,
and the server must go on with a new one."""
import json
import os
import pathlib
import re

import kept
import lab
import seeded
import troubles


class Found(troubles.Trouble):
    """At the start there is something else in place of the file."""

    def start_over(self, place, why):
        """Checks that it is set aside unchanged, and that all works."""
        state = place.path / "state"
        is_small = state.is_file() and state.stat().st_size < 1 << 30
        before = troubles.digest(state) if is_small else None
        place.start()
        if why:
            place.server.wait_line(f"could not be used: {why}; renamed to state.aside-1")
            self.assertEqual(place.status()["storage"]["setAside"], f"state.aside-1: {why}")
            if before:
                self.assertEqual(troubles.digest(place.path / "state.aside-1"), before)
        else:
            self.assertEqual(list(place.path.glob("*aside*")), [])
        self.assertEqual(troubles.export_warns(place.server), bool(why))
        self.known = []
        self.serves(place)
        self.is_well(place)
        self.assertFalse(troubles.export_warns(place.server))

    def test_another_clusters(self):
        place = self.with_records(cluster={"name": "another"})
        place.settings["cluster"]["name"] = "default"
        self.start_over(place, "it belongs to another cluster")

    def test_a_newer_format(self):
        place = self.with_records()
        state = place.path / "state"
        data = state.read_bytes()
        self.assertIn(b"\x00\x01default", data)
        state.write_bytes(data.replace(b"\x00\x01default", b"\x00\x02default"))
        self.start_over(place, "it has the format of a newer dhtd")

    def test_few_and_random_bytes(self):
        for data, why in ((b"", "it is empty"), (b"x", "it is damaged"),
                          (seeded.data(65536), "it is damaged")):
            with self.subTest(size=len(data)):
                place = self.place()
                (place.path / "state").write_bytes(data)
                self.start_over(place, why)

    def test_huge_and_empty(self):
        place = self.place()
        with open(place.path / "state", "wb") as file:
            file.truncate(4 << 30)
        self.start_over(place, "it is damaged")
        self.assertEqual((place.path / "state.aside-1").stat().st_size, 4 << 30)

    def test_what_is_no_file(self):
        for make in (os.mkdir, os.mkfifo, lambda path: os.symlink("/etc/hostname", path),
                     lambda path: os.symlink("/nowhere", path)):
            place = self.place()
            make(place.path / "state")
            target = troubles.digest(pathlib.Path("/etc/hostname"))
            self.start_over(place, "it is damaged")
            self.assertEqual(troubles.digest(pathlib.Path("/etc/hostname")), target)

    def test_cut_short(self):
        for _ in range(lab.size(2, 4)):
            place = self.with_records()
            state = place.path / "state"
            os.truncate(state, self.rng.randrange(1, state.stat().st_size - 4096))
            place.start()
            self.assertRegex(place.status()["storage"]["setAside"],
                             "^state.aside-1: (it|a part of it) is damaged")
            self.known = []
            self.serves(place)
            self.is_well(place)

    def test_set_aside_and_no_other_made(self):
        """The log names the file that was set aside, also when no new one can be made."""
        place = self.place()
        (place.path / "state").write_bytes(b"x")
        (place.path / "state.new").mkdir()
        place.start()
        place.wait_fault("Is a directory")
        place.server.wait_line("could not be used: it is damaged; renamed to state.aside-1")
        (place.path / "state.new").rmdir()
        self.is_well(place)

    def imported(self, count):
        """A place that is stopped, with records that all came at once, so that most are in
        snapshots."""
        place = self.place()
        place.start()
        lines = "\n".join(json.dumps({"hash": seeded.data(20).hex(), "ip": "192.0.2.7", "port": 80,
                                      "ttl": 3600}) for _ in range(count))
        run = lab.dhtctl("-s", place.server.folder / "control", "import", "--partial", stdin=lines)
        self.assertEqual(run.returncode, 0, run.stderr)
        place.server.stop()
        return place

    def test_a_key_that_was_changed(self):
        """A page does not show that its key is wrong, but its neighbours do."""
        for byte, bit, name in ((0, 4, "a kind"), (1, 0x40, "no partition"), (1, 0x20, "a later"),
                                (1, 0x10, "one near by")):
            with self.subTest(name):
                place = self.imported(2000)
                state = place.path / "state"
                data = state.read_bytes()
                # The key is found with its length before it. Remains of older transactions have
                # keys that were deleted since, but the last page of a partition is in use.
                keys = sorted(re.findall(rb"\x0b\0i[\0-\x0f].\0{7}.", data, re.S))
                last = max(k for k in keys if k.startswith(keys[len(keys) // 2][:5]))
                key = bytearray(last)
                key[2 + byte] ^= bit
                state.write_bytes(data.replace(last, key))
                self.start_over(place, "a part of it is damaged, and the rest was read back")

    def test_pages_that_only_a_writer_looks_at(self):
        """One bit is changed in the number that says where a page's free space ends. All records
        must be read back, and new ones must be kept."""
        place = self.place()
        place.start()
        for _ in range(30):
            self.announce(place)
        place.server.stop()
        data = (place.path / "state").read_bytes()
        pages = range(8192, len(data), 4096)
        for at in pages if lab.STRESS else pages[::3]:
            damaged = bytearray(data)
            damaged[at + self.rng.randrange(14, 16)] ^= 1 << self.rng.randrange(8)
            (place.path / "state").write_bytes(damaged)
            place.start()
            with lab.Client(place.address) as client:
                lab.wait_for(lambda: kept.announce(client, [lab.fresh_hash()]) == 0, "a new file")
            if (place.path / "state.aside-1").exists():  # otherwise the page was free
                place.server.wait_line("a part of it is damaged, and the rest was read back")
                (place.path / "state.aside-1").unlink()
            self.assertEqual(self.missing(place), 0)
            before = list(self.known)
            self.is_well(place)
            place.server.stop()
            self.known = before

    def test_no_room_for_another(self):
        """Nine files were set aside before. None of them may be removed, and the server must say
        that it cannot store anything."""
        place = self.place()
        for n in range(1, 10):
            (place.path / f"state.aside-{n}").write_bytes(bytes([n]))
        (place.path / "state").write_bytes(b"x")
        place.start()
        place.wait_fault("state.aside-1 to -9 all exist: move some away")
        self.serves(place)
        self.assertEqual((place.path / "state").read_bytes(), b"x")
        (place.path / "state.aside-5").unlink()
        self.is_well(place)

    def with_a_damaged_part(self):
        """A place in which one of several records is damaged."""
        place = self.with_records()
        state = place.path / "state"
        data = state.read_bytes()
        at = data.rindex(bytes([192, 0, 2, 7]))
        state.write_bytes(data[:at] + b"!" + data[at + 1:])
        return place

    def test_a_damaged_part(self):
        place = self.with_a_damaged_part()
        self.start_over(place, "a part of it is damaged, and the rest was read back")

    def test_a_damaged_part_and_no_room_for_another(self):
        place = self.with_a_damaged_part()
        before = troubles.digest(place.path / "state")
        for n in range(1, 10):
            (place.path / f"state.aside-{n}").write_bytes(bytes([n]))
        place.start()
        place.wait_fault("move some away")
        self.known = []
        self.serves(place)
        self.assertEqual(troubles.digest(place.path / "state"), before)
        (place.path / "state.aside-5").unlink()
        self.is_well(place)
        self.assertEqual(troubles.digest(place.path / "state.aside-5"), before)


if __name__ == "__main__":
    lab.main()
