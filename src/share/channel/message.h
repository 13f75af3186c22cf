/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * message: all that programs say to each other about a channel, as JSON.
 *
 *     dht follow, dht publish ◀── its Unix socket ──▶ this machine's dht share
 *     dht follow, dht publish, dht progress ◀── /v1/channel/ID ──▶ the dht share of another
 *
 * Each side sends the newest records that it has, and keeps the newer ones. A follower adds its
 * status, and stays connected: so dht share knows when it has gone, and can pass it a record. A
 * follower and dht share also use this format to save a channel's records on the disk.
 */
#ifndef DHT_SHARE_CHANNEL_MESSAGE_H
#define DHT_SHARE_CHANNEL_MESSAGE_H

#include "share/channel/channel_state.h"
#include "share/channel/verdict.h"
#include "share/local/requests.h"
#include "share/progress/rollout.h"

#define MESSAGE_ROUTE "channel"
#define MESSAGE_MAX   LOCAL_MESSAGE_MAX
#define MESSAGE_PEERS 12

#define CHANNELS_FOLLOWERS 256 /* of one dht share; a further follower gets is_full */

/* Some followers of the channel, which a publisher has asked a dht share to remember (fleet.h). */
struct message_peers {
	size_t count;
	struct addr at[MESSAGE_PEERS];
};

static inline bool message_peers_equal(const struct message_peers *a, const struct message_peers *b)
{
	size_t same = 0;

	while (same < a->count && addr_equal(&a->at[same], &b->at[same]))
		same++;
	return same == a->count && same == b->count;
}

struct message {
	struct channel channel;
	struct channel_state state;
	bool has_follower;
	struct follower_status follower;
	struct message_peers peers;
	bool knows_signers; /* its sender can verify grants; message_write() always says so */

	/* From dht share. */
	struct addr at;    /* the address that identifies its machine in verdicts; or port 0 */
	uint64_t known_s;  /* seconds since it first heard of the channel, plus 1; 0: not sent */
	bool is_announced; /* its dht servers have stored its last announcement as a follower */
	struct rollout_names names; /* not signed */
	/* Sent only to local programs: another known channel with the same name and a different
	 * key; or "". */
	char namesake[CHANNEL_TEXT_MAX];
	bool is_full; /* sent only to a local follower: there is no room for it */
};

/* Returns the length of the text, or 0 if out of memory. */
size_t message_write(const struct message *m, char out[static MESSAGE_MAX]);

/* Accepts any bytes, and ignores unknown fields. Returns false if the text is no message, has a
 * record that is not signed for its channel, or is about another channel than `expected`, which may
 * be NULL. */
[[nodiscard]] bool message_read(
	struct message *m, const char *text, size_t len, const struct channel *expected);

/* Reads a file below `folder`. Unless `all` is NULL, it gets the whole JSON value, which the caller
 * releases. Returns 0, an errno, or EBADMSG if the file has no message. */
[[nodiscard]] int message_load(struct message *m, json_t **all, int folder, const char *name);

/* Writes the message to a file below `folder`, replacing the old file. more: an object with further
 * fields, which is released; or NULL. It works on a full disk too, if the file exists. Returns 0 or
 * an errno. */
int message_save(const struct message *m, json_t *more, int folder, const char *name, bool syncs);

/* Returns the follower's entry in a machine's description (share/machines.h). A follower that has
 * stopped is "failing". */
json_t *message_summarize(const struct message *m);

/* Reads the fields that a follower's status and its saved state have in common. */
struct refusals message_read_refusals(const json_t *object);

#endif
