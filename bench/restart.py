# SPDX-License-Identifier: BSD-2-Clause
"""Restarts under load in a booted Debian: a long run of a test in tests/boot/test_restart.py.

    DHT_DEBS=FOLDER python3 bench/restart.py

It needs root. DHT_RESTARTS and DHT_RECORDS change the size.
"""
import os
import re
import subprocess
import sys

import results

SIZE = {"DHT_RESTARTS": "40", "DHT_RECORDS": "1000000", "DHT_TEST_LIMIT": "1200",
        "DHT_LONGEST_JOURNAL": "yes", "DHT_PAUSE_MS": "2000"}
FIGURES = re.compile(r"(\d+) restarts with (\d+) records: (\d+) requests at (\d+)/s, (\d+) lost, "
                     r"(\d+) empty; pause p50 (\d+) ms, p99 \d+ ms, max (\d+) ms")
METHOD = """`systemctl restart dht` runs {} times in a booted Debian, on a server with {:,} records.
They have been renewed until the journal is nearly due for compaction, the worst case for a start.
Meanwhile clients send {:,} requests a second, each only once. An *empty* reply lacks a record that
the server had. The *pause* of a restart is the longest that a request waited during it."""


def main() -> None:
    run = subprocess.run([sys.executable, "-B", results.TOP / "tests/boot/test_restart.py",
                          "Restart.test_1_restarts_under_load"], env={**SIZE, **os.environ},
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    found = FIGURES.search(run.stdout)
    if run.returncode != 0 or not found:
        sys.exit(run.stdout)
    restarts, records, sent, rate, *figures = map(int, found.groups())
    results.show(["requests", "lost", "empty", "pause: median, ms", "longest, ms"],
                 [[f"{figure:,}" for figure in (sent, *figures)]],
                 METHOD.format(restarts, records, rate))


main()
