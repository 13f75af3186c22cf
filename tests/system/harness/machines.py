# SPDX-License-Identifier: BSD-2-Clause
"""Machines that fetch a test's file, and a web server whose replies the test decides."""
import copy
import hashlib
import json
import os
import pathlib
import threading
import time
import unittest

import lab
import seeded
import testbed
import webserver
from testbed import LOOPBACK as NEAR


class Request(webserver.Handler):
    def do_GET(self):
        self.start = int(self.headers.get("Range", "bytes=0-")[6:].partition("-")[0])
        self.number = len(self.server.requests)
        self.time = time.monotonic()
        self.server.requests.append(copy.copy(self))  # it handles the connection's next one too
        self.server.answer(self)

    do_CONNECT = do_GET

    def file(self, data, until=None, most=None, hold=None):
        """Sends the requested range, or `most` bytes of it. At the offset `until` it breaks off, or
        waits for the event `hold`."""
        start, size = self.start, len(data)
        if start >= size:
            self.reply(416, Content_Range=f"bytes */{size}")
            return
        end = min(size, start + (most or size))
        if start or most:
            self.head(206, Content_Length=end - start,
                      Content_Range=f"bytes {start}-{end - 1}/{size}")
        else:
            self.head(200, Content_Length=size)
        self.wfile.write(data[start:until or end])
        self.close_connection = True
        if hold and hold.wait(lab.PATIENCE):
            self.wfile.write(data[max(start, until):end])


class Peer(testbed.Machine):
    """Runs dht share. settings: for share.conf. files: what it has. more: for Popen."""

    def __init__(self, test, *options, settings=None, files=None, **more):
        super().__init__(test.bed)
        self.test, self.settings, self.file = test, settings or {}, self.shared / "file"
        for name, data in (files or {}).items():
            (self.shared / name).write_bytes(data)
        self.serve(*options, **more)
        lab.wait_for(self.has_socket, "a fetch can find dht share")
        self.process = None

    def has_socket(self):
        top = self.shared.stat()
        name = f"@dht-share/1/{top.st_dev:x}/{top.st_ino:x}\n"
        return name in pathlib.Path("/proc/net/unix").read_text(errors="replace")

    def fetch(self, *options, to=None, **more):
        self.process = self.start("fetch", "--neighbours", NEAR, self.test.hash, "-o",
                                  to or self.file, *options, **more)

    def ask(self, path, method="GET", body=None):
        """Returns the status, and the JSON if that is 200."""
        with self.request(path, method, body) as answer:
            return answer.status, json.load(answer) if answer.status == 200 else {}

    def status(self):
        return self.ask(f"/v1/line/{self.test.hash}")[1]

    def has(self, size):
        lab.wait_for(lambda: self.status().get("bytes") == size, f"{self.ip} has {size} bytes")

    def finish(self, file=None):
        """The fetch must bring the right file. Returns its messages."""
        notes = self.test.ends(self.process)
        self.test.assertTrue((file or self.file).read_bytes() == self.test.data)
        return notes


class MachinesTest(lab.FolderTest):
    """Each case has a new file of SIZE bytes, which no machine has."""
    SIZE = 2 << 20

    def setUp(self):
        super().setUp()
        self.bed = self.new_bed()
        self.data = seeded.data(self.SIZE)
        self.hash = hashlib.sha256(self.data).hexdigest()

    def new_bed(self):
        return testbed.Bed(self.addCleanup, self.folder, DHT_SERVER=self.server.address)

    def use_server(self, settings=None, **more):
        """From now on the case, and the programs that it starts, have a server of their own."""
        self.server = self.other_server(settings, **more)
        self.bed.variables["DHT_SERVER"] = self.server.address

    def start(self, *arguments, **more):
        process = lab.start_dht("-S", self.server.address, *arguments, **more)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def fetch(self, *arguments, **more):
        return self.start("fetch", "--neighbours", NEAR, *arguments, **more)

    def ends(self, process, status=0):
        """Waits for the command's end, and returns its messages."""
        notes = process.stderr.read()
        self.assertEqual(process.wait(lab.PATIENCE), status, notes)
        return notes

    def web(self, answer, address=None):
        """Starts a web server. answer(request) replies."""
        web = webserver.Server(address or (lab.address(), 0), Request)
        web.answer, web.requests, web.url = answer, [], f"http://{web.at}/file"
        return web.start(self)

    def event(self):
        """An event that is set at the end of the case, if not before."""
        event = threading.Event()
        self.addCleanup(event.set)
        return event


class NetworkTest(MachinesTest):
    """Its machines are network namespaces, and each case has a server of its own."""
    NETWORK, SERVER = "10.47.0.0/24", "10.47.0.1"

    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0:
            raise unittest.SkipTest("it needs root")

    def new_bed(self):
        return testbed.Bed(self.addCleanup, self.folder, self.NETWORK)

    def setUp(self):
        super().setUp()
        self.use_server({"listen": {"address": self.SERVER, "workers": 1}},
                        starter=self.bed.plug(self.SERVER).starter)
