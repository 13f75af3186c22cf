# SPDX-License-Identifier: BSD-2-Clause
"""Releases that come faster than a follower loads them."""
import pathlib
import threading

import lab
import provider
import raw
import seeded
from channels import ChannelsTest, Node, write


class Trickling(provider.Provider):
    """Sends just enough to be kept, until `hurries` is set."""

    def __init__(self):
        super().__init__(seeded.data(500_000))
        self.hurries, self.is_left = threading.Event(), threading.Event()

    def answer(self, handler, start):
        try:
            self.begin(handler, start, self.length)
            while not self.hurries.wait(0.05):
                handler.send(start, start + 100)
                start += 100
            handler.send(start, self.length)
        except ConnectionError:
            self.is_left.set()
            raise


class SlowFollower(ChannelsTest):
    def setUp(self):
        """The follower has release 3, and has never seen the record of release 1."""
        super().setUp()
        for number in "123":
            write(self.origin.shared / number, {"version": number.encode()})
            self.origin.publish(self.origin.shared / number)
        self.node = Node(self).follow("--keep", "1")
        self.node.reaches(3)

    def publish_slow(self, is_offered=True):
        """Publishes a release whose only file is at the provider that is returned."""
        slow = Trickling()
        self.addCleanup(slow.end)
        self.addCleanup(slow.hurries.set)
        if is_offered:
            self.client().ask(raw.announce(raw.txid(), [bytes.fromhex(slow.hash)], slow.address,
                                           slow.port))
        write(self.folder / "made", {"file": slow.data})
        listed = lab.dht("index", self.folder / "made").stdout.strip()
        (self.folder / "made/SHA256SUMS").rename(self.origin.shared / listed)
        lab.wait_for(lambda: self.origin.ask(f"/sha256/{listed}?hop=1")[0] == 200, "it is shared")
        self.origin.publish("--list", listed)
        return slow

    def fall_behind(self, first):
        """The follower abandons the download of `first`. Returns the provider of the release that
        it then goes on with, and that of the newest."""
        lab.wait_for(first.gets, "the first download has begun")
        second = self.publish_slow()
        self.reads(self.node.follower, "stopping the download of release")
        lab.wait_for(second.gets, "the second download has begun")
        pid = self.node.follower.pid
        jobs = pathlib.Path(f"/proc/{pid}/task/{pid}/children")
        lab.wait_for(lambda: len(jobs.read_text().split()) == 1, "it has the history")
        third = self.publish_slow()
        self.row(self.node, "first", state="fetching")
        return second, third

    def test_it_finishes_every_second_download_and_deletes_old_releases(self):
        newest = self.publish_slow()
        for number in (5, 7):
            loading, newest = self.fall_behind(newest)
            loading.hurries.set()
            self.node.reaches(number)
        lab.wait_for(newest.gets, "it turns to the newest")
        self.assertEqual(self.node.releases(), [5, 7, 8])
        newest.hurries.set()
        self.node.reaches(8)

    def test_a_rollback_ends_the_download(self):
        self.fall_behind(self.publish_slow())
        self.origin.publish("--rollback", "--to", "1")
        self.node.reaches(7)

    def test_batches_end_the_download(self):
        loading, _ = self.fall_behind(self.publish_slow())
        write(self.origin.source, {"version": b"7"})
        self.origin.sign(self.origin.source, "--batch", "1", *self.WAIT)
        self.assertTrue(loading.is_left.wait(lab.PATIENCE))

    def test_a_lost_release_is_not_waited_for(self):
        lab.wait_for(self.publish_slow().gets, "the first download has begun")
        self.publish_slow(is_offered=False)
        self.reads(self.node.follower, "stopping the download of release 4")
        self.origin.publish(files={"version": b"6"})
        self.node.reaches(6)


if __name__ == "__main__":
    lab.main()
