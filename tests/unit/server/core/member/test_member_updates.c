/* SPDX-License-Identifier: BSD-2-Clause */
/* What members say about themselves and about others, and how much of it a server believes. */
#include <string.h>

#include "unit/test_seed.h"
#include "member_scene.h"
#include "members_check.h"

static uint64_t seed;

static void an_update_makes_a_member(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471"), old = net_addr("10.0.9.4:8471");

	tell(s.net, update(&z, PEER_ALIVE, 5, 6));
	struct member_info info = net_info_of(s.net, 0, &z);
	assert_int_equal(info.state, PEER_ALIVE);
	assert_int_equal(info.start, 6);
	assert_int_equal(info.incarnation, 5);
	/* An entry without a start is only a hint: the server sends it a NEW. */
	tell(s.net, update(&old, PEER_ALIVE, 0, 0));
	assert_int_equal(state_of(s.net, &old), 0);
	net_run(s.net, SECOND / 10);
	assert_non_null(net_caught(s.net, "10.0.9.4:8471"));
	assert_int_equal(state_of(s.net, &old), 0);
	net_free(s.net);
}

static void who_left_is_not_met(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471");

	tell(s.net, update(&z, PEER_LEFT, 5, 6));
	assert_int_equal(net_known(s.net, 0), 1);
	tell(s.net, update(&z, PEER_DEAD, 5, 6));
	assert_int_equal(state_of(s.net, &z), PEER_DEAD);
	net_free(s.net);
}

static void incarnations(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471");

	tell(s.net, update(&z, PEER_ALIVE, 10, 6));
	tell(s.net, update(&z, PEER_SUSPECT, 9, 6)); /* stale */
	assert_int_equal(state_of(s.net, &z), PEER_ALIVE);
	assert_int_equal(net_total(s.net, STATS_STALE_GOSSIP), 1);
	tell(s.net, update(&z, PEER_SUSPECT, 10, 6));
	assert_int_equal(state_of(s.net, &z), PEER_SUSPECT);
	tell(s.net, update(&z, PEER_ALIVE, 10, 6)); /* only a higher incarnation helps */
	assert_int_equal(state_of(s.net, &z), PEER_SUSPECT);
	tell(s.net, update(&z, PEER_ALIVE, 11, 6));
	assert_int_equal(state_of(s.net, &z), PEER_ALIVE);
	tell(s.net, update(&z, PEER_DEAD, 11, 6));
	assert_int_equal(state_of(s.net, &z), PEER_DEAD);
	tell(s.net, update(&z, PEER_SUSPECT, 11, 6));
	assert_int_equal(state_of(s.net, &z), PEER_DEAD);
	tell(s.net, update(&z, PEER_LEFT, 11, 6));
	assert_int_equal(state_of(s.net, &z), 0);
	tell(s.net, update(&z, PEER_ALIVE, 11, 6));
	assert_int_equal(state_of(s.net, &z), 0);
	tell(s.net, update(&z, PEER_ALIVE, 12, 7));
	assert_int_equal(state_of(s.net, &z), PEER_ALIVE);
	assert_int_equal(net_info_of(s.net, 0, &z).start, 7);
	net_free(s.net);
}

static void leaps(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471");

	tell(s.net, update(&z, PEER_ALIVE, 10, 6));
	tell(s.net, update(&z, PEER_SUSPECT, 10 + MEMBER_LEAP + 1, 6));
	tell(s.net, update(&z, PEER_ALIVE, UINT32_MAX, 7));
	tell(s.net, update(&z, PEER_ALIVE, 0x80000100, 7));
	assert_int_equal(net_info_of(s.net, 0, &z).incarnation, 10);
	assert_int_equal(net_total(s.net, STATS_IMPLAUSIBLE_GOSSIP), 3);
	tell(s.net, update(&z, PEER_ALIVE, 10 + MEMBER_LEAP, 6));
	assert_int_equal(net_info_of(s.net, 0, &z).incarnation, 10 + MEMBER_LEAP);
	/* After a new start the incarnation may be far ahead. The member itself may also tell
	 * any. */
	tell(s.net, update(&z, PEER_ALIVE, 5000, 8));
	assert_int_equal(net_info_of(s.net, 0, &z).incarnation, 5000);
	beat(s.net, &z, 8, 90000);
	assert_int_equal(net_info_of(s.net, 0, &z).incarnation, 90000);
	net_free(s.net);
}

