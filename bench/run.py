#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What a request costs dhtd, as a ratio to a bare echo server measured beside it.

    bench/run.py [--build DIR] [--pairs N] [--seconds S] [--hashes N] [--against DIR]

The server has one worker and processor 0 to itself, the load generator processor 1. A pair is a run
of echo and one of dhtd, with the same load. The result is the median of the pairs' ratios,
because the machine's speed drifts. The cost is the server's processor time for each answer.

With --against, the dhtd of another build takes the place of echo, to show what a change costs. Many
short pairs then give the narrowest result.
"""
import argparse
import json
import math
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
IP = "127.77.%d.%d" % (os.getpid() >> 8 & 255, os.getpid() & 255 or 1)
OTHER_IP = IP.replace("127.77.", "127.76.")  # of what dhtd is compared with
PORT = 8470


def pinned(cpu):
    return lambda: os.sched_setaffinity(0, {cpu % os.cpu_count()})


def start(argv, ready):
    """Starts a server on processor 0, and returns its process once it says that it is ready."""
    p = subprocess.Popen(argv, stderr=subprocess.PIPE, text=True, preexec_fn=pinned(0))
    for line in p.stderr:
        if ready in line:
            return p
    sys.exit("%s did not start" % argv[0])


def load(args, ip, pid, mode):
    out = subprocess.run(
        [os.path.join(args.build, "bench/load"), ip, str(PORT), str(pid), str(args.seconds), mode,
         str(args.hashes)],
        stdout=subprocess.PIPE, check=True, preexec_fn=pinned(1), timeout=args.seconds + 300)
    return json.loads(out.stdout) if out.stdout else None


def start_dhtd(args, folder, build, ip):
    conf = os.path.join(folder, ip + ".conf")
    with open(conf, "w", encoding="ascii") as f:
        f.write('listen: { address = "%s"; workers = 1; };\n' % ip)
    binary = os.path.join(build, ".libs/dhtd")
    if not os.path.exists(binary):
        binary = os.path.join(build, "dhtd")
    p = start([binary, "-c", conf], "ready")
    load(args, ip, p.pid, "put")
    return p


def pair(args, other, dhtd, mode, number):
    """A run of each server. They take turns to go first."""
    order = 1 if number % 2 else -1
    servers = ((OTHER_IP, other), (IP, dhtd))[::order]
    return [load(args, ip, server.pid, mode) for ip, server in servers][::order]


def median_range(values):
    """The true median lies between these two of the values, 19 times out of 20. That takes six
    values or more."""
    ordered = sorted(values)
    outside = max(0, math.floor(len(values) / 2 - 0.98 * math.sqrt(len(values))) - 1)
    return ordered[outside], ordered[-1 - outside]


def report(mode, pairs):
    ratios = [d["cpuMicrosecondsPerAnswer"] / e["cpuMicrosecondsPerAnswer"] for e, d in pairs]
    rates = [d["answersPerSecond"] / e["answersPerSecond"] for e, d in pairs]
    echo = statistics.median(e["cpuMicrosecondsPerAnswer"] for e, _ in pairs)
    dhtd = statistics.median(d["cpuMicrosecondsPerAnswer"] for _, d in pairs)
    lost = sum(d["lost"] for _, d in pairs)
    print("%-9s %9.3f %9.3f %9.3f %8.3f-%.3f %9.3f %6d" % (
        mode, echo, dhtd, statistics.median(ratios), *median_range(ratios),
        statistics.median(rates), lost))
    return statistics.median(ratios)


def main():
    ap = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    ap.add_argument("--build", default=os.path.dirname(HERE))
    ap.add_argument("--pairs", type=int, default=7)
    ap.add_argument("--seconds", type=float, default=3)
    ap.add_argument("--hashes", type=int, default=100000)
    ap.add_argument("--modes", default="get,miss,lookup,announce")
    ap.add_argument("--against", metavar="DIR")
    args = ap.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if args.against:
            other = start_dhtd(args, folder, args.against, OTHER_IP)
        else:
            other = start([os.path.join(args.build, "bench/echo"), OTHER_IP, str(PORT)], "ready")
        dhtd = start_dhtd(args, folder, args.build, IP)
        print("processor time for each answer, one worker, %d records, %d pairs of %g s" % (
            args.hashes, args.pairs, args.seconds))
        print("%-9s %9s %9s %9s %14s %9s %6s" % (
            "", "other us" if args.against else "echo us", "dhtd us", "ratio", "(95 %)", "rate",
            "lost"))
        try:
            for mode in args.modes.split(","):
                report(mode, [pair(args, other, dhtd, mode, n) for n in range(args.pairs)])
                time.sleep(0.2)
        finally:
            for p in (other, dhtd):
                p.send_signal(signal.SIGTERM)
                p.wait(10)


main()
