# SPDX-License-Identifier: BSD-2-Clause
"""Root folders of Debian systems. They are made once and kept, and lab.py lays its machines over
them.

mmdebstrap makes a root from the mirror that this machine's own apt uses. Each is for one suite
(bullseye is Debian 11, bookworm 12, trixie 13) and one purpose:

- "boot" has systemd and the libraries that dht's packages depend on, so that apt can install them
  without a network, and the programs that examples in the manual use.
- "bare" has systemd and rpm, and only those of dht's libraries that Debian itself needs.
- "firewalls" is "bare" with firewalld and ufw.
- "rpm" is "boot" with rpm.
- "build" has what the packages are built with.
- "cross" has that for another architecture too, and an emulator for its programs.
- "recipes" is "boot" with the programs of dht-share-recipes(7), podman, and a registry of images.
- "podman" has what runs containers.
- "web" is "boot" with nginx, haproxy and Python's virtual environments.
- "wiki" is "boot" with nginx, php-fpm and DokuWiki.
- "managed" is "boot" with ssh and sudo, which Ansible needs on a machine that it manages.
- "torrents" has BitTorrent clients, and the libraries of dht's packages.

They are in DHT_BOOT_CACHE (/var/cache/dht-boot), one folder for each recipe. A changed recipe makes
a new folder; the old one is removed when no machine uses it.

As a program, `debian.py [SUITE:]PURPOSE…` makes roots ahead of the tests.
"""
import contextlib
import ctypes
import fcntl
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

SUITE = os.environ.get("DHT_BOOT_SUITE") or "bookworm"  # unless a test asks for another one
CACHE = pathlib.Path(os.environ.get("DHT_BOOT_CACHE") or "/var/cache/dht-boot")
FOREIGN = "arm64"  # the architecture of "cross"
PURPOSES = ("boot", "bare", "firewalls", "rpm", "recipes", "web", "build", "cross", "podman",
            "torrents", "wiki", "managed")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
BUILD_ROOT = 1800  # seconds for making a root

SYSTEM = ("systemd", "systemd-sysv", "dbus", "python3", "procps", "iproute2", "adduser")
BARE = ("systemd", "systemd-sysv", "dbus", "rpm")
EXAMPLES = ("curl", "jq", "nftables", "openssl", "socat", "xxd")
TORRENTS = ("aria2", "python3-libtorrent", "transmission-cli", "transmission-daemon")
RECIPES = ("aria2", "containerd", "docker-registry", "nginx-light", "nix-bin", "podman", "wget")
LIBRARIES = {
    "bullseye": ("libconfig9", "libinih1", "libsodium23", "libjansson4", "libsystemd0", "liburcu6",
                 "liblmdb0", "libmicrohttpd12", "libnettle8"),
    "bookworm": ("libconfig9", "libinih1", "libsodium23", "libjansson4", "libsystemd0", "liburcu8",
                 "liblmdb0", "libmicrohttpd12", "libnettle8"),
    "trixie": ("libconfig11", "libinih1", "libsodium23", "libjansson4", "libsystemd0",
               "liburcu8t64", "liblmdb0", "libmicrohttpd12t64", "libnettle8t64"),
}
BUILD = ("build-essential", "debhelper", "dh-python", "dpkg-dev", "lowdown", "pkg-config",
         "xz-utils")
# The package that knows the units' folder.
UNIT_FOLDER = {"bullseye": "systemd", "bookworm": "systemd", "trixie": "systemd-dev"}
COMPILER = {"trixie": ("clang-22",)}  # a build for an older suite brings its own
PODMAN = ("podman", "podman-compose", "podman-docker", "crun", "catatonit", "netavark",
          "aardvark-dns", "nftables", "iproute2")
BUILD_LIBRARIES = ("libcmocka-dev", "libconfig-dev", "libinih-dev", "libjansson-dev",
                   "libsodium-dev", "libsystemd-dev", "liblmdb-dev", "liburcu-dev",
                   "libmicrohttpd-dev", "libcurl4-openssl-dev", "nettle-dev", "libgnutls28-dev",
                   "libssl-dev", "libzstd-dev", "libxxhash-dev")
# Nothing may run in a machine unasked: no getty, no timer that would lock dpkg.
MASKED = ("console-getty.service", "apt-daily.timer", "apt-daily-upgrade.timer",
          "dpkg-db-backup.timer", "e2scrub_all.timer", "e2scrub_reap.service", "fstrim.timer")

# The hierarchies of cgroup v1 in which a machine gets a group of its own. Memory is not among them:
# the tests may themselves run in a group there that limits them, and must leave it as it was.
OURS = """
ours() {
	case $1 in
	cgroup2) return 0 ;;
	cgroup) ;;
	*) return 1 ;;
	esac
	case ",$2," in
	*,cpu,* | *,cpuacct,* | *,pids,* | *,devices,* | *,name=systemd,*) return 0 ;;
	esac
	return 1
}
"""

