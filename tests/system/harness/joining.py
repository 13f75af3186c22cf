# SPDX-License-Identifier: BSD-2-Clause
"""Machines that dht join sets up, with a script in the place of systemctl, and their users."""
import contextlib
import hashlib
import http.client
import os
import pathlib
import subprocess

import fleet
import lab
import network
import own_machine
import testbed
from own_machine import run

NETWORK = "192.0.2.0/24"
KNOWN = "/var/lib/dht-share/servers"
WAIT = ("-t", f"{lab.PATIENCE}s")
SYSTEMCTL = """#!/bin/sh
pid=/run/$2.pid log=/run/$2.log
runs() { [ -s "$pid" ] && grep -qs '^State:.[^Z]' "/proc/$(cat "$pid")/status"; }
case $1 in
is-active) runs ;;
is-enabled) test -e "/var/lib/$2.enabled" ;;
enable) touch "/var/lib/$2.enabled" ;;
disable) rm "/var/lib/$2.enabled" ;;
reload) dht-share share --reload "$(cat "$pid")" ;;
stop | restart)
	! runs || kill "$(cat "$pid")"
	while runs; do sleep 0.05; done
	[ "$1" = restart ] || exit 0
	! test -e "/run/$2.broken" || { echo "Job for $2.service failed." >&2; exit 1; }
	: >"$log"
	if [ "$2" = dht ]; then
		dhtd </dev/null >"$log" 2>&1 &
	else
		XDG_CACHE_HOME=/var/lib/cache \\
			dht-share share --config "$ETC/share.conf" </dev/null >"$log" 2>&1 &
	fi
	echo $! >"$pid"
	until grep -qs 'ready on\\|serving at\\|no folder' "$log"; do
		runs && sleep 0.05 || exit 1
	done
	;;
esac
"""
PREPARE = """
for folder in /run /var/lib /srv "$ETC"; do mount -t tmpfs -o mode=755 none "$folder"; done
mkdir -p /run/systemd/system /run/dht /run/bin /var/lib/dht "$ETC/dht.conf.d" "$ETC/share.conf.d"
echo 'listen: { workers = 1; };' >"$ETC/dht.conf"
: >"$ETC/share.conf"
ip route add default via "${0%.*}.1"
"""

KEY, DROP_IN, MINE = "share.key", "share.conf.d/20-key.conf", "share.conf.d/50-mine.conf"
USERS = {"ann": 61001, "bob": 61002, "eve": 61003}


class Host(testbed.Machine):
    """A machine with /etc/dht, /run and /var/lib of its own. All its processes end with it."""

    def __init__(self, bed, address):
        lab.need_tree_outside("/var/lib", "/srv")
        super().__init__(bed, address, namespaces=("--mount-proc", "--pid", "--fork"))
        self.address, self.pid = address, self.space.holder.pid
        self.etc = own_machine.settings_folder()
        self.variables = {"PATH": f"/run/bin:{os.environ['PATH']}",
                          "ETC": str(self.etc)}
        self.type("sh", "-ec", PREPARE, address)
        self.put("/run/bin/systemctl", SYSTEMCTL).chmod(0o755)

    def end(self):
        if self.space.holder.returncode is None:
            self.bed.unplug(self.ip)

    @property
    def starter(self):
        return ["nsenter", "-t", str(self.pid), "-n", "-m",
                f"--pid=/proc/{self.pid}/ns/pid_for_children", "env"]

    def type(self, *words, status=0, stdin=""):
        """Runs a command, which must end with this status, unless that is None."""
        done = subprocess.run([*self.starter, *map(str, words)], env=self.environment(),
                              input=stdin, text=True, capture_output=True, timeout=2 * lab.PATIENCE)
        assert status in (None, done.returncode), (words, done.returncode, done.stdout, done.stderr)
        return done

    def path(self, name):
        """Where this process finds a file. A relative name is below /etc/dht."""
        return pathlib.Path(f"/proc/{self.pid}/root{self.etc / name}")

    def put(self, name, text):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text)
        return self.path(name)

    def files(self):
        return {path: path.is_file() and path.read_bytes()
                for name in (".", "/srv") for path in self.path(name).rglob("*")}

    def sizes(self, folder):
        """Of the files below a folder, which may be renamed meanwhile."""
        for above, _, names in os.walk(self.path(folder)):
            for name in names:
                with contextlib.suppress(FileNotFoundError):
                    yield os.stat(f"{above}/{name}").st_size

    def join(self, token, *more, **how):
        return self.type("dht", "join", *WAIT, *more, stdin=token, **how)

    def knows(self, *servers):
        """Waits until dht-share has stored these servers as the first ones."""
        def first():
            lines = self.path(KNOWN).read_text().splitlines() if self.path(KNOWN).exists() else []
            return set(lines[1:1 + len(servers)]) == {server.address for server in servers}
        lab.wait_for(first, f"the list of servers at {self.address}")

    def share(self, text):
        """Puts a file into the shared folder, and returns its hash."""
        self.put("/srv/files/new", text)
        return hashlib.sha256(text.encode()).hexdigest()

    def fetch(self, digest, *more):
        self.type("dht", "fetch", digest, "-o", "/run/got", "--wait", f"{lab.PATIENCE}s", *more)
        return self.path("/run/got").read_text()


