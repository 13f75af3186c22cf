/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * flow: the remote address, local address and socket of a datagram, so that the reply goes back the
 * same way.
 *
 * The core uses only `remote`, `own`, and the kind of socket. The other fields are the daemon's,
 * and the core passes them back unchanged. So a reply, even a late one, is sent from the address
 * that the client used.
 */
#ifndef DHT_CORE_IO_FLOW_H
#define DHT_CORE_IO_FLOW_H

#include <stdint.h>

#include "base/addr.h"

/* Values of flow.socket other than a client listener's number. Each thread has its own sockets. */
enum flow_socket {
	/* A flag that is ORed to a listener's number if it serves BitTorrent clients. */
	FLOW_TRACKER = 0x8000,
	/* The peer port: receives other servers' requests and sends the replies. */
	FLOW_PEER = 0x10000,
	/* The thread's own socket: sends its requests to other servers and receives the replies. */
	FLOW_ASK,
	/* The keep-alive port; the cluster's thread only. */
	FLOW_KEEP_ALIVE,
};

struct flow {
	struct addr remote;
	struct ip local; /* our address that it came to, if the socket is bound to a wildcard */
	uint32_t scope;  /* interface of a link-local remote, otherwise 0 */
	uint32_t socket; /* which of the daemon's listeners, or enum flow_socket */
	/* When the request was read, for measuring the latency. It is set only for the first
	 * datagram of a reply; 0: not measured. */
	uint32_t came_us;
	/* The request is the daemon's own liveness probe: clients.allow and clients.rate do not
	 * apply, and a GET is counted only as a probe. */
	bool own;
	/* The datagram is for a server that is probably gone, so a send error is no fault. */
	bool may_fail;
};

#endif
