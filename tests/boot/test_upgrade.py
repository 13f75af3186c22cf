# SPDX-License-Identifier: BSD-2-Clause
"""Unattended upgrades: of running fleets of 0.4.0 and 0.5.0, and of machines that dhtctl 0.3.0
has set up.

DHT_OLD_DEBS is the folder of these versions' .deb files, and DHT_DEBS that of the new ones.
"""
import hashlib
import json
import pathlib
import subprocess
import tempfile
import unittest

import artifacts
import days
import lab
import new_machines
from artifacts import OLD_DEBS, RUNTIME_PACKAGES, chosen, old_debs

CLIENT = "/etc/dht/client.ini"
MODELS = "/srv/models"
RECORDS = [hashlib.sha256(b"%d" % number).hexdigest() for number in range(1000)]


def with_other_client_ini(deb, folder):
    """The package dht-client as a later release will be: with a changed client.ini."""
    tree, changed = folder / "tree", folder / deb.name
    subprocess.run(["dpkg-deb", "-R", deb, tree], check=True)
    with open(f"{tree}{CLIENT}", "a") as file:
        file.write("# A new example.\n")
    subprocess.run(["dpkg-deb", "-b", tree, changed], check=True, stdout=subprocess.DEVNULL)
    return changed


class Upgrade(new_machines.Machines):
    def upgrade(self, host, debs):
        """There is no input, so dpkg fails if it has a question."""
        for path in debs:
            host.system.put(path, f"/var/tmp/new/{path.name}")
        said = host.type("apt-get", "-qy", "install", "--reinstall",
                         *(f"/var/tmp/new/{path.name}" for path in debs), seconds=lab.PATIENCE)
        self.assertNotIn("Configuration file", said.stdout + said.stderr)
        changed = host.type("dpkg", "--verify", *RUNTIME_PACKAGES, check=False).stdout
        self.assertNotIn("/etc/", changed)
        self.assertEqual(host.type("sh", "-c", "ls -d /etc/dht/client*").stdout.split(),
                         [CLIENT, f"{CLIENT}.d"])


