# SPDX-License-Identifier: BSD-2-Clause
"""Each follower counts for a verdict, once, and under an address that the publisher can reach."""
import hashlib
import json
import shutil
import signal
import socket
import subprocess

import lab
import own_machine
from channels import FOLLOWER, UNSERVED, ChannelsTest, Node, Signer
from machines import NetworkTest

FORMER_S = 10  # the TTL of a name that a follower no longer has


class Names(ChannelsTest):
    def names(self, role=FOLLOWER):
        """The names that last: {(address, port)}."""
        asking = self.origin.spawn(lab.DHT, "-o", "json", "get", self.signer.key(0, role))
        (result,) = json.loads(asking.communicate(timeout=lab.PATIENCE)[0])["results"]
        return {(one["ip"], one.get("port")) for one in result["providers"]
                if one["ttlSeconds"] > FORMER_S}

    def is_named(self, *ips):
        wanted = {(ip, 8480) for ip in ips}
        lab.wait_for(lambda: self.names() == wanted, f"the followers are {wanted}")

    def verdict(self, *options, status=0):
        """The rows for the present release."""
        wait = ("--wait", "1ms") if status else self.WAIT
        return self.origin.publish(self.origin.source, *wait, *options, status=status)["machines"]

    def has_noted_name(self, node, but=b""):
        lock = node.folder / "releases/.dht-lock"
        lab.wait_for(lambda: lock.exists() and lock.read_bytes() not in (b"", but), "it has a name")
        return lock.read_bytes()

    def copy_disk(self, original, node):
        shutil.copytree(original.folder, node.folder, symlinks=True)
        return self.has_noted_name(original)


class NewAddress(Names):
    def test_the_old_address_ends_after_a_power_cut(self):
        (old,) = self.followers(1)
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        self.has_noted_name(old)
        old.switch_off()
        new = Node(self)
        self.copy_disk(old, new)
        self.is_named(new.follow().ip)
        self.assertEqual([row["ip"] for row in self.verdict()], [new.ip])

    def test_also_before_the_first_release_and_if_a_machine_without_follower_has_it_now(self):
        (old,) = self.followers(1)
        self.has_noted_name(old)
        old.switch_off()
        old.variables["HOME"] = str(self.folder)
        old.serve()
        new = Node(self)
        self.copy_disk(old, new)
        self.is_named(new.follow().ip)

    def test_remove_also_ends_the_old_address(self):
        (old,) = self.followers(1)
        self.has_noted_name(old)
        old.switch_off()
        new = Node(self)
        self.copy_disk(old, new)
        self.ends(new.follow("--remove").follower)
        self.assertEqual(self.names(), set())

    def test_a_clone_leaves_its_original_alone(self):
        (original,) = self.followers(1)
        self.has_noted_name(original)
        original.follower.kill()
        clone = Node(self)
        copied = self.copy_disk(original, clone)
        self.has_noted_name(clone.follow(), but=copied)
        self.assertEqual(self.names(), {(original.ip, 8480), (clone.ip, 8480)})

        # Also if it may not ask the original.
        original.switch_off()
        blind = Node(self)
        self.copy_disk(original, blind)
        blind.spawn(lab.DHT, "follow", self.channel, blind.folder, "--neighbours", blind.ip)
        self.has_noted_name(blind, but=copied)
        self.assertIn((original.ip, 8480), self.names())


class SecondDhtShare(Names):
    def test_a_follower_returns_to_its_own(self):
        """The second one shares the folder above, so the follower finds it in any case."""
        (node,) = self.followers(1)
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        second = Node(self, serves=False)
        second.shared = node.home
        second.serve()
        node.service.end()
        self.row(second, state="complete")
        node.serve()
        self.is_named(node.ip)
        self.assertEqual([(row["ip"], row["state"]) for row in self.verdict()],
                         [(node.ip, "complete")])

    def test_the_second_one_keeps_its_own_follower(self):
        (node,) = self.followers(1)
        second = Node(self, serves=False)
        second.shared = node.home
        second.folder = node.home / "other"
        self.row(second.serve().follow())
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        lock = node.folder / "releases/.dht-lock"
        for step, named in ((node.service.end, second), (node.serve, node)):
            step()
            lab.wait_for(lambda at=named.at: at.encode() in lock.read_bytes(), "it has moved")
        second.follower.end()
        self.row(second, "does not run there", sequence=1)


