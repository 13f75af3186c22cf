# SPDX-License-Identifier: BSD-2-Clause
"""The tasks of an engine: bulk requests, watches, and sets of kept hashes.

Any thread may call a method that returns a future. The others run in the engine's thread.
"""
from __future__ import annotations

import ctypes
import functools
import itertools
import logging
from concurrent.futures import Future
from typing import Any, Callable, Generic, Literal, TypeVar, Union

from . import _library
from ._engine import FAILING_MS, SILENT_MS, Engine, Result, closed, resolve
from ._library import lib
from ._values import (Error, Event, Hash, Hashes, KeptState, PartialError, Provider, Receipt,
                      error_of, pack_hash, pack_hashes, providers_of)

T = TypeVar("T")
News = Union[Event[Any], Error, None]  # of a watch; None: it is closed
Waiter = Callable[[Union[KeptState, Error]], None]

SLICE = 16384  # the most hashes of one call that are in flight together
EVENT_KINDS: dict[int, Literal["appeared", "withdrawn", "expired"]] = {
    1: "appeared", 2: "withdrawn", 3: "expired"}

log = logging.getLogger("dht")


class Bulk(Generic[T]):
    """One call on many hashes, with a libdht request for each."""

    future: Future[T]

    def __init__(self, engine: Engine, hashes: Hashes) -> None:
        self.engine, self.hashes = engine, pack_hashes(hashes)
        self.waiting = iter(self.hashes.items())
        self.flying: dict[int, Hash] = {}
        self.failed: dict[Hash, int] = {}
        self.silence = 0  # the error of a slice that got no answer at all

    def start(self, packed: bytes, number: int) -> int | None:
        raise NotImplementedError

    def take(self, one: Hash, status: int, answer: Any) -> None:
        raise NotImplementedError

    def result(self) -> T:
        raise NotImplementedError

    def submit(self) -> Result[T]:
        return self.engine.submit(self._begin)

    def _begin(self, future: Future[T]) -> None:
        self.future = future
        self.engine.tasks.add(self)
        self.advance()

    def _receive(self, number: int, error: int, status: int, answer: Any) -> None:
        del self.engine.receivers[number]
        one = self.flying.pop(number)
        if error:
            self.failed[one] = error
        else:
            self.take(one, status, answer)
        if error not in (_library.ERR_TIMEOUT, _library.ERR_UNREACHABLE):
            self.silence = 0
        elif self.silence:
            self.silence = error

    def _start_slice(self) -> None:
        self.silence = _library.ERR_TIMEOUT
        receive = self._receive
        for one, packed in itertools.islice(self.waiting, SLICE):
            number = next(self.engine.numbers)
            if not self.start(packed, number):
                self.failed[one] = self.silence = _library.ERR_MEMORY
                return
            self.flying[number], self.engine.receivers[number] = one, receive

    def advance(self) -> None:
        if not self.flying and not self.silence and not self.future.cancelled():
            self._start_slice()
        if self.flying:
            return
        self.engine.tasks.remove(self)
        self.failed.update((one, self.silence) for one, _ in self.waiting)
        errors = {code: error_of(code) for code in set(self.failed.values())}
        failed = {one: errors[code] for one, code in self.failed.items()}
        if not failed:
            self.engine.direct.follow(self.engine.handle)
            resolve(self.future, self.result())
        elif len(failed) == len(self.hashes):
            self.engine.silent_ms = FAILING_MS
            resolve(self.future, next(iter(failed.values())))
        else:
            resolve(self.future, PartialError(failed, self.result()))

    def abandon(self) -> None:
        resolve(self.future, closed())


class Get(Bulk["dict[Any, list[Provider]]"]):
    def __init__(self, engine: Engine, hashes: Hashes) -> None:
        super().__init__(engine, hashes)
        self.found: dict[Hash, list[Provider]] = {}

    def start(self, packed: bytes, number: int) -> int | None:
        request: int | None = lib.dht_start_get(self.engine.handle, packed, self.engine.on_done,
                                                number)
        return request

    def take(self, one: Hash, status: int, answer: Any) -> None:
        fields = answer[0]
        self.found[one] = providers_of(fields.providers, fields.provider_count)

    def result(self) -> dict[Hash, list[Provider]]:
        return {one: self.found[one] for one in self.hashes if one in self.found}


class Change(Bulk[Receipt[Any]]):
    """A put or a drop."""

    def __init__(self, engine: Engine, hashes: Hashes, options: _library.PutOptions,
                 drop: bool = False) -> None:
        super().__init__(engine, hashes)
        self.call = lib.dht_start_drop if drop else lib.dht_start_put
        self.options = options
        self.ttls: set[int] = set()
        self.below_quorum: list[Hash] = []

    def start(self, packed: bytes, number: int) -> int | None:
        request: int | None = self.call(self.engine.handle, packed, self.options,
                                        self.engine.on_done, number)
        return request

    def take(self, one: Hash, status: int, answer: Any) -> None:
        self.ttls.add(lib.dht_granted_ttl_s(self.engine.handle))
        if status == _library.BELOW_QUORUM:
            self.below_quorum.append(one)

    def result(self) -> Receipt[Hash]:
        return Receipt(min(self.ttls, default=0), self.below_quorum)


