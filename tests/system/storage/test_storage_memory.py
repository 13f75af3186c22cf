# SPDX-License-Identifier: BSD-2-Clause
"""The process gets too little memory for the records in its file."""
import json
import os
import pathlib
import re
import resource
import signal
import subprocess

import fleet
import kept
import lab
import troubles

RECORDS, STEP = 500000, 10000
PERCENTS = (30, 40, 50, 60, 70, 80, 85, 90, 95, 100, 110, 150)  # of what a full server takes
ADVICE = "raise the process's limit"


def hash_of(number):
    return f"{number:064}"


def data_bytes(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(r"VmData:\s+(\d+)", status)[1]) << 10


class Memory(troubles.Trouble):
    def setUp(self):
        super().setUp()
        self.kept = self.place("batch", listen={"workers": 1})
        if self.kept.start().instrumented():
            self.skipTest("a sanitizer needs more memory than any limit allows")
        empty_bytes = data_bytes(self.kept.server)
        self.change("put", range(RECORDS))
        self.kept.server.stop()
        self.full_bytes = data_bytes(self.kept.start())
        self.record_bytes = self.full_bytes - empty_bytes
        self.kept.server.stop()

    def change(self, command, numbers, statuses=(0,)):
        run = subprocess.run(
            [lab.DHT, "-S", self.kept.address, "--tries", "30", command, "--stdin", "--ip",
             kept.PROVIDER], input="\n".join(map(hash_of, numbers)), text=True,
            capture_output=True, timeout=lab.PATIENCE, check=False)
        self.assertIn(run.returncode, statuses, run.stderr)
        return run.returncode

    def has_all(self, count=RECORDS):
        status = self.kept.status()
        self.assertEqual((status["records"], status["storage"]["setAside"]), (count, None))

    def test_a_start_and_a_stop_lose_nothing(self):
        """The records and the threads' stacks compete, so a server may or may not get ready."""
        lacked = []
        for percent in PERCENTS:
            limit = self.full_bytes * percent // 100
            server = self.kept.start(starter=["prlimit", f"--data={limit}"], wait=False)
            server.expected += (1,)
            lab.wait_for(lambda server=server: server.process.poll() is not None or
                         "ready on" in server.log(), "it is ready, or gives up")
            status, _ = server.stop()
            self.assertNotIn("records.max_memory", server.log())
            lacked.append(ADVICE in server.log())
            self.assertTrue(lacked[-1] or status == 0, server.log())
            self.kept.start()
            self.has_all()
        self.assertEqual((lacked[0], lacked[-1]), (True, False))

    def test_an_export_during_the_load_is_whole(self):
        """The control socket answers before a load from the page cache has ended."""
        control = self.kept.start(wait=False).folder / "control"

        def answered():
            run = lab.dhtctl("-s", control, "-o", "json", "export", "--format", "compact",
                             self.kept.home / "backup")
            return run.returncode != 3 and run

        run = lab.wait_for(answered, "the control socket answers")
        self.assertEqual(run.returncode, 0, run.stdout)
        self.assertEqual(json.loads(run.stdout)["records"], RECORDS)

    def test_a_limit_that_is_raised(self):
        """The folder comes late, so that the threads have their stacks before the records come."""
        away = self.kept.path.rename(self.kept.path.with_name("away"))
        server = self.kept.start()
        usual = resource.getrlimit(resource.RLIMIT_DATA)
        lowered = data_bytes(server) + self.record_bytes // 2
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (lowered, usual[1]))
        away.rename(self.kept.path)
        self.kept.wait_fault(f"Cannot allocate memory: {ADVICE}")
        self.assertIn(self.kept.status()["records"], range(1, RECORDS))
        self.assertEqual(lab.dhtctl("-s", server.folder / "control", "export",
                                    self.kept.home / "backup").returncode, 1)
        # A withdrawal takes no memory if its record is there.
        with lab.Client(self.kept.address) as client:
            keys = [bytes.fromhex(hash_of(number)) for number in range(0, RECORDS, 400)]
            withdrawn = [int(key.hex()) for key in kept.found_of(client, keys)]
        self.change("drop", withdrawn)
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, usual)
        self.kept.wait_mended()
        self.has_all(RECORDS - len(withdrawn))
        self.assertEqual(fleet.status(server)["reasons"], [])
        server.stop()
        self.kept.start()
        self.has_all(RECORDS - len(withdrawn))

    def test_a_running_server_names_the_cause_of_its_refusals(self):
        server = self.kept.start()
        usual = resource.getrlimit(resource.RLIMIT_DATA)
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (data_bytes(server), usual[1]))
        # A refusal is slow, because the allocator asks the kernel each time. So stop at the first.
        self.assertTrue(any(self.change("put", range(first, first + STEP), statuses=(0, 7))
                            for first in range(RECORDS, 2 * RECORDS, STEP)))
        resource.prlimit(server.process.pid, resource.RLIMIT_DATA, usual)
        refused, = [reason for reason in self.kept.status()["reasons"] if "refused" in reason]
        self.assertIn(ADVICE, refused)
        self.assertNotIn("records.max_records", server.log())

    def test_the_default_folder_is_not_given_up(self):
        """A server runs without a default folder that it cannot use, but this trouble may pass."""
        if os.geteuid() != 0:
            self.skipTest("only root can mount the folder")
        # With small stacks, it does not matter whether a thread can reuse that of an ended one.
        limited = ["prlimit", f"--stack={512 << 10}"]
        limit = data_bytes(self.kept.start(starter=limited)) - self.record_bytes // 2
        self.kept.server.stop()
        mounts = 'mount -t tmpfs tmpfs /var/lib; mkdir /var/lib/dht; mount --bind "$0" /var/lib/dht'
        server = self.kept.start(
            starter=["unshare", "-m", "sh", "-ec", f'{mounts}; exec "$@"', self.kept.path,
                     *limited, f"--data={limit}"],
            text=lab.config_text({"listen": self.kept.settings["listen"],
                                  "control": {"socket": str(self.kept.home / "control")}}),
            wait=False)
        server.expected += (1, -signal.SIGTERM)
        server.wait_line(f"Cannot allocate memory: {ADVICE}.*the start may fail; retrying")


if __name__ == "__main__":
    lab.main()
