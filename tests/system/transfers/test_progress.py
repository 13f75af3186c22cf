# SPDX-License-Identifier: BSD-2-Clause
"""dht progress, and what a fetch says when it passes nothing on."""
import fcntl
import hashlib
import json
import os
import pty
import pwd
import re
import select
import shutil
import struct
import subprocess
import termios
import unittest

import lab
import raw
import seeded
import testbed
from machines import NEAR, MachinesTest, Peer

SIZE = MachinesTest.SIZE
HALF = SIZE // 2


class ProgressTest(MachinesTest):
    def progress(self, *more, form="json", name=None):
        return lab.dht("-S", self.server.address, "-o", form, "progress", "--neighbours", NEAR,
                       name or self.hash, *more)

    def row(self, ip, name=None, **wanted):
        """Waits until a machine's row has these values, and returns it."""
        seen = []

        def found():
            seen[:] = json.loads(self.progress(name=name).stdout).get("machines", [])
            return next((row for row in seen if row["ip"] == ip and wanted.items() <= row.items()),
                        None)

        try:
            return lab.wait_for(found, f"{ip} has {wanted}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {seen}") from None

    def held(self):
        """A web server that sends the second half of the file once its `rest` is set."""
        rest = self.event()
        web = self.web(lambda r: r.file(self.data, HALF, hold=rest))
        web.rest = rest
        return web


