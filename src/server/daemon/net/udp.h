/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * udp: UDP sockets, and sending and receiving in batches.
 *
 *     kernel ──recvmmsg──▶ struct udp_got ──▶ lane_input() ──▶ struct outbox ──sendmmsg──▶ kernel
 *
 * Each worker has its own socket at the same address and port (SO_REUSEPORT), and the kernel
 * delivers a client's datagrams to one of them. No other process may join them by accident, not
 * even a second dhtd of the same user. So the first socket of an address is bound *without*
 * SO_REUSEPORT, which fails if anything is bound there. It gets the option afterwards, so that the
 * others can bind. Two daemons can never both be first.
 *
 * An address need not exist yet: a socket bound to it receives nothing until it does (own_address.h
 * reports which are missing).
 *
 * An IPv6 socket accepts only IPv6. A socket bound to a wildcard gets each datagram's destination
 * from the kernel (IP_PKTINFO), and replies from that address. Other sockets skip that cost.
 *
 * The kernel timestamps each datagram on arrival, also while systemd holds the socket.
 *
 * The kernel may fragment datagrams (IP_PMTUDISC_OMIT). So it never refuses a reply for its size,
 * and forged ICMP cannot make the fragments smaller. At the default size there are no fragments.
 * Sockets for BitTorrent clients are an exception (udp_send_whole()).
 *
 * A *run* is a sequence of datagrams of equal length to one address. The kernel gets a run as one
 * buffer, and segments it as late as it can (UDP GSO). A packet capture on this machine may show a
 * run as one long datagram.
 *
 * Memory is allocated once, in udp_buffers_init(). Nothing here blocks for more than
 * UDP_SEND_WAIT_MS.
 */
#ifndef DHT_DAEMON_NET_UDP_H
#define DHT_DAEMON_NET_UDP_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "base/addr.h"
#include "core/io/flow.h"
#include "core/io/outbox.h"
#include "core/io/stats.h"
#include "daemon/log/log.h"

#define UDP_BATCH        64
#define UDP_BUFFER_BYTES (4 << 20)
#define UDP_SEND_WAIT_MS 10

struct udp_socket {
	int fd;            /* -1: there is no socket */
	bool v4;           /* AF_INET, otherwise AF_INET6 */
	bool any;          /* bound to a wildcard */
	bool runs;         /* the kernel supports UDP GSO */
	uint32_t overflow; /* the drop count at the last udp_overflows() */
	bool rests;        /* systemd holds it too, so its queue outlives this process */
};

enum udp_claim {
	UDP_FIRST, /* no other socket may be bound there */
	UDP_JOIN,  /* shares the port with this process's UDP_FIRST socket */
};

/* Opens a socket at this address. Returns 0, or DHT_ESYSTEM with errno; s need not be closed
 * then. */
int udp_open(struct udp_socket *s, const struct addr *local, enum udp_claim claim);

/* Takes ownership of fd, which is non-blocking and already bound to local. It sets the options of
 * udp_open(), so that other sockets of the same user can bind with UDP_JOIN. Earlier drops on the
 * socket are not counted. Returns 0, or closes fd and returns DHT_ESYSTEM with errno. */
int udp_adopt(struct udp_socket *s, int fd, const struct addr *local);

/* Sets the Don't Fragment bit on an IPv4 socket, which saves the kernel generating an IP id for
 * each datagram. Use it only if all datagrams fit every network: up to 1252 bytes. */
void udp_send_whole(const struct udp_socket *s);

/* The size of the socket's receive buffer, to be compared with UDP_BUFFER_BYTES; 0 without a
 * socket. */
uint32_t udp_buffer(const struct udp_socket *s);

/* Opens n send-only sockets at this address; a filter drops whatever arrives. claim applies to the
 * first one. They are stored `step` elements apart in the array, and must be closed even after a
 * failure. Returns 0, or DHT_ESYSTEM with errno. */
int udp_open_deaf(struct udp_socket *sockets, size_t n, size_t step, const struct addr *local,
	enum udp_claim claim);

/* Opens a socket for sending requests to servers, on an ephemeral port of this server's own
 * address, which need not exist yet. Returns its descriptor, or -1 with errno. */
int udp_open_asker(const struct ip *own);

/* Does nothing when there is no socket. */
void udp_close(struct udp_socket *s);

/* A buffer for a datagram's control messages (cmsg). */
union udp_control {
	char in[CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(struct timeval))];
	struct cmsghdr align;
};

struct udp_slots {
	struct mmsghdr headers[UDP_BATCH];
	struct iovec vectors[UDP_BATCH];
	struct sockaddr_storage remotes[UDP_BATCH];
	union udp_control controls[UDP_BATCH];
};

/* A thread's buffers for datagrams in both directions. The thread sets the fields from `stats` to
 * `owner` itself. */
struct udp_buffers {
	struct stats *stats; /* counts oversized datagrams and send errors */
	const char *what;    /* what log lines call these datagrams */
	struct log_gate *gate;
	/* A callback that returns the socket to send a datagram from, given the number in the
	 * datagram's flow.socket. It never returns NULL. */
	const struct udp_socket *(*socket_of)(const void *owner, uint32_t flow_socket);
	const void *owner;

	/* What was received, valid until the next udp_receive(). */
	struct udp_got {
		struct flow flow;
		uint8_t *bytes; /* the receiver may change them */
		size_t len;
		struct msghdr *header;
	} got[UDP_BATCH];
	size_t count;
	uint8_t *bytes; /* UDP_BATCH × the longest datagram */

	struct outbox out; /* what is to be sent */
	struct udp_slots in_slots, out_slots;
};

/* Allocates buffers for received datagrams of in_max bytes, and for an outbox of `capacity`
 * datagrams of out_max bytes. Returns 0, or -1 with errno. Call udp_buffers_fini() in any case. */
int udp_buffers_init(struct udp_buffers *b, size_t in_max, size_t capacity, size_t out_max);
void udp_buffers_fini(struct udp_buffers *b);

/* Receives up to UDP_BATCH datagrams into b->got without blocking, and sets flow.socket of each to
 * `listener`. Oversized datagrams are dropped. Returns how many it took off the socket's queue,
 * including the dropped ones. */
size_t udp_receive(struct udp_socket *s, uint32_t listener, struct udp_buffers *b);

/* The kernel's receive timestamp of a client's datagram, in Unix microseconds; 0 if there is
 * none. */
uint64_t udp_stamp_us(const struct udp_got *g);

/* Sends all datagrams in b->out, and empties it. Those that the system refuses are lost and
 * counted, but do not hold up the others. */
void udp_send(struct udp_buffers *b, uint64_t mono_ms);

/* Returns how many datagrams the kernel has dropped since the last call, nearly always because the
 * receive buffer was full (netstat.h); 0 without a socket. Polling this is cheaper than having the
 * kernel report drops with each datagram. */
uint32_t udp_overflows(struct udp_socket *s);

#endif
