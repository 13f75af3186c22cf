# SPDX-License-Identifier: BSD-2-Clause
"""What people do in a rollout: a publisher on the origin, and a receiver on each other machine.

rollout.KINDS has a pair of them for each way to roll out. Faults and the oracle need no more of a
receiver than the class Receiver has."""
import contextlib
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import time

import channels
import oracle
import plan
import webserver
from bed import note, now, until
from testbed import Process

RETRY_S = 0.5
FAILURES_MAX = 3  # a receiver gives up after so many findings


class Release:
    """files: the contents by name. tree: their hashes. `hash` names the release."""

    def __init__(self, number, files, main):
        self.number, self.files = number, files
        self.tree = {name: hashlib.sha256(data).hexdigest() for name, data in files.items()}
        self.hash = self.tree[main]
        self.blobs = {self.tree[name]: data for name, data in files.items() if data}


# ---- Publishers ----

class FilePublisher:
    """Each release has a folder of its own. Its files have a second link outside the shared folder,
    through which they can be damaged unnoticed."""
    announces = True  # whether the origin does
    outcomes = ()     # words for the summary
    files = {}        # of the newest release

    def __init__(self, rollout, rng):
        self.rollout, self.rng, self.machine = rollout, rng, rollout.origin
        self.top, self.links = self.machine.shared, self.machine.disk / "links"
        self.links.mkdir()

    def folder(self, number):
        return self.top / f"release{number}"

    def write(self, number, files):
        for name, data in files.items():
            path = self.folder(number) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            self.link(number, name).write_bytes(data)
            path.hardlink_to(self.link(number, name))

    def link(self, number, name):
        return self.links / f"{number}-{name.replace('/', '-')}"

    def draw(self):
        return plan.draw_file(self.rng, self.files)

    def write_next(self, number):
        is_counted = self.rollout.plan.is_counted(number)
        self.files = plan.draw_counted(self.rng, self.files) if is_counted else self.draw()
        self.write(number, self.files)

    def prepare(self, number):
        """Puts a new release on the origin, and returns it. The receivers do not know of it yet."""
        self.write_next(number)
        return Release(number, self.files, "model")

    def publish(self, release):
        """Called when the receivers are about to be told."""

    def may_be_reading(self):
        """Whether a change of a file could still become part of the release."""
        return False

    def see_through(self, release):
        """Called when they have been told."""

    def withdraw(self, release):
        shutil.rmtree(self.folder(release.number))


class ListPublisher(FilePublisher):
    def draw(self):
        return plan.draw_folder(self.rng, self.files, self.rollout.plan.delete)

    def prepare(self, number):
        self.write_next(number)
        self.machine.dht("index", self.folder(number))
        listed = (self.folder(number) / "SHA256SUMS").read_bytes()
        return Release(number, {**self.files, "SHA256SUMS": listed}, "SHA256SUMS")


class ChannelPublisher(FilePublisher):
    def __init__(self, rollout, rng):
        super().__init__(rollout, rng)
        self.signer = channels.Signer(seed=rng.randbytes(32))
        self.key = self.signer.save(self.machine.home / "signing.key")
        self.records = []

    def draw(self):
        return plan.draw_folder(self.rng, self.files, True)

    def prepare(self, number):
        self.write_next(number)
        return Release(number, self.files, "version")

    def publish(self, release):
        """It may fail while the servers are away, and is then repeated."""
        def complaint():
            said = self.machine.dht("publish", self.signer.channel, self.folder(release.number),
                                    "--signing-key", self.key, *["--first"] * (not self.records))
            return said.get("sequence") != release.number and f"dht publish says {said}"
        self.rollout.oracle.settles("failed", complaint)
        kept = self.machine.home / ".cache/dht/channels" / self.signer.channel
        self.records.append(bytes.fromhex(json.loads(kept.read_text())["record"]))


class Site(webserver.Handler):
    def do_GET(self):
        web = self.server
        path = web.top / self.path[1:]
        if web.trouble == "busy":
            self.reply(503, Retry_After=1)
        elif not path.exists():
            self.reply(404)
        else:
            self.send_range(path.read_bytes(), breaks=web.trouble == "breaks")

    def send_range(self, data, breaks):
        asked = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        start = int(asked[1]) if asked else 0
        end = min(len(data), int(asked[2]) + 1) if asked and asked[2] else len(data)
        if start >= len(data):
            self.reply(416, Content_Range=f"bytes */{len(data)}")
            return
        if asked:
            self.head(206, end - start, Content_Range=f"bytes {start}-{end - 1}/{len(data)}")
        else:
            self.head(200, len(data))
        for at in range(start, end, 1 << 16):
            self.wfile.write(data[at:min(end, at + (1 << 16))])
            if self.server.trouble and (not breaks or at >= start + (1 << 17)):
                self.close_connection = True
                return


class UrlPublisher(FilePublisher):
    """The files are on the origin's web server, and are not shared there."""
    announces = False

    def __init__(self, rollout, rng):
        super().__init__(rollout, rng)
        self.top = self.machine.disk / "www"
        # This is Debian's default. BBR can take two outages for a rate limit, and then sends a few
        # hundred bytes a second for minutes. That would be a fault that the oracle does not know.
        listener = self.machine.space.socket()
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
        self.web = webserver.Server((self.machine.ip, 80), Site, listener)
        self.web.top, self.web.trouble = self.top, None
        self.web.start()


# ---- Receivers ----

