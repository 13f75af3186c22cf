# SPDX-License-Identifier: BSD-2-Clause
"""When dht fetch deletes a file, replaces it or changes its mode, and when it must not."""
import errno
import fcntl
import os
import subprocess

import faulty
import lab
import mounts
import renames
import seeded
from file_lists import sha
from updating import MB, NOBODY, UpdateTest, build, everything, mode, named, needs_root

ALWAYS, AUTO = ("--in-place", "always"), ("--in-place", "auto")
FAILED, PARTIAL = 1, 7  # exit statuses


class FilesTest(UpdateTest):
    def has(self, *names):
        self.assertEqual(set(named(self.target)) - {"SHA256SUMS"}, set(names))

    def has_modes(self, wanted):
        self.assertEqual({name: oct((self.target / name).stat().st_mode & 0o7777)
                          for name in wanted}, {name: oct(bits) for name, bits in wanted.items()})

    def chmod(self, modes):
        for name, bits in modes.items():
            (self.target / name).chmod(bits)

    def plain_list(self, files):
        """Shares the files, and returns the path of a list as sha256sum writes it."""
        self.publish(files)
        path = self.folder / "plain"
        path.write_text("".join(f"{sha(data)}  {name}\n" for name, data in files.items()))
        return path

    def changes_nothing(self, *arguments, status):
        before = everything(self.target)
        self.fetch(*arguments, status=status)
        self.assertEqual(everything(self.target), before)


