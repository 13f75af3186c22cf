/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * way_out: chooses the commands that dht prints for a release that is not done everywhere. Pure.
 *
 * dht prints two commands: one continues the release, and the other goes back to the former
 * release. So if either release works, one of the commands leads to a working fleet (promise 19).
 * No command leads back to a release that has worked on no follower (plan_can_revert()), or to an
 * unfinished one that a follower has refused.
 *
 * --continue and --abort act only on the release that they name, and do nothing if it has been
 * replaced, so they are safe to run late. --rollback has no such protection.
 */
#ifndef DHT_SHARE_PUBLISH_WAY_OUT_H
#define DHT_SHARE_PUBLISH_WAY_OUT_H

#include "share/publish/lead.h"

enum way_kind {
	WAY_NONE,
	WAY_CONTINUE,        /* --continue N, for a new release */
	WAY_FINISH_ROLLBACK, /* --continue N, for a rollback or a revert */
	WAY_FINISH_ABORT,    /* --abort N once more */
	WAY_ABORT,           /* --abort N */
	WAY_UNDO,            /* --rollback --to N, to the release before the last finished one */
	WAY_CANCEL,          /* --rollback --to N, to undo a rollback or a revert */
	WAY_CORRECT,         /* no command: the user has to publish other files */
};

struct way {
	enum way_kind kind;
	uint32_t sequence; /* N. For WAY_UNDO and WAY_CANCEL it is 0 if it is not known. */
};

struct way_out {
	struct way on, back;
};

/* For a staged release whose publisher is no longer running. Only WAY_CANCEL may need the
 * history. */
struct way_out way_out_of_fleet(const struct fleet_view *v, const struct history *h);

/* For a publisher that ends now, or is interrupted. Its last record need not be signed yet. */
struct way_out way_out_of_lead(
	const struct lead *l, const struct fleet_view *v, const struct history *h);

/* Returns the number of the release before the publisher's own; 0: it is not known. */
uint32_t way_out_previous(const struct lead *l, const struct fleet_view *v);

#endif
