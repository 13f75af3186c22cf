/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/apply.h"

#include <string.h>

#include "base/err.h"
#include "wire/tracker.h"

/* If a version is further ahead than this, the clock that stamped it is wrong, and its record would
 * win for ever. */
#define VERSION_AHEAD_MS (UINT64_C(24) * 3600 * 1000)

/* A fingerprint of a change, equal for all reports of the same change. */
static uint64_t change_fingerprint(const struct recent *set, const struct table_key *key,
	enum msg_event_kind kind, const struct record *r)
{
	uint8_t data[1 + 16 + 2 + 8 + HASH_MAX];

	/* Expiry and withdrawal count as the same change. A record whose TTL was shortened expires
	 * here, while other servers learn of its end from a tombstone. */
	data[0] = kind == EVENT_APPEARED;
	memcpy(data + 1, r->ip.b, 16);
	store_be16(data + 17, r->port);
	store_be64(data + 19, version_tombstone(r->version));
	memcpy(data + 27, key->hash.p, key->hash.len);
	return recent_fingerprint(set, data, 27 + key->hash.len);
}

/*
 * Call this after the merge. A new watcher registers first, and then reads the table. Both sides
 * take the partition's lock, so either the watcher sees the record, or this call sees the watcher.
 */
void lane_tell(struct lane *l, const struct table_key *key, enum msg_event_kind kind,
	const struct record *r, enum watch_origin origin, uint64_t now_ms)
{
	struct server *s = l->server;

	if (!watch_any(s->watch, key->partition) || table_blocks(s->table, key))
		return;
	/* In a cluster, several owners report the same change. Repeated reports go to the watchers
	 * too, marked as repeats. The reason: a WANT that the first report triggered may have asked
	 * owners that did not have the change yet. */
	bool again = s->seal &&
	             !recent_add(s->told, change_fingerprint(s->told, key, kind, r), now_ms);
	watch_post(s->watch, key,
		&(struct watch_change){.kind = kind,
			.origin = origin,
			.again = again,
			.record = r,
			.now_ms = now_ms});
}

/* Writes a merge to the lane's journal, from where it goes to the disk. In the mode "sync", even a
 * merge that changed nothing is written: another lane may have made the same change, and it may not
 * be on the disk yet. The journal gets the record that is in the table now, not one that lost
 * against it. Otherwise a withdrawn record could outlive its tombstone on the disk. */
static int save(
	struct lane *l, const struct table_key *key, const struct table_wrote *wrote, int change)
{
	struct server *s = l->server;

	if (!s->journals || change < 0 || (!wrote->any && !l->pending_acks))
		return change;
	if (wrote->little && !s->save_first) {
		marks_set(&s->small, key->partition);
		return change;
	}
	if (journal_push(s->journals[l->index], key->hash, &wrote->record))
		return change;
	marks_set(&s->missed, key->partition);
	return l->pending_acks ? DHT_EBUSY : change;
}

static void count_refusal(struct lane *l, const struct table_wrote *wrote, int err)
{
	bool for_memory = err == DHT_ENOMEM;

	/* All lanes share the flag, so write it only when it changes. */
	if (!wrote->source_full && atomic_load(&l->server->refused_for_memory) != for_memory)
		atomic_store(&l->server->refused_for_memory, for_memory);
	stats_inc(&l->stats, wrote->source_full ? STATS_PEERS_REFUSED : STATS_RECORDS_REFUSED);
}

static int store(struct lane *l, const struct table_key *key, const struct record *r, bool news,
	enum table_origin origin, uint64_t now_ms)
{
	struct table_wrote wrote;
	int change = table_merge_tell(l->server->table, key, r, origin, now_ms, &wrote);
	int result = save(l, key, &wrote, change);

	/* A record that only counts a completed BitTorrent download is not important, so its
	 * refusal is not counted. */
	if (change < 0 && !tracker_is_completed(key->hash))
		count_refusal(l, &wrote, change);
	if (change < 0 && !wrote.hash_full && !version_is_withdrawal(r->version))
		partition_state_set_overflowed(&l->server->parts, key->partition);
	if (change == TABLE_REFRESHED)
		stats_inc(&l->stats, STATS_RECORDS_REFRESHED);
	if (change == TABLE_APPEARED) {
		stats_inc(&l->stats, STATS_RECORDS_NEW);
		/* Even a record that is old in the cluster may be new to the clients that watch
		 * here. */
		struct watch_change known = {.kind = EVENT_APPEARED,
			.origin = WATCH_COPY,
			.record = r,
			.now_ms = now_ms};
		if (news)
			lane_tell(l, key, EVENT_APPEARED, r, WATCH_OWN_TABLE, now_ms);
		else if (watch_any(l->server->watch, key->partition) &&
			 !table_blocks(l->server->table, key))
			watch_post(l->server->watch, key, &known);
	}
	if (change == TABLE_WITHDRAWN) {
		stats_inc(&l->stats, STATS_RECORDS_WITHDRAWN);
		lane_tell(l, key, EVENT_WITHDRAWN, r, WATCH_OWN_TABLE, now_ms);
	}
	return result;
}

