# SPDX-License-Identifier: BSD-2-Clause
"""Machines with a share key."""
import contextlib
import os
import socket
import struct
import subprocess
import threading

import lab
import seeded
import testbed
from testbed import METRICS, PORT

PASS_SOCKET, LIFETIME_S = "\0dht-share/1/pass", 900


def new_key():
    return seeded.data(32)


def read_all(connection):
    parts = []
    with contextlib.suppress(ConnectionResetError):
        while part := connection.recv(65536):
            parts.append(part)
    return b"".join(parts)


class Host(testbed.Machine):
    """A machine, on which dht share may be started."""

    def __init__(self, test):
        super().__init__(test.bed)
        self.test, self.key_file = test, self.home / "key"
        self.settings = {"metrics": [f"{self.ip}:{METRICS}"], "patience": "1m"}

    def write_keys(self, *keys):
        fresh = self.home / "key.new"
        fresh.touch(0o600)
        fresh.write_text("# a comment\n" + "".join(f"{key.hex()}\n" for key in keys))
        return fresh.replace(self.key_file)

    def configure(self, keys=(), **settings):
        if keys:
            settings["key_file"] = self.write_keys(*keys).name
        super().configure(**settings)

    def share(self, *keys, before=(), **settings):
        self.configure(keys, **settings)
        self.start_service(before=before)
        self.wait_sharing()
        return self

    def reload(self, *keys, status=0, **settings):
        self.configure(keys, **settings)
        self.test.assertEqual(lab.dht("share", "--reload", self.service.pid).returncode, status)

    def get(self, ip, path, port=PORT):
        """Returns the whole response to a plain request."""
        connection = self.connect(ip, port)
        connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        return read_all(connection)

    def metric(self, name):
        return self.metrics()[f"dht_share_{name}"]

    def refusals(self, reason):
        return self.metric(f'refused_connections_total{{reason="{reason}"}}')

    def requests(self, by):
        return self.metric(f'peer_requests_total{{by="{by}"}}')

    def fetch(self, *options, status=0, **more):
        """Fetches the test's file, and returns the messages."""
        file = self.home / "file"
        file.unlink(missing_ok=True)
        notes = self.test.ends(self.start("fetch", self.test.hash, "-o", file, *options, **more),
                               status)
        if status == 0:
            self.test.assertTrue(file.read_bytes() == self.test.data)
        else:
            self.test.assertEqual(list(self.home.glob("*.part")) + list(self.home.glob("file")),
                                  [])
        return notes

    def progress(self):
        return self.start("progress", self.test.hash, "--output", "plain").stdout.read()

    def tls(self, ip, name, secret, *options):
        """Starts s_client. Its input goes to the server."""
        process = subprocess.Popen(
            [*self.space.starter, "openssl", "s_client", "-quiet", "-connect", f"{ip}:{PORT}",
             "-psk_identity", name, "-psk", secret.hex(), *options],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.test.addCleanup(process.__exit__, None, None, None)
        self.test.addCleanup(process.kill)
        return process

    def get_by_tls(self, ip, name, secret, *options, headers=""):
        request = f"GET /sha256/{self.test.hash} HTTP/1.0\r\n{headers}\r\n".encode()
        return self.tls(ip, name, secret, *options).communicate(request, lab.PATIENCE)[0]

    def serve(self, listener, handle):
        """Calls handle(connection) in a thread for each connection."""
        def one(connection):
            with connection, contextlib.suppress(OSError):
                handle(connection)

        def accept():
            with listener, contextlib.suppress(OSError):
                while True:
                    threading.Thread(target=one, args=listener.accept()[:1], daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()
        self.test.addCleanup(listener.shutdown, socket.SHUT_RDWR)

    def pose_as_service(self, grant, uid=0):
        """Answers at the socket for passes with grant(), a lifetime and a pass. Returns a list
        of what each client has sent."""
        listener, heard = self.space.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET), []
        listener.bind(PASS_SOCKET)
        os.seteuid(uid)
        try:
            listener.listen()
        finally:
            os.seteuid(0)

        def handle(connection):
            lifetime_s, (name, secret) = grant()
            with contextlib.suppress(OSError):
                connection.send(struct.pack("=I61s32s3x", lifetime_s, name.encode(), secret))
            heard.append(read_all(connection))

        self.serve(listener, handle)
        return heard

    def pose_as_provider(self, handle):
        listener = self.space.socket()
        listener.bind((self.ip, PORT))
        listener.listen()
        self.serve(listener, handle)
        self.test.ends(self.start("put", self.test.hash, "--port", PORT))
