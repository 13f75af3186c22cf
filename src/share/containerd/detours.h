/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * detours: decides when a relay sends its client to the registry because other machines are slow,
 * and remembers what has gone wrong with the latest blobs, for the client's next request.
 *
 * Nobody knows how fast the registry would be. So the rule is a fixed one: all relays together have
 * received less than DETOUR_RATE while one has waited DETOUR_WINDOW_MS for the network.
 *
 * After a response that is cut short, containerd asks the mirror again, and has to get 404. So it
 * has whenever it resumes that blob, as the registry is sending it then. But if it asks for the
 * blob in a new pull, the registry has not delivered either. Such a request is for the first byte,
 * or it follows a manifest and has got no further than the last one. Then no relay gives up for
 * DETOUR_MEMORY_MS, nor one of that repository as long as one slow download follows the other. All
 * functions are thread-safe.
 */
#ifndef DHT_SHARE_CONTAINERD_DETOURS_H
#define DHT_SHARE_CONTAINERD_DETOURS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "share/containerd/ingest.h"

#define DETOUR_RATE      1000000 /* bytes per second */
#define DETOUR_WINDOW_MS 5000
#define DETOUR_MEMORY_MS 600000
#define DETOUR_GAP_MS    60000 /* between two slow downloads of one pull */
#define DETOUR_BLOBS     64    /* the oldest is forgotten */

enum detour {
	DETOUR_NONE,
	DETOUR_NO_LINE, /* a line has sent wrong bytes, or none in time */
	DETOUR_CUT,     /* it was slow, and the response was cut short */
	DETOUR_SENT,    /* it was slow, and the client has got 404 */
	DETOUR_RETRY,   /* it was slow, and that pull is over */
};

struct detour_request {
	uint8_t sha256[32];
	uint8_t repository[32]; /* a hash of its name */
	uint64_t first;         /* the first byte that the client asks for */
};

/* The caller initializes the lock, and zeros the rest. */
struct detours {
	pthread_mutex_t lock;
	struct detour_blob {
		struct detour_request request; /* the last that was sent to the registry */
		enum detour kind;
		uint64_t ms, patient_until_ms;
	} blobs[DETOUR_BLOBS];
	unsigned count;
	uint64_t patient_until_ms;
};

void detours_note(
	struct detours *d, const struct detour_request *r, enum detour kind, uint64_t now_ms);

/* The client has asked for a manifest of this repository. */
void detours_begin_pull(struct detours *d, const uint8_t repository[static 32]);

/* Call it once for each request. After DETOUR_SENT the caller responds with 404, and after
 * DETOUR_RETRY it uses slow machines too. It never returns DETOUR_CUT. */
enum detour detours_ask(struct detours *d, const struct detour_request *r, uint64_t now_ms);

/* Whether containerd has queued a blob in a new pull that was slow in the last one. That counts as
 * its request: since 2.1 containerd asks for the layers in any order, so others may come first. */
bool detours_finds_retry(struct detours *d, const struct ingest_stores *stores, uint64_t now_ms);

/* How far a relay is. */
struct detour_sample {
	uint64_t waited_ms; /* for the network */
	uint64_t size;      /* of its download */
	uint64_t loaded;    /* by all relays */
};

/* Whether a relay should give up, with `left` bytes to come. It keeps *last, which this renews
 * after each window. */
bool detours_is_slow(struct detours *d, const struct detour_request *r, struct detour_sample *last,
	const struct detour_sample *now, uint64_t left, uint64_t now_ms);

#endif
