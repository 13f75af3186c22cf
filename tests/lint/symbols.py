# SPDX-License-Identifier: BSD-2-Clause
"""Reads the symbols of the build's object files with nm, for purity.py and circles.py."""
import fnmatch
import os
import subprocess

import tree

# Symbols that sanitizers and coverage add to an object.
INSTRUMENT = ("__asan*", "__ubsan*", "__tsan*", "__sanitizer*", "__sancov*", "__gcov*", "__llvm*",
              "__start_*", "__stop_*", "*.asan.*", "asan.*", "tsan.*", "_sub_[ID]_*", "__odr_asan*",
              "__profc*", "__profd*", "__covrec*")


def like(name, patterns):
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


class Object:
    """The symbols of one object file, as nm lists them."""

    def __init__(self, source, text):
        self.source = source
        self.undefined, self.defined, self.variables = set(), set(), set()
        for line in text.splitlines():
            fields = [field.strip() for field in line.split("|")]
            if len(fields) == 7 and fields[0] and fields[0] != "Name":
                self.take(fields[0], fields[2], fields[6])

    def take(self, name, kind, section):
        if like(name, INSTRUMENT):
            return
        if kind in "Uvw" and section == "*UND*":
            self.undefined.add(name)
        elif kind.isupper():
            self.defined.add(name)
        # Constant tables with addresses in them are in .data.rel.ro, which is read-only once
        # loaded.
        if kind in "BbDdCcSsGg" and not section.startswith(".data.rel.ro"):
            self.variables.add(name)


def read(paths):
    """The objects for {source: path}. One nm reads them all, because it is slow to start."""
    text = subprocess.check_output(["nm", "--format=sysv", *paths.values()], text=True,
                                   env={**os.environ, "LC_ALL": "C"})
    parts = text.split("\nSymbols from ")[1:]
    assert len(parts) == len(paths), "nm has left out a file"
    return list(map(Object, paths, parts))


def object_of(source):
    """The newest object that the build made from a source, or None."""
    folder = tree.BUILD / source.relative_to(tree.SRC).parent
    paths = [path for place in (folder / ".libs", folder)
             for path in place.glob(f"{source.stem}.o")]
    return max(paths, key=os.path.getmtime, default=None)


def load(folder, found):
    """The objects of all sources below a folder. Reports sources that have none, and skips the test
    if nothing is built."""
    tree.need("nm")
    paths = {source: object_of(source) for source in tree.files([folder], [".c"])}
    if not any(paths.values()):
        tree.skip(f"no objects in {tree.BUILD}: build first, or name the build folder")
    for source, path in paths.items():
        if not path:
            found.add(source, 1, "has no object: is it in its folder's local.mk?")
    return read({source: path for source, path in paths.items() if path})
