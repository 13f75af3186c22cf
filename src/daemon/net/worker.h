/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * worker: a thread that answers datagrams.
 *
 *     ┌▶ tick when due ─▶ epoll ─▶ each ready socket: receive a batch ─▶ lane_input ─▶ send ─┐
 *     └──────────────────────────────────────────────────────────────────────────────────────┘
 *
 * Each worker has its own lane, its own sockets at every address and its own buffers. All are made
 * before it runs, so it allocates nothing while it answers, and waits for no other thread. It reads
 * the clock once for each batch, and once more after it has sent the answers. While a socket gives
 * full batches, the worker reads it again without asking epoll. There is a limit to that, so that
 * the other sockets and the tick get their turn.
 *
 * It tells the lane when a request has had to wait, in a queue or outside a paused machine
 * (pause.h).
 *
 * In a cluster it has two more sockets: one at the peer port, where other servers ask, and one of
 * its own, from which it asks them and to which they answer.
 *
 * Each round of its loop counts up its beat. Between two rounds it uses nothing that the server
 * shares (the policy, the view of the cluster). It tells the watchdog's probes that it has answered
 * (probe.h).
 */
#ifndef DHT_DAEMON_NET_WORKER_H
#define DHT_DAEMON_NET_WORKER_H

#include <stddef.h>

#include "core/serve/server.h"
#include "daemon/net/latency.h"
#include "daemon/net/parcels.h"
#include "daemon/net/probe.h"
#include "daemon/net/udp.h"
#include "daemon/net/warden.h"
#include "daemon/store/storage.h"
#include "sys/beat.h"

struct surplus; /* see listeners.h */
struct worker;

/* What a worker is made of. All borrowed until worker_join(). */
struct worker_parts {
	uint32_t index; /* its number: the thread's name is "worker-INDEX" */
	struct lane *lane;
	struct warden *warden;
	struct probes *probes;  /* NULL: there will be none */
	struct udp_socket *in;  /* one for each listener; any may be missing (fd -1) */
	struct udp_socket *out; /* where answers to requests from `in` of the same index leave */
	size_t listeners;
	size_t clients; /* how many of these are for dht's own clients; the others are trackers */
	struct surplus *surplus; /* surplus_count of them: read until they are empty, then closed */
	size_t surplus_count;
	/* For the other servers; NULL without a cluster. */
	struct udp_socket *peer;           /* the peer port */
	const struct udp_socket *peer_out; /* where its answers leave */
	struct udp_socket *ask;            /* this worker's own, for questions */
	struct parcels *parcels;
	struct storage *storage; /* NULL: no answer waits for the disk */
	size_t datagram_max;
};

/* Starts the thread. It blocks all signals except those that report a fault (thread.h). NULL with
 * errno. */
struct worker *worker_start(const struct worker_parts *parts);

/* Asks the worker to end. For WORKER_DRAIN_MS at most it answers what is queued already, and
 * requests that wait for other servers. Then it tells clients whose changes are still under way
 * what is known of them, and ends. leave: what comes later to a socket in systemd's store is left
 * to the next dhtd. */
void worker_ask_stop(struct worker *w, bool leave);

/* Waits for the worker's end, and frees it. NULL does nothing. */
void worker_join(struct worker *w);

#define WORKER_DRAIN_MS 500

/* Its sign of life. */
const struct beat *worker_beat(const struct worker *w);

/* How long its clients waited for their answers. Any thread may read it, until worker_join(). */
const struct latency *worker_latency(const struct worker *w);

/* Waits until every worker has finished the batch in which it may use what the server had before
 * (the policy, the view of the cluster). beats: the workers'; NULL for one that does not run. */
void workers_await(const struct beat *const *beats, size_t count);

#endif
