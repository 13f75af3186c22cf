# SPDX-License-Identifier: BSD-2-Clause
"""Types the commands of dht-share-rollouts(7), with the real apt, hf and ollama.

Two machines have a share key, and one network namespace without a way out. The mirror, the hub and
the registry are a web server in there.

Debian has neither hf nor ollama: their cases are skipped unless they are
in PATH, as from conda-forge's packages huggingface_hub and ollama.
"""
import hashlib
import itertools
import json
import pathlib
import re
import shutil
import struct
import subprocess
import sys

import lab
import renames
import seeded
import sharing
import webserver
from file_lists import contents, fill, sha

sys.path.append(str(lab.TOP / "tests/boot"))
import manual  # noqa: E402

ORIGIN = "127.0.0.1:8000"
LARGE = 3 << 20
TOKEN = "Bearer a-secret"


class Origin(webserver.Handler):
    """Serves server.files: path → (bytes, headers). Below /private it wants TOKEN."""

    def do_HEAD(self):
        data, headers = self.server.files.get(self.path.partition("?")[0], (b"", None))
        if self.path.startswith("/private") and self.headers["Authorization"] != TOKEN:
            data, headers = b"", None
        self.head(404 if headers is None else 200,
                  **{"Content-Length": len(data), **(headers or {})})
        return data

    def do_GET(self):
        self.server.asked.append(self.path)
        self.wfile.write(self.do_HEAD())


class Shell:
    """Types the manual's commands with a folder in place of /, and shares /srv and /var there."""

    def __init__(self, test, address):
        self.test, self.root = test, test.home / address
        for name in ("srv", "var"):
            (self.root / name).mkdir(parents=True)
        self.variables = {"HOME": str(self.root), "DHT_SERVER": sharing.ADDRESS}
        self.sharer = test.share("--to", sharing.NETWORK, "--listen", f"{address}:8480",
                                 "--key-file", test.key, self.root / "srv", self.root / "var")
        self.sharer.says("sharing ")

    def environment(self):
        found = lab.clean_environment(**self.variables)
        return {**{name: value for name, value in found.items() if "proxy" not in name.lower()},
                "PATH": f"{pathlib.Path(lab.DHT).parent}:{found['PATH']}"}

    def run(self, line):
        for folder in ("/srv/", "/var/cache/"):
            line = line.replace(folder, f"{self.root}{folder}")
        if line.startswith("export "):
            self.variables.update([line.split()[1].split("=")])
        run = subprocess.run([*self.test.space.starter, "sh", "-ec", line], env=self.environment(),
                             stdin=subprocess.DEVNULL, capture_output=True, text=True,
                             timeout=lab.PATIENCE, check=False)
        self.test.assertEqual(run.returncode, 0, f"{line}: {run.stdout} {run.stderr}")
        return run.stdout.strip()


