# SPDX-License-Identifier: BSD-2-Clause
"""Batches, and the follower as a service, by the commands of dht-share-channels(7): three booted
web servers with a share key.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import contextlib
import json
import threading

import artifacts
import channel_site
import days
import lab
import manual
import terminal

SOURCE, WEB, APP = channel_site.SOURCE, "/srv/models/web", "/srv/models/app"
SITE = "server { listen 80; location / { %s; } }\n"
# nginx waits a moment before each start, so that servers that restart together are down together.
SLOW_START = """[Service]
ExecStartPre=/bin/sh -c 'sleep 1; while test -e /hold; do sleep 0.1; done'
"""
PROGRAM = "import part\nprint(part.VERSION)\n"


class Batches(channel_site.Site):
    purpose, sections = "web", ("Batches", "The follower")

    @property
    def servers(self):
        return self.one, self.two, self.new

    def dht(self, host, *words, **more):
        return host.type("dht", *words, seconds=2 * lab.PATIENCE, **more)

    def write(self, answer):
        self.first.system.put(SITE % answer, f"{SOURCE}/site.conf")

    def answer(self, host):
        return self.first.type("curl", "-fsm", "60", "--noproxy", "*", f"http://{host.address}/",
                               check=False).stdout

    def starts(self):
        return [host.system.show("nginx", "InvocationID") for host in self.servers]

    @contextlib.contextmanager
    def client(self):
        """Tries the servers in turn, over and over. One of them must answer each time. It goes
        round twice, because it may follow the one that restarts from machine to machine."""
        done, answers = threading.Event(), []

        def ask():
            while not done.is_set():
                answers.append(next(filter(None, map(self.answer, self.servers * 2)), None))
        thread = threading.Thread(target=ask)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
        self.assertTrue(answers and all(answers), answers)

    def serve(self, text):
        self.assertEqual([self.answer(host) for host in self.servers], [text] * 3)

    def test_1_setting_up(self):
        self.write("return 200 one")
        self.variables["channel"] = self.dht(self.first, "publish", "web", SOURCE).stdout.strip()
        for host in self.servers:
            host.system.put(SLOW_START, "/etc/systemd/system/nginx.service.d/slow.conf")
            host.type("systemctl", "daemon-reload")
            host.type("ln", "-sf", f"{WEB}/current/site.conf", "/etc/nginx/sites-enabled/default")
            host.type("dht", "join", "--share", "/srv/models", stdin=self.variables["token"])
            self.type(host, "http://localhost/'")
        self.dht(self.first, "publish", "web", SOURCE, "--wait", "3m", "--expect", "3")
        self.serve("one")

    def test_2_a_good_release(self):
        self.write("return 200 two")
        with self.client():
            self.type(self.first, "--wait 30m")
        self.serve("two")

    def test_3_bad_releases_stop_at_the_first_machine(self):
        for mistake, said in (("retrun 200 three", "nginx.service failed"), ("return 403", "403")):
            self.write(mistake)
            before = self.starts()
            with self.client():
                printed = self.type(self.first, "--wait 30m", status=7)
            self.assertIn(said, " ".join(printed.split()))
            self.serve("two")
            self.assertEqual(sum(old != new for old, new in zip(before, self.starts())), 1)

    def test_4_the_publisher_is_killed(self):
        self.write("return 200 four")
        for host in self.servers:
            host.type("touch", "/hold")
        with self.client():
            self.first.type("systemd-run", "--unit=publisher", "--uid=0", "-E",
                            f"channel={self.variables['channel']}", "sh", "-c",
                            self.command("--wait 30m").text.replace("$", "$$"))
            lab.wait_for(lambda: not all(map(self.answer, self.servers)), "the first turn")
            self.first.type("systemctl", "kill", "--signal=KILL", "publisher")
            for host in self.servers:
                host.type("rm", "/hold")
            lab.wait_for(lambda: sorted(map(self.answer, self.servers)) == ["four", "two", "two"],
                         "one machine has switched")
            self.type(self.first, "--wait 30m")
        self.serve("four")

    def test_5_the_command_works_as_in_a_shell_and_the_follower_stays_in_its_sandbox(self):
        self.dht(self.one, "follow", self.variables["channel"], WEB, "--service", "--run",
                 f"nginx -t && runuser -u {terminal.USER} true && kill -HUP $(cat /run/nginx.pid)")
        self.write("return 200 five")
        self.dht(self.first, "publish", "web", SOURCE, "--wait", "3m")
        lab.wait_for(lambda: self.answer(self.one) == "five", "the reload")
        # Only a server has a cluster key. These take the place of the follower in its unit.
        self.dht(self.first, "follow", self.variables["channel"], WEB, "--service")
        for command, works in ((f"touch {WEB}/own", True), ("touch /run/systemd/system/x", False),
                               (f"chmod u+s {WEB}/own", False),
                               ("grep -q . /etc/dht/cluster.key", False)):
            self.first.system.put(
                f"[Service]\nType=oneshot\nRestart=no\nExecStart=\nExecStart=/bin/{command}\n",
                "/run/systemd/system/dht-follow@web.service.d/test.conf")
            self.first.type("systemctl", "daemon-reload")
            self.first.type("systemctl", "reset-failed")
            run = self.first.type("systemctl", "restart", "dht-follow@web", check=False)
            self.assertEqual(run.returncode == 0, works, command)
        self.dht(self.first, "follow", self.variables["channel"], "--remove")

    def test_6_the_service_outlives_its_folder_and_its_package(self):
        self.two.type("rm", "-r", WEB)
        self.new.type("apt-get", "-qy", "remove", "dht-share", seconds=lab.PATIENCE)
        self.new.system.install(*artifacts.member_debs())
        self.write("return 200 six")
        self.dht(self.first, "publish", "web", SOURCE, "--wait", "3m", "--expect", "3")
        self.assertEqual([self.answer(self.two), self.answer(self.new)], ["six"] * 2)

    def release_program(self, version, *options):
        """The publisher tries it first, which writes bytecode."""
        self.first.system.put(f"VERSION = {version}\n" + "#" * version, f"{APP}-next/part.py")
        self.first.type(f"{APP}-next/venv/bin/python", f"{APP}-next/main.py")
        return self.dht(self.first, "publish", "app", f"{APP}-next", *options).stdout.strip()

    def runs(self, version, *hosts):
        for host in hosts:
            for user in (None, "app"):
                python = f"{APP}/current/venv/bin/python"
                self.assertEqual(host.type(python, f"{APP}/current/main.py", user=user).stdout,
                                 f"{version}\n")
                host.type(python, "-m", "pip", "--version", user=user)
            self.assertEqual(host.type("cat", f"{APP}/current/secret", user="app").stdout, "x")
            self.assertNotEqual(host.type("cat", f"{APP}/current/secret", user=terminal.USER,
                                          check=False).returncode, 0)

    def test_7_a_python_program_with_a_private_file(self):
        self.first.type("python3", "-m", "venv", "--copies", f"{APP}-next/venv",
                        seconds=2 * lab.PATIENCE)
        self.first.system.put(PROGRAM, f"{APP}-next/main.py")
        self.first.system.put("x", f"{APP}-next/secret", mode=0o640, group="_dht-share")
        self.variables["channel"] = self.release_program(1)
        lines, = (block.text for block in manual.blocks("doc/channels.md")
                  if block.text.startswith("[Unit]"))
        unit = lines.replace("web", "app") + (
            f"User=app\nRemainAfterExit=yes\nType=exec\nExecStart=/bin/cat {APP}/current/main.py\n")
        for host in self.servers:
            host.type("useradd", "--system", "app")
            host.system.put(unit, "/etc/systemd/system/app.service")
        for host in (self.one, self.two):
            self.type(host, "restart app'")
        for version in (1, 2, 3):
            self.release_program(version, "--wait", "5m", "--expect", "2")
            self.runs(version, self.one, self.two)
        self.dht(self.first, "publish", "app", "--rollback", "--wait", "3m")
        self.runs(2, self.one, self.two)

    def test_8_a_new_machine_catches_up_without_the_publisher(self):
        self.first.type("systemctl", "stop", "dht-share")
        self.type(self.new, "restart app'")
        self.new.type("systemctl", "start", "app", seconds=3 * lab.PATIENCE)
        self.row(self.new, state="complete", sequence=4)
        self.runs(2, self.new)
        rows = json.loads(self.dht(self.two, "-o", "json", "releases",
                                   self.variables["channel"]).stdout)["releases"]
        self.assertEqual(sorted(row["sequence"] for row in rows), [1, 2, 3, 4])
        self.assertEqual(self.typed, {command.text for command in self.commands})


if __name__ == "__main__":
    days.main("web")
