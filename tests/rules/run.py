#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: BSD-2-Clause
"""Switches off each condition of the pure modules of dht-share in turn, and runs their unit tests.

    tests/rules/run.py [MODULE…]        for example line/member; the default is all

A module of src/share or src/tools/lib/folder is pure if its header's opening comment has that word.
A condition survives if no test fails without it. The exit status is 0 if the survivors are exactly
those in the file 'survivors'. conditions.py says what a condition is.

It needs no build of the tree. It compiles each file once, with the sanitizers, so that a missing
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

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
SRC = TOP / "src"
LIB = SRC / "tools/lib"
COMPILER = subprocess.check_output([TOP / ".ci/compiler"], text=True).split()
CC = [*COMPILER, "-std=gnu23", "-D_GNU_SOURCE", f"-I{SRC}", f"-I{SRC}/common", f"-I{LIB}",
      f"-I{TOP}/tests", "-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
LIBRARIES = ["-lcmocka", "-lsodium", "-ljansson", "-lnettle", "-lzstd", "-lxxhash"]
ENVIRONMENT = {"ASAN_OPTIONS": "detect_leaks=0:symbolize=0", "CMOCKA_TEST_ABORT": "1"}

pool = concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)))


def output_of(*command, env=None):
    done = subprocess.run(command, env=env, capture_output=True, text=True, errors="replace",
                          check=False)
    if done.returncode != 0:
        sys.exit(done.stderr or f"{command[0]} has failed")
    return done.stdout


def is_test_of(header, test):
    """test_NAME_PART.c may belong to a module NAME_PART.h. Simulated fleets take too long here."""
    name = test.stem.removeprefix("test_")
    is_part = name.startswith(f"{header.stem}_") and not header.with_stem(name).exists()
    return name == header.stem or (is_part and not name.endswith("_fleet"))


class Module:
    """NAME.h, NAME.c and those NAME_*.c that have no header. Its tests are the files in tests/unit
    that have the same names, such as test_NAME.c. Its conditions have the numbers from `first` on.
    """

    def __init__(self, header, first):
        self.name = f"{header.parent.name}/{header.stem}"
        self.first = first
        self.rules = []  # the file and the condition for each number
        self.rewritten = {}
        parts = [path for path in sorted(header.parent.glob(f"{header.stem}_*.c"))
                 if not path.with_suffix(".h").exists()]
        headers = "".join(path.read_text() for path in header.parent.glob("*.h"))
        mirror = TOP / "tests/unit" / header.parent.relative_to(SRC)
        for path in [header, header.with_suffix(".c"), *parts]:
            text, found = conditions.rewrite(path.read_text(), first + len(self.rules), headers)
            self.rules += [(path.relative_to(TOP), one) for one in found]
            self.rewritten[path] = f'#include "{HERE}/rule.h"\n#line 1 "{path}"\n{text}'
        self.tests = [path for path in sorted(mirror.glob(f"test_{header.stem}*.c"))
                      if is_test_of(header, path)]


def pure_modules():
    modules, first = {}, 0
    for header in sorted([*SRC.glob("share/**/*.h"), *LIB.glob("folder/**/*.h")]):
        opening = header.read_text().partition("\n#")[0]
        if re.search(r"\b[Pp]ure\b", opening):
            module = Module(header, first)
            modules[module.name] = module
            first += len(module.rules)
    return modules


class Build:
    """Compiles modules and their tests, and the files of src whose functions these call."""

    def __init__(self, folder, modules):
        self.folder = folder
        self.rewritten = {path: text for one in modules for path, text in one.rewritten.items()}
        self.homes = {name: path for path in sorted(SRC.glob("**/*.c")) for name in
                      re.findall(r"^(?!static)\w[\w *]*?(\w+)\(", path.read_text(), re.M)}
        self.archive = folder / "src.a"
        (folder / "config.h").touch()
        for header in [path for path in self.rewritten if path.suffix == ".h"]:
            copy = folder / header.relative_to(LIB if LIB in header.parents else SRC)
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(self.rewritten.pop(header))
        done = set()
        due = {HERE / "rule.c", *self.rewritten, *(test for one in modules for test in one.tests)}
        while due:
            done |= due
            due = set().union(*pool.map(self.compile, due)) - done
        output_of("ar", "rcs", self.archive,
                  *(self.object_of(path) for path in sorted(done) if SRC in path.parents))

    def object_of(self, source):
        return self.folder / "-".join(source.relative_to(TOP).with_suffix(".o").parts)

    def compile(self, source):
        """Returns the files that it needs."""
        target = self.object_of(source)
        if source in self.rewritten:
            target.with_suffix(".c").write_text(self.rewritten[source])
            source = target.with_suffix(".c")
        output_of(*CC, f"-iquote{self.folder}", f"-I{self.folder}", "-c", source, "-o", target)
        undefined = re.findall(r" UND (\w+)", output_of("readelf", "-sW", target))
        return {self.homes[name] for name in undefined if name in self.homes}

    def survivors(self, module):
        program = self.folder / module.name.replace("/", "-")
        objects = map(self.object_of, [HERE / "rule.c", *module.tests])
        output_of(*CC, *objects, self.archive, *LIBRARIES, "-o", program)
        numbers = output_of(program, str(module.first), str(len(module.rules)), env=ENVIRONMENT)
        return [module.rules[int(number) - module.first] for number in numbers.split()]


def explained():
    """The module and the text of each entry in the list that has a reason below it."""
    return re.findall(r"^(\w\S*) (.*)\n +\S", (HERE / "survivors").read_text(), re.M)


def check(module, alive):
    """Prints what is wrong with a module, and returns whether nothing is."""
    unused = [entry for name, entry in explained() if name == module.name]
    unexplained = 0
    for path, one in alive:
        entry = f"{one.function}: {one.text}"
        if entry in unused:
            unused.remove(entry)
        else:
            print(f"{path}:{one.line}: may be {str(one.neutral).lower()} in {entry}")
            unexplained += 1
    for entry in unused:
        print(f"tests/rules/survivors: no such survivor: {module.name} {entry}")
    print(f"{module.name}: {len(module.rules)} conditions, {len(alive)} survive, "
          f"{unexplained} unexplained", flush=True)
    return unexplained == 0 and not unused


def main():
    known = pure_modules()
    if not set(sys.argv[1:]) <= set(known):
        sys.exit(f"usage: {sys.argv[0]} [MODULE…]; the modules are {', '.join(known)}")
    for name, _ in explained():
        if name not in known:
            sys.exit(f"tests/rules/survivors: {name} is not a pure module")
    modules = [module for name, module in known.items() if name in (sys.argv[1:] or known)]
    with tempfile.TemporaryDirectory(prefix="dht-rules-") as name, pool:
        build = Build(pathlib.Path(name), modules)
        results = list(map(check, modules, pool.map(build.survivors, modules)))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
