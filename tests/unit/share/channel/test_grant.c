/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/share/channel/people.h"

static void a_grant_covers_its_term_but_not_the_first_number(void **)
{
	const struct grant g = grant_for(CI, 2);

	for (uint32_t sequence = 0; sequence < 50000; sequence++) {
		assert_int_equal(grant_covers(&g, sequence), sequence > 20000 && sequence < 30000);
		assert_int_equal(grant_has_ended(&g, sequence), sequence >= 30000);
		assert_false(grant_has_ended(&(struct grant){}, sequence));
	}
	assert_int_equal(grant_next_term(7), 10000);
	assert_int_equal(grant_next_term(19999), 20000);
	assert_int_equal(grant_next_term(20000), 30000);
}

static void a_term_with_signers_is_never_the_last(void **)
{
	assert_true(grant_may_open_term(16759999, 1));
	assert_false(grant_may_open_term(16760000, 1));
	assert_true(grant_may_open_term(16769999, 0));
	assert_false(grant_may_open_term(16770000, 0));
}

static void each_byte_is_signed_for_one_channel(void **)
{
	const struct person owner = person_of(OWNER), ci = person_of(CI);
	struct grant g = grant_for(CI, 1);
	struct channel other;

	for (size_t i = 0; i < sizeof(g); i++) {
		((uint8_t *)&g)[i] ^= 1;
		assert_false(grant_is_valid(&g, &owner.channel));
		((uint8_t *)&g)[i] ^= 1;
	}
	assert_true(grant_is_valid(&g, &owner.channel));
	assert_int_equal(channel_make(&other, "other", owner.channel.key, &(struct fault){}), 0);
	assert_false(grant_is_valid(&g, &other));
	grant_sign(&g, 1, &owner.channel, ci.secret);
	assert_false(grant_is_valid(&g, &owner.channel));
}

static void a_name_is_safe_to_show(void **)
{
	static const char *const bad[] = {"", "owner", "OWNER", "-x", "a b", "a\n", "a\033",
		"01234567890123456789012345678901"};
	const struct person owner = person_of(OWNER);

	assert_true(grant_is_name("Ann.b_c-1") && grant_is_name("0123456789012345678901234567890"));
	for (size_t i = 0; i < countof(bad); i++) {
		struct grant g = {};
		assert_false(grant_is_name(bad[i]));
		memcpy(g.name, bad[i], strlen(bad[i]));
		grant_sign(&g, 1, &owner.channel, owner.secret);
		assert_false(grant_is_valid(&g, &owner.channel));
	}
}

static void a_list_has_each_key_once(void **)
{
	struct grants list = {};

	assert_false(grants_add(&list, &(struct grant){.name = "confirmed"}));
	for (uint8_t number = 1; number <= 33; number++) {
		const struct grant g = {.key = {[31] = number}};
		assert_null(grants_find(&list, g.key));
		assert_int_equal(grants_add(&list, &g), number <= 32);
		assert_false(grants_add(&list, &g));
	}
	assert_ptr_equal(grants_find(&list, (uint8_t[32]){[31] = 32}), &list.all[31]);
}

static void lists_are_equal_by_keys_and_names(void **)
{
	const struct grant a = {.key = {1}, .name = "a"}, b = {.key = {2}, .name = "b"};
	const struct grants both = {{a, b}, 2}, one = {{a}, 1};

	assert_true(grants_equal(&both, &(struct grants){{b, a}, 2}));
	assert_false(grants_equal(&both, &one) || grants_equal(&one, &both));
	assert_false(grants_equal(&one, &(struct grants){{{.key = {1}, .name = "b"}}, 1}));
	assert_false(grants_equal(&one, &(struct grants){{{.key = {2}, .name = "a"}}, 1}));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_grant_covers_its_term_but_not_the_first_number),
		cmocka_unit_test(a_term_with_signers_is_never_the_last),
		cmocka_unit_test(each_byte_is_signed_for_one_channel),
		cmocka_unit_test(a_name_is_safe_to_show),
		cmocka_unit_test(a_list_has_each_key_once),
		cmocka_unit_test(lists_are_equal_by_keys_and_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
