# SPDX-License-Identifier: BSD-2-Clause
"""A sync hangs. Only requests that must be on the disk may wait for it."""
import errno
import sys
import time

import faulty
import kept
import lab

ANSWER = 5  # seconds: an answer that waits for the disk comes after 3 at the latest
NAMED = 20  # seconds after which the status must name a write that hangs
# For how many seconds requests are made before the sync and beside it, and the pause between two.
CALM, STALLED, PAUSE = (2, 9, 0.001) if lab.STRESS or lab.TIMING else (0.2, 1, 0.01)


def setUpModule():
    faulty.skip_unless_possible()


class Stalled(faulty.WatchedTest):
    def latencies(self, client, mode, seconds):
        """Sends requests one after the other, which must all be answered. Returns (p50, p99) in
        seconds."""
        end, times = time.monotonic() + seconds, []
        while (start := time.monotonic()) < end or len(times) < 20:
            if len(times) % 4 == 0 and mode == "batch":
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
            else:
                self.assertEqual(len(kept.found_of(client, [self.known[len(times) % 200]])), 1)
            times.append(time.monotonic() - start)
            time.sleep(PAUSE)
        times.sort()
        return times[len(times) // 2], times[len(times) * 99 // 100]

    def sync_waits(self, client):
        """A request that waits for the disk is told in time that its record is not there. Later
        ones are told at once."""
        for most in (ANSWER, 0.5, 0.5):
            with lab.within("a change is refused", most):
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), kept.TIMED_OUT)

    def stalled(self, mode):
        """The sync ends only after all these requests, so none of them has waited for it."""
        place = self.watched(mode)
        client = lab.Client(place.address)
        self.addCleanup(client.close)
        calm = self.latencies(client, mode, CALM)
        memory = place.server.memory_kb()
        place.fail(faulty.FDATASYNC, count=1, delay_ms=faulty.HANGS)
        if mode == "sync":
            self.sync_waits(client)
        else:
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
        lab.wait_for(lambda: place.hits(faulty.FDATASYNC), "a sync that hangs")
        since = time.monotonic()
        stalled = self.latencies(client, mode, STALLED)
        place.wait_fault("a write has been under way for")
        lab.timed("the status names the sync", time.monotonic() - since, 14)
        self.notified.stays_alive(since)
        place.heal()
        place.wait_mended()
        self.assertEqual(kept.store(client, [lab.fresh_hash()]), 0)
        grown = place.server.memory_kb() - memory
        print(f"mode {mode}: p50, p99 of requests {calm[0] * 1e3:.2f}, {calm[1] * 1e3:.2f} ms "
              f"before a sync hangs, {stalled[0] * 1e3:.2f}, {stalled[1] * 1e3:.2f} ms beside it; "
              f"{grown} KiB more", file=sys.stderr)
        lab.timed("p99 of requests beside the sync", stalled[1], 3 * calm[1] + 0.25)
        self.assertLess(grown, 32 << 10)

    def test_batch(self):
        self.stalled("batch")

    def test_sync(self):
        self.stalled("sync")

    def test_renew(self):
        """The sync of a new file hangs, which is made in place of one that failed."""
        place = self.watched("batch")
        since = time.monotonic()
        place.fail(faulty.FSYNC, count=1, delay_ms=faulty.HANGS)
        place.fail(faulty.FDATASYNC, errno.EIO, 1)
        with lab.Client(place.address) as client:
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
        with lab.within("the status names the sync of a new file", NAMED):
            place.wait_fault("a write has been under way for")
        self.notified.stays_alive(since)
        place.heal()
        place.wait_mended()


if __name__ == "__main__":
    lab.main()
