#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-2-Clause
"""Many machines want one release at once: dht beside curl, libtorrent and rsync, on slow links.

    bench/rollout.py [--megabytes N] [--mbit N] [--against BUILD] [--runs N] [--jobs N]
                     [faults | CASE[:MACHINES] ...]

It needs root, and Debian's iproute2, nftables, curl, nginx-light, rsync, python3-libtorrent,
aria2, containerd and docker-registry. --help names the cases; some are in the other rollout_*.py.
"""
import argparse
import concurrent.futures
import gzip
import hashlib
import io
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Sequence

import links
import rollout_damage
import rollout_edge
import rollout_faults
import rollout_racks
from links import RSYNC, Bench, Host
from rollout_case import (CASES, LEGEND, LONG, TITLE_WIDTH, Job, case, crossings_of, fetching, has,
                          has_folder, indexed, measure, release, running, sharing, time_of)

HERE = pathlib.Path(__file__).resolve().parent
TABLE_LEGEND = f"""\
A row without a fault is one run. Some rows name the place of their fault.
The other programs do not use TLS.
A row that says "in seconds" is not bound by the link, so its TIME and MEDIAN are seconds.
For a change of 9 bytes, COPIES is in units of 200 kB.
a slow origin: it limits each connection to a sixth of the link's speed.
{rollout_racks.LEGEND}"""
TABLE = ("curl:4 torrent:4 dht:4 curl:16 torrent:16 dht:16 curl:32 torrent:32 dht:32 "
         "dht_plain:32 torrent_long:16 dht_long:16 url:16 bucket:4 "
         "staggered:8 holders:16 cut_off:16 slow_uplink:16 slow_downlink:16 url_dies:16 "
         "slow_provider:8 containerd_plain:8 containerd:8 small_files small_files_key "
         "model_folder model_to_many:16 small_to_many:8 slow_and_shards:8 limited:8 "
         "channel:16 batches:16 medium_files:16 small_change:16 small_list:16").split()
TABLE += rollout_damage.TABLE + rollout_racks.TABLE + rollout_edge.TABLE + ["channel_idle:2"]
FAULTY = ("cut_off slow_uplink slow_downlink url_dies slow_provider slow_and_shards damaged_link "
          "damaged_forwarder sites_slow racks_faults wide_racks_faults").split()
FAULTY += rollout_faults.NAMES
RUNS = 9  # of each of those
# These need less than a fifth of two CPUs, so several of their runs may share a machine.
LIGHT = ("slow_provider damaged_link damaged_forwarder sites_slow racks_faults wide_racks_faults "
         "racks_faults_last").split() + rollout_faults.NAMES
MACHINES_AT_ONCE = 75  # in all such runs together; one in a burst counts as several
# These run without a share key. TLS would notice the damage on a link before dht's hashes do.
PLAIN = ("curl torrent torrent_long dht_plain racks_plain containerd_plain small_files "
         "model_folder slow_provider damaged_link slow_file slow_tree far_holders "
         "lost_release").split()
SYSTEM_PYTHON = "/usr/bin/python3"  # Debian's libtorrent is for that one
IDLE_S = 180
LONG_IDLE_S = 900  # the longest interval of a machine's announcements
IDLE_GROWTH = 400  # bytes a minute
FAULT_AT = 0.4  # of the file
SOURCE = "files/next"  # the folder that a channel publishes
SLOWER = 8  # for small releases, the links are so much slower, or the CPUs would be the limit
NONE, HALF, ALL = slice(0), slice(0, None, 2), slice(None)  # of the machines
ON_DISK = {"small_files", "small_files_key", "model_folder"}  # their machines have a real disk


# ---- One file ----

