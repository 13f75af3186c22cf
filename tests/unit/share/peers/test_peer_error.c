/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/peer_error.h"

#include <errno.h>
#include <string.h>

#include "unit/unit.h"

static void the_address_and_what_happened(void **)
{
	struct peer_error t = {.kind = PEER_ERR_UNREACHABLE, .code = ECONNREFUSED};
	char text[PEER_ERROR_TEXT_MAX];

	assert_int_equal(addr_parse("192.0.2.7:8480", 0, &t.provider), 0);
	assert_string_equal(peer_error_format(&t, text),
		"192.0.2.7:8480 cannot be reached (Connection refused)");
	assert_string_equal(peer_error_hint(&t),
		"is dht share running there, and does the firewall let this machine in?");
	t.code = EHOSTUNREACH; /* as firewalld rejects */
	assert_string_equal(
		peer_error_hint(&t), "is that machine up, and does its firewall let this one in?");
	t = (struct peer_error){t.provider, PEER_ERR_STATUS, 401};
	assert_string_equal(peer_error_format(&t, text), "192.0.2.7:8480 answered 401");
	assert_null(peer_error_hint(&t));
	t = (struct peer_error){t.provider, PEER_ERR_REFUSED, 0};
	assert_non_null(strstr(peer_error_hint(&t), "share.to"));
	for (t.kind = PEER_ERR_NONE; t.kind <= PEER_ERR_FULL; t.kind++)
		assert_null(strstr(peer_error_format(&t, text), "null"));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_address_and_what_happened),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
