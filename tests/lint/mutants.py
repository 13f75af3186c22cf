# SPDX-License-Identifier: BSD-2-Clause
"""Each planted bug of tests/sim/mutants.list still applies to the sources, and the result compiles.

No normal build has these bugs. Without this check, only the stage `mutants` would notice that a
change has left one behind."""
import pathlib
import re
import subprocess
import sys
import tempfile

import tree

sys.dont_write_bytecode = True
sys.path.insert(0, str(tree.SRC / "tests/sim"))
import plant


def compiler_errors(planted):
    """Compiles the changed files in a copy of the sources. Returns the errors, each as (file,
    message)."""
    compiler = subprocess.check_output([tree.SRC / ".ci/compiler"], text=True).split()
    with tempfile.TemporaryDirectory() as folder:
        plant.write_copy(pathlib.Path(folder), planted)
        includes = [f"-I{path.relative_to(tree.SRC)}" for path in tree.include_path()]
        run = subprocess.run(
            [*compiler, "-fsyntax-only", "-std=gnu23", "-D_GNU_SOURCE", *includes,
             "-Werror=implicit-function-declaration", "-include", plant.HEADER, *planted],
            cwd=folder, text=True, stderr=subprocess.PIPE, check=False)
    errors = set(re.findall(r"^(\S+?):\d+:\d+: .*?error: (.*)", run.stderr, re.M))
    if run.returncode and not errors:
        return [("the copy", run.stderr)]
    return sorted(errors)


def main():
    found = tree.Findings()
    bugs = plant.read_bugs()
    planted, errors = plant.apply(bugs)
    for line, reason in errors:
        found.add(plant.LIST, line, reason)
    for file, message in compiler_errors(planted):
        lines = [one.line for bug in bugs for one in bug.replacements if one.file == file]
        found.add(plant.LIST, max(lines, default=1),
                  f"with the bugs of the lines {lines}, {file} does not compile: {message}")
    found.end(f"{len(bugs)} bugs")


main()
