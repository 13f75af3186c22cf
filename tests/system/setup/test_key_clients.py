# SPDX-License-Identifier: BSD-2-Clause
"""With a share key, local programs get files from other machines as they do without one. The
machines are those of joining.py. A program that is not installed is skipped."""
import base64
import hashlib
import json
import re
import shutil

import joining
import lab
import own_machine
import seeded

SIZE = 6 << 20


class KeyClients(joining.Machines):
    def setUp(self):
        super().setUp()
        self.giver, self.taker = self.machine(21), self.machine(22)
        token = self.keyed_token(self.cluster(1))
        self.taker.put("share.conf", 'share: { metrics = ( "127.0.0.1:8481" ); '
                                     'patience = "1m"; };\n')
        self.giver.join(token, "--share", "/srv/files")
        self.taker.join(token)
        self.data = seeded.data(SIZE)
        self.hash = self.offer("model", self.data)
        self.url = f"http://127.0.0.1:8480/sha256/{self.hash}"

    def offer(self, name, data):
        digest = hashlib.sha256(data).hexdigest()
        self.giver.path(f"/srv/files/{name}").write_bytes(data)
        self.taker.type("dht", "want", digest, "--wait", f"{lab.PATIENCE}s")
        return digest

    def needs(self, program):
        if not shutil.which(program):
            self.skipTest(f"{program} is not in PATH")

    def curl(self, *options):
        return self.taker.type("curl", "-sS", *options).stdout

    def has(self, data, path="/run/got"):
        self.assertTrue(self.taker.path(path).read_bytes() == data)

    def relayed(self):
        return int(re.search(r'{by="relay"} (\d+)', self.curl("http://127.0.0.1:8481/metrics"))[1])

    def test_curl(self):
        head = self.curl("-I", self.url)
        for line in ("HTTP/1.1 200 OK", f"Content-Length: {SIZE}", "Accept-Ranges: bytes",
                     "Digest: SHA-256=" + base64.b64encode(bytes.fromhex(self.hash)).decode()):
            self.assertIn(line, head.splitlines())
        self.assertNotIn(self.giver.address, head)
        self.assertIn(" 304 ", self.curl("-i", "-H", f'If-None-Match: "sha256:{self.hash}"',
                                         self.url))
        self.curl("-f", "-r", "0-99", "-o", "/run/got", self.url)
        self.has(self.data[:100])
        self.assertEqual(self.relayed(), 100)
        self.curl("-f", "-C", "-", "-o", "/run/got", self.url)
        self.has(self.data)
        self.assertEqual(self.relayed(), 100 + SIZE)  # the first piece is verified as a whole
        self.curl("-f", "-o", "/run/got", self.url)
        self.has(self.data)

        self.assertEqual(self.curl("-f", self.url.replace(self.hash, self.offer("empty", b""))), "")
        self.assertRegex(self.curl("-i", self.url.replace(self.hash, 64 * "a")),
                         "(?s) 404 .*Nobody has announced")
        providers = json.loads(self.curl(f"http://127.0.0.1:8480/v1/providers/{self.hash}"))
        self.assertEqual([one["ip"] for one in providers["providers"]], [self.giver.address])

    def test_aria2(self):
        self.needs("aria2c")
        said = self.taker.type("aria2c", "-k", "1M", "-x", "4", "-d", "/run", "-o", "got", self.url)
        self.assertIn("Verification finished successfully", said.stdout)
        self.has(self.data)

    def test_nix(self):
        """The original address is one where nobody listens."""
        self.needs("nix-build")
        self.taker.type("mkdir", "/run/nix")
        made = self.taker.type(
            "HOME=/run", "NIX_STORE_DIR=/run/nix/store", "NIX_STATE_DIR=/run/nix/state",
            "NIX_LOG_DIR=/run/nix/log", "nix-build", "--no-out-link", "--store", "local",
            *(word for option in (("build-users-group", ""), ("sandbox", "false"),
                                  ("substituters", ""), ("hashed-mirrors", "http://127.0.0.1:8480"))
              for word in ("--option", *option)), "-E",
            'import <nix/fetchurl.nix> { url = "http://127.0.0.1:1/a"; '
            f'sha256 = "{self.hash}"; }}')
        self.has(self.data, made.stdout.strip())

    def test_the_list_that_apt_prints(self):
        self.taker.type("dht", "fetch", "--list", "-", "-o", "/run/archives",
                        stdin=f"SHA256:{self.hash} a_1%3a2_all.deb\n")
        self.has(self.data, "/run/archives/a_1%3a2_all.deb")


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
