/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hashline: finds the hash in a line of a checksum list.
 *
 *     HASH  file          sha256sum, dht hash, with or without * or \ before it
 *     SHA256 (file) = …   BSD's, sha256sum --tag, openssl
 *     SHA256  HASH  file  PowerShell's Get-FileHash
 *     "HASH","file"       what a spreadsheet makes of any of them
 */
#ifndef DHT_LIST_HASHLINE_H
#define DHT_LIST_HASHLINE_H

#include "client/dht.h"

/* Parses the hashes in line into out, n at most; a magnet link may have several. Returns their
 * number, 0 for an empty line or a comment, or DHT_ERR_ARGUMENT if the line has no hash. It cuts
 * line down to the text that was parsed as the hash, for use in an error message. */
[[nodiscard]] int hashline_read(char *line, struct dht_hash *out, size_t n);

/* Like hashline_read() for one hash, and also copies the file's name to name, or "" if the line has
 * none. name must be as large as line. Also returns DHT_ERR_ARGUMENT if the line says that the hash
 * function is BLAKE or SHA-3. */
[[nodiscard]] int hashline_read_named(char *line, struct dht_hash *out, char *name);

/* Undoes what sha256sum does to line ends and backslashes in a name. */
void hashline_unescape(char *name);

#endif
