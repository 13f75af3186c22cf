# SPDX-License-Identifier: BSD-2-Clause
"""Machines on loopback addresses that publish and follow channels, and a channel's records as
PROTOCOL.md describes them."""
import contextlib
import ctypes
import ctypes.util
import hashlib
import ipaddress
import json
import os
import pathlib
import shutil
import struct

import lab
import mounts
import raw
import seeded
import testbed
from machines import NEAR, MachinesTest

HOLDER, FOLLOWER, UNSERVED = 0, 1, 3
NOW = 2**32  # for records: an earlier time would make the server look as if it had restarted
_sodium = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so.23")


class Signer:
    """A signing key, and one of its channels."""

    def __init__(self, name="model", seed=None):
        self.seed, public = seed or seeded.data(32), ctypes.create_string_buffer(32)
        self.secret = ctypes.create_string_buffer(64)
        _sodium.crypto_sign_seed_keypair(public, self.secret, self.seed)
        self.channel = f"{name}@{public.raw.hex()}"
        self.id, self.public = hashlib.sha256(self.channel.encode()).digest(), public.raw

    def save(self, path):
        path.touch(0o600)
        path.write_text(f"dht-signing-key-1 {self.seed.hex()}\n")
        return path

    def sign(self, text):
        signature = ctypes.create_string_buffer(64)
        _sodium.crypto_sign_detached(signature, None, text, ctypes.c_ulonglong(len(text)),
                                     self.secret)
        return signature.raw

    def record(self, sequence, listed, previous=bytes(32), channel_id=None, time=None, place=b"",
               grant=b""):
        fields = struct.pack(">IQ32s32s", sequence, time or NOW, bytes.fromhex(listed), previous)
        text = (b"dht trial 1" if place else b"dht release 1") + (channel_id or self.id)
        return self.sign(text + fields + place + grant) + fields + place + grant

    def grant(self, term, person):
        """person: a Signer, whose name is that of its channel."""
        fields = struct.pack(">H32s32s", term, person.public, person.channel.split("@")[0].encode())
        return self.sign(b"dht grant 1" + self.id + fields) + fields

    def label(self, sequence, listed, text, channel_id=None):
        fields = struct.pack(">IQ", sequence, NOW)
        signed = b"dht label 1" + (channel_id or self.id) + fields + bytes.fromhex(listed)
        return f"{(self.sign(signed + text.encode()) + fields).hex()} {text}"

    def staged(self, sequence, listed, machine, **more):
        """machine: the address and port that it gives a turn; with the port 0, none."""
        place = ipaddress.ip_address(f"::ffff:{machine[0]}").packed + struct.pack(">H", machine[1])
        return self.record(sequence, listed, place=place, **more)

    def message(self, record, field="record", **more):
        return json.dumps({"channel": self.channel, field: record.hex(), **more}).encode()

    def key(self, number, role=HOLDER):
        return hashlib.sha256(self.id + struct.pack(">BI", role, number)).hexdigest()[:48]


def fill(folder):
    """Leaves no space on the folder's disk."""
    with contextlib.suppress(OSError), open(folder / "filler", "wb", 0) as filler:
        while True:
            filler.write(bytes(65536))


def contents(folder):
    """All that is in a folder: bytes for a file, text for a link, None for an empty folder."""
    found = {}
    for path in pathlib.Path(folder).rglob("*"):
        name = str(path.relative_to(folder))
        if path.is_symlink():
            found[name] = os.readlink(path)
        elif path.is_file():
            found[name] = path.read_bytes()
        elif not any(path.iterdir()):
            found[name] = None
    return found


def write(folder, files):
    """The reverse of contents()."""
    shutil.rmtree(folder, ignore_errors=True)
    for name, data in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if data is None:
            path.mkdir()
        elif isinstance(data, str):
            path.symlink_to(data)
        else:
            path.write_bytes(data)


