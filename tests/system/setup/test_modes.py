# SPDX-License-Identifier: BSD-2-Clause
"""Private files stay private, and public files stay readable, however they travel.

A seed draws files and folders with their modes, a command, and four receivers, each with a user, a
umask, and perhaps an existing target or a private twin of a file. The receivers start one after the
other, while the origin is held back, so that they form a line. The oracle has three parts:

    leak    no guest gets a byte of a file whose source is private, on any machine, at any time
    mode    a public file ends with the mode that it gets in a fleet without private copies
    copies  a line of four machines takes at most two copies from the origin

DHT_MODES_SEEDS: other seeds, such as 17 or 1..500.
DHT_RELEASED: a folder with the programs of an earlier version, for a fleet with both."""
import base64
import contextlib
import dataclasses
import grp
import hashlib
import json
import os
import pathlib
import pwd
import random
import shutil
import stat
import threading

import joining
import lab
import own_machine
import seeded
import webserver
from joining import USERS, as_user
from share_keys import read_all
from testbed import PORT

TOP, SERVICE, WEB = pathlib.PurePath("/srv/files"), "_dht-share", ("192.0.2.2", 8000)
UIDS, GUEST = {"root": 0, **USERS}, "eve"  # ann is in the service's group
LINE_MIN = 1 << 20  # so many bytes go through a line
FIRST_BYTES = 24_000  # a machine that has received so many is downloading
COMMANDS = ("hash", "url", "index", "index by path", "sums", "sums by path", "publish")
ACL = "system.posix_acl_access"
PASSWORD, LOGINS = "made:up", ("header", "url", "netrc")
TOKEN = f"Basic {base64.b64encode(PASSWORD.encode()).decode()}"


@dataclasses.dataclass
class Source:
    name: str
    mode: int
    data: bytes = dataclasses.field(repr=False)

    @property
    def hash(self):
        return hashlib.sha256(self.data).hexdigest()


@dataclasses.dataclass
class Receiver:
    user: str = "root"
    umask: int = 0o022
    existing: dict = dataclasses.field(default_factory=dict)  # {a target's name: its mode}
    twin: str = ""  # the name of a file of which it shares a private copy
    has_group: bool = True  # its folders hand the group of dht share down


@dataclasses.dataclass
class Case:
    name: str
    command: str
    folders: dict  # {a path below the origin's shared folder: its mode}
    files: list  # in the folder team/app
    receivers: list
    umask: int = 0o022  # of dht index or dht publish
    login: str = ""  # where the receivers have the password that the URL needs

    def is_public(self, file):
        if self.command == "url":
            return not self.login
        above = pathlib.PurePath("team/app", file.name).parents
        return bool(file.mode & stat.S_IROTH) and all(
            self.folders[str(folder)] & stat.S_IXOTH for folder in above)

    @property
    def size(self):
        return sum(len(file.data) for file in self.files)

    @property
    def is_single(self):
        return self.command in ("hash", "url")


def draw_files(rng, is_single, is_line):
    """A receiver's dht share passes on only what its group may read. So in a line, only the
    smallest files of a folder are for their owner alone."""
    if is_single:
        sizes = [rng.choice([1_100_000, 2_200_000] if is_line else [100, 40_000])]
    else:
        sizes = [100, 900, 3000] + (rng.choice(
            [24 * [50_000], 3 * [400_000], [1_100_000], [50_000, 2_200_000]]) if is_line else [])
    share = rng.choice([0, 0, 0.4, 1])  # of the files that are closed
    files = []
    for n, size in enumerate(sizes):
        closed = [0o640, 0o600] if is_single or size < 5000 else [0o640]
        files.append(Source(f"{'' if is_single else rng.choice(['', 'sub/'])}f{n:02}",
                            rng.choice(closed if rng.random() < share else [0o644, 0o664]),
                            rng.randbytes(size)))
    return files


def draw_receivers(rng, case, is_line):
    """If a user who is no guest makes a closed copy of a URL, that copy is a private source. So
    a line with guests has no such copies."""
    users = rng.choice([["root"], ["root", "ann"], [GUEST], ["root", "ann", GUEST]])
    if case.command == "publish" and not (
            all(map(case.is_public, case.files)) and case.folders["team/app/sub"] & stat.S_IXOTH):
        users = ["root", "ann"]  # a guest's follower would wait for access
    umasks = rng.choice([[0o022], [0o027], [0o022, 0o002, 0o027] + ([] if is_line else [0o077])])
    for _ in range(4):
        user, modes = rng.choice(users), [0o644, 0o664, 0o640]
        umask = rng.choice(umasks)
        if case.login:  # the copy of a URL is as private as its receiver makes it
            umask, modes = 0o027, [0o640]
        elif case.command == "url" and is_line and GUEST in users and user != GUEST:
            umask, modes = 0o022, [0o644, 0o664]
        one = Receiver(user, umask)
        if case.command != "publish" and rng.random() < 0.3:
            one.existing = {file.name: rng.choice(modes) for file in case.files[:4]}
        if rng.random() < 0.2:
            one.twin = rng.choice(case.files).name
        yield one


