# SPDX-License-Identifier: BSD-2-Clause
"""A channel whose followers run a command, and whose publisher waits for verdicts and uses batches.

The commands write a journal. By that, verdicts.py judges what dht publish says and does."""
import contextlib
import json
import pathlib
import signal
import threading
import time

import channels
import lab
import plan
import roles
import verdicts
from bed import note, now
from testbed import Process

# With the longest, a verdict outlasts the doubt about a dht server that has restarted.
WAIT_SECONDS = (4, 20, 100, 100)
REPEAT_SECONDS = 15


def _written_at(path):
    return path.exists() and path.stat().st_mtime_ns


class Service(roles.Follower):
    """Its command takes as long as the file `slow` in its home says. It fails while there is a file
    `broken`, and for a release whose file `bad` names this machine."""

    def __init__(self, rollout, machine, rng):
        super().__init__(rollout, machine, rng)
        self.looking = threading.Lock()
        self.usual_s = rng.choice(["0.3", "0.5", "1"])
        (machine.home / "slow").write_text(self.usual_s)

    def script(self):
        name, journal = self.machine.name, self.rollout.publisher.journal.path
        return f"""set -e; journal={journal}; label=$(cat $DHT_RELEASE/label)
            bad=$(grep -x {name} $DHT_RELEASE/bad || :)
            tell() {{ echo {name} $1 $DHT_SEQUENCE $label $DHT_LIST >>$journal; }}
            tell begins; sleep $(cat ~/slow)
            if test -e ~/broken || test -n "$bad"; then tell fails; exit 1; fi; tell succeeds"""

    def command(self):
        """It is called before each start, while no follower runs that could move the link."""
        self.look()
        if self.machine.job and self.release:
            self.tell("crashes" if signal.SIGKILL in self.machine.job.hits else "stops")
        return [*super().command(), "--run", self.script()]

    def tell(self, what):
        self.rollout.publisher.journal.add(self.machine, what, self.sequence, self.release)

    def lowest(self):
        """After a turn the number may fall, and judge_fall() asks for the reason."""
        return min(self.sequence, 1) if self.rollout.publisher.step.batch else self.sequence

    def look(self):
        with self.looking:
            before = self.sequence
            super().look()
            if self.sequence > before:
                self.tell("switches")
            elif self.sequence < before:
                verdicts.judge_fall(self, before)

    def is_done(self, number):
        return self.rollout.publisher.concluded >= number or self.machine.is_gone

    def is_waited_for(self, known):
        return False  # the publisher waits for it


