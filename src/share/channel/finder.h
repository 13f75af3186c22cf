/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * finder: gets a channel's newer records from other machines.
 *
 * It watches the directory's key for the next release number, so all followers hear of a new
 * release at once. Every FINDER_LOOK_MS it also looks up the keys of all higher numbers (record.h).
 * It asks a few of the machines that the directory returns, and the others only if those have
 * nothing newer.
 *
 * Two publishers may choose the same number for different releases. So the finder also compares its
 * record with two other machines that hold the same number. It does so soon after each release, and
 * then less and less often, down to once in FINDER_TIE_MS.
 *
 * A machine whose announcement is overdue gets no records, and is ignored if it is newer than that
 * announcement, because the address may have gone to another cluster.
 *
 * Anybody can announce these keys. So a machine that had nothing newer is not asked again before
 * the next lookup. Each round of requests that finds nothing doubles the pause before the next
 * round.
 */
#ifndef DHT_SHARE_CHANNEL_FINDER_H
#define DHT_SHARE_CHANNEL_FINDER_H

#include "share/channel/channel_state.h"
#include "share/peers/neighbours.h"

#define FINDER_LOOK_MS 60000
#define FINDER_TIE_MS  900000
/* The most machines to ask between two lookups. Further machines wait for the next lookup. */
#define FINDER_NAMED 1024

/* The caller sets the first four fields, and zeros the rest. It must not move. */
struct finder {
	struct dht *dht; /* the caller runs dht_process(), and closes it before freeing this */
	const struct channel *channel;
	const struct neighbours *near; /* with no network: the default ones */
	struct channel_state *state;   /* the caller may add to it too */

	uint32_t sequence; /* the release number to which the fields below refer */
	struct dht_request *watch;
	size_t pending;                    /* lookups that are running */
	int error;                         /* the enum dht_error of the last lookup */
	char silence[ADDR_TEXT_MAX + 200]; /* a machine that could not be asked, and why; or "" */
	/* Like `silence`, for a machine that the directory lists as having a newer release. It is
	 * cleared when a lookup has ended without such a machine. */
	char withheld[ADDR_TEXT_MAX + 200];
	bool was_withheld; /* `withheld` has been set since the last lookup */
	struct finder_machine {
		struct addr at;
		bool is_newer;
		uint32_t ttl_s;
	} named[FINDER_NAMED];
	uint32_t longest_ttl_s;
	size_t count, asked; /* entries in `named`; the first `asked` had nothing newer */
	uint64_t look_ms, tie_ms, ask_ms, retry_ms, pause_ms, tie_pause_ms;
	uint64_t looked_ms; /* when the lookup began; 0: an answer has come */
	uint64_t trip_ms;   /* how long the last lookup took until its first answer */
};

/* Does what is due. It blocks while it asks machines. Returns the time of the next call. */
uint64_t finder_step(struct finder *f);

/* Makes the next finder_step() do a new lookup, and ask all machines again. */
void finder_look_again(struct finder *f);

/* Whether it has looked for releases after the newest, and has nobody left to ask. */
bool finder_is_done(const struct finder *f);

#endif
