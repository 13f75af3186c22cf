# SPDX-License-Identifier: BSD-2-Clause
"""Types every command that the manual pages show (manual.py), and compares what it prints with what
they show.

The commands are typed in the order of the documents, at the client's machine or where PLACES says.
Each must succeed. Where a block shows some output, each of its commands must print what stands
there; only what manual.VARIES matches may differ.

DHT_DEBS is the folder of the .deb files.
"""
import contextlib
import re
import time
import unittest

import artifacts
import days
import debian
import lab
import manual
import terminal

# The client's machine later becomes the new server, and has both addresses.
CLIENT, FIRST, OLD, LAST, NEW = (f"192.0.2.{number}" for number in (7, 11, 12, 13, 14))

# What is in commands that are not typed here → what runs them instead.
ELSEWHERE = {
    "dht join": "test_fleet.py, on machines without a server",
    "firewall-cmd": "test_package.py, on a machine that has firewalld",
    "ufw allow": "the same, with ufw",
    "transmission-create": "test_swarm.py",
    "podman build": "test_image.py builds the image",
    "docker build": "the same, with podman",
    "pip install": "tests/system/client/test_python.py installs the module from the source",
}
if debian.SUITE == "bookworm":
    ELSEWHERE["varlinkctl"] = "./check debian13: Debian 12 does not have it"

# What is in a command → the method that says where it is typed, and does what comes before.
PLACES = {
    "nft insert": "everywhere",
    "dhtctl init": "at_first",
    "dhtctl token": "at_first",
    "dhtctl join": "at_others",
    "dhtctl keygen": "at_first",
    "s|, \"/srv/data": "at_others",
    "/etc/dht/share.conf.d/20-cluster.conf": "at_servers",
    "/etc/dht/dht.conf.d/20-cluster.conf": "at_servers",
    "/etc/dht/dht.conf.d/30-tracker.conf": "at_servers",
    "/etc/dht/dht.conf.d/40-metrics.conf": "at_first",
    "dhtd --check && systemctl restart dht": "at_servers",
    "dhtctl drain": "at_old",
    "dhtctl drop-peer": "without_old",
    "dhtctl keys add": "at_servers_with_new_key",
    "dhtctl keys": "at_servers",
    "dhtctl -s /run/dht-other": "beside_other",
}

# What is in a command → what is typed after it, each once something is on the screen.
KEYS = {
    "systemctl edit": (("", "[Service]\nReadWritePaths=-/srv/dht\n\x04"),),
}

# Silences Debian 13's systemctl after an edit.
VARIABLES = {"SYSTEMD_LOG_LEVEL": "notice"}
# As in Debian's examples: only answers come in.
FIREWALL = """
add chain inet filter input { policy drop; }
add rule inet filter input iif lo accept
add rule inet filter input ct state established,related accept
"""


def entry(table, text):
    """The key of a table that is in a command, or None."""
    return next((part for part in table if part in text), None)


