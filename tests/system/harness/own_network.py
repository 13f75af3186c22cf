# SPDX-License-Identifier: BSD-2-Clause
"""Servers in network namespaces whose addresses a test changes."""
import subprocess

import fleet
import lab
import network


class NetworkTest(lab.CtlTest):
    """A test with a network of its own for its servers."""

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUp()
        self.wire = network.Wire()
        self.addCleanup(self.wire.end)

    def status(self, server):
        return fleet.status(server)

    def run_dht(self, space, server, *words):
        """Runs dht in a namespace, and returns what it prints."""
        run = subprocess.run([*space.starter, str(lab.DHT), "-S", server, "--tries", "30", *words],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True,
                             timeout=lab.PATIENCE, check=False)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout

    def answers(self, space, address):
        """Whether a client in this namespace gets an answer from this address."""
        run = subprocess.run([*space.starter, str(lab.DHT), "-S", address, "--tries", "1", "ping"],
                             stdin=subprocess.DEVNULL, capture_output=True, timeout=lab.PATIENCE,
                             check=False)
        return run.returncode == 0

    def wait_answer(self, space, address):
        """Waits for an answer: addresses may be tentative for a moment, also the client's."""
        lab.wait_for(lambda: self.answers(space, address), f"an answer from {address}")
