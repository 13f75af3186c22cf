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
import sys
import tempfile
import time
import traceback
import unittest

import faulty
import kept
import lab
import varlink

ALL = os.environ.get("DHT_FAULTS") == "all"
SOME = lab.size(12, 24)
AT_ONCE = 8
MANY = 60  # calls of a kind in a phase, at most
ANSWER, STOP, MENDED = 5, 5, 20  # seconds, in the benchmark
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

    def __init__(self, case, k, address, rng):
        self.case, self.k, self.rng, self.acked = case, k, rng, []
        self.folder = tempfile.mkdtemp(prefix="dht-faults-", dir=SHM)
        self.place = faulty.Faulty("sync", path=self.folder + "/state", address=address, rng=rng)
        self.client = lab.Client(self.place.address)
        self.slowest = 0  # of its answers

    def end(self):
        self.client.close()
        self.place.end()
        shutil.rmtree(self.folder)

    def announce(self, times, must=False):
        for _ in range(times):
            keys, began = [self.rng.randbytes(20) for _ in range(20)], time.monotonic()
            status = (kept.store if must else kept.announce)(self.client, keys)
            self.slowest = max(self.slowest, time.monotonic() - began)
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
            lab.wait_for(lambda: self.place.hits(faulty.FDATASYNC), "the sync fails")
            self.place.server.wait_written(0)
        self.fail()
        if "start" in phase:
            self.start()
        if phase == "renew":
            lab.wait_for(lambda: self.place.hits(self.case.kind) or not self.place.fault(),
                         "the server has tried again")
        if phase != "stop":
            self.announce(3)

    def stop_or_mend(self):
        if self.case.phase == "stop":
            with lab.within("a stop", STOP):
                assert self.place.server.stop()[0] == 0, self.place.server.log()
            self.place.heal()
            return
        self.place.heal()
        with lab.within("the storage works again", MENDED):
            self.place.wait_mended()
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
        lab.timed("the slowest answer", self.slowest, ANSWER)
        return hit


class Seldom(unittest.TestCase):
    """The server soon tries again what has failed, however long the interval is."""

    def test_sync(self):
        place = faulty.Faulty("sync", "1h")
        self.addCleanup(place.end)
        place.start()
        with lab.Client(place.address) as client:
            self.assertEqual(kept.store(client, [lab.fresh_hash()]), 0)
            place.fail(faulty.FDATASYNC, errno.EIO)
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 4)
            place.wait_fault(f"cannot write to {place.path}: Input/output error")
            place.heal()
            with lab.within("the storage works again", MENDED):
                place.wait_mended()
            self.assertEqual(kept.store(client, [lab.fresh_hash()]), 0)


class Often(unittest.TestCase):
    """A disk that fails again and again adds only two lines a minute to the log."""

    def test_log(self):
        place = faulty.Faulty("batch", "100ms")
        self.addCleanup(place.end)
        place.start()
        began = time.monotonic()
        for _ in range(lab.size(2, 3)):
            place.fail(faulty.FDATASYNC, errno.EIO)
            with lab.Client(place.address) as client:
                self.assertEqual(kept.announce(client, [lab.fresh_hash()]), 0)
            place.wait_fault("Input/output error")
            place.heal()
            place.wait_mended()
        minutes = int(time.monotonic() - began) // 60
        for line in ("Input/output error (requests are still answered", "all is written again"):
            self.assertIn(place.server.log().count(line), range(1, 2 + minutes))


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
        for _ in range(lab.size(2, 12)):
            status = self.first_answer("GetStatus", lambda a: a["storage"]["fault"])
            self.assertEqual((status["health"], status["reasons"]),
                             ("degraded", ["storage: " + status["storage"]["fault"]]))

    def test_metrics(self):
        for _ in range(lab.size(2, 12)):
            metrics = self.first_answer(
                "GetMetrics", lambda a: "\ndhtd_storage_failing 1\n" in a["text"])
            self.assertRegex(metrics["text"], "\ndhtd_healthy 0\n")


class DiskFaults(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.addresses = queue.Queue()
        for _ in range(AT_ONCE):
            self.addresses.put(lab.address())

    def one(self, case, k, rng):
        """(whether a call met the fault, what went wrong)."""
        address = self.addresses.get()
        trial = Trial(case, k, address, rng)
        try:
            return trial.run(), None
        except Exception:  # pylint: disable=broad-except
            return True, traceback.format_exc(limit=-2)
        finally:
            trial.end()
            self.addresses.put(address)

    def many(self, case, rng):
        """Tries all calls of a kind in a phase, in turn, or a random one of the first."""
        met, wrong = 0, []
        for k in range(1, MANY) if ALL else (rng.randrange(1, 4),):
            hit, why = self.one(case, k, rng)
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
            results = list(pool.map(self.many, drawn, [lab.rng() for _ in drawn]))
        wrong = [one for _, faults in results for one in faults]
        print(f"{len(drawn)} kinds of faults, {sum(met for met, _ in results)} met in "
              f"{time.monotonic() - started:.0f} s: {len(wrong)} went wrong", file=sys.stderr)
        self.assertEqual(wrong, [], "\n".join(wrong))


if __name__ == "__main__":
    lab.main(timed_cases=["DiskFaults", "Seldom"])
