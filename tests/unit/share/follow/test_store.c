/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/store.h"
#include "../files.h"

#define ONE "1-000000000000"
#define TWO "2-000000000000"

static bool opens(const char *path, struct store_use use)
{
	struct store s;
	int status = store_open(
		&s, scratch_path(path), &(struct channel){}, use, &(struct fault){});

	store_close(&s);
	return status == 0;
}

static void a_current_of_the_user_is_not_replaced(void **)
{
	const struct store_use takes_over = {.takes_over = true};
	const char *own = "a/ a/current b/ b/current>versions/" ONE " c/ c/current>releases/" ONE
			  ".mine d/ d/current/ d/current/file e/ e/current/";

	files_make(own);
	assert_false(opens("a", takes_over));
	assert_false(opens("b", takes_over));
	assert_false(opens("c", takes_over));
	assert_false(opens("d", takes_over));
	assert_false(opens("e", (struct store_use){}));
	files_assert_there(own, true);
}

static void folders_without_files_give_way(void **)
{
	files_make("a/ a/current/ b/ b/current/ b/current/in/");
	assert_true(opens("a", (struct store_use){.takes_over = true}));
	assert_true(opens("b", (struct store_use){.takes_over = true}));
	files_assert_there("a/current b/current", false);
}

static void a_switch_spares_what_the_user_has_put_there_since(void **)
{
	const struct store_name name = store_name_for(1, 0);
	struct store s = {.top = AT_FDCWD, .releases = AT_FDCWD};

	files_make("current");
	assert_int_equal(store_current(&s, &(struct store_name){}).sequence, 0);
	assert_int_not_equal(store_switch(&s, &name, &name, &(struct fault){}), 0);
	assert_true(S_ISREG(files_stat("current").st_mode));
}

static void a_switch_makes_an_alias_only_if_it_is_missing(void **)
{
	const struct store_name one = store_name_for(1, 0), two = store_name_for(2, 0);
	struct store s = {.top = AT_FDCWD, .releases = AT_FDCWD};
	struct store_name folder;

	files_make(ONE "/");
	assert_int_equal(store_switch(&s, &one, &one, &(struct fault){}), 0);
	assert_int_equal(store_switch(&s, &two, &one, &(struct fault){}), 0);
	assert_int_equal(link(TWO, "witness"), 0);
	assert_int_equal(store_switch(&s, &two, &one, &(struct fault){}), 0);
	assert_int_equal(files_stat(TWO).st_nlink, 2);
	assert_int_equal(store_current(&s, &folder).sequence, 2);
	assert_string_equal(folder.text, ONE);
}

static void only_exact_names_are_releases(void **)
{
	static const uint32_t expected[] = {
		[STORE_WHOLE] = 1, [STORE_ALIAS] = 2, [STORE_LEFT_OVER] = 3};
	const struct store s = {.releases = AT_FDCWD};
	struct store_name *names;

	files_make(ONE "/ ." ONE ".list " TWO ">" ONE " 3-000000000000/");
	files_make("..old ." ONE ".old.copy " TWO ".mine>" ONE);
	for (enum store_state in = STORE_WHOLE; in <= STORE_LEFT_OVER; in++) {
		assert_int_equal(store_list(&s, in, &names), expected[in] != 0);
		assert_int_equal(names[0].sequence, expected[in]);
		free(names);
	}
}

static void the_folder_of_the_releases_follows_the_umask(void **)
{
	files_make("releases/");
	assert_int_equal(chmod("releases", 02700), 0);
	assert_true(opens(".", (struct store_use){}));
	assert_int_equal(files_mode("releases"), 02755);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(a_current_of_the_user_is_not_replaced),
		FILES_TEST(folders_without_files_give_way),
		FILES_TEST(a_switch_spares_what_the_user_has_put_there_since),
		FILES_TEST(a_switch_makes_an_alias_only_if_it_is_missing),
		FILES_TEST(only_exact_names_are_releases),
		FILES_TEST(the_folder_of_the_releases_follows_the_umask),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
