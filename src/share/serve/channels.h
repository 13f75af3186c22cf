/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * channels: the records of each channel that this machine publishes or follows, and the status of
 * its followers (channel/message.h).
 *
 * Once a follower has been there, the machine is set to follow. That is kept on the disk, and is
 * announced, until root or the follower's user removes it. So a follower that has stopped still
 * counts in a verdict.
 *
 * Only a program of this machine can add a channel. Any client may bring a newer record for one,
 * because that is signed. Records are announced, and kept on the disk, so that a release can be
 * found after its publisher has ended, and after a restart. Beyond CHANNELS_MAX, a new channel
 * replaces the one without a follower that was used least recently. All functions are thread-safe.
 */
#ifndef DHT_SHARE_SERVE_CHANNELS_H
#define DHT_SHARE_SERVE_CHANNELS_H

#include "share/channel/history.h"
#include "share/channel/message.h"
#include "share/line/agent_protocol.h"

#define CHANNELS_MAX       256
#define CHANNELS_FOLLOWERS 64         /* a further one goes on as if no dht share ran */
#define CHANNELS_REQUEST   "channels" /* at the Unix socket; channels_list() has the response */
#define CHANNELS_LIST_MAX  (CHANNELS_MAX * (CHANNEL_TEXT_MAX + 2) + 1)

/* Flags. */
enum channel_use {
	/* Root, or the user who asks, has published or followed it here, and has not removed it. */
	CHANNEL_OWN = 1,
	CHANNEL_FOLLOWED = 2, /* the machine is set to follow it */
};

struct channels;
struct exposition;
struct lookup;

/* The records are kept in the folder "channels" beside this file, unless it is NULL. Returns NULL
 * if out of memory. */
struct channels *channels_new(const char *cache_file);
void channels_free(struct channels *all);

/* Takes a message from a program of this machine, and answers on its connection fd. at: this
 * machine's name. A program that is not trusted brings only its records, and only while there
 * is room. uid: its user. Returns whether it is taken as a follower, whose connection is to stay
 * open. Call channels_disconnect() before closing it. */
bool channels_receive(struct channels *all, int fd, const char *text, size_t len,
	const struct addr *at, uid_t uid, bool is_trusted);
void channels_disconnect(struct channels *all, int fd);

/* Writes a line for each channel: its enum channel_use for this user as one digit, a space, and
 * NAME@KEY. Returns the length. */
size_t channels_list(struct channels *all, uid_t uid, char out[static CHANNELS_LIST_MAX]);

/* Takes the message of an HTTP client, unless text is NULL, and fills in the answer. Of several
 * followers it has the one that is furthest behind. Returns the HTTP status. */
unsigned channels_exchange(struct channels *all, const uint8_t id[static 32], const char *text,
	size_t len, struct message *out);

/* Takes a request for the history (channel/history.h), and writes the response. Returns the HTTP
 * status. */
unsigned channels_history(struct channels *all, const uint8_t id[static 32], const char *text,
	size_t len, char out[static HISTORY_PAGE * HISTORY_ENTRY + 1]);

/* Announces what is due. Call it every few seconds. */
void channels_announce(
	struct channels *all, struct lookup *lookup, const struct line_addresses *addresses);

/* Shortens the announcements as a follower, so that the machine leaves the verdicts unless it is
 * back soon. It waits a moment for the servers. */
void channels_leave(struct channels *all, struct lookup *lookup);

void channels_write_metrics(struct channels *all, struct exposition *e);

#endif
