#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Runs seeded rollouts under random faults, and judges each with oracle.py. It needs root.

A seed decides the fleet, the options, the releases and the faults. Each seed has namespaces of its
own, with no route out. The logs of one that fails are kept: begin with the file `events`. BUILDDIR
names the build, and DHT_RELEASED the bin folder of the last release, for some
of the machines. The exit status is 0 if no seed has a finding."""
import argparse
import concurrent.futures
import faulthandler
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import traceback

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "system/harness"))
import faults
import lab
import oracle
import plan
import planted
from rollout import KINDS, Rollout
from testbed import ISOLATED

LIMIT_S = 900  # against a hang of the test itself


def run_inside(case, only, kind):
    """Runs a seed, or the planted fault of this name. Prints the result as JSON."""
    os.umask(0o022)
    faulthandler.dump_traceback_later(LIMIT_S - 60)  # so the log of events shows what hangs
    rng = random.Random(case)
    if case in planted.PLANTED:
        one = planted.PLANTED[case]
        rollout = Rollout(one.plan, rng, (), one.receiver_class, one.publisher_class)
        summary = rollout.run(one.before_the_end)
    else:
        kinds = [kind or name for name, (_, _, weight) in KINDS.items() for _ in range(weight)]
        rollout = Rollout(plan.draw_plan(rng, kinds), rng, only)
        summary = rollout.run()
    print(json.dumps([summary, rollout.oracle.findings]), flush=True)


def only_of(options):
    only = ["--only", ",".join(options.only) or "none"] * (options.only != list(faults.FAULTS))
    return only + ["--kind", options.kind] * bool(options.kind)


def run_case(case, options, is_alone=False):
    """Runs it in namespaces of its own, and prints the verdict. Returns whether it has passed, or
    None if it has to run alone: dht rightly sends plain bytes while other cases take the CPUs."""
    logs = pathlib.Path(tempfile.mkdtemp(prefix=f"dht-rollout-{case}-", dir=options.logs))
    with open(logs / "events", "w") as events:
        try:
            summary, findings = json.loads(subprocess.run(
                [*ISOLATED, sys.executable, "-B", pathlib.Path(__file__).resolve(), "--inside",
                 case, *only_of(options)], cwd=logs, stdout=subprocess.PIPE, stderr=events,
                env={**os.environ, "BUILDDIR": str(lab.BUILD)}, timeout=LIMIT_S, check=True).stdout)
        except subprocess.SubprocessError:
            summary, findings = "", [("no verdict", (logs / "events").read_text()[-300:])]
    is_planted = case in planted.PLANTED
    if dict(findings).keys() == {"plain"} and not is_planted and not is_alone:
        print(f"seed {case}: to be repeated alone: {summary}", flush=True)
        shutil.rmtree(logs)
        return None
    passed = case in dict(findings) if is_planted else not findings
    lines = [f"{'planted' if is_planted else 'seed'} {case}: {'ok' if passed else 'FAILED'}: "
             f"{summary}"]
    if passed:
        shutil.rmtree(logs)
    else:
        lines += [f"    {check}: {text}" for check, text in findings[:6]]
        lines += [f"    logs: {logs}"]
    print("\n".join(lines), flush=True)
    return passed


def cases_of(word):
    if word == "planted":
        return list(oracle.CHECKS)
    if word in oracle.CHECKS:
        return [word]
    first, _, last = word.partition("..")
    return [str(seed) for seed in range(int(first), int(last or first) + 1)]


def faults_of(text):
    names = [name for name in text.split(",") if name != "none"]
    if set(names) - faults.FAULTS.keys():
        raise ValueError(text)
    return names


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="+", type=cases_of, metavar="CASE",
                        help="a seed, FIRST..LAST, a check for its planted fault, or 'planted'")
    parser.add_argument("-j", "--jobs", type=int, default=4 * os.cpu_count(),
                        help="cases at a time; they wait most of the time")
    parser.add_argument("--only", type=faults_of, default=list(faults.FAULTS), metavar="FAULT,…",
                        help="leave out a seed's other faults: none, " + ", ".join(faults.FAULTS))
    parser.add_argument("--kind", choices=KINDS, help="roll out in this way, whatever the seed")
    parser.add_argument("--logs", metavar="FOLDER", help="where the logs of failures stay")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    cases = sum(options.cases, [])
    assert planted.PLANTED.keys() == oracle.CHECKS.keys(), "each check needs a planted fault"
    if options.inside:
        try:
            run_inside(cases[0], options.only, options.kind)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)  # no thread is waited for, and the kernel ends all other processes
    if not lab.DHTD.exists() or subprocess.run([*ISOLATED, "true"], check=False).returncode:
        print(f"SKIP: it needs root, namespaces, and a build in {lab.BUILD}")
        sys.exit(77)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        passed = list(pool.map(lambda case: run_case(case, options), cases))
    passed = [run_case(case, options, is_alone=True) if is_well is None else is_well
              for case, is_well in zip(cases, passed)]
    failed = [case for case, is_well in zip(cases, passed) if not is_well]
    print(f"{len(cases)} cases, {len(failed)} failed")
    if failed:
        print(f"to repeat: BUILDDIR={lab.BUILD}", sys.argv[0], *failed, *only_of(options))
    sys.exit(bool(failed))


main()
