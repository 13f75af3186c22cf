/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * presence: lets other machines see a follower. It keeps this machine's dht share informed
 * (message.h), and announces that service as the follower.
 *
 * The announcement is not withdrawn when the follower ends, because the machine is still set to
 * follow. If its dht share has gone too, the machine is shutting down, and the announcement is
 * shortened. Without a dht share the follower announces its address with no port, and the directory
 * alone tells that it has finished a release: for PRESENCE_DONE_S after it has last said so.
 */
#ifndef DHT_SHARE_CHANNEL_PRESENCE_H
#define DHT_SHARE_CHANNEL_PRESENCE_H

#include "share/channel/message.h"

#define PRESENCE_DONE_S 15

/* The caller sets the first two fields, fd to -1, and zeros the rest. It must not move. */
struct presence {
	struct dht *dht; /* the caller runs dht_process(), and closes it before this goes */
	const char *folder;
	int fd; /* the connection to dht share, or -1; call presence_step() when it is readable */
	struct addr at, announced;
	bool has_announced;
	struct record done; /* the release that was last announced as finished */
	size_t pending;     /* announcements */
	int error;          /* the enum dht_error of the last one */
	uint64_t connect_ms, announce_ms;
	char told[MESSAGE_MAX];
};

/* Says what has changed in *own, and takes newer records from dht share into it. Returns the time
 * of the next call. */
uint64_t presence_step(struct presence *p, struct message *own);

/* Call it when the follower ends in good order. If it says that it is gone for good, dht share
 * forgets it, and the announcement is shortened. It may block for two seconds. */
void presence_leave(struct presence *p, struct message *own);

/* Sends one message to the dht share for this folder, or else to the machine's own, and waits for
 * its answer. Returns the connection, or -1. */
int presence_tell(const char *folder, const struct message *m, struct message *answer);

/* Makes dht share forget that this machine follows the channel, and withdraws the announcement.
 * Returns 0 or an enum dht_error; DHT_ERR_ARGUMENT if another user has set it to follow. *was_heard
 * says whether a dht share has answered. */
int presence_withdraw(
	struct dht *dht, const char *folder, const struct channel *c, bool *was_heard);

#endif
