# SPDX-License-Identifier: BSD-2-Clause
"""Finds the packages and the archive that a test installs, also those of earlier releases."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import lab

DEBS = pathlib.Path(os.environ.get("DHT_DEBS") or "/nonexistent")
PACKAGES = ("dht", "dht-client", "libdht0", "libdht-dev")
OLD_DEBS = pathlib.Path(os.environ.get("DHT_OLD_DEBS") or "/nonexistent")
RUNTIME_PACKAGES = ("dht", "dht-client", "dht-share", "libdht0")
# Debian's rpm does not know what apt has installed.
RPM = "rpm --nodeps"


def debs(*more):
    """The packages' files: the newest of each package. more: further packages."""
    found = {}
    for path in sorted(DEBS.glob("*.deb"), key=lambda path: path.stat().st_mtime):
        found[path.name.split("_")[0]] = path
    return [found[name] for name in (*PACKAGES, *more) if name in found]


def files(machine):
    """All paths in places where a package may leave something."""
    text = machine.run("find", "/etc", "/usr", "/var/lib", "/run", "/var/cache", "/opt",
                       "-xdev", "-path", "/run/systemd", "-prune", "-o", "-print").stdout
    return set(text.splitlines())


def left_behind(machine, before):
    """The files that are there and were not before, without those that Debian itself makes."""
    known = re.compile(r"/(var/lib/dpkg|var/lib/apt|var/lib/systemd|var/cache/(apt|debconf|"
                       r"man|ldconfig)|etc/(passwd|group|shadow|gshadow|subuid|subgid)-?$|"
                       r"run/(user|systemd|sudo|udev|lock|utmp|log|dbus)|etc/ld\.so)")
    return {path for path in files(machine) - before if not known.match(path)}


def member_debs():
    return [path for path in debs("dht-share")
            if path.name.split("_")[0] in ("dht-client", "dht-share", "libdht0")]


def chosen(paths):
    return [path for path in paths if path.name.split("_")[0] in RUNTIME_PACKAGES]


def old_debs(version):
    return chosen(OLD_DEBS.glob(f"*_{version}_*.deb"))


def debs_in(folder, version="*"):
    return [path for name in RUNTIME_PACKAGES for path in folder.glob(f"{name}_{version}_*.deb")]


def archive(folder=DEBS):
    path, = folder.glob("dht-*.tar.gz")
    return path


def here(*command, seconds=lab.BOOT, **more):
    """Runs a command on this machine, and returns all that it prints."""
    run = subprocess.run(list(map(str, command)), text=True, stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, timeout=seconds, **more)
    assert run.returncode == 0, f"{command} ended with {run.returncode}:\n{run.stdout}"
    return run.stdout


def scratch(add_cleanup):
    folder = pathlib.Path(tempfile.mkdtemp(prefix="dht-package-"))
    add_cleanup(shutil.rmtree, folder)
    return folder


def make_archive(source, debs, folder):
    folder.mkdir()
    for path in debs:
        shutil.copy(path, folder)
    here(source / "archive/make", folder, folder)
    return archive(folder)
