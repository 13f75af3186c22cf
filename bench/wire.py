#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What a gigabyte costs when the network is no limit: dht beside curl, which verifies nothing.

    bench/wire.py [--gigabytes N] [--rounds N] [--against BUILD] [CASE ...]

It needs root, and Debian's iproute2, curl, nginx-light, openssl and time. The machines are those of
links.py without their rate limits. The cases update, tree, guest and release are in keyed.py, and
compare dht with a share key and without. The legend below each table has its method.
"""
import argparse
import dataclasses
import hashlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

import keyed
import links
import results
from links import Bench, Host

HERE = pathlib.Path(__file__).resolve().parent
BLOCK = 10**6
FAR_MS = 30
EACH = 30 * 10**6  # bytes per second for a connection, where they are limited
AFTER_S = 1  # what the services do with a new file counts too
FETCH = "dht-share fetch"
LEGEND = """
The machines are network namespaces on one host, so they share its CPUs. The file has {size:g} GB.
Files are in memory (tmpfs), except in the row for the disk. dht fetches into a shared folder. The
two commands of a row take turns, {rounds} times. Each figure is the median, and each ratio the
median of the rounds' ratios. GB/s is the size over the longest wait. CPU is the time of all CPUs,
with both ends and the kernel, until {after} s after the end, for each GB that arrives. The complete
partial file is in the page cache, and its time includes the lookup and the table. In the rows
with a delay, curl loads four quarters, and a Python thread delays the packets. Just before each
command, as much memory as it needs is written and freed. In the rows on hashing, the files have
that size together, openssl runs once for each file on all CPUs, and dht share is timed until it has
announced them.
"""


@dataclasses.dataclass
class Run:
    bed: Bench
    rounds: int
    notes: list[str] = dataclasses.field(default_factory=list)

    def machines(self, count: int, files: int = 1, size: int = 0,
                 nginx: str = "") -> tuple[list[Host], list[str]]:
        """An origin with that many files and `count` others, all sharing; and the files' hashes."""
        machines, names = self.bed.machines(count + 1), []
        for i in range(files):
            digest = hashlib.sha256()
            with open(machines[0].shared / f"f{i}", "wb") as file:
                for _ in range((size or self.bed.size) // files // BLOCK):
                    data = os.urandom(BLOCK)
                    file.write(data)
                    digest.update(data)
            names.append(digest.hexdigest())
        machines[0].start_nginx(nginx)
        self.bed.share(machines)
        return machines, names

    def once(self, machines: Sequence[Host], line: str, before: str) -> tuple[float, float]:
        """Runs a line of shell on each machine. Returns GB/s, and CPU seconds for each GB."""
        for one in machines:
            one.spawn("sh", "-ec", f"rm -rf files/* plain; mkdir plain; {before}; sync -f .").wait()
        time.sleep(AFTER_S / 2)
        links.warm_memory(self.bed.size * len(machines))
        busy, start = busy_seconds(), time.monotonic()
        for one, process in [(one, one.spawn("sh", "-ec", line)) for one in machines]:
            if process.wait() != 0:
                raise SystemExit(f"{line} has failed: {one.said()[-999:]}")
        seconds = time.monotonic() - start
        time.sleep(AFTER_S)
        gigabytes = self.bed.size / 1e9
        return gigabytes / seconds, (busy_seconds() - busy) / len(machines) / gigabytes

    def row(self, title: str, machines: Sequence[Host], names: Sequence[str], ours: str,
            other: tuple[str, str], before: str = ":") -> float:
        """other: the name and the line of the command to compare with. Returns the lowest ratio of
        speed."""
        rounds = []
        for _ in range(self.rounds):
            theirs, own = self.once(machines, other[1], before), self.once(machines, ours, before)
            rounds.append((*own, *theirs))
        for one in machines:
            if [links.hash_of(one.shared / f"f{i}") for i in range(len(names))] != list(names):
                raise SystemExit(f"{title}: {one.name} has wrong contents")
        columns = speeds, cpus, other_speeds, other_cpus = list(zip(*rounds))
        cells = [*(f"{statistics.median(column):.2f}" for column in columns),
                 results.ratio(speeds, other_speeds), results.ratio(cpus, other_cpus)]
        print("| " + " | ".join([title, *cells[:2], other[0], *cells[2:]]) + " |", flush=True)
        return min(this / that for this, that in zip(speeds, other_speeds))


def busy_seconds() -> float:
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text().split()[1:8]]
    return (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")


def curl(origin: Host, files: int = 1) -> str:
    return f"curl -fsS -o 'plain/f#1' '{origin.ip}/f[0-{files - 1}]'"


def one_file(run: Run) -> None:
    (origin, machine), names = run.machines(1)
    fetch = f"{FETCH} {names[0]} -o files/f0"
    run.row("one file", [machine], names, fetch, ("curl", curl(origin)))
    part = f"files/{names[0]}.part"
    run.row("verifying a complete partial file", [machine], names, fetch,
            ("openssl dgst", f"openssl dgst -sha256 {part}"), f"cp {origin.shared}/f0 {part}")
    for table in origin.home.glob(".cache/dht/hashes.pieces/*"):
        table.unlink()
    run.row("one file without a table", [machine], names, fetch, ("curl", curl(origin)))


def key(run: Run) -> None:
    """nginx gets the cipher that dht uses."""
    run.bed.make_key()
    pem = pathlib.Path("tls.pem").resolve()
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web",
                    "-keyout", pem, "-out", pem], check=True, capture_output=True)
    (origin, machine), names = run.machines(
        1, nginx=f"listen 443 ssl; ssl_certificate {pem}; ssl_certificate_key {pem}; "
        "ssl_protocols TLSv1.3; ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256;")
    run.row("one file, with a share key", [machine], names, f"{FETCH} {names[0]} -o files/f0",
            ("curl by TLS", f"curl -fsSk -o plain/f0 https://{origin.ip}/f0"))


