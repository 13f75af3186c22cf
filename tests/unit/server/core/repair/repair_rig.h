/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * repair_rig: several servers in one process, which repair each other's records.
 *
 * Each has a real table, a lane that answers PULLs, and a repair. Views come from a real ring. The
 * test decides when each server gets a new one, so that they may differ for a while. Datagrams take
 * about a millisecond; the rig can lose, repeat or delay them. Servers do not have to prove their
 * starts, and all have the same clock, but each packet counts as a little older than it is.
 *
 * The rig checks at each call how much comes out, and that no server gets more than REPAIR_BYTES_S
 * of answers.
 */
#ifndef DHT_TESTS_UNIT_CORE_REPAIR_RIG_H
#define DHT_TESTS_UNIT_CORE_REPAIR_RIG_H

#include "core/repair/repair.h"
#include "core/serve/handlers.h"
#include "core/state/apply.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#define NODES       12
#define INTERVAL_MS 2000
#define DATAGRAM    1232
#define HOUR_MS     UINT64_C(3600000)
#define NEVER       UINT64_MAX

struct node {
	struct addr id;
	struct policy policy;
	struct server *server;
	struct seal *seal;
	struct lane *lane;
	struct repair *repair;
	struct view *view;
	uint64_t start;
	uint64_t view_due_us;     /* when it gets the new view; NEVER: it has it */
	uint64_t paused_until_us; /* it does nothing until then */
	uint32_t side;            /* servers of two sides do not hear each other */
	bool up;
	bool member; /* false: gone for good. A member that is not up is dead */
	bool leaving;
	bool forgotten; /* those that do not hear it have forgotten it */
	bool suspect;   /* the others suspect it */
	bool light;     /* its weight is 0, so it is in no row */
	bool founder;   /* it has no seeds */
	int64_t budget; /* bytes of PULLED that it may still ask for; see spend() */
	uint64_t budget_us;
};

struct datagram {
	struct datagram *next;
	uint64_t due_us;
	struct node *from, *to;
	uint64_t start; /* of the sender */
	size_t len;
	uint8_t bytes[DATAGRAM];
};

/* Datagrams under way that all take the same time, as a queue. */
struct road {
	struct datagram *first, **last;
};

struct rig {
	struct node node[NODES];
	uint8_t replicas, write_quorum;
	struct repair_conf conf;
	struct table_limits limits; /* of nodes that start from now on */
	struct now now;
	struct rng rng;
	uint32_t lost, repeated, held_up; /* of 1000 datagrams */
	uint64_t travel_us;
	uint32_t unstored; /* of 1000 copies that are not needed for the quorum */
	uint64_t sent, sent_bytes;
	uint64_t sent_of[PEER_TYPE_END]; /* bytes of messages, by type */
	uint64_t swept_us;
	uint64_t starts;
	struct road roads[2]; /* for normal datagrams, and for those that are held up */
	struct outgoing items[REPAIR_OUT];
	uint8_t bytes[REPAIR_OUT * DATAGRAM];
	struct outbox out;
};

struct rig *rig_new(uint8_t replicas, uint8_t write_quorum, uint64_t seed);
/* Checks the invariants of all nodes, and frees them. */
void rig_free(struct rig *r);

/* Starts node i with an empty table. The others hear of it, as of every change, only by
 * rig_tell(). */
void rig_start(struct rig *r, uint32_t i);
/* Starts the first node of a cluster, which knows that it has everything there is. */
void rig_found(struct rig *r, uint32_t i);
/* Stops node i at once. The others see it as dead or, if left, as gone for good. */
void rig_stop(struct rig *r, uint32_t i, bool left);

/* Gives every node the new view, each at some time within within_ms; 0: now. */
void rig_tell(struct rig *r, uint64_t within_ms);

/* Starts n nodes, the first as the founder, and waits until all are complete. */
void rig_cluster(struct rig *r, uint32_t n);

/* Gives node n one message, from the sender that l names. What n sends stays in r->out and is not
 * delivered. */
void rig_take(struct rig *r, uint32_t n, const struct packet *pkt, const struct peer_msg *m);

/* The same for a COMPARE, COMPARED or CONFIRM of node `from` about one partition. us: when it was
 * sent. */
void rig_say(struct rig *r, uint32_t to, uint32_t from, uint8_t type, uint64_t us, uint32_t p,
	uint8_t flags, uint64_t digest);

/* Lets node n do its work, though none is due. */
void rig_tick(struct rig *r, uint32_t n);

void rig_run(struct rig *r, uint64_t ms);
/* Runs until so() is true, for ms at most; returns whether it is. */
bool rig_until(struct rig *r, bool (*so)(struct rig *r), uint64_t ms);

bool all_complete(struct rig *r); /* all have the new view, and no partition is partial */
bool all_quiet(struct rig *r);    /* and no node keeps what it does not own */
bool all_alike(struct rig *r);    /* and all owners have the same */

/* Record i has a hash of its own and one provider. rig_put() and others can combine any hash and
 * provider. */
struct record rig_record(uint32_t i, uint64_t version, uint64_t expiry_ms);
void rig_hash(uint32_t i, uint8_t hash[static 20]);
uint64_t rig_version(struct rig *r);

/* Merges record i at node n. */
int rig_put(struct rig *r, uint32_t n, uint32_t hash, uint32_t provider, uint64_t version,
	uint64_t life_ms);
/* Stores a record as a coordinator does: at all owners that node `by` knows, or at least at a write
 * quorum. False when there are none. */
bool rig_store(struct rig *r, uint32_t by, uint32_t hash, uint32_t provider, uint64_t version,
	uint64_t life_ms);

/* Whether node n has the record, and it is alive. */
bool rig_has(struct rig *r, uint32_t n, uint32_t hash, uint32_t provider);
/* Of the records first to first + n - 1: how many no node has, and how many some owner lacks. */
uint32_t rig_lost(struct rig *r, uint32_t first, uint32_t n);
uint32_t rig_missing(struct rig *r, uint32_t first, uint32_t n);
/* The number of owners that have record i. */
uint32_t rig_copies(struct rig *r, uint32_t i);
/* Whether node n owns the hash, by its own view. */
bool rig_owns(struct rig *r, uint32_t n, uint32_t hash);
/* The number of live records and tombstones at node n. */
uint64_t rig_count(struct rig *r, uint32_t n);

struct repair_progress rig_progress(struct rig *r, uint32_t n);

#endif
