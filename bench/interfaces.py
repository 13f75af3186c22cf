#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What the hash table costs through each interface that users call, in turns with Valkey.

    bench/interfaces.py --build DIR --valkey DIR [--against DIR] [--rows REGEX] [--rounds N]
                        [--seconds S]

METHOD below says how it is measured. RESULTS.md gets the figures of this build, if all rows have
run. With --against, the last line names the rows in which this build is worse beyond noise.

--valkey is an environment of conda-forge with Valkey, hiredis, Python and redis-py, which
`make bench-interfaces` creates. Needs iproute2, and root for a network of its own.
"""
from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import pathlib
import random
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

import client
import isolate
import results
import servers

RECORDS = 200_000
LINES = 50_000  # for --stdin
CROWDS = (100, 10_000)  # the providers of two more hashes
HASH_BYTES = 32
METRICS_PORT, VALKEY_PORT = 9470, 6379
PROVIDER = ["--ip", "10.0.0.1", "--port", "8000"]
HSETEX = ["EX", "1800", "FIELDS", "1", "10.0.0.1:8000", ""]  # the same, after Valkey's key
FORMS = ("ndjson", "compact")

METHOD = """\
A figure is in µs for each hash, record or run: the time that passes, the CPU time of the client,
and that of all servers. It is the median of {rounds} rounds, in which dht and Valkey take turns of
{seconds:g} s, or of one run if that takes longer. What a server does between its turns counts too.
The servers have {records:,} hashes of 32 bytes with one provider each, and two hashes with many.
`--stdin` reads {lines:,} of them. An import fills an empty server. All programs talk over loopback,
and may use all CPUs.

A ratio is the other's cost divided by dht's, so more is better. It is the median of the rounds'
ratios. The ratio of the CPU time, of client and servers together, lies in the range beside it with
at least 95 % confidence. dht is *worse* if that whole range is below 1, and *better* if it is
above.

Valkey does the same job: HSETEX gives each address a lifetime of its own, HKEYS looks them up, and
a waiter subscribes to the hash. It appends to a file that it syncs each second. It returns neither
parsed addresses nor lifetimes, and `valkey-cli --pipe` prints no answers, which both favour it.
"3 servers" is a dht cluster with a key, and a primary with two replicas, where `WAIT 1` follows the
writes. The versions are {versions}."""
AGAINST = """

