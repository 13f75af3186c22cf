# SPDX-License-Identifier: BSD-2-Clause
"""A machine that starts late finds the line that already enters its zone. The test plays that
line's entrance and its head."""
import hashlib
import json

import lab
from machines import MachinesTest, Peer, Request


class Join(Request):
    def do_POST(self):
        self.server.joins.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.reply(404)


class Latecomers(MachinesTest):
    def joins_beside(self, *zones):
        """Fetches in the zone `far`, with a provider in each of these zones. Returns the requests
        for a position that the head of the running line gets."""
        head = self.web(lambda request: request.reply(404))
        head.RequestHandlerClass, head.joins = Join, []
        status = {"role": "member", "bytes": 1, "totalBytes": self.SIZE, "head": head.at}
        entrance = self.web(lambda request: request.reply(200, json.dumps(status).encode()))
        key = hashlib.sha256(b"dht line far winners " + bytes.fromhex(self.hash)).hexdigest()
        ip, _, port = entrance.at.partition(":")
        put = lab.dht("-S", self.server.address, "put", key, "--ip", ip, "--port", port)
        self.assertEqual(put.returncode, 0, put.stderr)
        for zone in zones:
            Peer(self, settings={"zone": zone}, files={"file": self.data})
        late = Peer(self, settings={"zone": "far"})
        late.fetch()
        late.finish()
        return [join["reason"] for join in head.joins]

    def test_it_asks_the_head_of_that_line_before_any_provider(self):
        self.assertEqual(self.joins_beside("near", "near"), ["overtaken"])

    def test_a_provider_in_its_own_zone_comes_first(self):
        self.assertEqual(self.joins_beside("near", "far"), [])


if __name__ == "__main__":
    lab.main()
