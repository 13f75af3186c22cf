# SPDX-License-Identifier: BSD-2-Clause
"""Types what doc/containers.md shows for Docker and for an image as a release, on two machines.

They have podman, and Docker and containerd from Debian's unstable release. The first machine also
has the dht server and a registry. No container is started.

DHT_DEBS is the folder of the .deb files. The tests tell one story, in the order of their names.
"""
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

import artifacts
import days
import debian
import images
import lab
import manual
import terminal

FIRST, SECOND = "192.0.2.11", "192.0.2.12"
REGISTRY = "registry.example:5000"
IMAGE, APP = f"{REGISTRY}/app:1", "docker.io/library/app:latest"
BASE, OWN = 8 << 20, 1 << 20  # the sizes of an image's two layers
# The registry has no TLS. A machine that is itself a container has no firewall for Docker.
DAEMON = {"iptables": False, "ip6tables": False, "bridge": "none", "userland-proxy": False,
          "insecure-registries": [REGISTRY]}
# Nor can podman make the whiteouts of an overlay there.
STORAGE = """[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
"""
PREPARE = f"""
echo '{FIRST} registry.example' >>/etc/hosts
for folder in /var/lib/containerd /var/lib/docker; do
	mkdir -p $folder && mount -t tmpfs -o mode=0700 tmpfs $folder
done
systemd-sysusers
systemctl daemon-reload
systemctl restart containerd docker-registry
systemctl start docker
"""
BUILD = """
cd /root/app
printf 'FROM scratch\\nCOPY base /\\nCOPY own /\\n' >Containerfile
podman build --quiet --layers --tag "$0" .
podman save "$0" | docker load
"""


