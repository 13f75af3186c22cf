/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * piece_store: a folder beside the hash cache, with the tables (piece_table.h) of large files.
 *
 * Each table is a file named by the hash: the encoded table, and a checksum. A table that is
 * missing or corrupt costs only speed, so errors are not reported. Several processes may share the
 * folder. Tables that nobody has needed for 30 days are deleted. Any thread may call any function.
 * If `store` is NULL, nothing is kept.
 */
#ifndef DHT_FOLDER_PIECE_STORE_H
#define DHT_FOLDER_PIECE_STORE_H

#include "folder/piece_table.h"

/* Returns the folder that belongs to this hash cache, which the caller frees; or NULL. */
char *piece_store_path(const char *hash_cache);

/* Creates the folder if needed. Ignores the table of a file below PIECES_FILE_MIN. */
void piece_store_save(
	const char *store, const uint8_t sha256[static 32], const struct piece_table *t);

/* Whether a table could be saved now. Creates the folder if needed. */
bool piece_store_has_room(const char *store);

bool piece_store_has(const char *store, const uint8_t sha256[static 32]);

/* Returns the encoded table, which the caller frees; or NULL. */
uint8_t *piece_store_load(const char *store, const uint8_t sha256[static 32], size_t *len);

/* Marks the tables for which needs() is true as used today, and deletes the old ones. */
void piece_store_tidy(
	const char *store, bool (*needs)(void *arg, const uint8_t sha256[32]), void *arg);

#endif