class Recipes(sharing.ShareTest):
    def begin(self, section, program="dht"):
        """Returns the commands of a section."""
        if program != "dht" and not shutil.which(program):
            self.skipTest(f"{program} is not in PATH")
        self.serve()
        self.space.add("192.0.2.8/24", "lo")
        self.key = self.home / "share.key"
        self.key.touch(0o600)
        self.key.write_text(f"{seeded.data(32).hex()}\n")
        self.first, self.other = Shell(self, sharing.ADDRESS), Shell(self, "192.0.2.8")
        self.origin = webserver.Server(("127.0.0.1", 8000), Origin, self.space.socket()).start(self)
        self.origin.files, self.origin.asked = {}, []
        return [command.text for command in manual.commands("doc/rollouts.md", section)]

    def everywhere(self, **variables):
        for machine in (self.first, self.other):
            machine.variables.update(variables)

    def hand_over(self, index, fetch):
        """From now on the origin has nothing."""
        self.origin.files.clear()
        self.origin.asked.clear()
        self.other.variables["list"] = self.first.run(index)
        self.other.run(fetch)

    def survives_an_update(self, index, fetch, variable, version):
        """Rolls out the first machine's next version: without its weights, and killed at each
        rename. version() tells which one the program on the other machine uses."""
        source, target = (pathlib.Path(one.variables[variable]) for one in (self.first, self.other))
        saved = shutil.copytree(target, self.home / "saved", symlinks=True)
        name = self.other.variables["list"] = self.first.run(index)
        weights, = (path for path in source.rglob("*")
                    if path.lstat().st_size == LARGE and
                    not (target / path.relative_to(source)).exists())
        weights.rename(self.home / "weights")
        self.first.run(f"dht want --wait 1h {name}")
        self.other.run(f"{fetch.replace('10m', '0s')} --delete || test $? = 7")
        seen = [version()]
        (self.home / "weights").rename(weights)
        for number in itertools.count(1):
            shutil.rmtree(target)
            shutil.copytree(saved, target, symlinks=True)
            command = [*self.space.starter, "sh", "-c", f"exec {fetch} --delete"]
            was_killed = renames.kill_at(number, target, command, self.other.environment())
            seen.append(version())
            if not was_killed:
                break
        self.assertEqual(seen, sorted(seen))
        self.assertEqual((seen[:5], seen[-1]), ([1] * 5, 2))
        self.assertEqual(contents(target), contents(source))

    def test_a_model_folder(self):
        index, fetch, update, check = self.begin("A model folder")
        model = self.first.root / "srv/models/llama"
        fill(model, {"weights": seeded.data(LARGE), "config.json": b"1", "old/notes": b"old"})
        self.hand_over(index, fetch)
        self.assertEqual(contents(self.other.root / "srv"), contents(self.first.root / "srv"))
        shutil.rmtree(model / "old")
        fill(model, {"config.json": b"2"})
        self.hand_over(index, update)
        self.assertEqual(contents(self.other.root / "srv"), contents(self.first.root / "srv"))
        self.assertIn("no difference", self.other.run(check))

    def test_one_download_from_a_web_server(self):
        signed, with_token = self.begin("One download from S3 or a web server")
        for command, path in ((signed, "/signed?sig=1"), (with_token, "/private")):
            data, url = seeded.data(LARGE) + path.encode(), f"http://{ORIGIN}{path}"
            self.origin.files[path.partition("?")[0]] = data, {}
            self.origin.asked.clear()
            self.everywhere(sum=sha(data), url=url)
            for machine in (self.first, self.other):
                fill(machine.root, {"url.txt": f"{url}\n".encode(), "srv/models/other": b"",
                                    "token.txt": f"Authorization: {TOKEN}\n".encode()})
                machine.run(f"cd && {command} && dht want --wait 1h $sum")
                self.assertEqual((machine.root / "srv/models/model.bin").read_bytes(), data)
            self.assertEqual(self.origin.asked, [path])

    def add_package(self, name, version, size, more=""):
        """Returns its paragraph for the index."""
        control = (f"Package: {name}\nVersion: {version}\nArchitecture: all\n{more}"
                   "Maintainer: Test <test@example.org>\nDescription: for a test\n")
        fill(self.home / name, {"DEBIAN/control": control.encode(), name: seeded.data(size)})
        self.first.run(f"dpkg-deb -Znone --build {self.home / name}")
        data = (self.home / f"{name}.deb").read_bytes()
        self.origin.files[f"/{name}.deb"] = data, {}
        return f"{control}Filename: {name}.deb\nSize: {len(data)}\nSHA256: {sha(data)}\n"

    def prepare_apt(self, machine):
        root = machine.root
        for name in ("etc/apt/preferences.d", "etc/apt/apt.conf.d",
                     "var/cache/apt/archives/partial",
                     "var/lib/apt/lists/partial", "var/log/apt", "var/lib/dpkg"):
            (root / name).mkdir(parents=True)
        fill(root, {"etc/apt/sources.list": f"deb [trusted=yes] http://{ORIGIN}/ ./\n".encode(),
                    "var/lib/dpkg/status": b"",
                    "apt.conf": f'Dir "{root}"; Dir::State::status "{root}/var/lib/dpkg/status";\n'
                                f'DPkg::Options {{ "--root={root}"; "--log={root}/log"; }};\n'
                                'APT::Sandbox::User "root";\n'.encode()})
        machine.variables["APT_CONFIG"] = str(root / "apt.conf")
        machine.run("apt-get update")

    def test_apt(self):
        fetch, install = self.begin("apt", "apt-get")
        index = "\n".join((self.add_package("large", "1:2.0+b1~x", LARGE, "Depends: small\n"),
                           self.add_package("small", "1", 99), self.add_package("rare", "1", 99)))
        self.origin.files["/./Packages"] = self.origin.files["/Packages"] = index.encode(), {}
        for machine, packages, loaded in ((self.first, "large", ["/large.deb", "/small.deb"]),
                                          (self.other, "large rare", ["/rare.deb"])):
            self.prepare_apt(machine)
            machine.variables["packages"] = packages
            self.origin.asked.clear()
            machine.run(fetch)
            machine.run(install)
            self.assertEqual(sorted(self.origin.asked), loaded)
            self.assertEqual((machine.root / "large").stat().st_size, LARGE)
            for path in (machine.root / "var/cache/apt/archives").glob("*.deb"):
                lab.wait_for(lambda path=path: self.providers(path), "the package is announced")

    def add_revision(self, number):
        """Makes it the hub's main revision. Returns its files."""
        files = {"config.json": b'{"v": %d}' % number, "in/model.safetensors": seeded.data(LARGE)}
        commit = str(number) * 40
        tree = [{"type": "file", "path": name, "size": len(data),
                 "oid": hashlib.sha1(data).hexdigest()}
                for name, data in files.items()]
        info = {"id": "org/model", "sha": commit,
                "siblings": [{"rfilename": name} for name in files]}
        for revision in ("main", commit):
            for path, value in ((f"revision/{revision}", info), (f"tree/{revision}", tree)):
                self.origin.files[f"/api/models/org/model/{path}"] = json.dumps(value).encode(), {}
        for name, data in files.items():
            self.origin.files[f"/org/model/resolve/{commit}/{name}"] = data, {
                "ETag": f'"{sha(data)}"', "X-Repo-Commit": commit}
        return files

    def test_hugging_face(self):
        export, download, index, fetch, offline = self.begin("Hugging Face", "hf")
        revisions = {1: self.add_revision(1)}

        def version():
            said = self.other.run(offline)
            snapshot = pathlib.Path(said[said.index(str(self.other.root)):].split()[0])
            files = revisions[int(snapshot.name[0])]
            self.assertEqual({name: sha((snapshot / name).read_bytes()) for name in files},
                             {name: sha(data) for name, data in files.items()})
            return int(snapshot.name[0])

        self.everywhere(repo="org/model", HF_ENDPOINT=f"http://{ORIGIN}",
                        HF_HUB_DISABLE_TELEMETRY="1",
                        HF_HUB_DISABLE_UPDATE_CHECK="1")
        self.first.run(export)
        self.other.run(export)
        self.first.run(download)
        self.hand_over(index, fetch)
        self.assertEqual((version(), self.origin.asked), (1, []))
        revisions[2] = self.add_revision(2)
        self.first.run(download)
        self.origin.files.clear()
        self.survives_an_update(index, fetch, "HF_HUB_CACHE", version)

    def add_ollama_model(self, number):
        """Its file is a GGUF without tensors."""
        def text(value):
            return struct.pack("<Q", len(value)) + value

        def blob(kind, data):
            path = f"/v2/org/tiny/blobs/sha256:{sha(data)}"
            self.origin.files[path] = data, {"Location": f"http://{ORIGIN}{path}"}
            return {"mediaType": kind, "digest": f"sha256:{sha(data)}", "size": len(data)}

        gguf = (b"GGUF" + struct.pack("<IQQ", 3, 0, 1) + text(b"general.architecture") +
                struct.pack("<I", 8) + text(b"llama")).ljust(LARGE - 1, b"\0") + b"%d" % number
        self.origin.files["/v2/org/tiny/manifests/latest"] = json.dumps({
            "schemaVersion": 2, "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
            "config": blob("application/vnd.docker.container.image.v1+json",
                           b'{"model_format": "gguf", "model_family": "llama"}'),
            "layers": [blob("application/vnd.ollama.image.model", gguf),
                       blob("application/vnd.ollama.image.system",
                            b"Be brief %d." % number)]}).encode(), {}

    def start_ollama(self, machine, port):
        machine.variables.update(OLLAMA_HOST=f"127.0.0.1:{port}", OLLAMA_NO_CLOUD="1")
        process = subprocess.Popen([*self.space.starter, "ollama", "serve"],
                                   env=machine.environment(),
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        lab.wait_for(lambda: machine.run("ollama list 2>/dev/null || :"), "ollama answers")

    def test_ollama(self):
        export, pull, index, fetch, show = self.begin("ollama", "ollama")
        self.add_ollama_model(1)
        self.everywhere(model=f"{ORIGIN}/org/tiny")
        for port, machine in enumerate((self.first, self.other), 11434):
            machine.run(export)
            self.start_ollama(machine, port)
        self.first.run(f"{pull} --insecure")  # this registry has no TLS
        self.hand_over(index, fetch)

        def version():
            said = re.search(r"(?s)architecture +llama.*Be brief (\d)\.", self.other.run(show))
            return int(said[1])

        self.assertEqual((version(), self.origin.asked), (1, []))
        self.add_ollama_model(2)
        self.first.run(f"{pull} --insecure")
        self.origin.files.clear()
        self.survives_an_update(index, fetch, "OLLAMA_MODELS", version)


if __name__ == "__main__":
    lab.main()
