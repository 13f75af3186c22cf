# SPDX-License-Identifier: BSD-2-Clause
"""Wall clocks that were wrong, and are put right."""
import day
import faulty
import fleet
import kept
import lab

HOUR_MS = 3600 * 1000


class Server(faulty.Faulty):
    """A server whose clocks the test sets. No real time has to pass."""

    def __init__(self, address, seeds):
        super().__init__("sync", address=address,
                         **lab.merged(fleet.BRISK, {"cluster": {"seeds": seeds}}))

    def own(self, key):
        """The seconds that its own copy of a record has left; None: it has none."""
        found = fleet.call(self.server, "Lookup", hash=key.hex())["providers"]
        return found[0]["ttlSeconds"] if found else None

    def store(self, ttl):
        key = lab.fresh_hash()
        with lab.Client(self.address) as client:
            assert kept.store(client, [key], ttl) == 0
        return key


class Clocks(day.DayTest):
    def machines_of(self, n):
        faulty.skip_unless_possible()
        seeds = self.seeds[:n]
        machines = [Server(address, seeds) for address in seeds]
        for m in machines:
            self.addCleanup(m.end)
            m.start()
        self.wait_healthy(machines)
        return machines

    def wait_healthy(self, machines):
        lab.wait_for(lambda: not any(m.status()["reasons"] for m in machines), "all are healthy")

    def records(self, machines):
        """One that ends within the hour and one that lasts, on all machines."""
        keys = machines[0].store(1800), machines[0].store(7200)
        lab.wait_for(lambda: all(m.own(key) for m in machines for key in keys), "all have them")
        return keys

    def test_a_boot_with_the_time_of_the_shutdown(self):
        a, b, c = machines = self.machines_of(3)
        ended, lasting = self.records(machines)
        with lab.Client(a.address) as client:  # the others would pull some of these at once
            for _ in range(50):
                self.assertEqual(kept.store(client, [lab.fresh_hash() for _ in range(20)], 1800), 0)
        for m in machines:
            m.server.stop()
        for m in b, c:  # an hour later
            m.boot_anew(HOUR_MS)
            m.start()
        a.boot_anew(0)
        a.start().wait_line(r"the clock was 3\d\d\d s behind")
        lab.wait_for(lambda: all(fleet.is_whole(m.server, 3) for m in machines), "all have met")
        fresh = b.store(1800)
        lab.wait_for(lambda: a.own(fresh) and not a.own(ended), "a has the right ones")
        a.control.wall_ms = HOUR_MS  # this tells of the same hour
        self.wait_healthy(machines)
        for m in machines:
            lab.wait_for(lambda m=m: m.status()["records"] == 2, "only two records are left")
            self.assertTrue(3000 < m.own(lasting) <= 3602, m.own(lasting))
            self.assertGreater(m.own(fresh), 1200)

    def test_a_single_server_learns_it_from_the_step(self):
        a, = self.machines_of(1)
        ended, lasting = self.records([a])
        a.server.stop()
        a.boot_anew(0)
        a.start()
        fresh = a.store(1800)
        a.control.wall_ms = HOUR_MS
        a.server.wait_line(r"the clock was 3\d\d\d s behind")
        for _ in range(2):  # the disk has it, too
            lab.wait_for(lambda: not a.own(ended), "it has ended")
            self.assertTrue(3000 < a.own(lasting) <= 3602, a.own(lasting))
            self.assertGreater(a.own(fresh), 1200)
            a.server.stop()
            a.start()

    def test_one_clock_that_is_ahead_is_not_believed(self):
        a, b, c = machines = self.machines_of(3)
        keys = self.records(machines)
        a.server.stop()
        c.control.wall_ms = 5 * HOUR_MS
        a.boot_anew(0)
        a.start()
        lab.wait_for(lambda: all(fleet.is_whole(m.server, 3) for m in machines), "all have met")
        self.assertTrue(all(m.own(key) for m in (a, b) for key in keys))
        self.assertNotIn("s behind at the start", a.server.log())

    def test_a_clock_that_was_days_ahead(self):
        a, b, _ = machines = self.machines_of(3)
        a.control.wall_ms = 72 * HOUR_MS
        with lab.Client(a.address) as client:
            self.assertEqual(kept.announce(client, [lab.fresh_hash()]), kept.TIMED_OUT)
        a.control.wall_ms = 0
        self.assertIn("restart this server", " ".join(a.status()["reasons"]))
        a.server.stop()
        a.start()
        self.wait_healthy(machines)
        key = a.store(600)
        lab.wait_for(lambda: b.own(key), "the others take its changes")


if __name__ == "__main__":
    lab.main()
