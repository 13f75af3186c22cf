/* SPDX-License-Identifier: BSD-2-Clause */
/* keytext: the text of a file with a cluster's keys (base/clusterkey.h). */
#ifndef DHT_TOOLS_DHTCTL_KEYTEXT_H
#define DHT_TOOLS_DHTCTL_KEYTEXT_H

#include "base/clusterkey.h"

#define KEYTEXT_MAX     160
#define KEYTEXT_DAY_MAX 32

/* Today as "2026-12-31", in UTC. */
void keytext_today(char out[static KEYTEXT_DAY_MAX]);

/* Formats a key file: a comment with the key's id and today's date, then the key. */
void keytext_format(const uint8_t key[static CLUSTERKEY_LEN], char out[static KEYTEXT_MAX]);

/* Finds the first key in a key file's text. That is the key with which a server encrypts. */
bool keytext_first(const char *text, uint8_t key[static CLUSTERKEY_LEN]);

bool keytext_has(const char *text, const uint8_t key[static CLUSTERKEY_LEN]);

#endif
