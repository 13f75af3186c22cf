# SPDX-License-Identifier: BSD-2-Clause
"""Every call to the disk fails once, or from then on, while a server starts, runs, begins a new
file or stops. The server must answer all the while, and recover when the disk does. After a kill
nothing may be gone that it has acknowledged in mode "sync".

DHT_FAULTS=all tries every call; otherwise some are drawn.
"""
import collections
import concurrent.futures
import errno
import os
import queue
import shutil
import socket
import sys
import tempfile
import threading
import time
import traceback
import unittest

import faulty
import kept
import lab
import varlink

ALL = os.environ.get("DHT_FAULTS") == "all"
SOME = 24
AT_ONCE = 8
STALL_S = 30 if ALL else 14  # longer than the status takes to name it
WATCHDOG_S = 3
MANY = 60  # calls of a kind in a phase, at most
ANSWER = 5  # seconds: an answer that waits for the disk comes after 3 at the latest
MENDED = 20
ERRORS = {faulty.WRITE: (errno.EIO, errno.ENOSPC), faulty.FDATASYNC: (errno.EIO, errno.ENOSPC),
          faulty.FSYNC: (errno.EIO,), faulty.OPEN: (errno.EMFILE, errno.EIO, errno.EROFS),
          faulty.MMAP: (errno.ENOMEM,), faulty.RENAME: (errno.EIO, errno.EROFS),
          faulty.UNLINK: (errno.EIO,)}
SHM = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None

Case = collections.namedtuple("Case", "phase kind error count cut")


def setUpModule():
    faulty.skip_unless_possible()


def cases():
    for phase in ("first start", "start", "run", "renew", "stop"):
        for kind, errors in ERRORS.items():
            for error in errors:
                for count in (1, faulty.ALWAYS):
                    yield Case(phase, kind, error, count, 0)
        yield Case(phase, faulty.WRITE, errno.ENOSPC, 1, 1000)  # a short write


def name_of(case, k):
    return (f"{case.phase}: {faulty.NAMES[case.kind]} {k}{' and on' if case.count > 1 else ''}: "
            f"{errno.errorcode[case.error]}{', short' if case.cut else ''}")


class Trial:
    """One run of a server with one fault. run() returns whether a call met the fault."""

    def __init__(self, case, k, address):
        self.case, self.k, self.acked = case, k, []
        self.folder = tempfile.mkdtemp(prefix="dht-faults-", dir=SHM)
        self.place = faulty.Faulty("sync", path=self.folder + "/state", address=address)
        self.client = lab.Client(self.place.address)

    def end(self):
        self.client.close()
        self.place.end()
        shutil.rmtree(self.folder)

    def announce(self, times, must=False):
        for _ in range(times):
            keys = [lab.fresh_hash() for _ in range(20)]
            status = kept.announce(self.client, keys, seconds=ANSWER)
            assert status in ((0,) if must else (0, 4)), f"status {status}"
            if status == 0:
                self.acked += keys

    def fail(self):
        case = self.case
        self.place.fail(case.kind, case.error, case.count, self.k - 1, case.cut)

    def start(self, faults=True):
        self.place.start(faults)
        self.client.close()
        self.client = lab.Client(self.place.address)

    def disturb(self):
        phase = self.case.phase
        if phase != "first start":
            self.start()
            self.announce(3, must=True)
        if phase == "start":
            self.place.kill()
        if phase == "renew":
            self.place.fail(faulty.FDATASYNC, errno.EIO, 1)
            self.announce(1)
            time.sleep(0.1)
        self.fail()
        if "start" in phase:
            self.start()
        if phase == "renew":
            time.sleep(6)  # the server has tried again by now
        if phase != "stop":
            self.announce(3)

    def stop_or_mend(self):
        if self.case.phase == "stop":
            status, seconds = self.place.server.stop()
            assert status == 0 and seconds < 5, f"status {status} after {seconds:.1f} s"
            self.place.heal()
            return
        self.place.heal()
        self.place.wait_mended(MENDED)
        self.announce(1, must=True)
        self.place.kill()

    def run(self):
        self.disturb()
        hit = self.place.hits(self.case.kind) > 0
        self.stop_or_mend()
        hit = hit or self.place.hits(self.case.kind) > 0
        self.start(faults=False)
        lost = len(self.acked) - len(kept.found_of(self.client, self.acked))
        assert lost == 0, f"{lost} of {len(self.acked)} acknowledged records are lost"
        aside = list(self.place.path.glob("*aside*"))
        assert not aside, f"{aside}: {self.place.server.log()}"
        return hit


