# SPDX-License-Identifier: BSD-2-Clause
"""'Healthy' is safe to act on, and comes by itself when no copy is missing."""
import shutil
import unittest

import day
import fleet
import lab
import network
import seeded


class Healthy(day.DayTest):
    settings = fleet.BRISK

    def wait_healthy(self, m):
        self.ctl(m, "wait", "--healthy", "--timeout", f"{lab.PATIENCE}s")

    def reasons(self, m):
        return " | ".join(m.status()["reasons"])

    def test_new_disks_in_turn(self):
        """A script looks as often as it can, and goes on at the first 'healthy'."""
        count = lab.size(10000, 1000000)
        machines = self.cluster(3)
        lines = "".join(f'{{"hash":"{i:040x}","ip":"192.0.2.7","port":80,"ttl":3000}}\n'
                        for i in range(count))
        dump = machines[0].home / "dump"
        dump.write_text(lines)
        self.ctl(machines[0], "import", "--partial", dump)
        lab.wait_for(lambda: all(m.status()["records"] == count for m in machines), "all copies")
        for m in machines:
            m.stop()
            m.wipe()
            m.start()
            status = lab.wait_for(lambda m=m: not (s := m.status())["reasons"] and s, "healthy")
            self.assertEqual((status["health"], status["records"]), ("healthy", count))

    def test_a_server_that_catches_up_degrades_the_others(self):
        """It has no room for its copies, so it never gets done."""
        a, _, c = self.filled(3)
        c.stop()
        c.wipe()
        c.settings["records"] = {"max_records": 5}
        c.start()
        lab.wait_for(lambda: f"member {c.address}:8471 is still" in self.reasons(a), "a knows")
        run = self.ctl(a, "wait", "--healthy", "--timeout", "100ms", allowed=(6,))
        self.assertIn("after 100ms: ", run.stderr)
        fleet.configure(c.server, lab.merged(c.server.settings, {"records": {"max_records": 999}}))
        self.wait_healthy(a)
        self.assertEqual(c.status()["records"], len(self.there))

    def test_a_new_disk_while_a_third_server_is_off(self):
        """b only remembers c, and tells nobody of it for a while."""
        a, b, c = self.filled(3)
        for m in b, a, c:
            m.stop()
        b.start()
        a.wipe()
        a.start()
        lab.wait_for(lambda: a.status()["members"] == 2, "a has met b")
        lab.wait_for(lambda: "each record has 2 of 3 copies" in self.reasons(a), "a misses c")
        self.assertIn(c.address, self.reasons(a))
        c.start()
        self.all_is_well()

    def test_a_new_disk_that_has_never_heard_of_the_third_server(self):
        a, b, c = self.filled(3)
        for m in b, a, c:
            m.stop()
        b.start()
        a.wipe()
        a.settings["cluster"]["seeds"] = [b.address]
        a.start()
        lab.wait_for(lambda: a.status()["records"] == len(self.there) and all(
            m.status()["members"] == 2 and not m.status()["partitions"]["partial"] for m in (a, b)),
            "a has met b")
        self.assertIn(f"member {b.address}:8471 is still", self.reasons(a))
        c.start()
        self.all_is_well()

    def test_a_server_that_takes_over_a_share_degrades_the_others(self):
        """It has no room for more than its old share, so it never gets done."""
        a, _, c, d = self.cluster(4)
        self.put(a, 100)
        self.all_is_well()
        lab.wait_for(lambda: sum(m.status()["records"] for m in self.machines) == 300, "all copies")

        def limit(records):
            fleet.configure(c.server,
                            lab.merged(c.server.settings, {"records": {"max_records": records}}))
        limit(c.status()["records"])
        d.stop()
        lab.wait_for(lambda: a.status()["records"] == 100 and
                     f"member {c.address}:8471 is still" in self.reasons(a), "a knows")
        limit(999)
        self.wait_healthy(a)
        self.assertEqual(c.status()["records"], 100)

    def replace_in_turn(self, how):
        """As a cloud does it: no drain, a new address, an empty disk, and seeds from the DNS."""
        for old in list(self.filled(3)):
            self.off(how, old)
            if how == "kill":
                self.wait_dead(old)
            self.seeds = [*(m.address for m in self.running()), lab.address()]
            for m in self.running():
                m.settings["cluster"]["seeds"] = self.seeds
                fleet.configure(m.server, lab.merged(m.server.settings, m.settings))
            self.install()
            for m in self.running():
                self.wait_healthy(m)
        self.all_is_well()
        for m in self.running():
            self.assertIn("the other servers have taken over its partitions",
                          m.status()["notes"][0])

    def test_machines_are_stopped_and_replaced(self):
        self.replace_in_turn("stop")
        for m in self.running():
            m.stop()
        for m in self.machines[3:]:
            m.start()
        self.all_is_well()

    def test_machines_die_and_are_replaced(self):
        self.replace_in_turn("kill")

    def test_a_fault_in_the_configuration_counts_at_once(self):
        server = lab.Server()
        self.addCleanup(server.end)
        good = server.conf.read_text()
        server.conf.write_text(good + "records: { tll = 5; };\n")
        self.assertIn("the next start would fail", self.ctl(server, "status", allowed=(8,)).stdout)
        server.conf.write_text(good)
        self.ctl(server, "status")


