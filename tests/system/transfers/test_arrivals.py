# SPDX-License-Identifier: BSD-2-Clause
"""How often dht share wakes up for the small files that a fetch reports. The test is the fetch."""
import json
import pathlib
import re
import socket
import time

import lab
import line_members

FILES, PAUSE_S = 5000, 30e-6
WAKEUPS_PER_MS = 6  # four arrivals, the rest after them, and one to spare


def agent_wakeups(pid):
    texts = (path.read_text() for path in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))
    status, = (text for text in texts if text.startswith("Name:\tagent\n"))
    return int(re.findall(r"\nvoluntary_ctxt_switches:\s*(\d+)", status)[0])


class Arrivals(line_members.LineTest):
    def test_a_burst_is_read_in_batches(self):
        """The limit grows with the time that the test takes, so a slow machine passes too."""
        one, = self.machines(1)
        (one.shared / f"{self.hash}.part").touch()
        top = one.shared.stat()
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as agent:
            name = f"\0dht-share/1/{top.st_dev:x}/{top.st_ino:x}"
            lab.wait_for(lambda: agent.connect_ex(name) == 0, "dht share listens")
            agent.send(bytes.fromhex(self.hash) + f"{self.hash}.part".encode().ljust(4096, b"\0"))
            agent.recv(4096)
            begun, before = time.monotonic(), agent_wakeups(one.service.pid)
            for _ in range(FILES):
                agent.send(b"A" + bytes(32) + b"small\0")
                until = time.monotonic() + PAUSE_S
                while time.monotonic() < until:  # a sleep would take longer
                    pass
            agent.send(json.dumps({"role": "member", "line": 7, "number": 1, "bytes": 5,
                                   "totalBytes": 99, "step": 3}).encode())
            self.assertLess(agent_wakeups(one.service.pid) - before,
                            (time.monotonic() - begun) * 1000 * WAKEUPS_PER_MS)
            lab.wait_for(lambda: one.status().get("step"), "dht share has the status")


if __name__ == "__main__":
    lab.main()
