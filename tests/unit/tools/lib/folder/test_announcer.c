/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include "directory.h"
#include "folder/announcer.h"
#include "folder/tree.h"

#define STEP_MS 100

struct rig {
	struct dht dht;
	struct contents contents;
	struct announcer announcer;
	pthread_mutex_t lock;
	uint64_t now_ms;
	size_t losses;
};

static void count_loss(void *rig)
{
	((struct rig *)rig)->losses++;
}

static void begin(struct rig *r)
{
	*r = (struct rig){.lock = PTHREAD_MUTEX_INITIALIZER, .now_ms = 1000};
	directory_open(&r->dht);
	assert_true(contents_init(&r->contents));
	r->announcer = (struct announcer){.dht = &r->dht,
		.contents = &r->contents,
		.lock = &r->lock,
		.lost = count_loss,
		.arg = r};
	assert_true(announcer_init(&r->announcer, NULL, 0));
}

static void end(struct rig *r)
{
	announcer_fini(&r->announcer);
	contents_fini(&r->contents);
	directory_close(&r->dht);
}

static void run(struct rig *r, uint64_t ms)
{
	for (uint64_t end_ms = r->now_ms + ms; r->now_ms < end_ms; r->now_ms += STEP_MS) {
		assert_true(announcer_run(&r->announcer, r->now_ms));
		dht_process(&r->dht);
	}
}

static uint32_t add(struct rig *r, struct entry *file, const char *text)
{
	uint8_t sha256[32];
	uint32_t i;

	sha256_of(text, sha256);
	i = contents_add(&r->contents, sha256);
	contents_link(&r->contents, i, file);
	announcer_changed(&r->announcer, i);
	return i;
}

static void drop(struct rig *r, struct entry *file)
{
	uint32_t i = file->content;

	contents_unlink(&r->contents, file);
	announcer_changed(&r->announcer, i);
}

static void what_no_file_has_is_withdrawn(void **)
{
	struct entry one = {}, other = {};
	struct rig r;

	begin(&r);
	add(&r, &one, "a");
	add(&r, &other, "a");
	run(&r, 1000);
	drop(&r, &one);
	run(&r, 1000);
	assert_true(directory_has(&r.dht, "a"));
	drop(&r, &other);
	run(&r, 1000);
	assert_false(directory_has(&r.dht, "a"));
	assert_int_equal(r.contents.count, 0);
	assert_int_equal(r.dht.puts, 1);
	end(&r);
}

static void a_hash_waits_for_others(void **)
{
	struct entry file = {};
	struct rig r;

	begin(&r);
	r.announcer.expects_more = true;
	uint32_t i = add(&r, &file, "a");
	assert_true(announcer_run(&r.announcer, r.now_ms));
	assert_int_equal(r.dht.puts, 0);
	assert_true(announcer_run(&r.announcer, announcer_due_ms(&r.announcer)));
	assert_int_equal(r.dht.puts, 1);
	assert_int_equal(announcer_status(&r.announcer, i), DHT_NO_ANSWER);
	assert_false(announcer_idle(&r.announcer));
	dht_process(&r.dht);
	assert_int_equal(announcer_status(&r.announcer, i), DHT_STORED);
	assert_int_equal(r.announcer.there, 1);
	assert_true(r.contents.items[i].there);
	end(&r);
}

static void a_few_hashes_go_at_once_if_no_more_are_expected(void **)
{
	struct entry files[12] = {};
	struct rig r;

	begin(&r);
	for (size_t i = 0; i < 12; i++) {
		if (i == 6) /* all have gone, and the burst is allowed again */
			run(&r, 1000);
		size_t before = r.dht.puts;
		add(&r, &files[i], (char[]){(char)('a' + i), 0});
		assert_true(announcer_run(&r.announcer, r.now_ms));
		assert_int_equal(r.dht.puts - before, i % 6 < 4);
	}
	end(&r);
}

static void a_hash_is_remembered_until_it_is_withdrawn(void **)
{
	struct entry file = {};
	struct rig r;

	begin(&r);
	add(&r, &file, "a");
	run(&r, 1000);
	r.dht.error = DHT_ERR_TIMEOUT;
	r.dht.status = DHT_NO_ANSWER;
	drop(&r, &file);
	run(&r, 1000);
	assert_int_equal(r.announcer.error, DHT_ERR_TIMEOUT);
	assert_int_equal(r.announcer.there, 1);
	assert_int_equal(r.contents.count, 1);
	r.dht.error = 0;
	r.dht.status = DHT_STORED;
	r.dht.pending = 1; /* libdht tries again */
	run(&r, 1000);
	assert_int_equal(r.announcer.error, 0);
	assert_int_equal(r.announcer.there + r.contents.count + r.dht.count, 0);
	end(&r);
}

static void what_is_refused_is_not_there(void **)
{
	struct entry file = {};
	struct rig r;

	begin(&r);
	r.dht.error = DHT_ERR_REFUSED;
	r.dht.status = DHT_REFUSED;
	uint32_t i = add(&r, &file, "a");
	run(&r, 1000);
	assert_int_equal(announcer_status(&r.announcer, i), DHT_REFUSED);
	assert_int_equal(r.announcer.error, DHT_ERR_REFUSED);
	assert_int_equal(r.announcer.there + r.losses, 0);
	drop(&r, &file);
	run(&r, 1000);
	assert_int_equal(r.contents.count, 0);
	end(&r);
}

static void all_are_withdrawn_at_the_end(void **)
{
	struct entry one = {}, late = {};
	struct rig r;

	begin(&r);
	add(&r, &one, "a");
	run(&r, 1000);
	announcer_stop(&r.announcer);
	add(&r, &late, "b");
	run(&r, 1000);
	assert_int_equal(r.dht.count, 0);
	assert_int_equal(r.dht.puts, 1);
	assert_true(announcer_idle(&r.announcer));
	end(&r);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_no_file_has_is_withdrawn),
		cmocka_unit_test(a_hash_waits_for_others),
		cmocka_unit_test(a_few_hashes_go_at_once_if_no_more_are_expected),
		cmocka_unit_test(a_hash_is_remembered_until_it_is_withdrawn),
		cmocka_unit_test(what_is_refused_is_not_there),
		cmocka_unit_test(all_are_withdrawn_at_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
