# SPDX-License-Identifier: BSD-2-Clause
"""Five machines switch to a share key, and change it, with the commands of dht-security(7) and
during a rollout. And what a capture of a rollout shows. The machines are those of joining.py."""
import hashlib
import socket
import sys

import joining
import lab
import own_machine
import seeded

sys.path.append(str(lab.TOP / "tests/boot"))
import manual  # noqa: E402

RELEASE, SHARD = "/srv/files/release", 2 << 20
# At this rate a release takes longer than a test may, so the test decides when it ends.
BRAKE, RATE = "share.conf.d/40-rate.conf", 'share: { upload_rate = "40K"; };\n'
OLD, NEW = 64 * "1", 64 * "2"
ETH_P_ALL, SO_RCVBUFFORCE = 3, 33


def steps(section):
    """The commands in a section of the manual, as one list for each block."""
    return [[command.text for command in block.commands()]
            for block in manual.blocks("doc/security.md") if block.section == section]


class KeyChanges(joining.Machines):
    def fleet(self, count, *keys):
        cluster = self.cluster(1)
        token = self.keyed_token(cluster, *keys) if keys else self.token(cluster, "--client")
        machines = [self.machine(21 + i) for i in range(count)]
        for machine in machines:
            machine.join(token, "--share", "/srv/files")
        return machines

    def begin_rollout(self, origin, takers, shards):
        for number, data in enumerate(shards):
            origin.path(RELEASE).mkdir(exist_ok=True)
            origin.path(f"{RELEASE}/shard-{number}").write_bytes(data)
        self.shards, self.list = shards, origin.type("dht", "index", RELEASE).stdout.strip()
        # A line that breaks up on a busy host divides RATE, so a machine may wait for minutes.
        self.fetches = {one: self.start(one, lab.patient(), "fetch", "--list", self.list, "-o",
                                        RELEASE, "--wait", f"{lab.PATIENCE}s") for one in takers}

    def end_rollout(self):
        for machine, fetch in self.fetches.items():
            said = fetch.communicate(timeout=lab.PATIENCE)
            self.assertEqual(fetch.returncode, 0, said)
            for number, data in enumerate(self.shards):
                self.assertTrue(machine.path(f"{RELEASE}/shard-{number}").read_bytes() == data)

    def rollout_goes_on(self):
        """Waits until each machine has received more of the release."""
        def received(machine):
            if self.fetches[machine].poll() is not None:
                self.fail(f"the fetch has ended: {self.fetches[machine].communicate()}")
            return sum(machine.sizes("/srv/files"))
        before = {machine: max(received(machine), 4096) for machine in self.fetches}
        for machine, size in before.items():
            lab.wait_for(lambda m=machine, s=size: received(m) > s, f"bytes at {machine.address}")

    def gets(self, taker, giver):
        """It gets the other's file at the first try, by dht fetch and by curl."""
        digest = hashlib.sha256(giver.address.encode()).hexdigest()
        self.assertEqual(taker.type("sh", "-ec", f"""rm -f /run/got
            dht fetch {digest} -o /run/got >&2; cat /run/got
            curl -fsSL http://127.0.0.1:8480/sha256/{digest}""").stdout, 2 * giver.address)

    def follow(self, section, machines):
        """Takes the three steps, one machine after the other, while a rollout runs. Each command
        is run twice."""
        origin, *takers = machines
        for machine in machines:
            # On a busy machine, curl must not get 404 because a provider is late.
            machine.put("share.conf", 'share: { patience = "1m"; };\n')
            machine.type("systemctl", "reload", "dht-share")
            machine.put("/run/new.key", f"# a comment\n{NEW}\n")
            machine.type("dht", "want", machine.share(machine.address), "--wait",
                         f"{lab.PATIENCE}s")
        origin.put(BRAKE, RATE)
        origin.type("systemctl", "reload", "dht-share")
        self.begin_rollout(origin, takers, [seeded.data(SHARD) for _ in range(12)])
        self.rollout_goes_on()
        self.assertEqual(len(steps(section)), 3)
        for number, step in enumerate(steps(section)):
            # Each step ends at another machine, which also fetches between its commands.
            *first, last = machines[2 * number:] + machines[:2 * number]
            lines = [f"cd /run; {line}".replace("/etc/dht", str(self.etc)) for line in step]
            for machine in first:
                machine.type("sh", "-ec", "\n".join(2 * lines))
            self.gets(first[-1], last)
            for line in lines:
                self.gets(last, first[-1])
                last.type("sh", "-ec", f"{line}\n{line}")
            self.rollout_goes_on()
        origin.path(BRAKE).unlink()
        origin.type("systemctl", "reload", "dht-share")
        self.end_rollout()

    def only_the_new_key_works(self, machines):
        digest = hashlib.sha256(self.shards[0]).hexdigest()
        for machine in machines:
            self.assertEqual(self.plain_status(machine, digest), 426)
        for key, works in ((OLD, False), (NEW, True)):
            file = self.folder / key
            file.touch(0o600)
            file.write_text(key + "\n")
            done = lab.dht("-S", "192.0.2.1", "fetch", digest, "--key-file", file,
                           "-o", self.folder / "got")
            self.assertEqual(done.returncode == 0, works, (done.stdout, done.stderr))

    def test_a_switch_over_during_a_rollout(self):
        machines = self.fleet(5)
        self.follow("Switching to a share key", machines)
        self.only_the_new_key_works(machines)

    def test_a_change_of_the_key_during_a_rollout(self):
        machines = self.fleet(5, OLD)
        self.follow("Changing the share key", machines)
        self.only_the_new_key_works(machines)

    def capture(self, *keys):
        """The packets of a rollout, in which any 64 bytes of a file have the phrase."""
        origin, *takers = self.fleet(3, *keys)
        for machine in (origin, *takers):
            machine.put("share.conf", "share: { compress = false; };\n")
            machine.type("systemctl", "reload", "dht-share")
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL)) as tap:
            tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 256 << 20)
            self.begin_rollout(origin, takers, [b"these weights are private, all. " * count
                                                for count in (SHARD // 16, 100)])
            self.end_rollout()
            lab.wait_for(lambda: takers[0].address in origin.type(
                "dht", "progress", self.list, "-o", "json", status=None).stdout, "its progress")
            tap.setblocking(False)
            packets = []
            try:
                while True:
                    packets.append(tap.recv(1 << 17))
            except BlockingIOError:
                pass
        self.assertGreater(sum(map(len, packets)), len(takers) * 2 * SHARD)
        return b"".join(packets)

    def test_a_capture_shows_nothing_with_the_key(self):
        seen = self.capture(OLD)
        for text in (b"weights are private", b"shard-0", b"/sha256/", b"/v1/", bytes.fromhex(OLD)):
            self.assertFalse(text in seen, text)

    def test_a_capture_shows_all_without_the_key(self):
        seen = self.capture()
        for text in (b"weights are private", b"shard-0", b"/sha256/", b"/v1/"):
            self.assertTrue(text in seen, text)


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
