# SPDX-License-Identifier: BSD-2-Clause
"""Followers and publishers go on from the folders that each release has left: see README.md."""
import json
import os
import struct

import faulty
import lab
import samples
from batches import BatchTest
from channels import Node, Signer, contents
from samples import release
from updating import ACCESS_ACL, mode


def named_users(path):
    """The users in a file's ACL."""
    acl = os.getxattr(path, ACCESS_ACL) if ACCESS_ACL in os.listxattr(path) else bytes(4)
    return [user for tag, _, user in struct.iter_unpack("<HHI", acl[4:]) if tag == 2]


class Channels(BatchTest):
    """Each case has a server of its own, because all samples have the same channel."""

    def setUp(self):
        place = faulty.Faulty("off")
        self.addCleanup(place.end)
        self.server = place.start()
        # --wait would doubt a server that has just started, because the channel is older.
        place.control.boot_ms = 3600 * 1000
        super().setUp()
        self.signer = Signer(seed=samples.SIGNING_SEED)
        self.channel, self.key = self.signer.channel, self.signer.save(self.key)

    def machine(self, sample, **settings):
        node = Node(self, serves=False)
        node.settings.update(settings)
        sample.unpack(node.home)
        return node.serve()

    def is_at(self, node, sequence, files):
        self.row(node, state="complete", sequence=sequence)
        self.assertEqual(contents(node.current), files)

    def has_history(self, node, sample):
        lister = node.start("-o", "json", "releases", self.channel)
        rows = json.loads(lister.communicate(timeout=lab.PATIENCE)[0])["releases"]
        expected = ([(2, "v2"), (1, "v1")] if sample.version >= (1, 0) else
                    [(2, None), (1, None)] if sample.version >= (0, 6) else [(2, None)])
        self.assertEqual([(row["sequence"], row.get("label")) for row in rows], expected)

    @samples.each("follower")
    def test_a_follower_rolls_back_and_gets_a_new_release(self, sample):
        node = self.follow(self.machine(sample))
        self.is_at(node, 2, release(2))
        self.has_history(node, sample)
        # No other machine has the files of release 1.
        self.origin.publish("--rollback", *self.WAIT)
        self.is_at(node, 3, release(1))
        self.origin.publish(*self.WAIT, files=release(4))
        self.is_at(node, 4, release(4))
        self.assertEqual(self.runs(node), ["3 start", "3 end", "4 start", "4 end"])

    @samples.each("publisher")
    def test_a_publisher_serves_its_release_and_makes_the_next(self, sample):
        publisher, node = self.machine(sample), Node(self).follow()
        self.is_at(node, 2, release(2))
        self.has_history(publisher, sample)
        if sample.version >= (1, 4):
            _, text = publisher.ask(f"/v1/channel/{self.signer.id.hex()}")
            self.assertEqual(json.loads(text)["peers"], ["127.63.0.3:8480"])
        self.assertEqual(publisher.publish(publisher.source, *self.WAIT)["sequence"], 2,
                         "the same files are no new release")
        (publisher.source / "sub/own").write_bytes(release(3)["sub/own"])
        publisher.publish(publisher.source, *self.WAIT)
        self.is_at(node, 3, release(3))
        publisher.publish("--rollback", *self.WAIT)
        self.is_at(node, 4, release(2))

    @samples.each("follower-signers", since=(1, 5))
    def test_a_follower_knows_the_signers_and_what_a_removed_one_released(self, sample):
        def publish(name, *arguments, status=0):
            key = Signer(name, samples.SIGNER_SEEDS[name]).save(self.folder / "signer.key")
            return self.ends(self.origin.start("publish", self.channel, "--signing-key", key,
                                               *arguments, *self.WAIT), status)

        node = self.follow(self.machine(sample))
        self.is_at(node, 20001, release(3))
        self.assertEqual(
            [(row["sequence"], row["by"], row.get("label")) for row in self.releases()],
            [(20001, "ci", "v3"), (20000, "owner", "v2"), (10001, "ann", "v2"),
             (10000, "owner", "v1"), (1, "owner", "v1")])
        # No other machine has the grants, or the files of v2.
        self.assertIn("not among the signers",
                      publish("ann", "--rollback", "--to", 10001, status=4))
        publish("ci", "--rollback", "--to", 10001)
        self.is_at(node, 20002, release(2))

    @samples.each("follower-waiting")
    def test_a_follower_keeps_what_had_arrived(self, sample):
        (self.origin.shared / "late").write_bytes(samples.LATE["late"])
        node = self.follow(self.machine(sample))
        self.is_at(node, 2, {**release(2), **samples.LATE})
        self.assertEqual((node.releases(), self.runs(node)), ([1, 2], ["2 start", "2 end"]))
        state = json.loads((node.folder / "releases/.channel").read_text())
        self.assertEqual(len(state["worked"]), 2, "release 1 is known to have worked")

    @samples.each("follower-crashed")
    def test_a_release_that_was_overtaken_leaves_nothing(self, sample):
        node = self.machine(sample)
        # dht share may announce its channels after its files.
        lab.wait_for(lambda: self.announced(self.signer.key(0)), "the channel is announced")
        self.assertEqual(self.origin.publish(files=release(3))["sequence"], 3)
        self.is_at(self.follow(node), 3, release(3))
        lab.wait_for(lambda: not list(node.folder.glob("releases/.2-*")), "release 2 is deleted")
        self.assertEqual(node.releases(), [1, 3])

    @samples.each("follower-repaired")
    def test_a_release_that_was_repaired_is_deleted_whole(self, sample):
        node = self.follow(self.machine(sample))
        self.row(node, state="complete", sequence=1)
        for number in 2, 3:
            self.origin.publish(*self.WAIT, files=release(number))
        self.is_at(node, 3, release(3))
        lab.wait_for(lambda: not list(node.folder.glob("releases/.1-*")), "release 1 is deleted")
        self.assertEqual(node.releases(), [2, 3])

    @samples.each("follower-turn")
    def test_a_follower_goes_back_if_its_turn_fails(self, sample):
        self.fails(2).touch()
        node = self.follow(self.machine(sample))
        lab.wait_for(lambda: "1 end" in self.runs(node), "the command runs for release 1")
        self.assertEqual((self.runs(node), contents(node.current)),
                         (["2 start", "1 start", "1 end"], release(1)))

    @samples.each("rollback")
    def test_an_unfinished_rollback_is_repeated(self, sample):
        node = self.follow(self.machine(sample))
        self.row(node)
        again = ("--rollback",)
        if sample.version < (0, 8):
            # Its record does not say that it is a rollback, so that must not be undone by mistake.
            refusal = self.origin.publish(*again, "--batch", 1, *self.WAIT, status=2)
            self.assertIn("ambiguous", refusal["error"]["message"])
            again = ("--continue", 3)
        self.origin.publish(*again, "--batch", 1, *self.WAIT)
        self.is_at(node, 3, release(1))
        self.assertEqual(self.runs(node), ["3 start", "3 end"])

    @samples.each("follower-private")
    def test_private_files_stay_private_and_are_passed_on(self, sample):
        key = self.folder / "share.key"
        key.touch(0o600)
        key.write_text(samples.SHARE_KEY.hex())
        self.origin.switch_off()
        node = self.machine(sample, key_file=str(key)).follow("--key-file", key)
        newcomer = Node(self, serves=False).follow("--key-file", key)
        lab.wait_for(newcomer.current.exists, "the newcomer has the release")
        for one in node, newcomer:
            self.assertEqual(contents(one.current), samples.PRIVATE)
            for name in samples.PRIVATE_MODES:
                self.assertEqual(mode(one.current / name) & 0o007, 0, name)

    def test_the_user_that_0_6_0_has_let_read_private_files_loses_that_right(self):
        if os.geteuid() != 0:
            self.skipTest("it needs root, to give the shared folder to that user")
        sample, = (one for one in samples.load("follower-private") if one.release == "0.6.0")
        node = self.machine(sample)
        os.chown(node.shared, samples.OWNER, -1)
        self.assertEqual(named_users(node.current / "closed"), [samples.OWNER])
        self.is_at(node.follow(), 1, samples.PRIVATE)
        lab.wait_for(lambda: not named_users(node.current / "closed"), "the ACL is gone")


lab.main()
