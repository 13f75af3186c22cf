# SPDX-License-Identifier: BSD-2-Clause
"""Which old file a download uses. The files are random, so only a delta can save bytes. An update
stays below 2 MiB, because so much is coded however fast the link is."""
import hashlib
import json
import os
import signal
import struct

import lab
import seeded
from channels import ChannelsTest, Node, write

SMALL, LARGE = 100_000, 1_100_000
NOBODY = 65534


def edited(data):
    return seeded.data(100) + data


class DeltaTest(ChannelsTest):
    SIZE, HAS_KEY = SMALL, False

    def setUp(self):
        self.addCleanup(os.umask, os.umask(0o022))
        super().setUp()
        if self.HAS_KEY:
            self.use_share_key()
        self.node = Node(self)
        self.target, self.unshared = self.node.shared / "app", self.node.home / "app"
        self.files = self.list = None

    def publish(self, files, modes=None):
        folder = self.origin.shared / str(len(os.listdir(self.origin.shared)))
        write(folder, files)
        for name, mode in (modes or {}).items():
            (folder / name).chmod(mode)
        self.files, self.list = files, self.origin.publish(folder)["list"]
        for data in files.values():
            if isinstance(data, bytes):
                path = f"/sha256/{hashlib.sha256(data).hexdigest()}?hop=1"
                lab.wait_for(lambda path=path: self.origin.request(path, "HEAD").status == 200,
                             "the origin has hashed it")

    def output(self, process):
        text, notes = process.communicate(timeout=lab.PATIENCE)
        self.assertEqual(process.returncode, 0, notes)
        self.assertNotIn("damaged", notes)
        return text

    def is_delta(self, result, is_expected=True):
        self.assertGreater(result["bytes"], 0)
        if is_expected:
            self.assertLess(result["transferredBytes"], result["bytes"] / 5)
        else:
            self.assertGreaterEqual(result["transferredBytes"], result["bytes"])


