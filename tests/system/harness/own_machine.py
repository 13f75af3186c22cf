# SPDX-License-Identifier: BSD-2-Clause
"""Gives a test an /etc/dht of its own, for the commands that set a machine up."""
import os
import pathlib
import re
import subprocess
import unittest

import lab
import mounts
import nemesis

_why_not = None


def run(*command):
    subprocess.run([*map(str, command)], check=True, capture_output=True)


def settings_folder():
    """Where this build looks for dht.conf."""
    text = subprocess.run([lab.DHTD, "--help"], text=True, capture_output=True).stdout
    return pathlib.Path(re.search(r"(/\S*/dht)/dht\.conf", text)[1])


class OwnEtc(lab.FolderTest):
    """Each test has its own /run, /etc with the group _dht, and an empty folder for dht.conf."""

    def mount(self, where, *options):
        run("mount", *options, "none", where)
        self.addCleanup(run, "umount", "-l", where)

    def setUp(self):
        super().setUp()
        self.etc = settings_folder()
        self.mount("/run", "-t", "tmpfs")
        for name in ("systemd/system", "dht", "state", "bin"):
            os.makedirs(f"/run/{name}")
        above = next(folder for folder in self.etc.parents if folder.exists())
        for n, folder in enumerate(sorted({"/etc", str(above)})):
            os.mkdir(f"/run/upper{n}")
            os.mkdir(f"/run/work{n}")
            try:
                self.mount(folder, "-t", "overlay", "-o",
                           f"lowerdir={folder},upperdir=/run/upper{n},workdir=/run/work{n}")
            except subprocess.CalledProcessError:
                self.skipTest("there is no overlay file system here")
        self.etc.mkdir(parents=True, exist_ok=True)
        self.mount(self.etc, "-t", "tmpfs", "-o", "mode=755")
        run("groupadd", "--force", "--system", "_dht")


def enter():
    """Gives this process a network and mounts of its own, if it can."""
    global _why_not
    try:
        _why_not = nemesis.enter() or mounts.own_mounts()
    except unittest.SkipTest as reason:
        _why_not = str(reason)


def need_machine():
    """Skips the case if enter() has failed."""
    if _why_not:
        raise unittest.SkipTest(_why_not)
