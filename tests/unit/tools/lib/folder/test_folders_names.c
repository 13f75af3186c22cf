/* SPDX-License-Identifier: BSD-2-Clause */
#include "rig.h"

#include <fcntl.h>

#include "folder/beneath.h"

static int make_files(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	mkdir(scratch_path("d"), 0700);
	mkdir(scratch_path("d/sub"), 0700);
	scratch_write("d/a", "first", 0600);
	scratch_write("d/sub/b", "second", 0600);
	return 0;
}

/* Makes d/claimed, which is believed to have "claim" until it is read. */
static struct stat begin_with_claim(struct rig *r, long mtime_ns)
{
	const struct timespec times[] = {{}, {1000, mtime_ns}};

	uint8_t sha256[32];
	struct stat st;

	rig_begin(r, scratch_path("d"), NULL);
	rig_complete(r);
	scratch_write("claimed", "truth", 0600);
	assert_int_equal(rename(scratch_path("claimed"), scratch_path("d/claimed")), 0);
	assert_int_equal(utimensat(AT_FDCWD, scratch_path("d/claimed"), times, 0), 0);
	assert_int_equal(stat(scratch_path("d/claimed"), &st), 0);
	const struct stamp stamp = stamp_of(&st, 0);
	sha256_of("claim", sha256);
	folders_vouch(r->folders, &stamp, sha256, NULL);
	rig_wait(r, "claim", true);
	return st;
}

static void link_name(const char *from, const char *to)
{
	assert_int_equal(link(scratch_path(from), scratch_path(to)), 0);
}

static void remove_name(const char *name)
{
	assert_int_equal(unlink(scratch_path(name)), 0);
}

static void expect_claim(struct rig *r, size_t files)
{
	rig_run(r, 3000);
	rig_complete(r);
	assert_int_equal(r->status.hashed, files);
	assert_false(directory_has(&r->dht, "truth"));
	close(rig_open(r, "claim"));
}

static void names_come_and_go_and_the_file_is_not_read(void **)
{
	struct rig r;

	begin_with_claim(&r, 1);
	link_name("d/claimed", "d/2");
	mkdir(scratch_path("d/fresh"), 0700);
	link_name("d/claimed", "d/fresh/3");
	expect_claim(&r, 5);
	remove_name("d/claimed");
	link_name("d/2", "d/4"); /* so the number of links stays the same */
	expect_claim(&r, 5);
	remove_name("d/2");
	remove_name("d/4");
	expect_claim(&r, 3);
	remove_name("d/fresh/3");
	rig_wait(&r, "claim", false);
	rig_end(&r);
}

/* As with the highest --keep of dht follow, while a further release arrives. */
static void nor_is_a_file_with_a_thousand_names(void **)
{
	constexpr size_t names = 1000;
	char name[32];
	struct rig r;

	begin_with_claim(&r, 1);
	for (size_t i = 0; i < names; i++) {
		snprintf(name, sizeof(name), "d/%zu", i);
		link_name("d/claimed", name);
	}
	expect_claim(&r, 3 + names);
	link_name("d/claimed", "d/next");
	remove_name("d/claimed");
	expect_claim(&r, 3 + names);
	for (size_t i = 0; i < names; i++) {
		snprintf(name, sizeof(name), "d/%zu", i);
		remove_name(name);
	}
	rig_end(&r);
	remove_name("d/next");
}

static void nor_is_it_if_the_events_are_lost(void **)
{
	struct rig r;

	begin_with_claim(&r, 1);
	link_name("d/claimed", "d/sub/2");
	link_name("d/claimed", "d/3");
	expect_claim(&r, 5);
	for (int i = 0; i <= 16384; i++)
		assert_int_equal(chmod(scratch_path(i % 2 ? "d/a" : "d/sub/b"), 0600), 0);
	remove_name("d/3");
	remove_name("d/sub/2");
	expect_claim(&r, 3);
	rig_end(&r);
	remove_name("d/claimed");
}

static void a_new_name_does_not_hide_a_write(void **)
{
	struct rig r;

	const struct stat st = begin_with_claim(&r, 1);
	link_name("d/claimed", "d/2");
	int fd = open(scratch_path("d/claimed"), O_WRONLY | O_CLOEXEC);
	assert_int_equal(write(fd, "other", 5), 5);
	assert_int_equal(futimens(fd, (struct timespec[]){st.st_atim, st.st_mtim}), 0);
	close(fd);
	rig_wait(&r, "other", true);
	rig_wait(&r, "claim", false);
	rig_end(&r);
	remove_name("d/claimed");
	remove_name("d/2");
}

static void a_file_with_the_mtime_of_an_archive_is_read_again(void **)
{
	struct rig r;

	begin_with_claim(&r, 0);
	link_name("d/claimed", "d/2");
	rig_wait(&r, "truth", true);
	rig_end(&r);
	remove_name("d/claimed");
	remove_name("d/2");
}

/* After a deletion that has not been seen yet, another file can have the inode, size and mtime.
 * A test cannot choose an inode, but a file that has lost its known name looks just the same. */
static void a_name_that_has_gone_does_not_speak_for_its_inode(void **)
{
	struct rig r;

	begin_with_claim(&r, 1);
	link_name("d/claimed", "d/2");
	link_name("d/claimed", "d/3");
	remove_name("d/claimed");
	rig_wait(&r, "truth", true);
	rig_wait(&r, "claim", false);
	rig_end(&r);
	remove_name("d/2");
	remove_name("d/3");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_come_and_go_and_the_file_is_not_read),
		cmocka_unit_test(nor_is_a_file_with_a_thousand_names),
		cmocka_unit_test(nor_is_it_if_the_events_are_lost),
		cmocka_unit_test(a_new_name_does_not_hide_a_write),
		cmocka_unit_test(a_file_with_the_mtime_of_an_archive_is_read_again),
		cmocka_unit_test(a_name_that_has_gone_does_not_speak_for_its_inode),
	};

	return cmocka_run_group_tests(tests, make_files, scratch_remove);
}
