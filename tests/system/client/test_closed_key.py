# SPDX-License-Identifier: BSD-2-Clause
"""client.ini names a key that the user may not read, as the machine's key is for most users."""
import os
import sys

import lab
import seeded
from python_module import LIBRARY

HASH = "aa" * 32
NOT_FOUND = 5
PUBLIC_KEY = "3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29"
# Without these capabilities a file's mode also holds for root.
AS_USER = ("setpriv", "--bounding-set=-dac_override,-dac_read_search") if os.geteuid() == 0 else \
    ("env",)
SCRIPT = f"""
import ctypes, sys
ctypes.CDLL("{LIBRARY}")
sys.path.insert(0, "{lab.TOP}/python")
import dht
with dht.Client(tries=30) as client:
    for call in client.put, client.drop, client.keep:
        try:
            call("{HASH}")
        except dht.ConfigError:
            print("refused")
    print(len(client.get("{HASH}")))
"""


class ClosedKey(lab.FolderTest):
    """The server requires no key, so it would accept an unsigned announcement."""

    def setUp(self):
        super().setUp()
        self.key = self.folder / "dht/keys/client.key"
        self.key.parent.mkdir(parents=True)
        self.key.write_text(f"fleet {seeded.data(32).hex()}\n")
        self.key.chmod(0)
        (self.folder / "dht/client.ini").write_text(
            f"[default]\nserver = {self.server.address}\ntries = 30\nkey = keys/client.key\n")
        self.assertEqual(lab.dht("-S", self.server.address, "--tries", "30", "put", HASH, "--ip",
                                 "192.0.2.7").returncode, 0)

    def run_as_user(self, *command):
        return lab.dht(*AS_USER[1:], *command, program=AS_USER[0],
                       env={"XDG_CONFIG_HOME": str(self.folder)})

    def test_lookups_work(self):
        for words in (["get", HASH], ["want", HASH], ["ping"], ["servers"]):
            run = self.run_as_user(lab.DHT, *words)
            self.assertEqual((run.returncode, run.stderr), (0, ""), words)

    def test_the_lookups_of_dht_share_get_an_answer(self):
        nobodys, channel = "bb" * 32, f"web@{PUBLIC_KEY}"
        for words, status in ((["fetch", nobodys, "-o", self.folder / "file"], NOT_FOUND),
                              (["progress", nobodys, "--once"], 0),
                              (["releases", channel], NOT_FOUND)):
            run = self.run_as_user(lab.DHT, *words)
            self.assertEqual(run.returncode, status, (words, run.stderr))

    def test_changes_name_the_key(self):
        for words in (["put", HASH], ["put", "--keep", HASH], ["drop", HASH], ["bench"],
                      ["share", "--to", "127.0.0.0/8", "--listen", f"{lab.address()}:8480",
                       self.folder],
                      ["--key", self.key, "get", HASH]):
            run = self.run_as_user(lab.DHT, *words)
            self.assertEqual(run.returncode, 78, (words, run.stderr))
            self.assertIn(f"{self.key} cannot be read: Permission denied", run.stderr)

    def test_a_closed_folder_is_the_same_and_a_missing_key_is_not(self):
        self.key.unlink()
        self.assertEqual(self.run_as_user(lab.DHT, "get", HASH).returncode, 78)
        self.key.parent.chmod(0)
        self.addCleanup(self.key.parent.chmod, 0o700)
        self.assertEqual(self.run_as_user(lab.DHT, "get", HASH).returncode, 0)

    def test_the_library(self):
        run = self.run_as_user(sys.executable, "-B", "-c", SCRIPT)
        self.assertEqual(run.stdout.split(), ["refused"] * 3 + ["1"], run.stderr)

    def test_a_capability_opens_the_key(self):
        """The key is malformed, so only a program that has read it can complain."""
        if os.geteuid() != 0:
            self.skipTest("only root can hand a capability on")
        self.key.write_text("fleet 00\n")
        self.folder.chmod(0o755)
        agent = ("--reuid=4711", "--regid=4711", "--clear-groups", "--inh-caps=+dac_read_search",
                 "--ambient-caps=+dac_read_search")
        for command in [lab.DHT, "get", HASH], [sys.executable, "-B", "-c", SCRIPT]:
            run = lab.dht(*agent, *command, program="setpriv",
                          env={"XDG_CONFIG_HOME": str(self.folder)})
            self.assertRegex(run.stderr, f"{self.key}.*hexadecimal")


if __name__ == "__main__":
    lab.main()
