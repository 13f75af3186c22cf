/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * format: the body of a coded request, and the instructions of its response. "Coded" means that the
 * bytes are compressed, and that chunks which the receiver already has are left out. Pure.
 *
 *     receiver ── a range or some files, and the names of the chunks that it has ──▶ sender
 *     receiver ◀── a zstd stream of "these bytes" and "your chunks i to j" ───────── sender
 *
 * The encoding exists only for the transfer: no delta is stored. So the sender needs no old
 * version, and may still be receiving the file itself. PROTOCOL.md specifies the format.
 */
#ifndef DHT_SHARE_CODING_FORMAT_H
#define DHT_SHARE_CODING_FORMAT_H

#include <stddef.h>
#include <stdint.h>

#define CODING_WINDOW    ((uint64_t)32 << 20) /* most bytes of a range */
#define CODING_BODY_MAX  ((size_t)512 << 10)
#define CODING_FILES_MAX 512
#define CODING_NAMES_MAX 50000
#define CODING_NAME_LEN  8
#define CODING_HEAD_LEN  (28 + CODING_FILES_MAX / 8)
#define CODING_ZSTD_LOG  21 /* zstd's window has at most 2 MiB */

struct coding_request {
	uint64_t first, end; /* the range; zeros in a request for files */
	uint64_t seed;       /* for chunk_name() */
	uint32_t count;      /* of the names */
	/* A private file is compressed alone. Otherwise the size of the response would tell how
	 * much it has in common with the others. */
	bool is_private[CODING_FILES_MAX];
	uint64_t link; /* its speed in bytes per second, from a header; 0: not known */

	/* In the body, these come after the fixed-size head. Only coding_read_request() sets them.
	 * They point into the body. */
	const uint8_t *names;
	const char *lines; /* the further files, as in line/bulk.h */
	size_t lines_len;
};

void coding_write_head(const struct coding_request *r, uint8_t out[static CODING_HEAD_LEN]);

/* Parses an untrusted body. is_range says whether a request for a range or for files is expected.
 * Returns false if the body is not a valid request of that kind. */
[[nodiscard]] bool coding_read_request(
	const void *body, size_t len, bool is_range, struct coding_request *out);

/* An instruction has its kind in 1 byte, a count in 3 bytes, and a value in 4 bytes. */
#define CODING_INSTRUCTION_LEN 8

enum coding_instruction {
	CODING_DATA = 1, /* `count` bytes follow */
	CODING_COPY,     /* `count` of the receiver's chunks, from the index `value` on */
	CODING_WORK,     /* the sender has spent `value` microseconds on coding so far */
};

#endif
