/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * roll_call: asks a channel's holders and followers for their records, and how far they are.
 *
 * A machine that was a follower in one round stays one for the later rounds, even if its
 * announcement ends. One that has the newest release is not asked again, and neither is a mere
 * holder that did not answer. The calling thread blocks.
 */
#ifndef DHT_SHARE_FOLLOW_ROLL_CALL_H
#define DHT_SHARE_FOLLOW_ROLL_CALL_H

#include "share/follow/message.h"
#include "share/progress/rollout.h"

struct roll_call_machine;

/* The caller sets the first four fields, and zeros the rest. */
struct roll_call {
	struct dht *dht;
	const struct channel *channel;
	const struct neighbours *near;
	const struct neighbours *ignored; /* these are no followers; may be NULL */

	struct record newest;     /* the caller may replace it by a newer one */
	struct rollout followers; /* how far each is with the newest release */
	size_t holders;           /* machines that have answered with the newest record */
	size_t silent;            /* machines that could not be asked */
	struct roll_call_machine *machines;
	size_t count;
};

/* Makes a round. pushes: send the newest record along. Returns 0, or an enum dht_error. */
int roll_call_take(struct roll_call *c, bool pushes);

/* Whether the directory has a newer release for a machine that could not be asked. */
bool roll_call_may_miss(const struct roll_call *c);

void roll_call_fini(struct roll_call *c);

#endif