class Docker(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        try:
            debian.unpack_unstable(programs, "containerd", "docker.io", "docker-cli")
        except subprocess.CalledProcessError:
            print("SKIP: apt cannot get Docker from Debian's unstable release")
            raise SystemExit(77) from None
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.first, cls.second = cls.hosts = [
            days.Host(cls.bed, address, "recipes") for address in (FIRST, SECOND)]

        def prepare(host):
            host.boot()
            host.system.install(*artifacts.debs("dht-share"))
            terminal.make_user(host.system)
            host.system.put_tree(programs / "usr", "/usr")
            host.system.put(json.dumps(DAEMON), "/etc/docker/daemon.json")
            host.system.put(STORAGE, "/etc/containers/storage.conf")
            host.system.put(images.REGISTRY_CONF, "/etc/docker/registry/config.yml")
            host.type("sh", "-ec", PREPARE, seconds=lab.PATIENCE)
        days.at_once(prepare, cls.hosts)
        print(cls.first.type("dockerd", "--version").stdout, end="")
        cls.first.type("dhtctl", "init", days.NETWORK, "--share", "/srv/models",
                       seconds=lab.PATIENCE)
        token = cls.first.type("dhtctl", "token", "--client").stdout
        cls.second.type("dht", "join", "--share", "/srv/models", stdin=token, seconds=lab.PATIENCE)
        cls.first.system.put(lab.random_bytes(BASE), "/root/app/base")
        cls.commands = [command for section in ("An image as a release", "Docker")
                        for command in manual.commands("doc/containers.md", section)]
        cls.variables = {}

    def next(self, part):
        """The guide's next command, which has this part."""
        command = self.commands.pop(0)
        self.assertIn(part, command.text)
        return command

    def type(self, command, *hosts, status=0):
        """Types a command. Returns what the last machine prints."""
        for host in hosts:
            with terminal.Terminal(host.system, command.root, **self.variables) as shell:
                got, printed = shell.type(command.text)
            self.assertEqual(got, status, f"{host.address}: {command.text}\n{printed}")
        return printed

    def build(self, name=APP):
        """Gives the first machine's Docker a new image, with the same first layer as all others.
        Returns its layers."""
        self.first.system.put(lab.random_bytes(OWN), "/root/app/own")
        self.first.type("sh", "-ec", BUILD, name, seconds=lab.PATIENCE)
        return self.layers(self.first, "docker", name)

    def layers(self, host, program, name=APP):
        shown = host.type(program, "image", "inspect", name).stdout
        return json.loads(shown)[0]["RootFS"]["Layers"]

    def sent_by_registry(self):
        """The bytes of blobs that the registry has sent."""
        log = "\n".join(str(entry["MESSAGE"])
                        for entry in self.first.system.journal("docker-registry"))
        return sum(map(int, re.findall(r'"GET \S+/blobs/\S+ HTTP/1.1" 20[06] (\d+)', log)))

    def received(self):
        """The bytes that the second machine has got over the network."""
        shown = self.second.type("ip", "-json", "-statistics", "link").stdout
        return sum(link["stats64"]["rx"]["bytes"] for link in json.loads(shown)
                   if link["ifname"] != "lo")

    # ---- An image as a release, while Docker has its classic store ----

    def fill(self, command):
        """Fills the folder, with a umask that would keep dht share out."""
        self.type(manual.Command(f"umask 077; {command.text}", True), self.first)

    def load_with(self, loader):
        self.type(self.follow[loader], self.second)

    def test_01_the_first_release(self):
        Docker.former = self.build()
        self.variables.update([self.next("next=").text.split("=")])
        self.fill(self.next("docker save"))
        printed = self.type(self.next("dht publish app"), self.first)
        self.variables["channel"] = re.search(r"app@\w+", printed)[0]
        Docker.follow = {loader: self.next(f"{loader} load") for loader in ("podman", "docker")}
        self.load_with("podman")
        self.second.until("podman", "image", "exists", APP, seconds=lab.PATIENCE)
        self.assertEqual(self.layers(self.second, "podman"), self.former)

    def test_02_only_the_changed_layer_travels(self):
        layers = self.build()
        self.assertEqual(layers[0], self.former[0])
        Docker.refill, Docker.publish = self.next("docker save"), self.next("--wait")
        self.fill(self.refill)
        before = self.received()
        self.type(self.publish, self.first)
        self.assertIn(self.received() - before, range(OWN, 2 * OWN))
        self.assertEqual(self.layers(self.second, "podman"), layers)
        release = self.second.type("find", "/srv/models/app/current/", "-size", "+512k").stdout
        self.assertEqual(len(release.split()), len(layers))

    def test_03_a_rollback(self):
        self.type(self.next("--rollback"), self.first)
        self.assertEqual(self.layers(self.second, "podman"), self.former)

    def fails_without_a_layer(self):
        self.build()
        self.fill(self.refill)
        self.first.type("find", self.variables["next"], "-size", "+512k", "-size", "-4M", "-delete")
        self.assertRegex(self.type(self.publish, self.first, status=7),
                         rf"(?s){SECOND}.*its command exited")

    def test_04_a_failed_load_fails_the_release(self):
        self.fails_without_a_layer()
        self.assertEqual(self.layers(self.second, "podman"), self.former)

    def ship(self, saver, loader):
        layers = self.build()
        self.fill(manual.Command(self.refill.text.replace("docker", saver), True))
        self.type(self.publish, self.first)
        self.assertEqual(self.layers(self.second, loader), layers)

    def test_05_the_other_pairs_of_programs(self):
        self.ship("podman", "podman")
        self.load_with("docker")
        self.ship("podman", "docker")
        self.ship("docker", "docker")
        self.fails_without_a_layer()

    # ---- Docker pulls through dht ----

    def test_06_the_mirror(self):
        setting, = (json.loads(block.text) for block in manual.blocks("doc/containers.md")
                    if "containerd-snapshotter" in block.text)
        for host in self.hosts:
            host.system.put(json.dumps({**DAEMON, **setting}), "/etc/docker/daemon.json")
        self.type(self.next("restart docker"), *self.hosts)
        self.type(self.next("dht mirror add"), *self.hosts)

    def test_07_plain_http_needs_a_line_in_place_of_insecure_registries(self):
        self.assertIn("HTTP response to HTTPS client",
                      self.first.type("docker", "pull", IMAGE, check=False).stderr)
        self.type(self.next("http://"), *self.hosts)

    def test_08_both_offer_their_images(self):
        """They go on sharing their folder, as the recipe tells them."""
        recipe = manual.commands("doc/recipes.md", "containerd")
        start = next(at for at, command in enumerate(recipe) if "content.v1" in command.text)
        for command in recipe[start:]:
            command.text = command.text.replace('/blobs"', '/blobs", "/srv/models"')
            self.type(command, *self.hosts)

    def test_09_the_second_machine_gets_the_layers_from_the_first(self):
        self.first.system.put(lab.random_bytes(BASE), "/root/app/base")  # no release has this one
        layers = self.build(IMAGE)
        self.first.type("docker", "push", IMAGE)
        self.first.type("docker", "image", "rm", IMAGE)
        pull = self.next("docker pull")
        self.type(pull, self.first)
        sent = self.sent_by_registry()
        self.assertGreater(sent, BASE + OWN)
        blobs = self.first.system.path(f"/var/lib/containerd/{images.BLOBS}")
        for blob in blobs.iterdir():
            self.second.until("dht", "get", blob.name)

        self.type(pull, self.second)
        self.assertEqual(self.layers(self.second, "docker", IMAGE), layers)
        self.assertEqual(self.sent_by_registry(), sent)
        self.assertRegex(self.type(self.next("mirror status"), self.second),
                         r"From neighbours +9\.\d+ M")

    def test_10_without_dht_it_pulls_from_the_registry(self):
        self.second.type("docker", "image", "rm", IMAGE)
        self.second.type("systemctl", "stop", "dht-share")
        sent = self.sent_by_registry()
        self.second.type("docker", "pull", IMAGE)
        self.assertGreater(self.sent_by_registry(), sent + BASE)
        self.second.type("docker", "image", "rm", IMAGE)
        self.second.type("systemctl", "start", "dht-share")

    def test_11_releases_work_with_this_store_too(self):
        self.ship("docker", "docker")
        self.fails_without_a_layer()
        self.ship("podman", "docker")
        self.load_with("podman")
        self.ship("docker", "podman")

    def test_12_all_was_typed(self):
        self.assertEqual(self.commands, [])


if __name__ == "__main__":
    days.main("recipes")
