#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Plants all bugs of mutants.list in a copy of the sources, and builds the simulator there.

    tests/sim/plant.py DIR

The copy is DIR/copy. A later run writes only the files that have changed, so make rebuilds little.
"""
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
LIST = "tests/sim/mutants.list"
HEADER = "tests/sim/mutant.h"
SIMULATOR = "tests/sim/dhtsim"
# The files that are needed to configure the copy, and to build the simulator in it.
SOURCES = ("bootstrap", "configure.ac", ".ci/compiler", "Makefile.am", "*/local.mk",
           "src/**/local.mk", "tests/**/local.mk", "src/client/dht.pc.in", "src/**/*.[ch]",
           "tests/**/*.[ch]")


@dataclasses.dataclass
class Replacement:
    line: int  # in the list
    file: str
    old: list = dataclasses.field(default_factory=list)
    new: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Bug:
    line: int  # in the list
    number: int
    name: str
    replacements: list = dataclasses.field(default_factory=list)


def fail(line, text):
    sys.exit(f"{LIST}:{line}: {text}")


def check_numbers(bugs):
    """Each bug has its own number, and only that number switches its replacements on."""
    seen = set()
    for bug in bugs:
        if bug.number in seen:
            fail(bug.line, f"the number {bug.number} is already in use")
        seen.add(bug.number)
        text = "\n".join(line for replacement in bug.replacements for line in replacement.new)
        if set(re.findall(r"MUTANT\((\d+)\)", text)) != {str(bug.number)}:
            fail(bug.line, f"the new text must use MUTANT({bug.number}), and no other number")


def read_bugs():
    """Returns the bugs of the list. Exits if the list has an error."""
    bugs = []
    for at, line in enumerate((TOP / LIST).read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        mark, text = line[:2], line[2:]
        if title := re.match(r"([1-9]\d*) ([^:]+): ", line):
            bugs.append(Bug(at, int(title[1]), title[2]))
        elif mark == "@ " and bugs:
            bugs[-1].replacements.append(Replacement(at, text))
        elif mark in ("- ", "+ ", "  ") and bugs and bugs[-1].replacements:
            replacement = bugs[-1].replacements[-1]
            if mark != "+ ":
                replacement.old.append(text)
            if mark != "- ":
                replacement.new.append(text)
        else:
            fail(at, "this line must be a title, or begin with '@ ', '- ', '+ ' or two spaces")
    check_numbers(bugs)
    return bugs


def replace(text, replacement):
    """Returns the text with one replacement. Raises ValueError unless it fits exactly one place."""
    words = " ".join(replacement.old).split()
    if not words:
        raise ValueError("it needs a line that is removed or stays")
    matches = list(re.finditer(r"\s+".join(map(re.escape, words)), text))
    if not matches:
        raise ValueError(f"its text is not in {replacement.file}, or an earlier bug has changed it")
    if len(matches) > 1:
        raise ValueError(f"its text occurs {len(matches)} times in {replacement.file}; "
                         "add lines that stay, until it occurs once")
    before, after = text[:matches[0].start()], text[matches[0].end():]
    indentation = re.match(r"\s*", before.rpartition("\n")[2])[0]
    return before + f"\n{indentation}".join(replacement.new) + after


def apply(bugs):
    """Returns the files that the bugs change (name → new text), and the replacements that do not
    apply, each as (line of the list, reason)."""
    texts, errors = {}, []
    for bug in bugs:
        for replacement in bug.replacements:
            name = replacement.file
            try:
                texts[name] = replace(texts.get(name) or (TOP / name).read_text(), replacement)
            except (OSError, ValueError) as error:
                errors.append((replacement.line, f"bug {bug.number} does not apply: {error}"))
    return texts, errors


def sources(top):
    return {str(path.relative_to(top)) for pattern in SOURCES for path in top.glob(pattern)}


def write_copy(copy, planted):
    """Makes the folder `copy` equal to the sources, but with the planted texts."""
    names = sources(TOP)
    for name in sources(copy) - names:
        (copy / name).unlink()
    for name in names:
        content = planted[name].encode() if name in planted else (TOP / name).read_bytes()
        target = copy / name
        if not target.exists() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
            shutil.copymode(TOP / name, target)


def build(folder, jobs):
    """Returns the path of a simulator with all bugs. Exits if a bug does not apply."""
    planted, errors = apply(read_bugs())
    if errors:
        fail(*errors[0])
    copy = folder / "copy"
    write_copy(copy, planted)
    if not (copy / "Makefile").exists():
        subprocess.run(["./bootstrap"], cwd=copy, check=True)
        subprocess.run(["./configure", "-q", f"CPPFLAGS=-include {copy / HEADER}"], cwd=copy,
                       check=True)
    subprocess.run(["make", "-s", f"-j{jobs}", SIMULATOR], cwd=copy, check=True)
    return copy / SIMULATOR


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    build(pathlib.Path(sys.argv[1]).resolve(), os.cpu_count())
