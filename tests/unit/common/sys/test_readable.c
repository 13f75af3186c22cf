/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>

#include "sys/readable.h"

#include "../../server/daemon/own_folder.h"

static void the_systems_words_are_told(void **)
{
	char text[READABLE_TEXT_MAX];

	readable_error(text, "/none", ENOENT);
	assert_string_equal(text, "No such file or directory");
}

static void who_may_not_open_is_told_how(void **)
{
	char text[READABLE_TEXT_MAX], want[4 * READABLE_TEXT_MAX];
	const struct passwd *p = getpwuid(geteuid());
	const struct group *g = getgrgid(getegid());
	const char *file = folder_write(&folder, "a.conf", "", 0600);

	if (!p || !g)
		SKIP("this user or its group has no name");
	readable_error(text, file, EACCES);
	snprintf(want, sizeof(want),
		"Permission denied: the server runs as %s: chown root:%s %s && chmod 640 %s",
		p->pw_name, g->gr_name, file, file);
	assert_string_equal(text, want);
	readable_error(text, folder.path, EACCES);
	assert_null(strstr(text, "chmod"));
	const char *drop_ins = folder_path(&folder, "a.conf.d");
	assert_int_equal(mkdir(drop_ins, 0700), 0);
	readable_error(text, drop_ins, EACCES);
	snprintf(want, sizeof(want),
		"Permission denied: the server runs as %s: chown root:%s %s && chmod 750 %s",
		p->pw_name, g->gr_name, drop_ins, drop_ins);
	assert_string_equal(text, want);
}

/* Root may enter every folder, so a test that runs as root takes another user. */
static void a_closed_folder_on_the_way(void **)
{
	char text[READABLE_TEXT_MAX], want[2 * FOLDER_PATH_MAX + 32];
	const char *file = folder_write(&folder, "a.conf", "", 0644);
	bool is_root = geteuid() == 0;

	assert_int_equal(chmod(folder.path, 0), 0);
	if (is_root)
		assert_int_equal(seteuid(65534), 0);
	readable_error(text, file, EACCES);
	if (is_root)
		assert_int_equal(seteuid(0), 0);
	assert_int_equal(chmod(folder.path, 0700), 0);
	snprintf(want, sizeof(want), "cannot get past %s: move the file", folder.path);
	assert_non_null(strstr(text, want));
	assert_null(strstr(text, "chmod"));
}

/* A command with a shortened name would change something else, so none is shown. */
static void a_long_name_gets_no_command(void **)
{
	char text[READABLE_TEXT_MAX], name[180];

	memset(name, 'x', sizeof(name));
	name[sizeof(name) - 1] = '\0';
	readable_error(text, folder_write(&folder, name, "", 0600), EACCES);
	assert_non_null(strstr(text, ": the server runs as "));
	assert_null(strstr(text, "chown"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(the_systems_words_are_told),
		TEST(who_may_not_open_is_told_how),
		TEST(a_closed_folder_on_the_way),
		TEST(a_long_name_gets_no_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
