/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * bulk: formats and parses a request for many files, and its response. Pure.
 *
 *     POST /v1/files/HASH     the body has a line "HASH STEP" for each further file
 *     200                     for each file: its size in 8 bytes, big-endian, and its bytes
 *
 * The HTTP status is the one that a request for only the first file would get. That includes the
 * statuses for members of a line (protocol.h). The response ends before the first file that the
 * provider cannot send. The client asks again from there, and so learns why. STEP is the file's
 * number in the order in which all machines download a release.
 *
 * POST /v1/privacy/HASH takes the same body. Its response has one of the three letters below for
 * each file.
 *
 * For files, only a provider whose last response had HEAD_FILES (peers/head.h) is asked like this.
 */
#ifndef DHT_SHARE_LINE_BULK_H
#define DHT_SHARE_LINE_BULK_H

#include <stddef.h>
#include <stdint.h>

#define BULK_FILES_MAX 512 /* including the file that the path names */
#define BULK_LINE_MAX  (64 + sizeof(" 18446744073709551615\n"))
#define BULK_SIZE_LEN  8

#define BULK_PUBLIC  'o' /* the provider has a copy that is open to guests */
#define BULK_PRIVATE 'p' /* it has only private copies */
#define BULK_ABSENT  '-'

struct bulk_file {
	uint8_t sha256[32];
	uint64_t step;
};

/* Writes a file's line, and returns its length without the NUL. */
size_t bulk_write_line(
	const uint8_t sha256[static 32], uint64_t step, char out[static BULK_LINE_MAX]);

/* Parses a request's body, which may have any bytes, and sets *count. Returns the HTTP status: 200,
 * 400, or 413 for too many files. */
[[nodiscard]] unsigned bulk_read_request(const char *text, size_t len,
	struct bulk_file out[static BULK_FILES_MAX - 1], size_t *count);

/* One file of a response. The caller sets the first two, and zeros the rest. */
struct bulk_reader {
	uint8_t *data;
	size_t size_max; /* the capacity of `data` */
	size_t len;      /* the bytes that have arrived */

	uint8_t size[BULK_SIZE_LEN];
	size_t size_len;
};

enum bulk_state { BULK_PARTIAL, BULK_WHOLE, BULK_TOO_LARGE };

/* Consumes the bytes that belong to this file from the *len bytes at *bytes. Advances *bytes and
 * reduces *len accordingly. */
enum bulk_state bulk_read_file(struct bulk_reader *r, const uint8_t **bytes, size_t *len);

#endif
