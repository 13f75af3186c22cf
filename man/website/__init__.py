# SPDX-License-Identifier: BSD-2-Clause
"""The parts of make_site.py. Each takes or returns HTML; none writes a file."""
