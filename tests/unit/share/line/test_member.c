/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/member.h"

#include <errno.h>

#include "../../unit.h"

#define TOTAL      UINT64_C(100000000)
#define RESTART_MS 15000
#define SELF       "10.0.1.9"
#define HEAD       "10.0.1.1"
#define BEFORE     "10.0.1.8"
#define EARLIER    "10.0.1.7"

static struct member *m;
static uint64_t now;

static struct addr at(const char *ip)
{
	struct addr a;

	assert_int_equal(addr_parse(ip, 8480, &a), 0);
	return a;
}

static void begin(struct member_conf conf)
{
	conf.joins_lines = true;
	conf.restart_ms = RESTART_MS;
	now = 1000;
	member_begin(m, &conf, now);
	member_opened(m, &(struct line_addresses){{at(SELF)}, 1, .knows_zones = true});
}

static struct member_action expect(enum member_verb verb, const char *to)
{
	const struct member_action action = member_next(m, now);
	const struct addr right = to ? at(to) : (struct addr){0};

	assert_int_equal(action.verb, verb);
	assert_true(addr_equal(&action.to, &right));
	return action;
}

/* Offers holders; the first near_count of them are near. */
static bool offer(const char *const *ips, size_t count, size_t near_count)
{
	static struct sources s;
	struct lookup_answer found = {.count = count};

	for (size_t i = 0; i < count; i++) {
		found.providers[i] = at(ips[i]);
		found.sizes[i] = TOTAL;
		found.is_near[i] = i < near_count;
	}
	sources_init(&s, &sources_patient);
	sources_found(&s, &found, 0);
	return member_found_holders(m, &s, now);
}

/* count: of the upstream machines, up to 2. */
static void give_ticket(uint32_t number, size_t count)
{
	const struct line_ticket t = {
		{.line = 5, .number = number}, TOTAL, count, {at(BEFORE), at(EARLIER)}};

	member_joined(m, 200, &t, now);
}

static void follow(struct member_conf conf)
{
	begin(conf);
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(3, 2);
	expect(MEMBER_FOLLOW, BEFORE);
}

static void hear(uint64_t size)
{
	member_polled(
		m, &(struct line_status){.role = LINE_MEMBER, .size = size, .total = TOTAL}, now);
}

static void refuse(enum peer_error_kind kind, int code)
{
	member_refused(m, &(struct peer_error){at(BEFORE), kind, code}, now);
}

/* Lets the time pass in the steps of a download. */
static void pass(uint64_t ms)
{
	for (uint64_t end = now + ms; now < end; now += 50)
		(void)member_next(m, now);
}

/* The roles that dht share is told, as digits. */
static const char *roles(void)
{
	static char text[8];
	struct line_status status;
	size_t len = 0;

	while (member_report(m, now, &status))
		text[len++] = (char)('0' + status.role);
	text[len] = '\0';
	return text;
}

static void a_rack_asks_its_own_holder_first(void **state)
{
	(void)state;
	begin((struct member_conf){0});
	assert_true(offer((const char *[]){"10.0.0.1", "10.0.1.10", "10.0.1.2"}, 3, 3));
	expect(MEMBER_JOIN, "10.0.1.2");
	member_joined(m, 404, NULL, now);
	expect(MEMBER_JOIN, "10.0.1.10");
	member_joined(m, 404, NULL, now);
	expect(MEMBER_JOIN, "10.0.0.1");
}

static void an_idle_holder_is_preferred_and_a_busy_one_will_do(void **state)
{
	(void)state;
	begin((struct member_conf){0});
	assert_true(offer((const char *[]){HEAD, "10.0.1.2", "10.9.0.1"}, 3, 2));
	assert_true(expect(MEMBER_JOIN, HEAD).join.if_idle);
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_true(expect(MEMBER_JOIN, "10.0.1.2").join.if_idle);
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_false(expect(MEMBER_JOIN, HEAD).join.if_idle);
}

static void far_holders_are_asked_when_all_near_ones_refuse(void **state)
{
	const char *const holders[] = {HEAD, "10.9.0.1", "10.9.0.2"};

	(void)state;
	begin((struct member_conf){0});
	assert_true(offer(holders, 2, 1));
	assert_false(expect(MEMBER_JOIN, HEAD).join.if_idle);
	member_joined(m, LINE_HTTP_GONE, NULL, now);
	expect(MEMBER_JOIN, "10.9.0.1");
	member_joined(m, 0, NULL, now);
	expect(MEMBER_LOAD, NULL);
	assert_false(offer(holders, 2, 1));
	assert_true(offer(holders, 3, 1));
	expect(MEMBER_JOIN, "10.9.0.2");
}

