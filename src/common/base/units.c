/* SPDX-License-Identifier: BSD-2-Clause */
#include "base/units.h"

#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdcountof.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"

#define DAY_MS (86400 * 1000)

struct unit {
	const char *name;
	uint64_t factor;
};

/* Smallest first: formatting uses the last unit that divides the value. */
static const struct unit durations[] = {
	{"ms", 1}, {"s", 1000}, {"m", 60 * 1000}, {"h", 3600 * 1000}, {"d", DAY_MS}};
static const struct unit sizes[] = {
	{"", 1}, {"K", 1 << 10}, {"M", 1 << 20}, {"G", 1 << 30}, {"T", UINT64_C(1) << 40}};

/* The digits at the start of text; *rest is what follows them. */
static int digits_parse(const char *text, uint64_t *out, char **rest)
{
	/* strtoull() would also take a sign and spaces. */
	if (*text < '0' || *text > '9')
		return DHT_EMALFORMED;
	errno = 0;
	*out = strtoull(text, rest, 10);
	return errno == ERANGE ? DHT_ERANGE : 0;
}

static int scaled_parse(const char *text, const struct unit *units, size_t n, uint64_t *out)
{
	char *rest;
	uint64_t v;
	int err = digits_parse(text, &v, &rest);

	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		if (strcmp(rest, units[i].name) != 0)
			continue;
		if (ckd_mul(&v, v, units[i].factor))
			return DHT_ERANGE;
		*out = v;
		return 0;
	}
	if (v == 0 && *rest == '\0') {
		*out = 0;
		return 0;
	}
	return DHT_EUNITS;
}

static void scaled_format(uint64_t v, const struct unit *units, size_t n, char *text)
{
	const struct unit *best = &units[0];

	for (size_t i = 1; i < n; i++)
		if (v != 0 && v % units[i].factor == 0)
			best = &units[i];
	if (v == 0)
		snprintf(text, UNITS_TEXT_MAX, "0");
	else
		snprintf(text, UNITS_TEXT_MAX, "%" PRIu64 "%s", v / best->factor, best->name);
}

int duration_parse(const char *text, uint64_t *out_ms)
{
	return scaled_parse(text, durations, countof(durations), out_ms);
}

void duration_format(uint64_t ms, char text[static UNITS_TEXT_MAX])
{
	/* Write less than a week in hours, not days ("48h"), as most people do. */
	scaled_format(ms, durations, countof(durations) - (ms < UINT64_C(7) * DAY_MS), text);
}

int size_parse(const char *text, uint64_t *out_bytes)
{
	char *rest;
	uint64_t percent;

	if (digits_parse(text, &percent, &rest) != 0 || strcmp(rest, "%") != 0)
		return scaled_parse(text, sizes, countof(sizes), out_bytes);
	*out_bytes = SIZE_SHARE | percent;
	return percent >= 1 && percent <= 100 ? 0 : DHT_ERANGE;
}

void size_format(uint64_t bytes, char text[static UNITS_TEXT_MAX])
{
	if (size_percent(bytes))
		snprintf(text, UNITS_TEXT_MAX, "%" PRIu64 "%%", size_percent(bytes));
	else
		scaled_format(bytes, sizes, countof(sizes), text);
}
