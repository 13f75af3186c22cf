# SPDX-License-Identifier: BSD-2-Clause
"""Ansible filters that compare a valid inventory with what library/dht_survey.py has found.

`host` is a machine's entry of hostvars, and `found` is its survey. Each check yields one message
for each reason why a run would leave the machine or the fleet broken.
"""
import hashlib
import ipaddress
import pathlib

import yaml

RUNNING = ("alive", "suspect", "leaving")  # states of a peer
# Machines exchange files only if they are at the same step, or at neighbouring steps.
ENCRYPTION_STEPS = ("no key", "accept", "use", "require")
ENCRYPTION_FILE = "20-encryption.conf"
# The settings that the playbook writes, each with the variable that decides it.
MANAGED = {
    "listen.address": "dht_address", "listen.ports.client": "dht_port",
    "cluster.seeds": "dht_address", "cluster.key_file": "dht_cluster_keys",
    "metrics.listen": "dht_metrics_port", "share.folders": "dht_folders", "share.to": "dht_network",
    "share.key_file": "dht_share_keys", "share.encryption": "dht_encryption",
    "share.metrics": "dht_share_metrics_port",
}


def setting(found, name):
    return found["settings"].get(name, {}).get("texts", [])


def noted(found):
    return yaml.safe_load(str(found["note"])) or {}


def is_server(host):
    return "dht_servers" in host["group_names"]


def has_server(found):
    return "dht" in found["packages"] and found["packages"]["dht"]["state"] != "config-files"


def canonical(address):
    return str(ipaddress.ip_address(str(address)))


def own_addresses(host):
    """The machine's addresses in dht_network."""
    networks = [ipaddress.ip_network(network) for network in host["dht_networks"]]
    return [address for address in host["dht_found"]["addresses"]
            if any(ipaddress.ip_address(address) in network for network in networks)]


def with_port(address, port):
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


def check_place(host, found):
    if not own_addresses(host):
        yield (f"the machine has no address in dht_network ({', '.join(host['dht_networks'])}), "
               f"only {', '.join(found['addresses'])}: add its network")
    if "dht_address" in host and canonical(host["dht_address"]) not in found["addresses"]:
        yield f"the machine does not have its dht_address, {host['dht_address']}"
    if has_server(found) and not is_server(host):
        yield ("this member still has the server, which would get no more keys or upgrades: move "
               "it to dht_removed for one run, and then to dht_members")


def check_users(_, found):
    for name, number in found["users"].items():
        if number is None:
            yield f"the machine has no user {name}: create that user first"


def check_overrides(host, found):
    for name, variable in MANAGED.items():
        path = pathlib.PurePath(found["settings"].get(name, {}).get("file", ""))
        ours = ENCRYPTION_FILE if name == "share.encryption" else "20-cluster.conf"
        is_later = path.parent.suffix == ".d" and path.name > ours
        is_same = setting(found, name) == [f"/etc/dht/{name.partition('.')[0]}.key"]
        if is_later and not is_same and variable in host:
            yield f"{path} sets {name}, which would override {variable}: delete that setting"


def digests(keys):
    return [hashlib.sha256(str(key).encode()).hexdigest() for key in keys]


def check_keys(host, found):
    """Each machine sends with the first of its keys, and accepts any of them."""
    for kind in ("cluster", "share") if is_server(host) else ("share",):
        present = found["key_digests"][kind]
        wanted = digests(host[f"dht_{kind}_keys"])
        if present and not wanted:
            yield "the machine has a share key, but dht_share_keys is empty: put the key there"
        elif present and not set(present) & set(wanted) and not found["note"]:
            yield f"dht_{kind}_keys lacks the machine's key: copy /etc/dht/{kind}.key to the vault"
        elif present and not (present[0] in wanted and wanted[0] in present):
            yield (f"dht_{kind}_keys skips a step of a rotation: [old], [old, new], [new, old], "
                   f"[new]. If only this machine has missed a step, delete its /etc/dht/{kind}.key")
    if any(peer["state"] == "alive" and not peer["keyIds"] for peer in found["peers"]):
        yield ("the cluster runs without a key, and cannot get one server by server: run "
               "'systemctl stop dht' on all servers first")


def check_encryption(host, found):
    mode = found["settings"].get("share.encryption", {"texts": ["auto"], "file": ""})
    step = mode["texts"][0].replace("auto", "require")
    if found["key_digests"]["share"]:
        present = step
    elif setting(found, "share.folders") and not setting(found, "share.key_file"):
        present = "no key"
    else:
        return  # the machine is new, or its key was deleted so that it can catch up
    wanted = host.get("dht_encryption",
                      "require" if mode["file"].endswith(ENCRYPTION_FILE) else step)
    distance = abs(ENCRYPTION_STEPS.index(wanted) - ENCRYPTION_STEPS.index(present))
    if host["dht_share_keys"] and distance > 1:
        yield (f"going from '{present}' to '{wanted}' would cut machines off from each other: set "
               "dht_encryption to accept, use and require in turn. A fleet that is to stay without "
               "a key needs 'dht_share_keys: []'")


