/* SPDX-License-Identifier: BSD-2-Clause */
/* How members come and go, and what happens to servers that others only mention. */
#include <stdio.h>

#include "unit/test_seed.h"
#include "member_scene.h"
#include "members_check.h"

static uint64_t seed;

static void goodbyes(void **)
{
	struct scene s = scene_of(2, seed);
	struct msg deco = {.type = MSG_DECO};
	struct addr z = net_addr("10.0.9.3:8471");

	net_packet_base(s.net, 0, &z, 1, &deco); /* not a member */
	assert_int_equal(net_total(s.net, STATS_DECO_REFUSED), 1);
	net_packet_base(s.net, 0, &y_id, Y_START, &deco);
	net_packet_base(s.net, 0, &y_id, Y_START, &deco);
	assert_int_equal(net_total(s.net, STATS_DECO_REFUSED), 2);
	assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
	assert_true(net_info_of(s.net, 0, &y_id).stopped);
	assert_int_equal(state_of(s.net, &x_id), PEER_ALIVE);
	/* Old entries and hints do not bring it back, for as long as they may be under way. */
	for (unsigned i = 0; i < 9; i++) {
		tell(s.net, update(&y_id, PEER_ALIVE, INC, Y_START));
		tell(s.net, update(&y_id, PEER_ALIVE, 0, 0));
		beat(s.net, &y_id, Y_START, INC);
		assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
		net_run(s.net, MINUTE);
		beat(s.net, &x_id, X_START, INC);
	}
	/* A higher incarnation from the server itself does. */
	beat(s.net, &y_id, Y_START + 1, INC + 1);
	assert_int_equal(state_of(s.net, &y_id), PEER_ALIVE);
	assert_false(net_info_of(s.net, 0, &y_id).stopped);
	/* The server stays known until an administrator drops it. */
	net_packet_base(s.net, 0, &y_id, Y_START + 1, &deco);
	net_run(s.net, HOUR);
	assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
	assert_int_equal(net_drop(s.net, 0, &y_id), 0);
	tell(s.net, update(&y_id, PEER_ALIVE, INC + 1, Y_START + 1));
	tell(s.net, update(&y_id, PEER_DEAD, INC + 1, Y_START + 1));
	assert_int_equal(state_of(s.net, &y_id), 0);
	net_free(s.net);
}

/* A server that was drained is gone for good when it stops. */
static void a_goodbye_for_good(void **)
{
	struct scene s = scene_of(2, seed);
	struct msg deco = {.type = MSG_DECO};
	struct peer_entry e = update(&y_id, PEER_ALIVE, INC + 1, Y_START);

	e.has_profile = true;
	e.profile = (struct peer_profile){
		.weight = 10, .replicas = 3, .quorum = 2, .client_port = 1, .keepalive_port = 2};
	e.profile.flags = PEER_MEMBER_LEAVING | PEER_MEMBER_DRAINED;
	tell(s.net, e);
	assert_int_equal(state_of(s.net, &y_id), PEER_LEAVING);
	net_packet_base(s.net, 0, &y_id, Y_START, &deco);
	assert_int_equal(state_of(s.net, &y_id), 0);
	net_free(s.net);
}

/* The last server of a cluster does not wait for dropped seeds, not even months later. */
static void a_seed_that_has_left(void **)
{
	struct scene s = scene_of(1, seed);
	struct msg deco = {.type = MSG_DECO};

	members_set_seeds(s.m, &x_id, 1);
	net_packet_base(s.net, 0, &x_id, X_START, &deco);
	assert_int_equal(net_drop(s.net, 0, &x_id), 0);
	for (int months = 0; months <= test_size(1, 3); months++) {
		net_run(s.net, months ? 31 * 24 * HOUR : 0);
		struct view *v = members_view(s.m);
		assert_int_equal(v->expected, 1);
		view_free(v);
	}
	net_free(s.net);
}

static struct msg new_msg(enum msg_type type, const struct addr *id)
{
	struct msg msg = {.type = (uint8_t)type};

	msg.new_server = (struct msg_server){.ip = id->ip, .has_port = true, .port = id->port};
	return msg;
}

