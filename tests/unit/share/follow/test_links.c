/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/links.h"
#include "../files.h"

static char name[] = "file", twin[] = "twin";
static const struct sums_entry plain = {.name = name};

/* Links from the folder "old", whose list has `plain`. Returns the number of names that it gains.
 */
static nlink_t links_for(struct sums_entry *wanted, size_t count)
{
	struct sums_entry had = plain;
	const struct links_folder from = {
		open("old", O_RDONLY), .sums = &(struct sums){&had, .count = 1}};
	const struct links_folder to = {
		open(".", O_RDONLY), .sums = &(struct sums){wanted, .count = count}};
	struct links links = {};

	unlink(name);
	unlink(twin);
	links_make(&links, from, to, (bool[2]){});
	links_fini(&links);
	close(from.fd);
	close(to.fd);
	return files_stat("old/file").st_nlink - 1;
}

/* The mode of the new release would otherwise change that of the running one. */
static void only_a_file_with_the_same_mode_is_linked_and_only_once(void **)
{
	files_make("old/ old/file");
	assert_int_equal(links_for((struct sums_entry[]){plain, {.name = twin}}, 2), 1);
	assert_int_equal(links_for(&(struct sums_entry){name, .kind = SUMS_EXECUTABLE}, 1), 0);
	assert_int_equal(links_for(&(struct sums_entry){name, .access = SUMS_OWNER}, 1), 0);
	assert_int_equal(links_for(&(struct sums_entry){name, .sha256 = {1}}, 1), 0);
}

static void what_others_can_change_is_not_linked(void **)
{
	struct sums_entry wanted = plain;

	files_make("old/");
	assert_int_equal(mkfifo("old/file", 0644), 0);
	assert_int_equal(links_for(&wanted, 1), 0);
	unlink("old/file");
	scratch_write("old/file", "", 0664);
	assert_int_equal(links_for(&wanted, 1), 0);
	if (chown(scratch_write("old/file", "", 0644), 61001, 61001) == 0)
		assert_int_equal(links_for(&wanted, 1), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(only_a_file_with_the_same_mode_is_linked_and_only_once),
		FILES_TEST(what_others_can_change_is_not_linked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
