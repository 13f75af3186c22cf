/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/follow/modes.h"
#include "../files.h"

enum { READER = 61001, FORMER, PROGRAM };

static const struct modes alone = {.umask = 0022};
static const struct modes shared = {.umask = 0022, .reader = READER, .former = FORMER};
static const struct modes arriving = {.umask = 0022, .is_arriving = true};

static const struct sums_entry plain = {.size = MODES_SMALL};
static const struct sums_entry folder = {.kind = SUMS_FOLDER};
static const struct sums_entry key = {.access = SUMS_OWNER};
static const struct sums_entry weights = {.size = MODES_SMALL, .access = SUMS_OWNER};
static const struct sums_entry private_folder = {.kind = SUMS_FOLDER, .access = SUMS_OWNER};

static bool is_right(const struct modes *m, const struct sums_entry *e)
{
	const struct stat st = files_stat("it");
	int here = open(".", O_RDONLY);
	bool result = modes_are_right(m, e, here, "it", &st);

	close(here);
	return result;
}

/* Makes "it" with this mode, and with an ACL for `user` unless that is 0. */
static void make(const struct sums_entry *e, mode_t mode, uid_t user)
{
	remove("it");
	files_make(e->kind == SUMS_FOLDER ? "it/" : "it");
	assert_int_equal(chmod("it", mode), 0);
	if (user != 0)
		files_grant("it", FILE_ACL_ACCESS, mode, user);
}

static void correct(const struct modes *m, const struct sums_entry *e)
{
	int fd = open("it", O_RDONLY);

	assert_int_equal(modes_set(m, e, fd), 0);
	close(fd);
}

static int entries_for(uid_t user)
{
	struct file_acl acl = {};
	int count = 0;

	(void)getxattr("it", FILE_ACL_ACCESS, &acl, sizeof(acl));
	for (size_t i = 0; i < FILE_ACL_ENTRIES; i++)
		count += le16toh(acl.entries[i].e_tag) == ACL_USER &&
		         le32toh(acl.entries[i].e_id) == user;
	return count;
}

static void right_modes_are_left_alone(void **)
{
	static const struct {
		const struct sums_entry *entry;
		mode_t mode;
		uid_t user;
	} cases[] = {
		{&plain, 0644, 0},
		{&plain, 0755, 0},
		{&key, 0711, 0},
		{&weights, 0751, READER},
		{&folder, 02775, 0},
		{&key, 0600, 0},
		{&key, 0640, PROGRAM},
		{&weights, 0640, READER},
		{&private_folder, 02750, READER},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		make(cases[i].entry, cases[i].mode, cases[i].user);
		assert_true(is_right(&shared, cases[i].entry));
	}
}

static void wrong_modes_are_corrected(void **)
{
	static const struct {
		const struct modes *modes;
		const struct sums_entry *entry;
		mode_t mode;
		uid_t user;
		mode_t wanted;
		int readers, programs; /* their entries afterwards */
	} cases[] = {
		{&shared, &plain, 0666, 0, 0644, 0, 0},
		{&shared, &plain, 04644, 0, 0644, 0, 0},
		{&shared, &folder, 0700, 0, 0755, 0, 0},
		{&shared, &key, 0644, 0, 0600, 0, 0},
		{&alone, &weights, 0644, 0, 0600, 0, 0},
		{&shared, &key, 0640, READER, 0600, 0, 0},
		{&shared, &key, 0640, FORMER, 0600, 0, 0},
		{&shared, &key, 0644, PROGRAM, 0600, 0, 0},
		{&shared, &key, 04640, PROGRAM, 0600, 0, 0},
		{&arriving, &key, 0640, PROGRAM, 0600, 0, 0},
		{&arriving, &private_folder, 0750, PROGRAM, 0700, 0, 0},
		{&shared, &plain, 0664, PROGRAM, 0644, 0, 1},
		{&shared, &plain, 04755, 0, 0755, 0, 0},
		{&shared, &plain, 02755, 0, 0755, 0, 0},
		{&shared, &plain, 0700, 0, 0744, 0, 0},
		{&shared, &key, 0755, 0, 0700, 0, 0},
		{&arriving, &plain, 0755, 0, 0644, 0, 0},
		{&shared, &weights, 0600, 0, 0640, 1, 0},
		{&shared, &weights, 0600, READER, 0640, 1, 0},
		{&shared, &weights, 0600, PROGRAM, 0640, 1, 0},
		{&shared, &weights, 0640, PROGRAM, 0640, 1, 1},
		{&shared, &weights, 0650, PROGRAM, 0650, 1, 1},
		{&shared, &private_folder, 02700, 0, 02750, 1, 0},
	};

	for (size_t i = 0; i < countof(cases); i++) {
		make(cases[i].entry, cases[i].mode, cases[i].user);
		assert_false(is_right(cases[i].modes, cases[i].entry));
		correct(cases[i].modes, cases[i].entry);
		assert_int_equal(files_mode("it"), cases[i].wanted);
		assert_int_equal(entries_for(READER), cases[i].readers);
		assert_int_equal(entries_for(PROGRAM), cases[i].programs);
		assert_true(is_right(cases[i].modes, cases[i].entry));
	}
}

static void a_file_of_an_earlier_release_keeps_its_acl(void **)
{
	make(&key, 0640, PROGRAM);
	assert_int_equal(link("it", "earlier"), 0);
	assert_true(is_right(&arriving, &key));
}

static void a_folder_gets_back_the_entries_that_it_hands_down(void **)
{
	const struct sums_entry for_group = {.kind = SUMS_FOLDER, .access = SUMS_GROUP};

	make(&for_group, 0750, 0);
	files_grant("it", FILE_ACL_DEFAULT, 0750, PROGRAM);
	correct(&shared, &for_group);
	assert_int_equal(entries_for(PROGRAM), 1);
}

static void the_entry_of_a_group_stays(void **)
{
	struct file_acl acl = {};
	size_t count = 0;

	make(&plain, 0600, PROGRAM);
	file_acl_add(&acl, &count, ACL_USER_OBJ, 6, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_GROUP_OBJ, 0, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_GROUP, 4, PROGRAM);
	file_acl_add(&acl, &count, ACL_MASK, 4, FILE_ACL_NO_ID);
	file_acl_add(&acl, &count, ACL_OTHER, 0, FILE_ACL_NO_ID);
	assert_int_equal(setxattr("it", FILE_ACL_ACCESS, &acl, file_acl_len(count), 0), 0);
	correct(&alone, &plain);
	assert_int_equal(getxattr("it", FILE_ACL_ACCESS, NULL, 0), file_acl_len(count));
}

static void only_a_mode_that_an_acl_would_change_needs_a_copy(void **)
{
	assert_false(modes_is_exact(0077, &(struct sums_entry){.size = 1}));
	assert_false(modes_is_exact(0027, &(struct sums_entry){.size = 1, .access = SUMS_GROUP}));
	assert_true(modes_is_exact(0077, &(struct sums_entry){.size = 1, .access = SUMS_GROUP}));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(right_modes_are_left_alone),
		FILES_TEST(wrong_modes_are_corrected),
		FILES_TEST(a_file_of_an_earlier_release_keeps_its_acl),
		FILES_TEST(a_folder_gets_back_the_entries_that_it_hands_down),
		FILES_TEST(the_entry_of_a_group_stays),
		FILES_TEST(only_a_mode_that_an_acl_would_change_needs_a_copy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