def unplugging(machines: Sequence[Host], name: str, key: str, value: object) -> Host:
    """Waits until FAULT_AT of the file has come to the machine with this status, and unplugs it."""
    def is_it(machine: Host) -> bool:
        with machine.ask(f"/v1/line/{name}") as answer:
            return bool(answer.status == 200 and json.load(answer)[key] == value)

    def has_enough(machine: Host) -> bool:
        part = machine.shared / f"{name}.part"
        return bool(part.exists() and part.stat().st_size >= FAULT_AT * machine.bed.size)

    links.wait_for(lambda: all(map(lambda one: any(one.shared.iterdir()), machines)),
                   "all have begun")
    time.sleep(machines[0].bed.limit(machines[0].bed.size) * FAULT_AT / 4)
    victim = next(filter(is_it, machines))
    links.wait_for(lambda: has_enough(victim), "it has its share of the file")
    victim.unplug()
    return victim


@case
def curl(bed: Bench, count: int) -> None:
    """An eighth of the size, or this case would take longer than all others together."""
    bed.size //= 8
    origin, *rest = bed.machines(count + 1)
    name = release([origin])
    origin.start_nginx()
    measure("curl from nginx", origin, rest,
            running("curl", "-fsS", "-o", "files/release", f"{origin.ip}/release"), has(name))


