/* SPDX-License-Identifier: BSD-2-Clause */
#include "core/state/import.h"

#include "core/state/apply.h"

/* A version below this has no timestamp, only the two flag bits (version.h). */
#define NO_VERSION 4

/* Converts r's expiry time from the wall clock to the monotonic clock. Returns false if the record
 * has expired, and needs no tombstone either. */
static bool still_is(const struct server *s, struct record *r, const struct now *now)
{
	const struct policy *policy = atomic_load(&s->policy);
	uint64_t longest_ms = (uint64_t)policy->max_ttl_s * 1000 - (TABLE_TICK_MS - 1);
	uint64_t now_ms = now_mono_ms(now), ago_ms;

	if (!table_lives(r, now->wall_ms, now_ms, &ago_ms))
		return table_remains(s->table, r, ago_ms, now_ms);
	if (r->expiry_ms > now_ms + longest_ms)
		r->expiry_ms = now_ms + longest_ms;
	return true;
}

/* Whether the table already has this very record. Merging it again would shorten its TTL each time,
 * by the difference between two clocks. A tombstone that expires later than ours counts as
 * different: it was extended to outlive a copy that ours has not seen. */
static bool is_there(const struct server *s, const struct table_key *key, const struct record *r,
	uint64_t now_ms)
{
	struct record here;

	if (!table_look(s->table, key, &r->ip, r->port, now_ms, &here) ||
		here.version != r->version)
		return false;
	return version_is_withdrawal(r->version)
	               ? r->expiry_ms <= here.expiry_ms + SERVER_IMPORT_SLACK_MS
	               : here.expiry_ms <= r->expiry_ms + SERVER_IMPORT_SLACK_MS;
}

/* Returns the version of a tombstone in the table that is newer than r, or 0 if there is none. */
static uint64_t buried_by(const struct server *s, const struct table_key *key,
	const struct record *r, uint64_t now_ms)
{
	uint64_t there = table_version(s->table, key, &r->ip, r->port, now_ms);
	bool buried = version_is_withdrawal(there) && !version_is_withdrawal(r->version) &&
	              version_order(there) > version_order(r->version);

	return buried ? there : 0;
}

static enum server_imported merge(
	struct server *s, const struct table_key *key, const struct record *r, uint64_t now_ms)
{
	struct table_wrote wrote;
	int change = table_merge_tell(s->table, key, r, TABLE_COPY, now_ms, &wrote);

	/* An import bypasses the journals, which belong to the lanes and are too small for it. Mark
	 * the partition instead, so that the checkpointer saves all of it. */
	if (wrote.any && s->journals)
		marks_set(&s->missed, key->partition);
	if (wrote.any)
		marks_set(&s->imported, key->partition);
	/* lane_tell() uses only the lane's pointer to the server, so any thread may pass the
	 * cluster's lane. */
	if (change == TABLE_APPEARED)
		lane_tell(s->cluster_lane, key, EVENT_APPEARED, r, WATCH_OWN_TABLE, now_ms);
	if (change == TABLE_WITHDRAWN)
		lane_tell(s->cluster_lane, key, EVENT_WITHDRAWN, r, WATCH_OWN_TABLE, now_ms);
	switch (change) {
	case TABLE_UNCHANGED: return SERVER_IMPORT_KEPT;
	case TABLE_APPEARED: return SERVER_IMPORT_NEW;
	case TABLE_REFRESHED: return SERVER_IMPORT_REFRESHED;
	case TABLE_WITHDRAWN:
	case TABLE_BURIED: return SERVER_IMPORT_WITHDRAWN;
	default: return SERVER_IMPORT_FULL;
	}
}

enum server_imported server_import(struct server *s, const struct table_key *key,
	const struct record *told, bool force, const struct now *now)
{
	struct record r = *told;
	uint64_t now_ms = now_mono_ms(now);

	if (!ip_is_unicast(&r.ip))
		return SERVER_IMPORT_ADDRESS;
	if (table_blocks(s->table, key) && !version_is_withdrawal(r.version))
		return SERVER_IMPORT_BLOCKED;
	if (r.version < NO_VERSION)
		r.version |= version_next(&s->clock, now->wall_ms);
	if (lane_version_ahead(r.version, now))
		return SERVER_IMPORT_AHEAD;
	if (!still_is(s, &r, now))
		return SERVER_IMPORT_OVER;
	uint64_t withdrawn = buried_by(s, key, &r, now_ms);
	if (withdrawn && !force)
		return SERVER_IMPORT_KEPT_OUT;
	if (withdrawn) {
		version_observe(&s->clock, withdrawn);
		r.version = version_next(&s->clock, now->wall_ms);
	}
	if (is_there(s, key, &r, now_ms))
		return SERVER_IMPORT_KEPT;
	version_observe(&s->clock, r.version);
	return merge(s, key, &r, now_ms);
}
