# SPDX-License-Identifier: BSD-2-Clause
"""Three machines become a cluster with dhtctl init and dhtctl join, and share a folder. On the way
all goes wrong that can, and each failure must leave the machine as it was. Others
become a cluster by the dht.conf of dht-cluster(7), and with IPv6.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import json

import days
import lab
import manual
import terminal
from new_machines import CLIENT, KEY, MODEL, NETWORK, SUM, UNITS, Machines, join_command

CLIENT_INI, SHARE_KEY = "/etc/dht/client.ini", "/etc/dht/share.key"
SERVER, SHARE = (f"/etc/dht/{name}.conf.d/20-cluster.conf" for name in ("dht", "share"))
FIREWALL = """add table inet closed
add chain inet closed input {{ type filter hook input priority 0; }}
add rule inet closed input {} drop
"""
WAITING = "waiting up to"


def files(host):
    """All that dhtctl may change on the disk. A rename can change the order of a folder."""
    return host.type("sh", "-c", "find /etc/dht /srv -type d -print -o -printf "
                     "'%p %u:%g %m %i %T@\\n' | sort; ls /var/lib/dht | grep old; "
                     f"cat {CLIENT_INI}").stdout


def units(host, *more):
    return [host.system.show(unit, "ActiveState", "UnitFileState", *more) for unit in UNITS]


def state(host):
    """What a failure has to leave as it was."""
    status = host.status()[1]
    return files(host), units(host), [status.get(key) for key in ("address", "known", "health")]


def untouched(host):
    """What stays the same if nothing is even restarted."""
    return files(host), units(host, "InvocationID")


class ByTheFile(Machines):
    def test_manual(self):
        conf, script, wait, client, share = (block for block in manual.blocks("doc/cluster.md")
                                             if block.section == "Setting up by hand")
        once, *each = script.commands()
        self.first.type("sh", "-c", once.text)
        key = self.first.type("cat", KEY).stdout
        for host in self.hosts:
            host.system.put(key, KEY)
            host.system.put(conf.text, "/etc/dht/dht.conf")
            for command in each:
                host.type("sh", "-c", command.text)
        self.third.type("sh", "-c", wait.text[2:], seconds=lab.PATIENCE)
        self.is_cluster(*self.hosts)
        self.second.system.put(MODEL, "/srv/models/model.bin")
        self.second.type("sh", "-c", client.text[2:])
        once, *each = share.commands()
        self.second.type("sh", "-c", once.text)
        self.first.system.put(self.second.type("cat", SHARE_KEY).stdout, SHARE_KEY)
        self.first.type("mkdir", "/srv/models")
        for host in (self.first, self.second):
            for command in each:
                host.type("sh", "-c", command.text)
        self.fetches(self.first)
        self.assertIn("requires a share key", self.third.type(
            "dht", "fetch", SUM, "-o", "/var/tmp/got", check=False).stderr)
        self.first.type("dht", "put", "0a", "--port", "80", user="user")
        self.assertIn("192.0.2.11:80", self.third.type("dht", "get", "0a", user="user").stdout)
        self.third.system.put("a secret\n", "/root/password", mode=0o600)
        self.third.type("dht", "exit", "--password-file", "/root/password")
        lab.wait_for(lambda: not self.third.system.pid_of("dht"), "the server's end")

        # A machine with the usual ports joins such a cluster, too.
        self.third.system.put("", "/etc/dht/dht.conf")
        self.first.type("dhtctl", "drop-peer", "192.0.2.13:9001", seconds=lab.PATIENCE)
        self.third.type("sh", "-c", "rm /var/lib/dht/* " + KEY)
        self.third.type("dhtctl", "join", stdin=self.first.type("dhtctl", "token").stdout,
                        seconds=lab.PATIENCE)
        self.third.type("systemctl", "stop", "dht")
        self.assertIn("192.0.2.11:80", self.third.type("dht", "get", "0a", user="user").stdout)


class Ipv6(Machines):
    addresses = ("2001:db8::11", "2001:db8::12", "2001:db8::13")

    def test_two_commands(self):
        self.first.system.put(MODEL, "/srv/models/model.bin")
        printed = self.first.type("dhtctl", "init", "2001:db8::/64", "--share",
                                  "/srv/models").stdout
        days.at_once(lambda host: host.type("sh", "-c", join_command(printed)), self.hosts[1:])
        self.is_cluster(*self.hosts)
        for host in self.hosts[1:]:
            self.fetches(host)


class Leftovers(Machines):
    """What was on a machine before, and an impatient administrator."""

    def test_a_key_that_is_there_gets_its_owner_and_mode(self):
        for host, mode in ((self.first, 0o600), (self.second, 0o644)):
            key = host.type("dhtctl", "keygen").stdout
            host.system.put(key, KEY, mode=mode)
            host.type("dhtctl", "init", NETWORK, seconds=lab.PATIENCE)
            self.assertEqual(host.type("stat", "-c", "%U:%G %a", KEY).stdout, "root:_dht 640\n")
            self.assertEqual(host.type("cat", KEY).stdout, key)

    def test_a_second_interrupt_does_not_stop_the_taking_back(self):
        """Each start of the server interrupts the whole process group, as Ctrl-C does."""
        host, drop_in = self.third, "/etc/systemd/system/dht.service.d/interrupt.conf"
        host.system.put('test ! -e /run/group || kill -INT "-$(cat /run/group)"\n',
                         "/usr/local/interrupt")
        host.system.put("[Service]\nExecStartPre=-+/bin/sh /usr/local/interrupt\n", drop_in)
        host.type("systemctl", "daemon-reload")
        before = state(host)
        run = host.type("setsid", "-w", "sh", "-c",
                        f"echo $$ >/run/group; exec dhtctl init {NETWORK}",
                        check=False, seconds=lab.PATIENCE)
        self.assertEqual(run.returncode, 1, run.stderr)
        self.assertIn("all changes were rolled back", run.stderr)
        self.assertNotIn("not all", run.stderr)
        self.assertEqual(state(host), before)


class Setup(Machines):
    join = token = None

    def fails(self, host, status, said, *words, same=untouched, **more):
        before = same(host)
        run = host.type("dhtctl", *words, check=False, seconds=lab.PATIENCE, **more)
        self.assertEqual(run.returncode, status, run.stderr)
        self.assertRegex(run.stderr, said)
        self.assertEqual(same(host), before)
        return run.stderr

    def close(self, host, what):
        host.type("nft", "-f", "-", stdin=FIREWALL.format(what))
        self.addCleanup(host.type, "nft", "flush", "ruleset")

    def test_01_what_is_refused_at_once(self):
        host = self.first
        self.fails(host, 4, "sudo", "init", NETWORK, user="user")
        self.fails(host, 2, f"such as {NETWORK}", "init")
        self.fails(host, 2, f"such as {NETWORK}", "init", "192.0.2.11/24")
        self.fails(host, 2, "loopback", "init", "0.0.0.0/0")
        self.fails(host, 1, "no address in 198.51.100.0/24", "init", "198.51.100.0/24")
        self.fails(host, 1, "dhtctl init", "token")
        host.type("install", "-d", "-m", "700", "/srv/private")
        for folder, said in (("/home/user", "hides /home"), ("/srv/private", "may not read"),
                             ("/srv/no/such", "No such file"), ("/etc/hosts", "is not a folder")):
            self.fails(host, 1, said, "init", NETWORK, "--share", folder)

    def test_02_a_service_that_does_not_start(self):
        host, drop_in = self.first, "/etc/systemd/system/dht-share.service.d/fail.conf"
        host.system.put(f"[Service]\nExecStartPre=/usr/bin/test ! -e {SHARE}\n", drop_in)
        host.type("systemctl", "daemon-reload")
        self.fails(host, 1, "rolled back\n.*journalctl -e -u dht-share", "init", NETWORK,
                   "--share", "/srv/new", same=state)
        host.type("rm", drop_in)
        host.type("systemctl", "daemon-reload")

    def test_03_init(self):
        """The command is that of dht-cluster(7)."""
        self.first.system.put(MODEL, "/srv/models/model.bin")
        self.first.type("dht", "put", "0a", "--ip", "192.0.2.7")
        command, = (command for command in manual.commands("doc/cluster.md")
                    if command.text.startswith("dhtctl init"))
        with terminal.Terminal(self.first.system) as shell:
            shell.type("umask 077")
            status, printed = shell.type(command.text)
        self.assertEqual(status, 0, printed)
        self.assertIn(f"{NETWORK} in at 8469-8471/udp and 8480/tcp", printed)
        self.assertIn("secret", printed)
        Setup.join = join_command(printed)
        Setup.token = self.join.split()[1]
        self.assertNotIn("/etc/", self.first.type("dpkg", "--verify", "dht", "dht-client",
                                                  "dht-share", check=False).stdout)
        self.assertEqual(self.first.type("stat", "-c", "%U:%G %a", KEY, SHARE_KEY, SERVER, SHARE,
                                         CLIENT).stdout.splitlines(),
                         ["root:_dht 640", "root:_dht-share 640"] + 3 * ["root:root 644"])
        run = self.first.type("dhtctl", "token")
        self.assertEqual(run.stdout, self.token + "\n")
        self.assertIn("holds the cluster's key", run.stderr)
        self.fails(self.first, 4, "sudo", "token", user="user")

    def test_04_wrong_tokens(self):
        other = "B" if self.token[20] == "A" else "A"
        for token in (self.token[:-3], self.token[:20] + other + self.token[21:]):
            said = self.fails(self.second, 2, "mistyped or cut short", "join", token)
            self.assertNotIn(token[5:15], said)
        self.fails(self.second, 2, "not a token", "join", "192.0.2.11")
        self.fails(self.second, 2, "no token on standard input", "join")

    def test_05_closed_ports(self):
        self.close(self.first, "udp dport { 8469, 8471 }")
        self.fails(self.second, 6, "192.0.2.11:8471 does not answer.*8469-8471/udp and 8480/tcp",
                   "join", self.token, "--share", "/srv/models", "-t", "2s", same=state)

    def test_06_one_closed_port(self):
        """The servers may meet all the same. The first must not go on waiting for the second."""
        for port in (8469, 8471):
            with self.subTest(port):
                self.close(self.first, f"udp dport {port}")
                self.fails(self.second, 6, "firewall", "join", self.token, "-t", "16s", same=state)
                self.doCleanups()
                self.is_cluster(self.first)

    def test_07_interrupted(self):
        self.close(self.first, "udp dport { 8469, 8471 }")
        self.second.type("systemctl", "disable", "--now", "dht")
        before = state(self.second)
        with terminal.Terminal(self.second.system) as shell:
            shell.press(f"dhtctl join {self.token} --share /srv/models -t 1h\n")
            shell.wait_for(WAITING)
            self.fails(self.second, 1, "another dhtctl", "join", self.token)
            self.assertNotIn(self.token, self.second.type("ps", "-e", "-ww", "-o", "args").stdout)
            status, printed = shell.type("\x03")
        self.assertEqual(status, 1, printed)
        self.assertIn("interrupted", printed)
        self.assertEqual(state(self.second), before)

    def test_08_killed_and_run_again(self):
        """The second run also starts what the first one did not get to."""
        self.close(self.first, "udp dport { 8469, 8471 }")
        with terminal.Terminal(self.second.system) as shell:
            shell.press(f"{self.join} -t 1h &\n")
            shell.wait_for(WAITING)
            shell.type("kill -KILL $! && wait $!")
            self.doCleanups()
            shell.press(f"{self.join}; echo ended $?\n")
            found, printed = shell.wait_for(r"ended (\d+)")
        self.assertEqual(found[1], "0", printed)
        self.assertEqual(self.second.status()[0], 0)
        self.assertIn("192.0.2.12:8480", self.second.type("ss", "-tln").stdout)
        self.assertEqual(units(self.second), units(self.first))
        self.fetches(self.second)

    def test_09_settings_written_by_hand(self):
        host = self.third
        for path, text in (
                ("/etc/dht/dht.conf.d/10-mine.conf", 'listen: { address = "127.0.0.3"; };\n'),
                ("/etc/dht/dht.conf.d/10-mine.conf", "cluster: { replicas = 5; };\n"),
                ("/etc/dht/dht.conf.d/10-mine.conf", "cluster: { wrong\n"),
                ("/etc/dht/share.conf.d/mine.conf", 'share: { folders = ( "/opt" ); };\n'),
                (SERVER, 'cluster: { zone = "a"; };\n')):
            with self.subTest(text):
                host.system.put(text, path)
                self.fails(host, 78, path, "join", self.token, "--share", "/srv/models")
                host.type("rm", path)
        later = "/etc/dht/dht.conf.d/mine.conf"
        host.system.put('listen: { address = "127.0.0.3"; };\n', later)
        self.fails(host, 78, f"{later}:1 .* override", "join", self.token, "--force")
        host.type("rm", later)
        host.system.put("[default]\nserver = dht.example.org\ntries = 4\n", CLIENT_INI)
        self.fails(host, 78, f"{CLIENT_INI}:2", "join", self.token)

    def test_10_another_cluster(self):
        """The third machine begins a cluster of its own."""
        host = self.third
        said = json.loads(host.type("dhtctl", "-o", "json", "init", NETWORK, "--force").stdout)
        self.assertEqual(said["warnings"],
                         [f"{CLIENT_INI}:2: server has no effect: it is overridden by {CLIENT}:4"])
        host.type("dht", "put", "0b", "--ip", "192.0.2.7")
        self.fails(host, 78, "key of another cluster.*--force", "join", self.token)
        self.close(self.first, "udp dport { 8469, 8471 }")
        self.fails(host, 6, "does not answer", "join", self.token, "--force", "-t", "1s",
                   same=state)
        self.doCleanups()
        self.assertEqual(host.found(["0a", "0b"]), {"0b"})

        key = host.type("cat", KEY).stdout
        host.type("dhtctl", "join", "--force", "--share", "/srv/models", stdin=self.token + "\n")
        self.assertEqual(host.type("cat", f"{KEY}.old").stdout, key)
        self.assertEqual(host.status()[1]["members"], 3)
        self.is_cluster(*self.hosts)
        for one in self.hosts:
            self.assertEqual(one.found(["0a", "0b"]), {"0a"})
        self.fetches(host)

    def test_11_a_second_run_changes_nothing(self):
        self.second.type("sed", "-i", 's/"192.0.2.11"/&, "192.0.2.13"/', SERVER)
        self.second.type("dhtctl", "reload")
        other = self.third.type("dhtctl", "token").stdout.strip()
        for host in self.hosts:
            before = untouched(host)
            for words in (("init", NETWORK), ("join", self.token), ("join", other, "--force")):
                run = host.type("dhtctl", *words, "--share", "/srv/models/")
                self.assertIn("set up already", run.stdout)
            self.assertEqual(untouched(host), before)

    def test_12_another_folder_is_added(self):
        folder, data = "/srv/it's \"new\", a\\b", b"another file\n"
        before = self.second.system.show("dht", "InvocationID")
        self.second.system.put(data, f"{folder}/file")
        printed = self.second.type("dhtctl", "init", NETWORK, "--share", folder).stdout
        self.assertEqual(self.second.system.show("dht", "InvocationID"), before)
        self.assertIn('"/srv/models"', self.second.type("cat", SHARE).stdout)
        self.assertIn("set up already", self.second.type("sh", "-c",
                                                         join_command(printed)).stdout)
        self.first.until("dht", "fetch", hashlib.sha256(data).hexdigest(), "-o", "/var/tmp/other",
                         seconds=lab.PATIENCE)

    def test_13_after_a_reboot_of_all(self):
        days.at_once(days.Host.shut_down, self.hosts)
        days.at_once(days.Host.boot, self.hosts)
        self.is_cluster(*self.hosts)
        self.fetches(self.third)

    def test_14_the_first_machine_knows_the_others(self):
        self.first.type("systemctl", "stop", "dht", "dht-share")
        self.first.type("dht", "get", "0a", user="user")
        self.first.type("systemctl", "start", "dht", "dht-share")

    def test_15_check_sees_storage_as_the_service_does(self):
        host, conf = self.second, "/etc/dht/dht.conf.d/30-storage.conf"
        host.system.put('storage: { path = "/srv/dht"; };\n', conf)
        self.addCleanup(host.type, "rm", conf)
        allow = ("mkdir /etc/systemd/system/dht.service.d && cd /etc/systemd/system/dht.service.d"
                 " && printf '[Service]\\nReadWritePaths=-/srv' >a.conf && systemctl daemon-reload")
        for step, status, said in (("mkdir /srv/dht", 8, "the user _dht cannot use /srv/dht"),
                                   ("chown _dht /srv/dht", 8, "ReadWritePaths="), (allow, 0, "^$")):
            host.type("sh", "-c", step)
            run = host.type("dhtd", "--check", check=False)
            self.assertEqual(run.returncode, status, run.stderr)
            self.assertRegex(run.stderr, said)

    def test_16_after_a_purge_a_new_cluster_has_a_new_key(self):
        host = self.first
        key = host.type("tail", "-n1", KEY).stdout
        host.type("apt-get", "-qy", "purge", "dht", seconds=lab.PATIENCE)
        self.assertFalse(host.system.path(CLIENT).exists())
        host.system.install(*self.debs())
        host.type("dhtctl", "init", NETWORK, seconds=lab.PATIENCE)
        self.assertNotEqual(host.type("tail", "-n1", KEY).stdout, key)
        self.assertEqual(host.found(["0a"]), set())


if __name__ == "__main__":
    days.main()
