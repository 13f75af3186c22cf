/* SPDX-License-Identifier: BSD-2-Clause */
/* What the watch knows of a hash's providers, when changes are reported late, twice, or only show
 * by their result. */
#include <string.h>

#include "core/table/version.h"
#include "core/watch/watch.h"

#include "unit/unit.h"

#include "watch_check.h"

#define WALL_MS    UINT64_C(1750000000000)
#define SETTLED_MS 5000 /* for so long owners may disagree about a change */
#define LIFE_MS    600000

#define ARRIVING_MS 10000 /* for so long a new owner may not have the hash's records yet */

#define CLIENT 0
#define SERVER FLOW_ASK

static const uint8_t secret[16] = {1, 2, 3};
static const uint8_t hash[] = {0xde, 0xad, 0xbe, 0xef};

struct rig {
	struct watch *watch;
	struct table_key key;
	uint64_t now_ms;
};

static int subscribe(struct rig *r, uint32_t socket, uint8_t host)
{
	static const uint8_t txid[MSG_TXID_LEN];
	struct flow flow = {.remote = {.ip = {{[15] = host}}, .port = 1000}, .socket = socket};

	return watch_subscribe(r->watch, &r->key, &flow, txid, UINT64_MAX);
}

static void unsubscribe(struct rig *r, uint8_t host)
{
	struct addr remote = {.ip = {{[15] = host}}, .port = 1000};

	watch_unsubscribe(r->watch, &r->key, &remote);
}

static int setup(void **state)
{
	static struct rig r;

	r = (struct rig){
		.watch = watch_new(secret),
		.key = table_key_of((struct span){hash, sizeof(hash)}),
		.now_ms = 1000,
	};
	*state = &r;
	assert_int_equal(subscribe(&r, CLIENT, 1), 0);
	assert_true(watch_know(r.watch, &r.key));
	assert_false(watch_know(r.watch, &r.key));
	return 0;
}

static int teardown(void **state)
{
	struct rig *r = *state;

	watch_check(r->watch);
	watch_free(r->watch);
	return 0;
}

static void promise(struct rig *r)
{
	watch_promise(r->watch, &r->key, WALL_MS);
}

/* Provider n, announced ms after the promise. */
static struct record record(const struct rig *r, uint16_t n, int64_t ms)
{
	return (struct record){
		.ip = {{[15] = 9}},
		.port = n,
		.version = version_at((uint64_t)((int64_t)WALL_MS + ms)),
		.expiry_ms = r->now_ms + LIFE_MS,
	};
}

static void post(struct rig *r, enum msg_event_kind kind, enum watch_origin origin, uint16_t n,
	int64_t ms, bool again)
{
	struct record one = record(r, n, ms);

	if (kind == EVENT_WITHDRAWN)
		one.version = version_withdrawal(one.version);
	watch_post(r->watch, &r->key,
		&(struct watch_change){.kind = kind,
			.origin = origin,
			.again = again,
			.record = &one,
			.now_ms = r->now_ms});
}

static void hear(struct rig *r, enum msg_event_kind kind, uint16_t n, int64_t ms)
{
	post(r, kind, WATCH_OTHER_SERVER, n, ms, false);
}

static void copy(struct rig *r, uint16_t n, int64_t ms)
{
	post(r, EVENT_APPEARED, WATCH_COPY, n, ms, false);
}

/* Takes everything that is to be told now. Returns how many events there were, and the last one's
 * kind and provider. */
static size_t told(struct rig *r, uint32_t socket, uint8_t *kind, uint16_t *n)
{
	struct watch_due due[16];
	size_t count = 0;

	for (size_t got; (got = watch_poll(r->watch, due, 16, r->now_ms)) > 0;) {
		for (size_t i = 0; i < got; i++) {
			assert_int_equal(due[i].kind, WATCH_EVENT);
			assert_true(
				watch_seen(r->watch, &due[i].flow.remote, due[i].txid, due[i].seq));
			if (due[i].flow.socket != socket)
				continue;
			*kind = due[i].event;
			*n = due[i].port;
			count++;
		}
	}
	return count;
}

static void expect(struct rig *r, enum msg_event_kind kind, uint16_t n)
{
	uint8_t got_kind = 0;
	uint16_t got = 0;

	assert_int_equal(told(r, CLIENT, &got_kind, &got), 1);
	assert_int_equal(got_kind, kind);
	assert_int_equal(got, n);
}

static void expect_nothing(struct rig *r)
{
	uint8_t kind;
	uint16_t n;

	assert_int_equal(told(r, CLIENT, &kind, &n), 0);
}

