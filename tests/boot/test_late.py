# SPDX-License-Identifier: BSD-2-Clause
"""A boot in which groups, an interface and a mount come 30 s late, as with LDAP, a VLAN and NFS.

Nobody helps the services afterwards. The tests tell one story, in the order of their names.
"""
import hashlib
import json

import artifacts
import lab

ADDRESS, LATE_S = "192.0.2.7", 30
TEXT = "a shared file\n"
HASH = hashlib.sha256(TEXT.encode()).hexdigest()
DHT_CONF = """listen: { address = "lan.100"; };
control: { admin_group = "admins"; read_group = "readers"; };
"""
SHARE_CONF = f"""share: {{
  folders = ( "/srv/files" ); to = ( "192.0.2.0/24" ); users = ( "@readers" );
  metrics = ( "{ADDRESS}:8481" );
}};
"""
# It also waits for the test, which may need longer than LATE_S to look at the services.
LATE = f"""sleep {LATE_S}
until [ -e /run/looked ]; do sleep 0.2; done
groupadd --users ann admins
groupadd --users bob readers
ip link add lan.100 type veth peer name other
ip address add {ADDRESS}/24 dev lan.100
ip link set other up
ip link set lan.100 up
mount --bind /srv/volume /srv/files
"""
LATE_UNIT = """[Service]
ExecStart=/bin/sh -e /usr/local/late
[Install]
WantedBy=multi-user.target
"""


class Late(lab.BootTest):
    def status_text(self, unit):
        return self.system.show(unit, "StatusText")["StatusText"]

    def waits(self, unit, words):
        lab.wait_for(lambda: words in self.status_text(unit), f"{unit} says '{words}'")

    def succeeds(self, *command, user=None):
        return self.system.run(*command, user=user, check=False).returncode == 0

    def gets(self, address, user=None):
        return self.system.run("curl", "-sf", "--noproxy", "*",
                               f"http://{address}:8480/sha256/{HASH}", user=user,
                               check=False).stdout == TEXT

    def reboot(self):
        self.system.poweroff()
        self.assertEqual(self.system.start(), "running")

    def test_1_the_services_start_and_say_what_they_lack(self):
        self.system.install(*artifacts.debs("dht-share"))
        self.system.put(DHT_CONF, "/etc/dht/dht.conf.d/50-late.conf")
        self.system.put(SHARE_CONF, "/etc/dht/share.conf.d/50-late.conf")
        self.system.put(TEXT, "/srv/volume/file")
        self.system.put(LATE, "/usr/local/late")
        self.system.put(LATE_UNIT, "/etc/systemd/system/late.service")
        self.system.run("sh", "-ec", "mkdir /srv/files; useradd ann; useradd bob")
        self.system.run("systemctl", "enable", "late", "dht-share")
        self.reboot()

        reasons = json.loads(self.system.run("dhtctl", "-o", "json", "status",
                                             check=False).stdout)["reasons"]
        self.assertRegex(" ".join(reasons), "lan.100: this machine has no such.*there is no group")
        self.waits("dht", "degraded: listen.address lan.100")
        self.waits("dht-share", f"waiting for an address in share.to, {ADDRESS}, @readers")
        for user in "ann", "bob":
            self.assertFalse(self.succeeds("dhtctl", "peers", user=user))
        for unit in "dht", "dht-share", "dht-follow@any":
            self.assertIn("nss-user-lookup.target", self.system.show(unit, "After")["After"])

    def test_2_dhtd_serves_once_all_is_there(self):
        self.system.run("touch", "/run/looked")
        lab.wait_for(lambda: self.succeeds("dhtctl", "status", user="bob"), "a healthy server",
                     LATE_S + lab.PATIENCE)
        self.system.run("dht", "-S", ADDRESS, "--tries", "30", "ping")
        self.assertTrue(self.succeeds("dhtctl", "log-level", "info", user="ann"))
        self.assertFalse(self.succeeds("dhtctl", "log-level", "info", user="bob"))

    def test_3_so_does_dht_share(self):
        found = self.system.run("dht", "want", HASH, "--wait", f"{lab.PATIENCE}s",
                                seconds=2 * lab.PATIENCE).stdout
        self.assertIn(f"{ADDRESS}:8480", found)
        self.assertTrue(self.gets(ADDRESS))
        self.assertEqual([self.gets("127.0.0.1", user) for user in ("ann", "bob")], [False, True])
        self.system.run("curl", "-sf", "--noproxy", "*", f"http://{ADDRESS}:8481/metrics")
        lab.wait_for(lambda: "waiting" not in self.status_text("dht-share"), "nothing is missing")

    def test_4_a_late_address_in_share_listen_and_a_late_host_name(self):
        self.system.put('share: { listen = ( "192.0.2.8:8480" ); };\n',
                        "/etc/dht/share.conf.d/60-listen.conf")
        self.system.put("[default]\nserver = directory.example\n", "/etc/dht/client.ini.d/a.ini")
        self.assertFalse(self.succeeds("systemctl", "restart", "dht-share"))
        self.waits("dht-share", "directory.example:8470 has no address")
        self.system.run("sh", "-c", f"echo {ADDRESS} directory.example >>/etc/hosts")
        self.waits("dht-share", "waiting for 192.0.2.8")
        self.system.run("ip", "address", "add", "192.0.2.8/24", "dev", "lan.100")
        lab.wait_for(lambda: self.gets("192.0.2.8"), "the file is served there")
        lab.wait_for(lambda: "waiting" not in self.status_text("dht-share"), "nothing is missing")


if __name__ == "__main__":
    lab.main()
