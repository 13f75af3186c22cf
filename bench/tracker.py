#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""How long other clients wait for dhtd while it serves BitTorrent clients.

    bench/tracker.py [--build DIR] [--pairs N] [--seconds S] [--swarms N]

Needs curl, and root for a network of its own.
"""
import argparse
import concurrent.futures
import json
import os
import statistics
import subprocess
import tempfile
import threading
import time

import isolate
import results

HERE = os.path.dirname(os.path.abspath(__file__))
IP = "127.0.0.1"
OURS = "6969"
CONF = """listen: { address = "%s"; workers = 1; };
storage: { mode = "off"; };
control: { socket = "%s/control"; };
tracker: { enabled = true; port = %s; };
metrics: { listen = "%s"; };
"""
METRICS = f"{IP}:9470"
LOOKUPS, ANNOUNCES = 5000, 10000  # a second
HASHES = 10000
METHOD = """dhtd has one worker, and gets {lookups:,} LOOKUPs a second. In turns they come alone,
and beside {rate:,.0f} BitTorrent announces for {swarms:,} torrents and one scrape of the metrics
each second. All load comes over loopback from another CPU. The figures are the medians of {pairs}
pairs of {seconds:g} s, and of their ratios. What an announce costs is a row of `make bench`."""


def pinned(cpu):
    return lambda: os.sched_setaffinity(0, {cpu % os.cpu_count()})


class Bench:
    def __init__(self, args, folder):
        self.args, self.folder, self.running = args, folder, []

    def tracker(self, *words, cpu=0):
        """Runs the load."""
        return subprocess.run([f"{self.args.build}/bench/tracker", *map(str, words)], text=True,
                              stdout=subprocess.PIPE, check=True, preexec_fn=pinned(cpu),
                              timeout=self.args.seconds + 300).stdout

    def start(self, port, *argv):
        """Starts a server, and has all clients announce to it."""
        server = subprocess.Popen(argv, preexec_fn=pinned(0), stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL)
        self.running.append(server)
        time.sleep(1)
        self.tracker("fill", IP, port, self.args.swarms)
        return server

    def dhtd(self):
        with open(f"{self.folder}/dht.conf", "w", encoding="ascii") as f:
            f.write(CONF % (IP, self.folder, OURS, METRICS))
        binary = f"{self.args.build}/.libs/dhtd"
        if not os.path.exists(binary):
            binary = f"{self.args.build}/dhtd"
        return self.start(OURS, binary, "-c", f"{self.folder}/dht.conf")

    def load(self, port, server, seconds, rate, cpu):
        return json.loads(self.tracker("load", IP, port, self.args.swarms, server.pid, seconds,
                                       rate, cpu=cpu))

    def pace(self, rate, seconds, *mode):
        """Runs a steady load of other clients."""
        run = subprocess.run(
            [f"{self.args.build}/bench/pace", IP, "8470", str(rate), str(seconds), str(HASHES),
             *mode], text=True, stdout=subprocess.PIPE, check=True, preexec_fn=pinned(1),
            timeout=seconds + 300)
        return json.loads(run.stdout) if run.stdout else None

    def busy(self, server, seconds):
        """The same beside BitTorrent clients, and somebody who looks at the metrics."""
        def look():
            while not ends.wait(1):
                looks.append(subprocess.run(
                    ["curl", "-fsS", "-o", "/dev/null", f"http://{METRICS}/metrics"], check=True,
                    preexec_fn=pinned(1), timeout=10))

        ends, looks = threading.Event(), []
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            beside = pool.submit(self.load, OURS, server, seconds + 1, ANNOUNCES, 1)
            looking = pool.submit(look)
            time.sleep(0.5)
            found = self.pace(LOOKUPS, seconds, "lookup")
            ends.set()
            looking.result()
            assert looks, "the metrics could not be read"
        return {**found, "rate": beside.result()["answersPerSecond"]}

    def end(self):
        for server in self.running:
            server.terminate()
            server.wait(20)


def rows_of(pairs):
    for name in ("p50", "p99"):
        alone, beside = zip(*([run[name] for run in pair] for pair in pairs))
        yield (name, f"{statistics.median(alone):.0f}", f"{statistics.median(beside):.0f}",
               results.ratio(beside, alone))


def measure(bench, args):
    ours = bench.dhtd()
    bench.pace(0, 0)
    pairs = [(bench.pace(LOOKUPS, args.seconds, "lookup"), bench.busy(ours, args.seconds))
             for _ in range(args.pairs)]
    rate = statistics.median(busy["rate"] for _, busy in pairs)
    results.show(["latency of a LOOKUP", "alone, µs", "beside announces, µs", "ratio"],
                 rows_of(pairs), METHOD.format(lookups=LOOKUPS, rate=rate, **vars(args)))


def main():
    ap = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    ap.add_argument("--build", default=os.path.dirname(HERE))
    ap.add_argument("--pairs", type=int, default=7)
    ap.add_argument("--seconds", type=float, default=2)
    ap.add_argument("--swarms", type=int, default=2000)
    args = ap.parse_args()
    isolate.enter(args.build, needs_network=True)
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        bench = Bench(args, folder)
        try:
            measure(bench, args)
        finally:
            bench.end()


main()
