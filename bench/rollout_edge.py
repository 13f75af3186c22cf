# SPDX-License-Identifier: BSD-2-Clause
"""The cases of bench/rollout.py with the links of edge devices: slow, far away, or paid by the
byte. They print lines of their own."""
import hashlib
import os
import shutil
import subprocess
import time

import links
from links import Bench, Host, Rack
from rollout_case import Job, case, fetching, has, has_folder, indexed, release, running

TABLE = "slow_file slow_tree far_key far_holders:6".split()
SLOW_KBIT, SLOW_RTT_MS, QUEUE_MS = 256, 50, 300
FAR_RTT_MS = 700
HOLDERS_RTT_MS = 80
LOST_FILES = 10_000
SETTLED_S, PERIOD_S = 700, 600  # by then, a follower begins a new try once in each period


def edge_machine(bed: Bench, rtt_ms: float) -> Host:
    return Host(bed, bed.count, Rack(bed, 0, bed.mbit, rtt_ms))


def over_slow_link(title: str, holders: list[Host], size: int, job: Job, is_right: Job) -> None:
    """The bytes include the packets' headers, which alone make 1.05."""
    bed = holders[0].bed
    machine = edge_machine(bed, SLOW_RTT_MS)
    for other in holders[1:]:
        shutil.copytree(holders[0].shared, other.shared, dirs_exist_ok=True)
    bed.share([*holders, machine])
    bed.wire.hub.run("tc", "qdisc", "replace", "dev", bed.wire.ports[machine.space], "root",
                     *f"tbf burst 4k latency {QUEUE_MS}ms rate {SLOW_KBIT}kbit".split())
    received, begun = machine.traffic()[0], time.monotonic()
    has_worked = job(machine)
    received, seconds = machine.traffic()[0] - received, time.monotonic() - begun
    if not has_worked or not is_right(machine):
        raise SystemExit(machine.said())
    print(f"{title} at {SLOW_KBIT} kbit/s, from {len(holders)} machines: {received / size:.2f} "
          f"times the bytes, {seconds * SLOW_KBIT * 125 / size:.2f} times the time")


@case
def slow_file(bed: Bench, count: int) -> None:
    holders, size = bed.machines(count), 2_000_000
    name = release(holders[:1], size)
    over_slow_link("a file of 2 MB", holders, size, fetching(name), has(name))


@case
def slow_tree(bed: Bench, count: int) -> None:
    holders = bed.machines(count)
    sizes = dict(enumerate([400_000] * 3 + [1_100_000] + [200 * i for i in range(1, 85)]))
    fetch = indexed(holders[0], {f"{i:02}": size for i, size in sizes.items()})
    over_slow_link(f"{len(sizes)} files with 3 MB", holders, sum(sizes.values()), fetch, has_folder)


@case
def far_holders(bed: Bench, count: int) -> None:
    """The file shrinks to half. One holder has another such file alone."""
    holders, machine = bed.machines(count), edge_machine(bed, HOLDERS_RTT_MS)
    files = [os.urandom(bed.size * 3 // 4).hex().encode() for _ in "12"]
    (holders[0].shared / "alone").write_bytes(files[0])
    for holder in holders:
        (holder.shared / "common").write_bytes(files[1])
    bed.share([*holders, machine])
    costs = []
    for name in (hashlib.sha256(data).hexdigest() for data in files):
        received, begun = machine.traffic()[0], time.monotonic()
        if not fetching(name)(machine) or not has(name)(machine):
            raise SystemExit(machine.said())
        costs.append((machine.traffic()[0] - received, time.monotonic() - begun))
        (machine.shared / "release").unlink()
    (one_bytes, one_seconds), (all_bytes, all_seconds) = costs
    print(f"{count} holders, a round trip of {HOLDERS_RTT_MS} ms: {all_seconds / one_seconds:.2f} "
          f"times the time of one, {all_bytes / one_bytes:.2f} times the bytes")


def published(origin: Host, sizes: list[int]) -> str:
    """Publishes new files of these sizes, and returns the channel."""
    (origin.shared / "next/data").mkdir(parents=True, exist_ok=True)
    for number, size in enumerate(sizes):
        (origin.shared / f"next/data/{number}").write_bytes(os.urandom(size))
    process = origin.spawn("dht", "publish", "app", "files/next", stdout=subprocess.PIPE)
    return str(process.communicate()[0].strip())


@case
def far_key(bed: Bench, _: int) -> None:
    origin, machine = bed.machines(1)[0], edge_machine(bed, FAR_RTT_MS)
    bed.share([origin, machine])
    channel, begun = published(origin, [1_500_000] * 2 + [2000] * 100), time.monotonic()
    machine.spawn("dht", "follow", channel, "files/app")
    if not running("dht", "publish", "app", "files/next", "--wait", "3m", "--expect", 1)(origin):
        raise SystemExit(origin.said() + machine.said())
    print(f"102 files with 3 MB, a round trip of {FAR_RTT_MS} ms, key: the verdict after "
          f"{time.monotonic() - begun:.0f} s")


@case
def lost_release(bed: Bench, _: int) -> None:
    """The publisher has only the list left. Not in the table, because it takes 22 minutes."""
    origin, machine = bed.machines(2)
    bed.share([origin, machine])
    channel = published(origin, [8] * LOST_FILES)
    away = (origin.shared / "next/data").rename(origin.home / "away")
    time.sleep(5)  # until the files are withdrawn
    machine.spawn("dht", "follow", channel, "files/app")
    time.sleep(SETTLED_S)
    before = sum(machine.traffic())
    time.sleep(PERIOD_S)
    daily, begun = (sum(machine.traffic()) - before) * 86400 / PERIOD_S, time.monotonic()
    away.rename(origin.shared / "next/data")
    links.wait_for((machine.shared / "app/current").exists, "the release has arrived")
    print(f"a lost release of {LOST_FILES:,} files: {daily / 1e6:.0f} MB a day, in and out; "
          f"current {time.monotonic() - begun:.1f} s after the files are back")