@unittest.skipUnless(old_debs("0.4.0"), "DHT_OLD_DEBS has no packages of 0.4.0")
class RunningFleet(Upgrade):
    """Three servers with a share key. The tests tell one story, in the order of their names."""

    @staticmethod
    def debs():
        return old_debs("0.4.0")

    def release(self, origin, takers, files):
        """Rolls out a folder by its hash, and returns that."""
        for name, data in files.items():
            origin.system.put(data, f"{MODELS}/llama/{name}")
        name = origin.type("dht", "index", f"{MODELS}/llama").stdout.strip()
        days.at_once(lambda host: self.fetch_list(host, name), takers)
        for host in takers:
            self.assertTrue(all(host.system.path(f"{MODELS}/llama/{name}").read_bytes() == data
                                for name, data in files.items()), host.address)
        return name

    @staticmethod
    def fetch_list(host, name):
        return json.loads(host.type("dht", "-o", "json", "fetch", "--list", name, "-o",
                                    f"{MODELS}/llama", "--wait", "1m", "--delete",
                                    seconds=lab.PATIENCE).stdout)

    def loses_nothing(self, host):
        def own_files():
            return host.type("sh", "-c", f"find /etc/dht/*.key /etc/dht/*.d {MODELS}/llama -type f "
                             "-printf '%p %u:%g %m %i %T@\\n' | sort").stdout

        def services():
            return {host.system.show(unit, "InvocationID")["InvocationID"]
                    for unit in new_machines.UNITS}

        files, started = own_files(), services()
        self.upgrade(host, chosen(artifacts.debs("dht-share")))
        self.assertEqual(own_files(), files)
        self.assertFalse(services() & started)
        self.assertNotIn("0.4.0", host.type("dht-share", "--version").stdout)
        self.is_cluster(*self.hosts)
        self.assertEqual(host.found(RECORDS), set(RECORDS[1:]))

    def test_1_the_old_version_is_at_work(self):
        self.first.system.put(new_machines.MODEL, f"{MODELS}/model.bin")
        printed = self.first.type("dhtctl", "init", new_machines.NETWORK, "--encrypt", "--share",
                                  MODELS, seconds=lab.PATIENCE).stdout
        for host in self.hosts[1:]:
            host.type("sh", "-c", printed.splitlines()[-1], seconds=lab.PATIENCE)
        self.is_cluster(*self.hosts)
        self.first.type("dht", "put", "--stdin", "--ip", "192.0.2.7", "--ttl", "1d",
                        stdin="\n".join(RECORDS))
        self.first.type("dht", "drop", RECORDS[0], "--ip", "192.0.2.7")
        self.release(self.first, self.hosts[1:],
                     {"weights": lab.random_bytes(3 << 20), "version": b"1"})

    def test_2_a_running_fetch_outlasts_the_upgrade_of_both_ends(self):
        """It is stopped meanwhile, so that it cannot end before."""
        part = self.second.system.path(f"{MODELS}/{new_machines.SUM}.part")
        self.second.type("systemd-run", "--unit=fetch", "--remain-after-exit", "dht", "fetch",
                         new_machines.SUM, "-o", f"{MODELS}/model.bin", "--limit-rate", "300K",
                         "--wait", "1m")
        lab.wait_for(lambda: part.exists() and part.stat().st_size > 0, "the first bytes")
        self.second.type("systemctl", "kill", "--signal=STOP", "fetch")
        self.loses_nothing(self.first)
        self.loses_nothing(self.second)
        self.assertTrue(part.exists())
        self.second.type("systemctl", "kill", "--signal=CONT", "fetch")
        lab.wait_for(lambda: self.second.system.show("fetch", "SubState") !=
                     {"SubState": "running"}, "the end of the fetch")
        self.assertEqual(self.second.system.show("fetch", "Result"), {"Result": "success"})
        self.assertEqual(self.second.system.path(f"{MODELS}/model.bin").read_bytes(),
                         new_machines.MODEL)

    def test_3_a_folder_keeps_its_hash(self):
        name = self.third.type("dht", "index", f"{MODELS}/llama").stdout.strip()
        self.assertEqual(self.first.type("dht", "index", f"{MODELS}/llama").stdout.strip(), name)
        self.assertFalse(self.fetch_list(self.second, name)["changed"])

    def test_4_both_versions_roll_out_to_each_other(self):
        self.release(self.first, (self.second, self.third),
                     {"weights": lab.random_bytes(3 << 20), "version": b"2"})
        self.release(self.third, (self.first, self.second),
                     {"weights": lab.random_bytes(3 << 20), "version": b"3"})

    def test_5_the_upgraded_fleet_is_encrypted_and_follows_a_channel(self):
        self.loses_nothing(self.third)
        self.fetches(self.third)
        self.assertEqual(self.third.type(
            "curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}",
            f"http://{self.first.address}:8480/sha256/{new_machines.SUM}").stdout, "426")
        channel = self.first.type("dht", "publish", "next", f"{MODELS}/llama").stdout.strip()
        self.third.type("dht", "follow", channel, f"{MODELS}/next", "--service")
        self.first.type("dht", "publish", "next", f"{MODELS}/llama", "--wait", "1m",
                        seconds=lab.PATIENCE)
        self.assertEqual(self.third.type("cat", f"{MODELS}/next/current/version").stdout, "3")

    def test_6_the_next_upgrade_restarts_the_follower(self):
        before = self.third.system.show("dht-follow@next", "InvocationID")
        self.loses_nothing(self.third)
        self.third.type("systemctl", "is-active", "dht-follow@next")
        self.assertNotEqual(self.third.system.show("dht-follow@next", "InvocationID"), before)


