# SPDX-License-Identifier: BSD-2-Clause
"""dhtctl init, join and token with a real dhtd, and a script in the place of systemctl.

The machine is this process's own network and mounts, which only root can make. tests/boot/
test_setup.py has several machines, with systemd and the packages.
"""
import json
import os
import pathlib
import subprocess

import lab
from own_machine import OwnEtc, enter, need_machine, run

NETWORK = "192.0.2.0/24"
SYSTEMCTL = """#!/bin/sh
stop() {
	[ -e /run/pid ] || return 0
	"%(dhtctl)s" shutdown >/dev/null && rm /run/pid
}
case "$1 $2" in
'is-active dht') test -e /run/pid ;;
is-*) false ;;
'stop dht') stop ;;
'restart dht')
	stop
	! test -e /run/broken || { echo 'Job for dht.service failed.' >&2; exit 1; }
	dhtd </dev/null >/run/log 2>&1 &
	echo $! >/run/pid
	until grep -qs 'ready on' /run/log; do kill -0 $! && sleep 0.05 || exit 1; done
	;;
esac
"""


class Init(OwnEtc):
    @classmethod
    def setUpClass(cls):
        need_machine()
        run("ip", "address", "add", "192.0.2.11/24", "dev", "lo")

    def setUp(self):
        super().setUp()
        (self.etc / "dht.conf.d").mkdir()
        (self.etc / "dht.conf").write_text('storage: { path = "/run/state"; };\n')
        script = pathlib.Path("/run/bin/systemctl")
        script.write_text(SYSTEMCTL % {"dhtctl": lab.DHTCTL})
        script.chmod(0o755)
        self.env = {"PATH": f"/run/bin:{os.environ['PATH']}"}
        self.addCleanup(subprocess.run, [script, "stop", "dht"], env=lab.clean_environment())

    def ctl(self, status, *arguments):
        done = lab.dhtctl(*arguments, env=self.env)
        self.assertEqual(done.returncode, status, (arguments, done.stdout, done.stderr))
        return done

    def init(self, status=0):
        return self.ctl(status, "-o", "json", "init", NETWORK, "--timeout", f"{lab.PATIENCE}s")

    def files(self):
        return {path: path.read_bytes() for path in self.etc.rglob("*") if path.is_file()}

    def test_it_sets_up_a_server_once(self):
        first = json.loads(self.init().stdout)
        self.assertEqual((first["address"], first["members"]), ("192.0.2.11", 1))
        self.assertEqual((self.etc / "cluster.key").stat().st_mode & 0o777, 0o640)
        self.assertIn(first["token"], self.ctl(0, "token").stdout)
        before = self.files()
        again = json.loads(self.init().stdout)
        self.assertEqual((again["written"], again["token"]), ([], first["token"]))
        self.assertEqual(self.files(), before)

    def test_a_failure_leaves_the_machine_as_it_was(self):
        before = self.files()
        pathlib.Path("/run/broken").touch()
        self.assertIn("Job for dht.service failed", self.init(1).stdout)
        self.assertEqual(self.files(), before)

    def test_another_clusters_key_is_not_replaced(self):
        token = json.loads(self.init().stdout)["token"]
        (self.etc / "cluster.key").write_text(self.ctl(0, "keygen").stdout)
        before = self.files()
        refused = lab.dhtctl("join", token, env=self.env)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("--force", refused.stderr)
        self.assertEqual(self.files(), before)


if __name__ == "__main__":
    enter()
    lab.main()
