# SPDX-License-Identifier: BSD-2-Clause
"""A folder with its list, and machines that fetch it."""
import hashlib
import os
import pathlib
import re
import socket
import subprocess
import tempfile

import lab
import raw

NEAR = ("--neighbours", "127.0.0.0/8")
LARGE = 3 << 20
SMALL = 300_000


def sha(data):
    return hashlib.sha256(data).hexdigest()


def fill(folder, files):
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)


def contents(folder):
    """All that a list tells of a folder."""
    def of(path):
        if path.is_symlink():
            return "link", os.readlink(path)
        if path.is_dir():
            return ("folder",)
        return sha(path.read_bytes()), bool(path.stat().st_mode & 0o100)

    return {str(path.relative_to(folder)): of(path) for path in folder.rglob("*")}


class ReleaseTest(lab.FolderTest):
    def setUp(self):
        super().setUp()
        self.source, self.target = self.folder / "source", self.folder / "target"
        self.source.mkdir()
        self.scraped, self.asker = None, self.client()

    def index(self, status=0):
        run = lab.dht("index", self.source)
        self.assertEqual((run.returncode, run.stdout),
                         (status, sha((self.source / "SHA256SUMS").read_bytes()) + "\n"),
                         run.stderr)
        return run.stdout.strip()

    def share(self, folder=None, **how):
        address, conf = lab.address(), self.folder / "share.conf"
        conf.write_text(f'share: {{ metrics = ( "{address}:8481" ); patience = "1m"; }};\n')
        process = lab.start_dht("-S", self.server.address, "share", "--config", conf, *NEAR, "--to",
                                "127.0.0.0/8", "--listen", f"{address}:8480", folder or self.source,
                                **how)
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        self.assertIn("sharing", process.stdout.readline())
        self.scraped, self.service = self.scraped if folder else address, process
        return address

    def get(self, path, port=8481):
        with socket.create_connection((self.scraped, port), lab.PATIENCE) as client:
            client.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            return b"".join(iter(lambda: client.recv(65536), b"")).decode("latin-1")

    def metric(self, name):
        return int(re.search(rf"^dht_share_{re.escape(name)} (\d+)$", self.get("/metrics"),
                             re.M)[1])

    def served(self):
        return self.metric('requests_total{result="here"}')

    def offer(self, kind, data):
        one = kind(data)
        self.addCleanup(one.end)
        self.client().ask(raw.announce(raw.txid(), [bytes.fromhex(one.hash)], one.address,
                                       one.port))
        return one

    def words(self, *arguments):
        return "-S", self.server.address, "fetch", *NEAR, "-o", self.target, *arguments

    def fetch(self, name, *more, status=0, stdin=None):
        run = lab.dht(*self.words("--list", name, *more), stdin=stdin, errors="surrogateescape")
        self.assertEqual(run.returncode, status, run.stderr)
        return run

    def start(self, *arguments):
        process = lab.start_dht(*self.words(*arguments))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def is_shared(self, folder, address=None):
        """Waits until each file of the folder is announced by this dht share."""
        address = address or self.scraped
        for path in folder.rglob("*"):
            if path.is_file() and not path.is_symlink() and path.stat().st_size > 0:
                name = sha(path.read_bytes())
                lab.wait_for(lambda name=name: raw.ip(address) in raw.have_ips(
                    self.asker.ask(raw.get(bytes.fromhex(name)))), f"{path} is announced")

    def is_copied(self):
        self.assertEqual(contents(self.target), contents(self.source))


class SourcesTest(ReleaseTest):
    def listed(self, data):
        """Makes a list with this one file, and returns its path."""
        fill(self.source, {"file": data})
        self.index()
        return self.source / "SHA256SUMS"

    def run_with(self, starter, *arguments):
        """Runs a fetch through another program."""
        return subprocess.run([*starter, lab.DHT, *map(str, self.words(*arguments))], text=True,
                              capture_output=True, timeout=lab.PATIENCE, check=False,
                              stdin=subprocess.DEVNULL, env=lab.clean_environment())

    def gets(self, data, is_listed):
        """The file must arrive, alone or as that of a list."""
        self.target = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        run = lab.dht(*self.words(*(("--list", self.listed(data)) if is_listed else (sha(data),))))
        self.assertEqual(run.returncode, 0, run.stderr)
        self.assertTrue((self.target / ("file" if is_listed else sha(data))).read_bytes() == data)
