# SPDX-License-Identifier: BSD-2-Clause
"""Files as editors, Windows and spreadsheets save them. The programs must read them like clean
ones, or name the cause in a message. They must not leave anything out silently."""
import json
import os
import re
import subprocess

import lab

CAUSES = "UTF-16|byte order mark|CR alone"
V4 = "192.0.2.7"
KEYS = {"web": "11" * 32, "ops": "22" * 32}


def forms(text):
    """(name, bytes) for each way to save a text."""
    yield "clean", text.encode()
    yield "byte order mark", b"\xef\xbb\xbf" + text.encode()
    yield "CR LF", text.replace("\n", "\r\n").encode()
    yield "byte order mark, CR LF", b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()
    yield "CR", text.replace("\n", "\r").encode()
    yield "UTF-16", text.encode("utf-16")
    yield "UTF-16 without a mark", text.encode("utf-16-le")
    yield "UTF-16, big-endian", b"\xfe\xff" + text.encode("utf-16-be")
    yield "no end of its last line", text.rstrip("\n").encode()
    yield "blank lines at its end", text.encode() + b"\n\n"


def run(*arguments, stdin=b"", **environment):
    """Runs a program that reads bytes. Returns (status, standard output, standard error)."""
    done = subprocess.run([str(one) for one in arguments], input=stdin, capture_output=True,
                          timeout=lab.PATIENCE, env=lab.clean_environment(**environment))
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def setUpModule():
    os.umask(0o077)


class SavedForms(lab.FolderTest):
    def each(self, text, read, may_fail=True):
        """Saves a text in each form, and compares the results. read() returns (status, what was
        understood, what was printed) for a file."""
        path = self.folder / "file"
        expected = None
        for name, content in forms(text):
            path.write_bytes(content)
            path.chmod(0o600)
            status, found, said = read(path)
            expected = expected or (status, found)
            with self.subTest(name):
                if (status, found) != expected:
                    self.assertTrue(may_fail and status != 0, (status, found, said))
                    self.assertRegex(said, CAUSES)
        self.assertEqual(expected[0], 0, expected)

    def dht(self, *arguments, **more):
        return run(lab.DHT, "-S", self.server.address, *arguments, **more)

    def test_a_checksum_list(self):
        hashes = [lab.fresh_hash(32).hex() for _ in range(3)]
        self.dht("put", *hashes, "--ip", V4)
        lines = "".join(f"{one}  file {i}.iso\n" for i, one in enumerate(hashes))
        for text in (lines, "# of today\n" + lines,
                     "".join(f'"{one}";"file {i}.iso"\n' for i, one in enumerate(hashes))):
            self.each(text, lambda path: self.dht("get", "--stdin", stdin=path.read_bytes()))

    def test_an_export(self):
        control = self.server.folder / "control"
        self.dht("put", *(lab.fresh_hash().hex() for _ in range(3)), "--ip", V4, "--ttl", "24h")
        path = self.folder / "export"
        self.assertEqual(run(lab.DHTCTL, "-s", control, "export", path)[0], 0)

        def read(name):
            status, out, said = run(lab.DHTCTL, "-s", control, "import", name)
            return status, out, said

        self.each(path.read_text(), read)

    def test_a_clients_profile(self):
        (self.folder / "dht").mkdir()

        def read(path):
            path.replace(self.folder / "dht" / "client.ini")
            status, out, said = run(lab.DHT, "-o", "json", "-p", "far", "ping",
                                    XDG_CONFIG_HOME=str(self.folder))
            return status, status == 0 and json.loads(out)["server"], out + said

        server = self.server.address
        self.each("# ours\n[default]\nserver = 127.0.0.9\n"
                  f"[profile far]\nserver = {server}\n", read)
        self.each(f"[profile far]\nserver =\N{NO-BREAK SPACE}{server}\n", read)

    def test_the_servers_configuration(self):
        def read(path):
            status, out, said = run(lab.DHTD, "-c", path, "--print-config")
            return status, re.sub(" *#.*", "", out) if status == 0 else "", said

        self.each('# ours\nlisten: { address = "127.0.0.9"; };\nrecords: { ttl = "7m"; };\n', read)

    def test_clients_keys(self):
        """Keys in the server's file, and in a client's own."""
        for name, key in KEYS.items():
            (self.folder / name).write_text(f"{name} {key}\n")
            (self.folder / name).chmod(0o600)
        keys = self.folder / "file"
        config = {"clients": {"keys_file": str(keys), "require_auth": True},
                  "storage": {"mode": "off"}}

        def read(path):
            check = self.folder / "conf"
            check.write_text(lab.config_text(config))
            status, _, said = run(lab.DHTD, "-c", check, "--check")
            if status != 0:
                return status, "", said
            server = self.other_server(config)
            answers = [run(lab.DHT, "-S", server.address, "--key", self.folder / name,
                           "put", "aa")[0] for name in KEYS]
            server.stop()
            return max(answers), answers, ""

        self.each("# who may announce\n" + "".join(f"{n} {k}\n" for n, k in KEYS.items()), read)
        server = self.other_server({"clients": {"keys_file": str(self.folder / "web"),
                                                "require_auth": True}})
        self.each(f"web {KEYS['web']}\n",
                  lambda path: run(lab.DHT, "-S", server.address, "--key", path, "put", "aa"))

    def test_a_clusters_key(self):
        """The key's id depends on the key, so that a wrong key shows."""
        key = self.folder / "file"
        status, text, _ = run(lab.DHTCTL, "keygen")
        self.assertEqual(status, 0)

        def read(_):
            server = self.other_server({"cluster": {"key_file": str(key)}}, wait=False)
            lab.wait_for(lambda: server.process.poll() is not None or "ready on" in server.log(),
                         "started, or ended")
            status, out, _ = run(lab.DHTCTL, "-s", server.folder / "control", "keys")
            said = server.log()
            server.process.terminate()
            return status, out, said

        self.each(text, read)

    def test_a_password(self):
        def read(path):
            server = self.other_server({"password_file": str(path)})
            clean = self.folder / "password"
            clean.write_text('s3same "open" #1\n')
            clean.chmod(0o600)
            status, _, said = run(lab.DHT, "-S", server.address, "exit", "--password-file", clean,
                                  "--wait", "100s")
            return status, "", said + server.log()

        for name, content in forms('s3same "open" #1\n'):
            if "UTF-16" in name:
                continue
            path = self.folder / "file"
            path.write_bytes(content)
            path.chmod(0o600)
            with self.subTest(name):
                self.assertEqual(read(path)[0], 0)


if __name__ == "__main__":
    lab.main()
