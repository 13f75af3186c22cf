# SPDX-License-Identifier: BSD-2-Clause
"""Keeps a test or a benchmark away from an installed dht: the Python side of tests/isolate/run."""
import os
import pathlib
import re
import sys

RUN = str(pathlib.Path(__file__).resolve().parents[2] / "isolate/run")
PORTS = (8469, 8470, 8471, 8480, 8481)


def enter(**variables):
    """Starts this program again through RUN, with these variables, unless that has started it."""
    if "DHT_ISOLATED" not in os.environ:
        words = pathlib.Path("/proc/self/cmdline").read_bytes().split(b"\0")[1:-1]
        os.execv(RUN, [RUN, *(f"{name}={value}" for name, value in variables.items()),
                       sys.executable, *words])


def why_not():
    """Why no server can be tested here, or None. Without namespaces, a program that listens on all
    addresses has the loopback addresses too."""
    if os.geteuid() == 65534:
        return "dhtd takes no commands from the user nobody: run this as another user"
    for table in pathlib.Path("/proc/net").glob("[tu][cd]p*"):
        for digits in re.findall(r"^ *\d+: 0+:(\w+) ", table.read_text(), re.M):
            if int(digits, 16) in PORTS:
                return (f"another program has port {int(digits, 16)} on all addresses, and no "
                        "network namespace can be made here")
    return None
