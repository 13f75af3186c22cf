/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <time.h>

#include "base/err.h"
#include "daemon/conf/conf_diff.h"
#include "daemon/conf/edited.h"

#include "../own_folder.h"

/* Looks as if it were a minute later, so that no file was changed just now. */
static bool look(struct edited *e, const struct conf *conf)
{
	return edited_look(e, conf, time(NULL) + 60);
}

/* The clock of the files has ticks, so a file that changes twice within one looks the same. */
static void next_tick(void)
{
	static const struct timespec tick = {.tv_nsec = 20000000};

	nanosleep(&tick, NULL);
}

/* Writes and loads a configuration: the file, its drop-ins, and a file that it names. */
static void load(struct conf *conf)
{
	char text[2 * FOLDER_PATH_MAX + 64];
	struct faults f = {};

	folder_write(&folder, "password", "secret\n", 0600);
	assert_int_equal(mkdir(folder_path(&folder, "dht.conf.d"), 0755), 0);
	folder_write(&folder, "dht.conf.d/a.conf", "", 0644);
	snprintf(text, sizeof(text), "password_file = \"%s\";", folder_path(&folder, "password"));
	folder_write(&folder, "dht.conf", text, 0644);
	assert_int_equal(conf_load(conf, folder_path(&folder, "dht.conf"), NULL, NULL, &f), 0);
	faults_fini(&f);
}

static void each_file_counts(void **)
{
	struct edited e = {};
	struct conf conf;

	load(&conf);
	assert_false(look(&e, &conf));
	assert_false(look(&e, &conf));
	next_tick();
	folder_write(&folder, "dht.conf", "", 0644);
	assert_true(look(&e, &conf));
	assert_false(look(&e, &conf));
	next_tick();
	folder_write(&folder, "dht.conf.d/a.conf", "x", 0644);
	assert_true(look(&e, &conf));
	next_tick();
	folder_write(&folder, "dht.conf.d/b.conf", "", 0644);
	assert_true(look(&e, &conf));
	next_tick();
	assert_int_equal(unlink(folder_path(&folder, "dht.conf.d/b.conf")), 0);
	assert_true(look(&e, &conf));
	next_tick();
	folder_write(&folder, "password", "another\n", 0600);
	assert_true(look(&e, &conf));
	next_tick();
	assert_int_equal(unlink(folder_path(&folder, "password")), 0);
	assert_true(look(&e, &conf));
	assert_false(look(&e, &conf));
	conf_fini(&conf);
}

/* A file that was not there at the start counts once it was read, even if nothing in it is used. */
static void a_new_file_counts(void **)
{
	struct edited e = {};
	struct conf conf, next;
	struct faults f = {};

	load(&conf);
	folder_write(&folder, "dht.conf.d/b.conf", "x = 1;", 0644);
	assert_int_equal(conf_load(&next, conf.src.main_file, NULL, NULL, &f), DHT_EINVAL);
	conf_take_names(&conf, &next);
	conf_fini(&next);
	faults_fini(&f);
	assert_false(look(&e, &conf));
	next_tick();
	folder_write(&folder, "dht.conf.d/b.conf", "y = 1;", 0644);
	assert_true(look(&e, &conf));
	conf_fini(&conf);
}

/* The clock of the files has ticks. A second change within the same tick looks like the first. */
static void what_was_changed_just_now_may_change_again(void **)
{
	struct edited e = {};
	struct conf conf;

	time_t now_s = time(NULL);
	load(&conf);
	assert_true(edited_look(&e, &conf, now_s));
	assert_true(edited_look(&e, &conf, now_s));
	conf_fini(&conf);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, make_folder, remove_folder)

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		TEST(each_file_counts),
		TEST(a_new_file_counts),
		TEST(what_was_changed_just_now_may_change_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
