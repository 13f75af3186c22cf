/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Which server is asked: the one that answered last (requester.preferred); when that fails, the
 * next one in order. Lookups may make a detour; see hedge.c.
 *
 *     the caller's list, in a circle ──▶ the learned servers ──▶ all failing: simply the next one
 *
 * A server is avoided when it did not answer, or said that it will not: for 10 s, and twice as long
 * each time that it happens again, up to 2 min. So the requests that follow do not wait for it as
 * well. Any answer from the server ends that.
 *
 * Learning: now and then a server that answers is asked for the others of its cluster. They are put
 * behind the caller's list. When there is no room left, a new server takes the place of a learned
 * one that has failed, is silent or is not current, is no longer on the server's list, and is not
 * being asked anything.
 *
 * The caller may say which servers are current. After a failure these come before all others, so
 * that no request spends its tries on the many addresses that replaced servers leave behind.
 */
#include "client/requester_impl.h"
#include "wire/list.h"

#define AVOID_FIRST_US (10 * US_PER_S)
#define AVOID_MAX_US   (120 * US_PER_S)
#define AVOID_DOUBLED  4 /* doublings until AVOID_MAX_US is reached */

#define LEARN_EVERY_US     (300 * US_PER_S)
#define LEARN_ELSEWHERE_US (10 * US_PER_S) /* interval after a failover */

bool servers_avoided(const struct requester *r, uint32_t i)
{
	return r->servers[i].avoid_until_us > r->now.mono_us;
}

/* Returns the next server after `from` in [first, end), wrapping around, that is in the bitmap
 * `among` and has not failed recently. Returns `from` if there is none. */
static uint32_t next_of(
	const struct requester *r, uint32_t from, uint32_t first, uint32_t end, uint64_t among)
{
	uint32_t n = end - first;
	uint32_t start = from >= first && from < end ? from - first + 1 : 0;

	for (uint32_t k = 0; k < n; k++) {
		uint32_t i = first + (start + k) % n;
		if (i != from && among >> i & 1 && !servers_avoided(r, i))
			return i;
	}
	return from;
}

uint32_t servers_better(const struct requester *r, uint32_t from)
{
	uint32_t i = next_of(r, from, 0, r->server_count, r->current);

	if (i == from)
		i = next_of(r, from, 0, r->own_count, UINT64_MAX);
	return i != from ? i : next_of(r, from, r->own_count, r->server_count, UINT64_MAX);
}

uint32_t servers_next(const struct requester *r, uint32_t from)
{
	uint32_t i = servers_better(r, from);

	return i != from ? i : from + 1 < r->server_count ? from + 1 : 0;
}

uint32_t servers_first(const struct requester *r)
{
	if (!servers_avoided(r, r->preferred))
		return r->preferred;
	return servers_better(r, r->preferred);
}

void servers_avoid(struct requester *r, uint32_t i)
{
	struct server *s = &r->servers[i];
	uint64_t us = AVOID_FIRST_US << s->failures;

	if (!servers_avoided(r, i)) {
		s->avoid_until_us = r->now.mono_us + (us < AVOID_MAX_US ? us : AVOID_MAX_US);
		if (s->failures < AVOID_DOUBLED)
			s->failures++;
		if (servers_better(r, i) != i)
			batches_leave(r, i);
	}
	if (r->detour == i)
		r->detour_until_us = 0;
	if (r->preferred == i)
		r->preferred = servers_next(r, i);
}

void servers_heard(struct requester *r, uint32_t i)
{
	r->heard_us = r->now.mono_us;
	r->servers[i].failures = 0;
	r->servers[i].silent = 0;
	r->servers[i].avoid_until_us = 0;
	if (i == r->preferred)
		r->detour_until_us = r->detour_us = 0;
}

/* ---- Learning ---- */

void servers_ask(struct requester *r, uint32_t server)
{
	uint64_t every_us = server == r->learned_from ? LEARN_EVERY_US : LEARN_ELSEWHERE_US;
	struct request_spec spec = {.kind = REQUEST_LEARN, .server = (int)server};

	if (!r->learning || (r->learned_us != 0 && r->now.mono_us - r->learned_us < every_us))
		return;
	r->learned_us = r->now.mono_us;
	r->learned_from = server;
	/* When out of memory, discovery waits for the next interval. */
	(void)requester_start(r, &spec);
}

