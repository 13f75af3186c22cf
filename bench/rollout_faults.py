# SPDX-License-Identifier: BSD-2-Clause
"""The cases of bench/rollout.py with the faults of real fleets, in downloads of a minute."""
import random
import time

from links import Bench, Host
from rollout_case import case, fetching, has, has_folder, indexed, measure, release
from rollout_racks import GAP, WIDE, WIDE_RACK, lay_out, with_faults

TABLE = "real_faults:15 half_uplink:7 outage:7 latecomers:5 burst:5".split()
NAMES = [row.partition(":")[0] for row in TABLE]
SCALE = 0.15  # of the speeds, so that two CPUs are enough for several runs at a time
LONGER = 7.5  # times the usual download of 8 s
NARROW = 0.25  # the link between the sites, in machines' links
SITES = [(WIDE, 0.0), (NARROW, 30.0)]
OUTAGE = 1 / 6  # of a download, like the next two
LATE = (0.3, 0.6, 0.9)
BURST, BURST_FACTOR = 0.1, 3
LEGEND = f"""\
Each row begins with the time of one download. The machines start {GAP * 1000:g} ms apart,
  and TIME runs from the first start. A wide rack's link has {WIDE_RACK} times a machine's speed.
  The link between the sites has {NARROW} of a machine's speed, and a round trip of 30 ms.
  A slow machine counts. A machine dies after 40 % of the download. An outage takes a sixth of the
  download, begins at a random moment, and does not count in TIME. Latecomers start after 30, 60
  and 90 % of the download, and their TIME runs from their own start. In a burst, all links have
  {BURST_FACTOR} times their speed for the first tenth; TIME includes what this saves.
  The line then tests its first machine again. If that machine lands behind the latecomer, it has
  to wait for it."""


def fleet(bed: Bench, count: int, links: list[tuple[float, float]]) -> list[Host]:
    """Like lay_out(), with a size that takes LONGER times the usual download."""
    seconds = LONGER * bed.limit(bed.size)
    machines = lay_out(bed, count, links, scale=SCALE)
    bed.size = int(bed.size * seconds / bed.limit(bed.size))
    return machines


def titled(bed: Bench, title: str) -> str:
    return f"{bed.limit(bed.size):.0f} s: {title}"


def newcomers(origin: Host, first: int, moments: tuple[float, ...]) -> dict[Host, float]:
    """Adds machines to the last rack, numbered from `first`. Returns when each one starts."""
    bed = origin.bed
    return {Host(bed, first + i, bed.racks[-1], len(bed.racks)): part * bed.limit(bed.size)
            for i, part in enumerate(moments)}


@case
def real_faults(bed: Bench, count: int) -> None:
    origin, *rest = fleet(bed, count, [(WIDE_RACK, 0)] * 4)
    slow, dead = (rest[index] for index in bed.draw_places(count))
    with_faults(titled(bed, "4 wide racks, one dead, one half uplink"), origin, rest, slow, dead,
                slower=2)


@case
def half_uplink(bed: Bench, count: int) -> None:
    origin, *rest = fleet(bed, count, [(WIDE, 0)])
    name = release([origin])
    bed.share([origin, *rest])
    rest[bed.draw_places(count)[0]].set_speed(bed.mbit / 2)
    measure(titled(bed, "one switch, one half uplink"), origin, rest, fetching(name), has(name),
            gap=GAP)


@case
def outage(bed: Bench, count: int) -> None:
    """A release of four files. The near site is done after a quarter of the download."""
    origin, *rest = fleet(bed, count, SITES)
    fetch = indexed(origin, {f"shard-{i}": bed.size // 4 for i in range(4)})
    limit = bed.limit(bed.size)
    bed.share([origin, *rest])

    def interrupt() -> None:
        time.sleep(random.Random(bed.run_number).uniform(0.05, 0.7) * limit)
        bed.racks[1].cut_off(OUTAGE * limit)

    measure(titled(bed, "2 sites, an outage of their link"), origin, rest, fetch, has_folder,
            gap=GAP, fault=interrupt, excused_s=OUTAGE * limit)


@case
def latecomers(bed: Bench, count: int) -> None:
    origin, *rest = fleet(bed, count, SITES)
    name, late = release([origin]), newcomers(origin, count + 1, LATE)
    bed.share([origin, *rest, *late])
    measure(titled(bed, "2 sites, 3 latecomers in the far one"), origin, [*rest, *late],
            fetching(name), has(name), gap=GAP, late=late)


@case
def burst(bed: Bench, count: int) -> None:
    """Like a cloud's machines with burst credits. One more machine starts after the burst."""
    origin, *rest = fleet(bed, count, [(WIDE, 0)])
    name, late = release([origin]), newcomers(origin, count + 1, (2 * BURST,))
    seconds = BURST * bed.limit(bed.size)
    bed.share([origin, *rest, *late])

    def set_speeds(factor: float) -> None:
        for machine in (origin, *rest):
            machine.set_speed(factor * bed.mbit)
            machine.set_speed(factor * bed.mbit, is_down=True)

    def end_burst() -> None:
        time.sleep(seconds)
        set_speeds(1)

    set_speeds(BURST_FACTOR)
    measure(titled(bed, "one switch, a burst, 1 latecomer"), origin, [*rest, *late],
            fetching(name), has(name), gap=GAP, late=late, fault=end_burst,
            excused_s=-(BURST_FACTOR - 1) * seconds)
