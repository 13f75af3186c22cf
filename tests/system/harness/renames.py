# SPDX-License-Identifier: BSD-2-Clause
"""Stops a program at one of its renames or other calls, or makes that fail, with faulty.c."""
import contextlib
import ctypes
import mmap
import os
import pathlib
import signal
import subprocess
import tempfile

import faulty
import lab


@contextlib.contextmanager
def hitting(folder, number, error=0, kind=faulty.RENAME, broken=None):
    """Yields the variables for a program, and the rule, whose `hits` is set once it has come to
    this call in the folder. The call fails with `error`, or else hangs. broken: other kinds of
    calls → the error with which they always fail. The rule's `siblings` are those of all kinds."""
    with tempfile.NamedTemporaryFile() as file:
        file.truncate(ctypes.sizeof(faulty.Control))
        rules = faulty.Control.from_buffer(mmap.mmap(file.fileno(), 0)).rules
        for other, code in (broken or {}).items():
            rules[other] = faulty.Rule(first=1, count=faulty.ALWAYS, error=code)
        rule = rules[kind]
        rule.siblings = rules
        rule.first, rule.count, rule.error = number, 1, error
        rule.delay_ms = 0 if error else faulty.HANGS
        yield faulty.preloaded(FAULTY_FOLDER=str(folder), FAULTY_CONTROL=file.name), rule


def crash(process):
    """Kills a process that hangs in a call, and first the child that would finish its work."""
    children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
    for child in children.read_text().split():
        os.kill(int(child), signal.SIGKILL)
    process.kill()


def kill_at(number, folder, command, environment):
    """Runs a command, and crashes it just before this rename. Returns False if it has fewer."""
    with hitting(folder, number) as (variables, rule):
        with subprocess.Popen(list(map(str, command)), env={**environment, **variables}, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE) as process:
            try:
                lab.wait_for(lambda: rule.hits or process.poll() is not None, f"rename {number}")
                if rule.hits:
                    crash(process)
            finally:
                process.kill()
            assert rule.hits or process.wait() == 0, process.stderr.read()
        return rule.hits > 0
