# SPDX-License-Identifier: BSD-2-Clause
"""A folder that is updated to its next release, also among other users."""
import contextlib
import json
import os
import pathlib
import re
import struct
import subprocess
import unittest

import faulty
import lab
import mounts
import provider
import renames
import seeded
from file_lists import LARGE, ReleaseTest, contents, sha

MB = 1 << 20
NOBODY = 65534
OWNER, READER, STRANGER, GROUP = range(61001, 61005)
ACCESS_ACL, DEFAULT_ACL = "system.posix_acl_access", "system.posix_acl_default"
needs_root = unittest.skipUnless(os.geteuid() == 0, "it needs root, to be several users")


def build(folder, tree):
    """tree: name → bytes for a file, str for a link, None for a folder."""
    for name, value in tree.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        if value is None:
            (folder / name).mkdir(exist_ok=True)
        elif isinstance(value, str):
            (folder / name).symlink_to(value)
        else:
            (folder / name).write_bytes(value)


def named(folder):
    """The contents, without the files that dht keeps between two fetches."""
    return {name: value for name, value in contents(folder).items()
            if not any(part.startswith(".dht-") for part in name.split("/"))}


def everything(folder):
    return {path: (path.lstat().st_ino, path.lstat().st_ctime_ns)
            for path in (folder, *folder.rglob("*"))}


def mode(path):
    return path.stat().st_mode & 0o777


class UpdateTest(ReleaseTest):
    """Each release is a folder below `source`."""

    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.share()
        self.releases = {}

    def release(self, tree, modes=None):
        """Returns its hash."""
        folder = self.source / str(len(os.listdir(self.source)))
        folder.mkdir()
        build(folder, tree)
        for name, bits in (modes or {}).items():
            (folder / name).chmod(bits)
        run = lab.dht("index", folder)
        self.assertEqual(run.returncode, 0, run.stderr)
        self.releases[run.stdout.strip()] = folder
        return run.stdout.strip()

    def publish(self, tree, modes=None):
        """Like release(), and waits until all its files are announced."""
        name = self.release(tree, modes)
        self.is_shared(self.releases[name])
        return name

    def without(self, name, *files):
        """Returns the path of a release's list, with a hash that nobody has for these files."""
        text = (self.releases[name] / "SHA256SUMS").read_text()
        for file in files:
            old = sha((self.releases[name] / file).read_bytes())
            text = text.replace(old, sha(old.encode()))
        (self.folder / "list").write_text(text)
        return self.folder / "list"

    def result(self, name, *more, status=0):
        return json.loads(self.fetch(name, "--output", "json", *more, status=status).stdout)

    def is_release(self, name):
        self.assertEqual(contents(self.target), contents(self.releases[name]))

    @contextlib.contextmanager
    def run_up_to(self, kind, number, *arguments, error=0, broken=None):
        """Runs a fetch up to this call in the target. Yields the process, and whether it has come
        that far. It goes on after the context, and the call then fails with `error`, if any."""
        with renames.hitting(self.target, number, error, kind, broken) as (variables, rule):
            process = lab.start_dht(*self.words(*arguments), env=variables)
            try:
                lab.wait_for(lambda: rule.hits or process.poll() is not None, f"call {number}")
                yield process, rule.hits > 0
                rule.first = 0
                process.said = process.communicate(timeout=lab.PATIENCE)[1]
            finally:
                process.kill()

    @contextlib.contextmanager
    def stopped_at(self, *arguments, **options):
        """Like run_up_to(), but the fetch must come that far, and must not crash afterwards."""
        with self.run_up_to(*arguments, **options) as (process, is_hit):
            self.assertTrue(is_hit)
            yield process
        self.assertGreaterEqual(process.returncode, 0, process.said)

    def each_step(self, visit):
        """Calls visit(kind, number) for each call of a fetch, until it returns False for a kind."""
        for kind in faulty.OPEN, faulty.WRITE, faulty.FSYNC, faulty.RENAME, faulty.UNLINK:
            number = 1
            while visit(kind, number):
                number += 1 if kind != faulty.WRITE or number < 8 else number
            self.assertGreater(number, 2, faulty.NAMES[kind])

    def needs_attributes(self):
        try:
            os.setxattr(self.folder, "user.test", b"")
        except OSError:
            self.skipTest("the file system has no extended attributes")

    def mount(self, folder, size):
        mounts.own_mounts()
        folder.mkdir(parents=True, exist_ok=True)
        mounts.mount("none", folder, "tmpfs", options=f"size={size},mode=755")
        self.addCleanup(mounts.unmount, folder)


def bytes_read(*arguments, env=None):
    """Runs dht, and returns how many MB it has read."""
    with subprocess.Popen([lab.DHT, *map(str, arguments)], env=env or lab.clean_environment(),
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        errors = process.stderr.read()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        text = pathlib.Path(f"/proc/{process.pid}/io").read_text(encoding="ascii")
    assert process.returncode == 0, errors
    return int(re.search(r"rchar: (\d+)", text)[1]) // MB


def overwrite(path, data):
    """Changes the file's first bytes, but neither its size nor its mtime."""
    before = path.stat()
    with open(path, "r+b") as file:
        file.write(data)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


@contextlib.contextmanager
def as_user(user, group=None):
    groups = os.getgroups()
    os.setgroups([])
    os.setegid(group or user)
    os.seteuid(user)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)
        os.setgroups(groups)


def may_open(path, user, group=None):
    with as_user(user, group), contextlib.suppress(PermissionError):
        os.close(os.open(path, os.O_RDONLY))
        return True
    return False


def acl(owner, reader, group, others):
    """An ACL that also names READER."""
    entries = ((1, owner, -1), (2, reader, READER), (4, group, -1), (16, reader | group, -1),
               (32, others, -1))
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries)


class SafetyTest(UpdateTest):
    def setUp(self):
        super().setUp()
        self.folder.chmod(0o755)

    def held_update(self, tree, modes=None):
        """Starts an update that has staged this tree, and waits for a last file. Returns the
        process, and a function that lets it end and returns its messages."""
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        text = (self.releases[self.publish(tree, modes)] / "SHA256SUMS").read_text()
        (self.folder / "list").write_text(f"{text}# file {LARGE}\n{steady.hash}  ~last\n")
        process = self.start("--list", self.folder / "list")
        lab.wait_for(steady.gets, "the last file arrives")

        def finish(status=0):
            steady.hurry.set()
            said = process.stderr.read()
            self.assertEqual(process.wait(lab.PATIENCE), status, said)
            return said
        return process, finish

    def set_acl(self, path, value, kind=ACCESS_ACL):
        try:
            os.setxattr(path, kind, value)
        except OSError:
            self.skipTest("the file system has no ACLs")
