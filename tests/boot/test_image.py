# SPDX-License-Identifier: BSD-2-Clause
"""Tests the image that Containerfile makes. buildah builds it from Debian 13's own packages, and
the system tests of containers run with it. DHT_IMAGE: an archive to write the image to."""
import os
import pathlib
import subprocess
import sys
import tempfile

import containerfile

TEST = [containerfile.SOURCE / "tests/system/run", "test_container"]


def build_and_test(store):
    """Returns the test's exit status."""
    containerfile.build(store, os.environ.get("DHT_IMAGE"))
    made = containerfile.buildah(store, "from", "--pull=never", "dht")
    root = containerfile.buildah(store, "mount", made)
    try:
        return subprocess.call([*TEST, "--failfast", *sys.argv[1:]],
                               env={**os.environ, "DHT_IMAGE_ROOT": root})
    finally:
        containerfile.buildah(store, "umount", made)


def main():
    if reason := containerfile.why_not():
        print("SKIP:", reason)
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="dht-image-", dir="/var/tmp") as store:
        sys.exit(build_and_test(pathlib.Path(store)))


if __name__ == "__main__":
    main()
