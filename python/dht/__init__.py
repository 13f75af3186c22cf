# SPDX-License-Identifier: BSD-2-Clause
"""Asks dht servers who has a hash, and tells them what you have.

    import dht
    with dht.Client() as client:           # the servers of client.ini or DHT_SERVER
        client.put(digest, port=8000)
        for provider in client.get(digest):
            print(provider)                # 192.0.2.7:8000

AsyncClient is the same for asyncio. The manual page is dht-python(7).
"""
import typing as _typing

from ._blocking import Client, Kept, Watch
from ._values import (ConfigError, Error, Event, Hash, Hashes, KeptState, PartialError, Provider,
                      Receipt, Refused, Unavailable, parse_hash)

__all__ = ["AsyncClient", "AsyncKept", "AsyncWatch", "Client", "ConfigError", "Error", "Event",
           "Hash", "Hashes", "Kept", "KeptState", "PartialError", "Provider", "Receipt", "Refused",
           "Unavailable", "Watch", "parse_hash"]

if _typing.TYPE_CHECKING:
    from ._asyncio import AsyncClient, AsyncKept, AsyncWatch
else:
    def __getattr__(name: str) -> object:
        """Imports asyncio on first use, because that takes longer than all the rest."""
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from . import _asyncio
        return getattr(_asyncio, name)

    def __dir__() -> "list[str]":
        return sorted({*globals(), *__all__})
