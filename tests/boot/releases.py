# SPDX-License-Identifier: BSD-2-Clause
"""The previous release, from tests/releases."""
import pathlib

_ROWS = (pathlib.Path(__file__).resolve().parents[1] / "releases").read_text().splitlines()
COMMITS = dict(row.split() for row in _ROWS if not row.startswith("#"))
LAST = list(COMMITS)[-1]
