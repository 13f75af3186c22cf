/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * packet_queue: carries messages of other servers from the workers to the cluster's thread.
 *
 *     worker i ──▶ ring i (PACKET_QUEUE_RING, one writer, one reader) ──▶ the cluster's thread
 *                   └─ eventfd: there is something
 *
 * No thread waits. When a ring is full, the packet is lost and counted, as a datagram would be, and
 * its sender tries again. Little goes this way: joining, gossip and digests, but never a request or
 * its answer.
 */
#ifndef DHT_DAEMON_NET_PACKET_QUEUE_H
#define DHT_DAEMON_NET_PACKET_QUEUE_H

#include <stddef.h>

#include "core/serve/server.h"

#define PACKET_QUEUE_RING 256 /* a power of two */

struct packet_queue;

/* NULL with errno. */
struct packet_queue *packet_queue_new(size_t workers);
void packet_queue_free(struct packet_queue *p);

/* Where this worker has to write its next packet; NULL: its ring is full. Only the worker itself
 * may call this, and packet_queue_send() once the packet is written. */
struct queued_packet *packet_queue_room(struct packet_queue *p, size_t worker);
void packet_queue_send(struct packet_queue *p, size_t worker);

/* A file that is readable when there is a packet. */
int packet_queue_fd(const struct packet_queue *p);

/* The next packet of any worker, valid until packet_queue_done(); NULL: there is none. The reader
 * calls packet_queue_clear() first, so that packets that come meanwhile make the file readable
 * again. */
void packet_queue_clear(struct packet_queue *p);
const struct queued_packet *packet_queue_next(struct packet_queue *p);
void packet_queue_done(struct packet_queue *p);

#endif
