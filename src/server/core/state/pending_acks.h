/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * pending_acks: a queue of replies that wait until the changes that they acknowledge are on the
 * disk.
 *
 *     lane:          changes the table, appends to its journal ─▶ pending_acks_add()
 *     checkpointer:  writes all journals to the disk as one batch ─▶ saving_done()
 *     lane:          pending_acks_first() ─▶ is its change saved? ─▶ sends the reply
 *
 * Batches are numbered. After a lane has written a change to its journal, it takes a ticket: the
 * number of the last batch that has begun. The next batch to begin contains the change, so the
 * change is saved when that batch is. When a batch fails, all replies that are waiting report that
 * their change was not saved, even if only a part of it was in the batch.
 *
 * Each lane has its own queue, for up to PENDING_ACKS_MAX replies. They are sent in the order in
 * which their changes were made. They may be queued in another order, because a reply may have
 * waited for other servers first. When the queue is full, or the disk has not responded for
 * PENDING_ACK_MS, a reply says that the change was not stored in time. Later replies then say so at
 * once, until the current batch has ended.
 */
#ifndef DHT_CORE_STATE_PENDING_ACKS_H
#define DHT_CORE_STATE_PENDING_ACKS_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/heap.h"
#include "core/io/flow.h"
#include "wire/msg.h"

#define PENDING_ACKS_MAX 4096
#define PENDING_ACK_MS   3000
#define PENDING_ACK_LEN  (MSG_HEADER_LEN + MSG_TXID_LEN + 4 + 1 + UINT8_MAX + 16) /* a DONE */

/* The progress of writing batches of changes to the disk. All lanes and the checkpointer share one
 * such struct. */
struct saving {
	_Atomic(uint64_t) begun; /* the last batch that has begun */
	_Atomic(uint64_t) safe;  /* the last batch that is completely on the disk */
	_Atomic(uint64_t) lost;  /* changes with a ticket up to this were not saved */
	_Atomic(uint64_t) late;  /* the batch being written when a reply timed out */
};

enum saving_state { SAVING, SAVED, NOT_SAVED };

void saving_init(struct saving *s);

/* Returns the ticket for a change: the number of the last batch that has begun. Call it after the
 * change is in the journal. */
uint64_t saving_ticket(struct saving *s);
enum saving_state saving_state(const struct saving *s, uint64_t ticket);

/* Whether the batch being written is the first one that contains the change with this ticket. */
bool saving_has_begun(const struct saving *s, uint64_t ticket);

/* Whether the disk is failing or too slow, so that changes made now will not be saved in time. */
bool saving_fails(const struct saving *s);

/* Notes that a reply has timed out (PENDING_ACK_MS). Until the current batch is written, other
 * replies fail at once. */
void saving_is_late(struct saving *s);

/* The checkpointer starts a batch; it calls this before it reads any journal. Returns the batch's
 * number. */
uint64_t saving_begin(struct saving *s);
/* Reports that a batch is on the disk, with all that the journals had when it began. */
void saving_done(struct saving *s, uint64_t batch);
/* Reports a failed write: the changes that are waiting now count as not saved. */
void saving_give_up(struct saving *s);

/* A point in a lane's sequence of changes, for a reply to wait for. */
struct save_point {
	uint64_t turn; /* sequence number in this lane, from 1; 0: none */
	uint64_t ticket, since_us;
};

enum pending_ack_kind : uint8_t {
	PENDING_DONE,   /* `bytes` is a client's whole DONE reply */
	PENDING_STORED, /* `bytes` has the statuses for another server's STORE */
};

struct pending_ack {
	struct heap_node node; /* ordered by since.turn */
	struct save_point since;
	struct flow flow;
	/* The fields of a STORED reply. For a DONE, id is the request's fingerprint, or 0. */
	uint64_t id, newer;
	enum pending_ack_kind kind;
	uint8_t statuses; /* how many; in a DONE they start at offset DONE_HEAD_LEN */
	uint16_t len;     /* the length of a DONE */
	uint8_t bytes[PENDING_ACK_LEN];
};

struct pending_acks {
	struct save_point newest; /* the last save point handed out */
	struct heap waiting;
	struct heap_node *places[PENDING_ACKS_MAX];
};

/* NULL when there is no memory. */
struct pending_acks *pending_acks_new(void);
void pending_acks_free(struct pending_acks *h);

/* Returns a new save point. The next batch to begin has all changes made before this call. */
struct save_point pending_acks_point(struct pending_acks *h, struct saving *s, uint64_t now_us);

/* Adds an answer, which the caller fills in. NULL: the queue is full, or there is no memory. */
struct pending_ack *pending_acks_add(struct pending_acks *h, const struct save_point *since);

/* Returns the reply with the oldest save point, or NULL if the queue is empty. */
struct pending_ack *pending_acks_first(const struct pending_acks *h);
void pending_acks_drop(struct pending_acks *h);

static inline uint64_t pending_acks_deadline_us(const struct pending_ack *first)
{
	return first->since.since_us + PENDING_ACK_MS * UINT64_C(1000);
}

#endif
