# SPDX-License-Identifier: BSD-2-Clause
"""Booted followers behind haproxy, and the jobs that publish to them."""
import contextlib
import csv
import http.client
import os
import socket
import subprocess
import sys
import tempfile
import threading

import channel_site
import days
import lab
import manual

SOURCE, WEB, SCRIPT = channel_site.SOURCE, "/srv/models/web", "/usr/local/sbin/switch-web"
PUBLISH = "next --batch 1 --expect 3 --wait 30m"
ROLLBACK = "--rollback --to $good --batch 1 --expect 3 --wait 30m"
HOLD, HELD = "/run/hold", "/run/held"
OUTAGE, OUTAGE_S = "/run/outage", 60  # with this file nginx goes on running, but cannot start
CLIENTS, PAUSE = 2, 0.02  # each pauses for so many seconds between two requests
GATE = f"""[Service]
ExecStartPre=/bin/sh -c 'while test -e {HOLD}; do touch {HELD}; sleep 0.1; done; rm -f {HELD}'
ExecStartPre=/usr/bin/test ! -e {OUTAGE}
TimeoutStartSec=infinity
"""
# It sees the link when the follower is ready, and keeps the follower running in a shutdown.
WITNESS = f"""[Unit]
After=dht-follow@web.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/cp {WEB}/current/site.conf /run/seen
ExecStop=/bin/sh -c 'while test -e {HOLD}; do sleep 0.1; done'
TimeoutStopSec=infinity
[Install]
WantedBy=multi-user.target
"""


class Job:
    """A command that runs on a machine while the test goes on, as a CI job does."""

    def __init__(self, host, text, variables):
        self.host, self.log = host, tempfile.TemporaryFile()
        line = host.system.line("sh", "-c", f"echo $$; exec {text}", env=variables)
        self.process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=self.log,
                                        stderr=subprocess.STDOUT)

    def printed(self):
        return os.pread(self.log.fileno(), 1 << 20, 0).decode()

    def send(self, number):
        os.kill(self.host.system.host_pid(int(self.printed().split()[0])), number)

    def wait(self):
        lab.wait_for(lambda: self.process.poll() is not None, self.printed, 2 * lab.PATIENCE)
        return self.process.returncode


class Balanced(channel_site.Site):
    """haproxy on the first machine, in front of the other three."""
    purpose, sections = "web", ("Behind a load balancer",)

    @property
    def servers(self):
        return self.one, self.two, self.new

    # ---- Requests ----

    def get(self, host, port=80, path="/"):
        """Returns the page, or raises OSError or HTTPException."""
        with contextlib.closing(http.client.HTTPConnection(host.address, port)) as connection:
            connection.sock = self.first.system.socket(socket.AF_INET, socket.SOCK_STREAM)
            connection.sock.settimeout(lab.PATIENCE)
            connection.sock.connect((host.address, port))
            connection.request("GET", path)
            response = connection.getresponse()
            if response.status != 200:
                raise http.client.HTTPException(response.status)
            return response.read().decode()

    def statistics(self):
        """haproxy's row for each web machine."""
        rows = csv.DictReader(self.get(self.first, 8404, "/;csv").splitlines())
        return [row for row in rows if row["svname"].startswith("web")]

    def retries(self):
        return sum(int(row["wretr"]) for row in self.statistics())

    @contextlib.contextmanager
    def client(self, what):
        """Sends requests to haproxy, and repeats none. Yields the list of the failures."""
        done, pages, failures = threading.Event(), [], []

        def ask():
            while not done.wait(PAUSE):
                try:
                    pages.append(self.get(self.first))
                except (OSError, http.client.HTTPException) as error:
                    failures.append(error)
        threads = [threading.Thread(target=ask) for _ in range(CLIENTS)]
        for thread in threads:
            thread.start()
        try:
            lab.wait_for(lambda: pages, "the first page")
            yield failures
        finally:
            done.set()
            for thread in threads:
                thread.join()
            print(f"\n{what}: {len(pages) + len(failures)} requests, {len(failures)} failed",
                  file=sys.stderr)

    @contextlib.contextmanager
    def no_request_fails(self, what):
        """haproxy must not have hidden a refused connection by trying again, either."""
        retries = self.retries()
        with self.client(what) as failures:
            yield
        self.assertEqual((failures, self.retries()), ([], retries))

    def serve(self, *pages):
        """Waits until haproxy uses all machines. They must then have these pages, in any order."""
        lab.wait_for(lambda: all(row["status"] == "UP" for row in self.statistics()),
                     self.statistics)
        self.assertCountEqual(map(self.get, self.servers), pages)

    # ---- Releases and turns ----

    def write(self, page, before=""):
        self.first.system.put(f"server {{ listen 80; {before} return 200 {page}; }}\n",
                              f"{SOURCE}/site.conf")

    def start(self, end, more=""):
        """Starts the manual's command that ends so."""
        job = Job(self.first, self.command(end).text + more, self.variables)
        self.addCleanup(job.log.close)
        return job

    def ends(self, job, status, *parts):
        self.assertEqual(job.wait(), status, job.printed())
        for part in parts:
            self.assertIn(part, job.printed())

    def hold(self):
        for host in self.servers:
            host.system.path(HOLD).touch()

    def let_go(self, *hosts):
        for host in hosts:
            host.system.path(HOLD).unlink(missing_ok=True)

    def in_turn(self, job):
        """Waits until a machine is held in its turn, and returns it. It must be the only one."""
        host, = lab.wait_for(lambda: [host for host in self.servers if all(
            host.system.path(name).exists() for name in (HOLD, HELD))], job.printed)
        return host

    def reach_last_turn(self, job):
        for _ in self.servers[1:]:
            self.let_go(self.in_turn(job))
        return self.in_turn(job)

    def starts(self, host):
        return host.system.show("nginx", "InvocationID")

    # ---- The story ----

    def put_shown(self, host, start, path):
        """Writes the file of the manual that starts so."""
        text, = (block.text for block in manual.blocks("doc/applications.md")
                 if block.section in self.sections and block.text.startswith(start))
        host.system.put(text, path)

    def set_up_server(self, host):
        name = f"web{self.servers.index(host) + 1}"
        host.system.put(f"{name}\n", "/etc/hostname")
        host.type("hostname", name)
        self.put_shown(host, "server {", "/etc/nginx/conf.d/ready.conf")
        self.type(host, "END")
        self.type(host, f"+x {SCRIPT}")
        host.system.put(GATE, "/etc/systemd/system/nginx.service.d/gate.conf")
        host.system.put(WITNESS, "/etc/systemd/system/witness.service")
        host.type("systemctl", "daemon-reload")
        host.type("ln", "-sf", f"{WEB}/current/site.conf", "/etc/nginx/sites-enabled/default")
        host.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
        self.type(host, f"--run {SCRIPT}")

    def set_up_site(self):
        self.first.type("systemctl", "stop", "nginx")
        self.put_shown(self.first, "defaults", "/etc/haproxy/haproxy.cfg")
        self.first.type("systemctl", "restart", "haproxy")
        self.write("one")
        self.variables["channel"] = self.first.type("dht", "publish", "web", SOURCE).stdout.strip()
        self.variables["good"] = "1"
        days.at_once(self.set_up_server, self.servers)
        self.ends(self.start(PUBLISH), 0)
        self.serve("one", "one", "one")
        for host in self.servers:
            host.type("systemctl", "enable", "--now", "witness")
