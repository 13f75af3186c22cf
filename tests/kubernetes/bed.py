# SPDX-License-Identifier: BSD-2-Clause
"""A real Kubernetes on this machine: a control plane with DNS, three registries, and nodes with
kubelet and containerd. Each machine has namespaces and cgroups of its own (see `machine`).

10.61.0.1 is the control plane, 10.61.0.2 has the registries, and node N is 10.61.0.1N. Its pods are
in 10.62.N.0/24, and are masqueraded as usual. There is no kube-proxy, so only headless Services
work.

With DHT_BED=FOLDER the cluster is kept there, and the next test uses it again. Then:

    bed.py MACHINE COMMAND…     runs a command there, such as: bed.py control kubectl get pods
    bed.py down                 ends the cluster, and deletes the folder

`bed.py possible` ends with status 77 if no cluster can run here.
"""
import contextlib
import json
import os
import pathlib
import re
import resource
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE.parents[1]
sys.path.insert(0, str(SOURCE / "tests/boot"))
import debian  # noqa: E402 (only this path has them)
import lab  # noqa: E402

PATIENCE = 240  # seconds for anything that Kubernetes does
CNI = pathlib.Path("/usr/lib/cni")
CGROUPS = pathlib.Path("/sys/fs/cgroup")
CONTROLLERS = "cpu cpuacct cpuset memory devices freezer blkio pids systemd".split()
PROGRAMS = {"Debian": "containerd ctr runc docker-registry iptables ip ss tc pgrep curl "
                      "mkfs.ext4".split(),
            "conda-forge": "kubelet kube-apiserver kube-controller-manager kube-scheduler kubectl "
                           "helm etcd coredns".split()}
# All nodes trust the certificate of PUBLIC and SECRET. SECRET needs a password.
PUBLIC, PRIVATE_CA, SECRET = "registry.test", "private-ca.test:5001", "secret.test:5002"
LOGIN = ("user", "sesame")
LOGIN_HASH = "$2b$04$K7MmALjKWW2AbymsWR8Wyu.Rs5gXw8HipCkmocYysZnsnfL/RhiKq"  # bcrypt
CONTENT = "var/lib/containerd/io.containerd.content.v1.content"

# Nothing asks for a lower OOM score, which a container's root may not set.
CONTAINERD = """version = 2
[plugins."io.containerd.internal.v1.opt"]
path = "/run/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.test/pause:1"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "{cni}"
conf_dir = "/var/lib/cni-settings"
[plugins."io.containerd.grpc.v1.cri".registry]
config_path = "/etc/containerd/certs.d"
[plugins."io.containerd.grpc.v1.cri".containerd]
discard_unpacked_layers = false
"""
# The same in the form of containerd 2.
CONTAINERD_3 = """version = 3
[plugins."io.containerd.internal.v1.opt"]
path = "/run/opt"
[plugins."io.containerd.cri.v1.runtime"]
restrict_oom_score_adj = true
cni = {{ bin_dirs = ["{cni}"], conf_dir = "/var/lib/cni-settings" }}
[plugins."io.containerd.cri.v1.images"]
pinned_images = {{ sandbox = "registry.test/pause:1" }}
discard_unpacked_layers = false
[plugins."io.containerd.cri.v1.images".registry]
config_path = "/etc/containerd/certs.d"
"""
COREFILE = """. {
    bind 10.61.0.1
    kubernetes cluster.local {
        kubeconfig admin.conf bed
    }
    cache 30
}
"""


def wait_for(condition, what, seconds=PATIENCE):
    return lab.wait_for(condition, what, seconds)


def address(node):
    return f"10.61.0.1{node.removeprefix('node')}"


def _own_cgroups():
    """This process's folder in each hierarchy that the kubelet uses."""
    rows = re.findall(r"^\d+:(.+?):/(.*)", pathlib.Path("/proc/self/cgroup").read_text(), re.M)
    paths = {name.removeprefix("name="): path for names, path in rows for name in names.split(",")}
    return sorted({(CGROUPS / name / paths[name]).resolve() for name in CONTROLLERS})


def _remove_cgroup(group):
    with contextlib.suppress(OSError):  # it is busy until its last process has ended
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
    return not group.exists()


