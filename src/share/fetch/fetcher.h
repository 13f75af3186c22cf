/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fetcher: puts the file with a given hash at a given path. `dht fetch` does this for each file.
 *
 *     place.h opens HASH.part ─▶ download.h fills it ─▶ place.h renames it
 *                                └─▶ line/door.h: this machine's dht share passes it on meanwhile
 *
 * One fetcher handles any number of files, one after the other, and reuses its connections. Once
 * the directory has failed to answer, it is not asked for further files. The calling thread blocks.
 */
#ifndef DHT_SHARE_FETCH_FETCHER_H
#define DHT_SHARE_FETCH_FETCHER_H

#include "share/fetch/download.h"
#include "share/fetch/place.h"
#include "share/neighbours.h"

struct session;

struct fetcher_progress {
	const char *name; /* the file's name */
	uint64_t bytes;   /* downloaded so far */
	uint64_t total;   /* 0: not known */
	const char *from; /* an address, or a URL's scheme and host; NULL: no transfer now */
};

struct fetcher {
	/* The caller sets these, and zeros the rest. */
	struct session *session; /* receives errors and messages */
	/* Called when a download begins, as bytes arrive, and about ten times a second. Called with
	 * NULL at the end and before a message is printed: it must then clear its line on the
	 * terminal. */
	void (*progress)(void *arg, const struct fetcher_progress *p);
	void *arg;

	struct download download; /* its assembly records where the last file came from */
	struct place place;       /* the paths of the last file */
	int unanswered;           /* the enum dht_error of a failed lookup, or 0 */
};

/* Starts the finder. Returns 0, or the exit status of the error. Call fetcher_fini() either way. */
int fetcher_init(struct fetcher *f, const struct neighbours *near);
void fetcher_fini(struct fetcher *f);

/* Fetches one file, unless it is already there with the right hash. hash: a SHA-256. to: as for
 * place_find(). url: the fallback if no neighbour has the file, or NULL. Returns 0, or the exit
 * status of the error, which is stored in the session. */
int fetcher_get(struct fetcher *f, const struct dht_hash *hash, const char *to, const char *url);

#endif
