# SPDX-License-Identifier: BSD-2-Clause
"""Servers are stopped, killed and started, in any order and with any pause. They must find all that
was acknowledged, and nothing that was withdrawn."""
import itertools
import time

import day
import lab


class Restarts(day.DayTest):
    def test_one_after_the_other(self):
        machines = self.filled(3)
        for how, pause in (("stop", 0), ("kill", lab.size(0, 2))):
            for m in machines[:lab.size(2, 3)]:
                with self.subTest(how=how, pause=pause, address=m.address):
                    self.off(how, m)
                    time.sleep(pause)
                    m.start()
                    self.wait()
                    self.is_told()
            self.all_is_well()

    def test_all_off_and_back_in_another_order(self):
        machines = self.filled(3)
        for number, order in enumerate([*itertools.permutations(machines)][::lab.size(5, 2)]):
            how, pause = ("stop", "kill")[number % 2], (0, 1, 2)[number % 3]
            with self.subTest(how=how, pause=pause, order=[machines.index(m) for m in order]):
                self.off(how, *machines)
                for m in order:
                    m.start()
                    self.is_told()
                    time.sleep(pause)
                    self.is_told()
                self.wait()
                self.is_told()
        self.all_is_well()


if __name__ == "__main__":
    lab.main()
