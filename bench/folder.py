#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What it costs to keep a large folder announced.

    bench/folder.py [--files N] [--ttl T] [--lifetimes N]
"""
import argparse
import contextlib
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import isolate
import results

HERE = pathlib.Path(__file__).resolve().parent
IP = f"127.79.{os.getpid() >> 8 & 255}.{os.getpid() & 255 or 1}"
IN_DATAGRAM = 36  # SHA-256 hashes in an ANNOUNCE of 1232 bytes
METHOD = """`dht put --dir FOLDER --keep` announces {files:,} files of a few bytes at one dhtd on
loopback; `dht share` uses the same code. Each figure is from one run. At the restart the hashes are
in the cache. Memory is resident memory, less that with one file. A change is timed until `dht get`
shows it, including the starts of that program. Renewals are counted over {lifetimes} lifetimes of
{ttl} s; the least is one full datagram for every {each} files in each lifetime."""


class Lab:
    """A dhtd, and the programs that talk to it."""

    def __init__(self, args, folder):
        self.build, self.folder = args.build, folder
        self.env = dict(os.environ, HOME=str(folder), DHT_SERVER=IP)
        (folder / "state").mkdir()
        (folder / "dht.conf").write_text(
            f'listen: {{ address = "{IP}"; }};\nstorage: {{ path = "{folder}/state"; }};\n'
            f'control: {{ socket = "{folder}/control"; admin_group = ""; }};\n')

    @contextlib.contextmanager
    def dhtd(self):
        process = subprocess.Popen([self.build / "dhtd", "-c", self.folder / "dht.conf"],
                                   stderr=subprocess.DEVNULL)
        try:
            self.ctl("wait")
            yield
        finally:
            process.terminate()
            process.wait(timeout=60)

    def ctl(self, *words):
        return subprocess.run([self.build / "dhtctl", "-s", self.folder / "control", *words],
                              stdout=subprocess.PIPE, text=True, check=True).stdout

    def stats(self):
        return json.loads(self.ctl("-o", "json", "stats"))

    def has(self, path):
        run = subprocess.run([self.build / "dht", "get", hashlib.sha256(path).hexdigest()],
                             env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                             check=False)
        return run.returncode == 0


class Keeper:
    """dht put --keep, from its start until all files are announced."""

    def __init__(self, lab, files, ttl):
        start = time.monotonic()
        # exec, so that the process is the program and not libtool's script.
        self.process = subprocess.Popen(
            [lab.build / "dht", "put", "--dir", files, "--port", "80", "--keep", "--ttl", ttl],
            env=lab.env, stdout=subprocess.PIPE, text=True)
        self.rows = 1 if self.process.stdout.readline() else 0
        self.seconds = time.monotonic() - start

    def read_rows(self, count):
        for _ in range(count - 1):
            self.rows += bool(self.process.stdout.readline())

    def proc(self, name, pattern):
        text = pathlib.Path(f"/proc/{self.process.pid}/{name}").read_text()
        return int(re.search(pattern, text, re.M).group(1))

    def memory(self):
        return self.proc("status", r"^VmRSS:\s+(\d+)") << 10

    def peak(self):
        return self.proc("status", r"^VmHWM:\s+(\d+)") << 10

    def cpu(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")")[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.communicate(timeout=60)


def start_rows(name, keeper, count, small):
    """small: the memory that the program takes without files."""
    cpu, read = keeper.cpu(), keeper.proc("io", r"^rchar: (\d+)")
    keeper.read_rows(count)
    if keeper.rows != count:
        sys.exit(f"{keeper.rows} of {count} files were announced")
    time.sleep(1)
    yield (f"{name}: s until all are announced / s of CPU time / KiB read",
           f"{keeper.seconds:.2f} / {cpu:.2f} / {read >> 10:,}")
    yield ("… bytes of memory a file: afterwards / peak",
           f"{(keeper.memory() - small) / count:.0f} / {(keeper.peak() - small) / count:.0f}")


def make_files(folder, count):
    for i in range(count):
        if i % 1000 == 0:
            (folder / f"{i // 1000}").mkdir(parents=True)
        with open(folder / f"{i // 1000}/file {i}.bin", "wb") as file:
            file.write(b"%d" % i)


def hash_all(lab, files):
    """What it takes only to read and hash the files: the processor's time."""
    before = os.times()
    subprocess.run([lab.build / "dht", "hash", "--dir", files], env=lab.env, check=True,
                   stdout=subprocess.DEVNULL)
    after = os.times()
    used = sum(after[2:4]) - sum(before[2:4])
    return "only hashing them with `dht hash`: s of CPU time", f"{used:.2f}"


def wait(lab, text, there):
    start = time.monotonic()
    while lab.has(text) != there:
        if time.monotonic() > start + 60:
            sys.exit(f"{text} is {'not ' * there}announced after a minute")
    return time.monotonic() - start


def changes(lab, files):
    """The times until a change is known. A renamed file must stay announced."""
    path = files / "0/added"
    path.write_bytes(b"added")
    added = wait(lab, b"added", True)
    path.write_bytes(b"changed")
    changed = wait(lab, b"changed", True) + wait(lab, b"added", False)
    path.rename(files / "renamed")
    time.sleep(0.5)
    wait(lab, b"changed", True)
    (files / "renamed").unlink()
    deleted = wait(lab, b"changed", False)
    return ("s until a file is known to be added / changed / deleted",
            f"{added:.2f} / {changed:.2f} / {deleted:.2f}")


def lifetimes(lab, args):
    before = lab.stats()["requests"]["announce"]
    time.sleep(args.ttl * args.lifetimes)
    stats = lab.stats()
    count = stats["requests"]["announce"] - before
    least = args.lifetimes * -(-args.files // IN_DATAGRAM)
    return ("renewals: datagrams / times the least / records at the end",
            f"{count:,} / {count / least:.2f} / {stats['records']:,}")


def rows_of(args, folder):
    lab, files, none = Lab(args, folder), folder / "files", folder / "none"
    none.mkdir()
    (none / "one").write_text("one")
    make_files(files, args.files)
    yield hash_all(lab, files)
    with lab.dhtd():
        with Keeper(lab, none, str(args.ttl)) as keeper:
            small = keeper.memory()
        with Keeper(lab, files, str(args.ttl)) as keeper:
            yield from start_rows("first start", keeper, args.files, small)
        with Keeper(lab, files, str(args.ttl)) as keeper:
            yield from start_rows("restart", keeper, args.files, small)
            yield changes(lab, files)
            if args.lifetimes:
                yield lifetimes(lab, args)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--files", type=int, default=100000)
    parser.add_argument("--ttl", type=int, default=100, help="seconds (100)")
    parser.add_argument("--lifetimes", type=int, default=5)
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    args = parser.parse_args()
    isolate.enter(args.build)
    with tempfile.TemporaryDirectory(prefix="dht-bench-") as name:
        results.show(["what", "figures"], rows_of(args, pathlib.Path(name)),
                     METHOD.format(each=IN_DATAGRAM, **vars(args)))


main()
