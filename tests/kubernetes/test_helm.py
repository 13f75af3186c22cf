# SPDX-License-Identifier: BSD-2-Clause
"""The chart in its administrator's hands: tests that fail, typos, upgrades, and models for pods.

    test_helm.py [-k PATTERN]           bed.py says how to keep the cluster between runs
"""
import json
import os
import re
import shutil
import subprocess

import bed
import cluster
import registry
from bed import wait_for
from cluster import MB, NODES, figure, name_of

RELEASED = "b5dc660c"  # 0.4.0
MOST_COPIES = 1.1
MODEL = 20 * MB


class HelmTest(cluster.ClusterTest):
    without_chart = ("test_4_a_wrong_platform_fails_the_test", "test_5_an_upgrade_from_0_4_0")

    def assert_test_fails(self, reason):
        self.assertNotEqual(self.helm("test", "dht", check=False).returncode, 0)
        self.assertIn(reason, self.kubectl("logs", "-n", "dht", "dht-test-mirror").stdout)
        self.kubectl("delete", "pod", "-n", "dht", "dht-test-mirror")

    def test_1_a_closed_port_and_a_refused_key_fail_the_test(self):
        self.close_port(NODES)
        self.assert_test_fails("8480/tcp")
        self.doCleanups()
        self.helm("test", "dht")

        # The servers get another key for clients, and the nodes keep theirs.
        self.kubectl("create", "secret", "generic", "-n", "dht", "other", "--from-literal",
                     f"client.key=nodes {os.urandom(32).hex()}", "--from-literal",
                     f"cluster.key={os.urandom(32).hex()}")
        self.addCleanup(self.uninstall)
        self.addCleanup(self.kubectl, "delete", "secret", "-n", "dht", "other")
        self.kubectl("patch", "deployment", "-n", "dht", "dht-servers", "-p", json.dumps({"spec": {
            "strategy": {"rollingUpdate": {"maxSurge": 3}},
            "template": {"spec": {"volumes": [{"name": "keys",
                                               "secret": {"secretName": "other"}}]}}}}))
        self.kubectl("rollout", "status", "-n", "dht", "deployment/dht-servers")
        self.run_on(self.registry.new_image(MB).name, NODES[:1])
        wait_for(lambda: "clients.keys_file" in self.execute(
            self.share_pod("node1"), "dht", "mirror", "status", check=False).stdout, "the refusal")
        self.assertNotEqual(self.helm("test", "dht", check=False).returncode, 0)

    def read_bytes(self, node):
        pid = self.bed.run(node, "pgrep", "-f", r"share --config=/etc/dht/share\.conf").stdout
        return int(self.bed.run(node, "cat", f"/proc/{pid.strip()}/io").stdout.split()[1])

    def test_2_a_typo_stops_only_some_nodes_and_new_pods_read_no_layer(self):
        image = self.registry.new_image(30 * MB)
        self.run_on(image.name, NODES[:1])
        self.await_announced(image.layers, NODES[:1])
        before = set(map(name_of, self.pods("share")))
        self.install("--set", "share.settings.connections=2", wait=False)

        def crashed():
            return [pod for pod in self.get("pods", "-n", "dht") if any(
                one["restartCount"] > 1 for one in pod["status"].get("containerStatuses", []))]

        wait_for(lambda: len(crashed()) == 2, "two pods that do not start")
        self.assertIn("share.connections", self.kubectl("logs", "-n", "dht",
                                                        name_of(crashed()[0])).stdout)
        left = self.pods("share")
        self.assertEqual(len(before & set(map(name_of, left))), len(NODES) - 2)
        self.execute(left[0], "dht", "share", "--config=/etc/dht/share.conf", "--print-config")

        self.install("--set", "share.settings.connections=200")
        self.assertFalse(before & set(map(name_of, self.pods("share"))))
        self.await_announced(image.layers, NODES[:1])
        self.assertLess(self.read_bytes("node1"), 10 * MB)

    def make_claim(self, node):
        """Returns the model's folder in the claim `models`, as this machine sees it."""
        volume = self.bed.folder / node / "var/lib/models"
        (volume / "shared/llama").mkdir(parents=True, exist_ok=True)
        subprocess.run(["chown", "-R", "8470:8470", volume], check=True)
        spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        text = "\n---\n".join((
            json.dumps({"apiVersion": "v1", "kind": "PersistentVolume",
                        "metadata": {"name": "models"},
                        "spec": {**spec, "capacity": {"storage": "1Gi"},
                                 "hostPath": {"path": "/var/lib/models"}}}),
            json.dumps({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                        "metadata": {"name": "models"},
                        "spec": {**spec, "resources": {"requests": {"storage": "1Gi"}}}})))
        self.kubectl("apply", "-n", "dht", "-f", "-", stdin=text)
        self.addCleanup(self.kubectl, "delete", "-n", "dht", "-f", "-", stdin=text)
        self.addCleanup(self.kubectl, "delete", "pod", "-n", "dht", "publisher", check=False)
        return volume / "shared/llama"

    def write_example(self):
        """Copies container/ with this cluster's images. The publisher runs on node5, and the
        readers and followers on the nodes with a label."""
        busybox = self.registry.push("busybox:1", {"Env": ["PATH=/usr/bin"]}, [
            registry.layer_of_programs(*map(shutil.which, ("sh", "sleep", "sha256sum")))])
        copy = self.bed.folder / "example/container"
        shutil.copytree(bed.SOURCE / "container", copy, dirs_exist_ok=True)
        for file, old, new in (
                ("publisher", r"registry\.example/\S+", self.image.name),
                ("publisher", "\nspec:\n", "\nspec:\n  nodeName: node5\n"),
                ("reader", "busybox", busybox.name),
                ("reader", "initC", "nodeSelector: { model: llama }\n      initC")):
            path = copy / f"models/{file}.yaml"
            path.write_text(re.sub(old, new, path.read_text()))
        return copy.parent

    def test_3_pods_read_a_model_and_its_next_release(self):
        """Types the commands of the chart's README."""
        folder, example, nodes = self.make_claim("node5"), self.write_example(), NODES[:4]
        section = (cluster.CHART / "README.md").read_text().partition("## Models for pods")[2]
        *first, second = re.findall(r"(?m)^    (.*)", section)
        publish, = [line for line in first if line.startswith("publish=")]
        first = [line.replace("--wait", "--wait --set share.nodeSelector.model=llama")
                 for line in first]
        self.kubectl("label", "nodes", *nodes, "model=llama", "--overwrite")

        def sent():
            rules = self.bed.run("node5", "iptables", "-nvxL", "FORWARD").stdout
            return int(rules.splitlines()[2].split()[1])

        self.bed.run("node5", "iptables", "-I", "FORWARD", "-s", "10.62.5.0/24", "-p", "tcp")
        self.addCleanup(self.bed.run, "node5", "iptables", "-F", "FORWARD")
        # Without a limit so small a model has arrived before the next node asks for it.
        self.bed.run("node5", *"tc qdisc add dev eth0 root tbf rate 80mbit burst 128k".split(),
                     "latency", "50ms")
        self.addCleanup(self.bed.run, "node5", "tc", "qdisc", "delete", "dev", "eth0", "root")
        for release, lines in enumerate((first, [publish, second]), 1):
            weights, before = os.urandom(MODEL), sent()
            (folder / "weights").write_bytes(weights)
            self.bed.run("control", "env", "-C", example, "sh", "-ec", "\n".join(lines))
            for pod in self.await_pods("reader", nodes):
                wait_for(lambda pod=pod, weights=weights: registry.digest(weights) in self.kubectl(
                    "logs", name_of(pod)).stdout, f"release {release} in {name_of(pod)}")
            copies = (sent() - before) / MODEL
            figure(f"release {release} on four nodes: its origin sent {copies:.2f} copies")
            self.assertTrue(1 <= copies <= MOST_COPIES, copies)

    def test_4_a_wrong_platform_fails_the_test(self):
        self.install("--set", "platform=k3s")
        self.assert_test_fails("platform")

    def test_5_an_upgrade_from_0_4_0(self):
        old = subprocess.run(["git", "-C", bed.SOURCE, "archive", RELEASED, "container/chart"],
                             capture_output=True)
        if old.returncode:
            self.skipTest(f"git has no commit {RELEASED} here")
        subprocess.run(["tar", "-xC", self.bed.folder], input=old.stdout, check=True)
        self.helm("install", "--create-namespace", "dht", self.bed.folder / "container/chart",
                  "--wait", "--set", f"image={self.image.name},share.settings.spool=1G")
        keys = self.keys()
        self.helm("upgrade", "dht", cluster.CHART, "--reuse-values", "--wait")
        self.assertEqual(self.keys(), keys)
        self.await_dht()
        self.helm("test", "dht")


if __name__ == "__main__":
    cluster.main()