static void only_its_own_new(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471");
	struct msg msg = new_msg(MSG_NEW, &z), yes = {.type = MSG_YES};

	net_packet_base(s.net, 0, &x_id, X_START, &msg);
	msg = new_msg(MSG_NEW, &s.id);
	net_packet_base(s.net, 0, &x_id, X_START, &msg);
	assert_int_equal(net_total(s.net, STATS_NEW_REFUSED), 2);
	assert_int_equal(net_known(s.net, 0), 1);
	net_packet_base(s.net, 0, &x_id, X_START, &yes);
	assert_int_equal(net_total(s.net, STATS_YES_UNEXPECTED), 1);
	net_free(s.net);
}

static void yes_once(void **)
{
	struct scene s = scene_of(0, seed);
	struct msg yes = {.type = MSG_YES};

	members_set_seeds(s.m, &y_id, 1);
	net_run(s.net, SECOND / 10);
	net_packet_base(s.net, 0, &y_id, Y_START, &yes);
	assert_int_equal(state_of(s.net, &y_id), PEER_ALIVE);
	assert_int_equal(net_total(s.net, STATS_YES_UNEXPECTED), 0);
	net_packet_base(s.net, 0, &y_id, Y_START, &yes);
	assert_int_equal(net_total(s.net, STATS_YES_UNEXPECTED), 1);
	/* The server asks Y for all members that Y knows. */
	struct peer_msg msg;
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, Y_TEXT, PEER_SYNC, &msg));
	net_free(s.net);
}

static void too_late_a_yes(void **)
{
	struct scene s = scene_of(0, seed);
	struct msg yes = {.type = MSG_YES};

	assert_int_equal(members_add(s.m, &y_id), 0);
	net_run(s.net, 10 * MINUTE);
	net_packet_base(s.net, 0, &y_id, Y_START, &yes);
	assert_int_equal(net_known(s.net, 0), 0);
	assert_int_equal(net_total(s.net, STATS_YES_UNEXPECTED), 1);
	net_free(s.net);
}

/* A late YES does not count even from a seed. The server asks its seeds for ever, but not all the
 * time. */
static void a_seed_that_is_late(void **)
{
	struct scene s = scene_of(0, seed);
	struct msg yes = {.type = MSG_YES};

	members_set_seeds(s.m, &y_id, 1);
	net_run(s.net, 10 * MINUTE);
	net_forget_caught(s.net);
	while (!net_caught(s.net, Y_TEXT))
		net_run(s.net, SECOND / 10);
	net_run(s.net, 12 * SECOND);
	net_packet_base(s.net, 0, &y_id, Y_START, &yes);
	assert_int_equal(net_known(s.net, 0), 0);
	assert_int_equal(net_total(s.net, STATS_YES_UNEXPECTED), 1);
	net_run(s.net, 18 * SECOND);
	net_packet_base(s.net, 0, &y_id, Y_START, &yes);
	assert_int_equal(net_known(s.net, 0), 1);
	net_free(s.net);
}

/* The seed may have been silent because it did not have the old key. */
static void new_keys_are_tried_at_once(void **)
{
	struct scene s = scene_of(0, seed);

	members_set_seeds(s.m, &y_id, 1);
	net_run(s.net, 10 * MINUTE);
	net_forget_caught(s.net);
	while (!net_caught(s.net, Y_TEXT))
		net_run(s.net, SECOND / 10);
	net_forget_caught(s.net);
	net_run(s.net, 5 * SECOND);
	assert_false(net_caught(s.net, Y_TEXT));
	members_keys_changed(s.m);
	net_run(s.net, SECOND / 10);
	assert_true(net_caught(s.net, Y_TEXT));
	net_free(s.net);
}

static size_t silent_seeds(struct scene *s, struct member_seed out[static MEMBER_HINTS])
{
	struct now now = {.mono_us = s->net->now_us + s->net->nodes[0].mono_us};

	return members_silent_seeds(s->m, &now, out);
}

/* A silent seed is reported even when others answer. After it was a member and was dropped, its
 * time starts anew. */
