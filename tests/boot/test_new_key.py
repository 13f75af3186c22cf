# SPDX-License-Identifier: BSD-2-Clause
"""Two booted followers move to another signing key, by the commands of dht-share-channels(7).

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import re

import channel_site
import days
import lab
import manual
from channel_site import FOLDER, LLAMA, SAME, SOURCE


class NewKey(channel_site.Site):
    sections = ("Moving to another key",)

    def publish(self, version, *options):
        self.first.system.put(version, f"{SOURCE}/version")
        return self.first.type("dht", "publish", "llama", SOURCE, *options,
                               seconds=2 * lab.PATIENCE).stdout.strip()

    def obeying(self):
        return set(re.findall(r"192\.0\.2\.\d+", self.type(self.first, "$old --once")))

    def test_1_the_programs_run_a_release_of_the_old_key(self):
        self.first.system.put(SAME, f"{SOURCE}/same")
        self.variables["old"] = old = self.publish("1")
        lines, = (block.text for block in manual.blocks("doc/channels.md")
                  if block.text.startswith("[Unit]"))
        unit = lines.replace("web", "llama") + LLAMA
        for host in (self.one, self.two):
            host.system.put(unit, "/etc/systemd/system/llama.service")
            host.type("dht", "join", "--share", "/srv/models", "--follow", old, "--run",
                      "systemctl reload llama", stdin=self.variables["token"])
            host.type("systemctl", "enable", "--now", "llama", seconds=lab.PATIENCE)
        self.publish("2", "--wait", "3m", "--expect", "2")

    def test_2_the_move_keeps_the_program_and_its_files(self):
        def observe(host):
            return (host.system.show("llama", "MainPID"),
                    host.system.path(f"{FOLDER}/current/same").stat().st_ino)

        new, = set(re.findall(r"llama@\w+", self.type(self.first, "--first")))
        self.variables.update(new=new, channel=new)
        left = {self.one.address, self.two.address}
        for host in (self.one, self.two):
            self.assertEqual(self.obeying(), left)
            self.type(self.first, "--expect 2", status=7)
            before = observe(host)
            for end in ("--remove", "reload llama'"):
                self.type(host, end)
            self.row(host, state="complete", sequence=1)
            self.assertEqual(observe(host), before)
            left.remove(host.address)
        self.assertEqual(self.obeying(), set())
        self.type(self.first, "--expect 2")
        self.assertEqual(self.typed, {command.text for command in self.commands})

    def test_3_only_the_new_key_counts_after_a_restart_and_a_reboot(self):
        self.publish("stolen")
        self.one.type("systemctl", "restart", "llama")
        self.two.shut_down()
        self.two.boot()
        self.publish("3", "--signing-key", "/root/new.key", "--wait", "3m", "--expect", "2")
        self.assertEqual(self.obeying(), set())
        for host in (self.one, self.two):
            self.assertEqual(host.system.path("/var/lib/loaded").read_text(), "3")
            self.assertIn(self.variables["new"],
                          host.type("dht", "-o", "json", "releases", "llama").stdout)

    def test_4_a_join_that_fails_at_its_second_channel_does_not_follow_the_first(self):
        old, token = self.variables["old"], self.variables["token"]
        self.new.type("dht", "join", "--share", "/srv/models", stdin=token)
        self.new.type("touch", "/srv/models/other")
        run = self.new.type("dht", "join", "--follow", old, "--follow",
                            old.replace("llama", "other"), stdin=token, check=False)
        self.assertIn("/srv/models/other", run.stderr)
        self.assertEqual((channel_site.units_of(self.new), self.obeying()), ([], set()))

    def test_5_a_program_starts_without_its_follower(self):
        self.one.type("dht", "follow", self.variables["new"], "--remove")
        self.one.type("systemctl", "restart", "llama")
        self.assertEqual(self.one.type("systemctl", "--failed", "--no-legend").stdout, "")


if __name__ == "__main__":
    days.main()
