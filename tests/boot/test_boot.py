# SPDX-License-Identifier: BSD-2-Clause
"""What an administrator does with dht's packages in a booted Debian, from apt install to purge.

DHT_DEBS is the folder of the .deb files. The tests tell one story: they run in the order of their
names, and each starts from what the one before has left.
"""
import json
import re
import socket
import sys
import threading
import time

import lab
import load
from artifacts import PACKAGES, debs, files, left_behind

EXPOSURE_MAX = 1.2
RELOADS = 30
HASH = "5ca1ab1e" * 8


class Story(lab.BootTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.before = files(cls.system)

    def setUp(self):
        # systemd refuses the eleventh start in a minute: each test counts its own.
        self.system.run("systemctl", "reset-failed", "dht", check=False)

    def ctl(self, *arguments, **more):
        return self.system.run("dhtctl", *arguments, check=False, **more)

    def ctl_json(self, *arguments):
        done = self.ctl("-o", "json", *arguments)
        return done.returncode, json.loads(done.stdout)

    def state(self, unit="dht"):
        return self.system.show(unit, "ActiveState", "SubState", "NRestarts", "StatusText",
                                 "ExecMainStatus", "Result", "MainPID")

    def conf(self, text):
        """Writes a drop-in file of the configuration."""
        self.system.put(text, "/etc/dht/dht.conf.d/50-test.conf")

    # ---- The story ----

    def test_01_apt_installs_the_packages(self):
        self.system.install(*debs())
        self.system.run("getent", "passwd", "_dht")
        self.assertEqual(self.system.run("dhtd", "--check").stdout, "")
        failed = self.system.run("systemctl", "--failed", "--plain", "--no-legend").stdout
        self.assertEqual(failed, "")

    def test_02_a_start_ends_when_the_server_answers(self):
        times = []
        for _ in range(5):
            self.system.run("systemctl", "stop", "dht")
            self.system.run("systemctl", "start", "dht")
            self.system.run("dht", "--timeout", "5s", "--tries", "1", "ping")
            shown = self.system.show("dht", "InactiveExitTimestampMonotonic",
                                      "ActiveEnterTimestampMonotonic")
            times.append(int(shown["ActiveEnterTimestampMonotonic"]) -
                         int(shown["InactiveExitTimestampMonotonic"]))
        print(f"start to ready: {[round(one / 1000) for one in times]} ms", file=sys.stderr)
        self.assertEqual(self.state()["SubState"], "running")

    def test_03_the_client_puts_and_gets(self):
        self.system.run("dht", "put", HASH, "--ip", "192.0.2.7", "--port", "80")
        found = json.loads(self.system.run("dht", "-o", "json", "get", HASH).stdout)
        provider, = found["results"][0]["providers"]
        self.assertEqual((provider["ip"], provider["port"]), ("192.0.2.7", 80))

    def test_04_dhtctl_shows_it(self):
        status, answer = self.ctl_json("status")
        self.assertEqual((status, answer["health"], answer["reasons"]), (0, "healthy", []))
        self.assertEqual((answer["address"], answer["members"], answer["records"],
                          answer["hashes"]), ("127.0.0.1", 1, 1, 1))
        self.assertEqual(self.ctl_json("peers"), (0, {"peers": []}))
        status, answer = self.ctl_json("stats")
        self.assertEqual((status, answer["requests"]["announce"], answer["drops"]["malformed"]),
                         (0, 1, 0))
        status, answer = self.ctl_json("lookup", HASH)
        self.assertEqual((status, answer["total"]), (0, 1))
        for command in ("status", "peers", "stats", "config"):
            self.assertEqual(self.ctl(command).returncode, 0)

    def test_05_systemd_hears_of_it(self):
        text = lab.wait_for(lambda: re.match(r"1 member, 1 record of 1 hash,",
                                             self.state()["StatusText"]), "STATUS=", 15)
        self.assertTrue(text)
        self.system.run("systemctl", "start", "dht-wait-online.service")

    def test_06_the_journal_has_fields(self):
        entries = self.system.journal("dht", "DHT_EVENT=ready")
        self.assertTrue(entries)
        self.assertRegex(entries[-1]["MESSAGE_ID"], r"^[0-9a-f]{32}$")
        self.assertEqual(entries[-1]["DHT_ADDRESS"], "127.0.0.1:8470")
        self.assertEqual((entries[-1]["PRIORITY"], entries[-1]["SYSLOG_IDENTIFIER"]),
                         ("5", "dhtd"))
        shown = self.system.run("journalctl", "-x", "-n1", "-u", "dht", "DHT_EVENT=ready").stdout
        self.assertIn("Defined-By: dht", shown)

    def test_07_the_sandbox_is_tight(self):
        text = self.system.run("systemd-analyze", "security", "dht.service",
                                "--no-pager").stdout
        score = float(re.search(r"exposure level for dht.service: ([0-9.]+)", text).group(1))
        print(f"systemd-analyze security: {score}", file=sys.stderr)
        self.assertLessEqual(score, EXPOSURE_MAX)
        denied = self.system.run("journalctl", "-k", "-g", "SECCOMP|audit", check=False).stdout
        self.assertNotIn("dhtd", denied)
        # A core file would have all keys.
        limits = self.system.run(
            "sh", "-c", "cat /proc/$(systemctl show -P MainPID dht)/limits").stdout
        self.assertRegex(limits, r"Max core file size +0 +0 ")

    def test_08_who_may_do_what(self):
        self.system.run("useradd", "--no-create-home", "stranger")
        self.system.run("useradd", "--no-create-home", "-G", "_dht", "helper")
        done = self.ctl("status", user="stranger")
        self.assertEqual(done.returncode, 4, done)
        self.assertIn("_dht", done.stderr)
        self.assertEqual(self.ctl("status", user="helper").returncode, 0)
        self.assertEqual(self.ctl("log-level", "debug", user="helper").returncode, 0)
        self.assertEqual(self.ctl("log-level", "info").returncode, 0)
        self.system.run("useradd", "--no-create-home", "-G", "_dht-read", "colleague")
        for command in ("status", "peers", "keys", "export"):
            self.assertEqual(self.ctl(command, user="colleague").returncode, 0)
        for command in ("shutdown", "reload"):
            self.assertEqual(self.ctl(command, user="colleague").returncode, 4)
        self.system.run("userdel", "colleague")
        self.assertEqual(self.system.run("dht", "get", HASH, user="stranger").returncode, 0)
        # If somebody opens the socket to all users, they may read, but not change anything.
        self.system.run("chmod", "0666", "/run/dht/control")
        self.assertEqual(self.ctl("status", user="stranger").returncode, 0)
        for command in (("log-level", "debug"), ("reload",), ("shutdown",)):
            self.assertEqual(self.ctl(*command, user="stranger").returncode, 4)
        self.system.run("chmod", "0660", "/run/dht/control")
        self.system.run("userdel", "stranger")
        self.system.run("userdel", "helper")
        entries = self.system.journal("dht", "DHT_EVENT=controlDenied")
        self.assertTrue(entries and entries[0]["DHT_METHOD"])

    def test_09_reload_says_what_came_of_it(self):
        self.conf('records: { ttl = "20m"; };\n')
        self.system.run("systemctl", "reload", "dht")
        status, answer = self.ctl_json("config", "records.ttl")
        self.assertEqual(answer["settings"][0]["value"], '"20m"')
        self.conf('records: { ttl = "20m";\n  tll = "1h"; };\n')
        for _ in range(2):
            done = self.system.run("systemctl", "reload", "dht", check=False)
            self.assertNotEqual(done.returncode, 0)
            done = self.ctl("reload")
            self.assertEqual(done.returncode, 78)
            self.assertIn("/etc/dht/dht.conf.d/50-test.conf:2: records.tll", done.stdout +
                          done.stderr)
        self.assertEqual(self.ctl("status").returncode, 8)
        self.assertEqual(self.state()["ActiveState"], "active")
        self.conf("listen: { workers = 2; };\n")
        status, answer = self.ctl_json("reload")
        self.assertEqual((status, answer["outcome"]), (0, "needsRestart"))
        self.conf("")
        self.system.run("systemctl", "reload", "dht")
        self.assertEqual(self.ctl("status").returncode, 0)

    def test_09_the_state_is_served_over_http(self):
        """The unit's sandbox lets it. The rules for Prometheus are where the manual says."""
        self.conf('metrics: { listen = "127.0.0.1:9470"; };\n')
        self.system.run("systemctl", "reload", "dht")
        ask = ("exec 3<>/dev/tcp/127.0.0.1/9470\n"
               "printf 'GET /metrics HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3; cat <&3")
        for _ in range(2):
            self.assertIn("\ndhtd_healthy 1\n", self.system.run("bash", "-c", ask).stdout)
            self.system.run("systemctl", "restart", "dht")
        self.system.run("test", "-s", "/usr/share/dht/prometheus-alerts.yml")
        self.conf("")
        self.system.run("systemctl", "reload", "dht")

    def test_10_reload_under_load_loses_nothing(self):
        with load.Load(self.system) as one, load.Load(self.system) as two:
            for number in range(RELOADS):
                self.conf(f"records: {{ max_records = {1000 + number}; }};\n")
                self.system.run("systemctl", "reload", "dht")
        status, answer = self.ctl_json("config", "records.max_records")
        self.assertEqual(answer["settings"][0]["value"], str(999 + RELOADS))
        self.assertEqual((one.lost, two.lost), (0, 0))
        self.assertGreater(one.sent + two.sent, 1000)
        print(f"{RELOADS} reloads, {one.sent + two.sent} requests, none lost", file=sys.stderr)

    def test_11_a_password_comes_as_a_credential(self):
        self.system.put("a secret\n", "/etc/dht/password", mode=0o600)
        self.system.put("[Service]\nLoadCredential=dht.password:/etc/dht/password\n",
                         "/etc/systemd/system/dht.service.d/password.conf")
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "restart", "dht")
        password, = self.ctl_json("config", "password")[1]["settings"]
        self.assertEqual((password["value"], password["file"]),
                         ("(secret)", "credential dht.password"))
        self.system.put("wrong\n", "/root/wrong", mode=0o600)
        self.system.run("dht", "exit", "--password-file", "/root/wrong", check=False)
        lab.wait_for(lambda: self.system.journal("dht", "DHT_EVENT=exitWrong"), "the refusal")
        time.sleep(1.2)
        self.system.run("dht", "exit", "--password-file", "/etc/dht/password", check=False)
        lab.wait_for(lambda: self.state()["ActiveState"] == "inactive", "the end")
        self.assertEqual((self.state()["ExecMainStatus"], self.state()["Result"]),
                         ("0", "success"))
        self.system.run("rm", "-r", "/etc/systemd/system/dht.service.d", "/etc/dht/password")
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "start", "dht")

    def test_12_a_socket_of_systemd_is_used(self):
        self.system.put("[Socket]\nListenDatagram=127.0.0.1:8470\nFileDescriptorName=client\n"
                         "Service=dht.service\n", "/etc/systemd/system/dht.socket")
        self.system.run("systemctl", "stop", "dht")
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "start", "dht.socket")
        # dhtd does not run yet: the request starts it, and is answered.
        self.system.run("dht", "--timeout", "5s", "ping", seconds=60)
        # A worker may answer before systemd has read that dhtd is ready.
        lab.wait_for(lambda: self.state()["ActiveState"] == "active", "the unit to be active")
        self.assertEqual(self.state()["NRestarts"], "0")
        self.system.run("systemctl", "stop", "dht.socket", "dht.service")
        self.system.run("rm", "/etc/systemd/system/dht.socket")
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "start", "dht")

    def quiet_and_hostile(self, attack):
        """The load without an attack on the control socket, and the load with one."""
        with load.Load(self.system, pause=0.0002) as quiet:
            time.sleep(4)
        done = threading.Event()
        thread = threading.Thread(target=attack, args=(done,))
        with load.Load(self.system, pause=0.0002) as hostile:
            thread.start()
            time.sleep(4)
            done.set()
        thread.join()
        return quiet, hostile

    def test_13_the_control_socket_under_attack(self):
        def attack(done):
            path = str(self.system.path("/run/dht/control"))
            held = []
            while not done.is_set():
                one = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
                one.settimeout(1)
                try:
                    one.connect(path)
                    one.send(b'{"method":' if len(held) % 2 else b"\xff" * 4096)
                except OSError:
                    pass
                held.append(one)
                if len(held) > 200:
                    held.pop(0).close()
                time.sleep(0.001)
            for one in held:
                one.close()

        quiet, hostile = self.quiet_and_hostile(attack)
        self.assertEqual((quiet.lost, hostile.lost), (0, 0))
        ratio = hostile.percentile(0.99) / quiet.percentile(0.99)
        print(f"p99: {quiet.percentile(0.99) * 1e6:.0f} us, under attack "
              f"{hostile.percentile(0.99) * 1e6:.0f} us ({ratio:.2f} times)", file=sys.stderr)
        self.assertEqual(self.ctl("status").returncode, 0)

    def test_14_report(self):
        self.system.run("dhtctl", "report", "--file", "/root/report.tar.gz")
        names = self.system.run("tar", "-tzf", "/root/report.tar.gz").stdout
        for name in ("status.json", "stats.json", "config.json", "log.json"):
            self.assertIn(name, names)
        self.system.run("rm", "/root/report.tar.gz")

    def test_15_manual_and_completions_are_there(self):
        text = self.system.run("dpkg", "-L", *PACKAGES).stdout
        for name in ("man8/dhtd.8", "man8/dhtctl.8", "man1/dht.1", "man5/dht.conf.5",
                     "man5/dht-client.ini.5", "man7/dht-protocol.7", "man3/libdht.3",
                     "man7/dht-metrics.7", "man7/dht-storage.7", "man7/dht-troubleshooting.7",
                     "completions/dht", "completions/dhtctl", "_dhtctl", "dhtctl.fish",
                     "libdht.so.0", "dht.pc"):
            self.assertIn(name, text)

    def add_new_key(self, file):
        """Gives its id. One new key in 256 has the id of the old one, and is refused."""
        for _ in range(5):
            self.system.put(self.ctl("keygen").stdout, file, mode=0o600)
            added = self.ctl_json("keys", "add", "--key-file", file)[1]
            if "id" in added:
                return added["id"]
        raise AssertionError(added)

    def test_16_a_change_of_keys_lasts(self):
        """The keys are where the README puts them, and the server itself cannot write there."""
        key = "/etc/dht/cluster.key"

        def change(action, key_id):
            self.system.run("dhtctl", "keys", action, key_id)

        self.system.put(self.ctl("keygen").stdout, key, mode=0o640, group="_dht")
        self.conf(f'cluster: {{ key_file = "{key}"; }};\n')
        self.system.run("systemctl", "restart", "dht")
        old = self.ctl_json("keys")[1]["keys"][0]["id"]
        new = self.add_new_key("/root/new.key")
        change("use", new)
        change("remove", old)
        self.assertEqual(self.ctl("status").returncode, 0)
        self.assertEqual(self.system.run("stat", "-c", "%U %G %a", key).stdout, "root _dht 640\n")
        self.system.run("systemctl", "restart", "dht")
        self.assertEqual([one["id"] for one in self.ctl_json("keys")[1]["keys"]], [new])
        self.conf("")
        self.system.run("rm", key, "/root/new.key")
        self.system.run("systemctl", "restart", "dht")

    def test_17_a_key_that_only_root_reads(self):
        """It comes as a credential, as dht-security(7) says. dhtd --check sees it, too."""
        key, unit = "/etc/dht/cluster.key", "/etc/systemd/system/dht.service.d"
        self.system.put(self.ctl("keygen").stdout, key, mode=0o600)
        self.system.put(f"[Service]\nLoadCredential=dht.cluster_key:{key}\n", f"{unit}/key.conf")
        self.conf('listen: { address = "192.0.2.11"; };\ncluster: { seeds = ( "192.0.2.12" ); };\n')
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "restart", "dht")
        self.assertEqual(len(self.ctl_json("keys")[1]["keys"]), 1)
        self.system.run("dhtd", "--check")
        self.system.run("systemctl", "stop", "dht")
        done = self.system.run("dhtd", "--check", check=False)
        self.assertEqual(done.returncode, 78)
        self.assertIn("LoadCredential=", done.stderr)
        self.conf("")
        self.system.run("rm", "-r", unit, key)
        self.system.run("systemctl", "daemon-reload")
        self.system.run("systemctl", "start", "dht")

    def test_20_shutdown_is_clean(self):
        done = self.ctl("shutdown")
        self.assertEqual(done.returncode, 0, done)
        lab.wait_for(lambda: self.state()["ActiveState"] == "inactive", "the end")
        self.assertEqual((self.state()["ExecMainStatus"], self.state()["Result"]),
                         ("0", "success"))
        time.sleep(1)
        self.assertEqual(self.state()["ActiveState"], "inactive")
        done = self.ctl("-o", "json", "status")
        self.assertEqual(done.returncode, 3)
        self.assertIn("systemctl status dht", json.loads(done.stdout)["error"]["hint"])

    def test_21_purge_leaves_nothing(self):
        """Of a disk for the records, only the empty mount point stays."""
        self.system.run("find", "/var/lib/dht", "-mindepth", "1", "-delete")
        self.system.run("mount", "-t", "tmpfs", "tmpfs", "/var/lib/dht")
        self.system.run("systemctl", "start", "dht")
        key, cluster_key = "/etc/dht/client.key", "/etc/dht/cluster.key"
        for path in (key, cluster_key):
            self.system.run("install", "-m", "640", "-g", "_dht", "/dev/null", path)
        said = self.system.run("apt-get", "-qy", "purge", "dht", seconds=120).stdout
        self.assertIn(cluster_key, said)
        self.assertFalse(self.system.path(cluster_key).exists())
        self.assertEqual(self.system.run("stat", "-c", "%G", key).stdout, "root\n")
        rest = (name for name in PACKAGES if name != "dht")
        self.system.run("apt-get", "-qy", "purge", *rest, seconds=120)
        self.assertEqual(self.system.run("ls", "-A", "/var/lib/dht").stdout, "")
        self.system.run("umount", "/var/lib/dht")
        self.system.run("rmdir", "/var/lib/dht")
        self.assertEqual(left_behind(self.system, self.before), set())
        for entry in (("passwd", "_dht"), ("group", "_dht"), ("group", "_dht-read")):
            self.assertNotEqual(self.system.run("getent", *entry, check=False).returncode, 0)
        self.assertEqual(self.system.run("systemctl", "list-unit-files", "dht*", "--no-legend",
                                          check=False).stdout, "")


if __name__ == "__main__":
    if not debs():
        print("SKIP: no packages in DHT_DEBS")
        sys.exit(77)
    lab.main()
