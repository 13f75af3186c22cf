# SPDX-License-Identifier: BSD-2-Clause
"""dht follow --link: a machine's own files are in each release from the switch on (promise 16), and
dht writes nothing outside the follower's folder (promise 13)."""
import json
import os
import shutil

import lab
import mounts
from channels import ChannelsTest, Node, Signer, contents, write

OWN = "cannot link conf/local: the release has that name itself"


class LinksTest(ChannelsTest):
    """The command logs the settings that it finds, runs the release's file `script`, and fails
    for a release with a file `bad`."""

    def setUp(self):
        super().setUp()
        self.node, self.own, self.log = Node(self), self.folder / "own", self.folder / "log"
        self.outside = {"settings": b"mine", "other": b"other", "uploads/photo": b"photo"}
        write(self.own, self.outside)
        self.links = {"conf/local": f"{self.own}/settings", "uploads": f"{self.own}/uploads"}

    def tearDown(self):
        self.assertEqual(contents(self.own), self.outside)

    def files(self, version, **more):
        return {"conf/default": b"default", "version": b"%d" % version, **more}

    def follow(self, links=None, *options):
        """Replaces a follower that runs."""
        if self.node.follower and self.node.follower.poll() is None:
            self.node.follower.terminate()
            self.ends(self.node.follower)
        links = self.links if links is None else links
        return self.node.follow(
            "--run", f"cd $DHT_RELEASE; echo $DHT_SEQUENCE $(cat conf/local) >>{self.log}; "
            "test ! -e script || . ./script; test ! -e bad",
            *(f"--link={name}={target}" for name, target in links.items()), *options).follower

    def publish(self, files, *options, status=0):
        """Returns what the publisher says."""
        write(self.origin.source, files)
        return self.ends(self.origin.sign(self.origin.source, *self.WAIT, *options), status)

    def runs(self):
        return self.log.read_text().splitlines()

    def has(self, files, links=None):
        self.have([self.node], {**files, **(self.links if links is None else links)})


