/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * presence: lets other machines see a follower. It keeps this machine's dht share informed
 * (message.h), and announces that service as the follower.
 *
 * The announcement is not withdrawn when the follower ends: a machine that reboots has not switched
 * yet, and a verdict must wait for it. Without a dht share the follower announces its address with
 * no port, and the directory alone tells which release it has finished.
 */
#ifndef DHT_SHARE_FOLLOW_PRESENCE_H
#define DHT_SHARE_FOLLOW_PRESENCE_H

#include "share/follow/message.h"

/* The caller sets the first two fields, fd to -1, and zeros the rest. It must not move. */
struct presence {
	struct dht *dht; /* the caller runs dht_process(), and closes it before this goes */
	const char *folder;
	int fd; /* the connection to dht share, or -1; call presence_step() when it is readable */
	struct addr at, announced;
	bool has_announced;
	struct record done; /* the release that was last announced as finished */
	size_t pending;     /* announcements */
	uint64_t connect_ms, announce_ms;
	char told[MESSAGE_MAX];
};

/* Says what has changed in *own, and takes a newer record from dht share into it. Returns the time
 * of the next call. */
uint64_t presence_step(struct presence *p, struct message *own);

/* Sends one message to the dht share for this folder, or else to the machine's own, and waits for
 * its answer. Returns the connection, or -1. */
int presence_tell(const char *folder, const struct message *m, struct message *answer);

/* Withdraws the announcement of this folder's follower. Returns 0 or an enum dht_error. */
int presence_withdraw(struct dht *dht, const char *folder, const struct channel *c);

#endif
