# SPDX-License-Identifier: BSD-2-Clause
"""One command each announces, finds and drops all files of a folder. --keep follows its changes.

The test makes small files; DHT_FOLDER names a real folder to use instead.
"""
import hashlib
import json
import os
import pathlib
import socket
import tempfile
import time

import lab

COUNT = lab.size(600, 5000)


class Folder(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        given = os.environ.get("DHT_FOLDER")
        if given:
            cls.folder = pathlib.Path(given)
            return
        temporary = tempfile.TemporaryDirectory(prefix="dht-lab-")
        cls.addClassCleanup(temporary.cleanup)
        cls.folder = pathlib.Path(temporary.name)
        for i in range(COUNT):
            path = cls.folder / f"{i % 50}" / f"file {i}"
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(i.to_bytes(4, "big") * (i % 300))
        (cls.folder / "link").symlink_to("/etc")

    def run_dht(self, *arguments):
        start = time.monotonic()
        run = lab.dht("-S", self.server.address, *arguments, seconds=550)
        return run, time.monotonic() - start

    def test_folder(self):
        hashes, hashing = self.run_dht("hash", "--dir", self.folder)
        self.assertIn(hashes.returncode, (0, 7), hashes.stderr)
        different = {line.split()[0] for line in hashes.stdout.splitlines()}
        before = self.server.stats()
        put, putting = self.run_dht("put", "--dir", self.folder, "--port", "8080")
        self.assertEqual(put.returncode, hashes.returncode, put.stderr)
        self.assertEqual(self.server.stats()["records"] - before["records"], len(different))
        got, getting = self.run_dht("-o", "json", "get", "--dir", self.folder)
        self.assertEqual(got.returncode, hashes.returncode, got.stderr)
        results = json.loads(got.stdout)["results"]
        self.assertEqual({one["hash"] for one in results}, different)
        for one in results:
            self.assertEqual([(p["ip"], p["port"]) for p in one["providers"]],
                             [("127.0.0.1", 8080)])
        after = self.server.stats()
        datagrams = sum(after["requests"].values()) - sum(before["requests"].values())
        drop, dropping = self.run_dht("drop", "--dir", self.folder, "--port", "8080")
        self.assertEqual(drop.returncode, hashes.returncode, drop.stderr)
        self.assertEqual(self.server.stats()["records"], before["records"])
        print(f"\n{len(different)} different files: hashing {hashing:.2f} s, put {putting:.2f} s, "
              f"get {getting:.2f} s, drop {dropping:.2f} s; {datagrams} requests for put and get")
        self.assertLess(datagrams, len(different) / 5 + 100, "many hashes go in one datagram")

    def test_nothing_in_it(self):
        with tempfile.TemporaryDirectory(prefix="dht-lab-") as empty:
            run, _ = self.run_dht("put", "--dir", empty)
            self.assertLessEqual(len(run.stderr.splitlines()), 1)
            run, _ = self.run_dht("put", "--dir", empty + "/none")
            self.assertIn(run.returncode, (1, 7))
            self.assertIn("none", run.stderr)

    def test_a_file_that_cannot_be_read(self):
        with tempfile.TemporaryDirectory(prefix="dht-lab-") as folder:
            for i in range(3):
                (pathlib.Path(folder) / f"good {i}").write_text(f"good {i}")
            good, _ = self.run_dht("put", "--dir", folder)
            self.assertEqual(good.returncode, 0)
            run, _ = self.run_dht("put", "--dir", folder, "--file", folder + "/none")
            self.assertEqual(run.returncode, 7, "done in part")
            self.assertIn("none", run.stderr)


class NotStored(lab.FolderTest):
    """So many files that their hashes need several datagrams. No server stores any."""
    settings = {"clients": {"third_party_put": False}}

    def setUp(self):
        super().setUp()
        for i in range(100):
            (self.folder / str(i)).write_text(str(i))

    def put(self, server, *more):
        return lab.dht("-S", server, "-o", "json", "put", "--dir", self.folder, *more)

    def test_no_answer(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
            silent.bind((lab.address(), 0))
            run = self.put("%s:%d" % silent.getsockname(), "--timeout", "100ms", "--tries", "3")
        self.assertEqual(run.returncode, 6, run.stdout)
        self.assertEqual(json.loads(run.stdout)["error"]["code"], "noAnswer")

    def test_refused(self):
        run = self.put(self.server.address, "--ip", "192.0.2.7")
        self.assertEqual(run.returncode, 4, run.stdout)
        self.assertEqual({one["status"] for one in json.loads(run.stdout)["results"]}, {"refused"})


def watches(pid):
    """Whether a process has an inotify watch, and waits."""
    try:
        return (any("inotify wd:" in one.read_text()
                    for one in pathlib.Path(f"/proc/{pid}/fdinfo").iterdir()) and
                lab.sleeps(pid, "dht"))
    except FileNotFoundError:
        return False


class Kept(lab.FolderTest):
    """dht put --dir FOLDER --keep"""
    SOON = 10  # a change that is missed is found ten minutes later

    def start(self, *more, output="plain"):
        process = lab.start_dht("-S", self.server.address, "-o", output, "put", "--dir",
                                self.folder, "--keep", "--port", "80", *more)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def count(self, *texts):
        """How many of the files with these texts the directory has."""
        with self.client() as client:
            return sum(len(client.pages(hashlib.sha256(text.encode()).digest())[0])
                       for text in texts)

    def wait_for(self, there, *texts):
        """Waits until the directory has the files with these texts, or has none of them."""
        lab.wait_for(lambda: self.count(*texts) == (len(texts) if there else 0),
                     f"{texts} are {'announced' if there else 'withdrawn'}")

    def test_changes_are_followed(self):
        for name in ("old", "changed", "renamed", "deleted"):
            (self.folder / name).write_text(name)
        process = self.start("--withdraw")
        self.wait_for(True, "old", "changed", "renamed", "deleted")
        printed = [process.stdout.readline() for _ in range(4)]
        self.assertTrue(all(printed), printed)
        (self.folder / "changed").write_text("changed again")
        (self.folder / "sub").mkdir()
        (self.folder / "renamed").rename(self.folder / "sub/new name")
        (self.folder / "sub/added").write_text("added")
        (self.folder / "deleted").unlink()
        with lab.within("new contents are announced", self.SOON):
            self.wait_for(True, "added", "changed again", "renamed")
        with lab.within("old contents are withdrawn", self.SOON):
            self.wait_for(False, "changed", "deleted")
        self.assertEqual(self.count("old"), 1)
        process.terminate()
        self.assertEqual((process.wait(lab.PATIENCE), process.stderr.read(), process.stdout.read()),
                         (0, "", ""))
        self.assertEqual(self.count("old", "added", "changed again", "renamed"), 0)

    def test_announcements_are_renewed(self):
        """Also those of files that came later."""
        ttl = 6 if lab.TIMING else 2
        (self.folder / "early").write_text("early")
        self.start("--ttl", f"{ttl}s")
        self.wait_for(True, "early")
        (self.folder / "late").write_text("late")
        self.wait_for(True, "late")
        time.sleep(2 * ttl + 1)  # more than two lifetimes
        with lab.within("renewed files are found", 1):
            self.wait_for(True, "early", "late")

    def test_small_files_do_not_wait_for_a_big_one(self):
        with open(self.folder / "a big one", "wb") as big:
            big.truncate(1 << 40)  # takes no space, but many minutes to hash
        (self.folder / "small").write_text("small")
        process = self.start()
        self.wait_for(True, "small")
        self.assertIsNone(process.poll())
        process.terminate()
        out, err = process.communicate(timeout=lab.PATIENCE)
        self.assertEqual((process.returncode, out, err), (0, "", ""))

    def test_what_cannot_be_shared_is_named_in_any_format(self):
        """Also when it is ended before all is hashed."""
        with open(self.folder / "a big one", "wb") as big:
            big.truncate(1 << 40)
        (self.folder / "good").write_text("good")
        process = self.start("--dir", self.folder / "missing", output="json")
        self.wait_for(True, "good")
        process.terminate()
        _, err = process.communicate(timeout=lab.PATIENCE)
        self.assertIn("missing cannot be read", err)

    def test_an_empty_folder_may_get_files(self):
        process = self.start()
        lab.wait_for(lambda: watches(process.pid), "it watches the folder")
        (self.folder / "first").write_text("the first file")
        with lab.within("the first file is announced", self.SOON):
            self.wait_for(True, "the first file")

    def test_a_name_that_is_another_hash(self):
        (self.folder / ("0" * 64)).write_text("named by a key")
        (self.folder / ("sha256-" + "0" * 64)).write_text("not this")
        run = lab.dht("-S", self.server.address, "put", "--dir", self.folder)
        self.assertEqual((run.returncode, len(run.stdout.splitlines())), (0, 2), run.stderr)
        self.assertEqual(run.stderr, f"dht: {self.folder}/sha256-{'0' * 64}: its SHA-256 is not "
                                     "the one in its name\n")

    def test_symbolic_links_are_named(self):
        (self.folder / "file").write_text("with many links")
        for i in range(30):
            (self.folder / f"link\x1b{i}").symlink_to("file")
        run = lab.dht("-S", self.server.address, "put", "--dir", self.folder)
        self.assertEqual((run.returncode, len(run.stdout.splitlines())), (0, 1), run.stderr)
        self.assertEqual(run.stderr.count("left out: symbolic links are not followed"), 20)
        self.assertIn("more symbolic links are left out", run.stderr)
        self.assertNotIn("\x1b", run.stderr)


if __name__ == "__main__":
    lab.main()
