# SPDX-License-Identifier: BSD-2-Clause
"""A BitTorrent client's side of the UDP tracker protocol (BEP 15)."""
import collections
import socket
import struct

import lab
import raw

PORT = 6969
MAGIC = 0x41727101980
CONNECT, ANNOUNCE, SCRAPE, ERROR = range(4)
NONE, COMPLETED, STARTED, STOPPED = range(4)

Found = collections.namedtuple("Found", "interval leechers seeders peers")
Counts = collections.namedtuple("Counts", "seeders completed leechers")


class Refused(Exception):
    """The tracker has answered with an error."""


def announce_body(info_hash, port, event=NONE, left=0, want=-1, ip=0, uploaded=0):
    return info_hash + b"-XX0001-" + bytes(12) + struct.pack(
        ">QQQIIIiH", 0, left, uploaded, event, ip, 0xcafef00d, want, port)


class Tracker(lab.Client):
    """One client. peer_port: where it says that it takes connections."""

    def __init__(self, server, source=None, peer_port=6881, port=PORT):
        super().__init__(server, port, source)
        self.peer_port, self.id, self.v6 = peer_port, None, ":" in server

    def call(self, action, body=b"", connection=None):
        """Gives what stands behind the head of the answer. connection: another id than its own."""
        transaction = raw.txid()[4:]
        head = connection if connection is not None else self.id or self.connect()
        answer = self.ask(head + struct.pack(">I", action) + transaction + body)
        kind = struct.unpack(">I", answer[:4])[0]
        if answer[4:8] != transaction:
            raise AssertionError(f"another transaction: {answer.hex()}")
        if kind == ERROR:
            raise Refused(answer[8:].decode())
        if kind != action:
            raise AssertionError(f"answer {kind} to {action}")
        return answer[8:]

    def connect(self):
        self.id = self.call(CONNECT, connection=struct.pack(">Q", MAGIC))
        if len(self.id) != 8:
            raise AssertionError(f"{len(self.id)} bytes of connection id")
        return self.id

    def answers(self, *datagrams, padding=0):
        """As lab.Client does; the answer to a CONNECT comes last."""
        for datagram in datagrams:
            self.send(datagram)
        end = raw.txid()[4:]
        self.send(struct.pack(">QI", MAGIC, CONNECT) + end)
        found = []
        while True:
            answer = self.receive()
            assert answer is not None, f"no answer after {[d[:40].hex() for d in datagrams[:3]]}"
            if answer[:8] == bytes(4) + end:
                return found
            found.append(answer)

    def announce(self, info_hash, event=NONE, left=0, want=-1, port=None, ip=0, options=b"",
                 connection=None):
        body = announce_body(info_hash, self.peer_port if port is None else port, event, left, want,
                             ip)
        return self.found(self.call(ANNOUNCE, body + options, connection))

    def announce_all(self, bodies):
        """Sends many announces, some at a time. Gives a Found or a Refused for each."""
        head = (self.id or self.connect()) + struct.pack(">I", ANNOUNCE)
        answers = self.ask_all(head + raw.txid()[4:] + body for body in bodies)
        return [Refused(a[8:].decode()) if a[3] == ERROR else self.found(a[8:]) for a in answers]

    def found(self, answer):
        size = 18 if self.v6 else 6
        if (len(answer) - 12) % size:
            raise AssertionError(f"{len(answer)} bytes")
        peers = [answer[i:i + size] for i in range(12, len(answer), size)]
        return Found(*struct.unpack(">III", answer[:12]), sorted(
            (socket.inet_ntop(self.socket.family, p[:-2]), p[-2] << 8 | p[-1]) for p in peers))

    def scrape(self, *hashes):
        answer = self.call(SCRAPE, b"".join(hashes))
        return [Counts(*struct.unpack(">III", answer[i:i + 12]))
                for i in range(0, len(answer), 12)]