/* The result does not depend on the order in which entries arrive. */
static void any_order(void **)
{
	static const enum peer_state states[] = {PEER_ALIVE, PEER_SUSPECT, PEER_DEAD, PEER_LEFT};
	struct rng rng;

	rng_init(&rng, seed);
	for (unsigned round = 0; round < 50; round++) {
		struct peer_entry updates[60];
		struct scene a = scene_of(1, seed), b = scene_of(1, seed);
		for (size_t i = 0; i < countof(updates); i++) {
			struct addr id = net_addr("10.0.8.0:8471");
			id.ip.b[15] = (uint8_t)(i < 5 ? i : rng_below(&rng, 5));
			updates[i] = update(&id, i < 5 ? PEER_ALIVE : states[rng_below(&rng, 4)],
				i < 5 ? 1 : 1 + rng_below(&rng, 4),
				i < 5 ? 1 : 1 + rng_below(&rng, 3));
		}
		for (size_t i = 0; i < countof(updates); i++)
			tell(a.net, updates[i]);
		for (size_t i = 0; i < 5; i++)
			tell(b.net, updates[i]);
		for (size_t i = 5; i < countof(updates); i++) {
			size_t k = i + rng_below(&rng, (uint32_t)(countof(updates) - i));
			struct peer_entry e = updates[k];
			updates[k] = updates[i];
			tell(b.net, e);
			tell(b.net, e);
		}
		/* Compare everything except what the two servers say of themselves. */
		for (size_t i = 0; i < 5; i++) {
			struct member_info x = net_info_of(a.net, 0, &updates[i].id);
			struct member_info y = net_info_of(b.net, 0, &updates[i].id);
			assert_int_equal(x.state, y.state);
			assert_int_equal(x.incarnation, y.incarnation);
			assert_int_equal(x.start, y.start);
		}
		net_free(a.net);
		net_free(b.net);
	}
}

static void a_wrong_update_about_us(void **)
{
	static const enum peer_state states[] = {PEER_SUSPECT, PEER_DEAD, PEER_LEFT};
	struct scene s = scene_of(1, seed);

	for (size_t i = 0; i < countof(states); i++) {
		struct peer_entry e;
		net_forget_caught(s.net);
		tell(s.net, update(&s.id, states[i], s.incarnation, s.start));
		net_run(s.net, SECOND / 100);
		/* The server corrects the teller at once. */
		assert_true(net_told(s.net, X_ALIVE, &s.id, &e));
		assert_int_equal(e.state, PEER_ALIVE);
		assert_int_equal(e.incarnation, ++s.incarnation);
		assert_int_equal(e.start, s.start);
		assert_true(e.has_profile);
	}
	assert_int_equal(net_total(s.net, STATS_REFUTATIONS), 3);
	/* An entry of an older incarnation needs no correction. */
	tell(s.net, update(&s.id, PEER_DEAD, s.incarnation - 1, s.start));
	assert_int_equal(own_incarnation(s.net), s.incarnation);
	/* An entry of an earlier start of this server, with the same incarnation and with a higher
	 * one. */
	tell(s.net, update(&s.id, PEER_ALIVE, s.incarnation, s.start + 1));
	assert_int_equal(own_incarnation(s.net), ++s.incarnation);
	tell(s.net, update(&s.id, PEER_ALIVE, s.incarnation + 7, s.start + 1));
	s.incarnation += 8;
	assert_int_equal(own_incarnation(s.net), s.incarnation);
	/* The server can never have reached these incarnations. */
	tell(s.net, update(&s.id, PEER_DEAD, s.incarnation + 0x80000001, s.start));
	tell(s.net, update(&s.id, PEER_DEAD, UINT32_MAX, s.start));
	assert_int_equal(own_incarnation(s.net), s.incarnation);
	assert_int_equal(net_known(s.net, 0), 1);
	net_free(s.net);
}

/* Made-up updates can raise the incarnation to the highest one that others believe. There it stays,
 * also when the server has something new to say. */
