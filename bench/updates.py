#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What compression and deltas gain, and what they cost. It needs root, rsync, time and npm.

pairs    a channel goes from one real version to the next, beside rsync -z to one machine
plain    the same for the pair node, without the share key that all other cases have
far      the pairs node and npm, from an origin that is 50 ms away
crowded  the pair jar, while other traffic fills the origin's link
first    the pair npm, to machines that have nothing yet
slow     the same at 10 Mbit/s, to 1 follower
line     the pair node at 10 Mbit/s, to 1 follower and to 16
tiny     a change of nine bytes to 16 followers, and its rollback
list     the bytes for one changed file among many, beside the size of their list
random   a large file at 1 Gbit/s, all of whose random bytes have changed
header   the same, but only its header has changed
busy     the same with new text, while other programs keep the sender's CPUs busy
far_random, far_header, far_busy    those three, from 50 ms away
memory   the peak memory for the delta of a file that is ten times as large; it is on the disk

CASE:NAME selects one pair for one of the first seven.
"""
import argparse
import contextlib
import functools
import itertools
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

import links
import pairs
import results
from links import RSYNC, Bench, Host
from releases import run, settle

HERE = pathlib.Path(__file__).resolve().parent
MB = 10**6
FOLLOWERS, MBIT = 4, 40
LINE_FOLLOWERS, LINE_MBIT = 16, 10
FAST_MBIT = 1000
FAR_MS = 50
TINY_FOLLOWERS, TINY_MBIT, TINY_ROUNDS = 16, 5, 3  # so many times --rounds
DEFAULT_PAIRS = {"plain": "node", "far": "n*", "crowded": "jar", "first": "npm", "slow": "npm",
                 "line": "node"}
COUNTS = {"pairs": (1, FOLLOWERS), "slow": (1,), "line": (1, LINE_FOLLOWERS)}
STREAMS = 2  # of other traffic
Row = list[object]

UPDATES = f"""The machines are network namespaces on one host, with their files in tmpfs. Links have
{MBIT} Mbit/s, unless the row names a speed. dht encrypts with a share key, as it does by default,
in all tables of this section. rsync does not encrypt. It updates one machine from a daemon, with
`TCP_NODELAY` at both ends, and `-az --zc=zstd --delete`; unchanged files keep their times. dht's
time is that of `dht publish --wait`, and the publisher no longer has the old version. The bytes are
all that leave or enter the origin, with headers, lists and announcements. The last column has the
most that enters any follower. Other traffic is {STREAMS} endless TCP streams from the origin to a
further machine; that row counts only the bytes that enter a receiver. Before each run, the
receivers go back to the old version, and each changed file gets a new last line, so that no machine
has it already."""
TINY = f"""`dht publish --wait` of a release with one file, in tmpfs, at {TINY_MBIT} Mbit/s."""
LIST = """A channel with one follower. The bytes are all that the two machines send to each other
during `dht publish --wait`, with headers. Their traffic with dhtd is beside that."""
FAST = f"""`dht fetch -o` replaces a shared file at {FAST_MBIT} Mbit/s, in tmpfs. The ratio is to
the time that the file's plain bytes need on the link. The text is random hex digits. A busy sender
has half of the CPUs, with an endless loop on each, and the receiver has the other half. The old
file's hash is in the receiver's cache."""
MEMORY = f"""`dht fetch -o` replaces a shared file of random bytes whose header has changed, at
{FAST_MBIT} Mbit/s. The figures are peak RSS; those of `dht share` are since its start."""


def set_links(machines: Sequence[Host], mbit: float) -> None:
    for machine in machines:
        machine.set_speed(mbit)
        machine.set_speed(mbit, is_down=True)


def measure(machines: Sequence[Host],
            job: Callable[[], object]) -> tuple[float, list[int], list[int]]:
    """The seconds that a job takes, and the bytes that each machine receives and sends."""
    before, begun = [machine.traffic() for machine in machines], time.monotonic()
    job()
    seconds, after = time.monotonic() - begun, [machine.traffic() for machine in machines]
    received, sent = ([new[way] - old[way] for old, new in zip(before, after)] for way in (0, 1))
    return seconds, received, sent


# ---- Channels ----

class Channel:
    """An origin that publishes its folder `top`, and its followers. `variables` select their
    build."""

    def __init__(self, bed: Bench, followers: int, variables: dict[str, str],
                 is_far: bool = False) -> None:
        self.followers = bed.machines(followers)
        rack = links.Rack(bed, bed.count, FAST_MBIT, FAR_MS) if is_far else None
        self.origin = Host(bed, bed.count, rack)
        bed.count += 1
        self.machines = [self.origin, *self.followers]
        for machine in self.machines:
            machine.variables.update(variables)
        self.top = self.origin.shared / "app"
        self.top.mkdir()
        (self.top / "version").write_text(self.origin.name)
        self.changed: list[pathlib.Path] = []

    def overwrite(self, source: pathlib.Path) -> None:
        """Unchanged files keep their times."""
        names = run(self.origin, "rsync", "-rl", "--safe-links", "--executability", "--chmod=a+rX",
                    "--checksum", "--delete", "--exclude=.dht-*", "--exclude=/version",
                    "--out-format=%i %n", f"{source}/", self.top).output
        self.changed = [self.top / name for name in re.findall(r"^>f\S+ (.*)", names, re.M)]

    def stamp(self) -> None:
        """Makes the changed files differ from all copies, also from those of another channel."""
        line = f"\n{os.urandom(4).hex()}\n"
        for path in self.changed:
            with open(path, "a") as file:
                file.write(line)

    def start(self) -> None:
        """Brings the first release to all followers."""
        self.origin.bed.share(self.machines)
        name = run(self.origin, "dht-share", "publish", "app", self.top).output
        for machine in self.followers:
            machine.start("follow", name, "files/app")
        self.publish()

    def publish(self, what: str = "files/app") -> None:
        process = self.origin.start("publish", "app", what, "--wait", "14m", "--expect",
                                    len(self.followers))
        if process.wait() != 0:
            raise SystemExit(f"dht publish has failed: {process.said()[-999:]}")

    def roll_back(self) -> None:
        self.publish("--rollback")

    def check(self, *more: pathlib.Path) -> None:
        """Compares the followers' files, and those in more folders, with the origin's."""
        for copy in (*more, *(machine.shared / "app/current" for machine in self.followers)):
            run(self.origin, "diff", "-rq", "--no-dereference", "-x", ".dht-*", self.top,
                f"{copy}/")


def builds(args: argparse.Namespace) -> list[dict[str, str]]:
    """The variables that select this build, and the one that it takes turns with."""
    return [{}, *([links.variables_for(args.against, "against")] if args.against else [])]


def compare(title: str, args: argparse.Namespace, own: Sequence[float],
            other: Sequence[float]) -> None:
    """Prints the times of both builds to standard error, so that they stay out of RESULTS.md."""
    times = (" ".join(f"{one:.3f}" for one in rounds) for rounds in (own, other))
    print(f"{title}: {results.ratio(own, other)} times as long as commit "
          f"{results.commit_of(args.against)}: {' s beside '.join(times)} s", file=sys.stderr)


def start_other_traffic(origin: Host) -> None:
    sink, = origin.bed.machines(1)
    for port in range(9001, 9001 + STREAMS):
        with sink.space.socket() as listener, origin.space.socket() as sender:
            listener.bind((sink.ip, port))
            listener.listen()
            sender.connect((sink.ip, port))
            with listener.accept()[0] as receiver:
                origin.spawn("sh", "-c", "exec cat /dev/zero >&0", stdin=sender)
                sink.spawn("sh", "-c", "exec cat >/dev/null", stdin=receiver)


def update(bed: Bench, args: argparse.Namespace, case: str, pair: str, followers: str) -> Row:
    is_slow = case in ("slow", "line")
    channels = [Channel(bed, int(followers), one, is_far=case == "far") for one in builds(args)]
    own = channels[0]
    origin, other = own.machines[:2]
    for channel in channels:
        if case not in ("first", "slow"):
            channel.overwrite(args.pairs / pair / "old")
        run(channel.followers[0], "cp", "-a", channel.top, "old")
        channel.start()
        set_links(channel.machines, LINE_MBIT if is_slow else MBIT)
        channel.overwrite(args.pairs / pair / "new")
        if case == "crowded":
            start_other_traffic(channel.origin)
    origin.start_rsync_daemon()
    size = sum(path.lstat().st_size for path in own.top.rglob("*") if path.is_file())

    def rsync() -> None:
        run(other, *RSYNC, "-az", "--zc=zstd", "--delete", "--exclude=.dht-*",
            f"{origin.ip}::files/app/", "copy")

    turns = [(own, rsync), *((channel, channel.publish) for channel in channels)]
    found: list[list[tuple[float, int, int]]] = [[] for _ in turns]
    for number in range(args.slow_rounds if is_slow else args.rounds):
        run(other, "sh", "-ec", "rm -rf copy; cp -al old copy")
        for channel in channels:
            if number > 0:
                channel.roll_back()
            channel.stamp()
        time.sleep(3)  # dht share hashes a file when that has been quiet for a while
        for (channel, job), rounds in zip(turns, found):
            settle()
            links.warm_memory(size * (1 if job is rsync else len(channel.followers)))
            seconds, received, sent = measure(channel.machines, job)
            most = max(received[1:])
            rounds.append((seconds, most if case == "crowded" else received[0] + sent[0], most))
    for channel in channels:
        channel.check(*[other.home / "copy"] * (channel is own))
    title = pair + {"pairs": "", "plain": ", without a share key", "first": ", as a first release",
                    "slow": f", as a first release at {LINE_MBIT} Mbit/s",
                    "crowded": ", beside other traffic", "far": f", from {FAR_MS} ms away",
                    "line": f", at {LINE_MBIT} Mbit/s"}[case]
    peer, dht, *against = ([statistics.median(one) for one in zip(*rounds)] for rounds in found)
    if against:
        compare(title, args, *([seconds for seconds, *_ in rounds] for rounds in found[1:]))
        print(f"{title}: {dht[1] / peer[1]:.3f} times rsync's bytes, beside "
              f"{against[0][1] / peer[1]:.3f}", file=sys.stderr)
    return [title, f"{size / MB:.0f}", f"{peer[0]:.1f}", f"{peer[1] / MB:.2f}", followers,
            f"{dht[0]:.1f}", f"{dht[1] / MB:.2f}", f"{dht[2] / MB:.2f}"]


def tiny(bed: Bench, args: argparse.Namespace, _: str) -> Row:
    channels = [Channel(bed, TINY_FOLLOWERS, one) for one in builds(args)]
    for channel in channels:
        channel.start()
        set_links(channel.machines, TINY_MBIT)
    settle()
    titles = {"a change of nine bytes": Channel.publish, "its rollback": Channel.roll_back}
    found: dict[str, list[list[float]]] = {title: [[] for _ in channels] for title in titles}
    for _round in range(TINY_ROUNDS * args.rounds):
        for number, channel in enumerate(channels):
            (channel.top / "version").write_bytes(os.urandom(9))
            for title, job in titles.items():
                time.sleep(0.3)  # the followers delete their oldest release
                found[title][number].append(measure([], functools.partial(job, channel))[0])
    if args.against:
        for title, times in found.items():
            compare(title, args, *times)
    return [TINY_FOLLOWERS, *(f"{1000 * statistics.median(own):.0f}" for own, *_ in found.values())]


def one_of_many(bed: Bench, args: argparse.Namespace, _: str) -> Row:
    channel = Channel(bed, 1, {})
    paths = [channel.top / f"part-{number // 50}/module-{number}.js"
             for number in range(args.files - 1)]
    for path in paths:
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(os.urandom(32))
    channel.start()
    settle()
    set_links(channel.machines, MBIT)
    paths[len(paths) // 2].write_bytes(os.urandom(32))
    received, sent = measure([bed.server, *channel.machines], channel.publish)[1:]
    channel.check()
    between, size = sum(sent[1:]) - received[0], (channel.top / ".dht-published").stat().st_size
    return [f"{args.files:,}", f"{size / 1000:,.0f}", f"{between / 1000:,.0f}",
            f"{100 * between / size:.1f}", f"{(received[0] + sent[0]) / 1000:,.0f}"]


# ---- One large file ----

def write_random(path: pathlib.Path, size: int, is_text: bool = False) -> None:
    with open(path, "wb") as file:
        for _ in range(size // MB):
            file.write(os.urandom(MB // 2).hex().encode() if is_text else os.urandom(MB))


class Transfer:
    """A sender, whose file has a header of its own before `body`, and a receiver. `variables`
    select their build."""

    def __init__(self, bed: Bench, body: pathlib.Path, variables: dict[str, str],
                 is_far: bool = False) -> None:
        self.sender, self.receiver = bed.machines(2)
        if is_far:
            bridge = f"far{bed.count}"
            links.far_bridge(bed.wire.hub, bridge, FAR_MS / 2000, is_fast=True)
            bed.wire.hub.batch([f"link set {bed.wire.ports[self.sender.space]} master {bridge}"])
        self.machines = [self.sender, self.receiver]
        for machine in self.machines:
            machine.variables.update(variables)
        set_links(self.machines, FAST_MBIT)
        with open(body, "rb") as source, open(self.sender.shared / "large", "wb") as file:
            file.write(os.urandom(300))
            shutil.copyfileobj(source, file, MB)
        self.hash = links.hash_of(self.sender.shared / "large")
        self.target = self.receiver.shared / "large"

    def fetch(self) -> int:
        """Returns the peak memory in KiB."""
        return run(self.receiver, "dht-share", "fetch", self.hash, "-o", self.target).memory

    def put_back(self, old: pathlib.Path, name: str) -> None:
        """Waits until the receiver shares the old file, whose hash is `name`, and has that hash in
        its cache. dht share saves the cache only later, so a fetch would read the file again."""
        def is_shared() -> bool:
            with self.receiver.ask(f"/sha256/{name}?hop=1", "HEAD") as response:
                return bool(response.status == 200)

        self.target.unlink(missing_ok=True)
        os.rename(shutil.copyfile(old, "copy"), self.target)
        links.wait_for(is_shared, "the old file is shared")
        run(self.receiver, "dht-share", "fetch", name, "-o", self.target)


@contextlib.contextmanager
def busy_sender(sender: Host) -> Iterator[None]:
    """What this process starts meanwhile runs on the other CPUs."""
    cpus = sorted(os.sched_getaffinity(0))
    busy = cpus[:max(len(cpus) // 2, 1)]
    run(sender, "taskset", "-apc", ",".join(map(str, busy)), sender.service.pid)
    loops = [sender.spawn("taskset", "-c", cpu, "sh", "-c", "while :; do :; done") for cpu in busy]
    os.sched_setaffinity(0, cpus[len(cpus) // 2:])
    yield
    os.sched_setaffinity(0, cpus)
    for loop in loops:
        loop.end()


def fast(bed: Bench, args: argparse.Namespace, word: str) -> Row:
    case, is_far = word.removeprefix("far_"), word.startswith("far_")
    old, new = pathlib.Path("old"), pathlib.Path("old" if case == "header" else "new")
    for path in {old, new}:
        write_random(path, bed.size, is_text=case == "busy")
    old_hash = links.hash_of(old)
    transfers = [Transfer(bed, new, one, is_far) for one in builds(args)]
    bed.share([machine for one in transfers for machine in one.machines])
    found: dict[Transfer, list[tuple[float, int]]] = {one: [] for one in transfers}
    for one in transfers * args.rounds:
        one.put_back(old, old_hash)
        links.warm_memory(bed.size)
        with busy_sender(one.sender) if case == "busy" else contextlib.nullcontext():
            seconds, _, sent = measure(one.machines, one.fetch)
        found[one].append((seconds, sum(sent)))
    if any(links.hash_of(one.target) != one.hash for one in transfers):
        raise SystemExit(f"{case}: the file has wrong contents")
    seconds, size = map(statistics.median, zip(*found[transfers[0]]))
    if args.against:
        compare(word, args, *([one for one, _ in rounds] for rounds in found.values()))
    title = {"random": "random bytes, all changed", "header": "random bytes, a changed header",
             "busy": "text, all changed, from a busy sender"}[case]
    title += f", {FAR_MS} ms away" if is_far else ""
    return [f"{bed.size / 1e9:g} GB of {title}", f"{size / MB:,.1f}", f"{seconds:.2f}",
            f"{seconds * FAST_MBIT * MB / 8 / bed.size:.2f}"]


def memory(bed: Bench, *_: object) -> Row:
    old, size = pathlib.Path("old"), 10 * bed.size
    write_random(old, size)
    transfer = Transfer(bed, old, {})
    old.rename(transfer.target)
    bed.share(transfer.machines)
    peaks = [transfer.fetch()]
    for machine in transfer.machines:
        status = pathlib.Path(f"/proc/{machine.service.pid}/status").read_text()
        peaks.append(int(re.findall(r"VmHWM:\s+(\d+)", status)[0]))
    return [f"{size / 1e9:g} GB", f"{sum(transfer.sender.traffic()) / MB:,.1f}",
            *(f"{peak * 1024 / MB:.0f}" for peak in peaks)]


# ---- The tables ----

CASES: dict[str, Callable[..., Row]] = {
    "pairs": update, "plain": update, "far": update, "crowded": update, "first": update,
    "slow": update, "line": update, "tiny": tiny, "list": one_of_many, "random": fast,
    "header": fast, "busy": fast, "far_random": fast, "far_header": fast, "far_busy": fast,
    "memory": memory}
TITLES = {
    update: ["a real update", "size, MB", "rsync to one, s", "MB", "followers", "dht to all, s",
             "MB", "into one, MB"],
    tiny: ["followers", "a change of nine bytes, ms", "its rollback, ms"],
    one_of_many: ["one changed file of", "the list, kB", "transferred, kB", "% of the list",
                  "with dhtd, kB"],
    fast: ["an update on a fast link", "transferred, MB", "s", "ratio"],
    memory: ["memory for a delta of", "transferred, MB", "`dht fetch`, MB",
             "the sender's `dht share`, MB", "the receiver's, MB"]}


def function_of(word: str) -> Callable[..., Row] | None:
    return CASES.get(word.partition(":")[0])


def rows_of(word: str, folder: pathlib.Path) -> list[str]:
    """A word for each row of a case: CASE[:PAIR[:FOLLOWERS]]. folder: with the pairs."""
    if function_of(word) is not update:
        return [word]
    case, _, pair = word.partition(":")
    pair = pair or DEFAULT_PAIRS.get(case, "*")
    names = sorted(path.parent.name for path in folder.glob(f"{pair}/new"))
    if not names:
        print(f"SKIP: {word}: there is no {folder}/{pair}/new", file=sys.stderr)
    counts = COUNTS.get(case, (FOLLOWERS,))
    return [f"{case}:{name}:{count}" for name in names for count in counts]


def run_row(word: str, args: argparse.Namespace) -> Row:
    """Each row has a bed of its own."""
    options = [f"--{name.replace('_', '-')}={value}" for name, value in vars(args).items()
               if value and name != "cases"]
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir="/var/tmp") as folder:
        return list(json.loads(subprocess.check_output(links.isolated(
            [sys.executable, "-B", str(HERE / "updates.py"), f"--inside={word}", *options]),
            cwd=folder)))


def parse_arguments() -> argparse.Namespace:
    def folder(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", default=list(CASES))
    parser.add_argument("--pairs", type=folder, metavar="FOLDER",
                        help="with NAME/old and NAME/new, in place of downloads into the build")
    parser.add_argument("--gigabytes", type=float, default=1, help="of the large file")
    parser.add_argument("--rounds", type=int, default=5, help="for each median")
    parser.add_argument("--slow-rounds", type=int, default=3, help="the same at 10 Mbit/s")
    parser.add_argument("--files", type=int, default=100_000, help="for list")
    parser.add_argument("--build", type=folder, default=HERE.parent / "build")
    parser.add_argument("--against", type=folder, metavar="BUILD",
                        help="takes turns with this build in all cases but list and memory")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not all(map(function_of, args.cases)) or os.geteuid() != 0:
        parser.error(f"it needs root, and the cases are: {', '.join(CASES)}")
    return args


def main() -> None:
    args = parse_arguments()
    if args.inside:
        case, *more = args.inside.split(":")
        os.umask(0o022)
        bed = Bench(args.build, int(args.gigabytes * 1e9), 0, in_memory=case != "memory")
        if case != "plain":
            bed.make_key()
        print(json.dumps(CASES[case](bed, args, case, *more)))
        return
    methods = {update: f"{UPDATES} Each figure is the median of {args.rounds} runs, or of "
                       f"{args.slow_rounds} at {LINE_MBIT} Mbit/s.",
               tiny: f"{TINY} Each figure is the median of {TINY_ROUNDS * args.rounds}.",
               fast: f"{FAST} Each figure is the median of {args.rounds}.",
               one_of_many: LIST, memory: MEMORY}
    if not args.pairs and update in map(function_of, args.cases):
        args.pairs = args.build / "pairs"
        pairs.fill(args.pairs)
        methods[update] += f"\n\n{pairs.LEGEND}"
    words = [row for word in args.cases for row in rows_of(word, args.pairs)]
    for function, rows in itertools.groupby(words, function_of):
        results.show(TITLES[function], (run_row(word, args) for word in rows),
                     methods[function])


if __name__ == "__main__":
    main()
