# SPDX-License-Identifier: BSD-2-Clause
"""The clients on a server's own machine: during restarts of a hand-made cluster, under the
settings that doc/security.md advises, and after the server has gone for good.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import json
import unittest

import artifacts
import days
import lab
import manual
import terminal

CONF, = (block.text.replace("#cluster:", "cluster:") for block in manual.blocks("README.md")
         if not block.commands())
RESTRICTED, = (block.text for block in manual.blocks("doc/security.md")
               if block.text.startswith("clients: {"))
ADDRESS_FILE, KEY = "/run/dht/address", "/etc/dht/client.key"
HASHES = [f"{number:040}" for number in range(100)]
# Holds a restart between the old server's end and the new one's start.
HOLD = """[Service]
ExecStartPre=+sh -c 'touch /run/held; while test -e /run/hold; do sleep 0.1; done'
"""
# Three of the puts start at that moment.
PUTS = f"""set -e
for hash in {" ".join(HASHES)}; do
    case $hash in *25 | *50 | *75) ;; *) dht put $hash; continue ;; esac
    rm -f /run/held; touch /run/hold
    systemctl restart --no-block dht
    until test -e /run/held; do sleep 0.1; done
    dht put $hash &
    until ss -uap | grep -q "pid=$!," || ! kill -0 $!; do sleep 0.1; done
    rm /run/hold
    wait $!
done
"""


class LocalClients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = [days.Host(cls.bed, address) for address in days.ADDRESSES]
        cls.first, cls.second, cls.third = cls.hosts

        def prepare(host):
            host.boot()
            terminal.make_user(host.system)
            host.system.install(*artifacts.debs("dht-share", "python3-dht"))
        days.at_once(prepare, cls.hosts)

    def wait_for_cluster(self):
        for host in self.hosts:
            host.type("dhtctl", "wait", "--healthy", "--members", "3", seconds=lab.PATIENCE)

    def test_1_puts_through_restarts(self):
        key = self.first.type("dhtctl", "keygen").stdout
        for host in self.hosts:
            host.system.put(key, "/root/cluster.key", mode=0o600)
            host.system.put(CONF, "/root/dht.conf")
            host.type("sh", "-ec", "cd; install -m 640 -g _dht dht.conf cluster.key /etc/dht; "
                      "systemctl restart dht; systemctl try-restart dht-share")
        self.wait_for_cluster()
        self.first.system.put(HOLD, "/etc/systemd/system/dht.service.d/hold.conf")
        self.first.type("systemctl", "daemon-reload")
        self.first.type("bash", "-c", PUTS, seconds=4 * lab.PATIENCE)
        for host in self.hosts:
            self.assertEqual(host.found(HASHES), set(HASHES))

    def test_2_restricted_clients(self):
        """After init and join the clients ask 127.0.0.1, and dht share names another address."""
        share = ("--share", "/srv/models")
        self.first.type("dhtctl", "init", days.NETWORK, "--encrypt", *share, seconds=lab.PATIENCE)
        token = self.first.type("dhtctl", "token").stdout
        line = f"fleet {lab.random_bytes(32).hex()}\n"
        for host in self.hosts:
            if host is not self.first:
                host.type("dhtctl", "join", *share, stdin=token, seconds=lab.PATIENCE)
            host.system.put(line, "/etc/dht/keys", mode=0o640, group="_dht")
            host.system.put(RESTRICTED, "/etc/dht/dht.conf.d/30-clients.conf")
            host.system.put(line, KEY, mode=0o644)
            host.system.put(f"[default]\nkey = {KEY}\n", "/etc/dht/client.ini.d/30-key.ini")
            hint = f"chgrp _dht-share {KEY} && chmod 640 {KEY}"
            self.assertIn(hint, host.type("dht", "put", "aa", check=False).stderr)
            host.type("sh", "-ec", f"{hint}; systemctl reload dht; systemctl restart dht-share")
        self.wait_for_cluster()
        self.assertEqual(self.first.type("dht", "put", "aa", "--ip", "192.0.2.7",
                                         check=False).returncode, 4)

    def test_3_a_release_from_a_servers_machine(self):
        self.first.system.put("weights\n", "/srv/models/next/file")
        publish = ("dht", "-o", "json", "publish", "llama", "/srv/models/next")
        channel = json.loads(self.first.type(*publish).stdout)["channel"]
        for host in self.second, self.third:
            host.type("dht", "follow", channel, "/srv/models/llama", "--service")
        self.first.type(*publish, "--expect", "2", "--wait", "2m", seconds=2 * lab.PATIENCE)
        self.assertEqual(self.third.type("cat", "/srv/models/llama/current/file").stdout,
                         "weights\n")
        self.assertIn("2 complete", self.second.type("dht", "-o", "table", "progress", channel,
                                                     "--once", user=terminal.USER).stdout)

    def test_4_an_ordinary_user(self):
        def type_as_user(*words, **more):
            return self.first.type(*words, user=terminal.USER, **more)

        self.assertIn(f"{self.first.address}:8480",
                      type_as_user("dht", "get", "--file", "/srv/models/next/file").stdout)
        type_as_user("python3", "-c", f"import dht; assert dht.Client().get('{HASHES[0]}')")
        run = type_as_user("dht", "put", "aa", check=False)
        self.assertEqual(run.returncode, 78)
        self.assertIn(KEY, run.stderr)
        # The guide's remedy is a key in the user's own settings.
        type_as_user("sh", "-ec", "umask 077; mkdir -p ~/.config/dht; cd ~/.config/dht; "
                     "cat > own.key; printf '[default]\\nkey = own.key\\n' > client.ini",
                     stdin=self.first.type("cat", KEY).stdout)
        self.first.type("install", "-d", "-o", terminal.USER, "/srv/models/ci")
        type_as_user("sh", "-ec", "echo built > /srv/models/ci/file; dht publish ci /srv/models/ci")

    def test_5_a_server_that_has_gone_for_good(self):
        self.third.type("systemctl", "stop", "dht")
        self.third.type("test", "-s", ADDRESS_FILE)
        self.third.type("apt-get", "-qy", "remove", "dht")
        self.third.type("test", "!", "-e", ADDRESS_FILE)
        for page in "dht-cluster", "dht-container":
            self.third.type("sh", "-c", f"dpkg -L dht-client | grep man7/{page}.7")


if __name__ == "__main__":
    days.main()
