/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/peers/ratelimit.h"
#include "unit/unit.h"

static void rates_are_read_as_by_curl(void **)
{
	static const struct {
		const char *text;
		uint64_t rate;
	} right[] = {{"0", 0}, {"1024", 1024}, {"2000b", 2000}, {"200k", 204800}, {"3M", 3 << 20},
		{"2.5m", 5 << 19}, {"10G", UINT64_C(10) << 30}, {"1T", UINT64_C(1) << 40}};
	static const char *const wrong[] = {"", "M", "-1M", "1023", "1 M", "1Mbit", "1MB", "1.M",
		"1e9", "0x10000", "0.5", "99999999999999999999999999"};
	uint64_t rate;

	for (size_t i = 0; i < countof(right); i++) {
		assert_true(ratelimit_parse(right[i].text, &rate));
		assert_int_equal(rate, right[i].rate);
	}
	for (size_t i = 0; i < countof(wrong); i++)
		assert_false(ratelimit_parse(wrong[i], &rate));
}

/* Two transfers take turns for ten seconds, and each wakes up to 3 ms late. */
static void transfers_share_the_rate(void **)
{
	static const uint64_t rates[] = {16 << 10, 1000000, UINT64_C(10) << 30};

	for (size_t i = 0; i < countof(rates); i++) {
		struct ratelimit limit = {.rate = rates[i]};
		uint64_t due_ms[2] = {}, moved[2] = {};
		size_t chunk = ratelimit_chunk(&limit, 1 << 19);

		for (uint64_t now = 1000000; now < 1010000; now += 1 + now % 3)
			while (due_ms[0] <= now || due_ms[1] <= now) {
				size_t one = due_ms[1] != due_ms[0] ? due_ms[1] < due_ms[0]
				                                    : moved[1] < moved[0];
				moved[one] += chunk;
				due_ms[one] = ratelimit_pay(&limit, chunk, now);
			}
		for (size_t one = 0; one < 2; one++)
			assert_in_range(moved[one], rates[i] * 49 / 10, rates[i] * 52 / 10);
	}
}

static void an_idle_limit_saves_little(void **)
{
	struct ratelimit limit = {.rate = 1000000}, none = {};

	assert_int_equal(ratelimit_pay(&limit, 1000000, 5000), 6000 - RATELIMIT_BURST_MS);
	assert_int_equal(ratelimit_pay(&limit, 1000000, 900000), 901000 - RATELIMIT_BURST_MS);
	assert_int_equal(ratelimit_pay(&none, 1000000, 5000), 0);
	assert_int_equal(ratelimit_chunk(&none, 1 << 19), 1 << 19);
}

static void a_chunk_fits_into_the_buffer(void **)
{
	assert_int_equal(ratelimit_chunk(&(struct ratelimit){.rate = 1000000}, 100), 100);
	assert_int_equal(ratelimit_chunk(&(struct ratelimit){.rate = 40000000}, 1 << 19), 200000);
}

static void bytes_from_before_a_limit_cost_nothing(void **)
{
	struct ratelimit limit = {};

	ratelimit_pay(&limit, 1000000, 5000);
	limit.rate = 1000000;
	assert_int_equal(ratelimit_due_ms(&limit), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rates_are_read_as_by_curl),
		cmocka_unit_test(transfers_share_the_rate),
		cmocka_unit_test(an_idle_limit_saves_little),
		cmocka_unit_test(a_chunk_fits_into_the_buffer),
		cmocka_unit_test(bytes_from_before_a_limit_cost_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
