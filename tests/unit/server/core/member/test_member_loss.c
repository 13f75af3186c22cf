/* SPDX-License-Identifier: BSD-2-Clause */
/* Networks that lose, cut and repeat, and servers that stand still. */
#include "unit/test_seed.h"
#include "member_rig.h"

static uint64_t seed;

static bool all_agree(struct net *net)
{
	return net_agrees(net);
}

static struct net *started(size_t n, bool keyed)
{
	struct net *net = net_new(n, keyed, seed);

	net_start_all(net);
	net_run(net, 10 * SECOND);
	assert_true(net_agrees(net));
	return net;
}

/* For up to an hour 30 % of all datagrams get lost, and no server is declared dead. */
static void an_hour_of_loss(void **)
{
	for (size_t keyed = 0; keyed < 2; keyed++) {
		struct net *net = started(5, keyed);
		net->loss = 30;
		net_run(net, (uint64_t)test_size(10, 60) * MINUTE);
		assert_int_equal(net_total(net, STATS_DEATHS), 0);
		assert_int_equal(net_total(net, STATS_RETURNS), 0);
		assert_true(net_total(net, STATS_SUSPICIONS) < 20);
		net->loss = 0;
		net_run(net, 5 * SECOND);
		assert_true(net_agrees(net));
		net_free(net);
	}
}

static void joining_through_loss(void **)
{
	for (size_t i = 0; i < 10; i++) {
		struct net *net = net_new(5, i % 2, seed + i);
		net->loss = 30;
		net->doubled = 30;
		net->delay_us = 100000;
		net_start_all(net);
		net_until(net, all_agree, MINUTE);
		net_free(net);
	}
}

static void death_through_loss(void **)
{
	struct net *net = started(8, true);

	net->loss = 30;
	net_kill(net, 7);
	net_run(net, 20 * SECOND);
	for (size_t i = 0; i < 7; i++)
		assert_int_equal(net_state(net, i, 7), PEER_DEAD);
	assert_true(net_agrees(net));
	net_free(net);
}

/* The number of views that all servers together have had. */
static uint64_t epochs(struct net *net)
{
	uint64_t n = 0;

	for (size_t i = 0; i < net->count; i++)
		n += members_epoch(net->nodes[i].m);
	return n;
}

/* Datagrams from server 0 to server 1 are lost, the others arrive. */
static void half_a_link(void **)
{
	struct net *net = started(5, true);
	uint64_t before = epochs(net);

	net->cut[0][1] = true;
	net_run(net, 30 * SECOND);
	assert_int_equal(net_info(net, 0, 1).link, MEMBER_LINK_HALF_IN);
	assert_int_equal(net_info(net, 1, 0).link, MEMBER_LINK_THROUGH);
	assert_int_equal(net_info(net, 0, 2).link, MEMBER_LINK_GOOD);
	net_run(net, 10 * MINUTE);
	assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
	assert_int_equal(epochs(net), before);
	net->cut[0][1] = false;
	net_run(net, 5 * SECOND);
	assert_int_equal(net_info(net, 0, 1).link, MEMBER_LINK_GOOD);
	assert_int_equal(net_info(net, 1, 0).link, MEMBER_LINK_GOOD);
	net_free(net);
}

/* A server that was away for long gets a good link as soon as it is back. The others must not
 * report a firewall. */
static void back_with_a_good_link(void **)
{
	struct net *net = started(3, true);

	for (size_t k = 0; k < 2; k++)
		net->cut[k][2] = net->cut[2][k] = true;
	net_run(net, MINUTE);
	assert_int_equal(net_state(net, 0, 2), PEER_DEAD);
	assert_int_equal(net_drop(net, 0, &net->nodes[2].id), 0);
	net_run(net, MINUTE);
	for (size_t k = 0; k < 2; k++)
		net->cut[k][2] = net->cut[2][k] = false;
	for (size_t i = 0; i < 600; i++) {
		net_run(net, SECOND / 20);
		for (size_t k = 0; k < 2; k++)
			if (net_state(net, k, 2) == PEER_ALIVE)
				assert_int_equal(net_info(net, k, 2).link, MEMBER_LINK_GOOD);
	}
	assert_int_equal(net_state(net, 0, 2), PEER_ALIVE);
	net_free(net);
}

