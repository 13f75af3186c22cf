/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * listeners: the clients' sockets of all workers, as the configuration wants them.
 *
 *                     worker 0        worker 1
 *     listener 0    in[0] out[0]    in[2] out[2]     listen.address
 *     listener 1    in[1] out[1]    in[3] out[3]     the first of listen.client_addresses
 *
 * With tracker.enabled the same addresses follow once more, with tracker.port.
 *
 * Requests come in through `in`, and their answers leave through `out`. That is the same socket or,
 * with listen.ports.client_reply, a second one at the same address, which receives nothing.
 * BitTorrent clients take answers only from the port that they asked.
 *
 * Sockets that systemd has (given.h) are used first, one for each worker. Workers for which there
 * is none open their own beside them. The system refuses that when the given ones belong to another
 * user. Such a worker has no `in` at that address (fd -1), and sends its messages to watchers
 * through the first worker's socket.
 *
 * An earlier start with more workers may have left more sockets in systemd's store than are needed
 * now. One of the workers answers what is queued in such a surplus socket, and closes it.
 */
#ifndef DHT_DAEMON_NET_LISTENERS_H
#define DHT_DAEMON_NET_LISTENERS_H

#include <stddef.h>

#include "daemon/conf/conf.h"
#include "daemon/net/given.h"
#include "daemon/net/udp.h"
#include "sys/faults.h"

struct surplus {
	struct udp_socket socket; /* nothing new comes to it */
	uint32_t listener;
};

struct listeners {
	struct addr *addrs; /* count of them */
	size_t count;
	size_t clients; /* how many of them; the others are for BitTorrent clients */
	size_t workers;
	bool separate;          /* whether out has sockets of its own, not those of in */
	struct udp_socket *in;  /* in[worker * count + listener] */
	struct udp_socket *out; /* likewise */
	struct surplus *surplus;
	size_t surplus_count;
};

/* Opens all sockets. 0; DHT_EINVAL with a fault for each address that cannot be
 * bound; or DHT_ESYSTEM with errno when the system ran out of memory or of files. The caller has to
 * close l in any case. */
int listeners_open(struct listeners *l, const struct conf *conf, size_t workers,
	struct given *given, struct faults *f);
void listeners_close(struct listeners *l);

#endif
