# SPDX-License-Identifier: BSD-2-Clause
"""dht publish does not give secrets away."""
import hashlib
import itertools
import stat
import subprocess

import lab
import webserver
from channels import ChannelsTest, Node, contents, write


class SecretsTest(ChannelsTest):
    def index(self):
        """Returns the hash of the list that dht index makes of the origin's folder."""
        return lab.dht("index", self.origin.source).stdout.split()[0]


class PrivateFiles(SecretsTest):
    FILES = {"page": b"1", "sub/env": b"password"}

    def refused(self, *arguments):
        notes = self.ends(self.origin.sign(*arguments), 1)
        self.assertRegex(notes, "(?s)uses no share key.*add a key.*--exclude.*no secret.*chmod")
        return notes

    def test_without_a_key_they_are_refused_and_named(self):
        source = self.origin.source
        self.origin.publish(files={"page": b"0"})
        write(source, self.FILES)
        for path, mode in ((source / "sub/env", 0o600), (source / "sub/env", 0o640),
                           (source / "sub", 0o750), (source / "sub", 0o744), (source, 0o700),
                           (self.origin.shared, 0o750)):
            with self.subTest(path=path, mode=oct(mode)):
                before = path.stat().st_mode
                path.chmod(mode)
                notes = self.refused(source)
                path.chmod(before)
                self.assertRegex(notes, f"{path} (itself )?is private")
                self.assertEqual("mktemp -d" in notes, source.is_relative_to(path))
                self.assertFalse((source / ".dht-published").exists())
        (source / "sub").chmod(0o711)
        self.origin.home.chmod(0o700)  # it is above the shared folder
        self.assertEqual(self.origin.publish(source)["sequence"], 2)

    def test_what_is_excluded_does_not_count(self):
        nodes = self.followers(1)
        write(self.origin.source, self.FILES)
        (self.origin.source / "sub/env").chmod(0o600)
        self.assertEqual(self.origin.publish(self.origin.source, status=1)["error"]["code"],
                         "secret")
        self.origin.publish(self.origin.source, "--exclude", "env", *self.WAIT)
        self.have(nodes, {"page": b"1", "sub": None})

    def test_a_list_is_refused_too(self):
        write(self.origin.source, self.FILES)
        (self.origin.source / "sub/env").chmod(0o600)
        listed = self.index()
        self.assertIn("sub/env is private", self.refused("--list", listed))
        self.assertNotIn("new list", self.refused(self.origin.source))
        (self.origin.source / "sub/env").chmod(0o644)
        self.assertIn("make a new list", self.refused("--list", listed))
        self.origin.publish("--list", self.index())

    def test_so_is_a_link_into_a_private_folder(self):
        closed = self.origin.shared / "closed"
        write(closed, self.FILES)
        closed.chmod(0o700)
        write(self.origin.source, {"link": str(closed / "sub/env")})
        self.assertIn(f"{closed} is private", self.refused(self.origin.source, "--follow"))

    def test_with_a_key_they_are_published_and_named(self):
        self.use_share_key()
        nodes, source = self.followers(1), self.origin.source
        write(source, self.FILES)
        (source / "sub/env").chmod(0o600)
        notes = self.ends(self.origin.sign(source, *self.WAIT))
        self.assertRegex(notes, "(?s)sub/env is private.*cannot open the private parts")
        self.have(nodes, self.FILES)
        self.assertEqual([(nodes[0].current / name).stat().st_mode & 0o777 for name in self.FILES],
                         [0o644, 0o600])
        source.chmod(0o750)
        self.assertIn("cannot open any file", self.ends(self.origin.sign(source)))

    def test_with_a_key_a_closed_folder_above_is_refused_and_each_way_out_works(self):
        self.use_share_key()
        (node,), team = self.followers(1), self.origin.shared / "team"
        source, sequences = team / "deep/app", itertools.count(1)

        def follower_opens_it(folder):
            self.assertEqual(self.origin.publish(folder, *self.WAIT)["sequence"], next(sequences))
            return bool(node.current.stat().st_mode & stat.S_IXOTH)

        for closed in self.origin.shared, team, team / "deep":
            write(source, {**self.FILES, "name": closed.name.encode()})
            closed.chmod(0o750)
            error = self.origin.publish(source, status=1)["error"]
            self.assertEqual(error["code"], "secret")
            self.assertIn(f"closed folder {closed} keeps", error["message"])
            self.assertFalse((source / ".dht-published").exists())
            self.assertRegex(error["hint"], "move them into an open folder;")
            subprocess.run(error["hint"].rpartition(": ")[2].split(), check=True)
            self.assertFalse(follower_opens_it(source))
            source.chmod(0o755)
            closed.chmod(0o751)
            self.assertTrue(follower_opens_it(source))
        team.chmod(0o700)
        (source / "page").write_text("2")
        self.assertTrue(follower_opens_it(source.rename(self.origin.source)))

    def test_with_a_key_a_link_into_a_closed_folder_must_be_private_itself(self):
        self.use_share_key()
        closed, source = self.origin.shared / "closed", self.origin.source
        write(closed, self.FILES)
        closed.chmod(0o700)
        write(source, {"page": b"2", "in/deep/link": str(closed / "sub/env")})
        self.assertIn(f"closed folder {closed} keeps",
                      self.ends(self.origin.sign(source, "--follow"), 1))
        for path in closed / "sub/env", source / "in", source:
            before = path.stat().st_mode
            path.chmod(before & ~stat.S_IRWXO)
            self.origin.publish(source, "--follow")
            path.chmod(before)

    def test_with_a_key_so_must_a_link_from_a_folder_that_is_not_shared(self):
        self.use_share_key()
        closed, source = self.origin.shared / "closed", self.folder / "unshared"
        write(closed, self.FILES)
        closed.chmod(0o700)
        write(source, {"link": str(closed / "sub/env")})
        words = source, "--follow", "--save", self.origin.shared / "list"
        (node,) = self.followers(1)
        self.assertIn(f"closed folder {closed} keeps", self.ends(self.origin.sign(*words), 1))
        source.chmod(0o700)
        self.origin.publish(*words, *self.WAIT)
        self.assertFalse(node.current.stat().st_mode & stat.S_IXOTH)

    def await_offers(self, *texts):
        """Returns the hash of the first, once all are announced."""
        hashes = [hashlib.sha256(text).hexdigest() for text in texts if text]
        self.ends(self.start("want", *hashes, *self.WAIT))
        return hashes[0]

    def test_with_a_key_a_list_of_sha256sum_needs_public_files(self):
        self.use_share_key()
        self.test_a_list_of_sha256sum_needs_public_files()

    def test_a_list_of_sha256sum_needs_public_files(self):
        nodes, source = self.followers(1), self.origin.source
        public = {**{f"many/{n}": str(n).encode() for n in range(520)}, "none": b""}

        def share_list(name, files):
            (source / name).write_text("".join(
                f"{hashlib.sha256(data).hexdigest()}  {path}\n" for path, data in files.items()))
            return self.await_offers((source / name).read_bytes(), *files.values())

        write(source, public)
        (source / "none").chmod(0o600)
        (source / "secret").touch(0o600)
        (source / "secret").write_bytes(b"password")
        listed = share_list("all", {**public, "secret": b"password"})
        error = self.origin.publish("--list", listed, status=1)["error"]
        self.assertEqual(error["code"], "secret")
        self.assertIn("public copy of secret,", error["message"])
        self.origin.publish("--list", share_list("public", public), *self.WAIT)
        self.have(nodes, public)

    def test_one_public_copy_among_many_private_ones_is_found(self):
        digest, asked = hashlib.sha256(b"model").hexdigest(), set()

        class Provider(webserver.Handler):
            def do_POST(self):
                """The provider that is asked last has the public copy."""
                asked.add(self.server.at)
                self.reply(200, b"o" if len(asked) == 50 else b"p")

        for _ in range(50):
            ip, port = webserver.Server((lab.address(), 0), Provider).start(self).server_address
            lab.dht("-S", self.server.address, "put", digest, "--ip", ip, "--port", str(port))
        write(self.origin.source, {"list": (text := f"{digest}  model\n".encode())})
        self.origin.publish("--list", self.await_offers(text))

    def test_a_list_from_a_closed_folder_needs_its_mark(self):
        team = self.origin.shared / "team"
        self.origin.source = self.folder / "made"
        write(self.origin.source, self.FILES)
        self.index()
        team.mkdir(0o700)
        self.origin.source = self.origin.source.rename(team / "app")
        listed = self.await_offers((team / "app/SHA256SUMS").read_bytes(), *self.FILES.values())
        self.assertIn("public copy of page,", self.ends(self.origin.sign("--list", listed), 1))

    def test_with_a_key_a_list_from_a_closed_folder_is_published_with_its_mark(self):
        self.use_share_key()
        (node,) = self.followers(1)
        self.test_a_list_from_a_closed_folder_needs_its_mark()
        self.origin.publish("--list", self.index(), *self.WAIT)
        self.assertFalse(node.current.stat().st_mode & stat.S_IXOTH)

    def test_with_a_key_a_list_that_marks_its_private_files_is_promoted(self):
        self.use_share_key()
        nodes, source = self.followers(1), self.origin.source
        write(source, self.FILES)
        for path in source / "sub/env", source / "sub":
            before = path.stat().st_mode
            path.chmod(before & ~stat.S_IRWXO)
            self.origin.publish("--list", self.index(), *self.WAIT)
            self.have(nodes, self.FILES)
            path.chmod(before)

    def test_an_earlier_release_still_reaches_new_machines_and_rollbacks(self):
        write(self.origin.source, self.FILES)
        (self.origin.source / "sub/env").chmod(0o600)
        listed = self.index()
        record = self.signer.message(self.signer.record(1, listed))
        (node,) = self.followers(1)
        self.assertEqual(node.ask(f"/v1/channel/{self.signer.id.hex()}", record)[0], 200)
        node.reaches(1)
        self.origin.publish(*self.WAIT, files={"page": b"2"})
        self.assertEqual(self.origin.publish("--rollback", *self.WAIT)["list"], listed)
        late = Node(self).follow()
        late.reaches(3)
        self.have([node, late], self.FILES)


