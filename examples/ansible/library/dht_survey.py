# SPDX-License-Identifier: BSD-2-Clause
"""An Ansible module that reports the state of dht on a machine. It changes nothing, and needs only
Python's standard library. It reports digests of the keys, never the keys."""
import glob
import grp
import hashlib
import ipaddress
import json
import os
import pathlib
import pwd
import re
import shutil
import stat
import subprocess

from ansible.module_utils.basic import AnsibleModule

PACKAGES = ("dht", "dht-client", "dht-share", "libdht0")
GROUP = "_dht-share"
# Both the playbook and dht's own setup commands write these files.
DROP_INS = ("/etc/dht/dht.conf.d/20-cluster.conf", "/etc/dht/share.conf.d/20-cluster.conf",
            "/etc/dht/client.ini.d/20-cluster.ini")
MARK = "# Ansible wrote this file"
STRING = r'"(?:[^"\\]|\\.)*"'
# What --print-config prints: the start of a group, its end, or a setting with its origin.
PRINTED = re.compile(rf"(?m)^\t*(?:(\w+):$|(\}})|(\w+) = ((?:{STRING}|[^\";])*);  # (.*))")


def read(path):
    try:
        return pathlib.Path(path).read_text(errors="replace")
    except FileNotFoundError:
        return ""


def output(*command):
    """What a program prints, whatever its exit status; "" if it is not installed."""
    if not shutil.which(command[0]):
        return ""
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          errors="replace", check=False).stdout


def ask(program, *words):
    return json.loads(output(program, "-o", "json", *words) or "{}")


def packages():
    """dpkg's state and version of each package of which anything is on the machine."""
    rows = output("dpkg-query", "-W", "-f", "${Package} ${db:Status-Status} ${Version}\n",
                  *PACKAGES)
    return {name: {"state": state, "version": version}
            for name, state, version in re.findall(r"(?m)^(\S+) (\S+) (.*)", rows)
            if state != "not-installed"}


def addresses():
    """The machine's IP addresses, IPv4 first."""
    four = re.findall(r"([\d.]+)\n(?: +/.*\n)*? +/32 host LOCAL", read("/proc/net/fib_trie"))
    six = re.findall(r"(?m)^\w{32}", read("/proc/net/if_inet6"))
    return [str(address) for address in sorted(set(map(ipaddress.IPv4Address, four)))
            + sorted({ipaddress.IPv6Address(int(digits, 16)) for digits in six})]


def settings(*command):
    """{setting: its file, and its value as a list of texts}, for the settings that a file sets."""
    found, groups = {}, []
    for start, end, name, value, origin in PRINTED.findall(output(*command, "--print-config")):
        if start:
            groups.append(start)
        elif end:
            groups.pop()
        elif origin.startswith("/"):
            texts = [re.sub(r"\\(.)", r"\1", text[1:-1]) for text in re.findall(STRING, value)]
            found[".".join((*groups, name))] = {"file": origin.rpartition(":")[0],
                                                "texts": texts or re.findall(r"\w+", value)}
    return found


def key_digests(kind, known_settings):
    named = known_settings.get(f"{kind}.key_file", {}).get("texts", [""])[0]
    keys = re.findall(r"(?m)^\s*([0-9a-f]{64})", read(named or f"/etc/dht/{kind}.key").lower())
    return [hashlib.sha256(key.encode()).hexdigest() for key in keys]


def followers():
    """The services that 'dht follow --service' has set up."""
    found = []
    for path in sorted(glob.glob("/etc/systemd/system/dht-follow@*.service.d/channel.conf")):
        text = read(path)
        head = re.match(r"# Written by dht follow --service, for (.*)\n# in (.*)", text)
        if head:
            found.append({"channel": head[1], "folder": head[2],
                          "has_hook": bool(re.search(' "--run[="]', text)),
                          "has_release": os.path.exists(f"{head[2]}/current")})
    return found


def folder(path):
    found = {"real": os.path.realpath(path), "exists": os.path.exists(path), "owner": None}
    if found["exists"]:
        status = os.stat(path)
        rights = stat.S_ISGID | stat.S_IRGRP | stat.S_IXGRP
        if status.st_mode & rights == rights and status.st_gid == getattr(group(), "gr_gid", None):
            found["owner"] = status.st_uid  # only of a folder that is prepared for its owner
    return found


def group():
    try:
        return grp.getgrnam(GROUP)
    except KeyError:
        return None


def user_id(name):
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        return None


def main():
    texts = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule({"folders": texts, "channels": texts, "users": texts},
                           supports_check_mode=True)
    known = {**settings("dhtd"), **settings("dht-share", "share")}
    note, services = read("/etc/dht/ansible.yml"), followers()
    followed = [service["channel"].lower() for service in services]
    module.exit_json(
        packages=packages(), addresses=addresses(), settings=known, note=note, followers=services,
        key_digests={kind: key_digests(kind, known) for kind in ("cluster", "share")},
        status=ask("dhtctl", "status"), peers=ask("dhtctl", "peers").get("peers", []),
        by_hand=[path for path in DROP_INS
                 if not note and os.path.exists(path) and not read(path).startswith(MARK)],
        folders={path: folder(path) for path in module.params["folders"]},
        users={name: user_id(name) for name in module.params["users"]},
        group_members=getattr(group(), "gr_mem", []),
        # For each channel that the machine does not follow yet: why no release was found, or None.
        channel_errors={channel: ask("dht-share", "releases", channel).get("error")
                        for channel in module.params["channels"]
                        if channel.lower() not in followed})


if __name__ == "__main__":
    main()
