/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * command: runs the command of --run, in a job (job.h).
 *
 * Its output goes to the follower's standard error (service_log.h), and its last lines into the
 * error if it fails. Processes that it leaves in the background keep running, and can still print.
 *
 * The command is an ordinary child process. If the follower dies while it runs, its whole process
 * group is killed.
 */
#ifndef DHT_SHARE_FOLLOW_COMMAND_H
#define DHT_SHARE_FOLLOW_COMMAND_H

#include "share/follow/store.h"

#define COMMAND_UNIT_VARIABLE "DHT_FOLLOW_UNIT" /* dht-follow@.service sets it */

/* Runs `text` with sh, for the store's current release. Returns 0, or the exit status of the error
 * in f. The private part of the error's message is output of the command. */
int command_run(const char *text, const struct store *s, struct fault *f);

/* Notes that this command is not to be run again before the next switch, and why. An error is
 * ignored: a restart of the follower then costs one more try. */
void command_bar(const struct store *s, const char *command, const char *reason);

/* Whether there is such a note for this very command. If so, sets f to its reason. */
bool command_is_barred(const struct store *s, const char *command, struct fault *f);

#endif
