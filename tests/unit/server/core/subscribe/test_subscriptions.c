/* SPDX-License-Identifier: BSD-2-Clause */
/* Clients watch hashes that other servers own, in a cluster of four with two owners. */
#include <stdio.h>
#include <string.h>

#include "core/subscribe/subscriptions_impl.h"
#include "subscriptions_check.h"
#include "subscriptions_rig.h"
#include "../serve/peer_ask.h"
#include "../serve/rig.h"

static void owners_are_asked_at_once(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), 1);
	assert_int_equal(watchers(net, 3), 0);
}

/* This also works when a hash may have as many owners as one call can send datagrams. */
static void as_many_owners_as_there_can_be(void **state)
{
	struct net *net = *state;
	const uint8_t owners[] = {0, 1};

	net->replicas = RING_REPLICAS;
	net_own(net, owners, OWNERS);
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 2 * TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), 1);
}

/* The questions share as few datagrams as possible. */
static void many_hashes_of_one_watch(void **state)
{
	struct net *net = *state;
	char watch[3 * 40 * 5] = "16 00d5" TXID "0000003c 28", hash[16];

	for (int i = 0; i < 40; i++) {
		snprintf(hash, sizeof(hash), "04 aabbcc%02x", i);
		strcat(watch, hash);
	}
	net->carried = 0;
	net_send(net, ASKED, NET_CLIENT, watch);
	net_run(net, 2 * TRIP_MS);
	assert_int_equal(subscribes(net), 40 * OWNERS);
	assert_in_range(net->carried, 2 * OWNERS, 8 * OWNERS);
	assert_int_equal(net_answer(net, 0).type, MSG_DONE);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), 40);
}

/* The owners are asked at once even if the view has changed since the last client stopped
 * watching. */
static void at_once_under_another_view_too(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	net_send(net, ASKED, NET_CLIENT, STOP);
	net_run(net, 2 * SUBSCRIPTION_RENEW_MS);
	uint64_t before = subscribes(net);
	net_publish(net);
	net_run(net, 5000);
	assert_int_equal(subscribes(net), before);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	assert_int_equal(subscribes(net), before + OWNERS);
	/* When the view changes at this very moment, owners that know of the first hash are not
	 * asked about it again. */
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WANT_2);
	net_run(net, TRIP_MS);
	assert_int_equal(subscribes(net), before + 2 * OWNERS);
}

static void a_new_owner_is_asked_at_once(void **state)
{
	static const uint8_t others[] = {1, 3};
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	net_own(net, others, 2);
	net_publish(net);
	net_run(net, 2 * TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS + 1);
	assert_int_equal(watchers(net, 3), 1);
}

/* An owner that has restarted no longer knows who watches, so it is asked again. */
static void an_owner_that_has_started_anew(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 1000);
	assert_int_equal(subscribes(net), OWNERS);
	net_restart(net, 1);
	assert_int_equal(watchers(net, 1), 0);
	net_run(net, 4 * TRIP_MS); /* the others have its new start in their views only once it has
	                              proved itself */
	net_publish(net);
	net_run(net, 2 * TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS + 1);
	assert_int_equal(watchers(net, 1), 1);
}

/* An owner was silent and held dead, and has given up its events meanwhile. It is asked again as
 * well. */
static void an_owner_that_was_held_dead(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 1000);
	net->state[1] = PEER_DEAD;
	net_publish(net);
	net_run(net, 1000);
	assert_int_equal(subscribes(net), OWNERS);
	net->state[1] = PEER_ALIVE;
	net_publish(net);
	net_run(net, 2 * TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS + 1);
}

static void it_is_renewed_while_somebody_watches(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 2 * SUBSCRIPTION_RENEW_MS + 1000);
	assert_int_equal(subscribes(net), 3 * OWNERS);
	net_send(net, ASKED, NET_CLIENT, STOP);
	net_run(net, SUBSCRIPTION_LIFE_S * 1000 + 1000);
	assert_int_equal(subscribes(net), 3 * OWNERS);
	assert_true(subscriptions_deadline(net->nodes[ASKED].lane->subscriptions) == UINT64_MAX);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), 0);
}

/* A silent owner is asked again, at longer and longer intervals. */
static void a_silent_owner(void **state)
{
	struct net *net = *state;

	cut(net, ASKED, 1, true);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, SUBSCRIPTION_RETRY_MS + TRIP_MS);
	assert_int_equal(subscribes(net), OWNERS + 1);
	net_run(net, SUBSCRIPTION_RENEW_MS - 1000);
	assert_in_range(subscribes(net), OWNERS + 7, OWNERS + 12);
	cut(net, ASKED, 1, false);
	net_run(net, SUBSCRIPTION_PAUSE_MS + TRIP_MS);
	assert_int_equal(watchers(net, 1), 1);
}

