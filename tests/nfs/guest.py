# SPDX-License-Identifier: BSD-2-Clause
"""Runs test_nfs.py in a guest with Debian's kernel, which is both NFS server and client.

    BUILDDIR=build python3 tests/nfs/guest.py [CASE…]

QEMU emulates the guest, so this needs neither KVM nor NFS in this machine's kernel. The guest has
no network device. It has an empty /disk, and can read these folders of this machine:

    /usr         Python, and the libraries that dht was built with
    /tests       the tests
    /build       BUILDDIR
    /packages    the kernel, BusyBox and the NFS server; installing them would change this machine,
                 so they are only unpacked, in BUILDDIR
"""
import os
import pathlib
import platform
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]
BUILD = pathlib.Path(os.environ.get("BUILDDIR") or TESTS.parent / "build").resolve()
PACKAGES = BUILD / "nfs-guest"
QEMU = "qemu-system-x86_64"
MODULES = ("virtio_pci", "virtio_blk", "virtio_rng", "9pnet_virtio", "9p", "crc32c_generic", "ext4",
           "nfsd", "nfsv4")
LIMIT = 600  # seconds, for the guest


def run(*command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, **more).stdout


def skip(reason):
    print(f"SKIP: {reason}")
    sys.exit(77)


def check_machine():
    if platform.machine() != "x86_64" or not os.path.islink("/lib"):
        skip("the guest runs this machine's programs, so it needs amd64 with a merged /usr")
    for program in QEMU, "apt-get", "modprobe", "mkfs.ext4":
        if not shutil.which(program):
            skip(f"{program} is not installed")


def unpack_packages():
    depends = subprocess.run(["apt-cache", "depends", "linux-image-amd64"], text=True,
                             capture_output=True).stdout
    kernel = re.search(r": (linux-image-(\d\S+))", depends)
    if not kernel:
        skip("apt knows no kernel of Debian; on Debian, run apt-get update")
    with tempfile.TemporaryDirectory(dir=BUILD) as folder:
        if subprocess.run(["apt-get", "-qq", "download", kernel[1], "busybox-static",
                           "nfs-kernel-server"], cwd=folder).returncode:
            skip("apt cannot download the guest's packages; run apt-get update")
        root = pathlib.Path(folder, "root")
        for package in list(root.parent.glob("*.deb")):
            run("dpkg-deb", "--extract", package, root)
        for name in "bin", "lib":  # after Debian 12, packages have only /usr
            if not (root / name).exists():
                (root / name).symlink_to(f"usr/{name}")
        run("depmod", "--basedir", root, kernel[2])
        root.rename(PACKAGES)


def module_files(version):
    """The modules and those that they need, in the order for loading them."""
    plan = run("modprobe", "--dirname", PACKAGES, "--set-version", version, "--config", os.devnull,
               "--show-depends", "--all", *MODULES, text=True)
    paths = dict.fromkeys(re.findall(r"^insmod (.*\S)", plan, re.M))
    return [pathlib.Path(path) for path in paths]


def make_initramfs(root, version, command):
    """Fills the folder, and returns it as an archive."""
    for name in "etc", "modules":
        (root / name).mkdir(parents=True)
    for name in "bin", "sbin", "lib", "lib64":
        (root / name).symlink_to(f"usr/{name}")
    for name in "passwd", "group", "ld.so.cache", "netconfig", "protocols", "services":
        shutil.copy(f"/etc/{name}", root / "etc")
    for number, path in enumerate(module_files(version)):
        shutil.copy(path, root / f"modules/{number:02}-{path.name}")
    shutil.copy(PACKAGES / "bin/busybox", root)
    shutil.copy(TESTS / "nfs/init.sh", root / "init")
    (root / "init").chmod(0o755)
    (root / "command").write_text(shlex.join(command))
    return run(root / "busybox", "cpio", "-o", "-H", "newc", cwd=root, input=run("find", cwd=root))


def boot(folder, command):
    """Prints the guest's console, and returns the command's exit status."""
    kernel, = PACKAGES.glob("boot/vmlinuz-*")
    version = kernel.name.removeprefix("vmlinuz-")
    (folder / "initramfs").write_bytes(make_initramfs(folder / "root", version, command))
    run("mkfs.ext4", "-q", folder / "disk", "1G")
    words = ["timeout", "--foreground", str(LIMIT), QEMU, "-accel", "tcg",
             "-cpu", "Nehalem", "-m", "1024", "-nodefaults", "-nic", "none", "-display", "none",
             "-no-reboot", "-serial", "stdio", "-device", "virtio-rng-pci",
             "-drive", "file=disk,format=raw,if=virtio,cache=unsafe", "-kernel", kernel,
             "-initrd", "initramfs", "-append", "console=ttyS0 loglevel=0 panic=-1 mitigations=off"]
    for name, path in {"usr": "/usr", "tests": TESTS, "build": BUILD, "packages": PACKAGES}.items():
        words += ["-virtfs", f"local,path={path},mount_tag={name},security_model=none,"
                             "readonly=on,multidevs=remap"]
    with subprocess.Popen(words, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          text=True, errors="replace") as guest:
        for line in guest.stdout:
            print(line, end="", flush=True)
            if end := re.search(r"the guest's command has ended with status (\d+)", line):
                guest.terminate()
                return int(end[1])
    print(f"the guest has crashed, or has not finished within {LIMIT} s")
    return 1


def main():
    os.environ["PATH"] += ":/usr/sbin"
    os.umask(0o022)
    check_machine()
    if not PACKAGES.exists():
        unpack_packages()
    command = ["/tests/system/run", "/tests/nfs/test_nfs.py"]
    with tempfile.TemporaryDirectory(prefix="dht-nfs-") as folder:
        sys.exit(boot(pathlib.Path(folder), command + sys.argv[1:]))


if __name__ == "__main__":
    main()
