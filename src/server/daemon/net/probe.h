/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * probe: health checks that the daemon sends to itself, to see whether each worker reads its
 * socket.
 *
 *     main thread ── GET from fresh ports ──▶ workers' client sockets ─▶ answer ─▶ "worker 3 reads"
 *
 * They serve systemd's watchdog: a worker can keep running its loop and still not read its socket,
 * and only a request reveals that.
 *
 * The kernel distributes datagrams among the workers' sockets by a hash of the addresses and ports,
 * which we cannot predict. So each round sends several probes per worker, from new ports: a worker
 * that one round misses is reached by a later one.
 *
 * A worker has failed if its socket has queued datagrams and it has answered nothing since the
 * round began. It does not matter whose datagrams they are. So a lost probe causes no false alarm,
 * whether a flood has filled the socket, a firewall drops it, or the address has gone.
 *
 * A probe comes from this server's own address, and from a port that only this process has. The
 * workers know these ports, and exempt their datagrams from clients.allow and clients.rate (struct
 * flow's `own`). Probes are counted as events.probes and nowhere else.
 */
#ifndef DHT_DAEMON_NET_PROBE_H
#define DHT_DAEMON_NET_PROBE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "core/serve/server.h"

#define PROBES_EACH 4 /* probes per worker and round */
#define PROBES_MAX  256

/* The state of the probes. Workers only read `ports`, and set their own entry of `answers` when
 * they have answered a request. */
struct probes {
	struct addr to;
	size_t count;                        /* probes per round */
	int fds[PROBES_MAX];                 /* the last round's sockets; -1: none */
	_Atomic(uint64_t) ports[65536 / 64]; /* a bitmap of their ports */
	int sockets[SERVER_LANES_MAX];       /* each worker's client socket; -1: none */
	_Atomic(bool) answers[SERVER_LANES_MAX];
};

/* Creates the probes for `workers` workers that listen at `to`, which is listen.address and so
 * never a wildcard. It sends nothing yet. Returns NULL when out of memory. */
struct probes *probes_new(const struct addr *to, size_t workers);
void probes_free(struct probes *p);

/* For workers: whether a datagram from this address is a probe. For other datagrams this costs two
 * loads and a compare. */
static inline bool probe_is_own(const struct probes *p, const struct addr *from)
{
	uint64_t word = atomic_load_explicit(&p->ports[from->port / 64], memory_order_relaxed);

	return (word >> (from->port % 64) & 1) && ip_equal(&from->ip, &p->to.ip);
}

/* For workers: records that this worker has answered a batch from its socket. It writes the flag
 * only once per round of probes, because all workers share the cache line. */
static inline void probe_note(struct probes *p, uint32_t worker)
{
	if (!atomic_load_explicit(&p->answers[worker], memory_order_relaxed))
		atomic_store_explicit(&p->answers[worker], true, memory_order_relaxed);
}

/* Begins a round of probes: clears the workers' `answers` flags, and sends the probes. */
void probes_begin(struct probes *p);

/* Whether the worker has datagrams queued in its socket, but has answered none since
 * probes_begin(). */
bool probes_ignored(const struct probes *p, size_t worker);

#endif
