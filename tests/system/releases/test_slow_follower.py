# SPDX-License-Identifier: BSD-2-Clause
"""Releases that come faster than a follower loads them."""
import threading

import lab
import provider
import raw
import seeded
import webserver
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

    def offer(self, one):
        self.addCleanup(one.end)
        self.client().ask(raw.announce(raw.txid(), [bytes.fromhex(one.hash)], one.address,
                                       one.port))
        return one

    def publish_slow(self):
        """Publishes a release whose only file is at the provider that is returned."""
        slow = self.offer(Trickling())
        self.addCleanup(slow.hurries.set)
        self.publish_list({"file": slow.data})
        return slow

    def publish_list(self, files):
        write(self.folder / "made", files)
        listed = lab.dht("index", self.folder / "made").stdout.strip()
        (self.folder / "made/SHA256SUMS").rename(self.origin.shared / listed)
        lab.wait_for(lambda: self.origin.ask(f"/sha256/{listed}?hop=1")[0] == 200, "it is shared")
        self.origin.publish("--list", listed)

    def fall_behind(self, first):
        """The follower abandons the download of `first`. Returns the provider of the release that
        it then goes on with, and that of the newest."""
        lab.wait_for(first.gets, "the first download has begun")
        second = self.publish_slow()
        self.reads(self.node.follower, "stopping the download of release")
        lab.wait_for(second.gets, "the second download has begun")
        third = self.publish_slow()
        self.row(self.node, "first", state="fetching")
        return second, third

    def test_it_finishes_every_second_download_and_gives_up_old_releases(self):
        newest = self.publish_slow()
        for number in (5, 7):
            loading, newest = self.fall_behind(newest)
            loading.hurries.set()
            self.node.reaches(number)
        lab.wait_for(newest.gets, "it turns to the newest")
        self.assertEqual(set(self.node.releases(waits=False)) - set(self.node.marked()), {5, 7, 8})
        newest.hurries.set()
        self.node.reaches(8)

    def test_a_rollback_ends_the_download(self):
        self.fall_behind(self.publish_slow())
        self.origin.publish("--rollback", "--to", "1")
        self.node.reaches(7)

    def test_no_switch_while_a_record_is_lost(self):
        """Any later release could be a rollback to the lost one, which is number 4."""
        listed = self.origin.publish(self.origin.shared / "3")["list"]
        self.origin.ask(f"/v1/channel/{self.signer.id.hex()}",
                        self.signer.message(self.signer.record(5, listed)))
        self.node.reaches(5)
        loading, newest = self.fall_behind(self.publish_slow())
        loading.hurries.set()
        lab.wait_for(newest.gets, "it turns to the newest")
        self.assertEqual(self.node.sequence(), 5)

    def test_a_withheld_record_is_asked_for_again_before_the_switch(self):
        """Its holder answers only when the download ends, as if that had filled the link."""
        class Holder(webserver.Handler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.reply(200 if loading.hurries.is_set() else 500, rollback)

        listed = self.origin.publish(self.origin.shared / "3")["list"]
        rollback, loading = self.signer.message(self.signer.record(5, listed)), self.publish_slow()
        lab.wait_for(loading.gets, "the download has begun")
        holder = webserver.Server((lab.address(), 0), Holder).start(self)
        self.client().ask(raw.announce(raw.txid(), [bytes.fromhex(self.signer.key(5))],
                                       *holder.server_address))
        self.reads(self.node.follower, "its holder cannot be reached")
        loading.hurries.set()
        self.node.reaches(5)
        self.node.follower.terminate()
        self.assertNotIn("release 4", self.node.follower.stdout.read())

    def test_batches_end_the_download(self):
        loading, _ = self.fall_behind(self.publish_slow())
        write(self.origin.source, {"version": b"7"})
        self.origin.sign(self.origin.source, "--batch", "1", *self.WAIT)
        self.assertTrue(loading.is_left.wait(lab.PATIENCE))

    def test_a_release_whose_files_fail_is_not_finished(self):
        class Failing(provider.Provider):
            def answer(self, handler, start):
                handler.reply(500)

        lab.wait_for(self.publish_slow().gets, "the first download has begun")
        failing = [self.offer(Failing(seeded.data(1 << 20))) for _ in range(20)]
        self.publish_list({f"{i:02}": one.data for i, one in enumerate(failing)})
        lab.wait_for(failing[0].gets, "the second download has begun")
        self.origin.publish(files={"version": b"6"})
        self.reads(self.node.follower, "stopping the download of release 5")
        self.node.reaches(6)


if __name__ == "__main__":
    lab.main()
