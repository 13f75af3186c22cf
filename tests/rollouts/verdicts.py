# SPDX-License-Identifier: BSD-2-Clause
"""The part of the oracle that judges verdicts and batches, by promises 18 and 19 of HACKING.md.

A switch gets into the journal after it has happened, and a success before dht knows of it. So a
turn is never longer in the journal than it really was, however busy the machine is."""
import collections
import ipaddress
import json

# what: "switches", "begins" or "succeeds". release: its number in the plan. list: its hash, or "-".
Event = collections.namedtuple("Event", "machine what sequence release list")
TRIAL_SEQUENCE, TRIAL_ADDRESS = slice(64, 68), slice(140, 156)  # see dht-share-http(7)


class Journal:
    """A file to which the followers' commands append one line at a time."""

    def __init__(self, path):
        self.path = path
        path.touch()

    def add(self, machine, sequence, release):
        with self.path.open("a") as file:
            file.write(f"{machine.name} switches {sequence} {release.number} -\n")

    def events(self):
        rows = (line.split() for line in self.path.read_text().split("\n")[:-1])
        return [Event(machine, what, int(sequence), int(release), listed)
                for machine, what, sequence, release, listed in rows]

    def machines(self, release):
        return {event.machine for event in self.events() if event.release == release.number}


# ---- Promise 18 ----

def _lacks(receiver, events, said):
    """Returns why this machine does not bear the verdict out, or None. A release that another
    publisher has signed since then does not matter. If the release has the files that the machine
    had anyway, the success may be an earlier one."""
    success = None
    for event in sorted(events, key=lambda one: one.sequence):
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
    """events: of one trial. A machine whose command fails stays in its turn. One that is gone for
    good does not, because the publisher is told to ignore it."""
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


def _was_passed_over(receiver, sequence):
    """A follower keeps the trial that was given up, and prefers the record that names itself."""
    stored = json.loads((receiver.folder / "releases/.channel").read_text())
    trial = bytes.fromhex(stored.get("trial", ""))
    if int.from_bytes(trial[TRIAL_SEQUENCE], "big") != sequence:
        return False
    return str(ipaddress.IPv6Address(trial[TRIAL_ADDRESS]).ipv4_mapped) != receiver.machine.ip


def judge_batches(rollout, release, step, trials, had_rival):
    """trials: the numbers that the release is known to have had in batches, beside its first.
    Another publisher's release makes the followers forget whose turn it was."""
    events = [one for one in rollout.publisher.journal.events() if one.release == release.number]
    for sequence in trials | set(sorted(event.sequence for event in events)[:1]):
        own = [event for event in events if event.sequence == sequence]
        _judge_order(rollout, own, step.size(len(rollout.receivers)))
        for machine, receiver in rollout.receivers.items():
            has_had = any(event.machine == machine.name for event in own)
            if has_had and not had_rival and _was_passed_over(receiver, sequence):
                rollout.oracle.report("no_turn", f"{machine.name} has had release {sequence}")
