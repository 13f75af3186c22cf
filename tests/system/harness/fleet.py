# SPDX-License-Identifier: BSD-2-Clause
"""A cluster of several servers on this machine's loopback.

By default its failure detection has very long timeouts (PATIENT), so that no server is declared
dead just because it got no CPU for a while. A test that needs a death calls wait_dead(), or uses
quick() for as long as it needs short timeouts."""
import contextlib
import hashlib
import json
import pathlib
import tempfile
import time
import unittest

import lab
import raw
import seeded
import varlink

PEER, KEEP_ALIVE = 8471, 8469
READ_S = 1.5  # OP_READ_MS: after this a server replies without the owners that are silent

PATIENT = {"cluster": {"suspect_after": "2m", "drop_after": "4m"}}
IMPATIENT = {"cluster": {"suspect_after": "1s", "drop_after": "2s"}}
# Short intervals for background work, but still long timeouts for failure detection.
BRISK = lab.merged(PATIENT, {"listen": {"workers": 1},
                             "cluster": {"keepalive_interval": "200ms", "repair_interval": "5s"}})
# Short timeouts too: a server is soon declared dead, even if it only waits for a CPU.
QUICK = lab.merged(BRISK, IMPATIENT)


def key_id(key):
    """The one-byte id of a cluster key. Both are in hexadecimal."""
    return hashlib.blake2b(bytes.fromhex(key), digest_size=32).hexdigest()[:2]


def new_key(high=False):
    """A new key whose id is below 0x80. With `high` it is 0x80 or above, for tests that add a
    second key."""
    while (key_id(key := seeded.data(32).hex()) >= "80") != high:
        pass
    return key


class Fleet:
    """n servers with one key (key=False: unencrypted). The first three are the seeds of the others.
    They have the PATIENT timeouts, unless the settings say otherwise."""

    def __init__(self, n, settings=None, key=True):
        self.folder = tempfile.TemporaryDirectory(prefix="dht-fleet-")
        self.servers, self.settings = [], lab.merged(PATIENT, settings or {})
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
    """How many members this server reports as alive, including itself. 0 if it does not reply in
    time: a busy server may lose a datagram."""
    with lab.Client(server.address) as client:
        transaction = raw.txid()
        client.send(raw.ping(transaction))
        answer = client.receive(2)
        return raw.pong_of(answer, transaction)[1] if answer else 0


def is_whole(server, n):
    """Whether a server knows n living members, and has all records that it must have."""
    now = status(server)
    return (now["members"] == n and now["known"] >= n and now["settled"] and
            now["partitions"]["partial"] == 0 and members(server) == n)


def ctl(server, *arguments, allowed=(0,)):
    run = lab.dhtctl("-s", server.folder / "control", "-o", "json", *arguments)
    assert run.returncode in allowed, (arguments, run.returncode, run.stdout, run.stderr)
    return json.loads(run.stdout)


def call(server, method, **parameters):
    """Calls a method at the control socket. That costs far less than a run of dhtctl."""
    with varlink.Connection(server.folder / "control") as connection:
        return connection.call(f"org.dht.Control.{method}", parameters)


def status(server):
    """The server's status. Like dhtctl, this waits while the server is still starting."""
    def started():
        found = call(server, "GetStatus")
        return not found.get("starting") and found
    return lab.wait_for(started, f"{server.address} has started")


def peers(server):
    return {p["address"]: p for p in call(server, "ListPeers")["peers"]}


def stats(server):
    return call(server, "GetStats")


def state(server, address):
    """The state that a server reports for the member at this address: "alive", "dead", …, or
    None."""
    return peers(server).get(address, {}).get("state")


def configure(server, settings):
    """Replaces a running server's settings, and reloads them."""
    server.settings = settings
    server.conf.write_text(lab.config_text(settings))
    call(server, "Reload")


@contextlib.contextmanager
def quick(*servers):
    """Within this context the servers have the short timeouts of QUICK, so they may declare each
    other dead."""
    before = [s.settings for s in servers]
    for s in servers:
        configure(s, lab.merged(s.settings, {"cluster": {"keepalive_interval": "200ms",
                                                         **IMPATIENT["cluster"]}}))
    try:
        yield
    finally:
        for s, settings in zip(servers, before):
            if s.process.poll() is None:
                configure(s, settings)


def wait_alive(servers):
    """Waits until each of the servers considers all the others alive."""
    def sees_all(server):
        found = peers(server)
        return all(found.get(s.address, {}).get("state") == "alive"
                   for s in servers if s is not server)
    lab.wait_for(lambda: all(map(sees_all, servers)), "all see each other")


def wait_heard(servers):
    """Waits until each of the servers has heard from all the others since this call, over a good
    link."""
    since = time.monotonic()

    def has_heard(server):
        ms = (time.monotonic() - since) * 1000
        found = peers(server)
        return all((p["state"], p["link"]) == ("alive", "good") and p["lastHeardMilliseconds"] < ms
                   for p in (found[s.address] for s in servers if s is not server))
    for one in servers:
        lab.wait_for(lambda one=one: has_heard(one), f"{one.address} hears all")


def wait_dead(servers, *addresses):
    """Shortens the timeouts until the servers have declared those at the addresses dead. Afterwards
    they have long timeouts again, and consider each other alive."""
    with quick(*servers):
        lab.wait_for(lambda: all(state(s, a) == "dead" for s in servers for a in addresses),
                     f"{addresses} are dead for all")
    wait_alive(servers)


def read(ask, is_right, seconds=READ_S):
    """Returns ask(), which reads from a server. A wrong answer is retried only if it took so long
    that the server may have given up on a stalled owner, and never in ./check timing."""
    end = time.monotonic() + lab.PATIENCE
    while True:
        began = time.monotonic()
        answer = ask()
        now = time.monotonic()
        if is_right(answer) or now - began < 0.9 * seconds or now > end or lab.TIMING:
            return answer


def dht(server, *arguments):
    """Runs dht, with so many tries that it outlasts a stalled server."""
    return lab.dht("-S", server.address, "--tries", "30", *arguments)


def wait_until_all_have_talked(servers):
    """Waits until each server has had a reply from each other one. Before that, one may know
    another only from gossip, and would miss its goodbye."""
    def has_answers(server):
        return sum(p["roundTripMicroseconds"] > 0 for p in peers(server).values())

    for s in servers:
        lab.wait_for(lambda s=s: has_answers(s) == len(servers) - 1, f"all answer {s.address}")


# ---- Tests ----

def settled(server):
    """Whether a server has finished copying all partitions that it owns."""
    found = status(server)
    return found["settled"] and found["partitions"]["partial"] == 0


class FleetTest(unittest.TestCase):
    """A test case with helpers to start and administer clusters with the BRISK settings."""

    def fleet(self, n, settings=None, key=True):
        """Starts a cluster of n servers, and waits until each has all partitions that it owns."""
        made = Fleet(n, lab.merged(BRISK, settings or {}), key)
        self.addCleanup(made.end)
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