static void the_highest_incarnation(void **)
{
	const uint32_t highest = UINT32_MAX - 1;
	struct scene s = scene_of(1, seed);

	for (uint32_t inc = s.incarnation; inc < highest;) {
		inc = highest - inc > INT32_MAX ? inc + INT32_MAX : highest;
		tell(s.net, update(&s.id, PEER_ALIVE, inc, s.start + 1));
		inc = own_incarnation(s.net);
	}
	assert_int_equal(own_incarnation(s.net), highest);
	members_set_leaving(s.m, true, false);
	assert_int_equal(own_incarnation(s.net), highest);
	tell(s.net, update(&s.id, PEER_DEAD, highest, s.start));
	assert_int_equal(own_incarnation(s.net), highest);
	members_check(s.m);
	net_free(s.net);
}

/* The server has just heard Y, so it does not believe that Y is dead, and tells Y about the
 * error. */
static void dead_and_heard(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_entry e;
	struct peer_msg msg;

	tell(s.net, update(&y_id, PEER_DEAD, INC, Y_START));
	assert_int_equal(state_of(s.net, &y_id), PEER_SUSPECT);
	net_run(s.net, SECOND / 10);
	assert_true(net_told(s.net, Y_ALIVE, &y_id, &e));
	assert_int_equal(e.state, PEER_SUSPECT);
	assert_int_equal(e.incarnation, INC);
	assert_true(net_said(s.net, Y_ALIVE, PEER_BEAT, &msg)); /* it also asks Y */
	beat(s.net, &y_id, Y_START, INC + 1);
	assert_int_equal(state_of(s.net, &y_id), PEER_ALIVE);
	/* When it has not heard Y for long, it believes the same entry. */
	net_run(s.net, 6 * SECOND);
	tell(s.net, update(&y_id, PEER_DEAD, INC + 1, Y_START));
	assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
	net_free(s.net);
}

/* What others say is not enough to declare a server dead. It must also leave this server's own
 * questions unanswered. */
static void hearsay(void **)
{
	struct scene s = scene_of(1, seed);
	struct addr z = net_addr("10.0.9.3:8471");

	net_run(s.net, SECOND / 2);
	tell(s.net, update(&z, PEER_ALIVE, 3, 4));
	tell(s.net, update(&z, PEER_SUSPECT, 3, 4));
	net_run(s.net, 4 * SECOND + SECOND / 2);
	assert_int_equal(state_of(s.net, &z), PEER_SUSPECT);
	net_run(s.net, 2 * SECOND);
	assert_int_equal(state_of(s.net, &z), PEER_DEAD);
	net_free(s.net);
}

/* X does not know what is said of it, so the answer to its question tells it. */
static void behind(void **)
{
	struct scene s = scene_of(1, seed);
	struct peer_entry e;

	tell(s.net, update(&x_id, PEER_ALIVE, INC + 5, X_START));
	net_forget_caught(s.net);
	own_incarnation(s.net); /* X asks with its old incarnation, INC */
	assert_true(net_told(s.net, X_ALIVE, &x_id, &e));
	assert_int_equal(e.incarnation, INC + 5);
	net_free(s.net);
}

static void a_profile(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_entry e = update(&y_id, PEER_ALIVE, INC, Y_START);

	assert_int_equal(net_info_of(s.net, 0, &y_id).profile.client_port, 0);
	uint64_t digest = members_digest(s.m), epoch = members_epoch(s.m);
	e.has_profile = true;
	e.profile = (struct peer_profile){
		.weight = 10, .replicas = 3, .quorum = 2, .client_port = 1, .keepalive_port = 2};
	e.profile.flags = PEER_MEMBER_SETTLED;
	tell(s.net, e);
	assert_int_equal(net_info_of(s.net, 0, &y_id).profile.client_port, 1);
	assert_true(members_digest(s.m) != digest);
	assert_true(members_epoch(s.m) > epoch);
	/* With the profile Y is a candidate of the ring; with weight 0 it is none. */
	struct view *v = members_view(s.m);
	assert_int_equal(view_owner_count(v, 0), 2);
	view_free(v);
	e.incarnation++;
	e.profile.weight = 0;
	epoch = members_epoch(s.m);
	tell(s.net, e);
	assert_true(members_epoch(s.m) > epoch);
	v = members_view(s.m);
	assert_int_equal(view_owner_count(v, 0), 1);
	assert_int_equal(v->alive, 3);
	view_free(v);
	/* The server ignores a profile of an earlier incarnation. */
	e.incarnation--;
	e.profile.weight = 10;
	tell(s.net, e);
	assert_int_equal(net_info_of(s.net, 0, &y_id).profile.weight, 0);
	net_free(s.net);
}

