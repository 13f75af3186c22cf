# SPDX-License-Identifier: BSD-2-Clause
"""Checks that ./demo has printed the lines that README.md shows.

    python3 -B tests/boot/demo_output.py LOG
"""
import pathlib
import re
import sys

import manual
import screens

command, = (one for one in manual.commands("README.md") if one.text == "./demo")
# Any of the three followers may be the canary. In README it is the first one.
printed = re.sub("Only machine-[567]", "Only machine-5", pathlib.Path(sys.argv[1]).read_text())
if not screens.matches(command.shown, printed):
    sys.exit("\n".join([f"{sys.argv[1]} lacks some of README.md's lines:", *command.shown]))
