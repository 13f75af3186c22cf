/* SPDX-License-Identifier: BSD-2-Clause */
#include "share/progress/reports.h"
#include "unit/unit.h"

static enum report_state state_at(struct reports *all, unsigned number, uint64_t now_ms)
{
	const uint8_t sha256[32] = {(uint8_t)number, (uint8_t)(number >> 8)};
	struct report r;

	reports_get(all, sha256, &r, now_ms);
	return r.state;
}

static void put_at(struct reports *all, unsigned number, enum report_state state, uint64_t now_ms)
{
	const uint8_t sha256[32] = {(uint8_t)number, (uint8_t)(number >> 8)};

	reports_put(all, sha256, &(struct report){.state = state}, now_ms);
}

static void reports_grow_old(void **)
{
	struct reports *all = reports_new();

	put_at(all, 1, REPORT_FETCHING, 1000);
	put_at(all, 2, REPORT_FAILED, 1000);
	assert_int_equal(state_at(all, 3, 1000), REPORT_NONE);
	assert_int_equal(state_at(all, 1, 999 + REPORT_SILENT_MS), REPORT_FETCHING);
	assert_int_equal(state_at(all, 1, 1000 + REPORT_SILENT_MS), REPORT_INTERRUPTED);
	assert_int_equal(state_at(all, 2, 1000 + REPORT_SILENT_MS), REPORT_FAILED);
	assert_int_equal(state_at(all, 2, 1000 + UINT64_C(1000) * REPORT_TTL_S), REPORT_NONE);
	put_at(all, 1, REPORT_WAITING, 9000);
	assert_int_equal(state_at(all, 1, 9000), REPORT_WAITING);
	reports_free(all);
}

static void a_full_table_loses_the_oldest(void **)
{
	struct reports *all = reports_new();

	for (unsigned i = 0; i < REPORTS_MAX; i++)
		put_at(all, i, REPORT_FAILED, i);
	put_at(all, 0, REPORT_FAILED, 1000);
	put_at(all, REPORTS_MAX, REPORT_FAILED, 1000);
	for (unsigned i = 0; i <= REPORTS_MAX; i++)
		assert_int_equal(state_at(all, i, 1000), i == 1 ? REPORT_NONE : REPORT_FAILED);
	reports_free(all);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reports_grow_old),
		cmocka_unit_test(a_full_table_loses_the_oldest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
