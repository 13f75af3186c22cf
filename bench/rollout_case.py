# SPDX-License-Identifier: BSD-2-Clause
"""What the cases of bench/rollout.py have in common. A case is a function with @case."""
import concurrent.futures
import hashlib
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from typing import TypeVar

import links
from links import Bench, Host

LEGEND = """\
A row with a fault is the run with the median TIME of nine. WORST is the highest TIME of those,
  followed by the highest CROSS. Each run chooses the dead and the slow machine at random from its
  own seed.
TIME: the wait of the slowest machine, as a multiple of size / speed of the narrowest link. The
  packets' headers alone make 1.05.
MEDIAN: the wait of the middle machine.
COPIES: what has left the origin. CROSS: the most that has entered a rack without the origin.
key: the machines have a share key, as they have by default, so all that they send each other is
  TLS.
BUSY: CPU time. Near 100 % the processors may have been the limit, and not the links."""
TITLE_WIDTH = 52
LONG = 8  # times the size, for a download of more than a minute

Case = Callable[[Bench, int], None]
SomeCase = TypeVar("SomeCase", bound=Case)
Job = Callable[[Host], bool]  # False: it has failed
CASES: dict[str, Case] = {}


def case(function: SomeCase) -> SomeCase:
    CASES[function.__name__] = function
    return function


def processor_ticks() -> tuple[int, int]:
    """All, and the idle ones. Programs with a lowered priority give way, so they count as idle."""
    ticks = [int(word) for word in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    return sum(ticks), ticks[1] + ticks[3] + ticks[4]


def measure(title: str, origin: Host, machines: Sequence[Host], job: Job, is_right: Job, *,
            size: int = 0, gap: float = 0, at_once: bool = True, count: int = 0,
            fault: Callable[[], Host | None] | None = None, in_seconds: bool = False,
            late: Mapping[Host, float] | None = None, excused_s: float = 0) -> None:
    """Prints a row. gap: seconds between the starts. fault: may return a machine that does not
    count. count: the machines that the job is about, if it runs on fewer. in_seconds: the link does
    not decide the time. late: the seconds after which these machines start; they are timed from
    then. excused_s: is subtracted from the times of the others."""
    size, delays = size or origin.bed.size, late or {}
    title += ", key" * bool(origin.bed.key) + ", in seconds" * in_seconds

    def timed(index: int) -> tuple[float, bool]:
        machine = machines[index]
        time.sleep(delays.get(machine, index * gap))
        start = time.monotonic()
        worked = job(machine)
        if machine not in delays:
            start = (begun if origin.bed.racks else start) + excused_s
        return time.monotonic() - start, worked

    racks = origin.bed.racks[1:]
    entered = [rack.bytes_received() for rack in racks]
    sent, ticks, begun = origin.bytes_sent(), processor_ticks(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(machines) if at_once else 1) as pool:
        futures = [pool.submit(timed, index) for index in range(len(machines))]
        victim = fault() if fault else None
        results = {machine: future.result() for machine, future in zip(machines, futures)
                   if machine is not victim}
    every, idle = (after - before for before, after in zip(ticks, processor_ticks()))
    sent = origin.bytes_sent() - sent
    for machine in machines if os.environ.get("DHT_BENCH_LOGS") else ():
        took = "left out" if machine is victim else f"{results[machine][0]:.1f} s"
        print(machine.ip, took, machine.said(), file=sys.stderr)
    for machine, (_, worked) in results.items():
        if not worked or not is_right(machine):
            raise SystemExit(f"{title}: {machine.name} failed: {machine.said()[-999:]}")
    unit = 1 if in_seconds else origin.bed.limit(size)
    times = [seconds / unit for seconds, _ in results.values()]
    crossed = [(rack.bytes_received() - before) / size for rack, before in zip(racks, entered)]
    print(f"{title:{TITLE_WIDTH}} {count or len(machines):8} {max(times):6.2f} "
          f"{statistics.median(times):6.2f} {sent / size:6.2f} "
          f"{f'{max(crossed):.2f}' if racks else '':>6} {1 - idle / every:5.0%}", flush=True)


def time_of(row: str) -> float:
    """The column TIME of what measure() has printed."""
    return float(re.findall(r"\d+\.\d\d", row)[0])


def crossings_of(rows: Sequence[str]) -> list[float]:
    """The column CROSS of these rows, if they have one."""
    return [float(cell) for row in rows for cell in re.findall(r"\d+\.\d\d", row)[3:]]


def running(*command: object) -> Job:
    return lambda machine: bool(machine.spawn(*command).wait(links.PATIENCE) == 0)


def release(holders: Sequence[Host], size: int = 0) -> str:
    """Gives these machines a new file, and returns its hash."""
    data = os.urandom(size or holders[0].bed.size)
    for machine in holders:
        (machine.shared / "release").write_bytes(data)
    return hashlib.sha256(data).hexdigest()


def has(name: str) -> Job:
    return lambda machine: links.hash_of(machine.shared / "release") == name


def fetching(name: str, *options: str) -> Job:
    return running("dht-share", "--output", "table", "fetch", name, "-o", "files/release", *options)


def sharing(bed: Bench, count: int, holders: int = 1,
            slow: int | None = None) -> tuple[Host, list[Host], str]:
    """The first holder, the machines that want its file, and the hash."""
    machines = bed.machines(holders + count, slow)
    name = release(machines[:holders])
    bed.share(machines)
    return machines[0], machines[holders:], name


def indexed(origin: Host, sizes: dict[str, int]) -> Job:
    """Gives the machine files of these sizes. Returns the job that fetches them."""
    for name, size in sizes.items():
        (origin.shared / name).parent.mkdir(exist_ok=True)
        (origin.shared / name).write_bytes(os.urandom(size))
    listed = origin.spawn("dht", "index", "files", stdout=subprocess.PIPE).communicate()[0]
    return running("dht-share", "fetch", "--list", listed.strip(), "-o", "files")


def has_folder(machine: Host) -> bool:
    return running("env", "-C", "files", "sha256sum", "--quiet", "-c", "SHA256SUMS")(machine)
