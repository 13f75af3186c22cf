/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * job: runs a function in a child process, so that the follower goes on listening, and can stop it
 * at any point. A job has a process group of its own, and ends with the follower, however that
 * ends. Only a process without threads may start one.
 */
#ifndef DHT_SHARE_FOLLOW_JOB_H
#define DHT_SHARE_FOLLOW_JOB_H

#include <sys/types.h>

#include "tools/common/fault.h"

struct job {
	pid_t pid; /* 0: none runs */
	int fd;    /* readable when it has ended */
};

typedef void job_work(const void *arg, struct fault *f);

/* Returns 0, or the exit status of the error in f. */
int job_start(struct job *j, job_work *work, const void *arg, struct fault *f);

/* Waits for the job's end, and stores its error, if any, in *f. */
void job_finish(struct job *j, struct fault *f);

/* Ends the job, if one runs. With grace_ms, the programs that it has started get SIGTERM, and that
 * much time, before SIGKILL. */
void job_stop(struct job *j, int grace_ms);

/* In a job: runs a program with no input, and with its output in out_fd. Returns as child_run(). */
int job_exec(const char *path, const char *const *argv, int out_fd);

#endif
