# SPDX-License-Identifier: BSD-2-Clause
"""One day of a user on a booted machine, and all that he or an origin can observe of it.

The result is {what: value}. It must be the same in each run with the same packages, so it has no
times, process numbers or speeds. The day uses only commands that the last release has.
"""
import hashlib
import json
import os
import re
import shlex
import stat
import struct

import days
import json_shape
import lab
import origins
import user_batches
import user_http
import user_units

SHARED, SOURCE, KEY = "/srv/models", "/srv/models/next", "/root/signing.key"
SAME, WEIGHTS = lab.random_bytes(2 << 20), [lab.random_bytes(2 << 20) for _ in range(2)]
HASH, NOBODYS = "5ca1ab1e" * 8, "0ddba11f" * 8
LARGE_BYTES = 128 << 20  # several times as much as all other shared files together
LARGE_HASH = hashlib.sha256(bytes(LARGE_BYTES)).hexdigest()
WAIT = f"--wait {lab.PATIENCE}s"
EXPORTS = ("ndjson", "compact")

DROP_IN = "[Service]\nEnvironment=FROM_DROP_IN=yes\nEnvironmentFile=/etc/app.env\n"
# The command of --run. Each line that it writes is NAME=VALUE.
COMMAND = r"""#!/bin/sh
echo "$DHT_SEQUENCE" >>/srv/models/app/runs
{
	env | sed 's/^/variable /'
	echo "folder=$(pwd -P)"
	echo "umask=$(umask)"
	echo "user=$(id)"
	echo "input=$(readlink /proc/self/fd/0)"
	echo "can write to /etc=$(touch /etc/written 2>/dev/null && echo yes || echo no)"
	echo "can reach systemd=$(systemctl is-active dht 2>/dev/null)"
	sed -E '1d; s/^(.{25}) (\S+) +(\S+).*/\1=\2 \3/; s/ +=/=/' /proc/self/limits
	sed -nE 's/^(SigBlk|SigIgn|CapEff|NoNewPrivs|Seccomp):\s*/\1=/p' /proc/self/status
} >/srv/models/app/seen
"""
VARYING = ("INVOCATION_ID", "JOURNAL_STREAM", "SYSTEMD_EXEC_PID")  # only whether they are set

# Each is run with -o json. The followers are at their last release by then.
COMMANDS = f"""
dht ping
dht servers
dht -S 127.0.0.1:9 --tries 1 ping
dht put {HASH} --ip 192.0.2.7 --port 80
dht put no-hash
dht get {HASH}
dht get {NOBODYS}
dht drop {HASH} --ip 192.0.2.7 --port 80
dht hash {SOURCE}/same
dht hash /missing
dht index {SOURCE} --save /root/list
dht index /missing
dht fetch $same -o /root/same
dht fetch $same -o /proc/same
dht fetch {NOBODYS} -o /root/none
dht fetch {NOBODYS} -o /root/none --from $small
dht fetch --list /root/list -o /root/folder --dry-run
dht fetch --list /root/list -o /root/folder
dht fetch --list /missing -o /root/folder
dht progress
dht progress --expect 1
dht progress $app
dht progress {NOBODYS}
dht releases $app
dht publish app /missing --signing-key {KEY}
dht publish app {SOURCE} --signing-key /missing
dht follow $app /root/once --once
dht follow $data /root/once --once
dht follow $app {SHARED}/app
dht follow no-channel /root/once
dht follow $data --remove
dht publish other {SOURCE} --signing-key {KEY} --expect 1 --wait 1s
dht share --check
dht share /missing
dht mirror status
dht no-command
dhtctl status
dhtctl -s /missing status
dhtctl partitions
dhtctl peers
dhtctl stats
dhtctl keys
dhtctl lookup {NOBODYS}
dhtctl explain {NOBODYS}
dhtctl config
dhtctl token --client
dhtctl reload
dhtctl export /root/records
dhtctl import /root/records
dhtctl import /missing
dhtctl no-command
""".strip().splitlines()


