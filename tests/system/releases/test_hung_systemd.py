# SPDX-License-Identifier: BSD-2-Clause
"""systemd, which this test plays, stops reading its notifications, and its queue is full."""
import contextlib
import hashlib
import socket

import lab
from channels import ChannelsTest, Node


class HungSystemd(ChannelsTest):
    def setUp(self):
        super().setUp()
        self.systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.systemd.close)
        self.systemd.bind(str(self.folder / "notify"))
        self.systemd.settimeout(lab.PATIENCE)
        self.variables = {"NOTIFY_SOCKET": self.systemd.getsockname()}

    def read_until(self, start):
        while not self.systemd.recv(4096).decode().startswith(start):
            continue

    def hang(self):
        """Each sender has a limit of its own, so it takes many to fill the queue."""
        with contextlib.suppress(BlockingIOError):
            while True:
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
                    other.sendto(b"x", socket.MSG_DONTWAIT, self.systemd.getsockname())

    def test_a_follower_installs_releases(self):
        self.origin.publish(files=self.release(1))
        node = Node(self).follow(env=self.variables)
        self.read_until("STATUS=at release 1")
        self.hang()
        for number in 2, 3:
            self.origin.publish(files=self.release(number))
            node.reaches(number)
        self.read_until("STATUS=at release 3")

    def test_dht_share_announces_new_files(self):
        node = Node(self, serves=False)
        node.variables.update(self.variables)
        node.serve()
        self.read_until("READY=1")
        self.hang()
        for name in "abc":
            data = self.data + name.encode()
            (node.shared / name).write_bytes(data)
            lab.wait_for(lambda data=data: self.announced(hashlib.sha256(data).hexdigest()), name)
        self.read_until("STATUS=sharing 3 files")

    def test_dhtd_answers_at_its_control_socket(self):
        server = lab.Server({}, env={**self.variables, "WATCHDOG_USEC": "1000000"}, wait=False)
        self.addCleanup(server.end)
        self.read_until("READY=1")
        self.hang()
        for command in "reload", "status", "reload", "status":
            run = lab.dhtctl("-s", server.folder / "control", command)
            self.assertEqual(run.returncode, 0, run.stderr)
        self.read_until("WATCHDOG=1")


if __name__ == "__main__":
    lab.main()