class WithoutDhtShare(Names):
    """On the loopback, the server sees all these followers at one address, as behind NAT."""

    def start_two(self, *options):
        nodes = [Node(self, serves=False).follow(*options), Node(self, serves=False).follow()]
        lab.wait_for(lambda: len(self.names(UNSERVED)) == 2, "both have announced themselves")
        return nodes

    def states_of(self):
        return sorted(row["state"] for row in json.loads(self.progress().stdout)["machines"])

    def test_one_does_not_hide_the_failure_of_another(self):
        self.start_two("--run", "false")
        self.origin.publish(files={"a": b"1"})
        lab.wait_for(lambda: self.states_of() == ["complete", "waiting"], "one is complete")
        notes = self.ends(self.origin.sign(self.origin.source, "--wait", "1s"), 7)
        self.assertEqual(notes.count(": complete\n"), 1)

    def test_one_that_restarts_counts_once_and_remove_takes_only_it(self):
        first, second = self.start_two()
        both = self.names(UNSERVED)
        first.follower.kill()
        first.follower.wait()
        shutil.rmtree(first.folder)
        first.follow()
        self.assertEqual(len(self.origin.publish(*self.WAIT, files={"a": b"1"})["machines"]), 2)
        first.follower.kill()
        for folder in ((), ("mistyped",), (first.current,)):
            removing = first.start("follow", self.channel, *folder, "--remove")
            self.assertIn("FOLDER", self.ends(removing, 2))
        self.ends(first.follow("--remove").follower)
        self.assertLess(self.names(UNSERVED), both)
        self.assertEqual(len(self.verdict()), 1)
        second.follower.kill()
        self.ends(second.start("follow", self.channel, "--remove"))
        self.assertEqual(self.names(UNSERVED), set())

    def test_remove_with_a_deleted_folder_spares_another_that_has_crashed(self):
        first, second = self.start_two()
        for node in (first, second):
            node.switch_off()
        shutil.rmtree(first.folder)
        self.ends(first.follow("--remove").follower)
        self.ends(first.follow("--remove").follower, 2)
        self.assertEqual(len(self.names(UNSERVED)), 1)

    def test_a_new_id_replaces_the_old_one(self):
        """The folder's name stands in for a reboot."""
        old, new = Node(self, serves=False).follow(), Node(self, serves=False)
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        self.has_noted_name(old)
        old.switch_off()
        before, copied = self.names(UNSERVED), self.copy_disk(old, new)
        self.has_noted_name(new.follow(), but=copied)
        self.assertEqual((len(self.names(UNSERVED)), self.names(UNSERVED) & before), (1, set()))
        self.assertEqual(len(self.verdict()), 1)

    def test_one_that_finds_its_dht_share_later_counts_once(self):
        node = Node(self, serves=False).follow()
        lab.wait_for(lambda: self.names(UNSERVED), "it has announced itself")
        self.is_named(node.serve().ip)
        lab.wait_for(lambda: not self.names(UNSERVED), "its first name ends")

    def test_a_managed_one_leaves(self):
        first, _ = self.start_two("--managed")
        first.follower.terminate()
        self.ends(first.follower)
        self.assertEqual(len(self.origin.publish(*self.WAIT, files={"a": b"1"})["machines"]), 1)


