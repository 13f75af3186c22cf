# SPDX-License-Identifier: BSD-2-Clause
"""dht share applies other settings while it runs, and --check sees what the service will meet."""
import contextlib
import hashlib
import http.client
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import threading

import lab
import mounts
import sharing
from sharing import ADDRESS, NETWORK, PLACE

OTHER_ADDRESS, OTHER_NETWORK, OTHER_PLACE = "198.51.100.7", "198.51.100.0/24", "198.51.100.7:8480"
CLIENT, OTHER_CLIENT = "192.0.2.9", "198.51.100.9"
LARGE = 32 << 20  # more than the sockets' buffers hold


def setUpModule():
    mounts.own_mounts()


def path_of(data):
    return f"/sha256/{hashlib.sha256(data).hexdigest()}"


class Reload(sharing.ShareTest):
    def setUp(self):
        super().setUp()
        self.space.add(f"{OTHER_ADDRESS}/24", "lo")
        self.serve()
        self.file = self.home / "share.conf"
        self.second = self.home / "second"
        self.second.mkdir()
        (self.second / "three").write_text("three")
        self.sharer = None

    def write(self, folders=(), **settings):
        self.file.write_text(lab.config_text({"share": {"folders": list(map(str, folders)),
                                                        **settings}}))

    def start(self, **settings):
        self.write(**settings)
        self.sharer = self.share("--config", self.file)
        self.sharer.says("sharing ")

    def ask_to_reload(self):
        return lab.dht("share", "--reload", self.sharer.process.pid)

    def reload(self, **settings):
        self.write(**settings)
        run = self.ask_to_reload()
        self.assertEqual((run.returncode, run.stdout, run.stderr), (0, "", ""),
                         self.sharer.says(""))

    def wait_providers(self, path, *places):
        lab.wait_for(lambda: sorted(self.providers(path)) == sorted(places), f"{path} at {places}")

    def connect(self, source=CLIENT, address=ADDRESS, port=8480):
        connection = http.client.HTTPConnection(address, port)
        connection.sock = self.space.socket(socket.AF_INET, socket.SOCK_STREAM)
        self.addCleanup(connection.sock.close)
        connection.sock.settimeout(lab.PATIENCE)
        connection.sock.bind((source, 0))
        connection.sock.connect((address, port))
        return connection

    def request(self, path, *where):
        connection = self.connect(*where)
        connection.request("GET", path)
        return connection.getresponse()

    def status(self, data, *where):
        """The status of a request for these bytes; None if the connection is refused or closed."""
        try:
            with contextlib.closing(self.connect(*where)) as connection:
                connection.request("GET", path_of(data) + "?hop=1")
                with connection.getresponse() as response:
                    response.read()
                    return response.status
        except ConnectionError:
            return None

    def test_it_waits_until_the_name_of_its_server_resolves(self):
        hosts = self.home / "hosts"
        hosts.touch()
        (self.home / "nsswitch.conf").write_text("hosts: files\n")
        for name in ("hosts", "nsswitch.conf"):
            mounts.mount(str(self.home / name), f"/etc/{name}", "none", mounts.BIND)
            self.addCleanup(mounts.unmount, f"/etc/{name}")
        words = ("-S", "late.example", "--zone=", "--to", NETWORK, self.folder)
        self.refuses(3, "late.example:8470 has no address", *words)
        for is_stopped in (True, False):
            sharer = self.share("--wait-for-servers", f"--metrics=[{ADDRESS}]:8481", *words)
            sharer.says("late.example:8470 has no address: waiting")
            if is_stopped:
                self.assertEqual(sharer.stop()[0], 0)
        hosts.write_text(f"{ADDRESS} late.example\n")
        self.assertEqual(sharer.says("sharing 2 files").count("waiting until"), 1)
        self.assertEqual(self.providers(self.folder / "one"), [PLACE])
        self.assertEqual(self.request("/metrics", OTHER_CLIENT, ADDRESS, 8481).status, 200)

    def begin_large(self):
        """Starts a download that stands still until the response is read."""
        data = bytes(LARGE)
        if not (self.folder / "large").exists():
            (self.folder / "large").write_bytes(data)
        self.wait_providers(self.folder / "large", PLACE)
        response = self.request(path_of(data))
        self.assertEqual(response.status, 200)
        return response

    def test_a_service_as_installed_gets_folders_and_networks_and_loses_them(self):
        self.start()
        for _ in range(2):
            self.write([self.folder], to=[NETWORK])
            self.sharer.process.send_signal(signal.SIGHUP)
            self.wait_providers(self.folder / "one", PLACE)
            self.assertEqual(self.status(b"one"), 200)
            self.reload(folders=[self.second, self.folder], to=[NETWORK, OTHER_NETWORK])
            for path in (self.folder / "one", self.second / "three"):
                self.wait_providers(path, PLACE, OTHER_PLACE)
            self.reload(folders=[self.second], to=[OTHER_NETWORK])
            self.wait_providers(self.folder / "one")
            self.wait_providers(self.second / "three", OTHER_PLACE)
            self.assertEqual([self.status(b"three", *where) for where in (
                (OTHER_CLIENT, OTHER_ADDRESS), (CLIENT, OTHER_ADDRESS), (OTHER_CLIENT, ADDRESS))],
                [200, None, None])
            self.assertEqual(self.status(b"one", OTHER_CLIENT, OTHER_ADDRESS), 404)
            self.reload(folders=[self.second])
            self.wait_providers(self.second / "three")
            self.assertTrue(self.get(path_of(b"three")).endswith(b"three"))
        self.reload(folders=[self.second], to=[NETWORK])
        self.wait_providers(self.second / "three", PLACE)
        status, _, errors = self.sharer.stop()
        self.assertEqual((status, self.providers(self.second / "three")), (0, []))
        self.assertIn(f'share.to becomes ( "{OTHER_NETWORK}" )', errors)

    def test_no_transfer_is_interrupted(self):
        metrics = {"metrics": ["127.0.0.1:8481"]}
        self.start(folders=[self.folder], to=[NETWORK], **metrics)
        download, kept = self.begin_large(), self.connect()
        kept.request("GET", path_of(b"one"))
        self.assertEqual(kept.getresponse().read(), b"one")
        self.reload(folders=[self.folder], to=[NETWORK], listen=["0.0.0.0:8480"], connections=9)
        self.assertEqual(self.status(b"one"), 200)
        self.reload(folders=[self.second], to=[OTHER_NETWORK], **metrics)
        self.assertEqual(download.read(), bytes(LARGE))
        # A connection that was kept alive does not keep the old permissions.
        self.assertEqual(kept.sock.recv(1), b"")

        def sent():
            text = self.request("/metrics", "127.0.0.1", "127.0.0.1", 8481).read().decode()
            return int(re.search(r"^dht_share_sent_bytes_total (\d+)", text, re.M)[1])
        lab.wait_for(lambda: sent() > LARGE, "all bytes are counted")

    def test_a_metric_shows_the_wait_for_an_address(self):
        def waits():
            with contextlib.suppress(ConnectionError):  # it restarts for a new address
                text = self.request("/metrics", "127.0.0.1", "127.0.0.1", 8481).read().decode()
                return int(re.search(r"^dht_share_waiting_for_address (\d+)", text, re.M)[1])
            return None

        late, network = "203.0.113.7", "203.0.113.0/24"
        common = {"folders": [self.folder], "metrics": ["127.0.0.1:8481"]}
        for settings, wanted in (({}, 0), ({"to": [NETWORK, network]}, 0),
                                 ({"to": [network], "listen": ["0.0.0.0:8480"]}, 1),
                                 ({"to": [NETWORK], "listen": [f"{late}:8480"]}, 1)):
            self.start(**common, **settings)
            self.assertEqual(waits(), wanted, settings)
            self.sharer.stop()
        self.start(to=[network], **common)
        self.assertEqual(waits(), 1)
        self.space.add(f"{late}/24", "lo")
        lab.wait_for(lambda: waits() == 0, "it has the address")
        self.space.remove(f"{late}/24", "lo")
        lab.wait_for(lambda: waits() == 1, "it has lost the address")
        self.reload(to=[NETWORK], **common)
        lab.wait_for(lambda: waits() == 0, "the setting is corrected")

    def test_no_client_is_refused_meanwhile(self):
        self.start(folders=[self.folder], to=[NETWORK])
        statuses, done = [], threading.Event()

        def ask():
            while not done.is_set():
                statuses.append(self.status(b"one"))
        asker = threading.Thread(target=ask)
        asker.start()
        try:
            for count in range(10):
                self.reload(folders=[self.folder], to=[NETWORK], connections=100 + count)
        finally:
            done.set()
            asker.join()
        self.assertEqual(set(statuses), {200})

    def test_limits_and_lifetimes(self):
        self.start(folders=[self.folder], to=[NETWORK], client_connections=1)
        download = self.begin_large()
        self.assertIn(self.status(b"one"), (503, None))
        self.reload(folders=[self.folder], to=[NETWORK], client_connections=2, ttl="5h")
        downloads = [download, self.begin_large(), self.begin_large()]
        self.assertIn(self.status(b"one"), (503, None))
        self.assertEqual([len(one.read()) for one in downloads], [LARGE] * 3)
        lab.wait_for(lambda: re.search(r'"ttlSeconds": 1[78]\d\d\d', self.space.run(
            lab.DHT, "-o", "json", "get", "--file", self.folder / "one")), "the new lifetime")

    def test_rate_and_zone(self):
        settings = {"folders": [self.folder], "to": [NETWORK]}
        self.start(upload_rate="1K", zone="first", **settings)
        download = self.begin_large()
        self.reload(zone="second", **settings)
        self.assertEqual(len(download.read()), LARGE)  # at the old rate that takes nine hours
        connection = self.connect()
        connection.request("HEAD", path_of(b"one"))
        self.assertEqual(connection.getresponse().getheader("Dht-Zone"), "second")

    def test_neighbours_and_names(self):
        other = self.share("--to", OTHER_NETWORK, "--listen", f"{OTHER_ADDRESS}:81", self.second)
        other.says("sharing 1 file")
        settings = {"to": [NETWORK], "patience": "60s"}
        self.start(neighbours=[NETWORK], **settings)
        for status, named in ((404, 403), (307, 404)):
            self.assertEqual(self.request(path_of(b"three")).status, status)
            connection = self.connect()
            connection.request("GET", path_of(b"none"), headers={"Host": "files.example.org"})
            self.assertEqual(connection.getresponse().status, named)
            self.reload(neighbours=[OTHER_NETWORK], names=["files.example.org"], **settings)

    def test_bad_settings_change_nothing(self):
        self.start(folders=[self.folder], to=[NETWORK])
        taken = self.space.socket(socket.AF_INET, socket.SOCK_STREAM)
        self.addCleanup(taken.close)
        taken.bind((OTHER_ADDRESS, 8480))
        taken.listen()
        for settings, status, say in (
                ({"too": []}, 78, "share.too: unknown"),
                ({"to": [NETWORK, OTHER_NETWORK]}, 1, f"{OTHER_PLACE}: Address already in use"),
                (None, 78, "No such file")):
            self.write([self.second], **settings or {})
            if settings is None:
                self.file.unlink()
            run = self.ask_to_reload()
            self.assertEqual(run.returncode, status, run.stderr)
            self.assertIn("the settings were not applied", run.stderr)
            self.sharer.says(say)
            self.assertEqual([self.status(b"one"), self.status(b"three")], [200, 404])
            self.assertEqual(self.providers(self.folder / "one"), [PLACE])
        self.reload(folders=[self.folder], to=[NETWORK])
        self.sharer.says("nothing has changed")
        self.assertEqual(self.sharer.stop()[0], 0)

    def test_a_reload_that_would_listen_nowhere_fails(self):
        taken = self.space.socket(socket.AF_INET, socket.SOCK_STREAM)
        self.addCleanup(taken.close)
        taken.bind(("127.0.0.1", 8480))
        taken.listen()
        self.start(folders=[self.folder], to=[NETWORK])
        self.write([self.folder])
        self.assertEqual(self.ask_to_reload().returncode, 1)
        self.sharer.says("127.0.0.1:8480: Address already in use")
        self.assertEqual(self.status(b"one"), 200)

    def test_addresses_that_go_during_an_outage_are_withdrawn_after_it(self):
        if not shutil.which("nft"):
            self.skipTest("needs nftables")
        settings = {"folders": [self.folder], "to": [NETWORK]}
        first, second, third = (f"{ADDRESS}:{port}" for port in (81, 82, 83))
        self.start(listen=[first, second], **settings)
        self.wait_providers(self.folder / "one", first, second)
        self.space.run("nft", "add table ip cut; add chain ip cut in { type filter hook input "
                       "priority 0; }; add rule ip cut in udp dport 8470 reject")
        self.reload(listen=[third], **settings)
        self.sharer.says("the files are not announced")
        self.reload(listen=[second], **settings)
        self.space.run("nft", "delete table ip cut")
        self.wait_providers(self.folder / "one", second)

    def test_another_process_gets_no_signal(self):
        older = self.home / "dht-share"
        older.symlink_to(shutil.which("sh"))
        for program in ("sh", older):
            with subprocess.Popen([program, "-c", "read line"], stdin=subprocess.PIPE) as other:
                run = lab.dht("share", "--reload", other.pid)
                other.communicate(b"\n")
            self.assertEqual(other.returncode, 0)
            self.assertIn("is no dht share that can reload", run.stderr)

    def test_a_folder_that_is_no_longer_shared_can_be_unmounted(self):
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", self.second], check=True)
        self.start(folders=[self.second, self.home / "missing"])
        self.reload(folders=[self.folder])
        lab.wait_for(lambda: subprocess.run(["umount", self.second], check=False,
                                            stderr=subprocess.DEVNULL).returncode == 0, "umount")

    def test_without_a_file_a_hangup_ends_it(self):
        sharer = self.share("--to", NETWORK, self.folder)
        sharer.says("sharing 2 files")
        self.assertEqual(sharer.stop(signal.SIGHUP)[0], 0)

    def test_a_terminal_that_has_closed_ends_it(self):
        self.write([self.folder])
        keyboard, terminal = os.openpty()
        with subprocess.Popen([*self.space.starter, lab.DHT, "share", "--config", self.file],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=terminal,
                              env=lab.clean_environment(HOME=str(self.home))) as process:
            os.close(terminal)
            process.stdout.readline()
            os.close(keyboard)
            process.send_signal(signal.SIGHUP)
            try:
                self.assertEqual(process.wait(lab.PATIENCE), 0)
            finally:
                process.kill()


