/* SPDX-License-Identifier: BSD-2-Clause */
#include <sodium.h>

#include "share/channel/history.h"
#include "unit/unit.h"

static struct channel channel;
static uint8_t secret[64];

static struct record signed_record(uint32_t sequence, bool is_staged)
{
	static const uint8_t seed[32];
	struct record r = {sequence, .is_staged = is_staged};
	uint8_t key[32];

	crypto_sign_seed_keypair(key, secret, seed);
	channel_make(&channel, "model", key, &(struct fault){0});
	record_sign(&r, &channel, secret);
	return r;
}

static bool add(struct history *h, uint32_t sequence, bool is_staged)
{
	const struct record r = signed_record(sequence, is_staged);

	return history_add(h, &r);
}

static void it_has_one_record_for_each_of_the_last_numbers(void **state)
{
	static struct history h;

	(void)state;
	assert_false(add(&h, 0, false) || history_find(&h, 0));
	assert_true(add(&h, 500, true) && add(&h, 500, false));
	assert_false(add(&h, 500, true) || add(&h, 500, false) || history_find(&h, 499));
	for (uint32_t i = 1; i <= HISTORY_MAX; i++)
		assert_true(add(&h, 10 + i * 7 % 101, false) || i == HISTORY_MAX);
	assert_true(add(&h, 200, false));
	assert_false(add(&h, 1, false) || history_find(&h, 12) || history_find(&h, 501));
	assert_int_equal(h.count, HISTORY_MAX);
	for (size_t i = 1; i < h.count; i++)
		assert_true(h.records[i].sequence < h.records[i - 1].sequence);
	assert_int_equal(history_find(&h, 13)->sequence, 13);
}

static void pages_carry_only_what_is_signed(void **state)
{
	static struct history h, copy;
	const struct channel_state n = {
		signed_record(4, false), signed_record(2, false), signed_record(5, true)};
	char text[3 * HISTORY_LINE + 1];

	(void)state;
	assert_true(history_add_state(&h, &n) && h.count == 3);
	assert_false(history_add_state(&h, &n));
	assert_true(history_read(&copy, &channel, text, history_write(&h, 5, 1, text)));
	assert_true(copy.count == 1 && copy.records[0].sequence == 4);
	size_t len = history_write(&h, 9, 9, text);
	text[0] ^= 1;
	assert_false(history_read(&copy, &channel, text, len - 1));
	text[0] ^= 1;
	assert_true(history_read(&copy, &channel, text, len));
	assert_true(copy.count == 3 && copy.records[0].is_staged);
}

/* lists: a letter for each release, from the first. */
static bool has_rolled_back(const char *lists, uint8_t from)
{
	static struct history h;
	struct record r = {0};

	h.count = 0;
	for (; *lists; lists++) {
		r = (struct record){
			r.sequence + 1, .list = {(uint8_t)*lists}, .previous = {r.list[0]}};
		history_add(&h, &r);
	}
	return history_has_rolled_back(&h, &r, (uint8_t[32]){from});
}

static void a_rollback_returns_to_files_that_came_before_those_that_it_leaves(void **state)
{
	(void)state;
	assert_true(has_rolled_back("aba", 'b'));
	assert_true(has_rolled_back("abca", 'c'));
	assert_false(has_rolled_back("abc", 'b'));
	assert_false(has_rolled_back("baca", 'b'));
	assert_false(has_rolled_back("aaa", 'a'));
}

static void only_a_later_rollback_to_other_files_leaves_a_release(void **state)
{
	(void)state;
	static struct history h = {
		{{5, 0, {'b'}, {'b'}, .is_staged = true}, {4, 0, {'c'}, {'a'}, .is_staged = true},
			{3, 0, {'a'}, {'a'}, .is_staged = true}},
		3};
	assert_int_equal(
		history_find_rollback(&h, &(struct record){2, .list = {'b'}})->sequence, 3);
	assert_null(history_find_rollback(&h, &(struct record){4, .list = {'b'}}));
}

