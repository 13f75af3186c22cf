/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/bulk.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hex.h"

#define STEP_DIGITS 19 /* so many always fit into 64 bits */

size_t bulk_write_line(
	const uint8_t sha256[static 32], uint64_t step, char out[static BULK_LINE_MAX])
{
	hex_encode_public(sha256, 32, out);
	return 64 + (size_t)snprintf(out + 64, BULK_LINE_MAX - 64, " %" PRIu64 "\n", step);
}

static bool read_line(const char *text, size_t len, struct bulk_file *out)
{
	if (len <= 65 || len > 65 + STEP_DIGITS || text[64] != ' ')
		return false;
	out->step = 0;
	for (size_t i = 65; i < len; i++) {
		if (text[i] < '0' || text[i] > '9')
			return false;
		out->step = 10 * out->step + (uint64_t)(text[i] - '0');
	}
	return hex_decode_public(text, 64, out->sha256, sizeof(out->sha256)) == sizeof(out->sha256);
}

unsigned bulk_read_request(const char *text, size_t len,
	struct bulk_file out[static BULK_FILES_MAX - 1], size_t *count)
{
	*count = 0;
	for (size_t at = 0; at < len; ++*count) {
		const char *end = memchr(text + at, '\n', len - at);
		size_t line_len = end ? (size_t)(end - text) - at : len - at;
		if (*count == BULK_FILES_MAX - 1)
			return 413;
		if (!read_line(text + at, line_len, &out[*count]))
			return 400;
		at += line_len + 1;
	}
	return 200;
}

/* Fills `to` up to `size` bytes, as far as there are any. Returns whether it is full. */
static bool fill(uint8_t *to, size_t *has, size_t size, const uint8_t **bytes, size_t *len)
{
	size_t n = size - *has < *len ? size - *has : *len;

	memcpy(to + *has, *bytes, n);
	*has += n;
	*bytes += n;
	*len -= n;
	return *has == size;
}

enum bulk_state bulk_read_file(struct bulk_reader *r, const uint8_t **bytes, size_t *len)
{
	if (!fill(r->size, &r->size_len, sizeof(r->size), bytes, len))
		return BULK_PARTIAL;
	uint64_t size = load_be64(r->size);
	if (size > r->size_max)
		return BULK_TOO_LARGE;
	return fill(r->data, &r->len, (size_t)size, bytes, len) ? BULK_WHOLE : BULK_PARTIAL;
}
