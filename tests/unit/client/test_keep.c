/* SPDX-License-Identifier: BSD-2-Clause */
#include <string.h>

#include "client/handle.h"
#include "client/keep.h"
#include "rig.h"
#include "wire/list.h"

#define SILENT DHT_NO_ANSWER /* for a server that does not answer */

#define MANY       2500
#define LONG_TTL_S 1800

/* A set on the rig, and its server, which remembers the hashes of add_many(). */
struct bench {
	struct rig rig;
	struct link sets;
	struct dht_keep *set;
	struct dht_keep_state now;
	size_t announced, withdrawn, datagrams; /* by the last pass() */
	size_t looked_up, most_at_once;         /* the same */
	uint32_t ttl_s;                         /* that the server grants */
	uint64_t end_us[MANY];                  /* when each record expires; 0: there is none */
	size_t expired;                         /* renewals that came too late */
	uint16_t port;                          /* of the provider that lookups list */
	uint32_t next;                          /* the cursor in the first page of each answer */
	uint32_t total;                         /* of providers that it claims; 0: the true one */
	size_t unlimited;                       /* first pages without a MAX */
	size_t events[DHT_KEEP_LOST + 1];
};

static void count_event(
	void *bench, const struct dht_hash *hash, enum dht_keep_event event, uint8_t)
{
	assert_int_equal(!hash, event == DHT_KEEP_LOST);
	((struct bench *)bench)->events[event]++;
}

static void bench_start(struct bench *b, size_t place_count)
{
	static const struct dht_put_options places[] = {{.port = 80}, {.port = 81}};

	*b = (struct bench){.ttl_s = 60, .port = 80};
	rig_init(&b->rig, 1);
	rig_start(&b->rig);
	link_init(&b->sets);
	b->set = keep_new(&b->sets, b->rig.r, true, places, place_count);
	assert_non_null(b->set);
	dht_keep_set_callback(b->set, count_event, b);
}

static void bench_stop(struct bench *b)
{
	keeps_close(&b->sets);
	rig_quiet(&b->rig);
	rig_stop(&b->rig);
}

static void hand_over(struct bench *b)
{
	struct outcome o;

	while (requester_take(b->rig.r, &o))
		((struct dht_request *)o.user)->outcome(o.user, &o);
}

static uint64_t *record_of(struct bench *b, struct span hash)
{
	uint32_t i = MANY;

	if (hash.len == 32)
		memcpy(&i, hash.p, sizeof(i));
	return i < MANY ? &b->end_us[i] : NULL;
}

static void answer_write(struct bench *b, const struct rig_sent *to, uint8_t status)
{
	bool put = to->m.type == MSG_ANNOUNCE;
	uint8_t statuses[UINT8_MAX];
	struct msg m = {.type = MSG_DONE,
		.done = {.ttl_s = b->ttl_s, .statuses = {statuses, rig_hashes(to)}}};
	struct span rest = to->m.announce.hashes.items, hash;
	uint64_t *end_us, now_us = b->rig.now.mono_us;

	*(put ? &b->announced : &b->withdrawn) += rig_hashes(to);
	if (status == SILENT)
		return;
	while (put && hash_list_next(&rest, &hash) && (end_us = record_of(b, hash))) {
		b->expired += *end_us != 0 && *end_us < now_us;
		*end_us = now_us + b->ttl_s * UINT64_C(1000000);
	}
	memset(statuses, status, sizeof(statuses));
	rig_answer(&b->rig, to, &m);
}

/* Answers each hash in a datagram of its own. */
static void answer_lookup(struct bench *b, const struct rig_sent *to)
{
	struct span rest = to->m.lookup.hashes.items, hash;

	for (uint8_t i = 0; hash_list_next(&rest, &hash); i++) {
		const uint64_t *end_us = record_of(b, hash);
		uint16_t count = end_us && *end_us != 0;
		uint8_t section[11 + 22] = {i, [21] = 0xff, 0xff, 10, 0, 0, 1};
		struct msg m = {.type = MSG_PROVIDERS,
			.providers.sections = {section, count ? sizeof(section) : 11}};
		store_be32(section + 1, b->total ? b->total : count);
		store_be32(section + 5, to->m.lookup.cursor ? 0 : b->next);
		store_be16(section + 9, count);
		store_be16(section + 27, b->port);
		rig_answer(&b->rig, to, &m);
		b->looked_up++;
		b->unlimited += to->m.lookup.max == 0 && to->m.lookup.cursor == 0;
	}
}

/* Lets time pass, while the server gives this status to each hash. */
static void pass(struct bench *b, uint32_t ms, uint8_t status)
{
	struct rig *rig = &b->rig;
	uint64_t end_us = rig->now.mono_us + ms * UINT64_C(1000);

	b->announced = b->withdrawn = b->datagrams = b->looked_up = b->most_at_once = 0;
	while (rig->now.mono_us < end_us) {
		requester_tick(rig->r, &rig->now);
		hand_over(b);
		if (keeps_deadline(&b->sets) <= rig->now.mono_us)
			keeps_run(&b->sets, rig->now.mono_us);
		size_t before = b->announced;
		rig_send(rig);
		for (size_t i = 0; i < rig->count; i++) {
			bool writes = rig->sent[i].m.type != MSG_LOOKUP;
			b->datagrams += writes;
			if (writes)
				answer_write(b, &rig->sent[i], status);
			else if (status != SILENT)
				answer_lookup(b, &rig->sent[i]);
		}
		if (b->announced - before > b->most_at_once)
			b->most_at_once = b->announced - before;
		rig->now.mono_us += 10000;
	}
	dht_keep_state(b->set, &b->now);
}

