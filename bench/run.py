#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What a hash costs dhtd and the command-line programs, beside baselines in the same run.

    bench/run.py --build DIR [--against DIR] [--rows NAME,…] [--storage off,default]
                 [--rounds N] [--seconds S] [--records N] [--profile]

The baselines are Redis, opentracker, a bare echo server, and the build in --against. METHOD below
says how they are measured. RESULTS.md gets the figures of this build with the default storage, if
all rows have run. With --against, the last line names the rows in which this build is worse beyond
their range. --profile prints where dhtd spends its time in each row, to standard error.

Needs redis-server, opentracker, iproute2, GNU time, and root for a network of its own; --profile
needs perf.
"""
from __future__ import annotations

import argparse
import contextlib
import dataclasses
import functools
import math
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence

import client
import isolate
import results
import servers

METHOD = """\
A figure is the CPU time of all threads of all servers, in µs for each hash. Each server has one
worker, and {records:,} records with hashes of 20 bytes, which are asked for in random order. The
servers share one CPU with the load, which comes over loopback and checks the answers. Requests in
bulk come from one address, single ones from many. Three servers have a key, and each has all
records.

dhtd and its baseline take turns, {rounds} rounds of {seconds:g} s each. What a server does between
its turns counts too. Redis gets pipelines of 40 `SET … EX` or 16 GET, and echo is a bare UDP echo
server, which gets the same requests as dhtd. `dht get` and libdht send LOOKUP."""
STORED = """ Redis appends to a file that it syncs each second. A run is too short for the snapshots
that dhtd writes every few minutes."""
CLIENT_METHOD = """\
A figure is the program's CPU time, user and system, in µs for each hash: the median of {rounds}
rounds. dht reads {records:,} hashes of 20 bytes from a file, and prints its rows into /dev/null;
dhtctl exports as many records. They talk to a dhtd with one worker and no storage. Bytes are the
growth of the peak of resident memory, from a quarter of these hashes to all."""
RATIOS = """

