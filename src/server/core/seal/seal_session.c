/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/seal/seal_session.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/budget.h"
#include "base/hmap.h"
#include "base/keyed.h"
#include "base/link.h"
#include "base/spin.h"
#include "core/seal/seal_skew.h"
#include "core/seal/seal_window.h"

#define CHAINS 4096u
/* locks; a hash's low bits choose both chain and lock, so each chain has one lock */
#define SHARDS 16u
#define VOIDS  4096u

/* A session's replay windows, in a small hash table by stream. Most sessions have few streams, so
 * the chains are short. */
struct windows {
	struct window *chains[16];
};

#define WINDOW_CHAINS (sizeof(struct windows) / sizeof(struct window *))

struct session {
	struct hmap_node by_start, by_id;
	struct session *next_free;
	uint8_t start[SEAL_START_LEN];
	struct addr id;
	uint64_t floor_us;          /* send time of its PROOF; anything sent earlier is refused */
	_Atomic(uint64_t) heard_us; /* time of its last envelope; UINT64_MAX: ended */
	struct skew skew;
	struct windows windows;
};

struct shard {
	struct spin lock;
	uint8_t apart[63]; /* keeps each lock in a cache line of its own */
};

struct sessions {
	uint8_t secret[KEYED_KEY_LEN];
	struct spin book;
	struct shard shards[SHARDS];
	struct hmap by_start, by_id;
	struct session *free;
	size_t fresh; /* index of the first never-used entry in list[], whose memory is untouched */
	uint64_t challenged_us;  /* when the last challenge was given out */
	uint64_t void_us[VOIDS]; /* by hash of a server's id: older challenges are invalid */
	struct budget budget;    /* limits the number of windows */
	struct hmap_node *chains[2][CHAINS];
	struct session list[SEAL_SESSIONS];
};

static uint64_t start_fingerprint(
	const struct sessions *ss, const uint8_t start[static SEAL_START_LEN])
{
	return keyed_hash64(ss->secret, start, SEAL_START_LEN);
}

static struct spin *lock_of(struct sessions *ss, uint64_t fingerprint)
{
	return &ss->shards[fingerprint % SHARDS].lock;
}

static uint64_t *void_of(struct sessions *ss, uint64_t fingerprint)
{
	return &ss->void_us[fingerprint / CHAINS % VOIDS];
}

/* Invalidates the server's challenges that were issued before `us`. The caller holds ss->book. */
static void void_before(struct sessions *ss, uint64_t fingerprint, uint64_t us)
{
	if (us > *void_of(ss, fingerprint))
		*void_of(ss, fingerprint) = us;
}

struct sessions *sessions_new(const uint8_t secret[static 16])
{
	struct sessions *ss = calloc(1, sizeof(*ss));

	if (!ss)
		return NULL;
	memcpy(ss->secret, secret, sizeof(ss->secret));
	hmap_init(&ss->by_start, ss->chains[0], CHAINS);
	hmap_init(&ss->by_id, ss->chains[1], CHAINS);
	ss->budget.max = SEAL_WINDOWS;
	return ss;
}

static struct window *window_new(struct sessions *ss)
{
	if (!budget_take(&ss->budget, 1))
		return NULL;
	struct window *w = calloc(1, sizeof(*w));
	if (!w)
		budget_give(&ss->budget, 1);
	return w;
}

/* Frees w and all windows after it. */
static void chain_free(struct sessions *ss, struct window *w)
{
	while (w) {
		struct window *next = w->next;
		free(w);
		budget_give(&ss->budget, 1);
		w = next;
	}
}

static void windows_free(struct sessions *ss, const struct windows *windows)
{
	for (size_t i = 0; i < WINDOW_CHAINS; i++)
		chain_free(ss, windows->chains[i]);
}

void sessions_free(struct sessions *ss)
{
	if (!ss)
		return;
	for (size_t i = 0; i < ss->fresh; i++)
		windows_free(ss, &ss->list[i].windows);
	free(ss);
}

/* The caller holds the shard's lock. */
static struct session *find_start(
	const struct sessions *ss, const uint8_t start[static SEAL_START_LEN], uint64_t fingerprint)
{
	for (struct hmap_node *n = hmap_first(&ss->by_start, fingerprint); n; n = hmap_next(n)) {
		struct session *x = container_of(n, struct session, by_start);
		if (memcmp(x->start, start, SEAL_START_LEN) == 0)
			return x;
	}
	return NULL;
}

