#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What it costs to keep records on a disk.

    bench/storage.py reload [--records N] [--ttl T] [--rounds N]
    bench/storage.py refresh [--records N] [--ttl T] [--rate N] [--seconds S] [--rounds N]
    bench/storage.py sync [--seconds S] [--rounds N]

reload: how long dhtd takes to read N records back, and beside it how long redis-server (the package
of that name) takes to load an RDB of them: a key with a string and an end for each, which is less
than dhtd has. The files are in the system's memory, so that the disk is not compared; root also
gets one run without them there.

refresh: percentiles of ANNOUNCEs that refresh N records at a steady rate, with storage.mode "off"
and "batch" in turns. With a --ttl of less than 16 minutes dhtd writes each refresh, with a longer
one only those that move an end far enough.

sync: how long an ANNOUNCE takes with storage.mode "sync", one after the other: at one server and,
in turns with it, at a cluster of three that share its disk. Then the same writes without dhtd, by
one writer and by three, as what the disk alone takes. Then the servers again, each with a simulated
disk of its own: its files are in memory, and each fdatasync() waits 1 ms (tests/system/faulty.c).
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
IP = f"127.78.{os.getpid() >> 8 & 255}.{os.getpid() & 255 or 1}"
PORT = 8470


class Dhtd:
    def __init__(self, args, folder, mode, ip=IP, seeds=(), own_disk=False):
        self.args, self.folder, self.ip = args, pathlib.Path(folder), ip
        (self.folder / "state").mkdir(parents=True, exist_ok=True)
        self.conf = self.folder / "dht.conf"
        self.conf.write_text(
            f'listen: {{ address = "{ip}"; }};\nrecords: {{ ttl = "{args.ttl}"; }};\n'
            f'storage: {{ path = "{self.folder}/state"; mode = "{mode}"; }};\n'
            f'control: {{ socket = "{self.folder}/control"; }};\n'
            f'cluster: {{ seeds = ( {", ".join(map(json.dumps, seeds))} ); }};\n')
        self.env = {**os.environ, **self.slow_disk()} if own_disk else None
        self.process = None

    def slow_disk(self):
        """The environment in which each fdatasync() waits 1 ms. The numbers are a struct control of
        faulty.c: two clocks, and a rule for each of eight kinds of calls."""
        control, never, always = self.folder / "disk", [0] * 7, [0, 1, 1 << 40, 0, 0, 1, 0]
        control.write_bytes(struct.pack("58q", 0, 0, *never, *always, *never * 6))
        return {"LD_PRELOAD": str(self.args.build / "tests/system/.libs/faulty.so"),
                "FAULTY_FOLDER": f"{self.folder}/state", "FAULTY_CONTROL": str(control)}

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        """Returns (seconds that dhtd says reading back took, seconds until it was ready)."""
        since = time.monotonic()
        self.process = subprocess.Popen([self.args.build / "dhtd", "-c", self.conf],
                                        stderr=subprocess.PIPE, text=True, env=self.env)
        took = 0.0
        for line in self.process.stderr:
            match = re.search(r"(\d+) records read back in ([\d.]+) s", line)
            if match:
                took = float(match.group(2))
            if "ready" in line:
                return took, time.monotonic() - since
        sys.exit("dhtd did not start")

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.communicate(timeout=30)
            self.process = None

    def pace(self, rate, seconds):
        out = subprocess.run(
            [self.args.build / "bench/pace", self.ip, str(PORT), str(rate), str(seconds),
             str(self.args.records)], stdout=subprocess.PIPE, check=True, text=True)
        return json.loads(out.stdout) if out.stdout else None

    def status(self):
        out = subprocess.run([self.args.build / "dhtctl", "-s", self.folder / "control", "-o",
                              "json", "status"], stdout=subprocess.PIPE, text=True, check=False)
        return json.loads(out.stdout)

    def wait_written(self, quiet=3):
        """Waits until the disk has everything and dhtd no longer writes."""
        writes, since = None, time.monotonic()
        while time.monotonic() - since < quiet:
            status = self.status()["storage"]
            state = status["notWritten"], disk_writes(self.process.pid)
            if state != writes or status["notWritten"]:
                writes, since = state, time.monotonic()
            time.sleep(0.5)


def disk_writes(pid):
    text = pathlib.Path(f"/proc/{pid}/io").read_text()
    return int(re.search(r"^wchar: (\d+)", text, re.M).group(1)) >> 20


# ---- Reading back ----

FILL = """
for i = tonumber(ARGV[1]), tonumber(ARGV[2]) - 1 do
  local key = redis.sha1hex(i)
  redis.call("SET", key:sub(1, 32), "192.0.2.7:7936:" .. key:sub(1, 8), "PX", 86400000)
end
"""


