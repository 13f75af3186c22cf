# SPDX-License-Identifier: BSD-2-Clause
"""Changing the keys of a cluster, and servers with a wrong key."""
import json
import os
import pathlib
import re
import tempfile
import time

import fleet
import lab

OTHER, ADMINS = 4711, 4712  # a user, and a user and group, that nobody else has
SOON = 20  # seconds; a complaint about a key that nothing ends is there for a minute

# Runs a program as root without root's powers, so that it can do only what the files' modes allow.
POWERLESS = ("setpriv", "--groups", str(ADMINS), "--bounding-set", "-all", "--inh-caps", "-all")


class Keys(fleet.FleetTest):
    def setUp(self):
        self.ids = set()

    def keygen(self):
        """Returns a file with a new key, and the key's id, which no other key of the test has."""
        folder = tempfile.TemporaryDirectory(prefix="dht-key-")
        self.addCleanup(folder.cleanup)
        path = pathlib.Path(folder.name) / "new.key"
        path.touch(0o600)
        while (key_id := fleet.key_id(key := fleet.new_key(high=True))) in self.ids:
            pass
        path.write_text(f"# dht cluster key {key_id}, made 2026-01-01\n{key}\n")
        self.ids.add(key_id)
        return path, key_id

    def with_own_files(self, n):
        """A fleet whose servers have a key file each."""
        f = self.fleet(1)
        text = f.key.read_text()
        folder = tempfile.TemporaryDirectory(prefix="dht-key-")
        self.addCleanup(folder.cleanup)
        self.files = [f.key]
        for i in range(1, n):
            path = pathlib.Path(folder.name) / f"{i}.key"
            path.touch(0o600)
            path.write_text(text)
            self.files.append(path)
            f.add({"cluster": {"key_file": str(path)}})
        f.wait_members(n)
        return f

    def key(self, server, key_id):
        return {k["id"]: k for k in fleet.call(server, "ListKeys")["keys"]}.get(key_id)

    def test_a_change_of_keys(self):
        f = self.with_own_files(3)
        old = fleet.ctl(f.servers[0], "keys")["keys"][0]["id"]
        path, new = self.keygen()
        a, b, c = f.servers
        self.fails(5, a, "keys", "use", new, say=(f"no key {new}",))
        self.fails(1, a, "keys", "remove", old, say=("is the only one",))
        for s in f.servers:
            if s is c:
                lab.wait_for(lambda: self.key(a, new)["held"] == 2, "the others hold it")
                self.fails(1, a, "keys", "use", new, say=(f"{c.address}:8471 does not have it: ",))
            run = self.works(s, "-o", "json", "keys", "add", "--key-file", path)
            self.assertTrue(json.loads(run.stdout)["persistent"])
        for s in f.servers:
            lab.wait_for(lambda s=s: self.key(s, new)["held"] == 3, "all hold it")
        self.fails(1, a, "keys", "remove", old, say=("encrypts with it",))
        for s in f.servers:
            self.works(s, "keys", "use", new)
        lab.wait_for(lambda: self.key(a, new)["sealing"] == 3, "all seal with it")
        for s in f.servers:
            lab.wait_for(lambda s=s: self.key(s, old)["sealing"] == 0, "nobody uses the old one")
            self.works(s, "keys", "remove", old)
        for s in f.servers:
            self.assertEqual([k["id"] for k in fleet.ctl(s, "keys")["keys"] if k["here"]], [new])
        for key_file in self.files:
            self.assertIn(path.read_text().split()[-1], key_file.read_text())
            self.assertEqual(len(re.findall(r"(?m)^[0-9a-f]{64}$", key_file.read_text())), 1)
            self.assertEqual(key_file.stat().st_mode & 0o777, 0o600)
        fleet.wait_heard(f.servers)
        f.wait_members(3)
        # The change outlasts a restart.
        c.stop()
        again = lab.Server(c.settings)
        self.addCleanup(again.end)
        self.works(c, "wait", "--members", "3", "--timeout", "2m")
        a.wait_line(f"cluster key {new} added, asked by")

    def wrong_keys(self, server):
        return fleet.call(server, "ListPeers").get("wrongKeys")

    def reasons(self, server):
        return fleet.status(server)["reasons"]

    def wait_healthy(self, server):
        with lab.within("a server is healthy again", SOON):
            lab.wait_for(lambda: self.reasons(server) == [], f"{server.address} is healthy")

    def closed(self, n):
        """n servers that may not write their key files, while root may, as README has it:
        /etc/dht/cluster.key belongs to root, and the server's group may read it."""
        if os.geteuid() != 0:
            self.skipTest("only root can take rights from a server and have them itself")
        self.files, servers = [], []
        secret = fleet.new_key()
        for _ in range(n):
            folder = tempfile.TemporaryDirectory(prefix="dht-etc-")
            self.addCleanup(folder.cleanup)
            path = pathlib.Path(folder.name) / "cluster.key"
            path.touch(0o640)
            path.write_text(f"# ours\n\n{secret}\n\n# the end\n")
            os.chown(path, OTHER, 0)
            os.chown(folder.name, OTHER, 0)
            os.chmod(folder.name, 0o755)
            self.files.append(path)
            server = lab.Server(lab.merged(fleet.BRISK, {
                "cluster": {"key_file": str(path), "seeds": [s.address for s in servers]},
                "control": {"admin_group": str(ADMINS)}}), starter=POWERLESS)
            self.addCleanup(server.end)
            os.chmod(server.folder, 0o755)
            servers.append(server)
        for s in servers:
            lab.wait_for(lambda s=s: fleet.is_whole(s, n), "all are there")
        return servers

    def as_admin(self, server, *arguments, **more):
        """Runs dhtctl as a member of the admin group who is not root. Skips the test where he
        cannot run it."""
        return self.ctl(server, *arguments, user=ADMINS, group=ADMINS, extra_groups=[], **more)

    def test_a_change_by_root_lasts(self):
        """dhtctl writes the key file where the server may not."""
        a, b = servers = self.closed(2)
        old = fleet.ctl(a, "keys")["keys"][0]["id"]
        path, new = self.keygen()
        for s in servers:
            run = self.works(s, "keys", "add", "--key-file", path)
            self.assertEqual(run.stderr, "")
        for s in servers:
            lab.wait_for(lambda s=s: self.key(s, new)["held"] == 2, "both hold it")
            self.assertTrue(fleet.ctl(s, "keys", "use", new)["persistent"])
        for s in servers:
            lab.wait_for(lambda s=s: self.key(s, old)["sealing"] == 0, "nobody uses the old one")
            self.works(s, "keys", "remove", old)
            self.wait_healthy(s)
        for key_file in self.files:
            text = key_file.read_text()
            self.assertEqual(re.findall(r"(?m)^[0-9a-f]{64}$", text), path.read_text().split()[-1:])
            self.assertRegex(text, r"\A# ours\n\n(.*\n)+\n# the end\n\Z")
            st = key_file.stat()
            self.assertEqual((st.st_mode & 0o777, st.st_uid, st.st_gid), (0o640, OTHER, 0))
            self.assertEqual(os.listdir(key_file.parent), [key_file.name])
        b.stop()
        again = lab.Server(b.settings, starter=POWERLESS)
        self.addCleanup(again.end)
        lab.wait_for(lambda: fleet.is_whole(b, 2), "it is let in after a restart")

    def test_a_change_that_is_not_saved(self):
        """A user who is not root is told what to do, and status repeats it until it is done."""
        a, = self.closed(1)
        secret = self.files[0].read_text().split()[2]
        path, new = self.keygen()
        run = self.as_admin(a, "keys", "add", stdin=path.read_text())
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertIn(f"NOT SAVED: dhtd may not write {self.files[0]}. Add the new key at the end "
                      "of the key file before the next restart, or this server is cut off",
                      run.stderr)
        self.assertIn(f": dhtctl -s {a.folder}/control keys save", run.stderr)
        run = self.as_admin(a, "keys", "use", new)
        self.assertIn("Make the new key the first line of the key file before the next restart, or "
                      "this server is cut off.", run.stderr)
        reason, = self.reasons(a)
        self.assertIn("the next restart would load different keys than those in use, from", reason)
        run = self.as_admin(a, "keys", "save")
        self.assertEqual(run.returncode, 4, run.stderr)
        self.assertNotIn(secret, run.stdout + run.stderr)
        self.works(a, "keys", "save")
        self.assertEqual(self.reasons(a), [])
        self.assertEqual(re.findall(r"(?m)^[0-9a-f]{64}$", self.files[0].read_text()),
                         [path.read_text().split()[-1], secret])
        self.assertNotIn(secret, a.log())

    def test_a_file_that_was_edited(self):
        """When the file was edited and not reloaded, the server is not healthy, as a restart would
        use other keys than it does."""
        f = self.fleet(1)
        a = f.servers[0]
        path, new = self.keygen()
        before = f.key.read_text()
        edited = f.key.with_name("edited")
        edited.touch(0o600)
        edited.write_text(path.read_text() + before)
        edited.replace(f.key)  # at once: the log names only the first reason that the server sees
        self.assertIn(f"from {f.key}: if the file has the other servers' keys", self.reasons(a)[0])
        a.wait_line("degraded: the next restart would load different keys")
        f.key.write_text(before)
        self.assertEqual(self.reasons(a), [])
        f.key.write_text(path.read_text() + before)
        self.works(a, "reload")
        self.assertEqual(self.reasons(a), [])
        self.assertTrue(self.key(a, new)["seals"])
        f.key.unlink()
        self.assertIn("the next restart would fail: cannot open", self.reasons(a)[0])
        f.key.touch(0o600)
        self.works(a, "keys", "save")
        self.assertEqual(self.reasons(a), [])

    def test_a_key_file_that_comes_back(self):
        """The server has missed it while it parsed its edited configuration."""
        f = self.fleet(1)
        a, away = f.servers[0], f.key.with_name("away")
        f.key.rename(away)
        a.conf.touch()
        self.assertIn("the next start would fail", " ".join(self.reasons(a)))
        lab.wait_for(lambda: time.time() > a.conf.stat().st_ctime + 4, "the edit is old")
        away.rename(f.key)
        self.assertEqual(self.reasons(a), [])

    def test_keys_of_a_credential(self):
        """systemd passes on the same keys until a restart, so that a reload does not undo a
        change."""
        path, old = self.keygen()
        other, new = self.keygen()
        credentials = path.parent / "dht.cluster_key"
        credentials.touch(0o600)
        credentials.write_text(path.read_text())
        a = lab.Server(fleet.BRISK, env={"CREDENTIALS_DIRECTORY": str(path.parent)})
        self.addCleanup(a.end)
        run = self.works(a, "keys", "add", "--key-file", other)
        advice = (": name the file that LoadCredential= reads: dhtctl keys save FILE"
                  if os.geteuid() == 0 else ". Add the new key at the end")
        self.assertIn("NOT SAVED: the keys came from systemd's credential dht.cluster_key" + advice,
                      run.stderr)
        self.works(a, "keys", "use", new)
        self.assertIn("systemd's credential dht.cluster_key has other keys", self.reasons(a)[0])
        self.assertEqual(fleet.ctl(a, "reload")["outcome"], "unchanged")
        self.assertTrue(self.key(a, new)["seals"])
        self.fails(1, a, "keys", "save", say=("dhtctl keys save FILE",))
        self.works(a, "keys", "save", path)
        self.assertEqual(re.findall(r"(?m)^# dht cluster key (..)", path.read_text()), [new, old])
        path.chmod(0o644)
        self.fails(4, a, "keys", "save", path, say=("others can read",))

    def test_a_key_by_a_pipe(self):
        f = self.fleet(1)
        path, new = self.keygen()
        self.works(f.servers[0], "keys", "add", stdin=path.read_text())
        self.assertTrue(self.key(f.servers[0], new)["here"])
        self.fails(1, f.servers[0], "keys", "add", stdin=path.read_text(),
                   say=("has the key", "already"))
        self.fails(1, f.servers[0], "keys", "add", stdin="# nothing\n", say=("but comments",))

    def reload_key(self, server, path):
        """Reloads with this key file (None: with none), and returns dhtctl's answer."""
        settings = lab.merged(server.settings, {"cluster": {"key_file": str(path or "")}})
        server.conf.write_text(lab.config_text(settings))
        return fleet.ctl(server, "reload")

    def expect_restart(self, server, answer):
        self.assertEqual(answer["outcome"], "needsRestart")
        self.assertEqual([c["path"] for c in answer["needsRestart"]], ["cluster.key_file"])
        self.assertEqual(answer["applied"], [])
        self.assertEqual(fleet.status(server)["restartNeeded"], ["cluster.key_file"])
        server.wait_line("cluster.key_file: .* with the next restart only")

    def test_a_first_key_takes_a_restart(self):
        """An unencrypted server does not begin to encrypt at a reload, and goes on as before."""
        server = lab.Server(fleet.BRISK)
        self.addCleanup(server.end)
        path, _ = self.keygen()
        for _ in range(2):
            self.expect_restart(server, self.reload_key(server, path))
        self.assertEqual(fleet.ctl(server, "keys")["keys"], [])
        self.assertEqual(self.reload_key(server, None)["outcome"], "unchanged")
        self.assertEqual(fleet.ctl(server, "status")["restartNeeded"], [])

    def test_going_without_keys_takes_a_restart(self):
        path, key_id = self.keygen()
        server = lab.Server(lab.merged(fleet.BRISK, {"cluster": {"key_file": str(path)}}))
        self.addCleanup(server.end)
        for _ in range(2):
            self.expect_restart(server, self.reload_key(server, None))
        self.assertTrue(self.key(server, key_id)["here"])
        other, other_id = self.keygen()
        self.assertEqual(self.reload_key(server, other)["outcome"], "applied")
        self.assertTrue(self.key(server, other_id)["here"])

    def test_a_reload_that_cuts_off_is_warned_of(self):
        """The reload is done all the same, as the administrator decides."""
        f = self.fleet(2)
        a, b = f.servers
        path, new = self.keygen()
        both = path.with_name("both.key")
        both.touch(0o600)
        both.write_text(f.key.read_text() + path.read_text())
        self.assertNotIn("warnings", self.reload_key(a, both))
        a.conf.write_text(lab.config_text(
            lab.merged(a.settings, {"cluster": {"key_file": str(path)}})))
        warning = f"cluster.key_file: key {new} encrypts, and is missing at {b.address}:8471"
        answer = fleet.ctl(a, "reload", "--dry-run")
        self.assertIn(warning, answer["warnings"][0])
        self.assertNotIn(warning, a.log())
        run = self.works(a, "reload")
        self.assertIn(f"dhtctl: warning: {warning}", run.stderr)
        self.assertIn("add it as the second key everywhere first", run.stderr)
        a.wait_line(re.escape(warning))

    def test_a_wrong_key_has_a_name(self):
        """The servers name one with a wrong key, whether it is a stranger or a seed."""
        f = self.fleet(1)
        a = f.servers[0]
        path, new = self.keygen()
        b = lab.Server(lab.merged(fleet.BRISK, {"cluster": {"seeds": [a.address],
                                                      "key_file": str(path)}}))
        self.addCleanup(b.end)
        wrong = lab.wait_for(lambda: self.wrong_keys(a), "it knocks")[0]
        self.assertEqual((wrong["address"], wrong["fault"], wrong["keyId"], wrong["expected"]),
                         (b.address, "unknownKey", new, False))
        self.works(a, "status")
        run = self.works(a, "peers")
        self.assertIn(f"wrong key: {b.address} encrypts with key {new}, which this server does not "
                      "have (", run.stderr)
        c = f.add({"cluster": {"seeds": [a.address, b.address]}})
        f.wait_members(2)
        self.works(b, "add-peer", c.address)
        reason = f"{b.address} encrypts with key {new}, which this server does not have"
        lab.wait_for(lambda: self.is_named(c, reason), "it is a reason")
        run = self.ctl(c, "status")
        self.assertEqual(run.returncode, 8)
        self.assertIn(reason, run.stdout)

    def restart(self, server, key_file):
        """Starts a server again, with another key file."""
        server.stop()
        settings = {name: server.settings[name] for name in ("listen", "cluster")}
        again = lab.Server(lab.merged(settings, {"cluster": {"key_file": str(key_file)}}))
        self.addCleanup(again.end)
        return again

    def is_named(self, server, *texts):
        """Whether one reason has all of these texts."""
        return any(all(text in reason for text in texts) for reason in self.reasons(server))

    def test_a_wrong_key_that_was_put_right(self):
        """It may be put right by a restart, by a change at the other server, or by one at this
        server. The complaint must end with its cause."""
        at = [lab.address(), lab.address()]
        f = self.fleet(0, {"cluster": {"seeds": at}})
        a, b = f.add(address=at[0]), f.add(address=at[1])
        f.wait_members(2)
        path, new = self.keygen()
        wrong = (b.address, f"encrypts with key {new}")
        b = self.restart(b, path)
        lab.wait_for(lambda: self.is_named(a, *wrong), "it is named")
        b = self.restart(b, f.key)
        lab.wait_for(lambda: fleet.members(a) == 2, "it is back")
        self.assertFalse(self.is_named(a, *wrong))
        self.wait_healthy(a)
        self.assertNotIn("wrongKeys", fleet.ctl(a, "peers"))
        both = path.with_name("both.key")
        both.touch(0o600)
        both.write_text(path.read_text() + f.key.read_text())
        self.reload_key(b, both)
        lab.wait_for(lambda: self.is_named(a, *wrong), "it is named again")
        self.works(a, "keys", "add", "--key-file", path)
        with lab.within("a complaint ends with its cause", SOON):
            lab.wait_for(lambda: not self.is_named(a, b.address), "it is understood")

    def test_a_server_in_clear_has_a_name(self):
        f = self.fleet(1)
        a = f.servers[0]
        b = lab.Server(lab.merged(fleet.BRISK, {"cluster": {"seeds": [a.address]}}))
        self.addCleanup(b.end)
        wrong = lab.wait_for(lambda: self.wrong_keys(a), "it knocks")[0]
        self.assertEqual((wrong["address"], wrong["fault"], wrong["keyId"]),
                         (b.address, "inClear", None))
        self.assertIn("sends unencrypted, but this server has a key", self.works(a, "peers").stderr)


if __name__ == "__main__":
    lab.main(timed_cases=["Keys.test_a_change_by_root_lasts",
                          "Keys.test_a_wrong_key_that_was_put_right"])
