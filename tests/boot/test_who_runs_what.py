# SPDX-License-Identifier: BSD-2-Clause
"""On a booted server that neither follows nor publishes, an ordinary user sees each machine's name
and label, by the two commands of doc/channels.md.

DHT_DEBS is the folder of the .deb files.
"""
import days
import lab
import screens
from channel_site import FOLDER, SOURCE, Site


class WhoRunsWhat(Site):
    sections = ("Who runs what",)

    def publish(self, label, *options):
        self.new.system.put(label, f"{SOURCE}/version")
        return self.new.type("dht", "publish", "llama", SOURCE, "--label", label, *options,
                             seconds=2 * lab.PATIENCE).stdout.strip()

    def test_two_commands(self):
        join = ("dht", "join", "--share", "/srv/models")
        self.new.type(*join, stdin=self.variables["token"])
        channel = self.publish("v1")
        for host, name in ((self.one, "gpu1"), (self.two, "gpu2")):
            host.type("hostname", name)
            host.type(*join, "--follow", channel, stdin=self.variables["token"])
        self.publish("v2", "--expect", "2", "--wait", f"{lab.PATIENCE}s")
        lab.wait_for(lambda: channel in self.first.type("dht", "progress").stdout, "a speaker")
        self.assertFalse(self.first.system.path(FOLDER).exists())
        self.assertEqual([command.root for command in self.commands], [False, False])
        for command in self.commands:
            printed = self.type(self.first, command.text)
            self.assertTrue(screens.matches(command.shown, printed), printed)


if __name__ == "__main__":
    days.main()
