# SPDX-License-Identifier: BSD-2-Clause
"""The mirror does not hold a pull for machines that are slow, or that wait for each other."""
import concurrent.futures
import hashlib
import signal

import lab
import seeded
from pulling import HALF, SIZE, Node, Pull, PullTest


class NeverWorse(PullTest):
    """At 50K, a neighbour would need two minutes for the layer."""

    def holder(self, *blobs):
        node = Node(self, upload_rate="50K")
        for data in blobs:
            name = node.put(data).name
            lab.wait_for(lambda name=name: node.ip in lab.dht(
                "-S", self.server.address, "get", name).stdout, "the announcement")
        return node

    def test_a_slow_holder_is_left_for_the_registry_and_avoided(self):
        other = seeded.data(SIZE)
        self.holder(self.data, other)
        self.rest.set()
        pull = Pull(Node(self))
        pull.finish()
        self.assertGreater(pull.from_registry, HALF)
        pull.node.logs("other machines send it too slowly")
        name = hashlib.sha256(other).hexdigest()
        self.assertEqual(pull.node.ask_mirror(name).status, 404)
        self.assertIn(pull.node.ip, self.winners(name))

    def is_cut(self, node, name):
        with node.ask_mirror(name) as answer:
            while answer.status == 200 and answer.read1(1 << 16):
                pass
            return answer.status == 404 or answer.length > 0

    def gets_slowly(self, holder, node, data, meanwhile=lambda: None):
        """The holder stays slow for longer than the mirror usually bears that."""
        def sent():
            meanwhile()
            return holder.metrics()["dht_share_sent_bytes_total"]

        with concurrent.futures.ThreadPoolExecutor() as pool:
            enough = sent() + 450_000
            got = pool.submit(lambda: node.ask_mirror(hashlib.sha256(data).hexdigest()).read())
            lab.wait_for(lambda: got.done() or sent() > enough, "nine seconds of the layer")
            holder.configure(upload_rate="1G")
            holder.service.send_signal(signal.SIGHUP)
            self.assertTrue(got.result() == data)

    def test_without_a_registry_the_next_pull_gets_the_image_from_a_slow_holder(self):
        """As with containerd 2.1: it begins with another layer, and has queued the one that has
        failed."""
        manifest, config, layer = b'{"layers": []}', b"{}", seeded.data(SIZE)
        holder, node = self.holder(manifest, config, layer, self.data), Node(self)
        self.assertTrue(self.is_cut(node, self.hash))
        for kind, data in (("app/manifests", manifest), ("app/blobs", config)):
            self.assertEqual(node.ask_mirror(hashlib.sha256(data).hexdigest(), kind=kind).read(),
                             data)
        node.ingest(self.hash, 1).touch()
        with open(node.ingest("0" * 64, 2), "wb", buffering=0) as running:
            self.gets_slowly(holder, node, layer, lambda: running.write(b"x"))

    def test_a_resumed_request_does_not_return_to_a_slow_holder_and_a_new_one_does(self):
        holder, node = self.holder(self.data), Node(self)
        self.assertTrue(self.is_cut(node, self.hash))
        self.assertEqual(node.ask_mirror(self.hash, start=1000).status, 404)
        self.assertEqual(node.ask_mirror(self.hash, start=2000).status, 404)
        self.gets_slowly(holder, node, self.data)

    def test_a_head_that_sends_slowly_is_left_and_one_with_a_slow_registry_is_not(self):
        """Each head has a part of a layer, and gets a byte each second."""
        def begin(head, data, size):
            name = hashlib.sha256(data).hexdigest()
            file = open(head.ingest(name, 1, len(data)), "wb", buffering=0)
            self.addCleanup(file.close)
            file.write(data[:size])
            self.assertEqual(head.ask_mirror(name, kind=f"{name[:8]}/blobs").status, 404)
            lab.wait_for(lambda: head.request(f"/v1/line/{name}").status == 200, "the line")
            return file, Node(self), name

        def drip(file, data):
            file.write(data[file.tell():file.tell() + 1])

        with concurrent.futures.ThreadPoolExecutor() as pool:
            large = seeded.data(2 * SIZE)
            fast_file, patient, name = begin(Node(self), self.data, HALF)
            kept = pool.submit(lambda: patient.ask_mirror(name).read())
            slow_file, node, other = begin(Node(self, upload_rate="50K"), large, SIZE)
            left = pool.submit(self.is_cut, node, other)
            lab.wait_for(lambda: drip(fast_file, self.data) or drip(slow_file, large) or
                         concurrent.futures.wait([left], 1).done, "the slow head is left")
            node.logs("other machines send it too slowly")
            fast_file.write(self.data[fast_file.tell():])
            self.assertTrue(kept.result() == self.data)

    def test_two_leaders_do_not_wait_for_each_others_queued_layers(self):
        """Each has won a layer, which its containerd has queued behind the wait for the other."""
        for size in (SIZE, 1000):
            nodes, names = [Node(self), Node(self)], [lab.fresh_hash(32).hex() for _ in range(2)]
            for node, name in zip(nodes, names):
                node.ingest(name, 1, size).touch()
                self.assertEqual(node.ask_mirror(name, kind=f"{name[:8]}/blobs").status, 404)
            with concurrent.futures.ThreadPoolExecutor() as pool, \
                    open(nodes[0].ingest("0" * 64, 2), "wb", buffering=0) as first, \
                    open(nodes[1].ingest("0" * 64, 2), "wb", buffering=0) as second:
                waits = [pool.submit(node.ask_mirror, name)
                         for node, name in zip(nodes, names[::-1])]
                # Other downloads go on, so neither takes its queued one for stalled.
                lab.wait_for(lambda waits=waits: first.write(b"x") and second.write(b"x") and
                             all(one.done() for one in waits), "both turn to the registry")
            self.assertEqual([one.result().status for one in waits], [404, 404])


lab.main()