class Progress(ProgressTest):
    def test_a_rollout_from_its_start_to_its_end(self):
        self.assertEqual(self.progress().returncode, 5)
        web, head, second = self.held(), Peer(self, "--zone", "a"), Peer(self, "--zone", "b")
        idle = Peer(self)
        head.fetch("--from", web.url)
        head.has(HALF)
        second.fetch("--from", web.url)
        self.row(second.ip, zone="b", percent=50, bytes=HALF, totalBytes=SIZE, source=head.at)
        row = self.row(head.ip, zone="a", state="stuck", bytesPerSecond=0, port=8480)
        self.assertRegex(row["reason"], rf"no byte for \d+s from http://{web.at}$")
        table = self.progress(form="table").stdout
        self.assertRegex(table, r"MACHINE +ZONE +STATE +DONE +SPEED +FROM +WHY\n")
        self.assertRegex(table, rf"{head.at} +a +stuck +50% +0 B/s +http://{web.at} +no byte")
        self.assertIn("\n2 machines: ", table)
        self.assertNotIn(idle.at, table)
        web.rest.set()
        for one in (head, second):
            one.finish()
            self.row(one.ip, state="complete", percent=100, totalBytes=SIZE)

    def test_the_speed(self):
        Peer(self, files={"file": self.data})
        slow = Peer(self)
        slow.fetch("--limit-rate", "16K")
        lab.wait_for(lambda: 12000 < self.row(slow.ip, state="fetching")["bytesPerSecond"] < 20000,
                     "the speed is that of the limit")

    def test_waiting_failed_killed_and_dead_machines_differ(self):
        waiting, failed, killed, dead = (Peer(self) for _ in range(4))
        missing = self.web(lambda r: r.reply(404))
        failed.fetch("--from", f"http://user:secret@{missing.at}/secret")
        self.ends(failed.process, 1)
        for one in (killed, dead, waiting):
            one.fetch("--wait", "1h")
        for one in (killed, dead, waiting):
            self.assertIn("nobody has", self.row(one.ip, state="waiting")["reason"])
        killed.process.kill()
        dead.service.kill()
        self.assertRegex(self.row(failed.ip, state="failed")["reason"],
                         f": http://{missing.at} answered 404$")
        self.assertIn("no answer", self.row(dead.ip, state="unreachable")["reason"])
        self.assertIn("killed", self.row(killed.ip, state="interrupted")["reason"])
        Peer(self, files={"file": self.data})
        failed.fetch()
        for one in (waiting, failed):
            one.finish()
            self.row(one.ip, state="complete")

    def test_a_quick_success_replaces_a_failure(self):
        one, web = Peer(self), self.web(lambda r: r.reply(200, self.data))
        one.fetch()
        self.ends(one.process, 5)
        self.row(one.ip, state="failed")
        one.fetch("--from", f"http://{web.at}/file")
        one.finish()
        one.file.unlink()
        self.assertNotIn("failed", self.progress().stdout)

    def test_a_machine_without_dht_share(self):
        web = self.held()
        process = self.fetch(self.hash, "-o", self.folder / "got", "--from", web.url)
        row = self.row("127.0.0.1", percent=50)
        self.assertEqual(("port" in row, "no dht share" in row["reason"]), (False, True))
        web.rest.set()
        self.ends(process)
        self.row("127.0.0.1", state="complete")

    def test_a_list(self):
        origin, machine = Peer(self), Peer(self)
        files = {"a": self.data, "b": seeded.data(SIZE), "c": seeded.data(2 * SIZE)}
        release = self.folder / "release"
        release.mkdir()
        for name, data in files.items():
            (release / name).write_bytes(data)
        lab.dht("index", release)
        name = hashlib.sha256((release / "SHA256SUMS").read_bytes()).hexdigest()
        for one in ("SHA256SUMS", "a", "b"):
            shutil.copy(release / one, origin.shared)
        process = self.fetch("--list", name, "-o", machine.shared, "--wait", "1h")
        self.row(machine.ip, name, state="waiting", percent=50, totalBytes=4 * SIZE)
        process.kill()
        self.ends(self.fetch("--list", name, "-o", machine.shared), 7)
        self.assertIn("missing", self.row(machine.ip, name, state="failed", percent=50)["reason"])
        shutil.copy(release / "c", origin.shared)
        by_path = release / "SHA256SUMS"
        self.ends(self.fetch("--list", by_path, "-o", machine.shared, "--wait", "1h"))
        self.row(machine.ip, name, state="complete", totalBytes=4 * SIZE)

    def indexed(self, folder, **files):
        folder.mkdir()
        for name, data in files.items():
            (folder / name).write_bytes(data)
        return lab.dht("index", folder).stdout.strip()

    def leaves(self, ip, name):
        lab.wait_for(lambda: f'"{ip}"' not in self.progress(name=name).stdout, f"{ip} is not shown")

    def test_a_machine_is_complete_only_while_it_has_the_release(self):
        origin, machine = Peer(self), Peer(self)
        names = [self.indexed(origin.shared / str(n), a=seeded.data(n), b=self.data, empty=b"")
                 for n in (1, 2)]
        folder = machine.shared / "model"
        losses = (lambda: self.ends(self.fetch("--list", names[1], "-o", folder, "--wait", "1h")),
                  lambda: (folder / "a").unlink(), lambda: (folder / "b").write_bytes(b"other"),
                  lambda: shutil.rmtree(folder))
        for lose in losses:
            self.ends(self.fetch("--list", names[0], "-o", folder, "--wait", "1h"))
            self.row(machine.ip, names[0], state="complete")
            self.assertEqual([self.progress("--expect", n, name=names[0]).returncode
                              for n in (2, 3)], [0, 7])
            lose()
            self.leaves(machine.ip, names[0])
        only_list = Peer(self, files={"list": (origin.shared / "1/SHA256SUMS").read_bytes()})
        self.leaves(only_list.ip, names[0])

    def test_a_fetch_behind_another_waits(self):
        origin, machine = Peer(self), Peer(self)
        names = [self.indexed(origin.shared / str(n), a=seeded.data(SIZE)) for n in (1, 2)]
        self.fetch("--list", names[0], "-o", machine.shared, "--limit-rate", "4K", "--wait", "1h")
        self.row(machine.ip, names[0], state="fetching", totalBytes=SIZE)
        self.fetch("--list", names[1], "-o", machine.shared, "--wait", "1h")
        row = self.row(machine.ip, names[1], state="waiting")
        self.assertIn("another dht fetch", row["reason"])

    def test_a_reboot_does_not_hide_a_fetch(self):
        machine = Peer(self)
        machine.fetch("--wait", "1h")
        begun = hashlib.sha256(b"dht progress begun " + bytes.fromhex(self.hash)).hexdigest()
        lab.wait_for(lambda: lab.dht("-S", self.server.address, "get", begun).returncode == 0,
                     "it has begun")
        machine.switch_off()
        machine.serve()
        self.row(machine.ip, state="interrupted")
        machine.fetch("--wait", "1h")
        self.row(machine.ip, state="waiting")
        Peer(self, files={"file": self.data})
        machine.finish()
        machine.file.unlink()
        self.leaves(machine.ip, self.hash)

    def test_a_quick_success_ends_an_interruption_for_good(self):
        machine = Peer(self)
        machine.fetch("--wait", "1h")
        begun = hashlib.sha256(b"dht progress begun " + bytes.fromhex(self.hash)).hexdigest()
        self.ends(self.start("want", begun, "--wait", f"{lab.PATIENCE}s"))
        machine.process.kill()
        machine.process.wait()
        Peer(self, files={"file": self.data})
        machine.fetch("--wait", "1h")
        machine.finish()
        machine.file.unlink()
        self.leaves(machine.ip, self.hash)

    def test_it_is_live_on_a_terminal_until_all_are_done(self):
        web, machine = self.held(), Peer(self)
        machine.fetch("--from", web.url)
        self.row(machine.ip, percent=50)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        process = subprocess.Popen(
            [lab.DHT, "-S", self.server.address, "progress", "--neighbours", NEAR, self.hash],
            stdout=theirs, env=lab.clean_environment())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        os.close(theirs)
        shown = b""
        while shown.count(b"\033[H") < 2:
            shown += os.read(ours, 4096)
        self.assertIn(b"50%", shown)
        self.assertTrue(shown.startswith(b"\r\n" * 24), "what was on the screen is scrolled away")
        web.rest.set()
        while b"1 machine: 1 complete" not in shown:
            shown += os.read(ours, 4096)
        self.assertEqual(process.wait(lab.PATIENCE), 0)

    def test_watch_prints_a_line_of_json_each_time(self):
        process = self.start("-o", "json", "progress", "--watch", "--neighbours", NEAR, self.hash)
        self.assertEqual(json.loads(process.stdout.readline()), {"hash": self.hash, "machines": []})
        Peer(self, files={"file": self.data})
        lab.wait_for(lambda: json.loads(process.stdout.readline())["machines"], "it shows up")

    def test_other_providers_and_their_texts(self):
        odd = {"state": "failed", "reason": "\033[2Jtwo\nlines", "zone": "z" * 900}
        plain, liar = self.web(lambda r: r.reply(404)), self.web(
            lambda r: r.reply(200, json.dumps(odd).encode()))
        for ip, port in (plain.server_address, liar.server_address):
            lab.dht("-S", self.server.address, "put", self.hash, "--ip", ip, "--port", port)
        self.row(plain.server_address[0], state="complete")
        self.assertEqual(len(self.progress(form="plain").stdout.splitlines()), 2)
        asked = len(liar.requests)
        run = lab.dht("-S", self.server.address, "progress", self.hash, "--neighbours",
                      plain.server_address[0])
        self.assertEqual(("not asked" in run.stdout, len(liar.requests)), (True, asked))

    def test_a_machine_cannot_send_control_characters_into_a_pipe(self):
        odd = {"state": "failed", "reason": "\033[2J\b\u009b\rx", "zone": "\033c", "source": "\a"}
        ip, port = self.web(lambda r: r.reply(200, json.dumps(odd).encode())).server_address
        lab.dht("-S", self.server.address, "put", self.hash, "--ip", ip, "--port", port)
        for form in ("plain", "table"):
            text = self.progress(form=form).stdout
            self.assertIn("?[2J????x", text)
            self.assertTrue(text.replace("\n", "").isprintable(), text)

    def test_bad_requests(self):
        machine, other = Peer(self), self.web(lambda r: r.reply(404))
        for body in ("", "[", '{"state": "happy"}', '{"state": "failed", "bytes": -1}'):
            self.assertEqual(machine.ask(f"/v1/progress/{self.hash}", "POST", body)[0], 400)
        self.assertEqual(machine.ask(f"/v1/progress/{self.hash}")[1]["state"], "none")
        self.assertEqual(machine.ask("/v1/progress/x")[0], 404)
        self.assertEqual(machine.ask(f"/v1/reach/{self.hash}", "POST", "{}")[0], 400)
        status, _ = machine.ask(f"/v1/reach/{self.hash}", "POST", json.dumps({"member": other.at}))
        self.assertEqual((status, other.requests), (403, []))
        for arguments in (("",), ("abcd",), (self.hash, "--once", "--watch")):
            self.ends(self.start("progress", *arguments), 2)


