/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * sockets: sends and receives the requester's datagrams.
 *
 * The sockets are not connected, because a server may answer from another port than it was asked
 * at, and a connected socket would not receive that. Each socket has IP_RECVERR set instead, and
 * its error queue says when nobody listens.
 *
 * The requester names a socket by a number, its slot (struct requester_path). Slot 0 has a socket
 * for each address family and each of its last two generations. Every other slot has one socket,
 * for the family that it was last used with. A socket is opened when there is something to send.
 * If slot 0 cannot open a socket for a new generation, its newest socket serves that one too.
 *
 * Datagrams that do not fit a full send buffer stay queued here, and are sent first when it has
 * space again. Until then no more are fetched from the requester.
 */
#ifndef DHT_CLIENT_SOCKETS_H
#define DHT_CLIENT_SOCKETS_H

#include <stddef.h>
#include <stdint.h>

#include "client/requester.h"
#include "client/resolve.h"

#define SOCKETS_OWN      (REQUESTER_SLOTS - 1) /* for the slots from 1 on */
#define SOCKETS_MAX      (SOCKETS_OWN + 4)
#define SOCKETS_SEND_MAX 32 /* datagrams in one system call, or waiting for room */

struct sock {
	int fd;                     /* -1: closed */
	uint32_t since, generation; /* the first and the last generation that it serves */
};

struct sockets {
	int epoll_fd;
	const struct resolved *servers;
	size_t server_count;
	size_t max_datagram;
	/* the sockets of the slots from 1 on, and then those of slot 0 */
	struct sock all[SOCKETS_MAX];

	uint8_t *out; /* SOCKETS_SEND_MAX × max_datagram */
	struct requester_datagram waiting[SOCKETS_SEND_MAX];
	size_t first, end; /* the unsent range of `waiting` */
	bool blocked;      /* the send buffer is full; wait for EPOLLOUT */
	uint8_t *in;
};

/* Borrows servers. Returns 0, DHT_ERR_MEMORY, or DHT_ERR_SYSTEM with errno set. */
int sockets_init(struct sockets *s, const struct resolved *servers, size_t server_count,
	size_t max_datagram);
void sockets_fini(struct sockets *s);

/* Sends all datagrams that the requester has to send. DHT_ERR_SYSTEM with errno when the process is
 * out of descriptors or memory; the datagrams are kept. */
int sockets_send(struct sockets *s, struct requester *r, const struct requester_time *now);

/* Passes a bounded number of received datagrams to the requester. Returns 0, or DHT_ERR_SYSTEM with
 * errno set. */
int sockets_receive(struct sockets *s, struct requester *r, const struct requester_time *now);

#endif
