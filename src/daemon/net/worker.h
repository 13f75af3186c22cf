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
 * Each round of its loop counts up its heartbeat. Between two rounds it uses nothing that the
 * server shares (the policy, the view of the cluster). It tells the watchdog's probes that it has
 * answered (probe.h).
 */
#ifndef DHT_DAEMON_NET_WORKER_H
#define DHT_DAEMON_NET_WORKER_H

#include <stddef.h>

#include "core/serve/server.h"
#include "daemon/net/latency.h"
#include "daemon/net/packet_queue.h"
#include "daemon/net/probe.h"
#include "daemon/net/udp.h"
#include "daemon/net/warden.h"
#include "daemon/store/storage.h"
#include "sys/heartbeat.h"

struct surplus; /* see listeners.h */
struct worker;

/* A worker's dependencies. All are borrowed until worker_join(). */
struct worker_parts {
	uint32_t index; /* its number: the thread's name is "worker-INDEX" */
	struct lane *lane;
	struct warden *warden;
	struct probes *probes;  /* NULL: the watchdog sends none */
	struct udp_socket *in;  /* one for each listener; any may be missing (fd -1) */
	struct udp_socket *out; /* out[i] sends the replies to requests from in[i] */
	size_t listeners;
	/* the first so many listeners are for dht's clients, the rest for the tracker */
	size_t clients;
	struct surplus *surplus; /* surplus_count of them: read until they are empty, then closed */
	size_t surplus_count;
	/* For traffic with other servers; NULL without a cluster. */
	struct udp_socket *peer;           /* the peer port */
	const struct udp_socket *peer_out; /* sends the replies to its requests */
	struct udp_socket *ask;            /* sends this worker's own requests */
	struct packet_queue *packet_queue;
	struct storage *storage; /* NULL: no answer waits for the disk */
	size_t datagram_max;
};

/* Starts the thread, with all signals blocked except those of a crash (thread.h). Returns NULL with
 * errno on failure. */
struct worker *worker_start(const struct worker_parts *parts);

/* Asks the worker to stop. For up to WORKER_DRAIN_MS it still answers queued requests, and those
 * that wait for other servers. Then it sends the current status to clients whose writes are still
 * pending, and exits. With `leave`, datagrams that arrive later on a socket in systemd's store stay
 * queued for the next dhtd. */
void worker_ask_stop(struct worker *w, bool leave);

/* Waits for the worker's end, and frees it. NULL does nothing. */
void worker_join(struct worker *w);

#define WORKER_DRAIN_MS 500

/* Its sign of life. */
const struct heartbeat *worker_heartbeat(const struct worker *w);

/* The worker's latency histogram. Any thread may read it, until worker_join(). */
const struct latency *worker_latency(const struct worker *w);

/* Waits until every worker has finished the batch in which it may use what the server had before
 * (the policy, the view of the cluster). heartbeats: the workers'; NULL for one that does not run.
 */
void workers_await(const struct heartbeat *const *heartbeats, size_t count);

#endif
