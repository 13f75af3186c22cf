/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lane: the state of a server, which all threads share, and of a lane, which belongs to one worker
 * thread. The code that handles requests works on these two structs; serve/server.h creates them.
 */
#ifndef DHT_CORE_STATE_LANE_H
#define DHT_CORE_STATE_LANE_H

#include "base/rng.h"
#include "base/spin.h"
#include "core/gate/limit.h"
#include "core/gate/proof.h"
#include "core/gate/recent.h"
#include "core/io/stats.h"
#include "core/member/partition_state.h"
#include "core/member/view.h"
#include "core/seal/mail.h"
#include "core/state/pending_acks.h"
#include "core/state/journal.h"
#include "core/state/policy.h"
#include "core/table/version.h"
#include "core/watch/watch.h"

/* The most datagrams that one lane_input() or lane_tick() makes. */
#define LANE_OUT_MAX 16

/* The most bytes of messages in a queued packet: as many as fit one datagram between servers. */
#define PACKET_MAX MSG_DATAGRAM_DEFAULT

/* The arrival time of a datagram that waited in its socket while the server was paused or
 * restarted. */
struct arrival {
	uint64_t wall_us;   /* earliest possible arrival, by the wall clock; 0: no wait */
	uint64_t waited_us; /* it has waited at least this long */
	/* The arrival is so uncertain that wall_us may lie before an earlier change of the same
	 * client, which another lane has yet to carry out. */
	bool is_vague;
};

/* Shorter waits in the socket are ignored, as no client times out so soon. */
#define ARRIVAL_LATE_US UINT64_C(50000)

/* The most addresses in a HAVE reply, and the most extra records that lane_draw() samples to make
 * up for duplicate addresses. */
#define HAVE_FIT_MAX ((MSG_DATAGRAM_MAX - MSG_HEADER_LEN) / sizeof(struct ip))
#define HAVE_SPARE   52

#define LANE_RECORDS  (HAVE_FIT_MAX + HAVE_SPARE)
#define LANE_DISTINCT 8192 /* a power of two, at least twice HAVE_FIT_MAX */
#define LANE_EXPIRED  128

static_assert(LANE_DISTINCT >= 2 * HAVE_FIT_MAX, "the hash set must stay at most half full");

struct server {
	_Atomic(const struct policy *) policy;
	_Atomic(const struct view *) view; /* the current members; NULL: not in a cluster */
	struct seal *seal;                 /* NULL: in no cluster */
	struct partition_states parts;
	_Atomic(bool) shutting_down;
	uint64_t start_us;
	struct version_clock clock;
	_Atomic(uint64_t) clock_lead_ms; /* see server_set_clock_lead() */
	struct table *table;
	struct spin limiting;            /* guards the table's limits, and `restoring` */
	int restoring;                   /* threads that are loading records from disk */
	_Atomic(bool) restored_full;     /* the table was full while records were loaded */
	_Atomic(bool) out_of_memory;     /* that was because the process got no more memory */
	_Atomic(bool) has_default_limit; /* loading is limited by policy.max_restored */
	_Atomic(bool) outgrown;          /* the table was full under that limit */
	/* The latest refusal of a record was for a lack of memory, and not at a limit. */
	_Atomic(bool) refused_for_memory;
	struct watch *watch;
	struct limit *limit;
	struct proof_secrets cookies, connections;
	struct recent *carried_out; /* fingerprints of recent writes, to detect retries */
	struct recent *macs;        /* MACs of recent signed requests, against replay */
	struct recent *told;        /* changes recently reported to watchers, in a cluster */
	struct latest *latest;      /* the last change of each record lately, in a cluster */
	uint8_t subscriptions_secret[16];
	struct journal **journals; /* one per lane, the cluster's last; NULL: storage is off */
	struct marks missed;       /* partitions with a change that is in no journal */
	struct marks uneven;       /* partitions with a write that an owner never confirmed */
	struct marks imported;     /* partitions changed outside repair, owned or not */
	struct marks small;        /* partitions with small TTL changes, not journaled */
	struct saving saving;      /* how far the changes in the journals have been saved */
	bool save_first;           /* a change is acknowledged only when it is saved */
	_Atomic(bool) unread;      /* the disk may have records that the table does not have yet */
	_Atomic(bool) awaited;     /* another server waits until its records are saved here */
	_Atomic(uint32_t)
		snapshotting; /* the partition that the checkpointer reads, or TABLE_PARTITIONS */
	uint32_t lane_count;
	struct lane **lanes;
	struct lane *cluster_lane;
};

struct lane {
	struct stats stats;
	struct server *server;
	uint32_t index;
	struct rng rng;
	struct proof_tokens tokens, connections; /* copies of the server's secrets */
	struct seal_stream stream;
	struct coordinator *coordinator;     /* NULL: in no cluster, or the cluster's lane */
	struct subscriptions *subscriptions; /* NULL: in no cluster, or the cluster's lane */
	struct pending_acks *pending_acks;   /* NULL: answers do not wait for the disk */
	bool finishing;                      /* shutting down: replies no longer wait */
	bool others_first;      /* lane_tick() sends to other servers before watchers */
	struct arrival arrival; /* when the datagram being handled arrived */
	uint64_t ip_mix[2];     /* random odd factors of the hash for `distinct` */

	/* Scratch memory. Its contents mean nothing between two calls, and it is never cleared as a
	 * whole. */
	uint16_t distinct[LANE_DISTINCT];
	struct table_expired expired[LANE_EXPIRED];
	struct watch_due due[LANE_OUT_MAX];
	struct record records[LANE_RECORDS];
};

/* Returns the current view of the cluster, or NULL if no other server has records. */
static inline const struct view *lane_view(const struct lane *l)
{
	const struct view *v = atomic_load(&l->server->view);

	return v && !v->alone ? v : NULL;
}

/* Starts a batch of messages to other servers (a struct mail), which may fill at most `left`
 * datagrams. */
struct mail lane_mail(struct lane *l, const struct now *now, struct outbox *out, size_t left);

/* Converts the remaining TTL in a packet to an expiry time on our monotonic clock. The result is
 * never later than the sender's. */
uint64_t packet_expiry_ms(const struct packet *pkt, uint64_t life_ms);

/* Turns a record from a packet into one for our table. */
struct record packet_record(const struct packet *pkt, const struct peer_record *told);

/* Prefetches the table's and the view's entries for these keys, so that their cache misses
 * overlap. */
void lane_prefetch_keys(struct lane *l, const struct table_key *keys, size_t n);

/* Computes the keys of a message's hashes (hash_list.items), and prefetches for them. Returns their
 * number. */
size_t lane_keys_of(struct lane *l, struct span hashes, struct table_key keys[static UINT8_MAX]);

/* Gives each lane a journal for its changes. With `first`, a lane acknowledges a change only when
 * it is on the disk, and a change fails with DHT_EBUSY if the journal is full. Returns 0 or
 * DHT_ENOMEM. */
int server_record_changes(struct server *s, bool first);
/* Frees the journals. No lane may be running. */
void server_forget_changes(struct server *s);

/* Whether the partition's records are all on the disk, so that a restart would find them. If not,
 * the checkpointer is asked to write soon. Always SAVED if storage is off. Set *ticket to 0 before
 * the first call; later calls with that ticket ask about the records as they were at the first
 * call. */
enum saving_state server_is_saved(struct server *s, uint32_t partition, uint64_t *ticket);

#endif