static void the_dead_and_ourselves_are_not_asked(void **state)
{
	static const uint8_t owners[] = {ASKED, 1};
	struct net *net = *state;

	net->state[1] = PEER_DEAD;
	net_publish(net);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	assert_int_equal(subscribes(net), 1);
	/* A complete owner sees changes itself. A partial one may miss some, and asks the other
	 * owner. */
	net->state[1] = PEER_ALIVE;
	net_own(net, owners, 2);
	net_parts(net, ASKED, PARTITION_COMPLETE);
	net_publish(net);
	net_run(net, 1000);
	assert_int_equal(subscribes(net), 1);
	net_parts(net, ASKED, PARTITION_PARTIAL);
	net_publish(net);
	net_run(net, 1000);
	assert_int_equal(subscribes(net), 2);
}

/* ---- Changes ---- */

/* Both owners report the change, but the client is told once. */
static void a_change_is_told_once(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 10);
	assert_int_equal(net_answer(net, 0).type, MSG_DONE);
	net->answer_count = 0;
	net_send(net, 3, "10.0.0.9:9", PUT);
	net_run(net, 500);
	assert_int_equal(net->answer_count, 1);
	struct msg m = net_answer(net, 0);
	assert_int_equal(m.type, MSG_EVENT);
	assert_int_equal(m.event.kind, EVENT_APPEARED);
	assert_true(net_stat(net, ASKED, STATS_NOTIFIES_TAKEN) >= OWNERS);
	assert_true(net_stat(net, 0, STATS_NOTIFIES_SENT) >= 1);
	net_run(net, 500);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(server_watch_usage(net->nodes[i].server).pending, 0);
}

/* A provider came while no owner could be reached. The server finds it when the links are back. */
static void a_want_learns_late_of_what_is_there(void **state)
{
	struct net *net = *state;

	for (unsigned i = 0; i < OWNERS; i++)
		cut(net, ASKED, i, true);
	net_send(net, ASKED, NET_CLIENT, WANT);
	net_run(net, 3000);
	for (unsigned i = 0; i < OWNERS; i++)
		net_put(net, i, NET_HASH, 7, STORED_V, LIFE_MS);
	for (unsigned i = 0; i < OWNERS; i++)
		cut(net, ASKED, i, false);
	net_run(net, SUBSCRIPTION_RENEW_MS);
	net_expect(net, HAVE_7);
}

/* ---- The owner's side ---- */

static uint8_t subscribe(struct net *net, unsigned node)
{
	static const uint8_t list[] = {4, 0xde, 0xad, 0xbe, 0xef};
	struct peer_msg m = {
		.type = PEER_SUBSCRIBE,
		.subscribe = {.id = 9, .seconds = 1, .hashes = {1, {list, sizeof(list)}}},
	};

	assert_int_equal(peer_ask(net, node, &m), 1);
	assert_int_equal(peer_answer(0)->type, PEER_SUBSCRIBED);
	assert_int_equal(peer_answer(0)->subscribed.id, 9);
	assert_int_equal(peer_answer(0)->subscribed.statuses.len, 1);
	return peer_answer(0)->subscribed.statuses.p[0];
}

static void an_owner_says_whether_there_is_somebody(void **state)
{
	struct net *net = *state;

	assert_int_equal(subscribe(net, 0), PEER_SUBSCRIBED_NOW);
	net_put(net, 0, NET_HASH, 7, STORED_V, LIFE_MS);
	assert_int_equal(subscribe(net, 0), PEER_SUBSCRIBED_HAS);
	assert_int_equal(watchers(net, 0), 1);
	net_run(net, 1100);
	assert_int_equal(watchers(net, 0), 0);
}

static void only_the_owner_that_was_asked_can_answer(void **state)
{
	struct net *net = *state;
	uint64_t id = asked_id(net);

	cut(net, ASKED, 0, true);
	cut(net, ASKED, 1, true);
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, TRIP_MS);
	hear_subscribed(net, 3, id, PEER_SUBSCRIBED_NOW);
	hear_subscribed(net, 1, id + 1, PEER_SUBSCRIBED_NOW);
	hear_subscribed(net, 1, id, PEER_SUBSCRIBED_FULL);
	net_run(net, TRIP_MS);
	assert_int_equal(net->answer_count, 0);
	hear_subscribed(net, 1, id, PEER_SUBSCRIBED_NOW);
	net_run(net, TRIP_MS);
	expect_done(net, STATUS_STORED);
}

static void hear_of(struct net *net, const char *provider, int64_t ahead_ms)
{
	static const uint8_t hash[] = {0xde, 0xad, 0xbe, 0xef};
	uint64_t wall_ms = net_now(net, ASKED).wall_ms;
	struct peer_msg m = {
		.type = PEER_NOTIFY,
		.notify =
			{
				.seq = 1,
				.kind = EVENT_APPEARED,
				.hash = {hash, sizeof(hash)},
				.record =
					{
						.ip = rig_ip(provider),
						.version = version_at(
							(uint64_t)((int64_t)wall_ms + ahead_ms)),
						.life = 600,
					},
			},
	};

	hear(net, 0, &m);
	net_run(net, 100);
}

