# SPDX-License-Identifier: BSD-2-Clause
"""A channel on booted machines with a share key, by the commands of doc/channels.md: the
server publishes, two members follow, and a third comes later.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import re

import artifacts
import days
import lab
from channel_site import FOLDER, LLAMA, SAME, SIZE, SOURCE, UNIT, Site, units_of


class Channels(Site):
    sections = ("Setting up", "Publishing a release", "The verdict", "Going back")

    def write(self, version):
        self.releases[version] = {"same": SAME, "own/weights": lab.random_bytes(SIZE),
                                  "version": b"%d" % version}
        for name, data in self.releases[version].items():
            self.first.system.put(data, f"{SOURCE}/{name}")

    def publish(self, more="", status=0):
        return self.type(self.first, "next --wait 10m", more, status)

    def have(self, version, *hosts):
        for host in hosts:
            top = host.system.path(f"{FOLDER}/current")
            self.assertTrue({str(path.relative_to(top)): path.read_bytes()
                             for path in top.rglob("*") if path.is_file()} ==
                            self.releases[version], host.address)

    def follow(self, host, *options):
        return host.type("dht", "follow", self.variables["channel"], FOLDER, "--service", *options)

    def loaded(self):
        return self.one.system.path("/var/lib/loaded").read_bytes()

    def test_1_setting_up(self):
        self.write(1)
        self.variables["channel"], = set(re.findall(r"llama@\w+", self.type(self.first, SOURCE)))
        self.one.system.put(LLAMA, "/etc/systemd/system/llama.service")
        self.one.type("systemctl", "enable", "--now", "llama")
        self.one.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
        self.type(self.one, "reload llama'")
        self.type(self.two, "--follow $channel")
        self.publish(" --expect 2")
        self.have(1, self.one, self.two)
        self.assertEqual(self.loaded(), b"1")
        self.assertEqual(self.one.system.show(UNIT, "StatusText"), {"StatusText": "at release 1"})

    def test_2_a_second_run_changes_nothing(self):
        before = self.one.system.show(UNIT, "MainPID")
        self.type(self.one, "reload llama'")
        self.assertIn("set up already", self.type(self.one, "--follow $channel"))
        self.assertEqual(self.one.system.show(UNIT, "MainPID"), before)

    def test_3_three_releases_and_rollbacks(self):
        for version, end in ((2, "next --wait 10m"), (3, "--label git-5031874 --wait 10m")):
            self.write(version)
            self.assertIn("2 machines: 2 complete", self.type(self.first, end))
            self.have(version, self.one, self.two)
            self.variables.setdefault("list", self.first.type(
                "sha256sum", f"{SOURCE}/.dht-published").stdout.split()[0])
        self.type(self.first, "--to 2 --wait 1m")
        self.have(2, self.one, self.two)
        self.assertEqual(self.loaded(), b"2")
        same = self.two.system.path(f"{FOLDER}/current/same")
        lab.wait_for(lambda: same.stat().st_nlink == 2, "only the two kept releases share a file")
        self.type(self.first, "--to git-5031874 --wait 1m")
        self.have(3, self.one, self.two)
        self.type(self.first, "$list --wait 10m")
        self.have(2, self.one, self.two)
        self.assertIn("release: 6,", self.type(self.two, "progress $channel"))
        self.assertRegex(self.type(self.two, "releases $channel"),
                         r"(?m)^ *6 .*current.*\n *5 .*git-5031874")

    def test_4_a_power_cut_in_the_middle(self):
        self.follow(self.two, "--limit-rate", "32K")
        self.write(4)
        self.type(self.first, SOURCE)
        self.row(self.two, state="fetching", sequence=6, totalBytes=len(SAME) + SIZE + 1)
        self.two.lose_power()
        self.row(self.two, state="unreachable")
        self.assertIn("1 unreachable", self.publish(" --wait 1s", 7))
        self.two.boot()
        self.have(2, self.two)
        self.row(self.two, state="fetching", sequence=6)
        self.follow(self.two)
        self.publish()
        self.have(4, self.one, self.two)

    def test_5_a_machine_that_was_off_and_a_new_one(self):
        self.two.shut_down()
        for version in (5, 6):
            self.write(version)
            self.publish(f" --ignore {self.two.address}")
        self.first.type("systemctl", "stop", "dht-share")
        self.two.boot()
        self.type(self.new, "--follow $channel")
        for host in (self.two, self.new):
            self.row(host, state="complete", sequence=9)
        self.have(6, self.two, self.new)
        self.first.type("systemctl", "start", "dht-share")

    def test_6_a_full_disk_and_a_command_that_fails(self):
        self.type(self.new, "--remove")
        self.new.type("mount", "-t", "tmpfs", "-o", "size=7m,mode=755", "none", FOLDER)
        self.follow(self.new)
        self.publish(" --expect 3")
        self.one.type("touch", "/etc/broken")
        self.write(7)
        self.type(self.first, SOURCE)
        self.row(self.new, "No space left", state="failed", sequence=9)
        self.row(self.one, "command", state="failed", sequence=10)
        printed = " ".join(self.publish(" --wait 1s", 7).split())
        self.assertIn("2 of 3 machines are not done", printed)
        self.have(6, self.new)
        self.assertIn("No space left", self.new.system.show(UNIT, "StatusText")["StatusText"])
        self.new.type("mount", "-o", "remount,size=20m", FOLDER)
        self.one.type("rm", "/etc/broken")
        self.publish()
        self.have(7, self.one, self.two, self.new)
        self.assertEqual(self.loaded(), b"7")

    def test_7_the_command_keeps_its_text(self):
        text = "100% $HOME \\\\ \"x\"\n;"
        self.follow(self.two, "--run", f"printf %s '{text}' >/etc/said")
        self.first.type("dht", "publish", "llama", "--rollback", "--wait", "1m",
                        seconds=lab.PATIENCE)
        self.assertEqual(self.two.system.path("/etc/said").read_text(), text)

    def test_8_a_join_that_fails_is_taken_back_and_a_server_follows_too(self):
        self.type(self.new, "--remove")
        self.new.type("rm", f"{FOLDER}/current")
        self.new.type("mkdir", f"{FOLDER}/current")
        self.type(self.new, "--follow $channel", status=1)
        self.assertEqual(units_of(self.new), [])
        self.assertIn("2 machines: 2 complete", self.type(self.two, "progress $channel"))
        self.new.type("rmdir", f"{FOLDER}/current")
        self.new.system.install(*artifacts.debs("dht-share"))
        self.new.type("dhtctl", "join", "--follow", self.variables["channel"],
                      stdin=self.first.type("dhtctl", "token").stdout, seconds=lab.PATIENCE)
        self.row(self.new, state="complete", sequence=11)
        self.have(6, self.new)

    def test_9_a_purge_leaves_only_the_releases(self):
        self.two.type("apt-get", "-qy", "purge", "dht-share", seconds=lab.PATIENCE)
        self.assertEqual(units_of(self.two), [])
        self.assertEqual(self.two.system.show(UNIT, "MainPID"), {"MainPID": "0"})
        self.have(6, self.two)
        self.assertEqual(self.typed, {command.text for command in self.commands})


if __name__ == "__main__":
    days.main()