class LongDatagrams(unittest.TestCase):
    COUNT = 1000

    def reasons(self):
        return [reason for s in self.servers for reason in fleet.call(s, "GetStatus")["reasons"]]

    def put_with_a_bad_link(self, n, **cluster):
        """The first of n servers takes the records. Long datagrams do not pass to the last one."""
        if not shutil.which("nft"):
            self.skipTest("nft is not installed")
        self.space = space = network.Space()
        self.addCleanup(space.end)
        at = [lab.address() for _ in range(n)]
        settings = lab.merged(fleet.BRISK, {"cluster": {"seeds": at, **cluster}})
        self.servers = [lab.Server(lab.merged(settings, {"listen": {"address": address}}),
                                   starter=space.starter) for address in at]
        for server in self.servers:
            self.addCleanup(server.end)
        lab.wait_for(lambda: not self.reasons(), "all are healthy")
        others = f"{{ {', '.join(at[:-1])} }}"
        space.run("nft", "-f", "-", stdin=f"""table ip hole {{ chain input {{
            type filter hook input priority 0
            ip saddr {others} ip daddr {at[-1]} meta length > 600 drop
            ip saddr {at[-1]} ip daddr {others} meta length > 600 drop
        }}; }}""")
        space.run(lab.DHT, "-S", at[0], "--timeout", f"{lab.PATIENCE // 2}s", "put", "--stdin",
                  "--ip", "192.0.2.7",
                  stdin="".join(seeded.data(32).hex() + "\n" for _ in range(self.COUNT)))
        lab.wait_for(lambda: any(f"not in sync with {at[-1]}:8471" in r for r in self.reasons()),
                     "the link is named")

    def copies(self):
        return sum(fleet.call(s, "GetStatus")["records"] for s in self.servers)

    def wait_whole(self):
        lab.wait_for(lambda: self.copies() == 3 * self.COUNT and not self.reasons(),
                     "all have their copies, and are healthy")

    def test_a_link_that_drops_them_is_named(self):
        self.put_with_a_bad_link(3)
        self.space.run("nft", "delete", "table", "ip", "hole")
        self.wait_whole()

    def test_copies_of_records_that_the_coordinator_does_not_own(self):
        """Only the steady round brings them, and that is slow until the test hurries it."""
        self.put_with_a_bad_link(4, repair_interval="1h")
        first = self.servers[0]

        def uptime():
            return fleet.call(first, "GetStatus")["uptimeSeconds"]
        named = uptime()
        lab.wait_for(lambda: uptime() > named + 5, "the trouble has lasted")
        self.space.run("nft", "delete", "table", "ip", "hole")
        lab.wait_for(lambda: not any("not in sync" in r for r in self.reasons()), "in sync")
        self.assertLess(self.copies(), 3 * self.COUNT)
        self.assertIn("does not own may lack copies", " | ".join(self.reasons()))
        for s in self.servers:
            fleet.configure(s, lab.merged(s.settings, {"cluster": {"repair_interval": "1s"}}))
        self.wait_whole()


if __name__ == "__main__":
    lab.main()
