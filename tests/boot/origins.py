# SPDX-License-Identifier: BSD-2-Clause
"""Origins for the comparison with the last release, which note what a download asks of them.

    dht fetch ─▶ Link ─▶ Store
                     └─▶ nginx, with or without a cache ─▶ Store

How a large download goes on depends on its speed, and so on chance. How it begins does not. So the
link is slow until the client asks for a first range of some size, and notes only what came before.
"""
import contextlib
import http.client
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import debian
import lab

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "system/harness"))
import webserver  # noqa: E402

IP, STORE, PROXY, CACHE = "127.0.0.1", 9000, 9001, 9002
# For each kind of origin: the port behind the link, and the first part of the path.
KINDS = {"plain": (STORE, "file"), "redirect": (STORE, "moved"), "nginx": (PROXY, "file"),
         "nginx with a cache": (CACHE, "file")}
FILES = {"small": lab.random_bytes(100_000), "large": lab.random_bytes(16 << 20)}
PIECE, PIECE_S = 16384, 0.05  # what the slow link carries at a time, and how often
PROBE_MAX = 4096  # a shorter range loads nothing to speak of

NGINX = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
NGINX_CONF = f"""daemon off; master_process off; user root; pid pid; events {{}}
http {{
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    proxy_cache_path cache keys_zone=files:1m;
    server {{ listen {IP}:{PROXY}; location / {{ proxy_pass http://{IP}:{STORE}; }} }}
    server {{
        listen {IP}:{CACHE};
        location / {{
            proxy_pass http://{IP}:{STORE};
            proxy_cache files; proxy_cache_valid 1h; proxy_cache_lock on; proxy_cache_lock_age 1h;
            proxy_cache_lock_timeout 1h;
        }}
    }}
}}
"""


def range_of(headers):
    """(first, end) of a request. Each is None if the request does not name it."""
    found = re.fullmatch(r"bytes=(\d+)-(\d*)", headers["Range"] or "")
    if not found:
        return None, None
    return int(found[1]), int(found[2]) + 1 if found[2] else None


class Store(webserver.Handler):
    """Serves /file/NAME/TAG, and redirects /moved/NAME/TAG there. The tag names the download."""

    def do_GET(self):
        _, way, name, tag = self.path.split("/")
        if way == "moved":
            self.reply(302, Location=f"/file/{name}/{tag}")
            return
        data = memoryview(FILES[name])
        first, end = range_of(self.headers)
        body, headers = data[first:end], {"ETag": '"1"', "Accept_Ranges": "bytes"}
        if first is not None:
            headers["Content_Range"] = f"bytes {first}-{first + len(body) - 1}/{len(data)}"
        download = self.server.downloads[tag]
        if not download.is_wide:
            download.stored_bytes += len(body)
        self.reply(200 if first is None else 206, body, **headers)


class Link(webserver.Handler):
    def describe(self, first, end):
        """The request without what differs from run to run."""
        headers = dict(self.headers.items())
        headers["Host"] = IP
        headers["User-Agent"] = re.sub(r"\d+(\.\d+)+", "VERSION", headers.get("User-Agent", ""))
        if first and end:
            headers["Range"] = f"{end - first} bytes"
        elif first:
            headers["Range"] = "the rest"
        return {"line": f"{self.command} {self.path.rpartition('/')[0]}", **headers}

    def do_GET(self):
        download = self.server
        first, end = range_of(self.headers)
        with download.lock:
            if not download.is_wide:
                download.requests.append(self.describe(first, end))
            if end and end - first > PROBE_MAX:
                download.requests[-1]["Range"] = "a part"
                download.is_wide = True
        with contextlib.closing(download.origins.connect(download.port)) as behind:
            behind.request("GET", self.path, headers=dict(self.headers.items()))
            self.pass_on(behind.getresponse())

    def pass_on(self, response):
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            self.send_header(name, value)
        self.end_headers()
        while piece := response.read(PIECE):
            self.wfile.write(piece)
            if not self.server.is_wide:
                time.sleep(PIECE_S)


class Origins:
    """The store and nginx, in a machine's network. defer: takes what is to be done at the end."""

    def __init__(self, defer, network):
        self.defer, self.network = defer, network
        self.store = self.serve(STORE, Store)
        self.store.downloads = {}
        folder = tempfile.TemporaryDirectory(prefix="dht-nginx-")
        defer(folder.cleanup)
        pathlib.Path(folder.name, "conf").write_text(NGINX_CONF)
        nginx = subprocess.Popen(
            ["nsenter", f"--net={network}", NGINX, "-p", folder.name, "-c", "conf", "-e", "stderr"],
            preexec_fn=debian.die_with_parent)
        defer(nginx.wait)
        defer(nginx.kill)
        lab.wait_for(pathlib.Path(folder.name, "pid").exists, "nginx listens")

    def serve(self, port, handler):
        server = webserver.Server((IP, port), handler, lab.socket_in(self.network)).start()
        self.defer(server.end)
        return server

    def connect(self, port):
        connection = http.client.HTTPConnection(IP, port)
        connection.sock = lab.socket_in(self.network)
        connection.sock.connect((IP, port))
        return connection

    def new_download(self, kind, name):
        """Returns a link for one download, with its `url`. Afterwards `requests` has what was
        asked, and `stored_bytes` what the store was asked for, until the download went wide."""
        link = self.serve(0, Link)
        link.port, way = KINDS[kind]
        tag = str(link.server_address[1])
        link.url = f"http://{link.at}/{way}/{name}/{tag}"
        link.origins, link.lock = self, threading.Lock()
        link.requests, link.stored_bytes, link.is_wide = [], 0, False
        self.store.downloads[tag] = link
        return link