/* The other server's digest never becomes the same. The server goes on asking for pages, but not
 * often. */
static void a_digest_that_never_fits(void **)
{
	struct scene s = scene_of(1, seed);
	unsigned syncs = 0;

	net_run(s.net, 5 * SECOND);
	for (unsigned i = 0; i < 600; i++) {
		struct peer_msg msg = {.type = PEER_ROSTER, .roster = {.last = 1}};
		beat(s.net, &x_id, X_START, INC);
		net_packet(s.net, 0, &x_id, X_START, &msg, 1);
		net_run(s.net, SECOND / 10);
		struct peer_msg asked;
		syncs += net_said(s.net, X_TEXT, PEER_SYNC, &asked);
		net_forget_caught(s.net);
	}
	assert_in_range(syncs, 20, 31);
	net_free(s.net);
}

/* The server soon asks a member whose digest differs from all others. */
static void one_that_differs(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_msg msg, page = {.type = PEER_ROSTER, .roster = {.last = 1}};

	for (unsigned i = 0; i < 100; i++) {
		msg = beat_msg(INC, 1);
		msg.beat.view = members_digest(s.m);
		net_packet(s.net, 0, &y_id, Y_START, &msg, 1);
		if (i < 60)
			net_packet(s.net, 0, &x_id, X_START, &msg, 1);
		else
			beat(s.net, &x_id, X_START, INC);
		net_packet(s.net, 0, &x_id, X_START, &page, 1);
		if (i < 80)
			net_forget_caught(s.net);
		net_run(s.net, SECOND / 10);
	}
	assert_true(net_said(s.net, X_TEXT, PEER_SYNC, &msg));
	assert_false(net_said(s.net, Y_TEXT, PEER_SYNC, &msg));
	net_free(s.net);
}

static void a_roster(void **)
{
	struct scene s = scene_of(2, seed);
	uint8_t bytes[256];
	struct writer w = writer_of(bytes, sizeof(bytes));
	struct addr z = net_addr("10.0.9.3:8471");
	struct peer_entry e = update(&z, PEER_ALIVE, 8, 9),
			  dead = update(&y_id, PEER_DEAD, INC, Y_START);
	struct peer_msg page = {.type = PEER_ROSTER}, msg;

	peer_write_entry(&w, &dead);
	peer_write_entry(&w, &e);
	page.roster.entries = (struct span){bytes, writer_used(&w)};
	for (unsigned i = 0; i < 10; i++) {
		net_run(s.net, SECOND);
		msg = beat_msg(INC, 1);
		msg.beat.view = members_digest(s.m); /* Y is alive, and has the same digest */
		net_packet(s.net, 0, &y_id, Y_START, &msg, 1);
	}
	beat(s.net, &x_id, X_START, INC);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, X_TEXT, PEER_SYNC, &msg));
	net_packet(s.net, 0, &y_id, Y_START + 1, &page, 1); /* a page that Y was not asked for */
	assert_int_equal(state_of(s.net, &z), 0);
	net_run(s.net, 7 * SECOND);
	net_forget_caught(s.net);
	/* The server may have just given up its last question, or may be asking Y. */
	for (unsigned i = 0; i < 30 && !net_said(s.net, X_TEXT, PEER_SYNC, &msg); i++) {
		beat(s.net, &x_id, X_START, INC);
		net_run(s.net, SECOND / 10);
	}
	assert_int_equal(state_of(s.net, &y_id), PEER_SUSPECT);
	net_forget_caught(s.net);
	net_packet(s.net, 0, &x_id, X_START, &page, 1);
	assert_int_equal(state_of(s.net, &z), PEER_ALIVE);
	/* A page that calls Y dead makes it only suspect. The next page begins after this one. */
	assert_int_equal(state_of(s.net, &y_id), PEER_SUSPECT);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, X_TEXT, PEER_SYNC, &msg));
	assert_true(addr_equal(&msg.sync.after, &z));
	page.roster.entries.len = 0;
	page.roster.last = 1;
	net_forget_caught(s.net);
	net_packet(s.net, 0, &x_id, X_START, &page, 1);
	net_run(s.net, SECOND / 100);
	assert_false(net_said(s.net, X_TEXT, PEER_SYNC, &msg));
	net_free(s.net);
}

