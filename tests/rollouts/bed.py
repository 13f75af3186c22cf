# SPDX-License-Identifier: BSD-2-Clause
"""The fleet of one rollout: servers, and machines with a disk of their own, all with slow links.

It is an isolated bed (testbed.py). Logs go to the current folder."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

import lab
import mounts
import own_machine
import testbed
from testbed import Process

# The cluster's network, how its Ethernet addresses begin, and the length of their subnet. With a
# fabric, most receivers also have an older interface in 10.62.0.0/16, which the others cannot
# reach. A tailnet is not private, and each machine is alone in its subnet.
NETWORKS = {"": ("10.63.0.0/16", "10.63", 16),
            "fabric": ("10.62.0.0/15", "10.63", 16),
            "tailnet": ("100.64.0.0/10", "100.70", 32)}
LINK_MBIT, DISK_BYTES = 16, 100 << 20
RELEASED = os.environ.get("DHT_RELEASED")  # usr/bin of an earlier version's packages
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


class Host(testbed.Machine):
    """A fault holds `lock` while it is at work here."""

    def __init__(self, bed, name, ip, has_fabric=False):
        fabric = ip.replace("10.63.", "10.62.", 1) + "/16" if has_fabric else None
        super().__init__(bed, ip, name, prefix=bed.prefix, fabric=fabric)
        self.devices = ["eth0"] + ["ib0"] * has_fabric
        servers = bed.rng.sample(bed.server_ips, len(bed.server_ips))
        self.variables.update(DHT_SERVER=",".join(servers), no_proxy="*")
        self.lock = threading.Lock()
        for device in self.devices:
            self.space.set_speed(device, LINK_MBIT)

    def traffic(self):
        return tuple(map(sum, zip(*map(self.space.traffic, self.devices))))

    def dht(self, *arguments):
        """Runs dht, and returns its JSON; {} if there is none."""
        run = subprocess.run([*self.starter, self.program, "-o", "json", *map(str, arguments)],
                             env=self.environment(), capture_output=True, timeout=lab.PATIENCE,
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
        self.start_service()

    def start_service(self):
        self.service = Process(self, "dhtd", [lab.DHTD, "-c", self.home / "dht.conf"])

    def is_healthy(self, seconds=lab.PATIENCE):
        """Waits for that."""
        return Process(self, "wait", [lab.DHTCTL, "-s", self.control, "wait", "--healthy",
                                      "--members", len(self.bed.server_ips), "--timeout",
                                      f"{seconds}s"]).wait() == 0


class Member(Host):
    """Has a disk of its own, and runs dht share for the folder `shared` there. `job` is the program
    that brings it the releases."""

    def __init__(self, bed, name, ip, settings, has_fabric, is_older):
        super().__init__(bed, name, ip, has_fabric)
        if is_older and RELEASED:
            self.program = pathlib.Path(RELEASED, "dht")
            self.variables["LD_LIBRARY_PATH"] = f"{RELEASED}/../lib"
            note(f"{name} runs {self.program}")
        self.disk = self.home / "disk"
        self.disk.mkdir()
        mounts.mount("none", self.disk, "tmpfs", options=f"size={DISK_BYTES},mode=755")
        self.shared = self.disk / "shared"
        self.shared.mkdir()
        self.settings, self.job, self.is_up, self.is_gone = settings, None, True, False
        self.configure()
        self.start_service()

    def is_sharing(self):
        """Waits until the service has announced its files."""
        return until(lambda: "sharing " in self.service.said())

    def resize_disk(self, size):
        mounts.mount("none", self.disk, "tmpfs", mounts.REMOUNT, f"size={size}")


class Bed(testbed.Bed):
    """servers: how many. settings: for each machine's share.conf. older: the share of machines that
    run RELEASED. `outsider` runs no service."""

    def __init__(self, rng, servers, settings, subnets, has_key, kind, older):
        mounts.mount("none", "/run", "tmpfs", options="mode=755")
        self.rng = rng
        network, start, self.prefix = NETWORKS[kind]
        self.server_ips = [f"{start}.0.{number + 1}" for number in range(servers)]
        others = [f"{start}.{rng.randint(1, subnets)}.{number}"
                  for number in rng.sample(range(1, 255), len(settings) + 1)]
        super().__init__(folder=pathlib.Path("/run"), network=network, ips=self.server_ips + others,
                         program=lab.DHT)
        key = {"key_file": str(self.new_key("share"))} if has_key else {}
        # From this file a fetch learns that the service has a key, even while that is not running,
        # and which network it shares with.
        for etc in {own_machine.settings_folder(), pathlib.Path("/etc/dht")}:
            self._make_empty(etc)
            (etc / "share.conf").write_text(lab.config_text({"share": {"to": [network], **key}}))
        self.servers = [Server(self, f"s{i}", ip) for i, ip in enumerate(self.server_ips)]
        self.outsider = Host(self, "outsider", others.pop())
        assert all(server.is_healthy() for server in self.servers), "the cluster does not form"
        self.machines = [Member(self, f"m{i}", ip, {**own, **key},
                                kind == "fabric" and i > 0 and rng.random() < 0.7,
                                rng.random() < older)
                         for i, (ip, own) in enumerate(zip(others, settings))]
        assert all(machine.is_sharing() for machine in self.machines), "dht share does not start"
        note(", ".join(f"{host.name} {host.ip}" for host in (*self.machines, self.outsider)))

    def new_key(self, name):
        """The file with the key of this name."""
        path = self.folder / f"{name}.key"
        if not path.exists():
            path.touch(0o600)
            path.write_text(self.rng.randbytes(32).hex() + "\n")
        return path

    def _make_empty(self, etc):
        """Puts an empty folder in the place where a build looks for its settings."""
        if not etc.exists():
            above = next(folder for folder in etc.parents if folder.exists())
            upper, work = (tempfile.mkdtemp(dir=self.folder) for _ in range(2))
            mounts.mount("none", above, "overlay",
                         options=f"lowerdir={above},upperdir={upper},workdir={work}")
            etc.mkdir(parents=True)
        mounts.mount("none", etc, "tmpfs", options="mode=755")
