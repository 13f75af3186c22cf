# SPDX-License-Identifier: BSD-2-Clause
"""Lets the programs in build/ or BUILDDIR store data of each kind, and saves it as the samples of
their release (tests/system/stored/README.md). It needs root.

    python3 -B tests/system/harness/write_samples.py COMMIT [-k WORD]

COMMIT is the commit or tag from which the programs were built."""
import contextlib
import ctypes
import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
import unittest

import faulty
import fleet
import isolation
import joining
import kept
import lab
import own_machine
import provider
import raw
import renames
import samples
from batches import BatchTest
from channels import Node, Signer, contents, write
from file_lists import NEAR, ReleaseTest, sha

# What differs between two runs of one release, and what stands for it in a comparison.
VARIABLE = (
    (r"\b[0-9a-f]{128}([0-9a-f]{8})[0-9a-f]{16}", r"SIGNATURE \1 TIME "),  # of a record or label
    (r"0100000000000000[0-9a-f]{16}0000\b", "PUBLISHER"),
    (r"process \d+", "PROCESS"),
    (r"since\W+\d+", "SINCE"),
)
RANDOM_KEYS = ((r"[0-9a-f]{64}", "KEY"), (r"\b[0-9a-f]{2}\b", "ID"))
RANDOM_PEM = ((r"(?s)-----BEGIN.*?-----END", "PEM"),)
CLONE_NEWUTS = 0x04000000


def git(*words):
    return subprocess.check_output(["git", "-C", lab.TOP, *words], text=True).strip()


def find_release():
    """Takes COMMIT from the arguments. Returns its full name, and its version."""
    if len(sys.argv) < 2 or sys.argv[1].startswith("-") or os.geteuid() != 0:
        sys.exit(__doc__)
    commit = git("rev-parse", "--verify", f"{sys.argv.pop(1)}^{{commit}}")
    release = re.search(r"AC_INIT\(\[dht\], *\[(.*?)\]", git("show", f"{commit}:configure.ac"))[1]
    if release not in lab.dht("--version").stdout.split():
        sys.exit(f"{lab.DHT} is not of version {release}, which that commit has")
    return commit, release


isolation.enter()
COMMIT, RELEASE = find_release()
VERSION = samples.version_of(RELEASE)
saves_lists = unittest.skipUnless(VERSION == (0, 5, 0), "its follower saves no list in a release")


def since(*version):
    return unittest.skipIf(VERSION < version, f"{RELEASE} does not have this")


def save(kind, folder, variable=VARIABLE):
    """Saves the folder's contents, unless the previous sample has the same."""
    def comparable(entries):
        text = json.dumps(entries)
        for pattern, mask in variable:
            text = re.sub(pattern, mask, text)
        return text

    entries, path = samples.pack(folder), samples.FOLDER / kind / f"{RELEASE}.json"
    earlier = [one for one in samples.load(kind) if one.version < VERSION]
    if earlier and comparable(earlier[-1].entries) == comparable(entries):
        print(f"{kind} is as in {earlier[-1].release}", end=" ", file=sys.stderr)
        path.unlink(missing_ok=True)
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(samples.to_text(
        {"release": RELEASE, "commit": COMMIT, "time": int(time.time())}, entries))


def output(run):
    assert run.returncode == 0, run.stderr
    return run.stdout


def secret(path, text):
    path.touch(0o600)
    path.write_text(text)
    return path


def wait_still(folder, *wanted):
    """Waits until the folder has files with these contents, and no longer changes."""
    def is_still():
        with contextlib.suppress(FileNotFoundError):
            if set(wanted) <= set(contents(folder).values()):
                before = samples.pack(folder)
                time.sleep(1.5)
                return samples.pack(folder) == before
        return False
    lab.wait_for(is_still, f"{folder} no longer changes")


