# SPDX-License-Identifier: BSD-2-Clause
"""dhtd in a container: only the image's root, in namespaces of its own, as process 1 and as a user
without privileges. container/root makes that root from this build's programs."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import lab

USER = 8470
ADDRESS = 'listen: { address = "192.0.2.11"; };\n'
MIB = 1 << 20
MAXIMUM = 48 * MIB  # of the image
NAMESPACES = ("unshare", "--mount", "--pid", "--net", "--ipc", "--uts", "--fork", "--kill-child")

# Starts dhtd as a container's runtime does. $1 the image's root, $2 a folder of the host, $3
# commands for more mounts, $4 the user, then dhtd's arguments.
START = """
set -e
image=$1 host=$2 more=$3 user=$4
shift 4
mount --bind "$image" "$image"
ip link set lo up
ip link add eth0 type veth peer name others
ip link set others up
ip address add 192.0.2.11/24 dev eth0
ip link set eth0 up
mount -t proc proc "$image/proc"
mount --bind /dev "$image/dev"
mount --bind "$host/state" "$image/var/lib/dht"
mount --bind "$host/run" "$image/run/dht"
mount --bind "$host/conf.d" "$image/etc/dht/dht.conf.d"
mount -o remount,bind,ro "$image/etc/dht/dht.conf.d"
eval "$more"
mount -o remount,bind,ro "$image"
exec chroot --userspec="$user:$user" "$image" /usr/bin/dhtd -c /etc/dht/dht.conf "$@"
"""


class Container:
    """One running container. conf: the text in its dht.conf.d; more: a line of shell to run before
    the start; arguments: dhtd's."""

    def __init__(self, image, conf="", more="", prepare=None, arguments=()):
        self.host = pathlib.Path(tempfile.mkdtemp(prefix="dht-container-"))
        for name in ("state", "run", "conf.d"):
            (self.host / name).mkdir()
            os.chown(self.host / name, USER, USER)
        (self.host / "conf.d/10-test.conf").write_text(conf if arguments else ADDRESS + conf)
        if prepare:
            prepare(self.host)
        self.log = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [*NAMESPACES, "sh", "-c", START, "start", str(image), str(self.host), more, str(USER),
             *arguments],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)
        try:
            lab.wait_for(lambda: "ready" in self.said(), "the container")
            self.pid = int(self.children(self.process.pid)[0])
        except AssertionError:
            text = self.said()
            self.end()
            raise AssertionError(text) from None

    def said(self):
        """Its log. Fails when the container has ended."""
        assert self.process.poll() is None or self.log.closed, self.read_log()
        return self.read_log()

    def read_log(self):
        return os.pread(self.log.fileno(), MIB, 0).decode()

    @staticmethod
    def children(pid):
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()

    def command(self, *words):
        """The command line that runs one of the image's programs, as 'docker exec' does."""
        return ["nsenter", "-t", str(self.pid), "-m", "-p", "-n", "-i", "--root", "--wd", "-S",
                str(USER), "-G", str(USER), *words]

    def run(self, *words):
        return subprocess.run(
            self.command(*words),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            timeout=lab.PATIENCE, env={"HOME": "/root", "USER": "root"})

    def status(self):
        """(dhtctl's exit status, its answer)."""
        run = self.run("/usr/bin/dhtctl", "-o", "json", "status")
        return run.returncode, json.loads(run.stdout)

    def stop(self):
        os.kill(self.pid, signal.SIGTERM)
        return self.process.wait(lab.PATIENCE)

    def end(self):
        if self.process.poll() is None:
            # --kill-child does not reach a process that has changed its user.
            for pid in self.children(self.process.pid):
                os.kill(int(pid), signal.SIGKILL)
            self.process.wait(lab.PATIENCE)
        self.log.close()
        shutil.rmtree(self.host)


class ContainerTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if "DHT_IMAGE_ROOT" in os.environ:  # from tests/boot/test_image.py
            cls.image = pathlib.Path(os.environ["DHT_IMAGE_ROOT"])
            return
        cls.image = pathlib.Path(tempfile.mkdtemp(prefix="dht-image-"))
        cls.addClassCleanup(shutil.rmtree, cls.image)
        cls.image.chmod(0o755)
        # The folder is that of Containerfile, where the libraries have a relative path.
        subprocess.run([lab.TOP / "container/root", cls.image, lab.DHTD, lab.DHTCTL,
                        lab.DHT, lab.DHT.with_name("dht-share"), shutil.which("chown")],
                       check=True, timeout=lab.PATIENCE, cwd=lab.BUILD,
                       env={**os.environ, "LD_LIBRARY_PATH": ".libs"})

    def start(self, *arguments, **more):
        container = Container(self.image, *arguments, **more)
        self.addCleanup(container.end)
        return container

    def test_the_image_is_small_and_has_no_shell(self):
        files = [path for path in self.image.rglob("*") if path.is_file()]
        self.assertLess(sum(path.stat().st_size for path in files), MAXIMUM)
        self.assertEqual({path.name for path in files if path.parent.name in ("bin", "sbin")},
                         {"chown", "dht", "dht-share", "dhtctl", "dhtd"})

    def test_it_has_the_licences_and_versions(self):
        folder = self.image / "usr/share/doc/dht/licences"
        rows = [row.split() for row in (folder / "VERSIONS").read_text().splitlines()]
        packages = [row[0] for row in rows if row[0] != "#"]
        for package in packages:
            self.assertRegex((folder / package).read_text(), "(?i)copyright")
        # A program, the C library, one of ours, and one that only libcurl needs.
        for name in ("coreutils", "libc6", "libsodium", "libnghttp2"):
            self.assertTrue(any(package.startswith(name) for package in packages), name)
        self.assertTrue((folder / "common-licenses/LGPL-2.1").is_file())
        self.assertTrue((folder.parent / "COPYING").is_file())

    def test_it_serves_as_process_1(self):
        container = self.start()
        self.assertEqual(container.run("/usr/bin/dhtctl", "wait", "-t", "2m").returncode, 0)
        self.assertEqual(container.status()[0], 0)
        put = container.run("/usr/bin/dht", "put", "deadbeef", "--ip", "192.0.2.7")
        self.assertEqual(put.returncode, 0, put.stderr)
        self.assertIn("192.0.2.7", container.run("/usr/bin/dht", "get", "deadbeef").stdout)
        # An orphan becomes dhtd's child. When it ends, it must not stay a zombie.
        # This one ends when its input is closed, at the end of the with block.
        with subprocess.Popen(["nsenter", "-t", str(container.pid), "-p", "sh", "-c",
                               "exec 3<&0; cat <&3 &"], stdin=subprocess.PIPE) as parent:
            self.assertEqual(parent.wait(lab.PATIENCE), 0)
            self.assertEqual(len(container.children(container.pid)), 1)
        lab.wait_for(lambda: not container.children(container.pid), "the orphan's end")
        self.assertEqual(container.stop(), 0)

    def test_it_shares(self):
        container = self.start(prepare=lambda host: (host / "conf.d/file").write_text("shared"))
        with subprocess.Popen(container.command("/usr/bin/dht", "share", "/etc/dht/dht.conf.d"),
                              stdout=subprocess.PIPE, text=True, env={}) as sharer:
            try:
                self.assertEqual(sharer.stdout.readline(), "sharing 2 files\n")
            finally:
                container.stop()  # which ends all its processes

    def test_secrets_as_they_are_mounted(self):
        key = "01" * 32

        def prepare(host):
            (host / "secrets").mkdir()
            for name, text, mode in (("key", key, 0o444), ("password", "sesame", 0o644)):
                (host / "secrets" / name).write_text(f"{text}\n")
                (host / "secrets" / name).chmod(mode)

        conf = ('cluster: { key_file = "/run/secrets/key"; };\n'
                'password_file = "/run/secrets/password";\n')
        mount = ('mkdir -p "$image/run/secrets"; mount --bind "$host/secrets" "$image/run/secrets";'
                 'mount -o remount,bind,ro "$image/run/secrets"')
        container = self.start(conf, mount, prepare)
        for name, mode in (("key", "0444"), ("password", "0644")):
            self.assertRegex(container.said(), f"/run/secrets/{name} has mode {mode}: everybody")
        self.assertEqual(len(json.loads(container.run(
            "/usr/bin/dhtctl", "-o", "json", "keys").stdout)["keys"]), 1)
        done = container.run("/usr/bin/dht", "exit", "--password-file", "/run/secrets/password")
        self.assertRegex(done.stderr, "warning: others can read /run/secrets/password")
        self.assertEqual(container.process.wait(lab.PATIENCE), 0)

    def test_a_volume_of_somebody_elses_is_said(self):
        container = self.start(prepare=lambda host: os.chown(host / "state", 0, 0))
        status, said = container.status()
        self.assertEqual((status, said["health"]), (8, "degraded"))
        self.assertTrue(any(re.search("/var/lib/dht.*Permission denied", reason)
                            for reason in said["reasons"]), said["reasons"])
        os.chown(container.host / "state", USER, USER)
        lab.wait_for(lambda: container.status()[0] == 0, "the storage to mend itself")

    def test_a_folder_that_is_open_to_all_has_a_socket(self):
        def prepare(host):
            os.chown(host / "run", 0, 0)
            (host / "run").chmod(0o777)

        container = self.start(prepare=prepare)
        self.assertEqual(container.status()[0], 0)
        self.assertIn("others can write to the folder /run/dht", container.said())

    def test_a_root_that_is_read_only(self):
        """It is in all of these tests. What the manual says to add, as docker and podman mount it,
        is enough for the health check."""
        mount = 'umount "$image/run/dht"; mount -t tmpfs -o mode=1777 tmpfs "$image/run/dht"'
        container = self.start(more=mount)
        self.assertEqual(container.run("/usr/bin/dhtctl", "wait", "-t", "2m").returncode, 0)

    def test_the_daemon_set_starts(self):
        text = (lab.TOP / "container/daemonset.yaml").read_text()
        arguments = [word.replace("$(POD_IP)", "192.0.2.11")
                     for word in re.findall(r"- (--set=\S+)", text)]
        self.assertEqual(len(arguments), 4)
        check = re.search(r"livenessProbe: .*command: \[(.*?)\]", text).group(1).split(", ")

        def prepare(host):
            (host / "secrets").mkdir()
            (host / "secrets/cluster.key").write_text("01" * 32 + "\n")
            (host / "secrets/cluster.key").chmod(0o644)

        mount = ('mkdir -p "$image/run/secrets/dht"; '
                 'mount -o bind "$host/secrets" "$image/run/secrets/dht"; '
                 'mount -o remount,bind,ro "$image/run/secrets/dht"')
        container = self.start("", mount, prepare, arguments)
        self.assertEqual(container.run(f"/usr/bin/{check[0]}", *check[1:]).returncode, 0)


def why_not():
    """Why no container can run here; None when one can."""
    if os.geteuid() != 0:
        return "only root can make a container"
    if b"libasan" in subprocess.run(["ldd", str(lab.DHTD)], stdout=subprocess.PIPE).stdout:
        return "a sanitizer's libraries are no part of an image"
    run = subprocess.run([*NAMESPACES, "ip", "link", "add", "eth0", "type", "veth"],
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return f"no namespaces: {run.stdout.strip()}" if run.returncode else None


if __name__ == "__main__":
    lab.main(why_not=why_not())
