/* SPDX-License-Identifier: BSD-2-Clause */
#include <sodium.h>
#include <string.h>

#include "share/channel/record.h"
#include "unit/unit.h"

struct signer {
	struct channel channel;
	uint8_t secret[64];
};

static struct signer signer_of(const char *name, uint8_t number)
{
	const uint8_t seed[32] = {number};
	struct signer s;
	uint8_t key[32];

	crypto_sign_seed_keypair(key, s.secret, seed);
	assert_int_equal(channel_make(&s.channel, name, key, &(struct fault){}), 0);
	return s;
}

static struct record signed_by(const struct signer *s, uint32_t sequence, uint8_t list)
{
	struct record r = {sequence, 1800000000, {list}, .previous = {9}};

	record_sign(&r, &s->channel, s->secret);
	return r;
}

static void each_byte_is_signed(void **)
{
	const struct signer s = signer_of("model", 1);
	const struct record r = signed_by(&s, 5, 3);
	uint8_t bytes[RECORD_LEN + 1] = {};
	struct record read = {};

	memcpy(bytes, r.bytes, RECORD_LEN);
	for (size_t i = 0; i < RECORD_LEN; i++) {
		bytes[i] ^= 1;
		assert_false(record_read(&read, &s.channel, bytes, RECORD_LEN));
		bytes[i] ^= 1;
		assert_false(record_read(&read, &s.channel, bytes, i));
	}
	assert_false(record_read(&read, &s.channel, bytes, RECORD_LEN + 1));
	assert_int_equal(read.sequence, 0);
	assert_true(record_read(&read, &s.channel, bytes, RECORD_LEN));
	assert_true(read.sequence == 5 && read.time_s == r.time_s && read.list[0] == 3 &&
		    read.previous[0] == 9);
}

static void a_record_is_for_one_name_and_one_key(void **)
{
	const struct signer s = signer_of("model", 1), canary = signer_of("canary", 1);
	struct signer thief = signer_of("model", 2);
	struct record read;

	thief.channel = s.channel;
	const struct record wrong[] = {signed_by(&canary, 1, 1), signed_by(&thief, 1, 1),
		signed_by(&s, 0, 1), signed_by(&s, RECORD_SEQUENCE_MAX + 1, 1)};
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(record_read(&read, &s.channel, wrong[i].bytes, RECORD_LEN));
}

static void a_time_has_to_fit_a_time_t(void **)
{
	const struct signer s = signer_of("model", 1);
	struct record r = {1, .time_s = (uint64_t)INT64_MAX + 1}, read;

	record_sign(&r, &s.channel, s.secret);
	assert_false(record_read(&read, &s.channel, r.bytes, RECORD_LEN));
}

static void all_orders_end_at_the_same_record(void **)
{
	const struct signer s = signer_of("model", 1);
	const struct record old = signed_by(&s, 1, 1), a = signed_by(&s, 2, 1),
			    b = signed_by(&s, 2, 2);
	struct record x = {}, y = {};

	assert_true(record_take(&x, &old) && record_take(&x, &a) && record_take(&y, &b));
	assert_false(record_take(&x, &a) || record_take(&x, &old) ||
		     record_take(&x, &(struct record){}));
	assert_true(record_take(&x, &b) != record_take(&y, &a));
	assert_memory_equal(x.bytes, y.bytes, RECORD_LEN);
}

static void the_later_wins_and_an_ordinary_record_over_a_staged_record(void **)
{
	const struct signer s = signer_of("model", 1);

	for (uint8_t list = 0; list < 16; list++) {
		struct record early = signed_by(&s, 2, list), late = early, staged = early;
		late.time_s++;
		staged.time_s += 2;
		staged.is_staged = true;
		record_sign(&late, &s.channel, s.secret);
		record_sign(&staged, &s.channel, s.secret);
		assert_false(record_take(&late, &early) || record_take(&early, &staged));
		assert_true(record_take(&staged, &early) && record_take(&early, &late));
	}
}

static void a_staged_record_is_no_release_and_signs_its_machine(void **)
{
	const struct signer s = signer_of("model", 1);
	struct record staged = {5, .is_staged = true, .machine = {{{1, 2}}, 8480}}, read;
	const struct record ordinary = signed_by(&s, 5, 0);

	record_sign(&staged, &s.channel, s.secret);
	assert_true(record_read(&read, &s.channel, staged.bytes, RECORD_STAGED_LEN));
	assert_true(read.is_staged && addr_equal(&read.machine, &staged.machine));
	assert_false(record_read(&read, &s.channel, staged.bytes, RECORD_LEN));
	assert_false(record_read(&read, &s.channel, ordinary.bytes, RECORD_STAGED_LEN));
	for (size_t i = 0; i < RECORD_STAGED_LEN; i++) {
		staged.bytes[i] ^= 1;
		assert_false(record_read(&read, &s.channel, staged.bytes, RECORD_STAGED_LEN));
		staged.bytes[i] ^= 1;
	}
}