class Bed:
    """The cluster. Machines are named control, registry and node1 to node9."""

    def __init__(self):
        self.is_kept = bool(os.environ.get("DHT_BED"))
        self.folder = pathlib.Path(os.environ.get("DHT_BED") or
                                   tempfile.mkdtemp(prefix="dht-kubernetes-", dir="/var/tmp"))
        self.children = {}
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.folder),
                    "KUBECONFIG": str(self.folder / "admin.conf"),
                    "SSL_CERT_FILE": str(self.folder / "public.crt")}

    # ---- Files ----

    def write(self, path, content):
        """Writes a text, or anything else as JSON, which is YAML too."""
        path = self.folder / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))

    def _certificate(self, name, hosts):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                        f"/CN={name}", "-addext", f"subjectAltName={hosts}", "-keyout",
                        f"{name}.key", "-out", f"{name}.crt"],
                       cwd=self.folder, check=True, capture_output=True)

    def _account(self, file, user, group):
        """Writes a kubeconfig, and returns the line for the API server's list of tokens."""
        token = secrets.token_hex(16)
        cluster = {"server": "https://10.61.0.1:6443",
                   "certificate-authority": str(self.folder / "public.crt")}
        self.write(f"{file}.conf", {
            "apiVersion": "v1", "kind": "Config", "current-context": "bed",
            "users": [{"name": "bed", "user": {"token": token}}],
            "clusters": [{"name": "bed", "cluster": cluster}],
            "contexts": [{"name": "bed", "context": {"cluster": "bed", "user": "bed"}}]})
        return f"{token},{user},{user},{group}\n"

    def _registry(self, name, certificate, **more):
        host, _, port = name.partition(":")
        self.write(f"{host}.yml", {
            "version": "0.1", "log": {"level": "error"}, **more,
            "storage": {"filesystem": {"rootdirectory": str(self.folder / host)}},
            "http": {"addr": f":{port or 443}",
                     "tls": {"certificate": f"{certificate}.crt", "key": f"{certificate}.key"}}})

    def _prepare(self):
        self.folder.mkdir(exist_ok=True)
        self.folder.chmod(0o700)
        self.write("cgroups", [str(own / f"{self.folder.name}.{os.getpid()}")
                               for own in _own_cgroups()])
        self._certificate("public", "IP:10.61.0.1,DNS:registry.test,DNS:secret.test")
        self._certificate("private", "DNS:private-ca.test")
        self.write("tokens", self._account("admin", "admin", "system:masters") + "".join(
            self._account(f"node{n}", f"system:node:node{n}", "system:nodes")
            for n in range(1, 10)))
        self.write("hosts", "127.0.0.1 localhost\n"
                            "10.61.0.2 registry.test private-ca.test secret.test\n")
        self.write("resolv.conf", "nameserver 10.61.0.1\n")
        self.write("Corefile", COREFILE)
        self.write("htpasswd", f"{LOGIN[0]}:{LOGIN_HASH}\n")
        self._registry(PUBLIC, "public")
        self._registry(PRIVATE_CA, "private")
        self._registry(SECRET, "public", auth={"htpasswd": {"realm": "bed", "path": "htpasswd"}})
        self.write("kubelet.yml", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "clusterDNS": ["10.61.0.1"], "clusterDomain": "cluster.local",
            "featureGates": {"ImageVolume": True},
            "failSwapOn": False, "failCgroupV1": False, "volumePluginDir": "/run/flex",
            "oomScoreAdj": int(pathlib.Path("/proc/self/oom_score_adj").read_text()),
            "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
            "evictionHard": {"nodefs.available": "100Mi"}, "imageGCHighThresholdPercent": 100,
            "authorization": {"mode": "AlwaysAllow"},
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}})

    def install_node(self, name):
        """Gives a node a new disk. Returns its folder /etc/containerd."""
        shutil.rmtree(self.folder / name, ignore_errors=True)
        (self.folder / name / "var/log").mkdir(parents=True)
        self.write(f"{name}/etc/containerd/config.toml", CONTAINERD.format(cni=CNI))
        self.write(f"{name}/var/lib/cni-settings/pods.conflist", {
            "cniVersion": "0.4.0", "name": "pods", "plugins": [{
                "type": "bridge", "isDefaultGateway": True,
                "ipam": {"type": "host-local", "dataDir": "/run/ipam",
                         "subnet": f"10.62.{name.removeprefix('node')}.0/24"}}]})
        return self.folder / name / "etc/containerd"

    def limit_disk(self, name, size):
        """Moves a new node's /var/lib to a disk of this many bytes."""
        subprocess.run(["mkfs.ext4", "-q", "-m0", "-d", "var/lib", "disk", f"{size // 1024}k"],
                       cwd=self.folder / name, check=True, capture_output=True)

    # ---- Machines ----

    def _cgroups(self):
        path = self.folder / "cgroups"
        return list(map(pathlib.Path, json.loads(path.read_text()))) if path.exists() else []

    def pid(self, machine):
        """The machine's process 1, or None if the machine is off."""
        with contextlib.suppress(OSError, IndexError):
            for pid in (self._cgroups()[0] / machine / "cgroup.procs").read_text().split():
                with contextlib.suppress(OSError):
                    status = pathlib.Path(f"/proc/{pid}/status").read_text()
                    if re.search(r"^NSpid:.*\t1$", status, re.M):
                        return pid
        return None

    def switch_on(self, machine):
        groups = [top / machine for top in self._cgroups()]
        for group in (*self._cgroups(), *groups):
            if not group.exists():
                group.mkdir()
                for file in ("cpuset.cpus", "cpuset.mems"):
                    if (group / file).exists():
                        (group / file).write_text((group.parent / file).read_text())
        with open(self.folder / f"{machine}.log", "ab") as log:
            self.children[machine] = subprocess.Popen(
                [HERE / "machine", machine, *groups], cwd=self.folder, env=self.env,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                preexec_fn=None if self.is_kept else debian.die_with_parent)
        wait_for(lambda: self.pid(machine), f"the start of {machine}")
        if machine != "control":
            self.run("control", "ip", "link", "delete", machine, check=False)
            # A machine keeps its hardware address, which its neighbours remember.
            mac = f"02:00:00:00:01:0{machine[-1] if machine.startswith('node') else 0}"
            subprocess.run(["nsenter", "-n", "-t", self.pid("control"), "ip", "link", "add",
                            machine, "master", "switch", "up", "type", "veth", "peer", "name",
                            "eth0", "address", mac, "netns", self.pid(machine)], check=True)

    def switch_off(self, machine):
        """Cuts the power. The disk stays."""
        if pid := self.pid(machine):
            if machine != "control":  # so that no connection is closed in an orderly way
                self.run("control", "ip", "link", "set", machine, "nomaster", check=False)
            os.kill(int(pid), signal.SIGKILL)
        if machine in self.children:
            self.children.pop(machine).wait(PATIENCE)
        for top in self._cgroups():
            wait_for(lambda top=top: _remove_cgroup(top / machine), f"the end of {machine}")

    def shut_down(self, node):
        """Does what systemd does: stops the kubelet, and gives the pods' programs a SIGTERM."""
        self.run(node, "sh", "-c", "kill $(pgrep -x kubelet) $(pgrep '^dht')")
        wait_for(lambda: self.run(node, "pgrep", "^dht", check=False).returncode,
                 f"the end of dht on {node}")
        self.switch_off(node)

    def command(self, machine, *words):
        return ["nsenter", "--all", "--target", self.pid(machine), *map(str, words)]

    def run(self, machine, *words, check=True, stdin=""):
        done = subprocess.run(self.command(machine, *words), env=self.env, input=stdin, text=True,
                              errors="replace", capture_output=True, timeout=2 * PATIENCE)
        if check and done.returncode:
            raise AssertionError(f"{' '.join(map(str, words))}: {done.stdout}{done.stderr}")
        return done

    def kubectl(self, *words, **more):
        return self.run("control", "kubectl", *words, **more)

    def up(self):
        """Starts the control plane and the registries, unless they run."""
        if self.pid("control"):
            return
        self._prepare()
        self.switch_on("control")
        wait_for(lambda: self.kubectl("get", "serviceaccount", "default",
                                      check=False).returncode == 0, "the control plane")
        self.switch_on("registry")

    def down(self):
        for machine in (*(f"node{n}" for n in range(1, 10)), "registry", "control"):
            self.switch_off(machine)
        for top in self._cgroups():
            _remove_cgroup(top)
        if (self.folder / "cgroups").exists():
            shutil.rmtree(self.folder)


