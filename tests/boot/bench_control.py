# SPDX-License-Identifier: BSD-2-Clause
"""How much hostile clients of the control socket slow the datagrams down: their p99 with each
attack over that without, in a booted machine with dht's packages (DHT_DEBS).

The datagrams come from `dht bench` with one request under way, so that its own speed does not
matter. Each pair of measurements is one without an attack and one with it, from a process of its
own. There are DHT_PAIRS pairs (9) for each attack. The result is the median of their ratios, with
the lowest and the highest, as a single measurement on a shared machine says nothing.

Where processors are few, an attacker also costs something by merely running. Two attacks on sockets
that have nothing to do with dht show how much: 'bystander' for those that never pause, 'echo' for
those that wait between their calls. Arguments: which attacks.
"""
import contextlib
import ctypes
import json
import multiprocessing
import os
import socket
import statistics
import sys
import time

import artifacts
import lab

PAIRS = int(os.environ.get("DHT_PAIRS") or 9)
SECONDS = int(os.environ.get("DHT_SECONDS") or 2)
SOCKET = "/run/dht/control"
MONITOR = b'{"method":"org.dht.Control.Monitor","parameters":{"level":"debug"},"more":true}\0'


def connect(path):
    one = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    one.settimeout(0.5)
    one.connect(path)
    return one


def spread(path, done, count, act):
    """Calls act() on `count` new connections, at an even pace over the whole time."""
    start, held = time.monotonic(), []
    for number in range(count):
        pause = start + SECONDS * number / count - time.monotonic()
        if done.is_set():
            break
        if pause > 0:
            time.sleep(pause)
        with contextlib.suppress(OSError):
            one = connect(path)
            held.append(one)
            act(one)
        while len(held) > 60:
            held.pop(0).close()
    for one in held:
        one.close()


def connects(path, done):
    """Makes 10,000 connections that say nothing."""
    spread(path, done, 10000, lambda one: None)


def halves(path, done):
    """Sends messages that never end."""
    spread(path, done, 1000, lambda one: one.sendall(b'{"method":"org.dht.Control.Get'))


def rubbish(path, done):
    """Sends a megabyte of rubbish in each of 20 connections."""
    spread(path, done, 20, lambda one: one.sendall(bytes(range(1, 256)) * 4112))


def streams(path, done):
    """Has 40 clients that never read their stream, while the log gets 50 lines a second."""
    held = []
    for _ in range(40):
        held.append(connect(path))
        held[-1].sendall(MONITOR)
    caller = connect(path)
    level = json.dumps({"method": "org.dht.Control.SetLogLevel",
                        "parameters": {"level": "info"}}).encode() + b"\0"
    while not done.is_set():
        with contextlib.suppress(OSError):
            caller.sendall(level)
            caller.recv(4096)
        time.sleep(0.02)
    for one in held + [caller]:
        one.close()


def calls(path, done):
    """Has one client that asks for all counters as fast as it gets answers."""
    one = connect(path)
    while not done.is_set():
        with contextlib.suppress(OSError):
            one.sendall(b'{"method":"org.dht.Control.GetStats"}\0')
            one.recv(65536)
    one.close()


def denied(path, done):
    """Asks for changes as a user who may connect, but not change anything."""
    shutdown = b'{"method":"org.dht.Control.Shutdown"}\0'
    # Only root may go through /proc. The server sees the user who connects.
    os.chdir(os.path.dirname(path))
    os.setresuid(65534, 65534, 65534)
    one = connect(os.path.basename(path))
    with contextlib.suppress(OSError):
        while not done.is_set():
            one.sendall(shutdown)
            answer = one.recv(4096)
            assert b"PermissionDenied" in answer, answer
            time.sleep(0.002)


def bystander(_, done):
    """Does what 'connects' does, on a socket of its own."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    listener.bind("\0dht-bystander-%d" % os.getpid())
    listener.listen(64)
    listener.setblocking(False)

    def act(_):
        with contextlib.suppress(OSError):
            listener.accept()[0].close()

    spread(listener.getsockname(), done, 10000, act)
    listener.close()


def echo(_, done):
    """Does what 'denied' does, with a process of its own that only echoes."""
    here, there = socket.socketpair()
    if os.fork() == 0:
        here.close()
        while data := there.recv(4096):
            there.sendall(data)
        os._exit(0)
    there.close()
    while not done.is_set():
        here.sendall(b"x" * 45)
        here.recv(4096)
        time.sleep(0.002)
    here.close()
    os.wait()


ATTACKS = (bystander, connects, halves, rubbish, streams, calls, echo, denied)


def run_attack(attack, path, done):
    """Runs an attack in a process of its own, which ends with this one."""
    ctypes.CDLL(None).prctl(1, 9)  # PR_SET_PDEATHSIG, SIGKILL
    attack(path, done)


def measure(machine, attack):
    """The p99 in microseconds of one measurement. attack None: without one."""
    fork = multiprocessing.get_context("fork")
    done, process = fork.Event(), None
    if attack:
        process = fork.Process(target=run_attack,
                               args=(attack, str(machine.path(SOCKET)), done))
        process.start()
    answer = json.loads(machine.run("dht", "-o", "json", "bench", "--connections", "1", "--depth",
                                    "1", "--get-share", "100", "--seconds",
                                    str(SECONDS)).stdout)
    done.set()
    if process:
        process.join(10)
        assert process.exitcode == 0, f"{attack.__name__} ended with {process.exitcode}"
    gets, = (one for one in answer["results"] if one["operation"] == "get")
    return gets["p99Microseconds"]


def main():
    with lab.System() as machine:
        machine.start()
        machine.install(*artifacts.debs())
        machine.run("systemctl", "start", "dht")
        machine.run("chmod", "0666", SOCKET)
        chosen = sys.argv[1:] or [attack.__name__ for attack in ATTACKS]
        for attack in (one for one in ATTACKS if one.__name__ in chosen):
            ratios, quiet = [], []
            for _ in range(PAIRS):
                quiet.append(measure(machine, None))
                ratios.append(measure(machine, attack) / quiet[-1])
            print(f"{attack.__name__:10} p99 {statistics.median(ratios):5.2f} times "
                  f"({min(ratios):.2f} to {max(ratios):.2f}) of "
                  f"{statistics.median(quiet) :.0f} us quiet", flush=True)
            assert machine.run("dhtctl", "status", check=False).returncode in (0, 8)


if __name__ == "__main__":
    reason = lab.why_not() or ("" if artifacts.debs() else "no packages in DHT_DEBS")
    if reason:
        print(f"SKIP: {reason}")
        sys.exit(77)
    main()