static void assert_closed(struct net *net, enum member_closed at_first, enum member_closed at_last)
{
	size_t last = net->count - 1;
	struct member_info a = net_info(net, 0, last), b = net_info(net, last, 0);

	assert_int_equal(a.closed, at_first);
	assert_int_equal(b.closed, at_last);
	assert_int_equal(a.link, MEMBER_LINK_GOOD);
	assert_int_equal(b.link, MEMBER_LINK_GOOD);
}

/* A firewall at the last server closes one of its own ports, or one of the others', or both. */
static void a_closed_port(void **)
{
	static const struct {
		uint16_t in, out;
		enum member_closed at_first, at_last;
	} cases[] = {
		{8471, 0, MEMBER_CLOSED_PEER, MEMBER_CLOSED_OWN_PEER},
		{0, 8471, MEMBER_CLOSED_OWN_PEER, MEMBER_CLOSED_PEER},
		{8471, 8471, MEMBER_CLOSED_PEER, MEMBER_CLOSED_PEER},
		{8472, 0, MEMBER_CLOSED_KEEP_ALIVE, MEMBER_CLOSED_KEEP_ALIVE},
		{0, 8472, MEMBER_CLOSED_KEEP_ALIVE, MEMBER_CLOSED_KEEP_ALIVE},
		{8472, 8472, MEMBER_CLOSED_KEEP_ALIVE, MEMBER_CLOSED_KEEP_ALIVE},
	};
	static const size_t sizes[] = {2, 5, 9};

	for (size_t i = 0; i < countof(sizes) * countof(cases); i++) {
		struct net *net = started(sizes[i % countof(sizes)], true);
		size_t last = net->count - 1, c = i / countof(sizes);
		uint64_t before = epochs(net);
		net->closed_in[last] = cases[c].in;
		net->closed_out[last] = cases[c].out;
		net_run(net, 10 * SECOND);
		for (int s = 0; s < test_size(20, 300); s++) {
			assert_closed(net, cases[c].at_first, cases[c].at_last);
			net_run(net, SECOND);
		}
		assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
		assert_int_equal(epochs(net), before);
		net->closed_in[last] = net->closed_out[last] = 0;
		net_run(net, 3 * SECOND);
		assert_closed(net, MEMBER_CLOSED_NONE, MEMBER_CLOSED_NONE);
		net_free(net);
	}
}

/* Only its own questions and their answers get through. */
static void both_ports_closed(void **)
{
	static const size_t sizes[] = {2, 5, 9};

	for (size_t i = 0; i < countof(sizes); i++) {
		struct net *net = started(sizes[i], true);
		size_t last = net->count - 1;
		net->closed_in[last] = NET_BOTH;
		net_run(net, 10 * SECOND);
		for (unsigned s = 0; s < 300; s++) {
			assert_int_equal(net_info(net, 0, last).link, MEMBER_LINK_HALF_IN);
			assert_int_equal(net_info(net, last, 0).closed, MEMBER_CLOSED_KEEP_ALIVE);
			net_run(net, SECOND);
		}
		assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
		net->closed_in[last] = 0;
		net_run(net, 3 * SECOND);
		assert_closed(net, MEMBER_CLOSED_NONE, MEMBER_CLOSED_NONE);
		net_free(net);
	}
}

/* Lost datagrams, and servers that come and go, do not look like a closed port. */
static void no_closed_port(void **)
{
	struct net *net = started(5, true);

	for (unsigned s = 0, each = (unsigned)test_size(120, 600); s < 6 * each; s++) {
		net->loss = s / each * 2;
		if (s % 60 == 0)
			net_restart(net, 4);
		else if (s % 60 == 40)
			net_kill(net, 4);
		for (size_t i = 0; i < 4; i++)
			for (size_t k = 0; k < 5; k++)
				assert_int_equal(net_info(net, i, k).closed, MEMBER_CLOSED_NONE);
		net_run(net, SECOND);
	}
	net_free(net);
}

/* This server sends but receives nothing. The others declare it dead as soon as a silent one, and
 * know why. */
