# SPDX-License-Identifier: BSD-2-Clause
"""dht harms nothing on a booted machine: not its overlay network, and not by a hint that root
follows. What --check accepts starts under the installed unit."""
import itertools
import re
import unittest

import artifacts
import days
import lab
import terminal

# At a boot, this link comes up after dht has bound its ports.
OVERLAY = """[Unit]
After=dht.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link add flannel.1 type vxlan id 1 dstport 8472 nolearning
ExecStart=ip link set flannel.1 up
ExecStop=ip link delete flannel.1
[Install]
WantedBy=multi-user.target
"""
# Where the kernel has no VXLAN, a socket holds the port as the link would.
HOLDER = """[Unit]
After=dht.service
DefaultDependencies=no
[Socket]
ListenDatagram=0.0.0.0:8472
[Install]
WantedBy=multi-user.target
"""
COMMAND = re.compile(r"(?:chgrp|chown|chmod) .*$", re.M)
MOVE = re.compile(r"move .* to (/etc/dht)")
KEY = "5a" * 32 + "\n"
# For each service: the check, its drop-in, and the settings that name a file.
SERVICES = {
    "dht": (("dhtd", "--check"), "/etc/dht/dht.conf.d/zz.conf",
            ('cluster: {{ key_file = "{}"; }};', 'records: {{ blocked_file = "{}"; }};')),
    "dht-share": (("dht", "share", "--check"), "/etc/dht/share.conf.d/zz.conf",
                  ('share: {{ key_file = "{}"; }};',)),
}
# The journal stands still until the server has ended, or sleeps with unread lines.
START_WITH_A_SLOW_JOURNAL = """
journal=$(systemctl show --value -p MainPID systemd-journald)
kill -STOP $journal
trap "kill -CONT $journal" EXIT
systemctl start --no-block dht
until systemctl -q is-failed dht ||
    { ss -Hxap | awk '/"dhtd"/ && $4 > 0' | grep . && ps -C dhtd -o state= | grep S; }
do sleep 0.05; done
"""
HOME = "/home/user"
WATCHED = "/etc /home /root /srv /tmp /var/tmp"


def new_host(defer):
    host = days.Host(days.new_bed(defer), days.ADDRESSES[0])
    host.system.options.append("--capability=CAP_NET_ADMIN")
    host.boot()
    return host


class Overlay(unittest.TestCase):
    def start_overlay(self, host):
        """Returns the unit that holds the kernel's port for VXLAN."""
        probe = "ip link add probe type vxlan id 2 dstport 4789 && ip link delete probe"
        if host.type("sh", "-c", probe, check=False).returncode == 0:
            unit = "overlay.service"
            host.system.put(OVERLAY, f"/etc/systemd/system/{unit}")
        else:
            print("this kernel has no VXLAN, so a socket holds its port")
            unit = "overlay.socket"
            host.system.put(HOLDER, f"/etc/systemd/system/{unit}")
            host.system.put("[Service]\nExecStart=sleep infinity\n",
                            "/etc/systemd/system/overlay.service")
        host.type("systemctl", "enable", "--now", unit)
        return unit

    def test_a_vxlan_link_and_a_server_start_in_either_order(self):
        host = new_host(self.addCleanup)
        unit = self.start_overlay(host)
        host.system.install(*artifacts.debs("dht-share"))
        host.type("dhtctl", "init", days.NETWORK, seconds=lab.PATIENCE)
        host.shut_down()
        host.boot()
        host.type("dhtctl", "wait", "--healthy")
        self.assertEqual(host.system.show(unit, "ActiveState"), {"ActiveState": "active"})
        self.assertIn("0.0.0.0:8472 ", host.type("ss", "-uln").stdout)


