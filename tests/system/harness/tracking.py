# SPDX-License-Identifier: BSD-2-Clause
"""Servers that are BitTorrent trackers."""
import lab
from tracker import Tracker

ON = {"tracker": {"enabled": True}}
ALL_OWNERS = {"cluster": {"write_quorum": 3}}  # have a change when its client gets the answer


def source(number):
    """An address of a client; the server is at another one."""
    return f"127.{200 + number // 62500}.{number // 250 % 250}.{1 + number % 250}"


class TrackerTest(lab.LabTest):
    settings = ON

    def at(self, number, server=None, **more):
        one = Tracker((server or self.server).address, source(number), **more)
        self.addCleanup(one.close)
        return one
