# SPDX-License-Identifier: BSD-2-Clause
"""What a pull costs the registry and the nodes, with the containerd that is in PATH.

    test_images.py [-k PATTERN]         bed.py says how to keep the cluster between runs
"""
import re

import cluster
from cluster import MB, NODES, figure, name_of

MOST_COPIES = 1.1
MOST_DELAY = 5  # seconds
LAYERS = 12


class ImagesTest(cluster.ClusterTest):
    without_chart = ("test_3_the_first_retry_gets_an_image_from_a_slow_node_without_the_registry",
                     "test_4_a_closed_port_delays_little")

    def test_1_twelve_layers_take_one_copy(self):
        """The last layers are queued for much longer than a download may stall."""
        image = self.registry.new_image(*[5 * MB] * LAYERS)
        self.registry.limit("16mbit")
        pods = self.run_on(image.name, NODES[:4])
        copies, manifests = self.registry.copies(image), self.registry.manifests(image)
        figure(f"{self.get('nodes')[0]['status']['nodeInfo']['containerRuntimeVersion']}, twelve "
               f"layers on four nodes: {copies:.2f} copies, {manifests} of the manifest")
        self.assertEqual([error for pod in pods for error in self.pull_errors(pod)], [])
        self.assertTrue(1 <= copies <= MOST_COPIES, copies)
        self.assertEqual(manifests, 1)

    def test_2_an_image_volume_takes_one_copy_in_a_restricted_namespace(self):
        if "//1." in self.get("nodes")[0]["status"]["nodeInfo"]["containerRuntimeVersion"]:
            self.skipTest("image volumes need containerd 2.1")
        app, model = self.registry.new_image(MB), self.registry.new_image(20 * MB)
        level = "pod-security.kubernetes.io/enforce"
        self.kubectl("label", "namespace", "default", f"{level}=restricted")
        self.addCleanup(self.kubectl, "label", "namespace", "default", f"{level}-")
        self.registry.limit("40mbit")
        pods = self.run_on(
            app.name, NODES[:4], volumes=[{"name": "model", "image": {"reference": model.name}}],
            securityContext={"runAsUser": 65534, "runAsNonRoot": True,
                             "seccompProfile": {"type": "RuntimeDefault"}},
            containers=[{"name": "app", "image": app.name,
                         "volumeMounts": [{"name": "model", "mountPath": "/model"}],
                         "securityContext": {"allowPrivilegeEscalation": False,
                                             "capabilities": {"drop": ["ALL"]}}}])
        self.execute(pods[0], "/model/usr/bin/sleep", "0")
        copies = self.registry.copies(model)
        figure(f"an image volume on four nodes: {copies:.2f} copies")
        self.assertTrue(1 <= copies <= MOST_COPIES, copies)

    def test_3_the_first_retry_gets_an_image_from_a_slow_node_without_the_registry(self):
        self.install("--set", "share.settings.patience=1s")  # as doc/kubernetes.md advises
        self.await_dht()
        image = self.registry.new_image(8 * MB, 2 * MB, 2 * MB)
        self.run_on(image.name, ["node1"])
        self.await_announced([image.digest, *image.layers], ["node1"])
        self.registry.refuse()
        tc = "node1", "tc", "qdisc"
        self.bed.run(*tc, "add", "dev", "eth0", "root", "tbf", "rate", "4mbit", "burst", "128k",
                     "latency", "50ms")
        self.addCleanup(self.bed.run, *tc, "delete", "dev", "eth0", "root")
        pod, = self.run_on(image.pinned, ["node5"])
        failed = sum(event["count"] for event in self.get(
            "events", f"--field-selector=involvedObject.name={name_of(pod)},reason=Failed")
            if event["message"].startswith("Failed to pull"))
        figure(f"a slow node and no registry: {failed} failed pulls")
        self.assertLessEqual(failed, 1)

    def longest_pull(self, nodes):
        """The seconds that the kubelets report for a new image."""
        image = self.registry.new_image(*[MB] * LAYERS)
        pods = self.run_on(image.name, nodes)
        times = [re.search(r" in (?:(\d+)m(?!s))?([\d.]+)(m?)s", event["message"]).groups()
                 for event in self.get("events", "--field-selector=reason=Pulled")
                 if event["involvedObject"]["name"] in map(name_of, pods)]
        self.assertEqual(len(times), len(nodes))
        return max(60 * int(minutes or 0) + float(number) / (1000 if milli else 1)
                   for minutes, number, milli in times)

    def test_4_a_closed_port_delays_little(self):
        """This comes last, because the nodes then avoid each other for a while."""
        nodes = [*NODES, "node6", "node7", "node8"]
        self.add_nodes(*nodes[len(NODES):])
        self.run_on(self.registry.new_image(MB).name, nodes)  # for the layer that all images have
        alone = self.longest_pull(nodes)
        self.install()
        self.await_dht(nodes)
        self.close_port(nodes)
        closed = self.longest_pull(nodes)
        figure(f"twelve layers on eight nodes: {alone:.1f} s without dht, {closed:.1f} s with "
               f"8480/tcp closed")
        self.assertIn("8480/tcp", "".join(
            self.execute(self.share_pod(node), "dht", "mirror", "status", check=False).stdout
            for node in nodes[-3:]))
        if alone > MOST_DELAY:  # on an idle machine it is less than half of that
            self.skipTest(f"this machine is too busy for a timing: a plain pull took {alone:.0f} s")
        self.assertLessEqual(closed - alone, MOST_DELAY)


if __name__ == "__main__":
    cluster.main()