class Node(testbed.Machine):
    """A machine that publishes `source`, or follows into `folder`."""

    def __init__(self, test, *options, serves=True, **place):
        super().__init__(test.bed, **place)
        self.test, self.options, self.follower = test, options, None
        self.settings = {"metrics": [f"{self.ip}:{testbed.METRICS}"]}
        self.folder, self.source = self.shared / "model", self.shared / "next"
        self.current = self.folder / "current"
        if serves:
            self.serve()

    def start(self, *arguments, **more):
        near = ("--neighbours", NEAR) if arguments[0] != "share" and not self.space else ()
        key = getattr(self.test, "key_options", ())
        return super().start(*arguments, *near, *key, **{"cwd": self.shared, **more})

    def serve(self):
        return super().serve(*self.options)

    def follow(self, *options, channel=None, **more):
        self.follower = self.start("follow", channel or self.test.channel, self.folder, *options,
                                   **more)
        return self

    def publish(self, *arguments, files=None, status=0, name="model", **more):
        """Returns the JSON output."""
        if files is not None:
            write(self.source, files)
            arguments = (self.source, *arguments)
        process = self.start("-o", "json", "publish", name, "--signing-key", self.test.key,
                             *arguments, **more)
        text, notes = process.communicate(timeout=2 * lab.PATIENCE)
        if process.returncode != status:
            self.test.fail("\n".join([text, notes, *(one.describe() for one in self.bed.processes),
                                      f"dht publish: status {process.returncode}, not {status}"]))
        return json.loads(text)

    def sign(self, *arguments, form=None, **more):
        """Starts dht publish, for its messages."""
        return self.start(*(("-o", form) if form else ()), "publish", "model", "--signing-key",
                          self.test.key, *arguments, **more)

    def sequence(self):
        return int(os.readlink(self.current)[9:].split("-")[0]) if self.current.exists() else 0

    def reaches(self, sequence):
        lab.wait_for(lambda: self.sequence() == sequence, f"{self.ip} has release {sequence}")

    def marked(self):
        """The releases that are marked for deletion, and have not gone yet."""
        names = (path.name for path in self.folder.glob("releases/.*.old"))
        return sorted(int(name[1:].split("-")[0]) for name in names)

    def releases(self, waits=True):
        """waits: for the deletion, which goes on after the verdict."""
        if waits:
            lab.wait_for(lambda: not self.marked(), f"{self.ip} has deleted its old releases")
        names = (path.name for path in (self.folder / "releases").iterdir() if path.is_dir())
        return sorted(int(name.split("-")[0]) for name in names if name[0].isdigit())

    def ask(self, path, body=None):
        with self.request(path, "POST" if body else "GET", body) as answer:
            return answer.status, answer.read().decode(errors="replace")


class ChannelsTest(MachinesTest):
    """Each case has a channel of its own, and a machine that can publish it."""
    WAIT = ("--wait", f"{lab.PATIENCE}s")
    key_options = ()

    def setUp(self):
        super().setUp()
        self.signer = Signer()
        self.channel, self.key = self.signer.channel, self.signer.save(self.folder / "key")
        self.origin = Node(self)

    def use_share_key(self):
        """Replaces the origin. It and all later machines have a share key, as private files
        need."""
        self.origin.switch_off()
        key = self.folder / "share.key"
        key.touch(0o600)
        key.write_text(f"{seeded.data(32).hex()}\n")
        self.key_options = ("--key-file", key)
        self.origin = Node(self)

    def release(self, version, **more):
        return {"same": self.data, "sub/own": seeded.data(self.SIZE), "link": "sub/own",
                "empty": None, "version": str(version).encode(), **more}

    def followers(self, count, *options):
        nodes = [Node(self).follow(*options) for _ in range(count)]
        for node in nodes:
            self.row(node)
        return nodes

    def small_disk(self, size):
        mounts.own_mounts()
        node = Node(self)
        node.folder.mkdir()
        mounts.mount("none", node.folder, "tmpfs", options=f"size={size},mode=755")
        self.addCleanup(mounts.unmount, node.folder)
        return node

    def announced(self, key):
        """The addresses that the server lists under a key."""
        answer = self.client().ask(raw.lookup(txid := raw.txid(), [bytes.fromhex(key)]))
        return {provider.ip for provider in raw.sections_of(answer, txid)[0].providers}

    def progress(self, *more, form="json", name=None):
        return lab.dht("-S", self.server.address, "-o", form, "progress", "--neighbours", NEAR,
                       name or self.channel, *self.key_options, *more)

    def row(self, node, why="", name=None, **wanted):
        """Waits until a machine's row has these values, and `why` in its reason."""
        seen = []

        def found():
            seen[:] = json.loads(self.progress(name=name).stdout).get("machines", [])
            return next((row for row in seen if row["ip"] == node.ip and
                         wanted.items() <= row.items() and why in row.get("reason", "")), None)

        try:
            return lab.wait_for(found, f"{node.ip} has {wanted} {why}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {seen}") from None

    def states(self):
        return {row["ip"]: row["state"] for row in json.loads(self.progress().stdout)["machines"]}

    def reads(self, process, text):
        """Waits until the process prints a message with this text."""
        self.assertTrue(any(text in line for line in process.stderr), text)

    def have(self, nodes, files):
        for node in nodes:
            self.assertTrue(contents(node.current) == files, sorted(contents(node.current)))
