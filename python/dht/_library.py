# SPDX-License-Identifier: BSD-2-Clause
"""libdht's structs and functions for ctypes, as dht.h declares them."""
import ctypes
import os
from ctypes import (CFUNCTYPE, POINTER, Structure, c_bool, c_char, c_char_p, c_int, c_size_t,
                    c_uint8, c_uint16, c_uint32, c_void_p)

HASH_MAX = 64
BELOW_QUORUM = 1  # of enum dht_status
WATCH_ENDED = 4  # of enum dht_event_kind
ERR_MEMORY, ERR_UNREACHABLE, ERR_TIMEOUT, ERR_CANCELLED = -2, -5, -6, -14


class Provider(Structure):
    _fields_ = [("ip", c_uint8 * 16), ("port", c_uint16), ("ttl_s", c_uint32)]


class Answer(Structure):
    _fields_ = [("error", c_int), ("total", c_uint32), ("provider_count", c_size_t),
                ("providers", POINTER(Provider))]


class Options(Structure):
    _fields_ = [("servers", c_char_p), ("timeout_ms", c_uint32), ("tries", c_uint32),
                ("window", c_uint32), ("base_only", c_bool), ("max_datagram", c_uint32),
                ("key_name", c_char_p), ("key", c_char_p)]


class PutOptions(Structure):
    _fields_ = [("ip", c_char_p), ("port", c_uint16), ("ttl_s", c_uint32)]


class Trip(Structure):
    _fields_ = [("server", c_char * 54), ("round_trip_us", c_uint32), ("tries", c_uint32)]


class KeepState(Structure):
    _fields_ = [("hashes", c_size_t), ("leaving", c_size_t), ("pending", c_size_t),
                ("failed", c_size_t), ("ttl_s", c_uint32), ("error", c_int)]


# A struct dht_hash has no padding, and is passed as bytes: its length, then HASH_MAX bytes. The
# void pointer of a callback is a number.
Done = CFUNCTYPE(None, c_size_t, c_void_p, c_int, c_uint8, POINTER(Answer))
Event = CFUNCTYPE(None, c_size_t, c_void_p, c_int, c_int, POINTER(Provider))

_PUT = POINTER(PutOptions)
_PROTOTYPES: "dict[str, tuple[type | None, list[type]]]" = {
    "dht_answers_free": (None, [POINTER(Answer), c_size_t]),
    "dht_cancel": (None, [c_void_p, c_void_p]),
    "dht_close": (None, [c_void_p]),
    "dht_drop": (c_int, [c_void_p, c_char_p, c_size_t, _PUT, c_void_p]),
    "dht_fd": (c_int, [c_void_p]),
    "dht_get": (c_int, [c_void_p, c_char_p, c_size_t, POINTER(POINTER(Answer))]),
    "dht_granted_ttl_s": (c_uint32, [c_void_p]),
    "dht_hash_parse": (c_int, [c_char_p, c_char_p]),
    "dht_keep_add": (c_int, [c_void_p, c_char_p, c_size_t]),
    "dht_keep_clear": (None, [c_void_p]),
    "dht_keep_close": (None, [c_void_p]),
    "dht_keep_has": (c_bool, [c_void_p, c_char_p, c_void_p]),
    "dht_keep_open": (c_int, [c_void_p, _PUT, c_size_t, POINTER(c_void_p)]),
    "dht_keep_remove": (c_int, [c_void_p, c_char_p, c_size_t]),
    "dht_keep_state": (None, [c_void_p, POINTER(KeepState)]),
    "dht_last_trip": (None, [c_void_p, POINTER(Trip)]),
    "dht_look_up_again": (c_int, [c_void_p, c_uint32]),
    "dht_open_configured": (c_int, [POINTER(c_void_p), POINTER(Options), c_char_p, c_char_p,
                                    c_size_t]),
    "dht_process": (c_int, [c_void_p]),
    "dht_put": (c_int, [c_void_p, c_char_p, c_size_t, _PUT, c_void_p, POINTER(c_uint32)]),
    "dht_set_learning": (None, [c_void_p, c_bool]),
    "dht_start_drop": (c_void_p, [c_void_p, c_char_p, _PUT, Done, c_size_t]),
    "dht_start_get": (c_void_p, [c_void_p, c_char_p, Done, c_size_t]),
    "dht_start_put": (c_void_p, [c_void_p, c_char_p, _PUT, Done, c_size_t]),
    "dht_start_watch": (c_void_p, [c_void_p, c_char_p, Event, c_size_t]),
    "dht_strerror": (c_char_p, [c_int]),
    "dht_timeout_ms": (c_int, [c_void_p]),
}

_LIBDHT = "libdht.so.0"
_ARCHIVE_FOLDER = "/opt/dht/lib"  # of the archive and the rpm
_ARCHIVE_DEPENDENCIES = ("libinih.so.1", "libnettle.so.8", "libsodium.so.23")  # of their libdht


def _open(path: str) -> ctypes.CDLL:
    library = ctypes.CDLL(path)
    # These call back into Python, and never block. They keep the GIL: without it they could
    # still be running when the interpreter has shut down, and crash in a callback.
    for name in ("dht_close", "dht_process"):
        setattr(library, name, getattr(ctypes.PyDLL(path), name))
    for name, (result, parameters) in _PROTOTYPES.items():
        function = getattr(library, name)
        function.restype, function.argtypes = result, parameters
    return library


def _open_from_archive() -> ctypes.CDLL:
    """A process has one library of each name, which other modules get too. So the archive gives
    only those that the system lacks."""
    for name in _ARCHIVE_DEPENDENCIES:
        try:
            ctypes.CDLL(name)
        except OSError:
            ctypes.CDLL(f"{_ARCHIVE_FOLDER}/{name}")
    return _open(f"{_ARCHIVE_FOLDER}/{_LIBDHT}")


def _load() -> ctypes.CDLL:
    try:
        return _open(_LIBDHT)
    except (OSError, AttributeError):
        if not os.path.exists(f"{_ARCHIVE_FOLDER}/{_LIBDHT}"):
            raise
    return _open_from_archive()


try:
    lib = _load()
except (OSError, AttributeError) as error:
    raise ImportError(f"libdht is missing or too old ({error}): install the package libdht0, or "
                      "dht's archive or rpm. If you have built the library yourself, name its "
                      "folder in LD_LIBRARY_PATH") from None
