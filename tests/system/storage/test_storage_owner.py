# SPDX-License-Identifier: BSD-2-Clause
"""The storage folder, or a file in it, belongs to another user or to another server."""
import ctypes
import os
import threading
import time

import lab
import troubles

CAPBSET_DROP, DAC_OVERRIDE, DAC_READ_SEARCH = 24, 1, 2

libc = ctypes.CDLL(None, use_errno=True)


class Owner(troubles.Trouble):
    def somebody_elses(self, place, path, want):
        """The server must name a path that belongs to another user, and use it once it no longer
        does."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        started, done = threading.Event(), threading.Event()
        os.chown(path, 65534, 65534)
        path.chmod(0o700)

        def start():  # dhtd's parent, without power over others' files; it has to stay
            for power in (DAC_OVERRIDE, DAC_READ_SEARCH):
                libc.prctl(CAPBSET_DROP, power, 0, 0, 0)
            place.start()
            started.set()
            done.wait()

        thread = threading.Thread(target=start)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(done.set)
        self.assertTrue(started.wait(lab.PATIENCE))
        place.wait_fault(want)
        known, self.known = self.known, []
        self.serves(place)
        os.chown(path, 0, 0)
        self.known += known
        self.is_well(place)

    def test_somebody_elses_folder(self):
        place = self.place()
        self.somebody_elses(place, place.path, f"{place.path}: Permission denied")

    def test_somebody_elses_files(self):
        """As when the files were copied back from a backup."""
        for name in ("state", "lock"):
            place = self.with_records()
            path = place.path / name
            self.somebody_elses(place, path, f"{path}: Permission denied")
            place.server.stop()
            self.known = []

    def test_another_servers_folder(self):
        """A copied dht.conf has another address, but the same folder. The second server must not
        use the folder, even while the first one restarts."""
        first = self.place()
        first.start()
        self.announce(first)
        second = self.place(path=first.path)
        known, self.known = self.known, []
        second.start()
        second.wait_fault(f"it is the folder of the server at {first.address}:8470")
        first.server.stop()
        time.sleep(6)  # the second server tries again every five seconds, and tells nobody
        second.wait_fault("give each server its own storage.path")
        self.serves(second)
        export = lab.dhtctl("-s", second.server.folder / "control", "export", second.home / "out")
        self.assertEqual(export.returncode, 0, export.stderr)  # none of its records is missing
        self.known = known
        first.start()
        self.is_well(first)

    def test_once_as_root(self):
        """Somebody has run the server once as root, to find a fault. The service must be able to
        use the files of that run."""
        if os.getuid():
            self.skipTest("only root can become somebody else")
        place = self.place()
        place.home.chmod(0o755)
        os.chown(place.path, 65534, 65534)
        (place.path / "old").write_bytes(b"")
        place.start()
        self.announce(place)
        place.server.stop()
        owners = {path.name: path.stat().st_uid for path in place.path.iterdir()}
        self.assertEqual(owners, dict.fromkeys(("lock", "members", "old", "state"), 65534))


if __name__ == "__main__":
    lab.main()
