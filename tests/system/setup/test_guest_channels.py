# SPDX-License-Identifier: BSD-2-Clause
"""Guests publish and follow channels, and learn nothing of their private files.

DHT_RELEASED: a folder with the programs of an earlier version, for a fleet with both."""
import hashlib
import stat

import lab
import own_machine
from guests import CURE, LARGE, TOP, WAIT, File, PrivateTest
from joining import as_user


class Channels(PrivateTest):
    def publish(self, giver, *more, status=0):
        return giver.type("dht", "publish", "app", f"{TOP}/app", "--signing-key",
                          "/run/out/signing.key", *more, status=status)

    def follow(self, machine, channel, *more, user="root"):
        machine.type("install", "-d", "-o", user, f"{TOP}/copy")
        return self.start(machine, *as_user(user), "dht", "follow", channel, f"{TOP}/copy", *more)

    def shown(self, machine, user, channel, words):
        """What dht progress shows, once it has these words."""
        def look():
            text = machine.type(*as_user(user), "dht", "-o", "json", "progress", channel, "--once",
                                status=None).stdout
            return words in text and text
        return lab.wait_for(look, f"dht progress shows {words}")

    def assert_verdict(self, giver, words):
        """A follower gives no reason in the moment in which it tries again."""
        def verdict():
            done = self.publish(giver, "--wait", "2s", status=None)
            self.assertNotEqual(done.returncode, 0)
            said = " ".join(done.stderr.split())
            return words in said and said
        self.assertNotIn("firewall", lab.wait_for(verdict, f"the verdict says {words}"))

    def test_the_verdict_says_how_a_guests_follower_gets_access(self):
        giver, own = self.machines(2)
        file = File(giver, "app/.env", 0o600)
        channel = self.publish(giver).stdout.strip()
        own.type("chown", "eve", TOP)
        self.follow(own, channel, user="eve")
        self.assert_verdict(giver, CURE)
        fetch = self.start(own, *as_user("bob"), "dht", "fetch", file.hash, "-o", "/run/out", *WAIT)
        self.assertRegex(next(line for line in fetch.stderr if "private" in line),
                         f"waiting, because .* 403: the file is private: {CURE}")

    def test_a_guest_publishes_what_only_it_may_read(self):
        giver, own = self.machines(2)
        file = File(giver, "app/.env", 0o600)
        giver.type("chown", "-R", "eve", TOP)
        publish = (*as_user("eve"), "sh", "-c", 'umask 027; exec "$@"', "-", "dht", "publish",
                   "app", f"{TOP}/app", "--signing-key", "/run/out/signing.key")
        self.follow(own, giver.type(*publish).stdout.strip())
        giver.type(*publish, *WAIT)
        self.assertEqual(own.type("sha256sum", f"{TOP}/copy/current/.env").stdout[:64], file.hash)

    def test_a_guest_publishes_a_private_list(self):
        giver, own = self.machines(2)
        file = File(giver, "app/.env", 0o600)
        listed = giver.type("dht", "index", f"{TOP}/app").stdout.strip()[-64:]
        publish = (*as_user("eve"), "dht", "publish", "app", "--list", listed, "--signing-key",
                   "/run/out/signing.key")
        self.offered(giver, file)
        done = giver.type(*publish)
        self.follow(own, done.stdout.strip())
        giver.type(*publish, *WAIT)
        self.assertEqual(own.type("sha256sum", f"{TOP}/copy/current/.env").stdout[:64], file.hash)

    def test_a_guest_publishes_no_private_list_that_calls_a_private_file_public(self):
        giver, _ = self.machines(2)
        public, secret = File(giver, "app/page"), File(giver, "app/.env", 0o600)
        self.offered(giver, public, secret)
        for named, status in ([public], 0), ([public, secret], 1), ([], 1):
            listed = File(giver, "list", 0o600)  # without names, it is no list
            listed.data = "".join(f"{f.hash}  {f.name}\n" for f in named).encode() or listed.data
            listed.hash = hashlib.sha256(listed.data).hexdigest()
            listed.path.write_bytes(listed.data)
            self.offered(giver, listed)
            said = giver.type(*as_user("eve"), "dht", "publish", "app", "--list", listed.hash,
                              "--signing-key", "/run/out/signing.key", status=status).stderr
            self.assertEqual("no machine confirms" in said, status == 1, said)

    def test_a_fleet_that_only_accepts_a_key_keeps_the_files_of_a_list_private(self):
        giver, own = self.machines(2, settings='encryption = "accept";')
        files = {"secret": File(giver, "secret", 0o600), "public": File(giver, "public")}
        self.offered(giver, *files.values())
        own.put("/run/list", "".join(f"{file.hash}  {name}\n" for name, file in files.items()))
        own.type("dht", "fetch", "--list", "/run/list", "-o", "/run/out/got")
        self.assertEqual([own.path(f"/run/out/got/{name}").stat().st_mode & stat.S_IROTH
                          for name in files], [0, stat.S_IROTH])

    def test_a_fleet_that_switches_to_a_key(self):
        giver, own = self.machines(2, settings='encryption = "accept";')
        secret, public = File(giver, "app/.env", 0o600), File(giver, "app/public")
        self.offered(giver, secret, public)

        def plain():
            return [self.status(own, "root", giver.address, file, is_plain=True)
                    for file in (secret, public)]

        self.assertEqual(plain(), [200, 200])
        self.configure(giver, 'encryption = "use";')
        self.assertEqual(plain(), [403, 200])
        channel = self.publish(giver).stdout.strip()
        self.follow(own, channel)
        self.assert_verdict(giver, "does not use the share key yet")
        self.configure(own, 'encryption = "use";')
        relayed = f"/v2/a/blobs/sha256:{secret.hash}?ns=a.example"
        self.assertFalse(secret.is_in(self.ask(giver, "root", own.address, relayed, is_plain=True)))
        self.publish(giver, *WAIT)

    def readers_of_output(self, has_key, hook="echo pass: HUSH; exit 3", words="with status 3"):
        giver, own = self.machines(2, has_key)
        File(giver, "app/HUSH")
        channel = self.publish(giver).stdout.strip()
        self.follow(own, channel, "--run", hook)
        readers = set()
        for place, machine in ("far", giver), ("near", own):
            for user in "root", "ann", "eve":
                text = self.shown(machine, user, channel, words)
                self.assertNotEqual("HUSH" in text, "output is in the follower's log" in text)
                readers |= {f"{place} {user}"} if "HUSH" in text else set()
        return readers

    def test_a_commands_output_is_private(self):
        self.assertEqual(self.readers_of_output(True),
                         {"far root", "far ann", "near root", "near ann"})

    def test_the_name_of_a_file_that_a_command_has_changed_is_private(self):
        self.assertEqual(self.readers_of_output(True, 'rm "$DHT_RELEASE/HUSH"', "or deleted a"),
                         {"far root", "far ann", "near root", "near ann"})

    def test_without_a_key_a_commands_output_stays_on_its_machine(self):
        self.assertEqual(self.readers_of_output(False), {"near root", "near ann"})

    def upgrade(self, has_key):
        """Each of the two ends is once the first to be upgraded."""
        released = lab.released()
        giver, own = self.machines(2, has_key)
        paths = {machine: machine.variables["PATH"] for machine in (giver, own)}
        for machine in paths:  # where the packages have their settings
            machine.type("sh", "-ec", 'mkdir -p /etc/dht; mount --bind "$ETC" /etc/dht')
        follower = None
        for old in {giver, own}, {giver}, {own}, set():
            if follower:
                own.type("sh", "-c", 'kill "$(cat /run/follower.pid)"')
                follower.wait(lab.PATIENCE)
            for machine, path in paths.items():
                machine.variables["PATH"] = f"{released}:{path}" if machine in old else path
                machine.type("systemctl", "restart", "dht-share")
            files = [File(giver, "app/large", size=LARGE),
                     File(giver, "app/.env", 0o600 if has_key else 0o644)]
            channel = self.publish(giver).stdout.strip()
            follower = self.start(own, "sh", "-c", 'echo $$ >/run/follower.pid; exec "$@"', "-",
                                  "dht", "follow", channel, f"{TOP}/copy")
            self.publish(giver, *WAIT)
            for file in files:
                name = file.name.replace("app", f"{TOP}/copy/current")
                self.assertEqual(own.type("sha256sum", name).stdout[:64], file.hash)
            public = File(giver, "public", size=LARGE)
            own.type(*as_user("eve"), "dht", "fetch", public.hash, "-o", "/run/out/got", *WAIT)
        return files[1]

    def test_an_upgrade_with_a_key(self):
        self.fetch("eve", self.upgrade(has_key=True).hash, status=6)

    def test_an_upgrade_without_a_key(self):
        self.upgrade(has_key=False)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
