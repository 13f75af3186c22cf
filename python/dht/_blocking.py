# SPDX-License-Identifier: BSD-2-Clause
"""The blocking interface. Its objects may be used by several threads at once."""
from __future__ import annotations

import queue
import weakref
from concurrent.futures import Future
from typing import TypeVar

from . import _tasks
from ._engine import start_engine
from ._values import Error, Event, Hash, Hashes, KeptState, Provider, Receipt, put_options

T = TypeVar("T")


def wait(future: Future[T]) -> T:
    try:
        return future.result()
    finally:
        future.cancel()  # after Ctrl-C


class Watch:
    """An iterator over the changes of some hashes. Unread events queue up without a limit."""

    def __init__(self, client: Client, hashes: Hashes) -> None:
        self._news: queue.SimpleQueue[_tasks.News] = queue.SimpleQueue()
        watching = _tasks.Watching(client._engine, hashes, self._news.put)
        self._end = weakref.finalize(self, watching.close)

    def next(self, timeout: float | None = None) -> Event | None:
        """The next change; None after timeout seconds without one, or when the watch is closed."""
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

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Event:
        event = self.next()
        if not event:
            raise StopIteration
        return event

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Kept:
    """Hashes that stay announced until the set or its client is closed."""

    def __init__(self, keeping: _tasks.Keeping) -> None:
        self._keeping = keeping

    def add(self, hashes: Hashes) -> KeptState:
        """Adds hashes, and waits for the first attempt. Failed announcements are retried."""
        return wait(self._keeping.change(hashes))

    def remove(self, hashes: Hashes) -> KeptState:
        """Removes and withdraws hashes, and waits for the first attempt."""
        return wait(self._keeping.change(hashes, remove=True))

    def state(self) -> KeptState:
        return wait(self._keeping.state())

    def close(self, withdraw: bool = True) -> None:
        """Stops the renewals. With withdraw=False, the announcements stay until they expire."""
        wait(self._keeping.close(withdraw))

    def __contains__(self, one: Hash) -> bool:
        return wait(self._keeping.has(one))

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
        self._engine.opened.result()

    def get(self, one: Hash) -> list[Provider]:
        """Returns the providers of the hash, in random order."""
        return self.get_many([one])[one]

    def get_many(self, hashes: Hashes) -> dict[Hash, list[Provider]]:
        """Returns the providers of each hash. The keys are the hashes as they were given."""
        return wait(_tasks.Get(self._engine, hashes).submit())

    def put(self, hashes: Hashes, *, ip: str | None = None, port: int = 0,
            ttl: float = 0) -> Receipt:
        """Announces that this machine, or ip, has the hashes, for ttl seconds."""
        return wait(_tasks.Change(self._engine, hashes, put_options(ip, port, ttl)).submit())

    def drop(self, hashes: Hashes, *, ip: str | None = None, port: int = 0) -> Receipt:
        """Withdraws what was announced with this ip and port."""
        return wait(_tasks.Change(self._engine, hashes, put_options(ip, port), drop=True).submit())

    def watch(self, hashes: Hashes) -> Watch:
        """Returns an iterator over the hashes' current providers, and then over each change."""
        return Watch(self, hashes)

    def keep(self, hashes: Hashes = (), *, ip: str | None = None, port: int = 0,
             ttl: float = 0) -> Kept:
        """Announces the hashes as put() does, and renews them in the background."""
        keeping = _tasks.Keeping(self._engine)
        try:
            wait(keeping.open(hashes, put_options(ip, port, ttl)))
        except BaseException:
            keeping.close(withdraw=False)  # the caller gets no object to close
            raise
        return Kept(keeping)

    def close(self) -> None:
        """Ends all calls, watches and renewals. It withdraws nothing."""
        self._engine.close().result()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
