/* SPDX-License-Identifier: BSD-2-Clause */
#include "one_member.h"

static void it_serves_nobody_between_two_positions(void **)
{
	follow((struct member_conf){});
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

static struct line_status report(void)
{
	struct line_status status;

	assert_true(member_report(m, now, &status));
	return status;
}

static void a_new_source_or_size_is_reported_at_once(void **)
{
	const struct addr source = at(EARLIER);

	begin((struct member_conf){});
	member_asks(m, &(struct addr){});
	assert_int_equal(report().role, LINE_MEMBER);
	member_asks(m, &source);
	member_asks(m, &source);
	struct line_status status = report();
	assert_true(status.role == LINE_FIRST && addr_equal(&status.source, &source));
	assert_int_equal(status.place.number, UINT32_MAX);
	member_sized(m, TOTAL);
	member_sized(m, TOTAL);
	assert_int_equal(report().total, TOTAL);
	member_asks(m, &source);
	member_sized(m, TOTAL);
	assert_string_equal(roles(), "");
}

static void a_follower_reports_and_claims_its_position(void **)
{
	const struct addr before = at(BEFORE), head = at(HEAD);

	follow((struct member_conf){.is_release = true, .key = {7}});
	const struct line_status status = report();
	assert_true(status.place.number == 3 && addr_equal(&status.source, &before));
	assert_true(addr_equal(&status.head, &head));
	assert_true(member_claim(m).place.number == 3 && member_claim(m).release[0] == 7);
	member_quit(m);
	assert_int_equal(member_claim(m).place.line, 0);
}

static void a_release_is_longer_than_what_has_come_until_it_is_whole(void **)
{
	begin((struct member_conf){.is_release = true, .total = 30, .size = 10});
	assert_int_equal(report().total, 30);
	progress((struct member_progress){.size = 40});
	member_end(m, false);
	assert_int_equal(report().total, 41);
	member_end(m, true);
	const struct line_status status = report();
	assert_true(status.role == LINE_WHOLE && status.total == 40);
}

/* After how many ms a machine that had 1,000 bytes reports this. */
static uint64_t delay_of(struct member_progress has)
{
	struct line_status status;
	uint64_t ms = 0;

	begin((struct member_conf){.size = 1000});
	(void)report();
	progress(has);
	while (!member_report(m, now + ms, &status))
		ms++;
	return ms;
}

static void the_more_has_changed_the_sooner_it_is_reported(void **)
{
	assert_int_equal(delay_of((struct member_progress){.size = 1000}), LINE_BEAT_MS);
	assert_int_equal(delay_of((struct member_progress){.size = 1001}), 10);
	assert_int_equal(delay_of((struct member_progress){.size = 100000}), 1);
	assert_int_equal(delay_of((struct member_progress){.size = 2000000}), 0);
	assert_int_equal(delay_of((struct member_progress){.size = 999}), 0);
	assert_int_equal(delay_of((struct member_progress){.size = 1000, .step = 1}), 0);
}

static void only_a_head_without_new_bytes_waits_for_its_web_server(void **)
{
	begin((struct member_conf){});
	now += 500;
	assert_false(report().is_waiting);
	member_elected(m, now);
	assert_false(report().is_waiting);
	now += 500;
	assert_true(report().is_waiting);
	now += 500;
	progress((struct member_progress){.size = 1});
	assert_false(report().is_waiting);
}

static bool waits_behind(struct line_status source, bool quits, uint64_t transferred)
{
	follow((struct member_conf){});
	member_polled(m, &source, now);
	assert_false(report().is_waiting);
	if (quits)
		member_quit(m);
	now += 500;
	progress((struct member_progress){.transferred = transferred});
	return report().is_waiting;
}

static void an_entrance_without_new_bytes_makes_its_zone_wait(void **)
{
	assert_true(waits_behind((struct line_status){.zone = "far"}, false, 0));
	assert_false(waits_behind((struct line_status){.zone = "far"}, false, 9000));
	assert_false(waits_behind((struct line_status){.zone = "far"}, true, 0));
	assert_false(waits_behind((struct line_status){}, false, 0));
}

static void a_follower_waits_for_its_disk_until_its_next_request(void **)
{
	follow((struct member_conf){});
	member_busy(m);
	assert_true(report().is_waiting);
	ask(BEFORE);
	assert_false(report().is_waiting);
}

static void only_the_first_member_says_that_it_waits_for_the_head(void **)
{
	follow((struct member_conf){});
	assert_true(member_awaits_head(m, now));
	assert_false(report().is_waiting);
	lead((struct member_conf){});
	assert_true(member_awaits_head(m, now));
	assert_true(report().is_waiting);
	assert_true(member_awaits_head(m, now));
	assert_string_equal(roles(), "");
}

static bool waits_after_preparing(uint64_t ms, uint64_t size)
{
	now += ms;
	progress((struct member_progress){.size = size, .is_preparing = true});
	return report().is_waiting;
}

static void a_long_preparation_makes_the_line_wait_for_a_while(void **)
{
	lead((struct member_conf){});
	assert_false(waits_after_preparing(0, 0));
	assert_false(waits_after_preparing(250, 0));
	assert_true(waits_after_preparing(250, 0));
	assert_false(waits_after_preparing(20000, 0));
	assert_false(waits_after_preparing(250, 1));
	assert_true(waits_after_preparing(500, 1));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_serves_nobody_between_two_positions),
		cmocka_unit_test(a_new_source_or_size_is_reported_at_once),
		cmocka_unit_test(a_follower_reports_and_claims_its_position),
		cmocka_unit_test(a_release_is_longer_than_what_has_come_until_it_is_whole),
		cmocka_unit_test(the_more_has_changed_the_sooner_it_is_reported),
		cmocka_unit_test(only_a_head_without_new_bytes_waits_for_its_web_server),
		cmocka_unit_test(an_entrance_without_new_bytes_makes_its_zone_wait),
		cmocka_unit_test(a_follower_waits_for_its_disk_until_its_next_request),
		cmocka_unit_test(only_the_first_member_says_that_it_waits_for_the_head),
		cmocka_unit_test(a_long_preparation_makes_the_line_wait_for_a_while),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
