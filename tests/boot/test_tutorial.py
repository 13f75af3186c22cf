# SPDX-License-Identifier: BSD-2-Clause
"""A new user follows doc/tutorial.md on four fresh Debians. The commands are typed in its order,
and must print what the page shows, where a line of three dots stands for any lines.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import re
import unittest

import artifacts
import days
import lab
import manual
import terminal
from screens import matches


class Tutorial(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = hosts = [days.Host(cls.bed, f"192.0.2.{number}") for number in (11, 20, 21, 22)]
        days.at_once(days.Host.boot, hosts)
        for host, name in zip(hosts[2:], ("web1", "web2")):
            host.type("hostname", name)
        for host in hosts:
            for path in artifacts.debs("dht-share"):
                host.system.put(path, f"/tmp/{path.name}")
        # The reader keeps one shell on each machine, which holds his variables.
        cls.server, cls.ci, *cls.webs = shells = [terminal.Terminal(host.system) for host in hosts]
        for shell in shells:
            cls.addClassCleanup(shell.__exit__)
        cls.members = [cls.ci, *cls.webs]
        cls.left = manual.commands("doc/tutorial.md")

    def type(self, part, *shells, status=0, token=None):
        """Types the page's next command, which must have this part, in each shell. The page shows
        the output of the first one, which is returned."""
        command = self.left.pop(0)
        self.assertIn(part, command.text)
        results = days.at_once(lambda shell: shell.type(command.text, terminal.pasting(token),
                                                        seconds=2 * lab.PATIENCE), shells)
        for got, printed in results:
            self.assertEqual(got, status, f"{command.text}\n{printed}")
        printed = results[0][1]
        self.assertTrue(matches(command.shown, printed), f"{command.text}\n{printed}")
        return printed

    def set_variable(self, name, value):
        for shell in self.members:
            shell.type(f"{name}={value}")

    def test_1_install_and_join(self):
        self.type("apt-get install", *self.members)
        self.type("/tmp/dht_", self.server)
        self.type("dhtctl init", self.server)
        token = self.type("dhtctl token", self.server).split()[-1]
        self.type("dht join", *self.members, token=token)

    def test_2_the_first_release(self):
        self.type("mkdir", self.ci)
        self.type("index.html", self.ci)
        channel, = set(re.findall(r"web@\w+", self.type("dht publish", self.ci)))
        self.set_variable("channel", channel)
        self.type("web.service", *self.webs)
        self.type("systemctl enable", *self.webs)
        self.type("dht follow", *self.webs)
        lab.wait_for(lambda: self.ci.type(self.left[0].text)[0] == 0, "both followers")
        self.type("dht progress", self.ci)
        self.type("curl", self.ci)

    def test_3_a_release_from_ci(self):
        for part in ("--print-key", "--signers", "SIGNING_KEY="):
            self.type(part, self.ci)
        self.ci.type("rm ci.key ~/.config/dht/signing.key")  # a job has only the variable
        for part in ("index.html", "--batch", "curl"):
            self.type(part, self.ci)

    def test_4_a_bad_release_stops(self):
        starts = "systemctl show -P InvocationID web"
        before = [shell.type(starts) for shell in self.webs]
        self.type("mv", self.ci)
        self.type("--batch", self.ci, status=7)
        self.type("$?", self.ci)
        self.type("curl", self.ci)
        untouched = [shell.type(starts) == old for shell, old in zip(self.webs, before)]
        self.assertEqual(sorted(untouched), [False, True])

    def test_5_a_rollback(self):
        for part in ("rm", "index.html", "--batch", "curl", "--rollback", "curl"):
            self.type(part, self.ci)
        self.type("dht releases", self.ci)
        for _ in range(2):  # a job that is retried
            status, printed = self.ci.type('echo "$SIGNING_KEY" | dht publish $channel --rollback '
                                           '--to 10003 --signing-key - --wait 2m',
                                           seconds=lab.BOOT)
            self.assertEqual(status, 0, printed)
            self.assertIn("Open from 8 to 6", self.ci.type("curl 192.0.2.21:8000")[1])
        self.type("--remove", self.webs[1])
        self.assertEqual(self.left, [])

    def test_6_the_site_is_back_after_a_reboot(self):
        web, terminal_there = self.hosts[2], self.webs[0]
        # A shell whose parent is outside of the machine could hold up the shutdown.
        terminal_there.press("exit\n")
        terminal_there.shell.wait(lab.PATIENCE)
        web.shut_down()
        web.boot()
        lab.wait_for(lambda: "Open from 8 to 6" in self.ci.type(f"curl {web.ip}:8000")[1],
                     "the site")


if __name__ == "__main__":
    days.main()