@case
def torrent(bed: Bench, count: int, title: str = "libtorrent, with dhtd as its tracker") -> None:
    origin, *rest = bed.machines(count + 1)
    name, file = release([origin]), pathlib.Path("release.torrent").resolve()
    peer = (SYSTEM_PYTHON, "-I", HERE / "torrent_peer.py")
    origin.spawn(*peer, "make", origin.shared / "release",
                 f"udp://{links.DIRECTORY}:6969/announce", file).wait()
    peers = {machine: machine.spawn(*peer, "run", machine.ip, file, bufsize=1,
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
             for machine in (origin, *rest)}

    def says(machine: Host, word: str) -> bool:
        output = peers[machine].stdout
        return output is not None and output.readline().strip() == word

    def load(machine: Host) -> bool:
        start = peers[machine].stdin
        return start is not None and start.write("\n") == 1 and says(machine, "whole")

    if not all(says(machine, "ready") for machine in peers) or not load(origin):
        raise SystemExit(origin.said())
    time.sleep(2)  # until the seed is at the tracker
    measure(title, origin, rest, load, has(name))


@case
def dht(bed: Bench, count: int, title: str = "dht fetch") -> None:
    origin, rest, name = sharing(bed, count)
    measure(title, origin, rest, fetching(name), has(name))


@case
def torrent_long(bed: Bench, count: int) -> None:
    """libtorrent takes some seconds to start, which weighs less in a long download."""
    bed.size *= LONG
    torrent(bed, count, f"a download of {bed.limit(bed.size):g} s: libtorrent")


@case
def dht_long(bed: Bench, count: int) -> None:
    bed.size *= LONG
    dht(bed, count, f"a download of {bed.limit(bed.size):g} s: dht fetch")


@case
def dht_plain(bed: Bench, count: int) -> None:
    dht(bed, count)


@case
def staggered(bed: Bench, count: int) -> None:
    origin, rest, name = sharing(bed, count)
    gap = bed.limit(bed.size) / 4
    measure(f"dht fetch, {gap:g} s apart", origin, rest, fetching(name), has(name), gap=gap)


@case
def holders(bed: Bench, count: int) -> None:
    origin, rest, name = sharing(bed, count, holders=4)
    measure("dht fetch, 4 have it", origin, rest, fetching(name), has(name))


@case
def cut_off(bed: Bench, count: int) -> None:
    origin, rest, name = sharing(bed, count)
    measure("dht fetch, one is cut off at 40 %", origin, rest, fetching(name), has(name),
            fault=lambda: unplugging(rest, name, "number", bed.draw_places(count)[0] + 1))


@case
def slow_uplink(bed: Bench, count: int) -> None:
    """The starts are a little apart, so that the slow one gets the place that was drawn."""
    origin, rest, name = sharing(bed, count, slow=bed.draw_places(count)[0] + 1)
    measure("dht fetch, one uplink has a tenth", origin, rest, fetching(name), has(name), gap=0.01)


@case
def slow_downlink(bed: Bench, count: int) -> None:
    """The slow one needs ten times as long, and is left out of the figures."""
    origin, rest, name = sharing(bed, count)
    slow = rest[bed.draw_places(count)[0]]
    slow.set_speed(bed.mbit / 10, is_down=True)

    def leave_out() -> Host:
        links.wait_for(lambda: all((one.shared / "release").exists() or one is slow
                                   for one in rest), "the others have it")
        slow.unplug()
        return slow

    measure("dht fetch, the others beside a slow downlink", origin, rest, fetching(name), has(name),
            gap=0.01, fault=leave_out)


@case
def slow_provider(bed: Bench, count: int) -> None:
    """A quarter of the size. The machines ask one after the other, and share nothing."""
    machines = bed.machines(4 + count, slow=0)
    name = release(machines[:4], bed.size // 4)
    bed.share(machines[:4])
    measure("dht fetch, one of 4 providers has a tenth", machines[0], machines[4:], fetching(name),
            has(name), size=bed.size // 4, at_once=False)


@case
def limited(bed: Bench, count: int) -> None:
    origin, rest, name = sharing(bed, count)
    measure("dht fetch --limit-rate, half of the link", origin, rest,
            fetching(name, "--limit-rate", str(int(bed.mbit * 1e6 / 16))), has(name))


def from_url(bed: Bench, count: int, title: str, dies: bool) -> None:
    origin, *rest = bed.machines(count + 1)
    name = release([origin])
    origin.start_nginx()
    bed.share(rest)
    measure(title, origin, rest, fetching(name, "--from", f"http://{origin.ip}/release"), has(name),
            fault=(lambda: unplugging(rest, name, "role", "head")) if dies else None)


@case
def url(bed: Bench, count: int) -> None:
    from_url(bed, count, "dht fetch --from", False)


@case
def url_dies(bed: Bench, count: int) -> None:
    from_url(bed, count, "dht fetch --from, the head dies at 40 %", True)


@case
def bucket(bed: Bench, count: int) -> None:
    """Like an object store, the origin gives each connection only a part of the link."""
    origin, alone, *rest = bed.machines(count + 2)
    name, link = release([origin]), f"http://{origin.ip}/release"
    origin.start_nginx(f"limit_rate {int(bed.mbit * 1e6 / 8 / 6)};")
    bed.share(rest)
    key, bed.key = bed.key, None  # for the row's title
    measure("a slow origin: aria2 -x8", origin, [alone],
            running("aria2c", "-q", "--no-conf", "-x8", "-s8", "-k1M", "-d", "files", link),
            has(name))
    bed.key = key
    measure("a slow origin: dht fetch --from", origin, rest,
            fetching(name, "--from", link), has(name))


# ---- A container image ----

def push_image(registry: Host, size: int) -> str:
    """Gives the registry the image release:1, with one layer. Returns the layer's hash."""
    def put(path: str, data: bytes, kind: str) -> None:
        if registry.request(path, "PUT", data, 5000, Content_Type=kind).status != 201:
            raise SystemExit(f"the registry refuses {path}")

    def blob(kind: str, data: bytes) -> dict[str, object]:
        digest = f"sha256:{hashlib.sha256(data).hexdigest()}"
        begun = registry.request("/v2/release/blobs/uploads/", "POST", port=5000)
        place = begun.headers["Location"]
        put(f"{place.partition(':5000')[2]}&digest={digest}", data, "application/octet-stream")
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest,
                "size": len(data)}

    packed, entry = io.BytesIO(), tarfile.TarInfo("release")
    entry.size = size
    with tarfile.open(fileobj=packed, mode="w") as archive:
        archive.addfile(entry, io.BytesIO(os.urandom(size)))
    layer = blob("layer.v1.tar+gzip", gzip.compress(packed.getvalue(), 0))
    config = blob("config.v1+json", json.dumps({
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine], "os": "linux",
        "rootfs": {"type": "layers",
                   "diff_ids": [f"sha256:{hashlib.sha256(packed.getvalue()).hexdigest()}"]},
    }).encode())
    kind = "application/vnd.oci.image.manifest.v1+json"
    put("/v2/release/manifests/1", json.dumps(
        {"schemaVersion": 2, "mediaType": kind, "config": config, "layers": [layer]}).encode(),
        kind)
    return str(layer["digest"]).partition(":")[2]


def pulling(bed: Bench, count: int, title: str, *options: str) -> None:
    registry, *rest = bed.machines(count + 1)
    blobs = "root/io.containerd.content.v1.content/blobs"
    (registry.home / "registry.json").write_text(json.dumps({
        "version": "0.1", "http": {"addr": ":5000"},
        "storage": {"filesystem": {"rootdirectory": "files"}}}))
    registry.spawn("docker-registry", "serve", "registry.json")
    for machine in rest:
        machine.variables = {**machine.variables, "STATE_DIRECTORY": str(machine.home)}
        assert running("dht", "mirror", "add", "--dir", "hosts")(machine)
        (machine.home / blobs).mkdir(parents=True)
        (machine.home / "containerd.toml").write_text(
            'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri", '
            '"io.containerd.internal.v1.opt"]\n')
        machine.spawn("containerd", "--config", "containerd.toml", "--root", machine.home / "root",
                      "--state", machine.home / "state", "--address", machine.home / "socket")
    registry.answers(5000)
    layer = push_image(registry, bed.size)
    for machine in rest:
        links.wait_for(lambda: "successfully booted" in machine.said(), "containerd runs")
    bed.share(rest, *options, folders=[blobs])
    measure(title, registry, rest,
            running("sh", "-c", f"ctr -a $PWD/socket images pull --plain-http --snapshotter native "
                                f"--hosts-dir $PWD/hosts {registry.ip}:5000/release:1 >/dev/null"),
            lambda machine: links.hash_of(machine.home / blobs / "sha256" / layer) == layer)


@case
def containerd_plain(bed: Bench, count: int) -> None:
    pulling(bed, count, "containerd")


@case
def containerd(bed: Bench, count: int) -> None:
    pulling(bed, count, "containerd, with --wait-for-first", "--wait-for-first", "5m")


# ---- A folder ----

def beside_rsync(bed: Bench, title: str, sizes: dict[str, int]) -> None:
    origin, *rest = bed.machines(4)
    fetch = indexed(origin, sizes)
    bed.share([origin, rest[-1]])
    origin.start_rsync_daemon()
    module = f"{origin.ip}::files"
    jobs = {"rsync -a": running(*RSYNC, "-a", module, "files"),
            "rsync -a --fsync": running(*RSYNC, "-a", "--fsync", module, "files"),
            "dht fetch --list": fetch}
    for machine, (way, job) in zip(rest, jobs.items()):
        if bed.key and job is not fetch:
            continue
        os.sync()  # or it would wait for what was written before
        measure(f"{title}: {way}", origin, [machine], job, has_folder, size=sum(sizes.values()))


def model_sizes(bed: Bench) -> dict[str, int]:
    """Three files of weights, and what comes with them: from 2 kB to a tokenizer of 486 kB."""
    return {**{f"model-{i}.safetensors": bed.size // 2 for i in range(3)},
            **{f"more/{i}.json": 2000 * 3 ** i for i in range(6)}}


@case
def small_files(bed: Bench, _: int) -> None:
    beside_rsync(bed, "5,000 files of 4 kB",
                 {f"{i % 50}/{i}": 500 + i * 7 // 5 for i in range(5000)})


@case
def small_files_key(bed: Bench, count: int) -> None:
    small_files(bed, count)


@case
def model_folder(bed: Bench, _: int) -> None:
    beside_rsync(bed, "a model folder", model_sizes(bed))


@case
def model_to_many(bed: Bench, count: int) -> None:
    origin, *rest = bed.machines(count + 1)
    fetch = indexed(origin, model_sizes(bed))
    bed.share([origin, *rest])
    measure("a model folder: dht fetch --list", origin, rest, fetch, has_folder,
            size=sum(model_sizes(bed).values()))


@case
def small_to_many(bed: Bench, count: int) -> None:
    origin, *rest = bed.machines(count + 1)
    fetch = indexed(origin, {f"{i}.json": 300_000 for i in range(80)})
    bed.share([origin, *rest])
    measure("80 files of 300 kB: dht fetch --list", origin, rest, fetch, has_folder,
            size=80 * 300_000)


@case
def slow_and_shards(bed: Bench, count: int) -> None:
    origin, *rest = bed.machines(count + 1)
    fetch = indexed(origin, {f"shard-{i:02}": bed.size // 16 for i in range(16)})
    bed.share([origin, *rest])
    slow = rest[bed.draw_places(count)[0]]
    slow.set_speed(bed.mbit / 8)
    measure("16 shards, the others beside a slow uplink", origin, rest, fetch, has_folder,
            gap=0.01, fault=lambda: slow)


# ---- A channel ----

def released() -> pathlib.Path:
    if "DHT_RELEASED" not in os.environ:
        raise SystemExit("set DHT_RELEASED to the folder with the programs of an earlier version")
    return pathlib.Path(os.environ["DHT_RELEASED"]) / "dht-share"


def publishing(count: int, *options: object) -> Job:
    return running("dht", "publish", "model", *options, "--wait", "5m", "--expect", count)


def next_release(origin: Host, followers: Sequence[Host], size: int) -> Job:
    """Replaces the file to be published. Returns the check that all followers have it."""
    data = os.urandom(size)
    (origin.home / SOURCE).mkdir(exist_ok=True)
    (origin.home / SOURCE / "release").write_bytes(data)
    name = hashlib.sha256(data).hexdigest()
    return lambda _: all(links.hash_of(one.shared / "model/current/release") == name
                         for one in followers)


def following(bed: Bench, count: int, *options: str, old_shares: slice = NONE,
              old_follows: slice = NONE) -> tuple[Host, list[Host], Job]:
    """The publisher, followers that have a small first release, and the check for that. The slices
    pick the followers on which dht share, or dht follow, is that of DHT_RELEASED."""
    origin, *rest = bed.machines(count + 1)
    origin.settings["metrics"] = [f"{origin.ip}:{links.METRICS}"]
    for machine in rest[old_shares]:
        machine.program = released()
    bed.share([origin, *rest])
    has_first = next_release(origin, rest, bed.size // 8)
    said = origin.spawn("dht", "publish", "model", SOURCE, stdout=subprocess.PIPE).communicate()[0]
    for machine in rest:
        machine.spawn(released() if machine in rest[old_follows] else "dht", "follow", said.strip(),
                      "files/model", *options)
    if not publishing(count, SOURCE)(origin):
        raise SystemExit(origin.said())
    return origin, rest, has_first


@case
def channel(bed: Bench, count: int) -> None:
    """From the start of dht publish --wait to its end. The second release has no file of the first.
    """
    origin, rest, has_first = following(bed, count)
    measure("dht publish --wait", origin, [origin], publishing(count, SOURCE),
            next_release(origin, rest, bed.size), count=count)
    received = sum(machine.bytes_sent() for machine in rest)
    measure("dht publish --rollback --wait", origin, [origin], publishing(count, "--rollback"),
            has_first, count=count, in_seconds=True)
    if sum(machine.bytes_sent() for machine in rest) - received > bed.size // 8:
        raise SystemExit("the rollback has moved a file")


@case
def batches(bed: Bench, count: int) -> None:
    """The followers' command takes no time, so all that exceeds one download is dht's own."""
    origin, rest, _ = following(bed, count, "--run", "true")
    measure("dht publish --batch 4 --wait", origin, [origin],
            publishing(count, SOURCE, "--batch", 4), next_release(origin, rest, bed.size),
            count=count)


@case
def channel_idle(bed: Bench, count: int) -> None:
    """Prints the traffic of a follower that has the newest release, beyond that of a machine that
    only shares the same files."""
    origin, other, *rest = bed.machines(count + 2)
    release([origin, other], 1000)
    bed.share([origin, other, *rest])
    said = origin.spawn("dht", "publish", "a", "files", stdout=subprocess.PIPE).communicate()[0]
    for machine in rest:
        machine.spawn("dht", "follow", said.strip(), "files/a")
    assert running("dht", "publish", "a", "files", "--wait", "1m", "--expect", count)(origin)
    time.sleep(10)
    before = [sum(machine.traffic()) for machine in (other, *rest)]
    time.sleep(IDLE_S)
    base, *own = (sum(machine.traffic()) - was for machine, was in zip((other, *rest), before))
    print(f"an idle follower, key: {(max(own) - base) / IDLE_S:.0f} bytes a second, in and out, "
          f"beside {base / IDLE_S:.0f} of dht share")


@case
def idle_old(bed: Bench, _: int) -> None:
    """Compares idle machines with those of DHT_RELEASED beside them, and fails if one has over
    IDLE_GROWTH more traffic."""
    roles = ("publishes 10 channels", "follows 10 channels", "follows 1 channel", "only shares")
    old, new = fleets = bed.machines(len(roles)), bed.machines(len(roles))
    for machine in old:
        machine.program = released()
    release([old[0], old[-1], new[0], new[-1]], 1000)
    bed.share([*old, *new])
    for number in range(10):
        publishers = [fleet[0].start("publish", f"c{number}", "files", stdout=subprocess.PIPE)
                      for fleet in fleets]
        for fleet, channel in zip(fleets, [one.communicate()[0].strip() for one in publishers]):
            for machine in fleet[1:3 if number == 0 else 2]:
                machine.start("follow", channel, f"files/c{number}")
    for fleet in fleets:
        links.wait_for(lambda: len([link for machine in fleet for link in
                                    machine.shared.glob("c*/current")]) == 11, "all follow")
    # Channels that are due together share datagrams. After a restart all are, in both fleets.
    for machine in (*old, *new):
        machine.service.end()
    bed.share([*old, *new])
    time.sleep(30)
    before = {machine: sum(machine.traffic()) for machine in (*old, *new)}
    time.sleep(LONG_IDLE_S)
    rates = {one: (sum(one.traffic()) - was) / LONG_IDLE_S for one, was in before.items()}
    for role, was, now in zip(roles, map(rates.__getitem__, old), map(rates.__getitem__, new)):
        print(f"an idle machine that {role}, key: {now:.1f} bytes a second, in and out, beside "
              f"{was:.1f} of the earlier version: {60 * (now - was):+.0f} a minute", flush=True)
    assert all(60 * (rates[now] - rates[was]) <= IDLE_GROWTH for was, now in zip(old, new))


# ---- Small releases in a channel ----

def slow_fleet(bed: Bench, count: int, **versions: slice) -> tuple[Host, list[Host]]:
    bed.mbit, bed.size = bed.mbit / SLOWER, 1000
    return following(bed, count, **versions)[:2]


def publish_more(title: str, origin: Host, followers: Sequence[Host], files: dict[str, bytes],
                 size: int = 0) -> None:
    """Measures a release that adds or replaces these files. size: the unit of COPIES for a
    release that is too small to keep the link busy. Its time is given in seconds."""
    for name, data in files.items():
        (origin.home / SOURCE / name).write_bytes(data)
    for name in {hashlib.sha256(data).hexdigest() for data in files.values()}:
        links.wait_for(lambda: origin.ask(f"/sha256/{name}?hop=1", "HEAD").status == 200,
                       "the origin has hashed the file")
    measure(f"{title}, {origin.bed.mbit:g} Mbit/s", origin, [origin],
            publishing(len(followers), SOURCE),
            lambda _: all((one.shared / "model/current" / name).read_bytes() == data
                          for one in followers for name, data in files.items()),
            size=size or sum(map(len, files.values())), count=len(followers),
            in_seconds=size > 0)


@case
def medium_files(bed: Bench, count: int, title: str = "", **versions: slice) -> None:
    """Files below 1 MiB, which are requested in groups."""
    origin, rest = slow_fleet(bed, count, **versions)
    for number, kb in ((8, 1040), (12, 300), (36, 100)):
        publish_more(f"{title}{number} files of {kb} kB", origin, rest,
                     {str(i): os.urandom(kb * 1000) for i in range(number)})


@case
def medium_old(bed: Bench, count: int) -> None:
    """This case and the next three are not in the table, because they need DHT_RELEASED."""
    medium_files(bed, count, "all old: ", old_shares=ALL, old_follows=ALL)


@case
def medium_mixed(bed: Bench, count: int) -> None:
    medium_files(bed, count, "half old: ", old_shares=HALF, old_follows=HALF)


@case
def medium_old_share(bed: Bench, count: int) -> None:
    medium_files(bed, count, "old share: ", old_shares=ALL)


@case
def medium_old_follow(bed: Bench, count: int) -> None:
    medium_files(bed, count, "old follow: ", old_follows=ALL)


@case
def small_change(bed: Bench, count: int) -> None:
    """COPIES includes the packets of records, lists and polls for the verdict. The last line has
    only what the origin's dht share has sent beyond that for 9 bytes: the file, and the tickets."""
    origin, rest = slow_fleet(bed, count)

    def sent_for(title: str, size: int) -> float:
        before = origin.metrics()["dht_share_sent_bytes_total"]
        publish_more(f"a change of {title}", origin, rest, {"a": os.urandom(size)}, 200_000)
        return float(origin.metrics()["dht_share_sent_bytes_total"] - before)

    others = sent_for("9 bytes", 9)
    print(f"  copies of the file itself: {(sent_for('200 kB', 200_000) - others) / 200_000:.2f}")


@case
def small_list(bed: Bench, count: int) -> None:
    """The files are alike, and each takes 300 bytes of the list."""
    origin, rest = slow_fleet(bed, count)
    publish_more("a list of 300 kB", origin, rest, {f"{i:0224}": b"x" for i in range(1000)},
                 300_000)


# ---- The table ----

def run_case(args: argparse.Namespace, name: str, build: pathlib.Path,
             number: int) -> "subprocess.CompletedProcess[str]":
    with tempfile.TemporaryDirectory(prefix="dht-bench-") as folder:
        return subprocess.run(links.isolated([
            sys.executable, "-B", str(HERE / "rollout.py"), f"--inside={number}",
            f"--build={build.resolve()}", f"--megabytes={args.megabytes}",
            f"--mbit={args.mbit}", name]), cwd=folder, check=False, stdout=subprocess.PIPE,
            text=True)


def run_all(args: argparse.Namespace, name: str,
            runs: Sequence[tuple[pathlib.Path, int]]) -> "list[subprocess.CompletedProcess[str]]":
    """runs: the build and the number of each."""
    kind, _, count = name.partition(":")
    load = int(count) * (rollout_faults.BURST_FACTOR if kind == "burst" else 1)
    jobs = max(1, min(args.jobs, MACHINES_AT_ONCE // load)) if kind in LIGHT else 1
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return list(pool.map(lambda run: run_case(args, name, *run), runs))


def compare(args: argparse.Namespace, name: str) -> bool:
    """Runs a case with both builds in turns. Returns whether all runs have worked."""
    builds = {"this": args.build, "other": args.against}
    turns = run_all(args, name, [(build, number) for number in range(args.runs)
                                 for build in builds.values()])
    for which, runs in zip(builds, (turns[::2], turns[1::2])):
        for rows in zip(*(run.stdout.splitlines() for run in runs if run.returncode == 0)):
            times = [time_of(row) for row in rows]
            crossed = [f"{one:.2f}" for one in crossings_of(rows)]
            print(f"{rows[0][:TITLE_WIDTH + 9]} {which:>6} {statistics.median(times):6.2f} "
                  f"{max(times):6.2f} ", *(f"{one:.2f}" for one in times),
                  *[" CROSS"] * bool(crossed), *crossed, flush=True)
    return all(run.returncode == 0 for run in turns)


def median_and_worst(rows: Sequence[str]) -> str:
    ordered, crossed = sorted(rows, key=time_of), crossings_of(rows)
    worst = [time_of(ordered[-1]), *sorted(crossed)[-1:]]
    return ordered[len(rows) // 2] + "".join(f" {figure:6.2f}" for figure in worst)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0],
                                     epilog=f"Cases: {' '.join(CASES)}")
    parser.add_argument("--megabytes", type=float, default=40)
    parser.add_argument("--mbit", type=float, default=40, help="the speed of each link")
    parser.add_argument("--build", type=pathlib.Path, default=HERE.parent / "build")
    parser.add_argument("--against", type=pathlib.Path, metavar="BUILD",
                        help="run this build too, in turns, and print the TIME of each run")
    parser.add_argument("--runs", type=int, default=RUNS, help="of each build, with --against")
    parser.add_argument("--jobs", type=int, default=1,
                        help="how many runs at a time, of a row that needs little CPU time")
    parser.add_argument("--inside", type=int, help=argparse.SUPPRESS)
    parser.add_argument("cases", nargs="*", default=TABLE, metavar="CASE[:MACHINES]",
                        help="or `faults`, for the cases of make bench-faults")
    args = parser.parse_args()
    words = rollout_faults.TABLE if args.cases == ["faults"] else args.cases
    wanted = [(name, int(count or 4)) for name, _, count in (one.partition(":") for one in words)]
    is_faults = all(name in rollout_faults.NAMES for name, _ in wanted)
    if any(name not in CASES or not 0 < count <= links.MACHINES_MAX - 4
           for name, count in wanted):
        parser.error(f"the cases are {', '.join(CASES)}, with up to {links.MACHINES_MAX - 4} "
                     "machines")
    if min(args.jobs, args.runs) < 1:
        parser.error("--jobs and --runs must be at least 1")
    if args.inside is not None:
        (name, count), = wanted
        bed = Bench(args.build, int(args.megabytes * 1e6), args.mbit, name not in ON_DISK)
        bed.run_number = args.inside
        if name not in PLAIN:
            bed.make_key()
        CASES[name](bed, count)
        return
    if args.against:
        print(f"{'TIME':{TITLE_WIDTH}} MACHINES  BUILD MEDIAN  WORST  EACH RUN", flush=True)
        sys.exit(not all([compare(args, f"{name}:{count}") for name, count in wanted]))
    heading = (f"links of {args.mbit * rollout_faults.SCALE:g} Mbit/s" if is_faults
               else f"{args.megabytes:g} MB over {args.mbit:g} Mbit/s")
    print(f"{heading:{TITLE_WIDTH}} MACHINES   TIME MEDIAN COPIES  CROSS  BUSY  WORST", flush=True)
    failed = False
    for name, count in wanted:
        numbers = range(RUNS if name in FAULTY else 1)
        runs = run_all(args, f"{name}:{count}", [(args.build, number) for number in numbers])
        failed |= any(run.returncode != 0 for run in runs)
        for rows in zip(*(run.stdout.splitlines() for run in runs)):
            print(median_and_worst(rows) if name in FAULTY else rows[0], flush=True)
    print(f"\n{LEGEND}\n{rollout_faults.LEGEND if is_faults else TABLE_LEGEND}")
    if args.jobs > 1:
        print(f"--jobs {args.jobs}: of the rows with faults that need little CPU time, up to "
              f"that many runs were made at a\n  time, with at most {MACHINES_AT_ONCE} machines. "
              "BUSY counts them all.")
    sys.exit(failed)


main()
