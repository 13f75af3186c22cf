/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * parts: how much this server has of each partition. The cluster's thread writes it (repair.h); all
 * lanes read it without a lock. Any thread may mark a partition as cramped.
 *
 *     none ──▶ partial ──▶ complete
 *       ▲         │            │
 *       └─────────┴────────────┘  all owners have it
 *
 * Which servers own a partition is a separate question (view.h). An owner whose copy is not
 * complete is still catching up. A server that no longer owns a partition keeps what it has of it
 * until all owners have it.
 *
 * A partition is *unmet* while another server is in sight with which this owner has not compared it
 * yet, or that has offered records which this owner has not pulled yet: that server may have
 * records that nobody else has. An owner with a complete copy may then still answer with the
 * records it has, but a miss in its table proves nothing. 'Nobody has it' counts only from an owner
 * whose copy is complete and that has compared it with all the others. Nor does an owner call its
 * copy complete to a server whose group it does not see yet (peer_fetch.c).
 *
 * A partition is *cramped* for some repair intervals after the table had no room for one of its
 * records. The other owners may have acknowledged that record. So the providers that this server
 * has of a hash may not be all. It may still say 'nobody' if other owners have to confirm that.
 *
 * All partitions are *withheld* after a boot, until another server's clock has confirmed how long
 * the machine was off (keeper.h). Meanwhile this server gives no records to others: they may have
 * ended.
 *
 * tests/model/complete.pml is a model of these rules, for Spin, but its tables are never full.
 * Change a rule there first.
 */
#ifndef DHT_CORE_MEMBER_PARTS_H
#define DHT_CORE_MEMBER_PARTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "core/table/table.h"
#include "wire/peer.h"

_Static_assert(TABLE_PARTITIONS == PEER_PARTITIONS, "what is sent has other partitions");

enum part_state {
	PART_NONE,     /* this server does not claim to have anything of it */
	PART_PARTIAL,  /* may have some of it */
	PART_COMPLETE, /* has all that there is, or had it when it still owned the partition */
};

/* Repair pulls a refused record again within two intervals, which renews the mark. */
#define PARTS_CRAMPED_ROUNDS 4

struct parts {
	_Atomic(uint8_t) state[TABLE_PARTITIONS];
	_Atomic(bool) unmet[TABLE_PARTITIONS];
	_Atomic(uint8_t) cramped[TABLE_PARTITIONS]; /* for so many more steady rounds of repair */
	_Atomic(bool) withheld;
};

static inline enum part_state parts_get(const struct parts *p, uint32_t partition)
{
	return (enum part_state)atomic_load_explicit(&p->state[partition], memory_order_acquire);
}

/* Questions for records get no answer meanwhile; they come again. */
static inline bool parts_withheld(const struct parts *p)
{
	return atomic_load_explicit(&p->withheld, memory_order_acquire);
}

static inline void parts_cramp(struct parts *p, uint32_t partition)
{
	atomic_store_explicit(&p->cramped[partition], PARTS_CRAMPED_ROUNDS, memory_order_release);
}

/* A steady round has passed. */
static inline void parts_uncramp(struct parts *p, uint32_t partition)
{
	uint8_t left = atomic_load_explicit(&p->cramped[partition], memory_order_relaxed);

	if (left)
		atomic_compare_exchange_strong(&p->cramped[partition], &left, (uint8_t)(left - 1));
}

static inline void parts_set_unmet(struct parts *p, uint32_t partition, bool unmet)
{
	atomic_store_explicit(&p->unmet[partition], unmet, memory_order_release);
}

static inline void parts_set(struct parts *p, uint32_t partition, enum part_state state)
{
	atomic_store_explicit(&p->state[partition], (uint8_t)state, memory_order_release);
}

#endif
