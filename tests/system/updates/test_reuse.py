# SPDX-License-Identifier: BSD-2-Clause
"""What a machine has is not loaded again, and what has not changed is not read again."""
import json
import mmap
import os
import shutil
import socket
import struct
import subprocess

import lab
import mounts
import provider
import seeded
import sharing
from file_lists import LARGE, NEAR, contents, fill, sha
from updating import MB, NOBODY, UpdateTest, bytes_read, overwrite


class Cache(UpdateTest):
    def setUp(self):
        super().setUp()
        self.data = seeded.data(LARGE)

    def test_index_reads_only_what_has_changed(self):
        fill(self.target, {"a": self.data, "b": seeded.data(LARGE)})
        self.assertEqual([bytes_read("index", self.target) for _ in range(2)], [6, 0])
        self.assertEqual(bytes_read("index", self.target, "--verify"), 6)
        overwrite(self.target / "a", b"new")
        self.assertEqual(bytes_read("index", self.target), 3)
        self.assertIn(sha(b"new" + self.data[3:]), (self.target / "SHA256SUMS").read_text())

    def test_a_file_that_is_mapped_is_not_believed(self):
        fill(self.target, {"a": self.data})
        with open(self.target / "a", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
            for start in b"one", b"two":  # the second write sets no timestamp
                mapped[:3] = start
                bytes_read("index", self.target)
                self.assertIn(sha(start + self.data[3:]), (self.target / "SHA256SUMS").read_text())

    def test_small_files_are_not_read_again_either(self):
        files = {f"in/{i}": seeded.data(MB // 10) for i in range(30)}
        for version in b"1", b"2":  # the first fetch, and an update
            name = self.publish({**files, "version": version})
            read = bytes_read(*self.words("--list", name))
        self.assertEqual(read, 0)
        self.assertEqual(bytes_read(*self.words("--list", name)), 0)
        self.assertEqual(bytes_read("index", self.target), 0)
        self.assertEqual(bytes_read(*self.words("--list", name, "--verify")), 3)
        overwrite(self.target / "in/7", b"bad")
        self.fetch(name)
        self.is_release(name)

    def test_what_was_fetched_is_not_read_again(self):
        for data in seeded.data(LARGE), self.data:
            name = self.publish({"a": data, "twin": data})
            self.fetch(name)
            self.assertEqual(bytes_read(*self.words("--list", name)), 0)
        self.assertEqual(bytes_read("index", self.target), 0)
        for more in [], ["--dry-run"]:
            self.assertEqual(bytes_read(*self.words("--list", name, "--verify", *more)), 6)
        overwrite(self.target / "a", b"bad")
        self.fetch(name, "--dry-run", status=7)
        self.fetch(name)
        self.is_release(name)


class Reuse(UpdateTest):
    def test_from_the_target_under_any_name(self):
        one, two, mine, small = (seeded.data(size) for size in (MB, MB, MB, 9))
        self.fetch(self.publish({"a": one, "b": two, "old/name": small}))
        fill(self.target, {"my/copy": mine})
        name = self.publish({"a": two, "b": one, "new/name": small, "c": mine})
        result = self.result(name, "--delete")
        self.assertEqual((result["bytes"], result["reusedBytes"]), (0, 3 * MB + 9))
        shutil.rmtree(self.target / "my")
        self.is_release(name)

    def test_a_copy_that_has_changed_is_not_used(self):
        data = seeded.data(MB)
        self.fetch(self.publish({"old": data}))
        overwrite(self.target / "old", b"bad")
        self.assertEqual(self.result(self.publish({"new": data}))["bytes"], MB)
        self.assertEqual((self.target / "new").read_bytes(), data)

    def two_versions(self, releases):
        """Returns the second one's result."""
        address = self.share(releases)
        tree = {"config": b"{}", **{f"shard-{i}": seeded.data(MB) for i in range(8)}}
        for version in "v1", "v2":
            tree["shard-3"], self.target = seeded.data(MB), releases / version
            name = self.publish(tree)
            self.sent = self.metric("sent_bytes_total")
            result = self.result(name)
            self.is_release(name)
            self.is_shared(self.target, address)
        return result

    def test_a_folder_for_each_version(self):
        self.target.mkdir()
        result = self.two_versions(self.target)
        self.assertEqual((result["bytes"], result["reusedBytes"]), (MB, 7 * MB + 2))
        self.assertLess(self.metric("sent_bytes_total") - self.sent, 1.02 * MB)
        served, data = self.served(), (self.target / "shard-0").read_bytes()
        self.assertEqual(lab.dht(*self.words(sha(data))).returncode, 0)
        self.assertEqual(((self.target / sha(data)).read_bytes(), self.served()), (data, served))

    def test_reflinks_need_no_space(self):
        if not shutil.which("mkfs.xfs"):
            self.skipTest("mkfs.xfs is not in PATH")
        mounts.own_mounts()
        disk, image = self.folder / "disk", self.folder / "image"
        disk.mkdir()
        with open(image, "wb") as file:
            file.truncate(320 * MB)
        subprocess.run(["mkfs.xfs", "-q", "-m", "reflink=1", image], check=True)
        if subprocess.run(["mount", "-o", "loop", image, disk], check=False).returncode != 0:
            self.skipTest("no XFS can be mounted here")
        self.addCleanup(mounts.unmount, disk)
        with open(disk / "filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - 14 * MB)
        (disk / "releases").mkdir()
        self.assertEqual(self.two_versions(disk / "releases")["reusedBytes"], 7 * MB + 2)
        self.assertLess(shutil.disk_usage(disk).free, 6 * MB)

    def jobs(self, steady, *arguments):
        """Starts four fetches. The last three wait for the first."""
        jobs = []
        for number in range(4):
            self.target = self.folder / f"job-{number}/model"
            self.target.parent.mkdir()
            jobs.append(self.start(*arguments))
            if number == 0:
                lab.wait_for(steady.gets, "the first job downloads")
            else:
                self.assertIn("another dht fetch on this machine", jobs[-1].stderr.readline())
        return jobs

    def test_four_jobs_load_a_file_once(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        jobs = self.jobs(steady, steady.hash)
        steady.hurry.set()
        for number, job in enumerate(jobs):
            self.assertEqual(job.wait(lab.PATIENCE), 0)
            self.assertEqual((self.folder / f"job-{number}/model").read_bytes(), steady.data)
        self.assertEqual(steady.gets(), [0])

    def test_four_jobs_load_a_list_once(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        others = [self.offer(provider.Provider, seeded.data(size)) for size in (9, MB)]
        (self.folder / "list").write_text("# dht index 1\n" + "".join(
            f"# file {len(one.data)}\n{one.hash}  in/{i}\n"
            for i, one in enumerate([steady, *others])))
        jobs = self.jobs(steady, "--list", self.folder / "list")
        steady.hurry.set()
        self.assertEqual([job.wait(lab.PATIENCE) for job in jobs], [0] * 4)
        self.assertEqual(contents(self.target), contents(self.folder / "job-0/model"))
        self.assertEqual([one.gets() for one in (steady, *others)], [[0]] * 3)

    def test_the_others_go_on_when_the_first_job_dies(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        first, *others = self.jobs(steady, steady.hash)
        first.kill()
        first.wait()
        steady.hurry.set()
        self.assertEqual([job.wait(lab.PATIENCE) for job in others], [0] * 3)
        self.assertEqual(self.target.read_bytes(), steady.data)

    def test_the_others_go_on_when_the_first_job_is_stopped(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        first, *others = self.jobs(steady, steady.hash)
        lab.suspend(first)
        steady.hurry.set()
        self.assertEqual([job.wait(lab.PATIENCE) for job in others], [0] * 3)


class Machine(sharing.ShareTest):
    """dht share has an address that is not loopback, so it is the machine's own."""

    def setUp(self):
        super().setUp()
        self.home.chmod(0o755)
        self.serve()

    def begin(self):
        self.share("--to", sharing.NETWORK, self.folder).says("sharing ")

    def borrow(self, data, user):
        """Returns what this user gets for the hash."""
        with self.space.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as client:
            os.seteuid(user)
            try:
                client.connect("\0dht-share/1/0/0")
            finally:
                os.seteuid(0)
            client.send(bytes.fromhex(sha(data)))
            files = socket.recv_fds(client, 1, 1)[1]
        if not files:
            return None
        with open(files[0], "rb") as file:
            return file.read()

    def test_into_a_folder_that_is_not_shared(self):
        self.begin()
        run = subprocess.run([*self.space.starter, lab.DHT, "-o", "json", "fetch", *NEAR,
                              sha(b"one"), "-o", self.home / "copy"], check=True,
                             env=lab.clean_environment(), stdout=subprocess.PIPE)
        self.assertEqual(json.loads(run.stdout)["results"][0]["providers"], [])
        self.assertEqual((self.home / "copy").read_bytes(), b"one")

    def test_from_bind_mounts_as_in_a_container(self):
        fill(self.home / "host", {"folder/file": b"in a folder", "file": b"alone"})
        fill(self.folder, {"volume/hidden": b"", "single": b""})
        mounts.own_mounts()
        for what, name in ("folder", "volume"), ("file", "single"):
            mounts.mount(str(self.home / "host" / what), self.folder / name, "none", mounts.BIND)
            self.addCleanup(mounts.unmount, self.folder / name)
        self.begin()
        for data in b"in a folder", b"alone":
            self.assertEqual(self.borrow(data, 0), data)

    def test_a_user_gets_only_what_he_can_read(self):
        names = ("open", "own", "secret", "closed/file", "denied")
        fill(self.folder, {name: name.encode() for name in names})
        for name, bits in ((".", 0o755), ("open", 0o644), ("own", 0o600), ("secret", 0o640),
                           ("closed", 0o700)):
            (self.folder / name).chmod(bits)
        os.chown(self.folder / "own", NOBODY, 0)
        entries = (1, 6, -1), (2, 0, NOBODY), (4, 4, -1), (16, 4, -1), (32, 4, -1)
        os.setxattr(self.folder / "denied", "system.posix_acl_access",
                    struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries))
        self.begin()
        self.assertEqual([self.borrow(name.encode(), 0) for name in names],
                         [name.encode() for name in names])
        self.assertEqual([self.borrow(name.encode(), NOBODY) for name in names],
                         [b"open", b"own", None, None, None])


if __name__ == "__main__":
    lab.main()
