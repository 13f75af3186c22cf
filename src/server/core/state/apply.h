/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * apply: applies a change to the table. It also updates the counters, appends the change to the
 * lane's journal, and queues events for clients that watch the hash. Clients, other servers and
 * repair all write through these functions.
 */
#ifndef DHT_CORE_STATE_APPLY_H
#define DHT_CORE_STATE_APPLY_H

#include "core/state/lane.h"

/* Merges one record into the table; a withdrawal leaves a tombstone. Updates the counters and tells
 * the watchers. Returns what table_merge() does. */
int lane_apply(
	struct lane *l, const struct table_key *key, const struct record *r, uint64_t now_ms);

/* Like lane_apply(), but enforces the table's limits for `origin` instead of those for a client's
 * write (TABLE_CLIENT). */
int lane_apply_from(struct lane *l, const struct table_key *key, const struct record *r,
	enum table_origin origin, uint64_t now_ms);

/* lane_apply() for a record that another server sent. Versions that this server makes later will be
 * higher than the record's. The origin TABLE_COPY means an old record, not a new write. Returns
 * DHT_EINVAL if the version is too far in the future, or the address is not unicast. */
int lane_apply_foreign(struct lane *l, const struct table_key *key, const struct record *told,
	enum table_origin origin, const struct now *now);

/* Withdraws the record of one provider, if the table has it. Returns a negative error on
 * failure. */
int lane_withdraw(struct lane *l, const struct table_key *key, const struct ip *ip, uint16_t port,
	uint64_t stamp, uint64_t now_ms);

/* Tells the watchers of the hash about a change: once, however many servers report it. */
void lane_tell(struct lane *l, const struct table_key *key, enum msg_event_kind kind,
	const struct record *r, enum watch_origin origin, uint64_t now_ms);

/* Merges a record that was read from this server's disk at startup, without notifying watchers. Any
 * thread may call this, even while the lanes run. Returns DHT_EINVAL if the address is not unicast.
 * Call table_fill_end() after the last record. */
int server_restore(struct server *s, struct table_filling *f, const struct table_key *key,
	const struct record *r, const struct now *now);

/* Makes sure that the versions that this server makes from now on are higher than `newest`, the
 * highest version on its disk. */
void server_observe_restored(struct server *s, uint64_t newest);

/* Whether a version is too far ahead of our wall clock to be accepted. */
bool lane_version_ahead(uint64_t version, const struct now *now);

/* Validates a record from another server: its address must be unicast, and its version not too far
 * in the future. Also cuts its TTL to this server's maximum. */
bool lane_believe(const struct lane *l, struct record *r, const struct now *now);

/* Converts a record to the form that is sent to other servers. Their copy never expires later than
 * ours. Returns false if the record is about to expire. */
bool lane_tell_record(const struct record *r, uint64_t now_ms, struct peer_record *out);

#endif
