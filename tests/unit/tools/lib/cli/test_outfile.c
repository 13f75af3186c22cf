/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <dirent.h>
#include <sys/resource.h>

#include "base/exitcode.h"
#include "unit/scratch.h"
#include "cli/outfile.h"

static struct outfile out;

static void expect_content(const char *path, const char *want)
{
	char got[100] = "";
	FILE *file = fopen(path, "r");

	assert_non_null(file);
	got[fread(got, 1, sizeof(got) - 1, file)] = '\0';
	fclose(file);
	assert_string_equal(got, want);
}

/* The number of files in the folder. */
static size_t files(void)
{
	DIR *dir = opendir(scratch);
	size_t n = 0;

	assert_non_null(dir);
	while (readdir(dir))
		n++;
	closedir(dir);
	return n - 2;
}

static void write_it(const char *name, const char *text)
{
	struct fault f = {};

	assert_int_equal(outfile_open(&out, name, &f), 0);
	fputs(text, out.file);
	assert_int_equal(outfile_finish(&out, &f), 0);
}

static void a_file_is_replaced_at_its_end(void **)
{
	const char *path = scratch_write("replaced", "old", 0644);
	struct fault f = {};
	struct stat st;
	size_t before = files();

	assert_int_equal(outfile_open(&out, path, &f), 0);
	fputs("new", out.file);
	fflush(out.file);
	expect_content(path, "old");
	assert_int_equal(files(), before + 1);
	assert_int_equal(outfile_finish(&out, &f), 0);
	expect_content(path, "new");
	assert_int_equal(files(), before);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
}

static void what_is_dropped_leaves_nothing(void **)
{
	const char *path = scratch_write("kept", "old", 0600);
	struct fault f = {};
	size_t before = files();

	assert_int_equal(outfile_open(&out, path, &f), 0);
	fputs("new", out.file);
	outfile_drop(&out);
	expect_content(path, "old");
	assert_int_equal(files(), before);
	assert_int_equal(outfile_open(&out, scratch_path("never"), &f), 0);
	outfile_drop(&out);
	assert_int_equal(files(), before);
}

static void a_link_stays(void **)
{
	const char *path = scratch_write("target", "old", 0600), *link = scratch_path("link");
	struct stat st;

	assert_int_equal(symlink(path, link), 0);
	write_it(link, "new");
	assert_int_equal(lstat(link, &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	expect_content(path, "new");
}

/* The path is a link to a link. One of them is relative to its own folder. */
static void what_a_link_names_is_made(void **)
{
	const char *target = scratch_path("not-yet"), *first = scratch_path("first"),
		   *second = scratch_path("second");
	struct fault f = {};
	struct stat st;

	assert_int_equal(symlink("second", first), 0);
	assert_int_equal(symlink(target, second), 0);
	write_it(first, "new");
	assert_int_equal(lstat(first, &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	assert_int_equal(lstat(target, &st), 0);
	assert_true(S_ISREG(st.st_mode));
	expect_content(first, "new");
	assert_int_equal(unlink(second), 0);
	assert_int_equal(symlink("/nowhere/at/all", second), 0);
	assert_int_equal(outfile_open(&out, first, &f), EXIT_FAILED);
	assert_int_equal(lstat(second, &st), 0);
}

static void a_full_disk_is_told(void **)
{
	struct fault f = {};

	assert_int_equal(outfile_open(&out, "/dev/full", &f), 0);
	fputs("new", out.file);
	assert_int_equal(outfile_finish(&out, &f), EXIT_FAILED);
	assert_string_equal(f.message, "cannot write /dev/full: No space left on device");
}

static void a_file_that_may_not_be_so_long(void **)
{
	const char *path = scratch_write("short", "old", 0600);
	struct rlimit was, limit;
	struct fault f = {};
	size_t before = files();

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &was), 0);
	limit = (struct rlimit){.rlim_cur = 10000, .rlim_max = was.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
	assert_int_equal(outfile_open(&out, path, &f), 0);
	for (int i = 0; i < 10000; i++)
		fputs("new", out.file);
	assert_int_equal(outfile_finish(&out, &f), EXIT_FAILED);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &was), 0);
	assert_non_null(strstr(f.message, "/short: File too large"));
	expect_content(path, "old");
	assert_int_equal(files(), before);
}

static void rights_are_kept_where_that_is_asked_for(void **)
{
	const char *path = scratch_write("dressed", "old", 0640);
	struct fault f = {};
	struct stat st;

	assert_int_equal(outfile_open(&out, path, &f), 0);
	assert_int_equal(outfile_dress(&out, &f), 0);
	assert_int_equal(outfile_finish(&out, &f), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0640);
	/* A new file belongs to this user. */
	path = scratch_path("dressed anew");
	assert_int_equal(outfile_open(&out, path, &f), 0);
	assert_int_equal(outfile_dress(&out, &f), 0);
	assert_int_equal(outfile_finish(&out, &f), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
}

static void what_cannot_be_opened_is_told(void **)
{
	struct fault f = {};

	assert_int_equal(outfile_open(&out, "/nowhere/at/all", &f), EXIT_FAILED);
	assert_string_equal(f.message, "cannot write /nowhere/at/all: No such file or directory");
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_is_replaced_at_its_end),
		cmocka_unit_test(what_is_dropped_leaves_nothing),
		cmocka_unit_test(a_link_stays),
		cmocka_unit_test(what_a_link_names_is_made),
		cmocka_unit_test(a_full_disk_is_told),
		cmocka_unit_test(a_file_that_may_not_be_so_long),
		cmocka_unit_test(rights_are_kept_where_that_is_asked_for),
		cmocka_unit_test(what_cannot_be_opened_is_told),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
