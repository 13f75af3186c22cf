# SPDX-License-Identifier: BSD-2-Clause
"""dht share, dht follow and dht mirror add --keep go on while nobody reads what they print."""
import contextlib
import os
import re
import signal
import socket
import subprocess

import lab
from channels import ChannelsTest, Node
from machines import NEAR

LOST = re.compile(r"(?m)^dht: (\d+) log lines? lost: the log's reader was too slow$")


class Log:
    """A pipe, or a socket as the journal gives it, which is full from the start."""

    def __init__(self, test, is_socket=False, is_full=True):
        self.reader, self.writer = (
            [one.detach() for one in socket.socketpair()] if is_socket else os.pipe())
        self.text = ""
        for fd in (self.reader, self.writer):
            test.addCleanup(os.close, fd)
            os.set_blocking(fd, False)
        with contextlib.suppress(BlockingIOError):
            while is_full:
                os.write(self.writer, b"\n" * 4096)
        os.set_blocking(self.writer, True)

    def read(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.text += os.read(self.reader, 1 << 16).decode()
        return self.text

    def says(self, pattern):
        return lab.wait_for(lambda: re.search(pattern, self.read()), str(pattern))


class Unread(ChannelsTest):
    def start(self, node, log, *arguments, **env):
        process = subprocess.Popen([lab.DHT, "-S", self.server.address, *map(str, arguments)],
                                   stdin=subprocess.DEVNULL, stdout=log.writer, stderr=log.writer,
                                   env=lab.clean_environment(HOME=str(node.shared.parent), **env),
                                   cwd=node.shared, preexec_fn=lab.die_with_parent)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def follow(self, log, command, serves=True):
        node = Node(self, serves=serves)
        return self.start(node, log, "follow", self.channel, node.folder, "--neighbours", NEAR,
                          "--run", command)

    def test_dht_share_announces(self):
        for is_socket in (False, True):
            node, log = Node(self, serves=False), Log(self, is_socket)
            sharer = self.start(node, log, "share", "--to", NEAR, "--listen", node.at, node.shared)
            for number in range(2):
                path = node.shared / str(number)
                path.write_text(f"{is_socket} {number}")
                lab.wait_for(lambda path=path: lab.dht("-S", self.server.address, "get", "--file",
                                                       path).returncode == 0, "an announcement")
            log.says(LOST)
            log.says(r"(?m)^sharing \d files?$")
            self.assertNotIn("serving at", log.text)
            sharer.terminate()
            self.assertEqual(sharer.wait(lab.PATIENCE), 0)

    def test_a_follower_switches_and_its_command_ends(self):
        log = Log(self)
        follower = self.follow(log, "seq 100000")
        for version in (1, 2):
            self.origin.publish(*self.WAIT, "--expect", "1", files={"version": b"%d" % version})
        self.assertGreaterEqual(int(log.says(LOST)[1]), 200000)
        log.says(r"is release 1\n.*is release 2\n")
        self.assertIsNone(follower.poll())

    def test_a_follower_starts_although_it_has_a_warning(self):
        self.origin.publish(files={"version": b"1"})
        self.follow(Log(self), f"touch {self.folder}/ran", serves=False)
        lab.wait_for((self.folder / "ran").exists, "its command")

    def test_a_follower_stops_with_output_that_nobody_takes(self):
        follower = self.follow(Log(self), "true")
        self.origin.publish(*self.WAIT, "--expect", "1", files={"version": b"1"})
        follower.terminate()
        self.assertEqual(follower.wait(lab.PATIENCE), 0)

    def test_a_reader_that_keeps_reading_gets_all_output_of_the_command(self):
        """It prints many times what the pipe holds."""
        log = Log(self, is_full=False)
        self.origin.publish(files={"version": b"1"})
        self.follow(log, "seq 100000")
        log.says(r"(?m)^100000$")
        self.assertEqual(re.findall(r"(?m)^\d+$", log.text), list(map(str, range(1, 100001))))

    def test_the_mirror_is_added_and_removed(self):
        folder = self.folder / "certs.d"
        keeper = self.start(self.origin, Log(self), "mirror", "add", "--keep", "--dir", folder,
                            "--containerd-config", self.folder / "missing",
                            STATE_DIRECTORY=str(self.folder))
        lab.wait_for((folder / "_default/hosts.toml").exists, "the mirror")
        keeper.send_signal(signal.SIGTERM)
        self.assertEqual(keeper.wait(lab.PATIENCE), 0)
        self.assertFalse(folder.exists())


if __name__ == "__main__":
    lab.main()
