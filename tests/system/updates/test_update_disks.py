# SPDX-License-Identifier: BSD-2-Clause
"""An update on disks as people have them: tight, failing, layered, shared, or without modes."""
import contextlib
import errno
import itertools
import mmap
import os
import shutil
import subprocess

import faulty
import lab
import mounts
import provider
import seeded
from file_lists import contents, fill, sha
from updating import MB, UpdateTest, named

IN_PLACE, AUTO = "one by one", ("--in-place", "auto")


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


class DiskTest(UpdateTest):
    def need(self, *programs):
        mounts.own_mounts()
        for one in programs:
            if not shutil.which(one) and not os.path.exists(one):
                self.skipTest(f"there is no {one}")

    def image(self, kind, size):
        self.need(f"mkfs.{kind}", "/dev/loop-control")
        path = self.folder / f"{seeded.data(4).hex()}.img"
        run("truncate", "-s", size, path)
        run(f"mkfs.{kind}", path)
        return path

    def attach(self, folder, *command):
        folder.mkdir(exist_ok=True)
        try:
            run(*command, folder)
        except subprocess.CalledProcessError as error:
            self.skipTest(f"cannot mount: {error.stderr}")
        self.addCleanup(mounts.unmount, folder)

    def shards(self, **more):
        return self.publish({"config": seeded.data(9), **{name: seeded.data(MB) for name in "abc"},
                             **more})


class Steps(DiskTest):
    """A fetch is killed at each of its calls, or the call fails."""

    def try_each_step(self, size, error, *more):
        self.mount(self.folder / "disk", size)
        self.target = self.folder / "disk/target"
        first = self.shards(old=b"1", link="a", run=b"2")
        second = self.publish({"config": b"3", **{name: seeded.data(MB) for name in "abc"},
                               "in/new": b"4", "link": "b", "run": b"2"}, {"run": 0o755})
        self.fetch(first)
        old = shutil.move(self.target, self.folder / "old")
        wanted = [contents(self.releases[name]) for name in (first, second)]
        seen = set()

        def visit(kind, number):
            run("cp", "-a", old, self.target)
            with self.run_up_to(kind, number, "--list", second, "--delete", *more,
                                error=error) as (process, is_hit):
                if is_hit and not error:
                    process.kill()
            found, where = named(self.target), f"{faulty.NAMES[kind]} {number}: {process.said}"
            if found == wanted[0]:
                seen.add("old")
                self.assertNotEqual(process.returncode, 0, where)
            elif all(found.get(name) == value for name, value in wanted[1].items()
                     if name != "SHA256SUMS"):
                seen.add("new")
            else:
                seen.add("mix")
                self.assertNotEqual(process.returncode, 0, where)
                self.assertIn(IN_PLACE, process.said, where)
            again = self.fetch(second, "--delete", *more)
            self.assertEqual(contents(self.target), wanted[1], where + again.stderr)
            shutil.rmtree(self.target)
            return is_hit
        self.each_step(visit)
        return seen

    def test_killed(self):
        self.assertEqual(self.try_each_step("20M", 0), {"old", "new"})

    def test_failing(self):
        self.assertEqual(self.try_each_step("20M", errno.EIO), {"old", "new"})

    def test_a_killed_switch_is_finished_without_litter(self):
        first = self.shards(old=b"1", kind=b"2", link="a")
        second = self.shards(**{"kind/in": b"3", "link": "b"})
        for number in itertools.count(3):
            self.fetch(first, "--delete")
            with self.run_up_to(faulty.RENAME, number, "--list", second,
                                "--delete") as (process, is_hit):
                is_switching = named(self.target) != contents(self.releases[first])
                process.kill()
            if is_switching:
                self.is_release(second)
            if not is_hit:
                break
        self.assertGreater(number, 10)

    def test_a_name_that_cannot_change_its_kind_changes_nothing(self):
        first = self.publish({"kind/a": b"1", "kind/b": b"2", "kind/c": b"3"})
        second = self.publish({"kind": b"4", "new": b"5"})
        for name in "abc":
            self.fetch(first, "--delete")
            with self.stopped_at(faulty.RENAME, 2, "--list", second) as process:
                fill(self.target, {f"kind/{name}": b"edited"})
                before = named(self.target)
            self.assertEqual((process.returncode, named(self.target)), (7, before), process.said)

    def test_a_disk_without_room_for_the_lock(self):
        self.mount(self.target, "20M,nr_inodes=64")
        name = self.shards()
        self.fetch(name)
        with contextlib.suppress(OSError):
            for number in itertools.count():
                (self.target / str(number)).touch()
        self.assertFalse(self.result(name)["changed"])

    def test_killed_on_a_tight_disk(self):
        self.assertEqual(self.try_each_step("5M", 0, *AUTO), {"old", "mix", "new"})

    def test_failing_on_a_tight_disk(self):
        self.assertEqual(self.try_each_step("5M", errno.ENOSPC, *AUTO), {"old", "mix", "new"})


