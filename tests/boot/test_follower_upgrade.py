# SPDX-License-Identifier: BSD-2-Clause
"""Services that 0.5.0 and 0.6.0 have set up, each with a drop-in of the administrator's, through an
upgrade by apt and by the archive. Their releases have a key for ssh.

DHT_OLD_DEBS has these versions' .deb files, and the source of 0.6.0 in a folder of that name.
DHT_DEBS has the new .deb files. The tests tell one story, in the order of their names.
"""
import json
import unittest

import artifacts
import days
import lab
import manual
from artifacts import here, make_archive

SOURCE, MODELS = "/srv/models/next", "/srv/models"
# A channel with a command, and one without, in a folder whose name systemd's syntax has to quote.
FOLDERS = {"run": f"{MODELS}/run", "plain": f"{MODELS}/100% $plain"}
COMMAND = f"systemctl is-active dht-share && echo $DHT_SEQUENCE $TOKEN >>{FOLDERS['run']}/ran"
DROP_IN = "[Service]\nEnvironment=TOKEN=abc\n"


def drop_ins(name):
    return f"/etc/systemd/system/dht-follow@{name}.service.d"


def old_member_debs(version):
    return [path for path in artifacts.old_debs(version) if not path.name.startswith("dht_")]


def install_archive(host, archive):
    host.system.put(archive, "/root/dht.tar.gz")
    host.type("sh", "-c", "cd /root && rm -rf dht && tar -xf dht.tar.gz && dht/install",
              seconds=lab.PATIENCE)


class Upgrade(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = artifacts.scratch(cls.addClassCleanup)
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.first, cls.new, *cls.followers = hosts = [
            days.Host(cls.bed, f"192.0.2.{number}") for number in range(11, 17)]
        cls.apt_5, cls.apt_6, cls.archive_5, cls.archive_6 = cls.followers
        days.at_once(days.Host.boot, hosts)
        cls.first.system.install(*artifacts.debs("dht-share"))
        cls.first.type("dhtctl", "init", days.NETWORK, "--encrypt", "--share", MODELS,
                       seconds=lab.PATIENCE)
        cls.token = cls.first.type("dhtctl", "token", "--client").stdout.strip()
        cls.channels = {}

    def publish(self, version, *options):
        key = self.scratch / f"key{version}"
        here("ssh-keygen", "-q", "-N", "", "-t", "ed25519", "-f", key)
        self.first.system.put(key, f"{SOURCE}/key", mode=0o600, owner="_dht-share")
        for name in FOLDERS:
            self.channels[name] = json.loads(self.first.type(
                "dht", "-o", "json", "publish", name, SOURCE, *options,
                seconds=lab.BOOT).stdout)["channel"]

    def follow(self, host):
        host.type("dht", "follow", self.channels["run"], FOLDERS["run"], "--service", "--run",
                  COMMAND)
        host.type("dht", "follow", self.channels["plain"], FOLDERS["plain"], "--service")

    def set_up(self, host):
        host.type("dht", "join", "--share", MODELS, stdin=self.token, seconds=lab.PATIENCE)
        for name in FOLDERS:
            host.system.put(DROP_IN, f"{drop_ins(name)}/override.conf")
        self.follow(host)

    def has_key(self, host, version, release="current"):
        public = (self.scratch / f"key{version}.pub").read_text()
        for folder in FOLDERS.values():
            key, = host.system.path(folder).glob(f"{release}/key")
            self.assertEqual(here("ssh-keygen", "-y", "-f", key), public, host.address)

    def test_1_the_old_versions_follow(self):
        self.publish(1)
        for host, version in ((self.apt_5, "0.5.0"), (self.apt_6, "0.6.0"),
                              (self.archive_5, "0.5.0")):
            host.system.install(*old_member_debs(version))
        install_archive(self.archive_6, make_archive(
            artifacts.OLD_DEBS / "0.6.0", artifacts.old_debs("0.6.0"), self.scratch / "old"))
        days.at_once(self.set_up, self.followers)
        for host in self.followers:
            host.until("test", "-s", f"{FOLDERS['run']}/ran", seconds=lab.PATIENCE)
        self.publish(2, "--wait", "3m", "--expect", "4")

    def test_2_the_upgrade(self):
        archive = make_archive(manual.SOURCE, artifacts.chosen(artifacts.debs("dht-share")),
                               self.scratch / "new")
        for host in (self.apt_5, self.apt_6, self.archive_5):
            for path in artifacts.member_debs():
                host.system.put(path, f"/var/tmp/new/{path.name}")
        for host in (self.apt_5, self.apt_6):
            host.type("sh", "-c", "apt-get -qy install --reinstall /var/tmp/new/*",
                      seconds=lab.PATIENCE)
        self.archive_5.type("apt-get", "-qy", "remove", "libdht0", "dht-client", "dht-share",
                            seconds=lab.PATIENCE)
        # The archive refuses what old packages leave, and names these steps.
        self.archive_5.type("sh", "-c", "dpkg --unpack /var/tmp/new/dht-* && "
                            "dpkg --remove dht-client dht-share", seconds=lab.PATIENCE)
        # Any user can lock a folder, which must not hold up the installer.
        self.archive_6.type("systemd-run", "--uid=daemon", "flock", "/etc", "sleep", "infinity")
        self.archive_6.until("sh", "-c", "! flock -n /etc true")
        for host in (self.archive_5, self.archive_6):
            install_archive(host, archive)

    def test_3_the_services_go_on(self):
        self.publish(3, "--wait", "3m", "--expect", "4")
        for host in self.followers:
            ran = host.type("cat", f"{FOLDERS['run']}/ran").stdout.splitlines()
            self.assertEqual((len(ran), ran[-1]), (3, "3 abc"), host.address)
            self.has_key(host, 3)
            self.has_key(host, 2, "releases/2-*")
            for name, sandbox in (("run", "no"), ("plain", "strict")):
                self.assertEqual(host.system.show(f"dht-follow@{name}", "ProtectSystem"),
                                 {"ProtectSystem": sandbox})

    def test_4_a_new_machine_gets_the_key_with_the_publisher_off(self):
        self.first.type("systemctl", "stop", "dht-share")
        self.new.system.install(*artifacts.member_debs())
        self.set_up(self.new)
        for folder in FOLDERS.values():
            self.new.until("test", "-e", f"{folder}/current", seconds=lab.PATIENCE)
        self.has_key(self.new, 3)

    def test_5_the_upgraded_drop_ins_are_those_that_this_version_writes(self):
        def read(host):
            """With the archive, the program has another path."""
            return host.type("sh", "-c", f"sed s,/opt/dht/,/usr/, {drop_ins('?*')}/*").stdout
        for host in self.followers:
            self.assertEqual(read(host), read(self.new), host.address)
            top = "/usr" if host in (self.apt_5, self.apt_6) else "/opt/dht"
            host.type("sh", f"{top}/share/dht-share/upgrade-followers")
            self.assertEqual(read(host), read(self.new), "after a second run")


if __name__ == "__main__":
    if not (artifacts.old_debs("0.5.0") and artifacts.old_debs("0.6.0")):
        print("SKIP: DHT_OLD_DEBS lacks the packages of 0.5.0 or 0.6.0")
        raise SystemExit(77)
    days.main()
