# SPDX-License-Identifier: BSD-2-Clause
"""Tables of pieces as PROTOCOL.md describes them, made with OpenSSL."""
import ctypes
import ctypes.util
import struct

BITS = 20
PIECE = 1 << BITS


def table_of(data, bits=BITS):
    crypto, state = ctypes.CDLL(ctypes.util.find_library("crypto")), (ctypes.c_uint32 * 32)()
    table = b"dhtpcs1" + struct.pack(">BQ", bits, len(data))
    crypto.SHA256_Init(state)
    for i in range(len(data) >> bits):
        crypto.SHA256_Update(state, data[i << bits:(i + 1) << bits], ctypes.c_size_t(1 << bits))
        table += struct.pack(">8I", *state[:8])
    return table


def damaged(data, *offsets):
    """With four other bytes at each offset."""
    data = bytearray(data)
    for at in offsets:
        data[at:at + 4] = bytes(byte ^ 255 for byte in data[at:at + 4])
    return bytes(data)
