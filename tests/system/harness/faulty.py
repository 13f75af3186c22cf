# SPDX-License-Identifier: BSD-2-Clause
"""Injects disk faults: the Python side of faulty.c."""
import collections
import contextlib
import ctypes
import fcntl
import mmap
import os
import socket
import struct
import threading
import time
import unittest

import kept
import lab
import seeded

LIBRARY = lab.BUILD / "tests/system/harness/.libs/faulty.so"
KINDS = range(12)
(WRITE, FDATASYNC, FSYNC, OPEN, MMAP, TRUNCATE, RENAME, UNLINK, LINK, CHMOD, ALLOCATE,
 TERMINATE) = KINDS
NAMES = ("write", "fdatasync", "fsync", "open", "mmap", "ftruncate", "rename", "unlink", "link",
         "fchmod", "fallocate", "kill")
ALWAYS = 1 << 40
HANGS = 3600 * 1000  # a delay that only heal() ends
WATCHDOG_S = 3

Entry = collections.namedtuple(
    "Entry", "start end offset inode kind flags error name other data")
HEAD = struct.Struct("<QQqQIIiIII")


class Rule(ctypes.Structure):
    _fields_ = [(name, ctypes.c_int64)
                for name in ("calls", "first", "count", "error", "cut", "delay_ms", "hits")]


class Control(ctypes.Structure):
    _fields_ = [("wall_ms", ctypes.c_int64), ("boot_ms", ctypes.c_int64),
                ("rules", Rule * len(KINDS))]


def preloaded(**variables):
    """The environment for a program that is to run with faulty.c."""
    if not LIBRARY.exists():
        raise unittest.SkipTest("no faulty.so: 'make test-programs' builds it")
    libraries = f"{os.environ.get('LD_PRELOAD', '')} {LIBRARY}"  # tests/isolate/hide.c must stay
    return {"LD_PRELOAD": libraries, "ASAN_OPTIONS": "verify_asan_link_order=0", **variables}


class Faulty(kept.Kept):
    """A Kept server whose folder is on a faulty disk. trace: record all calls that change the
    folder. rng: for use in a thread, which must not draw from the shared seeded stream."""

    def __init__(self, *arguments, trace=False, small_map=0, rng=None, **more):
        super().__init__(*arguments, **more)
        file = self.home / "control-of-faults"
        file.write_bytes(bytes(ctypes.sizeof(Control)))
        with open(file, "r+b") as opened:
            self.map = mmap.mmap(opened.fileno(), 0)
        self.control = Control.from_buffer(self.map)
        self.env = preloaded(FAULTY_FOLDER=str(self.path), FAULTY_CONTROL=str(file))
        self.rng = rng or seeded.fork()
        self.boot_anew()
        self.trace = self.home / "trace" if trace else None
        if trace:
            self.env["FAULTY_TRACE"] = str(self.trace)
        if small_map:
            self.env["FAULTY_MAP"] = str(small_map)

    def start(self, faults=True, **more):
        return super().start(env=self.env if faults else None, **more)

    def boot_anew(self, wall_ms=0):
        """Simulates a reboot before the next start, with the wall clock this far ahead."""
        self.env["DHT_BOOT_ID"] = self.rng.randbytes(16).hex()  # as systemd tells it to dht.service
        self.control.wall_ms = wall_ms

    def fail(self, kind, error=0, count=ALWAYS, after=0, cut=0, delay_ms=0):
        """Makes `count` calls of a kind wait, fail or be cut short, after `after` more of them."""
        rule = self.control.rules[kind]
        rule.first = 0
        rule.count, rule.error, rule.cut, rule.delay_ms, rule.hits = count, error, cut, delay_ms, 0
        rule.first = rule.calls + after + 1

    def heal(self):
        for rule in self.control.rules:
            rule.first = 0

    def calls(self, kind):
        return self.control.rules[kind].calls

    def hits(self, kind):
        return self.control.rules[kind].hits

    @contextlib.contextmanager
    def _between_calls(self):
        """Locks the trace, so that within this context it has every call so far, and none in
        part."""
        with open(self.trace, "rb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield file

    def kill(self):
        with self._between_calls() if self.trace else contextlib.nullcontext():
            return super().kill()

    def entries(self):
        """The trace, in the order of the calls."""
        with self._between_calls() as file:
            data = memoryview(file.read())
        at = 0
        while at < len(data):
            *fields, name, other, size = HEAD.unpack_from(data, at)
            at += HEAD.size
            texts = bytes(data[at:at + name + other]).decode()
            at += name + other
            yield Entry(*fields, texts[:name], texts[name:], data[at:at + size])
            at += size


class Notified(threading.Thread):
    """Listens to what dhtd tells a service manager."""

    def __init__(self, path):
        super().__init__(daemon=True)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(str(path))
        self.alive, self.extended = [], 0

    def run(self):
        while text := self.socket.recv(4096):
            if b"WATCHDOG=1" in text.split(b"\n"):
                self.alive.append(time.monotonic())
            self.extended += text.startswith(b"EXTEND_TIMEOUT_USEC=")

    def end(self):
        self.socket.shutdown(socket.SHUT_RD)
        self.join()
        self.socket.close()

    def stays_alive(self, since):
        """Waits for a watchdog ping that comes after the watchdog's timeout would have expired.
        ./check timing also asserts that no gap between pings was that long."""
        after = max(time.monotonic(), since + WATCHDOG_S)
        lab.wait_for(lambda: self.alive and self.alive[-1] > after, "a sign of life")
        times = [t for t in self.alive if t >= since] + [time.monotonic()]
        lab.timed("between signs of life", max(b - a for a, b in zip(times, times[1:])), WATCHDOG_S)


class WatchedTest(unittest.TestCase):
    """A test of a server with a watchdog and 200 known records."""

    def watched(self, mode):
        """Starts such a server, and returns its Faulty. self.notified receives its notifications to
        systemd."""
        place = Faulty(mode, "100ms")
        self.addCleanup(place.end)
        self.addCleanup(place.heal)
        self.notified = Notified(place.home / "notify")
        self.notified.start()
        self.addCleanup(self.notified.end)
        place.env.update(NOTIFY_SOCKET=str(place.home / "notify"),
                         WATCHDOG_USEC=str(WATCHDOG_S * 1000000))
        place.start()
        self.known = [lab.fresh_hash() for _ in range(200)]
        with lab.Client(place.address) as client:
            for at in range(0, 200, 20):
                self.assertEqual(kept.store(client, self.known[at:at + 20], 3600), 0)
        place.server.wait_written(0.1)
        return place

    def found(self, place):
        with lab.Client(place.address) as client:
            return len(kept.found_of(client, self.known))


def skip_unless_possible():
    """For the setUpModule() of tests that all need the library."""
    preloaded()
    server = lab.Server()
    instrumented = server.instrumented()
    server.end()
    if instrumented:
        raise unittest.SkipTest("a sanitizer's build takes no preloaded library")
