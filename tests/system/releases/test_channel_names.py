# SPDX-License-Identifier: BSD-2-Clause
"""Short names of channels and lists, a folder that changes its channel, and what the commands say
and leave behind after a user's mistake."""
import json
import re
import signal

import lab
from channels import ChannelsTest, Node, Signer, contents, write


class NamesTest(ChannelsTest):
    def setUp(self):
        super().setUp()
        self.files = {"a": self.signer.id}  # no other case has announced their list

    def says(self, node, *words, status=0):
        process = node.start(*words)
        text = "".join(process.communicate(timeout=lab.PATIENCE))
        self.assertEqual(process.returncode, status, text)
        return text

    def change_key(self):
        signer = Signer()
        self.channel, self.key = signer.channel, signer.save(self.folder / "other-key")

    def stop(self, node):
        node.follower.terminate()
        self.ends(node.follower)


class ShortNames(NamesTest):
    def test_one_channel_is_taken_and_otherwise_all_are_listed(self):
        (node,), old = self.followers(1), self.channel
        self.origin.publish(*self.WAIT, files=self.files)
        for name in ("cafe", "0123456789ab"):
            self.origin.publish(self.origin.source, name=name)
            self.assertIn(f"{name}@", self.says(self.origin, "-o", "json", "progress", name))
        self.change_key()
        self.origin.publish(self.origin.source, "--first")
        for command in ("progress", "releases"):
            self.assertIn(old, self.says(node, "-o", "json", command, "model"))
            self.assertIn(f"follows {old}", self.says(node, command, "modle", status=2))
            self.assertIn(old, self.says(self.origin, "-o", "json", command, "model"))
        self.followers(1)
        for command in ("progress", "releases"):
            said = self.says(self.origin, command, "model", status=2)
            for text in (old, self.channel, "2 channels"):
                self.assertIn(text, said)

    def test_a_short_name_chooses_no_key_for_a_follower(self):
        (node,) = self.followers(1)
        self.origin.publish(*self.WAIT, files=self.files)
        for more in ((), ("--once",), ("--managed",), ("--make-folder",)):
            self.assertIn("NAME@KEY", self.says(node, "follow", "model", "new", *more, status=2))
        self.says(node, "follow", "model", node.folder, "--once")
        self.says(node, "follow", "other", node.folder, "--once", status=2)
        self.stop(node)
        self.says(node, "follow", "model", node.folder, "--once", status=2)

    def test_remove_says_whether_there_was_a_follower(self):
        for node, name in ((Node(self), "model"), (Node(self, serves=False), self.channel)):
            node.follow()
            self.origin.publish(*self.WAIT, files=self.files)
            self.stop(node)
            self.says(node, "follow", "modle", "--remove", status=2)
            for wrong in (Signer().channel, self.channel.replace("model", "modle")):
                said = self.says(node, "follow", wrong, node.folder, "--remove")
                self.assertIn("nothing is removed", said)
                self.assertNotIn("taken out", said)
            self.assertIn("taken out", self.says(node, "follow", name, "--remove"))

    def test_the_digits_of_a_table_name_a_list(self):
        listed = self.origin.publish(files=self.files, name="test")["list"]
        digits = self.says(self.origin, "-o", "table", "releases", "test").split()[-4]
        self.assertEqual(digits, listed[:12])
        self.origin.switch_off()
        self.assertIn("knows test@", self.says(self.origin, "releases", "tset", status=2))
        self.origin.serve()
        self.ends(self.start("want", listed, *self.WAIT))
        self.says(self.origin, "fetch", "--list", digits, "-o", self.folder / "got")
        self.assertEqual((self.folder / "got/a").read_bytes(), self.files["a"])
        self.assertIn(listed, self.says(self.origin, "-o", "json", "progress", digits))
        for node in (self.origin, Node(self)):
            self.assertEqual(node.publish("--list", digits.upper())["list"], listed)
        self.assertIn("64 digits", self.says(self.origin, "fetch", "--list", "0" * 12, status=2))
        self.change_key()
        self.origin.publish("--list", digits, "--first", status=2)

    def test_digits_that_two_lists_have_are_refused(self):
        digits = self.origin.publish(files=self.files)["list"][:12]
        self.origin.ask(f"/v1/channel/{self.signer.id.hex()}",
                        self.signer.message(self.signer.record(2, digits.ljust(64, "0"))))
        self.assertIn("several", self.ends(self.origin.sign("--list", digits), 2))

    def test_an_empty_variable(self):
        for command, *rest in (("progress", "--expect", 1), ("releases",), ("publish", "./a"),
                               ("publish", "a"), ("publish", "--rollback"), ("follow", "./a"),
                               ("follow", "a"), ("follow", "--remove"),
                               ("follow", "./a", "--remove")):
            for empty in ((), ("",)):
                self.assertIn("$channel", self.says(self.origin, command, *empty, *rest, status=2))


