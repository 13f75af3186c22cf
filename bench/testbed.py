# SPDX-License-Identifier: BSD-2-Clause
"""Machines with limited links, for bench/rollout.py: network namespaces on bridges.

The process that uses this must have network, mount and process namespaces of its own (isolated()).
So no packet leaves, and nothing is left when it ends. dhtd listens on the bridge itself.
"""
import dataclasses
import fcntl
import hashlib
import json
import os
import pathlib
import queue
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

NETWORK, DIRECTORY, LOCAL = "10.88.0.0/16", "10.88.0.254", "127.0.0.1:8480"
MACHINES_MAX = 70
PATIENCE = 900  # seconds for anything
SHAPE = "root tbf burst 96k latency 20ms rate"
TUNSETIFF, IFF_TAP, IFF_NO_PI, IFF_VNET_HDR = 0x400454ca, 0x2, 0x1000, 0x4000
TUNSETOFFLOAD, TUN_F_CSUM, TUN_F_TSO4 = 0x400454d0, 0x1, 0x2


def isolated(command: Sequence[str]) -> list[str]:
    return ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", *command]


def batch(program: Sequence[str], *lines: str) -> None:
    """Gives ip or tc many commands at once."""
    subprocess.run([*program, "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"waited in vain until {what}")
        time.sleep(0.05)


def hash_of(path: pathlib.Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def hardware_address(number: int) -> str:
    return f"02:88:00:00:00:{number:02x}"


def counters(*arguments: str) -> Any:
    """What `ip ARGUMENTS` has counted at one link."""
    return json.loads(subprocess.check_output(["ip", "-json", "-stats", *arguments]))[0]["stats64"]


def join_with_delay(bridges: Sequence[str], seconds: float, is_fast: bool = False) -> None:
    """Links two bridges, and delays each packet. Not every kernel has netem. is_fast: packets of
    up to 64 KiB pass whole."""
    def take(tap: int, packets: "queue.SimpleQueue[tuple[float, bytes]]") -> None:
        while packet := os.read(tap, 70000):
            packets.put((time.monotonic() + seconds, packet))

    def give(tap: int, packets: "queue.SimpleQueue[tuple[float, bytes]]") -> None:
        while True:
            due, packet = packets.get()
            time.sleep(max(0, due - time.monotonic()))
            os.write(tap, packet)

    taps = [os.open("/dev/net/tun", os.O_RDWR) for _ in bridges]
    for tap, bridge in zip(taps, bridges):
        fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", f"{bridge}-tap".encode(),
                                                IFF_TAP | IFF_NO_PI | IFF_VNET_HDR * is_fast))
        fcntl.ioctl(tap, TUNSETOFFLOAD, (TUN_F_CSUM | TUN_F_TSO4) * is_fast)
        batch(["ip"], f"link set {bridge}-tap up master {bridge}")
    for here, there in (taps, taps[::-1]):
        packets: "queue.SimpleQueue[tuple[float, bytes]]" = queue.SimpleQueue()
        threading.Thread(target=take, args=(here, packets), daemon=True).start()
        threading.Thread(target=give, args=(there, packets), daemon=True).start()


class Rack:
    """A bridge, and its link to the one that dhtd listens on."""

    def __init__(self, number: int, mbit: float, rtt_ms: float = 0) -> None:
        self.number, self.name, self.mbit, core = number, f"rack{number}", mbit, "lan"
        if rtt_ms:
            core = f"far{number}"
            batch(["ip"], f"link add {core} up type bridge")
            join_with_delay(["lan", core], rtt_ms / 2000)
        batch(["ip"], f"link add {self.name} up type bridge",
              f"link add up{number} up master {self.name} type veth peer name down{number}",
              f"link set down{number} up master {core}")
        batch(["tc"], *(f"qdisc add dev {end}{number} {SHAPE} {mbit}mbit"
                        for end in ("up", "down")))

    def bytes_received(self) -> int:
        return int(counters("link", "show", f"up{self.number}")["rx"]["bytes"])


class Machine:
    """It works in `home`, and shares or serves the folder `files` there."""

    def __init__(self, bed: "Bed", number: int, uplink: float, rack: Rack | None = None,
                 subnet: int = 0) -> None:
        self.bed, self.name, self.ip = bed, f"m{number}", f"10.88.{subnet}.{number + 1}"
        self.rack, bridge = rack, rack.name if rack else "lan"
        self.home = pathlib.Path(self.name).resolve()
        self.files, self.log = self.home / "files", self.home / "log"
        self.files.mkdir(parents=True)
        self.log.touch()
        self.processes: list[subprocess.Popen[bytes]] = []
        batch(["ip"], f"netns add {self.name}",
              f"link add {self.name} up master {bridge} type veth peer name eth0 "
              f"netns {self.name} address {hardware_address(number)}")
        # The kernel has one table of 1024 learnt neighbours for all namespaces.
        batch(["ip", "-n", self.name], "link set lo up", "link set eth0 up",
              f"address add {self.ip}/24 dev eth0",
              f"route replace {NETWORK} dev eth0 congctl cubic",
              *(f"neighbour add 10.88.0.{other + 1} lladdr {hardware_address(other)} dev eth0"
                for other in range(MACHINES_MAX) if other != number))
        batch(["tc", "-n", self.name], f"qdisc add dev eth0 {SHAPE} {uplink}mbit")
        batch(["tc"], f"qdisc add dev {self.name} {SHAPE} {bed.mbit}mbit")

    def start(self, *command: object, **options: Any) -> subprocess.Popen[bytes]:
        environment = {"PATH": f"{self.bed.programs}:{os.environ['PATH']}:/usr/sbin",
                       "LD_LIBRARY_PATH": str(self.bed.programs), "HOME": str(self.home),
                       "TMPDIR": str(self.home), "DHT_SERVER": DIRECTORY}
        with open(self.log, "ab") as log:
            options = {"cwd": self.home, "env": environment, "stdout": log, "stderr": log,
                       "stdin": subprocess.DEVNULL, **options}
            process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.name}", *map(str, command)], **options)
        self.processes.append(process)
        return process

    def start_share(self, folder: object = "files", *options: str) -> None:
        key = ("--key-file", self.bed.key) if self.bed.key else ()
        self.start("dht-share", "share", "--to", NETWORK, *key, *options, folder)

    def says(self, text: str) -> None:
        wait_until(lambda: text in self.log.read_text(), f"{self.name} says '{text}'")

    def answers(self, port: int) -> None:
        wait_until(lambda: self.ask(f":{port}/") is not None, f"{self.name} answers at {port}")

    def ask(self, rest: str, *options: object) -> str | None:
        """An HTTP request from the machine to itself. None: there is no answer."""
        curl = self.start("curl", "-s", *options, f"http://{self.ip}{rest}", stdout=subprocess.PIPE)
        text = curl.communicate()[0].decode()
        return text if curl.returncode == 0 else None

    def start_nginx(self, more: str = "") -> None:
        """more: directives for its server."""
        folders = " ".join(f"{kind}_temp_path .;"
                           for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi"))
        (self.home / "nginx.conf").write_text(
            "user root; daemon off; pid nginx.pid; events {}\n"
            f"http {{ {folders} access_log off; sendfile on;\n"
            f"server {{ listen 80; root files; {more} }} }}")
        self.start("nginx", "-e", "stderr", "-p", self.home, "-c", "nginx.conf")
        self.answers(80)

    def unplug(self) -> None:
        """Nobody is told: its packets vanish, and its programs end."""
        batch(["ip"], f"link set {self.name} nomaster")
        for process in self.processes:
            process.kill()

    def bytes_sent(self) -> int:
        return int(counters("-n", self.name, "link", "show", "eth0")["tx"]["bytes"])

    def slow_down(self, factor: float) -> None:
        """Divides the speed of its uplink."""
        batch(["tc", "-n", self.name],
              f"qdisc change dev eth0 {SHAPE} {self.bed.mbit / factor}mbit")


@dataclasses.dataclass
class Bed:
    build: pathlib.Path
    size: int  # bytes of the file
    mbit: float  # of each link, in each direction
    count: int = 0
    racks: list[Rack] = dataclasses.field(default_factory=list)  # the origin is in the first
    key: pathlib.Path | None = None  # the share key's file

    @property
    def programs(self) -> pathlib.Path:
        return pathlib.Path("programs").resolve()

    def start(self, in_memory: bool) -> None:
        """Works in the current folder. in_memory: as machines do not share one disk."""
        if in_memory:
            subprocess.run(["mount", "-t", "tmpfs", "bed", "."], check=True)
            os.chdir(os.getcwd())
        subprocess.run(["mount", "-t", "tmpfs", "bed", "/run"], check=True)
        # What libtool puts into the build folder are scripts, which are slow to start.
        self.programs.mkdir()
        for path in [self.build / "dhtd", self.build / "dht", self.build / "dht-share",
                     *(self.build / ".libs").glob("libdht.so*")]:
            linked = self.build / ".libs" / path.name
            (self.programs / path.name).symlink_to(linked if linked.exists() else path)
        # Without an address of its own, a bridge changes it when a certain machine is unplugged.
        batch(["ip"], "link set lo up",
              f"link add lan up address {hardware_address(255)} type bridge",
              f"address add {DIRECTORY}/16 dev lan")
        pathlib.Path("dht.conf").write_text(
            f'listen: {{ address = "{DIRECTORY}"; }}; storage: {{ mode = "off"; }};\n'
            f'tracker: {{ enabled = true; }}; control: {{ socket = "/run/control"; }};\n')
        log = pathlib.Path("dhtd.log")
        with open(log, "wb") as file:
            subprocess.Popen([self.programs / "dhtd", "-c", "dht.conf"], stdout=file, stderr=file)
        wait_until(lambda: "ready" in log.read_text(), "dhtd is ready")

    def make_key(self) -> None:
        """For the machines that begin to share from now on."""
        self.key = pathlib.Path("share.key").resolve()
        self.key.touch(0o600)
        self.key.write_text(os.urandom(32).hex() + "\n")

    def machines(self, count: int, slow: int | None = None) -> list[Machine]:
        """Adds some. slow: the index of one whose uplink has a tenth of the speed."""
        first, self.count = self.count, self.count + count
        return [Machine(self, first + i, self.mbit / 10 if i == slow else self.mbit)
                for i in range(count)]

    def limit(self, size: int) -> float:
        """The seconds that so many bytes need on the narrowest link."""
        return size * 8 / min([self.mbit, *(rack.mbit for rack in self.racks)]) / 1e6


def share(machines: Sequence[Machine], folder: object = "files", *options: str) -> None:
    for machine in machines:
        machine.start_share(folder, *options)
    for machine in machines:
        machine.says("sharing ")
