/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "share/serve/discovery.h"

static struct survey survey;

/* Adds a server's answer. members is NULL for a dead one. */
static void answers(const char *server, const char *members)
{
	struct survey_answer *a = &survey.answers[survey.asked.count];

	server_names_add(&survey.asked, server);
	*a = (struct survey_answer){.server = server, .error = members ? 0 : DHT_ERR_TIMEOUT};
	server_names_add(&a->members, members);
}

/* Checks the list that follows if the last server is believed, and starts a new survey. */
static void assert_merges(size_t live, const char *expected)
{
	char text[DISCOVERY_TEXT_MAX];
	struct server_names next;

	assert_int_equal(
		discovery_merge(&survey, &survey.answers[survey.asked.count - 1], &next), live);
	server_names_format(&next, text, sizeof(text));
	assert_string_equal(text, expected);
	survey.asked.count = 0;
}

static void the_dead_go_last_and_strangers_go(void **)
{
	answers("10.0.0.1", NULL);
	answers("10.0.0.2", "10.0.0.2");
	answers("10.0.0.3", "10.0.0.3, 10.0.0.4");
	assert_merges(2, "10.0.0.3, 10.0.0.4, 10.0.0.1");
}

static void a_member_out_of_reach_is_not_asked_first(void **)
{
	answers("10.0.0.1", NULL);
	answers("10.0.0.2", "10.0.0.2, 10.0.0.1, fe80::1");
	assert_merges(1, "10.0.0.2, 10.0.0.1");
}

static void only_live_servers_push_others_out(void **)
{
	answers("10.0.0.1", NULL);
	answers("10.0.0.2", NULL);
	answers("::1", "::1, ::2, ::3, ::4, ::5, ::6, ::7");
	assert_merges(7, "::1, ::2, ::3, ::4, ::5, ::6, ::7, 10.0.0.1");
}

static void a_host_name_is_first_while_it_answers(void **)
{
	answers("10.0.0.1", NULL);
	answers("dead.example", NULL);
	answers("dht.example", "10.0.0.1, 10.0.0.2");
	assert_merges(2, "dht.example, 10.0.0.2, 10.0.0.1, dead.example");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_dead_go_last_and_strangers_go),
		cmocka_unit_test(a_member_out_of_reach_is_not_asked_first),
		cmocka_unit_test(only_live_servers_push_others_out),
		cmocka_unit_test(a_host_name_is_first_while_it_answers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