class PrintChannel(NamesTest):
    """No server runs at the address that these commands get."""

    def printed(self, name, key, *more, status=0, stdin=""):
        run = lab.dht("-S", lab.address(), "publish", name, "--print-channel", "--signing-key", key,
                      *more, stdin=stdin)
        self.assertEqual(run.returncode, status, run.stderr)
        return run.stdout

    def test_it_prints_the_channel_of_a_key(self):
        for name in ("model", self.channel):
            self.assertEqual(self.printed(name, self.key), f"{self.channel}\n")
            self.assertEqual(self.printed(name, "-", stdin=self.key.read_text()),
                             f"{self.channel}\n")
        masked = self.key.read_text().replace(" ", "")  # GitLab masks no secret with a space
        self.assertEqual(self.printed("model", "-", stdin=masked), f"{self.channel}\n")
        self.assertEqual(json.loads(self.printed("model", self.key, "-o", "json")),
                         {"channel": self.channel})
        self.assertEqual(self.printed(Signer().channel, self.key, status=4), "")
        self.assertEqual(self.printed("model", "-", status=1), "")

    def test_a_missing_key_is_made_only_for_a_valid_short_name(self):
        self.key = self.folder / "new-key"
        self.printed(self.channel, self.key, status=1)
        self.printed("no name", self.key, status=2)
        self.assertFalse(self.key.exists())
        self.channel, = set(self.printed("model", self.key).strip() for _ in range(2))
        self.assertEqual(self.key.stat().st_mode & 0o777, 0o600)
        self.assertEqual(Signer(seed=bytes.fromhex(self.key.read_text().split()[1])).channel,
                         self.channel)

    def test_commands_that_make_the_key_at_once_print_one_channel(self):
        processes = [self.origin.start("publish", "model", "--print-channel", "--signing-key",
                                       self.folder / "new-key") for _ in range(8)]
        self.assertEqual({one.communicate(timeout=lab.PATIENCE)[0] for one in processes},
                         {self.printed("model", self.folder / "new-key")})

    def test_the_first_publication_needs_first(self):
        channel = self.says(self.origin, "publish", "model", "--print-channel", "--signing-key",
                            self.key).strip()
        self.assertIn("--first", self.origin.publish(files=self.files, name=channel,
                                                     status=5)["error"]["hint"])
        self.assertEqual(self.origin.publish("--first", files=self.files, name=channel)["sequence"],
                         1)

    def test_what_asks_for_a_release_is_refused(self):
        key = self.folder / "new-key"
        for more in ([self.folder], ["--list", "0" * 64], ["--rollback"], ["--continue", "1"],
                     ["--abort", "1"], ["--label", "v1"], ["--first"], ["--wait", "1s"],
                     ["--batch", "1"], ["--to", "1"], ["--exclude", "a"]):
            self.assertEqual(self.printed("model", key, *more, status=2), "")
        self.assertFalse(key.exists())


class AnotherKey(NamesTest):
    def test_only_remove_frees_the_folder(self):
        (node,), old = self.followers(1), self.channel
        self.origin.publish(*self.WAIT, files={"a": b"old"})
        self.stop(node)
        self.says(node, "follow", old, node.folder, "--remove")
        self.row(node.follow(), state="complete")
        self.stop(node)
        self.change_key()
        self.origin.publish("--first", files={"a": b"new"})
        self.says(node, "follow", self.channel, node.folder, "--remove")
        self.assertIn("--remove", self.ends(node.follow().follower, 78))
        self.says(node, "follow", "model", node.folder, "--remove")
        self.row(node.follow(), state="complete")
        self.have([node], {"a": b"new"})
        self.assertIn(self.channel, self.says(node, "-o", "json", "releases", "model"))
        self.assertEqual(json.loads(self.progress(name=old).stdout)["machines"], [])
        self.stop(node)
        self.ends(node.follow("--once", channel=old).follower, 78)

    def test_a_follower_that_outlasts_remove_does_not_make_its_key_trusted_again(self):
        (node,) = self.followers(1)
        self.origin.publish(*self.WAIT, files={"a": b"old"})
        self.says(node, "follow", "model", "--remove")
        digits = self.origin.publish(files=self.files)["list"][:12]
        node.reaches(2)
        self.stop(node)
        self.says(node, "fetch", "--list", digits, "-o", "got", status=2)