# The machine's first program. nspawn leaves the controllers of cgroup v1 read-only. This makes them
# writable, as these groups are the machine's own.
INIT = "#!/bin/sh" + OURS + """
while read -r _ folder type options _; do
	! ours "$type" "$options" || mount -o remount,bind,rw "$folder" || :
done </proc/self/mounts
exec /lib/systemd/systemd "$@"
"""


def die_with_parent():
    """For preexec_fn: has the process killed when this one ends."""
    pr_set_pdeathsig = 1
    ctypes.CDLL(None).prctl(pr_set_pdeathsig, signal.SIGKILL)


def _output(*command):
    return subprocess.run(command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, timeout=300).stdout


# ---- Where packages come from ----

def _suite_here():
    """The suite of this machine itself."""
    text = pathlib.Path("/etc/os-release").read_text()
    found = re.search(r"^VERSION_CODENAME=(\w+)", text, re.M)
    return found.group(1) if found else None


@functools.cache
def sources(suite):
    """The apt sources of a suite: ((address, release, components), …). They are this machine's own,
    with the other suite's name."""
    here = _suite_here()
    rows = _output("apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE) $(COMPONENT)",
                   "Created-By: Packages").splitlines()
    found = {}
    for row in rows:
        address, release, component = row.split()
        if release in (here, f"{here}-updates", f"{here}-security"):
            components = found.setdefault((address, release.replace(here, suite)), [])
            if component not in components:
                components.append(component)
    return tuple((*key, " ".join(components)) for key, components in sorted(found.items()))


def _apt_options():
    """The lines of apt's configuration that say how it fetches here. Credentials are left out."""
    wanted = r"Acquire::(Check-|Retries|https?::(Proxy|Timeout|Pipeline))"
    return [line for line in _output("apt-config", "dump").splitlines() if re.match(wanted, line)]


def apt_files(suite):
    """The files that make apt in a root fetch as it does here: {path: text}."""
    return {"etc/apt/sources.list": "".join(f"deb {' '.join(row)}\n" for row in sources(suite)),
            "etc/apt/apt.conf.d/99lab": "".join(f"{line}\n" for line in _apt_options())}


def unpack_unstable(folder, *packages):
    """Unpacks packages of Debian's unstable release. It leaves this machine's apt as it is."""
    mirror = next(address for address, release, _ in sources("trixie") if release == "trixie")
    with tempfile.TemporaryDirectory() as work:
        for name in ("lists/partial", "cache"):
            pathlib.Path(work, name).mkdir(parents=True)
        pathlib.Path(work, "sources.list").write_text(
            f"deb [signed-by={KEYRING}] {mirror} unstable main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={work}/sources.list",
               "-oDir::Etc::SourceParts=-", f"-oDir::State::Lists={work}/lists",
               f"-oDir::Cache={work}/cache", "-oAcquire::Languages=none"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "download", *(f"{name}/unstable" for name in packages)], check=True,
                       cwd=work)
        for path in pathlib.Path(work).glob("*.deb"):
            subprocess.run(["dpkg-deb", "-x", path, folder], check=True)


# ---- Making a root ----

def _packages(suite, purpose):
    if purpose == "boot":
        return SYSTEM + EXAMPLES + LIBRARIES[suite]
    if purpose == "bare":
        return BARE
    if purpose == "firewalls":
        return BARE + ("firewalld", "ufw")
    if purpose == "rpm":
        return _packages(suite, "boot") + ("rpm",)
    if purpose == "recipes":
        return _packages(suite, "boot") + RECIPES
    if purpose == "web":
        return _packages(suite, "boot") + ("haproxy", "nginx-light", "python3-venv")
    if purpose == "wiki":
        return _packages(suite, "boot") + ("dokuwiki", "nginx-light", "php-fpm")
    if purpose == "managed":
        return _packages(suite, "boot") + ("openssh-server", "sudo")
    if purpose == "torrents":
        return SYSTEM + LIBRARIES[suite] + TORRENTS
    if purpose == "podman":
        return PODMAN
    build = (*BUILD, UNIT_FOLDER[suite], *COMPILER.get(suite, ()))
    if purpose == "build":
        return build + BUILD_LIBRARIES
    foreign = tuple(f"{name}:{FOREIGN}" for name in BUILD_LIBRARIES)
    return build + foreign + (f"crossbuild-essential-{FOREIGN}", f"pkgconf:{FOREIGN}", "qemu-user")


def _files():
    """The files that a root has beyond its packages: {path: text}."""
    return {"usr/lib/dht-boot-init": INIT,
            "etc/hostname": "dht-boot\n",
            "etc/hosts": "127.0.0.1 localhost dht-boot\n::1 localhost\n",
            "etc/machine-id": ""}


