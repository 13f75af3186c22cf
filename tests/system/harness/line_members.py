# SPDX-License-Identifier: BSD-2-Clause
"""Machines that fetch a file or a release at the same time, and so form a line."""
import hashlib
import json
import threading
import time

import lab
import seeded
import testbed
import webserver
from file_lists import fill, sha
from machines import NEAR, MachinesTest
from testbed import METRICS

SIZE = 3 << 20
HALF = SIZE // 2
# Bytes per second from a source that holds the file back, and after that. In a burst a member that
# waits a moment for the CPU would fall behind, and overtake the one ahead.
CRAWL, STEADY = 16 << 10, 2 << 20
CHUNK = 4096
MIB, SLOW, CODERS_MAX, CODERS_EACH = 1 << 20, "256K", 32, 8


class Origin(webserver.Handler):
    """A web server. It sends the second half of the file at a crawl until `rest` is set, and counts
    the bytes in `sent`."""

    def do_GET(self):
        web = self.server
        first, last = self.headers.get("Range", "bytes=0-")[6:].split("-")
        start, size = int(first), len(web.data)
        end = min(int(last or size) + 1, size)
        if last and not self.path.startswith("/sha256/"):
            self.reply(416)  # parallel ranges would pass the hold
            return
        web.requests.append((self.path, start, self.headers.get("Authorization")))
        self.close_connection = True
        if self.path.endswith("/moved") or self.path.endswith("/missing"):
            self.send_response(302 if self.path.endswith("/moved") else 404)
            self.send_header("Location", web.moved_to)
            self.send_header("Content-Length", "0")
            self.end_headers()
            return
        self.send_response(206 if start or last else 200)
        if start or last:
            self.send_header("Content-Range", f"bytes {start}-{end - 1}/{size}")
        if not self.path.endswith("/stream"):
            self.send_header("Content-Length", str(end - start))
        self.end_headers()
        end = HALF if self.path.endswith("/breaks") and start == 0 else end
        for at in range(start, end, CHUNK):
            if at >= HALF and web.holds and web.rest.wait(web.pause_s):
                time.sleep(CHUNK / STEADY)
            web.sent.append(self.wfile.write(web.data[at:min(at + CHUNK, end)]))


class Member(testbed.Machine):
    """Its dht share is starting. holds: it sends at a crawl until let_go(). counts: it has metrics,
    which earlier versions lack."""

    def __init__(self, test, *options, data=None, program=None, holds=False, counts=True):
        super().__init__(test.bed, program=lab.patient() if program in (None, lab.DHT) else program)
        self.test, self.options, self.process = test, options, None
        (self.shared / "below").mkdir()
        self.file, self.part = self.shared / "below/file", self.shared / f"below/{test.hash}.part"
        if data:
            self.file.write_bytes(data)
        if counts:
            self.settings.update(metrics=[f"{self.ip}:{METRICS}"])
        if "--wait-for-first" in options:
            self.settings.update(patience="1m")
        if holds:
            self.settings.update(upload_rate=str(CRAWL))
            self.variables["PATIENT_KEEPS_LINE"] = "yes"
        self.configure()
        self.start_service(*options)

    def let_go(self):
        self.reload(upload_rate=str(STEADY))

    def stop_service(self):
        self.service.terminate()
        self.test.assertEqual(self.service.wait(lab.PATIENCE), 0)

    def sent_bytes(self):
        return self.metrics()["dht_share_sent_bytes_total"]

    def fetch(self, *options, to=None, form="json"):
        self.process = self.start("-o", form, "fetch", "--neighbours", NEAR, self.test.hash, "-o",
                                  to or self.file, *options)

    def status(self):
        with self.request(f"/v1/line/{self.test.hash}") as answer:
            return json.load(answer) if answer.status == 200 else {}

    def has_half(self):
        lab.wait_for(lambda: self.status().get("bytes", 0) >= HALF, f"{self.ip} has half of it")

    def has_begun(self):
        """Waits until it has a position in a line, and bytes from there."""
        lab.wait_for(lambda: (now := self.status()).get("line") and now["bytes"],
                     f"{self.ip} is in the line")

    def finish(self, file=None):
        """The fetch must bring the right file. Returns its row, or without JSON its notes."""
        out, err = self.process.communicate(timeout=lab.PATIENCE)
        self.test.assertEqual(self.process.returncode, 0, out + err)
        self.test.assertTrue((file or self.file).read_bytes() == self.test.data)
        return json.loads(out)["results"][0] if out.startswith("{") else err


