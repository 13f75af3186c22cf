/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * cluster_thread: the thread that runs membership and repair. It is separate from the workers, so
 * that heavy load does not delay heartbeats and make the server look dead, and so that its work
 * delays no client.
 *
 *     keep-alive socket ─┐
 *     its own socket ────┼─▶ core/cluster/cluster.h ─▶ outbox ─▶ sockets
 *     workers' queues ───┘         │
 *                                  └─▶ a new view ─▶ workers; the old one is freed by RCU (liburcu)
 *
 * To read or change anything about the cluster, the main thread takes this thread's lock. The
 * thread holds the lock while it handles a batch, never while it waits. Workers never take it.
 */
#ifndef DHT_DAEMON_NET_CLUSTER_THREAD_H
#define DHT_DAEMON_NET_CLUSTER_THREAD_H

#include "core/cluster/cluster.h"
#include "daemon/net/packet_queue.h"
#include "daemon/net/peer_sockets.h"
#include "sys/heartbeat.h"

struct cluster_thread;

/* The cluster thread's dependencies. All are borrowed until cluster_thread_free(). */
struct cluster_parts {
	struct server *server;
	struct seal *seal;
	struct cluster_conf conf; /* its pointers are borrowed, too */
	uint64_t random;
	bool has_seeds;
	/* The server may soon take another address, so it stores no member list before it has a
	 * peer. */
	bool is_provisional;
	struct storage *storage; /* stores the list of members; NULL: it is not stored */
	struct peer_sockets *sockets;
	struct packet_queue *packet_queue;
	/* The workers' heartbeats, `workers` of them; each is NULL until its worker runs. */
	const struct heartbeat *const *heartbeats;
	size_t workers;
	int news_fd; /* an eventfd, signalled when the cluster has changed (cluster_news()) */
};

/* Creates the cluster's state, with this server as a member. It does not start the thread, because
 * the workers have to start first. Returns NULL with errno on failure. */
struct cluster_thread *cluster_thread_new(const struct cluster_parts *parts);

/* Starts the thread. Returns 0, or -1 with errno. */
int cluster_thread_start(struct cluster_thread *t);

/* Ends the thread while the workers still run. The cluster exists until cluster_thread_free(). */
void cluster_thread_stop(struct cluster_thread *t);

/* Frees t, which may be NULL. Call it only after the workers have ended. */
void cluster_thread_free(struct cluster_thread *t);

const struct heartbeat *cluster_thread_heartbeat(const struct cluster_thread *t);

/* Locks the cluster's state and returns it; hold the lock only briefly. Unlocking wakes the thread,
 * so that it acts on changes at once. */
struct cluster *cluster_thread_lock(struct cluster_thread *t);
void cluster_thread_unlock(struct cluster_thread *t);

/* Sends all members a DECO message, which says that this server is leaving, and does not wait for
 * replies. The thread must have been stopped. */
void cluster_thread_part(struct cluster_thread *t);

/* Used instead of cluster_thread_part(): tells all members that this server will be back in a
 * moment. */
void cluster_thread_announce_restart(struct cluster_thread *t);

#endif
