# SPDX-License-Identifier: BSD-2-Clause
"""Booted machines that publish and follow a channel."""
import json
import unittest

import artifacts
import days
import lab
import manual
import terminal

SOURCE, FOLDER, UNIT = "/srv/models/next", "/srv/models/llama", "dht-follow@llama"
SAME, SIZE = lab.random_bytes(2 << 20), 3 << 20
# A program that reads the release. Its reload fails while /etc/broken exists.
LLAMA = f"""[Service]
ExecStart=/bin/sleep infinity
ExecReload=/bin/sh -ec 'test ! -e /etc/broken; cp {FOLDER}/current/version /var/lib/loaded'
[Install]
WantedBy=multi-user.target
"""


def units_of(host):
    return list(host.system.path("/etc/systemd/system").rglob("dht-follow*"))


class Site(unittest.TestCase):
    """A server that publishes, and three other machines."""
    purpose, sections = "boot", ()
    member_debs = staticmethod(artifacts.member_debs)

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.first, cls.one, cls.two, cls.new = hosts = [
            days.Host(cls.bed, address, purpose=cls.purpose)
            for address in ("192.0.2.11", "192.0.2.21", "192.0.2.22", "192.0.2.23")]

        def prepare(host):
            host.boot()
            terminal.make_user(host.system)
            host.system.install(*(artifacts.debs("dht-share") if host is cls.first
                                   else cls.member_debs()))
        days.at_once(prepare, hosts)
        cls.first.type("dhtctl", "init", "192.0.2.0/24", "--share", "/srv/models",
                       seconds=lab.PATIENCE)
        cls.variables = {"token": cls.first.type("dhtctl", "token", "--client").stdout.strip()}
        cls.commands = [command for guide in ("doc/applications.md", "doc/channels.md")
                        for command in manual.commands(guide, *cls.sections)]
        cls.typed, cls.releases = set(), {}

    def command(self, end):
        """The manual's command that ends so."""
        command, = (command for command in self.commands if command.text.endswith(end))
        self.typed.add(command.text)
        return command

    def type(self, host, end, more="", status=0):
        """Types the manual's command that ends so, and returns what it prints."""
        command = self.command(end)
        with terminal.Terminal(host.system, command.root, **self.variables) as shell:
            got, printed = shell.type(command.text + more,
                                      terminal.pasting(self.variables["token"]),
                                      seconds=2 * lab.PATIENCE)
        self.assertEqual(got, status, f"{host.address}: {command.text}\n{printed}")
        return printed

    def row(self, host, why="", **wanted):
        def rows():
            run = self.one.type("dht", "-o", "json", "progress", self.variables["channel"])
            return json.loads(run.stdout)["machines"]
        lab.wait_for(lambda: any({**wanted, "ip": host.address}.items() <= row.items() and
                                 why in row.get("reason", "") for row in rows()), rows)
