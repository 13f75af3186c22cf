# SPDX-License-Identifier: BSD-2-Clause
"""Starts the servers that run.py and interfaces.py compare, fills them with records, and puts a
load on them. They need a network namespace of their own (isolate.py).
"""
from __future__ import annotations

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator, Sequence

TRACKER_PORT = 6969
PATIENCE_S = 600
REDIS_KEY = "20 bytes"  # twelve digits follow
REDIS_A_SECOND = 600_000  # about; redis-benchmark takes a number of requests, not a time

ADDRESSES = (f"127.77.{n // 250}.{n % 250 + 1}" for n in itertools.count())


def build_folder(text: str) -> pathlib.Path:
    if not pathlib.Path(text, "dhtd").exists():
        raise argparse.ArgumentTypeError(f"{text} has no dhtd")
    return pathlib.Path(text).resolve()


def pinned(words: Sequence[object]) -> list[str]:
    """Servers and load share one CPU, and none of them preempts another when it wakes. So requests
    wait whenever a server runs, as they do at a busy one, and it does not pay for waking its
    clients."""
    return ["taskset", "-c", str(min(os.sched_getaffinity(0))), "chrt", "--batch", "0",
            *map(str, words)]


def output_of(*words: object) -> str:
    return subprocess.run(pinned(words), stdout=subprocess.PIPE, text=True, check=True,
                          timeout=PATIENCE_S).stdout


class Servers(contextlib.ExitStack):
    """Processes that serve together. tools: the build that has the load generators.
    pins: each has one thread for requests, and is pinned(); else it runs as it would for a user."""

    def __init__(self, tools: pathlib.Path, folder: pathlib.Path, count: int = 1,
                 pins: bool = True) -> None:
        super().__init__()
        self.tools, self.pins = tools, pins
        self.addresses = list(itertools.islice(ADDRESSES, count))
        self.folder = folder / self.addresses[0]
        self.folder.mkdir()
        self.pids: list[int] = []
        self.records = 0
        self.counted_ns = 0

    def start(self, *words: object) -> None:
        log = self.enter_context((self.folder / "log").open("a"))
        process = self.enter_context(subprocess.Popen(
            pinned(words) if self.pins else list(map(str, words)), stdout=log, stderr=log))
        self.callback(process.kill)
        self.pids.append(process.pid)

    def await_port(self) -> None:
        """Waits until something listens on the first address."""
        for _ in range(100):
            if output_of("ss", "-Hlntu", "src", self.addresses[0]):
                return
            time.sleep(0.1)
        raise RuntimeError(f"a server did not start: {(self.folder / 'log').read_text()}")

    def micros_for_each(self, count: int) -> float:
        """The CPU time of all threads since the last call, divided by count."""
        before = self.counted_ns
        self.counted_ns = sum(int(task.read_text().split()[0]) for pid in self.pids
                              for task in pathlib.Path(f"/proc/{pid}").glob("task/*/schedstat"))
        return (self.counted_ns - before) / 1000 / count

    def load(self, mode: str, each: int, seconds: float) -> float:
        """Runs bench/load. Gives microseconds for each hash."""
        run = json.loads(output_of(self.tools / "bench/load", mode, each, self.records, seconds,
                                   *self.addresses))
        if run["lost"] > run["answered"] / 100:
            raise RuntimeError(f"{mode}: too many answers are wrong or missing: {run}")
        return self.micros_for_each(run["answered"])

    def torrents(self, kind: str, swarms: str, seconds: float) -> float:
        """Runs bench/tracker. Gives microseconds for each answer."""
        run = json.loads(output_of(self.tools / "bench/tracker", kind, self.addresses[0],
                                   TRACKER_PORT, swarms, self.pids[0], seconds, 0))
        return float(run["cpuMicrosecondsPerAnswer"])

    def fill_torrents(self, swarms: str) -> None:
        output_of(self.tools / "bench/tracker", "fill", self.addresses[0], TRACKER_PORT, swarms)


