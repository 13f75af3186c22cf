# SPDX-License-Identifier: BSD-2-Clause
"""Checks the graph of calls between the sources, which nm reads from their objects:

- No folders depend on each other in a circle, by calls or by includes.
- In core and daemon, at most three files call each other in a circle.
- No external name is defined twice. With static archives the linker would silently take the first.
- dht-share contains nothing of core and daemon.

Usage: circles.py [BUILDDIR]"""
import collections
import pathlib
import re
import sys

import symbols
import tree

SERVER = ("core", "daemon")
CIRCLE_MAX = 3
# Each of these folders is one state machine in several files, which may all call each other.
MACHINES = ("core/member", "core/repair", "core/table", "core/watch")


def short(path):
    return str(tree.name_of(path))


def circles(edges):
    """The groups of two or more nodes that all reach each other, each as a sorted tuple."""
    graph = collections.defaultdict(set)
    for start, end in edges:
        graph[start].add(end)
    reach = {}
    for node in list(graph):
        reach[node], todo = set(), [node]
        while todo:
            new = graph[todo.pop()] - reach[node]
            reach[node] |= new
            todo += new
    groups = {tuple(sorted(other for other in reach[node] if node in reach.get(other, ())))
              for node in reach}
    return sorted(group for group in groups if len(group) > 1)


def includes():
    for path in tree.files(["src"], [".c", ".h"]):
        for header in re.findall(r'^#include "([^"]+)"', path.read_text(), re.M):
            if tree.find(header):
                yield path, tree.find(header)


def check_folders(edges, found):
    """A file beside subfolders counts by itself, with its header: some of those files are below the
    subfolders, and others above them. A circle is wrong if it has a folder in it."""
    parents = {path.parent.parent for edge in edges for path in edge}

    def node(path):
        return path.with_suffix("") if path.parent in parents else path.parent

    for group in circles({(node(start), node(end)) for start, end in edges}):
        if any(one.is_dir() for one in group) or len({one.parent for one in group}) > 1:
            found.add(group[0], 1, f"a circle between folders: {', '.join(map(short, group))}")


def check_files(calls, found):
    for group in circles(calls):
        if len(group) > CIRCLE_MAX and tree.layer_of(group[0]) in SERVER \
                and short(group[0].parent) not in MACHINES:
            found.add(group[0], 1, f"{len(group)} files call each other in a circle, more than "
                                   f"{CIRCLE_MAX}: {', '.join(one.name for one in group)}")


def definitions(objects, found):
    """external name → the source that defines it"""
    sources = {}
    for one in objects:
        for name in sorted(one.defined - {"main"}):
            if sources.setdefault(name, one.source) != one.source:
                found.add(one.source, 1, f"{name} is defined in {short(sources[name])} too")
    return sources


def check_share(sources, found):
    # Where libtool has made a wrapper script, the program is in .libs.
    program = tree.BUILD / ".libs/dht-share"
    linked, = symbols.read({None: program if program.exists() else tree.BUILD / "dht-share"})
    ours = {sources[name] for name in linked.defined if name in sources}
    if not ours:
        found.add("src/share", 1, "dht-share has no symbols to check")
    for source in sorted(ours):
        if tree.layer_of(source) in SERVER:
            found.add(source, 1, "is linked into dht-share")


def main():
    if len(sys.argv) > 1:
        tree.BUILD = pathlib.Path(sys.argv[1]).resolve()
    found = tree.Findings()
    objects = symbols.load("src", found)
    sources = definitions(objects, found)
    calls = {(one.source, sources[name]) for one in objects for name in one.undefined
             if name in sources}
    check_folders(calls | set(includes()), found)
    check_files(calls, found)
    check_share(sources, found)
    found.end(f"{len(objects)} objects of {tree.BUILD}")


main()
