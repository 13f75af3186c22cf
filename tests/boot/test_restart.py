# SPDX-License-Identifier: BSD-2-Clause
"""Restarts and upgrades dhtd in a booted Debian, while clients send each request only once. Nothing
may be lost, and the pause must be short.

DHT_DEBS is the folder of the .deb files; DHT_RESTARTS how often dhtd is restarted (5; 100 for the
long run), DHT_RECORDS how many records there are (10000; 1000000), DHT_RATE requests a second
(10000), DHT_PAUSE_MS the pause that 99 of 100 restarts may take (1000, as other work on the machine
counts too). With DHT_LONGEST_JOURNAL the records are first renewed until a compaction is near.
"""
import itertools
import math
import os
import pathlib
import re
import sys
import time

import artifacts
import lab
import load
import statefile  # lab.py has put its folder into the path

RESTARTS = int(os.environ.get("DHT_RESTARTS") or 5)
RECORDS = int(os.environ.get("DHT_RECORDS") or 10000)
PAUSE_MS = int(os.environ.get("DHT_PAUSE_MS") or 1000)
# This machine decides how much the sockets can hold while nobody reads them.
RMEM_MAX = int(pathlib.Path("/proc/sys/net/core/rmem_max").read_text())
RATE = int(os.environ.get("DHT_RATE") or (10000 if RMEM_MAX >= 4 << 20 else 500))
KEYS = """
import hashlib, sys
for number in range(int(sys.argv[1])):
    print(hashlib.sha256(b"%d" % number).hexdigest())
"""
PUT = "python3 /root/keys.py {0} | dht put --stdin --ip 192.0.2.7 --port 80 --ttl 1d >/dev/null"
CLUSTER = ('listen: {{ address = "127.0.0.{0}"; }};\n'
           'cluster: {{ seeds = ( "127.0.0.11", "127.0.0.12" ); }};\n')


def pauses(times, moments):
    """For each moment, the longest time in ms that a request sent about then took; sorted."""
    found = [0.0] * len(moments)
    for when, took in times:
        for index, (start, end) in enumerate(moments):
            if start - 0.1 <= when <= end:
                found[index] = max(found[index], took * 1000)
    return sorted(found)


