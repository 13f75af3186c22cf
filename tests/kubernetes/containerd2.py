# SPDX-License-Identifier: BSD-2-Clause
"""Unpacks the containerd of Debian's unstable release, which runs on Debian 12 too.

    containerd2.py FOLDER       the programs are then in FOLDER/usr/bin

It installs nothing, and leaves this machine's apt as it is.
"""
import pathlib
import re
import subprocess
import sys

from bed import debian


def main():
    program = pathlib.Path(sys.argv[1], "usr/bin/containerd")
    if not program.exists():
        debian.unpack_unstable(sys.argv[1], "containerd")
    said = subprocess.check_output([program, "--version"], text=True)
    if tuple(map(int, re.search(r" v?(\d+)\.(\d+)\.", said).groups())) < (2, 1):
        sys.exit(f"this is older than 2.1: {said}")


if __name__ == "__main__":
    main()
