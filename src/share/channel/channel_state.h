/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * channel_state: the signed records that a machine needs to know of a channel, and which release
 * follows from them. Pure.
 *
 * There are two kinds of record (record.h). An ordinary record lets every machine switch to its
 * release. A staged record is for a rollout in batches, and lets only one named machine switch.
 *
 * Release N is staged as long as the newest ordinary record has a number below N. The ordinary
 * record N promotes the release: all machines may then switch. The ordinary record N + 1 instead
 * reverts it; or, if N was itself a revert in batches, completes that revert. After the record N +
 * 1, machines still pass the staged record on. From it, a machine that never left the right list
 * can tell that it has nothing to do. Nor has such a machine after a change of signers (grant.h).
 *
 * No record with a grant stays beside an ordinary record of a later term.
 */
#ifndef DHT_SHARE_CHANNEL_CHANNEL_STATE_H
#define DHT_SHARE_CHANNEL_CHANNEL_STATE_H

#include "share/channel/record.h"

/* Zeros: nothing is known. Each of the three may be missing. */
struct channel_state {
	struct record record; /* the newest ordinary record */
	/* The earlier ordinary record whose list is record.previous. It is missing if `record` is a
	 * rollback. */
	struct record before;
	/* The record of a rollout in batches that runs, or that `record` has just ended. */
	struct record staged;
};

/* Copies the records of `other` that are newer into `own`, and returns whether there were any. A
 * rollout has one staged record for each machine's turn; of these, the record that names `self`
 * wins. self may be NULL. */
bool channel_state_merge(
	struct channel_state *own, const struct channel_state *other, const struct addr *self);

bool channel_state_equal(const struct channel_state *a, const struct channel_state *b);

static inline bool channel_state_is_staged(const struct channel_state *n)
{
	return n->staged.sequence > n->record.sequence;
}

/* The release that the fleet is heading for: the staged one, or else the newest. */
static inline const struct record *channel_state_goal(const struct channel_state *n)
{
	return channel_state_is_staged(n) ? &n->staged : &n->record;
}

/* Whether the newest ordinary release is being rolled back, so that the fleet must not return to it
 * even if the staged release fails. That is so if the staged release is a rollback from it, or has
 * replaced such a rollback. */
static inline bool channel_state_leaves_record(const struct channel_state *n)
{
	return channel_state_is_staged(n) && !record_has_list(&n->record, n->staged.previous);
}

/* Whether the staged record lets the machine at this address switch. */
bool channel_state_has_turn(const struct channel_state *n, const struct addr *machine);

/* What a follower's link leads to. */
struct channel_current {
	uint32_t sequence; /* 0: nothing */
	bool has_own_list; /* its list is that of state.record */
};

/* Returns the release that the follower is to have as its current one, or NULL if it is to leave
 * its link as it is. */
const struct record *channel_state_to_run(
	const struct channel_state *n, const struct addr *self, struct channel_current current);

#endif