class CannotStart(Names):
    UNIT = {"DHT_FOLLOW_UNIT": "dht-follow@model.service"}

    def setUp(self):
        super().setUp()
        (self.good,) = self.followers(1)
        self.origin.publish(*self.WAIT, files={"a": b"1"})

    def jammed(self, **more):
        node = Node(self, **more)
        node.folder.mkdir()
        node.current.touch()
        return node

    def test_a_service_or_a_managed_follower_fails_the_verdict_with_its_reason(self):
        managed, service, mistyped = self.jammed(), self.jammed(), Node(self)
        self.ends(managed.follow("--managed").follower, 1)
        self.ends(service.follow(env=self.UNIT).follower, 1)
        self.ends(mistyped.follow("--min-free", "much", env=self.UNIT).follower, 2)
        for node, why in ((managed, "was not made by dht follow"),
                          (service, "was not made by dht follow"),
                          (mistyped, "--min-free")):
            self.row(node, why, state="interrupted")
        self.assertEqual(len(self.verdict(status=7)), 4)

    def test_also_without_dht_share_until_it_runs(self):
        node = self.jammed(serves=False)
        self.ends(node.follow("--managed").follower, 1)
        self.assertEqual(len(self.verdict(status=7)), 2)
        node.current.unlink()
        node.follow("--managed")
        self.assertEqual(len(self.verdict()), 2)

    def test_not_a_typed_command_and_not_over_a_running_follower(self):
        self.ends(self.jammed().follow().follower, 1)
        running = self.good.follower
        self.ends(self.good.follow(env=self.UNIT).follower, 1)
        self.assertEqual(len(self.verdict()), 1)
        running.kill()
        self.row(self.good, "does not run", state="interrupted")


