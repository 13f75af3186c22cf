# SPDX-License-Identifier: BSD-2-Clause
"""One rollout: releases go from the origin to all other machines, while faults come and go.

A fault begins when a drawn part of the release has reached its victim, so it meets the same state
on a busy machine. The seed does not decide the scheduler, so a failure may need several runs."""
import concurrent.futures
import contextlib
import dataclasses
import math
import random
import time

import faults
import oracle
import pipeline
import roles
from bed import Bed, note, now, until
from plan import coded_size, draw_settings

FAULT_SECONDS = (0.2, 1, 2.5, 4, 7)  # around the timeouts of a line
# Each kind's publisher and receiver, and its weight in the draw.
KINDS = {"file": (roles.FilePublisher, roles.Fetcher, 1),
         "url": (roles.UrlPublisher, roles.Fetcher, 1),
         "list": (roles.ListPublisher, roles.Fetcher, 3),
         "channel": (roles.ChannelPublisher, roles.Follower, 1),
         "pipeline": (pipeline.Pipeline, pipeline.Service, 3)}


@dataclasses.dataclass
class Span:
    """The time in which a fault had an effect."""
    name: str
    victim: object
    excuse: str
    begin: float
    end: float = math.inf


class Rollout:
    """only: the names of the faults to inflict; the others are drawn, and left out."""

    def __init__(self, plan, rng, only, receiver_class=None, publisher_class=None):
        note(plan)
        self.plan, self.rng, self.only = plan, rng, only
        self.prepared, self.releases = [], []  # the receivers know only of the latter
        self.others = []  # the releases of a second publisher
        self.spans, self.tasks, self.fault_tasks = [], [], []
        self.pool = concurrent.futures.ThreadPoolExecutor(100)
        settings = [draw_settings(rng, plan) for _ in range(plan.receivers + 1)]
        self.bed = Bed(self.fork(), plan.servers, settings, 3 if plan.zones == "subnets" else 1,
                       plan.key, plan.network, plan.older)
        self.origin, self.oracle = self.bed.machines[0], oracle.Oracle(self)
        publisher, receiver, _ = KINDS[plan.kind]
        self.publisher = (publisher_class or publisher)(self, self.fork())
        self.receivers = {machine: (receiver_class or receiver)(self, machine, self.fork())
                          for machine in self.bed.machines[1:]}

    def fork(self):
        return random.Random(self.rng.getrandbits(64))

    def spawn(self, function, *arguments):
        self.tasks.append(self.pool.submit(function, *arguments))
        return self.tasks[-1]

    def wait(self, condition):
        """Waits without a limit, as the oracle ends what hangs. Raises a thread's exception."""
        while not until(condition, 1):
            for task in self.tasks:
                if task.done():
                    task.result()

    def all_have(self, number):
        return all(receiver.is_done(number) for receiver in self.receivers.values())

    def holders(self):
        """The live machines that share the last release."""
        return [self.origin] * self.publisher.announces + [
            machine for machine, receiver in self.receivers.items()
            if machine.is_up and receiver.is_shared and receiver.has == self.plan.releases]

    # ---- Faults ----

    def calm_since(self):
        return min(now(), max((span.end for span in self.spans), default=0))

    def excuses(self, machine, since):
        """The excuses of the faults that this machine has met since then."""
        hosts = (machine, self.origin, *self.bed.servers)
        return {span.excuse for span in self.spans if span.end > since and span.victim in hosts}

    def silence(self, machine, since):
        """The seconds since then in which faults may have silenced this machine's follower."""
        return sum(max(0, min(span.end, now()) - max(span.begin, since)) for span in self.spans
                   if span.victim is machine and
                   (span.excuse == "outage" or span.name == "stop_fetch"))

    def await_origin(self, releases):
        """Waits until the servers list the origin for all files of the last of these."""
        if self.publisher.announces and releases:
            self.oracle.settles("not_found", lambda: self.oracle.unfound(
                {self.origin: set(releases[-1].blobs)}))

    def progress(self, victim):
        """Grows by the bytes that the victim has received, or else that the origin has sent."""
        return victim.traffic()[0] if victim in self.receivers else self.origin.traffic()[1]

    def inflict(self, name, victim, is_due, seconds, rng, begun):
        fault = faults.FAULTS[name]
        self.wait(is_due)
        with victim.lock if fault.victims != "outsider" else contextlib.nullcontext():
            if victim in self.receivers and victim.is_gone:
                return
            note(f"FAULT {name} at {victim.name} for {seconds} s")
            self.spans.append(span := Span(name, victim, fault.excuse, now()))
            for _ in fault.act(self, victim, rng):
                begun.append(name)
                time.sleep(seconds)
            if fault.excuse == "outage":
                self.await_origin(self.releases)
            span.end = now()
            note(f"end of {name} at {victim.name}")

    def draw_faults(self, release, size, rng):
        """Starts the threads of this release's faults, and waits for the early ones."""
        bed, begun, early = self.bed, [], 0
        hosts = {"receivers": bed.machines[1:], "machines": [self.origin, *bed.machines],
                 "origin": [self.origin], "servers": bed.servers[:1], "outsider": [bed.outsider]}
        names = [name for name, fault in faults.FAULTS.items() if fault.fits(self.plan)]
        for name in rng.choices(names, k=rng.choice([0, 1, 2, 3, 4, 6])):
            fault, own = faults.FAULTS[name], random.Random(rng.getrandbits(64))
            victim = own.choice(hosts[fault.victims])
            due = self.progress(victim) + own.random() * size

            def is_due(fault=fault, victim=victim, due=due):
                return fault.is_early or (len(self.releases) >= release.number and (
                    self.progress(victim) >= due or self.all_have(release.number)))

            if name in self.only:
                early += fault.is_early
                self.fault_tasks.append(self.spawn(
                    self.inflict, name, victim, is_due, own.choice(FAULT_SECONDS), own,
                    begun if fault.is_early else []))
        self.wait(lambda: len(begun) >= early)

    # ---- The course ----

    def wire_size(self, release):
        """Roughly the bytes that bring a machine from the last release to this one."""
        old = self.prepared[-1].files if self.prepared else {}
        new = {data: name for name, data in release.files.items() if data not in old.values()}
        if self.plan.kind == "url":
            return sum(map(len, new))
        return sum(coded_size(data, old.get(name, b"")) for data, name in new.items())

    def roll_out(self, number, rng):
        """Returns the release's wire_size()."""
        with self.origin.lock:
            release = self.publisher.prepare(number)
        size = self.wire_size(release)
        self.prepared.append(release)
        if not self.plan.wait:
            self.await_origin(self.prepared)
        if not self.plan.is_counted(number):
            self.draw_faults(release, size, rng)
        due = self.progress(self.origin) + rng.random() * size
        with self.origin.lock:
            note(f"RELEASE {number}: {release.hash}, {len(release.files)} files, {size} new bytes")
            self.publisher.publish(release)
            self.releases.append(release)
            if self.plan.replaces and number > 1:
                self.publisher.withdraw(self.releases[-2])
        self.publisher.see_through(release)
        is_overtaken = self.plan.overtakes and number < self.plan.releases - self.plan.counts
        self.wait(lambda: self.all_have(number) or
                  (is_overtaken and self.progress(self.origin) >= due))
        return size

    def roll_out_counted(self):
        """The last release, when all faults are over. Returns a word for the summary."""
        self.wait(lambda: all(task.done() for task in self.fault_tasks))
        # dht may use an old file if it is shared.
        before = {machine: self.progress(machine) for machine, receiver in self.receivers.items()
                  if machine.is_up and receiver.is_shared}
        self.roll_out(self.plan.releases, self.fork())
        used = self.oracle.judge_wire([self.progress(one) - before[one] for one in before])
        return f"wire={used:.0%}"

    def run(self, before_the_end=lambda rollout: None):
        """Returns a summary. The findings are in the oracle."""
        for receiver in self.receivers.values():
            self.spawn(receiver.run)
        size = sum(self.roll_out(number + 1, self.fork())
                   for number in range(self.plan.releases - self.plan.counts))
        copies = self.origin.traffic()[1] / max(size, 1 << 20)
        wire = [self.roll_out_counted()] if self.plan.counts else []
        self.wait(lambda: all(task.done() for task in self.tasks))
        for task in self.tasks:
            task.result()
        before_the_end(self)
        self.oracle.judge_end()
        return " ".join([f"{now():.0f} s, {copies:.1f} copies | {self.plan} |", *wire,
                         *self.publisher.outcomes, *(span.name for span in self.spans)])
