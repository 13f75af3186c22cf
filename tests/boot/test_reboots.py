# SPDX-License-Identifier: BSD-2-Clause
"""Behind haproxy, with hooks that reboot their machines: a rollout, a rollback and an abort never
have more than one machine down, and no request fails (promise 19). Each is also tried with
--ignore unreachable, and with a machine that its hook powers off.

haproxy's statistics say which machines are down.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import json
import re
import time

import days
import lab
from balanced import PUBLISH, ROLLBACK, SCRIPT, WEB, Balanced

ABORT, IGNORE = "--abort $held --batch 1 --wait 30m", " --ignore unreachable"
HOOK, ARMED, DRAINED, ACTION = "/usr/local/sbin/reboot-web", "/run/armed", "/run/drained", "/run/do"
STATUS = {"reboot": 133, "poweroff": 0}  # of systemd-nspawn, which leaves the next boot to us
DRAIN_S = 15  # from a machine's turn until haproxy has taken it out, at most
# An armed machine drains itself, and asks the test how to shut down. The boot empties /run.
REBOOTS = f"""#!/bin/sh -e
test -e {ARMED} || exec {SCRIPT}
touch /var/lib/nginx/drain
until curl -fsS 'http://192.0.2.11:8404/;csv' | grep "^web,$(hostname)," | cut -d, -f5,18 |
    grep -qx 0,DOWN
do sleep 0.2; done
touch {DRAINED}
until test -s {ACTION}; do sleep 0.1; done
systemctl "$(cat {ACTION})"
sleep infinity
"""


class Reboots(Balanced):
    sections = ("Behind a load balancer", "Holding a release")
    lost = None  # the machine that stays down

    @property
    def live(self):
        return [host for host in self.servers if host.up]

    def watch(self, job, condition):
        """Waits for the condition. Meanwhile, only one of the remaining machines may be down."""
        def check():
            down = [host.address for host, row in zip(self.servers, self.statistics())
                    if row["status"].startswith("DOWN") and host is not self.lost]
            self.assertLessEqual(len(down), 1, f"{down} are down\n{job.printed()}")
            return condition()
        return lab.wait_for(check, job.printed, lab.BOOT)

    def drained(self):
        return [host for host in self.live if host.system.path(DRAINED).exists()]

    def next_turn(self, job):
        """Returns the next machine that drains itself."""
        self.watch(job, lambda: self.drained() or job.process.poll() is not None)
        self.assertTrue(self.drained(), job.printed())
        return self.drained()[0]

    def ends_without_a_turn(self, job, status, *parts):
        self.watch(job, lambda: self.drained() or job.process.poll() is not None)
        self.assertFalse(self.drained(), job.printed())
        self.ends(job, status, *parts)
        self.disarm()

    def take_down(self, job, host, action):
        host.system.path(ACTION).write_text(action)
        self.watch(job, lambda: host.system.nspawn.poll() is not None)
        self.assertEqual(host.system.nspawn.returncode, STATUS[action])
        host.up, host.system.nspawn = False, None

    def is_listed(self, host):
        run = self.first.type("dht", "-o", "json", "progress", self.variables["channel"])
        return any(row["ip"] == host.address for row in json.loads(run.stdout)["machines"])

    def start_armed(self, end, more):
        """Returns the job, and the machine that has the first turn."""
        for host in self.servers:
            host.system.path(ARMED).touch()
        job = self.start(end, more)
        return job, self.next_turn(job)

    def reboot_next(self, job, count):
        for _ in range(count):
            self.take_down(job, host := self.next_turn(job), "reboot")
            host.boot()

    def disarm(self):
        for host in self.live:
            host.system.path(ARMED).unlink(missing_ok=True)

    def with_reboots(self, what, end, more, count, page):
        """The first reboot lasts until the dht server has forgotten that machine."""
        with self.no_request_fails(what + more):
            job, host = self.start_armed(end, more)
            self.take_down(job, host, "reboot")
            self.watch(job, lambda: not self.is_listed(host))
            self.assertIsNone(job.process.poll(), job.printed())
            host.boot()
            self.reboot_next(job, count - 1)
            self.ends_without_a_turn(job, 0)
        self.assertEqual([row["status"] for row in self.statistics()], ["UP"] * 3)
        self.serve(page, page, page)

    def hold_on_two(self, page):
        self.write(page)
        job = self.start("--stop-after 1 --wait 30m", " --stop-after 2")
        self.ends(job, 0, "2 have switched")
        self.variables["held"], = set(re.findall(r"--abort (\d+)", job.printed()))

    def there_and_back(self, more):
        self.write("new")
        self.with_reboots("a rollout", PUBLISH, more, 3, "new")
        self.with_reboots("a rollback", ROLLBACK, more, 3, "one")
        self.hold_on_two("held")
        self.with_reboots("an abort", ABORT, more, 2, "one")

    def bring_back(self):
        self.assertEqual([self.get(host) for host in self.live], ["one", "one"])
        self.lost.boot()
        self.row(self.lost, state="complete")
        self.serve("one", "one", "one")

    def goes_back_with_a_loss(self, what, end, count, action="poweroff", wait_s=1800):
        """The first machine stays down. The job cannot vouch for it, and fails as soon as the
        others are done. The user repeats the job without that machine."""
        with self.no_request_fails(f"{what} that loses a machine in a {action}"):
            job, self.lost = self.start_armed(end, f" --expect 2 --wait {wait_s}s")
            self.take_down(job, self.lost, action)
            gone = time.monotonic()
            self.next_turn(job)
            self.assertLess(time.monotonic() - gone, wait_s / 2 + DRAIN_S, job.printed())
            self.reboot_next(job, count - 1)
            # With a short --wait, a slow reboot of the other machine may give another message.
            said = [f"would not help: {self.lost.address}"] if action == "poweroff" else []
            self.ends_without_a_turn(job, 7, *said)
            job = self.start(end, f" --expect 2 --ignore {self.lost.address}")
            self.ends_without_a_turn(job, 0)
        self.bring_back()

    def test_1_setting_up(self):
        self.set_up_site()
        for host in self.servers:
            host.system.put(REBOOTS, HOOK, mode=0o755)
            host.type("dht", "follow", self.variables["channel"], WEB, "--service", "--run", HOOK)

    def test_2_one_machine_reboots_at_a_time(self):
        self.there_and_back("")

    def test_3_also_if_unreachable_machines_are_ignored(self):
        self.there_and_back(IGNORE)

    def test_4_a_rollout_that_loses_a_machine_takes_no_other_one_down(self):
        self.write("deadly")
        with self.no_request_fails("a rollout that loses a machine in a poweroff"):
            job, self.lost = self.start_armed(PUBLISH, " --expect 2 --wait 30m")
            self.take_down(job, self.lost, "poweroff")
            self.ends_without_a_turn(job, 7, f"{self.lost.address} is not back")
        self.bring_back()

    def test_5_an_abort_goes_on_without_a_machine_that_is_powered_off(self):
        self.hold_on_two("held")
        self.goes_back_with_a_loss("an abort", ABORT, 2)

    def test_6_so_does_a_rollback(self):
        self.write("harmful")
        self.ends(self.start(PUBLISH), 0)
        self.goes_back_with_a_loss("a rollback", ROLLBACK, 3)

    def test_7_a_reboot_that_never_ends_counts_for_half_of_the_wait(self):
        self.hold_on_two("held")
        self.goes_back_with_a_loss("an abort", ABORT, 2, "reboot", wait_s=50)


if __name__ == "__main__":
    days.main("web")
