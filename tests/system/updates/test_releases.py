# SPDX-License-Identifier: BSD-2-Clause
"""dht index and dht fetch --list: a folder goes from one machine to another under one hash.

DHT_FILES: the number of small files.
"""
import contextlib
import json
import os
import re
import subprocess
import termios
import threading
import unittest

import lab
import provider
import seeded
from file_lists import LARGE, ReleaseTest, contents, fill, sha

FILES = lab.size(100, 20000, "DHT_FILES")
ODD = (" blank ", "*star", "-", "#hash", "back\\slash", "line\nend", "return\r", "(1) = 2",
       "a -> b",
       "grüße", os.fsdecode(b"\xff\xfe"), 'a,"b"')


class Index(ReleaseTest):
    def test_the_list(self):
        fill(self.source,
             {"b/x": b"1", "a": b"22", "b.txt": b"", f"{sha(b'')}.part": b"unfinished"})
        (self.source / "a").chmod(0o755)
        (self.source / "c/d").mkdir(parents=True)
        (self.source / "b/up").symlink_to("../a")
        first = self.index()
        self.assertEqual((self.source / "SHA256SUMS").read_text(),
                         f"# dht index 1\n# executable 2\n{sha(b'22')}  a\n# file 0\n"
                         f"{sha(b'')}  b.txt\n# link b/up -> ../a\n# file 1\n{sha(b'1')}  b/x\n"
                         "# folder c/d\n")
        again = lab.dht("index", "./", "-o", "json", cwd=self.source)
        self.assertEqual(json.loads(again.stdout),
                         {"hash": first, "files": 3, "bytes": 3, "leftOut": 0})

    def test_sha256sum_reads_it(self):
        fill(self.source, {name: seeded.data(9) for name in ODD})
        self.index()
        run = subprocess.run(["sha256sum", "--check", "--strict", "SHA256SUMS"], cwd=self.source,
                             stdin=subprocess.DEVNULL, capture_output=True, check=True)
        self.assertEqual((run.stdout.count(b": OK\n"), run.stderr), (len(ODD), b""))

    def test_what_is_left_out_is_named(self):
        (self.source / "out").symlink_to("../elsewhere")
        os.mkfifo(self.source / "pipe")
        self.index(7)
        self.assertEqual((self.source / "SHA256SUMS").read_text(), "# dht index 1\n")
        self.assertEqual(lab.dht("index", self.source).stderr.count("is left out"), 2)

    def listed(self, *options, status=0):
        run = lab.dht("index", self.source, *options)
        self.assertEqual(run.returncode, status, run.stderr)
        text = (self.source / "SHA256SUMS").read_text()
        return re.findall(r"^(?:\w{64}  |# folder |# link )(.*)", text, re.M)

    def test_exclude(self):
        names = ["a.log", "b/a.log", "b/tmp/x", "c/tmp", "tmp/y"]
        fill(self.source, dict.fromkeys(names, b""))
        for globs, left in ((["*.log"], names[2:]), (["tmp"], ["a.log", "b/a.log", "c"]),
                            (["tmp/"], ["a.log", "b/a.log", "c/tmp"]), (["/tmp"], names[:4]),
                            (["./b/", "c"], ["a.log", "tmp/y"]), (["*/x"], names),
                            (["b/**"], ["a.log", "b", *names[3:]]), (["**/a.log"], names[2:])):
            with self.subTest(globs=globs):
                self.assertEqual(self.listed(*(f"--exclude={one}" for one in globs)), left)

    def test_mistakes_get_a_warning(self):
        fill(self.source, {"logs/a": b"1"})
        for glob, text in ((self.source / "logs", "matches nothing"), ("*", "names no file")):
            run = lab.dht("index", self.source, "--exclude", glob)
            self.assertEqual(run.returncode, 0)
            self.assertIn(text, run.stderr)

    def test_follow(self):
        fill(self.folder, {"blobs/1": b"weights", "more/in/2": b"2"})
        (self.source / "model").symlink_to("../blobs/1")
        (self.source / "more").symlink_to(self.folder / "more")
        self.assertEqual(self.listed("--follow"), ["model", "more/in/2"])
        self.assertIn(f"# file 7\n{sha(b'weights')}", (self.source / "SHA256SUMS").read_text())
        for name, target in ("dangling", "nothing"), ("circle", "."), ("self", "self"):
            (self.source / name).symlink_to(target)
        self.assertEqual(self.listed("--follow", status=7), ["model", "more/in/2"])

    def test_the_list_goes_elsewhere(self):
        fill(self.folder, {"source/a": b"1", "precious": b"mine"})
        before = contents(self.source)
        name = lab.dht("index", self.source, "--save", self.folder / "list").stdout.strip()
        self.assertEqual((contents(self.source), sha((self.folder / "list").read_bytes())),
                         (before, name))
        for _ in range(2):
            run = lab.dht("index", self.source, "--save", self.source / "inside")
            self.assertEqual(run.stdout.strip(), name)
        run = lab.dht("index", self.source, "--save", self.folder / "precious")
        self.assertEqual((run.returncode, (self.folder / "precious").read_bytes()), (1, b"mine"))

    def test_lost_and_found_is_left_out(self):
        if os.geteuid() != 0:
            self.skipTest("that folder is root's")
        fill(self.source, {"lost+found/#12": b"", "a": b""})
        (self.source / "lost+found").chmod(0o700)
        self.assertEqual(self.listed(), ["a"])

    def test_a_growing_file_never_gets_another_size_than_its_hash(self):
        fill(self.source, {"log": bytes(LARGE)})
        done = threading.Event()

        def grow():
            with open(self.source / "log", "ab", 0) as file:
                while not done.wait(0.001):
                    file.write(bytes(9))
        writer = threading.Thread(target=grow)
        writer.start()
        run = lab.dht("index", self.source)
        done.set()
        writer.join()
        if run.returncode == 0:
            size, name = (self.source / "SHA256SUMS").read_text().split()[6:8]
            self.assertEqual(name, sha(bytes(int(size))))
        else:
            self.assertIn("log keeps changing", run.stderr)

    def test_a_folder_that_is_not_shared_gets_a_warning(self):
        fill(self.source, {"in/a": b"1"})
        self.assertIn("is not shared", lab.dht("index", self.source / "in").stderr)
        self.share()
        self.assertEqual(lab.dht("index", self.source / "in").stderr, "")
        self.assertIn("list is not shared",
                      lab.dht("index", self.source, "--save", self.folder / "list").stderr)

    @unittest.skipUnless(os.geteuid() == 0, "it needs root")
    def test_what_the_service_may_not_read_gets_a_warning(self):
        user, group, further, stranger = range(61001, 61005)
        fill(self.source, {"up/in/a": b"1", "up/in/sub/b": b"2"})
        self.folder.chmod(0o755)
        try:
            self.share(user=user, group=group, extra_groups=[further])
        except (PermissionError, AssertionError):
            self.skipTest("other users cannot run what was built")
        os.chown(self.source, user, -1)  # or root takes the service for an impostor
        folder = self.source / "up/in"

        def closed(**how):
            run = lab.dht("index", folder, **how)
            self.assertEqual(run.returncode, 0)
            if f"may not read {folder.parent}," in run.stderr:
                self.assertNotIn("chmod", run.stderr)
            return re.findall(r"dht share may not read (.*), so other", run.stderr)

        self.assertEqual(closed(umask=0o077), [])
        (folder / "SHA256SUMS").chmod(0o600)
        self.assertEqual(closed(), [f"{folder}/SHA256SUMS"])
        (folder / "SHA256SUMS").unlink()
        for path, owners, mode, is_open in (
                (folder / "a", (0, 0), 0o600, False), (folder / "a", (user, 0), 0o600, True),
                (folder / "a", (0, group), 0o640, True), (folder / "a", (0, further), 0o640, True),
                (folder / "a", (0, stranger), 0o640, False), (folder / "sub", (0, 0), 0o700, False),
                (folder / "sub", (0, group), 0o750, True), (folder, (0, 0), 0o700, False),
                (folder.parent, (0, 0), 0o700, False)):
            os.chown(path, *owners)
            path.chmod(mode)
            self.assertEqual(closed(), [] if is_open else [str(path)], (owners, oct(mode)))
            path.chmod(0o755)
        for name in ("a", "sub/b"):
            (folder / name).chmod(0o600)
        self.assertEqual(closed(), [f"{folder}/a and 1 more"])

    def test_no_folder(self):
        fill(self.source, {"file": b""})
        for name, say in (("file", "Not a directory"), ("none", "No such file")):
            run = lab.dht("index", self.source / name)
            self.assertEqual((run.returncode, run.stdout), (1, ""))
            self.assertIn(say, run.stderr)


