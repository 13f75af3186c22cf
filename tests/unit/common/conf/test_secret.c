/* SPDX-License-Identifier: BSD-2-Clause */
#include <stdlib.h>

#include "config.h"

#include "base/err.h"
#include "conf/secret.h"

#include "../../server/daemon/own_folder.h"

static const struct place here = {"dht.conf", 7};

static void contents_are_read(void **)
{
	struct faults f = {};
	char *text;

	assert_int_equal(
		secret_read(folder_write(&folder, "s", "a\nb", 0600), here, "x", &text, &f), 0);
	assert_string_equal(text, "a\nb");
	secret_free(text);
	assert_int_equal(
		secret_read(folder_write(&folder, "s", "", 0400), here, "x", &text, &f), 0);
	assert_string_equal(text, "");
	secret_free(text);
	secret_free(NULL);
	assert_int_equal(f.count, 0);
}

/* Checks the only fault's line. The folder's path is written as "@". */
static void expect_fault(struct faults *f, const char *want)
{
	char got[1024];

	folder_faults(&folder, f, got, sizeof(got));
	assert_string_equal(got, want);
	faults_fini(f);
}

static void what_is_no_secret_is_refused(void **)
{
	struct faults f = {};
	char *text;

	assert_true(secret_read(folder_write(&folder, "s", "a", 0644), here, "x", &text, &f) < 0);
	assert_null(text);
	expect_fault(&f, "dht.conf:7: x: @/s has mode 0644: others must not be able to read or "
			 "change it: chmod o-rw,g-w @/s\n");
	assert_true(secret_read("/none", here, "x", &text, &f) < 0);
	expect_fault(&f, "dht.conf:7: x: cannot open /none: No such file or directory\n");
	/* Nobody must be told to change its mode. */
	assert_true(secret_read("/dev/null", here, "x", &text, &f) < 0);
	assert_null(text);
	expect_fault(&f, "dht.conf:7: x: /dev/null is not a regular file\n");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(contents_are_read),
		TEST(what_is_no_secret_is_refused),
	};

	/* Hints are then for this process, whether or not the machine has the group _dht. */
	setenv("INVOCATION_ID", "1", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
