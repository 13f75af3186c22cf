/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reuse: gets files from this machine, so that they do not cross the network again.
 *
 * One source is this machine's dht share (line/lend_protocol.h): the one that shares the target, or
 * else the one that has the machine's own socket.
 *
 * The other is a dht fetch of the same user that is loading the same file or list. The first fetch
 * claims the hash, by binding an abstract Unix socket that is named after it. The others connect,
 * and wait. When the first is done, it lends them its file or folder. If it fails or dies, the next
 * one gets the claim. If it is stopped, the others go on alone.
 *
 * Nothing that comes from here is trusted: the caller verifies its copy.
 */
#ifndef DHT_SHARE_FETCH_REUSE_H
#define DHT_SHARE_FETCH_REUSE_H

#include "folder/folders.h"
#include "share/line/lend_protocol.h"

struct reporter;
struct session;

struct reuse {
	struct session *session;
	struct reporter *reporter; /* is told of a wait; the caller may set it */
	struct folders_top top;    /* names the socket of dht share; zeros: the machine's own */
	uint64_t rate;             /* the fetch's rate limit, or 0 */
	int share;                 /* the connection to it, or -1 */
	int claim;                 /* the listening socket, or -1 */
};

/* Finds the dht share for a fetch to this path, which need not exist. */
void reuse_init(struct reuse *r, struct session *s, const char *path, uint64_t rate);

/* Gives up a claim too. */
void reuse_fini(struct reuse *r);

/* Sets has[i] to 0 if dht share says that it lacks the i-th of these LEND_MANY hashes. */
void reuse_ask_many(struct reuse *r, const uint8_t *hashes, uint8_t has[static LEND_MANY]);

/* Returns a descriptor of the regular file that dht share has for this hash, or -1. */
int reuse_borrow(struct reuse *r, const uint8_t sha256[static 32]);

/* Claims the hash, and returns -1. If another fetch has claimed it, this prints the note,
 * waits, and returns a descriptor of that fetch's result instead. */
int reuse_claim(struct reuse *r, const uint8_t sha256[static 32], const char *note);

/* Gives up the claim, if there is one, and lends the file or folder to those that wait. */
void reuse_release(struct reuse *r, int folder, const char *name);

#endif
