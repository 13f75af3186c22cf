# SPDX-License-Identifier: BSD-2-Clause
"""Each person and job signs with their own key, which the channel's owner can revoke."""
import json
import shutil

import lab
import seeded
from batches import BatchTest
from channels import Node, Signer, contents, write
from machines import NEAR


class SignersTest(BatchTest):
    def setUp(self):
        super().setUp()
        self.people = {name: Signer(name) for name in ("ci", "oncall", "intern")}
        for name, person in self.people.items():
            person.save(self.folder / f"{name}.key")
        self.list = self.folder / "signers"
        self.path = f"/v1/channel/{self.signer.id.hex()}"
        self.history_path = f"/v1/releases/{self.signer.id.hex()}"

    def start_as(self, name, *arguments, files=None, on=None):
        node = on or self.origin
        if files:
            write(node.source, files)
        key = self.key if name == "owner" else self.folder / f"{name}.key"
        return node.start("publish", self.channel, *([node.source] if files else []),
                          "--signing-key", key, *arguments)

    def run_as(self, name, *arguments, status=0, **more):
        """Returns the messages."""
        return self.ends(self.start_as(name, *self.WAIT, *arguments, **more), status)

    def name_signers(self, *names, options=(), **more):
        self.list.write_text("".join(f"{self.people[name].channel}\n" for name in names))
        return self.run_as("owner", "--signers", self.list, *options, **more)

    def list_signers(self, form):
        return lab.dht("-S", self.server.address, "-o", form, "releases", "--neighbours", NEAR,
                       "--signers", self.channel)

    def listed(self, form="plain"):
        return self.list_signers(form).stdout

    def story(self):
        return [(row["sequence"], row["kind"], row["by"], row.get("label"))
                for row in reversed(self.releases())]

    def forge(self, name, term, sequence, listed):
        """A record that this person signs without dht publish."""
        person = self.people[name]
        return person.record(sequence, listed, channel_id=self.signer.id,
                             grant=self.signer.grant(term, person))

    def hand(self, node, record):
        """Returns the status."""
        node.ask(self.history_path, f"0\n{record.hex()}\n".encode())
        return node.ask(self.path, self.signer.message(record, knowsSigners=True))[0]


