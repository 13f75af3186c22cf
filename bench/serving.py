#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""What it costs `dht share` to serve a large file and to redirect, as a ratio to nginx beside it.

    bench/serving.py [--build DIR] [--pairs N] [--seconds S] [--megabytes N]

Needs nginx, curl and wrk.
"""
import argparse
import hashlib
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

import isolate
import results

HERE = os.path.dirname(os.path.abspath(__file__))
IP = "127.78.%d.%d" % (os.getpid() >> 8 & 255, os.getpid() & 255 or 1)
# `dht share` serves the file at SHARE, and redirects to there at ASKED.
NGINX, SHARE, ASKED = f"{IP}:8481", f"{IP}:8482", f"{IP}:8483"
METHOD = """A figure is the server's CPU time. curl loads a file of {megabytes} MiB again and again,
and wrk asks for redirects over 16 connections, both over loopback and from another CPU. nginx has
one worker and sendfile, and its redirect is a fixed one; `dht share` redirects to a provider that
it has found through dhtd.

The two take turns, {pairs} times for {seconds:g} s each. A ratio is nginx's cost divided by ours,
so more is better. The figures are medians, and the range is that of all ratios."""
CONF = """
daemon off; worker_processes 1; pid %(folder)s/pid; error_log stderr; user %(user)s;
events { worker_connections 512; }
http {
    access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000000;
    client_body_temp_path %(folder)s; proxy_temp_path %(folder)s; fastcgi_temp_path %(folder)s;
    uwsgi_temp_path %(folder)s; scgi_temp_path %(folder)s;
    server {
        listen %(listen)s;
        location = /file { alias %(folder)s/shared/file; }
        location = /other { return 307 http://%(share)s/sha256/%(sha256)s?hop=1; }
    }
}
"""


def pinned(cpu):
    return lambda: os.sched_setaffinity(0, {cpu % os.cpu_count()})


def processor_s(server):
    """The processor time of a server and its child until now, with all threads that they had."""
    with open(f"/proc/{server.pid}/task/{server.pid}/children", encoding="ascii") as f:
        pids = [server.pid, *map(int, f.read().split())]
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)  # CPUCLOCK_SCHED


def get_file(url, seconds):
    """Loads the file again and again. Returns the bytes."""
    end, size = time.monotonic() + seconds, 0
    while time.monotonic() < end:
        run = subprocess.run(["curl", "-fsS", "-o", "/dev/null", "-w", "%{size_download}", url],
                             stdout=subprocess.PIPE, check=True, preexec_fn=pinned(1))
        size += int(run.stdout)
    return size


def get_redirects(url, seconds):
    """Asks for redirects over 16 connections. Returns how many came."""
    run = subprocess.run(["wrk", "-t1", "-c16", f"-d{max(1, round(seconds))}s", url],
                         stdout=subprocess.PIPE, text=True, check=True, preexec_fn=pinned(1))
    if "Non-2xx" in run.stdout:
        sys.exit(run.stdout)
    return int(re.search(r"(\d+) requests in", run.stdout).group(1))


def cost(load, server, url, seconds):
    before = processor_s(server)
    amount = load(url, seconds)
    return (processor_s(server) - before) / amount


def row(name, unit, load, servers, args):
    pairs = [[cost(load, server, url, args.seconds) for server, url in servers]
             for _ in range(args.pairs)]
    ratios = [theirs / ours for theirs, ours in pairs]
    theirs, ours = (statistics.median(column) * unit for column in zip(*pairs))
    return [name, f"{ours:.2f}", f"{theirs:.2f}",
            f"**{results.ratio(*zip(*pairs))}** ({min(ratios):.2f} to {max(ratios):.2f})"]


def make_file(folder, megabytes):
    """Writes the file that is loaded, and returns its hash."""
    sha256 = hashlib.sha256()
    for name in ("shared", "empty"):
        os.mkdir(f"{folder}/{name}")
    with open(f"{folder}/shared/file", "wb") as f:
        for _ in range(megabytes):
            piece = os.urandom(1 << 20)
            sha256.update(piece)
            f.write(piece)
    return sha256.hexdigest()


class Servers:
    """The servers, each on processor 0, and the folder of their files."""

    def __init__(self, args, folder):
        self.build, self.folder, self.running = args.build, folder, []
        self.sha256 = make_file(folder, args.megabytes)

    def start(self, argv, url, status):
        """Starts a server, and waits until the address answers with this status."""
        server = subprocess.Popen(
            argv, preexec_fn=pinned(0), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            env={**os.environ, "HOME": self.folder})
        self.running.append(server)
        probe = ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", url]
        for _ in range(600):
            run = subprocess.run(probe, stdout=subprocess.PIPE, text=True, check=False)
            if run.stdout == status:
                return server
            time.sleep(0.1)
        sys.exit(f"{url} does not answer {status}")

    def nginx(self):
        user = "root" if os.geteuid() == 0 else "nobody"
        with open(f"{self.folder}/nginx.conf", "w", encoding="ascii") as f:
            f.write(CONF % {"folder": self.folder, "user": user, "listen": NGINX, "share": SHARE,
                            "sha256": self.sha256})
        return self.start(
            ["nginx", "-c", f"{self.folder}/nginx.conf"], f"http://{NGINX}/other", "307")

    def dhtd(self):
        with open(f"{self.folder}/dht.conf", "w", encoding="ascii") as f:
            f.write(f'listen: {{ address = "{IP}"; }}; storage: {{ path = ""; }};\n'
                    f'control: {{ socket = "{self.folder}/control"; }};\n')
        self.running.append(subprocess.Popen(
            [f"{self.build}/dhtd", "-c", f"{self.folder}/dht.conf"], stderr=subprocess.DEVNULL))

    def share(self, at, folder, status, *options):
        return self.start([f"{self.build}/dht-share", "-S", IP, "share", "--listen", at, *options,
                           f"{self.folder}/{folder}"], f"http://{at}/sha256/{self.sha256}", status)

    def end(self):
        for server in reversed(self.running):
            server.terminate()
            server.wait(20)


def main():
    ap = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    ap.add_argument("--build", default=os.path.dirname(HERE))
    ap.add_argument("--pairs", type=int, default=9)
    ap.add_argument("--seconds", type=float, default=2)
    ap.add_argument("--megabytes", type=int, default=512)
    args = ap.parse_args()
    isolate.enter(args.build)
    for program in ("nginx", "curl", "wrk"):
        if not shutil.which(program):
            sys.exit(f"{program} is not installed: run .ci/setup bench")
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        servers = Servers(args, folder)
        try:
            servers.dhtd()
            nginx = servers.nginx()
            share = servers.share(SHARE, "shared", "200", "--to", "127.0.0.0/8")
            asked = servers.share(ASKED, "empty", "307", "--neighbours", "127.0.0.0/8")
            path = f"/sha256/{servers.sha256}"
            rows = [row("a large file, s for each TB", 1e12, get_file,
                        [(nginx, f"http://{NGINX}/file"), (share, f"http://{SHARE}{path}")], args),
                    row("a redirect, µs", 1e6, get_redirects,
                        [(nginx, f"http://{NGINX}/other"), (asked, f"http://{ASKED}{path}")], args)]
            results.show(["", "`dht share`", "nginx", "ratio (range)"], rows,
                         METHOD.format(**vars(args)))
        finally:
            servers.end()


main()
