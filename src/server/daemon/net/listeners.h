/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * listeners: opens the client sockets of all workers, as configured.
 *
 *                     worker 0        worker 1
 *     listener 0    in[0] out[0]    in[2] out[2]     listen.address
 *     listener 1    in[1] out[1]    in[3] out[3]     the first of listen.client_addresses
 *
 * With tracker.enabled the same addresses follow once more, with tracker.port.
 *
 * Requests arrive on `in`, and replies are sent from `out`. That is the same socket or, with
 * listen.ports.client_reply, a second, send-only one at the same address. The tracker always uses
 * the same socket, because BitTorrent clients accept replies only from the port that they sent to.
 *
 * Sockets from systemd (inherited.h) are used first, one for each worker. The remaining workers
 * open their own with SO_REUSEPORT. The kernel refuses that if systemd's sockets belong to another
 * user. Such a worker has no `in` at that address (fd -1), and sends its events to watchers through
 * the first worker's socket.
 *
 * An earlier run with more workers may have left surplus sockets in systemd's store. One worker
 * answers the requests that are queued in them, and closes them.
 */
#ifndef DHT_DAEMON_NET_LISTENERS_H
#define DHT_DAEMON_NET_LISTENERS_H

#include <stddef.h>

#include "conf/faults.h"
#include "daemon/conf/conf.h"
#include "daemon/net/inherited.h"
#include "daemon/net/udp.h"

struct surplus {
	struct udp_socket socket; /* receives no new datagrams */
	uint32_t listener;
};

struct listeners {
	struct addr *addrs; /* the address of each of the `count` listeners */
	size_t count;
	size_t clients; /* how many are for dht's clients; the tracker's listeners follow */
	size_t workers;
	/* True if `out` has its own sockets, false if it shares those of `in`. */
	bool separate;
	struct udp_socket *in;  /* in[worker * count + listener] */
	struct udp_socket *out; /* indexed like `in` */
	struct surplus *surplus;
	size_t surplus_count;
};

/* Opens all sockets. Returns 0; DHT_EINVAL with an error in f for each address that cannot be
 * bound; or DHT_ESYSTEM with errno when out of memory or descriptors. The caller must close l in
 * any case. */
int listeners_open(struct listeners *l, const struct conf *conf, size_t workers,
	struct inherited *inherited, struct faults *f);
void listeners_close(struct listeners *l);

#endif
