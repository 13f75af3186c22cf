# SPDX-License-Identifier: BSD-2-Clause
"""What the command-line programs cost in bulk, beside those of another build. These are the rows
stdin and export of run.py, whose CLIENT_METHOD says how they are measured.
"""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import pathlib
import random
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import TypeVar

HASH_BYTES = 20
S = TypeVar("S")
T = TypeVar("T")


@dataclasses.dataclass(frozen=True)
class Figure:
    """One row of results. Less is better."""

    what: str
    micros: list[list[float]]  # for each build, and each of its rounds: µs for each hash
    grown: list[float]  # for each build: bytes of memory for each hash; empty: not measured


@dataclasses.dataclass(frozen=True)
class Cost:
    cpu_s: float
    peak_bytes: int


def cost_of(pid: int) -> Cost:
    """What a process that is still there has used, with all its threads."""
    folder = pathlib.Path(f"/proc/{pid}")
    cpu_ns = sum(int(task.read_text().split()[0]) for task in folder.glob("task/*/schedstat"))
    status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
    return Cost(cpu_ns / 1e9, int(status["VmHWM"].split()[0]) * 1024)


class Bench:
    """One build's programs, and a dhtd of that build."""

    def __init__(self, build: pathlib.Path, folder: pathlib.Path, address: str) -> None:
        self.build, self.folder, self.address = build.resolve(), folder, address
        # The programs themselves, without libtool's scripts.
        self.programs = self.build / ".libs"
        self.env = {"HOME": str(folder), "DHT_SERVER": address,
                    "LD_LIBRARY_PATH": str(self.programs)}
        self.control = folder / f"{address}.control"
        self.server_pid = 0

    @contextlib.contextmanager
    def serving(self, records: int) -> Iterator[Bench]:
        conf = self.folder / f"{self.address}.conf"
        conf.write_text(f'listen: {{ address = "{self.address}"; workers = 1; }};\n'
                        f'storage: {{ mode = "off"; }};\n'
                        f'records: {{ max_records = {2 * records}; }};\n'
                        f'control: {{ socket = "{self.control}"; admin_group = ""; }};\n')
        with subprocess.Popen([self.build / "dhtd", "-c", conf],
                              stderr=subprocess.DEVNULL) as server:
            try:
                self.server_pid = server.pid
                self.run(["dhtctl", "-s", str(self.control), "wait"])
                yield self
            finally:
                server.terminate()

    def run(self, words: Sequence[str], lines: pathlib.Path = pathlib.Path(os.devnull)) -> Cost:
        """Runs a program under GNU time: a child of Python would inherit Python's peak."""
        with lines.open() as stdin, subprocess.Popen(
                ["/usr/bin/time", "-f", "%M", str(self.programs / words[0]), *words[1:]],
                env=self.env, stdin=stdin, stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE) as process:
            assert process.stderr
            said = process.stderr.read().decode()
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise RuntimeError(f"{' '.join(words)} has failed: {said}")
        return Cost(usage.ru_utime + usage.ru_stime, int(said.split()[-1]) * 1024)

    def put(self, lines: pathlib.Path) -> Cost:
        return self.run(["dht", "put", "--stdin", "--port", "80"], lines)

    def get(self, lines: pathlib.Path) -> Cost:
        return self.run(["dht", "get", "--stdin"], lines)

    def keep(self, lines: pathlib.Path) -> Cost:
        """dht put --keep, until it has printed a row for each line."""
        left = lines.stat().st_size // (2 * HASH_BYTES + 1)
        with lines.open() as stdin, subprocess.Popen(
                [str(self.programs / "dht"), "put", "--stdin", "--port", "80", "--keep"],
                env=self.env, stdin=stdin, stdout=subprocess.PIPE) as process:
            try:
                assert process.stdout
                while left > 0:
                    rows = os.read(process.stdout.fileno(), 1 << 20)
                    if not rows:
                        raise RuntimeError("dht put --keep has ended")
                    left -= rows.count(b"\n")
                return cost_of(process.pid)
            finally:
                process.kill()

    def export(self) -> tuple[float, float]:
        """The CPU seconds of dhtctl, and those of dhtd meanwhile."""
        before = cost_of(self.server_pid)
        client = self.run(["dhtctl", "-s", str(self.control), "export"])
        return client.cpu_s, cost_of(self.server_pid).cpu_s - before.cpu_s


def write_hashes(path: pathlib.Path, count: int) -> pathlib.Path:
    """A shorter file is the start of a longer one."""
    rng = random.Random(1)
    with path.open("w") as file:
        file.writelines(f"{rng.randbytes(HASH_BYTES).hex()}\n" for _ in range(count))
    return path


@contextlib.contextmanager
def benches(build: pathlib.Path, baseline: pathlib.Path | None,
            records: int) -> Iterator[list[Bench]]:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="dht-")))
        network = f"127.78.{os.getpid() % 256}"
        yield [stack.enter_context(Bench(one, folder, f"{network}.{i + 1}").serving(records))
               for i, one in enumerate([build, baseline] if baseline else [build])]


def take_turns(both: Sequence[S], rounds: int, run: Callable[[S], T]) -> list[list[T]]:
    """The results of each contender. They go first in turns."""
    found: list[list[T]] = [[] for _ in both]
    for number in range(rounds):
        for one, own in list(zip(both, found))[::-1 if number % 2 else 1]:
            own.append(run(one))
    return found


def stdin_figures(build: pathlib.Path, baseline: pathlib.Path | None, hashes: int,
                  rounds: int) -> Iterator[Figure]:
    """Time and memory for each hash of dht put --stdin, get --stdin and put --stdin --keep."""
    commands: dict[str, Callable[..., Cost]] = {
        "`dht put --stdin`": Bench.put, "`dht get --stdin`": Bench.get,
        "`dht put --stdin --keep`": Bench.keep}
    with benches(build, baseline, hashes) as both:
        many = write_hashes(both[0].folder / "many", hashes)
        few = write_hashes(both[0].folder / "few", hashes // 4)
        for what, command in commands.items():
            costs = take_turns(both, rounds, functools.partial(command, lines=many))
            yield Figure(what, [[cost.cpu_s * 1e6 / hashes for cost in own] for own in costs],
                         [max(own[0].peak_bytes - command(one, few).peak_bytes, 0) /
                          (hashes - hashes // 4) for one, own in zip(both, costs)])


def export_figures(build: pathlib.Path, baseline: pathlib.Path | None, hashes: int,
                   rounds: int) -> Iterator[Figure]:
    """Time for each record of dhtctl export as NDJSON: in dhtctl, and in dhtd."""
    with benches(build, baseline, hashes) as both:
        lines = write_hashes(both[0].folder / "many", hashes)
        for one in both:
            one.put(lines)
        costs = take_turns(both, rounds, Bench.export)
    for part, what in enumerate(["`dhtctl export`", "dhtd during an export"]):
        yield Figure(what, [[cost[part] * 1e6 / hashes for cost in own] for own in costs], [])
