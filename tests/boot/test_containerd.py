# SPDX-License-Identifier: BSD-2-Clause
"""containerd gets images from other machines, after dht mirror add.

DHT_DEBS is the folder of the .deb files.
"""
import concurrent.futures
import contextlib
import sys
import time
import unittest

import days
import flaws
import images
import lab

# Seconds, where it takes 0.1 with an idle processor. If nobody checked before, containerd would
# wait 3 for an address where no machine is, and longer for one that does not answer.
DELAY = 2
PULLS = 3
ONCE = [1, 1, 1, 1]  # each part of an image
TRIES = 5  # for something that a busy processor may prevent
LARGE = 12 << 20  # bytes of a layer that is passed on before the relay can check it


class Containerd(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = images.Site()
        cls.addClassCleanup(cls.site.end)
        cls.nodes = [images.Node(cls.site, number) for number in range(11, 21)]
        for node in cls.nodes:
            node.wait()

    def setUp(self):
        self.site.start_registry()

    def image(self, size=1 << 20):
        return images.push(self.site.network, images.REGISTRY, images.Image(size=size))

    def pull(self, node, image):
        """A pull that must end with the right image. Returns the seconds that it took."""
        start = time.monotonic()
        node.pull(image)
        seconds = time.monotonic() - start
        self.assertTrue(node.has(image))
        return seconds

    def pull_at_last(self, node, image):
        """The same where the next pull may fail, too: containerd 1.7 keeps wrong bytes for a
        moment, and a machine that answered late is left out for some seconds."""
        lab.wait_for(lambda: node.pull(image, check=False).returncode == 0, "the image")
        self.assertTrue(node.has(image))

    def waiting_nodes(self, numbers):
        nodes = [images.Node(self.site, number, "--wait-for-first", "2m") for number in numbers]
        for node in nodes:
            node.wait()
        return nodes

    @contextlib.contextmanager
    def slow_registry(self):
        self.site.run(self.site.network, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate",
                      "4mbit", "burst", "64k", "latency", "20ms")
        try:
            yield
        finally:
            self.site.run(self.site.network, "tc", "qdisc", "del", "dev", "eth0", "root")

    def test_the_registry_stops(self):
        first, *others = self.nodes[:3]
        image = self.image()
        self.pull(first, image)
        first.announces(image)
        self.site.stop_registry()
        for node in others:
            self.pull_at_last(node, image)

    def test_ten_machines_and_one_copy(self):
        """They pull one after another."""
        for _ in range(TRIES):
            image = self.image()
            self.pull(self.nodes[0], image)
            self.nodes[0].announces(image)
            for node in self.nodes[1:]:
                self.pull(node, image)
            served = self.site.served(image)
            if served == ONCE:
                return
        self.fail(f"the registry has served {served} copies")

    def test_all_at_once_wait_for_the_first(self):
        nodes = self.waiting_nodes(range(41, 45))
        image = self.image(LARGE)
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(lambda node: self.pull(node, image), nodes))
        self.assertEqual(self.site.served(image)[-1], 1)

    def test_the_elected_pull_is_aborted(self):
        """The others have got bytes from its running download, and their pulls go on."""
        first, *others = self.waiting_nodes(range(45, 49))
        image = self.image(LARGE)
        with self.slow_registry():
            aborted = first.start_pull(image)
            lab.wait_for(lambda: first.ingested() >= 1 << 20, "the first pull")
            pulls = [node.start_pull(image) for node in others]
            for node in others:
                lab.wait_for(lambda node=node: node.ingested() >= 1 << 20, "bytes from the first")
            aborted.kill()
            began = time.monotonic()
            lab.wait_for(lambda: "download has stopped" in first.log.read_text(), "the withdrawal")
            print(f"noticed after {time.monotonic() - began:.1f} s", file=sys.stderr)
        self.assertEqual([pull.wait(lab.PATIENCE) for pull in pulls], [0, 0, 0])
        self.assertEqual([node.has(image) for node in (first, *others)], [False, True, True, True])
        self.assertEqual(self.site.served(image)[-1], 1)  # the rest was asked for by a Range

    def test_a_private_ca_and_a_client_certificate(self):
        node, place = self.nodes[0], f"{images.REGISTRY}:5443"
        own = f"/srv/certs.d/{place}"
        self.site.path(own).mkdir(parents=True)
        node.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=r",
                 "-addext", f"subjectAltName=IP:{images.REGISTRY}", "-keyout", f"{own}/me.key",
                 "-out", f"{own}/ca.crt")
        node.run("cp", f"{own}/ca.crt", f"{own}/me.cert")
        self.site.put(images.REGISTRY_CONF.replace('":5000"', (
            f'":5443", tls: {{ certificate: "{own}/ca.crt", key: "{own}/me.key", '
            f'clientcas: ["{own}/ca.crt"] }}')), "/srv/private.yml")
        self.site.start(self.site.network, "private", "docker-registry", "serve",
                        "/srv/private.yml")
        self.site.wait_for_port(self.site.network, images.REGISTRY, 5443)
        for action, is_asked in (("add", True), ("remove", False)):
            node.run("dht", "mirror", action, "--dir", "/srv/certs.d")
            image, before = self.image(), node.run("dht", "mirror", "status").stdout
            node.run("ctr", "--address", f"{node.folder}/socket", "content", "fetch", "--hosts-dir",
                     "/srv/certs.d", image.name.replace(":5000", ":5443"))
            self.assertTrue(node.has(image))
            self.assertEqual(node.run("dht", "mirror", "status").stdout != before, is_asked)

    def test_the_status_names_the_settings_for_kubernetes(self):
        """Both folders say that the registry has no TLS."""
        for folder in ("/srv/with", "/srv/without"):
            self.site.put(f'server = "http://{images.REGISTRY}:5000"\n[host]\n',
                          f"{folder}/{images.REGISTRY}:5000/hosts.toml")
        self.site.run(self.site.network, "dht", "mirror", "add", "--dir", "/srv/with")
        for number, folder, discard, named in (
                (51, "/srv/without", "false", "config_path"),
                (52, "/srv/with", "true", "discard_unpacked_layers")):
            node = images.Node(self.site, number,
                               kubernetes={"config_path": folder, "discard": discard})
            node.wait()
            pause, image = self.image(), self.image()
            lab.wait_for(lambda: node.pull_as_kubelet(pause), "the first pull")
            name = images.digest(pause.config)
            lab.wait_for(lambda: node.run("dht", "get", name, check=False).returncode == 0,
                         "the service has found the store")
            lab.wait_for(lambda: node.pull_as_kubelet(image), "the pull")
            lab.wait_for(lambda: named in node.log.read_text(), named)
            status = node.run("dht", "mirror", "status", check=False)
            self.assertEqual((status.returncode, named in status.stdout), (8, True))

    def test_an_image_is_deleted_and_pulled_again(self):
        """Both times it comes from the other machine."""
        first, second = self.nodes[:2]
        for _ in range(TRIES):
            image = self.image()
            for node in (first, second):
                self.pull(node, image)
                node.announces(image)
            second.delete(image)
            self.assertFalse(second.has(image))
            self.pull(second, image)
            served = self.site.served(image)
            if served == ONCE:
                return
        self.fail(f"the registry has served {served} copies")

    def test_machines_that_fail(self):
        """The image then comes from the registry, and that is not much later."""
        node = self.nodes[0]
        usual = min(self.pull(node, self.image()) for _ in range(PULLS))
        for kind in (None, flaws.Frozen, flaws.Unproved, flaws.Missing, flaws.Failing,
                     flaws.Curious):
            with self.subTest(kind=kind and kind.__name__):
                times = []
                for _ in range(PULLS):
                    image = self.image()
                    with flaws.offered(self.site, kind, image) as server:
                        times.append(self.pull(node, image))
                    self.assertEqual(server.passwords if server else [], [])
                    self.assertEqual(self.site.served(image), ONCE)
                more = min(times) - usual
                print(f"{kind and kind.__name__}: {more * 1000:.0f} ms more", file=sys.stderr)
                self.assertLess(more, DELAY)

    def test_another_machine_goes_on(self):
        """One dies, stalls or asks for a password. There is no registry."""
        self.site.stop_registry()
        for kind in (flaws.Dying, flaws.Stalling, flaws.Curious):
            with self.subTest(kind=kind.__name__):
                self.assertTrue(any(self.pull_beside(kind) for _ in range(TRIES)), "never asked")

    def pull_beside(self, kind):
        """Returns whether the machine with the flaw was asked before the good one."""
        image = images.Image(size=LARGE)
        with flaws.offered(self.site, flaws.Late, image), \
                flaws.offered(self.site, kind, image) as server:
            self.pull_at_last(self.nodes[0], image)
        self.assertEqual(server.passwords, [])
        return server.failed

    def test_the_registry_goes_on(self):
        """The only machine dies or stalls when containerd has half of a layer."""
        for kind in (flaws.Dying, flaws.Stalling):
            with self.subTest(kind=kind.__name__):
                image = self.image(LARGE)
                with flaws.offered(self.site, kind, image):
                    self.pull(self.nodes[0], image)

    def test_wrong_bytes(self):
        """containerd does not see them."""
        for kind in (flaws.Wrong, flaws.Short, flaws.Long):
            with self.subTest(kind=kind.__name__):
                image = self.image()
                with flaws.offered(self.site, kind, image):
                    self.pull(self.nodes[0], image)

    def test_wrong_bytes_in_a_large_layer(self):
        """containerd has some of them, and gives up the image. When it tries again, as Kubernetes
        lets it, it gets the image from elsewhere."""
        image = self.image(LARGE)
        with flaws.offered(self.site, flaws.WrongLayer, image) as liar:
            self.pull_at_last(self.nodes[0], image)
        self.assertTrue(liar.failed)

    def test_a_bad_piece_in_a_large_layer(self):
        """The first pull succeeds. There is no registry."""
        self.site.stop_registry()
        self.assertTrue(any(self.pull_beside_rot() for _ in range(TRIES)), "never asked")

    def pull_beside_rot(self):
        image = images.Image(size=LARGE)
        with flaws.offered(self.site, flaws.Tabled, image), \
                flaws.offered(self.site, flaws.Rotten, image) as rotten:
            self.pull(self.nodes[0], image)
        return rotten.failed


if __name__ == "__main__":
    days.main("recipes")
