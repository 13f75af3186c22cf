# SPDX-License-Identifier: BSD-2-Clause
"""A machine with a share key works in the clear only if it is told to, and its other users get only
what they should. The machines are those of joining.py."""
import functools
import hashlib
import http.server
import json
import re
import threading

import lab
import own_machine
from joining import DROP_IN, KEY, MINE, USERS, Fleet, as_user

# Listens at the sockets of dht share for the given folders, and prints what it is sent.
IMPOSTOR = """
import os, select, socket, sys
names = ["0/0"] + [f"{st.st_dev:x}/{st.st_ino:x}" for st in map(os.stat, sys.argv[1:])]
ears = [socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) for _ in names]
for ear, name in zip(ears, names):
    ear.bind("\\0dht-share/1/" + name)
os.seteuid(%d)
for ear in ears:
    ear.listen()
print("ready", flush=True)
while True:
    with select.select(ears, [], [])[0][0].accept()[0] as one:
        print(len(one.recv(8192)), flush=True)
"""
# Offers a partial file as dht fetch does, and prints whether dht share has taken it.
HELLO = """
import os, socket, sys
top, name = os.stat("/srv/files"), sys.argv[1]
os.seteuid(int(sys.argv[2]))
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as one:
    one.connect(f"\\0dht-share/1/{top.st_dev:x}/{top.st_ino:x}")
    one.send(bytes.fromhex(name[:64]) + name.encode().ljust(4096, b"\\0"))
    print(bool(one.recv(8192)))
"""


class NeverInTheClear(Fleet):
    def test_each_dht_share_takes_the_machines_key(self):
        own = self.pair()
        own.put("/run/other.conf", "")
        self.by_hand()
        self.assertEqual(self.plain_status(own, self.near), 426)
        own.path(DROP_IN).unlink()
        for words in ((), ("--config", "/run/other.conf"), ("--config", own.etc / "share.conf")):
            self.by_hand(*words)
            self.assertEqual(self.plain_status(own, self.near), 426)
            self.fetch("eve")
        own.type("systemctl", "reload", "dht-share")
        self.assertEqual(self.plain_status(own, self.near), 426)

        own.path(KEY).rename(own.path("elsewhere.key"))
        own.put(MINE, 'share: { key_file = "../elsewhere.key"; };\n')
        self.by_hand()
        self.assertEqual(self.plain_status(own, self.near), 426)

    def test_plain_http_has_to_be_asked_for(self):
        own = self.pair()
        own.type("systemctl", "stop", "dht-share")
        said = own.type(*as_user("eve"), "dht", "share", "/srv/files", status=78).stderr
        self.assertRegex(said, "(?s)group _dht-share may read it.*--encryption accept")
        for user in ("eve", "root"):
            self.by_hand("--encryption", "accept", user=user)
            self.assertEqual(self.plain_status(own, self.near), 200)
        own.put(MINE, 'share: { encryption = "accept"; };\n')
        self.by_hand()
        self.assertEqual(self.plain_status(own, self.near), 200)
        own.put("share.conf.d/60-broken.conf", "share: {")
        self.by_hand()
        self.assertEqual(self.plain_status(own, self.near), 426)
        self.assertEqual(self.curl("eve", f"http://127.0.0.1:8480/sha256/{self.near}"), 403)

    def test_a_key_that_cannot_be_used_stops_the_service(self):
        own = self.pair()
        own.type("systemctl", "stop", "dht-share")
        own.path(DROP_IN).unlink()
        for damage in (f": >{KEY}", f"ln -sf gone {KEY}"):
            own.type("sh", "-ec", f"cd {own.etc}; {damage}")
            own.type("dht", "share", "--config", own.etc / "share.conf", status=78)

    def test_a_fetch_that_does_not_know_the_settings_asks_nobody(self):
        own = self.pair()
        self.configure(self.giver, 'encryption = "use";')
        own.type("systemctl", "stop", "dht-share")
        own.put(MINE, 'share: { encryption = "accept"; };\n')
        self.fetch("eve")
        own.put("share.conf.d/60-later.conf", 'share: { encryption = "auto"; };\n')
        for damage in ("chmod 600 60-later.conf", "chmod 700 .", "chmod 755 .; rm *",
                       "echo 'share: {' >broken.conf"):
            own.type("sh", "-ec", f"cd {own.etc}/share.conf.d; {damage}")
            self.assertIn("has a share key", self.fetch("eve", status=6), damage)
        own.path(KEY).unlink()
        self.fetch("eve")

    def test_the_service_leaves_word_of_a_key_that_is_elsewhere(self):
        own = self.pair()
        self.configure(self.giver, 'encryption = "use";')
        own.path(KEY).rename(own.path("elsewhere.key"))
        own.path(DROP_IN).unlink()
        own.type("install", "-d", "-m", "711", "/var/lib/dht-share")
        for mode, status in ("require", 6), ("accept", 0):
            own.put(MINE, f'share: {{ key_file = "../elsewhere.key"; encryption = "{mode}"; }};\n')
            own.path(MINE).chmod(0o600)
            own.type("STATE_DIRECTORY=/var/lib/dht-share", "systemctl", "restart", "dht-share")
            own.type("systemctl", "stop", "dht-share")
            self.fetch("eve", status=status)
            if status:
                own.type(*as_user("eve"), "dht", "share", "/srv/files", status=78)
                self.by_hand("--encryption", "accept", user="eve")
        own.type("chgrp", "_dht-share", own.etc / "elsewhere.key")
        own.type("cp", "-p", own.etc / "elsewhere.key", "/run/key")
        self.assertIn("use sudo", own.type(*as_user("eve"), "dht", "fetch", self.far, "--key-file",
                                           "/run/key", status=78).stderr)

    def test_a_reload_does_not_take_a_lost_key_for_a_wish(self):
        own = self.pair()
        own.path(DROP_IN).unlink()
        own.path(KEY).chmod(0o644)
        self.assertNotIn("dhtd", own.type("dht", "share", "/srv/files", status=78).stderr)
        own.path(KEY).unlink()
        own.type("systemctl", "reload", "dht-share", status=78)
        self.assertEqual(self.plain_status(own, self.near), 426)
        self.configure(own, 'encryption = "accept";')
        self.assertEqual(self.plain_status(own, self.near), 200)

    def test_an_open_key_is_refused_in_a_units_sandbox(self):
        own = self.pair()
        own.path(KEY).chmod(0o644)
        check = ("dht", "share", "--config", own.etc / "share.conf", "--check")
        read_only = ("unshare", "-m", "sh", "-ec", 'mount -o bind,ro "$0" "$0"; exec "$@"', own.etc)
        own.type("chgrp", "root", own.etc / KEY)
        self.assertIn("others must not be able to read",
                      own.type("INVOCATION_ID=1", *read_only, *check, status=78).stderr)
        self.assertIn("everybody who can read this mount",
                      own.type(*read_only, "dht", "fetch", self.far, "-o", "/run/got", "--key-file",
                               own.etc / KEY).stderr)
        own.type("sh", "-ec", re.search("chgrp .*", own.type(*check, status=78).stderr)[0])
        own.type(*check)