def drop_groups(rng, case):
    """dht share needs its group only for what has a closed mode of its own."""
    if all(file.mode & stat.S_IROTH for file in case.files) and case.folders["team/app/sub"] & 0o1:
        for one in case.receivers:
            modes = [0o666 & ~one.umask, *one.existing.values()]
            one.has_group = not all(mode & stat.S_IROTH for mode in modes) or rng.random() < 0.5


def draw(seed):
    rng = random.Random(f"{seeded.SEED} {seed}")
    command, is_line = COMMANDS[seed % len(COMMANDS)], rng.random() < 0.7
    closed = [0o750] if is_line else [0o750, 0o700]
    folders = {name: rng.choice(closed if rng.random() < 0.15 else [0o755, 0o751])
               for name in (".", "team", "team/app", "team/app/sub")}
    case = Case(f"seed{seed}", command, folders, [], [], rng.choice([0o022, 0o027, 0o077]),
                login=rng.choice(LOGINS) if command == "url" and rng.random() < 0.4 else "")
    case.files = draw_files(rng, case.is_single, is_line)
    case.receivers = list(draw_receivers(rng, case, is_line))
    drop_groups(rng, case)
    return case


def ask(machine, user, path, *headers):
    """The response of a machine's dht share to one of its users."""
    with machine.space.socket() as one:
        os.fchown(one.fileno(), UIDS[user], -1)
        one.settimeout(lab.PATIENCE)
        one.connect(("127.0.0.1", PORT))
        one.sendall("\r\n".join([f"GET {path} HTTP/1.0", *headers, "", ""]).encode())
        head, _, body = read_all(one).partition(b"\r\n\r\n")
        return int(head[9:12]), body


def open_starts(folder):
    """The first bytes of each file below the folder that other users can read, with its path."""
    with contextlib.suppress(FileNotFoundError), os.scandir(folder) as entries:
        for entry in entries:
            with contextlib.suppress(FileNotFoundError):
                if entry.is_dir(follow_symlinks=False):
                    # A follower closes its files before it opens their folder, so look again.
                    for start, path in list(open_starts(entry)):
                        if os.stat(entry).st_mode & 0o1 and os.stat(path).st_mode & 0o4:
                            yield start, path
                elif entry.is_file(follow_symlinks=False):
                    with open(entry, "rb") as file:
                        start = file.read(32)
                        if os.fstat(file.fileno()).st_mode & stat.S_IROTH:
                            yield start, entry.path


class Web(webserver.Handler):
    """Sends the start of server.case's file at once, and the rest when server.gate opens."""

    def do_GET(self):
        data = self.server.case.files[0].data
        if self.server.case.login and self.headers["Authorization"] != TOKEN:
            self.reply(401)
            return
        self.head(200, len(data))
        for at in range(0, len(data), 65536):
            self.wfile.write(data[at:at + 65536])
            self.server.sent.append(len(data[at:at + 65536]))
            self.server.gate.wait(lab.PATIENCE)


