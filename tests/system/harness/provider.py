# SPDX-License-Identifier: BSD-2-Clause
"""Web servers that each provide one file, most with some flaw, for the tests of dht fetch and of
the relay."""
import contextlib
import fcntl
import gzip
import hashlib
import re
import signal
import socket
import struct
import termios
import threading
import time

import lab
import webserver

CHUNK = 1 << 20


class Handler(webserver.Handler):
    def do_HEAD(self):
        provider = self.server.provider
        provider.headers.append(self.headers)
        if provider.boasts:
            provider.hash = self.path[8:72]
        provider.requests.append(("HEAD", 0))
        if provider.together:
            provider.together.answer(self)
        else:
            self.prove()

    def prove(self):
        self.server.provider.prove(self)

    def do_GET(self):
        provider = self.server.provider
        if self.path.startswith("/v1/line/"):  # the first member of a line measures round trips
            self.reply(404)
            return
        match = re.match(r"bytes=(\d+)-$", self.headers.get("Range", ""))
        start = int(match.group(1)) if match and provider.ranges else 0
        provider.requests.append(("GET", start))
        provider.headers.append(self.headers)
        assert self.path.partition("&for=")[0] == f"/sha256/{provider.hash}?hop=1", self.path
        with contextlib.suppress(ConnectionError):
            provider.answer(self, start)
            return
        self.close_connection = True

    def send(self, start, end):
        """Sends a part of the file."""
        provider = self.server.provider
        while start < end:
            data = provider.data[start:min(end, start + CHUNK)]
            self.wfile.write(data)
            provider.sent += len(data)
            start += len(data)

    def has_no_more(self, length):
        """Responds with 416, because the range starts beyond the file, and with a body like
        nginx's."""
        text = b"<html>416 Requested Range Not Satisfiable</html>"
        self.reply(416, text, Content_Range=f"bytes */{length}")

    def cut(self):
        """Resets the connection as a crash would, once all that was sent has arrived."""
        lab.wait_for(lambda: fcntl.ioctl(self.connection, termios.TIOCOUTQ, bytes(4)) == bytes(4),
                     "the client takes what was sent")
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.connection.close()
        self.close_connection = True


class Together:
    """Makes several providers answer the client's HEAD requests at the same moment. The client
    waits only briefly after the first response, so its process is suspended while they are sent."""

    def __init__(self, count):
        self.client, self.handlers = None, []
        self.barrier = threading.Barrier(count, self._answer_all)

    def answer(self, handler):
        self.handlers.append(handler)
        self.barrier.wait(lab.PATIENCE)

    def _answer_all(self):
        client = lab.wait_for(lambda: self.client, "the client is known")
        lab.suspend(client)
        try:
            while self.handlers:
                self.handlers.pop().prove()
        finally:
            client.send_signal(signal.SIGCONT)


class Provider:
    """A correct provider. name: the hash that it claims to have; data: what it sends. listener: a
    socket from another network namespace, which has the address."""
    ranges = True  # whether it supports Range
    boasts = False  # whether it says that it has every file

    def __init__(self, data, name=None, listener=None, address=None, port=0):
        self.data, self.hash = data, name or hashlib.sha256(data).hexdigest()
        self.length = len(data)
        self.requests, self.headers, self.sent = [], [], 0
        self.together = None  # a Together, to answer HEAD at the same moment as others
        self.server = webserver.Server((address or lab.address(), port), Handler, listener)
        self.server.provider = self
        self.address, self.port = self.server.start().server_address

    def gets(self):
        """The start offset of each GET so far."""
        return [start for method, start in self.requests if method == "GET"]

    def prove(self, handler):
        handler.head(200, self.length, ETag=f'"sha256:{self.hash}"')

    def answer(self, handler, start):
        if start >= len(self.data) > 0:
            handler.has_no_more(len(self.data))
            return
        self.begin(handler, start, len(self.data))
        handler.send(start, len(self.data))

    def begin(self, handler, start, length):
        """Sends the response's headers, for the range from `start` of a file of this length."""
        if start > 0:
            handler.head(206, length - start, Content_Range=f"bytes {start}-{length - 1}/{length}")
        else:
            handler.head(200, length)

    def end(self):
        self.server.end()


