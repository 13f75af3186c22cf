# SPDX-License-Identifier: BSD-2-Clause
"""Samples of what each release has stored (tests/system/stored/README.md): their file format, and
the fixed inputs from which write_samples.py makes them. Never change an input, because the tests
expect it in the samples of all releases."""
import base64
import contextlib
import errno
import hashlib
import json
import lzma
import os
import stat
import struct
import textwrap
import unittest

import lab

FOLDER = lab.TOP / "tests/system/stored/samples"
TEXT_MAX = 16384
INODE = "its inode number"  # stands for that number in an extended attribute

# ---- The inputs ----

CLUSTER_KEY, SHARE_KEY, NEXT_SHARE_KEY, CLIENT_KEY, SIGNING_SEED = (
    bytes(range(first, first + 32)) for first in (0, 32, 64, 96, 128))
SIGNER_SEEDS = {"ann": bytes(range(160, 192)), "ci": bytes(range(192, 224))}
SERVER_NAME = "dht.example"  # through which a machine has joined
OWNER = 61001  # a user who shares a folder by hand

# (hash, address, port)
RECORDS = [(hashlib.sha512(b"%d" % length).hexdigest()[:2 * length], ip, port)
           for length in (1, 20, 32, 64)
           for ip, port in (("192.0.2.7", 0), ("192.0.2.8", 8480), ("2001:db8::7", 80))]
WITHDRAWN = RECORDS[::5]
TTL_S = 3600


def large(word):
    """3 MiB that are small when compressed. The period is a prime number, so that a part at a
    wrong offset differs."""
    period = hashlib.shake_256(word.encode()).digest(251)
    return (period * 13000)[:3 << 20]


PARTIAL, WHOLE = large("partial"), large("whole")
ARRIVED = 2 << 20  # the bytes of PARTIAL that an interrupted fetch has received

# Folders, in the form of channels.contents().
LISTED = {"run": b"#!/bin/sh\n", "sub/deep/file": b"deep\n", "no bytes": b"", "empty": None,
          "link": "sub/deep/file", "back\\slash and\nnew line": b"odd\n", "zo\u00eb": b"odd\n"}
LISTED_MODES = {"run": 0o755}

BEFORE = {"same": b"same\n", "changed": b"1\n", "gone": b"gone\n", "link": "gone",
          "opened/file": b"opened\n", "in/whole": b"not yet\n"}
BEFORE_MODES = {"opened": 0o700}
AFTER = {"same": b"same\n", "changed": b"2\n", "link": "changed", "opened/file": b"opened\n",
         "in/whole": WHOLE, "keys/key": b"secret\n", "~partial": PARTIAL}
AFTER_MODES = {"keys": 0o700}

# A file below /etc, and what its administrator wrote there before dht mirror add.
HOSTS = "containerd/certs.d/_default/hosts.toml"
OWN_HOSTS = '[host."https://cache.example"]\n  capabilities = ["pull"]\n'

PRIVATE = {"open": b"open\n", "key": b"secret\n", "closed/file": b"closed\n"}
PRIVATE_MODES = {"key": 0o600, "closed": 0o700}


def release(number):
    return {"same": b"same\n", "sub/own": b"release %d\n" % number, "link": "sub/own",
            "empty": None}


LATE = {"late": b"late\n"}  # a file of release 2 that a waiting follower could not get


def set_modes(folder, modes):
    for name, mode in modes.items():
        (folder / name).chmod(mode)


# ---- The format ----

def _pack_data(data):
    if len(data) <= TEXT_MAX:
        with contextlib.suppress(UnicodeDecodeError):
            return {"text": data.decode().splitlines(keepends=True)}
    return {"xz": textwrap.wrap(base64.b64encode(lzma.compress(data)).decode(), 88)}


def _unpack_data(entry):
    if "text" in entry:
        return "".join(entry["text"]).encode()
    return lzma.decompress(base64.b64decode("".join(entry["xz"])))