static void of_nobody_and_of_another_day(void **state)
{
	struct net *net = *state;

	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 10);
	net->answer_count = 0;
	hear_of(net, "0.0.0.0", 0);
	hear_of(net, "224.0.0.1", 0);
	hear_of(net, "192.0.2.7", 2 * 24 * 3600 * 1000);
	assert_int_equal(net->answer_count, 0);
	hear_of(net, "192.0.2.7", 0);
	assert_int_equal(net->answer_count, 1);
	net->answer_count = 0;
}

#define WANTS_MAX(places) ((places) / 4 * 3)

/* The server counts what is over the limit, and keeps a quarter of the places for watchers with a
 * proven address. There is room again when no client watches. */
static void a_limit(void **state)
{
	struct net *net = *state;
	struct subscriptions *in = net->nodes[ASKED].lane->subscriptions;
	struct now now = net_now(net, ASKED);

	for (uint32_t i = 0; i < SUBSCRIPTION_MAX + 3; i++) {
		uint8_t hash[4] = {(uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i, 1};
		struct table_key key = table_key_of((struct span){hash, sizeof(hash)});
		bool want = subscriptions_add(in, &key, false, now_mono_ms(&now));
		assert_int_equal(want, i < WANTS_MAX(SUBSCRIPTION_MAX));
		bool events = subscriptions_add(in, &key, true, now_mono_ms(&now));
		assert_int_equal(events, i < SUBSCRIPTION_MAX);
	}
	assert_int_equal(net_stat(net, ASKED, STATS_INTEREST_FULL), SUBSCRIPTION_MAX / 4 + 3 + 3);
	/* The server does not promise events that might not come. */
	net_send(net, ASKED, NET_CLIENT, WATCH);
	expect_done(net, STATUS_FULL);
	assert_int_equal(watchers(net, ASKED), 0);
	subscriptions_check(in);
	net_run(net, 1000);
	assert_true(subscriptions_deadline(in) == UINT64_MAX);
	assert_int_equal(subscribes(net), 0);
}

/* WANTs at one server do not take the last quarter of the places at the owners. */
static void wants_leave_places_at_the_owners(void **state)
{
	static const uint8_t other[] = {1};
	struct table_key key = table_key_of((struct span){other, sizeof(other)});
	struct net *net = *state;

	for (uint32_t i = 0; i < OWNERS * WANTS_MAX(WATCH_MAX); i++) {
		struct flow flow = rig_flow("198.18.0.0:1000");
		store_be32(flow.remote.ip.b + 12, i);
		assert_int_equal(watch_want(net->nodes[i % OWNERS].server->watch, &key, &flow, 19,
					 UINT64_MAX),
			0);
	}
	net_send(net, ASKED, NET_CLIENT, WANT);
	net_run(net, TRIP_MS);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), WANTS_MAX(WATCH_MAX));
	net_send(net, ASKED, NET_CLIENT, WATCH);
	net_run(net, 2 * TRIP_MS);
	expect_done(net, STATUS_STORED);
	for (unsigned i = 0; i < OWNERS; i++)
		assert_int_equal(watchers(net, i), WANTS_MAX(WATCH_MAX) + 1);
}

/* Strangers choose hashes that would share a chain if chains depended only on public numbers. */
static void chosen_hashes_are_spread(void **state)
{
	enum { CHOSEN = 500 };
	struct net *net = *state;
	struct subscriptions *in = net->nodes[ASKED].lane->subscriptions;
	struct now now = net_now(net, ASKED);
	size_t longest = 0;

	for (uint32_t i = 0, chosen = 0; chosen < CHOSEN; i++) {
		struct table_key key = table_key_of((struct span){(uint8_t *)&i, sizeof(i)});
		if (key.h % SUBSCRIPTION_CHAINS != 0)
			continue;
		assert_true(subscriptions_add(in, &key, false, now_mono_ms(&now)));
		chosen++;
	}
	for (size_t i = 0; i < SUBSCRIPTION_CHAINS; i++) {
		size_t length = 0;
		for (const struct hmap_node *n = in->chains[i]; n; n = n->next)
			length++;
		longest = length > longest ? length : longest;
	}
	assert_in_range(longest, 1, 5);
}

#define TEST(name)                                                                                 \
	cmocka_unit_test_setup_teardown(name, subscriptions_setup, subscriptions_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(owners_are_asked_at_once),
		TEST(many_hashes_of_one_watch),
		TEST(as_many_owners_as_there_can_be),
		TEST(at_once_under_another_view_too),
		TEST(a_new_owner_is_asked_at_once),
		TEST(an_owner_that_has_started_anew),
		TEST(an_owner_that_was_held_dead),
		TEST(it_is_renewed_while_somebody_watches),
		TEST(a_silent_owner),
		TEST(the_dead_and_ourselves_are_not_asked),
		TEST(a_change_is_told_once),
		TEST(a_want_learns_late_of_what_is_there),
		TEST(an_owner_says_whether_there_is_somebody),
		TEST(only_the_owner_that_was_asked_can_answer),
		TEST(of_nobody_and_of_another_day),
		TEST(a_limit),
		TEST(wants_leave_places_at_the_owners),
		TEST(chosen_hashes_are_spread),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
