# SPDX-License-Identifier: BSD-2-Clause
"""dht mirror add and remove, on folders as administrators write them. tests/boot/test_containerd.py
gives the results to a real containerd.
"""
import fcntl
import json
import os
import pathlib
import shutil
import tempfile
import unittest
import unittest.mock

import lab
import sharing

try:
    import tomllib
except ImportError:
    tomllib = None

PLAIN, URL = "http://127.0.0.1:8480", "https://127.0.0.1:8480"
OURS = {"capabilities": ["pull"], "ca": "hosts.toml", "skip_verify": False,
        "dht_certificate": unittest.mock.ANY}
OTHER = '[host."https://cache.example"]\n  capabilities = ["pull", "resolve"]\n'
SERVER = 'server = "https://registry.example"\n'
TEXTS = {
    "empty": "",
    "comment": "# nothing yet",
    "server": SERVER,
    "no-final-newline": SERVER.strip(),
    "mirrors": f"{SERVER}\n# our cache\n{OTHER}\n[host.'https://second.example']\nca = 'x.crt'",
    "crlf": f"{SERVER}\n{OTHER}".replace("\n", "\r\n"),
    "crlf-no-final-newline": f"# two\r\n{SERVER.strip()}",
    "arrays": f'client = [\n  ["a.cert", "a.key"], # [host."no"]\n["b#.cert", "b.key"]\n]\n{OTHER}',
    "long-string": f'server = """\n[host."no"]\n# """\n{OTHER}',
    "header": f'{SERVER}[header]\n  x-team = "a\\"b"\n{OTHER}',
    "indented": f'{SERVER}\n[host]\n\n  [ host . "https://cache.example" ] # near\n',
    "latin": f"# caf\u00e9\n{OTHER}",
}
CONFIG = 'version = 2\n[plugins."io.containerd.grpc.v1.cri".registry]\n  config_path = "{}"\n'