class Hints(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.host = new_host(cls.addClassCleanup)
        terminal.make_user(cls.host.system)
        cls.host.system.install(*artifacts.debs("dht-share"))
        cls.shell(f"""install -d -m 700 /srv/closed /etc/dht/keys
            install -d -m 755 /srv/open {HOME}/keys
            chmod 755 {HOME}
            ln -s {HOME}/keys /etc/dht/home; ln -s /srv/closed /etc/dht/closed
            ln -s /tmp /srv/temporary""")

    @classmethod
    def shell(cls, script):
        return cls.host.type("sh", "-ec", script).stdout

    def files(self):
        """The owner and mode of each file. systemd makes new folders for each start."""
        listed = self.shell(f"find {WATCHED} -name 'systemd-private-*' -prune -o "
                            "-printf '%u:%g:%m %p\\n'")
        return {path: rights for rights, _, path in
                (line.partition(" ") for line in listed.splitlines())}

    def logged(self, unit, verb):
        """Returns None if systemctl succeeds, or else what the service has logged."""
        self.host.type("systemctl", "reset-failed")
        self.host.type("journalctl", "--sync")
        cursor = self.shell("journalctl -n0 --show-cursor -q").split()[-1]
        if self.host.type("systemctl", verb, unit, check=False).returncode == 0:
            return None
        return "\n".join(entry["MESSAGE"] for entry in
                         self.host.system.journal(unit, f"--after-cursor={cursor}"))

    def configure(self, unit, setting, path):
        self.host.system.put(setting.format(path) + "\n", SERVICES[unit][1])

    def restore(self, unit, *paths):
        self.host.type("rm", "-f", SERVICES[unit][1], *paths)
        self.assertIsNone(self.logged(unit, "restart"))

    def check(self, unit):
        return self.host.type(*SERVICES[unit][0], check=False)

    def follow_hints(self, unit, setting, path, own=()):
        """Does what the failing service says until it starts. --check must always agree with it.
        Only the named file and the folders `own` may change. Returns the file's last path."""
        for _ in range(3):
            self.configure(unit, setting, path)
            check, said = self.check(unit), self.logged(unit, "restart")
            self.assertEqual(check.returncode, 78 if said else 0, (check.stderr, said))
            if not said:
                return path
            if command := COMMAND.search(said):
                before, real = self.files(), self.shell(f"realpath {path}").strip()
                self.shell(command[0])
                changed = {name for name, _ in before.items() ^ self.files().items()}
                self.assertLessEqual(changed, {real, *own}, said)
            else:
                self.assertNotRegex(check.stderr, COMMAND)
                self.assertRegex(said, MOVE)
                moved = MOVE.search(said)[1] + "/moved"
                self.shell(f"mv $(realpath {path}) {moved}")
                path = moved
        raise AssertionError(f"the hints lead nowhere: {said}")

    def test_each_hint_leads_to_a_start_and_changes_no_other_file(self):
        places = [(f"{folder}/file", 0o640, None) for folder in (
            f"{HOME}/keys", "/root", "/tmp", "/var/tmp", "/srv/closed", "/etc/dht/home",
            "/etc/dht/closed", "/srv/temporary", "/etc/dht/keys")]
        places += [("/srv/open/file", 0o600, "root"), ("/srv/open/file", 0o666, "root")]
        for unit, (path, mode, group) in itertools.product(SERVICES, places):
            with self.subTest(unit=unit, path=path, mode=oct(mode)):
                self.shell("chmod 700 /etc/dht/keys")
                self.shell(f"printf '{KEY}' >{path}; chgrp {group or '_' + unit} {path}; "
                           f"chmod {mode:o} {path}")
                last = self.follow_hints(unit, SERVICES[unit][2][0], path, ["/etc/dht/keys"])
                self.restore(unit, last)

    def test_the_reason_is_in_the_log_of_the_unit_though_the_journal_is_slow(self):
        self.shell("systemctl stop dht; systemctl reset-failed")
        self.configure("dht", SERVICES["dht"][2][1], "/etc/dht/late")
        self.shell(START_WITH_A_SLOW_JOURNAL)
        lab.wait_for(lambda: self.host.system.show("dht", "ActiveState")["ActiveState"] == "failed",
                     "the server fails")
        said = [entry["MESSAGE"] for entry in self.host.system.journal("dht")]
        self.restore("dht")
        self.assertIn("/etc/dht/late", "\n".join(said))

    def test_a_link_to_a_file_in_a_home_folder(self):
        self.shell(f"echo aa01 >{HOME}/keys/list; ln -s {HOME}/keys/list /etc/dht/list")
        last = self.follow_hints("dht", SERVICES["dht"][2][1], "/etc/dht/list")
        self.restore("dht", last, "/etc/dht/list")

    def test_a_folder_in_place_of_a_file_gets_no_command(self):
        for folder in "/home", "/srv/closed":
            self.configure("dht", SERVICES["dht"][2][1], folder)
            self.assertNotRegex(self.logged("dht", "restart"), COMMAND)
        self.restore("dht")

    def test_the_hint_for_the_folder_of_settings_admits_both_services(self):
        self.shell("chmod 700 /etc/dht")
        self.shell(COMMAND.search(self.logged("dht", "restart"))[0])
        for unit in SERVICES:
            self.assertIsNone(self.logged(unit, "restart"))
        self.host.type("dht", "ping", user="user")

    def test_a_failed_reload_does_not_deny_a_file_that_exists(self):
        self.shell(f"printf '{KEY}' >/tmp/key; chmod 640 /tmp/key; ln -s /tmp/key /etc/dht/link")
        for unit, path in itertools.product(SERVICES, ("/tmp/key", "/etc/dht/link")):
            for setting in SERVICES[unit][2]:
                self.configure(unit, setting, path)
                said = self.logged(unit, "reload")
                self.assertRegex(said, MOVE)
                self.assertNotRegex(said, "No such file|there is no")
            self.restore(unit)
        self.configure("dht", SERVICES["dht"][2][1], "/etc/dht/none")
        self.assertIn("No such file", self.logged("dht", "reload"))
        self.restore("dht", "/tmp/key", "/etc/dht/link")

    def test_the_check_knows_the_drop_ins_of_the_unit(self):
        path, shown = f"{HOME}/keys/key", f"BindReadOnlyPaths={HOME}/keys"
        self.shell(f"printf '{KEY}' >{path}; chgrp user {path}; chmod 640 {path}")
        member = "SupplementaryGroups=user"
        cases = (((member, "ProtectHome=read-only"), True), (("ProtectHome=read-only",), False),
                 ((member, "ProtectHome=tmpfs", shown), True), ((member, shown), False),
                 ((member, "ProtectHome=no", f"InaccessiblePaths=-{HOME}"), False))
        for unit in SERVICES:
            drop_in = f"/etc/systemd/system/{unit}.service.d/own.conf"
            self.configure(unit, SERVICES[unit][2][0], path)
            for lines, starts in cases:
                self.host.system.put("\n".join(("[Service]", *lines, "")), drop_in)
                self.host.type("systemctl", "daemon-reload")
                self.assertEqual((self.check(unit).returncode, not self.logged(unit, "restart")),
                                 (0 if starts else 78, starts), (unit, lines))
            self.shell(f"rm {drop_in}; systemctl daemon-reload")
            self.restore(unit)

    def test_the_check_names_folders_that_the_service_cannot_use(self):
        self.shell(f"install -d -o _dht {HOME}/dht /srv/open/dht")
        for unit, setting, path, said in (
                ("dht", 'storage: {{ path = "{}"; }};', f"{HOME}/dht", "ProtectHome="),
                ("dht", 'storage: {{ path = "{}"; }};', "/srv/open/dht", "read-only"),
                ("dht-share", 'share: {{ folders = ( "{}" ); }};', "/etc/dht/home",
                 "ProtectHome=")):
            self.configure(unit, setting, path)
            run = self.check(unit)
            self.assertEqual(run.returncode, 8, run.stderr)
            self.assertIn(said, run.stderr)
            self.restore(unit)


if __name__ == "__main__":
    days.main()
