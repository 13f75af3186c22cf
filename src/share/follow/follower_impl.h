/* SPDX-License-Identifier: BSD-2-Clause */
/* What the files of follower.h share. */
#ifndef DHT_SHARE_FOLLOW_FOLLOWER_IMPL_H
#define DHT_SHARE_FOLLOW_FOLLOWER_IMPL_H

#include "share/follow/assemble.h"
#include "share/channel/finder.h"
#include "share/follow/follower.h"
#include "share/channel/presence.h"
#include "share/steps/steps.h"

#define GRACE_MS 5000 /* between SIGTERM and SIGKILL for the command, or a deletion */

/* The byte counts of struct job_result, added up over all jobs for the last downloaded release.
 * They are kept until the switch to that release, which logs them. */
struct traffic {
	uint64_t list; /* from keep_list_id() */
	uint64_t bytes, transferred;
	struct no_delta no_delta;
};

struct follower {
	struct session *session;
	const struct follower_conf *conf;
	struct store store;
	bool is_open; /* the store is open, and `steps` has started */
	struct finder finder;
	struct presence presence;
	struct message own; /* with the newest records, and the status */
	int signals;

	struct steps steps;
	struct steps_view view;   /* refreshed before each call of steps_next() */
	struct store_name folder; /* the current release's folder; refreshed with `view` */
	struct job step_job, command_job, history_job;
	/* The text of each enum steps_failure. It counts only while `steps` has that failure. */
	struct fault step_failure, command_failure, turn_failure;
	/* Why the goal was refused. It is kept while the follower tries an earlier release. */
	struct fault refusal;

	/* For the log and the status. */
	struct traffic traffic;
	bool has_told_none;                  /* it has logged that nobody has a release */
	char hidden_in_target[JOB_NAME_MAX]; /* job_result.hidden of the last fetch */
	char undo_warning[REPORT_REASON_MAX], mount_warning[REPORT_REASON_MAX],
		link_warning[REPORT_REASON_MAX]; /* about the current release; or "" */
	char left_over[REPORT_REASON_MAX];       /* a warning about files left in old releases */
	char undeleted[REPORT_REASON_MAX];       /* why the last deletion has failed; or "" */
	char logged[REPORT_REASON_MAX];
};

/* ---- follower_actions.c ---- */

/* Gives the event to steps.h, and carries out the actions that follow. */
void follower_handle(struct follower *follower, struct steps_event event);

/* Whether a download runs that may use up --min-free. */
bool follower_guards_reserve(const struct follower *follower);

/* The functions of the next two files that return an event are for follower_handle(). */

/* ---- follower_jobs.c ---- */

/* Call it in a job. If the follower has a command, it adds write access for group and others to the
 * umask, because the command may run programs from the release. */
void follower_narrow_umask(const struct follower *follower);

struct steps_event follower_start_step(struct follower *follower);
struct steps_event follower_start_history(struct follower *follower);

/* Ends the step's job, if one runs. */
void follower_stop_step(struct follower *follower);

/* Call these when the job has ended. `got` must last as long as the event. */
struct steps_event follower_end_step(struct follower *follower);
struct steps_event follower_end_history(struct follower *follower, struct history *got);

/* ---- follower_switch.c ---- */

/* Call it when the folder has been opened. */
struct steps_event follower_resume(struct follower *follower);

/* Gives the current release the links of --link, as after a change of the options. */
void follower_link_current(struct follower *follower);

/* Takes what a job has found out about the links of --link and the mounts in the current release.
 */
void follower_note_findings(struct follower *follower, const struct job_result *r);

struct steps_event follower_switch(struct follower *follower);
struct steps_event follower_go_back(struct follower *follower);
struct steps_event follower_start_command(struct follower *follower);

/* Call it when the command's job has ended. */
struct steps_event follower_end_command(struct follower *follower);

/* ---- follower_status.c ---- */

#define FOLLOWER_STATE_MAX 48
#define CURE_CHANGED_FILES "change --run or the release, so that the hook only adds files"

/* Writes "this machine is at release 7", or that it has none. */
void follower_describe_current(
	const struct follower *follower, char out[static FOLLOWER_STATE_MAX]);

/* Returns what stands in the way of the goal, or NULL. */
const struct fault *follower_failure(const struct follower *follower);

/* Brings own.follower, the log and systemd's status line up to date. */
void follower_update_status(struct follower *follower);

#endif
