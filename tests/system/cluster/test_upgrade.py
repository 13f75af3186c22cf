# SPDX-License-Identifier: BSD-2-Clause
"""A cluster of the last release is upgraded one server after the other, and one goes back.

DHT_OLD_BUILD names the build folder of that release.
"""
import day
import fleet
import lab


@lab.with_older
class Upgrade(day.DayTest):
    settings = fleet.BRISK

    def goes_on(self, m):
        """m has just been started again. It has its records, and all servers take changes."""
        self.wait()
        self.ctl(m, "wait", "--healthy", "--timeout", f"{lab.PATIENCE}s")
        storage = m.status()["storage"]
        self.assertGreaterEqual(storage["readBack"], len(self.there))
        self.assertFalse(storage["setAside"])
        for each in self.machines:
            self.withdraw(each, self.put(each)[:3])
        self.all_is_well()
        for each in self.machines:
            self.assertEqual(each.server.stats()["peerDrops"]["malformed"], 0)

    def stop_when_whole(self, m):
        lab.wait_for(lambda: m.status()["records"] == len(self.there), "it has all records")
        m.server.wait_written(1)  # a stop waits only two seconds for a busy disk
        m.stop()

    def test_one_after_the_other_and_back(self):
        with lab.older():
            machines = self.filled(3)
        for m in machines:
            self.stop_when_whole(m)
            m.start()
            self.goes_on(m)
        self.stop_when_whole(machines[0])
        with lab.older():
            machines[0].start()
        self.goes_on(machines[0])


if __name__ == "__main__":
    lab.main()