class Check(sharing.ShareTest):
    def test_folders_that_are_missing(self):
        file, missing = self.home / "share.conf", self.home / "missing"
        for folders, status in (([self.folder], 0), ([self.folder, missing], 8)):
            file.write_text(lab.config_text({"share": {"folders": list(map(str, folders))}}))
            run = lab.dht("share", "--check", "--config", file)
            self.assertEqual((run.returncode, bool(run.stderr)), (status, bool(status)))
        self.assertIn(f"dht: {missing}: No such file or directory\ndht: 1 of 2 folders", run.stderr)

    def mount(self, kind, options, folder):
        subprocess.run(["mount", "-t", kind, "-o", options, kind, folder], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", folder], check=True)

    def own_default_file(self):
        """Returns the path of the service's own file. Only this process sees changes of it."""
        default = pathlib.Path(re.search(r"--config (/\S+)", lab.dht("share").stderr)[1])
        base = next(one for one in default.parents if one.exists())
        if base == base.parent:
            self.skipTest("an overlay on / would not be seen")
        self.mount("tmpfs", "mode=755", "/run")
        for name in ("upper", "work"):
            os.mkdir(f"/run/{name}")
        try:
            self.mount("overlay", f"lowerdir={base},upperdir=/run/upper,workdir=/run/work", base)
        except subprocess.CalledProcessError:
            self.skipTest("no overlay can be mounted here")
        shutil.rmtree(default.parent, ignore_errors=True)
        default.parent.mkdir(parents=True, exist_ok=True)
        return default

    def test_what_the_service_s_user_meets(self):
        """A stand-in for systemctl describes the unit."""
        default = self.own_default_file()
        for folder in ("/run/systemd/system", "/run/open", "/run/closed"):
            os.makedirs(folder, exist_ok=True)
        os.chmod("/run/closed", 0o700)
        stand_in = self.home / "systemctl"
        stand_in.write_text("#!/bin/sh\nprintf '%s\\n' User=nobody ProtectHome=yes "
                            f"BindReadOnlyPaths={self.folder}:/run/bound:rbind\n")
        stand_in.chmod(0o755)
        default.write_text(lab.config_text(
            {"share": {"folders": ["/run/open", "/run/bound", "/run/closed", "/home/models"]}}))
        env = {"PATH": f"{self.home}:{os.environ['PATH']}"}
        run = lab.dht("share", "--check", env=env)
        self.assertEqual((run.returncode, [line.split(": ")[1:3] for line in
                                           run.stderr.splitlines()[:-1]]),
                         (8, [["/run/closed", "the service's user nobody may not read it"],
                              ["/home/models", "ProtectHome= hides it from the service"]]))
        default.chmod(0o600)
        run = lab.dht("share", "--check", env=env)
        self.assertEqual(run.returncode, 78)
        self.assertIn(f"{default}: the service's user nobody may not read it", run.stderr)

    def test_a_mount_that_hangs_is_named(self):
        """bindfs stands for NFS. It stops answering when it is stopped."""
        if not shutil.which("bindfs") or not os.path.exists("/dev/fuse"):
            self.skipTest("no bindfs, or no /dev/fuse")
        default = self.own_default_file()
        for folder in ("/run/systemd/system", "/run/nas"):
            os.makedirs(folder)
        stand_in = self.home / "systemctl"
        stand_in.write_text("#!/bin/sh\necho User=nobody\n")
        stand_in.chmod(0o755)
        default.write_text(lab.config_text({"share": {"folders": ["/run/nas/models"]}}))
        server = subprocess.Popen(["bindfs", "-f", self.folder, "/run/nas"])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        lab.wait_for(lambda: os.path.ismount("/run/nas"), "it is mounted")
        lab.suspend(server)
        run = lab.dht("share", "--check", env={"PATH": f"{self.home}:{os.environ['PATH']}"})
        self.assertEqual(run.returncode, 8)
        self.assertIn("/run/nas/models: its mount does not answer", run.stderr)


if __name__ == "__main__":
    lab.main()
