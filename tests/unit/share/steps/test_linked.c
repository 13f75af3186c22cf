/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/steps/linked.h"
#include "base/exitcode.h"
#include "unit/unit.h"

/* Returns the hint, or "" if the values pass. second may be NULL. */
static const char *mistake(const char *first, const char *second)
{
	static struct fault f;

	f = (struct fault){};
	int status = linked_check(
		&(struct linked){(const char *[]){first, second}, second ? 2 : 1}, &f);
	assert_int_equal(status, f.hint[0] ? EXIT_USAGE : 0);
	return f.hint;
}

static void values_are_checked(void **)
{
	static const char *const cases[][3] = {{"a", NULL, "give NAME=TARGET"},
		{"=/t", NULL, "inside the release"}, {"/a=/t", NULL, "inside the release"},
		{"a/=/t", NULL, "inside the release"}, {"a//b=/t", NULL, "inside the release"},
		{"./a=/t", NULL, "inside the release"}, {"a/../b=/t", NULL, "inside the release"},
		{"..=/t", NULL, "inside the release"}, {"a/.dht-new=/t", NULL, "uses that NAME"},
		{"ab00000000000000000000000000000000000000000000000000000000000000.part=/t", NULL,
			"uses that NAME"},
		{"a=", NULL, "absolute"}, {"a=t", NULL, "absolute"}, {"a=/t", "a=/u", "another"},
		{"a=/t", "a/b=/u", "another"}, {"a/b=/t", "a=/u", "another"}};

	for (size_t i = 0; i < countof(cases); i++)
		assert_non_null(strstr(mistake(cases[i][0], cases[i][1]), cases[i][2]));
	assert_string_equal(mistake(".e=/t=u", ".../a b=/"), "");
	assert_string_equal(mistake("a/b=/t", "a/bc=/t"), "");
}

static void only_once_without_links_is_refused_after_a_follower_with_links(void **)
{
	for (unsigned bits = 0; bits < 16; bits++) {
		const struct linked_start start = {.is_once = bits & 1,
			.had_links = bits & 2,
			.has_links = bits & 4,
			.was_removed = bits & 8};
		assert_int_equal(linked_check_start(start, "f", &(struct fault){}),
			bits == 3 ? EXIT_USAGE : 0);
	}
}

static void current_is_found_in_a_target_that_stays_below_it(void **)
{
	static const char *const cases[][2] = {{"/a/current", "/current"},
		{"/a/current/b/current/", "/current/b/current/"}, {"/a/../b/current", "/current"},
		{"/a/current/..b", "/current/..b"}, {"/a/currents", "none"}, {"/a/b", "none"},
		{"/a/current/b/../../c", "none"}, {"/a/current/..", "none"}};

	for (size_t i = 0; i < countof(cases); i++) {
		const char *found = linked_find_current(cases[i][0]);
		assert_string_equal(found ? found : "none", cases[i][1]);
	}
}

static void lengths_have_limits(void **)
{
	char text[PATH_MAX + 1] = "";

	snprintf(text, sizeof(text), "%0*d=/t", NAME_MAX, 0);
	assert_string_equal(mistake(text, NULL), "");
	snprintf(text, sizeof(text), "%0*d=/t", NAME_MAX + 1, 0);
	assert_string_equal(mistake(text, NULL), "NAME is too long");
	snprintf(text, sizeof(text), "a=/%0*d", PATH_MAX - 3, 0);
	assert_string_equal(mistake(text, NULL), "it is too long");
}

static void a_list_may_have_the_name_or_lack_its_folder(void **)
{
	static const char *const cases[][2] = {{"new=/t", ""}, {"empty/new=/t", ""},
		{"full/new=/t", ""}, {"file=/t", "that name itself"},
		{"link=/t", "that name itself"}, {"empty=/t", "that name itself"},
		{"full=/t", "that name itself"}, {"file/new=/t", "no folder file"},
		{"link/new=/t", "no folder link"}, {"full/more/new=/t", "no folder full/more"}};
	struct sums_entry entries[] = {{(char[]){"empty"}, .kind = SUMS_FOLDER},
		{.name = (char[]){"file"}}, {.name = (char[]){"full/file"}},
		{(char[]){"link"}, .kind = SUMS_LINK}};
	struct linked_item item;

	for (size_t i = 0; i < countof(cases); i++) {
		struct fault f = {};
		linked_get(&(struct linked){cases[i], 1}, 0, &item);
		assert_string_equal(item.target, "/t");
		int status = linked_find_clash(&item, &(struct sums){entries, .count = 4}, &f);
		assert_int_equal(status, cases[i][1][0] ? EXIT_FAILED : 0);
		assert_non_null(strstr(f.message, cases[i][1]));
	}
}

