/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * flusher: decides when the keeper's batches are written, and what follows when the disk fails.
 *
 *     flusher_next() ── a step ──▶ the caller does it ──▶ flusher_fail(), if that failed
 *          ▲                                                   │
 *          └───────────────────────────────────────────────────┘
 *
 * It has no clock and does no I/O. So the storage thread (daemon/store/storage.h) and the simulator
 * run the same decisions, one with a file and the other with a map. A round writes all there is:
 *
 *     REST ─▶ OPEN ─▶ RENEW ─▶ WRITE ⇄ TELL ─▶ SETTLE ─▶ WELL ─▶ MEMBERS ─▶ REST
 *                     if spent                 if new
 *
 * What always holds:
 * - A round begins after each interval, and at once when somebody waits for it or a journal fills.
 * - A new list of members does not wait for a round, and begins none: REST ─▶ MEMBERS ─▶ REST.
 * - Answers that wait are told that they may leave only when a start would find what they promise.
 * - After a failure they are told that nothing is saved, and the next round begins after
 *   FLUSHER_RETRY_MS, neither earlier nor later.
 * - A spent file is not written to again. Everything goes to a new one, which replaces the old one
 *   when it is complete.
 * - A stop breaks off the round under way and begins a last one, even if the disk has just failed.
 */
#ifndef DHT_CORE_KEEP_FLUSHER_H
#define DHT_CORE_KEEP_FLUSHER_H

#include "core/keep/keeper.h"

#define FLUSHER_RETRY_MS 5000
#define FLUSHER_LOOK_MS  250 /* while it rests, the caller looks for news this often */

enum flusher_step {
	FLUSH_REST,    /* wait until flusher_until_us(), or until there is news */
	FLUSH_OPEN,    /* open the file if it is not; without its name it is spent */
	FLUSH_RENEW,   /* begin a new, empty file */
	FLUSH_WRITE,   /* write all of `batch`, or nothing */
	FLUSH_TELL,    /* wake the lanes whose answers wait */
	FLUSH_SETTLE,  /* put the new file into the old one's place */
	FLUSH_WELL,    /* the disk has everything: nothing to do */
	FLUSH_MEMBERS, /* write the list of the cluster's members, if it has changed */
	FLUSH_END,     /* the last round is over */
};

/* What there is to write to. A start would find what is in a settled file, but not a new one. */
enum flusher_file { FLUSH_SPENT, FLUSH_NEW, FLUSH_SETTLED };

/* What the caller knows when a step is over. */
struct flusher_news {
	struct keeper_moment at;
	uint64_t now_ms; /* the server's clock */
	uint64_t us;     /* a clock for waits */
	uint64_t interval_ms;
	enum flusher_file file;
	bool hurries;     /* after a rest: somebody waits for a write */
	bool new_members; /* after a rest: the disk does not have the list of members */
	uint64_t stop_us; /* no batch of the last round begins after this; 0: no stop */
};

struct flusher {
	struct keeper *keeper;
	bool first; /* answers wait for each write */
	enum flusher_step step;
	const struct keeper_batch *batch;
	bool more;    /* another batch is to follow */
	bool last;    /* the round is the last one of a stop */
	bool has_all; /* the last round has written everything */
	uint64_t begun_us, next_us;
	uint64_t retry_us, members_us; /* when to try again what has failed; 0: nothing has */
};

/* Borrows k. first: as in keeper_new(). */
void flusher_init(struct flusher *f, struct keeper *k, bool first);

/* The step before this is over. After FLUSH_END another last round may follow. */
enum flusher_step flusher_next(struct flusher *f, const struct flusher_news *n);

/* The present step has failed. To be called before flusher_next(). */
void flusher_fail(struct flusher *f, uint64_t us);

/* When the next round begins if nobody hurries. */
uint64_t flusher_until_us(const struct flusher *f);

#endif
