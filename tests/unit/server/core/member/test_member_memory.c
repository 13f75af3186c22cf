/* SPDX-License-Identifier: BSD-2-Clause */
/* What a server remembers of the members from its last run. */
#include "core/member/view.h"

#include "unit/test_seed.h"
#include "member_rig.h"
#include "members_check.h"

static uint64_t seed;

static bool all_agree(struct net *net)
{
	return net_agrees(net);
}

static bool all_settled(struct net *net)
{
	for (size_t i = 0; i < net->count; i++)
		if (net->nodes[i].on && !members_settled(net->nodes[i].m))
			return false;
	return net_agrees(net);
}

/* Whether all running servers see the last one in this state. */
static bool last_is(struct net *net, uint8_t state)
{
	size_t last = net->count - 1;

	for (size_t i = 0; i < last; i++)
		if (net->nodes[i].on && net_state(net, i, last) != state)
			return false;
	return true;
}

static bool last_is_dead(struct net *net)
{
	return last_is(net, PEER_DEAD);
}

static struct net *started(size_t n, bool keyed)
{
	struct net *net = net_new(n, keyed, seed);

	net_start_all(net);
	net_until(net, all_agree, 10 * SECOND);
	net_until(net, all_settled, 20 * SECOND);
	net_run(net,
		3 * SECOND); /* two starts of a server differ by the second in which they began */
	return net;
}

static bool all_bootstrapped(struct net *net)
{
	for (size_t i = 0; i < net->count; i++)
		if (net->nodes[i].on && !net_bootstrapped(net, i))
			return false;
	return true;
}

/* A server that finds all of its seeds need not wait for others. */
static void soon_bootstrapped(void **)
{
	struct net *net = started(3, true);

	net_restart(net, 2);
	assert_false(net_bootstrapped(net, 2));
	assert_true(net_until(net, all_bootstrapped, SECOND) < SECOND / 2);
	net_free(net);
}

/* The others are so busy that each answer takes a while. Once one has answered, this server waits
 * for what they know. In some rounds each first answer takes too long, and it waits for nobody. */
static void busy_others(void **)
{
	int answered = 0;

	for (int i = 0; i < 40; i++, seed++) {
		struct net *net = started(3, true);
		net->delay_us = SECOND * 3 / 10;
		net_restart(net, 2);
		bool was_answered = false;
		while (!net_bootstrapped(net, 2)) {
			was_answered = net_was_answered(net, 2);
			net_run(net, SECOND / 1000);
		}
		if (was_answered) {
			assert_int_equal(net_state(net, 2, 0), PEER_ALIVE);
			assert_int_equal(net_state(net, 2, 1), PEER_ALIVE);
			answered++;
		}
		net_free(net);
	}
	assert_true(answered > 10);
}

static struct view *view_of(struct net *net, size_t i)
{
	return members_view(net->nodes[i].m);
}

/* All servers were off, and one is back. It knows that the others exist and are only away. */
static void who_was_there_is_remembered(void **)
{
	struct net *net = started(4, true);

	net_remember(net, 0);
	for (size_t i = 0; i < 4; i++)
		net_stop(net, i);
	net->nodes[0].seed_count = 0;
	net_restart(net, 0);
	struct view *v = view_of(net, 0);
	assert_int_equal(v->known, 4);
	assert_int_equal(v->lost, 3);
	assert_false(v->alone || v->bootstrapped);
	view_free(v);
	net_run(net, HOUR);
	assert_int_equal(net_known(net, 0), 3);
	assert_int_equal(net_state(net, 0, 2), PEER_DEAD);
	/* Server 1 has forgotten the others. Server 0 tells it of one that it only remembers
	 * itself. */
	net_restart(net, 1);
	net_until(net, all_agree, 31 * SECOND);
	net_run(net, MINUTE);
	assert_int_equal(net_state(net, 1, 2), PEER_DEAD);
	net_restart(net, 2);
	net_restart(net, 3);
	net_until(net, all_agree, 31 * SECOND);
	net_free(net);
}

