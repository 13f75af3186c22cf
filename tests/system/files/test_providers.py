# SPDX-License-Identifier: BSD-2-Clause
"""A provider that is there is found, or the message says what happened at its address. Each machine
is a network namespace: loopback has neither limits for each address, nor addresses that are silent.
"""
import concurrent.futures
import hashlib
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import unittest

import lab
import network
import provider
import raw
import seeded
from sharing import Sharer

NETWORK, THERE, HERE, STRANGER = "192.0.2.0/24", "192.0.2.7", "192.0.2.8", "192.0.2.9"
FRIEND = "192.0.2.10"
GONE = "198.51.100"  # what is sent to this network is lost
PORT = 8480


class Machines(unittest.TestCase):
    """THERE has the directory, and a folder with files."""

    def setUp(self):
        if os.geteuid() != 0:
            raise unittest.SkipTest("network namespaces are made by root")
        self.wire = network.Wire()
        self.addCleanup(self.wire.end)
        self.there, self.here = (self.wire.place(f"{address}/24") for address in (THERE, HERE))
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)
        for name in ("files", "empty"):
            (self.home / name).mkdir()
        self.data, self.hash = self.add_file(1000)
        self.server = lab.Server({"listen": {"address": THERE}}, starter=self.there.starter)
        self.addCleanup(self.server.end)

    def add_file(self, size):
        data = seeded.data(size)
        name = hashlib.sha256(data).hexdigest()
        (self.home / "files" / name).write_bytes(data)
        return data, name

    def share(self, space, folder, server=THERE, **settings):
        conf = self.home / f"{folder}.conf"
        conf.write_text(lab.config_text({"share": {"folders": [folder], **settings}}))
        sharer = Sharer(space, "-S", server, "--config", conf, home=self.home)
        self.addCleanup(lambda: sharer.process.poll() is None and sharer.stop(signal.SIGKILL))
        sharer.says("sharing")
        return sharer

    def provide(self, **settings):
        return self.share(self.there, "files", **{"to": [NETWORK], **settings})

    def announce(self, name, addresses, port=PORT):
        with self.there.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(lab.PATIENCE)
            for address in addresses:
                client.sendto(raw.announce(raw.txid(), [bytes.fromhex(name)], address, port),
                              (THERE, lab.PORT))
                client.recv(2000)

    def start_fetch(self, *arguments, near="0.0.0.0/0"):
        process = subprocess.Popen(
            [*self.here.starter, str(lab.DHT), "-S", THERE, "fetch", "--neighbours", near,
             *arguments], cwd=self.home, env=lab.clean_environment(), text=True,
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    @staticmethod
    def finish(process):
        errors = process.communicate(timeout=lab.PATIENCE)[1]
        return process.returncode, errors

    def connect(self, address="127.0.0.1", space=None, source="0.0.0.0"):
        connection = http.client.HTTPConnection(address, PORT)
        self.addCleanup(connection.close)
        connection.sock = (space or self.here).socket(socket.AF_INET, socket.SOCK_STREAM)
        connection.sock.settimeout(lab.PATIENCE)
        connection.sock.bind((source, 0))
        connection.sock.connect((address, PORT))
        return connection

    def get(self, path, **where):
        connection = self.connect(**where)
        connection.request("GET", path)
        answer = connection.getresponse()
        found = answer.status, answer.read()
        connection.close()
        return found

    def lose_the_gone(self):
        self.here.run("sh", "-ec", f"""ip link add hole type veth peer name bottom
            ip link set hole arp off up; ip link set bottom up
            ip route add {GONE}.0/24 dev hole""")


class Providers(Machines):
    def test_one_among_many_that_have_vanished(self):
        self.lose_the_gone()
        self.provide()
        self.announce(self.hash, (f"{GONE}.{i}" for i in range(1, 251)))
        self.assertEqual(self.finish(self.start_fetch(self.hash)), (0, ""))
        self.share(self.here, "empty", neighbours=["0.0.0.0/0"], patience="4s")
        self.assertEqual(self.get(f"/sha256/{self.hash}")[0], 307)

    def crowd(self, address, count):
        """Announces the file at so many ports of an address, at which nothing listens."""
        with self.there.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(lab.PATIENCE)
            client.connect((THERE, lab.PORT))
            for first in range(10000, 10000 + count, 50):
                for port in range(first, first + 50):
                    client.send(raw.announce(raw.txid(), [bytes.fromhex(self.hash)], address, port))
                for _ in range(50):
                    self.assertEqual(client.recv(2000)[-1], 0)

    def test_one_among_more_than_a_sample_has(self):
        """The others refuse connections, or are in no allowed network."""
        self.provide()
        self.crowd(THERE, lab.size(2000, 20000))
        self.crowd(f"{GONE}.1", 20000)
        for arguments in ([self.hash], ["--list", "list", "-o", "folder"]):
            (self.home / "list").write_text(f"{self.hash}  file\n")
            self.assertEqual(self.finish(self.start_fetch(*arguments, near=NETWORK))[0], 0)
            self.assertEqual(next(self.home.glob("folder/file"), self.home / self.hash)
                             .read_bytes(), self.data)
        self.share(self.here, "empty", patience="1m")
        self.assertEqual(self.get(f"/sha256/{self.hash}")[0], 307)

    def test_a_download_starts_with_a_sample(self):
        """One web server has the file at each of 20,000 addresses."""
        self.there.run("ip", "route", "add", "local", "10.0.0.0/16", "dev", "lo")
        self.here.run("ip", "route", "add", "10.0.0.0/16", "via", THERE)
        web = provider.Provider(self.data, address="0.0.0.0",
                                listener=self.there.socket(socket.AF_INET, socket.SOCK_STREAM))
        self.addCleanup(web.end)
        self.announce(self.hash, (f"10.0.{i // 250}.{i % 250 + 1}" for i in range(20000)), web.port)
        (self.home / "list").write_text(f"{self.hash}  file\n")
        for arguments in ([self.hash], ["--list", "list", "-o", "folder"]):
            before = self.server.stats()["requests"]["lookup"]
            self.assertEqual(self.finish(self.start_fetch(*arguments))[0], 0)
            (self.home / self.hash).unlink(missing_ok=True)
            self.assertLess(self.server.stats()["requests"]["lookup"] - before, 20000 // 55)

    def test_the_message_names_an_address_and_what_happened(self):
        self.lose_the_gone()
        sharer = self.provide(to=[f"{THERE}/32"])
        silent, closed = (lab.fresh_hash(32).hex() for _ in range(2))
        self.announce(silent, [f"{GONE}.1"])
        self.announce(closed, [THERE], 81)
        fetches = {self.start_fetch(name): say for name, say in (
            (silent, f"{GONE}.1:{PORT} did not answer in time: is that machine up"),
            (closed, f"{THERE}:81 cannot be reached (Connection refused): is dht share running"),
            (self.hash, f"{THERE}:{PORT} closed the connection without an answer: "
                        "check that its --to"))}
        for process, say in fetches.items():
            status, errors = self.finish(process)
            self.assertEqual(status, 6, errors)
            self.assertIn(say, errors)
        log = sharer.says(f"refused a connection from {HERE}: it is in no network of share.to\n")
        self.assertEqual(log.count("refused a connection"), 1, log)

    def test_a_late_proof_counts(self):
        """For the next request, which may be for another file."""
        other = self.add_file(1000)[1]
        sharer = self.provide()
        self.share(self.here, "empty", patience="10ms")
        lab.suspend(sharer.process)
        status, text = self.get(f"/sha256/{self.hash}")
        sharer.process.send_signal(signal.SIGCONT)
        self.assertEqual(status, 404)
        self.assertIn(f"{THERE}:{PORT} did not answer in time".encode(), text)
        # Without the proof it is left out for 10 s.
        with lab.within("a late provider is asked again", 5):
            for name in (self.hash, other):
                lab.wait_for(lambda name=name: self.get(f"/sha256/{name}")[0] == 307, "a redirect")

    def test_a_full_provider_is_waited_for(self):
        sharer = self.provide(client_connections=2, idle="10m")
        held = [self.connect(THERE) for _ in range(2)]
        process = self.start_fetch(self.hash)
        self.assertEqual(process.stderr.readline(),
                         f"dht: {THERE}:{PORT} has too many connections: waiting\n")
        sharer.says(f"refused a connection from {HERE}: it has reached the limit "
                    "share.client_connections\n")
        for connection in held:
            connection.close()
        self.assertEqual(self.finish(process), (0, ""))

    def test_proofs_leave_room_for_the_downloads(self):
        names = [self.add_file(10)[1] for _ in range(30)]
        sharer = self.provide(client_connections=32, idle="10m")
        self.share(self.here, "empty", patience="1m")

        def connections():
            return len(self.here.run("ss", "-Htn", "state", "established", "dst",
                                     f"{THERE}:{PORT}").splitlines())

        lab.suspend(sharer.process)
        with concurrent.futures.ThreadPoolExecutor(len(names)) as clients:
            answers = clients.map(self.get, (f"/sha256/{name}" for name in names))
            lab.wait_for(lambda: connections() == len(names), "all proofs are under way")
            sharer.process.send_signal(signal.SIGCONT)
            self.assertEqual({status for status, _ in answers}, {307})
        self.assertLessEqual(connections(), 2)

    def test_a_relay_does_not_get_around_the_providers_to(self):
        stranger = self.wire.place(f"{STRANGER}/24")
        friend = self.wire.place(f"{FRIEND}/24")
        self.provide(to=[f"{HERE}/32", f"{FRIEND}/32"], listen=[f"{THERE}:{PORT}"])
        self.share(self.here, "empty", to=[NETWORK], patience="1m")
        path = f"/v2/image/blobs/sha256:{self.hash}?ns=registry"
        self.assertEqual(self.get(path, address=HERE, space=stranger)[0], 404)
        self.assertEqual(self.get(path, address=HERE, space=friend), (200, self.data))
        self.assertEqual(self.get(path, address=HERE), (200, self.data))
        self.assertEqual(self.get(path), (200, self.data))

    def test_a_web_server_cannot_say_whom_it_lets_in(self):
        """So its files are relayed only for this machine, and for its containers."""
        data = seeded.data(1000)
        listener = self.there.socket(socket.AF_INET, socket.SOCK_STREAM)
        web = provider.Provider(data, listener=listener, address=THERE)
        self.addCleanup(web.end)
        self.announce(web.hash, [THERE], web.port)
        friend = self.wire.place(f"{FRIEND}/24")
        self.here.run("sh", "-ec", """ip link add docker0 type veth peer name inside
            ip address add 172.17.0.1/16 dev docker0; ip address add 172.17.0.2/16 dev inside
            ip link set inside up; ip link set docker0 up""")
        lab.wait_for(lambda: "state UP" in self.here.run("ip", "link", "show", "docker0"),
                     "docker0 is up")
        self.share(self.here, "empty", to=[NETWORK, "172.17.0.0/16"], listen=[f"{HERE}:{PORT}"],
                   patience="1m")
        path = f"/v2/image/blobs/sha256:{web.hash}?ns=registry"
        self.assertEqual(self.get(path, address=HERE, space=friend)[0], 404)
        self.assertEqual(web.gets(), [0])
        self.assertEqual(self.get(path, address=HERE, source="172.17.0.2"), (200, data))

    def test_the_other_servers_are_learned(self):
        """Before any program has asked something."""
        seeds = ["127.0.0.1", "127.0.0.2"]
        servers = [lab.Server({"listen": {"address": address}, "cluster": {"seeds": seeds}},
                              starter=self.here.starter) for address in seeds]
        for server in servers:
            self.addCleanup(server.end)
        self.here.run(lab.DHTCTL, "-s", servers[0].folder / "control", "wait", "-m", "2")
        self.here.run(lab.DHT, "-S", seeds[1], "put", "aa01", "--ip", STRANGER)
        self.share(self.here, "empty", server=seeds[0])
        lab.wait_for(lambda: servers[0].stats()["requests"]["servers"], "it asks for the servers")
        servers[0].process.terminate()
        servers[0].process.wait(lab.PATIENCE)
        found = lab.wait_for(lambda: json.loads(self.get("/v1/providers/aa01")[1]).get("providers"),
                             "the other server's answer")
        self.assertEqual(found[0]["address"], STRANGER)


class Addresses(Machines):
    """A wide network also has the addresses of bridges that lead only to containers."""

    def setUp(self):
        super().setUp()
        self.here.run("sh", "-ec", """
            for name in docker0 guests; do ip link add $name type bridge; ip link set $name up; done
            ip address add 172.17.0.1/16 dev docker0; ip address add 172.18.0.1/16 dev guests
            ip link add vpn type veth peer name far; ip link set vpn up; ip link set far up
            ip address add 172.31.0.2/24 dev vpn""")

    def announced(self):
        return set(self.there.run(lab.DHT, "-S", THERE, "get", self.hash).split())

    def test_share_announces_those_that_may_lead_to_others(self):
        wanted = {f"172.31.0.2:{PORT}", f"172.18.0.1:{PORT}"}
        for settings, places in (
                ({"to": ["172.16.0.0/12"]}, wanted),
                ({"to": ["0.0.0.0/0"], "listen": [f"0.0.0.0:{PORT}"]}, wanted | {f"{HERE}:{PORT}"}),
                ({"to": ["172.17.0.0/16"]}, {f"172.17.0.1:{PORT}"})):
            sharer = self.share(self.here, "files", **settings)
            self.assertEqual(self.announced(), places)
            sharer.stop()

    def test_dhtd_takes_the_best_one(self):
        for address in ("172.31.0.2", "172.18.0.1"):
            server = lab.Server({"listen": {"address": "172.16.0.0/12"}}, starter=self.here.starter)
            self.addCleanup(server.end)
            self.assertIn(f"{address}:{lab.PORT}", self.here.run("ss", "-Hlun").split())
            server.end()
            self.here.run("ip", "route", "replace", "default", "via", "172.18.0.2")


lab.main()
