/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "wire/saved.h"
#include "daemon/control/transfer.h"

#include "unit/test_seed.h"
#include "unit/unit.h"

#define WALL_MS UINT64_C(1750000000000)
#define MANY    5000

static struct prefix everybody = {.len = 0};
static struct policy policy;
static struct rng rng;

static struct server *server_at(const struct now *now)
{
	static const struct server_seed seed = {.random = 7};

	policy = (struct policy){
		.ttl_s = 1800,
		.max_ttl_s = 86400,
		.allow = &everybody,
		.allow_count = 1,
		.max_datagram = 1232,
		.name = "t",
		.limits = {.grave_ms = 86400000},
	};
	struct server *s = server_new(&policy, &seed, 1, now);
	assert_non_null(s);
	return s;
}

static struct now now_at(uint64_t mono_ms, uint64_t wall_ms)
{
	return (struct now){.mono_us = mono_ms * 1000, .wall_ms = wall_ms};
}

static void fill(struct server *s, unsigned n, const struct now *now)
{
	for (unsigned i = 0; i < n; i++) {
		uint8_t hash[20] = {}, v4[] = {10, 1, (uint8_t)(i >> 8), (uint8_t)i};
		store_be32(hash, rng_below(&rng, n / 2 + 1));
		struct table_key key = table_key_of((struct span){hash, sizeof(hash)});
		struct record r = {
			.ip = ip_from_v4(v4),
			.port = 80,
			.version = ((WALL_MS - 1000) << 20) + 4 * i + rng_below(&rng, 2),
			.expiry_ms = now_mono_ms(now) + 60000 + rng_below(&rng, 100000),
		};
		assert_true(table_merge(server_table(s), &key, &r, true, now_mono_ms(now)) >= 0);
	}
}

/* The sum of the prints of all records; with ends, the sum of the milliseconds that they have
 * left. */
static uint64_t sum_of(struct server *s, const struct now *now, bool ends)
{
	struct record_item items[64];
	uint64_t sum = 0;

	for (uint32_t p = 0; p < TABLE_PARTITIONS; p++) {
		uint64_t cursor = 0;
		do {
			size_t n = table_scan(
				server_table(s), p, &cursor, items, 64, now_mono_ms(now));
			for (size_t i = 0; i < n; i++) {
				struct table_key key = table_key_of(
					(struct span){items[i].hash, items[i].hash_len});
				const struct record *r = &items[i].record;
				sum += ends ? r->expiry_ms - now_mono_ms(now)
				            : table_fingerprint(&key, &r->ip, r->port, r->version);
			}
		} while (cursor);
	}
	return sum;
}

static void count(uint64_t n[static 4], const json_t *reply)
{
	static const char *const names[] = {"new", "withdrawn", "kept", "expired"};

	for (size_t i = 0; i < countof(names); i++)
		n[i] += (uint64_t)json_integer_value(json_object_get(reply, names[i]));
}

/* Exports all records of one server into another. Returns how many records the export claims to
 * have. */
static uint64_t carry(struct server *from, const struct now *at, struct server *to,
	const struct now *then, uint64_t n[static 4])
{
	struct export *e = export_new(from, "lab", "192.0.2.1:8470", at);
	uint64_t said = 0;
	bool last = false, malformed;

	assert_non_null(e);
	for (int items = 0; !last; items++) {
		json_t *item = export_next(e, &last, at);
		assert_non_null(item);
		const char *page = export_page(e);
		assert_int_equal(json_object_get(item, "cluster") != NULL, items == 0);
		assert_int_equal(json_object_get(item, "records") != NULL, last);
		said = (uint64_t)json_integer_value(json_object_get(item, "records"));
		if (page) {
			json_t *reply = import_page(to, page, false, &malformed, then);
			assert_false(malformed);
			count(n, reply);
			json_decref(reply);
		}
		json_decref(item);
	}
	export_free(e);
	return said;
}

static void all_comes_back(void **)
{
	struct now at = now_at(5000, WALL_MS), then = now_at(777000, WALL_MS + 20000);
	struct server *from = server_at(&at), *to = server_at(&then);
	uint64_t n[4] = {};

	fill(from, MANY, &at);
	assert_int_equal(carry(from, &at, to, &then, n), MANY);
	assert_int_equal(n[0] + n[1], MANY);
	assert_true(sum_of(from, &at, false) == sum_of(to, &then, false));
	/* 20 seconds have passed, so each record has lost these, and up to a tick. */
	uint64_t before = sum_of(from, &at, true) - MANY * UINT64_C(20000);
	uint64_t after = sum_of(to, &then, true);
	assert_true(after <= before && after + MANY * TABLE_TICK_MS > before);
	/* Importing the same again changes nothing. */
	memset(n, 0, sizeof(n));
	carry(from, &at, to, &then, n);
	assert_int_equal(n[2], MANY);
	assert_true(sum_of(to, &then, true) == after);
	server_free(from);
	server_free(to);
}

