# SPDX-License-Identifier: BSD-2-Clause
"""What a person sees of dht, dhtctl and dhtd on a terminal of 80 columns."""
import contextlib
import fcntl
import hashlib
import os
import pty
import re
import select
import shlex
import socket
import struct
import subprocess
import termios

import fleet
import lab

PROGRAMS = {"dht": lab.DHT, "dhtctl": lab.DHTCTL, "dhtd": lab.DHTD}


class Terminal:
    """A program whose three streams are a terminal."""

    def __init__(self, test, *command):
        self.master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        self.process = subprocess.Popen(list(map(str, command)), stdin=slave, stdout=slave,
                                        stderr=slave, env=lab.clean_environment(TERM="xterm"))
        os.close(slave)
        self.bytes = b""
        test.addCleanup(os.close, self.master)
        test.addCleanup(self.end)

    def read(self, until=None):
        """All text so far, without colours: up to the program's end, or until it has a pattern."""
        while True:
            text = re.sub(r"\x1b\[[\d;]*[mK]", "", self.bytes.decode()).replace("\r\n", "\n")
            if until and re.search(until, text):
                return text
            assert select.select([self.master], [], [], lab.PATIENCE)[0], text
            try:
                self.bytes += os.read(self.master, 65536)
            except OSError:
                assert not until, text
                return text

    def table(self):
        """Without progress bars, waits and the line about the server."""
        return re.sub(r"(?m)^(.*\r|\w+: waiting .*\n|server .* tr(y|ies)\n)", "", self.read())

    def end(self):
        self.process.kill()
        self.process.wait()


def commands_of(program):
    text = lab._run(PROGRAMS[program], ["--help"]).stdout
    return [name for line in text.splitlines() for column in (line, line[38:])
            for name in re.findall(r"^  ([a-z][a-z-]*) +\S", column)]


class Words(lab.FolderTest):
    def test_each_help_has_an_example_that_parses(self):
        for name in ("dht", "dhtctl"):
            for command in ("", *commands_of(name)):
                run = lab._run(PROGRAMS[name], ["help", *command.split()])
                example = re.search(rf"(?m)^Example: .*?\b{name} ([^|&>\n]*{command}[^|&>\n]*)",
                                    run.stdout)
                self.assertTrue(example, (name, command, run))
                words = shlex.split(example.group(1))
                self.assertIn(command, ["", *words])
                again = lab._run(PROGRAMS[name], [*words, "--help"])
                self.assertEqual((again.returncode, again.stderr), (0, ""))
                if command:
                    self.assertEqual(again.stdout, run.stdout)
        self.assertIn("\nExample: dhtd ", lab._run(lab.DHTD, ["-h"]).stdout)

    def test_a_command_of_the_other_tool_leads_there(self):
        for name, other in (("dht", "dhtctl"), ("dhtctl", "dht")):
            for command in set(commands_of(other)) - set(commands_of(name)):
                run = lab._run(PROGRAMS[name], [command, "--its-option"])
                self.assertEqual(run.returncode, 2)
                self.assertTrue(run.stderr.endswith(f" {other} {command}\n"), run.stderr)

    def test_slips_get_a_hint_that_fits(self):
        (self.folder / "file").touch()
        for line, hint in (("dht GET aa", "'get'"), ("dht help gte", "'get'"),
                           ("dht put 192.0.2.7 aa", "--ip"), ("dht put [::1]:80 aa", "--port"),
                           (f"dht put {self.folder}", "a folder: --dir"),
                           (f"dht get {self.folder}/file", "a file: --file"),
                           ("dht get -", "--stdin"), ("dhtctl restart", "systemctl restart dht"),
                           ("dhtd status", "dhtctl"),
                           ("dhtd -V", f"dhtd {lab.dht('--version').stdout.split()[1]}\n")):
            name, *words = line.split()
            run = lab._run(PROGRAMS[name], words)
            self.assertIn(hint, run.stdout + run.stderr, line)

    def test_a_lock_that_is_not_there_is_not_to_be_removed(self):
        if os.geteuid() != 0:
            self.skipTest("only root can be another user")
        self.folder.chmod(0o755)
        conf = self.folder / "dht.conf"
        conf.write_text(lab.config_text({"listen": {"address": lab.address()},
                                         "storage": {"mode": "off"}}))
        run = lab._run(lab.DHTD, ["-c", conf, "--control", self.folder / "control"], user="nobody")
        self.assertIn("a folder of your own with --control", run.stderr)
        self.assertNotIn("remove", run.stderr)


