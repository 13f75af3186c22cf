#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""How long dht machines and the list of channels take with 1,000 simulated machines.

It needs root. It fails if an answer is wrong, or if a median exceeds its limit.
"""
import argparse
import hashlib
import ipaddress
import json
import os
import pathlib
import resource
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import links
import results
from links import DIRECTORY, NETWORK, Bench

import lab  # isort: skip (links has put the harness on the path)
import raw
from channels import FOLLOWER, HOLDER, Signer
from testbed import PORT

HERE = pathlib.Path(__file__).resolve().parent
MACHINES, DEAD = 1000, 20
LIMITS_S = {3: 2, 10: 5}  # by the number of channels
DEAD_LIMIT_S = 2
SIMULATED, VOID = "10.48.0.0/22", "10.48.4.0/24"
ALL_MACHINES, ALL_FOLLOWERS = (
    hashlib.sha256(bytes(32) + struct.pack(">BI", 16, number)).hexdigest()[:48]
    for number in (0, 1))
METHOD = f"""Seconds, as the median of the runs. One dht share follows all channels, and
answers over TLS at the addresses of {MACHINES} machines, so it shares the CPUs with the command.
Each of the {DEAD} dead machines has followed another channel, and its packets vanish. Half of them
have just died, and half some minutes ago, because dht waits for these two groups in turn."""


def cpu_s() -> float:
    """The CPU time of the commands that have ended."""
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class Fleet:
    def __init__(self, bed: Bench, rounds: int) -> None:
        bed.make_key()
        self.host, self.viewer = bed.machines(2)
        self.host.space.run("ip", "route", "add", "local", SIMULATED, "dev", "lo")
        self.viewer.space.run("ip", "route", "add", "10.48.0.0/16", "via", self.host.ip)
        self.host.space.run("sh", "-c", "echo 0 > /proc/sys/net/ipv4/ip_forward")
        bed.share([self.host], listen=[f"0.0.0.0:{PORT}"])
        bed.share([self.viewer])
        self.directory = self.host.space.call(lab.Client, DIRECTORY)
        self.others = [str(ip) for ip in ipaddress.ip_network(SIMULATED).hosts()][:MACHINES - 2]
        self.announce(self.others, ALL_MACHINES, ALL_FOLLOWERS)
        self.channels, self.rounds = 0, rounds

    def announce(self, machines: Iterable[str], *keys: str) -> None:
        replies = self.directory.ask_all(
            raw.announce(raw.txid(), [bytes.fromhex(key) for key in keys], ip, PORT)
            for ip in machines)
        assert {reply[0] for reply in replies} == {raw.DONE}

    @staticmethod
    def publish(machine: links.Host, signer: Any, *options: str) -> None:
        (machine.shared / "source").mkdir(exist_ok=True)
        (machine.shared / "source/file").write_text("1")
        process = machine.start("publish", signer.channel, "files/source", "--first", *options,
                                "--signing-key", signer.save(machine.home / signer.id.hex()))
        assert process.wait() == 0, process.said()

    def add_channel(self) -> None:
        signer = Signer(f"app{self.channels}")
        self.host.start("follow", signer.channel, f"files/app{self.channels}")
        self.publish(self.host, signer, "--wait", "1m")
        self.announce(self.others, signer.key(0, FOLLOWER), signer.key(0, HOLDER))
        self.channels += 1

    def add_dead(self) -> None:
        for number, ip in enumerate(map(str, list(ipaddress.ip_network(VOID).hosts())[:DEAD])):
            signer = Signer(f"dead{number}")
            self.publish(self.viewer, signer)
            self.announce([ip], signer.key(0, FOLLOWER), signer.key(0, HOLDER), ALL_FOLLOWERS,
                          *[ALL_MACHINES] * (number % 2))

    def run(self, command: str) -> tuple[float, Any]:
        began, before = time.monotonic(), cpu_s()
        process = self.viewer.start("-o", "json", command, "--neighbours", NETWORK, "--neighbours",
                                    "10.48.0.0/16", stdout=subprocess.PIPE)
        text = process.communicate()[0]
        took = time.monotonic() - began
        print(f"dht {command}: {took:.2f} s, {cpu_s() - before:.2f} s of CPU time", file=sys.stderr)
        return took, json.loads(text)

    def measure(self, dead: int, faults: list[str]) -> list[float]:
        """Returns the medians of dht machines and dht progress."""
        runs = [(self.run("machines"), self.run("progress")) for _ in range(self.rounds)]
        for (_, machines), (_, channels) in runs:
            found = (sum("version" in row for row in machines["machines"]),
                     sum("reason" in row for row in machines["machines"]),
                     sum(row["complete"] for row in channels["channels"]),
                     sum(row["unknown"] for row in channels["channels"]))
            if found != (MACHINES, dead, self.channels * (MACHINES - 1), dead):
                faults.append(f"answered, silent, complete and unknown are {found}")
        return [statistics.median(seconds for seconds, _ in column) for column in zip(*runs)]


def rows(fleet: Fleet, faults: list[str]) -> Iterator[Sequence[object]]:
    def row(title: str, times: Sequence[float], limit: float) -> Sequence[object]:
        if max(times) > limit:
            faults.append(f"{title}: over {limit} s")
        return title, *(f"{one:.2f}" for one in times), limit

    for count, limit in LIMITS_S.items():
        while fleet.channels < count:
            fleet.add_channel()
        times = fleet.measure(0, faults)
        yield row(f"{count} channels", times, limit)
    fleet.add_dead()
    added = [now - was for now, was in zip(fleet.measure(DEAD, faults), times)]
    yield row(f"added by {DEAD} dead machines", added, DEAD_LIMIT_S)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("it needs root")
    if not args.inside:
        links.run_case([sys.executable, "-B", str(HERE / "fleet_lists.py"), "--inside",
                        f"--rounds={args.rounds}"], args.build, None)
        return
    faults: list[str] = []
    results.show((f"{MACHINES:,} machines", "dht machines", "dht progress", "limit"),
                 rows(Fleet(Bench(args.build, 0, 0, True), args.rounds), faults), METHOD)
    sys.exit("\n".join(faults) or 0)


main()