/* All servers were stopped, server 0 last. Two are back, and server 1 has lost its disk. */
static void who_was_stopped_is_told_at_once(void **)
{
	for (uint64_t pause = 0; pause <= 4 * SECOND; pause += 2 * SECOND) {
		struct net *net = started(5, true);
		for (size_t i = 1; i < 5; i++)
			net_stop(net, i);
		net_run(net, SECOND);
		net_remember(net, 0);
		net_restart(net, 0);
		net_run(net, pause);
		net_restart(net, 1);
		net_run(net, 2 * SECOND);
		for (size_t i = 2; i < 5; i++)
			assert_int_equal(net_state(net, 1, i), PEER_DEAD);
		net_free(net);
	}
}

/* All servers lose their power, and two come back. Then server 4 comes, which is new. */
static void a_new_server_is_told_at_once(void **)
{
	struct net *net = net_new(5, true, seed);

	for (size_t i = 0; i < 4; i++)
		net_start(net, i, 0);
	net_run(net, MINUTE);
	for (size_t i = 0; i < 4; i++) {
		net_remember(net, i);
		net_kill(net, i);
	}
	net_restart(net, 0);
	net_restart(net, 1);
	net_run(net, 3 * SECOND);
	net_start(net, 4, 0);
	net_run(net, 2 * SECOND);
	assert_int_equal(net_state(net, 4, 2), PEER_DEAD);
	assert_int_equal(net_state(net, 4, 3), PEER_DEAD);
	net_free(net);
}

/* The disk can be read only after the server has run alone for a while. */
static void what_comes_late_is_remembered_too(void **)
{
	struct net *net = started(4, true);
	struct node *first = &net->nodes[0];
	uint8_t late[MEMBER_MEMORY];

	net_remember(net, 0);
	struct span memory = {late, first->memory_len};
	memcpy(late, first->memory, first->memory_len);
	for (size_t i = 0; i < 4; i++)
		net_stop(net, i);
	first->seed_count = first->memory_len = 0;
	net_restart(net, 0);
	net_run(net, HOUR);
	assert_int_equal(net_known(net, 0), 0);
	members_recall(first->m, memory);
	net_run(net, SECOND);
	struct view *v = view_of(net, 0);
	assert_int_equal(v->known, 4);
	assert_int_equal(v->lost, 3);
	assert_true(v->bootstrapped && !v->alone);
	view_free(v);
	for (size_t i = 1; i < 4; i++)
		net_restart(net, i);
	net_until(net, all_agree, 31 * SECOND);
	net_free(net);
}

/* Whether all others have the profile of server 0. */
static bool first_has_said_all(struct net *net)
{
	for (size_t i = 1; i < net->count; i++)
		if (net_info(net, i, 0).profile.client_port == 0)
			return false;
	return true;
}

/* Server 0 told its profile while the others were away. It tells them again when they are back. */
static void who_comes_back_hears_of_whom_it_finds(void **)
{
	struct net *net = started(4, true);

	for (size_t i = 0; i < 4; i++) {
		net_remember(net, i);
		net_stop(net, i);
	}
	net_restart(net, 0);
	net_run(net, MINUTE);
	/* The others find each other first, and have no reason to ask for everything that server 0
	 * knows. */
	net_split(net, 1, true);
	for (size_t i = 1; i < 4; i++)
		net_restart(net, i);
	net_run(net, SECOND / 2);
	net_split(net, 1, false);
	net_until(net, first_has_said_all, SECOND / 2);
	net_free(net);
}

/* Server 2 was stopped and server 3 killed when server 0 restarts, with and without a server that
 * tells it of them. */
