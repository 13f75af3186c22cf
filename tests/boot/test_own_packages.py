# SPDX-License-Identifier: BSD-2-Clause
"""dht's own packages go out in a release, and the followers' command installs them: by apt on two
machines, and by the archive on a third. The followers begin with the last release.

DHT_DEBS has this build's .deb files, and DHT_OLD_DEBS those and the source of the last release. The
tests tell one story, in the order of their names.
"""
import json
import unittest

import artifacts
import days
import lab
import manual
import releases

MODELS, SOURCE, UNIT = "/srv/models", "/srv/models/next", "dht-follow@dht"
COMMAND = ('echo began $DHT_SEQUENCE >>/root/ran && cd "$DHT_RELEASE" && sh -e ./job && '
           "echo ended $DHT_SEQUENCE >>/root/ran")
INSTALL = """if [ -e /opt/dht ]; then
    rm -rf /root/dht && tar -C /root -xf dht-*.tar.gz
    rm /var/lib/dht-install/started # so that the same version counts as a new one
    /root/dht/install
else
    apt-get -qy install --reinstall ./*.deb
fi
"""
REMOVE = "if [ -e /opt/dht ]; then /opt/dht/install --remove; else apt-get -qy remove dht-share; fi"


class OwnPackages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = artifacts.scratch(cls.addClassCleanup)
        bed = days.new_bed(cls.addClassCleanup)
        cls.first, *cls.followers = hosts = [
            days.Host(bed, f"192.0.2.{number}") for number in range(11, 15)]
        *cls.by_apt, cls.by_archive = cls.followers
        days.at_once(days.Host.boot, hosts)
        cls.first.system.install(*artifacts.debs("dht-share"))
        cls.first.type("dhtctl", "init", days.NETWORK, "--share", MODELS, seconds=lab.PATIENCE)

    def publish(self, job, *options, status=0):
        self.first.system.put(job, f"{SOURCE}/job")
        run = self.first.type("dht", "-o", "json", "publish", "dht", SOURCE, *options,
                              seconds=lab.BOOT, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return json.loads(run.stdout)

    def in_batches(self, job, status=0):
        for host in self.followers:
            host.system.put("", "/root/ran")
        return self.publish(job, "--batch", "1", "--expect", "3", "--wait", "4m", status=status)

    def ran(self, host):
        return host.type("cat", "/root/ran").stdout.splitlines()

    def has_settled(self, host):
        """Waits until nothing is deferred any more. No dpkg may have been interrupted."""
        host.until("sh", "-c", "! systemctl is-active 'dht-follow-later-*'", seconds=lab.PATIENCE)
        self.assertEqual(host.type("dpkg", "--audit").stdout, "")
        self.assertEqual(host.type("systemctl", "--failed", "--no-legend").stdout, "")

    def runs_installed_program(self, host, unit=UNIT):
        pid = host.system.show(unit, "MainPID")["MainPID"]
        self.assertRegex(host.type("readlink", f"/proc/{pid}/exe").stdout, r"/bin/dht-share\n$")
        self.assertNotIn(releases.LAST, host.type(f"/proc/{pid}/exe", "--version").stdout)

    def test_1_the_last_release_follows(self):
        old = artifacts.old_debs(releases.LAST)
        for host in self.by_apt:
            host.system.install(*(path for path in old if not path.name.startswith("dht_")))
        archive = artifacts.make_archive(artifacts.OLD_DEBS / releases.LAST, old,
                                         self.scratch / "old")
        self.by_archive.system.put(archive, "/root/old.tar.gz")
        self.by_archive.type("sh", "-c", "cd /root && tar -xf old.tar.gz && dht/install",
                             seconds=lab.PATIENCE)
        channel = self.publish("true")["channel"]
        token = self.first.type("dhtctl", "token", "--client").stdout.strip()
        for host in self.followers:
            host.type("dht", "join", "--share", MODELS, stdin=token, seconds=lab.PATIENCE)
            host.type("dht", "follow", channel, f"{MODELS}/dht", "--service", "--run", COMMAND)
            host.type("dht", "follow", channel.replace("dht@", "other@"), f"{MODELS}/other",
                      "--service")
        self.publish("true", "--expect", "3", "--wait", "4m")

    def test_2_the_upgrade_in_batches(self):
        archive = artifacts.make_archive(
            manual.SOURCE, artifacts.chosen(artifacts.debs("dht-share")), self.scratch / "new")
        for path in (*artifacts.member_debs(), archive):
            self.first.system.put(path, f"{SOURCE}/{path.name}")
        self.assertEqual(self.in_batches(INSTALL)["outcome"], "released")
        for host in self.followers:
            self.has_settled(host)
            self.runs_installed_program(host)
            self.runs_installed_program(host, "dht-follow@other")
            host.type("grep", "dht-follow", "/etc/needrestart/conf.d/dht-share.conf")
        self.publish(INSTALL, "--expect", "3", "--wait", "4m")
        for host in self.followers:
            self.assertEqual(self.ran(host), ["began 2", "ended 2"], host.address)

    def test_3_the_installer_of_a_revert_is_not_killed_either(self):
        """The second installer of the bad release replaces the restart that the first has left."""
        self.in_batches(INSTALL + INSTALL + "false", status=7)
        lab.wait_for(lambda: any("ended 2" in self.ran(host) for host in self.followers),
                     "the command has run for the former release")
        for host in self.followers:
            self.has_settled(host)
            self.runs_installed_program(host)
        self.assertEqual(sorted(map(self.ran, self.followers)),
                         [[], [], ["began 3", "began 2", "ended 2"]])

    def test_4_a_removal(self):
        number = self.publish(REMOVE)["sequence"]
        for host in self.followers:
            host.until("sh", "-c", "! systemctl is-active 'dht-follow*'", seconds=lab.PATIENCE)
            self.has_settled(host)
            self.assertEqual(self.ran(host)[-1], f"ended {number}")
            host.type("test", "!", "-e", f"{MODELS}/dht/releases/.command-due")


if __name__ == "__main__":
    if not artifacts.old_debs(releases.LAST):
        print(f"SKIP: DHT_OLD_DEBS lacks the packages of {releases.LAST}")
        raise SystemExit(77)
    days.main()
