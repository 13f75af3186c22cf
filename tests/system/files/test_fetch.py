# SPDX-License-Identifier: BSD-2-Clause
"""dht fetch: it ends with the right file or with an error, whatever the providers do.

DHT_FETCH: the bytes of the file whose provider dies.
"""
import base64
import contextlib
import hashlib
import json
import mmap
import os
import signal
import subprocess
import tempfile
import termios

import lab
import provider
import raw
import seeded

SIZE = lab.size(4 << 20, 32 << 20, "DHT_FETCH")
SMALL = 300000
NEAR = ("--neighbours", "127.0.0.0/8")
FLAWS = ((provider.Silent, "stopped"),
         (provider.Slow, "stopped"),
         (provider.Wrong, "sent wrong bytes"),
         (provider.Short, "sent wrong bytes"),
         (provider.Long, "sent wrong bytes"),
         (provider.Missing, "answered 404"),
         (provider.Elsewhere, "answered 307"),
         (provider.Packed, "sent the file compressed"),
         (provider.Endless, "sent no Content-Length"),
         (provider.Boasting, "but the disk has too little free space for that"))


class Fetch(lab.FolderTest):
    def setUp(self):
        super().setUp()
        self.data = seeded.data(SMALL)
        self.hash = hashlib.sha256(self.data).hexdigest()
        self.together = None

    def offer(self, kind=provider.Provider, data=None, name=None):
        """Starts a provider, and announces it."""
        one = kind(self.data if data is None else data, name)
        self.addCleanup(one.end)
        self.announce(one.hash, one)
        return one

    def announce(self, name, one):
        with self.client() as client:
            transaction = raw.txid()
            done = client.ask(raw.announce(transaction, [bytes.fromhex(name)], one.address,
                                           one.port))
        self.assertEqual(raw.done_of(done, transaction)[1], [0])

    def shortest_first(self, *providers):
        """Lets them answer together: the one with the shortest file is then asked first."""
        self.together = provider.Together(len(providers))
        for one in providers:
            one.together = self.together

    def start(self, *arguments, near=NEAR):
        process = lab.start_dht("-S", self.server.address, "fetch", *near, *arguments,
                                cwd=self.folder)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        if self.together:
            self.together.client = process
        return process

    @staticmethod
    def finish(process, seconds=lab.PATIENCE):
        out, err = process.communicate(timeout=seconds)
        return subprocess.CompletedProcess(process.args, process.returncode, out, err)

    def fetch(self, *arguments, near=NEAR, seconds=lab.PATIENCE):
        return self.finish(self.start(*arguments, near=near), seconds)

    def gets(self, *arguments, **more):
        """The fetch must work. Returns what it printed."""
        run = self.fetch(*arguments, **more)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run

    def fails(self, status, say, *arguments, **more):
        """The fetch must fail with this status and text, and leave no file."""
        return self.has_failed(self.fetch(*arguments, **more), status, say)

    def has_failed(self, run, status, say):
        self.assertEqual((run.returncode, run.stdout), (status, ""), run.stderr)
        self.assertIn(say, run.stderr)
        self.assertEqual([path.name for path in self.folder.iterdir()
                          if not path.name.endswith(".part")], [])
        return run

    def is_here(self, name, data=None):
        self.assertEqual(hashlib.sha256((self.folder / name).read_bytes()).hexdigest(),
                         hashlib.sha256(self.data if data is None else data).hexdigest())
        self.assertEqual(list(self.folder.glob("*.part")), [])

    # ---- Names, options and output ----

    def test_names(self):
        one = self.offer()
        self.assertEqual(self.gets(self.hash).stdout, f"{self.hash}\n")
        self.is_here(self.hash)
        self.gets(f"sha256:{self.hash}", "-o", "model.bin")
        self.is_here("model.bin")
        (self.folder / "models").mkdir()
        self.gets("-o", "models", self.hash)
        self.is_here(f"models/{self.hash}")
        self.assertEqual(one.gets(), [0, 0, 0])

    def test_what_is_there_is_not_fetched_again(self):
        one = self.offer()
        self.gets(self.hash, "-o", "a")
        self.gets(self.hash, "-o", "a")
        self.assertEqual(one.gets(), [0])

    def test_an_existing_file_is_replaced_as_by_cp(self):
        self.offer()
        old = self.folder / "old"
        old.write_text("old")
        old.chmod(0o640)
        (self.folder / "link").symlink_to("old")
        self.gets(self.hash, "-o", "link")
        self.is_here("old")
        self.assertTrue((self.folder / "link").is_symlink())
        self.assertEqual(old.stat().st_mode & 0o777, 0o640)

    def test_an_existing_file_stays_when_nothing_comes(self):
        self.offer(provider.Wrong)
        (self.folder / "old").write_text("old")
        self.assertEqual(self.fetch(self.hash, "-o", "old").returncode, 1)
        self.assertEqual((self.folder / "old").read_text(), "old")

    def test_forms_of_a_hash(self):
        self.offer()
        digest = bytes.fromhex(self.hash)
        for text in (self.hash.upper(), f"sha256-{base64.b64encode(digest).decode()}",
                     f"registry/app@sha256:{self.hash}"):
            self.gets(text, "-o", "a")
            self.is_here("a")
            (self.folder / "a").unlink()
        for text in ("00" * 20, "md5:" + "00" * 16, f"blake3:{self.hash}",
                     "magnet:?xt=urn:btih:" + "00" * 20, f"urn:btmh:1220{self.hash}"):
            self.fails(2, "by their SHA-256 only", text)
        self.fails(2, "is not a hash", "nonsense")
        self.fails(2, "no hash is given")

    def test_json(self):
        one = self.offer()
        nobody = lab.fresh_hash(32).hex()
        for run in (lab.dht("-o", "json", "-S", self.server.address, "fetch", self.hash, nobody,
                            *NEAR, cwd=self.folder),
                    self.fetch(self.hash, nobody, "--output", "json")):
            self.assertEqual((run.returncode, run.stderr), (7, ""))
            good, bad = json.loads(run.stdout)["results"]
            self.assertEqual((good["hash"], good["file"], good["bytes"]),
                             (self.hash, self.hash, SMALL))
            self.assertEqual((bad["hash"], bad["error"]["code"]), (nobody, "nobody"))
        (self.folder / self.hash).unlink()
        run = self.fetch(self.hash, "--output", "json")
        self.assertEqual(json.loads(run.stdout)["results"][0]["providers"],
                         [{"ip": one.address, "port": one.port}])

    def test_several(self):
        more = seeded.data(1000)
        other = self.offer(data=more)
        self.offer()
        (self.folder / "all").mkdir()
        self.assertEqual(self.gets(self.hash, other.hash, "-o", "all").stdout,
                         f"all/{self.hash}\nall/{other.hash}\n")
        self.is_here(f"all/{self.hash}")
        self.is_here(f"all/{other.hash}", more)
        run = self.fetch(self.hash, other.hash, "-o", "one")
        self.assertEqual(run.returncode, 2)
        self.assertIn("one is not a folder", run.stderr)

    def test_an_empty_file(self):
        self.gets(hashlib.sha256(b"").hexdigest(), "-o", "empty")
        self.is_here("empty", b"")

    def test_on_a_terminal(self):
        """There is a line of progress while the file comes, and then a table."""
        steady = self.offer(provider.Steady, self.data * 30)
        name = hashlib.sha256(self.data * 30).hexdigest()
        ours, terminal = os.openpty()
        termios.tcsetwinsize(terminal, (24, 120))  # room for the table
        self.addCleanup(os.close, ours)
        process = subprocess.Popen([str(lab.DHT), "-S", self.server.address, "fetch", *NEAR, name],
                                   cwd=self.folder, stdout=terminal, stderr=terminal,
                                   env=lab.clean_environment())
        os.close(terminal)
        text = b""
        with contextlib.suppress(OSError):  # how a terminal ends
            while data := os.read(ours, 4096):
                text += data
                if b" left " in text:
                    steady.hurry.set()
        self.assertEqual(process.wait(lab.PATIENCE), 0, text)
        self.assertRegex(text.decode(),
                         r"[\d.]+ \w*B/8\.6 MiB  [\d.]+ \w*B/s  [\w ]+ left  from 127\.")
        self.assertRegex(text.decode(), rf"FILE.*SIZE.*FROM.*\s+{name} +8\.6 MiB +127\.[\d.]+:\d+")

    # ---- Where to ask ----

    def test_nobody_has_it(self):
        self.fails(5, f"nobody has {self.hash}", self.hash)

    def test_only_neighbours_are_asked(self):
        one = self.offer()
        for near in ((), ("--neighbours", "192.0.2.0/24"), ("--neighbours", "0.0.0.0/0")):
            self.fails(5, "--neighbours", self.hash, near=near)
        self.assertEqual(one.requests, [])
        self.fails(2, "'here' is not a value for --neighbours", self.hash, "--neighbours", "here")

    def test_no_directory(self):
        run = lab.dht("-S", lab.address(), "fetch", self.hash, self.hash, cwd=self.folder)
        self.assertEqual(run.returncode, 3, run.stderr)
        self.assertEqual(len(run.stderr.splitlines()), 2, run.stderr)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_from_dht_share(self):
        """Of two machines that share it, one is killed, and is still announced."""
        (self.folder / "shared").mkdir()
        (self.folder / "shared/file").write_bytes(self.data)
        machines = []
        for _ in range(2):
            machines.append(lab.start_dht(
                "-S", self.server.address, "share", "--to", "127.0.0.0/8", "--listen",
                f"{lab.address()}:8480", self.folder / "shared"))
            self.addCleanup(machines[-1].communicate)
            self.addCleanup(machines[-1].kill)
            self.assertEqual(machines[-1].stdout.readline(), "sharing 1 file\n")
        self.gets(self.hash, "-o", "a")
        self.is_here("a")
        (self.folder / "a").unlink()
        machines[0].kill()
        machines[0].wait()
        run = lab.dht("-S", self.server.address, "get", self.hash)
        self.assertEqual(len(run.stdout.splitlines()), 2, run.stdout)
        self.gets(self.hash, "-o", "a")
        self.is_here("a")

    # ---- Providers that fail ----

    def test_a_provider_dies(self):
        """The next one sends only what is missing."""
        with tempfile.TemporaryFile(dir=self.folder) as file:
            block = seeded.data(1 << 20)
            for number in range(0, SIZE, len(block)):
                file.write(number.to_bytes(8, "big") + block[8:])
            file.flush()
            data = mmap.mmap(file.fileno(), SIZE, prot=mmap.PROT_READ)
            name = hashlib.sha256(data).hexdigest()
            first = self.offer(provider.Dying, data, name)
            second = self.offer(provider.Provider, data, name)
            first.length = SIZE - 1
            self.shortest_first(first, second)
            self.gets(name, "-o", "big", seconds=600)
            with open(self.folder / "big", "rb") as here:
                found = hashlib.sha256()
                while part := here.read(1 << 20):
                    found.update(part)
            self.assertEqual(found.hexdigest(), name)
            self.assertEqual(first.gets(), [0])
            self.assertEqual(len(second.gets()), 1)
            self.assertGreater(second.gets()[0], SIZE // 4)

    def test_a_provider_that_breaks_off_again_and_again(self):
        one = self.offer(provider.Breaking)
        self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertGreater(len(one.gets()), 3)

    def test_a_provider_with_a_flaw_does_not_keep_a_fetch_from_its_url(self):
        fetches = []
        for kind in (kind for kind, say in FLAWS if say != "stopped"):
            bad = self.offer(kind, seeded.data(SMALL))
            web = provider.Provider(bad.data)
            self.addCleanup(web.end)
            url = f"http://{web.address}:{web.port}/sha256/{bad.hash}?hop=1"
            fetches.append((bad, self.start(bad.hash, "--from", url)))
        for bad, run in [(bad, self.finish(process)) for bad, process in fetches]:
            with self.subTest(type(bad).__name__):
                self.assertEqual(run.returncode, 0, run.stderr)
                self.assertTrue(bad.gets())
                self.is_here(bad.hash, bad.data)

    def test_flaws(self):
        """Alone, a provider with a flaw leads to an error. With a good one beside it, the file
        comes, though the bad one is asked first."""
        flaws = []
        with lab.within("fetches give up on ten kinds of flaws", 60):
            for kind, say in FLAWS:
                data = seeded.data(SMALL)
                bad = self.offer(kind, data)
                bad.length = 1
                flaws.append((bad, say, self.start(bad.hash)))
                lab.wait_for(bad.gets, "it is asked")
            for bad, say, process in flaws:
                with self.subTest(alone=type(bad).__name__):
                    self.has_failed(self.finish(process), 1, say)
                    self.assertLessEqual(len(bad.gets()), 3)
        pairs = []
        with lab.within("fetches get around ten kinds of flaws", 60):
            for bad, _, _ in flaws:
                bad.requests.clear()
                good = self.offer(data=bad.data)
                self.shortest_first(bad, good)
                pairs.append((bad, good, self.start(bad.hash)))
                lab.wait_for(bad.gets, "it is asked")
            runs = [self.finish(process) for _, _, process in pairs]
        for (bad, good, _), run in zip(pairs, runs):
            with self.subTest(beside=type(bad).__name__):
                self.assertEqual(run.returncode, 0, run.stderr)
                self.is_here(bad.hash, bad.data)
                self.assertEqual((len(bad.gets()), len(good.gets())), (1, 1))

    def test_wrong_bytes_do_not_cost_the_good_ones(self):
        dying = self.offer(provider.Dying)
        wrong, good = self.offer(provider.Wrong), self.offer()
        dying.length, wrong.length = 1, 2
        self.shortest_first(dying, wrong, good)
        run = self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertIn(f"{wrong.address}:{wrong.port} sent wrong bytes", run.stderr)
        self.assertEqual((dying.gets(), len(good.gets())), ([0], 1))
        self.assertGreater(good.gets()[0], 0)
        self.assertEqual(good.gets(), wrong.gets())

    def test_a_wrong_beginning_is_given_up(self):
        """The good provider ends a wrong file. The other one still answers, but sends no more."""
        bad, good = self.offer(provider.Spoiling), self.offer()
        bad.length = 1
        self.shortest_first(bad, good)
        run = self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertIn("or a provider before it did", run.stderr)
        self.assertEqual(good.gets(), [SMALL // 2, 0])

    def test_a_wrong_part_is_given_up_beside_a_useless_provider(self):
        (self.folder / f"{self.hash}.part").write_bytes(b"x" * 1000)
        self.offer(provider.Missing)
        good = self.offer()
        self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertEqual(good.gets(), [1000, 0])

    def test_a_good_part_stays_beside_a_liar(self):
        """The liar has sent a whole file alone, so nobody doubts that it lies."""
        wrong, stuck = self.offer(provider.Wrong), self.offer(provider.Stuck)
        wrong.length = 1
        self.shortest_first(wrong, stuck)
        self.fails(1, "no machine could deliver the file", self.hash)
        self.assertEqual((self.folder / f"{self.hash}.part").read_bytes(), self.data[:SMALL // 2])

    def test_a_liar_is_asked_last_for_the_next_file(self):
        more = seeded.data(SMALL)
        liar, good, other = self.offer(provider.Wrong), self.offer(), self.offer(data=more)
        liar.length, liar.boasts = 1, True
        self.announce(other.hash, liar)
        self.shortest_first(liar, good)
        other.together = liar.together
        self.gets(self.hash, other.hash)
        self.is_here(self.hash)
        self.is_here(other.hash, more)
        self.assertEqual((liar.gets(), good.gets(), other.gets()), ([0], [0], [0]))

    def test_more_useless_providers_than_an_answer_names(self):
        """The good one answers only after all of them have failed."""
        useless = [self.offer(provider.Missing) for _ in range(8)]
        good = self.offer(provider.Late)
        process = self.start(self.hash, "-o", "a")
        lab.wait_for(lambda: all(one.gets() for one in useless), "all are asked")
        good.now.set()
        self.assertEqual(self.finish(process).returncode, 0)
        self.is_here("a")

    def test_range_is_ignored(self):
        dying, plain = self.offer(provider.Dying), self.offer(provider.Plain)
        dying.length = 1
        self.shortest_first(dying, plain)
        self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertEqual((len(dying.gets()), len(plain.gets())), (1, 1))

    # ---- Interruptions, and folders that do not take the file ----

    def start_slowly(self):
        """A fetch that is under way, from a provider that takes its time."""
        slow = self.offer(provider.Steady)
        process = self.start(self.hash, "-o", "a")
        part = self.folder / f"{self.hash}.part"
        lab.wait_for(lambda: part.exists() and part.stat().st_size > 0, "the first bytes")
        return slow, process, part

    def test_interrupted(self):
        slow, process, part = self.start_slowly()
        process.send_signal(signal.SIGTERM)  # a shell's background job ignores SIGINT
        self.assertEqual(process.wait(lab.PATIENCE), -signal.SIGTERM)
        self.assertEqual([path.name for path in self.folder.iterdir()], [part.name])
        have = part.stat().st_size
        good = self.offer()
        slow.length = SMALL + 1
        self.shortest_first(slow, good)
        self.gets(self.hash, "-o", "a")
        self.is_here("a")
        self.assertEqual(good.gets(), [have])

    def test_what_was_left_is_wrong(self):
        one = self.offer()
        for left in (b"x" * 1000, b"x" * (SMALL + 1000), self.data + b"x"):
            (self.folder / f"{self.hash}.part").write_bytes(left)
            run = self.gets(self.hash, "-o", "a")
            self.assertIn("sent bytes that do not match the partial file on the disk", run.stderr)
            self.is_here("a")
            (self.folder / "a").unlink()
        self.assertEqual(one.gets()[-1], 0)

    def test_two_at_a_time(self):
        """The others wait for the first. Then they have nothing to do, or copy its file."""
        slow, first, part = self.start_slowly()
        others = [self.start(self.hash, "-o", name) for name in ("a", "b")]
        for process in others:
            self.assertEqual(process.stderr.readline(),
                             f"dht: {part.name} is in use by another dht fetch: waiting\n")
        slow.hurry.set()
        for process in (first, *others):
            self.assertEqual(self.finish(process).returncode, 0)
        self.is_here("a")
        self.is_here("b")
        self.assertEqual(slow.gets().count(0), 1)

    def test_the_first_of_two_is_killed(self):
        slow, first, part = self.start_slowly()
        second = self.start(self.hash, "-o", "b")
        self.assertIn("waiting", second.stderr.readline())
        first.kill()
        first.wait()
        slow.hurry.set()
        self.assertEqual(self.finish(second).returncode, 0)
        self.is_here("b")
        self.assertGreater(slow.gets()[-1], 0)

    def test_places_that_do_not_take_it(self):
        one = self.offer()
        self.fails(1, "cannot write none/a: No such file or directory", self.hash, "-o", "none/a")
        self.fails(1, "/dev/null is not a regular file", self.hash, "-o", "/dev/null")
        self.fails(2, "give -o a file name", self.hash, "-o", "-")
        (self.folder / self.hash).mkdir()
        run = self.fetch(self.hash)
        self.assertEqual(run.returncode, 1)
        self.assertIn(f"cannot write {self.hash}: Is a directory", run.stderr)
        self.assertEqual(one.requests, [])

    def after(self, mounts):
        """Fetches to the name a, after these commands, whose mounts nobody else sees."""
        run = subprocess.run(["unshare", "--mount", "sh", "-c", f'{mounts} && exec "$@"', "sh",
                              str(lab.DHT), "-S", self.server.address, "fetch", *NEAR, self.hash,
                              "-o", "a"], text=True, timeout=lab.PATIENCE, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, cwd=self.folder, check=False,
                             env=lab.clean_environment(TMPDIR=str(self.folder)))
        if "unshare:" in run.stderr or "mount:" in run.stderr:
            self.skipTest("nothing can be mounted here")
        return run

    def mounted(self, options):
        """Fetches into a file system of its own, which has these options."""
        return self.after(f'mount -t tmpfs -o {options} none "$PWD" && cd "$PWD"')

    def test_a_right_file_may_be_read_only(self):
        for data, status in ((self.data, 0), (b"old", 1)):
            (self.folder / "a").write_bytes(data)
            run = self.after("mount --bind -o ro a a")
            self.assertEqual(run.returncode, status, run.stderr)
        self.assertIn("cannot write a: Read-only file system", run.stderr)

    def test_a_mount_point(self):
        """As a container has it, also one whose other files are read-only."""
        self.offer()
        (self.folder / "box").mkdir()
        (self.folder / "box/a").touch()
        for mounts in ("", "mount --bind -o ro box box && "):
            (self.folder / "outside").write_bytes(b"old" * SMALL)
            run = self.after(mounts + "mount --bind outside box/a && cd box")
            self.assertEqual(run.returncode, 0, run.stderr)
            self.is_here("outside")
            self.assertEqual(os.listdir(self.folder / "box"), ["a"])

    def test_disk_full_and_read_only(self):
        self.offer()
        run = self.mounted("size=400k")
        self.assertEqual(run.returncode, 0, run.stderr)
        run = self.mounted("size=0")  # without a limit
        self.assertEqual(run.returncode, 0, run.stderr)
        run = self.mounted("size=100k")
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stderr, r"^dht: cannot write a: No space left on device: .* 293.0 KiB")
        run = self.mounted("ro")
        self.assertEqual(run.returncode, 1)
        self.assertIn("cannot write a: Read-only file system", run.stderr)


lab.main()
