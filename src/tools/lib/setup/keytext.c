/* SPDX-License-Identifier: BSD-2-Clause */
#include "setup/keytext.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/hex.h"

#define LINE_LEN_MAX 256 /* longer lines are cut, as only a comment can be that long */

void keytext_today(char out[static KEYTEXT_DAY_MAX])
{
	time_t now = time(NULL);
	struct tm t;

	if (!gmtime_r(&now, &t) || strftime(out, KEYTEXT_DAY_MAX, "%Y-%m-%d", &t) == 0)
		out[0] = '\0';
}

void keytext_format(
	const uint8_t key[static CLUSTERKEY_LEN], const char *kind, char out[static KEYTEXT_MAX])
{
	char hex[2 * CLUSTERKEY_LEN + 1], day[KEYTEXT_DAY_MAX];

	hex_encode(key, CLUSTERKEY_LEN, hex);
	keytext_today(day);
	snprintf(out, KEYTEXT_MAX, "# dht %s key %02x, made %s\n%s\n", kind, clusterkey_id(key),
		day, hex);
	explicit_bzero(hex, sizeof(hex));
}

/* Reads the next key, and moves *text behind its line. */
static bool next_key(const char **text, uint8_t key[static CLUSTERKEY_LEN])
{
	char line[LINE_LEN_MAX];
	bool found = false;

	while (!found && **text) {
		size_t len = strcspn(*text, "\n");
		snprintf(line, sizeof(line), "%.*s", (int)len, *text);
		*text += len + ((*text)[len] == '\n');
		if (clusterkey_line(line, key, &found))
			found = false;
	}
	explicit_bzero(line, sizeof(line));
	return found;
}

bool keytext_first(const char *text, uint8_t key[static CLUSTERKEY_LEN])
{
	return next_key(&text, key);
}

size_t keytext_all(const char *text, uint8_t (*keys)[CLUSTERKEY_LEN], size_t max)
{
	size_t count = 0;

	while (count < max && next_key(&text, keys[count]))
		count++;
	return count;
}

bool keytext_has(const char *text, const uint8_t key[static CLUSTERKEY_LEN])
{
	uint8_t other[CLUSTERKEY_LEN];
	bool found = false;

	while (!found && next_key(&text, other))
		found = memcmp(other, key, CLUSTERKEY_LEN) == 0;
	explicit_bzero(other, sizeof(other));
	return found;
}

void keytext_free(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}
