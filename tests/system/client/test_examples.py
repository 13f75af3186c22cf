# SPDX-License-Identifier: BSD-2-Clause
"""Tests the clients in examples/, in all their languages, with a real server and with an awkward
one."""
import os
import shutil
import socket
import struct
import subprocess
import threading

import lab
import raw

EXAMPLES = lab.TOP / "examples"


class Awkward:
    """A server that ignores the first copy of each request. It answers the second copy with an
    answer to somebody else, and then with what answer(transaction) returns."""

    def __init__(self, test, answer):
        self.answer, self.lost = answer, set()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.address = lab.address()
        self.socket.bind((self.address, lab.PORT))
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        test.addCleanup(self.close)

    def close(self):
        self.socket.sendto(b"", (self.address, lab.PORT))
        self.thread.join(lab.PATIENCE)
        self.socket.close()

    def run(self):
        while True:
            request, source = self.socket.recvfrom(2048)
            if not request:
                return
            if request in self.lost:
                transaction = request[3:11]
                for one in (raw.txid(), transaction):
                    self.socket.sendto(self.answer(one), source)
            self.lost.add(request)


class Examples(lab.FolderTest):
    """The server challenges every request here: it trusts nobody, and clients may announce only
    themselves."""
    settings = {"clients": {"trusted": [], "third_party_put": False}}

    def run_example(self, command, *arguments):
        return subprocess.run([*command, *map(str, arguments)], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                              timeout=lab.PATIENCE)

    def says(self, command, *arguments):
        run = self.run_example(command, *arguments)
        self.assertEqual((run.returncode, run.stderr), (0, ""), arguments)
        return run.stdout.splitlines()

    def challenges(self):
        return self.server.stats()["answers"]["challenge"]

    def check(self, command):
        trusting, stored = self.other_server(), ["status 0"]
        for server, each in ((trusting, 0), (self.server, 1)):
            key, before = lab.fresh_hash().hex(), self.challenges()
            self.assertEqual(self.says(command, server.address, "lookup", key), [])
            self.assertEqual(self.says(command, server.address, "announce", key, 8000), stored)
            line, = self.says(command, server.address, "lookup", key)
            address, port, ttl = line.split()
            with lab.Client(server.address) as client:
                self.assertEqual(client.ask(raw.get(bytes.fromhex(key))), raw.have(address))
            self.assertEqual(port, "8000")
            self.assertIn(int(ttl), range(1800 - lab.PATIENCE, 1801))
            self.assertEqual(self.says(command, server.address, "withdraw", key, 8000), stored)
            self.assertEqual(self.says(command, server.address, "lookup", key), [])
            self.assertEqual(self.challenges() - before, 3 * each)
        self.check_awkward(command)

    def check_awkward(self, command):
        rows = [("192.0.2.7", 6881, 5), ("2001:db8::9", 65535, 2**32 - 1)]
        section = b"\0" + struct.pack(">IIH", 2, 0, 2) + b"".join(
            raw.ip(ip) + struct.pack(">HI", port, ttl) for ip, port, ttl in rows)
        server = Awkward(self, lambda txid: raw.ext(raw.PROVIDERS, txid, section))
        found = [line.split() for line in self.says(command, server.address, "lookup", "cafe")]
        self.assertEqual([(raw.ip(ip), int(port), int(ttl)) for ip, port, ttl in found],
                         [(raw.ip(ip), port, ttl) for ip, port, ttl in rows])
        server = Awkward(self, lambda txid: raw.ext(raw.ERROR, txid, b"\0\6rate limited"))
        run = self.run_example(command, server.address, "announce", "cafe")
        self.assertEqual((run.returncode, run.stdout), (1, ""))
        self.assertIn("rate limited", run.stderr)

    def need(self, *programs):
        for program in programs:
            if not shutil.which(program):
                self.skipTest(f"{program} is not installed")

    def test_python(self):
        self.need("python3")
        self.check(["python3", "-B", EXAMPLES / "client.py"])

    def test_node(self):
        self.need("node")
        self.check(["node", EXAMPLES / "client.js"])

    def test_shell(self):
        self.need("bash", "xxd")
        self.check(["bash", EXAMPLES / "client.sh"])

    def build(self, *command, **more):
        # The compilers must not inherit make's flags.
        env = {name: value for name, value in os.environ.items()
               if name not in ("MAKEFLAGS", "MFLAGS")}
        run = subprocess.run([*command, EXAMPLES / self.source], cwd=self.folder, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=lab.LIMIT,
                             env={**env, **more})
        self.assertEqual((run.returncode, run.stdout), (0, ""), "it builds without a warning")

    def test_go(self):
        self.need("go")
        self.source = "client.go"
        self.build("go", "build", "-o", "client", GOCACHE=str(self.folder / "cache"))
        self.check([self.folder / "client"])

    def test_rust(self):
        self.need("rustc")
        self.source = "client.rs"
        self.build("rustc", "--edition", "2021", "-o", "client")
        self.check([self.folder / "client"])


if __name__ == "__main__":
    lab.main()
