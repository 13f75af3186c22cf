/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * plan: decides what a publisher's records say. Pure: they are not signed yet.
 *
 * If the list has not changed, the number does not either. So a command can be repeated for its
 * verdict, or to take over its batches.
 *
 * A revert of the staged release N leads to the list that its record names as the former one.
 * It is the ordinary record N + 1. In batches it is staged as N + 1, and the ordinary record N + 2
 * closes it. Only with these numbers do machines that have that list stay as they are
 * (channel_state.h). None of these records names the failed list, so no later rollback leads to it.
 *
 * A rollback from an ordinary release is staged and promoted like a release, under one number. Its
 * staged record says that it is a rollback (record_is_rollback()), so neither a follower nor a
 * later publisher returns to the release that it leaves.
 *
 * There is no lock, so another job may come at any moment, and a printed command may be run days
 * later. plan_jobs.c decides what such a job may do.
 */
#ifndef DHT_SHARE_PUBLISH_PLAN_H
#define DHT_SHARE_PUBLISH_PLAN_H

#include "share/channel/history.h"
#include "share/channel/verdict.h"

#define PLAN_NUMBERS 3 /* a rollout in batches takes up to so many */

struct plan_request {
	uint8_t list[32];
	bool is_rollback, in_batches;
	struct ip id;     /* of this run, from plan_make_id() */
	bool keeps_hold;  /* a time-out before any turn reverts nothing */
	uint32_t aborted; /* the number of the release that --abort names; or 0 */
};

enum plan_step {
	PLAN_NOTHING, /* the newest ordinary record has the list */
	PLAN_RELEASE, /* an ordinary record */
	PLAN_STAGE,
	PLAN_STAGE_REVERT,
};

struct plan {
	enum plan_step step;
	bool is_new;                  /* the record has a new number */
	struct record record;         /* to be signed first */
	struct channel_state release; /* the ordinary record of that number, with the one before */
	struct record former;         /* a revert leads to its list; its number is 0 if not known */
	struct plan_request request;
};

/* The id's prefix tells later publishers that this one says in its records what is a rollback. */
struct ip plan_make_id(uint64_t random);

/* Whether the fleet's goal can be reverted to this list. It cannot if that is all zeros, or if it
 * has never worked and no follower runs it: its files may be refused or lost. */
bool plan_can_revert(const struct fleet_view *v, const uint8_t former[static 32]);

/* Returns the list to which --rollback leads without --to; zeros if there is none. It skips a
 * release that has never worked. Returns NULL if the staged release may be either a rollback or the
 * bad release again. h is NULL if the history could not be read. */
const uint8_t *plan_rollback_list(const struct fleet_view *v, const struct history *h);

struct plan plan_release(const struct fleet_view *v, const struct plan_request *r, uint64_t now_s);

enum plan_refusal {
	PLAN_ALLOWED,
	PLAN_UNKNOWN,   /* no record has the name */
	PLAN_REPLACED,  /* by the newest record of the history */
	PLAN_FINISHED,  /* so it cannot be aborted; */
	PLAN_NO_FORMER, /* nor can a release without a former one (plan_can_revert()) */
	PLAN_ENDS_ROLLBACK,
	PLAN_HOLDS_REVERT,
};

/* The value of --continue or --abort. */
struct plan_name {
	uint32_t sequence;
	const char *label; /* or NULL, for the number */
	bool aborts;
};

/* Sets the list of the request and what kind it is, so that it acts on the named release.
 * Repeated, an abort continues its own revert. The history must have the state's records. */
enum plan_refusal plan_find_named(const struct fleet_view *v, const struct history *h,
	const struct plan_name *name, struct plan_request *out);

/* Whether a job with --stop-after may carry this plan out. If the step is PLAN_STAGE_REVERT, it
 * takes the canaries back, and holds nothing. */
enum plan_refusal plan_check_hold(
	const struct fleet_view *v, const struct plan *plan, uint32_t stop_after);

/* Returns the staged record of this release. It is later than any that the fleet has shown, so the
 * machines take no more turns from another publisher. */
struct record plan_stage(const struct channel_state *s, const struct record *release,
	const struct record *former, const struct ip *id, uint64_t now_s);

/* Returns the ordinary record that leads back from the fleet's goal. */
struct record plan_revert(
	const struct channel_state *s, const struct record *former, uint64_t now_s);

#endif
