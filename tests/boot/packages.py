# SPDX-License-Identifier: BSD-2-Clause
"""Builds dht's Debian packages in another Debian than this machine's.

    packages.py SUITE:PURPOSE FOLDER [COMMAND…]

FOLDER/dht is a clean copy of the tree; the packages are put into FOLDER. The purpose is "build", or
"cross" for another architecture (debian.py). It runs dpkg-buildpackage.
With a COMMAND it runs that instead, in FOLDER/dht.

The root has only what debian/control asks for, and no network.
"""
import os
import sys

import debian
import lab

SECONDS = 3600  # for the build, as the machine may be busy


def build_line(purpose):
    """The command that builds the packages."""
    return ["DEB_BUILD_OPTIONS=nocheck", "dpkg-buildpackage", "-b", "-us", "-uc",
            *([f"--host-arch={debian.FOREIGN}"] if purpose == "cross" else [])]


def main():
    (suite, purpose), folder = sys.argv[1].split(":"), os.path.abspath(sys.argv[2])
    reason = lab.why_not(suite, purpose)
    if reason:
        print(f"SKIP: {reason}")
        return 77
    with lab.System(suite=suite, purpose=purpose) as machine:
        run = machine.prepare(
            "env", "--chdir=/build/dht", *(sys.argv[3:] or build_line(purpose)),
            binds={folder: "/build"}, seconds=SECONDS, check=False)
    print(run.stdout, run.stderr, sep="\n")
    return run.returncode


if __name__ == "__main__":
    sys.exit(main())
