/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/containerd/hosts.h"

#include <signal.h>
#include <sys/resource.h>

#include "../files.h"

#define URL "http://127.0.0.1:8480"

static void note_change(void *last, const char *, enum hosts_change change, const char *)
{
	*(enum hosts_change *)last = change;
}

/* Adds the mirror for the registry "r". */
static enum hosts_change add(const char *dir, const char *url)
{
	static const struct config_check config;
	enum hosts_change change = HOSTS_FILE_FAILED;
	char registry[] = "r";
	const struct hosts_job job = {
		dir, url, NULL, &config, (char *[]){registry}, 1, note_change, &change};

	assert_int_equal(hosts_add(&job, &(struct fault){}), 0);
	return change;
}

static void take_out(const char *dir)
{
	enum hosts_change change = HOSTS_FILE_FAILED;
	const struct hosts_job job = {dir, .report = note_change, .arg = &change};

	assert_int_equal(hosts_remove(&job, &(struct fault){}), 0);
	assert_int_equal(change, HOSTS_FILE_REMOVED);
}

static void only_folders_that_were_made_are_removed(void **)
{
	files_make("a/ a/r/ b/");
	add("a", URL);
	take_out("a");
	add("b/new", URL);
	take_out("b/new");
	files_assert_there("a/r b", true);
	files_assert_there("a/r/hosts.toml b/new", false);
}

static void a_file_is_replaced_whole(void **)
{
	files_make("r/");
	ino_t before = files_stat(scratch_write("r/hosts.toml", "", 0640)).st_ino;
	assert_int_equal(add(".", URL), HOSTS_FILE_ADDED);
	assert_int_not_equal(files_stat("r/hosts.toml").st_ino, before);
	assert_int_equal(files_mode("r/hosts.toml"), 0640);
}

static void a_file_that_the_user_has_broken_is_left_as_it_is(void **)
{
	add(".", URL);
	int fd = open("r/hosts.toml", O_WRONLY | O_APPEND);
	assert_int_equal(write(fd, "[", 1), 1);
	close(fd);
	off_t before = files_stat("r/hosts.toml").st_size;
	assert_int_equal(add(".", URL), HOSTS_FILE_FAILED);
	assert_int_equal(files_stat("r/hosts.toml").st_size, before);
}

static void a_shared_file_does_not_get_the_certificates_of_one_folder(void **)
{
	files_make("r/ r/hosts.toml>../shared r/a.crt");
	scratch_write("shared", "# " URL "\n", 0644);
	assert_int_equal(add(".", URL), HOSTS_FILE_FAILED);
	assert_int_equal(rename("r/a.crt", "r/a.cert"), 0);
	assert_int_equal(add(".", URL), HOSTS_FILE_FAILED);
	assert_int_equal(unlink("r/a.cert"), 0);
	assert_int_equal(add(".", URL), HOSTS_FILE_ADDED);
	files_make("r/a.crt");
	assert_int_equal(add(".", URL), HOSTS_FILE_UNCHANGED);
	assert_int_equal(add(".", "http://127.0.0.1:1"), HOSTS_FILE_FAILED);
	scratch_write("shared", "[host.other]\n", 0644);
	assert_int_equal(add(".", URL), HOSTS_FILE_ADDED);
}

static void a_failed_write_removes_only_a_new_folder(void **)
{
	struct rlimit before;

	files_make("a/ a/r/ b/");
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &before);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, before.rlim_max});
	enum hosts_change in_old = add("a", URL), in_new = add("b", URL);
	setrlimit(RLIMIT_FSIZE, &before);
	assert_true(in_old == HOSTS_FILE_FAILED && in_new == HOSTS_FILE_FAILED);
	files_assert_there("a/r", true);
	files_assert_there("b/r", false);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		FILES_TEST(only_folders_that_were_made_are_removed),
		FILES_TEST(a_file_is_replaced_whole),
		FILES_TEST(a_file_that_the_user_has_broken_is_left_as_it_is),
		FILES_TEST(a_shared_file_does_not_get_the_certificates_of_one_folder),
		FILES_TEST(a_failed_write_removes_only_a_new_folder),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