class Server(lab.FolderTest):
    def test_state_and_exports(self):
        place = kept.Kept("batch", address="127.63.0.1")
        self.addCleanup(place.end)
        server = place.start()
        with lab.Client(place.address) as client:
            for key, ip, port in samples.RECORDS:
                client.ask(raw.announce(raw.txid(), [bytes.fromhex(key)], ip, port, samples.TTL_S))
            for key, ip, port in samples.WITHDRAWN:
                client.ask(raw.withdraw(raw.txid(), [bytes.fromhex(key)], ip, port))
        for form in "ndjson", "compact":
            fleet.ctl(server, "export", "--format", form, self.folder / f"export.{form}")
        server.wait_written(1)
        self.assertEqual(server.stop()[0], 0)
        shutil.copy(place.path / "state", self.folder)
        save("server", self.folder)

    def test_keys(self):
        secret(self.folder / "cluster.key", output(lab.dhtctl("keygen")))
        # No program writes a client's key, so the sample is a file that the release accepts.
        key = secret(self.folder / "client.key", f"ci {samples.CLIENT_KEY.hex()}\n")
        server = self.other_server({"clients": {"require_auth": True, "keys_file": str(key)}})
        output(lab.dht("-S", server.address, "--key", key, "put", "aa"))
        save("keys", self.folder, RANDOM_KEYS)

    @since(0, 4)
    def test_share_key(self):
        secret(self.folder / "share.key", output(lab.dhtctl("keygen")))
        save("share-key", self.folder, RANDOM_KEYS)


@since(0, 3)
class Tokens(own_machine.OwnEtc):
    def cluster(self, addresses, **settings):
        """Returns the first server."""
        key = secret(self.folder / "key", f"{samples.CLUSTER_KEY.hex()}\n")
        servers = fleet.Fleet(0, lab.merged(fleet.BRISK, {
            "cluster": {"key_file": str(key), **settings}}), key=False)
        self.addCleanup(servers.end)
        for address in addresses:
            own_machine.run("ip", "address", "add", address, "dev", "lo")
            servers.add(address=address)
        lab.wait_for(lambda: fleet.status(servers.servers[0])["members"] == len(addresses),
                     "the servers know each other")
        return servers.servers[0]

    def test_tokens(self):
        def write_tokens(name, server, network):
            for kind in ("server", "client") if VERSION >= (0, 4) else ("server",):
                write_to = tokens / f"{kind}-{name}"
                write_to.write_text(output(lab.dhtctl(
                    "-s", server.folder / "control", "token", network,
                    *(["--client"] if kind == "client" else []))))

        tokens = self.folder / "tokens"
        tokens.mkdir()
        pair = self.cluster(["192.0.2.11", "192.0.2.12"])
        write_tokens("plain", pair, "192.0.2.0/24")
        write_tokens("named", self.cluster(["2001:db8::11"], name="lab", replicas=5,
                                           write_quorum=4), "2001:db8::/64")
        if VERSION >= (0, 4):
            for name, keys in (("one-key", [samples.SHARE_KEY]),
                               ("two-keys", [samples.SHARE_KEY, samples.NEXT_SHARE_KEY])):
                secret(self.etc / "share.key", "".join(f"{key.hex()}\n" for key in keys))
                write_tokens(name, pair, "192.0.2.0/24")
        save("tokens", tokens)


@since(1, 5)
class Client(joining.Machines):
    def test_servers(self):
        cluster, machine = self.cluster(1, 2), self.machine(21)
        with open("/etc/hosts", "a") as hosts:
            hosts.write(f"192.0.2.1 {samples.SERVER_NAME}\n")
        machine.join(self.token(cluster, "--client"), "-S", samples.SERVER_NAME)
        cluster.add(address="192.0.2.4")
        known = machine.path(joining.KNOWN)
        lab.wait_for(lambda: known.exists() and "192.0.2.4" in known.read_text(), "the new server")
        folder = self.folder / "sample"
        folder.mkdir()
        for path in known, machine.path("client.ini.d/20-cluster.ini"):
            shutil.copy(path, folder)
        save("servers", folder)


@since(1, 4)
class Mirror(lab.FolderTest):
    def test_key_and_hosts(self):
        # The sample's folders etc and lib are /etc and /var/lib.
        hosts = self.folder / "etc" / samples.HOSTS
        hosts.parent.mkdir(parents=True)
        hosts.write_text(samples.OWN_HOSTS)
        (self.folder / "lib").mkdir()
        subprocess.run(["unshare", "--mount", "sh", "-ec",
                        'mount -n --bind lib /var/lib; mount -n --bind etc /etc; "$0" mirror add',
                        lab.DHT], cwd=self.folder, env=lab.clean_environment(), check=True)
        save("mirror", self.folder, RANDOM_PEM)


class Holding(provider.Provider):
    """Sends the first bytes, and keeps the connection open."""

    def answer(self, handler, start):
        self.begin(handler, start, len(self.data))
        handler.send(start, samples.ARRIVED)
        handler.rfile.read(1)


