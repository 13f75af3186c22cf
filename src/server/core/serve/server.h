/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * server: one dht server without its sockets.
 *
 *     datagram, flow, time ──▶ lane_input() ──▶ replies in an outbox
 *                     time ──▶ lane_tick()  ──▶ HAVEs and EVENTs that have become due
 *
 * A struct server is what all worker threads share: the table, the watchers, and the state of the
 * rate limits. A struct lane is one worker's private state: counters, a random generator, the
 * cookies' secrets, and scratch memory. Several threads may run this code at the same time, but
 * never on the same lane.
 *
 * The server is deterministic: each call is passed the time, and randomness comes from the seed. It
 * makes no system call. A GET takes one partition's lock and allocates no memory.
 *
 * A datagram passes these checks in order: its source is allowed; it is a request; the source is
 * within its rate limit; it can be parsed; its options are known; it is signed, if required; the
 * source has proven its address, if required; the source may make this request. A datagram that
 * fails a check is counted under that check (stats.h). Only a request of the extended protocol
 * whose transaction id could be read gets an ERROR with the reason. The server never responds to a
 * reply.
 *
 * A source proves its address by a cookie, or by being listed in the setting clients.trusted. An
 * unproven source never gets more bytes than it sent. The exception is a HAVE reply: it may be
 * three times as long as its request, and may always hold one address. Without a cookie no source
 * gets more than one datagram for a request.
 */
#ifndef DHT_CORE_SERVE_SERVER_H
#define DHT_CORE_SERVE_SERVER_H

#include <stddef.h>
#include <stdint.h>

#include "core/io/flow.h"
#include "core/io/now.h"
#include "core/io/outbox.h"
#include "core/state/lane.h"

#define SERVER_LANES_MAX TABLE_LANES_MAX

/* What the caller of lane_input() has to do besides sending. */
enum lane_verdict {
	LANE_NOTHING,
	/* an EXIT: the caller checks *password, which points into the datagram, and counts the
	 * datagram as a request or as a drop */
	LANE_EXIT,
	LANE_EXIT_UNPROVEN, /* an EXIT from an unproven source: dropped and counted */
};

struct server_seed {
	uint8_t secret[32];      /* for keyed hashes; never leaves the process */
	uint8_t cookies[32];     /* master key of cookies (proof.h) */
	uint8_t connections[32]; /* master key of connection ids (connection.h) */
	uint64_t random;         /* seeds the lanes' generators */
};

/* Creates a server with `lanes` lanes, 1 to SERVER_LANES_MAX. policy is borrowed until the server
 * is freed, or until another policy is set and every lane has completed a call since. Returns NULL
 * if out of memory. */
struct server *server_new(const struct policy *policy, const struct server_seed *seed,
	uint32_t lanes, const struct now *now);
void server_free(struct server *s);

/* Changes the master key of cookies. Cookies made with the previous key stay valid for 20 minutes.
 * Any thread may call this. */
void server_set_cookies(struct server *s, const uint8_t master[static 32], const struct now *now);

/* Changes the master key of BitTorrent clients' connection ids. Ids made with the previous key stay
 * valid for policy.connection_life_s. Any thread may call this. */
void server_set_connections(
	struct server *s, const uint8_t master[static 32], const struct now *now);

/* The memory limit for records while they are loaded from disk; 0: no limit. */
uint64_t server_restored_max(const struct policy *p);

/* A thread that loads records from disk calls this with 1 before, and with -1 after. Those records
 * were accepted under earlier limits, and must not be lost to new ones. So meanwhile only the
 * memory limit applies, raised by an eighth. */
void server_restoring(struct server *s, int more);

/* Each lane uses the new policy from its next call on. */
void server_set_policy(struct server *s, const struct policy *policy);

/* From now on ANNOUNCE, WITHDRAW and WATCH are refused with ERROR_SHUTTING_DOWN. */
void server_shut_down(struct server *s);

/* Lane i, 0 to lanes - 1; owned by the server. */
struct lane *server_lane(struct server *s, uint32_t i);
struct stats *lane_stats(struct lane *l);

