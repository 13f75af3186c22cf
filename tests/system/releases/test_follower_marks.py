# SPDX-License-Identifier: BSD-2-Clause
"""A copy or a restore of a follower's folder can leave any combination of marks (follow/store.h).
The current release survives each, with what programs have written there (promises 13 and 16)."""
import itertools
import os
import shutil

import lab
from channels import ChannelsTest, Node, contents

UPLOAD = {"sub/upload": b"photo"}
# What each mark may hold, as a part of the list. An interrupted copy leaves half a list, and the
# list takes the place of the mark .next just before the release is whole.
CONTENTS = {"list": (None, 1, 0.5), "next": (None, 0, 1), "old": (None, 1)}
COMBINATIONS = [dict(zip(CONTENTS, parts)) for parts in itertools.product(*CONTENTS.values())]
NO_MARKS = dict.fromkeys(CONTENTS)


class Marks(ChannelsTest):
    SIZE = 1000

    def setUp(self):
        super().setUp()
        self.node, self.backup = Node(self, serves=False), self.folder / "backup"
        self.node.shared.mkdir(exist_ok=True)
        self.releases = self.node.folder / "releases"
        self.files = self.release(1)
        self.origin.publish(files=self.files)
        self.once()
        (self.node.current / "sub/upload").write_bytes(b"photo")
        self.name = self.node.current.resolve().name
        self.list = (self.releases / f".{self.name}.list").read_bytes()

    def once(self, *options):
        return self.ends(self.node.follow("--once", *options).follower)

    def restore(self, marks, name=None):
        """Puts the folder back as it was at the first call, with these marks."""
        if not self.backup.exists():
            shutil.copytree(self.node.folder, self.backup, symlinks=True)
        shutil.rmtree(self.node.folder)
        shutil.copytree(self.backup, self.node.folder, symlinks=True)
        for kind, part in marks.items():
            mark = self.releases / f".{name or self.name}.{kind}"
            mark.unlink(missing_ok=True)
            if part is not None:
                mark.write_bytes(self.list[:int(part * len(self.list))])

    def marks(self):
        return sorted(path.name for path in self.releases.glob(".[0-9]*"))

    def is_whole_again(self, *options):
        """A file is damaged too, so this shows that the release is checked and repaired."""
        link = os.readlink(self.backup / "current")
        (self.releases / self.name / "version").write_text("?")
        self.assertNotIn("left over", self.once(*options))
        self.assertEqual(os.readlink(self.node.current), link)
        self.have([self.node], {**self.files, **UPLOAD})
        self.assertEqual((self.releases / f".{self.name}.list").read_bytes(), self.list)
        self.assertEqual([mark for mark in self.marks() if not mark.endswith(".list")], [])

    def go_back_to_an_alias(self):
        self.origin.publish(files=self.release(2))
        self.once()
        self.origin.publish(files=self.files)
        self.once()
        self.assertEqual((self.node.sequence(), self.node.current.resolve().name), (3, self.name))

    def test_each_combination(self):
        for marks, options in itertools.product(COMBINATIONS, ((), ("--delete",))):
            with self.subTest(marks=marks, options=options):
                self.restore(marks)
                self.is_whole_again(*options)

    def test_behind_an_alias(self):
        self.go_back_to_an_alias()
        alias = os.path.basename(os.readlink(self.node.current))
        for marks, name in itertools.product(COMBINATIONS, (self.name, alias)):
            with self.subTest(marks=marks, name=name):
                self.restore(marks, name)
                self.is_whole_again("--delete")

    def test_without_the_records(self):
        for marks in COMBINATIONS:
            with self.subTest(marks=marks):
                self.restore(marks)
                (self.releases / ".channel").unlink()
                self.is_whole_again("--delete")

    def test_without_the_link(self):
        """The mark .next alone is then an ordinary download, which has no uploads."""
        for marks in COMBINATIONS:
            if marks["next"] is None or marks["list"] or marks["old"]:
                with self.subTest(marks=marks):
                    self.restore(marks)
                    self.node.current.unlink()
                    self.is_whole_again("--delete")

    def test_the_release_is_kept_when_a_newer_one_arrives_first(self):
        """The new record may stop a repair. Its hidden files then stay until the release goes."""
        self.restore(NO_MARKS)
        newer = self.release(2)
        shutil.move(self.origin.source, self.origin.shared / "former")
        self.origin.publish(files=newer)
        for marks in COMBINATIONS:
            with self.subTest(marks=marks):
                self.restore(marks)
                self.once("--delete")
                self.have([self.node], newer)
                kept = {name: data for name, data in contents(self.releases / self.name).items()
                        if not name.startswith(".dht-")}
                self.assertEqual(kept, {**self.files, **UPLOAD})
                self.assertEqual([mark[-5:] for mark in self.marks()], [".list"] * 2)

    def test_a_kept_release_with_a_second_mark(self):
        self.origin.publish(files=self.release(2))
        self.once()
        for marks in ({"next": 0}, {"old": 1}, {"next": 0, "old": 1}):
            with self.subTest(marks=marks):
                self.restore(marks)
                self.once()
                self.assertEqual(contents(self.releases / self.name), {**self.files, **UPLOAD})

    def test_a_list_that_nobody_has_is_awaited(self):
        self.node.serve()
        self.restore({**NO_MARKS, "next": 0})
        shutil.move(self.origin.source, self.folder / "away")
        self.node.follow("--delete")
        self.row(self.node, "that is the list of release 1")
        self.assertLessEqual({**self.files, **UPLOAD}.items(), contents(self.node.current).items())
        shutil.move(self.folder / "away", self.origin.source)
        self.row(self.node, state="complete")
        self.have([self.node], {**self.files, **UPLOAD})

    def test_marks_that_appear_while_the_follower_runs(self):
        self.node.serve()
        self.row(self.node.follow("--delete"), state="complete")
        (self.releases / f".{self.name}.list").rename(self.releases / f".{self.name}.old")
        self.origin.publish(*self.WAIT, files=self.release(2))
        self.assertEqual(self.node.releases(), [1, 2])
        self.assertEqual(contents(self.releases / self.name), {**self.files, **UPLOAD})


lab.main()
