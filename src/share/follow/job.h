/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * job: runs a function in a child process, so that the follower goes on listening, and can stop it
 * at any point. A job has a session of its own, so it has no terminal that could stop it. It ends
 * with the follower, however that ends. Only a process without threads may start one. That of
 * sys/notify.h does not count, because it holds no lock that a job needs.
 */
#ifndef DHT_SHARE_FOLLOW_JOB_H
#define DHT_SHARE_FOLLOW_JOB_H

#include <stdint.h>
#include <sys/types.h>

#include "cli/fault.h"
#include "share/channel/history.h"
#include "share/coding/no_delta.h"

#define JOB_NAME_MAX 200 /* of a file that a warning names */

/* Records a file whose mode the follower's command has changed. The command's job looks for such a
 * file when the command has ended. A check that runs at the same time as the command also records
 * the file here, before it restores the mode. */
struct job_mode_watch {
	/* The latest ctime in the release before the command began; 0: not known yet. */
	_Atomic(uint64_t) since_us;
	char name[JOB_NAME_MAX]; /* in the release; or "" */
};

/* The job writes it, and the follower can read it meanwhile. */
struct job_result {
	struct fault fault;
	uint64_t fingerprint; /* of a release that was verified (assemble.h) */
	uint64_t bytes;       /* of the files that it has downloaded */
	uint64_t transferred; /* bytes on the network, for those and their list */
	struct no_delta no_delta;
	bool is_refusal;        /* the release's list causes the error, so a retry cannot help */
	bool has_changed_files; /* the command has changed its release */
	_Atomic(bool)
		has_succeeded;     /* the command has; the job may still be checking its release */
	_Atomic(bool) is_loading;  /* it has made room, and is now writing the release's files */
	_Atomic(bool) is_stalled;  /* its download gets no bytes (progress/reporter.h) */
	_Atomic(bool) is_stopping; /* job_stop() sets it */
	struct history history;    /* the channel's history, as other machines have sent it */

	/* From the command, a check or a repair. */
	struct job_mode_watch modes;
	bool has_linked; /* it has checked the links of --link; the next two are the result */
	char relinked[JOB_NAME_MAX]; /* a link that it has restored; or "" */
	struct fault unlinked;       /* why a link is missing */
	char hidden[JOB_NAME_MAX];   /* a listed file that a mount hides; or "". A fetch sets it too
	                              */
};

struct job {
	pid_t pid; /* 0: none runs */
	int fd;    /* readable when it has ended */
	struct job_result *result;
};

typedef void job_work(const void *arg, struct job_result *r);

/* Returns 0, or the exit status of the error in f. */
int job_start(struct job *j, job_work *work, const void *arg, struct fault *f);

/* Waits up to wait_ms for the end of a running job, and returns whether it has ended. */
bool job_await(const struct job *j, int wait_ms);

/* Waits for the job's end, and stores its error, if any, in *f. Returns its fingerprint. */
uint64_t job_finish(struct job *j, struct fault *f);

/* Ends the job, if one runs. With grace_ms, the programs that it has started get SIGTERM, and that
 * much time, before SIGKILL. The job itself can watch is_stopping, and end cleanly. */
void job_stop(struct job *j, int grace_ms);

/* Reaps all ended child processes other than these jobs. That is needed if the follower is process
 * 1, which inherits all orphans. */
void job_reap_orphans(const struct job *const *jobs, size_t count);

/* Call it in a job whose command has failed. If systemd is shutting the machine down, this blocks
 * until the job is stopped, so that the failure is never reported. No service can be started during
 * a shutdown, so such a failure is not the release's fault. */
void job_outlast_shutdown(void);

/* Whether systemd is shutting the machine down, and will not boot it again. */
bool job_sees_power_off(void);

/* Call it in a job. If the follower then ends before the job does, the programs that the job has
 * started are killed too. */
void job_guard_session(void);

/* As fork(), for a child that is killed when its parent ends. */
pid_t job_fork(void);

#endif
