# SPDX-License-Identifier: BSD-2-Clause
"""Types what dht-share-recipes(7) shows, with the real programs, on two machines.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import base64
import hashlib
import re
import unittest

import artifacts
import days
import images
import lab
import manual
import terminal

FIRST, SECOND = "192.0.2.11", "192.0.2.12"
NOBODY = "192.0.2.99"
PAGE = "doc/recipes.md"
COPY = f"{terminal.HOME}/model.bin"
MODEL = lab.random_bytes(8 << 20)
SUM = hashlib.sha256(MODEL).hexdigest()


class Recipes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.first, cls.second = cls.hosts = [
            days.Host(cls.bed, address, "recipes") for address in (FIRST, SECOND)]
        days.at_once(cls.prepare, cls.hosts)
        cls.commands = manual.commands(PAGE)
        cls.image = images.Image(FIRST)

    @staticmethod
    def prepare(host):
        """A Debian with dht's packages. An image is unpacked where overlayfs can be."""
        host.boot()
        host.system.install(*artifacts.debs("dht-share"))
        terminal.make_user(host.system)
        host.type("mount", "-t", "tmpfs", "tmpfs", "/var/lib/containerd")
        host.type("systemctl", "restart", "containerd")
        host.system.put(images.REGISTRY_CONF, "/etc/docker/registry/config.yml")
        host.type("systemctl", "restart", "docker-registry")

    def follow(self, part, *hosts):
        """Types the next command of the page, which has this part, at these machines. Returns what
        the last one prints."""
        command = self.commands.pop(0)
        self.assertIn(part, command.text)
        return self.type(command, *hosts)

    def type(self, command, *hosts):
        for host in hosts:
            with terminal.Terminal(host.system, command.root, sum=SUM,
                                   image=self.image.name) as shell:
                status, printed = shell.type(command.text)
            self.assertEqual(status, 0, f"{command.text}\n{printed}")
        return printed

    def providers(self, name):
        return self.second.type("dht", "get", name, check=False).stdout.split()

    def is_model(self, path):
        """The second machine has the model there."""
        self.assertEqual(self.second.type("sha256sum", path).stdout.split()[0], SUM)

    def kubernetes_uses_them(self):
        """containerd understands the setting for Kubernetes, which the page shows. Debian has no
        containerd 2: there only the plugin has another name."""
        second, text = (block.text for block in manual.blocks(PAGE) if "config_path" in block.text)
        self.assertEqual(second.replace("io.containerd.cri.v1.images", "io.containerd.grpc.v1.cri"),
                         text)
        self.first.system.put(f"version = 2\n{text}", "/root/config.toml")
        shown = self.first.type("containerd", "-c", "/root/config.toml", "config", "dump").stdout
        self.assertIn(f'config_path = "{images.CERTS}"', shown)

    # ---- The story ----

    def test_01_the_directory(self):
        self.first.type("dhtctl", "init", days.NETWORK, seconds=lab.PATIENCE)
        self.second.type("dhtctl", "join", stdin=self.first.type("dhtctl", "token").stdout,
                         seconds=lab.PATIENCE)

    def test_02_containerd(self):
        """The second machine gets the image though the registry has stopped."""
        for host in self.hosts:  # this registry has no TLS, which needs a folder of its own
            host.system.put(f'server = "http://{FIRST}:5000"\n',
                             f"{images.CERTS}/{FIRST}:5000/hosts.toml")
        self.follow("dht mirror add", *self.hosts)
        pull = self.commands[0]
        self.kubernetes_uses_them()
        images.push(self.first.space.path, FIRST, self.image)
        self.follow("ctr images pull", self.first)
        for part in ("mkdir", "mkdir", "images.conf", "images.conf", "daemon-reload",
                     "restart dht-share"):
            self.follow(part, *self.hosts)
        for name in self.image.blobs:
            lab.wait_for(lambda name=name: self.providers(name) == [f"{FIRST}:8480"], name)
        self.first.type("systemctl", "stop", "docker-registry")
        self.type(pull, self.second)
        # There was no folder for images yet when its service started.
        for name in self.image.blobs:
            lab.wait_for(lambda name=name: len(self.providers(name)) == 2, "the second one's")

    def test_03_the_models(self):
        """The first machine shares a folder of files, too."""
        self.first.system.put(MODEL, "/srv/models/model.bin")
        self.first.system.put('share: { folders = ( "/run/images/blobs", "/srv/models" ); };\n',
                               "/etc/dht/share.conf.d/models.conf")
        self.first.type("systemctl", "restart", "dht-share")
        lab.wait_for(lambda: self.providers(SUM) == [f"{FIRST}:8480"], "the model")

    def test_04_nix(self):
        """The original address is one where nobody is."""
        line = next(block.text for block in manual.blocks(PAGE) if block.section == "Nix")
        self.second.system.put(line, "/etc/nix/nix.conf")
        made = self.second.type(
            "nix-build", "--no-out-link", "--option", "build-users-group", "", "-E",
            f'import <nix/fetchurl.nix> {{ url = "http://{NOBODY}/model"; sha256 = "{SUM}"; }}')
        self.is_model(made.stdout.strip())

    def test_05_nixpkgs(self):
        """The variable works as in the script by which nixpkgs loads files."""
        sri = "sha256-" + base64.b64encode(bytes.fromhex(SUM)).decode()
        script = "/usr/bin/curl -fL -o $out $NIX_HASHED_MIRRORS/$outputHashAlgo/$outputHash"
        self.second.system.put(f"""derivation {{
            name = "from-nixpkgs"; system = builtins.currentSystem; outputHash = "{sri}";
            builder = "/bin/sh"; args = [ "-c" "{script}" ];
            impureEnvVars = [ "NIX_HASHED_MIRRORS" ];
        }}""", "/nix/model.nix")
        variable = self.commands.pop(0).text.removeprefix("export ")
        made = self.second.type("env", variable, "nix-build", "--no-out-link", "--option",
                                "build-users-group", "", "--option", "sandbox", "false",
                                "/nix/model.nix")
        self.is_model(made.stdout.strip())

    def test_06_aria2_curl_and_wget(self):
        Recipes.aria2 = self.commands[0]
        self.assertIn("Verification finished successfully", self.follow("aria2c", self.second))
        self.is_model(COPY)
        for program in ("curl", "wget"):
            self.second.type("rm", COPY)
            self.follow(program, self.second)
            self.follow("sha256sum --check", self.second)
            self.is_model(COPY)

    def test_07_nginx(self):
        """aria2 gets parts of the model from nginx and dht share. The machines first lose the
        files that dhtctl init --no-encrypt would not have written."""
        for host in self.hosts:
            host.type("rm", "/etc/dht/share.key", "/etc/dht/share.conf.d/20-key.conf")
            host.type("systemctl", "restart", "dht-share")
        lab.wait_for(lambda: self.providers(SUM) == [f"{FIRST}:8480"], "the model")
        self.first.system.put(MODEL, f"/srv/mirror/{SUM}")
        self.assertEqual(self.follow("awk", self.first), "")
        self.follow("by-hash.conf", self.first)
        self.follow("reload nginx", self.first)
        keep = self.commands.pop(0)
        with terminal.Terminal(self.first.system, keep.root) as shell:
            shell.press(keep.text + "\n")
            lab.wait_for(lambda: f"{FIRST}:8000" in self.second.type(
                "curl", "-sI", f"http://127.0.0.1:8480/sha256/{SUM}").stdout, "nginx to be named")
            # On a busy machine one of the two may have sent all before aria2 has asked the other.
            for _ in range(5):
                self.second.type("rm", COPY)
                self.type(self.aria2, self.second)
                self.is_model(COPY)
                log = self.first.type("cat", "/var/log/nginx/access.log").stdout
                sent = re.findall(r'"GET .*" 20[06] (\d+) "-" "aria2', log)
                if any(0 < int(size) < len(MODEL) for size in sent):
                    break
            else:
                self.fail(log)
            shell.press("\x03")

    def test_08_all_of_the_page_was_typed(self):
        self.assertEqual(self.commands, [])


if __name__ == "__main__":
    days.main("recipes")
