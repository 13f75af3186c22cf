# SPDX-License-Identifier: BSD-2-Clause
"""What ./package makes, on booted machines that lack dht's libraries: README.md's way to a first
release, an upgrade, a reboot and removal; the machines that are refused; Alma 9's glibc; and the
manual's lines for firewalld and ufw.

DHT_DEBS is the folder that ./package has filled. DHT_SYSROOT is a root with another system's glibc.
The tests of a class tell one story, in the order of their names.
"""
import hashlib
import os
import pathlib
import re
import shutil
import unittest

import artifacts
import days
import debian
import lab
import manual
import terminal
from artifacts import DEBS, RPM, archive, here, scratch

FOLDER, CURRENT = "/srv/models/next", "/srv/models/llama/current"
FOLLOWER = "dht-follow@llama"
UNITS = ("dht", "dht-share", FOLLOWER)
PATH = f"{lab.ENVIRONMENT['PATH']}:/opt/bin"  # as on systems with a read-only /usr
GLIBC = r"/(ld-linux[\w-]*|lib(c|dl|m|pthread|resolv|rt))\.so"
NEW = "# new in this version\n"
COMMANDS_MAX = 8
# Its unit is active before its rules are. A request waits for them.
START_FIREWALLD = "systemctl start firewalld && firewall-cmd --reload"


def rpm(folder=DEBS):
    path, = folder.glob("dht-*.rpm")
    return path


def commands(document, section):
    return [command.text for command in manual.commands(document, section)]


INSTALL, = (text for text in commands("doc/install.md", "The archive") if text.startswith("tar "))


class Host(days.Host):
    """A machine that gets dht from the archive."""
    installing, removing = INSTALL, "/opt/dht/install --remove"

    def __init__(self, bed, address, suite="bookworm", purpose="bare"):
        super().__init__(bed, address, purpose, suite)

    def type(self, *words, **more):
        return super().type(*words, env={"PATH": PATH}, **more)

    def enter(self, text, status=0, token=None):
        """Types a line in root's home, and returns what it prints."""
        with terminal.Terminal(self.system, PATH=PATH) as shell:
            ended, printed = shell.type(text, terminal.pasting(token), seconds=2 * lab.PATIENCE)
        assert ended == status, f"{self.address}: {text}: status {ended}\n{printed}"
        return printed

    def receive(self, folder=DEBS):
        """Gets the files of one version. What was unpacked before stays."""
        self.enter("rm -f dht-*")
        for path in (archive(folder), rpm(folder)):
            self.system.put(path, f"/root/{path.name}")

    def read(self, path):
        return self.type("cat", path).stdout

    def main_pids(self):
        """{unit: its main process}, for those that run."""
        found = {unit: self.system.pid_of(unit) for unit in UNITS}
        return {unit: pids.host for unit, pids in found.items() if pids}

    def files(self, *more):
        """A line for each file in the places where install may write. more: of find's -printf."""
        return set(self.type("find", "/etc", "/opt", "/usr", "/var/lib", "-path",
                             "/var/lib/systemd", "-prune", "-o", "!", "-type", "d", "-printf",
                             " ".join(("%p", *more)) + r"\n").stdout.splitlines())


class RpmHost(Host):
    installing, removing = f"{RPM} -U --replacepkgs dht-*.rpm", f"{RPM} -e dht"


def next_version(folder):
    """Makes the archive and the rpm of a later version, in which the defaults of two files of
    settings and a unit are new, and a page of the manual is gone."""
    for name in ("dht", "dht-client", "dht-share", "libdht0"):
        path, = DEBS.glob(f"{name}_*.deb")
        tree = folder / name
        here("dpkg-deb", "--raw-extract", path, tree)
        here("sed", "-i", "s/^Version: .*/&.1/", tree / "DEBIAN/control")
        for file in (*tree.glob("etc/dht/*.conf"), *tree.rglob("dht.service")):
            file.write_text(file.read_text() + NEW)
        for file in tree.rglob("dht-tracker.7*"):
            file.unlink()
        here("dpkg-deb", "-Znone", "--build", tree, folder)
    here(manual.SOURCE / "archive/make", folder, folder)
    return folder


