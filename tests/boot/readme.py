# SPDX-License-Identifier: BSD-2-Clause
"""A new user follows README.md on three fresh Debians: one server, its settings, a cluster, and
then releases on the same machines. A fourth machine, which is no server, gets dht as
doc/install.md says. The commands are typed as they stand there, and in that order.
They must print what is shown, and no warning.

The tests tell one story, in the order of their names.
"""
import hashlib
import re
import unittest

import artifacts
import days
import debian
import lab
import manual
import screens
import terminal

FOLDER, CURRENT = "/srv/models/next", "/srv/models/llama/current"
FILES = {"weights": bytes(range(256)) * 20000, "config.json": b"{}\n", "tokens/words": b"a b c\n"}
SUM = hashlib.sha256(FILES["weights"]).hexdigest()
CONF, = (block.text for block in manual.blocks("README.md") if not block.commands())

# The start of commands that are not typed here → what runs them instead.
ELSEWHERE = {
    "apt-get update": "nothing: these machines reach no mirror, and have the libraries",
    "./package": "./check package and debian13",
    "tar -xf": "test_package.py, which also types the first release, without a dht.conf",
    "dnf install": "nothing, as Debian has no use for dnf: test_package.py runs rpm",
    "./check": "CI, and ./check boot runs this test",
    "./demo": "./check demo, which compares its output",
    "make bench": "nothing: these measure for minutes, and need a machine of their own",
    "apt-get install -y gcc": "./demo installs these packages; tests/lint/guides.py compares them",
    "./bootstrap": "each stage of ./check that builds",
    "../configure": "the same",
    "make install": "./check dist and parts",
    "make html": "./check package; tests/lint/html_site.py checks the site",
    "make uninstall": "the same",
    "dht share FOLDER": "./demo, which runs it without a service",
    "dht follow CHANNEL": "the same",
    "systemd-sysusers": "nothing: the packages' scripts take these steps",
}


def commands_of(document):
    return [command for block in manual.blocks(document)
            if (document, block.section) not in manual.OTHER_TESTS for command in block.commands()]


