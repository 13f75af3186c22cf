# SPDX-License-Identifier: BSD-2-Clause
"""A new, small and public file skips the stage. The result is the same as through the stage."""
import ctypes
import errno
import os
import struct
import subprocess

import faulty
import lab
import renames
import seeded
from file_lists import LARGE, contents, sha
from updating import (DEFAULT_ACL, GROUP, OWNER, READER, SafetyTest, acl, build, may_open, mode,
                      named, needs_root)

IN_MOVED_TO, IN_CREATE = 0x80, 0x100
TREE = {"a": b"1", "b": b"2", "empty": b"", "in/a": b"1", "run": b"3"}
MODES = {"run": 0o755}


class NewFiles(SafetyTest):
    def setUp(self):
        super().setUp()
        self.target.mkdir(exist_ok=True)
        try:
            os.close(os.open(self.target, os.O_TMPFILE | os.O_RDWR))
        except OSError:
            self.skipTest("the file system has no O_TMPFILE")
        libc = ctypes.CDLL(None)
        self.watcher = libc.inotify_init1(os.O_NONBLOCK)
        self.addCleanup(os.close, self.watcher)
        libc.inotify_add_watch(self.watcher, bytes(self.target), IN_CREATE | IN_MOVED_TO)

    def renamed(self):
        """The names that have come into the target by a rename, without the list."""
        events, names = os.read(self.watcher, 1 << 16), set()
        while events:
            _, mask, _, size = struct.unpack_from("iIII", events)
            if mask & IN_MOVED_TO:
                names.add(events[16:16 + size].rstrip(b"\0").decode())
            events = events[16 + size:]
        return names - {"SHA256SUMS", ".dht-former"}

    def test_only_large_and_private_files_are_staged(self):
        name = self.publish({**TREE, "large": seeded.data(LARGE), "key": b"4"},
                            {**MODES, "key": 0o600})
        self.assertEqual(self.result(name)["new"], 7)
        self.is_release(name)
        self.assertEqual(self.renamed(), {"large", "key"})
        self.assertEqual([mode(self.target / one) for one in ("a", "run", "key", "SHA256SUMS")],
                         [0o644, 0o755, 0o600, 0o600])

    def test_an_update_that_fails_shows_no_new_file(self):
        self.fetch(self.publish({"a": b"0"}))
        before = named(self.target)
        self.fetch(self.without(self.publish(TREE), "run"), status=7)
        self.assertEqual(named(self.target), before)

    def test_a_kernel_that_links_only_through_proc(self):
        name = self.publish(TREE, MODES)
        with self.stopped_at(faulty.LINK, 1, "--list", name, error=errno.ENOENT):
            pass
        self.is_release(name)
        self.assertEqual(self.renamed(), set())

    def test_a_file_system_without_hard_links_is_tried_once(self):
        name = self.publish(TREE, MODES)
        with renames.hitting(self.target, 1, errno.EPERM, faulty.LINK) as (variables, rule):
            rule.count = faulty.ALWAYS
            run = lab.dht(*self.words("--list", name), env=variables)
            self.assertEqual((run.returncode, rule.hits), (0, 2), run.stderr)
        self.is_release(name)

    def test_a_file_system_without_unnamed_files(self):
        name = self.publish(TREE, MODES)
        path = self.releases[name] / "SHA256SUMS"
        # Before that, the fetch opens the folder, its lock, and the folder again for the cache.
        with self.stopped_at(faulty.OPEN, 4, "--list", path, error=errno.EOPNOTSUPP):
            pass
        self.is_release(name)
        self.assertEqual(self.renamed(), {"a", "b", "empty", "run"})

    def test_a_file_that_has_ignored_the_umask_goes_through_the_stage(self):
        """An old kernel can be the reason. Here it is an ACL, whose rights the file must get."""
        self.set_acl(self.target, acl(7, 7, 7, 5), DEFAULT_ACL)
        self.fetch(self.publish({"a": b"1"}))
        self.assertEqual((self.renamed(), mode(self.target / "a")), ({"a"}, 0o664))

    def test_a_fetch_that_dies_before_the_link_leaves_no_file(self):
        name = self.publish({"a": b"1"})
        with self.run_up_to(faulty.LINK, 1, "--list", name) as (process, is_hit):
            self.assertTrue(is_hit)
            process.kill()
            process.wait()
        self.assertEqual(named(self.target), {})
        self.fetch(name)
        self.is_release(name)

    def test_a_link_that_takes_the_name_meanwhile_is_not_followed(self):
        name = self.publish({"a": b"1"})
        with self.stopped_at(faulty.LINK, 1, "--list", name):
            (self.target / "a").symlink_to(self.folder / "outside")
        self.is_release(name)
        self.assertFalse((self.folder / "outside").exists())

    def test_a_local_copy_that_has_changed_gets_no_name(self):
        build(self.target, {"old": b"1"})
        path = self.folder / "list"
        path.write_text("# dht index 1\n"
                        f"# file 1\n{sha(b'1')}  a\n# file 0\n{sha(b'')}  empty\n")
        with self.stopped_at(faulty.LINK, 1, "--list", path) as process:  # the empty file's
            (self.target / "old").write_bytes(b"2")
        self.assertEqual((process.returncode, set(contents(self.target))), (7, {"old", "empty"}))

    def test_a_file_that_is_closed_during_the_fetch_closes_the_list(self):
        build(self.target, {"a": b"1"})
        with self.stopped_at(faulty.LINK, 1, "--list", self.publish({"a": b"1", "b": b"2"})):
            (self.target / "a").chmod(0o600)
        self.assertEqual(mode(self.target / "SHA256SUMS"), 0o600)

    def test_a_closed_file_after_a_missing_folder_closes_the_record(self):
        build(self.target, {"inner": b"old"})
        (self.target / "inner").chmod(0o600)
        name = self.publish({"in/a": b"1", "inner": b"2"})
        with self.stopped_at(faulty.LINK, 1, "--list", name, "--delete"):  # the backup's
            self.assertEqual(mode(self.target / ".dht-former"), 0o600)

    @needs_root
    def test_a_user_other_than_root(self):
        name = self.publish(TREE, MODES)
        os.chown(self.target, OWNER, OWNER)
        run = subprocess.run(["setpriv", f"--reuid={OWNER}", f"--regid={OWNER}", "--clear-groups",
                              lab.DHT, *self.words("--list", name)], env=lab.clean_environment(),
                             capture_output=True, timeout=lab.PATIENCE)
        if run.returncode in (126, 127):
            self.skipTest("other users cannot run what was built")
        self.assertEqual(run.returncode, 0, run.stderr)
        self.is_release(name)
        self.assertEqual((self.renamed(), (self.target / "a").stat().st_uid), (set(), OWNER))

    @needs_root
    def test_a_file_gets_the_group_and_the_acl_of_its_folder(self):
        inner = self.target / "in"
        inner.mkdir()
        os.chown(inner, 0, GROUP)
        inner.chmod(0o2755)
        self.set_acl(inner, acl(7, 5, 0, 0), DEFAULT_ACL)
        self.fetch(self.publish(TREE))
        self.assertEqual((inner / "a").stat().st_gid, GROUP)
        for path in inner / "a", self.target / "SHA256SUMS":
            self.assertEqual([may_open(path, user) for user in (READER, OWNER)], [True, False])


if __name__ == "__main__":
    lab.main()
