/* SPDX-License-Identifier: BSD-2-Clause */
#include "client/requester_impl.h"

#include "rig.h"

#define HEDGE_MS 10

static void start(struct rig *rig, size_t servers)
{
	rig_init(rig, servers);
	rig->config.hedge_ms = HEDGE_MS;
	rig_start(rig);
}

static void ask(struct rig *rig, enum request_kind kind, struct rig_sent *sent)
{
	rig_request(rig, kind, "x");
	assert_int_equal(rig_send(rig), 1);
	rig_keep(rig, 0, sent);
}

static void a_late_lookup_goes_to_two_more_servers(void **)
{
	struct rig_sent first, second;
	struct rig rig;

	start(&rig, 5);
	ask(&rig, REQUEST_GET, &first);
	assert_int_equal(rig_wait(&rig, HEDGE_MS - 1), 0);
	assert_int_equal(rig_wait(&rig, 1), 1);
	rig_keep(&rig, 0, &second);
	assert_int_equal(second.out.server, 1);
	assert_memory_equal(second.bytes, first.bytes, first.out.len);
	assert_int_equal(rig_wait(&rig, RIG_TIMEOUT_MS - HEDGE_MS - 1), 1);
	assert_int_equal(rig.sent[0].out.server, 2);
	assert_int_equal(rig.r->window_now, 64 * WINDOW_UNIT);
	rig_providers(&rig, &second, 1, 0);
	rig_providers(&rig, &first, 1, 0);
	assert_int_equal(rig_end(&rig, "x", 0), 1);
	rig_quiet(&rig);
	rig_stop(&rig);
}

/* Makes a lookup that only the server with the letter `alive` answers. Checks whom it is sent to.
 */
static void goes_to(struct rig *rig, char alive, const char *want)
{
	char got[8] = "";
	size_t n = 0;

	rig_request(rig, REQUEST_GET, "x");
	assert_int_equal(rig_send(rig), 1);
	while ((got[n++] = (char)('a' + rig->sent[0].out.server)) != alive)
		assert_true(n < sizeof(got) - 1 && rig_wait_sent(rig) == 1);
	rig_providers(rig, &rig->sent[0], 1, 0);
	rig_end(rig, "x", 0);
	assert_string_equal(got, want);
}

static void a_hedge_does_not_move_writes(void **)
{
	struct rig_sent sent;
	struct rig rig;

	start(&rig, 2);
	requester_set_learning(rig.r, true);
	goes_to(&rig, 'b', "ab");
	assert_int_equal(rig_send(&rig), 1);
	rig_server_list(&rig, &rig.sent[0], &rig.servers[1].addr, 1);
	ask(&rig, REQUEST_GET, &sent);
	assert_int_equal(sent.out.server, 1);
	rig_providers(&rig, &sent, 1, 7);
	assert_int_equal(rig_send(&rig), 1);
	rig_providers(&rig, &rig.sent[0], 2, 0);
	rig_end(&rig, "x", 0);
	ask(&rig, REQUEST_DROP, &sent);
	assert_int_equal(sent.out.server, 0);
	rig_done(&rig, &sent, DHT_STORED);
	rig_end(&rig, "x", 0);
	goes_to(&rig, 'a', "a");
	rig_stop(&rig);
}

static void lookups_return_to_the_first_server(void **)
{
	struct rig rig;

	start(&rig, 2);
	for (int round = 0; round < 2; round++) {
		for (uint32_t ms = RIG_TIMEOUT_MS; ms < 50000; ms *= 2) {
			goes_to(&rig, 'b', "ab");
			rig_wait(&rig, (ms < 10000 ? ms : 10000) - 1);
			goes_to(&rig, 'b', "b");
			rig_wait(&rig, 1);
		}
		goes_to(&rig, 'a', "a");
	}
	rig_stop(&rig);
}

static void add_server(struct rig *rig, uint16_t port)
{
	struct requester_server one = rig->servers[0];

	one.addr.port = port;
	requester_add_servers(rig->r, &one, 1);
}

static void hedges_avoid_servers_that_were_replaced(void **)
{
	struct rig rig;

	start(&rig, 3);
	for (uint16_t port = 1; port <= 3; port++)
		add_server(&rig, port);
	rig.r->preferred = 3;
	goes_to(&rig, 'f', "daf");
	goes_to(&rig, 'e', "fbe");
	goes_to(&rig, 'c', "ec");
	rig_stop(&rig);
}

static void hedges_go_to_current_servers(void **)
{
	struct rig rig;

	start(&rig, 3);
	for (uint16_t port = 1; port <= 3; port++)
		add_server(&rig, port);
	requester_set_current(rig.r, 1 << 4);
	goes_to(&rig, 'e', "ae");
	rig_stop(&rig);
}

