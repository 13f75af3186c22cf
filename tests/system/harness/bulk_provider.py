# SPDX-License-Identifier: BSD-2-Clause
"""A provider that sends many small files in one response, as the test decides."""
import subprocess

import lab
import provider
import raw
import seeded
import webserver
from file_lists import ReleaseTest, fill, sha


def framed(data):
    return len(data).to_bytes(8, "big") + data


def nobody(test):
    how = {"user": 65534, "group": 65534, "extra_groups": []}
    try:
        subprocess.run([lab.DHT, "share", "--help"], check=True, capture_output=True, **how)
    except (PermissionError, subprocess.CalledProcessError):
        test.skipTest("this needs root, and a build that other users can run")
    return how


class Many(provider.Handler):
    """Has the files of its server, and notes each request: its method and its hashes."""
    disable_nagle_algorithm = True

    def note(self, more=()):
        names = [self.path.partition("?")[0][-64:], *more]
        self.server.requests.append((self.command, names))
        return [self.server.files[name] for name in names]

    def do_HEAD(self):
        data, = self.note()
        self.head(200, len(data), ETag=f'"sha256:{sha(data)}"')

    def do_GET(self):
        if self.path.startswith("/v1/"):
            self.reply(404)
        else:
            self.send_one(*self.note())

    def send_one(self, data):
        self.reply(200, data, Dht_Files="yes")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path.startswith("/v1/files/"):
            self.send_many(self.note(line[:64] for line in body.splitlines()))
        else:
            self.reply(404)

    def send_many(self, files):
        self.reply(200, b"".join(map(framed, files)), Dht_Files="yes")


class BulkTest(ReleaseTest):
    def release(self, count, size=2000):
        """Makes the source and its list. With 32 KiB or more, its fetch joins a line."""
        self.files = [seeded.data(size + at % 7) for at in range(count)]
        fill(self.source, {f"{at:04}": data for at, data in enumerate(self.files)})
        self.name = self.index()

    def web(self, handler, files):
        server = webserver.Server((lab.address(), 0), handler).start(self)
        server.files, server.requests = {sha(data): data for data in files}, []
        keys = [bytes.fromhex(name) for name in server.files]
        for at in range(0, len(keys), 32):
            self.asker.ask(raw.announce(raw.txid(), keys[at:at + 32], *server.server_address))
        return server

    def arrives(self):
        run = self.fetch(self.source / "SHA256SUMS")
        for at, data in enumerate(self.files):
            self.assertEqual((self.target / f"{at:04}").read_bytes(), data)
        return run