class Notified(threading.Thread):
    """Listens to what dhtd tells a service manager."""

    def __init__(self, path):
        super().__init__(daemon=True)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(str(path))
        self.socket.settimeout(0.5)
        self.alive, self.extended, self.stopping = [], 0, False

    def run(self):
        while not self.stopping:
            try:
                text = self.socket.recv(4096)
                if b"WATCHDOG=1" in text.split(b"\n"):
                    self.alive.append(time.monotonic())
                self.extended += text.startswith(b"EXTEND_TIMEOUT_USEC=")
            except socket.timeout:
                pass
        self.socket.close()

    def longest(self, since):
        times = [t for t in self.alive if t >= since] + [time.monotonic()]
        return max(b - a for a, b in zip(times, times[1:]))


class Stalled(unittest.TestCase):
    """A sync takes very long. Only requests that must be on the disk may wait for it."""

    def setUp(self):
        self.known = [lab.fresh_hash() for _ in range(200)]

    def latencies(self, client, mode, seconds):
        """Sends requests one after the other, which must all be answered. Returns (p50, p99) in
        seconds."""
        end, times, n = time.monotonic() + seconds, [], 0
        while (start := time.monotonic()) < end:
            n += 1
            if n % 4 == 0 and mode == "batch":
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
            else:
                self.assertEqual(len(kept.found_of(client, [self.known[n % 200]])), 1)
            times.append(time.monotonic() - start)
            time.sleep(0.001)
        times.sort()
        return times[len(times) // 2], times[len(times) * 99 // 100]

    def sync_waits(self, client):
        """A request that waits for the disk is told in time that its record is not there. Later
        ones are told at once."""
        for most in (ANSWER, 0.5, 0.5):
            start = time.monotonic()
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 4)
            self.assertLess(time.monotonic() - start, most)

    def watched(self, mode):
        """(a place with a watchdog, the listener in place of its manager)."""
        place = faulty.Faulty(mode, "100ms")
        self.addCleanup(place.end)
        notified = Notified(place.home / "notify")
        notified.start()
        self.addCleanup(notified.join)
        self.addCleanup(setattr, notified, "stopping", True)
        place.env.update(NOTIFY_SOCKET=str(place.home / "notify"),
                         WATCHDOG_USEC=str(WATCHDOG_S * 1000000))
        return place, notified

    def stalled(self, mode):
        place, notified = self.watched(mode)
        place.start()
        client = lab.Client(place.address)
        self.addCleanup(client.close)
        for at in range(0, 200, 20):
            self.assertEqual(kept.announce(client, self.known[at:at + 20]), 0)
        calm = self.latencies(client, mode, 5)
        memory, since = place.server.memory_kb(), time.monotonic()
        place.fail(faulty.FDATASYNC, count=1, delay_ms=STALL_S * 1000)
        if mode == "sync":
            self.sync_waits(client)
        stalled = self.latencies(client, mode, STALL_S - 5)
        place.wait_fault("a write has been under way for")
        self.assertEqual(place.hits(faulty.FDATASYNC), 1)
        place.wait_mended()
        self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
        grown, longest = place.server.memory_kb() - memory, notified.longest(since)
        print(f"mode {mode}, a sync of {STALL_S} s: p50, p99 of requests {calm[0] * 1e3:.2f}, "
              f"{calm[1] * 1e3:.2f} ms before, {stalled[0] * 1e3:.2f}, {stalled[1] * 1e3:.2f} ms "
              f"beside it; {grown} KiB more; a sign of life each {longest:.2f} s at least",
              file=sys.stderr)
        # A request that waited for the disk would take seconds.
        self.assertLess(stalled[1], 3 * calm[1] + 0.25)
        self.assertLess(grown, 32 << 10)
        self.assertLess(longest, WATCHDOG_S)

    def test_batch(self):
        self.stalled("batch")

    def test_sync(self):
        self.stalled("sync")

    def test_renew(self):
        """The sync of a new file stalls, which is made in place of one that failed."""
        place, notified = self.watched("batch")
        place.start()
        client = lab.Client(place.address)
        self.addCleanup(client.close)
        since = time.monotonic()
        place.fail(faulty.FSYNC, count=1, delay_ms=STALL_S * 1000)
        place.fail(faulty.FDATASYNC, errno.EIO, 1)
        self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
        place.wait_fault("a write has been under way for", seconds=STALL_S + 6)
        place.wait_mended(STALL_S + 6)
        self.assertLess(notified.longest(since), WATCHDOG_S)

    def kept(self, mode="batch"):
        """A place that is stopped, and has the known records on its disk."""
        place, notified = self.watched(mode)
        place.start()
        with lab.Client(place.address) as client:
            for at in range(0, 200, 20):
                self.assertEqual(kept.announce(client, self.known[at:at + 20]), 0)
        place.server.stop()
        return place, notified

    def found(self, place):
        with lab.Client(place.address) as client:
            return len(kept.found_of(client, self.known))

    def test_start(self):
        """The server starts without waiting for the disk, and has the records once they can be
        read."""
        for mode in ("batch", "sync"):
            place, notified = self.kept(mode)
            place.fail(faulty.FSYNC, count=1, delay_ms=STALL_S * 1000)
            since = time.monotonic()
            place.start()
            seconds = time.monotonic() - since
            self.assertLess(seconds, 8)
            self.assertEqual(self.found(place), 0)
            place.wait_fault("reading back has been under way for")
            new = lab.fresh_hash()
            with lab.Client(place.address) as client:
                self.assertEqual(kept.announce(client, [new]), 4 if mode == "sync" else 0)
            lab.wait_for(lambda p=place: self.found(p) == 200, "the records", STALL_S)
            place.wait_mended()
            self.assertLess(notified.longest(since + seconds), WATCHDOG_S)
            lab.wait_for(lambda p=place: p.status()["storage"]["notWritten"] == 0, "the new one")
            place.server.wait_written(0.1)
            place.kill()
            place.start(faults=False)
            self.known.append(new)
            self.assertEqual(self.found(place), 201)
            self.known.pop()

    def test_slow_start(self):
        """The server waits for a disk that is only slow, and tells systemd to wait too."""
        place, notified = self.kept()
        place.fail(faulty.MMAP, delay_ms=1500)
        since = time.monotonic()
        place.start()
        self.assertGreater(time.monotonic() - since, 2.5)
        self.assertEqual(self.found(place), 200)
        self.assertIsNone(place.fault())
        self.assertGreater(notified.extended, 0)

    def test_stop_of_a_start(self):
        """The server must also stop in time while it still reads back."""
        place, _ = self.kept()
        place.fail(faulty.FSYNC, count=1, delay_ms=60000)
        place.start()
        status, seconds = place.server.stop()
        self.assertEqual(status, 0)
        self.assertLess(seconds, 5)
        place.start(faults=False)
        self.assertEqual(self.found(place), 200)

    def stop(self, mode):
        """The server ends in time all the same, and its disk has what it acknowledged before."""
        place = faulty.Faulty(mode, "100ms")
        self.addCleanup(place.end)
        place.start()
        client = lab.Client(place.address)
        self.addCleanup(client.close)
        key, other = lab.fresh_hash(), lab.fresh_hash()
        self.assertEqual(kept.announce(client, [key]), 0)
        place.server.wait_written(0.5)
        place.fail(faulty.FDATASYNC, delay_ms=60000)
        status = kept.announce(client, [other], seconds=ANSWER)
        self.assertEqual(status, 4 if mode == "sync" else 0)
        lab.wait_for(lambda: place.hits(faulty.FDATASYNC) == 1, "a sync that hangs")
        status, seconds = place.server.stop()
        self.assertLess(seconds, 5)
        self.assertEqual(status, 0)
        self.assertIn("a write is still under way", place.server.log())
        place.start(faults=False)
        again = lab.Client(place.address)
        self.addCleanup(again.close)
        self.assertEqual(len(kept.found_of(again, [key])), 1)

    def test_stop_batch(self):
        self.stop("batch")

    def test_stop_sync(self):
        self.stop("sync")