/* Prefetches the table entries for a batch of datagrams, before their lane_input() calls. In a
 * table larger than the CPU's caches, a lookup mostly waits for memory. `tracker`: the datagrams
 * came to the tracker's port. Changes no state. */
void lane_prefetch(struct lane *l, bool tracker, const struct span *datagrams, size_t n);

/* Sets the arrival time for the client datagrams that the lane handles next. If a datagram has
 * waited, its client may have failed over and made later changes elsewhere. So its change gets the
 * version and expiry time of its arrival, and is not acknowledged if the table has a newer one. */
void lane_set_arrival(struct lane *l, struct arrival a);

/* Sets how far this server's wall clock is ahead of the slowest one in the cluster. Changes that
 * have waited get their version from that slowest clock. Any thread may call this. */
void server_set_clock_lead(struct server *s, uint64_t ms);

/* Whether this server's versions are so far ahead of its wall clock that other servers refuse them.
 * Only a restart ends that. */
bool server_is_ahead(const struct server *s, const struct now *now);

/* Whether the latest record that was refused found no memory, although no limit was reached. */
bool server_lacks_memory(const struct server *s);

/* Handles one datagram. out needs room for LANE_OUT_MAX datagrams. The bytes are not kept. */
enum lane_verdict lane_input(struct lane *l, const struct now *now, const struct flow *flow,
	const uint8_t *bytes, size_t len, struct outbox *out, struct span *password);

/* Like lane_input(), for a datagram that came to the BitTorrent tracker's port (tracker.c).
 * flow->socket has FLOW_TRACKER. */
void lane_tracker_input(struct lane *l, const struct now *now, const struct flow *flow,
	const uint8_t *bytes, size_t len, struct outbox *out);

/* A datagram from another server that a lane hands on to the cluster's thread (cluster.h). It is a
 * copy, so that it can wait in a queue. */
struct queued_packet {
	struct flow flow;
	bool bare;            /* an unencrypted base message; `packet` is then unused */
	struct packet packet; /* set packet.messages to bytes[0 … len) before use */
	size_t len;
	uint8_t bytes[PACKET_MAX];
};

/* Handles one datagram from another server, which came to the peer port (flow->socket is FLOW_PEER)
 * or to the lane's own socket (FLOW_ASK). Decrypts bytes in place. `out` needs space for
 * LANE_OUT_MAX datagrams. Returns true if it has filled in *queued, which the caller passes to the
 * cluster's thread. A server without a cluster drops every datagram. */
bool lane_peer_input(struct lane *l, const struct now *now, const struct flow *flow, uint8_t *bytes,
	size_t len, struct outbox *out, struct queued_packet *queued);

/* Makes the server a member of a cluster; call it before the lanes run. `seal` (the encryption
 * state) and `view` are borrowed. `random` seeds the ids of requests to other servers. Returns 0 or
 * DHT_ENOMEM. */
int server_join(struct server *s, struct seal *seal, const struct view *view, uint64_t random);

/* The state of this server's copy of each partition. */
struct partition_states *server_parts(struct server *s);

/* The lane of the cluster's thread; no worker uses it. */
struct lane *server_cluster_lane(struct server *s);

/* Does what is due: removes expired records from this lane's partitions, and sends HAVEs and
 * EVENTs. `out` needs space for LANE_OUT_MAX datagrams. */
void lane_tick(struct lane *l, const struct now *now, struct outbox *out);

/* Whether a client waits for an answer that needs other servers, or the disk. */
bool lane_is_waited_for(const struct lane *l);

/* Call this at shutdown. From then on lane_tick() gives clients that wait for a write its current
 * status, and tells watching clients to subscribe again. */
void lane_finish(struct lane *l, const struct now *now);

/* When lane_tick() is next due, in mono_us; may be in the past. UINT64_MAX: never. */
uint64_t lane_deadline(const struct lane *l);

/* The counters of all lanes, added up. */
void server_stats(const struct server *s, uint64_t n[static STATS_COUNT]);
struct watch_usage server_watch_usage(const struct server *s);
struct table *server_table(const struct server *s);

#endif
