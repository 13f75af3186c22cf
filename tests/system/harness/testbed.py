# SPDX-License-Identifier: BSD-2-Clause
"""The machine and the fleet of all tests and benchmarks.

A Bed builds a fleet, and ends it. Its machines are either addresses on this host's loopback, or
network namespaces on one switch, whose links can be slowed down and cut. A Machine has an address
and a home folder, and runs programs. A test that needs more steps adds them in a subclass."""
import collections
import contextlib
import http.client
import ipaddress
import itertools
import os
import pathlib
import select
import signal
import socket
import subprocess
import tempfile
import threading

import isolation
import lab
import network

PORT, METRICS, LOOPBACK = 8480, 8481, "127.0.0.0/8"
NOWHERE = "02:00:00:00:00:00"  # no machine has this Ethernet address
# A bed behind this prefix has no route out, and all that it starts and mounts ends with it.
ISOLATED = [isolation.RUN, "unshare", "--net", "--pid", "--mount-proc", "--kill-child"]


def _ethernet(ip):
    """It follows from the IP address, so what others have cached is right for a new machine."""
    return "02:00:" + ipaddress.ip_address(ip).packed[-4:].hex(":")


class Process(subprocess.Popen):
    """A program on a machine. `hits` has the signals that were sent to it. It writes to pipes, or
    in an isolated bed to a log in the current folder.

    env: more variables. options: for Popen."""

    def __init__(self, machine, name, command, env=None, **options):
        bed = machine.bed
        self.name, self.hits = f"{machine.name}.{name}", set()
        self.log = pathlib.Path(f"{self.name}.{next(machine.numbers)}.log")
        with contextlib.ExitStack() as stack:
            output = stack.enter_context(self.log.open("w")) if bed.is_isolated else subprocess.PIPE
            super().__init__([*machine.starter, *map(str, command)], **{
                "cwd": machine.home, "env": machine.environment(**env or {}), "text": True,
                "stdin": subprocess.DEVNULL, "stdout": output, "stderr": output,
                "preexec_fn": None if bed.is_isolated else lab.die_with_parent, **options})
        machine.processes.append(self)
        bed.processes.append(self)
        bed.defer(self.communicate)
        bed.defer(self.kill)

    def send_signal(self, sig):
        self.hits.add(sig)
        super().send_signal(sig)

    def end(self, sig=signal.SIGTERM):
        """Ends it, also if it is stopped. Returns whether that has worked."""
        self.send_signal(sig)
        self.send_signal(signal.SIGCONT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(lab.PATIENCE)
        return self.returncode is not None

    def said(self):
        return self.log.read_text(errors="replace")

    def describe(self):
        """A line for a test that has failed: how the process has ended or where its threads wait,
        and its last unread messages."""
        parts = [self.name, "running" if self.poll() is None else f"status {self.returncode}"]
        if self.returncode is None:
            with contextlib.suppress(OSError):
                parts += [f"{(task / 'comm').read_text().strip()} in {(task / 'wchan').read_text()}"
                          for task in pathlib.Path(f"/proc/{self.pid}/task").iterdir()]
        if self.stderr and not self.stderr.closed and select.select([self.stderr], [], [], 0)[0]:
            parts.append(repr(os.read(self.stderr.fileno(), 65536)[-500:]))
        return ", ".join(parts)


class Machine:
    """Its dht share serves the folder `shared`, with `settings`. A method that changes its link
    needs a bed with a network.

    program: another dht than this build's. place: for Bed.plug()."""

    def __init__(self, bed, ip=None, name=None, program=None, **place):
        self.bed, self.ip, self.program = bed, ip or bed.new_address(), program or bed.program
        self.name, self.at = name or self.ip, f"{self.ip}:{PORT}"
        self.space = bed.plug(self.ip, **place)
        self.home = bed.folder / self.name
        self.shared, self.conf = self.home / "files", self.home / "share.conf"
        self.shared.mkdir(parents=True, exist_ok=True)
        self.variables, self.settings = {"HOME": str(self.home)}, {}
        self.service, self.log = None, ""
        self.processes, self.numbers = [], itertools.count()
        self._cuts, self._cuts_lock = collections.Counter(), threading.Lock()

    # ---- Programs ----

    @property
    def starter(self):
        """The command prefix that runs a program here."""
        return self.space.starter if self.space else []

    def environment(self, **more):
        return lab.clean_environment(**{**self.bed.variables, **self.variables, **more})

    def spawn(self, *command, **options):
        """Starts any program, in the home folder."""
        return Process(self, pathlib.Path(command[0]).name, command, **options)

    def start(self, *arguments, name="dht", before=(), **options):
        """Starts dht. name: for its log. before: a command prefix."""
        return Process(self, name, [*before, self.program or lab.DHT, *arguments], **options)

    def said(self):
        """What its programs have written to their logs, in an isolated bed."""
        return "".join(process.said() for process in self.processes)

    def switch_off(self):
        """The newest program ends first, so that no client sees its service go."""
        for process in reversed(self.processes):
            process.kill()
            process.wait()

    # ---- dht share ----

    def configure(self, **more):
        """Writes share.conf, with these settings beside its own."""
        self.conf.write_text(lab.config_text({"share": {
            "folders": [str(self.shared)], "to": [self.bed.network], **self.settings, **more}}))

    def start_service(self, *arguments, **options):
        """Starts dht share with the share.conf that configure() has written."""
        if self.bed.network == LOOPBACK:
            arguments = ("--listen", self.at, "--neighbours", LOOPBACK, *arguments)
        self.service = self.start("share", "--config", self.conf, *arguments, name="share",
                                  **options)
        self.log = ""

    def wait_sharing(self):
        """Waits until dht share has announced its files."""
        if self.bed.is_isolated:
            lab.wait_for(lambda: "sharing " in self.service.said(), f"{self.name} shares")
        else:
            assert "sharing" in self.service.stdout.readline(), self.service.stderr.read()

    def serve(self, *arguments, **options):
        """All three steps. Returns the machine."""
        self.configure()
        self.start_service(*arguments, **options)
        self.wait_sharing()
        return self

    def reload(self, **more):
        """Gives its running dht share these settings beside its own."""
        self.configure(**more)
        run = lab.dht("share", "--reload", self.service.pid)
        assert run.returncode == 0, run.stderr

    def logs(self, text):
        """Waits until dht share has written this text to its pipe."""
        def has_come():
            if select.select([self.service.stderr], [], [], 0)[0]:
                self.log += os.read(self.service.stderr.fileno(), 65536).decode(errors="replace")
            return text in self.log
        lab.wait_for(has_come, f"the log says {text}")

    # ---- Requests ----

    def connect(self, ip=None, port=PORT, client=None):
        """A TCP connection from this machine, by default to itself. client: its own address."""
        connection = self.space.socket() if self.space else socket.socket()
        self.bed.defer(connection.close)
        connection.settimeout(lab.PATIENCE)
        try:
            if client:
                connection.bind((client, 0))
            connection.connect((ip or self.ip, port))
        except OSError:
            connection.close()
            raise
        return connection

    def request(self, path, method="GET", body=None, port=PORT, client=None, **headers):
        """An HTTP request from this machine to itself. The connection ends with the response that
        is returned. In a header's name, _ stands for -."""
        connection = http.client.HTTPConnection(self.ip, port)
        with self.connect(port=port, client=client) as connection.sock:
            connection.request(method, path, body,
                               {name.replace("_", "-"): value for name, value in headers.items()})
            response = http.client.HTTPResponse(connection.sock, method=method)
        response.begin()
        self.bed.defer(response.close)
        return response

    def metrics(self):
        """{name: value}, of a dht share that has its metrics at METRICS."""
        with self.request("/metrics", port=METRICS) as response:
            rows = [line.rpartition(" ") for line in response.read().decode().splitlines()]
        return {name: float(value) for name, _, value in rows if not name.startswith("#")}

    # ---- Its link ----

    def set_speed(self, mbit, is_down=False):
        """Limits what it sends, or with is_down what it receives."""
        if is_down:
            self.bed.wire.hub.set_speed(self.bed.wire.ports[self.space], mbit)
        else:
            self.space.set_speed("eth0", mbit)

    def set_cable(self, state):
        """Pulls its cable ("down"), or puts it back ("up")."""
        self.bed.wire.set_link(self.space, state)

    def cut(self, machines, change):
        """Makes all its packets to these machines get lost (1), or undoes that (-1)."""
        with self._cuts_lock:
            self._cuts.update({other.ip: change for other in machines})
            self.space.batch(
                f"neighbour replace {other.ip} dev eth0 lladdr "
                f"{NOWHERE if self._cuts[other.ip] else _ethernet(other.ip)}" for other in machines)

    def traffic(self):
        """The bytes that it has received and sent."""
        return self.space.traffic("eth0")


class Bed:
    """defer: takes what is to be done at the end, such as a test's addCleanup. Without it the bed
    is isolated: its process must run behind ISOLATED.

    folder: for the machines' homes. network: such as "192.0.2.0/24", for namespaces on a switch.
    ips: the addresses that a large fleet will have. hub: for network.Wire. program: the machines'
    dht. variables: for their environment."""

    def __init__(self, defer=None, folder=None, network=LOOPBACK, ips=(), hub=None, program=None,
                 **variables):
        self.is_isolated, self.defer = not defer, defer or (lambda *_: None)
        self.network, self.ips, self.program, self.variables = network, ips, program, variables
        self.spaces, self.processes = {}, []
        self.folder = folder or self._new_folder()
        self.wire = None if network == LOOPBACK else self._new_wire(hub)

    def _new_folder(self):
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.defer(folder.cleanup)
        return pathlib.Path(folder.name)

    def _new_wire(self, hub):
        wire = network.Wire(hub)
        self.defer(wire.end)
        return wire

    def new_address(self):
        if not self.wire:
            return lab.address()
        addresses = map(str, ipaddress.ip_network(self.network).hosts())
        return next(ip for ip in addresses if ip not in self.spaces)

    def plug(self, ip, prefix=None, bridge=network.HUB, namespaces=(), fabric=None):
        """Returns the namespace that has this address, and makes it if need be. On the loopback
        there is none. prefix: the length of its IPv4 subnet. namespaces: for network.Space.
        fabric: an address such as "198.51.100.7/24", for an older interface on a second switch."""
        if self.wire and ip not in self.spaces:
            space = self.spaces[ip] = network.Space(*namespaces)
            if fabric:
                self.wire.plug_fabric(space, fabric)
            self.wire.plug(space, bridge=bridge)
            # The kernel has one table of 1024 learnt neighbours for all namespaces. Fixed entries
            # need no room in it.
            space.batch([
                f"link set eth0 address {_ethernet(ip)}",
                f"address add {ip}/64 dev eth0 nodad" if ":" in ip else
                f"address add {ip}/{prefix or self.network.partition('/')[2]} dev eth0",
                *(f"neighbour replace {other} dev eth0 lladdr {_ethernet(other)}"
                  for other in self.ips if other != ip)])
            if prefix == 32:
                space.run("ip", "route", "add", self.network, "dev", "eth0")
        return self.spaces.get(ip)

    def unplug(self, ip):
        """Ends the namespace that has this address, if there is one."""
        if ip in self.spaces:
            self.wire.unplug(self.spaces.pop(ip))

    def share(self, machines, *arguments, **settings):
        """Starts dht share on all these machines at once, and waits for them."""
        for machine in machines:
            machine.configure(**settings)
            machine.start_service(*arguments)
        for machine in machines:
            machine.wait_sharing()
