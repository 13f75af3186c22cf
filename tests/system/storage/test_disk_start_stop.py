# SPDX-License-Identifier: BSD-2-Clause
"""The disk hangs, or is slow, while a server starts or stops. Neither may wait long for it."""
import time

import faulty
import kept
import lab

START, STOP = 8, 5  # seconds
STALL = 5  # seconds for which a start waits for a disk that gives nothing


def setUpModule():
    faulty.skip_unless_possible()


class Start(faulty.WatchedTest):
    def stopped(self, mode="batch"):
        """A place that is stopped, and has the known records on its disk."""
        place = self.watched(mode)
        place.server.stop()
        return place

    def test_start(self):
        """The server starts without waiting for the disk, and has the records once they can be
        read."""
        for mode in ("batch", "sync"):
            place = self.stopped(mode)
            place.fail(faulty.FSYNC, count=1, delay_ms=faulty.HANGS)
            with lab.within("a start", START):
                place.start()
            since = time.monotonic()
            self.assertEqual(self.found(place), 0)
            place.wait_fault("reading back has been under way for")
            new = lab.fresh_hash()
            with lab.Client(place.address) as client:
                self.assertEqual(kept.announce(client, [new]), 4 if mode == "sync" else 0)
            self.notified.stays_alive(since)
            place.heal()
            lab.wait_for(lambda p=place: self.found(p) == 200, "the records")
            place.wait_mended()
            lab.wait_for(lambda p=place: p.status()["storage"]["notWritten"] == 0, "the new one")
            place.server.wait_written(0.1)
            place.kill()
            place.start(faults=False)
            self.known.append(new)
            self.assertEqual(self.found(place), 201)

    def test_slow_start(self):
        """The server waits for a disk that is only slow, and tells systemd to wait too."""
        place = self.stopped()
        place.fail(faulty.MMAP, delay_ms=1500)
        since = time.monotonic()
        place.start()
        seconds = time.monotonic() - since
        self.assertGreater(seconds, 2.5)
        if seconds < STALL or lab.TIMING:  # otherwise it may have given up on a stalled thread
            self.assertEqual(self.found(place), 200)
            self.assertIsNone(place.fault())
        lab.wait_for(lambda: self.found(place) == 200, "the records")
        lab.wait_for(lambda: self.notified.extended, "systemd is told")

    def test_stop_of_a_start(self):
        """The server must also stop while it still reads back."""
        place = self.stopped()
        place.fail(faulty.FSYNC, count=1, delay_ms=faulty.HANGS)
        place.start()
        with lab.within("a stop of a start", STOP):
            self.assertEqual(place.server.stop()[0], 0)
        place.start(faults=False)
        self.assertEqual(self.found(place), 200)


class Stop(faulty.WatchedTest):
    def stop(self, mode):
        """The server ends all the same, and its disk has what it acknowledged before."""
        place = self.watched(mode)
        place.fail(faulty.FDATASYNC, delay_ms=faulty.HANGS)
        with lab.Client(place.address) as client:
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 4 if mode == "sync" else 0)
        lab.wait_for(lambda: place.hits(faulty.FDATASYNC) == 1, "a sync that hangs")
        with lab.within("a stop", STOP):
            self.assertEqual(place.server.stop()[0], 0)
        self.assertIn("a write is still under way", place.server.log())
        place.start(faults=False)
        self.assertEqual(self.found(place), 200)

    def test_batch(self):
        self.stop("batch")

    def test_sync(self):
        self.stop("sync")


if __name__ == "__main__":
    lab.main()