class NothingIsLeft(NamesTest):
    def test_a_first_publish_that_fails(self):
        source, unshared = self.origin.source, self.folder / "unshared"
        silent = ("-S", f"{self.origin.ip}:9", "--tries", 1)
        files = {"good/a": b"1", "bad/a": b"1", "bad/out": "/etc", "empty": None}
        write(source, files)
        write(unshared, self.files)
        for status, *words in ((1, "missing"), (1, source / "bad"), (1, source / "empty"),
                               (5, unshared), (3, source / "good", *silent),
                               (1, source / "good", "--signing-key", source / "good/key"),
                               (1, source / "good", "--signing-key", source / "missing/key")):
            self.says(self.origin, "publish", "model", *words, status=status)
            self.assertEqual((contents(source), contents(unshared)), (files, self.files))
            self.assertFalse((self.origin.home / ".config/dht").exists())

    def test_no_key_is_made_without_a_dht_share(self):
        listed, node = self.origin.publish(files=self.files)["list"], Node(self, serves=False)
        self.ends(self.start("want", listed, *self.WAIT))
        self.assertIn("no dht share", self.says(node, "publish", "new", "--list", listed, status=1))
        self.assertFalse((node.home / ".config/dht").exists())

    def test_first_publishers_at_the_same_time_use_one_key(self):
        write(self.origin.source, {f"{name}/a": name.encode() for name in "abcd"})
        runs = [self.origin.start("publish", name, self.origin.source / name) for name in "abcd"]
        self.assertEqual(len({run.communicate()[0].split("@")[1] for run in runs}), 1)

    def held_publisher(self, name, *options):
        """It stops in the middle of the folder until somebody reads its many warnings."""
        noisy = {f"{n:0200}/.huggingface": None for n in range(400)}
        write(self.origin.source, {**self.files, **noisy})
        process = self.origin.start("publish", name, self.origin.source, *options)
        self.reads(process, ".huggingface")
        return process

    def test_a_first_publisher_takes_the_key_that_a_faster_one_has_made(self):
        slow, fast = self.held_publisher("model"), self.origin.shared / "fast"
        write(fast, self.files)
        self.says(self.origin, "publish", "model", fast)
        self.assertIn("published release 2", self.ends(slow))

    def test_a_publisher_that_fails_keeps_the_list_of_a_faster_one(self):
        slow = self.held_publisher("other", "--signing-key", "missing/key")
        self.origin.publish(self.origin.source)
        self.ends(slow, 1)
        self.assertTrue((self.origin.source / ".dht-published").exists())

    def test_a_refused_release_keeps_the_list_of_the_last_one(self):
        self.origin.publish(files=self.files)
        with (self.origin.source / "b").open("wb"):
            before = contents(self.origin.source)
            self.assertIn("publish again", self.ends(self.origin.sign(self.origin.source), 1))
        self.assertEqual(contents(self.origin.source), before)

    def test_a_follower_and_a_fetch_that_get_nothing(self):
        top = self.origin.source
        write(top, {"mine": None})
        for path in (top / "mine", f"{top}/mine/new/deep/"):
            self.says(self.origin, "follow", self.channel, path, "--once", status=5)
            self.says(self.origin, "fetch", "--list", self.hash, "-o", path, status=5)
            self.assertEqual(contents(top), {"mine": None})
        self.says(self.origin, "fetch", "--list", self.hash, "-o", top / "new/../mine", status=5)
        self.assertTrue((top / "mine").exists())

    def test_a_fetch_that_waits_in_a_folder_which_is_removed_makes_it_anew(self):
        listed, target = self.origin.publish(files=self.files)["list"], self.folder / "got"
        first = self.origin.start("fetch", "--list", self.hash, "-o", target, *self.WAIT)
        lock = target / ".dht-lock"
        lab.wait_for(lambda: lock.exists() and lock.read_text(), "the first has the lock")
        second = self.origin.start("fetch", "--list", listed, "-o", target, *self.WAIT)
        self.reads(second, "in use")
        lab.suspend(second)
        first.kill()
        first.wait()
        write(target, {})
        second.send_signal(signal.SIGCONT)
        self.ends(second)
        self.assertEqual((target / "a").read_bytes(), self.files["a"])


