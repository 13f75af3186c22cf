/* SPDX-License-Identifier: BSD-2-Clause */
/* The numbers in this file are what released programs send and expect, so they must not change. */
#include "share/local/requests.h"

#include <string.h>

#include "unit/unit.h"

static enum local_kind kind_by_length(size_t len)
{
	switch (len) {
	case 9: return LOCAL_CHANNELS;
	case 32: return LOCAL_LEND;
	case 44: return LOCAL_MODE;
	case 4096: return LOCAL_LEND_MANY;
	case 4128: return LOCAL_HELLO;
	default: return len >= 64 && len < 4096 ? LOCAL_MESSAGE : LOCAL_NONE;
	}
}

static void each_length_has_one_meaning(void **)
{
	const union local_request request = {.text = "channels"};

	for (size_t len = 0; len <= sizeof(request); len++)
		assert_int_equal(local_kind_of(&request, len), kind_by_length(len));
	assert_int_equal(
		local_kind_of(&(union local_request){.text = "machine"}, 8), LOCAL_MACHINE);
}

static void texts_must_be_right(void **)
{
	union local_request request;

	memset(&request, 'x', sizeof(request));
	assert_int_equal(local_kind_of(&request, 8), LOCAL_NONE);
	assert_int_equal(local_kind_of(&request, 9), LOCAL_NONE);
	assert_int_equal(local_kind_of(&request, 4128), LOCAL_NONE);
}

static void the_addresses_keep_their_places(void **)
{
	const size_t zone = offsetof(struct line_addresses, zone);

	assert_int_equal(zone, 16 * 18 + sizeof(size_t) + 1);
	assert_int_equal(offsetof(struct line_addresses, is_limited), zone + 64);
	assert_int_equal(offsetof(struct line_addresses, name), zone + 65);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_length_has_one_meaning),
		cmocka_unit_test(texts_must_be_right),
		cmocka_unit_test(the_addresses_keep_their_places),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
