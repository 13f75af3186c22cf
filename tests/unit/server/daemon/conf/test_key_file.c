/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hex.h"
#include "conf/secret.h"
#include "daemon/conf/key_file.h"

#include "../own_folder.h"

/* The service may not change any owner (SystemCallFilter=~@privileged in dht.service). */
int fchown(int, uid_t, gid_t)
{
	errno = EPERM;
	return -1;
}

/* Makes one key for each letter: "ab" gives two keys. */
static struct seal_keys keys_of(const char *letters)
{
	struct seal_keys keys = {.count = strlen(letters)};

	for (size_t i = 0; i < keys.count; i++) {
		memset(keys.key[i].key, letters[i], SEAL_KEY_LEN);
		keys.key[i].id = seal_key_id(keys.key[i].key);
	}
	return keys;
}

#define HEX4(x)  x x x x
#define HEX32(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x) HEX4(x)
#define A        HEX32("61")
#define B        HEX32("62")
#define C        HEX32("63")

static void expect(const char *old, const char *letters, const char *want)
{
	struct seal_keys keys = keys_of(letters);
	char *text = key_file_text(old, &keys, 1795305600);

	assert_string_equal(text, want);
	secret_free(text);
}

static void comments_go_with_their_keys(void **)
{
	static const char old[] = "# ours\n\n# of May\n" A " # here\n# of June\n" B "\n\n# the end";

	expect(old, "ab", "# ours\n\n# of May\n" A " # here\n# of June\n" B "\n\n# the end\n");
	expect(old, "ba", "# ours\n\n# of June\n" B "\n# of May\n" A " # here\n\n# the end\n");
	expect(old, "b", "# ours\n\n# of June\n" B "\n\n# the end\n");
	expect(A "\n" B, "b", B "\n");
	expect(A "\n" B, "ba", B "\n" A "\n");
	expect("\n" A "\n\n" B, "ba", "\n" B "\n" A "\n\n");
	expect("\n" A "\n\n" B, "b", "\n" B "\n\n");
	/* The line "no key" would make the next start fail, so it is removed. */
	expect("# x\nno key\n" A "\n0123\n# y\n", "a", "# x\n" A "\n# y\n");
}

static void new_keys_get_a_comment(void **)
{
	char want[300], comment[60];
	struct seal_keys c = keys_of("c");

	snprintf(comment, sizeof(comment), "# dht cluster key %02x, added 2026-11-22\n",
		c.key[0].id);
	snprintf(want, sizeof(want), A "\n%s" C "\n", comment);
	expect(A "\n", "ac", want);
	snprintf(want, sizeof(want), A "\n%s" C "\n\n# the end\n", comment);
	expect(A "\n\n# the end", "ac", want);
	snprintf(want, sizeof(want), "%s" C "\n", comment);
	expect("", "c", want);
	expect(NULL, "c", want);
	/* A key in a comment does not count. */
	snprintf(want, sizeof(want), "# " C "\n%s" C "\n", comment);
	expect("# " C "\n", "c", want);
}

static void expect_file(const char *path, const char *letters)
{
	struct seal_keys want = keys_of(letters), got;
	struct faults f = {};

	assert_int_equal(key_file_read(path, (struct place){.file = path}, "x", &got, &f), 0);
	assert_int_equal(got.count, want.count);
	for (size_t i = 0; i < want.count; i++)
		assert_memory_equal(got.key[i].key, want.key[i].key, SEAL_KEY_LEN);
	faults_fini(&f);
}

static void the_file_is_replaced(void **)
{
	char path[600], link[600], fresh[610], reason[KEY_FILE_REASON];
	struct seal_keys keys = keys_of("ca");
	struct stat before, after;

	snprintf(path, sizeof(path), "%s",
		folder_write(&folder, "key", "# x\n" A "\n" B "\n", 0640));
	snprintf(link, sizeof(link), "%s", folder_path(&folder, "link"));
	snprintf(fresh, sizeof(fresh), "%s", folder_write(&folder, "key.new", "left behind", 0600));
	assert_int_equal(symlink("key", link), 0);
	assert_int_equal(stat(path, &before), 0);
	assert_int_equal(key_file_write(link, &keys, reason), 0);
	expect_file(path, "ca");
	assert_int_equal(lstat(link, &after), 0);
	assert_true(S_ISLNK(after.st_mode));
	assert_int_equal(stat(path, &after), 0);
	assert_int_equal(after.st_mode & 07777, 0640);
	assert_int_not_equal(after.st_ino, before.st_ino);
	assert_int_equal(access(fresh, F_OK), -1);
}

static void what_cannot_be_written_stays(void **)
{
	char path[600], reason[KEY_FILE_REASON];
	struct seal_keys keys = keys_of("ca");

	assert_int_equal(key_file_write("/nowhere/key", &keys, reason), -1);
	assert_string_equal(reason, "dhtd cannot find /nowhere/key: No such file or directory");
	snprintf(path, sizeof(path), "%s", folder_write(&folder, "key", A "\n", 0644));
	assert_int_equal(key_file_write(path, &keys, reason), -1);
	assert_non_null(strstr(reason, "others must not be able to read"));
	assert_int_equal(chmod(path, 0600), 0);
	/* A folder has the name of the file that would be written first. */
	assert_int_equal(mkdir(folder_path(&folder, "key.new"), 0700), 0);
	assert_int_equal(key_file_write(path, &keys, reason), -1);
	assert_non_null(strstr(reason, "dhtd cannot write"));
	assert_non_null(strstr(reason, "/key: "));
	assert_int_equal(rmdir(folder_path(&folder, "key.new")), 0);
	expect_file(path, "a");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(comments_go_with_their_keys),
		cmocka_unit_test(new_keys_get_a_comment),
		TEST(the_file_is_replaced),
		TEST(what_cannot_be_written_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