class Dhtd(Servers):
    metrics_port = 0  # none

    def serve(self, build: pathlib.Path, records: int, stores: bool, tracker: bool = False) -> None:
        """Starts one dhtd, or a cluster with a key. stores: storage.mode is the default."""
        for address, conf in self.configure(records, stores, tracker):
            self.start(build / "dhtd", "-c", conf)
            self.control(build, address, "wait")
        until = time.monotonic() + PATIENCE_S
        while len(self.addresses) > 1 and not all(self.is_settled(build, address)
                                                  for address in self.addresses):
            if time.monotonic() > until:
                raise RuntimeError("the cluster does not become healthy")
            time.sleep(0.3)
        self.records = records
        if records:
            self.load("fill", 40, 0)

    def configure(self, records: int, stores: bool,
                  tracker: bool) -> Iterator[tuple[str, pathlib.Path]]:
        key = self.folder / "key"
        key.touch(0o600)
        key.write_text(os.urandom(32).hex() + "\n")
        for address in self.addresses:
            own = self.folder / address
            own.mkdir(0o700)
            lines = [f'listen: {{ address = "{address}"; {"workers = 1; " * self.pins}}};',
                     f'records: {{ max_records = {max(2 * records, 10_000_000)}; }};',
                     f'control: {{ socket = "{own}/control"; admin_group = ""; }};',
                     f'storage: {{ path = "{own}"; }};' if stores
                     else 'storage: { mode = "off"; };']
            if self.metrics_port:
                lines.append(f'metrics: {{ listen = "{address}:{self.metrics_port}"; }};')
            if tracker:
                lines.append(f"tracker: {{ enabled = true; port = {TRACKER_PORT}; }};")
            if len(self.addresses) > 1:
                lines.append(f'cluster: {{ seeds = {json.dumps(self.addresses[:1])}; '
                             f'key_file = "{key}"; }};')
            conf = self.folder / f"{address}.conf"
            conf.write_text("\n".join(lines) + "\n")
            yield address, conf

    def control(self, build: pathlib.Path, address: str, *words: str) -> str:
        return subprocess.run([build / "dhtctl", "-s", self.folder / address / "control", *words],
                              stdout=subprocess.PIPE, text=True, check=words[0] == "wait",
                              timeout=PATIENCE_S).stdout

    def is_settled(self, build: pathlib.Path, address: str) -> bool:
        """Whether the server sees all others, and has copied all its partitions."""
        status = json.loads(self.control(build, address, "status", "--output", "json"))
        return bool(status["health"] == "healthy" and status["members"] == len(self.addresses))


class Echo(Servers):
    def serve(self) -> None:
        self.records = 1
        self.start(self.tools / "bench/echo", self.addresses[0], 8470)
        self.await_port()


class Opentracker(Servers):
    def serve(self, swarms: str) -> None:
        """Debian's build serves only the hashes in a list."""
        (self.folder / "hashes").write_text(
            output_of(self.tools / "bench/tracker", "hashes", swarms))
        self.start("opentracker", "-i", self.addresses[0], "-P", TRACKER_PORT, "-p", TRACKER_PORT,
                   "-d", self.folder, "-w", "/hashes", "-u", "nobody")
        self.await_port()
        time.sleep(1)  # it reads the list in a thread, and does not say when it is done
        self.fill_torrents(swarms)


class Redis(Servers):
    def serve(self, records: int, stores: bool) -> None:
        """stores: it appends to a file, and syncs that each second."""
        self.records = records
        self.start("redis-server", "--bind", self.addresses[0], "--protected-mode", "no",
                   "--dir", self.folder, "--save", "", "--appendonly", "yes" if stores else "no",
                   "--auto-aof-rewrite-percentage", 0)
        self.await_port()
        output_of("redis-cli", "-e", "-h", self.addresses[0], "EVAL",
                  f"for i = 0, {records - 1} do redis.call('SET', "
                  f"string.format('{REDIS_KEY}%012d', i), 'IPport', 'EX', 1800) end", 0)

    def pipeline(self, command: str, depth: int, seconds: float) -> float:
        """Runs redis-benchmark with random keys. Gives microseconds for each command."""
        count = max(round(seconds * REDIS_A_SECOND / depth), 1) * depth
        name, *rest = command.split()
        output_of("redis-benchmark", "-q", "-h", self.addresses[0], "-c", 6, "-P", depth,
                  "-r", self.records, "-n", count, name, REDIS_KEY + "__rand_int__", *rest)
        return self.micros_for_each(count)


class Valkey(Servers):
    def serve(self, programs: pathlib.Path) -> None:
        """Starts a primary and its replicas. Each appends to a file, and syncs that each second."""
        primary, *replicas = self.addresses
        for address in self.addresses:
            (self.folder / address).mkdir()
            self.start(programs / "valkey-server", "--bind", address, "--protected-mode", "no",
                       "--dir", self.folder / address, "--save", "", "--rdbcompression", "no",
                       "--appendonly", "yes", "--auto-aof-rewrite-percentage", 0,
                       "--repl-diskless-sync-delay", 0,
                       *(["--replicaof", primary, "6379"] if address in replicas else []))
        self.await_port()
        until = time.monotonic() + PATIENCE_S
        while True:
            info = output_of(programs / "valkey-cli", "-h", primary, "INFO")
            if "\nloading:0" in info and info.count("state=online") == len(replicas):
                return
            if time.monotonic() > until:
                raise RuntimeError("the replicas do not come online")
            time.sleep(0.1)


def settle(started: Sequence[Servers]) -> None:
    """Waits until the servers have stored and copied what they were given."""
    for _ in range(30):
        for some in started:
            some.micros_for_each(1)
        time.sleep(1.1)
        if max(some.micros_for_each(1) for some in started) < 50_000:
            return