static void who_was_stopped_is_remembered(void **)
{
	for (int alone = 0; alone < 2; alone++) {
		struct net *net = started(4, true);
		net_kill(net, 3);
		net_until(net, last_is_dead, 13 * SECOND);
		net_stop(net, 2);
		net_run(net, SECOND);
		net_remember(net, 0);
		if (alone)
			net_kill(net, 1);
		net_restart(net, 0);
		for (int i = 0; i < 2; i++) {
			assert_int_equal(net_state(net, 0, 2), PEER_DEAD);
			assert_int_equal(net_state(net, 0, 3), PEER_DEAD);
			assert_true(net_info(net, 0, 2).stopped);
			assert_false(net_info(net, 0, 3).stopped);
			net_run(net, HOUR);
		}
		/* Its next run ends with a crash while server 0 is away. */
		net_remember(net, 0);
		net_kill(net, 0);
		if (alone)
			net_restart(net, 1);
		net_restart(net, 2);
		net_run(net, MINUTE);
		net_kill(net, 2);
		net_run(net, MINUTE);
		net_restart(net, 0);
		assert_true(net_info(net, 0, 2).stopped);
		net_run(net, MINUTE);
		assert_int_equal(net_state(net, 0, 2), PEER_DEAD);
		assert_false(net_info(net, 0, 2).stopped);
		net_free(net);
	}
}

/* What others know replaces what the server remembers, and the server accuses none of them. */
static void what_is_remembered_is_no_accusation(void **)
{
	struct net *net = started(5, true);

	net_remember(net, 4);
	net_restart(net, 4);
	net_until(net, all_settled, 4 * SECOND);
	net_run(net, MINUTE);
	assert_int_equal(net_total(net, STATS_SUSPICIONS), 0);
	assert_int_equal(net_total(net, STATS_REFUTATIONS), 0);
	net_free(net);
}

/* A server that was away when another was dropped hears of that, and does not bring the other
 * back. */
static void gone_for_good_is_remembered(void **)
{
	struct net *net = started(4, true);

	net_remember(net, 0);
	net_kill(net, 0);
	net_kill(net, 3);
	net_until(net, last_is_dead, 13 * SECOND);
	assert_int_equal(net_drop(net, 1, &net->nodes[3].id), 0);
	net_run(net, 10 * SECOND);
	net_remember(net, 1);
	net_restart(net, 1);
	net_run(net, HOUR);
	net_restart(net, 0);
	net_run(net, MINUTE);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(net_state(net, i, 3), 0);
	net_free(net);
}

/* Without keys a server that meets another anew does not know at once when that one started. */
static void stopped_again_at_once(void **)
{
	struct net *net = started(3, false);

	for (uint64_t step = 0; step < 400; step++) {
		net_remember(net, 1);
		net_kill(net, 1);
		net_restart(net, 1);
		net_run(net, step * SECOND / 10000);
		assert_true(net_state(net, 1, 0) != 0);
		assert_true(net_state(net, 1, 2) != 0);
	}
	net_free(net);
}

/* The administrator drops a server that has just lost its power, before the others have noticed. */
static void dropped_before_it_is_dead(void **)
{
	struct net *net = started(4, true);

	net_kill(net, 3);
	net_run(net, net->delay_us + 1); /* an answer that is on its way would count */
	assert_int_equal(net_state(net, 1, 3), PEER_ALIVE);
	assert_int_equal(net_drop(net, 1, &net->nodes[3].id), 0);
	/* A server that is alive answers, and stays. */
	assert_int_equal(net_drop(net, 1, &net->nodes[2].id), 0);
	net_run(net, MINUTE);
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(net_state(net, i, 3), 0);
		assert_int_equal(net_state(net, i, (i + 1) % 3), PEER_ALIVE);
	}
	net_kill(net, 2);
	net_run(net, MINUTE);
	assert_int_equal(net_state(net, 1, 2), PEER_DEAD);
	net_free(net);
}

/* Server 0 remembers that server 3 was dropped, and missed that it came back. It must accept what
 * the others remember. */
static void back_for_good_is_remembered(void **)
{
	struct net *net = started(4, true);

	net_kill(net, 3);
	net_until(net, last_is_dead, 13 * SECOND);
	assert_int_equal(net_drop(net, 1, &net->nodes[3].id), 0);
	net_run(net, 10 * SECOND);
	net_remember(net, 0);
	net_kill(net, 0);
	net_restart(net, 3);
	net_run(net, MINUTE);
	assert_int_equal(net_state(net, 1, 3), PEER_ALIVE);
	net_remember(net, 1);
	for (size_t i = 1; i < 4; i++)
		net_kill(net, i);
	net_restart(net, 0);
	net_restart(net, 1);
	net_run(net, MINUTE);
	assert_int_equal(net_state(net, 1, 3), PEER_DEAD);
	assert_int_equal(net_state(net, 0, 3), PEER_DEAD);
	net_free(net);
}

