# SPDX-License-Identifier: BSD-2-Clause
"""Mounts in a namespace that ends with the test's process. Only root can make one."""
import ctypes
import os
import re
import shutil
import subprocess
import tempfile
import unittest

NEWNS, NEWUTS = 0x20000, 0x4000000
PRIVATE, RECURSIVE, REMOUNT, READ_ONLY, BIND = 1 << 18, 1 << 14, 32, 1, 4096

libc = ctypes.CDLL(None, use_errno=True)


def mount(what, where, kind, flags=0, options=""):
    done = libc.mount(what.encode(), str(where).encode(), kind.encode(), flags, options.encode())
    if done != 0:
        raise OSError(ctypes.get_errno(), f"mount {where}")


def unmount(where):
    if libc.umount2(str(where).encode(), 2) != 0:
        raise OSError(ctypes.get_errno(), f"umount {where}")


def own_mounts(also=0):
    """From now on only this process and its children see what it mounts. also: the flags of further
    namespaces to enter. Raises SkipTest where that is not possible."""
    if os.geteuid() != 0 or libc.unshare(NEWNS | also) != 0:
        raise unittest.SkipTest("cannot mount: no namespace of its own")
    mount("none", "/", "none", PRIVATE | RECURSIVE)


def need_mount_roots():
    """Raises SkipTest if statx() does not say what is a mount point."""
    if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (5, 8):
        raise unittest.SkipTest("it needs Linux 5.8")


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def image(test, kind, size):
    """Returns a file with a new file system, in the test's folder. Skips the test if it cannot."""
    own_mounts()
    if not shutil.which(f"mkfs.{kind}") or not os.path.exists("/dev/loop-control"):
        test.skipTest(f"there is no mkfs.{kind}, or no loop device")
    descriptor, path = tempfile.mkstemp(".img", dir=test.folder)
    os.close(descriptor)
    run("truncate", "-s", size, path)
    # On a small ext4, inodes would have no room for nanoseconds.
    run(f"mkfs.{kind}", *(("-I", "256") if kind == "ext4" else ()), path)
    return path


def attach(test, path, folder):
    """Mounts an image until the end of the test. Skips the test if the kernel cannot."""
    folder.mkdir(parents=True, exist_ok=True)
    try:
        run("mount", "-o", "loop", path, folder)
    except subprocess.CalledProcessError as error:
        test.skipTest(f"cannot mount: {error.stderr}")
    test.addCleanup(lambda: os.path.ismount(folder) and unmount(folder))
