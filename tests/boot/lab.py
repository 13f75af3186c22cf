# SPDX-License-Identifier: BSD-2-Clause
"""A real systemd, booted in a container on this machine, for tests of what an administrator meets.

Two things are owned here:

- A guard for each machine: a shell in a mount namespace of its own. It makes the machine's root
  (one of debian.py's, under an overlay whose upper side is a tmpfs) and its control groups. The
  guard's standard input ends when the test does, in whatever way. The guard then kills all
  processes in its groups, removes the groups and ends, and the mounts go with its namespace. No
  mount is ever seen outside.
- The machine: systemd-nspawn around the overlay, with a loopback interface and nothing else.

What always holds: every wait is bounded, and only processes in the machine's own groups get
signals. Needs root; why_not() says what else is missing, as the reason for status 77.

Limits: where the controllers are on the old hierarchies (cgroup v1), the machine has cpu, cpuacct,
pids and devices (CPUQuota= and TasksMax= work) but not memory, and IPAddressDeny= does nothing.
With cgroup v2 alone it has what the root group can give: see System.controllers(). A machine has
the host's kernel and clock, and its sysctls but for those of the network. Files that are written in
a machine are in memory: they outlive start() and poweroff(), but not the machine. A machine can
boot within a machine if the outer one has CAP_NET_ADMIN.
"""
import atexit
import collections
import contextlib
import ctypes
import errno
import faulthandler
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import debian

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "system/harness"))
import cases  # noqa: E402

PATIENCE = 120  # seconds for anything that usually takes no time; dozens of tests share a processor
BOOT = 300  # seconds for a boot, and for a shutdown
LIMIT = int(os.environ.get("DHT_TEST_LIMIT", "600"))  # seconds for one file of tests

PROGRAMS = {"systemd-nspawn": "systemd-container", "unshare": "util-linux",
            "nsenter": "util-linux", "apt-get": "apt", "apt-config": "apt"}

ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
               "HOME": "/root", "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive",
               "SYSTEMD_COLORS": "0", "SYSTEMD_PAGER": "", "SYSTEMD_LESS": ""}
# Capabilities that root needs: to set up the loopback, for mounts and namespaces, for freeze.py.
CAPABILITIES = {"CAP_NET_ADMIN": 12, "CAP_SYS_PTRACE": 19, "CAP_SYS_ADMIN": 21, "CAP_MKNOD": 27}
PROXIES = ("http_proxy", "https_proxy", "no_proxy")

CLONE_NEWNET = 0x40000000

SEED = int(os.environ.get("DHT_TEST_SEED") or "1", 0)
random_bytes = random.Random(SEED).randbytes

# $1 name, $2 base, $3 where to mount, $4 the process that the guard works for.
GUARD = debian.OURS + """
set -eu
trap '' HUP INT TERM
name=$1 base=$2 place=$3 groups=
clean() {
	set +e
	for _ in $(seq 200); do
		pids=$(find $groups -name cgroup.procs -exec cat {} + 2>/dev/null | sort -u)
		[ -n "$pids" ] || break
		kill -KILL $pids 2>/dev/null
		sleep 0.02
	done
	[ -z "$groups" ] || find $groups -depth -type d -exec rmdir {} \\; 2>/dev/null
}
trap clean EXIT
mkdir -p /run/systemd/nspawn
mount -t tmpfs -o mode=0755 tmpfs /run/systemd/nspawn
mount -t tmpfs -o mode=0700 tmpfs "$place"
mkdir -m 0755 "$place/upper" "$place/work" "$place/root"
mount -t overlay -o "lowerdir=$base,upperdir=$place/upper,workdir=$place/work" \\
	overlay "$place/root" 2>/dev/null || cp -a "$base/." "$place/root"
while read -r _ folder type options _; do
	ours "$type" "$options" || continue
	mount -o remount,bind,rw "$folder" 2>/dev/null || :
	for old in "$folder"/dht-boot-*; do
		owner=${old##*/dht-boot-}
		kill -0 "${owner%-*}" 2>/dev/null ||
			find "$old" -depth -type d -exec rmdir {} \\; 2>/dev/null || :
	done
	if [ "$type" = cgroup2 ]; then
		for one in $(cat "$folder/cgroup.controllers"); do
			echo "+$one" 2>/dev/null >"$folder/cgroup.subtree_control" || :
		done
	fi
	mkdir "$folder/$name" 2>/dev/null || continue
	groups="$groups $folder/$name"
done </proc/self/mounts
[ -n "$groups" ] || { echo "no control group can be made here"; exit 1; }
echo "ready$groups"
cat >/dev/null
"""

