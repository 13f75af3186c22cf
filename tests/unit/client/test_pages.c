/* SPDX-License-Identifier: BSD-2-Clause */
/* Lookups and samples of a hash with many providers, at servers that follow PROTOCOL.md. */
#include <sodium.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "base/cursor.h"
#include "wire/list.h"

#include "rig.h"
#include "unit/test_seed.h"

#define MANY 20000
#define PAGE 55

static uint64_t seed;

/* A provider's port is its number, from 1. */
struct entry {
	uint32_t cursor;
	struct provider provider;
};

struct crowd {
	struct rig rig;
	struct rng rng;
	struct entry *all; /* sorted by cursor */
	size_t count;
	uint32_t loss_percent; /* in each direction */
	size_t lives[2];       /* how many more lookups each server answers */
	bool is_refused;       /* a dead server is unreachable, and not silent */
	size_t lookups, rounds;
};

static struct entry entry_of(uint16_t number, bool is_v6)
{
	static const uint8_t key[16] = "dht provider v1";
	uint8_t bytes[18] = {[10] = 0xff, 0xff, 10, 0, 0, 1}, hash[8];
	struct entry e = {.provider = {.port = number, .ttl_s = 60}};

	bytes[0] = is_v6 ? 0xfd : 0;
	store_be16(bytes + 16, number);
	crypto_shorthash_siphash24(hash, bytes, sizeof(bytes), key);
	memcpy(e.provider.ip.b, bytes, 16);
	e.cursor = (uint32_t)is_v6 << 31 | load_be32(hash) >> 1;
	return e;
}

static int by_cursor(const void *left, const void *right)
{
	const struct entry *a = left, *b = right;

	return (a->cursor > b->cursor) - (a->cursor < b->cursor);
}

/* Providers 1 to v6_count have IPv6. */
static void start(struct crowd *c, size_t count, size_t v6_count, uint32_t hedge_ms)
{
	*c = (struct crowd){.count = count, .lives = {SIZE_MAX, SIZE_MAX}};
	rng_init(&c->rng, seed);
	rig_init(&c->rig, 2);
	c->rig.config.hedge_ms = hedge_ms;
	c->rig.config.tries = 10; /* so that no seed loses all tries of a page */
	rig_start(&c->rig);
	c->all = calloc(count + 1, sizeof(*c->all));
	assert_non_null(c->all);
	for (size_t i = 0; i < count; i++)
		c->all[i] = entry_of((uint16_t)(i + 1), i < v6_count);
	qsort(c->all, count, sizeof(*c->all), by_cursor);
}

static void stop(struct crowd *c)
{
	rig_stop(&c->rig);
	free(c->all);
}

static void write_page(const struct crowd *c, const struct msg_lookup *m, struct writer *w)
{
	size_t first = 0, end = c->count, most = m->max && m->max < PAGE ? m->max : PAGE;

	while (first < end) {
		size_t middle = (first + end) / 2;
		if (c->all[middle].cursor < m->cursor)
			first = middle + 1;
		else
			end = middle;
	}
	end = first + most < c->count ? first + most : c->count;
	write_u32(w, (uint32_t)c->count);
	write_u32(w, end < c->count ? c->all[end].cursor : 0);
	write_u16(w, (uint16_t)(end - first));
	for (size_t i = first; i < end; i++)
		write_provider(w, &c->all[i].provider);
}

static bool is_lost(struct crowd *c)
{
	return rng_below(&c->rng, 100) < c->loss_percent;
}

static void serve(struct crowd *c, const struct rig_sent *s)
{
	if (s->m.type == MSG_WATCH)
		rig_done(&c->rig, s, DHT_STORED);
	if (s->m.type != MSG_LOOKUP)
		return;
	c->lookups++;
	if (c->lives[s->out.server] == 0 && c->is_refused)
		rig_unreachable(&c->rig, s);
	if (c->lives[s->out.server] == 0 || is_lost(c) || is_lost(c))
		return;
	c->lives[s->out.server]--;
	for (size_t i = 0; i < rig_hashes(s); i++) {
		uint8_t bytes[RIG_DATAGRAM];
		struct writer w = writer_of(bytes, sizeof(bytes));
		write_u8(&w, (uint8_t)i);
		write_page(c, &s->m.lookup, &w);
		struct msg m = {MSG_PROVIDERS, .providers.sections = {bytes, writer_used(&w)}};
		rig_answer(&c->rig, s, &m);
	}
}

