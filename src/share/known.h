/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * known: the channels that this machine's dht share knows, by which a user may shorten the name of
 * a channel or the hash of a list.
 *
 * Any local user can add a channel there. So a short name must never choose a follower's key.
 */
#ifndef DHT_SHARE_KNOWN_H
#define DHT_SHARE_KNOWN_H

#include "share/peers/neighbours.h"
#include "share/serve/channels.h"
#include "cli/console.h"

struct known {
	struct known_channel {
		struct channel channel;
		unsigned use; /* enum channel_use */
	} items[CHANNELS_MAX];
	size_t count;
	bool is_answered; /* by a dht share, or by what it has saved */
};

/* Asks the dht share for this folder, or else the machine's own. If there is neither, as when dht
 * share listens only on loopback addresses, it reads the user's saved channels. A dht share of
 * 0.6.0 names no channel. */
void known_load(struct known *k, const char *folder);

/* Counts the channels that have this NAME or NAME@KEY, and these flags. */
size_t known_count(const struct known *k, const char *name, unsigned use, struct channel *last);

/* Prints a note for each channel. */
void known_tell(const struct known *k, const struct console *c);

/* Parses NAME@KEY. For a short name it takes the only such channel, or of several the only one with
 * the preferred use, and otherwise lists the channels. folder: as above. Returns 0, or the exit
 * status of the console's error. */
int known_parse(struct channel *out, const char *name, const char *folder,
	enum channel_use preferred, struct console *c);

/* Whether the text has the form in which tables print the hash of a list. */
bool known_is_short_list(const char *text);

/* Finds the list with these digits in the signed histories of channels. Another list with the same
 * digits can be computed, so only some signers count: the key of `publishing`; or if that is NULL,
 * those of the user's own channels. Returns 0, or the exit status of the session's error. */
struct session;
int known_find_list(struct session *s, const struct neighbours *near,
	const struct channel *publishing, const char *digits, struct dht_hash *out);

#endif