class Signing(SignersTest):
    def test_signers_publish_hold_continue_abort_and_roll_back(self):
        nodes, runner = self.fleet(2), Node(self)
        said = self.name_signers("ci", "oncall")
        self.assertRegex(said, "adding the signer ci\n.*adding the signer oncall\n")
        self.assertEqual(self.rows(), [])
        self.assertEqual(sorted(self.listed().split()),
                         [self.people[name].channel for name in ("ci", "oncall")])
        self.assertIn({"name": "ci", "key": self.people["ci"].public.hex()},
                      json.loads(self.listed("json"))["signers"])
        self.origin.switch_off()
        more = {"on": runner}
        self.run_as("ci", "--label", "v2", files=self.second, **more)
        self.run_as("ci", "--label", "v3", "--batch", 1, "--stop-after", 1, files={"a": b"3"},
                    **more)
        self.run_as("oncall", "--continue", "v3", "--batch", 1, **more)
        self.run_as("ci", "--batch", 1, "--stop-after", 1, files={"a": b"4"}, **more)
        self.run_as("oncall", "--abort", 10003, **more)
        self.run_as("oncall", "--rollback", "--to", "v2", "--batch", 1, **more)
        self.have(nodes, self.second)
        self.assertEqual(self.story(), [
            (1, "release", "owner", None), (10000, "signers", "owner", None),
            (10001, "release", "ci", "v2"), (10002, "release", "oncall", "v3"),
            (10003, "release", "ci", None), (10004, "revert", "oncall", "v3"),
            (10005, "rollback", "oncall", "v2")])
        self.assertRegex(self.releases("table"), r"KIND +BY +LABEL\n +10005 .* rollback +oncall")
        self.assertEqual({len(row.split()) for row in self.releases("plain").splitlines()}, {4})
        self.assertIn("release 10001, signed by ci",
                      next(line for line in nodes[0].follower.stdout if "10001" in line))

    def test_a_bad_release_of_a_signer_is_reverted(self):
        nodes = self.fleet(3)
        self.name_signers("ci")
        self.run_as("ci", "--batch", 1, files={"bad-2": b""}, status=7)
        self.settled(nodes, self.first)
        self.assertEqual(len(self.started(10001)), 2)

    def test_only_the_key_of_a_release_labels_it(self):
        self.fleet(1)
        self.name_signers("ci", "oncall")
        self.run_as("ci", files=self.second)
        self.assertIn("only ci can label", self.run_as("oncall", "--label", "x", files=self.second))
        self.run_as("ci", "--label", "v2", files=self.second)
        self.run_as("ci", "--label", "v3", "--batch", 1, "--stop-after", 0, files={"a": b"3"})
        self.assertIn("keeps its label v3",
                      self.run_as("oncall", "--label", "x", files={"a": b"3"}))
        self.assertEqual([row[3] for row in self.story()], [None, None, "v2", "v3"])

    def test_other_keys_are_refused(self):
        self.fleet(1)
        self.assertIn("has no signers", self.run_as("ci", files=self.second, status=4))
        self.assertIn("has no signers", self.list_signers("table").stderr)
        self.name_signers("ci")
        self.assertIn("not among the signers", self.run_as("intern", files=self.second, status=4))
        self.assertIn("only the channel's own key",
                      self.run_as("ci", "--signers", self.list, status=4))
        self.assertEqual(len(self.story()), 2)

    def test_a_signer_who_passes_the_short_name_is_told_the_full_one(self):
        self.fleet(1)
        self.name_signers("ci")
        for command in (["--rollback"], ["--rollback", "--to", 1], ["--continue", 1],
                        ["--abort", 1]):
            said = self.ends(self.origin.start("publish", "model", *command, *self.WAIT,
                                               "--signing-key", self.folder / "ci.key"), 5)
            self.assertIn(f"{self.channel}, pass that full name", said)
        self.assertEqual(len(self.story()), 2)

    def test_the_grants_outlive_the_machines_that_got_them(self):
        old, = self.fleet(1)
        self.name_signers("ci")
        self.origin.switch_off()
        self.row(self.reboot(old), state="complete")
        new = self.follow(Node(self))
        lab.wait_for(lambda: new.ask(self.history_path, b"0 signers\n")[1].count("\n") == 1 and
                     new.sequence() == 10000, "the new machine has the grant")
        old.switch_off()
        self.run_as("ci", "--ignore", old.ip, "--ignore", self.origin.ip, files=self.second,
                    on=Node(self))
        self.have([new], self.second)

    def test_the_last_numbers_of_a_term(self):
        node, = self.fleet(1)
        self.name_signers("ci")
        self.assertEqual(self.hand(node, self.forge("ci", 1, 19997, self.releases()[0]["list"])),
                         200)
        self.assertIn("used up", self.run_as("ci", "--batch", 1, files=self.second, status=1))
        self.assertIn("have 1 release numbers left", self.run_as("ci", files=self.second))
        self.run_as("owner", files={"a": b"3"})
        for name in ("ci", "owner"):
            self.assertIn("used up", self.run_as(name, files={"a": b"4"}, status=1))
        self.name_signers("ci")
        self.run_as("ci", files={"a": b"4"})
        node.reaches(20001)

    def test_a_channel_without_signers_passes_a_multiple_of_ten_thousand(self):
        node, = self.fleet(1)
        listed = self.releases()[0]["list"]
        for number in (9999, 19999):
            node.ask(self.path, self.signer.message(self.signer.record(number, listed)))
            self.run_as("owner", files={"a": str(number).encode()})
            node.reaches(number + 1)
            self.assertEqual(self.story()[-1][1:3], ("release", "owner"))

    def test_a_rollback_with_the_first_number_of_a_term_is_no_change_of_signers(self):
        node, = self.fleet(1)
        listed = self.releases()[0]["list"]
        node.ask(self.path, self.signer.message(self.signer.record(9998, listed)))
        node.reaches(9998)
        self.run_as("owner", "--wait", "1ms", files={"bad": b""}, status=7)
        self.row(node, state="failed", sequence=9999)
        self.run_as("owner", "--rollback", "--to", 9998)
        self.assertEqual(self.story()[-1][:2], (10000, "rollback"))

    def test_the_last_term_has_no_signers(self):
        node, = self.fleet(1)
        listed = self.releases()[0]["list"]
        node.ask(self.path, self.signer.message(self.signer.record(16_759_999, listed)))
        self.name_signers("ci")
        self.assertIn("no numbers left", self.name_signers("oncall", status=1))
        self.name_signers()
        self.run_as("ci", files=self.second, status=4)


