# SPDX-License-Identifier: BSD-2-Clause
"""A part of user_day.py: what a pipeline sees of releases in batches to two machines.

Either machine may become the canary, so the notes name a machine by its role. The canary's command
is held until the other machine has the files. That gives each run the same states.
"""
import concurrent.futures
import hashlib
import json

import json_shape
import lab
import user_http

SOURCE, FOLDER = "/srv/models/web-next", "/srv/models/web"
OPTIONS = ("--expect", "2", "--wait", f"{lab.PATIENCE}s")
COMMAND = """#!/bin/sh
echo "$DHT_SEQUENCE" >>/root/web-runs
while [ -e /root/hold ]; do sleep 0.05; done
grep -q good "$DHT_RELEASE/version"
"""
# Scripts may look for these. All other wording is free to change.
WAITS = "waits for its turn"
PHRASES = (WAITS, "has failed in its turn", "leads back")


def phrases_in(text):
    return ", ".join(phrase for phrase in PHRASES if phrase in text) or "no promised phrase"


class Batches:
    """The first host publishes, and both follow. `seen` is the result."""

    def __init__(self, hosts, key):
        self.hosts, self.key, self.seen = hosts, key, {}
        self.channel, self.roles = None, {}

    def dht(self, *words, check=True):
        return self.hosts[0].type("dht", *words, check=check, seconds=3 * lab.PATIENCE)

    def publish(self, form, *words, check=True):
        return self.dht("-o", form, "publish", "web", *words, "--signing-key", self.key,
                        check=check)

    def write(self, version):
        self.hosts[0].system.put(version, f"{SOURCE}/version")

    # ---- Observing ----

    def follower(self, host):
        """The status that a publisher gets from the machine."""
        path = "/v1/channel/" + hashlib.sha256(self.channel.encode()).hexdigest()
        _, body = user_http.request(host.system, user_http.SHARE, "GET", path)
        return json.loads(body)["follower"]

    @staticmethod
    def runs(host):
        return host.system.path("/root/web-runs").read_text().split()

    def progress(self):
        return json.loads(self.dht("-o", "json", "progress", self.channel).stdout)

    def note_object(self, name, fields):
        """Release numbers are the same in each run, so their values count too."""
        self.seen.update(json_shape.shape(fields, name))
        for key in fields.keys() & {"sequence", "undoneBy", "changed"}:
            self.seen[f"{name}.{key}"] = json.dumps(fields[key])
        if "reason" in fields:
            self.seen[f"{name}.reason"] = phrases_in(fields["reason"])

    def note_document(self, name, document):
        for row in document.pop("machines", ()):
            self.note_object(f"{name}: json.machines[{self.roles[row['ip']]}]", row)
        self.note_object(f"{name}: json", document)

    def note_result(self, name, form, run):
        self.seen[f"{name}: status"] = run.returncode
        # The publisher prints that a machine waits only if it happens to ask at that moment.
        self.seen[f"{name}: standard error"] = phrases_in(run.stderr.replace(WAITS, ""))
        if form == "json":
            self.note_document(name, json.loads(run.stdout))
        else:
            self.seen[f"{name}: standard output"] = repr(run.stdout.replace(self.channel, "$web"))

    # ---- The steps ----

    def set_up(self):
        self.write("good")
        self.channel = self.publish("plain", SOURCE).stdout.strip()
        for host in self.hosts:
            host.system.put(COMMAND, "/usr/local/bin/check-web", 0o755)
            host.type("dht", "follow", self.channel, FOLDER, "--service", "--run",
                      "/usr/local/bin/check-web", seconds=lab.PATIENCE)
        self.publish("plain", SOURCE, *OPTIONS)

    def find_roles(self, publisher):
        """Returns {address: role} once one machine runs its command, and the other is ready."""
        assert not publisher.done(), f"it has ended before the first turn: {publisher.result()}"
        for canary, other in (self.hosts, self.hosts[::-1]):
            is_switching = self.runs(canary) and self.follower(canary).get("command") == "running"
            if is_switching and self.follower(other).get("ready"):
                return {canary.address: "canary", other.address: "other"}
        return None

    def settled_progress(self):
        document = self.progress()
        return [row["state"] for row in document["machines"]] == ["complete"] * 2 and document

    def roll_out(self, name, form, what):
        name = f"batches, {name}, -o {form}"
        for host in self.hosts:
            host.system.path("/root/web-runs").write_text("")
            host.system.path("/root/hold").touch()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            publisher = pool.submit(self.publish, form, what, "--batch", "1", *OPTIONS, check=False)
            try:
                self.roles = lab.wait_for(lambda: self.find_roles(publisher), f"{name}: a turn")
                self.note_document(f"{name}: progress in the first turn", self.progress())
            finally:
                for host in self.hosts:
                    host.system.path("/root/hold").unlink()
            self.note_result(f"{name}: publish", form, publisher.result())
        document = lab.wait_for(self.settled_progress, f"{name}: both machines are complete")
        self.note_document(f"{name}: progress afterwards", document)
        for host in self.hosts:
            role, version = self.roles[host.address], host.system.path(f"{FOLDER}/current/version")
            self.seen[f"{name}: {role}: ran for releases"] = " ".join(self.runs(host)) or "none"
            self.seen[f"{name}: {role}: has"] = version.read_text()

    def run(self):
        self.set_up()
        for form in ("json", "plain"):
            self.write(f"good for {form}")
            self.roll_out("good release", form, SOURCE)
            self.roll_out("rollback", form, "--rollback")
            self.write(f"bad for {form}")
            self.roll_out("bad release", form, SOURCE)
        for row in json.loads(self.dht("-o", "json", "releases", self.channel).stdout)["releases"]:
            self.note_object(f"batches: dht releases: json.releases[{row['sequence']}]", row)
        for host in self.hosts:
            host.type("dht", "follow", self.channel, "--remove", seconds=lab.PATIENCE)
        return self.seen