class Watching:
    """Watches some hashes. Calls tell() with each event, and finally with an error or None."""

    def __init__(self, engine: Engine, hashes: Hashes, tell: Callable[[News], object]) -> None:
        self.engine, self.tell = engine, tell
        self.requests: dict[int, int] = {}
        self.why: Error | None = None
        packed = pack_hashes(hashes)
        if not packed:
            raise ValueError("there is no hash to watch")
        engine.submit(functools.partial(self._begin, packed)).add_done_callback(self._begun)

    def _begin(self, hashes: dict[Hash, bytes], future: Future[None]) -> None:
        self.engine.tasks.add(self)
        for one, packed in hashes.items():
            number = next(self.engine.numbers)
            request = lib.dht_start_watch(self.engine.handle, packed, self.engine.on_event, number)
            if not request:
                self.why = error_of(_library.ERR_MEMORY)
                break
            self.requests[number] = request
            self.engine.receivers[number] = functools.partial(self._receive, one)
        resolve(future, None)

    def _begun(self, future: Future[None]) -> None:
        error = future.exception()
        if error:
            self.tell(error if isinstance(error, Error) else closed())

    def _receive(self, one: Hash, number: int, kind: int, error: int, provider: Any) -> None:
        if kind == _library.WATCH_ENDED:
            del self.requests[number], self.engine.receivers[number]
            self.why = error_of(error)
        else:
            self.tell(Event(EVENT_KINDS[kind], one, providers_of(provider, 1)[0]))

    def advance(self) -> None:
        self.engine.silent_ms = self.engine.silent_ms or SILENT_MS
        if self.why:
            self.abandon()

    def abandon(self) -> None:
        if self not in self.engine.tasks:
            return
        self.engine.tasks.remove(self)
        for number, request in self.requests.items():
            self.engine.receivers.pop(number, None)
            lib.dht_cancel(self.engine.handle, request)
        self.tell(self.why)

    def close(self) -> Future[None]:
        return self.engine.submit(lambda _: self.abandon())


class Keeping:
    """A struct dht_keep.

    libdht only counts the pending changes. So they are made in rounds: the next round waits until
    none is pending, as otherwise a steady flow of changes would keep all their callers waiting.
    """

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self.set = ctypes.c_void_p()
        self.waiters: list[Waiter] = []  # of this round
        self.next_round: list[tuple[Callable[[], int | None], Waiter]] = []
        self.failing = False

    def open(self, hashes: Hashes, options: _library.PutOptions) -> Result[KeptState]:
        """Fails, and leaves no set, when not one of the hashes can be announced."""
        packed = pack_hashes(hashes)

        def opened(future: Future[KeptState], state: KeptState | Error) -> None:
            if isinstance(state, KeptState) and state.error and state.failed == state.hashes:
                state = state.error
            if isinstance(state, Error):
                self.abandon()
            resolve(future, state)

        def work(future: Future[KeptState]) -> None:
            code = lib.dht_keep_open(self.engine.handle, options, 1, self.set)
            if code != 0:
                raise error_of(code)
            self.engine.tasks.add(self)
            self._change(lib.dht_keep_add, packed, functools.partial(opened, future))

        return self.engine.submit(work)

    def change(self, hashes: Hashes, remove: bool = False) -> Result[KeptState]:
        packed, call = pack_hashes(hashes), lib.dht_keep_remove if remove else lib.dht_keep_add
        return self.engine.submit(
            lambda future: self._change(call, packed, functools.partial(resolve, future)))

    def has(self, one: Hash) -> Result[bool]:
        packed = pack_hash(one)
        return self.engine.submit(
            lambda future: resolve(future, lib.dht_keep_has(self._open_set(), packed, None)))

    def state(self) -> Result[KeptState]:
        return self.engine.submit(lambda future: resolve(future, self._state()[0]))

    def close(self, withdraw: bool) -> Result[None]:
        """Does nothing when the set or its client is closed already."""
        done: Result[None] = Result()

        def end(_: object) -> None:
            self.abandon()
            resolve(done, None)

        def work(future: Future[None]) -> None:
            if self.set and withdraw:
                self.next_round.append((functools.partial(lib.dht_keep_clear, self.set), end))
            else:
                end(None)
            resolve(future, None)

        self.engine.submit(work).add_done_callback(
            lambda future: resolve(done, None) if future.exception() else None)
        return done

    def _open_set(self) -> ctypes.c_void_p:
        if not self.set:
            raise error_of(_library.ERR_CANCELLED, "the set is closed")
        return self.set

    def _change(self, call: Any, packed: dict[Hash, bytes], waiter: Waiter) -> None:
        change = functools.partial(call, self._open_set(), b"".join(packed.values()), len(packed))
        self.next_round.append((change, waiter))

    def _turn(self, state: KeptState) -> None:
        """Ends a round and starts the next. A waiter may close the set, which clears both lists."""
        while self.waiters:
            self.waiters.pop(0)(state)
        while self.next_round:
            change, waiter = self.next_round.pop(0)
            code = change()
            if code:
                waiter(error_of(code))
            else:
                self.waiters.append(waiter)

    def _state(self) -> tuple[KeptState, int]:
        """Returns the set's state, and the number of pending changes."""
        now = _library.KeepState()
        lib.dht_keep_state(self._open_set(), now)
        error = error_of(now.error) if now.error else None
        return KeptState(now.hashes, now.failed, now.ttl_s, error), now.pending

    def advance(self) -> None:
        state, pending = self._state()
        while pending == 0 and (self.waiters or self.next_round):
            self._turn(state)
            if not self.set:
                return
            state, pending = self._state()
        if state.error:
            self.engine.silent_ms = FAILING_MS
        if not self.waiters and self.failing != bool(state.error):
            self.failing = bool(state.error)
            if self.failing:
                log.warning("kept hashes are not announced: %s: trying again", state.error)
            else:
                log.info("the kept hashes are announced again")

    def abandon(self) -> None:
        self.engine.tasks.discard(self)
        lib.dht_keep_close(self.set)
        self.set = ctypes.c_void_p()
        waiters = self.waiters + [waiter for _, waiter in self.next_round]
        self.waiters, self.next_round = [], []
        for waiter in waiters:
            waiter(error_of(_library.ERR_CANCELLED, "the set is closed"))