class PassesNothingOn(ProgressTest):
    def told(self, process, name=None):
        """Lets another machine seem to fetch too, until the fetch has a message. Ends it then."""
        key = hashlib.sha256(b"dht progress served " + bytes.fromhex(name or self.hash)).digest()
        client, other = self.client(), lab.address()
        lab.wait_for(lambda: client.ask(raw.announce(raw.txid(), [key], other, 8480, ttl=3600))
                     and select.select([process.stderr], [], [], 0)[0], "it says something")
        process.kill()
        process.wait()
        return process.stderr.read()

    def test_a_folder_that_is_not_shared(self):
        Peer(self, files={"file": self.data})
        machine, later = Peer(self), Peer(self)
        machine.fetch("--limit-rate", "1M", to=self.folder / "alone")
        self.assertEqual(machine.finish(self.folder / "alone"), "")
        machine.fetch("--limit-rate", "4K", to=self.folder / "got")
        lab.wait_for(lambda: '"fetching"' in self.progress().stdout, "it has begun alone")
        later.fetch("--limit-rate", "4K")
        self.assertRegex(machine.process.stderr.readline(),
                         f"^dht: this machine passes nothing on: {self.folder} is not shared")

    def test_a_list_of_small_files(self):
        files = {str(i): seeded.data(3000) for i in range(400)}
        Peer(self, files=files)
        text = "# dht index 1\n" + "".join(f"{hashlib.sha256(data).hexdigest()}  {name}\n"
                                           for name, data in sorted(files.items()))
        (self.folder / "list").write_text(text)
        process = self.fetch("--list", self.folder / "list", "-o", self.folder / "got",
                             "--limit-rate", "8K")
        notes = self.told(process, hashlib.sha256(text.encode()).hexdigest())
        self.assertEqual(notes.count(f"passes nothing on: {self.folder}/got is not shared"), 1)

    @unittest.skipUnless(os.geteuid() == 0, "it needs root")
    def test_what_the_service_may_not_read(self):
        nobody = pwd.getpwnam("nobody")
        self.folder.chmod(0o755)
        Peer(self, files={"file": self.data})
        try:
            machine = Peer(self, user=nobody.pw_uid, group=nobody.pw_gid, extra_groups=[])
        except (PermissionError, AssertionError):
            self.skipTest("nobody cannot run what was built")
        os.chown(machine.shared, nobody.pw_uid, -1)  # or root's fetch takes it for an impostor
        machine.fetch("--limit-rate", "16K", umask=0o027)
        lab.wait_for(lambda: "the umask is 027" in self.progress().stdout, "dht progress has it")
        self.assertIn("passes nothing on: the umask is 027", self.told(machine.process))
        machine.fetch("--limit-rate", "16K", umask=0o022)
        self.assertIn("its mode is 640", self.told(machine.process))
        closed = machine.shared / "closed"
        closed.mkdir(0o700)
        machine.fetch("--limit-rate", "16K", to=closed / "file", umask=0o022)
        self.assertIn(f"may not enter {closed}", self.told(machine.process))

    def test_a_closed_port(self):
        bed = testbed.Bed(self.addCleanup, self.folder, "192.0.2.0/24", DHT_SERVER="192.0.2.1")
        origin, closed, fine = machines = [testbed.Machine(bed) for _ in range(3)]
        self.other_server({"listen": {"address": origin.ip}}, starter=origin.starter)
        closed.space.run("ip", "rule", "add", "ipproto", 6, "sport", "8480", "to", origin.ip,
                         "blackhole")
        (origin.shared / "file").write_bytes(self.data)
        bed.share(machines)
        quiet, loud = (one.start("fetch", self.hash, "-o", one.shared, "--limit-rate", "4K")
                       for one in (fine, closed))
        self.assertIn("passes nothing on: 192.0.2.1 cannot connect to 192.0.2.2:8480",
                      loud.stderr.readline())
        lab.wait_for(lambda: "cannot connect" in fine.start("progress", self.hash).stdout.read(),
                     "dht progress says so")
        quiet.kill()
        self.assertEqual(quiet.stderr.read(), "")
        # The machine's dht share also reports for a folder that it does not share.
        fine.start("fetch", self.hash, "-o", self.folder / "elsewhere", "--limit-rate", "4K")
        lab.wait_for(lambda: re.search(
            "192.0.2.3:8480 .* is not shared", origin.start("progress", self.hash).stdout.read()),
            "it has a port and a reason")


lab.main()
