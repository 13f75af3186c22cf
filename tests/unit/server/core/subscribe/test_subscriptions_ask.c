/* SPDX-License-Identifier: BSD-2-Clause */
/* Changes that no owner has reported. The server finds them when it asks the owners what they
 * have. */
#include <stdio.h>

#include "core/table/hashset.h"
#include "subscriptions_rig.h"
#include "../serve/rig.h"

static uint64_t version_now(const struct net *net)
{
	return version_at(net_now(net, ASKED).wall_ms);
}

/* Puts the record or its withdrawal into both owners' tables, without any event. */
static void put_silently(struct net *net, uint64_t version)
{
	for (unsigned i = 0; i < OWNERS; i++)
		net_put(net, i, NET_HASH, 7, version, LIFE_MS);
}

static void expect_event(struct net *net, enum msg_event_kind kind)
{
	assert_int_equal(net->answer_count, 1);
	struct msg m = net_answer(net, 0);
	assert_int_equal(m.type, MSG_EVENT);
	assert_int_equal(m.event.kind, kind);
	/* Acknowledge the event, or it comes again. */
	char seen[64];
	snprintf(seen, sizeof(seen), "18 000c" TXID "%08x", m.event.seq);
	net_send(net, ASKED, NET_CLIENT, seen);
	net->answer_count = 0;
}

static void watch_done(struct net *net)
{
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 10);
	expect_done(net, STATUS_STORED);
}

/* Both owners restart one after the other. After that none of them knows who watches. */
static void a_change_between_a_start_and_the_next_word(void **state)
{
	struct net *net = *state;

	watch_done(net);
	net_run(net, 1000);
	for (unsigned i = 0; i < OWNERS; i++) {
		net_restart(net, i);
		net_parts(net, i, PARTITION_COMPLETE);
	}
	net_send(net, 3, "10.0.0.9:9", PUT);
	net_run(net, 1000);
	assert_int_equal(net->answer_count, 0);
	net_publish(net);
	net_run(net, 2 * SUBSCRIPTION_RETRY_MS); /* the first message only makes the sender prove
	                                            itself */
	expect_event(net, EVENT_APPEARED);
	net_run(net, 2 * SUBSCRIPTION_RENEW_MS);
	assert_int_equal(net->answer_count, 0);
}

/* An owner gives a NOTIFY up after a while, and does not tell anybody. */
static void a_change_that_was_lost(void **state)
{
	struct net *net = *state;

	net->quorum = 1;
	net_publish(net);
	watch_done(net);
	put_silently(net, version_now(net));
	net_run(net, SUBSCRIPTION_RENEW_MS + 10);
	expect_event(net, EVENT_APPEARED);
	put_silently(net, version_withdrawal(version_now(net)));
	net_run(net, SUBSCRIPTION_RENEW_MS);
	expect_event(net, EVENT_WITHDRAWN);
	net_run(net, SUBSCRIPTION_RENEW_MS / 2);
	assert_int_equal(net->answer_count, 0);
}

/* A record that expires leaves no tombstone. So both owners have to say that it is gone, and the
 * second is asked a little later. */
static void an_end_that_was_lost(void **state)
{
	struct net *net = *state;

	net->quorum = 1;
	net_publish(net);
	for (unsigned i = 0; i < OWNERS; i++)
		net_put(net, i, NET_HASH, 7, version_now(net), 10000);
	watch_done(net);
	for (unsigned i = 0; i < OWNERS; i++) {
		net_restart(net, i);
		net_parts(net, i, PARTITION_COMPLETE);
	}
	net_run(net, SUBSCRIPTION_RENEW_MS + 100);
	assert_int_equal(net->answer_count, 0);
	net_run(net, SUBSCRIPTION_DOUBT_MS);
	expect_event(net, EVENT_EXPIRED);
}

static void what_was_there_before_is_no_change(void **state)
{
	struct net *net = *state;

	put_silently(net, version_now(net));
	watch_done(net);
	net_run(net, SUBSCRIPTION_RENEW_MS + 100);
	assert_int_equal(net->answer_count, 0);
	put_silently(net, version_withdrawal(version_now(net)));
	net_run(net, SUBSCRIPTION_RENEW_MS);
	expect_event(net, EVENT_WITHDRAWN);
}

/* An owner knows at once what was there before the watch. */
static void what_an_owner_has_is_no_change(void **state)
{
	struct net *net = *state;

	net_put(net, 0, NET_HASH, 7, version_now(net), LIFE_MS);
	net_send(net, 0, NET_CLIENT, WATCH);
	expect_done(net, STATUS_STORED);
	/* It also knows this when it has to get the record from others again. */
	net_put(net, 0, NET_HASH, 7, version_withdrawal(version_now(net)), LIFE_MS);
	net_parts(net, 0, PARTITION_PARTIAL);
	net_put(net, 1, NET_HASH, 7, version_now(net) + 4, LIFE_MS);
	net_ask(net, 0, "00 0004 deadbeef", HAVE_7);
	net_run(net, 100);
	assert_int_equal(net->answer_count, 0);
}