class Receiver:
    """Brings the releases to one machine. `folder` is where programs find the release, `has` the
    number of the newest that it has, and `machine.job` the program that is at work."""

    def __init__(self, rollout, machine, rng):
        self.rollout, self.machine, self.rng = rollout, machine, rng
        self.is_shared = rng.random() >= rollout.plan.leaves
        self.folder = (machine.shared if self.is_shared else machine.disk) / "target"
        self.rate = rng.choice(["1M", "1.5M"]) if rng.random() < rollout.plan.limited else "0"
        self.has, self.has_given_up = 0, False
        # It is away during these releases, so its old files are older than the others', or missing.
        self.missed = {number for number in range(1, rollout.plan.releases - rollout.plan.counts)
                       if rng.random() < rollout.plan.misses}

    def is_done(self, number):
        return (self.has >= number or number in self.missed or self.has_given_up or
                self.machine.is_gone)

    def run(self):
        """Runs in a thread of its own until is_done() for the plan's last release."""
        raise NotImplementedError


class Fetcher(Receiver):
    """Runs dht fetch for the newest release until that works. It interrupts the fetch if a newer
    release comes out."""

    def __init__(self, rollout, machine, rng):
        super().__init__(rollout, machine, rng)
        self.folder.mkdir()
        for name, data in oracle.OWN_FILES.items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_bytes(data)
        self.has_skipped = False  # it has given a release up for a newer one

    def command(self, release):
        chosen = self.rollout.plan
        words = [self.machine.program, "fetch", "--limit-rate", self.rate]
        words += ["--wait", "1h"] * chosen.wait + ["--delete"] * chosen.delete
        if chosen.kind == "url":
            words += ["--from", f"http://{self.rollout.origin.ip}/release{release.number}/model"]
        if chosen.kind == "list":
            words += ["--in-place", "auto"] * chosen.delete
            return [*words, "--list", release.hash, "-o", self.folder]
        return [*words, release.hash, "-o", self.folder / "model"]

    def fetch(self, release):
        """Returns the process when it has ended."""
        rollout, machine, begun = self.rollout, self.machine, now()
        job = machine.job = Process(machine, "fetch", self.command(release))
        note(f"{job.log.stem} fetches release {release.number}")
        while job.poll() is None:
            if rollout.oracle.hangs(job, begun):
                self.has_given_up = True
                job.kill()
            elif not machine.is_up:
                job.kill()
            elif release is not rollout.releases[-1]:
                job.end()
            time.sleep(0.05)
        note(f"{job.log.stem} has ended with {job.returncode}" +
             "".join(f"\n         | {line}" for line in job.said().splitlines()))
        return job

    def run(self):
        rollout, failures, tried = self.rollout, 0, 0
        while not self.is_done(rollout.plan.releases):
            if len(rollout.releases) in (self.has, *self.missed) or not self.machine.is_up:
                time.sleep(0.05)
                continue
            number = len(rollout.releases)
            until(lambda: len(rollout.releases) > number,
                  RETRY_S if tried == number else self.rng.random() * rollout.plan.stagger_s)
            release = rollout.releases[-1]
            self.has_skipped |= release.number > self.has + 1
            before, begun, tried = oracle.read_folder(self.folder), now(), release.number
            job = self.fetch(release)
            failures += not rollout.oracle.judge_fetch(self, release, job, begun, before)
            self.has_given_up |= failures == FAILURES_MAX
            if job.returncode == 0:
                self.has = release.number


class Family(Process):
    """A process that is stopped and continued together with its descendants."""

    def send_signal(self, sig):
        super().send_signal(sig)
        family = [self.pid] * (sig in (signal.SIGSTOP, signal.SIGCONT))
        for parent in family:
            for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
                with contextlib.suppress(OSError):
                    if int(stat.read_text().rpartition(")")[2].split()[1]) == parent:
                        family.append(int(stat.parent.name))
                        os.kill(family[-1], sig)


class Follower(Receiver):
    """Keeps dht follow running, as systemd would, and has the oracle judge its link."""

    def __init__(self, rollout, machine, rng):
        super().__init__(rollout, machine, rng)
        self.keep = rng.choice([1, 2, 3])
        self.sequence, self.release = 0, None  # of its link

    def command(self):
        return [self.machine.program, "follow", self.rollout.publisher.signer.channel, self.folder,
                "--limit-rate", self.rate, "--keep", self.keep]

    def lowest(self):
        """The lowest number that its link may have now."""
        return self.sequence

    def look(self):
        if found := self.rollout.oracle.judge_link(self.folder / "current", self.lowest()):
            self.sequence, self.release = found
            self.has = self.release.number

    def is_waited_for(self, known):
        return self.has < known and self.machine.job

    def run(self):
        rollout, machine, known, begun = self.rollout, self.machine, 0, now()
        time.sleep(self.rng.random() * rollout.plan.stagger_s)
        while not self.is_done(rollout.plan.releases):
            job = machine.job
            if len(rollout.prepared) in self.missed:
                if job:
                    job.end()
                begun = now()
            elif machine.is_up and (not job or job.poll() is not None):
                if job and not job.hits & oracle.ENDING:
                    rollout.oracle.report("crash", f"{job.log.stem}: {job.said()[-200:]!r}")
                    self.has_given_up = True
                machine.job = Family(machine, "follow", self.command())
            elif not machine.is_up and job:
                job.kill()
            time.sleep(0.2)
            self.look()
            if known < len(rollout.releases):
                known, begun = len(rollout.releases), now()
            if self.is_waited_for(known) and rollout.oracle.hangs(machine.job, begun):
                self.has_given_up = True
