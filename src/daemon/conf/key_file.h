/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * key_file: rewrites cluster.key_file after the keys have changed, so that a restart loads the same
 * keys.
 *
 * The file is replaced atomically, and keeps its owner, mode and ACL. Comments directly above a
 * key's line move with the key, and are removed with it. All keys are written together, where the
 * old file had its first key. Everything else stays where it is.
 */
#ifndef DHT_DAEMON_CONF_KEY_FILE_H
#define DHT_DAEMON_CONF_KEY_FILE_H

#include <time.h>

#include "core/seal/seal.h"

#define KEY_FILE_REASON 300

/* Builds the new contents of a key file: these keys, in their order, with the comments of the old
 * contents `old` (may be NULL). A new key gets a comment with its id and the date of `now`. The
 * caller frees the result with secret_free(). Returns NULL when out of memory. */
char *key_file_text(const char *old, const struct seal_keys *keys, time_t now);

/* Like key_file_text(), but reads the old contents from `path`. If dhtd lacks permission to write
 * the file, dhtctl can fetch this text and write it instead. */
char *key_file_wanted(const char *path, const struct seal_keys *keys);

/* Rewrites the file. Returns 0, or -1 with a message such as "dhtd may not write PATH" in
 * reason. */
int key_file_write(
	const char *path, const struct seal_keys *keys, char reason[static KEY_FILE_REASON]);

#endif
