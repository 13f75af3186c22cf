/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * plan: decides what a publisher's records say. Pure: they are not signed yet.
 *
 * If the list has not changed, the number does not either. So the user can repeat a command to wait
 * for its verdict again, or to continue its batches.
 *
 * A revert of the staged release N returns to the list in that record's field `previous`. Without
 * batches, the revert is the ordinary record N + 1. In batches, it is staged as N + 1, and the
 * ordinary record N + 2 completes it. The numbers must be exactly these, or machines that never
 * left the former list would switch too (channel_state.h). None of these records names the failed
 * list, so no later rollback leads to it.
 *
 * A rollback from an ordinary release is staged and promoted like a release, under one number. Its
 * staged record says that it is a rollback (record_is_rollback()), so neither a follower nor a
 * later publisher returns to the release that it leaves.
 *
 * There is no lock, so another dht publish (a job) may start at any moment, and a printed command
 * may be run days later. plan_jobs.c decides what such a job may do.
 */
#ifndef DHT_SHARE_PUBLISH_PLAN_H
#define DHT_SHARE_PUBLISH_PLAN_H

#include "share/channel/history.h"
#include "share/channel/verdict.h"

#define PLAN_NUMBERS 3 /* the most release numbers that one rollout in batches uses */

struct plan_request {
	uint8_t list[32];
	bool is_rollback, in_batches;
	struct ip id;         /* of this run, from plan_make_id() */
	bool keeps_hold;      /* for --continue: a time-out before any turn does not revert */
	uint32_t aborted;     /* the number of the release that --abort names; or 0 */
	uint32_t aborted_tag; /* its record_files_tag(); or 0 */
	bool opens_term;      /* for --signers */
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

/* Returns the id of this run. Its fixed prefix shows later publishers that this version marks
 * rollbacks in its staged records, which dht 0.7.0 did not. */
struct ip plan_make_id(uint64_t random);

/* Whether the fleet's goal can be reverted to this list. It cannot if the list is all zeros, or if
 * that release has worked on no follower. A publisher never goes further back by itself, because a
 * follower that lies could then downgrade the fleet. */
bool plan_can_revert(const struct fleet_view *v, const uint8_t former[static 32]);

/* For a staged release that cannot be reverted: returns the list of the release before the former
 * one. Returns zeros if there is none, or if going there would promote the staged release. */
const uint8_t *plan_fallback(const struct channel_state *s);

/* Returns the number of the latest unfinished rollback from the newest ordinary release, or 0. */
uint32_t plan_find_rollback(const struct channel_state *s, const struct history *h);

/* Returns the list to which --rollback leads without --to; zeros if there is none. It skips a
 * release that has never worked. Returns NULL if the fleet may have gone back already, so that a
 * repeated job would undo its own work; or if it cannot tell whether the staged release is a
 * rollback, or is the bad release published again. h is NULL if the history could not be read. */
const uint8_t *plan_rollback_list(const struct fleet_view *v, const struct history *h);

struct plan plan_release(const struct fleet_view *v, const struct plan_request *r, uint64_t now_s);

/* Returns the highest number that this plan may need, also for a revert. */
uint32_t plan_highest_number(const struct plan *p);

enum plan_refusal {
	PLAN_ALLOWED,
	PLAN_UNKNOWN,   /* no record has this number or label */
	PLAN_REPLACED,  /* a newer release has replaced the named one */
	PLAN_FINISHED,  /* the release is finished, so it cannot be aborted */
	PLAN_NO_FORMER, /* it cannot be aborted: there is no former release (plan_can_revert()) */
	PLAN_ENDS_ROLLBACK,
	PLAN_HOLDS_REVERT,
};

/* The value of --continue or --abort. */
struct plan_name {
	uint32_t sequence;
	const char *label; /* or NULL, for the number */
	bool aborts;
};

/* Fills in the request's list and flags, so that it continues or aborts the named release. If
 * --abort is repeated, it continues the revert that it has begun. The history must include the
 * records of v->state. */
enum plan_refusal plan_find_named(const struct fleet_view *v, const struct history *h,
	const struct plan_name *name, struct plan_request *out);

/* Whether a job with --stop-after may carry out this plan. If the step is PLAN_STAGE_REVERT, the
 * job reverts the machines that an earlier --stop-after has switched, and leaves no release
 * held. */
enum plan_refusal plan_check_hold(
	const struct fleet_view *v, const struct plan *plan, uint32_t stop_after);

/* Returns the staged record of this release. Its time is later than that of any staged record that
 * the fleet has reported, so the machines accept no more turns from another publisher. */
struct record plan_stage(const struct channel_state *s, const struct record *release,
	const struct record *former, const struct ip *id, uint64_t now_s);

/* Returns the ordinary record that reverts the fleet's goal to the list of `former`. */
struct record plan_revert(
	const struct channel_state *s, const struct record *former, uint64_t now_s);

#endif
