# SPDX-License-Identifier: BSD-2-Clause
"""What a seed decides about a rollout, apart from its faults: the fleet, the options, the files."""
import dataclasses
import zlib

MIB = 1 << 20
MARK = 32  # each file begins with so many bytes of its own, by which a partial file is recognized
COUNTED_TEXT = 3 * MIB


@dataclasses.dataclass
class Plan:
    kind: str = "list"      # a key of rollout.KINDS
    receivers: int = 2
    servers: int = 1
    releases: int = 2
    key: bool = False
    zones: str = ""         # "labels" or "subnets"
    network: str = ""       # a key of bed.NETWORKS
    wait: bool = False      # --wait
    delete: bool = False    # --delete
    overtakes: bool = False  # a release comes out while the one before is still arriving
    replaces: bool = False  # the origin keeps only the newest release
    stagger_s: float = 0    # the receivers start within this time
    limited: float = 0      # the share of receivers with --limit-rate
    leaves: float = 0       # the share of receivers whose target is not shared
    capped: float = 0       # the share of machines with share.upload_rate
    plain: float = 0        # the share of machines with share.compress = false
    older: float = 0        # the share of machines that run an earlier version, if there is one
    misses: float = 0       # the chance that a receiver misses an early release
    counts: bool = False    # the last release has no faults, and its bytes on the wire are judged

    def is_counted(self, number):
        return self.counts and number == self.releases

    def __str__(self):
        return " ".join(name if value is True else f"{name}={value}"
                        for name, value in vars(self).items() if value)


@dataclasses.dataclass
class Step:
    """How a pipeline publishes one release."""
    batch: str = ""        # --batch
    bad: tuple = ()        # the machines on which its command fails
    then: str = ""         # "continue" or "rollback", after the publisher has been killed
    interrupt_at: int = 1  # it is killed when so many machines have switched

    def size(self, machines):
        if self.batch.endswith("%"):
            return max(1, machines * int(self.batch[:-1]) // 100)
        return int(self.batch)


def draw_step(rng, machines):
    if rng.random() < 0.2:
        return Step()
    bad = rng.choice([(), (), (), tuple(machines), (rng.choice(machines),)])
    return Step(rng.choice(["1", "2", "3", "50%"]), bad,
                rng.choice(["", "", "continue", "continue", "rollback"]), rng.choice([1, 1, 2, 3]))


def draw_plan(rng, kinds):
    plan = _draw_any_plan(rng, rng.choice(kinds))
    if plan.kind == "pipeline":
        # Its first release has no batches, and it needs the former release's folder to go back.
        # Its verdicts need every machine, and promise more than those of earlier versions.
        return dataclasses.replace(plan, releases=plan.releases + 1, overtakes=False,
                                   replaces=False, misses=0, older=0)
    if plan.kind == "url" or plan.plain or plan.older:
        return plan
    return dataclasses.replace(plan, releases=plan.releases + 1, counts=True)


def _draw_any_plan(rng, kind):
    return Plan(kind=kind, receivers=rng.randint(3, 6), servers=rng.choice([1, 1, 3]),
                releases=rng.choice([1, 2, 2, 3]), key=rng.random() < 0.4,
                zones=rng.choice(["", "labels", "subnets"]),
                wait=rng.random() < 0.6 and kind != "url",
                delete=rng.random() < 0.6 and kind == "list", overtakes=rng.random() < 0.3,
                replaces=rng.random() < 0.5, stagger_s=rng.choice([0, 0.5, 2]),
                limited=rng.choice([0, 0, 0.3, 1]), leaves=rng.choice([0, 0, 0.3]),
                network=rng.choice(["", "fabric", "tailnet"]), capped=rng.choice([0, 0, 0.3]),
                plain=rng.choice([0, 0, 0, 0, 0.3]), older=rng.choice([0, 0, 0.4]),
                misses=rng.choice([0, 0.3]))


def draw_settings(rng, plan):
    """For one machine's share.conf."""
    settings = {"zone": rng.choice("abc")} if plan.zones == "labels" else {}
    if rng.random() < plan.capped:
        settings["upload_rate"] = "1M"
    if rng.random() < plan.plain:
        settings["compress"] = False
    return settings


def _text(rng, size):
    """It is compressed to about a tenth."""
    words = [rng.randbytes(16).hex().encode() for _ in range(200)]
    return (rng.randbytes(MARK) + b" ".join(rng.choices(words, k=size // 32)))[:size]


def _contents(rng, size):
    """Random bytes, text, or a part of each."""
    text = rng.choice([0, 0, size, rng.randint(0, size)])
    return b"".join(rng.sample([_text(rng, text), rng.randbytes(size - text)], 2))


def _edited(rng, data, most):
    """The next version of a file. In three places, up to `most` bytes go, and others come."""
    for _ in range(3):
        at = rng.randint(0, len(data))
        data = data[:at] + _contents(rng, rng.randint(0, most)) + data[at + rng.randint(0, most):]
    return rng.randbytes(MARK) + data


def coded_size(data, old):
    """Roughly the bytes that a file takes on the network, if the receiver has `old`."""
    blocks = (data[at:at + (1 << 16)] for at in range(0, len(data), 1 << 16))
    return sum(len(zlib.compress(block, 1)) for block in blocks if block not in old)


def _large(rng):
    """A large file has 1 MiB, and a table of pieces needs 2 MiB."""
    return _contents(rng, rng.choice([MIB, 2 * MIB, *(rng.randint(MIB, 4 * MIB) for _ in "123")]))


def draw_counted(rng, former):
    """All files change a little, which needs deltas. One also grows, which needs compression."""
    files = {path: _edited(rng, data, 100) for path, data in former.items()}
    files[max(files, key=lambda path: len(files[path]))] += _text(rng, COUNTED_TEXT)
    return files


def draw_file(rng, former):
    if former and rng.random() < 0.6:
        return {"model": _edited(rng, former["model"], MIB // 2)}
    return {"model": _large(rng) + rng.randbytes(rng.choice([0, MIB]))}


def draw_folder(rng, former, changes_kinds):
    """The files of a release by their names. About half of the former release stays, and a quarter
    is edited."""
    def name(stem, count):
        return f"{rng.choice(['', 'a/', 'a/b/'])}{stem}{rng.randrange(count)}"

    files = {path: data if rng.random() < 2 / 3 else _edited(rng, data, len(data) // 4)
             for path, data in former.items()
             if rng.random() < 0.75 and not path.startswith("shifty")}
    files.update({name("large", 2): _large(rng) for _ in range(rng.choice([0, 1, 1, 2]))})
    files.update({name("small", 20): _contents(rng, rng.choice([0, 100, 5000, 5000, 150_000]))
                  for _ in range(rng.choice([1, 8, 40]))})
    files.update({name("copy", 2): rng.choice([*files.values(), *former.values()])
                  for _ in range(rng.randrange(3))})
    files["version"] = rng.randbytes(40)
    if changes_kinds:
        files[rng.choice(["shifty", "shifty/file"])] = rng.randbytes(40)
    return files
