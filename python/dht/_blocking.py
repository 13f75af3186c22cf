# SPDX-License-Identifier: BSD-2-Clause
"""The blocking interface. Its objects may be used by several threads at once."""
from __future__ import annotations

import queue
import weakref
from collections.abc import Callable, Iterable
from typing import Any, Generic, TypeVar, overload

from . import _direct, _tasks
from ._engine import start_engine
from ._values import (Error, Event, H, H_co, Hash, Hashes, KeptState, Provider, Receipt,
                      pack_hash, put_options)

T = TypeVar("T")


class Watch(Generic[H_co]):
    """An iterator over the changes of some hashes. Unread events queue up without a limit."""

    def __init__(self, client: Client, hashes: Hashes) -> None:
        self._news: queue.SimpleQueue[_tasks.News] = queue.SimpleQueue()
        self._engine = client._engine
        watching = _tasks.Watching(client._engine, hashes, self._news.put)
        self._end = weakref.finalize(self, watching.close)

    def next(self, timeout: float | None = None) -> Event[H_co] | None:
        """The next change; None after timeout seconds without one, or when the watch is closed."""
        error = self._engine.cannot_answer()
        if error:
            raise error
        try:
            news = self._news.get(timeout=timeout)
        except queue.Empty:
            return None
        if not isinstance(news, Event):
            self._news.put(news)  # later calls must see the end too
        if isinstance(news, Error):
            raise news
        return news

    def close(self) -> None:
        self._end()

    def __iter__(self) -> Watch[H_co]:
        return self

    def __next__(self) -> Event[H_co]:
        event = self.next()
        if not event:
            raise StopIteration
        return event

    def __enter__(self) -> Watch[H_co]:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Kept:
    """Hashes that stay announced until the set or its client is closed."""

    def __init__(self, keeping: _tasks.Keeping) -> None:
        self._keeping, self._engine = keeping, keeping.engine

    def add(self, hashes: Hashes) -> KeptState:
        """Adds hashes, and waits for the first attempt. Failed announcements are retried."""
        return self._engine.wait(self._keeping.change(hashes))

    def remove(self, hashes: Hashes) -> KeptState:
        """Removes and withdraws hashes, and waits for the first attempt."""
        return self._engine.wait(self._keeping.change(hashes, remove=True))

    def state(self) -> KeptState:
        return self._engine.wait(self._keeping.state())

    def close(self, withdraw: bool = True) -> None:
        """Stops the renewals. With withdraw=False, the announcements stay until they expire."""
        self._engine.wait_closed(self._keeping.close(withdraw))

    def __contains__(self, one: Hash) -> bool:
        return self._engine.wait(self._keeping.has(one))

    def __enter__(self) -> Kept:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Client:
    """A client of dht servers. Omitted arguments come from client.ini and DHT_SERVER.

    servers: "HOST[:PORT],...". timeout: of the first try, in seconds. key: its name and 32 bytes.
    A hash is bytes or text. A method that takes several hashes also accepts a single one.
    """

    def __init__(self, servers: str | None = None, *, profile: str | None = None,
                 timeout: float = 0, tries: int = 0, key: tuple[str, bytes] | None = None) -> None:
        self._engine = start_engine(self, servers, profile, timeout, tries, key)
        try:
            self._engine.wait(self._engine.open())
        except BaseException:
            self._engine.close()  # the caller gets no object to close
            raise

    def _try_directly(self, call: Callable[..., T | None], hashes: Hashes,
                      options: Any = None) -> T | None:
        if not isinstance(hashes, (bytes, str)) or self._engine.cannot_answer():
            return None
        return self._engine.direct.attempt(call, pack_hash(hashes), options)

    def get(self, one: Hash) -> list[Provider]:
        """Returns the providers of the hash, in random order."""
        found = self._try_directly(_direct.get, one)
        return self.get_many([one])[one] if found is None else found

    @overload
    def get_many(self, hashes: bytes) -> dict[bytes, list[Provider]]: ...
    @overload
    def get_many(self, hashes: Iterable[H]) -> dict[H, list[Provider]]: ...
    @overload
    def get_many(self, hashes: Hashes) -> dict[Any, list[Provider]]: ...
    def get_many(self, hashes: Hashes) -> dict[Any, list[Provider]]:
        """Returns the providers of each hash. The keys are the hashes as they were given."""
        return self._engine.wait(_tasks.Get(self._engine, hashes).submit())

    @overload
    def put(self, hashes: bytes, *, ip: str | None = None, port: int = 0,
            ttl: float = 0) -> Receipt[bytes]: ...
    @overload
    def put(self, hashes: Iterable[H], *, ip: str | None = None, port: int = 0,
            ttl: float = 0) -> Receipt[H]: ...
    @overload
    def put(self, hashes: Hashes, *, ip: str | None = None, port: int = 0,
            ttl: float = 0) -> Receipt[Any]: ...
    def put(self, hashes: Hashes, *, ip: str | None = None, port: int = 0,
            ttl: float = 0) -> Receipt[Any]:
        """Announces that this machine, or ip, has the hashes, for ttl seconds."""
        options = put_options(ip, port, ttl)
        return (self._try_directly(_direct.put, hashes, options) or
                self._engine.wait(_tasks.Change(self._engine, hashes, options).submit()))

    @overload
    def drop(self, hashes: bytes, *, ip: str | None = None, port: int = 0) -> Receipt[bytes]: ...
    @overload
    def drop(self, hashes: Iterable[H], *, ip: str | None = None, port: int = 0) -> Receipt[H]: ...
    @overload
    def drop(self, hashes: Hashes, *, ip: str | None = None, port: int = 0) -> Receipt[Any]: ...
    def drop(self, hashes: Hashes, *, ip: str | None = None, port: int = 0) -> Receipt[Any]:
        """Withdraws what was announced with this ip and port."""
        options = put_options(ip, port)
        return (self._try_directly(_direct.drop, hashes, options) or
                self._engine.wait(_tasks.Change(self._engine, hashes, options, drop=True).submit()))

    @overload
    def watch(self, hashes: bytes) -> Watch[bytes]: ...
    @overload
    def watch(self, hashes: Iterable[H]) -> Watch[H]: ...
    @overload
    def watch(self, hashes: Hashes) -> Watch[Any]: ...
    def watch(self, hashes: Hashes) -> Watch[Any]:
        """Returns an iterator over the hashes' current providers, and then over each change."""
        return Watch(self, hashes)

    def keep(self, hashes: Hashes = (), *, ip: str | None = None, port: int = 0,
             ttl: float = 0) -> Kept:
        """Announces the hashes as put() does, and renews them in the background."""
        keeping = _tasks.Keeping(self._engine)
        try:
            self._engine.wait(keeping.open(hashes, put_options(ip, port, ttl)))
        except BaseException:
            keeping.close(withdraw=False)  # the caller gets no object to close
            raise
        return Kept(keeping)

    def close(self) -> None:
        """Ends all calls, watches and renewals. It withdraws nothing."""
        self._engine.wait_closed(self._engine.close())

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
