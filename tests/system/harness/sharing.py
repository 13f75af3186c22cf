# SPDX-License-Identifier: BSD-2-Clause
"""Runs dht share on one machine, which is a network namespace."""
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import unittest

import lab
import network

ADDRESS, NETWORK, PLACE = "192.0.2.7", "192.0.2.0/24", "192.0.2.7:8480"


class Sharer:
    """One running `dht share`."""

    def __init__(self, space, *arguments, home, **env):
        self.out, self.err = (tempfile.TemporaryFile("w+") for _ in range(2))
        self.process = subprocess.Popen(
            [*space.starter, str(lab.DHT), "share", *map(str, arguments)], stdout=self.out,
            stderr=self.err, stdin=subprocess.DEVNULL,
            env=lab.clean_environment(HOME=str(home), **env))

    @staticmethod
    def _text(file):
        return os.pread(file.fileno(), 1 << 20, 0).decode()

    def says(self, text, seconds=lab.PATIENCE):
        """Waits until this is on standard output or error."""
        with contextlib.suppress(AssertionError):  # the next one shows what it has printed
            lab.wait_for(lambda: text in self._text(self.out) + self._text(self.err) or
                         self.process.poll() is not None, f"'{text}'", seconds)
        found = self._text(self.out) + self._text(self.err)
        assert text in found, f"no '{text}' in: {found}"
        return found

    def stop(self, number=signal.SIGTERM):
        """Ends it, and returns (exit status, output, errors)."""
        if self.process.poll() is None:
            self.process.send_signal(number)
        status = self.process.wait(lab.PATIENCE)
        result = status, self._text(self.out), self._text(self.err)
        self.out.close()
        self.err.close()
        return result


class ShareTest(unittest.TestCase):
    """A machine of its own, with a folder of two files."""

    def setUp(self):
        if os.geteuid() != 0:
            raise unittest.SkipTest("network namespaces are made by root")
        self.space = network.Space()
        self.addCleanup(self.space.end)
        self.space.add(f"{ADDRESS}/24", "lo")
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)
        self.folder = self.home / "shared"
        self.folder.mkdir()
        for name in ("one", "two"):
            (self.folder / name).write_text(name)

    def serve(self, **more):
        server = lab.Server({"listen": {"address": ADDRESS, "client_addresses": ["127.0.0.1"]},
                             **more}, starter=self.space.starter)
        self.addCleanup(server.end)
        return server

    def share(self, *arguments, **env):
        sharer = Sharer(self.space, *arguments, home=self.home, **env)
        self.addCleanup(lambda: sharer.process.poll() is None and sharer.stop())
        return sharer

    def providers(self, path):
        run = subprocess.run([*self.space.starter, str(lab.DHT), "get", "--file", str(path)],
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                             env=lab.clean_environment(), timeout=lab.PATIENCE, check=False)
        self.assertIn(run.returncode, (0, 5), run.stderr)
        return run.stdout.split()

    def get(self, path):
        """What a program of this machine gets."""
        with self.space.socket(socket.AF_INET, socket.SOCK_STREAM) as client:
            client.connect(("127.0.0.1", 8480))
            client.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            return b"".join(iter(lambda: client.recv(4096), b""))

    def refuses(self, status, say, *arguments):
        """It must end by itself with this status, and say why."""
        sharer = self.share(*arguments)
        sharer.process.wait(lab.PATIENCE)
        found = sharer.stop()
        self.assertEqual(found[:2], (status, ""), found)
        self.assertIn(say, found[2])