class Links(LinksTest):
    def test_each_release_has_them_and_old_releases_go(self):
        self.follow()
        for version in range(1, 5):
            self.assertNotIn("warning", self.publish(self.files(version)))
            self.has(self.files(version))
        self.assertEqual(self.runs(), [f"{version} mine" for version in range(1, 5)])
        self.assertEqual(self.node.releases(), [3, 4])
        self.assertNotIn("reason", self.row(self.node))

    def test_dht_share_warns_of_other_links_only(self):
        self.follow()
        self.publish(self.files(1))
        for name in ("first", "second"):
            (self.node.shared / name).symlink_to("/nowhere")
            self.node.logs(f"{name}: left out")
        self.assertNotIn("/releases/1-", self.node.log)

    def test_a_link_and_its_folder_come_back(self):
        self.follow()
        self.publish(self.files(1))
        (self.node.current / "uploads").unlink()
        shutil.rmtree(self.node.current / "conf")
        lab.wait_for(lambda: all((self.node.current / name).exists() for name in self.links),
                     "the links are back")
        self.has(self.files(1))

    def test_what_the_command_does_to_one_is_not_undone_in_silence(self):
        self.follow()
        files = self.files(1, script=b"ln -sfn /elsewhere uploads")
        self.assertRegex(self.publish(files), "warning: .* leave that link alone: uploads")
        self.has(files)
        self.assertRegex(self.publish(self.files(2, script=b"rm uploads; mkdir uploads")),
                         "warning: .* a program has put a file or folder there")

    def test_new_options_reach_the_current_release_and_the_way_back(self):
        self.follow({})
        self.publish(self.files(1))
        self.publish(self.files(2))
        (self.node.current / "uploads").symlink_to("../../elsewhere")
        self.ends(self.follow(None, "--once"))
        self.has(self.files(2))
        links = {**self.links, "conf/local": f"{self.own}/other"}
        self.follow(links)
        self.origin.publish("--rollback", *self.WAIT)
        self.has(self.files(1), links)
        self.assertEqual(self.runs()[-1], "3 other")

    def test_a_machine_that_goes_back_by_itself_has_them(self):
        self.follow()
        self.publish(self.files(1))
        self.publish(self.files(2, bad=b""), "--batch", 1, status=7)
        self.assertEqual(self.runs(), ["1 mine", "2 mine", "1 mine"])

    def test_what_a_program_has_put_there_is_never_replaced(self):
        self.follow({})
        self.publish(self.files(1))
        (self.node.current / "conf/local").write_text("precious")
        self.follow()
        self.row(self.node, "conf/local: a program has put a file", state="complete")
        self.has(self.files(1), {**self.links, "conf/local": b"precious"})
        (self.node.current / "conf/local").unlink()
        lab.wait_for(lambda: "reason" not in self.row(self.node), "the warning ends")
        self.has(self.files(1))

    def test_no_link_in_a_release_is_followed(self):
        self.follow({})
        self.publish(self.files(1))
        self.node.follower.terminate()
        self.ends(self.node.follower)
        shutil.rmtree(self.node.current / "conf")
        (self.node.current / "conf").symlink_to(self.own)
        self.reads(self.follow(), "cannot link conf/local")
        self.row(self.node, state="failed")

    def test_nothing_is_deleted_below_a_bind_mount(self):
        mounts.own_mounts()
        self.node = Node(self)
        self.outside["uploads/alias"] = "photo"
        write(self.own, self.outside)
        self.follow({}, "--keep", 1)
        self.publish(self.files(1))
        place = self.node.current.resolve() / "mounted"
        place.mkdir()
        mounts.mount(str(self.own), place, "none", mounts.BIND)
        self.addCleanup(mounts.unmount, place)
        self.publish(self.files(2))
        self.row(self.node, "left over")

    def test_once_refuses_to_leave_out_the_links_of_the_last_follower(self):
        def refuses():
            self.assertIn("repeat all its --link", self.ends(self.follow({}, "--once"), 2))

        self.follow()
        self.publish(self.files(1))
        self.node.follower.end()
        self.origin.publish(files=self.files(2))
        refuses()
        self.has(self.files(1))
        self.ends(self.follow(None, "--once"))
        self.has(self.files(2))
        refuses()
        self.follow({})
        self.publish(self.files(3))
        self.ends(self.follow({}, "--once"))
        self.ends(self.follow(None, "--once"))
        refuses()
        self.ends(self.node.follow("--remove").follower)
        self.ends(self.follow({}, "--once"))
        self.assertTrue((self.node.folder / "releases/.removed").exists())
        self.origin.publish(files=self.files(4))
        for _ in range(2):
            self.ends(self.follow({}, "--once"))

    def test_one_may_lead_to_the_release_of_another_follower(self):
        other, signer = self.node.shared / "weights", Signer("weights", self.signer.seed)

        def refuses(target, words="is in a shared folder"):
            self.assertIn(words, self.ends(self.follow({"a": target}, "--once"), 2))

        refuses(other / "current", "start that follower first")
        self.node.start("follow", signer.channel, other)
        lab.wait_for((other / "releases/.dht-lock").exists, "it has started")
        links = {"model": f"{other}/current/", "one": f"{other}//current/sub/one"}
        self.follow(links)
        self.publish(self.files(1))
        for data in (b"first", b"second"):
            self.origin.publish(*self.WAIT, name="weights", files={"sub/one": data})
            self.assertEqual((self.node.current / "model/sub/one").read_bytes(), data)
            self.assertEqual((self.node.current / "one").read_bytes(), data)
        self.ends(self.follow(links, "--once"))
        write(self.node.shared / "plain", {"current/secret": b"", "releases/.dht-lock": b""})
        for target in (other / "secret", other / "releases/secret", other / "current.env",
                       other / "current/../../secret", (other / "current").resolve(),
                       self.node.current / "version", self.node.shared / "plain/current/secret"):
            with self.subTest(target):
                refuses(target)

    def test_bad_values(self):
        (self.folder / "alias").symlink_to(self.node.shared)
        for value, words in (("uploads", "give NAME=TARGET"), ("../up=/x", "inside the release"),
                             ("up=relative", "absolute path"),
                             (f"up={self.node.folder}/shared/up", "is in a shared folder"),
                             (f"up={self.folder}/alias/up", "is in a shared folder")):
            with self.subTest(value):
                self.assertIn(words, self.ends(self.node.follow("--link", value).follower, 2))
                self.assertFalse(self.node.folder.exists())
        self.origin.publish(files=self.files(1))
        self.assertIn("cannot find the target",
                      self.ends(self.follow({"up": f"{self.own}/missing"}, "--once")))