class Fetch(ReleaseTest):
    def test_a_list_that_is_fetched_as_a_file_gets_a_hint(self):
        fill(self.source, {"a": b"# dht", "empty": b""})
        name = self.index()
        self.share()
        for wanted in (name, sha(b"# dht"), sha(b"")):
            run = lab.dht(*self.words(wanted))
            self.assertEqual((run.returncode, "use --list" in run.stderr), (0, wanted == name))

    def test_a_release_and_the_next_one(self):
        large = seeded.data(LARGE)
        fill(self.source,
             {"weights": large, "deep/er/same": large, "empty": b"", "run": b"#!/bin/sh",
                           "twin/1": b"twin", "twin/2": b"twin",
                           **{f"odd/{name}": seeded.data(9) for name in ODD}, "-": b"dash",
                           **{f"many/{i % 7}/{i}": seeded.data(50) for i in range(FILES)}})
        (self.source / "run").chmod(0o755)
        (self.source / "logs").mkdir()
        (self.source / "x -> y").symlink_to("odd/a -> b")
        name = self.index()
        self.share()
        self.fetch(f"sha256:{name}")
        self.is_copied()
        once = FILES + len(ODD) + 5  # the list too
        self.assertEqual(self.served(), once)
        self.assertEqual(json.loads(self.fetch(name, "--output", "json").stdout),
                         {"files": FILES + len(ODD) + 7, "new": 0, "bytes": 0, "missing": [],
                          "changed": False, "reusedBytes": 0, "deleted": 0, "leftOver": 0,
                          "modesChanged": 0, "transferredBytes": 0})

        # What is damaged comes again, from this folder where it can. What is not listed stays.
        fill(self.target, {"weights": bytes(LARGE), "many/0/0": b"x", "mine": b"stays"})
        (self.target / "many/0/0").chmod(0o600)
        (self.target / "run").chmod(0o644)
        self.assertIn("2 new, 50 B downloaded", self.fetch(name).stdout)
        self.assertEqual(self.served(), once + 1)
        self.assertEqual((self.target / "many/0/0").stat().st_mode & 0o777, 0o600)
        (self.target / "mine").unlink()
        self.is_copied()

    def test_lists_of_other_programs(self):
        fill(self.source, {"large": seeded.data(LARGE), **{name: seeded.data(9) for name in ODD}})
        names = [f"./{name}" for name in ("large", *ODD)]
        self.share()
        for number, command in enumerate((["sha256sum"], ["sha256sum", "-b"],
                                          ["sha256sum", "--tag"],
                                          ["sha256sum", "-z"], [lab.DHT, "hash"])):
            with self.subTest(command=command):
                text = subprocess.check_output([*command, *names], cwd=self.source)
                self.target = self.folder / str(number)
                (self.folder / "list").write_bytes(text)
                self.fetch(self.folder / "list")
                self.is_copied()

    def test_missing_files_are_named(self):
        fill(self.source,
             {"here": seeded.data(9), "gone": seeded.data(9), "large": seeded.data(LARGE)})
        name = self.index()
        for one in ("gone", "large"):
            (self.source / one).unlink()
        self.share()
        run = self.fetch(name, status=7)
        self.assertEqual(re.findall(r"(\w+) is missing: nobody has", run.stderr), ["gone", "large"])
        self.assertEqual(list(contents(self.target)), ["here"])
        missing = json.loads(self.fetch(name, "--output", "json", status=7).stdout)["missing"]
        self.assertEqual([(one["file"], one["error"]["code"]) for one in missing],
                         [("gone", "nobody"), ("large", "nobody")])
        self.fetch(sha(b"no list"), status=5)

    def test_providers_with_flaws(self):
        kinds = (provider.Wrong, provider.Missing, provider.Endless, provider.Boasting,
                 provider.Dying, provider.Elsewhere, provider.Long)
        files = {kind.__name__: seeded.data(999) for kind in kinds}
        fill(self.source, files)
        name = self.index()
        self.share()
        for kind in kinds:
            self.offer(kind, files[kind.__name__])
        self.fetch(name)
        self.is_copied()

    def test_wrong_bytes_get_no_name(self):
        liar = self.offer(provider.Wrong, seeded.data(999))
        run = self.fetch("-", stdin=f"{liar.hash}  file\n", status=7)
        self.assertRegex(run.stderr, "file is missing: .* sent wrong bytes")
        self.assertEqual(contents(self.target), {})

    def test_only_neighbours_are_asked(self):
        one = self.offer(provider.Provider, seeded.data(9))
        run = lab.dht("-S", self.server.address, "fetch", "--list", "-", "-o", self.target,
                      stdin=f"{one.hash}  file\n")
        self.assertEqual((run.returncode, one.requests), (7, []))
        self.assertIn("are outside the allowed networks", run.stderr)

    def test_no_directory(self):
        run = lab.dht("-S", lab.address(), "fetch", "--list", "-", "-o", self.target,
                      stdin=f"{sha(b'1')}  file\n")
        self.assertEqual(run.returncode, 3, run.stderr)

    def test_a_killed_fetch_goes_on(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        (self.folder / "list").write_text(f"{steady.hash}  in/file\n")
        process = self.start("--list", self.folder / "list")
        part = self.target / ".dht-stage" / f"{steady.hash}.part"
        lab.wait_for(lambda: part.exists() and part.stat().st_size >= LARGE // 2, "half has come")
        process.kill()
        process.wait()
        steady.hurry.set()
        self.fetch(self.folder / "list")
        self.assertEqual(contents(self.target),
                         {"in": ("folder",), "in/file": (steady.hash, False)})
        self.assertGreaterEqual(steady.gets()[-1], LARGE // 2)

    def test_on_a_terminal(self):
        steady = self.offer(provider.Steady, seeded.data(LARGE))
        fill(self.folder,
             {"list": f"# dht index 1\n# file {LARGE}\n{steady.hash}  \033weights\n".encode()})
        ours, terminal = os.openpty()
        termios.tcsetwinsize(terminal, (24, 100))
        self.addCleanup(os.close, ours)
        with subprocess.Popen([lab.DHT, *self.words("--list", self.folder / "list")],
                              stdout=terminal,
                              stderr=terminal, env=lab.clean_environment()) as process:
            os.close(terminal)
            text = b""
            with contextlib.suppress(OSError):  # how a terminal ends
                while data := os.read(ours, 4096):
                    text += data
                    if b" left " in text:
                        steady.hurry.set()
        self.assertEqual(process.returncode, 0, text)
        self.assertRegex(text.decode(), r"\?weights  [\d.]+ \w*B/3\.0 MiB  [\d.]+ \w*B/s  "
                                        rf"[\w ]+ left  from {steady.address}:{steady.port}")


class Strangers(ReleaseTest):
    def setUp(self):
        super().setUp()
        self.small, self.large = seeded.data(9), seeded.data(LARGE)
        fill(self.source, {"small": self.small, "large": self.large, "precious": b"mine"})
        self.before = contents(self.source)

    def test_bad_lists_write_nothing(self):
        file = sha(b"") + "  "
        for lines in ([f"{file}../source/precious"], [f"{file}a/../../x"],
                      [f"{file}{self.source}/x"],
                      ["# folder ../x"], ["# link a -> /etc"], ["# link a -> .."],
                      ["# link a/up -> ..", "# link b -> a/up/.."], ["# link a -> b", f"{file}a/x"],
                      ["# link a -> .", "# link a/b -> .."], [f"{file}a", f"{sha(b'1')}  ./a"],
                      [f"{file}{sha(b'')}.new.part"], ["no hash"]):
            with self.subTest(lines=lines):
                self.fetch("-", stdin="\n".join(["# dht index 1", f"{file}good", *lines]), status=2)
                self.assertFalse(self.target.exists())
        self.assertEqual(contents(self.source), self.before)

    def test_nothing_goes_through_a_link_that_is_there(self):
        self.share()
        for data in (self.small, self.large):
            self.target = self.folder / str(len(data))
            self.target.mkdir()
            (self.target / "out").symlink_to(self.source)
            for name in ("link", f"{sha(data)}.new.part"):
                (self.target / name).symlink_to(self.source / "precious")
            os.link(self.source / "precious", self.target / "hard")
            good, bad = ("".join(f"{sha(data)}  {name}\n" for name in names)
                         for names in (("link", "hard"), ("out/precious", "out/a/b")))
            before = contents(self.target)
            run = self.fetch("-", status=7,
                             stdin=f"# dht index 1\n{good}{bad}# folder out/c\n# link out/d -> e\n")
            self.assertEqual(run.stderr.count("a symbolic link is in the way"), 4)
            self.assertEqual(contents(self.target), before)
            self.fetch("-", stdin=good)
            self.assertEqual(contents(self.source), self.before)
            self.assertEqual(contents(self.target), {"out": ("link", str(self.source)),
                                                     "link": (sha(data), False),
                                                     "hard": (sha(data), False)})


class Wait(ReleaseTest):
    def start_waiting(self, *arguments):
        before = self.watches()
        process = self.start("--wait", "1h", *arguments)
        lab.wait_for(lambda: self.watches() > before, "it waits")
        return process

    def watches(self):
        return sum(count for name,
                   count in self.server.stats().items() if re.search("watch|want", name))

    def test_for_a_file(self):
        data = seeded.data(9)
        process = self.start_waiting(sha(data))
        self.offer(provider.Provider, data)
        self.assertEqual(process.wait(lab.PATIENCE), 0)
        self.assertEqual(self.target.read_bytes(), data)

    def test_for_a_list_and_its_files(self):
        files = {"small": seeded.data(9), "large": seeded.data(LARGE)}
        fill(self.source, files)
        process = self.start_waiting("--list", self.index())
        self.offer(provider.Provider, (self.source / "SHA256SUMS").read_bytes())
        self.offer(provider.Provider, files["small"])
        lab.wait_for((self.target / "small").exists, "the small file has come")
        self.assertFalse((self.target / "SHA256SUMS").exists())
        self.offer(provider.Provider, files["large"])
        self.assertEqual(process.wait(lab.PATIENCE), 0)
        self.is_copied()

    def test_past_a_provider_that_does_not_deliver(self):
        data = seeded.data(9)
        stale = self.offer(provider.Missing, data)
        process = self.start("--wait", "1h", sha(data))
        lab.wait_for(lambda: len(stale.gets()) > 3, "a second attempt")
        self.offer(provider.Provider, data)
        self.assertEqual(process.wait(lab.PATIENCE), 0)

    def test_in_vain(self):
        run = lab.dht(*self.words("--wait", "200ms", sha(b"never")))
        self.assertEqual(run.returncode, 5)
        self.assertIn("nobody has", run.stderr)
        self.fetch("-", "--wait", "200ms", stdin=f"{sha(b'never')}  file\n", status=7)


class Metrics(ReleaseTest):
    def test_the_numbers(self):
        data = seeded.data(50000)
        fill(self.source, {"a": data, "b": data})
        (self.source / "link").symlink_to("a")
        (self.source / "outward").symlink_to("../a")
        self.share()
        self.assertEqual([self.metric(name) for name in (
            "files", "files_bytes", "announced_hashes", 'left_out_files{reason="symbolic_link"}',
            "sent_bytes_total")], [2, 100000, 1, 1, 0])
        self.assertEqual(lab.dht(*self.words(sha(data))).returncode, 0)
        self.assertIn(" 404 ", self.get(f"/sha256/{sha(b'other')}", 8480))
        self.assertEqual((self.served(), self.metric('requests_total{result="missed"}')), (1, 1))
        self.assertIn(self.metric("sent_bytes_total"), range(50000, 53000))
        self.assertIn(" 404 ", self.get(f"/sha256/{sha(data)}"))
        self.assertIn(" 404 ", self.get("/metrics", 8480))

    def test_bytes_that_come(self):
        self.share()
        fetched, relayed = (self.offer(provider.Provider, seeded.data(size))
                            for size in (LARGE, 999))
        self.target = self.source / "new"
        self.assertEqual(lab.dht(*self.words(fetched.hash)).returncode, 0)
        lab.wait_for(lambda: self.metric('received_bytes_total{by="fetch"}') == LARGE,
                     "it is counted")
        self.assertIn(" 200 ", self.get(f"/v2/a/blobs/sha256:{relayed.hash}?ns=b", 8480))
        self.assertIn(" 307 ", self.get(f"/sha256/{relayed.hash}", 8480))
        self.assertEqual([self.metric(name) for name in (
            'received_bytes_total{by="relay"}', 'requests_total{result="relayed"}',
            'requests_total{result="redirected"}')], [999, 1, 1])


if __name__ == "__main__":
    lab.main()
