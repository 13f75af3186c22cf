/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * batch: decides which machines may switch to a staged release next (promise 19). Pure.
 *
 * A machine is in its turn from when it is given one until its command has succeeded. The canary
 * goes first, and has a command if any machine has. After its success, up to `size` machines are in
 * their turn at a time. Only a machine that has all files gets a turn, so a slow download holds
 * nobody up, except that machines whose command fails already go before all others. A machine that
 * is down, or whose command still runs for another release, takes up a place in the batch.
 *
 * Before any turns, all machines are asked again. Nobody gets one while the rollout could not
 * finish, or while this publisher may be cut off; `hold` says why.
 *
 * A rollout brings a new release, a revert leads back from an unfinished one, and a rollback leads
 * back from an ordinary one. Each staged record gets one of these three sets of rules:
 *
 *                                   rollout           revert              rollback
 *     a canary goes first           yes               no                  yes
 *     machines needed of --expect   all               none                most, or all but one
 *     a machine that is gone        is awaited        is passed over      is awaited in its turn
 *     a failed command's next try   is not awaited    is, if it is fit    is awaited
 *     a failed download             holds all turns   holds no other      holds no other
 *     a follower that refuses       is a time-out     is passed over      is passed over
 *     a machine without a release   needs a turn      needs none          needs none
 *     machines that are not fit     go in any order   go last             go in any order
 *     trouble after the last turn   is left alone     delays the end      is left alone
 *     after a failure, the batches  are reverted      stop                stop
 *
 * A machine is fit if the former release has worked there until this rollout. A newcomer has joined
 * after the canary, and its command has not succeeded yet. It may still be being set up, so it gets
 * no turn, and the others do not wait for its command.
 *
 * With --stop-after, only so many machines get a turn, those of earlier publishers included. The
 * turns are kept for machines that are ahead, on an earlier held release, so that holds in a row
 * leave no more machines off the ordinary release.
 *
 * Followers that take no turns wait for the ordinary record, which is signed after the last batch.
 */
#ifndef DHT_SHARE_PUBLISH_BATCH_H
#define DHT_SHARE_PUBLISH_BATCH_H

#include "share/channel/verdict.h"

#define BATCH_SILENT_MS 10000 /* enough for a restart of dht share, or of a switch */
#define BATCH_LATELY_MS 60000 /* --ignore unreachable passes over one batch in this time */

enum batch_kind { BATCH_ROLLOUT, BATCH_REVERT, BATCH_ROLLBACK };

/* The table above, in the order of its lines. `download_holds` decides on refusals too. */
struct batch_rules {
	bool has_canary;
	enum { EXPECTS_ALL, EXPECTS_NONE, EXPECTS_MOST } expects;
	enum { AWAITS_ALL, AWAITS_NONE, AWAITS_IN_TURN } awaits_gone;
	enum { RETRIES_NONE, RETRIES_FIT, RETRIES_ALL } retries;
	bool download_holds, empty_needs_turn, unfit_go_last, trouble_delays_end, is_reverted;
};

extern const struct batch_rules batch_rules[]; /* by enum batch_kind */

enum batch_hold {
	BATCH_NO_HOLD,
	BATCH_UNSURE,  /* a machine has a trouble that is likely to pass within seconds */
	BATCH_MACHINE, /* the trouble of `held_by` */
	BATCH_NO_SERVER,
	BATCH_IN_DOUBT, /* the directory may have forgotten followers */
	BATCH_TOO_FEW,
	BATCH_CUT_OFF, /* too many machines are silent */
};

/* Why a release is aborted, or a rollback stops. The last two are found by lead.h. */
enum batch_failure {
	BATCH_NO_FAILURE,
	BATCH_TURN_FAILED,
	BATCH_MANY_DIED,   /* more than a batch, after their turns */
	BATCH_REFUSED,     /* by a follower, and all others have the files */
	BATCH_LAST_FAILED, /* a follower that takes no turns */
	BATCH_TIMED_OUT,
};

