# SPDX-License-Identifier: BSD-2-Clause
"""The private files of a release, on a follower whose dht share runs as the user ann. The machines
are those of joining.py."""
import hashlib
import json
import os
import struct

import joining
import lab
import own_machine
from joining import USERS, as_user

NEXT, FOLDER = "/srv/files/next", "/srv/files/model"
ACCESS, DEFAULT = "system.posix_acl_access", "system.posix_acl_default"
LARGE = "x" * (1 << 20)


def set_acl(path, owner, *readers, kind=ACCESS):
    rights = 5 if path.is_dir() else 4
    rows = ((1, owner, -1), *((2, rights, USERS[name]) for name in sorted(readers)), (4, 0, -1),
            (16, rights, -1), (32, 0, -1))
    os.setxattr(path, kind,
                struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *row) for row in rows))


def mode_of(path):
    return path.stat().st_mode & 0o7777


class PrivateFiles(joining.Fleet):
    def setUp(self):
        super().setUp()
        own = self.pair()
        own.type("install", "-d", "-o", "ann", "/var/lib/dht-share")
        own.type("chown", "ann", own.etc / joining.KEY)
        self.by_hand(user="ann")
        self.current, self.releases = own.path(f"{FOLDER}/current"), own.path(f"{FOLDER}/releases")

    def publish(self, **private):
        for name, text in private.items():
            self.giver.put(f"{NEXT}/{name}", text)
            self.giver.type("chmod", "600", f"{NEXT}/{name}")
        self.channel = json.loads(self.giver.type(
            "dht", "-o", "json", "publish", "model", NEXT, "--signing-key",
            "/run/signing.key").stdout)["channel"]

    def follow(self, *options):
        return self.own.type("XDG_CACHE_HOME=/run/cache", "dht", "follow", self.channel, FOLDER,
                             "--once", *options).stderr

    def readers(self, name):
        return {user for user in USERS if self.own.type(
            *as_user(user), "head", "-c1", f"{FOLDER}/{name}", status=None).returncode == 0}

    def copies(self):
        return sorted(path.read_text() for path in self.releases.glob(".private/*"))

    def as_in_0_6(self, *readers):
        """Gives all releases the ACLs of that version, which made no copies."""
        self.own.type("rm", "-rf", f"{FOLDER}/releases/.private")
        for path in (*self.releases.glob("[0-9]*/*"), *self.releases.glob(".*.list")):
            set_acl(path, 6, *readers)

    def test_they_are_passed_on_and_stay_private(self):
        for name, mode in (("keys/own", "600"), ("group", "640"), ("open", "644")):
            self.giver.put(f"{NEXT}/{name}", name)
            self.giver.type("chmod", mode, f"{NEXT}/{name}")
        self.giver.type("chmod", "700", f"{NEXT}/keys")
        self.publish(below=LARGE[1:], large=LARGE)
        self.start(self.own, "XDG_CACHE_HOME=/run/cache", "dht", "follow", self.channel, FOLDER,
                   "--run", "chgrp -R crew $DHT_RELEASE")
        self.giver.type("dht", "publish", "model", NEXT, "--signing-key", "/run/signing.key",
                        "--wait", f"{lab.PATIENCE}s", "--expect", "1")
        for name, mode, readers in (("open", 0o644, set(USERS)), ("group", 0o640, {"ann", "bob"}),
                                    ("keys/own", 0o600, set()), ("below", 0o600, set()),
                                    ("large", 0o640, {"ann"})):
            self.assertEqual((mode_of(self.current / name), self.readers(f"current/{name}")),
                             (mode, readers), name)
        self.assertEqual(self.copies(), ["keys/own", LARGE[1:]])
        copy = hashlib.sha256(b"keys/own").hexdigest()
        self.assertEqual(self.readers(f"releases/.private/{copy}"), {"ann"})
        self.giver.type("systemctl", "stop", "dht-share")
        self.giver.type("dht", "follow", self.channel, "/srv/copy", "--once", "--key-file",
                        self.giver.etc / joining.KEY)
        self.assertEqual(self.giver.path("/srv/copy/current/keys/own").stat().st_mode, 0o100600)

    def test_a_copy_goes_with_its_last_release_and_a_damaged_one_is_made_anew(self):
        for version in "123":
            self.publish(key=version, same="same")
            self.follow()
        self.assertEqual(self.copies(), ["2", "3", "same"])
        for path in self.releases.glob(".private/*"):
            path.write_text("")
        (self.releases / ".private/.dht-new").write_text("half")
        self.follow()
        self.assertEqual(self.copies(), ["2", "3", "same"])
        self.giver.type("chmod", "644", f"{NEXT}/key", f"{NEXT}/same")
        self.publish()
        self.follow("--keep", "1")
        self.assertFalse((self.releases / ".private").exists())

    def test_the_copies_that_0_7_has_made_of_a_groups_files_go(self):
        self.giver.put(f"{NEXT}/tool", "tool")
        self.giver.type("chmod", "750", f"{NEXT}/tool")
        self.publish(key="1")
        self.follow()
        os.removexattr(self.current / "tool", ACCESS)
        (self.releases / ".private" / hashlib.sha256(b"tool").hexdigest()).write_text("tool")
        self.assertNotIn("mode", self.follow().replace(FOLDER, ""))
        self.assertEqual((mode_of(self.current / "tool"), self.readers("current/tool"),
                          self.copies()), (0o750, {"ann"}, ["1"]))

    def test_an_inherited_acl_does_not_open_them(self):
        self.own.type("mkdir", FOLDER)
        set_acl(self.own.path(FOLDER), 7, "ann", "eve", kind=DEFAULT)
        self.publish(key="1", large=LARGE)
        self.follow()
        self.assertEqual((mode_of(self.current / "key"), self.readers("current/key"),
                          self.readers("current/large")), (0o600, set(), {"ann"}))

    def test_the_entries_of_0_6_go_from_all_releases_and_the_operators_stay(self):
        for version in "12":
            self.publish(key=version, granted="granted")
            self.follow()
        self.as_in_0_6("ann")
        set_acl(self.current / "granted", 6, "ann", "bob")
        self.own.type("sh", "-c", "kill $(cat /run/dht-share.pid)")
        self.follow()
        self.assertEqual([mode_of(path) for path in self.releases.glob("*/key")], [0o600] * 2)
        self.assertEqual((self.readers("current/granted"), self.copies()),
                         ({"bob"}, ["1", "2", "granted"]))

    def test_a_full_disk_does_not_keep_the_entries_of_0_6(self):
        self.own.type("mkdir", FOLDER)
        self.own.type("mount", "-t", "tmpfs", "-o", "size=1m,mode=755", "none", FOLDER)
        self.publish(key="1")
        self.follow()
        # The deleted copy keeps its page. dht share may have it open, and would free that later.
        self.own.type("cp", "-al", f"{FOLDER}/releases/.private", f"{FOLDER}/kept")
        self.as_in_0_6("ann")
        self.own.type("cp", "/dev/zero", f"{FOLDER}/filler", status=1)
        self.assertRegex(self.follow(), "not passed on.*No space left")
        self.assertEqual(mode_of(self.current / "key"), 0o600)
        self.own.type("rm", f"{FOLDER}/filler")
        self.follow()
        self.assertEqual(self.copies(), ["1"])

    def test_the_dht_share_of_the_folders_owner_gets_nothing(self):
        self.own.type("install", "-d", "-o", "eve", FOLDER)
        own_share = self.start(self.own, *as_user("eve"), "dht", "share", "--to", joining.NETWORK,
                               "--listen", f"{self.own.address}:9000", "--encryption", "accept",
                               FOLDER)
        self.assertIn("sharing", own_share.stdout.readline())
        self.publish(key="1", large=LARGE)
        self.assertNotIn("not passed on", self.follow())
        self.assertEqual(self.readers("current/large"), {"ann"})
        self.own.type("chown", "root", "/var/lib/dht-share")
        key = ("--key-file", self.own.etc / joining.KEY)  # ann's passes are not trusted any more
        self.as_in_0_6("eve")
        self.assertIn("not passed on", self.follow(*key))
        self.assertEqual((self.readers("current/key"), self.readers("current/large")),
                         (set(), set()))
        self.publish(key="2")
        self.assertIn("not passed on", self.follow(*key))

    def test_a_publisher_in_a_user_namespace_is_refused_in_a_closed_folder(self):
        """It does not recognize ann's dht share, so it cannot tell which folders are shared."""
        own, team = self.own, "/srv/files/team"
        if own.type("unshare", "-r", "true", status=None).returncode != 0:
            self.skipTest("no user namespace can be made here")
        own.type("install", "-d", "-m", "750", "-g", "ann", team)
        own.type("install", "-m", "600", own.etc / joining.KEY, "/run/key")
        for folder in f"{team}/app", NEXT:  # a copy of its list is announced beforehand
            own.put("/run/made/file", folder)
            listed = own.type("dht", "index", "/run/made").stdout.strip()[-64:]
            own.type("mv", "/run/made/SHA256SUMS", f"{folder}.list")
            own.type("mv", "/run/made", folder)
            own.type("dht", "want", listed, hashlib.sha256(folder.encode()).hexdigest(), "--wait",
                     f"{lab.PATIENCE}s")
        publish = ("unshare", "-r", "dht", "publish", "app", "--key-file", "/run/key",
                   "--signing-key", "/run/signing.key")
        self.assertIn("no machine has a public copy of file",
                      own.type(*publish, f"{team}/app", status=1).stderr)
        self.assertNotIn("public copy", own.type(*publish, NEXT, status=None).stderr)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