class ModesTest(joining.Fleet):
    def begin(self, older=()):
        """Starts the origin and the receivers. older: the numbers of those of the last release."""
        own_machine.run("usermod", "--append", "--groups", SERVICE, "ann")
        self.group = grp.getgrnam(SERVICE).gr_gid
        self.service = pwd.getpwnam(SERVICE).pw_uid
        released = older and lab.released()
        token = self.keyed_token(self.cluster(1))
        self.origin, *self.others = machines = [self.machine(21 + n) for n in range(5)]
        for n, machine in enumerate(machines):
            machine.dht, machine.program = ((released / "dht", released / "dht-share")
                                            if n in older else (lab.DHT, lab.patient()))
            self.set_up(machine, token)
        self.web = webserver.Server(WEB, Web).start(self)

    def set_up(self, machine, token):
        """Its dht share runs as the service's user, as it does in the packages."""
        machine.variables["PATIENT_KEEPS_LINE"] = "1"
        machine.put("/run/bin/systemctl", joining.SYSTEMCTL.replace(
            "dht-share share", f"{' '.join(as_user(SERVICE))} {machine.program} share"))
        machine.type("install", "-d", "-o", SERVICE, "/var/lib/dht-share", "/var/lib/cache", TOP)
        # A released program looks for its settings where the packages have them.
        machine.type("sh", "-ec", 'mkdir -p /etc/dht; mount --bind "$ETC" /etc/dht')
        machine.put(joining.MINE, 'share: { patience = "1m"; };\n')
        machine.join(token, "--share", TOP)
        for user, uid in UIDS.items():
            self.make(machine, f"/run/{user}", 0o700, uid)

    def make(self, machine, name, mode, uid, data=None):
        """Makes a file, or a folder that hands the service's group down."""
        path = machine.path(name)
        if data is None:
            path.mkdir(exist_ok=True)
        else:
            path.touch(0o600)
        os.chown(path, uid, self.group)
        path.chmod(mode | (stat.S_ISGID if data is None else 0))
        if data is not None:
            path.write_bytes(data)

    def run_as(self, machine, user, umask, program, *words):
        return machine.spawn(*as_user(user), "env", f"HOME=/run/{user}", program, *words,
                             umask=umask)

    def offered(self, machine, *hashes):
        for digest in hashes:
            lab.wait_for(lambda: machine.address.encode() in ask(
                machine, "root", f"/v1/providers/{digest}")[1], f"{digest} is announced")

    # ---- Before the rollout ----

    def prepare_origin(self, case):
        """Returns the command for the receivers, or None if there is nothing to get."""
        origin, base = self.origin, TOP / case.name
        app, first = base / "team/app", case.files[0]
        if case.command == "url":
            user = f"{PASSWORD}@" if case.login == "url" else ""
            header = ("--header", f"Authorization: {TOKEN}") if case.login == "header" else ()
            return "fetch", first.hash, "--from", f"http://{user}{self.web.at}/{case.name}", *header
        self.make(origin, base, 0o755, self.service)
        for name, mode in case.folders.items():
            self.make(origin, TOP if name == "." else base / name, mode, self.service)
        for file in case.files:
            self.make(origin, app / file.name, file.mode, self.service, file.data)
        if case.command.startswith("sums"):
            self.make(origin, app / "SHA256SUMS", 0o644, self.service,
                      "".join(f"{file.hash}  {file.name}\n" for file in case.files).encode())
        elif case.command != "hash":
            words = ("index",) if "index" in case.command else ("publish", case.name)
            process = self.run_as(origin, "root", case.umask, origin.dht, *words, app)
            printed, said = process.communicate(timeout=lab.PATIENCE)
            is_hidden = not (case.folders["."] & case.folders["team"] & stat.S_IXOTH)
            if process.returncode != 0 and case.command == "publish" and is_hidden:
                self.assertTrue(case.folders["team/app"] & stat.S_IXOTH, said)
                return None
            self.assertEqual(process.returncode, 0, said)
        self.offered(origin, *(file.hash for file in case.files))
        if case.command == "hash":
            return "fetch", first.hash
        name = ".dht-published" if case.command == "publish" else "SHA256SUMS"
        listed = origin.path(app / name)
        text = listed.read_text()
        if "private" not in text and not listed.stat().st_mode & stat.S_IROTH:
            self.wrong.add("mode: the list is closed, although its files are open")
            return None
        if "by path" in case.command:
            for machine in self.others:
                machine.put("/run/list", text)
            return "fetch", "--list", "/run/list"
        digest = hashlib.sha256(text.encode()).hexdigest()
        self.offered(origin, digest)
        return (("follow", printed.strip(), "--once") if case.command == "publish" else
                ("fetch", "--list", digest))

    def prepare_receiver(self, case, machine, one):
        base = TOP / case.name
        self.make(machine, base, 0o755, UIDS[one.user])
        netrc = f"/run/{one.user}/.netrc"
        machine.path(netrc).unlink(missing_ok=True)
        if case.login == "netrc":
            self.make(machine, netrc, 0o600, UIDS[one.user],
                      f"machine {WEB[0]} login {PASSWORD.replace(':', ' password ')}\n".encode())
        if one.existing or case.is_single:
            for name in "app", "app/sub":
                self.make(machine, base / name, 0o755, UIDS[one.user])
        for name, mode in one.existing.items():
            self.make(machine, base / "app" / name, mode, UIDS[one.user], b"old")
        for path in [] if one.has_group else [machine.path(base), *machine.path(base).rglob("*")]:
            os.chown(path, -1, UIDS[one.user])
        for file in case.files:
            if file.name == one.twin:
                self.make(machine, base / "twin", 0o640, UIDS[one.user], file.data)
                self.offered(machine, file.hash)

    # ---- The oracle ----

    def find_leaks(self, case, asks=True):
        """A guest looks at each disk, and asks each dht share."""
        private = {file.data[:32]: file for file in case.files if not case.is_public(file)}
        for machine in self.others if private else []:
            self.wrong |= {f"leak: {private[start].name} is open on {machine.address}, as "
                           f"{path.partition(case.name)[2]}"
                           for start, path in open_starts(machine.path(TOP / case.name))
                           if start in private}
            for file in private.values() if asks else []:
                headers = ["Range: bytes=0-31"]
                status, line = ask(machine, GUEST, f"/v1/line/{file.hash}")
                if status == 200 and case.is_single:  # as the next machine of the line would ask
                    headers.append(f"Dht-Line: {json.loads(line).get('line', 7)} 99 probe "
                                   "group=0 seen=0 bytes=0")
                if ask(machine, GUEST, f"/sha256/{file.hash}?hop=1", *headers)[1] in private:
                    self.wrong.add(f"leak: {machine.address} sends {file.name} to a guest")

    def check_copies(self, case, machine, one, process):
        """Each user gets all files that they may have, and each public file has its usual mode."""
        said = process.communicate()[1]
        if one.user == GUEST and case.command != "url" and not all(map(case.is_public, case.files)):
            self.assertTrue(process.returncode != 0 or one.twin, said)
            return
        if one.user == GUEST and process.returncode != 0 and "private" in said:
            # A list that names an empty private folder is private too.
            if case.folders["team/app/sub"] & stat.S_IXOTH:
                self.wrong.add(f"mode: a guest is refused on {machine.address}: {said}")
            return
        self.assertEqual(process.returncode, 0, said)
        folder = TOP / case.name / ("app/current" if case.command == "publish" else "app")
        for file in case.files:
            path = machine.path(folder / file.name)
            self.assertTrue(path.read_bytes() == file.data, path)
            found = stat.S_IMODE(path.stat().st_mode), ACL in os.listxattr(path)
            usual = one.existing.get(file.name, 0o666 & ~one.umask)
            if case.is_public(file) and found != (usual, False):
                self.wrong.add(f"mode: {file.name} has {found[0]:o}{'+' * found[1]} on "
                               f"{machine.address}, and not {usual:o}")
            elif case.is_public(file) and not one.umask & stat.S_IXOTH and not all(
                    above.stat().st_mode & stat.S_IXOTH
                    for above in path.parents[:file.name.count("/") + 1]):
                self.wrong.add(f"mode: {file.name} is in a closed folder on {machine.address}")

    # ---- The rollout ----

    def hold_origin(self, case, holds):
        if case.command == "url":
            (self.web.gate.clear if holds else self.web.gate.set)()
        else:
            self.configure(self.origin, 'upload_rate = "64K";' if holds else "")

    def start_receiver(self, case, machine, one, words):
        """Returns its process, once that has ended or is downloading."""
        target = TOP / case.name / "app" / (case.files[0].name if case.is_single else "")
        before = machine.traffic()[0]
        process = self.run_as(machine, one.user, one.umask, machine.program, *words,
                              *([] if case.command == "publish" else ["-o"]), target)
        lab.wait_for(lambda: process.poll() is not None or (
            case.size >= LINE_MIN and machine.traffic()[0] > before + FIRST_BYTES), "its download")
        return process

    def roll_out(self, case, words):
        is_line, processes = case.size >= LINE_MIN, []
        self.web.case, self.web.gate, self.web.sent = case, threading.Event(), []
        self.hold_origin(case, is_line)
        before = self.origin.traffic()[1]
        try:
            for machine, one in zip(self.others, case.receivers):
                processes.append(self.start_receiver(case, machine, one, words))
                self.find_leaks(case, asks=len(processes) == len(self.others))
        finally:
            self.hold_origin(case, False)
        lab.wait_for(lambda: self.find_leaks(case, asks=False) or all(
            process.poll() is not None for process in processes), "the end of all commands")
        sent = sum(self.web.sent) if case.command == "url" else self.origin.traffic()[1] - before
        # A guest must not get from another machine what needs a password.
        is_apart = case.login and any(one.user == GUEST for one in case.receivers)
        if is_line and not is_apart and sent > 2.5 * case.size:
            self.wrong.add(f"copies: the origin has sent {sent / case.size:.1f}")
        self.find_leaks(case)
        for machine, one, process in zip(self.others, case.receivers, processes):
            self.check_copies(case, machine, one, process)

    def play(self, case):
        self.wrong = set()
        try:
            if words := self.prepare_origin(case):
                for machine, one in zip(self.others, case.receivers):
                    self.prepare_receiver(case, machine, one)
                self.roll_out(case, words)
            self.assertFalse(self.wrong, "\n".join(["", *sorted(self.wrong)[:8], repr(case)]))
        finally:
            for machine in self.origin, *self.others:
                shutil.rmtree(machine.path(TOP / case.name), ignore_errors=True)


