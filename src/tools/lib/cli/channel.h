/* SPDX-License-Identifier: BSD-2-Clause */
/* channel: the name of a series of releases, NAME@KEY. KEY is the Ed25519 public key of their
 * publisher, in hexadecimal. */
#ifndef DHT_CLI_CHANNEL_H
#define DHT_CLI_CHANNEL_H

#include <stdint.h>

#include "cli/fault.h"

#define CHANNEL_NAME_MAX   64 /* with the NUL */
#define CHANNEL_TEXT_MAX   (CHANNEL_NAME_MAX + 1 + 64)
#define CHANNEL_HINT       "give NAME@KEY, as 'dht publish' has printed it"
#define CHANNEL_EMPTY_HINT "if you wrote a variable such as $channel, it is empty in this shell"

struct channel {
	char name[CHANNEL_NAME_MAX]; /* safe as the name of a folder, and of a unit of systemd */
	uint8_t key[32];
	char text[CHANNEL_TEXT_MAX]; /* NAME@KEY, with the key in lower case */
	uint8_t id[32];              /* the SHA-256 of that text */
};

/* These return 0, or EXIT_USAGE with the error in f. */
int channel_make(
	struct channel *c, const char *name, const uint8_t key[static 32], struct fault *f);
[[nodiscard]] int channel_parse(struct channel *c, const char *text, struct fault *f);

/* Records that the command line has no channel, and returns EXIT_USAGE. `code` names the error for
 * programs, in one word. It must be a static string. */
int channel_missing(const char *code, struct fault *f);

/* Whether the text is a valid NAME, without a key. */
bool channel_is_name(const char *text);

/* Whether the text is the channel's NAME, or its NAME@KEY. */
bool channel_has_name(const struct channel *c, const char *text);

/* Whether the user seems to mean a channel: the text has an '@' and no ':'. That tells it from a
 * hash such as app@sha256:HASH. The channel need not be valid. */
bool channel_is_meant(const char *text);

#endif