static bool is_signed_as(const struct record *r, const struct channel *c, const char *purpose)
{
	uint8_t text[64 + RECORD_STAGED_LEN];
	size_t len = strlen(purpose), fields = record_len(r) - crypto_sign_BYTES;

	memcpy(text, purpose, len + 1);
	memcpy(text + len, c->id, sizeof(c->id));
	len += sizeof(c->id);
	memcpy(text + len, r->bytes + crypto_sign_BYTES, fields);
	return crypto_sign_verify_detached(r->bytes, text, len + fields, c->key) == 0;
}

static void each_kind_is_signed_for_its_own_purpose(void **)
{
	const struct signer s = signer_of("model", 1);
	const struct record ordinary = signed_by(&s, 5, 0);
	struct record staged = {5, .is_staged = true};

	record_sign(&staged, &s.channel, s.secret);
	assert_true(is_signed_as(&ordinary, &s.channel, "dht release 1"));
	assert_true(is_signed_as(&staged, &s.channel, "dht trial 1"));
}

static size_t keys_in_common(const struct channel *c, uint32_t held, uint32_t own)
{
	struct dht_hash announced[RECORD_KEYS_MAX], asked[RECORD_KEYS_MAX];
	size_t common = 0, count = record_newer_keys(c, own, asked);

	for (size_t i = record_held_keys(c, held, announced); i-- > 0;)
		for (size_t j = 0; j < count; j++)
			common += memcmp(&announced[i], &asked[j], sizeof(asked[j])) == 0;
	return common;
}

static void only_newer_holders_are_found_and_all_of_them(void **)
{
	static const uint32_t numbers[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 12, 13, 255, 256, 257, 70000,
		RECORD_SEQUENCE_MAX - 1, RECORD_SEQUENCE_MAX};
	const size_t count = countof(numbers);
	const struct signer s = signer_of("model", 1);

	for (size_t held = 0; held < count; held++)
		for (size_t own = 0; own < count; own++)
			assert_int_equal(keys_in_common(&s.channel, numbers[held], numbers[own]),
				held > own);
	assert_int_not_equal(record_key(&s.channel, RECORD_HOLDER, 0).len, 32);
}

static void a_release_is_its_number_and_its_list(void **)
{
	const struct record r = {.sequence = 2, .list = {'a'}, .is_staged = true};

	assert_true(record_is_release(&r, &(struct record){.sequence = 2, .list = {'a'}}));
	assert_false(record_is_release(&r, &(struct record){.sequence = 3, .list = {'a'}}));
	assert_false(record_is_release(&r, &(struct record){.sequence = 2, .list = {'b'}}));
}

static void a_revert_is_staged_and_leads_to_the_previous_list(void **)
{
	struct record r = {.list = {'a'}, .previous = {'a'}};

	assert_false(record_is_rollback(&r));
	r.is_staged = true;
	assert_true(record_is_rollback(&r));
	r.list[0] = 'b';
	assert_false(record_is_rollback(&r));
}

static void previous_files_are_neither_zeros_nor_the_own(void **)
{
	assert_true(record_has_previous(&(struct record){.list = {1}, .previous = {2}}));
	assert_false(record_has_previous(&(struct record){.list = {1}, .previous = {1}}));
	assert_false(record_has_previous(&(struct record){.list = {1}}));
}

static void an_announcement_is_overdue_two_renewals_behind_the_longest(void **)
{
	assert_int_equal(record_overdue_s(1680, 1800), 0);
	assert_int_equal(record_overdue_s(1679, 1800), 181);
	assert_int_equal(record_overdue_s(1800, 86400), 0);
	assert_int_equal(record_overdue_s(540, 600), 0);
	assert_int_equal(record_overdue_s(0, 1800), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_byte_is_signed),
		cmocka_unit_test(a_record_is_for_one_name_and_one_key),
		cmocka_unit_test(a_time_has_to_fit_a_time_t),
		cmocka_unit_test(all_orders_end_at_the_same_record),
		cmocka_unit_test(the_later_wins_and_an_ordinary_record_over_a_staged_record),
		cmocka_unit_test(a_staged_record_is_no_release_and_signs_its_machine),
		cmocka_unit_test(each_kind_is_signed_for_its_own_purpose),
		cmocka_unit_test(only_newer_holders_are_found_and_all_of_them),
		cmocka_unit_test(a_release_is_its_number_and_its_list),
		cmocka_unit_test(a_revert_is_staged_and_leads_to_the_previous_list),
		cmocka_unit_test(previous_files_are_neither_zeros_nor_the_own),
		cmocka_unit_test(an_announcement_is_overdue_two_renewals_behind_the_longest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
