/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/piece_table.h"

#include <string.h>

#include "base/bytes.h"
#include "folder/sha256_lanes.h"

#define MAGIC     "dhtpcs1"
#define MAGIC_LEN 7

void piece_table_init(struct piece_table *t)
{
	t->size = 0;
	t->piece = PIECE_MIN;
	sha256_init(&t->hash);
}

/* Records the state after a full piece. A full table keeps every second value. */
static void end_piece(struct piece_table *t)
{
	size_t count = (size_t)(t->size / t->piece);

	memcpy(t->values[count - 1], t->hash.state, sizeof(t->values[0]));
	if (count < PIECES_MAX)
		return;
	for (size_t i = 0; i < PIECES_MAX / 2; i++)
		memcpy(t->values[i], t->values[2 * i + 1], sizeof(t->values[0]));
	t->piece *= 2;
}

void piece_table_note(struct piece_table *t, const struct sha256_ctx *after, size_t len)
{
	t->hash = *after;
	t->size += len;
	if (len > 0 && t->size % t->piece == 0)
		end_piece(t);
}

void piece_table_add(struct piece_table *t, const void *data, size_t len)
{
	for (const uint8_t *at = data; len > 0;) {
		uint64_t room = t->piece - t->size % t->piece;
		size_t n = len < room ? len : (size_t)room;

		sha256_add(&t->hash, n, at);
		piece_table_note(t, &t->hash, n);
		at += n;
		len -= n;
	}
}

void piece_table_rewind(struct piece_table *t, uint64_t at)
{
	piece_table_start(t, (size_t)(at / t->piece), &t->hash);
	t->size = at - at % t->piece;
	if (t->size == 0)
		t->piece = PIECE_MIN;
}

size_t piece_table_count(const struct piece_table *t)
{
	return (size_t)(t->size / t->piece) + 1;
}

uint64_t piece_table_length(const struct piece_table *t, size_t piece)
{
	return piece + 1 < piece_table_count(t) ? t->piece : t->size % t->piece;
}

void piece_table_start(const struct piece_table *t, size_t piece, struct sha256_ctx *out)
{
	sha256_init(out);
	if (piece > 0)
		memcpy(out->state, t->values[piece - 1], sizeof(t->values[0]));
	out->count = piece * t->piece / SHA256_BLOCK_SIZE;
}

bool piece_table_fits(const struct piece_table *t, size_t piece, const struct sha256_ctx *end,
	const uint8_t sha256[static 32])
{
	uint8_t digest[32];

	if (piece + 1 < piece_table_count(t))
		return memcmp(end->state, t->values[piece], sizeof(t->values[0])) == 0;
	sha256_result(end, digest);
	return memcmp(digest, sha256, sizeof(digest)) == 0;
}

size_t piece_table_encode(const struct piece_table *t, uint8_t out[static PIECE_TABLE_MAX])
{
	size_t words = 8 * (piece_table_count(t) - 1);

	memcpy(out, MAGIC, MAGIC_LEN);
	out[MAGIC_LEN] = (uint8_t)__builtin_ctzll(t->piece);
	store_be64(out + 8, t->size);
	for (size_t i = 0; i < words; i++)
		store_be32(out + PIECE_TABLE_HEADER + 4 * i, t->values[i / 8][i % 8]);
	return PIECE_TABLE_HEADER + 4 * words;
}

bool piece_table_decode(struct piece_table *t, const uint8_t *bytes, size_t len)
{
	if (len < PIECE_TABLE_HEADER || memcmp(bytes, MAGIC, MAGIC_LEN) != 0)
		return false;
	uint64_t size = load_be64(bytes + 8), piece = PIECE_MIN;
	/* Larger pieces than needed would take the threads' work away, and be passed on. */
	while (size / piece >= PIECES_MAX)
		piece *= 2;
	uint64_t count = size / piece;
	if (bytes[MAGIC_LEN] != __builtin_ctzll(piece) || len != PIECE_TABLE_HEADER + 32 * count)
		return false;
	t->size = size;
	t->piece = piece;
	for (size_t i = 0; i < 8 * count; i++)
		t->values[i / 8][i % 8] = load_be32(bytes + PIECE_TABLE_HEADER + 4 * i);
	return true;
}
