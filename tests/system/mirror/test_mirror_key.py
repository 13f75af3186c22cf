# SPDX-License-Identifier: BSD-2-Clause
"""The certificate by which containerd recognizes dht share. Python's TLS client stands in for
containerd here; tests/boot/test_containerd.py and test_mirror_upgrade.py use the real one.
"""
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import time

import lab
import samples
import sharing

PLAIN, PINNED = "http://127.0.0.1:8480", "https://127.0.0.1:8480"
OLD = ("# dht mirror: begin; 'dht mirror remove' takes these lines away; first host\n{}"
       '[host."{}"] # dht mirror\n  capabilities = ["pull"] # dht mirror\n# dht mirror: end\n')
NOBODY = 65534


class MirrorKey(sharing.ShareTest):
    """Commands see folders of the test as /etc and /var/lib."""

    def setUp(self):
        super().setUp()
        self.etc, self.lib = self.home / "etc", self.home / "lib"
        self.etc.mkdir()
        self.lib.mkdir()
        self.state = self.lib / "dht-share"
        self.hosts = self.etc / "containerd/certs.d/_default/hosts.toml"

    def command(self, *words):
        return [*self.space.starter, "unshare", "--mount", "sh", "-ec",
                f'mount -n --bind {self.lib} /var/lib; mount -n --bind {self.etc} /etc; exec "$@"',
                "-", *map(str, words)]

    def type(self, *words, status=0):
        done = subprocess.run(self.command(*words), text=True, capture_output=True,
                              env=lab.clean_environment(), timeout=lab.PATIENCE)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def add(self, *words):
        return self.type(lab.DHT, "mirror", "add", *words)

    def start(self, *options, state=None):
        self.server = getattr(self, "server", None) or self.serve()
        (state or self.state).mkdir(exist_ok=True)
        sharer = self.share("--to", sharing.NETWORK, *options, self.folder,
                            STATE_DIRECTORY=str(state or self.state))
        sharer.says("sharing")
        return sharer

    def put(self, name, text):
        path = self.etc / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def ask(self, path="/v1/health", address="127.0.0.1", name=None, port=8480, source=None):
        """A request that trusts only the certificate in hosts.toml."""
        trust = ssl.create_default_context(cafile=self.hosts)
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with self.space.socket(family, socket.SOCK_STREAM) as client:
            client.settimeout(lab.PATIENCE)
            client.bind((source or address, 0))
            client.connect((address, port))
            with trust.wrap_socket(client, server_hostname=name or address) as tls:
                tls.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
                return b"".join(iter(lambda: tls.recv(4096), b""))

    def assert_trusted(self, **more):
        self.assertRegex(self.ask(**more), b"(?s)^HTTP/1.. 200 .*ok\n$")

    def assert_status(self, problem, *words):
        done = self.type(lab.DHT, "-o", "json", "mirror", "status", *words,
                         status=8 if problem else 0)
        self.assertRegex("".join(one["message"] for one in json.loads(done.stdout)["problems"]),
                         problem or "^$")
        return done

    # ---- The service ----

    def test_it_is_added_before_the_first_start_and_outlasts_restarts(self):
        self.add()
        self.assertEqual([path.stat().st_mode & 0o777 for path in (
            self.state, self.state / "mirror.key", self.state / "mirror.crt")],
            [0o711, 0o600, 0o644])
        for public in (self.hosts, self.state / "mirror.crt"):
            self.assertNotIn("PRIVATE", public.read_text())
        key = self.home / "share.key"
        key.write_text(f"{'5a' * 32}\n")
        key.chmod(0o600)
        for options in ((), ("--key-file", key), ("--listen", "0.0.0.0:8480"),
                        ("--key-file", key, "--listen", "0.0.0.0:8480")):
            with self.subTest(options=options):
                sharer = self.start(*options)
                self.assert_trusted()
                self.assert_trusted(name="localhost")
                self.assert_status(None)
                # Another machine is shown no certificate, which would let it do without the key.
                with self.assertRaises((ssl.SSLError, ConnectionError)):
                    self.ask(address=sharing.ADDRESS, name="127.0.0.1")
                self.assertNotIn("127.0.0.1", sharer.stop()[2])

    @samples.each("mirror")
    def test_a_stored_key_and_its_entry_still_match(self, sample):
        sample.unpack(self.home)
        before = self.hosts.read_text()
        self.start()
        self.assert_trusted()
        self.assert_status(None)
        self.add()
        self.assertEqual(self.hosts.read_text(), before)
        self.type(lab.DHT, "mirror", "remove")
        self.assertEqual(self.hosts.read_text(), samples.OWN_HOSTS)

    def test_another_port_at_the_loopback_address_of_ipv6(self):
        self.add("--url", "http://[::1]:9000")
        self.start("--listen", "[::1]:9000", "--listen", sharing.PLACE)
        self.assert_trusted(address="::1", port=9000)

    def test_a_service_with_another_key_is_not_trusted(self):
        self.add()
        self.start(state=self.home / "other")
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.ask()
        self.assert_status("bypasses the mirror")

    def test_a_lost_or_damaged_key_is_noticed_and_replaced_without_a_restart(self):
        self.start()
        self.assertTrue((self.state / "mirror.crt").exists())
        self.add()
        key = self.state / "mirror.key"
        for spoil in (key.unlink, lambda: os.truncate(key, 300),
                      lambda: shutil.copy(self.state / "mirror.crt", key)):
            spoil()
            self.assert_status("bypasses the mirror.*_default/hosts.toml: run dht mirror add")
            self.assertIn("added", self.add().stdout)
            self.assert_trusted()
            self.assert_status(None)
        (self.state / "mirror.crt").unlink()
        self.assertIn("unchanged", self.add().stdout)

    # ---- dht mirror add ----

    def test_inside_another_service_it_pins_the_certificate_of_dht_share(self):
        agent = self.home / "agent"
        agent.mkdir()
        add = ("env", f"STATE_DIRECTORY={agent}", lab.DHT, "mirror", "add")
        self.type(*add)
        self.start()
        self.assert_trusted()
        self.assertIn("unchanged", self.type(*add).stdout)
        self.assertEqual(list(agent.iterdir()), [])

    def test_it_finds_a_dht_share_with_another_state_folder(self):
        self.add()
        self.start(state=self.home / "other")
        self.type("env", f"STATE_DIRECTORY={self.home / 'other'}", lab.DHT, "mirror", "add")
        self.assert_trusted()

    def test_root_acts_as_the_owner_of_the_folder(self):
        self.state.mkdir()
        os.chown(self.state, NOBODY, NOBODY)
        (self.state / "mirror.key").touch(0o600)  # of a previous owner
        self.add()
        self.assertEqual({path.stat().st_uid for path in self.state.iterdir()}, {NOBODY})

    def test_only_a_certificate_is_copied_from_a_folder_that_cannot_be_written(self):
        """So it is in the chart's container."""
        def add(status):
            return self.type("sh", "-c", 'mount -n -o remount,bind,ro /var/lib; "$0" mirror add',
                             lab.DHT, status=status)

        self.state.mkdir()
        self.assertIn("cannot read the mirror's certificate", add(1).stderr)
        self.assertFalse(self.hosts.exists())
        self.add()
        with open(self.state / "mirror.crt", "a") as file:
            file.write("'''\n[host.'https://other.example']\n")
        self.assertIn("unchanged", add(0).stdout)

    def test_commands_that_start_together_agree(self):
        folders = [self.home / f"certs{n}" for n in range(6)]
        for process in [subprocess.Popen(self.command(lab.DHT, "mirror", "add", "--dir", folder),
                                         stdout=subprocess.DEVNULL, env=lab.clean_environment())
                        for folder in folders]:
            self.assertEqual(process.wait(lab.PATIENCE), 0)
        self.assertEqual(len({(one / "_default/hosts.toml").read_text() for one in folders}), 1)

    def test_the_certificate_stays_for_a_while_after_the_key_that_names_it(self):
        """containerd reads the file twice, and fails the pull if the certificate has gone."""
        for words in (("remove",), ("add", "--url", "http://192.0.2.7:8480")):
            self.add()
            log, began = self.home / "calls", time.monotonic()
            self.type("strace", "-fo", log, "-s", "4096", "-e", "trace=write", lab.DHT, "mirror",
                      *words)
            self.assertGreaterEqual(time.monotonic() - began, 1)
            first = re.search(r"write.*dht mirror: begin.*", log.read_text())[0]
            self.assertIn("BEGIN CERTIFICATE", first)
            self.assertNotIn("ca = ", first)

    def test_entries_without_tls_that_stay_get_a_warning(self):
        self.start()
        own = self.put("containerd/certs.d/own/hosts.toml", f'[host."{PLAIN}"]\n')
        for done in (self.add(), self.assert_status(None)):
            self.assertRegex(done.stderr, "own/hosts.toml names .* passwords")
        self.assertEqual(own.read_text(), f'[host."{PLAIN}"]\n')
        self.assertIn("passwords", self.add("--url", f"http://{sharing.PLACE}").stderr)

    # ---- Entries of 1.3.0 ----

    def test_the_status_names_an_old_entry(self):
        self.start()
        for folder in ("containerd/certs.d", "docker/certs.d"):
            self.put(f"{folder}/a.example/hosts.toml", OLD.format("", PLAIN))
            self.assert_status(f"{folder}/a.example/hosts.toml names {PLAIN}.* passwords")
            self.assert_status("passwords", "--dir", f"/etc/{folder}")
            self.add("--dir", f"/etc/{folder}")
            self.assert_status(None)

    def test_an_upgrade_converts_the_entries_of_dht_and_no_others(self):
        def upgrade():
            done = self.type("sh", lab.TOP / "systemd/upgrade-mirror", lab.DHT)
            self.assertEqual(done.stdout, "")
            return done.stderr

        self.assertEqual(upgrade(), "")
        self.assertFalse(self.state.exists())
        old = [self.put(f"{name}/hosts.toml", OLD.format("", PLAIN)) for name in (
            "containerd/certs.d/_default", "containerd/certs.d/a.example_5000_",
            "docker/certs.d/b.example:5000", "own place/docker.io", "../lib/named/docker.io",
            "../lib/rancher/k3s/agent/etc/containerd/certs.d/docker.io")]
        self.put("containerd/config.toml", "  config_path = '/nowhere:/var/lib/named'\n")
        port = self.put("containerd/certs.d/port/hosts.toml", OLD.format("", f"{PLAIN[:-1]}9"))
        private = self.put("containerd/certs.d/private/hosts.toml",
                           OLD.format('ca = ["ca.crt"] # dht mirror\n', PLAIN))
        private.with_name("ca.crt").touch()
        link = self.put("containerd/certs.d/link/notes", "").with_name("hosts.toml")
        link.symlink_to("../private/hosts.toml")
        others = {self.put(f"containerd/certs.d/{name}/hosts.toml", text): text for name, text in (
            ("by-hand", f'[host."{PLAIN}"]\n'), ("without", 'server = "https://c.example"\n'),
            ("far", OLD.format("", "http://192.0.2.9:8480")))}

        self.assertRegex(upgrade(), r"\Adht: \S+/far/hosts.toml still names [^\n]*\n\Z")
        certificate = (self.state / "mirror.crt").read_text()
        for path in (*old, private):
            self.assertIn(f'[host."{PINNED}"]', path.read_text())
            self.assertIn(certificate, path.read_text())
            self.assertNotIn(PLAIN, path.read_text())
        self.assertIn(f'[host."{PINNED[:-1]}9"]', port.read_text())
        self.assertIn('ca = ["ca.crt"]', private.read_text())
        self.assertEqual({path: path.read_text() for path in others}, others)
        self.assertFalse((self.etc / "docker/certs.d/_default").exists())


lab.main()