static void later_pages_are_hedged_and_writes_are_not(void **)
{
	static const enum request_kind kinds[] = {REQUEST_PUT, REQUEST_DROP, REQUEST_WATCH};
	struct rig_sent sent;
	struct rig rig;

	start(&rig, 3);
	ask(&rig, REQUEST_GET, &sent);
	rig_providers(&rig, &sent, 1, 7);
	assert_int_equal(rig_send(&rig), 1);
	for (size_t i = 0; i < countof(kinds); i++)
		ask(&rig, kinds[i], &sent);
	assert_int_equal(rig_wait(&rig, RIG_TIMEOUT_MS - 1), 2);
	for (size_t i = 0; i < rig.count; i++) {
		assert_int_equal(rig.sent[i].m.type, MSG_LOOKUP);
		assert_int_equal(rig.sent[i].m.lookup.cursor, 7);
	}
	rig_stop(&rig);
}

static void a_hedge_gets_its_cookie_and_its_errors_do_not_count(void **)
{
	struct rig_sent first, second;
	struct rig rig;

	start(&rig, 2);
	ask(&rig, REQUEST_GET, &first);
	assert_int_equal(rig_wait(&rig, HEDGE_MS), 1);
	rig_challenge(&rig, &rig.sent[0], 7);
	assert_int_equal(rig_send(&rig), 1);
	rig_keep(&rig, 0, &second);
	assert_int_equal(second.out.server, 1);
	assert_true(rig.r->servers[1].has_cookie && !rig.r->servers[0].has_cookie);
	assert_true(second.out.len < first.out.len); /* a request with a cookie has less padding */
	rig_error(&rig, &second, ERROR_REFUSED);
	rig_unreachable(&rig, &second);
	rig_quiet(&rig);
	rig_providers(&rig, &first, 1, 0);
	rig_end(&rig, "x", 0);
	rig_stop(&rig);
}

/* Makes n lookups, one after the other. Each is answered after `ms`: by the server that was asked
 * first, or by its hedge. Returns the number of hedges. */
static size_t hedges_of(struct rig *rig, size_t n, uint32_t ms, bool hedge_wins)
{
	struct rig_sent sent;
	size_t hedges = 0;

	for (size_t i = 0; i < n; i++) {
		ask(rig, REQUEST_GET, &sent);
		hedges += rig_wait(rig, ms);
		rig_providers(rig, hedge_wins && rig->count ? &rig->sent[0] : &sent, 1, 0);
		rig_end(rig, "x", 0);
	}
	return hedges;
}

static void a_distant_server_is_not_late(void **)
{
	struct rig rig;

	start(&rig, 2);
	assert_int_equal(hedges_of(&rig, 1000, 3 * HEDGE_MS, false), 1);
	rig_stop(&rig);
}

static void useless_hedges_are_limited_and_useful_ones_are_not(void **)
{
	size_t useless = 0;
	struct rig rig;

	start(&rig, 2);
	assert_int_equal(hedges_of(&rig, 1000, HEDGE_MS, true), 1000);
	for (int i = 0; i < 5000; i++)
		useless += hedges_of(&rig, 9, 0, false) + hedges_of(&rig, 1, HEDGE_MS, false);
	assert_in_range(useless, 50000 / 128, 50000 / 100);
	rig_stop(&rig);
}

static void a_full_window_leaves_a_dead_server(void **)
{
	struct rig rig;

	start(&rig, 2);
	rig_requests(&rig, REQUEST_GET, 10000);
	assert_int_equal(rig_send(&rig), 64);
	assert_int_equal(rig_wait(&rig, HEDGE_MS), 64);
	do {
		assert_int_equal(rig.sent[0].out.server, 1);
		for (size_t i = 0; i < rig.count; i++)
			rig_providers(&rig, &rig.sent[i], 1, 0);
	} while (rig_send(&rig) > 0);
	rig_ends(&rig, 10000, 0);
	rig_stop(&rig);
}

static void a_silent_server_makes_room(void **)
{
	struct rig rig;

	start(&rig, 1);
	for (uint16_t port = 1; port < REQUESTER_SERVERS_MAX; port++)
		add_server(&rig, port);
	assert_int_equal(hedges_of(&rig, 1, HEDGE_MS, false), 1);
	add_server(&rig, 99);
	assert_int_equal(requester_server(rig.r, 1)->port, 99);
	rig_stop(&rig);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_late_lookup_goes_to_two_more_servers),
		cmocka_unit_test(a_hedge_does_not_move_writes),
		cmocka_unit_test(lookups_return_to_the_first_server),
		cmocka_unit_test(hedges_avoid_servers_that_were_replaced),
		cmocka_unit_test(hedges_go_to_current_servers),
		cmocka_unit_test(later_pages_are_hedged_and_writes_are_not),
		cmocka_unit_test(a_hedge_gets_its_cookie_and_its_errors_do_not_count),
		cmocka_unit_test(a_distant_server_is_not_late),
		cmocka_unit_test(useless_hedges_are_limited_and_useful_ones_are_not),
		cmocka_unit_test(a_full_window_leaves_a_dead_server),
		cmocka_unit_test(a_silent_server_makes_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
