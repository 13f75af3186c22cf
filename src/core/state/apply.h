/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * apply: applies a change to the table. With it go the counters, the entry in the lane's journal,
 * and the events for clients that watch the hash. Clients, other servers and repair all write
 * through these functions.
 */
#ifndef DHT_CORE_STATE_APPLY_H
#define DHT_CORE_STATE_APPLY_H

#include "core/state/lane.h"

/* Merges one record into the table; a withdrawal leaves a tombstone. Updates the counters and tells
 * the watchers. Returns what table_merge() does. */
int lane_apply(
	struct lane *l, const struct table_key *key, const struct record *r, uint64_t now_ms);

/* The same with other limits than TABLE_CLIENT's. */
int lane_apply_from(struct lane *l, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms);

/* The same for a record that another server sent. This server's later versions will be above the
 * record's. TABLE_COPY: the other server has had it for some time. DHT_EINVAL when the version is
 * too far in the future, or no host can have the address. */
int lane_apply_foreign(struct lane *l, const struct table_key *key, const struct record *told,
	enum table_origin origin, const struct now *now);

/* Withdraws the record of one provider if it is there. Negative on failure. */
int lane_withdraw(struct lane *l, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t stamp, uint64_t now_ms);

/* Tells the watchers of the hash about a change: once, however many servers report it. */
void lane_tell(struct lane *l, const struct table_key *key, enum msg_event_kind kind,
	const struct record *r, enum watch_origin origin, uint64_t now_ms);

/* Merges a record that this server itself wrote down before it was restarted; nobody is told. Any
 * thread, even while the lanes run. DHT_EINVAL when no host can have the address. After the last
 * record the caller calls table_fill_end(). */
int server_restore(struct server *s, struct table_filling *f, const struct table_key *key,
	const struct record *r, const struct now *now);

/* newest: the newest version of all records that will be restored. This server's next versions will
 * be above it. */
void server_observe_restored(struct server *s, uint64_t newest);

/* Whether a version is too far ahead of our wall clock to be accepted. */
bool lane_version_ahead(uint64_t version, const struct now *now);

/* Whether a record from another server can be true: a host can have its address, and its version is
 * not too far ahead. Also cuts its lifetime to the longest that this server
 * gives. */
bool lane_believe(const struct lane *l, struct record *r, const struct now *now);

/* Writes a record as other servers are told it, so that they never let it live longer than we do.
 * False when it is about to end. */
bool lane_tell_record(const struct record *r, uint64_t now_ms, struct peer_record *out);

#endif
