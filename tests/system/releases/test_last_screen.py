# SPDX-License-Identifier: BSD-2-Clause
"""A dht publish that fails ends with the cause, the fleet's state and the next command.

The publisher runs on a terminal. With DHT_SCREENS=FOLDER, each last screen is saved there."""
import contextlib
import fcntl
import os
import pathlib
import pty
import re
import shlex
import signal
import struct
import termios

import lab
import testbed
from batches import BatchTest
from channels import Node, write

ROWS, COLUMNS, CLEAR = 24, 80, "\033[H\033[J"
SHORT = ("--wait", "1s")  # for a fleet that is in its last state already
AGAIN = "then run the same command again$"


class Terminal:
    def __init__(self, test, *arguments):
        self.ours, theirs = pty.openpty()
        test.addCleanup(os.close, self.ours)
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", ROWS, COLUMNS, 0, 0))
        self.process, self.text = test.origin.sign(*arguments, stdout=theirs, stderr=theirs), ""
        os.close(theirs)

    def read_until(self, is_enough):
        while not is_enough(self.text):
            self.text += os.read(self.ours, 4096).decode()

    def last_rows(self):
        """A row that is wrapped has no line end."""
        with contextlib.suppress(OSError):
            self.read_until(lambda _: False)
        text = re.sub(r"\033\[\d*m|\r", "", self.text.rpartition(CLEAR)[2])
        return re.findall(f".{{1,{COLUMNS}}}\n?", text)[1 - ROWS:]


