# SPDX-License-Identifier: BSD-2-Clause
"""A server that knows only the original's messages, written from PROTOCOL.md."""
import select
import socket
import threading
import time

import lab

PEER, ALIVE = 8471, 8469
YES, DECO = "080000", "060000"
QUESTION, ANSWER = "07000100", "07000101"
ENVELOPE = 0x31  # the server offers to speak more with this, which such a peer does not understand


class Bare:
    """A peer with a peer port and a keep-alive port. answers: to KEEP_ALIVE; welcomes: says YES to
    NEW."""

    def __init__(self, test, answers=True, welcomes=False, peer=PEER, address=None):
        self.address, self.answers, self.welcomes = address or lab.address(), answers, welcomes
        self.got, self.lock = [], threading.Lock()  # (port here, sender, hex)
        self.answered = 0  # when it last answered KEEP_ALIVE
        self.marks = threading.Semaphore(0)  # see flush()
        self.peer, self.alive = self.bound(peer), self.bound(peer + ALIVE - PEER)
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        test.addCleanup(self.close)

    def bound(self, port):
        one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        one.bind((self.address, port))
        return one

    def close(self):
        self.stopping.set()
        self.thread.join()
        self.peer.close()
        self.alive.close()

    def run(self):
        while not self.stopping.is_set():
            for one in select.select([self.peer, self.alive], [], [], 0.05)[0]:
                data, source = one.recvfrom(2048)
                if not data:
                    self.marks.release()
                elif data[0] != ENVELOPE:
                    self.take(one, data.hex(), source)

    def flush(self):
        """Waits until it has read all that has come until now."""
        for one in (self.peer, self.alive):
            one.sendto(b"", one.getsockname())
            assert self.marks.acquire(timeout=lab.PATIENCE)

    def wait_questions(self, count):
        """Waits until so many more KEEP_ALIVEs have come."""
        wanted = self.texts("alive").count(QUESTION) + count
        lab.wait_for(lambda: self.texts("alive").count(QUESTION) >= wanted, "it is asked")

    def take(self, one, text, source):
        with self.lock:
            self.got.append(("peer" if one is self.peer else "alive", source, text))
        if one is self.alive and text == QUESTION and self.answers:
            self.answered = time.monotonic()
            one.sendto(bytes.fromhex(ANSWER), source)
        if one is self.peer and text.startswith("05") and self.welcomes:
            one.sendto(bytes.fromhex(YES), source)

    def send(self, server, text, port=PEER):
        """Sends from the port of the same plane."""
        one = self.peer if port == PEER else self.alive
        one.sendto(bytes.fromhex(text), (server.address, port))

    def texts(self, plane="peer"):
        self.flush()
        with self.lock:
            return [text for where, _, text in self.got if where == plane]

    def clear(self):
        self.flush()
        with self.lock:
            self.got.clear()

    def wait(self, text, plane="peer"):
        """Waits until this message has come, and returns its sender."""
        def found():
            with self.lock:
                return next((source for where, source, one in self.got
                             if (where, one) == (plane, text)), None)
        return lab.wait_for(found, f"{text} at {self.address}: {self.got[:20]}")
