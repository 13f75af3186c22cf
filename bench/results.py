#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Keeps bench/RESULTS.md, in which each benchmark has a section. Those of the simulations are in
bench/MODELS.md instead.

    bench/results.py TARGET COMMAND...

Runs the command, and puts what it prints into the section of `make TARGET`, with the machine and
the commit. The other sections stay as they are. So does this one if the command fails.
Output that begins with a Markdown table is taken as Markdown; other output becomes a code block.
A benchmark prints each of its tables with show(), and its progress to standard error.
"""
from __future__ import annotations

import itertools
import math
import os
import pathlib
import platform
import re
import statistics
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterable, Iterator, Sequence

TOP = pathlib.Path(__file__).resolve().parent.parent
RESULTS, MODELS = TOP / "bench/RESULTS.md", TOP / "bench/MODELS.md"
SIMULATIONS = {"bench-cluster", "bench-fleet", "bench-places", "bench-troubles"}
MODELS_HEAD = """# Results of the models

These simulations run dht's code in virtual time. Repeat them to judge a change to the cluster or to
the line. [RESULTS.md](RESULTS.md) has the figures that were measured with the real programs.
"""
INTRODUCTION = """Each section is written by the command in its heading, which is run in the build
folder. Only ratios carry over to another machine. Below each table are its legend and method."""
# The server first, then files. A section that is not named here comes last.
ORDER = ["bench", "bench-interfaces", "bench-restart", "bench-failover", "bench-storage",
         "bench-wear", "bench-tracker", "bench-table", "bench-cluster", "bench-rollout",
         "bench-faults", "bench-updates", "bench-wire", "bench-releases", "bench-machines",
         "bench-fleet", "bench-places", "bench-troubles", "bench-http", "bench-folder"]
UNCLEAR = "unclear"  # in place of a ratio
ROUNDS_MIN = 6  # for median_range()


def ratio(these: Sequence[float], those: Sequence[float], digits: int = 2) -> str:
    """The median of the rounds' ratios. If the ratio of the medians lies on the other side of 1,
    the rounds do not show which is larger, and there is no ratio."""
    of_rounds = statistics.median(this / that for this, that in zip(these, those, strict=True))
    of_medians = statistics.median(these) / statistics.median(those)
    return UNCLEAR if (of_rounds - 1) * (of_medians - 1) < 0 else f"{of_rounds:.{digits}f}"


def median_range(values: Sequence[float]) -> tuple[float, float]:
    """The true median lies between these two of the values, 19 times out of 20. That takes six
    values or more."""
    ordered = sorted(values)
    outside = max(0, math.floor(len(values) / 2 - 0.98 * math.sqrt(len(values))) - 1)
    return ordered[outside], ordered[-1 - outside]


def beside(own: Sequence[float], theirs: Sequence[float]) -> list[str]:
    """Two cells: their costs divided by ours, with the range, and what that says of ours."""
    low, high = median_range([their / our for their, our in zip(theirs, own)])
    digits = 3 if high < 0.1 else 2
    return [f"**{ratio(theirs, own, digits)}** ({low:.{digits}f} to {high:.{digits}f})",
            "worse" if high < 1 else "better" if low > 1 else "the same"]


def rate_beside_echo(row: Sequence[str]) -> str:
    """row: dhtd's µs of CPU time for a request, the echo's, and the ratio of the latter to ours."""
    return (f"{round(1e6 / float(row[0]), -3):,.0f} a second on one core, at "
            f"{1 / float(row[2]):.1f} times the CPU time of a bare UDP echo")


# The table at the top, which README.md repeats: a case, its section, patterns for the start of some
# rows there, and the result. In that, {0[2]} is the third number in the rest of the first row. A
# function gets the numbers of each row instead.
HEADLINES: list[tuple[str, str, list[str], str | Callable[..., str]]] = [
    ("single lookups", "bench", [r"LOOKUP of one(?= \| [\d.]+ \| echo)"], rate_beside_echo),
    ("lookups, 30 in a datagram", "bench", ["LOOKUP of 30, all found"],
     "Redis needs {0[2]} times dhtd's CPU time"),
    ("a BitTorrent announce", "bench", ["BEP 15 announce[^|]*"],
     "opentracker needs {0[2]} times dhtd's CPU time"),
    ("restarts under load", "bench-restart", [r"(?=\d)"], "{0[1]} of {0[0]} requests are lost"),
    ("a download of a minute on 16 machines", "bench-rollout",
     ["a download of 64 s: dht fetch, key +16", "a download of 64 s: libtorrent +16"],
     "{0[0]} times as long as one download (libtorrent: {1[0]})"),
    ("45 MB to 15 machines in 4 racks, at 6 Mbit/s, with one dead machine and one with half the "
     "uplink, chosen at random", "bench-faults",
     ["60 s: 4 wide racks, one dead, one half uplink, key +15"],
     "{0[0]} times as long as one download (the median of nine rollouts; the worst: {0[5]})"),
    ("an update of Node.js to 4 machines, at 40 Mbit/s", "bench-updates",
     [r"node(?= (?:\| [\d.]+ ){3}\| 4 \|)"],
     "{0[4]} s; rsync -z needs {0[1]} s for one"),
]


def table(titles: Sequence[object], rows: Iterable[Sequence[object]], method: str) -> Iterator[str]:
    """The lines of a Markdown table, and then the paragraphs of its legend and method."""
    for cells in itertools.chain((titles, ["---"] * len(titles)), rows):
        yield f"| {' | '.join(map(str, cells))} |"
    for paragraph in method.split("\n\n"):
        yield "\n" + textwrap.fill(" ".join(paragraph.split()), 100, break_on_hyphens=False)
    yield ""


def show(titles: Sequence[object], rows: Iterable[Sequence[object]], method: str) -> None:
    """Prints a table, each row as it comes."""
    for line in table(titles, rows, method):
        print(line, flush=True)


def commit_of(folder: pathlib.Path) -> str:
    """The commit of the source tree that has this folder."""
    def git(*words: str) -> str:
        try:
            return subprocess.run(["git", "-C", folder, *words], capture_output=True, text=True,
                                  check=True).stdout.strip()
        except (OSError, subprocess.CalledProcessError):
            return ""

    changed = git("status", "--porcelain", "--untracked-files=no", "--", ":/src")
    return (git("rev-parse", "--short=8", "HEAD") or "unknown") + (" with changes" * bool(changed))


def machine() -> str:
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.M)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return (f"{os.cpu_count()} CPUs ({model[1] if model else platform.machine()}), "
            f"{memory:.0f} GiB, Linux {'.'.join(platform.release().split('.')[:2])}, "
            f"load average {os.getloadavg()[1]:.1f}")


def headlines(sections: dict[str, str]) -> Iterator[Sequence[str]]:
    """The rows of the table at the top. A case that was not measured, or lacks a ratio, is left
    out."""
    for case, target, starts, result in HEADLINES:
        rows = [re.findall(rf"^(?:\| )?{start}(.*)", sections.get(target, ""), re.M)
                for start in starts]
        if all(found and UNCLEAR not in found[0] for found in rows):
            numbers = [re.findall(r"\d[\d,.]*", found[0]) for found in rows]
            write = result.format if isinstance(result, str) else result
            yield case, write(*numbers), f"`make {target}`"


def read_sections() -> dict[str, str]:
    sections: dict[str, str] = {}
    for path in filter(pathlib.Path.exists, (RESULTS, MODELS)):
        parts = re.split(r"^## make (.+)\n", path.read_text(), flags=re.M)
        sections.update(zip(parts[1::2], parts[2::2]))
    return sections


def write_sections(sections: dict[str, str]) -> None:
    texts = {name: f"## make {name}\n\n{sections[name].strip()}\n"
             for name in (*ORDER, *sections) if name in sections}
    RESULTS.write_text("\n".join([
        "# Measured figures\n",
        *table(["case", "result", "command"], headlines(sections), INTRODUCTION),
        *(text for name, text in texts.items() if name not in SIMULATIONS)]))
    MODELS.write_text("\n".join([
        MODELS_HEAD, *(text for name, text in texts.items() if name in SIMULATIONS)]))


def write_section(target: str, body: str) -> None:
    """Adds or replaces a section."""
    origin = f"Commit {commit_of(TOP)}, {time.strftime('%F')}. {machine()}."
    write_sections({**read_sections(), target: f"{origin}\n\n{body}"})


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit("usage: results.py TARGET COMMAND...")
    lines = []
    with subprocess.Popen(sys.argv[2:], stdout=subprocess.PIPE, text=True,
                          env={**os.environ, "PYTHONUNBUFFERED": "1"}) as process:
        for line in process.stdout or ():
            print(line, end="", flush=True)
            lines.append(line)
    if process.returncode != 0:
        sys.exit(f"{sys.argv[2]} has failed, so the section of {sys.argv[1]} stays as it is")
    output = "".join(lines).rstrip()
    write_section(sys.argv[1], output if output.startswith("| ") else f"```\n{output}\n```")


if __name__ == "__main__":
    main()
