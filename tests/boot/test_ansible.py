# SPDX-License-Identifier: BSD-2-Clause
"""The playbook with Debian's Ansible, by the commands of examples/ansible/README.md. It reaches
booted machines by ssh, as a user who may use sudo.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's. The
tests of Fleet tell one story, in the order of their names, and those of HandMadeFleet another.
tests/stages-packages.sh names each class.
"""
import contextlib
import hashlib
import json
import re
import runpy
import shlex
import shutil
import subprocess
import sys
import threading
import unittest
from unittest import mock

import artifacts
import days
import lab
import manual
import releases
import repository
import terminal
from artifacts import here, scratch
from repository import VERSION

FOLDER, VAULT, CHANNEL, PLAY, PUBLISH, CHECK = (
    command.text for command in manual.commands("examples/ansible/README.md"))
ADDRESSES = dict(zip(("server1", "server2", "server3", "member1"), (*days.ADDRESSES, "192.0.2.21")))
SERVERS, FOLLOWERS = list(ADDRESSES)[:3], list(ADDRESSES)[1:]
INVENTORY, VAULT_FILE = "production/inventory.yml", "production/group_vars/dht/vault.yml"
SOURCE, APP, FOLLOWER = "/srv/models/next", "/srv/models/app", "dht-follow@app"
RECORD = hashlib.sha256(b"a record").hexdigest()
# Neither Ansible nor a shell may expand anything in it before the follower runs it.
COMMAND = f'''echo "$DHT_SEQUENCE" ~ '$HOME' >{APP}/ran'''
SETTINGS = """[defaults]
remote_user = {user}
private_key_file = {home}/id
vault_password_file = {home}/password
host_key_checking = false
interpreter_python = /usr/bin/python3
timeout = {seconds}
[ssh_connection]
ssh_args = -F none -o ControlMaster=auto -o ControlPersist=5m -o UserKnownHostsFile=/dev/null
"""


def new_key():
    return lab.random_bytes(32).hex()


def steps(output):
    """(task, result, machine) for each task that has run, in order."""
    return [(task.partition("]")[0], result, name) for task in output.split("\nTASK [")[1:]
            for result, name in re.findall(r"(?m)^(ok|changed): \[(\w+)", task)]


