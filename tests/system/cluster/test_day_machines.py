# SPDX-License-Identifier: BSD-2-Clause
"""Machines that are added, replaced, moved, broken and removed for good."""
import socket

import day
import fleet
import lab

TOLD = 10  # seconds in which a server hears of members that are off


class Machines(day.DayTest):
    def test_set_up_grow_and_shrink_to_one(self):
        first = self.install()
        self.put(first, 5, status=1)  # its seeds do not run yet
        self.install()
        self.install()
        self.wait()
        self.put(first)
        self.all_is_well()
        for _ in range(lab.size(1, 2)):
            m = self.install()
            self.wait()
            self.is_told()
            self.put(m)
            self.withdraw(first, self.there[:5])
            self.all_is_well()
        while len(self.running()) > 1:
            m = self.running()[-1]
            self.ctl(m, "drain", "--timeout", f"{lab.PATIENCE}s")
            self.is_told()
            m.stop()
            self.is_told()
            self.all_is_well()
        self.put(first)
        self.off("kill", first)
        first.start()
        self.all_is_well()

    def test_two_single_servers_are_joined(self):
        """Both have records. Each finds those of the other as soon as the two see each other."""
        self.seeds = []
        first, second = self.install(lab.address()), self.install(lab.address())
        self.wait(1)
        for m in (first, second):
            self.withdraw(m, self.put(m, lab.size(20, 100))[:10])
        self.ctl(first, "add-peer", second.address)
        self.wait()
        self.all_is_well()
        self.off("stop", first, second)
        first.start()
        self.wait()
        self.is_told()
        self.put(first, status=1)  # it remembers the other, which is no seed
        second.start()
        self.wait()
        self.all_is_well()

    def test_a_power_cut_soon_after_a_join(self):
        """The members do not wait for storage.interval. A server that had forgotten the other would
        take itself for a quorum."""
        self.seeds = []
        first, second = (self.install(lab.address(), storage={"interval": "1h"}) for _ in range(2))
        self.wait(1)
        self.ctl(first, "add-peer", second.address)
        self.wait()
        members, known = first.path / "members", socket.inet_aton(second.address)
        lab.wait_for(lambda: members.exists() and known in members.read_bytes(), "it is written")
        first.kill()
        second.kill()
        first.start()
        self.put(first, status=1)

    def test_a_drain_that_is_cut_short(self):
        """Records for which the others have no room are on the drained server's disk only, and the
        others know that."""
        full = self.install(records={"max_records": 10})
        other = self.install()
        self.wait()
        self.put(other, 10)
        self.put(other, status=3)
        self.ctl(other, "drain", "--timeout", "1s", allowed=(6,))
        other.stop()
        with lab.within("a stopped server is expected back", TOLD):
            lab.wait_for(lambda: fleet.peers(full).get(other.address, {}).get("stopped"),
                         "it is expected back")
        self.is_degraded(f"{other.address}:8471 was stopped")

    def test_an_empty_disk(self):
        """The server comes back at the same address."""
        machines = self.cluster(3)
        for how, m in zip(("kill", "stop"), machines):
            with self.subTest(how=how, address=m.address):
                self.put(m)
                self.withdraw(m, self.there[:5])
                self.all_is_well()
                self.off(how, m)
                m.wipe()
                m.start()
                self.wait()
                self.is_told()
                self.all_is_well()

    def test_an_empty_disk_while_another_is_off(self):
        """Only a server that has just started itself can tell it of the third one."""
        first, second, third = self.filled(3)
        self.off("stop", third, second, first)
        second.wipe()
        first.start()
        second.start()
        self.wait()
        self.soon(lambda: third.address in fleet.peers(second), "it knows the third", TOLD)
        self.is_degraded(third.address)
        self.is_told()

    def test_a_new_one_while_most_are_off(self):
        """Its only seed has just started, and soon stops again. Those that were off do not know the
        new server, so it has to find them."""
        first, second, third = self.filled(3)
        self.off("kill", third, second, first)
        first.start()
        self.seeds = [first.address]
        new = self.install()
        self.wait()
        self.soon(lambda: len(fleet.peers(new)) == 3, "it knows those that are off", TOLD)
        self.put(new)
        first.stop()
        second.start()
        third.start()
        self.wait()
        self.is_told()

    def test_lost_for_good_and_replaced(self):
        """A server with another address replaces it."""
        machines = list(self.cluster(3))
        for m in machines:
            self.put(m)
        lost = machines[1]
        lost.kill()
        self.wait_dead(lost)
        self.is_degraded(lost.address)
        self.is_told()
        self.withdraw(machines[0], self.there[:5])
        new = self.install(lab.address())
        self.wait()
        self.is_told()
        self.ctl(machines[0], "drop-peer", lost.address)
        self.all_is_well()
        self.put(new)
        self.off("kill", machines[0])
        self.is_told()

    def test_another_address_for_an_old_disk(self):
        machines = self.cluster(3)
        moved, other, _ = machines
        for m in machines:
            self.put(m)
        self.all_is_well()
        moved.stop()
        self.withdraw(other, self.there[:5])
        old = moved.address
        self.is_degraded(old)
        moved.address = moved.settings["listen"]["address"] = lab.address()
        moved.start()
        self.wait()
        self.is_told()
        self.all_is_well()
        for m in machines:
            self.assertNotIn(old, fleet.peers(m), "it has moved")


if __name__ == "__main__":
    lab.main(timed_cases=["Machines.test_a_drain_that_is_cut_short",
                          "Machines.test_an_empty_disk_while_another_is_off",
                          "Machines.test_a_new_one_while_most_are_off",
                          "Machines.test_lost_for_good_and_replaced"])
