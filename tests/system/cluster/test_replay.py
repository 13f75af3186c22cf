# SPDX-License-Identifier: BSD-2-Clause
"""The datagrams between servers with a key are recorded and sent again, with their old sender
addresses. They must change nothing, before and after a restart of their sender and of their
receiver.

Needs root, to record and to send with false addresses. It runs in a network namespace of its own,
where it sees no datagram of another test.
"""
import collections
import socket
import struct
import sys
import threading

import fleet
import lab
import nemesis
import raw

PORTS = {8469, 8471}
ETH_P_IP, PACKET_HOST = 0x0800, 0
AT_ONCE = 100
NO_NETWORK = None
QUORUM_OF_TWO = {"cluster": {"replicas": 2, "write_quorum": 2}}


class Recorder(threading.Thread):
    """Records all datagrams on loopback between these addresses, to or from a peer or keep-alive
    port, beginning with the IP header."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.addresses = {socket.inet_aton(a) for a in addresses}
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        self.socket.bind(("lo", ETH_P_IP))
        self.socket.settimeout(0.05)
        self.got, self.stopping = [], threading.Event()

    def run(self):
        while not self.stopping.is_set():
            try:
                packet, source = self.socket.recvfrom(65536)
            except TimeoutError:
                continue
            udp = 4 * (packet[0] & 15)
            if (source[2] == PACKET_HOST and packet[9] == socket.IPPROTO_UDP and
                    packet[12:16] in self.addresses and packet[16:20] in self.addresses and
                    set(struct.unpack_from(">HH", packet, udp)) & PORTS):
                self.got.append(packet[:udp + 6] + b"\0\0" + packet[udp + 8:])  # without a checksum
        self.socket.close()

    def stop(self):
        self.stopping.set()
        self.join(lab.PATIENCE)
        return self.got


def recorded_to(packets, server):
    """The datagrams to ports that the server still has after a restart."""
    return [p for p in packets if p[16:20] == socket.inet_aton(server.address) and
            struct.unpack_from(">H", p, 4 * (p[0] & 15) + 2)[0] in PORTS]


class Replay(fleet.FleetTest):
    def setUp(self):
        if NO_NETWORK:
            self.skipTest(NO_NETWORK)
        try:
            self.raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        except PermissionError as error:
            self.skipTest(f"no raw sockets: {error}")
        self.addCleanup(self.raw.close)
        self.made = self.fleet(3, QUORUM_OF_TWO)
        self.restarts = collections.Counter()  # for each server: how many others were restarted

    def replay(self, packets):
        """Sends so many at a time as a socket's buffer holds. Each server must drop its own."""
        for s in self.made.servers:
            self.assertTrue(recorded_to(packets, s))
        for at in range(0, len(packets), AT_ONCE):
            some = packets[at:at + AT_ONCE]
            wanted = {s: self.dropped(s) + len(recorded_to(some, s)) for s in self.made.servers}
            for packet in some:
                self.raw.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))
            for s, count in wanted.items():
                lab.wait_for(lambda s=s, count=count: self.dropped(s) >= count,
                             f"all are dropped at {s.address}")

    @staticmethod
    def dropped(server):
        return sum(fleet.stats(server)["peerDrops"].values())

    def restart(self, server, politely):
        if politely:
            server.stop()
        else:
            server.kill()
        self.made.servers.remove(server)
        server.end()
        self.restarts.update(self.made.servers)
        again = self.made.add(address=server.address)
        self.made.wait_members(3)
        return again

    def ask(self, server, make, *arguments):
        with lab.Client(server.address) as client:
            transaction = raw.txid()
            return client.ask(make(transaction, *arguments)), transaction

    def write_and_withdraw(self, keys):
        a = self.made.servers[0]

        def is_done(make, key):
            return raw.done_of(*self.ask(a, make, [key], "192.0.2.7", 80))[1] == [0]

        for key in keys:
            for make in (raw.announce, raw.withdraw):
                lab.wait_for(lambda make=make, key=key: is_done(make, key), "a quorum has it")

    def check_unchanged(self):
        fleet.wait_heard(self.made.servers)
        for s in self.made.servers:
            lines = "\n".join(line for line in s.lines[self.lines[s]:] if line)
            for told in ("left the cluster", "does not answer", "is dead"):
                self.assertNotIn(told, lines)
            if "was restarted" in lines:  # the line about a real restart may be written late
                self.assertLessEqual(s.log().count("was restarted"), self.restarts[s], s.log())
            for key in self.keys:
                answer, transaction = self.ask(s, raw.lookup, [key])
                self.assertEqual(raw.sections_of(answer, transaction)[0].total, 0, "it is back")

    def again(self, packets):
        self.lines = {s: len(s.lines) for s in self.made.servers}
        self.replay(packets)
        self.check_unchanged()

    def test_nothing_counts_twice(self):
        recorder = Recorder([s.address for s in self.made.servers])
        recorder.start()
        self.keys = [lab.fresh_hash() for _ in range(lab.size(10, 50))]
        self.write_and_withdraw(self.keys)
        fleet.wait_heard(self.made.servers)
        lab.wait_for(lambda: all(recorded_to(recorder.got[:], s) for s in self.made.servers),
                     "something is recorded for each")
        early = list(recorder.got)
        self.again(early)
        last = self.restart(self.made.servers[2], politely=True)  # records its DECO, too
        packets = recorder.stop()
        goodbye = [p for p in packets if p[12:16] == socket.inet_aton(last.address)]
        self.again(packets)
        self.again(packets[::-1])
        self.restart(self.made.servers[0], politely=False)
        self.again(packets)
        print(f"{len(packets)} datagrams recorded, {len(goodbye)} of them of the one that left and "
              "came back; 3 times sent again, forwards, backwards and after another restart: 0 "
              "were taken", file=sys.stderr)


if __name__ == "__main__":
    NO_NETWORK = nemesis.enter()
    lab.main()
