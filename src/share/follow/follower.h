/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * follower: `dht follow`. It keeps a folder at a channel's newest release.
 *
 *     finder.h, presence.h ─▶ a record ─▶ assemble.h ─▶ the switch ─▶ the command ─▶ deleting
 *
 * steps.h decides what comes next, and these files do it:
 *
 *     follower.c           the loop, and --once
 *     follower_actions.c   what it sees, and who carries out each action
 *     follower_jobs.c      the jobs that fetch, check and delete releases
 *     follower_switch.c    the link and the command
 *     follower_status.c    what it says of itself
 */
#ifndef DHT_SHARE_FOLLOW_FOLLOWER_H
#define DHT_SHARE_FOLLOW_FOLLOWER_H

#include "share/steps/linked.h"
#include "share/peers/neighbours.h"
#include "cli/channel.h"
#include "session/session.h"

struct follower_conf {
	struct channel channel;
	const char *folder;
	const char *command; /* for sh -c; or NULL */
	struct linked linked;
	size_t keep;
	bool is_once;       /* end when there is no more to do, or at the first failure */
	bool deletes_whole; /* --delete: also delete unlisted files in old releases */
	/* For --managed: take the folder over from another channel, and stop counting as a follower
	 * when a signal ends the process. */
	bool is_managed;
	struct neighbours near; /* with no network: the default ones */
	uint64_t min_free;      /* bytes or a percentage, as size_parse() gives it */
	uint64_t rate;          /* the download limit in bytes per second; 0: no limit */
	uint32_t connections;
};

/* Runs until a signal arrives. Returns the exit status. */
int follower_run(struct session *s, const struct follower_conf *conf);

/* For --once, if a long-running follower already has this folder: waits until that follower has its
 * first release. It does not wait for the follower's command, because the command may be starting
 * the very program that is waiting here. channel: NAME@KEY or NAME. Returns false if there is no
 * such follower, or if it ends. */
bool follower_await(const struct console *c, const char *folder, const char *channel);

#endif
