/* SPDX-License-Identifier: BSD-2-Clause */
#include "cli/channel.h"

#include <sodium.h>
#include <string.h>

#include "base/exitcode.h"
#include "base/hex.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define SPACES       " \t\r\n" /* a variable that was read from a file may have them at its ends */

int channel_missing(const char *code, struct fault *f)
{
	return fault_set(f, EXIT_USAGE, code, CHANNEL_EMPTY_HINT, "no channel is given");
}

bool channel_is_name(const char *text)
{
	size_t len = strlen(text);

	return len < CHANNEL_NAME_MAX && strspn(text, ALPHANUMERIC) > 0 &&
	       strspn(text, ALPHANUMERIC "._-") == len;
}

bool channel_has_name(const struct channel *c, const char *text)
{
	return strcmp(c->name, text) == 0 || strcmp(c->text, text) == 0;
}

int channel_make(struct channel *c, const char *name, const uint8_t key[static 32], struct fault *f)
{
	size_t len = strlen(name);

	if (!channel_is_name(name))
		return fault_set(f, EXIT_USAGE, "badChannel",
			"use up to 63 letters, digits and . _ -, with a letter or digit first",
			"'%.200s' cannot be the name of a channel", name);
	*c = (struct channel){};
	memcpy(c->name, name, len);
	memcpy(c->key, key, sizeof(c->key));
	memcpy(c->text, name, len);
	c->text[len] = '@';
	hex_encode(key, sizeof(c->key), c->text + len + 1);
	crypto_hash_sha256(c->id, (const uint8_t *)c->text, strlen(c->text));
	return 0;
}

int channel_parse(struct channel *c, const char *text, struct fault *f)
{
	const char *at = strchr(text += strspn(text, SPACES), '@');
	char name[CHANNEL_NAME_MAX + 1];
	uint8_t key[32];

	/* The shell drops an empty variable, so that the next option takes its place. */
	if (!*text || strncmp(text, "--", 2) == 0)
		return channel_missing("badChannel", f);
	if (channel_is_name(text) || (at && !at[1]))
		return fault_set(f, EXIT_USAGE, "badChannel", CHANNEL_HINT,
			"'%.200s' is not a channel, because it lacks the publisher's key", text);
	if (!at)
		return fault_set(f, EXIT_USAGE, "badChannel", CHANNEL_HINT,
			"'%.200s' is not a channel", text);
	/* Only one in 16 of all values is a valid key, so this finds most typing errors. */
	size_t len = strcspn(at + 1, SPACES);
	if (at[1 + len + strspn(at + 1 + len, SPACES)] ||
		hex_decode(at + 1, len, key, sizeof(key)) != (int)sizeof(key) ||
		!crypto_core_ed25519_is_valid_point(key))
		return fault_set(f, EXIT_USAGE, "badChannel", CHANNEL_HINT,
			"the key in '%.200s' is mistyped or cut short", text);
	snprintf(name, sizeof(name), "%.*s", (int)(at - text), text);
	return channel_make(c, name, key, f);
}

bool channel_is_meant(const char *text)
{
	return strchr(text, '@') && !strchr(text, ':');
}
