/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of follower.h share. */
#ifndef DHT_SHARE_FOLLOW_FOLLOWER_IMPL_H
#define DHT_SHARE_FOLLOW_FOLLOWER_IMPL_H

#include "share/follow/assemble.h"
#include "share/channel/finder.h"
#include "share/follow/follower.h"
#include "share/channel/presence.h"
#include "share/follow/overtaken.h"

#define WAIT_MS  10000 /* for a machine to have the files, in the first try; it doubles */
#define CHECK_MS 2000  /* between two checks of a small release */
#define GRACE_MS 5000  /* between SIGTERM and SIGKILL for the command */

enum step { STEP_NONE, STEP_FETCH, STEP_SWITCH, STEP_CLEAN, STEP_CHECK, STEP_REPAIR };

/* Work that is tried again until it succeeds. */
struct attempt {
	struct job job;
	struct fault failure; /* of the last try */
	uint64_t retry_ms, pause_ms;
};

/* The last release that was made whole, or found to be, and is not current yet. */
struct ready {
	struct store_name name;
	uint64_t fingerprint;
	bool awaits_finder; /* a newer record is known to exist, and may be a rollback */
	bool may_switch; /* it was verified for the switch, and not while it waited for its turn */
};

/* The sums of struct job_result for the last release that was downloaded, until its switch. */
struct traffic {
	uint64_t list; /* as keep.h has it */
	uint64_t bytes, transferred;
	struct no_delta no_delta;
};

struct follower {
	struct session *session;
	const struct follower_conf *conf;
	struct store store;
	struct finder finder;
	struct presence presence;
	struct message own;        /* with the newest records, and the status */
	struct channel_state seen; /* those records, as the steps know them */
	int signals;

	struct record target;      /* the release to fetch or to switch to; or zeros */
	struct store_name current; /* as of the last look at the disk, */
	struct store_name folder;  /* with its folder, */
	uint64_t fingerprint;      /* and that as it was last verified; 0: not known */
	struct ready ready;
	struct traffic traffic;
	struct overtaken overtaken;
	bool takes_second;          /* the release to run has just failed, so another is fetched */
	uint64_t wait_ms, fetch_ms; /* how long the next fetch waits, and when the last one began */
	enum step step;             /* the one that runs, or is to be tried again */
	struct attempt files;       /* at that step */
	struct attempt command;     /* for the current release */
	bool has_changed_files;     /* the command changed its release, and is not tried again */
	struct fault failed_turn;   /* why the release on probation has failed, if it has */
	uint64_t stop_ms;           /* when a command that holds up a switch is stopped */
	uint64_t check_ms;
	struct job history;     /* gets the history that this machine has missed */
	uint32_t history_known; /* it has the history up to this release */
	bool is_clean, is_damaged;
	bool ran_on_damage;                /* the command was started on a damaged release */
	bool awaits_lookup;                /* for newer records, before it runs the command */
	bool has_checked_users;            /* whether dht share serves all local users */
	bool has_told_none;                /* that nobody has a release */
	char left_over[REPORT_REASON_MAX]; /* what stays in old releases; or "" */
	char logged[REPORT_REASON_MAX];
};

static inline uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- follower_steps.c ---- */

/* Starts what is due. */
void follower_advance(struct follower *follower);

/* Call it when the job at a step has ended, with its error in `files`. */
void follower_end_step(struct follower *follower, uint64_t fingerprint);

/* Call it when the job for the history has ended. */
void follower_end_history(struct follower *follower);

/* Whether it works on a release that is older than the newest ordinary one. */
static inline bool follower_has_old_target(const struct follower *follower)
{
	return follower->target.sequence != 0 &&
	       follower->target.sequence < follower->own.state.record.sequence;
}

/* Whether a download runs that may use up --min-free. */
bool follower_guards_reserve(const struct follower *follower);

bool follower_is_ready(const struct follower *follower, const struct record *r);

bool follower_may_try(const struct attempt *a);

/* Returns false if the attempt has ended already. */
bool follower_start_attempt(struct follower *follower, struct attempt *a, job_work *work);

/* Takes the result in a->failure. Returns whether that is a success. */
bool follower_end_attempt(const struct follower *follower, struct attempt *a);

/* ---- follower_switch.c ---- */

struct course follower_course(const struct follower *follower);
void follower_note(struct follower *follower, enum course_event event);

/* Call it when the folder has been opened. It leaves a release that has crashed the machine. */
void follower_resume(struct follower *follower);

/* Switches to the target. Returns false while that waits for a command to end. */
bool follower_switch(struct follower *follower);

void follower_roll_back_if_due(struct follower *follower);

bool follower_owes_command(const struct follower *follower);

/* Starts the command if it is due. */
void follower_start_command(struct follower *follower);

/* Call it when the command's job has ended, with its error in `command`. */
void follower_end_command(struct follower *follower);

/* ---- follower_status.c ---- */

#define FOLLOWER_STATE_MAX 48
#define CURE_CHANGED_FILES "change --run or the release, so that the command only adds files"

/* Writes "this machine is at release 7", or that it has none. */
void follower_describe_current(
	const struct follower *follower, char out[static FOLLOWER_STATE_MAX]);

/* What stands in the way of the goal. Its status is 0 if nothing does. */
const struct fault *follower_failure(const struct follower *follower);

/* Brings own.follower, the log and systemd's status line up to date. */
void follower_update_status(struct follower *follower);

#endif
