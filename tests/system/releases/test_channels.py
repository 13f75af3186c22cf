# SPDX-License-Identifier: BSD-2-Clause
"""dht publish and dht follow: releases, the verdict, and machines that come and go."""
import contextlib
import hashlib
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import subprocess

import lab
import mounts
import seeded
from channels import ChannelsTest, Node, contents, write
from line_members import CRAWL
from machines import NEAR


def bytes_read(pid):
    """By a process, and by those of its children that have ended."""
    return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[1])


class Releases(ChannelsTest):
    def test_the_origin_sends_one_copy(self):
        """The origin sends at a crawl until each follower has its position in the line."""
        self.bed.program = lab.patient()
        nodes = self.followers(4)
        self.origin.reload(upload_rate=str(CRAWL))
        listed = self.origin.publish(files={"file": seeded.data(4 * self.SIZE)})["list"]
        line = hashlib.sha256(b"dht release " + bytes.fromhex(listed)).hexdigest()

        def has_begun(node):
            status, text = node.ask(f"/v1/line/{line}")
            return status == 200 and json.loads(text).get("line") and json.loads(text)["bytes"]

        lab.wait_for(lambda: all(map(has_begun, nodes)), "all are in the line")
        self.origin.reload()
        self.origin.publish(self.origin.source, *self.WAIT)
        self.assertLess(self.origin.metrics()["dht_share_sent_bytes_total"], 1.5 * 4 * self.SIZE)
        self.have(nodes, {"file": (self.origin.source / "file").read_bytes()})

    def test_unchanged_files_are_not_read_again(self):
        (node,), large = self.followers(1), seeded.data(8 * self.SIZE)
        files = {"large": large, **{f"small/{i}": seeded.data(self.SIZE // 4) for i in range(32)}}
        self.origin.publish(*self.WAIT, files={**files, "version": b"0"})
        pids = (node.follower.pid, node.service.pid)
        self.settles(node, 1)
        before = sum(map(bytes_read, pids))
        for version in (b"1", b"2", b"3"):
            self.origin.publish(*self.WAIT, files={**files, "version": version})
            self.settles(node, 2)
        self.assertEqual(node.ask(f"/sha256/{hashlib.sha256(large).hexdigest()}?hop=1")[0], 200)
        self.assertLess(sum(map(bytes_read, pids)) - before, 2 * len(large))  # one is that request

    def settles(self, node, releases):
        """Waits until dht share has hashed all of so many releases."""
        def has_all():
            found = node.metrics()
            return found["dht_share_files"] == found["dht_share_hashed_files"] > 3 * releases
        lab.wait_for(has_all, "all is hashed")

    def test_modes_and_kinds_change_only_in_the_new_release(self):
        (node,), files = self.followers(1), {"tool": self.data, "a": b"a", "twin": b"a", "b/c": b""}
        self.origin.publish(*self.WAIT, files=files)
        first = node.current.resolve()
        # The next release must not take over a changed file, whatever its mtime is.
        twin = node.home / "twin"
        twin.write_bytes(b"x")
        os.utime(twin, (0, 0))
        twin.rename(node.current / "twin")
        second = {"tool": self.data, "a/b": b"a", "twin": b"a", "b": "tool", "SHA256SUMS": b"mine"}
        write(self.origin.source, second)
        (self.origin.source / "tool").chmod(0o755)
        self.origin.publish(self.origin.source, *self.WAIT)
        self.have([node], second)
        self.assertEqual([(top / "tool").stat().st_mode & 0o100 for top in (first, node.current)],
                         [0, 0o100])
        # The follower's periodic check may have repaired it in the first release meanwhile.
        self.assertTrue(contents(first) in (files, {**files, "twin": b"x"}))

    def test_what_is_private_stays_so_and_no_longer(self):
        self.use_share_key()
        (node,), files = self.followers(1), {"keys/same": self.data, "keys/new": b"1"}
        self.origin.publish(*self.WAIT, files=files)
        for mode in (0o700, 0o755):
            for path in (self.origin.source, self.origin.source / "keys"):
                path.chmod(mode)
            (self.origin.source / ".dht-published").unlink()
            self.origin.publish(self.origin.source, *self.WAIT)
            listed = node.folder / f"releases/.{node.current.resolve().name}.list"
            self.assertEqual([path.stat().st_mode & 0o004 for path in
                              (node.current, node.current / "keys", listed)], [mode & 0o004] * 3)

    def test_it_deletes_only_what_it_made(self):
        node = Node(self)
        mine = {"notes": b"1", "releases/7-0123456789ab/file": b"2"}
        write(node.folder, mine)
        self.row(node.follow("--keep", 1))
        self.origin.publish(*self.WAIT, files=self.release(1))
        first = node.current.resolve()
        (first / "sub/cache").write_bytes(b"3")
        self.origin.publish(*self.WAIT, files=self.release(2))
        self.origin.publish(*self.WAIT, files=self.release(3))
        self.assertEqual((node.releases(), contents(first)), ([1, 3, 7], {"sub/cache": b"3"}))
        self.assertLessEqual(mine.items(), contents(node.folder).items())

    def test_the_same_list_again_is_the_same_release(self):
        files = self.release(1)
        results = [self.origin.publish(files=files) for _ in range(2)]
        self.assertEqual([(r["sequence"], r["changed"]) for r in results], [(1, True), (1, False)])
        self.origin.publish("--rollback", status=5)

    def test_a_canary_is_promoted(self):
        files = self.release(1, **{"skip.log": b"x"})
        canary = self.origin.publish("--exclude", "*.log", files=files, name="canary")
        del files["skip.log"]
        nodes = self.followers(1)
        result = self.origin.publish("--list", canary["list"], *self.WAIT)
        self.assertEqual((result["sequence"], result["list"]), (1, canary["list"]))
        self.have(nodes, files)

    def test_the_first_use_makes_a_key(self):
        write(self.origin.source, self.release(1))
        runs = [self.origin.start("publish", "model", self.origin.source).communicate()
                for _ in range(2)]
        key = self.origin.home / ".config/dht/signing.key"
        self.assertRegex(runs[0][0], r"^model@[0-9a-f]{64}\n$")
        self.assertEqual((runs[1][0], key.stat().st_mode & 0o777), (runs[0][0], 0o600))
        for text in (str(key), f"dht follow {runs[0][0].strip()} FOLDER", "must stay up"):
            self.assertIn(text, runs[0][1])
        self.assertNotIn(str(key), runs[1][1])

    def test_a_machine_without_the_key_is_told_where_to_publish(self):
        self.origin.publish(files=self.release(1))
        for arguments in ((self.channel, self.origin.source), (self.channel, "--rollback"),
                          ("model", "--rollback")):
            self.assertRegex(self.ends(self.origin.start("publish", *arguments), 1),
                             "(?s)signing.key cannot be read.*a machine that has the signing key")

    def test_what_is_not_published(self):
        self.origin.publish(files={"empty": None}, status=1)
        self.origin.publish(files={"a": b"a", "out": "/etc"}, status=1)
        self.origin.publish("--list", self.hash, status=5)
        self.assertIn("NAME@KEY", self.progress(name="model").stdout)
        for data in (b"text", self.data):
            (self.origin.shared / "no-list").write_bytes(data)
            digest = hashlib.sha256(data).hexdigest()
            self.ends(self.start("want", digest, *self.WAIT))
            result = self.origin.publish("--list", digest, status=2)
            self.assertEqual(result["error"]["code"], "badList")
        self.origin.publish(self.folder / "missing", status=1)
        self.origin.publish(files={"a": b"a"}, name="a/b", status=2)
        self.origin.publish(files={"a": b"a"}, name=type(self.signer)().channel, status=4)
        for arguments in ((), (".", "--rollback"), (".", "--expect", 1), ("--rollback", "--verify"),
                          (".", "--ignore", "x")):
            self.origin.publish(*arguments, status=2)
        self.key.chmod(0o644)
        self.origin.publish(files={"a": b"a"}, status=4)
        self.assertEqual(self.progress().returncode, 5)

    def test_a_folder_that_is_being_written_is_not_published(self):
        write(self.origin.source, {"a": b"a"})
        with (self.origin.source / "a").open("ab", buffering=0) as file:
            file.write(b"b")  # dht share may have cached the hash of the first version
            result = self.origin.publish(self.origin.source, status=1)
        self.assertEqual(result["error"]["code"], "withheld")
        self.assertEqual(self.origin.publish(self.origin.source)["sequence"], 1)

    def test_the_signing_key_is_not_published(self):
        line = self.key.read_bytes()
        for copy in (line, line.strip()):
            result = self.origin.publish(files={"a": b"a", "ci/key": copy}, status=1)
            self.assertIn("ci/key", result["error"]["message"])
        self.assertEqual(self.origin.publish(self.origin.source, "--exclude", "ci")["sequence"], 1)

    def test_a_signing_key_in_a_shared_folder_gets_a_warning(self):
        write(self.origin.source, {"a": b"1"})
        shared, alias = self.origin.shared / "key", self.folder / "alias"
        alias.symlink_to(shared)

        def warns(name, key, **more):
            return "is in a shared folder" in self.ends(self.origin.start(
                "publish", name, self.origin.source, "--signing-key", key, **more))
        self.assertFalse(warns("model", self.key))
        self.assertTrue(warns("other", shared), "a key that it makes")
        self.assertTrue(warns("other", alias))
        with shared.open() as file:
            self.assertTrue(warns("other", "-", stdin=file))

    def test_a_list_without_a_file_takes_no_release_away(self):
        (node,), files = self.followers(1, "--keep", 1), self.release(1)
        self.origin.publish(*self.WAIT, files=files)
        write(self.origin.shared / "none", {"empty": None})
        self.origin.publish("--list", lab.dht("index", self.origin.shared / "none").stdout.strip())
        self.row(node, "no file", state="failed", sequence=1)
        self.have([node], files)

    def test_a_rollback_passes_over_a_release_that_never_arrived(self):
        (node,), first = self.followers(1), self.release(1)
        self.origin.publish(*self.WAIT, files=first)
        lab.suspend(node.follower)
        self.origin.publish(files=self.release(2))
        self.origin.publish(files=self.release(3))
        node.follower.send_signal(signal.SIGCONT)
        self.assertIn("all followers have switched: 1", self.ends(self.origin.start(
            "publish", "model", self.origin.source, "--signing-key", self.key, *self.WAIT)))
        self.origin.publish("--rollback", *self.WAIT)
        self.have([node], first)

    def test_the_verdict_on_a_rollback_can_be_repeated(self):
        node = self.followers(1)[0]
        first = self.origin.publish(*self.WAIT, files=self.release(1))["list"]
        self.origin.publish(*self.WAIT, files=self.release(2))
        node.switch_off()
        self.assertIn("--continue 3", self.ends(self.origin.start(
            "publish", "model", "--rollback", "--signing-key", self.key, "--wait", "1ms"), 7))
        node.serve()
        node.follow()
        self.assertEqual(self.origin.publish("--list", first, *self.WAIT)["sequence"], 3)

    def test_what_is_not_followed(self):
        self.origin.publish(files=self.release(1))
        (node,), other = self.followers(1), Node(self)
        node.reaches(1)
        for channel in ("model", self.channel[:-1], "model@" + "0" * 64, f"../{self.channel}"):
            self.ends(other.follow(channel=channel).follower, 2)
        running = node.follower
        self.assertIn("in use", self.ends(node.follow().follower, 1))
        running.terminate()
        self.ends(running)
        self.assertIn("follows", self.ends(node.follow(channel=f"x{self.channel}").follower, 78))
        write(other.folder, {"current": "elsewhere"})
        self.assertIn("not made by dht", self.ends(other.follow().follower, 1))


class Command(ChannelsTest):
    def test_it_runs_until_it_succeeds(self):
        log, broken = self.folder / "log", self.folder / "broken"
        (node,) = self.followers(1, "--keep", 1, "--run", f"""test ! -e {broken} || exit 3
            echo $DHT_CHANNEL $DHT_SEQUENCE $DHT_LIST $DHT_RELEASE >>{log}""")
        first = self.origin.publish(*self.WAIT, files=self.release(1))
        self.assertEqual(log.read_text().split(),
                         [self.channel, "1", first["list"], str(node.current.resolve())])
        broken.touch()
        self.origin.publish(files=self.release(2))
        self.row(node, "status 3", state="failed", sequence=2)
        verdict = self.origin.start("publish", "model", self.origin.source, "--signing-key",
                                    self.key, "--wait", "1ms")
        self.assertIn(f"{node.ip} is not done: failed: its command exited with status 3",
                      self.ends(verdict, 7))
        self.assertEqual(node.releases(), [1, 2])
        broken.unlink()
        self.origin.publish(self.origin.source, *self.WAIT)
        self.assertEqual((node.releases(), len(log.read_text().splitlines())), ([2], 2))

    def test_it_runs_after_a_crash_and_not_again_after_that(self):
        log, node = self.folder / "log", Node(self)
        self.origin.publish(files=self.release(1))
        self.row(node.follow("--run", "exec sleep 1000"), "command is running")
        node.follower.kill()
        node.follower.wait()
        self.row(node, state="interrupted")
        lab.wait_for(lambda: node.follow("--once", "--run", f"echo >>{log}").follower.wait() == 0,
                     "the killed follower's child has ended too")
        self.ends(node.follow("--once", "--run", f"echo >>{log}").follower)
        self.assertEqual(log.read_text(), "\n")

    def test_one_that_hangs_does_not_hold_up_the_next_release(self):
        (node,) = self.followers(1, "--run", "test $DHT_SEQUENCE = 2 || sleep 1000")
        self.origin.publish(files=self.release(1))
        self.row(node, "command is running")
        self.origin.publish(*self.WAIT, files=self.release(2))

    def test_nor_does_one_that_hangs_after_a_restart(self):
        command = ("--run", "test $DHT_SEQUENCE = 2 || exec sleep 1000")
        (node,) = self.followers(1, *command)
        self.origin.publish(files=self.release(1))
        self.row(node, "command is running")
        node.follower.terminate()
        self.ends(node.follower)
        self.origin.publish(files=self.release(2))
        self.row(node.follow(*command), state="complete", sequence=2)

    def test_it_is_tried_again_while_the_next_release_cannot_arrive(self):
        go, done = self.folder / "go", self.folder / "done"
        (node,) = self.followers(1, "--run", f"test -e {go} && echo $DHT_SEQUENCE >{done}")
        listed = self.origin.publish(files=self.release(1))["list"]
        self.row(node, "status 1", state="failed")
        node.ask(f"/v1/channel/{self.signer.id.hex()}",
                 self.signer.message(self.signer.record(2, 32 * "ab", bytes.fromhex(listed))))
        lab.wait_for(lambda: list(node.folder.glob("releases/.2-*.next")), "release 2 is begun")
        go.touch()
        lab.wait_for(lambda: done.exists() and done.read_text() == "1\n", "the command succeeds")

    def test_it_is_ended_by_a_closed_pipe(self):
        """systemd starts a service with SIGPIPE ignored."""
        self.origin.publish(files=self.release(1))
        node = Node(self).follow("--once", "--run", "kill -PIPE $$", restore_signals=False)
        self.assertIn(f"status {128 + signal.SIGPIPE}", self.ends(node.follower, 1))


class ComingAndGoing(ChannelsTest):
    def test_machines_catch_up_without_the_publisher(self):
        stays, away = self.followers(2)
        self.origin.publish(*self.WAIT, files=self.release(1))
        away.switch_off()
        for version in (2, 3):
            files = self.release(version)
            self.origin.publish(*self.WAIT, "--ignore", away.ip, files=files)
        verdict = self.origin.publish(self.origin.source, "--wait", "1ms", status=7)
        self.assertEqual([(row["ip"], row["state"]) for row in verdict["machines"]],
                         [(away.ip, "unreachable"), (stays.ip, "complete")])
        self.origin.switch_off()
        away.serve()
        new, once = Node(self).follow(), Node(self, serves=False).follow("--once")
        away.follow().reaches(3)
        new.reaches(3)
        self.assertIn("passes nothing on", self.ends(once.follower))
        self.have((away, new, once), files)

    def test_a_restarted_service_still_has_the_release(self):
        files = self.release(1)
        self.origin.publish(files=files)
        self.origin.switch_off()
        self.origin.serve()
        node = Node(self).follow()
        node.reaches(1)
        node.service.kill()
        node.service.wait()
        node.serve()
        self.assertEqual(self.origin.publish(*self.WAIT, files=self.release(2))["sequence"], 2)

    def test_a_newer_release_overtakes_one_that_cannot_arrive(self):
        first = self.release(1)
        self.origin.publish(files=first)
        node = Node(self).follow()
        node.reaches(1)
        lab.suspend(node.follower)
        second = self.release(2, new=seeded.data(self.SIZE))
        self.origin.publish(files=second)
        (self.origin.source / "sub/own").unlink()
        node.follower.send_signal(signal.SIGCONT)
        self.row(node, "nobody has", state="waiting", sequence=1, percent=66)
        self.have([node], first)
        # Only the overtaken release has this file now.
        third = {"new": second["new"], "other": b"3"}
        lab.suspend(node.follower)
        self.origin.publish(files=third)
        (self.origin.source / "new").unlink()
        node.follower.send_signal(signal.SIGCONT)
        self.row(node, state="complete", sequence=3)
        self.have([node], third)
        self.assertEqual(node.releases(), [1, 3])

    def test_a_kill_in_the_middle(self):
        (node,), first, second = self.followers(1), self.release(1), self.release(2)
        self.origin.publish(*self.WAIT, files=first)
        node.follower.terminate()
        self.ends(node.follower)
        self.origin.publish(files=second)
        self.row(node, "does not run", state="interrupted", sequence=1)
        node.follow("--limit-rate", "4K")
        row = self.row(node, state="fetching", totalBytes=2 * self.SIZE + 1)
        self.assertEqual(row["sequence"], 1)
        node.switch_off()
        self.have([node], first)
        node.serve()
        self.row(node.follow(), state="complete", sequence=2)
        self.have([node], second)

    def test_a_deleted_release_comes_back(self):
        files, node = self.release(1), Node(self)
        self.origin.publish(files=files)
        self.ends(node.follow("--once").follower)
        shutil.rmtree(node.current.resolve())
        self.ends(node.follow("--once").follower)
        self.have([node], files)

    def test_what_is_deleted_or_changed_is_restored(self):
        (node,), files = self.followers(1, "--keep", 1), self.release(1)
        self.origin.publish(*self.WAIT, files=files)
        top = node.current.resolve()
        (top / "mine").write_bytes(b"stays")

        def is_restored():
            with contextlib.suppress(FileNotFoundError):
                return contents(node.current) == {**files, "mine": b"stays"}
        for damage in (node.current.unlink, (top / "link").unlink, (top / "same").unlink,
                       lambda: (top / "version").write_bytes(b"x")):
            damage()
            lab.wait_for(is_restored, "it is restored")
            self.row(node, state="complete")
        shutil.rmtree(self.origin.source)
        (top / "same").unlink()
        self.row(node, "nobody has", state="waiting")
        self.origin.publish(*self.WAIT, files={"other": b"2"})
        self.assertEqual(contents(top), {"mine": b"stays"})

    def test_once_ends_if_no_server_answers(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
            silent.bind((lab.address(), 0))
            run = lab.dht("-S", "%s:%d" % silent.getsockname(), "follow", self.channel,
                          self.folder / "model", "--once")
        self.assertEqual(run.returncode, 6, run.stderr)

    def test_a_running_follower_replaces_a_folder_that_is_gone(self):
        (node,), first, second = self.followers(1), self.release(1), self.release(2)
        self.origin.publish(*self.WAIT, files=first)
        moved = node.folder.rename(node.home / "moved")
        self.origin.publish(*self.WAIT, files=second)
        self.have([node], second)
        self.assertTrue(contents(moved / "current") == first)
        lab.suspend(node.follower)
        shutil.rmtree(node.folder)
        node.follower.send_signal(signal.SIGCONT)
        node.reaches(2)
        self.have([node], second)

    def test_a_release_that_was_being_deleted_can_come_back(self):
        """Another channel may have the same list under the same number."""
        files, node = self.release(1), Node(self)
        self.origin.publish(files=files)
        self.ends(node.follow("--once").follower)
        mark, = node.folder.glob("releases/.1-*.list")
        mark.rename(mark.with_suffix(".old"))
        node.current.unlink()
        self.ends(node.follow("--once").follower)
        self.assertEqual(node.follower.stdout.read().count("is release 1"), 1)
        self.have([node], files)

    def test_an_overtaken_release_changes_no_mode_of_the_current_one(self):
        (node,), files = self.followers(1), {"tool": self.data}
        listed = self.origin.publish(*self.WAIT, files=files)["list"]
        first = node.current.resolve()
        write(self.origin.shared / "2", {**files, "lost": b"2"})
        second = lab.dht("index", self.origin.shared / "2").stdout.strip()
        (self.origin.shared / "2/lost").unlink()
        self.assertNotEqual(self.origin.publish("--list", second)["list"], listed)
        self.row(node, "nobody has", state="waiting")
        (self.origin.source / "tool").chmod(0o755)
        self.origin.publish(self.origin.source, *self.WAIT)
        self.assertEqual([(top / "tool").stat().st_mode & 0o100 for top in (first, node.current)],
                         [0, 0o100])

    def test_once_says_when_it_fails(self):
        node = Node(self)
        self.assertIn("nobody has a release", self.ends(node.follow("--once").follower, 5))
        self.origin.publish(files=self.release(1))
        self.assertIn("status 9", self.ends(node.follow("--once", "--run", "exit 9").follower, 1))
        self.row(node, "status 9", state="failed")
        self.origin.publish("--wait", "1ms", files=self.release(2), status=7)
        self.assertEqual(json.loads(self.progress().stdout)["machines"], [])

    def test_a_publisher_without_a_memory(self):
        (node,), first = self.followers(1), self.release(1)
        self.origin.publish(*self.WAIT, files=first)
        self.origin.publish(*self.WAIT, files=self.release(2))
        self.origin.switch_off()
        job = Node(self, serves=False)
        self.assertEqual(job.publish("--rollback", *self.WAIT)["sequence"], 3)
        lab.wait_for(lambda: lab.dht("-S", self.server.address, "get",
                                     self.signer.key(3)).returncode == 0, "it is announced")
        self.have([node], first)
        node.switch_off()
        result = Node(self).publish(files=self.release(4), status=6)
        self.assertIn("not known", result["error"]["message"])
        # The first publisher answers with release 2, but the directory knows of release 3.
        self.origin.serve()
        job.publish("--rollback", status=6)
        self.assertIn("after 2", self.ends(self.origin.start(
            "publish", "model", self.origin.source, "--signing-key", self.key)))

    def test_a_follower_without_dht_share_and_its_removal(self):
        node = Node(self, serves=False).follow()
        self.origin.publish(*self.WAIT, files=self.release(1))
        self.assertEqual(node.sequence(), 1)
        served = self.followers(1)[0]
        for one in (node, served):
            one.follower.kill()
        verdict = self.origin.publish("--wait", "1ms", files=self.release(2), status=7)
        self.assertEqual(len(verdict["machines"]), 2)
        # From here, a dht share that waits for an address looks the same as none.
        self.assertIn("check that dht share runs there, and has an address in share.to",
                      self.progress().stdout)
        self.ends(served.follow("--remove").follower)
        self.ends(node.follow("--remove").follower)
        self.assertEqual(json.loads(self.progress().stdout)["machines"], [])
        self.assertEqual([name for name in served.metrics() if "_follower_" in name], [])

    def test_no_number_is_guessed_for_followers_without_dht_share(self):
        node = Node(self, serves=False).follow()
        self.origin.publish(*self.WAIT, files=self.release(1))
        lab.suspend(node.follower)
        self.origin.switch_off()
        other, gone = Node(self), ("--ignore", self.origin.ip)
        other.publish(*gone, files=self.release(2), status=6)
        # If one is guessed all the same, the follower has not finished that release 1.
        other.publish(other.source, "--ignore", NEAR)
        other.publish(other.source, *gone, "--wait", "1ms", status=7)

    def test_a_disk_with_room_for_only_the_kept_releases(self):
        node = self.small_disk("7m")
        self.row(node.follow())
        for version in (1, 2, 3):
            self.origin.publish(*self.WAIT, files=self.release(version))
        self.assertEqual(node.releases(), [2, 3])

    def test_a_full_disk(self):
        node, first = self.small_disk("5m"), self.release(1)
        self.row(node.follow())
        self.origin.publish(*self.WAIT, files=first)
        second = self.release(2)
        self.origin.publish(files=second)
        self.row(node, "No space left", state="failed", sequence=1)
        self.have([node], first)
        mounts.mount("none", node.folder, "tmpfs", mounts.REMOUNT, "size=7m")
        self.row(node, state="complete", sequence=2)
        self.have([node], second)


class Showing(ChannelsTest):
    def test_progress_and_the_metrics(self):
        (node,) = self.followers(1)
        self.row(node, "no release", state="waiting")
        result = self.origin.publish(*self.WAIT, files=self.release(1))
        table = self.progress(form="table").stdout
        self.assertRegex(table, rf"RELEASE +STATE.*\n{node.ip}:8480 +\S+ +1 +complete")
        self.assertRegex(table, rf"release: 1, list {result['list'][:12]}, published .* ago\n")
        self.assertEqual([self.progress("--expect", n).returncode for n in (1, 2)], [0, 7])
        self.row(node, name=result["list"], state="complete")
        self.origin.publish(self.origin.source, "--wait", "1ms", "--expect", 2, status=7)
        label = f'{{channel="{self.channel}"}}'
        for name in ("channel_newest", "follower_current", "follower_complete", "follower_running"):
            self.assertEqual(node.metrics()[f"dht_share_{name}{label}"], 1)
        node.follower.kill()
        lab.wait_for(lambda: node.metrics()[f"dht_share_follower_running{label}"] == 0, "its end")

    def test_the_verdict_is_live_on_a_terminal(self):
        go = self.folder / "go"
        self.followers(1, "--run", f"until test -e {go}; do sleep 0.05; done")
        write(self.origin.source, self.release(1))
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        process = subprocess.Popen(
            [lab.DHT, "-S", self.server.address, "publish", "model", self.origin.source,
             "--neighbours", NEAR, "--signing-key", self.key, *self.WAIT],
            stdout=theirs, stderr=theirs, env=lab.clean_environment())
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        os.close(theirs)
        shown = b""
        while b"running" not in shown:
            shown += os.read(ours, 4096)
        go.touch()
        while not re.search(b"1 machine: 1 complete.*model@", shown, re.S):
            shown += os.read(ours, 4096)
        self.assertEqual(process.wait(lab.PATIENCE), 0)


lab.main()