def _inode(path):
    return struct.pack("=Q", path.stat().st_ino)


def _pack_attributes(path):
    values = {name: os.getxattr(path, name) for name in sorted(os.listxattr(path))
              if name.startswith(("user.", "system.posix_acl"))}
    return {name: INODE if value == _inode(path) else value.hex()
            for name, value in values.items()}


def _unpack_attribute(path, name, value):
    try:
        os.setxattr(path, name, _inode(path) if value == INODE else bytes.fromhex(value))
    except OSError as error:
        if error.errno != errno.ENOTSUP:
            raise
        raise unittest.SkipTest(f"the file system has no attribute {name}") from error


def pack(folder):
    """All that is below a folder: name → entry."""
    entries, names = {}, {}
    for path in sorted(folder.rglob("*")):
        name, st = str(path.relative_to(folder)), path.lstat()
        if stat.S_ISLNK(st.st_mode):
            entries[name] = {"link": os.readlink(path)}
        elif names.setdefault(st.st_ino, name) != name:
            entries[name] = {"hardLink": names[st.st_ino]}
        else:
            entries[name] = {"mode": f"{stat.S_IMODE(st.st_mode):o}"}
            if attributes := _pack_attributes(path):
                entries[name]["attributes"] = attributes
            if not stat.S_ISDIR(st.st_mode):
                entries[name].update(_pack_data(path.read_bytes()))
    return entries


def unpack(entries, folder):
    """The reverse of pack(). Returns the folder."""
    for name, entry in entries.items():
        path = folder / name
        if "link" in entry:
            path.symlink_to(entry["link"])
        elif "hardLink" in entry:
            os.link(folder / entry["hardLink"], path)
        else:
            if entry.keys() & {"text", "xz"}:
                path.write_bytes(_unpack_data(entry))
            else:
                path.mkdir(exist_ok=True)
            for attribute, value in entry.get("attributes", {}).items():
                _unpack_attribute(path, attribute, value)
            path.chmod(int(entry["mode"], 8))
    return folder


def to_text(head, entries):
    """JSON, with a line for each entry, and for each line of a longer file."""
    def entry_text(entry):
        for kind in "text", "xz":
            if len(entry.get(kind, ())) > 1:
                lines = ",\n".join(f"      {json.dumps(line)}" for line in entry[kind])
                return json.dumps({**entry, kind: []}).replace("[]", f"[\n{lines}]")
        return json.dumps(entry)

    fields = "".join(f'  "{name}": {json.dumps(value)},\n' for name, value in head.items())
    files = ",\n".join(f"    {json.dumps(name)}: {entry_text(entry)}"
                       for name, entry in entries.items())
    return f'{{\n{fields}  "files": {{\n{files}\n  }}\n}}\n'


def version_of(text):
    return tuple(map(int, text.split(".")))


class Sample:
    def __init__(self, path):
        fields = json.loads(path.read_text())
        self.release, self.time_s, self.entries = fields["release"], fields["time"], fields["files"]
        self.version = version_of(self.release)

    def unpack(self, folder):
        return unpack(self.entries, folder)


def load(kind):
    """The samples of a kind, from the oldest."""
    return sorted(map(Sample, (FOLDER / kind).glob("*.json")), key=lambda one: one.version)


def each(kind, since=(0,)):
    """A decorator that makes a case for each sample of this kind, as test_NAME_0_5_0. The method
    gets the sample as its argument. since: the first version that stores this kind. Until that is
    released, there need be no sample."""
    released = version_of((lab.TOP / "tests/releases").read_text().split()[-2])

    class Cases:
        def __init__(self, check):
            self.check, self.samples = check, load(kind)
            assert self.samples or since > released, f"there is no sample in {FOLDER / kind}"

        def __set_name__(self, owner, name):
            delattr(owner, name)
            for sample in self.samples:
                setattr(owner, f"{name}_{sample.release.replace('.', '_')}",
                        lambda test, sample=sample: self.check(test, sample))

    return Cases
