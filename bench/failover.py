#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""How long lookups take while one of three servers is unplugged, and what hedging costs.

    bench/failover.py --build DIR [--against DIR]

LEGEND says what is measured. Needs nftables, and root for a network of its own. Each build takes
under a minute.
"""
from __future__ import annotations

import argparse
import asyncio
import contextlib
import importlib
import json
import math
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable
from typing import Any

import isolate
import results
import servers

LEGEND = """
Three servers run on loopback with the default timeouts, and clients name all three. To unplug the
first one, nftables drops its datagrams. From then on, three lookups start every 10 ms, whether or
not the earlier ones have ended: a miss as a bare LOOKUP to the second server, and a hit and a miss
through one handle of libdht. These two often share a datagram, and then its answer. *Suspect* is
the time in which the second server reports the first as suspect; *before that* is from the
unplugging until then. `dht get` runs {runs} times once the server is reported dead, and its time
includes the start of the program.

The last rows count LOOKUP datagrams while all servers are up: how many more there are than without
hedging. That is one for each lookup, or for `--stdin` as many as with one server named."""

ROWS = {
    "miss suspect": "a miss at a live server, while the other is suspect: p99, ms",
    "hit suspect": "a hit through libdht then: p99, ms",
    "get": "`dht get` whose first server is the dead one: the slowest, ms",
    "miss before": "a miss at a live server, before that: p99, ms",
    "hit before": "a hit through libdht, before that: p99, ms",
    "hit slowest": "a hit through libdht, in the whole time: the slowest, ms",
    "single": "healthy, 20,000 lookups through libdht one by one: more datagrams, %",
    "runs": "healthy, 200 runs of `dht get`: more datagrams, %",
    "bulk": "healthy, 500,000 hashes to `dht get --stdin`: more datagrams, %",
}
GET_RUNS = 10
STEP_S = 0.01
LOST_S = 5  # a bare LOOKUP is not repeated, and counts with this time if it is lost
HIT = "ab" * 32
LOOKUP = 16

Samples = list[tuple[float, float]]  # when a lookup began, and how long it took


def set_rules(*rules: str) -> None:
    body = "".join(f"{rule}\n" for rule in rules)
    subprocess.run(["nft", "-f", "-"], text=True, check=True, input=(
        "flush ruleset\ntable ip bench {\nchain in {\ntype filter hook input priority 0\n"
        f"{body}}}\n}}\n"))


def lookups_sent(work: Callable[[], object]) -> int:
    set_rules(f"udp dport 8470 @th,64,8 {LOOKUP} counter")
    work()
    return int(re.findall(r"packets (\d+)", servers.output_of("nft", "list", "ruleset"))[0])


def p99_ms(samples: Samples, start: float, end: float) -> float:
    times = sorted(took for began, took in samples if start <= began < end)
    return 1000 * times[math.ceil(len(times) * 0.99) - 1]


class Trial:
    """One build's cluster and clients. This process has loaded that build's libdht."""

    def __init__(self, build: pathlib.Path, cluster: servers.Dhtd) -> None:
        self.build, self.cluster = build, cluster
        self.named = ",".join(cluster.addresses)
        self.module: Any = importlib.import_module("dht")

    def dht(self, named: str, *words: str, stdin: str = "") -> float:
        """Runs the program, and returns how long it took."""
        began = time.monotonic()
        run = subprocess.run([self.build / ".libs/dht", "-S", named, *words], input=stdin,
                             stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                             check=False)
        if run.returncode != 0:
            raise RuntimeError(run.stderr)
        return time.monotonic() - began

    def healthy(self) -> dict[str, float]:
        many = f"{HIT}\n" * 500_000
        with self.module.Client(self.named) as client:
            single = lookups_sent(lambda: [client.get(HIT) for _ in range(20_000)])
        runs = lookups_sent(lambda: [self.dht(self.named, "get", HIT) for _ in range(200)])
        hedged, plain = (lookups_sent(lambda: self.dht(named, "get", "--stdin", stdin=many))
                         for named in (self.named, self.cluster.addresses[0]))
        return {name: 100 * (sent / least - 1) for name, sent, least in (
            ("single", single, 20_000), ("runs", runs, 200), ("bulk", hedged, plain))}

    def await_state(self, *states: str) -> float:
        """Waits until the second server reports one of these states for the first."""
        first, second = self.cluster.addresses[:2]
        for _ in range(600):
            peers = json.loads(self.cluster.control(self.build, second, "peers", "-o", "json"))
            if any(one["address"] == first and one["state"] in states for one in peers["peers"]):
                return time.monotonic()
            time.sleep(0.1)
        raise RuntimeError(f"the unplugged server is never {states[0]}")

    async def bare_miss(self) -> None:
        body = os.urandom(8) + bytes(6) + bytes([1, 32]) + os.urandom(32)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as one:
            one.setblocking(False)
            one.connect((self.cluster.addresses[1], 8470))
            one.send(bytes([LOOKUP, 0, len(body)]) + body)
            try:
                await asyncio.wait_for(asyncio.get_running_loop().sock_recv(one, 2048), LOST_S)
            except asyncio.TimeoutError:
                pass

    async def unplugged(self) -> dict[str, float]:
        async def timed(samples: Samples, call: Awaitable[object]) -> None:
            began = time.monotonic()
            await call
            samples.append((began, time.monotonic() - began))

        async def hit() -> None:
            if not await client.get(HIT):
                raise RuntimeError("a hash that was announced is not found")

        misses: Samples = []
        hits: Samples = []
        calls: list[asyncio.Future[Any]] = []
        async with self.module.AsyncClient(self.named) as client:
            await hit()
            set_rules(*(f"ip {end} {self.cluster.addresses[0]} drop" for end in ("saddr", "daddr")))
            states = asyncio.ensure_future(asyncio.to_thread(
                lambda: (self.await_state("suspect", "dead"), self.await_state("dead"))))
            while not states.done():
                calls += map(asyncio.ensure_future, (
                    timed(misses, self.bare_miss()), timed(hits, hit()),
                    client.get(os.urandom(32))))
                await asyncio.sleep(STEP_S)
            await asyncio.gather(*calls)
        suspect, dead = states.result()
        return {"miss suspect": p99_ms(misses, suspect, dead),
                "hit suspect": p99_ms(hits, suspect, dead),
                "miss before": p99_ms(misses, 0, suspect),
                "hit before": p99_ms(hits, 0, suspect),
                "hit slowest": 1000 * max(took for _, took in hits),
                "get": 1000 * max(self.dht(self.named, "get", HIT) for _ in range(GET_RUNS))}


def measure(build: pathlib.Path) -> None:
    """Prints the figures of one build as JSON."""
    isolate.enter(build, needs_network=True)
    with tempfile.TemporaryDirectory(prefix="dht-") as folder, \
            servers.Dhtd(build, pathlib.Path(folder), 3) as cluster:
        cluster.serve(build, 0, stores=True)
        trial = Trial(build, cluster)
        trial.dht(trial.named, "put", HIT, "--ip", "192.0.2.7")
        print(json.dumps({**trial.healthy(), **asyncio.run(trial.unplugged())}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=pathlib.Path, required=True)
    parser.add_argument("--against", type=pathlib.Path, metavar="BUILD")
    parser.add_argument("--measure", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.measure:
        measure(args.build)
        return
    builds = [one.resolve() for one in (args.build, args.against) if one]
    figures = [json.loads(subprocess.run(
        [sys.executable, "-B", __file__, "--measure", "--build", build], stdout=subprocess.PIPE,
        env={**os.environ, "LD_LIBRARY_PATH": str(build / ".libs"),
             "PYTHONPATH": str(results.TOP / "python")}, check=True).stdout) for build in builds]
    rows = [[title, *(f"{one[name]:,.{2 if title.endswith('%') else 1}f}" for one in figures)]
            for name, title in ROWS.items()]
    results.show(["", "this build"], (row[:2] for row in rows), LEGEND.format(runs=GET_RUNS))
    if args.against:
        with contextlib.redirect_stdout(sys.stderr):  # which does not go into RESULTS.md
            results.show(["", "this build", "the other"], rows,
                         f"The other build is commit {results.commit_of(builds[1])}.")


if __name__ == "__main__":
    main()