def path_of(suite, purpose):
    """The folder of a root, which may not exist yet. Its name depends on all that is in it."""
    text = json.dumps([suite, _packages(suite, purpose), MASKED, _files()])
    return CACHE / f"{suite}-{purpose}-{hashlib.sha256(text.encode()).hexdigest()[:16]}"


def _finish(root, suite):
    """Prepares a root with Debian's packages for use by machines."""
    for path, text in {**_files(), **apt_files(suite)}.items():
        (root / path).write_text(text)
    (root / "usr/lib/dht-boot-init").chmod(0o755)
    for unit in MASKED:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    for folder in ("var/cache/apt/archives", "var/lib/apt/lists"):
        shutil.rmtree(root / folder, ignore_errors=True)
        (root / folder / "partial").mkdir(parents=True)
    authorities = pathlib.Path("/etc/ssl/certs/ca-certificates.crt")
    if authorities.exists():  # for a mirror with TLS
        (root / "etc/ssl/certs").mkdir(parents=True, exist_ok=True)
        shutil.copy(authorities, root / "etc/ssl/certs")


def _build(root, suite, purpose):
    """Makes the folder root. The processes and mounts that this takes end with this process."""
    mirror = next(address for address, release, _ in sources(suite) if release == suite)
    fresh = root.with_suffix(".new")
    shutil.rmtree(fresh, ignore_errors=True)
    print(f"building {root}, once", file=sys.stderr, flush=True)
    foreign = [f"--architectures={_output('dpkg', '--print-architecture').strip()},{FOREIGN}"]
    run = subprocess.run(
        ["unshare", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child",
         "--mount-proc", "mmdebstrap", "--quiet", "--mode=root", "--variant=minbase",
         *(f"--aptopt={line}" for line in _apt_options()), *(foreign if purpose == "cross" else []),
         "--include=" + ",".join(_packages(suite, purpose)), suite, str(fresh), mirror],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        errors="replace", timeout=BUILD_ROOT, preexec_fn=die_with_parent)
    if run.returncode:
        raise AssertionError(f"mmdebstrap: {run.stdout[-2000:]}")
    _finish(fresh, suite)
    fresh.rename(root)


@contextlib.contextmanager
def _locked(path, how):
    handle = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        fcntl.flock(handle, how)
        yield handle
    finally:
        os.close(handle)


def _sweep():
    """Removes the roots of old recipes, unless a machine uses them."""
    wanted = {path_of(suite, purpose) for suite in LIBRARIES for purpose in PURPOSES}
    for other in CACHE.glob("*-*"):
        if other in wanted or other.suffix:
            continue
        with contextlib.suppress(OSError), _locked(other, fcntl.LOCK_EX | fcntl.LOCK_NB):
            shutil.rmtree(other, ignore_errors=True)


def take(suite=SUITE, purpose="boot"):
    """Returns the folder of a root, which it makes if need be, and a handle. The folder stays while
    the handle is open. Roots of different names can be made at the same time."""
    (CACHE / "run").mkdir(mode=0o700, parents=True, exist_ok=True)
    CACHE.chmod(0o700)
    root = path_of(suite, purpose)
    lock = CACHE / f"{suite}-{purpose}.lock"
    lock.touch()
    with _locked(lock, fcntl.LOCK_EX):
        if not root.exists():
            _sweep()
            _build(root, suite, purpose)
        handle = os.open(root, os.O_RDONLY | os.O_CLOEXEC)
        fcntl.flock(handle, fcntl.LOCK_SH)
    return root, handle


def why_not(suite=SUITE, purpose="boot"):
    """Why a root cannot be made here, in one line. None when it can."""
    if suite not in LIBRARIES:
        return f"no suite {suite}; there are: {' '.join(LIBRARIES)}"
    if path_of(suite, purpose).exists():
        return None
    if not shutil.which("mmdebstrap"):
        return "mmdebstrap is not installed"
    if not any(release == suite for _, release, _ in sources(suite)):
        return f"apt's sources have no {suite}"
    return None


def why_not_made(purpose):
    """Makes a root unless it is there. Returns why that failed, in one line, or None."""
    try:
        os.close(take(purpose=purpose)[1])
    except AssertionError as error:
        reason = re.search(r"^E: (.*)", str(error), re.M)
        return f"packages cannot be installed: {reason[1] if reason else error}"
    return None


def main():
    """Makes the roots that the arguments name."""
    for name in sys.argv[1:]:
        suite, _, purpose = name.rpartition(":")
        if why_not(suite or SUITE, purpose):
            print(f"SKIP: {why_not(suite or SUITE, purpose)}")
            sys.exit(77)
        os.close(take(suite or SUITE, purpose)[1])


if __name__ == "__main__":
    main()
