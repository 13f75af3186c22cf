# SPDX-License-Identifier: BSD-2-Clause
"""The apt repository, by the commands of doc/install.md on a booted machine: the last release from
a local folder, and then this build from an object store. apt refuses what was altered there.
Machines with Debian 13 install from the same repository, and follow README.md.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's. The
tests of Machine tell one story, in the order of their names, and so do those of Debian13.
"""
import functools
import hashlib
import re
import shutil
import unittest

import artifacts
import days
import lab
import manual
import readme
import releases
import repository
import terminal
from artifacts import here, scratch
from repository import VERSION, files_of

LOCAL, SIGN, MAKE_KEY, TRUST, WEB, UPDATE, INSTALL, UPGRADE = (
    command.text for command in manual.commands("doc/install.md", "An apt repository"))
SIGNED = {"InRelease", "dht.asc"}


def sha256(data):
    return hashlib.sha256(data).hexdigest().encode()


def old_folder(add_cleanup):
    folder = scratch(add_cleanup)
    for path in artifacts.old_debs(releases.LAST):
        shutil.copy(path, folder)
    return folder


def package(text, folder, keyring):
    """Types a command that runs ./package. Returns the folder's files."""
    here("sh", "-c", f"{text} {folder}", cwd=manual.SOURCE, seconds=3 * lab.BOOT,
         env={**keyring.env, "key": keyring.key})
    here("sha256sum", "--check", "SHA256SUMS", cwd=folder)
    files = files_of(folder)
    assert set(files["SHA256SUMS"].decode().split()[1::2]) == set(files) - {"SHA256SUMS"}
    return files


@functools.cache
def signed():
    """(a keyring, the folder that ./package has signed with it), made once for all tests."""
    defer = unittest.addModuleCleanup
    keyring, folder = repository.Keyring(defer), scratch(defer)
    package(SIGN, folder, keyring)
    return keyring, folder


def type_for_apt(host, web, text, status=0):
    """Types a command of "An apt repository". If it succeeds, apt must have no complaint."""
    with terminal.Terminal(host.system, url=web.url) as shell:
        got, printed = shell.type(text, seconds=2 * lab.PATIENCE)
    assert got == status, f"{text} ended with {got}:\n{printed}"
    assert status or not re.search(r"\b([EWN]|Error|Warning|Notice): ", printed), printed
    return printed