@unittest.skipUnless(old_debs("0.5.0"), "DHT_OLD_DEBS has no packages of 0.5.0")
class InTheMiddleOfARelease(Upgrade):
    FOLDER, UNIT, SAME = f"{MODELS}/llama", "dht-follow@llama", lab.random_bytes(1 << 20)

    @staticmethod
    def debs():
        return old_debs("0.5.0")

    def publish(self, *options, version=None):
        if version:
            for name, data in (("same", self.SAME), ("own", lab.random_bytes(3 << 20)),
                               ("version", version)):
                self.first.system.put(data, f"{MODELS}/next/{name}")
        return self.first.type("dht", "publish", "llama", *options, seconds=lab.PATIENCE).stdout

    def ran(self, host):
        return host.system.path(f"{self.FOLDER}/ran").read_text().split()

    def test_nothing_is_lost(self):
        printed = self.first.type("dhtctl", "init", new_machines.NETWORK, "--encrypt", "--share",
                                  MODELS, seconds=lab.PATIENCE).stdout
        source, wait, followers = f"{MODELS}/next", ("--wait", "2m"), self.hosts[1:]
        channel = self.publish(source, version="1").strip()
        follow = ("dht", "follow", channel, self.FOLDER, "--service", "--run",
                  f"echo $(cat $DHT_RELEASE/version) >>{self.FOLDER}/ran")
        for host in followers:
            host.type("sh", "-c", printed.splitlines()[-1], seconds=lab.PATIENCE)
            host.type(*follow)
        self.publish(source, *wait, "--expect", "2")
        same = self.second.system.path(f"{self.FOLDER}/current/same").stat().st_ino
        # The third machine loads first. Behind the second in a line, it would be as slow.
        self.second.type("systemctl", "stop", self.UNIT)
        self.publish(source, version="2")
        self.third.until("grep", "2", f"{self.FOLDER}/ran")
        self.second.type(*follow, "--limit-rate", "4K")
        self.second.until("sh", "-c", f"find {self.FOLDER} -name '*.part' -size +0 | grep .")
        for host in self.hosts:
            self.upgrade(host, chosen(artifacts.debs("dht-share")))
        self.assertEqual(self.second.type("cat", f"{self.FOLDER}/current/version").stdout, "1")
        self.second.type(*follow)
        self.publish(source, *wait, "--expect", "2")
        self.publish(source, *wait, "--batch", "1", version="3")
        self.publish("--rollback", *wait)
        self.assertEqual([self.ran(host) for host in followers], [["1", "2", "3", "2"]] * 2)
        self.assertEqual(self.second.system.path(f"{self.FOLDER}/current/same").stat().st_ino,
                         same)
        # The drop-in that 0.5.0 wrote can now remake the folder.
        self.third.type("rm", "-r", self.FOLDER)
        self.third.type("systemctl", "restart", self.UNIT)
        self.publish("--rollback", *wait)
        self.assertEqual(self.ran(self.third)[-1], "3")


@unittest.skipUnless(old_debs("0.3.0"), "DHT_OLD_DEBS has no packages of 0.3.0")
class ClientIni(Upgrade):
    """0.3.0 is the last version whose dhtctl wrote to client.ini."""

    @staticmethod
    def debs():
        return old_debs("0.3.0")

    def test_it_asks_nothing_and_the_machines_stay_in_their_cluster(self):
        first, second, third = self.hosts
        first.system.put(new_machines.MODEL, "/srv/models/model.bin")
        printed = first.type("dhtctl", "init", new_machines.NETWORK, "--share", MODELS).stdout
        second.type("sh", "-c", printed.splitlines()[-1])
        first.type("dht", "put", "0a", "--ip", "192.0.2.7")
        self.assertIn(CLIENT, second.type("dpkg", "--verify", "dht-client", check=False).stdout)

        new = chosen(artifacts.debs("dht-share"))
        with tempfile.TemporaryDirectory() as folder:
            later = [with_other_client_ini(path, pathlib.Path(folder))
                     if path.name.startswith("dht-client_") else path for path in new]
            self.upgrade(first, new)
            self.is_cluster(first, second)
            self.upgrade(first, later)
            self.upgrade(second, later)  # it skips a release
        self.assertIn("server = 127.0.0.1, 192.0.2.11\n",
                      second.type("cat", new_machines.CLIENT).stdout)
        self.is_cluster(first, second)
        self.assertIn("set up already", second.type("sh", "-c", printed.splitlines()[-1]).stdout)
        self.fetches(second)

        # The old version joins with a token that names several servers.
        third.type("dhtctl", "join", stdin=second.type("dhtctl", "token").stdout,
                   seconds=lab.PATIENCE)
        self.is_cluster(*self.hosts)
        first.type("systemctl", "stop", "dht")
        self.assertEqual(first.found(["0a"]), {"0a"})


if __name__ == "__main__":
    if not any(OLD_DEBS.glob("*.deb")):
        print("SKIP: no packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
