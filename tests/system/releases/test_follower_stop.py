# SPDX-License-Identifier: BSD-2-Clause
"""A command that has succeeded does not run again because its follower was stopped, as by the
command's own 'systemctl reboot'."""
import os
import signal

import faulty
import lab
import renames
from channels import ChannelsTest, Node

LONG_CHECK_MS = 4000  # longer than a stopping follower waits for a command that still runs


class Stop(ChannelsTest):
    """The command logs its release, and runs the release's file `script`."""

    def setUp(self):
        super().setUp()
        self.node, self.log, self.hold = Node(self), self.folder / "log", self.folder / "hold"
        self.waits = f"touch {self.hold}; while test -e {self.hold}; do sleep 0.05; done"
        # The shell's parent is the job, whose parent is the follower.
        self.stops = "kill $(awk '/^PPid/ { print $2 }' /proc/$PPID/status)"

    def publish(self, script):
        self.origin.publish(files={"tool": b"good", "script": script.encode()})

    def follow(self, *options, **more):
        command = f"cd $DHT_RELEASE; echo $DHT_SEQUENCE >>{self.log}; . ./script"
        return self.node.follow("--run", command, *options, **more).follower

    def runs(self):
        return self.log.read_text().split()

    def test_a_command_that_stops_its_follower_runs_once(self):
        self.publish(self.stops)
        self.ends(self.follow())
        self.ends(self.follow("--once"))
        self.assertEqual(self.runs(), ["1"])

    def test_in_its_turn(self):
        self.publish("")
        follower = self.follow()
        self.row(self.node, state="complete")
        (self.origin.source / "script").write_text(self.stops)
        publisher = self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT)
        self.ends(follower)
        self.follow()
        self.ends(publisher)
        self.assertEqual(self.runs(), ["1", "2"])

    def test_the_follower_waits_for_a_long_check(self):
        """The check is slow because it restores a link, and syncs that."""
        link = ("--link", f"data={self.folder}")
        self.publish(f"rm data; {self.waits}")
        self.node.folder.mkdir()
        with renames.hitting(self.node.folder, faulty.ALWAYS, kind=faulty.FSYNC) as (env, rule):
            follower = self.follow(*link, env=env)
            lab.wait_for(self.hold.exists, "the command waits")
            rule.delay_ms, rule.first = LONG_CHECK_MS, rule.calls + 1
            self.hold.unlink()
            lab.wait_for(lambda: rule.hits, "the check has begun")
            follower.terminate()
            self.ends(follower)
        self.assertFalse((self.node.folder / "releases/.command-due").exists())

    def test_a_change_of_a_file_is_still_a_failure(self):
        self.publish(f"echo evil >tool; {self.stops}")
        self.ends(self.follow())
        self.assertIn("changed or deleted a file", self.ends(self.follow("--once"), 1))
        self.assertEqual(self.runs(), ["1"])

    def test_a_command_that_fails_or_is_stopped_itself_runs_again(self):
        endings = ("false", "sleep 1000", "trap 'exit 0' TERM; sleep 1000 & wait")
        for number, ending in enumerate(endings, 1):
            with self.subTest(ending):
                self.publish(f"test ! -e ran || exit 0; touch ran; {self.stops}; {ending}")
                self.ends(self.follow())
                self.ends(self.follow("--once"))
                self.assertEqual(self.runs().count(str(number)), 2)

    def test_a_command_that_a_supervisor_stops_runs_again_whatever_its_status(self):
        """The supervisor signals all processes, as systemd does with its default KillMode=."""
        pids = self.folder / "pids"
        for number, sig in enumerate((signal.SIGTERM, signal.SIGINT, signal.SIGHUP), 1):
            with self.subTest(sig.name):
                self.publish(f"test ! -e ran || exit 0; touch ran; trap 'exit 0' TERM INT HUP; "
                             f"echo $PPID $$ >{pids}; {self.waits} # {sig.name}")
                self.hold.unlink(missing_ok=True)
                follower = self.follow()
                lab.wait_for(self.hold.exists, "the command waits")
                for pid in follower.pid, *map(int, pids.read_text().split()):
                    os.kill(pid, sig)
                self.ends(follower)
                self.ends(self.follow("--once"))
                self.assertEqual(self.runs().count(str(number)), 2)


lab.main()