class ManyFollowers(Names):
    LIMIT = 256

    def crowd(self, node, channels):
        """Connects a stand-in for a follower of each channel. Returns the connections."""
        top, links = node.shared.stat(), []
        status = {"current": 0, "sequence": 0, "list": "0" * 64, "progress": {"state": "waiting"}}
        for channel in channels:
            links.append(link := socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
            self.addCleanup(link.close)
            link.settimeout(lab.PATIENCE)
            lab.wait_for(lambda link=link: not link.connect_ex(
                f"\0dht-share/1/{top.st_dev:x}/{top.st_ino:x}"), "the service listens")
            link.send(json.dumps({"channel": channel, "follower": status}).encode())
            self.assertIn("address", json.loads(link.recv(4096)))
        return links

    def is_refused(self, node):
        self.assertIn(f"no room for more than {self.LIMIT}", self.ends(node.follower, 1))

    def test_the_last_one_takes_turns_and_the_next_does_not_start(self):
        node, other = Node(self), Signer("other").channel
        self.crowd(node, [other] * (self.LIMIT - 1))
        node.follow()
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        self.origin.publish("--batch", 1, "--stop-after", 1, *self.WAIT, files={"a": b"2"})
        self.have([node], {"a": b"2"})
        node.folder = node.shared / "second"
        self.is_refused(node.follow())
        self.assertEqual(self.names(UNSERVED), set())
        self.ends(node.follow("--once").follower)

    def test_stopped_followers_of_other_channels_count(self):
        node = Node(self)
        self.origin.publish(files={"a": b"1"})
        for link in self.crowd(node, [Signer(f"c{n}").channel for n in range(self.LIMIT)]):
            link.close()
        self.is_refused(node.follow())

    def test_one_ends_if_others_take_its_room_while_dht_share_restarts(self):
        node, = self.followers(1)
        lab.suspend(node.follower)
        node.service.end()
        self.crowd(node.serve(), [Signer("other").channel] * self.LIMIT)
        node.follower.send_signal(signal.SIGCONT)
        self.is_refused(node)


class TwoNetworks(Names, NetworkTest):
    """The publisher and the server have only Ethernet."""
    NETWORK, FABRIC = "10.47.0.0/24", "10.48.0.7"

    def node(self, *options):
        node = Node(self, serves=False, fabric=f"{self.FABRIC}/24")
        node.space.run("ip", "address", "add", "fd00::7/64", "dev", "ib0", "nodad")
        node.settings["to"], node.options = ["10.0.0.0/8", "fd00::/8"], options
        return node.serve().follow()

    def test_the_address_that_leads_to_the_servers_names_a_machine(self):
        node = self.node("--listen", "[::]:8480", "--listen", "0.0.0.0:8480")
        self.is_named(node.ip)
        self.origin.publish(*self.WAIT, files={"a": b"1"})
        rows = self.origin.publish(*self.WAIT, "--batch", 1, files={"a": b"2"})["machines"]
        self.assertEqual([row["ip"] for row in rows], [node.ip])

    def test_the_order_of_listen_wins_and_another_name_replaces_the_first(self):
        node = self.node("--listen", f"{self.FABRIC}:8480", "--listen", "10.47.0.3:8480")
        self.is_named(self.FABRIC)
        self.has_noted_name(node)
        self.origin.publish("--ignore", self.FABRIC, files={"a": b"1"})
        waiting = self.origin.sign(self.origin.source, *self.WAIT)
        self.reads(waiting, self.FABRIC)
        node.service.kill()
        node.service.wait()
        node.options = ()
        self.is_named(node.serve().ip)
        self.ends(waiting)


class ForeignAddress(Names, NetworkTest):
    """share.listen has an address that belongs to another machine."""
    VIRTUAL = "10.47.0.100"

    def node(self):
        node = Node(self, serves=False)
        (node.shared / "file").write_bytes(self.data)
        return node

    def providers(self):
        asking = self.origin.spawn(lab.DHT, "get", hashlib.sha256(self.data).hexdigest())
        return asking.communicate(timeout=lab.PATIENCE)[0].split()

    def test_a_clone_counts_under_its_own_address_and_withdraws_nothing(self):
        original, clone = self.node().serve().follow(), self.node()
        clone.settings["listen"] = [original.at]
        clone.serve().follow()
        lab.wait_for(lambda: {ip for ip, _ in self.names(UNSERVED)} == {clone.ip}, "it counts")
        clone.service.end()
        self.assertEqual(self.providers(), [original.at])
        self.is_named(original.ip)

    def test_a_virtual_address_is_announced_when_it_comes_and_left_to_its_next_holder(self):
        first, second, at = self.node(), self.node(), f"{self.VIRTUAL}:8480"
        for node in first, second:
            node.settings["listen"] = [at, node.at]
            node.serve()
        self.assertCountEqual(self.providers(), [first.at, second.at])
        first.space.add(f"{self.VIRTUAL}/32")
        lab.wait_for(lambda: at in self.providers(), "the first holder announces it")
        lab.suspend(first.service)
        first.space.remove(f"{self.VIRTUAL}/32")
        second.service.end()
        second.space.add(f"{self.VIRTUAL}/32")
        second.serve()
        first.service.end()
        self.assertCountEqual(self.providers(), [at, second.at])


class Tailnet(Names, NetworkTest):
    NETWORK, SERVER = "100.64.0.0/10", "100.64.0.1"

    def test_dht_share_fetches_from_the_networks_that_it_shares_with(self):
        node = Node(self, prefix=32)
        listed = self.origin.publish(files={"a": b"1"})["list"]
        lab.wait_for(lambda: node.ask(f"/sha256/{listed}")[0] < 400, "it finds the list")

    def with_settings(self, conf):
        """A command prefix that makes this file the machine's share.conf."""
        etc = own_machine.settings_folder()
        above = next(folder for folder in etc.parents if folder.exists())
        layer = self.folder / "layer" / etc.relative_to(above)
        layer.mkdir(parents=True)
        shutil.copy(conf, layer / "share.conf")
        return ("unshare", "--mount", "sh", "-ec",
                'mount -t overlay -o "lowerdir=$0:$1" none "$1"; shift; exec "$@"',
                self.folder / "layer", above)

    def test_a_running_follower_uses_a_network_that_is_added(self):
        node, own = Node(self, prefix=32), self.folder / "own.conf"
        own.write_text(f'share: {{ to = ( "{node.ip}/32" ); }};')
        node.follow(before=self.with_settings(own))
        self.is_named(node.ip)
        self.origin.publish(files={"a": b"1"})
        self.reads(node.follower, "outside the allowed networks")
        etc = own_machine.settings_folder()
        subprocess.run(["nsenter", "-m", "-t", str(node.follower.pid), "mount", "--bind", node.conf,
                        etc / "share.conf"], check=True)
        node.reaches(1)

    def test_remove_ends_the_old_address(self):
        old, new = Node(self, prefix=32).follow(), Node(self, prefix=32)
        self.has_noted_name(old)
        old.switch_off()
        self.copy_disk(old, new)
        self.ends(new.follow("--remove", before=self.with_settings(new.conf)).follower)
        self.assertEqual(self.names(), set())


lab.main()