/* Whether we can use an address that the server `teller` has listed. Link-local addresses, and
 * loopback addresses of a remote server, would lead us to another host. */
static bool is_learnable(const struct addr *a, const struct ip *teller)
{
	return a->port != 0 && ip_is_unicast(&a->ip) && !ip_needs_interface(&a->ip) &&
	       (!ip_is_loopback(&a->ip) || ip_is_loopback(teller));
}

/* The server's index, or server_count when it is unknown. */
static uint32_t find_server(const struct requester *r, const struct addr *a)
{
	uint32_t i = 0;

	while (i < r->server_count && !addr_equal(&r->servers[i].addr, a))
		i++;
	return i;
}

static bool ring_uses(const struct link *ring, uint32_t server)
{
	for (const struct link *l = ring->next; l != ring; l = l->next) {
		const struct batch *b = batch_of(l);
		if (b->server == server || (b->granted && b->granted_by == server))
			return true;
	}
	return false;
}

static bool is_used(const struct requester *r, uint32_t server)
{
	return r->preferred == server || ring_uses(&r->due, server) ||
	       ring_uses(&r->others, server);
}

/* Clears the server's bit in each batch of the list, so that replies from it are ignored. */
static void mark_not_asked(struct link *ring, uint32_t server)
{
	for (const struct link *l = ring->next; l != ring; l = l->next)
		batch_of(l)->asked &= ~(UINT64_C(1) << server);
}

bool servers_outdated(const struct requester *r, uint32_t i)
{
	return r->current != 0 && !(r->current >> i & 1);
}

static bool seems_gone(const struct requester *r, uint32_t i)
{
	return r->servers[i].failures > 0 || r->servers[i].silent > 0 || servers_outdated(r, i);
}

/* Adds a server, unless it is known. If the list is full, the new server replaces a failed one that
 * is not in the bitmap *named. Returns false if there is no space. */
static bool add_server(struct requester *r, const struct server *one, uint64_t *named)
{
	uint32_t i = r->own_count;

	if (find_server(r, &one->addr) < r->server_count)
		return true;
	if (r->server_count < REQUESTER_SERVERS_MAX) {
		i = r->server_count++;
	} else {
		while (i < REQUESTER_SERVERS_MAX &&
			(*named >> i & 1 || !seems_gone(r, i) || is_used(r, i)))
			i++;
		if (i == REQUESTER_SERVERS_MAX)
			return false;
		mark_not_asked(&r->due, i);
		mark_not_asked(&r->others, i);
	}
	r->servers[i] = *one;
	r->current &= ~(UINT64_C(1) << i);
	*named |= UINT64_C(1) << i;
	r->changes++;
	return true;
}

void servers_learn(struct requester *r, uint32_t teller, struct span list)
{
	struct ip from = r->servers[teller].addr.ip;
	uint64_t named = 0;
	struct span rest = list;
	struct addr a;
	uint32_t i;

	while (server_next(&rest, &a))
		if ((i = find_server(r, &a)) < r->server_count)
			named |= UINT64_C(1) << i;
	while (server_next(&list, &a))
		if (is_learnable(&a, &from) && !add_server(r, &(struct server){.addr = a}, &named))
			return;
}

uint64_t requester_add_servers(
	struct requester *r, const struct requester_server *servers, size_t count)
{
	uint64_t named = 0;

	for (size_t k = 0; k < count; k++) {
		uint32_t i = find_server(r, &servers[k].addr);
		if (i < r->server_count)
			named |= UINT64_C(1) << i;
	}
	for (size_t k = 0; k < count; k++) {
		struct server one = {.addr = servers[k].addr, .local = servers[k].local};
		(void)add_server(r, &one, &named);
	}
	return named;
}

void requester_set_current(struct requester *r, uint64_t servers)
{
	r->current = servers;
}
