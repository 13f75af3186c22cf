#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What the second release costs with dht index and dht fetch --list.

    bench/releases.py [--gigabytes N] [--files N] [--tree FOLDER] [--against BUILD] [CASE ...]

It needs root. Two machines, each a network namespace, share their folders.

again   the bytes that a second dht index, and a second fetch, read of a folder of 8 files
shard   the bytes sent for a new version in a new folder, with 1 of 8 shards changed
insert  the bytes sent for a large file with a few bytes more at its start, beside rsync
many    CPU time and memory for many small files, beside a tenth as many; they are in tmpfs
tree    a real tree, by default this Python's library, beside rsync; it is in tmpfs
small   the time to the verdict for one changed file, beside cp -al and rsync; in tmpfs
follow  a follower's CPU time for one changed file of many, beside a tenth as many; in tmpfs
signer  the time to the verdict for a signer's release, beside the owner's; in tmpfs
"""
import argparse
import contextlib
import dataclasses
import os
import pathlib
import re
import statistics
import subprocess
import sys
import sysconfig
import time
from collections.abc import Sequence

import links
import results
from links import RSYNC, Bench, Host

HERE = pathlib.Path(__file__).resolve().parent
SHARDS, ROUNDS = 8, 1
AGAIN = """Two machines, each a network namespace, share a folder of {size:g} GB in {shards} files.
The command has run before, and nothing has changed since."""
SHARD = """The second machine has the first version in another shared folder. Sent bytes include
all headers."""
INSERT = """The second machine has the old version, which is random data, and updates it with
`rsync -a` from a daemon, or with `dht fetch --list`. The bytes are counted at the network
interfaces, with all headers. The link has no limit, and dht turns deltas off from 200 MB/s on.
`make bench-updates` has a changed header on a slower link."""
INSERT_FILE_BYTES, INSERTED_BYTES = 200_000_000, 300
MANY = """`dht fetch --list --delete` of {count:,} files of 500 bytes, in tmpfs. The figures are
those of the fetch alone, from one run. The ratios are to the same with {few:,} files."""
TREE = """{count:,} files of an installed tree, {size:,.0f} MB, in tmpfs, with no limit on the link:
`rsync -a --delete` from a daemon, and `dht fetch --list --delete` into a shared folder. The CPU
time is that of both machines and of dhtd, until the services are idle again. Each figure is the
best of {rounds}. Just before each command, as much memory as it needs is written and freed.
rsync has `TCP_NODELAY` at both ends."""
TREE_ROUNDS = 3
FOLLOW = """`dht follow --keep {keep}` gets a release in which one file has changed, and deletes its
oldest release. The files have 32 bytes, 50 in a folder, in tmpfs. The CPU time is counted until the
services are idle again. The first row is the mean of {rounds} releases, and the second row is
a single release."""
KEEP, FOLLOW_ROUNDS = 3, 3
SMALL = """A channel with one follower, in tmpfs, with no limit on the link. dht's time is that of
`dht publish --wait`, after which the follower deletes its oldest release. By hand, the same is
`cp -al`, `rsync -a --delete` from a daemon, `ln -sfn`, and `rm -rf` of the oldest copy. The small
files have 32 bytes, 50 in a folder. Each figure is the median of {rounds} releases. rsync has
`TCP_NODELAY` at both ends."""
SMALL_ROUNDS = 3
SIGNER = """`dht publish --wait` of one small file to {followers} followers, in tmpfs, with no
limit on the link. The channel has {signers} signers and a full history. The owner and a signer take
turns, and the signer has to ask for its grant each time. Each figure is the median of {rounds}
releases."""
SIGNER_FOLLOWERS, SIGNERS, SIGNER_ROUNDS, HISTORY = 3, 32, 40, 100
MANY_FILES, SMALL_FILES, FOLLOW_FILES = 100_000, 50_000, 500_000


@dataclasses.dataclass
class Cost:
    output: str
    read: int  # bytes, from files and pipes
    cpu: float  # seconds
    memory: int  # KiB at most


def run(machine: Host, *command: object) -> Cost:
    """GNU time measures the memory: a child of this process would inherit its peak."""
    report = machine.home / "time"
    process = machine.spawn("time", "-o", report, "-f", "%M", *command, stdout=subprocess.PIPE)
    output = process.stdout.read() if process.stdout else ""
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    read = re.findall(r"rchar: (\d+)", pathlib.Path(f"/proc/{process.pid}/io").read_text())
    _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise SystemExit(f"{command} has failed: {machine.said()[-999:]}")
    return Cost(output.strip(), int(read[0]), usage.ru_utime + usage.ru_stime,
                int(report.read_text()))


def fetch(machine: Host, name: str, folder: str, *options: str) -> Cost:
    return run(machine, "dht-share", "fetch", "--wait", "10m", "--list", name, "-o", folder,
               *options)


def write_shard(path: pathlib.Path, size: int) -> None:
    path.parent.mkdir(exist_ok=True)
    with open(path, "wb") as file:
        file.writelines(os.urandom(size // 100) for _ in range(100))


def model(bed: Bench) -> list[Host]:
    machines = bed.machines(2)
    for number in range(SHARDS):
        write_shard(machines[0].shared / f"model/shard-{number}", bed.size // SHARDS)
    bed.share(machines)
    return machines


def again(bed: Bench, _: argparse.Namespace) -> None:
    origin, other = model(bed)
    origin.shared.joinpath("model/config.json").write_text("{}")
    indexed = [run(origin, "dht", "index", "files/model", *more) for more in (["--verify"], [])]
    fetch(other, indexed[0].output, "files/model")
    fetched = [fetch(other, indexed[0].output, "files/model", *more) for more in (["--verify"], [])]
    results.show(["a second run of", "bytes read", "with `--verify`"],
                 [(f"`{title}`", f"{cached.read:,}", f"{whole.read:,}") for title, (whole, cached)
                  in (("dht index", indexed), ("dht fetch --list", fetched))],
                 AGAIN.format(size=bed.size / 1e9, shards=SHARDS))


def shard(bed: Bench, _: argparse.Namespace) -> None:
    origin, other = model(bed)
    fetch(other, run(origin, "dht", "index", "files/model").output, "files/v1")
    write_shard(origin.shared / "model/shard-3", bed.size // SHARDS)
    name = run(origin, "dht", "index", "files/model").output
    before = origin.bytes_sent()
    fetch(other, name, "files/v2")
    sent = origin.bytes_sent() - before
    fetch(other, name, "files/v2", "--dry-run", "--verify")
    results.show(["a new version in a new folder", "the origin sends, in times of one shard"],
                 [(f"1 of {SHARDS} shards has changed", f"{sent / (bed.size // SHARDS):.3f}")],
                 SHARD)


def insert(bed: Bench, _: argparse.Namespace) -> None:
    origin, other = machines = bed.machines(2)
    origin.start_rsync_daemon()
    old = os.urandom(INSERT_FILE_BYTES)
    for version, data in (("1", old), ("2", os.urandom(INSERTED_BYTES) + old)):
        (origin.shared / version).mkdir()
        (origin.shared / version / "large").write_bytes(data)
    names = {one: run(origin, "dht", "index", f"files/{one}").output for one in "12"}
    bed.share(machines)
    fetch(other, names["1"], "files/dht")
    run(other, "cp", "-a", "files/dht", "copy")
    commands = {"rsync": [*RSYNC, "-a", f"{origin.ip}::files/2/large", "copy/"],
                "dht": ["dht-share", "fetch", "--list", names["2"], "-o", "files/dht",
                        "--wait", "10m"]}
    rows = []
    for title, command in commands.items():
        before = [machine.bytes_sent() for machine in machines]
        run(other, *command)
        rows.append((title, *(f"{(machine.bytes_sent() - start) / 1000:,.0f}"
                              for machine, start in zip(machines, before))))
    for folder in ("copy", "files/dht"):
        run(other, "cmp", origin.shared / "2/large", f"{folder}/large")
    results.show([f"{INSERTED_BYTES} bytes more at the start of {INSERT_FILE_BYTES / 1e6:g} MB",
                  "the origin sends, kB", "the receiver sends, kB"], rows, INSERT)


def costs(origin: Host, other: Host, count: int) -> dict[str, list[Cost]]:
    """A first fetch, an update of every file, and a fetch with nothing to do."""
    names = []
    for version in "ab":
        folder = origin.shared / f"{count}{version}"
        for number in range(count):
            (folder / str(number // 100)).mkdir(parents=True, exist_ok=True)
            (folder / f"{number // 100}/{number}").write_bytes(os.urandom(500))
        names.append(run(origin, "dht", "index", folder).output)
        fetch(other, names[-1], f"warm-{folder.name}")  # it waits until all are announced
    found: dict[str, list[Cost]] = {"first fetch": [], "update of all": [], "no change": []}
    for number in range(ROUNDS):
        for row, name in zip(found.values(), (*names, names[1])):
            row.append(fetch(other, name, f"files/{count}-{number}", "--delete"))
    return found


def many(bed: Bench, args: argparse.Namespace) -> None:
    count = args.files or MANY_FILES
    origin, other = bed.machines(2)
    bed.share([origin])
    few, all_of_them = costs(origin, other, count // 10), costs(origin, other, count)
    rows = []
    for title, rounds in all_of_them.items():
        cpu = [min(one.cpu for one in row) for row in (rounds, few[title])]
        memory = [max(one.memory for one in row) / 1024 for row in (rounds, few[title])]
        rows.append((title, f"{cpu[0]:.2f}", f"{cpu[0] / cpu[1]:.1f}", f"{memory[0]:.0f}",
                     f"{memory[0] / memory[1]:.1f}"))
    results.show(["many small files", "CPU time, s", "ratio", "peak memory, MiB", "ratio"], rows,
                 MANY.format(count=count, few=count // 10))


def cpu_of_others() -> float:
    """The seconds that all other processes of the bed have used, also those that have ended."""
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            times = path.read_text().rpartition(")")[2].split()[11:15]
            ticks += sum(map(int, times[2:] if path.parent.name == str(os.getpid()) else times))
    return ticks / os.sysconf("SC_CLK_TCK")


def settle() -> float:
    """Waits until the services have dealt with all new files. Returns cpu_of_others()."""
    before = -1.0
    while (now := cpu_of_others()) > before + 0.015:
        before = now
        time.sleep(0.5)
    return now


def timed(machine: Host, size: int, *command: object) -> tuple[float, float]:
    """The seconds that a command takes, and the CPU time that it causes anywhere. size: the
    memory that its files may take."""
    cpu = settle()
    links.warm_memory(size)
    begun = time.monotonic()
    run(machine, *command)
    return time.monotonic() - begun, settle() - cpu


def copy_tree(origin: Host, source: pathlib.Path, to: pathlib.Path, *options: str) -> None:
    run(origin, "rsync", "-rl", "--safe-links", "--executability", "--chmod=a+rX", *options,
        f"{source}/", to)


def serve_tree(origin: Host, source: pathlib.Path) -> list[pathlib.Path]:
    """Gives the origin the releases 1 and 2 of a tree, and an rsync daemon. Returns the files of
    the second."""
    first, second = origin.shared / "1", origin.shared / "2"
    copy_tree(origin, source, first)
    run(origin, "cp", "-a", first, second)
    files = sorted(path for path in second.rglob("*") if path.is_file() and not path.is_symlink())
    for path in files[::100]:
        path.write_bytes(path.read_bytes() + b"\n")
    origin.start_rsync_daemon()
    return files


def tree(bed: Bench, args: argparse.Namespace) -> None:
    origin, other = machines = bed.machines(2)
    files = serve_tree(origin, args.tree)
    size = sum(path.stat().st_size for path in files)
    # The service comes first, as on an installed machine.
    bed.share(machines)
    names = {one: run(origin, "dht", "index", f"files/{one}").output for one in "12"}
    steps = {"first copy": "1", "every 100th file changed": "2", "no change": "2"}
    found: dict[str, list[tuple[float, ...]]] = {title: [] for title in steps}
    for _ in range(TREE_ROUNDS):
        run(other, "rm", "-rf", "copy", "files/tree")
        for title, one in steps.items():
            found[title].append(
                timed(other, 2 * size, *RSYNC, "-a", "--delete", f"{origin.ip}::files/{one}/",
                      "copy") +
                timed(other, 2 * size, "dht-share", "fetch", "--list", names[one], "-o",
                      "files/tree", "--delete", "--wait", "10m"))
        run(other, "diff", "-rq", "--no-dereference", "-x", "SHA256SUMS*", "copy", "files/tree")
    rows = []
    for title, rounds in found.items():
        peer, peer_cpu, own, own_cpu = map(min, zip(*rounds))
        rows.append((title, *(f"{figure:.2f}" for figure in (
            peer, own, own / peer, peer_cpu, own_cpu, own_cpu / peer_cpu))))
    results.show(["a real tree", "rsync, s", "dht, s", "ratio", "rsync's CPU time, s",
                  "dht's CPU time, s", "ratio"], rows,
                 TREE.format(count=len(files), rounds=TREE_ROUNDS, size=size / 1e6))


def cpu_of(pid: int) -> float:
    """The seconds that a process and its ended children have used."""
    times = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    return sum(map(int, times)) / os.sysconf("SC_CLK_TCK")


def write_modules(top: pathlib.Path, count: int) -> None:
    for number in range(count):
        folder = top / f"package-{number // 2500}/lib/part-{number // 50}"
        if number % 50 == 0:
            folder.mkdir(parents=True)
        (folder / f"module-{number}.js").write_text(f"{count:15} {number:15}\n")


def share_both(bed: Bench, origin: Host, other: Host) -> None:
    bed.share([other])
    origin.configure()
    origin.start_service()
    links.wait_for(lambda: "sharing " in origin.service.said(), "the origin shares")


def allow_inodes(files: int) -> None:
    """tmpfs counts each hard link as an inode."""
    subprocess.run(["mount", "-o", f"remount,nr_inodes={files * 10 + 1000}", "."], check=True)


def small_release(bed: Bench,
                  contents: int | pathlib.Path) -> tuple[int, Sequence[float], Sequence[float]]:
    """contents: a number of small files, or a tree. Returns the number of files, and the seconds
    for one changed file by hand and with dht."""
    origin, other = machines = bed.machines(2)
    top = origin.shared / "app"
    if isinstance(contents, int):
        write_modules(top, contents)
    else:
        # dht publish would leave Python's bytecode out, and rsync would not.
        copy_tree(origin, contents, top, "--exclude=__pycache__")
    count = sum(len(names) for _, _, names in os.walk(top))
    origin.start_rsync_daemon()
    share_both(bed, origin, other)
    publish = ["dht-share", "publish", "app", top]
    other.start("follow", run(origin, *publish).output, "files/app")
    publish += ["--wait", "14m", "--expect", 1]
    run(origin, *publish)
    run(other, "cp", "-a", top, "copy0")
    rounds = []
    for number in range(1, SMALL_ROUNDS + 2):
        (top / "version").write_text(f"{count} {number}\n")
        script = (f"cp -al copy{number - 1} copy{number}; {' '.join(RSYNC)} -a --delete "
                  f"--exclude '.dht-*' {origin.ip}::files/app/ copy{number}; "
                  f"ln -sfn copy{number} now; rm -rf copy{number - 2}")
        rounds.append((timed(other, 0, "sh", "-ec", script)[0], timed(origin, 0, *publish)[0]))
    run(other, "diff", "-rq", "--no-dereference", "-x", ".dht-*", "now/", "files/app/current/")
    for machine in machines:
        machine.switch_off()
    peer, own = zip(*rounds[1:])  # the first round deletes nothing
    return count, peer, own


def small(bed: Bench, args: argparse.Namespace) -> None:
    most = args.files or SMALL_FILES
    allow_inodes(most + sum(len(names) for _, _, names in os.walk(args.tree)))
    rows = []
    for title, contents in (("{:,} small files", most // 10), ("{:,} small files", most),
                            ("an installed tree of {:,} files", args.tree)):
        count, peer, own = small_release(bed, contents)
        rows.append((title.format(count), f"{statistics.median(peer):.2f}",
                     f"{statistics.median(own):.2f}", results.ratio(own, peer)))
    results.show(["one changed file of", "`cp -al` and rsync, s", "dht, to the verdict, s",
                  "ratio"], rows, SMALL.format(rounds=SMALL_ROUNDS))


def follower_cpu(bed: Bench, count: int, rounds: int) -> list[float]:
    """The seconds that dht follow and its dht share use for a release of so many files."""
    origin, other = machines = bed.machines(2)
    top = origin.shared / "app"
    write_modules(top, count)
    share_both(bed, origin, other)
    publish = ["dht-share", "publish", "app", top]
    follower = other.start("follow", run(origin, *publish).output, "files/app", "--keep", KEEP)
    releases, used = other.shared / "app/releases", []
    for number in range(KEEP + rounds):
        if number > 0:
            (top / "version").write_text(f"{count} {number}\n")
        run(origin, *publish, "--wait", "14m", "--expect", 1)
        links.wait_for(lambda: len(list(releases.glob("[0-9]*/"))) <= KEEP, "the oldest has gone")
        settle()
        used.append([cpu_of(follower.pid), cpu_of(other.service.pid)])
    for machine in machines:
        machine.switch_off()
    return [(after - before) / rounds for before, after in zip(used[KEEP - 1], used[-1])]


def follow(bed: Bench, args: argparse.Namespace) -> None:
    most = args.files or FOLLOW_FILES
    allow_inodes(most)
    used = {count: follower_cpu(bed, count, rounds)
            for count, rounds in ((most // 10, FOLLOW_ROUNDS), (most, 1))}
    results.show(["one changed file of", "`dht follow`, s", "`dht share`, s", "both, s", "ratio"],
                 [(f"{count:,}", *(f"{seconds:.2f}" for seconds in (*each, sum(each))),
                   f"{sum(each) / sum(used[most // 10]):.1f}") for count, each in used.items()],
                 FOLLOW.format(keep=KEEP, rounds=FOLLOW_ROUNDS))


def signer(bed: Bench, _: argparse.Namespace) -> None:
    origin, *others = machines = bed.machines(1 + SIGNER_FOLLOWERS)
    top = origin.shared / "app"
    write_modules(top, 1)
    bed.share(machines)
    channel = run(origin, "dht-share", "publish", "app", top).output
    for other in others:
        other.start("follow", channel, "files/app")
    publish = ["dht-share", "publish", channel, "--wait", "1m", "--expect", len(others)]
    run(origin, *publish, top)
    (origin.home / "signers").write_text("\n".join(
        run(origin, "dht-share", "publish", f"p{number}", "--print-key", "--signing-key",
            f"{number}.key").output for number in range(SIGNERS)))
    run(origin, *publish, "--signers", "signers")
    seconds: list[float] = []
    for number in range(HISTORY + 2 * SIGNER_ROUNDS):
        (top / "version").write_text(f"{number}\n")
        # Two signers alternate, because the last two records have their signers' grants.
        key = ["--signing-key", f"{number // 2 % 2}.key"] if number % 2 else []
        begun = time.monotonic()
        run(origin, *publish, top, *key)
        seconds.append(time.monotonic() - begun)
    owners, signers = seconds[HISTORY::2], seconds[HISTORY + 1::2]
    results.show(["a release to the verdict", "by the owner, ms", "by a signer, ms", "ratio"],
                 [("one changed file", *(f"{1000 * statistics.median(one):.1f}"
                                         for one in (owners, signers)),
                   results.ratio(signers, owners))],
                 SIGNER.format(followers=len(others), signers=SIGNERS, rounds=SIGNER_ROUNDS))


CASES = {"again": again, "shard": shard, "insert": insert, "many": many, "tree": tree,
         "small": small, "follow": follow, "signer": signer}


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--gigabytes", type=float, default=2)
    parser.add_argument("--files", type=int, default=0,
                        help=f"many: {MANY_FILES}, small: {SMALL_FILES}, follow: {FOLLOW_FILES}")
    parser.add_argument("--tree", type=pathlib.Path, default=sysconfig.get_path("stdlib"))
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    parser.add_argument("--against", type=pathlib.Path, help="another build, to take turns with")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if set(args.cases) - set(CASES) or os.geteuid() != 0:
        parser.error(f"it needs root, and the cases are: {', '.join(CASES)}")
    if args.inside:
        name, = args.cases
        bed = Bench(args.build, int(args.gigabytes * 1e9),
                    0 if name in ("tree", "small", "follow", "signer") else 10000,
                    in_memory=name in ("many", "tree", "small", "follow", "signer"))
        CASES[name](bed, args)
        return
    for name in args.cases or CASES:
        links.run_case([sys.executable, "-B", str(HERE / "releases.py"), name, "--inside",
                        f"--gigabytes={args.gigabytes}", f"--files={args.files}",
                        f"--tree={args.tree.resolve()}"], args.build, args.against)


if __name__ == "__main__":
    main()
