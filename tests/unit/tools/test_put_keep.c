/* SPDX-License-Identifier: BSD-2-Clause */
/* tests/system/client/test_stream.py runs the rest against a server. */
#include "unit/unit.h"

#include "base/exitcode.h"
#include "session/connect.h"
#include "tools/dht/put_keep.h"

static void without_a_server_nothing_is_stored_or_withdrawn(void **)
{
	struct session s = {
		.settings = {.server = "127.8.9.1:9", .timeout_ms = 10, .tries = 1},
		.console = {.output = OUTPUT_JSON},
	};
	struct dht_hash hash = {.len = 1};
	struct put_dirs d = {.session = &s};
	struct announce a = {};
	struct put_keep k;

	assert_int_equal(connect_open(&s), 0);
	assert_int_equal(put_keep_start(&k, &a, &d, &s), 0);
	assert_int_equal(announce_add(&a, &hash, NULL, DHT_STORED, &s.console.fault), 0);
	assert_false(put_keep_send(&k, &a));
	assert_int_equal(a.statuses[0], DHT_NO_ANSWER);
	assert_true(a.error < 0);
	assert_int_equal(put_keep_withdraw(&k), EXIT_NO_ANSWER);
	announce_fini(&a);
	dht_close(s.dht);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_a_server_nothing_is_stored_or_withdrawn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
