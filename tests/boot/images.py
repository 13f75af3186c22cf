# SPDX-License-Identifier: BSD-2-Clause
"""Machines that get container images from each other: each runs containerd and dht share. One more
machine has a registry and the directory.
"""
import contextlib
import gzip
import hashlib
import http.client
import io
import json
import platform
import re
import tarfile

import lab
import namespaces

NETWORK, REGISTRY = "192.0.2.0/24", "192.0.2.1"
CERTS = "/etc/containerd/certs.d"
BLOBS = "io.containerd.content.v1.content/blobs/sha256"
OCI = "application/vnd.oci.image"
GO_NAMES = {"x86_64": "amd64", "aarch64": "arm64"}
CONTAINERD = """version = 2
root = "{folder}/root"
state = "{folder}/state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
[grpc]
address = "{folder}/socket"
"""
KUBERNETES = """[plugins."io.containerd.grpc.v1.cri"]
registry.config_path = "{config_path}"
containerd.snapshotter = "native"
containerd.discard_unpacked_layers = {discard}
"""
REGISTRY_CONF = """version: 0.1
storage: { filesystem: { rootdirectory: /var/lib/docker-registry } }
http: { addr: ":5000" }
"""


def digest(data):
    return hashlib.sha256(data).hexdigest()


class Image:
    """A small image of its own: one layer with a random file. As most images, it has an index of
    the manifests for each architecture, here only this machine's."""

    def __init__(self, registry=REGISTRY, size=1 << 20):
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as tar:
            file = tarfile.TarInfo("file")
            file.size = size
            tar.addfile(file, io.BytesIO(lab.random_bytes(size)))
        self.layer = gzip.compress(packed.getvalue(), 1)
        machine = platform.machine()
        here = {"architecture": GO_NAMES.get(machine, machine), "os": "linux"}
        self.config = json.dumps({
            **here, "config": {},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest(packed.getvalue())}"]},
        }).encode()
        self.manifest = json.dumps({
            "schemaVersion": 2, "mediaType": f"{OCI}.manifest.v1+json",
            "config": self._part("config.v1+json", self.config),
            "layers": [self._part("layer.v1.tar+gzip", self.layer)],
        }).encode()
        self.index = json.dumps({
            "schemaVersion": 2, "mediaType": f"{OCI}.index.v1+json",
            "manifests": [{**self._part("manifest.v1+json", self.manifest), "platform": here}],
        }).encode()
        self.blobs = {digest(data): data
                      for data in (self.index, self.manifest, self.config, self.layer)}
        self.name = f"{registry}:5000/lab/image@sha256:{digest(self.index)}"

    @staticmethod
    def _part(kind, data):
        return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest(data)}",
                "size": len(data)}


def push(network, registry, image):
    """Puts an image into a registry, as the distribution specification says."""
    client = http.client.HTTPConnection(registry, 5000, timeout=lab.PATIENCE)
    client.sock = lab.socket_in(network)
    client.sock.connect((registry, 5000))
    with contextlib.closing(client):
        for data in (image.config, image.layer):
            place = _ask(client, "POST", "/v2/lab/image/blobs/uploads/", b"", 202)
            _ask(client, "PUT", f"{place}&digest=sha256:{digest(data)}", data, 201)
        for kind, data in (("manifest", image.manifest), ("index", image.index)):
            _ask(client, "PUT", f"/v2/lab/image/manifests/sha256:{digest(data)}", data, 201,
                 f"{OCI}.{kind}.v1+json")
    return image


def _ask(client, method, path, data, status, kind="application/octet-stream"):
    client.request(method, path, data, {"Content-Type": kind})
    answer = client.getresponse()
    text = answer.read()
    assert answer.status == status, (method, path, answer.status, text)
    return answer.headers["Location"]


