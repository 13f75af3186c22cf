# SPDX-License-Identifier: BSD-2-Clause
"""Whenever the machine stops, the folder must hold a state that once existed. In mode "sync" it
must also have all that was acknowledged.

A dhtd runs on a folder while all its changes are written down. From that the test makes images of
what the folder may have held at some moment (crash.py), and opens each as dhtd would (reload.c).
DHT_IMAGES sets how many (60, under stress 300).
"""
import collections
import errno
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import crash
import faulty
import kept
import lab
import raw

IMAGES = lab.size(60, 300, "DHT_IMAGES")
KEYS = 300
TTLS = (3, 20, 800, 3000)
LITTLE = 960  # seconds: the disk may have longer lives with an end that is a quarter too early
LATER_MS = 120  # the table rounds an end up to its tick
EARLIER_MS = 450  # a start may take up to a tick off, so that rounding up does not add up
PAUSE = 0.002  # seconds: makes more transactions in mode "batch"
MAP = 64 << 10  # bytes: the map's first size, which is too small
SHM = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None

# ttl 0: a withdrawal; acked None: refused
Op = collections.namedtuple("Op", "sent answered acked ttl")


def setUpModule():
    faulty.skip_unless_possible()


class Traffic:
    """Changes records, each with one change at a time, and remembers when it was sent and
    acknowledged."""

    def __init__(self, rng, address, pause):
        self.rng, self.client, self.pause = rng, lab.Client(address), pause
        self.keys = [rng.randbytes(20) for _ in range(KEYS)]
        self.ops = {key: [] for key in self.keys}
        self.refused = 0

    def close(self):
        self.client.close()

    def one(self, key):
        ttl = self.rng.choice(TTLS) if self.rng.random() < 0.8 else 0
        return ttl, (lambda t: raw.announce(t, [key], kept.PROVIDER, kept.PORT, ttl)) if ttl else \
            (lambda t: raw.withdraw(t, [key], kept.PROVIDER, kept.PORT))

    def some(self, count, at_once=3):
        """Makes so many changes, with at_once of them under way."""
        for _ in range(0, count, at_once):
            flying = {}
            for key in self.rng.sample(self.keys, at_once):
                ttl, make = self.one(key)
                transaction = raw.txid()
                flying[transaction] = key, ttl, time.monotonic_ns()
                self.client.send(make(transaction))
            self.gather(flying)
            time.sleep(self.pause)

    def gather(self, flying):
        while flying:
            answer = self.client.receive()
            assert answer is not None, "no answer"
            key, ttl, sent = flying.pop(answer[3:11], (None,) * 3)
            if key:
                good = raw.done_of(answer, answer[3:11])[1] == [0]
                self.refused += not good
                now = time.monotonic_ns()
                self.ops[key].append(Op(sent, now, now if good else None, ttl))

    def forget(self, since):
        """After a kill: the disk may or may not have what was acknowledged since then."""
        for ops in self.ops.values():
            ops[:] = [op._replace(acked=None) if op.acked and op.acked > since else op
                      for op in ops]


def boot_offset_ns():
    """The boot clock minus the monotonic one, from two readings that nothing has interrupted."""
    while True:
        before = time.monotonic_ns()
        boot = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        if time.monotonic_ns() - before < 10**6:
            return boot - before


class Truth:
    """What a start may find of each record."""

    def __init__(self, ops):
        self.ops, self.boot_ns = ops, boot_offset_ns()

    def faults(self, found, sure, crashed, loaded_ms):
        """found: the END of each hash; sure: what was acknowledged by then must be there."""
        wrong = [f"{key.hex()} was never announced" for key in found if key not in self.ops]
        for key, ops in self.ops.items():
            sent = [op for op in ops if op.sent < crashed]
            good = [i for i, op in enumerate(sent) if op.acked and op.acked <= sure]
            last = good[-1] if good else -1
            possible = sent[max(last, 0):]
            end = found.get(key)
            if not (end is None and last < 0) and \
                    not any(self.fits(op, end, loaded_ms) for op in possible):
                wrong.append(f"{key.hex()}: END {end} is of none of {possible} ({last} was sure)")
        return wrong

    def possible(self, found):
        """Whether each record was announced at some time, with that end."""
        return all(any(op.ttl and self.fits(op, end, 0) for op in self.ops.get(key, ()))
                   for key, end in found.items())

    def fits(self, op, end, loaded_ms):
        if op.ttl == 0:
            return end is None
        first = (op.sent + self.boot_ns) // 10**6 + op.ttl * 1000
        last = (op.answered + self.boot_ns) // 10**6 + op.ttl * 1000
        little = op.ttl * 250 if op.ttl >= LITTLE else 0
        if end is None:
            return first - little - EARLIER_MS <= loaded_ms
        return first - little - EARLIER_MS <= end <= last + LATER_MS


