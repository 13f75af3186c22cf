/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds out that the servers have lost announcements, as when all owners of a partition have died,
 * or a server has started with an empty disk.
 *
 * Every 10 to 20 s the next KEEP_SAMPLE hashes of the set are looked up. If a complete answer lacks
 * one of our addresses, the whole set is renewed. There is no stampede: each client checks at a
 * random time, and paces its renewals. If they do not help, the pause doubles each time.
 *
 * A hash may have thousands of providers, and the traffic must not grow with their number. So a
 * lookup asks for only as many as we have addresses, and counts only if there are no more. One
 * lookup of a sample then goes on to fetch all, but the less often the more there are.
 */
#include <stdlib.h>

#include "client/keep_impl.h"

#define CHECK_US     (10 * SECOND_US) /* the shortest pause; the longest is twice that */
#define DOUBLED_MAX  5
#define SAMPLE_PLAIN 8 /* in the base protocol, where each lookup takes a socket */
/* The lookup that fetches all providers is made only so often that a check averages so many. */
#define PROVIDERS_EACH 32

static void check_after(struct dht_keep *k, uint64_t us)
{
	uint32_t doubled = k->check.losses > 0 ? k->check.losses - 1 : 0;

	k->check.due_us = us + ((CHECK_US + rng_below(&k->rng, CHECK_US)) << doubled);
}

void keep_check_start(struct dht_keep *k, uint32_t granted_s)
{
	/* With a short lifetime the renewals come as soon as a check would bring them. */
	if (k->check.due_us == NEVER_US && k->check.left == 0 &&
		keep_interval_us(k, granted_s) > 3 * CHECK_US)
		check_after(k, k->now_us);
}

/* Whether the servers have confirmed this entry's hash, and nothing is being done with it. */
static bool is_announced(const struct hashset_entry *e)
{
	return e->len != 0 && e->flags == WANTED;
}

/* Whether the answer lists this place. If we do not know our own address, any one counts. */
static bool is_listed(const struct dht_keep *k, const struct place *p, const struct dht_answer *a)
{
	struct ip ip = {};

	/* The base protocol answers with a sample of the providers. */
	if (!k->can_withdraw)
		return a->provider_count > 0;
	memcpy(ip.b, p->ip, sizeof(ip.b));
	if (ip_is_unspecified(&ip))
		ip = requester_own_ip(k->requester);
	for (size_t i = 0; i < a->provider_count; i++)
		if (a->providers[i].port == p->options.port &&
			(ip_is_unspecified(&ip) ||
				memcmp(a->providers[i].ip, ip.b, sizeof(ip.b)) == 0))
			return true;
	return false;
}

static bool is_lost(const struct dht_keep *k, const struct outcome *o)
{
	uint32_t slot = hashset_find(&k->hashes, o->hash);

	if (o->error || slot == 0 || !is_announced(hashset_at(&k->hashes, slot)))
		return false;
	for (size_t i = 0; i < k->place_count; i++)
		if (!is_listed(k, &k->places[i], &o->answer))
			return true;
	return false;
}

static void end_check(struct dht_keep *k)
{
	struct check *c = &k->check;

	if (!c->lost)
		c->losses = 0;
	else if (c->losses <= DOUBLED_MAX)
		c->losses++;
	check_after(k, c->lost ? keep_renew_all(k) : k->now_us);
	if (c->lost && k->callback)
		k->callback(k->callback_arg, NULL, DHT_KEEP_LOST, DHT_NO_ANSWER);
}

static void on_looked_up(struct dht_request *q, const struct outcome *o);

/* most: as in struct request_spec. */
static void look_up(
	struct dht_keep *k, struct dht_request *q, const struct dht_hash *hash, size_t most)
{
	const struct request_spec spec = {
		.kind = REQUEST_GET, .hash = hash, .most = (uint16_t)most, .server = -1, .user = q};

	*q = (struct dht_request){.outcome = on_looked_up, .arg = k};
	q->request = requester_start(k->requester, &spec);
	k->check.left += q->request != NULL;
}

static void on_looked_up(struct dht_request *q, const struct outcome *o)
{
	struct dht_keep *k = q->arg;
	bool may_go_on = q == k->check.chosen && o->error == DHT_ERR_PARTIAL;
	uint32_t total = o->answer.total;

	q->request = NULL;
	if (may_go_on && (total <= PROVIDERS_EACH || rng_below(&k->rng, total) < PROVIDERS_EACH))
		look_up(k, q, o->hash, 0);
	k->check.lost |= is_lost(k, o);
	free(o->answer.providers);
	if (--k->check.left == 0)
		end_check(k);
}

void keep_check_run(struct dht_keep *k)
{
	struct check *c = &k->check;
	uint32_t size = k->can_withdraw ? KEEP_SAMPLE : SAMPLE_PLAIN;

	if (c->due_us > k->now_us)
		return;
	c->due_us = NEVER_US;
	c->lost = false;
	if (k->wanted == 0)
		return;
	uint32_t whole = rng_below(&k->rng, k->wanted < size ? (uint32_t)k->wanted : size);
	c->chosen = &c->requests[whole];
	for (uint32_t i = 1; i < k->hashes.end && c->left < size; i++) {
		c->slot = c->slot + 1 < k->hashes.end ? c->slot + 1 : 1;
		const struct hashset_entry *e = hashset_at(&k->hashes, c->slot);
		const struct dht_hash hash = entry_hash(e);
		if (is_announced(e))
			look_up(k, &c->requests[c->left], &hash, k->place_count);
	}
}

void keep_check_stop(struct dht_keep *k)
{
	for (size_t i = 0; i < KEEP_SAMPLE; i++)
		if (k->check.requests[i].request)
			requester_cancel(k->requester, k->check.requests[i].request);
}
