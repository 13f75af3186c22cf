/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * batch: decides which machines may switch to a staged release next (promise 19). Pure.
 *
 * A turn is the publisher's permission for one machine to switch. The machine is in its turn until
 * its command has succeeded. One machine, the canary, goes first. If any machine has a command, the
 * canary is such a machine. After its success, up to `size` machines are in their turn at a time.
 * Only a machine that has all files gets a turn, so a slow download does not delay the other
 * machines. The exception is a machine whose command is already failing: it goes first, and the
 * others wait for it. A machine that is down, whose command still runs for another release, or
 * that still downloads the ordinary release, takes up a place in the batch.
 *
 * A machine that shuts down in its turn, or with an unfinished command, is away until its follower
 * runs again, but at most for half of --wait, and not if it has said that it powers off. It keeps
 * its place in the batch and in the verdict: for any publisher, in either direction, and in spite
 * of --ignore unreachable. After that it counts only against the files of that turn, whose rollout
 * or verdict fails at once. A way back, or a rollout with --ignore unreachable, first passes over
 * such machines until more than one batch is lost.
 *
 * Before it gives out turns, the publisher asks all machines again. No machine gets a turn while
 * something would keep the rollout from finishing, or while this publisher may be cut off from the
 * fleet. The field `hold` gives the reason.
 *
 * A rollout installs a new release. A revert undoes a rollout that has not finished. A rollback
 * undoes a finished release. Each staged record gets one of these three sets of rules:
 *
 *                                   rollout           revert              rollback
 *     a canary goes first           yes               no                  yes
 *     machines needed of --expect   all               none                most, or all but one
 *     a machine that is silent      is awaited        is passed over      is awaited in its turn
 *     a failed command's next try   is not awaited    is, if it is fit    is awaited
 *     a failed download             holds all turns   holds no other      holds no other
 *     a follower that refuses       is a failure      is passed over      is passed over
 *     a machine without a release   needs a turn      needs none          needs none
 *     machines that are not fit     go in any order   go last             go in any order
 *     trouble after the last turn   is left alone     delays the end      is left alone
 *     after a failure, the batches  are reverted      stop                stop
 *
 * A machine is fit if the former release has worked there until this rollout. A newcomer has joined
 * after the canary, and its command has not succeeded yet. Its installation may not be finished, so
 * it gets no turn, and the others do not wait for its command, unless that goes on after a reboot.
 *
 * An autoscaler may add machines faster than they download, so that a rollout would never end. If
 * only such machines are left when --wait ends, the batches go into overtime: those that have the
 * files still get their turns, and the others become newcomers. Newcomers switch together, so the
 * batches end only when at most one batch of them has a release whose command has not failed.
 *
 * With --stop-after N, only N machines get a turn, including those that earlier publishers gave
 * one. The release then stays staged, and is called held. The N turns go first to machines that
 * still run an earlier held release. So several held releases in a row do not move more and more
 * machines off the ordinary release.
 *
 * Followers that take no turns wait for the ordinary record, which is signed after the last batch.
 */
#ifndef DHT_SHARE_PUBLISH_BATCH_H
#define DHT_SHARE_PUBLISH_BATCH_H

#include "share/channel/verdict.h"

/* How long a machine may be silent before it counts as gone. That is enough for a restart of dht
 * share, or of a network switch. */
#define BATCH_SILENT_MS 10000
/* Within this time, --ignore unreachable skips at most one batch of machines that have gone
 * silent. */
#define BATCH_LATELY_MS 60000

enum batch_kind { BATCH_ROLLOUT, BATCH_REVERT, BATCH_ROLLBACK };

/* The table above, in the order of its lines. Each field is read only for its own line. Code that
 * depends on the kind of batches in another way asks for batch.kind. */
struct batch_rules {
	bool has_canary;
	enum { EXPECTS_ALL, EXPECTS_NONE, EXPECTS_MOST } expects;
	enum { AWAITS_ALL, AWAITS_NONE, AWAITS_IN_TURN } awaits_gone;
	enum { RETRIES_NONE, RETRIES_FIT, RETRIES_ALL } retries;
	bool download_holds, refusal_holds, empty_needs_turn, unfit_go_last, trouble_delays_end,
		is_reverted;
};

extern const struct batch_rules batch_rules[]; /* by enum batch_kind */

enum batch_hold {
	BATCH_NO_HOLD,
	BATCH_UNSURE,  /* a machine has a problem that is likely to end within seconds */
	BATCH_MACHINE, /* the machine `held_by` has a problem that needs the user's help */
	BATCH_NO_SERVER,
	BATCH_IN_DOUBT, /* the directory may have forgotten followers */
	BATCH_TOO_FEW,
	BATCH_CUT_OFF, /* too many machines are silent */
};

