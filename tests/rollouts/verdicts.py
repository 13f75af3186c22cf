# SPDX-License-Identifier: BSD-2-Clause
"""The part of the oracle that judges verdicts and batches: promises 16, 18 and 19 of promises.md.

A switch gets into the journal after it has happened, and a success before dht knows of it. So a
turn is never longer in the journal than it really was, however busy the machine is."""
import collections
import dataclasses
import ipaddress
import json

# what: the link "switches"; the command "begins", "succeeds" or "fails"; the follower "stops" or
# "crashes". release: its number in the plan. list: its hash if the command tells it, or else "-".
Event = collections.namedtuple("Event", "machine what sequence release list")
STAGED_SEQUENCE, STAGED_ADDRESS = slice(64, 68), slice(140, 156)  # see channel/record.h
# After ten seconds of silence a machine holds nobody up in a revert. To the publisher, a
# silence may look some seconds longer than its fault was.
SILENT_S = 5


@dataclasses.dataclass
class Course:
    """What has happened with one release in batches, beside the journal."""
    begun: float
    first_event: int
    staged: set = dataclasses.field(default_factory=set)  # the numbers that publishers have named
    publishers: int = 0      # the runs of dht publish that were to lead forward
    had_rival: bool = False  # a second publisher has signed an ordinary release


class Journal:
    """A file to which the followers' commands append one line at a time."""

    def __init__(self, path):
        self.path = path
        path.touch()

    def add(self, machine, what, sequence, release):
        with self.path.open("a") as file:
            file.write(f"{machine.name} {what} {sequence} {release.number} -\n")

    def events(self):
        rows = (line.split() for line in self.path.read_text().split("\n")[:-1])
        return [Event(machine, what, int(sequence), int(release), listed)
                for machine, what, sequence, release, listed in rows]

    def machines(self, release):
        return {event.machine for event in self.events() if event.release == release.number}


# ---- Promise 16 ----

def judge_fall(receiver, before):
    """The number of this follower's link has fallen from `before`. It may have had a later turn
    that nobody has seen."""
    rollout, name = receiver.rollout, receiver.machine.name
    if not any(event.machine == name and event.sequence >= before and
               event.what in ("fails", "crashes") for event in rollout.publisher.journal.events()):
        rollout.oracle.report("no_failure", f"{name} has left release {before} for release "
                              f"{receiver.sequence}")


# ---- Promise 18 ----

def _lacks(receiver, events, said):
    """Returns why this machine does not bear the verdict out, or None. A release that another
    publisher has signed since then does not matter. If the release has the files that the machine
    had anyway, the success may be an earlier one."""
    success = None
    for event in events:
        if event.list == said["list"] and event.what == "succeeds":
            success = event
        elif event.list not in (said["list"], "-") and event.sequence < said["sequence"]:
            success = None
    if not success:
        return "its command has not succeeded"
    receiver.look()
    if receiver.has != success.release and receiver.sequence < said["sequence"]:
        return f"its link leads to release {receiver.sequence}"
    return None


def judge_success(rollout, job, said):
    """For a dht publish --wait that has ended with status 0."""
    events = rollout.publisher.journal.events()
    for machine, receiver in rollout.receivers.items():
        own = [event for event in events if event.machine == machine.name]
        if machine.is_up and (reason := _lacks(receiver, own, said)):
            rollout.oracle.report("false_verdict", f"{job.log.stem} for release "
                                  f"{said['sequence']}: {machine.name}: {reason}")


# ---- Promise 19 ----

def _judge_order(rollout, events, size):
    """events: of one staged release. A machine whose command fails stays in its turn. One that is
    gone for good does not, because the publisher is told to ignore it."""
    gone = {machine.name for machine in rollout.receivers if machine.is_gone}
    in_turn, succeeded = set(), set()
    for event in events:
        if event.what == "succeeds":
            succeeded.add(event.machine)
        in_turn = (in_turn | {event.machine}) - succeeded - gone
        if len(in_turn) > (size if succeeded else 1):
            rollout.oracle.report("too_many" if succeeded else "too_early",
                                  f"{sorted(in_turn)} switch to release {event.sequence} together")
            return


def _judge_service(rollout, release, events, size, excused):
    """events: of all numbers. A machine is down from a switch until its command succeeds, for
    whichever release. A machine on which the former release fails too may have been broken before
    the rollout. The journal does not tell, so only tests/batches counts it."""
    down, broken, begun = set(), set(), set()
    for event in events:
        is_late = event.what == "switches" and (event.machine, event.sequence) in begun
        if event.what == "succeeds":
            down.discard(event.machine)
            broken.discard(event.machine)
        elif event.what == "fails" and event.release != release.number:
            broken.add(event.machine)
        elif event.what in ("switches", "begins") and not is_late:
            down.add(event.machine)
            begun.add((event.machine, event.sequence))
        if len(counted := down - broken - excused) > size:
            rollout.oracle.report("too_many_down", f"{sorted(counted)} are down together, when "
                                  f"{event.machine} switches to release {event.sequence}")
            return


def _judge_retreat(rollout, name, events):
    """events: of one machine and one staged release. A follower that is stopped may not have heard
    of the failure yet."""
    whats = [event.what for event in events if event.what != "switches"]
    for what, following in zip(whats, whats[1:]):
        if what == "succeeds":
            return
        if (what, following) == ("fails", "begins"):
            rollout.oracle.report("stays", f"{name} runs release {events[0].sequence} again")
            return


def _was_passed_over(receiver, sequence):
    """A follower keeps the staged record that was reverted, and prefers the one that names it."""
    stored = json.loads((receiver.folder / "releases/.channel").read_text())
    staged = bytes.fromhex(stored.get("trial", ""))
    if int.from_bytes(staged[STAGED_SEQUENCE], "big") != sequence:
        return False
    return str(ipaddress.IPv6Address(staged[STAGED_ADDRESS]).ipv4_mapped) != receiver.machine.ip


def judge_batches(rollout, release, step, course):
    """Another publisher's record makes the followers forget whose turn it was. With a rival's
    ordinary release, all of them switch at once."""
    events = rollout.publisher.journal.events()[course.first_event:]
    forward = [event for event in events if event.release == release.number]
    size = step.size(len(rollout.receivers))
    turns_are_known = course.publishers == 1 and not course.had_rival
    for sequence in course.staged | set(sorted(event.sequence for event in forward)[:1]):
        staged = [event for event in forward if event.sequence == sequence]
        _judge_order(rollout, staged, size)
        for machine, receiver in rollout.receivers.items():
            own = [event for event in staged if event.machine == machine.name]
            _judge_retreat(rollout, machine.name, own)
            if own and turns_are_known and _was_passed_over(receiver, sequence):
                rollout.oracle.report("no_turn", f"{machine.name} has had release {sequence}")
    if not course.had_rival:
        _judge_service(rollout, release, events, size, {
            machine.name for machine in rollout.receivers
            if machine.is_gone or rollout.silence(machine, course.begun) >= SILENT_S})
