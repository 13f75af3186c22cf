/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * known: the channels that this machine's dht share knows, by which a user may shorten the name of
 * a channel or the hash of a list.
 *
 * A program sends KNOWN_REQUEST to dht share's Unix socket. The response has a line for each
 * channel: an enum known_use as one digit, a space, and NAME@KEY. Without a response, as from dht
 * 0.6.0, no channel is known.
 *
 * Any local user can add a channel there. So a short name must never choose a follower's key.
 */
#ifndef DHT_SHARE_CHANNEL_KNOWN_H
#define DHT_SHARE_CHANNEL_KNOWN_H

#include "share/channel/record.h"
#include "share/peers/neighbours.h"
#include "tools/common/console.h"

#define KNOWN_REQUEST  "channels"
#define KNOWN_MAX      256
#define KNOWN_TEXT_MAX (KNOWN_MAX * (CHANNEL_TEXT_MAX + 2) + 1)

/* Flags. */
enum known_use {
	/* Root, or the user who asks, has published or followed it here, and has not removed it. */
	KNOWN_OWN = 1,
	KNOWN_FOLLOWED = 2, /* the machine is set to follow it */
};

struct known {
	struct known_channel {
		struct channel channel;
		unsigned use;
	} items[KNOWN_MAX];
	size_t count;
};

/* Asks the dht share for this folder, or else the machine's own. If there is neither, as when dht
 * share listens only on loopback addresses, it reads the user's saved channels. */
void known_load(struct known *k, const char *folder);

bool known_has_name(const struct known *k, const char *name);
bool known_is_followed(const struct known *k, const struct channel *c);

/* Prints a note for each channel. */
void known_tell(const struct known *k, const struct console *c);

/* Finds the only channel with this short name, or of several the only one with the preferred use.
 * Otherwise it lists the channels. Returns 0, or the exit status of the console's error. */
int known_find(const struct known *k, const char *name, enum known_use preferred,
	struct channel *out, struct console *c);

/* Whether the text has the form in which tables print the hash of a list. */
bool known_is_short_list(const char *text);

/* Finds the list with these digits in the signed histories of channels. Another list with the same
 * digits can be computed, so only some signers count: the key of `publishing`; or if that is NULL,
 * those of the user's own channels. Returns 0, or the exit status of the session's error. */
struct session;
int known_find_list(struct session *s, const struct neighbours *near,
	const struct channel *publishing, const char *digits, struct dht_hash *out);

#endif
