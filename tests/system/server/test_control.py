# SPDX-License-Identifier: BSD-2-Clause
"""The control socket, used by clients that know only Varlink, or that are hostile."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import select
import socket
import stat
import subprocess
import time

import lab
import raw
import seeded
import standin
import varlink

OURS = "org.dht.Control."
SERVICE = "org.varlink.service."
CONNECTS = lab.size(1000, 10000)
CLIENTS_MAX = 64
STALL = 5  # seconds that a client may take without progress
NOBODY = 65534


class Control(lab.LabTest):
    def path(self, server=None):
        return (server or self.server).folder / "control"

    def connect(self, server=None):
        connection = varlink.Connection(self.path(server))
        self.addCleanup(connection.close)
        return connection

    def expect_error(self, name, parameters, call, *arguments, **flags):
        """The call must bring this error, and the connection must stay open."""
        connection = self.connect()
        connection.send(call, *arguments, **flags)
        with self.assertRaises(varlink.Error) as caught:
            connection.reply()
        self.assertEqual((caught.exception.name, caught.exception.parameters),
                         (SERVICE + name, parameters))
        self.assertEqual(connection.call(OURS + "GetStatus")["health"], "healthy")

    def expect_closed(self, data):
        connection = self.connect()
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.socket.sendall(data)
        with self.assertRaises(varlink.Closed):
            connection.message()
        self.answers_everybody()

    def answers_everybody(self, server=None):
        """The server must answer datagrams, and a client of the control socket."""
        server = server or self.server
        with lab.Client(server.address) as client:
            self.assertEqual(client.ask(raw.get(b"abc")), raw.NOBODY)
        with varlink.Connection(self.path(server)) as connection:
            self.assertEqual(connection.call(OURS + "GetStatus")["members"], 1)


class Protocol(Control):
    def test_introspection(self):
        connection = self.connect()
        info = connection.call(SERVICE + "GetInfo")
        self.assertEqual(info.keys(), {"vendor", "product", "version", "url", "interfaces"})
        self.assertEqual(info["interfaces"], ["org.varlink.service", "org.dht.Control"])
        for name in info["interfaces"]:
            text = connection.call(SERVICE + "GetInterfaceDescription",
                                   {"interface": name})["description"]
            self.assertRegex(text, rf"(?m)^interface {re.escape(name)}$")
            self.assertIn("\nmethod Get", text)

    def test_what_has_no_parameters_answers(self):
        connection = self.connect()
        for method, key in (("GetStatus", "uptimeSeconds"), ("GetStats", "requests"),
                            ("ListPeers", "peers"), ("GetConfig", "settings"),
                            ("GetLog", "entries")):
            self.assertIn(key, connection.call(OURS + method))
            self.assertIn(key, connection.call(OURS + method, {}))
        self.assertEqual(connection.call(OURS + "ListPeers"), {"peers": []})

    def test_lookup(self):
        connection = self.connect()
        with lab.Client(self.server.address) as client:
            client.answers(raw.put("192.0.2.7", b"\xab\xcd"))
        found = connection.call(OURS + "Lookup", {"hash": "abcd"})
        self.assertEqual((found["hash"], found["total"], found["next"]), ("abcd", 1, 0))
        self.assertEqual(found["providers"][0]["ip"], "192.0.2.7")
        nobody = connection.call(OURS + "Lookup", {"hash": "ABCE", "cursor": None})
        self.assertEqual((nobody["total"], nobody["providers"]), (0, []))

    def test_parameters_that_are_wrong_are_named(self):
        for method, parameters, wrong in (
                ("GetStatus", {"verbose": True}, "verbose"),
                ("Lookup", {}, "hash"),
                ("Lookup", {"hash": 1}, "hash"),
                ("Lookup", {"hash": ""}, "hash"),
                ("Lookup", {"hash": "xy"}, "hash"),
                ("Lookup", {"hash": "ab" * 65}, "hash"),
                ("Lookup", {"hash": "ab", "cursor": -1}, "cursor"),
                ("Lookup", {"hash": "ab", "cursor": 1 << 32}, "cursor"),
                ("Lookup", {"hash": "ab", "page": 1}, "page"),
                ("SetLogLevel", {"level": "loud"}, "level"),
                ("Reload", {"dryRun": "yes"}, "dryRun"),
                ("Shutdown", {"now": True}, "now")):
            self.expect_error("InvalidParameter", {"parameter": wrong}, OURS + method, parameters)
        self.expect_error("InvalidParameter", {"parameter": "level"}, OURS + "Monitor",
                          {"level": "loud"}, more=True)

    def test_what_is_not_there_is_named(self):
        self.expect_error("MethodNotFound", {"method": OURS + "Getstatus"}, OURS + "Getstatus")
        self.expect_error("InterfaceNotFound", {"interface": "org.dht"}, "org.dht.GetStatus")
        self.expect_error("InterfaceNotFound", {"interface": "org.x"},
                          SERVICE + "GetInterfaceDescription", {"interface": "org.x"})

    def test_a_stream_needs_more(self):
        self.expect_error("ExpectedMore", {}, OURS + "Monitor")

    def test_what_is_no_call_closes_the_connection(self):
        good = json.dumps({"method": OURS + "GetStatus"})
        for text in ("", "x", "[]", "{}", '{"method":1}', '{"method":"GetStatus"}', good[:-1],
                     good + "x", good[:-1] + ',"id":1}', good[:-1] + ',"more":1}',
                     good[:-1] + ',"parameters":[]}', good[:-1] + ',"upgrade":1}',
                     good[:-1] + ',"method":"a.B"}'):
            self.expect_closed(text.encode() + b"\0")
        self.expect_closed(b'{"method":"' + b"\xff" + b'"}\0')

    def test_what_json_can_say_and_no_method_takes(self):
        connection = self.connect()
        for more, wrong in (('"parameters":{"hash":"ab","cursor":9223372036854775808}', "cursor"),
                            ('"parameters":{"hash":"ab\\u0000"}', "hash"),
                            ('"upgrade":true', "upgrade")):
            connection.socket.sendall(f'{{"method":"{OURS}Lookup",{more}}}'.encode() + b"\0")
            answer = connection.message()
            self.assertEqual((answer["error"], answer["parameters"]),
                             (SERVICE + "InvalidParameter", {"parameter": wrong}))
        connection.socket.sendall(
            f'{{"method":"{OURS}GetStats","org.example.trace":1}}'.encode() + b"\0")
        self.assertIn("drops", connection.reply()[0])

    def test_a_socket_that_systemd_has_opened(self):
        for name in ("control", "varlink"):
            path = self.server.folder / f"given-{name}"
            with standin.Systemd() as systemd, socket.socket(socket.AF_UNIX) as one:
                one.bind(str(path))
                one.listen(4)
                systemd.given = [(name, one)]
                server = systemd.start({})
                self.addCleanup(server.end)
                with varlink.Connection(path) as connection:
                    self.assertEqual(connection.call(SERVICE + "GetInfo")["product"], "dhtd")
                systemd.stop(server, "stop")

    def test_calls_are_answered_in_their_order(self):
        connection = self.connect()
        keys = [lab.fresh_hash().hex() for _ in range(300)]
        calls = [{"method": OURS + "Lookup", "parameters": {"hash": key}} for key in keys]
        connection.socket.sendall(b"".join(json.dumps(call).encode() + b"\0" for call in calls))
        self.assertEqual([connection.reply()[0]["hash"] for _ in keys], keys)

    def test_oneway_gets_no_answer(self):
        connection = self.connect()
        connection.send(OURS + "GetStatus", oneway=True)
        connection.send("no.such.Method", oneway=True)
        connection.send(OURS + "Monitor", oneway=True)
        self.assertIn("peers", connection.call(OURS + "ListPeers"))

    def test_a_call_in_pieces(self):
        connection = self.connect()
        for byte in json.dumps({"method": OURS + "GetStats"}).encode() + b"\0":
            connection.socket.sendall(bytes([byte]))
        self.assertIn("drops", connection.reply()[0])

    def test_who_only_stops_sending_is_answered(self):
        connection = self.connect()
        connection.send(OURS + "GetStats")
        connection.socket.shutdown(socket.SHUT_WR)
        self.assertIn("drops", connection.reply()[0])
        with self.assertRaises(varlink.Closed):
            connection.message()


class Log(Control):
    def test_a_monitor_shows_lines_as_they_come(self):
        watcher, other = self.connect(), self.connect()

        def calls():
            return other.call(OURS + "GetStats")["control"]["calls"]

        only_these = itertools.count(calls() + 1)
        watcher.send(OURS + "Monitor", {"level": "notice"}, more=True)
        lab.wait_for(lambda: calls() > next(only_these), "the monitor has begun")
        before = other.call(OURS + "SetLogLevel", {"level": "debug"})["before"]
        item, continues = watcher.reply()
        self.assertTrue(continues)
        self.assertEqual((item["entry"]["event"], item["entry"]["level"]), ("logLevel", "notice"))
        self.assertEqual(item["entry"]["fields"]["DHT_LEVEL"], "debug")
        self.assertRegex(item["entry"]["time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$")
        self.assertEqual(item["lost"], 0)
        self.assertEqual(other.call(OURS + "SetLogLevel", {"level": before})["before"], "debug")
        following, _ = watcher.reply()
        self.assertGreater(following["entry"]["sequence"], item["entry"]["sequence"])
        entries = other.call(OURS + "GetLog")["entries"]
        self.assertIn(item["entry"], entries)
        numbers = [entry["sequence"] for entry in entries]
        self.assertEqual(numbers, sorted(numbers))


class Hostile(Control):
    def setUp(self):
        """At a shared server, the last case's connections might still hold all places."""
        self.server = self.other_server()

    def test_rubbish(self):
        self.expect_closed(b"x" * (1 << 20))
        self.expect_closed(seeded.data(1 << 20).replace(b"\0", b"x"))
        self.expect_closed(b'{"method":"' + b"a." * (1 << 19))
        self.expect_closed(b"\0" * (1 << 20))

    def test_many_connects(self):
        start = time.monotonic()
        for i in range(CONNECTS):
            with varlink.connected(self.path()) as one, \
                    contextlib.suppress(BrokenPipeError, ConnectionResetError):
                if i % 10 == 1:
                    one.sendall(b'{"method":')
                if i % 10 == 2:
                    one.sendall(json.dumps({"method": OURS + "GetStats"}).encode() + b"\0")
            if i % (CONNECTS // 10) == 0:
                with lab.Client(self.server.address) as client, \
                        lab.within("a GET beside the connects", STALL):
                    self.assertEqual(client.ask(raw.get(b"abc")), raw.NOBODY)
        print(f"{CONNECTS} connects in {time.monotonic() - start:.1f} s")
        self.makes_room()

    def makes_room(self):
        """Waits until a new client is not closed for want of a place."""
        def answers():
            with contextlib.suppress(varlink.Closed, ConnectionError):
                self.answers_everybody()
                return True
            return False

        with lab.within("a new client gets a place", 1.5):
            lab.wait_for(answers, "a place")

    def test_all_places_taken(self):
        for _ in range(CLIENTS_MAX):
            self.connect()
        self.makes_room()

    def test_streams_never_take_all_places(self):
        for _ in range(2 * CLIENTS_MAX):
            self.connect().send(OURS + "Monitor", more=True)
        self.makes_room()

    def test_half_a_message_is_cut_off(self):
        connection = self.connect()
        start = time.monotonic()
        connection.socket.sendall(b'{"method":')
        with self.assertRaises(varlink.Closed):
            connection.message()
        self.assertGreater(time.monotonic() - start, STALL - 1)
        lab.timed("half a message is cut off", time.monotonic() - start, 2 * STALL)

    def test_who_does_not_read_is_cut_off(self):
        call = json.dumps({"method": OURS + "GetConfig"}).encode() + b"\0"
        stuck = [self.connect() for _ in range(10)]
        for one in stuck:
            one.socket.setblocking(False)
        before = self.server.memory_kb()
        end = time.monotonic() + STALL + lab.PATIENCE
        while stuck and time.monotonic() < end:
            stuck = [one for one in stuck if self.pushes(one.socket, call)]
            self.answers_everybody()
            time.sleep(0.1)
        self.assertEqual(stuck, [])
        if not self.server.instrumented():
            self.assertLess(self.server.memory_kb() - before, 16384)

    @staticmethod
    def pushes(one, call):
        """Sends calls until the socket takes no more. Returns whether the connection is still
        open."""
        try:
            while True:
                one.send(call)
        except BlockingIOError:
            return True
        except (BrokenPipeError, ConnectionResetError):
            return False

    def test_a_stream_that_nobody_reads(self):
        sleeper, talker = self.connect(), self.connect()
        before = self.server.memory_kb()
        sleeper.send(OURS + "Monitor", {"level": "debug"}, more=True)
        # Each change makes a log line of at least 300 bytes in JSON. A socket cannot hold 3000 of
        # them.
        for i in range(3000):
            talker.call(OURS + "SetLogLevel", {"level": ("error", "warning")[i % 2]})
        closed = select.poll()
        closed.register(sleeper.socket, select.POLLRDHUP)

        def is_cut_off():
            self.answers_everybody()
            talker.call(OURS + "SetLogLevel", {"level": "info"})
            return closed.poll(200)

        with lab.within("a stream that nobody reads is cut off", STALL + 3):
            lab.wait_for(is_cut_off, "it is cut off")
        with self.assertRaises(varlink.Closed):
            while True:
                sleeper.message()
        if not self.server.instrumented():
            self.assertLess(self.server.memory_kb() - before, 16384)


class Life(Control):
    @classmethod
    def setUpClass(cls):
        pass

    def test_shutdown_is_answered_first(self):
        server = self.other_server()
        connection = self.connect(server)
        self.assertEqual(connection.call(OURS + "Shutdown"), {})
        with self.assertRaises(varlink.Closed):
            connection.message()
        self.assertEqual(server.wait_end(), 0, server.log())
        self.assertFalse(self.path(server).exists())

    def test_what_happens_here_is_counted(self):
        server = self.other_server(lab.DEBUG)
        with varlink.Connection(self.path(server)) as connection:
            connection.call(OURS + "GetStatus")
            counted = connection.call(OURS + "GetStats")["control"]
        self.assertEqual(counted, {"accepted": 1, "refused": 0, "cutOff": 0, "calls": 2,
                                   "denied": 0})
        bad = self.connect(server)
        bad.socket.sendall(b"x\0")
        with self.assertRaises(varlink.Closed):
            bad.message()
        self.assertEqual(server.stop()[0], 0)
        self.assertEqual(server.last_stats()["control"],
                         {**counted, "accepted": 2, "cutOff": 1})

    def test_a_second_daemon_is_refused(self):
        first = self.other_server()
        second = self.other_server({"control": {"socket": str(self.path(first))}}, wait=False)
        self.assertEqual(second.wait_end(), 78, second.log())
        self.assertRegex(second.log(), rf"another dhtd serves {re.escape(str(self.path(first)))}")
        self.answers_everybody(first)

    def test_a_killed_ones_socket_is_replaced(self):
        first = self.other_server()
        path = self.path(first)
        first.process.kill()
        first.process.wait(lab.PATIENCE)
        self.assertTrue(path.is_socket())
        second = self.other_server({"control": {"socket": str(path)}})
        with varlink.Connection(path) as connection:
            self.assertEqual(connection.call(OURS + "GetStatus")["processId"],
                             second.process.pid)
        second.stop()
        self.assertFalse(path.exists())
        first.process.returncode = 0  # it was killed on purpose

    def test_nothing_else_is_removed(self):
        for make, why in ((pathlib.Path.touch, "not a socket"),
                          (pathlib.Path.mkdir, "not a socket"),
                          (self.listen, "another process listens")):
            server = self.other_server()
            path = server.folder / "other"
            make(path)
            second = self.other_server({"control": {"socket": str(path)}}, wait=False)
            self.assertEqual(second.wait_end(), 78, second.log())
            self.assertIn(why, second.log())
            self.assertTrue(path.exists())

    def listen(self, path):
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.addCleanup(listener.close)
        listener.bind(str(path))
        listener.listen()

    def test_a_call_that_is_too_large_is_logged(self):
        server = self.other_server()
        with contextlib.suppress(OSError):
            self.connect(server).send(OURS + "Lookup", {"hash": "a" * 70000})
        server.wait_line(rf"control: disconnected .* \(process {os.getpid()}\), whose call is "
                         "larger than 65536 bytes")

    def test_its_mode(self):
        private = self.other_server({"control": {"admin_group": ""}})
        self.assertEqual(stat.S_IMODE(self.path(private).stat().st_mode), 0o600)
        group = str(os.getegid())
        shared = self.other_server({"control": {"admin_group": group}})
        self.assertEqual(stat.S_IMODE(self.path(shared).stat().st_mode), 0o660)
        self.assertEqual(self.path(shared).stat().st_gid, os.getegid())
        for server in (private, shared):
            server.stop()
            self.assertEqual(sorted(one.name for one in server.folder.iterdir()),
                         ["dht.conf", "state"])

    def test_the_status_line_counts_withdrawn_records(self):
        with standin.Systemd() as systemd:
            server = systemd.start({})
            self.addCleanup(server.end)
            for words in ("put", "0a", "0b", "0c"), ("drop", "0b", "0c"):
                self.assertEqual(lab.dht("-S", server.address, "--tries", "30", *words, "--ip",
                                         "192.0.2.7").returncode, 0)
            self.connect(server).call(OURS + "Reload")
            lab.wait_for(lambda: any("1 record and 2 withdrawn of 3 hashes" in line
                                     for line in list(systemd.said)), "the status line")

    def test_a_folder_that_others_can_write(self):
        server = self.other_server()
        folder = server.folder / "open"
        folder.mkdir()
        folder.chmod(0o777)
        second = self.other_server({"control": {"socket": str(folder / "control")}}, wait=False)
        self.assertEqual(second.wait_end(), 78, second.log())
        self.assertIn("replace the control socket: change control.socket", second.log())


# The program of a caller without permission, which runs in a process of its own.
STRANGER = """
import os, sys
sys.path.insert(0, {tests!r})
import varlink
os.setgroups([])
os.setgid({nobody})
os.setuid({nobody})
connection = varlink.Connection({path!r})
assert connection.call("org.dht.Control.GetStatus")["health"] == "healthy"
for method, parameters in (("Reload", {{}}), ("Reload", {{"dryRun": True}}), ("Shutdown", None),
                           ("SetLogLevel", {{"level": "debug"}}), ("Shutdown", {{"x": 1}})):
    try:
        connection.call("org.dht.Control." + method, parameters)
        sys.exit(method + " was allowed")
    except varlink.Error as error:
        assert error.name == "org.varlink.service.PermissionDenied", error
        assert error.parameters == {{}}, error
connection.send("org.dht.Control.Shutdown", oneway=True)
assert "settings" in connection.call("org.dht.Control.GetConfig")
"""


class Permission(Control):
    def test_a_stranger_reads_and_changes_nothing(self):
        if os.geteuid() != 0:
            self.skipTest("only root can become somebody else")
        self.server.folder.chmod(0o711)
        self.path().chmod(0o666)
        here = str(pathlib.Path(varlink.__file__).parent)
        code = STRANGER.format(nobody=NOBODY, tests=here, path=str(self.path()))
        child = subprocess.run(["python3", "-B", "-c", code], stderr=subprocess.PIPE, text=True,
                               timeout=lab.PATIENCE, cwd="/")
        self.assertEqual(child.returncode, 0, child.stderr)
        self.server.wait_line(rf"user {NOBODY} \(process \d+\) may not call Reload")
        self.answers_everybody()

    def as_member(self, server, group, *arguments):
        """Runs dhtctl as a user who is only in this group."""
        return lab.dhtctl("-s", server.folder / "control", *arguments, user=group, group=group,
                          extra_groups=[], cwd="/")

    def test_who_may_only_look(self):
        """Members of control.read_group may see the server's state and records, but no keys, and
        may not change anything."""
        if os.geteuid() != 0:
            self.skipTest("only root can become somebody else")
        admins, readers, others = 4712, 4713, 4714
        key = pathlib.Path(self.server.folder) / "cluster.key"
        key.touch(0o640)
        key.write_text(lab.dhtctl("keygen").stdout)
        server = self.other_server({"control": {"admin_group": str(admins),
                                                "read_group": str(readers)},
                                    "cluster": {"key_file": str(key)}})
        server.folder.chmod(0o711)
        for command in ("status", "peers", "stats", "config", "keys", "partitions", "log-level",
                        "export"):
            run = self.as_member(server, readers, command)
            self.assertEqual(run.returncode, 0, (command, run.stderr))
        for command in (("reload",), ("reload", "--dry-run"), ("shutdown",), ("drain",),
                        ("keys", "save"), ("keys", "use", "00"), ("log-level", "debug"),
                        ("add-peer", "127.0.0.9")):
            run = self.as_member(server, readers, *command)
            self.assertEqual(run.returncode, 4, (command, run.stdout, run.stderr))
            self.assertIn("dhtd does not let you do this (", run.stderr)
            self.assertEqual(run.stdout, "")
        run = self.as_member(server, admins, "keys", "save")
        self.assertEqual(run.returncode, 4, "keys are for root")
        self.assertIn("only root may", run.stderr)
        self.assertEqual(self.as_member(server, admins, "log-level", "debug").returncode, 0)
        run = self.as_member(server, others, "status")
        self.assertEqual(run.returncode, 4)
        self.assertIn("for read-only access, the group _dht-read is enough", run.stderr)


if __name__ == "__main__":
    lab.main()
