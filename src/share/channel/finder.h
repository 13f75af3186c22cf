/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * finder: gets a channel's newer records from other machines.
 *
 * It watches the key of the next release, so all followers hear of that at once. Every
 * FINDER_LOOK_MS it also looks up the keys of all newer ones (record.h). It asks a few of the
 * machines that are named there, and if they have nothing newer, the rest. It also compares its
 * record with two holders of the same number, because two publishers can choose that: soon after
 * each release, and then less and less often, down to once in FINDER_TIE_MS.
 *
 * Anybody can announce these keys. A machine that was asked in vain cannot wake the finder again
 * before the next lookup, and each vain round doubles the pause before the next one.
 */
#ifndef DHT_SHARE_CHANNEL_FINDER_H
#define DHT_SHARE_CHANNEL_FINDER_H

#include "share/channel/channel_state.h"
#include "share/peers/neighbours.h"

#define FINDER_LOOK_MS 60000
#define FINDER_TIE_MS  900000
#define FINDER_NAMED   1024 /* machines between two lookups; further ones wait for the next */

/* The caller sets the first four fields, and zeros the rest. It must not move. */
struct finder {
	struct dht *dht; /* the caller runs dht_process(), and closes it before the finder goes */
	const struct channel *channel;
	const struct neighbours *near; /* with no network: the default ones */
	struct channel_state *state;   /* the caller may add to it too */

	uint32_t sequence; /* what the rest is about */
	struct dht_request *watch;
	size_t pending;                    /* lookups */
	int error;                         /* the enum dht_error of the last lookup */
	char silence[ADDR_TEXT_MAX + 200]; /* a machine that could not be asked, and why; or "" */
	/* The same for one that is named as having a newer release. It lasts until a lookup has
	 * ended without such a machine. */
	char withheld[ADDR_TEXT_MAX + 200];
	bool was_withheld; /* since the last lookup */
	struct addr named[FINDER_NAMED];
	bool is_newer[FINDER_NAMED];
	size_t count, asked; /* the first `asked` of them were asked in vain */
	uint64_t look_ms, tie_ms, ask_ms, retry_ms, pause_ms, tie_pause_ms;
	uint64_t looked_ms; /* when the lookup began; 0: an answer has come */
	uint64_t trip_ms;   /* how long that took */
};

/* Does what is due. It blocks while it asks machines. Returns the time of the next call. */
uint64_t finder_step(struct finder *f);

/* Makes the next step look up and ask all again. */
void finder_look_again(struct finder *f);

/* Whether it has looked for releases after the newest, and has nobody left to ask. */
bool finder_is_done(const struct finder *f);

#endif
