# SPDX-License-Identifier: BSD-2-Clause
"""BitTorrent clients on machines of their own (namespaces.py), and the tracker that a cluster of
three servers is for them.

Torrents are private ones: by this flag clients look for each other only at the tracker. But then
they do not tell each other what a magnet link lacks. They share files over TCP only. Now and then a
download that depends on Transmission's connecting does not begin for minutes, so the tests let
libtorrent connect, which tries again soon. The servers have more addresses, SHARED and SHARED_V6,
which one of them has at a time.
"""
import collections
import hashlib
import json
import re
import socket
import struct
import subprocess

import lab
import namespaces

SERVERS = ("192.0.2.1", "192.0.2.2", "192.0.2.3")
SHARED, SHARED_V6 = "192.0.2.10", "2001:db8::10"
PORT = 6969
SIZE = 4 << 20
CONF = """listen: {{ address = "{address}"; client_addresses = ( {shared} ); workers = 1; }};
cluster: {{ seeds = ( {seeds} ); key_file = "/srv/cluster.key"; }};
storage: {{ mode = "off"; }};
control: {{ socket = "/srv/{address}.control"; }};
tracker: {{ enabled = true; }};
"""
CONNECT = 0x41727101980
SESSION = "/srv/torrent_session.py"

Scrape = collections.namedtuple("Scrape", "seeders completed leechers")


def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.exists() else None


class Torrent:
    """A file with random bytes, and what tells clients about it."""

    def __init__(self, site, name, *hosts, private=True):
        self.site, self.name, self.clients = site, name, []
        site.put("", f"/srv/files/{name}")
        self.file = site.path(f"/srv/files/{name}")
        self.file.write_bytes(lab.random_bytes(SIZE))
        self.path = f"/srv/files/{name}.torrent"
        urls = [f"udp://{host}:{PORT}/announce" for host in hosts]
        flags = ["--private"] * private + [word for url in urls for word in ("-t", url)]
        site.run(site.network, "transmission-create", *flags, "-o", self.path, f"/srv/files/{name}")
        shown = site.run(site.network, "transmission-show", self.path).stdout
        self.hash = re.search(r"Hash(?: v1)?: (\w{40})\n", shown)[1]
        self.magnet = "&tr=".join([f"magnet:?xt=urn:btih:{self.hash}", *urls])

    def place(self, folder, whole):
        """Makes a client's folder, with the file or without."""
        self.site.path(folder).mkdir(parents=True)
        if whole:
            self.site.path(f"{folder}/{self.name}").write_bytes(self.file.read_bytes())

    def is_in(self, folder):
        """Whether the whole file is there."""
        return digest(self.site.path(f"{folder}/{self.name}")) == digest(self.file)

    def report(self):
        """For a test that fails: what the clients say, and whom the tracker knows."""
        return "\n".join([*(client.report() for client in self.clients),
                          f"the tracker knows {self.site.providers(self, SERVERS[-1])}"])


class Site(namespaces.Site):
    """The network with the servers."""

    def __init__(self):
        super().__init__("torrents")
        self.network = self.bed.plug("192.0.2.99").path
        self.path(SESSION).write_bytes(
            (namespaces.HERE / "torrent_session.py").read_bytes())
        self.put(self.run(self.network, "dhtctl", "keygen").stdout, "/srv/cluster.key")
        self.path("/srv/cluster.key").chmod(0o600)
        self.servers = {address: self.start_server(address) for address in SERVERS}
        for address in SERVERS:
            self.control(address, "wait", "--members", str(len(SERVERS)))

    def start_server(self, address):
        self.put(CONF.format(address=address, shared=f'"{SHARED}", "{SHARED_V6}"',
                             seeds=", ".join(f'"{other}"' for other in SERVERS)),
                 f"/srv/{address}.conf")
        network = self.bed.plug(address).path
        return self.start(network, address, "dhtd", "-c", f"/srv/{address}.conf")

    def control(self, address, *command):
        return self.run(self.network, "dhtctl", "-s", f"/srv/{address}.control", *command).stdout

    def give_shared(self, address):
        """The shared addresses are at this server from now on. As a program that moves addresses
        does, it tells the network (RFC 5227, 1.1)."""
        space = self.bed.spaces[address]
        space.batch([f"address add {SHARED}/24 dev eth0",
                     f"address add {SHARED_V6}/64 dev eth0 nodad"])
        with lab.socket_in(space.path, socket.AF_PACKET, socket.SOCK_DGRAM) as one:
            arp, everybody, own = 0x0806, b"\xff" * 6, socket.inet_aton(SHARED)
            one.bind(("eth0", arp))
            mac = one.getsockname()[4]
            one.sendto(struct.pack(">HHBBH", 1, 0x0800, 6, 4, 1) + mac + own + everybody + own,
                       ("eth0", arp, 0, 0, everybody))

    def cut_off(self, address):
        """The server dies, and so does its machine."""
        self.servers[address].kill()
        self.servers[address].wait(lab.PATIENCE)
        self.bed.wire.set_link(self.bed.spaces[address], "down")

    def providers(self, torrent, address):
        """What dht says who has the torrent."""
        return set(self.run(self.network, "dht", "-S", address, "get", torrent.hash,
                            check=False).stdout.split())


