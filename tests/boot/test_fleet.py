# SPDX-License-Identifier: BSD-2-Clause
"""Three servers that stay and five machines that come and go, each set up with one documented
command. The five have only the client and dht-share. In the end no first server is left either.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import json
import unittest

import artifacts
import days
import lab
import manual
import terminal
from artifacts import member_debs

FOLDER = "/srv/models/release"
KNOWN = "/var/lib/dht-share/servers"
# What cloud-init's runcmd is: a command without a terminal or a home, as part of the boot.
FIRST_BOOT = """[Unit]
After=network-online.target
[Service]
Type=oneshot
ExecStart=/bin/sh -c '{}'
[Install]
WantedBy=multi-user.target
"""
# Writes a line whenever the server is not healthy.
WATCH = "while sleep 0.2; do dhtctl status >/run/status || cat /run/status >>/run/unhealthy; done"


def documented(part):
    """The first command with this part in README.md, or else in the manual."""
    command = next(command.text for command in manual.commands()
                   if part in command.text and "--share" in command.text)
    return command.removesuffix(" --follow llama@KEY")


class Fleet(unittest.TestCase):
    servers = members = token = None

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)

    @classmethod
    def machines(cls, numbers, debs):
        def prepare(host):
            host.boot()
            terminal.make_user(host.system)
            host.system.install(*debs)
        addresses = [f"192.0.2.{number}" for number in numbers]
        hosts = [days.Host(cls.bed, address) for address in addresses]
        days.at_once(prepare, hosts)
        return hosts

    def type(self, host, part, token=""):
        return host.type("sh", "-c", documented(part), stdin=token, seconds=lab.PATIENCE)

    def token_of(self, *more):
        return self.servers[0].type("dhtctl", "token", *more).stdout.strip()

    def vanish(self, host):
        host.set_cable("down")
        host.lose_power()
        host.system.end()

    def rollout(self, origin, takers):
        """Brings a new release from one machine to others."""
        files = {"weights": lab.random_bytes(3 << 20),
                 **{f"words/{n}": lab.random_bytes(100) for n in range(10)}}
        origin.type("rm", "-rf", FOLDER)
        for name, data in files.items():
            origin.system.put(data, f"{FOLDER}/{name}")
        digest = origin.type("dht", "index", FOLDER).stdout.split()[0]

        def take(host):
            host.type("rm", "-rf", FOLDER)
            host.type("dht", "fetch", "--list", digest, "-o", FOLDER, "--wait", f"{lab.PATIENCE}s",
                      seconds=2 * lab.PATIENCE)
            self.assertEqual({name: host.system.path(f"{FOLDER}/{name}").read_bytes()
                              for name in files}, files)
        days.at_once(take, takers)

    def is_cluster(self):
        for host in self.servers:
            host.type("dhtctl", "wait", "--healthy", "--members", 3, "-t", f"{lab.PATIENCE}s",
                      seconds=2 * lab.PATIENCE)
            self.assertEqual(host.status()[1]["known"], 3)

    def test_1_one_command_each(self):
        Fleet.servers = self.machines((11, 12, 13), artifacts.debs("dht-share"))
        Fleet.members = self.machines(range(21, 26), member_debs())
        self.type(self.servers[0], "dhtctl init")
        token = self.token_of()
        days.at_once(lambda host: self.type(host, "dhtctl join", token), self.servers[1:])
        self.is_cluster()
        for host in self.servers:
            host.type("systemd-run", "--unit=watch", "sh", "-c", WATCH)
        Fleet.token = self.token_of("--client")
        for run in days.at_once(lambda host: self.type(host, "dht join", self.token), self.members):
            self.assertIn("uses the cluster of 192.0.2.11, 192.0.2.12, 192.0.2.13", run.stdout)
            self.assertEqual(run.stderr, "")
        self.rollout(self.members[0], self.members[1:] + self.servers)

    def test_2_all_five_vanish_and_five_new_ones_join(self):
        """One is set up while it boots, and one in its image."""
        days.at_once(self.vanish, self.members)
        Fleet.members = booting, baked, *others = self.machines(range(31, 36), member_debs())
        command = f"{documented('dht join')} </root/token"
        for host in booting, baked:
            host.system.put(self.token, "/root/token", mode=0o600)
        booting.system.put(FIRST_BOOT.format(command), "/etc/systemd/system/first.service")
        booting.type("systemctl", "enable", "first")
        baked.type("systemctl", "disable", "dht-share")
        days.at_once(days.Host.shut_down, (booting, baked))
        baked.system.prepare("sh", "-c", f"{command} --offline")
        days.at_once(days.Host.boot, (booting, baked))
        self.assertEqual(booting.system.show("first", "Result"), {"Result": "success"})
        days.at_once(lambda host: self.type(host, "dht join", self.token), others)
        self.rollout(baked, [booting, *others])
        self.rollout(booting, [baked, *others])

    def test_3_the_cluster_was_healthy_throughout(self):
        self.is_cluster()
        for host in self.servers:
            host.type("systemctl", "is-active", "watch")
            host.type("systemctl", "stop", "watch")
            self.assertEqual(host.type("cat", "/run/unhealthy", check=False).stdout, "")

    def test_4_each_server_is_replaced(self):
        """One member is off meanwhile for the second. The third server dies without a drain."""
        sleeper = self.members[-1]
        for turn, new in enumerate(self.machines((14, 15, 16), artifacts.debs("dht-share"))):
            if turn == 1:
                sleeper.shut_down()
            self.type(new, "dhtctl join", self.token_of())
            old = self.servers.pop(0)
            self.servers.append(new)
            if turn < 2:
                old.type("sh", "-c", "dhtctl drain && systemctl disable --now dht",
                         seconds=lab.PATIENCE)
            self.vanish(old)
            if turn == 2:
                new.type("dhtctl", "drop-peer", old.address)
            lab.wait_for(lambda: all(host.status()[1]["known"] == 3 for host in self.servers),
                         f"the cluster to forget {old.address}")
            self.is_cluster()
            if turn == 1:
                sleeper.boot()
        self.rollout(self.members[0], self.members[1:])
        self.rollout(sleeper, self.servers)

    def test_5_members_reboot_and_run_their_old_command_again(self):
        days.at_once(days.Host.lose_power, self.members)
        days.at_once(days.Host.boot, self.members)
        self.assertEqual(self.members[0].system.show("first", "Result"), {"Result": "success"})
        for host in self.members:
            self.assertIn("set up already", self.type(host, "dht join", self.token).stdout)
            listed = json.loads(host.type("dht", "-o", "json", "servers", user="user").stdout)
            self.assertEqual({one["ip"] for one in listed["servers"]},
                             {server.address for server in self.servers})
            public = host.type("find", "/var/lib/dht-share", "-type", "f", "-perm", "/o+r").stdout
            self.assertCountEqual(public.split(), [KNOWN, "/var/lib/dht-share/mirror.crt"])
        self.rollout(self.members[1], self.members[2:])


if __name__ == "__main__":
    days.main()
