# SPDX-License-Identifier: BSD-2-Clause
"""dht publish does not give secrets away."""
import lab
from channels import ChannelsTest, contents, write


class SecretsTest(ChannelsTest):
    def index(self):
        """Returns the hash of the list that dht index makes of the origin's folder."""
        return lab.dht("index", self.origin.source).stdout.split()[0]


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
