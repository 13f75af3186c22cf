# SPDX-License-Identifier: BSD-2-Clause
"""dht join and dhtctl join on several machines, with the real programs, and a script in the place
of systemctl.

A machine is a network namespace on a bridge, with its own /etc/dht, /run and /var/lib. Only root
can make one. The servers that it joins run beside the bridge. tests/boot/test_fleet.py has booted
machines.
"""
import json
import pathlib

import faulty
import fleet
import lab
import own_machine
import samples
from joining import KNOWN, NETWORK, WAIT, Machines

DROP_IN = "client.ini.d/20-cluster.ini"
BALANCER = """table ip balancer {
    chain out { type nat hook output priority -100; ip daddr 192.0.2.99 dnat to 192.0.2.2; }
    chain in { type filter hook input priority 0; ct status dnat accept; udp sport 8470 drop; }
}
"""


class Join(Machines):
    # ---- dht join ----

    def test_members_outlive_all_servers_of_their_token(self):
        cluster, (giver, taker) = self.cluster(1, 2), map(self.machine, (21, 22))
        token, old = self.token(cluster, "--client"), list(cluster.servers)
        giver.join(token, "--share", "/srv/files")
        taker.join(token)
        self.assertEqual(taker.fetch(giver.share("one")), "one")
        self.assertEqual(fleet.status(old[0])["known"], 2)
        new = [cluster.add(address=f"192.0.2.{number}") for number in (3, 4)]
        giver.knows(*old, *new)
        taker.knows(*old, *new)
        for server in old:
            self.assertEqual(self.ctl("drain", server=server).returncode, 0)
            server.stop()
        self.assertEqual(taker.fetch(giver.share("two")), "two")
        giver.type("systemctl", "restart", "dht-share")
        self.assertEqual(taker.fetch(giver.share("three")), "three")
        before = giver.files()
        self.assertIn("set up already", giver.join(token, "--share", "/srv/files").stdout)
        self.assertEqual(giver.files(), before)

        late = self.machine(23)
        self.refuses(late, 6, "none of 192.0.2.1, 192.0.2.2 answers.*new token", "dht", "join",
                     "-t", "1ms", stdin=token)
        late.join(token, "-S", "192.0.2.3")
        self.assertEqual(late.fetch(giver.share("four")), "four")

    def test_a_name_that_answers_is_asked_before_the_discovered_servers(self):
        """Behind a load balancer, the servers' own addresses do not answer."""
        cluster, machine = self.cluster(1, 2), self.machine(21)
        with open("/etc/hosts", "a") as hosts:
            hosts.write("192.0.2.99 dht.example\n")
        machine.type("nft", "-f", "-", stdin=BALANCER)
        machine.join(self.token(cluster, "--client"), "-S", "dht.example")
        lab.wait_for(machine.path(KNOWN).exists, "the list of servers")
        self.assertEqual(machine.path(KNOWN).read_text().splitlines()[1], "dht.example")

    @samples.each("servers", since=(1, 5))
    def test_a_stored_list_of_servers_is_used(self, sample):
        """The list begins with the host name, and only the list has 192.0.2.4."""
        def answering():
            return json.loads(machine.type("dht", "-o", "json", "ping").stdout)["server"]

        cluster, machine = self.cluster(3, 4), self.machine(21)
        with open("/etc/hosts", "a") as hosts:
            hosts.write(f"192.0.2.3 {samples.SERVER_NAME}\n")
        sample.unpack(self.folder)
        machine.put(KNOWN, (self.folder / "servers").read_text())
        machine.put(DROP_IN, (self.folder / "20-cluster.ini").read_text())
        self.assertEqual(answering(), "192.0.2.3:8470")
        cluster.servers[0].stop()
        self.assertEqual(answering(), "192.0.2.4:8470")

    def test_another_folder_needs_no_restart(self):
        cluster, machine = self.cluster(1), self.machine(21)
        token = self.token(cluster, "--client")
        machine.join(token)
        before = machine.path("/run/dht-share.pid").read_text()
        machine.join(token, "--share", "/srv/files")
        machine.type("dht", "want", machine.share("one"), "--wait", f"{lab.PATIENCE}s")
        self.assertEqual(machine.path("/run/dht-share.pid").read_text(), before)

    def test_an_image_is_set_up_without_its_cluster(self):
        cluster, machine = self.cluster(1), self.machine(21)
        machine.path("/run/systemd/system").rmdir()
        machine.type("ip", "link", "set", "eth0", "down")
        token = self.token(cluster, "--client")
        self.refuses(machine, 6, "--offline", "dht", "join", "-t", "1ms", stdin=token)
        said = json.loads(machine.join(token, "--offline", "--share", "/srv/files", "-o",
                                       "json").stdout)
        self.assertEqual((said["contacted"], said["servers"]), (False, ["192.0.2.1"]))
        self.assertIn("not started", said["warnings"][0])
        machine.type("ip", "link", "set", "eth0", "up")
        machine.type("systemctl", "is-enabled", "dht-share")
        machine.type("systemctl", "restart", "dht-share")
        machine.type("dht", "want", machine.share("one"), "--wait", f"{lab.PATIENCE}s")

    def test_only_the_tokens_cluster_is_joined(self):
        cluster, machine = self.cluster(1, 2, 3), self.machine(21)
        token = self.token(cluster, "--client")
        cluster.servers[0].stop()
        stranger = self.cluster(1)
        machine.join(token)
        self.assertNotIn("192.0.2.1", machine.path(DROP_IN).read_text())
        self.refuses(machine, 78, "another cluster.*--force", "dht", "join",
                     stdin=self.token(stranger, "--client"))
        machine.knows(*cluster.alive())
        said = machine.join(self.token(stranger, "--client"), "--force").stderr
        self.assertRegex(said, "had 'server = 192.0.2.[23]")
        self.assertEqual(machine.type("dht", "servers").stdout, "192.0.2.1:8470\n")

    def test_a_server_that_begins_a_new_cluster_can_be_followed(self):
        cluster, machine = self.cluster(1, 2, 3), self.machine(21)
        machine.join(self.token(cluster, "--client"))
        cluster.servers[0].stop()
        machine.join(self.token(self.cluster(1), "--client"), "--force")
        self.assertIn("server = 192.0.2.1\n", machine.path(DROP_IN).read_text())

    def test_what_stands_in_the_way_is_named(self):
        cluster, machine = self.cluster(1), self.machine(21)
        token = self.token(cluster, "--client")
        self.refuses(machine, 2, "pass it to 'dht join'", "dhtctl", "join", stdin=token)
        self.refuses(machine, 2, r"'dhtc1\.\.\.' is one argument too many", "dht", "join", "-",
                     token.strip())
        machine.put("/run/dht-share.broken", "")
        self.refuses(machine, 1, "rolled back\n.*Job for dht-share", "dht", "join", "--share",
                     "/srv/files", stdin=token)
        machine.path("/run/dht-share.broken").unlink()
        machine.put("client.ini", "[default]\nserver = 192.0.2.9\n")
        self.refuses(machine, 78, "client.ini:2 has another", "dht", "join", stdin=token)
        later = machine.put("client.ini.d/mine.ini", "[default]\nserver = 192.0.2.9\n")
        self.refuses(machine, 78, "mine.ini:2 .* override", "dht", "join", "--force", stdin=token)
        later.unlink()
        said = machine.join(self.token(cluster), "--force").stderr
        self.assertIn("client.ini:2: server has no effect", said)
        self.assertIn("holds the cluster's key", said)
        self.assertFalse(machine.path("cluster.key").exists())

    def test_sharing_needs_the_key_that_the_cluster_asks_for(self):
        keys = self.folder / "keys"
        keys.touch(0o600)
        keys.write_text(f"lab {64 * '7'}\n")
        cluster = self.cluster(1, clients={"keys_file": str(keys), "require_auth": True})
        machine, token = self.machine(21), self.token(cluster, "--client")
        self.refuses(machine, 4, "requires a key: set key = FILE in client.ini;", "dht",
                     "join", "--share", "/srv/files", stdin=token)
        machine.put("lab.key", keys.read_text()).chmod(0o600)
        machine.put("client.ini", "[default]\nkey = lab.key\n")
        machine.join(token, "--share", "/srv/files")

    # ---- dhtctl init and join ----

    def test_another_subnet_is_told_that_it_cannot_fetch(self):
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        first, far = self.machine(11), self.machine("198.51.100.21")
        first.type("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files", "--share", "/srv/b")
        made = first.type("dhtctl", "token", "--client", "192.0.0.0/5")
        self.assertIn(f'share.to = ( "{NETWORK}" )', made.stderr)
        self.assertIn("cannot fetch from 192.0.2.11: it refuses", far.join(made.stdout).stderr)

        wider = ("dhtctl", "init", "192.0.0.0/5", *WAIT, "--share", "/srv/files")
        self.refuses(first, 78, "/srv/b.*--force", *wider)
        self.assertIn(f"share.to no longer has {NETWORK}", first.type(*wider, "--force").stderr)
        self.assertIn("/srv/b", first.type("dht", "share", "--print-config").stdout)
        self.assertEqual(far.join(made.stdout).stderr, "")
        digest = first.share("one")
        self.assertEqual(far.fetch(digest), "one")
        again = ("dht", "fetch", digest, "-o", "/run/b")
        far.type(*again, "--neighbours", "198.51.100.0/24", status=5)
        # share.to counts as the token's network does.
        far.path("network").unlink()
        far.type(*again, status=5)
        far.put("share.conf", 'share: { to = ( "192.0.0.0/5" ); };')
        far.type(*again)

    def test_init_does_not_seem_to_narrow_a_network(self):
        machine = self.machine(11)
        narrow = ("dhtctl", "init", "192.0.2.0/25", *WAIT)
        machine.type("dhtctl", "init", NETWORK, *WAIT)
        self.refuses(machine, 78, f"listen.address has the wider network {NETWORK}", *narrow)
        machine.type("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files")
        for more in ((), ("--share", "/srv/files"), ("--share", "/srv/other", "--force")):
            self.refuses(machine, 78, r"20-cluster.conf:\d+: share.to has the wider", *narrow,
                         *more)
        machine.type("sh", "-ec", f"sed -i s,/24,/25, {machine.etc}/*.conf.d/20-cluster.conf")
        machine.type(*narrow, "--share", "/srv/files")

    def test_what_force_takes_away_is_named(self):
        machine = self.machine(11)
        machine.put("share.conf", 'share: { folders = ( "/srv/private" ); };\n')
        machine.put("dht.conf.d/20-cluster.conf", 'cluster: { zone = "a"; };\n')
        said = machine.type("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files",
                            "--force").stderr
        self.assertIn("share.folders no longer has /srv/private", said)
        self.assertIn('cluster.zone is "" now, and was "a"', said)
        machine.put("dht.conf", 'listen: { workers = 1; address = "127.0.0.2"; };\n')
        self.assertIn("listen.address has no effect",
                      machine.type("dhtctl", "init", NETWORK, *WAIT).stderr)

    def test_a_server_joins_through_any_server_of_its_token(self):
        first, second = self.machine(11), self.machine(12)
        printed = first.type("dhtctl", "init", NETWORK, *WAIT).stdout
        *_, command, _, oldest = printed.splitlines()
        self.assertEqual((command, printed.count("dht1.")), ("dhtctl join", 1))
        self.assertRegex(oldest, r"^dht1\.\S+$")
        second.type(*command.split(), *WAIT, stdin=oldest)
        first.type("dht", "put", "0a", "--ip", "192.0.2.7")
        token = first.type("dhtctl", "token").stdout
        first.type("dhtctl", "drain")
        first.type("systemctl", "stop", "dht")
        first.type("dht", "get", "0a")
        first.end()

        heir = self.machine(11)
        self.refuses(heir, 1, "no server but 192.0.2.11", *command.split(), stdin=oldest)
        self.assertIn("cluster of 2", heir.type("dhtctl", "join", *WAIT, stdin=token).stdout)
        heir.type("dht", "-S", "127.0.0.1", "get", "0a")

    def test_a_wrong_clock_is_named(self):
        faulty.skip_unless_possible()
        cluster, machine = self.cluster(), self.machine(12)
        ahead = faulty.Faulty("batch", address="192.0.2.1", cluster={"key_file": str(cluster.key)})
        self.addCleanup(ahead.end)
        ahead.boot_anew(wall_ms=3 * 86400 * 1000)
        token = self.ctl("token", server=ahead.start()).stdout
        self.assertEqual(lab.dht("-S", "192.0.2.1", "put", "0a", "--port", "80").returncode, 0)

        def named():
            done = machine.type("dhtctl", "join", "-t", "3s", stdin=token, status=None)
            return done.returncode == 7 and "the clock of 192.0.2.1" in done.stderr
        lab.wait_for(named, "the join to name the clock")

    def test_a_join_that_fails_leaves_no_records(self):
        cluster, machine = self.cluster(1), self.machine(12)
        self.assertEqual(lab.dht("-S", "192.0.2.1", "put", "0a", "--port", "80").returncode, 0)
        machine.type("systemctl", "restart", "dht")
        machine.type("dht", "put", "0b", "--ip", "192.0.2.7")
        machine.put("/run/dht-share.broken", "")
        self.refuses(machine, 1, "all changes were rolled back", "dhtctl", "join", *WAIT, "--share",
                     "/srv/files", stdin=self.token(cluster))
        machine.type("dht", "get", "0b")
        self.assertIn("in no cluster", machine.type("dht", "get", "0a", status=5).stderr)
        self.assertIn("in no cluster", machine.type("dht", "fetch", 64 * "a", status=5).stderr)
        self.assertIn("in no cluster",
                      machine.type("dht", "want", "0a", "--wait", "1s", status=6).stderr)
        self.assertRegex(machine.type("dht", "fetch", 64 * "a", "--wait", "1s", status=5).stderr,
                         "^dht: only this machine's own server")

    def test_a_server_of_the_token_that_has_left_is_no_hindrance(self):
        cluster, machine = self.cluster(1, 2), self.machine(12)
        token = self.token(cluster)
        machine.join(self.token(cluster, "--client"))
        self.assertEqual(self.ctl("drain", server=cluster.servers[0]).returncode, 0)
        cluster.servers[0].stop()
        done = machine.type("dhtctl", "join", *WAIT, stdin=token)
        self.assertIn("healthy, in a cluster of 2", done.stdout)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
