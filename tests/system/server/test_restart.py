# SPDX-License-Identifier: BSD-2-Clause
"""When systemd (which this test plays) restarts a server, no datagram is lost, and the other
servers of the cluster do not suspect it for its short absence."""
import os
import pathlib
import socket
import time

import fleet
import kept
import lab
import raw
import standin

EXCUSED = 10  # seconds for which the others wait for a server that has announced a restart
COUNT = 200  # datagrams while no server runs


def inodes(sockets):
    return {os.fstat(one.fileno()).st_ino for one in sockets}


class Restart(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        self.systemd = standin.Systemd()
        self.systemd.__enter__()
        self.addCleanup(self.systemd.__exit__)
        self.settings = {"listen": {"address": lab.address(), "workers": 3}}

    def start(self, **listen):
        self.settings["listen"].update(listen)
        server = self.systemd.start(self.settings)
        self.addCleanup(server.end)
        return server

    def roles(self):
        names = [name.split("-")[1] for name in self.systemd.store]
        return {role: names.count(role) for role in set(names)}

    def test_what_is_sent_meanwhile_is_answered(self):
        server = self.start()
        self.assertEqual(self.roles(), {"client": 3, "peer": 3, "keepalive": 1})
        before = inodes(self.systemd.store.values())
        for job in ("restart", "restart", None):
            if job:
                self.assertEqual(self.systemd.stop(server, job), 0)
            else:
                server.kill()
            clients = [lab.Client(server.address) for _ in range(COUNT)]
            for client in clients:
                client.send(raw.get(b"a key"))
            server = self.start()
            for client in clients:
                self.assertEqual(client.receive(), raw.NOBODY)
                client.close()
            self.assertEqual(inodes(self.systemd.store.values()), before)
            server.wait_line("7 sockets taken over from systemd with their queued datagrams$")
        self.assertNotIn("closed", server.log())

    def test_what_was_taken_is_answered_too(self):
        server = self.start()
        with lab.Client(server.address) as client:
            for number in range(COUNT):
                client.send(raw.get(b"%d" % number))
                if number == COUNT // 2:
                    self.assertEqual(self.systemd.stop(server, "restart"), 0)
                    self.start()
            for number in range(COUNT):
                self.assertEqual(client.receive(), raw.NOBODY, number)

    def test_more_and_fewer_workers(self):
        server = self.start()
        self.systemd.stop(server, "restart")
        server = self.start(workers=5)
        server.wait_line("7 sockets taken over from systemd with their queued datagrams, "
                         "4 newly opened")
        self.assertEqual(self.roles(), {"client": 5, "peer": 5, "keepalive": 1})
        self.systemd.stop(server, "restart")
        clients = [lab.Client(server.address) for _ in range(COUNT)]
        for client in clients:
            client.send(raw.get(b"a key"))
        server = self.start(workers=1)
        server.wait_line("8 sockets of an earlier configuration closed")
        for client in clients:
            self.assertEqual(client.receive(), raw.NOBODY)
            client.close()
        self.assertEqual(self.roles(), {"client": 1, "peer": 1, "keepalive": 1})
        with lab.Client(server.address) as client:
            self.assertEqual(client.ask(raw.get(b"a key")), raw.NOBODY)

    def test_another_port_and_a_wildcard(self):
        server = self.start()
        self.systemd.stop(server, "restart")
        server = self.start(ports={"client": 8999})
        self.assertEqual(server.log().count("closed"), 1)
        server.wait_line("3 sockets of an earlier configuration closed")
        with lab.Client(server.address, 8999) as client:
            self.assertEqual(client.ask(raw.get(b"a key")), raw.NOBODY)
        with lab.Client(server.address) as client:
            client.send(raw.get(b"a key"))
            with self.assertRaises(ConnectionRefusedError):
                client.receive()
        # The wildcard replaces the single address, and the other way round. The old socket must not
        # be in the way.
        port = 20000 + os.getpid() % 10000
        for more in (("0.0.0.0",), (), ("0.0.0.0",), ()):
            self.systemd.stop(server, "restart")
            server = self.start(client_addresses=more, ports={"client": port})
            with lab.Client(server.address, port) as client:
                self.assertEqual(client.ask(raw.get(b"a key")), raw.NOBODY)
            self.assertEqual(self.roles()["client"], 6 if more else 3)

    def test_a_socket_of_a_unit_is_not_stored(self):
        given = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(given.close)
        given.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        given.bind((self.settings["listen"]["address"], lab.PORT))
        self.systemd.given = [("client", given)]
        for _ in range(3):
            server = self.start()
            self.assertEqual(self.roles(), {"client": 2, "peer": 3, "keepalive": 1})
            self.assertFalse(inodes([given]) & inodes(self.systemd.store.values()))
            self.assertNotIn("closed", server.log())
            self.systemd.stop(server, "restart")

    def cluster(self):
        """A cluster of two other servers and one that systemd runs. Returns the two, and the
        one."""
        others = fleet.Fleet(2, fleet.BRISK)
        self.addCleanup(others.end)
        self.settings["cluster"] = {"seeds": [one.address for one in others.servers],
                                    "key_file": str(others.key), **fleet.BRISK["cluster"]}
        server = self.start()
        others.wait_members(3)
        fleet.wait_until_all_have_talked([*others.servers, server])
        return others, server

    def stop_for_a_restart(self, server):
        """A server of a cluster asks the bus only briefly. If the answer came too late, it is
        started and stopped again. Returns when the last stop began."""
        end = time.monotonic() + lab.PATIENCE
        while True:
            began = time.monotonic()
            self.assertEqual(self.systemd.stop(server, "restart"), 0)
            if "this is a restart" in server.log():
                return began
            self.assertLess(began, end, server.log())
            server = self.start()
            lab.wait_for(lambda s=server: fleet.is_whole(s, 3), "it is back")

    def test_the_others_wait_for_it(self):
        others, server = self.cluster()
        began = self.stop_for_a_restart(server)
        marks = {one: len(one.lines) for one in others.servers}
        with fleet.quick(*others.servers):
            time.sleep(3)  # longer than they wait for a server that has not announced a restart
        in_time = time.monotonic() - began < EXCUSED
        server = self.start()
        others.wait_members(3)
        for one, mark in marks.items():
            one.wait_line(f"{server.address}.* (was restarted|is reachable again)", mark)
            told = "\n".join(line for line in one.lines[mark:] if line and server.address in line)
            if in_time or lab.TIMING:
                self.assertIn("was restarted", told)
                self.assertNotRegex(told, "dead|does not answer|has left|hands over")

    def test_they_do_not_wait_for_ever(self):
        others, server = self.cluster()
        self.stop_for_a_restart(server)
        with fleet.quick(*others.servers), lab.within("the others give it up", 3 * EXCUSED):
            for one in others.servers:
                one.wait_line(f"{server.address}.* is dead")

    def hand_over(self, server, other):
        """Announces records at a server, and stops it. Returns their hashes, or None if its log
        says that it had too little time to hand them over."""
        other.wait_members(2)
        lab.wait_for(lambda: fleet.is_whole(server, 2), "it has caught up")
        keys = [lab.fresh_hash() for _ in range(COUNT)]
        with lab.Client(server.address) as client:
            for at in range(0, COUNT, kept.AT_ONCE):
                self.assertEqual(kept.store(client, keys[at:at + kept.AT_ONCE]), 0)
        self.assertEqual(self.systemd.stop(server, "restart"), 0)
        return keys if lab.TIMING or "still lack copies" not in server.log() else None

    def finds(self, server, keys):
        with lab.Client(server.address) as client:
            found = fleet.read(lambda: kept.found_of(client, keys), lambda some: some == set(keys))
        self.assertEqual(len(found), len(keys))

    def test_what_is_not_kept_is_handed_over(self):
        one = lab.merged(fleet.BRISK, {"cluster": {"repair_interval": "1s", "replicas": 1,
                                                   "write_quorum": 1}})
        for storage in ({"mode": "off"}, {"path": "/dev/null/none"}):
            with self.subTest(storage):
                other = fleet.Fleet(1, one)
                self.addCleanup(other.end)
                self.settings["storage"] = storage
                self.settings["cluster"] = {"seeds": [other.servers[0].address],
                                            "key_file": str(other.key), **one["cluster"]}
                keys = lab.wait_for(lambda other=other: self.hand_over(self.start(), other),
                                    "a stop that has the time")
                self.finds(other.servers[0], keys)
                server = self.start()
                server.wait_line("sockets taken over")
                other.wait_members(2)
                self.finds(server, keys)
                self.systemd.stop(server, "stop")

    def test_a_stop_says_goodbye(self):
        for job in ("stop", None):
            others, server = self.cluster()
            self.assertEqual(self.systemd.stop(server, job), 0)
            for one in others.servers:
                one.wait_line(f"{server.address}.* has stopped")

    def test_somebody_elses_socket_is_refused(self):
        server = self.start()
        self.systemd.stop(server, "restart")
        other = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(other.close)
        other.bind((server.address, 8999))
        self.settings["listen"]["ports"] = {"client": 8999}
        server = self.systemd.start(self.settings, wait=False)
        self.addCleanup(server.end)
        self.assertEqual(server.wait_end(), 78)
        self.assertIn("Address already in use", server.log())


class HungSystemd(lab.LabTest):
    """sd_notify() blocks while systemd's queue is full."""

    @classmethod
    def setUpClass(cls):
        pass

    def test_it_delays_no_lookup(self):
        """systemd hangs at the first socket for its store. Before that, the server may ask for
        more time, if its disk is slow."""
        workers, name = 16, f"dht-hung-{os.getpid()}"
        if int(pathlib.Path("/proc/sys/net/unix/max_dgram_qlen").read_text()) >= 2 * workers:
            self.skipTest("net.unix.max_dgram_qlen is so high that the queue would not fill")
        systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        systemd.bind(f"\0{name}")
        systemd.settimeout(lab.PATIENCE)
        server = lab.Server({"listen": {"workers": workers}}, wait=False,
                            env={"NOTIFY_SOCKET": f"@{name}"})
        self.addCleanup(server.end)
        with systemd:
            while not systemd.recv(4096).startswith(b"FDSTORE=1"):
                pass
            key = lab.fresh_hash()
            with lab.Client(server.address) as client:
                self.assertEqual(kept.store(client, [key]), 0)
                self.assertEqual(kept.found_of(client, [key]), {key})
            self.assertNotIn("ready on", server.log())
        server.wait_line("ready on")


if __name__ == "__main__":
    lab.main(timed_cases=["Restart.test_the_others_wait_for_it",
                          "Restart.test_they_do_not_wait_for_ever",
                          "Restart.test_what_is_not_kept_is_handed_over"])