class Scraper:
    """Asks as BEP 15 says. Its connection id is that of the first server it asks."""

    def __init__(self, site):
        self.socket = lab.socket_in(site.network, kind=socket.SOCK_DGRAM)
        self.socket.settimeout(lab.PATIENCE)
        self.id = None

    def ask(self, address, request):
        self.socket.sendto(request, (address, PORT))
        return self.socket.recv(2048)

    def scrape(self, address, torrent):
        if self.id is None:
            self.id = self.ask(address, struct.pack(">QII", CONNECT, 0, 7))[8:]
        answer = self.ask(address, self.id + struct.pack(">II", 2, 8) + bytes.fromhex(torrent.hash))
        assert answer[:8] == struct.pack(">II", 2, 8), answer
        return Scrape(*struct.unpack(">III", answer[8:]))


class Client:
    """A client on a machine of its own, with one torrent."""
    port = 6881

    def __init__(self, torrent, address, whole=False):
        self.site, self.torrent, self.address = torrent.site, torrent, address
        self.folder = f"/srv/{address}"
        torrent.place(self.folder, whole)
        torrent.clients.append(self)
        self.network = self.site.bed.plug(address).path
        self.process = self.site.start(self.network, address, *self.line(),
                                       env={"HOME": self.folder}, stdin=subprocess.PIPE)

    @property
    def name(self):
        """As dht names a provider."""
        return f"[{self.address}]:{self.port}" if ":" in self.address else \
            f"{self.address}:{self.port}"

    def end(self):
        """As its user ends it."""
        self.process.terminate()
        self.process.wait(lab.PATIENCE)
        self.torrent.clients.remove(self)

    def log(self):
        return self.site.path(f"{self.folder}.log").read_text()

    def report(self):
        """For a test that fails."""
        return f"{type(self).__name__} at {self.name}:\n{self.log()[-1200:]}"

    def wait_until_announced(self):
        """Clients that come afterwards are told of this one in their first answer."""
        lab.wait_for(lambda: self.name in self.site.providers(self.torrent, SERVERS[-1]),
                     lambda: f"the announce of {self.report()}")

    def wait_for_file(self):
        lab.wait_for(lambda: self.torrent.is_in(self.folder),
                     lambda: f"the file at {self.name}\n{self.torrent.report()}")


class Transmission(Client):
    port = 51413

    def line(self):
        return ("transmission-daemon", "--foreground", "--config-dir", f"{self.folder}/conf",
                "--download-dir", self.folder, "--no-auth", "--no-portmap", "--no-dht", "--no-utp")

    def __init__(self, *where, **more):
        super().__init__(*where, **more)
        self.site.wait_for_port(self.network, "127.0.0.1", 9091)
        self.remote("--add", self.torrent.path)

    def remote(self, *words):
        return self.site.run(self.network, "transmission-remote", *words).stdout

    def trackers(self):
        """What it says of its announces."""
        return self.remote("--torrent", "all", "--info-trackers")

    def report(self):
        return super().report() + self.trackers()


class Libtorrent(Client):
    def line(self):
        return ("python3", SESSION, self.name, self.folder, self.torrent.path)

    def tell(self, order):
        self.process.stdin.write(f"{order}\n".encode())
        self.process.stdin.flush()

    def events(self, what):
        """What it has told of this kind so far."""
        rows = [json.loads(line) for line in self.log().splitlines() if line.endswith("}")]
        return [row for row in rows if row["what"] == what]

    def order(self, order, what):
        """Gives an order, and returns the next event of a kind."""
        before = len(self.events(what))
        self.tell(order)
        return lab.wait_for(lambda: self.events(what)[before:],
                            lambda: f"{what}: {self.log()}")[0]


class Aria2(Client):
    """It uses UDP trackers only while its own DHT is on. Nobody is there whom that could ask."""

    def __init__(self, torrent, address, magnet=False):
        self.given = torrent.magnet if magnet else torrent.path
        super().__init__(torrent, address)

    def line(self):
        return ("aria2c", "--dir", self.folder, "--listen-port", self.port, "--enable-dht=true",
                "--seed-time=60", self.given)
