/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * job: runs a function in a child process, so that the follower goes on listening, and can stop it
 * at any point. A job has a session of its own, so it has no terminal that could stop it. It ends
 * with the follower, however that ends. Only a process without threads may start one.
 */
#ifndef DHT_SHARE_FOLLOW_JOB_H
#define DHT_SHARE_FOLLOW_JOB_H

#include <stdint.h>
#include <sys/types.h>

#include "cli/fault.h"
#include "share/channel/history.h"
#include "share/coding/no_delta.h"

#define JOB_NAME_MAX 200 /* of a file that a warning names */

/* A mode that the command has changed. The command's job looks for one at its end. A check beside
 * the command writes here too, before it restores the mode. */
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
	bool has_private;         /* that release has private files */
	bool is_refusal;          /* the fault is that of the release's list, so it will not pass */
	bool has_changed_files;   /* the command has changed its release */
	_Atomic(bool) is_loading; /* it has made room, and fills the disk now */
	_Atomic(bool) is_stalled; /* its download gets no bytes (progress/reporter.h) */
	_Atomic(bool) is_stopping; /* job_stop() sets it */
	struct history history;    /* what other machines have sent of it */

	/* From the command, a check or a repair. */
	struct job_mode_watch modes;
	bool has_linked;             /* it has looked at the links of --link, with these results: */
	char relinked[JOB_NAME_MAX]; /* one that it has restored; or "" */
	struct fault unlinked;       /* why one is missing */
};

struct job {
	pid_t pid; /* 0: none runs */
	int fd;    /* readable when it has ended */
	struct job_result *result;
};

typedef void job_work(const void *arg, struct job_result *r);

/* Returns 0, or the exit status of the error in f. */
int job_start(struct job *j, job_work *work, const void *arg, struct fault *f);

/* Waits for the job's end, and stores its error, if any, in *f. Returns its fingerprint. */
uint64_t job_finish(struct job *j, struct fault *f);

/* Ends the job, if one runs. With grace_ms, the programs that it has started get SIGTERM, and that
 * much time, before SIGKILL. The job itself can watch is_stopping, and end in good order. */
void job_stop(struct job *j, int grace_ms);

/* Collects the ended children that are none of these jobs. Process 1 inherits all orphans. */
void job_reap_orphans(const struct job *const *jobs, size_t count);

/* For a job that has failed. While systemd shuts the machine down, this waits until the job is
 * stopped, so that the failure does not count: no service can be started then. */
void job_outlast_shutdown(void);

/* For a job: when the follower ends before it, the programs that it has started are killed too. */
void job_guard_session(void);

/* As fork(), for a child that is killed when its parent ends. */
pid_t job_fork(void);

#endif
