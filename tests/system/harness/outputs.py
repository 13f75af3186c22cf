# SPDX-License-Identifier: BSD-2-Clause
"""Prints the form of some commands' output on a cluster of two servers, a line for each field.

tests/lint/interfaces.py compares these lines with those of the last release. They add to
tests/boot/user_day.py, whose only server has no peers and must not be stopped.
"""
import json
import re
import select
import sys

import fleet
import isolation
import lab

sys.path.append(str(lab.TOP / "tests/boot"))
json_shape = __import__("json_shape")

HASH, WHERE = "5ca1ab1e" * 8, ("--ip", "192.0.2.7", "--port", "80")
BENCH = ("bench", "--seconds", "1s", "--hashes", "10", "--connections", "1", "--depth", "1",
         "--get-share", "50")
CELLS = {"HASH": HASH, "ADDRESS:PORT": r"[\d.]+:\d+", "NUMBER": r"[\d.]+"}


def output(run):
    assert run.returncode == 0, run
    return run.stdout


def print_json(name, text):
    for line in text.splitlines() if name.endswith("--follow") else [text]:
        for path, description in json_shape.walk(json.loads(line), f"{name}: json"):
            print(f"{path} is {description}")


def print_plain(name, text):
    for line in re.sub("=.*", "=VALUE", text).splitlines():
        kinds = (next((kind for kind, form in CELLS.items() if re.fullmatch(form, cell)), cell)
                 for cell in line.split())
        print(f"{name}: plain:", *kinds)


def first_event(*arguments):
    want = lab.start_dht(*arguments, "want", "--follow", HASH)
    try:
        assert select.select([want.stdout], [], [], lab.PATIENCE)[0], "dht want prints nothing"
        return want.stdout.readline()
    finally:
        want.kill()
        want.communicate()


def options_for(server, form):
    return "-S", server.address, "--tries", "30", "-o", form


def stop(server, form, show):
    password = server.folder / "password"
    password.touch(0o600)
    password.write_text("secret\n")
    show("dht exit", output(lab.dht(*options_for(server, form), "exit", "--wait",
                                    f"{lab.PATIENCE}s", "--password-file", password)))


def client(server, form, show):
    options = options_for(server, form)
    for words in (("put", HASH, *WHERE), ("get", HASH), ("want", HASH), ("servers",), ("ping",),
                  BENCH):
        show(f"dht {words[0]}", output(lab.dht(*options, *words)))
    show("dht want --follow", first_event(*options))
    show("dht drop", output(lab.dht(*options, "drop", HASH, *WHERE)))


def knows_its_peer(server):
    """Whether the fields that are null at first have their values."""
    return [None not in (peer["lastHeardMilliseconds"], peer["clockOffsetMilliseconds"])
            for peer in fleet.peers(server).values()] == [True]


def main():
    isolation.enter()
    cluster = fleet.Fleet(2, lab.merged(fleet.BRISK, {"password": "secret"}))
    try:
        first, second = cluster.servers
        lab.wait_for(lambda: knows_its_peer(first), "a heartbeat")
        print_json("dhtctl peers", json.dumps(fleet.ctl(first, "peers")))
        client(first, "json", print_json)
        client(first, "plain", print_plain)
        stop(first, "json", print_json)
        stop(second, "plain", print_plain)
    finally:
        cluster.end()


main()
