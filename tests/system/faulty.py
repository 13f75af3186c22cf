# SPDX-License-Identifier: BSD-2-Clause
"""A disk that fails: the tests' side of faulty.c."""
import collections
import contextlib
import ctypes
import fcntl
import mmap
import struct
import tempfile
import unittest
import uuid

import kept
import lab

LIBRARY = lab.BUILD / "tests/system/.libs/faulty.so"
KINDS = WRITE, FDATASYNC, FSYNC, OPEN, MMAP, TRUNCATE, RENAME, UNLINK = range(8)
NAMES = ("write", "fdatasync", "fsync", "open", "mmap", "ftruncate", "rename", "unlink")
ALWAYS = 1 << 40

Entry = collections.namedtuple(
    "Entry", "start end offset inode kind flags error name other data")
HEAD = struct.Struct("<QQqQIIiIII")


class Rule(ctypes.Structure):
    _fields_ = [(name, ctypes.c_int64)
                for name in ("calls", "first", "count", "error", "cut", "delay_ms", "hits")]


class Control(ctypes.Structure):
    _fields_ = [("wall_ms", ctypes.c_int64), ("boot_ms", ctypes.c_int64),
                ("rules", Rule * len(KINDS))]


class Faulty(kept.Kept):
    """A Kept whose folder is on such a disk. trace: all calls that change the folder are written
    down."""

    def __init__(self, *arguments, trace=False, small_map=0, **more):
        super().__init__(*arguments, **more)
        file = self.home / "control-of-faults"
        file.write_bytes(bytes(ctypes.sizeof(Control)))
        with open(file, "r+b") as opened:
            self.map = mmap.mmap(opened.fileno(), 0)
        self.control = Control.from_buffer(self.map)
        self.env = {"LD_PRELOAD": str(LIBRARY), "FAULTY_FOLDER": str(self.path),
                    "FAULTY_CONTROL": str(file)}
        self.boot_anew()
        self.trace = self.home / "trace" if trace else None
        if trace:
            self.env["FAULTY_TRACE"] = str(self.trace)
        if small_map:
            self.env["FAULTY_MAP"] = str(small_map)

    def start(self, faults=True, **more):
        return super().start(env=self.env if faults else None, **more)

    def boot_anew(self, wall_ms=0):
        """The next start finds a machine that has rebooted since, and a wall clock that is this far
        ahead."""
        self.env["DHT_BOOT_ID"] = uuid.uuid4().hex  # as systemd tells it to dht.service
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

    def hits(self, kind):
        return self.control.rules[kind].hits

    @contextlib.contextmanager
    def _between_calls(self):
        """Meanwhile the trace has all calls that were made, each of them whole."""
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


def skip_unless_possible():
    """For the setUpModule() of tests that all need the library."""
    if not LIBRARY.exists():
        raise unittest.SkipTest("no faulty.so: make check builds it")
    with tempfile.TemporaryDirectory(prefix="dht-lab-"):
        server = lab.Server()
        instrumented = server.instrumented()
        server.end()
    if instrumented:
        raise unittest.SkipTest("a sanitizer's build takes no preloaded library")
