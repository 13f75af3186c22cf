# SPDX-License-Identifier: BSD-2-Clause
"""dht put, get and drop --stdin handle each line as it comes, in memory that does not grow."""
import fcntl
import hashlib
import json
import os
import pathlib
import re
import subprocess
import threading

import lab

WHERE = ("--ip", "192.0.2.1", "--port", "80")
PROVIDER = "192.0.2.1:80"
BATCH = 16384  # lines that dht takes at a time


def hashes(count):
    rng = lab.rng()
    return [rng.randbytes(20).hex() for _ in range(count)]


class Stream(lab.FolderTest):
    def start(self, *arguments, stdin=subprocess.PIPE, server=None):
        process = subprocess.Popen(
            [lab.DHT, "-S", (server or self.server).address, *arguments, "--stdin"], text=True,
            stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env=lab.clean_environment())
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def say(self, process, *lines):
        process.stdin.write("".join(f"{line}\n" for line in lines))
        process.stdin.flush()

    def ask(self, process, line):
        self.say(process, line)
        return process.stdout.readline().split()

    def end(self, process, text=None):
        out, err = process.communicate(text, timeout=lab.PATIENCE)
        return process.returncode, out, err

    def has(self, key):
        return lab.dht("-S", self.server.address, "get", key).returncode == 0

    def from_file(self, lines, *arguments):
        path = self.folder / "lines"
        path.write_text("".join(f"{line}\n" for line in lines))
        with path.open() as file:
            return self.end(self.start(*arguments, stdin=file))

    def test_each_line_is_answered_while_the_pipe_is_open(self):
        put, get, drop = self.start("put", *WHERE), self.start("get"), self.start("drop", *WHERE)
        for key in hashes(3):
            self.assertEqual(self.ask(put, key), [key, "stored", PROVIDER])
            self.assertEqual(self.ask(get, key), [key, PROVIDER])
            self.assertEqual(self.ask(drop, key), [key, "withdrawn", PROVIDER])
        for process in (put, get, drop):
            self.assertEqual(self.end(process), (0, "", ""))

    def test_each_row_of_json_is_whole_while_the_pipe_is_open(self):
        for words in ("put", *WHERE), ("get",), ("drop", *WHERE):
            process, text = self.start("-o", "json", *words), b""
            for key in hashes(3):
                self.say(process, key)
                while key.encode() not in text or not text.endswith(b"\n    }"):
                    text += os.read(process.stdout.fileno(), 4096) or self.fail("it has ended")
                self.assertEqual(json.loads(text + b"]}")["results"][-1]["hash"], key)

    def test_the_bytes_of_json_rows(self):
        server = self.other_server()
        names = ['a "b" \\ \t\n\x01\x7f ä \U0001f600', "x" * 200]
        for name in names:
            (self.folder / name).write_text(name)
        paths = [str(self.folder / name) for name in names]
        keys = ["aa", "bb" * 64, *(hashlib.sha256(name.encode()).hexdigest() for name in names)]
        files = [{}, {}, *({"file": path} for path in paths)]

        def printed(*words):
            text = lab.dht("-S", server.address, "-o", "json", *words, *keys[:2],
                           *(f"--file={path}" for path in paths)).stdout
            return re.sub(r'(?<="ttlSeconds":)( ?)\d+', r"\g<1>7", text)

        def expect(text, rows, **more):
            self.assertEqual(
                text, json.dumps({"results": rows, **more}, indent=2, ensure_ascii=False) + "\n")

        def changed(status):
            return [{"hash": key, "status": status, **file} for key, file in zip(keys, files)]

        where, place = ("--ip", "2001:db8::1", "--port", "80"), {"ip": "2001:db8::1", "port": 80}
        for providers in [], [{**place, "ttlSeconds": 7}]:
            rows = [{"hash": key, **file, "providers": providers}
                    for key, file in zip(keys, files)]
            expect(printed("get"), rows)
            self.assertEqual(printed("get", "--one-line"), "".join(
                json.dumps(row, separators=(",", ":"), ensure_ascii=False) + "\n" for row in rows))
            expect(printed("put", *where), changed("stored"), providers=[place], ttlSeconds=7)
        expect(printed("drop", *where), changed("withdrawn"), providers=[place])

    def test_a_cache_adds_and_withdraws(self):
        stays, goes, older, brief = hashes(4)
        lab.dht("-S", self.server.address, "put", older, *WHERE)
        keeper = self.start("put", "--keep", "--withdraw", *WHERE)
        self.assertEqual(self.ask(keeper, stays), [stays, "stored", PROVIDER])
        self.say(keeper, goes, "nonsense", brief, f"-{brief}", f"-{older}")
        self.assertEqual([keeper.stdout.readline().split()[0] for _ in range(4)],
                         [goes, brief, brief, older])
        self.assertTrue(self.has(goes))
        self.assertEqual(self.ask(keeper, f"-{goes}"), [goes, "withdrawn", PROVIDER])
        self.assertEqual([self.has(key) for key in (stays, goes, older, brief)],
                         [True, False, False, False])
        keeper.terminate()
        self.assertEqual(self.end(keeper), (0, "", "dht: standard input, line 3: 'nonsense' is not "
                                                   "a hash: the line is left out\n"))
        self.assertFalse(self.has(stays))

    def test_it_renews_while_it_waits_for_lines_and_after_the_last(self):
        server = self.other_server()
        keeper = self.start("put", "--keep", "--ttl", "1s", *WHERE, server=server)
        self.ask(keeper, "aa")
        for _ in range(2):
            self.wait_renewed(server)
            keeper.stdin.close()

    def wait_renewed(self, server):
        before = server.stats()["requests"]["announce"]
        lab.wait_for(lambda: server.stats()["requests"]["announce"] > before + 1, "renewed")

    def test_it_renews_while_nobody_reads_and_loses_no_line(self):
        server, keys = self.other_server(), hashes(3 * BATCH)
        keeper = self.start("put", "--keep", "--ttl", "4s", *WHERE, server=server)
        feeder = threading.Thread(target=self.say, args=(keeper, *keys), daemon=True)
        feeder.start()
        self.assertIn("standard output is not read: renewals go on", keeper.stderr.readline())
        self.wait_renewed(server)
        self.assertEqual([keeper.stdout.readline().split()[0] for _ in keys], keys)
        feeder.join(lab.PATIENCE)

    def test_a_signal_withdraws_while_neither_stream_is_read(self):
        keys = hashes(3000)
        # All lines wait when it starts, so the bad ones are among the first that it reads.
        reading, writing = os.pipe()
        self.addCleanup(os.close, reading)
        self.addCleanup(os.close, writing)
        fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, 1 << 20)
        os.write(writing, "\n".join([*keys[:-1], *["nonsense"] * 3000, keys[-1], ""]).encode())
        keeper = self.start("put", "--keep", "--withdraw", *WHERE, stdin=reading)
        lab.wait_for(lambda: self.has(keys[-1]), "the last line is announced")
        keeper.terminate()
        self.assertEqual(keeper.wait(lab.PATIENCE), 0)
        self.assertFalse(self.has(keys[0]))

    def test_a_reader_that_leaves_does_not_prevent_the_withdrawal(self):
        for form in ("plain", "json"):
            first, second = hashes(2)
            keeper = self.start("-o", form, "put", "--keep", "--withdraw", *WHERE)
            self.ask(keeper, first)
            keeper.stdout.close()
            self.say(keeper, second)
            self.assertEqual((keeper.wait(lab.PATIENCE), keeper.stderr.read()), (1, ""))
            self.assertEqual([self.has(first), self.has(second)], [False, False])

    def test_one_line_tells_of_a_miss_while_the_pipe_is_open(self):
        server, (there, missing) = self.other_server(), hashes(2)
        lab.dht("-S", server.address, "put", there, "--ip", "192.0.2.2", *WHERE)
        plain = self.start("get", "--one-line", server=server)
        objects = self.start("-o", "json", "get", "--one-line", server=server)
        self.assertEqual(self.ask(plain, missing), [missing, "nobody"])
        line = self.ask(plain, there)
        self.assertEqual(line[:2] + sorted(line[2:]), [there, "found", PROVIDER, "192.0.2.2:80"])
        self.assertEqual(json.loads(*self.ask(objects, missing)),
                         {"hash": missing, "providers": []})
        self.assertEqual(self.end(objects), (5, "", ""))
        server.stop()
        self.assertEqual(self.ask(plain, there), [there, "noAnswer"])
        self.assertEqual(self.end(plain)[:2], (7, ""))

    def test_one_line_has_errors_on_one_line(self):
        server = self.other_server()
        status, out, _ = self.end(self.start("-o", "json", "get", "--one-line", server=server),
                                  "aa02\nxx\n")
        self.assertEqual((status, list(json.loads(out.splitlines()[-1]))), (2, ["error"]))
        server.stop()
        status, out, _ = self.end(self.start("-o", "json", "get", "--one-line", server=server),
                                  "aa02\n")
        self.assertEqual((status, [list(json.loads(one)) for one in out.splitlines()]),
                         (3, [["error"]]))

    def test_a_keeper_checks_its_server_before_the_first_line(self):
        server = self.other_server()
        server.stop()
        self.assertEqual(self.start("put", "--keep", server=server).wait(lab.PATIENCE), 3)

    def test_only_a_keeper_withdraws(self):
        status, _, err = self.end(self.start("put"), "-aa\n")
        self.assertEqual(status, 2)
        self.assertIn("-HASH withdraws only in put --keep", err)

    def test_a_file_with_a_bad_line_announces_nothing(self):
        keys = hashes(BATCH + 1)
        for more in ((), ("--keep",)):
            status, out, err = self.from_file([*keys, "nonsense"], "put", *more)
            self.assertEqual((status, out), (2, ""))
            self.assertIn(f"line {BATCH + 2}: 'nonsense' is not a hash", err)
        self.assertFalse(self.has(keys[0]))

    def test_a_bad_line_ends_a_pipe(self):
        before, after = hashes(2)
        text = f"{before}\nnonsense\n{after}\n"
        status, out, err = self.end(self.start("put", *WHERE), text)
        self.assertEqual((status, out), (2, f"{before} stored {PROVIDER}\n"))
        self.assertIn("line 2: 'nonsense' is not a hash", err)
        self.assertFalse(self.has(after))
        for command in ("get", "put"):
            status, out, err = self.end(self.start("-o", "json", command), text)
            document = json.loads(out)
            self.assertEqual((status, len(document["results"]), document["error"]["code"], err),
                             (2, 1, "notAHash", ""))

    def test_batches_make_one_answer_and_one_message(self):
        keys = hashes(BATCH + 5)
        status, out, _ = self.from_file(keys[2:-2], "-o", "json", "put", *WHERE)
        document = json.loads(out)
        self.assertEqual(out, json.dumps(document, indent=2) + "\n")
        self.assertEqual((status, list(document)), (0, ["results", "providers", "ttlSeconds"]))
        self.assertEqual([row["hash"] for row in document["results"]], keys[2:-2])
        self.assertEqual(self.from_file(keys, "get"),
                         (7, "".join(f"{key} {PROVIDER}\n" for key in keys[2:-2]),
                          f"dht: nobody has 4 of these {len(keys)} hashes\n"))

    def test_a_signal_closes_the_document(self):
        keeper = self.start("-o", "json", "put", "--keep")
        self.say(keeper, "aa")
        first = keeper.stdout.readline()
        keeper.terminate()
        self.assertEqual(json.loads(first + keeper.stdout.read())["results"],
                         [{"hash": "aa", "status": "stored"}])

    def test_memory_does_not_grow(self):
        if self.server.instrumented():
            self.skipTest("a sanitizer holds freed memory back")
        with open("/dev/null", "w") as nowhere, subprocess.Popen(
                [lab.DHT, "-S", self.server.address, "--timeout", "60s", "get", "--stdin"],
                stdin=subprocess.PIPE, stdout=nowhere, stderr=nowhere,
                env=lab.clean_environment()) as get:
            get.stdin.write(b"abcd\n" * 40 * BATCH)  # three times what the pipe holds
            status = pathlib.Path(f"/proc/{get.pid}/status").read_text()
        self.assertLess(int(re.search(r"VmHWM:\s+(\d+)", status).group(1)), 24 * 1024)


if __name__ == "__main__":
    lab.main()
