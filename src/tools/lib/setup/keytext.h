/* SPDX-License-Identifier: BSD-2-Clause */
/* keytext: the text of a file with cluster keys or share keys (base/clusterkey.h). */
#ifndef DHT_SETUP_KEYTEXT_H
#define DHT_SETUP_KEYTEXT_H

#include <stddef.h>

#include "base/clusterkey.h"

#define KEYTEXT_MAX     160
#define KEYTEXT_DAY_MAX 32

/* Today as "2026-12-31", in UTC. */
void keytext_today(char out[static KEYTEXT_DAY_MAX]);

/* Formats a key file: a comment with the key's id and today's date, then the key. kind:
 * "cluster" or "share". */
void keytext_format(
	const uint8_t key[static CLUSTERKEY_LEN], const char *kind, char out[static KEYTEXT_MAX]);

/* Finds the first key in a key file's text. That is the key with which a server encrypts. */
bool keytext_first(const char *text, uint8_t key[static CLUSTERKEY_LEN]);

/* Reads the first `max` keys, and returns how many it has read. */
size_t keytext_all(const char *text, uint8_t (*keys)[CLUSTERKEY_LEN], size_t max);

bool keytext_has(const char *text, const uint8_t key[static CLUSTERKEY_LEN]);

/* Wipes and frees a text that may have a key, or is NULL. */
void keytext_free(char *text);

#endif