class InPlace(DiskTest):
    def setUp(self):
        super().setUp()
        self.first, self.second = self.shards(), self.shards()

    def is_refused(self, name, *more, status=1):
        said = self.fetch(name, *more, status=status).stderr
        self.assertNotIn(IN_PLACE, said)
        self.is_release(self.first)
        return said

    def is_done(self, *more):
        self.assertIn(IN_PLACE, self.fetch(self.second, *more).stderr)
        self.is_release(self.second)

    def test_never_and_always(self):
        self.mount(self.target, "5M")
        self.fetch(self.first)
        for options in (), ("--delete",), ("--in-place", "never"):
            self.assertIn("--in-place auto", self.is_refused(self.second, *options))
        self.is_done("--in-place", "auto")
        self.target = self.folder / "roomy"
        self.fetch(self.first)
        self.is_done("--in-place", "always")
        self.assertEqual(self.fetch(self.second, "--in-place", "always").stderr, "")
        self.fetch(self.second, "--in-place", "sometimes", status=2)

    def test_a_list_without_sizes_changes_nothing_either(self):
        self.mount(self.target, "5M")
        self.fetch(self.first)
        text = "".join(f"{sha((self.releases[self.second] / name).read_bytes())}  {name}\n"
                       for name in "abc")
        self.assertIn("--in-place auto", self.fetch("-", stdin=text, status=7).stderr)
        self.assertEqual(named(self.target), contents(self.releases[self.first]))
        self.assertIn(IN_PLACE, self.fetch("-", *AUTO, stdin=text).stderr)

    def test_always_skips_the_estimate(self):
        self.mount(self.target, "1M")
        text = f"# dht index 1\n# file {2 * MB}\n{sha(b'')}  a\n"
        self.assertNotIn("--in-place", self.fetch("-", stdin=text, status=1).stderr)
        self.fetch("-", "--in-place", "always", stdin=text)

    def test_each_file_needs_a_live_provider(self):
        self.mount(self.target, "5M")
        self.fetch(self.first)
        for name in "config", "c":
            listed = self.without(self.second, name)
            for how in "auto", "always":
                self.assertIn(f"{name} is missing: nobody has",
                              self.is_refused(listed, "--in-place", how, status=7))
        late = seeded.data(9)
        self.offer(provider.Provider, late).end()
        fill(self.releases[self.second], {"config": late})
        self.releases[self.second] = self.releases[self.second].rename(self.folder / "apart")
        live = [self.offer(provider.Provider, (self.folder / "apart" / name).read_bytes())
                for name in "abc"][0]
        lab.dht("index", self.folder / "apart")
        lab.wait_for(lambda: " 200 " not in self.get(f"/sha256/{sha(late)}", 8480), "it is gone")
        self.is_refused(self.folder / "apart/SHA256SUMS", *AUTO, status=7)
        before = len(live.requests)
        process = self.start("--list", self.folder / "apart/SHA256SUMS", *AUTO, "--wait", "1h")
        lab.wait_for(lambda: len(live.requests) > before + 1, "it has looked twice")
        self.assertEqual(named(self.target), contents(self.releases[self.first]))
        self.offer(provider.Provider, late)
        self.assertEqual(process.wait(lab.PATIENCE), 0)
        self.is_release(self.second)

    def test_a_file_that_is_about_to_be_replaced_is_no_source(self):
        self.mount(self.target, "5M")
        self.fetch(self.first)
        self.releases[self.first] = self.releases[self.first].rename(self.folder / "apart")
        a, b, c = (sha((self.target / name).read_bytes()) for name in "abc")
        for one in a, b, c:
            lab.wait_for(lambda one=one: " 200 " not in self.get(f"/sha256/{one}", 8480)[:20],
                         "it is gone")
        self.fetch("-", *AUTO, stdin=f"{b}  a\n{c}  b\n{a}  c\n", status=7)
        self.is_release(self.first)

    def keep_open(self, *names):
        """As dht share does after a download: no lease shows such a descriptor."""
        stack = self.enterContext(contextlib.ExitStack())
        for name in names:
            stack.callback(os.close, os.open(self.target / name, os.O_PATH))
        return stack

    def test_space_that_comes_free_late_is_waited_for(self):
        self.mount(self.target, "5M")
        small = {f"{i:02}": 100_000 for i in range(35)}
        for sizes in dict.fromkeys("abc", MB), small:
            first, second = (self.publish({name: seeded.data(size) for name, size in sizes.items()})
                             for _ in "12")
            self.fetch(first, "--delete", *AUTO)
            with self.keep_open(*sizes):
                process = self.start("--list", second, *AUTO, "--output", "table")
                self.assertTrue(any("comes free" in line for line in process.stderr))
            self.assertEqual(process.wait(lab.PATIENCE), 0)
            self.is_release(second)

    def test_but_not_for_ever(self):
        self.mount(self.target, "5M")
        self.fetch(self.first)
        self.keep_open(*"abc")
        said = self.fetch(self.second, *AUTO, "--output", "table", status=7).stderr
        self.assertIn(os.strerror(errno.ENOSPC), said)
        self.assertEqual(said.count("comes free"), 1)

    def test_open_mapped_and_linked_files_free_nothing(self):
        self.mount(self.folder / "disk", "5M")
        self.target = self.folder / "disk/target"
        self.fetch(self.first)
        renamed = self.publish({"d": seeded.data(3 * MB)})

        def linked(path, stack):
            os.link(path, self.folder / "disk" / path.name)
            stack.callback(os.unlink, self.folder / "disk" / path.name)

        def mapped(path, stack):
            with open(path, "rb") as file:
                stack.enter_context(mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ))

        for hold in linked, mapped, lambda path, stack: stack.enter_context(open(path, "rb")):
            with contextlib.ExitStack() as stack:
                for name in "abc":
                    hold(self.target / name, stack)
                self.assertIn("free no space", self.is_refused(self.second, *AUTO))
                self.is_refused(renamed, "--delete", *AUTO)
        self.is_done(*AUTO)

    def test_reflinked_files_free_nothing(self):
        disk = self.folder / "disk"
        self.attach(disk, "mount", "-o", "loop", self.image("xfs", "300M"))
        self.target = disk / "target"
        self.first, self.second = (self.publish({name: seeded.data(2 * MB) for name in "abcd"})
                                   for _ in range(2))
        self.fetch(self.first)
        run("cp", "-r", "--reflink=always", self.target, disk / "snapshot")
        run("fallocate", "-l", str(shutil.disk_usage(disk).free - 6 * MB), disk / "filler")
        self.assertIn("free no space", self.is_refused(self.second, *AUTO))

    def test_files_of_a_lower_layer_free_nothing(self):
        lower, disk, merged = (self.folder / name for name in ("lower", "disk", "merged"))
        self.mount(disk, "5M")
        for folder in disk / "upper", disk / "work":
            folder.mkdir()
        self.target = lower / "image"
        self.fetch(self.first)
        self.attach(merged, "mount", "-t", "overlay", "-o",
                    f"lowerdir={lower},upperdir={disk}/upper,workdir={disk}/work", "none")
        self.target = merged / "own"
        self.fetch(self.first)
        self.target = merged / "image"
        self.assertIn("free no space", self.is_refused(self.second, *AUTO))
        self.target = merged / "own"
        self.is_done(*AUTO)


