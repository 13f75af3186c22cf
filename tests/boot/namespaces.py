# SPDX-License-Identifier: BSD-2-Clause
"""Machines that are network namespaces over one Debian with dht's packages. It is not booted, so
that ten of them cost little."""
import contextlib
import os
import pathlib
import subprocess

import artifacts
import days
import debian
import lab

HERE = pathlib.Path(__file__).resolve().parent


def hurry():
    """For preexec_fn: these machines share one machine's processors with other tests, and have to
    answer within 100 ms."""
    debian.die_with_parent()
    with contextlib.suppress(PermissionError):
        os.nice(-5)


class Site:
    """The Debian and its network. Programs that it starts end with it.

    purpose: which Debian it is (debian.py). more: further packages of dht."""

    def __init__(self, purpose, *more):
        self.stack = contextlib.ExitStack()
        self.bed = days.new_bed(self.stack.callback)
        self.system = lab.System(purpose=purpose)
        self.stack.callback(self.system.end)
        names = [f"/packages/{path.name}" for path in artifacts.debs(*more)]
        self.system.prepare("dpkg", "--install", *names, binds={artifacts.DEBS: "/packages"})

    def end(self):
        self.stack.close()

    def path(self, inside):
        return self.system.path_beside(inside)

    def put(self, text, inside):
        self.path(inside).parent.mkdir(parents=True, exist_ok=True)
        self.path(inside).write_text(text)

    def start(self, network, name, *command, env=None, stdin=subprocess.DEVNULL):
        """Starts a program, with its output in a log. It ends with the site."""
        with self.path(f"/srv/{name}.log").open("wb") as log:
            process = subprocess.Popen(
                self.system.line_beside(network, *command, env=env), stdin=stdin,
                stdout=log, stderr=subprocess.STDOUT, preexec_fn=hurry)
        self.stack.callback(process.wait, lab.PATIENCE)
        self.stack.callback(process.kill)
        return process

    def run(self, network, *command, check=True, env=None, seconds=lab.PATIENCE):
        run = subprocess.run(
            self.system.line_beside(network, *command, env=env), text=True, timeout=seconds,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            preexec_fn=hurry)
        assert not check or run.returncode == 0, f"{command}: {run.returncode}\n{run.stdout}"
        return run

    def wait_for_port(self, network, address, port):
        def answers():
            with lab.socket_in(network) as one:
                return one.connect_ex((address, port)) == 0
        lab.wait_for(answers, f"{address}:{port}")
