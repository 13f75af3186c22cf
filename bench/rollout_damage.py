# SPDX-License-Identifier: BSD-2-Clause
"""The cases of bench/rollout.py in which four bytes are damaged, for all machines of a line."""
from collections.abc import Sequence

from links import Bench, Host
from rollout_case import case, fetching, has, measure, sharing

TABLE = ["damaged_link:5", "damaged_forwarder:5"]
GAP_S = 0.1  # between the starts, so that the first machine is the first of the line


def rollout(title: str, origin: Host, machines: Sequence[Host], name: str) -> None:
    measure(title, origin, machines, fetching(name), has(name), gap=GAP_S)
    if not all("were damaged" in one.said() for one in machines):
        raise SystemExit(f"{title}: the damage has not reached all machines")


@case
def damaged_link(bed: Bench, count: int) -> None:
    origin, rest, name = sharing(bed, count)
    if origin.spawn("nft", "add table ip damage; "
                    "add chain ip damage out { type filter hook output priority 0; }; "
                    "add rule ip damage out tcp sport 8480 meta length gt 1400 "
                    "numgen inc mod 1000000 200 @th,1024,32 set 0xdeadbeef").wait() != 0:
        raise SystemExit(f"nft has failed: {origin.said()[-999:]}")
    rollout("dht fetch, damage on the way to the first", origin, rest, name)


@case
def damaged_forwarder(bed: Bench, count: int) -> None:
    """An earlier fetch has left the first 4 KiB there."""
    origin, rest, name = sharing(bed, count)
    start = (origin.shared / "release").read_bytes()[:4096]
    (rest[0].shared / f"{name}.part").write_bytes(bytes(b ^ 255 for b in start[:4]) + start[4:])
    rollout("dht fetch, damage in the first's partial file", origin, rest, name)