A ratio is the other's cost divided by ours, so more is better. It is the median of the rounds'
ratios, and lies in the range beside it with at least 95 % confidence."""
AGAINST = """ The other build is commit {commit}. This build is *worse* if the whole range is below
1, *better* if it is above, and else the *same*."""

REDIS, ECHO, OPENTRACKER, SMALLER = "Redis", "echo", "opentracker", "a tenth of the records"
AGAINST_TITLES = ["other build, µs", "ratio (range)", "this build is"]


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    title: str
    mode: str  # of bench/load, or of bench/tracker
    each: int = 1  # hashes in a request; 0: BitTorrent clients
    servers: int = 1
    baseline: str = ""
    times_records: int = 1
    swarms: str = "1"


ROWS = [
    Row("refresh", "refresh, 40 in a datagram", "refresh", 40, baseline=REDIS),
    Row("lookup", "LOOKUP of 30, all found", "lookup", 30, baseline=REDIS),
    Row("miss", "LOOKUP of 30 that nobody has", "lookup-miss", 30),
    Row("refresh-large", "refresh of 40, ten times the records", "refresh", 40, baseline=SMALLER,
        times_records=10),
    Row("lookup-large", "LOOKUP of 30, ten times the records", "lookup", 30, baseline=SMALLER,
        times_records=10),
    Row("refresh3", "refresh of 30, three servers", "refresh", 30, 3),
    Row("miss3", "LOOKUP of 30 that nobody has, three servers", "lookup-miss", 30, 3),
    Row("get", "GET that finds one provider", "get", baseline=ECHO),
    Row("get-miss", "GET that finds nobody", "get-miss"),
    Row("lookup-one", "LOOKUP of one", "lookup", baseline=ECHO),
    Row("refresh-one", "refresh of one", "refresh"),
    Row("tracker", "BEP 15 announce, 10,000 torrents of 100 peers", "load", 0,
        baseline=OPENTRACKER, swarms="10000x100"),
    Row("connect", "BEP 15 connect", "connect", 0, baseline=OPENTRACKER),
]
CLIENT_ROWS = {"stdin": client.stdin_figures, "export": client.export_figures}
NAMES = [row.name for row in ROWS] + list(CLIENT_ROWS)

Turn = Callable[[], float]  # runs the load once, and gives µs for each hash


class Contest(contextlib.ExitStack):
    """The servers of one row."""

    def __init__(self, args: argparse.Namespace, row: Row, stores: bool) -> None:
        super().__init__()
        self.args, self.row, self.stores = args, row, stores
        self.folder = pathlib.Path(self.enter_context(
            tempfile.TemporaryDirectory(prefix="dht-", dir="/var/tmp")))
        self.started: list[servers.Servers] = []

    def add(self, some: servers.Servers) -> None:
        self.started.append(self.enter_context(some))

    def turn_of(self, some: servers.Servers) -> Turn:
        row, seconds = self.row, self.args.seconds
        if row.each == 0:
            return functools.partial(some.torrents, row.mode, row.swarms, seconds)
        return functools.partial(some.load, row.mode, row.each, seconds)

    def dhtd(self, build: pathlib.Path, times_records: int) -> Turn:
        tracker = self.row.each == 0
        self.add(dhtd := servers.Dhtd(self.args.build, self.folder, self.row.servers))
        dhtd.serve(build, 0 if tracker else self.args.records * times_records, self.stores, tracker)
        if tracker:
            dhtd.fill_torrents(self.row.swarms)
        return self.turn_of(dhtd)

    def baseline(self, name: str) -> Turn:
        args = self.args
        if name == SMALLER:
            return self.dhtd(args.build, 1)
        if name == OPENTRACKER:
            self.add(opentracker := servers.Opentracker(args.build, self.folder))
            opentracker.serve(self.row.swarms)
            return self.turn_of(opentracker)
        if name == ECHO:
            self.add(echo := servers.Echo(args.build, self.folder))
            echo.serve()
            return functools.partial(echo.load, f"echo-{self.row.mode}", 1, args.seconds)
        self.add(redis := servers.Redis(args.build, self.folder))
        redis.serve(args.records, self.stores)
        command = ("SET IPport EX 1800", 40) if self.row.mode == "refresh" else ("GET", 16)
        return functools.partial(redis.pipeline, *command, args.seconds)

    def take_turns(self, turns: Sequence[Turn]) -> list[list[float]]:
        """The costs of each contender. A first round warms them up."""
        if self.stores or self.row.servers > 1:
            servers.settle(self.started)
        costs: list[list[float]] = [[] for _ in turns]
        for number in range(self.args.rounds + 1):
            for turn, own in list(zip(turns, costs))[::1 if number % 2 else -1]:
                own.append(turn())
        return [own[1:] for own in costs]

    def profile(self, turn: Turn) -> str:
        """Where the first servers spend their time: by file, then by function."""
        data = self.folder / "perf.data"
        with subprocess.Popen(["perf", "record", "-q", "-N", "-e", "cpu-clock", "-F", "10000", "-o",
                               data, "-p", ",".join(map(str, self.started[0].pids))]) as perf:
            while perf.poll() is None and not (data.exists() and data.stat().st_size):
                turn()  # perf takes a while to start
            for _ in range(math.ceil(1 / self.args.seconds)):
                turn()
            perf.send_signal(signal.SIGINT)
        parts = []
        for keys, count in (("dso", 4), ("dso,symbol", self.args.functions)):
            report = servers.output_of("perf", "report", "-q", "-i", data, "--sort", keys)
            parts.append("\n".join(line.rstrip() for line in report.splitlines()[:count]))
        return "\n\n".join(part.rstrip() for part in parts)


def beside(own: Sequence[float], theirs: Sequence[float]) -> list[str]:
    """Three cells: the other's cost, the ratio with its range, and what that says of ours."""
    return [f"{statistics.median(theirs):.3f}", *results.beside(own, theirs)]


