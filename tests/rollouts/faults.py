# SPDX-License-Identifier: BSD-2-Clause
"""The faults of a rollout. Each is a generator: it does its harm, yields while that lasts, and
repairs it. One that finds nothing to harm, or needs no repair, does not yield."""
import contextlib
import dataclasses
import mmap
import os
import shutil
import signal
import typing

import lab
import oracle
import provider
import webserver
from bed import DISK_BYTES, LINK_MBIT, note, until

FAULTS = {}
LIARS = (provider.Wrong, provider.Spoiling, provider.Short, provider.Long, provider.Missing,
         provider.Endless, provider.Boasting, provider.Packed)
LAGGARDS = (provider.Slow, provider.Silent, provider.Stuck, provider.Breaking)


@dataclasses.dataclass
class Fault:
    act: typing.Callable  # (rollout, victim, rng)
    victims: str          # "receivers", "machines", "origin", "servers" or "outsider"
    # What it may do to a fetch: an "outage" makes the file or the servers unreachable, and a "disk"
    # is full. That is so for the victim, or for all if that is the origin or a server.
    excuse: str
    is_early: bool        # it is there before the fetches begin
    fits: typing.Callable  # (plan)


def fault(victims, excuse="", is_early=False, fits=lambda plan: True):
    def register(act):
        FAULTS[act.__name__] = Fault(act, victims, excuse, is_early, fits)
        return act
    return register


def is_pipeline(plan):
    return plan.kind == "pipeline"


def has_channel(plan):
    return plan.kind in ("channel", "pipeline")


