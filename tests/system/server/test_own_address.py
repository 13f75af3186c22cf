# SPDX-License-Identifier: BSD-2-Clause
"""Addresses that this machine does not have yet, that it loses, and that it gets again."""
import json
import subprocess

import fleet
import lab
from own_network import NetworkTest

HERE, LATER, LATER_6, PEER = "192.0.2.11", "192.0.2.12", "2001:db8::12", "192.0.2.13"
DUMMY, NO_ADDRESS = "192.0.0.8", "none on its machine matches listen.address: compare"
YET = (": this machine has no such address yet; it is served as soon as it is there "
       "('ip address' lists this machine's)")


class OwnAddress(NetworkTest):
    def test_comes_goes_and_comes_back(self):
        own, client = self.wire.place(HERE + "/24"), self.wire.place(PEER + "/24",
                                                                     "2001:db8::13/64")
        settings = {"listen": {"address": LATER, "client_addresses": [HERE, LATER_6]}}
        server = self.other_server(settings, starter=own.starter)
        self.assertEqual(self.status(server)["reasons"],
                         [f"listen.address {LATER}, listen.client_addresses {LATER_6}{YET}"])
        self.wait_answer(client, HERE)
        self.assertFalse(self.answers(client, LATER))

        own.add(LATER + "/24")
        self.wait_answer(client, LATER)
        own.run("ip", "address", "add", LATER_6 + "/64", "dev", "eth0", "nodad")
        self.wait_answer(client, LATER_6)
        self.assertEqual(self.status(server)["health"], "healthy")

        own.remove(LATER + "/24")
        self.assertEqual(self.status(server)["reasons"], [f"listen.address {LATER}{YET}"])
        self.assertFalse(self.answers(client, LATER))
        own.add(LATER + "/24")
        self.wait_answer(client, LATER)
        self.assertEqual(self.status(server)["health"], "healthy")

    def test_it_does_not_ask_for_an_address_that_is_set(self):
        own = self.wire.place(HERE + "/24")
        for address, problem in (
                ("127.0.0.1", f" is 127.0.0.1, and nobody at {PEER} can be reached from there"),
                (LATER, f" {LATER}{YET}")):
            server = self.other_server({"listen": {"address": address}, "cluster": {
                "seeds": [PEER], "insecure": True}}, starter=own.starter)
            self.assertNotIn("restart", self.status(server)["reasons"][0])
            reason = f"listen.address{problem}; settings on disk wait for a restart: listen.address"
            right = lab.merged(server.settings, {"listen": {"address": HERE}})
            server.conf.write_text(lab.config_text(right))
            lab.wait_for(lambda: reason in self.status(server)["reasons"], "the edit is seen")
            fleet.call(server, "Reload")
            self.assertEqual(self.status(server)["reasons"][0], reason)

    def test_joins_when_it_comes(self):
        """A server joins the cluster when its address comes, and then reports no earlier
        trouble."""
        more = {"cluster": {"seeds": [PEER], "insecure": True}}
        own, peer = self.wire.place(), self.wire.place(PEER + "/24")
        other = self.other_server({"listen": {"address": PEER}, "cluster": {"insecure": True}},
                                  starter=peer.starter)
        server = self.other_server({"listen": {"address": LATER}, **more}, starter=own.starter)
        lab.wait_for(lambda: fleet.stats(server)["events"]["sendErrors"], "it has tried to join")
        self.assertEqual(self.status(server)["members"], 1)
        own.add(LATER + "/24")
        for one in (server, other):
            run = self.ctl("wait", "--members", "2", "--timeout", "2m", server=one)
            self.assertEqual(run.returncode, 0, run.stderr)
            lab.wait_for(lambda one=one: self.status(one)["health"] == "healthy", "health")

    def test_another_clusters_name_is_seen(self):
        """Also by a server whose address came after its start."""
        cluster = {"seeds": [PEER], "insecure": True}
        own, peer = self.wire.place(), self.wire.place(PEER + "/24")
        self.other_server({"listen": {"address": PEER},
                           "cluster": {"insecure": True, "name": "theirs"}}, starter=peer.starter)
        server = self.other_server({"listen": {"address": LATER}, "cluster": cluster},
                                   starter=own.starter)
        own.add(LATER + "/24")
        want = f"member {PEER}:8471 has cluster.name 'theirs', this server 'default'"
        lab.wait_for(lambda: want in self.status(server)["reasons"], want)

    def test_names(self):
        """The name of an interface or a network stands for its address, also when that comes later
        or changes."""
        client = self.wire.place(PEER + "/24")
        for name in ("eth0", "192.0.2.0/24"):
            with self.subTest(name):
                own = self.wire.place()
                server = self.other_server({"listen": {"address": name}}, starter=own.starter)
                self.assertEqual(self.status(server)["reasons"], [f"listen.address {name}{YET}"])
                for address in (HERE, LATER):
                    since = len(server.lines)
                    own.add(address + "/24")
                    client.run("ip", "neighbour", "flush", "all")  # another machine had it
                    server.wait_line(rf"ready on {address}:8470", since)
                    self.wait_answer(client, address)
                    self.assertEqual(self.status(server)["reasons"], [])
                    run = self.ctl("reload", server=server)
                    self.assertIn("not changed", run.stdout + run.stderr + server.log())
                    own.remove(address + "/24")

    def test_a_host_name_is_not_resolved(self):
        own, said = self.wire.place(HERE + "/24"), "host names are not resolved here"
        for name, is_like_host in (("dht-a", True), ("node1", True), ("lan.100", False),
                                   ("eth0", False), ("198.51.100.0/24", False)):
            with self.subTest(name):
                server = self.other_server({"listen": {"address": name}}, starter=own.starter)
                check = subprocess.run([*own.starter, lab.DHTD, "--check", "-c", server.conf],
                                       capture_output=True, text=True, timeout=lab.PATIENCE,
                                       check=True)
                for text in check.stderr, str(self.status(server)["reasons"]):
                    self.assertEqual(said in text, is_like_host, text)
                server.stop()

    def test_one_of_several_ipv6_addresses(self):
        """The lowest one counts, as the kernel lists them in an order that changes with each
        boot."""
        for name in ("eth0", "2001:db8::/64"):
            with self.subTest(name):
                own = self.wire.place()
                for number in range(9, 0, -1):
                    own.run("ip", "address", "add", f"2001:db8::{number}/64", "dev", "eth0",
                            "nodad")
                server = self.other_server({"listen": {"address": name}}, starter=own.starter)
                server.wait_line(r"ready on \[2001:db8::1\]:8470")

    def test_who_starts_it_again(self):
        """When systemd has started the server, it ends, and systemd starts it again with its
        sockets. Otherwise it restarts by itself, also where podman waits for READY=1."""
        for manager, told in ((["SYSTEMD_EXEC_PID=1"], True), (["-u", "SYSTEMD_EXEC_PID"], False)):
            with self.subTest(manager):
                own = self.wire.place(HERE + "/24")
                server = self.other_server(
                    {"listen": {"address": "eth0"}}, env={"NOTIFY_SOCKET": "/nonexistent/notify"},
                    starter=[*own.starter, "env", *manager])
                since = len(server.lines)
                own.remove(HERE + "/24")
                own.add(LATER + "/24")
                if told:
                    server.expected = (1,)
                    self.assertEqual(server.wait_end(), 1)
                else:
                    server.wait_line(rf"ready on {LATER}:8470", since)

    def test_is_nobody_before(self):
        """Without an address, or with only a link-local one, a server announces nothing for
        itself."""
        own = self.wire.place()
        listen = {"address": "eth0", "client_addresses": ["127.0.0.1"]}
        server = self.other_server({"listen": listen, "cluster": {"insecure": True}},
                                   starter=own.starter)
        own.add("169.254.7.7/16")
        run = subprocess.run([*own.starter, str(lab.DHT), "-S", "127.0.0.1", "put", "deadbeef"],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True,
                             timeout=lab.PATIENCE, check=False)
        self.assertIn(NO_ADDRESS, run.stderr)
        self.assertNotIn(DUMMY, run.stdout + run.stderr)
        own.add(HERE + "/24")
        server.wait_line(rf"ready on {HERE}:8470")
        self.assertIn(HERE, self.run_dht(own, "127.0.0.1", "put", "deadbeef"))
        self.assertEqual(json.loads(self.ctl("-o", "json", "peers", server=server).stdout)["peers"],
                         [])

    def test_no_message_shows_the_placeholder(self):
        own = self.wire.place()
        server = self.other_server({"listen": {"address": "eth0"}, "cluster": {"insecure": True}},
                                   starter=own.starter)
        for words in (["status"], ["partitions"], ["partitions", "--list"], ["explain", "abcd"],
                      ["token", "--client"]):
            run = self.ctl("-o", "table", *words, server=server)
            self.assertIn("no address yet", run.stdout + run.stderr)
            self.assertNotIn(DUMMY, run.stdout + run.stderr + server.log())
        self.assertEqual(self.status(server)["address"], DUMMY)
        # A local client finds the same address in /run/dht/address.
        run = subprocess.run([*own.starter, str(lab.DHT), "-S", DUMMY, "ping"],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True,
                             timeout=lab.PATIENCE, check=False)
        self.assertIn(NO_ADDRESS, run.stderr)
        self.assertNotIn(DUMMY, run.stderr)

    def test_check_and_reload_say_it(self):
        own = self.wire.place(HERE + "/24")
        settings = {"listen": {"address": HERE}}
        server = self.other_server(settings, starter=own.starter)
        server.conf.write_text(server.conf.read_text().replace(HERE, LATER))
        run = subprocess.run([*own.starter, str(lab.DHTD), "-c", str(server.conf), "--check"],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True,
                             timeout=lab.PATIENCE, check=False)
        self.assertEqual((run.returncode, run.stderr), (0, f"dhtd: listen.address {LATER}{YET}\n"))
        for words in (["--dry-run"], []):
            run = self.ctl("reload", *words, server=server)
            self.assertIn(f"the next start: listen.address {LATER}{YET}", run.stdout + run.stderr)

    def test_the_address_for_browsers(self):
        """A reload takes an address that is not there, and says so."""
        own = self.wire.place(HERE + "/24")
        server = self.other_server({"listen": {"address": HERE}}, starter=own.starter)
        server.conf.write_text(server.conf.read_text() +
                               f'metrics: {{ listen = "{LATER}:9470"; }};\n')
        for words in (["--dry-run"], []):
            run = self.ctl("reload", *words, server=server)
            self.assertIn(f"addresses: metrics.listen {LATER}{YET}", run.stdout + run.stderr)
        self.assertEqual(self.status(server)["reasons"], [f"metrics.listen {LATER}{YET}"])
        own.add(LATER + "/24")
        self.assertEqual(self.status(server)["health"], "healthy")


if __name__ == "__main__":
    lab.main()
