# SPDX-License-Identifier: BSD-2-Clause
"""A mock of the parts of systemd that dhtd uses: $NOTIFY_SOCKET, the file-descriptor store, socket
activation, and a D-Bus on which dhtd can ask why it is being stopped.

The store lives as long as the Systemd object: the next dhtd gets what the previous one has put
there, as after a restart."""
import array
import contextlib
import os
import pathlib
import shutil
import socket
import struct
import sys
import tempfile
import threading

import lab

# Moves open files to the descriptors from 3 on, as LISTEN_FDS wants them, and then runs another
# program.
STARTER = """
import os, sys
count = int(sys.argv[1])
files = [int(one) for one in sys.argv[2:2 + count]]
high = [os.dup2(one, 500 + at) for at, one in enumerate(files)]
for at, one in enumerate(high):
    os.dup2(one, 3 + at)
    os.close(one)
for one in files:
    if one >= 3 + count:
        os.close(one)
os.environ["LISTEN_PID"] = str(os.getpid())
os.execv(sys.argv[2 + count], sys.argv[2 + count:])
"""

UNIT = "/org/freedesktop/systemd1/unit/dht_2eservice"
JOB = "/org/freedesktop/systemd1/job/7"


class Systemd:
    """A context manager. given: [(name, socket)] as from socket units. job: the type of the unit's
    job that the bus reports; None: there is none."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="dht-systemd-"))
        self.store = {}  # name: socket
        self.given, self.job = [], None
        self.said, self.changed = [], threading.Condition()
        self.notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notify.bind(str(self.folder / "notify"))
        self.bus = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.bus.bind(str(self.folder / "bus"))
        self.bus.listen(4)
        self.threads = [threading.Thread(target=work, daemon=True)
                        for work in (self._hear, self._answer)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        for one in (self.notify, self.bus):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        for thread in self.threads:
            thread.join(lab.PATIENCE)
        for one in (self.notify, self.bus, *self.store.values()):
            one.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(self, settings, wait=True):
        """Starts a dhtd with all given sockets and all that is in the store."""
        rows = self.given + sorted(self.store.items())
        files = [one.fileno() for _, one in rows]
        env = {"NOTIFY_SOCKET": str(self.folder / "notify"),
               "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={self.folder}/bus"}
        if rows:
            env.update({"LISTEN_FDS": str(len(rows)),
                        "LISTEN_FDNAMES": ":".join(name for name, _ in rows)})
        with self.changed:
            self.said.clear()
        starter = [sys.executable, "-c", STARTER, str(len(files)), *map(str, files)]
        server = lab.Server(settings, wait, starter=starter, env=env, files=files)
        if wait:
            self.wait_said("READY=1")
        return server

    def stop(self, server, job):
        """Stops a dhtd while the unit has a job of this type."""
        self.job = job
        status = server.stop()[0]
        self.job = None
        return status

    def wait_said(self, line):
        with self.changed:
            if not self.changed.wait_for(lambda: line in self.said, lab.PATIENCE):
                raise AssertionError(f"no {line} in {self.said}")

    # ---- $NOTIFY_SOCKET ----

    def _hear(self):
        while True:
            try:
                text, extra, _, _ = self.notify.recvmsg(4096, socket.CMSG_SPACE(1024))
            except OSError:
                return
            if not text:
                return
            numbers = array.array("i")
            for _, kind, data in extra:
                assert kind == socket.SCM_RIGHTS
                numbers.frombytes(data)
            lines = text.decode().split("\n")
            self._obey(dict(line.split("=", 1) for line in lines), list(numbers))
            with self.changed:
                self.said += lines
                self.changed.notify_all()

    def _obey(self, fields, numbers):
        name = fields.get("FDNAME")
        if fields.get("FDSTORE") == "1":
            assert fields["FDPOLL"] == "0" and len(numbers) == 1 and name not in self.store, fields
            self.store[name] = socket.socket(fileno=numbers.pop())
        elif fields.get("FDSTOREREMOVE") == "1":
            self.store.pop(name).close()
        for number in numbers:
            os.close(number)

    # ---- The bus ----

    def _answer(self):
        while True:
            try:
                stream = self.bus.accept()[0]
            except OSError:
                return
            with stream, contextlib.suppress(ConnectionError):
                stream.settimeout(lab.PATIENCE)
                Bus(stream, self.job).serve()


def _text(value):
    raw = value.encode()
    return struct.pack("<I", len(raw)) + raw + b"\0"


def _pad(raw, size):
    return raw + b"\0" * (-len(raw) % size)


class Bus:
    """Serves one D-Bus client, without authentication, and answers its calls to systemd. It
    implements only the little-endian subset that these calls need."""

    def __init__(self, stream, job):
        self.stream, self.job, self.buffer, self.serial = stream, job, b"", 0

    def serve(self):
        if not self._let_in():
            return
        while True:
            head = self._take(16)
            if head is None:
                return
            body_length, serial, fields_length = struct.unpack("<4xIII", head)
            fields = self._take(fields_length + -fields_length % 8)
            body = self._take(body_length)
            self._reply(serial, *self._result(fields, body))

    def _more(self):
        data = self.stream.recv(4096)
        self.buffer += data
        return bool(data)

    def _take(self, length):
        while len(self.buffer) < length:
            if not self._more():
                return None
        data, self.buffer = self.buffer[:length], self.buffer[length:]
        return data

    def _let_in(self):
        while b"BEGIN\r\n" not in self.buffer:
            if not self._more():
                return False
            lines = self.buffer.lstrip(b"\0").split(b"\r\n")[:-1]
            if lines and not self.serial:
                self.serial = 1
                self.stream.sendall(b"DATA\r\nOK " + b"0" * 32 + b"\r\nAGREE_UNIX_FD\r\n")
        self.buffer = self.buffer.split(b"BEGIN\r\n", 1)[1]
        return True

    def _result(self, fields, body):
        """(signature, body) of the answer to a call."""
        if b"Hello\0" in fields:
            return "s", _text(":1.7")
        if b"GetUnitByPID\0" in fields:
            return "o", _text(UNIT)
        if b"JobType\0" in body:
            return "v", b"\x01s\0\0" + _text(self.job)
        assert b"Job\0" in body, (fields, body)
        number, path = (7, JOB) if self.job else (0, "/")
        return "v", _pad(b"\x04(uo)\0", 8) + struct.pack("<I", number) + _text(path)

    def _reply(self, to, signature, body):
        self.serial += 1
        fields = b"\x05\x01u\0" + struct.pack("<I", to)
        fields = fields + b"\x08\x01g\0" + bytes([len(signature)]) + signature.encode() + b"\0"
        # The sender of the answer: the client does not check it.
        fields = _pad(fields, 8) + b"\x07\x01s\0" + _text("org.freedesktop.DBus")
        head = struct.pack("<cBBBIII", b"l", 2, 1, 1, len(body), self.serial, len(fields))
        self.stream.sendall(_pad(head + fields, 8) + body)
