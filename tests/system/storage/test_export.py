#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""dhtctl export and import: all records must come out and back in, and nothing may be done by
half.

DHT_EXPORT sets how many records go there and back."""
import contextlib
import datetime
import json
import os
import select
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest

import fleet
import lab
import raw
import seeded
import varlink

MANY = lab.size(8000, 100_000, "DHT_EXPORT")
LONG = lab.size(20_000, 100_000)  # records of an export that no buffers on its way can hold
STAMP_SHIFT = 20  # a version has milliseconds above these bits
SETTINGS = {"listen": {"workers": 1}, "storage": {"mode": "off"}}
EXPORT, IMPORT = "org.dht.Control.Export", "org.dht.Control.Import"
MASKS = ((r'("time": ?)"[^"]*"', r'\1"TIME"'), (r'("server": ?)"[^"]*"', r'\1"SERVER"'),
         (r'("ttl": ?)[\d.]+', r"\1TTL"), (r'("(?:version|digest)": ?)"[0-9a-f]{16}"', r'\1"X"'),
         (r"/tmp/[^\s\"]*/", "/FOLDER/"))


def lines_of(text):
    return [json.loads(line) for line in text.splitlines()]


def records_of(text):
    """The records of an export: what identifies each → when it ends, in seconds since 1970."""
    head, *records, tail = lines_of(text)
    assert (head["format"], head["version"]) == ("dht", 1), head
    assert tail["records"] == len(records), tail
    start = datetime.datetime.fromisoformat(head["time"].replace("Z", "+00:00")).timestamp()
    found = {(r["hash"], r["ip"], r["port"], r["version"], r.get("withdrawn", False)):
             start + r["ttl"] for r in records}
    assert len(found) == len(records)
    return found


def written(count, rng, at=None, ttl=1000):
    """NDJSON with many records, as a person might write it: IPv4 and IPv6, several records of a
    hash, some withdrawn, hashes of all lengths."""
    at = at or time.time()
    stamp = (int(at * 1000) - 5000) << STAMP_SHIFT
    when = datetime.datetime.fromtimestamp(at, datetime.timezone.utc)
    yield json.dumps({"format": "dht", "version": 1, "cluster": "default",
                      "time": when.isoformat(timespec="milliseconds").replace("+00:00", "Z")})
    for i in range(count):
        withdrawn = i % 10 == 9
        size = (20, 20, 32, 64, 1 + i % 64)[i % 5]
        line = {"hash": (rng.randbytes(size) if i % 7 else bytes([i % 50]) * size).hex(),
                "ip": f"10.{i >> 16}.{i >> 8 & 255}.{i & 255}" if i % 3 else
                f"2001:db8::{1 + i // 9999:x}:{1 + i % 9999:x}",
                "port": i % 65536, "ttl": round(ttl + rng.random() * 700, 3),
                "version": f"{stamp + 4 * i + withdrawn:016x}"}
        yield json.dumps({**line, "withdrawn": True} if withdrawn else line)


class Case(lab.CtlTest):
    settings = SETTINGS

    def works(self, *arguments, status=0, **more):
        run = self.ctl(*arguments, **more)
        self.assertEqual(run.returncode, status, (arguments, run.stdout[:300], run.stderr))
        return run.stdout

    def imported(self, *arguments, status=0, **more):
        return json.loads(self.works("-o", "json", "import", *arguments, status=status, **more))

    def exported(self, server=None):
        return self.works("export", server=server)

    def file_of(self, count, name="in", **more):
        path = self.folder / name
        path.write_text("\n".join(written(count, lab.rng(), **more)) + "\n")
        return path

    def server_with(self, count, **more):
        server = self.other_server(SETTINGS)
        found = self.imported("--partial", self.file_of(count, "first", **more), server=server)
        self.assertEqual(found["new"] + found["withdrawn"], count)
        return server


class RoundTrip(Case):
    def never_later(self, before, after, since):
        """No life gets longer. One gets shorter only by the time that a record was under way."""
        self.assertEqual(before.keys(), after.keys())
        lost = [end - after[key] for key, end in before.items()]
        self.assertGreaterEqual(min(lost), -0.002)
        self.assertLess(max(lost), time.monotonic() - since + 0.002)
        lab.timed("what a life loses on its way", max(lost), 0.2)

    def test_all_comes_back_in_both_forms(self):
        first = self.server_with(MANY)
        since = time.monotonic()
        was = records_of(self.exported(first))
        self.assertEqual(len(was), MANY)
        for form in ("ndjson", "compact"):
            path, second = self.folder / form, self.other_server(SETTINGS)
            told = json.loads(self.works("-o", "json", "export", "--format", form, path,
                                         server=first))
            self.assertEqual(told, {"file": str(path), "format": form, "records": MANY})
            found = self.imported(path, server=second)
            self.assertEqual((found["records"], found["new"]), (MANY, MANY * 9 // 10))
            self.never_later(was, records_of(self.exported(second)), since)
            # Importing it again changes nothing, from a pipe, at this server and at the first one.
            for server in (second, first):
                with path.open("rb") as file:
                    run = subprocess.run(
                        [lab.DHTCTL, "-s", server.folder / "control", "-o", "json", "import", "-"],
                        stdin=file, stdout=subprocess.PIPE, timeout=lab.PATIENCE, check=True)
                self.assertEqual(json.loads(run.stdout)["kept"], MANY)
            self.never_later(was, records_of(self.exported(first)), since)
        # A small export takes a little more for each record.
        most = 55 * MANY if MANY >= 100_000 else 56 * MANY + 100
        self.assertLess((self.folder / "compact").stat().st_size, most)

    def test_a_day_later_lives_are_no_longer(self):
        server = self.other_server(SETTINGS)
        at = time.time() - 1350  # about half of the lives, which are 1000 to 1700 seconds, are over
        path = self.file_of(1000, at=at)
        found = self.imported("--partial", path, server=server)
        self.assertEqual(found["new"] + found["withdrawn"] + found["expired"], 1000)
        self.assertGreater(found["expired"], 300)
        left = records_of(self.exported(server))
        ends = {(r["hash"], r["ip"], r["port"]): at + r["ttl"]
                for r in lines_of(path.read_text())[1:]}
        for (key, ip, port, *_), end in left.items():
            self.assertLessEqual(end, ends[key, ip, port] + 0.002)

    def test_versions_decide(self):
        server = self.other_server(SETTINGS)
        key = lab.fresh_hash().hex()
        line = {"hash": key, "ip": "192.0.2.7", "port": 80, "ttl": 500}

        def put(**more):
            return self.imported("--partial", server=server, stdin=json.dumps({**line, **more}))

        self.assertEqual(put()["new"], 1)
        old = self.exported(server)
        version = next(iter(records_of(old)))[3]
        self.assertEqual(put(version=f"{int(version, 16) - 64:016x}")["kept"], 1)
        self.assertEqual(put(ttl=600)["refreshed"], 1)
        self.assertEqual(put(withdrawn=True)["withdrawn"], 1)
        self.assertEqual(self.ctl("lookup", key, server=server).returncode, 5)
        # What was withdrawn stays so, at this server and at one that got the newer export before
        # the older one.
        self.assertEqual(self.imported(server=server, stdin=old)["kept"], 1)
        newer, other = self.exported(server), self.other_server(SETTINGS)
        self.assertEqual(self.imported(server=other, stdin=newer)["withdrawn"], 1)
        found = self.imported(server=other, stdin=old)
        self.assertEqual((found["kept"], found["keptOut"]), (1, 1))
        self.assertEqual(self.ctl("lookup", key, server=other).returncode, 5)
        run = self.ctl("import", stdin=old, server=other)
        self.assertIn("1 of the records were withdrawn after the export, and stay withdrawn: "
                      "--force", run.stderr)
        self.assertEqual(self.imported("--force", server=other, stdin=old)["new"], 1)
        self.assertEqual(self.ctl("lookup", key, server=other).returncode, 0)

    def test_what_is_refused_is_counted(self):
        server = self.other_server({**SETTINGS, "records": {"max_records": 2}})
        ahead = (int(time.time() * 1000) + 25 * 3600 * 1000) << STAMP_SHIFT
        line = {"hash": "aa", "ip": "192.0.2.7", "ttl": 500}
        lines = [{**line, "port": port} for port in (1, 2, 3, 4)]
        lines += [{**line, "port": 5, "version": f"{ahead:016x}"},
                  {**line, "port": 6, "ip": "224.0.0.1"}, {**line, "port": 7, "ttl": 0}]
        found = self.imported("--partial", server=server, status=7,
                              stdin="\n".join(map(json.dumps, lines)))
        self.assertEqual(found, {"records": 7, "new": 2, "refreshed": 0, "withdrawn": 0, "kept": 0,
                                 "expired": 1,
                                 "refused": {"full": 2, "future": 1, "address": 1,
                                             "blocked": 0}})

    def test_it_outlives_the_server(self):
        with tempfile.TemporaryDirectory(prefix="dht-lab-") as folder:
            settings = {"listen": {"workers": 1, "address": lab.address()},
                        "storage": {"path": folder, "interval": "100ms"}}
            server = self.other_server(settings)
            self.imported("--partial", self.file_of(lab.size(2000, 20000)), server=server)
            was = records_of(self.exported(server))
            lab.wait_for(lambda: fleet.status(server)["storage"]["notWritten"] == 0, "it is saved")
            server.wait_written(0.1)
            server.kill()
            self.assertEqual(records_of(self.exported(self.other_server(settings))).keys(),
                             was.keys())

    def test_the_lines_are_these(self):
        server = self.other_server(SETTINGS)
        line = {"hash": "aabb", "ip": "192.0.2.7", "port": 80, "ttl": 500}
        more = {"hash": "cc", "ip": "2001:db8::7", "port": 0, "ttl": 500, "withdrawn": True}
        text = "\n".join(map(json.dumps, (line, more)))
        shown = {
            "import.json": self.works("-o", "json", "import", "--partial", server=server,
                                      stdin=text),
            "import.txt": self.works("-o", "table", "import", "--partial", server=server,
                                     stdin=text),
            "export.json": self.works("-o", "json", "export", self.folder / "x", server=server),
            "export.txt": self.works("-o", "table", "export", self.folder / "x", server=server),
            "export.ndjson": "\n".join(sorted(self.exported(server).splitlines())) + "\n",
        }
        for name, text in shown.items():
            self.is_golden(name, text, MASKS)


class Broken(Case):
    def setUp(self):
        super().setUp()
        self.good = {}
        source = self.server_with(3000)
        for form in ("ndjson", "compact"):
            path = self.folder / form
            self.works("export", "--format", form, path, server=source)
            self.good[form] = path.read_bytes()

    def is_refused(self, data, say, *options):
        """The import must fail, from a file as well as from a pipe, and change nothing."""
        path = self.folder / "broken"
        path.write_bytes(data)
        for name in (path, "-"):
            with path.open("rb") as file:
                run = subprocess.run(
                    [lab.DHTCTL, "-s", self.server.folder / "control", "import", *options, name],
                    stdin=file, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                    timeout=lab.PATIENCE, check=False)
            err = run.stderr.decode()
            self.assertEqual((run.returncode, run.stdout), (1, b""), err)
            self.assertEqual(len(err.splitlines()), 1, err)
            self.assertIn(str(path) if name == path else "standard input", err)
            self.assertRegex(err, say)
        self.assertEqual(self.works("-o", "json", "stats").count('"tombstones": 0'), 1)
        self.assertEqual(json.loads(self.works("-o", "json", "status"))["records"], 0)

    def test_what_is_cut_short(self):
        for form, place in (("ndjson", r":\d+"), ("compact", r": offset \d+: ")):
            good = self.good[form]
            for size in (0, 1, 8, 20, 100, len(good) // 2, len(good) - 30, len(good) - 2):
                self.is_refused(good[:size], place if size else ":1:1: ")

    def test_what_was_changed(self):
        rng = lab.rng()
        for form in ("ndjson", "compact"):
            good = self.good[form]
            for at in (200, len(good) // 2, len(good) - 12):
                was = good[at]
                data = good[:at] + bytes([was ^ 1 << rng.randrange(3)]) + good[at + 1:]
                self.is_refused(data, "digest|page|malformed|records|hexadecimal|offset|:\\d+")
            self.is_refused(good + good, "more data follows the end of the export")

    def test_what_is_something_else(self):
        self.is_refused(b"hello\n", r":1:\d+: .*expected")
        self.is_refused(self.good["ndjson"], "not a compact export", "--format", "compact")
        self.is_refused(self.good["compact"], "this is a compact export", "--format", "ndjson")
        self.is_refused(seeded.data(100000).lstrip(b"D \t\r\n"), ":1:")
        self.is_refused(b'{"format": "dht", "version": 2}\n', ":1:19: the export's version")
        lines = self.good["ndjson"].splitlines(keepends=True)
        self.is_refused(b"".join(lines[1:]), ":1:1: the first line")
        self.is_refused(b"".join(lines[:5] + [b"{}\n"] + lines[5:]), ":6:1: hash does not have")
        self.is_refused(b"".join(lines[:5] + lines[6:]), "should have 3000 records")

    def test_what_may_be_a_part(self):
        lines = self.good["ndjson"].splitlines(keepends=True)
        server = self.other_server(SETTINGS)
        for data, count in ((b"".join(lines[:11]), 10), (b"".join(lines[1:11]), 10),
                            (b"".join(lines[:5] + lines[-1:]), 4)):
            found = self.imported("--partial", server=server, stdin=data.decode())
            self.assertEqual(found["records"], count)

    def test_no_such_file(self):
        run = self.ctl("import", self.folder / "none")
        self.assertEqual(run.returncode, 1)
        self.assertIn("No such file", run.stderr)


class Full(Case):
    """Tests that share one server with many records."""
    count = MANY

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lines = "\n".join(written(cls.count, lab.rng()))
        run = lab.dhtctl("-s", cls.server.folder / "control", "import", "--partial", stdin=lines)
        assert run.returncode == 0, run.stderr


class Interrupted(Full):
    count = LONG

    @contextlib.contextmanager
    def under_way(self, server, path):
        """Starts an export, and yields its process when it has begun to write. The test passes the
        data on between dhtctl and the server, and passes on none during the with block. So the
        export cannot end before the block does."""
        def pass_on(ends):
            for one in select.select(ends, [], [], 0.1)[0]:
                data = one.recv(65536)
                if not data:
                    return False
                ends[1 - ends.index(one)].sendall(data)
            return True

        with socket.socket(socket.AF_UNIX) as listener:
            between = server.folder / "between"
            listener.bind(str(between))
            listener.listen()
            listener.settimeout(lab.PATIENCE)
            process = lab.start_dhtctl("-s", between, "export", path)
            self.addCleanup(process.kill)
            near, _ = listener.accept()
            between.unlink()
        with near, varlink.connected(server.folder / "control") as far:
            while not any(p.stat().st_size for p in self.folder.glob("file.new-*")):
                self.assertTrue(pass_on([near, far]), "it has ended")
            yield process
            with contextlib.suppress(ConnectionError):
                while pass_on([near, far]):
                    pass

    def test_an_interrupt_leaves_the_old_file(self):
        path = self.folder / "file"
        path.write_text("old")
        for sig in (signal.SIGINT, signal.SIGTERM):
            with self.under_way(self.server, path) as process:
                process.send_signal(sig)
            _, err = process.communicate(timeout=lab.PATIENCE)
            self.assertEqual((process.returncode, err),
                             (1, "dhtctl: the export was interrupted\n"))
            self.assertEqual(list(self.folder.iterdir()), [path])
            self.assertEqual(path.read_text(), "old")

    def test_a_server_that_ends_leaves_the_old_file(self):
        server = self.server_with(LONG)
        path = self.folder / "file"
        path.write_text("old")
        with self.under_way(server, path) as process:
            server.kill()
        _, err = process.communicate(timeout=lab.PATIENCE)
        self.assertEqual(process.returncode, 3, err)
        self.assertEqual({p.name for p in self.folder.iterdir()}, {"file", "first"})
        self.assertEqual(path.read_text(), "old")

    def test_a_pipe_that_takes_nothing(self):
        """A user who does not want to wait any longer can end it."""
        path = self.folder / "pipe"
        os.mkfifo(path)
        reader = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        process = lab.start_dhtctl("-s", self.server.folder / "control", "export", path)
        try:
            lab.wait_for(lambda: select.select([reader], [], [], 0)[0] and
                         lab.sleeps(process.pid, "dhtctl"), "it has written, and waits")
            self.assertIsNone(process.poll())
            process.send_signal(signal.SIGTERM)  # a shell's background job ignores SIGINT
            process.communicate(timeout=lab.PATIENCE)
        finally:
            process.kill()
        self.assertEqual(process.returncode, -signal.SIGTERM)
        self.assertEqual(list(self.folder.iterdir()), [path])

    def test_a_full_disk(self):
        for arguments in (("export", "/dev/full"), ("export", "--format", "compact", "/dev/full")):
            run = self.ctl(*arguments)
            self.assertEqual(run.returncode, 1)
            self.assertIn("No space left on device", run.stderr)
        with open("/dev/full", "wb") as full:
            run = self.ctl("export", stdout=full)
        self.assertEqual(run.returncode, 1)
        run = self.ctl("export", self.folder / "none/file")
        self.assertEqual((run.returncode, f"{self.folder}/none/file" in run.stderr), (1, True))

    def test_who_has_seen_enough(self):
        run = subprocess.run(f"'{lab.DHTCTL}' -s '{self.server.folder}/control' export | head -n 2",
                             shell=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                             timeout=lab.PATIENCE, check=True)
        self.assertEqual((len(run.stdout.splitlines()), run.stderr), (2, b""))

    def test_no_room_for_what_was_read(self):
        run = self.ctl("import", "--partial", stdin="", env={"TMPDIR": "/dev/null"})
        self.assertEqual(run.returncode, 1)
        self.assertIn("TMPDIR", run.stderr)

    def test_clients_that_go_away(self):
        """Clients leave in the middle of an export, again and again. The server must free all that
        it took."""
        before = self.server.memory_kb()
        for _ in range(100):
            with varlink.Connection(self.server.folder / "control") as connection:
                connection.send(EXPORT, more=True)
                connection.message()
        if not self.server.instrumented():
            self.assertLess(self.server.memory_kb() - before, 20000)

    def latency(self, seconds):
        """Sends PINGs one after the other, outside the benchmark only one. Returns the median of
        their times in seconds."""
        found, end = [], time.monotonic() + seconds * lab.TIMING
        with lab.Client(self.server.address) as client:
            while not found or time.monotonic() < end:
                start = time.monotonic()
                client.ask(raw.ping(raw.txid()))
                found.append(time.monotonic() - start)
                time.sleep(0.001)
        return sorted(found)[len(found) // 2]

    def test_who_does_not_read_costs_nothing(self):
        quiet = self.latency(2)
        before = self.server.memory_kb()
        readers = []
        for _ in range(40):
            reader = varlink.Connection(self.server.folder / "control")
            self.addCleanup(reader.close)
            reader.send(EXPORT, more=True)
            readers.append(reader)
        for reader in readers:
            reader.message()
        lab.timed("a PING beside 40 exports", self.latency(3), max(3 * quiet, 0.002))
        if not self.server.instrumented():
            self.assertLess(self.server.memory_kb() - before, 40 * 600)
        with lab.within("dhtctl status beside 40 exports", 10):
            self.works("status")


class Busy(Full):
    def test_two_at_once(self):
        found = {}

        def export(name):
            found[name] = records_of(self.exported())

        threads = [threading.Thread(target=export, args=(n,)) for n in range(2)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(lab.PATIENCE)
        self.assertEqual(found[0].keys(), found[1].keys())
        self.assertEqual(len(found[0]), MANY)

    def test_while_records_change(self):
        before = {key[:3] for key in records_of(self.exported())}
        stop, keys = threading.Event(), [lab.fresh_hash() for _ in range(200)]

        def change():
            with lab.Client(self.server.address) as client:
                while not stop.is_set():
                    for kind in (raw.announce, raw.withdraw):
                        for key in keys:
                            client.ask(kind(raw.txid(), [key], "192.0.2.9", 1))

        thread = threading.Thread(target=change)
        thread.start()
        try:
            for _ in range(3):
                lines = lines_of(self.exported())
                there = {(r["hash"], r["ip"], r["port"]) for r in lines[1:-1]}
                self.assertEqual(before - there, set())
                self.assertEqual(lines[-1]["records"], len(lines) - 2)
        finally:
            stop.set()
            thread.join(lab.PATIENCE)

    @unittest.skipUnless(os.geteuid() == 0, "only root can become somebody else")
    def test_who_may(self):
        """Any user who can open the socket may read all records. Only administrators may import."""
        server = self.server_with(10)
        server.folder.chmod(0o755)
        (server.folder / "control").chmod(0o666)
        run = self.as_nobody(server, "export")
        self.assertEqual(len(records_of(run.stdout)), 10)
        line = json.dumps({"hash": "aa", "ip": "192.0.2.7", "port": 80, "ttl": 500})
        run = self.as_nobody(server, "import", "--partial", stdin=line)
        self.assertEqual(run.returncode, 4, run.stderr)
        self.assertEqual(json.loads(self.works("-o", "json", "lookup", "aa", server=server,
                                               status=5))["total"], 0)

    def test_a_page_is_checked(self):
        with varlink.Connection(self.server.folder / "control") as connection:
            page = next(iter(connection.call_more(EXPORT)))["page"]
        other = "BBBB" if page[100:104] == "AAAA" else "AAAA"
        for bad in (page[:-4], page[4:], "", "!", "A" * 60000, page[:100] + other + page[104:]):
            with varlink.Connection(self.server.folder / "control") as connection:
                with self.assertRaises(varlink.Error) as caught:
                    connection.call(IMPORT, {"page": bad})
                self.assertEqual(caught.exception.parameters, {"parameter": "page"})


class Cluster(fleet.FleetTest):
    def test_the_owners_get_it(self):
        """The import also brings records to the owners of partitions that this server does not own.
        This server keeps only its own ones. It does not wait for repair's next round."""
        cluster = {"replicas": 2, "write_quorum": 1, "repair_interval": "1h"}
        servers = self.fleet(3, {"cluster": cluster, "storage": {"mode": "off"}}).servers
        lines = list(written(lab.size(200, MANY // 5), lab.rng()))
        count = len(lines) - 1
        start = time.monotonic()
        run = self.works(servers[0], "-o", "json", "import", "--partial", stdin="\n".join(lines))
        self.assertEqual(json.loads(run.stdout)["records"], count)

        def there():
            found = [{key[:3] for key in records_of(self.works(s, "export").stdout)}
                     for s in servers]
            return sum(map(len, found)) == 2 * count and len(set.union(*found)) == count

        lab.wait_for(there, "two copies of each, and no third")
        print(f"{time.monotonic() - start:.1f} s until the owners have it")
        alive = [json.loads(line) for line in lines[1:] if "withdrawn" not in line]
        for one in alive[::count // lab.size(5, 20)]:
            for server in servers:
                run = lab.dht("-S", server.address, "-o", "json", "get", one["hash"])
                providers = json.loads(run.stdout)["results"][0]["providers"]
                self.assertIn((one["ip"], one["port"]),
                              [(p["ip"], p["port"]) for p in providers])


if __name__ == "__main__":
    lab.main()