static void each_change_once(void **state)
{
	struct rig *r = *state;

	promise(r);
	hear(r, EVENT_APPEARED, 1, 10);
	expect(r, EVENT_APPEARED, 1);
	hear(r, EVENT_APPEARED, 1, 10);
	hear(r, EVENT_APPEARED, 1, 20); /* a refresh, which is news to one of the owners */
	copy(r, 1, 30);
	expect_nothing(r);
	hear(r, EVENT_WITHDRAWN, 1, 25); /* older than the refresh */
	expect_nothing(r);
	hear(r, EVENT_EXPIRED, 1, 30);
	expect(r, EVENT_EXPIRED, 1);
	hear(r, EVENT_EXPIRED, 1, 30);
	hear(r, EVENT_WITHDRAWN, 1, 40);
	hear(r, EVENT_APPEARED, 1, 30);
	expect_nothing(r);
	hear(r, EVENT_APPEARED, 1, 50);
	expect(r, EVENT_APPEARED, 1);
	hear(r, EVENT_WITHDRAWN, 2, 50); /* no server has reported that it appeared */
	expect(r, EVENT_WITHDRAWN, 2);
}

static void what_is_there_is_no_change(void **state)
{
	struct rig *r = *state;

	copy(r, 1, -100);
	promise(r);
	copy(r, 1, -100);
	copy(r, 1, 100);
	copy(r, 2, -100000); /* a slow owner gets its copy */
	expect_nothing(r);
	copy(r, 3, 100);
	expect(r, EVENT_APPEARED, 3);
	hear(r, EVENT_WITHDRAWN, 2, 100);
	expect(r, EVENT_WITHDRAWN, 2);
	copy(r, 2, 200);
	expect(r, EVENT_APPEARED, 2);
}

/* Other servers are told what this server's table says, whatever its clients know. */
static void servers_are_told_of_our_table(void **state)
{
	struct rig *r = *state;
	uint8_t kind;
	uint16_t n;

	promise(r);
	assert_int_equal(subscribe(r, SERVER, 2), 0);
	hear(r, EVENT_APPEARED, 1, 10);
	assert_int_equal(told(r, SERVER, &kind, &n), 0);
	post(r, EVENT_APPEARED, WATCH_OWN_TABLE, 1, 10, true);
	assert_int_equal(told(r, SERVER, &kind, &n), 1);
	copy(r, 2, 10);
	assert_int_equal(told(r, SERVER, &kind, &n), 0);
}

/* ---- Providers that have gone ---- */

static bool compare(struct rig *r, unsigned owner, bool is_complete, uint16_t there)
{
	struct record one = record(r, there, 10);
	const struct watch_page page = {
		.records = &one,
		.count = there != 0,
		.owner = UINT64_C(1) << owner,
		.is_complete = is_complete,
		.enough = 2,
		.owners = 3,
		.now_ms = r->now_ms,
	};

	return watch_compare(r->watch, &r->key, &page);
}

static void two_of_three_owners_say_it(void **state)
{
	struct rig *r = *state;

	promise(r);
	assert_true(compare(r, 0, true, 0));
	hear(r, EVENT_APPEARED, 1, 10);
	expect(r, EVENT_APPEARED, 1);
	/* These owners may not have the record yet. */
	assert_false(compare(r, 0, true, 0));
	assert_false(compare(r, 1, true, 0));
	expect_nothing(r);
	r->now_ms += SETTLED_MS;
	assert_false(compare(r, 0, true, 0));
	assert_false(compare(r, 0, true, 0));
	expect_nothing(r);
	assert_true(compare(r, 1, true, 1)); /* the counting begins again */
	assert_false(compare(r, 0, true, 0));
	expect_nothing(r);
	assert_true(compare(r, 1, true, 0));
	expect(r, EVENT_WITHDRAWN, 1);
	copy(r, 1, 10); /* the third owner has not heard of it yet */
	hear(r, EVENT_WITHDRAWN, 1, 20);
	expect_nothing(r);
	copy(r, 1, 30);
	expect(r, EVENT_APPEARED, 1);
}

static void all_owners_have_lost_something(void **state)
{
	struct rig *r = *state;

	promise(r);
	hear(r, EVENT_APPEARED, 1, 10);
	expect(r, EVENT_APPEARED, 1);
	r->now_ms += LIFE_MS;
	assert_false(compare(r, 0, false, 0));
	assert_false(compare(r, 1, false, 0));
	assert_false(compare(r, 2, false, 0));
	expect_nothing(r); /* the owners may be new, and about to get it */
	r->now_ms += ARRIVING_MS;
	assert_true(compare(r, 0, false, 0));
	expect(r, EVENT_EXPIRED, 1);
	copy(r, 1, 10); /* another server still had it */
	expect(r, EVENT_APPEARED, 1);
}

