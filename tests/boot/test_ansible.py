# SPDX-License-Identifier: BSD-2-Clause
"""The playbook with Debian's Ansible, by the commands of examples/ansible/README.md. It reaches
three servers and a member by ssh, as a user who may use sudo.

DHT_DEBS is the folder of this build's .deb files, and DHT_OLD_DEBS that of the last release's. The
tests tell one story, in the order of their names.
"""
import contextlib
import hashlib
import json
import re
import shlex
import shutil
import subprocess
import sys
import threading
import unittest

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
ssh_args = -F none -o ControlMaster=auto -o ControlPersist=20s -o UserKnownHostsFile=/dev/null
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
        path = self.folder / "inventory.yml"
        assert old in path.read_text(), old
        path.write_text(path.read_text().replace(old, new))

    def hang_up(self):
        """Ends the connections that ssh keeps open."""
        self.run('for one in ~/.ansible/cp/*; do ssh -F none -S "$one" -O exit any; done')


class Fleet(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.keyring = repository.Keyring(cls.bed.defer)
        cls.web = repository.WebServer(cls.bed, "192.0.2.2")
        cls.controller, cls.hosts = Controller(cls.bed, cls.web.space), {}
        for name, address in ADDRESSES.items():
            cls.hosts[name] = days.Host(cls.bed, address, "managed")
        days.at_once(cls.prepare, list(cls.hosts.values()))
        cls.first, cls.member = cls.hosts["server1"], cls.hosts["member1"]
        cls.secrets, cls.values = set(), {}

    @classmethod
    def prepare(cls, host):
        """A fresh Debian that admits the administrator."""
        host.boot()
        repository.forget_debian(host)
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
        old = re.search("dht_version: .*", (self.controller.folder / "inventory.yml").read_text())
        self.controller.edit(old[0], f"dht_version: {version}")

    def play_on_member(self, followers, status=0):
        """Runs the playbook for the member alone, with another value for dht_followers."""
        values = shlex.quote(json.dumps({"dht_followers": followers}))
        return self.play(f"{PLAY} --limit member1 -e {values}", status)

    def set_keys(self, cluster, share):
        self.secrets.update(cluster + share)
        (self.controller.folder / "group_vars/dht/vault.yml").write_text(
            json.dumps({"dht_cluster_keys": cluster, "dht_share_keys": share}))
        self.controller.type("ansible-vault encrypt group_vars/dht/vault.yml")

    # ---- Looking at the fleet ----

    def is_healthy(self, version=VERSION, port=8470):
        for name in SERVERS:
            self.hosts[name].type("dhtctl", "wait", "--healthy", "--members", 3,
                                  seconds=lab.PATIENCE)
            status = self.hosts[name].status()[1]
            self.assertEqual((status["version"], status["port"]), (version, port))
        for name, host in self.hosts.items():
            self.assertEqual(list(repository.versions(host).values()),
                             [version] * (4 if name in SERVERS else 3))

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

    # ---- The story ----

    def test_01_before_any_machine_has_dht(self):
        for text in (FOLDER, VAULT):
            self.controller.type(text)
        vault = self.controller.type("ansible-vault view group_vars/dht/vault.yml")
        self.controller.type(VAULT)
        self.assertEqual(self.controller.type("ansible-vault view group_vars/dht/vault.yml"), vault)
        self.values["channel"] = self.controller.type(CHANNEL).split()[-1]
        self.secrets.update(re.findall(r"\w{64}", vault))
        self.controller.edit("app@KEY", self.values["channel"])
        self.controller.edit("https://apt.example.org/dht", self.web.url)
        self.offer(releases.LAST, artifacts.old_debs(releases.LAST))
        shutil.copy(self.web.folder / "dht.asc", self.controller.folder)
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
            said = self.play(status=2)
            self.assertIn(reason, said)
            self.assertNotRegex(said, r"changed=[1-9]")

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

    def test_11_a_follower_that_was_refused_does_not_block_later_runs(self):
        wanted = {"channel": self.values["channel"], "folder": APP}
        mistyped = {"channel": f"other@{'0' * 64}", "folder": "/srv/models/other"}
        self.assertIn("is mistyped", self.play_on_member([wanted, mistyped], status=2))
        self.play_on_member([wanted])
        self.assertIsNotNone(self.member.system.pid_of(FOLLOWER))

    def test_12_the_last_follower_is_deleted_from_the_list(self):
        self.play_on_member(None)
        self.assertIsNone(self.member.system.pid_of(FOLLOWER))

    def test_13_errors_in_the_inventory_are_found_before_any_change(self):
        path = self.controller.folder / "inventory.yml"
        good = path.read_text()
        for old, new, reason in (
                (self.values["channel"], "app@KEY", "a follower needs"),
                (f"folder: {APP}", "folder: app", "a follower needs"),
                ("options: [", "options: --keep 3  # [", "a follower needs"),
                (f", dht_address: {ADDRESSES['server3']}", "", "no dht_address for server3")):
            self.controller.edit(old, new)
            said = self.play(status=2)
            path.write_text(good)
            self.assertIn(reason, said)
            self.assertNotIn("TASK [Trust", said)


if __name__ == "__main__":
    days.main("managed")
