/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <stdlib.h>

#include "cli/layout.h"

#define HASH "0123456789abcdef0123456789abcdef"

/* Takes ownership of cells. */
static void assert_printed(struct layout *t, json_t *cells, bool last, const char *expected)
{
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	layout_print(t, cells, last, out);
	fclose(out);
	assert_string_equal(text, expected);
	free(text);
	json_decref(cells);
}

static void assert_files(size_t limit, size_t rows, const char *expected)
{
	struct layout t = {
		.columns = {{"HASH", .cut = CUT_END}, {"N", .right = true},
			{"FILE", .cut = CUT_START}},
		.count = 3,
		.limit = limit,
	};
	json_t *cells = json_pack("[sss]", HASH, "12", "folder/\xc3\xa4/debian.iso");

	for (size_t i = 0; i < 3 * (rows - 1); i++)
		json_array_append(cells, json_array_get(cells, i));
	assert_printed(&t, cells, true, expected);
}

static void a_table_gives_up_as_little_as_it_can(void **)
{
	assert_files(0, 1,
		"HASH                               N  FILE\n" HASH
		"  12  folder/\xc3\xa4/debian.iso\n");
	assert_files(55, 1,
		"HASH                              N FILE\n" HASH
		" 12 folder/\xc3\xa4/debian.iso\n");
	assert_files(54, 1, "HASH  " HASH "\nN     12\nFILE  folder/\xc3\xa4/debian.iso\n");
	assert_files(37, 2,
		"HASH              N  FILE\n"
		"0123456789ab...  12  .../\xc3\xa4/debian.iso\n"
		"0123456789ab...  12  .../\xc3\xa4/debian.iso\n");
	assert_files(35, 2,
		"HASH  " HASH "\nN     12\nFILE  folder/\xc3\xa4/debian.iso\n\n"
		"HASH  " HASH "\nN     12\nFILE  folder/\xc3\xa4/debian.iso\n");
}

static void sentences_are_folded_between_words(void **)
{
	struct layout t = {.count = 2, .limit = 32};

	assert_printed(&t, json_pack("[ss]", "note", "one server of three is dead: " HASH), true,
		"note  one server of three is\n      dead:\n      " HASH "\n");
}

static void assert_machines(size_t limit, const char *expected)
{
	struct layout t = {.columns = {{.title = "HOST"}, {"DONE", .cut = CUT_COLUMN},
				   {"FROM", .cut = CUT_COLUMN}, {.title = "WHY"}},
		.count = 4,
		.limit = limit};

	assert_printed(&t,
		json_pack("[ssss ssss]", "web1", "1%", "web2", "its disk is very slow", "web2",
			"2%", "web3", "-"),
		true, expected);
}

static void a_column_is_left_out_only_if_folding_is_not_enough(void **)
{
	assert_machines(30, "HOST  DONE  FROM  WHY\n"
			    "web1  1%    web2  its disk is\n"
			    "                  very slow\n"
			    "web2  2%    web3  -\n");
	assert_machines(29, "HOST  DONE  WHY\n"
			    "web1  1%    its disk is very\n"
			    "            slow\n"
			    "web2  2%    -\n");
	assert_machines(18, "HOST  WHY\nweb1  its disk is\n      very slow\nweb2  -\n");
}

static void a_stream_has_one_head(void **)
{
	struct layout t = {.columns = {{.title = "A"}, {.title = "B"}}, .count = 2};

	assert_printed(&t, json_pack("[ss]", "long", "1"), false, "A     B\nlong  1\n");
	assert_printed(&t, json_pack("[ss]", "x", "2"), true, "x     2\n");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_table_gives_up_as_little_as_it_can),
		cmocka_unit_test(sentences_are_folded_between_words),
		cmocka_unit_test(a_column_is_left_out_only_if_folding_is_not_enough),
		cmocka_unit_test(a_stream_has_one_head),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