static struct channel_state records;
static struct course course = {.state = &records};
static struct keep_worked worked;
static struct history history;

static uint64_t id_of(uint8_t list)
{
	return keep_list_id((uint8_t[32]){list});
}

/* Whether release 9 with this list is a way back. */
static bool is_way_back(uint8_t list, uint32_t arrived)
{
	return linked_is_way_back(&course, &(struct linked_past){&worked, &history, arrived},
		&(struct record){9, .list = {list}});
}

static void a_way_back_leads_to_older_files_or_to_some_that_have_worked(void **)
{
	history_add(&history, &(struct record){1, .list = {'a'}});
	history_add(&history, &(struct record){2, .list = {'b'}, .is_staged = true});
	history_add(&history, &(struct record){5, .list = {'e'}});
	history_add(&history, &(struct record){9, .list = {'i'}});
	assert_true(is_way_back('a', 4) && is_way_back('e', 0));
	assert_false(is_way_back('b', 4) || is_way_back('e', 4) || is_way_back('i', 0));
	assert_false(linked_is_way_back(&course, &(struct linked_past){&worked, &history, 4},
		&(struct record){9, .list = {'a'}, .is_staged = true}));
	records.record = (struct record){9, .list = {'a'}};
	assert_true(is_way_back('a', 4));
	records.before.sequence = 8;
	assert_true(!is_way_back('a', 4) && is_way_back('e', 0));
	course.current.list = id_of('d');
	worked = (struct keep_worked){{id_of('f')}, 1, .left = id_of('g')};
	assert_true(is_way_back('d', 4) && is_way_back('f', 4) && is_way_back('g', 4));
}

static void a_revert_is_none_to_files_that_were_refused_and_a_rollback_in_batches_is(void **)
{
	const struct linked_past past = {&worked, &history, 4};

	history_add(&history, &(struct record){1, .list = {'a'}});
	records = (struct channel_state){
		{9, .list = {'a'}}, {.sequence = 7}, {8, .list = {'x'}, {'a'}, .is_staged = true}};
	assert_true(is_way_back('a', 4));
	records.staged = (struct record){10, .list = {'y'}, {'y'}, .is_staged = true};
	assert_true(linked_is_way_back(&course, &past, &records.staged));
	assert_false(is_way_back('a', 4));
	records.record.list[0] = 'y';
	assert_false(linked_is_way_back(&course, &past, &records.staged));
}

static void a_refusal_is_final_for_a_new_release_or_with_the_whole_history(void **)
{
	const struct record second = {2, .list = {'b'}},
			    staged = {3, .list = {'c'}, .is_staged = true};

	records = (struct channel_state){.record = second};
	history = (struct history){};
	assert_true(linked_knows_enough(&course, &history, &staged));
	assert_false(linked_knows_enough(&course, &history, &second));
	history_add(&history, &second);
	assert_false(linked_knows_enough(&course, &history, &second));
	history_add(&history, &(struct record){1, .list = {'a'}});
	assert_true(linked_knows_enough(&course, &history, &second));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_are_checked),
		cmocka_unit_test(only_once_without_links_is_refused_after_a_follower_with_links),
		cmocka_unit_test(current_is_found_in_a_target_that_stays_below_it),
		cmocka_unit_test(lengths_have_limits),
		cmocka_unit_test(a_list_may_have_the_name_or_lack_its_folder),
		cmocka_unit_test(a_way_back_leads_to_older_files_or_to_some_that_have_worked),
		cmocka_unit_test(
			a_revert_is_none_to_files_that_were_refused_and_a_rollback_in_batches_is),
		cmocka_unit_test(a_refusal_is_final_for_a_new_release_or_with_the_whole_history),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
