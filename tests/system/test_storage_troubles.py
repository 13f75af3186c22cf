# SPDX-License-Identifier: BSD-2-Clause
"""Whatever is wrong with its storage folder, a server must start, answer requests and say what is
wrong. A file that it could not read must stay as it was. When the trouble is over, everything must
be written again.

The tests of full and read-only file systems mount some in a namespace of their own, which only root
can.
"""
import ctypes
import hashlib
import json
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import kept
import lab

MENDED = 20
FULL = 60  # seconds from when there is room again until all is on the disk
NEWNS, PRIVATE, RECURSIVE, REMOUNT, READ_ONLY, BIND = 0x20000, 1 << 18, 1 << 14, 32, 1, 4096
CAPBSET_DROP, DAC_OVERRIDE, DAC_READ_SEARCH = 24, 1, 2

libc = ctypes.CDLL(None, use_errno=True)


def mount(what, where, kind, flags=0, options=""):
    done = libc.mount(what.encode(), str(where).encode(), kind.encode(), flags, options.encode())
    if done != 0:
        raise OSError(ctypes.get_errno(), f"mount {where}")


def unmount(where):
    if libc.umount2(str(where).encode(), 2) != 0:
        raise OSError(ctypes.get_errno(), f"umount {where}")


def own_mounts():
    """From now on only this process and its children see what it mounts."""
    if os.geteuid() != 0 or libc.unshare(NEWNS) != 0:
        raise unittest.SkipTest("cannot mount: no name space of its own")
    mount("none", "/", "none", PRIVATE | RECURSIVE)


def digest(path):
    return hashlib.sha256(path.read_bytes()).digest()


class Trouble(unittest.TestCase):
    def setUp(self):
        self.rng = lab.rng()
        self.known = []

    def place(self, mode="sync", **more):
        place = kept.Kept(mode, **more)
        self.addCleanup(place.end)
        return place

    def announce(self, place, count=20, want=(0,)):
        keys = [secrets.token_bytes(20) for _ in range(count)]
        with lab.Client(place.address) as client:
            status = kept.announce(client, keys)
        self.assertIn(status, want)
        if status == 0:
            self.known += keys

    def missing(self, place):
        with lab.Client(place.address) as client:
            return len(self.known) - len(kept.found_of(client, self.known))

    def serves(self, place):
        """Checks that the server answers lookups and announcements, even when it cannot store
        these."""
        self.announce(place, want=(0, 4))
        self.assertEqual(self.missing(place), 0)

    def is_well(self, place):
        """Checks that the storage works, and that acknowledged records outlive a kill."""
        place.wait_mended(MENDED)
        self.announce(place)
        place.kill()
        place.start()
        self.assertEqual(self.missing(place), 0)

    def with_records(self, **more):
        """A place that is stopped, and has some records."""
        place = self.place(**more)
        place.start()
        self.announce(place)
        place.server.stop()
        return place


