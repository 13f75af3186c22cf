/* SPDX-License-Identifier: BSD-2-Clause */
/* signing_key: the file with a publisher's secret. It has one line: "dht-signing-key-1 ", and the
 * seed of an Ed25519 key in hexadecimal. */
#ifndef DHT_SHARE_CHANNEL_SIGNING_KEY_H
#define DHT_SHARE_CHANNEL_SIGNING_KEY_H

#include <limits.h>
#include <stdint.h>

#include "cli/console.h"

#define SIGNING_KEY_NAME "signing.key"

/* The caller wipes it. */
struct signing_key {
	uint8_t public_key[32], secret[64];
};

/* Generates a random key in memory, without saving it. Returns 0, or the exit status of the
 * error. */
int signing_key_draw(struct signing_key *k, struct console *c);

/* Returns `given`, or else the path of the user's own key; or NULL if he has no home folder. */
const char *signing_key_path(const char *given, char own[static PATH_MAX]);

/* Whether the file of signing_key_load() does not exist, and may be made. */
bool signing_key_is_missing(const char *path);

/* Reads the key, and keeps this process out of core dumps from then on. given: "-" for standard
 * input, or NULL for the user's own, dht/signing.key in his folder of settings. Returns 0, or the
 * exit status of the error. */
int signing_key_load(struct signing_key *k, const char *given, struct console *c);

/* Writes a key from signing_key_draw() to the key file, which does not exist yet. given: the file's
 * path, or NULL for the user's own key file. It refuses a file below the folder `published`, which
 * may be NULL. If another command has created the file meanwhile, *k becomes the key in that file.
 * Returns 0, or the exit status of the error. */
int signing_key_save(
	struct signing_key *k, const char *given, const char *published, struct console *c);

/* Whether a file with this size and hash is a copy of the key file. */
bool signing_key_is_file(
	const struct signing_key *k, uint64_t size, const uint8_t sha256[static 32]);

#endif