class Clashes(LinksTest):
    CLASHING = {"conf/local": b"published", "version": b"0"}

    def test_a_new_release_is_refused_before_its_turn(self):
        self.follow()
        self.publish(self.files(1))
        for files, words in ((self.CLASHING, f"{OWN}: leave it out with dht publish --exclude"),
                             (self.files(2, **{"uploads/a": b""}), "link uploads: the release has"),
                             ({"version": b"3"}, "the release has no folder conf"),
                             ({"real/a": b"", "conf": "real"}, "the release has no folder conf")):
            with self.subTest(words):
                said = self.publish(files, "--batch", 1, status=7)
                self.assertRegex(said, f"aborted: {self.node.ip} refuses the release: .*{words}")
                self.assertNotIn("firewall", said)
        self.assertEqual(self.runs(), ["1 mine"])
        self.publish(self.CLASHING, "--batch", 1, "--exclude", "local")
        self.assertEqual(os.readlink(self.node.current / "conf/local"), self.links["conf/local"])

    def test_the_follower_says_that_it_refuses_and_names_all_paths(self):
        self.follow()
        self.origin.publish(files={**self.CLASHING, "uploads/a": b""})
        self.row(self.node, f"{OWN}; nor can it link uploads", state="failed")
        answer = json.loads(self.node.ask(f"/v1/channel/{self.signer.id.hex()}")[1])
        self.assertIs(answer["follower"]["refuses"], True)

    def test_a_refusal_ends_the_wait_only_when_the_others_are_done(self):
        gate = self.folder / "gate"
        other = Node(self).follow("--run", f"until test -e {gate}; do sleep 0.05; done")
        self.row(other)
        self.follow()
        write(self.origin.source, self.CLASHING)
        publisher = self.origin.sign(self.origin.source, "--expect", 2, *self.WAIT)
        self.reads(publisher, OWN)
        gate.touch()
        said = self.ends(publisher, 7)
        self.assertRegex(said, f"1 of 2 machines are not done, .* refuses the release: {OWN}")
        self.assertIn("to wait again after changing that follower's options, run", said)
        self.assertNotIn("firewall", said)

    def test_a_failed_second_release_is_not_reverted_to_a_refused_first_one(self):
        self.follow()
        self.publish(self.CLASHING, status=7)
        said = self.publish(self.files(2, bad=b""), "--batch", 1, status=7)
        self.assertRegex(said, "(?s)has failed in its turn.*It is not reverted, because .*"
                               f"1 machine has release 2: {self.node.ip}.*corrected files")
        self.assertNotRegex(said + self.progress(form="plain").stderr, "--abort|rolled back")
        for words in (("--abort", 2), ("--rollback",)):
            error = self.origin.publish(*words, "--batch", 1, *self.WAIT, status=5)["error"]
            self.assertRegex(error["message"], "has (never )?worked")
        self.publish(self.files(3), "--batch", 1)
        self.has(self.files(3))

    def test_a_second_try_of_that_release_is_no_rollback_and_blames_no_machine(self):
        self.follow()
        self.publish(self.CLASHING, status=7)
        self.publish(self.files(2, bad=b""), "--batch", 1, status=7)
        said = self.ends(self.origin.sign("--continue", 2, "--batch", 1, *self.WAIT), 7)
        self.assertRegex(said, "to continue the rollout, run: .* --continue 3 ")
        self.assertIn("in the release or on the machine", said)

    def test_it_is_refused_again_after_a_rollback_and_after_a_good_release(self):
        self.follow()
        self.publish(self.files(1))
        write(self.origin.shared / "good", self.files(2))
        for between in (("--rollback", "--to", 1), (self.origin.shared / "good",), ()):
            sequence = self.origin.publish(files=self.CLASHING)["sequence"]
            self.row(self.node, OWN, sequence=sequence - 1)
            if between:
                self.origin.publish(*between, *self.WAIT)
        self.assertNotIn("published", self.log.read_text())

    def test_a_held_release_is_refused_for_a_new_option(self):
        self.follow({})
        self.publish(self.files(1))
        self.publish(self.CLASHING, "--batch", 1, "--stop-after", 0)
        self.follow()
        self.row(self.node, OWN, sequence=1)
        result = self.origin.publish("--continue", 2, "--batch", 1, *self.WAIT, status=7)
        self.assertEqual((result["outcome"], result["reason"]),
                         ("incomplete", f"{self.node.ip} refuses the release"))
        self.follow({})
        self.row(self.node, "waits for its turn")
        self.origin.publish("--continue", 2, "--batch", 1, *self.WAIT)

    def test_the_current_release_a_revert_and_a_rollback_keep_their_own(self):
        self.follow({})
        self.publish(self.CLASHING)
        self.follow()
        self.row(self.node, OWN, state="complete")
        self.assertIn(f"warning: {self.node.ip}: {OWN}",
                      self.publish(self.files(2, bad=b""), "--batch", 1, status=7))
        self.assertNotIn("warning", self.publish(self.files(4)))
        said = self.ends(self.origin.sign("--rollback", "--to", 1, "--batch", 1, *self.WAIT))
        self.assertIn(f"warning: {self.node.ip}: {OWN}", said)
        self.has(self.CLASHING, {"uploads": self.links["uploads"]})

    def test_so_does_a_rollback_to_a_release_from_before_this_machine(self):
        write(self.origin.shared / "first", self.CLASHING)
        self.origin.publish(self.origin.shared / "first")
        for version in (2, 3):
            self.origin.publish(files=self.files(version))
        self.ends(self.follow(None, "--once"))
        self.origin.publish("--rollback", "--to", 1)
        self.assertIn(OWN, self.ends(self.follow(None, "--once")))
        self.assertEqual(self.runs(), ["3 mine", "4 published"])


if __name__ == "__main__":
    lab.main()
