# SPDX-License-Identifier: BSD-2-Clause
"""The mirror does not hold a pull for machines that are slow, or that wait for each other."""
import concurrent.futures
import hashlib

import lab
import seeded
from test_pulls import HALF, SIZE, Node, Pull, PullTest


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

        def read(node, name):
            with node.ask_mirror(name) as answer:
                while answer.status == 200 and answer.read1(1 << 16):
                    pass

        with concurrent.futures.ThreadPoolExecutor() as pool:
            large = seeded.data(2 * SIZE)
            fast_file, patient, name = begin(Node(self), self.data, HALF)
            kept = pool.submit(lambda: patient.ask_mirror(name).read())
            slow_file, node, other = begin(Node(self, upload_rate="50K"), large, SIZE)
            left = pool.submit(read, node, other)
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
