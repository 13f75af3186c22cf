# SPDX-License-Identifier: BSD-2-Clause
"""Does what container/README.md says, in a machine without a network: types its commands, and
plays the file for Kubernetes. podman does the work, also under docker's name. The image is the
archive DHT_IMAGE, which test_image.py makes."""
import os
import pathlib
import re
import time
import unittest

import lab
import manual

SOURCE = pathlib.Path(__file__).resolve().parents[2]
IMAGE = pathlib.Path(os.environ.get("DHT_IMAGE") or "/nonexistent")
SUITE = "trixie"
MAXIMUM = 300  # seconds for three servers to start and a file to be found

# In a machine that is itself a container, podman has no overlay over its own, no keyrings, no
# control groups to hand out, and no systemd to check the containers' health.
BEFORE = f"""
set -e
mkdir -p /var/lib/containers /etc/containers /root/container
mount -t tmpfs tmpfs /var/lib/containers
touch /etc/containers/nodocker
printf '[containers]\\ncgroups="disabled"\\nkeyring=false\\n' >/etc/containers/containers.conf
export PODMAN_IGNORE_CGROUPSV1_WARNING=1 DISABLE_HC_SYSTEMD=true
cp /source/container/*.yaml /root/container
cd /root/container
podman load --quiet --input /image/{IMAGE.name}
podman images
set -x
"""

# The script plays the node, with its address, the API server, with the secret, and the kubelet,
# which tells the server its address.
KUBERNETES = """
ip link add eth0 type veth peer name others
ip address add 192.0.2.11/24 dev eth0
ip link set eth0 up
ip link set others up
ip route add default via 192.0.2.1
docker run --rm --entrypoint dhtctl dht keygen >cluster.key
cat >all.yaml <<END
apiVersion: v1
kind: Secret
metadata: { name: dht }
data: { cluster.key: $(base64 -w0 cluster.key) }
---
$(sed 's/registry.example/localhost/; s/valueFrom: .*/value: 192.0.2.11 }/' daemonset.yaml)
END
podman kube play all.yaml
podman exec dht-pod-dht dhtctl wait -t 10s
podman healthcheck run dht-pod-dht
podman exec dht-pod-dht dhtctl status || [ $? = 8 ] # degraded: its seeds have no address here
"""


def typed():
    """The manual's lines."""
    return [command.text for command in manual.commands("container/README.md", "Examples")]


def commented():
    """The lines in the Compose file's own comment."""
    text = (SOURCE / "container/compose.yaml").read_text()
    return re.findall(r"^# (.*cluster\.key)$", text, re.M)


class PodmanTest(unittest.TestCase):
    def run_there(self, script):
        """Runs a script in the machine, and returns what it prints."""
        with lab.System(suite=SUITE, purpose="podman") as machine:
            run = machine.prepare("sh", "-c", BEFORE + script, check=False, seconds=2 * MAXIMUM,
                                  binds={SOURCE: "/source", IMAGE.parent.resolve(): "/image"})
        print(run.stderr, run.stdout, sep="\n")
        self.assertEqual(run.returncode, 0)
        return run.stdout

    def test_three_servers_by_compose(self):
        lines = typed()
        self.assertEqual(len(lines), 6)
        self.assertEqual([" ".join(line.split()) for line in lines[:2]], commented())
        start = time.monotonic()
        said = self.run_there("\n".join([
            "echo 'an image of a disk' >disk.img", *lines,
            "podman healthcheck run container_dht2_1"]))
        seconds = time.monotonic() - start
        print(f"three servers, and a file that is found: {seconds:.0f} s")
        self.assertRegex(said, r"stored +192\.0\.2\.7\n(.*\n)*[0-9a-f]{64} 192\.0\.2\.7\n")
        self.assertLess(seconds, MAXIMUM)

    def test_the_daemon_set(self):
        self.assertRegex(self.run_there(KUBERNETES), r"address +192\.0\.2\.11:8470\n")


if __name__ == "__main__":
    reason = "DHT_IMAGE names no image" if not IMAGE.exists() else lab.why_not(SUITE, "podman")
    lab.cases.main(reason)
