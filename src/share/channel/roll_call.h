/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * roll_call: asks a channel's holders and followers for their records, and how far they are. What
 * follows from that is decided by verdict.h.
 *
 * A machine that has the release is asked again only to confirm a success. A mere holder that did
 * not answer is not asked again. The calling thread blocks.
 */
#ifndef DHT_SHARE_CHANNEL_ROLL_CALL_H
#define DHT_SHARE_CHANNEL_ROLL_CALL_H

#include <time.h>

#include "share/channel/message.h"
#include "share/progress/rollout.h"

struct roll_call_note;

/* The caller sets the fields before the first gap, and zeros the rest. It must not move. */
struct roll_call {
	struct dht *dht;
	const struct channel *channel;
	const struct neighbours *near;
	const struct neighbours *ignored; /* these are no followers; may be NULL */
	struct verdict_question question; /* only with `expected` and `ignores_unreachable` */

	struct news news;         /* the caller may add to it */
	struct rollout followers; /* how far each is with the goal of that */
	size_t holders;           /* machines that have answered with that goal */
	size_t silent;            /* machines that could not be asked */
	bool has_tie; /* a machine of dht 0.5.0 keeps to another record with the newest number */
	/* The caller may set these: it signs the turns of admitted machines, in this trial only. */
	const uint8_t *secret;
	struct record tried;

	time_t since_s, began_s; /* by this clock: the start of the channel, and of this round */
	struct verdict_machine *machines; /* in the order in which they were found */
	struct roll_call_note *notes;
	size_t count;
};

enum roll_call_round {
	ROLL_CALL_LISTEN,  /* only ask */
	ROLL_CALL_PUSH,    /* send the news along */
	ROLL_CALL_CONFIRM, /* that, and also to those that were complete */
};

/* Makes a round. Returns 0, or an enum dht_error. */
int roll_call_take(struct roll_call *c, enum roll_call_round round);

/* Takes the news, and the channel's age, from an answer of this machine's dht share. */
void roll_call_hear(struct roll_call *c, const struct message *answer);

/* Whether the directory has a newer release for a machine that could not be asked. */
bool roll_call_may_miss(const struct roll_call *c);

void roll_call_fini(struct roll_call *c);

#endif
