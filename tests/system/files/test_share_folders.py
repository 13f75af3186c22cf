# SPDX-License-Identifier: BSD-2-Clause
"""dht share on real mounts: images that are replaced, and a network folder that hangs. Also
the names by which it may be asked.

bindfs stands for NFS: inotify is silent behind it, and it stops answering when it is stopped.
"""
import hashlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess

import lab
import mounts
import sharing
from sharing import ADDRESS, NETWORK, PLACE


def run(*words, **more):
    return subprocess.run(list(map(str, words)), check=True, text=True, stdout=subprocess.PIPE,
                          timeout=lab.PATIENCE, **more).stdout.strip()


def setUpModule():
    """The mounts and the host name of these tests end with this process."""
    mounts.own_mounts(also=mounts.NEWUTS)


class Mounts(sharing.ShareTest):
    def need(self, program, device):
        if not shutil.which(program) or not os.path.exists(device):
            self.skipTest(f"no {program}, or no {device}")

    def unmount_at_the_end(self, place):
        self.addCleanup(subprocess.run, ["umount", "-l", place], stderr=subprocess.DEVNULL)

    def is_announced(self, text):
        (self.home / "asked").write_text(text)
        return self.providers(self.home / "asked") == [PLACE]

    def served_as(self, text):
        """What is served under the hash of this text, or None."""
        answer = self.get(f"/sha256/{hashlib.sha256(text.encode()).hexdigest()}?hop=1")
        head, _, body = answer.decode().partition("\r\n\r\n")
        return body if head.split()[1] == "200" else None

    def image(self, text):
        """As a reproducible build makes it: all versions have the same numbers and times."""
        source, image = self.home / "source", self.home / "image"
        source.mkdir(exist_ok=True)
        (source / "weights").write_text(text)
        run("mksquashfs", source, image, "-noappend", env={**os.environ, "SOURCE_DATE_EPOCH": "0"})
        return image

    def test_an_image_is_replaced(self):
        """Below a shared folder and on the same device, with and without a restart."""
        self.need("mksquashfs", "/dev/loop-control")
        self.serve()
        place = self.folder / "image"
        place.mkdir()
        shutil.copy(self.image("version 1"), self.home / "disk")
        device = run("losetup", "--find", "--show", self.home / "disk")
        self.addCleanup(run, "losetup", "--detach", device)
        self.unmount_at_the_end(place)

        def replace(text):
            lab.wait_for(lambda: subprocess.run(["umount", place], stderr=subprocess.DEVNULL,
                                                check=False).returncode == 0, "it is unmounted")
            run("dd", f"if={self.image(text)}", f"of={device}", "conv=fsync", "status=none")
            run("mount", "-r", device, place)

        run("mount", "-r", device, place)
        sharer = self.share("--to", NETWORK, self.folder)
        sharer.says("sharing 3 files")
        self.assertEqual(sharer.stop()[0], 0)
        replace("version 2")
        self.share("--to", NETWORK, self.folder).says("sharing 3 files")
        self.assertIsNone(self.served_as("version 1"))
        self.assertEqual(self.served_as("version 2"), "version 2")
        replace("version 3")
        lab.wait_for(lambda: self.is_announced("version 3"), "the new image is announced")
        self.assertIsNone(self.served_as("version 2"))

    def mount_network_folder(self):
        """Returns the folder on the other side, and the process that serves it."""
        self.need("bindfs", "/dev/fuse")
        far, place = self.home / "far", self.folder / "nas"
        far.mkdir()
        place.mkdir()
        (far / "first").write_text("far away")
        server = subprocess.Popen(["bindfs", "-f", far, place], stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.unmount_at_the_end(place)
        lab.wait_for((place / "first").exists, "it is mounted")
        return far, server

    def hang(self, server, reader):
        """Stops the mount's server between two requests, while the reader has no file open there.
        Linux would otherwise keep even a killed reader waiting."""
        def stop(process):
            lab.suspend(process)
            self.assertIsNone(process.poll())

        def stop_if_unused():
            stop(reader)
            is_used = any(str(fd.readlink()).startswith(f"{self.folder}/nas/")
                          for fd in pathlib.Path(f"/proc/{reader.pid}/fd").iterdir())
            if not is_used:
                stop(server)
            reader.send_signal(signal.SIGCONT)
            return not is_used
        lab.wait_for(stop_if_unused, "no file of the mount is open")

    def status_socket(self):
        """Returns a function that gives the last status that systemd would show."""
        notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(notify.close)
        notify.bind(str(self.home / "notify"))
        notify.setblocking(False)
        lines = [""]

        def status():
            try:
                while True:
                    lines.extend(line for line in notify.recv(4096).decode().splitlines()
                                 if line.startswith("STATUS="))
            except BlockingIOError:
                return lines[-1]
        return status

    def test_only_links_that_may_lead_outside_are_reported(self):
        """A release has the other links, and their targets are shared. Those that are there at the
        start, and those that come later, are found in different ways."""
        def add_links(folder):
            (folder / "sub").mkdir(exist_ok=True)
            for name, target in (("near", "one"), ("sub/up", "../one"), ("sub/folder", ".."),
                                 ("dangling", "./nothing"), ("sub/out", "../../../../one")):
                (folder / f"{name}-{len(outward)}").symlink_to(target)
            outward.append(f"sub/out-{len(outward)}: left out")

        far, _ = self.mount_network_folder()
        self.serve()
        status, outward = self.status_socket(), []
        for folder in self.folder, far:
            add_links(folder)
        sharer = self.share("--to", NETWORK, self.folder, NOTIFY_SOCKET=str(self.home / "notify"))
        sharer.says("sharing ")
        for folder in self.folder, self.folder / "nas":
            add_links(folder)
        lab.wait_for(lambda: status().endswith("; left out: 4 symbolic links"), "the status")
        for line in outward:
            lab.wait_for(lambda line=line: status() and line in sharer.says(""), line)
        self.assertEqual(sharer.stop()[2].count("left out"), len(outward))

    def test_a_network_folder_changes_and_hangs(self):
        far, server = self.mount_network_folder()
        self.serve()
        status = self.status_socket()
        (self.folder / "link").symlink_to("../one")
        sharer = self.share("--to", NETWORK, self.folder, NOTIFY_SOCKET=str(self.home / "notify"))
        sharer.says("link: left out: symbolic links are not followed")
        lab.wait_for(lambda: status().endswith("; left out: 1 symbolic link"), "the status")
        (far / "second").write_text("from the other side")
        lab.wait_for(lambda: status() and self.is_announced("from the other side"), "it is seen")

        self.hang(server, sharer.process)
        with self.space.socket(socket.AF_INET, socket.SOCK_STREAM) as stuck:
            stuck.connect(("127.0.0.1", 8480))
            digest = hashlib.sha256(b"far away").hexdigest()
            stuck.sendall(f"GET /sha256/{digest}?hop=1 HTTP/1.0\r\n\r\n".encode())
        # Another one starts only now, and is given the mount itself.
        late = self.share("--listen", f"{ADDRESS}:8481", self.folder / "nas", self.folder / "one")
        lab.wait_for(lambda: "2 or more on 1 mount that does not answer" in status(), "the status")
        sharer.says("/nas: the mount does not answer")
        lab.wait_for(lambda: not self.is_announced("far away"), "its files are withdrawn")
        self.assertIsNone(self.served_as("far away"))
        (self.folder / "three").write_text("three")
        lab.wait_for(lambda: self.is_announced("three"), "the healthy folder is followed")
        self.assertEqual(self.served_as("three"), "three")
        late.says("sharing 1 file")
        self.assertEqual((sharer.stop()[0], late.stop()[0]), (0, 0))
        self.assertFalse(self.is_announced("three"))


class Names(sharing.ShareTest):
    def test_another_sites_name_is_refused(self):
        """At the address for other machines, too."""
        socket.sethostname("node7")
        for name, text in (
                ("resolv.conf", "nameserver 127.0.0.1\nsearch a.example b.example.\n"),
                ("hosts", f"127.0.1.1 node7.full.example node7\n{ADDRESS} node7.back.example\n")):
            (self.home / name).write_text(text)
            run("mount", "--bind", self.home / name, f"/etc/{name}")
            self.addCleanup(run, "umount", f"/etc/{name}")
        conf = self.home / "share.conf"
        conf.write_text('share: { names = ( "files.example.org" ); };\n')
        self.share("--config", conf, "--to", NETWORK, self.folder).says("serving at")
        for host, status in (("other.example:8480", 403), ("files.example.org.evil.example", 403),
                             ("Files.example.org:8480", 200), ("node7.B.example.", 200),
                             ("node7.full.example:8480", 200), ("node7.back.example", 200),
                             ("node7.evil.example", 403), ("node7.a.example.evil.example", 403),
                             ("node8.a.example", 403), ("node77.a.example", 403),
                             ("node8", 200), ("node7.internal", 200), (PLACE, 200)):
            with self.subTest(host), self.space.socket(socket.AF_INET, socket.SOCK_STREAM) as one:
                one.connect((ADDRESS, 8480))
                one.sendall(f"GET /v2/ HTTP/1.0\r\nHost: {host}\r\n\r\n".encode())
                with one.makefile("rb") as answer:
                    self.assertEqual(int(answer.readline().split()[1]), status)


if __name__ == "__main__":
    lab.main()
