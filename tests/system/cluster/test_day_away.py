# SPDX-License-Identifier: BSD-2-Clause
"""Changes while a server is off, and what a server answers when it is alone."""
import fcntl
import time

import day
import fleet
import lab


class Away(day.DayTest):
    def test_a_change_while_one_is_away(self):
        """The server that was away then comes back first, after all were off."""
        machines = self.filled(3)
        for how, pause in (("kill", lab.size(1, 4)), ("stop", 0)):
            away, *others = machines
            with self.subTest(how=how, pause=pause):
                self.off(how, away)
                new = self.put(others[0])
                self.withdraw(others[1], self.there[:10] + new[:5])
                self.is_told()
                self.off(how, *others)
                for m in machines:
                    m.start()
                    time.sleep(pause)  # longer than it looks for the others
                self.wait()
                self.is_told()
                self.all_is_well()
            machines.append(machines.pop(0))

    def test_one_that_is_alone_says_so(self):
        machines = self.filled(3)
        for m in machines:
            m.stop()
        first, *others = machines
        first.start()
        self.ctl(first, "status", allowed=(8,))  # also in the very first moment
        self.is_told()
        for _ in range(lab.size(4, 16)):
            self.put(first, 1, status=1)
            # As soon as it tells a client that it is alone, its status does too.
            self.assertNotEqual(fleet.status(first.server)["reasons"], [])
            time.sleep(0.5)  # the answers must not change with the time since its start
        self.is_degraded("")
        for m in others:
            m.start()
        self.wait()
        self.put(first)
        self.all_is_well()

    def test_a_disk_that_comes_late(self):
        """Another process has locked the disk when the server starts. Only later does it read there
        that other members exist."""
        machines = self.filled(3)
        for m in machines:
            m.stop()
        first, *others = machines
        with (first.path / "lock").open("r+") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            first.start()
            first.wait_fault("another dhtd uses it")
        first.wait_mended()
        lab.wait_for(lambda: fleet.status(first)["known"] == 3, "it remembers the others")
        first.stop()
        first.start()
        self.assertEqual(fleet.status(first)["known"], 3)
        for m in others:
            m.start()
        self.wait()
        self.all_is_well()


if __name__ == "__main__":
    lab.main()
