/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * command: runs the command of --run, in a job (job.h).
 *
 * Its output goes to the follower's standard error, and its last lines into the error if it fails.
 * What it leaves running in the background goes on, and can still print.
 *
 * The sandbox of dht-follow@.service is for the follower, which talks to other machines. So under
 * that unit, systemd starts the command in a unit of its own, where it works as in root's shell.
 */
#ifndef DHT_SHARE_FOLLOW_COMMAND_H
#define DHT_SHARE_FOLLOW_COMMAND_H

#include "share/follow/store.h"

/* Runs `text` with sh, for the store's current release. Returns 0, or the exit status of the error
 * in f. */
int command_run(const char *text, const struct store *s, struct fault *f);

#endif
