# SPDX-License-Identifier: BSD-2-Clause
"""systemd accepts the installed units without a complaint, and the sandbox of dht.service is tight:
systemd-analyze scores its exposure. `make install` puts the programs and folders where the units
and README.md expect them."""
import os
import pathlib
import re
import subprocess
import tempfile

import tree

UNITS = ["dht.service", "dht-wait-online.service", "dht@one.service", "dht-follow@one.service"]
EXPOSURE = {"dht.service": 1.2, "dht@one.service": 1.2, "dht-follow@one.service": 3}
PROGRAMS = [("sbin", "dhtd"), ("bin", "dhtctl"), ("bin", "dht-share")]
# Targets that every system has. The units refer to them, and to nothing else that is missing.
TARGETS = ["sysinit", "basic", "shutdown", "multi-user", "network-online", "nss-lookup",
           "nss-user-lookup"]


def run(*command):
    # When make runs this test, the inner make must not inherit its job server and variables.
    env = {name: text for name, text in os.environ.items() if not re.match("M(AKE|FLAGS)", name)}
    return subprocess.run(command, text=True, timeout=120, stdin=subprocess.DEVNULL, env=env,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def make(*arguments):
    done = run("make", "-s", "-C", str(tree.BUILD), "--no-print-directory", *arguments)
    if done.returncode:
        print(done.stdout, end="")
        raise SystemExit(f"make {' '.join(arguments)} failed")
    return done.stdout.strip()


def variable(name):
    return make(f"--eval=print-it:;@echo '$({name})'", "print-it")


def source_of(unit):
    return "systemd/" + unit.replace("dht@one", "dht").replace("@one", "@") + ".in"


def install(root, found):
    """Installs the units below root, and puts a stand-in where each program belongs."""
    make("install-systemdsystemunitDATA", "install-followunitDATA", f"DESTDIR={root}")
    folder = variable("systemdsystemunitdir")
    for kind, program in PROGRAMS:
        if program not in variable(f"{kind}_PROGRAMS").split():
            found.add("systemd/dht.service.in", 1, f"{program} is not installed in {kind}dir")
        path = root / f"{variable(kind + 'dir')}/{program}".lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("#!/bin/sh\n")
        path.chmod(0o755)
    # systemd looks for units only in this folder, whatever the prefix is.
    below = root / "usr/lib/systemd/system"
    below.mkdir(parents=True, exist_ok=True)
    for unit in (root / folder.lstrip("/")).iterdir():
        unit.rename(below / unit.name)
    for target in TARGETS:
        (below / f"{target}.target").write_text("[Unit]\n")


def verify(root, found):
    done = run("systemd-analyze", "verify", "--man=no", f"--root={root}", *UNITS)
    for line in done.stdout.splitlines():
        unit = next((unit for unit in UNITS if unit in line), UNITS[0])
        found.add(source_of(unit), 1, line.replace(str(root), ""))
    if done.returncode and not done.stdout:
        found.add(source_of(UNITS[0]), 1, f"systemd-analyze verify gives {done.returncode}")


def score(root, unit, most, found):
    done = run("systemd-analyze", "security", "--offline=yes", "--no-pager", f"--root={root}",
               f"--threshold={round(most * 10)}", unit)
    match = re.search(r"exposure level for \S+: ([\d.]+)", done.stdout)
    if not match or done.returncode:
        found.add(source_of(unit), 1, f"its exposure is over {most}" if match else done.stdout)
    return match.group(1) if match else "?"


def check_folders(root, found):
    """Checks that the folders for drop-ins are installed and uninstalled with the configuration."""
    etc = root / f"{variable('sysconfdir')}/dht".lstrip("/")
    make("install-data-local", f"DESTDIR={root}")
    for name in ("dht.conf.d", "share.conf.d"):
        if not (etc / name).is_dir():
            found.add("Makefile.am", 1, f"make install does not make {name}")
    make("uninstall-local", f"DESTDIR={root}")
    if etc.exists():
        found.add("Makefile.am", 1, f"make uninstall leaves {sorted(etc.iterdir())}")


def main():
    tree.need("systemd-analyze")
    if not (tree.BUILD / "Makefile").exists():
        tree.skip("nothing is configured here")
    found = tree.Findings()
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        install(root, found)
        check_folders(root, found)
        verify(root, found)
        scores = [score(root, unit, most, found) for unit, most in EXPOSURE.items()]
    found.end(f"{len(UNITS)} units, exposure {' and '.join(scores)}")


main()
