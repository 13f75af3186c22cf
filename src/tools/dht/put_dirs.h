/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * put_dirs: announces the files in the folders that --dir names.
 *
 * A file is announced as soon as it is hashed, small ones first. With --keep this goes on: hashes
 * are renewed, and changes in the folders are followed.
 */
#ifndef DHT_TOOLS_DHT_PUT_DIRS_H
#define DHT_TOOLS_DHT_PUT_DIRS_H

#include "folder/folders.h"
#include "cli/terminal.h"
#include "tools/dht/announce.h"
#include "cli/backlog.h"

struct put_dirs {
	struct session *session;
	struct folders *folders; /* NULL: --dir was not given */
	struct progress progress;
	struct backlog backlog; /* the output, with --keep */
	size_t unreadable;      /* paths that could not be read at the start */
	char first[600];        /* the warning for the first unreadable path, until it is printed */
	size_t links;           /* symbolic links that were left out */
	bool started;           /* the first scan is hashed and announced */
	bool told_broken;       /* put_dirs_work() has reported that the output has failed */
	bool failing;           /* announcing fails, and the user was told */
};

/* Starts to announce the folders. The session must be connected, and a must have the provider's
 * addresses. Returns 0, or the exit status of the error. The caller has to call put_dirs_free() in
 * both cases. */
int put_dirs_start(struct put_dirs *d, const struct announce *a, const struct announce_args *args,
	struct session *s);

/* Waits until the files that exist now are announced, and adds their hashes and statuses to a.
 * Returns true if a signal has interrupted the wait. */
bool put_dirs_settle(struct put_dirs *d, struct announce *a, int signals);

/* Runs one round of the event loop for the folders and libdht, and waits ms at most. signals and
 * lines are descriptors that end the wait when they are readable, or -1. Returns true if a signal
 * has come, and once when the output has failed. */
bool put_dirs_work(struct put_dirs *d, int signals, int lines, uint64_t ms);

/* Withdraws all hashes. Returns false if some could not be withdrawn; those expire by
 * themselves. */
bool put_dirs_withdraw(struct put_dirs *d);

void put_dirs_free(struct put_dirs *d);

#endif
