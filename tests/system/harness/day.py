# SPDX-License-Identifier: BSD-2-Clause
"""Helpers for tests of routine administration, and the checks that must hold after each step.

A Machine has an address and a disk, and dhtd may or may not be running there. The test records
which changes were acknowledged, and checks them at every running server: see DayTest.all_is_well().

The servers have long timeouts (fleet.py), so a test that needs a death calls DayTest.wait_dead().
In ./check stress and ./check timing they have the default timeouts."""
import contextlib
import json
import shutil
import time
import unittest

import fleet
import kept
import lab
import raw

AT_ONCE = 20
SOME = lab.size(12, 20)  # records that a step announces
EXPLAIN_S = 1  # how long a server waits for the other servers in `dhtctl explain`
SOON = 30  # seconds in which an undisturbed cluster must make all copies
TIMES = {} if lab.STRESS or lab.TIMING else fleet.PATIENT


class Server(kept.Kept):
    """A dhtd that is installed as README says: with a key file and the seeds."""

    def __init__(self, key, seeds, address=None, settings=None):
        settings = lab.merged({"listen": {"workers": 1}, **TIMES}, settings or {})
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
        self.key = fleet.new_key() + "\n"
        self.seeds = [lab.address() for _ in range(3)]

    # ---- The administrator ----

    def install(self, address=None, **settings):
        """Adds a machine, and starts dhtd there."""
        if not address:
            used = {m.address for m in self.machines}
            address = next((a for a in self.seeds if a not in used), None)
        m = Server(self.key, self.seeds, address, lab.merged(self.settings, settings))
        self.addCleanup(m.end)
        self.machines.append(m)
        m.start()
        return m

    def cluster(self, n):
        """Installs n machines one after the other, and waits only at the end."""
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
        """Runs 'dhtctl wait' at each running server, until it sees all of them. A server counts
        a new member a moment before it can ask that member for records. Promise 3 allows a second
        for this, so that is awaited too."""
        def owners(m):
            return len(fleet.call(m, "ListPartitions", count=0)["servers"])

        running = self.running()
        members = members or len(running)
        for m in running:
            with lab.within("a server sees all members", SOON):
                self.ctl(m, "wait", "--members", str(members), "--timeout", f"{lab.PATIENCE}s")
        for m in running:
            self.soon(lambda m=m: owners(m) >= members, "a server can ask all members", 1)

    def wait_dead(self, *machines):
        """Waits until all running servers have noticed that these were killed."""
        fleet.wait_dead([m.server for m in self.running()], *(m.address for m in machines))

    def off(self, how, *machines):
        """Turns machines off. how: "stop", or "kill" for a power cut. Before a kill it waits for
        the second whose changes the mode "batch" may lose."""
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

    def put(self, m, n=SOME, status=0):
        """Announces n new hashes at m, which must answer each with this status. Returns the
        hashes."""
        keys = [lab.fresh_hash() for _ in range(n)]
        with lab.Client(m.address) as client:
            for at in range(0, n, AT_ONCE):
                self.assertEqual(kept.store(client, keys[at:at + AT_ONCE], 3600), status)
        if status == 0:
            self.there += keys
        return keys

    def withdraw(self, m, keys):
        """Withdraws hashes, which a quorum must acknowledge."""
        def statuses():
            transaction = raw.txid()
            with lab.Client(m.address) as client:
                answer = client.ask(raw.withdraw(transaction, keys, kept.PROVIDER, kept.PORT))
            found = set(raw.done_of(answer, transaction)[1])
            return (kept.TIMED_OUT not in found or lab.TIMING) and found
        self.assertEqual(lab.wait_for(statuses, "a withdrawal that does not time out"), {0})
        self.there = [key for key in self.there if key not in keys]
        self.gone += keys

    # ---- What has to hold ----

    def got(self, m, keys):
        """Which of these hashes a server finds with GET. One that is not bootstrapped yet may give
        no answer, so this asks again, as every client has to."""
        def answer(key, client):
            for _ in range(kept.LOOKUP_TRIES):
                if found := client.receive(lab.PATIENCE / kept.LOOKUP_TRIES):
                    return found
                client.send(raw.get(key))
            raise AssertionError(f"{m.address} answers no GET")

        with contextlib.ExitStack() as stack:
            asking = {key: stack.enter_context(lab.Client(m.address)) for key in keys}
            for key, client in asking.items():
                client.send(raw.get(key))
            return {key for key, client in asking.items() if raw.have_ips(answer(key, client))}

    def told(self, m, keys):
        """Which of these hashes a server finds. LOOKUP and GET must agree."""
        def both():
            with lab.Client(m.address) as client:
                return kept.found_of(client, keys), self.got(m, keys)

        there = set(self.there) & set(keys)
        found, got = fleet.read(both, lambda answers: answers == (there, there))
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
            run = fleet.read(lambda: fleet.dht(self.running()[0], "get", self.there[0].hex()),
                             lambda run: run.returncode == 0)
            self.assertEqual(run.returncode, 0, run.stderr)

    def copies(self, key):
        """How many running servers have the record in their own table."""
        at = {m.address for m in self.running()}
        found = fleet.call(self.running()[0], "Explain", hash=key.hex())
        return sum(r["address"] in at and bool(r.get("providers")) for r in found["replicas"])

    def is_healthy(self, m):
        """Whether `dhtctl status` reports healthy. Its exit status and its reasons must agree."""
        run = lab.dhtctl("-s", m.folder / "control", "-o", "json", "status")
        self.assertIn(run.returncode, (0, 6, 8), run.stderr)
        if run.returncode == 6:  # the server has stalled for longer than dhtctl waits
            return None
        found = json.loads(run.stdout)
        self.assertEqual((found["health"] == "healthy", not found["reasons"]),
                         (run.returncode == 0,) * 2, found)
        return run.returncode == 0

    def soon(self, condition, what, seconds=SOON):
        """Waits for a condition. ./check timing also asserts that it holds within `seconds`."""
        with lab.within(what, seconds):
            lab.wait_for(condition, what)

    def all_is_well(self, replicas=3):
        """Every record must be found at once. Soon all servers must be healthy, and then each
        record must have its copies."""
        self.is_told()
        for m in self.running():
            self.soon(lambda m=m: not fleet.status(m)["reasons"] and self.is_healthy(m),
                      f"{m.address} is healthy")
        wanted = min(replicas, len(self.running()))
        for key in self.there[::10]:
            copies = fleet.read(lambda key=key: self.copies(key), lambda n: n >= wanted,
                                EXPLAIN_S)
            self.assertGreaterEqual(copies, wanted)
        self.is_told()

    def is_degraded(self, *reasons):
        """Waits until each running server reports that it is degraded for these reasons. A busy one
        may report others first."""
        def is_told(m, reason):
            return (any(reason in one for one in fleet.status(m)["reasons"]) and
                    self.is_healthy(m) is False)
        for m in self.running():
            for reason in reasons:
                self.soon(lambda m=m, reason=reason: is_told(m, reason),
                          f"{m.address} is degraded: {reason}")
