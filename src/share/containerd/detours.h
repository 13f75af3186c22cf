/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * detours: a relay downloads a blob from other machines for its client, containerd. If those
 * machines are slow, the relay gives up, and containerd makes a "detour" to the registry. This
 * module decides when to give up. It also remembers what went wrong with the latest blobs, for the
 * client's next request.
 *
 * The registry's speed is unknown, so the threshold is fixed. A relay gives up if it has waited
 * DETOUR_WINDOW_MS for the network, and in that time all relays together have received less than
 * DETOUR_RATE bytes per second.
 *
 * After a response is cut short, containerd asks the mirror again. It must get 404, so that it
 * turns to the registry. It must also get 404 whenever it resumes that blob later, because the
 * registry is then sending it.
 *
 * If containerd asks for the blob in a new pull, however, the registry has failed too. A request
 * belongs to a new pull if it starts at the first byte, or if it follows a request for a manifest
 * and its offset is no higher than that of the previous request. Slow machines are then better than
 * none, so no relay gives up for DETOUR_MEMORY_MS. For the blob's repository, that time is extended
 * as long as slow downloads follow each other within DETOUR_GAP_MS.
 *
 * All functions are thread-safe.
 */
#ifndef DHT_SHARE_CONTAINERD_DETOURS_H
#define DHT_SHARE_CONTAINERD_DETOURS_H

#include <pthread.h>
#include <stdint.h>

#include "share/containerd/ingest.h"

#define DETOUR_RATE      1000000 /* bytes per second */
#define DETOUR_WINDOW_MS 5000
#define DETOUR_MEMORY_MS 600000
#define DETOUR_GAP_MS    60000 /* between two slow downloads of one pull */
#define DETOUR_BLOBS     64    /* the oldest is forgotten */

enum detour {
	DETOUR_NONE,
	DETOUR_NO_LINE, /* a line of machines sent wrong bytes, or none in time: join no line */
	DETOUR_CUT,     /* the download was slow, and the response was cut short */
	DETOUR_SENT,    /* the download was slow, and a 404 sent the client to the registry */
	DETOUR_RETRY,   /* the download was slow, and the client has begun a new pull since */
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

/* Returns how to treat a request, from what happened to its blob before. Call it once for each
 * request. With DETOUR_SENT the caller responds with 404, and with DETOUR_RETRY it uses slow
 * machines too. It never returns DETOUR_CUT. */
enum detour detours_ask(struct detours *d, const struct detour_request *r, uint64_t now_ms);

/* Whether a new pull of containerd has queued a blob that was slow in the previous pull. If so,
 * this has the same effect as detours_ask() for that blob. It is needed because containerd 2.1 and
 * later ask for layers in any order, so requests for other layers may come first. */
bool detours_finds_retry(struct detours *d, const struct ingest_stores *stores, uint64_t now_ms);

/* A relay's progress at one moment. */
struct detour_sample {
	uint64_t waited_ms; /* total time that it has waited for the network */
	uint64_t size;      /* bytes of its blob so far */
	uint64_t loaded;    /* bytes that all relays together have received */
};

/* Whether a relay should give up. `left` is the number of bytes that it still needs. The caller
 * stores *last between calls. This function sets it to *now after each DETOUR_WINDOW_MS of
 * waiting. */
bool detours_is_slow(struct detours *d, const struct detour_request *r, struct detour_sample *last,
	const struct detour_sample *now, uint64_t left, uint64_t now_ms);

#endif
