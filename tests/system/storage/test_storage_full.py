# SPDX-License-Identifier: BSD-2-Clause
"""The disk is full, or read-only. These tests mount file systems in a namespace of their own, which
only root can."""
import subprocess
import sys
import time

import kept
import lab
import seeded
import troubles
from mounts import BIND, READ_ONLY, REMOUNT, mount, own_mounts, unmount

MIB = lab.size(1, 8)  # of a small disk
HASH_BYTES = 32
WRITTEN = 60  # seconds from when there is room again until all is on the disk


class Full(troubles.Trouble):
    """There is no room on the disk, or it is read-only."""

    @classmethod
    def setUpClass(cls):
        own_mounts()

    def small(self, mode, mib=MIB):
        """A place on a small disk."""
        place = self.place(mode, interval="100ms")
        mount("tmpfs", place.path, "tmpfs", 0, f"size={mib}m")
        self.addCleanup(unmount, place.path)
        return place

    def some_while(self, place, seconds, want):
        """Sends lookups and announcements, which must all be answered. Returns how many there
        were."""
        end, count = time.monotonic() + seconds, 0
        while time.monotonic() < end:
            self.announce(place, want=want)
            self.assertEqual(self.missing(place), 0)
            del self.known[:-100]
            count += 2
            time.sleep(lab.size(0.2, 0.02))  # so that these requests do not fill the disk
        return count

    def all_is_there(self, place, known, start):
        place.wait_mended()
        seconds = time.monotonic() - start
        lab.timed("all is written after there is room", seconds, WRITTEN)
        place.kill()
        place.start()
        self.known = known
        self.assertEqual(self.missing(place), 0)
        return seconds

    def log_lines(self, place):
        return place.server.log().count("(requests are still answered")

    def by_another_file(self, mode, want):
        # Without the other file it has room for all records, however late the server notices.
        place, began = self.small(mode, 32), time.monotonic()
        place.start()
        self.announce(place)
        with open(place.path / "other", "wb", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(4096))
            except OSError:
                pass
        for n in range(2000):
            self.announce(place, want=want)
            if n % 20 == 0 and place.fault():
                break
        known = list(self.known)
        place.wait_fault("No space left on device")
        count = self.some_while(place, lab.size(6, 12), want)  # it tries again after 5 s
        lines, minutes = self.log_lines(place), int(time.monotonic() - began) // 60
        (place.path / "other").unlink()
        seconds = self.all_is_there(place, known, time.monotonic())
        print(f"no room, mode {mode}: {count} requests, all answered, {lines} lines in the log; "
              f"well {seconds:.1f} s after there was room", file=sys.stderr)
        self.assertIn(lines, range(1, 2 + minutes))

    def test_by_another_file(self):
        self.by_another_file("batch", (0,))

    def test_by_another_file_sync(self):
        self.by_another_file("sync", (0, 4))

    def test_by_records(self):
        place = self.small("batch")
        place.start()
        # The random hashes alone are larger than the disk, however tightly the server packs them.
        with lab.Client(place.address) as client:
            while len(self.known) * HASH_BYTES <= MIB << 20:
                keys = [seeded.data(HASH_BYTES) for _ in range(25)]
                self.assertEqual(kept.announce(client, keys), 0)
                self.known += keys
        place.wait_fault("No space left on device")
        known = list(self.known)
        count = self.some_while(place, lab.size(1, 5), (0,))
        mount("tmpfs", place.path, "tmpfs", REMOUNT, "size=256m")
        self.assertNotIn("Input/output error", place.server.log())
        seconds = self.all_is_there(place, known, time.monotonic())
        size = place.status()["storage"]["fileBytes"] >> 20
        print(f"{len(known)} records on {MIB} MiB: {count} requests, all answered; well "
              f"{seconds:.1f} s after there was room for {size} MiB", file=sys.stderr)

    def test_read_only(self):
        place = self.with_records()
        mount(str(place.path), place.path, "none", BIND)
        self.addCleanup(unmount, place.path)
        mount("none", place.path, "none", REMOUNT | BIND | READ_ONLY)
        place.start()
        place.wait_fault("Read-only file system: remount it")
        check = subprocess.run([str(lab.DHTD), "--check", "-c", str(place.server.conf)], text=True,
                               stderr=subprocess.PIPE, timeout=lab.PATIENCE)
        self.assertEqual(check.returncode, 8)
        self.assertIn("add it to ReadWritePaths=", check.stderr)
        known, self.known = self.known, []
        self.serves(place)
        mount("none", place.path, "none", REMOUNT | BIND)
        self.is_well(place)
        self.known += known
        self.assertEqual(self.missing(place), 0)


if __name__ == "__main__":
    lab.main(timed_cases=["Full.test_by_another_file", "Full.test_by_records"])
