/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * chunk: content-defined chunking. It cuts bytes into chunks, and gives each chunk a "name", which
 * is a 64-bit hash of its bytes. Pure.
 *
 * Whether a chunk ends at a byte depends on the 64 bytes up to there (the gear hash of Xia et al.,
 * "FastCDC", 2016). So two versions of a file have the same chunks again soon after a change, even
 * if bytes were inserted. Chunks have 2 KiB on average. All machines must cut at the same
 * positions, so the algorithm must not change.
 */
#ifndef DHT_SHARE_CODING_CHUNK_H
#define DHT_SHARE_CODING_CHUNK_H

#include <stddef.h>
#include <stdint.h>

#define CHUNK_MIN 1024 /* only the last chunk may be shorter */
#define CHUNK_MAX 8192

/* Returns the length of the first chunk, or 0 if that needs more bytes. is_last: no more follow. */
size_t chunk_cut(const uint8_t *data, size_t len, bool is_last);

/* Returns a chunk's name. This is not a cryptographic hash, so names can collide. A collision makes
 * the file's SHA-256 wrong, and is detected that way. */
uint64_t chunk_name(const void *data, size_t len, uint64_t seed);

#endif