class LastScreen(BatchTest):
    def publish(self, files, *options):
        write(self.origin.source, files)
        return Terminal(self, self.origin.source, *options)

    def shows(self, terminal, *patterns, status=7):
        """The last screen must have these, in this order. Returns it."""
        screen = "".join(terminal.last_rows())
        if folder := os.environ.get("DHT_SCREENS"):
            pathlib.Path(folder, self.id().rpartition(".")[2]).write_text(screen)
        self.assertEqual(terminal.process.wait(), status, screen)
        self.assertRegex(screen, "(?s)" + ".*".join(patterns))
        return screen

    def follow_advice(self, screen, purpose):
        """Runs the command that the screen names, with enough time."""
        words = shlex.split(re.search(f"{purpose}.*, run: dht (.*)", screen)[1])
        return self.ends(self.origin.start(*words, *self.WAIT))

    def test_a_failed_check_in_a_long_table(self):
        nodes = self.fleet(7)
        screen = self.shows(self.publish({"bad": b""}, "--batch", 2, *self.WAIT),
                            "release 2 aborted: .* status 1: /.*/bad",
                            "are back on the files of release 1: no further rollback", AGAIN)
        self.assertIn(f"{self.in_order(nodes)[0].ip} has failed in its turn", screen)
        self.assertNotIn("is not done: waiting: it has the files", screen)
        self.assertNotIn("firewall", screen)

    def test_a_failed_check_without_batches(self):
        self.key = self.signer.save(self.folder / "the team's $key")
        nodes = self.fleet(2)
        self.origin.publish(files={"bad": b""})
        for node in nodes:
            self.row(node, state="failed")
        result = self.origin.publish(self.origin.source, *SHORT, status=7)
        self.assertEqual((result["outcome"], result["failing"]), ("incomplete", 2))
        self.follow_advice(self.shows(Terminal(self, self.origin.source, *SHORT),
                             r"timed out after 1s \(--wait\): 2 of 2 machines are not done",
                             "2 machines have release 2", "--rollback --to 1"), "to roll back")
        self.have(nodes, self.first)

    def test_waiting_again_does_not_undo_a_rollback(self):
        nodes = self.fleet(1)
        self.origin.publish(*self.WAIT, files=self.second)
        self.hold(3).touch()
        screen = self.shows(Terminal(self, "--rollback", *SHORT), "release 3 stays published")
        self.hold(3).unlink()
        self.follow_advice(screen, "to wait again")
        self.have(nodes, self.first)

    def test_an_unreachable_machine(self):
        node = self.fleet(3)[0]
        node.switch_off()
        self.shows(self.publish(self.second, "--batch", 1, *SHORT),
                   f"timed out .*: {node.ip} is unreachable", "no machine has switched",
                   "--ignore unreachable", AGAIN)

    def test_a_stopped_follower(self):
        node = self.fleet(2)[0]
        self.stop(node)
        self.row(node, state="interrupted")
        self.shows(self.publish(self.second, "--batch", 1, *SHORT),
                   f"{node.ip} has no running follower", "systemctl start dht-follow@", AGAIN)

    def test_too_few_followers(self):
        self.fleet(2)
        self.shows(self.publish(self.second, "--batch", 1, "--expect", 3, *SHORT),
                   "aborted: .* 2 of 3 expected", "lower --expect", AGAIN)

    def test_a_command_that_hangs(self):
        publisher, canary = self.held(self.fleet(2))
        publisher.kill()
        terminal = Terminal(self, self.origin.source, "--batch", 1, *SHORT)
        terminal.read_until(lambda text: "Rolling back" in text)
        self.hold(2).unlink()
        self.shows(terminal, f"the hook was still running on {canary.ip}", "longer --wait")

    def in_a_turn(self, nodes):
        self.hold(2).touch()
        terminal = self.publish(self.second, "--batch", 1, *self.WAIT)
        terminal.read_until(lambda _: self.started(2))
        return terminal, self.in_order(nodes)[0]

    def test_a_machine_that_dies_in_its_turn(self):
        terminal, canary = self.in_a_turn(self.fleet(3))
        canary.switch_off()
        self.shows(terminal, f"{canary.ip} has failed in its turn: it has stopped answering",
                   "1 machine is not back", "dht progress model")

    def test_a_cancelled_job(self):
        nodes = self.fleet(2)
        terminal, _ = self.in_a_turn(nodes)
        terminal.process.terminate()
        screen = self.shows(terminal, "interrupted", "to continue", status=-signal.SIGTERM)
        self.hold(2).unlink()
        for _ in range(2):
            self.follow_advice(screen, "to roll back")
            self.have(nodes, self.first)

    def test_another_publisher(self):
        terminal, _ = self.in_a_turn(self.fleet(2))
        Node(self).publish(files={"a": b"3"})
        self.shows(terminal, "release 3 has overtaken", "dht progress model$", status=1)

    def test_a_rollback_that_fails(self):
        nodes = self.fleet(3)
        self.origin.publish(*self.WAIT, files=self.second)
        self.fails(3).touch()
        for _ in range(2):  # the first repeat takes a new number, and the next one does not
            self.reads(self.origin.sign("--rollback", "--batch", 1, *self.WAIT), "hook fails")
        screen = self.shows(Terminal(self, "--rollback", "--batch", 1, *SHORT),
                            "rollback .* has stopped: timed out .* keeps failing",
                            "1 machine has release 3", "2 machines have release 2",
                            "to finish the rollback, run: dht publish model --continue 4")
        self.assertNotIn("--abort", screen)
        self.assertRegex(self.progress(form="plain").stderr, "to cancel .* --rollback --to 2 ")
        self.assertIn("cancels the rollback from release 2",
                      self.follow_advice(screen, "to cancel"))
        self.have(nodes, self.second)

    def test_a_rollback_without_batches_that_fails(self):
        nodes = self.fleet(1)
        self.origin.publish(*self.WAIT, files=self.second)
        self.fails(3).touch()
        self.origin.publish("--rollback")
        self.row(nodes[0], state="failed")
        self.follow_advice(self.shows(Terminal(self, "--continue", 3, *SHORT)), "to cancel")
        self.have(nodes, self.second)

    def test_an_abort_that_cannot_finish(self):
        nodes = self.fleet(2)
        self.stop_after(1, self.second)
        self.fails(3).touch()
        self.origin.publish("--abort", 2)
        self.row(self.in_order(nodes)[0], state="failed")
        screen = self.shows(Terminal(self, "--abort", 2, *SHORT), "to wait again.* --abort 2 ")
        self.assertNotIn("--continue", screen)
        self.follow_advice(screen, "to cancel")
        self.have(nodes, self.second)

    def test_a_hold_that_cannot_be_reached(self):
        nodes = self.fleet(1)
        screen = self.shows(self.publish(self.second, "--batch", 1, "--stop-after", 0, "--expect",
                                         2, *SHORT), "is not held yet", "to try again")
        self.follow(Node(self))
        self.follow_advice(screen, "to roll back")
        self.have(nodes, self.first)

    def test_a_success_prints_the_command_that_undoes_it(self):
        nodes = self.fleet(2)
        screen = self.shows(self.publish(self.second, "--batch", 1, *self.WAIT),
                            "to undo this release, run: dht publish model --rollback --to 1 "
                            "--batch 1 --wait 2m", status=0)
        for _ in range(2):
            self.assertNotIn("to undo", self.follow_advice(screen, "to undo"))
            self.have(nodes, self.first)
        write(self.origin.source, {"a": b"4"})
        self.assertRegex(self.ends(self.origin.sign(self.origin.source)),
                         "to undo .* --rollback --to 3 --signing-key")

    def test_a_rollback_after_a_revert(self):
        self.fleet(1)
        self.origin.publish("--batch", 1, *self.WAIT, files={"bad": b""}, status=7)
        error = self.origin.publish("--rollback", status=5)["error"]
        self.assertEqual(error["code"], "noRelease")
        self.assertIn("the fleet is back already", error["message"])

    def test_a_publisher_that_no_follower_reaches(self):
        node, = self.fleet(1)
        self.stop(node)
        # This follower takes files from no other address, which is like a firewall before them.
        testbed.Machine.start(node, "follow", self.channel, node.folder, "--neighbours", node.ip)
        self.row(node, state="complete")
        self.origin.publish(files=self.second)
        self.row(node, state="fetching")
        self.shows(Terminal(self, self.origin.source, *SHORT),
                   f"cannot reach {self.origin.ip}, open TCP port {testbed.PORT} in its firewall")

    def test_a_first_release_that_fails(self):
        self.row(self.follow(Node(self)))
        self.shows(self.publish({"bad": b""}, "--batch", 1, *self.WAIT),
                   "has failed in its turn", "no release to go back to", "corrected files")

    def test_a_failed_release_after_one_that_is_lost(self):
        node, = self.fleet(1)
        self.stop(node)
        runner = Node(self)
        runner.publish(files=self.second)
        runner.switch_off()
        self.row(self.follow(node), state="fetching")
        screen = self.shows(self.publish({"bad": b""}, "--batch", 1, *self.WAIT),
                            "has failed in its turn", "It is not reverted", "--rollback --to 1")
        self.assertNotIn("--abort", screen)
        self.assertEqual(self.history()[0], (3, "trial"))

    def test_a_command_that_changes_its_release(self):
        node = Node(self).follow("--run", "echo >$DHT_RELEASE/a")
        self.origin.publish(files=self.first)
        self.row(node, state="failed")
        self.shows(Terminal(self, self.origin.source, *SHORT), "not tried again: change --run")

    def test_a_second_rollback_leaves_its_commands_on_the_screen(self):
        self.fleet(1)
        self.origin.publish(*self.WAIT, files=self.second)
        self.origin.publish("--rollback", *self.WAIT)
        self.shows(Terminal(self, "--rollback", *self.WAIT), "--continue 3", "--rollback --to 2",
                   status=2)

    def test_the_reason_for_waiting_stays_on_the_screen(self):
        self.begin(self.followers(1))
        terminal = self.publish(self.second, "--batch", 1, "--expect", 2, *self.WAIT)
        terminal.read_until(lambda text: text.count(CLEAR) > 3)
        self.assertRegex(terminal.text.split(CLEAR)[3], "(?s)has a hook.*1 of 2 expected")
        Node(self).follow()
        self.shows(terminal, "no follower has a hook", status=0)


lab.main()