class Site(namespaces.Site):
    """The network with the registry and the directory."""

    def __init__(self):
        super().__init__("recipes", "dht-share")
        self.put(REGISTRY_CONF, "/srv/registry.yml")
        self.put(f'listen: {{ address = "{REGISTRY}"; }};\nstorage: {{ mode = "off"; }};\n',
                 "/srv/dht.conf")
        self.network = self.bed.plug(REGISTRY).path
        self.run(self.network, "dht", "mirror", "add")
        self.start(self.network, "directory", "dhtd", "-c", "/srv/dht.conf")
        self.registry = None
        self.log = self.path("/srv/registry.log")

    # ---- The registry ----

    def start_registry(self):
        if not self.registry:
            self.registry = self.start(self.network, "registry", "docker-registry", "serve",
                                       "/srv/registry.yml")
            self.wait_for_port(self.network, REGISTRY, 5000)

    def stop_registry(self):
        self.registry.terminate()
        self.registry.wait(lab.PATIENCE)
        self.registry = None

    def served(self, image):
        """How often the registry has sent each part of an image."""
        found = re.findall(r'"GET \S+sha256:(\w+)\S* HTTP/1.1" 200 ', self.log.read_text())
        return [found.count(name) for name in image.blobs]


class Node:
    """A machine with containerd and dht share."""

    def __init__(self, site, number, *options, kubernetes=None):
        """kubernetes: the values for KUBERNETES, which switch that interface on."""
        self.site, self.address = site, f"192.0.2.{number}"
        self.folder = f"/srv/{number}"
        self.network = site.bed.plug(self.address).path
        self.env = {"HOME": self.folder, "DHT_SERVER": REGISTRY}
        self.blobs = f"{self.folder}/root/{BLOBS}"
        site.path(self.blobs).mkdir(parents=True)
        self.log = site.path(f"/srv/{number}-share.log")
        config = CONTAINERD.format(folder=self.folder)
        if kubernetes:
            config = config.replace('"io.containerd.grpc.v1.cri", ', "")
            config += KUBERNETES.format(**kubernetes)
        site.put(config, f"{self.folder}/config.toml")
        site.start(self.network, f"{number}-containerd", "containerd", "-c",
                   f"{self.folder}/config.toml")
        site.start(self.network, f"{number}-share", "dht", "share", "--to", NETWORK, *options,
                   self.blobs, env=self.env)

    def wait(self):
        """Until both programs answer."""
        self.site.wait_for_port(self.network, "127.0.0.1", 8480)
        lab.wait_for(self.site.path(f"{self.folder}/socket").exists, "containerd")

    def run(self, *command, **more):
        return self.site.run(self.network, *command, env=self.env, **more)

    def pull(self, image, check=True, seconds=lab.PATIENCE):
        """Gets an image by its digest."""
        return self.run(*self._fetch(image), check=check, seconds=seconds)

    def start_pull(self, image):
        return self.site.start(self.network, f"{self.address}-pull", *self._fetch(image))

    def _fetch(self, image):
        return ("ctr", "--address", f"{self.folder}/socket", "content", "fetch", "--plain-http",
                "--user", "user:secret", "--hosts-dir", CERTS, image.name)

    def pull_as_kubelet(self, image):
        """Calls PullImage by gRPC. Returns whether that has succeeded."""
        name = image.name.encode()
        request = bytes([10, len(name) + 2, 10, len(name)]) + name
        self.site.path(f"{self.folder}/call").write_bytes(len(request).to_bytes(5, "big") + request)
        return "grpc-status: 0" in self.run(
            "curl", "-sv", "-o", "/dev/null", "--http2-prior-knowledge", "--unix-socket",
            f"{self.folder}/socket", "-H", "Content-Type: application/grpc", "-H", "TE: trailers",
            "--data-binary", f"@{self.folder}/call",
            "http://localhost/runtime.v1.ImageService/PullImage", check=False).stdout

    def ingested(self):
        """The bytes of containerd's unfinished downloads."""
        store = self.site.path(self.blobs).parents[1]
        with contextlib.suppress(FileNotFoundError):
            return sum(path.stat().st_size for path in store.glob("ingest/*/data"))
        return 0

    def delete(self, image):
        """Deletes an image, and waits until its parts are gone."""
        self.run("ctr", "--address", f"{self.folder}/socket", "images", "rm", "--sync", image.name)

    def has(self, image):
        """Whether all parts of an image are here, and right."""
        paths = {name: self.site.path(f"{self.blobs}/{name}") for name in image.blobs}
        return all(path.exists() and digest(path.read_bytes()) == name
                   for name, path in paths.items())

    def announces(self, image):
        """Waits until the directory knows that this machine has an image."""
        for name in image.blobs:
            lab.wait_for(lambda name=name: f"{self.address}:8480" in self.run(
                "dht", "get", name, check=False).stdout, f"{name} at {self.address}")
