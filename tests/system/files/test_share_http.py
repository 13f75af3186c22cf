# SPDX-License-Identifier: BSD-2-Clause
"""What `dht share` serves over HTTP, to clients that are slow, greedy, confused or not allowed."""
import concurrent.futures
import hashlib
import itertools
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time
import unittest

import lab
import network
import seeded

SHARE = (lab.LINKED if (lab.LINKED / "dht-share").exists() else lab.BUILD) / "dht-share"
SERVER, CLIENT, STRANGER = "192.0.2.7", "192.0.2.8", "203.0.113.9"
CROWD = "198.51.100"  # the client's machine has all 254 addresses of this network
PORT = 8480
SOON_S = 20  # seconds that a prompt answer may take
CONNECTIONS = 200
BIG_MIB = lab.size(8, 64)  # more than the buffers of a connection hold
IDLE = lab.size(600, 10000)  # connections


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def request(digest, method="GET", headers=""):
    """A request that the server passes on to no other."""
    return (f"{method} /sha256/{digest}?hop=1 HTTP/1.1\r\nHost: {SERVER}\r\n"
            f"{headers}Connection: close\r\n\r\n").encode()


class Shared(unittest.TestCase):
    """One machine shares a folder with the network of another."""
    idle_s = 10 * lab.PATIENCE  # no client is cut off because the machine is busy

    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0:
            raise unittest.SkipTest("network namespaces are made by root")
        wire = network.Wire()
        cls.addClassCleanup(wire.end)
        cls.server, cls.client, cls.stranger = (
            wire.place(address + "/24") for address in (SERVER, CLIENT, STRANGER))
        cls.client.run("ip", "route", "add", "local", CROWD + ".0/24", "dev", "lo")
        cls.server.run("ip", "route", "add", CROWD + ".0/24", "via", CLIENT)
        cls.server.run("ip", "route", "add", "203.0.113.0/24", "dev", "eth0")
        cls.stranger.run("ip", "route", "add", "192.0.2.0/24", "dev", "eth0")
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name) / "shared"
        cls.fill()
        cls.directory = lab.Server({"listen": {"address": SERVER}}, starter=cls.server.starter)
        cls.addClassCleanup(cls.directory.end)
        cls.start()

    @classmethod
    def fill(cls):
        cls.folder.mkdir()
        cls.big = seeded.data(1 << 20) * BIG_MIB
        cls.text = b"some text\n"
        (cls.folder / "big").write_bytes(cls.big)
        (cls.folder / "text").write_bytes(cls.text)
        cls.secret = cls.folder.parent / "secret"
        cls.secret.write_text("not shared\n")
        (cls.folder / "link").symlink_to(cls.secret)
        (cls.folder / "up").symlink_to("..")

    @classmethod
    def start(cls):
        conf = cls.folder.parent / "share.conf"
        conf.write_text(lab.config_text({"share": {
            "to": [f"{SERVER}/32", f"{CLIENT}/32", f"{CROWD}.0/24"],
            "listen": [f"{SERVER}:{PORT}"], "connections": CONNECTIONS, "client_connections": 8,
            "idle": f"{cls.idle_s}s", "announcers": [f"{CLIENT}/32"]}}))
        conf.chmod(0o600)
        cls.log = open(cls.folder.parent / "log", "w+", encoding="utf-8")
        cls.addClassCleanup(cls.log.close)
        cls.process = subprocess.Popen(
            [*cls.server.starter, str(SHARE), "-S", SERVER, "share", "--config", str(conf),
             str(cls.folder)],
            stdin=subprocess.DEVNULL, stdout=cls.log, stderr=cls.log,
            env=lab.clean_environment(HOME=str(cls.folder.parent)))
        cls.addClassCleanup(cls.end)
        for data in (cls.text, cls.big):
            cls.wait_until_served(sha256(data))

    @classmethod
    def wait_until_served(cls, digest):
        lab.wait_for(lambda: cls.ask(digest, "HEAD").startswith(b"HTTP/1.1 200"), "it is served")

    @classmethod
    def end(cls):
        cls.process.terminate()
        status = cls.process.wait(lab.PATIENCE)
        assert status == 0, f"{status}: {pathlib.Path(cls.log.name).read_text()}"

    @classmethod
    def connect(cls, source=CLIENT, space=None):
        one = (space or cls.client).socket(socket.AF_INET, socket.SOCK_STREAM)
        one.settimeout(lab.PATIENCE)
        try:
            one.bind((source, 0))
            one.connect((SERVER, PORT))
        except OSError:
            one.close()
            raise
        return one

    @classmethod
    def ask(cls, digest, method="GET", headers="", **more):
        """Asks on a connection of its own. Returns all that comes."""
        try:
            with cls.connect(**more) as one:
                one.sendall(request(digest, method, headers))
                return b"".join(iter(lambda: one.recv(1 << 20), b""))
        except ConnectionError:
            return b""

    def load(self, digest, source=CLIENT):
        """Loads a file and keeps none of it. Returns the head, and the hash of what came."""
        with self.connect(source) as one, one.makefile("rb") as answer:
            one.sendall(request(digest))
            head = b"".join(itertools.takewhile(bytes.strip, answer))
            return head, hashlib.file_digest(answer, "sha256").hexdigest()

    def open_connections(self):
        rows = self.server.run("ss", "-Htn", "state", "established", "sport", "=", f":{PORT}")
        return len(rows.splitlines())

    def serves(self):
        """The server still serves others, and soon."""
        with lab.within("an answer beside other clients", SOON_S):
            self.assertTrue(self.ask(sha256(self.text)).endswith(b"\r\n\r\n" + self.text))


