/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * announcer: announces the hashes of the shared files. It keeps them in a libdht set
 * (dht_keep_open()), and updates that set as files come and go.
 *
 * A hash is added when the first file has it, and removed when no file has it any more. libdht
 * announces, renews, retries and withdraws, and announces again what the directory has lost. The
 * announcer records the results in a struct contents. It frees a hash's entry in that table
 * once no file has the hash, and the directory no longer has it either.
 */
#ifndef DHT_FOLDER_ANNOUNCER_H
#define DHT_FOLDER_ANNOUNCER_H

#include <pthread.h>

#include "client/dht.h"
#include "folder/contents.h"
#include "folder/folders.h"

struct announcer {
	struct dht *dht; /* NULL: nothing is announced */
	struct contents *contents;
	pthread_mutex_t *lock;   /* held when a hash is removed from contents */
	void (*lost)(void *arg); /* called when the directory has lost its records */
	void *arg;

	struct dht_keep *set; /* NULL: there is no address to announce */
	/* A list of our former addresses whose announcements are still being withdrawn. */
	struct leaving *leaving;
	uint32_t first, last; /* the queue of contents that have changed */
	uint32_t queued;      /* the length of the queue */
	uint64_t since_ms;    /* when the queue's first hash began to wait; 0: not set yet */
	size_t there;         /* hashes that the directory has */
	size_t withheld;      /* hashes that have files, but fail contents_is_offered() */
	uint32_t ttl_s;       /* the shortest TTL that a server has granted; 0: none yet */
	int error;            /* enum dht_error: why the last request failed; 0: none is failing */
	bool expects_more;    /* set by the caller: more files are waiting to be hashed */
	/* A rate limit for sending at once, without waiting to fill a batch. Each send moves this
	 * time further into the future. If it is too far ahead, hashes wait for a batch. */
	uint64_t paid_ms;
	bool stopping; /* every hash is to be withdrawn */
};

/* The caller sets dht, contents, lock and lost first. `places` are the provider addresses to
 * announce; they are copied. Returns false when out of memory. */
bool announcer_init(struct announcer *a, const struct dht_put_options *places, size_t count);

/* Cancels the requests in flight, and frees the set. libdht's handle must still be open. */
void announcer_fini(struct announcer *a);

/* Changes the provider addresses that are announced. Returns false when out of memory. */
bool announcer_move(struct announcer *a, const struct folders_move *move);

/* Call this when a hash has got its first usable file, or has lost its last one. The announcer
 * later announces or withdraws the hash, and may remove it from contents. */
void announcer_changed(struct announcer *a, uint32_t content);

/* Hands the changes that are due to libdht; dht_process() then sends them. Returns false when out
 * of memory. */
bool announcer_run(struct announcer *a, uint64_t now_ms);

/* Returns when to call announcer_run() next, or UINT64_MAX if only a change makes that
 * necessary. */
uint64_t announcer_due_ms(const struct announcer *a);

/* Begins to withdraw all hashes. Nothing is announced after this call. */
void announcer_stop(struct announcer *a);

/* Returns the directory's last reply for the hash, as an enum dht_status. Returns DHT_NO_ANSWER if
 * no request was sent yet, or the reply has not come. */
uint8_t announcer_status(const struct announcer *a, uint32_t content);

/* Whether every announcement and withdrawal has been tried at least once. */
bool announcer_idle(const struct announcer *a);

#endif
