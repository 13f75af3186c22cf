/* SPDX-License-Identifier: BSD-2-Clause */
#include <sodium.h>

#include "share/channel/record.h"
#include "unit/unit.h"

static struct channel channel;
static uint8_t secret[64];

/* Lists are letters. text may be NULL. */
static struct record labelled(uint32_t sequence, uint8_t list, const char *text, uint64_t time_s)
{
	static const uint8_t seed[32];
	struct record r = {sequence, .list = {list}};
	uint8_t key[32];

	crypto_sign_seed_keypair(key, secret, seed);
	channel_make(&channel, "model", key, &(struct fault){});
	record_sign(&r, &channel, secret);
	if (text)
		label_sign(&r, text, time_s, &channel, secret);
	return r;
}

static void a_label_is_a_plain_word_and_no_release_number(void **)
{
	static const char *const good[] = {"v1.4.0-rc_1+b", "16777216", "1.4", "7f", "+3"};
	static const char *const bad[] = {
		"", "0", "007", "16777215", "-x", "a b", "a\n", "\xc3\xa9"};
	char longest[LABEL_TEXT_LEN + 2] = "";

	for (size_t i = 0; i < countof(good); i++)
		assert_true(label_is_text(good[i]));
	for (size_t i = 0; i < countof(bad); i++)
		assert_false(label_is_text(bad[i]));
	assert_true(label_is_text(memset(longest, '9', LABEL_TEXT_LEN)));
	assert_false(label_is_text(memset(longest, 'x', LABEL_TEXT_LEN + 1)));
}

static bool is_read_for(struct record r, const char *line, size_t len)
{
	return label_read(&r, &channel, line, len);
}

static void each_byte_is_signed_and_for_one_release(void **)
{
	const struct record r = labelled(5, 'a', "v1", 9), bare = labelled(5, 'a', NULL, 0);
	char line[2 * LABEL_LINE] = "";
	size_t len = label_write(&r, line);

	assert_true(is_read_for(bare, line, len));
	for (size_t i = 0; i < len; i++) {
		line[i] ^= 1;
		assert_false(is_read_for(bare, line, len));
		line[i] ^= 1;
		assert_false(is_read_for(bare, line, i));
	}
	assert_false(is_read_for(bare, line, len + 1) || is_read_for(bare, line, sizeof(line)));
	assert_false(is_read_for(labelled(6, 'a', NULL, 0), line, len));
	assert_false(is_read_for(labelled(5, 'b', NULL, 0), line, len));
	line[2 * LABEL_HEAD_LEN - 4] = 'x'; /* the digits of a byte that is zero */
	line[2 * LABEL_HEAD_LEN - 3] = 'x';
	assert_false(is_read_for(bare, line, len));
	assert_int_equal(label_write(&bare, line), 0);
}

static void not_even_the_key_can_sign_other_text(void **)
{
	const struct record r = labelled(5, 'a', "\033[H", 9);
	char line[LABEL_LINE];

	assert_false(is_read_for(labelled(5, 'a', NULL, 0), line, label_write(&r, line)));
}

static bool replaces(struct record own, struct record other)
{
	bool has = label_take(&own, &other);

	assert_true(!has || strcmp(own.label.text, other.label.text) == 0);
	return has;
}

static void a_release_keeps_its_first_label(void **)
{
	const struct record own = labelled(5, 'a', "m", 9);

	assert_true(replaces(own, labelled(5, 'a', "z", 8)));
	assert_true(replaces(own, labelled(5, 'a', "b", 9)));
	assert_false(replaces(own, labelled(5, 'a', "b", 10)) || replaces(own, own));
	assert_false(replaces(own, labelled(5, 'a', NULL, 0)));
	assert_false(replaces(own, labelled(6, 'a', "b", 8)));
}

static void a_label_needs_the_key_of_its_record(void **)
{
	const struct record owners = labelled(10001, 'a', "v1", 1);
	struct record signers = {10001, .list = {'a'}}, read;
	uint8_t signers_secret[64];
	char line[LABEL_LINE];

	crypto_sign_seed_keypair(signers.grant.key, signers_secret, (uint8_t[32]){1});
	assert_false(label_take(&signers, &owners));
	assert_false(label_read(&signers, &channel, line, label_write(&owners, line)));
	read = signers;
	label_sign(&signers, "v2", 1, &channel, signers_secret);
	assert_true(label_read(&read, &channel, line, label_write(&signers, line)));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_label_is_a_plain_word_and_no_release_number),
		cmocka_unit_test(each_byte_is_signed_and_for_one_release),
		cmocka_unit_test(not_even_the_key_can_sign_other_text),
		cmocka_unit_test(a_release_keeps_its_first_label),
		cmocka_unit_test(a_label_needs_the_key_of_its_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
