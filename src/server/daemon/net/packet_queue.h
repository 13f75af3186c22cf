/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * packet_queue: passes messages of other servers from the workers to the cluster thread.
 *
 *     worker i ──▶ ring i (PACKET_QUEUE_RING, one writer, one reader) ──▶ the cluster thread
 *                   └─ eventfd: wakes the reader
 *
 * The rings are lock-free, and no thread waits. If a ring is full, the packet is dropped and
 * counted, and its sender retries as after a lost datagram. The traffic is low: joins, gossip and
 * repair digests, but never a client's request or its reply.
 */
#ifndef DHT_DAEMON_NET_PACKET_QUEUE_H
#define DHT_DAEMON_NET_PACKET_QUEUE_H

#include <stddef.h>

#include "core/serve/server.h"

#define PACKET_QUEUE_RING 256 /* a power of two */

struct packet_queue;

/* Creates one ring for each worker. Returns NULL with errno on failure. */
struct packet_queue *packet_queue_new(size_t workers);
void packet_queue_free(struct packet_queue *p);

/* packet_queue_room() returns the buffer for this worker's next packet, or NULL if its ring is
 * full. packet_queue_send() passes the filled buffer to the reader. Only the worker itself may call
 * them. */
struct queued_packet *packet_queue_room(struct packet_queue *p, size_t worker);
void packet_queue_send(struct packet_queue *p, size_t worker);

/* Returns an eventfd that is readable when a packet is queued. */
int packet_queue_fd(const struct packet_queue *p);

/* For the reader. packet_queue_clear() resets the eventfd; call it first, so that packets that
 * arrive meanwhile make it readable again. packet_queue_next() returns the next packet of any
 * worker, or NULL. The packet is valid until packet_queue_done(). */
void packet_queue_clear(struct packet_queue *p);
const struct queued_packet *packet_queue_next(struct packet_queue *p);
void packet_queue_done(struct packet_queue *p);

#endif
