# SPDX-License-Identifier: BSD-2-Clause
"""./demo and the gate on a machine that has followed README.md: it is a server of a cluster, shares
with a key, publishes a channel and follows it. They must pass, and leave all that as it was.

DHT_DEBS is the folder of the .deb files. The machine gets the gate's packages from the mirror.
"""
import json
import pathlib
import re
import subprocess
import unittest

import artifacts
import days
import lab

SOURCE = pathlib.Path(__file__).resolve().parents[2]
TREE, MODELS = "/usr/src/dht", "/srv/models"
UNITS = ("dht", "dht-share", "dht-follow@llama")
SETTINGS = ("/etc/dht", "/etc/systemd/system", "/etc/passwd", "/etc/group", "/root", MODELS)
STATE = ("/var/lib/dht", "/var/lib/dht-share", "/run/dht")
# The ways of tests/isolate/run, and a command prefix that leads to each.
WAYS = {"namespaces": (), "preload": ("setpriv", "--bounding-set", "-sys_admin,-net_admin")}
GATE_AGAIN = ("make", "-s", "-C", "build-check/deb/dht/build-deb", "-j16", "check")


class Installed(unittest.TestCase):
    """The tests tell one story, in the order of their names."""

    @classmethod
    def setUpClass(cls):
        bed = days.new_bed(cls.addClassCleanup)
        cls.host, other = hosts = [days.Host(bed, address) for address in days.ADDRESSES[:2]]
        cls.get_the_source(cls.host.system)
        for host in hosts:
            host.boot()
            host.system.install(*artifacts.debs("dht-share"))
        cls.host.system.put("weights", f"{MODELS}/next/weights")
        cls.type("dht", "put", "--file", "/etc/os-release", "--ip", "192.0.2.7", "--ttl", "2h")
        said = cls.type("dhtctl", "init", days.NETWORK, "--share", MODELS)
        other.type("dhtctl", "join", stdin=re.search(r"dht1\.\S+", said)[0], seconds=lab.PATIENCE)
        channel = cls.type("dht", "publish", "llama", f"{MODELS}/next").strip()
        cls.type("dht", "follow", channel, f"{MODELS}/llama", "--service")
        cls.type("dht", "publish", "llama", f"{MODELS}/next", "--wait", "5m")
        cls.cluster = cls.cluster_now()

    @staticmethod
    def get_the_source(system):
        archive = subprocess.check_output(["tar", "-C", SOURCE, "-c", "--exclude=./build*",
                                           "--exclude=./.git", "."])
        system.prepare("mkdir", TREE)
        system.prepare("tar", "-C", TREE, "--no-same-owner", "-x", stdin=archive)
        system.apt()
        system.prepare(f"{TREE}/.ci/setup", "check", network=True, seconds=lab.LIMIT)
        system.options.append("--capability=CAP_NET_ADMIN")

    @classmethod
    def type(cls, *words):
        return cls.host.type("env", "-C", TREE, *words, seconds=lab.LIMIT).stdout

    @classmethod
    def cluster_now(cls):
        """The members, and the providers of all records. Each record counts too, unless it is of
        this machine's own services, which announce and withdraw as they go."""
        cls.type("dhtctl", "wait", "--healthy", "--members", "2", "-t", f"{lab.PATIENCE}s")
        peers = json.loads(cls.type("dhtctl", "-o", "json", "peers"))["peers"]
        rows = map(json.loads, cls.type("dhtctl", "export", "--format", "ndjson", "-").splitlines())
        return ([peer["address"] for peer in peers],
                {(row["hash"], row["ip"]) for row in rows
                 if row.get("ip") not in (None, cls.host.address)})

    def files(self, *folders):
        """A follower touches its hidden files whenever it checks a release."""
        return sorted(self.host.type(
            "find", *folders, "!", "-path", "*/releases/.*", "-printf", r"%p %M %u %g %s %T@\n",
            check=False).stdout.splitlines())

    def try_dht(self, way, *gate):
        self.assertEqual(self.type(*WAYS[way], "tests/isolate/run", "printenv", "DHT_ISOLATED"),
                         f"{way}\n")
        self.type(*WAYS[way], "./demo")
        results = re.findall(r"^(PASS|SKIP): tests/system/", self.type(*WAYS[way], *gate), re.M)
        print(f"{way}: {results.count('PASS')} of {len(results)} files of system tests have run")
        self.assertGreater(results.count("PASS"), 3 * results.count("SKIP"))

    def test_1_while_the_services_run(self):
        def state():
            return self.files(*SETTINGS) + [str(self.host.system.pid_of(one)) for one in UNITS]

        self.assertEqual([len(part) for part in self.cluster], [1, 1])
        before = state()
        self.try_dht("namespaces", "./check")
        self.try_dht("preload", *GATE_AGAIN)
        self.assertEqual(state(), before)
        self.assertEqual(self.cluster_now(), self.cluster)

    def test_2_while_they_are_stopped(self):
        self.type("systemctl", "stop", *UNITS)
        before = self.files(*SETTINGS, *STATE)
        for way in WAYS:
            self.try_dht(way, *GATE_AGAIN)
        self.assertEqual(self.files(*SETTINGS, *STATE), before)
        self.type("systemctl", "start", *UNITS)
        self.assertEqual(self.cluster_now(), self.cluster)


if __name__ == "__main__":
    days.main()
