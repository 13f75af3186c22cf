# SPDX-License-Identifier: BSD-2-Clause
"""A network that booted machines share, made with tests/system/network.py. Each has an interface
eth0, whose cable can be pulled."""
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "system"))
import network  # noqa: E402


class Wire:
    """One segment of Ethernet. A machine is known by its first address."""

    def __init__(self):
        try:
            self.segment, self.spaces = network.Wire(), {}
        except unittest.SkipTest as why:
            raise AssertionError(why) from None  # a stage that boots nothing must not pass

    def plug(self, address):
        """Makes a place for a machine with this address. Returns what lab.Machine takes as its
        network."""
        self.spaces[address] = self.segment.place()
        self.add(address, address)
        return self.spaces[address].path

    def add(self, address, another):
        """Gives the machine another address."""
        more = [f"{another}/64", "nodad"] if ":" in another else [f"{another}/24"]
        self.spaces[address].run("ip", "address", "add", *more, "dev", "eth0")

    def pull(self, address):
        """Pulls the machine's cable."""
        self.segment.set_link(self.spaces[address], "down")

    def put_back(self, address):
        self.segment.set_link(self.spaces[address], "up")

    def end(self):
        self.segment.end()