class Fetches(ReleaseTest):
    def setUp(self):
        self.server = self.other_server()
        super().setUp()
        self.top = self.folder / "top"
        self.target = self.top / "target"
        self.target.mkdir(parents=True)

    def listed(self, folder, files, modes):
        write(folder, files)
        samples.set_modes(folder, modes)
        return output(lab.dht("index", folder)).strip()

    def interrupt(self, *arguments, staged=()):
        """Kills a fetch when it has the first part of PARTIAL, and these contents."""
        self.offer(Holding, samples.PARTIAL)
        process = self.start(*arguments)
        wait_still(self.target, samples.PARTIAL[:samples.ARRIVED], *staged)
        renames.crash(process)
        process.wait()

    def before_update(self, has_all):
        """Fetches BEFORE, and offers AFTER. Returns the hash of its list."""
        first = self.listed(self.source / "1", samples.BEFORE, samples.BEFORE_MODES)
        second = self.listed(self.source / "2", samples.AFTER, samples.AFTER_MODES)
        shutil.copy(self.source / "2/SHA256SUMS", self.top / "list")
        if not has_all:
            (self.source / "2/~partial").unlink()
        self.share()
        self.is_shared(self.source)
        self.fetch(first)
        return second

    @since(0, 3)
    def test_list(self):
        self.listed(self.target, samples.LISTED, samples.LISTED_MODES)
        save("list", self.target)

    @since(1, 5)
    def test_list_in_a_closed_folder(self):
        folder = self.source / "closed/model"
        write(folder, samples.LISTED)
        folder.parent.chmod(0o700)
        self.share()
        self.is_shared(self.source)
        output(lab.dht("index", folder))
        save("list-closed", folder)

    def test_fetch(self):
        self.interrupt(sha(samples.PARTIAL), "-o", self.target / "file")
        save("fetch", self.target)

    def words(self, *arguments):
        to = () if "-o" in arguments else ("-o", self.target)
        return "-S", self.server.address, "fetch", *NEAR, *to, *arguments

    @since(0, 3)
    def test_update(self):
        self.interrupt("--list", self.before_update(has_all=False),
                       staged=[samples.AFTER[name] for name in ("changed", "in/whole", "keys/key")])
        save("update", self.top)

    @since(0, 4)
    def test_switch(self):
        # The update is killed at the first rename at which some files are old and some new.
        second, before = self.before_update(has_all=True), samples.pack(self.target)
        for number in range(1, 100):
            shutil.rmtree(self.target)
            self.target.mkdir()
            samples.unpack(before, self.target)
            self.assertTrue(renames.kill_at(
                number, self.target, [lab.DHT, *self.words("--list", second, "--delete")],
                lab.clean_environment()))
            found = contents(self.target)
            if len({found.get(name) == samples.AFTER[name]
                    for name in ("changed", "in/whole", "~partial")}) == 2:
                break
        save("switch", self.top)