class Steps(unittest.TestCase):
    """A subclass may choose another Debian, and another way to install."""
    suite = debian.SUITE

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = [days.Host(cls.bed, address, suite=cls.suite)
                     for address in (*days.ADDRESSES, "192.0.2.21")]
        days.at_once(days.Host.boot, cls.hosts)
        *cls.servers, cls.member = cls.hosts
        cls.first = cls.servers[0]
        cls.followers = cls.servers[1:]
        cls.left = [command for name in manual.FIRST_STEPS for command in commands_of(name)
                    if not command.text.startswith(tuple(ELSEWHERE))]
        cls.values = {}  # README's placeholder → what it stands for

    def take(self, part):
        """The next command of the documents, which must have this part."""
        self.assertIn(part, self.left[0].text)
        return self.left.pop(0)

    def filled_in(self, text):
        for placeholder, value in self.values.items():
            text = text.replace(placeholder, value)
        return text

    def type(self, host, text, root=True, status=0, token=None):
        with terminal.Terminal(host.system, root) as shell:
            got, printed = shell.type(self.filled_in(text),
                                      terminal.pasting(token or self.values.get("TOKEN")),
                                      seconds=4 * lab.PATIENCE)
        self.assertEqual(got, status, f"{host.address}: {text}\n{printed}")
        self.assertNotRegex(printed, "(?i)warning|passes nothing on", text)
        return printed

    def check_output(self, command, printed):
        self.assertTrue(screens.matches(map(self.filled_in, command.shown), printed),
                        f"{command.text}\n{printed}")

    def type_and_compare(self, command, *hosts):
        for host in hosts:
            self.check_output(command, self.type(host, command.text, command.root))

    def type_and_remember(self, command, placeholder, pattern):
        """Types a command that prints what a placeholder stands for, on the first machine."""
        printed = self.type(self.first, command.text)
        self.values[placeholder], = set(re.findall(pattern, printed))
        self.check_output(command, printed)

    def wait_for_cluster(self):
        for host in self.servers:
            self.type(host, f"dhtctl wait --healthy --members 3 -t {lab.PATIENCE}s")

    def wait_for_followers(self):
        self.first.until("dht", "progress", self.values["llama@KEY"], "--expect", "2", "--once",
                         seconds=lab.PATIENCE)

    def wait_until_stopped(self, host):
        lab.wait_for(lambda: host.system.show("dht", "ActiveState") == {"ActiveState": "inactive"},
                     "the end of the server")

    def check_release(self, hosts, files):
        for host in hosts:
            top = host.system.path(CURRENT)
            self.assertEqual({str(path.relative_to(top)): path.read_bytes()
                              for path in top.rglob("*") if path.is_file()}, files)

    def test_01_install(self):
        text = self.take("build-package").text

        def install(host):
            terminal.make_user(host.system)
            for path in artifacts.debs("dht-share"):
                host.system.put(path, f"/root/build-package/{path.name}")
            self.type(host, text)
            self.assertIn("127.0.0.1:8470", self.type(host, "dht ping", root=False))
        days.at_once(install, self.servers)

    def test_02_one_machine(self):
        for part in ("systemctl start", "dht put", "dht get"):
            self.type_and_compare(self.take(part), self.first)
        self.assertIn("no other servers", self.type(self.first, self.take("dhtctl peers").text))
        self.assertRegex(self.type(self.first, self.take("dhtctl stats").text), r"announce +1\b")
        self.type(self.first, self.take("dhtctl shutdown").text)
        self.wait_until_stopped(self.first)

    def test_03_the_configuration_file(self):
        """The server takes the file's address and password. The package's files stay as they are,
        so that no upgrade asks about them."""
        self.first.system.put(CONF, "/root/10-local.conf")
        self.first.system.put(CONF.replace("\n#cluster", "\ncluster").replace("/etc/dht/", ""),
                              "/root/with-seeds.conf", mode=0o600)
        self.first.type("sh", "-c", "umask 077; dhtctl keygen > /root/cluster.key")
        self.assertIn("192.0.2.13", self.first.type(
            "dhtd", "--print-config", "-c", "/root/with-seeds.conf").stdout, "the commented line")
        self.type_and_compare(self.take("install -m"), self.first)
        self.assertNotIn("/etc/", self.first.type("sh", "-c", "dpkg --verify dht || :").stdout)
        self.type_and_compare(self.take("systemctl restart"), self.first)
        self.assertEqual(self.first.system.show("dht", "Type", "WatchdogUSec"),
                         {"Type": "notify", "WatchdogUSec": "10s"})
        self.type(self.followers[0], f"dht -S {self.first.address} ping", root=False)
        self.first.system.put(re.search(r'password = "(.*?)"', CONF)[1], "/root/word", mode=0o600)
        self.exit_and_start()

    def exit_and_start(self):
        self.type(self.first, "dht exit --password-file word")
        self.wait_until_stopped(self.first)
        self.type(self.first, "systemctl start dht")

    def test_04_a_cluster(self):
        """From here on, the client asks its own server over loopback."""
        self.type_and_remember(self.take("dhtctl init"), "TOKEN", r"dht1\.\S+")
        self.exit_and_start()

    def test_05_a_first_release(self):
        # The bad release removes this file, so the reader has to be asked for it.
        self.assertRegex((manual.SOURCE / "README.md").read_text(),
                         rf"your files and a config\.json into\s{FOLDER}")
        for name, data in FILES.items():
            self.first.system.put(data, f"{FOLDER}/{name}")
        self.type_and_remember(self.take("dht publish"), "llama@KEY", r"llama@\w+")
        for host, name in zip(self.followers, ("gpu1", "gpu2")):
            host.type("hostname", name)
        self.type_and_compare(self.take("dhtctl join"), *self.followers)
        self.wait_for_followers()
        self.type_and_compare(self.take("dht progress"), self.followers[-1])
        self.check_release(self.followers, FILES)
        self.wait_for_cluster()
        self.assertIn("healthy", self.type(self.first, self.take("dhtctl status").text))
        peers = self.type(self.first, "dhtctl peers")
        for host in self.followers:
            self.assertIn(host.address, peers)
        self.assertIn("192.0.2.7:8000",
                      self.type(self.followers[0], "dht get --file /etc/os-release", root=False))

    def test_06_a_change_and_its_rollback(self):
        self.type_and_compare(self.take("echo "), self.first)
        self.type_and_compare(self.take("--wait"), self.first)
        self.check_release(self.followers, {**FILES, "config.json": b'{"temperature": 2}\n'})
        self.type_and_compare(self.take("--rollback"), self.first)
        self.check_release(self.followers, FILES)

    def test_07_a_file_from_a_web_server(self):
        """Its log has the requests."""
        data = FILES["weights"][::-1]
        url, log = f"http://{self.first.address}:8000/model", "/root/web.log"
        self.first.system.put(data, "/srv/web/model")
        self.first.type("systemd-run", "--working-directory=/srv/web",
                        f"--property=StandardError=file:{log}", "python3", "-m", "http.server")
        text = self.take("--from").text.replace("URL", url)
        text = text.replace("HASH", hashlib.sha256(data).hexdigest())
        lab.wait_for(lambda: ":8000" in self.first.type("ss", "-Hltn").stdout, "the web server")
        days.at_once(lambda host: self.type(host, text), self.servers)
        for host in self.servers:
            self.assertEqual(host.system.path("/srv/models/model.bin").read_bytes(), data)
        self.assertEqual(self.first.type("cat", log).stdout.count("GET /model"), 1)

    def test_08_a_bad_release_stops(self):
        def link_times():
            return [host.type("stat", "-c", "%z", CURRENT).stdout for host in self.followers]

        self.type_and_compare(self.take("dht follow"), *self.followers)
        self.wait_for_followers()
        before = link_times()
        self.type_and_compare(self.take("rm "), self.first)
        publish = self.take("--batch")
        printed = self.type(self.first, publish.text, status=7)
        canary, = (host for host, old, new in zip(self.followers, before, link_times())
                   if old != new)
        # Either follower may be the canary. In README it is the first one.
        self.check_output(publish, printed.replace(canary.address, self.followers[0].address))
        self.check_release(self.followers, FILES)

    def test_09_a_machine_that_is_no_server(self):
        """The copies are made as scp would, from build-package."""
        *patterns, target = self.take("scp ").text.split()[1:]
        paths = [path for pattern in patterns for path in artifacts.debs("dht-share")
                 if path.match(pattern)]
        self.assertEqual(len(paths), len(patterns))
        terminal.make_user(self.member.system)
        for path in paths:
            self.member.system.put(path, f"{target.split(':')[1]}/{path.name}")
        self.type(self.member, re.sub(r"\S+/dht_\S+", "", self.take("/tmp/dht_").text))
        token = self.first.type("dhtctl", "token", "--client").stdout.strip()
        self.type(self.member, "dht join --share /srv/models --follow llama@KEY", token=token)

    def test_10_a_repaired_release_and_a_rollback(self):
        self.first.system.put(b"[]\n", f"{FOLDER}/config.json", mode=0o600)
        self.first.type("rm", "-r", f"{FOLDER}/tokens")
        self.assertIn(f"may not read {FOLDER}/config.json",
                      self.first.type("dht", "index", FOLDER).stderr)
        self.first.type("chmod", "a+rX", f"{FOLDER}/config.json")
        self.type(self.first, f"dht publish llama@KEY {FOLDER} --expect 3 --wait 10m")
        self.check_release(self.hosts[1:], {"weights": FILES["weights"], "config.json": b"[]\n"})
        self.type(self.first, "dht publish llama@KEY --rollback --wait 10m")
        self.check_release(self.hosts[1:], FILES)
        self.assertIn("3 machines: 3 complete",
                      self.type(self.member, "dht progress llama@KEY", root=False))

    def test_11_it_is_encrypted(self):
        """Plain HTTP gets the file from a machine's own service, and not from another's."""
        def get(address):
            run = self.member.type("sh", "-c", f"curl -sf --noproxy '*' "
                                   f"http://{address}:8480/sha256/{SUM} | sha256sum", user="user")
            return run.stdout.split()[0]
        self.assertEqual(get("127.0.0.1"), SUM)
        for host in self.servers:
            self.assertEqual(get(host.address), hashlib.sha256().hexdigest())

    def test_12_without_root_or_systemd(self):
        """The installed programs stand in for those of a build folder."""
        host = self.first
        host.type("ln", "-s", "/usr/sbin/dhtd", "/usr/bin/dhtctl", "/usr/bin/dht", terminal.HOME)
        with terminal.Terminal(host.system, root=False) as shell:
            for part in ("try.conf", "./dhtd", " wait", " put", " get", " stats", " shutdown"):
                status, printed = shell.type(self.take(part).text)
                self.assertEqual(status, 0, printed)
                if part == " get":
                    self.assertRegex(printed, r"127\.0\.0\.\d+:8000")
            self.assertEqual(shell.type("wait $!")[0], 0)

    def test_13_all_was_typed(self):
        self.assertEqual(self.left, [])
        texts = [command.text for name in manual.FIRST_STEPS for command in commands_of(name)]
        # A start must not hide a new example, or a new option of one.
        self.assertEqual(
            {command.text.split("#")[0].strip() for command in commands_of("README.md")
             if command.text.startswith(("./demo", "./package", "./check"))},
            {"./demo", "./package", "./check"})
        for start in ELSEWHERE:
            self.assertTrue(any(text.startswith(start) for text in texts), start)
