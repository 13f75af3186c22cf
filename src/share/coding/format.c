/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/coding/format.h"

#include <string.h>

#include "base/bytes.h"

#define BITS_AT 28

void coding_write_head(const struct coding_request *r, uint8_t out[static CODING_HEAD_LEN])
{
	memset(out, 0, CODING_HEAD_LEN);
	store_be64(out, r->first);
	store_be64(out + 8, r->end);
	store_be64(out + 16, r->seed);
	store_be32(out + 24, r->count);
	for (size_t i = 0; i < CODING_FILES_MAX; i++)
		out[BITS_AT + i / 8] |= (uint8_t)(r->is_private[i] << i % 8);
}

bool coding_read_request(const void *body, size_t len, bool is_range, struct coding_request *out)
{
	const uint8_t *head = body;

	if (len < CODING_HEAD_LEN)
		return false;
	*out = (struct coding_request){.first = load_be64(head)};
	out->end = load_be64(head + 8);
	out->seed = load_be64(head + 16);
	out->count = load_be32(head + 24);
	for (size_t i = 0; i < CODING_FILES_MAX; i++)
		out->is_private[i] = head[BITS_AT + i / 8] >> i % 8 & 1;
	size_t lines_at = CODING_HEAD_LEN + (size_t)out->count * CODING_NAME_LEN;
	if (out->count > CODING_NAMES_MAX || len < lines_at)
		return false;
	out->names = head + CODING_HEAD_LEN;
	out->lines = (const char *)head + lines_at;
	out->lines_len = len - lines_at;
	if (!is_range)
		return out->first == 0 && out->end == 0;
	return out->first < out->end && out->end - out->first <= CODING_WINDOW &&
	       out->lines_len == 0;
}
