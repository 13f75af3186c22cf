# SPDX-License-Identifier: BSD-2-Clause
"""A new configuration replaces the old one as a whole or not at all, and no datagram is lost
meanwhile."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

import fleet
import lab
import raw

ROUNDS = lab.size(5, 20)


class Reload(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        pass

    def write(self, server, **changes):
        server.settings = lab.merged(server.settings, changes)
        server.conf.write_text(lab.config_text(server.settings))

    def reload(self, server, *arguments):
        """Reloads, and returns dhtctl's exit status and answer."""
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "reload", *arguments)
        return done.returncode, json.loads(done.stdout)

    def value(self, server, path):
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "config", path)
        setting, = json.loads(done.stdout)["settings"]
        return setting["value"]

    def test_a_good_file_changes_what_it_names(self):
        server = self.other_server({"records": {"ttl": "10m"}})
        self.write(server, records={"ttl": "20m"}, clients={"base_put": False})
        status, answer = self.reload(server)
        self.assertEqual((status, answer["outcome"]), (0, "applied"))
        self.assertEqual([(one["path"], one["from"], one["to"]) for one in answer["applied"]],
                         [("records.ttl", '"10m"', '"20m"'),
                          ("clients.base_put", "true", "false")])
        with lab.Client(server.address) as client:
            client.answers(raw.put("192.0.2.1", b"abc"))
        self.assertEqual(server.stats()["drops"]["policy"], 1)
        self.assertEqual(self.reload(server)[1]["outcome"], "unchanged")

    def test_what_needs_a_restart_is_named(self):
        server = self.other_server()
        self.write(server, listen={"workers": 7}, records={"max_records": 5})
        status, answer = self.reload(server)
        self.assertEqual((status, answer["outcome"]), (0, "needsRestart"))
        self.assertEqual([one["path"] for one in answer["needsRestart"]], ["listen.workers"])
        self.assertEqual([one["path"] for one in answer["applied"]], ["records.max_records"])
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
        self.assertEqual(json.loads(done.stdout)["restartNeeded"], ["listen.workers"])

    def test_a_bad_file_changes_nothing(self):
        server = self.other_server({"records": {"ttl": "10m"}})
        good = server.conf.read_text()
        server.conf.write_text('records: { ttl = "20m"; };\nclients: { rates = 5; };\n')
        for _ in range(2):
            status, answer = self.reload(server)
            self.assertEqual((status, answer["outcome"]), (78, "rejected"))
            fault, = answer["rejected"]
            self.assertEqual((fault["file"], fault["line"], fault["setting"]),
                             (str(server.conf), 2, "clients.rates"))
            self.assertIn("clients.rate?", fault["message"])
            self.assertEqual(self.value(server, "records.ttl"), '"10m"')
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
        self.assertEqual(done.returncode, 8)
        self.assertIn("clients.rates", json.loads(done.stdout)["reasons"][0])
        server.conf.write_text(good)
        self.assertEqual(self.reload(server)[1]["outcome"], "unchanged")
        done = lab.dhtctl("-s", server.folder / "control", "status")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_a_fault_in_a_file_whose_name_is_no_text(self):
        server = self.other_server()
        folder = server.folder / "dht.conf.d"
        folder.mkdir()
        (folder / os.fsdecode(b"\xff.conf")).write_text("x = 1;\n")
        self.assertEqual(self.reload(server)[0], 78)
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
        self.assertEqual(done.returncode, 8, done.stdout)
        self.assertIn("/?.conf:1: x: ", json.loads(done.stdout)["reasons"][0])

    def test_a_misspelt_seed(self):
        wrong = "no-such-host.invalid"
        server = self.other_server({"cluster": {"seeds": [lab.address()]}})
        self.write(server, cluster={"seeds": [wrong]})
        for arguments in (("--dry-run",), (), ()):  # a name server may take its time
            warning, = lab.wait_for(
                lambda more=arguments: self.reload(server, *more)[1].get("warnings"), "warned")
            self.assertTrue(warning.startswith(f"cluster.seeds: {wrong}: "), warning)
        control = server.folder / "control"
        lab.wait_for(lambda: f"cluster.seeds: {wrong}: " in lab.dhtctl(
            "-s", control, "peers").stderr, "named")
        self.write(server, cluster={"seeds": ["localhost"]})
        self.assertNotIn("warnings", self.reload(server)[1])

    def test_seeds_of_a_server_whose_peer_port_was_taken(self):
        """It is in no cluster, so seeds have to wait for a restart."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
            own = lab.address()
            other.bind((own, 8471))
            server = self.other_server({"listen": {"address": own}})
        self.assertIn("in no cluster: ", server.log())
        self.write(server, cluster={"seeds": [lab.address()]})
        status, answer = self.reload(server)
        self.assertEqual((status, answer["outcome"]), (0, "needsRestart"))
        self.assertEqual([one["path"] for one in answer["needsRestart"]], ["cluster.seeds"])

    def test_a_dry_run_changes_nothing(self):
        server = self.other_server({"records": {"ttl": "10m"}})
        self.write(server, records={"ttl": "20m"})
        status, answer = self.reload(server, "--dry-run")
        self.assertEqual((status, answer["outcome"]), (0, "applied"))
        self.assertEqual(self.value(server, "records.ttl"), '"10m"')
        server.conf.write_text("x = 1;\n")
        self.assertEqual(self.reload(server, "--dry-run")[0], 78)
        done = lab.dhtctl("-s", server.folder / "control", "status")
        self.assertIn("the next start would fail", done.stdout)
        self.assertNotIn("was rejected", done.stdout)

    def test_files_that_nobody_has_read(self):
        """At first a change that a reload would bring is a note. A fault is worse, as the next
        start would fail."""
        server = self.other_server({"records": {"ttl": "10m"}})
        good = server.conf.read_text()

        def told():
            done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
            status = json.loads(done.stdout)
            self.assertEqual(done.returncode, 8 if status["reasons"] else 0)
            return status["reasons"], status["notes"], status["restartNeeded"]
        waits = "settings on disk wait for dhtctl reload: "
        self.write(server, records={"ttl": "20m"}, listen={"workers": 7})
        self.assertEqual(told(), ([], ["settings on disk wait for a restart: "
                                       "listen.workers, records.ttl"], []))
        self.assertEqual(self.reload(server)[1]["outcome"], "needsRestart")
        self.assertEqual(told(), ([], [], ["listen.workers"]))
        server.conf.write_text("x = 1;\n")
        with lab.within("a fault in the file is a reason", 40):
            lab.wait_for(lambda: told()[0], "a reason, after some seconds for editing")
        self.assertRegex(told()[0][0], r"^the next start would fail: .*dht.conf:1: x: ")
        server.conf.write_text(good)
        self.assertEqual(told(), ([], [waits + "records.ttl"], []))

    @lab.stress
    def test_files_that_differ_for_long(self):
        """After a minute the server is degraded, until a file and the settings in use are the same
        again. 'dhtctl wait', which is also the container's health check, does not mind."""
        unread, read = self.other_server(), self.other_server()
        good = read.conf.read_text(), unread.conf.read_text()

        def status(server):
            done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
            status = json.loads(done.stdout)
            self.assertEqual(done.returncode, 8 if status["health"] == "degraded" else 0)
            return status
        since = time.monotonic()
        self.write(unread, records={"ttl": "20m"})
        self.write(read, listen={"workers": 7})
        self.assertEqual(self.reload(read)[1]["outcome"], "needsRestart")
        for server in (unread, read):
            self.assertEqual(status(server)["reasons"], [])
        for server, path in ((unread, "dhtctl reload: records.ttl"),
                             (read, "a restart: listen.workers")):
            lab.wait_for(lambda server=server: status(server)["reasons"], "it is a reason")
            self.assertGreaterEqual(time.monotonic() - since, 59)
            self.assertEqual(status(server)["reasons"], [f"settings on disk wait for {path}"])
            self.assertEqual(status(server)["notes"], [])
            waited = lab.dhtctl("-s", server.folder / "control", "wait", "-t", "2m")
            self.assertEqual(waited.returncode, 0, waited.stderr)
        for server, text in zip((read, unread), good):
            server.conf.write_text(text)
            self.assertEqual(status(server)["health"], "healthy")

    def start_with_default_file(self):
        """Starts a server without -c. Returns it, and the default file that it sees, which is not
        there yet. Its settings are in a drop-in."""
        if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
            self.skipTest("no mount namespaces here")
        usage = subprocess.run([lab.DHTD, "--help"], capture_output=True, text=True, check=True)
        default = pathlib.Path(re.search(r"instead of (/\S+)", usage.stdout)[1])
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(folder.cleanup)
        file = pathlib.Path(folder.name) / "dht" / default.name
        drop_ins = file.with_name(f"{file.name}.d")
        drop_ins.mkdir(parents=True)
        for name in ("passwd", "group"):
            shutil.copy(f"/etc/{name}", folder.name)
        start = (f'cp "$3" "{drop_ins}/lab.conf" && mount --bind "{folder.name}" '
                 f'"{default.parents[1]}" && exec "$1"')
        return self.other_server(starter=("unshare", "-rm", "sh", "-c", start, "sh")), file

    def notices(self, server, file):
        """The server looks at this file by itself. A fault is a reason only after 15 seconds."""
        time.sleep(3)  # what was edited just now is read again in any case
        self.assertEqual(fleet.status(server)["reasons"], [])
        file.write_text('records: { ttl = "20m"; };\n')
        notes = lab.wait_for(lambda: fleet.status(server)["notes"], "it is noticed")
        self.assertEqual(notes, ["settings on disk wait for dhtctl reload: records.ttl"])
        if lab.STRESS or lab.TIMING:
            file.write_text("x = 1;\n")
            with lab.within(f"a fault in {file.name} is a reason", 40):
                reasons = lab.wait_for(lambda: fleet.status(server)["reasons"], "it is a reason")
            self.assertRegex(reasons[0], rf"^the next start would fail: .*{file.name}:1: x: ")

    def test_the_default_file_may_be_missing(self):
        """It may come and go, and is looked at as soon as it is there."""
        server, file = self.start_with_default_file()
        self.assertEqual(self.reload(server)[1]["outcome"], "unchanged")
        self.notices(server, file)
        file.write_text('records: { ttl = "20m"; };\n')
        self.assertEqual(self.reload(server)[1]["outcome"], "applied")
        file.unlink()
        status, answer = self.reload(server)
        self.assertEqual((status, answer["outcome"], answer["rejected"]), (0, "applied", []))
        self.assertEqual(fleet.status(server)["reasons"], [])

    def test_a_drop_in_that_is_edited_later(self):
        """It came after the start, and nothing that it says is in use."""
        server = self.other_server()
        drop_in = server.folder / "dht.conf.d" / "new.conf"
        drop_in.parent.mkdir()
        drop_in.write_text("# nothing yet\n")
        self.assertEqual(self.reload(server)[1]["outcome"], "unchanged")
        self.notices(server, drop_in)

    def test_an_edit_that_a_later_file_overrides_is_named(self):
        server = self.other_server({"records": {"ttl": "10m"}})
        drop_in = server.folder / "dht.conf.d" / "later.conf"
        drop_in.parent.mkdir()
        drop_in.write_text('records: { ttl = "600s"; };\n')
        self.assertNotIn("warnings", self.reload(server)[1])
        self.write(server, records={"ttl": "20m"})
        said = rf"{server.conf}:\d+: records.ttl has no effect: it is overridden by {drop_in}:1"
        status, answer = self.reload(server)
        self.assertEqual((status, answer["outcome"]), (0, "unchanged"))
        self.assertRegex(answer["warnings"][0], said)
        check = subprocess.run([lab.DHTD, "--check", "-c", server.conf], text=True,
                               capture_output=True, timeout=lab.PATIENCE)
        self.assertRegex(check.stderr, said)

    def test_a_fault_that_is_mended_is_gone(self):
        """When the file is again as it was, nothing has to be reloaded."""
        server = self.other_server()
        good = server.conf.read_text()
        server.conf.write_text("x = 1;\n")
        self.assertEqual(self.reload(server)[0], 78)
        control = ("-s", server.folder / "control")
        self.assertEqual(lab.dhtctl(*control, "status").returncode, 8)
        server.conf.write_text(good)
        self.assertEqual(lab.dhtctl(*control, "status").returncode, 0)

    def test_the_fault_that_is_named_is_there(self):
        """Also when another fault has replaced the one for which a reload was rejected."""
        server = self.other_server()
        server.conf.write_text("x = 1;\n")
        self.assertEqual(self.reload(server)[0], 78)
        server.conf.write_text("\n\ny = 1;\n")
        done = lab.dhtctl("-s", server.folder / "control", "-o", "json", "status")
        reason, = json.loads(done.stdout)["reasons"]
        self.assertRegex(reason, r"the next start would fail: .*dht\.conf:3: y: ")

    def test_a_folder_that_cannot_be_used(self):
        """With it the next start would keep no records. The reload must warn of that."""
        server = self.other_server()
        file = server.folder / "no-folder"
        file.write_text("")
        for path, why in ((file, "Not a directory"), (file / "x", "Not a directory"),
                          (server.folder / "nothing", "No such file or directory")):
            self.write(server, storage={"path": str(path)})
            for arguments in (("--dry-run",), ()):
                answer = self.reload(server, *arguments)[1]
                self.assertIn(f"storage.path: {path} cannot be used: {why}", answer["warnings"])

    def test_a_folder_with_older_records(self):
        """What was withdrawn while another folder was in use is still there."""
        server = self.other_server()
        old = server.folder / "old"
        old.mkdir()
        self.write(server, storage={"path": str(old)})
        for there in (False, True):
            if there:
                (old / "state").touch()
            for arguments in (("--dry-run",), ()):
                named = [w.partition(" already exists: ")[0]
                         for w in self.reload(server, *arguments)[1]["warnings"]
                         if " already exists: " in w]
                self.assertEqual(named, [f"storage.path: {old}/state"] * there)

    def test_a_group_that_is_not_there(self):
        """A reload, its dry run and --check report it. The next start would wait for it."""
        server = self.other_server()
        self.write(server, control={"read_group": "no such group"})
        for arguments in (("--dry-run",), ()):
            status, answer = self.reload(server, *arguments)
            self.assertEqual((status, answer["outcome"]), (78, "rejected"))
            self.assertEqual([fault["setting"] for fault in answer["rejected"]],
                             ["control.read_group"])
        run = subprocess.run([lab.DHTD, "--check", "-c", server.conf], stderr=subprocess.PIPE,
                             text=True, timeout=lab.PATIENCE, env=lab.clean_environment())
        self.assertEqual(run.returncode, 78)
        self.assertIn("control.read_group: there is no group no such group", run.stderr)
        done = lab.dhtctl("-s", server.folder / "control", "status")
        self.assertIn("there is no group no such group", done.stdout)
        self.assertNotIn("would fail", done.stdout)

    def test_a_level_that_was_asked_for_stays_until_the_files_change_theirs(self):
        server = self.other_server()
        control = ("-s", server.folder / "control", "-o", "json", "log-level")
        lab.dhtctl(*control, "debug")
        for changes, level in (({}, "debug"), ({"records": {"ttl": "20m"}}, "debug"),
                               ({"log": {"level": "notice"}}, "notice")):
            self.write(server, **changes)
            self.assertEqual(self.reload(server)[0], 0)
            self.assertEqual(json.loads(lab.dhtctl(*control).stdout), {"level": level})

    def test_hangup_reloads_again_and_again(self):
        server = self.other_server()
        for ttl in ("11m", "12m", "13m"):
            self.write(server, records={"ttl": ttl})
            since = len(server.lines)
            server.process.send_signal(signal.SIGHUP)
            server.wait_line(rf"records\.ttl: .* becomes \"{ttl}\"", since)

    def test_secrets_are_read_again(self):
        keys = self.other_server({"password": "first"})
        keys.conf.chmod(0o600)
        self.write(keys, password="second")
        status, answer = self.reload(keys)
        self.assertEqual((status, answer["outcome"]), (0, "applied"))
        self.assertNotIn("first", json.dumps(answer))
        self.assertNotIn("second", json.dumps(answer) + keys.log())
        with lab.Client(keys.address) as client:
            client.send(raw.msg(raw.EXIT, b"first"))
            keys.wait_line("wrong password")
        with lab.Client(keys.address, source=lab.address()) as client:  # it has a try of its own
            client.send(raw.msg(raw.EXIT, b"second"))
        self.assertEqual(keys.wait_end(), 0)

    def ask(self, server, done, answers):
        """Sends GETs one after the other, each only once."""
        with lab.Client(server.address) as client:
            while not done.is_set():
                client.send(raw.get(b"held"))
                answers.append(client.receive())

    def test_no_datagram_is_lost_under_load(self):
        server = self.other_server()
        done, answers = threading.Event(), []
        loads = [threading.Thread(target=self.ask, args=(server, done, answers)) for _ in range(2)]
        for thread in loads:
            thread.start()
        try:
            for number in range(ROUNDS):
                lab.wait_for(lambda before=len(answers): len(answers) > before, "the load goes on")
                self.write(server, records={"max_records": 1000 + number},
                           clients={"rate": 10**9 - number,
                                    "trusted": ["127.0.0.0/8", f"192.0.2.{number}"]})
                self.assertEqual(self.reload(server)[1]["outcome"], "applied")
        finally:
            done.set()
            for thread in loads:
                thread.join()
        self.assertEqual(set(answers), {raw.NOBODY}, "requests without an answer")


if __name__ == "__main__":
    lab.main()
