/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * child: runs another program, with its output in a file.
 *
 * The program is found by PATH and run without a shell. It gets no input, and is killed when it
 * takes too long.
 */
#ifndef DHT_CLI_CHILD_H
#define DHT_CLI_CHILD_H

#include <stdint.h>
#include <sys/types.h>

#define CHILD_MISSING   127 /* the program could not be run */
#define CHILD_SIGNALLED 128 /* plus the number of the signal that ended it */

enum child_end {
	CHILD_TOO_SLOW = -1,
	CHILD_INTERRUPTED = -2, /* interrupt_fd has become readable */
};

/* Runs argv, which ends with NULL. Returns the program's exit status, CHILD_MISSING,
 * CHILD_SIGNALLED plus a signal, or an enum child_end. */
int child_run(char *const *argv, int out_fd, int err_fd, int interrupt_fd, uint32_t timeout_ms);

/* Waits until the child process `pid` ends, without a timeout. Returns the same values as
 * child_run(), except for enum child_end. */
int child_wait(pid_t pid);

/* Starts the program, and does not wait for it. If err_fd is -1, its standard error is discarded.
 * Returns its process id, or -1. */
pid_t child_start(const char *const *argv, int out_fd, int err_fd);

/* Call this in a child process after fork(). Unblocks all signals, and executes the program. Exits
 * with CHILD_MISSING if that fails. */
[[noreturn]] void child_execute(const char *const *argv);

#endif
