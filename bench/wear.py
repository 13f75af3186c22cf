#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""How much a server writes to its disk while its records are renewed.

    bench/wear.py [--records N,…] [--servers N,…] [--compactions N] [--against BUILD]
"""
from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import isolate
import results
import statefile  # isolate.py has put its folder into the path

CHANGED = 54  # the bytes of a record in the file
SPEED = 18  # times as fast as with the defaults
TTL_S, INTERVAL_MS = 1800 // SPEED, 1000 // SPEED
RENEWED_EVERY_S = 0.9 * 1800
PATIENCE_S = 20 * TTL_S
METHOD = f"""libdht keeps the records announced with the calls that `dht share` makes. The lifetime
of 30 minutes and `storage.interval` are both divided by {SPEED}, so each write has as many renewals
as with the defaults. After two compactions to settle, the bytes are counted by `wchar` over
{{compactions}} more. A renewal changes {CHANGED} bytes. The size of the file is that before and
after those compactions. Of three servers, the one that writes most is shown."""


@dataclasses.dataclass
class Sample:
    written: int
    renewals: int
    size: int


class Server:
    def __init__(self, build: pathlib.Path, folder: pathlib.Path, ip: str, seeds: list[str]):
        self.build, self.folder = build, folder / ip
        self.folder.mkdir()
        (self.folder / "dht.conf").write_text(
            f'listen: {{ address = "{ip}"; workers = 1; }};\n'
            f'storage: {{ path = "{self.folder}"; interval = "{INTERVAL_MS}ms"; }};\n'
            f'control: {{ socket = "{self.folder}/control"; admin_group = ""; }};\n'
            f'cluster: {{ seeds = {json.dumps(seeds)}; }};\n')
        self.command = [build / "dhtd", "-c", self.folder / "dht.conf"]
        self.pid = 0

    def control(self, *words: str) -> str:
        return subprocess.run([self.build / "dhtctl", "-s", self.folder / "control", *words],
                              stdout=subprocess.PIPE, text=True, check=True).stdout

    def sample(self) -> Sample:
        text = pathlib.Path(f"/proc/{self.pid}/io").read_text()
        events = json.loads(self.control("-o", "json", "stats"))["events"]
        return Sample(int(re.findall(r"wchar: (\d+)", text)[0]), events["recordsRefreshed"],
                      (self.folder / "state").stat().st_size)

    def await_compactions(self, count: int) -> None:
        """One is over when the journal has none of the pages that it had after the last one."""
        until = time.monotonic() + PATIENCE_S
        now = statefile.pages(self.folder / "state")
        for _ in range(count):
            end = now.oldest + now.journal
            while now.oldest < end:
                if time.monotonic() > until:
                    sys.exit(f"{self.folder.name} does not compact its journal")
                time.sleep(0.2)
                now = statefile.pages(self.folder / "state")

    def measure(self, compactions: int) -> tuple[Sample, Sample]:
        time.sleep(TTL_S)  # the first renewals come early, to spread the later ones out
        self.await_compactions(2)
        first = self.sample()
        self.await_compactions(compactions)
        return first, self.sample()


@contextlib.contextmanager
def running(*words: object) -> Iterator[int]:
    with subprocess.Popen(list(map(str, words)), stderr=subprocess.DEVNULL) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def row_of(args: argparse.Namespace, folder: pathlib.Path, number: int, records: int,
           count: int) -> list[object]:
    ips = [f"127.81.{number}.{i + 1}" for i in range(count)]
    servers = [Server(args.against or args.build, folder, ip, ips * (count > 1)) for ip in ips]
    with contextlib.ExitStack() as stack:
        for server in servers:
            server.pid = stack.enter_context(running(*server.command))
        for server in servers:
            server.control("wait", "--members", str(count), "--healthy")
        stack.enter_context(running(args.build / "bench/renew", ",".join(ips), records, TTL_S))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            samples = list(pool.map(Server.measure, servers, [args.compactions] * count))
    ratio, before, after = max(
        ((last.written - first.written) / (last.renewals - first.renewals) / CHANGED, first.size,
         last.size) for first, last in samples)
    each_day = records * CHANGED * 86400 / RENEWED_EVERY_S / 1e9
    return [f"{records:,}", count, f"{each_day:.2f}", f"{each_day * ratio:.1f}", f"**{ratio:.1f}**",
            f"{before / 1e6:.0f}", f"{after / 1e6:.0f}"]


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(",")]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=pathlib.Path, default=results.TOP / "build")
    parser.add_argument("--against", type=pathlib.Path, help="measure this build's dhtd instead")
    parser.add_argument("--records", type=numbers, default=[100_000, 1_000_000])
    parser.add_argument("--servers", type=numbers, default=[1, 3])
    parser.add_argument("--compactions", type=int, default=3)
    args = parser.parse_args()
    isolate.enter(args.build)
    cases = [(records, count) for records in args.records for count in args.servers]
    # The cases run side by side, because only bytes are counted.
    with tempfile.TemporaryDirectory(prefix="dht-bench-") as name, \
            concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        rows = [pool.submit(row_of, args, pathlib.Path(name), number, *case)
                for number, case in enumerate(cases)]
        results.show(["records", "servers", "changed, GB a day", "written", "ratio",
                      "the file before, MB", "after"], (row.result() for row in rows),
                     METHOD.format(compactions=args.compactions))


main()
