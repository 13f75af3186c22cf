/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * announcer: announces the hashes of the shared files to the directory, through libdht's
 * non-blocking calls.
 *
 * A hash is announced when the first file has it, and withdrawn when no file has it any more. An
 * announcement and a withdrawal of the same hash are never in flight together, because they could
 * arrive in the wrong order.
 *
 * For renewals the hashes are split by their index into groups that fill whole datagrams. A group
 * is renewed at once, before the first of its records expires. The groups' renewals are staggered,
 * so that the directory gets an even flow of datagrams.
 */
#ifndef DHT_FOLDER_ANNOUNCER_H
#define DHT_FOLDER_ANNOUNCER_H

#include <pthread.h>

#include "client/dht.h"
#include "folder/contents.h"

#define ANNOUNCER_GROUP 1008 /* hashes in a group: 28 datagrams of 36 */

struct announcer_group {
	uint64_t due_ms; /* when to renew the group; 0: none of its hashes is announced */
	bool in_turn;    /* the first renewal, which staggers the groups, is done */
};

/* A slot for one request in flight. */
struct announcer_flight {
	struct announcer *announcer;
	struct dht_request *request; /* NULL: the slot is free */
	uint32_t content;
	uint32_t next; /* the index of the next free slot */
};

struct announcer {
	struct dht *dht; /* NULL: nothing is announced */
	struct contents *contents;
	pthread_mutex_t *lock; /* held when a hash is removed from contents */
	struct dht_put_options *places;
	size_t place_count;
	/* called when the directory gains or loses a hash */
	void (*told)(void *arg, uint32_t content);
	void *arg;

	uint32_t first, last; /* the queue of contents to be announced or withdrawn */
	uint32_t queued;      /* the length of the queue */
	uint64_t since_ms;    /* since when the queue's first hash waits; 0: not set yet */
	struct announcer_flight *flights;
	uint32_t flight_count, free; /* `free` is the index of the first unused entry of flights */
	uint32_t asked;              /* requests in flight */
	size_t there;                /* hashes that the directory has */
	/* hashes whose files are all on hung mounts; set by the caller */
	size_t withheld;
	struct announcer_group *groups;
	size_t group_count;
	uint64_t now_ms;  /* the time of the last announcer_run() */
	uint64_t hold_ms; /* after a timeout, nothing is sent before this time */
	uint32_t ttl_s;   /* the shortest TTL that a server has granted; 0: none yet */
	int error;        /* enum dht_error: why the last request failed; 0: it worked */
	bool stopping;    /* every hash is to be withdrawn */
};

/* The caller sets dht, contents, lock and told first. places, the provider addresses to announce,
 * are copied. Returns false when out of memory. */
bool announcer_init(struct announcer *a, const struct dht_put_options *places, size_t count);

/* Cancels the requests in flight, and frees the announcer's memory. */
void announcer_fini(struct announcer *a);

/* Call this when a hash has got its first usable file, or has lost its last one. The announcer
 * later announces or withdraws the hash, and may remove it from contents. */
void announcer_changed(struct announcer *a, uint32_t content);

/* Starts the requests that are due; dht_process() then sends them. Returns false when out of
 * memory. */
bool announcer_run(struct announcer *a, uint64_t now_ms);

/* Returns when to call announcer_run() next, or UINT64_MAX if only a change makes that
 * necessary. */
uint64_t announcer_due_ms(const struct announcer *a);

/* Begins to withdraw all hashes. Nothing is announced after this call. */
void announcer_stop(struct announcer *a);

/* Returns the directory's last reply for the hash, as an enum dht_status. Returns DHT_NO_ANSWER if
 * no request was sent yet, or the reply has not come. */
uint8_t announcer_status(const struct announcer *a, uint32_t content);

/* Whether no request is in flight, and the queue is empty or waits for a retry. */
bool announcer_idle(const struct announcer *a);

#endif