# Runs the other arguments in the groups $1, one a line. A group that does not exist is skipped.
JOIN = """
for group in $1; do
	echo $$ 2>/dev/null >"$group/cgroup.procs" || :
done
shift
exec "$@"
"""

Pids = collections.namedtuple("Pids", "inside host")


def wait_for(condition, what, seconds=PATIENCE):
    """Waits until condition() returns something true, and returns that. It sleeps for longer than a
    check takes, as the tests that run beside this one need the processor.

    what: says what was waited for, or is called to say it when the time is over."""
    end = time.monotonic() + seconds
    while True:
        began = time.monotonic()
        value = condition()
        if value:
            return value
        now = time.monotonic()
        if now > end:
            what = what() if callable(what) else what
            raise AssertionError(f"{what}: not within {seconds} s")
        time.sleep(max(0.02, min(4 * (now - began), 0.2)))


# ---- Machines ----

_numbers = itertools.count()


class System:
    """One booted system. Its root exists from the beginning: prepare() and apt() work in it. After
    start() it runs, and run() and the methods after it work. end() removes everything, and so does
    the end of the test, in whatever way. A context manager.

    binds: {path here: path inside}, read-only. network: the namespace that it is in (days.py);
    without one it has only a loopback interface. suite, purpose: which Debian it is (debian.py)."""

    def __init__(self, binds=None, network=None, suite=debian.SUITE, purpose="boot"):
        self.name = f"dht-boot-{os.getpid()}-{next(_numbers)}"
        self.suite = suite
        self.binds = dict(binds or {})
        self.network = f"--network-namespace-path={network}" if network else "--private-network"
        self.options = []  # more of nspawn's, for the boot
        self.nspawn = self.pid = None
        self.boot_seconds = None
        self.console = tempfile.TemporaryFile()
        base, self.lock = debian.take(self.suite, purpose)
        self.guard = subprocess.Popen(
            ["unshare", "--mount", "--propagation=slave", "sh", "-c", GUARD, "guard",
             self.name, str(base), str(debian.CACHE / "run")],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            cwd="/", start_new_session=True)
        atexit.register(self.end)
        line = self.guard.stdout.readline()
        if not line.startswith("ready"):
            text = line + self.guard.communicate()[0]
            self.end()
            raise AssertionError(f"the guard could not start: {text}")
        self.groups = line.split()[1:]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def _outside(self, groups, *command):
        """A command line that runs a command in the guard's namespace and in some control groups"""
        return ["nsenter", "-t", str(self.guard.pid), "-m", "--wd", "sh", "-c", JOIN, "join",
                "\n".join(groups), *command]

    def _nspawn_line(self, *more):
        return ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--settings=no",
                "--link-journal=no", "--timezone=off", f"--machine={self.name}",
                f"--directory={debian.CACHE}/run/root", *more]

    # -- Before the boot --

    def prepare(self, *command, network=False, check=True, seconds=300, stdin=None, binds=()):
        """Runs a command in the root while the machine is down. network: with this machine's
        network. binds: {path here: path inside}, writable."""
        assert not self.nspawn, "the machine runs"
        options = ["--pipe", "--as-pid2"]
        options += ["--resolv-conf=replace-host"] if network else \
            ["--resolv-conf=off", "--private-network"]
        values = dict(ENVIRONMENT)
        if network:
            values.update((key, os.environ[key]) for key in PROXIES if key in os.environ)
        options += [f"--setenv={key}={value}" for key, value in values.items()]
        options += [f"--bind={here}:{inside}" for here, inside in dict(binds).items()]
        line = self._outside(self.groups, *self._nspawn_line(*options), *command)
        return _finished(line, check, seconds, stdin)

    def apt(self, *packages):
        """Installs packages from the mirror, before the boot."""
        for path, text in debian.apt_files(self.suite).items():
            self.put(text, f"/{path}")
        self.prepare("apt-get", "-q", "update", network=True)
        self.prepare("apt-get", "-qy", "install", "--no-install-recommends", *packages,
                     network=True)

    def line_beside(self, network, *command, env=None):
        """The command line here that runs a command in the root, though it is not booted, and in
        a network namespace. It ends when the machine does."""
        root = f"{debian.CACHE}/run/root"
        values = {**ENVIRONMENT, **(env or {})}
        script = 'mountpoint -q "$0/proc" || mount -t proc proc "$0/proc"; exec chroot "$0" "$@"'
        return self._outside(self.groups, "nsenter", f"--net={network}", "sh", "-c", script, root,
                             "env", "-i", *(f"{key}={value}" for key, value in values.items()),
                             *map(str, command))

    def path_beside(self, inside):
        """Where this process finds a file of the root while it is not booted."""
        return pathlib.Path(f"/proc/{self.guard.pid}/root{debian.CACHE}/run/root{inside}")

    # -- The boot --

    def start(self):
        """Boots, and returns the state: 'running', or 'degraded' when a unit failed."""
        assert not self.nspawn, "the machine runs"
        start = time.monotonic()
        binds = [f"--bind-ro={here}:{inside}" for here, inside in self.binds.items()]
        line = self._nspawn_line(self.network, "--resolv-conf=off", "--console=read-only",
                                 "--kill-signal=SIGRTMIN+3", *binds, *self.options,
                                 "/usr/lib/dht-boot-init")
        self.nspawn = subprocess.Popen(
            self._outside(self.groups, *line), stdin=subprocess.DEVNULL, stdout=self.console,
            stderr=subprocess.STDOUT, start_new_session=True)
        try:
            self.pid = wait_for(self._find_init, "systemd in the container", BOOT)
            state = wait_for(self._booted, "the boot", BOOT)
        except AssertionError as error:
            self.stop()
            raise AssertionError(f"{error}: {self.console_text()[-3000:]}") from None
        self.boot_seconds = time.monotonic() - start
        return state

    def _find_init(self):
        """The container's process 1, once it is systemd."""
        assert self.nspawn.poll() is None, f"nspawn ended with {self.nspawn.returncode}"
        for pid, status in _statuses():
            if int(status["PPid"]) == self.nspawn.pid and status["NSpid"].split()[-1] == "1" \
                    and status["Name"] == "systemd":
                return pid
        return None

    def _booted(self):
        assert self.nspawn.poll() is None, f"nspawn ended with {self.nspawn.returncode}"
        state = self.run("systemctl", "is-system-running", check=False).stdout.strip()
        return state if state in ("running", "degraded") else None

    def console_text(self):
        """What nspawn and the machine's console have printed so far."""
        size = self.console.seek(0, os.SEEK_END)
        return os.pread(self.console.fileno(), size, 0).decode(errors="replace")

    # -- While it runs --

    def line(self, *command, user=None, env=None):
        """The command line here that runs a command inside."""
        values = {**ENVIRONMENT, **(env or {})}
        line = ["nsenter", "-t", str(self.pid), "-a", "--root", "--wd", "env", "-i",
                *(f"{key}={value}" for key, value in values.items())]
        if user:
            line += ["runuser", "-u", user, "--"]
        return self._outside(_groups_of(self.pid, self.groups), *line, *map(str, command))

    def run(self, *command, check=True, seconds=60, user=None, env=None, stdin=None):
        """Runs a command inside, and waits for its end. stdin: text. Raises AssertionError (with
        the output in it) when it fails, unless check is false, and TimeoutExpired after so many
        seconds."""
        line = self.line("timeout", "-s", "KILL", seconds, *command, user=user, env=env)
        return _finished(line, check, seconds, stdin)

    def path(self, inside):
        """Where this process finds a file of the machine, such as a socket. The path must have no
        absolute symbolic link in it: /run, not /var/run."""
        return pathlib.Path(f"/proc/{self.pid}/root") / str(inside).lstrip("/")

    def put(self, source, path, mode=0o644, owner="root", group="root"):
        """Makes a file inside, and the folders above it. source: a Path here, text or bytes."""
        data = source.read_bytes() if isinstance(source, pathlib.Path) else source
        data = data.encode() if isinstance(data, str) else data
        line = ["install", "-D", f"-m{mode:o}", f"-o{owner}", f"-g{group}", "/dev/stdin", str(path)]
        if self.nspawn:
            self.run(*line, stdin=data)
        else:
            self.prepare(*line, stdin=data)

    def put_tree(self, folder, path="/"):
        """Copies a folder's contents into one inside. They belong to root there."""
        tar = subprocess.run(["tar", "-C", str(folder), "--owner=root:0", "--group=root:0", "-c",
                              "."], stdout=subprocess.PIPE, check=True, timeout=60)
        line = ["tar", "-C", str(path), "--no-overwrite-dir", "-x"]
        if self.nspawn:
            self.run(*line, stdin=tar.stdout)
        else:
            self.prepare(*line, stdin=tar.stdout)

    def install(self, *packages, check=True):
        """Lets apt install .deb files from here. It has no network to fetch more."""
        paths = []
        for package in map(pathlib.Path, packages):
            paths.append(f"/var/tmp/{package.name}")
            self.put(package, paths[-1])
        return self.run("apt-get", "-qy", "install", *paths, check=check,
                        seconds=120)

    def show(self, unit, *properties):
        """Properties of a unit, as systemctl shows them: {name: text}."""
        text = self.run("systemctl", "show", unit, *(f"-p{name}" for name in properties)).stdout
        return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)

    def pid_of(self, unit):
        """The main process of a unit, by its numbers inside and here. None when it has none."""
        inside = int(self.show(unit, "MainPID")["MainPID"])
        return Pids(inside, self.host_pid(inside)) if inside else None

    def host_pid(self, inside):
        """The number that a process of the machine has here."""
        home = os.readlink(f"/proc/{self.pid}/ns/pid")
        for pid, status in _statuses():
            if status["NSpid"].split()[-1] == str(inside):
                with contextlib.suppress(OSError):
                    if os.readlink(f"/proc/{pid}/ns/pid") == home:
                        return pid
        raise ProcessLookupError(errno.ESRCH, f"no process {inside} in the machine")

    def journal(self, unit=None, *more):
        """The journal's entries, each a dict of its fields; more: arguments of journalctl."""
        line = ["journalctl", "--no-pager", "--quiet", "-o", "json", "--all"]
        line += ["-u", unit] if unit else []
        self.run("journalctl", "--sync")
        return [json.loads(row) for row in self.run(*line, *more).stdout.splitlines()]

    def controllers(self):
        """The resource controllers that work inside: {'cpu', 'pids', …}."""
        found = set()
        for group in self.groups:
            if os.path.exists(f"{group}/cgroup.controllers"):
                names = pathlib.Path(f"{group}/cgroup.controllers").read_text().split()
            else:
                names = os.path.basename(os.path.dirname(group)).split(",")
            found.update(names)
        return found - {"systemd"}

    def socket(self, family, kind):
        """A socket in the machine's network that belongs to this process."""
        return socket_in(f"/proc/{self.pid}/ns/net", family, kind)

    # -- Its end --

    def poweroff(self):
        """Shuts down in order, and returns (nspawn's status, seconds). start() boots it again."""
        start = time.monotonic()
        self.run("systemctl", "poweroff", "--no-block", check=False)
        status = self.nspawn.wait(BOOT)
        self.nspawn = self.pid = None
        return status, time.monotonic() - start

    def stop(self):
        """Cuts the power."""
        if self.nspawn:
            for pid in filter(None, (self.pid or self._find_init_now(), self.nspawn.pid)):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            self.nspawn.wait(PATIENCE)
            self.nspawn = self.pid = None

    def _find_init_now(self):
        return self._find_init() if self.nspawn.poll() is None else None

    def end(self):
        """Ends the machine and removes all that it had: processes, groups, mounts, files."""
        atexit.unregister(self.end)
        if self.lock is None:
            return
        self.guard.stdin.close()
        self.guard.stdout.close()
        self.guard.wait(PATIENCE)
        if self.nspawn:
            self.nspawn.wait(PATIENCE)
            self.nspawn = self.pid = None
        self.console.close()
        os.close(self.lock)
        self.lock = None