class LineTest(MachinesTest):
    SIZE = SIZE

    def machines(self, count, *options, **more):
        started = [Member(self, *options, **more) for _ in range(count)]
        for one in started:
            one.wait_sharing()
        return started

    def web(self, holds=True, context=None):
        web = webserver.Server((lab.address(), 0), Origin)
        web.data, web.rest, web.moved_to = self.data, threading.Event(), "/"
        web.requests, web.sent, web.holds, web.pause_s = [], [], holds, CHUNK / CRAWL
        if context:
            web.socket = context.wrap_socket(web.socket, server_side=True)
        web.url = f"http://{web.at}/file"
        web.start(self)
        self.addCleanup(web.rest.set)
        return web

    def assert_copies(self, expected, size=SIZE):
        """expected: how many times each machine or web server has sent `size` bytes, to the nearest
        half. The rest is headers, and what was on its way when a connection ended."""
        sent = [one.sent_bytes() if isinstance(one, Member) else sum(one.sent)
                for one in expected]
        self.assertEqual([round(2 * count / size) / 2 for count in sent], list(expected.values()),
                         f"bytes sent, for copies of {size}: {sent}")

    def line(self, count, programs=(lab.DHT,)):
        """A line whose machines have half of the file. The first one loads it from the URL. They
        run the programs in turn."""
        web = self.web()
        machines = [self.machines(1, program=programs[i % len(programs)])[0] for i in range(count)]
        for one in machines:
            one.fetch("--from", web.url)
            one.has_half()
        self.assert_copies({**dict.fromkeys([web, *machines], 1), machines[-1]: 0}, sum(web.sent))
        return web, machines

    def finish_as_line(self, holder, line):
        """Lets the holder send the rest. Each machine must send one copy, to the one behind it."""
        holder.let_go()
        self.assertEqual([[sender["ip"] for sender in one.finish()["providers"]] for one in line],
                         [[one.ip] for one in (holder, *line[:-1])])
        self.assert_copies({**dict.fromkeys([holder, *line], 1), line[-1]: 0}, self.SIZE)


class ReleaseLineTest(LineTest):
    def origin(self, **more):
        """Returns a machine that has a release of small and large files."""
        self.files = {**{f"below/{i}": seeded.data(2000 + i) for i in range(30)},
                      "shard-1": self.data, "shard-2": self.data[:HALF]}
        source = self.folder / "source"
        (source / "below").mkdir(parents=True)
        for name, data in self.files.items():
            (source / name).write_bytes(data)
        self.list = lab.dht("-o", "plain", "index", source).stdout.strip()[-64:]
        self.hash = hashlib.sha256(b"dht release " + bytes.fromhex(self.list)).hexdigest()
        self.total = sum(map(len, self.files.values()))
        return self.machines(1, source, **more)[0]

    def fetch(self, machine, *options, **how):
        machine.process = machine.start("fetch", "--neighbours", NEAR, "--list", self.list, "-o",
                                        machine.shared, *options, **how)

    def finish(self, machine, status=0):
        out, err = machine.process.communicate(timeout=lab.PATIENCE)
        self.assertEqual(machine.process.returncode, status, out + err)
        found = {str(path.relative_to(machine.shared)): path.read_bytes()
                 for path in machine.shared.rglob("*") if path.is_file() and "SUMS" not in path.name
                 and not path.name.startswith(".")}
        self.assertTrue(found == self.files, sorted(found))
        return err


class SmallTest(ReleaseLineTest):
    SIZE = 1_000_000

    def index(self, files, mode=0o644, has_sizes=True):
        """Makes a release in self.source. self.hash becomes the key of its line."""
        self.files, self.source = files, self.folder / "source"
        fill(self.source, files)
        for name in files:
            (self.source / name).chmod(mode)
        if has_sizes:
            lab.dht("index", self.source)
        else:
            (self.source / "SHA256SUMS").write_text(
                "".join(f"{sha(data)}  {name}\n" for name, data in files.items()))
        self.list = sha((self.source / "SHA256SUMS").read_bytes())
        self.hash = sha(b"dht release " + bytes.fromhex(self.list))

    def line_up(self, *programs):
        """Returns the origin, which holds the files back, and a line of three machines."""
        origin, = self.machines(1, self.source, holds=True)
        line = [self.machines(1, program=one)[0] for one in programs or [lab.DHT] * 3]
        for one in line:
            self.fetch(one)
            one.has_begun()
        return origin, line

    def growing(self, machine):
        """Waits until the machine has a part of self.data on its disk, and returns the path."""
        return lab.wait_for(
            lambda: next((path for path in machine.shared.rglob(f"{sha(self.data)}.part")
                          if path.stat().st_size > 0), None), f"the file grows at {machine.ip}")

    def each_sends_one_copy(self, origin, line):
        origin.let_go()
        for one in line:
            self.finish(one)
        self.assert_copies({**dict.fromkeys([origin, *line], 1), line[-1]: 0}, self.SIZE)


class CodingTest(SmallTest):
    SIZE = 4 * MIB

    def use(self, data):
        self.data, self.hash = data, sha(data)

    def pair(self, data, **settings):
        """Returns a machine that has the data and these settings, and one that has neither."""
        self.use(data)
        (holder,), (one,) = self.machines(1, data=data), self.machines(1)
        holder.reload(**settings)
        return holder, one

    def post(self, machine, body, route="coded", name=None, **more):
        return machine.request(f"/v1/{route}/{name or self.hash}", "POST", body, **more)
