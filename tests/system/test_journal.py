# SPDX-License-Identifier: BSD-2-Clause
"""Renewals go to the journal, which grows as long as the snapshots unless the disk has little room.
tests/unit/core/keep/test_checkpoint_pages.c has the lengths, and bench/wear.py the bytes."""
import kept
import lab
import mounts
import seeded
import statefile
import troubles

RECORDS = 5000
SHORT = 1024  # JOURNAL_MIN: the pages of a journal that is kept short


class Journal(troubles.Trouble):
    @classmethod
    def setUpClass(cls):
        mounts.own_mounts()

    def on_disk(self, mib):
        place = self.place("batch", interval="50ms")
        mounts.mount("tmpfs", place.path, "tmpfs", 0, f"size={mib}m")
        self.addCleanup(mounts.unmount, place.path)
        self.known = [seeded.data(32) for _ in range(RECORDS)]
        place.start()
        return place

    def renew(self, place, pages):
        """Writes about so many pages of the journal. Each renewal of so short a lifetime counts."""
        with lab.Client(place.address) as client:
            for _ in range(-(-pages * statefile.RECORDS_IN_PAGE // RECORDS)):
                for at in range(0, RECORDS, 25):
                    self.assertEqual(kept.store(client, self.known[at:at + 25]), 0)
                place.server.wait_written(0.05)

    @staticmethod
    def pages(place):
        with place.server.paused():
            return statefile.pages(place.path / "state")

    def with_long_journal(self):
        """Nearly 3,000 partitions have records, and each would have a page of snapshot."""
        def is_at_rest():
            now = self.pages(place)
            return now.journal <= now.snapshots and now

        place = self.on_disk(256)
        self.renew(place, 2 * SHORT)
        pages = lab.wait_for(is_at_rest, "snapshots as long as the journal")
        self.assertGreaterEqual(pages.journal, 2 * SHORT)
        return place, pages

    def test_it_stays_long_until_the_disk_fills(self):
        place, before = self.with_long_journal()
        place.kill()
        place.start()
        self.assertEqual(self.missing(place), 0)
        place.server.wait_written(0.05)
        self.assertEqual(self.pages(place), before)

        (place.path / "other").write_bytes(bytes(210 << 20))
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