class OtherUsers(Fleet):
    def served(self, digest, ip="127.0.0.1"):
        return {user for user in ("root", *USERS)
                if self.curl(user, f"http://{ip}:8480/sha256/{digest}") == 200}

    def test_share_users_names_who_gets_passes_and_files(self):
        own = self.pair()
        self.configure(own, "")
        self.assertEqual(self.served(self.far), {"root", *USERS})
        self.fetch("eve")
        self.configure(own, 'users = ( "ann", "@crew", "@no-such-group" );')
        self.assertIn("there is no group @no-such-group",
                      own.type("dht", "share", "--check").stderr)
        self.assertIn("share.users", self.fetch("eve", self.near, status=6))
        own.path("/srv/files/new").chmod(0o600)
        for digest in (self.near, self.far):
            self.assertEqual(self.served(digest), {"root", "ann", "bob"})
            self.assertIn("share.users", self.fetch("eve", digest, status=6))
            self.fetch("ann", digest)
            self.fetch("bob", digest)
        for path in (f"v2/a/blobs/sha256:{self.near}", f"v1/pieces/{self.near}"):
            self.assertEqual(self.curl("eve", f"http://127.0.0.1:8480/{path}"), 403)
        self.assertEqual(self.curl("eve", "http://127.0.0.1:8480/v1/withdraw", "-d", "{}"), 403)
        self.assertIn("not in share.users", own.path("/run/dht-share.log").read_text())
        self.assertEqual(self.giver.fetch(self.near), "near")

        self.configure(own, f'users = ( "{USERS["eve"]}" );')
        self.assertEqual(self.served(self.near), {"root", "eve"})
        self.by_hand()
        self.assertEqual(self.served(self.near), {"root", "eve"})
        own.put(MINE, 'share: { users = ( "" ); };\n')
        self.assertIn("is not a user", own.type("dht", "share", "--check", status=78).stderr)

    def test_share_users_holds_at_all_addresses_without_a_key(self):
        own = self.pair(has_key=False)
        for listen in ("", 'listen = ( "0.0.0.0:8480" );'):
            own.put(MINE, f'share: {{ users = ( "ann" ); {listen} }};\n')
            own.type("systemctl", "restart", "dht-share")
            own.type("dht", "want", self.near, "--wait", f"{lab.PATIENCE}s")
            for ip in ("127.0.0.1", own.address):
                self.assertEqual(self.served(self.near, ip), {"root", "ann"})
            self.assertEqual(self.plain_status(own, self.near), 200)

    def test_a_second_user_cannot_take_the_machine_out_of_a_channel(self):
        own = self.pair(has_key=False)
        self.configure(own, 'users = ( "ann", "eve" );')
        channel = self.giver.type("dht", "publish", "files", "/srv/files").stdout.strip()
        for user in ("ann", "eve"):
            follower = self.start(own, *as_user(user), "dht", "follow", channel, f"/run/out/{user}")
            self.assertIn("release 1", follower.stdout.readline())
        remove = (*as_user("eve"), "dht", "follow", channel, "--remove")
        own.type(*remove, status=4)
        self.assertIn("is not free", own.type(*remove, "/run/out/ann", status=4).stderr)
        own.type(*as_user("ann"), "dht", "follow", channel, "--remove")

    def test_the_channel_of_another_user_decides_no_short_name_and_no_list(self):
        own = self.pair(has_key=False)
        publish = ("dht", "publish", "files", "--first", "--signing-key")
        listed = self.giver.type("dht", "index", "/srv/files").stdout.strip()[-64:]
        own.type("dht", "want", listed, "--wait", f"{lab.PATIENCE}s")
        own.type(*as_user("eve"), *publish, "/run/out/eve.key", "--list", listed)
        fetch = ("dht", "fetch", "--list", listed[:12], "-o", "/run/out/got")
        own.type(*fetch, status=2)
        own.type(*as_user("eve"), *fetch)
        own.type(*as_user("eve"), "dht", "publish", listed[:12], "--signing-key",
                 "/run/out/eve.key", "--list", listed)
        own.type("dht", "progress", listed[:12], "--once", status=2)
        releases = (*as_user("ann"), "dht", "-o", "json", "releases", "files")
        self.assertNotIn("check the key", own.type(*releases).stderr)  # there is no other key
        channel = own.type(*publish, "/run/root.key", "/srv/files").stdout.strip()
        run = own.type(*releases)
        self.assertIn(channel, run.stdout)
        self.assertNotIn("check the key", run.stderr)
        self.configure(own, 'users = ( "bob" );')
        self.assertNotIn(channel, own.type(*releases, status=2).stderr)

    def test_nobody_is_told_anything_at_a_false_socket(self):
        own = self.pair(has_key=False)
        own.type("systemctl", "stop", "dht-share")
        large = self.giver.share("x" * (4 << 20))
        impostor = self.start(own, "python3", "-c", IMPOSTOR % USERS["eve"], "/", "/srv",
                              "/srv/files")
        self.assertEqual(impostor.stdout.readline(), "ready\n")
        own.type("dht", "fetch", large, "-o", "/srv/files/got", "--wait", f"{lab.PATIENCE}s")
        self.assertIn("is not shared", own.type("dht", "index", "/srv/files").stderr)
        own.type("chown", "eve", "/srv/files")
        self.assertNotIn("is not shared", own.type("dht", "index", "/srv/files").stderr)
        own.end()
        self.assertEqual(set(impostor.stdout.read().split()), {"0"})

    def test_only_its_owner_offers_a_partial_file(self):
        own = self.pair(has_key=False)
        name = f"{self.far}.part"
        own.put(f"/srv/files/{name}", "f")
        own.type("chown", "ann", f"/srv/files/{name}")
        self.assertEqual([own.type("python3", "-c", HELLO, name, USERS[user]).stdout
                          for user in ("eve", "ann")], ["False\n", "True\n"])

    def test_who_speaks_for_the_machine(self):
        own, missing = self.pair(has_key=False), 64 * "a"
        url = f"http://127.0.0.1:8480/v1/progress/{missing}"

        def reporters():
            return {user for user in ("root", *USERS)
                    if self.curl(user, url, "-d", '{"state": "failed"}') == 200}

        self.assertEqual(self.curl("eve", url, "-d", '{"state": "complete"}'), 403)
        self.assertEqual(json.loads(own.type("curl", "-s", url).stdout)["state"], "none")
        # Her fetch shows up like that of a machine without the service.
        self.fetch("eve", missing, status=5)
        row, = json.loads(own.type("dht", "progress", missing, "-o", "json",
                                   status=None).stdout)["machines"]
        self.assertEqual((row["state"], row.get("port")), ("failed", None))
        own.type("chown", "ann:crew", "/srv/files")
        self.assertEqual(reporters(), {"root", "ann"})
        own.path("/srv/files").chmod(0o775)
        self.assertEqual(reporters(), {"root", "ann", "bob"})
        self.configure(own, 'users = ( "eve" );')
        self.assertEqual(reporters(), {"root", "eve"})


