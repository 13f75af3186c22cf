# SPDX-License-Identifier: BSD-2-Clause
"""Builds the Containerfile with buildah, from Debian 13's own packages.

As a program, `containerfile.py ARCHIVE` writes the image to an archive.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import debian

SOURCE = pathlib.Path(__file__).resolve().parents[2]
BUILD = 3600  # seconds


def buildah(store, *words):
    """Runs buildah, and returns the last line that it prints. All its files are in `store`."""
    run = subprocess.run(
        ["buildah", f"--root={store}/root", f"--runroot={store}/run", *map(str, words)],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
        timeout=BUILD)
    if run.returncode:
        raise AssertionError(f"buildah {words[0]}: {run.stdout[-2000:]}{run.stderr[-2000:]}")
    return run.stdout.strip().rpartition("\n")[2]


def build(store, archive=None):
    """Builds the image `dht` in a store, and writes it to an archive if one is named."""
    root, handle = debian.take("trixie", "build")
    try:
        base = buildah(store, "from", "scratch")
        buildah(store, "add", "--quiet", base, root, "/")
    finally:
        os.close(handle)
    buildah(store, "commit", "--quiet", "--rm", base, "localhost/debian")
    buildah(store, "build", "--isolation=chroot", "--pull=never", "--format=docker",
            "--build-arg=DEBIAN=localhost/debian", "--tag=dht", SOURCE)
    if archive:
        pathlib.Path(archive).unlink(missing_ok=True)
        buildah(store, "push", "dht", f"docker-archive:{archive}:localhost/dht")


def why_not():
    """Why the image cannot be built here, in one line. None when it can."""
    if os.geteuid() != 0:
        return "only root can build the image"
    if not shutil.which("buildah"):
        return "buildah is not installed"
    return debian.why_not("trixie", "build")


if __name__ == "__main__":
    if why_not():
        print(f"SKIP: {why_not()}")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="dht-image-", dir="/var/tmp") as folder:
        build(folder, sys.argv[1])
