# SPDX-License-Identifier: BSD-2-Clause
"""A group or a folder that dht.conf or share.conf names appears only after the start."""
import contextlib
import grp
import http.client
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

    def silence(self, file="/etc/group"):
        """Opening a named pipe blocks, like a lookup at an LDAP server that does not answer.
        Returns a function that ends the outage."""
        pipe, saved = f"{file}.pipe", f"{file}.saved"
        os.mkfifo(pipe)
        os.link(file, saved)
        os.link(pipe, f"{file}.new")
        os.rename(f"{file}.new", file)

        def end():
            if os.path.exists(saved):
                os.rename(saved, file)
            with contextlib.suppress(OSError):  # nobody may be waiting
                os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
        self.addCleanup(end)
        return end

    def hang_lookup(self, pid):
        self.silence()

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

    def test_the_server_starts_while_lookups_hang(self):
        add_group("readers", READERS)
        end_outage = self.silence()
        server = self.start(read_group="readers")
        self.assertIn("does not answer, so the group readers has no access", self.reasons(server))
        lab.wait_for(lambda: end_outage() or not self.reasons(server), "the groups are found")
        self.assertEqual(self.rights(server, READERS), [True, False])
        admins = grp.getgrnam("_dht").gr_gid
        lab.wait_for(lambda: self.rights(server, admins) == [True, True], "the default group")

    def test_a_reload_goes_on_while_lookups_hang_and_a_mistyped_group_is_named_later(self):
        server = self.start()
        end_outage = self.silence()
        server.conf.write_text(lab.config_text(lab.merged(
            server.settings, {"control": {"read_group": "raeders"}, "records": {"ttl": "5m"}})))
        self.assertNotEqual(fleet.call(server, "Reload")["outcome"], "rejected")
        self.assertIn("the group raeders is unchecked", self.reasons(server))
        lab.wait_for(lambda: end_outage() or "there is no group raeders" in self.reasons(server),
                     "the status names the group")

    def test_dht_share_starts_reloads_and_answers_while_lookups_hang(self):
        def status_for(uid):
            client = http.client.HTTPConnection("127.0.0.1", 8480)
            os.seteuid(uid)
            try:
                client.sock = socket.socket()
            finally:
                os.seteuid(0)
            with contextlib.closing(client):
                client.sock.settimeout(lab.PATIENCE)
                client.sock.connect((client.host, client.port))
                client.request("GET", "/sha256/" + "0" * 64)
                return client.getresponse().status
        add_group("readers", READERS)
        own_machine.run("useradd", "--no-log-init", "--uid", OTHERS, "--groups", "readers", "ann")
        outages = [self.silence(), self.silence("/etc/passwd")]
        process, wait_status = self.share(["bob", "@readers"])
        wait_status("; waiting for bob, @readers$")
        self.assertEqual(lab.dht("share", "--reload", process.pid).returncode, 0)
        self.assertEqual(status_for(OTHERS), 403)
        self.assertNotEqual(status_for(0), 403)
        lab.wait_for(lambda: not any([end() for end in outages]) and
                     status_for(OTHERS) != 403, "the member is admitted")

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
        self.silence()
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
