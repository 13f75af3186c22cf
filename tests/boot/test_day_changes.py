# SPDX-License-Identifier: BSD-2-Clause
"""A cluster of three is upgraded, gets a new key, is backed up, lost and restored."""
import days


class Changes(days.Day):
    def test_1_it_is_set_up(self):
        days.at_once(lambda host: host.join(self.key), self.hosts)
        self.members(3)
        self.put(300)
        self.drop(100)
        self.is_true("three servers")
        self.is_healthy()

    def test_2_it_is_upgraded(self):
        """One machine after the other is upgraded with apt."""
        for host in self.hosts:
            host.install(again=True)
            self.put(20, host)
            self.is_true(f"{host.address} is upgraded")
        self.members(3)
        self.is_healthy()

    def test_3_it_gets_another_key(self):
        """All servers take each step before the next one. The new key must outlast a restart."""
        old = self.hosts[0].keys()
        new = self.hosts[0].type("dhtctl", "keygen").stdout
        for host in self.hosts:
            host.system.put(new, "/root/new.key", mode=0o600)
            host.type("dhtctl", "keys", "add", "--key-file", "/root/new.key")
        added, = set(self.hosts[0].keys()) - set(old)
        for step, key in (("use", added), ("remove", old[0])):
            for host in self.hosts:
                host.until("dhtctl", "keys", step, key)
            self.is_true(f"keys {step}")
        for host in self.hosts:
            host.type("systemctl", "restart", "dht")
            self.members(3)
            self.assertEqual(host.keys(), [added])
            self.is_true(f"{host.address} has started with the new key")
        self.is_healthy()

    def test_4_it_is_backed_up_and_restored(self):
        """All disks are lost at once. What was withdrawn must stay withdrawn."""
        for host in self.hosts:
            host.type("dhtctl", "export", "/root/backup.ndjson")
        for host in self.hosts:
            host.type("systemctl", "stop", "dht")
        for host in self.hosts:
            host.type("find", "/var/lib/dht", "-type", "f", "-delete")
            host.type("systemctl", "start", "dht")
        self.members(3)
        for host in self.hosts:
            host.type("dhtctl", "import", "/root/backup.ndjson")
        self.becomes_true("the backup is back")
        self.is_healthy()


if __name__ == "__main__":
    days.main()
