/* SPDX-License-Identifier: BSD-2-Clause */
/* The order in which files are hashed. */
#include "rig.h"

#include "sys/clock.h"

#define MIB     (INT64_C(1) << 20)
#define ENDLESS (MIB << 18) /* no test lasts until such a file is read */

static void make_file(const char *name, off_t size)
{
	scratch_write("next", "", 0600);
	assert_int_equal(truncate(scratch_path("next"), size), 0);
	assert_int_equal(rename(scratch_path("next"), scratch_path(name)), 0);
}

/* The files that are found from now on are new, or are from before the start. */
static void count_as_new(struct rig *r, bool is_new)
{
	r->folders->start_us = is_new ? 0 : UINT64_MAX;
}

static void begin_with_old_files(struct rig *r, const char *folder)
{
	assert_int_equal(mkdir(scratch_path(folder), 0700), 0);
	rig_begin(r, scratch_path(folder), NULL);
	count_as_new(r, false);
}

/* Whether the hasher has this file open. */
static bool is_open(const char *name)
{
	struct stat wanted, st;

	assert_int_equal(stat(scratch_path(name), &wanted), 0);
	for (int fd = 0; fd < 256; fd++)
		if (fstat(fd, &st) == 0 && st.st_ino == wanted.st_ino && st.st_dev == wanted.st_dev)
			return true;
	return false;
}

/* Makes a file, and waits until the hasher reads it. */
static void is_started(struct rig *r, const char *name, off_t size)
{
	struct rig_limit limit = rig_limit();

	make_file(name, size);
	while (!is_open(name) && rig_within(limit))
		rig_process(r);
	assert_true(is_open(name));
}

static void wait_until_hashed(struct rig *r, size_t count)
{
	struct rig_limit limit = rig_limit();

	while (r->hashed < count && rig_within(limit))
		rig_process(r);
	assert_int_equal(r->hashed, count);
}

static void a_new_file_interrupts_a_smaller_old_file(void **)
{
	struct rig r;

	begin_with_old_files(&r, "larger");
	is_started(&r, "larger/old", ENDLESS);
	count_as_new(&r, true);
	is_started(&r, "larger/new", 4 * ENDLESS);
	rig_end(&r);
}

static void an_old_file_is_read_beside_an_endless_new_file(void **)
{
	struct rig r;

	begin_with_old_files(&r, "beside");
	count_as_new(&r, true);
	is_started(&r, "beside/new", ENDLESS);
	count_as_new(&r, false);
	make_file("beside/old", MIB);
	wait_until_hashed(&r, 1);
	assert_true(r.status.hashed_bytes > 8 * MIB); /* the new file has had most turns */
	rig_end(&r);
}

static void a_new_file_does_not_wait_for_the_old_file_that_it_replaces(void **)
{
	struct rig r;

	begin_with_old_files(&r, "replaced");
	is_started(&r, "replaced/paused", 8 * ENDLESS);
	make_file("replaced/queued", 8 * ENDLESS);
	is_started(&r, "replaced/read", ENDLESS);
	count_as_new(&r, true);
	make_file("replaced/queued", MIB);
	wait_until_hashed(&r, 1);
	make_file("replaced/paused", MIB);
	/* A file that has changed while it was read may be delayed for a second. */
	for (uint64_t end_ms = test_real_ms() + HANG_MS; r.hashed < 2 && test_real_ms() < end_ms;) {
		rig_skip(STEP_MS);
		rig_process(&r);
	}
	assert_int_equal(r.hashed, 2);
	rig_end(&r);
}

static void the_ctime_gives_the_age(void **)
{
	static const struct {
		int started_ago_s, changed_ago_s;
		bool has_arrived;
		enum age age;
	} cases[] = {
		{10, 5, false, AGE_NEW},
		{0, -5, false, AGE_NEW}, /* the clock of a file server is ahead */
		{0, 5, false, AGE_MINUTE},
		{0, 600, false, AGE_HOUR},
		{0, 7200, false, AGE_DAY},
		{0, 100000, false, AGE_OLD},
		{0, -100000, false, AGE_OLD},
		{200000, 100000, false, AGE_OLD}, /* a disk is mounted again */
		{0, 100000, true, AGE_MINUTE},
	};
	static struct folders f;

	for (size_t i = 0; i < countof(cases); i++) {
		time_t now = time(NULL);
		const struct stat st = {.st_ctim.tv_sec = now - cases[i].changed_ago_s};
		f.start_us = clock_us_of((struct timespec){now - cases[i].started_ago_s, 0});
		const struct entry e = {.has_arrived = cases[i].has_arrived};
		assert_int_equal(hash_age(&f, &e, &st), cases[i].age);
	}
}

static void only_a_file_that_is_moved_in_has_arrived(void **)
{
	struct rig r;

	begin_with_old_files(&r, "store");
	make_file("store/old", 1);
	rig_complete(&r);
	assert_int_equal(mkdir(scratch_path("build"), 0700), 0);
	make_file("build/file", 2);
	assert_int_equal(rename(scratch_path("build"), scratch_path("store/release")), 0);
	wait_until_hashed(&r, 2);
	const struct entry *store = r.folders->roots[0].folder;
	assert_false(tree_find(&r.folders->tree, store, "old")->has_arrived);
	assert_true(tree_find(&r.folders->tree, store, "release")->child->has_arrived);
	rig_end(&r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_file_interrupts_a_smaller_old_file),
		cmocka_unit_test(an_old_file_is_read_beside_an_endless_new_file),
		cmocka_unit_test(a_new_file_does_not_wait_for_the_old_file_that_it_replaces),
		cmocka_unit_test(the_ctime_gives_the_age),
		cmocka_unit_test(only_a_file_that_is_moved_in_has_arrived),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
