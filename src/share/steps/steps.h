/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * steps: decides what a follower does next. Pure: it gets an event, what the caller sees, and the
 * time, and returns an action. The jobs, the disk and the log are the caller's.
 *
 *     steps.c           the events, the order of the decisions, and the steps
 *     steps_target.c    which release to fetch
 *     steps_command.c   when the command runs
 *     steps_status.c    how far the follower is
 *
 * There is one step at a time. It follows from the records (course.h) and from what is on the disk,
 * so a restart goes on where the follower was:
 *
 *     FETCH ──▶ SWITCH ──▶ CLEAN ──▶ DELETE ──▶ NONE ◀──▶ CHECK ──▶ REPAIR
 *       ▲          └─ the command ─┘              │
 *       └────────────── a new record ─────────────┘
 *
 * CLEAN only marks the old releases that are to go, and the follower is complete after it. DELETE
 * removes their files. That can take long, so it is stopped for a download or another CLEAN, and
 * goes on afterwards.
 *
 * A step that fails is tried again, less and less often. A newer record stops a download at once,
 * unless overtaken.h lets it go on. The follower's command may still run while the next release
 * downloads. If it still runs STEPS_PATIENCE_MS after that download is complete, it is stopped.
 *
 * If a download stalls and a release is staged, the follower downloads the staged release instead,
 * because a rollout in batches waits until the machines have its files.
 *
 * A command that changes a listed file has failed, because the repair would undo its work. It is
 * not run again for that release. No repair runs while the command does, because the repair would
 * hide such a change.
 */
#ifndef DHT_SHARE_STEPS_STEPS_H
#define DHT_SHARE_STEPS_STEPS_H

#include "share/steps/course.h"
#include "share/steps/overtaken.h"

#define STEPS_PATIENCE_MS 10000
/* How long the first fetch waits for a machine that has the files. It doubles with each try. */
#define STEPS_WAIT_MS        10000
#define STEPS_WAIT_MAX_MS    600000
#define STEPS_RETRY_MS       1000 /* after a failure; it doubles too */
#define STEPS_RETRY_MAX_MS   30000
#define STEPS_CHECK_MS       2000 /* between two checks of a small release */
#define STEPS_CHECK_BYTES_MS 100  /* each this many bytes of the release's list add 1 ms */

/* The state of the disk and of the jobs. The caller refreshes it before each call. */
struct steps_view {
	struct course course;
	bool is_once;
	bool owes_command; /* the command has not succeeded since the last switch */
	bool has_target;   /* a complete folder exists for the list of steps.target */
	bool has_next;     /* a complete folder exists for the list of course_to_run() */
	/* A release is marked for deletion, or there are remains of a release that --delete has to
	 * delete. */
	bool has_leaving;

	bool is_stalled;    /* the download gets no bytes */
	bool lacks_reserve; /* the download is writing, and less is free than --min-free */

	bool is_looking_up; /* a lookup for newer records is running */
	bool has_lookup_error;
	/* A newer record is known to exist, but could not be fetched. It may be a rollback. */
	bool is_withheld;
};

enum steps_event_kind {
	STEPS_GO_ON, /* the last action is done, and has no result yet */
	STEPS_WAKE,  /* anything may have changed: start all that is due */
	STEPS_START, /* the folder has been opened */
	STEPS_STOP,  /* the folder is being closed cleanly; all jobs are stopped */
	STEPS_RECORDS_SAVED,
	STEPS_STEP_ENDED,
	STEPS_WENT_BACK,
	STEPS_COMMAND_ENDED,
	STEPS_HISTORY_ENDED,
};

struct steps_event {
	enum steps_event_kind kind;
	bool has_failed;
	/* The command has changed listed files. With STEPS_START: it did so before the restart. */
	bool has_changed_files;
	bool has_changed_modes; /* the command has changed modes, which a check is to restore */
	uint64_t fingerprint;   /* of the release that the step has verified (assemble.h) */
	uint64_t list_bytes;    /* the size of the current release's list, after a step */
	uint32_t saved;         /* at the start: the number of the record on the disk */
	const struct history *history; /* what other machines have sent, or NULL */
	bool is_refusal; /* a fetch has failed, and would do so at each try with this list */
	struct refusals refusals; /* at the start: those on the disk */
};

/* If an action's comment names an event, the caller passes that event to steps_next() when the
 * action is done: at once, or when its job has ended. */
enum steps_action {
	STEPS_WAIT,         /* for the next event */
	STEPS_SAVE_RECORDS, /* STEPS_RECORDS_SAVED, also if that fails */
	STEPS_GET_HISTORY,  /* STEPS_HISTORY_ENDED */
	STEPS_LOOK_UP,      /* ask for newer records once more */
	STEPS_START_JOB,    /* for steps.step: STEPS_STEP_ENDED */
	STEPS_STOP_JOB,     /* stop the step's job, if one is running */
	STEPS_ABANDON,      /* stop downloading steps.abandoned, because a newer release exists */
	STEPS_KEEP_RESERVE, /* stop the download, and report that it failed for --min-free */
	STEPS_REPORT,       /* report a failed download now, before the next step hides it */
	STEPS_SWITCH,       /* stop the command, and switch to the target: STEPS_STEP_ENDED */
	STEPS_GO_BACK,      /* to probation.former: STEPS_WENT_BACK, unless that fails */
	STEPS_RUN_COMMAND,  /* STEPS_COMMAND_ENDED */
	STEPS_NOTE_SUCCESS, /* record that the command has succeeded for the current release */
	STEPS_FAIL_TURN,    /* the command has failed on probation: record the turn as failed */
};