static void deaf(void **)
{
	static const size_t sizes[] = {2, 3, 8};

	for (size_t i = 0; i < countof(sizes); i++) {
		struct net *net = started(sizes[i], true);
		size_t last = net->count - 1;
		for (size_t k = 0; k < last; k++)
			net->cut[k][last] = true;
		net_run(net, 15 * SECOND);
		for (unsigned s = 0; s < 300; s++) {
			for (size_t k = 0; k < last; k++) {
				assert_int_equal(net_state(net, k, last), PEER_DEAD);
				assert_int_equal(net_info(net, k, last).link, MEMBER_LINK_HALF_IN);
				assert_int_equal(net_state(net, last, k), PEER_DEAD);
			}
			net_run(net, SECOND);
		}
		for (size_t k = 0; k < last; k++)
			net->cut[k][last] = false;
		net_until(net, all_agree, 30 * SECOND);
		net_free(net);
	}
}

static void a_whole_link(void **)
{
	struct net *net = started(5, true);
	uint64_t before = epochs(net);

	net_cut(net, 0, 1, true);
	net_run(net, 10 * MINUTE);
	assert_int_equal(net_info(net, 0, 1).link, MEMBER_LINK_THROUGH);
	assert_int_equal(net_info(net, 1, 0).link, MEMBER_LINK_THROUGH);
	assert_int_equal(epochs(net), before);
	net_free(net);
}

/* A server misses a question or two, and dies. Nobody blames a firewall. */
static void slow_and_then_dead(void **)
{
	for (uint64_t i = 0; i < 20; i++) {
		struct net *net = started(3, true);
		net->cut[0][2] = true;
		net->cut[2][0] = i % 2;
		net_run(net, SECOND + i * SECOND / 10);
		net_kill(net, 2);
		for (unsigned step = 0; step < 200; step++) {
			net_run(net, SECOND / 10);
			assert_int_not_equal(net_info(net, 0, 2).link, MEMBER_LINK_HALF_IN);
			assert_int_not_equal(net_info(net, 0, 2).link, MEMBER_LINK_THROUGH);
		}
		assert_int_equal(net_state(net, 0, 2), PEER_DEAD);
		net_free(net);
	}
}

/* All other links lose datagrams as well. */
static void half_a_link_and_loss(void **)
{
	struct net *net = started(5, true);

	net->cut[0][1] = true;
	net->loss = 20;
	net_run(net, 10 * MINUTE);
	assert_int_equal(net_total(net, STATS_DEATHS), 0);
	net_free(net);
}

static void a_short_sleep(void **)
{
	struct net *net = started(5, true);

	for (unsigned i = 0; i < 20; i++) {
		net_pause(net, 2);
		net_run(net, 3 * SECOND);
		net_resume(net, 2);
		net_run(net, 7 * SECOND);
	}
	assert_int_equal(net_total(net, STATS_DEATHS), 0);
	assert_int_equal(stats_get(&net->nodes[2].stats, STATS_SUSPICIONS), 0);
	assert_true(stats_get(&net->nodes[2].stats, STATS_LATE_TICKS) >= 19);
	net_free(net);
}

/* The others declare the sleeping server dead. When it wakes it accuses none of them, and is soon
 * back. */
static void a_long_sleep(void **)
{
	static const size_t sizes[] = {2, 5, 20};

	for (size_t i = 0; i < countof(sizes); i++) {
		struct net *net = started(sizes[i], true);
		struct node *node = &net->nodes[1];
		net_pause(net, 1);
		net_run(net, MINUTE);
		assert_int_equal(net_state(net, 0, 1), PEER_DEAD);
		net_resume(net, 1);
		assert_true(net_until(net, all_agree, 5 * SECOND) < 3 * SECOND);
		net_run(net, MINUTE);
		assert_true(net_agrees(net));
		assert_int_equal(stats_get(&node->stats, STATS_SUSPICIONS), 0);
		assert_int_equal(stats_get(&node->stats, STATS_DEATHS), 0);
		net_free(net);
	}
}

/* Server 0 has a question open when server 1 goes. Much later that one is back with a new start.
 * Server 0 ran all the time, and must not think that it stood still. */