static void pages_are_limited(void **)
{
	struct scene s = scene_of(1, seed);
	struct peer_msg msg = {.type = PEER_SYNC}, page;

	for (unsigned i = 0; i < 3 * MEMBER_PAGES_S; i++)
		net_packet(s.net, 0, &x_id, X_START, &msg, 1);
	assert_int_equal(net_total(s.net, STATS_SYNCS_REFUSED), 2 * MEMBER_PAGES_S);
	net_run(s.net, SECOND);
	net_forget_caught(s.net);
	net_packet(s.net, 0, &x_id, X_START, &msg, 1);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, X_ALIVE, PEER_ROSTER, &page));
	net_free(s.net);
}

/* The pages have all members, in the order of their ids. */
static void pages(void **)
{
	struct scene s = scene_of(1, seed);
	struct peer_msg msg = {.type = PEER_SYNC}, page;
	unsigned n = 0, asked = 0;

	for (unsigned i = 0; i < 200; i++) {
		struct addr id = net_addr("10.0.200.0:8471");
		id.ip.b[15] = (uint8_t)i;
		tell(s.net, update(&id, i % 4 ? PEER_ALIVE : PEER_DEAD, 1 + i, 1));
	}
	for (bool last = false; !last; asked++) {
		net_forget_caught(s.net);
		net_packet(s.net, 0, &x_id, X_START, &msg, 1);
		net_run(s.net, SECOND / 100);
		assert_true(net_said(s.net, X_ALIVE, PEER_ROSTER, &page));
		last = page.roster.last;
		struct span rest = page.roster.entries;
		struct peer_entry e;
		while (peer_entry_next(&rest, &e)) {
			assert_true(memcmp(&msg.sync.after.ip, &e.id.ip, 16) < 0);
			msg.sync.after = e.id;
			n++;
		}
	}
	assert_int_equal(n, 202); /* with the server itself, and X */
	assert_in_range(asked, 5, 8);
	net_free(s.net);
}

static void asking_for_others(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_msg ask = {.type = PEER_ASK_FOR, .ask_for = {.seq = 42, .id = y_id}}, msg;
	struct addr z = net_addr("10.0.9.3:8471");

	net_packet(s.net, 0, &x_id, X_START, &ask, 1);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, Y_ALIVE, PEER_BEAT, &msg));
	assert_int_equal(msg.beat.echo_us, 0);
	assert_false(net_said(s.net, X_ALIVE, PEER_HEARD, &msg));
	/* A late answer to an earlier question does not count. */
	msg = beat_msg(INC, s.net->now_us + s.net->nodes[0].mono_us - 11 * SECOND);
	net_packet(s.net, 0, &y_id, Y_START, &msg, 1);
	net_run(s.net, SECOND / 100);
	assert_false(net_said(s.net, X_ALIVE, PEER_HEARD, &msg));
	msg = beat_msg(INC, s.net->now_us + s.net->nodes[0].mono_us);
	net_packet(s.net, 0, &y_id, Y_START, &msg, 1);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, X_ALIVE, PEER_HEARD, &msg));
	assert_int_equal(msg.heard.seq, 42);
	assert_int_equal(msg.heard.start, Y_START);
	assert_int_equal(msg.heard.incarnation, INC);
	assert_true(addr_equal(&msg.heard.id, &y_id));
	/* The server asks on behalf of others, but not about the asker itself, about this server,
	 * or about a server that is not a member. */
	net_forget_caught(s.net);
	ask.ask_for.id = x_id;
	net_packet(s.net, 0, &x_id, X_START, &ask, 1);
	ask.ask_for.id = s.id;
	net_packet(s.net, 0, &x_id, X_START, &ask, 1);
	ask.ask_for.id = z;
	net_packet(s.net, 0, &x_id, X_START, &ask, 1);
	net_run(s.net, SECOND / 100);
	assert_int_equal(s.net->caught_count, 0);
	net_free(s.net);
}