class Files(Shared):
    def test_a_file(self):
        head, came = self.load(sha256(self.big))
        self.assertEqual(came, sha256(self.big))
        self.assertIn(f'ETag: "sha256:{sha256(self.big)}"'.encode(), head)
        last = self.ask(sha256(self.big), headers="Range: bytes=-1000\r\n")
        self.assertTrue(last.startswith(b"HTTP/1.1 206 "))
        self.assertTrue(last.endswith(self.big[-1000:]))

    def test_nothing_outside_the_folder(self):
        answer = self.ask(sha256(self.secret.read_bytes()))
        self.assertTrue(answer.startswith(b"HTTP/1.1 404 "), answer)
        for path in ("../secret", "..%2fsecret", "%2e%2e/secret", "up/secret", "link",
                     "/etc/passwd", "./text", "text"):
            answer = self.ask(path)
            self.assertTrue(answer.startswith(b"HTTP/1.1 400 "), (path, answer))
            self.assertNotIn(b"not shared", answer)

    def test_who_is_not_allowed(self):
        self.assertEqual(self.ask(sha256(self.text), source=STRANGER, space=self.stranger), b"")

    def post(self, path, value, source=CLIENT):
        body = json.dumps(value)
        with self.connect(source) as one:
            one.sendall(f"POST {path} HTTP/1.1\r\nHost: {SERVER}\r\nConnection: close\r\n"
                        f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
                        f"{body}".encode())
            head, _, body = b"".join(iter(lambda: one.recv(1 << 20), b"")).partition(b"\r\n\r\n")
            return int(head.split()[1]), json.loads(body)

    def providers(self, digest):
        url = f"http://{SERVER}:{PORT}/v1/providers/{digest}"
        return json.loads(self.client.run("curl", "-sS", url))["providers"]

    def test_announcers(self):
        """Machines that are named may announce, for their own address."""
        digest = sha256(seeded.data(9))
        value = {"hashes": [digest], "port": 8000, "ttlSeconds": 60}
        status, answer = self.post("/v1/announce", value, f"{CROWD}.1")
        self.assertEqual((status, answer["error"]["code"]), (403, "refused"))
        self.assertEqual(self.providers(digest), [])
        self.assertEqual(self.post("/v1/announce", value), (200, {"results": ["stored"]}))
        found, = self.providers(digest)
        self.assertEqual((found["address"], found["port"]), (CLIENT, 8000))
        self.assertEqual(self.post("/v1/withdraw", value), (200, {"results": ["withdrawn"]}))
        self.assertEqual(self.providers(digest), [])

    def test_a_file_that_shrinks(self):
        data = seeded.data(1 << 20) * BIG_MIB
        path = self.folder / "shrinks"
        path.write_bytes(data)
        self.wait_until_served(sha256(data))
        with self.connect() as one:
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            one.sendall(f"GET /sha256/{sha256(data)} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
            size = len(one.recv(1000))
            os.truncate(path, 1 << 20)
            with lab.within("the answer ends when its file shrinks", SOON_S):
                for piece in iter(lambda: one.recv(1 << 20), b""):
                    size += len(piece)
            self.assertLess(size, len(data))
        self.assertTrue(self.ask(sha256(data)).startswith(b"HTTP/1.1 404 "))
        self.serves()


class Slow(Shared):
    """Clients that take their time."""
    idle_s = lab.size(2, 3)

    def is_cut_off(self, one, step):
        """Calls step again and again until the server closes the connection."""
        def is_closed():
            time.sleep(0.1)  # this is a slow client
            try:
                return step() == b""
            except ConnectionError:
                return True

        one.setblocking(True)
        with lab.within("a slow client is cut off", SOON_S):
            lab.wait_for(is_closed, "it is cut off")

    def test_slow_senders(self):
        """A byte now and then does not make a request."""
        for start in (b"GET / HTTP/1.1\r\nX: ",
                      b"POST /v1/announce HTTP/1.1\r\nHost: a\r\nContent-Length: 60000\r\n\r\n"):
            with self.connect() as one:
                one.sendall(start)
                self.is_cut_off(one, lambda: one.sendall(b"x"))

    def test_slow_readers(self):
        asked = f"GET /sha256/{sha256(self.big)} HTTP/1.1\r\nHost: a\r\n\r\n".encode()
        with self.connect() as one:
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            one.sendall(asked)
            # On a busy machine it may have been cut off before this looks.
            lab.wait_for(lambda: self.open_connections() <= 1, "no other connection")
            self.is_cut_off(one, lambda: one.recv(10) if self.open_connections() else b"")
            self.assertEqual(self.open_connections(), 0)
        self.wait_until_served(sha256(self.text))


class Many(Shared):
    def test_one_client_has_its_limit(self):
        every = [self.connect() for _ in range(40)]
        lab.wait_for(lambda: self.open_connections() <= 8, "the rest is closed")
        self.assertTrue(self.ask(sha256(self.text), source=f"{CROWD}.1").endswith(self.text))
        for one in every:
            one.close()

    def test_many_idle_connections(self):
        every = []
        for i in range(IDLE):
            every.append(self.connect(f"{CROWD}.{i % 250 + 1}"))
            if (i + 1) % (IDLE // 10) == 0:
                self.serves()
        lab.wait_for(lambda: self.open_connections() <= CONNECTIONS, "the rest is closed")
        self.serves()
        text = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        self.assertLess(int(re.search(r"VmRSS:\s+(\d+)", text).group(1)), 100000, text)
        for one in every:
            one.close()

    def test_many_at_once(self):
        """Twenty clients load the large file while others send rubbish. Each gets all of it."""
        digest = sha256(self.big)
        with concurrent.futures.ThreadPoolExecutor(20) as clients:
            loads = [clients.submit(self.load, digest, f"{CROWD}.{i + 1}") for i in range(20)]
            for i in range(100):
                with self.connect(f"{CROWD}.{i + 101}") as one:
                    one.sendall(seeded.data(2000))
            self.serves()
        self.assertEqual([one.result()[1] for one in loads], [digest] * 20)

    def test_a_head_of_a_megabyte(self):
        with self.connect() as one:
            try:
                one.sendall(b"GET / HTTP/1.1\r\n" + b"X: y\r\n" * 170000)
                answer = one.recv(1000)
            except ConnectionError:
                answer = b""
            self.assertNotIn(b" 200 ", answer)
        self.serves()


if __name__ == "__main__":
    lab.main()