class Seeds(ModesTest):
    def test_seeds(self):
        first, _, last = lab.size("1..21", "1..140", "DHT_MODES_SEEDS").partition("..")
        self.begin()
        for seed in range(int(first), int(last or first) + 1):
            case = draw(seed)
            with self.subTest(seed=seed, command=case.command):
                self.play(case)


def example(name, command, closed, sizes=(900, 1_100_000, *8 * [50_000])):
    """closed: the names of the private files and folders."""
    folders = {name: 0o750 if name in closed else 0o755
               for name in (".", "team", "team/app", "team/app/sub")}
    files = [Source(f"f{n}", 0o640 if f"f{n}" in closed else 0o644, seeded.data(size))
             for n, size in enumerate(sizes)]
    return Case(name, command, folders, files, [Receiver() for _ in range(4)])


class Examples(ModesTest):
    def test_small_private_files_travel_together(self):
        # Every other file is private. A request for each would take at least a packet.
        self.begin()
        del self.others[1:]
        for n, command in enumerate(("sums by path", "index")):
            case = example(f"bulk{n}", command, [f"f{n}" for n in range(0, 600, 2)], 600 * [100])
            words = self.prepare_origin(case)
            self.prepare_receiver(case, self.others[0], case.receivers[0])
            self.wrong, before = set(), self.packets()
            process = self.start_receiver(case, self.others[0], case.receivers[0], words)
            self.assertLess(self.packets() - before, 300, command)
            self.find_leaks(case)
            self.check_copies(case, self.others[0], case.receivers[0], process)
            self.assertFalse(self.wrong)

    def test_guests_with_a_strict_umask_form_a_line_behind_a_url(self):
        self.begin()
        case = example("strict", "url", [], [2_200_000])
        case.receivers = [Receiver(GUEST, 0o027) for _ in self.others]
        self.play(case)

    def test_guests_get_public_files_through_users_with_a_strict_umask(self):
        self.begin()
        for n, command in enumerate(("hash", "index", "sums", "publish")):
            case = example(f"mixed{n}", command, [],
                           [2_200_000] if command == "hash" else [1_100_000, *24 * [50_000]])
            case.receivers = [Receiver("root", 0o027), Receiver(GUEST), Receiver("ann", 0o027),
                              Receiver(GUEST)]
            with self.subTest(command=command):
                self.play(case)

    def test_a_list_that_closes_its_folder_is_passed_on_without_a_common_group(self):
        self.begin()
        for n, existing in enumerate(({}, {"f0": 0o644})):
            case = example(f"closed{n}", "index", ["team"])
            case.receivers = [Receiver(existing=existing, has_group=False) for _ in self.others]
            with self.subTest(existing=existing):
                self.play(case)

    def test_a_guest_in_a_line_does_not_wait_for_a_head_that_refuses(self):
        self.begin()
        case, guest = example("refused", "sums", ["f0"]), Receiver(GUEST)
        words = self.prepare_origin(case)
        self.prepare_receiver(case, self.others[0], guest)
        said = self.start_receiver(case, self.others[0], guest, words).communicate()[1]
        self.assertRegex(said, "f0 is missing: .* the file is private")
        self.assertNotIn("waiting", said)

    def packets(self):
        """How many packets the origin has received from other machines."""
        table = pathlib.Path(f"/proc/{self.origin.pid}/net/dev").read_text()
        return int(table.partition(" eth0:")[2].split()[1])


class WithTheLastRelease(ModesTest):
    def check(self, older, hidden):
        """hidden: the commands to try with a folder that lies in a closed one."""
        self.begin(older)
        kinds = [(command, closed) for command in ("index", "sums", "publish")
                 for closed in ([], ["team/app"], ["f0", "f1", "f2"])
                 # Older receivers open the private files of a list from sha256sum.
                 if not (closed and command == "sums" and older != [0])]
        for n, (command, closed) in enumerate(kinds + [(one, ["team"]) for one in hidden]):
            with self.subTest(command=command, closed=closed):
                self.play(example(f"mixed{n}", command, closed))

    def test_an_older_origin(self):
        self.check([0], ["index", "index by path", "sums"])

    def test_older_receivers_in_a_line(self):
        self.check([1, 3], ["index"])


if __name__ == "__main__":
    own_machine.enter()
    lab.main()
