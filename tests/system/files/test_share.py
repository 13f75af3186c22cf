# SPDX-License-Identifier: BSD-2-Clause
"""dht share as people and systemd run it: what it prints, announces and withdraws.

All runs in a network namespace, as the address for a machine's own programs is always the same.
"""
import hashlib
import signal

import lab
from sharing import ADDRESS, NETWORK, PLACE, ShareTest


class Share(ShareTest):
    def test_a_network_is_served(self):
        self.serve()
        for number in (signal.SIGTERM, signal.SIGINT):
            sharer = self.share("--to", NETWORK, self.folder)
            sharer.says("sharing 2 files\n")
            for name in ("one", "two"):
                self.assertEqual(self.providers(self.folder / name), [PLACE])
            status, output, errors = sharer.stop(number)
            self.assertEqual((status, output), (0, "sharing 2 files\n"))
            self.assertEqual(errors, f"dht: serving at http://{PLACE}\n")
            self.assertEqual(self.providers(self.folder / "one"), [])

    def test_only_this_machine_is_served(self):
        self.serve()
        sharer = self.share("-o", "json", self.folder)
        sharer.says('{"files":2,"bytes":6}\n')
        self.assertEqual(self.providers(self.folder / "one"), [])
        listens = self.space.run("ss", "-Hltn", "sport", "=", "8480").split()
        self.assertIn("127.0.0.1:8480", listens)
        self.assertNotIn(PLACE, listens)
        answer = self.get(f"/sha256/{hashlib.sha256(b'one').hexdigest()}")
        self.assertTrue(answer.endswith(b"\r\n\r\none"), answer)
        self.assertEqual(sharer.stop()[0], 0)
        sharer = self.share(self.folder)
        sharer.says("only this machine can get the files: allow others with --to 192.0.2.0/24")

    def test_one_of_two_networks_is_away(self):
        self.serve()
        self.share("--to", NETWORK, "--to", "198.51.100.0/24", self.folder).says(
            "this machine has no address in 198.51.100.0/24 now: dht share will listen there as "
            "soon as it has one\n")

    def test_two_at_a_time(self):
        self.serve()
        self.share("--to", NETWORK, self.folder).says("sharing")
        self.refuses(1, "another program listens at 127.0.0.1:8480", self.folder)
        self.refuses(1, f"{PLACE}: Address already in use", "--to", NETWORK, self.folder)
        other = self.share("--to", NETWORK, "--listen", f"{ADDRESS}:81", self.folder / "one")
        other.says("127.0.0.1:8480 is in use: if that is dht-share.service")
        other.says("sharing 1 file\n")
        self.assertEqual(set(self.providers(self.folder / "one")), {PLACE, f"{ADDRESS}:81"})

    def test_the_directory_is_away(self):
        sharer = self.share("--to", NETWORK, self.folder)
        found = sharer.says("the files are not announced: 127.0.0.1:8470 cannot be reached")
        self.assertNotIn("sharing", found)
        self.serve()
        sharer.says("sharing 2 files\n")
        sharer.says("the files are announced again")
        self.assertEqual(self.providers(self.folder / "one"), [PLACE])

    def test_one_file_is_blocked(self):
        """The others are announced, and the refusal does not hide a later outage."""
        blocked = self.home / "blocked"
        blocked.write_text(hashlib.sha256(b"two").hexdigest() + "\n")
        server = self.serve(records={"blocked_file": str(blocked)})
        sharer = self.share("--to", NETWORK, self.folder)
        found = sharer.says("not all files are announced: 127.0.0.1:8470 refuses this request: "
                            "check its dht.conf for a blocked hash")
        self.assertNotIn("nobody", found)
        lab.wait_for(lambda: self.providers(self.folder / "one") == [PLACE], "the other file")
        self.assertEqual(self.providers(self.folder / "two"), [])
        server.stop()
        (self.folder / "three").write_text("three")
        sharer.says("the files are not announced: ")

    def test_a_silent_directory_keeps_nobody_waiting(self):
        """containerd and Nix then go on to where they would have gone without dht."""
        server = self.serve()
        self.share(self.folder).says("only this machine can get the files")
        paths = [path % hashlib.sha256(b"nowhere").hexdigest()
                 for path in ("/v2/image/blobs/sha256:%s?ns=registry", "/sha256/%s")]
        lab.suspend(server.process)
        self.addCleanup(server.process.send_signal, signal.SIGCONT)
        # One request would take 10 s without a limit.
        with lab.within("ten requests while the directory is silent", 8):
            for path in paths * 5:
                self.assertIn(b" 404 ", self.get(path))
        self.assertIn(b"The lookup at the dht servers failed: no answer in time.",
                      self.get(paths[1]))
        server.process.send_signal(signal.SIGCONT)
        lab.wait_for(lambda: b"Nobody has announced this file." in self.get(paths[1]),
                     "the directory's answer")

    def test_a_folder_of_the_file_may_come_later(self):
        self.serve()
        conf, later = self.home / "share.conf", self.home / "later"
        conf.write_text(lab.config_text({"share": {"folders": ["shared", "later"],
                                                   "to": [NETWORK]}}))
        sharer = self.share("--config", conf)
        sharer.says(f"{later}: ")
        sharer.says("sharing 2 files\n")
        later.mkdir()
        (later / "three").write_text("three")
        lab.wait_for(lambda: self.providers(later / "three") == [PLACE], "the new folder")
        self.assertEqual(sharer.stop()[0], 0)

    def test_the_machine_gets_another_address(self):
        """Only the directory keeps its address."""
        self.serve()
        self.space.add("198.51.100.7/24", "lo")
        sharer = self.share("--to", "198.51.100.0/24", self.folder)
        sharer.says("serving at http://198.51.100.7:8480\n")
        sharer.says("sharing 2 files\n")
        self.space.add("198.51.100.8/24", "lo")
        self.space.remove("198.51.100.7/24", "lo")
        # An interface may lose all addresses of a network with the first one.
        self.space.run("ip", "address", "replace", "198.51.100.8/24", "dev", "lo")
        sharer.says("serving at http://198.51.100.8:8480\n")
        lab.wait_for(lambda: self.providers(self.folder / "one") == ["198.51.100.8:8480"],
                     "the new address")
        self.assertEqual(sharer.stop()[0], 0)

    def test_the_network_reaches_no_address(self):
        self.serve()
        for served, address in (("198.51.100.0/24", "0.0.0.0"), (NETWORK, "[::]"),
                                 (NETWORK, "127.0.0.1")):
            sharer = self.share("--to", served, "--listen", f"{address}:8480", self.folder)
            sharer.says("the files are not announced: the allowed networks cannot reach any "
                        "address that dht share listens at: choose one with --listen "
                        "ADDRESS:PORT\n")
            sharer.says("sharing 2 files\n")
            self.assertEqual(self.providers(self.folder / "one"), [])
            self.assertEqual(sharer.stop()[0], 0)

    def test_mistakes(self):
        self.refuses(2, "no folder is given")
        self.refuses(1, "/nothing: No such file or directory", self.home / "nothing")
        self.refuses(1, "/dev/null: neither a folder nor a file", "/dev/null")
        self.refuses(2, "--to: \"192.0.2.7/24\" has bits set beyond its prefix length", "--to",
                     f"{ADDRESS}/24", self.folder)
        self.refuses(1, "no address in 198.51.100.0/24", "--to", "198.51.100.0/24", self.folder)
        self.refuses(78, "nothing.conf: cannot open", "--config", self.home / "nothing.conf")


if __name__ == "__main__":
    lab.main()
