/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * flusher: the state machine that decides when the checkpointer's batches are written, and what
 * happens when the disk fails.
 *
 *     flusher_next() ── a step ──▶ the caller does it ──▶ flusher_fail(), if that failed
 *          ▲                                                   │
 *          └───────────────────────────────────────────────────┘
 *
 * It has no clock and does no I/O. So the storage thread (daemon/store/storage.h) and the simulator
 * make the same decisions, one with a file and the other with a map. A *round* writes all pending
 * changes:
 *
 *     REST ─▶ OPEN ─▶ RENEW ─▶ WRITE ⇄ TELL ─▶ SETTLE ─▶ WELL ─▶ MEMBERS ─▶ REST
 *                     if spent                 if new
 *
 * What always holds:
 * - A round begins after each interval, and at once when a reply waits for it or a journal fills
 *   up.
 * - A changed member list is written without a round: REST ─▶ MEMBERS ─▶ REST.
 * - Replies that wait for the disk are released only when a restart would find their changes.
 * - After a failure they are told that nothing is saved, and the next round begins after
 *   FLUSHER_RETRY_MS, neither earlier nor later.
 * - A *spent* (unusable) file is not written to again. Everything goes to a new file, which
 *   replaces the old one when it is complete.
 * - A stop aborts the current round and begins a last one, even if the disk has just failed.
 */
#ifndef DHT_CORE_KEEP_FLUSHER_H
#define DHT_CORE_KEEP_FLUSHER_H

#include "core/keep/checkpoint.h"

#define FLUSHER_RETRY_MS 5000
#define FLUSHER_LOOK_MS  250 /* the caller's polling interval during FLUSH_REST */

enum flusher_step {
	FLUSH_REST,    /* wait until flusher_until_us(), or until an input changes */
	FLUSH_OPEN,    /* open the file if needed; an unlinked one is unusable */
	FLUSH_RENEW,   /* begin a new, empty file */
	FLUSH_WRITE,   /* write all of `batch`, or nothing */
	FLUSH_TELL,    /* wake the lanes whose replies wait for the disk */
	FLUSH_SETTLE,  /* rename the new file over the old one */
	FLUSH_WELL,    /* the disk has everything: nothing to do */
	FLUSH_MEMBERS, /* write the list of the cluster's members, if it has changed */
	FLUSH_END,     /* the last round is over */
};

/* The state of the file: unusable; new, so that a restart would not find it yet; or in its final
 * place. */
enum flusher_file { FLUSH_SPENT, FLUSH_NEW, FLUSH_SETTLED };

/* The inputs that the caller passes in after each step. */
struct flusher_news {
	struct checkpoint_moment at;
	uint64_t now_ms; /* the server's clock */
	uint64_t us;     /* the clock for timeouts */
	uint64_t interval_ms;
	enum flusher_file file;
	bool hurries;     /* after FLUSH_REST: a thread waits for a write */
	bool new_members; /* after FLUSH_REST: the member list has changed */
	uint64_t stop_us; /* deadline for starting batches in a shutdown; 0: no shutdown */
};

struct flusher {
	struct checkpoint *checkpoint;
	bool first; /* replies wait until their change is on the disk */
	enum flusher_step step;
	const struct checkpoint_batch *batch;
	bool more;    /* another batch is to follow */
	bool last;    /* this is the final flush of a shutdown */
	bool has_all; /* the most recent flush has written everything */
	uint64_t begun_us, next_us;
	uint64_t retry_us, members_us; /* when to try again what has failed; 0: nothing has */
};

/* Borrows cp. first: replies wait until their change is on the disk. */
void flusher_init(struct flusher *f, struct checkpoint *cp, bool first);

/* Returns the next step, once the previous one is done. If it is called again after FLUSH_END,
 * another final flush begins. */
enum flusher_step flusher_next(struct flusher *f, const struct flusher_news *n);

/* The present step has failed. To be called before flusher_next(). */
void flusher_fail(struct flusher *f, uint64_t us);

/* Returns when the next flush begins, unless something triggers it earlier. */
uint64_t flusher_until_us(const struct flusher *f);

#endif
