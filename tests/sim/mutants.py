#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Switches on the bugs of mutants.list one by one, and looks whether the simulator finds them.

    tests/sim/mutants.py [--build DIR] [--seeds N] [--start SEED] [--first K] [-j JOBS]
                         [--quick] [--with CLASS,…] [--without CLASS,…] [NUMBER…]

First plant.py builds the simulator with all bugs in DIR (build-mutants). The simulator must find
each mutant within N seeds (500), which begin at SEED (1). The table has the first seed that finds
it, and by which check; with --first K also how many of the first K seeds find it. A seed does not
count when it fails without the mutant too. --quick takes a few mutants that are found soon, and 60
seeds. --with and --without are dhtsim's. The exit status is 0 when all were found.
"""
import argparse
import os
import pathlib
import re
import subprocess
import sys

sys.dont_write_bytecode = True
import plant

QUICK = (2, 4, 11, 13, 16, 20, 31, 56)
QUICK_SEEDS = 60


class Simulator:
    """Runs the program, and remembers which seeds fail without a mutant."""

    def __init__(self, program, jobs, classes):
        self.program, self.jobs, self.classes = program, jobs, classes
        self.sound = {}

    def run(self, mutant, first, last, *options):
        """Runs some seeds. Returns those that fail: seed → 'check: text'."""
        command = [self.program, "--mutant", str(mutant), "--seeds", f"{first}..{last}",
                   "-j", str(self.jobs), *self.classes, *options]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        if done.returncode not in (0, 1):
            sys.exit(f"{' '.join(map(str, command))}: status {done.returncode}")
        return {int(seed): what for seed, what in
                re.findall(r"^seed (\d+): (.*), at [\d.]+ s$", done.stdout, re.M)}

    def is_sound(self, seed):
        if seed not in self.sound:
            self.sound[seed] = not self.run(0, seed, seed)
        return self.sound[seed]

    def last_words(self, mutant, seed):
        """The assertion of the core that ended the program."""
        command = [self.program, "--mutant", str(mutant), "--seed", str(seed),
                   *self.classes]
        done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        match = re.search(r"src/(\S+?): .*Assertion (.*) failed", done.stderr)
        return "assert: " + " ".join(match.groups()) if match else "died"

    def first(self, mutant, start, last):
        """The first seed that finds a mutant, and by what; None when none does."""
        while start <= last:
            failed = self.run(mutant, start, last, "--stop-at-first")
            for seed in sorted(failed):
                if self.is_sound(seed):
                    died = failed[seed].startswith("died")
                    return seed, self.last_words(mutant, seed) if died else failed[seed]
            start = max(failed, default=last) + 1
        return None

    def count(self, mutant, seeds):
        return sum(map(self.is_sound, self.run(mutant, 1, seeds)))


def parse():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--build", type=pathlib.Path, default=plant.TOP / "build-mutants")
    parser.add_argument("--seeds", type=int, default=500)
    parser.add_argument("--start", type=int, default=1)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("-j", dest="jobs", type=int, default=os.cpu_count())
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--with", dest="more", metavar="CLASS")
    parser.add_argument("--without", dest="less", metavar="CLASS")
    parser.add_argument("numbers", type=int, nargs="*", metavar="NUMBER")
    args = parser.parse_args()
    if args.quick:
        args.seeds = min(args.seeds, QUICK_SEEDS)
        args.numbers = args.numbers or QUICK
    return args


def main():
    args = parse()
    names = {bug.number: bug.name for bug in plant.read_bugs()}
    classes = [word for name, value in (("--with", args.more), ("--without", args.less)) if value
               for word in (name, value)]
    simulator = Simulator(plant.build(args.build.resolve(), args.jobs), args.jobs, classes)
    missed = 0
    for number in args.numbers or names:
        found = simulator.first(number, args.start, args.start + args.seeds - 1)
        seed, what = found or ("-", f"not found in {args.seeds} seeds")
        share = f"{simulator.count(number, args.first):3}/{args.first} " if args.first else ""
        print(f"{number:3} {names[number]:18} {seed:>4} {share} {what[:80]}", flush=True)
        missed += not found
    print(f"{len(args.numbers or names) - missed} found, {missed} missed")
    sys.exit(missed > 0)


main()