class Seldom(unittest.TestCase):
    """The server soon tries again what has failed, however long the interval is."""

    def test_sync(self):
        place = faulty.Faulty("sync", "1h")
        self.addCleanup(place.end)
        place.start()
        with lab.Client(place.address) as client:
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
            place.fail(faulty.FDATASYNC, errno.EIO, 1)
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 4)
            place.wait_fault(f"cannot write to {place.path}: Input/output error")
            place.wait_mended()
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)


class Often(unittest.TestCase):
    """A disk that fails again and again adds only two lines a minute to the log."""

    def test_log(self):
        place = faulty.Faulty("batch", "100ms")
        self.addCleanup(place.end)
        place.start()
        for _ in range(3):
            place.fail(faulty.FDATASYNC, errno.EIO, 1)
            with lab.Client(place.address) as client:
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
            place.wait_fault("Input/output error")
            place.wait_mended()
        for line in ("Input/output error (requests go on", "all is written again"):
            self.assertEqual(place.server.log().count(line), 1)


class Beginning(unittest.TestCase):
    """A fault begins while the server puts an answer together. The first answer that names the
    fault also says that the server is degraded."""

    def first_answer(self, method, has_fault):
        """Asks without a pause, so that the fault most likely begins during an answer."""
        place = faulty.Faulty("batch", "100ms")
        try:
            place.start()
            place.fail(faulty.FDATASYNC, errno.EIO)
            with lab.Client(place.address) as client, \
                    varlink.Connection(place.server.folder / "control") as control:
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
                end = time.monotonic() + lab.PATIENCE
                while not has_fault(answer := control.call("org.dht.Control." + method)):
                    self.assertLess(time.monotonic(), end)
            return answer
        finally:
            place.end()

    def test_status(self):
        for _ in range(12):
            status = self.first_answer("GetStatus", lambda a: a["storage"]["fault"])
            self.assertEqual((status["health"], status["reasons"]),
                             ("degraded", ["storage: " + status["storage"]["fault"]]))

    def test_metrics(self):
        for _ in range(12):
            metrics = self.first_answer(
                "GetMetrics", lambda a: "\ndhtd_storage_failing 1\n" in a["text"])
            self.assertRegex(metrics["text"], "\ndhtd_healthy 0\n")


