# SPDX-License-Identifier: BSD-2-Clause
"""Servers vanish, the cluster forgets them and is healthy again, and some of them return."""
import json
import subprocess

import fleet
import lab
import nemesis

SOON = {"cluster": {"forget_after": "2s"}}
SAVED = {"storage": {"mode": "sync"}}
NO_NETWORK = None


def is_healthy(server, members):
    """Whether the server is healthy, and this many servers are alive."""
    found = fleet.status(server)
    return (found["health"], found["members"]) == ("healthy", members)


def is_degraded(server, text):
    return any(text in reason for reason in fleet.status(server)["reasons"])


class Forget(fleet.FleetTest):
    def wait_healthy(self, servers, dead=0):
        """Waits until the servers are a healthy cluster that lists at most so many dead ones."""
        def is_well(server):
            return (is_healthy(server, len(servers)) and
                    len(fleet.peers(server)) < len(servers) + dead)
        lab.wait_for(lambda: all(map(is_well, servers)), f"a healthy cluster of {len(servers)}")

    def change(self, server, command, keys):
        lab.wait_for(lambda: lab.dht("-S", server.address, command, "--ip", "192.0.2.7", "--stdin",
                                     stdin="\n".join(keys)).returncode == 0, f"{command} succeeds")

    def put(self, server, count=200):
        keys = {lab.fresh_hash().hex() for _ in range(count)}
        self.change(server, "put", sorted(keys))
        return keys

    @staticmethod
    def found(server, keys):
        run = lab.dht("-S", server.address, "get", "--stdin", stdin="\n".join(sorted(keys)))
        return keys & set(run.stdout.split())

    def wait_found(self, servers, keys, gone=frozenset()):
        for server in servers:
            lab.wait_for(lambda s=server: self.found(s, keys | gone) == keys - gone,
                         f"{server.address} finds the right hashes")

    def test_five_of_eight_are_killed_and_return(self):
        made = self.fleet(8, SAVED)
        left, killed = made.servers[:3], made.servers[3:]
        keys = self.put(left[0])
        self.wait_healthy(made.servers)
        for server in killed:
            server.kill()
        fleet.wait_dead(left, *(server.address for server in killed))
        self.assertTrue(is_degraded(left[0], "only the dead servers have"))
        fleet.configure(left[0], lab.merged(left[0].settings, SOON))  # it tells the others
        self.wait_healthy(left)
        left[1].wait_line(f"{killed[0].address}:8471 is no longer waited for")
        lost = keys - self.found(left[0], keys)
        self.assertTrue(lost, "some records were on the dead servers only")
        gone = set(sorted(lost)[::2])
        self.change(left[0], "drop", sorted(gone))
        for server in killed:
            made.add({"storage": server.settings["storage"]}, server.address)
        self.wait_healthy(made.alive())
        self.wait_found(made.alive(), keys, gone)

    def test_too_few_stay_degraded_until_the_dead_are_dropped(self):
        first, second, killed, stopped = self.fleet(4).servers
        self.assertIn("no member is dead", self.works(first, "drop-peer", "--dead").stderr)
        self.fails(2, first, "drop-peer", "--dead", killed.address, say=("not both",))
        fleet.wait_until_all_have_talked([first, second, killed, stopped])
        stopped.stop()
        killed.kill()
        fleet.wait_dead([first, second], killed.address, stopped.address)
        self.assertEqual(fleet.peers(first)[stopped.address]["link"], "none")
        fleet.configure(first, lab.merged(first.settings, {"cluster": {"forget_after": "1ms"}}))
        for _ in range(3):  # rounds of probes
            fleet.wait_heard([first, second])
        self.assertTrue(is_degraded(first, "2 of 3 copies"))
        run = self.works(first, "-o", "json", "drop-peer", "--dead")
        self.assertCountEqual([one["address"] for one in json.loads(run.stdout)["dropped"]],
                              [f"{server.address}:8471" for server in (killed, stopped)])
        self.wait_healthy([first, second])

    def test_replacements_in_a_row(self):
        """The oldest of three servers vanishes each time. Nobody waits for cluster.forget_after."""
        made = self.fleet(3)
        keys = self.put(made.servers[0])
        for _ in range(lab.size(4, 20)):
            old, *others = made.alive()
            old.kill()
            fleet.wait_dead(others, old.address)
            made.add({"cluster": {"seeds": [server.address for server in others]}})
            self.wait_healthy(made.alive(), dead=1)
        self.wait_found(made.alive(), keys)

    def test_a_long_split(self):
        """No seed is on the other side. The firewall makes sends fail, as a missing route does."""
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        servers = self.fleet(6).servers
        sides = servers[:3], servers[3:]
        keys = self.put(servers[0])
        self.wait_healthy(servers)
        for server in servers:
            fleet.configure(server, lab.merged(server.settings, lab.merged(SOON, {
                "cluster": {"seeds": [sides[server in sides[1]][0].address]}})))
        one, other = ("{ " + ", ".join(s.address for s in side) + " }" for side in sides)
        cuts = [f"ip saddr {one} ip daddr {other} drop", f"ip saddr {other} ip daddr {one} drop"]
        self.addCleanup(nemesis.heal)
        nemesis.rules(cuts)
        with fleet.quick(*servers):
            for side in sides:
                self.wait_healthy(side)
        for side in sides:
            self.wait_healthy(side)
        subprocess.run(["nft", "-f", "-"], check=True, text=True, input="\n".join([
            "table inet sends {", "chain out {", "type filter hook output priority 0;",
            *(cut.replace("drop", "counter drop") for cut in cuts), "}", "}", ""]))
        lab.wait_for(lambda: "packets 0 " not in subprocess.check_output(
            ["nft", "list", "table", "inet", "sends"], text=True), "each side calls the other")
        gone = set(sorted(keys)[:50])
        self.change(sides[0][0], "drop", sorted(gone))
        for side in sides:
            keys |= self.put(side[0])
            self.wait_healthy(side)
        nemesis.heal()
        self.wait_healthy(servers)
        self.wait_found(servers, keys, gone)


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main()