class Warnings(NamesTest):
    def test_a_folder_inside_a_release_is_refused(self):
        (node,) = self.followers(1)
        self.origin.publish(*self.WAIT, files=self.files)
        for inside in ("current", "current/new", "releases"):
            self.assertIn("keeps its releases", self.says(
                node, "follow", self.channel, node.folder / inside, "--once", status=2))
        self.have([node], self.files)

    def test_a_short_name_that_has_two_keys(self):
        self.origin.publish(files=self.files)
        again = (self.origin.source, "--signing-key", self.key)
        old = self.channel
        self.change_key()
        self.origin.publish(self.origin.source, "--first")
        self.assertIn(self.channel, self.says(self.origin, "publish", "model", *again))
        self.assertNotIn(self.channel, self.says(self.origin, "publish", old, *again))

    def test_errors_name_their_cause(self):
        self.assertIn("check its name", self.ends(self.origin.sign("--rollback"), 5))
        self.assertIn("--to N", self.ends(self.origin.sign("--rollback", 2), 2))
        for node, is_told in ((self.origin, False), (Node(self, serves=False), True)):
            for words in (("releases", "modle"), ("fetch", "--list", "0" * 12)):
                self.assertEqual("no dht share" in self.says(node, *words, status=2), is_told)

    def test_the_advice_for_hf_download_makes_the_same_model_the_same_release(self):
        for name in (".cache/huggingface", "sub/.cache/huggingface", ".huggingface"):
            write(self.origin.source, {"huggingface/a": b"1", f"{name}/time": b"1"})
            said = self.ends(self.origin.sign(self.origin.source))
            self.assertEqual((said.count("--exclude"), f"--exclude {name}\n" in said), (1, True))
            self.origin.publish(self.origin.source, "--exclude", name)
            (self.origin.source / name / "time").write_text("2")
            self.assertFalse(self.origin.publish(self.origin.source, "--exclude", name)["changed"])

    def test_git_lfs_pointers_are_named_and_refused(self):
        """Also when the hash cache knows them, when --follow leads to them, and by dht index, whose
        list can be published too."""
        def pointer(size):
            return (f"version https://git-lfs.github.com/spec/v1\noid sha256:{'1f' * 32}\n"
                    f"size {size}\n").encode()

        def warnings(*options, status=1):
            said = self.ends(self.origin.sign(self.origin.source, *options), status)
            self.assertEqual(bool(re.search("nothing is published.*--list", said)), status == 1)
            return [line for line in said.splitlines() if "LFS" in line]

        harmless = {"text": b"x" * len(pointer(1)), "quote": pointer(1) + b"is a pointer. " * 99}
        write(self.origin.source, harmless)
        self.assertEqual(warnings(status=0), [])
        write(self.origin.source, {
            **harmless, "a/small": pointer(1).strip(), "b": pointer(5 << 30), "link": "b",
            "windows": pointer(10**12).replace(b"\n", b"\r\n")})
        for options, names in (((), ("a/small", "b", "windows")),
                               (("--follow",), ("a/small", "b", "link", "windows"))):
            *named, summary = warnings(*options)
            self.assertEqual(named, [f"dht: {self.origin.source}/{name} is a Git LFS pointer"
                                     for name in names])
            self.assertRegex(summary, f"has {len(names)} Git LFS pointers .* 'git lfs pull'")
        write(self.origin.source, {f"shard-{n}": pointer(n) for n in range(30)})
        *named, summary = warnings()
        self.assertEqual((len(named), "has 30 Git LFS pointers" in summary), (10, True))
        self.assertFalse((self.origin.source / ".dht-published").exists())
        (self.origin.source / "other").write_text("1")
        self.assertEqual(warnings("--exclude", "shard-*", status=0), [])
        index = lab.dht("index", "--exclude", ".git", self.origin.source)
        self.assertIn("has 30 Git LFS pointers", index.stderr)
        self.assertEqual(self.origin.publish("--list", index.stdout.split()[0])["sequence"], 3)

    def test_a_rollback_that_would_undo_another_needs_a_number(self):
        self.followers(1, "--keep", 3)
        for version in (b"1", b"2", b"3"):
            self.origin.publish(*self.WAIT, files={"a": version})
        for more, status in (((), 0), ((), 2), (("--to", 1), 0), ((), 2)):
            self.origin.publish("--rollback", *more, *self.WAIT, status=status)


if __name__ == "__main__":
    lab.main()
