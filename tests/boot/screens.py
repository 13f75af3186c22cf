# SPDX-License-Identifier: BSD-2-Clause
"""Compares what a command has printed with what a document shows."""
import re

import manual

# Tokens, dates, ages, and which of the web machines is meant, as either may be the canary.
VARIES = re.compile(r"\bdhtc?1\.\S+|\b\d{4}-\S+Z|\b\d+[ms]( \d+s)? ago|(?<=192\.0\.2\.2)[12]")
WAITING = r"(?m)^\w+: waiting .*\n"  # said by a command that takes more than a second
CLEAR_SCREEN = "\x1b[H\x1b[J"


def words(text):
    """The page breaks long lines, so only the words are compared."""
    return manual.masked(" ".join(VARIES.sub("*", re.sub(WAITING, "", text)).split()))


def matches(shown, printed):
    """Whether the page shows what stays on the screen."""
    parts = re.split(r"(?m)^\.\.\.$", "\n".join(shown))
    return re.fullmatch(".*".join(re.escape(words(part)) for part in parts),
                        words(printed.split(CLEAR_SCREEN)[-1]))