/* Machines, by what batch_observe() has found. */
struct batch_tally {
	size_t counted, passed_over, addresses, last, refusing;
	size_t by_turn[TURN_KINDS];  /* those that count, and neither go last nor refuse; */
	size_t checking[TURN_KINDS]; /* and of these, so many have a command */
	size_t broken;               /* they need a turn or are in it, and were failing before */
	size_t busy;                 /* without a turn, they run a command or are down */
	size_t back_failing; /* in their turn of a revert: they are back, and will not recover */
	size_t turns, open_turns; /* of all publishers; the machine may have shut down since */
	size_t loading, ahead,
		fit;       /* they need a turn: lack files; have a staged release; are fit */
	size_t restarting; /* they would switch back by an ordinary record, or are busy or down */
	size_t answering, silent, never_heard, lost_lately, lost_switched;
};

struct batch {
	/* The caller sets these. */
	uint32_t number;
	bool is_percent; /* of the addresses that have answered, and take turns */
	bool stops;      /* after so many turns; it then never finishes */
	uint32_t stop_after;
	uint32_t former;      /* a machine with a higher number has left the former release */
	enum batch_kind kind; /* of the staged record; batch_begin() sets it */

	/* batch_observe() sets these. */
	struct batch_tally tally;
	size_t size;
	enum batch_hold hold;
	enum batch_failure failure;
	size_t held_by, failed; /* indexes of machines */
	bool knows_fleet;       /* the directory has been trusted, or --expect has been met */
	bool is_through;        /* no machine needs a turn any more, or is in one */

	bool is_checked;     /* all machines have been asked since the last turns, */
	uint64_t checked_ms; /* at this time */
	bool has_begun;      /* this publisher has given a turn */
	bool has_given;      /* turns, in the last step */
};

enum batch_step {
	BATCH_WAIT,
	BATCH_CHECK,  /* ask all machines */
	BATCH_TURNS,  /* call batch_give_turns() */
	BATCH_FINISH, /* sign the ordinary record */
	BATCH_STOP,   /* all have the files, and those that were to switch have succeeded */
};

static inline bool turn_is_given(enum machine_turn turn)
{
	return turn >= TURN_GIVEN && turn <= TURN_CONFIRMED;
}

/* As verdict_state(), but a silent machine counts in spite of --ignore unreachable. */
enum verdict_state batch_state(const struct verdict_question *q, const struct verdict_machine *m);

/* Whether a machine that counts will switch only by the ordinary record. */
bool batch_goes_last(const struct verdict_question *q, const struct verdict_machine *m);

/* Whether the machine's last answer says that this staged release has failed in its turn. */
bool batch_has_failed(const struct verdict_machine *m, const struct record *staged);

/* Whether the machine's command has failed since a turn, whichever publisher has given that. A
 * machine on which the ordinary release has never worked was broken before, and is not down. */
bool batch_is_down(const struct channel_state *s, const struct verdict_machine *m);

/* Whether the machine is fit, and its follower will try the failed command again. */
bool batch_may_recover(const struct channel_state *s, const struct verdict_machine *m);

/* Call it before a staged record is signed. The turns and the successes that machines have shown
 * for that release stay valid, and all others are void. */
void batch_begin(
	struct batch *b, struct fleet_view *v, const struct record *staged, bool is_revert);

/* Takes the answers of a round. The functions below work on the result. */
void batch_observe(struct batch *b, struct fleet_view *v, uint64_t now_ms);

enum batch_step batch_next(struct batch *b, struct fleet_view *v, uint64_t now_ms);
void batch_give_turns(struct batch *b, struct fleet_view *v);

/* Returns how many machines count towards --expect. */
size_t batch_count_followers(const struct batch *b);

/* Whether the publisher hears enough of the fleet to sign a record of the revert. */
bool batch_may_revert(const struct batch *b, const struct fleet_view *v);

/* Whether an ordinary record could restart more than a batch, if it led back. */
bool batch_revert_needs_turns(const struct batch *b);

#endif