def share_of(ordered, share):
    """The value at this share of a sorted list, by the nearest rank."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


class Restart(lab.BootTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.system.install(*artifacts.debs())
        cls.system.put('records: { max_ttl = "2d"; };\n', "/etc/dht/dht.conf.d/50-test.conf")
        cls.system.run("systemctl", "restart", "dht")
        cls.system.put(KEYS, "/root/keys.py")
        cls.system.run("sh", "-c", PUT.format(RECORDS), seconds=300)
        if os.environ.get("DHT_LONGEST_JOURNAL"):
            cls.lengthen_journal()

    @classmethod
    def lengthen_journal(cls):
        """Renews a few records at a time. A shorter lifetime makes each renewal a change."""
        def pages():
            time.sleep(1.5)  # storage.interval
            return statefile.pages(cls.system.path("/var/lib/dht/state"))

        count = min(RECORDS, 15000)
        step = count // statefile.RECORDS_IN_PAGE + 10
        for turn in itertools.count():
            now = pages()
            filled = RECORDS // statefile.RECORDS_IN_PAGE
            limit = max(min(filled, statefile.LONGEST_JOURNAL), now.snapshots // 16, 1024)
            is_whole = now.snapshots * statefile.RECORDS_IN_PAGE >= RECORDS
            if is_whole and limit - 2 * step < now.journal <= limit and pages() == now:
                break
            cls.system.run("sh", "-c", PUT.format(count).replace("1d", f"{1400 - turn}m"))
        print(f"the journal has {now.journal} pages, and the snapshots have {now.snapshots}",
              file=sys.stderr)

    def restart(self, unit="dht"):
        """Restarts a unit, and returns (start, end)."""
        self.system.run("systemctl", "reset-failed", unit)
        start = time.monotonic()
        self.system.run("systemctl", "restart", unit)
        return start, time.monotonic()

    def lines(self, unit="dht"):
        return "\n".join(str(entry["MESSAGE"]) for entry in self.system.journal(unit))

    def usable_after(self):
        """How long each start waited for its records, in ms, sorted."""
        return sorted(float(found) * 1000
                      for found in re.findall(r"usable after ([\d.]+) s", self.lines()))

    def test_1_restarts_under_load(self):
        moments = []
        with load.Steady(self.system, RATE, RECORDS) as clients:
            time.sleep(1)
            for _ in range(RESTARTS):
                moments.append(self.restart())
                time.sleep(1)
        took = pauses(clients.times, moments)
        print(f"{RESTARTS} restarts with {RECORDS} records: {clients.sent} requests at "
              f"{RATE}/s, {clients.lost} lost, {clients.empty} empty; pause p50 "
              f"{share_of(took, 0.5):.0f} ms, p99 {share_of(took, 0.99):.0f} ms, max "
              f"{took[-1]:.0f} ms, of which reading back "
              f"{share_of(self.usable_after(), 0.5):.0f} ms", file=sys.stderr)
        self.assertEqual((clients.lost, clients.empty), (0, 0))
        self.assertGreater(clients.sent, RATE * RESTARTS / 2)
        self.assertLessEqual(share_of(took, 0.99), PAUSE_MS)
        self.assertEqual(self.lines().count("this is a restart"), 1 + RESTARTS)
        self.assertNotIn("closed", self.lines())

    def test_2_an_upgrade_under_load(self):
        pid = self.system.pid_of("dht")
        package = next(path for path in artifacts.debs() if path.name.startswith("dht_"))
        with load.Steady(self.system, RATE, RECORDS) as clients:
            time.sleep(1)
            self.system.run("dpkg", "-i", f"/var/tmp/{package.name}", seconds=60)
            time.sleep(1)
        self.assertNotEqual(self.system.pid_of("dht"), pid)
        longest = max(took for _, took in clients.times) * 1000
        print(f"an upgrade: {clients.sent} requests, {clients.lost} lost, {clients.empty} empty, "
              f"longest {longest:.0f} ms", file=sys.stderr)
        self.assertEqual((clients.lost, clients.empty), (0, 0))

    def test_3_a_crash_under_load(self):
        pid = self.system.pid_of("dht")
        with load.Steady(self.system, RATE, RECORDS) as clients:
            time.sleep(1)
            self.system.run("kill", "-KILL", str(pid.inside))
            time.sleep(2)
        longest = max(took for _, took in clients.times) * 1000
        print(f"a crash: {clients.sent} requests, {clients.lost} lost, longest {longest:.0f} ms",
              file=sys.stderr)
        # Only requests may be lost that dhtd had read and not answered.
        self.assertLessEqual(clients.lost, 64 * os.cpu_count())

    def test_4_a_stop_leaves_nothing(self):
        self.system.run("systemctl", "stop", "dht")
        self.assertNotIn(":8470", self.system.run("ss", "-ulpn").stdout)
        before = self.lines().count("taken over")
        self.system.run("systemctl", "start", "dht")
        self.assertEqual(self.lines().count("taken over"), before)

    def test_4_the_boot_is_known(self):
        """The unit passes the boot's id in the environment. dhtd must write that id into
        its state."""
        boot = self.system.run("cat", "/proc/sys/kernel/random/boot_id").stdout.strip()
        state = self.system.path("/var/lib/dht/state").read_bytes()
        self.assertTrue(bytes.fromhex(boot.replace("-", "")) in state)

    def test_5_another_port(self):
        path = "/etc/dht/dht.conf.d/60-port.conf"
        self.system.put("listen: { ports: { client = 8999; }; };\n", path)
        before = self.lines().count("of an earlier configuration closed")
        self.restart()
        self.assertNotIn(":8470", self.system.run("ss", "-uln").stdout)
        self.assertEqual(self.lines().count("of an earlier configuration closed"), before + 1)
        self.system.run("rm", path)
        self.restart()
        self.system.run("dht", "ping")

    def cluster(self):
        units = [f"dht@{name}" for name in "abc"]
        self.system.put("ab" * 32 + "\n", "/etc/dht/cluster.key", mode=0o600)
        self.system.put("[Service]\nLoadCredential=dht.cluster_key:/etc/dht/cluster.key\n",
                         "/etc/systemd/system/dht@.service.d/key.conf")
        for index, name in enumerate("abc"):
            self.system.put(CLUSTER.format(11 + index), f"/etc/dht/{name}.conf")
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "start", *units)
        for name in "abc":
            self.system.run("dhtctl", "-s", f"/run/dht-{name}/control", "wait", "--members", "3",
                             "--timeout", "20s", seconds=30)
        return units

    def test_6_the_others_do_not_suspect_it(self):
        units = self.cluster()
        self.system.run("sh", "-c", PUT.format(1000), env={"DHT_SERVER": "127.0.0.11"})
        with load.Steady(self.system, 500, 1000, address="127.0.0.13") as clients:
            for _ in range(3):
                self.restart(units[2])
                time.sleep(2)
        longest = max(took for _, took in clients.times) * 1000
        print(f"3 restarts in a cluster: {clients.sent} requests, {clients.lost} lost, "
              f"{clients.empty} empty, longest {longest:.0f} ms", file=sys.stderr)
        time.sleep(6)
        self.assertEqual(self.lines(units[2]).count("this is a restart"), 3)
        for unit in units[:2]:
            self.assertEqual(self.lines(unit).count("127.0.0.13:8471 was restarted"), 3)
            self.assertNotRegex(self.lines(unit), "has left|does not answer|is dead|hands over")

    def test_7_without_a_bus_it_is_a_stop(self):
        self.system.run("systemctl", "stop", "dbus.socket", "dbus.service")
        before = self.lines("dht@c").count("this is a restart")
        with load.Steady(self.system, 100, RECORDS) as clients:
            self.restart()
        self.restart("dht@c")
        self.system.run("systemctl", "start", "dbus.socket")
        self.assertEqual(clients.lost, 0)
        self.assertEqual(self.lines("dht@c").count("this is a restart"), before)
        for unit in ("dht@a", "dht@b"):
            self.assertIn("127.0.0.13:8471 has stopped", self.lines(unit))

    def test_8_without_a_bus_root_can_ask(self):
        self.system.run("systemctl", "stop", "dbus.socket", "dbus.service")
        self.system.run("cp", "/usr/share/doc/dht/examples/without-dbus.conf",
                         "/etc/systemd/system/dht@.service.d")
        self.system.run("systemctl", "daemon-reload")
        before = self.lines("dht@c").count("this is a restart")
        self.restart("dht@c")
        self.assertEqual(self.lines("dht@c").count("this is a restart"), before + 1)
        self.system.run("systemctl", "stop", "dht@c")
        self.assertEqual(self.lines("dht@c").count("this is a restart"), before + 1)
        self.system.run("systemctl", "start", "dbus.socket")


if __name__ == "__main__":
    if not artifacts.debs():
        print("SKIP: no packages in DHT_DEBS")
        sys.exit(77)
    lab.main()