/* The server asks at most once an interval. */
static void asking_for_one_again_and_again(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_msg ask[20];
	uint64_t before = net_total(s.net, STATS_KEEP_ALIVES_SENT);

	for (unsigned i = 0; i < 20; i++)
		ask[i] = (struct peer_msg){.type = PEER_ASK_FOR, .ask_for = {.seq = i, .id = y_id}};
	for (unsigned i = 0; i < 10; i++) {
		net_packet(s.net, 0, &x_id, X_START, ask, 20);
		net_run(s.net, SECOND / 100);
	}
	assert_true(net_total(s.net, STATS_KEEP_ALIVES_SENT) - before <= 3);
	net_run(s.net, SECOND);
	net_forget_caught(s.net);
	net_packet(s.net, 0, &x_id, X_START, ask, 1);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, Y_ALIVE, PEER_BEAT, &ask[1]));
	net_free(s.net);
}

static void too_many_to_ask_for(void **)
{
	struct scene s = scene_of(1, seed);

	for (unsigned i = 0; i < 100; i++) {
		struct addr id = net_addr("10.0.200.0:8471");
		struct peer_msg ask = {.type = PEER_ASK_FOR, .ask_for = {.seq = 42}};
		id.ip.b[15] = (uint8_t)i;
		tell(s.net, update(&id, PEER_ALIVE, 1, 1));
		ask.ask_for.id = id;
		net_packet(s.net, 0, &x_id, X_START, &ask, 1);
	}
	assert_int_equal(net_total(s.net, STATS_HELPS_REFUSED), 100 - 64);
	net_free(s.net);
}

/* Packets that were sent long ago do not show that their sender is alive. */
static void old_packets(void **)
{
	struct scene s = scene_of(2, seed);

	s.net->packet_age_us = 20 * SECOND;
	for (unsigned i = 0; i < 13; i++) {
		gossip(s.net, &y_id, Y_START, NULL, 0);
		net_run(s.net, SECOND);
	}
	assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
	net_free(s.net);
}

static void an_old_packet_of_a_stranger(void **)
{
	struct scene s = scene_of(1, seed);

	s.net->packet_age_us = 20 * SECOND;
	beat(s.net, &y_id, Y_START, INC);
	assert_int_equal(state_of(s.net, &y_id), PEER_ALIVE);
	assert_true(net_info_of(s.net, 0, &y_id).heard_ms == UINT64_MAX);
	s.net->packet_age_us = 0;
	beat(s.net, &y_id, Y_START, INC);
	assert_int_equal(net_info_of(s.net, 0, &y_id).heard_ms, 0);
	net_free(s.net);
}

/* A server that wakes up says that it is alive before others tell it that it is dead. */
static void waking(void **)
{
	struct scene s = scene_of(1, seed);
	struct peer_entry e;
	struct peer_msg msg;

	net_pause(s.net, 0);
	net_run(s.net, 8 * SECOND);
	net_forget_caught(s.net);
	net_resume(s.net, 0);
	net_run(s.net, SECOND / 100);
	assert_true(net_said(s.net, X_ALIVE, PEER_BEAT, &msg));
	assert_int_equal(msg.beat.incarnation, s.incarnation + 1);
	assert_true(net_told(s.net, X_ALIVE, &s.id, &e));
	assert_int_equal(net_total(s.net, STATS_LATE_TICKS), 1);
	assert_int_equal(state_of(s.net, &x_id), PEER_ALIVE);
	/* After a shorter sleep it only gives the others more time. */
	net_pause(s.net, 0);
	net_run(s.net, 3 * SECOND);
	net_resume(s.net, 0);
	net_run(s.net, SECOND / 100);
	assert_int_equal(net_total(s.net, STATS_LATE_TICKS), 2);
	assert_int_equal(own_incarnation(s.net), s.incarnation + 1);
	net_free(s.net);
}

