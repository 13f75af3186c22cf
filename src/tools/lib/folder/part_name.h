/* SPDX-License-Identifier: BSD-2-Clause */
/* part_name: the names of files that dht is still writing. Each begins with a SHA-256 in lower-case
 * hex, and ends with ".part". No entry of a list may have such a name. */
#ifndef DHT_FOLDER_PART_NAME_H
#define DHT_FOLDER_PART_NAME_H

#include <stddef.h>
#include <stdint.h>

#define PART_NAME_MAX 96

enum part_kind {
	PART_NONE,
	PART_DOWNLOAD, /* HASH.part, HASH.1.part, …: its bytes are not verified yet */
	PART_LIST,     /* HASH.list.part: a list whose files are still arriving */
	PART_STAGED,   /* HASH.new.part, HASH.new1.part, …: complete, but not renamed yet */
	PART_INDEX,    /* HASH.index.part: a list that dht index is writing */
	PART_FOREIGN,  /* another word in the middle: not from this version of dht */
};

/* Returns the kind of the path's last component. Unless that is PART_NONE, writes the hash in the
 * name to sha256, which may be NULL. */
[[nodiscard]] enum part_kind part_name_parse(const char *path, uint8_t *sha256);

/* Whether it is PART_DOWNLOAD or PART_LIST. Such files are never shared. */
bool part_name_is_unshared(const char *path);

/* Writes the path of a file of this kind, in the same folder as the path `beside`. `number`
 * distinguishes several files with the same hash, and is 0 for the first. Returns false if the path
 * does not fit. */
bool part_name_format(char *out, size_t size, const char *beside, enum part_kind kind,
	const uint8_t sha256[static 32], size_t number);

#endif
