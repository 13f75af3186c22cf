/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * authority: whether this server may answer a read from its own table, or has to ask other servers.
 * authority.c explains the rules. Any thread may call these functions; they take no lock.
 */
#ifndef DHT_CORE_STATE_AUTHORITY_H
#define DHT_CORE_STATE_AUTHORITY_H

#include "core/member/partition_state.h"
#include "core/member/view.h"

/* Whether this server expects other servers, and has none of them in sight. Members that were
 * drained or forgotten are not expected. */
bool authority_is_cut_off(const struct view *v);

/* Whether the table has all providers of the partition's hashes: this server's copy of the
 * partition is complete, and has not lately refused a record for lack of space. */
bool authority_knows_hits(const struct partition_states *p, uint32_t partition);

/* Whether a miss in the table can be trusted: this server's copy of the partition is complete, and
 * was compared with every other reachable server. */
bool authority_knows_misses(const struct partition_states *p, uint32_t partition);

/* Whether this server owns the partition and authority_knows_hits() is true. */
bool authority_has_all(const struct partition_states *p, const struct view *v, uint32_t partition);

/* The smallest number of owners that is sure to overlap with every write quorum. */
uint32_t authority_read_quorum(const struct view *v, uint32_t partition);

/* How many owners with a complete copy of the partition must report a miss before a client is told
 * that nobody has a hash. */
uint32_t authority_misses_needed(const struct view *v, uint32_t partition);

/* Whether a miss in this server's table counts towards the number that authority_misses_needed()
 * returns. */
bool authority_may_deny(const struct partition_states *p, const struct view *v, uint32_t partition);

/* Whether a miss in this server's table is enough by itself to answer that nobody has the hash. */
bool authority_denies_alone(
	const struct partition_states *p, const struct view *v, uint32_t partition);

/* Which answers this server may give from its table alone. */
enum sure {
	SURE_OF_NOTHING, /* none: it must ask other servers */
	SURE_OF_SOME,    /* a sample of the providers; it may lack others */
	SURE_OF_HITS,    /* all providers of a hash, if the table has at least one */
	SURE_OF_ALL,     /* also that a hash has no provider */
};

/* Returns which answers this server may give without asking others. Call it before reading the
 * table. v is NULL if no other server has records (lane_view()). */
enum sure authority_sure(
	const struct partition_states *p, const struct view *v, uint32_t partition);

/* Call this after reading the table: true if the result may go to the client. `before` is what
 * authority_sure() returned, `total` the number of providers in the table, and `enough` the number
 * that fills the reply. */
bool authority_still_sure(const struct partition_states *p, const struct view *v,
	uint32_t partition, enum sure before, uint32_t total, size_t enough);

#endif