@since(0, 5)
class Channels(BatchTest):
    """A sample is a machine's home, without its settings and the cache of hashes."""

    def setUp(self):
        self.server = self.other_server()
        super().setUp()
        self.signer = Signer(seed=samples.SIGNING_SEED)
        self.channel, self.key = self.signer.channel, self.signer.save(self.key)
        self.origin.switch_off()
        self.origin, self.node = Node(self, ip="127.63.0.2"), Node(self, ip="127.63.0.3")

    def save(self, **machines):
        for node in machines.values():
            wait_still(node.home)
        for node in self.origin, self.node:
            node.switch_off()
        for kind, node in machines.items():
            node.conf.unlink()
            for name in "hashes.pieces", "hashes.folders":
                shutil.rmtree(node.home / ".cache/dht" / name, ignore_errors=True)
            (node.home / ".cache/dht/hashes").unlink(missing_ok=True)
            save(kind.replace("_", "-"), node.home)

    def publish(self, *numbers):
        self.row(self.follow(self.node))
        for number in numbers:
            label = ("--label", f"v{number}") if VERSION >= (1, 0) else ()
            self.origin.publish(*self.WAIT, *label, files=samples.release(number))

    def test_signing_key(self):
        folder = self.folder / "made"
        folder.mkdir()
        write(self.origin.source, samples.release(1))
        publisher = self.origin.start("-o", "json", "publish", "model", self.origin.source)
        self.ends(publisher)
        (folder / "channel").write_text(json.load(publisher.stdout)["channel"])
        shutil.copy(self.origin.home / ".config/dht/signing.key", folder)
        save("signing-key", folder, RANDOM_KEYS)

    def test_two_releases(self):
        self.publish(1, 2)
        self.save(publisher=self.origin, follower=self.node)

    @since(1, 5)
    def test_signers(self):
        """Each term has a release of its first signer. The second term removes ann."""
        people = {name: Signer(name, seed) for name, seed in samples.SIGNER_SEEDS.items()}
        self.publish(1)
        for number, names in (2, ["ann", "ci"]), (3, ["ci"]):
            listed = self.folder / "signers"
            listed.write_text("".join(f"{people[name].channel}\n" for name in names))
            self.origin.publish("--signers", listed, *self.WAIT, name=self.channel)
            write(self.origin.source, samples.release(number))
            self.ends(self.origin.start(
                "publish", self.channel, self.origin.source, "--label", f"v{number}", *self.WAIT,
                "--signing-key", people[names[0]].save(self.folder / "signer.key")))
        self.save(follower_signers=self.node)

    def test_a_waiting_follower(self):
        self.publish(1)
        write(self.origin.source, {**samples.release(2), **samples.LATE})
        listed = output(lab.dht("index", self.origin.source)).strip()
        (self.origin.source / "late").unlink()
        self.origin.publish("--list", listed)
        self.row(self.node, "nobody has", state="waiting")
        wait_still(self.node.folder, samples.release(2)["sub/own"])
        self.save(follower_waiting=self.node)

    def crash_with_list(self):
        """Starts the follower, and crashes it before it removes the list that its fetch saves."""
        before = samples.pack(self.node.folder)
        for number in itertools.count(1):
            with renames.hitting(self.node.folder, number, kind=faulty.UNLINK) as (env, rule):
                follower = self.follow(self.node, env=env).follower
                lab.wait_for(lambda: rule.hits, f"unlink {number}")
                renames.crash(follower)
                follower.wait()
            if list(self.node.folder.glob("releases/*/SHA256SUMS")):
                return
            shutil.rmtree(self.node.folder)
            self.node.folder.mkdir()
            samples.unpack(before, self.node.folder)

    @saves_lists
    def test_a_follower_that_crashes_in_a_download(self):
        self.publish(1)
        self.stop(self.node)
        self.origin.publish(files=samples.release(2))
        self.crash_with_list()
        self.save(follower_crashed=self.node)

    @saves_lists
    def test_a_follower_that_crashes_in_a_repair(self):
        self.publish(1)
        self.stop(self.node)
        (self.node.current / "sub/own").unlink()
        self.crash_with_list()
        self.save(follower_repaired=self.node)

    def stop_in_turn(self, sequence):
        """Stops the follower while its command runs for this release."""
        lab.wait_for(lambda: self.started(sequence), "the command starts")
        wait_still(self.node.home)
        for process in self.origin.processes:
            process.kill()
        self.stop(self.node)
        self.hold(sequence).unlink()

    @since(0, 6)
    def test_a_follower_in_its_turn(self):
        self.publish(1)
        self.hold(2).touch()
        self.stage(samples.release(2))
        self.stop_in_turn(2)
        self.save(follower_turn=self.node)

    @since(0, 7)
    def test_an_unfinished_rollback(self):
        self.publish(1, 2)
        self.hold(3).touch()
        self.origin.sign("--rollback", "--batch", 1, *self.WAIT)
        self.stop_in_turn(3)
        self.save(rollback=self.node)

    def test_private_files(self):
        # 0.6.0 also lets a dht share that a user has started read them, by an ACL.
        node, user = self.node, samples.OWNER if VERSION == (0, 6, 0) else 0
        node.switch_off()
        key = secret(self.folder / "share.key", f"{samples.SHARE_KEY.hex()}\n")
        node.settings["key_file"] = str(key)
        write(node.source, samples.PRIVATE)
        samples.set_modes(node.source, samples.PRIVATE_MODES)
        self.folder.chmod(0o755)
        own_machine.run("chown", "-R", user, node.home, key)
        node.configure()
        node.start_service(user=user)
        node.wait_sharing()
        node.publish(node.source, "--key-file", key)
        self.row(node.follow("--key-file", key), state="complete")
        shutil.rmtree(node.source)
        self.save(follower_private=node)


own_machine.enter()
own_machine.need_machine()
# A lock file has the name of its host.
assert ctypes.CDLL(None).unshare(CLONE_NEWUTS) == 0
socket.sethostname("sample")
lab.main()
