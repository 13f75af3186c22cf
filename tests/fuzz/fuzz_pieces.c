/* SPDX-License-Identifier: BSD-2-Clause */
/* A table of pieces from a provider. What is accepted covers its file exactly, encodes to the same
 * bytes, and can be hashed on from any piece. */
#include <assert.h>
#include <string.h>

#include "folder/piece_table.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct piece_table t;
	static uint8_t again[PIECE_TABLE_MAX];
	const uint8_t sha256[32] = {};
	struct sha256_ctx state;
	uint64_t total = 0;

	if (!piece_table_decode(&t, data, size))
		return 0;
	assert(t.piece >= PIECE_MIN && piece_table_count(&t) <= PIECES_MAX);
	assert(piece_table_encode(&t, again) == size && memcmp(again, data, size) == 0);
	for (size_t i = 0; i < piece_table_count(&t); i++) {
		total += piece_table_length(&t, i);
		piece_table_start(&t, i, &state);
		(void)piece_table_fits(&t, i, &state, sha256);
	}
	assert(total == t.size);
	piece_table_rewind(&t, t.size);
	piece_table_add(&t, data, size);
	return 0;
}