static void add_many(struct bench *b, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct dht_hash h = {.len = 32};
		memcpy(h.bytes, &i, sizeof(i));
		assert_int_equal(dht_keep_add(b->set, &h, 1), 0);
	}
}

static void assert_status(const struct bench *b, const char *text, bool has, uint8_t expected)
{
	struct dht_hash h = rig_hash(text);
	uint8_t status;

	assert_int_equal(dht_keep_has(b->set, &h, &status), has);
	assert_int_equal(status, expected);
}

static void all_are_renewed_after_half_a_lifetime(void **)
{
	struct bench b;

	bench_start(&b, 2);
	add_many(&b, 10000);
	pass(&b, 29000, DHT_STORED);
	assert_int_equal(b.announced, 20000);
	assert_in_range(b.datagrams, 20000 / 36, 20000 / 33);
	assert_int_equal(b.now.ttl_s, 60);
	add_many(&b, 10000);
	dht_keep_state(b.set, &b.now);
	assert_int_equal(b.now.pending, 0);
	pass(&b, 90000, DHT_BELOW_QUORUM);
	assert_int_equal(b.announced, 3 * 20000);
	dht_keep_clear(b.set);
	pass(&b, 90000, DHT_STORED);
	assert_int_equal(b.withdrawn, 20000);
	assert_int_equal(b.announced + b.now.hashes + b.now.leaving + b.now.pending, 0);
	bench_stop(&b);
}

static void a_withdrawal_waits_for_the_announcement(void **)
{
	struct dht_hash h = rig_hash("a");
	struct bench b;

	bench_start(&b, 1);
	dht_keep_add(b.set, &h, 1);
	pass(&b, 10, SILENT);
	dht_keep_remove(b.set, &h, 1);
	pass(&b, 50, SILENT);
	assert_int_equal(b.withdrawn, 0);
	assert_status(&b, "a", false, DHT_NO_ANSWER);
	pass(&b, 1000, DHT_STORED);
	assert_int_equal(b.withdrawn, 1);
	assert_status(&b, "a", false, DHT_STORED);
	/* Of changes that have not been sent, the last one counts. */
	dht_keep_remove(b.set, &h, 1);
	dht_keep_add(b.set, &h, 1);
	pass(&b, 1000, DHT_STORED);
	assert_int_equal(b.withdrawn + b.now.pending, 0);
	assert_status(&b, "a", true, DHT_STORED);
	bench_stop(&b);
}

static void an_outage_fails_all_at_once_and_heals(void **)
{
	struct dht_hash h = rig_hash("a");
	struct bench b;

	bench_start(&b, 1);
	add_many(&b, 4 * KEEP_REQUESTS);
	dht_keep_remove(b.set, &h, 1);
	pass(&b, 4000, SILENT);
	assert_int_equal(b.now.pending, 0);
	assert_int_equal(b.now.failed, 4 * KEEP_REQUESTS + 1);
	assert_int_equal(b.now.error, DHT_ERR_TIMEOUT);
	pass(&b, 10000, DHT_STORED);
	assert_int_equal(b.announced, 4 * KEEP_REQUESTS);
	assert_int_equal(b.withdrawn, 1);
	assert_int_equal(b.now.error, 0);
	bench_stop(&b);
}

static void only_what_has_failed_is_tried_again(void **)
{
	struct dht_hash h = rig_hash("a");
	struct bench b;

	bench_start(&b, 1);
	add_many(&b, 100);
	pass(&b, 100, DHT_STORED);
	dht_keep_add(b.set, &h, 1);
	pass(&b, 2000, DHT_NOT_IN_TIME);
	assert_status(&b, "a", true, DHT_NOT_IN_TIME);
	pass(&b, 10000, DHT_FULL);
	assert_int_equal(b.announced, 1);
	assert_int_equal(b.now.error, DHT_ERR_FULL);
	/* A withdrawal that is refused is not repeated. */
	dht_keep_remove(b.set, &h, 1);
	pass(&b, 100, DHT_REFUSED);
	assert_status(&b, "a", false, DHT_REFUSED);
	pass(&b, 60000, DHT_STORED);
	assert_int_equal(b.withdrawn + b.now.leaving + b.now.failed, 0);
	bench_stop(&b);
}

static void a_set_may_be_closed_while_it_works(void **)
{
	struct dht_hash none = {};
	struct bench b;

	bench_start(&b, 2);
	assert_int_equal(dht_keep_add(b.set, &none, 1), DHT_ERR_ARGUMENT);
	add_many(&b, 5000);
	pass(&b, 10, DHT_STORED);
	bench_stop(&b);
}

