# SPDX-License-Identifier: BSD-2-Clause
"""A fleet for releases in batches, whose commands write a log, and wait or fail when told to."""
import json
import os
import re
import shlex

import lab
from channels import ChannelsTest, Node, write
from machines import NEAR


class BatchTest(ChannelsTest):
    """The command notes its start, and its end if it succeeds.

    For release N it waits while there is a file hold(N), and fails while there is a file fails(N).
    It also fails for a release that has a file `bad`, a file named after the machine, or a file
    `bad-3` if this is the third start for that release.

    A stand-in for systemctl prints the file `system`, and leaves the file `asked`. It lists a job
    for poweroff.target while there is a file `off`."""

    def setUp(self):
        super().setUp()
        self.log, self.system = self.folder / "log", self.folder / "system"
        self.asked, self.off = self.folder / "asked", self.folder / "off"
        self.first, self.second = {"a": b"1"}, {"a": b"2"}
        self.log.touch()
        self.system.write_text("degraded\n")
        write(self.folder / "bin", {"systemctl": f"""#!/bin/sh
            test "$*" = is-system-running && cat {self.system}
            case "$*" in "list-jobs "*poweroff.target*)
                test -e {self.off} && echo "7 poweroff.target start waiting"; exit 0
            esac
            touch {self.asked}; exit 1""".encode()})
        (self.folder / "bin/systemctl").chmod(0o755)
        self.bed.variables["PATH"] = f"{self.folder}/bin:{os.environ['PATH']}"

    def hold(self, sequence):
        return self.folder / f"hold-{sequence}"

    def fails(self, sequence):
        return self.folder / f"fails-{sequence}"

    def follow(self, node, *options, **more):
        return node.follow("--run", f"""echo {node.ip} $DHT_SEQUENCE start >>{self.log}
            place=$(grep -c " $DHT_SEQUENCE start" {self.log})
            while test -e {self.hold("$DHT_SEQUENCE")}; do sleep 0.05; done
            ! ls $DHT_RELEASE/bad 2>/dev/null && test ! -e $DHT_RELEASE/{node.ip} &&
            test ! -e $DHT_RELEASE/bad-$place && test ! -e {self.fails("$DHT_SEQUENCE")} &&
            echo {node.ip} $DHT_SEQUENCE end >>{self.log}""", *options, **more)

    def fleet(self, count):
        return self.begin([self.follow(Node(self)) for _ in range(count)])

    def begin(self, nodes):
        """Brings these followers to release 1, empties the log, and returns them. The origin keeps
        that release, for repairs."""
        write(self.origin.shared / "first", self.first)
        self.origin.publish(self.origin.shared / "first", *self.WAIT, "--expect", len(nodes))
        self.log.write_text("")
        return nodes

    def reboot(self, node):
        node.switch_off()
        return self.follow(node.serve())

    def stop(self, node):
        node.follower.terminate()
        self.ends(node.follower)

    def stage(self, files, *options, batch=1, **more):
        """Starts a publisher."""
        write(self.origin.source, files)
        return self.origin.sign(self.origin.source, "--batch", batch, *self.WAIT, *options, **more)

    def stop_after(self, count, files, *options, status=0):
        return self.origin.publish("--batch", 2, "--stop-after", count, *self.WAIT, *options,
                                   files=files, status=status)

    def obey(self, text, purpose, node, *more, status=0):
        """Runs the command that the text names, on that machine."""
        words = shlex.split(re.search(f"{purpose}.*, run: dht (.*)", text)[1])
        return self.ends(node.start(*words, "--signing-key", self.key, *more), status)

    def in_turn(self, nodes, sequence):
        """Waits until one of these machines is held in its turn, and the others wait for theirs.
        Returns that machine."""
        ip, = lab.wait_for(lambda: self.started(sequence), "a machine switches")
        for node in nodes:
            self.row(node, "command is running" if node.ip == ip else "waits for its turn")
        return next(node for node in nodes if node.ip == ip)

    def held(self, nodes, **more):
        """Stages release 2. Returns the publisher and the canary, whose command waits."""
        self.hold(2).touch()
        publisher = self.stage(self.second, batch=2, **more)
        return publisher, self.in_turn(nodes, 2)

    def goes_on(self, node):
        """Waits for a check, which shows that the follower has had seconds to do other things."""
        file = node.current.resolve() / "a"
        file.chmod(0o600)
        lab.wait_for(lambda: file.stat().st_mode & 0o004, "the mode is restored")

    def settled(self, nodes, files):
        for node in nodes:
            self.row(node, state="complete")
        self.have(nodes, files)

    def goes_last(self, last):
        """The case of a machine that takes no turns. It leaves the fleet at release 4."""
        self.row(self.follow(last))
        self.begin([last, *(self.follow(Node(self)) for _ in range(2))])
        self.assertIn(f"{last.ip} will switch last",
                      self.ends(self.stage({"bad": b""}, batch=2), 7))
        self.assertNotIn(last.ip, self.started(2))
        self.origin.publish("--batch", 2, *self.WAIT, files={"a": b"4"})
        self.assertEqual(self.events(4)[4:], [(last.ip, "start"), (last.ip, "end")])

    # ---- What has happened ----

    def rows(self):
        return [line.split() for line in self.log.read_text().splitlines()]

    def events(self, sequence):
        return [(ip, what) for ip, number, what in self.rows() if number == str(sequence)]

    def started(self, sequence):
        return {ip for ip, _ in self.events(sequence)}

    def runs(self, node):
        """Such as ["2 start", "2 end"]."""
        return [f"{number} {what}" for ip, number, what in self.rows() if ip == node.ip]

    def in_order(self, nodes):
        """The machines in the order of their first commands, and then those that have run none."""
        ips = [row[0] for row in self.rows()] + [node.ip for node in nodes]
        return sorted(nodes, key=lambda node: ips.index(node.ip))

    def most_down(self):
        """The most machines that were between a start and a success at one time."""
        down, most = set(), 0
        for ip, _, what in self.rows():
            down = down | {ip} if what == "start" else down - {ip}
            most = max(most, len(down))
        return most

    def releases(self, form="json"):
        run = lab.dht("-S", self.server.address, "-o", form, "releases", "--neighbours", NEAR,
                      self.channel)
        return json.loads(run.stdout).get("releases") if form == "json" else run.stdout

    def history(self):
        return [(row["sequence"], row["state"]) for row in self.releases()]
