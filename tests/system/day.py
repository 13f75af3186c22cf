# SPDX-License-Identifier: BSD-2-Clause
"""What an administrator does with a cluster in a week, and what must hold after each step.

A machine has an address and a disk, and dhtd runs there or does not. The test remembers what was
acknowledged, and looks at every running server whether it holds: see DayTest.all_is_well().
"""
import contextlib
import json
import secrets
import shutil
import time
import unittest

import fleet
import kept
import lab
import raw

AT_ONCE = 20
SOON = 30  # seconds until a cluster that nobody touches has made all copies


class Machine(kept.Kept):
    """A machine where dhtd is installed as README says: with a key file and the seeds."""

    def __init__(self, key, seeds, address=None, settings=None):
        settings = lab.merged({"listen": {"workers": 1}}, settings or {})
        storage = lab.merged({"mode": "batch"}, settings.pop("storage", {}))
        super().__init__(storage.pop("mode"), address=address)
        self.key = self.home / "cluster.key"
        self.key.touch(0o600)
        self.key.write_text(key)
        self.settings = lab.merged(self.settings, settings)
        self.settings = lab.merged(self.settings, {
            "storage": storage, "cluster": {"seeds": seeds, "key_file": str(self.key)}})

    @property
    def folder(self):
        """The folder of the control socket, for fleet.ctl()."""
        return self.server.folder

    def runs(self):
        return self.server is not None and self.server.process.poll() is None

    def stop(self):
        status, _ = self.server.stop()
        assert status == 0, self.server.log()

    def wipe(self):
        """Gives the machine an empty disk."""
        assert not self.runs()
        shutil.rmtree(self.path)
        self.path.mkdir()


class DayTest(unittest.TestCase):
    settings = {}

    def setUp(self):
        self.machines, self.there, self.gone = [], [], []
        self.key = secrets.token_hex(32) + "\n"
        self.seeds = [lab.address() for _ in range(3)]

    # ---- The administrator ----

    def install(self, address=None, **settings):
        """Adds a machine, and starts dhtd there."""
        if not address:
            used = {m.address for m in self.machines}
            address = next((a for a in self.seeds if a not in used), None)
        m = Machine(self.key, self.seeds, address, lab.merged(self.settings, settings))
        self.addCleanup(m.end)
        self.machines.append(m)
        m.start()
        return m

    def cluster(self, n):
        """Installs machines one after the other. The administrator waits at the end only."""
        for _ in range(n):
            self.install()
        self.wait()
        return self.machines

    def filled(self, n):
        """A cluster with records, some of which were withdrawn."""
        machines = self.cluster(n)
        for m in machines:
            self.put(m)
        self.withdraw(machines[0], self.there[:10])
        self.all_is_well()
        return machines

    def running(self):
        return [m for m in self.machines if m.runs()]

    def wait(self, members=None):
        """Runs 'dhtctl wait' at each running server, until it sees all of them."""
        running = self.running()
        for m in running:
            self.ctl(m, "wait", "--members", str(members or len(running)), "--timeout", "30s")

    def off(self, how, *machines):
        """Turns machines off. how: "kill", as in a power cut, after the second whose changes mode
        "batch" may lose; or "stop"."""
        if how == "kill":
            time.sleep(1)
            for m in machines:
                m.server.wait_written(0)
        for m in machines:
            getattr(m, how)()

    def ctl(self, m, *arguments, allowed=(0,)):
        run = lab.dhtctl("-s", m.folder / "control", *arguments)
        self.assertIn(run.returncode, allowed, (m.address, arguments, run.stdout, run.stderr))
        return run

    # ---- Clients ----

    def put(self, m, n=AT_ONCE, status=0):
        """Announces n new hashes at m, which must answer each with this status. Returns the
        hashes."""
        keys = [lab.fresh_hash() for _ in range(n)]
        with lab.Client(m.address) as client:
            for at in range(0, n, AT_ONCE):
                self.assertEqual(kept.announce(client, keys[at:at + AT_ONCE], 3600), status)
        if status == 0:
            self.there += keys
        return keys

    def withdraw(self, m, keys):
        """Withdraws hashes, which a quorum must acknowledge."""
        transaction = raw.txid()
        with lab.Client(m.address) as client:
            answer = client.ask(raw.withdraw(transaction, keys, kept.PROVIDER, kept.PORT))
        self.assertEqual(set(raw.done_of(answer, transaction)[1]), {0})
        self.there = [key for key in self.there if key not in keys]
        self.gone += keys

    # ---- What has to hold ----

    def told(self, m, keys):
        """Which of these hashes a server finds. LOOKUP and GET must agree."""
        with lab.Client(m.address) as client:
            found = kept.found_of(client, keys)
        with contextlib.ExitStack() as stack:
            asking = {key: stack.enter_context(lab.Client(m.address)) for key in keys}
            for key, client in asking.items():
                client.send(raw.get(key))
            got = {key for key, client in asking.items() if raw.have_ips(client.receive())}
        self.assertEqual(found, got, f"{m.address} says two things")
        return found

    def is_told(self):
        """Each running server finds every record that was acknowledged, and none that was
        withdrawn."""
        for m in self.running():
            found = self.told(m, self.there + self.gone)
            missing, back = set(self.there) - found, found & set(self.gone)
            self.assertFalse(missing or back, f"{m.address} misses {len(missing)} of "
                             f"{len(self.there)}, and tells {len(back)} of {len(self.gone)} that "
                             "were withdrawn")
        if self.there:
            run = lab.dht("-S", self.running()[0].address, "get", self.there[0].hex())
            self.assertEqual(run.returncode, 0, run.stderr)

    def copies(self, key):
        """How many running servers have a record themselves."""
        at = {m.address for m in self.running()}
        found = fleet.ctl(self.running()[0], "explain", key.hex(), allowed=(0, 5, 7))
        return sum(r["address"] in at and r["providers"] > 0 for r in found["replicas"])

    def is_healthy(self, m):
        """Whether status says so. Its exit status and its reasons must agree."""
        run = lab.dhtctl("-s", m.folder / "control", "-o", "json", "status")
        self.assertIn(run.returncode, (0, 8), run.stderr)
        found = json.loads(run.stdout)
        self.assertEqual((found["health"] == "healthy", not found["reasons"]),
                         (run.returncode == 0,) * 2, found)
        return run.returncode == 0

    def all_is_well(self, replicas=3):
        """Every record must be found at once. Soon all servers must be healthy, and then each
        record must have its copies."""
        self.is_told()
        for m in self.running():
            lab.wait_for(lambda m=m: self.is_healthy(m), f"{m.address} is healthy", SOON)
        for key in self.there[::10]:
            self.assertGreaterEqual(self.copies(key), min(replicas, len(self.running())))
        self.is_told()

    def is_degraded(self, *reasons):
        """Soon each running server must be degraded, for these reasons; a busy one may name others
        first."""
        def is_told(m, reason):
            return not self.is_healthy(m) and reason in "\n".join(fleet.status(m)["reasons"])
        for m in self.running():
            for reason in reasons:
                lab.wait_for(lambda m=m, reason=reason: is_told(m, reason),
                             f"{m.address} is degraded: {reason}", SOON)
