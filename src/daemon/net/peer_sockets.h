/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * peer_sockets: the sockets of the peer and keep-alive planes.
 *
 *                       worker 0   worker 1   cluster's thread
 *     peer port         in[0]      in[1]                           listen.ports.peer
 *       answers from    out[0]     out[1]     (sends from out[0])  or .peer_reply
 *     any port          ask[0]     ask[1]     ask[workers]         for questions to other servers
 *     keep-alive port                         keep_alive           listen.ports.keepalive
 *
 * All are at listen.address. The kernel deals datagrams for the peer port to the workers. Each
 * thread asks other servers from its own socket, so that their answers come back to it.
 */
#ifndef DHT_DAEMON_NET_PEER_SOCKETS_H
#define DHT_DAEMON_NET_PEER_SOCKETS_H

#include "daemon/conf/conf.h"
#include "daemon/net/given.h"
#include "daemon/net/udp.h"
#include "sys/faults.h"

struct peer_sockets {
	size_t workers;              /* 0: they are not open */
	bool separate;               /* out has sockets of its own */
	struct udp_socket *in, *out; /* workers of them */
	struct udp_socket *ask;      /* workers + 1 */
	struct udp_socket keep_alive;
};

/* Opens all sockets. Receiving ones are taken from systemd's store if it has them (given). 0;
 * DHT_EINVAL with a fault for what cannot be bound; or DHT_ESYSTEM with errno when the system ran
 * out of memory or of files. The caller has to close s in any case. */
int peer_sockets_open(struct peer_sockets *s, const struct conf *conf, size_t workers,
	struct given *given, struct faults *f);
void peer_sockets_close(struct peer_sockets *s);

#endif
