/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/assemble_impl.h"
#include "../files.h"

static void an_alias_goes_with_its_folder_or_when_there_are_too_many(void **)
{
	const struct store s = {.top = AT_FDCWD, .releases = open(".", O_RDONLY)};
	const char *stay = "1-000000000000/ 2-000000000000>1-000000000000 "
			   "current>releases/2-000000000000 201-000000000000>201-000000000000";
	const char *go = "3-000000000000>1-000000000000 200-000000000000>199-000000000000";

	files_make(stay);
	files_make(go);
	for (uint32_t sequence = 4; sequence < 102; sequence++)
		assert_int_equal(symlink("1-000000000000", store_name_for(sequence, 0).text), 0);
	assemble_clean(&(struct assemble_conf){.store = &s}, &(struct fault){});
	close(s.releases);
	files_assert_there(stay, true);
	files_assert_there("4-000000000000", true);
	files_assert_there(go, false);
}

static void a_release_whose_list_is_damaged_keeps_its_files(void **)
{
	const struct store s = {.top = AT_FDCWD, .releases = open(".", O_RDONLY)};
	const char *stay = "1-000000000000/ 1-000000000000/file 1-000000000000/__pycache__/";

	files_make(stay);
	files_make(".1-000000000000.old");
	assemble_clean(&(struct assemble_conf){.store = &s}, &(struct fault){});
	close(s.releases);
	files_assert_there(stay, true);
}

static void no_release_is_deleted_for_a_reserve_that_cannot_be_had(void **)
{
	const struct store s = {.top = AT_FDCWD, .releases = open(".", O_RDONLY)};

	files_make("1-000000000001/ 1-000000000001/in/");
	scratch_write(".1-000000000001.list", "# dht index 1\n# folder in\n", 0644);
	assert_false(assemble_delete_one(
		&(struct assemble_conf){.store = &s, .min_free = UINT64_C(1) << 60}, 0));
	close(s.releases);
	files_assert_there("1-000000000001/in", true);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(an_alias_goes_with_its_folder_or_when_there_are_too_many),
		FILES_TEST(a_release_whose_list_is_damaged_keeps_its_files),
		FILES_TEST(no_release_is_deleted_for_a_reserve_that_cannot_be_had),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