def measure_row(args: argparse.Namespace, row: Row, storage: str) -> list[str]:
    with Contest(args, row, storage != "off") as contest:
        turns = [contest.dhtd(build, row.times_records)
                 for build in (args.build, args.against) if build]
        if row.baseline:
            turns.append(contest.baseline(row.baseline))
        costs = contest.take_turns(turns)
        if args.profile:
            print(f"\n{row.title}:\n\n{contest.profile(turns[0])}\n", file=sys.stderr)
    return [row.title, f"{statistics.median(costs[0]):.3f}", row.baseline,
            *(beside(costs[0], costs[-1])[:2] if row.baseline else ("", "")),
            *(beside(costs[0], costs[1]) if args.against else ())]


def measure_clients(args: argparse.Namespace) -> Iterator[list[str]]:
    for name in filter(CLIENT_ROWS.__contains__, args.rows):
        for one in CLIENT_ROWS[name](args.build, args.against, args.records, args.rounds):
            grown = [f"{size:.0f}" for size in one.grown] or ["", ""]
            yield [one.what, f"{statistics.median(one.micros[0]):.3f}", grown[0],
                   *((grown[1], *beside(*one.micros)) if args.against else ())]


class Report:
    """Prints the tables, and remembers in which rows this build is worse."""

    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        self.worse: list[str] = []

    def section(self, name: str, titles: list[str], rows: Iterator[list[str]], method: str,
                other_titles: list[str]) -> str:
        """Returns the table without the other build, whose columns come last."""
        own: list[list[str]] = []

        def watched() -> Iterator[list[str]]:
            for cells in rows:
                if cells[-1] == "worse":
                    self.worse.append(f"{cells[0]} ({name})")
                own.append(cells[:len(titles)])
                yield cells

        method = method.format(**vars(self.args))
        print(f"{name}:\n")
        if self.args.against:
            results.show(titles + other_titles, watched(),
                         method + AGAINST.format(commit=results.commit_of(self.args.against)))
        else:
            results.show(titles, watched(), method)
        return "\n".join(results.table(titles, own, method))


def list_of(choices: Sequence[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(choices):
            raise argparse.ArgumentTypeError(f"there are: {', '.join(choices)}")
        return text.split(",")
    return parse


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--build", type=servers.build_folder, required=True)
    parser.add_argument("--against", type=servers.build_folder, metavar="BUILD")
    parser.add_argument("--rows", type=list_of(NAMES), default=NAMES, help=",".join(NAMES))
    parser.add_argument("--storage", type=list_of(["off", "default"]), default=["default"])
    parser.add_argument("--rounds", type=int, default=11)
    parser.add_argument("--seconds", type=float, default=1)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--profile", action="store_true")
    parser.add_argument("--functions", type=int, default=14, help="in a profile")
    args = parser.parse_args()
    if args.rounds < results.ROUNDS_MIN:
        parser.error(f"a range takes at least {results.ROUNDS_MIN} rounds")
    return args


def main() -> None:
    args = parse_arguments()
    rows = [row for row in ROWS if row.name in args.rows]
    for name, program in ((REDIS, "redis-server"), (OPENTRACKER, "opentracker")):
        if any(row.baseline == name for row in rows) and not shutil.which(program):
            sys.exit(f"{program} is not installed: run .ci/setup bench")
    if args.profile and not shutil.which("perf"):
        sys.exit("--profile needs perf")
    isolate.enter(args.build, needs_network=True)
    report = Report(args)
    tables = {}
    for storage in args.storage if rows else ():
        tables[storage] = report.section(
            f"dhtd, storage {storage}", ["request", "dhtd, µs", "baseline", "µs", "ratio (range)"],
            (measure_row(args, row, storage) for row in rows),
            METHOD + STORED * (storage != "off") + RATIOS, AGAINST_TITLES)
    if set(args.rows) & set(CLIENT_ROWS):
        tables["clients"] = report.section(
            "dht and dhtctl", ["program", "µs", "bytes a hash"], measure_clients(args),
            CLIENT_METHOD, ["other build, bytes", *AGAINST_TITLES])
    if set(args.rows) == set(NAMES) and "default" in tables:
        results.write_section("bench", f"{tables['default']}\n{tables['clients']}")
    if args.against:
        print(f"Worse than the other build beyond the range: {'; '.join(report.worse) or 'no row'}")


if __name__ == "__main__":
    main()
