# SPDX-License-Identifier: BSD-2-Clause
"""Keeps a benchmark away from an installed dht, as tests/isolate/run describes."""
import os
import pathlib
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/system/harness"))
import isolation  # noqa: E402


def enter(build: str | pathlib.Path, needs_network: bool = False) -> None:
    """Starts this program again, isolated. TMPDIR stays, because it chooses the disk.
    needs_network: it has to have a network namespace of its own."""
    os.environ["BUILDDIR"] = str(build)
    # Under sudo, git names the commit of the user's tree only if it has SUDO_UID.
    isolation.enter(TMPDIR=tempfile.gettempdir(), PYTHONUNBUFFERED=1,
                    SUDO_UID=os.environ.get("SUDO_UID", os.getuid()))
    if needs_network and os.environ["DHT_ISOLATED"] != "namespaces":
        sys.exit("this benchmark needs root, and a machine that allows network namespaces")
    if reason := isolation.why_not():
        sys.exit(reason)
