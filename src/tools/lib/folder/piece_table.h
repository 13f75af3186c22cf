/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * piece_table: the chaining values of a file's SHA-256, which let others verify it in pieces. Pure.
 *
 *     start ─ piece 0 ─▶ value 0 ─ piece 1 ─▶ value 1 ─ … ─ the rest, and padding ─▶ the hash
 *
 * The first computation of a SHA-256 is serial. But given its internal state after each piece,
 * every piece can be verified on its own: hashing the piece from the previous state must give the
 * next state. If that holds for all pieces, the file has the hash. Until all are checked, a table
 * proves nothing, because its author may have made it up.
 *
 * A piece has 1 MiB, or the next power of two that gives fewer than PIECES_MAX values. The
 * encoding of a table is in PROTOCOL.md.
 */
#ifndef DHT_FOLDER_PIECE_TABLE_H
#define DHT_FOLDER_PIECE_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/sha256.h"

#define PIECES_MAX         4096
#define PIECE_MIN          ((uint64_t)1 << 20)
#define PIECES_FILE_MIN    (2 * PIECE_MIN) /* nobody keeps the table of a smaller file */
#define PIECE_TABLE_HEADER 16
#define PIECE_TABLE_MAX    (PIECE_TABLE_HEADER + 32 * PIECES_MAX) /* bytes, encoded */

struct piece_table {
	uint64_t size;          /* of the file, or of what has been added so far */
	uint64_t piece;         /* the size of a piece */
	struct sha256_ctx hash; /* of the bytes that were added; not set by decoding */
	/* the state after each full piece: size / piece of them */
	uint32_t values[PIECES_MAX][8];
};

/* ---- Making a table while a file is hashed ---- */

void piece_table_init(struct piece_table *t);
void piece_table_add(struct piece_table *t, const void *data, size_t len);

/* Adds `len` bytes that the caller has hashed, with the state after them. They must not reach
 * beyond the end of a piece. */
void piece_table_note(struct piece_table *t, const struct sha256_ctx *after, size_t len);

/* Goes back to the start of the piece with offset `at`, which is at most t->size. Bytes may then be
 * added from t->size on, also to a decoded table. */
void piece_table_rewind(struct piece_table *t, uint64_t at);

/* ---- Using a table ---- */

/* The number of pieces. The last one is the rest after the full pieces, and may be empty. */
size_t piece_table_count(const struct piece_table *t);
uint64_t piece_table_length(const struct piece_table *t, size_t piece);

/* Sets `out` to the state of SHA-256 at the start of a piece. */
void piece_table_start(const struct piece_table *t, size_t piece, struct sha256_ctx *out);

/* Whether a piece matches the table, or for the last piece, the file's hash. `end` is the state
 * from piece_table_start(), after the piece's bytes were added to it. */
[[nodiscard]] bool piece_table_fits(const struct piece_table *t, size_t piece,
	const struct sha256_ctx *end, const uint8_t sha256[static 32]);

/* Returns the length. */
size_t piece_table_encode(const struct piece_table *t, uint8_t out[static PIECE_TABLE_MAX]);

/* Accepts any bytes. Returns false if they are not a table. */
[[nodiscard]] bool piece_table_decode(struct piece_table *t, const uint8_t *bytes, size_t len);

#endif
