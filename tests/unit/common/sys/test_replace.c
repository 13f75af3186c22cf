/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

#include "unit/scratch.h"
#include "sys/replace.h"

static int folder = -1;

static int open_folder(void **state)
{
	if (scratch_make(state) != 0)
		return -1;
	folder = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return folder < 0;
}

static int close_folder(void **state)
{
	close(folder);
	return scratch_remove(state);
}

/* Begins to replace a file that has the text "old". */
static struct replace begin(void)
{
	struct replace r = {.folder = folder, .name = "file", .temp = "file.new", .sync = true};

	scratch_write("file", "old", 0640);
	replace_open(&r, 0600);
	return r;
}

static void assert_text(const char *name, const char *want)
{
	char text[16] = "";
	int fd = openat(folder, name, O_RDONLY | O_CLOEXEC);

	assert_true(read(fd, text, sizeof(text) - 1) >= 0);
	close(fd);
	assert_string_equal(text, want);
}

static mode_t mode_of(const char *name)
{
	struct stat st;

	return fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 ? st.st_mode & 07777 : 0;
}

static void the_old_file_stays_until_the_end(void **)
{
	struct replace r = begin();

	replace_write(&r, "ne", 2);
	replace_write(&r, "w", 1);
	assert_text("file", "old");
	assert_int_equal(replace_finish(&r), 0);
	assert_text("file", "new");
	assert_int_equal(mode_of("file"), 0600);
	assert_int_equal(mode_of("file.new"), 0);
}

static void a_link_that_was_left_behind_is_not_followed(void **)
{
	scratch_write("other", "other", 0600);
	assert_int_equal(symlinkat("other", folder, "file.new"), 0);
	struct replace r = begin();
	fputs("new", replace_stream(&r));
	assert_int_equal(replace_finish(&r), 0);
	assert_text("file", "new");
	assert_text("other", "other");
}

static void the_first_error_is_returned(void **)
{
	assert_int_equal(mkdirat(folder, "file.new", 0700), 0);
	struct replace r = begin();
	replace_write(&r, "new", 3);
	assert_null(replace_stream(&r));
	assert_int_equal(replace_finish(&r), EEXIST);
	assert_text("file", "old");
	assert_int_equal(unlinkat(folder, "file.new", AT_REMOVEDIR), 0);
}

/* Returns the result of writing three bytes while a file may have only two. */
static int write_too_much(bool with_stream)
{
	struct replace r = begin();
	sighandler_t handler = signal(SIGXFSZ, SIG_IGN);
	struct rlimit before;

	getrlimit(RLIMIT_FSIZE, &before);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, before.rlim_max});
	if (with_stream)
		fputs("new", replace_stream(&r));
	else
		replace_write(&r, "new", 3);
	int error = replace_finish(&r);
	setrlimit(RLIMIT_FSIZE, &before);
	signal(SIGXFSZ, handler);
	assert_text("file", "old");
	assert_int_equal(mode_of("file.new"), 0);
	return error;
}

static void a_partial_file_is_removed(void **)
{
	assert_int_equal(write_too_much(false), ENOSPC);
	assert_int_equal(write_too_much(true), EFBIG);
}

static void the_mode_can_be_kept(void **)
{
	struct replace r = begin();
	struct stat old;

	assert_int_equal(fchmodat(folder, "file", 0640, 0), 0);
	assert_int_equal(fstatat(folder, "file", &old, 0), 0);
	assert_int_equal(replace_copy_access(r.fd, scratch_path("file"), &old), 0);
	assert_int_equal(replace_finish(&r), 0);
	assert_text("file", "");
	assert_int_equal(mode_of("file"), 0640);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_old_file_stays_until_the_end),
		cmocka_unit_test(a_link_that_was_left_behind_is_not_followed),
		cmocka_unit_test(the_first_error_is_returned),
		cmocka_unit_test(a_partial_file_is_removed),
		cmocka_unit_test(the_mode_can_be_kept),
	};

	return cmocka_run_group_tests(tests, open_folder, close_folder);
}