class Fleet(unittest.TestCase):
    """Three servers with the archive, one of them a Debian 13 with a read-only /usr, and a member
    with the rpm."""

    @classmethod
    def setUpClass(cls):
        cls.bed = days.new_bed(cls.addClassCleanup)
        cls.hosts = []
        for kind, address, suite in ((Host, "192.0.2.11", "bookworm"),
                                     (Host, "192.0.2.12", "bookworm"),
                                     (Host, "192.0.2.13", "trixie"),
                                     (RpmHost, "192.0.2.21", "bookworm")):
            cls.hosts.append(kind(cls.bed, address, suite))
        cls.first, cls.second, cls.sealed, cls.member = cls.hosts
        cls.servers, cls.followers = cls.hosts[:3], cls.hosts[1:]
        cls.sealed.system.binds[debian.path_of("trixie", "bare") / "usr"] = "/usr"
        days.at_once(Host.boot, cls.hosts)
        days.at_once(Host.receive, cls.hosts)
        for host in (cls.second, cls.member):
            host.enter("ln -sf bash /usr/bin/sh")  # as on RHEL
        cls.fresh = {host: host.files() for host in cls.hosts}

    def quietly(self, host, text, token=None):
        printed = host.enter(text, token=token)
        self.assertNotRegex(printed, "(?i)warning|error|kept your", text)
        return printed

    def all_are_healthy(self):
        for host in self.servers:
            host.type("dhtctl", "wait", "--healthy", "--members", 3, "-t", "2m",
                      seconds=2 * lab.PATIENCE)

    def release(self, text):
        self.first.system.put(text, f"{FOLDER}/config.json")
        self.first.enter(f"dht publish llama {FOLDER} --wait 2m")
        for host in self.followers:
            self.has(host, text)

    def has(self, host, text):
        lab.wait_for(lambda: host.type("cat", f"{CURRENT}/config.json", check=False).stdout == text,
                     f"'{text}' at {host.address}")

    def test_1_the_machines_lack_the_libraries(self):
        for host in self.hosts:
            self.assertNotRegex(host.type("ldconfig", "-p").stdout,
                                "lib(config|curl|inih|jansson|lmdb|microhttpd|sodium|urcu)")
        self.assertIn("Read-only", self.sealed.enter("touch /usr/local/bin/new", status=1))

    def test_2_readme_has_a_first_release(self):
        init, = commands("README.md", "A cluster")
        publish, join, progress = commands("README.md", "A first release")[:3]
        weights = lab.random_bytes(3 << 20)
        self.first.system.put(weights, f"{FOLDER}/weights")
        self.first.system.put("first", f"{FOLDER}/config.json")
        typed = []

        def enter(host, text, token=None):
            typed.append(text)
            return self.quietly(host, text, token)

        days.at_once(lambda host: enter(host, INSTALL), self.servers)
        self.assertEqual([host.main_pids() for host in self.servers], [{}] * 3)
        token, = re.findall(r"dht1\.\S+", enter(self.first, init))
        type(self).channel, = set(re.findall(r"llama@\w+", enter(self.first, publish)))
        for host in self.servers[1:]:
            enter(host, join.replace("llama@KEY", self.channel), token)
        for host in self.servers[1:]:
            self.has(host, "first")
            self.assertEqual(host.type("sha256sum", f"{CURRENT}/weights").stdout.split()[0],
                             hashlib.sha256(weights).hexdigest())
        # The follower reports a moment after its switch.
        progress = progress.replace("llama@KEY", self.channel)
        lab.wait_for(lambda: self.first.type(*progress.split(), check=False).stdout.count(
            " complete ") == 2, "both reports")
        self.assertIn("2 machines: 2 complete", enter(self.first, progress))
        self.assertLessEqual(len(typed), COMMANDS_MAX)

    def test_3_a_member_with_the_rpm(self):
        self.assertIn("is installed", self.quietly(self.member, self.member.installing))
        token = self.first.type("dhtctl", "token", "--client").stdout.strip()
        self.quietly(self.member, "dht join --share /srv/models", token)
        self.quietly(self.member, f"dht follow {self.channel} /srv/models/llama --service "
                                  f"--run 'cp {CURRENT}/config.json /root/seen'")
        self.release("second")
        self.assertEqual(self.member.read("/root/seen"), "second")
        self.assertEqual(set(self.member.main_pids()), {"dht-share", FOLLOWER})
        self.member.enter(f"{RPM} -V dht")
        for text in (INSTALL, Host.removing):
            self.assertIn("installed from the rpm", self.member.enter(text, status=1))

    def test_4_only_glibc_is_the_machines(self):
        for host in self.hosts:
            for pid in host.main_pids().values():
                maps = pathlib.Path(f"/proc/{pid}/maps").read_text()
                mapped = set(re.findall(r"/\S+\.so\b", maps))
                foreign = {path for path in mapped if "/opt/dht/lib/" not in path}
                self.assertLess(foreign, mapped)
                # The machine's modules for users, and what they need, are a part of its glibc.
                self.assertEqual([path for path in foreign if not re.search(GLIBC, path) and
                                  not re.search(r"/lib(nss_\w+|cap)\.so", path)], [])
        self.first.type("test", "-f", "/usr/local/share/man/man7/dht-tracker.7.gz")
        self.assertIn("dht", self.first.type("journalctl", "--list-catalog").stdout)

    def test_5_to_repeat_it_changes_nothing(self):
        for host in self.servers:
            before = host.main_pids(), host.files("%i")
            for text in (INSTALL, "/opt/dht/install"):
                self.quietly(host, text)
            self.assertEqual(host.main_pids(), before[0])
            changed = {line.split()[0] for line in host.files("%i") ^ before[1]}
            # The running dht share saves its cache when it likes.
            self.assertEqual({path for path in changed if "/var/lib/dht-share/" not in path},
                             {"/var/lib/dht-install/files"})
        self.first.enter("rm /opt/dht/lib/libdht.so.0 /usr/bin/dhtctl")
        self.quietly(self.first, INSTALL)
        self.first.type("dhtctl", "wait")

    def test_6_an_upgrade(self):
        folder = next_version(scratch(self.addCleanup))
        self.first.type("dht", "put", "deadbeef", "--ip", "192.0.2.7")
        for host in self.hosts:
            host.enter("echo '# mine' >> /etc/dht/share.conf")
            mine, before = host.read("/etc/dht/share.conf"), host.main_pids()
            host.receive(folder)
            self.assertEqual(re.findall(r"kept your ([^;]+)", host.enter(host.installing)),
                             ["/etc/dht/share.conf"])
            after = host.main_pids()
            self.assertEqual(set(after), set(before))
            self.assertFalse(set(after.values()) & set(before.values()))
            self.assertEqual(host.read("/etc/dht/share.conf"), mine)
            self.assertIn(NEW, host.read("/etc/dht/dht.conf"))
            self.assertIn(NEW, host.type("systemctl", "cat", "dht").stdout)
            self.assertEqual(host.system.show("dht", "NeedDaemonReload")["NeedDaemonReload"], "no")
            self.assertEqual([path for path in host.files() if "dht-tracker" in path], [])
            self.all_are_healthy()
        self.release("third")

    def test_7_a_run_that_broke_off_is_finished(self):
        """It goes back to the first version, and starts nothing that was stopped."""
        host, step = self.second, "/usr/bin/systemd-tmpfiles"
        host.type("systemctl", "stop", FOLLOWER)
        before = host.main_pids()
        host.receive()
        host.enter(f"mount --bind /usr/bin/false {step}; {INSTALL}", status=1)
        self.assertEqual(host.main_pids(), before)
        host.enter(f"umount {step}; {INSTALL}")
        self.assertEqual(set(host.main_pids()), {"dht", "dht-share"})
        self.assertFalse(set(host.main_pids().values()) & set(before.values()))

    def test_7_a_service_that_does_not_start_is_reported(self):
        host, file = self.second, "/etc/dht/share.conf.d/90-wrong.conf"
        host.enter(f"{Host.removing} && echo wrong > {file}")
        for _ in range(2):
            self.assertIn("a service did not start", host.enter(INSTALL, status=1))
        host.enter(f"rm {file} && {INSTALL}")
        self.assertEqual(set(host.main_pids()), set(UNITS))

    def test_8_a_reboot(self):
        days.at_once(Host.shut_down, self.hosts)
        days.at_once(Host.boot, self.hosts)
        self.all_are_healthy()
        self.assertIn("192.0.2.7", self.member.type("dht", "get", "deadbeef").stdout)
        self.release("fourth")

    def test_9_removal_keeps_settings_and_data(self):
        kept = re.compile(r"/etc/dht/|/var/lib/dht(-share|-install)?/|/etc/(passwd|group|g?shadow)-"
                          r"|/etc/\.pwd\.lock|/etc/systemd/system/[^/]+\.(wants|d)/")
        running = {host: set(host.main_pids()) for host in self.hosts}
        for host in self.hosts:
            host.enter(host.removing)
            self.assertEqual(host.main_pids(), {})
            self.assertEqual([path for path in host.files() - self.fresh[host]
                              if not kept.match(path)], [])
            self.assertEqual(host.read(f"{FOLDER if host is self.first else CURRENT}/config.json"),
                             "fourth")
        self.assertIn("not installed", self.first.enter("dht/install --remove"))
        for host in self.hosts:
            host.enter(host.installing)
            self.assertEqual(set(host.main_pids()), running[host])
        self.all_are_healthy()
        self.assertIn("192.0.2.7", self.member.type("dht", "get", "deadbeef").stdout)
        self.release("fifth")


