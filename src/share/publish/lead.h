/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lead: the state machine of `dht publish --wait`, which brings all machines to one release. Pure:
 * it gets the answers of a round and the time, and returns the next step.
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
 * FORWARD and REVERTING both run batches (batch.h). A release without batches begins in VERDICT. A
 * revert that the user has asked for begins in REVERTING, and ends in VERDICT. A rollback from an
 * ordinary release goes FORWARD.
 *
 * With --stop-after, the batches end with the release held: it stays staged, as after an
 * interrupted publisher. With --stop-after or --continue, a time-out reverts the release only if
 * this publisher has given a turn, or if some turn has not succeeded yet.
 *
 * If a follower refuses the release, or has given up on it, the publisher acts as after a time-out.
 * It does so as soon as no other machine is still working on the release.
 *
 * Once a release has succeeded on all machines it stands, which means that later failures do not
 * revert it. A publisher stops as soon as it hears of a newer publisher's record. The timeout of
 * --wait starts again for each step of a revert, and for each turn in overtime (batch.h). Overtime
 * gives turns only for the length of one more --wait, and then leaves the release unfinished.
 *
 * A publisher that seems cut off from the servers or the fleet does not revert, because another one
 * may be finishing the rollout.
 *
 * Before a success, the followers that --ignore unreachable has left out are asked once more. That
 * round is the last call.
 *
 * On average, it sends at most one request every LEAD_REQUEST_MS.
 */
#ifndef DHT_SHARE_PUBLISH_LEAD_H
#define DHT_SHARE_PUBLISH_LEAD_H

#include "share/publish/batch.h"
#include "share/publish/plan.h"

#define LEAD_REQUEST_MS 5
#define LEAD_LAST_MS    10000 /* minimum timeout for the verdict after the last batch */
#define LEAD_STEP_MS    60000 /* minimum timeout for each step of a revert */

enum lead_phase { LEAD_FORWARD, LEAD_VERDICT, LEAD_ABORTING, LEAD_REVERTING, LEAD_RETURNING };

/* For LEAD_STAGE, LEAD_PROMOTE and LEAD_REVERT, the caller signs lead.next, and then makes a round
 * at once. */
enum lead_step {
	LEAD_POLL, /* make a round at poll_ms */
	LEAD_STAGE,
	LEAD_PROMOTE,
	LEAD_REVERT,
	LEAD_END,
};

enum lead_end {
	LEAD_DONE,      /* the verdict is a success */
	LEAD_NOT_DONE,  /* the verdict is no success, but nothing is reverted */
	LEAD_OVERTAKEN, /* another publisher's record has become the fleet's goal */
	LEAD_REVERTED,
	/* After these, a release is still staged, or has failed after its promotion. */
	LEAD_HELD,
	LEAD_NOT_HELD, /* --stop-after, --continue or overtime has timed out; no turn has failed */
	/* The release has succeeded on all machines, but is not promoted: the publisher may be cut
	 * off, or a new machine has failed. */
	LEAD_NOT_PROMOTED,
	LEAD_NO_FORMER,
	LEAD_CUT_OFF,
	LEAD_ROLLBACK_STOPPED,
};

/* The state in which a publisher leaves the fleet. */
enum lead_outcome {
	OUTCOME_RELEASED,
	OUTCOME_REVERTED,   /* all machines that had switched are back, and work */
	OUTCOME_INCOMPLETE, /* the release stands, and some machines are not done */
	OUTCOME_SPLIT,      /* machines may run different releases, and the user must act */
	OUTCOME_HELD,
};

struct lead {
	/* The caller sets these, and the first four fields of `batch`. */
	struct ip id;
	uint64_t wait_ms;
	struct batch batch;

	struct plan plan;
	enum lead_phase phase;
	struct record own; /* the last record of this publisher */
	/* To be signed: next.record if that is set, otherwise next.staged. */
	struct channel_state next;
	uint64_t poll_ms;
	enum batch_failure cause;
	size_t culprit; /* the index of a machine */
	enum lead_end end;
	bool stands, has_promoted;
	/* At the promotion. Later answers are no longer about the former release. */
	bool could_revert;
	bool has_predecessor; /* another publisher may have given turns that it has not seen */
	bool has_successor;   /* another one has ended its batches, and may have done so too */

	uint64_t began_ms, end_ms, pause_ms;
	uint64_t close_ms; /* overtime gives no turn from then on */
	uint64_t sweep_ms; /* when all machines are asked again */
	uint64_t paid_ms;  /* the earliest next round that LEAD_REQUEST_MS allows */
};

/* Call it after a round of the kind FLEET_LISTEN, and before the plan's record is signed. It sets
 * each machine's is_skipped for the round that sends that record. */
void lead_begin(struct lead *l, struct fleet_view *v, const struct plan *plan);

/* Call it after each round. It sets is_skipped of each machine for the next one. */
enum lead_step lead_next(struct lead *l, struct fleet_view *v, uint64_t now_ms, uint64_t now_s);

/* Whether the request to this machine is to carry `own`, signed as the machine's turn. */
bool lead_gives_turn(const struct lead *l, const struct verdict_machine *m);

/* Whether this publisher has aborted its release, and `own` is a record of the revert. */
bool lead_is_reverting(const struct lead *l);

bool lead_is_overtaken(const struct lead *l, const struct channel_state *s);

/* After a revert: whether the machine may have switched, and is not known to work with the former
 * list yet. */
bool lead_is_returning(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m);

/* Whether a revert or a rollback waits until this machine's command succeeds. */
bool lead_awaits_recovery(
	const struct lead *l, const struct fleet_view *v, const struct verdict_machine *m);

/* After LEAD_END: whether the exit status is 0. */
static inline bool lead_has_succeeded(const struct lead *l)
{
	return l->end == LEAD_DONE || l->end == LEAD_HELD;
}

/* Call these after LEAD_END. The second counts the machines whose last download or command has
 * failed. */
enum lead_outcome lead_outcome(const struct lead *l, const struct fleet_view *v);
size_t lead_count_failing(const struct lead *l, const struct fleet_view *v);

/* Whether followers are up, and none of them has the release's files or names another cause than
 * providers that it cannot reach. own: this machine, which does not count. */
bool lead_has_reached_nobody(
	const struct lead *l, const struct fleet_view *v, const struct addr *own);

/* A hold switches only some machines. Returns whether one that runs this release stays on a release
 * that the held one has replaced. */
bool lead_leaves_behind(const struct lead *l, const struct channel_state *s, uint32_t release);

#endif
