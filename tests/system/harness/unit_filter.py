# SPDX-License-Identifier: BSD-2-Clause
"""The system call filters of the units of dht share and of a follower: the Python side of
filtered.c.

A filter is made from the unit's file. It has SystemCallFilter=, and the settings that systemd also
enforces with seccomp. The rest of the sandbox, such as its mounts, needs a booted system."""
import collections
import ctypes
import errno
import functools
import mmap
import os
import pathlib
import shutil
import socket
import stat
import struct
import subprocess
import unittest

UNITS = pathlib.Path(__file__).resolve().parents[3] / "systemd"
LOAD, AND, IF_EQUAL, RETURN = 0x20, 0x54, 0x15, 0x06  # instructions of classic BPF
ALLOW, FAIL = 0x7fff0000, 0x50000
ARGUMENTS, ALL = 16, 0xffffffff  # their offset in struct seccomp_data; a mask
MODE_ARGUMENTS = {"chmod": 1, "fchmod": 1, "fchmodat": 2, "fchmodat2": 2, "mkdir": 1, "mkdirat": 2,
                  "mknod": 1, "mknodat": 2, "creat": 1}


def settings(unit):
    """{name: [the value of each of its lines]}"""
    found = collections.defaultdict(list)
    for line in (UNITS / unit).read_text().splitlines():
        name, _, value = line.partition("=")
        found[name].append(value)
    return found


@functools.cache
def groups():
    """{"@group": [its calls and groups]}"""
    text = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True,
                          check=True).stdout
    blocks = ([line.strip() for line in block.splitlines() if "#" not in line]
              for block in text.split("\n\n"))
    return {block[0]: block[1:] for block in blocks if block}


def calls(names):
    return {call for name in names
            for call in (calls(groups()[name]) if name.startswith("@") else [name])}


def rules(unit):
    """Yields (call, errno or 0 to allow it, conditions). The first rule that matches decides. A
    condition is (argument, mask, value)."""
    if unit["RestrictSUIDSGID"] == ["yes"]:
        yield "openat2", errno.ENOSYS, []
        for bit in stat.S_ISUID, stat.S_ISGID:
            for call, mode in MODE_ARGUMENTS.items():
                yield call, errno.EPERM, [(mode, bit, bit)]
            for call, flags in ("open", 1), ("openat", 2):
                yield call, errno.EPERM, [(flags, os.O_CREAT, os.O_CREAT), (flags + 1, bit, bit)]
    if unit["RestrictNamespaces"] == ["yes"]:
        yield from (("clone3", errno.ENOSYS, []), ("setns", errno.EPERM, []),
                    ("unshare", errno.EPERM, []))
    if unit["MemoryDenyWriteExecute"] == ["yes"]:
        both = mmap.PROT_WRITE | mmap.PROT_EXEC
        yield "mmap", errno.EPERM, [(2, both, both)]
        yield "mprotect", errno.EPERM, [(2, mmap.PROT_EXEC, mmap.PROT_EXEC)]
    for line in unit["RestrictAddressFamilies"]:
        yield from (("socket", 0, [(0, ALL, getattr(socket, name))]) for name in line.split())
        yield "socket", errno.EAFNOSUPPORT, []
    allowed = calls(["@default"])
    for line in unit["SystemCallFilter"]:
        named = calls(line.lstrip("~").split())
        allowed = allowed - named if line.startswith("~") else allowed | named
    yield from ((call, 0, []) for call in sorted(allowed))


def compiled(unit):
    """The filter in hexadecimal, for a little-endian CPU."""
    number_of, code = ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_name, []
    for call, error, conditions in rules(unit):
        number = number_of(call.encode())
        if number < 0:  # this CPU has no such call
            continue
        rule = [(RETURN, 0, 0, FAIL | error if error else ALLOW)]
        for argument, mask, value in conditions:
            rule[:0] = [(LOAD, 0, 0, ARGUMENTS + 8 * argument), (AND, 0, 0, mask),
                        (IF_EQUAL, 0, len(rule), value)]
        code += [(LOAD, 0, 0, 0), (IF_EQUAL, 0, len(rule), number), *rule]
    code.append((RETURN, 0, 0, FAIL | getattr(errno, unit["SystemCallErrorNumber"][-1])))
    return b"".join(struct.pack("=HBBI", *one) for one in code).hex()


@functools.cache
def environment(build):
    """The variables that put the programs of this build folder under their filters."""
    library = build / "tests/system/harness/.libs/filtered.so"
    if not library.exists() or not shutil.which("systemd-analyze"):
        raise unittest.SkipTest("it needs systemd, and the filtered.so of 'make test-programs'")
    return {"LD_PRELOAD": str(library), "FILTER_SHARE": compiled(settings("dht-share.service.in")),
            "FILTER_FOLLOW": compiled(settings("00-sandbox.conf.in"))}


def added_to(variables, build):
    """These variables with those of the filters. Other preloaded libraries stay."""
    more = environment(build)
    return {**variables, **more,
            "LD_PRELOAD": f"{variables.get('LD_PRELOAD', '')} {more['LD_PRELOAD']}".strip()}
