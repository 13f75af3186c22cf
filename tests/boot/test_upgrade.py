# SPDX-License-Identifier: BSD-2-Clause
"""An unattended upgrade of machines that dhtctl 0.3.0 has set up.

DHT_OLD_DEBS is the folder of that version's .deb files, and DHT_DEBS that of the new ones.
"""
import os
import pathlib
import subprocess
import tempfile

import days
import lab
import test_boot
import test_setup

OLD_DEBS = pathlib.Path(os.environ.get("DHT_OLD_DEBS") or "/nonexistent")
PACKAGES = ("dht", "dht-client", "dht-share", "libdht0")
CLIENT = "/etc/dht/client.ini"


def chosen(paths):
    return [path for path in paths if path.name.split("_")[0] in PACKAGES]


def with_other_client_ini(deb, folder):
    """The package dht-client as a later release will be: with a changed client.ini."""
    tree, changed = folder / "tree", folder / deb.name
    subprocess.run(["dpkg-deb", "-R", deb, tree], check=True)
    with open(f"{tree}{CLIENT}", "a") as file:
        file.write("# A new example.\n")
    subprocess.run(["dpkg-deb", "-b", tree, changed], check=True, stdout=subprocess.DEVNULL)
    return changed


class Upgrade(test_setup.Machines):
    @staticmethod
    def debs():
        return chosen(OLD_DEBS.glob("*.deb"))

    def upgrade(self, host, debs):
        """There is no input, so dpkg fails if it has a question."""
        for path in debs:
            host.machine.put(path, f"/var/tmp/new/{path.name}")
        said = host.type("apt-get", "-qy", "install", "--reinstall",
                         *(f"/var/tmp/new/{path.name}" for path in debs), seconds=lab.PATIENCE)
        self.assertNotIn("Configuration file", said.stdout + said.stderr)
        self.assertNotIn("/etc/", host.type("dpkg", "--verify", *PACKAGES, check=False).stdout)
        self.assertEqual(host.type("sh", "-c", "ls -d /etc/dht/client*").stdout.split(),
                         [CLIENT, f"{CLIENT}.d"])

    def test_it_asks_nothing_and_the_machines_stay_in_their_cluster(self):
        first, second, third = self.hosts
        first.machine.put(test_setup.MODEL, "/srv/models/model.bin")
        printed = first.type("dhtctl", "init", test_setup.NETWORK, "--share", "/srv/models").stdout
        second.type("sh", "-c", printed.splitlines()[-1])
        first.type("dht", "put", "0a", "--ip", "192.0.2.7")
        self.assertIn(CLIENT, second.type("dpkg", "--verify", "dht-client", check=False).stdout)

        new = chosen(test_boot.debs("dht-share"))
        with tempfile.TemporaryDirectory() as folder:
            later = [with_other_client_ini(path, pathlib.Path(folder))
                     if path.name.startswith("dht-client_") else path for path in new]
            self.upgrade(first, new)
            self.is_cluster(first, second)
            self.upgrade(first, later)
            self.upgrade(second, later)  # it skips a release
        self.assertIn("server = 127.0.0.1, 192.0.2.11\n",
                      second.type("cat", test_setup.CLIENT).stdout)
        self.is_cluster(first, second)
        self.assertIn("set up already", second.type("sh", "-c", printed.splitlines()[-1]).stdout)
        self.fetches(second)

        # The old version joins with a token that names several servers.
        third.type("dhtctl", "join", stdin=second.type("dhtctl", "token").stdout,
                   seconds=lab.PATIENCE)
        self.is_cluster(*self.hosts)
        first.type("systemctl", "stop", "dht")
        self.assertEqual(first.found(["0a"]), {"0a"})


if __name__ == "__main__":
    if not Upgrade.debs():
        print("SKIP: no packages in DHT_OLD_DEBS")
        raise SystemExit(77)
    days.main()
