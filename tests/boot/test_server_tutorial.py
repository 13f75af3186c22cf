# SPDX-License-Identifier: BSD-2-Clause
"""A new user follows doc/server-tutorial.md on three fresh Debians. The commands are typed in its
order, and must print what the page shows, where a line of three dots stands for any lines.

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


def masked(text):
    """Without the token, and without the losses and the signs of clocks in dhtctl peers."""
    return re.sub(r"[\d.]+ %|[+-](?=\d+ ms)", "", re.sub(r"\bdht1\.\S+", "TOKEN", text))


class Tutorial(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = [days.Host(cls.bed, address) for address in days.ADDRESSES]
        days.at_once(days.Host.boot, cls.hosts)
        for host in cls.hosts:
            for path in artifacts.debs():
                host.system.put(path, f"/tmp/{path.name}")
        cls.first, cls.second, cls.third = cls.hosts
        cls.left = manual.commands("doc/server-tutorial.md")

    def take(self, part):
        """The page's next command, which must have this part."""
        self.assertIn(part, self.left[0].text)
        return self.left.pop(0)

    def type(self, part, *hosts, token=None):
        """Types the next command at each machine in turn. Returns the last output."""
        command = self.take(part)
        for host in hosts:
            with terminal.Terminal(host.system) as shell:
                status, printed = shell.type(command.text, terminal.pasting(token),
                                             seconds=2 * lab.PATIENCE)
            self.assertEqual(status, 0, f"{command.text}\n{printed}")
            self.assertTrue(matches(map(masked, command.shown), masked(printed)),
                            f"{command.text}\n{printed}")
        return printed

    def test_1_one_server(self):
        self.type("apt-get install", *self.hosts)
        for part in ("dhtctl status", "ttl.conf", "dhtctl reload", "dht put"):
            self.type(part, self.first)
        self.assertRegex(self.type("dht get", self.first), r":8000 +(10m|\dm)")

    def test_2_three_servers(self):
        token = re.search(r"dht1\.\S+", self.type("dhtctl init", self.first))[0]
        self.type("dhtctl join", self.second, self.third, token=token)
        self.first.type("dhtctl", "wait", "--healthy", "--members", "3")
        self.type("dhtctl peers", self.first)

    def test_3_kill_one(self):
        self.third.type("sh", "-c", self.take("poweroff").text, check=False)
        self.third.system.nspawn.wait(lab.BOOT)
        self.third.lose_power()
        self.type("dht get", self.second)
        self.second.type("dht", "put", "deadbeef")
        lab.wait_for(lambda: "dead" in self.second.type("dhtctl", "peers").stdout, "its death")
        self.type("dhtctl peers", self.second)
        self.assertEqual(self.second.status()[1]["health"], "degraded")
        self.third.boot()
        self.type("dhtctl wait", self.second)
        self.third.until("dhtctl", "lookup", "deadbeef")

    def test_4_freeze_one(self):
        frozen = self.second.system.pid_of("dht")
        self.type("--signal=STOP", self.second)
        lab.wait_for(lambda: self.second.system.pid_of("dht") not in (None, frozen), "a new server")
        self.type("journalctl", self.second)
        self.type("dhtctl wait", self.second)
        self.assertEqual(self.left, [])


if __name__ == "__main__":
    days.main()
