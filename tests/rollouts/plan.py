# SPDX-License-Identifier: BSD-2-Clause
"""What a seed decides about a rollout, apart from its faults: the fleet, the options, the files."""
import dataclasses

MIB = 1 << 20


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
    if plan.kind != "pipeline":
        return plan
    # Its first release has no batches, and it needs the former release's folder to go back.
    return dataclasses.replace(plan, releases=plan.releases + 1, overtakes=False, replaces=False)


def _draw_any_plan(rng, kind):
    return Plan(kind=kind, receivers=rng.randint(3, 6), servers=rng.choice([1, 1, 3]),
                releases=rng.choice([1, 2, 2, 3]), key=rng.random() < 0.4,
                zones=rng.choice(["", "labels", "subnets"]),
                wait=rng.random() < 0.6 and kind != "url",
                delete=rng.random() < 0.6 and kind == "list", overtakes=rng.random() < 0.3,
                replaces=rng.random() < 0.5, stagger_s=rng.choice([0, 0.5, 2]),
                limited=rng.choice([0, 0, 0.3, 1]), leaves=rng.choice([0, 0, 0.3]),
                network=rng.choice(["", "fabric", "tailnet"]))


def _large(rng):
    """A large file has 1 MiB, and a table of pieces needs 2 MiB."""
    return rng.randbytes(rng.choice([MIB, 2 * MIB, *(rng.randint(MIB, 4 * MIB) for _ in "123")]))


def draw_file(rng):
    return {"model": _large(rng) + rng.randbytes(rng.choice([0, MIB]))}


def draw_folder(rng, former, changes_kinds):
    """The files of a release by their names. About half of the former release stays."""
    def name(stem, count):
        return f"{rng.choice(['', 'a/', 'a/b/'])}{stem}{rng.randrange(count)}"

    files = {path: data for path, data in former.items()
             if rng.random() < 0.5 and not path.startswith("shifty")}
    files.update({name("large", 2): _large(rng) for _ in range(rng.choice([0, 1, 1, 2]))})
    files.update({name("small", 20): rng.randbytes(rng.choice([0, 100, 5000, 5000, 150_000]))
                  for _ in range(rng.choice([1, 8, 40]))})
    files.update({name("copy", 2): rng.choice([*files.values(), *former.values()])
                  for _ in range(rng.randrange(3))})
    files["version"] = rng.randbytes(40)
    if changes_kinds:
        files[rng.choice(["shifty", "shifty/file"])] = rng.randbytes(40)
    return files
