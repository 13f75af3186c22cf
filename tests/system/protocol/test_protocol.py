# SPDX-License-Identifier: BSD-2-Clause
"""The exchanges in PROTOCOL.md, byte by byte with a real server, and its example of AUTH."""
import re
import socket
import tempfile
import time

import bare_peer
import fleet
import lab
import raw

TEXT = (lab.TOP / "PROTOCOL.md").read_text()
ROW = re.compile(r" {4}(\w+) +([<>]) ([0-9a-f ]+)")
MORE = re.compile(r" {19}([0-9a-f ]+)")
PEERS = (raw.NEW, raw.DECO, raw.KEEP_ALIVE, raw.YES, raw.NEW_SERV)
# Bytes that differ each time: a cookie, remaining seconds, an uptime.
VARY = {raw.CHALLENGE: slice(11, 27), raw.PROVIDERS: slice(-4, None), raw.EVENT: slice(-4, None),
        raw.PONG: slice(14, 18)}
SERVER = raw.ip("192.0.2.1")
KEY = bytes(range(32))


def exchanges():
    """The blocks of the section 'Exchanges', each a list of [name, '>' or '<', datagram]."""
    section = re.search(r"^## Exchanges\n(.*?)^## ", TEXT, re.M | re.S).group(1)
    blocks, rows = [], None
    for line in section.splitlines():
        row, more = ROW.fullmatch(line), MORE.fullmatch(line)
        if row:
            if rows is None:
                blocks.append(rows := [])
            rows.append([row.group(1), row.group(2), bytes.fromhex(row.group(3))])
        elif more:
            rows[-1][2] += bytes.fromhex(more.group(1))
        else:
            assert not line.startswith("    "), f"not understood: {line}"
            rows = None
    return blocks


BLOCKS = exchanges()


class Protocol(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        pass  # each block has a server of its own

    def test_each_message_is_there(self):
        table = {int(number): name
                 for number, name in re.findall(r"^\| (\d+) \| ([A-Z_]+) \|", TEXT, re.M)}
        self.assertEqual(sorted(table), [*range(10), *range(16, 30)])
        seen = set()
        for name, _, datagram in (row for rows in BLOCKS for row in rows):
            self.assertEqual(table[datagram[0]], name)
            self.assertEqual(len(datagram), 3 + int.from_bytes(datagram[1:3], "big"), name)
            seen.add(datagram[0])
        self.assertEqual(seen, set(table))

    def same(self, answer, expected, where):
        """Compares two datagrams, except for the bytes that differ each time."""
        varies = VARY.get(expected[0])
        if varies and len(answer) == len(expected) and len(expected) > 22:
            got, written = (int.from_bytes(one[varies], "big") for one in (answer, expected))
            if expected[0] in (raw.PROVIDERS, raw.EVENT):
                self.assertIn(written - got, range(lab.PATIENCE), where)
            answer = bytearray(answer)
            answer[varies] = expected[varies]
        self.assertEqual(bytes(answer).hex(), expected.hex(), where)

    def play(self, rows):
        clients = {"keys_file": self.keys.name}
        if any(row[2][0] == raw.CHALLENGE for row in rows):
            clients["trusted"] = []
        server = self.server = self.other_server({"password": "secret", "clients": clients})
        client, cookie, events = self.client(), None, set()

        def is_news(answer):
            """An EVENT comes again if its SEEN is late."""
            return answer[0] != raw.EVENT or answer[:15] not in events

        for name, way, datagram in rows:
            where = f"{name} {way} {datagram.hex()}"
            if way == ">":
                client.send(datagram.replace(*cookie) if cookie else datagram)
                continue
            answer = next(filter(is_news, iter(client.receive, None)), None)
            self.assertIsNotNone(answer, where)
            events.add(answer[:15])
            self.same(answer.replace(raw.ip(server.address), SERVER), datagram, where)
            if datagram[0] == raw.CHALLENGE:
                cookie = datagram[11:], answer[11:]
        if rows[-1][2][0] == raw.EXIT:
            self.assertEqual(server.wait_end(), 0)
        else:
            self.assertEqual(list(filter(is_news, client.answers(padding=100))), [],
                             f"more came after {where}")

    def test_clients(self):
        with tempfile.NamedTemporaryFile("w") as self.keys:
            self.keys.write(f"ops {KEY.hex()}\n")
            self.keys.flush()
            for rows in BLOCKS:
                if rows[0][2][0] not in PEERS:
                    with self.subTest(rows[0]):
                        self.play(rows)

    def test_servers(self):
        """The rows after a NEW are sent and received by the server that sent the NEW."""
        rows, = [rows for rows in BLOCKS if rows[0][2][0] in PEERS]
        server = self.other_server(fleet.BRISK)
        real, bare = {SERVER: raw.ip(server.address)}, None
        for name, way, datagram in rows:
            if datagram[0] == raw.NEW:
                bare = bare_peer.Bare(self, answers=False)
                real[datagram[3:]] = raw.ip(bare.address)
            text = (datagram[:3] + real.get(datagram[3:], datagram[3:])).hex()
            plane = "alive" if datagram[0] == raw.KEEP_ALIVE else "peer"
            if way == ">":
                bare.send(server, text, lab.PORT + (2 if plane == "alive" else 1))
            else:
                bare.wait(text, plane)
        lab.wait_for(lambda: bare.address not in fleet.peers(server), "it left")

    def test_auth(self):
        """Compares raw.signed() with the example. test_policy.py tests it with the server."""
        vector, = [row[2] for rows in BLOCKS for row in rows if row[2][-30:-25] == b"\x82\x1c\3op"]
        made = raw.signed(lambda option: vector[:-30] + option, b"ops", KEY, 1700000000)
        self.assertEqual(made.hex(), vector.hex())

    def test_a_page_is_a_datagram(self):
        self.server = self.other_server()
        client, key = self.client(), lab.fresh_hash()
        client.answers(*[raw.put(f"192.0.2.{i}", key) for i in range(1, 201)])
        section, = raw.sections_of(client.ask(raw.lookup(t := raw.txid(), [key], 1000)), t)
        told = re.search(r"one datagram holds \((\d+) at 1232 bytes\)", TEXT).group(1)
        self.assertEqual((section.total, len(section.providers)), (200, int(told)))

    def test_sent_again(self):
        """libdht must repeat a request as PROTOCOL.md says: the same bytes, after half a second,
        and then after half as long again."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
            silent.bind((lab.address(), 0))
            silent.settimeout(lab.PATIENCE)
            start = time.monotonic()
            asks = lab.start_dht("get", "deadbeef", "-S", "%s:%d" % silent.getsockname())
            came = [(silent.recv(2048), time.monotonic()) for _ in range(3)]
            asks.kill()
            asks.communicate()
        self.assertEqual(len({datagram for datagram, _ in came}), 1)
        # Counted from the start: if this test reads one datagram late, the next seems to be early.
        for (_, when), least in zip(came[1:], (0.5, 0.5 + 0.75)):
            self.assertGreater(when - start, least - 0.05)


if __name__ == "__main__":
    lab.main()
