/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * reuse: gets files from this machine, so that they do not cross the network again.
 *
 * The first source is a dht share on this machine (local/lend_protocol.h). It is the dht share that
 * shares the destination, or else the one on the machine's general socket (session/sharer.h).
 *
 * The second source is another dht fetch of the same user that is downloading the same file or
 * list. The first fetch claims the hash, by binding an abstract Unix socket that is named after it.
 * Later fetches connect, and wait. When the first is done, it sends them a descriptor of its file
 * or folder. If it fails or dies, one of the waiting fetches gets the claim. If it is suspended, as
 * by Ctrl-Z, the others download for themselves.
 *
 * Nothing that comes from here is trusted: the caller verifies its copy.
 */
#ifndef DHT_SHARE_FETCH_REUSE_H
#define DHT_SHARE_FETCH_REUSE_H

#include "folder/folders.h"
#include "share/local/lend_protocol.h"

struct reporter;
struct session;

struct reuse {
	struct session *session;
	struct reporter *reporter; /* is told of a wait; the caller may set it */
	struct folders_top top;    /* names the socket of dht share; zeros: the machine's own */
	uint64_t rate;             /* the fetch's rate limit, or 0 */
	int share;                 /* the connection to it, or -1 */
	int claim;                 /* the listening socket, or -1 */
	bool is_private; /* the file that was lent last may be; one from a fetch always may */
};

/* Finds the dht share for a fetch to this path, which need not exist. */
void reuse_init(struct reuse *r, struct session *s, const char *path, uint64_t rate);

/* Gives up a claim too. */
void reuse_fini(struct reuse *r);

/* Asks dht share about LEND_MANY hashes at once. Sets has[i] to 0 if dht share says that it lacks
 * hash number i. Otherwise, and if there is no answer, has[i] is not 0. */
void reuse_ask_many(struct reuse *r, const uint8_t *hashes, uint8_t has[static LEND_MANY]);

/* Returns a descriptor of the regular file that dht share has for this hash, or -1. */
int reuse_borrow(struct reuse *r, const uint8_t sha256[static 32]);

/* Tries to claim the hash. If another fetch holds the claim, prints `note`, waits for that fetch,
 * and returns a descriptor of its file or folder. Returns -1 if the caller has to download, usually
 * because it now holds the claim. */
int reuse_claim(struct reuse *r, const uint8_t sha256[static 32], const char *note);

/* Gives up the claim, if there is one, and lends the file or folder to those that wait. */
void reuse_release(struct reuse *r, int folder, const char *name);

#endif