class Removing(SignersTest):
    def test_a_removed_key_is_out_also_after_a_restart(self):
        up, off = nodes = self.fleet(2)
        self.name_signers("ci", "oncall")
        self.run_as("ci", "--label", "v2", files=self.second)
        off.switch_off()
        said = self.name_signers("oncall", options=("--ignore", "unreachable"))
        self.assertRegex(said, "removing the signer ci\n(.*\n)*.*1 of the followers are unreach")
        self.run_as("ci", files={"a": b"3"}, status=4)
        self.row(self.follow(off.serve()), state="complete")
        self.run_as("owner", "--continue", 20000, "--expect", 2)
        story, first = self.story(), self.releases()[-1]["list"]
        self.assertEqual(story[2], (10001, "release", "ci", "v2"))
        self.reboot(up)
        for node in nodes:
            for number, status in ((10001, 200), (19999, 200), (20000, 400), (20001, 400)):
                self.assertEqual(self.hand(node, self.forge("ci", 1, number, first)), status)
        self.run_as("owner", "--continue", 20000, "--expect", 2)
        self.assertEqual([self.runs(node) for node in nodes], [["10001 start", "10001 end"]] * 2)
        self.assertEqual(self.story(), story)
        self.assertIn("--rollback --to 10000 ", self.run_as("oncall", "--rollback", status=2))
        self.run_as("oncall", "--rollback", "--to", 1)
        self.run_as("oncall", "--rollback", "--to", "v2")
        self.have(nodes, self.second)

    def test_a_removal_takes_back_a_release_and_a_hold(self):
        nodes = self.fleet(2)
        self.name_signers("ci")
        self.run_as("ci", files=self.second)
        self.run_as("ci", "--batch", 1, "--stop-after", 1, files={"a": b"3"})
        self.assertIn("add --rollback --to 10001", self.name_signers(status=2))
        self.assertIn("needs --to", self.name_signers(options=("--rollback",), status=2))
        self.name_signers(options=("--rollback", "--to", 1))
        self.assertIn("--rollback needs --to", self.run_as("owner", "--rollback", status=2))
        self.have(nodes, self.first)
        self.assertEqual(self.listed(), "")

    def test_a_removal_stops_the_rollout_of_the_removed_key(self):
        nodes = self.fleet(2)
        self.name_signers("ci")
        first = self.releases()[0]["list"]
        self.hold(10001).touch()
        job = self.start_as("ci", "--batch", 1, *self.WAIT, files=self.second, on=Node(self))
        self.in_turn(nodes, 10001)
        self.list.write_text("")
        self.ends(self.start_as("owner", "--signers", self.list, "--list", first))
        self.hold(10001).unlink()
        self.assertIn("overtaken", self.ends(job, 1))
        self.settled(nodes, self.first)
        self.assertEqual(len(self.started(10001)), 1)

    def test_a_silent_machine_holds_up_only_a_change_that_may_be_too_low(self):
        self.fleet(1)
        self.name_signers("ci", "oncall")
        for number, status in ((16384, 0), (32768, 6)):
            run = lab.dht("-S", self.server.address, "put", self.signer.key(0),
                          self.signer.key(number), "--ip", lab.address(), "--port", 8480)
            self.assertEqual(run.returncode, 0, run.stderr)
            self.name_signers("ci", status=status)
        self.name_signers(options=("--ignore", "unreachable"))

    def test_the_owner_hears_of_another_list_for_the_same_term(self):
        node, = self.fleet(1)
        listed = self.releases()[0]["list"]
        lines = (self.signer.record(10000, listed, bytes.fromhex(listed)),
                 self.signer.grant(1, self.people["intern"]))
        node.ask(self.history_path, "".join(["0\n", *(f"{one.hex()}\n" for one in lines)]).encode())
        self.assertIn("report other signers", self.name_signers("ci", status=1))
        self.name_signers("ci")
        self.assertEqual(self.listed().split(), [self.people["ci"].channel])

    def test_a_follower_without_dht_share_hears_of_a_change(self):
        self.fleet(1)
        self.name_signers("ci")
        alone = Node(self, serves=False).follow()
        alone.reaches(10000)
        self.name_signers("oncall")
        self.run_as("oncall", files=self.second)
        alone.reaches(20001)


