/* SPDX-License-Identifier: BSD-2-Clause */
#include "one_member.h"

static void a_rack_asks_its_own_holder_first(void **)
{
	begin((struct member_conf){});
	assert_true(offer((const char *[]){"10.0.0.1", "10.0.1.10", "10.0.1.2"}, 3, 3));
	expect(MEMBER_JOIN, "10.0.1.2");
	member_joined(m, 404, NULL, now);
	expect(MEMBER_JOIN, "10.0.1.10");
	member_joined(m, 404, NULL, now);
	expect(MEMBER_JOIN, "10.0.0.1");
}

static void an_idle_holder_is_preferred_and_a_busy_one_will_do(void **)
{
	begin((struct member_conf){});
	assert_true(offer((const char *[]){HEAD, "10.0.1.2", "10.9.0.1"}, 3, 2));
	assert_true(expect(MEMBER_JOIN, HEAD).join.if_idle);
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_true(expect(MEMBER_JOIN, "10.0.1.2").join.if_idle);
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_false(expect(MEMBER_JOIN, HEAD).join.if_idle);
}

static void far_holders_are_asked_when_all_near_ones_refuse(void **)
{
	const char *const holders[] = {HEAD, "10.9.0.1", "10.9.0.2"};

	begin((struct member_conf){});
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

static void the_rest_of_a_file_may_be_too_small_for_a_line(void **)
{
	begin((struct member_conf){.size = TOTAL - LINE_BYTES_MIN});
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	begin((struct member_conf){.size = TOTAL - LINE_BYTES_MIN + 1});
	assert_false(offer((const char *[]){HEAD}, 1, 1));
	begin((struct member_conf){.size = TOTAL - LINE_FILE_MIN + 1, .is_paced = true});
	assert_false(offer((const char *[]){HEAD}, 1, 1));
}

/* Providers at 10.0.1.100 and the following addresses, all near. */
static struct sources *holders(size_t count)
{
	static struct sources s;
	struct addr one = at("10.0.1.100");

	sources_init(&s, &sources_patient);
	for (size_t i = 0; i < count; i++, one.ip.b[15]++) {
		struct provider *added = sources_get(&s, &one);
		added->size = TOTAL;
		added->is_near = true;
	}
	return &s;
}

static void it_names_its_address_that_is_nearest_to_the_head(void **)
{
	const struct line_addresses own = {{at("10.7.0.1"), at(SELF), at("10.0.2.1")}, .count = 3};

	begin((struct member_conf){});
	member_opened(m, &own);
	struct addr self = member_view(m).self;
	assert_true(addr_equal(&self, &own.at[0]));
	/* Another dht share on this machine may be the holder. */
	assert_true(offer((const char *[]){SELF}, 1, 1));
	self = expect(MEMBER_JOIN, SELF).join.member;
	assert_true(addr_equal(&self, &own.at[1]));
}

static void a_join_has_the_zone_and_what_a_release_lacks(void **)
{
	begin((struct member_conf){.is_release = true, .anchor = {7}, .total = 30, .size = 10});
	member_opened(m, &(struct line_addresses){{at(SELF)}, 1, .zone = "west"});
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	const struct line_join join = expect(MEMBER_JOIN, HEAD).join;
	assert_string_equal(join.label, "west");
	assert_int_equal(join.anchor[0], 7);
	assert_int_equal(join.total, 20);
}

static void a_line_is_wanted_once_and_for_a_known_size(void **)
{
	const struct addr head = at(HEAD);

	begin((struct member_conf){.is_release = true});
	assert_true(member_wants_line(m, 1));
	assert_false(member_wants_line(m, UINT64_MAX));
	follow((struct member_conf){});
	assert_false(member_wants_line(m, TOTAL));
	member_quit(m);
	member_found_winner(m, &head, now);
	expect(MEMBER_LOAD, NULL);
}

static void a_liar_heads_no_line(void **)
{
	struct sources *s = holders(2);

	begin((struct member_conf){});
	s->all[0].has_lied = true;
	assert_true(member_found_holders(m, s, now));
	expect(MEMBER_JOIN, "10.0.1.101");
}

static void only_so_many_holders_are_asked(void **)
{
	unsigned asked = 0;

	begin((struct member_conf){});
	assert_true(member_found_holders(m, holders(100), now));
	for (; member_next(m, now).verb == MEMBER_JOIN; asked++)
		member_joined(m, 404, NULL, now);
	assert_int_equal(asked, 32);
	assert_false(member_found_holders(m, holders(100), now));
}

static void joins_without_progress_slow_down_and_end(void **)
{
	unsigned joins = 1;

	follow((struct member_conf){});
	for (;; joins++) {
		refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
		if (member_view(m).state == MEMBER_ALONE)
			break;
		if (joins >= 2)
			now = expect(MEMBER_PAUSE, NULL).until_ms;
		expect(MEMBER_JOIN, HEAD);
		give_ticket(3, 2);
	}
	assert_int_equal(joins, 12);
	expect(MEMBER_LOAD, NULL);
}

static void after_three_busy_holders_it_insists_on_the_first(void **)
{
	begin((struct member_conf){});
	assert_true(member_found_holders(m, holders(6), now));
	member_joined(m, 404, NULL, now);
	for (int i = 0; i < 3; i++)
		member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_false(expect(MEMBER_JOIN, "10.0.1.101").join.if_idle);
	/* If it still says that it is busy, that is a refusal. */
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_true(expect(MEMBER_JOIN, "10.0.1.104").join.if_idle);
}

static void a_busy_far_holder_will_do_too(void **)
{
	begin((struct member_conf){});
	assert_true(offer((const char *[]){"10.9.0.1", "10.9.0.2"}, 2, 0));
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	assert_false(expect(MEMBER_JOIN, "10.9.0.1").join.if_idle);
}

static void the_only_holder_may_not_say_that_it_is_busy(void **)
{
	begin((struct member_conf){});
	assert_true(offer((const char *[]){HEAD}, 1, 1));
	member_joined(m, LINE_HTTP_PASSED, NULL, now);
	expect(MEMBER_LOAD, NULL);
}

static void a_displaced_member_asks_a_silent_head_three_times(void **)
{
	follow((struct member_conf){});
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	for (int i = 0; i < 3; i++) {
		expect(MEMBER_JOIN, HEAD);
		assert_true(member_view(m).is_placed);
		member_joined(m, 0, NULL, now);
	}
	expect(MEMBER_LOAD, NULL);
}

/* Lags behind another zone, through a full link. */
static void offer_position(void)
{
	struct line_status far = {LINE_MEMBER, .total = TOTAL, .rtt_ms = 1, .zone = "far"};
	struct addr to;

	follow((struct member_conf){});
	for (uint64_t i = 0; member_next(m, now).verb == MEMBER_FOLLOW; i++) {
		assert_true(i < 100);
		far.size = i * 1000000;
		progress((struct member_progress){.size = i * 1000, .transferred = i * 1000});
		bool polls = member_poll(m, now, &to);
		now += i == 0 ? 1 : 300;
		if (polls)
			member_polled(m, &far, now);
	}
	assert_int_equal(expect(MEMBER_JOIN, HEAD).join.reason, LINE_FAR);
}

static void an_entrance_keeps_the_position_that_a_silent_head_does_not_take(void **)
{
	offer_position();
	for (int i = 0; i < 3; i++)
		member_joined(m, 0, NULL, now += 100);
	expect(MEMBER_FOLLOW, BEFORE);
	refuse(PEER_ERR_STATUS, LINE_HTTP_PASSED);
	now += 1000;
	assert_int_equal(expect(MEMBER_JOIN, HEAD).join.reason, LINE_OVERTAKEN);
	offer_position();
	member_joined(m, 404, NULL, now);
	expect(MEMBER_LOAD, NULL);
}

/* Its speed may have been measured far too low, so it does not have to report `narrow`. */
static void an_entrance_announces_itself_once_it_has_found_the_link_narrow(void **)
{
	follow((struct member_conf){});
	member_polled(m, &(struct line_status){LINE_MEMBER, .zone = "far"}, now);
	assert_false(member_view(m).enters_narrow_link);
	offer_position();
	give_ticket(3, 2);
	assert_true(member_view(m).enters_narrow_link);
	hear(0);
	assert_false(member_view(m).enters_narrow_link);
	offer_position();
	member_quit(m);
	assert_false(member_view(m).enters_narrow_link);
}

static void a_latecomer_keeps_the_head_from_beginning_a_new_line(void **)
{
	const struct addr head = at(HEAD);

	begin((struct member_conf){});
	member_found_line(m, &head, now);
	const struct line_join join = expect(MEMBER_JOIN, HEAD).join;
	assert_true(join.reason == LINE_OVERTAKEN && !join.if_idle);
	give_ticket(3, 2);
	expect(MEMBER_FOLLOW, BEFORE);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rack_asks_its_own_holder_first),
		cmocka_unit_test(an_idle_holder_is_preferred_and_a_busy_one_will_do),
		cmocka_unit_test(far_holders_are_asked_when_all_near_ones_refuse),
		cmocka_unit_test(the_rest_of_a_file_may_be_too_small_for_a_line),
		cmocka_unit_test(it_names_its_address_that_is_nearest_to_the_head),
		cmocka_unit_test(a_join_has_the_zone_and_what_a_release_lacks),
		cmocka_unit_test(a_line_is_wanted_once_and_for_a_known_size),
		cmocka_unit_test(a_liar_heads_no_line),
		cmocka_unit_test(only_so_many_holders_are_asked),
		cmocka_unit_test(joins_without_progress_slow_down_and_end),
		cmocka_unit_test(after_three_busy_holders_it_insists_on_the_first),
		cmocka_unit_test(a_displaced_member_asks_a_silent_head_three_times),
		cmocka_unit_test(an_entrance_keeps_the_position_that_a_silent_head_does_not_take),
		cmocka_unit_test(an_entrance_announces_itself_once_it_has_found_the_link_narrow),
		cmocka_unit_test(a_latecomer_keeps_the_head_from_beginning_a_new_line),
		cmocka_unit_test(a_busy_far_holder_will_do_too),
		cmocka_unit_test(the_only_holder_may_not_say_that_it_is_busy),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
