/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_sockets: the sockets for traffic between servers: the peer port and the keep-alive port.
 *
 *                       worker 0   worker 1   cluster thread
 *     peer port         in[0]      in[1]                           listen.ports.peer
 *       replies from    out[0]     out[1]     (sends from out[0])  or .peer_reply
 *     any port          ask[0]     ask[1]     ask[workers]         for requests to other servers
 *     keep-alive port                         keep_alive           listen.ports.keepalive
 *
 * All are bound to listen.address. The kernel distributes datagrams for the peer port among the
 * workers. Each thread sends requests from its own socket, so that the replies come back to it.
 */
#ifndef DHT_DAEMON_NET_PEER_SOCKETS_H
#define DHT_DAEMON_NET_PEER_SOCKETS_H

#include "conf/faults.h"
#include "daemon/conf/conf.h"
#include "daemon/net/inherited.h"
#include "daemon/net/udp.h"

struct peer_sockets {
	size_t workers;              /* 0: the sockets are not open */
	bool separate;               /* `out` has its own sockets, not those of `in` */
	struct udp_socket *in, *out; /* one of each per worker */
	struct udp_socket *ask;      /* one per worker, and one for the cluster thread */
	struct udp_socket keep_alive;
};

/* Opens all sockets, reusing receiving ones from systemd's store (inherited.h). Returns 0;
 * DHT_EINVAL with an error in f if one cannot be bound; or DHT_ESYSTEM with errno when out of
 * memory or descriptors. The caller must close s in any case. */
int peer_sockets_open(struct peer_sockets *s, const struct conf *conf, size_t workers,
	struct inherited *inherited, struct faults *f);
void peer_sockets_close(struct peer_sockets *s);

#endif
