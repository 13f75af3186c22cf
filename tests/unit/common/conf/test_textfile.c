/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include "conf/textfile.h"

#include "../../server/daemon/own_folder.h"

static void expect(const char *bytes, size_t len, const char *want)
{
	const char *file = folder_write_bytes(&folder, "file", bytes, len, 0640);
	char why[READABLE_TEXT_MAX];
	struct textfile t;

	assert_true(textfile_read(&t, file, TEXTFILE_MAX, why));
	assert_string_equal(t.text, want);
	assert_int_equal(t.mode & 07777, 0640);
	assert_false(t.read_only_mount);
	free(t.text);
}

static void each_way_to_save_a_text(void **)
{
	expect("", 0, "");
	expect("a\nb", 3, "a\nb");
	expect("\xef\xbb\xbf"
	       "a\r\n",
		6, "a\r\n");
	expect("a\rb\r", 4, "a\nb\n");
}

static void refuse(const char *file, const char *want)
{
	char why[READABLE_TEXT_MAX];
	struct textfile t;

	assert_false(textfile_read(&t, file, TEXTFILE_MAX, why));
	assert_null(t.text);
	assert_string_equal(why, want);
}

static void what_is_no_text_is_refused(void **)
{
	refuse(folder_path(&folder, "none"), "No such file or directory");
	refuse(folder.path, "it is a folder");
	refuse("/dev/zero", "it is not a regular file");
	assert_int_equal(mkfifo(folder_path(&folder, "fifo"), 0600), 0);
	refuse(folder_path(&folder, "fifo"), "it is not a regular file");
	refuse(folder_write_bytes(&folder, "file", "ab\0", 3, 0600),
		"it contains a NUL byte, so it is not a text file");
	refuse(folder_write_bytes(&folder, "file", "a\0b\0", 4, 0600),
		"it is UTF-16 text: save it as UTF-8");
	const char *big = folder_write(&folder, "file", "", 0600);
	assert_int_equal(truncate(big, TEXTFILE_MAX + 1), 0);
	refuse(big, "File too large: the limit is 1048576 bytes");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(each_way_to_save_a_text),
		TEST(what_is_no_text_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