class Leftovers(FilesTest):
    def test_a_tight_disk_costs_them_only_with_delete(self):
        self.mount(self.target, "1500k")
        self.fetch(self.publish({"old": seeded.data(MB)}))
        second = self.publish({"new": seeded.data(MB)})
        for options in (AUTO, ("--delete",)):
            self.assertIn("it needs", self.fetch(second, *options, status=FAILED).stderr)
            self.has("old")
        self.fetch(second, "--delete", *AUTO)
        self.has("new")

    def test_an_update_in_place_deletes_them_only_with_delete(self):
        self.fetch(self.publish({"old": b"1", "moved": b"2", "same": b"3"}))
        self.fetch(self.publish({"new": b"4", "same": b"3"}), *ALWAYS)
        self.has("old", "moved", "same", "new")
        build(self.target, {"mine": b"5"})
        third = self.publish({"here": b"2", "same": b"3", "copy": b"3", "like-mine": b"5"})
        self.changes_nothing(third, *ALWAYS, "--delete", "--dry-run", status=PARTIAL)
        self.fetch(third, *ALWAYS, "--delete")
        self.has("here", "same", "copy", "like-mine", "mine")

    def fails_to_place(self, *arguments):
        """The first rename is that of the folder's record, and the second that of a file."""
        with self.stopped_at(faulty.RENAME, 2, "--list", *arguments, error=errno.EIO) as one:
            pass
        self.assertNotEqual(one.returncode, 0, one.said)
        return one.said

    def test_they_go_first_only_if_that_is_needed_or_asked_for(self):
        self.mount(self.target, "700k")
        first, second = ({name: seeded.data(MB // 5) for name in "ab"} for _ in range(2))
        self.fetch(self.publish({**first, "old": b"1"}))
        path = self.without(self.publish(second))
        self.assertIn("one by one", self.fails_to_place(path, "--delete", *AUTO))
        self.has("a", "b", "old")
        self.fails_to_place(self.without(self.publish({"a": b"2"})), "--delete", *ALWAYS)
        self.has("a")

    def test_they_do_not_go_first_if_no_file_is_needed(self):
        self.fetch(self.publish({"a": b"1", "old": b"2", "link": "old"}))
        path = self.without(self.publish({"a": b"1", "link": "a"}))
        self.fails_to_place(path, "--delete", *ALWAYS)
        self.has("a", "old", "link")

    def test_they_stay_if_another_disk_is_too_small(self):
        self.mount(self.target, "1500k")
        self.mount(self.target / "small", "64k")
        self.fetch(self.publish({"old": seeded.data(MB)}))
        second = self.publish({"new": seeded.data(MB), "small/new": seeded.data(MB)})
        self.assertIn("it needs", self.fetch(second, "--delete", *AUTO, status=FAILED).stderr)
        self.has("old", "small")

    def test_what_the_user_has_changed_stays(self):
        tree = {"edited": b"1", "longer": b"2", "link": "a", "to-link": b"3", "to-file": "a",
                "folder": None, "filled": None, "in/file": b"4"}
        self.fetch(self.publish({**tree, "a": b"0", "gone/deep/link": "x", "emptied/x": b"5",
                                 "empty": None}))
        mine = {"edited": b"x", "longer": b"2x", "link": "b", "to-link": "a", "to-file": b"",
                "folder": b"x", "filled/mine": b"x", "in": b"x"}
        for name in [*tree, "in"]:
            path = self.target / name
            (os.rmdir if path.is_dir() else os.unlink)(path)
        build(self.target, mine)
        self.fetch(self.publish({"a": b"0", "emptied": None}), "--delete")
        self.has(*mine, "a", "filled", "emptied")

    def test_a_name_that_delete_has_spared_is_the_users_from_then_on(self):
        self.fetch(self.publish({"a": b"0", "old": b"1"}))
        second = self.publish({"a": b"0"})
        for text in b"x", b"1":
            build(self.target, {"old": text})
            self.fetch(second, "--delete")
            self.has("a", "old")

    def test_partial_files_go_unless_a_fetch_has_them(self):
        self.fetch(self.publish({"a": b"0"}))
        other = sha(b"other")
        stay = [f"{other}.1.part", f"{other}.mine.part", f"inner/{other}.part"]
        later = [f"{other}.part", f"{other}.new.part", f"sub/{other}.part"]
        spent = [f"{other}.list.part", f"mine/{sha(b'0')}.part", "sub/.dht-new"]
        build(self.target, dict.fromkeys([*stay, *later, *spent, "inner/.dht-lock"], b"x"))
        build(self.target, {f"{sha(b'0')}.2.part": "a"})
        second = self.publish({"a": b"0", "b": b"1"})
        with open(self.target / stay[0], "rb") as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            self.changes_nothing(second, "--delete", "--dry-run", status=PARTIAL)
            self.fetch(second)
            self.has("a", "b", "inner", "mine", "sub", *stay, *later)
            self.fetch(second, "--delete")
        self.has("a", "b", "inner", "mine", *stay)

    def test_a_file_that_changes_during_the_fetch_stays_with_its_folder(self):
        self.fetch(self.publish({f"in/{name}": b"1" for name in "abcd"}))
        path = self.without(self.publish({"in": b"2"}))
        last = os.listdir(self.target / "in")[-1]
        with self.stopped_at(faulty.RENAME, 1, "--list", path):
            build(self.target / "in", {last: b"x"})
        self.has("in", *(f"in/{name}" for name in "abcd"))

    def test_a_file_that_changes_after_it_was_counted_as_space_stays(self):
        self.mount(self.target, "1500k")
        self.fetch(self.publish({"large": seeded.data(MB), "moved": b"1", "small": b"2"}))
        path = self.without(self.publish({"new": seeded.data(MB), "here": b"1"}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path, "--delete", *AUTO) as process:
            build(self.target, {"small": b"x"})
        self.assertEqual(process.said.count("small is not in the list, but was changed"), 1)
        self.has("new", "here", "small")

    def test_a_dry_run_removes_no_folder(self):
        self.fetch(self.publish({"a": b"0", "in/old": b"1"}))
        (self.target / "in/old").unlink()
        build(self.target, {".dht-stage": None})
        second = self.publish({"a": b"2"})
        self.changes_nothing(second, "--delete", "--dry-run", status=PARTIAL)

    def test_a_plain_list_is_remembered_from_the_first_delete_on(self):
        build(self.target, {"there": b"0"})
        self.fetch(self.plain_list({"before": b"1"}))
        self.fetch(self.plain_list({"there": b"0"}), "--delete")
        build(self.target, {"later": b"2"})
        self.fetch(self.plain_list({"later": b"2"}))
        self.fetch(self.plain_list({"last": b"3"}), "--delete")
        self.has("before", "last")

    def test_what_a_failed_fetch_has_written_goes_and_what_it_has_found_stays(self):
        build(self.target, {"mine": b"0"})
        first = self.publish({"mine": b"0", "written": b"1", "missing": b"2"})
        self.fetch(self.without(first, "missing"), "--delete", status=PARTIAL)
        self.has("mine", "written")
        self.fetch(self.publish({"last": b"3"}), "--delete")
        self.has("mine", "last")

    def test_a_copy_of_an_indexed_folder_is_a_release(self):
        first = self.publish({"old": b"1"})
        subprocess.run(["cp", "-a", self.releases[first], self.target], check=True)
        self.fetch(self.publish({"new": b"2"}), "--delete")
        self.has("new")

    def test_an_indexed_folder_becomes_a_release_by_a_fetch_of_its_list(self):
        build(self.target, {"old": b"1"})
        self.fetch(lab.dht("index", self.target).stdout.strip())
        self.fetch(self.publish({"new": b"2"}), "--delete")
        self.has("new")

    def test_either_version_from_a_broken_off_update_goes(self):
        self.fetch(self.plain_list({"a": b"1", "b": b"2", "same": b"0"}), "--delete")
        self.fails_to_place(self.plain_list({"a": b"2", "b": b"1", "same": b"0"}))
        self.fetch(self.plain_list({"last": b"3"}), "--delete")
        self.has("last")

    def test_a_pipe_with_the_name_of_a_partial_file_stays(self):
        pipe = self.target / f"in/{sha(b'other')}.part"
        pipe.parent.mkdir(parents=True)
        os.mkfifo(pipe)
        self.fetch(self.publish({"in": b"1"}), "--delete", status=PARTIAL)
        self.assertTrue(pipe.is_fifo())

    def test_a_listed_source_is_not_moved_away(self):
        self.fetch(self.publish({"a": b"1"}))
        path = self.without(self.publish({"a": b"2", "b": b"1"}))
        with self.stopped_at(faulty.RENAME, 2, "--list", path, "--delete", *ALWAYS):
            self.assertEqual((self.target / "a").read_bytes(), b"1")

    def test_another_disk_is_tidied_only_if_a_list_leads_there(self):
        part = f"{sha(b'other')}.part"
        for name in "mine", "old", "new":
            self.mount(self.target / name, "1m")
            build(self.target / name, {part: b"x"})
        self.fetch(self.publish({"old/a": b"1"}))
        self.fetch(self.publish({"new/a": b"2"}), "--delete")
        self.has("mine", f"mine/{part}", "old", "new", "new/a")

    def test_a_dry_run_does_not_make_an_indexed_folder_a_release(self):
        self.needs_attributes()
        build(self.target, {"mine": b"1"})
        self.fetch(lab.dht("index", self.target).stdout.strip(), "--dry-run")
        self.fetch(self.publish({"new": b"2"}), "--delete")
        self.has("mine", "new")

    def test_the_list_under_its_second_name_goes_when_the_first_is_free(self):
        build(self.target, {"SHA256SUMS": b"mine"})
        self.fetch(self.publish({"a": b"1"}))
        (self.target / "SHA256SUMS").unlink()
        self.fails_to_place(self.without(self.publish({"a": b"1", "b": None})))  # the new list
        self.has("a", "b", "SHA256SUMS.dht")
        self.fetch(self.publish({"a": b"2"}))
        self.has("a", "b")


class Crashes(FilesTest):
    """A later --delete still knows which files are from dht."""

    def crash_at(self, rename, release, *options):
        """The first rename is that of the folder's record, and those of the files follow."""
        command = [lab.DHT, *self.words("--list", self.without(release), *options)]
        self.assertTrue(renames.kill_at(rename, self.target, command, lab.clean_environment()))

    def all_is_deleted(self):
        build(self.target, {"mine": b"1"})
        self.fetch(self.publish({"last": b"9"}), "--delete")
        self.has("mine", "last")

    def test_leftovers_that_were_to_come_back(self):
        self.fetch(self.publish({"same": b"0", "other": b"1"}))
        self.fetch(self.publish({"a": b"2"}))
        self.crash_at(2, self.publish({"same": b"0", "other": b"3"}))
        self.all_is_deleted()

    def test_two_crashes_in_a_row(self):
        self.fetch(self.publish({"a": b"1"}))
        second = self.publish({"a": b"2", "new": b"3"})
        self.crash_at(3, second)
        self.has("a", "new")
        self.crash_at(2, second)
        self.all_is_deleted()

    def test_after_a_plain_list(self):
        self.fetch(self.plain_list({"same": b"0", "a": b"1"}), "--delete")
        self.crash_at(2, self.publish({"same": b"0", "a": b"2"}))
        self.all_is_deleted()

    def test_a_listed_file_has_replaced_the_saved_list(self):
        self.fetch(self.publish({"same": b"0", "z": b"1"}))
        second = self.publish({"same": b"0", "z": b"2"})
        with open(self.releases[second] / "SHA256SUMS", "a") as text:
            text.write(f"# file 0\n{sha(b'')}  SHA256SUMS\n")
        self.crash_at(3, second)
        self.assertEqual((self.target / "SHA256SUMS").read_bytes(), b"")
        self.all_is_deleted()

    def test_the_record_is_not_taken_for_the_saved_list(self):
        self.target.mkdir()
        first = self.publish({"a": b"1"})
        self.crash_at(2, first, "--delete")
        self.fetch(first)
        self.is_release(first)

    def test_backups_go_even_if_the_next_fetch_fails(self):
        self.fetch(self.publish({"a": b"1"}))
        second = self.publish({"a": b"2"})
        self.crash_at(2, second)
        self.assertEqual((self.target / "a").stat().st_nlink, 2)
        self.fetch(self.without(second, "a"), status=PARTIAL)
        self.assertEqual((self.target / "a").stat().st_nlink, 1)


class Replacing(FilesTest):
    def test_a_first_fetch_replaces_nothing_until_all_is_there(self):
        build(self.target, {"file": b"mine", "folder": None})
        before = named(self.target)
        for name in before:
            release = self.publish({name: b"1", "missing": b"2"})
            self.fetch(self.without(release, "missing"), status=PARTIAL)
            self.assertEqual(named(self.target), before)

    def stays_if_it_fails(self, kind, *options):
        """Lets the first call of this kind fail in an update."""
        self.fetch(self.publish({"a": b"1", "kind": b"2"}))
        before = named(self.target)
        path = self.without(self.publish({"a": b"3", "kind/a": b"1"}))
        with self.stopped_at(kind, 1, "--list", path, *options, error=errno.EIO) as process:
            pass
        self.assertIn(os.strerror(errno.EIO), process.said)
        self.assertEqual(named(self.target), before)

    def test_nothing_is_replaced_if_the_new_files_are_not_on_the_disk(self):
        self.stays_if_it_fails(faulty.FDATASYNC)

    def test_nothing_is_replaced_if_the_record_cannot_be_written(self):
        self.stays_if_it_fails(faulty.RENAME)
        self.stays_if_it_fails(faulty.RENAME, *ALWAYS)

    def test_a_staged_file_that_was_changed_replaces_nothing(self):
        self.fetch(self.publish({"a": b"1"}))
        staged = f".dht-stage/{sha(b'2')}.new.part"
        build(self.target, {staged: b"2"})
        path = self.without(self.publish({"a": b"2", "b": b"3"}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path, *ALWAYS):
            (self.target / staged).write_bytes(b"damaged")
        self.assertEqual((self.target / "a").read_bytes(), b"2")

    def test_a_link_that_leads_nowhere_is_not_replaced_by_a_single_file(self):
        self.publish({"a": b"1"})
        self.target.symlink_to("nowhere")
        self.assertIn("is a symbolic link", lab.dht(*self.words(sha(b"1"))).stderr)
        self.assertEqual(os.readlink(self.target), "nowhere")

    def test_nothing_is_undone_once_a_file_has_made_way(self):
        self.fetch(self.publish({"kind/old": b"1"}))
        path = self.without(self.publish({"kind": b"2", "new": b"3"}))
        with self.stopped_at(faulty.RENAME, 3, "--list", path, error=errno.EIO):
            pass
        self.has("new")

    def test_only_what_differs_is_touched(self):
        self.fetch(self.publish({"same": b"0", "a": b"1", "b": b"1", "c/a": b"1", "tmp/a": b"1"}))
        build(self.target, {f"c/{sha(b'other')}.part": b"x"})
        self.chmod({"tmp": 0o1777})
        os.link(self.target / "same", self.folder / "same")
        second = self.publish({"same": b"0", "a/a": b"2", "b": None, "c": b"2", "tmp/a": b"2"})
        self.fetch(second)
        self.is_release(second)
        self.assertTrue((self.folder / "same").samefile(self.target / "same"))

    def test_a_file_that_appears_in_the_place_of_a_new_folder_stays(self):
        self.fetch(self.publish({"a": b"1"}))
        path = self.without(self.publish({"a": b"1", "in/a": b"2", "link": "a"}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path):
            build(self.target, {"in": b"mine", "link": b"mine"})
        self.has("a", "in", "link")
        self.assertEqual((self.target / "in").read_bytes(), b"mine")

    def test_nothing_is_undone_after_a_change_of_kind(self):
        self.fetch(self.publish({"kind": None, "a": b"1", "z": b"2"}))
        path = self.without(self.publish({"kind": b"3", "a": b"4", "z": b"2"}, {"z": 0o755}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path):
            os.link(self.target / "z", self.folder / "z")  # so the last step fails
        self.assertEqual((self.target / "a").read_bytes(), b"4")

    def test_without_hard_links_nothing_is_undone_once_a_file_is_replaced(self):
        """The replaced file cannot come back, and may refer to the new one."""
        self.fetch(self.publish({"a": b"1", "z": b"2"}))
        path = self.without(self.publish({"new": b"3", "a": b"4", "z": b"5"}))
        for rename, wanted in (3, {"a": b"1", "z": b"2"}), (4, {"new": b"3", "a": b"4", "z": b"2"}):
            with self.stopped_at(faulty.RENAME, rename, "--list", path, error=errno.EIO,
                                 broken={faulty.LINK: errno.EPERM}):
                pass
            self.has(*wanted)
            self.assertEqual({name: (self.target / name).read_bytes() for name in wanted}, wanted)

    def test_a_list_that_the_user_has_edited_or_linked_stays(self):
        self.needs_attributes()
        text = self.plain_list({"a": b"1"}).read_bytes()
        self.publish({"list": text})
        self.fetch(sha(text))
        saved, other = self.target / "SHA256SUMS", self.target / "SHA256SUMS.dht"
        saved.write_bytes(text + b"# mine\n")
        self.fetch(self.publish({"a": b"2"}))
        self.assertEqual(saved.read_bytes(), text + b"# mine\n")
        saved.unlink()
        other.unlink()
        other.symlink_to("a")
        self.fetch(self.publish({"a": b"3"}))
        self.assertTrue(other.is_symlink())

    def test_a_listed_file_is_not_replaced_by_the_list(self):
        path = self.folder / "list"
        path.write_text(f"# dht index 1\n# file 0\n{sha(b'')}  SHA256SUMS\n")
        self.fetch(path)
        self.assertEqual((self.target / "SHA256SUMS").read_bytes(), b"")

    def test_a_mounted_file_is_overwritten_only_if_the_new_one_fits(self):
        data = seeded.data(100000)
        self.publish({"a": data})
        self.mount(self.folder / "disk", "64k")
        build(self.folder, {"disk/file": b"mine", "target": b""})
        subprocess.run(["mount", "--bind", self.folder / "disk/file", self.target], check=True)
        self.addCleanup(mounts.unmount, self.target)
        self.assertIn("No space", lab.dht(*self.words(sha(data))).stderr)
        self.assertEqual(self.target.read_bytes(), b"mine")

    def test_a_full_quota_prevents_overwriting_but_a_lack_of_fallocate_does_not(self):
        self.publish({"a": b"1"})
        build(self.target, {sha(b"1"): b"mine"})
        for error, wanted in (errno.EDQUOT, (FAILED, b"mine")), (errno.ENOTSUP, (0, b"1")):
            with self.stopped_at(faulty.ALLOCATE, 1, sha(b"1"), error=error,
                                 broken={faulty.RENAME: errno.EBUSY}) as process:
                pass
            self.assertEqual((process.returncode, (self.target / sha(b"1")).read_bytes()), wanted)

    def stays_if_swapped(self, take_away):
        """Puts another file in the place of a single one, just after the fetch has looked it up."""
        self.publish({"a": b"1"})
        build(self.target, {sha(b"1"): b"old"})
        with self.stopped_at(faulty.OPEN, 1, sha(b"1")) as process:
            take_away(self.target / sha(b"1"))
            build(self.target, {sha(b"1"): b"mine"})
        self.assertEqual((self.target / sha(b"1")).read_bytes(), b"mine")
        self.assertIn(os.strerror(errno.ESTALE), process.said)

    def test_a_file_that_takes_the_name_meanwhile_stays(self):
        self.stays_if_swapped(lambda file: file.rename(self.folder / "old"))

    def test_a_file_with_the_same_inode_number_on_another_disk_stays(self):
        self.mount(self.target, "64k")  # each tmpfs numbers its files in the same way
        self.addCleanup(mounts.unmount, self.target)
        self.stays_if_swapped(lambda _: mounts.mount("none", self.target, "tmpfs"))

    def test_a_single_file_is_not_overwritten_on_a_failing_disk(self):
        self.publish({"a": b"1"})
        build(self.target, {sha(b"1"): b"mine"})
        with self.stopped_at(faulty.RENAME, 1, sha(b"1"), error=errno.EIO):
            pass
        self.assertEqual((self.target / sha(b"1")).read_bytes(), b"mine")


class Modes(FilesTest):
    def test_the_executable_bit_follows_the_list(self):
        self.fetch(self.publish(dict.fromkeys("abcd", b"1"), {"a": 0o755, "b": 0o755}))
        self.has_modes({"a": 0o755, "c": 0o644})
        self.chmod({"a": 0o750, "b": 0o750, "c": 0o640, "d": 0o640})
        inode = (self.target / "a").stat().st_ino
        self.fetch(self.publish({"a": b"1", "b": b"2", "c": b"1", "d": b"2"},
                                {"c": 0o755, "d": 0o755}))
        self.has_modes({"a": 0o640, "b": 0o640, "c": 0o750, "d": 0o750})
        self.assertEqual((self.target / "a").stat().st_ino, inode)

    def test_a_list_without_modes_changes_none(self):
        modes = {"same": 0o755, "other": 0o755, "key": 0o600, "in": 0o700}
        files = dict.fromkeys(("same", "other", "key", "in/a"), b"1")
        self.fetch(self.publish(files, modes))
        self.fetch(self.plain_list({**files, "other": b"2"}))
        self.has_modes(modes)

    def test_a_list_opens_only_what_a_list_has_closed(self):
        files = dict.fromkeys(("key", "run", "mine", "team", "in/a", "still/a"), b"1")
        self.fetch(self.publish({**files, "left/a": b"1", "own": None},
                                {"key": 0o600, "run": 0o700, "team": 0o640, "in": 0o700,
                                 "still": 0o700, "left": 0o700}))
        self.chmod({"mine": 0o600, "team": 0o600, "own": 0o700, "in": 0o2700})
        self.fetch(self.publish({**files, "own/a": b"1"},
                                {"run": 0o755, "team": 0o640, "still": 0o700}))
        self.has_modes({"key": 0o644, "run": 0o755, "in": 0o2755, "mine": 0o600, "team": 0o600,
                        "own": 0o700, "still": 0o700, "left": 0o700})

    def test_a_file_that_is_changed_or_linked_meanwhile_keeps_its_mode(self):
        first = self.publish({"a": b"1"})
        path, file = self.without(self.publish({"a": b"1"}, {"a": 0o755})), self.target / "a"
        for meddle in lambda: file.write_bytes(b"mine"), lambda: os.link(file, self.folder / "a"):
            self.fetch(first)
            with self.stopped_at(faulty.RENAME, 1, "--list", path):
                meddle()
            self.assertEqual(mode(file), 0o644)

    def test_the_other_name_of_a_file_keeps_its_mode(self):
        self.fetch(self.publish({"a": b"1"}))
        os.link(self.target / "a", self.folder / "a")
        self.fetch(self.publish({"a": b"1"}, {"a": 0o755}))
        self.has_modes({"a": 0o755, "../a": 0o644})

    @needs_root
    def test_root_changes_the_mode_of_another_users_file_in_place(self):
        build(self.target, {"a": b"1"})
        os.chown(self.target / "a", NOBODY, NOBODY)
        inode = (self.target / "a").stat().st_ino
        self.fetch(self.publish({"a": b"1"}, {"a": 0o755}))
        self.has_modes({"a": 0o755})
        self.assertEqual((self.target / "a").stat().st_ino, inode)

    def fetch_as_nobody(self, release):
        self.folder.chmod(0o755)
        os.chown(self.target, NOBODY, NOBODY)
        run = lab.dht(*self.words("--list", release), user=NOBODY, group=NOBODY, extra_groups=[])
        if run.returncode in (126, 127):
            self.skipTest("other users cannot run what was built")
        self.assertEqual(run.returncode, 0, run.stderr)

    @needs_root
    def test_a_user_changes_the_mode_of_his_own_file_and_replaces_that_of_another(self):
        files, modes = {"own": b"1", "other": b"2"}, {"own": 0o755, "other": 0o755}
        build(self.target, files)
        os.chown(self.target / "own", NOBODY, NOBODY)
        inode = (self.target / "own").stat().st_ino
        self.fetch_as_nobody(self.publish(files, modes))
        self.has_modes(modes)
        self.assertEqual((self.target / "own").stat().st_ino, inode)

    @needs_root
    def test_a_folder_that_the_user_cannot_open_to_others_is_no_error(self):
        self.fetch(self.publish({"in/a": b"1"}, {"in": 0o750}))
        for name in "in", "SHA256SUMS":
            os.chown(self.target / name, 0, NOBODY)
        self.fetch_as_nobody(self.publish({"in/a": b"1"}))
        self.has_modes({"in": 0o750})

    def test_a_refused_chmod_is_an_error_only_for_a_private_file(self):
        build(self.target, {"a": b"1"})
        for bits, error, fails in ((0o755, errno.ENOTSUP, False), (0o755, errno.EIO, True),
                                   (0o600, errno.EPERM, True)):
            (self.target / "SHA256SUMS").unlink(missing_ok=True)
            path = self.without(self.publish({"a": b"1"}, {"a": bits}))
            # The first two calls find out whether the disk keeps modes.
            with self.stopped_at(faulty.CHMOD, 3, "--list", path, error=error) as process:
                pass
            self.has_modes({"a": 0o644})
            self.assertEqual(process.returncode != 0, fails, process.said)

    def adopted(self, part, owner=-1):
        """Returns the mode of a private partial file after a fetch has taken it over for a private
        folder. dht 0.4.0 has left such files beside the others."""
        release = self.publish({"in/a": b"1"}, {"in": 0o700})
        build(self.target, {part: b"x"})
        self.chmod({part: 0o600})
        os.chown(self.target / part, owner, -1)
        with open(self.target / part, "rb") as file:
            self.fetch(release)
            self.assertFalse((self.target / part).exists())
            return os.fstat(file.fileno()).st_mode & 0o777

    def test_a_partial_file_of_0_4_0_is_opened_only_for_a_new_file(self):
        part = f"in/{sha(b'1')}.new.part"
        self.assertEqual(self.adopted(part), 0o644)
        build(self.target, {"in/a": b"old"})
        self.assertEqual(self.adopted(part), 0o600)

    def test_a_partial_file_from_another_stage_is_not_opened(self):
        self.assertEqual(self.adopted(f"other/.dht-stage/{sha(b'1')}.new.part"), 0o600)

    @needs_root
    def test_a_partial_file_of_another_user_is_not_opened(self):
        self.assertEqual(self.adopted(f"in/{sha(b'1')}.new.part", NOBODY), 0o600)

    def test_a_partial_file_with_another_name_is_not_opened(self):
        part = f"in/{sha(b'1')}.new.part"
        build(self.target, {part: b"1"})
        self.chmod({part: 0o600})
        os.link(self.target / part, self.folder / "mine")
        self.fetch(self.publish({"in/a": b"1"}, {"in": 0o700}))
        self.has_modes({"../mine": 0o600})

    def test_a_partial_file_in_a_public_folder_is_not_opened(self):
        part = f"{sha(b'1')}.new.part"
        build(self.target, {part: b"1"})
        self.chmod({part: 0o600})
        self.fetch(self.publish({"a": b"1"}))
        self.has_modes({"a": 0o600})

    def test_private_folders_are_closed_before_the_first_file_arrives(self):
        path = self.without(self.publish({"in/a": b"1"}, {".": 0o700, "in": 0o700}))
        self.target.mkdir()
        with self.stopped_at(faulty.RENAME, 1, "--list", path):
            self.has_modes({".": 0o700, "in": 0o700})

    def test_the_top_folder_is_not_closed_if_the_record_cannot_be_written(self):
        self.fetch(self.publish({"a": b"1"}))
        path = self.without(self.publish({"a": b"2"}, {".": 0o700}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path, *ALWAYS, error=errno.EIO):
            pass
        self.has_modes({".": 0o755})

    def test_a_failed_update_is_undone(self):
        self.fetch(self.publish({"a": b"1", "in/a": b"1", "link": "a", "y": b"1", "z": b"2"}))
        build(self.target, {"mine": None})
        before = named(self.target)
        path = self.without(self.publish(
            {"a": b"3", "in/a": b"1", "link": "y", "y": b"1", "z": b"2", "mine/new/a": b"4",
             "folder": None, "new-link": "a"}, {"in": 0o700, "y": 0o755, "z": 0o755}))
        with self.stopped_at(faulty.RENAME, 1, "--list", path):
            os.link(self.target / "z", self.folder / "z")  # so the last step fails
        self.assertEqual(named(self.target), before)
        self.has_modes({"in": 0o755})

    def test_a_dry_run_leaves_a_staged_file_as_it_is(self):
        self.fetch(self.publish({"a": b"1"}))
        build(self.target, {f".dht-stage/{sha(b'2')}.new.part": b"2"})
        second = self.publish({"a": b"2"}, {"a": 0o755})
        self.changes_nothing(second, "--dry-run", status=PARTIAL)
        self.fetch(second)
        self.is_release(second)


if __name__ == "__main__":
    lab.main()
