# SPDX-License-Identifier: BSD-2-Clause
"""A server's control group has a memory limit, as with MemoryMax= or in a container. The limit here
is a file in a private /sys/fs/cgroup, which dhtd reads and no kernel enforces."""
import os
import pathlib

import fleet
import kept
import lab
import troubles

RECORDS = 200000
LIMIT = 12000000  # too little for so many records
MOUNT = """mount -t tmpfs tmpfs /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir memory
echo "$0" | tee memory.max >memory/memory.limit_in_bytes; exec "$@" """
MOUNT_HIGH = 'mount -t tmpfs tmpfs /sys/fs/cgroup; echo "$0" >/sys/fs/cgroup/memory.high; exec "$@"'


class MemoryMax(troubles.Trouble):
    def setUp(self):
        super().setUp()
        if os.geteuid() != 0:
            self.skipTest("only root can mount the folder")
        self.kept = self.place("batch", listen={"workers": 1})

    def start_limited(self, limit=LIMIT):
        return self.kept.start(starter=["unshare", "-m", "sh", "-ec", MOUNT, str(limit)])

    def change(self, command, numbers):
        return lab.dht("-S", self.kept.address, "--tries", "30", command, "--stdin", "--ip",
                       kept.PROVIDER, stdin="\n".join(f"{n:064}" for n in numbers)).returncode

    def start_with_too_many(self, scale=1):
        self.kept.start()
        self.assertEqual(self.change("put", range(scale * RECORDS)), 0)
        self.kept.server.stop()
        self.before = troubles.digest(self.kept.path / "state")
        server = self.start_limited(scale * LIMIT)
        self.kept.wait_fault("records.max_memory to a size, which drops the rest; then reload")
        return server

    def test_the_file_stays(self):
        server = self.start_with_too_many()
        status = self.kept.status()
        self.assertIn("add memory (MemoryMax=", status["storage"]["fault"])
        self.assertEqual(status["health"], "degraded")
        self.assertIn(status["records"], range(1, RECORDS))
        self.assertEqual(lab.dhtctl("-s", server.folder / "control", "export",
                                    self.kept.home / "backup").returncode, 1)
        server.stop()
        self.assertEqual(troubles.digest(self.kept.path / "state"), self.before)
        self.kept.start()
        status = self.kept.status()
        self.assertEqual((status["records"], status["health"]), (RECORDS, "healthy"))

    def test_a_refusal_does_not_advise_what_would_drop_records(self):
        self.start_with_too_many()
        self.assertNotEqual(self.change("put", range(RECORDS, RECORDS + 1000)), 0)
        refused, = (reason for reason in self.kept.status()["reasons"] if "refused" in reason)
        self.assertIn("(the stored records fill the memory: add memory, and reload)", refused)

    def test_more_memory_keeps_the_changes_of_meanwhile(self):
        server = self.start_with_too_many()
        with lab.Client(self.kept.address) as client:
            keys = [bytes.fromhex(f"{number:064}") for number in range(0, RECORDS, 400)]
            withdrawn = [int(key.hex()) for key in kept.found_of(client, keys)]
        self.assertEqual(self.change("drop", withdrawn), 0)
        groups = pathlib.Path(f"/proc/{server.process.pid}/root/sys/fs/cgroup")
        for path in groups / "memory.max", groups / "memory/memory.limit_in_bytes":
            path.unlink()
        fleet.call(server, "Reload")
        self.kept.wait_mended()
        server.stop()
        self.kept.start()
        status = self.kept.status()
        self.assertEqual((status["records"], status["health"]),
                         (RECORDS - len(withdrawn), "healthy"))

    def test_a_reload_with_a_written_limit_warns_that_it_drops_records(self):
        """The value is that of the default, so no setting changes. The table is larger, because
        a start allows 2 MiB beyond the limit."""
        server = self.start_with_too_many(scale=2)
        server.conf.write_text(lab.config_text(
            lab.merged(server.settings, {"records": {"max_memory": "50%"}})))
        for options in ["--dry-run"], []:
            run = lab.dhtctl("-s", server.folder / "control", "reload", *options)
            self.assertIn("now loads its stored records, and drops", run.stdout + run.stderr)
            self.assertNotIn("the next start", run.stdout + run.stderr)
        self.kept.wait_mended()
        lab.wait_for(lambda: self.kept.status()["storage"]["setAside"], "the file is set aside")
        self.assertEqual(troubles.digest(self.kept.path / "state.aside-1"), self.before)
        self.assertTrue(troubles.export_warns(server))

    def test_a_written_limit_drops_what_does_not_fit_only_once(self):
        self.start_with_too_many().stop()
        self.kept.settings = lab.merged(self.kept.settings, {"records": {"max_memory": "50%"}})
        self.start_limited()
        lab.wait_for(lambda: self.kept.status()["storage"]["setAside"], "the file is set aside")
        self.assertEqual(troubles.digest(self.kept.path / "state.aside-1"), self.before)
        self.assertIn(self.kept.status()["records"], range(1, RECORDS))
        self.kept.server.stop()
        self.start_limited()
        self.assertIsNone(self.kept.status()["storage"]["setAside"])

    def test_memory_high_drops_records_only_for_a_size(self):
        if "0::" not in pathlib.Path("/proc/self/cgroup").read_text():
            self.skipTest("there is no cgroup of version 2")
        self.start_with_too_many().stop()
        starter = ["unshare", "-m", "sh", "-ec", MOUNT_HIGH, str(LIMIT)]
        for records in {}, {"max_memory": "50%"}:
            self.kept.settings = lab.merged(self.kept.settings, {"records": records})
            self.kept.start(starter=starter)
            self.kept.wait_fault("its records do not fit in memory")
            self.kept.server.stop()
            self.assertEqual(troubles.digest(self.kept.path / "state"), self.before)
        self.kept.settings = lab.merged(self.kept.settings, {"records": {"max_memory": "6M"}})
        self.kept.start(starter=starter)
        lab.wait_for(lambda: self.kept.status()["storage"]["setAside"], "the file is set aside")

    def test_a_server_that_was_full_goes_on_storing(self):
        """Its journal also has many records that have come and gone."""
        self.start_limited()
        for start in range(0, RECORDS, RECORDS // 4):
            numbers = range(start, start + RECORDS // 4)
            self.change("put", numbers)
            self.change("drop", numbers)
        self.assertNotEqual(self.change("put", range(RECORDS)), 0)
        for first in (0, 100):
            count = self.kept.status()["records"]
            self.kept.server.stop()
            self.start_limited()
            status = self.kept.status()
            self.assertEqual((status["records"], status["storage"]["fault"],
                              status["storage"]["setAside"]), (count, None, None))
            self.assertEqual(self.change("drop", range(first, first + 100)), 0)


if __name__ == "__main__":
    lab.main()
