# SPDX-License-Identifier: BSD-2-Clause
"""The servers lose records, and those who keep them announced bring them back by themselves."""
import hashlib
import pathlib
import subprocess
import tempfile

import fleet
import lab

LOST = "the servers have lost announcements"
PROMISED_S = 120
DEFAULT_TIMES = {"cluster": {"keepalive_interval": "1s", "suspect_after": "5s",
                             "drop_after": "10s"}}


class LostRecords(fleet.FleetTest):
    def files(self, count):
        """Returns a new folder with this many files, and their hashes."""
        folder = tempfile.TemporaryDirectory(prefix="dht-lab-")
        self.addCleanup(folder.cleanup)
        contents = [lab.fresh_hash() for _ in range(count)]
        for number, data in enumerate(contents):
            pathlib.Path(folder.name, str(number)).write_bytes(data)
        return folder.name, [hashlib.sha256(data).hexdigest() for data in contents]

    def start(self, server, *arguments):
        process = subprocess.Popen(
            [lab.DHT, "-S", server.address, *arguments], text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, env=lab.clean_environment())
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def share(self, server, folder):
        """Starts dht share, and returns it and its address."""
        place = f"{lab.address()}:8480"
        return self.start(server, "share", "--to", "127.0.0.0/8", "--listen", place, folder), place

    @staticmethod
    def found(server, keys, place):
        """How many of the hashes the server lists with this provider."""
        run = lab.dht("-S", server.address, "get", "--stdin", stdin="\n".join(keys))
        return run.stdout.split().count(place)

    def wait_found(self, server, keys, place):
        lab.wait_for(lambda: self.found(server, keys, place) == len(keys), f"all at {place}",
                     PROMISED_S + lab.PATIENCE)

    def test_a_server_starts_with_an_empty_disk(self):
        """One of the machines announces the same hashes as another, and is listed again too."""
        server = lab.Server()
        self.addCleanup(server.end)
        folder, keys = self.files(400)
        keepers = [self.share(server, folder)]
        for port, source in ((1, ["--dir", folder]), (2, keys)):
            keepers.append((self.start(server, "put", "--keep", "--ip", "192.0.2.1", "--port",
                                       str(port), *source), f"192.0.2.1:{port}"))
        for _, place in keepers:
            self.wait_found(server, keys, place)
        server.kill()
        empty = lab.Server({"listen": {"address": server.address}})
        self.addCleanup(empty.end)
        with lab.within("lost records are back", PROMISED_S):
            for _, place in keepers:
                self.wait_found(empty, keys, place)
        for process, _ in keepers:
            process.terminate()
            self.assertIn(LOST, process.communicate(timeout=lab.PATIENCE)[1])

    @lab.stress
    def test_five_of_eight_servers_are_killed(self):
        """The sharing machine's own server is one of them."""
        servers = self.fleet(8, DEFAULT_TIMES).servers
        folder, keys = self.files(400)
        sharer, place = self.share(servers[7], folder)
        self.wait_found(servers[0], keys, place)
        lab.wait_for(lambda: fleet.stats(servers[7])["requests"]["servers"], "it learns the others")
        for server in servers[3:]:
            server.kill()
        with lab.within("all files are found after five of eight servers died", PROMISED_S):
            for server in servers[:3]:
                self.wait_found(server, keys, place)
        sharer.terminate()
        self.assertIn(LOST, sharer.communicate(timeout=lab.PATIENCE)[1])


if __name__ == "__main__":
    lab.main(timed_cases=["LostRecords"])
