# SPDX-License-Identifier: BSD-2-Clause
"""A site of booted machines with dht's packages, for what its administrator does in a week.

After each step is_true() must hold: each server that is up finds every record that was
acknowledged, and none that was withdrawn. The test does not wait for that, as a server counts as
soon as it answers.
"""
import concurrent.futures
import hashlib
import itertools
import json
import pathlib
import sys
import unittest

import artifacts
import debian
import lab

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "system/harness"))
import testbed  # noqa: E402

NETWORK = "192.0.2.0/24"
ADDRESSES = ("192.0.2.11", "192.0.2.12", "192.0.2.13")
PROVIDER = ("192.0.2.7", 80)
CONF = """listen: {{ address = "{address}"; client_addresses = ( "127.0.0.1" ); }};
cluster: {{ seeds = ( {seeds} ); key_file = "/etc/dht/cluster.key"; }};
"""


def at_once(work, things):
    """Calls work() for each thing, all at the same time."""
    with concurrent.futures.ThreadPoolExecutor(len(things) or 1) as pool:
        return list(pool.map(work, things))


def new_bed(defer):
    """A switch for booted machines. defer: as for testbed.Bed."""
    try:
        return testbed.Bed(defer, network=NETWORK)
    except unittest.SkipTest as why:
        raise AssertionError(why) from None  # a stage that boots nothing must not pass


class Host(testbed.Machine):
    """A machine whose programs run in a booted Debian, `system`, and what its administrator types
    there."""

    def __init__(self, bed, address, purpose="boot", suite=debian.SUITE):
        super().__init__(bed, address)
        self.address = address
        self.system = lab.System(network=self.space.path, suite=suite, purpose=purpose)
        bed.defer(self.system.end)
        self.up = self.joined = False
        self.reached = True  # by the others, and by clients

    def boot(self):
        self.system.start()
        self.up = True

    def install(self, again=False):
        """Installs the packages. again: as an upgrade to the next version does."""
        self.system.install(*artifacts.debs())
        if again:
            paths = [f"/var/tmp/{path.name}" for path in artifacts.debs()]
            self.type("apt-get", "-qy", "install", "--reinstall", *paths, seconds=120)

    def shut_down(self):
        self.up = False
        self.system.poweroff()

    def lose_power(self):
        self.up = False
        self.system.stop()

    def type(self, *words, **more):
        return self.system.run(*words, **more)

    def until(self, *words, seconds=30):
        """Repeats a command until it succeeds, as a server hears of what was done at others a
        moment later."""
        lab.wait_for(lambda: self.type(*words, check=False).returncode == 0, " ".join(words),
                     seconds)

    def keys(self):
        """The ids of its keys. It encrypts with the first one."""
        rows = json.loads(self.type("dhtctl", "-o", "json", "keys").stdout)["keys"]
        return [row["id"] for row in rows]

    def join(self, key):
        """Makes this machine a server by writing the files, without dhtctl join."""
        self.system.put(key, "/etc/dht/cluster.key", mode=0o640, group="_dht")
        seeds = ", ".join(f'"{address}"' for address in ADDRESSES)
        self.system.put(CONF.format(address=self.address, seeds=seeds),
                         "/etc/dht/dht.conf.d/20-cluster.conf")
        self.type("systemctl", "restart", "dht")
        self.joined = True

    def status(self):
        """(dhtctl's exit status, its answer)."""
        run = self.type("dhtctl", "-o", "json", "status", check=False)
        return run.returncode, json.loads(run.stdout)

    def found(self, hashes):
        """Those of some hashes for which this server finds a provider."""
        run = self.type("dht", "-o", "json", "get", "--stdin", stdin="\n".join(hashes) + "\n",
                        check=False)
        assert run.returncode in (0, 5, 7), (self.address, run.returncode, run.stderr)
        return {row["hash"] for row in json.loads(run.stdout)["results"] if row["providers"]}


class Day(unittest.TestCase):
    """The steps of a day, in order, with one site for all of them."""
    bed, hosts, key = None, (), None

    @classmethod
    def setUpClass(cls):
        cls.bed = new_bed(cls.addClassCleanup)
        cls.there, cls.gone, cls.numbers = set(), set(), itertools.count()
        cls.hosts = [Host(cls.bed, address) for address in ADDRESSES]
        at_once(cls.prepare, cls.hosts)
        cls.key = cls.hosts[0].type("dhtctl", "keygen").stdout

    @staticmethod
    def prepare(host):
        host.boot()
        host.install()

    def live(self):
        return [host for host in self.hosts if host.up and host.joined and host.reached]

    def members(self, count, hosts=None):
        """Waits until each of these servers sees so many members."""
        for host in hosts or self.live():
            host.type("dhtctl", "wait", "--members", str(count))

    def put(self, count, host=None):
        """Announces so many new records, and remembers those that are acknowledged. Two servers
        that are up are enough for all of them."""
        new = [hashlib.sha256(b"day %d" % next(self.numbers)).hexdigest() for _ in range(count)]
        ip, port = PROVIDER
        run = (host or self.live()[0]).type(
            "dht", "-o", "json", "put", "--stdin", "--ip", ip, "--port", str(port), "--ttl", "1d",
            stdin="\n".join(new) + "\n", check=False)
        stored = {row["hash"] for row in json.loads(run.stdout)["results"]
                  if row["status"] == "stored"}
        if len(self.live()) > 1:
            self.assertEqual((run.returncode, len(stored)), (0, count), run.stderr)
        self.there.update(stored)

    def drop(self, count, host=None):
        """Withdraws some records."""
        old = sorted(self.there)[:count]
        ip, port = PROVIDER
        (host or self.live()[0]).type("dht", "drop", "--stdin", "--ip", ip, "--port", str(port),
                                      stdin="\n".join(old) + "\n")
        self.there.difference_update(old)
        self.gone.update(old)

    def is_true(self, what):
        """Checks what must hold after each step, at each server that is up."""
        for host in self.live():
            with self.subTest(what, server=host.address):
                found = host.found(sorted(self.there | self.gone))
                self.assertEqual(len(self.there - found), 0, "acknowledged, and not found")
                self.assertEqual(len(self.gone & found), 0, "withdrawn, and found")

    def becomes_true(self, what, seconds=30):
        """The same, for steps that may take a moment."""
        everything = sorted(self.there | self.gone)
        for host in self.live():
            lab.wait_for(lambda host=host: host.found(everything) == self.there,
                         f"{what}, at {host.address}", seconds)

    def is_degraded(self, address, seconds=60):
        """Waits until each server is degraded, and names the one that is missing."""
        for host in self.live():
            def named(host=host):
                status, said = host.status()
                return status == 8 and any(address in reason for reason in said["reasons"])
            lab.wait_for(named, f"{host.address} to miss {address}", seconds)

    def is_healthy(self, seconds=30):
        """Waits until each server says that it is healthy."""
        for host in self.live():
            lab.wait_for(lambda host=host: host.status()[0] == 0, f"{host.address} to be healthy",
                         seconds)


def main(purpose="boot"):
    if not artifacts.debs():
        print("SKIP: no packages in DHT_DEBS")
        raise SystemExit(77)
    lab.main(purpose)
