# SPDX-License-Identifier: BSD-2-Clause
"""What a share key costs in everyday jobs: the second table of wire.py.

Each fleet has a bed and a process of its own, so that its CPU time can be told from the others'.
That process runs this file. For each line from a pipe it does one round, and prints the figures.
"""
import contextlib
import itertools
import json
import os
import pathlib
import pwd
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

import links
import results
import updates
from links import Bench
from releases import run, settle, write_modules

TREE_FILES, RELEASE_FILES, FOLLOWERS, RELEASES = 20_000, 1000, 4, 10
UPDATE_PARTS = 4  # the updated file has this fraction of wire.py's size
UPDATE_MBIT = 100  # on a fast link, dht may prefer the plain bytes
TITLES = ["with a share key", "ms", "CPU ms", "without, ms", "CPU ms", "ratio of time",
          "ratio of CPU"]
LEGEND = f"""A fleet with a share key and one without take turns, {{rounds}} times after a round
that is not counted. Each figure is the median, and each ratio the median of the rounds' ratios.
Files are in tmpfs. CPU is the time of all the fleet's processes and of its dhtd, until they are
idle again. The update is `dht fetch -o` over a shared file of {{size:g}} MB of random bytes, whose
header has changed, at {UPDATE_MBIT} Mbit/s. The other links have no limit. The small files have 32
bytes, 50 in a folder, and `dht fetch --list` brings them into an empty shared folder. The guest is
the user nobody, for whom a provider with a key checks that each file is public; the other rows are
root's. A release is timed from the start of `dht publish --wait` to its verdict, and a round is the
mean of {RELEASES} releases."""
Rounds = Iterator[tuple[float, float]]  # seconds, and CPU seconds


def timed(job: Callable[[], object], size: int = 0, times: int = 1) -> tuple[float, float]:
    """The mean cost of a job. size: the memory that its files may take."""
    cpu, seconds = settle(), 0.0
    links.warm_memory(size)
    for _ in range(times):
        begun = time.monotonic()
        job()
        seconds += time.monotonic() - begun
    return seconds / times, (settle() - cpu) / times


def update(bed: Bench) -> Rounds:
    old = pathlib.Path("old")
    updates.write_random(old, bed.size)
    name, transfer = links.hash_of(old), updates.Transfer(bed, old, {})
    updates.set_links(transfer.machines, UPDATE_MBIT)
    bed.share(transfer.machines)
    while True:
        transfer.put_back(old, name)
        before = transfer.sender.bytes_sent()
        cost = timed(transfer.fetch, bed.size)
        if transfer.sender.bytes_sent() - before > bed.size / 2:
            raise SystemExit("the update has not come as a delta")
        if links.hash_of(transfer.target) != transfer.hash:
            raise SystemExit("the update has wrong contents")
        yield cost


def tree(bed: Bench, user: str = "root") -> Rounds:
    origin, other = machines = bed.machines(2)
    write_modules(origin.shared / "tree", TREE_FILES)
    name, account = run(origin, "dht", "index", "files/tree").output, pwd.getpwnam(user)
    bed.share(machines)
    # The user may be unable to enter the build folder.
    programs = shutil.copytree("programs", other.home / "programs")
    for folder in (other.home, other.shared):
        shutil.chown(folder, user)
    fetch = ["setpriv", f"--reuid={account.pw_uid}", f"--regid={account.pw_gid}", "--clear-groups",
             "env", f"LD_LIBRARY_PATH={programs}", programs / "dht-share", "fetch", "--list", name,
             "-o", "files/tree", "--wait", "10m"]
    while True:
        cost = timed(lambda: run(other, *fetch), TREE_FILES * 8192)
        run(other, "diff", "-rq", "-x", "SHA256SUMS*", origin.shared / "tree", "files/tree")
        run(other, "rm", "-r", "files/tree")
        settle()
        yield cost