int lane_apply(struct lane *l, const struct table_key *key, const struct record *r, uint64_t now_ms)
{
	return store(l, key, r, true, TABLE_CLIENT, now_ms);
}

int lane_apply_from(struct lane *l, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms)
{
	return store(l, key, r, true, origin, now_ms);
}

bool lane_version_ahead(uint64_t version, const struct now *now)
{
	return version_wall_ms(version) > now->wall_ms + VERSION_AHEAD_MS;
}

bool lane_believe(const struct lane *l, struct record *r, const struct now *now)
{
	const struct policy *policy = atomic_load(&l->server->policy);
	uint64_t last_ms = now_mono_ms(now) + policy_life_max_ms(policy);

	if (r->expiry_ms > last_ms)
		r->expiry_ms = last_ms;
	return !lane_version_ahead(r->version, now) && ip_is_unicast(&r->ip);
}

/* While this server is still copying the partition, a copied record causes no event: the other
 * owners notified the watchers long ago. */
int lane_apply_foreign(struct lane *l, const struct table_key *key, const struct record *told,
	enum table_origin origin, const struct now *now)
{
	bool news = origin != TABLE_COPY ||
	            partition_state_get(&l->server->parts, key->partition) != PARTITION_PARTIAL;
	struct record r = *told;

	if (!lane_believe(l, &r, now))
		return DHT_EINVAL;
	version_observe(&l->server->clock, r.version);
	return store(l, key, &r, news, origin, now_mono_ms(now));
}

void server_observe_restored(struct server *s, uint64_t newest)
{
	version_observe(&s->clock, newest);
}

int server_restore(struct server *s, struct table_filling *f, const struct table_key *key,
	const struct record *r, const struct now *now)
{
	if (!ip_is_unicast(&r->ip))
		return DHT_EINVAL;
	/* After a record was refused because the table is full, add no new records. The refused one
	 * may have been a tombstone, and the record that it withdraws must not come back. */
	f->known_only = atomic_load(&s->restored_full);
	int change = table_fill(s->table, f, key, r, now_mono_ms(now));
	if (change == DHT_EFULL || change == DHT_ENOMEM)
		atomic_store(&s->restored_full, true);
	if (change == DHT_ENOMEM)
		atomic_store(&s->out_of_memory, true);
	if (change == DHT_EFULL && atomic_load(&s->has_default_limit))
		atomic_store(&s->outgrown, true);
	return change;
}

/* The table rounds each expiry time up to a tick, and the receiver's table does so again. Subtract
 * one tick, so that copying never extends a TTL. */
bool lane_tell_record(const struct record *r, uint64_t now_ms, struct peer_record *out)
{
	uint64_t left_ms = r->expiry_ms > now_ms ? r->expiry_ms - now_ms : 0;

	uint64_t life = left_ms / PEER_LIFE_UNIT_MS;
	*out = (struct peer_record){.ip = r->ip, .port = r->port, .version = r->version};
	if (life <= 1)
		return false;
	out->life = life - 1 < UINT32_MAX ? (uint32_t)(life - 1) : UINT32_MAX;
	return true;
}

int lane_withdraw(struct lane *l, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t stamp, uint64_t now_ms)
{
	struct record r;

	if (!table_find(l->server->table, key, ip, port, now_ms, &r)) {
		if (!l->pending_acks)
			return TABLE_UNCHANGED;
		/* Another lane may be withdrawing the same record (see save()). Write a tombstone
		 * anyway, so that the reply waits for the disk. */
		r = (struct record){.ip = *ip, .port = port, .expiry_ms = now_ms};
	}
	/* The tombstone may expire with the record: no other server has a copy that could come back
	 * later. */
	r.version = version_withdrawal(stamp);
	return lane_apply(l, key, &r, now_ms);
}
