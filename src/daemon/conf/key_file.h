/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * key_file: rewrites cluster.key_file after the keys have changed, so that a restart loads the same
 * keys.
 *
 * The file is replaced atomically, and keeps its owner, mode and ACL. Comments directly above a
 * key's line move with the key, and are removed with it. All keys are written at the place of the
 * first one. Everything else stays where it is.
 */
#ifndef DHT_DAEMON_CONF_KEY_FILE_H
#define DHT_DAEMON_CONF_KEY_FILE_H

#include <time.h>

#include "core/seal/seal.h"

#define KEY_FILE_REASON 300

/* Makes the text of a file with these keys, in their order, from the text of the old file (NULL:
 * none). A key that was not in it gets a comment with its id and the day of `now`. The caller frees
 * the text with secret_free(); NULL when there is no memory. */
char *key_file_text(const char *old, const struct seal_keys *keys, time_t now);

/* Like key_file_text(), with the old text read from path. It is for a client that may write the
 * file when dhtd may not. */
char *key_file_wanted(const char *path, const struct seal_keys *keys);

/* Rewrites the file. Returns 0, or -1 with a message such as "dhtd may not write PATH" in
 * reason. */
int key_file_write(
	const char *path, const struct seal_keys *keys, char reason[static KEY_FILE_REASON]);

#endif
