# SPDX-License-Identifier: BSD-2-Clause
"""A fleet of the last release is upgraded one machine at a time, with and without a share key.
Two of its machines publish after each step, so each version publishes to the other.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's.
"""
import hashlib
import itertools
import json
import unittest

import artifacts
import days
import lab
import releases
import terminal

SHARED, SOURCE, FOLDER = "/srv/models", "/srv/models/next", "/srv/models/app"
SIGNING_KEY = "/root/signing.key"
WAIT = ("--expect", "3", "--wait", "4m")  # a restarted server delays the verdict by over a minute


class RollingUpgrade(unittest.TestCase):
    def begin(self, has_key):
        """The first machine is the server. All follow release 1."""
        bed = days.new_bed(self.addCleanup)
        self.hosts = self.server, self.middle, self.last = [
            days.Host(bed, address) for address in days.ADDRESSES]
        self.numbers, self.channel = itertools.count(1), "app"
        days.at_once(self.prepare, self.hosts)
        self.server.type("dhtctl", "init", days.NETWORK, "--share", SHARED,
                         "--encrypt" if has_key else "--no-encrypt", seconds=lab.PATIENCE)
        token = self.server.type("dhtctl", "token", "--client").stdout
        for host in (self.middle, self.last):
            host.type("dht", "join", "--share", SHARED, stdin=token, seconds=lab.PATIENCE)
        files = self.build(self.server, has_secret=has_key)
        self.channel = self.publish(self.server, SOURCE)["channel"]
        for host in self.hosts:
            host.type("dht", "follow", self.channel, FOLDER, "--service", "--run", "true")
        self.publish(self.server, SOURCE, *WAIT)
        self.all_have(files)
        return files

    def packages(self, host, debs):
        return [path for path in debs if host is self.server or not path.name.startswith("dht_")]

    def prepare(self, host):
        host.boot()
        terminal.make_user(host.system)
        host.system.install(*self.packages(host, artifacts.old_debs(releases.LAST)))
        host.system.put(f"dht-signing-key-1 {'17' * 32}\n", SIGNING_KEY, mode=0o600)

    def build(self, host, has_secret):
        """Writes the next release, and returns its files."""
        number = next(self.numbers)
        files = {"version": b"%d" % number, "weights": lab.random_bytes(2 << 20)}
        if has_secret:
            files.update(env=b"password %d" % number, model=lab.random_bytes(2 << 20))
        host.type("rm", "-rf", SOURCE)
        for name, data in files.items():
            mode = 0o600 if name in ("env", "model") else 0o644
            host.system.put(data, f"{SOURCE}/{name}", mode, "_dht-share")
        return files

    def publish(self, host, *arguments):
        run = host.type("dht", "-o", "json", "publish", self.channel, "--signing-key", SIGNING_KEY,
                        *arguments, check=False, seconds=2 * lab.BOOT)
        self.assertEqual(run.returncode, 0, f"{host.address}: {run.stdout}{run.stderr}")
        return json.loads(run.stdout)

    def all_have(self, files):
        for host in self.hosts:
            found = {path.name: path.read_bytes()
                     for path in host.system.path(f"{FOLDER}/current").iterdir()}
            self.assertTrue(found == files, f"{host.address}: {sorted(found)}")

    def upgrade_in_turn(self, has_secret):
        """Returns the files of the last release."""
        for host in (self.last, self.middle, self.server):
            host.system.install(*self.packages(host, artifacts.chosen(artifacts.debs("dht-share"))))
            self.assertNotIn(releases.LAST, host.type("dht-share", "--version").stdout)
            for publisher, options in ((self.server, ()), (self.last, ("--batch", "1"))):
                files = self.build(publisher, has_secret)
                self.publish(publisher, SOURCE, *options, *WAIT)
                self.all_have(files)
        return files

    def user_gets(self, data):
        return self.middle.type("dht", "fetch", hashlib.sha256(data).hexdigest(), "-o",
                                "/var/tmp/got", user="user", check=False,
                                seconds=lab.PATIENCE).returncode == 0

    def test_with_a_key_private_files_arrive_throughout_and_end_up_private(self):
        self.begin(has_key=True)
        files = self.upgrade_in_turn(has_secret=True)
        self.assertEqual({name for name, data in files.items() if self.user_gets(data)},
                         {"version", "weights"})

    def test_without_a_key_a_release_from_before_the_upgrade_can_come_back(self):
        first = self.begin(has_key=False)
        self.server.type("cp", "-a", SOURCE, f"{SHARED}/first")  # followers keep only two releases
        self.upgrade_in_turn(has_secret=False)
        self.publish(self.server, "--rollback", "--to", "1", *WAIT)
        self.all_have(first)


if __name__ == "__main__":
    if not artifacts.old_debs(releases.LAST):
        print("SKIP: it needs the last release's packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
