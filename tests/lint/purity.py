# SPDX-License-Identifier: BSD-2-Clause
"""Checks that base, wire, core and client are pure: their objects use only the external symbols in
the list pure-symbols (no clock, file, socket or thread), and have no global variables. So are
the modules of share and folder whose header calls them pure in its opening comment.

The files in the list face-files are libdht's interface to the system. They may use any symbol, but
must have no global variables either. Usage: purity.py [BUILDDIR]"""
import pathlib
import re
import sys

import symbols
import tree

# layer → the layers whose symbols its objects may use
USES = {
    "base": ("base",),
    "wire": ("base", "wire"),
    "core": ("base", "wire", "core"),
    "client": ("base", "wire", "client"),
    "folder": ("base", "folder"),
    "share": ("base", "folder", "share"),
}
# file → what else it may use, to read and write bytes in memory
IN_MEMORY = {
    "src/tools/lib/folder/piece_table.c": ("sha256_add",),
    # Its result depends only on its arguments, though it remembers recent ones.
    **{f"src/share/channel/{name}.c": ("signature_is_valid",)
       for name in ("grant", "label", "record")},
    "src/share/coding/chunk.c": ("XXH3_*",),
    "src/share/coding/decoder.c": ("ZSTD_*",),
    "src/share/coding/encoder.c": ("ZSTD_*",),
    "src/share/containerd/hosts_text.c": ("toml_next*", "toml_is", "toml_line_number",
                                          "open_memstream", "fput[cs]", "fwrite", "fprintf",
                                          "__fprintf_chk", "ferror", "fclose"),
    "src/share/line/protocol.c": ("json_*",),
    "src/share/progress/report.c": ("json_*", "text_json"),
    "src/share/steps/linked.c": ("sums_find", "sums_has_below", "hidden_is_own",
                                 "part_name_is_unshared", "fault_set"),
}


def is_called_pure(source):
    """As in tests/rules/run.py, a NAME_*.c without a header belongs to NAME.h."""
    name = source.stem
    while name:
        header = source.with_name(f"{name}.h")
        if header.exists():
            return bool(re.search(r"\b[Pp]ure\b", header.read_text().partition("\n#")[0]))
        name = name.rpartition("_")[0]
    return False


def main():
    if len(sys.argv) > 1:
        tree.BUILD = pathlib.Path(sys.argv[1]).resolve()
    found = tree.Findings()
    outside = list(tree.listed("pure-symbols"))
    face = set(tree.listed("face-files"))
    for name in sorted(face):
        if not (tree.SRC / name).exists():
            found.add("tests/lint/face-files", 1, f"no such file: {name}")
    objects = {layer: symbols.load(tree.find(layer), found) for layer in USES}
    for layer in "folder", "share":
        objects[layer] = [one for one in objects[layer] if is_called_pure(one.source)]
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
            path = str(one.source.relative_to(tree.SRC))
            if path in face:
                continue
            for name in sorted(one.undefined - ours):
                if not symbols.like(name, [*outside, *IN_MEMORY.get(path, ())]):
                    found.add(one.source, 1, f"needs {name}, which is not pure")
    found.end(f"{sum(map(len, objects.values()))} objects of {tree.BUILD}")


main()
