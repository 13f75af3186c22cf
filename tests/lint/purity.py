# SPDX-License-Identifier: BSD-2-Clause
"""Checks that base, wire, core and client are pure: their objects use only the external symbols in
the list pure-symbols (no clock, file, socket or thread), and have no global variables. So are
the modules of dht-share that decide for a download.

The files in the list face-files are libdht's interface to the system. They may use any symbol, but
must have no global variables either. Usage: purity.py [BUILDDIR]"""
import pathlib
import sys

import symbols
import tree

# layer → the layers whose symbols its objects may use
USES = {
    "base": ("base",),
    "wire": ("base", "wire"),
    "core": ("base", "wire", "core"),
    "client": ("base", "wire", "client"),
    "share": ("base", "share"),
}
# Of share, only these are pure.
DECIDERS = ("line/member*.c", "line/rules.c", "line/roster.c", "peers/sources.c", "peers/pace.c",
            "peers/zone.c", "download/width.c", "follow/keep.c", "channel/channel_state.c",
            "channel/history.c", "channel/record.c", "channel/verdict.c", "follow/course.c",
            "publish/batch*.c", "publish/lead.c", "publish/plan.c")


def main():
    if len(sys.argv) > 1:
        tree.BUILD = pathlib.Path(sys.argv[1]).resolve()
    found = tree.Findings()
    outside = list(tree.listed("pure-symbols"))
    face = set(tree.listed("face-files"))
    for name in sorted(face):
        if not (tree.SRC / name).exists():
            found.add("tests/lint/face-files", 1, f"no such file: {name}")
    objects = {layer: symbols.load(f"src/{layer}", found) for layer in USES}
    objects["share"] = [one for one in objects["share"] if any(map(one.source.match, DECIDERS))]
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
                if not symbols.like(name, outside):
                    found.add(one.source, 1, f"needs {name}, which is not pure")
    found.end(f"{sum(map(len, objects.values()))} objects of {tree.BUILD}")


main()
