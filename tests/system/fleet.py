# SPDX-License-Identifier: BSD-2-Clause
"""Several servers on this machine's loopback that are one cluster."""
import hashlib
import json
import pathlib
import secrets
import tempfile
import unittest

import lab
import raw

PEER, KEEP_ALIVE = 8471, 8472


def new_key():
    """A key whose id, which has one byte, is below 80. Tests that add keys choose others."""
    while True:
        key = secrets.token_bytes(32)
        if hashlib.blake2b(key, digest_size=32).digest()[0] < 0x80:
            return key.hex()


class Fleet:
    """n servers with one key (key=False: unencrypted). The first three are the seeds of the
    others."""

    def __init__(self, n, settings=None, key=True):
        self.folder = tempfile.TemporaryDirectory(prefix="dht-fleet-")
        self.servers, self.settings = [], settings or {}
        self.key = None
        if key:
            self.key = pathlib.Path(self.folder.name) / "cluster.key"
            self.key.touch(0o600)
            self.key.write_text(new_key() + "\n")
        try:
            for _ in range(n):
                self.add()
            self.wait_members(n)
        except BaseException:
            self.end()
            raise

    def add(self, settings=None, address=None):
        """Adds a server, which joins through the others."""
        cluster = {"seeds": [s.address for s in self.servers[:3]]}
        if self.key:
            cluster["key_file"] = str(self.key)
        own = lab.merged(lab.merged({"cluster": cluster}, self.settings), settings or {})
        if address:
            own = lab.merged(own, {"listen": {"address": address}})
        server = lab.Server(own)
        self.servers.append(server)
        return server

    def alive(self):
        return [s for s in self.servers if s.process.poll() is None]

    def wait_members(self, n, seconds=lab.PATIENCE):
        for s in self.alive():
            lab.wait_for(lambda s=s: is_whole(s, n), f"{n} members at {s.address}", seconds)

    def end(self):
        for s in self.servers:
            s.end()
        self.folder.cleanup()


def members(server):
    """How many members this server says are alive, with itself. 0 when it does not answer in time:
    a busy one may lose a datagram."""
    with lab.Client(server.address) as client:
        transaction = raw.txid()
        client.send(raw.ping(transaction))
        answer = client.receive(2)
        return raw.pong_of(answer, transaction)[1] if answer else 0


def is_whole(server, n):
    """Whether a server knows n living members, and has all records that it must have."""
    now = status(server)
    return (members(server) == now["members"] == n and now["known"] >= n and now["settled"] and
            now["partitions"]["partial"] == 0)


def ctl(server, *arguments, allowed=(0,)):
    run = lab.dhtctl("-s", server.folder / "control", "-o", "json", *arguments)
    assert run.returncode in allowed, (arguments, run.returncode, run.stdout, run.stderr)
    return json.loads(run.stdout)


def status(server):
    """The server's status, whether it is degraded or not. On a busy machine a server may need
    longer than dhtctl waits, so it gets a second try."""
    found = ctl(server, "status", allowed=(0, 6, 8))
    return ctl(server, "status", allowed=(0, 8)) if "error" in found else found


def peers(server):
    return {p["address"]: p for p in ctl(server, "peers")["peers"]}


def wait_until_all_have_talked(servers):
    """Waits until each server has had an answer from each other one. Before that, one may know of
    another by hearsay only, and would not hear its goodbye."""
    def has_answers(server):
        return sum(p["roundTripMicroseconds"] > 0 for p in peers(server).values())

    for s in servers:
        lab.wait_for(lambda s=s: has_answers(s) == len(servers) - 1, f"all answer {s.address}")


# ---- Tests ----

# Settings with which servers notice soon what usually takes longer.
QUICK = {"listen": {"workers": 1}, "cluster": {"keepalive_interval": "200ms",
                                               "suspect_after": "1s", "drop_after": "2s",
                                               "repair_interval": "5s"}}
# With these settings no server is taken for dead because it had no processor for some seconds.
PATIENT = {"cluster": {"suspect_after": "20s", "drop_after": "40s"}}


def settled(server):
    """Whether a server has all that it owns."""
    found = status(server)
    return found["settled"] and found["partitions"]["partial"] == 0


class FleetTest(unittest.TestCase):
    """Helpers for the administration of quick fleets."""

    def fleet(self, n, settings=None, key=True):
        """n servers that each have all that they own."""
        made = Fleet(n, lab.merged(QUICK, settings or {}), key)
        self.addCleanup(made.end)
        for s in made.servers:
            lab.wait_for(lambda s=s: settled(s), "all are settled")
        return made

    def ctl(self, server, *arguments, **more):
        return lab.dhtctl("-s", server.folder / "control", *arguments, **more)

    def works(self, server, *arguments, **more):
        run = self.ctl(server, *arguments, **more)
        self.assertEqual(run.returncode, 0, (arguments, run.stdout, run.stderr))
        return run

    def fails(self, code, server, *arguments, say=(), **more):
        run = self.ctl(server, *arguments, **more)
        self.assertEqual(run.returncode, code, (arguments, run.stdout, run.stderr))
        for text in say:
            self.assertIn(text, run.stderr)
