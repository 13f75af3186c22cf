/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * follower: `dht follow`. It keeps a folder at a channel's newest release.
 *
 *     finder.h, presence.h ─▶ a record ─▶ assemble.h ─▶ the switch ─▶ the command ─▶ deleting
 *
 *     follower.c          the loop, and --once
 *     follower_steps.c    what to do next
 *     follower_switch.c   the link and the command
 *     follower_status.c   what it says of itself
 *
 * The next step follows from the records (course.h) and from what is on the disk (store.h),
 * so a restart goes on where the follower was. A step that fails is tried again, less and less
 * often. A newer record stops a download at once. The command runs beside the next release's
 * download, and is stopped FOLLOWER_PATIENCE_MS after that is whole. In between, the current
 * release is checked, and repaired if somebody has changed it.
 *
 * A command that changes a listed file has failed, because the repair would undo its work. It is
 * not run again for that release. No repair runs beside the command, as it would hide the change.
 */
#ifndef DHT_SHARE_FOLLOW_FOLLOWER_H
#define DHT_SHARE_FOLLOW_FOLLOWER_H

#include "share/peers/neighbours.h"
#include "cli/channel.h"
#include "session/session.h"

#define FOLLOWER_PATIENCE_MS 10000

struct follower_conf {
	struct channel channel;
	const char *folder;
	const char *command; /* for sh -c; or NULL */
	size_t keep;
	bool is_once;           /* end when there is no more to do, or at the first failure */
	bool is_managed;        /* take the folder over, and stop following at a signal */
	struct neighbours near; /* with no network: the default ones */
	uint64_t min_free;      /* bytes or a percentage, as size_parse() gives it */
	uint64_t rate;          /* as in struct fetcher_conf */
	uint32_t connections;
};

/* Runs until a signal arrives. Returns the exit status. */
int follower_run(struct session *s, const struct follower_conf *conf);

/* For --once beside a follower that stays: waits for its first release. It does not wait for the
 * command, which may be starting the very program that waits here. channel: NAME@KEY or NAME.
 * Returns false if there is no such follower, or it ends. */
bool follower_await(const struct console *c, const char *folder, const char *channel);

#endif
