# SPDX-License-Identifier: BSD-2-Clause
"""Configuration files: dhtd reports all faults of a bad file at once, with their places."""
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

import lab
import raw
import seeded

CONFIG = 78
UNHEALTHY = 8


class Config(lab.FolderTest):
    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUp()
        self.conf = self.folder / "dht.conf"

    def write(self, text, name="dht.conf", mode=0o600):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return path

    def run_dhtd(self, *arguments):
        return subprocess.run([str(lab.DHTD), *map(str, arguments)], text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, timeout=lab.PATIENCE,
                              env=lab.clean_environment())

    def check(self, text=None):
        if text is not None:
            self.write(text)
        return self.run_dhtd("--check", "-c", self.conf)

    def faults(self, text):
        """[(line, setting and what is wrong), …] that dhtd reports for a file with faults."""
        run = self.check(text)
        self.assertEqual(run.returncode, CONFIG, run.stdout + run.stderr)
        found = re.findall(rf"^(?:dhtd: )?{re.escape(str(self.conf))}:(\d+): (.*)$",
                           run.stdout + run.stderr, re.M)
        return [(int(line), what) for line, what in found]

    # ---- What is wrong, and where ----

    def test_all_faults_at_once(self):
        found = self.faults("""\
listen: {
    address = "127.0.0.300";
    ports = { client = 70000; };
    workers = "two";
};
records: { ttl = "30";
    max_ttl = 5;
    max_memory = "64X"; };
clients: { allow = ( "10.0.0.1/8" );
    rate = -1;
    base_put = "yes"; };
log: { level = "loud"; };
colour = "blue";
""")
        places = {(line, what.split(":")[0]) for line, what in found}
        self.assertLessEqual({
            (2, "listen.address"), (3, "listen.ports.client"), (4, "listen.workers"),
            (6, "records.ttl"), (7, "records.max_ttl"), (8, "records.max_memory"),
            (9, "clients.allow"), (10, "clients.rate"), (11, "clients.base_put"),
            (12, "log.level"), (13, "colour")}, places, found)
        self.assertEqual(len(found), 11, found)

    def test_a_file_that_is_too_long(self):
        self.write("listen: { workers = 1; };\n")
        os.truncate(self.conf, 600 << 20)  # which takes no room on the disk
        run = self.check()
        self.assertEqual(run.returncode, CONFIG, run.stderr)
        self.assertIn("File too large: the limit is 1048576 bytes", run.stderr)

    def test_each_limit_says_its_number_once(self):
        self.write("#" * 600000, "half")
        for text, line, error in (
                ("".join(f"s{i} = 1;\n" for i in range(70000)), 1001, "more than 1000 settings"),
                ("a = (" + "1,\n" * 70000 + "1);", 10001, "more than 10000 list elements"),
                ("a = " + "(" * 70000, 1, "nested more than 100 deep"),
                ("a: {\n" * 500, 101, "nested more than 100 deep"),
                ("#" * 600000 + '\n@include "half"\n', 1, "more than 1 MiB")):
            self.write(text, "included")
            run = self.check('@include "included"\n@include "included"\n')
            self.assertEqual(run.returncode, CONFIG, run.stderr)
            self.assertEqual(re.findall(r"/(?:included|half|dht.conf):(\d+): ", run.stderr),
                             [str(line)], run.stderr)
            self.assertIn(error, run.stderr)

    def check_drop_ins(self, count, text):
        shutil.rmtree(self.folder / "dht.conf.d", ignore_errors=True)
        for i in range(count):
            self.write(text, f"dht.conf.d/{i}.conf")
        return self.check('storage: { mode = "off"; };')

    def test_the_drop_ins_are_limited_together(self):
        for count, text, error in (
                (51, "".join(f"s{i} = 1;\n" for i in range(999)), "50000 settings"),
                (10001, "", "10000 drop-ins"), (9, "#" * 1000000, "8 MiB"),
                (200, '@include "none"\n' * 60, "10000 drop-ins and includes")):
            run = self.check_drop_ins(count, text)
            self.assertEqual(run.returncode, CONFIG, run.stderr)
            self.assertRegex(run.stderr, rf"\A[^\n]*/dht.conf.d: more than {error}.*\n\Z")
        run = self.check_drop_ins(2000, 'log: { level = "info"; };')
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_a_file_is_given_up_after_many_includes_that_fail(self):
        for line in '@include "none"\n', "@include\n":
            run = self.check_drop_ins(1, line * 20000)
            self.assertEqual(run.returncode, CONFIG, run.stderr)
            self.assertIn("/0.conf:1: ", run.stderr)
            self.assertNotIn("/0.conf:66: ", run.stderr)

    def test_only_the_first_syntax_errors_get_a_hint(self):
        for comment, hints in ((10, 5), (2000, 1)):
            run = self.check_drop_ins(8, "}\n" + "#" * comment)
            self.assertEqual((run.returncode, run.stderr.count(":1: syntax error"),
                              run.stderr.count(" near ")), (CONFIG, 8, hints), run.stderr)

    def test_the_word_of_a_syntax_error_is_not_sought_long_in_a_huge_file(self):
        for comment, error in ((10, "syntax error near '}'"), (900000, "syntax error\n")):
            run = self.check("#" * comment + "\na = 1; b = 2; c = 3; }\n")
            self.assertEqual(run.returncode, CONFIG, run.stderr)
            self.assertIn(f":2: {error}", run.stderr)

    def test_too_many_client_keys(self):
        self.write("".join(f"k{i} {'ab' * 32}\n" for i in range(4097)), "keys")
        self.assertIn("at most 4096", self.check('clients: { keys_file = "keys"; };').stderr)

    def test_the_longest_lists_and_marks_in_comments_are_within_the_limits(self):
        networks = ", ".join(f'"2001:db8:{i:x}::/48"' for i in range(1024))
        run = self.check(f"# {'=,(' * 20000}\n/* {'=,(' * 20000} */\nclients: {{ "
                         f"allow = ({networks}); deny = ({networks}); trusted = ({networks}); }};"
                         'storage: { mode = "off"; };')
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_all_faults_of_the_cluster_at_once(self):
        found = self.faults("""\
cluster: {
    seeds = ( "a b", "a.example:0",
              "192.0.2.300" );
    replicas = 0;
    weight = 101;
    suspect_after = "5"; };
records: { max_memory = "64K"; };
storage: { mode = "often"; };
metrics: { listen = "127.0.0.1"; };
control: { socket = 5; };
tracker: { interval = "1s"; };
""")
        places = [(line, what.split(":")[0]) for line, what in found]
        self.assertEqual(sorted(places), [
            (2, "cluster.seeds"), (2, "cluster.seeds"), (3, "cluster.seeds"),
            (4, "cluster.replicas"), (5, "cluster.weight"), (6, "cluster.suspect_after"),
            (7, "records.max_memory"), (8, "storage.mode"), (9, "metrics.listen"),
            (10, "control.socket"), (11, "tracker.interval")], found)
        memory, = [what for _, what in found if what.startswith("records.max_memory")]
        self.assertIn("\"1M\"", memory, "it names the least")

    def test_what_is_kept_is_looked_at(self):
        state = self.folder / "state"
        text = f"storage: {{ path = \"{state}\"; }};\n"

        def says(status, *texts, more=""):
            run = self.check(text + more)
            self.assertEqual(run.returncode, status, run.stderr)
            for one in texts:
                self.assertIn(one, run.stderr)
            self.assertEqual(len(run.stderr.splitlines()), 1 if texts else 0, run.stderr)
            self.assertEqual(run.stderr.count(str(state)), 1 if texts else 0, "named once")

        says(UNHEALTHY, "No such file or directory")
        state.mkdir()
        says(0)
        server = lab.Server({"storage": {"path": str(state)}})
        self.addCleanup(server.end)
        says(0)  # while a server uses it
        says(UNHEALTHY, "another cluster", "sets it aside", more="cluster: { name = \"x\"; };\n")
        lab.dht("-S", server.address, "put", "--ip", "192.0.2.7", "00" * 20)
        server.stop()
        says(0)
        says(UNHEALTHY, "another cluster", more="cluster: { name = \"other\"; };\n")
        before = (state / "state").read_bytes()
        at = before.index(bytes([192, 0, 2, 7]))
        damaged = before[:at] + b"!" + before[at + 1:]
        (state / "state").write_bytes(damaged)
        says(UNHEALTHY, "1 of 2 pages are damaged")
        damaged = bytearray(before)
        damaged[at - at % 4096 + 14] ^= 0x40  # where its free space ends, which only a writer reads
        (state / "state").write_bytes(damaged)
        says(UNHEALTHY, "it is damaged")
        (state / "state").write_bytes(b"no such file")
        says(UNHEALTHY, "it is damaged")
        self.assertEqual((state / "state").read_bytes(), b"no such file")
        (state / "state").write_bytes(b"")
        says(UNHEALTHY, "it is empty")
        for name in ("state", "lock"):  # dhtd --check does not wait for a writer
            (state / name).unlink()
            os.mkfifo(state / name)
            says(UNHEALTHY, "it is damaged")
        self.assertEqual(sorted(one.name for one in state.iterdir()), ["lock", "members", "state"])

    def run_with_mounts(self, script, *arguments):
        """Runs dhtd where this script has mounted something. In the script, $1 is the test's
        folder."""
        if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
            self.skipTest("no mount namespaces here")
        return subprocess.run(
            ["unshare", "-rm", "sh", "-ec", f'{script}\nshift; exec "$@"', "sh", self.folder,
             lab.DHTD, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=lab.PATIENCE, env=lab.clean_environment())

    def test_the_records_of_another_server_are_left_alone(self):
        """A configuration without storage.path may be that of an instance: what is in /var/lib/dht
        belongs to dht.service."""
        lab.need_tree_outside("/var/lib")
        (self.folder / "state").mkdir()
        server = lab.Server({"storage": {"path": str(self.folder / "state")}})
        self.addCleanup(server.end)
        server.stop()
        mounts = ('mount -t tmpfs tmpfs /var/lib; mkdir /var/lib/dht\n'
                  'mount --bind "$1/state" /var/lib/dht')
        self.write("cluster: { name = \"lab\"; };\n")
        run = self.run_with_mounts(mounts, "-c", self.conf, "--check")
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        self.write("cluster: { name = \"lab\"; };\nstorage: { path = \"/var/lib/dht\"; };\n")
        run = self.run_with_mounts(mounts, "-c", self.conf, "--check")
        self.assertEqual(run.returncode, UNHEALTHY, run.stderr)

    def test_the_key_that_systemd_passes_to_the_unit(self):
        """It counts for the unit's own configuration, while the unit runs."""
        usage = self.run_dhtd("--help").stdout
        etc = pathlib.Path(re.search(r"instead of (/\S+)", usage)[1]).parents[1]
        self.write("01" * 32 + "\n", "key")
        self.write("listen: { address = \"dhtest7\"; };\n"
                   "cluster: { seeds = ( \"192.0.2.7\" ); };\n", "dht/dht.conf")
        stopped = f'mount -t tmpfs tmpfs /run; mount --bind "$1" {etc}'
        runs = (f"{stopped}; mkdir -p /run/credentials/dht.service\n"
                'cp "$1/key" /run/credentials/dht.service/dht.cluster_key')
        for action in ("--check", "--print-config"):
            run = self.run_with_mounts(runs, action)
            self.assertEqual(run.returncode, 0, run.stderr)
            run = self.run_with_mounts(stopped, action)
            self.assertEqual(run.returncode, CONFIG, run.stderr)
            self.assertIn("LoadCredential= is there only while the unit runs", run.stderr)

    def test_the_usual_folder_need_not_be_there_yet(self):
        self.write("storage: { path = \"/var/lib/dht\"; };\n")
        if os.path.exists("/var/lib/dht"):
            lab.need_tree_outside("/var/lib")
            run = self.run_with_mounts("mount -t tmpfs tmpfs /var/lib", "-c", self.conf, "--check")
        else:
            run = self.run_dhtd("-c", self.conf, "--check")
        self.assertEqual((run.returncode, run.stderr), (0, ""))

    def test_a_client_port_that_another_plane_will_have(self):
        """A user who has set only the client's port hears nothing of ports that nobody uses."""
        run = self.check("listen: { ports = { client = 8471; }; };\n")
        self.assertEqual((run.returncode, run.stderr), (0, ""))

    def test_misspelt_settings(self):
        for wrong, right in (("records: { tll = \"1m\"; };", "records.ttl"),
                             ("clients: { thirdparty_put = true; };", "clients.third_party_put"),
                             ("listen: { adress = \"127.0.0.1\"; };", "listen.address"),
                             ("pasword = \"x\";", "password"),
                             ("recordz: { ttl = \"1m\"; };", "records")):
            (line, what), *_ = self.faults("\n" + wrong + "\n")
            self.assertEqual(line, 2)
            self.assertIn(right, what)

    def test_syntax(self):
        for text, line in (("listen: {\n", 2), ("a = ;\n", 1),
                           ("\n\nrecords: { ttl = \"1m };\n", 3),
                           ("log: { level = \"info\"; } }\n", 1), ("\x01\n", 1)):
            found = self.faults(text)
            self.assertTrue(found, text)
            self.assertIn(found[0][0], (line, line - 1, line + 1), text)

    def test_a_quote_is_missing(self):
        """dhtd reports the missing quote in one line, and reads the rest as it was meant."""
        self.write("records: {\n ttl = \"1m;\n max_ttl = 5;\n};\n"
                   "cluster: { name = \"a\nb\"; };\n")
        run = self.check()
        self.assertEqual(run.returncode, CONFIG)
        for line in run.stderr.splitlines():
            self.assertRegex(line, rf"^{re.escape(str(self.conf))}:\d+: ", run.stderr)
        self.assertIn(f"{self.conf}:2: a string is not closed", run.stderr)
        self.assertIn(f"{self.conf}:3: records.max_ttl: ", run.stderr)

    def test_what_another_programs_file_looks_like(self):
        for text, expected in (
                ("log: { level = \"info\"; };\n[records]\nttl = 30\n",
                 "2: syntax error near '[': a group is written records: { … };"),
                ("records.ttl = \"5m\";\ncolour = 1;\n",
                 "1: syntax error near 'records.ttl': a group is written records: { ttl = …; };"),
                ("records: {\n ttl = \"1m\";\n ttl = \"2m\";\n};\ncolour = 1;\n",
                 "3: records.ttl: is set twice in this file (first on line 2)"),
                ("clients: { require_auth = yes; };\n",
                 "1: syntax error near 'yes': a value is true or false, a number, or text in "
                 "\"quotes\"")):
            run = self.check(text)
            self.assertEqual(run.returncode, CONFIG)
            self.assertEqual(run.stderr, f"{self.conf}:{expected}\n")

    def test_what_is_no_file(self):
        for name in ("dht.conf", "dht.conf.d/10-x.conf", "hidden"):
            with self.subTest(name):
                self.write("password_file = \"hidden\";\n")
                self.write("secret\n", "hidden")
                path = self.folder / name
                path.parent.mkdir(exist_ok=True)
                path.unlink(missing_ok=True)
                os.mkfifo(path, 0o600)
                run = self.check()
                self.assertEqual(run.returncode, CONFIG)
                self.assertIn("is not a regular file", run.stderr)
                self.assertIn(str(path), run.stderr)
                path.unlink()

    def test_a_drop_in_folder_that_cannot_be_read(self):
        self.write("")
        (self.folder / "dht.conf.d").write_text("")
        run = self.check()
        self.assertEqual(run.returncode, CONFIG)
        self.assertIn(f"{self.conf}.d: cannot read: ", run.stderr)

    def test_no_such_file(self):
        for arguments in (("-c", self.folder / "none"), ("--check", "-c", self.folder / "none"),
                          ("-c", self.folder)):
            run = self.run_dhtd(*arguments)
            self.assertEqual(run.returncode, CONFIG)
            self.assertIn(str(self.folder), run.stderr + run.stdout)

    def test_values_that_do_not_fit_each_other(self):
        for text, setting in (
                ("records: { ttl = \"2h\"; max_ttl = \"1h\"; };", "records.ttl"),
                ("clients: { require_auth = true; };", "clients.require_auth"),
                ("listen: { client_addresses = ( \"127.0.0.1\" ); };", "listen.client_addresses"),
                ("password = \"$argon2id$v=19$broken\";", "password"),
                ("listen: { ports = { client = 5; keepalive = 5; }; };", "listen.ports.keepalive"),
                ("listen: { ports = { peer = 8470; }; };", "listen.ports.peer"),
                ("tracker: { port = 8470; };", "tracker.port"),
                ("cluster: { replicas = 2; write_quorum = 3; };", "cluster.write_quorum"),
                ("cluster: { drop_after = \"1s\"; };", "cluster.drop_after"),
                ("cluster: { key_file = \"none\"; };", "cluster.key_file"),
                (f"control: {{ socket = \"/{'x' * 107}\"; }};", "control.socket")):
            (_, what), *_ = self.faults(text + "\n")
            self.assertTrue(what.startswith(setting), what)

    def test_a_bad_file_does_not_start(self):
        self.write("listen: { address = \"nowhere\"; };\n")
        run = self.run_dhtd("-c", self.conf)
        self.assertEqual(run.returncode, CONFIG)
        self.assertIn(f"{self.conf}:1: listen.address", run.stderr)

    # ---- Addresses that dhtd cannot have ----

    def test_a_port_in_use(self):
        server = self.other_server()
        other = self.other_server({"listen": {"address": server.address}}, wait=False)
        self.assertEqual(other.wait_end(), CONFIG)
        self.assertRegex(other.log(), rf"{other.conf}:\d+: listen\.\S+: .*in use")
        with lab.Client(server.address) as client:
            for _ in range(20):
                self.assertEqual(client.ask(raw.get(b"abc")), raw.NOBODY, "the first goes on")

    def test_a_port_of_somebody_else(self):
        address = lab.address()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
            taken.bind((address, lab.PORT))
            server = self.other_server({"listen": {"address": address}}, wait=False)
            self.assertEqual(server.wait_end(), CONFIG)
            self.assertIn("listen.", server.log())

    def test_an_address_of_another_machine(self):
        """It may be a typing mistake, or the address may come later, so dhtd starts."""
        server = self.other_server({"listen": {"address": "192.0.2.1"}})
        server.wait_line(r"degraded: listen\.address 192\.0\.2\.1: this machine has no such")

    def test_check_binds_nothing(self):
        server = self.other_server()
        run = self.check(f"listen: {{ address = \"{server.address}\"; }};\n")
        self.assertEqual((run.returncode, run.stderr), (0, ""))

    def test_the_command_line_is_over_the_file(self):
        """The command line wins over the file, also after a reload."""
        server = lab.Server({"records": {"ttl": "1m"}}, arguments=(
            "--set", "records.ttl=7m", "--set", "cluster.zone=here"))
        self.addCleanup(server.end)

        def values():
            found = json.loads(lab.dhtctl("-s", server.folder / "control", "-o", "json",
                                          "config").stdout)["settings"]
            return {one["path"]: (one["value"], one["file"]) for one in found}

        self.assertEqual(values()["records.ttl"], ('"7m"', "--set"))
        text = server.conf.read_text().replace('"1m"', '"2m"')
        server.conf.write_text(text + 'cluster: { zone = "there"; weight = 50; };')
        run = lab.dhtctl("-s", server.folder / "control", "reload")
        self.assertEqual(run.returncode, 0, run.stderr)
        paths = "records.ttl", "cluster.zone", "cluster.weight"
        self.assertEqual([values()[one] for one in paths],
                         [('"7m"', "--set"), ('"here"', "--set"), ("50", str(server.conf))])

    # ---- Secrets ----

    def test_a_password_that_others_can_read(self):
        text = "\npassword = \"secret\";\n"
        self.write(text, mode=0o644)
        run = self.check()
        self.assertEqual(run.returncode, CONFIG)
        self.assertIn(f"{self.conf}:2: password", run.stderr + run.stdout)
        self.assertNotIn("secret", run.stderr + run.stdout)
        self.write(text, mode=0o640)
        self.assertEqual(self.check().returncode, 0, "a group of one's own is fine")

    def test_secret_files(self):
        keys = f"alice {seeded.data(32).hex()}\n"
        for setting, content in (("password_file", "secret\n"), ("clients.keys_file", keys)):
            group, _, name = setting.rpartition(".")
            path = self.write(content, "hidden", 0o644)
            line = f"{name} = \"{path}\";"
            text = f"{group}: {{ {line} }};\n" if group else line + "\n"
            (_, what), *_ = self.faults(text)
            self.assertTrue(what.startswith(setting), what)
            path.chmod(0o600)
            self.assertEqual(self.check(text).returncode, 0)
            path.unlink()
            (_, what), *_ = self.faults(text)
            self.assertTrue(what.startswith(setting), what)

    def test_a_password_file_works(self):
        self.write("secret\n", "hidden")
        server = self.other_server({"password_file": str(self.folder / "hidden")})
        with lab.Client(server.address) as client:
            client.send(raw.msg(raw.EXIT, b"secret"))
            self.assertEqual(server.wait_end(), 0)

    def test_secrets_are_not_printed(self):
        self.write("password = \"very secret\";\n")
        run = self.run_dhtd("--print-config", "-c", self.conf)
        self.assertEqual(run.returncode, 0)
        self.assertNotIn("very secret", run.stdout + run.stderr)
        self.assertIn("password", run.stdout)

    # ---- Includes, drop-ins, the printed result ----

    def test_include(self):
        self.write("records: { ttl = \"7m\"; };\n", "more.conf")
        self.write("@include \"more.conf\"\nlog: { level = \"debug\"; };\n")
        run = self.run_dhtd("--print-config", "-c", self.conf)
        self.assertEqual(run.returncode, 0, run.stderr)
        row, = [line for line in run.stdout.splitlines() if re.search(r"\bttl = ", line)]
        self.assertIn("\"7m\"", row)
        self.assertIn("more.conf:1", row)
        row, = [line for line in run.stdout.splitlines() if re.search(r"\blevel = ", line)]
        self.assertIn("dht.conf:2", row)

    def test_a_fault_in_an_included_file(self):
        more = self.write("\n\nrecords: { ttl = 5; };\n", "more.conf")
        run = self.check("@include \"more.conf\"\n")
        self.assertEqual(run.returncode, CONFIG)
        self.assertIn(f"{more}:3: records.ttl", run.stderr + run.stdout)
        run = self.check("\n@include \"none.conf\"\n")
        self.assertEqual(run.returncode, CONFIG)
        self.assertIn(f"{self.conf}:2: ", run.stderr + run.stdout)

    def test_an_include_of_itself(self):
        run = self.check("@include \"dht.conf\"\n")
        self.assertEqual(run.returncode, CONFIG)

    def test_drop_ins_in_order(self):
        self.write("records: { ttl = \"1m\"; want_ttl = \"9m\"; };\n")
        self.write("records: { ttl = \"2m\"; };\n", "dht.conf.d/10-two.conf")
        self.write("records: { ttl = \"3m\"; };\n", "dht.conf.d/20-three.conf")
        self.write("records: { ttl = \"bad\"; };\n", "dht.conf.d/30-not-read.txt")
        run = self.run_dhtd("--print-config", "-c", self.conf)
        self.assertEqual(run.returncode, 0, run.stderr)
        rows = [line for line in run.stdout.splitlines() if "20-three.conf:1" in line]
        self.assertEqual(len(rows), 1, run.stdout)
        self.assertIn("\"3m\"", rows[0])
        self.assertIn("\"9m\"", run.stdout)

    def test_what_is_printed_can_be_read(self):
        self.write("listen: { address = \"127.0.0.9\"; workers = 3; };\n"
                   "clients: { allow = ( \"10.0.0.0/8\", \"::1\" ); };\n")
        first = self.run_dhtd("--print-config", "-c", self.conf)
        self.write(first.stdout)
        second = self.run_dhtd("--print-config", "-c", self.conf)
        self.assertEqual(second.returncode, 0, second.stderr)
        values = [[re.sub(r"\s*(#|//).*", "", line) for line in run.stdout.splitlines()]
                  for run in (first, second)]
        self.assertEqual(*values)
        self.assertIn("127.0.0.9", second.stdout)

    def test_the_configuration_counts(self):
        server = self.other_server({"records": {"ttl": "90s", "max_ttl": "2m"},
                                    "cluster": {"name": "named thus"}})
        with lab.Client(server.address) as client:
            transaction = raw.txid()
            self.assertEqual(raw.pong_of(client.ask(raw.ping(transaction)), transaction)[3],
                             "named thus")
            for asked, granted in ((0, 90), (100, 100), (121, 120)):
                done = client.ask(raw.announce(transaction := raw.txid(), [b"abc"], ttl=asked))
                self.assertEqual(raw.done_of(done, transaction)[0], granted)

    # ---- The command line ----

    def test_closed_standard_files(self):
        """No file of the daemon may take their numbers, or its log would be written there."""
        address = lab.address()
        self.write(lab.config_text({"listen": {"address": address, "workers": 1}}))
        process = subprocess.Popen([str(lab.DHTD), "-c", str(self.conf)],
                                   env=lab.clean_environment(),
                                   preexec_fn=lambda: os.closerange(0, 3))
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        with lab.Client(address) as client:
            def answers():
                try:
                    client.send(raw.get(b"abc"))
                    return client.receive(0.1)
                except ConnectionRefusedError:
                    return None
            lab.wait_for(answers, "an answer")
        for fd in range(3):
            self.assertEqual(os.readlink(f"/proc/{process.pid}/fd/{fd}"), "/dev/null")
        process.terminate()
        self.assertEqual(process.wait(lab.PATIENCE), 0)

    def test_usage(self):
        for arguments in (("--nonsense",), ("-x",), ("extra",), ("-c",),
                          ("--log-level", "loud")):
            run = self.run_dhtd(*arguments)
            self.assertEqual(run.returncode, 2, arguments)
            self.assertEqual(len(run.stderr.strip().splitlines()), 1, run.stderr)
        for option in ("--help", "-h", "--version"):
            run = self.run_dhtd(option)
            self.assertEqual((run.returncode, run.stderr), (0, ""))
            self.assertLessEqual(len(run.stdout.splitlines()), 24, "fits a screen")
            self.assertIn("dhtd", run.stdout)
            with open("/dev/full", "w") as full:
                run = subprocess.run([str(lab.DHTD), option], stdout=full)
            self.assertEqual(run.returncode, 1, "nobody could read it")


if __name__ == "__main__":
    lab.main()
