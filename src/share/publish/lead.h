/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lead: leads the fleet to a list, for `dht publish --wait`. Pure: it gets the answers of a round
 * and the time, and returns the next step.
 *
 *     FORWARD ── promote ──▶ VERDICT
 *        │                      │ a follower that takes no turns has failed
 *        ▼ failure, time-out    │
 *     ABORTING ◀────────────────┘
 *        │    └── stage the revert ──▶ REVERTING
 *        │ revert                         │ revert
 *        ▼                                ▼
 *     RETURNING ◀─────────────────────────┘
 *
 * FORWARD and REVERTING are the same batches (batch.h). A release without batches begins in
 * VERDICT. A revert that the user has asked for begins in REVERTING, and ends in VERDICT. A
 * rollback from an ordinary release goes FORWARD.
 *
 * With --stop-after, the batches end with the release held: it stays staged, as after an
 * interrupted publisher. A time-out reverts it only if this publisher has a turn to answer for. The
 * same holds for --continue.
 *
 * A follower's refusal is an early time-out. It comes when no other machine is still at work.
 *
 * A release that has succeeded on all machines stands: later trouble takes nothing back. A
 * publisher stops as soon as it hears of a newer one. Each step of the revert gets the time of
 * --wait anew.
 *
 * A publisher that seems cut off from the servers or the fleet does not revert, because another one
 * may be finishing the rollout.
 *
 * On average it asks one machine each LEAD_REQUEST_MS at most.
 */
#ifndef DHT_SHARE_PUBLISH_LEAD_H
#define DHT_SHARE_PUBLISH_LEAD_H

#include "share/publish/batch.h"
#include "share/publish/plan.h"

#define LEAD_REQUEST_MS 5
#define LEAD_LAST_MS    10000 /* at least, for the verdict after the last batch */
#define LEAD_STEP_MS    60000 /* at least, for each step of the revert */

enum lead_phase { LEAD_FORWARD, LEAD_VERDICT, LEAD_ABORTING, LEAD_REVERTING, LEAD_RETURNING };

/* After each of the three that sign `next`, the caller makes a round at once. */
enum lead_step {
	LEAD_POLL, /* make a round at poll_ms */
	LEAD_STAGE,
	LEAD_PROMOTE,
	LEAD_REVERT,
	LEAD_END,
};

enum lead_end {
	LEAD_DONE,      /* the verdict is a success */
	LEAD_NOT_DONE,  /* it is not, and nothing is taken back */
	LEAD_OVERTAKEN, /* by the fleet's goal */
	LEAD_REVERTED,
	/* After these, a release is still staged, or has failed after its promotion. */
	LEAD_HELD,
	LEAD_NOT_HELD,     /* --stop-after or --continue has timed out before any turn */
	LEAD_NOT_PROMOTED, /* it stands, but the publisher may be cut off, or a new machine has
	                      failed */
	LEAD_NO_FORMER,
	LEAD_CUT_OFF,
	LEAD_ROLLBACK_STOPPED,
};

/* The state in which a publisher leaves the fleet. */
enum lead_outcome {
	OUTCOME_RELEASED,
	OUTCOME_REVERTED,   /* all machines that had switched are back, and work */
	OUTCOME_INCOMPLETE, /* the release stands, and some machines are not done */
	OUTCOME_SPLIT,      /* somebody must act */
	OUTCOME_HELD,
};

struct lead {
	/* The caller sets these, and the first four fields of `batch`. */
	struct ip id;
	uint64_t wait_ms;
	struct batch batch;

	struct plan plan;
	enum lead_phase phase;
	struct record own;         /* the last record of this publisher */
	struct channel_state next; /* to be signed: its record, or else its staged record */
	uint64_t poll_ms;
	enum batch_failure cause;
	size_t culprit; /* the index of a machine */
	enum lead_end end;
	bool stands, has_promoted;
	bool has_predecessor; /* another publisher may have given turns that it has not seen */

	uint64_t end_ms, pause_ms;
	uint64_t sweep_ms; /* when all machines are asked again */
	uint64_t paid_ms;  /* when the requests so far are within the rate */
};

/* Call it after a round that has only listened, and before the plan's record is signed. It
 * sets is_skipped for the round that brings that record. */
void lead_begin(struct lead *l, struct fleet_view *v, const struct plan *plan);

/* Call it after each round. It sets is_skipped of each machine for the next one. */
enum lead_step lead_next(struct lead *l, struct fleet_view *v, uint64_t now_ms, uint64_t now_s);

/* Whether the request to this machine is to carry `own`, signed as the machine's turn. */
bool lead_gives_turn(const struct lead *l, const struct verdict_machine *m);

/* Whether it has aborted its release, and `own` is a record of the revert. */
bool lead_is_reverting(const struct lead *l);

bool lead_is_overtaken(const struct lead *l, const struct channel_state *s);

/* After a revert: whether the machine may have switched, and is not known to work with the former
 * list yet. */
bool lead_is_returning(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m);

/* Whether a revert or a rollback waits until this machine's command succeeds. */
bool lead_awaits_recovery(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m);

/* Call it after LEAD_END. */
enum lead_outcome lead_outcome(const struct lead *l, const struct fleet_view *v);

#endif
