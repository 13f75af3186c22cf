# SPDX-License-Identifier: BSD-2-Clause
"""The hardware of one rollout: hosts on one switch, each with a network namespace and a slow link.

The process must be the first of its own PID and mount namespaces (run.py), so that all that it
starts and mounts ends with it. Logs go to the current folder."""
import collections
import itertools
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time

import lab
import mounts
import network
import test_init

NETWORK, PORT = "10.63.0.0/16", 8480
LINK_KBIT, DISK_BYTES = 16000, 100 << 20
NOWHERE = "02:63:00:00:00:00"  # no host has this Ethernet address
_BEGUN = time.monotonic()


def now():
    return time.monotonic() - _BEGUN


def note(text):
    """Adds a line to the log of events."""
    sys.stderr.write(f"{now():6.2f} {text}\n")


def until(condition, seconds=lab.PATIENCE, pause_s=0.05):
    """Polls until condition() returns a true value, or the time is over. Returns its last value."""
    end = now() + seconds
    while not (value := condition()) and now() < end:
        time.sleep(pause_s)
    return value


def _ethernet(ip):
    return "02:63:" + ":".join(f"{int(part):02x}" for part in ip.split("."))


class Process(subprocess.Popen):
    """A program on a host. `hits` has the signals that were sent to it."""

    def __init__(self, host, name, command):
        self.name, self.hits = f"{host.name}.{name}", set()
        self.log = pathlib.Path(f"{self.name}.{next(host.numbers)}.log")
        with self.log.open("w") as log:
            super().__init__([*host.space.starter, *map(str, command)], env=host.environment,
                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        host.bed.processes.append(self)

    def send_signal(self, sig):
        self.hits.add(sig)
        super().send_signal(sig)

    def end(self, sig=signal.SIGTERM):
        """Ends it, also if it is stopped. Returns whether that has worked."""
        self.send_signal(sig)
        self.send_signal(signal.SIGCONT)
        return until(lambda: self.poll() is not None)

    def said(self):
        return self.log.read_text(errors="replace")


class Host:
    """A fault holds `lock` while it is at work here."""

    def __init__(self, bed, name, ip):
        self.bed, self.name, self.ip = bed, name, ip
        self.home = bed.top / name
        self.home.mkdir()
        self.environment = lab.clean_environment(
            HOME=str(self.home), DHT_SERVER=",".join(bed.rng.sample(bed.server_ips,
                                                                    len(bed.server_ips))),
            no_proxy="*")
        self.numbers, self.lock = itertools.count(), threading.Lock()
        self._cuts, self._cuts_lock = collections.Counter(), threading.Lock()
        self.space = bed.wire.place()
        # The kernel has one small table of neighbours for all namespaces. Fixed entries need no
        # room in it.
        self._ip([f"link set eth0 address {_ethernet(ip)}", f"address add {ip}/16 dev eth0",
                  *(self._neighbour(other) for other in bed.ips if other != ip)])
        self.set_link(LINK_KBIT)

    def _ip(self, commands):
        self.space.run("ip", "-batch", "-", stdin="\n".join(commands) + "\n")

    def _neighbour(self, ip):
        return f"neighbour replace {ip} dev eth0 lladdr " + (
            NOWHERE if self._cuts[ip] else _ethernet(ip))

    def cut(self, hosts, change):
        """Makes all packets to these hosts get lost (1), or undoes that (-1)."""
        with self._cuts_lock:
            self._cuts.update({host.ip: change for host in hosts})
            self._ip(self._neighbour(host.ip) for host in hosts)

    def set_link(self, kbit):
        """Sets the speed at which it sends."""
        self.space.run("tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "burst", "96k",
                       "latency", "20ms", "rate", f"{kbit}kbit")

    def traffic(self):
        """The bytes that it has received and sent."""
        table = pathlib.Path(f"/proc/{self.space.holder.pid}/net/dev").read_text()
        counts = table.partition("eth0:")[2].split()
        return int(counts[0]), int(counts[8])

    def dht(self, *arguments):
        """Runs dht, and returns its JSON; {} if there is none."""
        run = subprocess.run([*self.space.starter, lab.DHT, "-o", "json", *map(str, arguments)],
                             env=self.environment, capture_output=True, timeout=lab.PATIENCE,
                             check=False)
        return json.loads(run.stdout or "{}")

    def providers(self, hashes):
        """For each hash, the addresses that have announced it. None if no server answers."""
        rows = self.dht("get", *hashes).get("results", [])
        if len(rows) != len(hashes) or any("providers" not in row for row in rows):
            return None
        return {name: {one["ip"] for one in row["providers"]} for name, row in zip(hashes, rows)}


class Server(Host):
    """Runs dhtd."""

    def __init__(self, bed, name, ip):
        super().__init__(bed, name, ip)
        self.state, self.control = self.home / "state", self.home / "control"
        self.state.mkdir(0o700)
        cluster = {"seeds": bed.server_ips, "key_file": str(bed.new_key("cluster"))}
        (self.home / "dht.conf").write_text(lab.config_text({
            "listen": {"address": ip, "workers": 1}, "storage": {"path": str(self.state)},
            "control": {"socket": str(self.control), "admin_group": ""},
            **({"cluster": cluster} if len(bed.server_ips) > 1 else {})}))
        self.start()

    def start(self):
        self.service = Process(self, "dhtd", [lab.DHTD, "-c", self.home / "dht.conf"])

    def is_healthy(self, seconds=lab.PATIENCE):
        """Waits for that."""
        return Process(self, "wait", [lab.DHTCTL, "-s", self.control, "wait", "--healthy",
                                      "--members", len(self.bed.server_ips), "--timeout",
                                      f"{seconds}s"]).wait() == 0


class Machine(Host):
    """Has a disk of its own, and runs dht share for the folder `shared` there. `job` is the program
    that brings it the releases."""

    def __init__(self, bed, name, ip, settings):
        super().__init__(bed, name, ip)
        self.disk = self.home / "disk"
        self.disk.mkdir()
        mounts.mount("none", self.disk, "tmpfs", options=f"size={DISK_BYTES},mode=755")
        self.shared = self.disk / "shared"
        self.shared.mkdir()
        self.settings = {"folders": [str(self.shared)], "to": [NETWORK], **settings}
        self.job, self.is_up, self.is_gone = None, True, False
        self.configure()
        self.start()

    def configure(self, **more):
        (self.home / "share.conf").write_text(lab.config_text({"share": {**self.settings, **more}}))

    def start(self):
        self.service = Process(self, "share", [lab.DHT, "share", "--config",
                                               self.home / "share.conf"])

    def is_sharing(self):
        """Waits until the service has announced its files."""
        return until(lambda: "sharing " in self.service.said())

    def resize_disk(self, size):
        mounts.mount("none", self.disk, "tmpfs", mounts.REMOUNT, f"size={size}")


class Bed:
    """servers: how many. settings: for each machine's share.conf. `outsider` runs no service."""

    def __init__(self, rng, servers, settings, subnets, has_key):
        self.rng, self.processes, self.wire = rng, [], network.Wire()
        self.top = pathlib.Path("/run")
        mounts.mount("none", self.top, "tmpfs", options="mode=755")
        self.server_ips = [f"10.63.0.{number + 1}" for number in range(servers)]
        others = [f"10.63.{rng.randint(1, subnets)}.{number}"
                  for number in rng.sample(range(1, 255), len(settings) + 1)]
        self.ips = self.server_ips + others
        key = {"key_file": str(self.new_key("share"))} if has_key else {}
        # From this file a fetch learns that the service has a key, even while that is not running.
        (self._own_etc() / "share.conf").write_text(lab.config_text({"share": key}))
        self.servers = [Server(self, f"s{i}", ip) for i, ip in enumerate(self.server_ips)]
        self.outsider = Host(self, "outsider", others.pop())
        assert all(server.is_healthy() for server in self.servers), "the cluster does not form"
        self.machines = [Machine(self, f"m{i}", ip, {**own, **key})
                         for i, (ip, own) in enumerate(zip(others, settings))]
        assert all(machine.is_sharing() for machine in self.machines), "dht share does not start"
        note(", ".join(f"{host.name} {host.ip}" for host in (*self.machines, self.outsider)))

    def new_key(self, name):
        """The file with the key of this name."""
        path = self.top / f"{name}.key"
        if not path.exists():
            path.touch(0o600)
            path.write_text(self.rng.randbytes(32).hex() + "\n")
        return path

    def _own_etc(self):
        """Puts an empty folder in the place where this build looks for its settings."""
        etc = test_init.settings_folder()
        if not etc.exists():
            above = next(folder for folder in etc.parents if folder.exists())
            upper, work = (tempfile.mkdtemp(dir=self.top) for _ in range(2))
            mounts.mount("none", above, "overlay",
                         options=f"lowerdir={above},upperdir={upper},workdir={work}")
            etc.mkdir(parents=True)
        mounts.mount("none", etc, "tmpfs", options="mode=755")
        return etc
