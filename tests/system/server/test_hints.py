# SPDX-License-Identifier: BSD-2-Clause
"""Messages that suggest a command, or send somebody to the log: the test does as they say.

The server runs as the user _dht, which exists only in a mount namespace of the test's own.
"""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import lab
import raw

ID = 64999
COMMAND = re.compile(r"(?:chgrp|chown|chmod) .*$", re.M)
SECRETS = {
    "cluster.key": ({"cluster": {"key_file": "cluster.key"}}, "01" * 32 + "\n"),
    "password": ({"password_file": "password"}, "sesame\n"),
    "clients.keys": ({"clients": {"keys_file": "clients.keys"}}, "builder " + "02" * 32 + "\n"),
    "dht.conf": ({"password": "sesame"}, None),
}


class Commands(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0 or subprocess.run(["unshare", "-m", "true"], check=False).returncode:
            self.skipTest("only root can be another user in a mount namespace")
        self.top = self.folder_of(tempfile.mkdtemp(prefix="dht-hints-"))
        self.addCleanup(shutil.rmtree, self.top)
        (self.top / "passwd").write_text(f"root:x:0:0::/:/bin/sh\n_dht:x:{ID}:{ID}::/:/bin/sh\n")
        (self.top / "group").write_text(f"root:x:0:\n_dht:x:{ID}:\n")
        shutil.copy(lab.DHTD, self.top / "dhtd")
        self.etc = self.folder_of(self.top / "it's my $etc")
        self.run_in = self.folder_of(self.top / "run")
        os.chown(self.run_in, ID, ID)

    @staticmethod
    def folder_of(path):
        path = pathlib.Path(path)
        path.mkdir(exist_ok=True)
        path.chmod(0o755)
        return path

    def machine(self, *words, service=False, read_only=False):
        """A command line for root on that machine, or for the service."""
        script = 'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/group" /etc/group'
        if read_only:
            script += ' && mount --bind "$0"/it* "$0"/it* && mount -o remount,bind,ro "$0"/it*'
        user = ["env", "INVOCATION_ID=1", "setpriv", "--pdeathsig=KILL", f"--reuid={ID}",
                f"--regid={ID}", "--clear-groups"] if service else []
        return ["unshare", "-m", "sh", "-c", script + ' && exec "$@"', self.top, *user, *words]

    def run_there(self, *words, **how):
        return subprocess.run(self.machine(*words, **how), capture_output=True, text=True,
                              env=lab.clean_environment(), timeout=lab.PATIENCE, check=False)

    def check(self, **how):
        return self.run_there(self.top / "dhtd", "-c", self.etc / "dht.conf", "--check", **how)

    def type_command(self, message):
        run = self.run_there("sh", "-c", COMMAND.search(message).group())
        self.assertEqual(run.returncode, 0, (message, run.stderr))

    def configure(self, name, mode):
        """A configuration whose one secret is in a file of root's with this mode."""
        settings, text = SECRETS[name]
        for file in self.etc.iterdir():
            file.unlink()
        (self.etc / "dht.conf").write_text(lab.config_text(lab.merged(settings, {
            "listen": {"address": lab.address(), "workers": 1},
            "storage": {"path": str(self.run_in)},
            "control": {"socket": str(self.run_in / "control")}})))
        (self.etc / "dht.conf").chmod(0o644)
        if text:
            (self.etc / name).write_text(text)
        (self.etc / name).chmod(mode)

    def is_protected(self, name):
        run = self.check(service=True)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertEqual((self.etc / name).stat().st_mode & 0o027, 0)

    def test_a_secret_with_the_wrong_mode(self):
        for name in SECRETS:
            for mode, service in (0o644, False), (0o666, True), (0o600, True):
                with self.subTest(name=name, mode=oct(mode), service=service):
                    self.configure(name, mode)
                    self.type_command(self.check(service=service).stderr)
                    self.is_protected(name)

    def test_a_closed_folder_that_is_not_dhts_gets_no_command(self):
        self.configure("password", 0o640)
        os.chown(self.etc / "password", 0, ID)
        self.etc.chmod(0o700)
        said = self.check(service=True).stderr
        self.assertIn(f"cannot get past {self.etc}: move the file", said)
        self.assertNotRegex(said, COMMAND)

    def test_the_service_does_not_deny_a_file_that_its_sandbox_may_hide(self):
        for name in "cluster.key", "password":
            self.configure(name, 0o640)
            (self.etc / name).unlink()
            (self.etc / name).symlink_to("/var/tmp/dht-none/key")
            self.assertRegex(self.check().stderr, "No such file|there is no")
            self.assertIn("sandbox hides it: move the file", self.check(service=True).stderr)

    def start(self, **how):
        server = subprocess.Popen(
            self.machine(self.top / "dhtd", "-c", self.etc / "dht.conf", service=True, **how),
            stderr=subprocess.DEVNULL, env=lab.clean_environment())
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.assertEqual(self.ctl("wait", "-t", f"{lab.PATIENCE}s").returncode, 0)
        return server

    def ctl(self, *words):
        return self.run_there(lab.DHTCTL, "-s", self.run_in / "control", *words)

    def test_the_service_refuses_an_open_secret(self):
        """The unit's read-only /etc looks like a container's mount of secrets."""
        for name in SECRETS:
            with self.subTest(name=name):
                self.configure(name, 0o644)
                refused = self.check(service=True, read_only=True)
                self.assertEqual(refused.returncode, 78, refused.stderr)
                self.type_command(refused.stderr)
                server = self.start(read_only=True)
                (self.etc / name).chmod(0o644)
                status = self.ctl("status")
                self.assertEqual(status.returncode, 8, status.stdout)
                self.type_command(status.stdout)
                again = self.ctl("status")
                self.assertIn(again.returncode, (0, 8), again.stderr)
                self.assertNotRegex(again.stdout, COMMAND)
                lab.wait_for(lambda: self.ctl("status").returncode == 0, "the server is healthy")
                server.terminate()
                server.wait()
                self.is_protected(name)

    def test_saving_keys_into_an_open_file(self):
        self.configure("cluster.key", 0o640)
        os.chown(self.etc / "cluster.key", 0, ID)
        self.start(read_only=True)
        (self.etc / "cluster.key").chmod(0o644)
        self.type_command(self.ctl("keys", "save").stderr)
        self.assertEqual(self.ctl("keys", "save").returncode, 0)
        self.is_protected("cluster.key")

    def test_a_password_of_the_client(self):
        file = self.etc / "password"
        file.write_text("sesame\n")
        file.chmod(0o644)
        words = (lab.DHT, "-S", lab.address(), "--tries", "1", "exit", "--password-file", file)
        self.type_command(self.run_there(*words).stderr)
        self.assertNotIn("others can read", self.run_there(*words).stderr)


class Log(unittest.TestCase):
    def test_each_refused_exit_has_a_line(self):
        cases = (
            ({"password": "sesame"}, "EXIT with a wrong password from 127"),
            ({}, r"EXIT from 127\S+ refused: no password is set"),
            ({"password": "wrong", "clients": {"trusted": ["192.0.2.0/24"]}},
             r"EXIT from 127\S+ refused: the address is not in clients.trusted"),
        )
        for settings, line in cases:
            server = lab.Server(settings)
            self.addCleanup(server.end)
            with lab.Client(server.address) as client:
                client.send(raw.msg(raw.EXIT, b"wrong"))
            server.wait_line(line)
            self.assertIsNone(server.process.poll())


if __name__ == "__main__":
    lab.main()
