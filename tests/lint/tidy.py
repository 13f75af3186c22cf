# SPDX-License-Identifier: BSD-2-Clause
"""clang-tidy finds nothing in the C code, with the checks in .clang-tidy, except for what the list
tidy-known has. Each of its lines is FILE, CHECK and the reason why clang-tidy is wrong there.

DHT_TIDY=quick leaves out the static analyser, which takes ten times as long as the rest."""
import concurrent.futures
import os
import re
import subprocess

import tree

QUICK = os.environ.get("DHT_TIDY") == "quick"
# Checks to skip in tests, whose deliberate oddities cause false positives.
NOT_FOR_TESTS = ("-clang-analyzer-*,-bugprone-suspicious-missing-comma,-misc-use-internal-linkage,"
                 "-bugprone-suspicious-realloc-usage,-bugprone-switch-missing-default-case")
NOT_QUICK = "-clang-analyzer-*"
# The analyser's steps for each function. With its default, the stage takes more than 15 minutes.
DEPTH = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=50000"]
LIBRARIES = ["libsodium", "nettle", "libconfig", "inih", "libsystemd", "jansson", "cmocka"]


def flags():
    """The flags that the build compiles with, as far as an analyser needs them."""
    run = subprocess.run(["pkg-config", "--cflags", *LIBRARIES], text=True, stdout=subprocess.PIPE,
                         stderr=subprocess.DEVNULL)
    return ["-std=gnu23", "-D_GNU_SOURCE", *(f"-I{top}" for top in tree.include_path()),
            f"-I{tree.SRC}/tests", f"-I{tree.BUILD}", '-DDHT_SYSCONFDIR="/etc"',
            *run.stdout.split()]


def tidy(paths, compile_flags):
    """Returns the findings in some files, and the output when clang-tidy itself failed."""
    of_tests = paths[0].relative_to(tree.SRC).parts[0] == "tests"
    run = subprocess.run(["clang-tidy-22", "--quiet", f"--config-file={tree.SRC}/.clang-tidy",
                          f"--checks={NOT_FOR_TESTS if of_tests else NOT_QUICK if QUICK else ''}",
                          *map(str, paths), "--", *compile_flags, *DEPTH],
                         text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    rows = set(re.findall(r"^(/.+?):(\d+):\d+: (?:error|warning): (.*)$", run.stdout, re.M))
    return rows, run.returncode and not rows and (run.stdout + run.stderr)


def known():
    """The entries of tidy-known: {(file, check)}."""
    rows = [line.split(None, 2) for line in (tree.HERE / "tidy-known").read_text().splitlines()
            if line and not line.startswith("#")]
    return {(row[0], row[1]) for row in rows if len(row) == 3}


def tell(rows, found):
    """Reports findings that are not known, and known ones that were not found."""
    wrong = known()
    used = set()
    for path, line, what in sorted(rows):
        name = os.path.relpath(path, tree.SRC)
        checks = re.search(r"\[([\w.,-]+)\]$", what)
        excused = {(name, one) for one in checks.group(1).split(",")} & wrong if checks else set()
        used |= excused
        if not excused:
            found.add(path, line, what)
    for name, check in sorted(wrong - used if not QUICK else ()):
        found.add("tests/lint/tidy-known", 1, f"{check} is not found in {name} any more")


def main():
    tree.need_linter("clang-tidy-22")
    if not (tree.BUILD / "config.h").exists():
        tree.skip(f"no config.h in {tree.BUILD}: configure first")
    found = tree.Findings()
    paths = tree.files(["src", "tests", "bench"], [".c"])
    workers = len(os.sched_getaffinity(0))
    groups = [part[i::workers * 4] for i in range(workers * 4)
              for part in (tree.files(["src", "bench"], [".c"]), tree.files(["tests"], [".c"]))]
    rows = set()
    with concurrent.futures.ThreadPoolExecutor(workers) as pool:
        for some, failed in pool.map(tidy, filter(None, groups), [flags()] * len(groups)):
            rows |= some
            if failed:
                print(failed)
                found.add(".clang-tidy", 1, "clang-tidy failed")
    tell(rows, found)
    found.end(f"{len(paths)} files")


main()
