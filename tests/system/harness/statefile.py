# SPDX-License-Identifier: BSD-2-Clause
"""Counts the pages in a server's file `state` (core/keep/checkpoint.h), also while it runs."""
import collections
import ctypes
import ctypes.util
import os
from ctypes import byref, c_size_t, c_uint, c_void_p

NOSUBDIR, RDONLY, NOLOCK = 0x4000, 0x20000, 0x400000
LAST, SET_RANGE = 6, 17
OTHER_KEYS = 2  # the file's header, and the clock record
LONGEST_JOURNAL = 32768  # JOURNAL_LONG
RECORDS_IN_PAGE = 36  # with SHA-256 hashes and IPv4 addresses

_lmdb = ctypes.CDLL(ctypes.util.find_library("lmdb") or "liblmdb.so.0")
# oldest: the number of the journal's first page; it grows with each compaction.
Pages = collections.namedtuple("Pages", "snapshots journal oldest")


class _Value(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("data", c_void_p)]


class _Stat(ctypes.Structure):
    _fields_ = [("page_size", c_uint), ("depth", c_uint), ("pages", c_size_t * 3),
                ("entries", c_size_t)]


def _journal_number(cursor, how):
    start = ctypes.create_string_buffer(b"j")
    key = _Value(1, ctypes.addressof(start))
    if _lmdb.mdb_cursor_get(cursor, byref(key), byref(_Value()), how) != 0:
        return None
    text = ctypes.string_at(key.data, key.size)
    return int.from_bytes(text[1:], "big") if text.startswith(b"j") else None


def pages(path):
    env, transaction, table, cursor, stat = c_void_p(), c_void_p(), c_uint(), c_void_p(), _Stat()
    assert _lmdb.mdb_env_create(byref(env)) == 0
    try:
        error = (_lmdb.mdb_env_set_mapsize(env, c_size_t(1 << 30)) or
                 _lmdb.mdb_env_open(env, os.fsencode(path), NOSUBDIR | RDONLY | NOLOCK, 0) or
                 _lmdb.mdb_txn_begin(env, None, RDONLY, byref(transaction)) or
                 _lmdb.mdb_dbi_open(transaction, None, 0, byref(table)) or
                 _lmdb.mdb_stat(transaction, table, byref(stat)) or
                 _lmdb.mdb_cursor_open(transaction, table, byref(cursor)))
        assert error == 0, f"{path}: LMDB's error {error}"
        first, last = _journal_number(cursor, SET_RANGE), _journal_number(cursor, LAST)
    finally:
        _lmdb.mdb_cursor_close(cursor)
        _lmdb.mdb_txn_abort(transaction)
        _lmdb.mdb_env_close(env)
    journal = last - first + 1 if first else 0
    return Pages(max(0, stat.entries - OTHER_KEYS - journal), journal, first or 0)
