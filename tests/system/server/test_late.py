# SPDX-License-Identifier: BSD-2-Clause
"""A group or a folder that dht.conf or share.conf names appears only after the start."""
import contextlib
import os
import pathlib
import re
import socket
import stat
import subprocess

import fleet
import lab
import own_machine

ADMINS, READERS, OTHERS = 4712, 4713, 4714
DENIED = 4


def add_group(name, gid, members=0):
    with open("/etc/group", "a") as file:
        print(f"{name}:x:{gid}:" + ",".join(f"student{n}" for n in range(members)), file=file)


class Late(own_machine.OwnEtc):
    @classmethod
    def setUpClass(cls):
        own_machine.need_machine()

    def start(self, **control):
        server = self.other_server({"control": control})
        server.folder.chmod(0o711)
        self.assertEqual(lab.dht("-S", server.address, "--tries", "30", "ping").returncode, 0)
        return server

    @staticmethod
    def rights(server, group):
        """Whether a member of this group may read, and whether he may change the server."""
        return [lab.dhtctl("-s", server.folder / "control", *words, user=group, group=group,
                           extra_groups=[], cwd="/").returncode != DENIED
                for words in (["peers"], ["log-level", "info"])]

    @staticmethod
    def reasons(server):
        return " ".join(fleet.status(server)["reasons"])

    def both_groups(self, *order):
        server = self.start(admin_group="admins", read_group="readers")
        self.assertEqual(stat.S_IMODE((server.folder / "control").stat().st_mode), 0o600)
        wanted = {group: [False, False] for group in (ADMINS, READERS, OTHERS)}
        for name, gid in order:
            self.assertRegex(self.reasons(server), "there is no group .*as soon as it is there")
            add_group(name, gid)
            server.wait_line(f"the group {name} has access now")
            wanted[gid] = [True, gid == ADMINS]
            self.assertEqual({group: self.rights(server, group) for group in wanted}, wanted)
        self.assertEqual(self.reasons(server), "")

    def test_the_admins_come_first(self):
        self.both_groups(("admins", ADMINS), ("readers", READERS))

    def test_the_readers_come_first(self):
        self.both_groups(("readers", READERS), ("admins", ADMINS))

    def test_a_reload_works_meanwhile(self):
        server = self.start(read_group="readers")
        server.conf.write_text(lab.config_text(
            lab.merged(server.settings, {"records": {"ttl": "5m"}})))
        self.assertEqual(fleet.call(server, "Reload")["outcome"], "applied")
        self.assertIn("there is no group readers", self.reasons(server))

    def hang_lookup(self, pid):
        """Opening a named pipe blocks, like a lookup at an LDAP server that does not answer."""
        os.mkfifo("/etc/group.pipe")
        os.rename("/etc/group.pipe", "/etc/group")
        self.addCleanup(os.unlink, "/etc/group")

        def hangs():
            with contextlib.suppress(OSError):  # a thread may end meanwhile
                return any(path.read_text() in ("wait_for_partner", "fifo_open")
                           for path in pathlib.Path(f"/proc/{pid}/task").glob("*/wchan"))
        lab.wait_for(hangs, "the group is looked up")

    def test_a_lookup_that_hangs_does_not_stop_the_server(self):
        server = self.start(read_group="readers")
        self.hang_lookup(server.process.pid)
        self.assertIn("there is no group readers", self.reasons(server))
        self.assertEqual(server.stop()[0], 0)

    def share(self, users):
        """Starts dht share, and returns it with a function that waits for a status line."""
        conf, path = self.folder / "share.conf", self.folder / "notify"
        conf.write_text(lab.config_text({"share": {"users": users}}))
        notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(notify.close)
        notify.bind(str(path))
        notify.settimeout(lab.PATIENCE)
        process = lab.start_dht(f"NOTIFY_SOCKET={path}", lab.DHT, "-S", lab.address(), "share",
                                "--config", conf, program="env")
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)

        def wait_status(pattern):
            while not re.search(f"^STATUS=.*{pattern}", notify.recv(4096).decode(), re.M):
                pass
        return process, wait_status

    def test_dht_share_finds_a_group_and_goes_on_while_a_lookup_hangs(self):
        process, wait_status = self.share(["root", "@admins", "@readers"])
        wait_status("; waiting for @admins, @readers$")
        add_group("admins", ADMINS)
        wait_status("; waiting for @readers$")
        self.hang_lookup(process.pid)
        process.terminate()
        self.assertEqual(process.wait(lab.PATIENCE), 0)

    def test_the_folder_of_the_socket(self):
        path = self.folder / "late/control"
        server = self.start(socket=str(path), admin_group=str(ADMINS))
        server.wait_line("degraded: dhtctl cannot be used yet: .*late")
        path.parent.mkdir(0o755)
        server.wait_line("healthy again")
        self.assertEqual(lab.dhtctl("-s", path, "status").returncode, 0)
        self.assertEqual(path.stat().st_gid, ADMINS)

    def test_the_log_names_the_folder_beside_another_reason(self):
        """The status line has only the first reason, and dhtctl cannot show the others."""
        server = self.other_server({"control": {"socket": str(self.folder / "late/control")},
                                    "listen": {"address": "lan.100"}}, wait=False)
        server.wait_line("ready on")
        self.assertRegex(server.log(), "dhtctl cannot be used yet: .*late")

    def test_no_group_is_looked_up_when_the_folder_comes(self):
        add_group("readers", READERS)
        add_group("admins", ADMINS)
        path = self.folder / "late/control"
        server = self.start(socket=str(path), admin_group="admins", read_group="readers")
        server.wait_line("degraded: dhtctl cannot be used yet: .*late")
        os.mkfifo("/etc/group.pipe")
        os.rename("/etc/group.pipe", "/etc/group")
        self.addCleanup(os.unlink, "/etc/group")
        path.parent.mkdir(0o755)
        server.wait_line("healthy again")
        self.assertEqual(path.stat().st_gid, ADMINS)
        self.assertIn(READERS.to_bytes(4, "little"), os.getxattr(path, "system.posix_acl_access"))

    def test_a_folder_on_the_command_line_must_exist(self):
        server = self.other_server(arguments=["--control", self.folder / "late/control"],
                                   wait=False)
        self.assertEqual(server.wait_end(), 78)

    def test_a_large_group_hides_no_group(self):
        add_group("students", READERS, members=20000)
        add_group("admins", ADMINS)
        server = self.start(admin_group="admins", read_group="students")
        self.assertEqual([self.rights(server, group) for group in (ADMINS, READERS)],
                         [[True, True], [True, False]])

    def test_the_check_still_reports_a_missing_group(self):
        conf = self.folder / "dht.conf"
        conf.write_text('control: { admin_group = "admins"; };')
        run = subprocess.run([lab.DHTD, "--check", "-c", conf], capture_output=True, text=True,
                             timeout=lab.PATIENCE, env=lab.clean_environment())
        self.assertEqual(run.returncode, 78)
        self.assertIn("there is no group admins", run.stderr)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
