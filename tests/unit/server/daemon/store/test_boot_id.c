/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "daemon/store/boot_id.h"

#include "unit/unit.h"

static void systemd_is_asked_first(void **)
{
	static const char *const same[] = {"00112233445566778899aabbccddeeff",
		"00112233-4455-6677-8899-aabbccddeeff", "00112233445566778899AABBCCDDEEFF"};
	uint8_t id[BOOT_ID_LEN];

	for (size_t i = 0; i < countof(same); i++) {
		memset(id, 0x5a, sizeof(id));
		setenv("DHT_BOOT_ID", same[i], 1);
		boot_id(id);
		for (size_t at = 0; at < sizeof(id); at++)
			assert_int_equal(id[at], 0x11 * at);
	}
}

static void what_is_no_number_counts_for_nothing(void **)
{
	static const char *const bad[] = {"", "-", "%b", "00112233445566778899aabbccddeef",
		"00112233445566778899aabbccddeeff0", "00112233445566778899aabbccddeeff00",
		"00112233445566778899aabbccddeefg", "00112233445566778899aabbccddeeff\n",
		" 00112233445566778899aabbccddeeff"};
	uint8_t kernel[BOOT_ID_LEN], id[BOOT_ID_LEN];

	unsetenv("DHT_BOOT_ID");
	boot_id(kernel);
	boot_id(id);
	assert_memory_equal(id, kernel, sizeof(id));
	for (size_t i = 0; i < countof(bad); i++) {
		setenv("DHT_BOOT_ID", bad[i], 1);
		boot_id(id);
		assert_memory_equal(id, kernel, sizeof(id));
	}
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(systemd_is_asked_first),
		cmocka_unit_test(what_is_no_number_counts_for_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