static void labels_follow_all_records_and_outlast_a_promotion(void **state)
{
	static struct history h, copy;
	struct record r = signed_record(5, true);
	char text[3 * HISTORY_ENTRY + 1];

	(void)state;
	assert_true(add(&h, 5, true) && add(&h, 4, false) && add(&h, 6, false));
	label_sign(&r, "v5", 1, &channel, secret);
	assert_true(history_add(&h, &r) && add(&h, 5, false));
	size_t records = history_write(&h, 9, 9, text);
	assert_true(history_read(&copy, &channel, text, records));
	size_t len = history_write_labelled(&h, 9, 9, text);
	assert_int_equal(len - records, 2 * LABEL_HEAD_LEN + strlen(" v5\n"));
	assert_true(history_read(&copy, &channel, text + records, len - records));
	assert_string_equal(history_find(&copy, 5)->label.text, "v5");
	assert_int_equal(history_write_labelled(&h, 9, 1, text), 2 * RECORD_LEN + 1);
	h.count = 1;
	assert_int_equal(history_write_labelled(&h, 9, 9, text), 2 * RECORD_LEN + 1);
}

static void a_gap_is_a_missing_number_for_which_there_is_room(void **state)
{
	static struct history h;

	(void)state;
	add(&h, 3, false);
	add(&h, 1, false);
	assert_int_equal(history_find_gap(&h), 2);
	add(&h, 2, false);
	assert_int_equal(history_find_gap(&h), 0);
	h.count = 2;
	assert_int_equal(history_find_gap(&h), 1);
}

/* Each release is three letters: o or s for ordinary or staged, its list, and the previous one.
 * Three dashes leave a number out. Returns whether the first release was given up. */
static bool first_is_given_up(const char *releases)
{
	static struct history h;

	h.count = 0;
	for (uint32_t number = 1; *releases; number++, releases += releases[3] ? 4 : 3)
		if (*releases != '-')
			history_add(
				&h, &(struct record){number, .list = {(uint8_t)releases[1]},
					    {(uint8_t)releases[2]}, .is_staged = *releases == 's'});
	return history_is_given_up(&h, &h.records[h.count - 1]);
}

static void a_release_is_given_up_if_a_later_one_passes_over_it(void **state)
{
	(void)state;
	assert_false(first_is_given_up("sba"));
	assert_true(first_is_given_up("sba sba"));
	assert_true(first_is_given_up("saa oca"));
	assert_false(first_is_given_up("saa oaz"));
	assert_true(first_is_given_up("oba oca"));
	assert_true(first_is_given_up("oba oca odb"));
	assert_false(first_is_given_up("oba ocb"));
	assert_false(first_is_given_up("oba oba"));
	assert_false(first_is_given_up("oba --- oca"));
	assert_false(first_is_given_up("oba sca"));
	assert_false(first_is_given_up("oba saa"));
	assert_true(first_is_given_up("oba saa oca"));
}

static struct record turn_of(struct record r, uint16_t port, uint64_t time_s)
{
	r.machine.port = port;
	r.time_s = time_s;
	record_sign(&r, &channel, secret);
	return r;
}

static void a_turn_is_kept_only_for_want_of_the_staged_record_itself(void **state)
{
	static struct history h;
	const struct record staged = signed_record(5, true), ordinary = signed_record(5, false);

	(void)state;
	for (uint16_t port = 1; port < 20; port++) {
		const struct record turn = turn_of(staged, port, 0),
				    later = turn_of(staged, port, 1);
		h.count = 0;
		assert_true(history_add(&h, &turn));
		assert_false(history_add(&h, &turn));
		assert_true(history_add(&h, &staged));
		assert_false(history_add(&h, &turn) || history_add(&h, &staged));
		assert_true(history_add(&h, &later));
		assert_false(history_add(&h, &staged));
		assert_true(history_add(&h, &ordinary));
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_has_one_record_for_each_of_the_last_numbers),
		cmocka_unit_test(pages_carry_only_what_is_signed),
		cmocka_unit_test(a_rollback_returns_to_files_that_came_before_those_that_it_leaves),
		cmocka_unit_test(only_a_later_rollback_to_other_files_leaves_a_release),
		cmocka_unit_test(labels_follow_all_records_and_outlast_a_promotion),
		cmocka_unit_test(a_gap_is_a_missing_number_for_which_there_is_room),
		cmocka_unit_test(a_release_is_given_up_if_a_later_one_passes_over_it),
		cmocka_unit_test(a_turn_is_kept_only_for_want_of_the_staged_record_itself),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
