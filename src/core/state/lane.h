/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * lane: the state of a server, which all threads share, and of a lane, which belongs to one worker
 * thread. Every folder above this one works on these two structs; serve/server.h creates them.
 */
#ifndef DHT_CORE_STATE_LANE_H
#define DHT_CORE_STATE_LANE_H

#include "base/rng.h"
#include "base/spin.h"
#include "core/gate/limit.h"
#include "core/gate/proof.h"
#include "core/gate/recent.h"
#include "core/io/stats.h"
#include "core/member/parts.h"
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

/* When a datagram has arrived that had to wait, because the server was paused or restarted. */
struct arrival {
	uint64_t wall_us;   /* not before this, by the wall clock; 0: it has not waited */
	uint64_t waited_us; /* at least so long ago */
};

#define ARRIVAL_LATE_US                                                                            \
	UINT64_C(50000) /* a shorter wait does not count: no client gives up so soon */

/* The most addresses in a HAVE, and how many more records are drawn at most. */
#define HAVE_FIT_MAX ((MSG_DATAGRAM_MAX - MSG_HEADER_LEN) / sizeof(struct ip))
#define HAVE_SPARE   52

#define LANE_RECORDS  (HAVE_FIT_MAX + HAVE_SPARE)
#define LANE_DISTINCT 8192 /* a power of two, at least twice HAVE_FIT_MAX */
#define LANE_EXPIRED  128

_Static_assert(LANE_DISTINCT >= 2 * HAVE_FIT_MAX, "a full HAVE leaves places free");

struct server {
	_Atomic(const struct policy *) policy;
	_Atomic(const struct view *) view; /* for each lane's next call; NULL: in no cluster */
	struct seal *seal;                 /* NULL: in no cluster */
	struct parts parts;
	_Atomic(bool) shutting_down;
	uint64_t start_us;
	struct version_clock clock;
	_Atomic(uint64_t) clock_lead_ms; /* server_set_clock_lead() */
	struct table *table;
	struct spin limiting;        /* guards the table's limits and … */
	int restoring;               /* … how many threads restore records */
	_Atomic(bool) restored_full; /* some record to be restored found no room */
	struct watch *watch;
	struct limit *limit;
	struct proof_secrets cookies, connections;
	struct recent *carried_out; /* requests that were carried out, by request_fingerprint() */
	struct recent *macs;        /* of AUTHs that were used */
	struct recent *told;        /* in a cluster: changes that watchers were told of */
	uint8_t interest_secret[16];
	struct journal **journals; /* one for each lane, the cluster's last; NULL: not recorded */
	struct marks missed;       /* partitions with a change that is in no journal */
	struct marks uneven;       /* partitions with a change that an owner did not answer */
	struct marks imported;     /* partitions that an import has changed, here alone */
	struct marks small;        /* partitions with refreshes too small for a journal */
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
	struct coordinator *coordinator;   /* NULL: in no cluster, or the cluster's lane */
	struct interest *interest;         /* NULL: in no cluster, or the cluster's lane */
	struct pending_acks *pending_acks; /* NULL: answers do not wait for the disk */
	bool finishing;                    /* the server is ending: answers no longer wait */
	bool others_first;                 /* in a cluster: the last tick asked others first */
	struct arrival arrival;            /* of the datagram that it handles */
	uint64_t ip_mix[2];                /* random, odd: spread addresses over distinct */

	/* Scratch memory. Its contents mean nothing between two calls, and it is never cleared as a
	 * whole. */
	uint16_t distinct[LANE_DISTINCT];
	struct table_expired expired[LANE_EXPIRED];
	struct watch_due due[LANE_OUT_MAX];
	struct record records[LANE_RECORDS];
};

/* The view to ask other servers by. NULL: nobody else has any records. */
static inline const struct view *lane_view(const struct lane *l)
{
	const struct view *v = atomic_load(&l->server->view);

	return v && !v->alone ? v : NULL;
}

/* A lane's mail for one call: up to `left` datagrams. */
struct mail lane_mail(struct lane *l, const struct now *now, struct outbox *out, size_t left);

/* Turns the rest of a lifetime, as a packet gave it, into an end by our clock. That end is never
 * later than the sender meant. */
uint64_t packet_expiry_ms(const struct packet *pkt, uint64_t life_ms);

/* Turns a record from a packet into one for our table. */
struct record packet_record(const struct packet *pkt, const struct peer_record *told);

/* Prefetches what the table and the view have of these keys, so that the lane waits for memory once
 * for all of them. */
void lane_prefetch_keys(struct lane *l, const struct table_key *keys, size_t n);

/* Computes the keys of a message's hashes (hash_list.items), and prefetches for them. Returns their
 * number. */
size_t lane_keys_of(struct lane *l, struct span hashes, struct table_key keys[static UINT8_MAX]);

/* From now on the lanes write what they change to journals. first: they also acknowledge a change
 * only when it is saved; a change that finds no room in the journal then returns DHT_EBUSY.
 * DHT_ENOMEM. */
int server_record_changes(struct server *s, bool first);
/* Ends that. No lane may be running. */
void server_forget_changes(struct server *s);

/* Whether all that the table has of a partition is on the disk, so that a restart would find it. If
 * not, the checkpointer writes soon. Always SAVED in a server that stores nothing. Set *ticket to 0
 * for the first question; later ones with the same ticket are about the same moment. */
enum saving_state server_is_saved(struct server *s, uint32_t partition, uint64_t *ticket);

#endif
