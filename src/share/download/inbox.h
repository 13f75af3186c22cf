/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * inbox: the small files of one response, in memory until they are hashed.
 *
 *     buffer ─▶ | whole[0] | whole[1] | … | the file that is arriving |
 *
 * Hashing is the largest cost of a small file on a CPU without SHA instructions. Files that have
 * come together are hashed side by side (sha256_lanes.h), which is several times faster there.
 */
#ifndef DHT_SHARE_DOWNLOAD_INBOX_H
#define DHT_SHARE_DOWNLOAD_INBOX_H

#include "share/line/bulk.h"
#include "share/line/rules.h"

#define INBOX_FULL ((size_t)2 << 20) /* full at this many bytes of whole files */

struct inbox {
	struct bulk_reader file; /* the one that is arriving */
	size_t count, bytes;     /* of the whole files */
	struct inbox_file {
		const uint8_t *data;
		size_t len;
		uint8_t sha256[32]; /* set by inbox_hash() */
	} whole[BULK_FILES_MAX];
	uint8_t buffer[INBOX_FULL + LINE_FILE_MIN];
};

/* Returns an empty inbox, which the caller frees with free(). NULL if out of memory. */
struct inbox *inbox_new(void);

/* Begins the next file, which has less than LINE_FILE_MIN bytes, and at most `size` unless that is
 * 0. */
void inbox_await(struct inbox *in, uint64_t size);

/* Adds the arriving file to the whole ones. Returns whether the inbox is full. */
bool inbox_end_file(struct inbox *in);

/* Hashes the whole files. */
void inbox_hash(struct inbox *in);

/* Forgets the whole files. The arriving one stays. */
void inbox_clear(struct inbox *in);

#endif
