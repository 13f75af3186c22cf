# SPDX-License-Identifier: BSD-2-Clause
"""Rollouts behind haproxy, set up as doc/applications.md shows: whatever goes wrong, no request
of a steady client fails (promise 19).

The test paces the turns: nginx does not start on a machine while that has the file HOLD.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import concurrent.futures
import signal
import time

import days
import lab
from balanced import OUTAGE, OUTAGE_S, PUBLISH, ROLLBACK, SOURCE, Balanced


class LoadBalancer(Balanced):
    def test_1_setting_up(self):
        self.set_up_site()

    def test_2_a_good_release(self):
        self.write("two")
        with self.no_request_fails("a good release"):
            self.ends(self.start(PUBLISH), 0)
        self.serve("two", "two", "two")

    def test_3_a_rollback_in_batches(self):
        with self.no_request_fails("a rollback in batches"):
            self.ends(self.start(ROLLBACK), 0)
        self.serve("one", "one", "one")

    def test_4_a_release_fails_on_the_last_machine(self):
        self.write("four", before="if (-e /run/unfit) { return 500; }")
        self.hold()
        with self.no_request_fails("a failure on the last machine"):
            job = self.start(PUBLISH)
            last = self.reach_last_turn(job)
            last.system.path("/run/unfit").touch()
            self.let_go(last)
            self.ends(job, 7, f"{last.address} has failed in its turn", "error: 500",
                      "leads back, in batches", "all machines that had switched are back")
        self.serve("one", "one", "one")

    def test_5_the_time_runs_out(self):
        # The short time is that of a second publisher, so that it ends in the last turn however
        # slow the machines are.
        self.write("five")
        self.hold()
        with self.no_request_fails("a time-out"):
            earlier = self.start(PUBLISH)
            last = self.reach_last_turn(earlier)
            job = self.start(PUBLISH, " --wait 1s")
            lab.wait_for(lambda: "leads back" in job.printed(), job.printed)
            self.let_go(last)
            self.ends(earlier, 1, "overtaken")
            self.ends(job, 7, "timed out after 1s", "leads back, in batches",
                      "all machines that had switched are back")
        self.serve("one", "one", "one")

    def cancel_in_a_turn(self):
        job = self.start(PUBLISH)
        host = self.in_turn(job)
        job.send(signal.SIGTERM)
        self.ends(job, -signal.SIGTERM, "no further machine gets a turn", "--abort")
        self.let_go(host)
        self.row(host, state="complete")
        return host

    def test_6_a_job_is_cancelled_repeated_cancelled_and_rolled_back(self):
        self.write("six")
        self.hold()
        with self.no_request_fails("a cancelled job"):
            switched = {self.cancel_in_a_turn()}
            self.serve("six", "one", "one")
            switched.add(self.cancel_in_a_turn())
            self.serve("six", "six", "one")
            untouched, = set(self.servers) - switched
            before = self.starts(untouched)
            self.let_go(untouched)
            self.ends(self.start(ROLLBACK), 0)
        self.serve("one", "one", "one")
        self.assertEqual(self.starts(untouched), before)

    def shut_down_in_its_turn(self, host):
        """The shutdown cancels the restart of nginx, so the command fails. The witness keeps the
        follower running until after that."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            shutdown = pool.submit(host.shut_down)
            try:
                lab.wait_for(lambda: host.type("pgrep", "-x", "switch-web", check=False).returncode,
                             "the end of the command")
                self.row(host, "the command is running")
            finally:
                self.let_go(host)
            shutdown.result()

    def test_7_a_shutdown_in_a_turn_is_no_failure(self):
        self.write("seven")
        self.hold()
        with self.no_request_fails("a shutdown in a turn"):
            job = self.start(PUBLISH)
            host = self.in_turn(job)
            self.shut_down_in_its_turn(host)
            host.boot()
            self.assertIn("seven", host.system.path("/run/seen").read_text())
            # The others are still held, so it has not got the release by its promotion.
            self.row(host, state="complete")
            self.assertEqual(self.get(host), "seven")
            self.let_go(*self.servers)
            self.ends(job, 0)
        self.serve("seven", "seven", "seven")

    def test_8_after_a_power_cut_in_its_turn_a_machine_goes_back_by_itself(self):
        self.write("eight")
        self.hold()
        with self.no_request_fails("a power cut in a turn"):
            job = self.start(PUBLISH)
            host = self.in_turn(job)
            job.send(signal.SIGKILL)
            self.ends(job, -signal.SIGKILL)
            host.lose_power()
            host.boot()
            self.assertIn("seven", host.system.path("/run/seen").read_text())
            self.serve("seven", "seven", "seven")
            before = list(map(self.starts, self.servers))
            self.let_go(*self.servers)
            self.ends(self.start(PUBLISH), 7, f"{host.address} has failed in its turn",
                      "has crashed while the command was running")
        self.assertEqual(list(map(self.starts, self.servers)), before)

    def test_9_a_dependency_of_two_machines_is_down_for_a_minute(self):
        pair = self.one, self.two
        self.new.type("systemctl", "stop", "dht-follow@web")
        self.new.system.path("/var/lib/nginx/drain").touch()
        lab.wait_for(lambda: self.statistics()[2]["status"] == "DOWN", self.statistics)
        self.write("outage")
        self.hold()
        with self.no_request_fails("an outage of a minute"):
            job = self.start(PUBLISH, f" --expect 2 --ignore {self.new.address}")
            self.let_go(self.in_turn(job))
            last = self.in_turn(job)
            for host in pair:
                host.system.path(OUTAGE).touch()
            self.let_go(*self.servers)
            lab.wait_for(lambda: f"waits for {last.address}" in job.printed(), job.printed)
            time.sleep(OUTAGE_S)
            for host in pair:
                host.system.path(OUTAGE).unlink()
            self.ends(job, 7, "all machines that had switched are back")
        self.new.system.path("/var/lib/nginx/drain").unlink()
        self.new.type("systemctl", "start", "dht-follow@web")
        self.serve("seven", "seven", "seven")

    def test_9_without_batches_the_client_sees_failures(self):
        self.write("nine")
        self.hold()
        with self.client("a release without batches, held until a request fails") as failures:
            self.first.type("dht", "publish", "web", SOURCE)
            lab.wait_for(lambda: failures, "a failed request")
        self.assertEqual(self.typed, {command.text for command in self.commands})


if __name__ == "__main__":
    days.main("web")
