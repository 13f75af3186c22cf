# SPDX-License-Identifier: BSD-2-Clause
"""During an upgrade from the last release, and during a change of the share key, dht machines names
exactly the machines that are left.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's. The
tests tell one story, in the order of their names.
"""
import json
import unittest

import artifacts
import days
import lab
import manual
import releases
import terminal

SHARED = "/srv/models"


class Machines(unittest.TestCase):
    @classmethod
    def packages(cls, host, debs):
        return [path for path in debs if host is cls.server or not path.name.startswith("dht_")]

    @classmethod
    def setUpClass(cls):
        """The server publishes, and the two others follow."""
        bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = cls.viewer, cls.server, cls.other = [
            days.Host(bed, address) for address in days.ADDRESSES]

        def prepare(host):
            host.boot()
            terminal.make_user(host.system)
            host.system.install(*cls.packages(host, artifacts.old_debs(releases.LAST)))
        days.at_once(prepare, cls.hosts)
        cls.server.type("dhtctl", "init", days.NETWORK, "--share", SHARED, seconds=lab.PATIENCE)
        token = cls.server.type("dhtctl", "token", "--client").stdout
        cls.server.system.put("1", f"{SHARED}/next/version")
        publish = ("dht", "publish", "app", f"{SHARED}/next")
        channel = cls.server.type(*publish).stdout.strip()
        for host in (cls.viewer, cls.other):
            host.type("dht", "join", "--share", SHARED, "--follow", channel, stdin=token,
                      seconds=lab.PATIENCE)
        cls.server.type(*publish, "--expect", "2", "--wait", "3m", seconds=2 * lab.BOOT)

    def names(self, left, is_done, status):
        """Waits until an ordinary user sees all machines, of which exactly these are not done.
        Until then, no machine may be shown as done too early, and no status 0 may hide one."""
        left, seen = {host.address for host in left}, []

        def is_exact():
            run = self.viewer.type("dht", "-o", "json", "machines", user=terminal.USER, check=False)
            rows = json.loads(run.stdout).get("machines", [])
            seen[:] = run.returncode, rows
            done = {row["ip"] for row in rows if "reason" not in row and is_done(row)}
            is_whole = [row["ip"] for row in rows] == list(days.ADDRESSES)
            self.assertFalse(done & left or (run.returncode == 0 and not is_whole), seen)
            return is_whole and done | left == set(days.ADDRESSES) and run.returncode == status

        lab.wait_for(is_exact, lambda: seen, 2 * lab.BOOT)
        return seen[1]

    def test_1_an_upgrade(self):
        for number, host in enumerate(self.hosts, 1):
            host.system.install(*self.packages(host, artifacts.chosen(artifacts.debs("dht-share"))))
            version = host.type("dht-share", "--version").stdout.split()[1]
            self.assertNotEqual(version, releases.LAST)
            left = self.hosts[number:]
            self.names(left, lambda row, new=version: row["version"] == new, 7 if left else 0)

    def test_2_a_change_of_the_share_key(self):
        old, = self.names((), lambda _: True, 0)[0]["keys"]
        key = self.server.type("dhtctl", "keygen").stdout
        for host in self.hosts:
            host.system.put(key, "/root/new.key", 0o600)
        steps = [block for block in manual.blocks("doc/security.md")
                 if block.section == "Changing the share key"]
        for step, is_old in zip(steps, ([True, False], [False, True], [False]), strict=True):
            for number, host in enumerate(self.hosts, 1):
                for command in step.commands():
                    host.type("sh", "-ec", f"cd /root; {command.text}")
                self.names(self.hosts[number:], lambda row, wanted=is_old: wanted == [
                    one == old for one in row["keys"]], 0)


if __name__ == "__main__":
    if not artifacts.old_debs(releases.LAST):
        print("SKIP: it needs the last release's packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
