# SPDX-License-Identifier: BSD-2-Clause
"""Every kind of origin, with dht fetch --from and with curl: an origin is no worse off with dht.

    dht fetch, or curl ─▶ nginx, in some rows ─▶ the store

A row of ORIGINS says how the origin behaves, and what dht has to make of it. The store sends a
request for all the rest slowly, and a range four times as fast, so more connections always help.
Where they must not be used, the store speeds up once the fetch has had its chance to begin them.
"""
import collections
import concurrent.futures
import contextlib
import dataclasses
import hashlib
import itertools
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable

import lab
import webserver
from machines import NEAR, MachinesTest

SIZE = 20 << 20
HALF = SIZE // 2
CHUNK, SLOW_S, RANGE_S = 16384, 0.02, 0.005  # what the store sends at a time, and how often
CHANCE = 50  # chunks of a slow response, in which a fetch could have begun more connections
ONE, SEVERAL, EITHER = "one", "several", "either"
NGINX = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")

Sent = collections.namedtuple("Sent", "connection is_range size")


class Request(webserver.Handler):
    """`kind` is "rest" for all the rest of the file, "range" for one of several connections, or
    "tail" for the few bytes that come before any range."""

    def setup(self):
        super().setup()
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4 * CHUNK)

    def do_GET(self):
        store, asked = self.server, re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers["Range"] or "")
        self.first, self.names_end = int(asked[1]) if asked else 0, bool(asked and asked[2])
        self.end = min(int(asked[2]) + 1, SIZE) if self.names_end else SIZE
        self.data, self.etag, self.is_part = store.data, '"first"', bool(asked)
        self.kind = "range" if "If-Range" in self.headers else "rest"
        if (self.first, self.end) == (SIZE - 64, SIZE - 32):
            self.kind = "tail"
        with store.lock:
            self.number = store.requests[self.kind]
            store.requests[self.kind] += self.path != "/moved"
        if self.path == "/moved":
            store.row.redirect(self, next(store.signatures))
        else:
            store.row.answer(self)

    def is_late(self):
        """Whether this or an earlier request is for a range in the second half."""
        self.server.is_late |= self.kind == "range" and self.first > HALF
        return self.server.is_late

    def trouble(self):
        """From now on, more connections may be of no use."""
        self.server.has_trouble = True

    def refuse(self, status, **headers):
        self.trouble()
        self.reply(status, **headers)

    def whole(self):
        self.first, self.end, self.is_part = 0, SIZE, False
        self.serve()

    def serve(self, body=None, said_first=None):
        """Sends the range, or this in its place."""
        first = self.first if said_first is None else said_first
        more = {"Content_Range": f"bytes {first}-{self.end - 1}/{SIZE}"} if self.is_part else {}
        self.head(206 if self.is_part else 200, self.end - self.first, ETag=self.etag, **more)
        body = self.data[self.first:self.end] if body is None else body
        self.close_connection |= len(body) < self.end - self.first
        self.send(body)

    def send(self, body):
        store = self.server
        for at in range(0, len(body), CHUNK):
            if self.kind == "range" and store.is_paced:
                time.sleep(RANGE_S)  # this is the connection's speed; it waits for no event
            elif store.is_paced and store.chance > 0:
                time.sleep(SLOW_S)
                store.chance -= store.has_trouble
            store.sent.append(Sent(self.client_address, self.kind == "range",
                                   self.wfile.write(body[at:at + CHUNK])))


# ---- How origins behave ----

def azure(r):
    """The API version of a public blob knows only ranges that name their end."""
    return r.serve() if r.names_end else r.whole()


def at_most(size, status):
    """A CDN that refuses to send more in one response. The refusal comes before any range, so it
    must not speed the store up in a row that expects several connections."""
    def answer(r):
        if r.server.row.connections == SEVERAL:
            r.server.chance = SIZE // CHUNK
        return r.refuse(status) if r.end - r.first > size else r.serve()
    return answer


