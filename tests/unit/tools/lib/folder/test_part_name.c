/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <string.h>

#include "folder/part_name.h"

#define HEX "ab000000000000000000000000000000000000000000000000000000000000cd"

static const uint8_t sha256[32] = {0xab, [31] = 0xcd};

/* Other versions of dht find these names on the disk. */
static void names_are_written_and_read(void **)
{
	static const struct {
		enum part_kind kind;
		size_t number;
		const char *path;
	} cases[] = {{PART_DOWNLOAD, 0, "a.b/" HEX ".part"},
		{PART_DOWNLOAD, 10, "a.b/" HEX ".10.part"}, {PART_LIST, 0, "a.b/" HEX ".list.part"},
		{PART_STAGED, 0, "a.b/" HEX ".new.part"}, {PART_STAGED, 2, "a.b/" HEX ".new2.part"},
		{PART_INDEX, 0, "a.b/" HEX ".index.part"}};
	char path[PART_NAME_MAX];

	for (size_t i = 0; i < countof(cases); i++) {
		enum part_kind kind = cases[i].kind;
		size_t len = strlen(cases[i].path), number = cases[i].number;
		uint8_t found[32] = {};

		assert_false(part_name_format(path, len, "a.b/c", kind, sha256, number));
		assert_true(part_name_format(path, len + 1, "a.b/c", kind, sha256, number));
		assert_string_equal(path, cases[i].path);
		assert_int_equal(part_name_parse(path, found), kind);
		assert_memory_equal(found, sha256, sizeof(found));
		assert_int_equal(
			part_name_is_unshared(path), kind == PART_DOWNLOAD || kind == PART_LIST);
	}
}

static void other_names_are_not_ours(void **)
{
	static const char *const names[] = {"", ".part", "a.part", HEX, HEX ".", HEX "0.part",
		HEX ".part.1", HEX ".part/a", HEX "part"};

	for (size_t i = 0; i < countof(names); i++)
		assert_int_equal(part_name_parse(names[i], NULL), PART_NONE);
	assert_int_equal(part_name_parse(HEX ".newer.part", NULL), PART_FOREIGN);
	assert_int_equal(part_name_parse(HEX ".1.2.part", NULL), PART_FOREIGN);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_are_written_and_read),
		cmocka_unit_test(other_names_are_not_ours),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
