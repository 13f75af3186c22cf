/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * key_file: reads the file with the cluster's keys, as `dhtctl keygen` writes it, and rewrites it
 * after the keys have changed, so that a restart loads the same keys.
 *
 *     # a comment
 *     64 hexadecimal digits           the first key encrypts, each one decrypts
 *     64 hexadecimal digits
 *
 * A key's id is the first byte of its BLAKE2b hash. Two keys with the same id are an error, because
 * a receiver could not tell them apart.
 *
 * The file is replaced atomically, and keeps its owner, mode and ACL. Comments directly above a
 * key's line move with the key, and are removed with it. All keys are written together, where the
 * old file had its first key. Everything else stays where it is.
 */
#ifndef DHT_DAEMON_CONF_KEY_FILE_H
#define DHT_DAEMON_CONF_KEY_FILE_H

#include <time.h>

#include "conf/faults.h"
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

/* Reads 1 to SEAL_KEYS_MAX keys, which the caller must wipe. Returns 0, or a negative error with
 * messages added to f. `setting` is the setting that names the file, and `at` where it was
 * written. */
int key_file_read(const char *file, struct place at, const char *setting, struct seal_keys *keys,
	struct faults *f);

#endif