/* An owner has no room for another watcher, so the server asks it again and again what it has. */
static void an_owner_that_is_full(void **state)
{
	struct net *net = *state;

	watch_done(net);
	for (unsigned i = 0; i < OWNERS; i++)
		hear_subscribed(net, i, asked_id(net), PEER_SUBSCRIBED_FULL);
	net_run(net, 10);
	assert_int_equal(watchers(net, 0), 1);
	put_silently(net, version_now(net));
	net_run(net, SUBSCRIPTION_RENEW_MS);
	expect_event(net, EVENT_APPEARED);
}

/* With more than one page of providers the server remembers none of them. It passes on what owners
 * report as news. */
static void a_hash_that_many_have(void **state)
{
	struct net *net = *state;

	for (unsigned n = 1; n <= 2 * WATCH_KNOWN_HASH; n++)
		for (unsigned i = 0; i < OWNERS; i++)
			net_put(net, i, NET_HASH, n, version_now(net), LIFE_MS);
	watch_done(net);
	net_run(net, 2 * SUBSCRIPTION_RENEW_MS);
	assert_int_equal(net->answer_count, 0);
	net_send(net, 3, "10.0.0.9:9", PUT_9);
	net_run(net, 100);
	expect_event(net, EVENT_APPEARED);
}

/* The owners have not read the new list yet. */
static void a_hash_that_is_blocked_here(void **state)
{
	struct net *net = *state;
	struct table *table = server_table(net->nodes[ASKED].server);
	struct hashset *none = hashset_new();
	const struct hash_filter filter = {.allowed = none};

	net->quorum = 1;
	net_publish(net);
	table_set_filter(table, &filter);
	watch_done(net);
	net_send(net, 3, "10.0.0.9:9", PUT_9);
	net_run(net, 2 * SUBSCRIPTION_RENEW_MS);
	table_set_filter(table, NULL);
	hashset_free(none);
	assert_int_equal(net->answer_count, 0);
}

/* Whether the provider is still there shows only when the copy is complete. */
static void an_incomplete_copy_is_not_believed(void **state)
{
	struct net *net = *state;

	watch_done(net);
	net_restart(net, 0);
	net_parts(net, 0, PARTITION_PARTIAL);
	net_put(net, 0, NET_HASH, 7, version_now(net), LIFE_MS);
	net_publish(net);
	net_run(net, 1000);
	assert_int_equal(net->answer_count, 0);
	net_parts(net, 0, PARTITION_COMPLETE);
	net_run(net, SUBSCRIPTION_DOUBT_MS - 500);
	expect_event(net, EVENT_APPEARED);
}

/* Owner 0 has missed a withdrawal, and does not know that. */
static void a_withdrawal_from_before_the_watch_counts(void **state)
{
	struct net *net = *state;

	net_put(net, 0, NET_HASH, 7, version_now(net), LIFE_MS);
	net_run(net, 10);
	net_put(net, 1, NET_HASH, 7, version_withdrawal(version_now(net)), LIFE_MS);
	cut(net, ASKED, 0, true);
	watch_done(net);
	cut(net, ASKED, 0, false);
	net_run(net, 1000);
	assert_int_equal(net->answer_count, 0);
}

static void a_want_at_an_incomplete_owner(void **state)
{
	struct net *net = *state;

	net_parts(net, 0, PARTITION_PARTIAL);
	net_put(net, 0, NET_HASH, 7, STORED_V, LIFE_MS);
	net_put(net, 1, NET_HASH, 7, version_withdrawal(2 * STORED_V), LIFE_MS);
	net_send(net, 0, NET_CLIENT, WANT);
	net_run(net, 1000);
	assert_int_equal(net->answer_count, 0);
	net_send(net, 3, "10.0.0.9:9", PUT);
	net_run(net, 100);
	net_expect(net, HAVE_7);
}

#define TEST(name)                                                                                 \
	cmocka_unit_test_setup_teardown(name, subscriptions_setup, subscriptions_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(a_change_between_a_start_and_the_next_word),
		TEST(a_change_that_was_lost),
		TEST(an_end_that_was_lost),
		TEST(what_was_there_before_is_no_change),
		TEST(what_an_owner_has_is_no_change),
		TEST(an_owner_that_is_full),
		TEST(a_hash_that_many_have),
		TEST(a_hash_that_is_blocked_here),
		TEST(an_incomplete_copy_is_not_believed),
		TEST(a_withdrawal_from_before_the_watch_counts),
		TEST(a_want_at_an_incomplete_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
