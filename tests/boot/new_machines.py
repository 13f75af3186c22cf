# SPDX-License-Identifier: BSD-2-Clause
"""Freshly installed machines, for tests of dhtctl init and dhtctl join."""
import hashlib
import re
import unittest

import artifacts
import days
import lab
import terminal

NETWORK = "192.0.2.0/24"
MODEL = lab.random_bytes(5_120_000)
SUM = hashlib.sha256(MODEL).hexdigest()
KEY, CLIENT = "/etc/dht/cluster.key", "/etc/dht/client.ini.d/20-cluster.ini"
UNITS = ("dht", "dht-share")


def join_command(printed):
    """Makes one line for a script of the command and the token that dhtctl init has printed. The
    last release printed such a line itself."""
    command, = re.findall(r"(?m)^(?:echo \S+ \| )?(dhtctl join.*)", printed)
    token, = re.findall(r"dht1\.\S+", printed)
    return f"echo {token} | {command}"


class Machines(unittest.TestCase):
    addresses = days.ADDRESSES

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = [days.Host(cls.bed, address) for address in cls.addresses]
        days.at_once(cls.prepare, cls.hosts)
        cls.first, cls.second, cls.third = cls.hosts

    @staticmethod
    def debs():
        return artifacts.debs("dht-share")

    @classmethod
    def prepare(cls, host):
        host.boot()
        terminal.make_user(host.system)
        host.system.install(*cls.debs())

    def is_cluster(self, *hosts):
        for host in hosts:
            host.type("dhtctl", "wait", "--healthy", "--members", len(hosts), seconds=lab.PATIENCE)
            self.assertEqual(host.status()[1]["known"], len(hosts))

    def fetches(self, host):
        def fetched():
            return host.type("dht", "fetch", f"sha256:{SUM}", "-o", "/var/tmp/got", user="user",
                             check=False).returncode == 0
        lab.wait_for(fetched, f"the file at {host.address}")  # once the service has read it
        self.assertEqual(host.system.path("/var/tmp/got").read_bytes(), MODEL)
        host.type("rm", "/var/tmp/got")
