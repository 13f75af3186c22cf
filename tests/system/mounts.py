# SPDX-License-Identifier: BSD-2-Clause
"""Mounts in a namespace that ends with the test's process. Only root can make one."""
import ctypes
import os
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
