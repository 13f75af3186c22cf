/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/overtaken.h"
#include "unit/unit.h"

#include <ctype.h>

static const struct record loading = {3, .list = {'c'}};
static struct overtaken known;

/* One letter for the list of each release, from number 1. A capital is staged, and a dot was not
 * seen. */
static void hear(const char *lists)
{
	known = (struct overtaken){.has_abandoned = true};
	for (uint32_t i = 0; lists[i]; i++) {
		const struct record r = {i + 1, .list = {(uint8_t)tolower(lists[i])},
			.is_staged = isupper(lists[i])};
		if (lists[i] != '.')
			history_add(&known.history, &r);
	}
}

static bool goes_on(enum overtaken_phase phase)
{
	return overtaken_goes_on(&known, &loading, phase, false);
}

static void only_new_ordinary_releases_may_follow(void **)
{
	static const char *const good[] = {"abcd", "abcdef", "aBcd", "cbcd"};
	static const char *const bad[] = {"abc", "abcb", "abca", "abcbe", "abcded", "abcdc", "abcD",
		"abcDe", "abc.e", "abxd", "aBcb"};

	for (size_t i = 0; i < countof(good); i++) {
		hear(good[i]);
		assert_true(goes_on(OVERTAKEN_ADVANCING) && goes_on(OVERTAKEN_WHOLE));
	}
	for (size_t i = 0; i < countof(bad); i++) {
		hear(bad[i]);
		assert_false(goes_on(OVERTAKEN_ADVANCING) || goes_on(OVERTAKEN_WHOLE));
	}
}

static void a_list_is_known_from_the_record_after_it(void **)
{
	hear("..cb");
	known.history.records[1].previous[0] = 'b';
	assert_false(goes_on(OVERTAKEN_ADVANCING));
}

static void a_first_a_staged_or_an_idle_download_ends(void **)
{
	const struct record staged = {3, .list = {'c'}, .is_staged = true};

	hear("abcd");
	assert_false(goes_on(OVERTAKEN_IDLE));
	assert_false(overtaken_goes_on(&known, &staged, OVERTAKEN_ADVANCING, false));
	known.has_abandoned = false;
	assert_false(goes_on(OVERTAKEN_ADVANCING));
}

static void a_switch_needs_all_records(void **)
{
	hear("abcd");
	assert_true(overtaken_goes_on(&known, &loading, OVERTAKEN_ADVANCING, true));
	assert_false(overtaken_goes_on(&known, &loading, OVERTAKEN_WHOLE, true));
	hear("a.cd");
	assert_true(overtaken_needs_history(&known) && goes_on(OVERTAKEN_ADVANCING));
	assert_false(goes_on(OVERTAKEN_WHOLE));
}

static void a_download_outlasts_the_history(void **)
{
	hear("abc");
	for (uint8_t number = 4; number < 2 * HISTORY_MAX; number++) {
		history_add(&known.history, &(struct record){number, .list = {0, number}});
		assert_true(goes_on(OVERTAKEN_WHOLE));
	}
}

static void the_release_of_a_removed_key_is_not_finished(void **)
{
	struct record release = {10001, .list = {1}};

	/* The history is so long that it no longer has the change of signers. */
	known = (struct overtaken){.has_abandoned = true};
	for (uint8_t i = 2; i < 2 + HISTORY_MAX; i++)
		history_add(&known.history, &(struct record){20000U + i, .list = {i}});
	assert_true(overtaken_goes_on(&known, &release, OVERTAKEN_WHOLE, false));
	release.grant = (struct grant){.term = {0, 1}, .key = {1}, .name = "ci"};
	assert_false(overtaken_goes_on(&known, &release, OVERTAKEN_WHOLE, false));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_new_ordinary_releases_may_follow),
		cmocka_unit_test(a_list_is_known_from_the_record_after_it),
		cmocka_unit_test(a_first_a_staged_or_an_idle_download_ends),
		cmocka_unit_test(a_switch_needs_all_records),
		cmocka_unit_test(a_download_outlasts_the_history),
		cmocka_unit_test(the_release_of_a_removed_key_is_not_finished),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
