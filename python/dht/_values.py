# SPDX-License-Identifier: BSD-2-Clause
"""The public types and errors, and their conversion to and from libdht's structs."""
from __future__ import annotations

import ctypes
import functools
import ipaddress
import itertools
import math
import socket
import struct
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Generic, Literal, NamedTuple, TypeVar, Union

from . import _library
from ._library import lib

Hash = Union[bytes, str]
Hashes = Union[Hash, Iterable[Hash]]
H = TypeVar("H", bound=Hash)  # results have their hashes in the type that the caller gave
H_co = TypeVar("H_co", bound=Hash, covariant=True)

_V4_MAPPED = bytes(10) + b"\xff\xff"
_PROVIDER = struct.Struct("16sHI")  # struct dht_provider
ADDRESSES_KEPT = 32768  # as text; they take about 5 MB


class Provider(NamedTuple):
    """A machine that has a hash. As text it is 192.0.2.7:8000 or [2001:db8::7]:8000."""

    ip: str
    port: int  # 0: none was announced
    ttl: int  # seconds that its announcement has left

    def __str__(self) -> str:
        if not self.port:
            return self.ip
        return f"[{self.ip}]:{self.port}" if ":" in self.ip else f"{self.ip}:{self.port}"


# A NamedTuple can be generic only since Python 3.11, but any tuple accepts Event[bytes].
if TYPE_CHECKING:
    class Event(NamedTuple, Generic[H_co]):
        kind: Literal["appeared", "withdrawn", "expired"]
        hash: H_co
        provider: Provider

    class Receipt(NamedTuple, Generic[H]):
        ttl: int
        below_quorum: list[H]
else:
    class Event(NamedTuple):
        """A change of a hash's providers."""

        kind: Literal["appeared", "withdrawn", "expired"]
        hash: Hash  # as it was given
        provider: Provider

    class Receipt(NamedTuple):
        """The result of a put or drop."""

        ttl: int  # the shortest lifetime that was granted, in seconds; 0 for a drop
        below_quorum: list[Hash]  # done, but on fewer servers than the cluster's quorum


class KeptState(NamedTuple):
    """The state of a set of kept hashes."""

    hashes: int  # in the set
    failed: int  # hashes whose last announcement or withdrawal failed; they are retried
    ttl: int  # the lifetime that was granted last, in seconds
    error: Error | None  # the last error; None if failed is 0


class Error(Exception):
    """A call has failed. code is libdht's enum dht_error; see dht_strerror(3)."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message, code)
        self.code = code

    def __str__(self) -> str:
        return str(self.args[0])


class ConfigError(Error):
    """client.ini, or the file of the key, is wrong."""


class Unavailable(Error):
    """No server has an address, can be reached, or has answered in time."""


class Refused(Error):
    """The server refused: because of its policy, the key, its rate limit, or being full."""


class PartialError(Error):
    """The call succeeded for some hashes, and failed for others.

    failed maps each failed hash to its error. result is the call's result for the others.
    """

    def __init__(self, failed: dict[Hash, Error], result: Any) -> None:
        first = next(iter(failed.values()))
        super().__init__(f"{len(failed)} of the hashes have failed: {first}", -13)
        self.failed: dict[Any, Error] = failed
        self.result = result

    def __reduce__(self) -> tuple[Any, ...]:
        return PartialError, (self.failed, self.result)


_KINDS: dict[int, type[Error]] = {-16: ConfigError,
                                  **dict.fromkeys((-4, -5, -6, -11), Unavailable),
                                  **dict.fromkeys((-7, -8, -9, -10, -15), Refused)}


def error_of(code: int, message: str = "") -> Error:
    return _KINDS.get(code, Error)(message or lib.dht_strerror(code).decode(), code)


def parse_hash(text: str) -> bytes:
    """Parses a hash in hexadecimal, as sha256:..., or as a magnet link. Raises ValueError."""
    packed = ctypes.create_string_buffer(1 + _library.HASH_MAX)
    if "\0" in text or lib.dht_hash_parse(text.encode(errors="replace"), packed) != 0:
        raise ValueError(f"{text[:200]!r} is not a hash")
    return packed.raw[1:1 + packed.raw[0]]


def pack_hash(one: Hash) -> bytes:
    """Returns the hash as the bytes of a struct dht_hash."""
    if isinstance(one, str):
        one = parse_hash(one)
    elif not isinstance(one, bytes):
        raise TypeError(f"a hash is bytes or str, not {type(one).__name__}")
    if not 1 <= len(one) <= _library.HASH_MAX:
        raise ValueError(f"a hash has 1 to {_library.HASH_MAX} bytes, not {len(one)}")
    return bytes([len(one)]) + one.ljust(_library.HASH_MAX, b"\0")


def pack_hashes(hashes: Hashes) -> dict[Hash, bytes]:
    """Takes one hash or many, and maps each distinct one to its struct dht_hash."""
    many = [hashes] if isinstance(hashes, (bytes, str)) else hashes
    return {one: pack_hash(one) for one in many}


def checked(name: str, value: float, most: int) -> int:
    """Checks a number's range, as ctypes would silently truncate it, and rounds it up."""
    if not 0 <= value <= most:
        raise ValueError(f"{name} is out of range: 0 to {most}")
    return math.ceil(value)


@functools.lru_cache(typed=True)  # parsing the address would be a large part of a single put
def put_options(ip: str | None, port: int, ttl: float = 0) -> _library.PutOptions:
    packed = None if ip is None else ipaddress.ip_address(ip).packed
    if packed and len(packed) == 4:
        packed = _V4_MAPPED + packed
    return _library.PutOptions(packed, checked("port", port, 65535), checked("ttl", ttl, 2**32 - 1))


class _AddressTexts(dict[bytes, str]):
    """Formats each address once, because the same machines provide many hashes."""

    def __missing__(self, ip: bytes) -> str:
        if len(self) >= ADDRESSES_KEPT:
            self.clear()
        text = self[ip] = (socket.inet_ntoa(ip[12:]) if ip.startswith(_V4_MAPPED) else
                           socket.inet_ntop(socket.AF_INET6, ip))
        return text


_texts = _AddressTexts()


def providers_of(array: Any, count: int) -> list[Provider]:
    """Converts an array of struct dht_provider. Reading its fields through ctypes, or calling
    Provider() for each, takes several times as long."""
    fields = _PROVIDER.iter_unpack(ctypes.string_at(array, count * _PROVIDER.size))
    rows = [(_texts[ip], port, ttl) for ip, port, ttl in fields]
    new: Callable[..., Provider] = tuple.__new__
    return list(map(new, itertools.repeat(Provider), rows))
