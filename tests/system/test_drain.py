# SPDX-License-Identifier: BSD-2-Clause
"""Changes of a cluster's members: servers are added, dropped, drained and taken back."""
import errno
import json
import secrets
import signal
import time

import day
import faulty
import fleet
import lab


class Changed(fleet.FleetTest):
    def test_add_peer(self):
        settings = lab.merged(fleet.QUICK, {"cluster": {"key_file": ""}})
        a, b = lab.Server(settings), lab.Server(settings)
        self.addCleanup(a.end)
        self.addCleanup(b.end)
        self.works(a, "add-peer", b.address)
        for s in (a, b):
            self.works(s, "wait", "--members", "2", "--timeout", "10s")
        self.assertIn("a member already (alive)", self.works(a, "add-peer", b.address).stderr)

    def test_drop_one_that_is_alive(self):
        f = self.fleet(2)
        a, b = f.servers
        run = self.works(a, "drop-peer", f"{b.address}:8471")
        self.assertIn("it is not dead, and stays if it answers", run.stderr)
        time.sleep(2.5)
        lab.wait_for(lambda: fleet.peers(a)[b.address]["state"] == "alive", "it stays", 10)

    def test_drain(self):
        f = self.fleet(4, fleet.PATIENT)
        a, d = f.servers[0], f.servers[3]
        many = [secrets.token_hex(32) for _ in range(300)]
        run = lab.dht("-S", d.address, "put", "--ip", "192.0.2.7", *many)
        self.assertEqual(run.returncode, 0, run.stderr)
        run = self.works(d, "-o", "json", "drain", "--timeout", "60s")
        self.assertEqual(json.loads(run.stdout)["drained"], True)
        found = fleet.status(d)
        self.assertEqual((found["leaving"], found["drained"], found["records"]), (True, True, 0))
        self.assertEqual(found["partitions"]["owned"], 0)
        lab.wait_for(lambda: fleet.peers(a)[d.address]["state"] == "leaving", "it is told of")
        lab.wait_for(lambda: f"{d.address}:8471 hands over what it has" in a.log(), "it is logged")
        # The drained server answers for the others, and nothing is missing when it is gone at once.
        run = lab.dht("-S", d.address, "get", *many)
        self.assertEqual(run.stdout.count("192.0.2.7"), len(many), run.stderr)
        d.kill()
        run = lab.dht("-S", a.address, "get", *many)
        self.assertEqual(run.stdout.count("192.0.2.7"), len(many), run.stderr)

    def test_undrain(self):
        f = self.fleet(3, fleet.PATIENT)
        c = f.servers[2]
        self.works(c, "drain", "--timeout", "60s")
        self.assertIn("the server gets its share again", self.works(c, "undrain").stderr)
        self.assertIn("not being drained", self.works(c, "undrain").stderr)
        lab.wait_for(lambda: fleet.status(c)["partitions"] ==
                     {"owned": 16384, "partial": 0, "kept": 0}, "it has its share again", 30)
        self.assertFalse(fleet.status(c)["leaving"])

    def test_one_of_two_is_drained(self):
        """Until it is stopped, it counts for a quorum that cannot be reached."""
        a, b = self.fleet(2, fleet.PATIENT).servers
        self.works(b, "drain", "--timeout", "60s")
        for s in (a, b):
            lab.wait_for(lambda s=s: "1 of 2 members are drained or stopping" in
                         " ".join(fleet.status(s)["reasons"]), "the status says it")
        run = self.ctl(a, "drain")
        self.assertEqual(run.returncode, 1)
        self.assertIn("no other member to hand over to", run.stderr)
        self.assertFalse(fleet.status(a)["leaving"])
        b.stop()
        lab.wait_for(lambda: fleet.status(a)["reasons"] == [], "the other one is healthy")
        run = lab.dht("-S", a.address, "put", "--ip", "192.0.2.7", secrets.token_hex(32))
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_a_drain_takes_its_time(self):
        """While the other server is paused, the drain cannot finish. It goes on when that is
        back."""
        f = self.fleet(2, fleet.PATIENT)
        a, b = f.servers
        run = lab.dht("-S", b.address, "put", "--ip", "192.0.2.7", "00")
        self.assertEqual(run.returncode, 0, run.stderr)
        a.process.send_signal(signal.SIGSTOP)
        try:
            self.fails(6, b, "drain", "--timeout", "700ms",
                       say=("after 700ms, other servers still lack ", " partitions", "undrain"))
        finally:
            a.process.send_signal(signal.SIGCONT)
        lab.wait_for(lambda: fleet.status(b)["drained"], "it is drained")


class Safe(day.DayTest):
    """A server that is drained deletes its records only when the others have them on their disks.
    """
    settings = lab.merged(fleet.QUICK, {"storage": {"interval": "1h"}, **fleet.PATIENT})

    def test_power_cut_after_a_drain(self):
        """Nobody has to wait for storage.interval."""
        a, b = self.cluster(2)
        for _ in range(20):
            self.put(a)
        self.ctl(a, "drain", "--timeout", "15s")
        b.kill()
        a.stop()
        b.start()
        self.assertEqual(b.status()["storage"]["readBack"], len(self.there))

    def test_full_disk(self):
        faulty.skip_unless_possible()
        a, = self.cluster(1)
        b = faulty.Faulty("batch", "1h", cluster=a.settings["cluster"])
        self.addCleanup(b.end)
        b.start()
        self.ctl(a, "wait", "--members", "2", "--timeout", "30s")
        b.fail(faulty.WRITE, errno.ENOSPC)
        self.put(a)
        self.ctl(a, "drain", "--timeout", "3s", allowed=(6,))
        self.assertEqual(a.status()["records"], len(self.there))
        b.wait_fault("No space left on device")
        b.heal()
        self.ctl(a, "drain", "--timeout", "30s")
        b.kill()
        b.start(faults=False)
        self.assertEqual(b.status()["storage"]["readBack"], len(self.there))


if __name__ == "__main__":
    lab.main()
