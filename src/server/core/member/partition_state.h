/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * partition_state: how much this server has of each partition. The cluster's thread writes it
 * (repair.h); all lanes read it without a lock. Any thread may mark a partition as overflowed.
 *
 *     none ──▶ partial ──▶ complete
 *       ▲         │            │
 *       └─────────┴────────────┘  all owners have it
 *
 * Which servers own a partition is a separate question (view.h). An owner whose copy is not
 * complete is still catching up. A server that no longer owns a partition keeps its records until
 * all owners have them.
 *
 * A partition is *unsynced* while another reachable server may have records of it that no other
 * has: this owner has not compared the partition with that server yet, or has not pulled the
 * records that it offered. An owner with a complete copy may then still reply with the records that
 * it has, but a miss in its table proves nothing. 'Nobody has it' counts only from an owner whose
 * copy is complete and synced with all the others. Nor does an owner call its copy complete to a
 * server whose group it does not see yet (peer_fetch.c).
 *
 * A partition is *overflowed* for some repair intervals after the table refused one of its records
 * for lack of space. The other owners may have acknowledged that record, so this server's list of
 * providers for a hash may be incomplete. It may still reply 'nobody' if other owners have to
 * confirm that.
 *
 * All partitions are *withheld* after a reboot, until another server's clock has confirmed how long
 * the machine was off (checkpoint.h). Meanwhile this server sends no records to others, because
 * they may have expired.
 *
 * tests/model/complete.pml is a model of these rules, for Spin, but its tables are never full.
 * Change a rule there first.
 */
#ifndef DHT_CORE_MEMBER_PARTITION_STATE_H
#define DHT_CORE_MEMBER_PARTITION_STATE_H

#include <stdatomic.h>
#include <stdint.h>

#include "core/table/table.h"
#include "wire/peer.h"

static_assert(TABLE_PARTITIONS == PEER_PARTITIONS, "table and protocol must agree on partitions");

enum partition_state {
	PARTITION_NONE,     /* this server claims to have no records of the partition */
	PARTITION_PARTIAL,  /* it may have only some of the partition's records */
	PARTITION_COMPLETE, /* it has all records, or had them while it owned the partition */
};

/* For how many repair rounds a partition stays marked as overflowed after the full table refused a
 * record. Repair pulls that record again within two rounds, which renews the mark. */
#define PARTITION_OVERFLOWED_ROUNDS 4

struct partition_states {
	_Atomic(uint8_t) state[TABLE_PARTITIONS];
	_Atomic(bool) unsynced[TABLE_PARTITIONS];
	_Atomic(uint8_t) overflowed[TABLE_PARTITIONS]; /* repair rounds until the mark expires */
	_Atomic(bool) withheld;
};

static inline enum partition_state partition_state_get(
	const struct partition_states *p, uint32_t partition)
{
	return (enum partition_state)atomic_load_explicit(
		&p->state[partition], memory_order_acquire);
}

/* Whether this server holds back its records after a reboot, because they may have expired. Other
 * servers' requests for records are then dropped; they will retry. */
static inline bool partition_state_withheld(const struct partition_states *p)
{
	return atomic_load_explicit(&p->withheld, memory_order_acquire);
}

static inline void partition_state_set_overflowed(struct partition_states *p, uint32_t partition)
{
	atomic_store_explicit(
		&p->overflowed[partition], PARTITION_OVERFLOWED_ROUNDS, memory_order_release);
}

/* Ages the partition's 'overflowed' mark by one. Repair calls this once in each of its periodic
 * rounds over all partitions. */
static inline void partition_state_age_overflow(struct partition_states *p, uint32_t partition)
{
	uint8_t left = atomic_load_explicit(&p->overflowed[partition], memory_order_relaxed);

	if (left)
		atomic_compare_exchange_strong(
			&p->overflowed[partition], &left, (uint8_t)(left - 1));
}

static inline void partition_state_set_unsynced(
	struct partition_states *p, uint32_t partition, bool unsynced)
{
	atomic_store_explicit(&p->unsynced[partition], unsynced, memory_order_release);
}

static inline void partition_state_set(
	struct partition_states *p, uint32_t partition, enum partition_state state)
{
	atomic_store_explicit(&p->state[partition], (uint8_t)state, memory_order_release);
}

#endif
