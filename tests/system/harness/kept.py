# SPDX-License-Identifier: BSD-2-Clause
"""Helpers for the storage tests: a dhtd that is restarted on the same folder, and a load generator
that records every reply."""
import pathlib
import shutil
import struct
import tempfile
import time

import fleet
import lab
import raw
import seeded

AT_ONCE = 25  # hashes in one LOOKUP, whose answer then fits one datagram
LOOKUP_TRIES = 3
PROVIDER = "192.0.2.7"
PORT = 80
TIMED_OUT = 4  # the status of a change that no quorum has stored in time
WRITE_S = 3  # OP_WRITE_MS and PENDING_ACK_MS: that time


class Kept:
    """The address, settings and storage folder of one server, which last across restarts. start()
    returns a lab.Server with them."""

    def __init__(self, mode, interval="1s", path=None, address=None, **more):
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="dht-kept-"))
        self.path = pathlib.Path(path or self.home / "state")
        self.path.mkdir(exist_ok=True)
        self.settings = lab.merged({
            "listen": {"address": address or lab.address(), "workers": 2},
            "storage": {"path": str(self.path), "mode": mode, "interval": interval}}, more)
        self.address = self.settings["listen"]["address"]
        self.server = None

    def start(self, **more):
        if self.server:
            self.server.end()
        self.server = lab.Server(self.settings, **more)
        return self.server

    def kill(self):
        self.server.kill()

    def status(self):
        return fleet.call(self.server, "GetStatus")

    def fault(self):
        """What is wrong with the storage, as the status says it; None: nothing."""
        return self.status()["storage"]["fault"]

    def lose(self):
        """Removes the folder, even while something is written into it."""
        gone = self.path.rename(self.path.with_name("gone"))
        while gone.exists():
            shutil.rmtree(gone, ignore_errors=True)

    def wait_fault(self, text):
        """Waits until the status names a fault, also among the reasons for being degraded."""
        def named():
            now = self.status()
            return text in (now["storage"]["fault"] or "") and now
        reasons = lab.wait_for(named, f"a fault: {text}")["reasons"]
        assert any(r.startswith("storage: ") and text in r for r in reasons), reasons

    def wait_mended(self):
        lab.wait_for(lambda: not self.fault(), "it is mended")

    def end(self):
        if self.server:
            self.server.end()
        shutil.rmtree(self.home, ignore_errors=True)


def look_up(client, keys):
    """The sections that answer a LOOKUP. A busy server that has just started may give no answer
    rather than a wrong one, so this tries again, as every client has to."""
    transaction = raw.txid()
    for _ in range(LOOKUP_TRIES):
        client.send(raw.lookup(transaction, keys))
        while answer := client.receive(lab.PATIENCE / LOOKUP_TRIES):
            if answer[3:11] == transaction:
                return raw.sections_of(answer, transaction)
    raise AssertionError(f"no answer to {LOOKUP_TRIES} LOOKUPs")


def found_of(client, keys):
    """The set of those hashes that have a provider."""
    found = set()
    for at in range(0, len(keys), AT_ONCE):
        some = keys[at:at + AT_ONCE]
        sections = look_up(client, some)
        assert len(sections) == len(some), "an answer in parts"
        found.update(some[section.index] for section in sections if section.total)
    return found


def announce(client, keys, ttl=600):
    """Sends one ANNOUNCE of several hashes, and returns its highest status."""
    transaction = raw.txid()
    client.send(raw.announce(transaction, keys, PROVIDER, PORT, ttl))
    end = time.monotonic() + lab.PATIENCE
    while (answer := client.receive(max(0, end - time.monotonic()))) is not None:
        if answer[3:11] == transaction:
            return max(raw.done_of(answer, transaction)[1])
    raise AssertionError(f"no answer within {lab.PATIENCE} s")


def store(client, keys, ttl=600):
    """Announces like a real client: retries if a stalled server or disk made the request time out.
    In ./check timing it does not retry."""
    began = time.monotonic()
    status = announce(client, keys, ttl)
    if status != TIMED_OUT or time.monotonic() - began < 0.9 * WRITE_S or lab.TIMING:
        return status
    return lab.wait_for(lambda: {announce(client, keys, ttl)} - {TIMED_OUT}, "it is stored").pop()


class Load:
    """Announces at a steady rate, whatever the server answers. Each request has a hash of its own,
    made from the request's number. Remembers when each was acknowledged."""

    def __init__(self, address, rate, ttl):
        self.client, self.rate, self.ttl = lab.Client(address), rate, ttl
        self.stem = seeded.data(16)
        self.sent, self.acked, self.refused = [], {}, {}

    def close(self):
        self.client.close()

    def key(self, number):
        return self.stem + struct.pack(">Q", number)

    def drain(self):
        try:
            while (answer := self.client.receive(0)) is not None:
                number = struct.unpack(">Q", answer[3:11])[0]
                status = raw.done_of(answer, answer[3:11])[1][0]
                (self.refused if status else self.acked)[number] = time.monotonic()
        except ConnectionRefusedError:
            pass

    def announce(self):
        number = len(self.sent)
        self.sent.append(time.monotonic())
        try:
            self.client.send(raw.announce(struct.pack(">Q", number), [self.key(number)], PROVIDER,
                                          PORT, self.ttl))
        except ConnectionRefusedError:
            pass

    def run(self, seconds):
        """Runs for this many seconds, and at least until the server has acknowledged something."""
        start, first, acked = time.monotonic(), len(self.sent), len(self.acked)
        while (now := time.monotonic()) < start + seconds or len(self.acked) == acked:
            assert now < start + seconds + lab.PATIENCE, "nothing is acknowledged"
            while len(self.sent) - first < (now - start) * self.rate:
                self.announce()
            self.drain()
            time.sleep(5 / self.rate)

    def missing(self, since=0.0):
        """Returns the numbers of requests sent since then that were acknowledged and are not found,
        and how many were looked up."""
        asked = [n for n in self.acked if self.sent[n] >= since]
        found = found_of(self.client, [self.key(n) for n in asked])
        return [n for n in asked if self.key(n) not in found], len(asked)
