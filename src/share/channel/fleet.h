/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fleet: asks a channel's holders and followers for their records, and how far they are. What
 * follows from that is decided by verdict.h.
 *
 * A machine that has the release is asked again only to confirm a success. A mere holder that did
 * not answer is not asked again. The calling thread blocks.
 */
#ifndef DHT_SHARE_CHANNEL_FLEET_H
#define DHT_SHARE_CHANNEL_FLEET_H

#include <time.h>

#include "share/channel/message.h"
#include "share/progress/rollout.h"

struct fleet_note;

/* The caller sets the fields before the first gap, and zeros the rest. It must not move. */
struct fleet {
	struct dht *dht;
	const struct channel *channel;
	const struct neighbours *near;
	const struct neighbours *ignored; /* these are no followers; may be NULL */
	struct verdict_question question; /* only with `expected` and `ignores_unreachable` */

	struct channel_state state; /* the caller may add to it */
	struct rollout followers;   /* how far each is with the goal of that */
	size_t holders;             /* machines that have answered with that goal */
	size_t silent;              /* machines that could not be asked */
	bool has_tie; /* a machine of dht 0.5.0 keeps to another record with the newest number */
	/* The caller may set these: it signs the turns of admitted machines, in this trial only. */
	const uint8_t *secret;
	struct record tried;

	time_t since_s, began_s; /* by this clock: the start of the channel, and of this round */
	struct verdict_machine *machines; /* in the order in which they were found */
	struct fleet_note *notes;
	struct fanout_target *asked;
	size_t count;
};

enum fleet_round {
	FLEET_LISTEN,  /* only ask */
	FLEET_PUSH,    /* send the news along */
	FLEET_CONFIRM, /* that, and also to those that were complete */
};

/* Makes a round. Returns 0, or an enum dht_error. */
int fleet_poll(struct fleet *c, enum fleet_round round);

/* Takes the news, and the channel's age, from an answer of this machine's dht share. */
void fleet_receive(struct fleet *c, const struct message *answer);

/* Whether the directory has a newer release for a machine that could not be asked. */
bool fleet_may_miss(const struct fleet *c);

void fleet_fini(struct fleet *c);

#endif