enum step { STEP_NONE, STEP_FETCH, STEP_SWITCH, STEP_CLEAN, STEP_DELETE, STEP_CHECK, STEP_REPAIR };

/* After STEPS_WAKE, the decisions are taken in this order. */
enum steps_decision {
	DECIDE_NOTHING,
	DECIDE_RECORDS,
	DECIDE_NEW_TARGET, /* this may stop a job */
	DECIDE_GOING_BACK,
	DECIDE_HISTORY,
	DECIDE_RESERVE,
	DECIDE_STALL,
	DECIDE_DELETION, /* this may stop a job too */
	DECIDE_TARGET,   /* this one and the next are repeated while no job runs */
	DECIDE_STEP,
	DECIDE_COMMAND,
};

/* Work that is tried again until it succeeds. */
struct steps_attempt {
	bool is_running;
	bool has_failed; /* at its last try */
	uint64_t retry_ms, pause_ms;
};

/* The last release that was downloaded completely, or found complete on the disk, and is not
 * current yet. */
struct steps_ready {
	struct course_release release;
	uint64_t fingerprint;
	/* It became complete while is_withheld was set, so the switch waits for one more lookup of
	 * records. */
	bool awaits_finder;
	/* It was verified right before the switch. A release that was only prefetched is verified
	 * again in its turn. */
	bool may_switch;
};

/* What is known of the current release's files. */
struct steps_current {
	uint64_t fingerprint; /* as they were last verified; 0: not known */
	uint64_t check_ms;
	bool is_damaged;
};

struct steps_command {
	struct steps_attempt attempt;
	uint64_t stop_ms;       /* when it is stopped, because it holds up a switch */
	bool has_changed_files; /* it has changed listed files, so it is not run again */
	bool ran_on_damage;     /* it was started on a damaged release */
	/* It is still owed from before the follower started. It waits for the first lookup of
	 * records, because its release may have been rolled back. */
	bool awaits_lookup;
};

/* Initialize it with zeros, and begin with STEPS_START. The caller only reads it. */
struct steps {
	enum steps_decision decision;
	enum step step; /* the one that runs, or is to be tried again */
	struct steps_attempt attempt;
	bool has_note; /* the last call has set course.probation; the caller saves it */

	struct channel_state seen; /* the records, as of the last STEPS_SAVE_RECORDS */
	struct record target;      /* the release to fetch or to switch to; or zeros */
	uint32_t abandoned;
	/* The download of the release to run has just failed or stalled, so the release of
	 * course_to_prefetch() is fetched instead. */
	bool takes_second;
	uint64_t wait_ms, begin_ms; /* how long the next fetch waits, and when the last one began */
	struct steps_ready ready;
	struct course_release refused; /* a release whose last fetch ended with is_refusal */
	struct refusals refusals;      /* the caller saves them when they change */

	struct steps_current current;
	struct steps_command command;
	bool leaves_suspect;     /* the previous release may have changed files, which are shared */
	bool is_clean;           /* old releases were marked, and nothing has changed since */
	bool has_tried_deletion; /* DELETE has been tried since CLEAN last became due */

	enum { HISTORY_IDLE, HISTORY_DUE, HISTORY_ARRIVING } history_state;
	uint32_t history_known; /* this machine has the history up to this release */
	struct overtaken overtaken;
};

/* Call it with the event, and then once after each action, until it returns STEPS_WAIT. */
enum steps_action steps_next(
	struct steps *s, struct steps_view *v, const struct steps_event *event, uint64_t now_ms);

static inline bool steps_is_fetching(const struct steps *s)
{
	return s->step == STEP_FETCH && s->attempt.is_running;
}

/* Whether it works on a release that is older than the newest ordinary one. */
bool steps_has_old_target(const struct steps *s, const struct steps_view *v);

/* Whether the target is fetched only to be ready for its turn. */
bool steps_only_prefetches(const struct steps *s, const struct steps_view *v);

/* How long a fetch waits for a machine that has the files. */
uint64_t steps_patience_ms(const struct steps *s, const struct steps_view *v);

/* Whether the command is still owed for the current release, and has not failed yet. Until it has
 * run, the user's program may still be running from the previous release. */
bool steps_awaits_command(const struct steps *s, const struct steps_view *v);

/* ---- The status ---- */

/* What stands in the way of the goal. */
enum steps_failure { FAILURE_NONE, FAILURE_STEP, FAILURE_COMMAND, FAILURE_TURN };

enum steps_failure steps_failure(const struct steps *s, const struct steps_view *v);

/* Whether the current release is not the goal, or is being repaired. */
bool steps_is_behind(const struct steps *s, const struct steps_view *v);

enum steps_activity {
	ACTIVITY_FAILING,
	ACTIVITY_FETCHING,
	ACTIVITY_AWAITS_TURN,
	ACTIVITY_AWAITS_RECORDS,
	ACTIVITY_COMMAND,
	ACTIVITY_NO_RELEASE,
	ACTIVITY_CLEANING,
	ACTIVITY_COMPLETE,
};

/* Fills in the status, except for the report's reason, `worked` and how the follower was started.
 * Returns the activity, from which the caller writes that reason. */
enum steps_activity steps_describe(
	const struct steps *s, const struct steps_view *v, struct follower_status *out);

#endif
