/* SPDX-License-Identifier: BSD-2-Clause */
/* channel: the name of a series of releases, NAME@KEY. KEY is the Ed25519 public key of their
 * publisher, in hexadecimal. */
#ifndef DHT_TOOLS_CHANNEL_H
#define DHT_TOOLS_CHANNEL_H

#include <stdint.h>

#include "tools/common/fault.h"

#define CHANNEL_NAME_MAX 64 /* with the NUL */
#define CHANNEL_TEXT_MAX (CHANNEL_NAME_MAX + 1 + 64)

struct channel {
	char name[CHANNEL_NAME_MAX]; /* safe as the name of a folder, and of a unit of systemd */
	uint8_t key[32];
	char text[CHANNEL_TEXT_MAX]; /* NAME@KEY, with the key in lower case */
	uint8_t id[32];              /* the SHA-256 of that text */
};

/* These return 0, or EXIT_USAGE with the error in f. */
int channel_make(
	struct channel *c, const char *name, const uint8_t key[static 32], struct fault *f);
int channel_parse(struct channel *c, const char *text, struct fault *f);

/* Whether the text is meant as a channel, and not as a hash such as app@sha256:HASH. */
bool channel_is_meant(const char *text);

#endif