def install(system, debs):
    """Unlike apt, dpkg also upgrades to a package of the same version."""
    for path in debs:
        system.path(f"/var/tmp/{path.name}").write_bytes(path.read_bytes())
    system.run("dpkg", "-i", *(f"/var/tmp/{path.name}" for path in debs), seconds=2 * lab.PATIENCE)


def without_list(text):
    """The names in `releases` have the start of the list's hash."""
    return re.sub(r"\b(\d+)-[0-9a-f]{12}\b", r"\1-LIST", text)


class Day:
    """Its methods are the steps, in their order. `seen` is the result."""

    def __init__(self, defer):
        self.defer, self.seen, self.mtimes = defer, {}, {}
        self.bed = days.new_bed(defer)
        self.host = days.Host(self.bed, days.ADDRESSES[0])
        self.system = self.host.system
        self.words = {"same": hashlib.sha256(SAME).hexdigest(), "large": LARGE_HASH,
                      "nobodys": NOBODYS}

    # ---- Observing ----

    def type(self, line, check=True):
        words = [self.words[word[1:]] if word[0] == "$" else word for word in shlex.split(line)]
        return self.system.run(*words, check=check, seconds=2 * lab.PATIENCE)

    def note_command(self, line, when=""):
        """Runs dht or dhtctl, and notes its exit status and the shape of its JSON."""
        run = self.type(line.replace(" ", " -o json ", 1), check=False)
        name = when + re.sub(r"\b([0-9a-f]{8})[0-9a-f]{56}\b", r"\1", line)
        self.seen[f"{name}: status"] = run.returncode
        rest = run.stdout.strip()
        while rest.startswith("{"):
            document, end = json.JSONDecoder().raw_decode(rest)
            self.seen.update(json_shape.shape(document, f"{name}: json"))
            rest = rest[end:].lstrip()
        self.seen[f"{name}: other output"] = "yes" if rest else "no"
        return run

    def name_of(self, number, file="passwd"):
        rows = (row.split(":") for row in self.system.path(f"/etc/{file}").read_text().splitlines())
        return next((row[0] for row in rows if int(row[2]) == number), str(number))

    def describe_acl(self, data):
        """Its entries for other users and groups. The rest shows in the mode."""
        kinds = {2: ("user", "passwd"), 8: ("group", "group")}
        return " ".join(f"{kinds[tag][0]}:{self.name_of(number, kinds[tag][1])}:{rights}"
                        for tag, rights, number in struct.iter_unpack("<HHI", data[4:])
                        if tag in kinds)

    def note_file(self, when, inside):
        path = self.system.path(inside)
        st, name = path.lstat(), f"{when}: {without_list(inside)}"
        self.seen[f"{name}: mode"] = stat.filemode(st.st_mode)
        self.seen[f"{name}: owner"] = self.name_of(st.st_uid)
        self.seen[f"{name}: group"] = self.name_of(st.st_gid, "group")
        if path.is_symlink():
            self.seen[f"{name}: target"] = without_list(os.readlink(path))
            return
        for key in os.listxattr(path):
            is_acl = key.startswith("system.posix_acl")
            self.seen[f"{name}: {key}"] = self.describe_acl(os.getxattr(path, key)) if is_acl \
                else "set"
        if path.is_dir():
            for entry in sorted(os.listdir(path)):
                self.note_file(when, f"{inside}/{entry}")
            return
        self.seen[f"{name}: links"] = st.st_nlink
        # A follower touches its hidden files whenever it checks a release.
        if inside in self.mtimes and "/releases/." not in inside:
            self.seen[f"{name}: mtime"] = "same" if self.mtimes[inside] == st.st_mtime_ns else "new"
        self.mtimes[inside] = st.st_mtime_ns

    def note_followers(self, when):
        """Takes the command's notes out of the folder, and then looks at that."""
        for name in ("seen", "runs"):
            self.type(f"mv {SHARED}/app/{name} /root/{name}")
        self.seen[f"{when}: --run: ran for releases"] = " ".join(
            self.system.path("/root/runs").read_text().split())
        for line in self.system.path("/root/seen").read_text().splitlines():
            name, _, value = line.partition("=")
            self.seen[f"{when}: --run: {name}"] = "set" if name.endswith(VARYING) else \
                without_list(value)
        for name in ("app", "data"):
            releases = self.system.path(f"{SHARED}/{name}/releases")
            lab.wait_for(lambda releases=releases: not list(releases.glob(".*.old")),
                         f"{name}: the old releases are deleted")
            self.note_file(when, f"{SHARED}/{name}")

    def note_sandboxes(self, when):
        for what, value in user_units.sandboxes(self.system).items():
            self.seen[f"{when}: {what}"] = value

    def serves_large_file(self):
        reply, _ = user_http.request(self.system, user_http.SHARE, "HEAD", f"/sha256/{LARGE_HASH}")
        return reply.status == 200

    def note_bytes_read(self, when):
        """What dht share has read from its start until it serves the large file, in whole stores.
        It hashes the largest file last."""
        lab.wait_for(self.serves_large_file, "dht share serves the large file")
        counters = self.system.path(f"/proc/{self.system.pid_of('dht-share').inside}/io")
        count = int(re.search(r"rchar: (\d+)", counters.read_text())[1])
        self.seen[f"{when}: times that dht share has read its store"] = round(count / LARGE_BYTES)

    # ---- The steps ----

    def install(self, debs):
        install(self.system, debs)
        self.type(f"dhtctl wait --timeout {lab.PATIENCE}s")

    def write(self, version):
        """The key belongs to dht share's user, as the publisher's dht share has to read it."""
        user = self.system.show("dht-share", "User")["User"]
        self.system.put(WEIGHTS[version - 1], f"{SOURCE}/sub/weights")
        self.system.put(b"%d" % version, f"{SOURCE}/version")
        if version == 1:
            self.system.put(SAME, f"{SOURCE}/same")
            self.system.put(b"#!/bin/sh\n", f"{SOURCE}/program", 0o755)
            self.system.put(b"secret", f"{SOURCE}/key", 0o600, user)
            self.system.put(b"for a group", f"{SOURCE}/password", 0o640, user)
            self.system.put(SAME[::-1], f"{SOURCE}/private-weights", 0o600, user)
            self.type(f"ln -s sub/weights {SOURCE}/link")
            self.type(f"mkdir {SOURCE}/empty")

    def add_large_file(self):
        """It belongs to dht share's user. Otherwise dht share could not tell that no program is
        writing the file, and might read it twice."""
        self.type(f"truncate -s {LARGE_BYTES} /srv/large")
        self.type(f"chown {self.system.show('dht-share', 'User')['User']} /srv/large")
        self.type(f"mv /srv/large {SHARED}")
        self.note_bytes_read("release 1")

    def has_release(self, name, sequence):
        rows = json.loads(self.type(f"dht -o json progress ${name}").stdout)["machines"]
        return [(row["state"], row.get("sequence")) for row in rows] == [("complete", sequence)]

    def release(self, when, sequence, what):
        """After an upgrade --wait would take over a minute, as the server has restarted."""
        for name in ("app", "data"):
            run = self.note_command(f"dht publish {name} {what} --signing-key {KEY}", f"{when}: ")
            assert run.returncode == 0, run.stdout + run.stderr
            lab.wait_for(lambda name=name: self.has_release(name, sequence), f"{name}: {when}")
        self.note_followers(when)

    def fetch(self, when):
        self.type(f"dht index {SOURCE} --save /root/list")
        self.type(f"dht fetch --list /root/list -o /srv/copy --delete {WAIT}")
        self.type(f"dht fetch $same -o /srv/file {WAIT}")
        for path in ("/srv/copy", "/srv/file"):
            self.note_file(when, path)

    def morning(self, debs):
        """Sets up a server, and two followers: one with a command and a drop-in, one without."""
        self.host.boot()
        self.install(debs)
        for path, text in user_http.SETTINGS.items():
            self.system.put(text, path)
        self.type(f"dhtctl init {days.NETWORK} --encrypt --share {SHARED}")
        self.add_large_file()
        self.system.put(f"dht-signing-key-1 {'17' * 32}\n", KEY, 0o600)
        self.system.put(COMMAND, "/usr/local/bin/reload", 0o755)
        self.system.put("FROM_FILE=yes\n", "/etc/app.env", 0o600)
        self.system.put(DROP_IN, "/etc/systemd/system/dht-follow@app.service.d/override.conf")
        self.write(1)
        for name, more in (("app", "--run /usr/local/bin/reload"), ("data", "")):
            run = self.type(f"dht publish {name} {SOURCE} --signing-key {KEY}")
            self.words[name] = run.stdout.strip()
            self.type(f"dht follow ${name} {SHARED}/{name} --service {more}")
        self.release("release 1", 1, f"{SOURCE} --expect 1 {WAIT}")
        self.fetch("release 1")
        self.note_sandboxes("release 1")

    def batches(self, debs):
        """A second machine joins. This comes before noon, when the server's restart would delay
        each verdict."""
        second = days.Host(self.bed, days.ADDRESSES[1])
        second.boot()
        install(second.system, [path for path in debs if not path.name.startswith("dht_")])
        second.type("dht", "join", "--share", SHARED, seconds=lab.PATIENCE,
                    stdin=self.type("dhtctl token --client").stdout)
        self.seen.update(user_batches.Batches((self.host, second), KEY).run())

    def noon(self, debs):
        """Installs packages over the running services, and goes on with those."""
        for form in EXPORTS:
            self.type(f"dhtctl export --format {form} /root/{form}")
        before = user_units.invocations(self.system)
        self.install(debs)
        after = user_units.invocations(self.system)
        stale = [unit for unit in before if after.get(unit) in (None, before[unit])]
        assert before and not stale, f"the upgrade has not restarted {stale}"
        self.note_bytes_read("noon")
        self.note_sandboxes("noon")
        for form in EXPORTS:
            imported = json.loads(self.type(f"dhtctl -o json import /root/{form}").stdout)
            assert imported["records"] > 0, imported
        self.write(2)
        self.release("release 2", 2, SOURCE)
        self.fetch("release 2")
        self.release("rollback", 3, "--rollback")

    def download(self, web, kind, name):
        link, data = web.new_download(kind, name), origins.FILES[name]
        what, target = f"origin {kind}, {name} file", f"/root/from-{link.server_address[1]}"
        run = self.type(f"dht fetch {hashlib.sha256(data).hexdigest()} -o {target} "
                        f"--from {link.url}", check=False)
        self.seen[f"{what}: status"] = run.returncode
        for number, request in enumerate(link.requests, 1):
            self.seen.update({f"{what}: request {number}: {key}": request[key] for key in request})
        if kind.startswith("nginx"):  # it reads all of a response, even if its client does not
            self.seen[f"{what}: copies from the store"] = round(link.stored_bytes / len(data))

    def evening(self):
        self.words["app_id"] = hashlib.sha256(self.words["app"].encode()).hexdigest()
        for server in user_http.PORTS:
            self.seen.update(user_http.routes(self.system, server, self.words))
        for server in (user_http.DHTD, user_http.SHARE_METRICS):
            self.seen.update(user_http.metrics(self.system, server))
        web = origins.Origins(self.defer, self.host.space.path)
        for kind in origins.KINDS:
            days.at_once(lambda name, kind=kind: self.download(web, kind, name), origins.FILES)
        self.words["small"] = web.new_download("plain", "small").url
        for line in COMMANDS:
            self.note_command(line)