def shards(run: Run) -> None:
    (origin, machine), names = run.machines(1, 8)
    (machine.home / "list").write_text("".join(f"{one}  f{i}\n" for i, one in enumerate(names)))
    run.row("a list of 8 files", [machine], names, f"{FETCH} --list list -o files",
            ("curl", curl(origin, 8)))


def three(run: Run) -> None:
    (origin, *rest), names = run.machines(3)
    run.row("three machines at once", rest, names, f"{FETCH} {names[0]} -o files/f0",
            ("curl", curl(origin)))


def hashing(run: Run) -> None:
    """What an origin does before a rollout can begin. Each run starts without a hash cache."""
    machine, = run.bed.machines(1)
    openssl = ("openssl dgst", "ls new/* | xargs -n1 -P$(nproc) openssl dgst -sha256")
    share = (f"dht-share share --to {links.NETWORK} --listen {machine.at} new > plain/out & "
             "grep -q sharing plain/out; kill $!")
    (machine.home / "new").mkdir()
    for count, files in ((1, "one file"), (3, "3 files"), (8, "8 files")):
        for i in range(count):
            with open(machine.home / "new" / f"f{i}", "wb") as file:
                file.writelines(os.urandom(BLOCK) for _ in range(run.bed.size // count // BLOCK))
        for name, line in (("index", "dht index new --save plain/list"), ("share", share)):
            run.row(f"dht {name} hashes {files}", [machine], [], line, openssl,
                    "rm -rf .cache; mkfifo plain/out")


def far(run: Run) -> None:
    """The first limit is the default of Linux."""
    (origin, machine), names = run.machines(1)
    wire = run.bed.wire
    links.far_bridge(wire.hub, "far", FAR_MS / 2000, is_fast=True)
    wire.hub.batch([f"link set {wire.ports[machine.space]} master far"])
    step = run.bed.size // 4
    four = "curl --parallel --parallel-immediate " + " --next ".join(
        f"-fsS -r {i * step}-{(i + 1) * step - 1} -o plain/{i} {origin.ip}/f0" for i in range(4))
    for name, most in (("4 MiB", 4 << 20), ("32 MiB", 32 << 20)):
        for one in (origin, machine):
            one.spawn("sysctl", "-q", f"net.ipv4.tcp_wmem=4096 16384 {most}",
                      f"net.ipv4.tcp_rmem=4096 131072 {2 * most}").wait()
        lowest = run.row(f"one file, {FAR_MS} ms away, tcp_wmem {name}", [machine], names,
                         f"{FETCH} {names[0]} -o files/f0", ("curl, 4 at once", four))
        (machine.shared / "f0").unlink()
        run.notes.append(f"{FAR_MS} ms away, with {name}: the worst round has a ratio of "
                         f"{lowest:.2f}, and the peak memory is {peak_of(machine, names[0])}.")


def disk(run: Run) -> None:
    (origin, machine), names = run.machines(1)
    run.row("one file, to a disk", [machine], names, f"{FETCH} {names[0]} -o files/f0",
            ("curl, sync", f"{curl(origin)}; sync plain/f0"))


def peak_of(machine: Host, *arguments: str) -> str:
    """The peak memory of a fetch."""
    if machine.spawn("time", "-f", "%M", "-o", "peak", *FETCH.split(), *arguments, "-o",
                     "files/f0").wait() != 0:
        raise SystemExit(machine.said()[-999:])
    return f"{int((machine.home / 'peak').read_text()) * 1024 / 1e6:.0f} MB"


def disk_memory(run: Run) -> None:
    peaks = []
    for size in (run.bed.size, 10 * run.bed.size):
        (origin, machine), names = run.machines(1, size=size)
        peaks.append(f"{peak_of(machine, names[0])} for {size / 1e9:g} GB")
        for one in (origin, machine):
            (one.shared / "f0").unlink()
    run.notes.append(f"Peak memory (RSS) of a fetch: {', '.join(peaks)}.")


def disk_ranges(run: Run) -> None:
    """The origin's file is sparse, and no machine shares it."""
    size, zeros, digest = 10 * run.bed.size, bytes(BLOCK), hashlib.sha256()
    origin, machine = run.bed.machines(2)
    with open(origin.shared / "f0", "wb") as file:
        file.truncate(size)
    for _ in range(size // BLOCK):
        digest.update(zeros)
    origin.start_nginx(f"limit_rate {EACH};")
    start = time.monotonic()
    peak = peak_of(machine, digest.hexdigest(), "--from", f"http://{origin.ip}/f0")
    run.notes.append(f"From a URL, at {size / (time.monotonic() - start) / EACH:.1f} times the "
                     f"{EACH / 1e6:g} MB/s that a connection gets: {peak} for {size / 1e9:g} GB.")


CASES: dict[str, Callable[[Run], None]] = {
    case.__name__: case
    for case in (one_file, key, shards, three, hashing, far, disk, disk_memory, disk_ranges)}


def notes_of(folder: pathlib.Path, build: pathlib.Path) -> pathlib.Path:
    """The file in which the cases collect their notes on this build."""
    return folder / str(build.resolve()).replace("/", "-")


def show(cases: Sequence[str], args: argparse.Namespace) -> None:
    print("| | GB/s | CPU s/GB | beside | GB/s | CPU s/GB | ratio of speed | ratio of CPU |\n"
          "| --- | --- | --- | --- | --- | --- | --- | --- |", flush=True)
    with tempfile.TemporaryDirectory() as notes:
        for name in cases:
            links.run_case([sys.executable, "-B", str(HERE / "wire.py"), name, f"--notes={notes}",
                            f"--gigabytes={args.gigabytes}", f"--rounds={args.rounds}"],
                           args.build, args.against)
        print(LEGEND.format(size=args.gigabytes, rounds=args.rounds, after=AFTER_S))
        print(notes_of(pathlib.Path(notes), args.build).read_text(), end="")
        if args.against:
            for line in notes_of(pathlib.Path(notes), args.against).read_text().splitlines():
                print("the other build:", line, file=sys.stderr)


def main() -> None:
    known = [*CASES, *keyed.CASES]
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(known))
    parser.add_argument("--gigabytes", type=float, default=1)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    parser.add_argument("--against", type=pathlib.Path, help="another build, to take turns with")
    parser.add_argument("--notes", type=pathlib.Path, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if set(args.cases) - set(known) or os.geteuid() != 0:
        parser.error(f"it needs root, and the cases are: {', '.join(known)}")
    if args.notes:  # in the namespaces of one case
        in_memory = not args.cases[0].startswith("disk")
        run = Run(Bench(args.build, int(args.gigabytes * 1e9), 0, in_memory), args.rounds)
        CASES[args.cases[0]](run)
        with open(notes_of(args.notes, args.build), "a", encoding="utf-8") as file:
            file.writelines(f"{note}\n" for note in run.notes)
        return
    if cases := [name for name in args.cases or CASES if name in CASES]:
        show(cases, args)
        print()
    if cases := [name for name in args.cases or keyed.CASES if name in keyed.CASES]:
        keyed.show(cases, [args.build, *filter(None, [args.against])], args.gigabytes, args.rounds)


main()
