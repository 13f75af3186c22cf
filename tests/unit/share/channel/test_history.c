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
	channel_make(&channel, "model", key, &(struct fault){});
	record_sign(&r, &channel, secret);
	return r;
}

static bool add(struct history *h, uint32_t sequence, bool is_staged)
{
	const struct record r = signed_record(sequence, is_staged);

	return history_add(h, &r);
}

static void it_has_one_record_for_each_of_the_last_numbers(void **)
{
	static struct history h;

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

static void pages_carry_only_what_is_signed(void **)
{
	static struct history h, copy;
	const struct channel_state n = {
		signed_record(4, false), signed_record(2, false), signed_record(5, true)};
	char text[3 * RECORD_LINE + 1];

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
static void labels_follow_all_records_and_outlast_a_promotion(void **)
{
	static struct history h, copy;
	struct record r = signed_record(5, true);
	char text[3 * HISTORY_ENTRY + 1];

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

static void a_gap_is_a_missing_number_for_which_there_is_room(void **)
{
	static struct history h;

	add(&h, 3, false);
	add(&h, 1, false);
	assert_int_equal(history_find_gap(&h), 2);
	add(&h, 2, false);
	assert_int_equal(history_find_gap(&h), 0);
	h.count = 2;
	assert_int_equal(history_find_gap(&h), 1);
}

/* Each release is three letters: o or s for ordinary or staged, its list, and the previous one,
 * which is a dot if there is none. Three dashes leave a number out. */
static const struct history *history_of(const char *releases)
{
	static struct history h;

	h.count = 0;
	for (uint32_t number = 1; *releases; number++, releases += releases[3] ? 4 : 3)
		if (*releases != '-')
			history_add(&h, &(struct record){number, .list = {(uint8_t)releases[1]},
						{releases[2] == '.' ? 0 : (uint8_t)releases[2]},
						.is_staged = *releases == 's'});
	return &h;
}

static bool first_is_given_up(const char *releases)
{
	const struct history *h = history_of(releases);

	return history_classify(h, &h->records[h->count - 1]).is_given_up;
}

/* Returns the last record's kind, what it undoes, and what it replaces. */
static const char *last_is(const char *releases)
{
	static const char *const kinds[] = {"release", "rollback", "revert"};
	static char text[40];
	const struct history *h = history_of(releases);
	const struct change c = history_classify(h, h->records);

	snprintf(text, sizeof(text), "%s %u %u", kinds[c.kind], c.undoes, c.replaces);
	return text;
}

static void a_release_is_given_up_if_a_later_one_passes_over_it(void **)
{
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

static void a_turn_is_kept_only_for_want_of_the_staged_record_itself(void **)
{
	static struct history h;
	const struct record staged = signed_record(5, true), ordinary = signed_record(5, false);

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

static void a_release_has_files_that_no_finished_one_has_had(void **)
{
	assert_string_equal(last_is("oa."), "release 0 0");
	assert_string_equal(last_is("oa. oba"), "release 1 0");
	assert_string_equal(last_is("oa. sba oca"), "release 1 2");
	assert_string_equal(last_is("oa. sba oba"), "release 1 0");
	assert_string_equal(last_is("ocb sba oac"), "rollback 1 2");
	assert_string_equal(last_is("sba oca odc"), "release 2 0");
	assert_string_equal(last_is("oa. --- ocb"), "release 0 0");
	assert_string_equal(last_is("--- oba"), "release 0 0");
	assert_string_equal(last_is("--- --- oa."), "release 0 0");
	/* A staged record says itself that it is no rollback. */
	assert_string_equal(last_is("oa. oba sab"), "release 2 0");
}

static void a_rollback_leaves_a_finished_release_for_earlier_files(void **)
{
	assert_string_equal(last_is("oa. oba oab"), "rollback 2 0");
	assert_string_equal(last_is("oa. --- ocb oac"), "rollback 3 0");
	assert_string_equal(last_is("oba oab"), "rollback 1 0");
	assert_string_equal(last_is("ocb oaa"), "rollback 1 0");
	assert_string_equal(last_is("oba scb saa"), "rollback 1 2");
	assert_string_equal(last_is("oba --- saa"), "rollback 0 0");
	assert_string_equal(last_is("--- --- oab"), "rollback 0 0");
	assert_string_equal(last_is("--- sac oab"), "rollback 0 0");
}

static void a_revert_ends_an_unfinished_release(void **)
{
	assert_string_equal(last_is("oaz sba oaz"), "revert 2 2");
	assert_string_equal(last_is("oaz sba sca saa"), "revert 3 3");
	assert_string_equal(last_is("oaz sba saa oaz"), "revert 2 2");
	assert_string_equal(last_is("--- sba saa"), "revert 2 2");
	assert_string_equal(last_is("oa. sba oa."), "revert 2 2");
}

static void the_files_of_any_earlier_record_count_as_repeated(void **)
{
	const struct history *h = history_of("oa. sba oca obc");

	assert_true(history_classify(h, h->records).repeats_files);
	assert_false(history_classify(h, h->records + 1).repeats_files);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_has_one_record_for_each_of_the_last_numbers),
		cmocka_unit_test(the_files_of_any_earlier_record_count_as_repeated),
		cmocka_unit_test(pages_carry_only_what_is_signed),
		cmocka_unit_test(labels_follow_all_records_and_outlast_a_promotion),
		cmocka_unit_test(a_gap_is_a_missing_number_for_which_there_is_room),
		cmocka_unit_test(a_release_is_given_up_if_a_later_one_passes_over_it),
		cmocka_unit_test(a_turn_is_kept_only_for_want_of_the_staged_record_itself),
		cmocka_unit_test(a_release_has_files_that_no_finished_one_has_had),
		cmocka_unit_test(a_rollback_leaves_a_finished_release_for_earlier_files),
		cmocka_unit_test(a_revert_ends_an_unfinished_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