static void an_old_question_is_no_sleep(void **)
{
	for (size_t keyed = 0; keyed < 2; keyed++) {
		struct net *net = started(5, keyed);
		for (unsigned i = 0; i < 3; i++) {
			net->cut[0][1] = true;
			net_run(net, 2 * SECOND);
			net_stop(net, 1);
			net->cut[0][1] = false;
			net_run(net, MINUTE);
			net_start(net, 1, 0);
			net_until(net, all_agree, 5 * SECOND);
		}
		assert_int_equal(net_total(net, STATS_LATE_TICKS), 0);
		assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
		assert_int_equal(net_info(net, 2, 0).profile.weight, net->nodes[0].conf.weight);
		net_free(net);
	}
}

/* The administrator's order comes between two ticks, at any distance from the last one. */
static void dropping_a_peer_is_no_sleep(void **)
{
	struct net *net = started(2, true);

	for (unsigned i = 0; i < 50; i++) {
		assert_int_equal(net_drop(net, 0, &net->nodes[1].id), 0);
		net_run(net, 3 * SECOND + SECOND / 10);
		assert_int_equal(net_state(net, 0, 1), PEER_ALIVE);
	}
	assert_int_equal(net_total(net, STATS_LATE_TICKS), 0);
	net_free(net);
}

/* All servers sleep, as when a host stops its virtual machines. None of them accuses another. */
static void all_sleep(void **)
{
	struct net *net = started(5, true);

	for (size_t i = 0; i < 5; i++)
		net_pause(net, i);
	net_run(net, HOUR);
	for (size_t i = 0; i < 5; i++)
		net_resume(net, i);
	net_run(net, 10 * SECOND);
	assert_true(net_agrees(net));
	assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
	net_free(net);
}

static void a_split(void **)
{
	static const size_t sizes[] = {5, 20};

	for (size_t i = 0; i < 2 * countof(sizes); i++) {
		struct net *net = started(sizes[i / 2], i % 2);
		size_t part = net->count / 2;
		net_split(net, part, true);
		net_run(net, (uint64_t)test_size(2, 5) * MINUTE);
		assert_int_equal(net_state(net, 0, net->count - 1), PEER_DEAD);
		assert_int_equal(net_state(net, net->count - 1, 0), PEER_DEAD);
		assert_int_equal(net_state(net, 0, part - 1), part == 1 ? 0 : PEER_ALIVE);
		net_split(net, part, false);
		net_until(net, all_agree, 15 * SECOND);
		net_run(net, MINUTE);
		assert_true(net_agrees(net));
		net_free(net);
	}
}

/* Being cut off once has no consequences. A server that is cut off again and again owns nothing for
 * a while. */
static void flapping(void **)
{
	struct net *net = started(5, true);
	unsigned held = 0;

	for (unsigned flap = 0; flap < 6; flap++) {
		for (size_t i = 0; i < 4; i++)
			net_cut(net, i, 4, true);
		net_run(net, 20 * SECOND);
		for (size_t i = 0; i < 4; i++)
			net_cut(net, i, 4, false);
		net_run(net, 8 * SECOND);
		assert_true(net_agrees(net));
		held += net_info(net, 0, 4).profile.weight == 0;
		assert_true(flap > 0 || held == 0);
		assert_int_equal(net_info(net, 0, 3).profile.weight, 10);
	}
	assert_true(held == 5);
	net_run(net, 3 * MINUTE);
	assert_int_equal(net_info(net, 0, 4).profile.weight, 10);
	net_free(net);
}

/* All servers are cut off from each other again and again. Each time the links are back, enough of
 * them may own partitions. */
static void somebody_owns(void **)
{
	struct net *net = started(5, true);

	for (unsigned flap = 0; flap < 6; flap++) {
		unsigned own = 0;
		for (size_t i = 0; i < 5; i++)
			for (size_t k = 0; k < i; k++)
				net_cut(net, i, k, true);
		net_run(net, 20 * SECOND);
		for (size_t i = 0; i < 5; i++)
			for (size_t k = 0; k < i; k++)
				net_cut(net, i, k, false);
		net_run(net, 8 * SECOND);
		net_until(net, all_agree, 15 * SECOND);
		for (size_t i = 1; i < 5; i++)
			own += net_info(net, 0, i).profile.weight != 0;
		assert_true(own + (net_info(net, 1, 0).profile.weight != 0) >= 3);
	}
	net_free(net);
}