The other build is commit {commit}. This build is *worse* if the whole range of the time or of the
CPU time is below 1, and is so again in {rounds} more rounds."""
TITLES = ["call", "dht: time", "client", "servers", "Valkey: time", "client", "servers",
          "ratio of time", "of CPU time (range)", "dht is"]
AGAINST_TITLES = ["other build: ratio of time", "of CPU time (range)", "this build is"]


@dataclasses.dataclass(frozen=True)
class Work:
    """What a client has done in a turn."""

    count: float
    wall_s: float
    cpu_s: float
    untimed: float = 0  # how many more the servers have answered


@dataclasses.dataclass(frozen=True)
class Cost:
    """In µs for each hash, record or run."""

    wall: float
    client: float
    servers: float


class Side(contextlib.ExitStack):
    """The servers of a build of dht, or of Valkey if build is None, and the way to their clients.
    The current folder has the files of write_inputs()."""

    def __init__(self, args: argparse.Namespace, build: pathlib.Path | None, count: int) -> None:
        super().__init__()
        self.args, self.build = args, build
        self.servers = self.enter_context((servers.Dhtd if build else servers.Valkey)(
            args.build, pathlib.Path.cwd(), count, pins=False))
        self.address, self.folder = self.servers.addresses[0], self.servers.folder
        self.env = {"HOME": str(self.folder), "PYTHONPATH": str(self.folder),
                    "LD_LIBRARY_PATH": str((build or args.build) / ".libs")}

    def start(self) -> Side:
        if isinstance(self.servers, servers.Valkey):
            self.servers.serve(self.args.valkey / "bin")
        elif isinstance(self.servers, servers.Dhtd) and self.build:
            self.servers.metrics_port = METRICS_PORT
            self.servers.serve(self.build, 0, stores=True)
        return self

    def fill(self) -> None:
        if self.build:
            self.run(["dht", "put", "--stdin", *PROVIDER], "records.hex")
            for form in FORMS:
                self.run(["dhtctl", "export", "--format", form, self.folder / form])
            # A copy, because Python writes its bytecode there.
            shutil.copytree(source_of(self.build) / "python/dht", self.folder / "dht")
        else:
            self.run(["valkey-cli", "--pipe"], "records.puts")
            self.run(["valkey-cli", "HSETEX", first_hash(), *HSETEX])
        for providers in CROWDS:
            self.drive([self.args.build / "bench/.libs/calls"], "crowd", 1, providers, 0)

    def run(self, words: Sequence[object], source: str = os.devnull) -> Work:
        """Runs dht, dhtctl or valkey-cli once, without libtool's script."""
        where = {"dht": ["-S", self.address], "valkey-cli": ["-e", "-h", self.address],
                 "dhtctl": ["-s", f"{self.folder}/{self.address}/control"]}[str(words[0])]
        folder = self.build / ".libs" if self.build else self.args.valkey / "bin"
        command = list(map(str, [folder / str(words[0]), *where, *words[1:]]))
        start = time.monotonic()
        _, status, usage = os.wait4(os.posix_spawn(command[0], command, self.env, file_actions=[
            (os.POSIX_SPAWN_OPEN, 0, source, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
            (os.POSIX_SPAWN_OPEN, 2, "errors", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)]), 0)
        if status != 0:
            sys.exit(f"{' '.join(command)} has failed: {pathlib.Path('errors').read_text()}")
        return Work(1, time.monotonic() - start, usage.ru_utime + usage.ru_stime)

    def drive(self, program: Sequence[object], mode: str, each: int, providers: int,
              seconds: float) -> Work:
        """Runs calls.c or calls.py, with hashes that have so many providers."""
        words = [*program, "dht" if self.build else "valkey", self.address,
                 len(self.servers.addresses), mode, each, providers, seconds]
        with open(f"providers.{providers}", "rb") as hashes:
            said = subprocess.run(list(map(str, words)), env=self.env, stdin=hashes, check=True,
                                  stdout=subprocess.PIPE, timeout=servers.PATIENCE_S).stdout
        return Work(*map(float, said.split()))

    def cost_of(self, work: Work) -> Cost:
        time.sleep(0.01)  # the servers may still be answering
        return Cost(work.wall_s * 1e6 / work.count, work.cpu_s * 1e6 / work.count,
                    self.servers.micros_for_each(round(work.count + work.untimed)))


def source_of(build: pathlib.Path) -> pathlib.Path:
    found: list[str] = re.findall(r"^top_srcdir = (.*)", (build / "Makefile").read_text(), re.M)
    return build / found[0]


def write_inputs() -> None:
    """providers.N has hashes with N providers, in binary. The others are input of commands."""
    def commands(name: str, hashes: Sequence[bytes], rest: Sequence[str]) -> Iterator[bytes]:
        for key in hashes:
            words = [name.encode(), key, *map(str.encode, rest)]
            yield b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(w), w) for w in words)

    rng = random.Random(1)
    known = [rng.randbytes(HASH_BYTES) for _ in range(RECORDS)]
    files = {"providers.1": b"".join(known), "providers.0": rng.randbytes(HASH_BYTES * RECORDS),
             **{f"providers.{count}": rng.randbytes(HASH_BYTES) for count in CROWDS},
             "lines.gets": b"".join(commands("HKEYS", known[:LINES], []))}
    for name, hashes in ("records", known), ("lines", known[:LINES]):
        files[f"{name}.hex"] = "".join(f"{one.hex()}\n" for one in hashes).encode()
        files[f"{name}.puts"] = b"".join(commands("HSETEX", hashes, HSETEX))
    for name, data in files.items():
        pathlib.Path(name).write_bytes(data)


def first_hash() -> str:
    with open("lines.hex") as lines:
        return lines.readline().strip()


# ---- The rows ----

Turn = Callable[[Side], Cost]


def in_c(mode: str, each: int = 1, providers: int = 1) -> Turn:
    return lambda side: side.cost_of(side.drive(
        [side.args.build / "bench/.libs/calls"], mode, each, providers, side.args.seconds))


def in_python(mode: str, each: int = 1, providers: int = 1) -> Turn:
    return lambda side: side.cost_of(side.drive(
        [side.args.valkey / "bin/python", results.TOP / "bench/calls.py"], mode, each, providers,
        side.args.seconds))


def repeated(side: Side, once: Callable[[], Work], count: int = 1) -> Cost:
    """Repeats something that handles `count` hashes, until the turn is over."""
    end = time.monotonic() + side.args.seconds
    runs = [once()]
    while time.monotonic() + runs[-1].wall_s / 2 < end:
        runs.append(once())
    return side.cost_of(Work(len(runs) * count, sum(run.wall_s for run in runs),
                             sum(run.cpu_s for run in runs)))


def command(ours: Sequence[str], theirs: Sequence[str], count: int = 1) -> Turn:
    return lambda side: repeated(
        side, lambda: side.run(ours if side.build else ["valkey-cli", *theirs]), count)


