# SPDX-License-Identifier: BSD-2-Clause
"""Injects network faults with nftables, in a private network namespace.

enter() moves the whole process into a new network namespace, which has only a loopback interface
and ends with the process. Datagrams are dropped on input, so that the sender gets no error, as on a
real network."""
import ctypes
import itertools
import os
import re
import subprocess

CLONE_NEWNET = 0x40000000


def enter():
    """Enters a new network namespace. Returns None, or the reason why that is not possible."""
    if os.geteuid() != 0:
        return "needs root"
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        return f"no network namespaces: {os.strerror(ctypes.get_errno())}"
    try:
        # Turn UDP GSO off, so that captures and rules see single datagrams, as on a real network.
        subprocess.run(["ip", "link", "set", "lo", "up", "gso_max_segs", "1"], check=True,
                       capture_output=True)
        rules([])
    except (OSError, subprocess.CalledProcessError) as error:
        return f"no nftables here: {error}"
    return None


def rules(drops, egress=()):
    """Replaces all nftables rules. drops: for incoming datagrams; egress: for those that leave by
    loopback."""
    lines = ["flush ruleset", "table inet faults {", " chain in {",
             "  type filter hook input priority 0;", *(f"  {line}" for line in drops), " }", "}"]
    if egress:
        lines += ["table netdev faults {", " chain out {",
                  '  type filter hook egress device "lo" priority 0;',
                  *(f"  {line}" for line in egress), " }", "}"]
    subprocess.run(["nft", "-f", "-"], input="\n".join(lines) + "\n", text=True, check=True,
                   capture_output=True)


def heal():
    rules([])


def counted():
    """How many datagrams the rules were applied to."""
    run = subprocess.run(["nft", "list", "ruleset"], check=True, capture_output=True, text=True)
    return sum(map(int, re.findall(r"counter packets (\d+)", run.stdout)))


def one_way(pairs):
    """Rules that drop all datagrams from the first to the second address of each pair."""
    return [f"ip saddr {a} ip daddr {b} counter drop" for a, b in pairs]


def cut(pairs):
    return one_way(pairs) + one_way((b, a) for a, b in pairs)


def between(these, those):
    return list(itertools.product(these, those))


def loss(percent, addresses):
    """Rules that drop some percent of all datagrams among these servers."""
    among = ", ".join(addresses)
    return [f"ip saddr {{ {among} }} ip daddr {{ {among} }} numgen random mod 100 < {percent} "
            "counter drop"]


def duplicates(percent, addresses):
    among = ", ".join(addresses)
    return [f"ip saddr {{ {among} }} ip daddr {{ {among} }} numgen random mod 100 < {percent} "
            'counter dup to "lo"']
