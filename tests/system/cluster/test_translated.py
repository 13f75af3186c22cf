# SPDX-License-Identifier: BSD-2-Clause
"""Servers whose addresses are translated on the way (listen.announce)."""
import fleet
import lab
import own_network

PLAIN, ONE_TO_ONE, MAPPED = "192.0.2.11", "192.0.2.12", "192.0.2.13"
INNER, INNER_MAPPED = "172.17.1.2", "172.17.2.2"
SHIFT = 10000


class Translated(own_network.NetworkTest):
    def start(self, space, address, **listen):
        """Starts a server of a cluster whose seed is PLAIN."""
        settings = {"listen": {"address": address, "workers": 2, **listen},
                    "cluster": {"key_file": str(self.key), "seeds": [PLAIN + ":8471"]}}
        return self.other_server(lab.merged(fleet.PATIENT, settings), starter=space.starter)

    def setUp(self):
        super().setUp()
        self.key = self.folder / "cluster.key"
        self.key.touch(0o600)
        self.key.write_text("5a" * 32 + "\n")

    def test_announced(self):
        spaces = (self.wire.place(PLAIN + "/24"), self.wire.behind(ONE_TO_ONE, INNER),
                  self.wire.behind(MAPPED, INNER_MAPPED, SHIFT))
        mapped = f"{MAPPED}:{8471 + SHIFT}"
        servers = (self.start(spaces[0], PLAIN), self.start(spaces[1], INNER, announce=ONE_TO_ONE),
                   self.start(spaces[2], INNER_MAPPED, announce=mapped))
        for one in servers:
            run = self.ctl("wait", "--members", "3", "--timeout", "2m", server=one)
            self.assertEqual(run.returncode, 0, run.stderr)
            lab.wait_for(lambda one=one: self.status(one)["reasons"] == [], "it is healthy")

        # A record that one server gets is found at the others, and clients learn where they can
        # reach each server.
        key = lab.fresh_hash(32).hex()
        for space, at in zip(spaces, (PLAIN, INNER, INNER_MAPPED)):
            self.run_dht(space, at, "put", key, "--port", "80")
        want = [f"{one}:80" for one in (PLAIN, ONE_TO_ONE, MAPPED)]
        lab.wait_for(lambda: sorted(self.run_dht(spaces[0], PLAIN, "get", key).split()) == want,
                     "the third copy of each record")
        for at in (PLAIN, ONE_TO_ONE, f"{MAPPED}:{8470 + SHIFT}"):
            told = self.run_dht(spaces[0], at, "servers")
            for one in (f"{PLAIN}:8470", f"{ONE_TO_ONE}:8470", f"{MAPPED}:{8470 + SHIFT}"):
                self.assertIn(one, told)

    def test_not_announced(self):
        """Both servers say what is wrong, and what to do."""
        plain = self.start(self.wire.place(PLAIN + "/24"), PLAIN)
        inner = self.start(self.wire.behind(ONE_TO_ONE, INNER), INNER)
        want = (f"{ONE_TO_ONE} has our key but reports the address {INNER}: it is behind NAT, "
                f"so set listen.announce = \"{ONE_TO_ONE}\" on it")
        lab.wait_for(lambda: want in self.status(plain)["reasons"], want)
        lab.wait_for(lambda: "listen.announce" in "".join(self.status(inner)["reasons"]),
                     "a reason at the other side")


if __name__ == "__main__":
    lab.main()
