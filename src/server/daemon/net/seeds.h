/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * seeds: resolves cluster.seeds to addresses. It has its own thread, because a DNS lookup can block
 * for any time.
 *
 * Seeds given as addresses are known at once. Names are resolved at the start, again after a
 * second, and then with exponential backoff up to SEEDS_AGAIN_S, because their addresses may change
 * or appear later. seeds_hurry() resets the backoff. The caller's callback runs after each round. A
 * name that no longer resolves keeps its last addresses. If a lookup hangs during seeds_free(), the
 * thread is left behind, and ends with the process.
 *
 * Only addresses of this server's own family are used, as it can send to no others. A name that
 * resolves to loopback means this server, unless the server itself listens on loopback. Addresses
 * beyond SEEDS_ADDRS_MAX are left out, which is logged.
 */
#ifndef DHT_DAEMON_NET_SEEDS_H
#define DHT_DAEMON_NET_SEEDS_H

#include <stddef.h>

#include "base/addr.h"
#include "daemon/conf/settings.h"

#define SEEDS_AGAIN_S   60
#define SEEDS_ADDRS_MAX 64
#define SEEDS_FAULT_MAX 320

/* A callback that receives all seed addresses known so far. It may run in any thread. awaits_more
 * is true while some name has never resolved. */
typedef void seeds_found(void *owner, const struct addr *addrs, size_t n, bool awaits_more);

struct seeds;

/* Starts resolving, and calls `found` once before it returns. self is this server; seeds without a
 * port get its port. All arguments are copied. Returns NULL with errno on failure. */
struct seeds *seeds_new(
	const struct server_list *names, const struct addr *self, seeds_found *found, void *owner);

/* Whether s resolves exactly these names. */
bool seeds_are(const struct seeds *s, const struct server_list *names);

/* Resolves the names again at once and resets the backoff. Use it when this server has no contact
 * with other members. This and the functions below accept NULL for s. */
void seeds_hurry(struct seeds *s);

/* Says which names could not be looked up, as in "cluster.seeds: dht1.example: Name or service not
 * known (and 1 more)"; "": none. */
void seeds_fault(struct seeds *s, char text[static SEEDS_FAULT_MAX]);

/* Tests a new list of seeds before it is applied: resolves the names once, and writes any error as
 * seeds_fault() does. Writes "" if that takes longer than wait_s. It logs nothing. */
void seeds_try(const struct server_list *names, const struct addr *self, unsigned wait_s,
	char text[static SEEDS_FAULT_MAX]);

/* Stops resolving and frees s. Once this returns, the callback is not called any more. */
void seeds_free(struct seeds *s);

#endif