class UserDatabase(Fleet):
    def admitted(self):
        url = f"http://127.0.0.1:8480/sha256/{self.near}"
        return {user for user in USERS if self.curl(user, url) == 200}

    def test_an_unknown_entry_admits_nobody_until_it_is_known(self):
        self.configure(self.pair(), 'users = ( "@late", "nobody-yet" );')
        self.assertEqual(self.admitted(), set())
        own_machine.run("groupadd", "--users", "ann", "late")
        self.assertEqual(self.admitted(), {"ann"})

    def test_long_entries_and_many_groups(self):
        own = self.pair()
        passwd = own.path("/etc/passwd")
        passwd.write_text(f"long:x:61100:61100:{'x' * 50000}:/:/bin/false\n" + passwd.read_text())
        members = ",".join(f"student{n}" for n in range(5000))
        with open(own.path("/etc/group"), "a") as file:
            file.writelines(f"course{n}:x:{70000 + n}:ann\n" for n in range(2000))
            file.write(f"students:x:61200:{members},ann\n")
        self.configure(own, 'users = ( "@students", "bob" );')
        self.assertEqual(self.admitted(), {"ann", "bob"})


class Origin(Fleet):
    """dht fetch --from, while the servers demand a key that only dht share may read."""

    def test_a_fetch_that_cannot_announce_warns_and_downloads(self):
        key = f"fleet {64 * '5'}\n"
        (self.folder / "keys").touch(0o600)
        (self.folder / "keys").write_text(key)
        self.cluster(1, clients={"require_auth": True, "keys_file": str(self.folder / "keys")})
        self.own = own = self.machine(22)
        own.put("client.key", key).chmod(0o600)
        own.put("client.ini", "[default]\nserver = 192.0.2.1\nkey = client.key\n")
        own.type("install", "-d", "-m", "777", "/srv/files")
        self.by_hand()
        (self.folder / "model").write_bytes(lab.rng().randbytes(4 << 20))
        origin = http.server.ThreadingHTTPServer(("192.0.2.2", 0), functools.partial(
            http.server.SimpleHTTPRequestHandler, directory=self.folder))
        threading.Thread(target=origin.serve_forever, daemon=True).start()
        self.addCleanup(origin.server_close)
        self.addCleanup(origin.shutdown)

        def fetch(user, *options):
            data = (self.folder / "model").read_bytes()[1:]  # a file that nobody has yet
            (self.folder / "model").write_bytes(data)
            said = own.type(*as_user(user), "dht", *options, "fetch",
                            hashlib.sha256(data).hexdigest(), "-o", f"/srv/files/{len(data)}",
                            "--from", f"http://192.0.2.2:{origin.server_port}/model").stderr
            self.assertTrue(own.path(f"/srv/files/{len(data)}").read_bytes() == data)
            return re.findall("cannot announce this download, .* too: (.*)", said)

        self.assertEqual(fetch("root"), [])
        for options in (), ("-o", "json"):
            reason, = fetch("eve", *options)
            self.assertRegex(reason, f"key.*; this user may not read the key {own.etc}/client.key$")
        reason, = fetch("eve", "-S", "192.0.2.3", "--tries", "1")
        self.assertRegex(reason, f"; this user may not read the key {own.etc}/client.key$")
        own.put("client.ini", "[default]\nserver = 192.0.2.1\n")
        reason, = fetch("root")
        self.assertIn("key", reason)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