class Machine(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        bed = days.new_bed(cls.addClassCleanup)
        cls.web = repository.WebServer(bed, "192.0.2.2", bucket=True)
        cls.plain_web = repository.WebServer(bed, "192.0.2.3")
        (cls.keyring, cls.new), cls.old = signed(), old_folder(bed.defer)
        cls.host = days.Host(bed, "192.0.2.11")
        cls.host.boot()
        repository.forget_debian(cls.host)

    def type(self, text, status=0):
        return type_for_apt(self.host, self.web, text, status)

    def has(self, version):
        self.assertEqual(repository.versions(self.host),
                         dict.fromkeys(artifacts.RUNTIME_PACKAGES, version))
        self.assertEqual(self.host.status()[1]["version"], version)

    def test_1_the_last_release_from_a_local_folder(self):
        self.keyring.index(self.old, key="")
        self.host.type("mkdir", "/srv/dht-apt")
        self.host.system.put_tree(self.old, "/srv/dht-apt")
        for text in (LOCAL, UPDATE, INSTALL):
            self.type(text)
        self.has(releases.LAST)

    def test_2_a_signed_repository(self):
        self.assertLessEqual(SIGNED, set(files_of(self.new)))
        self.host.system.put(self.new / "dht.asc", "/root/dht.asc")
        for text in (TRUST, WEB):
            self.type(text)

    def refuses(self, changes, reason):
        """changes: {name: the file's new bytes, or None to delete it}."""
        self.web.offer(self.new.iterdir())
        for name, data in changes.items():
            (self.web.folder / name).unlink()
            if data is not None:
                (self.web.folder / name).write_bytes(data)
        self.type("rm -rf /var/lib/apt/lists/*")
        self.assertRegex(self.type(UPGRADE, status=100), reason)
        self.has(releases.LAST)

    def test_3_apt_refuses_what_was_altered(self):
        # Each further change would hide the one before it.
        good = files_of(self.new)
        name, = (name for name in good if name.startswith("dht-share_"))
        changes = {name: good[name][:-1] + bytes([good[name][-1] ^ 1])}
        self.refuses(changes, "Hash Sum mismatch")
        changes["Packages"] = good["Packages"].replace(sha256(good[name]), sha256(changes[name]))
        self.refuses(changes, "Hash Sum mismatch")
        for index in ("Release", "InRelease"):
            changes[index] = good[index].replace(sha256(good["Packages"]),
                                                 sha256(changes["Packages"]))
        self.refuses(changes, "BADSIG")
        self.refuses({**changes, "InRelease": None}, "is not signed")
        repository.Keyring(self.addCleanup).index(self.web.folder)
        self.refuses({**changes, "InRelease": (self.web.folder / "InRelease").read_bytes()},
                     "NO_PUBKEY")

    def test_4_an_upgrade(self):
        self.web.offer(self.new.iterdir())
        self.type(UPGRADE)
        self.has(VERSION)

    def test_5_the_repository_goes_back(self):
        self.web.offer(self.old.iterdir())
        self.keyring.index(self.web.folder)
        self.type(UPDATE)
        self.assertIn(f"{releases.LAST} | {self.web.url}", self.type("apt-cache madison dht"))

    def test_6_the_line_that_1_3_0_documented(self):
        self.plain_web.offer(self.new.iterdir())
        for text in ('echo "deb [signed-by=/etc/apt/keyrings/dht.asc] $url ./" '
                     "> /etc/apt/sources.list.d/dht.list", UPDATE, "apt-get clean"):
            type_for_apt(self.host, self.plain_web, text)
        self.assertRegex(self.type(f"{INSTALL} --reinstall"), f"Get:\\d+ {self.plain_web.url} ")
        self.has(VERSION)

    def test_7_another_run_gives_the_same_files_and_leaves_no_old_signature(self):
        folder = shutil.copytree(self.new, scratch(self.addCleanup) / "again")
        before, after = files_of(folder), package("./package", folder, self.keyring)
        self.assertEqual(set(after), set(before) - SIGNED)
        self.assertEqual([name for name in sorted(after) if before[name] != after[name]],
                         ["Release", "SHA256SUMS"])


class Debian13(readme.Steps):
    """README's steps, with the packages that were built on Debian 12."""
    suite = "trixie"

    def test_01_install(self):
        self.take("build-package")
        self.assertIn(MAKE_KEY.removeprefix("gpg"), repository.HOW_TO)  # Keyring types that one
        _, folder = signed()
        web = repository.WebServer(self.bed, "192.0.2.2", bucket=True)
        web.offer(folder.iterdir())
        for host in self.hosts:
            repository.forget_debian(host)
            host.system.put(folder / "dht.asc", "/root/dht.asc")
            for text in (TRUST, WEB, UPDATE):
                type_for_apt(host, web, text)
        for host in self.servers:
            terminal.make_user(host.system)
            self.assertRegex(type_for_apt(host, web, INSTALL), f"{web.url} +libconfig9 ")
            self.assertEqual(repository.versions(host),
                             dict.fromkeys(artifacts.RUNTIME_PACKAGES, VERSION))


class Scripts(unittest.TestCase):
    """What needs no booted machine."""

    def setUp(self):
        self.keyring, self.folder = repository.Keyring(self.addCleanup), old_folder(self.addCleanup)

    def test_a_failure_leaves_the_index_as_it_was(self):
        self.keyring.index(self.folder, key="dht packages")
        before = files_of(self.folder)
        here("gpg", "--batch", "--passphrase", "", "--quick-generate-key", "more dht packages",
             "ed25519", env=self.keyring.env)
        for key, reason in (("nobody", "no secret key"), ("dht packages", "several keys")):
            with self.assertRaisesRegex(AssertionError, reason):
                self.keyring.index(self.folder, key)
        (self.folder / "cut.deb").write_bytes(b"!<arch>\n")
        with self.assertRaisesRegex(AssertionError, "cut.deb"):
            self.keyring.index(self.folder)
        self.assertEqual(files_of(self.folder), {**before, "cut.deb": b"!<arch>\n"})

    def test_an_index_without_a_key_has_no_old_signature(self):
        self.keyring.index(self.folder)
        self.keyring.index(self.folder, key="")
        self.assertEqual(SIGNED & set(files_of(self.folder)), set())

    def test_package_refuses_before_it_builds(self):
        script, env = manual.SOURCE / "package", {**self.keyring.env, "DHT_DEBS": "/nonexistent"}
        with self.assertRaisesRegex(AssertionError, "package: gpg has no secret key"):
            here(script, self.folder, env={**env, "DHT_APT_KEY": "nobody"})
        for name in ("Packages", "Packages.gz", "Packages.xz"):
            (self.folder / name).write_text("Package: other\n")
            with self.assertRaisesRegex(AssertionError, "another apt repository"):
                here(script, self.folder, env={**env, "DHT_APT_KEY": "nobody"})
            (self.folder / name).unlink()


if __name__ == "__main__":
    days.main()