static void the_rest_of_a_file_may_be_too_small_for_a_line(void **state)
{
	(void)state;
	begin((struct member_conf){.size = TOTAL - LINE_FILE_MIN + 1});
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

static void it_serves_nobody_between_two_positions(void **state)
{
	(void)state;
	follow((struct member_conf){0});
	assert_string_equal(roles(), "1");
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	assert_int_equal(expect(MEMBER_JOIN, HEAD).join.reason, LINE_OVERTAKEN);
	assert_string_equal(roles(), "1");
	give_ticket(3, 2);
	assert_string_equal(roles(), "1");
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	give_ticket(9, 0);
	assert_string_equal(roles(), "02");
}

static void after_a_cut_it_asks_again_but_not_for_ever(void **state)
{
	(void)state;
	follow((struct member_conf){0});
	for (int i = 0; i < 4; i++) {
		if (i == 2)
			member_served(m);
		refuse(PEER_ERR_STOPPED, 0);
		expect(MEMBER_FOLLOW, BEFORE);
	}
	refuse(PEER_ERR_STOPPED, 0);
	expect(MEMBER_FOLLOW, EARLIER);
}

static void a_machine_that_has_answered_may_come_back(void **state)
{
	(void)state;
	follow((struct member_conf){0});
	hear(0);
	refuse(PEER_ERR_UNREACHABLE, ECONNREFUSED);
	pass(LINE_DEAD_MS / 2);
	refuse(PEER_ERR_STATUS, LINE_HTTP_GONE);
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
	pass(LINE_DEAD_MS / 2);
	expect(MEMBER_FOLLOW, EARLIER);
	refuse(PEER_ERR_UNREACHABLE, ECONNREFUSED);
	expect(MEMBER_LOAD, NULL);
}

static void it_waits_longer_while_its_own_service_restarts_too(void **state)
{
	(void)state;
	follow((struct member_conf){0});
	hear(0);
	member_progressed(m, &(struct member_progress){.is_service_away = true}, now);
	refuse(PEER_ERR_UNREACHABLE, ECONNREFUSED);
	pass(1000);
	member_progressed(m, &(struct member_progress){0}, now);
	pass(RESTART_MS - 1000);
	expect(MEMBER_FOLLOW, BEFORE);
	pass(LINE_DEAD_MS + 100);
	expect(MEMBER_FOLLOW, EARLIER);
}

/* Returns the head that it blames, after its request to it has failed. */
static uint16_t leave_winner(bool is_paced, uint64_t theirs)
{
	const struct addr head = at(HEAD);

	begin((struct member_conf){.is_paced = is_paced});
	member_found_winner(m, &head, now);
	give_ticket(1, 0);
	expect(MEMBER_FOLLOW, HEAD);
	hear(theirs);
	refuse(PEER_ERR_STATUS, LINE_HTTP_GONE);
	return member_next(m, now).to.port;
}

static void a_relay_that_only_lags_blames_no_winner(void **state)
{
	(void)state;
	assert_int_equal(leave_winner(true, 5000000), 0);
	assert_int_equal(leave_winner(true, 0), 8480);
	assert_int_equal(leave_winner(false, 5000000), 8480);
}

static void who_needs_little_of_a_release_leaves_its_line(void **state)
{
	(void)state;
	follow((struct member_conf){.is_release = true, .total = TOTAL, .size = TOTAL / 10 * 9});
	hear(TOTAL / 2);
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
	hear(TOTAL / 10);
	pass(100);
	expect(MEMBER_LOAD, NULL);
	assert_false(member_view(m).is_placed);
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

static void it_tries_one_new_line_after_wrong_bytes(void **state)
{
	(void)state;
	follow((struct member_conf){0});
	member_spoiled(m, 0, now);
	assert_int_equal(expect(MEMBER_JOIN, HEAD).join.spoiled, 5);
	assert_string_equal(roles(), "0");
	give_ticket(1, 1);
	member_spoiled(m, 0, now);
	expect(MEMBER_LOAD, NULL);
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

static void the_first_member_waits_for_a_head_that_restarts(void **state)
{
	struct line_status status;

	(void)state;
	begin((struct member_conf){0});
	assert_false(member_awaits_head(m, now));
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(1, 0);
	assert_true(member_awaits_head(m, now));
	assert_true(member_report(m, now, &status) && status.is_waiting);
	assert_true(member_awaits_head(m, now + RESTART_MS - 1));
	assert_false(member_awaits_head(m, now + RESTART_MS));
}

static int start(void **state)
{
	(void)state;
	return (m = member_new()) ? 0 : -1;
}

static int stop(void **state)
{
	(void)state;
	member_free(m);
	return 0;
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rack_asks_its_own_holder_first),
		cmocka_unit_test(an_idle_holder_is_preferred_and_a_busy_one_will_do),
		cmocka_unit_test(far_holders_are_asked_when_all_near_ones_refuse),
		cmocka_unit_test(the_rest_of_a_file_may_be_too_small_for_a_line),
		cmocka_unit_test(it_serves_nobody_between_two_positions),
		cmocka_unit_test(after_a_cut_it_asks_again_but_not_for_ever),
		cmocka_unit_test(a_machine_that_has_answered_may_come_back),
		cmocka_unit_test(it_waits_longer_while_its_own_service_restarts_too),
		cmocka_unit_test(a_relay_that_only_lags_blames_no_winner),
		cmocka_unit_test(who_needs_little_of_a_release_leaves_its_line),
		cmocka_unit_test(it_tries_one_new_line_after_wrong_bytes),
		cmocka_unit_test(the_first_member_waits_for_a_head_that_restarts),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
