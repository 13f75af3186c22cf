# SPDX-License-Identifier: BSD-2-Clause
"""Includes only go down the layers: base ← wire ← core ← daemon, wire ← client ← tools ← share.

Within core and daemon they only go down the rooms, which are the folders there. No folder grows
beyond what a reader can survey.
"""
import collections
import re

import tree

# What files of each layer may include of the project. An entry with a dot is one header.
MAY = {
    "base": ("base/",),
    "wire": ("base/", "wire/"),
    "core": ("base/", "wire/", "core/"),
    "sys": ("base/", "sys/"),
    "conf": ("base/", "sys/", "conf/"),
    # dhtd's page reads hashes as the clients do.
    "daemon": ("base/", "wire/", "core/", "sys/", "conf/", "client/dht.h", "http/", "daemon/"),
    "client": ("base/", "wire/", "client/"),
    "http": ("base/", "sys/", "http/"),
    "folder": ("base/", "sys/", "client/dht.h", "folder/"),
    "tools/common": ("base/", "sys/", "client/dht.h", "tools/common/"),
    "tools/dht": ("base/", "sys/", "client/dht.h", "client/profile.h", "folder/", "tools/common/",
                  "tools/dht/"),
    # dhtctl writes records to files in the same form as dhtd.
    "tools/dhtctl": ("base/", "sys/", "client/dht.h", "wire/saved.h",
                     "tools/common/", "tools/dhtctl/"),
    "share": ("base/", "sys/", "conf/", "client/dht.h", "folder/", "http/",
              "tools/common/", "tools/dht/", "share/"),
}
# The rooms of a layer, from the lowest up. A file may include headers of its own room and of lower
# ones. A file outside the rooms may include all.
ROOMS = {
    "core": ("io", "table", "watch", "seal", "member", "gate", "state", "reply", "coordinate",
             "subscribe", "serve", "repair", "keep", "cluster"),
    "daemon": ("log", "conf", "store", "net", "control", "web", "service", "cluster", "api"),
}
# A main.c starts its program. It may include only its own layer and the library's header.
MAY_MAIN = {
    "daemon": ("daemon/",),
    "tools/dht": ("base/exitcode.h", "client/dht.h", "tools/common/", "tools/dht/"),
    "tools/dhtctl": ("base/exitcode.h", "tools/common/", "tools/dhtctl/"),
}
# Headers that only one folder may include.
PRIVATE = {"wire/codec.h": "wire", "wire/peer_codec.h": "wire"}
# Sources in one folder. Commands, which have a file each, do not count.
FILES_MAX = 40

INCLUDE = re.compile(r'\s*#\s*include\s+([<"])([^>"]+)')


def may_include(path, layer, header):
    allowed = MAY_MAIN.get(layer) if path.name == "main.c" else None
    allowed = allowed or MAY[layer]
    if PRIVATE.get(header, layer) != layer:
        return False
    return any(header == one if "." in one else header.startswith(one) for one in allowed)


def goes_up(path, layer, header):
    """Whether a file includes a header of a higher room."""
    rooms = ROOMS.get(layer, ())
    own, other = path.parent.name, header.split("/")[1]
    if not header.startswith(f"{layer}/") or own not in rooms:
        return False
    return other in rooms and rooms.index(other) > rooms.index(own)


def check(path, layer, found):
    for number, line in enumerate(path.read_text().splitlines(), 1):
        match = INCLUDE.match(line)
        if not match:
            continue
        kind, header = match.groups()
        ours = (tree.SRC / "src" / header).exists()
        if kind == "<":
            if ours:
                found.add(path, number, f'"{header}" is the project\'s: quotes, not <>')
        elif header == "config.h":
            continue
        elif not ours:
            found.add(path, number, f'no src/{header}: includes are written from src')
        elif not may_include(path, layer, header):
            found.add(path, number, f"{layer} must not include {header}")
        elif goes_up(path, layer, header):
            found.add(path, number, f"{header} is in a room above this one")


def main():
    found = tree.Findings()
    paths = tree.files(["src"], [".c", ".h"])
    for path in paths:
        layer = tree.layer_of(path)
        if layer not in MAY:
            found.add(path, 1, f"no such layer: {layer}")
            continue
        if layer in ROOMS and path.parent.name not in (layer, *ROOMS[layer]):
            found.add(path, 1, f"{path.parent.name} has no place in the order of the rooms")
        check(path, layer, found)
    sizes = collections.Counter(path.parent for path in paths if not path.name.startswith("cmd_"))
    for folder, size in sizes.items():
        if size > FILES_MAX:
            found.add(folder, 1, f"{size} files, more than {FILES_MAX}: split this folder")
    found.end(f"{len(paths)} files")


main()