/* Why a release is aborted, or a rollback stops. The last two are found by lead.h. */
enum batch_failure {
	BATCH_NO_FAILURE,
	BATCH_TURN_FAILED,
	BATCH_MANY_DIED,   /* more machines than one batch have gone silent after their turns */
	BATCH_REFUSED,     /* a follower refuses the release, and all others have the files */
	BATCH_LAST_FAILED, /* a follower that takes no turns has failed after the promotion */
	BATCH_TIMED_OUT,
};

/* Counts of machines, as batch_observe() has classified them. */
struct batch_tally {
	size_t counted, passed_over, addresses, last, refusing;
	size_t by_turn[TURN_KINDS];  /* the machines that count, unless they go last or refuse */
	size_t checking[TURN_KINDS]; /* those in by_turn that have a command */
	size_t broken; /* they need a turn or are in it; their command failed before it */
	size_t busy;   /* outside a turn, they run a command, catch up, or are down or away */
	/* They have switched back in their turn of a revert, but their command fails and is not
	 * expected to recover. */
	size_t back_failing;
	/* The turns that any publisher has given, and those of them that have not succeeded yet.
	 * They include machines that have shut down since, but one that is passed over is not open.
	 */
	size_t turns, open_turns;
	/* Of the machines that still need a turn: those that lack files, those that run an earlier
	 * staged release, and those that are fit. */
	size_t loading, ahead, fit;
	/* The machines that keep the batches from their end, and the founders among them. */
	size_t open, open_founders;
	size_t unturned; /* newcomers that serve or soon will, and would switch without a turn */
	/* The machines that a revert without batches would restart, and those that are running a
	 * command or are down. */
	size_t restarting;
	size_t answering, silent, never_heard, lost_lately, lost_switched;
};

struct batch {
	/* The caller sets these. */
	uint32_t number;
	/* `number` is a percentage of the addresses that have answered and take turns. */
	bool is_percent;
	bool stops; /* stop after stop_after turns, and never promote the release */
	uint32_t stop_after;
	uint32_t former;      /* the former release's number; a machine above it has switched */
	enum batch_kind kind; /* of the staged record; batch_begin() sets it */
	bool is_overtime;     /* lead.h sets it, */
	bool is_closed;       /* and this when overtime has no room for another turn */
	uint64_t inherited_s; /* lead.h: when an earlier publisher staged the same files; or 0 */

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
	bool has_given;      /* the last step has given turns */
};

enum batch_step {
	BATCH_WAIT,
	BATCH_CHECK,  /* ask all machines */
	BATCH_TURNS,  /* call batch_give_turns() */
	BATCH_FINISH, /* sign the ordinary record */
	BATCH_STOP,   /* for --stop-after: all have the files, and all turns have succeeded */
};

static inline bool turn_is_given(enum machine_turn turn)
{
	return turn >= TURN_GIVEN && turn <= TURN_CONFIRMED;
}

/* As verdict_state(), but a silent machine counts in spite of --ignore unreachable. */
enum verdict_state batch_state(const struct verdict_question *q, const struct verdict_machine *m);

/* Whether the machine counts but takes no turns, so that it switches only when the ordinary record
 * is signed. */
bool batch_goes_last(const struct verdict_question *q, const struct verdict_machine *m);

/* Whether the machine's last answer says that this staged release has failed in its turn. */
bool batch_has_failed(const struct verdict_machine *m, const struct record *staged);

/* Whether the machine's command has failed since a turn, whichever publisher has given that. A
 * machine on which the ordinary release has never worked was broken before, and is not down. */
bool batch_is_down(const struct channel_state *s, const struct verdict_machine *m);

/* Whether the machine is fit, and its follower will try the failed command again. */
bool batch_may_recover(const struct channel_state *s, const struct verdict_machine *m);

/* Call it before the record `staged` is signed. Resets each machine's turn. A machine keeps its
 * turn or success only if its last answer shows one for this release (the same number and list), as
 * when an earlier publisher has begun the rollout. */
void batch_begin(
	struct batch *b, struct fleet_view *v, const struct record *staged, bool is_revert);

/* Takes the answers of a round. The functions below work on the result. */
void batch_observe(struct batch *b, struct fleet_view *v, uint64_t now_ms);

enum batch_step batch_next(struct batch *b, struct fleet_view *v, uint64_t now_ms);
void batch_give_turns(struct batch *b, struct fleet_view *v);

/* Sets is_away. Call it for each machine after each round. reboot_ms: half of --wait. The machine
 * may have had its turn before this publisher began, and the directory then tells of it. */
void batch_note_absence(struct verdict_machine *m, uint64_t reboot_ms, uint64_t now_ms);

/* Whether a rollout waits only for machines that have joined since it began. */
bool batch_awaits_only_joiners(const struct batch *b);

/* Returns how many machines count towards --expect. */
size_t batch_count_followers(const struct batch *b);

/* Whether the directory and most machines answer, so that the publisher may sign a record of the
 * revert. */
bool batch_may_revert(const struct batch *b, const struct fleet_view *v);

/* Whether the revert has to go in batches, because a revert by one ordinary record could restart
 * more machines at once than a batch has. */
bool batch_revert_needs_turns(const struct batch *b);

#endif
