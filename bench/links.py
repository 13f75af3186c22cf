# SPDX-License-Identifier: BSD-2-Clause
"""The fleet of the benchmarks: limited links, racks and distant sites, around one dhtd.

It is an isolated bed (the tests' testbed.py), so no packet leaves, and nothing is left when its
process ends.
"""
import functools
import hashlib
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/system/harness"))
import lab  # noqa: E402
import network  # noqa: E402
import testbed  # noqa: E402

NETWORK, DIRECTORY = "10.88.0.0/16", "10.88.0.254"
MACHINES_MAX = 70
METRICS = testbed.METRICS
PATIENCE = 900  # seconds for anything
wait_for = functools.partial(lab.wait_for, seconds=PATIENCE)
# Without TCP_NODELAY at both ends, each run of rsync waits about 0.1 s for delayed ACKs.
RSYNC = ("rsync", "--sockopts=TCP_NODELAY")


def warm_memory(size: int) -> None:
    """The host of a virtual machine takes back memory that stays free. The command that uses it
    next would pay for that."""
    zeros = bytes(1_000_000)
    with open(os.memfd_create("warm"), "wb") as file:
        for _ in range(size // len(zeros)):
            file.write(zeros)


def isolated(command: Sequence[str]) -> list[str]:
    return [*testbed.ISOLATED, *command]


def run_case(command: Sequence[str], build: pathlib.Path, against: pathlib.Path | None) -> None:
    """Runs one case of a benchmark in an isolated bed, and then again with the other build. That
    build's figures go to standard error, so that they stay out of RESULTS.md."""
    def run(one: pathlib.Path, output: int | None) -> str:
        with tempfile.TemporaryDirectory(prefix="dht-bench-", dir="/var/tmp") as folder:
            return subprocess.run(isolated([*command, f"--build={one.resolve()}"]), cwd=folder,
                                  check=True, stdout=output, text=True).stdout

    run(build, None)
    if against:
        for line in run(against, subprocess.PIPE).splitlines():
            if line.startswith("|"):
                print("the other build:", line, file=sys.stderr, flush=True)


def hash_of(path: pathlib.Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def variables_for(build: pathlib.Path, folder: str) -> dict[str, str]:
    """Links a build's programs into a new folder. Returns the environment that selects them."""
    programs = pathlib.Path(folder).resolve()
    programs.mkdir()
    # What libtool puts into the build folder are scripts, which are slow to start.
    for path in [build / "dhtd", build / "dht", build / "dht-share",
                 *(build / ".libs").glob("libdht.so*")]:
        linked = build / ".libs" / path.name
        (programs / path.name).symlink_to(linked if linked.exists() else path)
    return {"PATH": f"{programs}:{os.environ['PATH']}:/usr/sbin", "LD_LIBRARY_PATH": str(programs),
            "DHT_TRACE": os.environ.get("DHT_TRACE", "")}


def far_bridge(hub: Any, name: str, seconds: float, is_fast: bool = False) -> None:
    """Adds a bridge whose packets to and from the main one are delayed.
    is_fast: packets of up to 64 KiB pass whole."""
    taps = {f"{name}-near": network.HUB, f"{name}-far": name}
    delay = network.Delay([(hub, tap) for tap in taps], seconds,
                          network.IFF_TAP | network.IFF_VNET_HDR * is_fast)
    hub.batch([f"link add {name} up type bridge",
               *(f"link set {tap} up master {bridge}" for tap, bridge in taps.items())])
    delay.start()


class Rack:
    """A bridge, and its link to the main one."""

    def __init__(self, bed: "Bench", number: int, mbit: float, rtt_ms: float = 0) -> None:
        self.hub, self.number, self.name, self.mbit = bed.wire.hub, number, f"rack{number}", mbit
        core = self.core = f"far{number}" if rtt_ms else network.HUB
        if rtt_ms:
            far_bridge(self.hub, core, rtt_ms / 2000)
        self.hub.batch([
            f"link add {self.name} up type bridge",
            f"link add up{number} up master {self.name} type veth peer name down{number}",
            f"link set down{number} up master {core}"])
        for end in ("up", "down"):
            self.hub.set_speed(f"{end}{number}", mbit)

    def cut_off(self, seconds: float) -> None:
        """Its link loses all packets for so long. No machine sees a change of its own link."""
        self.hub.batch([f"link set down{self.number} nomaster"])
        time.sleep(seconds)
        self.hub.batch([f"link set down{self.number} master {self.core}"])

    def bytes_received(self) -> int:
        return int(self.hub.traffic(f"up{self.number}")[0])


class Host(testbed.Machine):  # type: ignore[misc]
    """Its commands name its shared folder as `files`."""

    def __init__(self, bed: "Bench", number: int, rack: Rack | None = None,
                 subnet: int = 0) -> None:
        super().__init__(bed, f"10.88.{subnet}.{number + 1}", f"m{number}", prefix=24,
                         bridge=rack.name if rack else network.HUB)
        self.rack = rack
        self.variables["TMPDIR"] = str(self.home)
        self.space.batch([f"route replace {NETWORK} dev eth0 congctl cubic"])
        if bed.mbit:
            self.set_speed(bed.mbit)
            self.set_speed(bed.mbit, is_down=True)

    def configure(self, **more: object) -> None:
        super().configure(**more, **{"key_file": str(self.bed.key)} if self.bed.key else {})

    def ask(self, path: str, method: str = "GET") -> Any:
        """A request to its dht share. With a share key, only loopback may use plain HTTP."""
        return self.request(path, method, client="127.0.0.1")

    def answers(self, port: int) -> None:
        def is_open() -> bool:
            with self.space.socket() as probe:
                return bool(probe.connect_ex((self.ip, port)) == 0)
        wait_for(is_open, f"{self.name} answers at {port}")

    def start_rsync_daemon(self) -> None:
        """Its module `files` is the shared folder. Clients have to use RSYNC."""
        (self.home / "rsyncd.conf").write_text(
            "uid = 0\ngid = 0\nreverse lookup = no\nsocket options = TCP_NODELAY\n"
            f"[files]\npath = {self.shared}\n")
        self.spawn("rsync", "--daemon", "--no-detach", "--config=rsyncd.conf")
        self.answers(873)

    def start_nginx(self, more: str = "") -> None:
        """more: directives for its server."""
        folders = " ".join(f"{kind}_temp_path .;"
                           for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi"))
        (self.home / "nginx.conf").write_text(
            "user root; daemon off; pid nginx.pid; events {}\n"
            f"http {{ {folders} access_log off; sendfile on;\n"
            f"server {{ listen 80; root files; {more} }} }}")
        self.spawn("nginx", "-e", "stderr", "-p", self.home, "-c", "nginx.conf")
        self.answers(80)

    def unplug(self) -> None:
        """Nobody is told: its packets vanish, and its programs end."""
        self.set_cable("down")
        for process in self.processes:
            process.kill()

    def bytes_sent(self) -> int:
        return int(self.traffic()[1])


class Bench(testbed.Bed):  # type: ignore[misc]
    """It works in the current folder. size: the bytes of the file. mbit: the speed of each link, in
    each direction; 0 for no limit. in_memory: as machines do not share one disk."""

    def __init__(self, build: pathlib.Path, size: int, mbit: float, in_memory: bool) -> None:
        self.size, self.mbit, self.count = size, mbit, 0
        self.run_number = 0  # among the runs of one case
        self.racks: list[Rack] = []  # the origin is in the first
        self.key: pathlib.Path | None = None  # the share key's file
        if in_memory:
            subprocess.run(["mount", "-t", "tmpfs", "bed", "."], check=True)
            os.chdir(os.getcwd())
        subprocess.run(["mount", "-t", "tmpfs", "bed", "/run"], check=True)
        super().__init__(folder=pathlib.Path.cwd(), network=NETWORK, program="dht-share",
                         ips=[f"10.88.0.{number + 1}" for number in range(MACHINES_MAX)],
                         DHT_SERVER=DIRECTORY, **variables_for(build, "programs"))
        server = self.server = testbed.Machine(self, DIRECTORY, "server")
        (server.home / "dht.conf").write_text(
            f'listen: {{ address = "{DIRECTORY}"; }}; storage: {{ mode = "off"; }};\n'
            f'tracker: {{ enabled = true; }}; control: {{ socket = "/run/control"; }};\n')
        server.spawn("dhtd", "-c", "dht.conf")
        wait_for(lambda: "ready" in server.said(), "dhtd is ready")

    def make_key(self) -> None:
        """For the machines that begin to share from now on."""
        self.key = pathlib.Path("share.key").resolve()
        self.key.touch(0o600)
        self.key.write_text(os.urandom(32).hex() + "\n")

    def machines(self, count: int, slow: int | None = None) -> list[Host]:
        """Adds some. slow: the index of one whose uplink has a tenth of the speed."""
        first, self.count = self.count, self.count + count
        added = [Host(self, first + i) for i in range(count)]
        if slow is not None:
            added[slow].set_speed(self.mbit / 10)
        return added

    def draw_places(self, count: int) -> tuple[int, int]:
        """Two different indexes below count, for a slow and a dead machine. The run's number is
        the seed. In `count` runs the first index takes each value once."""
        order = random.Random(self.run_number // count).sample(range(count), count)
        first = order.pop(self.run_number % count)
        return first, random.Random(self.run_number).choice(order or [first])

    def limit(self, size: int) -> float:
        """The seconds that so many bytes need on the narrowest link."""
        return size * 8 / min([self.mbit, *(rack.mbit for rack in self.racks)]) / 1e6
