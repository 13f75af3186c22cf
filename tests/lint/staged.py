# SPDX-License-Identifier: BSD-2-Clause
"""Each system test and each booted test belongs to a stage of ./check, and nothing imports it."""
import re

import tree


def main():
    found = tree.Findings()
    count = 0
    for folder, stages in (("system", "system/local.mk"), ("boot", "stages*.sh")):
        text = "".join(path.read_text() for path in (tree.SRC / "tests").glob(stages))
        for test in sorted((tree.SRC / "tests" / folder).rglob("test_*.py")):
            count += 1
            if not re.search(rf"\b{test.stem}\b", text):
                found.add(test, 1, f"no stage runs it: name it in tests/{stages}")
    for path in tree.files(["tests", "bench"], [".py"]):
        for name in re.findall(r"^ *(?:from|import) (test_\w+)", path.read_text(), re.M):
            found.add(path, 1, f"it imports {name}: move what they share into a module")
    found.end(f"{count} files of tests")


main()