static void what_has_ended_meanwhile_stays_away(void **)
{
	struct now at = now_at(5000, WALL_MS), then = now_at(5000, WALL_MS + 161000);
	struct server *from = server_at(&at), *to = server_at(&then);
	uint64_t n[4] = {};

	fill(from, 100, &at);
	carry(from, &at, to, &then, n);
	assert_int_equal(n[3], 100);
	assert_int_equal(sum_of(to, &then, true), 0);
	server_free(from);
	server_free(to);
}

static void of_an_empty_table_there_is_one_item(void **)
{
	struct now at = now_at(5000, WALL_MS);
	struct server *s = server_at(&at);
	struct export *e = export_new(s, "lab", "192.0.2.1:8470", &at);
	bool last = false;

	json_t *item = export_next(e, &last, &at);
	assert_true(last);
	char *text = json_dumps(item, JSON_COMPACT);
	assert_string_equal(text, "{\"cluster\":\"lab\",\"server\":\"192.0.2.1:8470\","
				  "\"timeMilliseconds\":1750000000000,\"records\":0}");
	free(text);
	json_decref(item);
	export_free(e);
	server_free(s);
}

static enum export_load load_of(void *load)
{
	return *(enum export_load *)load;
}

static void the_records_wait_for_the_end_of_a_load(void **)
{
	struct now at = now_at(5000, WALL_MS);
	struct server *s = server_at(&at);

	fill(s, 10, &at);
	for (int fails = 0; fails < 2; fails++) {
		struct export *e = export_new(s, "lab", "192.0.2.1:8470", &at);
		enum export_load load = EXPORT_LOADING;
		bool last = true;

		export_await_load(e, load_of, &load);
		for (int i = 0; i < 3; i++) {
			json_t *item = export_next(e, &last, &at);
			assert_int_equal(json_object_size(item), i == 0 ? 3 : 0);
			assert_null(export_page(e));
			assert_false(last);
			json_decref(item);
			if (i < 2) {
				assert_true(export_pauses(e));
				assert_false(export_pauses(e));
			}
		}
		load = fails ? EXPORT_NOT_LOADED : EXPORT_LOADED;
		assert_false(export_pauses(e));
		json_t *item = export_next(e, &last, &at);
		assert_int_equal(json_is_true(json_object_get(item, "notLoaded")), fails);
		assert_non_null(export_page(e));
		json_decref(item);
		export_free(e);
	}
	server_free(s);
}

/* Each item is a bounded amount of work, whatever the table looks like. */
static void an_item_is_not_long(void **)
{
	struct now at = now_at(5000, WALL_MS), late = now_at(5000 + 200000, WALL_MS);
	struct server *s = server_at(&at);
	struct export *e = export_new(s, "lab", "192.0.2.1:8470", &at);
	size_t items = 0, pages = 0;
	bool last = false;

	fill(s, MANY, &at);
	/* All records have ended, but were not swept. */
	while (!last) {
		json_t *item = export_next(e, &last, &late);
		pages += export_page(e) != NULL;
		items++;
		json_decref(item);
	}
	assert_int_equal(pages, 0);
	assert_true(items > 10);
	export_free(e);
	server_free(s);
}

static size_t make_page(uint8_t page[static 1000])
{
	struct saved_writer w;
	struct record r = {.port = 80, .version = WALL_MS << 20, .expiry_ms = WALL_MS + 50000};

	r.ip = ip_from_v4((const uint8_t[]){192, 0, 2, 7});
	saved_begin(&w, SAVED_EXPORT, page, 1000);
	for (uint8_t i = 0; i < 5; i++)
		saved_add(&w, (struct span){(const uint8_t[]){i, 1, 2, 3}, 4}, &r);
	return saved_end(&w);
}

static bool is_taken(struct server *s, const uint8_t *page, size_t len, const struct now *at)
{
	char text[2000];
	bool malformed;

	sodium_bin2base64(text, sizeof(text), page, len, sodium_base64_VARIANT_ORIGINAL);
	json_t *reply = import_page(s, text, false, &malformed, at);
	assert_true(malformed == (reply == NULL));
	json_decref(reply);
	return !malformed;
}

static void what_is_no_page_changes_nothing(void **)
{
	struct now at = now_at(5000, WALL_MS);
	struct server *s = server_at(&at);
	uint8_t page[1000];
	size_t len = make_page(page);
	bool malformed;

	for (size_t i = 0; i < len; i++) {
		make_page(page);
		page[i] ^= (uint8_t)(1u << rng_below(&rng, 8));
		assert_false(is_taken(s, page, len, &at));
		make_page(page);
		assert_false(is_taken(s, page, i, &at));
	}
	assert_null(import_page(s, "not base64", false, &malformed, &at));
	assert_true(malformed);
	assert_int_equal(sum_of(s, &at, false), 0);
	make_page(page);
	assert_true(is_taken(s, page, len, &at));
	server_free(s);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_comes_back),
		cmocka_unit_test(what_has_ended_meanwhile_stays_away),
		cmocka_unit_test(of_an_empty_table_there_is_one_item),
		cmocka_unit_test(the_records_wait_for_the_end_of_a_load),
		cmocka_unit_test(an_item_is_not_long),
		cmocka_unit_test(what_is_no_page_changes_nothing),
	};

	rng_init(&rng, test_seed());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
