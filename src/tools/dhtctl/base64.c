/* SPDX-License-Identifier: BSD-2-Clause */
#include "tools/dhtctl/base64.h"

#include <string.h>

#include "base/err.h"

#define NO_DIGIT (UINT32_C(1) << 31)

/* Decodes four base64 digits into 24 bits. NO_DIGIT is set if one of them is invalid. */
static inline uint32_t decode_group(const uint32_t values[static 256], const char *text)
{
	const uint8_t *at = (const uint8_t *)text;

	return values[at[0]] << 18 | values[at[1]] << 12 | values[at[2]] << 6 | values[at[3]];
}

int base64_decode(const char *text, size_t text_len, uint8_t *out, size_t size)
{
	uint32_t values[256], all = 0;
	size_t padding = 0, done = 0;

	if (text_len % 4 != 0)
		return DHT_EMALFORMED;
	while (padding < 2 && padding < text_len && text[text_len - 1 - padding] == '=')
		padding++;
	size_t len = text_len / 4 * 3 - padding;
	if (len > size)
		return DHT_ESPACE;
	memset(values, 0xff, sizeof(values));
	for (uint32_t i = 0; i < 64; i++)
		values[(uint8_t)BASE64_DIGITS[i]] = i;
	for (; done + 3 <= len; done += 3, text += 4) {
		uint32_t bits = decode_group(values, text);
		all |= bits;
		out[done] = (uint8_t)(bits >> 16);
		out[done + 1] = (uint8_t)(bits >> 8);
		out[done + 2] = (uint8_t)bits;
	}
	if (padding > 0) {
		char last[] = {text[0], text[1], padding == 1 ? text[2] : 'A', 'A'};
		uint32_t bits = decode_group(values, last);
		/* Bits that belong to no byte have to be zero. */
		all |= bits << (32 - 8 * padding) ? NO_DIGIT : bits;
		for (unsigned shift = 16; done < len; shift -= 8)
			out[done++] = (uint8_t)(bits >> shift);
	}
	return all & NO_DIGIT ? DHT_EMALFORMED : (int)len;
}