def socket_in(network, family=socket.AF_INET, kind=socket.SOCK_STREAM):
    """A socket in a network namespace that belongs to this process."""
    made = []

    def work():
        with open(network) as space:
            if ctypes.CDLL(None, use_errno=True).setns(space.fileno(), CLONE_NEWNET) == 0:
                made.append(socket.socket(family, kind))

    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    assert made, f"the network {network} cannot be entered"
    return made[0]


def _finished(line, check, seconds, stdin):
    """Runs a command line and waits for its end. Its output is text; stdin may be text or bytes."""
    data = stdin.encode() if isinstance(stdin, str) else stdin
    told = {"stdin": subprocess.DEVNULL} if data is None else {"input": data}
    start = time.monotonic()
    run = subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                         timeout=seconds + PATIENCE, preexec_fn=debian.die_with_parent, **told)
    run.stdout, run.stderr = (one.decode(errors="replace") for one in (run.stdout, run.stderr))
    if run.returncode in (-signal.SIGKILL, 137) and time.monotonic() - start >= seconds:
        raise subprocess.TimeoutExpired(line, seconds, run.stdout, run.stderr)
    if check and run.returncode:
        raise AssertionError(f"{line[-6:]} ended with {run.returncode}:\n{run.stdout}{run.stderr}")
    return run