/* One round trip, which takes a millisecond. */
static void step(struct crowd *c)
{
	assert_in_range(rig_wait(&c->rig, 1), 0, RIG_SENT_MAX);
	for (size_t i = 0; i < c->rig.count; i++)
		serve(c, &c->rig.sent[i]);
	assert_in_range(++c->rounds, 0, 100000);
}

static struct request *ask(struct crowd *c, enum request_kind kind, uint16_t sample)
{
	const struct dht_hash hash = rig_hash("x");
	const struct request_spec spec = {kind, &hash, .server = -1, .sample = sample};

	c->lookups = c->rounds = 0;
	return requester_start(c->rig.r, &spec);
}

static struct outcome await(struct crowd *c)
{
	struct outcome o;

	while (!requester_take(c->rig.r, &o))
		step(c);
	return o;
}

/* Checks that a lookup returns so many different providers. Returns the port of the first. */
static uint16_t finds(struct crowd *c, uint16_t sample, size_t count)
{
	bool seen[MANY + 1] = {};

	ask(c, REQUEST_GET, sample);
	struct outcome o = await(c);
	assert_int_equal(o.error, 0);
	assert_int_equal(o.answer.total, c->count);
	assert_int_equal(o.answer.provider_count, count);
	for (size_t i = 0; i < count; i++) {
		uint16_t port = o.answer.providers[i].port;
		assert_in_range(port, 1, c->count);
		assert_false(seen[port]);
		seen[port] = true;
	}
	uint16_t first = count ? o.answer.providers[0].port : 0;
	free(o.answer.providers);
	return first;
}

static void pages_are_read_side_by_side(void **)
{
	static const size_t v6_counts[] = {0, 3, MANY / 2, MANY - 3, MANY};
	struct crowd c;

	for (size_t i = 0; i < countof(v6_counts); i++) {
		start(&c, MANY, v6_counts[i], 0);
		finds(&c, 0, MANY);
		assert_in_range(c.rounds, 2, MANY / PAGE / 8);
		assert_in_range(c.lookups, MANY / PAGE, MANY / PAGE * 5 / 4);
		stop(&c);
	}
}

static void each_number_of_providers_is_complete(void **)
{
	struct crowd c;

	for (size_t count = 0; count < 1500; count += 1 + count / 16) {
		start(&c, count, count % 3 * count / 2, 0);
		finds(&c, 0, count);
		stop(&c);
	}
}

static void a_lookup_survives_its_server(void **)
{
	struct crowd c;

	for (unsigned i = 0; i < 8; i++) {
		start(&c, MANY, MANY / 4, i & 1 ? 10 : 0);
		c.is_refused = i & 2;
		c.lives[0] = i & 4 ? 1 : 1 + rng_below(&c.rng, MANY / PAGE);
		finds(&c, 0, MANY);
		assert_int_equal(c.lives[0], 0);
		/* The other server goes on where the first one has stopped. */
		assert_in_range(c.lookups, 0, MANY / PAGE * 3 / 2);
		stop(&c);
	}
}

static void a_lookup_survives_loss(void **)
{
	struct crowd c;

	for (uint32_t hedge_ms = 0; hedge_ms <= 10; hedge_ms += 10) {
		start(&c, MANY, MANY / 4, hedge_ms);
		c.loss_percent = 5;
		for (int i = 0; i < 5; i++) {
			finds(&c, 0, MANY);
			finds(&c, 1000, 1000);
		}
		stop(&c);
	}
}

static void a_missing_page_is_an_error(void **)
{
	struct crowd c;

	for (unsigned i = 0; i < 4; i++) {
		start(&c, MANY, 0, 0);
		c.is_refused = i & 1;
		c.lives[0] = c.lives[1] = 3;
		ask(&c, REQUEST_GET, i & 2 ? 1000 : 0);
		struct outcome o = await(&c);
		assert_int_equal(o.error, c.is_refused ? DHT_ERR_UNREACHABLE : DHT_ERR_TIMEOUT);
		assert_null(o.answer.providers);
		assert_int_equal(rig_wait(&c.rig, 60000), 0);
		rig_quiet(&c.rig);
		stop(&c);
	}
}

static void a_cancelled_lookup_asks_for_nothing_more(void **)
{
	struct crowd c;

	for (int are_sent = 0; are_sent < 2; are_sent++) {
		start(&c, MANY, 0, 0);
		struct request *q = ask(&c, REQUEST_GET, 0);
		step(&c);
		size_t sent = are_sent ? rig_send(&c.rig) : 0;
		requester_cancel(c.rig.r, q);
		for (size_t i = 0; i < sent; i++)
			serve(&c, &c.rig.sent[i]);
		assert_int_equal(rig_wait(&c.rig, 60000), 0);
		rig_quiet(&c.rig);
		stop(&c);
	}
}

