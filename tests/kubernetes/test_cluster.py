# SPDX-License-Identifier: BSD-2-Clause
"""The chart and container/daemonset.yaml on real kubelets, used as doc/kubernetes.md says.

    test_cluster.py [-k PATTERN]        bed.py says how to keep the cluster between runs
"""
import base64
import json
import os
import re
import shutil
import time

import bed
import cluster
import registry
from bed import wait_for
from cluster import MB, NODES, commands_in, figure, is_ready, name_of

MOST_COPIES = 1.2
MOST_WAIT = 15  # seconds for an unrelated image behind an aborted pull
LINK = "100mbit"  # of the registry, so that the nodes' pulls overlap
SLOW_LINK = "4mbit"  # for a pull that is still running when the test interrupts it


def files_in(folder):
    """All below a folder, with modes and contents."""
    return {str(path.relative_to(folder)): (path.stat().st_mode, path.is_file() and
                                            path.read_bytes()) for path in folder.rglob("*")}


class KubernetesTest(cluster.ClusterTest):
    """The tests run in the order of their numbers, which saves starts of nodes."""
    without_chart = ("test_12_the_plain_daemon_set_is_updated_after_a_scale_in",)

    def type(self, command):
        """Runs a command of the manual, in the source folder."""
        command = re.sub(r"registry\.example/\S+", self.image.name, command)
        self.bed.run("control", "env", "-C", bed.SOURCE, "sh", "-c", command)

    def assert_shared(self, nodes, **more):
        """A new image that one node has pulled reaches the others without the registry's help."""
        image = self.registry.new_image(2 * MB, registry=more.pop("registry", bed.PUBLIC))
        self.run_on(image.name, nodes[:1], **more)
        self.await_announced(image.layers, nodes[:1])
        self.run_on(image.name, nodes[1:], **more)
        self.assertEqual(self.registry.copies(image), 1)
        return image

    # ---- Pulls ----

    def test_01_a_deployment_takes_one_copy(self):
        versions = self.get("nodes")[0]["status"]["nodeInfo"]
        figure(f"Kubernetes {versions['kubeletVersion']}, {versions['containerRuntimeVersion']}, "
               f"Helm {self.helm('version', '--short').stdout.strip()}")
        self.registry.limit(LINK)
        copies = []
        for _ in range(4):  # in some of them a busy node falls behind the elected one
            image = self.registry.new_image(20 * MB, 8 * MB, MB)
            pods = self.run_on(image.name, NODES)
            copies.append(self.registry.copies(image))
            self.assertEqual([error for pod in pods for error in self.pull_errors(pod)], [])
        figure("Deployments on five nodes: the registry sent "
               f"{', '.join(f'{one:.2f}' for one in copies)} copies")
        self.assertTrue(all(1 <= one <= MOST_COPIES for one in copies), copies)
        # The check that the notes describe.
        loop = self.helm("get", "notes", "dht").stdout.partition("  for pod")[2].partition("done")
        said = self.bed.run("control", "sh", "-ec", f"for pod{loop[0]}done").stdout
        self.assertEqual(said.count("pod/dht-share-"), len(NODES), said)

    def test_02_a_pod_runs_by_its_digest_without_the_registry(self):
        image = self.registry.new_image(2 * MB)
        self.run_on(image.name, ["node1"])
        self.await_announced([image.digest, *image.layers], ["node1"])
        self.registry.refuse()
        self.run_on(image.pinned, ["node2", "node3"])
        app = self.deploy(image.name, ["node4"])  # only the registry resolves a tag
        wait_for(lambda: any(map(self.pull_errors, self.get("pods", "-l", f"app={app}"))),
                 "the failed pull of a tag")
        # As doc/troubleshooting.md says, containerd shows the mirror's 404, and not the refusal.
        app = self.deploy(self.registry.new_image(MB).pinned, ["node5"])
        errors = wait_for(lambda: [error for pod in self.get("pods", "-l", f"app={app}")
                                   for error in self.pull_errors(pod) if "sha256:" in error],
                          "the failed pull of a digest")
        self.assertIn("not found", errors[0])

    def test_03_a_registry_with_a_private_ca(self):
        self.assert_shared(NODES[:2], registry=bed.PRIVATE_CA)

    def test_04_a_registry_with_a_pull_secret(self):
        self.kubectl("create", "secret", "docker-registry", "login", "--docker-server", bed.SECRET,
                     "--docker-username", bed.LOGIN[0], "--docker-password", bed.LOGIN[1])
        image = self.assert_shared(NODES[:2], registry=bed.SECRET,
                                   imagePullSecrets=[{"name": "login"}])
        app = self.deploy(image.name, ["node3"])
        errors = wait_for(lambda: [error for pod in self.get("pods", "-l", f"app={app}")
                                   for error in self.pull_errors(pod) if image.name in error],
                          "the refusal of a pod without the secret")
        self.assertRegex(errors[0], "authoriz|credentials")
        self.assertFalse(self.has("node3", image))

    def test_04_containerd_talks_only_to_the_mirror_whose_certificate_it_has(self):
        def requests():
            return json.loads(self.execute(self.share_pod("node4"), "dht", "-o", "json", "mirror",
                                           "status", check=False).stdout)["requests"]

        def is_asked():
            before = requests()
            pod, = self.run_on(self.registry.new_image(MB).name, ["node4"])
            self.assertEqual(self.pull_errors(pod), [])
            return requests() > before

        node = self.bed.folder / "node4"
        hosts = node / "etc/containerd/certs.d/_default/hosts.toml"
        pinned = hosts.read_text()
        keeper = self.bed.run("node4", "pgrep", "-f", "mirror add --keep").stdout.strip()
        self.bed.run("node4", "kill", "-STOP", keeper)
        self.addCleanup(self.bed.run, "node4", "kill", "-CONT", keeper)
        self.bed.run("node4", "rm", "/var/lib/dht-node/state/mirror.key")
        self.assertFalse(is_asked())
        self.doCleanups()
        wait_for(lambda: hosts.read_text() != pinned, "the new certificate")
        self.assertTrue(is_asked())

    def test_05_an_ordinary_pod_can_neither_read_nor_announce(self):
        image = self.registry.new_image(MB)
        layer, = image.layers
        self.run_on(image.name, NODES)
        self.await_announced([layer], NODES)
        tools = self.registry.push("tools:1", {"Entrypoint": ["/usr/bin/sleep", "infinity"]}, [
            registry.layer_of_programs(shutil.which("sleep"), shutil.which("curl"))])
        pod, = self.run_on(tools.name, ["node1"])
        paths = f"/{{v2/app/blobs/sha256:,sha256/}}{layer}?ns=registry.test"
        curl = ["curl", "-sk", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}\n"]
        self.assertEqual(self.bed.run("node1", *curl, f"http://127.0.0.1:8480{paths}").stdout,
                         "200\n200\n")
        self.assertEqual(self.bed.run("node1", "setpriv", "--reuid=65534", *curl,
                                      f"http://127.0.0.1:8480{paths}").stdout, "404\n403\n")
        nodes = ",".join(map(bed.address, NODES))
        for url, status in ((f"http://{{{nodes}}}:8480{paths}", "426"),
                            (f"https://{{{nodes}}}:8480{paths}", "000"),
                            (f"http://{{127.0.0.1,10.62.1.1}}:8480{paths}", "000")):
            said = self.execute(pod, *curl, url, check=False).stdout
            self.assertEqual(set(said.split()), {status}, url)

        client, = self.run_on(self.image.name, ["node2"], containers=[  # it has no key
            {"name": "app", "image": self.image.name, "args": ["--set=listen.address=eth0"]}])
        other = os.urandom(32).hex()
        for server in self.pods("server"):
            dht = ["dht", "-S", server["status"]["podIP"]]
            self.assertIn(bed.address("node1"), self.execute(client, *dht, "get", layer).stdout)
            for words in (("put", other), ("drop", layer)):
                done = self.execute(client, *dht, *words, "--ip", bed.address("node1"), "--port",
                                    "8480", check=False)
                self.assertIn("requires a key", done.stdout + done.stderr)
            self.execute(client, *dht, "--base", "put", other, check=False)  # it has no reply
        self.assertEqual(self.execute(client, *dht, "get", other, check=False).returncode, 5)
        self.assertEqual(self.providers(layer, "node1"), set(map(bed.address, NODES)))
        self.assertNotEqual(self.execute(client, *dht, "fetch", f"sha256:{layer}", "-o",
                                         "/var/lib/dht/layer", check=False).returncode, 0)

    # ---- Faults ----

    def share_pid(self, node):
        return self.bed.run(node, "pgrep", "-f", r"share --config=/etc/dht/share\.conf",
                            check=False).stdout.strip()

    def test_06_pulls_succeed_while_dht_is_frozen(self):
        frozen = self.share_pid("node2")
        image = self.registry.new_image(2 * MB)
        self.bed.run("node2", "kill", "-STOP", frozen)
        began = time.monotonic()
        pod, = self.run_on(image.name, ["node2"])
        figure(f"with dht frozen, a pod ran after {time.monotonic() - began:.0f} s")
        self.assertEqual(self.pull_errors(pod), [])
        self.assertEqual(self.registry.copies(image), 1)
        wait_for(lambda: self.share_pid("node2") not in ("", frozen), "the restart by the probe")

    def test_07_pulls_succeed_while_dht_is_killed(self):
        image = self.registry.new_image(2 * MB)
        self.run_on(image.name, ["node1"])
        # The kubelet starts another at once. With neither DNS nor a list of servers, that one
        # waits, and its port stays closed.
        self.bed.run("node3", "iptables", "-A", "OUTPUT", "-p", "udp", "-j", "DROP")
        self.addCleanup(self.bed.run, "node3", "iptables", "-F", "OUTPUT")
        (self.bed.folder / "node3/var/lib/dht-node/state/servers").unlink(missing_ok=True)
        self.bed.run("node3", "kill", "-KILL", self.share_pid("node3"))
        pod, = self.run_on(image.name, ["node3"])
        self.assertEqual(self.pull_errors(pod), [])
        self.assertEqual(self.registry.copies(image), 2)

    def loading(self, image):
        """The nodes whose containerd has begun to write the image's layer."""
        found = []
        for node in NODES:
            for ref in (self.bed.folder / node / bed.CONTENT).glob("ingest/*/ref"):
                try:
                    if ref.read_text()[-64:] in image.layers and \
                            ref.with_name("data").stat().st_size > 0:
                        found.append(node)
                except OSError:  # that download has just ended
                    pass
        return found

    def test_08_the_elected_pull_is_aborted(self):
        image, unrelated = self.registry.new_image(30 * MB), self.registry.new_image(MB)
        self.registry.limit(SLOW_LINK)
        app = self.deploy(image.name, NODES)
        wait_for(lambda: self.loading(image) == NODES, "first bytes on all nodes")
        elected = max(NODES, key=lambda node: self.registry.sent_to(bed.address(node)))
        others = [node for node in NODES if node != elected]
        # The kubelet pulls one image at a time, so this one waits behind the first.
        waiting = self.deploy(unrelated.name, others)
        wait_for(lambda: sum(unrelated.name in event["message"] for event in self.get(
            "events", "--field-selector=reason=Pulling")) == len(others), "the queued pulls")
        self.assertFalse(any(self.has(node, image) for node in NODES))

        self.registry.refuse(bed.address(elected))
        self.registry.limit("1gbit")
        began = time.monotonic()
        wait_for(lambda: all(self.has(node, unrelated) for node in others), "the unrelated image")
        seconds = time.monotonic() - began
        pods = self.await_pods(app, others) + self.await_pods(waiting, others)
        figure(f"the elected pull aborted: an unrelated image waited {seconds:.1f} s")
        self.assertLessEqual(seconds, MOST_WAIT)
        self.assertEqual([error for pod in pods if pod["spec"]["nodeName"] != elected
                          for error in self.pull_errors(pod)], [])

    def test_09_a_node_with_wrong_settings_is_told_which(self):
        # containerd 2.1 takes no discard_unpacked_layers from a file of version 2.
        runtime = self.get("nodes")[0]["status"]["nodeInfo"]["containerRuntimeVersion"]
        config = (bed.CONTAINERD if "//1." in runtime else bed.CONTAINERD_3).format(cni=bed.CNI)
        for node, setting, right, wrong in (
                ("node7", "discard_unpacked_layers", "false", "true"),
                ("node8", "config_path", '"/etc/containerd/certs.d"', '""')):
            def spoil(folder, old=f"{setting} = {right}", new=f"{setting} = {wrong}"):
                (folder / "config.toml").write_text(config.replace(old, new))

            self.add_nodes(node, prepare=spoil)
            self.await_dht([node])
            pod = self.share_pod(node)
            # The command of helm test knows it before any pull.
            done = self.kubectl("exec", "-n", "dht", name_of(pod), "-c", "mirror", "--", "dht",
                                "mirror", "status", "--dir=/etc/containerd/certs.d", check=False)
            self.assertEqual((done.returncode, setting in done.stdout), (8, True), done.stdout)
            self.run_on(self.registry.new_image(MB, MB).name, [node])

            def is_told(pod=pod, setting=setting):
                done = self.execute(pod, "dht", "mirror", "status", check=False)
                return done.returncode == 8 and setting in done.stdout + done.stderr

            wait_for(is_told, f"the status about {setting}")
            for container in ("share", "mirror"):
                self.assertIn(setting, self.kubectl("logs", "-n", "dht", name_of(pod), "-c",
                                                    container).stdout)

    def test_09_a_node_like_those_of_aks_is_right(self):
        def prepare(folder):
            (folder / "config.toml").write_text(
                bed.CONTAINERD_3.format(cni=bed.CNI).replace("version = 3", "version = 2"))

        def status():
            return self.kubectl("exec", "-n", "dht", name_of(self.share_pod("node6")), "-c",
                                "mirror", "--", "dht", "mirror", "status",
                                "--dir=/etc/containerd/certs.d")

        if "//1." in self.get("nodes")[0]["status"]["nodeInfo"]["containerRuntimeVersion"]:
            self.skipTest("such a node needs containerd 2")
        self.add_nodes("node6", prepare=prepare)
        self.await_dht(["node6"])
        self.assertIn("only if this machine runs containerd 1", status().stderr)
        self.assert_shared(["node1", "node6"])
        self.assertEqual(status().stderr, "")

    # ---- Helm, and nodes that come and go ----

    def test_10_uninstall_leaves_the_nodes_as_they_were_and_it_installs_again(self):
        self.add_nodes("node6", prepare=lambda folder: None)  # it has no certs.d
        self.await_dht(["node6"])
        keys = self.keys()
        commands = commands_in("doc/kubernetes.md")
        install, *others, uninstall = commands
        for command in others:
            self.type(command)
        self.assertEqual(self.keys(), keys)
        with self.assertRaisesRegex(AssertionError, "which Helm would delete"):
            self.install("--set", "existingSecret=dht-keys")
        self.type(uninstall)
        wait_for(lambda: not self.get("pods", "-n", "dht"), "the end of dht's pods")
        fresh = self.bed.install_node("node9")
        (self.bed.folder / "node6/etc/containerd/certs.d").rmdir()  # it is empty
        self.assertEqual(files_in(self.bed.folder / "node6/etc/containerd"), files_in(fresh))
        self.set_up_registries(fresh)
        for node in NODES:
            self.assertEqual(files_in(self.bed.folder / node / "etc/containerd"), files_in(fresh))
            self.assertEqual([path.name for path in (self.bed.folder / node).glob("var/lib/dht*")],
                             ["dht-node"])
        self.assertEqual(self.get("all,secrets,configmaps,poddisruptionbudgets", "-n", "dht", "-l",
                                  "app.kubernetes.io/name=dht"), [])
        image = self.registry.new_image(2 * MB, registry=bed.PRIVATE_CA)
        self.run_on(image.name, NODES[:2])
        self.assertEqual(self.registry.copies(image), 2)

        self.type(install)
        self.type("helm test dht -n dht")
        self.assertFalse(set(keys.values()) & set(self.keys().values()))
        self.assertEqual([self.restarts(pod) for pod in self.pods("share")], [0] * 6)
        self.install("--set", f"registries={{{bed.PRIVATE_CA}}}", "--set", "metrics.enabled=true")
        self.await_dht()
        self.await_announced(image.layers, NODES[:2])  # what was pulled before is shared too
        self.run_on(image.name, NODES[2:])
        self.assertEqual(self.registry.copies(image), 2)
        self.assertFalse((self.bed.folder / "node1/etc/containerd/certs.d/_default").exists())
        for url, name in ((f"{bed.address('node2')}:8481", "dht_share_"),
                          (f"{self.pods('server')[0]['status']['podIP']}:9470", "dhtd_")):
            self.assertIn(name, self.bed.run("node1", "curl", "-sf", f"{url}/metrics").stdout)
        self.assertEqual(commands_in("README.md", "Container images"),
                         [install, "helm test dht -n dht"])

    @staticmethod
    def restarts(pod):
        return sum(container["restartCount"] for container in pod["status"]["containerStatuses"])

    def test_11_a_new_node_and_then_three_of_six_vanish(self):
        image = self.assert_shared(NODES[:2])
        self.add_nodes("node6")
        self.await_dht(["node6"])
        self.run_on(image.name, ["node6"])
        figure(f"a new node: the registry sent {self.registry.copies(image) - 1:.2f} more copies")
        self.assertEqual(self.registry.copies(image), 1)

        keys, nodes = self.keys(), [*NODES, "node6"]
        with_server = {pod["spec"]["nodeName"] for pod in self.pods("server")}
        nodes.sort(key=lambda node: node in with_server)
        gone, left = [nodes[0], *nodes[-2:]], nodes[1:4]  # two of them have servers
        self.run_on(image.name, [gone[0], left[0]])
        for node in gone:
            self.bed.switch_off(node)
        for pod in self.run_on(self.registry.new_image(2 * MB).name, left):
            self.assertEqual(self.pull_errors(pod), [])

        # While Kubernetes still lists the dead nodes, an upgrade needs a larger part.
        def upgraded(component):
            return [pod for pod in self.pods(component) if pod["spec"]["nodeName"] in left and
                    pod["metadata"]["annotations"].get("upgrade") == "first"]

        self.install("--set", "share.podAnnotations.upgrade=first", "--set",
                     "servers.podAnnotations.upgrade=first,share.maxUnavailable=100%", wait=False)
        wait_for(lambda: len(upgraded("share")) == len(upgraded("server")) == 3, "the upgrade")
        for node in gone:
            self.remove_node(node)
        self.install("--set", "servers.podAnnotations.upgrade=second", "--set",
                     "share.podAnnotations.upgrade=first")
        self.assertEqual(self.keys(), keys)
        self.assertRegex(base64.b64decode(keys["share.key"]).decode(), r"\A[0-9a-f]{64}\n\Z")
        # The nodes' pods have stayed, and all their servers have new addresses.
        self.await_dht(left)
        self.execute(self.pods("server")[0], "dhtctl", "wait", "--healthy", "-t", "3m")
        self.assert_shared(left)
        self.helm("test", "dht")

    def test_12_the_plain_daemon_set_is_updated_after_a_scale_in(self):
        manifest = (bed.SOURCE / "container/daemonset.yaml").read_text()
        comment = re.search(r"(?s)# (kubectl .*?)\napiVersion", manifest)[1].replace("\n#", "\n")
        keys = set()
        for _ in range(2):
            self.type(f'dhtctl() {{ openssl rand -hex 32; }}; {comment}')
            keys.add(self.get("secrets")[0]["data"]["cluster.key"])
        self.assertEqual(len(keys), 1)
        self.kubectl("apply", "-f", "-", stdin=manifest.replace("registry.example/dht",
                                                                self.image.name))
        pod = next(pod for pod in self.await_pods("dht", NODES)
                   if pod["spec"]["nodeName"] == "node1")
        self.execute(pod, "dhtctl", "wait", "--members", "5", "--healthy", "-t", "3m")
        for node in NODES[2:]:  # fewer than cluster.replicas are left
            self.remove_node(node)
        self.kubectl("rollout", "restart", "daemonset/dht")
        self.kubectl("rollout", "status", "daemonset/dht", f"--timeout={bed.PATIENCE}s")
        pods = list(filter(is_ready, self.get("pods", "-l", "app=dht")))
        self.assertNotIn(name_of(pod), map(name_of, pods))
        self.execute(pods[0], "dhtctl", "wait", "--members", "2", "-t", "1m")


if __name__ == "__main__":
    cluster.main()
