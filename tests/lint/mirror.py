# SPDX-License-Identifier: BSD-2-Clause
"""tests/unit mirrors src: each source file has a unit test, or a reason in the list 'untested'.

A module of several files (table.c, table_merge.c, …) may have one test for all.
Each system test and each booted test belongs to a stage of ./check, and nothing imports it.
"""
import re

import tree


def tests_of(source):
    """For shelf.c: test_shelf.c and test_shelf_*.c, in the same folder below tests/unit."""
    folder = source.relative_to(tree.SRC / "src").parent
    is_program = folder.parts[0] == "tools" and folder.parts[1] != "lib"
    folder = tree.SRC / "tests/unit" / ("tools" if is_program else folder)
    stem = source.stem
    found = [*folder.glob(f"test_{stem}.c"), *folder.glob(f"test_{stem}_*.c")]
    while not found and "_" in stem:
        stem = stem.rpartition("_")[0]
        if source.with_name(f"{stem}.c").exists():
            found = [*folder.glob(f"test_{stem}.c"), *folder.glob(f"test_{stem}_*.c")]
    return found


def main():
    found = tree.Findings()
    untested = tree.listed("untested")
    sources = tree.files(["src"], [".c"])
    names = {str(source.relative_to(tree.SRC)) for source in sources}
    for source in sources:
        name = str(source.relative_to(tree.SRC))
        if name in untested:
            if not untested[name]:
                found.add("tests/lint/untested", 1, f"{name} without a reason")
            if tests_of(source):
                found.add("tests/lint/untested", 1, f"{name} has a test: take it off the list")
        elif not tests_of(source):
            found.add(source, 1, "has no unit test, and no reason in tests/lint/untested")
    for name in sorted(set(untested) - names):
        found.add("tests/lint/untested", 1, f"no such file: {name}")
    for folder, stages in (("system", "system/local.mk"), ("boot", "stages*.sh")):
        text = "".join(path.read_text() for path in (tree.SRC / "tests").glob(stages))
        for test in sorted((tree.SRC / "tests" / folder).rglob("test_*.py")):
            if not re.search(rf"\b{test.stem}\b", text):
                found.add(test, 1, f"no stage runs it: name it in tests/{stages}")
    for path in tree.files(["tests", "bench"], [".py"]):
        for name in re.findall(r"^ *(?:from|import) (test_\w+)", path.read_text(), re.M):
            found.add(path, 1, f"it imports {name}: move what they share into a module")
    found.end(f"{len(sources)} files")


main()