def piped(ours: Sequence[str], theirs: str) -> Turn:
    """theirs: the file that has Valkey's commands."""
    return lambda side: repeated(side, lambda: (
        side.run(ours, "lines.hex") if side.build else side.run(["valkey-cli", "--pipe"], theirs)),
        LINES)


def scrape(side: Side) -> Cost:
    port, request = ((METRICS_PORT, f"GET /metrics HTTP/1.0\r\nHost: {side.address}\r\n\r\n")
                     if side.build else (VALKEY_PORT, "INFO everything\r\nQUIT\r\n"))

    def once() -> Work:
        start, cpu = time.monotonic(), time.process_time()
        with socket.create_connection((side.address, port)) as link:
            link.sendall(request.encode())
            answer = link.makefile("rb").read()
        if len(answer) < 2000:
            sys.exit(f"these are not the metrics: {answer!r}")
        return Work(1, time.monotonic() - start, time.process_time() - cpu)

    return repeated(side, once)


def importing(form: str) -> Turn:
    def turn(side: Side) -> Cost:
        with Side(side.args, side.build, 1) as empty:
            empty.start().servers.micros_for_each(1)
            work = (empty.run(["dhtctl", "import", side.folder / form]) if side.build else
                    empty.run(["valkey-cli", "--pipe"], "records.puts"))
            cost = empty.cost_of(dataclasses.replace(work, count=RECORDS))
        shutil.rmtree(empty.folder)
        return cost

    return turn


def library_rows() -> Iterator[tuple[str, Turn]]:
    yield "libdht: get one", in_c("get")
    yield "libdht: get one that nobody has", in_c("get", providers=0)
    yield "libdht: put one", in_c("put")
    yield "libdht: get 1,000", in_c("get", 1000)
    yield "libdht: put 1,000", in_c("put", 1000)
    yield "libdht: want, from put to waking", in_c("wake")


def rows_of_one_server() -> Iterator[tuple[str, Turn]]:
    yield from library_rows()
    yield "libdht: open, get one, close", in_c("open")
    yield "libdht: event loop, 64 gets", in_c("loop-get", 64)
    yield "libdht: event loop, 64 puts", in_c("loop-put", 64)
    for count in CROWDS:
        yield f"libdht: get {count:,} providers", in_c("get", providers=count)
    yield "libdht: want, has a provider", in_c("want")
    yield f"libdht: want, has {CROWDS[-1]:,} providers", in_c("want", providers=CROWDS[-1])

    yield "Python: import", in_python("import")
    for style in "blocking", "asyncio":
        for each, what in (1, "one"), (1000, "1,000"):
            for verb in "get", "put":
                yield f"Python, {style}: {verb} {what}", in_python(f"{style}-{verb}", each)
    yield "Python, asyncio: 50 tasks get one", in_python("asyncio-tasks", 50)
    for count in CROWDS:
        yield f"Python: get {count:,} providers", in_python("blocking-get", providers=count)

    one = first_hash()
    yield "`dht get HASH`", command(["dht", "get", one], ["HKEYS", one])
    yield "`dht put HASH`", command(["dht", "put", one, *PROVIDER], ["HSETEX", one, *HSETEX])
    for options in "-o plain", "-o table", "-o json", "--one-line -o plain", "--one-line -o json":
        words = f"dht get --stdin {options}"
        yield f"`{words}`", piped(words.split(), "lines.gets")
    for form in "plain", "table", "json":
        words = f"dht put --stdin -o {form}"
        yield f"`{words}`", piped([*words.split(), *PROVIDER], "lines.puts")

    yield "a scrape of the metrics (INFO)", scrape
    for form in FORMS:
        yield f"`dhtctl export`, {form} (SAVE)", command(
            ["dhtctl", "export", "--format", form], ["SAVE"], RECORDS + sum(CROWDS))
    for form in FORMS:
        yield f"`dhtctl import`, {form} (`--pipe`)", importing(form)


def rows_of_three_servers() -> Iterator[tuple[str, Turn]]:
    for name, turn in (*library_rows(),
                       ("libdht: get 1,000 that nobody has", in_c("get", 1000, providers=0)),
                       ("a scrape of the metrics (INFO)", scrape)):
        yield f"{name}, 3 servers", turn


# ---- Measuring ----

def micros(values: Sequence[float]) -> str:
    value = statistics.median(values)
    return f"{value:,.{2 if value < 10 else 1 if value < 100 else 0}f}"


def walls(costs: Sequence[Cost]) -> list[float]:
    return [cost.wall for cost in costs]