class Refusals(unittest.TestCase):
    def host(self, *arguments):
        host = Host(days.new_bed(self.addCleanup), "192.0.2.11", *arguments)
        host.boot()
        host.receive()
        return host

    def refuses(self, host, message, text=INSTALL):
        before = host.files("%C@")
        self.assertIn(message, host.enter(text, status=1))
        self.assertEqual(host.files("%C@"), before)
        self.assertEqual(host.enter("ls -d /opt/dht.* /var/lib/dht-install 2>/dev/null", 2), "")

    def both_refuse(self, host, message):
        self.refuses(host, message)
        self.refuses(host, message, RpmHost.installing)

    def test_an_older_glibc(self):
        self.both_refuse(self.host("bullseye"), "needs glibc 2.34 or later, and the machine has "
                                                "glibc 2.31")

    def test_the_debian_packages(self):
        host = self.host("bookworm", "boot")
        host.system.install(*artifacts.debs("dht-share"))
        self.refuses(host, "the Debian package dht is installed")
        before = host.main_pids()
        host.enter("dht/install --remove")
        self.assertEqual(host.main_pids(), before)
        # Once they are removed, the archive takes over their settings and records.
        host.type("dht", "put", "deadbeef", "--ip", "192.0.2.7")
        host.type("apt-get", "-qy", "remove", "dht", "dht-client", "dht-share")
        host.enter(INSTALL)
        self.assertIn("192.0.2.7", host.type("dht", "get", "deadbeef").stdout)

    def test_other_obstacles(self):
        host = self.host()
        host.enter("mv /usr/bin/systemctl .")
        self.both_refuse(host, "need systemd")
        host.enter("mv systemctl /usr/bin && touch /usr/local/sbin/dhtd")
        self.both_refuse(host, "/usr/local/sbin/dhtd is from another installation")
        host.enter("mkdir /opt/dht && mv /usr/local/sbin/dhtd /opt/dht")
        for text in (INSTALL, "dht/install --remove"):
            self.refuses(host, "/opt/dht is from another installation", text)
        host.enter("rm -r /opt/dht && mount -t tmpfs -o noexec none /opt")
        self.refuses(host, "noexec")
        host.enter("umount /opt && cp -R dht /tmp && echo >> dht/bin/dhtd")
        self.refuses(host, "damaged", "dht/install")
        self.refuses(host, "only root", "runuser -u nobody /tmp/dht/install")

    def test_files_of_others_in_its_folder_are_not_deleted(self):
        host = self.host()
        host.enter("mkdir -p /opt/dht/models && touch /opt/dht/models/mine && tar -C /opt -xf "
                   "dht-*.tar.gz")
        for text in (INSTALL, "/opt/dht/install", host.removing):
            self.refuses(host, "/opt/dht/models/mine is not dht's", text)
        host.enter("rm /opt/dht/models/mine && /opt/dht/install")
        # A file that only the installed version has is dht's.
        host.enter("sed -i /COPYING/d /opt/dht/SHA256SUMS && /opt/dht/install")
        host.enter("test ! -e /opt/dht/COPYING")

    def test_a_first_run_that_broke_off_can_be_removed(self):
        host, last = self.host(), "/etc/tmpfiles.d"
        before = host.files()
        host.enter(f"mkdir -p {last} && mount -t tmpfs -o ro none {last} && {INSTALL}", status=1)
        host.enter(f"test -L /usr/bin/dht && {host.removing}")
        self.assertEqual([path for path in host.files() - before
                          if not path.startswith(("/etc/dht/", "/var/lib/dht-install/"))], [])

    def test_an_image_that_is_being_built_is_not_refused(self):
        """A user has unpacked the archive, with a strict umask and in its final place."""
        with lab.System(suite="bookworm", purpose="bare") as machine:
            machine.put(archive(), "/root/archive")
            run = machine.prepare("sh", "-ec", "umask 077; tar -C /opt --no-same-permissions -xf "
                                  "/root/archive; chown -R nobody /opt/dht; /opt/dht/install; "
                                  "systemctl enable dht")
            self.assertIn("systemd is not running", run.stdout)
            self.assertEqual(machine.start(), "running")
            machine.run("dhtctl", "wait")
            self.assertEqual(machine.run("find", "/opt/dht", "!", "-user", "root").stdout, "")


