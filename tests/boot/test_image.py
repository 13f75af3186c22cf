# SPDX-License-Identifier: BSD-2-Clause
"""Tests the image that Containerfile makes. buildah builds it from Debian 13's own packages, and it
is started as in tests/system/test_container.py. DHT_IMAGE: an archive to write the image to."""
import os
import pathlib
import shutil
import sys
import tempfile

import containerfile

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/system"))
import cases  # noqa: E402 (only this path has these)
import test_container  # noqa: E402


class ImageTest(test_container.ContainerTest):
    """The tests of the bare root folder must pass for the image, too."""

    @classmethod
    def setUpClass(cls):
        cls.store = pathlib.Path(tempfile.mkdtemp(prefix="dht-image-", dir="/var/tmp"))
        cls.addClassCleanup(shutil.rmtree, cls.store)
        containerfile.build(cls.store, os.environ.get("DHT_IMAGE"))
        made = containerfile.buildah(cls.store, "from", "--pull=never", "dht")
        cls.image = pathlib.Path(containerfile.buildah(cls.store, "mount", made))
        cls.addClassCleanup(containerfile.buildah, cls.store, "umount", made)


def main():
    reason = containerfile.why_not() or test_container.why_not()
    cases.main(reason, defaultTest="ImageTest", failfast=True)


if __name__ == "__main__":
    main()
