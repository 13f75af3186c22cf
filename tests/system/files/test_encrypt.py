# SPDX-License-Identifier: BSD-2-Clause
"""With a share key only its holders get a byte, and a fetch never falls back to plain HTTP.

Each machine has a network namespace, because loopback stays plain. Passes are made here a second
time, from their description, and OpenSSL's s_client is a second client."""
import contextlib
import hashlib
import os
import pathlib
import pwd
import select
import ssl
import subprocess
import tempfile
import time

import lab
import machines
import own_machine
import seeded
from share_keys import LIFETIME_S, Host, new_key, read_all
from testbed import PORT

HANDSHAKE = "failed the TLS handshake: check that both machines have the same share key"


def key_id(key):
    return hashlib.blake2b(key, digest_size=32).hexdigest()[:8]


def make_pass(key, left_s=LIFETIME_S):
    """Returns a name and its secret."""
    name = f"1.{key_id(key)}.{int(time.time()) + left_s:016x}.{seeded.data(16).hex()}"
    text = f"dht share pass {name}".encode()
    return name, hashlib.blake2b(text, digest_size=32, key=key).digest()


def client_hello():
    """The first message of a TLS client that has no pre-shared key."""
    context, sent = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), sent, server_hostname="a").do_handshake()
    return sent.read()


