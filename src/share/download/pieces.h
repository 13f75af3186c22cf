/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pieces: hashes a partial file on other threads while it grows.
 *
 * With a table (folder/piece_table.h), up to one thread for each CPU verifies the pieces as they
 * become complete, several at a time where the CPU can (sha256_lanes.h). A piece is then good or
 * bad. Without a table, one thread hashes the file in order, and builds a table as it goes.
 *
 * Threads start only when there is work for them, so a small file gets none. Only the thread that
 * writes the file calls these functions. When one of these functions has to wait, that thread helps
 * to hash.
 */
#ifndef DHT_SHARE_DOWNLOAD_PIECES_H
#define DHT_SHARE_DOWNLOAD_PIECES_H

#include "folder/piece_table.h"
#include "share/download/partial.h"

#define PIECES_THREADS 32
#define PIECES_NONE    SIZE_MAX

struct pieces;

/* Borrows the file, and copies the hash. Returns NULL if out of memory. */
struct pieces *pieces_new(struct partial *file, const uint8_t sha256[static 32]);

/* Stops the threads. p may be NULL. */
void pieces_free(struct pieces *p);

/* Tells the threads that the file has grown. */
void pieces_wake(struct pieces *p);

/* Waits until everything is hashed that can be. Returns 0, or -1 with errno if the file cannot be
 * read. */
int pieces_drain(struct pieces *p);

/* Waits until the file's ring has room, a piece is bad, or the client has gone. */
void pieces_await_room(struct pieces *p);

/* After pieces_drain(): whether the bytes so far have the expected hash. `digest` gets the hash
 * that they have, or zeros if there is a table. */
bool pieces_are_right(struct pieces *p, uint8_t digest[static 32]);

/* Returns the table from pieces_use_table(). Without one it returns the table that was built while
 * hashing, which is valid after pieces_drain(). */
const struct piece_table *pieces_table(const struct pieces *p);

/* Verifies the whole file against this table from now on, also what was hashed before. The file is
 * no longer than the table says. `table` is copied, and may be pieces_table(). */
void pieces_use_table(struct pieces *p, const struct piece_table *table);

/* Gives the table up, and hashes in order from the first piece that is not good. */
void pieces_drop_table(struct pieces *p);

/* The number of bad pieces. *first gets the lowest, or PIECES_NONE. */
size_t pieces_bad(struct pieces *p, size_t *first);

/* Records that a bad piece has been replaced with bytes that match the table. */
void pieces_repaired(struct pieces *p, size_t piece);

/* Cuts the file at `at`; in a ring, possibly at the start of that piece. Returns 0, or -1 with the
 * errno of partial_cut(). */
int pieces_cut(struct pieces *p, uint64_t at);

#endif