class Pipeline(roles.ChannelPublisher):
    """Publishes each release as its plan.Step says. Then it makes sure, with an ordinary verdict,
    that the fleet has the last release that was not aborted. A second publisher holds `rivalry`
    while it is at work."""

    def __init__(self, rollout, rng):
        super().__init__(rollout, rng)
        self.journal = verdicts.Journal(pathlib.Path("journal").absolute())
        self.rivalry, self.concluded, self.good = threading.Lock(), 0, None
        self.step, self.outcomes = plan.Step(), []
        self.rivals = 0  # the second publisher's releases, when the last release was concluded

    def draw_step(self, number):
        names = [machine.name for machine in self.rollout.receivers]
        return plan.draw_step(self.rng, names) if number > 1 else plan.Step()

    def wait_seconds(self):
        return self.rng.choice(WAIT_SECONDS)

    def prepare(self, number):
        self.step = self.draw_step(number)
        self.files = {**self.draw(), "label": b"%d" % number,
                      "bad": "".join(f"{name}\n" for name in self.step.bad).encode()}
        self.write(number, self.files)
        return roles.Release(number, self.files, "version")

    def publish(self, release):
        """All is done in see_through(), while the faults come."""

    # ---- One dht publish ----

    def gone(self):
        return [machine for machine in self.rollout.receivers if machine.is_gone]

    def command(self, words):
        ignored = [word for machine in self.gone() for word in ("--ignore", machine.ip)]
        return [lab.DHT, "-o", "json", "publish", self.signer.channel, "--signing-key", self.key,
                *ignored, *words]

    def start(self, machine, release, words):
        """release: None for a rollback. dht has read the folder when it writes a new list."""
        folder = machine.shared / "next"
        if release and machine is self.machine:
            folder = self.folder(release.number)
        elif release:
            channels.write(folder, release.files)
        words, listed = [folder] * bool(release) + words, folder / ".dht-published"
        before = _written_at(listed)
        job = Process(machine, "publish", self.command(words))
        note(f"{job.log.stem}: {' '.join(map(str, words))}")
        if release and machine is self.machine:
            self.may_be_reading = lambda: job.poll() is None and _written_at(listed) == before
        return job

    def finish(self, machine, job, interrupts=lambda: False):
        """Waits for it, and has the verdict judged. Returns its status and its JSON."""
        gone = self.gone()
        while job.poll() is None:
            if not machine.is_up or self.gone() != gone or interrupts():
                job.end(self.rng.choice([signal.SIGKILL, signal.SIGTERM]))
            time.sleep(0.05)
        said = {}
        with contextlib.suppress(ValueError):
            text = "\n" + job.said()
            said, _ = json.JSONDecoder().raw_decode(text, text.index("\n{") + 1)
        if job.returncode == 0:
            verdicts.judge_success(self.rollout, job, said)
        note(f"{job.log.stem} has ended with {job.returncode}: release {said.get('sequence')}, "
             f"undone by {said.get('undoneBy')}")
        return job.returncode, said

    def run(self, machine, release, words, interrupts=lambda: False):
        with machine.lock:
            if not machine.is_up:
                return None, {}
            job = self.start(machine, release, words)
        return self.finish(machine, job, interrupts)

    def repeat(self, attempt):
        """Calls attempt() until that returns a true value, or the oracle's patience is over."""
        oracle, begun = self.rollout.oracle, now()
        while not (result := attempt()):
            if now() - max(begun, self.rollout.calm_since()) > oracle.patience:
                oracle.report("hang", f"dht publish, for release {self.concluded + 1}")
                break
            time.sleep(roles.RETRY_S)
        return result

    # ---- One release ----

    def lead_back(self, machine):
        """A second --rollback may be refused, so the former folder resumes the revert."""
        words = ["--batch", self.step.batch, "--wait", f"{REPEAT_SECONDS}s"]
        if self.run(machine, None, ["--rollback", *words])[0] != 0:
            self.repeat(lambda: self.has_brought(self.good, words))

    def in_batches(self, release, course):
        """Returns the outcome, and fills in the verdicts.Course."""
        step, machine, is_interrupted = self.step, self.machine, False

        def interrupts():
            nonlocal is_interrupted
            is_due = (step.then and not is_interrupted and
                      len(self.journal.machines(release)) >= step.interrupt_at)
            is_interrupted = is_interrupted or is_due
            return is_due

        def attempt():
            nonlocal machine
            if is_interrupted and step.then == "rollback":
                self.lead_back(machine)
                return "rolled_back"
            course.publishers += 1
            status, said = self.run(machine, release, [
                "--batch", step.batch, "--wait", f"{self.wait_seconds()}s"], interrupts)
            if status in (0, 7) and said.get("changed"):
                course.staged.add(said["sequence"])
            if status == 0:
                return "continued" if is_interrupted else "batches"
            if "undoneBy" in said:
                return "given_up"
            time.sleep(self.rng.choice([0, 1, 3]))  # the fleet is to stay as it is
            machine = self.rng.choice([self.machine, self.rng.choice(self.rollout.bed.machines)])
            return None

        return self.repeat(attempt)

    def make_sure(self):
        """Until the first verdict, only --expect tells that a follower has yet to start."""
        words = ["--wait", f"{REPEAT_SECONDS}s"]
        if not self.concluded:
            words += ["--first", "--expect", max(1, len(self.rollout.receivers) - len(self.gone()))]
        return self.has_brought(self.good, words)

    def has_brought(self, release, words):
        status, _ = self.run(self.machine, release, words)
        return status == 0 or len(self.gone()) == len(self.rollout.receivers)

    def see_through(self, release):
        note(self.step)
        course, outcome = verdicts.Course(now(), len(self.journal.events())), "at_once"
        if self.step.batch:
            outcome = self.in_batches(release, course)
        elif self.concluded:
            self.run(self.machine, release, ["--wait", f"{self.wait_seconds()}s"])
        if outcome in ("at_once", "batches", "continued"):
            self.good = release
        self.outcomes.append(str(outcome))
        with self.rivalry:
            self.repeat(self.make_sure)
            course.had_rival = len(self.rollout.others) > self.rivals
            self.rivals = len(self.rollout.others)
            if self.step.batch:
                verdicts.judge_batches(self.rollout, release, self.step, course)
            for receiver in self.rollout.receivers.values():
                receiver.look()
            self.concluded = release.number

    def compete(self, machine, rng):
        """Publishes a small release of its own on another machine, whose lock the caller has."""
        if not self.rivalry.acquire(blocking=False):
            return
        if 0 < self.concluded < len(self.rollout.releases):
            others = self.rollout.others
            number = 101 + len(others)
            others.append(release := roles.Release(number, {
                "version": rng.randbytes(40), "label": b"%d" % number, "bad": b""}, "version"))
            self.finish(machine, self.start(machine, release, ["--wait", "5s"]))
        self.rivalry.release()
