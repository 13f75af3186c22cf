# SPDX-License-Identifier: BSD-2-Clause
"""Two machines share a folder: the commands are those of dht-share(1), typed as they stand there.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import re
import sys
import unittest

import artifacts
import days
import lab
import manual
import terminal

FIRST, SECOND = "192.0.2.11", "192.0.2.12"
EXPOSURE_MAX = 1.5
MODEL = bytes(range(256)) * 20000
SUM = hashlib.sha256(MODEL).hexdigest()
LISTEN = 'listen: { address = "192.0.2.0/24"; client_addresses = ( "127.0.0.1" ); };\n'
SHARE = 'share: { folders = ( "/srv/models" ); to = ( "192.0.2.0/24" ); };\n'
# What is in a command → the machine where it is typed; elsewhere it is the first one.
AT_SECOND = ("fetch",)


class Share(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.first, cls.second = hosts = [days.Host(cls.bed, address)
                                         for address in (FIRST, SECOND)]
        days.at_once(cls.prepare, hosts)
        cls.before = artifacts.files(cls.second.system)
        days.at_once(cls.install, hosts)
        cls.first.system.put(MODEL, "/srv/models/model.bin")
        cls.commands = manual.commands("dht-share.1")

    @staticmethod
    def prepare(host):
        host.boot()
        terminal.make_user(host.system)

    @staticmethod
    def install(host):
        host.system.install(*artifacts.debs("dht-share"))

    def follow(self, part, then=()):
        """Types the manual's next command, which has this part. Returns what it prints."""
        command = self.commands.pop(0)
        self.assertIn(part, command.text)
        host = self.second if any(word in command.text for word in AT_SECOND) else self.first
        with terminal.Terminal(host.system, command.root, sum=SUM) as shell:
            status, printed = shell.type(command.text, then)
        self.assertEqual(status, 0, f"{command.text}\n{printed}")
        return printed

    def fetch(self, check=True):
        """Gets the model at the second machine, and returns the exit status."""
        run = self.second.type("dht", "-S", FIRST, "fetch", SUM, "-o", "/root/model.bin",
                               check=check)
        if run.returncode == 0:
            self.assertEqual(self.second.type("sha256sum", "/root/model.bin").stdout.split()[0],
                             SUM)
            self.second.type("rm", "/root/model.bin")
        return run.returncode

    def providers(self):
        return self.first.type("dht", "get", SUM, check=False).stdout.split()

    # ---- The story ----

    def test_01_as_installed_it_serves_only_its_machine(self):
        for host in (self.first, self.second):
            host.type("systemctl", "is-active", "dht-share")
            listens = host.type("ss", "-Hltn").stdout
            self.assertIn("127.0.0.1:8480", listens)
            self.assertNotIn("192.0.2.", listens)
            failed = host.type("systemctl", "--failed", "--plain", "--no-legend").stdout
            self.assertEqual(failed, "")
            self.assertEqual(host.type("dht", "share", "--check").stdout, "")

    def test_02_the_sandbox_is_tight(self):
        text = self.first.type("systemd-analyze", "security", "dht-share.service",
                               "--no-pager").stdout
        score = float(re.search(r"exposure level for dht-share.service: ([0-9.]+)",
                                text).group(1))
        print(f"systemd-analyze security dht-share: {score}", file=sys.stderr)
        self.assertLessEqual(score, EXPOSURE_MAX)

    def test_03_a_person_shares_a_folder(self):
        self.first.system.put(LISTEN, "/etc/dht/dht.conf.d/10-network.conf")
        self.first.type("systemctl", "restart", "dht")
        command = self.commands.pop(0)
        self.assertIn("dht share", command.text)
        with terminal.Terminal(self.first.system, command.root) as shell:
            shell.press(command.text + "\n")
            shell.wait_for("sharing 1 file\r?\n")
            self.follow("fetch")
            shell.press("\x03")
            status = shell.wait_for(terminal.PROMPT)[0][1]
        self.assertEqual(status, "0")
        found = self.second.type("sha256sum", f"{terminal.HOME}/model.bin").stdout
        self.assertEqual(found.split()[0], SUM)
        self.assertEqual(self.providers(), [])

    def test_04_the_service_shares_it(self):
        self.first.system.put(SHARE, "/etc/dht/share.conf.d/models.conf")
        self.first.type("systemctl", "reload", "dht-share")
        lab.wait_for(lambda: self.providers() == [f"{FIRST}:8480"], "the announcement")
        self.assertEqual(self.fetch(), 0)
        lab.wait_for(lambda: self.first.system.show("dht-share", "StatusText")["StatusText"]
                     .startswith("sharing 1 file, "), "the status text")

    def test_05_stop_and_start(self):
        self.first.type("systemctl", "stop", "dht-share")
        self.assertEqual(self.providers(), [])
        self.assertEqual(self.fetch(check=False), 5)
        self.first.type("systemctl", "start", "dht-share")
        lab.wait_for(lambda: self.fetch(check=False) == 0, "the file after a start")

    def test_06_reboot(self):
        self.first.shut_down()
        self.first.boot()
        lab.wait_for(lambda: self.fetch(check=False) == 0, "the file after a reboot")

    def test_07_a_mistake_is_named(self):
        self.first.system.put("share: { folder = (); };\n", "/etc/dht/share.conf.d/wrong.conf")
        run = self.first.type("dht", "share", "--check", check=False)
        self.assertEqual(run.returncode, 78)
        self.assertIn("/etc/dht/share.conf.d/wrong.conf:1: share.folder: unknown", run.stderr)
        run = self.first.type("systemctl", "reload", "dht-share", check=False)
        self.assertNotEqual(run.returncode, 0)
        self.assertEqual(self.fetch(), 0)
        self.first.type("rm", "/etc/dht/share.conf.d/wrong.conf")

    def test_08_a_folder_that_the_unit_hides(self):
        first = self.first
        first.system.put(b"mine", "/var/tmp/models/mine")
        first.system.put('share: { folders = ( "/var/tmp/models" ); };\n',
                          "/etc/dht/share.conf.d/zz.conf")
        run = first.type("dht", "share", "--check", check=False)
        self.assertEqual(run.returncode, 8)
        self.assertIn("PrivateTmp= hides it from the service", run.stderr)
        first.type("systemctl", "reload", "dht-share")
        lab.wait_for(lambda: "has its own /tmp and /var/tmp" in
                     first.type("journalctl", "-u", "dht-share").stdout, "the hint")
        lab.wait_for(lambda: first.system.show("dht-share", "StatusText")["StatusText"].endswith(
            "; left out: 1 unreadable"), "the status")

    def test_08_what_its_user_may_not_read(self):
        """A folder of root, shown to the service as the manual says."""
        first = self.first
        first.system.put(b"mine", "/root/models/mine")
        first.system.put('share: { folders = ( "/root/models" ); };\n',
                          "/etc/dht/share.conf.d/zz.conf")
        first.type("systemctl", "restart", "dht-share")
        lab.wait_for(lambda: "may not read, see THE SERVICE in dht-share(1)" in
                     first.type("journalctl", "-u", "dht-share").stdout, "the hint")
        block, = [block for block in manual.blocks("dht-share.1") if "[Service]" in block.text]
        first.system.put(block.text, "/etc/systemd/system/dht-share.service.d/folders.conf")
        first.system.put('share: { folders = ( "/run/models" ); };\n',
                          "/etc/dht/share.conf.d/zz.conf")
        first.type("systemctl", "daemon-reload")
        self.assertRegex(first.type("dht", "share", "--check").stderr,
                         r"^.*models.conf:1: share.folders has no effect: .*/zz.conf:1\n$")
        first.type("systemctl", "restart", "dht-share")
        lab.wait_for(lambda: first.type("dht", "get", "-f", "/root/models/mine",
                                        check=False).returncode == 0, "root's folder")

    def test_09_all_of_the_manual_was_typed(self):
        self.assertEqual(self.commands, [])

    def test_10_the_other_packages_stay_as_they_are(self):
        """Purges dht-share, and then the rest."""
        second = self.second
        second.system.put("[default]\n", "/etc/dht/client.ini")
        second.type("apt-get", "-qy", "purge", "dht-share", seconds=120)
        second.type("dht", "ping")
        self.assertEqual(second.type("ls", "/etc/dht").stdout.split(),
                         ["client.ini", "dht.conf", "dht.conf.d"])
        for kind in ("passwd", "group"):
            self.assertNotEqual(second.type("getent", kind, "_dht-share", check=False).returncode,
                                0)
        second.type("apt-get", "-qy", "purge", *artifacts.PACKAGES, seconds=120)
        left = artifacts.left_behind(second.system, self.before)
        self.assertEqual({path for path in left if not path.startswith(terminal.HOME)}, set())


if __name__ == "__main__":
    days.main()
