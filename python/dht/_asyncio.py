# SPDX-License-Identifier: BSD-2-Clause
"""The interface for asyncio. Each class is like its blocking one, and never blocks the loop."""
from __future__ import annotations

import asyncio
import contextlib
import weakref
from collections.abc import Iterable
from typing import Any, Generic, overload

from . import _tasks
from ._engine import start_engine
from ._values import (Error, Event, H, H_co, Hash, Hashes, KeptState, Provider, Receipt,
                      put_options)


class AsyncWatch(Generic[H_co]):
    """An asynchronous iterator over the changes of some hashes."""

    def __init__(self, client: AsyncClient, hashes: Hashes) -> None:
        loop = asyncio.get_running_loop()
        news: asyncio.Queue[_tasks.News] = asyncio.Queue()

        def tell(one: _tasks.News) -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(news.put_nowait, one)

        self._news, self._engine = news, client._engine
        self._end = weakref.finalize(self, _tasks.Watching(client._engine, hashes, tell).close)

    def close(self) -> None:
        self._end()

    def __aiter__(self) -> AsyncWatch[H_co]:
        return self

    async def __anext__(self) -> Event[H_co]:
        error = self._engine.gone()
        if error:
            raise error
        news = await self._news.get()
        if isinstance(news, Event):
            return news
        self._news.put_nowait(news)  # later calls must see the end too
        if isinstance(news, Error):
            raise news
        raise StopAsyncIteration

    async def __aenter__(self) -> AsyncWatch[H_co]:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class AsyncKept:
    """Hashes that stay announced until the set or its client is closed."""

    def __init__(self, keeping: _tasks.Keeping) -> None:
        self._keeping = keeping

    async def add(self, hashes: Hashes) -> KeptState:
        return await asyncio.wrap_future(self._keeping.change(hashes))

    async def remove(self, hashes: Hashes) -> KeptState:
        return await asyncio.wrap_future(self._keeping.change(hashes, remove=True))

    async def has(self, one: Hash) -> bool:
        return await asyncio.wrap_future(self._keeping.has(one))

    async def state(self) -> KeptState:
        return await asyncio.wrap_future(self._keeping.state())

    async def close(self, withdraw: bool = True) -> None:
        await asyncio.wrap_future(self._keeping.close(withdraw))

    async def __aenter__(self) -> AsyncKept:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class AsyncClient:
    """Like Client. An error in the configuration is raised by 'async with' or the first call."""

    def __init__(self, servers: str | None = None, *, profile: str | None = None,
                 timeout: float = 0, tries: int = 0, key: tuple[str, bytes] | None = None) -> None:
        self._engine = start_engine(self, servers, profile, timeout, tries, key)

    async def get(self, one: Hash) -> list[Provider]:
        return (await self.get_many([one]))[one]

    @overload
    async def get_many(self, hashes: bytes) -> dict[bytes, list[Provider]]: ...
    @overload
    async def get_many(self, hashes: Iterable[H]) -> dict[H, list[Provider]]: ...
    @overload
    async def get_many(self, hashes: Hashes) -> dict[Any, list[Provider]]: ...
    async def get_many(self, hashes: Hashes) -> dict[Any, list[Provider]]:
        return await asyncio.wrap_future(_tasks.Get(self._engine, hashes).submit())

    @overload
    async def put(self, hashes: bytes, *, ip: str | None = None, port: int = 0,
                  ttl: float = 0) -> Receipt[bytes]: ...
    @overload
    async def put(self, hashes: Iterable[H], *, ip: str | None = None, port: int = 0,
                  ttl: float = 0) -> Receipt[H]: ...
    @overload
    async def put(self, hashes: Hashes, *, ip: str | None = None, port: int = 0,
                  ttl: float = 0) -> Receipt[Any]: ...
    async def put(self, hashes: Hashes, *, ip: str | None = None, port: int = 0,
                  ttl: float = 0) -> Receipt[Any]:
        change = _tasks.Change(self._engine, hashes, put_options(ip, port, ttl))
        return await asyncio.wrap_future(change.submit())

    @overload
    async def drop(self, hashes: bytes, *, ip: str | None = None,
                   port: int = 0) -> Receipt[bytes]: ...
    @overload
    async def drop(self, hashes: Iterable[H], *, ip: str | None = None,
                   port: int = 0) -> Receipt[H]: ...
    @overload
    async def drop(self, hashes: Hashes, *, ip: str | None = None,
                   port: int = 0) -> Receipt[Any]: ...
    async def drop(self, hashes: Hashes, *, ip: str | None = None, port: int = 0) -> Receipt[Any]:
        change = _tasks.Change(self._engine, hashes, put_options(ip, port), drop=True)
        return await asyncio.wrap_future(change.submit())

    @overload
    def watch(self, hashes: bytes) -> AsyncWatch[bytes]: ...
    @overload
    def watch(self, hashes: Iterable[H]) -> AsyncWatch[H]: ...
    @overload
    def watch(self, hashes: Hashes) -> AsyncWatch[Any]: ...
    def watch(self, hashes: Hashes) -> AsyncWatch[Any]:
        return AsyncWatch(self, hashes)

    async def keep(self, hashes: Hashes = (), *, ip: str | None = None, port: int = 0,
                   ttl: float = 0) -> AsyncKept:
        keeping = _tasks.Keeping(self._engine)
        try:
            await asyncio.wrap_future(keeping.open(hashes, put_options(ip, port, ttl)))
        except BaseException:
            keeping.close(withdraw=False)  # the caller gets no object to close
            raise
        return AsyncKept(keeping)

    async def close(self) -> None:
        await asyncio.wrap_future(self._engine.close())

    async def __aenter__(self) -> AsyncClient:
        error = self._engine.gone()
        if error:
            raise error
        await asyncio.wrap_future(self._engine.open())
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
