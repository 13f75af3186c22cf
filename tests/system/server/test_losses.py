# SPDX-License-Identifier: BSD-2-Clause
"""Datagrams that the kernel drops before the server: it must count only those that were lost to a
full buffer."""
import signal
import socket
import struct
import time

import lab
import raw


def with_checksums(source, server, data):
    """Two UDP datagrams for the server: with a wrong checksum, and with the right one."""
    head = struct.pack(">HHH", source.getsockname()[1], lab.PORT, 8 + len(data))
    packet = (socket.inet_aton(source.getsockname()[0]) + socket.inet_aton(server) +
              struct.pack(">HH", socket.IPPROTO_UDP, 8 + len(data)) + head + b"\0\0" + data +
              b"\0" * (len(data) % 2))
    total = sum(struct.unpack(f">{len(packet) // 2}H", packet))
    while total >> 16:
        total = (total & 0xffff) + (total >> 16)
    right = ~total & 0xffff or 0xffff
    return [head + struct.pack(">H", one) + data for one in (right ^ 0x0101 or 1, right)]


class Losses(lab.CtlTest):
    def overflows(self):
        return self.server.stats()["events"]["receiveOverflows"]

    def test_a_wrong_checksum(self):
        client = self.client()
        # The kernel checks a short datagram before it knows its socket, and then counts it nowhere.
        ping = raw.ping(raw.txid(), raw.option(raw.PADDING, b"\0" * 200))
        wrong, right = with_checksums(client.socket, self.server.address, ping)
        try:
            sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
        except PermissionError:
            self.skipTest("only root sends a wrong checksum")
        with sender:
            sender.bind((client.socket.getsockname()[0], 0))
            sender.sendto(right, (self.server.address, 0))
            self.assertEqual(client.receive()[0], raw.PONG, "but for the checksum it is good")
            before = self.overflows()
            for _ in range(5):
                sender.sendto(wrong, (self.server.address, 0))
        self.assertEqual(client.answers(), [], "they are dropped")
        time.sleep(1.2)  # the server reads the kernel's counters each half second, and tells nobody
        self.assertEqual(self.overflows(), before)
        self.assertEqual(self.ctl("status").returncode, 0, "healthy")

    def test_a_full_buffer(self):
        self.server = self.other_server()
        client, before = self.client(), self.overflows()
        lab.suspend(self.server.process)
        for _ in range(40000):
            client.send(raw.get(b"\1" * 64))
        self.server.process.send_signal(signal.SIGCONT)
        lab.wait_for(lambda: self.overflows() > before + 1000, "they are counted")
        self.assertIn("receive buffer overflows", self.ctl("status").stdout)


if __name__ == "__main__":
    lab.main()
