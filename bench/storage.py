#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What it costs to keep records on a disk.

    bench/storage.py reload [--records N] [--ttl T] [--rounds N]
    bench/storage.py refresh [--records N] [--ttl T] [--rate N] [--seconds S] [--rounds N]
    bench/storage.py sync [--seconds S] [--rounds N]

RELOAD, REFRESH and SYNC below say what each measures. reload needs redis-server, and root for its
cold start. With a --ttl of less than 16 minutes dhtd writes each refresh, with a longer one only
those that move an end far enough.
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

import isolate
import results

HERE = pathlib.Path(__file__).resolve().parent
IP = f"127.78.{os.getpid() >> 8 & 255}.{os.getpid() & 255 or 1}"
PORT = 8470
RELOAD = """dhtd reads {records:,} records back at its start, and Redis loads an RDB file with as
many keys. Each key has a string and an expiry time, which is less than a record has. The times are
those that the servers log. *Warm* has the files in the page cache, and is the median of {rounds}
starts; *cold* is one start without them. The ratio is Redis's time divided by dhtd's."""
REFRESH = """ANNOUNCEs refresh {records:,} records, {rate:,} a second, with a lifetime of {ttl}.
Three servers take turns, {rounds} rounds of {seconds:g} s each, while the other two are stopped.
Two of them have no storage: their difference shows this machine's noise. A latency counts from when
its request was due, and is the median of the rounds."""
SYNC = """With `storage.mode` "sync", one ANNOUNCE after the other goes to a single server, and in
turns to a cluster of three, {rounds} rounds of {seconds:g} s each. A figure is the median latency.
*The disk alone* makes the same writes without dhtd: by one writer, and by three until two have
ended. A simulated disk has its files in memory, and each fdatasync() waits 1 ms."""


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
        library = self.args.build / "tests/system/harness/.libs/faulty.so"
        return {"LD_PRELOAD": f"{os.environ.get('LD_PRELOAD', '')} {library}",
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


def start_both(dhtd, redis, cold):
    """Seconds until dhtd has its records, until it is ready, and until Redis has."""
    if cold:
        forget_files()
    own, ready = dhtd.start()
    records = dhtd.status()["records"]
    dhtd.stop()
    if records != dhtd.args.records:
        sys.exit(f"dhtd has {records} of {dhtd.args.records} records back")
    if cold:
        forget_files()
    other = redis.start()
    redis.stop()
    return own, ready, other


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
    rows = []
    for kind, rounds in (("warm", args.rounds), ("cold", int(os.geteuid() == 0))):
        runs = [start_both(dhtd, redis, kind == "cold") for _ in range(rounds)]
        if runs:
            own, ready, other = zip(*runs)
            rows.append([kind, *(f"{statistics.median(one):.2f}" for one in (own, ready, other)),
                         f"**{results.ratio(other, own, digits=1)}**"])
    results.show(["a start", "dhtd has its records, s", "dhtd is ready, s", "Redis, s", "ratio"],
                 rows, RELOAD.format(**vars(args)))


# ---- Refreshes ----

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
    modes = {"off": "off", "off, another server": "off", "batch": "batch"}
    runs = {name: [] for name in modes}
    with contextlib.ExitStack() as stack:
        servers = {}
        for i, (name, mode) in enumerate(modes.items()):
            servers[name] = stack.enter_context(
                Dhtd(args, f"{folder}/{i}", mode, IP.replace("127.78", f"127.{79 + i}")))
            servers[name].pace(0, 0)
        servers["batch"].wait_written()
        for i in range(args.rounds):
            for name in sorted(modes, reverse=i % 2):
                with alone(servers[name], [s for s in servers.values() if s != servers[name]]) as s:
                    before = disk_writes(s.process.pid)
                    run = s.pace(args.rate, args.seconds)
                    runs[name].append({**run, "written": disk_writes(s.process.pid) - before})
    rows = [[name, *(f"{statistics.median(run[key] for run in own):,.0f}"
                     for key in ("p50", "p90", "p99", "p999")),
             sum(run["lost"] for run in own),
             f"{statistics.mean(run['written'] for run in own) / args.seconds:.1f}"]
            for name, own in runs.items()]
    results.show(["`storage.mode`", "p50, µs", "p90", "p99", "p99.9", "lost", "MiB/s written"],
                 rows, REFRESH.format(**vars(args)))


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
    return [statistics.median(runs) for runs in medians.values()]


def sync(args, folder):
    if not (args.build / "tests/system/harness/.libs/faulty.so").exists():
        sys.exit("sync needs 'make tests/system/harness/faulty.la'")
    found = {"all on one disk": one_and_three(args, folder, False),
             "the disk alone": [statistics.median(disk_alone(folder, writers, args.seconds)
                                                  for _ in range(3)) for writers in (1, 3)]}
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir="/dev/shm") as memory:
        found["each on a simulated disk"] = one_and_three(args, memory, True)
    results.show(["a synchronous write", "one server, ms", "three, ms", "ratio"],
                 [[name, f"{one:.3f}", f"{three:.3f}", f"{three / one:.2f}"]
                  for name, (one, three) in found.items()], SYNC.format(**vars(args)))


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
    isolate.enter(args.build)
    args.rounds = args.rounds or {"reload": 3, "refresh": 4, "sync": 10}[args.what]
    args.seconds = args.seconds or {"refresh": 20, "sync": 2}.get(args.what)
    args.build = args.build.resolve()
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir=os.environ.get("TMPDIR")) as folder:
        {"reload": reload, "refresh": refresh, "sync": sync}[args.what](args, folder)


main()
