/* SPDX-License-Identifier: BSD-2-Clause */
/* Dead members are forgotten after two minutes, and found again. */
#include "member_scene.h"

#include "unit/test_seed.h"

#define FORGET (2 * MINUTE)

/* Starts n servers. They then lose their seeds, so that only their lists connect them. */
static struct net *started(size_t n, bool keyed)
{
	struct net *net = net_new(n, keyed, test_seed());

	for (size_t i = 0; i < n; i++)
		net->nodes[i].conf.forget_after_us = FORGET;
	net_start_all(net);
	net_until(net, net_agrees, MINUTE);
	for (size_t i = 0; i < n; i++) {
		members_set_seeds(net->nodes[i].m, NULL, 0);
		net->nodes[i].seed_count = 0;
	}
	return net;
}

static void the_dead_and_the_stopped_are_forgotten(void **)
{
	struct net *net = started(8, true);

	net_stop(net, 3);
	for (size_t i = 4; i < 8; i++)
		net_kill(net, i);
	net_run(net, FORGET - 2 * SECOND);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(net_known(net, i), 7);
	net_run(net, 20 * SECOND);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(net_known(net, i), 2);
	assert_true(net_agrees(net));
	net_free(net);
}

static void too_few_forget_nobody(void **)
{
	struct net *net = started(5, true);

	net_remember(net, 2);
	for (size_t i = 2; i < 5; i++)
		net_kill(net, i);
	net_run(net, 3 * FORGET);
	assert_int_equal(net_known(net, 0), 4);
	net_restart(net, 2);
	net_run(net, 10 * SECOND);
	assert_int_equal(net_known(net, 0), 4); /* the other two may be starting as well */
	net_run(net, 20 * SECOND);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(net_known(net, i), 2);
	net_free(net);
}

static void a_server_that_owns_nothing_does_not_count(void **)
{
	struct net *net = started(4, true);

	members_set_leaving(net->nodes[2].m, true, true);
	net_kill(net, 3);
	net_run(net, 2 * FORGET);
	assert_int_equal(net_state(net, 0, 3), PEER_DEAD);
	net_free(net);
}

static void a_forgotten_server_returns(void **)
{
	for (size_t keyed = 0; keyed < 2; keyed++) {
		struct net *net = started(4, keyed);
		net_remember(net, 3);
		net_kill(net, 3);
		net_run(net, 2 * FORGET);
		assert_int_equal(net_state(net, 0, 3), 0);
		net_restart(net, 3);
		net_until(net, net_agrees, 5 * SECOND);
		net_free(net);
	}
}

/* The halves forget each other. In every other case all servers then restart. Nobody is declared
 * dead or forgotten when the halves meet, whatever their lists say. */
static void a_long_split(void **)
{
	static const size_t sizes[] = {6, 20};

	for (size_t k = 0; k < 8; k++) {
		struct net *net = started(sizes[k / 4], k % 2);
		size_t half = net->count / 2;
		net_split(net, half, true);
		net_run(net, FORGET + MINUTE);
		for (size_t i = 0; i < net->count && k & 2; i++) {
			net_remember(net, i);
			net_kill(net, i);
			net_restart(net, i);
			net_run(net, 3 * SECOND);
		}
		for (size_t i = 0; i < net->count; i++)
			assert_int_equal(net_known(net, i), half - 1);
		net_split(net, half, false);
		for (unsigned step = 0; step < 250; step++) {
			net_run(net, SECOND / 10);
			for (size_t i = 1; i < half; i++)
				assert_true(peer_state_is_up(net_state(net, 0, i)));
		}
		assert_true(net_agrees(net));
		net_free(net);
	}
}

/* It has the key, but an empty disk and no seeds. */
static void a_new_server_at_a_forgotten_address_is_left_alone(void **)
{
	struct net *net = started(4, true);

	net_kill(net, 3);
	net_run(net, 2 * FORGET);
	net_start(net, 3, 3);
	net_run(net, 2 * MINUTE);
	assert_int_equal(net_known(net, 3), 0);
	assert_int_equal(net_known(net, 0), 2);
	net_free(net);
}

static void a_new_server_does_not_wait_for_a_forgotten_seed(void **)
{
	struct net *net = started(5, true);
	struct addr unmet[MEMBER_HINTS];

	net_kill(net, 3);
	net_kill(net, 4);
	net_run(net, 2 * FORGET);
	net_start(net, 4, 0);
	members_set_seeds(net->nodes[4].m, (struct addr[]){net->nodes[0].id, net->nodes[3].id}, 2);
	net_run(net, 10 * SECOND);
	assert_int_equal(members_list_unmet(net->nodes[4].m, unmet), 0);
	assert_int_equal(net_known(net, 4), 3);
	net_free(net);
}

static void only_the_last_that_left_are_kept(void **)
{
	struct scene s = scene_of(1, test_seed());
	static uint8_t memory[MEMBER_MEMORY];

	for (unsigned i = 1; i <= MEMBER_LEFT_MAX + 10; i++) {
		struct addr id = net_addr("10.0.200.0:8471");
		id.ip.b[15] = (uint8_t)i;
		tell(s.net, update(&id, PEER_DEAD, INC, 1));
		assert_int_equal(net_drop(s.net, 0, &id), 0);
	}
	net_run(s.net, 15 * SECOND);
	members_memory(s.m, memory);
	assert_int_equal(load_be16(memory + 2), MEMBER_LEFT_MAX + 2); /* with the server, and X */
	net_free(s.net);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_dead_and_the_stopped_are_forgotten),
		cmocka_unit_test(too_few_forget_nobody),
		cmocka_unit_test(a_server_that_owns_nothing_does_not_count),
		cmocka_unit_test(a_forgotten_server_returns),
		cmocka_unit_test(a_long_split),
		cmocka_unit_test(a_new_server_at_a_forgotten_address_is_left_alone),
		cmocka_unit_test(a_new_server_does_not_wait_for_a_forgotten_seed),
		cmocka_unit_test(only_the_last_that_left_are_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
