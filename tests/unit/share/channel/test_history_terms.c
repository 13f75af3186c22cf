/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/channel/history.h"
#include "unit/share/channel/people.h"

static bool add(struct history *h, struct record r)
{
	return history_add(h, &r);
}

static bool offer(struct history *h, struct grant g)
{
	const struct person owner = person_of(OWNER);
	char line[GRANT_LINE];

	hex_encode((const uint8_t *)&g, sizeof(g), line);
	line[GRANT_LINE - 1] = '\n';
	assert_false(history_read(h, &owner.channel, line + 2, GRANT_LINE - 2));
	return history_read(h, &owner.channel, line, GRANT_LINE);
}

static void it_keeps_the_valid_grants_of_the_newest_term(void **)
{
	struct grant renamed = grant_for(ONCALL, 2);
	struct history h = {};

	add(&h, opening(20000));
	renamed.name[0] = 'q';
	assert_false(
		offer(&h, grant_for(CI, 1)) || offer(&h, grant_for(CI, 3)) || offer(&h, renamed));
	assert_true(offer(&h, grant_for(CI, 2)));
	assert_false(offer(&h, grant_for(CI, 2)));
	assert_true(add(&h, record_by(OWNER, (struct record){.sequence = 20001})));
	assert_true(add(&h, record_by(ONCALL, (struct record){.sequence = 20001})));
	assert_int_equal(h.signers.count, 2);
	add(&h, opening(30000));
	assert_int_equal(h.signers.count, 0);
}

static void a_later_term_leaves_only_what_the_owner_has_confirmed(void **)
{
	const struct person owner = person_of(OWNER), ci = person_of(CI);
	struct record labelled = record_by(CI, (struct record){10001, .list = {2}});
	char text[HISTORY_TEXT_MAX];
	struct history h = {};

	label_sign(&labelled, "v2", 1, &owner.channel, ci.secret);
	add(&h, opening(10000));
	add(&h, labelled);
	add(&h, record_by(ONCALL, (struct record){10002, .is_staged = true}));
	struct history confirmed = h;
	history_confirm(&confirmed, &owner.channel, owner.secret);
	add(&h, opening(20000));
	assert_int_equal(h.count, 2);
	assert_false(add(&h, labelled));
	assert_true(history_read(&h, &owner.channel, text, history_write_all(&confirmed, text)));
	assert_false(add(&h, record_by(CI, (struct record){10002, 9, .list = {6}})));
	assert_true(h.count == 4 && h.signers.count == 0 && h.records[1].is_staged);
	assert_string_equal(record_signer(&h.records[1]), "p2");
	assert_memory_equal(&confirmed.records[0].label, &(struct label){}, sizeof(struct label));
	assert_string_equal(record_signer(&h.records[2]), "p1");
	assert_string_equal(h.records[2].label.text, "v2");
	assert_memory_equal(&confirmed.records[2].grant, &(struct grant){}, sizeof(struct grant));
}

static void a_whole_history_is_read_back(void **)
{
	const struct person owner = person_of(OWNER);
	struct history h = {}, read = {};
	char text[HISTORY_TEXT_MAX];

	add(&h, opening(10000));
	assert_int_equal(history_write_all(&h, text), 2 * RECORD_LEN + 1);
	assert_true(offer(&h, grant_for(CI, 1)) && offer(&h, grant_for(ONCALL, 1)));
	assert_true(history_read(&read, &owner.channel, text, history_write_all(&h, text)));
	assert_true(read.count == 1 && grants_equal(&read.signers, &h.signers));
}

static void skipped_numbers_are_no_gap(void **)
{
	struct history h = {};

	add(&h, opening(10000));
	assert_int_equal(history_find_gap(&h), 9999);
	add(&h, record_by(OWNER, (struct record){.sequence = 2}));
	assert_int_equal(history_find_gap(&h), 1);
	add(&h, record_by(OWNER, (struct record){.sequence = 1}));
	assert_int_equal(history_find_gap(&h), 0);
	add(&h, record_by(CI, (struct record){.sequence = 20001}));
	assert_int_equal(history_find_gap(&h), 20000);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_keeps_the_valid_grants_of_the_newest_term),
		cmocka_unit_test(a_later_term_leaves_only_what_the_owner_has_confirmed),
		cmocka_unit_test(a_whole_history_is_read_back),
		cmocka_unit_test(skipped_numbers_are_no_gap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
