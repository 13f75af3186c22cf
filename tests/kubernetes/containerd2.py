# SPDX-License-Identifier: BSD-2-Clause
"""Unpacks the containerd of Debian's unstable release, which runs on Debian 12 too.

    containerd2.py FOLDER       the programs are then in FOLDER/usr/bin

It installs nothing, and leaves this machine's apt as it is.
"""
import pathlib
import re
import subprocess
import sys
import tempfile

from bed import debian

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


def unpack(folder):
    mirror = next(address for address, release, _ in debian.sources("trixie")
                  if release == "trixie")
    with tempfile.TemporaryDirectory() as work:
        for name in ("lists/partial", "cache"):
            pathlib.Path(work, name).mkdir(parents=True)
        pathlib.Path(work, "sources.list").write_text(
            f"deb [signed-by={KEYRING}] {mirror} unstable main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={work}/sources.list",
               "-oDir::Etc::SourceParts=-", f"-oDir::State::Lists={work}/lists",
               f"-oDir::Cache={work}/cache", "-oAcquire::Languages=none"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "download", "containerd/unstable"], check=True, cwd=work)
        subprocess.run(["dpkg-deb", "-x", *pathlib.Path(work).glob("*.deb"), folder], check=True)


def main():
    program = pathlib.Path(sys.argv[1], "usr/bin/containerd")
    if not program.exists():
        unpack(sys.argv[1])
    said = subprocess.check_output([program, "--version"], text=True)
    if tuple(map(int, re.search(r" v?(\d+)\.(\d+)\.", said).groups())) < (2, 1):
        sys.exit(f"this is older than 2.1: {said}")


if __name__ == "__main__":
    main()
