# SPDX-License-Identifier: BSD-2-Clause
"""Machines that pull one layer together, and what dht share finds out about containerd.

Pull acts as containerd does: it asks the mirror, then the registry, resumes after a cut, and keeps
the layout of the content store. The registry holds the second half back. After five seconds of
that the others take the elected machine for stalled, so only the copies of the first half are
counted: bench/rollout.py measures the whole.
"""
import concurrent.futures
import hashlib
import json
import os
import re
import shutil
import time
import unittest

import lab
import seeded
from pulling import HALF, HASTY, PATIENT, SIZE, Node, Pull, PullTest
from testbed import METRICS, PORT

SLOW = unittest.skipUnless(lab.STRESS or lab.TIMING, "it runs in ./check stress and timing")


class Together(PullTest):
    def begin(self, first=None):
        """The first machine's pull, and three that have got half of the layer during it."""
        nodes = [Node(self) for _ in range(3)]
        first = Pull(first or Node(self)).has_begun()
        others = [pull.has_begun() for pull in [Pull(node) for node in nodes]]
        self.assertEqual([pull.from_registry // (1 << 20) for pull in others], [0, 0, 0])
        # A machine of the line also sends the layer to its own containerd.
        copies = [round(pull.node.metrics()["dht_share_sent_bytes_total"] / HALF)
                  for pull in (first, *others)]
        self.assertEqual((copies[0], sorted(copies[1:])), (1, [1, 2, 2]))
        return first, others

    def finish(self, pulls):
        self.rest.set()
        for pull in pulls:
            pull.finish()
        self.assertTrue(any(pull.from_registry == 0 for pull in pulls))

    def test_the_others_follow_the_running_download(self):
        node = Node(self)
        stale = node.ingest(self.hash, 7)
        stale.write_bytes(b"x" * HALF)
        os.utime(stale, (1, 1))
        first, others = self.begin(node)
        self.assertEqual(node.request(f"/sha256/{self.hash}?hop=1").status, 404)
        for pull in others:
            self.assertEqual(pull.node.written_files(), [])
        self.finish([first, *others])
        status = json.loads(min(others, key=lambda pull: pull.from_registry).node.status(
            "-o", "json").stdout)
        self.assertEqual((status["misses"], status["problems"]), (0, []))
        self.assertGreaterEqual(status["receivedBytes"], SIZE)

    def take_over(self, stop, seconds):
        first, others = self.begin()
        with lab.within("another machine takes over", seconds):
            stop(first)
            lab.wait_for(lambda: any(pull.from_registry for pull in others), "a second election")
        self.finish(others)
        first.join(lab.PATIENCE)
        for pull in others:
            self.assertTrue(pull.requests == 1 or pull.from_registry <= SIZE - HALF, "no resume")
        return first

    def test_the_elected_pull_is_aborted(self):
        first = self.take_over(lambda first: setattr(first, "fate", "aborted"), 3)
        first.node.logs("containerd's download has stopped")

    @SLOW
    def test_the_elected_pull_stalls(self):
        self.take_over(lambda first: setattr(first, "fate", "stalled"), 12)

    def test_the_elected_service_is_frozen(self):
        self.take_over(lambda first: lab.suspend(first.node.service), 12)

    def test_a_manifest_leaves_the_registry_once(self):
        first, second = Node(self), Node(self)
        manifest = b'{"layers": []}'
        name = hashlib.sha256(manifest).hexdigest()
        first.ingest(name, 1, len(manifest)).touch()
        self.assertEqual(first.ask_mirror(name, kind="app/manifests").status, 404)
        self.assertIn(first.ip, self.winners(name))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(second.ask_mirror, name, kind="app/manifests")
            first.put(manifest)
            self.assertEqual(answer.result().read(), manifest)

    def test_the_leader_of_a_repository_gets_the_next_layer_too(self):
        """Although another machine asks first. Other repositories have their own leader."""
        leader, other = Node(self), Node(self)
        self.assertEqual(leader.ask_mirror(lab.fresh_hash(32).hex(), kind="led/blobs").status, 404)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(other.ask_mirror, self.hash, kind="led/blobs")
            elsewhere = lab.fresh_hash(32).hex()
            self.assertEqual(other.ask_mirror(elsewhere, kind="other/blobs").status, 404)
            self.assertEqual(leader.ask_mirror(self.hash, kind="led/blobs").status, 404)
            leader.put(self.data)
            self.assertTrue(answer.result().read() == self.data)

    def test_a_machine_says_which_downloads_it_has_queued(self):
        node = Node(self)
        node.ingest(self.hash, 1).touch()
        node.ingest("0" * 64, 2).write_bytes(b"x")
        self.assertEqual([node.request(f"/v1/line/{name}").status
                          for name in (self.hash, "0" * 64, "1" * 64)], [425, 404, 404])
        for path in (node.blobs, node.store / "ingest/2/data"):
            os.utime(path, (0, 0))
        self.assertEqual(node.request(f"/v1/line/{self.hash}").status, 404)

    @SLOW
    def test_a_layer_that_the_leader_has_queued_is_left_to_it(self):
        """Its containerd asks the mirror only when one of its other downloads has ended."""
        leader, other = Node(self), Node(self)
        self.assertEqual(leader.ask_mirror("2" * 64, kind="queued/blobs").status, 404)
        queued = leader.ingest(self.hash, 1)
        queued.touch()
        with concurrent.futures.ThreadPoolExecutor() as pool, \
                open(leader.ingest("2" * 64, 2), "wb", buffering=0) as running:
            answer = pool.submit(other.ask_mirror, self.hash, kind="queued/blobs")
            for _ in range(12):
                running.write(b"x")
                self.assertFalse(concurrent.futures.wait([answer], 0.5).done)
            self.assertEqual(leader.ask_mirror(self.hash, kind="queued/blobs").status, 404)
            queued.write_bytes(self.data)
            queued.rename(leader.blobs / self.hash)
            self.assertTrue(answer.result().read() == self.data)

    @SLOW
    def test_a_queued_download_is_not_stalled_while_another_grows(self):
        first, second = Node(self), Node(self)
        first.ingest(self.hash, 1).touch()
        self.assertEqual(first.ask_mirror(self.hash).status, 404)
        pull = Pull(second)
        with open(first.ingest("0" * 64, 2), "wb", buffering=0) as running:
            for _ in range(24):
                running.write(b"x")
                time.sleep(0.5)
                self.assertEqual(pull.from_registry, 0)
        lab.wait_for(lambda: pull.from_registry, "a second election, now that nothing grows")
        self.rest.set()
        pull.finish()

    def test_containerd_2_resumes_with_one_request(self):
        holder, node = Node(self), Node(self)
        holder.put(self.data)
        lab.wait_for(lambda: holder.ip in lab.dht("-S", self.server.address, "get",
                                                  self.hash).stdout, "the announcement")
        for agent, status, start in ((PATIENT, 206, HALF), ("containerd/2.1.9+ds1", 200, 0)):
            answer = node.ask_mirror(self.hash, agent, HALF)
            self.assertTrue((answer.status, answer.read()) == (status, self.data[start:]))

    def test_after_two_silent_winners_it_waits_for_no_other(self):
        node, first = Node(self), Node(self)
        silent = lab.fresh_hash(32).hex()
        for _ in range(2):
            self.closed_port(self.winners_key(silent))
        self.assertEqual(node.ask_mirror(silent).status, 404)
        self.assertEqual((self.winners(silent).count(node.ip), node.problems()),
                         (0, ["no_neighbours"]))
        self.assertEqual(first.ask_mirror(self.hash).status, 404)
        self.assertEqual(node.ask_mirror(self.hash).status, 404)
        self.assertNotIn(node.ip, self.winners())

    def test_a_link_in_place_of_the_download_is_not_sent(self):
        node = Node(self)
        (self.folder / "secret").write_bytes(self.data)
        node.ingest(self.hash, 1).symlink_to(self.folder / "secret")
        self.assertEqual(node.ask_mirror(self.hash).status, 404)
        self.assertIn(node.ip, self.winners())
        self.assertNotEqual(node.request(f"/v1/line/{self.hash}").status, 200)

    @SLOW
    def test_a_pull_that_never_begins(self):
        first, second = Node(self), Node(self)
        self.assertEqual(first.ask_mirror(self.hash).status, 404)
        with lab.within("the second machine's turn", 12):
            self.assertEqual(second.ask_mirror(self.hash).status, 404)

    @SLOW
    def test_only_an_older_containerd_waits_long_for_an_unseen_download(self):
        first, old, new = Node(self, ingest=False), Node(self), Node(self)
        self.assertEqual(first.ask_mirror(self.hash).status, 404)
        patient = Pull(old)
        time.sleep(1)
        with lab.within("the answer to containerd 2.3", 25):
            self.assertEqual(new.ask_mirror(self.hash, HASTY).status, 404)
        new.logs("no byte has come in time")
        first.put(self.data)
        self.finish([patient])


class DoesItWork(PullTest):
    def image(self, node):
        """Stores an image. Returns the paths of its layer, its config and its manifest."""
        layer, config = seeded.data(2000), seeded.data(100)
        manifest = json.dumps({
            "config": {"digest": f"sha256:{hashlib.sha256(config).hexdigest()}"},
            "layers": [{"digest": f"sha256:{hashlib.sha256(layer).hexdigest()}"}]})
        return [node.put(data) for data in (manifest.encode(), config, layer)][::-1]

    def test_containerd_never_asks(self):
        node = Node(self)
        self.assertEqual((node.status().returncode, node.problems()), (0, []))
        self.image(node)
        node.logs("set config_path")
        status = node.status()
        self.assertEqual(status.returncode, 8)
        self.assertIn("config_path", status.stdout)
        self.assertIn(b'dht_share_containerd_problem{problem="not_asked"} 1',
                      node.request("/metrics", port=METRICS).read())
        self.assertEqual(node.ask_mirror(self.hash).status, 404)
        self.assertEqual((node.status().returncode, node.problems()), (0, []))

    def test_containerd_discards_its_layers(self):
        node = Node(self)
        node.ask_mirror(self.hash).read()
        self.image(node)[0].unlink()
        # An idle service looks only every few seconds.
        lab.wait_for(lambda: os.utime(node.blobs) or node.problems(), "the problem")
        node.logs("set discard_unpacked_layers = false")
        self.assertEqual(node.problems(), ["discards_layers"])

    def test_the_configuration_shows_it_before_a_pull(self):
        node, option = Node(self), ("--dir", self.folder / "certs.d")
        (self.folder / "config.toml").write_text("version = 2\n")
        status = node.status(*option)
        self.assertEqual((status.returncode, "has no config_path" in status.stdout), (8, True))
        node.ask_mirror(self.hash).read()
        self.assertEqual(node.status(*option).returncode, 0)

    def test_without_its_store_a_machine_says_so_and_is_not_elected(self):
        node = Node(self)
        shutil.rmtree(node.store / "blobs")
        self.assertEqual(node.ask_mirror(self.hash).status, 404)
        self.assertEqual((node.problems(), self.winners().count(node.ip)), (["no_store"], 0))

    def test_the_servers_are_gone(self):
        self.use_server()
        node = Node(self)
        self.server.stop()
        self.assertEqual((node.status().returncode, node.problems()), (8, ["no_servers"]))

    def test_the_servers_want_a_key(self):
        keys = self.folder / "keys"
        keys.write_text(f"nodes {lab.fresh_hash(32).hex()}\n")
        keys.chmod(0o600)
        self.use_server({"clients": {"require_auth": True, "keys_file": str(keys)}})
        node = Node(self)
        node.put(b"a")
        lab.wait_for(lambda: node.problems() == ["key_refused"], "the refusal")

    def test_a_configuration_that_cannot_be_checked(self):
        done = Node(self).status("--containerd-config", self.folder / "missing.toml")
        self.assertEqual((done.returncode, "cannot read" in done.stdout), (8, True))

    def test_it_fetches_from_another_machine(self):
        def fetch():
            done = node.status("-o", "json", "--fetch", f"sha256:{self.hash}")
            return done.returncode, json.loads(done.stdout)["fetched"]

        node, other = Node(self), Node(self)
        node.put(self.data)
        self.assertEqual(fetch(), (0, False))
        other.put(self.data)
        lab.wait_for(lambda: fetch() == (0, True), "the other machine's file")
        other.service.kill()
        other.service.wait(lab.PATIENCE)
        self.assertEqual(fetch(), (8, False))
        self.assertEqual(node.status("--fetch", "a&b").returncode, 2)

    def test_the_dashboard_names_only_metrics_that_exist(self):
        text = (lab.TOP / "monitoring/grafana-dashboard.json").read_text()
        # Only a machine with a channel has the others: see test_prometheus.py.
        shown = set(re.findall(r"dht_share_(?!channel_|follower_)\w+", text))
        metrics = Node(self).request("/metrics", port=METRICS).read().decode()
        self.assertIn("dht_share_received_bytes_total", shown)
        self.assertLessEqual(shown, set(re.findall(r"(?m)^\w+", metrics)))

    def test_health_needs_no_directory(self):
        self.use_server()
        node = Node(self)
        self.server.stop()
        for port in (PORT, PORT + 1):
            self.assertEqual(node.request("/v1/health", port=port).read(), b"ok\n")
        node.service.kill()
        node.service.wait(lab.PATIENCE)
        self.assertEqual(node.status().returncode, 3)


if __name__ == "__main__":
    lab.main()
