/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * probe: requests that the daemon sends to itself, to see whether each worker reads its socket.
 *
 *     main thread ── GET from fresh ports ──▶ workers' client sockets ─▶ answer ─▶ "worker 3 reads"
 *
 * It is for the administrator who relies on systemd's watchdog: a worker can go round its loop and
 * still not read its socket, and only a request shows that.
 *
 * The kernel deals datagrams to the workers' sockets by a hash of both addresses, which nobody can
 * compute from outside. So the daemon sends several probes for each worker, every time from other
 * ports: a worker that one round leaves out has its turn in the next.
 *
 * A worker is at fault when something waits in its socket, and it has answered nothing since the
 * round began. Whose request waits there does not matter. So nothing has to be known of a probe
 * that never arrives: because a flood has filled the socket, because a firewall drops it, or
 * because the address has gone.
 *
 * A probe comes from this server's own address, and from a port that only this process has. The
 * workers know these ports, and their datagrams pass clients.allow and clients.rate (struct flow's
 * `own`). Probes are counted as events.probes and nowhere else.
 */
#ifndef DHT_DAEMON_NET_PROBE_H
#define DHT_DAEMON_NET_PROBE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "core/serve/server.h"

#define PROBES_EACH 4 /* in a round, for each worker */
#define PROBES_MAX  256

/* Workers only read `ports`; each notes in `answers` that it has answered. */
struct probes {
	struct addr to;
	size_t count;                        /* sent in each round */
	int fds[PROBES_MAX];                 /* of the last round; -1: none */
	_Atomic(uint64_t) ports[65536 / 64]; /* theirs */
	int sockets[SERVER_LANES_MAX];       /* the workers'; -1: none */
	_Atomic(bool) answers[SERVER_LANES_MAX];
};

/* Probes for `workers` workers that listen at `to`. It is no wildcard, because listen.address is
 * one host. Sends nothing yet. NULL when out of memory. */
struct probes *probes_new(const struct addr *to, size_t workers);
void probes_free(struct probes *p);

/* For workers: whether a datagram from this address is a probe. For others that costs two loads and
 * a compare. */
static inline bool probe_is_own(const struct probes *p, const struct addr *from)
{
	uint64_t word = atomic_load_explicit(&p->ports[from->port / 64], memory_order_relaxed);

	return (word >> (from->port % 64) & 1) && ip_equal(&from->ip, &p->to.ip);
}

/* For workers: notes that this one has answered what it found in its socket. It writes once a round
 * only, because the workers share this memory. */
static inline void probe_note(struct probes *p, uint32_t worker)
{
	if (!atomic_load_explicit(&p->answers[worker], memory_order_relaxed))
		atomic_store_explicit(&p->answers[worker], true, memory_order_relaxed);
}

/* Begins a round, in which no worker has answered yet, and sends its probes. */
void probes_begin(struct probes *p);

/* Whether the worker leaves in its socket what came there. */
bool probes_ignored(const struct probes *p, size_t worker);

#endif
