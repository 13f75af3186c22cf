# SPDX-License-Identifier: BSD-2-Clause
"""Behind haproxy: a release is held and finished from another machine, and a rollback gets through
on a bad day. A fix or a night comes between a hold and its continuation (promises 18 and 19). All
also with followers of the last release. It types the commands of doc/channels.md.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's. The
tests tell one story, in the order of their names.
"""
import re

import artifacts
import balanced
import days
import lab
import releases
from balanced import OUTAGE, PUBLISH, ROLLBACK, SOURCE, Job

KEY, DRAIN = "/root/.config/dht/signing.key", "/var/lib/nginx/drain"
CONTINUE, ABORT = (f"--{verb} $held --batch 1 --wait 30m" for verb in ("continue", "abort"))


class Hold(balanced.Balanced):
    sections = ("Behind a load balancer", "Holding a release")

    def is_down(self, host):
        return self.statistics()[self.servers.index(host)]["status"] == "DOWN"

    def set_up_second_publisher(self):
        host = days.Host(self.bed, "192.0.2.12")
        host.boot()
        host.system.install(*artifacts.member_debs())
        host.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
        host.system.put(self.first.system.path(KEY).read_text(), KEY, mode=0o600)
        return host

    def reboot(self, host):
        """Its administrator takes the machine out of the balancer for that."""
        host.system.path(DRAIN).touch()
        lab.wait_for(lambda: self.is_down(host), self.statistics)
        host.shut_down()
        host.boot()
        host.system.path(DRAIN).unlink()

    def test_1_setting_up(self):
        self.set_up_site()

    def test_2_download_hold_reboot_and_go_on_from_another_machine(self):
        other = self.set_up_second_publisher()
        self.write("two")
        with self.no_request_fails("a held release"):
            self.ends(self.start("--stop-after 0 --wait 30m"), 0, "is held")
            self.serve("one", "one", "one")
            self.variables["held"] = re.search(r"--continue (\d+)", other.type(
                "dht", "progress", self.variables["channel"]).stderr)[1]
            self.ends(self.start("--stop-after 1 --wait 30m"), 0, "1 has switched")
            self.serve("two", "one", "one")
            self.reboot(next(host for host in self.servers if self.get(host) == "two"))
            self.serve("two", "one", "one")
            self.first.type("systemctl", "stop", "dht-share")
            job = Job(other, self.command(CONTINUE).text, self.variables)
            self.addCleanup(job.log.close)
            self.ends(job, 0, "--rollback --to 1 --batch 1 --wait 30m")
        self.serve("two", "two", "two")
        self.first.type("systemctl", "start", "dht-share")

    def test_3_a_rollback_with_a_dead_machine_and_a_flaky_check(self):
        *live, dead = self.servers
        self.write("harmful")
        self.ends(self.start(PUBLISH), 0)
        dead.lose_power()
        lab.wait_for(lambda: self.is_down(dead), self.statistics)
        self.variables["good"] = "2"
        for host in live:
            host.system.path(OUTAGE).touch()
        with self.no_request_fails("a rollback on a bad day"):
            job = self.start(ROLLBACK)
            lab.wait_for(lambda: "whose hook fails" in job.printed(), job.printed)
            for host in live:
                host.system.path(OUTAGE).unlink()
            for host in live:
                self.row(host, state="complete", sequence=4)
        self.assertEqual([self.get(host) for host in live], ["two", "two"])
        dead.boot()
        self.ends(job, 0, f"{dead.address} is unreachable: the batches go on without it")
        self.serve("two", "two", "two")

    def hold_release(self, page, count):
        """Holds a release, and notes the number that the printed commands have."""
        self.write(page)
        job = self.start(f"--stop-after {count} --wait 30m")
        self.ends(job, 0, "is held")
        self.variables["held"], = set(re.findall(r"--(?:continue|abort) (\d+)", job.printed()))

    def test_4_the_printed_commands_do_not_undo_a_fix(self):
        with self.no_request_fails("a fix during a hold"):
            self.hold_release("buggy", 1)
            self.write("fix")
            self.ends(self.start(PUBLISH), 0)
            for command in (CONTINUE, ABORT):
                self.ends(self.start(command), 5, "has been replaced")
        self.serve("fix", "fix", "fix")

    def test_5_a_missed_night_keeps_the_download(self):
        *live, dead = self.servers
        self.hold_release("night", 0)
        self.first.type("rm", "-r", SOURCE)
        dead.lose_power()
        lab.wait_for(lambda: self.is_down(dead), self.statistics)
        with self.no_request_fails("a missed night"):
            self.ends(self.start(CONTINUE, " --wait 3s"), 7, "stays unfinished")
            self.ends(self.start(CONTINUE, " --ignore unreachable"), 0)
        self.assertEqual([self.get(host) for host in live], ["night", "night"])


class HoldWithOlderFollowers(Hold):
    @staticmethod
    def member_debs():
        debs = artifacts.debs_in(artifacts.OLD_DEBS, releases.LAST)
        return [path for path in debs if not path.name.startswith("dht_")]


if __name__ == "__main__":
    days.main("web")
