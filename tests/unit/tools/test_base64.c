/* SPDX-License-Identifier: BSD-2-Clause */
#include <sodium.h>
#include <string.h>

#include "tools/dhtctl/base64.h"
#include "base/err.h"

#include "unit/unit.h"

static void every_length_is_read(void **state)
{
	uint8_t bytes[260], back[sizeof(bytes)];
	char text[2 * sizeof(bytes)];

	(void)state;
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i * 151 + 7);
	for (size_t len = 0; len <= sizeof(bytes); len++) {
		sodium_bin2base64(text, sizeof(text), bytes, len, sodium_base64_VARIANT_ORIGINAL);
		assert_int_equal(base64_decode(text, strlen(text), back, len), len);
		assert_memory_equal(back, bytes, len);
		if (len > 0)
			assert_int_equal(
				base64_decode(text, strlen(text), back, len - 1), DHT_ESPACE);
	}
}

static void other_forms_are_refused(void **state)
{
	static const char *const texts[] = {"QQ",
		"QQ=", "QR==", "QUJ=", "Q===", "====", "QQ==QQ==", "Q=Q=", "QU-D", "QU D",
		"QUJ\xc3", "*Q==", "Q*==", "QU*="};
	uint8_t bytes[8];

	(void)state;
	for (size_t i = 0; i < COUNT(texts); i++)
		assert_int_equal(base64_decode(texts[i], strlen(texts[i]), bytes, sizeof(bytes)),
			DHT_EMALFORMED);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_length_is_read),
		cmocka_unit_test(other_forms_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
