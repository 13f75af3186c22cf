/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * clusterkey: a cluster's key as text: 64 hexadecimal digits on a line, with comments around it.
 * dhtctl writes it and dhtd reads it.
 *
 * A key is named by its id, which is no secret. Two keys may have the same id.
 */
#ifndef DHT_BASE_CLUSTERKEY_H
#define DHT_BASE_CLUSTERKEY_H

#include <stdint.h>

#define CLUSTERKEY_LEN 32

/* The first byte of BLAKE2b(key). */
uint8_t clusterkey_id(const uint8_t key[static CLUSTERKEY_LEN]);

/* Parses one line of a key file; '#' starts a comment. On success, returns NULL and sets *found to
 * whether the line has a key. Otherwise returns a text that says what is wrong with the line. */
[[nodiscard]] const char *clusterkey_line(
	const char *line, uint8_t key[static CLUSTERKEY_LEN], bool *found);

#endif