/* Random faults for some minutes, and then a minute without any. */
static void anything(void **)
{
	for (size_t round = 0; round < (size_t)test_size(3, 12); round++) {
		struct net *net = net_new(2 + (size_t)(seed + round) % 9, round % 2, seed + round);
		struct rng rng;
		rng_init(&rng, seed + round);
		net_start_all(net);
		for (unsigned step = 0; step < 100; step++) {
			size_t i = rng_below(&rng, (uint32_t)net->count);
			size_t k = rng_below(&rng, (uint32_t)net->count);
			struct node *node = &net->nodes[i];
			switch (rng_below(&rng, 8)) {
			case 0: net->loss = rng_below(&rng, 40); break;
			case 1: net->cut[i][k] = !net->cut[i][k]; break;
			case 2: net_cut(net, i, k, false); break;
			case 3: node->on ? net_kill(net, i) : net_restart(net, i); break;
			case 4: net_restart(net, i); break;
			case 5: node->on && !node->paused ? net_pause(net, i) : (void)0; break;
			case 6: node->paused ? net_resume(net, i) : (void)0; break;
			default: node->on && !node->paused ? net_stop(net, i) : (void)0; break;
			}
			net_run(net, rng_below(&rng, 10) * SECOND);
		}
		net->loss = 0;
		for (size_t i = 0; i < net->count; i++) {
			for (size_t k = 0; k < net->count; k++)
				net->cut[i][k] = false;
			if (net->nodes[i].paused)
				net_resume(net, i);
			else if (!net->nodes[i].on)
				net_restart(net, i);
		}
		net_until(net, all_agree, 40 * SECOND);
		net_run(net, 10 * MINUTE);
		assert_true(net_agrees(net));
		net_free(net);
	}
}

/* What a server sends by itself is bounded, however large the cluster is. */
static void quiet_when_all_is_well(void **)
{
	static const size_t sizes[] = {5, 20};

	for (size_t i = 0; i < countof(sizes); i++) {
		struct net *net = started(sizes[i], true);
		size_t asked = net->count <= 9 ? net->count - 1 : 4;
		net_run(net, MINUTE);
		for (size_t k = 0; k < net->count; k++)
			net->nodes[k].out_count = net->nodes[k].out_bytes = 0;
		uint64_t seconds = (uint64_t)test_size(120, 600);
		net_run(net, seconds * SECOND);
		for (size_t k = 0; k < net->count; k++) {
			/* The server's questions, and its answers to as many. */
			assert_true(net->nodes[k].out_count <= seconds * (2 * asked + 3));
			assert_true(
				net->nodes[k].out_bytes <= net->nodes[k].out_count * UINT64_C(130));
		}
		assert_int_equal(net_total(net, STATS_CLUSTER_MAIL_DROPPED), 0);
		net_free(net);
	}
}

UNIT_MAIN()
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_hour_of_loss),
		cmocka_unit_test(joining_through_loss),
		cmocka_unit_test(death_through_loss),
		cmocka_unit_test(half_a_link),
		cmocka_unit_test(back_with_a_good_link),
		cmocka_unit_test(a_closed_port),
		cmocka_unit_test(both_ports_closed),
		cmocka_unit_test(no_closed_port),
		cmocka_unit_test(deaf),
		cmocka_unit_test(a_whole_link),
		cmocka_unit_test(slow_and_then_dead),
		cmocka_unit_test(half_a_link_and_loss),
		cmocka_unit_test(a_short_sleep),
		cmocka_unit_test(a_long_sleep),
		cmocka_unit_test(an_old_question_is_no_sleep),
		cmocka_unit_test(dropping_a_peer_is_no_sleep),
		cmocka_unit_test(all_sleep),
		cmocka_unit_test(a_split),
		cmocka_unit_test(flapping),
		cmocka_unit_test(somebody_owns),
		cmocka_unit_test(anything),
		cmocka_unit_test(quiet_when_all_is_well),
	};

	seed = test_seed();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
