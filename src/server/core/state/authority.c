/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Why may a GET ask another server?
 *
 * Each hash falls into a partition, and each partition is stored on a few servers, its owners. A
 * server answers a GET, a LOOKUP or a BitTorrent client from its own table, except in these cases:
 *
 *  1. It does not own the partition.
 *  2. It is an owner, but has not finished copying the partition from the other owners.
 *  3. Its table has no provider of the hash. A write is acknowledged when write_quorum owners have
 *     it, and this server may not be one of them. So the client hears 'nobody has it' only after
 *     owners - write_quorum + 1 owners have reported a miss: two, with three replicas and a quorum
 *     of two. If cluster.confirm_misses is off, one is enough.
 *  4. Its table has no provider, and it has not yet compared the partition with some server in
 *     sight (the partition is unsynced). That server may have records that nobody else has.
 *  5. Its table was full lately, and refused a record of the partition (the partition has
 *     overflowed). The other owners may have acknowledged that record. So the server answers alone
 *     only if its providers fill the reply.
 *  6. Its table has no provider, and it is cut off: it expects other servers, and has none in
 *     sight. They may have the hash, and the client may reach them. So the read waits until it
 *     times out, which gives the client the time to ask another server.
 *
 * A server that is the cluster's only member (view.alone) never asks. A server that is too busy to
 * ask answers a GET with the providers that it has, and drops the GET if it has none.
 *
 * The state of a partition can change while a worker reads the table. So the worker checks before
 * the read, as a copy that is complete afterwards may have lacked the record during the read. After
 * a miss it checks again, as the server may have dropped the partition meanwhile.
 *
 * member/partition_state.h holds the state that these rules read; coordinate/coordinate.h does the
 * asking.
 */
#include "core/state/authority.h"

bool authority_is_cut_off(const struct view *v)
{
	return v->expected > 1 && v->known - v->lost == 1;
}

bool authority_knows_hits(const struct partition_states *p, uint32_t partition)
{
	return partition_state_get(p, partition) == PARTITION_COMPLETE &&
	       !atomic_load_explicit(&p->overflowed[partition], memory_order_acquire);
}

bool authority_knows_misses(const struct partition_states *p, uint32_t partition)
{
	return partition_state_get(p, partition) == PARTITION_COMPLETE &&
	       !atomic_load_explicit(&p->unsynced[partition], memory_order_acquire);
}

bool authority_has_all(const struct partition_states *p, const struct view *v, uint32_t partition)
{
	return authority_knows_hits(p, partition) && view_owns(v, partition, v->self);
}

uint32_t authority_read_quorum(const struct view *v, uint32_t partition)
{
	uint32_t owners = view_owner_count(v, partition);

	return owners > v->least_quorum ? owners - v->least_quorum + 1 : 1;
}

uint32_t authority_misses_needed(const struct view *v, uint32_t partition)
{
	return v->confirm_misses ? authority_read_quorum(v, partition) : 1;
}

/* An owner whose table was full may have refused the record. Its miss then counts only if other
 * owners have to confirm it. */
bool authority_may_deny(const struct partition_states *p, const struct view *v, uint32_t partition)
{
	return authority_knows_misses(p, partition) && !authority_is_cut_off(v) &&
	       (v->confirm_misses || authority_knows_hits(p, partition));
}

bool authority_denies_alone(
	const struct partition_states *p, const struct view *v, uint32_t partition)
{
	return authority_misses_needed(v, partition) <= 1 && authority_has_all(p, v, partition) &&
	       authority_may_deny(p, v, partition);
}

enum sure authority_sure(const struct partition_states *p, const struct view *v, uint32_t partition)
{
	if (!v)
		return SURE_OF_ALL;
	if (authority_has_all(p, v, partition))
		return authority_denies_alone(p, v, partition) ? SURE_OF_ALL : SURE_OF_HITS;
	bool complete = partition_state_get(p, partition) == PARTITION_COMPLETE;
	return complete && view_owns(v, partition, v->self) ? SURE_OF_SOME : SURE_OF_NOTHING;
}

bool authority_still_sure(const struct partition_states *p, const struct view *v,
	uint32_t partition, enum sure before, uint32_t total, size_t enough)
{
	if (total != 0)
		return before >= (total >= enough ? SURE_OF_SOME : SURE_OF_HITS);
	return before == SURE_OF_ALL && authority_sure(p, v, partition) == SURE_OF_ALL;
}