def _statuses():
    """(pid, fields of its status) of each process that can be read."""
    for name in os.listdir("/proc"):
        if name.isdigit():
            with contextlib.suppress(OSError):
                text = pathlib.Path(f"/proc/{name}/status").read_text(errors="replace")
                yield int(name), dict(row.split(":\t", 1) for row in text.splitlines()
                                      if ":\t" in row)


def _groups_of(pid, ours):
    """The folders of a process's control groups, in the hierarchies that `ours` has."""
    rows = pathlib.Path("/proc/self/mounts").read_text().splitlines()
    options = {folder: set() if kind == "cgroup2" else set(options.split(","))
               for _, folder, kind, options, *_ in map(str.split, rows)
               if kind in ("cgroup", "cgroup2")}
    found = []
    for row in pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines():
        _, names, path = row.split(":", 2)
        wanted = set(names.split(",")) if names else set()
        for mount in map(os.path.dirname, ours):
            if wanted <= options[mount] and bool(wanted) == bool(options[mount]):
                found.append(mount + path)
    return found


# ---- Whether a machine can boot here ----

def why_not(suite=debian.SUITE, purpose="boot"):
    """Why no machine can boot here, in one line. None when one can."""
    if os.geteuid() != 0:
        return "only root can boot a system"
    status = pathlib.Path("/proc/self/status").read_text()
    mask = int(re.search(r"^CapEff:\s+([0-9a-f]+)$", status, re.M).group(1), 16)
    missing = [name for name, bit in CAPABILITIES.items() if not mask >> bit & 1]
    if missing:
        return f"root lacks {' '.join(missing)} here"
    for program, package in PROGRAMS.items():
        if not shutil.which(program):
            return f"{program} is not installed (package {package})"
    if "cgroup" not in pathlib.Path("/proc/self/mounts").read_text():
        return "there are no control groups here"
    spaces = subprocess.run(["unshare", "-m", "-p", "-n", "-u", "-i", "-C", "-f", "true"],
                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL, timeout=BOOT)
    if spaces.returncode:
        return "this machine does not let root make namespaces"
    return debian.why_not(suite, purpose)


class BootTest(unittest.TestCase):
    """A test with one booted machine for all its cases. A subclass may override set_up(machine),
    which is called before the boot."""
    system = None

    @classmethod
    def set_up(cls, machine):
        pass

    @classmethod
    def setUpClass(cls):
        cls.system = System()
        cls.addClassCleanup(cls.system.end)
        cls.set_up(cls.system)
        cls.system.start()


def main(purpose="boot"):
    """Runs the tests of the calling file. Ends with status 77 when no machine can boot here, or
    there can be no root for this purpose."""
    os.umask(0o022)
    reason = why_not(purpose=purpose) or debian.why_not_made(purpose)
    faulthandler.dump_traceback_later(LIMIT, exit=True)
    print(f"DHT_TEST_SEED={SEED}", file=sys.stderr, flush=True)
    cases.main(reason, failfast=True)