class Git(SecretsTest):
    KEPT = {"page": b"1", ".gitignore": b"2", "bare.git/config": b"3", "module/a": b"4",
            "deep/er/a": b"5", "linked/a": b"6"}
    ALL = {**KEPT, ".git/config": b"token", "module/.git": b"gitdir: ../.git/modules/module",
           "deep/er/.git/config": b"another token", "linked/.git": "../.git"}

    def test_every_git_is_left_out(self):
        nodes = self.followers(1)
        write(self.origin.source, self.ALL)
        for options, warnings in (((), 1), (("--follow",), 1), (("--exclude", ".git"), 0)):
            notes = self.ends(self.origin.sign(self.origin.source, *options, *self.WAIT))
            self.assertEqual(notes.count(".git"), 2 * warnings, notes)
            self.assertEqual(notes.count(".git is left out"), warnings)
            self.have(nodes, self.KEPT)

    def test_a_link_into_it_is_refused_and_each_way_out_works(self):
        """git-annex makes such links."""
        nodes, source = self.followers(1), self.origin.source
        kept = {"page": b"1", "bare.git/key": b"2", "near": "bare.git/key", "x": ".gitignore",
                ".gitignore": b"3"}
        stored = {".git/annex/key": b"4", "module/.git/annex/key": b"5", "module/a": b"6"}
        for name, target in (("data", ".git"), ("data", "module/.git/annex/key"),
                             ("sub/data", "../.git/annex/key"), ("data", "./.git/annex/key")):
            write(source, {**kept, **stored, name: target})
            for options in (), ("--exclude", ".git"):
                self.assertRegex(self.ends(self.origin.sign(source, *options), 1),
                                 f"because {name} is a link into .git.*--follow.*--list")
        self.assertEqual(self.origin.publish(source, "--exclude", "data")["sequence"], 1)
        self.origin.publish(source, "--follow", *self.WAIT)
        self.assertEqual(contents(nodes[0].current)["data"], b"4")
        self.origin.publish("--list", self.index(), *self.WAIT)
        self.have(nodes, {**kept, **stored, "data": "./.git/annex/key"})

    def test_the_way_to_publish_such_a_link_leaves_the_token_out(self):
        nodes, source, link = self.followers(1), self.origin.source, {"data": ".git/annex/key"}
        write(source, {"page": b"1", ".git/config": b"token", ".git/annex/key": b"2", **link})
        hint = self.origin.publish(source, status=1)["error"]["hint"]
        (words,) = (part.split()[1:] for part in hint.split("'") if part.startswith("dht index"))
        self.origin.publish("--list", lab.dht(*words, source).stdout.split()[0], *self.WAIT)
        self.have(nodes, {"page": b"1", **link})

    def test_a_list_keeps_it_until_the_next_release(self):
        nodes = self.followers(1)
        write(self.origin.source, self.ALL)
        self.origin.publish("--list", self.index(), *self.WAIT)
        self.have(nodes, self.ALL)
        previous = nodes[0].current.resolve()
        self.assertEqual(self.origin.publish(self.origin.source, *self.WAIT)["sequence"], 2)
        self.have(nodes, self.KEPT)
        self.origin.publish(*self.WAIT, files={"page": b"3"})
        self.assertEqual((nodes[0].releases(), contents(previous)), ([2, 3], {}))


if __name__ == "__main__":
    lab.main()
