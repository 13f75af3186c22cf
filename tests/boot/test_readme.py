# SPDX-License-Identifier: BSD-2-Clause
"""A new user follows README.md, on three fresh Debians and a fourth that is no server: the
directory, and encrypted releases. The commands are typed as they stand there, and none may print a
warning.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import hashlib
import re
import unittest

import days
import lab
import manual
import terminal
import test_boot

FOLDER, CURRENT = "/srv/models/next", "/srv/models/llama/current"
FILES = {"weights": bytes(range(256)) * 20000, "config.json": b"{}\n", "tokens/words": b"a b c\n"}
SUM = hashlib.sha256(FILES["weights"]).hexdigest()

# The start of commands that are not typed here → what runs them instead.
ELSEWHERE = {
    "apt-get update": "nothing: these machines reach no mirror, and have the libraries",
    "DEB_BUILD_OPTIONS=": "packages.py, in ./check debian11 and debian13",
    "./package": "./check package",
    "tar -xf": "test_package.py, which also types the first release",
    "dnf install": "nothing, as Debian has no use for dnf: test_package.py runs rpm",
    "./check": "CI, and ./check boot runs this test",
    "./demo": "./check demo",
    "make bench": "nothing: these measure for minutes, and need a machine of their own",
    "man -l": "tests/lint/manual.py has each page read by mandoc",
}


class Readme(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = [days.Host(cls.bed, address)
                     for address in (*days.ADDRESSES, "192.0.2.21")]
        days.at_once(days.Host.boot, cls.hosts)
        *cls.servers, cls.member = cls.hosts
        cls.first = cls.servers[0]
        cls.left = [command for block in manual.blocks("README.md") for command in block.commands()
                    if ("README.md", block.section) not in manual.OTHER_TESTS]

    def take(self, part):
        """README's first command with this part that was not taken yet."""
        command = next(command for command in self.left if part in command.text)
        self.left.remove(command)
        return command

    def type(self, host, text, root=True):
        with terminal.Terminal(host.system, root) as shell:
            status, printed = shell.type(text, seconds=2 * lab.PATIENCE)
        self.assertEqual(status, 0, f"{host.address}: {text}\n{printed}")
        self.assertNotRegex(printed, "(?i)warning|passes nothing on", text)
        return printed

    def test_1_install(self):
        """The copies are made as scp would, from the folder above the tree."""
        *patterns, target = self.take("scp ").text.split()[1:]
        paths = [path for pattern in patterns for path in test_boot.debs("dht-share")
                 if path.match(pattern.removeprefix("../"))]
        self.assertEqual(len(paths), len(patterns))
        text = self.take("/tmp/dht_").text

        def install(host):
            terminal.make_user(host.system)
            for path in paths:
                host.system.put(path, f"{target.split(':')[1]}/{path.name}")
            self.type(host, text if host in self.servers else re.sub(r"\S+/dht_\S+", "", text))
        days.at_once(install, self.hosts)

    def test_2_the_directory(self):
        """Twice, so that the server is also started after its shutdown."""
        start, put, get, status, peers, stats, shutdown = map(self.take, (
            "systemctl start", "dht put", "dht get", "dhtctl status", "dhtctl peers",
            "dhtctl stats", "dhtctl shutdown"))
        for _ in range(2):
            self.type(self.first, start.text)
            for command in (put, get):
                self.assertEqual(manual.masked(self.type(self.first, command.text, command.root)),
                                 manual.masked("\n".join(command.shown)))
            self.assertIn("healthy", self.type(self.first, status.text))
            self.type(self.first, peers.text)
            self.assertRegex(self.type(self.first, stats.text), r"announce +1\b")
            self.type(self.first, shutdown.text)
            lab.wait_for(lambda: self.first.system.show("dht", "ActiveState") ==
                         {"ActiveState": "inactive"}, "the end of the server")

    def test_3_init_and_join(self):
        printed = self.type(self.first, self.take("dhtctl init").text).splitlines()[-1].strip()
        for name, data in FILES.items():
            self.first.system.put(data, f"{FOLDER}/{name}")
        published = self.type(self.first, self.take("dht publish").text)
        type(self).channel, = set(re.findall(r"llama@\w+", published))
        self.assertEqual(re.sub(r"echo \S+", "echo TOKEN", printed) + " --follow llama@KEY",
                         self.take("dhtctl join").text)
        for host in self.servers[1:]:
            self.type(host, f"{printed} --follow {self.channel}")
        token = self.first.type("dhtctl", "token", "--client").stdout.strip()
        self.type(self.member, self.take("dht join").text.replace("TOKEN", token))
        for host in self.servers:
            host.type("dhtctl", "wait", "--healthy", "--members", 3, seconds=lab.PATIENCE)

    def test_4_releases(self):
        follow, publish, rollback, progress = (
            self.take(part).text.replace("llama@KEY", self.channel)
            for part in ("dht follow", "dht publish", "--rollback", "dht progress"))
        self.type(self.member, follow)

        def all_have(files, command):
            self.assertIn("3 machines: 3 complete", self.type(self.first, command))
            for host in self.hosts[1:]:
                top = host.system.path(CURRENT)
                self.assertEqual({str(path.relative_to(top)): path.read_bytes()
                                  for path in top.rglob("*") if path.is_file()}, files)

        all_have(FILES, publish)
        self.first.system.put(b"[]\n", f"{FOLDER}/config.json")
        self.first.type("rm", "-r", f"{FOLDER}/tokens")
        self.first.type("chmod", "600", f"{FOLDER}/config.json")
        self.assertIn(f"may not read {FOLDER}/config.json",
                      self.first.type("dht", "index", FOLDER).stderr)
        self.first.type("chmod", "a+rX", f"{FOLDER}/config.json")
        all_have({"weights": FILES["weights"], "config.json": b"[]\n"}, publish)
        all_have(FILES, rollback)
        self.assertIn("3 machines: 3 complete", self.type(self.member, progress, False))

    def test_5_it_is_encrypted(self):
        """Plain HTTP gets the file from a machine's own service, and not from another's."""
        def get(address):
            run = self.member.type("sh", "-c", f"curl -sf --noproxy '*' "
                                   f"http://{address}:8480/sha256/{SUM} | sha256sum", user="user")
            return run.stdout.split()[0]
        self.assertEqual(get("127.0.0.1"), SUM)
        for host in self.servers:
            self.assertEqual(get(host.address), hashlib.sha256().hexdigest())

    def test_6_a_file_from_a_web_server(self):
        """Its log has the requests."""
        data = FILES["weights"][::-1]
        url, log = f"http://{self.first.address}:8000/model", "/root/web.log"
        self.first.system.put(data, "/srv/web/model")
        self.first.type("systemd-run", "--working-directory=/srv/web",
                        f"--property=StandardError=file:{log}", "python3", "-m", "http.server")
        text = self.take("--from").text.replace("URL", url)
        text = text.replace("HASH", hashlib.sha256(data).hexdigest())
        lab.wait_for(lambda: ":8000" in self.first.type("ss", "-Hltn").stdout, "the web server")
        days.at_once(lambda host: self.type(host, text), self.hosts)
        for host in self.hosts:
            self.assertEqual(host.system.path("/srv/models/model.bin").read_bytes(), data)
        self.assertEqual(self.first.type("cat", log).stdout.count("GET /model"), 1)

    def test_7_all_was_typed(self):
        self.assertEqual({next(filter(command.text.startswith, ELSEWHERE), command.text)
                          for command in self.left}, set(ELSEWHERE))


if __name__ == "__main__":
    days.main()
