# SPDX-License-Identifier: BSD-2-Clause
"""The watchdog restarts a daemon in which any one thread hangs, and no daemon that is only busy.

DHT_DEBS is the folder of the .deb files; DHT_BUSY_S how long each busy time lasts (20 s; ten
minutes for the long run).
"""
import os
import sys
import time

import artifacts
import freeze
import lab
import load

BUSY_S = int(os.environ.get("DHT_BUSY_S") or 20)
GRACE_S = 2


class Watchdog(lab.BootTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.system.install(*artifacts.debs())
        cls.system.run("systemctl", "start", "dht")

    def restarts(self):
        return int(self.system.show("dht", "NRestarts")["NRestarts"])

    def running(self):
        pid = self.system.pid_of("dht")
        return pid if pid and self.system.show("dht", "SubState")["SubState"] == "running" else 0

    def hold(self, name, thread, limit_s):
        """Holds one thread. Returns the seconds until another daemon was ready."""
        before = self.restarts()
        with freeze.Held(thread):
            start = time.monotonic()
            lab.wait_for(lambda: self.restarts() > before, f"a restart for {name}", limit_s + 5)
            lab.wait_for(self.running, "the new daemon", 5)
            return time.monotonic() - start

    def test_each_thread(self):
        names = list(freeze.threads(self.running().host).values())
        period = self.system.show("dht", "WatchdogUSec")["WatchdogUSec"]
        limit_s = int(period.rstrip("s")) + GRACE_S
        self.assertGreaterEqual(len(names), 4, names)
        for index, name in enumerate(names):
            self.system.run("systemctl", "reset-failed", "dht")
            pid = self.running().host
            # A daemon that has just started has fed the watchdog once. The worst case comes after
            # that.
            time.sleep(1)
            seconds = self.hold(name, list(freeze.threads(pid))[index], limit_s)
            print(f"{name} held: another daemon after {seconds:.2f} s", file=sys.stderr)
            self.assertLessEqual(seconds, limit_s)
            self.system.run("dht", "ping")
        stuck = self.system.journal("dht", "DHT_EVENT=threadStuck")
        self.assertEqual({entry["DHT_THREAD"] for entry in stuck} & set(names),
                         {name for name in names
                          if name.startswith(("worker", "warden", "cluster", "storage"))})

    def busy(self, what):
        """Checks that the daemon answers a load for BUSY_S, and is not restarted."""
        pid, before = self.running(), self.restarts()
        with load.Load(self.system, pause=0.005) as client:
            time.sleep(BUSY_S)
        print(f"{what}: {client.sent} requests in {BUSY_S} s, {client.lost} lost",
              file=sys.stderr)
        self.assertEqual((self.running(), self.restarts()), (pid, before))

    def test_busy_processors(self):
        unit = "busy.service"
        loops = "for i in 1 2 3 4; do (while :; do :; done) & done; wait"
        self.system.run("systemd-run", "--unit", unit, "sh", "-c", loops)
        try:
            self.busy("all processors loaded twice")
        finally:
            self.system.run("systemctl", "stop", unit)

    def test_a_tenth_of_a_processor(self):
        if "cpu" not in self.system.controllers():
            self.skipTest("this machine's control groups have no cpu controller")
        self.system.run("systemctl", "set-property", "--runtime", "dht", "CPUQuota=10%")
        try:
            self.busy("CPUQuota=10%")
        finally:
            self.system.run("systemctl", "set-property", "--runtime", "dht", "CPUQuota=")


if __name__ == "__main__":
    if not artifacts.debs():
        print("SKIP: no packages in DHT_DEBS")
        sys.exit(77)
    lab.main()