/* The caller holds the lock ss->book. */
static struct session *find_id(
	const struct sessions *ss, const struct addr *id, uint64_t fingerprint)
{
	for (struct hmap_node *n = hmap_first(&ss->by_id, fingerprint); n; n = hmap_next(n)) {
		struct session *x = container_of(n, struct session, by_id);
		if (addr_equal(&x->id, id))
			return x;
	}
	return NULL;
}

/* Returns the replay window of one of the sender's threads (`stream`). If it has none yet, uses
 * *spare as its window. Returns NULL if that is NULL, too. */
static struct window *window_of(struct session *x, uint16_t stream, struct window **spare)
{
	struct window **chain = &x->windows.chains[stream % WINDOW_CHAINS], *w = *chain;

	while (w && w->stream != stream)
		w = w->next;
	if (!w && *spare) {
		w = *spare;
		*spare = NULL;
		w->stream = stream;
		w->next = *chain;
		*chain = w;
	}
	return w;
}

/* Checks a packet against its session's IP and replay window. Returns SEAL_FULL if the stream needs
 * a window and *spare is NULL. The caller holds the shard's lock. */
static enum seal_reason admit(
	struct session *x, const struct now *now, struct packet *pkt, struct window **spare)
{
	if (!ip_equal(&x->id.ip, &pkt->from.ip))
		return SEAL_WRONG_ADDRESS;
	if (pkt->time_us < x->floor_us)
		return SEAL_REPLAYED;
	struct window *w = window_of(x, pkt->stream, spare);
	if (!w)
		return SEAL_FULL;
	if (!window_take(w, pkt->count))
		return SEAL_REPLAYED;
	atomic_store_explicit(&x->heard_us, now->mono_us, memory_order_relaxed);
	pkt->known = true;
	pkt->id = x->id;
	pkt->sent_us = skew_ours(&x->skew, now->mono_us, pkt->time_us);
	return SEAL_OPENED;
}

static enum seal_reason try_admit(
	struct sessions *ss, const struct now *now, struct packet *pkt, struct window **spare)
{
	uint64_t fingerprint = start_fingerprint(ss, pkt->start16);
	enum seal_reason reason = SEAL_OPENED;

	spin_lock(lock_of(ss, fingerprint));
	struct session *x = find_start(ss, pkt->start16, fingerprint);
	if (x)
		reason = admit(x, now, pkt, spare);
	spin_unlock(lock_of(ss, fingerprint));
	return reason;
}

enum seal_reason sessions_admit(struct sessions *ss, const struct now *now, struct packet *pkt)
{
	struct window *spare = NULL;

	pkt->known = false;
	if (pkt->stream >= SEAL_STREAMS)
		return SEAL_FULL;
	if (pkt->count == 0)
		return SEAL_REPLAYED;
	enum seal_reason reason = try_admit(ss, now, pkt, &spare);
	if (reason == SEAL_FULL && (spare = window_new(ss)) != NULL)
		reason = try_admit(ss, now, pkt, &spare);
	chain_free(ss, spare);
	return reason;
}

void sessions_challenged(struct sessions *ss, uint64_t now_us)
{
	spin_lock(&ss->book);
	if (now_us > ss->challenged_us)
		ss->challenged_us = now_us;
	spin_unlock(&ss->book);
}

/* Ends a session. The caller holds ss->book, and frees the returned windows after unlocking. */
static struct windows end(struct sessions *ss, struct session *x)
{
	struct spin *lock = lock_of(ss, x->by_start.fingerprint);

	spin_lock(lock);
	hmap_remove(&ss->by_start, &x->by_start);
	struct windows windows = x->windows;
	x->windows = (struct windows){};
	spin_unlock(lock);
	hmap_remove(&ss->by_id, &x->by_id);
	void_before(ss, x->by_id.fingerprint, ss->challenged_us + 1);
	atomic_store_explicit(&x->heard_us, UINT64_MAX, memory_order_relaxed);
	x->next_free = ss->free;
	ss->free = x;
	return windows;
}

/* Returns the session that has been silent for the longest, or NULL if there is none. The caller
 * holds ss->book. */
static struct session *least_heard(struct sessions *ss)
{
	struct session *least = NULL;
	uint64_t least_us = UINT64_MAX;

	for (size_t i = 0; i < ss->fresh; i++) {
		uint64_t us = atomic_load_explicit(&ss->list[i].heard_us, memory_order_relaxed);
		if (us < least_us) {
			least = &ss->list[i];
			least_us = us;
		}
	}
	return least;
}

