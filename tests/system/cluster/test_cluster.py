# SPDX-License-Identifier: BSD-2-Clause
"""A cluster of real servers: a record announced at one is found at the others, even when one has
died."""
import tempfile
import unittest

import fleet
import kept
import lab


def hashes(n):
    return [lab.fresh_hash(32).hex() for _ in range(n)]


class Cluster(unittest.TestCase):
    key = True

    @classmethod
    def setUpClass(cls):
        cls.fleet = fleet.Fleet(3, key=cls.key)
        cls.addClassCleanup(cls.fleet.end)

    def dht(self, server, *arguments, status=0):
        run = fleet.read(lambda: fleet.dht(server, *arguments),
                         lambda run: run.returncode == status)
        self.assertEqual(run.returncode, status, (arguments[:3], run.stdout[:300], run.stderr))
        return run.stdout

    def test_peers(self):
        for s in self.fleet.servers:
            others = fleet.peers(s)
            self.assertEqual(set(others), {o.address for o in self.fleet.servers if o is not s})
            for p in others.values():
                self.assertEqual(p["state"], "alive")

    def test_announced_here_found_there(self):
        a, b, c = self.fleet.servers
        many = hashes(200)
        self.dht(a, "put", "--ip", "192.0.2.7", "--port", "80", *many)
        for s in (b, c, a):
            out = self.dht(s, "get", *many)
            self.assertEqual(out.count("192.0.2.7"), len(many))
        self.dht(b, "drop", "--ip", "192.0.2.7", "--port", "80", *many)
        for s in (c, a, b):  # the third owner may get its copy a moment later
            lab.wait_for(lambda s=s: fleet.dht(s, "get", many[0]).returncode == 5, "it is gone")

    def test_want_at_another(self):
        a, b, c = self.fleet.servers
        for want_at, put_at in ((a, b), (b, c), (c, a)):
            one = hashes(1)[0]
            before = fleet.stats(want_at)["requests"]["watch"]
            waiting = lab.start_dht("-S", want_at.address, "--tries", "30", "want", one)
            try:
                lab.wait_for(lambda s=want_at, n=before: fleet.stats(s)["requests"]["watch"] > n,
                             "it waits")
                self.dht(put_at, "put", "--ip", "192.0.2.9", one)
                out, err = waiting.communicate(timeout=lab.PATIENCE)
                self.assertIn("192.0.2.9", out, err)
            finally:
                waiting.kill()
                waiting.communicate()

    def test_servers(self):
        out = self.dht(self.fleet.servers[0], "servers")
        for s in self.fleet.servers:
            self.assertIn(s.address, out)


class New(unittest.TestCase):
    def test_nobody_has_it(self):
        """The first servers of a cluster know at once that there are no records. A read is cut when
        it has waited in vain for a server that has everything. Only the benchmark can tell that
        from a server that had no processor."""
        seeds, asked = [lab.address() for _ in range(3)], 10
        with tempfile.NamedTemporaryFile("w") as key:
            key.write(fleet.new_key() + "\n")
            key.flush()
            servers = []
            for address in seeds:
                servers.append(lab.Server(lab.merged(fleet.PATIENT, {
                    "listen": {"address": address},
                    "cluster": {"seeds": seeds, "key_file": key.name}})))
                self.addCleanup(servers[-1].end)
        for s in servers:
            lab.wait_for(lambda s=s: fleet.members(s) == len(seeds), "they have met")
        for s in servers:
            with lab.Client(s.address) as client:
                for _ in range(asked):
                    self.assertEqual(kept.found_of(client, [lab.fresh_hash()]), set())
        cut = sum(s.stats()["cluster"]["readsCut"] for s in servers)
        lab.timed("reads that waited in vain", cut * fleet.READ_S, 5 * fleet.READ_S)


class InClear(Cluster):
    key = False


class Killed(unittest.TestCase):
    def test_one_of_three(self):
        f = fleet.Fleet(3)
        self.addCleanup(f.end)
        a, b, c = f.servers
        many = hashes(300)
        run = fleet.dht(a, "put", "--ip", "192.0.2.7", *many)
        self.assertEqual(run.returncode, 0, run.stderr)
        a.kill()
        for s in (b, c):
            run = fleet.read(lambda s=s: fleet.dht(s, "get", *many), lambda run: not run.returncode)
            self.assertEqual(run.stdout.count("192.0.2.7"), len(many), run.stderr)
        fleet.wait_dead([b, c], a.address)
        f.wait_members(2)


if __name__ == "__main__":
    lab.main(timed_cases=["New"])
