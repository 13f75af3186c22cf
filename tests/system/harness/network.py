# SPDX-License-Identifier: BSD-2-Clause
"""Private networks for a test: servers in network namespaces, each with an interface eth0 on one
bridge.

No datagram leaves them, nothing outside is read or changed, and they disappear with the test."""
import collections
import ctypes
import fcntl
import itertools
import os
import pathlib
import select
import socket
import struct
import subprocess
import threading
import time
import unittest

import lab

HUB, FABRIC = "hub", "fabric"
TUNSETIFF, IFF_TUN, IFF_TAP, IFF_NO_PI, IFF_VNET_HDR = 0x400454ca, 0x1, 0x2, 0x1000, 0x4000
TUNSETOFFLOAD, TUN_F_CSUM, TUN_F_TSO4 = 0x400454d0, 0x1, 0x2


def setns(file):
    """Moves the calling thread into a network namespace."""
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Space:
    """A network namespace, held by a process that ends with this one. more: unshare's options for
    other namespaces."""

    def __init__(self, *more):
        self.holder = subprocess.Popen(["unshare", "--net", *more, "sh", "-c", "echo; exec cat"],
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

    def batch(self, commands):
        """Gives ip many commands at once."""
        self.run("ip", "-batch", "-", stdin="\n".join(commands) + "\n")

    def add(self, address, device="eth0"):
        self.run("ip", "address", "add", address, "dev", device)

    def set_speed(self, device, mbit):
        """Limits what a device sends."""
        self.run("tc", "qdisc", "replace", "dev", device, "root",
                 *f"tbf burst 96k latency 20ms rate {mbit}mbit".split())

    def traffic(self, device):
        """The bytes that a device has received and sent."""
        table = pathlib.Path(f"/proc/{self.holder.pid}/net/dev").read_text()
        counts = table.partition(f" {device}:")[2].split()
        return int(counts[0]), int(counts[8])

    def socket(self, *arguments):
        """A socket in this namespace, for a process that is outside."""
        return self.call(socket.socket, *arguments)

    def call(self, function, *arguments):
        with open("/proc/thread-self/ns/net", "rb") as home:
            with open(self.path, "rb") as there:
                setns(there)
            try:
                return function(*arguments)
            finally:
                setns(home)

    def remove(self, address, device="eth0"):
        self.run("ip", "address", "del", address, "dev", device)

    def end(self):
        self.holder.stdin.close()
        self.holder.stdout.close()
        self.holder.wait(lab.PATIENCE)


class Own(Space):
    """The network namespace of a test that has made one for itself."""
    starter = ()

    def __init__(self):
        pass

    def end(self):
        self.run("ip", "link", "delete", HUB)


class Delay:
    """Two devices, each given as (namespace, name). What one sends arrives at the other after so
    many seconds. Not every kernel has netem. With IFF_VNET_HDR, packets of 64 KiB pass whole.
    A test may set `tap`, which gets each packet and returns the one to deliver."""

    def __init__(self, devices, seconds, flags):
        self.is_up, self.tap = True, lambda packet: packet
        self.ends = [space.call(os.open, "/dev/net/tun", os.O_RDWR) for space, _ in devices]
        for end, (_, name) in zip(self.ends, devices):
            fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH22x", name.encode(), flags | IFF_NO_PI))
            if flags & IFF_VNET_HDR:
                fcntl.ioctl(end, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
        self.thread = threading.Thread(target=self.carry, args=(seconds,), daemon=True)

    def start(self):
        """Both devices must be up."""
        self.thread.start()

    def carry(self, seconds):
        packets, other = collections.deque(), dict(zip(self.ends, self.ends[::-1]))
        while self.is_up:
            wait = max(0, packets[0][0] - time.monotonic()) if packets else seconds
            for end in select.select(self.ends, [], [], wait)[0]:
                packet = self.tap(os.read(end, 70000))
                packets.append((time.monotonic() + seconds, other[end], packet))
            while packets and packets[0][0] <= time.monotonic():
                os.write(*packets.popleft()[1:])

    def end(self):
        self.is_up = False
        self.thread.join()
        for end in self.ends:
            os.close(end)


class FarLink(Delay):
    """Two namespaces with these addresses, whose packets take so many seconds each way."""

    def __init__(self, addresses, seconds):
        if not os.access("/dev/net/tun", os.W_OK):
            raise unittest.SkipTest("this needs /dev/net/tun")
        self.spaces = [Space(), Space()]
        super().__init__([(space, "eth0") for space in self.spaces], seconds, IFF_TUN)
        for space, address in zip(self.spaces, addresses):
            space.add(address)
            space.run("ip", "link", "set", "eth0", "mtu", 9000, "up")
        self.start()

    def end(self):
        super().end()
        for space in self.spaces:
            space.end()


class Wire:
    """One Ethernet segment: a bridge that namespaces are plugged into. hub: the namespace that has
    the bridge; by default a new one."""

    def __init__(self, hub=None):
        self.hub, self.ports, self.inner = hub or Space(), {}, []
        self.numbers, self.has_fabric = itertools.count(), False
        # Without an address of its own, a bridge changes it when a certain machine is unplugged.
        self.hub.batch([f"link add {HUB} up address 02:01:00:00:00:01 type bridge"])

    def plug(self, space, device="eth0", bridge=HUB):
        """bridge: another one in the hub's namespace."""
        port = self.ports[space] = f"port{next(self.numbers)}"
        self.hub.batch([f"link add {port} up master {bridge} type veth peer name {device} "
                        f"netns {space.holder.pid}"])
        space.run("ip", "link", "set", device, "up")

    def plug_fabric(self, space, address):
        """Gives a machine the interface ib0, on a second switch."""
        if not self.has_fabric:
            self.hub.batch([f"link add {FABRIC} up address 02:01:00:00:00:02 type bridge"])
        self.has_fabric = True
        self.plug(space, "ib0", FABRIC)
        space.add(address, "ib0")

    def unplug(self, space):
        """Removes a machine, and ends its namespace."""
        self.hub.run("ip", "link", "delete", self.ports.pop(space))
        space.end()

    def set_link(self, space, state):
        """Pulls a machine's cable ("down"), or puts it back ("up")."""
        self.hub.run("ip", "link", "set", self.ports[space], state)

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
            f"{port + mapped} : {inner} . {port}" for port in (8469, 8470, 8471))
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
        for space in (*self.inner, *self.ports):
            space.end()
        self.hub.end()