class Manual(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.servers, cls.elsewhere = [FIRST, OLD, LAST], set()
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = {}
        for address in (CLIENT, *cls.servers):
            cls.hosts[address] = days.Host(cls.bed, address)
        cls.hosts[CLIENT].space.add(f"{NEW}/24")
        days.at_once(cls.prepare, list(cls.hosts.values()))
        cls.hosts[NEW] = cls.hosts[CLIENT]

    @staticmethod
    def prepare(host):
        """A Debian with the packages, and a firewall."""
        host.boot()
        terminal.make_user(host.system)
        host.system.install(*artifacts.debs("dht-share"))
        host.type("nft", "-f", "/etc/nftables.conf")
        host.type("nft", "-f", "-", stdin=FIREWALL)

    # ---- Where commands are typed ----

    def everywhere(self):
        return [CLIENT, FIRST, OLD, LAST]

    def at_first(self):
        return [FIRST]

    def at_others(self):
        return self.servers[1:]

    def at_servers(self):
        return self.servers

    def at_servers_with_new_key(self):
        """At the servers. They have the key that was made at the first one."""
        while self.new_id() in self.hosts[FIRST].keys():  # of 256
            self.hosts[FIRST].type("sh", "-c", "dhtctl keygen > /root/new.key")
        key = self.hosts[FIRST].type("cat", "/root/new.key").stdout
        for address in self.servers:
            self.hosts[address].system.put(key, "/root/new.key", mode=0o600)
        return self.servers

    def at_old(self):
        """At the old server, which is back if it was gone. The new one has joined."""
        if NEW not in self.servers:
            self.hosts[FIRST].type("dht", "put", "deadbeef", "--ip", CLIENT)  # for later pages
            new = self.hosts[NEW]
            new.system.put(f'listen: {{ address = "{NEW}"; }};\n', "/etc/dht/dht.conf.d/10.conf")
            new.type("dhtctl", "join", self.token(), seconds=lab.PATIENCE)
            self.servers = [FIRST, LAST, NEW]
        self.hosts[OLD].set_cable("up")
        old, key = self.hosts[OLD], "/etc/dht/cluster.key"
        old.system.put(self.hosts[FIRST].type("cat", key).stdout, key, mode=0o640, group="_dht")
        old.type("systemctl", "enable", "dht")
        old.type("systemctl", "restart", "dht")
        old.type("dhtctl", "wait", "--members", "4")
        return [OLD]

    def without_old(self):
        """At another server than the old one, whose cable is pulled."""
        self.at_old()
        self.hosts[OLD].set_cable("down")
        return [LAST]

    def beside_other(self):
        """Where a second server runs."""
        client = self.hosts[CLIENT]
        client.system.put('listen: { address = "127.0.0.3"; };\n', "/etc/dht/other.conf")
        client.type("systemctl", "start", "dht@other")
        return [CLIENT]

    # ---- What is typed ----

    def new_id(self):
        """The id of the new key, from the comment in its file."""
        return self.hosts[FIRST].type("cat", "/root/new.key").stdout.split()[4].rstrip(",")

    def token(self):
        return self.hosts[FIRST].type("dhtctl", "token").stdout.strip()

    def typed(self, text, address):
        """A command with the ids that the keys have."""
        if "dhtctl keys use" in text:
            text = re.sub(r"(?<=keys use )\w+", self.new_id(), text)
        if "dhtctl keys remove" in text:
            old, = set(self.hosts[address].keys()) - {self.new_id()}
            text = re.sub(r"(?<=keys remove )\w+", old, text)
        return text

    def enter(self, shell, text, token):
        """Types a command, and returns its status and what it prints. A change of the keys is
        refused until the servers know that the others have done the step before."""
        end = time.monotonic() + ("dhtctl keys" in text) * lab.PATIENCE
        keys = KEYS.get(entry(KEYS, text)) or terminal.pasting(token)
        while True:
            status, printed = shell.type(text, keys)
            if status == 0 or time.monotonic() >= end:
                return status, printed
            time.sleep(0.2)

    def follow(self, block):
        """Types the commands of a block, in one shell for each machine and user."""
        commands, shells = block.commands(), {}
        shows = any(command.shown for command in commands)
        with contextlib.ExitStack() as stack:
            for command in commands:
                text, other = command.text, entry(ELSEWHERE, command.text)
                if other:
                    self.elsewhere.add(other)
                    continue
                place = PLACES.get(entry(PLACES, text))
                addresses = getattr(self, place)() if place else [CLIENT]
                for key in ((address, command.root) for address in addresses):
                    if key not in shells:
                        shells[key] = stack.enter_context(terminal.Terminal(
                            self.hosts[key[0]].system, command.root, **VARIABLES))
                # First all texts: one machine's command may delete the file that typed() reads.
                texts = {address: self.typed(text, address) for address in addresses}
                token = self.token() if "dhtctl join" in text else None
                for status, printed in days.at_once(lambda address: self.enter(
                        shells[address, command.root], texts[address], token), addresses):
                    self.assertEqual(status, 0, f"{text}\n{printed}")
                    if shows:
                        self.assertEqual(manual.masked(printed),
                                         manual.masked("\n".join(command.shown)), text)

    def use(self, block):
        """Uses an example of a file."""
        client, folder = self.hosts[CLIENT], f"{terminal.HOME}/.config"
        if block.document == "dht-client.ini.5":
            client.system.put(block.text, f"{folder}/dht/client.ini")
            client.type("chown", "-R", terminal.USER, folder)
        elif re.match(r"(listen|cluster|records|clients|storage): {", block.text):
            client.type("install", "-g", "_dht", "-m", "640", f"{folder}/dht/lab.key",
                        "/etc/dht/keys")
            client.system.put(block.text, "/etc/dht/dht.conf.d/example")
            self.assertEqual(client.type("dhtd", "--check", "-c",
                                         "/etc/dht/dht.conf.d/example").stdout, "")
        elif block.text.startswith("share: {"):
            client.system.put(block.text, "/etc/dht/share-example")
            client.type("dht", "share", "--print-config", "--config", "/etc/dht/share-example")

    def test_commands(self):
        # dht-client.ini(5) is the first, because it makes the client key that later examples need.
        for block in sorted(manual.blocks(), key=lambda one: one.document != "dht-client.ini.5"):
            if block.document in manual.FIRST_STEPS or \
                    (block.document, block.section) in manual.OTHER_TESTS:
                continue
            with self.subTest(str(block)):
                if not block.commands():
                    self.use(block)
                self.follow(block)
        self.assertEqual(set(ELSEWHERE), self.elsewhere, "not in the documents any more")


if __name__ == "__main__":
    days.main()
