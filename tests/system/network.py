# SPDX-License-Identifier: BSD-2-Clause
"""Private networks for a test: servers in network namespaces, each with an interface eth0 on one
bridge.

No datagram leaves them, nothing outside is read or changed, and they disappear with the test."""
import ctypes
import socket
import subprocess
import unittest

import lab

HUB = "hub"


def setns(file):
    """Moves the calling thread into a network namespace."""
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Space:
    """A network namespace, held by a process that ends with this one."""

    def __init__(self):
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       stderr=subprocess.DEVNULL)
        if not self.holder.stdout.readline():
            self.end()
            raise unittest.SkipTest("no network namespace can be made here")
        self.run("ip", "link", "set", "lo", "up")

    @property
    def path(self):
        return f"/proc/{self.holder.pid}/ns/net"

    @property
    def starter(self):
        """The command prefix that runs a program in this namespace."""
        return ["nsenter", f"--net={self.path}"]

    def run(self, *words, stdin=""):
        run = subprocess.run([*self.starter, *map(str, words)], text=True, input=stdin,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             timeout=lab.PATIENCE, check=False)
        assert run.returncode == 0, f"{words}: {run.stdout}"
        return run.stdout

    def add(self, address, device="eth0"):
        self.run("ip", "address", "add", address, "dev", device)

    def socket(self, *arguments):
        """A socket in this namespace, for a process that is outside."""
        with open("/proc/thread-self/ns/net", "rb") as home:
            with open(self.path, "rb") as there:
                setns(there)
            try:
                return socket.socket(*arguments)
            finally:
                setns(home)

    def remove(self, address, device="eth0"):
        self.run("ip", "address", "del", address, "dev", device)

    def end(self):
        self.holder.stdin.close()
        self.holder.stdout.close()
        self.holder.wait(lab.PATIENCE)


class Wire:
    """One Ethernet segment: a bridge that namespaces are plugged into."""

    def __init__(self):
        self.hub, self.spaces, self.inner = Space(), [], []
        self.hub.run("ip", "link", "add", HUB, "type", "bridge")
        self.hub.run("ip", "link", "set", HUB, "up")

    def plug(self, space, device="eth0"):
        port = f"port{len(self.spaces)}"
        self.hub.run("ip", "link", "add", port, "type", "veth", "peer", "name", device, "netns",
                     space.holder.pid)
        self.hub.run("ip", "link", "set", port, "master", HUB, "up")
        space.run("ip", "link", "set", device, "up")
        self.spaces.append(space)

    def set_link(self, space, state):
        """Pulls a machine's cable ("down"), or puts it back ("up")."""
        self.hub.run("ip", "link", "set", f"port{self.spaces.index(space)}", state)

    def place(self, *addresses):
        """Adds a machine with these addresses."""
        space = Space()
        self.plug(space)
        for address in addresses:
            space.add(address)
        return space

    def behind(self, outer, inner, mapped=0):
        """Adds a machine with the address `inner`, behind a NAT router with the address `outer`.
        The router forwards everything to `inner`. With `mapped` it forwards only ports, as for a
        container: each of a server's ports is reached at its number plus `mapped`."""
        router, space = self.place(outer + "/24"), Space()
        self.inner.append(space)
        gate = inner.rpartition(".")[0] + ".1"
        router.run("ip", "link", "add", "inner", "type", "veth", "peer", "name", "eth0", "netns",
                   space.holder.pid)
        router.run("ip", "link", "set", "inner", "up")
        router.add(gate + "/24", "inner")
        space.run("ip", "link", "set", "eth0", "up")
        space.add(inner + "/24")
        space.run("ip", "route", "add", "default", "via", gate)
        router.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
        way = f"dnat to {inner}" if not mapped else "dnat to udp dport map { %s }" % ", ".join(
            f"{port + mapped} : {inner} . {port}" for port in (8470, 8471, 8472))
        router.run("nft", "-f", "-", stdin=f"""
            table ip nat {{
                chain in {{
                    type nat hook prerouting priority -100;
                    ip daddr {outer} {way};
                }}
                chain out {{
                    type nat hook postrouting priority 100;
                    oifname "eth0" masquerade;
                }}
            }}""")
        return space

    def end(self):
        for space in self.inner + self.spaces:
            space.end()
        self.hub.end()
