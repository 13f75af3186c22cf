/* SPDX-License-Identifier: BSD-2-Clause */
#include "unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "setup/keytext.h"

static void keys_are_found_between_comments(void **)
{
	const uint8_t a[CLUSTERKEY_LEN] = {1, 2, 3}, b[CLUSTERKEY_LEN] = {4, 5, 6};
	char first[KEYTEXT_MAX], second[KEYTEXT_MAX], both[3 * KEYTEXT_MAX];
	uint8_t found[CLUSTERKEY_LEN];

	keytext_format(a, "cluster", first);
	keytext_format(b, "cluster", second);
	second[strlen(second) - 1] = '\0';
	snprintf(both, sizeof(both), "no key\n\n%s%s", first, second);
	assert_true(keytext_first(both, found));
	assert_memory_equal(found, a, sizeof(a));
	assert_true(keytext_has(both, b));
	assert_false(keytext_has(first, b));
	assert_false(keytext_first("# nothing\n", found));
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_are_found_between_comments),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