class Machines(own_machine.OwnEtc):
    @classmethod
    def setUpClass(cls):
        own_machine.need_machine()
        cls.bed = testbed.Bed(cls.addClassCleanup, network=NETWORK, hub=network.Own())
        for address in ("198.51.100.1", *(f"192.0.2.{n}" for n in range(1, 10))):
            cls.bed.wire.hub.add(f"{address}/24", network.HUB)

    def setUp(self):
        super().setUp()
        subprocess.run(["useradd", "--system", "_dht-share"], capture_output=True)

    def machine(self, address):
        machine = Host(self.bed, address if "." in str(address) else f"192.0.2.{address}")
        self.addCleanup(machine.end)
        return machine

    def cluster(self, *numbers, **settings):
        servers = fleet.Fleet(0, lab.merged(fleet.BRISK, settings))
        self.addCleanup(servers.end)
        for number in numbers:
            servers.add(address=f"192.0.2.{number}")
        for server in servers.servers:
            fleet.ctl(server, "wait", "--healthy", "--members", len(numbers), *WAIT)
        return servers

    def token(self, cluster, *more):
        done = self.ctl("token", *more, server=cluster.alive()[0])
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def keyed_token(self, cluster, *keys):
        """A client's token from a server that has these share keys."""
        (self.etc / "share.key").write_text("\n".join(keys or [64 * "7"]) + "\n")
        return self.token(cluster, "--client")

    def start(self, machine, *words):
        """Starts a command, which ends with the machine at the latest."""
        process = machine.spawn(*words)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(machine.end)
        return process

    def plain_status(self, machine, digest):
        """What a machine answers to a request for a file without TLS."""
        with contextlib.closing(http.client.HTTPConnection(machine.address, 8480,
                                                           timeout=lab.PATIENCE)) as connection:
            connection.request("GET", f"/sha256/{digest}?hop=1")
            return connection.getresponse().status

    def ctl(self, *words, server):
        return lab.dhtctl("-s", server.folder / "control", *words)

    def refuses(self, machine, status, said, *words, stdin=""):
        before = machine.files()
        self.assertRegex(machine.type(*words, status=status, stdin=stdin).stderr, said)
        self.assertEqual(machine.files(), before)


def as_user(name):
    return ("setpriv", "--reuid", name, "--regid", name, "--init-groups") if name != "root" else ()


class Fleet(Machines):
    def setUp(self):
        super().setUp()
        run("groupadd", "crew")
        for name, number in USERS.items():
            run("useradd", "--uid", number, "--user-group", name)
        run("usermod", "--append", "--groups", "crew", "bob")
        if subprocess.run([*as_user("eve"), lab.DHT, "fetch", "--help"], check=False,
                          capture_output=True).returncode != 0:
            self.skipTest("other users cannot run what was built")

    def pair(self, has_key=True):
        """Another machine, which has a file, and this one."""
        cluster, self.giver, self.own = self.cluster(1), self.machine(21), self.machine(22)
        token = self.keyed_token(cluster) if has_key else self.token(cluster, "--client")
        for machine in (self.giver, self.own):
            machine.join(token, "--share", "/srv/files")
        self.own.type("install", "-d", "-m", "777", "/run/out")
        self.far = self.giver.share("far")
        self.near = self.own.share("near")
        for digest in (self.far, self.near):
            self.own.type("dht", "want", digest, "--wait", f"{lab.PATIENCE}s")
        return self.own

    def configure(self, machine, text):
        machine.put(MINE, f'share: {{ patience = "1m"; {text} }};\n')
        machine.type("systemctl", "reload", "dht-share")

    def fetch(self, user, digest=None, status=0):
        self.own.path("/run/out/got").unlink(missing_ok=True)
        return self.own.type(*as_user(user), "dht", "fetch", digest or self.far, "-o",
                             "/run/out/got", status=status).stderr

    def curl(self, user, url, *more):
        return int(self.own.type(*as_user(user), "curl", "-so", "/dev/null", "-w", "%{http_code}",
                                 *more, url).stdout)

    def by_hand(self, *words, user="root"):
        """Shares a folder in place of the service."""
        self.own.type("systemctl", "stop", "dht-share")
        process = self.start(self.own, *as_user(user), "sh", "-c", 'echo $$; exec "$@"', "-", "dht",
                             "share", "--to", NETWORK, *words, "/srv/files")
        self.own.put("/run/dht-share.pid", process.stdout.readline())
        self.assertIn("sharing", process.stdout.readline())
