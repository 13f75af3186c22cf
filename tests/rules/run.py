#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: BSD-2-Clause
"""Switches off each condition of the pure modules of dht-share in turn, and runs their unit tests.

    tests/rules/run.py [MODULE…]        for example line/member; the default is all in MODULES

A condition survives if no test fails without it. The exit status is 0 if the survivors are exactly
those in the file 'survivors'. conditions.py says what a condition is.

It needs no build of the tree. It compiles each module once, with the sanitizers, so that a missing
check of a bound fails for certain.
"""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import conditions

# A module is src/share/FOLDER/NAME.c with those NAME_*.c that have no header. Its tests are the
# files in tests/unit that mirror these, such as test_NAME.c. Its row names the other files in src
# that the tests need.
MODULES = {
    "line/member": "share/line/rules share/peers/sources share/peers/pace share/peers/zone",
    "peers/sources": "share/peers/pace",
    "download/width": "",
    "channel/record": "tools/common/channel tools/common/fault tools/common/text",
    "channel/channel_state": "share/channel/record",
    "channel/history": "share/channel/record tools/common/channel tools/common/fault "
                       "tools/common/text",
    "channel/verdict": "",
    "follow/keep": "",
    "follow/course": "share/channel/channel_state share/channel/verdict",
    "publish/batch": "share/channel/verdict",
    "publish/plan": "share/channel/verdict share/publish/batch_tally",
    "publish/lead": "share/channel/verdict share/publish/batch share/publish/batch_tally "
                    "share/publish/plan",
}

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
SHARE = TOP / "src/share"
COMMON = [TOP / "src/base/addr.c", TOP / "src/base/hex.c", TOP / "src/base/rng.c",
          TOP / "tests/unit/main.c", HERE / "rule.c"]
CC = ["gcc", "-std=gnu17", "-D_GNU_SOURCE", f"-I{TOP}/src", "-fsanitize=address,undefined",
      "-fno-sanitize-recover=all", "-ffunction-sections", "-Wl,--gc-sections"]
LIBRARIES = ["-lcmocka", "-lsodium"]
CPU_S = 5  # a test that takes longer is in an endless loop

pool = concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)))


def compile_all(sources, folder):
    """Returns the object files."""
    def compile_one(source):
        target = folder / f"{source.parent.name}-{source.stem}.o"
        subprocess.run([*CC, "-c", source, "-o", target], check=True)
        return target

    return list(pool.map(compile_one, sources))


def build(module, folder, common):
    """Returns the test program, and the file and the condition for each number."""
    sources, tests, rules = [], [], []
    parts = [path for path in sorted(SHARE.glob(f"{module}_*.c"))
             if not path.with_suffix(".h").exists()]
    for path in [SHARE / f"{module}.c", *parts]:
        text, found = conditions.rewrite(path.read_text(), len(rules))
        rules += [(path.relative_to(TOP), one) for one in found]
        sources.append(folder / path.name)
        sources[-1].write_text(f'#include "{HERE}/rule.h"\n#line 1 "{path}"\n{text}')
        tests += (TOP / "tests/unit/share" / path.parent.name).glob(f"test_{path.name}")
    others = [TOP / f"src/{name}.c" for name in MODULES[module].split()]
    objects = compile_all(sources + tests + others, folder)
    program = folder / f"test_{sources[0].stem}"
    subprocess.run([*CC, *objects, *common, *LIBRARIES, "-o", program], check=True)
    return program, rules


def run_test(program, **variables):
    variables.update(ASAN_OPTIONS="detect_leaks=0:symbolize=0", CMOCKA_TEST_ABORT="1")
    return subprocess.run(["prlimit", f"--cpu={CPU_S}", "--core=0", program],
                          env={"PATH": os.environ["PATH"], **variables}, capture_output=True,
                          text=True, errors="replace", check=False)


def survivors(program, rules):
    whole = run_test(program)
    if whole.returncode != 0:
        sys.exit(f"{whole.stdout}{whole.stderr}\n{program.name} fails with all conditions on")
    deciding = {int(number) for number in re.findall(r"RULE (\d+)$", whole.stdout, re.M)}

    def survives(number):
        return number not in deciding or run_test(program, DHT_RULE=str(number)).returncode == 0

    return [rule for rule, lives in zip(rules, pool.map(survives, range(len(rules)))) if lives]


def explained(module):
    """The module's entries in the list, each of which has a reason below it."""
    return re.findall(rf"^{module} (.*)\n +\S", (HERE / "survivors").read_text(), re.M)


def check(module, folder, common):
    """Prints what is wrong with a module, and returns whether nothing is."""
    program, rules = build(module, folder, common)
    alive, unused = survivors(program, rules), explained(module)
    unexplained = 0
    for path, one in alive:
        entry = f"{one.function}: {one.text}"
        if entry in unused:
            unused.remove(entry)
        else:
            print(f"{path}:{one.line}: may be {str(one.neutral).lower()} in {entry}")
            unexplained += 1
    for entry in unused:
        print(f"tests/rules/survivors: no such survivor: {module} {entry}")
    print(f"{module}: {len(rules)} conditions, {len(alive)} survive, {unexplained} unexplained",
          flush=True)
    return unexplained == 0 and not unused


def main():
    modules = sys.argv[1:] or list(MODULES)
    if not set(modules) <= set(MODULES):
        sys.exit(f"usage: {sys.argv[0]} [MODULE…]; the modules are {', '.join(MODULES)}")
    with tempfile.TemporaryDirectory(prefix="dht-rules-") as name:
        folder = pathlib.Path(name)
        common = compile_all(COMMON, folder)
        results = [check(module, folder, common) for module in modules]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
