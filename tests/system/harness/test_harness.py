# SPDX-License-Identifier: BSD-2-Clause
"""The harness itself: it hides an installed dht and the user's environment, reports what it skips,
and refuses a tree that cannot be built. tests/boot/test_installed.py does that with a real one."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import unittest

import isolation
import lab
import own_machine

NO_NAMESPACES = ("setpriv", "--bounding-set", "-sys_admin")

# It leaves each setting at its default, and so would meet an installed dht in each step.
CARELESS = """
trap 'kill $pids; wait' EXIT
test -z "$(getent group _dht)"
dhtctl status || [ $? = 3 ]
echo "listen: { address = \\"$0\\"; };" >dht.conf
dhtd -c dht.conf --control "$PWD/control" & pids=$!
dhtctl -s control wait --timeout 2m
dht -S $0 --tries 30 put 0c --ip 192.0.2.8
mkdir files && echo text >files/file
dht -S $0 share --to 127.0.0.0/8 --listen $0:8480 files & pids="$! $pids"
dht -S $0 --tries 30 want --file files/file
dht -S $0 fetch --neighbours 127.0.0.0/8 "$(sha256sum <files/file | cut -c -64)" -o got
echo 'cluster: { seeds = ( "127.0.0.1" ); };' >>dht.conf
dhtctl -s control reload
dht --tries 1 put 0b --ip 192.0.2.8 || :
"""


class HarnessTest(lab.FolderTest):
    @classmethod
    def setUpClass(cls):
        pass

    def type(self, *words, status=0, **variables):
        run = subprocess.run(words, cwd=self.folder, env=lab.clean_environment(**variables),
                             text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             timeout=2 * lab.PATIENCE)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout


class Installed(HarnessTest, own_machine.OwnEtc):
    """The test installs a dht in its own namespaces, and isolates a command from that."""
    way = ()

    @classmethod
    def setUpClass(cls):
        if os.environ["DHT_ISOLATED"] != "namespaces":
            raise unittest.SkipTest("it needs root, and namespaces")

    def setUp(self):
        super().setUp()
        lab.need_tree_outside("/var/lib")
        self.mount("/var/lib", "-t", "tmpfs", "-o", "mode=755")
        for folder in ("/var/lib/dht", "/var/lib/models"):
            os.mkdir(folder, 0o700)
        (self.etc / "share.key").touch(0o600)
        (self.etc / "share.key").write_text(self.type("dhtctl", "keygen"))
        (self.etc / "share.conf").write_text('share: { encryption = "require"; };\n')

    def start(self, *arguments, **more):
        process = lab.start_dht(*arguments, **more)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def be_careless(self):
        self.type(*self.way, isolation.RUN, "sh", "-exc", CARELESS, lab.address())

    def test_running_services_notice_nothing(self):
        self.start(program=lab.DHTD)
        self.type("dhtctl", "wait", "--timeout", f"{lab.PATIENCE}s")
        sharer = self.start("share", "--key-file", self.etc / "share.key", "/var/lib/models")
        self.assertIn("sharing", sharer.stdout.readline())
        self.be_careless()
        self.assertEqual(json.loads(self.type("dhtctl", "-o", "json", "peers")), {"peers": []})
        self.type("dht", "--tries", "30", "get", "0b", status=5)

    def test_stopped_services_keep_their_folders(self):
        (self.etc / "client.ini").write_text("not a setting\n")
        self.be_careless()
        self.assertEqual(os.listdir("/var/lib/dht") + os.listdir("/run/dht"), [])

    def test_their_sockets_stay_free(self):
        key = shutil.copy(self.etc / "share.key", "/var/lib/key")
        notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(notify.close)
        notify.bind("/var/lib/notify")
        notify.settimeout(lab.PATIENCE)
        sharer = self.start(*self.way, isolation.RUN, "NOTIFY_SOCKET=/var/lib/notify", "dht",
                            "share", "--key-file", key, self.folder, program="env")
        self.addCleanup(sharer.wait, lab.PATIENCE)
        self.addCleanup(sharer.terminate)
        lab.wait_for(lambda: b"READY=1" in notify.recv(4096), "dht share listens")
        socket.create_server(("127.0.0.1", 8480)).close()
        self.assertNotIn("@dht-share/1/pass\n", pathlib.Path("/proc/net/unix").read_text())

    def test_a_server_on_all_addresses(self):
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind(("0.0.0.0", lab.PORT))
            said = self.type(*self.way, sys.executable, "-B", __file__, "Environment",
                             status=77 if self.way else 0)
        self.assertEqual("SKIP: another program has port 8470" in said, bool(self.way))


class InstalledInAContainer(Installed):
    way = NO_NAMESPACES


class Environment(HarnessTest):
    def test_the_user_decides_nothing(self):
        names = ("http_proxy", "ALL_PROXY", "LANGUAGE", "LC_TIME", "HOME", "XDG_CONFIG_HOME",
                 "STATE_DIRECTORY", "NOTIFY_SOCKET", "DHT_SERVER", "TMPDIR", "DHT_TEST_SEED")
        said = self.type("sh", "-c", 'umask 077; trap "" INT; exec "$@"', "sh", isolation.RUN, "sh",
                         "-c", 'env; grep -E "Umask|SigIgn" /proc/self/status; exit 9', status=9,
                         **dict.fromkeys(names, "/theirs"))
        self.assertEqual(re.findall(r"(\w+)=/theirs", said), ["DHT_TEST_SEED"])
        self.assertIn("Umask:\t0022", said)
        self.assertFalse(int(said.split()[-1], 16) & 1 << signal.SIGINT - 1)


class Reports(HarnessTest):
    SKIPPED = """import cases, unittest
class Skipped(unittest.TestCase):
    @classmethod
    def setUpClass(cls): raise unittest.SkipTest("no disk")
    def test_1(self): pass
    def test_2(self): pass
"""

    def report(self, *command):
        said = self.type("sh", lab.TOP / "tests/driver", "--test-name", "it", "--log-file", "log",
                         "--trs-file", "trs", "--", *command, PYTHONPATH=str(lab.HARNESS))
        return [line.partition(" (")[0] for line in said.splitlines() if line[:3] != "   "]

    def test_a_file_passes_only_if_a_case_has_passed(self):
        other = "class Other(unittest.TestCase):\n    def test(self): assert {}\n"
        for more, result in (("", "SKIP"), (other.format(1), "PASS"), (other.format(0), "FAIL")):
            self.assertEqual(
                self.report(sys.executable, "-B", "-c", f"{self.SKIPPED}{more}cases.main()"),
                [f"{result}: it", "  skipped 2: no disk"])

    def test_the_same_holds_for_cmocka(self):
        for more, result in (("", "SKIP"), ("[       OK ] other", "PASS")):
            self.assertEqual(self.report("echo", f"SKIP: no disk\n[  SKIPPED ] one\n{more}"),
                             [f"{result}: it", "  skipped 1: no disk"])


class Paths(HarnessTest):
    def test_one_that_cannot_be_built_in_is_refused_at_once(self):
        for name in ("my files", "a:b", "it's", "a=b", "a,b"):
            shutil.copytree(lab.TOP / "tests/isolate", self.folder / name / "tests/isolate")
            for script in ("check", "demo"):
                self.assertIn("move the tree", self.type(
                    shutil.copy(lab.TOP / script, self.folder / name), status=2))
            self.assertEqual(sorted(os.listdir(self.folder / name)), ["check", "demo", "tests"])


if __name__ == "__main__":
    lab.main()
