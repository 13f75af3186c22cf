/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "daemon/web/page.h"

#include "unit/unit.h"

/* The policy has to name the hash of what stands between the element's tags, as a browser takes it.
 */
static void is_allowed(const char *element)
{
	unsigned char hash[crypto_hash_sha256_BYTES];
	char base64[64], tag[16], wanted[128];
	const char *from, *to;

	snprintf(tag, sizeof(tag), "<%s>", element);
	from = strstr(web_page, tag);
	assert_non_null(from);
	from += strlen(tag);
	snprintf(tag, sizeof(tag), "</%s>", element);
	to = strstr(from, tag);
	assert_non_null(to);
	assert_true(to - from > 1000);

	crypto_hash_sha256(hash, (const unsigned char *)from, (unsigned long long)(to - from));
	sodium_bin2base64(
		base64, sizeof(base64), hash, sizeof(hash), sodium_base64_VARIANT_ORIGINAL);
	snprintf(wanted, sizeof(wanted), "; %s-src 'sha256-%s'; ", element, base64);
	assert_non_null(strstr(web_page_policy, wanted));
}

static void test_policy_allows_the_page(void **state)
{
	(void)state;
	is_allowed("style");
	is_allowed("script");
	assert_int_equal(strncmp(web_page_policy, "default-src 'none'; ", 20), 0);
}

/* The string is the file, whatever characters that has. */
static void test_page_is_whole(void **state)
{
	const char *source = getenv("SRCDIR");
	static char text[1 << 20];
	char path[4096];
	FILE *file;

	(void)state;
	if (!source)
		SKIP("SRCDIR does not name the source tree");
	snprintf(path, sizeof(path), "%s/src/server/daemon/web/page.html", source);
	file = fopen(path, "r");
	assert_non_null(file);
	assert_int_equal(fread(text, 1, sizeof(text), file), web_page_length);
	fclose(file);
	assert_memory_equal(text, web_page, web_page_length);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_policy_allows_the_page),
		cmocka_unit_test(test_page_is_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