class Found(Trouble):
    """At the start there is something else in place of the file."""

    def start_over(self, place, why):
        """Checks that it is set aside unchanged, and that all works."""
        state = place.path / "state"
        before = digest(state) if state.is_file() and state.stat().st_size < 1 << 30 else None
        place.start()
        if why:
            place.server.wait_line(f"could not be used: {why}; it is state.aside-1 now")
            self.assertEqual(place.status()["storage"]["setAside"], f"state.aside-1: {why}")
            if before:
                self.assertEqual(digest(place.path / "state.aside-1"), before)
        else:
            self.assertEqual(list(place.path.glob("*aside*")), [])
        self.known = []
        self.serves(place)
        self.is_well(place)

    def test_another_clusters(self):
        place = self.with_records(cluster={"name": "another"})
        place.settings["cluster"]["name"] = "default"
        self.start_over(place, "it is of another cluster")

    def test_a_newer_format(self):
        place = self.with_records()
        state = place.path / "state"
        data = state.read_bytes()
        self.assertIn(b"\x00\x01default", data)
        state.write_bytes(data.replace(b"\x00\x01default", b"\x00\x02default"))
        self.start_over(place, "it has the format of a newer dhtd")

    def test_few_and_random_bytes(self):
        for data, why in ((b"", None), (b"x", "it is damaged"),
                          (secrets.token_bytes(65536), "it is damaged")):
            with self.subTest(size=len(data)):
                place = self.place()
                (place.path / "state").write_bytes(data)
                self.start_over(place, why)

    def test_huge_and_empty(self):
        place = self.place()
        with open(place.path / "state", "wb") as file:
            file.truncate(4 << 30)
        self.start_over(place, "it is damaged")
        self.assertEqual((place.path / "state.aside-1").stat().st_size, 4 << 30)

    def test_what_is_no_file(self):
        for make in (os.mkdir, os.mkfifo, lambda path: os.symlink("/etc/hostname", path),
                     lambda path: os.symlink("/nowhere", path)):
            place = self.place()
            make(place.path / "state")
            target = digest(pathlib.Path("/etc/hostname"))
            self.start_over(place, "it is damaged")
            self.assertEqual(digest(pathlib.Path("/etc/hostname")), target)

    def test_cut_short(self):
        for _ in range(4):
            place = self.with_records()
            state = place.path / "state"
            os.truncate(state, self.rng.randrange(1, state.stat().st_size - 4096))
            place.start()
            self.assertRegex(place.status()["storage"]["setAside"],
                             "^state.aside-1: (it|a part of it) is damaged")
            self.known = []
            self.serves(place)
            self.is_well(place)

    def test_set_aside_and_no_other_made(self):
        """The log names the file that was set aside, also when no new one can be made."""
        place = self.place()
        (place.path / "state").write_bytes(b"x")
        (place.path / "state.new").mkdir()
        place.start()
        place.wait_fault("Is a directory")
        place.server.wait_line("could not be used: it is damaged; it is state.aside-1 now")
        (place.path / "state.new").rmdir()
        self.is_well(place)

    def imported(self, count):
        """A place that is stopped, with records that all came at once, so that most are in
        images."""
        place = self.place()
        place.start()
        lines = "\n".join(json.dumps({"hash": secrets.token_hex(20), "ip": "192.0.2.7", "port": 80,
                                      "ttl": 600}) for _ in range(count))
        run = lab.dhtctl("-s", place.server.folder / "control", "import", "--partial", stdin=lines)
        self.assertEqual(run.returncode, 0, run.stderr)
        place.server.stop()
        return place

    def test_a_key_that_was_changed(self):
        """A page does not show that its key is wrong, but its neighbours do."""
        for byte, bit, name in ((0, 4, "a kind"), (1, 0x40, "no partition"), (1, 0x20, "a later"),
                                (1, 0x10, "one near by")):
            with self.subTest(name):
                place = self.imported(2000)
                state = place.path / "state"
                data = state.read_bytes()
                # The key is found with its length before it. Remains of older transactions have
                # keys that were deleted since, but the last page of a partition is in use.
                keys = sorted(re.findall(rb"\x0b\0i[\0-\x0f].\0{7}.", data, re.S))
                last = max(k for k in keys if k.startswith(keys[len(keys) // 2][:5]))
                key = bytearray(last)
                key[2 + byte] ^= bit
                state.write_bytes(data.replace(last, key))
                self.start_over(place, "a part of it is damaged, and the rest was read back")

    def test_pages_that_only_a_writer_looks_at(self):
        """One bit is changed in the number that says where a page's free space ends. All records
        must be read back, and new ones must be kept."""
        place = self.place()
        place.start()
        for _ in range(30):
            self.announce(place)
        place.server.stop()
        data = (place.path / "state").read_bytes()
        for at in range(8192, len(data), 4096):
            damaged = bytearray(data)
            damaged[at + self.rng.randrange(14, 16)] ^= 1 << self.rng.randrange(8)
            (place.path / "state").write_bytes(damaged)
            place.start()
            with lab.Client(place.address) as client:
                lab.wait_for(lambda: kept.announce(client, [lab.fresh_hash()]) == 0, "a new file")
            if (place.path / "state.aside-1").exists():  # otherwise the page was free
                place.server.wait_line("a part of it is damaged, and the rest was read back")
                (place.path / "state.aside-1").unlink()
            self.assertEqual(self.missing(place), 0)
            before = list(self.known)
            self.is_well(place)
            place.server.stop()
            self.known = before

    def test_no_room_for_another(self):
        """Nine files were set aside before. None of them may be removed, and the server must say
        that it cannot store anything."""
        place = self.place()
        for n in range(1, 10):
            (place.path / f"state.aside-{n}").write_bytes(bytes([n]))
        (place.path / "state").write_bytes(b"x")
        place.start()
        place.wait_fault("state.aside-1 to -9 are there: move some away")
        self.serves(place)
        self.assertEqual((place.path / "state").read_bytes(), b"x")
        (place.path / "state.aside-5").unlink()
        self.is_well(place)


    def with_a_damaged_part(self):
        """A place in which one of several records is damaged."""
        place = self.with_records()
        state = place.path / "state"
        data = state.read_bytes()
        at = data.rindex(bytes([192, 0, 2, 7]))
        state.write_bytes(data[:at] + b"!" + data[at + 1:])
        return place

    def test_a_damaged_part(self):
        place = self.with_a_damaged_part()
        self.start_over(place, "a part of it is damaged, and the rest was read back")

    def test_a_damaged_part_and_no_room_for_another(self):
        place = self.with_a_damaged_part()
        before = digest(place.path / "state")
        for n in range(1, 10):
            (place.path / f"state.aside-{n}").write_bytes(bytes([n]))
        place.start()
        place.wait_fault("move some away")
        self.known = []
        self.serves(place)
        self.assertEqual(digest(place.path / "state"), before)
        (place.path / "state.aside-5").unlink()
        self.is_well(place)
        self.assertEqual(digest(place.path / "state.aside-5"), before)


class Folder(Trouble):
    """Tests with something wrong with the folder."""

    def test_missing_at_first(self):
        place = self.place()
        place.path.rmdir()
        place.start()
        place.wait_fault("No such file")
        place.server.wait_line(r"storage: .*No such file")
        self.serves(place)
        place.path.mkdir()
        self.is_well(place)

    def test_deleted(self):
        place = self.place()
        place.start()
        self.announce(place)
        place.lose()
        self.serves(place)
        place.wait_fault("No such file")
        place.path.mkdir()
        self.is_well(place)

    def test_only_the_file_deleted(self):
        """The file is deleted while there is nothing to write. After a stop the disk must still
        have everything, also when only the stop notices."""
        for interval, seconds in (("100ms", 3), ("100ms", 0), ("1h", 0)):
            with self.subTest(interval=interval, seconds=seconds):
                self.known = []
                place = self.place("batch", interval=interval)
                place.start()
                self.announce(place)
                time.sleep(3)  # until nothing is written any longer
                (place.path / "state").unlink()
                time.sleep(seconds)
                place.server.stop()
                self.assertIn("cannot find the file in", place.server.log())
                self.assertNotIn("loses", place.server.log())
                place.start()
                self.assertEqual(self.missing(place), 0)
                self.assertEqual(list(place.path.glob("*aside*")), [])

    def test_stopped_meanwhile(self):
        """The log says when a stop loses records, even if it named the cause a moment ago; and only
        then."""
        place = self.place("batch", interval="100ms")
        place.start()
        self.announce(place)
        place.server.stop()
        self.assertNotIn("loses", place.server.log())
        place.start()
        place.lose()
        self.announce(place)
        place.wait_fault("No such file")
        place.server.stop()
        self.assertIn("this stop loses what could not be written", place.server.log())

    def test_another_reason(self):
        """The log has the new reason at once."""
        place = self.place()
        place.start()
        place.lose()
        self.announce(place, want=(4,))
        place.wait_fault("No such file")
        place.path.write_bytes(b"")
        place.server.wait_line(r"cannot .*Not a directory \(requests go on")
        place.path.unlink()
        place.path.mkdir()
        self.is_well(place)

    def test_words_that_are_cut(self):
        """The message is cut in the middle of a letter, at either of its bytes."""
        for more in ("", "x"):
            base = tempfile.mkdtemp(prefix="dht-lab-")
            self.addCleanup(shutil.rmtree, base, ignore_errors=True)
            place = self.place(path=pathlib.Path(base) / (more + "ä" * 120))
            place.start()
            place.lose()
            self.announce(place, want=(4,))
            lab.wait_for(place.fault, "a fault", 10)
            self.assertTrue(place.status()["reasons"])

    def test_replaced(self):
        place = self.place()
        place.start()
        self.announce(place)
        moved = place.path.with_name("moved")
        place.path.rename(moved)
        place.path.mkdir()
        self.serves(place)
        time.sleep(6)
        self.is_well(place)
        self.assertTrue((moved / "state").exists())

    def test_another_file_is_put_there(self):
        other = self.with_records(cluster={"name": "another"})
        theirs = digest(other.path / "state")
        self.known = []
        place = self.place()
        place.start()
        self.announce(place)
        os.replace(other.path / "state", place.path / "state")
        self.serves(place)
        place.server.wait_line("it was put there while another one was written; "
                               "it is state.aside-1 now")
        self.is_well(place)
        self.assertEqual(digest(place.path / "state.aside-1"), theirs)

    def somebody_elses(self, place, path, want):
        """The server must name a path that belongs to another user, and use it once it no longer
        does."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        started, done = threading.Event(), threading.Event()
        os.chown(path, 65534, 65534)
        path.chmod(0o700)

        def start():  # dhtd's parent, without power over others' files; it has to stay
            for power in (DAC_OVERRIDE, DAC_READ_SEARCH):
                libc.prctl(CAPBSET_DROP, power, 0, 0, 0)
            place.start()
            started.set()
            done.wait(60)

        thread = threading.Thread(target=start)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(done.set)
        self.assertTrue(started.wait(20))
        place.wait_fault(want)
        known, self.known = self.known, []
        self.serves(place)
        os.chown(path, 0, 0)
        self.known += known
        self.is_well(place)

    def test_somebody_elses_folder(self):
        place = self.place()
        self.somebody_elses(place, place.path, f"{place.path}: Permission denied")

    def test_somebody_elses_files(self):
        """As when the files were copied back from a backup."""
        for name in ("state", "lock"):
            place = self.with_records()
            path = place.path / name
            self.somebody_elses(place, path, f"{path}: Permission denied")
            place.server.stop()
            self.known = []


    def test_another_servers_folder(self):
        """A copied dht.conf has another address, but the same folder. The second server must not
        use the folder, even while the first one restarts."""
        first = self.place()
        first.start()
        self.announce(first)
        second = self.place(path=first.path)
        known, self.known = self.known, []
        second.start()
        second.wait_fault(f"it is the folder of the server at {first.address}:8470")
        first.server.stop()
        time.sleep(6)  # the second server tries again every five seconds
        second.wait_fault("storage.path has to be another one")
        self.serves(second)
        self.known = known
        first.start()
        self.is_well(first)

    def test_once_as_root(self):
        """Somebody has run the server once as root, to find a fault. The service must be able to
        use the files of that run."""
        if os.getuid():
            self.skipTest("only root can become somebody else")
        place = self.place()
        place.home.chmod(0o755)
        os.chown(place.path, 65534, 65534)
        (place.path / "old").write_bytes(b"")
        place.start()
        self.announce(place)
        place.server.stop()
        owners = {path.name: path.stat().st_uid for path in place.path.iterdir()}
        self.assertEqual(owners, dict.fromkeys(("lock", "members", "old", "state"), 65534))


class Full(Trouble):
    """There is no room on the disk, or it is read-only."""

    @classmethod
    def setUpClass(cls):
        own_mounts()

    def small(self, mode):
        """A place on a disk of 8 MiB."""
        place = self.place(mode, interval="100ms")
        mount("tmpfs", place.path, "tmpfs", 0, "size=8m")
        self.addCleanup(unmount, place.path)
        return place

    def some_while(self, place, seconds, want):
        """Sends lookups and announcements, which must all be answered. Returns how many there
        were."""
        end, count = time.monotonic() + seconds, 0
        while time.monotonic() < end:
            self.announce(place, want=want)
            self.assertEqual(self.missing(place), 0)
            del self.known[:-100]
            count += 2
            time.sleep(0.02)  # so that these requests do not fill the disk themselves
        return count

    def all_is_there(self, place, known, start):
        place.wait_mended(FULL)
        seconds = time.monotonic() - start
        place.kill()
        place.start()
        self.known = known
        self.assertEqual(self.missing(place), 0)
        return seconds

    def log_lines(self, place):
        return place.server.log().count("(requests go on")

    def by_another_file(self, mode, want):
        place = self.small(mode)
        place.start()
        self.announce(place)
        with open(place.path / "other", "wb", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(4096))
            except OSError:
                pass
        for n in range(2000):
            self.announce(place, want=want)
            if n % 20 == 0 and place.fault():
                break
        known = list(self.known)
        place.wait_fault("No space left on device")
        count = self.some_while(place, 12, want)
        lines = self.log_lines(place)
        (place.path / "other").unlink()
        seconds = self.all_is_there(place, known, time.monotonic())
        print(f"no room, mode {mode}: {count} requests, all answered, {lines} lines in the log; "
              f"well {seconds:.1f} s after there was room", file=sys.stderr)
        self.assertEqual(lines, 1)

    def test_by_another_file(self):
        self.by_another_file("batch", (0,))

    def test_by_another_file_sync(self):
        self.by_another_file("sync", (0, 4))

    def test_by_records(self):
        place = self.small("batch")
        place.start()
        with lab.Client(place.address) as client:
            for _ in range(7000):
                keys = [secrets.token_bytes(20) for _ in range(25)]
                self.assertEqual(kept.announce(client, keys), 0)
                self.known += keys
        place.wait_fault("No space left on device")
        known = list(self.known)
        count = self.some_while(place, 5, (0,))
        mount("tmpfs", place.path, "tmpfs", REMOUNT, "size=64m")
        self.assertNotIn("Input/output error", place.server.log())
        seconds = self.all_is_there(place, known, time.monotonic())
        size = place.status()["storage"]["fileBytes"] >> 20
        print(f"{len(known)} records on 8 MiB: {count} requests, all answered; well {seconds:.1f} "
              f"s after there was room for {size} MiB", file=sys.stderr)

    def test_read_only(self):
        place = self.with_records()
        mount(str(place.path), place.path, "none", BIND)
        self.addCleanup(unmount, place.path)
        mount("none", place.path, "none", REMOUNT | BIND | READ_ONLY)
        place.start()
        place.wait_fault("Read-only file system")
        check = subprocess.run([str(lab.DHTD), "--check", "-c", str(place.server.conf)], text=True,
                               stderr=subprocess.PIPE, timeout=lab.PATIENCE)
        self.assertEqual(check.returncode, 8)
        self.assertIn("Read-only file system", check.stderr)
        known, self.known = self.known, []
        self.serves(place)
        mount("none", place.path, "none", REMOUNT | BIND)
        self.is_well(place)
        self.known += known
        self.assertEqual(self.missing(place), 0)


if __name__ == "__main__":
    lab.main()