def why_not():
    """Why no cluster can run here, in one line. None when one can."""
    if os.geteuid() != 0:
        return "only root can run Kubernetes"
    for source, programs in PROGRAMS.items():
        if missing := [name for name in programs if not shutil.which(name)]:
            return f"these programs from {source} are not in PATH: {' '.join(missing)}"
    if not (CNI / "bridge").exists():
        return "containernetworking-plugins is not installed"
    if not all(os.access(CGROUPS / name / "tasks", os.W_OK) for name in CONTROLLERS):
        return "the test cluster needs writable cgroups of version 1"
    if subprocess.run(["unshare", "-mpnuiCf", "true"], capture_output=True).returncode:
        return "this machine does not let root make namespaces"
    return None


def skip_unless_possible():
    if reason := why_not():
        print(f"SKIP: {reason}")
        sys.exit(77)


def main():
    if sys.argv[1:] == ["possible"]:
        skip_unless_possible()
        return
    if len(sys.argv) < 2 or not os.environ.get("DHT_BED"):
        sys.exit(__doc__)
    bed = Bed()
    if sys.argv[1] == "down":
        bed.down()
    elif not bed.pid(sys.argv[1]):
        sys.exit(f"{sys.argv[1]} is not running in {bed.folder}")
    else:
        os.execvpe("nsenter", bed.command(*sys.argv[1:]), bed.env)


if __name__ == "__main__":
    main()