class Redis:
    def __init__(self, args, folder):
        self.args, self.folder = args, pathlib.Path(folder)
        self.process = None

    def start(self):
        log = self.folder / "redis.log"
        log.unlink(missing_ok=True)
        self.process = subprocess.Popen(
            ["redis-server", "--port", "0", "--unixsocket", self.folder / "redis", "--save", "",
             "--dir", self.folder, "--appendonly", "no", "--logfile", log],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while not log.exists() or "eady to accept" not in log.read_text():
            time.sleep(0.05)
        match = re.search(r"DB loaded from disk: ([\d.]+) seconds", log.read_text())
        return float(match.group(1)) if match else 0.0

    def ask(self, *words):
        return subprocess.run(["redis-cli", "-s", self.folder / "redis", *map(str, words)],
                              stdout=subprocess.PIPE, check=True, text=True).stdout.strip()

    def fill(self):
        step = 100000
        for first in range(0, self.args.records, step):
            self.ask("eval", FILL, 0, first, min(first + step, self.args.records))
        assert int(self.ask("dbsize")) == self.args.records
        self.ask("save")

    def stop(self):
        subprocess.run(["redis-cli", "-s", self.folder / "redis", "shutdown", "nosave"],
                       check=False, stdout=subprocess.DEVNULL)
        self.process.wait(60)


def forget_files():
    os.sync()
    pathlib.Path("/proc/sys/vm/drop_caches").write_text("1")


def reload(args, folder):
    if not shutil.which("redis-server"):
        sys.exit("there is no redis-server: install the package")
    dhtd, redis = Dhtd(args, folder, "batch"), Redis(args, folder)
    dhtd.start()
    dhtd.pace(0, 0)
    dhtd.wait_written()
    dhtd.stop()
    redis.start()
    redis.fill()
    redis.stop()
    ratios = []
    for kind in ["warm"] * args.rounds + (["cold"] if os.geteuid() == 0 else []):
        if kind == "cold":
            forget_files()
        own, ready = dhtd.start()
        records = dhtd.status()["records"]
        dhtd.stop()
        if kind == "cold":
            forget_files()
        other = redis.start()
        redis.stop()
        if kind == "warm":
            ratios.append(other / own)
        print(f"{kind}: dhtd has {records} records back after {own:.2f} s (ready after "
              f"{ready:.2f} s), redis-server after {other:.2f} s: {other / own:.1f} times as fast",
              flush=True)
    print(f"median: {statistics.median(ratios):.1f} times as fast")


# ---- Refreshes ----

def show(mode, run):
    print(f"{mode:7} p50 {run['p50']:8.1f}  p90 {run['p90']:8.1f}  p99 {run['p99']:8.1f}  "
          f"p99.9 {run['p999']:9.1f}  max {run['max']:9.1f} us, {run['lost']} of {run['sent']} "
          f"lost", flush=True)


@contextlib.contextmanager
def alone(server, others):
    """Stops the other servers, so that what they still have to write does not count against this
    one."""
    for other in others:
        other.process.send_signal(signal.SIGSTOP)
    # This server was stopped until now, and has to catch up.
    time.sleep(3)
    try:
        yield server
    finally:
        for other in others:
            other.process.send_signal(signal.SIGCONT)


def refresh(args, folder):
    """Two of the servers have no storage: they differ by what this machine cannot measure."""
    modes = {"off": "off", "off too": "off", "batch": "batch"}
    p99 = {name: [] for name in modes}
    with contextlib.ExitStack() as stack:
        servers = {}
        for i, (name, mode) in enumerate(modes.items()):
            (pathlib.Path(folder) / name).mkdir()
            servers[name] = stack.enter_context(
                Dhtd(args, f"{folder}/{name}", mode, IP.replace("127.78", f"127.{79 + i}")))
            servers[name].pace(0, 0)
        servers["batch"].wait_written()
        written = 0
        for i in range(args.rounds):
            for name in sorted(modes, reverse=i % 2):
                with alone(servers[name], [s for s in servers.values() if s != servers[name]]) as s:
                    before = disk_writes(s.process.pid)
                    run = s.pace(args.rate, args.seconds)
                    written += disk_writes(s.process.pid) - before
                p99[name].append(run["p99"])
                show(name, run)
    print(f"batch: {written / args.rounds / args.seconds:.1f} MiB written a second")
    off = statistics.median(p99["off"] + p99["off too"])
    for name, runs in p99.items():
        print(f"p99 with {name} over p99 of both without storage: "
              f"{statistics.median(runs) / off:.2f}")


# ---- Waiting for the disk ----

def announce(sock, seconds):
    """Announces new hashes, one after the other. Returns how long each took, in milliseconds."""
    times, end = [], time.monotonic() + seconds
    while time.monotonic() < end:
        txid, digest = os.urandom(8), os.urandom(32)
        body = txid + bytes(6) + bytes(10) + b"\xff\xff" + bytes([192, 0, 2, 7, 1, 32]) + digest
        since = time.perf_counter()
        sock.send(b"\x12" + len(body).to_bytes(2, "big") + body)
        answer = sock.recv(2048)
        times.append((time.perf_counter() - since) * 1000)
        if answer[3:11] != txid or answer[-1] != 0:
            sys.exit(f"not stored: {answer.hex()}")
    return times


def write_as_lmdb(fd, meta, turn):
    """Makes one change as LMDB does: it writes some pages, and then the meta page that makes them
    count."""
    for i in range(4):
        os.pwrite(fd, bytes(4096), (2 + (turn * 4 + i) * 7 % 60) * 4096)
    os.fdatasync(fd)
    os.pwrite(meta, bytes(120), turn % 2 * 4096)


def write_and_tell(path, starts, ends):
    """Writes once for each byte that it reads from starts, and answers in ends, until starts is
    closed."""
    fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    os.pwrite(fd, bytes(62 * 4096), 0)
    os.fsync(fd)
    meta = os.open(path, os.O_RDWR | os.O_DSYNC)
    turn = 0
    while os.read(starts, 1):
        write_as_lmdb(fd, meta, turn)
        os.write(ends, b"x")
        turn += 1


def disk_alone(folder, writers, seconds):
    """The median time in milliseconds until all writers but one have written; with one writer,
    until it has."""
    ends, told = os.pipe()
    starts = []
    for i in range(writers):
        reads, writes = os.pipe()
        if os.fork() == 0:
            for fd in (ends, writes, *starts):
                os.close(fd)
            write_and_tell(f"{folder}/disk{i}", reads, told)
            os._exit(0)
        os.close(reads)
        starts.append(writes)
    times, until = [], time.monotonic() + seconds
    while time.monotonic() < until:
        since = time.perf_counter()
        for fd in starts:
            os.write(fd, b"x")
        for _ in range(max(1, writers - 1)):
            os.read(ends, 1)
        times.append((time.perf_counter() - since) * 1000)
        if writers > 1:
            os.read(ends, 1)
    for fd in (ends, told, *starts):
        os.close(fd)
    for _ in starts:
        os.wait()
    return statistics.median(times)


def one_and_three(args, folder, own_disks):
    ips = [IP.replace("127.78", f"127.{79 + i}") for i in range(4)]
    medians = {"one server": [], "three": []}
    with contextlib.ExitStack() as stack:
        one = stack.enter_context(Dhtd(args, f"{folder}/one", "sync", ips[0], (), own_disks))
        three = [stack.enter_context(Dhtd(args, f"{folder}/{ip}", "sync", ip, ips[1:], own_disks))
                 for ip in ips[1:]]
        while any(s.status()["members"] < 3 for s in three):
            time.sleep(0.1)
        socks = {}
        for name, server in (("one server", one), ("three", three[0])):
            socks[name] = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            socks[name].settimeout(10)
            socks[name].connect((server.ip, PORT))
        for i in range(args.rounds):
            for name in sorted(medians, reverse=i % 2):
                times = announce(socks[name], args.seconds)
                if own_disks and statistics.median(times) < 1:
                    sys.exit("the simulated disks do not wait")
                medians[name].append(statistics.median(times))
                print(f"{name:10} median {medians[name][-1]:.3f} ms, "
                      f"p99 {statistics.quantiles(times, n=100)[-1]:.3f} ms", flush=True)
    one, three = (statistics.median(runs) for runs in medians.values())
    return f"one server {one:.3f} ms, three {three:.3f} ms: {three / one:.2f} times as long"


def sync(args, folder):
    if not (args.build / "tests/system/.libs/faulty.so").exists():
        sys.exit("sync needs 'make tests/system/faulty.la'")
    print("on one disk:", one_and_three(args, folder, False))
    alone, three = (statistics.median(disk_alone(folder, writers, args.seconds) for _ in range(3))
                    for writers in (1, 3))
    print(f"the disk alone: one writer {alone:.3f} ms, two of three at once {three:.3f} ms: "
          f"{three / alone:.2f} times as long")
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir="/dev/shm") as memory:
        print("each on a simulated disk:", one_and_three(args, memory, True))


def main():
    ap = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    ap.add_argument("what", choices=("reload", "refresh", "sync"))
    ap.add_argument("--build", type=pathlib.Path, default=HERE.parent)
    ap.add_argument("--records", type=int, default=10000000)
    ap.add_argument("--ttl", default="30m")
    ap.add_argument("--rate", type=int, default=50000)
    ap.add_argument("--seconds", type=float, help="of a round: 20 of refresh, 2 of sync")
    ap.add_argument("--rounds", type=int, help="3 times reload, 4 times refresh, 10 times sync")
    args = ap.parse_args()
    args.rounds = args.rounds or {"reload": 3, "refresh": 4, "sync": 10}[args.what]
    args.seconds = args.seconds or {"refresh": 20, "sync": 2}.get(args.what)
    args.build = args.build.resolve()
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir=os.environ.get("TMPDIR")) as folder:
        {"reload": reload, "refresh": refresh, "sync": sync}[args.what](args, folder)


main()