class Reload:
    """The program tests/system/harness/reload, which looks into one folder after the other."""

    def __init__(self):
        self.log = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [str(lab.BUILD / "tests/system/harness/reload")], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=self.log, text=True, env=lab.clean_environment())

    def ask(self, folder):
        """({hash: END}, what does not work, how the process ended)."""
        self.process.stdin.write(f"{folder}\n")
        self.process.stdin.flush()
        found, why = {}, None
        for line in self.process.stdout:
            what, _, rest = line.rstrip("\n").partition(" ")
            if what == "=":
                return found, why, rest
            fields = rest.split()
            if what == "W":
                why = rest
            elif len(fields) == 4:  # a whole line
                key, ip, port, end = fields
                assert (raw.ip_text(bytes.fromhex(ip)), int(port)) == (kept.PROVIDER, kept.PORT)
                found[bytes.fromhex(key)] = int(end)
        raise AssertionError("reload ended")

    def close(self):
        self.process.stdin.close()
        self.process.wait(lab.PATIENCE)
        self.process.stdout.close()
        self.log.close()


def begun_before(entries):
    """The time before which all changes are in the last transaction of a trace."""
    disk = crash.Disk()
    for entry in entries:
        disk.take(entry)
    return disk.begun_before()


def room_of(folder):
    return {path.name: path.stat().st_size for path in folder.iterdir()}


