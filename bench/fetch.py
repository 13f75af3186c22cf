#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""The time of `dht fetch`, beside that of curl followed by `openssl dgst -sha256`.

    bench/fetch.py [--megabytes N] [--pairs N] [--memory FOLDER]
"""
import argparse
import contextlib
import hashlib
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator

import isolate
import results

HERE = pathlib.Path(__file__).resolve().parent
IP = f"127.79.{os.getpid() >> 8 & 255}.{os.getpid() & 255 or 1}"
PROVIDER, RELAY, NEAR = f"{IP}:8482", f"{IP}:8483", "127.0.0.0/8"
METHOD = """All three load the same file of {megabytes:,} MB from `dht share` over loopback, into a
folder in memory, and its hash is computed. They take turns, {pairs} times. The figures are the
medians of the elapsed times, and of their ratios to the first row. The relay is another
`dht share`, asked under /v2/; its peak of resident memory was {peak:.0f} MiB."""


@contextlib.contextmanager
def running(folder: pathlib.Path, ready: str, *command: object) -> Iterator[int]:
    """Runs a server, and yields its process id once it has printed the word `ready`."""
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.STDOUT,
                          env={**os.environ, "HOME": str(folder)}) as process:
        try:
            if not any(ready in line for line in process.stdout or ()):
                raise SystemExit(f"{command[0]} has ended")
            yield process.pid
        finally:
            process.terminate()


def seconds(file: pathlib.Path, *commands: list[object]) -> float:
    """The time that these commands take to make the file, which is then removed."""
    start = time.monotonic()
    for command in commands:
        subprocess.run(list(map(str, command)), stdout=subprocess.DEVNULL, check=True)
    took = time.monotonic() - start
    file.unlink()
    return took


def prepare(folder: pathlib.Path, megabytes: int) -> str:
    """Writes the file and the directory's settings. Returns the file's hash."""
    (folder / "empty").mkdir()
    (folder / "dht.conf").write_text(
        f'listen: {{ address = "{IP}"; }}; storage: {{ mode = "off"; }};\n'
        f'control: {{ socket = "{folder}/control"; }};\n')
    with open(folder / "file", "w+b") as file:
        file.writelines(os.urandom(1000000) for _ in range(megabytes))
        file.seek(0)
        return hashlib.file_digest(file, "sha256").hexdigest()


def compare(folder: pathlib.Path, name: str, args: argparse.Namespace) -> None:
    got, build = folder / "got", args.build
    dht: list[object] = [build / "dht-share", "-S", IP]
    curl: list[object] = ["curl", "-fsS", "--noproxy", "*", "-o", got]
    rows = []
    with running(folder, "ready", build / "dhtd", "-c", folder / "dht.conf"), \
            running(folder, "sharing", *dht, "share", "--listen", PROVIDER, "--to", NEAR,
                    folder / "file"), \
            running(folder, "sharing", *dht, "share", "--listen", RELAY, "--neighbours", NEAR,
                    folder / "empty") as relay:
        for _ in range(args.pairs):
            theirs = seconds(got, [*curl, f"http://{PROVIDER}/sha256/{name}"],
                             ["openssl", "dgst", "-sha256", got])
            ours = seconds(got, [*dht, "fetch", "--neighbours", NEAR, name, "-o", got])
            relayed = seconds(got, [*curl, f"http://{RELAY}/v2/a/blobs/sha256:{name}?ns=a"])
            rows.append((theirs, ours, ours / theirs, relayed, relayed / theirs))
        status = pathlib.Path(f"/proc/{relay}/status").read_text(encoding="ascii")
    theirs, ours, ratio, relayed, relayed_ratio = (statistics.median(one) for one in zip(*rows))
    peak = int(status.split("VmHWM:")[1].split()[0]) / 1024
    results.show(["", "s", "ratio"],
                 [("curl, then `openssl dgst -sha256`", f"{theirs:.2f}", ""),
                  ("`dht fetch`", f"{ours:.2f}", f"{ratio:.2f}"),
                  ("curl through the relay", f"{relayed:.2f}", f"{relayed_ratio:.2f}")],
                 METHOD.format(peak=peak, **vars(args)))


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--memory", default="/dev/shm", help="a tmpfs with room for two copies")
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    args = parser.parse_args()
    isolate.enter(args.build)
    with tempfile.TemporaryDirectory(prefix="dht-bench-", dir=args.memory) as name:
        folder = pathlib.Path(name)
        compare(folder, prepare(folder, args.megabytes), args)


main()
