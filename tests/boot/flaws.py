# SPDX-License-Identifier: BSD-2-Clause
"""Web servers that say they have a file, and have a flaw. Each is in a network of its own, on port
8480 of an address there."""
import contextlib
import itertools
import pathlib
import re
import sys
import threading
import time

import images
import lab

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "system/harness"))
import piece_table  # noqa: E402
import webserver  # noqa: E402

PORT = 8480
LAYER = 100000  # bytes, more than other parts of an image have
PAUSE = 0.5


class Server(webserver.Server):
    """files: {hash: its bytes}."""
    proof = True  # whether it says that its files are checked
    has_tables = False  # whether it offers tables of pieces
    late = 0  # seconds before it says so
    died = False
    failed = False  # whether it has shown its flaw in a layer

    def __init__(self, network, address, files):
        super().__init__((address, PORT), Handler, lab.socket_in(network))
        self.files = files
        self.passwords = []  # that it was sent
        self.ended = threading.Event()
        self.start()

    def end(self):
        self.ended.set()
        super().end()

    def answer(self, handler, data):
        """What a GET gets."""
        handler.reply(200, data)


class Handler(webserver.Handler):
    def head(self, status, length=None, **headers):
        if "as=manifest" in self.path:
            kind = "index" if b'"manifests"' in self.server.files[self.name] else "manifest"
            headers["Content-Type"] = f"{images.OCI}.{kind}.v1+json"
        if self.server.proof and status == 200:
            headers["ETag"] = f'"sha256:{self.name}"'
        if self.server.has_tables:
            headers["Dht-Pieces"] = "yes"
        super().head(status, length, **headers)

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


class Late(Server):
    """Has all, but others are asked first."""
    late = 0.03


class Wrong(Server):
    def answer(self, handler, data):
        super().answer(handler, bytes(len(data)))


class Unproved(Wrong):
    """Does not say that its bytes are right."""
    proof = False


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
        handler.reply(401, WWW_Authenticate='Basic realm="mirror"')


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
            handler.reply(206, self.on_disk(data)[first:last + 1],
                          Content_Range=f"bytes {first}-{last}/{len(data)}")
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
    server = kind and kind(site.bed.plug(address).path, address, image.blobs)
    site.run(site.network, "dht", "-S", images.REGISTRY, "put", *image.blobs, "--ip", address,
             "--port", PORT)
    try:
        yield server
    finally:
        if server:
            server.end()