@contextlib.contextmanager
def stopped(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


# ---- Processes ----

@fault("receivers")
def end_fetch(rollout, machine, rng):
    if machine.job:
        machine.job.send_signal(rng.choice([signal.SIGKILL, signal.SIGTERM]))
    yield from ()


@fault("receivers")
def stop_fetch(rollout, machine, rng):
    if machine.job:
        with stopped(machine.job):
            yield


@fault("machines", "outage")
def restart_share(rollout, machine, rng):
    machine.service.end(rng.choice([signal.SIGKILL, signal.SIGTERM]))
    yield
    machine.start_service()
    machine.is_sharing()


@fault("machines", "outage")
def stop_share(rollout, machine, rng):
    with stopped(machine.service):
        yield


@fault("machines")
def reload_share(rollout, machine, rng):
    machine.configure(**rng.choice([{}, {"upload_rate": "1M"}, {"connections": 256},
                                    {"ttl": "10m"}]))
    machine.dht("share", "--reload", machine.service.pid)
    yield from ()


@fault("machines", "outage")
def power_cut(rollout, machine, rng):
    """Some machines never come back; the origin always does."""
    machine.is_up = False
    machine.set_cable("down")
    for process in filter(None, (machine.service, machine.job)):
        process.end(signal.SIGKILL)
    machine.is_gone = machine is not rollout.origin and rng.random() < 0.5
    if not machine.is_gone:
        yield
        machine.set_cable("up")
        machine.start_service()
        machine.is_up = True
        machine.is_sharing()


def _restart(servers, how, loses_disk):
    note(f"  {[one.name for one in servers]} get {how.name}" + ", and new disks" * loses_disk)
    for server in servers:
        server.service.end(how)
        if loses_disk:
            shutil.rmtree(server.state)
            server.state.mkdir(0o700)
    yield
    for server in servers:
        server.start_service()
    for server in servers:
        server.is_healthy()


@fault("servers", "outage")
def restart_servers(rollout, _, rng):
    """One or all. Now and then they come back with empty disks."""
    servers = rollout.bed.servers
    servers = rng.sample(servers, rng.choice([1, len(servers)]))
    yield from _restart(servers, rng.choice([signal.SIGKILL, signal.SIGTERM]), rng.random() < 0.15)


@fault("servers", "outage", fits=is_pipeline)
def forget(rollout, _, rng):
    """The directory loses all records, and with them the list of followers."""
    yield from _restart(rollout.bed.servers, signal.SIGKILL, True)


@fault("servers", "outage")
def stop_server(rollout, _, rng):
    with stopped(rng.choice(rollout.bed.servers).service):
        yield


@fault("receivers", fits=is_pipeline)
def broken_command(rollout, machine, rng):
    (machine.home / "broken").touch()
    yield
    (machine.home / "broken").unlink()


@fault("receivers", fits=is_pipeline)
def slow_command(rollout, machine, rng):
    (machine.home / "slow").write_text(rng.choice(["3", "12"]))
    yield
    (machine.home / "slow").write_text(rollout.receivers[machine].usual_s)


@fault("receivers", fits=is_pipeline)
def second_publisher(rollout, machine, rng):
    """Half of the time it cannot reach the origin, so the two may sign the same number."""
    ways = [(machine, [rollout.origin]), (rollout.origin, [machine])] * (rng.random() < 0.5)
    for host, to in ways:
        host.cut(to, 1)
    rollout.publisher.compete(machine, rng)
    for host, to in ways:
        host.cut(to, -1)
    yield from ()


# ---- The network ----

@fault("machines", "outage")
def cut(rollout, machine, rng):
    """Packets between this machine and some other hosts get lost, in one direction or in both."""
    others = [host for host in rollout.bed.machines + rollout.bed.servers if host is not machine]
    others = rng.sample(others, rng.choice([len(others), rng.randint(1, len(others))]))
    outward, inward = [(machine, others)], [(host, [machine]) for host in others]
    ways = rng.choice([outward, inward, outward + inward, outward + inward])
    note("  " + "; ".join(f"{host.name} to {' '.join(x.name for x in to)}" for host, to in ways))
    for host, to in ways:
        host.cut(to, 1)
    yield
    for host, to in ways:
        host.cut(to, -1)


@fault("machines", "outage")
def slow_link(rollout, machine, rng):
    machine.set_speed(rng.choice([0.4, 2]))
    yield
    machine.set_speed(LINK_MBIT)


@fault("origin", fits=lambda plan: plan.kind == "url")
def web_trouble(rollout, _, rng):
    rollout.publisher.web.trouble = rng.choice(["busy", "breaks"])
    yield
    rollout.publisher.web.trouble = None


# ---- Disks ----

def _leave_room(machine, room):
    with contextlib.suppress(OSError):  # it has grown by more than that meanwhile
        machine.resize_disk(max(shutil.disk_usage(machine.disk).used + room, 1))  # 0: no limit
    yield
    machine.resize_disk(DISK_BYTES)


@fault("receivers", "disk")
def full_disk(rollout, machine, rng):
    yield from _leave_room(machine, rng.choice([100_000, 1_000_000, 3_000_000]))


@fault("receivers", "disk", fits=has_channel)
def tight_disk(rollout, machine, rng):
    """There is hardly room for a follower's own records, or none."""
    yield from _leave_room(machine, rng.choice([0, 0, 8192]))


@fault("receivers")
def damage_partial(rollout, machine, rng):
    """Another program changes a byte of a file that has no name yet. That is done only while bytes
    are missing: no fetch can notice it between its last check and the rename."""
    if not machine.job:
        return
    folder, release = rollout.receivers[machine].folder, rollout.releases[-1]
    with stopped(machine.job):
        until(lambda: machine.job.poll() is not None or lab.is_stopped(machine.job.pid))
        files = oracle.read_folder(folder)
        partial = rollout.oracle.partial(files, [release])
        is_update = rollout.oracle.whole_release(rollout.oracle.named(files))
        lacks = release.blobs.keys() - {release.hash} - set(map(oracle.sha, files.values()))
        names = sorted(name for name, whole in partial.items()
                       if len(files[name]) > oracle.MARK and
                       (files[name] != whole or (is_update and lacks)))
        name = names and rng.choice(names)
        # A file that shares its blocks with a named one is no partial file.
        with contextlib.suppress(FileNotFoundError):
            if name and (folder / name).stat().st_nlink == 1:
                at = rng.randrange(oracle.MARK, len(files[name]))
                _write(folder / name, at, files[name][at] ^ 1)
    yield from ()


def has_old_files(plan):
    """Whether files are replaced, by updates that are neither given up nor undone."""
    return plan.releases - plan.counts > 1 and not plan.overtakes and not is_pipeline(plan)


@fault("receivers", fits=has_old_files)
def change_old(rollout, machine, rng):
    """Another program changes a file that the update is about to replace, and copies chunks of."""
    receiver, release = rollout.receivers[machine], rollout.releases[-1]
    folder = (receiver.folder / ("current" if has_channel(rollout.plan) else "")).resolve()
    old = {name: data for name, data in oracle.read_folder(folder).items()
           if name in release.files.keys() - {"SHA256SUMS"} and len(data) > oracle.MARK and
           data not in release.files.values()}
    if not old or receiver.is_done(release.number):
        return
    name = max(old, key=lambda one: len(old[one]))
    data = old[name]
    at = rng.randrange(len(data) * 3 // 4, len(data))  # the end is copied last
    byte = bytes([data[at] ^ 1])
    rollout.oracle.originals[data[:at] + byte + data[at + 1:]] = data
    with contextlib.suppress(FileNotFoundError), open(folder / name, "r+b") as file:
        if file.read() == data:  # or else it has just been replaced
            note(f"  writes byte {at} of {file.name}")
            os.pwrite(file.fileno(), byte, at)
            yield
            os.pwrite(file.fileno(), data[at:at + 1], at)


def _write(path, at, byte):
    note(f"  writes byte {at} of {path}")
    with open(path, "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([byte]), at)


@fault("origin", "outage", fits=lambda plan: plan.kind != "url")
def damage_origin(rollout, _, rng):
    """A byte changes, by a write or, as on a bad disk, without a trace."""
    release, publisher = rollout.releases[-1], rollout.publisher
    name = max(rng.sample(sorted(release.files.keys() - {"SHA256SUMS"}),
                          (len(release.files) + 1) // 2), key=lambda one: len(release.files[one]))
    data, path = release.files[name], publisher.folder(release.number) / name
    if not data or publisher.may_be_reading():
        return
    at = rng.randrange(len(data))
    if rng.random() < 0.5:
        _write(path, at, data[at] ^ 1)
    else:
        note(f"  byte {at} of {path} decays")
        # On tmpfs a write to a mapped page that was read before changes none of the file's times.
        with open(publisher.link(release.number, name), "r+b") as file, \
                mmap.mmap(file.fileno(), 0) as pages:
            pages[at] ^= 1
    _read(rollout, release.tree[name], rng)
    yield
    _write(path, at, data[at])


# ---- Other programs ----

def _read(rollout, name, rng):
    """A program on some machine requests a file from its dht share."""
    machine = rng.choice(list(rollout.receivers))
    path = rng.choice([f"/sha256/{name}", f"/v2/app/blobs/sha256:{name}?ns=registry"])
    note(f"  {machine.name} requests {path}")
    rollout.spawn(rollout.oracle.judge_reply, machine, path, name)


def _offer(rollout, host, rng, kinds):
    """Bad providers announce the largest file and some others. They never withdraw that."""
    blobs = rollout.prepared[-1].blobs
    names = {max(blobs, key=lambda one: len(blobs[one])), *rng.choices(sorted(blobs), k=3)}
    providers = [rng.choice(kinds)(blobs[name], name, host.space.socket(), host.ip)
                 for name in sorted(names)]
    for one in providers:
        note(f"  {type(one).__name__} at port {one.port} offers {one.hash}")
        host.dht("put", one.hash, "--port", one.port)
    _read(rollout, rng.choice(providers).hash, rng)
    yield
    yield
    for one in providers:
        one.end()


@fault("outsider", is_early=True)
def liars(rollout, host, rng):
    yield from _offer(rollout, host, rng, LIARS)


@fault("outsider", is_early=True)
def laggards(rollout, host, rng):
    yield from _offer(rollout, host, rng, LAGGARDS)


class Forger(webserver.Handler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.reply(200, self.server.body)

    do_GET = do_POST


@fault("outsider", is_early=True, fits=has_channel)
def forger(rollout, host, rng):
    """It claims to hold the next releases. Its record is forged, cut or too long, or is one that
    the origin had. It never withdraws that."""
    signer, number, listed = rollout.publisher.signer, len(rollout.prepared), "00" * 32
    record = signer.record(number + 1, listed)
    web = webserver.Server((host.ip, 0), Forger, host.space.socket()).start()
    web.body = signer.message(rng.choice([rng.randbytes(64) + record[64:], record[:-1], record * 40,
                                          *rollout.publisher.records[:1]]))
    host.dht("put", *map(signer.key, range(number, number + 3)), "--port", web.server_address[1])
    yield
    yield
    web.end()
