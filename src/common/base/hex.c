/* SPDX-License-Identifier: BSD-2-Clause */
/* Works on eight digits at a time, one in each byte of a 64-bit word. */
#include "base/hex.h"

#include <string.h>

#include "base/bytes.h"
#include "base/err.h"

#define EACH(byte) (UINT64_C(0x0101010101010101) * (byte))

/* Sets each byte of the result to 1 if that byte of word is in [low, high], else to 0. ASCII
 * only. */
static uint64_t within(uint64_t word, uint8_t low, uint8_t high)
{
	return ((word + EACH(128 - low)) & ~(word + EACH(127 - high))) >> 7 & EACH(1);
}

/* Decodes eight hexadecimal digits into four bytes. Returns nonzero if a character is invalid. */
static inline uint64_t decode_word(const char *text, uint8_t *out)
{
	uint64_t word = load_be64((const uint8_t *)text);
	uint64_t digits = within(word, '0', '9'), letters = within(word | EACH(0x20), 'a', 'f');
	uint64_t value = (word & EACH(0x0f)) + 9 * letters;

	value = (value | value >> 4) & UINT64_C(0x00ff00ff00ff00ff);
	value = (value | value >> 8) & UINT64_C(0x0000ffff0000ffff);
	store_be32(out, (uint32_t)(value | value >> 16));
	return (word & EACH(0x80)) | ((digits | letters) ^ EACH(1));
}

int hex_decode(const char *text, size_t text_len, uint8_t *out, size_t size)
{
	size_t whole = text_len / 8 * 8;
	uint64_t bad = text_len % 2;

	if (text_len / 2 > size)
		return DHT_ESPACE;
	for (size_t i = 0; i < whole; i += 8)
		bad |= decode_word(text + i, out + i / 2);
	if (whole < text_len) {
		char rest[] = "00000000";
		uint8_t bytes[4];
		memcpy(rest, text + whole, text_len - whole);
		bad |= decode_word(rest, bytes);
		memcpy(out + whole / 2, bytes, (text_len - whole) / 2);
	}
	return bad ? DHT_EMALFORMED : (int)(text_len / 2);
}

static inline void encode_word(const uint8_t *bytes, char *text)
{
	uint64_t value = load_be32(bytes);

	value = (value | value << 16) & UINT64_C(0x0000ffff0000ffff);
	value = (value | value << 8) & UINT64_C(0x00ff00ff00ff00ff);
	value = (value | value << 4) & EACH(0x0f);
	store_be64((uint8_t *)text, value + EACH('0') + ('a' - '9' - 1) * within(value, 10, 15));
}

void hex_encode(const uint8_t *bytes, size_t len, char *text)
{
	size_t whole = len / 4 * 4;

	for (size_t i = 0; i < whole; i += 4)
		encode_word(bytes + i, text + 2 * i);
	if (whole < len) {
		uint8_t rest[4] = {0};
		char digits[8];
		memcpy(rest, bytes + whole, len - whole);
		encode_word(rest, digits);
		memcpy(text + 2 * whole, digits, 2 * (len - whole));
	}
	text[2 * len] = '\0';
}
