# SPDX-License-Identifier: BSD-2-Clause
"""Changes of a cluster's members: servers are added, dropped, drained and taken back."""
import errno
import json
import signal

import day
import faulty
import fleet
import lab


class Changed(fleet.FleetTest):
    def test_add_peer(self):
        settings = lab.merged(fleet.BRISK, {"cluster": {"key_file": ""}})
        a, b = lab.Server(settings), lab.Server(settings)
        self.addCleanup(a.end)
        self.addCleanup(b.end)
        self.works(a, "add-peer", b.address)
        for s in (a, b):
            self.works(s, "wait", "--members", "2", "--timeout", "2m")
        self.assertIn("a member already (alive)", self.works(a, "add-peer", b.address).stderr)

    def test_drop_one_that_is_alive(self):
        f = self.fleet(2)
        a, b = f.servers
        run = self.works(a, "drop-peer", f"{b.address}:8471")
        self.assertIn("that server is not dead yet", run.stderr)
        for _ in range(lab.size(3, 12)):
            fleet.wait_heard(f.servers)

    def test_drain(self):
        f = self.fleet(4)
        a, d = f.servers[0], f.servers[3]
        many = [lab.fresh_hash(32).hex() for _ in range(300)]
        run = fleet.dht(d, "put", "--ip", "192.0.2.7", *many)
        self.assertEqual(run.returncode, 0, run.stderr)
        run = self.works(d, "-o", "json", "drain", "--timeout", "2m")
        self.assertEqual(json.loads(run.stdout)["drained"], True)
        found = fleet.status(d)
        self.assertEqual((found["leaving"], found["drained"], found["records"]), (True, True, 0))
        self.assertEqual(found["partitions"]["owned"], 0)
        lab.wait_for(lambda: fleet.peers(a)[d.address]["state"] == "leaving", "it is told of")
        a.wait_line(f"{d.address}:8471 hands over its records to the other servers")
        # The drained server answers for the others, and nothing is missing when it is gone at once.
        self.finds(d, many)
        d.kill()
        self.finds(a, many)

    def finds(self, server, many):
        run = fleet.read(lambda: fleet.dht(server, "get", *many), lambda run: not run.returncode)
        self.assertEqual(run.stdout.count("192.0.2.7"), len(many), run.stderr)

    def test_undrain(self):
        f = self.fleet(3)
        c = f.servers[2]
        self.works(c, "drain", "--timeout", "2m")
        self.assertIn("the server takes its partitions back", self.works(c, "undrain").stderr)
        self.assertIn("not being drained", self.works(c, "undrain").stderr)
        lab.wait_for(lambda: fleet.status(c)["partitions"] ==
                     {"owned": 16384, "partial": 0, "kept": 0}, "it has its share again")
        self.assertFalse(fleet.status(c)["leaving"])

    def test_one_of_two_is_drained(self):
        """Until it is stopped, it counts for a quorum that cannot be reached."""
        a, b = self.fleet(2).servers
        self.works(b, "drain", "--timeout", "2m")
        for s in (a, b):
            lab.wait_for(lambda s=s: "1 of 2 members are drained or stopping" in
                         " ".join(fleet.status(s)["reasons"]), "the status says it")
        run = self.ctl(a, "drain")
        self.assertEqual(run.returncode, 1)
        self.assertIn("no other member can take over", run.stderr)
        self.assertFalse(fleet.status(a)["leaving"])
        b.stop()
        lab.wait_for(lambda: fleet.status(a)["reasons"] == [], "the other one is healthy")
        run = fleet.dht(a, "put", "--ip", "192.0.2.7", lab.fresh_hash(32).hex())
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_a_drain_takes_its_time(self):
        """While the other server is paused, the drain cannot finish. It goes on when that is
        back."""
        f = self.fleet(2)
        a, b = f.servers
        run = fleet.dht(b, "put", "--ip", "192.0.2.7", "00")
        self.assertEqual(run.returncode, 0, run.stderr)
        lab.suspend(a.process)
        try:
            self.fails(6, b, "drain", "--timeout", "700ms",
                       say=("after 700ms, other servers still lack ", " partitions", "undrain"))
        finally:
            a.process.send_signal(signal.SIGCONT)
        lab.wait_for(lambda: fleet.status(b)["drained"], "it is drained")


class Safe(day.DayTest):
    """A server that is drained deletes its records only when the others have them on their disks.
    """
    settings = lab.merged(fleet.BRISK, {"storage": {"interval": "1h"}})

    def test_power_cut_after_a_drain(self):
        """Nobody has to wait for storage.interval."""
        a, b = self.cluster(2)
        self.put(a, 400)
        self.ctl(a, "drain", "--timeout", "2m")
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
        self.ctl(a, "wait", "--members", "2", "--timeout", "2m")
        b.fail(faulty.WRITE, errno.ENOSPC)
        self.put(a)
        self.ctl(a, "drain", "--timeout", lab.size("1s", "3s"), allowed=(6,))
        self.assertEqual(a.status()["records"], len(self.there))
        b.wait_fault("No space left on device")
        b.heal()
        self.ctl(a, "drain", "--timeout", "2m")
        b.kill()
        b.start(faults=False)
        self.assertEqual(b.status()["storage"]["readBack"], len(self.there))


if __name__ == "__main__":
    lab.main()
