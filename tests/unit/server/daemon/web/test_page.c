/* SPDX-License-Identifier: BSD-2-Clause */
#include "config.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "daemon/web/page.h"

#include "unit/unit.h"

static char policy[WEB_PAGE_POLICY_MAX];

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
	assert_non_null(strstr(policy, wanted));
}

static void test_policy_allows_the_page(void **)
{
	web_page_policy(policy);
	is_allowed("style");
	is_allowed("script");
	assert_int_equal(strncmp(policy, "default-src 'none'; ", 20), 0);
}

UNIT_MAIN()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_policy_allows_the_page),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
