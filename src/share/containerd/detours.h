/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * detours: decides when a relay sends its client to the registry because other machines are slow,
 * and remembers what has gone wrong with the latest blobs, for the client's next request.
 *
 * Nobody knows how fast the registry would be. So the rule is a fixed one: all relays together have
 * received less than DETOUR_RATE while one has waited DETOUR_WINDOW_MS for the network.
 *
 * After a response that is cut short, containerd asks the mirror again, and has to get 404. If it
 * comes back once more, the registry has not delivered either. Then no relay gives up for
 * DETOUR_MEMORY_MS. All functions are thread-safe.
 */
#ifndef DHT_SHARE_CONTAINERD_DETOURS_H
#define DHT_SHARE_CONTAINERD_DETOURS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define DETOUR_RATE      1000000 /* bytes per second */
#define DETOUR_WINDOW_MS 5000
#define DETOUR_MEMORY_MS 600000
#define DETOUR_BLOBS     64 /* the oldest is forgotten */

enum detour {
	DETOUR_NONE,
	DETOUR_NO_LINE, /* a line has sent wrong bytes, or none in time */
	DETOUR_CUT,     /* it was slow, and the response was cut short */
	DETOUR_SENT,    /* it was slow, and the client has got 404 */
};

/* The caller initializes the lock, and zeros the rest. */
struct detours {
	pthread_mutex_t lock;
	struct detour_blob {
		uint8_t sha256[32];
		enum detour kind;
		uint64_t ms;
	} blobs[DETOUR_BLOBS];
	unsigned count;
	uint64_t patient_until_ms;
};

void detours_note(
	struct detours *d, const uint8_t sha256[static 32], enum detour kind, uint64_t now_ms);

/* Call it once for each request. Returns what was last noted of the blob. After DETOUR_CUT the
 * caller responds with 404. */
enum detour detours_ask(struct detours *d, const uint8_t sha256[static 32], uint64_t now_ms);

/* How far a relay is. */
struct detour_sample {
	uint64_t waited_ms; /* for the network */
	uint64_t size;      /* of its download */
	uint64_t loaded;    /* by all relays */
};

/* Whether a relay should give up, with `left` bytes to come. It keeps *last, which this renews
 * after each window. */
bool detours_is_slow(struct detours *d, struct detour_sample *last, const struct detour_sample *now,
	uint64_t left, uint64_t now_ms);

#endif