static void a_seed_that_never_answers(void **)
{
	struct scene s = scene_of(1, seed);
	struct member_seed silent[MEMBER_HINTS];
	struct addr z = net_addr("10.0.9.3:8471"), both[] = {z, x_id}, unmet[MEMBER_HINTS];
	struct msg deco = {.type = MSG_DECO};

	members_set_seeds(s.m, both, 2);
	net_run(s.net, 290 * SECOND);
	assert_int_equal(silent_seeds(&s, silent), 0);
	net_run(s.net, 20 * SECOND);
	assert_int_equal(silent_seeds(&s, silent), 1);
	assert_true(addr_equal(&silent[0].id, &z));
	assert_in_range(silent[0].silent_ms, 309000, 311000);
	/* A reload that keeps the seed changes nothing. */
	members_set_seeds(s.m, both, 2);
	assert_int_equal(silent_seeds(&s, silent), 1);
	assert_int_equal(members_list_unmet(s.m, unmet), 1);
	assert_true(addr_equal(&unmet[0], &z));
	beat(s.net, &z, 7, INC);
	assert_int_equal(silent_seeds(&s, silent), 0);
	assert_int_equal(members_list_unmet(s.m, unmet), 0);
	net_run(s.net, MINUTE);
	/* A seed that has stopped is still a member, until it is dropped. */
	net_packet_base(s.net, 0, &z, 7, &deco);
	net_run(s.net, 6 * MINUTE);
	assert_int_equal(silent_seeds(&s, silent), 0);
	assert_int_equal(net_drop(s.net, 0, &z), 0);
	net_run(s.net, 4 * MINUTE);
	assert_int_equal(silent_seeds(&s, silent), 0);
	net_run(s.net, 90 * SECOND);
	assert_int_equal(silent_seeds(&s, silent), 1);
	members_set_seeds(s.m, &x_id, 1);
	assert_int_equal(silent_seeds(&s, silent), 0);
	net_free(s.net);
}

/* A server that becomes a member before it has answered a NEW is sent no other. */
static void a_hint_that_is_met(void **)
{
	struct scene s = scene_of(1, seed);
	struct msg msg = new_msg(MSG_NEW_SERV, &y_id);
	struct peer_entry e = {.id = y_id, .state = PEER_ALIVE, .incarnation = 4, .start = 5};
	const char *text;

	net_packet_base(s.net, 0, &x_id, X_START, &msg);
	net_run(s.net, SECOND / 100);
	text = net_caught(s.net, Y_TEXT);
	assert_non_null(text);
	assert_memory_equal(text, "05", 2);
	tell(s.net, e);
	net_run(s.net, 20 * SECOND);
	/* The server may only ask Y whether it is alive. */
	while ((text = net_caught(s.net, Y_TEXT)))
		assert_memory_not_equal(text, "05", 2);
	net_free(s.net);
}

static void hints_that_are_none(void **)
{
	static const char *const bad[] = {"10.0.0.1:8471", X_TEXT, "0.0.0.0:8471", "224.0.0.1:8471",
		"255.255.255.255:8471", "127.0.0.1:8471", "[::1]:8471", "[::]:8471",
		"[ff02::1]:8471", "[fe80::1]:8471", "[::ffff:10.0.9.1]:8471"};
	struct scene s = scene_of(1, seed);
	struct addr none = {.ip = net_addr("10.0.9.9:1").ip, .port = 0};

	net_run(s.net, 2 * SECOND);
	for (size_t i = 0; i <= countof(bad); i++) {
		struct addr id = i < countof(bad) ? net_addr(bad[i]) : none;
		struct msg msg = new_msg(MSG_NEW_SERV, &id);
		net_packet_base(s.net, 0, &x_id, X_START, &msg);
		tell(s.net, update(&id, PEER_ALIVE, 0, 0));
		if (!addr_equal(&id, &x_id))
			tell(s.net, update(&id, PEER_DEAD, 4, 4));
	}
	net_forget_caught(s.net);
	net_run(s.net, SECOND / 2);
	assert_int_equal(net_known(s.net, 0), 1);
	for (size_t i = 0; i < s.net->caught_count; i++)
		assert_true(s.net->caught[i].bytes[0] != MSG_NEW);
	net_free(s.net);
}

static unsigned news_caught(struct net *net)
{
	unsigned n = 0;

	for (size_t i = 0; i < net->caught_count; i++)
		n += net->caught[i].bytes[0] == MSG_NEW;
	net_forget_caught(net);
	return n;
}

