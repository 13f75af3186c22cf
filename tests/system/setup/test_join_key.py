# SPDX-License-Identifier: BSD-2-Clause
"""When dhtctl init makes a share key, and how it gets to other machines with the tokens. The
machines are those of joining.py."""
import grp
import json

import joining
import lab
import own_machine
from joining import NETWORK, WAIT

KEY, DROP_IN = "share.key", "share.conf.d/20-key.conf"


def keys(machine):
    return [line for line in machine.path(KEY).read_text().splitlines() if line[0] != "#"]


class JoinKey(joining.Machines):
    def test_both_tokens_carry_the_key(self):
        first, second, member = map(self.machine, (11, 12, 21))
        init = ("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files")
        said = first.type(*init).stdout
        self.assertIn("Both tokens hold the share key", said)
        self.assertNotIn(keys(first)[0], first.path("cluster.key").read_text())
        second.type("dhtctl", "join", *WAIT, stdin=said.split()[-1])
        made = second.type("dhtctl", "token", "--client")
        self.assertIn("holds the share key: keep it secret", made.stderr)
        self.assertEqual(member.join(made.stdout).stderr, "")

        digest = first.share("one")
        for machine in (second, member):
            self.assertEqual(keys(machine), keys(first))
            found = machine.path(KEY).stat()
            self.assertEqual((found.st_mode & 0o777, found.st_uid, found.st_gid),
                             (0o640, 0, grp.getgrnam("_dht-share").gr_gid))
            self.assertEqual(machine.fetch(digest), "one")
        self.assertEqual(self.plain_status(first, digest), 426)

        for machine, words, token in ((first, init, ""), (first, init[:-2], ""),
                                      (first, (*init, "--encrypt"), ""),
                                      (member, ("dht", "join", *WAIT), made.stdout)):
            before = machine.files()
            self.assertIn("set up already", machine.type(*words, stdin=token).stdout)
            self.assertEqual(machine.files(), before)

    def test_an_init_that_was_killed_after_any_file_still_ends_with_its_key(self):
        init = ("dhtctl", "-o", "json", "init", NETWORK, *WAIT)
        whole = self.machine(11)
        written = [path for path in json.loads(whole.type(*init).stdout)["written"]
                   if whole.path(path).is_file()]
        texts = [whole.path(path).read_text() for path in written]
        whole.end()
        self.assertIn(str(whole.etc / "cluster.key"), written)
        for count in range(1, len(written) + 1):
            machine = self.machine(11)
            for path, text in zip(written[:count], texts):
                machine.put(path, text).chmod(0o600 if path.endswith(".key") else 0o644)
            machine.type(*init)
            self.assertEqual(machine.path(KEY).read_text(), texts[0])
            self.assertEqual(machine.path(KEY).stat().st_mode & 0o777, 0o640)
            self.assertTrue(machine.path(DROP_IN).exists())
            machine.type("systemctl", "is-active", "dht-share")
            machine.end()

    def test_a_restored_cluster_key_brings_no_share_key(self):
        machine = self.machine(11)
        machine.put("cluster.key", 64 * "1" + "\n").chmod(0o600)
        self.assertIn("--encrypt adds one", machine.type("dhtctl", "init", NETWORK, *WAIT).stdout)
        self.assertFalse(machine.path(KEY).exists())

    def test_private_files_are_published_only_while_the_key_is_in_use(self):
        machine = self.machine(11)
        machine.type("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files")
        machine.put("/srv/files/next/env", "password").chmod(0o600)
        publish = ("dht", "publish", "app", "/srv/files/next", "--signing-key", "/run/signing.key")
        machine.type("systemctl", "stop", "dht-share")
        self.refuses(machine, 1, "cannot use one: start or reload dht-share", *publish)
        machine.put(joining.MINE, 'share: { encryption = "accept"; };\n')
        machine.type("systemctl", "restart", "dht-share")
        self.refuses(machine, 1, "uses no share key", *publish)
        machine.put(joining.MINE, 'share: { encryption = "use"; };\n')
        machine.type("systemctl", "reload", "dht-share")
        self.assertIn("published release 1", machine.type(*publish).stderr)

    def test_no_encrypt_takes_no_key_away(self):
        machine, init = self.machine(11), ("dhtctl", "init", NETWORK, *WAIT)
        machine.type(*init)
        self.refuses(machine, 0, "keeps its share key", *init, "--no-encrypt")

    def test_a_fleet_gets_the_key_later(self):
        first, member = self.machine(11), self.machine(21)
        init = ("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files")
        self.refuses(first, 2, "cannot be combined", *init, "--encrypt", "--no-encrypt")
        self.assertNotIn("share key", first.type(*init, "--no-encrypt").stdout)
        self.assertIn("--encrypt adds one", first.type(*init).stdout)
        old = first.type("dhtctl", "token", "--client")
        self.assertNotIn("secret", old.stderr)
        member.join(old.stdout)
        self.assertFalse(first.path(KEY).exists() or member.path(KEY).exists())

        running = first.path("/run/dht-share.pid").read_text()
        self.assertIn("until they join again", first.type(*init, "--encrypt").stderr)
        self.assertEqual(first.path("/run/dht-share.pid").read_text(), running)
        self.refuses(member, 78, "requires a share key: join again", "dht", "join",
                     stdin=old.stdout)
        member.join(first.type("dhtctl", "token", "--client").stdout)
        self.assertEqual(member.fetch(first.share("one")), "one")
        self.assertIn("keeps its own", member.join(old.stdout).stderr)
        self.assertEqual(member.fetch(first.share("two")), "two")

        stale, for_server = (first.type("dhtctl", "token", *more).stdout
                             for more in (["--client"], []))
        first.path(KEY).write_text(first.type("dhtctl", "keygen").stdout)
        first.type("systemctl", "reload", "dht-share")
        fresh = self.machine(22)
        for machine, program, token in ((member, "dht", stale), (fresh, "dht", stale),
                                        (fresh, "dhtctl", for_server)):
            self.refuses(machine, 78, "it has another share key", program, "join", stdin=token)
        new = first.type("dhtctl", "token", "--client").stdout
        self.assertEqual(member.join(new, "--force").stderr, "")
        self.refuses(member, 78, "it has another share key", "dht", "join", "--force", stdin=stale)
        self.assertEqual(member.fetch(first.share("three")), "three")

    def test_one_server_with_an_old_key_is_no_hindrance(self):
        first, second, member = map(self.machine, (11, 12, 21))
        first.type("dhtctl", "init", NETWORK, *WAIT, "--share", "/srv/files")
        second.type("dhtctl", "join", *WAIT, "--share", "/srv/files",
                    stdin=first.type("dhtctl", "token").stdout)
        first.path(KEY).write_text(first.type("dhtctl", "keygen").stdout)
        first.type("systemctl", "reload", "dht-share")
        self.assertIn("cannot fetch from 192.0.2.12: it has another share key",
                      member.join(first.type("dhtctl", "token", "--client").stdout).stderr)

    def test_the_token_follows_a_change_of_the_key(self):
        cluster, (early, late) = self.cluster(1), map(self.machine, (21, 22))
        old, new = 64 * "1", 64 * "2"
        tokens = [self.keyed_token(cluster, *some) for some in ([old], [new, old], [new])]
        early.join(tokens[0])
        late.join(tokens[1])
        self.assertEqual(keys(late), [new, old])
        for token in tokens:
            self.assertIn("set up already", late.join(token).stdout)
        self.assertIn("a key that the token lacks", late.join(tokens[2]).stderr)
        late.join(tokens[2], "--force")
        self.assertEqual(keys(late), [new])
        self.refuses(early, 78, "another share key.*--force", "dht", "join", stdin=tokens[2])
        self.assertIn("share.key.old", early.join(tokens[2], "--force").stdout)
        self.assertEqual(keys(early), [new])
        self.assertEqual(early.path("share.key.old").stat().st_mode & 0o007, 0)

    def test_a_failure_leaves_no_key(self):
        cluster, machine = self.cluster(1), self.machine(21)
        machine.put("/run/dht-share.broken", "")
        self.refuses(machine, 1, "rolled back", "dht", "join", stdin=self.keyed_token(cluster))
        self.refuses(machine, 1, "rolled back", "dhtctl", "init", NETWORK, *WAIT)

    def test_what_was_set_by_hand_is_respected(self):
        cluster, machine = self.cluster(1), self.machine(21)
        mine = machine.put("mine.key", 64 * "1" + "\n")
        mine.chmod(0o600)
        machine.put("share.conf", f'share: {{ key_file = "{machine.etc}/mine.key"; '
                                  'encryption = "use"; };\n')
        said = machine.join(self.keyed_token(cluster, 64 * "1"), "-o", "json").stdout
        self.assertIn("without the key still get files", json.loads(said)["warnings"][0])
        self.assertFalse(machine.path(KEY).exists() or machine.path(DROP_IN).exists())
        self.refuses(machine, 78, "mine.key has another share key", "dht", "join",
                     stdin=self.keyed_token(cluster, 64 * "2"))

    def test_a_key_that_the_service_cannot_read_is_named(self):
        machine = self.machine(11)
        machine.put(KEY, 64 * "1" + "\n").chmod(0o600)
        self.assertIn("share.key: the service's user _dht-share may not read it",
                      machine.type("dhtctl", "init", NETWORK, *WAIT, "--no-encrypt").stderr)
        machine.type("dhtctl", "init", NETWORK, *WAIT, "--encrypt")
        self.assertEqual(keys(machine), [64 * "1"])
        self.assertEqual(machine.path(KEY).stat().st_mode & 0o777, 0o640)

    def test_no_token_is_made_without_a_key_that_is_set(self):
        cluster = self.cluster(1)
        (self.etc / "share.conf").write_text(f'share: {{ key_file = "{self.etc}/gone"; }};\n')
        done = self.ctl("token", "--client", server=cluster.servers[0])
        self.assertEqual((done.returncode, done.stdout), (78, ""))
        self.assertIn("there is no key in", done.stderr)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
