#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: BSD-2-Clause
"""Builds and runs the simulation of signers (sim.c). It needs no build of the tree.

    tests/signers/run.py FIRST..LAST    these seeds must have no finding
    tests/signers/run.py planted        each fault of planted.py must be found

Several of these may be given.
"""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from planted import FAULTS

HERE = pathlib.Path(__file__).resolve().parent
SRC = HERE.parents[1] / "src"
MODULES = ("share/channel/channel_state share/channel/grant share/channel/history "
           "share/channel/label share/channel/record share/channel/verdict share/publish/batch "
           "share/publish/batch_tally share/publish/plan share/steps/course share/steps/keep "
           "share/channel/signature common/base/addr common/base/hex common/base/rng").split()
COMPILER = subprocess.check_output([SRC.parent / ".ci/compiler"], text=True).split()
CC = [*COMPILER, "-std=gnu23", "-D_GNU_SOURCE", f"-I{SRC}", f"-I{SRC}/common",
      f"-I{SRC}/tools/lib", "-fsanitize=undefined", "-fno-sanitize-recover=all"]
SEARCH = 300  # seeds in which a planted fault must show

pool = concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)))


def compile_one(source, target):
    subprocess.run([*CC, "-c", source, "-o", target], check=True)
    return target


def simulate(inputs, program, first, last):
    subprocess.run([*CC, *inputs, "-lsodium", "-o", program], check=True)
    return subprocess.run([program, str(first), str(last)], stdout=subprocess.PIPE, text=True,
                          check=False)


def search(fault, objects, folder):
    """Returns the finding, or why there is none."""
    source, copy = SRC / "share" / fault.file, folder / f"fault-{FAULTS.index(fault)}.c"
    pattern = r"\s+".join(map(re.escape, fault.right.split()))
    text, count = re.subn(pattern, lambda _: fault.wrong, source.read_text())
    if count != 1:
        return f"its text stands {count} times in {fault.file}"
    copy.write_text(text)
    result = simulate({**objects, source: copy}.values(), copy.with_suffix(""), fault.seed,
                      fault.seed + SEARCH - 1)
    return result.stdout.strip() or "NOT FOUND"


def do(word, objects, folder):
    if word != "planted":
        result = simulate(objects.values(), folder / "sim", *word.split(".."))
        print(result.stdout or f"seeds {word}: status {result.returncode}")
        return result.returncode == 0
    lines = list(pool.map(lambda fault: search(fault, objects, folder), FAULTS))
    for fault, line in zip(FAULTS, lines):
        print(f"{fault.name}: {line}")
    found = sum(line.startswith("seed ") for line in lines)
    print(f"{found} of {len(FAULTS)} planted faults were found")
    return found == len(FAULTS)


def main():
    words = sys.argv[1:]
    if not words or not all(re.fullmatch(r"planted|\d+\.\.\d+", word) for word in words):
        sys.exit(__doc__)
    sources = [HERE / "sim.c", *(SRC / f"{name}.c" for name in MODULES)]
    with tempfile.TemporaryDirectory(prefix="dht-signers-") as name:
        folder = pathlib.Path(name)
        built = pool.map(lambda source: compile_one(source, folder / f"{source.stem}.o"), sources)
        objects = dict(zip(sources, built))
        results = [do(word, objects, folder) for word in words]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
