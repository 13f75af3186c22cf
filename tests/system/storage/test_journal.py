# SPDX-License-Identifier: BSD-2-Clause
"""Renewals go to the journal, which grows as long as the records unless the disk has little room.
tests/unit/server/core/keep/test_checkpoint_pages.c has the lengths, and bench/wear.py the bytes."""
import kept
import lab
import mounts
import seeded
import statefile
import troubles

RECORDS = 80000  # with short hashes, so that they fill less than the longest journal
SHORT = 1024  # JOURNAL_MIN: the pages of a journal that is kept short


class Journal(troubles.Trouble):
    @classmethod
    def setUpClass(cls):
        mounts.own_mounts()

    def on_disk(self, mib):
        place = self.place("batch", interval="50ms")
        mounts.mount("tmpfs", place.path, "tmpfs", 0, f"size={mib}m")
        self.addCleanup(mounts.unmount, place.path)
        self.known = [seeded.data(20) for _ in range(RECORDS)]
        place.start()
        return place

    def announce_all(self, place):
        """Waits now and then, because changes that come too fast go into snapshots at once."""
        with lab.Client(place.address) as client:
            for at in range(0, RECORDS, 25):
                self.assertEqual(kept.store(client, self.known[at:at + 25]), 0)
                if (at + 25) % 4000 == 0:
                    place.server.wait_written(0.05)

    @staticmethod
    def pages(place):
        with place.server.paused():
            return statefile.pages(place.path / "state")

    def with_long_journal(self):
        """The journal is too long for a time, until the snapshots have grown as long."""
        def is_at_rest():
            now = self.pages(place)
            return now.journal <= now.snapshots and now

        place = self.on_disk(256)
        self.announce_all(place)
        pages = lab.wait_for(is_at_rest, "snapshots as long as the journal")
        self.assertGreaterEqual(pages.journal, 1.5 * SHORT)
        return place, pages

    def test_it_stays_long_until_the_disk_fills(self):
        place, before = self.with_long_journal()
        place.kill()
        place.start()
        self.assertEqual(self.missing(place), 0)
        place.server.wait_written(0.05)
        self.assertEqual(self.pages(place), before)

        (place.path / "other").write_bytes(bytes(220 << 20))
        lab.wait_for(lambda: self.pages(place).journal <= SHORT, "a short journal")
        self.assertIsNone(place.fault())
        place.kill()
        place.start()
        self.assertEqual(self.missing(place), 0)

    @lab.with_older
    def test_an_earlier_release_reads_it(self):
        place, _ = self.with_long_journal()
        with lab.older():
            place.start()
        self.assertEqual(self.missing(place), 0)


if __name__ == "__main__":
    lab.main()
