# SPDX-License-Identifier: BSD-2-Clause
"""The share key with the packages: the sandboxed service reads it, users fetch without it, and a
purge removes it. One server shares files, one has no dht-share, and a third machine only fetches.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import re
import unittest

import artifacts
import days
import lab
import manual
import terminal

KEY, PAGE = "/etc/dht/share.key", "doc/security.md"
MODEL = lab.random_bytes(3 << 20)
SUM = hashlib.sha256(MODEL).hexdigest()


class ShareKey(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        debs = {"192.0.2.11": artifacts.debs("dht-share"), "192.0.2.12": artifacts.debs(),
                "192.0.2.21": artifacts.member_debs()}
        cls.first, cls.bare, cls.member = hosts = [
            days.Host(cls.bed, address) for address in debs]

        def prepare(host):
            host.boot()
            terminal.make_user(host.system)
            host.system.install(*debs[host.address])
        days.at_once(prepare, hosts)

    def fetches(self, host):
        for command in (("dht", "fetch", SUM, "--wait", f"{lab.PATIENCE}s"),
                        ("curl", "-fsS", "--retry", 5, "--retry-all-errors",
                         f"http://127.0.0.1:8480/sha256/{SUM}")):
            host.type("rm", "-f", "/var/tmp/got")
            host.type(*command, "-o", "/var/tmp/got", user=terminal.USER, seconds=2 * lab.PATIENCE)
            self.assertEqual(host.type("sha256sum", "/var/tmp/got").stdout.split()[0], SUM)

    def access(self, host):
        return host.type("stat", "-c", "%U:%G %a", KEY, check=False).stdout.strip()

    def status(self, host, ip, **how):
        return host.type("curl", "-so", "/dev/null", "-w", "%{http_code}",
                         f"http://{ip}:8480/sha256/{SUM}", **how).stdout

    def join(self, host, program, token):
        return host.type(program, "join", stdin=token, seconds=lab.PATIENCE)

    def test_1_a_server_without_dht_share_hands_the_key_on(self):
        self.first.system.put(MODEL, "/srv/models/model.bin")
        self.first.type("dhtctl", "init", "192.0.2.0/24", "--share", "/srv/models",
                        seconds=lab.PATIENCE)
        said = self.join(self.bare, "dhtctl", self.first.type("dhtctl", "token").stdout).stderr
        self.assertIn("stored for root alone", said)
        token = self.bare.type("dhtctl", "token", "--client").stdout
        self.assertEqual(self.join(self.member, "dht", token).stderr, "")
        self.assertEqual([self.access(host) for host in (self.first, self.bare, self.member)],
                         ["root:_dht-share 640", "root:root 600", "root:_dht-share 640"])
        self.fetches(self.member)
        self.assertEqual(self.status(self.member, "192.0.2.11"), "426")

    def test_1a_share_users_keeps_a_second_user_out(self):
        host, users = self.member, "/etc/dht/share.conf.d/50-users.conf"
        example, = (block.text for block in manual.blocks(PAGE) if "users =" in block.text)
        host.system.put(example, users)
        host.type("sh", "-ec", "groupadd ml; useradd deploy; systemctl reload dht-share")
        self.assertEqual(self.status(host, "127.0.0.1", user=terminal.USER), "403")
        run = host.type("dht", "fetch", SUM, "-o", "/var/tmp/other", user=terminal.USER,
                        check=False)
        self.assertEqual(run.returncode, 6, run.stderr)
        self.assertIn("share.users", run.stderr)
        host.type("runuser", "-u", "deploy", "--", "dht", "fetch", SUM, "-o", "/var/tmp/deployed")
        host.type("usermod", "-aG", "ml", terminal.USER)
        self.fetches(host)
        host.type("sh", "-ec", f"rm {users}; systemctl reload dht-share")

    def test_1b_a_lost_setting_opens_nothing(self):
        self.first.type("sh", "-ec", "rm /etc/dht/share.conf.d/20-key.conf; dht share --check; "
                                     "systemctl restart dht-share")
        self.assertEqual(self.status(self.member, "192.0.2.11"), "426")
        self.fetches(self.member)

    def test_1c_a_key_that_all_can_read_is_refused(self):
        host = self.member
        host.type("sh", "-ec", f"chgrp root {KEY}; chmod 644 {KEY}")
        self.assertNotEqual(host.type("systemctl", "restart", "dht-share", check=False).returncode,
                            0)
        advice = re.search("chgrp .*", host.type("dht", "share", "--check", check=False).stderr)[0]
        host.type("sh", "-ec", f"{advice}; systemctl restart dht-share")
        self.fetches(host)

    def test_2_a_reader_gets_no_token(self):
        self.first.type("usermod", "-aG", "_dht-read", terminal.USER)
        run = self.first.type("runuser", "-u", terminal.USER, "--", "dhtctl", "token", "--client",
                              check=False)
        self.assertEqual((run.returncode, run.stdout), (4, ""))
        self.assertIn("only root may read", run.stderr)

    def test_3_dht_share_comes_later(self):
        self.bare.system.install(*artifacts.debs("dht-share"))
        self.assertNotEqual(self.bare.system.show("dht-share", "ActiveState")["ActiveState"],
                            "active")
        self.join(self.bare, "dhtctl", self.first.type("dhtctl", "token").stdout)
        self.fetches(self.bare)

    def test_3a_init_says_that_it_replaces_a_lost_key(self):
        init = ("dhtctl", "init", "192.0.2.0/24", "--encrypt")
        self.assertNotIn("was lost", self.bare.type(*init, seconds=lab.PATIENCE).stderr)
        self.bare.type("rm", KEY)
        self.assertIn("was lost", self.bare.type(*init, seconds=lab.PATIENCE).stderr)
        self.bare.type("dhtctl", "join", "--force", seconds=lab.PATIENCE,
                       stdin=self.first.type("dhtctl", "token").stdout)
        self.fetches(self.bare)

    def test_4_reloads_change_the_key(self):
        hosts = self.first, self.bare, self.member
        new = self.first.type("dhtctl", "keygen").stdout
        pid = self.first.system.pid_of("dht-share")
        for host in hosts:
            host.system.put(new, "/root/new.key", 0o600)
        for block in manual.blocks(PAGE):
            for host in hosts if block.section == "Changing the share key" else ():
                for command in 2 * list(block.commands()):
                    host.type("sh", "-ec", f"cd /root; {command.text}")
                if "rm " not in block.text:
                    lab.wait_for(lambda h=host: "with another key" in h.system.show(
                        "dht-share", "StatusText")["StatusText"], "the count in the status")
        self.assertEqual(self.first.type("cat", KEY).stdout, new)
        self.assertEqual(self.first.system.pid_of("dht-share"), pid)
        self.fetches(self.member)
        self.bare.type("systemctl", "stop", "dht-share")
        self.bare.type("dht", "fetch", SUM, "--key-file", KEY, "-o", "/root/got")

    def test_5_a_credential(self):
        unit, = (block.text for block in manual.blocks(PAGE) if f":{KEY}" in block.text)
        self.member.system.put(unit, "/etc/systemd/system/dht-share.service.d/key.conf")
        self.member.type("sh", "-ec", f"""chgrp root {KEY}; chmod 600 {KEY}
            echo 'share: {{ encryption = "require"; }};' >/etc/dht/share.conf.d/20-key.conf
            systemctl daemon-reload; systemctl restart dht-share; systemctl reload dht-share""")
        self.fetches(self.member)

    def test_6_the_last_package_that_needs_the_key_removes_it(self):
        def purge(host, package):
            host.type("apt-get", "-qy", "purge", package, seconds=lab.PATIENCE)
            return self.access(host)
        self.assertEqual(purge(self.member, "dht-share"), "")
        self.assertEqual(purge(self.first, "dht-share"), "root:root 640")
        self.assertIn("share key", self.first.type("dhtctl", "token", "--client").stderr)
        self.assertEqual(purge(self.first, "dht"), "")
        self.assertEqual(purge(self.bare, "dht"), "root:_dht-share 640")


if __name__ == "__main__":
    days.main()
