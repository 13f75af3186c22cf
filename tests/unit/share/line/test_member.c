/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/line/member_impl.h"

#include "one_member.h"

static void after_a_cut_it_asks_again_but_not_for_ever(void **)
{
	follow((struct member_conf){});
	for (int i = 0; i < 4; i++) {
		if (i == 2)
			member_served(m);
		refuse(PEER_ERR_STOPPED, 0);
		expect(MEMBER_FOLLOW, BEFORE);
	}
	refuse(PEER_ERR_STOPPED, 0);
	expect(MEMBER_FOLLOW, EARLIER);
}

static void a_machine_that_has_answered_may_come_back(void **)
{
	follow((struct member_conf){});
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

static void it_waits_longer_while_its_own_service_restarts_too(void **)
{
	follow((struct member_conf){});
	hear(0);
	member_progressed(m, &(struct member_progress){.is_service_away = true}, now);
	refuse(PEER_ERR_UNREACHABLE, ECONNREFUSED);
	pass(1000);
	member_progressed(m, &(struct member_progress){}, now);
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

static void a_relay_that_only_lags_blames_no_winner(void **)
{
	assert_int_equal(leave_winner(true, 5000000), 0);
	assert_int_equal(leave_winner(true, 0), 8480);
	assert_int_equal(leave_winner(false, 5000000), 8480);
}

static void poll_upstream(void)
{
	assert_true(member_poll(m, now, &(struct addr){}));
}

static void bytes_that_come_after_a_poll_are_no_lead(void **)
{
	follow((struct member_conf){.is_release = true, .total = TOTAL});
	poll_upstream();
	progress((struct member_progress){.size = TOTAL - 1});
	hear(0);
	pass(LINE_CHECK_MS);
	poll_upstream();
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
}

static void who_needs_little_of_a_release_leaves_its_line(void **)
{
	follow((struct member_conf){.is_release = true, .total = TOTAL, .size = TOTAL / 10 * 9});
	poll_upstream();
	hear(TOTAL / 2);
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
	hear(TOTAL / 10);
	pass(100);
	expect(MEMBER_LOAD, NULL);
	assert_false(member_view(m).is_placed);
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

static void it_tries_one_new_line_after_wrong_bytes(void **)
{
	follow((struct member_conf){});
	member_spoiled(m, 0, now);
	assert_int_equal(expect(MEMBER_JOIN, HEAD).join.spoiled, 5);
	assert_string_equal(roles(), "0");
	give_ticket(1, 1);
	member_spoiled(m, 0, now);
	expect(MEMBER_LOAD, NULL);
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

static void the_first_member_waits_for_a_head_that_restarts(void **)
{
	struct line_status status;

	begin((struct member_conf){});
	assert_false(member_awaits_head(m, now));
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(1, 0);
	assert_true(member_awaits_head(m, now));
	assert_true(member_report(m, now, &status) && status.is_waiting);
	assert_true(member_awaits_head(m, now + RESTART_MS - 1));
	assert_false(member_awaits_head(m, now + RESTART_MS));
}

static void a_relay_blames_a_winner_that_has_gone_silent(void **)
{
	follow_winner((struct member_conf){.is_paced = true}, 0);
	hear(5000000);
	pass(LINE_DEAD_MS + 100);
	expect(MEMBER_LOAD, HEAD);
}

static void it_can_return_to_a_winner_that_it_has_overtaken(void **)
{
	const struct addr head = at(HEAD);

	follow_winner((struct member_conf){}, 0);
	pass(LINE_DEAD_MS + 100);
	expect(MEMBER_LOAD, HEAD);
	member_elected(m, now);
	member_found_winner(m, &head, now);
	give_ticket(3, 0);
	expect(MEMBER_FOLLOW, HEAD);
}

static void a_winner_is_not_blamed_for_a_machine_behind_it(void **)
{
	follow_winner((struct member_conf){}, 1);
	refuse(PEER_ERR_STATUS, LINE_HTTP_GONE);
	expect(MEMBER_FOLLOW, HEAD);
	member_quit(m);
	expect(MEMBER_LOAD, NULL);
}

static void a_winner_is_not_blamed_after_a_probe(void **)
{
	const struct line_status narrow = {
		LINE_MEMBER, .place.group = 7, .total = TOTAL, .is_narrow = true};
	uint64_t size = 0;

	follow_winner((struct member_conf){}, 0);
	for (int i = 0; i < 100 && member_next(m, now).verb == MEMBER_FOLLOW; i++) {
		now += 100;
		size += member_claim(m).place.is_probe ? 100000 : 0;
		progress((struct member_progress){.size = size, .transferred = size});
		member_polled(m, &narrow, now);
	}
	assert_true(size > 0);
	assert_int_equal(member_view(m).state, MEMBER_FIRST);
	expect(MEMBER_LOAD, NULL);
}

/* Lets the time pass while the upstream machine answers. */
static void pass_in_touch(uint64_t ms)
{
	for (uint64_t end = now + ms; now < end; pass(100))
		member_polled(m, &(struct line_status){LINE_MEMBER, .is_waiting = true}, now);
}

static void expect_usual_patience(void)
{
	expect(MEMBER_FOLLOW, BEFORE);
	pass(LINE_DEAD_MS + 100);
	expect(MEMBER_FOLLOW, EARLIER);
}

static void only_a_restart_on_both_sides_at_one_time_is_awaited(void **)
{
	const struct member_progress away = {.is_service_away = true};

	/* Its own service is back before the other goes. */
	follow((struct member_conf){});
	progress(away);
	pass_in_touch(200);
	progress((struct member_progress){});
	pass_in_touch(200);
	refuse(PEER_ERR_REFUSED, 0);
	pass(100);
	expect_usual_patience();
	/* Its own has been away for too long. */
	follow((struct member_conf){});
	progress(away);
	pass_in_touch(RESTART_MS);
	refuse(PEER_ERR_REFUSED, 0);
	pass(100);
	expect_usual_patience();
	/* The other refuses no connection, but is silent. */
	follow((struct member_conf){});
	progress(away);
	expect_usual_patience();
}

static void only_a_release_in_progress_is_left_by_who_is_ahead(void **)
{
	const struct member_conf ahead = {.is_release = true, .total = TOTAL, .size = TOTAL - 1};

	follow((struct member_conf){.size = TOTAL / 10 * 9});
	poll_upstream();
	hear(0);
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
	follow(ahead);
	poll_upstream();
	member_polled(m, &(struct line_status){.role = LINE_JOINING}, now);
	pass(100);
	member_polled(m, &(struct line_status){LINE_WHOLE, .size = 1, .total = 1}, now);
	pass(100);
	expect(MEMBER_FOLLOW, BEFORE);
}

static void the_upstream_machine_is_not_judged_for_each_chunk(void **)
{
	follow((struct member_conf){.is_release = true, .total = TOTAL, .size = TOTAL - 1});
	poll_upstream();
	hear(0);
	now += 9;
	expect(MEMBER_FOLLOW, BEFORE);
	now += 1;
	expect(MEMBER_LOAD, NULL);
}

static void the_first_member_judges_nobody(void **)
{
	lead((struct member_conf){});
	const unsigned turn = member_turn(m);
	pass(2 * LINE_DEAD_MS);
	assert_int_equal(member_turn(m), turn);
}

static void a_machine_that_is_not_ready_is_asked_again_after_a_pause(void **)
{
	follow((struct member_conf){});
	refuse(PEER_ERR_STATUS, LINE_HTTP_LATER);
	now = expect(MEMBER_PAUSE, NULL).until_ms;
	expect(MEMBER_FOLLOW, BEFORE);
}

static void only_a_machine_with_a_position_can_be_overtaken(void **)
{
	lead((struct member_conf){});
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	expect(MEMBER_JOIN, HEAD);
	member_joined(m, 404, NULL, now);
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	expect(MEMBER_LOAD, NULL);
}

static void a_file_has_one_size_and_a_release_has_many(void **)
{
	follow((struct member_conf){});
	assert_int_equal(expect(MEMBER_FOLLOW, BEFORE).total, TOTAL);
	member_sized(m, TOTAL + 1);
	assert_int_equal(expect(MEMBER_FOLLOW, BEFORE).total, TOTAL + 1);
	follow((struct member_conf){.is_release = true, .total = TOTAL / 2});
	assert_string_equal(roles(), "1");
	member_sized(m, 5);
	assert_string_equal(roles(), "");
	assert_int_equal(expect(MEMBER_FOLLOW, BEFORE).total, 0);
}

/* A leaf leaves a machine that has all, if much is left. The ticket says that much is. */
static void the_rest_of_a_release_is_not_the_heads_to_say(void **)
{
	begin((struct member_conf){.is_release = true, .total = 1000, .size = 999});
	member_opened(m, &(struct line_addresses){});
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	give_ticket(3, 2);
	for (int i = 0; i < 30; i++, pass(100))
		member_polled(m, &(struct line_status){LINE_WHOLE, .total = 1000}, now);
	expect(MEMBER_FOLLOW, BEFORE);
}

/* ip: NULL for no poll. */
static void expect_poll(const char *ip)
{
	struct addr to;

	assert_int_equal(member_poll(m, now, &to), ip != NULL);
	if (ip) {
		const struct addr right = at(ip);
		assert_true(addr_equal(&to, &right));
	}
}

static void a_follower_polls_at_intervals(void **)
{
	follow((struct member_conf){});
	expect_poll(BEFORE);
	now += LINE_CHECK_MS - 1;
	expect_poll(NULL);
	now += 1;
	expect_poll(BEFORE);
}

static void the_first_member_polls_for_the_machine_behind_it(void **)
{
	lead((struct member_conf){});
	expect_poll(NULL);
	ask(EARLIER);
	expect_poll(EARLIER);
	member_quit(m);
	expect_poll(NULL);
	lead((struct member_conf){.is_release = true});
	ask(EARLIER);
	expect_poll(HEAD);
	now += LINE_CHECK_MS;
	member_opened(m, &(struct line_addresses){});
	expect_poll(NULL);
}

/* Whether it polls at the usual interval, after two seconds at this speed. */
static bool polls_as_usual(uint64_t rate)
{
	for (uint64_t second = 0; second <= 2; second++) {
		now += 1000;
		progress((struct member_progress){.transferred = rate * second});
		while (member_report(m, now, &(struct line_status){}))
			continue;
	}
	poll_upstream();
	now += LINE_CHECK_MS;
	return member_poll(m, now, &(struct addr){});
}

static void only_a_slow_first_member_polls_less_often(void **)
{
	static const uint64_t rates[] = {0, 30000, 300000};

	for (size_t i = 0; i < countof(rates); i++) {
		lead((struct member_conf){.is_release = true});
		assert_int_equal(polls_as_usual(rates[i]), rates[i] != 30000);
	}
	follow((struct member_conf){});
	assert_true(polls_as_usual(30000));
}

static void no_winner_is_awaited_and_a_relay_awaits_nobody(void **)
{
	follow_winner((struct member_conf){}, 0);
	assert_false(member_awaits_head(m, now));
	lead((struct member_conf){.is_paced = true});
	assert_false(member_awaits_head(m, now));
}

/* For how long it stays behind a machine that answers polls, and sends nothing. */
static uint64_t patience_ms(bool is_preparing)
{
	uint64_t ms = 0;

	follow((struct member_conf){});
	for (unsigned turn = member_turn(m); turn == member_turn(m) && ms < 60000; ms += 100) {
		progress((struct member_progress){.is_preparing = is_preparing});
		hear(0);
		pass(100);
	}
	return ms;
}

static void preparing_excuses_a_stall_for_a_while(void **)
{
	assert_in_range(patience_ms(false), 5000, 6000);
	assert_in_range(patience_ms(true), 25000, 26000);
}

/* ---- The entrance of a zone ---- */

static void enter_zone(void)
{
	follow((struct member_conf){});
	member_polled(m, &(struct line_status){LINE_MEMBER, .total = TOTAL, .zone = "far"}, now);
}

/* Lets the time pass until the member turns to this machine. Returns how long that takes. */
static uint64_t turns_to(const char *ip, bool is_probe)
{
	const uint64_t begun = now;

	for (unsigned turn = member_turn(m); member_next(m, now), turn == member_turn(m); now += 50)
		assert_true(now < begun + 60000);
	expect(MEMBER_FOLLOW, ip);
	assert_int_equal(member_claim(m).place.is_probe, is_probe);
	return now - begun;
}

static void a_refusal_is_an_answer_unless_it_comes_from_a_router(void **)
{
	for (int is_http = 0; is_http < 2; is_http++) {
		enter_zone();
		turns_to(HEAD, true);
		refuse(PEER_ERR_UNREACHABLE, EHOSTUNREACH);
		assert_int_equal(turns_to(BEFORE, false), LINE_DEAD_MS);
		refuse(PEER_ERR_UNREACHABLE, ENETUNREACH);
		assert_int_equal(turns_to(EARLIER, true), LINE_DEAD_MS);
		turns_to(BEFORE, false);
		turns_to(HEAD, true);
		refuse(is_http ? PEER_ERR_STATUS : PEER_ERR_UNREACHABLE,
			is_http ? LINE_HTTP_GONE : ECONNREFUSED);
		expect(MEMBER_FOLLOW, BEFORE);
		turns_to(EARLIER, false);
	}
	enter_zone();
	refuse(PEER_ERR_STATUS, LINE_HTTP_GONE);
	expect(MEMBER_FOLLOW, EARLIER);
	enter_zone();
	refuse(PEER_ERR_NONE, 0); /* as for a wrong size, or a file that does not fit on the disk */
	expect(MEMBER_FOLLOW, EARLIER);
	enter_zone();
	refuse(PEER_ERR_SILENT, 0);
	turns_to(HEAD, true);
	turns_to(BEFORE, false);
	follow((struct member_conf){});
	refuse(PEER_ERR_UNREACHABLE, EHOSTUNREACH);
	expect(MEMBER_FOLLOW, EARLIER);
}

static void only_a_list_without_sizes_lacks_a_total(void **)
{
	static struct member one;

	member_begin(&one, &(struct member_conf){.is_release = true}, 1);
	assert_true(one.watch.lacks_total);
	member_begin(&one, &(struct member_conf){.is_release = true, .total = 1}, 1);
	assert_false(one.watch.lacks_total);
	member_begin(&one, &(struct member_conf){}, 1);
	assert_false(one.watch.lacks_total);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_a_cut_it_asks_again_but_not_for_ever),
		cmocka_unit_test(a_machine_that_has_answered_may_come_back),
		cmocka_unit_test(it_waits_longer_while_its_own_service_restarts_too),
		cmocka_unit_test(a_relay_that_only_lags_blames_no_winner),
		cmocka_unit_test(bytes_that_come_after_a_poll_are_no_lead),
		cmocka_unit_test(who_needs_little_of_a_release_leaves_its_line),
		cmocka_unit_test(it_tries_one_new_line_after_wrong_bytes),
		cmocka_unit_test(the_first_member_waits_for_a_head_that_restarts),
		cmocka_unit_test(a_relay_blames_a_winner_that_has_gone_silent),
		cmocka_unit_test(it_can_return_to_a_winner_that_it_has_overtaken),
		cmocka_unit_test(a_winner_is_not_blamed_for_a_machine_behind_it),
		cmocka_unit_test(a_winner_is_not_blamed_after_a_probe),
		cmocka_unit_test(only_a_restart_on_both_sides_at_one_time_is_awaited),
		cmocka_unit_test(only_a_release_in_progress_is_left_by_who_is_ahead),
		cmocka_unit_test(the_upstream_machine_is_not_judged_for_each_chunk),
		cmocka_unit_test(the_first_member_judges_nobody),
		cmocka_unit_test(a_machine_that_is_not_ready_is_asked_again_after_a_pause),
		cmocka_unit_test(only_a_machine_with_a_position_can_be_overtaken),
		cmocka_unit_test(a_file_has_one_size_and_a_release_has_many),
		cmocka_unit_test(the_rest_of_a_release_is_not_the_heads_to_say),
		cmocka_unit_test(a_follower_polls_at_intervals),
		cmocka_unit_test(the_first_member_polls_for_the_machine_behind_it),
		cmocka_unit_test(only_a_slow_first_member_polls_less_often),
		cmocka_unit_test(no_winner_is_awaited_and_a_relay_awaits_nobody),
		cmocka_unit_test(preparing_excuses_a_stall_for_a_while),
		cmocka_unit_test(a_refusal_is_an_answer_unless_it_comes_from_a_router),
		cmocka_unit_test(only_a_list_without_sizes_lacks_a_total),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