class Firewalls(unittest.TestCase):
    """A server behind a firewall that rejects, and another machine."""

    def test_the_manuals_lines_open_them(self):
        bed = days.new_bed(self.addCleanup)
        server, other = Host(bed, "192.0.2.11", purpose="firewalls"), Host(bed, "192.0.2.12")
        server.system.options.append("--capability=CAP_NET_ADMIN")  # for firewalld's service
        for host in (server, other):
            host.boot()
            host.receive()
            host.enter(INSTALL)
        server.enter("systemctl stop firewalld")
        server.system.put("shared", "/srv/models/file")
        # The other machine fetches before it has joined.
        server.enter("dhtctl init 192.0.2.0/24 --no-encrypt --share /srv/models")
        wanted = hashlib.sha256(b"shared").hexdigest()
        fetch = f"rm -f got && dht -S {server.address} fetch {wanted} -o got"
        other.enter(f"{fetch} --wait 2m")
        lines = commands("doc/cluster.md", "The firewall")
        for program, close in (("firewall-cmd", START_FIREWALLD),
                               ("ufw", "systemctl stop firewalld && ufw default reject && "
                                       "ufw --force enable")):
            server.enter(close)
            run = other.type("dht", "-S", server.address, "ping", check=False)
            self.assertRegex(run.stderr, "cannot be reached.*firewall")
            for text in lines:
                if text.startswith(program):
                    server.enter(text)
            other.enter(fetch)
        server.enter(f"ufw disable && {START_FIREWALLD}")
        token = server.type("dhtctl", "token").stdout.strip()
        other.enter(f"echo {token} | dhtctl join -t 2m")


