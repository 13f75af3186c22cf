/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fleet: asks a channel's holders and followers for their records, and how far they are. What
 * follows from that is decided by verdict.h. The calling thread blocks.
 *
 * A round lasts as long as its slowest request, and a CI runner stays announced as a holder for
 * long after it has gone. So a caller in a hurry gives a holder that is no follower only
 * FLEET_HOLDER_MS for its first answer, provided that all followers have answered, and that the
 * directory shows that the holder has nothing to add. Such a holder is neither heard nor silent.
 */
#ifndef DHT_SHARE_CHANNEL_FLEET_H
#define DHT_SHARE_CHANNEL_FLEET_H

#include <time.h>

#include "share/channel/message.h"
#include "share/progress/rollout.h"

#define FLEET_HOLDER_MS 180 /* with the last poll, that is 0.2 s */

struct fleet_note;

/* The caller sets the fields before the first gap, and zeros the rest. It must not move. */
struct fleet {
	struct dht *dht;
	const struct channel *channel;
	const struct neighbours *near;
	const struct neighbours *ignored; /* these are no followers; may be NULL */
	/* Returns a message for this machine, which is freed, in place of the usual one; or NULL.
	 * The function may be NULL. */
	char *(*message_for)(void *arg, const struct verdict_machine *m);
	void *arg;
	bool is_in_hurry; /* see above */

	/* The caller may add to its state, and sets `expected` and `ignores_unreachable`. */
	struct fleet_view view;
	struct rollout followers; /* how far each is with the goal */
	uint64_t lookup_ms;       /* how long the dht servers have taken; 0 if they have failed */
	size_t holders;           /* machines that have answered with the goal */
	size_t silent;            /* machines that could not be asked, */
	size_t silent_followers;  /* and those of them that are announced as followers */

	time_t since_s, began_s; /* by this clock: the start of the channel, and of this round */
	struct fleet_note *notes;
};

enum fleet_round {
	FLEET_LISTEN, /* only ask */
	FLEET_PUSH,   /* send the records along */
};

/* Makes a round. Returns 0, or an enum dht_error. */
int fleet_poll(struct fleet *f, enum fleet_round round);

/* Takes the records, and the channel's age, from an answer of this machine's dht share. */
void fleet_receive(struct fleet *f, const struct message *answer);

/* Whether the directory has a newer release for a machine that could not be asked. */
bool fleet_may_miss(const struct fleet *f);

void fleet_fini(struct fleet *f);

#endif
