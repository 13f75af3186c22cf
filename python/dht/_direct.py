# SPDX-License-Identifier: BSD-2-Clause
"""A shortcut for blocking calls on one hash: libdht's blocking call, in the caller's thread.

Waking the engine's thread costs more than a request to a nearby server. So such a call first makes
one short try at the server that has last answered the engine. Unless that try is a complete
success, the engine carries out the call. Retries, failover and errors are the engine's alone.

The caller cannot drive the engine's handle instead. That needs callbacks into Python, where ctypes
would swallow a KeyboardInterrupt, and where a signal handler that uses the client would deadlock.
"""
from __future__ import annotations

import ctypes
import threading
import time
import weakref
from collections.abc import Callable
from typing import Any, TypeVar

from . import _library
from ._library import lib
from ._values import Provider, Receipt, providers_of

T = TypeVar("T")
_AnswerPointer = ctypes.POINTER(_library.Answer)

TRY_MS = 50  # for each reply; a silent server delays Ctrl-C and the engine's first try by this much
NEAR_US = 10000  # beside a longer round trip, the shortcut would save nothing
# After this long, one call goes through the engine again, which keeps its knowledge of the cluster
# fresh. A failure closes the shortcut for the rest of this time.
LEASE_S = 1


class Handle(ctypes.c_void_p):
    """A handle that knows one server. It is closed with its last reference."""

    server = b""


def get(handle: Handle, packed: bytes, _options: None) -> list[Provider] | None:
    answer = _AnswerPointer()
    try:
        if lib.dht_get(handle, packed, 1, answer) != 0:
            return None
        fields = answer[0]
        return providers_of(fields.providers, fields.provider_count)
    finally:
        lib.dht_answers_free(answer, 1)


def put(handle: Handle, packed: bytes, options: _library.PutOptions) -> Receipt[Any] | None:
    ttl = ctypes.c_uint32()
    code = lib.dht_put(handle, packed, 1, options, None, ttl)
    return Receipt(ttl.value, []) if code == 0 else None


def drop(handle: Handle, packed: bytes, options: _library.PutOptions) -> Receipt[Any] | None:
    return Receipt(0, []) if lib.dht_drop(handle, packed, 1, options, None) == 0 else None


class Direct:
    """Lends one handle to one caller at a time. Nobody waits for it, so it needs no lock."""

    def __init__(self, options: _library.Options, profile: bytes | None) -> None:
        self._options, self._profile = options, profile
        self._creator = threading.get_native_id()
        self._idle = [Handle()]
        self._server = b""  # empty: the shortcut is closed
        self._until = 0.0

    def close(self) -> None:
        self._idle = []  # a running call returns the handle to the old list

    def follow(self, engine_handle: ctypes.c_void_p) -> None:
        """Renews the lease. The engine's thread calls this after a call has succeeded."""
        if time.monotonic() < self._until:
            return
        trip = _library.Trip()
        lib.dht_last_trip(engine_handle, trip)
        # With gevent or eventlet all threads are one to the kernel, and no call may block it.
        may_block = threading.get_native_id() != self._creator
        self._server = trip.server if may_block and 0 < trip.round_trip_us < NEAR_US else b""
        self._until = time.monotonic() + LEASE_S

    def _open(self, server: bytes) -> Handle:
        handle, options = Handle(), _library.Options.from_buffer_copy(self._options)
        options.servers, options.timeout_ms, options.tries = server, TRY_MS, 1
        if lib.dht_open_configured(handle, options, self._profile, None, 0) == 0:
            weakref.finalize(handle, lib.dht_close, handle.value).atexit = False
            lib.dht_set_learning(handle, False)
            handle.server = server
        return handle

    def attempt(self, call: Callable[[Handle, bytes, Any], T | None], packed: bytes,
                options: _library.PutOptions | None) -> T | None:
        """Returns the result of get, put or drop, or None if the engine has to make the call."""
        idle, server = self._idle, self._server
        if not server or time.monotonic() >= self._until:
            return None
        try:
            handle = idle.pop()
        except IndexError:
            return None
        try:
            if handle.server != server:
                handle = self._open(server)
            result = call(handle, packed, options) if handle else None
            if result is None:
                self._server = b""
            return result
        finally:
            idle.append(handle)
