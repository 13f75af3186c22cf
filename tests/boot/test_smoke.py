# SPDX-License-Identifier: BSD-2-Clause
"""The shortest life of the package in a booted Debian: install, start, look, stop, reboot."""
import json

import artifacts
import lab

HASH = "5ca1ab1e" * 8


class Smoke(lab.BootTest):
    def answer(self, program, *arguments):
        return json.loads(self.system.run(program, "-o", "json", *arguments).stdout)

    def state(self):
        return self.system.show("dht", "ActiveState")["ActiveState"]

    def test_a_record_outlives_a_shutdown_and_a_reboot(self):
        self.system.install(*artifacts.debs())
        self.system.run("systemctl", "stop", "dht")
        self.system.run("systemctl", "start", "dht")
        self.assertEqual(self.answer("dhtctl", "peers"), {"peers": []})
        self.system.run("dht", "--timeout", "60s", "put", HASH, "--ip", "192.0.2.7")
        self.assertGreater(self.answer("dhtctl", "stats")["requests"]["announce"], 0)

        self.system.run("dhtctl", "shutdown")
        lab.wait_for(lambda: self.state() == "inactive", "the service stops")
        self.assertEqual(self.system.show("dht", "Result"), {"Result": "success"})

        self.system.poweroff()
        self.system.start()
        self.assertEqual(self.state(), "active")
        self.system.run("dhtctl", "wait")
        found, = self.answer("dht", "--timeout", "60s", "get", HASH)["results"]
        self.assertEqual([one["ip"] for one in found["providers"]], ["192.0.2.7"])


if __name__ == "__main__":
    lab.main()
