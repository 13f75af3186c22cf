# SPDX-License-Identifier: BSD-2-Clause
"""Types command lines and a tab into bash, zsh and fish on a terminal, and checks the result."""
import contextlib
import os
import pathlib
import select
import shutil
import subprocess
import tempfile
import unittest

import lab

SCRIPTS = lab.TOP / "completions"
# What is typed before the tab, and the last argument afterwards.
CASES = {
    "dht pi": "ping",
    "dht -S host:8470 --output=json pi": "ping",
    "dht -p '' help fet": "fetch",
    "dht --output=j": "--output=json",
    "dht -p la": "lab",
    "dht -p a:": "a:b",
    "dht -p x": "x$(touch ran)",
    "dht wrong --ver": "--ver",
    "dht '' pi": "pi",
    "dht get '$(touch ran)' --one": "--one-line",
    "dht get tw": "tw",
    "dht hash tw": "two words",
    "dht hash two\\ w": "two words",
    "dht hash \"it'": "it's",
    "dht hash -- --o": "--odd",
    "dht put --file=tw": "--file=two words",
    "dht put --dir=f": "--dir=folder",
    "dht fetch -o tw": "two words",
    "dht mac": "machines",
    "dht machines --nei": "--neighbours",
    "dht follow --run 'a b' channel f": "folder",
    "dht share --encryption r": "require",
    "dht mirror st": "status",
    "dht get ./tw": "./two words",
    "dht wrong tw": "two words",
    "dht follow --run tw": "two words",
    "dhtctl log-level d": "debug",
    "dhtctl keys sa": "save",
    "dhtctl keys save tw": "two words",
}