class Encrypt(machines.NetworkTest):
    SIZE = 600_000

    def setUp(self):
        super().setUp()
        self.key, self.client = new_key(), Host(self)

    def provider(self, *keys, **settings):
        host = Host(self)
        (host.shared / "file").write_bytes(self.data)
        return host.share(*keys, **settings)

    def certificate(self, ip):
        """Returns a file with a key and its certificate for this address."""
        file = self.folder / "certificate"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a",
                        "-addext", f"subjectAltName=IP:{ip}", "-keyout", file, "-out", file],
                       check=True, capture_output=True)
        return file

    def web_handler(self, certificate, requests):
        """Serves the file over HTTPS, and notes the requests."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)

        def handle(connection):
            with context.wrap_socket(connection, server_side=True) as secured:
                requests.append(secured.recv(4096))
                secured.sendall(f'HTTP/1.0 200 OK\r\nETag: "sha256:{self.hash}"\r\n'
                                f'Content-Length: {self.SIZE}\r\n\r\n'.encode() + self.data)
        return handle

    # ---- Who gets the file ----

    def test_members_get_it(self):
        provider = self.provider(self.key)
        provider.logs(f'key {key_id(self.key)}, encryption "require"')
        self.client.fetch("--key-file", self.client.write_keys(self.key))
        member = Host(self).share(self.key)
        member.key_file.unlink()
        member.fetch()
        self.assertRegex(member.progress(), rf"{provider.ip}:{PORT}\s.*complete")
        self.assertTrue(provider.get("127.0.0.1", f"/sha256/{self.hash}").endswith(self.data))
        self.assertEqual(provider.requests("plain"), 0)
        self.assertGreater(provider.requests("first_key"), 0)
        self.assertEqual(provider.metric('encryption{mode="require"}'), 1)
        self.assertEqual(provider.metric(f'key{{id="{key_id(self.key)}"}}'), 1)

    def test_another_client_with_a_pass(self):
        ip, good = self.provider(self.key).ip, make_pass(self.key)
        self.assertTrue(self.client.get_by_tls(ip, *good).endswith(self.data))
        part = self.client.get_by_tls(ip, *good, headers="Range: bytes=7-300000\r\n")
        self.assertTrue(part.partition(b"\r\n\r\n")[2] == self.data[7:300001])
        self.assertEqual(self.client.get_by_tls(ip, *good, "-tls1_2"), b"")

    def test_key_from_a_credential(self):
        provider = Host(self)
        provider.write_keys(self.key).rename(provider.home / "dht.share_key")
        provider.share(before=["env", f"CREDENTIALS_DIRECTORY={provider.home}"])
        provider.logs(f"key {key_id(self.key)}")

    def test_bad_key_files(self):
        file = self.client.key_file
        for text, mode, message in ((self.key.hex(), 0o644, "others must not be able to read"),
                                    ("# none\n", 0o600, "has no key"),
                                    (f"{self.key.hex()}\nabc\n", 0o600, "key:2: "),
                                    (f"{self.key.hex()}\n" * 2, 0o600, "listed twice")):
            file.write_text(text)
            file.chmod(mode)
            for command in (["share", self.client.shared], ["fetch", self.hash],
                            ["progress", self.hash]):
                notes = self.ends(self.client.start(*command, "--key-file", file), 78)
                self.assertIn(message, notes)
                self.assertNotIn(self.key.hex(), notes)
        share = self.client.start("share", self.folder, "--key-file", file)
        self.assertIn("is in a shared folder", self.ends(share, 78))

    # ---- Who gets no byte ----

    def test_plain_http(self):
        provider = self.provider(self.key)
        for host in (self.client, provider):  # a pod may have the address of its node
            for path in (f"/sha256/{self.hash}", f"/v1/pieces/{self.hash}", "/v2/"):
                head, _, body = host.get(provider.ip, path).partition(b"\r\n\r\n")
                self.assertRegex(head.decode(), rf"(?s)^HTTP/1.1 426 .*Keys: {key_id(self.key)}")
                self.assertEqual(body, b"")
        self.assertIn("it requires a share key: set share.key_file", self.client.fetch(status=6))
        self.assertIn("it requires a share key", self.client.progress())
        provider.logs(f"refused a connection from {self.client.ip}: it uses plain HTTP")
        provider.service.kill()
        log = provider.log + provider.service.stderr.read()
        self.assertEqual(log.count(f"from {self.client.ip}:"), 1)

    def test_tls_without_a_key(self):
        provider = self.provider(self.key)
        trusting = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        trusting.check_hostname, trusting.verify_mode = False, ssl.CERT_NONE
        with self.assertRaises((ssl.SSLError, ConnectionResetError)):
            trusting.wrap_socket(self.client.connect(provider.ip))
        provider.logs("it uses TLS without a share key")

    def test_expired_and_edited_passes(self):
        provider = self.provider(self.key)
        name, secret = make_pass(self.key, -60)
        later = make_pass(self.key)[0][:28] + name[28:]
        for bad, reason in (((name, secret), "expired"), (make_pass(self.key, 86400), "expired"),
                            ((later, secret), "wrong_secret"), ((later, bytes(32)), "wrong_secret"),
                            ((later + "0", secret), "no_pass"), (("x" * 200, secret), "no_pass")):
            before = provider.refusals(reason)
            self.assertEqual(self.client.get_by_tls(provider.ip, *bad), b"")
            lab.wait_for(lambda r=reason, n=before: provider.refusals(r) == n + 1, reason)
        provider.logs("its pass has expired")
        provider.logs("its pass is forged")

    def test_removed_key(self):
        old = new_key()
        provider = self.provider(self.key, old)
        self.client.fetch("--key-file", self.client.write_keys(old))
        self.assertEqual(provider.requests("first_key"), 0)
        kept = self.client.tls(provider.ip, *make_pass(old))
        kept.stdin.write(f"HEAD /v2/ HTTP/1.1\r\nHost: {provider.ip}\r\n\r\n".encode())
        kept.stdin.flush()
        while kept.stdout.readline().strip():
            pass
        provider.reload(self.key)
        with contextlib.suppress(BrokenPipeError):
            os.write(kept.stdin.fileno(), f"GET /sha256/{self.hash} HTTP/1.0\r\n\r\n".encode())
        self.assertEqual(kept.stdout.read(), b"")
        self.assertEqual(self.client.get_by_tls(provider.ip, *make_pass(old)), b"")
        provider.logs("a share key that this machine does not have")

    def test_plain_connection_from_before_the_last_step(self):
        provider = self.provider(self.key, encryption="use", idle="1h")
        early = self.client.connect(provider.ip)
        early.sendall(b"GET ")
        self.client.fetch()
        self.assertGreater(provider.requests("plain"), 0)
        provider.reload(self.key)
        early.sendall(f"/sha256/{self.hash} HTTP/1.0\r\n\r\n".encode())
        self.assertEqual(read_all(early), b"")

    def test_failed_reload_keeps_the_key(self):
        provider = self.provider(self.key)
        provider.key_file.write_text("")
        provider.reload(key_file="key", status=78)
        provider.reload(encryption="require", status=78)
        self.assertIn(b" 426 ", self.client.get(provider.ip, f"/sha256/{self.hash}"))
        self.client.fetch("--key-file", self.client.write_keys(self.key))

    # ---- Whom a fetch believes ----

    def test_providers_without_the_key(self):
        """One has another fleet's key, one none, and one a certificate that is trusted."""
        foreign, plain, false, requests = self.provider(new_key()), self.provider(), Host(self), []
        certificate = self.certificate(false.ip)
        false.pose_as_provider(self.web_handler(certificate, requests))
        trust = ["env", f"CURL_CA_BUNDLE={certificate}", f"SSL_CERT_FILE={certificate}"]
        self.assertIn(HANDSHAKE, self.client.share(self.key).fetch(status=6, before=trust))
        self.assertEqual(requests, [])
        foreign.logs("it uses a share key that this machine does not have")
        self.assertEqual(foreign.refusals("plain") + foreign.requests("first_key"), 0)
        self.assertEqual(plain.metric('requests_total{result="here"}'), 0)
        self.assertIn("with the same share key", self.client.progress())

    def test_url_keeps_its_certificate_checks(self):
        web, requests = Host(self), []
        certificate, listener = self.certificate(web.ip), web.space.socket()
        listener.bind((web.ip, 443))
        listener.listen()
        web.serve(listener, self.web_handler(certificate, requests))
        options = ["--key-file", self.client.write_keys(self.key), "--from", f"https://{web.ip}/"]
        self.assertIn("certificate", self.client.fetch(*options, status=1))
        self.assertEqual(requests, [])
        self.client.fetch(*options, before=["env", f"CURL_CA_BUNDLE={certificate}"])
        for path in ("pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem",
                     "pki/ca-trust/extracted/pem/tls-ca-bundle.pem"):
            with self.subTest(path):
                self.client.fetch(*options, before=self.with_authorities(certificate, path))

    @staticmethod
    def with_authorities(certificate, path):
        """Returns a command prefix for a system that has its CA certificates in /etc/PATH."""
        return ["unshare", "--mount", "env", "-u", "CURL_CA_BUNDLE", "-u", "SSL_CERT_FILE", "sh",
                "-c", 'mount -t tmpfs none /etc && install -D "$0" "/etc/$1" && shift && exec "$@"',
                certificate, path]

    def with_settings(self, text):
        """Returns a command prefix that gives the machine this share.conf."""
        etc, top = own_machine.settings_folder(), pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        above = next(folder for folder in etc.parents if folder.exists())
        file = top / "upper" / etc.relative_to(above) / "share.conf"
        file.parent.mkdir(parents=True)
        file.write_text(f"share: {{ {text} }};")
        (top / "work").mkdir()
        before = ["unshare", "--mount", "sh", "-c",
                  'mount -t overlay -o "$0" none "$1" && shift && exec "$@"',
                  f"lowerdir={above},upperdir={top}/upper,workdir={top}/work", above]
        if subprocess.run([*before, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("there is no overlay file system here")
        return before

    def test_false_local_service(self):
        provider, keyed = self.provider(self.key, encryption="accept"), 'key_file = "k";'
        grants = [(0, ("", b"")), (LIFETIME_S, make_pass(self.key))]
        heard = self.client.pose_as_service(lambda: grants[0], pwd.getpwnam("nobody").pw_uid)
        self.client.configure([self.key])
        self.assertIn("another user's program has the socket",
                      self.ends(self.client.start("share", "--config", self.client.conf), 1))
        self.assertIn("an untrusted user has the socket",
                      self.client.fetch(status=6, before=self.with_settings(keyed)))
        self.assertEqual(provider.requests("plain"), 0)
        del grants[0]
        self.client.fetch()  # on a machine without a key it changes nothing
        self.assertEqual(provider.requests("first_key"), 0)
        self.assertEqual(set(lab.wait_for(lambda: heard, "a fetch has come")), {b""})

    def test_a_service_that_a_user_namespace_hides_cannot_turn_encryption_off(self):
        provider, hidden = self.provider(self.key, encryption="accept"), ["unshare", "-r"]
        if subprocess.run([*hidden, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("no user namespace can be made here")
        grants = [(0, ("", b"")), (LIFETIME_S, make_pass(self.key))]
        heard = self.client.pose_as_service(lambda: grants[0], pwd.getpwnam("nobody").pw_uid)
        before = [*self.with_settings('key_file = "k";'), *hidden]
        self.assertIn("an untrusted user has the socket",
                      self.client.fetch(status=6, before=before))
        del grants[0]
        self.client.fetch(before=before)
        self.assertEqual(provider.requests("plain"), 0)
        self.assertEqual(set(lab.wait_for(lambda: heard, "a fetch has come")), {b""})

    @lab.stress
    def test_service_that_hangs(self):
        provider = self.provider(self.key, encryption="use")
        lab.suspend(self.client.share(self.key).service)
        self.assertIn("gives no pass", self.client.fetch(status=6))
        self.assertEqual(provider.requests("plain"), 0)

    def test_service_that_should_run(self):
        provider = self.provider(self.key, encryption="use")
        for text in ('key_file = "k";', 'encryption = "use";'):
            self.assertIn("dht share is not running",
                          self.client.fetch(status=6, before=self.with_settings(text)))
        self.assertEqual(provider.requests("plain"), 0)

    # ---- A fetch that is running ----

    @contextlib.contextmanager
    def between_two_files(self, provider, *options):
        """One fetch gets a file before the block, and another after it."""
        second, to = seeded.data(1000), pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        fetch = self.client.start("fetch", self.hash, hashlib.sha256(second).hexdigest(), "-o", to,
                                  "--wait", "1h", *options)
        lab.wait_for((to / self.hash).exists, "the first file is there")
        yield
        (to / "second").write_bytes(second)
        (to / "second").rename(provider.shared / to.name)
        self.ends(fetch)

    def test_fetch_follows_the_service(self):
        provider, new = self.provider(), new_key()
        self.client.share()
        with self.between_two_files(provider):
            provider.reload(self.key)
            self.client.reload(self.key, encryption="use")
        with self.between_two_files(provider):
            provider.reload(new)
            self.client.reload(new, self.key)
        with self.between_two_files(provider):
            self.client.service.kill()
            self.client.service.wait()
        self.assertEqual(provider.refusals("plain") + provider.refusals("unknown_key"), 0)

    def test_fetch_follows_its_key_file(self):
        provider, new = self.provider(self.key), new_key()
        with self.between_two_files(provider, "--key-file", self.client.write_keys(self.key)):
            provider.reload(new)
            self.client.write_keys(new)
        self.assertEqual(provider.refusals("unknown_key"), 0)

    def test_fetch_renews_its_pass(self):
        provider = self.provider(self.key)
        self.client.pose_as_service(lambda: (15, make_pass(self.key)))
        with self.between_two_files(provider):
            self.key = new_key()
            provider.reload(self.key)
            time.sleep(1.1)  # a fifteenth of the lifetime
        self.assertEqual(provider.refusals("unknown_key"), 0)

    # ---- Limits ----

    def test_strangers_do_not_keep_members_out(self):
        provider = self.provider(self.key, connections=8, client_connections=4, idle="1h")
        # From the member's own address: silent ones, and ones that stop within the handshake.
        for start in (b"", client_hello()[:20]):
            crowd = []
            for _ in range(300):
                crowd.append(self.client.connect(provider.ip))
                crowd[-1].sendall(start)
            self.assertTrue(select.select(crowd, [], [], lab.PATIENCE)[0])
        provider.logs("it had not finished its handshake")
        self.client.fetch("--key-file", self.client.write_keys(self.key))

    def test_member_at_its_limit_is_told_so(self):
        provider = self.provider(self.key, client_connections=1, idle="1h", upload_rate="1K")
        busy = self.client.tls(provider.ip, *make_pass(self.key))
        busy.stdin.write(f"GET /sha256/{self.hash} HTTP/1.0\r\n\r\n".encode())
        busy.stdin.flush()
        self.assertIn(b" 200 ", busy.stdout.readline())
        self.assertRegex(self.client.get_by_tls(provider.ip, *make_pass(self.key)),
                         rb"(?s)^HTTP/1.. 503 .*Retry-After")


if __name__ == "__main__":
    lab.main()