/* No record may expire, and the least that this needs is a full datagram for each 36 hashes, once a
 * lifetime. */
static void spread_renewals_are_few_even_and_in_time(void **)
{
	const size_t lifetimes = 5, least = lifetimes * ((MANY + 35) / 36);
	struct bench b;

	bench_start(&b, 1);
	b.ttl_s = 200;
	dht_keep_spread(b.set);
	add_many(&b, MANY);
	pass(&b, 1000, DHT_STORED);
	pass(&b, (uint32_t)lifetimes * b.ttl_s * 1000, DHT_STORED);
	assert_int_equal(b.expired + b.events[DHT_KEEP_LOST], 0);
	assert_in_range(b.datagrams, least, least * 12 / 10);
	assert_int_equal(b.most_at_once, KEEP_GROUP);
	b.ttl_s = 2;
	pass(&b, 220000, DHT_STORED);
	assert_int_equal(b.expired, 0);
	bench_stop(&b);
}

static void start_many(struct bench *b, uint32_t count)
{
	bench_start(b, 1);
	b->ttl_s = LONG_TTL_S;
	add_many(b, count);
	pass(b, 1000, DHT_STORED);
}

static void a_loss_is_found_and_made_good_at_a_pace(void **)
{
	struct bench b;

	start_many(&b, MANY);
	pass(&b, 100000, DHT_STORED);
	assert_in_range(b.looked_up, 5 * KEEP_SAMPLE, 10 * KEEP_SAMPLE);
	assert_int_equal(b.announced, 0);
	for (size_t i = 0; i < MANY; i += 50)
		b.end_us[i] = 0;
	pass(&b, 21000, DHT_STORED);
	assert_int_equal(b.announced, MANY);
	assert_int_equal(b.most_at_once, KEEP_GROUP);
	pass(&b, 100000, DHT_STORED);
	assert_int_equal(b.announced, 0);
	assert_int_equal(b.events[DHT_KEEP_LOST], 1);
	assert_int_equal(b.events[DHT_KEEP_PUT], 2 * MANY);
	bench_stop(&b);
}

static void each_hash_has_its_turn(void **)
{
	struct bench b;

	start_many(&b, 4 * KEEP_SAMPLE);
	b.end_us[4 * KEEP_SAMPLE - 1] = 0;
	pass(&b, 81000, DHT_STORED);
	assert_int_equal(b.announced, 4 * KEEP_SAMPLE);
	bench_stop(&b);
}

/* Another machine has the same hashes, on many pages, and we never show up among them. */
static void renewals_that_do_not_help_get_rare(void **)
{
	struct bench b;

	start_many(&b, KEEP_SAMPLE);
	b.port = 99;
	b.next = 1;
	size_t pages = 0;
	for (int s = 0; s < 20 && b.events[DHT_KEEP_LOST] == 0; s++) {
		pass(&b, 1000, DHT_STORED);
		pages += b.looked_up;
	}
	assert_int_equal(b.events[DHT_KEEP_LOST], 1);
	assert_int_equal(pages, KEEP_SAMPLE + 2);
	pass(&b, 800000, DHT_STORED);
	assert_in_range(b.events[DHT_KEEP_LOST], 5, 7);
	bench_stop(&b);
}

/* Returns how many of 100 checks fetch all providers of a hash, if each hash has so many. */
static size_t whole_lookups_among(uint32_t providers)
{
	struct bench b;

	start_many(&b, KEEP_SAMPLE);
	b.total = providers;
	b.next = 1;
	pass(&b, 1500000, DHT_STORED);
	assert_int_equal(b.events[DHT_KEEP_LOST], 0);
	bench_stop(&b);
	return b.unlimited;
}

static void the_more_providers_the_rarer_all_are_fetched(void **)
{
	assert_in_range(whole_lookups_among(30), 90, 110);
	assert_in_range(whole_lookups_among(320), 2, 25);
}

static void silence_is_no_loss(void **)
{
	struct bench b;

	start_many(&b, 10);
	pass(&b, 60000, SILENT);
	assert_int_equal(b.announced, 0);
	b.end_us[3] = 0;
	pass(&b, 25000, DHT_STORED);
	assert_int_equal(b.announced, 10);
	bench_stop(&b);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_are_renewed_after_half_a_lifetime),
		cmocka_unit_test(a_withdrawal_waits_for_the_announcement),
		cmocka_unit_test(an_outage_fails_all_at_once_and_heals),
		cmocka_unit_test(only_what_has_failed_is_tried_again),
		cmocka_unit_test(a_set_may_be_closed_while_it_works),
		cmocka_unit_test(spread_renewals_are_few_even_and_in_time),
		cmocka_unit_test(a_loss_is_found_and_made_good_at_a_pace),
		cmocka_unit_test(each_hash_has_its_turn),
		cmocka_unit_test(renewals_that_do_not_help_get_rare),
		cmocka_unit_test(silence_is_no_loss),
		cmocka_unit_test(the_more_providers_the_rarer_all_are_fetched),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