/* Allocates the first replay window of a new session. If all are in use, evicts the session that
 * has been silent for the longest: its server may be long gone. */
static struct window *first_window(struct sessions *ss)
{
	struct window *w = window_new(ss);
	struct windows ended = {};

	if (w)
		return w;
	spin_lock(&ss->book);
	struct session *x = least_heard(ss);
	if (x)
		ended = end(ss, x);
	spin_unlock(&ss->book);
	windows_free(ss, &ended);
	return window_new(ss);
}

/* Returns an unused session. To get one, it ends the same server's previous session, or, if all are
 * in use, the one that has been silent for the longest. *ended gets the windows of that session.
 * The caller holds ss->book. */
static struct session *take_session(
	struct sessions *ss, const struct addr *id, uint64_t fingerprint, struct windows *ended)
{
	struct session *older = find_id(ss, id, fingerprint), *x;

	if (older)
		*ended = end(ss, older);
	else if (!ss->free && ss->fresh == SEAL_SESSIONS)
		*ended = end(ss, least_heard(ss));
	if (!ss->free)
		return &ss->list[ss->fresh++];
	x = ss->free;
	ss->free = x->next_free;
	return x;
}

/* The part of sessions_add() that creates the session. The caller holds ss->book. */
static struct windows add_session(struct sessions *ss, const struct now *now, struct packet *pkt,
	const struct addr *id, uint64_t asked_us, struct window **spare)
{
	uint64_t by_id = keyed_addr64(ss->secret, id),
		 by_start = start_fingerprint(ss, pkt->start16);
	struct windows ended = {};
	struct session *x = take_session(ss, id, by_id, &ended);

	memcpy(x->start, pkt->start16, sizeof(x->start));
	x->id = *id;
	x->floor_us = pkt->time_us;
	skew_init(&x->skew, now->mono_us, &(struct skew_sample){asked_us, pkt->time_us});
	void_before(ss, by_id, asked_us);
	hmap_add(&ss->by_id, &x->by_id, by_id);
	spin_lock(lock_of(ss, by_start));
	enum seal_reason reason = admit(x, now, pkt, spare);
	assert(reason == SEAL_OPENED);
	hmap_add(&ss->by_start, &x->by_start, by_start);
	spin_unlock(lock_of(ss, by_start));
	return ended;
}

static bool has_session(struct sessions *ss, const uint8_t start[static SEAL_START_LEN])
{
	uint64_t fingerprint = start_fingerprint(ss, start);

	spin_lock(lock_of(ss, fingerprint));
	bool has = find_start(ss, start, fingerprint) != NULL;
	spin_unlock(lock_of(ss, fingerprint));
	return has;
}

bool sessions_add(struct sessions *ss, const struct now *now, struct packet *pkt,
	const struct addr *id, uint64_t asked_us)
{
	struct window *spare = first_window(ss);
	struct windows ended = {};

	assert(!pkt->known && pkt->stream < SEAL_STREAMS && pkt->count != 0);
	if (!spare)
		return false;
	spin_lock(&ss->book);
	bool there = has_session(ss, pkt->start16);
	if (!there && asked_us >= *void_of(ss, keyed_addr64(ss->secret, id)))
		ended = add_session(ss, now, pkt, id, asked_us, &spare);
	spin_unlock(&ss->book);
	chain_free(ss, spare);
	windows_free(ss, &ended);
	if (there) /* another thread has made the session: treat this packet like any other */
		return sessions_admit(ss, now, pkt) == SEAL_OPENED && pkt->known;
	return pkt->known;
}

void sessions_sample(
	struct sessions *ss, const struct now *now, const struct packet *pkt, uint64_t asked_us)
{
	uint64_t fingerprint = start_fingerprint(ss, pkt->start16);

	spin_lock(lock_of(ss, fingerprint));
	struct session *x = find_start(ss, pkt->start16, fingerprint);
	if (x)
		skew_learn(&x->skew, now->mono_us, &(struct skew_sample){asked_us, pkt->time_us});
	spin_unlock(lock_of(ss, fingerprint));
}

bool sessions_find(struct sessions *ss, const struct addr *id, uint64_t *start)
{
	spin_lock(&ss->book);
	const struct session *x = find_id(ss, id, keyed_addr64(ss->secret, id));
	if (x)
		*start = load_be64(x->start);
	spin_unlock(&ss->book);
	return x != NULL;
}
