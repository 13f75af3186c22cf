/* SPDX-License-Identifier: BSD-2-Clause */
/* Plain requests to the directory: looking a hash up, announcing and withdrawing. */
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "share/peers/lookup_impl.h"

struct addr lookup_address(const struct dht_provider *p)
{
	struct addr at = {.port = p->port};

	memcpy(at.ip.b, p->ip, sizeof(at.ip.b));
	return at;
}

struct addition {
	struct call call;
	char servers[];
};

static void start_addition(struct lookup *lookup, struct call *c)
{
	struct addition *a = container_of(c, struct addition, call);

	(void)dht_add_servers(lookup->dht, a->servers);
	free(a);
}

void lookup_add_servers(struct lookup *lookup, const char *servers)
{
	size_t size = strlen(servers) + 1;
	struct addition *a = malloc(sizeof(*a) + size);

	if (!a)
		return;
	a->call = (struct call){.start = start_addition};
	memcpy(a->servers, servers, size);
	lookup_hand_over(lookup, &a->call);
}

struct listing {
	struct call call;
	struct dht_hash hash;
	lookup_listed *done;
	void *arg;
};

static void on_listed(
	void *arg, const struct dht_hash *, int error, uint8_t, const struct dht_answer *answer)
{
	struct listing *l = arg;

	l->done(l->arg, error, answer);
	free(l);
}

static void start_listing(struct lookup *lookup, struct call *c)
{
	struct listing *l = container_of(c, struct listing, call);

	if (!dht_start_get(lookup->dht, &l->hash, on_listed, l))
		on_listed(l, &l->hash, DHT_ERR_MEMORY, 0, NULL);
}

void lookup_list(struct lookup *lookup, const struct dht_hash *hash, lookup_listed *done, void *arg)
{
	struct listing *l = malloc(sizeof(*l));

	if (!l) {
		done(arg, DHT_ERR_MEMORY, NULL);
		return;
	}
	*l = (struct listing){{.start = start_listing}, *hash, done, arg};
	lookup_hand_over(lookup, &l->call);
}

struct put_item {
	struct put *put;
	struct dht_hash hash;
};

/* One request to announce or withdraw many hashes. */
struct put {
	struct call call;
	bool withdraw;
	struct dht_put_options options;
	uint8_t ip[16];
	lookup_put_done *done;
	void *arg;
	int error;
	size_t count, left;
	uint8_t *statuses;
	struct put_item items[];
};

static void on_put(
	void *arg, const struct dht_hash *, int error, uint8_t status, const struct dht_answer *)
{
	struct put_item *item = arg;
	struct put *p = item->put;

	p->statuses[item - p->items] = status;
	if (p->error == 0)
		p->error = error;
	if (--p->left > 0)
		return;
	p->done(p->arg, p->error, p->statuses, p->count);
	free(p);
}

static void start_put(struct lookup *lookup, struct call *c)
{
	struct put *p = container_of(c, struct put, call);
	size_t count = p->count; /* the last on_put() frees p */

	for (size_t i = 0; i < count; i++) {
		struct put_item *item = &p->items[i];
		if (!(p->withdraw ? dht_start_drop : dht_start_put)(
			    lookup->dht, &item->hash, &p->options, on_put, item))
			on_put(item, &item->hash,
				errno == EINVAL ? DHT_ERR_ARGUMENT : DHT_ERR_MEMORY, DHT_NO_ANSWER,
				NULL);
	}
}

void lookup_put(struct lookup *lookup, bool withdraw, const struct dht_hash *hashes, size_t count,
	const struct dht_put_options *options, lookup_put_done *done, void *arg)
{
	size_t size = sizeof(struct put) + count * sizeof(struct put_item);
	struct put *p = count > 0 ? calloc(1, size + count) : NULL;

	if (!p) {
		done(arg, count > 0 ? DHT_ERR_MEMORY : 0, NULL, 0);
		return;
	}
	*p = (struct put){{.start = start_put}, withdraw, *options, {}, done, arg, 0, count, count,
		(uint8_t *)p + size};
	if (options->ip) {
		memcpy(p->ip, options->ip, sizeof(p->ip));
		p->options.ip = p->ip;
	}
	for (size_t i = 0; i < count; i++)
		p->items[i] = (struct put_item){p, hashes[i]};
	lookup_hand_over(lookup, &p->call);
}

struct put_waiter {
	sem_t told;
	int error;
};

static void wake_put_waiter(void *arg, int error, const uint8_t *, size_t)
{
	struct put_waiter *w = arg;

	if (!w)
		return;
	w->error = error;
	sem_post(&w->told);
}

int lookup_put_one(struct lookup *lookup, bool withdraw, const struct dht_hash *hash,
	const struct dht_put_options *options, bool waits)
{
	struct put_waiter w = {};

	sem_init(&w.told, 0, 0);
	lookup_put(lookup, withdraw, hash, 1, options, wake_put_waiter, waits ? &w : NULL);
	while (waits && sem_wait(&w.told) != 0)
		;
	sem_destroy(&w.told);
	return w.error;
}
