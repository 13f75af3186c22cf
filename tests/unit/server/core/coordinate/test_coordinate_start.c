/* SPDX-License-Identifier: BSD-2-Clause */
/* Changes that come to a server which has just started, and may not know all members yet. */
#include "../serve/net_rig.h"
#include "../serve/rig.h"

#define HASH_1   "04 deadbeef"
#define ANNOUNCE "12 0024" TXID "0000003c 0000" IP_7 "01" HASH_1
#define DONE(st) "14 000e" TXID "0000003c 01" st

static void waits_for_others(struct net *net, uint8_t quorum)
{
	net->quorum = quorum;
	net_parts(net, 0, PARTITION_PARTIAL);
	net->fresh[0] = true;
	net_publish(net);
	net_send(net, 0, NET_CLIENT, ANNOUNCE);
	net_run(net, 500);
	assert_int_equal(net->answer_count, 0);
	net->fresh[0] = false;
	net_publish(net);
	net_run_until(net, 1);
	net_expect(net, DONE("00"));
	net_run(net, 10);
	assert_true(net_has(net, 1, NET_HASH, 7));
	/* The server does not wait for ever. */
	net->fresh[0] = true;
	net_publish(net);
	net_send(net, 0, NET_CLIENT,
		"12 0024"
		"8899aabbccddeeff"
		"0000003c 0000" IP_7 "01" HASH_1);
	net_run(net, OP_WRITE_MS - 100);
	assert_int_equal(net->answer_count, 0);
	net_run(net, 200);
	net_expect(net, "14 000e"
			"8899aabbccddeeff"
			"0000003c 01 01");
}

static void who_has_met_nobody_yet_waits(void **state)
{
	waits_for_others(*state, 2);
}

/* One copy would be a quorum, but this server may not be an owner, and then nobody would look for
 * the record here. */
static void with_a_quorum_of_one_as_well(void **state)
{
	waits_for_others(*state, 1);
}

/* Node 0 and one other owner have the record, and the third cannot be reached. */
static void announce_while_starting(struct net *net)
{
	net->starting[0] = true;
	net_publish(net);
	net->cut[0][2] = true;
	net_send(net, 0, NET_CLIENT, ANNOUNCE);
	net_run(net, 500);
	assert_true(net_has(net, 0, NET_HASH, 7) && net_has(net, 1, NET_HASH, 7));
	assert_int_equal(net->answer_count, 0);
}

/* Until then it may learn of a server that owns the hash in its place. */
static void our_copy_counts_once_we_are_bootstrapped(void **state)
{
	struct net *net = *state;

	announce_while_starting(net);
	net->starting[0] = false;
	net_publish(net);
	net_run(net, 10);
	net_expect(net, DONE("00"));
}

static void the_copies_of_others_count_before_that(void **state)
{
	struct net *net = *state;

	announce_while_starting(net);
	net->cut[0][2] = false;
	net_run_until(net, 1);
	net_expect(net, DONE("00"));
	net->starting[0] = false;
	net_publish(net);
}

/* Two servers have that quorum, so that one of them works while the other is down. */
static void with_a_quorum_of_one_our_copy_is_enough(void **state)
{
	struct net *net = *state;

	net->quorum = 1;
	net->starting[0] = true;
	net_publish(net);
	net->cut[0][1] = net->cut[0][2] = true;
	net_send(net, 0, NET_CLIENT, ANNOUNCE);
	net_run(net, 10);
	net_expect(net, DONE("00"));
	net->starting[0] = false;
	net_publish(net);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, net_setup, net_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(who_has_met_nobody_yet_waits),
		TEST(with_a_quorum_of_one_as_well),
		TEST(our_copy_counts_once_we_are_bootstrapped),
		TEST(the_copies_of_others_count_before_that),
		TEST(with_a_quorum_of_one_our_copy_is_enough),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