static void several_have_gone(void **state)
{
	struct rig *r = *state;
	uint8_t kind;
	uint16_t n;

	promise(r);
	for (uint16_t i = 1; i <= 5; i++)
		hear(r, EVENT_APPEARED, i, 10);
	assert_int_equal(told(r, CLIENT, &kind, &n), 5);
	r->now_ms += SETTLED_MS;
	assert_false(compare(r, 0, true, 3));
	assert_true(compare(r, 1, true, 3));
	assert_int_equal(told(r, CLIENT, &kind, &n), 4);
	assert_int_equal(kind, EVENT_WITHDRAWN);
}

/* ---- Limits ---- */

static void who_has_gone_makes_room(void **state)
{
	struct rig *r = *state;

	promise(r);
	for (uint16_t i = 1; i <= 3 * WATCH_KNOWN_HASH; i++) {
		hear(r, EVENT_APPEARED, i, 10);
		expect(r, EVENT_APPEARED, i);
		hear(r, EVENT_WITHDRAWN, i, 20);
		expect(r, EVENT_WITHDRAWN, i);
	}
	assert_true(watch_look(r->watch, &r->key).known);
	assert_false(watch_look(r->watch, &r->key).known_there);
}

/* The hash has more providers than can be remembered. The watch then passes on what servers report
 * as news. */
static void too_many(void **state)
{
	struct rig *r = *state;
	uint8_t kind;
	uint16_t n;

	promise(r);
	for (uint16_t i = 1; i <= WATCH_KNOWN_HASH + 1; i++)
		hear(r, EVENT_APPEARED, i, 10);
	assert_int_equal(told(r, CLIENT, &kind, &n), WATCH_KNOWN_HASH + 1);
	assert_false(watch_look(r->watch, &r->key).known);
	post(r, EVENT_APPEARED, WATCH_OTHER_SERVER, 1, 10, true);
	copy(r, 1000, 10);
	expect_nothing(r);
	hear(r, EVENT_WITHDRAWN, 1, 20);
	expect(r, EVENT_WITHDRAWN, 1);
	assert_true(compare(r, 0, true, 0));
	assert_false(watch_know(r->watch, &r->key));
}

/* A client that may have missed something, which nobody can tell it any more, is told that its
 * watch has ended. */
static void something_was_missed(void **state)
{
	struct rig *r = *state;
	struct watch_due due;
	uint8_t kind;
	uint16_t n;

	watch_know_not(r->watch, &r->key);
	watch_missed(r->watch, &r->key); /* the client was promised nothing yet */
	expect_nothing(r);
	promise(r);
	assert_int_equal(subscribe(r, CLIENT, 2), 0);
	assert_int_equal(subscribe(r, SERVER, 3), 0);
	watch_missed(r->watch, &r->key);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(watch_poll(r->watch, &due, 1, r->now_ms), 1);
		assert_int_equal(due.kind, WATCH_ENDED);
		assert_int_equal(due.flow.socket, CLIENT);
	}
	expect_nothing(r);
	assert_int_equal(watch_usage(r->watch).watchers, 1);
	post(r, EVENT_APPEARED, WATCH_OWN_TABLE, 1, 10, false);
	assert_int_equal(told(r, SERVER, &kind, &n), 1);
	/* When the providers are known, the watch can go on. */
	assert_int_equal(subscribe(r, CLIENT, 4), 0);
	assert_true(watch_know(r->watch, &r->key));
	promise(r);
	watch_missed(r->watch, &r->key);
	expect_nothing(r);
	assert_int_equal(watch_usage(r->watch).watchers, 2);
}

static void the_last_client_goes(void **state)
{
	struct rig *r = *state;

	promise(r);
	assert_int_equal(subscribe(r, SERVER, 2), 0);
	hear(r, EVENT_APPEARED, 1, 10);
	expect(r, EVENT_APPEARED, 1);
	assert_true(watch_look(r->watch, &r->key).known_there);
	unsubscribe(r, 1);
	assert_false(watch_look(r->watch, &r->key).by_client);
	assert_false(watch_look(r->watch, &r->key).known);
	assert_false(watch_know(r->watch, &r->key));
	assert_int_equal(subscribe(r, CLIENT, 3), 0);
	assert_true(watch_look(r->watch, &r->key).by_client);
	assert_true(watch_know(r->watch, &r->key));
	assert_false(watch_look(r->watch, &r->key).known_there);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(each_change_once),
		TEST(what_is_there_is_no_change),
		TEST(servers_are_told_of_our_table),
		TEST(two_of_three_owners_say_it),
		TEST(all_owners_have_lost_something),
		TEST(several_have_gone),
		TEST(who_has_gone_makes_room),
		TEST(too_many),
		TEST(something_was_missed),
		TEST(the_last_client_goes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
