# SPDX-License-Identifier: BSD-2-Clause
"""containerd's mirror on a booted machine, through an upgrade from the last release, a lost key, a
downgrade and a purge. No pull fails, and only the registry gets the password.

DHT_DEBS is the folder of the .deb files, and DHT_OLD_DEBS that of the last release's. The tests
tell one story, in the order of their names.
"""
import json
import pathlib
import time
import unittest

import artifacts
import days
import images
import lab
import releases

SOURCE = pathlib.Path(__file__).resolve().parents[2]
ADDRESS = "192.0.2.11"
HOSTS = f"{images.CERTS}/{ADDRESS}:5000/hosts.toml"
SERVER = f'server = "http://{ADDRESS}:5000"\n'
HANDSHAKE = 10  # seconds that containerd would wait for a server that does not answer TLS
# Stands in for the stopped service, with or without TLS, and logs each request's password.
STAND_IN = """
import http.server, socket, ssl
class Server(http.server.ThreadingHTTPServer):
    def get_request(self):
        client, address = super().get_request()
        print("connection", file=log, flush=True)
        is_tls = client.recv(1, socket.MSG_PEEK) == b"\\x16"
        return tls.wrap_socket(client, server_side=True) if is_tls else client, address
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        given = self.headers["Authorization"]
        print(given, file=log, flush=True)
        self.send_response(404 if given else 401)
        self.send_header("WWW-Authenticate", 'Basic realm="mirror"')
        self.end_headers()
    do_HEAD = do_GET
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/srv/other.crt", "/srv/other.key")
server, log = Server(("127.0.0.1", 8480), Handler), open("/srv/stand-in.log", "w")
server.serve_forever()
"""


class MirrorUpgrade(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.old = artifacts.old_debs(releases.LAST)
        if not cls.old:
            raise unittest.SkipTest("DHT_OLD_DEBS has no packages of the last release")
        cls.host = host = days.Host(days.new_bed(cls.addClassCleanup), ADDRESS, "recipes")
        host.boot()
        host.system.put(images.REGISTRY_CONF, "/etc/docker/registry/config.yml")
        host.system.put(SERVER, HOSTS)
        host.system.put(STAND_IN, "/srv/stand-in.py")
        host.type("systemctl", "restart", "docker-registry", "containerd")
        host.type("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=other",
                  "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "/srv/other.key", "-out",
                  "/srv/other.crt")

    def pull(self, *options):
        image = images.push(self.host.space.path, ADDRESS, images.Image(ADDRESS))
        self.host.type("ctr", "content", "fetch", "--user", "user:secret", *options, "--hosts-dir",
                       images.CERTS, image.name)

    def status(self):
        return json.loads(self.host.type("dht", "-o", "json", "mirror", "status",
                                         check=False).stdout)

    def assert_mirror(self, is_asked, problem=None):
        before = self.status()["requests"]
        self.pull()
        self.assertEqual(self.status()["requests"] > before, is_asked)
        self.assertRegex("".join(one["message"] for one in self.status()["problems"]),
                         problem or "^$")

    def seen_by_a_stand_in(self, *options):
        log = self.host.system.path("/srv/stand-in.log")
        self.host.type("rm", "-f", "/srv/stand-in.log")
        self.host.type("systemctl", "stop", "dht-share")
        self.host.type("systemd-run", "--unit=stand-in", "python3", "/srv/stand-in.py")
        lab.wait_for(log.exists, "the stand-in")
        self.pull(*options)
        self.host.type("systemctl", "stop", "stand-in")
        self.host.type("systemctl", "start", "dht-share")
        return set(log.read_text().split())

    def install(self, packages):
        for path in packages:
            self.host.system.put(path, f"/srv/debs/{path.name}")
        self.host.system.run("sh", "-ec", "dpkg -i /srv/debs/*; rm -r /srv/debs", seconds=120)

    def test_1_the_last_release(self):
        self.install(self.old)
        self.host.type("dhtctl", "init", images.NETWORK, "--share", "/srv/models")
        self.host.type("dht", "mirror", "add")
        self.assert_mirror(True)

    def test_2_after_the_upgrade_only_the_service_gets_requests(self):
        self.install(artifacts.debs_in(artifacts.DEBS))
        self.assert_mirror(True)
        self.assertEqual(self.seen_by_a_stand_in(), {"connection"})
        self.assertEqual(self.seen_by_a_stand_in("--skip-verify"), {"connection"})
        self.assert_mirror(True)

    def test_3_without_the_certificate_the_stand_in_would_get_the_password(self):
        self.host.system.put(f'{SERVER}[host."http://127.0.0.1:8480"]\n', HOSTS)
        self.assertIn("Basic", self.seen_by_a_stand_in())
        self.host.system.put(SERVER, HOSTS)
        self.host.type("dht", "mirror", "add")

    def test_4_a_lost_key(self):
        self.host.type("rm", "/var/lib/dht-share/mirror.key")
        self.assert_mirror(False, "bypasses the mirror")
        self.host.type("dht", "mirror", "add")
        self.assert_mirror(True)

    def test_5_it_is_added_while_the_service_has_no_folder(self):
        self.host.type("systemctl", "stop", "dht-share")
        self.host.type("rm", "-r", "/var/lib/dht-share")
        self.pull()
        self.host.type("dht", "mirror", "add")
        self.host.type("systemctl", "start", "dht-share")
        self.assert_mirror(True)

    def test_6_a_downgrade(self):
        self.install(self.old)
        began = time.monotonic()
        self.pull()
        self.assertLess(time.monotonic() - began, HANDSHAKE)
        self.host.type("dht", "mirror", "add")
        self.assert_mirror(True)
        self.host.type("dht", "mirror", "remove")
        self.assertEqual(self.host.system.path(HOSTS).read_text(), SERVER)

    def test_7_a_purge(self):
        self.install(artifacts.debs_in(artifacts.DEBS))
        self.host.type("dht", "mirror", "add")
        self.host.type("dpkg", "--purge", "dht-share")
        self.assertIn("https://127.0.0.1:8480", self.host.system.path(HOSTS).read_text())
        self.pull()

    def test_8_the_archive_converts_entries_too(self):
        self.install(self.old)
        # The purge has left the server's share key to root. The service's message asks for this.
        self.host.type("chown", "root:_dht-share", "/etc/dht/share.key")
        self.host.type("dht", "mirror", "add")
        self.host.type("dpkg", "--remove", *artifacts.RUNTIME_PACKAGES)
        archive = artifacts.make_archive(SOURCE, artifacts.debs_in(artifacts.DEBS),
                                         artifacts.scratch(self.addCleanup) / "archive")
        self.host.system.put(archive, "/root/dht.tar.gz")
        self.host.system.run("sh", "-ec", "cd /root; tar -xf dht.tar.gz; dht/install", seconds=120)
        self.assertEqual(self.seen_by_a_stand_in(), {"connection"})


if __name__ == "__main__":
    days.main("recipes")
