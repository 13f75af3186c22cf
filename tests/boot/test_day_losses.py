# SPDX-License-Identifier: BSD-2-Clause
"""In a cluster of three a cable is pulled, a machine is replaced, one is lost for good, and one
leaves in order."""
import days


class Losses(days.Day):
    def test_1_it_is_set_up(self):
        days.at_once(lambda host: host.join(self.key), self.hosts)
        self.members(3)
        self.put(300)
        self.drop(100)
        self.is_healthy()

    def test_2_a_cable_is_pulled(self):
        """The other servers report it. What they withdrew meanwhile is gone at this one too, once
        the cable is back."""
        cut = self.hosts[2]
        cut.set_cable("down")
        cut.reached = False
        self.is_degraded(cut.address)
        self.put(50)
        self.drop(50)
        self.is_true("two of three")
        cut.set_cable("up")
        cut.reached = True
        self.members(3)
        self.is_healthy()  # the copies have been compared
        self.is_true("the cable is back")

    def test_3_a_machine_is_replaced(self):
        """Another machine takes its address, with an empty disk."""
        old = self.hosts[1]
        old.lose_power()
        self.put(50)
        old.system.end()
        self.hosts[1] = days.Host(self.bed, old.address)
        self.prepare(self.hosts[1])
        self.hosts[1].join(self.key)
        self.members(3)
        self.is_true("another machine at the same address")
        self.is_healthy()

    def test_4_a_machine_is_lost_for_good(self):
        lost = self.hosts[2]
        lost.lose_power()
        self.put(50)
        self.drop(50)
        self.is_degraded(lost.address)
        self.live()[0].until("dhtctl", "drop-peer", lost.address)
        self.is_true("without it")
        self.is_healthy()

    def test_5_a_machine_goes_in_order(self):
        """A server that is drained leaves all its records to the last one."""
        last, leaving = self.hosts[0], self.hosts[1]
        leaving.type("dhtctl", "drain", seconds=120)
        leaving.shut_down()
        self.assertEqual(self.live(), [last])
        self.is_true("one is left")
        self.put(20)


if __name__ == "__main__":
    days.main()
