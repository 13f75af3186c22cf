/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <stdio.h>

#include "session/survey.h"

static struct survey survey;

/* Adds a server's answer. members is NULL for a dead one. */
static void answers(const char *server, const char *cluster, const char *members)
{
	struct survey_answer *a = &survey.answers[survey.asked.count];

	server_names_add(&survey.asked, server);
	*a = (struct survey_answer){.server = server, .error = members ? 0 : DHT_ERR_TIMEOUT};
	snprintf(a->info.name, sizeof(a->info.name), "%s", cluster);
	server_names_add(&a->members, members);
}

/* Checks the choice among all that were asked, and starts a new survey. */
static void assert_chooses(const char *name, const char *server, const char *rival_server)
{
	const struct survey_answer *rival, *a = survey_choose(&survey, &survey.asked, name, &rival);

	assert_string_equal(a ? a->server : "", server);
	assert_string_equal(rival ? rival->server : "", rival_server);
	survey.asked.count = 0;
}

static void dead_servers_are_passed_over(void **)
{
	answers("a", "", NULL);
	assert_chooses(NULL, "", "");
	answers("a", "", NULL);
	answers("b", "x", "b, d");
	assert_chooses("x", "b", "");
}

static void a_stranger_at_an_old_address_is_outvoted(void **)
{
	answers("a", "x", "a, p, q, r");
	answers("b", "x", "b, c");
	answers("c", "", NULL);
	assert_chooses("x", "b", "");
	answers("a", "y", "a");
	answers("b", "x", "b");
	assert_chooses("x", "b", "");
}

static void a_tie_is_reported(void **)
{
	answers("a", "x", "a");
	answers("b", "x", "b, d");
	assert_chooses("x", "a", "b");
}

static void a_server_that_lists_nobody_is_no_rival(void **)
{
	answers("a", "x", "");
	assert_chooses("x", "", "");
}

static void a_name_and_an_address_are_one_cluster(void **)
{
	answers("dht.example.org", "x", "a, b");
	answers("b", "x", "b, a");
	assert_chooses("x", "dht.example.org", "");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dead_servers_are_passed_over),
		cmocka_unit_test(a_stranger_at_an_old_address_is_outvoted),
		cmocka_unit_test(a_tie_is_reported),
		cmocka_unit_test(a_server_that_lists_nobody_is_no_rival),
		cmocka_unit_test(a_name_and_an_address_are_one_cluster),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