@unittest.skipUnless(tomllib, "needs Python 3.11")
class Mirror(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(folder.cleanup)
        self.top = pathlib.Path(folder.name)
        self.dir = self.top / "containerd/certs.d"
        state = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(state.cleanup)
        self.env = {"STATE_DIRECTORY": state.name}

    def put(self, name, text=""):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode())
        return path

    def mirror(self, *arguments, status=0):
        done = lab.dht("mirror", "--dir", self.dir, *arguments, env=self.env)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def snapshot(self):
        return {path: (path.lstat().st_mode, path.lstat().st_nlink,
                       os.readlink(path) if path.is_symlink() else
                       path.is_file() and path.read_bytes()) for path in self.top.rglob("*")}

    def settings(self, registry):
        return tomllib.loads((self.dir / registry / "hosts.toml").read_bytes().decode())

    def test_a_lock_that_is_never_released_does_not_stop_it(self):
        self.dir.mkdir(parents=True)
        held = os.open(self.dir, os.O_RDONLY)
        self.addCleanup(os.close, held)
        fcntl.flock(held, fcntl.LOCK_SH)
        self.mirror("add")
        self.assertEqual(self.settings("_default"), {"host": {URL: OURS}})

    def test_a_machine_without_the_folder(self):
        for _ in range(2):
            self.assertEqual(self.mirror("add").stdout, f"added {self.dir}/_default/hosts.toml\n")
            self.assertEqual(self.settings("_default"), {"host": {URL: OURS}})
            self.assertIn("unchanged", self.mirror("add").stdout)
            self.mirror("remove")
            self.assertEqual(self.snapshot(), {})
        self.assertIn("no file", self.mirror("remove").stderr)

    def test_it_comes_first_and_the_rest_stays(self):
        for name, text in TEXTS.items():
            self.put(f"{name}/hosts.toml", text).chmod(0o640)
        before = self.snapshot()
        self.mirror("add", "--url", "http://[::1]:1/")
        self.mirror("add")
        added = self.snapshot()
        for name, text in TEXTS.items():
            with self.subTest(name):
                old, new = tomllib.loads(text), self.settings(name)
                self.assertEqual(list(new.pop("host").items()),
                                 [(URL, OURS), *old.pop("host", {}).items()])
                self.assertEqual(new, old)
        self.assertIn(f"# our cache\n{OTHER}", (self.dir / "mirrors/hosts.toml").read_text())
        self.assertNotRegex((self.dir / "crlf/hosts.toml").read_bytes(), b"[^\r]\n")
        self.mirror("add")
        self.assertEqual(self.snapshot(), added)
        self.mirror("remove")
        self.assertEqual(self.snapshot(), before)

    def test_certificates_stay_in_use(self):
        for registry in ("bare", "empty", "no-hosts", "hosts"):
            for name in ("ca.crt", 'o"ld.crt', "me.cert", "me.key", "both.cert", "notes.txt"):
                self.put(f"{registry}/{name}")
        self.put("empty/hosts.toml")
        self.put("no-hosts/hosts.toml", 'ca = "/own.pem"\n')
        self.put("hosts/hosts.toml", OTHER)
        before = self.snapshot()
        self.mirror("add")
        both = {"ca": ["ca.crt", 'o"ld.crt'], "host": {URL: OURS},
                "client": [["both.cert", "both.cert"], ["me.cert", "me.key"]]}
        self.assertEqual(self.settings("bare"), both)
        self.assertEqual(self.settings("empty"), both)
        self.assertEqual(self.settings("no-hosts"), {**both, "ca": "/own.pem"})
        self.assertEqual(list(self.settings("hosts")), ["host"])
        self.mirror("remove")
        self.assertEqual(self.snapshot(), before)

    def test_a_certificate_is_replaced(self):
        old = self.put("registry.example/old.crt")
        self.mirror("add")
        old.rename(old.with_name("new.crt"))
        self.mirror("add")
        self.assertEqual(self.settings("registry.example")["ca"], ["new.crt"])

    def test_later_edits_are_kept(self):
        edited = self.put("edited/hosts.toml", SERVER.strip())
        self.put("private/ca.crt")
        self.mirror("add")
        text = edited.read_text().replace("registry.example", "new.example")
        edited.write_text(text.replace("  capabilities", "skip_verify = true\n  capabilities")
                          + OTHER + "broken [")
        for name in ("private", "_default"):
            with open(self.dir / name / "hosts.toml", "a") as file:
                file.write(OTHER)
        self.mirror("remove")
        self.assertEqual(edited.read_text(), f'server = "https://new.example"\n{OTHER}broken [')
        self.assertEqual((self.dir / "_default/hosts.toml").read_text(), OTHER)
        self.assertEqual((self.dir / "private/hosts.toml").read_text(), f'ca = ["ca.crt"]\n{OTHER}')

    def test_links(self):
        shared = self.put("../shared.toml", OTHER)
        for name in ("a", "b", "hard"):
            (self.dir / name).mkdir(parents=True)
        (self.dir / "a/hosts.toml").symlink_to("../../shared.toml")
        (self.dir / "b/hosts.toml").symlink_to(shared)
        os.link(self.put("../other.toml", SERVER), self.dir / "hard/hosts.toml")
        (self.dir / "alias").symlink_to(self.put("private/ca.crt").parent)
        before = self.snapshot()
        self.mirror("add")
        self.assertEqual(shared.read_text().count(URL), 1)
        for name in ("a", "b", "hard", "alias", "private"):
            self.assertIn(URL, self.settings(name)["host"])
        self.mirror("remove")
        self.assertEqual(self.snapshot(), before)

    def test_a_list_of_registries(self):
        self.put("other.example/hosts.toml", OTHER)
        self.put("port.example_5000_/ca.crt")
        before = self.snapshot()
        done = self.mirror("-o", "json", "add", "docker.io", "port.example:5000", "new.example:1")
        self.assertEqual(json.loads(done.stdout)["files"], [
            {"result": "added", "file": f"{self.dir}/{name}/hosts.toml"}
            for name in ("docker.io", "port.example_5000_", "new.example:1")])
        self.assertNotIn(URL, self.settings("other.example")["host"])
        self.assertFalse((self.dir / "_default").exists())
        self.mirror("remove")
        self.assertEqual(self.snapshot(), before)

    def test_a_new_folder_would_hide_the_default(self):
        self.put("_default/hosts.toml", OTHER)
        self.assertIn("would hide", self.mirror("add", "docker.io").stderr)
        self.assertEqual([path.name for path in self.dir.iterdir()], ["_default"])
        self.assertEqual(list(self.settings("_default")["host"]), [URL, "https://cache.example"])

    def test_files_that_are_left_alone(self):
        self.put("by-hand/hosts.toml", f'[host."{URL}/"]\n')
        self.put("broken/hosts.toml", f'{SERVER}ca = "open\n')
        self.put("inline/hosts.toml", 'host = { "https://a" = {} }\n')
        self.put("binary/hosts.toml", "a\0b")
        self.put("dangling/x").with_name("hosts.toml").symlink_to("nowhere")
        before = self.snapshot()
        done = self.mirror("add", status=7)
        self.assertEqual([line.split()[0] for line in done.stdout.splitlines()],
                         ["added", "failed", "failed", "present", "failed", "failed"])
        self.assertIn("containerd cannot parse line 2", done.stderr)
        self.mirror("remove", status=7)
        self.assertEqual(self.snapshot(), before)

    def test_wrong_arguments_change_nothing(self):
        for arguments in ((), ("put",), ("add", ".."), ("add", "a/b"), ("add", "https://a"),
                          ("add", "docker.io", ""), ("add", "--url", 'http://a"]'),
                          ("add", "--url", "127.0.0.1"), ("remove", "docker.io"),
                          ("add", "nginx:latest"), ("add", "--dir", f"{self.dir}:/b"),
                          ("add", "--url", "http://a:99999")):
            self.mirror(*arguments, status=2)
        self.assertEqual(self.snapshot(), {})

    def test_it_names_the_settings_of_containerd(self):
        def warnings(text):
            self.put("../config.toml", text)
            return self.mirror("add").stderr

        self.assertEqual(warnings(CONFIG.format(self.dir)), "")
        self.assertRegex(warnings(CONFIG.format("")), "has no config_path.*grpc.v1.cri")
        self.assertRegex(warnings(f'version = 3\n# config_path = "{self.dir}"\n'),
                         "has no config_path.*cri.v1.images")
        self.assertIn("has the config_path /nowhere", warnings(CONFIG.format("/nowhere")))
        self.put("../conf.d/a.toml", CONFIG.format(self.dir) + "[plugins.a.containerd]\n"
                 "discard_unpacked_layers = true # saves space\n")
        self.assertRegex(warnings('imports = ["conf.d/*.toml"]\n'),
                         r"\A.*discard_unpacked_layers = true.*\n\Z")
        old = '[plugins."io.containerd.grpc.v1.cri".registry.mirrors'
        self.assertIn("FIRST move", warnings(f'{old}."docker.io"]\nendpoint = []\n'))
        self.assertNotIn("FIRST move", warnings(f"{old}]\n"))

    def test_settings_that_containerd_does_not_read(self):
        right, new = CONFIG.format(self.dir), "cri.v1.images"
        listed = CONFIG.format(f"{self.dir}:/etc/docker/certs.d")
        three = right.replace("version = 2", "version = 3")
        discard = ('[plugins."io.containerd.grpc.v1.cri".containerd]\n'
                   'discard_unpacked_layers = false')
        self.put("../gpu.toml", '[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.gpu]\n')
        self.put("../last.toml", right)
        for config, warning in (
                (listed, "a list in config_path"),
                (f'{right}[plugins."io.containerd.grpc.v1.cri".registry.mirrors.a]\nendpoint = []',
                 "no pods with both"),
                (f'{listed}[plugins."io.containerd.{new}"]\nuse_local_image_pull = true', None),
                (three, f"config_path in a section .*{new}"),
                (right.replace("grpc.v1.cri", new),
                 "only if this machine runs containerd 1: .*config_path in a section .*grpc"),
                (three.replace("grpc.v1.cri", new) + discard, "discard_unpacked_layers in a sec"),
                (f'imports = ["gpu.toml"]\n{right}', "replaces all of it"),
                (f'imports = ["gpu.toml", "last.toml"]\n{right}', None),
                ('imports = ["gpu.toml"]\n' + three.replace("grpc.v1.cri", new), None)):
            self.put("../config.toml", config)
            self.assertRegex(self.mirror("add").stderr, warning or r"\A\Z", config)

    def test_it_hides_no_folder_of_a_later_root(self):
        docker = self.dir.with_name("docker")
        self.put("../config.toml", CONFIG.format(f"{self.dir}:{docker}"))
        self.put("other.example/ca.crt")
        self.mirror("add")
        self.put("../docker/private.example_5000_/ca.crt")
        for arguments, status in (((), 7), ((), 7), (("private.example:5000",), 1)):
            self.assertRegex(self.mirror("add", *arguments, status=status).stderr,
                             "would hide .*private.example")
            self.assertEqual([path.name for path in self.dir.iterdir()], ["other.example"])
        self.mirror("add", "docker.io")
        shutil.copytree(docker, self.dir, dirs_exist_ok=True)
        self.assertIn("_default", self.mirror("add").stdout)

    def test_links_to_what_only_containerd_can_see(self):
        self.put("private/me.cert").with_name("me.key").symlink_to("/nowhere/me.key")
        (self.dir / "away").symlink_to("/nowhere")
        self.assertIn("away is a link to a folder", self.mirror("add", status=7).stderr)
        self.assertEqual(self.settings("private")["client"], [["me.cert", "me.key"]])
        self.dir = self.dir / "away"
        self.assertIn("away is a link to a folder", self.mirror("add", status=1).stderr)

    def test_what_a_killed_one_has_left(self):
        self.put("private/ca.crt")
        before = self.snapshot()
        for name in ("private", "new.example"):
            self.put(f"{name}/hosts.toml.new-5B9UfO", "half")
        self.mirror("remove")
        self.assertEqual(self.snapshot(), before)

    def test_keep_with_a_shorter_list(self):
        self.mirror("add", "a.example", "b.example")
        keeper = lab.start_dht("mirror", "add", "--keep", "--dir", self.dir, "b.example",
                               env=self.env)
        self.addCleanup(keeper.communicate)
        self.addCleanup(keeper.kill)
        self.assertEqual([keeper.stdout.readline().split()[0] for _ in range(3)],
                         ["removed", "removed", "added"])
        self.assertEqual([path.name for path in self.dir.iterdir()], ["b.example"])

    def test_keep_adds_it_again_and_removes_it_at_the_end(self):
        self.put("private/ca.crt")
        before = self.snapshot()
        self.mirror("add")  # as if an earlier one had been killed
        shutil.rmtree(self.dir / "_default")
        keeper = lab.start_dht("mirror", "add", "--keep", "--dir", self.dir, env=self.env)
        self.addCleanup(keeper.communicate)
        self.addCleanup(keeper.kill)
        for _ in range(lab.size(1, 2)):
            self.assertEqual(keeper.stdout.readline(), f"added {self.dir}/_default/hosts.toml\n")
            (self.dir / "_default").rename(self.top / "gone")
            shutil.rmtree(self.top / "gone")
        keeper.terminate()
        self.assertEqual(keeper.wait(lab.PATIENCE), 0)
        self.assertEqual(self.snapshot(), before)


