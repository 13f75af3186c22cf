# SPDX-License-Identifier: BSD-2-Clause
"""Coded requests and responses as PROTOCOL.md describes them, and data that shrinks."""
import ctypes
import ctypes.util
import struct

import seeded

WINDOW, BODY_MAX, NAMES_MAX, HEAD_LEN = 32 << 20, 512 << 10, 50_000, 92
DATA, COPY, WORK = 1, 2, 3
BLOCK = 128 << 10  # the largest one in zstd


def compressible(size, run=4000):
    """Bytes in which each `run` shrinks to about 20. No two runs are equal."""
    return b"".join(seeded.data(8) * (run // 8) for _ in range(size // run + 1))[:size]


def request(first=0, end=0, names=0, private=(), files=()):
    """names: how many chunks it names. private: indexes of files. files: the further hashes."""
    bits = sum(1 << index for index in private).to_bytes(64, "little")
    lines = "".join(f"{name} 0\n" for name in files).encode()
    return struct.pack(">QQQI", first, end, 0, names) + bits + seeded.data(8 * names) + lines


def instruction(kind, count, value=0):
    return struct.pack(">II", kind << 24 | count, value)


def frame(content, window_log=21):
    """A zstd frame of blocks that are not compressed (RFC 8878, 3.1.1)."""
    blocks = (content[at:at + BLOCK] for at in range(0, len(content), BLOCK))
    return (b"\x28\xb5\x2f\xfd\0" + bytes([window_log - 10 << 3]) +
            b"".join((len(one) << 3).to_bytes(3, "little") + one for one in blocks) + b"\1\0\0")


def response(data, **how):
    return frame(instruction(DATA, len(data)) + data, **how)


def _data_of(content):
    data = b""
    while content:
        kind, count = content[0], int.from_bytes(content[1:4], "big")
        assert kind in (DATA, WORK), kind
        end = 8 + count if kind == DATA else 8
        data, content = data + content[8:end], content[end:]
    return data


def decode(body):
    """The bytes of each frame, up to 4 MiB, of a response that copies no chunks."""
    zstd, size = ctypes.CDLL(ctypes.util.find_library("zstd")), ctypes.c_size_t
    frames, room = [], ctypes.create_string_buffer(4 << 20)
    while body:
        used = zstd.ZSTD_findFrameCompressedSize(body, size(len(body)))
        assert used > 0, used
        length = zstd.ZSTD_decompress(room, size(len(room)), body, size(used))
        assert length >= 0, length
        frames.append(_data_of(room[:length]))
        body = body[used:]
    return frames