class Crash(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="dht-crash-", dir=SHM))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def record(self, mode, count, faults=True):
        """Runs dhtd through starts, stops, a kill and faults. Returns the trace and the traffic."""
        place = faulty.Faulty(mode, "20ms", path=self.folder / "state", trace=True, small_map=MAP)
        self.addCleanup(place.end)
        place.start()
        traffic = Traffic(self.rng, place.address, PAUSE if mode == "batch" else 0)
        self.addCleanup(traffic.close)
        traffic.some(count)
        place.server.stop()
        place.start()
        traffic.some(count // 4)
        place.kill()
        if mode == "batch":
            traffic.forget(begun_before(list(place.entries())))
        place.start()
        traffic.some(count // 8)
        if faults:
            self.fail_some(place, traffic, mode)
        place.heal()
        traffic.some(count // 4)
        place.server.stop()
        return list(place.entries()), traffic

    def fail_some(self, place, traffic, mode):
        """One file cannot be synced. In mode "sync" its replacement fails too, as its new name
        cannot be synced, so that a third file is needed."""
        place.fail(faulty.FDATASYNC, error=errno.EIO, count=1)
        if mode == "sync":
            place.fail(faulty.FSYNC, error=errno.EIO, count=1, after=1)
        traffic.some(90)
        lab.wait_for(lambda: self.is_mended(place, traffic, mode), "it is mended")

    def is_mended(self, place, traffic, mode):
        traffic.some(lab.size(3, 30))
        time.sleep(0.1)  # so that the trace stays short
        return place.hits(faulty.FDATASYNC) and (mode == "batch" or place.hits(faulty.FSYNC)) and \
            not place.fault()

    def images(self, entries, count):
        """Yields so many images: (kind, disk, time of the moment, folder)."""
        disk, each, room = crash.Disk(), count / len(entries) / 3.2, self.folder / "image"
        early = min(60, count // 10)  # more of the start, and when files change places
        for at, entry in enumerate(entries):
            following = entries[at + 1] if at + 1 < len(entries) else None
            disk.take(entry)
            rare = entry.kind in (faulty.RENAME, faulty.FSYNC) or at < early or entry.error
            for _ in range(max(bool(rare), int(each + self.rng.random()))):
                for what, writes, moves, torn in crash.variants(self.rng, disk, following):
                    shutil.rmtree(room, ignore_errors=True)
                    room.mkdir()
                    disk.write(room, writes, moves, torn)
                    yield what, disk, following.start if following else entry.end, room

    def check(self, mode, count, changes):
        entries, traffic = self.record(mode, changes)
        truth, reload = Truth(traffic.ops), Reload()
        self.addCleanup(reload.close)
        kinds, wrong, aside, slowest = collections.Counter(), [], [], 0
        started = time.monotonic()
        for what, disk, crashed, room in self.images(entries, count):
            kinds[what] += 1
            begun = time.monotonic()
            found, why, end = reload.ask(room)
            loaded_ms = time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 10**6 + LATER_MS
            slowest = max(slowest, time.monotonic() - begun)
            sure = crashed if mode == "sync" else disk.begun_before()
            faults = truth.faults(found, sure, crashed, loaded_ms)
            if end != "exit 0" or why:
                faults.append(f"{end}, {why!r}")
            if list(room.glob("*aside*")):
                aside.append(f"{what}, {len(disk.commits)} transactions, {room_of(room)}")
            if faults:
                wrong.append((what, faults[0], len(faults)))
        ops = sum(map(len, traffic.ops.values()))
        size = (self.folder / "state/state").stat().st_size
        print(f"mode {mode}: {ops} changes ({traffic.refused} refused) made {len(entries)} calls "
              f"and {len(disk.commits)} transactions in {size >> 10} KiB; {kinds.total()} images "
              f"in {time.monotonic() - started:.0f} s ({dict(kinds)}), the slowest took "
              f"{slowest:.2f} s; {len(wrong)} wrong, {len(aside)} set aside", file=sys.stderr)
        self.assertGreater(size, MAP)
        self.assertEqual(wrong[:5], [])
        self.assertEqual(aside[:5], [])

    def test_damaged(self):
        """After bytes were changed or cut off, dhtd must not crash, and must find only what was
        announced."""
        entries, traffic = self.record("sync", 600, faults=False)
        disk, room = crash.Disk(), self.folder / "image"
        for entry in entries:
            disk.take(entry)
        truth, reload = Truth(traffic.ops), Reload()
        self.addCleanup(reload.close)
        wrong, aside, empty, count = [], 0, 0, max(lab.size(40, 100), IMAGES // 4)
        for _ in range(count):
            shutil.rmtree(room, ignore_errors=True)
            room.mkdir()
            disk.write(room, disk.unsure(), disk.moves)
            self.damage(room / "state")
            found, why, end = reload.ask(room)
            set_aside = bool(list(room.glob("*aside*")))
            aside, empty = aside + set_aside, empty + (not found)
            if end != "exit 0" or why or not truth.possible(found):
                wrong.append((end, why, len(found)))
        print(f"{count} damaged files: {aside} set aside, {empty} of which nothing was taken, "
              f"{len(wrong)} wrong", file=sys.stderr)
        self.assertEqual(wrong, [])

    def damage(self, path):
        data = bytearray(path.read_bytes())
        for _ in range(self.rng.choice((1, 1, 3, 20))):
            at = self.rng.randrange(len(data) if self.rng.random() < 0.8 else 2 * 4096)
            data[at] ^= 1 << self.rng.randrange(8)
        if self.rng.random() < 0.2:
            del data[self.rng.randrange(len(data)):]
        path.write_bytes(data)

    def test_sync(self):
        self.check("sync", IMAGES * 2 // 3, 600 if IMAGES < 1000 else 16000)

    def test_batch(self):
        self.check("batch", IMAGES // 3, lab.size(900, 1500) if IMAGES < 1000 else 6000)


if __name__ == "__main__":
    lab.main()