class Dying(Provider):
    """Dies in the middle of its first response."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.send(start, len(self.data) * 6 // 10)
        self.server.socket.close()
        handler.cut()


class Breaking(Provider):
    """Breaks off each response after a quarter of the file."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.send(start, min(start + len(self.data) // 4, len(self.data)))
        handler.cut()


class Stuck(Provider):
    """Breaks off each response at the middle of the file."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.send(start, len(self.data) // 2)
        handler.close_connection = True


class Wrong(Provider):
    """Sends wrong bytes."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.wfile.write(self.data[start:].translate(bytes(byte ^ 1 for byte in range(256))))


class Spoiling(Provider):
    """Sends a wrong beginning, and never more than that."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.wfile.write(b"x" * max(0, len(self.data) // 2 - start))
        handler.close_connection = True


class Short(Provider):
    """Has only a part of the file."""

    def answer(self, handler, start):
        length = len(self.data) // 2
        if start >= length:
            handler.has_no_more(length)
            return
        self.begin(handler, start, length)
        handler.send(start, length)


class Long(Provider):
    """Sends extra bytes after the file."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data) + 1000)
        handler.send(start, len(self.data))
        handler.wfile.write(b"!" * 1000)


class Silent(Provider):
    """Never answers."""

    def answer(self, handler, start):
        handler.rfile.read(1)


class Missing(Provider):
    """Answers HEAD as if it had the file, but GET with 404."""

    def answer(self, handler, start):
        handler.head(404, 0)


class Curious(Provider):
    """Asks for a password."""

    def answer(self, handler, start):
        handler.head(401, 0, WWW_Authenticate='Basic realm="mirror"')


class Elsewhere(Provider):
    """Redirects the client to another path, which has the file."""

    def answer(self, handler, start):
        place = f"http://{self.address}:{self.port}/other"
        handler.head(307, 0, Location=place)


class Plain(Provider):
    """Does not support Range."""
    ranges = False


class Packed(Provider):
    """Sends the file compressed, although the client did not ask for that."""

    def answer(self, handler, start):
        handler.reply(200, gzip.compress(self.data, 1), Content_Encoding="gzip")


class Endless(Provider):
    """Sends bytes for ever."""

    def answer(self, handler, start):
        handler.head(200, None, Connection="close")
        while True:
            handler.wfile.write(b"x" * CHUNK)


class Boasting(Provider):
    """Says that it has more than any disk can hold, and sends bytes for ever."""

    def answer(self, handler, start):
        handler.head(200, 1 << 62)
        while True:
            handler.wfile.write(b"x" * CHUNK)


class Steady(Provider):
    """Sends half of the file, and then just enough to avoid the client's timeout, until `hurry` is
    set."""

    def __init__(self, data, name=None):
        self.hurry = threading.Event()
        super().__init__(data, name)

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        at = max(start, len(self.data) // 2)
        handler.send(start, at)
        while at < len(self.data) and not self.hurry.wait(0.1):
            handler.send(at, min(at + 256, len(self.data)))
            at += 256
        handler.send(at, len(self.data))


class Late(Provider):
    """Delays its response to HEAD until `now` is set."""

    def __init__(self, data, name=None):
        self.now = threading.Event()
        super().__init__(data, name)

    def prove(self, handler):
        self.now.wait(lab.PATIENCE)
        super().prove(handler)


class Slow(Provider):
    """Sends a byte now and then."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        for at in range(start, len(self.data)):
            handler.wfile.write(self.data[at:at + 1])
            time.sleep(0.2)
