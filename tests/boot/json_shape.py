# SPDX-License-Identifier: BSD-2-Clause
"""What a script relies on in JSON output: its keys, their types, and the codes and states."""
import collections
import json

TYPES = {dict: "object", list: "list", str: "string", bool: "boolean", type(None): "null"}
# Scripts compare the values of these keys with fixed words.
ENUMS = (".code", ".state", ".status", ".outcome")


def walk(value, path):
    """Yields (path, description) for a value and all that is in it."""
    is_enum = isinstance(value, str) and path.endswith(ENUMS)
    yield path, json.dumps(value) if is_enum else TYPES.get(type(value), "number")
    if isinstance(value, dict):
        for key, item in value.items():
            yield from walk(item, f"{path}.{key}")
    elif isinstance(value, list):
        for item in value:
            yield from walk(item, f"{path}[]")


def shape(value, path):
    """Returns {path: description}. The items of a list have one path, and their order is lost."""
    found = collections.defaultdict(set)
    for where, description in walk(value, path):
        found[where].add(description)
    return {where: " or ".join(sorted(descriptions)) for where, descriptions in found.items()}
