# SPDX-License-Identifier: BSD-2-Clause
"""The test cluster's registries: the images in them, what they have sent, and their network."""
import dataclasses
import gzip
import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import tarfile
import tempfile

from bed import PUBLIC, SOURCE

OCI = "application/vnd.oci.image"


def digest(data):
    return hashlib.sha256(data).hexdigest()


def layer_of_programs(*programs, cwd=None):
    """A tar archive with these programs and their libraries, as container/root makes it."""
    with tempfile.TemporaryDirectory() as root:
        os.chmod(root, 0o755)
        subprocess.run([SOURCE / "container/root", root, *programs], check=True, cwd=cwd,
                       env={**os.environ, "LD_LIBRARY_PATH": ".libs"})
        return subprocess.run(["tar", "-C", root, "--sort=name", "--mtime=@0", "-c", "."],
                              check=True, stdout=subprocess.PIPE).stdout


def layer_of_file(name, data):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        file = tarfile.TarInfo(name)
        file.size = len(data)
        tar.addfile(file, io.BytesIO(data))
    return packed.getvalue()


def dht_image():
    """(config, layers) of dht's image: the archive DHT_IMAGE, which the Containerfile has built.
    Without that, the programs of BUILDDIR go into the same kind of root, which takes a second."""
    if os.environ.get("DHT_IMAGE"):
        with tarfile.open(os.environ["DHT_IMAGE"]) as archive:
            manifest, = json.load(archive.extractfile("manifest.json"))
            return (json.load(archive.extractfile(manifest["Config"]))["config"],
                    [archive.extractfile(name).read() for name in manifest["Layers"]])
    return image_of_build(os.environ.get("BUILDDIR") or SOURCE / "build")


def image_of_build(build):
    # With this variable the programs read /etc/dht/client.ini, whatever the build's prefix is.
    return ({"Entrypoint": ["/usr/bin/dhtd"], "User": "8470:8470", "Env": ["XDG_CONFIG_HOME=/etc"]},
            [layer_of_programs("dhtd", ".libs/dhtctl", ".libs/dht", ".libs/dht-share",
                               shutil.which("chown"), cwd=build)])


@dataclasses.dataclass
class Image:
    name: str  # REGISTRY/REPOSITORY:TAG
    digest: str
    layers: dict  # {hash: compressed bytes}, of the layers that no other image has

    @property
    def pinned(self):
        return f"{self.name}@sha256:{self.digest}"


class Registry:
    def __init__(self, bed):
        self.bed = bed
        self.architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True)
        self.sleep = layer_of_programs(shutil.which("sleep"))
        self.push("pause:1", {"Entrypoint": ["/usr/bin/sleep", "infinity"]}, [self.sleep])

    def push(self, name, config, layers, registry=PUBLIC):
        """Writes an image into a registry's storage."""
        store = self.bed.folder / registry.partition(":")[0] / "docker/registry/v2"
        repository, tag = name.split(":")

        def put(kind, data, *links):
            blob = store / "blobs/sha256" / digest(data)[:2] / digest(data)
            blob.mkdir(parents=True, exist_ok=True)
            (blob / "data").write_bytes(data)
            for link in links or ("_layers/sha256/{}",):
                self.bed.write(store / "repositories" / repository / link.format(digest(data)) /
                               "link", f"sha256:{digest(data)}")
            return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest(data)}",
                    "size": len(data)}

        packed = [gzip.compress(layer, 1, mtime=0) for layer in layers]
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": f"{OCI}.manifest.v1+json",
            "layers": [put("layer.v1.tar+gzip", data) for data in packed],
            "config": put("config.v1+json", json.dumps({
                "architecture": self.architecture.strip(), "os": "linux", "config": config,
                "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest(layer)}"
                                                          for layer in layers]}}).encode()),
        }).encode()
        put("manifest.v1+json", manifest, "_manifests/revisions/sha256/{}",
            f"_manifests/tags/{tag}/current")
        return Image(f"{registry}/{name}", digest(manifest),
                     {digest(data): len(data) for data in packed[1:]})

    def new_image(self, *sizes, registry=PUBLIC):
        """An image that sleeps, with a layer of each size that no node has seen."""
        layers = [layer_of_file(f"file{n}", os.urandom(size)) for n, size in enumerate(sizes)]
        return self.push(f"app-{digest(layers[0])[:8]}:1",
                         {"Entrypoint": ["/usr/bin/sleep", "infinity"]}, [self.sleep, *layers],
                         registry)

    def copies(self, image):
        """The bytes of an image's own layers that its registry has sent, in times of their size."""
        log = self.bed.folder / f"{re.split('[:/]', image.name)[0]}.log"
        rows = re.findall(r'"GET \S+/blobs/sha256:(\w+)\S* HTTP/\S+" 20[06] (\d+)', log.read_text())
        return (sum(int(size) for layer, size in rows if layer in image.layers) /
                sum(image.layers.values()))

    def manifests(self, image):
        """How often the registry has sent an image's manifest."""
        log = self.bed.folder / f"{re.split('[:/]', image.name)[0]}.log"
        return len(re.findall(rf'"GET \S+/manifests/sha256:{image.digest}', log.read_text()))

    def sent_to(self, address):
        """The bytes that the registries have sent on their open connections to an address."""
        sockets = self.bed.run("registry", "ss", "-tin", "dst", address).stdout
        return sum(map(int, re.findall(r"bytes_acked:(\d+)", sockets)))

    def limit(self, rate):
        """Limits what the registries send together, as in "40mbit"."""
        self.bed.run("registry", "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate",
                     rate, "burst", "128k", "latency", "50ms")

    def refuse(self, source="0.0.0.0/0"):
        """Resets all connections from an address, both open and new ones."""
        self.bed.run("registry", "iptables", "-A", "INPUT", "-p", "tcp", "-s", source, "-j",
                     "REJECT", "--reject-with", "tcp-reset")

    def repair(self):
        """Ends what limit() and refuse() have done."""
        self.bed.run("registry", "tc", "qdisc", "delete", "dev", "eth0", "root", check=False)
        self.bed.run("registry", "iptables", "-F", "INPUT")
