# SPDX-License-Identifier: BSD-2-Clause
"""Machines with a share key and private files. They are those of joining.py. Of their users, ann is
in the group _dht-share, and eve is a guest."""
import hashlib
import os
import socket
import stat
import struct
import subprocess

import lab
import own_machine
import seeded
from joining import MINE, USERS, Fleet, as_user
from share_keys import PASS_SOCKET, read_all
from testbed import PORT

TOP, LOCAL, LARGE = "/srv/files", "127.0.0.1", 2_200_000
WAIT = ("--wait", f"{lab.PATIENCE}s")
UIDS = {"root": 0, **USERS}
CURE = "ask as root, or have this user added to the group _dht-share"


class File:
    """A new file with random bytes, which no coding changes."""

    def __init__(self, machine, name, mode=0o644, size=900):
        self.name, self.data = name, seeded.data(size)
        self.hash = hashlib.sha256(self.data).hexdigest()
        self.path = machine.path(os.path.join(TOP, name))
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.touch(mode)
        self.path.chmod(mode)
        self.path.write_bytes(self.data)

    def is_in(self, response):
        return self.data[60:120] in response or b"\r\n\r\ndhtpcs1" in response


class PrivateTest(Fleet):
    def setUp(self):
        super().setUp()
        own_machine.run("usermod", "--append", "--groups", "_dht-share", "ann")

    def machines(self, count, has_key=True, settings=""):
        cluster = self.cluster(1)
        token = self.keyed_token(cluster) if has_key else self.token(cluster, "--client")
        made = [self.machine(21 + n) for n in range(count)]
        for machine in made:
            machine.put(MINE, f'share: {{ patience = "1m"; {settings} }};\n')
            machine.join(token, "--share", TOP)
            machine.type("install", "-d", "-m", "777", "/run/out")
        self.own = made[-1]
        return made

    def pass_of(self, machine, user):
        with machine.space.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as one:
            os.seteuid(UIDS[user])
            try:
                one.connect(PASS_SOCKET)
            finally:
                os.seteuid(0)
            _, name, secret = struct.unpack("=I61s32s3x", one.recv(200))
        return name[:-1].decode(), secret.hex()

    def ask(self, machine, user, ip, path, headers=(), body=None, method="GET", is_plain=False):
        """Returns the whole response. Another machine is asked with the user's pass."""
        if body is not None:
            method, headers = "POST", [*headers, f"Content-Length: {len(body)}"]
        request = "\r\n".join([f"{method} {path} HTTP/1.0", *headers, "", ""]).encode()
        request += body or b""
        if ip != LOCAL and not is_plain:
            name, secret = self.pass_of(machine, user)
            return subprocess.run(
                [*machine.space.starter, "openssl", "s_client", "-quiet", "-connect",
                 f"{ip}:{PORT}", "-psk_identity", name, "-psk", secret],
                input=request, capture_output=True, timeout=lab.PATIENCE, check=False).stdout
        with machine.space.socket() as one:
            os.fchown(one.fileno(), UIDS[user], -1)
            one.settimeout(lab.PATIENCE)
            one.connect((ip, PORT))
            one.sendall(request)
            return read_all(one)

    def status(self, machine, user, ip, file, query="", **more):
        return int(self.ask(machine, user, ip, f"/sha256/{file.hash}{query}", **more)[9:12])

    def offered(self, machine, *files):
        """Waits until the machine sends these files to root, and has announced them."""
        for file in files:
            lab.wait_for(lambda: self.status(machine, "root", LOCAL, file, "?hop=1",
                                             method="HEAD") == 200, f"{file.name} is offered")
        machine.type("dht", "want", *(file.hash for file in files), *WAIT)

    def serve_as(self, machine, user):
        self.own = machine
        self.by_hand(user=user)

    def assert_closed(self, machine, name):
        self.assertEqual(machine.path(name).stat().st_mode & stat.S_IRWXO, 0, name)
        machine.type(*as_user("eve"), "cat", name, status=1)
