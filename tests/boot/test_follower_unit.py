# SPDX-License-Identifier: BSD-2-Clause
"""dht-follow@.service on a booted server: the command of --run, and the sandbox without it.

DHT_DEBS is the folder of the .deb files.
"""
import json
import unittest

import artifacts
import days
import lab

SOURCE, FOLDER, UNIT = "/srv/models/next", "/srv/models/app", "dht-follow@app"
DROP_INS = f"/etc/systemd/system/{UNIT}.service.d"
LOOPBACK_CONF = "/etc/dht/dht.conf.d/99-loopback.conf"
# What a command can tell of its surroundings.
LOOK = "pwd; umask; ulimit -c; ulimit -Hc; id; grep -E '^(Sig[BI]|Cap|NoNew|Secc)' " \
       "/proc/self/status; readlink /proc/self/ns/mnt; env | sort"


class Unit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.host = host = days.Host(days.new_bed(cls.addClassCleanup), "192.0.2.11")
        host.boot()
        host.system.install(*artifacts.debs("dht-share"))
        host.type("dhtctl", "init", days.NETWORK, "--share", "/srv/models",
                  seconds=lab.PATIENCE)
        host.system.put("1", f"{SOURCE}/version")
        cls.channel = host.type("dht", "publish", "app", SOURCE).stdout.strip()
        # As with systemd-resolved.
        host.system.put("nameserver 127.0.0.53\n", "/run/systemd/resolve/stub-resolv.conf")
        host.type("ln", "-sf", "/run/systemd/resolve/stub-resolv.conf", "/etc/resolv.conf")

    def tearDown(self):
        self.host.type("dht", "follow", self.channel, "--remove")
        self.host.type("rm", "-rf", FOLDER, DROP_INS)

    def follow(self, *options, folder=FOLDER):
        return self.host.type("dht", "follow", self.channel, folder, "--service", *options).stderr

    def override(self, text):
        self.host.system.put(f"[Service]\n{text}\n", f"{DROP_INS}/override.conf")
        self.host.type("systemctl", "daemon-reload")

    def status(self):
        return self.host.system.show(UNIT, "StatusText")["StatusText"]

    def says(self, text="at release 1"):
        lab.wait_for(lambda: self.status() == text, self.status)

    def read(self, name):
        return self.host.type("cat", f"{FOLDER}/{name}").stdout

    def runs(self, pattern):
        return self.host.type("pgrep", "-xf", pattern, check=False).returncode == 0

    def works_inside(self, command):
        """With the mounts of the running follower."""
        return self.host.type("nsenter", "-t", self.host.system.pid_of(UNIT).inside, "-m", "sh",
                              "-c", command, check=False).returncode == 0

    def test_a_channel_without_a_release_gets_a_warning(self):
        for channel in (f"x{self.channel}", self.channel):
            said = self.host.type("dht", "follow", channel, FOLDER, "--service").stderr
            self.assertEqual("check its name" in said, channel != self.channel, said)
            self.host.type("dht", "follow", channel, "--remove")

    def test_a_second_set_up_keeps_the_command_and_warns_of_a_folder_that_is_left(self):
        self.assertNotIn("no longer", self.follow("--run", "true"))
        self.assertNotIn("no longer", self.follow("--run", "exit 0", folder=f"{FOLDER}/"))
        process = self.host.system.pid_of(UNIT)
        run = self.host.type("dht", "follow", self.channel, FOLDER, "--service", check=False)
        self.assertEqual((run.returncode, self.host.system.pid_of(UNIT)), (2, process))
        self.assertNotIn("no longer", self.follow("--run", ""))
        self.assertNotIn("no longer", self.follow())
        self.assertIn(f"{FOLDER}/current is no longer updated", self.follow(folder=f"{FOLDER}/b"))

    def test_json_says_whether_the_service_has_changed(self):
        def is_changed(*options):
            run = self.host.type("dht", "-o", "json", "follow", self.channel, FOLDER, *options)
            return json.loads(run.stdout)["changed"]

        def changes_once(*options):
            self.assertIs(is_changed(*options), True, options)
            process = self.host.system.pid_of(UNIT)
            self.assertIs(is_changed(*options), False, options)
            self.assertEqual(self.host.system.pid_of(UNIT), process)

        for options in ((), ("--keep", "3"), ("--run", "true"), ("--run", ":"), ("--run", "")):
            changes_once("--service", *options)
        for verb in ("stop", "disable"):
            self.host.type("systemctl", verb, UNIT)
            changes_once("--service")
        changes_once("--remove")

    def test_a_new_command_waits_for_the_next_release_unless_the_former_has_failed(self):
        note, ran = "first runs with the next release", f"echo $DHT_SEQUENCE >>{FOLDER}/ran"
        self.assertNotIn(note, self.follow("--run", "false"))
        self.host.until("test", "-e", f"{FOLDER}/current", seconds=lab.PATIENCE)
        self.assertIn(f"{note}, or now if", self.follow("--run", ran))
        self.says()
        self.assertNotIn(note, self.follow("--run", ran, "--keep", "3"))
        self.assertNotIn(note, self.follow("--run", ""))
        self.assertIn(f"{note}\n", self.follow("--run", f"{ran}; true"))
        self.says()
        self.assertEqual(self.read("ran"), "1\n")

    def test_remove_frees_a_folder_beside_the_service_of_another_key(self):
        other = f"app@58{'66' * 31}"  # the base point of Ed25519 is a valid key
        self.host.type("dht", "follow", self.channel, FOLDER, "--once")
        self.host.type("dht", "follow", other, f"{FOLDER}-other", "--service")
        run = self.host.type("dht", "follow", self.channel, "--remove", check=False)
        self.assertEqual(run.returncode, 78)
        self.assertIn("nothing is removed", run.stderr)
        self.host.type("dht", "follow", self.channel, FOLDER, "--remove")
        self.host.type("systemctl", "is-active", UNIT)
        self.host.type("dht", "follow", other, FOLDER, "--service")
        self.host.type("dht", "follow", other, "--remove")

    def test_the_command_runs_as_a_service_of_root_with_the_drop_ins_variables(self):
        self.override("Environment=TOKEN=abc")
        self.follow("--run", f"({LOOK}) >{FOLDER}/seen; systemctl is-active dht && "
                    "test -c /dev/console && grep -q 127.0.0.53 /etc/resolv.conf")
        self.says()
        plain = self.host.type("systemd-run", "-qP", "-pUser=root", "-pIgnoreSIGPIPE=no", "sh",
                               "-c", LOOK).stdout
        differing = set(self.read("seen").splitlines()) ^ set(plain.splitlines())
        self.assertEqual({line.split("=")[0] for line in differing} -
                         {"INVOCATION_ID", "JOURNAL_STREAM", "SYSTEMD_EXEC_PID"},
                         {"DHT_CHANNEL", "DHT_LIST", "DHT_RELEASE", "DHT_SEQUENCE", "TOKEN"})

    def test_an_override_with_its_own_command_line_and_user(self):
        self.follow("--run", "true")
        self.host.type("install", "-d", "-o", "daemon", f"{FOLDER}/own")
        self.override(f"User=daemon\nExecStart=\nExecStart=/usr/bin/dht follow {self.channel} "
                      f"{FOLDER}/own --run 'id -un >{FOLDER}/own/user'")
        self.host.type("systemctl", "restart", UNIT)
        self.host.until("grep", "-qx", "daemon", f"{FOLDER}/own/user", seconds=lab.PATIENCE)

    def test_the_command_runs_once_while_systemd_starts_anew(self):
        self.follow("--run", f"echo run >>{FOLDER}/runs; until test -e {FOLDER}/go; do sleep .1; "
                    "done")
        self.host.until("test", "-s", f"{FOLDER}/runs", seconds=lab.PATIENCE)
        self.host.type("systemctl", "daemon-reexec")
        self.host.type("touch", f"{FOLDER}/go")
        self.says()
        self.assertEqual(self.read("runs"), "run\n")

    def test_a_service_that_cannot_start_counts_unless_its_set_up_has_failed(self):
        jam = f"mkdir -p {FOLDER} && rm -f {FOLDER}/current && touch {FOLDER}/current"
        progress = ("dht", "-o", "json", "progress", self.channel)
        self.host.type("sh", "-c", f"{jam}; ! dht follow {self.channel} {FOLDER} --service")
        self.assertNotIn("interrupted", self.host.type(*progress, check=False).stdout)
        self.host.type("sh", "-c", f"rm {FOLDER}/current")
        self.follow()
        self.host.type("sh", "-c", f"systemctl stop {UNIT} && {jam}; ! systemctl start {UNIT}")
        self.assertIn("dht follow cannot run", self.host.type(*progress, check=False).stdout)

    def test_a_server_of_the_command_outlives_the_follower(self):
        self.follow("--run", f"(until test -e {FOLDER}/go; do sleep .1; done; echo request; "
                    f"touch {FOLDER}/served) &")
        self.says()
        self.host.type("systemctl", "restart", UNIT)
        self.host.type("touch", f"{FOLDER}/go")
        self.host.until("test", "-e", f"{FOLDER}/served", seconds=lab.PATIENCE)

    def test_a_stop_ends_a_running_command(self):
        self.follow("--run", "sleep 1001; true")
        lab.wait_for(lambda: self.runs("sleep 1001"), "the command runs")
        self.host.type("systemctl", "stop", UNIT)
        lab.wait_for(lambda: not self.runs("sleep 1001"), "the command has ended")

    def test_the_sandbox_comes_and_goes_with_the_option(self):
        for options in ((), ("--run", "true"), ("--run", "")):
            self.follow(*options)
            self.assertEqual(self.works_inside("systemctl is-active dht"), "true" in options)

    def test_the_sandbox_hides_new_sockets_and_mounts_over_none(self):
        self.follow()
        self.says()
        self.host.type("systemctl", "restart", "dht")
        self.host.type("systemctl", "daemon-reexec")
        self.assertFalse(self.works_inside("dhtctl token"))
        self.assertTrue(self.works_inside('test "$(find /run -xtype s)" = /run/systemd/notify'))
        self.assertTrue(self.works_inside("grep -q 127.0.0.53 /etc/resolv.conf"))
        hidden = self.host.system.show(UNIT, "InaccessiblePaths")["InaccessiblePaths"]
        self.assertEqual(hidden, "-/etc/dht/cluster.key")

    def test_the_sandbox_shows_the_address_of_a_restarted_server(self):
        self.follow()
        self.says()
        self.host.system.put('listen: { client_addresses = ( "127.0.0.7" ); };', LOOPBACK_CONF)
        self.addCleanup(self.host.type, "sh", "-ec", f"rm {LOOPBACK_CONF}; systemctl restart dht")
        self.host.type("systemctl", "restart", "dht")
        self.assertTrue(self.works_inside("grep -qx 127.0.0.7:8470 /run/dht/address"))

    def test_a_folder_and_a_key_in_run(self):
        self.host.type("install", "-D", "-m600", "/etc/dht/share.key", "/run/secrets/key")
        self.follow("--key-file", "/run/secrets/key", folder="/run/app")
        self.says()
        self.host.type("systemctl", "stop", UNIT)
        self.host.type("rm", "-r", "/run/app")
        self.host.type("systemctl", "start", UNIT)
        self.host.until("test", "-e", "/run/app/current", seconds=lab.PATIENCE)
        for command in ("dhtctl token", "systemctl is-active dht", "touch /run/new"):
            self.assertFalse(self.works_inside(command), command)

    def test_the_folder_is_made_anew_but_not_through_another_users_link(self):
        self.host.type("install", "-d", "-o", "daemon", FOLDER)
        self.follow(folder=f"{FOLDER}/sub/app")
        self.host.type("systemctl", "stop", UNIT)
        self.host.type("rm", "-r", f"{FOLDER}/sub")
        self.host.type("systemctl", "start", UNIT)
        self.says()
        self.host.type("systemctl", "stop", UNIT)
        self.host.type("sh", "-c", f"cd {FOLDER}; mv sub old; ln -s /opt sub", user="daemon")
        self.host.type("systemctl", "start", UNIT, check=False)
        self.assertEqual((self.host.type("ls", "/opt").stdout,
                          self.host.system.show(UNIT, "ExecMainStatus")),
                         ("", {"ExecMainStatus": "78"}))


if __name__ == "__main__":
    days.main()