class OneFile(DeltaTest):
    def begin(self, data, *options, form="json"):
        self.publish({"file": data})
        return self.node.start("fetch", hashlib.sha256(data).hexdigest(), "-o", self.target,
                               "--output", form, *self.WAIT, *options)

    def finish(self, process):
        result = json.loads(self.output(process))["results"][0]
        self.assertTrue(self.target.read_bytes() == self.files["file"])
        return result

    def replace(self):
        return self.finish(self.begin(edited(self.data)))

    def test_the_file_that_is_replaced(self):
        self.assertNotIn("transferred", self.output(self.begin(self.data, form="table")))
        self.is_delta(self.replace())
        self.assertRegex(self.output(self.begin(edited(self.data), form="table")),
                         r" 97\.\d KiB, [\d.]+ (Ki)?B transferred ")

    def test_a_file_that_is_not_shared_stays_secret(self):
        self.unshared.write_bytes(self.data)
        self.target.symlink_to(self.unshared)
        self.is_delta(self.replace(), False)

    def test_the_summary_says_why_there_was_no_delta(self):
        self.origin.reload(compress=False)
        self.assertNotIn("noDeltaReason", self.finish(self.begin(seeded.data(LARGE))))
        result = self.finish(self.begin(seeded.data(LARGE)))
        self.assertIn("share.compress", result["noDeltaReason"])
        self.origin.reload()
        self.target = self.unshared
        self.target.write_bytes(self.data)
        notes = self.begin(seeded.data(LARGE), "--limit-rate", "2M", form="table").stderr.read()
        self.assertRegex(notes, r"came without a delta, because .* outside the shared folders")

    def test_dht_share_must_be_able_to_read_it(self):
        if os.geteuid() != 0:
            self.skipTest("it needs root")
        self.folder.chmod(0o755)
        self.node = Node(self, serves=False)
        for folder in self.node.home, self.node.shared:
            os.chown(folder, NOBODY, NOBODY)
        self.node.configure()
        self.node.start_service(before=("setpriv", "--pdeathsig=KILL", f"--reuid={NOBODY}",
                                        f"--regid={NOBODY}", "--clear-groups"))
        self.node.wait_sharing()
        self.target = self.node.shared / "sub/app"
        for folder, mode, reader, may in ((0o755, 0o644, 0, True), (0o755, 0o640, 0, False),
                                          (0o750, 0o644, 0, False), (0o755, 0o640, NOBODY, True),
                                          (0o755, 0o640, 1, False), (0o755, 0o600, NOBODY, False)):
            with self.subTest(folder=oct(folder), mode=oct(mode), reader=reader):
                write(self.target.parent, {"app": self.data})
                if reader:
                    rows = (1, 6, -1), (2, 4, reader), (4, 0, -1), (16, 4, -1), (32, 0, -1)
                    os.setxattr(self.target, "system.posix_acl_access", struct.pack("<I", 2) +
                                b"".join(struct.pack("<HHi", *row) for row in rows))
                self.target.chmod(mode)
                self.target.parent.chmod(folder)
                self.is_delta(self.replace(), may)

    def test_the_old_file_changes_shrinks_or_vanishes_meanwhile(self):
        def parts():
            return list(self.node.shared.glob("*.part"))

        def stop_in_transfer(process):
            lab.suspend(process)
            if any(part.stat().st_size for part in parts()) or self.target.stat().st_size > SMALL:
                return True
            process.send_signal(signal.SIGCONT)
            return False

        for harm in (lambda: self.target.write_bytes(seeded.data(SMALL)),
                     lambda: os.truncate(self.target, SMALL // 2), self.target.unlink):
            self.target.write_bytes(self.data)
            process = self.begin(seeded.data(LARGE) + self.data, "--limit-rate", "3M")
            lab.wait_for(lambda: stop_in_transfer(process), "bytes arrive")
            if parts():
                harm()
            process.send_signal(signal.SIGCONT)
            self.finish(process)


class Folders:
    """The cases that run for both dht fetch --list and dht follow."""
    HAS_KEY = True  # without a share key, dht publish refuses private files

    def update(self, files, modes=None, options=(), **more):
        self.publish(files, modes)
        result = json.loads(self.output(self.begin("json", *options, **more)))
        for name, data in files.items():
            self.assertTrue(isinstance(data, str) or (self.top() / name).read_bytes() == data, name)
        return result

    def test_the_same_name(self):
        files = {"sub/small": self.data, "large": seeded.data(LARGE), "other": seeded.data(SMALL)}
        self.is_delta(self.update(files), False)
        result = self.update({name: edited(data) for name, data in files.items()})
        self.assertLess(result["transferredBytes"], SMALL)
        self.publish({"large": edited(files["large"])})
        self.assertRegex("".join(self.begin("table").communicate(timeout=lab.PATIENCE)),
                         r" 1\.0 MiB downloaded, [\d.]+ KiB transferred")

    def test_the_same_last_name_comes_first(self):
        self.update({"lib-1/a": self.data, "lib-1/b": seeded.data(SMALL + 100)})
        self.is_delta(self.update({"lib-2/a": edited(self.data)}))

    def test_the_former_version_may_stay_beside_the_new_one(self):
        files = {"data-01.db": self.data, "index.db": seeded.data(SMALL + 100)}
        self.update(files)
        self.is_delta(self.update({**files, "data-02.db": edited(self.data)}))

    def test_a_guess_in_a_private_release_takes_no_file_that_is_more_private(self):
        for top, old, new, may in ((0o750, 0o644, 0o644, True), (0o750, 0o640, 0o640, True),
                                   (0o750, 0o600, 0o600, False), (0o700, 0o600, 0o600, True),
                                   (0o700, 0o600, 0o644, False)):
            with self.subTest(top=oct(top), old=oct(old), new=oct(new)):
                self.data = seeded.data(SMALL)
                self.update({"app-1": self.data}, {".": top, "app-1": old})
                self.is_delta(self.update({"app-2": edited(self.data)}, {".": top, "app-2": new}),
                              may)

    def test_the_reason_for_no_delta_is_given_once(self):
        def release():
            return {name: seeded.data(LARGE) for name in "ab"}

        self.assertNotIn("noDeltaReason", self.update(release()))
        self.assertNotIn("noDeltaReason", self.update({**self.files, "new": seeded.data(LARGE)}))
        renamed = {**self.files, "new-2": seeded.data(LARGE)}
        del renamed["new"]
        self.assertIn("noDeltaReason", self.update(renamed))
        self.publish(release())
        notes = self.begin("table", "--limit-rate", "20M").communicate(timeout=lab.PATIENCE)[1]
        self.assertEqual(notes.count("came without a delta, because"), 1, notes)
        self.update({str(number): seeded.data(SMALL) for number in range(15)})
        small = {name: seeded.data(SMALL) for name in self.files}
        self.assertIn("too little in common", self.update(small)["noDeltaReason"])
        self.origin.reload(compress=False)
        result = self.update({name: edited(data) for name, data in small.items()})
        self.assertIn("share.compress", result["noDeltaReason"])

    def test_a_private_file_serves_only_one_that_is_as_private(self):
        for before, after, may in (({"sub/a": 0o600}, {"sub/a": 0o600}, True),
                                   ({"sub/a": 0o600}, {"sub/a": 0o640}, False),
                                   ({"sub": 0o700}, {}, False), ({}, {"sub/a": 0o600}, True)):
            with self.subTest(before=before, after=after):
                self.update({"sub/a": edited(self.data)}, before)
                self.is_delta(self.update({"sub/a": edited(self.data)}, after), may)

    def test_a_private_file_is_not_named_in_a_request_for_a_public_one(self):
        def release():
            return {**{name: seeded.data(9) for name in "abcdefg"}, "e": edited(self.data)}

        for modes in {"e": 0o600}, {"e": 0o600, ".": 0o700}:
            self.update(release(), modes)
            self.is_delta(self.update(release(), modes), False)

    def test_unshared_it_must_be_public_and_as_the_list_has_brought_it(self):
        self.target = self.unshared
        self.update({"a": self.data}, umask=0o027)
        self.is_delta(self.update({"a": edited(self.data)}, umask=0o027))
        (self.top() / "a").write_bytes(edited(self.data))
        self.is_delta(self.update({"a": edited(self.data)}, {"a": 0o600}, umask=0o027), False)
        self.is_delta(self.update({"a": edited(self.data)}, {"a": 0o600}, umask=0o077), False)

    def list_is_delta(self, modes=None, remark=""):
        """Links with long targets make a large list quickly."""
        links = {str(number): seeded.data(1000).hex() for number in range(150)}
        self.update({**links, "a": seeded.data(9)}, modes)
        if remark:
            with open(self.target / "SHA256SUMS", "a") as saved:
                saved.write(remark)
        return self.update({**links, "a": seeded.data(9)}, modes)["transferredBytes"] < 15_000

    def test_the_former_list(self):
        self.assertTrue(self.list_is_delta())
        self.target = self.unshared
        self.assertTrue(self.list_is_delta())
        self.assertFalse(self.list_is_delta({"a": 0o600}))


class FetchList(Folders, DeltaTest):
    def top(self):
        return self.target

    def begin(self, form, *options, **more):
        return self.node.start("fetch", "--list", self.list, "-o", self.target, "--delete",
                               "--output", form, *self.WAIT, *options, **more)

    def test_a_new_name_takes_the_vanished_file_of_the_nearest_size(self):
        jar, kept, moved = (seeded.data(2 * SMALL + more) for more in (0, 100, 100))
        self.update({"a-1": self.data, "b-1": jar, "c": seeded.data(2 * SMALL + 500), "kept": kept,
                     "d": seeded.data(SMALL - 500), "here": moved})
        self.is_delta(self.update({"a-2": self.data[100:], "b-2": edited(jar), "kept": edited(kept),
                                   "there": moved}))

    def test_a_guess_picks_no_private_file(self):
        self.update({"a-1": self.data, "key": seeded.data(SMALL + 100)}, {"key": 0o600})
        self.is_delta(self.update({"a-2": edited(self.data)}, {"a-2": 0o600}))
        self.is_delta(self.update({"a-3": edited(self.data)}, {"a-3": 0o600}), False)

    def test_a_guess_picks_no_file_that_the_user_has_closed(self):
        for name in "sub/a-1", "sub":
            self.update({"sub/a-1": edited(self.data)})
            (self.top() / name).chmod(0o700)
            self.is_delta(self.update({"a-2": edited(self.data)}, {"a-2": 0o600}), False)

    def test_no_link_is_followed_and_no_fifo_is_read(self):
        (self.node.shared / "outside").write_bytes(self.data)
        for make in os.mkfifo, lambda path: path.symlink_to(self.node.shared / "outside"):
            self.update({"a-1": edited(self.data)})
            (self.top() / "a-1").unlink()
            make(self.top() / "a-1")
            self.is_delta(self.update({"a-2": edited(self.data)}), False)

    def test_the_list_says_what_is_private_if_the_umask_closes_all(self):
        self.update({"a": self.data}, {"a": 0o600}, umask=0o077)
        self.is_delta(self.update({"a": edited(self.data)}, umask=0o077), False)

    def test_in_place(self):
        large = seeded.data(LARGE)
        self.update({"small": self.data, "large": large})
        result = self.update({"small": edited(self.data), "large": edited(large)},
                             options=("--in-place", "always"))
        self.assertLess(result["transferredBytes"], SMALL)

    def test_an_unshared_list_must_be_as_it_was_fetched(self):
        self.target = self.unshared
        self.assertFalse(self.list_is_delta(remark="# edited\n"))

    def test_a_shared_file_needs_no_former_list(self):
        write(self.target, {"a": self.data})
        self.is_delta(self.update({"a": edited(self.data)}))


class Follow(Folders, DeltaTest):
    def top(self):
        return self.target / "current"

    def begin(self, form, *options, **more):
        return self.node.start("-o", form, "follow", self.channel, self.target, "--once", *options,
                               **more)

    def test_a_file_that_the_user_has_closed_serves_no_public_one(self):
        self.update({"a": self.data})
        (self.top() / "a").chmod(0o600)
        self.is_delta(self.update({"a": edited(self.data)}), False)


if __name__ == "__main__":
    lab.main()
