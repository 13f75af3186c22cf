# SPDX-License-Identifier: BSD-2-Clause
"""Records which changes were acknowledged to clients, and so what the servers may return later.

Every announced record has a unique provider address and port. So whatever a server returns was
either announced once, or is made up. A record is

    wanted    when a quorum has acknowledged it, it was not withdrawn since, and it does not
              expire soon
    possible  from the first time it was sent until it expires, unless a withdrawal was
              acknowledged and nothing was sent since"""
import collections
import math
import random
import struct
import threading
import time

import kept
import lab
import raw

SLACK = 5  # seconds that a record may still be served after it expires
TRIES = 6
MOMENT = 0.1  # seconds after which a server's clock gives a higher version
TIMEOUT = 0.6
# Seconds during which an unanswered request may still take effect. For a server that stalls there
# is no such bound, so the gate draws no conclusion from later changes of such a record.
LINGERS = TRIES * TIMEOUT + 4 if lab.STRESS or lab.TIMING else math.inf


class Record:
    def __init__(self, key, address, port):
        self.key, self.address, self.port = key, address, port
        self.acked_until = 0   # a quorum has it until then
        self.possible_until = 0
        self.withdrawn = 0     # when the withdrawal was acknowledged
        self.leaving_until = 0  # a withdrawal may be on its way until then
        self.coming_until = 0  # the same for an announcement
        self.writing = threading.Lock()