class Screen(lab.FolderTest):
    def dht(self, *arguments, server=None):
        return Terminal(self, lab.DHT, "-S", server or self.server.address, *arguments)

    def test_one_hash_stays_whole(self):
        digest = hashlib.sha256(b"whole").hexdigest()
        self.assertEqual(self.dht("put", digest, "--ip", "192.0.2.7", "--port", "8000").table(),
                         f"HASH      {digest}\nSTATUS    stored\nPROVIDER  192.0.2.7:8000\n")

    def test_several_files_have_their_names(self):
        paths = [self.folder / name for name in ("here", "long-" * 20 + "name", "lost\x1b[2J")]
        for path in paths:
            path.write_text(path.name)
        where = ("--ip", "192.0.2.7", "--port", "8000")
        for sources in (("--dir", self.folder), [word for p in paths for word in ("-f", p)]):
            rows = self.dht("put", *sources, *where).table().splitlines()
            self.assertEqual(rows[0].split(), ["HASH", "STATUS", "PROVIDER", "FILE"])
            self.assertEqual([row[-4:] for row in rows[1:]], ["here", "name", "?[2J"])
            self.assertLessEqual(max(map(len, rows)), 80)
        lab.dht("-S", self.server.address, "drop", "-f", paths[2], *where)
        rows = self.dht("get", "--dir", self.folder).table().splitlines()
        self.assertRegex(rows[1], r"^\w{12}\.\.\.  192.0.2.7:8000 .*/here$")
        self.assertRegex(rows[3], r"^\w{12}\.\.\.  - +- .*/lost")
        self.assertLessEqual(max(map(len, rows)), 80)

    def test_progress_counts_bytes(self):
        with (self.folder / "large").open("w") as file:
            file.truncate(200 << 30)
        for command in ("put", "hash"):
            terminal = self.dht(command, "--dir", self.folder)
            terminal.read(r"(?s)  ([\d.]+ \w*B)/200.0 GiB.*  (?!\1)[\d.]+ \w*B/200.0 GiB")
            terminal.end()

    def test_a_command_that_waits_says_for_what(self):
        with contextlib.closing(socket.socket(type=socket.SOCK_DGRAM)) as silent, \
                contextlib.closing(socket.socket(socket.AF_UNIX)) as stuck:
            address, control = lab.address(), self.folder / "control"
            silent.bind((address, lab.PORT))
            stuck.bind(str(control))
            stuck.listen()
            waits = [(self.dht("--tries", "100", *words, server=address),
                      f"for an answer from {address}")
                     for words in (["get", "aa"], ["put", "aa"], ["drop", "aa"], ["ping"])]
            waits += [(self.dht("want", "abcd"), "until somebody has the hash"),
                      (self.dht("put", "--stdin"), "for hashes on standard input"),
                      (self.dht("put", "aa", "--keep"), "to renew"),
                      (Terminal(self, lab.DHTCTL, "-s", control, "status"), "for an answer from"),
                      (Terminal(self, lab.DHTCTL, "-s", self.folder / "no", "wait"), "for dhtd at")]
            for terminal, what in waits:
                self.assertEqual(terminal.read(f": waiting {what}").count(what), 1)


class Cluster(fleet.FleetTest):
    def test_the_tables_of_dhtctl_fit(self):
        server, digest = self.fleet(3).servers[0], hashlib.sha256(b"fit").hexdigest()
        lab.dht("-S", server.address, "put", digest, "--ip", "2001:db8:1:2:3:4:5:6", "--port", "80")
        for words in ("status", "peers", "partitions", "stats", "config", "keys",
                      f"lookup {digest}", f"explain {digest}"):
            text = Terminal(self, lab.DHTCTL, "-s", server.folder / "control",
                            *words.split()).table()
            lines = [line for line in text.splitlines() if not line.startswith("dhtctl: ")]
            self.assertGreater(len(lines), 1, words)
            self.assertLessEqual(max(map(len, lines)), 80, text)


if __name__ == "__main__":
    lab.main()
