/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "client/providers.h"

#include "unit/unit.h"

static struct dht_provider provider(uint8_t ip, uint16_t port, uint32_t ttl_s)
{
	return (struct dht_provider){.ip = {[15] = ip}, .port = port, .ttl_s = ttl_s};
}

static void add(struct providers *p, uint8_t ip, uint16_t port, uint32_t ttl_s)
{
	struct dht_provider one = provider(ip, port, ttl_s);

	assert_int_equal(providers_add(p, &one), 0);
}

static void the_order_is_address_then_port(void **)
{
	struct dht_provider a = provider(1, 9, 0), b = provider(2, 1, 0), c = provider(2, 2, 9);

	assert_true(provider_compare(&a, &b) < 0);
	assert_true(provider_compare(&b, &a) > 0);
	assert_true(provider_compare(&b, &c) < 0);
	assert_true(provider_compare(&c, &b) > 0);
	c.port = 1;
	assert_int_equal(provider_compare(&b, &c), 0);
}

static void each_is_kept_once_with_its_longest_life(void **)
{
	struct providers p = {};
	struct rng rng;

	rng_init(&rng, 7);
	assert_int_equal(providers_unique(&p, &rng), 0);
	assert_int_equal(p.count, 0);
	add(&p, 3, 1, 10);
	add(&p, 1, 2, 10);
	add(&p, 1, 1, 10);
	add(&p, 3, 1, 30);
	add(&p, 3, 1, 20);
	add(&p, 1, 2, 5);
	assert_int_equal(providers_unique(&p, &rng), 0);
	assert_int_equal(p.count, 3);
	assert_int_equal(p.items[0].ip[15], 3);
	providers_sort(p.items, p.count);
	assert_int_equal(p.items[0].port, 1);
	assert_int_equal(p.items[1].port, 2);
	assert_int_equal(p.items[1].ttl_s, 10);
	assert_int_equal(p.items[2].ip[15], 3);
	assert_int_equal(p.items[2].ttl_s, 30);
	providers_fini(&p);
	assert_null(p.items);
}

static void anybody_may_be_the_first(void **)
{
	struct providers p = {};
	struct rng rng;
	size_t first[4] = {};

	rng_init(&rng, 7);
	providers_mix(&p, &rng);
	for (uint8_t i = 0; i < 4; i++)
		add(&p, i, 1, 10);
	for (int i = 0; i < 4000; i++) {
		providers_mix(&p, &rng);
		first[p.items[0].ip[15]]++;
	}
	for (size_t i = 0; i < 4; i++)
		assert_in_range(first[i], 850, 1150);
	assert_int_equal(providers_unique(&p, &rng), 0);
	assert_int_equal(p.count, 4);
	providers_fini(&p);
}

static void there_is_a_limit(void **)
{
	struct providers p = {};
	struct dht_provider one = provider(1, 1, 1);
	struct rng rng;

	for (size_t i = 0; i < PROVIDERS_MAX; i++)
		assert_int_equal(providers_add(&p, &one), 0);
	assert_int_equal(providers_add(&p, &one), DHT_ERR_PROTOCOL);
	rng_init(&rng, 7);
	assert_int_equal(providers_unique(&p, &rng), 0);
	assert_int_equal(p.count, 1);
	providers_fini(&p);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_order_is_address_then_port),
		cmocka_unit_test(each_is_kept_once_with_its_longest_life),
		cmocka_unit_test(anybody_may_be_the_first),
		cmocka_unit_test(there_is_a_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