class Kinds(DiskTest):
    def exfat(self):
        """It ignores case, and has neither modes, links nor extended attributes."""
        self.need("mount.exfat-fuse", "/dev/fuse")
        device = run("losetup", "--find", "--show", self.image("exfat", "32M"))
        self.addCleanup(run, "losetup", "--detach", device)
        self.attach(self.folder / "disk", "mount.exfat-fuse", device)
        self.target = self.folder / "disk/target"

    def test_names_that_change_their_case(self):
        self.exfat()
        self.fetch(self.publish({"Readme": b"1", "Data/x": b"2", "Äpfel": b"3", "Edit": b"4",
                                 "Logs": None, "gone": b"1"}))
        tree = {"README": b"1", "data/x": b"2", "äpfel": b"3", "edit": b"5"}
        name = self.publish({**tree, "logs": None})
        result = self.fetch(name, "--delete")
        self.assertEqual((result.stderr, ", 1 deleted" in result.stdout), ("", True))
        self.assertEqual({one: (self.target / one).read_bytes() for one in tree}, tree)
        self.fetch(name, "--delete", "--dry-run", "--verify")

    def test_two_names_for_one_file(self):
        both = self.publish({"readme": b"1", "README": b"2", "new": b"3"})
        for _ in range(2):
            self.fetch(both)
        self.fetch(self.publish({"readme": b"1"}), "--delete")
        self.assertEqual(set(contents(self.target)), {"readme", "SHA256SUMS"})
        self.exfat()
        for tree in {"other": b"0"}, {"readme": b"1"}:
            self.fetch(self.publish(tree), "--delete")
            before = named(self.target)
            self.assertIn("ignores case", self.fetch(both, status=7).stderr)
            self.assertEqual(named(self.target), before)

    def test_a_disk_without_modes_or_attributes_settles(self):
        self.exfat()
        name = self.publish({"plain": b"1", "run": b"2", "key": b"3"}, {"run": 0o755, "key": 0o600})
        self.assertIn("key is private in the list, but its file system keeps no modes",
                      self.fetch(name).stderr)
        self.fetch(name, "--dry-run")
        self.assertFalse(self.result(name)["changed"])
        for file in "abc":
            text = f"{sha(b'1')}  {file}\n".encode()
            self.publish({"list": text})
            self.fetch(sha(text), "--delete")
            self.assertEqual(set(named(self.target)), {file, "SHA256SUMS"})
        # A copy on an ordinary disk has the mark too, but no longer goes by it.
        self.fetch(name, "--delete")
        self.target = shutil.copytree(self.target, self.folder / "copy")
        self.fetch(name)
        self.is_release(name)

    def test_each_disk_is_flushed(self):
        images = [self.image("ext4", "16M") for _ in range(3)]
        for image, folder in zip(images, ("", "in", "was")):
            self.attach(self.target / folder, "mount", "-o", "loop,commit=300", image)
        self.fetch(self.publish({"a": b"1", "in/b": b"2", "was/c": b"3"}))
        self.fetch(self.publish({"a": b"4", "in/b": b"5"}), "--delete")
        after = self.folder / "after the power cut"
        copies = [shutil.copy(one, f"{one}.cut") for one in images]
        for copy, folder in zip(copies, ("", "in", "was")):
            self.attach(after / folder, "mount", "-o", "loop", copy)
        self.assertEqual(named(after), contents(self.target))

    def test_a_deleted_file_that_is_still_open_is_not_in_the_way(self):
        """As NFS does, bindfs keeps such a file under a hidden name."""
        self.need("bindfs", "/dev/fuse")
        served, self.target = self.folder / "served", self.folder / "mounted"
        served.mkdir()
        self.attach(self.target, "bindfs", served)
        self.fetch(self.publish({"kind/a": b"1", "kind/b": b"2", "gone/c": b"3"}))
        with open(self.target / "kind/a"), open(self.target / "kind/b"), \
                open(self.target / "gone/c"):
            (self.target / "kind/a").unlink()
            self.fetch(self.publish({"kind": b"4"}), "--delete")
        self.assertEqual((served / "kind").read_bytes(), b"4")
        self.assertFalse((served / "gone").exists())

    def test_the_lock_holds_between_two_mounts_of_a_file_server(self):
        """As NFS does, bindfs passes on the locks of files, but not those of folders."""
        self.need("bindfs", "/dev/fuse")
        name, served = self.shards(), self.folder / "served"
        served.mkdir()
        for one in "12":
            self.attach(self.folder / one, "bindfs", "--multithreaded", "--enable-lock-forwarding",
                        "-o", "hard_remove,attr_timeout=0,entry_timeout=0", served)
        self.target = self.folder / "1"
        with self.stopped_at(faulty.RENAME, 2, "--list", name) as first:
            self.target = self.folder / "2"
            second = self.start("--list", name)
            self.assertIn(f"in use by another dht fetch (process {first.pid} ",
                          second.stderr.readline())
        self.assertEqual((first.returncode, second.wait(lab.PATIENCE)), (0, 0))
        self.is_release(name)


if __name__ == "__main__":
    lab.main()
