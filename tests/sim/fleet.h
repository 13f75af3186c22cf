/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * fleet: the simulated servers. Each is a struct server with its seal and cluster. The fleet gives
 * them what dhtd does: threads, sockets, queues and clocks.
 *
 *     thread 0        the cluster's: keep-alive port, its own socket, what the lanes pass on
 *     thread 1 + i    lane i: a share of the client and peer ports by the sender, its own socket
 *
 * A thread is called for each datagram and at its deadline. A stalled thread is not called: its
 * datagrams wait in a buffer of FLEET_BUFFER bytes, and what does not fit is lost. When a server
 * pauses, all its threads are stalled. What the lanes pass on reaches thread 0 a moment later, and
 * is lost when FLEET_POSTS wait.
 *
 * A server dies between two calls, perhaps in the middle of a batch for its disk (keep.h). The plan
 * says what the disk has at the next start: what was written, an old state, the last state with
 * damage, or nothing.
 */
#ifndef DHT_TESTS_SIM_FLEET_H
#define DHT_TESTS_SIM_FLEET_H

#include "core/cluster/cluster.h"

#include "clock.h"
#include "keep.h"
#include "net.h"
#include "sim.h"

#define FLEET_LANES_MAX 2
#define FLEET_THREADS   (1 + FLEET_LANES_MAX)
#define FLEET_BUFFER    (4u << 20)
#define FLEET_POSTS     256
#define FLEET_TTL_S     60 /* the servers' default TTL */

enum server_state {
	SERVER_UNUSED,
	SERVER_UP,
	SERVER_LEAVING, /* running, but being stopped or drained */
	SERVER_DOWN,    /* dead, and may come back */
	SERVER_GONE,    /* has left the cluster, or is permanently dead */
};

struct node;

struct thread {
	struct event wake, resume;
	struct node *node;
	uint32_t index;
	bool stalled;
	uint64_t stalled_us; /* when the stall began */
	/* after a stall it must suspect no server until this time */
	uint64_t blames_us;
	struct datagram *first, **last; /* datagrams queued during a stall */
	size_t waiting;                 /* their size in bytes */
	uint64_t calls;
	uint32_t ticks; /* timer calls in this second */
};

/* A replaced view, to be freed when no lane uses it any longer. */
struct retired {
	struct retired *next;
	struct view *view;
	uint64_t calls[FLEET_LANES_MAX];
};

struct node {
	uint32_t index;
	enum server_state state;
	uint32_t life; /* how often it has been started */
	struct clock clock;
	struct rng rng;
	uint32_t lanes;
	struct policy policy;
	struct cluster_conf conf;
	struct server *server;
	struct seal *seal;
	struct cluster *cluster;
	struct thread threads[FLEET_THREADS];
	struct retired *retired;
	struct post *posted; /* packets from the lanes on their way to thread 0 */
	uint32_t posts;
	uint64_t remembered;         /* members_memory_epoch() when the members were last written */
	uint32_t key_step;           /* its step in the rotation of the cluster key */
	uint64_t start_us, state_us; /* the last start; the last change of `state` */
	uint64_t paused_us;          /* the end of the last stall of any of its threads */
	uint64_t stands_us;          /* the end of the pause of all its threads */
	uint64_t own_datagrams;      /* sent by thread 0 in this second */
	/* a watched hash that an owner does not know of; for how many seconds */
	uint32_t deaf_hash, deaf_s;
	uint64_t sent;     /* datagrams that all its threads have sent */
	struct event step; /* its next start, or the next step of stopping */
	struct keep keep;  /* its disk */
	bool dark;         /* its machine has lost power */
	bool has_left;     /* it left the cluster cleanly, and may come back */
};

struct fleet {
	struct node *nodes; /* an array of plan.most */
	uint32_t count;     /* nodes that were ever used */
	struct outgoing items[CLUSTER_OUT_MAX];
	uint8_t bytes[CLUSTER_OUT_MAX * MSG_DATAGRAM_DEFAULT];
	struct outbox out;
	struct queued_packet queued;
	struct post *posts; /* the free list */
	struct basic *basic;
	uint32_t key_step; /* the key rotation's step for servers that start now */
	bool was_full;     /* some server has reached max_records */
};

struct fleet *fleet_new(struct sim *s);
void fleet_free(struct sim *s);

/* Adds a new server, which is down. Returns NULL if there are already plan.most. */
struct node *fleet_add(struct sim *s);

/* Starts a server, with what is on its disk. */
void fleet_start(struct sim *s, struct node *n);

/* Starts a server at this time. */
void fleet_start_at(struct sim *s, struct node *n, uint64_t at_us);

/* Kills a server at once. It sends no goodbye to the others. */
void fleet_kill(struct sim *s, struct node *n, enum server_state after);

/* Makes a server leave the cluster. It stops when it has handed over all its records, or after
 * plan.leave_us. */
void fleet_leave(struct sim *s, struct node *n);

/* Tells the oracle which changes a server that has just died loses, because they were not on its
 * disk yet. */
void fleet_lose_last(struct sim *s, struct node *n);

/* Tells the checks that a server has left the cluster. Its copies count as lost if it was not
 * drained, or if fewer servers than a quorum remain. */
void fleet_note_left(struct sim *s, struct node *n, bool drained);

/* Stalls one thread until until_us; all threads if thread is FLEET_THREADS. */
void fleet_stall(struct sim *s, struct node *n, uint32_t thread, uint64_t until_us);
void fleet_resume(struct sim *s, struct node *n);

/* The cluster keys at one step of the key rotation. */
struct seal_keys fleet_keys(const struct sim *s, uint32_t step);

/* Gives a server the keys of one step of the key rotation. */
void fleet_set_keys(struct sim *s, struct node *n, uint32_t step);

/* Gives a datagram to a server, or to a peer that knows base messages only. Takes ownership of
 * p. */
void fleet_receive(struct sim *s, struct datagram *p);

static inline bool node_is_up(const struct node *n)
{
	return n->state == SERVER_UP || n->state == SERVER_LEAVING;
}

static inline void node_move(struct sim *s, struct node *n, enum server_state state)
{
	n->state = state;
	n->state_us = s->now_us;
}

static inline struct now node_now(const struct sim *s, const struct node *n)
{
	return clock_now(&n->clock, s->now_us);
}

/* How often the running servers have retried a change with a newer version. */
uint64_t fleet_restamped(const struct fleet *f);

/* How many servers are running, and not being stopped or drained. */
uint32_t fleet_up(const struct fleet *f);

/* Picks a random server in the state SERVER_UP; NULL if there is none. */
struct node *fleet_any(struct fleet *f, struct rng *rng);

/* The highest wall clock of all running servers. */
uint64_t fleet_wall_ms(const struct sim *s);

#endif
