/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * message: all that programs say to each other about a channel, as JSON.
 *
 *     dht follow, dht publish ◀── its Unix socket ──▶ this machine's dht share
 *     dht follow, dht publish, dht progress ◀── /v1/channel/ID ──▶ the dht share of another
 *
 * Each side sends the newest record that it has, and keeps the newer of the two. A follower adds
 * its status, and stays connected: so dht share knows when it has gone, and can pass it a record.
 * A message is also what both keep on their disks.
 */
#ifndef DHT_SHARE_FOLLOW_MESSAGE_H
#define DHT_SHARE_FOLLOW_MESSAGE_H

#include "share/follow/record.h"
#include "share/progress/report.h"

#define MESSAGE_ROUTE "channel"
#define MESSAGE_MAX   4096

/* As a report, it is for people and verdicts. It never decides what a machine runs. */
struct follower_status {
	uint32_t current;     /* the release that the link leads to; 0: none */
	uint32_t sequence;    /* the newest release that the follower knows of, */
	uint8_t list[32];     /* with its list, */
	struct report report; /* and how far it is with that */
	bool is_once;         /* it runs with --once */
	bool is_gone;         /* it has ended; if it says so itself, for good */
};

struct message {
	struct channel channel;
	struct record record;
	bool has_follower;
	struct follower_status follower;
	struct addr at; /* from dht share to its own machine: where others reach it; or port 0 */
};

/* Returns the length of the text, or 0 if out of memory. */
size_t message_write(const struct message *m, char out[static MESSAGE_MAX]);

/* Accepts any bytes, and ignores unknown fields. Returns false if the text is no message, has a
 * record that is not signed for its channel, or is about another channel than `expected`, which may
 * be NULL. */
bool message_read(struct message *m, const char *text, size_t len, const struct channel *expected);

/* Reads a file below `folder`. Unless `all` is NULL, it gets the whole JSON value, which the caller
 * releases. Returns 0, an errno, or EBADMSG if the file has no message. */
int message_load(struct message *m, json_t **all, int folder, const char *name);

/* Replaces such a file, and syncs it. more: an object with further fields, which is released; or
 * NULL. It works on a full disk too, if the file exists. Returns 0 or an errno. */
int message_save(const struct message *m, json_t *more, int folder, const char *name);

/* Whether the follower has switched to this release, and its command has succeeded. */
bool follower_has(const struct follower_status *f, const struct record *r);

#endif