/* A server comes back with the same disk but another address. All forget the old address. */
static void a_new_address(void **)
{
	struct net *net = started(4, true);
	struct node *old = &net->nodes[2], *new = &net->nodes[3];

	net_kill(net, 3);
	net_until(net, last_is_dead, 13 * SECOND);
	net_remember(net, 2);
	net_stop(net, 2);
	memcpy(new->memory, old->memory, old->memory_len);
	new->memory_len = old->memory_len;
	net_restart(net, 3);
	net_until(net, all_agree, 31 * SECOND);
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(net_state(net, i, 2), 0);
		assert_int_equal(net_known(net, i), 2);
	}
	net_free(net);
}

/* Server 2 comes back as server 3, and its disk can be read only when the others have told it of
 * its old address. Unless another server runs there by now, all forget that address. */
static void a_new_address_and_a_late_disk(void **)
{
	for (int reused = 0; reused < 2; reused++) {
		struct net *net = started(4, true);
		struct node *old = &net->nodes[2], *new = &net->nodes[3];
		net_kill(net, 3);
		net_until(net, last_is_dead, 13 * SECOND);
		net_remember(net, 2);
		net_kill(net, 2);
		if (reused)
			net_restart(net, 2);
		net_restart(net, 3);
		net_run(net, MINUTE);
		assert_int_equal(net_state(net, 3, 2), reused ? PEER_ALIVE : PEER_DEAD);
		members_recall(new->m, (struct span){old->memory, old->memory_len});
		members_check(new->m);
		net_run(net, MINUTE);
		assert_true(net_agrees(net));
		for (size_t i = 0; i < 2; i++) {
			assert_int_equal(net_state(net, i, 2), reused ? PEER_ALIVE : 0);
			assert_int_equal(net_known(net, i), reused ? 3 : 2);
		}
		assert_int_equal(net_total(net, STATS_REFUTATIONS), 0);
		net_free(net);
	}
}

/* A damaged memory changes nothing. */
static void a_bad_memory(void **)
{
	struct net *net = started(3, true);
	uint8_t good[MEMBER_MEMORY];

	net_remember(net, 0);
	size_t len = net->nodes[0].memory_len;
	memcpy(good, net->nodes[0].memory, len);
	net_stop(net, 0);
	for (size_t cut = 0; cut < len; cut++) {
		struct node *n = &net->nodes[0];
		memcpy(n->memory, good, len);
		n->memory_len = cut;
		n->memory[cut / 2] ^= (uint8_t)(cut % 3 ? 0 : 0xff);
		net_restart(net, 0);
		members_check(n->m);
		assert_int_equal(net_known(net, 0), 0);
		net_kill(net, 0);
	}
	net_free(net);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(soon_bootstrapped),
		cmocka_unit_test(busy_others),
		cmocka_unit_test(who_was_there_is_remembered),
		cmocka_unit_test(who_was_stopped_is_told_at_once),
		cmocka_unit_test(a_new_server_is_told_at_once),
		cmocka_unit_test(what_comes_late_is_remembered_too),
		cmocka_unit_test(who_comes_back_hears_of_whom_it_finds),
		cmocka_unit_test(who_was_stopped_is_remembered),
		cmocka_unit_test(what_is_remembered_is_no_accusation),
		cmocka_unit_test(gone_for_good_is_remembered),
		cmocka_unit_test(stopped_again_at_once),
		cmocka_unit_test(dropped_before_it_is_dead),
		cmocka_unit_test(back_for_good_is_remembered),
		cmocka_unit_test(a_new_address),
		cmocka_unit_test(a_new_address_and_a_late_disk),
		cmocka_unit_test(a_bad_memory),
	};

	seed = test_seed();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
