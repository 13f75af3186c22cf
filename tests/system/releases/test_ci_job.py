# SPDX-License-Identifier: BSD-2-Clause
"""Types the recipes of the manual: the CI job that waits only until one follower has the
files, which needs jq; the runner without root; a program's unit; and the time limit."""
import os
import shlex
import shutil
import signal
import sys

import lab
from channels import NEAR, ChannelsTest, Node, write

sys.path.append(str(lab.TOP / "tests/boot"))
import manual  # noqa: E402

SECTION = "A CI job that does not wait for the fleet"
TIMED_OUT = 124


class Job(ChannelsTest):
    """The job runs on self.origin, which has published release 1."""

    def setUp(self):
        if not shutil.which("jq"):
            self.skipTest("jq is not in PATH")
        super().setUp()
        self.tools, self.calls = self.folder / "bin", self.folder / "calls"
        self.tools.mkdir()
        self.calls.touch()
        # All machines are on loopback addresses, which neither program would use by itself.
        self.add_tool("hostname", f"echo '{self.origin.ip} '")
        self.add_tool("dht", f'echo "$3" >> {self.calls}\nexec {lab.DHT} "$@" --neighbours {NEAR}')
        self.default_key = self.origin.home / ".config/dht/signing.key"
        self.default_key.parent.mkdir(parents=True)
        self.signer.save(self.default_key)
        self.origin.publish(files=self.release(1))
        self.files = self.release(2)

    def add_tool(self, name, script):
        (self.tools / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.tools / name).chmod(0o755)

    def start_job(self, limit="10m"):
        text, = (command.text for command in manual.commands("doc/applications.md", SECTION))
        text = text.replace("/srv/models/next", str(self.origin.source)).replace("10m", limit)
        write(self.origin.source, self.files)
        job = self.origin.spawn("sh", "-c", f"exec {text}", env={
            "channel": self.channel, "PATH": f"{self.tools}:{os.environ['PATH']}"})
        self.addCleanup(job.terminate)  # timeout passes that on to the loop
        return job

    def goes_on(self, job):
        """The job must look at the fleet once more from start to end, and not be satisfied."""
        def rounds():
            return self.calls.read_text().count("progress")

        enough = rounds() + 2
        lab.wait_for(lambda: job.poll() is not None or rounds() >= enough, "another round")
        self.assertIsNone(job.poll())

    def follower_at_first_release(self):
        node, = self.followers(1)
        self.row(node, state="complete", sequence=1)
        return node

    def test_a_late_follower_gets_the_release_after_the_runner_is_gone(self):
        quick, late = self.follower_at_first_release(), self.follower_at_first_release()
        late.switch_off()
        self.ends(self.start_job())
        self.origin.switch_off()
        shutil.rmtree(self.origin.home)
        self.have([quick], self.files)
        new = Node(self)
        for node in (late.serve(), new):
            node.follow().reaches(2)
        self.have([late, new], self.files)

    def test_an_earlier_release_does_not_count(self):
        """The runner's dht share dies, so that the fleet is complete at release 1."""
        node = self.follower_at_first_release()
        node.switch_off()
        job = self.start_job()
        self.goes_on(job)
        self.origin.service.end(signal.SIGKILL)
        self.row(node.serve().follow(), state="complete", sequence=1)
        self.goes_on(job)
        self.origin.serve()
        self.ends(job)
        self.have([node], self.files)

    def test_copies_that_would_not_reach_the_fleet_do_not_count(self):
        unserved = Node(self, serves=False).follow()
        self.origin.follow()
        job = self.start_job()
        for node in (self.origin, unserved):
            node.reaches(2)
        lab.wait_for(lambda: self.progress("--expect", "2").returncode == 0, "both are complete")
        self.goes_on(job)
        node = Node(self).follow()
        self.ends(job)
        self.have([node], self.files)

    def test_it_fails_after_its_time_limit(self):
        self.ends(self.start_job(limit="2s"), TIMED_OUT)

    def test_it_fails_if_nothing_is_published(self):
        self.follower_at_first_release()
        self.default_key.unlink()
        self.assertNotIn(self.start_job().wait(lab.PATIENCE), (0, TIMED_OUT))
        self.assertEqual(self.calls.read_text(), "publish\n")


class Recipes(ChannelsTest):
    def test_a_runner_starts_its_own_dht_share(self):
        self.use_share_key()
        node, = self.followers(1)
        self.origin.publish(*self.WAIT, files=self.release(1))
        self.origin.switch_off()
        runner, files = Node(self, serves=False), self.release(2)
        write(runner.home / "build/site", files)
        shutil.copy(self.key_options[1], runner.home / "share.key")
        script = "\n".join(command.text for command in manual.commands(
            "doc/applications.md", "A CI runner without root"))
        script = script.replace("192.0.2.0/24", f"{NEAR} --listen {runner.at}")
        self.ends(runner.spawn("sh", "-c", f"{script} --neighbours {NEAR}", env={
            "channel": self.channel, "SIGNING_KEY": self.key.read_text().strip()}))
        self.have([node], files)

    def test_a_job_gets_the_number_of_its_release(self):
        if not shutil.which("jq"):
            self.skipTest("jq is not in PATH")
        self.followers(2)
        self.origin.publish(*self.WAIT, files=self.release(1))
        write(self.origin.source, self.release(2))
        words = f"{self.origin.source} --signing-key {self.key} --neighbours {NEAR}"
        script = "\n".join(command.text.replace("/srv/models/next", words)
                           for command in manual.commands("doc/channels.md", "From CI"))
        job = self.origin.spawn("sh", "-ec", f"{script}\necho $held", env={"channel": self.channel})
        self.assertEqual(job.communicate(timeout=lab.PATIENCE)[0], "2\n")

    def test_a_program_waits_for_its_first_release_but_not_for_a_follower(self):
        unit, = (block.text for block in manual.blocks("doc/channels.md")
                 if block.text.startswith("[Unit]"))
        node, = self.followers(1)
        line = unit.partition("ExecStartPre=")[2].splitlines()[0]
        words = shlex.split(line.replace("/srv/models/web", str(node.folder))
                            .replace(" web ", " model "))
        early = node.spawn("sh", "-c", f"{shlex.join(words)} && cat {node.current}/a")
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        self.assertEqual(early.communicate(timeout=lab.PATIENCE)[0], "1")
        node.follower.end()
        self.ends(node.start("follow", self.channel, node.folder, "--remove"))
        self.ends(node.spawn(*words))

    def test_a_command_that_hangs_fails_and_its_machine_goes_back(self):
        command, = manual.commands("doc/channels.md", "A time limit for the hook")
        limit = shlex.split(command.text)[-1].rpartition(" ")[0].replace("5m", "1s")
        node, = self.followers(1, "--run", f"test ! -e $DHT_RELEASE/hangs || {limit} sleep 9999")
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        result = self.origin.publish("--batch", 1, *self.WAIT, files={"hangs": b""}, status=7)
        self.assertEqual(result["outcome"], "reverted")
        self.assertIn(f"status {TIMED_OUT}", result["machines"][0]["reason"])
        self.have([node], {"a": b"1"})


lab.main()