class Controller:
    """The administrator's machine. It has a copy of the example, Ansible, and this build's dht."""

    def __init__(self, bed, space):
        self.space, self.home = space, scratch(bed.defer)
        self.folder = shutil.copytree(manual.SOURCE / "examples/ansible", self.home / "fleet")
        self.inventory = self.folder / INVENTORY
        for path in artifacts.debs("dht-share"):
            here("dpkg-deb", "-x", path, self.home)
        library, = self.home.glob("usr/lib/*/libdht.so.0")
        self.env = {"HOME": str(self.home), "LC_ALL": "C.UTF-8", "ANSIBLE_NOCOLOR": "1",
                    "PATH": f"{self.home}/usr/bin:/usr/bin:/bin",
                    "LD_LIBRARY_PATH": str(library.parent)}
        here("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / "id")
        (self.home / "password").write_text("a password\n")
        (self.folder / "ansible.cfg").write_text(
            SETTINGS.format(user=terminal.USER, home=self.home, seconds=lab.PATIENCE))
        bed.defer(self.hang_up)

    def run(self, text):
        return subprocess.run([*self.space.starter, "sh", "-c", text], cwd=self.folder,
                              env=self.env, text=True, stdin=subprocess.DEVNULL, timeout=lab.LIMIT,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

    def type(self, text):
        run = self.run(text)
        assert run.returncode == 0, f"{text}\n{run.stdout}"
        return run.stdout

    def edit(self, old, new):
        assert old in self.inventory.read_text(), old
        self.inventory.write_text(self.inventory.read_text().replace(old, new))

    @contextlib.contextmanager
    def edited(self, *changes):
        """Changes the inventory for a while. Each change is a pair for edit()."""
        before = self.inventory.read_text()
        for change in changes:
            self.edit(*change)
        yield
        self.inventory.write_text(before)

    def set(self, name, value):
        """Sets a variable for all machines. None deletes it."""
        text = re.sub(f"(?m)^    {name}: .*\n", "", self.inventory.read_text())
        line = "" if value is None else f"    {name}: {json.dumps(value)}\n"
        self.inventory.write_text(text.replace("  vars:\n", f"  vars:\n{line}"))

    def hang_up(self):
        """Ends the connections that ssh keeps open."""
        self.run('for one in ~/.ansible/cp/*; do ssh -F none -S "$one" -O exit any; done')


class Site(unittest.TestCase):
    """A controller, a repository, and a booted machine for each entry of `addresses`."""
    addresses = {}

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.keyring = repository.Keyring(cls.bed.defer)
        cls.web = repository.WebServer(cls.bed, "192.0.2.2")
        cls.controller, cls.hosts = Controller(cls.bed, cls.web.space), {}
        cls.controller.edit("https://apt.example.org/dht", cls.web.url)
        for name, address in cls.addresses.items():
            cls.hosts[name] = days.Host(cls.bed, address, "managed")
        days.at_once(cls.prepare, list(cls.hosts.values()))
        cls.first, cls.member = cls.hosts.get("server1"), cls.hosts.get("member1")
        cls.secrets, cls.values = set(), {}

    @classmethod
    def prepare(cls, host):
        """A fresh Debian that admits the administrator."""
        host.boot()
        repository.forget_debian(host)
        assert host.type("python3", "-c", "import apt", check=False).returncode != 0
        terminal.make_user(host.system)
        host.type("usermod", "--password", "*", terminal.USER)
        host.system.put(f"{terminal.USER} ALL=(ALL) NOPASSWD: ALL\nDefaults !fqdn\n",
                        "/etc/sudoers.d/user", mode=0o440)
        host.system.put(cls.controller.home / "id.pub", f"{terminal.HOME}/.ssh/authorized_keys")
        host.type("sh", "-c", 'echo "127.0.1.1 $(uname -n)" >>/etc/hosts')

    # ---- Running the playbook ----

    def play(self, text=PLAY, status=0):
        """Returns what it prints. With -vvv and --diff, that is all that Ansible can show."""
        run = self.controller.run(f"{text} -vvv --diff")
        for secret in self.secrets:
            self.assertFalse(secret in run.stdout, "a key is in Ansible's output")
        self.assertFalse("WARNING" in run.stdout, re.findall(r".*WARNING.*\n.*", run.stdout))
        self.assertEqual(run.returncode, status,
                         re.findall(r"(?ms)^(?:fatal|failed|ERROR).*?^}", run.stdout) or run.stdout)
        return run.stdout

    def refuses(self, *reasons, text=PLAY):
        """A run fails for all these reasons, after the survey and before any other play."""
        said = self.play(text, status=2)
        failures = "".join(re.findall(r"(?ms)^fatal.*?^}", said))
        for reason in reasons:
            self.assertIn(reason, failures)
        self.assertEqual(len(re.findall(r"(?m)^PLAY \[", said)), 1)

    def changes(self, text=PLAY):
        """Returns {machine: the names of the tasks that report a change there}."""
        found = {}
        for task, result, name in steps(self.play(text)):
            if result == "changed":
                found.setdefault(name, set()).add(task)
        return found

    def processes(self):
        return {(name, unit): host.system.pid_of(unit) for name, host in self.hosts.items()
                for unit in ("dht", "dht-share", FOLLOWER)}

    def changes_nothing(self, text=PLAY):
        before = self.processes()
        self.assertEqual(self.changes(text), {})
        self.assertEqual(self.processes(), before)

    def offer(self, version, paths):
        self.web.offer(paths)
        self.keyring.index(self.web.folder)
        shutil.copy(self.web.folder / "dht.asc", self.controller.folder)
        self.controller.set("dht_version", version)

    def play_on_member(self, followers, status=0):
        """Runs the playbook for the member alone, with another value for dht_followers."""
        values = shlex.quote(json.dumps({"dht_followers": followers}))
        return self.play(f"{PLAY} --limit member1 -e {values}", status)

    def set_keys(self, cluster, share):
        self.secrets.update(cluster + share)
        (self.controller.folder / VAULT_FILE).write_text(
            json.dumps({"dht_cluster_keys": cluster, "dht_share_keys": share}))
        self.controller.type(f"ansible-vault encrypt {VAULT_FILE}")

    # ---- Looking at the fleet ----

    def is_healthy(self, version=VERSION, port=8470, servers=SERVERS):
        for name in servers:
            self.hosts[name].type("dhtctl", "wait", "--healthy", "--members", len(servers),
                                  seconds=lab.PATIENCE)
            status = self.hosts[name].status()[1]
            self.assertEqual((status["version"], status["port"], status["known"]),
                             (version, port, len(servers)))
        for name, host in self.hosts.items():
            self.assertEqual(list(repository.versions(host).values()),
                             [version] * (4 if name in servers else 3))

    def release(self, followers=FOLLOWERS):
        """A new release reaches exactly these machines."""
        text = json.dumps(lab.random_bytes(8).hex())
        self.first.system.put(text, f"{SOURCE}/config.json")
        self.first.type("sh", "-c", f"cd && {PUBLISH} --expect {len(followers)}", env=self.values,
                        seconds=lab.BOOT)
        self.assertEqual([name for name, host in self.hosts.items() if text == host.type(
            "cat", f"{APP}/current/config.json", check=False).stdout], followers)

    @contextlib.contextmanager
    def no_lookup_fails(self, what):
        """A client with the default settings asks all the time."""
        done, results = threading.Event(), []

        def ask():
            while not done.wait(0.1):
                results.append(self.controller.run(
                    f"dht -S {','.join(days.ADDRESSES)} get {RECORD}"))
        thread = threading.Thread(target=ask)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
        self.assertGreater(len(results), 0)
        self.assertEqual([run.stdout for run in results if "192.0.2.7:80" not in run.stdout], [])
        print(f"FIGURE: none of {len(results)} lookups has failed in {what}", file=sys.stderr)


class Alone(Site):
    """The mistakes for which no machine has to be asked. There is none, so a run that got past the
    check would end with another status."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for text in (FOLDER, VAULT):
            cls.controller.type(text)
        cls.channel = cls.controller.type(CHANNEL).split()[-1]
        cls.controller.edit("app@KEY", cls.channel)

    def test_groups_addresses_and_networks(self):
        with self.controller.edited(
                ("dht_members:", "dht_member:"),
                ("dht_address: 192.0.2.11", "dht_address: server1.example.org"),
                ("dht_address: 192.0.2.12", "dht_address: 127.0.0.1"),
                (", dht_address: 192.0.2.13", ""),
                ("192.0.2.0/24", "[192.0.2.0/24, lan.example.org, 198.51.100.7/24]"),
                ("uninstalls dht from these machines\n      hosts:", "\n      hosts: {server2: }")):
            self.refuses("in neither dht_servers nor dht_members", "take it out of dht_servers",
                         "dht_address of server1 must be an IP address", "cannot reach server2",
                         "no dht_address for server3", "'lan.example.org'", "198.51.100.7/24")

    def test_a_removed_machine_with_the_address_of_another(self):
        with self.controller.edited(
                ("  vars:\n", "        old: {ansible_host: 192.0.2.13}\n  vars:\n")):
            self.refuses("removing old would purge server3")

    def test_a_removal_that_would_lose_records_or_hit_another_fleet(self):
        # Only Ansible's own Python is sure to have yaml, which this check does not use.
        with mock.patch.dict(sys.modules, yaml=mock.Mock()):
            filters = runpy.run_path(self.controller.folder / "filter_plugins/dht_machine.py")
        check, key = filters["mistakes"], "a" * 64

        def mistakes(peers, records=1, own_key=key):
            found = {"packages": {"dht": {"state": "installed"}}, "status": {"records": records},
                     "peers": [{"address": one, "state": state} for one, state in peers.items()],
                     "key_digests": {"share": [hashlib.sha256(own_key.encode()).hexdigest()]}}
            old = {"group_names": ["dht_removed"], "groups": {"dht_servers": ["new"]},
                   "dht_share_keys": [key], "dht_found": found}
            return "".join(check("old", {"old": old, "new": {"dht_address": "192.0.2.11"}},
                                 ["old", "new"]))
        joined = {"192.0.2.11": "alive"}
        self.assertEqual((mistakes(joined), mistakes({}, records=0)), ("", ""))
        for peers in ({}, {"192.0.2.11": "dead"}, {"192.0.2.12": "alive"}):
            self.assertIn("its records would be lost", mistakes(peers))
        self.assertIn("another fleet", mistakes(joined, own_key="b" * 64))

    def test_other_variables(self):
        with self.controller.edited(
                ("dht_port: 8470", "dht_port: http\n    dht_users: ci\n    dht_encryption: on"),
                ("[/srv/models]", "[srv/models]")):
            self.refuses("dht_port must be", "dht_users must be", "dht_encryption must be",
                         "dht_folders must be")
        with self.controller.edited(("dht_wait:", "dht_weight:")):
            self.refuses("the inventory has no dht_wait")

    def test_followers(self):
        second = f"dht_followers:\n      - {{channel: {self.channel}, folder: /srv/models/b}}\n"
        for old, new, reason in ((self.channel, "app@KEY", "a follower needs"),
                                 (f"folder: {APP}", "folder: app", "a follower needs"),
                                 ("options: [", "options: --keep 3  # [", "a follower needs"),
                                 ("options: [", "option: [", "a follower needs"),
                                 ("dht_followers:\n", second, "channels of the same name")):
            with self.controller.edited((old, new)):
                self.refuses(reason)

    def test_each_inventory_has_its_own_vault(self):
        run = self.controller.type
        staging = PLAY.replace("production", "staging")
        run(f"cp -r production staging && cp -r production/group_vars . && "
            f"cp {INVENTORY} staging/other.yml")
        self.refuses("is the same vault", "keys to every inventory",
                     "other.yml uses the same vault", text=staging)
        run("rm -r group_vars staging/group_vars staging/other.yml")
        self.refuses("dht_cluster_keys must be a list", text=staging)
        for text in (FOLDER, VAULT):
            run(text.replace("production", "staging"))
        keys = [set(re.findall(r"\w{64}", run(f"ansible-vault view {name}/group_vars/dht/*")))
                for name in ("production", "staging")]
        self.assertEqual(len(keys[0] | keys[1]), 4)
        self.assertIn("UNREACHABLE", self.play(f"{staging} --limit member1", status=4))

    def test_the_vault_may_be_beside_the_playbook_if_the_inventory_is(self):
        self.controller.type("mkdir ../flat && cp -r dht.yml tasks library filter_plugins "
                             "ansible.cfg production/* ../flat")
        said = self.play(f"cd ../flat && {PLAY.replace('production/', '')} --limit member1", 4)
        self.assertIn("UNREACHABLE", said)


class Fleet(Site):
    """Three servers and a member, which only the playbook changes."""
    addresses = ADDRESSES

    def test_01_before_any_machine_has_dht(self):
        for text in (FOLDER, VAULT):
            self.controller.type(text)
        vault = self.controller.type(f"ansible-vault view {VAULT_FILE}")
        self.controller.type(VAULT)
        self.assertEqual(self.controller.type(f"ansible-vault view {VAULT_FILE}"), vault)
        self.values["channel"] = self.controller.type(CHANNEL).split()[-1]
        self.secrets.update(re.findall(r"\w{64}", vault))
        self.controller.edit("app@KEY", self.values["channel"])
        self.offer(releases.LAST, artifacts.old_debs(releases.LAST))
        self.assertEqual(set(self.changes(CHECK)), set(ADDRESSES))
        for host in self.hosts.values():
            host.type("test", "!", "-e", "/etc/apt/sources.list.d/dht.list")
        # The keys of the story come from the seed, because two random ones may have the same id.
        self.values["cluster"], self.values["share"] = new_key(), new_key()
        self.set_keys([self.values["cluster"]], [self.values["share"]])

    def test_02_the_last_release(self):
        self.play()
        self.is_healthy(releases.LAST)
        self.first.system.put(self.controller.home / "app.key", "/root/app.key", mode=0o600)
        self.release()
        self.member.type("dht", "put", RECORD, "--ip", "192.0.2.7", "--port", 80, "--ttl", "1d")
        self.assertEqual(self.controller.type(
            f"curl -so /dev/null -w '%{{http_code}}' {self.member.address}:8480/sha256/{RECORD}"),
            "426")  # it demands TLS

    def test_03_a_stopped_follower_is_started(self):
        self.member.type("systemctl", "stop", FOLLOWER)
        for text in (CHECK, PLAY):
            self.assertIsNone(self.member.system.pid_of(FOLLOWER))
            self.assertEqual(set(self.changes(f"{text} --limit member1,server2")), {"member1"})
        self.assertIsNotNone(self.member.system.pid_of(FOLLOWER))

    def test_04_an_upgrade_under_a_client(self):
        self.offer(VERSION, artifacts.debs("dht-share"))
        with self.no_lookup_fails("the upgrade"):
            said = self.play()
        self.is_healthy()
        self.assertEqual([(task.split()[0], name) for task, _, name in steps(said)
                          if task.startswith(("Wait", "Install"))],
                         [(verb, name) for name in SERVERS for verb in ("Wait", "Install", "Wait")]
                         + [("Install", "member1")])

    def test_05_a_second_run_and_a_check_change_nothing(self):
        for text in (PLAY, CHECK):
            self.changes_nothing(text)

    def test_06_a_changed_port_a_changed_follower_and_a_removed_one(self):
        self.controller.edit("dht_port: 8470", "dht_port: 9470")
        self.controller.edit("server2: {", "server2: {dht_followers: [], ")
        self.controller.edit("""'test -s "$DHT_RELEASE/config.json"'""", json.dumps(COMMAND))
        self.assertIn("Set up the followers", self.changes()["member1"])
        self.is_healthy(port=9470)
        self.assertEqual(list(self.hosts["server2"].system.path("/etc/systemd").rglob("*follow*")),
                         [])
        self.release(FOLLOWERS[1:])
        self.assertEqual(self.member.type("cat", f"{APP}/ran").stdout, "2 /root $HOME\n")
        self.changes_nothing(CHECK)

    def test_07_no_server_restarts_while_another_is_dead(self):
        self.controller.hang_up()
        self.hosts["server3"].lose_power()
        lab.wait_for(lambda: self.first.status()[1]["members"] == 2, "the server's death")
        before = [self.hosts[name].system.pid_of("dht") for name in SERVERS[:2]]
        self.controller.edit("dht_port: 9470", "dht_port: 8470")
        said = self.play(f"{PLAY} --limit '!server3' -e dht_wait=1s", status=2)
        self.assertIn("[Wait until this server may go down", said.split("\nTASK ")[-1])
        self.assertEqual([self.hosts[name].system.pid_of("dht") for name in SERVERS[:2]], before)

    def test_08_a_rebuilt_server_and_the_rest_of_that_change(self):
        self.hosts["server3"].system.end()
        self.hosts["server3"] = days.Host(self.bed, ADDRESSES["server3"], "managed")
        self.prepare(self.hosts["server3"])
        lab.wait_for(lambda: "wait for a restart" in str(self.first.status()[1]["reasons"]),
                     "the first server's restart to be overdue")
        self.play()
        self.is_healthy()
        self.assertIn("192.0.2.7", self.hosts["server3"].type("dhtctl", "lookup", RECORD).stdout)
        self.changes_nothing(CHECK)

    def test_09_keys_that_would_split_the_fleet_are_refused(self):
        cluster, share, other = self.values["cluster"], self.values["share"], new_key()
        for keys, reason in ((([other], [share]), "dht_cluster_keys skips a step"),
                             (([cluster], [other, share]), "dht_share_keys skips a step"),
                             (([cluster, other[1:]], [share]), "dht_cluster_keys must be a list")):
            self.set_keys(*keys)
            self.refuses(reason)
        self.set_keys([cluster], [])
        self.refuses("dht_share_keys is empty")

    def test_10_both_keys_are_rotated_under_a_client(self):
        old = self.values["cluster"], self.values["share"]
        new, before, old_ids = (new_key(), new_key()), self.processes(), self.first.keys()
        with self.no_lookup_fails("the rotation"):
            for step in ((old, new), (new, old), (new,)):
                self.set_keys(*map(list, zip(*step)))
                self.play()
        self.assertEqual(self.processes(), before)
        self.is_healthy()
        (new_id,), = {tuple(self.hosts[name].keys()) for name in SERVERS}
        self.assertNotIn(new_id, old_ids)
        # This fetch has only the new key, and no dht share that could give it a pass.
        (self.controller.home / "share.key").touch(0o600)
        (self.controller.home / "share.key").write_text(f"{new[1]}\n")
        self.release(FOLLOWERS[1:])
        digest = self.first.type("sha256sum", f"{SOURCE}/config.json").stdout.split()[0]
        self.controller.type(f"dht -S {self.first.address} fetch {digest} -o ~/got --wait 2m "
                             f"--key-file ~/share.key --neighbours {days.NETWORK}")
        self.changes_nothing()

    def test_11_a_mistyped_key_leaves_the_working_follower(self):
        wanted = {"channel": self.values["channel"], "folder": APP}
        # One mistyped key in 16 is valid, as this one is.
        other = self.controller.type(CHANNEL.replace("app.key", "other.key")).split()[-1]
        before = self.member.system.pid_of(FOLLOWER)
        for channel, reason in ((f"app@{'0' * 64}", "is mistyped"),
                                (other, "would replace the working follower"),
                                (f"a{wanted['channel']}", "would replace the working follower")):
            self.assertIn(reason, self.play_on_member([{**wanted, "channel": channel}], status=2))
            self.assertEqual(self.member.system.pid_of(FOLLOWER), before)
        self.first.system.put(self.controller.home / "other.key", "/root/app.key", mode=0o600)
        self.first.type("sh", "-c", f"cd && {PUBLISH.partition(' --wait')[0]}",
                        env={"channel": other})
        self.controller.edit(wanted["channel"], other)
        self.values["channel"] = other
        self.play(f"{PLAY} --limit member1")
        self.release(["member1"])

    def test_12_a_hook_and_then_the_last_follower_is_deleted_from_the_list(self):
        plain = [{"channel": self.values["channel"], "folder": APP}]
        self.play_on_member(plain)
        self.assertNotIn("--run", self.member.system.show(FOLLOWER, "ExecStart")["ExecStart"])
        values = shlex.quote(json.dumps({"dht_followers": plain}))
        self.changes_nothing(f"{PLAY} --limit member1 -e {values}")
        self.play_on_member(None)
        self.assertIsNone(self.member.system.pid_of(FOLLOWER))

    def test_13_mistakes_that_only_a_machine_shows(self):
        self.member.system.put("share: { folders = (); };", "/etc/dht/share.conf.d/30-own.conf")
        self.member.type("ln", "-s", "/opt", "/srv/models/link")
        server3 = "        server3: {ansible_host: 192.0.2.13, dht_address: 192.0.2.13}\n"
        with self.controller.edited(
                (server3, ""), ("        member1:", f"{server3}        member1:"),
                ("dht_address: 192.0.2.12", "dht_address: 192.0.2.99"),
                ("192.0.2.0/24", "192.0.2.0/28\n    dht_users: [nemo]"),
                (f"folder: {APP}", "folder: /srv/models/link/app\n"
                 f"      - channel: b{self.values['channel']}\n        folder: /srv/models2")):
            self.refuses("no address in dht_network (192.0.2.0/28)", "still has the server",
                         "does not have its dht_address, 192.0.2.99", "has no user nemo",
                         "192.0.2.13 runs, but is not in the inventory",
                         "/srv/models2 is outside", "/srv/models/link/app is outside",
                         "30-own.conf sets share.folders")
        self.member.type("rm", "/etc/dht/share.conf.d/30-own.conf", "/srv/models/link")

    def test_14_folders_that_the_service_cannot_read(self):
        for folder in ("/srv/models", APP):
            self.member.type("chmod", "750", folder)
            said = self.play(f"{PLAY} --limit member1", status=2)
            self.assertIn(f"{folder}: the service's user _dht-share may not read it", said)
            self.member.type("chmod", "755", folder)

    def test_15_a_firewall(self):
        for rule, limit, reason in (
                ("output { type filter hook output priority 0; udp dport 8470 drop; }", "member1",
                 "no server answers at port 8470/udp"),
                ("input { type filter hook input priority 0; tcp dport 8480 reject; }",
                 "server1,member1", "member1 cannot be reached at port 8480/tcp")):
            self.member.type("nft", "-f", "-", stdin=f"table inet test {{ chain {rule}; }}\n")
            self.assertIn(reason, self.play(f"{PLAY} --limit {limit}", status=2))
            self.member.type("nft", "delete", "table", "inet", "test")

    def test_16_an_unreachable_member_stops_no_other_machine(self):
        with self.controller.edited(
                ("        member1:", "        member0: {ansible_host: 192.0.2.20}\n"
                 "        member1:")):
            self.member.type("systemctl", "stop", FOLLOWER)
            self.play(f"{PLAY} --limit member0,member1", status=4)
        self.assertIsNotNone(self.member.system.pid_of(FOLLOWER))

    def test_17_a_dead_server_is_deleted_from_the_inventory(self):
        self.controller.hang_up()
        self.hosts.pop("server3").lose_power()
        lab.wait_for(lambda: {self.hosts[name].status()[1]["members"] for name in SERVERS[:2]}
                     == {2}, "the server's death")
        said = self.play(f"{PLAY} --limit server1 -e dht_wait=1s", status=2)
        self.assertIn("[Check that the cluster is healthy", said.split("\nTASK ")[-1])
        self.controller.edit("server3:", "# server3:")
        self.play()
        self.is_healthy(servers=SERVERS[:2])


class HandMadeFleet(Site):
    """A fleet without a share key, which dht's own commands have set up. The playbook adopts it,
    adds a CI runner in another network, and removes machines."""
    addresses = {**ADDRESSES, "runner1": "192.0.2.130"}
    NETWORKS = ["192.0.2.0/25", "192.0.2.128/25"]
    BUILDS = "/srv/$HOME [b]uilds"  # nothing may expand this

    def remove(self, name):
        line = re.search(f"        {name}:.*\n", self.controller.inventory.read_text())[0]
        self.controller.edit(line, "")
        self.controller.edit("  vars:\n", f"{line}  vars:\n")

    def test_1_the_fleet_is_set_up_by_hand(self):
        type(self).runner = self.hosts.pop("runner1")
        days.at_once(lambda name: self.hosts[name].system.install(
            *(artifacts.chosen(artifacts.debs("dht-share")) if name in SERVERS
              else artifacts.member_debs())), list(self.hosts))
        self.values["channel"] = self.controller.type(CHANNEL).split()[-1]
        self.first.system.put(self.controller.home / "app.key", "/root/app.key", mode=0o600)
        self.first.type("dhtctl", "init", self.NETWORKS[0], "--no-encrypt",
                        "--share", "/srv/models")
        for name in FOLLOWERS:
            program, option = ("dhtctl", ()) if name in SERVERS else ("dht", ("--client",))
            self.hosts[name].type(
                program, "join", "--share", "/srv/models", "--follow", self.values["channel"],
                "--run", "true", seconds=lab.PATIENCE,
                stdin=self.first.type("dhtctl", "token", *option, self.NETWORKS[0]).stdout)
        self.member.type("sed", "-i", 's/^share: {/& zone = "rack7";/',
                         "/etc/dht/share.conf.d/20-cluster.conf")
        self.member.type("dht", "put", RECORD, "--ip", "192.0.2.7", "--port", 80, "--ttl", "1d")
        self.release()

    def test_2_an_adoption_that_would_break_it_is_refused(self):
        self.offer(VERSION, artifacts.debs("dht-share"))
        self.controller.edit("app@KEY", self.values["channel"])
        self.controller.type(FOLDER)
        self.set_keys([new_key()], [new_key()])
        with self.controller.edited(
                ("[/srv/models]", "[/srv]"), ("192.0.2.0/24", "192.0.2.0/26"), ("8470", "9470"),
                ("options: [", "options: []  # [")):
            self.refuses("dht_cluster_keys lacks the machine's key", "from 'no key' to 'require'",
                         "shares /srv/models", "shares with 192.0.2.0/25", "has the port 8470",
                         "would lose its hook")

    def test_3_it_is_adopted(self):
        self.values["cluster"], = re.findall(
            r"\w{64}", self.first.type("cat", "/etc/dht/cluster.key").stdout)
        self.set_keys([self.values["cluster"]], [])
        self.controller.set("dht_network", self.NETWORKS[0])
        self.controller.edit("server2: {", "server2: {dht_followers: [], ")
        with self.no_lookup_fails("the adoption"):
            self.play()
        self.is_healthy()
        self.release()  # also on server2, whose follower the inventory does not list
        self.assertIn('"rack7"', self.member.type("dht", "share", "--print-config").stdout)
        self.member.type("test", "!", "-e", "/etc/dht/share.key")
        self.changes_nothing(f"{PLAY} --limit server2,member1")

    def test_4_it_switches_to_a_share_key(self):
        self.set_keys([self.values["cluster"]], [new_key()])
        for step in ("accept", "use", None):
            self.controller.set("dht_encryption", step)
            self.play()
            if step == "accept":
                self.refuses("from 'accept' to 'require'", text=f"{PLAY} -e dht_encryption=require")
        self.release()
        self.assertEqual(self.controller.type(
            f"curl -so /dev/null -w '%{{http_code}}' {self.member.address}:8480/sha256/{RECORD}"),
            "426")

    def test_5_a_runner_in_another_network_and_the_metrics(self):
        runner = self.hosts["runner1"] = self.runner
        runner.type("useradd", "--create-home", "--home-dir", "/var/lib/runner", "gitlab-runner")
        shown, = (block.text for block in manual.blocks("examples/ansible/README.md")
                  if block.section == "A CI runner")
        entry = ", ".join(line.strip() for line in shown.splitlines()[1:])
        entry = entry.replace("/srv/builds", json.dumps(self.BUILDS))
        self.controller.edit("        member1:", f"        runner1: {{ansible_host: "
                             f"{runner.address}, {entry}}}\n        member1:")
        for name, value in (("dht_network", self.NETWORKS), ("dht_metrics_port", 9470),
                            ("dht_share_metrics_port", 8481)):
            self.controller.set(name, value)
        self.play()
        for name, host in self.hosts.items():
            for port in (8481, 9470) if name in SERVERS else (8481,):
                self.assertRegex(self.controller.type(f"curl -fsS {host.address}:{port}/metrics"),
                                 r"(?m)^(dhtd|dht_share)_")
        runner.system.put(self.controller.home / "app.key", "/var/lib/runner/app.key",
                          mode=0o600, owner="gitlab-runner")
        runner.type("runuser", "-u", "gitlab-runner", "--", "sh", "-ec", """
            cd; umask 027; mkdir "$builds/app"; echo private >"$builds/app/config.json"
            dht publish $channel "$builds/app" --signing-key app.key --wait 4m --expect 3""",
                    env={**self.values, "builds": self.BUILDS}, seconds=lab.BOOT)
        config = f"{APP}/current/config.json"
        self.assertEqual(self.member.type("cat", config).stdout, "private\n")
        self.assertIn("Permission denied",
                      self.member.type("cat", config, user=terminal.USER, check=False).stderr)
        self.changes_nothing(f"{PLAY} --limit server1,runner1")

    def test_6_a_user_loses_access(self):
        self.controller.edit(", dht_users: [gitlab-runner]", "")
        for text in (CHECK, PLAY):
            self.assertIn("_dht-share", self.runner.type("id", "gitlab-runner").stdout)
            self.assertEqual(set(self.changes(f"{text} --limit runner1")), {"runner1"})
        self.assertNotIn("_dht-share", self.runner.type("id", "gitlab-runner").stdout)

    def test_7_a_server_a_member_and_the_runner_are_removed(self):
        removed = ("server3", "member1", "runner1")
        for name in removed:
            self.remove(name)
        self.refuses("include them in --limit", text=f"{PLAY} --limit server3")
        with self.no_lookup_fails("the removal"):
            self.play()
        self.changes_nothing(f"{PLAY} --limit server1,dht_removed")
        gone = [self.hosts.pop(name) for name in removed]
        for host in gone:
            self.assertEqual(list(repository.versions(host)), ["libdht0"])
            host.type("sh", "-ec", "test ! -e /etc/dht; test ! -e /etc/apt/sources.list.d/dht.list")
        self.member.type("test", "-s", f"{APP}/current/config.json")
        self.assertEqual(self.runner.type("find", self.BUILDS, "-nogroup").stdout, "")
        self.is_healthy(servers=SERVERS[:2])
        self.release(["server2"])  # the verdict waits for none of them
        self.hosts["server3"] = gone[0]

    def test_8_the_former_server_becomes_a_member(self):
        self.controller.edit("        server3:", "# ")
        self.controller.edit("    dht_removed:",
                             "        server3: {ansible_host: 192.0.2.13}\n    dht_removed:")
        self.play(f"{PLAY} --limit server3")
        self.is_healthy(servers=SERVERS[:2])
        self.release(["server2", "server3"])


if __name__ == "__main__":
    days.main("managed")
