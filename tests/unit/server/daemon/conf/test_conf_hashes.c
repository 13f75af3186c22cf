/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "daemon/conf/conf.h"

#include "base/hex.h"

#include "../own_folder.h"

#define A "a0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3"
#define B "b0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3"
#define C "C0A1A2A3A4A5A6A7A8A9AAABACADAEAFB0B1B2B3"
#define D "d0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3"

static struct hashset *read_text(const char *text, struct faults *f)
{
	const char *file = folder_write_bytes(&folder, "list", text, strlen(text), 0644);

	return conf_read_hashes(file, (struct place){}, "records.blocked_file", f);
}

static bool has(const struct hashset *set, const char *hex)
{
	uint8_t hash[64];
	int len = hex_decode(hex, strlen(hex), hash, sizeof(hash));
	struct table_key key = table_key_of((struct span){hash, (size_t)len});

	return hash_filter_blocks(&(struct hash_filter){.blocked = set}, &key);
}

static void each_way_to_write_a_line(void **)
{
	static const char *const hashes[] = {A, B, C, "cafe", D, D "000102030405060708090a0b"};
	struct faults f = {};
	struct hashset *set = read_text("\xef\xbb\xbf" A "\r\n\n# notices\n  " B " - a film\n" C
					":name\r\n \t\r\ncafe\n" A "\n" D
					"000102030405060708090a0b",
		&f);

	assert_int_equal(faults_count(&f) + f.note_count, 0);
	assert_int_equal(hashset_count(set), countof(hashes));
	for (size_t i = 0; i < countof(hashes); i++)
		assert_true(has(set, hashes[i]));
	hashset_free(set);
}

static void other_lines_are_skipped_with_a_note(void **)
{
	struct faults f = {};
	struct hashset *set = read_text(A "\n\n" B "0\n2024-05-01\ndeadline\n" A B C D "\n", &f);

	assert_int_equal(hashset_count(set), 1);
	assert_int_equal(faults_count(&f), 0);
	assert_int_equal(f.note_count, 1);
	assert_non_null(strstr(f.notes[0], "list:3 does not begin with a hash"));
	assert_non_null(strstr(f.notes[0], "4 such lines"));
	hashset_free(set);
	faults_fini(&f);
}

static void a_missing_file_is_a_fault(void **)
{
	struct faults f = {};

	assert_null(conf_read_hashes(folder_path(&folder, "none"), (struct place){}, "x", &f));
	assert_int_equal(faults_count(&f), 1);
	faults_fini(&f);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(each_way_to_write_a_line),
		TEST(other_lines_are_skipped_with_a_note),
		TEST(a_missing_file_is_a_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
