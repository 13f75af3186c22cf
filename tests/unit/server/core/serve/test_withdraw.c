/* SPDX-License-Identifier: BSD-2-Clause */
/* How long a server remembers a withdrawal. */
#include "net_rig.h"
#include "rig.h"

#define HASH_1   "04 deadbeef"
#define ANNOUNCE "12 0024" TXID "0000003c 0000" IP_7 "01" HASH_1
#define STORED   "14 000e" TXID "0000003c 01 00"
#define WITHDRAW "13 0020" TXID "0000" IP_7 "01" HASH_1
#define AGAIN    "13 0020 9011223344556677 0000" IP_7 "01" HASH_1
#define GONE     "14 000e" TXID "00000000 01 00"
#define GONE_2   "14 000e 9011223344556677 00000000 01 00"

#define ANNOUNCED_MS 60000
#define LONGEST_MS   (86400000 + 60000)

/* A server that is alone in its cluster. */
static int setup_alone(void **state)
{
	struct net *net = net_new(1, 1, 1);

	net->nodes[0].view->alone = true;
	*state = net;
	return 0;
}

static uint64_t tombstones(const struct net *net, unsigned node)
{
	return table_usage(server_table(net->nodes[node].server)).tombstones;
}

/* No other server has a copy that could live longer. Withdrawing again does not change the time. */
static void alone_it_is_forgotten_when_the_record_would_have_ended(void **state)
{
	struct net *net = *state;

	net_ask(net, 0, ANNOUNCE, STORED);
	net_ask(net, 0, WITHDRAW, GONE);
	net_ask(net, 0, AGAIN, GONE_2);
	assert_false(net_has(net, 0, NET_HASH, 7));
	net_run(net, ANNOUNCED_MS - 5000);
	assert_int_equal(tombstones(net, 0), 1);
	net_run(net, 5000);
	assert_int_equal(tombstones(net, 0), 0);
}

/* A server that joins later may have the record, for as long as any record can live. */
static void what_was_never_there_is_remembered_for_the_longest(void **state)
{
	struct net *net = *state;

	net_ask(net, 0, WITHDRAW, GONE);
	net_run(net, LONGEST_MS - 5000);
	assert_int_equal(tombstones(net, 0), 1);
	net_run(net, 5000);
	assert_int_equal(tombstones(net, 0), 0);
}

#define ALONE(name) cmocka_unit_test_setup_teardown(name, setup_alone, net_teardown)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		ALONE(alone_it_is_forgotten_when_the_record_would_have_ended),
		ALONE(what_was_never_there_is_remembered_for_the_longest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