# $1 is a root. It has only glibc and the archive, so the shell stays outside.
WITH_GLIBC_ALONE = """
cd "$1"
ip link set lo up
mount -t proc proc proc
mount --bind /dev dev
run() { program=$1; shift; env -i HOME=/tmp "$(command -v chroot)" . "/dht/bin/$program" "$@"; }
run dhtd -c /dhtd.conf --control /tmp/control &
run dhtctl -s /tmp/control wait -t 2m
run dht share --to 127.0.0.0/8 --listen 127.0.0.2:8480 /srv &
run dht fetch --neighbours 127.0.0.0/8 --wait 2m "$2" -o /tmp/fetched
"""


class Files(unittest.TestCase):
    """What needs no booted machine."""

    @classmethod
    def setUpClass(cls):
        cls.root = scratch(cls.addClassCleanup)
        here("tar", "-C", cls.root, "-xf", archive())
        cls.top = cls.root / "dht"

    def test_the_checksums(self):
        here("sha256sum", "--check", "SHA256SUMS", cwd=DEBS)
        self.assertEqual(set((DEBS / "SHA256SUMS").read_text().split()[1::2]),
                         {path.name for path in DEBS.iterdir()} - {"SHA256SUMS"})

    def test_the_source_and_the_debug_symbols_are_there(self):
        source, = DEBS.glob("dht-*.tar.xz")
        self.assertRegex(here("tar", "-tf", source), r"(?m)^dht-[^/]+/configure$")
        self.assertEqual({path.name.split("-dbgsym")[0] for path in DEBS.glob("*-dbgsym_*.deb")},
                         {"dht", "dht-client", "dht-share", "libdht0"})

    def test_the_checksums_of_other_files_are_not_replaced(self):
        sums = scratch(self.addCleanup) / "SHA256SUMS"
        sums.write_text(f"{'0' * 64}  other.tar.gz\n")
        with self.assertRaisesRegex(AssertionError, "lists other files"):
            here(manual.SOURCE / "package", sums.parent, env={**os.environ, "DHT_DEBS": str(DEBS)})
        self.assertIn("other.tar.gz", sums.read_text())

    def test_a_missing_compiler_is_named(self):
        """apt has no sources here, and knows of no installed package."""
        apt = scratch(self.addCleanup)
        (apt / "lists/partial").mkdir(parents=True)
        (apt / "status").touch()
        (apt / "conf").write_text(
            'Dir::Etc { sourcelist "/dev/null"; sourceparts "-"; };\n'
            f'Dir::State {{ lists "{apt}/lists"; status "{apt}/status"; }}; Dir::Cache "{apt}";\n')
        env = {**os.environ, "APT_CONFIG": str(apt / "conf"), "CC": "false"}
        with self.assertRaisesRegex(AssertionError, "needs GCC 16 or clang 22, and apt offers"):
            here(manual.SOURCE / "package", apt / "out", env=env)

    def test_the_rpm_has_the_same_files(self):
        def query(*words):
            return here("rpm", "--dbpath", self.root / "rpmdb", "-qp", *words, rpm())
        rows = query("--qf", r"[%{FILEDIGESTS}  %{FILENAMES}\n]").replace("/opt/dht/", "")
        files = {row for row in rows.splitlines() if row[0] != " " and "SHA256" not in row}
        self.assertEqual(files, set((self.top / "SHA256SUMS").read_text().splitlines()))
        self.assertIn("libc.so.6(GLIBC_2.34)", query("--requires"))
        self.assertNotIn(".so", query("--provides"))

    def test_each_library_has_its_licence_and_version(self):
        versions = (self.top / "licences/VERSIONS").read_text()
        for library in self.top.glob("lib/*.so*"):
            if library.name != "libdht.so.0":
                package = here("dpkg-query", "-S", f"*-linux-gnu/{library.name}").split(":")[0]
                version = here("dpkg-query", "-W", "-f", "${Version}", package)
                self.assertIn(f"\n{package} {version} ", versions)
                self.assertRegex((self.top / "licences" / package).read_text(), "(?i)copyright")

    def test_a_pending_update_is_named(self):
        """apt gets a folder of this test as its only source."""
        apt = scratch(self.addCleanup)
        (apt / "lists/partial").mkdir(parents=True)
        (apt / "Packages").write_text(
            f"Package: libinih1\nVersion: 999\nFilename: ./none\nSize: 1\n"
            f"Architecture: {here('dpkg', '--print-architecture')}")
        (apt / "sources.list").write_text(f"deb [trusted=yes] file:{apt} ./\n")
        (apt / "conf").write_text(
            f'Dir::Etc {{ sourcelist "{apt}/sources.list"; sourceparts "-"; }};\n'
            f'Dir::State::lists "{apt}/lists"; Dir::Cache "{apt}";\n')
        env = {**os.environ, "APT_CONFIG": str(apt / "conf")}
        here("apt-get", "update", env=env)
        self.assertRegex(here(manual.SOURCE / "archive/make", DEBS, apt / "out", env=env),
                         r"\Awarning: libinih1 \S+ has an update to 999: .*\n\Z")
        for made in (archive, rpm):
            self.assertTrue(made(apt / "out").read_bytes() == made().read_bytes(), "reproducible")

    @unittest.skipUnless(os.environ.get("DHT_SYSROOT"), "DHT_SYSROOT is not set")
    def test_it_runs_with_another_systems_glibc_alone(self):
        for name in ("lib64", "dev", "proc", "srv", "tmp"):
            (self.root / name).mkdir()
        for path in pathlib.Path(os.environ["DHT_SYSROOT"]).glob("lib64/*.so.*"):
            if re.search(GLIBC, str(path)):
                shutil.copy(path, self.root / "lib64")
        self.assertIn("version 2.34", here("chroot", self.root, "/lib64/libc.so.6"))
        data = lab.random_bytes(1 << 20)
        (self.root / "srv/file").write_bytes(data)
        (self.root / "dhtd.conf").write_text('storage: { path = "/tmp"; };\n'
                                             'control: { admin_group = ""; read_group = ""; };\n')
        printed = here("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "sh",
                       "-ec", WITH_GLIBC_ALONE, "sh", self.root, hashlib.sha256(data).hexdigest())
        self.assertTrue((self.root / "tmp/fetched").read_bytes() == data, printed)


if __name__ == "__main__":
    days.main("bare")
