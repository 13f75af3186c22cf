# SPDX-License-Identifier: BSD-2-Clause
"""The state, the exports and the keys that each release has written open whole: see README.md."""
import json
import time

import faulty
import fleet
import lab
import samples
from channels import Node
from machines import MachinesTest

KEPT = sorted(set(samples.RECORDS) - set(samples.WITHDRAWN))
AGE_S = 600  # how long ago a sample was written, by the clock of the programs


class Records(lab.FolderTest):
    def machine(self, sample):
        """It has rebooted, and its clock is AGE_S after the sample's."""
        sample.unpack(self.folder)
        place = faulty.Faulty("batch")
        self.addCleanup(place.end)
        place.boot_anew((sample.time_s + AGE_S - int(time.time())) * 1000)
        return place

    def ctl(self, place, *arguments):
        run = lab.dhtctl("-s", place.server.folder / "control", *arguments, env=place.env)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout

    def has_all(self, place):
        _, *rows, _ = map(json.loads, self.ctl(place, "export").splitlines())
        self.assertEqual(sorted((row["hash"], row["ip"], row["port"]) for row in rows
                                if not row.get("withdrawn")), KEPT)
        for row in rows:
            if not row.get("withdrawn"):
                self.assertLess(row["ttl"], samples.TTL_S - AGE_S + 2, "it has aged")

    @samples.each("server")
    def test_state(self, sample):
        place = self.machine(sample)
        (self.folder / "state").rename(place.path / "state")
        for _ in range(2):  # the second time, this build has written to the file
            place.start()
            self.has_all(place)
            self.assertIsNone(place.fault())
            self.assertFalse(place.status()["storage"]["setAside"])
            self.assertEqual(place.server.stop()[0], 0)

    def imports(self, sample, name):
        place = self.machine(sample)
        place.start()
        self.ctl(place, "import", self.folder / name)
        self.has_all(place)

    @samples.each("server")
    def test_ndjson_export(self, sample):
        self.imports(sample, "export.ndjson")

    @samples.each("server")
    def test_compact_export(self, sample):
        self.imports(sample, "export.compact")


class Keys(MachinesTest):
    """The other side has the same key in a file that the test writes."""

    def rewritten(self, name, before=""):
        path = self.folder / f"rewritten-{name}"
        path.touch(0o600)
        path.write_text(before + (self.folder / name).read_text().split()[-1])
        return str(path)

    @samples.each("keys")
    def test_cluster_key(self, sample):
        servers = fleet.Fleet(0, fleet.BRISK, key=False)
        self.addCleanup(servers.end)
        for path in sample.unpack(self.folder) / "cluster.key", self.rewritten("cluster.key"):
            servers.add({"cluster": {"key_file": str(path)}})
        servers.wait_members(2)

    @samples.each("keys")
    def test_client_key(self, sample):
        stored = str(sample.unpack(self.folder) / "client.key")
        other = self.rewritten("client.key", "ci ")
        for servers, clients in (stored, other), (other, stored):
            self.use_server({"clients": {"require_auth": True, "keys_file": servers}})
            self.ends(self.start("put", "aa"), 4)
            self.ends(self.start("--key", clients, "put", "aa"))

    @samples.each("share-key")
    def test_share_key(self, sample):
        node = Node(self, serves=False)
        node.settings["key_file"] = str(sample.unpack(self.folder) / "share.key")
        (node.shared / "file").write_bytes(self.data)
        node.serve()
        self.ends(self.fetch(self.hash, "-o", self.folder / "file", "--key-file",
                             self.rewritten("share.key"), "--wait", f"{lab.PATIENCE}s"))
        self.assertTrue((self.folder / "file").read_bytes() == self.data)

    @samples.each("signing-key")
    def test_signing_key(self, sample):
        key = sample.unpack(self.folder) / "signing.key"
        run = lab.dht("publish", "model", "--print-channel", "--signing-key", key)
        self.assertEqual(run.stdout.split(), [(self.folder / "channel").read_text()], run.stderr)


lab.main()
