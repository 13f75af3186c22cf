# SPDX-License-Identifier: BSD-2-Clause
"""The thread that owns a handle of libdht.

A handle belongs to one thread. Other threads submit work to it and get a future, which the blocking
interface waits for and the one for asyncio awaits. So renewals and watches go on whatever the
program does. Only submit(), close(), release(), wait(), the checks beside it and direct.attempt()
may be called from other threads.

A finalizer may call the client at any time: in the engine's own thread, in the middle of another
call, or while the interpreter shuts down and no other thread can run. So nobody waits for the
engine without asking whether it can answer, or holds a lock meanwhile that it needs.
"""
from __future__ import annotations

import contextlib
import ctypes
import itertools
import os
import queue
import selectors
import socket
import sys
import threading
import time
import weakref
from collections.abc import Callable
from concurrent.futures import Future, InvalidStateError
from typing import Any, Protocol, TypeVar

from . import _library
from ._direct import Direct
from ._library import lib
from ._values import Error, Unavailable, checked, error_of

T = TypeVar("T")

SILENT_MS = 15000  # resolve the servers' names again after this long without a reply
FAILING_MS = 2000  # replaces SILENT_MS after a request has failed
FAULT_S = 0.1  # pause when the process is out of descriptors
FORKED = "a client does not survive fork(): make one in each process"
EXITING = "the interpreter is shutting down: use atexit or 'with' instead of a finalizer"
NESTED = "a finalizer that runs in the client's own thread cannot wait for a result"


class Result(Future[T]):
    """A future that can be waited for without taking its lock."""

    def __init__(self) -> None:
        super().__init__()
        self._done: queue.SimpleQueue[object] = queue.SimpleQueue()
        done = self._done
        self.add_done_callback(lambda _: done.put(None))

    def wait(self) -> T:
        self._done.put(self._done.get())  # for the next thread that waits
        return self.result()


class Task(Protocol):
    """A long-running operation in the engine's thread."""

    def advance(self) -> None:
        """Called after each dht_process()."""

    def abandon(self) -> None:
        """Called before the handle is closed."""


def resolve(future: Future[T], result: T | BaseException) -> None:
    """Sets a future's result or exception, unless its caller has cancelled it."""
    with contextlib.suppress(InvalidStateError):
        if isinstance(result, BaseException):
            future.set_exception(result)
        else:
            future.set_result(result)


def closed() -> Error:
    return error_of(_library.ERR_CANCELLED, "the client is closed")