def release(bed: Bench) -> Rounds:
    channel, versions = updates.Channel(bed, FOLLOWERS), itertools.count(2)
    write_modules(channel.top, RELEASE_FILES - 1)
    channel.start()

    def publish() -> None:
        (channel.top / "version").write_text(str(next(versions)))
        channel.publish()

    while True:
        cost = timed(publish, times=RELEASES)
        channel.check()
        yield cost


CASES: dict[str, tuple[str, Callable[[Bench], Rounds]]] = {
    "update": ("an update of a large file, as a delta", update),
    "tree": (f"a tree of {TREE_FILES:,} small files", tree),
    "guest": ("the same tree, for a guest", lambda bed: tree(bed, "nobody")),
    "release": (f"one changed file of {RELEASE_FILES:,}, to {FOLLOWERS} followers", release)}


@contextlib.contextmanager
def fleet(*arguments: object) -> Iterator[Callable[[], list[float]]]:
    """Starts serve_rounds() in an isolated bed. Gives a function that has it do a round."""
    def do_round() -> list[float]:
        print(file=orders, flush=True)
        line = process.stdout.readline() if process.stdout else ""
        if not line:
            raise SystemExit(f"the case {arguments[0]} has failed")
        return list(json.loads(line))

    reading, writing = os.pipe()  # an isolated bed has no standard input
    command = [sys.executable, "-B", os.path.abspath(__file__), json.dumps([reading, *arguments])]
    with (tempfile.TemporaryDirectory(prefix="dht-bench-", dir="/var/tmp") as folder,
          subprocess.Popen(links.isolated(command), cwd=folder, pass_fds=[reading],
                           stdout=subprocess.PIPE, text=True) as process,
          open(writing, "w", encoding="utf-8") as orders):
        os.close(reading)
        yield do_round


def serve_rounds(pipe: int, case: str, build: str, size: int, has_key: bool) -> None:
    os.umask(0o022)
    bed = Bench(pathlib.Path(build), size, 0, in_memory=True)
    if has_key:
        bed.make_key()
    with open(pipe, encoding="utf-8") as orders:
        for _, cost in zip(orders, CASES[case][1](bed)):
            print(json.dumps(cost), flush=True)


def ratios(these: Sequence[Sequence[float]], those: Sequence[Sequence[float]]) -> list[str]:
    """Of the time and of the CPU time: the median of the rounds' ratios."""
    return [results.ratio([this[i] for this in these], [that[i] for that in those])
            for i in (0, 1)]


def cells(keyed: Sequence[Sequence[float]], plain: Sequence[Sequence[float]]) -> list[str]:
    return [*(f"{1000 * statistics.median(column):.0f}" for column in (*zip(*keyed), *zip(*plain))),
            *ratios(keyed, plain)]


def row(case: str, builds: Sequence[pathlib.Path], size: int, rounds: int) -> list[str]:
    """The figures of a second build go to standard error."""
    with contextlib.ExitStack() as stack:
        fleets = [stack.enter_context(fleet(case, str(build.resolve()), size, has_key))
                  for build in builds for has_key in (True, False)]
        found = [[do_round() for do_round in fleets] for _ in range(rounds + 1)]
    title, (keyed, plain, *other) = CASES[case][0], zip(*found[1:])
    if other:
        print("the other build:", title, *cells(*other), sep=" | ", file=sys.stderr)
        print("this build over the other, in time and CPU: with a key",
              *ratios(keyed, other[0]), "and without", *ratios(plain, other[1]), file=sys.stderr)
    return [title, *cells(keyed, plain)]


def show(cases: Sequence[str], builds: Sequence[pathlib.Path], gigabytes: float,
         rounds: int) -> None:
    size = int(gigabytes * 1e9) // UPDATE_PARTS
    results.show(TITLES, (row(case, builds, size, rounds) for case in cases),
                 LEGEND.format(rounds=rounds, size=size / 1e6))


if __name__ == "__main__":
    serve_rounds(*json.loads(sys.argv[1]))
