# SPDX-License-Identifier: BSD-2-Clause
"""Judges a rollout by promises 10, 11, 13, 14 and 16 of promises.md; verdicts.py adds 18 and 19.

It knows the names that the releases have. Any other file is dht's own, whatever it is called. Its
only bound on time is `patience`, against hangs. planted.py has a fault for each check."""
import contextlib
import hashlib
import http.client
import os
import re
import signal

import lab
from bed import DISK_BYTES, note, now, until
from plan import COUNTED_TEXT, MARK
from testbed import PORT

CHECKS = {
    "wrong_file": "10: a name of a release has contents that no release gives it",
    "wrong_reply": "10: dht share has sent a whole file with another hash",
    "wrong_announcement": "10: a machine announces a file that it does not have",
    "incomplete": "11: a fetch has succeeded, and the folder lacks a part of the release",
    "failed": "11: a fetch has failed, and no fault excuses that",
    "silent": "11: a fetch has failed without a message",
    "hang": "11, 16: a program does not get done, though all faults are over",
    "mixed": "13: an update has failed, and has changed the folder",
    "lost": "13: a file was deleted or overwritten unasked",
    "left_over": "13: a former release's file is still there after --delete",
    "litter": "13: a fetch has succeeded, and has left a partial file",
    "not_found": "14: what a live machine shares is not found",
    "unhealthy": "14: the cluster does not get healthy",
    "not_whole": "16: a follower's link does not lead to exactly one release",
    "backwards": "16: it leads to an older release than before, or to none",
    "no_failure": "16: a follower has gone back by itself from a release that has not failed there",
    "false_verdict": "18: status 0, though a follower that is up is not done",
    "too_early": "19: a second machine switches before the first has succeeded",
    "too_many": "19: more machines switch at a time than a batch has",
    "too_many_down": "19: more than a batch is out of service, on the way forward or back",
    "stays": "19: a release has failed in a machine's turn, and runs there again",
    "no_turn": "19: a machine has had a release that was aborted, without a turn",
    "plain": "an update without faults has been sent without compression, or without deltas",
    "crash": "a program has ended unasked, or a sanitizer has found something",
}
# What a user keeps in each target folder.
OWN_FILES = {"notes": b"my notes", "a/local.conf": b"my settings"}
PATIENCE = 180  # seconds; promise 14 itself takes up to 120
# What a machine may receive beside the coded bytes: plain samples, and the chunks around the edits.
SAMPLE_BYTES, BYTES_PER_FILE = 700_000, 8000
ENDING = {signal.SIGTERM, signal.SIGKILL}


def sha(data):
    return hashlib.sha256(data).hexdigest()


def read_folder(top):
    """The contents of all files below a folder, by their names."""
    files = {}
    # os.walk() skips a folder that is deleted meanwhile.
    for path in (top / folder / name for folder, _, names in os.walk(top) for name in names):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError, NotADirectoryError):
            files[str(path.relative_to(top))] = path.read_bytes()
    return files


def differing(these, those):
    return sorted({name for name, _ in these.items() ^ those.items()})[:4]


