# SPDX-License-Identifier: BSD-2-Clause
"""A command of --run that changes a file of its release has failed (promise 18), and the text of a
failed command stays in the follower's log."""
import json
import shutil

import lab
from channels import ChannelsTest, Node, write

CHANGED = "its command changed or deleted a file of the release: "
ODD = "odd %s\x1b[2J\udcff"


class Changes(ChannelsTest):
    """The command logs what it finds in the file `tool`, and runs the release's file `script`."""

    def setUp(self):
        super().setUp()
        self.node, self.log, self.hold = Node(self), self.folder / "log", self.folder / "hold"
        self.command = f"cd $DHT_RELEASE; echo $DHT_SEQUENCE $(cat tool) >>{self.log}; . ./script"
        self.waits = f"touch {self.hold}; while test -e {self.hold}; do sleep 0.05; done"

    def files(self, script):
        return {"tool": b"good", "sub/data": b"1", "link": "tool", "script": script.encode()}

    def follow(self, *options):
        return self.node.follow("--run", self.command, *options).follower

    def stop(self):
        self.node.follower.terminate()
        return self.ends(self.node.follower)

    def runs(self):
        return self.log.read_text().splitlines()

    def is_restored(self):
        lab.wait_for(lambda: (self.node.current / "tool").read_text() == "good", "the repair")

    def goes_on(self):
        """Waits for another repair, which shows that the follower has had time for a retry."""
        self.is_restored()
        (self.node.current / "tool").write_text("damaged")
        self.is_restored()

    def test_each_kind_of_change_fails_with_the_name(self):
        for script, name in (("printf evil >tool", "tool"), ("sed -i s/good/evil/ tool", "tool"),
                             ("rm -r sub", "sub/data"), ("ln -sf script link", "link"),
                             ("mv tool moved; ln -s moved tool", "tool"),
                             ("rm tool; exit 3", "tool; its command exited with status 3")):
            with self.subTest(script):
                self.origin.publish(files=self.files(script))
                self.assertIn(CHANGED + name, self.ends(self.follow("--once"), 1))
                self.assertEqual((self.node.current / "tool").read_text(), "good")

    def test_new_files_modes_groups_and_the_same_contents_are_allowed(self):
        self.origin.publish(files=self.files("""echo >sub/new; chgrp -R $(id -g) .; chmod +x script
            touch sub/data; cp tool copy; mv copy tool; ln -sf tool link"""))
        self.ends(self.follow("--once"))

    def test_an_added_execute_bit_stays_until_a_list_changes_it(self):
        tool = self.node.current / "tool"

        def publish(script, mode=0o644):
            write(self.origin.source, self.files(script))
            (self.origin.source / "tool").chmod(mode)
            self.origin.publish(self.origin.source, *self.WAIT)
            return tool.stat().st_mode & 0o7777, tool.stat().st_ino

        self.follow()
        _, inode = publish("chmod 4755 tool")
        lab.wait_for(lambda: tool.stat().st_mode & 0o7777 == 0o755, "set-user-ID is taken back")
        self.assertEqual(publish("true"), (0o755, inode))
        self.assertEqual(publish("true", 0o755)[0], 0o755)
        self.assertEqual(publish("true 4")[0], 0o644)

    def test_another_change_of_a_mode_is_taken_back_with_a_warning(self):
        self.follow()
        for script, name, mode in (("chmod 600 tool", "tool", 0o644),
                                   ("chmod 700 sub", "sub", 0o755),
                                   ("chmod u+s sub/data", "sub/data", 0o644)):
            with self.subTest(script):
                write(self.origin.source, self.files(script))
                said = self.ends(self.origin.sign(self.origin.source, *self.WAIT))
                self.assertRegex(said, f"warning: {self.node.ip}: .*before publishing: {name}\n")
                self.row(self.node, name, state="complete")
                lab.wait_for(lambda: (self.node.current / name).stat().st_mode & 0o7777 == mode,
                             "the mode is restored")
        write(self.origin.source, self.files("chmod +x tool; chmod g+w sub; echo >new"))
        self.assertNotIn("warning", self.ends(self.origin.sign(self.origin.source, *self.WAIT)))
        self.assertNotIn("mode", self.row(self.node).get("reason", ""))

    def test_no_check_hides_the_mode_that_a_slow_command_has_changed(self):
        self.origin.publish(files=self.files(f"chmod 600 tool; {self.waits}"))
        self.reads(self.follow(), "tool had the mode 600")
        lab.wait_for(self.hold.exists, "the command waits")
        self.hold.unlink()
        self.row(self.node, "before publishing: tool", state="complete")

    def test_nor_does_the_download_of_the_next_release(self):
        self.origin.publish(files=self.files(f"chmod 600 tool; {self.waits}"))
        follower = self.follow()
        lab.wait_for(self.hold.exists, "the command waits")
        self.origin.publish("--batch", 1, "--stop-after", 0, *self.WAIT, files=self.files(""))
        self.hold.unlink()
        self.reads(follower, "before publishing: tool")

    def test_a_mode_that_was_wrong_before_is_not_blamed_on_the_command(self):
        self.follow()
        self.origin.publish(*self.WAIT, files=self.files(""))
        script = self.node.current.resolve() / "script"
        write(self.origin.source, self.files(f"chmod 600 {script}; false"))
        self.ends(self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT), 7)
        self.assertNotIn("reason", self.row(self.node, state="complete"))

    def test_a_file_with_the_same_inode_size_and_mtime_is_not_read(self):
        self.origin.publish(files=self.files("touch -r tool t; printf evil >tool; touch -r t tool"))
        self.ends(self.follow("--once"))

    def test_an_odd_name_is_reported_as_text(self):
        self.origin.publish(files={**self.files("rm odd*"), ODD: b""})
        self.follow().stderr.reconfigure(errors="replace")
        self.row(self.node, CHANGED + "odd %s?[2J", state="failed")

    def test_the_failure_outlasts_the_repair_and_restarts_but_not_a_switch(self):
        self.origin.publish(files=self.files("echo evil >tool"))
        self.reads(self.follow(), "this machine is at release 1, and restores the file")
        self.goes_on()
        self.row(self.node, CHANGED + "tool", state="failed")
        self.stop()
        self.assertIn(CHANGED + "tool", self.ends(self.follow("--once"), 1))
        self.follow()
        self.row(self.node, CHANGED + "tool", state="failed")
        self.assertEqual(self.runs(), ["1 good"])
        self.origin.publish(files=self.files(f"test -e {self.hold}"))
        self.row(self.node, "status 1", sequence=2)
        self.stop()
        self.hold.touch()
        self.ends(self.follow("--once"))

    def test_another_command_gets_a_try(self):
        self.origin.publish(files=self.files("echo evil >tool"))
        self.assertIn("is at release 1: change --run", self.ends(self.follow("--once"), 1))
        self.command = "true"
        self.ends(self.follow("--once"))

    def test_no_repair_hides_the_change_of_a_slow_command(self):
        self.origin.publish(files=self.files(f"echo evil >tool; {self.waits}"))
        self.follow()
        lab.wait_for(self.hold.exists, "the command waits")
        # The repairs on another machine show that this one has had time for its own.
        slow, self.node = self.node, Node(self).follow()
        self.node.reaches(1)
        self.goes_on()
        self.goes_on()
        self.hold.unlink()
        self.row(slow, CHANGED + "tool", state="failed")

    def test_a_change_that_the_command_undoes_is_allowed(self):
        self.origin.publish(files=self.files(f"mv tool away; {self.waits}; mv away tool"))
        self.reads(self.follow(), "tool was deleted or changed")
        lab.wait_for(self.hold.exists, "the command waits")
        self.hold.unlink()
        self.row(self.node, state="complete")
        self.assertEqual(self.runs(), ["1 good"])

    def interrupt_after_the_change(self):
        """As with conda-unpack, a second run leaves an adapted file alone."""
        files = self.files(f"""if grep -q good tool; then echo evil >tool; fi
            test -e {self.hold} || {{ {self.waits}; }}""")
        self.origin.publish(files=files)
        self.follow()
        lab.wait_for(self.hold.exists, "the command waits")
        self.stop()
        return files

    def test_a_restart_during_the_command_does_not_hide_the_change(self):
        self.interrupt_after_the_change()
        self.follow()
        self.row(self.node, CHANGED + "tool", state="failed")
        self.assertEqual(self.runs(), ["1 good", "1 good"])

    def test_a_success_before_a_late_repair_does_not_count(self):
        files = self.interrupt_after_the_change()
        shutil.rmtree(self.origin.source)
        self.follow()
        lab.wait_for(lambda: "1 evil" in self.runs(), "the command runs without the repair")
        write(self.origin.source, files)
        self.row(self.node, CHANGED + "tool", state="failed")
        self.assertEqual(self.runs(), ["1 good", "1 evil", "1 good"])

    def test_a_rollback_repairs_a_linked_file_before_the_command_runs(self):
        self.follow()
        self.origin.publish(*self.WAIT, files=self.files(""))
        write(self.origin.source, self.files("printf evil >tool"))
        said = self.ends(self.origin.sign(self.origin.source, "--batch", 1, *self.WAIT), 7)
        self.assertIn(CHANGED + "tool", said)
        self.row(self.node, state="complete")
        self.have([self.node], self.files(""))
        self.assertEqual(self.runs(), ["1 good", "2 good", "1 good"])

    def test_only_the_log_has_the_text_of_a_failed_command(self):
        self.command = "TOKEN=sesame; rm $DHT_RELEASE/tool; false"
        self.origin.publish(files=self.files(""))
        self.follow()
        self.assertNotIn("sesame", json.dumps(self.row(self.node, "status 1")))
        self.assertNotIn("sesame", (self.node.folder / "releases/.command-due").read_text())
        self.assertIn(f"of the release; the command is: {self.command}\n", self.stop())


if __name__ == "__main__":
    lab.main()
