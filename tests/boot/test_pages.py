# SPDX-License-Identifier: BSD-2-Clause
"""Each example of dht.1, dht-share.1, dhtctl.8 and dhtd.8 works on a cluster from a plain
`dhtctl init`, with a client from a plain `dht join`.

The test adds only what the text around an example asks for. Each command must succeed. Where a
block shows some output, only what manual.VARIES matches may differ. The last test fails if a page
has an example that no other test here has taken.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import json
import unittest

import artifacts
import days
import lab
import manual
import terminal

SERVER, CLIENT = "192.0.2.11", "192.0.2.7"
PAGES = ("dht.1", "dht-share.1", "dhtctl.8", "dhtd.8")
IMAGE, MODEL = b"an image\n", b"a model\n"
INTERRUPT = "\x03"


def sha(data):
    return hashlib.sha256(data).hexdigest()


class Pages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        bed = days.new_bed(cls.addClassCleanup)
        cls.server, cls.client = hosts = [days.Host(bed, address) for address in (SERVER, CLIENT)]
        days.at_once(cls.prepare, hosts)
        cls.server.type("dhtctl", "init", "192.0.2.0/24", seconds=lab.PATIENCE)
        token = cls.server.type("dhtctl", "token", "--client").stdout
        cls.client.type("dht", "join", stdin=token, seconds=lab.PATIENCE)
        # The sections OUTPUT show formats, and no examples.
        cls.left = [block for page in PAGES for block in manual.blocks(page)
                    if block.section != "OUTPUT"]

    @staticmethod
    def prepare(host):
        """Only the server gets the package of dhtd."""
        host.boot()
        terminal.make_user(host.system)
        host.system.install(*(path for path in artifacts.debs("dht-share")
                              if host.address == SERVER or not path.match("dht_*")))

    def take(self, part):
        """The only example with this part."""
        block, = (one for one in self.left if part in one.text)
        self.left.remove(block)
        return block

    def follow(self, host, part, keys=(), **variables):
        """Types an example in one shell, and returns what its last command prints. keys: for
        Terminal.type(), for the first commands in turn."""
        commands = self.take(part).commands()
        shows = any(command.shown for command in commands)
        with terminal.Terminal(host.system, commands[0].root, **variables) as shell:
            for number, command in enumerate(commands):
                status, printed = shell.type(command.text, keys[number] if keys[number:] else ())
                self.assertEqual(status, 0, f"{command.text}\n{printed}")
                if command.text.endswith("&") and "ready on" not in printed:
                    shell.wait_for("ready on")  # as a person waits for a server
                if shows:
                    self.assertEqual(manual.masked(printed),
                                     manual.masked("\n".join(command.shown)), command.text)
        return printed

    def providers(self, digest):
        return self.client.type("dht", "get", digest, check=False).stdout.split()

    def downloaded(self, name):
        return self.client.system.path(f"{terminal.HOME}/{name}").read_bytes()

    def drop_in(self, part, unit):
        self.server.system.put(self.take(part).text, f"/etc/systemd/system/{unit}.d/example.conf")
        self.server.type("systemctl", "daemon-reload")

    # ---- dht(1) ----

    def test_01_announce_and_look_up(self):
        self.client.system.put("Debian\n", f"{terminal.HOME}/debian-12.iso")
        self.follow(self.client, "dht put --file")

    def test_02_a_pipe(self):
        command, = self.take("dht put --stdin").commands()
        with terminal.Terminal(self.client.system, command.root) as shell:
            shell.press(command.text + "\n")
            lab.wait_for(lambda: self.providers("aa02") and not self.providers("aa01"),
                         "one hash is announced, and the other withdrawn")
            shell.press(INTERRUPT)
            self.assertEqual(shell.wait_for(terminal.PROMPT)[0][1], "0")

    def test_03_a_folder_of_a_web_server(self):
        self.client.system.put(IMAGE, f"/srv/mirror/sha256/{sha(IMAGE)}")
        self.client.type("systemd-run", "--working-directory=/srv/mirror", "python3", "-m",
                         "http.server", "8000")
        lab.wait_for(lambda: ":8000" in self.client.type("ss", "-Hltn").stdout, "the web server")
        self.follow(self.client, "dht put --dir", [((r"server .*\n", INTERRUPT),)])
        self.follow(self.client, "dht want", sum=sha(IMAGE))
        self.assertEqual(self.downloaded("image"), IMAGE)

    # ---- dht-share(1) ----

    def test_04_share_and_fetch(self):
        self.server.system.put(MODEL, "/srv/models/model.bin")
        self.server.type("usermod", "-aG", "_dht-share", terminal.USER)
        command, = self.take("dht share").commands()
        with terminal.Terminal(self.server.system, command.root) as shell:
            shell.press(command.text + "\n")
            shell.wait_for("sharing 1 file\r?\n")
            self.follow(self.client, " fetch ", sum=sha(MODEL))
            shell.press(INTERRUPT)
            self.assertEqual(shell.wait_for(terminal.PROMPT)[0][1], "0")
        self.assertEqual(self.downloaded("model.bin"), MODEL)

    def test_05_a_folder_that_only_root_can_enter(self):
        self.server.system.put(b"mine", "/root/models/mine")
        self.drop_in("BindReadOnlyPaths", "dht-share.service")
        self.server.system.put('share: { folders = ( "/run/models" ); to = ( "192.0.2.0/24" ); };',
                               "/etc/dht/share.conf.d/models.conf")
        self.server.type("systemctl", "restart", "dht-share")
        lab.wait_for(lambda: self.providers(sha(b"mine")) == [f"{SERVER}:8480"], "root's file")

    # ---- dhtctl(8) ----

    def test_06_watch(self):
        self.server.type("systemd-run", "--unit=chatter", "sh", "-c",
                         "while sleep 0.2; do dhtctl log-level info; done")
        self.follow(self.server, "dhtctl monitor",
                    [((r"\n.*\n", INTERRUPT),), ((r"\n", INTERRUPT),)])
        self.server.type("systemctl", "stop", "chatter")

    def test_07_back_up_and_count(self):
        self.follow(self.server, "dhtctl export")
        imported = self.server.type("sh", "-c", "dhtctl -o json import /var/backups/dht-*").stdout
        self.assertGreater(json.loads(imported)["records"], 0)
        records = self.server.status()[1]["records"]
        self.assertRegex(self.follow(self.server, "jq .records"), rf"(?<![\d;[]){records}(?!\d)")

    def test_08_change_a_setting(self):
        self.assertRegex(self.follow(self.server, "dhtctl config"), r"ttl\.conf:1 +.10m")

    def test_09_set_the_password(self):
        self.follow(self.server, "hash-password",
                    [(("Password: ", "word\n"), ("Again: ", "word\n"))])
        self.server.system.put("word\n", "/root/word", mode=0o600)
        self.server.type("dht", "-S", "127.0.0.1", "exit", "--password-file", "/root/word")
        lab.wait_for(lambda: self.server.system.show("dht", "ActiveState") ==
                     {"ActiveState": "inactive"}, "the end of the server")
        self.server.type("systemctl", "start", "dht")

    # ---- dhtd(8) ----

    def test_10_a_second_server(self):
        self.assertIn("127.0.0.2", self.follow(self.server, "try.conf"))

    def test_11_the_journal(self):
        self.server.system.put("wrong", "/etc/dht/dht.conf.d/wrong.conf")
        self.server.type("dhtctl", "reload", check=False)
        lab.wait_for(lambda: "was rejected" in self.server.type(
            "journalctl", "--unit=dht", "--grep=degraded", check=False).stdout, "the event")
        self.assertIn("was rejected", self.follow(self.server, "journalctl", SYSTEMD_PAGER=""))
        self.server.type("rm", "/etc/dht/dht.conf.d/wrong.conf")

    def test_12_wait_for_three_servers(self):
        unit = "dht-wait-online.service"
        self.drop_in("MEMBERS=3", unit)
        self.server.type("systemctl", "restart", "--no-block", unit)
        lab.wait_for(lambda: "dhtctl wait --members 3 --timeout 5m" in
                     self.server.type("systemctl", "status", "--full", unit, check=False).stdout,
                     "the service waits")
        self.server.type("systemctl", "stop", unit)

    def test_13_each_example_was_taken(self):
        self.assertEqual([str(block) for block in self.left], [])


if __name__ == "__main__":
    days.main()
