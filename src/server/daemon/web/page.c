/* SPDX-License-Identifier: BSD-2-Clause */
#include "daemon/web/page.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define HASH_TEXT                                                                                  \
	sodium_base64_ENCODED_LEN(crypto_hash_sha256_BYTES, sodium_base64_VARIANT_ORIGINAL)

static const unsigned char bytes[] = {
#embed "page.html" suffix(, 0)
};

const char *const web_page = (const char *)bytes;
const size_t web_page_length = sizeof(bytes) - 1;

/* Hashes the text between two tags, which the page has exactly once. */
static void hash_element(const char *begin, const char *end, char out[static HASH_TEXT])
{
	const char *text = strstr(web_page, begin) + strlen(begin);
	uint8_t hash[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(hash, (const uint8_t *)text, (size_t)(strstr(text, end) - text));
	sodium_bin2base64(out, HASH_TEXT, hash, sizeof(hash), sodium_base64_VARIANT_ORIGINAL);
}

void web_page_policy(char out[static WEB_PAGE_POLICY_MAX])
{
	char style[HASH_TEXT], script[HASH_TEXT];

	hash_element("<style>", "</style>", style);
	hash_element("<script>", "</script>", script);
	snprintf(out, WEB_PAGE_POLICY_MAX,
		"default-src 'none'; connect-src 'self'; img-src data:; style-src 'sha256-%s'; "
		"script-src 'sha256-%s'; base-uri 'none'; form-action 'none'; "
		"frame-ancestors 'none'",
		style, script);
}
