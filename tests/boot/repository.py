# SPDX-License-Identifier: BSD-2-Clause
"""An apt repository for booted machines: the keyring that signs it, and its web server."""
import functools
import http.server
import os
import pathlib
import re
import shutil
import socketserver
import threading

import artifacts
import manual
from artifacts import here, scratch

VERSION = re.search(r"\((.*?)\)", (manual.SOURCE / "debian/changelog").read_text())[1]
HOW_TO = (manual.SOURCE / "doc/hacking/how-to.md").read_text()


class Keyring:
    """A new keyring of gpg, with the key that "Making a release" tells the owner to make."""

    def __init__(self, add_cleanup):
        self.env = {**os.environ, "GNUPGHOME": str(scratch(add_cleanup))}
        add_cleanup(here, "gpgconf", "--kill", "gpg-agent", env=self.env)
        self.type("--quick-generate-key")
        listed = here("gpg", "--with-colons", "--list-secret-keys", env=self.env)
        self.key = re.search(r"(?m)^fpr:+(\w+)", listed)[1]

    def type(self, part):
        """Runs the command of "Making a release" that has this part."""
        return here("sh", "-c", re.search(f"`(gpg [^`]*{part}[^`]*)`", HOW_TO)[1], env=self.env)

    def index(self, folder, key=None):
        """Indexes and signs a folder. key: another value for DHT_APT_KEY; "" signs nothing."""
        here(manual.SOURCE / "archive/repository", folder,
             env={**self.env, "DHT_APT_KEY": self.key if key is None else key})


class _Files(http.server.SimpleHTTPRequestHandler):
    def send_head(self):
        is_key = "/./" not in self.path and "//" not in self.path
        if self.server.bucket and not (is_key and os.path.isfile(self.translate_path(self.path))):
            return self.send_error(403)  # as S3 does for a client that may not list the keys
        del self.headers["If-Modified-Since"]  # a test changes a file twice within a second
        return super().send_head()

    def log_message(self, *_):
        pass


class WebServer:
    """Serves `folder` at `url`, in a network namespace on the bed's switch.
    bucket: a path is a key, as in an object store, so that "./" and "//" are not removed."""

    def __init__(self, bed, address, bucket=False):
        self.space, self.url = bed.plug(address), f"http://{address}/dht"
        self.folder = scratch(bed.defer) / "dht"
        server = self.space.call(socketserver.ThreadingTCPServer, (address, 80),
                                 functools.partial(_Files, directory=self.folder.parent))
        server.daemon_threads, server.bucket = True, bucket
        threading.Thread(target=server.serve_forever, daemon=True).start()
        bed.defer(server.server_close)
        bed.defer(server.shutdown)

    def offer(self, paths):
        """Replaces all files."""
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()
        for path in paths:
            shutil.copy(path, self.folder)


def forget_debian(host):
    """A booted machine reaches no mirror and no proxy, and has dht's libraries already."""
    host.type("rm", "/etc/apt/sources.list", "/etc/apt/apt.conf.d/99lab")
    host.type("rm", "-f", "/etc/apt/apt.conf.d/99mmdebstrap")


def versions(host):
    """{package: its version}, for those of dht that are installed."""
    text = host.type("dpkg-query", "-W", "-f", r"${db:Status-Status} ${Package} ${Version}\n",
                     *artifacts.RUNTIME_PACKAGES, check=False).stdout
    return dict(re.findall(r"(?m)^installed (\S+) (\S+)", text))


def files_of(folder):
    return {path.name: path.read_bytes() for path in pathlib.Path(folder).iterdir()}