class Shell:
    """The cases for each shell. A subclass has `command`, and in `files` its configuration."""

    def setUp(self):
        if not shutil.which(self.command[0]):
            self.skipTest(f"{self.command[0]} is not installed")
        home = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(home.cleanup)
        self.home = pathlib.Path(home.name)
        files = {"two words": "", "it's": "", "--odd": "", "file": "", "folder/file": "",
                 ".config/dht/client.ini":
                     "[profile lab]\n[profile a:b]\n[profile x$(touch ran)]\n",
                 ".bin/last": '#!/bin/sh\nfor word; do :; done\necho "${word%/}" >>.results\n'}
        for name, text in {**files, **self.files}.items():
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text(text)
        (self.home / ".bin/last").chmod(0o755)
        for program in (lab.DHT, lab.DHTCTL):
            (self.home / ".bin" / program.name).symlink_to(program)

    def complete(self, lines):
        """Returns the last argument of each line after a tab. Ctrl-A goes to the start of the
        line, where `last` then makes arguments of the whole command."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        env = lab.clean_environment(HOME=str(self.home), TERM="xterm",
                                    PATH=f"{self.home}/.bin:{os.environ['PATH']}")
        shell = subprocess.Popen(["setsid", "--ctty", *self.command], cwd=self.home, env=env,
                                 stdin=terminal, stdout=terminal, stderr=terminal)
        self.addCleanup(shell.wait)
        self.addCleanup(shell.kill)
        os.close(terminal)
        keys = [f"{line}\t\x01last \n" for line in lines]
        os.write(keyboard, "".join([*keys, "exit\n"]).encode())
        screen = b""
        with contextlib.suppress(OSError):  # EIO when the shell has ended
            while select.select([keyboard], [], [], lab.PATIENCE)[0]:
                screen += os.read(keyboard, 4096)
        self.screen = screen.decode(errors="replace")
        self.assertNotRegex(self.screen, r"_dht|\w: [A-Za-z']")  # an error message
        return dict(zip(lines, (self.home / ".results").read_text().splitlines()))

    def test_lines_are_completed(self):
        self.maxDiff = None
        self.assertEqual(self.complete(CASES), CASES)
        self.assertFalse((self.home / "ran").exists())

    def test_the_files_of_redirections(self):
        """`last` fails, and leaves no result, unless its input is a file that exists."""
        (self.home / "input").touch()
        cases = {f"dht get --stdin {words}": "--stdin" for words in (
            "< inp", "<inp", "< ./inp", "< two\\ w", "2>/dev/null < inp")}
        cases.update({"dht ping > inp": "ping", "dht ping 2>>inp": "ping"})
        self.assertEqual(self.complete(cases), cases)
        self.assertFalse((self.home / "inp").exists())

    def test_a_program_that_gives_no_answer(self):
        (self.home / ".bin/dht").unlink()
        (self.home / ".bin/dht").symlink_to(shutil.which("false"))
        self.assertEqual(list(self.complete(["dht get tw"]).values()), ["two words"])

    def test_without_dht_share_its_commands_are_only_named(self):
        (self.home / ".bin/dht").unlink()
        shutil.copy(lab.DHT, self.home / ".bin/dht")
        cases = {"dht mir": "mirror", "dht -o json mirror st": "st",
                 "dht share tw": "two words"}
        self.assertEqual(self.complete(cases), cases)


class Bash(Shell, unittest.TestCase):
    command = ["bash", "--rcfile", ".bashrc"]
    files = {".bashrc": f"PS1='$ '; source '{SCRIPTS}/dht'"}

    def test_a_redirection_is_no_argument(self):
        cases = {"dht >/dev/null pi": "ping", "dht 2> /dev/null -o json pi": "ping"}
        self.assertEqual(self.complete(cases), cases)


class Zsh(Shell, unittest.TestCase):
    command = ["zsh", "--no-globalrcs"]
    files = {".zshrc": "bindkey -e; fpath=(~/.zsh $fpath); autoload compinit; compinit -uD",
             ".zsh/_dht": (SCRIPTS / "_dht").read_text()}

    def test_candidates_are_described(self):
        self.complete(["dht p"])
        self.assertRegex(self.screen, r"progress +-- watch a rollout")


class Fish(Shell, unittest.TestCase):
    command = ["fish"]
    # Without the folder generated_completions, fish would start to read all manual pages.
    files = {".local/share/fish/generated_completions/none": "",
             ".config/fish/config.fish": "set fish_greeting; function fish_prompt; end",
             **{f".config/fish/completions/{name}.fish": (SCRIPTS / "dht.fish").read_text()
                for name in ("dht", "dhtctl")}}

    def test_candidates_are_described(self):
        self.assertEqual(self.complete(["(complete -C 'dht prog')"]).popitem()[1],
                         "progress\twatch a rollout")


class Daemon(lab.FolderTest):
    """dhtctl asks its daemon for the names that only the daemon knows."""

    def candidates(self, socket, *words):
        run = lab.dhtctl("__complete", "-s", socket, *words, "")
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        return run.stdout.split()

    def test_settings_peers_and_keys(self):
        key = self.folder / "key"
        key.touch(0o600)
        key.write_text(lab.dhtctl("keygen").stdout)
        server = lab.Server({"cluster": {"key_file": str(key)}})
        self.addCleanup(server.end)
        peer = lab.Server({"cluster": {"key_file": str(key), "seeds": [server.address]}})
        self.addCleanup(peer.end)
        socket = str(server.folder / "control")
        lab.dhtctl("-s", socket, "wait", "--members", "2", "-t", f"{lab.PATIENCE}s")
        self.assertIn("listen.address", self.candidates(socket, "config"))
        self.assertEqual(self.candidates(socket, "drop-peer"), [peer.address])
        self.assertEqual(self.candidates(socket, "add-peer"), [])
        key_id, = self.candidates(socket, "keys", "use")
        self.assertIn(f" {key_id},", key.read_text())
        self.assertEqual(self.candidates(f"{socket}-missing", "config"), [])


if __name__ == "__main__":
    lab.main()