static void a_sample_has_as_many_as_were_asked_for(void **)
{
	static const size_t counts[] = {0, 1, 19, 56, 999, 1000, 1001, 1200, 3000, MANY};
	static const uint16_t samples[] = {1, 2, 100, 1000, UINT16_MAX};
	struct crowd c;

	for (size_t i = 0; i < countof(counts); i++) {
		start(&c, counts[i], i % 3 * counts[i] / 2, 0);
		for (size_t k = 0; k < 10 * countof(samples); k++) {
			uint16_t sample = samples[k % countof(samples)];
			finds(&c, sample, sample < c.count ? sample : c.count);
			assert_in_range(c.lookups, 1, 12u + sample / 20);
		}
		stop(&c);
	}
}

/* Anybody can choose addresses whose cursors are close together. */
static void a_sample_finds_providers_in_a_corner(void **)
{
	struct crowd c;

	start(&c, MANY, 0, 0);
	c.count = 200;
	for (int i = 0; i < 50; i++) {
		ask(&c, REQUEST_GET, 20);
		struct outcome o = await(&c);
		assert_int_equal(o.answer.provider_count, 20);
		free(o.answer.providers);
	}
	stop(&c);
}

static void both_families_get_their_share(void **)
{
	/* Of 4,000 picks. The limits are more than five standard deviations away. */
	static const struct {
		size_t v6_count, least, most;
	} shares[] = {{100, 8, 75}, {5000, 1830, 2170}, {9900, 3925, 3992}};
	struct crowd c;

	for (size_t i = 0; i < countof(shares); i++) {
		size_t v6 = 0, lookups = 0, different = 0;
		bool seen[MANY + 1] = {};
		start(&c, 10000, shares[i].v6_count, 0);
		for (int k = 0; k < 4000; k++) {
			uint16_t port = finds(&c, 1, 1);
			v6 += port <= shares[i].v6_count;
			different += !seen[port];
			seen[port] = true;
			lookups += c.lookups;
		}
		assert_in_range(v6, shares[i].least, shares[i].most);
		assert_in_range(different, 3100, 4000); /* 3,297 for a uniform choice */
		assert_in_range(lookups, 4000, 4000 * 3 + 100);
		stop(&c);
	}
}

static void samples_that_start_together_get_the_same_machines(void **)
{
	bool seen[MANY + 1] = {};
	size_t both = 0;
	struct crowd c;

	start(&c, MANY, 0, 0);
	ask(&c, REQUEST_GET, 1000);
	ask(&c, REQUEST_GET, 1000);
	for (int i = 0; i < 2; i++) {
		struct outcome o = await(&c);
		for (size_t k = 0; k < o.answer.provider_count; k++) {
			both += seen[o.answer.providers[k].port];
			seen[o.answer.providers[k].port] = true;
		}
		free(o.answer.providers);
	}
	assert_in_range(both, 750, 1000);
	stop(&c);
}

static void a_watch_reports_all_or_a_sample(void **)
{
	struct crowd c;
	struct outcome o;

	for (uint16_t sample = 0; sample < 2; sample++) {
		size_t told = 1;
		start(&c, MANY, MANY / 4, 0);
		ask(&c, REQUEST_WATCH, sample);
		assert_int_equal(await(&c).event, DHT_APPEARED);
		while (requester_take(c.rig.r, &o))
			told++;
		assert_in_range(told, sample ? 1 : MANY, sample ? PAGE : MANY);
		/* The next comparison finds no change. */
		for (int i = 0; !sample && i < 35000; i++)
			step(&c);
		rig_quiet(&c.rig);
		stop(&c);
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pages_are_read_side_by_side),
		cmocka_unit_test(each_number_of_providers_is_complete),
		cmocka_unit_test(a_lookup_survives_its_server),
		cmocka_unit_test(a_lookup_survives_loss),
		cmocka_unit_test(a_missing_page_is_an_error),
		cmocka_unit_test(a_cancelled_lookup_asks_for_nothing_more),
		cmocka_unit_test(a_sample_has_as_many_as_were_asked_for),
		cmocka_unit_test(a_sample_finds_providers_in_a_corner),
		cmocka_unit_test(both_families_get_their_share),
		cmocka_unit_test(samples_that_start_together_get_the_same_machines),
		cmocka_unit_test(a_watch_reports_all_or_a_sample),
	};

	seed = test_seed();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