class DiskFaults(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.addresses = queue.Queue()
        for _ in range(AT_ONCE):
            self.addresses.put(lab.address())

    def one(self, case, k):
        """(whether a call met the fault, what went wrong)."""
        address = self.addresses.get()
        trial = Trial(case, k, address)
        try:
            return trial.run(), None
        except Exception:  # pylint: disable=broad-except
            return True, traceback.format_exc(limit=-2)
        finally:
            trial.end()
            self.addresses.put(address)

    def many(self, case):
        """Tries all calls of a kind in a phase, in turn, or a random one of the first."""
        met, wrong = 0, []
        for k in range(1, MANY) if ALL else (self.rng.randrange(1, 4),):
            hit, why = self.one(case, k)
            met += hit
            if why:
                wrong.append(f"{name_of(case, k)}: {why}")
            if not hit:
                break
        return met, wrong

    def test_each(self):
        all_cases = list(cases())
        drawn = all_cases if ALL else self.rng.sample(all_cases, SOME)
        started = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            results = list(pool.map(self.many, drawn))
        wrong = [one for _, faults in results for one in faults]
        print(f"{len(drawn)} kinds of faults, {sum(met for met, _ in results)} met in "
              f"{time.monotonic() - started:.0f} s: {len(wrong)} went wrong", file=sys.stderr)
        self.assertEqual(wrong, [], "\n".join(wrong))


if __name__ == "__main__":
    lab.main()
