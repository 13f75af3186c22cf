# SPDX-License-Identifier: BSD-2-Clause
"""Machines that pull an image layer through the mirror, as containerd does."""
import contextlib
import hashlib
import json
import os
import pathlib
import shutil
import socket
import threading

import lab
import raw
import testbed
from machines import MachinesTest
from testbed import METRICS, PORT

SIZE = 6 << 20
HALF = SIZE // 2
PATIENT, HASTY = "containerd/v1.7.27", "containerd/v2.3.0"


class Node(testbed.Machine):
    """dht share on a content store."""

    def __init__(self, test, ingest=True, **settings):
        super().__init__(test.bed)
        self.test, self.store, self.shared = test, self.home, self.home / "blobs"
        self.blobs = self.shared / "sha256"
        self.blobs.mkdir(parents=True)
        if ingest:
            (self.store / "ingest").mkdir()
        self.settings = {"patience": "10s", "wait_for_first": "1h",
                         "metrics": [f"{self.ip}:{METRICS}"], **settings}
        self.serve()

    def ask_mirror(self, name, agent=PATIENT, start=0, kind="app/blobs"):
        return self.request(f"/v2/{kind}/sha256:{name}?ns=registry.example",
                            User_Agent=agent, Range=f"bytes={start}-")

    def ingest(self, name, number, total=SIZE):
        """Makes the folder of a download, and returns the path for its bytes."""
        folder = self.store / "ingest" / str(number)
        folder.mkdir()
        (folder / "ref").write_text(f"k8s.io/{number}/layer-sha256:{name}")
        (folder / "total").write_text(str(total))
        return folder / "data"

    def put(self, data):
        """Stores a blob, and returns its path once it is shared."""
        name = hashlib.sha256(data).hexdigest()
        (self.store / "new").write_bytes(data)
        (self.store / "new").rename(self.blobs / name)
        lab.wait_for(lambda: self.request(f"/sha256/{name}?hop=1").status == 200, "the blob's hash")
        return self.blobs / name

    def written_files(self):
        """The large files that the service has open for writing."""
        found = []
        for link in pathlib.Path(f"/proc/{self.service.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                if link.is_file() and link.lstat().st_mode & 0o200 and link.stat().st_size >> 20:
                    found.append(os.readlink(link))
        return found

    def problems(self):
        return [one["code"] for one in json.load(self.request("/v1/mirror"))["problems"]]

    def status(self, *options):
        return lab.dht("mirror", "status", *options, "--url", f"http://{self.ip}:{PORT}")


class Pull(threading.Thread):
    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.test = node, node.test
        self.path = node.ingest(self.test.hash, 1)
        self.file = open(self.path, "wb", buffering=0)
        self.test.addCleanup(self.file.close)
        self.size = self.from_registry = self.requests = 0
        self.fate = None  # "aborted" or "stalled" ends the pull; only the first closes its file
        self.start()

    def add(self, data):
        self.size += self.file.write(data)

    def run(self):
        while self.size < SIZE and not self.fate:
            self.requests += 1
            with self.node.ask_mirror(self.test.hash, start=self.size) as answer:
                while answer.status != 404 and (data := answer.read1(1 << 16)):
                    self.add(data)
            if answer.status == 404:
                self.ask_registry()
        if self.fate != "stalled":
            self.file.close()
        if self.size == SIZE:
            self.path.rename(self.node.blobs / self.test.hash)
            os.utime(self.node.blobs / self.test.hash)
            shutil.rmtree(self.path.parent)

    def ask_registry(self):
        """While it holds back, single bytes show that the download is alive."""
        while self.size < SIZE and not self.fate:
            is_free = self.size < HALF or (self.test.rest.wait(0.05) and not self.fate)
            data = self.test.data[self.size:self.size + (1 << 20 if is_free else 1)]
            self.from_registry += len(data)
            self.add(data)

    def has_begun(self):
        lab.wait_for(lambda: self.size >= HALF, f"half of the layer at {self.node.ip}")
        return self

    def finish(self):
        self.join(lab.PATIENCE)
        self.test.assertTrue((self.node.blobs / self.test.hash).read_bytes() == self.test.data)


class PullTest(MachinesTest):
    SIZE = SIZE

    def setUp(self):
        super().setUp()
        self.rest = threading.Event()
        self.addCleanup(self.rest.set)

    def winners_key(self, name=None):
        return hashlib.sha256(b"dht pull winners " + bytes.fromhex(name or self.hash)).digest()

    def winners(self, name=None):
        return lab.dht("-S", self.server.address, "get", self.winners_key(name).hex()).stdout

    def closed_port(self, *keys):
        """Announces a machine that drops all connections, as its queue is full."""
        listener = socket.create_server((lab.address(), PORT), backlog=0)
        self.addCleanup(listener.close)
        self.addCleanup(socket.create_connection(listener.getsockname()).close)
        with self.client() as client:
            client.ask(raw.announce(raw.txid(), list(keys), *listener.getsockname()))
