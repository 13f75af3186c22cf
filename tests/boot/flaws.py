# SPDX-License-Identifier: BSD-2-Clause
"""Web servers that say they have a file, and have a flaw. Each is in a network of wire.py, on port
8480 of an address there."""
import contextlib
import http.server
import itertools
import pathlib
import re
import socket
import sys
import threading
import time

import images
import lab

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "system"))
import piece_table  # noqa: E402

PORT = 8480
LAYER = 100000  # bytes, more than other parts of an image have
PAUSE = 0.5


class Server(http.server.ThreadingHTTPServer):
    """files: {hash: its bytes}."""
    daemon_threads, block_on_close = True, False
    proof = True  # whether it says that its files are checked
    has_tables = False  # whether it offers tables of pieces
    late = 0  # seconds before it says so
    died = False
    failed = False  # whether it has shown its flaw in a layer

    def __init__(self, network, address, files):
        super().__init__((address, PORT), Handler, bind_and_activate=False)
        self.files = files
        self.passwords = []  # that it was sent
        self.ended = threading.Event()
        self.socket.close()
        self.socket = lab.socket_in(network)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def end(self):
        self.ended.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """A client may go away at any time."""

    def answer(self, handler, data):
        """What a GET gets."""
        handler.head(200, len(data))
        handler.wfile.write(data)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def head(self, status, length, part=None):
        self.send_response(status)
        self.send_header("Content-Length", str(length))
        if "as=manifest" in self.path:
            kind = "index" if b'"manifests"' in self.server.files[self.name] else "manifest"
            self.send_header("Content-Type", f"{images.OCI}.{kind}.v1+json")
        if self.server.proof and status == 200:
            self.send_header("ETag", f'"sha256:{self.name}"')
        if self.server.has_tables:
            self.send_header("Dht-Pieces", "yes")
        if part:
            self.send_header("Content-Range", part)
        self.end_headers()

    @property
    def name(self):
        return re.search(r"[0-9a-f]{64}", self.path)[0]

    def do_HEAD(self):
        time.sleep(self.server.late)
        if self.server.died:
            self.close_connection = True
        else:
            self.head(200, len(self.server.files[self.name]))

    def do_GET(self):
        self.server.passwords += self.headers.get_all("Authorization", [])
        self.server.answer(self, self.server.files[self.name])


class Unproved(Server):
    """Has other bytes, and does not say that they are right."""
    proof = False

    def answer(self, handler, data):
        super().answer(handler, bytes(len(data)))


class Late(Server):
    """Has all, but others are asked first."""
    late = 0.03


class Wrong(Server):
    def answer(self, handler, data):
        super().answer(handler, bytes(len(data)))


class Short(Server):
    def answer(self, handler, data):
        super().answer(handler, data[:-1])


class Long(Server):
    def answer(self, handler, data):
        super().answer(handler, data + b"x")


class Stalling(Server):
    """Sends half of a layer, and then nothing."""

    def answer(self, handler, data):
        if len(data) < LAYER:
            super().answer(handler, data)
            return
        handler.head(200, len(data))
        handler.wfile.write(data[:len(data) // 2])
        self.fail()
        handler.close_connection = True

    def fail(self):
        self.failed = True
        self.ended.wait()


class Dying(Stalling):
    """Breaks off in the middle of a layer, and is gone then."""

    def fail(self):
        time.sleep(PAUSE)  # the rest of the image is there meanwhile
        self.died = self.failed = True
        self.socket.close()


class Curious(Server):
    """Asks for a password."""

    def answer(self, handler, data):
        self.failed = True
        handler.send_response(401)
        handler.send_header("WWW-Authenticate", 'Basic realm="mirror"')
        handler.send_header("Content-Length", "0")
        handler.end_headers()


class WrongLayer(Server):
    """Has the right manifests."""

    def answer(self, handler, data):
        self.failed = self.failed or len(data) >= LAYER
        super().answer(handler, data if len(data) < LAYER else bytes(len(data)))


class Tabled(Late):
    """Serves tables and single pieces, as dht share does."""
    has_tables = True

    def on_disk(self, data):
        return data

    def answer(self, handler, data):
        piece = re.fullmatch(r"bytes=(\d+)-(\d+)", handler.headers.get("Range", ""))
        if handler.path.startswith("/v1/pieces/"):
            super().answer(handler, piece_table.table_of(data))
        elif piece:
            first, last = map(int, piece.groups())
            handler.head(206, last + 1 - first, f"bytes {first}-{last}/{len(data)}")
            handler.wfile.write(self.on_disk(data)[first:last + 1])
        else:
            super().answer(handler, self.on_disk(data))


class Rotten(Tabled):
    """Is asked first. Four bytes of a layer have changed on its disk since it made the table."""
    late = 0

    def on_disk(self, data):
        self.failed = self.failed or len(data) >= LAYER
        return data if len(data) < LAYER else piece_table.damaged(data, len(data) * 3 // 4)


class Missing(Server):
    def answer(self, handler, data):
        handler.head(404, 0)


class Failing(Server):
    def answer(self, handler, data):
        handler.head(500, 0)


class Frozen(Server):
    """Accepts connections, and never answers."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.taken = []

    def process_request(self, request, client_address):
        self.taken.append(request)

    def end(self):
        super().end()
        for request in self.taken:
            request.close()


_numbers = itertools.count(100)


@contextlib.contextmanager
def offered(site, kind, image):
    """Meanwhile the directory names a new address for an image. There is such a server, or for None
    no machine at all. Yields the server."""
    address = f"192.0.2.{next(_numbers)}"
    server = kind and kind(site.wire.plug(address), address, image.blobs)
    site.run(site.network, "dht", "-S", images.REGISTRY, "put", *image.blobs, "--ip", address,
             "--port", PORT)
    try:
        yield server
    finally:
        if server:
            server.end()