class Ledger:
    """Records, and clients that write and read them at random servers."""

    def __init__(self, servers, rng, ttl=120, per_hash=4):
        self.servers, self.rng, self.ttl, self.per_hash = servers, rng, ttl, per_hash
        self.lock = threading.Lock()
        self.records = {}                       # by (key, address, port)
        self.by_key = collections.defaultdict(list)
        self.numbers = iter(range(1, 1 << 24))
        self.acks = self.weak = self.failed = self.reads = self.failed_reads = 0
        self.violations = []
        self.stopping = threading.Event()
        self.threads = []

    # ---- Clients ----

    def start(self, writers=3, readers=2, pause=lab.size(0.02, 0.004)):
        for loop in [self._write] * writers + [self._read] * readers:
            seed = self.rng.randrange(2**32)
            thread = threading.Thread(target=loop, args=(random.Random(seed), pause), daemon=True)
            thread.start()
            self.threads.append(thread)

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(lab.PATIENCE)
        self.threads = []
        self.stopping.clear()

    def _ask(self, rng, make, clients):
        """Asks up to TRIES servers with the same request. Returns the first answer or None, the
        transaction, and whether the first try was answered."""
        order = rng.sample(self.servers(), min(TRIES, len(self.servers())))
        while len(order) < TRIES:
            order.append(rng.choice(order))
        transaction = raw.txid()
        for tried, address in enumerate(order):
            client = clients.get(address)
            if not client:
                client = clients[address] = lab.Client(address)
            try:
                client.send(make(transaction))
                end = time.monotonic() + TIMEOUT
                while (left := end - time.monotonic()) > 0:
                    answer = client.receive(left)
                    if answer is not None and answer[3:11] == transaction:
                        return answer, transaction, tried == 0
            except OSError:
                time.sleep(0.02)
        return None, transaction, False

    def _write(self, rng, pause):
        clients = {}
        while not self.stopping.wait(pause * rng.random() * 2):
            old = rng.random()
            if old < 0.15 and self.records:
                self._withdraw(rng, clients)
            else:
                self._announce(rng, clients, again=old < 0.35)
        for client in clients.values():
            client.close()

    def _pick(self, rng):
        with self.lock:
            key = rng.choice(list(self.by_key)[-2000:]) if self.by_key else None
            return rng.choice(self.by_key[key]) if key else None

    def _announce(self, rng, clients, again):
        record = self._pick(rng) if again else None
        if not record:
            with self.lock:
                number = next(self.numbers)
                key = struct.pack(">Q", number // self.per_hash) + b"nemesis!"
                record = Record(key, f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}",
                                1 + number % 65535)
                self.records[key, record.address, record.port] = record
                self.by_key[key].append(record)
        with record.writing:
            self._send_announce(rng, clients, record)

    def _send_announce(self, rng, clients, record):
        with self.lock:
            # Whatever the answer is, the record may be there from now on.
            record.withdrawn = 0
            record.possible_until = math.inf
        start = time.monotonic()
        answer, transaction, at_once = self._ask(
            rng, lambda t: raw.announce(t, [record.key], record.address, record.port, self.ttl),
            clients)
        statuses = raw.done_of(answer, transaction)[1] if answer and answer[0] == raw.DONE else [9]
        with self.lock:
            is_over = at_once and statuses in ([0], [1])
            record.coming_until = max(record.coming_until,
                                      time.monotonic() + (MOMENT if is_over else LINGERS))
            record.possible_until = record.coming_until + self.ttl
            if statuses == [0]:
                self.acks += 1
                if not record.withdrawn and start > record.leaving_until:
                    record.acked_until = max(record.acked_until, start + self.ttl)
            elif statuses == [1]:
                self.weak += 1
            else:
                self.failed += 1

    def _withdraw(self, rng, clients):
        record = self._pick(rng)
        if not record:
            return
        with record.writing:
            if record.coming_until > time.monotonic():
                return
            record.acked_until = 0
            answer, transaction, at_once = self._ask(
                rng, lambda t: raw.withdraw(t, [record.key], record.address, record.port), clients)
            done = answer and answer[0] == raw.DONE and raw.done_of(answer, transaction)[1] == [0]
            record.leaving_until = max(record.leaving_until,
                                       time.monotonic() + (MOMENT if done and at_once else LINGERS))
            if done:
                record.withdrawn = time.monotonic()

    def _read(self, rng, pause):
        clients = {}
        while not self.stopping.wait(pause * rng.random() * 2):
            record = self._pick(rng)
            if not record:
                continue
            asked = time.monotonic()
            answer, transaction, _ = self._ask(rng, lambda t: raw.lookup(t, [record.key]), clients)
            self.reads += 1
            if answer is None or answer[0] != raw.PROVIDERS:
                self.failed_reads += 1
                continue
            section, = raw.sections_of(answer, transaction)
            self._judge(record.key, section.providers, asked)
        for client in clients.values():
            client.close()

    # ---- Judgement ----

    def _judge(self, key, providers, now):
        with self.lock:
            for p in providers:
                record = self.records.get((key, raw_ip(p.ip), p.port))
                if not record:
                    self.violations.append(f"invented: {key.hex()} {p}")
                elif now > record.possible_until + SLACK:
                    self.violations.append(
                        f"{now - record.possible_until:.1f} s after its end: {key.hex()} {p}")

    def wanted(self, until):
        """The records that must be there until then."""
        return {r for r in self.records.values() if r.acked_until - 3 >= until and not r.withdrawn}

    def check(self, address, wanted):
        """Checks one server after the faults are over: it must have the wanted records, and none
        that was withdrawn. Returns a list of errors."""
        wrong = []
        with lab.Client(address) as client:
            for key, records in self.by_key.items():
                asked = time.monotonic()
                section, = kept.look_up(client, [key])
                self._judge(key, section.providers, asked)
                got = {(raw_ip(p.ip), p.port) for p in section.providers}
                for r in records:
                    if r.withdrawn and (r.address, r.port) in got:
                        wrong.append(f"withdrawn, and back: {key.hex()} {r.address} at {address}")
                    if r in wanted and (r.address, r.port) not in got:
                        wrong.append(f"lost: {key.hex()} {r.address} at {address}")
        return wrong


def raw_ip(value):
    return value if isinstance(value, str) else raw.ip_text(value)