def short_ranges(r):
    r.trouble()
    r.end, r.is_part = min(r.end, r.first + SIZE // 4), True
    r.serve()


def cut_without_length(r):
    if r.kind != "rest" or r.number > 0:
        r.serve()
        return
    r.trouble()
    r.head(200, Connection="close")
    r.send(r.data[:HALF])


def still_loading(r):
    """As a cache does, which has to load the file up to there."""
    r.head(206, r.end - r.first, Content_Range=f"bytes {r.first}-{r.end - 1}/{SIZE}")
    r.rfile.read(1)


def to_the_end(r):
    r.end = SIZE
    r.serve()


def changed(r):
    r.etag = '"second"'
    if "If-Range" in r.headers:
        r.first, r.end, r.is_part = 0, SIZE, False
    changed_unnoticed(r)


def changed_unnoticed(r):
    r.serve(bytes(r.end - r.first))


def other_range(r):
    r.serve(r.data[:r.end - r.first], said_first=0)


def other_bytes(r):
    r.serve(r.data[:r.end - r.first])


def breaks(r):
    r.serve(r.data[r.first:(r.first + r.end) // 2])


def status(number):
    return lambda r: r.refuse(number, Retry_After=3600)


def when(is_due, fault, otherwise=Request.serve):
    def answer(r):
        if not is_due(r):
            return otherwise(r)
        r.trouble()
        return fault(r)
    return answer


def tail(fault):
    return when(lambda r: r.kind == "tail", fault)


def all_ranges(fault):
    return when(lambda r: r.kind == "range", fault)


def late_ranges(fault, otherwise=Request.serve):
    return when(lambda r: r.kind == "range" and r.first > HALF, fault, otherwise)


def one_late_range(fault):
    return when(lambda r: not r.server.is_late and r.is_late(), fault)


def all_late_requests(fault):
    return when(Request.is_late, fault)


def first_signature_expires(r):
    return r.refuse(403) if r.path.endswith("=0") and r.is_late() else r.serve()


def sign(r, number):
    r.reply(302, Location=f"/file?signature={number}")


def sign_once(r, number):
    return r.refuse(410) if number else sign(r, number)


PROXY = "limit_rate 800k;"
CACHE = "proxy_cache files; proxy_cache_valid 1h;"
LOCK = "proxy_cache_lock on; proxy_cache_lock_age 1h; proxy_cache_lock_timeout 1h;"


@dataclasses.dataclass
class Row:
    name: str
    answer: Callable = Request.serve
    connections: str = SEVERAL  # that bring dht the file
    copies: float = 1.2  # the most that the store may send to dht
    rests: int | None = 1  # dht's requests for all the rest that reach the store; None: any number
    curl_loads: bool = True
    path: str = "/file"
    redirect: Callable = sign  # answers /moved
    header: bool = False
    options: tuple = ()  # for dht
    partial: int = 0  # bytes that an earlier download has left
    nginx: str | None = None  # its directives beside proxy_pass


def troubled(name, answer, **more):
    """Whether the fetch goes on with the first request or with a new one depends on its speed."""
    return Row(name, answer, **{"copies": 2, "rests": None, **more})


ORIGINS = [
    Row("a bucket"),
    Row("a bucket, resumed", partial=HALF // 2),
    Row("a signed URL", connections=ONE, path="/file?Policy=p&Signature=s"),
    Row("a token", connections=ONE, header=True),
    Row("a redirect", path="/moved"),
    Row("Azure", azure),
    Row("Azure, resumed", azure, partial=CHUNK + 1, curl_loads=False),
    troubled("Azure, refusing late ranges", late_ranges(status(503), azure), copies=1.6),
    troubled("a CDN that refuses all with 400", at_most(SIZE - 1, 400), copies=1.5,
             curl_loads=False),
    troubled("a CDN that refuses all with 413, signed", at_most(SIZE - 1, 413), connections=ONE,
             copies=1, curl_loads=False, path="/file?Signature=s"),
    Row("short ranges", short_ranges, ONE, rests=4, curl_loads=False, header=True),
    Row("no length, and cut off", cut_without_length, EITHER, rests=2, curl_loads=False),
    Row("no ranges", Request.whole, ONE),
    Row("no ranges, resumed", Request.whole, ONE, partial=HALF + 1, curl_loads=False),

    Row("nginx proxy_pass", copies=2, nginx=PROXY),
    Row("nginx with a cold cache", connections=EITHER, copies=2, rests=None, nginx=CACHE),
    Row("nginx with a cold cache and a lock", connections=EITHER, copies=1, nginx=CACHE + LOCK),
    Row("nginx with a cache that keeps nothing", connections=ONE, copies=2, rests=None,
        nginx="proxy_cache files;"),

    Row("the tail waits", tail(still_loading), ONE),
    Row("the tail is too long", tail(to_the_end), ONE),
    Row("a link for one use", tail(status(403)), ONE),
    *(Row(f"all ranges: {name}", all_ranges(fault), ONE) for name, fault in (
        ("ignored", Request.whole), ("429", status(429)), ("503", status(503)),
        ("changed", changed), ("another range", other_range))),
    # Wrong bytes show only when the first request has come to them.
    Row("all ranges: changed, without If-Range", all_ranges(changed_unnoticed), EITHER, copies=2),
    Row("all ranges: other bytes", all_ranges(other_bytes), EITHER, copies=2),
    *(troubled(f"{which}: {name}", choose(fault))
      for which, choose in (("one late range", one_late_range), ("late ranges", late_ranges))
      for name, fault in (("breaks", breaks), ("empty", lambda r: r.serve(b"")),
                          ("429", status(429)), ("another range", other_range),
                          ("other bytes", other_bytes))),

    troubled("a quota", all_late_requests(status(429))),
    troubled("a quota behind a redirect", all_late_requests(status(429)), path="/moved"),
    troubled("a file that changes", all_late_requests(changed)),
    troubled("a token that expires", all_late_requests(status(403)), header=True,
             options=("--connections", "4")),
    troubled("a redirect that expires", first_signature_expires, path="/moved", copies=1.6),
    troubled("a redirect that expires, from a link for one use", first_signature_expires,
             path="/moved", redirect=sign_once),
]


class Origin(contextlib.ExitStack):
    """A row's servers, for one download. is_paced: connections are slow."""

    def __init__(self, row, data, folder, is_paced):
        super().__init__()
        self.folder, self.nginx = folder, None
        store = self.store = webserver.Server((lab.address(), 0), Request)
        store.row, store.data = row, memoryview(data)
        store.lock, store.requests, store.sent = threading.Lock(), collections.Counter(), []
        store.signatures, store.is_late = itertools.count(), False
        store.is_paced = is_paced and row.nginx != PROXY
        store.has_trouble, store.chance = False, CHANCE
        if row.connections != SEVERAL and row.answer in (Request.serve, Request.whole):
            store.has_trouble, store.chance = True, 2 * CHANCE
        self.callback(store.start().end)
        self.at = store.at
        if row.nginx is not None:
            self.start_nginx("" if row.nginx == PROXY and not is_paced else row.nginx)

    def start_nginx(self, directives):
        self.at = f"{lab.address()}:8080"
        folders = " ".join(f"{kind}_temp_path {kind};"
                           for kind in ("client_body", "fastcgi", "proxy", "scgi", "uwsgi"))
        (self.folder / "conf").write_text(
            "daemon off; master_process off; pid pid; error_log stderr crit; events {}\n"
            f"http {{ {folders} proxy_cache_path cache keys_zone=files:1m;\n"
            "log_format sent '$connection $status $body_bytes_sent'; access_log log sent;\n"
            f"server {{ listen {self.at};\n"
            f"location / {{ proxy_pass http://{self.store.at}; {directives} }} }} }}")
        self.nginx = subprocess.Popen([NGINX, "-p", self.folder, "-c", "conf", "-e", "stderr"])
        self.callback(self.nginx.wait)
        self.callback(self.nginx.kill)
        lab.wait_for((self.folder / "pid").exists, "nginx listens")

    def to_client(self):
        if not self.nginx:
            return self.store.sent
        lines = map(str.split, (self.folder / "log").read_text().splitlines())
        return [Sent(connection, code == "206", int(size)) for connection, code, size in lines]


class Table(MachinesTest):
    SIZE = SIZE

    def download(self, number, row, program):
        """Returns the origin, whether the file has arrived, and the program's messages."""
        folder = self.folder / f"{program}-{number}"
        folder.mkdir()
        # Each row has its own file, because fetches of one file would help each other.
        data = bytes([number]) + self.data[1:]
        name = hashlib.sha256(data).hexdigest()
        got, header = folder / "got", ("--header", "X-Key: 1") * row.header
        if row.partial:
            partial = got if program == "curl" else folder / f"{name}.part"
            partial.write_bytes(data[:row.partial])
        with Origin(row, data, folder, is_paced=program == "dht") as origin:
            url = f"http://{origin.at}{row.path}"
            if program == "curl":
                run = subprocess.run(["curl", "-qfsSL", "--noproxy", "*", "-C", "-", "-o", got,
                                      *header, url], capture_output=True, text=True, check=False)
            else:
                run = lab.dht("-S", self.server.address, "fetch", "--neighbours", NEAR, name,
                              "-o", got, "--from", url, *header, *row.options,
                              program=lab.patient(), env={"PATIENT_PROBES": "yes"})
        has_arrived = run.returncode == 0 and got.read_bytes() == data
        got.unlink(missing_ok=True)
        return origin, has_arrived, f"status {run.returncode}: {run.stderr}"

    def check(self, number, row):
        """Returns a line for the log."""
        if row.nginx is not None and not NGINX:
            self.skipTest("it needs nginx")
        beside, curl_loads, curl_said = self.download(number, row, "curl")
        self.assertEqual(curl_loads, row.curl_loads, curl_said)
        origin, loads, said = self.download(number, row, "dht")
        self.assertTrue(loads, said)
        self.assertNotIn("trying again", said)
        self.assertNotIn("do not match", said)
        sent, requests = origin.to_client(), origin.store.requests
        copies, curl_copies = (sum(one.size for one in each.store.sent) / SIZE
                               for each in (origin, beside))
        in_ranges = sum(one.size for one in sent if one.is_range) / SIZE
        connections = len({one.connection for one in sent})
        line = (f"{row.name}: {copies:.2f} copies (curl: {curl_copies:.2f}), {connections} "
                f"connections, {in_ranges:.2f} in ranges, requests: {dict(requests)}")
        self.assertLessEqual(copies, row.copies, line)
        if row.answer not in (Request.serve, azure):
            self.assertTrue(origin.store.has_trouble, line)
        if row.connections != EITHER:
            self.assertEqual(SEVERAL if in_ranges > 0.2 else ONE, row.connections, line)
        if row.connections == ONE and not origin.nginx:
            self.assertLessEqual(requests["tail"], 1, line)
        if row.answer is Request.serve and row.connections == ONE and not origin.nginx:
            self.assertEqual(connections, 1, line)
        if row.rests is not None:
            self.assertEqual(requests["rest"], row.rests, line)
        return line

    def test_each_origin(self):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            results = [pool.submit(self.check, number, row) for number, row in enumerate(ORIGINS)]
            for row, result in zip(ORIGINS, results):
                with self.subTest(row.name):
                    print(result.result(), flush=True)


lab.main()
