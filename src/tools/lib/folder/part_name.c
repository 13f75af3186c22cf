/* SPDX-License-Identifier: BSD-2-Clause */
#include "folder/part_name.h"

#include <stdio.h>
#include <string.h>

#include "base/hex.h"

#define HEX_LEN 64
#define SUFFIX  ".part"

/* What stands between the hash and the number. */
static const char *const words[] = {[PART_DOWNLOAD] = ".",
	[PART_LIST] = ".list",
	[PART_STAGED] = ".new",
	[PART_INDEX] = ".index"};

static size_t folder_len(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? (size_t)(slash - path) + 1 : 0;
}

enum part_kind part_name_parse(const char *path, uint8_t *sha256)
{
	const char *name = path + folder_len(path);

	if (strspn(name, "0123456789abcdef") != HEX_LEN || name[HEX_LEN] != '.')
		return PART_NONE;
	const char *middle = name + HEX_LEN, *end = strrchr(middle, '.');
	if (strcmp(end, SUFFIX) != 0)
		return PART_NONE;
	if (sha256)
		(void)hex_decode(name, HEX_LEN, sha256, HEX_LEN / 2);
	for (enum part_kind kind = PART_DOWNLOAD; kind < PART_FOREIGN && middle < end; kind++) {
		size_t len = strlen(words[kind]);
		if (strncmp(middle, words[kind], len) == 0 &&
			middle + len + strspn(middle + len, "0123456789") == end)
			return kind;
	}
	return middle < end ? PART_FOREIGN : PART_DOWNLOAD;
}

bool part_name_is_unshared(const char *path)
{
	enum part_kind kind = part_name_parse(path, NULL);

	return kind == PART_DOWNLOAD || kind == PART_LIST;
}

bool part_name_format(char *out, size_t size, const char *beside, enum part_kind kind,
	const uint8_t sha256[static 32], size_t number)
{
	const char *word = kind == PART_DOWNLOAD && number == 0 ? "" : words[kind];
	char hex[HEX_LEN + 1];

	hex_encode(sha256, HEX_LEN / 2, hex);
	/* With a precision of 0, the number 0 has no digits. */
	return (size_t)snprintf(out, size, "%.*s%s%s%.0zu" SUFFIX, (int)folder_len(beside), beside,
		       hex, word, number) < size;
}
