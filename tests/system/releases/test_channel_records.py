# SPDX-License-Identifier: BSD-2-Clause
"""Only the holder of a channel's key decides what its followers have (promise 16)."""
import hashlib
import json
import socket

import lab
from channels import ChannelsTest, Node, Signer, write


class Records(ChannelsTest):
    def holder(self, body, *numbers):
        """Starts a machine that answers with this body, and announces it for these numbers."""
        def answer(request):
            request.rfile.read(int(request.headers.get("Content-Length", 0)))
            request.reply(200, body)

        web = self.web(answer)
        web.RequestHandlerClass = type("Any", (web.RequestHandlerClass,),
                                       {"do_POST": web.RequestHandlerClass.do_GET})
        self.announce(web.server_address, *numbers)
        return web

    def announce(self, address, *numbers):
        run = lab.dht("-S", self.server.address, "put", *map(self.signer.key, numbers), "--ip",
                      address[0], "--port", address[1])
        self.assertEqual(run.returncode, 0, run.stderr)

    def indexed(self, version):
        """Shares a release without publishing it. Returns its files and its list."""
        files, folder = self.release(version), self.origin.shared / str(version)
        write(folder, files)
        return files, lab.dht("index", folder).stdout.strip()

    def bad_messages(self, listed):
        signer, good = self.signer, self.signer.record(3, listed)
        other_name = Signer("other", signer.seed)
        records = (Signer().record(3, listed, channel_id=signer.id), other_name.record(3, listed),
                   good[:-1], good + b"\0", good[:67] + b"\4" + good[68:], signer.record(0, listed),
                   signer.record(2**32 - 1, listed))
        return [*map(signer.message, records), signer.message(good)[:-9],
                signer.message(good) + b" " * 5000,
                other_name.message(other_name.record(3, listed))]

    def test_forged_replayed_cut_and_oversized_records_change_nothing(self):
        (node,), (evil, listed) = self.followers(1), self.indexed(9)
        self.origin.publish(*self.WAIT, files=self.release(1))
        files = self.release(2)
        self.origin.publish(*self.WAIT, files=files)
        path, replay = f"/v1/channel/{self.signer.id.hex()}", self.signer.record(1, listed)
        for body in self.bad_messages(listed):
            self.assertEqual(node.ask(path, body)[0], 400)
        status, text = node.ask(path, self.signer.message(replay))
        self.assertEqual((status, json.loads(text)["follower"]["sequence"]), (200, 2))
        webs = [self.holder(body, 3)
                for body in (*self.bad_messages(listed), self.signer.message(replay))]
        lab.wait_for(lambda: all(web.requests for web in webs), "all false holders are asked")
        # After a restart only the follower's own folder remembers release 2.
        self.origin.switch_off()
        node.switch_off()
        self.ends(node.follow("--once").follower)
        self.have([node], files)
        # The same holders are believed if they have a true record.
        self.origin.serve()
        self.holder(self.signer.message(self.signer.record(3, listed)), 3)
        self.ends(node.follow("--once").follower)
        self.have([node], evil)

    def test_a_release_that_was_seen_counts_after_a_restart(self):
        (_, old), node = self.indexed(1), Node(self, serves=False)
        seen = self.signer.record(2, lab.fresh_hash(32).hex())  # nobody has its list
        web = self.holder(self.signer.message(seen), 0, 2)
        node.follow()
        lab.wait_for(lambda: list(node.folder.glob("releases/.2-*.next")), "release 2 is begun")
        node.follower.terminate()
        self.ends(node.follower)
        web.end()
        replayer = self.holder(self.signer.message(self.signer.record(1, old)), 0, 1, 3)
        node.follow()
        lab.wait_for(lambda: replayer.requests, "it is asked")
        self.assertIn(seen.hex(), (node.folder / "releases/.channel").read_text())
        self.assertEqual(node.sequence(), 0)

    def test_false_holders_hide_no_true_one(self):
        (_, old), (files, new) = self.indexed(1), self.indexed(2)
        for _ in range(20):
            self.holder(self.signer.message(self.signer.record(1, old)), 0, 1, 2, 4)
        silent = socket.create_server((lab.address(), 0))
        self.addCleanup(silent.close)
        self.announce(silent.getsockname(), 0, 1, 2, 4)
        self.holder(self.signer.message(self.signer.record(6, new)), 0, 4, 6)
        node = Node(self)
        self.ends(node.follow("--once").follower)
        self.have([node], files)

    def test_a_false_holder_wakes_a_follower_once(self):
        (node,) = self.followers(1)
        self.origin.publish(*self.WAIT, files=self.release(1))
        web = self.holder(b"{}", 2)
        for _ in range(8):
            lab.dht("-S", self.server.address, "drop", self.signer.key(2), "--ip",
                    web.server_address[0], "--port", web.server_address[1])
            self.announce(web.server_address, 2)
        files, listed = self.indexed(2)
        self.holder(self.signer.message(self.signer.record(2, listed)), 2)
        node.reaches(2)
        self.have([node], files)
        # A lookup, or the comparison of equal numbers, may name it once more each.
        self.assertLessEqual(len(web.requests), 3)

    def test_of_two_records_with_one_number_all_take_the_same(self):
        releases = {self.signer.record(1, listed): files
                    for files, listed in (self.indexed(1), self.indexed(2))}
        loser, winner = sorted(releases, key=lambda record: hashlib.sha256(record).digest())
        nodes, path = self.followers(2), f"/v1/channel/{self.signer.id.hex()}"
        for node, records in zip(nodes, ((loser, winner), (winner, loser))):
            for record in records:
                node.ask(path, self.signer.message(record))
                self.row(node, sequence=1)
        self.origin.publish("--list", winner[76:108].hex(), *self.WAIT)
        self.have(nodes, releases[winner])

    def test_a_verdict_is_not_for_another_release(self):
        (node,) = self.followers(1, "--run", "test $DHT_SEQUENCE = 2")
        write(self.origin.source, self.release(1))
        waiting = self.origin.start("publish", "model", self.origin.source, "--signing-key",
                                    self.key, *self.WAIT)
        node.reaches(1)
        Node(self).publish(*self.WAIT, files=self.release(2))
        self.assertIn("overtaken", self.ends(waiting, 1))

    def test_with_a_share_key(self):
        key = self.folder / "share.key"
        key.touch(0o600)
        key.write_text(self.hash + "\n")
        origin, node = (Node(self, "--key-file", key) for _ in range(2))
        node.follow("--key-file", "../../share.key")
        files = self.release(1)
        origin.publish("--key-file", key, *self.WAIT, files=files)
        self.have([node], files)
        for one in (origin, node):
            self.assertGreater(one.metrics()['dht_share_peer_requests_total{by="first_key"}'], 0)


lab.main()
