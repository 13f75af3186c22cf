#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: BSD-2-Clause
"""Builds and runs the simulation of rollouts in batches (sim.h). It needs no build of the tree.

    tests/batches/run.py FIRST..LAST    these seeds must have no finding
    tests/batches/run.py SEED           one seed, with all that happens
    tests/batches/run.py planted        each fault of planted.py must be found
    tests/batches/run.py losses         what lost requests cost 1,000 machines, in virtual time

Several of these may be given. With WORLD=N in the environment, only that world of main.c runs.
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
MODULES = ("share/publish/batch share/publish/batch_tally share/publish/lead share/publish/plan "
           "share/publish/lead_outcome share/publish/plan_jobs share/publish/way_out "
           "share/steps/course share/steps/keep share/steps/overtaken share/steps/steps "
           "share/steps/steps_command share/steps/steps_status share/steps/steps_target "
           "share/channel/verdict share/channel/channel_state "
           "share/channel/history share/channel/label share/channel/record share/channel/grant "
           "share/channel/signature common/base/addr common/base/hex common/base/rng").split()
COMPILER = subprocess.check_output([SRC.parent / ".ci/compiler"], text=True).split()
CC = [*COMPILER, "-std=gnu23", "-D_GNU_SOURCE", f"-I{SRC}", f"-I{SRC}/common",
      f"-I{SRC}/tools/lib", "-O1", "-fsanitize=undefined", "-fno-sanitize-recover=all"]
SEARCH = 10000  # seeds in which a planted fault must show
CORES = len(os.sched_getaffinity(0))

pool = concurrent.futures.ThreadPoolExecutor(CORES)


def compile_one(source, target):
    subprocess.run([*CC, "-c", source, "-o", target], check=True)
    return target


def link(objects, program):
    subprocess.run([*CC, *objects, "-lsodium", "-o", program], check=True)
    return program


def run(program, *arguments):
    return subprocess.run([program, *map(str, arguments)], stdout=subprocess.PIPE, text=True,
                          check=False)


def run_all(program, argument_lists):
    """Prints their output, and returns whether all have succeeded."""
    results = list(pool.map(lambda arguments: run(program, *arguments), argument_lists))
    print("".join(result.stdout for result in results), end="")
    return all(result.returncode == 0 for result in results)


def search(fault, objects, folder):
    """Returns whether the fault was found, and a line about it."""
    source, stem = SRC / "share" / fault.file, folder / f"fault-{FAULTS.index(fault)}"
    pattern = r"\s+".join(map(re.escape, fault.right.split()))
    text, count = re.subn(pattern, lambda _: fault.wrong, source.read_text())
    if count != 1:
        return False, f"its text stands {count} times in {fault.file}"
    stem.with_suffix(".c").write_text(text)
    changed = {**objects, source: compile_one(stem.with_suffix(".c"), stem.with_suffix(".o"))}
    result = run(link(changed.values(), stem), fault.seed, fault.seed + SEARCH - 1, fault.finding)
    is_found = result.stdout.startswith("seed ")
    return is_found, result.stdout.strip() if is_found else "NOT FOUND"


def plant_all(objects, folder):
    results = list(pool.map(lambda fault: search(fault, objects, folder), FAULTS))
    for fault, (_, line) in zip(FAULTS, results):
        print(f"{fault.name}: {line}")
    print(f"{sum(is_found for is_found, _ in results)} of {len(FAULTS)} planted faults were found")
    return all(is_found for is_found, _ in results)


def do(word, program, objects):
    if word == "planted":
        return plant_all(objects, program.parent)
    if word == "losses":
        return run_all(program, [("losses", percent) for percent in (2, 10, 25)])
    first, last = int(word.partition("..")[0]), int(word.rpartition("..")[2])
    step = (last - first) // CORES + 1 if last > first + CORES else last - first + 1
    return run_all(program, [(at, min(at + step - 1, last)) for at in range(first, last + 1, step)])


def main():
    words = sys.argv[1:]
    if not words or not all(re.fullmatch(r"planted|losses|\d+(\.\.\d+)?", word) for word in words):
        sys.exit(__doc__)
    sources = [*HERE.glob("*.c"), *(SRC / f"{name}.c" for name in MODULES)]
    with tempfile.TemporaryDirectory(prefix="dht-batches-") as name:
        folder = pathlib.Path(name)
        built = pool.map(lambda source: compile_one(source, folder / f"{source.stem}.o"), sources)
        objects = dict(zip(sources, built))
        program = link(objects.values(), folder / "sim")
        results = [do(word, program, objects) for word in words]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
