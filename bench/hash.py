#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""The CPU time of `dht hash`, beside that of `openssl dgst -sha256`.

    bench/hash.py [--megabytes N] [--pairs N]
"""
import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

import isolate
import results

HERE = pathlib.Path(__file__).resolve().parent
METHOD = """Both hash the same file of {megabytes:,} MB, which is in the page cache, in turns,
{pairs} times. The figures are the medians of their CPU times, and of the ratios."""


def measure(*command: object) -> tuple[float, str]:
    """The command's CPU time in seconds, and the first word that it prints."""
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, text=True) as process:
        words = process.stdout.read().split() if process.stdout else []
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{command[0]} failed")
    return usage.ru_utime + usage.ru_stime, words[0]


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--pairs", type=int, default=7)
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    args = parser.parse_args()
    isolate.enter(args.build)
    pairs = []
    with tempfile.NamedTemporaryFile(prefix="dht-bench-") as file:
        file.writelines([os.urandom(1000000)] * args.megabytes)
        file.flush()
        for _ in range(args.pairs):
            ours, our_hash = measure(args.build / "dht", "hash", file.name)
            theirs, their_hash = measure("openssl", "dgst", "-sha256", "-r", file.name)
            if our_hash != their_hash:
                sys.exit(f"dht says {our_hash}, and openssl {their_hash}")
            pairs.append((ours, theirs, ours / theirs))
    ours, theirs, ratio = map(statistics.median, zip(*pairs))
    results.show(["`dht hash`, s", "`openssl dgst -sha256`, s", "ratio"],
                 [[f"{figure:.2f}" for figure in (ours, theirs, ratio)]],
                 METHOD.format(**vars(args)))


main()
