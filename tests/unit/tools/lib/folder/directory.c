/* SPDX-License-Identifier: BSD-2-Clause */
#include "directory.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "unit/unit.h"

void directory_open(struct dht *d)
{
	*d = (struct dht){.event_fd = eventfd(0, EFD_CLOEXEC)};
	assert_true(d->event_fd >= 0);
}

void directory_close(struct dht *d)
{
	assert_null(d->set.dht);
	free(d->changes);
	close(d->event_fd);
	free(d->records);
}

void sha256_of(const char *text, uint8_t sha256[static 32])
{
	crypto_hash_sha256(sha256, (const unsigned char *)text, strlen(text));
}

static struct dht_hash *find(const struct dht *d, const uint8_t *sha256)
{
	for (size_t i = 0; i < d->count; i++)
		if (memcmp(d->records[i].bytes, sha256, 32) == 0)
			return &d->records[i];
	return NULL;
}

bool directory_has(const struct dht *d, const char *text)
{
	uint8_t sha256[32];

	sha256_of(text, sha256);
	return find(d, sha256);
}

/* ---- What libdht does ---- */

int dht_keep_open(struct dht *d, const struct dht_put_options *, size_t, struct dht_keep **out)
{
	d->set.dht = d;
	*out = &d->set;
	return 0;
}

void dht_keep_close(struct dht_keep *k)
{
	if (!k)
		return;
	k->dht->pending = 0;
	k->dht = NULL;
}

void dht_keep_spread(struct dht_keep *)
{
}

void dht_keep_set_callback(struct dht_keep *k, dht_keep_callback *callback, void *arg)
{
	k->callback = callback;
	k->arg = arg;
}

/* A change replaces an earlier one of the same hash. */
static int add_change(struct dht *d, const struct dht_hash *hash, size_t n, bool drop)
{
	size_t i = 0;

	assert_int_equal(n, 1);
	while (i < d->pending && memcmp(d->changes[i].hash.bytes, hash->bytes, 32) != 0)
		i++;
	d->pending += i == d->pending;
	d->changes = reallocarray(d->changes, d->pending, sizeof(*d->changes));
	assert_non_null(d->changes);
	d->changes[i] = (struct change){*hash, drop};
	return 0;
}

int dht_keep_add(struct dht_keep *k, const struct dht_hash *hashes, size_t n)
{
	k->dht->puts++;
	return add_change(k->dht, hashes, n, false);
}

int dht_keep_remove(struct dht_keep *k, const struct dht_hash *hashes, size_t n)
{
	k->dht->drops++;
	return add_change(k->dht, hashes, n, true);
}

bool dht_keep_has(const struct dht_keep *k, const struct dht_hash *hash, uint8_t *status)
{
	bool has = find(k->dht, hash->bytes);

	*status = has ? DHT_STORED : k->dht->pending ? DHT_NO_ANSWER : k->dht->status;
	return has;
}

void dht_keep_state(const struct dht_keep *k, struct dht_keep_state *out)
{
	*out = (struct dht_keep_state){
		.pending = k->dht->pending, .ttl_s = 1800, .error = k->dht->error};
}

static void carry_out(struct dht *d, const struct change *c)
{
	struct dht_hash *record = find(d, c->hash.bytes);

	if (c->drop && record) {
		*record = d->records[--d->count];
	} else if (!c->drop && !record) {
		d->records = reallocarray(d->records, d->count + 1, sizeof(*record));
		assert_non_null(d->records);
		d->records[d->count++] = c->hash;
	}
}

int dht_process(struct dht *d)
{
	for (size_t i = 0; i < d->pending; i++) {
		const struct change *c = &d->changes[i];
		if (d->error == 0)
			carry_out(d, c);
		d->set.callback(
			d->set.arg, &c->hash, c->drop ? DHT_KEEP_DROP : DHT_KEEP_PUT, d->status);
	}
	d->pending = 0;
	return 0;
}

int dht_fd(const struct dht *d)
{
	return d->event_fd;
}

int dht_timeout_ms(const struct dht *d)
{
	return d->pending ? 0 : -1;
}

int dht_look_up_again(struct dht *, uint32_t)
{
	return 0;
}
