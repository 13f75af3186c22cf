# SPDX-License-Identifier: BSD-2-Clause
"""Two machines at the ends of a link with a delay."""
import subprocess

import lab
import network
import seeded


class Ends:
    """For a lab.FolderTest."""
    THERE, HERE = "10.0.0.1", "10.0.0.2"

    def connect(self, seconds):
        """seconds: each way. The dht server is at the far end."""
        link = self.link = network.FarLink([f"{self.THERE}/24", f"{self.HERE}/24"], seconds)
        self.addCleanup(link.end)
        self.there, self.here = link.spaces
        self.other_server({"listen": {"address": self.THERE}}, starter=self.there.starter)

    def inside(self, space, *words, program=lab.DHT):
        process = subprocess.Popen([*space.starter, program, "-S", self.THERE, *words],
                                   text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   env=lab.clean_environment(HOME=str(self.folder)))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def share(self, space, name, *options):
        folder = self.folder / name
        folder.mkdir()
        service = self.inside(space, "share", "--to", "10.0.0.0/24", *options, folder)
        self.assertIn("sharing", service.stdout.readline())
        return folder

    def key_options(self):
        file = self.folder / "key"
        file.touch(0o600)
        file.write_text(f"{seeded.data(32).hex()}\n")
        return "--key-file", file, "--encryption", "require"
