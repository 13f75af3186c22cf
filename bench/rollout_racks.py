# SPDX-License-Identifier: BSD-2-Clause
"""The cases of bench/rollout.py in which the machines are in racks, zones or sites."""
import random
import time

from links import Bench, Host, Rack, wait_for
from rollout_case import LONG, case, fetching, has, measure, release

TABLE = ("racks:15 racks_long:15 racks_plain:15 labels:15 wide_racks:15 zones:14 zones_long:14 "
         "sites:11 sites_long:11 sites_slow:11 racks_faults:15 wide_racks_faults:15").split()
SCALE = 0.3  # of the size and the speeds, so that the sites' delay keeps up with the packets
GAP = 0.05   # seconds between the starts
WIDE = 50    # times a machine's link
WIDE_RACK = 4
LEGEND = f"""\
Racks, zones, sites: size and speeds are {SCALE} of the above. Machines are dealt out at random,
  and start {GAP * 1000:g} ms apart. A rack's link has the speed of a machine's, a wide rack's
  {WIDE_RACK} times that, and a zone's {WIDE} times. The link between the sites has
  half of a machine's speed, and a round trip of 30 ms. TIME runs from the first start to the
  last end."""


def lay_out(bed: Bench, count: int, links: list[tuple[float, float]],
            has_labels: bool = False, scale: float = SCALE) -> list[Host]:
    """Returns the origin and the others. links: each rack's speed, in machines' links, and its
    round trip in ms. With labels the addresses do not tell the rack."""
    bed.size, bed.mbit = int(bed.size * scale), bed.mbit * scale
    bed.racks = [Rack(bed, i, speed * bed.mbit, ms) for i, (speed, ms) in enumerate(links)]
    dealt = [i * len(links) // (count + 1) for i in range(1, count + 1)]
    random.Random(1).shuffle(dealt)
    return [Host(bed, i, bed.racks[k], 1 + (i * 7 % 11 if has_labels else k))
            for i, k in enumerate([0, *dealt])]


def roll_out(title: str, machines: list[Host], has_labels: bool = False, longer: int = 1) -> None:
    """longer: a factor for the file's size."""
    bed = machines[0].bed
    bed.size *= longer
    if longer > 1:
        title += f", a download of {bed.limit(bed.size):g} s"
    name = release(machines[:1])
    for machine in machines:
        machine.configure(**{"zone": machine.rack.name} if has_labels and machine.rack else {})
        machine.start_service()
    for machine in machines:
        machine.wait_sharing()
    measure(title, machines[0], machines[1:], fetching(name), has(name), gap=GAP)


@case
def racks(bed: Bench, count: int) -> None:
    roll_out("4 racks, each its own /24", lay_out(bed, count, [(1, 0)] * 4))


@case
def racks_long(bed: Bench, count: int) -> None:
    roll_out("4 racks", lay_out(bed, count, [(1, 0)] * 4), longer=LONG)


@case
def wide_racks(bed: Bench, count: int) -> None:
    roll_out("4 wide racks", lay_out(bed, count, [(WIDE_RACK, 0)] * 4))


@case
def racks_plain(bed: Bench, count: int) -> None:
    racks(bed, count)


@case
def labels(bed: Bench, count: int) -> None:
    roll_out("4 racks in one network, with --zone", lay_out(bed, count, [(1, 0)] * 4, True), True)


@case
def zones(bed: Bench, count: int) -> None:
    roll_out("3 zones of a cloud", lay_out(bed, count, [(WIDE, 0)] * 3))


@case
def zones_long(bed: Bench, count: int) -> None:
    roll_out("3 zones", lay_out(bed, count, [(WIDE, 0)] * 3), longer=LONG)


@case
def sites(bed: Bench, count: int) -> None:
    roll_out("2 sites", lay_out(bed, count, [(WIDE, 0), (0.5, 30)]))


@case
def sites_long(bed: Bench, count: int) -> None:
    roll_out("2 sites", lay_out(bed, count, [(WIDE, 0), (0.5, 30)]), longer=LONG)


@case
def sites_slow(bed: Bench, count: int) -> None:
    """The first machine of the far site receives at an eighth, and is left out of the figures."""
    origin, *rest = lay_out(bed, count, [(WIDE, 0), (0.5, 30)])
    slow = next(one for one in rest if one.rack is bed.racks[1])
    name = release([origin])
    bed.share([origin, *rest])
    slow.set_speed(bed.mbit / 8, is_down=True)

    def leave_out() -> Host:
        wait_for(lambda: all((one.shared / "release").exists() or one is slow for one in rest),
                 "the others have it")
        slow.unplug()
        return slow

    measure("2 sites, the others beside a slow first one", origin, rest, fetching(name), has(name),
            gap=GAP, fault=leave_out)


def with_faults(title: str, origin: Host, rest: list[Host], slow: Host, dead: Host,
                slower: int = 8) -> None:
    """One machine sends so many times slower, and another is cut off at 40 % of the limit. The
    slow one counts."""
    bed, name = origin.bed, release([origin])
    bed.share([origin, *rest])
    slow.set_speed(bed.mbit / slower)

    def cut_off() -> Host:
        time.sleep(0.4 * bed.limit(bed.size))
        dead.unplug()
        return dead

    measure(title, origin, rest, fetching(name), has(name), gap=GAP, fault=cut_off)


@case
def racks_faults(bed: Bench, count: int, title: str = "4 racks", speed: float = 1) -> None:
    origin, *rest = lay_out(bed, count, [(speed, 0)] * 4)
    slow, dead = (rest[index] for index in bed.draw_places(count))
    with_faults(f"{title}, one machine dies and one is slow", origin, rest, slow, dead)


@case
def wide_racks_faults(bed: Bench, count: int) -> None:
    racks_faults(bed, count, "4 wide racks", WIDE_RACK)


@case
def racks_faults_last(bed: Bench, count: int) -> None:
    """Not in the table. The slow machine is the first of the line's last rack, where it costs
    least, and the dead one is the first of the rack before."""
    origin, *rest = lay_out(bed, count, [(1, 0)] * 4)
    slow, dead = (next(one for one in rest if one.rack is rack) for rack in bed.racks[1:3])
    with_faults("4 racks, one dies, and the last has a slow one", origin, rest, slow, dead)