class Oracle:
    def __init__(self, rollout):
        self.rollout, self.findings, self.patience = rollout, [], PATIENCE
        self.originals = {}  # of the old files that a fault has changed, by their new contents

    def report(self, check, text):
        assert check in CHECKS, check
        note(f"WRONG {check}: {text}")
        self.findings.append((check, f"at {now():.0f} s, {text}"))

    def restored(self, files):
        return {name: self.originals.get(data, data) for name, data in files.items()}

    def named(self, files):
        """The hashes of those files that have the name of a release's file."""
        names = set().union(*(release.tree for release in self.rollout.prepared))
        return {name: sha(data) for name, data in self.restored(files).items() if name in names}

    def partial(self, files, releases):
        """Of the files without such a name, those that begin like a file of these releases. Returns
        that file's contents for each."""
        marks = {data[:MARK]: data for release in releases for name, data in release.files.items()
                 if len(data) >= MARK and name != "SHA256SUMS"}
        named = self.named(files)
        return {name: marks[data[:MARK]] for name, data in files.items()
                if name not in named and data[:MARK] in marks}

    def whole_release(self, named):
        """The newest release of which all files are among these, or None."""
        return next((release for release in reversed(self.rollout.prepared)
                     if release.tree.items() <= named.items()), None)

    def hangs(self, process, begun):
        """Whether a process that began then has had all its time."""
        if now() - max(begun, self.rollout.calm_since()) < self.patience:
            return False
        self.report("hang", process.log.stem)
        return True

    # ---- One fetch ----

    def judge_fetch(self, receiver, release, job, begun, before):
        """before: the folder's files when the fetch began. Returns whether all is well."""
        who, after = job.log.stem, read_folder(receiver.folder)
        old, new = self.named(before), self.named(after)
        found = {"wrong_file": self.wrong_files(new),
                 "lost": [name for name, data in OWN_FILES.items() if after.get(name) != data]}
        if not self.rollout.plan.delete:
            found["lost"] += sorted(old.keys() - new.keys())
        if job.returncode == 0:
            found.update(self._after_success(receiver, release, after, new))
        else:
            excuses = self.rollout.excuses(receiver.machine, begun)
            found.update(self._after_failure(release, job, excuses))
            if self._has_mixed(release, job, excuses, old, after):
                found["mixed"] = differing(old, new)
        for check, what in found.items():
            if what:
                self.report(check, f"{who}: {what}")
        return not any(found.values())

    def wrong_files(self, named):
        return [name for name, found in named.items()
                if all(release.tree.get(name) != found for release in self.rollout.prepared)]

    def _after_success(self, receiver, release, after, named):
        found = {"incomplete": [name for name in release.tree
                                if named.get(name) != release.tree[name]][:4]}
        if self.rollout.plan.delete:
            found["left_over"] = sorted(named.keys() - release.tree.keys())[:4]
        if self.rollout.plan.delete or not receiver.has_skipped:
            found["litter"] = sorted(self.partial(after, self.rollout.prepared))[:4]
        return found

    def _after_failure(self, release, job, excuses):
        said = job.said().strip()
        if job.hits & ENDING or job.returncode < 0:
            return {}
        is_excused = ("disk" in excuses or release is not self.rollout.releases[-1] or
                      ("outage" in excuses and not self.rollout.plan.wait and
                       self.rollout.publisher.announces))
        return {"silent": not said and f"status {job.returncode}",
                "failed": not is_excused and f"status {job.returncode}: {said[-200:]!r}"}

    def _has_mixed(self, release, job, excuses, old, after):
        new = self.named(after)
        if not self.whole_release(old) or new == old or release.tree.items() <= new.items():
            return False
        if "disk" in excuses and "one by one" in job.said():
            return False
        has_all = {sha(data) for data in after.values()} >= release.blobs.keys() - {release.hash}
        return not (has_all and (signal.SIGKILL in job.hits or "disk" in excuses))

    # ---- A follower ----

    def judge_link(self, link, before):
        """before: the lowest number that it may have. Returns its number and its release; None if
        the link is wrong, or has changed meanwhile."""
        def target():
            return link.is_symlink() and os.readlink(link)

        seen = target()
        files = self.restored(read_folder(link.parent / seen)) if seen else {}
        releases = self.rollout.prepared + self.rollout.others
        release = next((one for one in releases if one.files == files), None)
        number = int(re.search(r"\d+", seen)[0]) if seen else 0
        if seen != target():  # that release may have been deleted meanwhile
            return None
        check = "not_whole" if seen and not release else "backwards" if number < before else None
        if check and check not in dict(self.findings):
            self.report(check, f"{link} leads to {seen}, after release {before}")
        return (number, release) if release and not check else None

    # ---- What dht share sends ----

    def judge_reply(self, machine, path, name):
        """Requests a file from the machine's own service. Only a whole reply has to be right."""
        connection = http.client.HTTPConnection("127.0.0.1", PORT)
        with contextlib.closing(connection), \
                contextlib.suppress(OSError, http.client.HTTPException):
            connection.sock = machine.space.socket()
            connection.sock.settimeout(lab.PATIENCE)
            connection.sock.connect(("127.0.0.1", PORT))
            connection.request("GET", path)
            with connection.getresponse() as answer:
                if (answer.length or 0) > DISK_BYTES:
                    return  # a liar's length, which the relay cannot check; this reply has no end
                body = answer.read()
            if answer.status == 200 and sha(body) != name:
                self.report("wrong_reply", f"{machine.name}: {path}")

    def judge_wire(self, received):
        """received: each machine's bytes for the release of plan.draw_counted(). Returns which
        part of the allowed bytes they are."""
        old = self.rollout.releases[-2].files.values()
        allowed = SAMPLE_BYTES + COUNTED_TEXT // 5 + sum(
            min(len(data), BYTES_PER_FILE) + len(data) // 20 for data in old)
        used = sum(received) / max(len(received), 1) / allowed
        if used > 1:
            self.report("plain", f"the machines have received {received} bytes, for {allowed} each")
        return used

    # ---- The end, when all faults are over ----

    def settles(self, check, complaints):
        """Reports what complaints() still returns after `patience`."""
        if not until(lambda: not complaints(), self.patience, 0.5):
            self.report(check, complaints())

    def unfound(self, machines):
        """For each machine, how many of these hashes the servers do not list it for.

        A killed server may lose single announcements. dht_keep_open(3) is slow to notice that for a
        hash with several other providers, but the file is still found there."""
        hashes = sorted(set().union(*machines.values()))
        listed = self.rollout.bed.outsider.providers(hashes) if hashes else {}
        if listed is None:
            return "no server answers"
        was_killed = any(process.name.endswith(".dhtd") and signal.SIGKILL in process.hits
                         for process in self.rollout.bed.processes)
        excused = {name for name in hashes if was_killed and len(listed[name]) > 1}
        counts = {machine.name: sum(machine.ip not in listed[name] for name in names - excused)
                  for machine, names in machines.items()}
        return {name: count for name, count in counts.items() if count}

    def judge_end(self):
        rollout, bed = self.rollout, self.rollout.bed
        live = [machine for machine in bed.machines if machine.is_up]
        hashes = sorted(set().union(*(release.blobs for release in rollout.releases)))
        for server in bed.servers:
            if not server.is_healthy(self.patience):
                self.report("unhealthy", server.name)
        has = {machine: set(map(sha, read_folder(machine.shared).values())) for machine in live}
        shared = {machine: has[machine] & rollout.releases[-1].blobs.keys()
                  for machine in rollout.holders()}
        self.settles("not_found", lambda: self.unfound(shared))
        # What a killed service has announced stays until it expires, and a killed server may
        # forget a withdrawal.
        killed = {process.name for process in bed.processes if signal.SIGKILL in process.hits}
        exact = [machine for machine in live
                 if not killed & {host.service.name for host in (machine, *bed.servers)}]
        self.settles("wrong_announcement", lambda: [
            (machine.name, name) for name, ips in (bed.outsider.providers(hashes) or {}).items()
            for machine in exact if machine.ip in ips and name not in has[machine]][:4])
        for machine in live:
            for name in hashes:
                self.judge_reply(machine, f"/sha256/{name}?hop=1", name)
        self._judge_processes()

    def _judge_processes(self):
        """Ends those that still run, the servers last."""
        for process in reversed(self.rollout.bed.processes):
            if process.poll() is None and "dhtd" not in process.name:
                process.terminate()
        for process in sorted(self.rollout.bed.processes, key=lambda one: "dhtd" in one.name):
            if process.poll() is None and not process.end():
                self.report("hang", f"{process.log.stem} after SIGTERM")
                continue
            status, is_service = process.returncode, process.name.endswith((".share", ".dhtd"))
            if status < 0:
                has_crashed = -status not in process.hits
            else:
                has_crashed = is_service and (status != 0 or signal.SIGTERM not in process.hits)
            if has_crashed or re.search("Sanitizer|runtime error", process.said()):
                self.report("crash", f"{process.log.stem} has ended with {status}")