/* Hints at ten thousand servers that do not exist. */
static void a_storm_of_hints(void **)
{
	struct scene s = scene_of(1, seed);
	uint64_t epoch = members_epoch(s.m);

	for (unsigned i = 0; i < 10000; i++) {
		struct addr id = net_addr("10.7.0.0:8471");
		id.ip.b[14] = (uint8_t)(i >> 8);
		id.ip.b[15] = (uint8_t)i;
		struct msg msg = new_msg(MSG_NEW_SERV, &id);
		net_packet_base(s.net, 0, &x_id, X_START, &msg);
	}
	assert_int_equal(net_total(s.net, STATS_HINTS_DROPPED), 10000 - MEMBER_HINTS);
	assert_int_equal(members_epoch(s.m), epoch);
	for (unsigned i = 0; i < 20; i++) {
		beat(s.net, &x_id, X_START, INC);
		net_run(s.net, SECOND);
		assert_true(news_caught(s.net) <= MEMBER_HINTS_S + 1);
	}
	assert_int_equal(net_known(s.net, 0), 1);
	net_free(s.net);
}

/* There are more members than places. Dead ones make room, live ones stay, and the rest is
 * refused. */
static void all_places_taken(void **)
{
	struct scene s = scene_of(1, seed);

	for (unsigned i = 0; i < 3000; i++) {
		struct addr id = net_addr("10.1.0.0:8471");
		id.ip.b[14] = (uint8_t)(i >> 8);
		id.ip.b[15] = (uint8_t)i;
		tell(s.net, update(&id, i < 900 ? PEER_DEAD : PEER_ALIVE, 1, 1));
	}
	assert_int_equal(net_known(s.net, 0), RING_SLOTS - 1);
	assert_int_equal(net_total(s.net, STATS_MEMBERS_REFUSED), 2100 - (RING_SLOTS - 2));
	struct view *v = members_view(s.m);
	assert_int_equal(v->slots, RING_SLOTS);
	assert_int_equal(v->alive, RING_SLOTS);
	view_free(v);
	/* What the server sends by itself is still bounded. */
	for (unsigned i = 0; i < 20; i++) {
		uint64_t sent = s.net->nodes[0].out_count;
		beat(s.net, &x_id, X_START, INC);
		net_run(s.net, SECOND);
		assert_true(s.net->nodes[0].out_count - sent <= 2 * MEMBER_OUT);
	}
	members_check(s.m);
	net_free(s.net);
}

/* One of a few ids, and now and then an unusual one. */
static struct addr any_id(struct rng *rng)
{
	struct addr id = net_addr("10.0.9.0:8471");

	id.ip.b[15] = (uint8_t)rng_below(rng, 6);
	if (rng_below(rng, 8) == 0)
		id = net_addr("10.0.0.1:8471"); /* the server itself */
	if (rng_below(rng, 8) == 0)
		id.ip.b[rng_below(rng, 16)] = (uint8_t)rng_u64(rng);
	if (rng_below(rng, 8) == 0)
		id.port = (uint16_t)rng_u64(rng);
	return id;
}

static uint32_t any_incarnation(struct rng *rng)
{
	return rng_below(rng, 4) ? 1 + rng_below(rng, 5) : (uint32_t)rng_u64(rng);
}

static size_t any_entries(struct rng *rng, uint8_t *bytes, size_t size)
{
	struct writer w = writer_of(bytes, size);

	for (uint32_t n = rng_below(rng, 6); n > 0; n--) {
		struct peer_entry e = {
			.id = any_id(rng),
			.state = (uint8_t)(PEER_ALIVE + rng_below(rng, 5)),
			.incarnation = any_incarnation(rng),
			.start = rng_below(rng, 3),
			.has_profile = rng_below(rng, 2),
		};
		if (e.has_profile) {
			e.profile.weight = (uint8_t)rng_u64(rng);
			e.profile.replicas = (uint8_t)(1 + rng_below(rng, PEER_REPLICAS_MAX));
			e.profile.quorum = (uint8_t)(1 + rng_below(rng, e.profile.replicas));
		}
		peer_write_entry(&w, &e);
	}
	return writer_used(&w);
}