class Engine:
    def __init__(self, options: _library.Options, profile: bytes | None) -> None:
        self.handle = ctypes.c_void_p()
        self.direct = Direct(options, profile)
        self.ended: Result[None] = Result()
        self.ended.set_running_or_notify_cancel()  # so that nobody can cancel it
        self.tasks: set[Task] = set()
        # The receivers of libdht's callbacks, by the number that it passes back.
        self.receivers: dict[int, Callable[..., None]] = {}
        self.numbers = itertools.count(1)
        self.on_done = _library.Done(self._hand_over)
        self.on_event = _library.Event(self._hand_over)
        self.silent_ms = 0  # set by a task that wants the names looked up again; 0: none does
        self._pid = os.getpid()
        self._work: queue.SimpleQueue[tuple[Callable[[Any], None], Future[Any]]]
        self._work = queue.SimpleQueue()
        self._bell, self._ear = socket.socketpair()
        self._bell.setblocking(False)
        self._bell_lock = threading.RLock()  # reentrant: a finalizer may call _ring() at any time
        self._was_opened = self._closing = self._released = False
        self._refusal: BaseException | None = None  # set when the thread takes no more work
        self._thread = threading.Thread(target=self._run, args=(options, profile), name="dht",
                                        daemon=True)
        self._thread.start()

    def gone(self) -> Error | None:
        """Returns an error if the thread will never run again, although it has not ended."""
        if os.getpid() != self._pid:
            return error_of(_library.ERR_CANCELLED, FORKED)
        return error_of(_library.ERR_CANCELLED, EXITING) if sys.is_finalizing() else None

    def cannot_answer(self) -> Error | None:
        """Returns an error if the calling thread would wait for the engine for ever."""
        nested = threading.get_ident() == self._thread.ident and self._thread.is_alive()
        return self.gone() or (error_of(_library.ERR_CANCELLED, NESTED) if nested else None)

    def wait(self, future: Result[T]) -> T:
        """Returns the result of submitted work. If that cannot be awaited, the work goes on."""
        error = self.cannot_answer()
        if error:
            raise error
        try:
            return future.wait()
        except BaseException:
            future.cancel()  # after Ctrl-C
            raise

    def wait_closed(self, future: Result[None]) -> None:
        """Like wait(), for closing something, which never fails."""
        if not self.cannot_answer():
            self.wait(future)

    def submit(self, work: Callable[[Future[T]], None]) -> Result[T]:
        """Runs work(future) in the engine's thread. work resolves the future, at once or later."""
        future: Result[T] = Result()
        error = self.gone()
        if error:
            resolve(future, error)
            return future
        self._work.put((work, future))
        self._ring()
        if self._refusal:
            self._take_work(self._refusal)
        return future

    def open(self) -> Result[None]:
        """Returns a future that says whether the handle could be opened."""
        if not self._was_opened:
            return self.submit(lambda future: resolve(future, None))
        done: Result[None] = Result()
        resolve(done, None)
        return done

    def close(self) -> Result[None]:
        self._closing = True
        self.direct.close()
        self._ring()
        if not self.gone():
            return self.ended
        done: Result[None] = Result()
        resolve(done, None)
        return done

    def release(self) -> None:
        """Called when the client is garbage-collected. The thread exits after its last task."""
        self._released = True
        self._ring()

    def _ring(self) -> None:
        if self.gone():
            return
        # Wakes the thread. OSError means that a wakeup is pending, or that the thread has exited.
        with self._bell_lock, contextlib.suppress(OSError):
            self._bell.send(b"!", socket.MSG_NOSIGNAL)

    def _hand_over(self, number: int, _hash: int, *outcome: Any) -> None:
        receiver = self.receivers.get(number)
        if receiver:
            receiver(number, *outcome)

    def _take_work(self, refusal: BaseException | None) -> None:
        with contextlib.suppress(queue.Empty):
            for _ in range(self._work.qsize()):
                work, future = self._work.get_nowait()
                try:
                    if refusal:
                        resolve(future, refusal)
                    else:
                        work(future)
                except Exception as error:
                    resolve(future, error)

    def _open(self, options: _library.Options, profile: bytes | None) -> None:
        why = ctypes.create_string_buffer(1024)
        code = lib.dht_open_configured(self.handle, options, profile, why, len(why))
        if code != 0:
            raise error_of(code, why.value.decode(errors="replace"))

    def _is_needed(self) -> bool:
        return not self._closing and (not self._released or bool(self.tasks or self._work.qsize()))

    def _open_patiently(self, options: _library.Options, profile: bytes | None) -> bool:
        """While no server's name resolves, the waiting calls fail, and the next call tries again.
        Returns False if the client ends before that has succeeded."""
        while True:
            try:
                self._open(options, profile)
                return True
            except Unavailable as error:
                self._take_work(error)
            while self._is_needed() and not self._work.qsize():
                self._ear.recv(4096)
            if not self._is_needed():
                return False

    def _serve(self) -> None:
        # eventlet removes poll(). Its select() is not limited to small descriptors.
        selector = getattr(selectors, "PollSelector", selectors.SelectSelector)()
        selector.register(self._ear, selectors.EVENT_READ)
        selector.register(lib.dht_fd(self.handle), selectors.EVENT_READ)
        while self._is_needed():
            timeout_ms = 0 if self._work.qsize() else lib.dht_timeout_ms(self.handle)
            ready = selector.select(None if timeout_ms < 0 else timeout_ms / 1000)
            if any(key.fileobj is self._ear for key, _ in ready):
                self._ear.recv(4096)
            self._take_work(None)
            if lib.dht_process(self.handle) != 0:
                time.sleep(FAULT_S)
            self.silent_ms = 0
            for task in list(self.tasks):
                task.advance()
            if self.silent_ms:
                lib.dht_look_up_again(self.handle, self.silent_ms)

    def _run(self, options: _library.Options, profile: bytes | None) -> None:
        refusal: Exception = closed()
        try:
            self._was_opened = self._open_patiently(options, profile)
            if self._was_opened:
                self._serve()
        except Exception as error:
            refusal = error
        self._refusal = refusal
        self.direct.close()
        self.receivers.clear()
        for task in list(self.tasks):
            task.abandon()
        if self.handle:
            lib.dht_process(self.handle)  # tells the servers which watches have ended
        lib.dht_close(self.handle)
        self._take_work(refusal)
        self._ear.close()
        resolve(self.ended, None)
        with self._bell_lock:  # last, because its holder may be waiting in a finalizer
            self._bell.close()


def _c_text(text: str | None) -> bytes | None:
    if text is not None and "\0" in text:
        raise ValueError(f"{text!r} has a zero byte")
    return None if text is None else text.encode()


def start_engine(client: object, servers: str | None, profile: str | None, timeout: float,
                 tries: int, key: tuple[str, bytes] | None) -> Engine:
    """Starts an engine, which is released when the client is garbage-collected."""
    options = _library.Options(servers=_c_text(servers), tries=checked("tries", tries, 1000),
                               timeout_ms=checked("timeout in ms", timeout * 1000, 60000))
    if key and len(key[1]) != 32:
        raise ValueError("a key has 32 bytes")
    if key:
        options.key_name, options.key = _c_text(key[0]), key[1]
    if sys.is_finalizing():
        raise error_of(_library.ERR_CANCELLED, EXITING)
    engine = Engine(options, _c_text(profile))
    weakref.finalize(client, engine.release).atexit = False  # functions of atexit may need it
    return engine
