# SPDX-License-Identifier: BSD-2-Clause
"""A follower's command reboots its machine, as doc/applications.md shows, or runs apt-get beside
needrestart.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import concurrent.futures
import json
import re

import artifacts
import channel_site
import days
import lab

SOURCE, FOLDER, UNIT = channel_site.SOURCE, "/srv/models/system", "dht-follow@system"
SCRIPT, PUBLISH = "/usr/local/sbin/switch-system", "--batch 1 --wait 1h"
REBOOT_STATUS = 133  # of systemd-nspawn, which leaves the next boot to its caller
APT = "apt-get -qy install --reinstall $DHT_RELEASE/dht-share_*.deb"


class Commands(channel_site.Site):
    sections = ("A hook that reboots",)

    @property
    def followers(self):
        return [self.one, self.two, self.new]

    def write(self, version):
        self.first.system.put(f"#!/bin/sh\necho {version} >>/root/installed\n",
                              f"{SOURCE}/install", mode=0o755)

    def installed(self, host):
        return host.type("cat", "/root/installed").stdout.split()

    def rows(self):
        run = self.first.type("dht", "-o", "json", "progress", self.variables["channel"])
        return {row["ip"]: row["state"] for row in json.loads(run.stdout)["machines"]}

    def down(self):
        return [host for host in self.followers if host.system.nspawn.poll() is not None]

    def await_reboot(self):
        """Returns a machine that has shut down in order to reboot."""
        host = lab.wait_for(self.down, "a machine reboots", lab.BOOT)[0]
        self.assertEqual(host.system.nspawn.returncode, REBOOT_STATUS)
        return host

    def boot(self, host):
        host.system.nspawn = None
        host.boot()

    def each_reboots_once(self, while_down=lambda host: None):
        rebooted = []
        for _ in self.followers:
            rebooted.append(self.await_reboot())
            while_down(rebooted[-1])
            self.boot(rebooted[-1])
        self.assertCountEqual(rebooted, self.followers)
        wanted = {(host.address, "complete") for host in self.followers}
        lab.wait_for(lambda: self.down() or wanted <= self.rows().items(), self.rows)
        self.assertEqual(self.down(), [])

    def publish_in_batches(self, while_down=lambda host: None):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            verdict = pool.submit(self.first.type, "sh", "-c", self.command(PUBLISH).text,
                                  env=self.variables, seconds=3 * lab.BOOT)
            self.each_reboots_once(while_down)
            verdict.result()

    def follow(self, host, command):
        host.type("dht", "follow", self.variables["channel"], FOLDER, "--service", "--run", command)

    def test_1_the_first_release(self):
        self.write(1)
        self.variables["channel"] = re.search(
            r"system@\w{64}", self.first.type("dht", "publish", "system", SOURCE).stdout)[0]

        def set_up(host):
            host.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
            for end in ("END", f"+x {SCRIPT}"):
                self.type(host, end)
            # The reboot may end this command.
            host.type("sh", "-c", self.command(f"--run {SCRIPT}").text, env=self.variables,
                      check=False)
        days.at_once(set_up, self.followers)
        self.each_reboots_once()

    def test_2_in_batches_one_machine_is_down_at_a_time(self):
        """The canary stays down until the directory has forgotten it."""
        done = []

        def while_down(host):
            if not done:
                lab.wait_for(lambda: host.address not in self.rows(), self.rows)
            self.assertEqual(self.down(), [host])
            for other in set(self.followers) - {host}:
                self.assertEqual(self.installed(other), ["1", "2"] if other in done else ["1"])
            done.append(host)
        self.write(2)
        self.publish_in_batches(while_down)
        self.assertEqual([self.installed(host) for host in self.followers], [["1", "2"]] * 3)
        self.assertEqual(self.typed, {command.text for command in self.commands})

    def test_2_then_a_release_that_keeps_its_machine_down_stops_at_the_first(self):
        """Half of the time runs out after the directory has forgotten that machine."""
        self.write("bad")
        run = self.first.type("dht", "-o", "json", "publish", self.variables["channel"], SOURCE,
                              "--batch", "1", "--wait", "60s", seconds=lab.BOOT, check=False)
        canary, = self.down()
        self.assertEqual((run.returncode, json.loads(run.stdout)["outcome"]), (7, "split"))
        self.assertIn(f"{canary.address} is not back from a shutdown in its turn", run.stderr)
        for other in set(self.followers) - {canary}:
            self.assertEqual(self.installed(other), ["1", "2"])
        # The repair: the machine then goes back without another reboot.
        canary.system.path_beside(SCRIPT).write_text("#!/bin/sh\n")
        canary.system.path_beside("/root/installed").write_text("1\n2\n")
        self.boot(canary)
        lab.wait_for(lambda: self.rows().get(canary.address) == "complete", self.rows)

    def test_3_a_command_that_ends_with_the_reboot(self):
        for host in self.followers:
            self.follow(host, "$DHT_RELEASE/install && systemctl reboot")
        self.write(3)
        self.publish_in_batches()
        self.assertEqual([self.installed(host) for host in self.followers], [["1", "2", "3"]] * 3)

    def run_on_one(self, command):
        """Publishes dht-share's package, for which only one machine has this command."""
        self.one.system.put("", "/root/ran")
        self.follow(self.one, f"echo began >>/root/ran; {command} && echo ended >>/root/ran")
        for path in artifacts.member_debs():
            self.first.system.put(path, f"{SOURCE}/{path.name}")
        self.first.system.put(command, f"{SOURCE}/stamp")
        self.first.type("dht", "publish", self.variables["channel"], SOURCE)

    def ran(self):
        return self.one.type("cat", "/root/ran").stdout.split()

    def await_deferred_restart(self):
        self.one.until("sh", "-c", "! systemctl is-active 'dht-follow-later-*'",
                       seconds=lab.PATIENCE)

    def test_4_needrestart_does_not_kill_the_command(self):
        for host in (self.two, self.new):
            self.follow(host, "true")
        self.one.shut_down()
        self.one.system.apt("needrestart")
        self.one.system.put('$nrconf{restart} = "a";\n', "/etc/needrestart/conf.d/ubuntu.conf")
        self.one.boot()
        self.run_on_one(APT)
        lab.wait_for(lambda: "ended" in self.ran(), self.ran)
        self.await_deferred_restart()
        self.assertEqual(self.ran(), ["began", "ended"])
        self.assertRegex(self.one.type("journalctl", "-u", UNIT).stdout,
                         rf"(?s)restarts being deferred.*restart {UNIT}")

    def test_5_a_follower_that_was_restarted_meanwhile_is_not_restarted_again(self):
        self.run_on_one(f"{{ test -e /root/once || {APT}; }} && touch /root/once && "
                        "until test -e /root/go; do sleep 0.1; done")
        self.one.until("test", "-e", "/root/once", seconds=lab.PATIENCE)
        self.one.type("systemctl", "restart", UNIT)
        pid = self.one.system.show(UNIT, "MainPID")
        self.await_deferred_restart()
        self.one.type("touch", "/root/go")
        lab.wait_for(lambda: "ended" in self.ran(), self.ran)
        self.assertEqual((self.ran(), self.one.system.show(UNIT, "MainPID")),
                         (["began", "began", "ended"], pid))


if __name__ == "__main__":
    days.main()
