# SPDX-License-Identifier: BSD-2-Clause
"""A runner and a person on call publish with their own keys, and the owner removes the runner's.
The commands are those of doc/channels.md.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
After the first one, nothing is typed on a follower.
"""
import json
import re

import channel_site
import days
import lab
from channel_site import FOLDER, SOURCE

HOOKS = "/var/lib/hooks"


class Signers(channel_site.Site):
    """The owner is on the server. The runner has the machine `new`, which Ann uses too."""
    sections = ("Signers",)

    def publish(self, host, *arguments, status=0):
        run = host.type("dht", "publish", self.variables["channel"], "--wait", "3m", *arguments,
                        seconds=2 * lab.PATIENCE, check=False)
        self.assertEqual(run.returncode, status, run.stderr)
        return run.stderr

    def run_job(self, version, status=0):
        self.new.system.put(version, f"{SOURCE}/version")
        self.publish(self.new, SOURCE, "--signing-key", "/root/ci.key", status=status)

    def hooks(self):
        return {" ".join(host.system.path(HOOKS).read_text().split())
                for host in (self.one, self.two)}

    def test_1_the_owner_names_two_signers(self):
        self.first.system.put("v1", f"{SOURCE}/version")
        channel = self.first.type("dht", "publish", "llama", SOURCE).stdout.strip()
        self.variables["channel"] = channel
        join = ("dht", "join", "--share", "/srv/models")
        self.new.type(*join, stdin=self.variables["token"])
        for host in (self.one, self.two):
            host.type(*join, "--follow", channel, "--run",
                      f"echo $(cat {FOLDER}/current/version) >> {HOOKS}",
                      stdin=self.variables["token"])
        self.publish(self.first, SOURCE, "--expect", "2")
        self.variables["ann"], = re.findall(r"ann@\w+", self.type(self.new, "--print-key"))
        runner = self.new.type("dht", "publish", "ci", "--print-key", "--signing-key",
                               "/root/ci.key").stdout
        self.first.system.put(f"{runner}{self.variables['ann']}\n", "/root/signers")
        self.type(self.first, "--wait 1m")
        self.assertIn(runner.strip(), self.type(self.new, "--signers"))
        self.assertEqual(self.hooks(), {"v1"})
        self.assertEqual(self.typed, {command.text for command in self.commands})

    def test_2_the_runner_publishes_and_ann_rolls_back_in_batches(self):
        self.run_job("v2")
        self.run_job("v3")
        self.publish(self.new, "--rollback", "--batch", "1")
        self.assertEqual(self.hooks(), {"v1 v2 v3 v2"})

    def test_3_the_runner_is_removed_while_a_follower_is_off(self):
        self.two.shut_down()
        self.first.system.put(self.variables["ann"], "/root/signers")
        self.assertIn("removing the signer ci", self.publish(
            self.first, "--signers", "/root/signers", "--ignore", "unreachable"))
        self.run_job("stolen", status=4)
        self.two.boot()
        self.publish(self.new, "--continue", "20000", "--expect", "2")
        self.run_job("stolen", status=4)
        self.assertEqual(self.hooks(), {"v1 v2 v3 v2"})

    def test_4_ann_goes_on_and_the_history_says_who_signed(self):
        self.publish(self.new, "--rollback", "--to", "10002", "--expect", "2")
        self.assertEqual(self.hooks(), {"v1 v2 v3 v2 v3"})
        run = self.new.type("dht", "-o", "json", "releases", self.variables["channel"])
        rows = json.loads(run.stdout)["releases"]
        self.assertEqual([(row["sequence"], row["by"]) for row in rows],
                         [(20001, "ann"), (20000, "owner"), (10003, "ann"), (10002, "ci"),
                          (10001, "ci"), (10000, "owner"), (1, "owner")])


if __name__ == "__main__":
    days.main()
