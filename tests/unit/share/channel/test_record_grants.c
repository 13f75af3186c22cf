/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/share/channel/people.h"

static bool is_accepted(struct record r)
{
	const struct person owner = person_of(OWNER);
	char text[RECORD_LINE];
	struct record read;

	if (!record_parse(&read, &owner.channel, text, record_write(&r, text)))
		return false;
	assert_true(record_equal(&read, &r) && read.is_staged == r.is_staged);
	assert_memory_equal(&read.grant, &r.grant, sizeof(r.grant));
	return true;
}

static void a_signer_signs_only_the_numbers_of_the_grant(void **)
{
	static const uint32_t numbers[] = {9999, 10000, 10001, 19999, 20000, 20001};

	for (size_t i = 0; i < 2 * countof(numbers); i++) {
		const struct record r = {
			numbers[i / 2], .is_staged = i % 2, .grant = grant_for(CI, 1)};
		assert_int_equal(
			is_accepted(signed_as(CI, r)), r.sequence > 10000 && r.sequence < 20000);
		assert_false(is_accepted(signed_as(ONCALL, r)) || is_accepted(signed_as(OWNER, r)));
	}
}

static void the_grant_is_the_owners_and_cannot_be_exchanged(void **)
{
	const struct person owner = person_of(OWNER), ci = person_of(CI);
	struct record r = record_by(CI, (struct record){.sequence = 10001});

	strcpy(r.grant.name, "another");
	assert_false(is_accepted(signed_as(CI, r)));
	grant_sign(&r.grant, 1, &owner.channel, ci.secret);
	assert_false(is_accepted(signed_as(CI, r)));
	grant_sign(&r.grant, 1, &owner.channel, owner.secret);
	assert_false(is_accepted(r));
	assert_true(is_accepted(signed_as(CI, r)));
	r.grant = (struct grant){};
	assert_false(is_accepted(signed_as(CI, r)));
}

static void only_the_owner_signs_with_a_confirmation(void **)
{
	const struct person owner = person_of(OWNER);
	struct record r = {10001, .grant.name = "ci"};

	grant_sign(&r.grant, 1, &owner.channel, owner.secret);
	assert_true(is_accepted(signed_as(OWNER, r)));
	assert_false(is_accepted(signed_as(CI, r)));
	assert_string_equal(record_signer(&r), "ci");
	assert_string_equal(record_signer(&(struct record){}), "owner");
	assert_false(record_has_lapsed(&r, 20000));
	r = record_by(CI, r);
	assert_true(record_has_lapsed(&r, 20000) && !record_has_lapsed(&r, 19999));
}

static void the_owner_wins_a_tie_of_one_kind(void **)
{
	const struct record owners = record_by(OWNER, (struct record){10001, .time_s = 1}),
			    signers = record_by(CI, (struct record){10001, .time_s = 2});
	struct record own = owners;

	assert_false(record_take(&own, &signers));
	own = signers;
	assert_true(record_take(&own, &owners));
	own = record_by(OWNER, (struct record){10001, .is_staged = true});
	assert_true(record_take(&own, &signers));
}

static void what_opens_a_term(void **)
{
	assert_true(record_opens_term(&(struct record){20000, .list = {1}, .previous = {1}}));
	assert_false(record_opens_term(&(struct record){20000, .list = {1}, .previous = {2}}));
	assert_false(record_opens_term(&(struct record){20000, .is_staged = true}));
	assert_false(record_opens_term(&(struct record){.sequence = 20001}));
	assert_false(record_opens_term(&(struct record){}));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_signer_signs_only_the_numbers_of_the_grant),
		cmocka_unit_test(the_grant_is_the_owners_and_cannot_be_exchanged),
		cmocka_unit_test(only_the_owner_signs_with_a_confirmation),
		cmocka_unit_test(the_owner_wins_a_tie_of_one_kind),
		cmocka_unit_test(what_opens_a_term),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