/* A HEARD does not count if the server did not ask for it, or asked long ago. */
static void heard_unasked(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_msg heard = {
		.type = PEER_HEARD, .heard = {.id = y_id, .start = Y_START, .incarnation = INC}};

	for (unsigned i = 0; i < 130; i++) {
		beat(s.net, &x_id, X_START, INC);
		heard.heard.seq = 0x1000;
		net_packet(s.net, 0, &x_id, X_START, &heard, 1);
		net_run(s.net, SECOND / 10);
	}
	assert_int_equal(state_of(s.net, &y_id), PEER_DEAD);
	net_free(s.net);
}

/* Helpers answer that they hear Y. So Y is not suspected, although it never answers this server. */
static void heard_through_others(void **)
{
	struct scene s = scene_of(2, seed);
	struct peer_msg heard = {
		.type = PEER_HEARD, .heard = {.id = y_id, .start = Y_START, .incarnation = INC}};
	struct peer_msg msg;

	for (unsigned i = 0; i < 300; i++) {
		beat(s.net, &x_id, X_START, INC);
		if (net_said(s.net, X_ALIVE, PEER_ASK_FOR, &msg)) {
			assert_true(addr_equal(&msg.ask_for.id, &y_id));
			heard.heard.seq = msg.ask_for.seq;
			net_packet(s.net, 0, &x_id, X_START, &heard, 1);
		}
		net_forget_caught(s.net);
		net_run(s.net, SECOND / 10);
	}
	assert_int_equal(state_of(s.net, &y_id), PEER_ALIVE);
	assert_int_equal(net_info_of(s.net, 0, &y_id).link, MEMBER_LINK_THROUGH);
	assert_int_equal(net_total(s.net, STATS_SUSPICIONS), 0);
	net_free(s.net);
}

/* Messages that cannot be decoded, and messages that other code handles. */
static void what_is_taken(void **)
{
	static const uint8_t bad[][8] = {{PEER_BEAT, 0, 1, 0}, {PEER_GOSSIP, 0, 1, 0},
		{PEER_ROSTER, 0, 1, 2}, {MSG_NEW, 0, 1, 0}};
	struct scene s = scene_of(1, seed);
	struct packet packet = {.known = true, .id = x_id, .start = X_START};
	struct flow flow = {.remote = x_id, .socket = FLOW_PEER};
	struct now now = {.mono_us = s.net->now_us + s.net->nodes[0].mono_us};
	struct mail mail = {.now = &now};

	for (size_t i = 0; i < countof(bad); i++)
		assert_true(members_take(s.m, &mail, &flow, &packet, (struct span){bad[i], 4}));
	assert_int_equal(net_total(s.net, STATS_PEER_MALFORMED), countof(bad));
	for (unsigned type = 0; type < 256; type++) {
		uint8_t bytes[] = {(uint8_t)type, 0, 0};
		bool ours = (type >= MSG_NEW && type <= MSG_NEW_SERV) ||
		            (type >= PEER_BEAT && type <= PEER_ROSTER);
		if (!ours)
			assert_false(
				members_take(s.m, &mail, &flow, &packet, (struct span){bytes, 3}));
	}
	net_free(s.net);
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_update_makes_a_member),
		cmocka_unit_test(who_left_is_not_met),
		cmocka_unit_test(incarnations),
		cmocka_unit_test(leaps),
		cmocka_unit_test(any_order),
		cmocka_unit_test(a_wrong_update_about_us),
		cmocka_unit_test(the_highest_incarnation),
		cmocka_unit_test(dead_and_heard),
		cmocka_unit_test(hearsay),
		cmocka_unit_test(behind),
		cmocka_unit_test(a_profile),
		cmocka_unit_test(a_digest_that_never_fits),
		cmocka_unit_test(one_that_differs),
		cmocka_unit_test(a_roster),
		cmocka_unit_test(pages),
		cmocka_unit_test(pages_are_limited),
		cmocka_unit_test(asking_for_others),
		cmocka_unit_test(asking_for_one_again_and_again),
		cmocka_unit_test(too_many_to_ask_for),
		cmocka_unit_test(old_packets),
		cmocka_unit_test(an_old_packet_of_a_stranger),
		cmocka_unit_test(waking),
		cmocka_unit_test(heard_unasked),
		cmocka_unit_test(heard_through_others),
		cmocka_unit_test(what_is_taken),
	};

	seed = test_seed();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
