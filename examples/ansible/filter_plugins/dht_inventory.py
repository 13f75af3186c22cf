# SPDX-License-Identifier: BSD-2-Clause
"""Ansible filters that find the mistakes in an inventory for which no machine has to be asked.

`host` is a machine's entry of hostvars. Each check yields one message for each mistake.
"""
import ipaddress
import pathlib
import re
from collections.abc import Mapping

REQUIRED = ("dht_repository", "dht_version", "dht_network", "dht_port", "dht_wait", "dht_folders")
PORTS = ("dht_port", "dht_metrics_port", "dht_share_metrics_port")
VAULT = "group_vars/dht/vault.yml"


def is_list(value):
    """Without its last entry, a list in YAML is null."""
    return value is None or isinstance(value, (list, tuple))


def is_path(value):
    return isinstance(value, str) and value.startswith("/") and value.isprintable()


def networks(host):
    value = host["dht_network"]
    return [str(network) for network in (value or [] if is_list(value) else [value])]


def folders(host):
    """Each entry of dht_folders in its long form, with `path` and perhaps `owner`."""
    return [dict(entry) if isinstance(entry, Mapping) else {"path": entry}
            for entry in host["dht_folders"] or []]


def check_groups(host):
    groups = set(host["group_names"])
    has_role = bool(groups & {"dht_servers", "dht_members"})
    if not has_role and "dht_removed" not in groups:
        yield "the machine is in neither dht_servers nor dht_members: put it into one of them"
    if has_role and "dht_removed" in groups:
        yield "the machine is in dht_removed: take it out of dht_servers and dht_members"
    if not host["groups"].get("dht_servers"):
        yield "the group dht_servers is empty"


def check_address(name, host):
    try:
        address = ipaddress.ip_address(str(host["dht_address"]))
    except ValueError:
        yield f"dht_address of {name} must be an IP address, not '{host['dht_address']}'"
        return
    if address.is_loopback or address.is_unspecified:
        yield f"other machines cannot reach {name} at its dht_address, {address}"


def check_addresses(name, hostvars):
    """Every machine needs the servers' addresses, even if --limit leaves the servers out."""
    for other in dict.fromkeys([*hostvars[name]["groups"].get("dht_servers", []), name]):
        if "dht_address" in hostvars[other]:
            yield from check_address(other, hostvars[other])
        elif "dht_servers" in hostvars[other]["group_names"]:
            yield f"the inventory has no dht_address for {other}"


def check_twins(name, hostvars):
    """A new machine may have been given the address of one that is still in dht_removed."""
    def target(one):
        return hostvars[one].get("ansible_host", one), hostvars[one].get("ansible_port")

    groups = hostvars[name]["groups"]
    if name in groups.get("dht_removed", []):
        for other in groups.get("dht_servers", []) + groups.get("dht_members", []):
            if other != name and target(other) == target(name):
                yield f"removing {name} would purge {other}, which has the same ansible_host"


def check_networks(host):
    if not networks(host):
        yield "dht_network is empty"
    for network in networks(host):
        try:
            ipaddress.ip_network(network)
        except ValueError as error:
            yield f"dht_network must be a network such as 192.0.2.0/24, or a list of them: {error}"


def check_ports(host):
    for name in PORTS:
        text = str(host.get(name, 1))
        if not (text.isdigit() and 0 < int(text) < 65536):
            yield f"{name} must be a port number"


def check_keys(host):
    for name in ("dht_cluster_keys", "dht_share_keys"):
        keys = host.get(name)
        is_valid = isinstance(keys, list) and len(set(map(str, keys))) == len(keys) and all(
            re.fullmatch("[0-9a-f]{64}", str(key)) for key in keys)
        if not is_valid or (name == "dht_cluster_keys" and not keys):
            yield f"{name} must be a list of different keys from 'openssl rand -hex 32'"
    if host.get("dht_encryption", "require") not in ("accept", "use", "require"):
        yield "dht_encryption must be accept, use or require"
    elif "dht_encryption" in host and not host.get("dht_share_keys"):
        yield "dht_encryption needs a key in dht_share_keys"


def check_folders(host):
    if not is_list(host["dht_folders"]) or not all(
            is_path(entry.get("path")) and set(entry) <= {"path", "owner"}
            for entry in folders(host)):
        yield "dht_folders must be a list of paths that begin with /, or of {path: ..., owner: ...}"
    if not is_list(host.get("dht_users")):
        yield "dht_users must be a list"


def is_follower(entry):
    return (isinstance(entry, Mapping) and set(entry) <= {"channel", "folder", "options"}
            and re.fullmatch("[^@]+@[0-9a-fA-F]{64}", str(entry.get("channel")))
            and is_path(entry.get("folder")) and isinstance(entry.get("options", []), list))


def check_followers(host):
    followers = host.get("dht_followers") or []
    if not is_list(followers) or not all(map(is_follower, followers)):
        yield ("a follower needs 'channel', the whole name from 'dht publish NAME "
               "--print-channel', and 'folder', which begins with /. It may have a list 'options'")
        return
    names = {entry["channel"].partition("@")[0] for entry in followers}
    paths = {pathlib.PurePath(entry["folder"]) for entry in followers}
    if min(len(names), len(paths)) < len(followers):
        yield "two followers have the same folder, or channels of the same name"


def is_inventory(path):
    return path.suffix in (".yml", ".yaml", ".ini", "") and path.is_file() and re.search(
        rb"(?m)^ *dht_servers:|^\[dht_servers\]", path.read_bytes())


def check_vault(host):
    """Servers with the same key merge into one cluster, so two fleets must not share a vault."""
    top = pathlib.Path(host["playbook_dir"]).resolve()
    home = pathlib.Path(host["inventory_dir"] or top).resolve()
    if home != top and (top / VAULT).exists():
        yield (f"{top / VAULT} would give its keys to every inventory: move group_vars into the "
               "folder of the inventory that it belongs to")
    if not (home / VAULT).exists():
        return
    used = {pathlib.Path(source).resolve() for source in host["ansible_inventory_sources"]}
    for path in sorted(home.iterdir()):
        if not used & {path.resolve(), home} and is_inventory(path):
            yield f"{path} uses the same vault: give each inventory a folder of its own"
    for path in sorted(top.glob(f"*/{VAULT}")):
        if path.parents[2].resolve() != home and path.read_bytes() == (home / VAULT).read_bytes():
            yield f"{path} is the same vault as this inventory's: make new keys for a new fleet"


def mistakes(name, hostvars):
    host = hostvars[name]
    missing = [variable for variable in REQUIRED if variable not in host]
    if missing:
        return [f"the inventory has no {', '.join(missing)} for {name}"]
    checks = (check_groups, check_networks, check_ports, check_keys, check_folders,
              check_followers, check_vault)
    return [*check_addresses(name, hostvars), *check_twins(name, hostvars),
            *(text for check in checks for text in check(host))]


class FilterModule:
    def filters(self):
        return {"dht_inventory_mistakes": mistakes, "dht_networks": networks,
                "dht_folders": folders}
