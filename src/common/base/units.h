/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * units: durations and sizes as people write them.
 *
 * A duration is digits and a unit: "500ms", "30s", "30m", "24h", "7d". A size is bytes in digits
 * with an optional K, M, G or T (powers of 1024; "64M" = 67108864). No sign, no fraction, no space.
 * A duration without a unit is refused (DHT_EUNITS), because nobody should have to guess whether
 * "30" means seconds; only "0" needs none. A size can also be a percentage, "1%" to "100%", of an
 * amount that is known only where the size is used.
 */
#ifndef DHT_BASE_UNITS_H
#define DHT_BASE_UNITS_H

#include <stdint.h>

#define UNITS_TEXT_MAX 24

/* Parses a duration. Returns 0, DHT_EMALFORMED, DHT_EUNITS, or DHT_ERANGE on overflow. */
[[nodiscard]] int duration_parse(const char *text, uint64_t *out_ms);

/* The shortest exact form: 90000 is "90s", 1800000 is "30m". */
void duration_format(uint64_t ms, char text[static UNITS_TEXT_MAX]);

/* A size that is given as a percentage is stored as SIZE_SHARE | percent, which is larger than any
 * real size. */
#define SIZE_SHARE (UINT64_C(1) << 63)

[[nodiscard]] int size_parse(const char *text, uint64_t *out_bytes);
void size_format(uint64_t bytes, char text[static UNITS_TEXT_MAX]);

/* The percentage, or 0 when size is a number of bytes. */
static inline uint64_t size_percent(uint64_t size)
{
	uint64_t percent = size ^ SIZE_SHARE;

	return percent <= 100 ? percent : 0;
}

/* Writes a number's digits, 20 at most, and no NUL. Returns their end. For lists of millions of
 * rows, where printf() would take most of the time. */
static inline char *decimal_put(char *text, uint64_t number)
{
	char *end = text + 1;

	for (uint64_t rest = number; rest >= 10; rest /= 10)
		end++;
	for (char *at = end; at > text; number /= 10)
		*--at = (char)('0' + number % 10);
	return end;
}

#endif