def check_adoption(host, found):
    """The first run on a machine that was set up by hand must take nothing away."""
    if found["note"]:
        return
    shared = {pathlib.PurePath(entry["path"]) for entry in host["dht_shared"]}
    networks = [ipaddress.ip_network(network) for network in host["dht_networks"]]

    def by_hand(name):
        path = found["settings"].get(name, {}).get("file", "")
        is_ours = path.endswith("/20-cluster.conf") and path not in found["by_hand"]
        return [] if is_ours else setting(found, name)

    for path in by_hand("share.folders"):
        if pathlib.PurePath(path) not in shared:
            yield f"the machine shares {path}: add it to dht_folders, at least for the first run"
    for old in map(ipaddress.ip_network, by_hand("share.to")):
        if not any(old.version == new.version and old.subnet_of(new) for new in networks):
            yield (f"the machine shares with {old}: add it to dht_network, at least for the first "
                   "run")
    if found["peers"] and found["status"]["port"] != int(host["dht_port"]):
        yield f"the server has the port {found['status']['port']}: set dht_port to that"


def drops_hook(entry, found):
    """Whether the service has a hook that this entry of dht_followers lacks."""
    has_hook = any(str(word).partition("=")[0] == "--run" for word in entry.get("options", []))
    return not has_hook and any(old["channel"].lower() == entry["channel"].lower()
                                and old["has_hook"] for old in found["followers"])


def check_follower(entry, found):
    """Compares an entry of dht_followers with the services that it would replace."""
    channel, error = entry["channel"], found["channel_errors"].get(entry["channel"])
    managed = [one["channel"].lower() for one in noted(found).get("followers", [])]
    if error and error["code"] == "badChannel":
        yield error["message"]
        return
    for old in found["followers"]:
        is_managed = old["channel"].lower() in managed
        collides = (old["channel"].partition("@")[0] == channel.partition("@")[0]
                    or old["folder"] == found["folders"][entry["folder"]]["real"])
        if old["channel"].lower() == channel.lower():
            if drops_hook(entry, found) and not is_managed:
                yield f"the follower of {channel} would lose its hook: add --run to its options"
        elif collides and not is_managed:
            yield (f"{channel} has the name or folder of {old['channel']}, which was set up by "
                   "hand: correct the channel, or remove that follower with 'dht follow --remove'")
        elif collides and old["has_release"] and error:
            # One mistyped key in 16 is a valid key, so only a release proves that it is right.
            yield (f"{channel} would replace the working follower of {old['channel']}, but "
                   f"{error['message']}: correct the channel, or publish on it first")


def check_followers(host, found):
    shared = [found["folders"][entry["path"]]["real"] for entry in host["dht_shared"]]
    for entry in host.get("dht_followers") or []:
        path = pathlib.PurePath(found["folders"][entry["folder"]]["real"])
        if not any(path.is_relative_to(top) for top in shared):
            yield (f"the follower's folder {entry['folder']} is outside dht_folders, so the "
                   "machine would pass no release on")
        yield from check_follower(entry, found)


def other_peers(name, hostvars, groups):
    """A server's peers that are not machines of these groups."""
    known = set()
    for other in (one for group in groups for one in hostvars[name]["groups"].get(group, [])):
        status = hostvars[other].get("dht_found", {}).get("status", {})
        known.update(canonical(address) for address
                     in (hostvars[other].get("dht_address"), status.get("address")) if address)
    return [peer for peer in hostvars[name]["dht_found"]["peers"] if peer["address"] not in known]


def lost_peers(name, hostvars):
    """The dead servers that have been taken out of dht_servers, as dhtctl names them."""
    peers = other_peers(name, hostvars, ["dht_servers"])
    return [with_port(peer["address"], peer["port"])
            for peer in peers if peer["state"] not in RUNNING]


def check_removal(name, hostvars, in_run):
    """A purge cannot be undone."""
    host = hostvars[name]
    found = host["dht_found"]
    if has_server(found) and not set(host["groups"]["dht_servers"]) <= set(in_run):
        yield "removing a server changes the other servers: include them in --limit"
    others = other_peers(name, hostvars, ["dht_servers"])
    if found["status"].get("records") and not any(
            peer["state"] == "alive" and peer not in others for peer in found["peers"]):
        yield ("this server sees none of dht_servers, so its records would be lost: keep it in "
               "dht_servers until they have joined it. To discard the records, stop it first")
    present = found["key_digests"]["share"]
    if present and not set(present) & set(digests(host["dht_share_keys"])):
        yield ("this machine's share key is not in dht_share_keys, so it may belong to another "
               "fleet. To remove it anyway, delete its /etc/dht/share.key")


def mistakes(name, hostvars, in_run):
    """in_run: the names of the machines that --limit has left."""
    host = hostvars[name]
    found = host["dht_found"]
    if "dht_removed" in host["group_names"]:
        return list(check_removal(name, hostvars, in_run))
    strangers = [f"the server {peer['address']} runs, but is not in the inventory: add it to "
                 "dht_servers or dht_removed"
                 for peer in other_peers(name, hostvars, ["dht_servers", "dht_removed"])
                 if peer["state"] in RUNNING and is_server(host)]
    checks = (check_place, check_users, check_overrides, check_keys, check_encryption,
              check_adoption, check_followers)
    return [text for check in checks for text in check(host, found)] + strangers


class FilterModule:
    def filters(self):
        return {"dht_machine_mistakes": mistakes, "dht_lost_peers": lost_peers,
                "dht_own_addresses": own_addresses, "dht_with_port": with_port, "dht_noted": noted,
                "dht_drops_hook": drops_hook}
