/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * channel_state: the signed records that a machine needs to know of a channel, and which release
 * follows from them. Pure.
 *
 * A release is staged while no ordinary record has reached its number. The ordinary record of that
 * number promotes it, which lets everybody switch. The ordinary record of the next number reverts
 * it, or closes a staged revert. The staged record is then still passed on, so that machines that
 * have the right list already can tell that they have nothing to do.
 */
#ifndef DHT_SHARE_CHANNEL_CHANNEL_STATE_H
#define DHT_SHARE_CHANNEL_CHANNEL_STATE_H

#include "share/channel/record.h"

/* Zeros: nothing is known. Each of the three may be missing. */
struct channel_state {
	struct record record; /* the newest ordinary one */
	struct record before; /* that of record.previous, unless `record` is a rollback */
	struct record staged; /* an open one, or one that `record` has just ended */
};

/* Takes what is newer in `other`, and returns whether there was any. Of the staged records of one
 * rollout, the one that names `self` wins. self may be NULL. */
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

/* Whether the fleet is not to return to the ordinary release, whatever becomes of the staged one:
 * that is a rollback from it, or has replaced such a rollback. */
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