class Files(SignersTest):
    def test_a_full_list_and_a_full_history(self):
        node, = self.fleet(1)
        self.people = {f"{n:031}": Signer(f"{n:031}") for n in range(32)}
        self.name_signers(*self.people)
        name, person = list(self.people.items())[-1]
        person.save(self.folder / f"{name}.key")
        listed = self.releases()[0]["list"]
        for number in range(10001, 10101):
            label = person.label(number, listed, f"v{number:063}", self.signer.id)
            node.ask(self.path, self.signer.message(self.forge(name, 1, number, listed),
                                                    labels=[label], knowsSigners=True))
        self.name_signers(*self.people)
        self.origin.switch_off()
        self.reboot(node)
        self.assertEqual([(row[2], row[3]) for row in self.story()[:-1]],
                         [(name, f"v{number:063}") for number in range(10002, 10101)])
        self.assertEqual(len(self.listed().split()), 32)

    def test_the_form_of_the_list(self):
        self.fleet(1)
        ci, oncall = self.people["ci"].channel, self.people["oncall"].channel
        key = ci.partition("@")[2]
        many = [Signer(f"p{n}").channel for n in range(33)]
        for lines, words in (([ci, "oncall"], "line 2 .* is not NAME@KEY"),
                             (["", "#", ci[:-1]], "line 3 .* is not NAME@KEY"),
                             ([f"{ci} {oncall}"], "line 1 .* is not NAME@KEY"),
                             ([f"\0{ci}"], "line 1 .* is not text"),
                             ([f"Owner@{key}"], "line 1 .* is 'owner'"),
                             ([f"{'x' * 32}@{key}"], "line 1 .* too long"),
                             ([self.channel], "line 1 .* own key"),
                             ([ci, f"again@{key}"], "line 2 .* repeats a key"),
                             (many, "line 33 .* too many")):
            self.list.write_text("\n".join(lines))
            self.assertRegex(self.run_as("owner", "--signers", self.list, status=2), words)
        for path in (self.folder, self.folder / "missing"):
            self.assertIn("cannot read", self.run_as("owner", "--signers", path, status=1))
        self.assertEqual(len(self.story()), 1)
        self.list.write_bytes(f"#{'x' * 5000}\r\n\r\n {ci} # a job\r\n{oncall}".encode())
        for option in (["--batch", 1], ["--label", "x"], ["--first"], ["--abort", 1], ["folder"]):
            self.run_as("owner", "--signers", self.list, *option, status=2)
        self.run_as("owner", "--signers", self.list)
        self.assertEqual(sorted(self.listed().split()), [ci, oncall])

    def test_a_list_as_editors_save_it(self):
        self.fleet(1)
        lines = [self.people[name].channel for name in ("ci", "oncall")]
        self.list.write_bytes(b"".join(f"{line}\r\n".encode("utf-8-sig") for line in lines))
        self.run_as("owner", "--signers", self.list)
        text = "".join(f"{line}\n" for line in ("# the team", *lines))
        for saved, cause in ((text.replace("\n", "\r").encode(), "CR alone"),
                             (text.encode("utf-16"), "UTF-16"),
                             (text.encode("utf-16-le"), "UTF-16")):
            self.list.write_bytes(saved)
            self.assertIn(cause, self.run_as("owner", "--signers", self.list, status=2))
        self.assertEqual(sorted(self.listed().split()), lines)

    def test_a_channel_needs_a_release_first(self):
        self.assertIn("publish one first", self.name_signers("ci", status=5))

    def test_print_key(self):
        def run(name, *more):
            return lab.dht("publish", name, "--print-key", "--signing-key", self.folder / "new",
                           *more)
        for name, *more in (["owner"], ["x" * 32], [self.channel], ["ann", "folder"]):
            self.assertEqual(run(name, *more).returncode, 2, name)
        self.assertIn("needs a name for you", lab.dht("publish", "--print-key").stderr)
        self.assertFalse((self.folder / "new").exists())
        line = run("ann").stdout.strip()
        seed = bytes.fromhex((self.folder / "new").read_text().split()[1])
        self.assertEqual(line, Signer("ann", seed).channel)
        self.assertEqual(json.loads(run("ann", "-o", "json").stdout), {"signer": line})