static void any_packet(struct net *net, struct rng *rng)
{
	static const uint8_t types[] = {
		PEER_BEAT, PEER_GOSSIP, PEER_ASK_FOR, PEER_HEARD, PEER_SYNC, PEER_ROSTER};
	uint8_t bytes[1000];
	struct addr from = any_id(rng), id = any_id(rng);
	struct peer_msg msg = {.type = types[rng_below(rng, countof(types))]};
	size_t len = any_entries(rng, bytes, sizeof(bytes));

	if (msg.type == PEER_BEAT)
		msg = beat_msg(any_incarnation(rng), rng_u64(rng) >> rng_below(rng, 64));
	else if (msg.type == PEER_GOSSIP)
		msg.gossip.entries = (struct span){bytes, len};
	else if (msg.type == PEER_ASK_FOR)
		msg.ask_for.id = id;
	else if (msg.type == PEER_HEARD)
		msg.heard = (struct peer_heard){.seq = rng_below(rng, 9), .id = id, .start = 1};
	else if (msg.type == PEER_ROSTER)
		msg.roster = (struct peer_roster){
			.last = rng_below(rng, 9) == 0, .entries = {bytes, len}};
	net_packet(net, 0, &from, rng_below(rng, 3), &msg, 1);
}

static void any_base(struct net *net, struct rng *rng)
{
	static const uint8_t types[] = {MSG_NEW, MSG_DECO, MSG_KEEP_ALIVE, MSG_YES, MSG_NEW_SERV};
	struct addr from = any_id(rng), id = any_id(rng);
	struct msg msg = {.type = types[rng_below(rng, countof(types))]};
	char text[ADDR_TEXT_MAX];

	if (msg.type == MSG_NEW || msg.type == MSG_NEW_SERV)
		msg = new_msg(msg.type, rng_below(rng, 2) ? &id : &from);
	else if (msg.type == MSG_KEEP_ALIVE)
		msg.keep_alive.answer = (uint8_t)rng_below(rng, 2);
	if (rng_below(rng, 2)) {
		net_packet_base(net, 0, &from, rng_below(rng, 3), &msg);
		return;
	}
	uint8_t bytes[64];
	char hex[2 * sizeof(bytes) + 1];
	int len = msg_encode(&msg, bytes, sizeof(bytes));
	for (int i = 0; i < len; i++)
		snprintf(hex + 2 * i, 3, "%02x", bytes[i]);
	from.port = (uint16_t)(from.port + rng_below(rng, 2));
	addr_format(&from, text);
	net_inject(net, text, msg.type == MSG_KEEP_ALIVE ? "10.0.0.1:8472" : "10.0.0.1:8471", hex);
}

/* Whatever others say, the server keeps its invariants, sends little, and does not forget
 * itself. */
static void anything_said(void **)
{
	struct scene s = scene_of(2, seed);
	const uint64_t rounds = (uint64_t)test_size(6000, 30000);
	struct rng rng;

	rng_init(&rng, seed);
	for (uint64_t i = 0; i < rounds; i++) {
		if (rng_below(&rng, 4) == 0)
			any_base(s.net, &rng);
		else
			any_packet(s.net, &rng);
		net_run(s.net, rng_below(&rng, 20) ? 0 : rng_below(&rng, 3000) * 1000);
		net_forget_caught(s.net);
	}
	uint64_t sent = s.net->nodes[0].out_count;
	assert_true(sent < rounds * 12);
	struct view *v = members_view(s.m);
	assert_true(addr_equal(&v->members[v->self].id, &s.id));
	view_free(v);
	net_free(s.net);
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(goodbyes),
		cmocka_unit_test(a_goodbye_for_good),
		cmocka_unit_test(a_seed_that_has_left),
		cmocka_unit_test(only_its_own_new),
		cmocka_unit_test(yes_once),
		cmocka_unit_test(too_late_a_yes),
		cmocka_unit_test(a_seed_that_is_late),
		cmocka_unit_test(new_keys_are_tried_at_once),
		cmocka_unit_test(a_seed_that_never_answers),
		cmocka_unit_test(a_hint_that_is_met),
		cmocka_unit_test(hints_that_are_none),
		cmocka_unit_test(a_storm_of_hints),
		cmocka_unit_test(all_places_taken),
		cmocka_unit_test(anything_said),
	};

	seed = test_seed();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
