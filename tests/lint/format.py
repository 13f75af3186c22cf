# SPDX-License-Identifier: BSD-2-Clause
"""The C code is formatted as .clang-format says."""
import re
import subprocess

import tree


def main():
    tree.need_linter("clang-format-22")
    found = tree.Findings()
    paths = tree.files(["src", "tests", "bench"], [".c", ".h"])
    run = subprocess.run(["clang-format-22", "--dry-run", "-Werror", "--ferror-limit=3",
                          f"--style=file:{tree.SRC}/.clang-format"] + [str(p) for p in paths],
                         text=True, stderr=subprocess.PIPE)
    rows = re.findall(r"^(.+?):(\d+):\d+: (?:error|warning): (.*)", run.stderr, re.M)
    for row in dict.fromkeys(rows):
        found.add(*row)
    if run.returncode and not found.count:
        print(run.stderr)
        found.add(".clang-format", 1, "clang-format failed")
    found.end(f"{len(paths)} files")


main()