def cpus(costs: Sequence[Cost]) -> list[float]:
    return [cost.client + cost.servers for cost in costs]


def figures(costs: Sequence[Cost]) -> list[str]:
    return [micros(column) for column in zip(*map(dataclasses.astuple, costs))]


def ratios(own: Sequence[Cost], theirs: Sequence[Cost]) -> list[str]:
    """Three cells: the ratio of the time, that of the CPU time, and what the latter says."""
    return [results.ratio(walls(theirs), walls(own)), *results.beside(cpus(own), cpus(theirs))]


def worse_in(own: Sequence[Cost], theirs: Sequence[Cost]) -> set[object]:
    return {part for part in (walls, cpus) if results.beside(part(own), part(theirs))[1] == "worse"}


def take_turns(sides: Sequence[Side], turn: Turn) -> list[list[Cost]]:
    for side in sides:
        side.servers.micros_for_each(1)
    return client.take_turns(sides, sides[0].args.rounds, turn)


def measure_row(sides: Sequence[Side], turn: Turn) -> list[str]:
    """sides: this build, Valkey, and perhaps the other build."""
    own, valkey, *others = take_turns(sides, turn)
    cells = [*figures(own), *figures(valkey), *ratios(own, valkey)]
    for other in others:
        *both, verdict = ratios(own, other)
        # Among so many rows, some look worse by chance in each run.
        if suspected := worse_in(own, other):
            is_worse = suspected & worse_in(*take_turns([sides[0], sides[2]], turn))
            verdict = "worse" if is_worse else "the same"
        cells += [*both, verdict]
    return cells


def measure(args: argparse.Namespace, count: int,
            rows: Iterator[tuple[str, Turn]]) -> Iterator[list[str]]:
    chosen = [(name, turn) for name, turn in rows if re.search(args.rows or "", name)]
    if not chosen:
        return
    with contextlib.ExitStack() as stack:
        sides = [stack.enter_context(Side(args, build, count)).start()
                 for build in (args.build, None, *filter(None, [args.against]))]
        for side in sides:
            side.fill()
        servers.settle([side.servers for side in sides])
        for name, turn in chosen:
            yield [name, *measure_row(sides, turn)]


def versions(valkey: pathlib.Path) -> str:
    """From the names of the environment's packages."""
    names = {"valkey-server": "Valkey", "libhiredis": "hiredis", "python": "Python",
             "redis-py": "redis-py"}
    found = dict(path.name.rsplit("-", 2)[:2] for path in valkey.glob("conda-meta/*.json"))
    return ", ".join(f"{name} {found[package]}" for package, name in names.items())


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--build", type=servers.build_folder, required=True)
    parser.add_argument("--valkey", type=lambda text: pathlib.Path(text).resolve(), required=True)
    parser.add_argument("--against", type=servers.build_folder, metavar="BUILD")
    parser.add_argument("--rows", metavar="REGEX", help="only the rows whose names match")
    parser.add_argument("--rounds", type=int, default=results.ROUNDS_MIN)
    parser.add_argument("--seconds", type=float, default=0.1, help="of a turn")
    args = parser.parse_args()
    if args.rounds < results.ROUNDS_MIN:
        parser.error(f"a range takes at least {results.ROUNDS_MIN} rounds")
    return args


def main() -> None:
    args = parse_arguments()
    isolate.enter(args.build, needs_network=True)
    method = METHOD.format(records=RECORDS, lines=LINES, versions=versions(args.valkey),
                           **vars(args))
    table: list[list[str]] = []

    def measured() -> Iterator[list[str]]:
        for count, rows in (1, rows_of_one_server()), (3, rows_of_three_servers()):
            for cells in measure(args, count, rows):
                table.append(cells)
                yield cells

    with tempfile.TemporaryDirectory(prefix="dht-", dir="/var/tmp") as folder:
        os.chdir(folder)
        write_inputs()
        if args.against:
            results.show(TITLES + AGAINST_TITLES, measured(), method + AGAINST.format(
                commit=results.commit_of(args.against), rounds=args.rounds))
        else:
            results.show(TITLES, measured(), method)
        os.chdir("/")
    if not table:
        sys.exit(f"no row's name matches {args.rows}")
    if not args.rows:
        results.write_section("bench-interfaces", "\n".join(
            results.table(TITLES, (cells[:len(TITLES)] for cells in table), method)))
    if args.against:
        worse = "; ".join(cells[0] for cells in table if cells[-1] == "worse")
        print(f"Worse than the other build beyond noise: {worse or 'no row'}")


if __name__ == "__main__":
    main()