class Status(sharing.ShareTest):
    """The command of helm test, beside a real dht share."""
    OLD, NEW = ('[plugins."io.containerd.grpc.v1.cri"', '[plugins."io.containerd.cri.v1.images"')

    def setUp(self):
        super().setUp()
        self.serve()
        self.env = {"STATE_DIRECTORY": str(self.home)}
        self.share("--to", sharing.NETWORK, self.folder, **self.env).says("sharing")
        self.dir = self.home / "containerd/certs.d"
        self.dir.mkdir(parents=True)
        self.path = f'config_path = "{self.dir}"\n'

    def status(self, config):
        """Returns (the problems, standard error)."""
        (self.dir.parent / "config.toml").write_text(f"version = 2\n{config}")
        done = self.space.call(lab.dht, "-o", "json", "mirror", "status", "--dir", self.dir)
        problems = [problem["message"] for problem in json.loads(done.stdout)["problems"]]
        self.assertEqual(done.returncode, 8 if problems else 0)
        return "\n".join(problems), done.stderr

    def ask_as(self, version):
        self.get(f"/v2/app/blobs/sha256:{'0' * 64}?ns=a HTTP/1.0\r\n"
                 f"User-Agent: containerd/{version}\r\nX-End:")

    def test_the_sections_of_containerd_2_in_a_file_of_version_2(self):
        lab.dht("mirror", "add", "--dir", self.dir, env=self.env)
        aks = f"{self.NEW}.registry]\n{self.path}"
        problems, warnings = self.status(aks)
        self.assertEqual(problems, "")
        self.assertRegex(warnings, "only if this machine runs containerd 1: .* config_path")
        self.assertIn("discard_unpacked_layers = true", self.status(
            f"{aks}{self.NEW}]\ndiscard_unpacked_layers = true\n"
            f"{self.OLD}.containerd]\ndiscard_unpacked_layers = false\n")[0])
        self.assertIn("config_path in a section",
                      self.status(f"{aks}{self.OLD}.registry.headers]\nX = []\n")[0])
        (self.dir.parent / "gpu.toml").write_text(f"{self.OLD}.containerd.runtimes.gpu]\n")
        self.assertEqual(self.status(f'imports = ["gpu.toml"]\n{aks}')[0], "")

        keeps = f"{aks}{self.NEW}]\ndiscard_unpacked_layers = false\n"
        self.ask_as("v2.0.4")
        self.assertEqual(self.status(keeps), ("", ""))
        self.ask_as("1.7.27")
        self.assertRegex(self.status(keeps)[0],
                         "config_path in a section .*\n.* discard_unpacked_layers in a section")

    def test_a_folder_that_does_not_name_the_mirror(self):
        config, hosts = f"{self.OLD}.registry]\n{self.path}", self.dir / "docker.io/hosts.toml"
        self.assertIn("no hosts.toml", self.status(config)[0])
        self.ask_as("2.1.0")
        self.assertIn("no hosts.toml", self.status(config)[0])
        self.assertEqual(self.status(config.replace('"\n', ':/other"\n'))[0], "")
        hosts.parent.mkdir()
        self.space.add("192.0.2.8/24", "lo")  # a second address of this machine
        for text, names in ((f'# [host."{URL}"]\n{OTHER}', False), (f'[host."{URL}0"]', False),
                            (f'[host."{URL}"]\nca = "', False), (f'server = "{URL}"', True),
                            (f'[host."{URL}/v2"]', True), (f'[host."{PLAIN}"]', True),
                            ("[host.'http://192.0.2.8:8480']", True),
                            ("[host.'http://198.51.100.8:8480']", False),
                            ("[host.'https://localhost:8480']", True),
                            ("[host.'http://localhost:8480']", True)):
            hosts.write_text(text)
            self.assertEqual(self.status(config)[0] == "", names, text)


lab.main()
