/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * worker: a thread that answers datagrams.
 *
 *     ┌▶ tick when due ─▶ epoll ─▶ each ready socket: receive a batch ─▶ lane_input ─▶ send ─┐
 *     └──────────────────────────────────────────────────────────────────────────────────────┘
 *
 * Each worker has its own lane (its private state in the core), its own sockets at every address,
 * and its own buffers. All are created before it runs, so it allocates nothing while it answers,
 * and waits for no other thread. It reads the clock once per batch, and once more after sending the
 * replies. While a socket returns full batches, the worker reads it again without epoll, up to a
 * limit, so that the other sockets and the timers get their turn.
 *
 * It passes the real arrival time to the lane if a request was delayed, in a queue or outside a
 * paused machine (pause.h).
 *
 * In a cluster it has two more sockets: one on the peer port, for requests from other servers, and
 * a private one for its own requests to them and their replies.
 *
 * Each iteration of its loop increments its heartbeat for the watchdog. Between two iterations it
 * holds no pointer to shared data (the policy, the view of the cluster), so RCU can free old
 * versions. It also records that it has answered, for the watchdog's probes (probe.h).
 */
#ifndef DHT_DAEMON_NET_WORKER_H
#define DHT_DAEMON_NET_WORKER_H

#include <stddef.h>

#include "core/serve/server.h"
#include "daemon/net/exit_auth.h"
#include "daemon/net/latency.h"
#include "daemon/net/packet_queue.h"
#include "daemon/net/probe.h"
#include "daemon/net/udp.h"
#include "daemon/store/storage.h"
#include "sys/heartbeat.h"

struct surplus; /* see listeners.h */
struct worker;

/* A worker's dependencies. All are borrowed until worker_join(). */
struct worker_parts {
	uint32_t index; /* its number: the thread's name is "worker-INDEX" */
	struct lane *lane;
	struct exit_auth *exit_auth;
	struct probes *probes;  /* NULL: the watchdog sends none */
	struct udp_socket *in;  /* one for each listener; any may be missing (fd -1) */
	struct udp_socket *out; /* out[i] sends the replies to requests from in[i] */
	size_t listeners;
	/* How many listeners are for dht's clients. They come first; the rest are the tracker's. */
	size_t clients;
	struct surplus *surplus; /* leftover sockets of an earlier run: drained, then closed */
	size_t surplus_count;
	/* For traffic with other servers; NULL without a cluster. */
	struct udp_socket *peer;           /* the peer port */
	const struct udp_socket *peer_out; /* sends replies to requests on the peer port */
	struct udp_socket *ask;            /* sends this worker's own requests */
	struct packet_queue *packet_queue;
	struct storage *storage; /* NULL: no answer waits for the disk */
	size_t datagram_max;
};

/* Starts the thread, with all signals blocked except those of a crash (thread.h). Returns NULL with
 * errno on failure. */
struct worker *worker_start(const struct worker_parts *parts);

/* Asks the worker to stop. For up to WORKER_DRAIN_MS it still answers queued requests, and those
 * that wait for other servers. Then it replies to clients whose writes are still pending with the
 * status reached so far, and exits. If `leave` is true, datagrams that arrive later on a socket
 * that systemd also holds stay queued for the next dhtd. */
void worker_ask_stop(struct worker *w, bool leave);

/* Waits for the worker's end, and frees it. NULL does nothing. */
void worker_join(struct worker *w);

#define WORKER_DRAIN_MS 500

/* The worker's heartbeat, for the watchdog. */
const struct heartbeat *worker_heartbeat(const struct worker *w);

/* The worker's latency histogram. Any thread may read it, until worker_join(). */
const struct latency *worker_latency(const struct worker *w);

/* Waits for an RCU grace period: until no worker can still be using a replaced policy or view of
 * the cluster. heartbeats has one entry per worker, which is NULL if it is not running. */
void workers_await(const struct heartbeat *const *heartbeats, size_t count);

#endif
