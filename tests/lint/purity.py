# SPDX-License-Identifier: BSD-2-Clause
"""Checks that base, wire, core and client are pure: their objects use only the external symbols in
the list pure-symbols (no clock, file, socket or thread), and have no global variables.

The files in the list face-files are libdht's interface to the system. They may use any symbol, but
must have no global variables either. Usage: purity.py [BUILDDIR]"""
import fnmatch
import pathlib
import subprocess
import sys

import tree

# layer → the layers whose symbols its objects may use
USES = {
    "base": ("base",),
    "wire": ("base", "wire"),
    "core": ("base", "wire", "core"),
    "client": ("base", "wire", "client"),
}
# Symbols that sanitizers and coverage add to an object.
INSTRUMENT = ("__asan*", "__ubsan*", "__tsan*", "__sanitizer*", "__sancov*", "__gcov*", "__llvm*",
              "__start_*", "__stop_*", "*.asan.*", "asan.*", "tsan.*", "_sub_[ID]_*", "__odr_asan*",
              "__profc*", "__profd*", "__covrec*")


def like(name, patterns):
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


class Object:
    """The symbols of one object file, as nm lists them."""

    def __init__(self, source, path):
        self.source = source
        self.undefined, self.defined, self.variables = set(), set(), set()
        text = subprocess.run(["nm", "--format=sysv", str(path)], check=True, text=True,
                              stdout=subprocess.PIPE).stdout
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


def object_of(source):
    """The object that the build made from a source, or None."""
    folder = tree.BUILD / source.relative_to(tree.SRC).parent
    for place in (folder / ".libs", folder):
        for path in sorted(place.glob(f"*{source.stem}.o")):
            name = path.stem
            if name == source.stem or name.endswith(f"_la-{source.stem}"):
                return path
    return None


def load(found):
    """layer → its objects. Reports sources that have none."""
    objects = {layer: [] for layer in USES}
    missing = []
    for layer in USES:
        for source in tree.files([f"src/{layer}"], [".c"]):
            path = object_of(source)
            if path:
                objects[layer].append(Object(source, path))
            else:
                missing.append(source)
    if not any(objects.values()):
        tree.skip(f"no objects in {tree.BUILD}: build first, or name the build folder")
    for source in missing:
        found.add(source, 1, "has no object: is it in its folder's local.mk?")
    return objects


def main():
    if len(sys.argv) > 1:
        tree.BUILD = pathlib.Path(sys.argv[1]).resolve()
    tree.need("nm")
    found = tree.Findings()
    outside = list(tree.listed("pure-symbols"))
    face = set(tree.listed("face-files"))
    for name in sorted(face):
        if not (tree.SRC / name).exists():
            found.add("tests/lint/face-files", 1, f"no such file: {name}")
    objects = load(found)
    pure = {layer: set() for layer in USES}
    for layer in USES:
        for one in objects[layer]:
            if str(one.source.relative_to(tree.SRC)) not in face:
                pure[layer] |= one.defined
    for layer, uses in USES.items():
        ours = set().union(*(pure[below] for below in uses))
        for one in objects[layer]:
            for name in sorted(one.variables):
                found.add(one.source, 1, f"a variable of the program's, not a caller's: {name}")
            if str(one.source.relative_to(tree.SRC)) in face:
                continue
            for name in sorted(one.undefined - ours):
                if not like(name, outside):
                    found.add(one.source, 1, f"needs {name}, which is not pure")
    found.end(f"{sum(map(len, objects.values()))} objects of {tree.BUILD}")


main()