class Versions(SignersTest):
    def test_the_first_signer_waits_for_a_follower_that_is_off(self):
        _, off = self.fleet(2)
        off.switch_off()
        self.assertIn(f"{off.ip} does not say", self.name_signers("ci", status=1))
        self.name_signers("ci", options=("--ignore", off.ip))

    def test_an_older_program_is_told_that_it_cannot_read_the_answer(self):
        node, = self.fleet(1)
        old = json.dumps({"channel": self.channel}).encode()
        self.name_signers("ci")
        self.assertEqual(node.ask(self.path, old)[0], 200)
        self.run_as("ci", files=self.second)
        self.assertEqual([node.ask(self.path, body)[0] for body in (old, None)], [409, 200])
        self.name_signers()
        self.assertEqual(node.ask(self.path, old)[0], 200)


class Seeded(SignersTest):
    """tests/signers has many more seeds, without the programs."""

    def back_to_first(self):
        """The history has only 100 releases, so a long run goes back to an earlier rollback."""
        return "--rollback", "--to", min(row["sequence"] for row in self.releases()
                                         if row["list"] == self.first_list)

    def change(self):
        self.signers = self.draw.sample(sorted(self.people), self.draw.randrange(3))
        back = self.back_to_first() if self.is_held else ()
        self.name_signers(*self.signers, options=(*back, *self.ignored()))
        self.removed += [(name, self.term) for name in self.granted]
        self.term, self.granted = self.term + 1, self.signers
        self.files, self.is_held = self.first if back else self.files, False

    def release(self, *options):
        name, files = self.draw.choice(["owner", *self.people]), {"a": seeded.data(8)}
        may_sign = name in ("owner", *self.signers)
        self.run_as(name, *options, *self.ignored(), files=files, status=0 if may_sign else 4)
        if may_sign:
            self.files, self.is_held = self.files if options else files, bool(options)

    def hold_release(self):
        self.release("--batch", 1, "--stop-after", 0)

    def roll_back(self):
        self.run_as(self.draw.choice(self.signers or ["owner"]), *self.back_to_first(),
                    *self.ignored())
        self.files, self.is_held = self.first, False

    def start_again(self, node):
        """Waits for the follower's report, without which a first signer is refused."""
        self.follow(node.serve())
        if self.is_held:
            self.row(node, "waits for its turn")
        else:
            self.row(node, state="complete")

    def switch(self):
        """Restarts a machine, and may leave it off."""
        if self.off:
            self.start_again(self.off)
        node = self.draw.choice([node for node in self.nodes if node != self.off])
        self.off = None
        node.switch_off()
        if self.draw.randrange(2):
            self.off = node
        else:
            self.start_again(node)

    def ignored(self):
        return ("--ignore", self.off.ip) if self.off else ()

    def test_only_listed_keys_decide_what_the_machines_run(self):
        self.draw, self.nodes, self.off = seeded.fork(), self.fleet(2), None
        self.signers, self.granted, self.removed, self.term = [], [], [], 0
        self.files, self.is_held = self.first, False
        self.origin.publish(*self.WAIT, files={"forged": b""})
        shutil.copytree(self.origin.source, self.origin.shared / "forged")
        forged, self.first_list = (row["list"] for row in self.releases())
        self.origin.publish("--rollback", *self.WAIT)
        steps = [self.change, self.release, self.hold_release, self.roll_back, self.switch]
        for step in self.draw.choices(steps, (3, 4, 1, 1, 2), k=lab.size(20, 200)):
            step()
            up = [node for node in self.nodes if node != self.off]
            if step == self.switch:
                continue
            for node in up:
                for name, term in self.removed[-3:]:
                    number = term * 10000 + self.draw.choice((1, 2, 9999, 10001))
                    self.hand(node, self.forge(name, term, number, forged))
            if not self.is_held:
                self.run_as("owner", "--continue", self.releases()[0]["sequence"], *self.ignored())
                self.have(up, self.files)
            self.assertEqual([node.ip for node in up if "forged" in contents(node.current)], [])
        rows = self.releases()
        has_dropped_it = len(rows) == 100 and rows[-1]["sequence"] > 2
        self.assertEqual([row["sequence"] for row in rows if row["list"] == forged],
                         [] if has_dropped_it else [2])


lab.main()
