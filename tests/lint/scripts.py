# SPDX-License-Identifier: BSD-2-Clause
"""Shell scripts pass shellcheck, Python files pyflakes, and the typed ones mypy."""
import re
import subprocess

import tree

TOP = ["bootstrap", "check", "demo", "package", ".ci/release", ".ci/run", ".ci/setup",
       ".ci/compiler", "completions/dht"]
FOLDERS = ["src", "tests", "bench", "debian", "container", "examples", "man", "python",
           "archive", "systemd"]
TYPED = ["python/dht", "examples/keep.py", "bench/client.py", "bench/failover.py",
         "bench/rollout.py", "bench/links.py", "bench/torrent_peer.py", "bench/wear.py",
         "bench/interfaces.py", "man/make_site.py", "man/website", "tests/lint/site_markup.py"]


def shell_scripts():
    paths = [tree.SRC / name for name in TOP if (tree.SRC / name).exists()]
    for path in tree.files(FOLDERS, [""]):
        with path.open("rb") as file:
            first = file.readline(80)
        if path.suffix == ".sh" or re.match(rb"#!.*/(env )?(ba|da)?sh\b", first):
            paths.append(path)
    return paths


def lint(command, paths, found):
    """Runs a linter that prints FILE:LINE:COLUMN: TEXT. Returns why it cannot run, or None."""
    reason = tree.why_not(command[0])
    if reason:
        return reason
    run = subprocess.run([*command, *map(str, paths)], text=True, cwd=tree.SRC,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    rows = re.findall(r"^(.+?):(\d+):\d+: (.*)", run.stdout, re.M)
    for row in rows:
        found.add(*row)
    if run.returncode and not rows:
        found.add("tests/lint/scripts.py", 1, f"{command[0]} failed: {run.stdout}")
    return None


def main():
    found = tree.Findings()
    shells, pythons = shell_scripts(), tree.files(FOLDERS, [".py"])
    reasons = [lint(["shellcheck", "--format=gcc", "--severity=style"], shells, found),
               lint(["pyflakes3"], pythons, found),
               lint(["mypy", "--show-column-numbers", f"--cache-dir={tree.BUILD}/.mypy_cache"],
                    TYPED, found)]
    if any(reasons) and not found.count:
        tree.skip("; ".join(filter(None, reasons)))
    found.end(f"{len(shells)} shell scripts, {len(pythons)} Python files")


main()
